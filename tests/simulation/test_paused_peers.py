"""Peers that stand still, are slow, or come back with an old disk: what must hold all the same."""

import pytest

from models.scenarios import scenario_of
from ringscope.checking.course.debug_log import DebugLog
from ringscope.events import (
    ActionRejected,
    AnyEvent,
    CopyStored,
    FaultEnded,
    MembersJoined,
    MembersRemoved,
    OperationEnded,
    OperationStarted,
    PeerFailed,
    PeerStarted,
)
from ringscope.peers.ring import Ring
from ringscope.simulation.cluster import Cluster
from ringscope.simulation.faults.registry import parse_line


def simulate(*lines: str, ticks: int = 300, seed: int = 1) -> tuple[Cluster, list[AnyEvent]]:
    timeline = tuple(parse_line(line, 10) for line in lines)
    cluster = Cluster(scenario_of(10, ticks=ticks), actions=timeline, seed=seed)
    events: list[AnyEvent] = []
    while not cluster.finished:
        events += cluster.step()
    return cluster, events


def assert_everybody_lists_everybody(cluster: Cluster) -> None:
    everybody = Ring(range(1, cluster.size + 1), 3)
    assert all(cluster.group.ring(peer) == everybody for peer in range(cluster.size))


REPLICAS = Ring(range(1, 11), 3).replicas("k")
FIRST, SECOND, THIRD = REPLICAS
OTHER = next(peer for peer in range(1, 11) if peer not in REPLICAS)


# --- standing still ------------------------------------------------------------------------------


def test_only_a_long_pause_removes_a_peer_and_the_lists_recover_afterwards() -> None:
    _, events = simulate("AT 60 PAUSE 3 UNTIL 66")
    assert not [e for e in events if isinstance(e, MembersRemoved)]
    cluster, events = simulate("AT 60 PAUSE 3 UNTIL 120")
    removed = [pair for e in events if isinstance(e, MembersRemoved)
               for pair in zip(e.observers, e.members, strict=True)]  # fmt: skip
    assert {observer for observer, member in removed if member == 3} >= set(range(1, 11)) - {3}
    assert_everybody_lists_everybody(cluster)


def test_a_paused_peer_is_never_a_coordinator() -> None:
    reads = ["AT 70 READ k"] * 60
    _, events = simulate("AT 60 PAUSE 3", *reads, "AT 71 READ k VIA 3", "AT 72 RESUME 4")
    coordinators = {e.coordinator for e in events if isinstance(e, OperationStarted)}
    assert coordinators == set(range(1, 11)) - {3}
    reasons = [e.reason for e in events if isinstance(e, ActionRejected)]
    assert reasons == [
        "Peer 3 cannot coordinate: it is paused.",
        "Peer 4 cannot resume: it is neither paused nor slow.",
    ]


def test_a_crash_ends_a_pause_and_drops_the_held_messages() -> None:
    cluster, events = simulate("AT 60 PAUSE 3", "AT 70 FAIL 3", "AT 75 RESTART 3")
    ended = [(e.tick, str(e.fault)) for e in events if isinstance(e, FaultEnded)]
    assert ended == [(70, "AT 60 PAUSE 3")]
    assert not cluster.network.membership.held.size
    assert_everybody_lists_everybody(cluster)


def test_a_peer_paused_at_its_start_joins_after_resuming() -> None:
    _, events = simulate("AT 60 FAIL 3", "AT 100 RESTART 3", "AT 100 PAUSE 3 UNTIL 130")
    joined = {
        (e.tick, observer)
        for e in events
        if isinstance(e, MembersJoined) and e.tick >= 100
        for observer, member in zip(e.observers, e.members, strict=True)
        if member == 3 or observer == 3
    }
    assert (
        min(tick for tick, _ in joined if tick > 100) == 130
    )  # it hears from those who called on it
    assert {observer for _, observer in joined} == set(range(1, 11))


