"""For each kind of fact, what the events of its run have to show; a false fact fails an assertion.

A check gets the fact, the `Played` run, and the messages that its step refers to.  The reasons
that only a peer's memory shows, such as a lease, are checked for their visible part: who received
what, and who sent nothing.
"""

import json
import re
from collections import Counter, defaultdict
from functools import singledispatch

from tests.why.played import NEVER

from ringscope import events as e
from ringscope.nodes.values import describe
from ringscope.protocol.store.buggy_stores import BUGGY_STORES
from ringscope.why.facts import clients, code, incidents, membership, messages, store, verdicts
from ringscope.why.facts import counterfactuals as other

LIVES = {
    "started": e.PeerStarted, "joined": e.PeerStarted, "returned": e.PeerStarted,
    "crashed": e.PeerFailed, "leaving": e.PeerLeaving, "left": e.PeerLeft,
}  # fmt: skip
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
    assert all(told.endswith(f" at tick {injected[line]}") for line, told in fact.deeds.items())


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


def fate_of(message):
    return message.lost or ("sent too late" if message.arrival == message.tick + 1 else "held back")


def have_fates(fates, run, refs):
    if len(refs) < 50:
        # A message that is still in flight may be held back later, by a peer without a turn.
        seen = Counter(message.lost or "late" for message in refs)
        told = Counter()
        for fate, count in fates.counts.items():
            told[fate if fate in ("lost", "cut off") else "late"] += count
        assert seen == told
    assert all(applied(run, line) for line in fates.lines)


def arrived(run, peer, tick, **fields):
    return run.sent(target=peer, arrival=tick, **fields)


def replies(run, peer, transaction, first=0, last=NEVER):
    sent = run.sent(source=peer, transaction=transaction, kind="reply")
    return [message for message in sent if first <= message.tick <= last]


def stored_by(run, transaction, last):
    written = run.of(e.CopyStored, key=run.started[transaction].key)
    return {
        event.peer
        for event in written
        if event.version[1] == transaction and event.tick <= last and event.cause == "write"
    }


def value_of(copies, peer):
    return copies[peer].value if peer in copies else None


# --- incidents ------------------------------------------------------------------------------------


@of(incidents.FaultActive)
def _(fact, run, refs=()):
    assert fact.line in [str(event.fault) for event in run.of(e.FaultBegan, tick=fact.tick)]


@of(incidents.FaultOver)
def _(fact, run, refs=()):
    check(fact.fault, run)
    assert fact.fault.line in [str(event.fault) for event in run.of(e.FaultEnded, tick=fact.tick)]


@of(incidents.PeersChanged)
def _(fact, run, refs=()):
    assert fact.peers
    assert not fact.line or applied(run, fact.line)
    assert not fact.is_injected or fact.line in map(str, run.inputs.actions)
    assert not fact.replicas_of or re.search(rf"REPLICAS \d+ {fact.replicas_of}$", fact.line)
    for peer in fact.peers:
        found = run.of(LIVES[fact.change], tick=fact.tick, peer=peer)
        assert found
        assert not fact.lost_disk or not all(event.keeps_store for event in found)
        if fact.change == "returned":
            assert (
                len(
                    [event for event in run.of(e.PeerStarted, peer=peer) if event.tick <= fact.tick]
                )
                > 1
            )
        if fact.error:
            [error] = run.of(e.NodeFailed, tick=fact.tick, peer=peer, handler=fact.handler)
            assert error.error in fact.error


@of(incidents.LineApplied)
def _(fact, run, refs=()):
    assert fact.line in map(str, (*run.inputs.actions, *run.scenario.timeline))


@of(incidents.NoFaultYet)
def _(fact, run, refs=()):
    own = {event.peer for event in run.of(e.NodeFailed, tick=fact.tick)}
    for event in (*run.of(e.FaultBegan), *run.of(e.PeerFailed), *run.of(e.PeerLeaving)):
        assert event.tick > fact.tick or (
            event.tick == fact.tick and getattr(event, "peer", 0) in own
        )


