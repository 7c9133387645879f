"""The state hash: the same for the same state, another for any other."""

import os
import subprocess
import sys
from collections.abc import Callable

import pytest

from ringscope.peers.store.node import KeyValueNode
from ringscope.simulation.checkpoints import state_hash
from ringscope.simulation.cluster import Cluster
from ringscope.simulation.faults.registry import parse_line
from ringscope.simulation.scenario import load_scenario, parse_scenario, shipped

#: Everything that can be under way at once, is at tick 80.
BUSY = """
MAX_NNB: 10
KEYS: 5
AT 30 CREATE a 1
AT 31 CREATE b 2
AT 40 JOIN 11
AT 50 FAIL 2
AT 55 PAUSE 3
AT 56 SLOW 4 EVERY 9
AT 60 UPDATE a 3
AT 62 FLAP 5 DOWN 30 UP 30
AT 65 CLOG BETWEEN 6 AND 7
AT 66 DELAY 3-9
AT 67 DUPLICATE 0.5
AT 68 CHURN EVERY 7
AT 69 DROP 0.2
AT 70 PARTITION 1 | 2-9
AT 72 LEAVE 8
AT 78 CREATE c 4
AT 79 READ a
"""


def at(cluster: Cluster, tick: int) -> Cluster:
    while cluster.tick < tick:
        cluster.step()
    return cluster


@pytest.fixture
def busy() -> Cluster:
    return at(Cluster(parse_scenario(BUSY, "busy")), 80)


# --- the same state ------------------------------------------------------------------------------


@pytest.mark.slow
@pytest.mark.parametrize("name", shipped())
def test_traced_and_untraced_runs_have_the_same_state_hashes(name: str) -> None:
    """One with the events about messages, one without: watching changes nothing."""
    scenario = load_scenario(shipped()[name])
    traced, untraced = Cluster(scenario), Cluster(scenario, trace=False)
    hashes = set()
    every = 5 if name == "churn" else 40
    while not traced.finished and traced.tick < 320:
        traced.step()
        untraced.step()
        if traced.tick % every == 0:
            assert state_hash(traced) == state_hash(untraced), traced.tick
            hashes.add(state_hash(traced))
    assert len(hashes) == traced.tick // every, "the clock alone tells them apart"


@pytest.mark.slow
def test_injected_and_written_actions_give_the_same_state_hash() -> None:
    lines = [line for line in BUSY.splitlines() if line.startswith("AT")]
    keys = "\n".join(line for line in BUSY.splitlines() if not line.startswith("AT"))
    by_hand = Cluster(parse_scenario(keys, "busy"))
    actions = {action.tick: action for action in (parse_line(line, 11) for line in lines)}
    written = Cluster(parse_scenario(BUSY, "busy"))
    while by_hand.tick < 120:
        if action := actions.get(by_hand.tick):
            by_hand.inject(action)
        by_hand.step()
        written.step()
        assert state_hash(by_hand) == state_hash(written), by_hand.tick


ELSEWHERE = """
from ringscope.simulation.cluster import Cluster
from ringscope.simulation.scenario import parse_scenario
from ringscope.simulation.checkpoints import state_hash
cluster = Cluster(parse_scenario({text!r}, "busy"))
while cluster.tick < 80:
    cluster.step()
print(state_hash(cluster))
"""


@pytest.mark.slow
def test_the_state_hash_is_the_same_in_every_process(busy: Cluster) -> None:
    there = subprocess.run(
        [sys.executable, "-c", ELSEWHERE.format(text=BUSY)],
        env=os.environ | {"PYTHONHASHSEED": "random"},
        capture_output=True,
        text=True,
        check=True,
    )
    assert there.stdout.strip() == state_hash(busy)


def test_future_actions_do_not_affect_the_state_hash() -> None:
    scenario = parse_scenario("MAX_NNB: 5\nAT 20 FAIL 3\n", "x")
    other = parse_scenario("MAX_NNB: 5\nAT 25 FAIL 3\n", "y")
    early, late = Cluster(scenario), Cluster(other)
    assert state_hash(at(early, 20)) == state_hash(at(late, 20))
    assert state_hash(at(early, 21)) != state_hash(at(late, 21))


# --- another state -------------------------------------------------------------------------------


CHANGES: dict[str, Callable[[Cluster], object]] = {
    "the clock": lambda cluster: setattr(cluster, "tick", cluster.tick + 1),
    "a heartbeat": lambda cluster: cluster.group.heartbeat.__setitem__((0, 5), 7),
    "who is up": lambda cluster: cluster.group.stop(0),
    "a crashed peer's disk": lambda cluster: cluster.disks.clear(),
    "who leaves": lambda cluster: cluster.leaving.clear(),
    "an alarm": lambda cluster: cluster.schedule_turn(1, cluster.ticks - 1),
    "chance": lambda cluster: cluster.randbelow(5),
    "a fault": lambda cluster: cluster.active_faults.end_for_peer(3),
    "a peer that comes back": lambda cluster: cluster.active_faults.schedule_restart(2, 99),
    "a message under way": lambda cluster: cluster.network.send_store(cluster.tick),
    "a message held": lambda cluster: cluster.network.drop_waiting(cluster.tick, 3),
    "a copy": lambda cluster: holder(cluster).replica.drop("a"),
    "an operation": lambda cluster: asked(cluster).coordinator.pending.clear(),
    "the depths of one": lambda cluster: setattr(
        next(iter(asked(cluster).coordinator.pending.values())), "quorum", 9
    ),
}


def holder(cluster: Cluster) -> KeyValueNode:
    return next(node for node in cluster.nodes if "a" in node.replica.copies)


def asked(cluster: Cluster) -> KeyValueNode:
    return next(node for node in cluster.nodes if node.coordinator.pending)


@pytest.mark.parametrize("change", CHANGES.values(), ids=CHANGES)
def test_changing_any_part_of_the_state_changes_the_hash(
    busy: Cluster, change: Callable[[Cluster], object]
) -> None:
    before = state_hash(busy)
    change(busy)
    assert state_hash(busy) != before


@pytest.mark.slow
def test_scratch_buffers_and_caches_affect_neither_the_hash_nor_the_run(busy: Cluster) -> None:
    """Whoever comes later and finds other leftovers goes the same way."""
    other = at(Cluster(parse_scenario(BUSY, "busy")), 80)
    busy.group._facts.fill(3)
    for peer in range(busy.size):
        busy.group.invalidate_ring(peer)
    assert state_hash(busy) == state_hash(other)
    assert state_hash(at(busy, 140)) == state_hash(at(other, 140))
