"""`History.damage` lists the keys whose stored copies contradict the confirmed writes."""

import pytest
from hypothesis import given, settings
from tests.checking.history.runs import scenarios

import ringscope as rs
from ringscope.checking.history.damage import DamageTracker, list_damaged_keys
from ringscope.checking.history.run_history import HistoryBuilder
from ringscope.events import CopyDropped, CopyStored, OperationEnded, OperationStarted, TickEnded
from ringscope.peers.ring import DEFAULT_PLACEMENT
from ringscope.simulation.cluster import Cluster
from ringscope.simulation.scenario import parse_scenario

LOST_KEYS = """MAX_NNB: 10
CRUD_TEST: READ
AT 120 FAIL 10
AT 120 FAIL 5
AT 120 FAIL 2
AT 140 RESTART 2 KEEP
"""
#: The replicas of tea are peers 4, 7 and 8. Peer 4 misses the write, and returns with its disk.
MISSED_WRITE = """MAX_NNB: 10
TICKS: 200
STORE: {store}
AT 50 CREATE tea green VIA 1
AT 60 FAIL 4
AT 61 {write} VIA 1
AT 130 RESTART 4 KEEP
"""


def simulate(text, until=None):
    """Return the damage of a run, and the keys that running peers hold after each tick."""
    scenario = parse_scenario(text, "test")
    cluster = Cluster(scenario, trace=False)
    builder = HistoryBuilder(scenario.placement)
    held = []
    changes = []
    while not cluster.finished and cluster.tick != until:
        for event in cluster.step():
            builder.on_event(event)
        changes += builder.changes().damage
        held.append({view.key: view for view in cluster.snapshot().keys})
    assert changes == list(builder.full().damage)
    return changes, held


def test_keys_of_three_crashed_neighbours_are_unheld_until_one_of_them_restarts():
    (loss, restoration), held = simulate(LOST_KEYS, 145)
    gone = sorted(held[119].keys() - held[120].keys())
    assert (loss.tick, loss.kind, loss.added, loss.count, loss.total) == (
        120, "unheld", gone, 13, 100
    )  # fmt: skip
    assert loss.positions == [held[119][key].position for key in gone]
    assert (restoration.tick, restoration.restored, restoration.count) == (140, gone, 0)


def test_total_follows_the_keys_that_are_created_after_the_loss():
    changes, _ = simulate(f"{LOST_KEYS}AT 125 CREATE tea green VIA 1\n", 135)
    assert [(change.count, change.total) for change in changes] == [(13, 100), (13, 101)]


@pytest.mark.parametrize(
    ("store", "write", "expected"),
    [
        ("SOUND", "UPDATE tea black", {}),
        ("SOUND", "DELETE tea", {}),
        ("CASE-8", "UPDATE tea black", {"tea": "wrong"}),
        ("CASE-4", "DELETE tea", {"tea": "returned"}),
    ],
)
def test_old_copy_is_damage_only_if_it_wins(store, write, expected):
    changes, held = simulate(MISSED_WRITE.format(store=store, write=write))
    assert list_damaged_keys(changes, 130) == {}
    assert list_damaged_keys(changes, 200) == expected
    assert ("tea" in held[-1] and held[-1]["tea"].value == "green") == bool(expected)


@pytest.mark.parametrize(("stored_again", "ticks"), [(12, []), (30, [15, 30])])
def test_copy_that_a_store_drops_and_sends_on_counts_only_if_it_stays_away(stored_again, ticks):
    events = {
        1: [OperationStarted(1, 1, "create", "tea", "green", 1, (2,), 1)],
        2: [CopyStored(2, 2, "tea", "green", (1, 0, 1), "write")],
        3: [OperationEnded(3, 1, "create", "tea", "green", 1, "success", 1, 1)],
        10: [CopyDropped(10, 2, "tea")],
        stored_again: [CopyStored(stored_again, 3, "tea", "green", (1, 0, 1), "stabilisation")],
    }
    tracker = DamageTracker(DEFAULT_PLACEMENT)
    for tick in range(40):
        for event in (*events.get(tick, ()), TickEnded(tick, 0, 0, 0)):
            tracker.on_event(event)
    assert [change.tick for change in tracker.changes] == ticks


@pytest.mark.slow
@settings(max_examples=12)
@given(scenarios)
def test_key_is_unheld_only_while_the_snapshot_has_no_value_for_it(text):
    changes, held = simulate(text)
    for tick, views in enumerate(held):
        damaged = list_damaged_keys(changes, tick + 1)
        assert all((kind == "unheld") == (key not in views) for key, kind in damaged.items())


def test_an_unheld_key_names_its_last_holders_including_one_from_a_repair():
    # The key is on peers 1, 6 and 9. After the first crash, peer 4 gets a copy.
    text = "MAX_NNB: 10\nTICKS: 210\nAT 50 CREATE coffee black\nAT 100 FAIL 1\n"
    [change] = rs.run(f"{text}AT 200 FAIL REPLICAS 3 coffee").history.damage
    assert [set(peers) for peers in change.holders] == [{4, 6, 9}]