@of(incidents.IncidentOrigin)
def _(fact, run, refs=()):
    assert all(applied(run, line)[0].injected for line in fact.injected)
    were_done(fact, run, fact.injected)
    assert {*fact.written} <= {*map(str, run.scenario.timeline)}
    for line in fact.of_test:
        assert applied(run, line)
        assert line not in map(str, (*run.inputs.actions, *run.scenario.timeline))
    assert fact.by != "code" or run.of(e.NodeFailed, tick=fact.tick)
    assert fact.by != "settings" or not run.of(e.PeerFailed, tick=fact.tick)


# --- other runs -----------------------------------------------------------------------------------


@of(other.OperationOtherwise)
def _(fact, run, refs=()):
    were_done(fact, run, fact.lines)
    began = run.started[fact.transaction].tick
    end = run.end_in(run.other(tuple(fact.lines)), fact.transaction)
    assert (end.tick, end.outcome) == (fact.tick, fact.outcome)
    assert fact.took in (None, end.tick - began)
    assert shows(fact.got, end)


@of(other.OperationsUnchanged)
def _(fact, run, refs=()):
    without = run.other(tuple(fact.lines))
    for number, end in run.ended.items():
        if end.tick <= fact.tick:
            there = run.end_in(without, number)
            assert (number in fact.others) == (there is None or there.outcome != end.outcome)


@of(other.PropertyOtherwise)
def _(fact, run, refs=()):
    were_done(fact, run, fact.lines)
    found = run.other(tuple(fact.lines)).violation(fact.name)
    assert found is None or found.tick - 1 > fact.tick
    assert not fact.is_end or fact.tick == run.scenario.ticks - 1


@of(other.ViolatedAnyway)
def _(fact, run, refs=()):
    without = run.other(tuple(fact.lines))
    last = [verdict for verdict in without.verdicts if verdict.name == fact.name][-1]
    assert without.violation(fact.name) or last.standing != "holds"


@of(other.ListOtherwise)
def _(fact, run, refs=()):
    were_done(fact, run, fact.lines)
    assert run.other(tuple(fact.lines)).lists(*fact.peers, fact.member, fact.tick) == fact.is_listed


@of(other.CheckOtherwise)
def _(fact, run, refs=()):
    were_done(fact, run, fact.lines)
    assert run.other(tuple(fact.lines)).checks[fact.check].passed


@of(other.FailsAnyway)
def _(fact, run, refs=()):
    assert {*fact.lines} == {*map(str, (*run.inputs.actions, *run.scenario.timeline))}
    assert not run.other(tuple(fact.lines)).checks[fact.check].passed


@of(other.CauseUnknown)
def _(fact, run, refs=()):
    assert len(run.inputs.actions) + len(run.scenario.timeline) > fact.most


@of(other.MaybeLuck)
def _(fact, run, refs=()):
    for line in fact.lines:
        assert applied(run, line)
        without = run.other((line,))
        if fact.name:
            found = without.violation(fact.name)
            assert found is None or found.tick - 1 > fact.tick
        elif fact.peers:
            assert without.lists(*fact.peers, fact.tick)
        else:
            own, other = run.ended[fact.transaction], run.end_in(without, fact.transaction)
            is_waiting = other is None and len(without.started) > len(without.ended)
            assert is_waiting or ends_better(own, other)


def ends_better(own, other):
    if other is None:
        return False
    if own.outcome == "timeout":
        return other.outcome in ("success", "failure")
    return (own.outcome, own.value) != (other.outcome, other.value) or other.tick < own.tick


@of(other.WithMoreTime)
def _(fact, run, refs=()):
    end = run.end_in(run.other(timeout=fact.longer), fact.transaction)
    due = run.started[fact.transaction].tick + fact.took
    assert (end.tick, end.outcome) in ((due, "success"), (due, "failure"))


@of(other.WithDisks)
def _(fact, run, refs=()):
    end = run.end_in(run.other(keep=tuple(fact.lines)), fact.transaction)
    assert (end.tick, end.outcome) == (fact.tick, fact.outcome)


@of(other.StillInForce)
def _(fact, run, refs=()):
    began = run.started[fact.transaction].tick
    for line in fact.lines:
        assert applied(run, line)[0].tick <= fact.tick
        ends = [event.tick for event in run.of(e.FaultEnded) if str(event.fault) == line]
        crashes = re.search("FLAP|CHURN", line)  # whose last victim may stay down
        assert crashes or not ends or max(ends) > began


