"""The conditions of lessons, tested on a small run."""

import re

import pytest

from ringscope.analysis.lessons.conditions import (
    LessonError,
    TickWindow,
    parse_condition,
    parse_prediction,
)
from ringscope.checking.expectations.facts import is_true
from ringscope.checking.expectations.state import ConditionState
from ringscope.simulation.cluster import Cluster
from ringscope.simulation.scenario import parse_scenario
from ringscope.simulation.scenario.conditions import CONDITION_FORMS

STORY = """\
MAX_NNB: 5
STARTS_PER_TICK: 5
TICKS: 120
SEED: 1
AT 20 CREATE k black VIA 1
AT 40 FAIL 4
AT 42 READ k VIA 1
AT 60 DROP 1 UNTIL 61
AT 100 LEAVE 5
"""


@pytest.fixture(scope="module")
def times() -> dict[str, list[int]]:
    """By condition: the numbers of ticks after which it is true."""
    texts = [
        "tick 30", "members 5", "members 4", "all list each other", "peer 4 is up",
        "peer 4 is down", "peer 5 is leaving", "peer 4 listed by all", "peer 4 suspected by any",
        "peer 4 suspected by all", "peer 4 suspected by 2 peers", "peer 4 suspected by peer 1",
        "peer 4 removed by all", "peer 4 listed by nobody", "operation 1 starts",
        "operation 1 succeeds", "operation 2 ends", "operation 2 returns black",
        "operation 2 returns white", "key k has 3 copies", "property completeness is open",
        "message lost", "not tick 30", "members 4 and peer 4 removed by all",
    ]  # fmt: skip
    conditions = [parse_condition(text) for text in texts]
    cluster = Cluster(parse_scenario(STORY, "story"), trace=False)
    state = ConditionState(cluster.scenario)
    found: dict[str, list[int]] = {text: [] for text in texts}
    while True:
        for condition in conditions:
            if is_true(condition, state):
                found[condition.text].append(state.tick)
        if cluster.finished:
            return found
        for event in cluster.step():
            state.on_event(event)


def test_tick_condition_is_true_after_the_given_number_of_ticks(
    times: dict[str, list[int]],
) -> None:
    assert times["tick 30"] == list(range(30, 121))
    assert times["not tick 30"] == list(range(30))


def test_conditions_follow_peer_states_and_the_number_of_members(
    times: dict[str, list[int]],
) -> None:
    assert times["members 5"][-1] == 40
    assert times["members 4"][0] == 41
    assert times["peer 4 is down"] == [*range(41, 121)]
    assert times["peer 4 is up"] == list(range(1, 41))
    assert times["peer 5 is leaving"][0] == 101
    assert times["all list each other"][0] < 20


def test_a_crash_is_suspected_by_some_then_by_all_then_removed(
    times: dict[str, list[int]],
) -> None:
    steps = ("suspected by any", "suspected by 2 peers", "suspected by all", "removed by all")
    firsts = [next(t for t in times[f"peer 4 {step}"] if t > 40) for step in steps]
    assert firsts == sorted(firsts)
    assert firsts[0] > 50
    assert times["peer 4 suspected by peer 1"]
    assert [t for t in times["peer 4 removed by all"] if t > 40] == [
        t for t in times["peer 4 listed by nobody"] if t > 40
    ]
    assert times["peer 4 listed by all"][-1] > 60
    assert 41 in times["property completeness is open"]
    assert times["members 4 and peer 4 removed by all"][0] == firsts[-1]


def test_conditions_follow_outcomes_and_values_of_operations(times: dict[str, list[int]]) -> None:
    assert times["operation 1 starts"][0] == 21
    assert times["operation 1 succeeds"][0] > 21
    assert times["operation 2 ends"] == times["operation 2 returns black"]
    assert times["operation 2 returns white"] == []
    assert times["key k has 3 copies"][0] == 24


def test_message_lost_is_true_in_the_tick_of_the_loss_only(times: dict[str, list[int]]) -> None:
    assert times["message lost"] == [61]


@pytest.mark.parametrize(
    "text", ["", "peer three is up", "peer 3 suspected by some", "operation 1 wins", "tick -1"]
)
def test_an_invalid_condition_is_answered_with_the_valid_forms(text: str) -> None:
    with pytest.raises(LessonError, match="is not a condition; use a form such as "):
        parse_condition(text)


def test_a_comma_after_a_number_makes_a_condition_invalid() -> None:
    with pytest.raises(LessonError, match="is not a condition"):
        parse_condition("peer 1, is up")


def test_every_listed_condition_form_parses() -> None:
    for form in CONDITION_FORMS:
        parse_condition(re.sub(r" \([^)]*\)", "", form.example))


# --- predictions ----------------------------------------------------------------------------------

TIMES = {"tick 12": [12, 13, 14], "members 3": [30], "members 9": []}
WINDOW = TickWindow(first=10, last=20)


@pytest.mark.parametrize(
    ("text", "comes_true"),
    [
        ("tick 12", True),
        ("members 3", False),  # too late
        ("never members 3", True),
        ("never tick 12", False),
        ("tick 12 after 1-2 ticks", True),
        ("tick 12 after 3-9 ticks", False),
        ("tick 12 before members 9", True),
        ("members 9 before tick 12", False),
        ("tick 12 before tick 12", False),
    ],
)
def test_predictions_are_evaluated_on_the_ticks_after_their_step(
    text: str, comes_true: bool
) -> None:
    assert parse_prediction(text).comes_true(TIMES, WINDOW) is comes_true


def test_a_range_of_ticks_needs_the_smaller_number_first() -> None:
    with pytest.raises(LessonError, match="smaller number first"):
        parse_prediction("tick 12 after 9-3 ticks")
