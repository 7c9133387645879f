"""Checks of the facts about the built-in store."""

from collections import Counter

from tests.analysis.why.fact_checks.common import arrived, has_ended, have_outcomes, of, stored_by
from tests.analysis.why.observed import NEVER

from ringscope import events as e
from ringscope.analysis.why.facts import store
from ringscope.peers.store.buggy_stores import BUGGY_STORES


def replies(run, peer, transaction, first=0, last=NEVER):
    sent = run.sent(source=peer, transaction=transaction, kind="reply")
    return [message for message in sent if first <= message.tick <= last]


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
    have_outcomes(fact.fates, run, refs)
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
    assert run.sent(kind="write", transaction=fact.transaction, tick=fact.tick)
    for peer in fact.peers:
        sent = run.sent(kind="write", transaction=fact.transaction, target=peer)
        arrivals = [message.arrival for message in sent if message.arrival <= fact.until]
        if fact.why == "network":
            assert sent
        elif fact.why in ("down", "ignored"):
            assert any(run.may_be_down(peer, tick) == (fact.why == "down") for tick in arrivals)
        elif fact.why == "not-sent":
            assert peer not in fact.replicas
            assert not [message for message in sent if message.tick <= fact.until]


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
