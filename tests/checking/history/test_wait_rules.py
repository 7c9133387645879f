"""Which peers the store waits for, and the fixes that it suggests, on made-up events."""

import pytest
from tests.checking.history.made_up import applied, began, crash, feed, group, healed, scenario_of

from ringscope.checking.history.incidents import IncidentTracker
from ringscope.checking.history.presence import Presence
from ringscope.checking.history.waits import Wait, WaitTracker
from ringscope.checking.properties.obstacles import find_obstacle
from ringscope.events import PeerLeaving, PeerLeft, WaitChanged


def wait_after(events, peers=3, text=""):
    scenario = scenario_of(text, peers)
    presence = Presence(scenario)
    incidents = IncidentTracker()
    waits = feed([presence, incidents, WaitTracker(scenario, presence)], [*group(peers), *events])
    return waits.wait([find_obstacle(fault) for fault in incidents.faults])


TWO_DOWN = [crash(5, 2), crash(5, 3)]
PAUSED = [crash(5, 3), began("5 PAUSE 2")]


@pytest.mark.parametrize(
    ("events", "expected"),
    [
        ([crash(5, 3)], None),
        (TWO_DOWN, Wait([2, 3], "quorum", [2, 3], True, paused=[])),
        ([*TWO_DOWN, crash(5, 1)], Wait([1, 2, 3], "quorum", [1, 2, 3], False, paused=[])),
        ([PeerLeft(5, 2), PeerLeft(5, 3)], None),
        ([*TWO_DOWN, applied("6 FORGET 2"), applied("6 FORGET 3")], None),
        ([*TWO_DOWN, began("6 DROP 0.1")], Wait([2, 3], "quorum", [2, 3], True, paused=[])),
        ([*TWO_DOWN, began("6 DELAY 2")], Wait([2, 3], "quorum", [2, 3], True, paused=[])),
        (PAUSED, Wait([2, 3], "quorum", [3], True, paused=[2])),
        ([*PAUSED, healed(6, "5 PAUSE 2")], None),
        ([crash(5, 3), began("5 PAUSE 2 UNTIL 50")], None),
        ([crash(5, 3), began("5 DROP 0.9")], None),
        ([began("5 PARTITION 1 | 2,3")], None),
        ([began("5 CUT BETWEEN 1 AND OTHERS")], None),
        (
            [began("5 PARTITION 1 | 2 | 3")],
            Wait([2, 3], "quorum", [], True, paused=[], is_cut=True),
        ),
        (
            [began("4 PAUSE 3 UNTIL 50"), crash(5, 3), began("5 CUT FROM 1 TO 2")],
            Wait([2, 3], "quorum", [3], True, paused=[3], is_cut=True),
        ),
    ],
)
def test_store_waits_if_no_peer_can_reach_a_quorum_without_a_fix(events, expected):
    assert wait_after(events) == expected


@pytest.mark.parametrize("text", ["READ_QUORUM: 3", "WRITE_QUORUM: 3"])
def test_larger_of_the_two_quorums_must_be_reachable(text):
    assert wait_after([crash(5, 3)], text=text).awaited == [3]


@pytest.mark.parametrize(("rules", "can_forget"), [(7, False), (8, True)])
def test_crashed_peers_can_be_forgotten_from_rules_8_on(rules, can_forget):
    assert wait_after(TWO_DOWN, text=f"RULES: {rules}").can_forget == can_forget


HAND_OVER = WaitChanged(6, 1, [3, 4], "hand-over")
OUTAGE = WaitChanged(7, 2, [4], "outage", [3])


@pytest.mark.parametrize(
    ("events", "expected"),
    [
        ([HAND_OVER], Wait([4], "hand-over", [4], True, paused=[])),
        ([HAND_OVER, OUTAGE], Wait([4], "outage", [4, 5], True, [3], paused=[])),
        ([HAND_OVER, began("8 DROP 0.1")],
         Wait([3, 4], "hand-over", [4], True, paused=[], is_cut=True)),
        ([HAND_OVER, WaitChanged(8, 1, [], "hand-over")], None),
        ([HAND_OVER, crash(8, 1)], None),
        ([HAND_OVER, PeerLeaving(8, 1)], None),
        ([HAND_OVER, began("8 PAUSE 1")], None),
        ([WaitChanged(6, 1, [3], "hand-over")], None),
    ],
)  # fmt: skip
def test_store_waits_for_the_missing_peers_that_a_running_peer_reports(events, expected):
    assert wait_after([crash(5, 4), crash(5, 5), *events], peers=5) == expected


RESTARTS = ("RESTART 2 KEEP", "RESTART 3 KEEP")
WAIT = Wait([2, 3], "outage", [2, 3], can_forget=True)


@pytest.mark.parametrize(
    ("changes", "fixes"),
    [
        ({}, [RESTARTS, ("FORGET 2", "FORGET 3")]),
        ({"can_forget": False}, [RESTARTS]),
        ({"paused": [1]}, [("RESUME 1", *RESTARTS)]),
        ({"is_cut": True}, [("HEAL", *RESTARTS)]),
        ({"is_cut": True, "paused": [1], "down": []}, [("HEAL",)]),
        ({"ends_at": 70}, []),
    ],
)
def test_harmless_fix_comes_first_and_the_advice_names_each_fix(changes, fixes):
    wait = WAIT._replace(**changes)
    assert [fix.lines for fix in wait.suggested_fixes] == fixes
    for index, fix in enumerate(wait.suggested_fixes):
        assert (fix.line, bool(fix.risk)) == (fix.lines[0], index == 1)
        assert fix.line in wait.advice
    assert ("tick 70" in wait.advice) == (not fixes)
    assert ("FORGET" in wait.advice) == (len(fixes) == 2)


def test_advice_uses_a_pronoun_only_for_the_peers_that_the_statement_names_last():
    assert WAIT.advice.startswith("Restart them (RESTART 2 KEEP and so on)")
    assert WAIT._replace(down=[3]).advice.startswith("Restart peer 3 (RESTART 3 KEEP)")
    wiped = WAIT._replace(wiped=[1])
    assert wiped.advice.startswith("Restart peers")
    assert ("peer 1" in wiped.statement, "disk" in WAIT.statement) == (True, False)
