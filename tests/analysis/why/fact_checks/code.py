"""Checks of the facts about a user's code."""

import json
import re

from tests.analysis.why.fact_checks.common import LISTS, arrived, has_ended, of, shows

from ringscope import events as e
from ringscope.analysis.why.facts import code
from ringscope.peers.python.values import describe


def value_of(copies, peer):
    return copies[peer].value if peer in copies else None


ABSENT = object()


def value_at(variables, location):
    """Return what an expression such as `log[3]` or `len(disk['log'])` is among variables."""
    name, rest = re.fullmatch(r"(len\(.*\)|\w+)(.*)", location).groups()
    try:
        if name.startswith("len("):
            return len(value_at(variables, name[4:-1]))
        value = variables[name] if name in variables else variables["disk"][name]
        for key, field in re.findall(r"\[(.*?)\](?=\[|\.|$)|\.(\w+)", rest):
            if field:
                value = getattr(value, field)
            elif key.endswith(":"):
                value = value[int(key[:-1]) :]
            else:
                value = {describe(entry): value[entry] for entry in value}[key]
    except KeyError, AttributeError, TypeError:
        return ABSENT
    return value


def is_shown(value, text):
    return value is not ABSENT and describe(value).startswith(text.removesuffix("…"))


def contains(value, text):
    """Whether the first of the elements that a text lists is in a container."""
    texts = [] if value is ABSENT else [describe(element) for element in value]
    return any(
        text.startswith(shown) or shown.startswith(text.removesuffix("…")) for shown in texts
    )


def made(change, before, after):
    old, new = (value_at(state, change.name + change.entry) for state in (before, after))
    if change.how == "set":
        return is_shown(new, change.new) and not (change.name.startswith("disk[") and old == new)
    if change.how == "deleted":
        return is_shown(old, change.old) and new is ABSENT
    if change.how == "changed":
        return is_shown(old, change.old) and is_shown(new, change.new)
    is_gone = not change.old or contains(old, change.old)
    return (
        is_gone and (not change.new or contains(new, change.new)) and describe(old) != describe(new)
    )


def was_called(trigger, run, peer, tick):
    if trigger.sender:
        found = arrived(run, peer, tick, source=trigger.sender)
        found = [message for message in found if trigger.message.startswith(message.kind)]
        assert [message for message in found if trigger.sent in (None, message.tick)]
        if trigger.is_copy:
            same = [m for m in run.messages.values() if m.original in {o.original for o in found}]
            assert len([message for message in same if message.arrival <= tick]) > 1
    if trigger.is_restart:
        assert len([event for event in run.of(e.PeerStarted, peer=peer) if event.tick <= tick]) > 1
    if run.calls:
        assert [
            call for call in run.calls[peer] if (call.tick, call.name) == (tick, trigger.handler)
        ]


@of(code.HandlerRan)
def _(fact, run, refs=()):
    for peer in fact.peers:
        was_called(fact.trigger, run, peer, fact.tick)
        for sending in fact.sendings:
            sent = run.sent(tick=fact.tick, source=peer, kind=sending.name)
            assert {*sending.targets} <= {message.target for message in sent}
        for answer in fact.answers:
            has_ended(run, answer.transaction, fact.tick, answer.outcome)
            assert shows(answer.got, run.ended[answer.transaction])
            assert answer.logged == run.ended[answer.transaction].logged
        assert not fact.error or run.of(e.NodeFailed, tick=fact.tick, peer=peer)
        if fact.refused:  # A peer reports only the first refusal for each line of its code.
            said = run.of(e.NodeSaid, peer=peer)
            assert any(event.tick <= fact.tick and "is lost" in event.text for event in said)
        variables = []
        for change in fact.changes:
            if change.how == "stored":
                assert run.of(
                    e.CopyStored, tick=fact.tick, peer=peer, key=change.entry, value=change.new
                )
            elif change.how == "dropped":
                gone = (*run.of(e.CopyDropped), *run.of(e.CopyStored, value=None))
                assert (fact.tick, peer, change.entry) in [(o.tick, o.peer, o.key) for o in gone]
            elif run.calls:
                variables.append(change)
            else:
                ticks = run.ticks_of(LISTS[change.how], peer, int(change.old or change.new))
                assert fact.tick in ticks
        if run.calls:
            assert any(
                explains(fact, variables, run.calls[peer], at) for at in range(len(run.calls[peer]))
            )
    for reason in fact.unusual.reasons if fact.unusual else ():
        named = fact.tick, fact.trigger.handler
        own = [call for p in fact.peers for call in run.calls[p] if (call.tick, call.name) == named]
        assert any(is_unusual(reason, fact, run, call) for call in own), reason


