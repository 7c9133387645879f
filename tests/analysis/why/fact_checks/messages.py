"""Checks of the facts about single messages."""

from tests.analysis.why.fact_checks.common import LISTS, applied, arrived, check, has_ended, of
from tests.analysis.why.observed import NEVER

from ringscope.analysis.why.facts import messages


def delivery_outcome_of(message):
    return message.lost or ("sent too late" if message.arrival == message.tick + 1 else "held back")


@of(messages.MessageCarried)
def _(fact, run, refs=()):
    message = run.messages[fact.message]
    assert (message.tick, message.source, message.target) == (fact.tick, *fact.peers, fact.target)
    assert (message.kind, message.transaction) == (fact.name, fact.transaction)
    assert not (message.keys and fact.keys) or [*message.keys] == [*fact.keys]


@of(messages.MessageMoved)
def _(fact, run, refs=()):
    message = run.messages[fact.message]
    if fact.stage == "sent":
        assert (message.tick, message.source) == (fact.tick, *fact.peers)
    elif fact.stage in ("missing", "in-flight"):
        assert message.arrival >= run.scenario.ticks
    else:
        assert message.arrival == fact.tick
        assert fact.stage != "too-early" or not run.is_up(message.target, fact.tick - 1)


@of(messages.MessageHindered)
def _(fact, run, refs=()):
    assert delivery_outcome_of(run.messages[fact.message]) == fact.fate
    for fault in fact.faults:
        check(fault, run)


@of(messages.TargetDown)
def _(fact, run, refs=()):
    check(fact.down, run)
    message = run.messages[fact.message]
    assert [*fact.down.peers] == [message.target]
    assert (
        message.arrival == NEVER
        if fact.was_waiting
        else run.may_be_down(message.target, message.arrival)
    )


@of(messages.TargetReacted)
def _(fact, run, refs=()):
    message = run.messages[fact.message]
    assert (message.arrival, message.target) == (fact.tick, *fact.peers)
    sent = {(m.kind, m.target) for m in run.sent(tick=fact.tick, source=message.target)}
    due = {
        "handed-over": ("hand-over", message.source),
        "later-term": ("term", message.source),
        "passed-on": ("relay", fact.other),
        "replied": ("leave-reply", message.source),
    }
    assert fact.how not in due or due[fact.how] in sent
    assert fact.how != "lists-differ" or due["handed-over"] not in sent
    assert fact.how != "began-writing" or "write" in {kind for kind, _ in sent}


@of(messages.ListUpdated)
def _(fact, run, refs=()):
    assert arrived(run, *fact.peers, fact.tick, layer="membership")
    for member in fact.members if fact.how != "newer" else ():
        assert fact.tick in run.ticks_of(LISTS[fact.how], *fact.peers, member)


@of(messages.ReplyDecided)
def _(fact, run, refs=()):
    has_ended(run, fact.transaction, fact.tick, fact.outcome)


@of(messages.MessagesMissed)
def _(fact, run, refs=()):
    assert len(refs) == min(50, fact.count)
    assert all(applied(run, line) for line in fact.lines)
    for message in refs:
        assert (message.source in fact.sources, message.target in fact.peers) == (True, True)
        assert message.kind in fact.names
        if fact.fate == "down":
            assert run.may_be_down(message.target, message.arrival) or not run.is_up(
                message.target, message.arrival - 1
            )
        elif fact.fate == "received, but not handled":
            assert message.arrival <= fact.until
        else:
            assert message.arrival > fact.until
            assert (message.lost or "late") == (
                fact.fate if fact.fate in ("lost", "cut off") else "late"
            )
