"""Which of a node's assumptions a fault breaks, alone or together with other faults."""

from math import inf

import pytest

from ringscope.peers.python.assumptions import Assumptions
from ringscope.simulation.faults.breaches import (
    breached_by,
    is_steady_delay,
    lateness,
    still_delaying,
    total_lateness,
)
from ringscope.simulation.faults.registry import parse_action

STRICT = Assumptions(loss=False, duplication=False, reordering=False, delay=2, skew=2)


def fault(line):
    return parse_action(line, 10)


@pytest.mark.parametrize(
    ("line", "ticks"),
    [
        ("DELAY 2-5", 5),
        ("DELAY MESSAGE reply BY 4", 4),
        ("SLOW 1 EVERY 4 UNTIL 99", 3),
        ("PAUSE 1 UNTIL 17", 7),
        ("PAUSE 1", inf),
        ("CLOG FROM 1 TO 2 UNTIL 16", 6),
        ("CLOG FROM 1 TO 2", inf),
        ("DROP 0.5 UNTIL 20", 0),
        ("FAIL 1", 0),
    ],
)
def test_lateness_is_the_longest_wait_of_a_message_or_a_turn(line, ticks):
    assert lateness(fault(line)) == ticks


@pytest.mark.parametrize(
    ("line", "others", "ticks"),
    [
        ("DELAY 1", [], 1),
        ("DELAY 1", ["DELAY 2", "DROP 0.5"], 3),
        ("DROP 0.5", ["DELAY 2", "DELAY 4"], 0),
        ("DELAY 1 FROM 1 TO 2", ["DELAY 2 FROM 2 TO 1"], 1),
        ("DELAY 1 FROM 1 TO 2", ["DELAY 2 BETWEEN 2 AND 1"], 3),
        ("DELAY 1", ["DELAY 2 FROM 1 TO 2", "DELAY 4 FROM 3 TO 2"], 5),
        ("DELAY 1 FROM 1 TO OTHERS", ["DELAY 2 FROM 1 TO OTHERS"], 3),
        ("DELAY 1 FROM 1 TO 2", ["SLOW 1 EVERY 3", "SLOW 2 EVERY 5", "SLOW 3 EVERY 9"], 7),
        ("DELAY MESSAGES read BY 1", ["DELAY MESSAGES reply BY 2"], 1),
        ("DELAY MESSAGES read BY 1", ["DELAY MESSAGES read BY 2", "DELAY 4"], 7),
    ],
)
def test_delays_add_up_only_if_one_message_can_meet_them_all(line, others, ticks):
    assert total_lateness(fault(line), map(fault, others)) == ticks


@pytest.mark.parametrize(
    ("line", "is_steady"),
    [("DELAY 1", True), ("DELAY 1-2", False), ("DELAY MESSAGES a BY 1", False), ("DROP 1", False)],
)
def test_a_delay_is_steady_if_it_is_the_same_for_all_messages(line, is_steady):
    assert is_steady_delay(fault(line)) == is_steady


@pytest.mark.parametrize(
    ("line", "names"),
    [
        ("DROP 0.1", ["loss"]),
        ("DROP 0", []),
        ("PARTITION RING", ["loss"]),
        ("DUPLICATE 0.1", ["duplication"]),
        ("REORDER 0.1", ["reordering"]),
        ("DELAY 2", []),
        ("DELAY 3", ["delay"]),
        ("DELAY 1-2", ["reordering"]),
        ("DUPLICATE MESSAGE a AFTER 3", ["duplication", "reordering", "delay"]),
        ("PAUSE 1", ["delay"]),
        ("SKEW 1 BY 2", []),
        ("SKEW 1 BY -3", ["skew"]),
    ],
)
def test_a_fault_breaks_only_assumptions_that_are_declared(line, names):
    assert list(breached_by(fault(line), STRICT)) == names
    assert list(breached_by(fault(line), Assumptions())) == []


def test_two_allowed_delays_can_break_the_assumption_together():
    assert list(breached_by(fault("DELAY 2"), STRICT, [fault("DELAY 1")])) == ["delay"]


@pytest.mark.parametrize(
    ("end", "now", "counts"), [(None, 99, True), (50, 53, True), (50, 54, False)]
)
def test_a_delay_counts_until_its_last_message_has_arrived(end, now, counts):
    delay = fault("DELAY 1-3")
    assert still_delaying([(delay, end)], now) == ([delay] if counts else [])