@of(other.LongOver)
def _(fact, run, refs=()):
    for line in fact.lines:
        assert applied(run, line)[0].tick <= fact.tick
        if line in [str(event.fault) for event in run.of(e.FaultBegan)]:
            assert [event for event in run.of(e.FaultEnded) if str(event.fault) == line]


# --- clients and copies ---------------------------------------------------------------------------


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
    started = run.started[fact.transaction]
    copies = run.copies(fact.key, fact.tick - 1)
    crashed = run.of(e.PeerFailed, tick=fact.tick)
    gone = {event.peer for event in crashed if run.events.index(event) < run.events.index(started)}
    held = {peer: copy.value for peer, copy in copies.items() if copy.value is not None}
    told = {peer: value for value, peers in fact.holders.items() for peer in peers}
    assert told == {peer: value for peer, value in held.items() if peer not in gone}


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
    assert {*fact.peers} == {
        peer for peer, copy in copies.items() if copy.version == newest.version
    }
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


# --- the built-in store ---------------------------------------------------------------------------


@of(store.RoundBegan)
def _(fact, run, refs=()):
    sent = run.sent(tick=fact.tick, source=fact.peers[0], transaction=fact.transaction)
    kind = run.started[fact.transaction].kind if fact.round == "query" else "write"
    assert {message.target for message in sent if message.kind == kind} & {*fact.replicas}


@of(store.ReplicasReplied)
def _(fact, run, refs=()):
    for peer in fact.peers:
        assert replies(run, peer, fact.transaction, fact.tick, fact.tick)
        if fact.is_query:
            held = [run.copies(fact.key, fact.tick - back).get(peer) for back in (0, 1)]
            held += run.of(e.CopyStored, tick=fact.tick, peer=peer, key=fact.key)
            wanted = fact.has_copy, fact.value
            assert wanted in [(copy is not None, copy and copy.value) for copy in held]


@of(store.ReplicasDown)
def _(fact, run, refs=()):
    began = run.started[fact.transaction].tick
    last = run.ended[fact.transaction].tick if fact.transaction in run.ended else NEVER
    for peer in fact.replicas:
        assert run.sent(source=fact.peers[0], target=peer, transaction=fact.transaction)
        stops = [*run.of(e.PeerFailed, peer=peer), *run.of(e.PeerLeft, peer=peer)]
        is_later = fact.went_later and any(began < event.tick <= last for event in stops)
        assert is_later or run.may_be_down(peer, began)


@of(store.RoundHindered)
def _(fact, run, refs=()):
    have_fates(fact.fates, run, refs)
    ends = {message.source if fact.what == "reply" else message.target for message in refs}
    assert ends == {*fact.replicas} or len(refs) == 50
    assert all((message.kind == "reply") == (fact.what == "reply") for message in refs)


@of(store.ReplicasSilent)
def _(fact, run, refs=()):
    for peer in fact.peers:
        requests = [
            m for m in run.sent(target=peer, transaction=fact.transaction) if m.kind != "reply"
        ]
        arrivals = Counter(message.arrival for message in requests if message.arrival < NEVER)
        sent = Counter(
            message.tick for message in replies(run, peer, fact.transaction) if not message.is_copy
        )
        assert arrivals - sent
        assert not fact.at_first or sent
    writers = [reason.writer for reason in fact.reasons if reason.writer]
    assert all(run.started[writer].key == run.started[fact.transaction].key for writer in writers)


@of(store.RepliesUseless)
def _(fact, run, refs=()):
    assert all(replies(run, peer, fact.transaction) for peer in fact.peers)
    assert not fact.writer or run.started[fact.writer].writes


@of(store.RoundTally)
def _(fact, run, refs=()):
    if fact.outcome:
        has_ended(run, fact.transaction, fact.tick, fact.outcome)
    else:
        assert fact.transaction not in run.ended or run.ended[fact.transaction].tick > fact.tick
    for peer in fact.replied:
        assert peer in fact.peers
        assert [
            message
            for message in replies(run, peer, fact.transaction)
            if message.arrival <= fact.tick
        ]
    if fact.outcome == "success":
        assert len(fact.replied) >= fact.same
    if fact.outcome == "success" and len(fact.replied) < fact.quorum:
        assert run.scenario.store in BUGGY_STORES
        assert run.ended[fact.transaction].answered == len(fact.replied)
    if fact.outcome == "timeout" and not fact.has_discarded:
        assert run.ended[fact.transaction].answered == len(fact.replied)


