"""Checks of the facts about client operations and the copies of their keys."""

from operator import attrgetter

from tests.analysis.why.fact_checks.common import has_ended, of, shows, stored_by

from ringscope import events as e
from ringscope.analysis.why.facts import clients


@of(clients.ClientAsked)
def _(fact, run, refs=()):
    started = run.started[fact.transaction]
    assert (started.tick, started.kind, started.key, started.request) == (
        fact.tick,
        fact.operation,
        fact.key,
        fact.request,
    )
    assert [*fact.peers] == [started.coordinator]
    if fact.round:
        assert ([*started.replicas], started.quorum) == ([*fact.replicas], fact.quorum)


@of(clients.ClientGot)
def _(fact, run, refs=()):
    has_ended(run, fact.transaction, fact.tick, fact.outcome)
    assert shows(fact.got, run.ended[fact.transaction])
    assert fact.name or fact.logged == run.ended[fact.transaction].logged
    assert fact.line in ("", run.ended[fact.transaction].line)


@of(clients.AnsweredLate)
def _(fact, run, refs=()):
    [late] = run.of(e.OperationAnsweredLate, transaction=fact.transaction, tick=fact.tick)
    assert fact.is_success == (late.outcome == "success")
    assert fact.took == fact.tick - run.started[fact.transaction].tick
    assert run.ended[fact.transaction].outcome == "timeout"


@of(clients.WrongResult)
def _(fact, run, refs=()):
    has_ended(run, fact.transaction, fact.tick, fact.outcome)
    assert shows(fact.got, run.ended[fact.transaction])
    # An operation beside it could have explained the result, until that one ended.
    key = run.started[fact.transaction].key
    beside = [n for n, event in run.started.items() if event.key == key and event.tick <= fact.tick]
    assert run.violation("consistency").tick - 1 <= max(
        run.ended[number].tick for number in beside if number in run.ended
    )
    assert all(run.started[number].key == key for number in fact.others)
    began, ends = run.started[fact.transaction].tick, map(run.ended.get, fact.others)
    confirmed = {end.kind for end in ends if end and end.outcome == "success" and end.tick < began}
    assert fact.after in {"", *confirmed}


@of(clients.CoordinatorLost)
def _(fact, run, refs=()):
    has_ended(run, fact.transaction, fact.tick, "lost")
    assert run.may_be_down(run.started[fact.transaction].coordinator, fact.tick)


@of(clients.NeverWritten)
def _(fact, run, refs=()):
    stored = run.of(e.CopyStored, key=fact.key)
    assert not [event for event in stored if event.tick <= fact.tick and event.value is not None]


@of(clients.KeyInTheWay)
def _(fact, run, refs=()):
    if fact.writer:
        assert (run.started[fact.writer].kind, run.started[fact.writer].key) == (
            fact.operation,
            fact.key,
        )
        assert (fact.state == "absent") == (fact.operation == "delete")
        end = run.ended.get(fact.writer)
        assert stored_by(run, fact.writer, fact.tick) or (end.tick, end.outcome) == (
            fact.tick,
            "success",
        )


@of(clients.KeyHolders)
def _(fact, run, refs=()):
    copies, gone = run.copies(fact.key, fact.tick), set()
    if fact.transaction:
        start = run.events.index(run.started[fact.transaction])
        copies = run.copies(fact.key, fact.tick - 1)
        crashed = run.of(e.PeerFailed, tick=fact.tick)
        gone = {event.peer for event in crashed if run.events.index(event) < start}
    held = {peer: copy.value for peer, copy in copies.items() if copy.value is not None}
    reported = {peer: value for value, peers in fact.holders.items() for peer in peers}
    assert reported == {peer: value for peer, value in held.items() if peer not in gone}


@of(clients.CopiesChanged)
def _(fact, run, refs=()):
    kind, value = (e.CopyDropped, {}) if fact.is_dropped else (e.CopyStored, {"value": fact.value})
    assert all(run.of(kind, tick=fact.tick, peer=p, key=fact.key, **value) for p in fact.peers)


@of(clients.CopiesNow)
def _(fact, run, refs=()):
    stored = [event for event in run.of(e.CopyStored, key=fact.key) if event.tick <= fact.tick]
    newest = max(stored, key=lambda event: event.version)
    copies = run.copies(fact.key, fact.tick)
    assert fact.value == newest.value
    # A user's store has no versions of its own, so its copies are equal if their values are.
    same = attrgetter("value" if run.scenario.capabilities.recovery.is_strict else "version")
    assert {*fact.peers} == {peer for peer, copy in copies.items() if same(copy) == same(newest)}
    assert all(run.is_up(peer, fact.tick) and peer not in fact.peers for peer in fact.lacking)


@of(clients.NoCopySent)
def _(fact, run, refs=()):
    for message in run.messages.values():
        is_there = message.target in fact.peers and fact.since <= message.tick <= fact.tick
        assert not (is_there and fact.key in message.keys)


@of(clients.CopiesRestored)
def _(fact, run, refs=()):
    stored = run.of(e.CopyStored, cause="stabilisation")
    found = [event.peer for event in stored if fact.tick <= event.tick <= fact.until]
    assert (len(found), {*found}) == (fact.count, {*fact.peers})
