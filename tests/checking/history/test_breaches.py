"""The first event of a run that violates each of a node's assumptions."""

import pytest
from tests.checking.history.made_up import applied, began, crash, exception, feed, healed, start

from ringscope.checking.history.breaches import BreachTracker
from ringscope.events import FaultStruck, Interruption, PeerFailed, PeerLeaving
from ringscope.peers.python.assumptions import Assumptions

MID_STEP = PeerFailed(10, 2, False, Interruption("tick", "node.py:7", "ping", [1]))


def strikes(line, tick):
    event = began(line)
    return [event, FaultStruck(tick, event.fault)]


DELAY = [*strikes("10 DELAY 3", 10), healed(20, "10 DELAY 3")]


@pytest.mark.parametrize(
    ("assumed", "events", "expected"),
    [
        ({}, [MID_STEP, crash(11, 1), start(12, 2), PeerLeaving(13, 3), *DELAY], {}),
        ({"loss": False}, [began("10 DROP 0.5")], {}),
        ({"loss": False}, strikes("10 DROP 0.5", 14), {"loss": 14}),
        ({"reordering": False}, DELAY, {"reordering": 20}),
        ({"reordering": False}, [began("10 DELAY 3"), DELAY[-1]], {}),
        ({"reordering": False}, [*strikes("10 DROP 0.5", 10), healed(20, "10 DROP 0.5")], {}),
        ({"delay": 2}, DELAY, {"delay": 10}),
        ({"delay": 4}, [*DELAY[:2], *strikes("40 PAUSE 2 UNTIL 42", 40)], {"delay": 40}),
        ({"delay": 4}, [*DELAY, *strikes("23 PAUSE 2 UNTIL 25", 23)], {"delay": 23}),
        ({"delay": 4}, [*DELAY, *strikes("24 PAUSE 2 UNTIL 26", 24)], {}),
        ({"power_cuts": False}, [applied("10 FAIL 2")], {"power_cuts": 10}),
        ({"power_cuts": False}, [applied("10 KILL 2")], {}),
        ({}, [applied("10 FAIL 2")], {}),
        ({"partial_steps": False}, [MID_STEP], {"partial_steps": 10}),
        ({"partial_steps": False}, [crash(10, 2)], {}),
        ({"crashes": 0}, [crash(10, 2), crash(11, 3)], {"crashes": 10}),
        ({"crashes": 1}, [crash(10, 2), crash(11, 3)], {"crashes": 11}),
        ({"crashes": 1}, [crash(10, 2), start(11, 2), crash(12, 3)], {}),
        ({"crashes": "minority"}, [crash(10, 2)], {}),
        ({"crashes": "minority"}, [PeerLeaving(5, 1), crash(10, 2)], {"crashes": 10}),
        ({"crashes": 0}, [exception(10, 2), crash(10, 2)], {}),
        ({"crashes": 0}, [exception(10, 2, peer_goes_on=True), crash(10, 2)], {"crashes": 10}),
        ({"crashes": 0}, [exception(5, 2), crash(5, 2), start(6, 2), crash(7, 2)], {"crashes": 7}),
        ({"restarts": False}, [crash(10, 2), start(11, 4), start(12, 2)], {"restarts": 12}),
        ({"restarts": False}, [exception(10, 2), crash(10, 2), start(12, 2)], {"restarts": 12}),
        ({"reliable": [1]}, [crash(10, 2), crash(11, 1)], {"reliable": 11}),
        ({"reliable": [1]}, [PeerLeaving(10, 2), PeerLeaving(11, 1)], {"reliable": 11}),
        ({"peers": 4}, [], {"peers": 0}),
        ({"peers": (2, 4)}, [start(10, 4), start(11, 5)], {"peers": 11}),
        ({"peers": (2, 4)}, [crash(9, 2), PeerLeaving(10, 3), PeerLeaving(11, 1)], {"peers": 11}),
    ],
)  # fmt: skip
def test_assumption_is_breached_by_the_first_fault_that_it_excludes(assumed, events, expected):
    tracker = feed([BreachTracker(Assumptions(**assumed), 3)], events)
    assert {name: breach.tick for name, breach in tracker.breaches.items()} == expected


def test_most_crashed_is_the_largest_number_of_peers_down_at_once():
    events = [crash(10, 1), crash(11, 2), start(12, 1), start(12, 2), crash(13, 3)]
    assert feed([BreachTracker(Assumptions(), 3)], events).most_crashed == 2


@pytest.mark.parametrize(("tick", "ending"), [(10, "begins"), (14, "takes effect")])
def test_cause_of_a_breach_tells_a_late_effect_from_the_start_of_the_fault(tick, ending):
    tracker = feed([BreachTracker(Assumptions(loss=False), 3)], strikes("10 DROP 0.5", tick))
    assert tracker.breaches["loss"].cause.endswith(ending)