@of(store.RefusalDecided)
def _(fact, run, refs=()):
    has_ended(run, fact.transaction, fact.tick, "failure")
    assert (fact.state == "exists") == (run.started[fact.transaction].kind == "create")
    assert not fact.writer or stored_by(run, fact.writer, fact.tick)


@of(store.NoTimeLeft)
def _(fact, run, refs=()):
    has_ended(run, fact.transaction, fact.tick, "timeout")
    began = run.started[fact.transaction].tick + fact.took
    assert fact.tick - began < 2
    assert run.sent(tick=began, transaction=fact.transaction)


@of(store.OperationSlow)
def _(fact, run, refs=()):
    has_ended(run, fact.transaction, run.started[fact.transaction].tick + fact.took, "success")
    assert fact.took > fact.usual == (4 if run.started[fact.transaction].writes else 2)


@of(store.WriteState)
def _(fact, run, refs=()):
    stored = stored_by(run, fact.transaction, fact.tick)
    assert bool(stored) == (fact.state in ("stored", "replaced"))
    assert stored <= {*fact.peers}
    if fact.state == "unsent":
        assert not stored_by(run, fact.transaction, NEVER)
    if fact.state in ("stored", "replaced"):
        copies = run.copies(run.started[fact.transaction].key, fact.tick).values()
        assert (
            any(copy.version[1] == fact.transaction for copy in copies) or fact.state == "replaced"
        )


@of(store.ReplicasEmpty)
def _(fact, run, refs=()):
    copies = run.copies(fact.key, fact.tick - 1)
    assert {*fact.holders} == {peer for peer, copy in copies.items() if copy.value is not None}
    for peer in fact.peers:
        assert fact.started is None or run.of(e.PeerStarted, peer=peer, tick=fact.started)
        assert peer not in copies or peer not in run.copies(fact.key, fact.tick)


@of(store.StoreWaits)
def _(fact, run, refs=()):
    assert any(not run.is_up(peer, fact.tick) for peer in fact.peers)
    assert fact.goes_on is None or "FORGET" not in fact.advice


@of(store.WriteStored)
def _(fact, run, refs=()):
    assert {*fact.peers} <= stored_by(run, fact.transaction, NEVER)
    assert run.of(e.CopyStored, tick=fact.tick, key=fact.key, value=fact.value, cause="write")


@of(store.WriteMissed)
def _(fact, run, refs=()):
    assert not {*fact.peers} & stored_by(run, fact.transaction, fact.until - 1)
    for peer in fact.peers:
        sent = run.sent(kind="write", transaction=fact.transaction, target=peer)
        arrivals = [message.arrival for message in sent if message.arrival <= fact.until]
        if fact.why == "network":
            assert sent
        elif fact.why in ("down", "ignored"):
            assert any(run.may_be_down(peer, tick) == (fact.why == "down") for tick in arrivals)
        elif fact.why == "not-sent":
            assert peer not in fact.replicas


@of(store.WriteLost)
def _(fact, run, refs=()):
    kind = {"crashed": e.PeerFailed, "left": e.PeerLeft, "dropped": e.CopyDropped}
    for peer in fact.peers:
        had = run.of(e.CopyStored, peer=peer, key=fact.key, value=fact.value)
        assert had[0].tick <= fact.tick
        by = {} if fact.how in kind else {"value": fact.by, "key": fact.key}
        assert run.of(kind.get(fact.how, e.CopyStored), peer=peer, tick=fact.tick, **by)


@of(store.HoldersUnlisted)
def _(fact, run, refs=()):
    [coordinator], held = fact.peers, run.copies(fact.key, fact.tick)
    assert [peer for peer in fact.holders if not run.is_up(peer, fact.tick)] == [*fact.down]
    for peer in fact.holders:
        assert not run.lists(coordinator, peer, fact.tick)
        stored = run.of(e.CopyStored, peer=peer, key=fact.key)
        last = [event for event in stored if event.tick <= fact.tick][-1]
        assert last.value == fact.value
    copy = last.version, last.value
    assert all(
        p in fact.holders for p, event in held.items() if (event.version, event.value) == copy
    )


