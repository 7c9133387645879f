"""Checks of the facts about faults, and about crashes and starts of peers."""

import re

from tests.analysis.why.fact_checks.common import applied, check, of, were_done

from ringscope import events as e
from ringscope.analysis.why.facts import incidents

INCARNATIONS = {
    "started": e.PeerStarted, "joined": e.PeerStarted, "returned": e.PeerStarted,
    "crashed": e.PeerFailed, "leaving": e.PeerLeaving, "left": e.PeerLeft,
}  # fmt: skip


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
        found = run.of(INCARNATIONS[fact.change], tick=fact.tick, peer=peer)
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
