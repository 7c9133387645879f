"""The function `check`, with which each check registers, and helpers that several checks use."""

import re
from collections import Counter
from functools import singledispatch

from ringscope import events as e

LISTS = {
    "suspect": e.MembersSuspected, "suspected": e.MembersSuspected, "remove": e.MembersRemoved,
    "removed": e.MembersRemoved, "added": e.MembersJoined, "trusted": e.MembersTrusted,
}  # fmt: skip


@singledispatch
def check(fact, run, refs=()):
    raise NotImplementedError(f"no check for {type(fact).__name__}")


def of(kind):
    return check.register(kind)


def applied(run, line):
    return [event for event in run.of(e.ActionApplied) if str(event.action) == line]


def were_done(fact, run, lines):
    """Exactly the injected ones among some lines are told as deeds, each with its tick."""
    injected = {str(action): action.tick for action in run.inputs.actions}
    assert {*fact.deeds} == {*lines} & {*injected}
    assert all(
        reported.endswith(f" at tick {injected[line]}") for line, reported in fact.deeds.items()
    )


def has_ended(run, transaction, tick, outcome):
    assert (run.ended[transaction].tick, run.ended[transaction].outcome) == (tick, outcome)


def shows(got, ended):
    """Whether a result is shown as `got`."""
    if not got or got == f"'{ended.value}'":
        return True
    return re.findall(r"\w+", got.lower())[:1] in (
        re.findall(r"\w+", ended.value.lower())[:1],
        ["none"],
    )


def have_outcomes(outcomes, run, refs):
    if len(refs) < 50:
        # A message that is still in flight may be held back later, by a peer without a turn.
        seen = Counter(message.lost or "late" for message in refs)
        reported = Counter()
        for outcome, count in outcomes.counts.items():
            reported[outcome if outcome in ("lost", "cut off") else "late"] += count
        assert seen == reported
    assert all(applied(run, line) for line in outcomes.lines)


def arrived(run, peer, tick, **fields):
    return run.sent(target=peer, arrival=tick, **fields)


def stored_by(run, transaction, last):
    written = run.of(e.CopyStored, key=run.started[transaction].key)
    return {
        event.peer
        for event in written
        if event.version[1] == transaction and event.tick <= last and event.cause == "write"
    }