@of(store.CopyObtained)
def _(fact, run, refs=()):
    for peer in fact.peers:
        copy = {"key": fact.key, "value": fact.value, "cause": fact.cause}
        assert run.of(e.CopyStored, tick=fact.tick, peer=peer, **copy)
        assert not fact.source or arrived(run, peer, fact.tick, source=fact.source)


@of(store.CopyRepaired)
def _(fact, run, refs=()):
    sent = run.sent(tick=fact.tick, source=fact.peers[0], kind="write")
    assert sent
    assert run.of(e.CopyStored, key=fact.key, value=fact.value, cause="repair")
    if fact.repairer:
        assert fact.repairer in {message.transaction for message in sent}
        started = run.started[fact.repairer]
        assert (started.kind, started.coordinator) == (fact.repairer_kind, fact.peers[0])
    if fact.promised_to:
        started = run.started[fact.promised_to]
        assert (started.kind, started.key, started.writes) == (fact.promised_kind, fact.key, True)
        assert started.tick < fact.tick
    if fact.promised_outcome:
        assert run.ended[fact.promised_to].outcome == fact.promised_outcome


@of(store.DecidedEarly)
def _(fact, run, refs=()):
    assert fact.replies < fact.quorum == run.started[fact.transaction].quorum
    assert run.ended[fact.transaction].outcome in ("success", "failure")


# --- member lists ---------------------------------------------------------------------------------


@of(membership.LastHeartbeat)
def _(fact, run, refs=()):
    if refs:
        assert [message.source for message in refs][1:] == [*fact.via]
        assert (refs[-1].target, refs[-1].arrival <= fact.tick) == (fact.peers[0], True)


@of(membership.NoHeartbeat)
def _(fact, run, refs=()):
    if fact.fates:
        have_fates(fact.fates, run, refs)
    assert fact.why != "hindered" or {message.target for message in refs} == {fact.observer}
    assert fact.why != "chance" or fact.fanout == run.scenario.fanout


@of(membership.MemberSilent)
def _(fact, run, refs=()):
    were_done(fact, run, fact.lines)
    assert fact.tick - fact.since > run.scenario.t_fail
    for kind in (e.MembersTrusted, e.MembersJoined):
        assert not [
            t for t in run.ticks_of(kind, *fact.peers, fact.member) if fact.since < t < fact.tick
        ]
    assert all(applied(run, line) for line in fact.lines)


@of(membership.MemberDetected)
def _(fact, run, refs=()):
    assert fact.tick in run.ticks_of(LISTS[fact.verb], *fact.peers, fact.member)
    assert fact.since is None or fact.tick - fact.since > fact.limit
    assert not fact.by_goodbye or arrived(
        run, *fact.peers, fact.tick, kind="goodbye", source=fact.member
    )


@of(membership.DetectionJudged)
def _(fact, run, refs=()):
    were_done(fact, run, fact.lines)
    if fact.down:
        check(fact.down, run)
        assert run.may_be_down(fact.member, fact.tick)
    else:
        assert run.is_up(fact.member, fact.tick) or run.is_up(fact.member, fact.tick - 1)
    assert fact.back is None or run.of(e.PeerStarted, peer=fact.member, tick=fact.back)


@of(membership.LastNews)
def _(fact, run, refs=()):
    assert not fact.sender or arrived(run, *fact.peers, fact.tick, source=fact.sender)
    if fact.entry:
        calls = [call for call in run.calls[fact.peers[0]] if call.tick == fact.tick]
        assert fact.entry in [describe(call.after["members"].get(fact.member)) for call in calls]


@of(membership.NoNews)
def _(fact, run, refs=()):
    for message in run.sent(source=fact.member, target=fact.peers[0]):
        is_there = fact.tick <= message.arrival < fact.until
        assert not is_there or run.may_be_down(fact.peers[0], message.arrival)


