"""The course's schedules, tick by tick."""

import re
from pathlib import Path

import pytest

from models.scenarios import scenario_of
from ringscope.actions.operations import Create
from ringscope.simulation.scenario import Scenario
from ringscope.simulation.scenario.course_driver import course_timeline
from ringscope.simulation.scenario.course_driver import test_pairs as pairs_of

GOLDEN = Path(__file__).parents[2] / "golden"


def lines(scenario: Scenario) -> list[str]:
    return [str(action) for action in course_timeline(scenario, seed=1)]


def test_four_peers_start_per_tick_by_default() -> None:
    usual, three = scenario_of(10), scenario_of(10, starts_per_tick=3)
    assert [usual.start_tick(peer) for peer in (1, 4, 5, 10)] == [0, 0, 1, 2]
    assert [three.start_tick(peer) for peer in (1, 3, 4, 10)] == [0, 0, 1, 3]


def test_keys_are_distinct_sorted_and_safe_for_the_course_s_grader() -> None:
    pairs = pairs_of(scenario_of(10, crud_test="READ", keys=2000), seed=3)
    keys = [key for key, _ in pairs]
    assert len(set(keys)) == 2000
    assert keys == sorted(keys)
    assert all(re.fullmatch("([a-z][aeiou]){2}[a-z]", key) for key in keys)
    words = {
        word for log in GOLDEN.glob("*.log") for word in re.findall(r"[a-z]+", log.read_text())
    }
    assert not any(key in word for key in keys for word in words if len(word) > 5)


@pytest.mark.slow
@pytest.mark.release
def test_a_million_test_keys_can_be_generated() -> None:
    assert len(pairs_of(scenario_of(10, crud_test="CREATE", keys=1_000_000), seed=3)) == 1_000_000


def test_create_test_has_only_100_creates_at_tick_100() -> None:
    actions = course_timeline(scenario_of(10, crud_test="CREATE"), seed=1)
    assert [type(action) for action in actions] == [Create] * 100
    assert {action.tick for action in actions} == {100}


def test_delete_test_skips_the_first_key_and_ends_with_an_invalid_key() -> None:
    scenario = scenario_of(10, crud_test="DELETE")
    pairs = pairs_of(scenario, seed=1)
    deletes = lines(scenario)[100:]
    assert deletes[:-1] == [f"AT 150 DELETE {key} {value}" for key, value in pairs[1:51]]
    assert deletes[-1] == "AT 150 DELETE invalidKey"


@pytest.mark.parametrize(
    ("test", "index", "value", "invalid"),
    [("READ", 0, None, ""), ("UPDATE", 1, "newValue", " invalidValue")],
)
def test_read_and_update_tests_repeat_the_operation_while_replicas_crash(
    test: str, index: int, value: str | None, invalid: str
) -> None:
    scenario = scenario_of(10, crud_test=test)
    key, stored = pairs_of(scenario, seed=1)[index]
    operation = f"{test} {key} {value or stored}"
    assert lines(scenario)[100:] == [
        f"AT 150 {operation}",
        f"AT 175 FAIL REPLICAS 1 {key}",
        f"AT 175 {operation}",
        f"AT 225 FAIL REPLICAS 2 {key}",
        f"AT 225 {operation}",
        f"AT 275 {operation}",
        f"AT 285 FAIL BYSTANDER {key}",
        f"AT 285 {operation}",
        f"AT 285 {test} invalidKey{invalid}",
    ]


def test_membership_scenarios_schedule_their_failures_and_message_loss() -> None:
    single = scenario_of(10, single_failure=True)
    lossy = scenario_of(10, single_failure=False, drop_messages=True, drop_probability=0.1)
    assert lines(single) == ["AT 100 FAIL RANDOM"]
    assert lines(lossy) == ["AT 51 DROP 0.1 UNTIL 301", "AT 100 FAIL HALF"]


@pytest.mark.parametrize(
    ("peers", "starts", "expected"),
    [
        (10, 4, 0),
        (200, 4, 0),
        (201, 4, 1),
        (1001, 4, 201),
        (10, 1, 0),
        (51, 1, 1),
        (10_000, 500, 0),
        (30_000, 500, 10),
        (30_000, 30_000, 0),
    ],
)
def test_large_groups_are_given_time_to_settle(peers: int, starts: int, expected: int) -> None:
    scenario = scenario_of(peers, crud_test="CREATE", keys=1, starts_per_tick=starts)
    assert scenario.schedule_delay == expected
    assert course_timeline(scenario, 1)[0].tick == 100 + expected
    assert 100 + expected > scenario.start_tick(peers) + 50


@pytest.mark.parametrize("test", ["CREATE", "READ", "UPDATE", "DELETE"])
def test_every_crud_test_has_a_timeline_with_a_single_key(test: str) -> None:
    assert lines(scenario_of(10, crud_test=test, keys=1))