@pytest.mark.parametrize("every", [2, 5, 7])
def test_a_slow_peer_joins_and_coordinates_a_write(every: int) -> None:
    cluster, events = simulate(
        "AT 60 FAIL 3", "AT 100 RESTART 3", f"AT 101 SLOW 3 EVERY {every}",
        "AT 160 CREATE k v VIA 3", ticks=220,
    )  # fmt: skip
    assert_everybody_lists_everybody(cluster)
    (end,) = [e for e in events if isinstance(e, OperationEnded)]
    assert end.outcome == "success"


def test_an_operation_succeeds_late_if_its_coordinator_is_paused() -> None:
    _, events = simulate(f"AT 60 CREATE k v VIA {OTHER}", f"AT 61 PAUSE {OTHER} UNTIL 66")
    (end,) = [e for e in events if isinstance(e, OperationEnded)]
    assert (end.tick, end.outcome) == (68, "success")


# --- a disk that survives ------------------------------------------------------------------------


def values(cluster: Cluster) -> dict[int, str | None]:
    return {
        peer: copies["k"].value
        for peer in range(1, 11)
        if "k" in (copies := cluster.nodes[peer - 1].replica.copies)
    }


def test_restart_keep_restores_copies_without_debug_log_lines() -> None:
    lines = [f"AT 50 CREATE k v VIA {OTHER}"]
    for peer in REPLICAS:
        lines += [f"AT 60 FAIL {peer}", f"AT 64 RESTART {peer} KEEP"]
    cluster, events = simulate(*lines)
    assert values(cluster) == dict.fromkeys(REPLICAS, "v")
    disk = [e for e in events if isinstance(e, CopyStored) and e.cause == "disk"]
    assert [(e.tick, e.peer, e.value) for e in disk] == [(64, peer, "v") for peer in REPLICAS]
    log = DebugLog(store=True)
    for event in disk:
        log.on_event(event)
    assert not log.lines


def test_a_disk_lost_in_a_restart_is_not_restored_by_a_later_keep() -> None:
    lines = [f"AT 50 CREATE k v VIA {OTHER}"]
    for peer in REPLICAS:
        lines += [f"AT 60 FAIL {peer}", f"AT 64 RESTART {peer}"]
        lines += [f"AT 70 FAIL {peer}", f"AT 74 RESTART {peer} KEEP"]
    cluster, _ = simulate(*lines)
    assert values(cluster) == {}


@pytest.mark.parametrize("gone", [1, 30, 100])
@pytest.mark.parametrize("peer", REPLICAS)
@pytest.mark.parametrize(("write", "newest"), [("UPDATE k new", "new"), ("DELETE k", None)])
@pytest.mark.slow
def test_an_old_disk_neither_overrides_a_newer_write_nor_revives_a_deleted_key(
    write: str, newest: str | None, peer: int, gone: int
) -> None:
    cluster, events = simulate(
        f"AT 50 CREATE k old VIA {OTHER}",
        f"AT 60 FAIL {peer}",
        f"AT 62 {write} VIA {OTHER}",
        f"AT {62 + gone} RESTART {peer} KEEP",
        f"AT 340 READ k VIA {OTHER}",
        ticks=360,
    )
    assert set(values(cluster).values()) == {newest}
    read = [e for e in events if isinstance(e, OperationEnded)][-1]
    assert (read.outcome, read.value) == (
        ("success", newest) if newest is not None else ("failure", None)
    )


# --- churn ---------------------------------------------------------------------------------------


def test_churn_restarts_each_peer_when_the_next_peer_crashes() -> None:
    cluster, events = simulate("AT 60 CHURN EVERY 20 UNTIL 121", ticks=260)
    failed = [(e.tick, e.peer) for e in events if isinstance(e, PeerFailed)]
    started = [(e.tick, e.peer) for e in events if isinstance(e, PeerStarted) and e.tick > 50]
    assert [tick for tick, _ in failed] == [60, 80, 100, 120]
    assert started == [(tick + 20, peer) for tick, peer in failed]
    assert_everybody_lists_everybody(cluster)


def test_healing_churn_does_not_restart_the_crashed_peer() -> None:
    cluster, events = simulate("AT 60 CHURN EVERY 20", "AT 90 HEAL")
    failed = [e.peer for e in events if isinstance(e, PeerFailed)]
    assert len(failed) == 2
    assert len(cluster.live_members()) == 9
