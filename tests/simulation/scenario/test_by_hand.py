"""What is done by hand is judged as the end of the scenario's file would be."""

import pytest

from ringscope.actions.action import Action
from ringscope.simulation.faults.peers import Fail, Join, Leave
from ringscope.simulation.scenario import ScenarioError, parse_scenario
from shortcuts import parse_injected

HEAD = "MAX_NNB: 10\nTICKS: 300\n"


def act(line: str, tick: int, timeline: str = "", *done: Action) -> Action:
    return parse_injected(line, tick, parse_scenario(HEAD + timeline, "mine"), done)


def refusal(line: str, tick: int, timeline: str = "", *done: Action) -> str:
    with pytest.raises(ScenarioError) as caught:
        act(line, tick, timeline, *done)
    return str(caught.value)


def test_an_injected_line_gets_the_current_tick() -> None:
    assert act("fail 3", 100) == Fail(100, 3)


def test_an_injected_action_is_checked_against_earlier_scenario_and_injected_actions() -> None:
    assert "failed at tick 50 (line 3)" in refusal("FAIL 3", 100, "AT 50 FAIL 3")
    assert "failed at tick 50 (by hand)" in refusal("FAIL 3", 100, "", Fail(50, 3))
    assert "began to leave at tick 5 (by hand) and did not fail" in refusal(
        "RESTART 3", 100, "", Leave(5, 3)
    )
    assert act("JOIN 3", 100, "", Leave(50, 3)) == Join(100, 3)
    assert "the DROP (line 3) lasts until tick 150" in refusal(
        "DROP 0.2", 99, "AT 90 DROP 0.1 UNTIL 150"
    )


def test_a_new_peer_can_be_named_only_after_its_join() -> None:
    timeline = "AT 100 JOIN 11"
    assert "a peer from 1 to 10" in refusal("FAIL 11", 99, timeline)
    assert act("FAIL 11", 101, timeline) == Fail(101, 11)
    assert act("FAIL 12", 103, timeline, Join(102, 12)) == Fail(103, 12)


@pytest.mark.parametrize(
    ("line", "later"),
    [
        ("FAIL 3", "AT 200 FAIL 3"),
        ("FAIL 3", "AT 200 READ key VIA 3"),
        ("FAIL 3", "AT 200 PAUSE 3\nAT 210 RESUME 3"),
        ("LEAVE 3", "AT 200 FAIL 3\nAT 210 RESTART 3"),
        ("JOIN 11", "AT 200 JOIN 11\nAT 210 LEAVE 11\nAT 220 JOIN 12"),
        ("DROP 0.5 UNTIL 250", "AT 200 DROP 0.1 UNTIL 240"),
        ("PARTITION HALVES UNTIL 250", "AT 200 PARTITION 1 | 2"),
        ("CHURN EVERY 9 UNTIL 250", "AT 200 CHURN EVERY 9"),
        ("FLAP 3 DOWN 2 UP 2 UNTIL 250", "AT 200 FLAP 3 DOWN 1 UP 1"),
        ("HEAL", "AT 90 PAUSE 3\nAT 200 RESUME 3"),
    ],
)
def test_an_injected_action_may_conflict_with_later_scenario_lines(line: str, later: str) -> None:
    """A crash is possible even if the scenario wants to ask that peer afterwards."""
    action = act(line, 100, later)
    written = parse_scenario(f"{HEAD}{later}\n{action}\n", "mine")
    assert action in written.timeline


def test_an_appended_action_does_not_hide_a_conflict_between_earlier_lines() -> None:
    with pytest.raises(ScenarioError, match="line 4: peer 4 failed at tick 90"):
        parse_scenario(HEAD + "AT 90 FAIL 4\nAT 200 READ k VIA 4\nAT 100 FAIL 3\n", "mine")
