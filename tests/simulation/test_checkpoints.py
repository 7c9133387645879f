"""Checkpoints: a run that goes on from one of them is the same run."""

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from ringscope.peers.store.buggy_stores import STORES
from ringscope.simulation.checkpoints import CHECKPOINT_INTERVAL, Checkpoints, state_hash
from ringscope.simulation.cluster import Cluster
from ringscope.simulation.faults.registry import parse_action
from ringscope.simulation.scenario import load_scenario, parse_scenario, shipped
from ringscope.simulation.scenario.rules import RULES


def passed_by(cluster: Cluster, until: int, capacity: int = 10**9) -> Checkpoints:
    checkpoints = Checkpoints(capacity)
    while cluster.tick < until and not cluster.finished:
        cluster.step()
        checkpoints.save(cluster)
    return checkpoints


#: A run of a node has no checkpoints, since its state cannot be copied.
OF_THE_STORE = [
    name for name, path in shipped().items() if "\nNODE:" not in path.read_text("utf-8")
]


@pytest.mark.slow
@pytest.mark.parametrize("name", sorted({*OF_THE_STORE} - {"large-group"}))
def test_a_run_restored_from_a_checkpoint_continues_identically(name: str) -> None:
    scenario = load_scenario(shipped()[name])
    checkpoints = passed_by(Cluster(scenario), scenario.ticks)
    last = checkpoints.latest_until(scenario.ticks - 1) or 0
    again = Cluster(scenario)
    for kept in sorted({min(number * CHECKPOINT_INTERVAL, last) for number in (2, 5, 8)}):
        again = again if again.tick <= kept else Cluster(scenario)
        while again.tick < kept:
            again.step()
        restored = checkpoints.restore(kept)
        assert state_hash(restored) == state_hash(again)
        for _ in range(CHECKPOINT_INTERVAL + 3):
            if not again.finished:
                assert restored.step() == again.step()
        assert state_hash(restored) == state_hash(again)
        assert restored.snapshot() == again.snapshot()


@pytest.mark.parametrize("store", STORES)
def test_every_store_can_be_restored(store: str) -> None:
    text = f"MAX_NNB: 5\nTICKS: 90\nSTORE: {store}\nAT 30 CREATE k v VIA 1\nAT 70 READ k VIA 1\n"
    cluster = Cluster(parse_scenario(text, "store"))
    restored = passed_by(cluster, 2 * CHECKPOINT_INTERVAL).restore(2 * CHECKPOINT_INTERVAL)
    while not cluster.finished:
        assert restored.step() == cluster.step()
    assert state_hash(restored) == state_hash(cluster)


@pytest.mark.parametrize("rules", RULES)
@pytest.mark.parametrize("store", ["SOUND", "CASE-1", "CASE-5", "CASE-7"])
def test_a_store_can_be_restored_under_all_rules(store: str, rules: int) -> None:
    text = f"RULES: {rules}\nMAX_NNB: 3\nSTORE: {store}\nAT 20 CREATE k v VIA 1\n"
    cluster = Cluster(parse_scenario(text, "store"))
    restored = passed_by(cluster, CHECKPOINT_INTERVAL).restore(CHECKPOINT_INTERVAL)
    assert restored.step() == cluster.step()
    assert state_hash(restored) == state_hash(cluster)


FAULTS = ["FAIL 2", "PAUSE 3 UNTIL {0}", "CLOG BETWEEN 1 AND 2 UNTIL {0}", "DELAY 1-6", "JOIN 8",
          "LEAVE 5", "DUPLICATE 0.5", "CHURN EVERY 9", "SLOW 4 EVERY 3", "REORDER 0.5"]  # fmt: skip


@settings(max_examples=15)
@given(st.lists(st.sampled_from(FAULTS), min_size=1, max_size=4, unique=True), st.integers(20, 49))
@pytest.mark.slow
def test_a_checkpoint_keeps_active_faults_and_held_messages(faults: list[str], tick: int) -> None:
    lines = "".join(f"AT {tick} {fault.format(tick + 30)}\n" for fault in faults)
    text = f"MAX_NNB: 7\nTICKS: 120\nAT 30 CREATE k v VIA 1\nAT {tick} READ k VIA 1\n{lines}"
    cluster = Cluster(parse_scenario(text, "faults"))
    checkpoints = passed_by(cluster, 2 * CHECKPOINT_INTERVAL)
    restored = checkpoints.restore(2 * CHECKPOINT_INTERVAL)
    while not cluster.finished:
        assert restored.step() == cluster.step()
    assert state_hash(restored) == state_hash(cluster)


def test_a_restored_cluster_shares_nothing_with_others() -> None:
    cluster = Cluster(parse_scenario("MAX_NNB: 5\nTICKS: 90", "five"))
    checkpoints = passed_by(cluster, CHECKPOINT_INTERVAL)
    before = state_hash(checkpoints.restore(CHECKPOINT_INTERVAL))
    restored = checkpoints.restore(CHECKPOINT_INTERVAL)
    restored.inject(parse_action("FAIL 2", CHECKPOINT_INTERVAL, 5))
    restored.step()
    assert state_hash(checkpoints.restore(CHECKPOINT_INTERVAL)) == before == state_hash(cluster)


def test_injecting_or_cancelling_actions_does_not_change_a_checkpoint() -> None:
    scenario = parse_scenario("MAX_NNB: 5\nTICKS: 40\nAT 25 FAIL 3\nAT 30 FAIL 4", "five")
    checkpoints = passed_by(cluster := Cluster(scenario), 25)
    for variant in (cluster, checkpoints.restore(25)):
        variant.inject(parse_action("FAIL 2", 25, 5))
        variant.cancel_actions(scenario.timeline[1:])
    for variant, live in ((cluster, [1, 4, 5]), (checkpoints.restore(25), [1, 2, 5])):
        while not variant.finished:
            variant.step()
        assert variant.live_members() == live


@pytest.mark.slow
def test_a_long_timeline_does_not_use_checkpoint_capacity() -> None:
    lines = "".join(f"AT 80 CREATE key{number} v\n" for number in range(3000))
    cluster = Cluster(parse_scenario(f"MAX_NNB: 3\nTICKS: 90\n{lines}", "long"))
    assert passed_by(cluster, 25, capacity=20_000).latest_until(25) == 25


def test_latest_until_returns_the_last_checkpoint_up_to_a_tick() -> None:
    checkpoints = passed_by(Cluster(parse_scenario("MAX_NNB: 3\nTICKS: 90", "three")), 90)
    assert [checkpoints.latest_until(tick) for tick in (0, 24, 25, 26, 74, 75, 90)] == [
        None, None, 25, 25, 50, 75, 75,
    ]  # fmt: skip
