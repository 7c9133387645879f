"""Every action does what it says, or says why it cannot."""

import pytest

from models.scenarios import scenario_of
from ringscope.actions.action import Action
from ringscope.actions.operations import Create, Read
from ringscope.events import (
    ActionRejected,
    AnyEvent,
    FaultBegan,
    FaultEnded,
    OperationStarted,
    PeerFailed,
    PeerLeft,
    PeerStarted,
)
from ringscope.peers.ring import Ring
from ringscope.simulation.cluster import Cluster
from ringscope.simulation.faults.network import Drop, Heal, Partition
from ringscope.simulation.faults.peers import (
    Fail,
    FailBystander,
    FailRandom,
    FailReplicas,
    Join,
    Leave,
    Restart,
)


def run(*timeline: Action, peers: int = 6, ticks: int = 200, seed: int = 1) -> list[AnyEvent]:
    cluster = Cluster(scenario_of(peers, ticks=ticks), actions=timeline, seed=seed)
    events: list[AnyEvent] = []
    while not cluster.finished:
        events += cluster.step()
    return events


def of[T](kind: type[T], events: list[AnyEvent]) -> list[T]:
    return [event for event in events if isinstance(event, kind)]


@pytest.mark.parametrize(
    ("timeline", "reason"),
    [
        ([Fail(50, 9)], "There is no peer 9"),
        ([Fail(50, 2), Fail(60, 2)], "not running (failed)"),
        ([Fail(0, 6)], "not running (waiting)"),
        ([Restart(50, 2)], "already running"),
        ([Join(0, 6)], "will start automatically at tick 1"),
        ([Join(50, 9)], "the next new peer is number 7"),
        ([Fail(50, 2), Leave(60, 2)], "cannot leave"),
        ([Read(50, "k", via=9)], "cannot coordinate"),
        ([Fail(50, 2), Read(60, "k", via=2)], "cannot coordinate"),
        ([Partition(50, ((1,), (7,)))], "no peer 7"),
        ([FailBystander(50, "k")], "There is no live peer"),
    ],
)
def test_an_impossible_action_is_rejected_with_a_reason_and_the_run_continues(
    timeline: list[Action], reason: str
) -> None:
    events = run(*timeline, peers=3 if isinstance(timeline[0], FailBystander) else 6)
    rejected = of(ActionRejected, events)
    assert len(rejected) == 1
    assert reason in rejected[0].reason
    assert events[-1].tick == 199


def test_a_restarted_peer_starts_empty_and_gets_its_copy_back() -> None:
    cluster = Cluster(scenario_of(3, timeline=(Create(50, "k", "v"), Fail(60, 2), Restart(61, 2))))
    while cluster.tick < 62:
        cluster.step()
    assert not cluster.nodes[1].replica.copies
    while cluster.tick < 90:
        cluster.step()
    assert cluster.nodes[1].replica.copies["k"].value == "v"  # mended by the other two


def test_random_victims_are_alive_and_vary_with_the_seed() -> None:
    victims = {of(PeerFailed, run(FailRandom(5), ticks=6, seed=seed))[0].peer for seed in range(30)}
    assert len(victims) > 3


def test_fail_replicas_starts_at_the_last_replica_and_fail_bystander_avoids_replicas() -> None:
    replicas = Ring(range(1, 11), 3).replicas("k")
    failed = [e.peer for e in of(PeerFailed, run(FailReplicas(50, 2, "k"), peers=10))]
    assert failed == [replicas[2], replicas[1]]
    (bystander,) = of(PeerFailed, run(FailBystander(50, "k"), peers=10))
    assert bystander.peer == min(set(range(1, 11)) - set(replicas))


@pytest.mark.parametrize("peers", [1, 2, 3])
def test_the_last_live_peer_is_never_crashed_with_the_replicas(peers: int) -> None:
    events = run(FailReplicas(50, 3, "k"), peers=peers)
    assert len(of(PeerFailed, events)) == peers - 1


def test_lasting_faults_begin_and_end_on_their_ticks() -> None:
    first, cut, last = Drop(20, 0.5, until=30), Partition(40, ((1, 2),), 50), Drop(60, 0.2)
    events = run(first, cut, last, Heal(70))
    assert [(e.tick, e.fault) for e in of(FaultBegan, events)] == [
        (20, first),
        (40, cut),
        (60, last),
    ]
    assert [(e.tick, e.fault) for e in of(FaultEnded, events)] == [
        (30, first),
        (50, cut),
        (70, last),
    ]


def test_a_later_drop_replaces_the_earlier_drop_and_its_end_tick() -> None:
    first, second = Drop(20, 0.5, until=30), Drop(25, 0.1, until=60)
    events = run(first, second)
    assert [(event.tick, event.fault) for event in of(FaultEnded, events)] == [
        (25, first),
        (60, second),
    ]


def test_drop_0_ends_the_previous_drop() -> None:
    events = run(Drop(20, 0.5), Drop(25, 0))
    assert [event.tick for event in of(FaultBegan, events)] == [20]
    assert [event.tick for event in of(FaultEnded, events)] == [25]


def test_new_peers_join_and_left_peers_come_back() -> None:
    events = run(Join(50, 7), Leave(80, 2), Join(120, 2))
    assert (50, 7) in [(e.tick, e.peer) for e in of(PeerStarted, events)]
    assert [e.peer for e in of(PeerLeft, events)] == [2]
    assert (120, 2) in [(e.tick, e.peer) for e in of(PeerStarted, events)]


def test_operations_go_through_the_peer_asked_for_or_any_live_member() -> None:
    wanted = run(Read(50, "k", via=4))
    assert of(OperationStarted, wanted)[0].coordinator == 4
    anyone = run(Fail(50, 3), *[Read(51, "k")] * 60)
    coordinators = {event.coordinator for event in of(OperationStarted, anyone)}
    assert coordinators == {1, 2, 4, 5, 6}