@of(membership.ListChanged)
def _(fact, run, refs=()):
    ticks = run.ticks_of(LISTS["added" if fact.is_added else "removed"], *fact.peers, fact.member)
    assert fact.tick in ticks
    assert not fact.again or len([tick for tick in ticks if tick <= fact.tick]) > 1


@of(membership.ListSeen)
def _(fact, run, refs=()):
    assert run.lists(*fact.peers, fact.member, fact.tick) == fact.is_listed


@of(membership.ListState)
def _(fact, run, refs=()):
    assert run.lists(*fact.peers, fact.member, fact.tick) == fact.is_listed
    assert run.is_up(fact.member, fact.tick) == fact.is_up
    assert run.of(e.PeerStarted, peer=fact.peers[0], tick=fact.started)
    added, removed = (
        [t for t in run.ticks_of(kind, *fact.peers, fact.member) if fact.started <= t <= fact.tick]
        for kind in (e.MembersJoined, e.MembersRemoved)
    )
    last, before = (added, removed) if fact.is_listed else (removed, added)
    assert fact.since == max(last, default=None)
    assert fact.undid is None or fact.undid in before


@of(membership.MembersNoticed)
def _(fact, run, refs=()):
    ticks = [
        [t for m in fact.members for t in run.ticks_of(LISTS[fact.how], p, m)] for p in fact.peers
    ]
    assert all(any(fact.tick <= tick <= fact.until for tick in some) for some in ticks)
    assert {fact.tick, fact.until} <= {tick for some in ticks for tick in some}


# --- messages -------------------------------------------------------------------------------------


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
    assert fate_of(run.messages[fact.message]) == fact.fate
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


# --- users' code ----------------------------------------------------------------------------------

ABSENT = object()


def value_at(variables, place):
    """Return what an expression such as `log[3]` or `len(disk['log'])` is among variables."""
    name, rest = re.fullmatch(r"(len\(.*\)|\w+)(.*)", place).groups()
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
    except (KeyError, AttributeError, TypeError):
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
        for place, text in fact.values.items():
            element, _, place = place.rpartition(" in ")
            value = value_at(variables, place)
            # What is absent here is a property of the class, which only the node can compute.
            assert value is ABSENT or (
                contains(value, element) if element else is_shown(value, text)
            )
        assert all(
            value_at(variables, place) is ABSENT for place in fact.missing if " in " not in place
        )


# --- verdicts -------------------------------------------------------------------------------------


@of(verdicts.PropertyViolated)
def _(fact, run, refs=()):
    found = run.violation(fact.name)
    assert found.tick - 1 == fact.tick
    assert fact.statement in ("", found.text)


@of(verdicts.CheckJudged)
def _(fact, run, refs=()):
    judged = run.checks[fact.check]
    assert fact.reason == judged.reason
    assert fact.lost in (0, judged.max - judged.points)


@of(verdicts.OperationBehind)
def _(fact, run, refs=()):
    assert fact.detail.transaction == fact.transaction
    assert fact.asked == run.started[fact.transaction].asked
    check(fact.detail, run)


@of(verdicts.LogLine)
def _(fact, run, refs=()):
    assert (fact.number, fact.tick) in [
        (evidence.line, evidence.tick) for c in run.checks.values() for evidence in c.evidence
    ]


@of(verdicts.CheckOutgrown)
def _(fact, run, refs=()):
    without = run.other(tuple(fact.lines))
    assert without.checks[fact.check].passed

    def answered(played):
        peers = defaultdict(set)
        for event in played.of(e.ReplicaAnswered):
            if played.started[event.transaction].kind == fact.operation:
                peers[event.transaction].add(event.peer)
        return peers.values()

    if fact.how == "count":
        assert {*fact.peers} in answered(run)
        assert fact.usual in {*map(len, answered(without))} - {len(fact.peers)}
    if fact.how == "quorum":
        assert any({*fact.peers} <= some for some in answered(run))
    assert all(found.tick - 1 > fact.tick for found in map(run.violation, fact.properties) if found)


@of(verdicts.DefectFound)
def _(fact, run, refs=()):
    lines = tuple(map(str, (*run.inputs.actions, *run.scenario.timeline)))
    assert not run.checks[fact.check].passed
    assert not run.other(lines).checks[fact.check].passed
    assert fact.title in run.defects