def is_unusual(reason, fact, run, call):
    trigger, field = fact.trigger, fact.unusual.field
    if reason == "stale":
        own = value_at(call.before, field)
        return field in call.fields and own is not ABSENT and call.fields[field] < own
    if reason == "lowers":
        old, new = (value_at(state, fact.unusual.place) for state in (call.before, call.after))
        return ABSENT not in (old, new) and new < old
    lost = [
        change
        for change in fact.changes
        if change.how not in ("set", "added", "appended", "stored")
    ]
    return {
        "restart": trigger.is_restart,
        "forgets": trigger.is_restart and lost,
        "copy": trigger.is_copy,
    }[reason]


def explains(fact, changes, calls, at):
    call = calls[at]
    if (call.tick, call.name) != (fact.tick, fact.trigger.handler):
        return False
    before = call.before
    if fact.trigger.is_restart:
        earlier = [past for past in calls[:at] if past.tick < call.tick or past.name != "__init__"]
        before = earlier[-1].after
    is_idle = fact.is_complete and not fact.changes
    return (
        all(made(change, before, call.after) for change in changes)
        and all(is_shown(value_at(before, name), text) for name, text in fact.kept)
        and {*fact.timers} <= {*call.timers}
        and not (is_idle and not fact.trigger.is_restart and as_text(before) != as_text(call.after))
    )


def as_text(variables):
    return json.dumps({name: describe(value) for name, value in variables.items()}, sort_keys=True)


@of(code.StepsOmitted)
def _(fact, run, refs=()):
    assert fact.tick <= fact.until < run.scenario.ticks


@of(code.TrailEnded)
def _(fact, run, refs=()):
    was_called(fact.trigger, run, *fact.peers, fact.tick)


@of(code.PeerAnswered)
def _(fact, run, refs=()):
    has_ended(run, fact.transaction, fact.tick, fact.outcome)
    was_called(fact.trigger, run, *fact.peers, fact.tick)


@of(code.NoResult)
def _(fact, run, refs=()):
    end = run.ended.get(fact.transaction)
    assert (end.tick, end.outcome) == (fact.tick, "timeout") if fact.is_over else end is None
    assert not (end and end.logged) or fact.no_answer != run.scenario.capabilities.words.no_answer
    assert ("reply() or refuse()" in fact.no_answer) == (run.scenario.capabilities.kind == "Python")
    if fact.trigger:
        was_called(fact.trigger, run, *fact.peers, fact.last)
    else:
        assert not [m for m in run.sent(transaction=fact.transaction) if m.tick <= fact.tick]
        assert not [
            c
            for c in run.calls[fact.peers[0]]
            if c.name == run.started[fact.transaction].kind
            and c.tick == run.started[fact.transaction].tick
            and run.is_up(fact.peers[0], c.tick)
        ]


@of(code.ReplicasLogged)
def _(fact, run, refs=()):
    answers = run.of(e.ReplicaAnswered, transaction=fact.transaction)
    logged = {(answer.peer, answer.ok) for answer in answers if answer.tick <= fact.tick}
    assert {*((p, True) for p in fact.agreed), *((p, False) for p in fact.refused)} <= logged
    assert not {*fact.silent} & {peer for peer, _ in logged}
    copies = run.copies(fact.key, fact.tick)
    assert all(value_of(copies, peer) is None for peer in fact.lacking)


@of(code.PeerWaits)
def _(fact, run, refs=()):
    [peer] = fact.peers
    calls = [call for call in run.calls[peer] if call.tick <= fact.tick]
    assert run.is_up(peer, fact.tick)
    assert {*fact.timers} == calls[-1].waiting
    sent = run.sent(tick=fact.since, source=peer, kind=fact.name)
    assert {*fact.awaited} <= {message.target for message in sent}
    assert not {*fact.awaited} & {call.sender for call in calls if call.tick > fact.since}


@of(code.ValuesHeld)
def _(fact, run, refs=()):
    for peer in fact.peers:
        variables = [call for call in run.calls[peer] if call.tick <= fact.tick][-1].after
        for location, text in fact.values.items():
            element, _, location = location.rpartition(" in ")
            value = value_at(variables, location)
            # What is absent here is a property of the class, which only the node can compute.
            assert value is ABSENT or (
                contains(value, element) if element else is_shown(value, text)
            )
        assert all(
            value_at(variables, location) is ABSENT
            for location in fact.missing
            if " in " not in location
        )
