"""Joining in crowds: `STARTS_PER_TICK` from one by one to all at once."""

import pytest

from models.scenarios import scenario_of
from ringscope.events import MembersRemoved, PeerStarted
from ringscope.simulation.cluster import Cluster
from ringscope.simulation.faults.network import Drop
from ringscope.simulation.faults.peers import Fail, Join, Restart
from ringscope.simulation.scenario import ScenarioError, parse_scenario


def complete(cluster: Cluster) -> bool:
    return bool((cluster.group.last_seen >= 0).all())


def complete_after(cluster: Cluster) -> int:
    """Step until every peer lists every peer; return the number of ticks."""
    while not cluster.finished:
        assert not any(isinstance(event, MembersRemoved) for event in cluster.step())
        if complete(cluster):
            return cluster.tick
    raise AssertionError("the group never was complete")


@pytest.mark.parametrize(
    ("starts", "ticks"), [(1, [0, 1, 2, 3, 4]), (2, [0, 0, 1, 1, 2]), (5, [0] * 5), (99, [0] * 5)]
)
def test_peers_start_in_order_according_to_starts_per_tick(starts: int, ticks: list[int]) -> None:
    cluster = Cluster(scenario_of(5, ticks=10, starts_per_tick=starts))
    started = [
        (event.peer, event.tick, event.starts_group)
        for _ in range(10)
        for event in cluster.step()
        if isinstance(event, PeerStarted)
    ]
    assert started == [(peer, tick, peer == 1) for peer, tick in enumerate(ticks, start=1)]


def test_two_hundred_at_once_join_within_a_round_trip() -> None:
    cluster = Cluster(scenario_of(200, starts_per_tick=200), trace=False)
    assert complete_after(cluster) == 3  # asked in tick 0, answered in 1, heard in 2


@pytest.mark.slow
@pytest.mark.parametrize("loss", [0.1, 0.4])
def test_two_hundred_at_once_join_though_messages_are_lost(loss: float) -> None:
    for seed in range(3):
        scenario = scenario_of(
            200, ticks=150, starts_per_tick=200, timeline=[Drop(0, loss, until=60)]
        )
        cluster = Cluster(scenario, seed=seed, trace=False)
        assert complete_after(cluster) < 70
        while not cluster.finished:
            cluster.step()
        assert complete(cluster)


def test_peers_join_after_the_restart_of_an_introducer_that_crashed_before_replying() -> None:
    timeline = (Fail(1, 1), Restart(30, 1))
    scenario = scenario_of(50, ticks=400, starts_per_tick=50, timeline=timeline)
    cluster = Cluster(scenario, trace=False)
    while not cluster.finished:
        cluster.step()
    assert complete(cluster)


def test_timeline_validation_takes_starts_per_tick_into_account() -> None:
    text = "MAX_NNB: 1000\nTICKS: 200\nAT 1 FAIL 1000\n"
    with pytest.raises(ScenarioError, match="peer 1000 only starts at tick 249"):
        parse_scenario(text, "slow")
    fast = parse_scenario(text + "STARTS_PER_TICK: 500\n", "fast")
    assert fast.start_tick(1000) == 1


def test_joining_a_waiting_peer_is_rejected_with_its_start_tick() -> None:
    cluster = Cluster(scenario_of(6, starts_per_tick=2), actions=[Join(0, 6)])
    reasons = [getattr(event, "reason", "") for event in cluster.step()]
    assert "Peer 6 will start automatically at tick 2." in reasons
