"""When a check is decided, if the run is short or has not ended, and which code gets no points."""

from types import SimpleNamespace

import pytest
from msgspec.structs import replace
from tests.checking.history.made_up import scenario_of

from ringscope.checking.course import official
from ringscope.checking.course.changed_premises import AddedAction, store_premise
from ringscope.checking.course.debug_log import DebugLog
from ringscope.checking.course.live_checks import LiveChecks
from ringscope.checking.course.official import evaluate_rules, sections_after
from ringscope.checking.course.rubric import official_result
from ringscope.checking.course.tested_operations import OperationBatches
from ringscope.checking.course.timetable import plan_checks
from ringscope.checking.properties.property import recovery_limits
from ringscope.simulation.faults.registry import parse_line
from ringscope.simulation.scenario import parse_scenario

TESTS = {
    "single": "SINGLE_FAILURE: 1",
    "create": "CRUD_TEST: CREATE",
    "delete": "CRUD_TEST: DELETE",
    "read": "CRUD_TEST: READ",
}


def scenario_for(check_id, ticks, peers=10, more=""):
    test = TESTS[check_id.partition(".")[0]]
    return parse_scenario(f"MAX_NNB: {peers}\nTICKS: {ticks}\n{test}\n{more}", "test")


def check_after(tick, scenario, check_id, passed, decided=None):
    result = official_result(check_id, passed, "Seen.", decided=decided)
    mp1, mp2 = sections_after(scenario, [result], tick)
    [check] = *mp1.checks, *mp2.checks
    return check


@pytest.mark.parametrize("passed", [True, False])
@pytest.mark.parametrize(
    ("check_id", "last_step", "peers", "more"),
    [
        ("single.accuracy", 100, 10, ""),
        ("create.1", 100, 10, ""),
        ("delete.1", 150, 10, ""),
        ("read.5", 285, 10, ""),
        ("read.5", 285, 100, "STARTS_PER_TICK: 1"),
    ],
)
def test_pass_needs_the_last_step_of_the_test_and_a_failure_needs_the_time_after_it(
    check_id, last_step, peers, more, passed
):
    usual = scenario_for(check_id, 700, peers, more)
    needed = last_step + usual.schedule_delay
    if not passed and check_id.startswith("single"):
        needed += recovery_limits(usual).members
    elif not passed:
        needed += usual.operation_timeout + 1
    short, enough = (scenario_for(check_id, ticks, peers, more) for ticks in (needed, needed + 1))
    for tick in None, needed:
        check = check_after(tick, short, check_id, passed)
        assert (check.passed, check.points, check.tick) == (None, 0, needed - 1)
    assert check_after(None, enough, check_id, passed).passed is passed


@pytest.mark.parametrize(("decided", "passed"), [(179, False), (180, None)])
def test_check_that_is_decided_within_a_short_run_keeps_its_result(decided, passed):
    assert check_after(None, scenario_for("read.1", 180), "read.1", False, decided).passed is passed


@pytest.mark.parametrize(("ticks", "passed"), [(699, None), (700, False)])
def test_run_of_the_usual_length_is_never_too_short(ticks, passed):
    scenario = scenario_for("single.accuracy", ticks, more="T_CLEANUP: 900")
    assert check_after(None, scenario, "single.accuracy", False).passed is passed


@pytest.mark.parametrize(
    ("ticks", "tick", "decided", "due"),
    [(700, 175, None, 175), (700, 176, None, 699), (700, 10, 180, 180), (170, 10, None, 169),
     (170, 169, 180, 169)],
)  # fmt: skip
def test_pending_check_is_due_as_scheduled_but_not_after_the_last_tick(ticks, tick, decided, due):
    check = check_after(tick, scenario_for("read.1", ticks), "read.1", True, decided)
    assert (check.passed, check.points, check.tick) == (None, 0, due)


def annotated(scenario, results, tick):
    live = LiveChecks(scenario, DebugLog(store=True))
    return live.annotate(sections_after(scenario, results, tick), results, [], tick)


def test_checks_that_a_run_is_too_short_for_get_no_times():
    scenario = scenario_for("read.1", 120)
    results = evaluate_rules(scenario, [])
    assert annotated(scenario, results, 120) == sections_after(scenario, results, None)
    assert annotated(scenario, results, 119)[1].checks[0].starts_at == 150


def test_scenario_without_a_test_of_the_course_has_no_checks():
    scenario = scenario_of()
    assert annotated(scenario, evaluate_rules(scenario, []), 50) == (official.EMPTY,) * 2


def test_code_that_is_not_repeatable_loses_all_points_from_the_start(monkeypatch):
    results = [official_result("create.1", True, "Seen.", decided=111)]
    with_code = SimpleNamespace(code=object())
    monkeypatch.setattr(official, "complaint_after", lambda scenario: "")
    assert official.void_if_not_repeatable(with_code, results) == results
    monkeypatch.setattr(official, "complaint_after", lambda scenario: "It shares state")
    assert official.void_if_not_repeatable(SimpleNamespace(code=None), results) == results
    void = official.void_if_not_repeatable(with_code, results)
    [check] = annotated(scenario_for("create.1", 700), void, 1)[1].checks
    assert check == replace(
        results[0].check, points=0, passed=False, reason="It shares state.", tick=None,
        starts_at=100, result_at=0, closes_at=699,
    )  # fmt: skip


@pytest.mark.parametrize(
    ("operations", "is_excused"),
    [(["create", "read"], True), (["create"], False), (["read"], False)],
)
def test_no_fault_excuses_code_that_lacks_an_operation_of_the_test(operations, is_excused):
    scenario = scenario_of("CRUD_TEST: READ", operations=operations)
    plans = plan_checks(scenario)
    crash = AddedAction(parse_line("AT 1 FAIL 2"), "crash", 1, 1, frozenset([2]))
    batches = OperationBatches(scenario, plans)
    assert bool(store_premise(scenario, plans[0], 160, [crash], batches, None)) == is_excused
