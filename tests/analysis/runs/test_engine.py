"""The grade of a run at each tick is that of its log so far, and costs only what the log adds."""

from unittest.mock import Mock

import pytest

import ringscope as rs
from ringscope.analysis.runs import engine as run_engine
from ringscope.analysis.runs.engine import RunEngine
from ringscope.checking.course.debug_log import DebugLog
from ringscope.checking.course.official import GRADED_PEERS, grade_run
from ringscope.checking.result.campaign import grade_seed
from ringscope.simulation.inputs import RunInputs
from shortcuts import run


def official_part(section):
    """A section without the fields that only a live grade fills in."""
    decided = [check for check in section.checks if check.passed is not None]
    return (
        [(c.id, c.title, c.max, c.passed, c.tick) for c in section.checks],
        [(check.points, check.reason, check.evidence) for check in decided],
    )


def test_grading_rules_are_evaluated_only_when_the_log_has_grown(monkeypatch: pytest.MonkeyPatch):
    scenario, log = rs.load("delete", keys=4, ticks=180), DebugLog(store=True)
    run(scenario, 1, [log], trace=False)
    monkeypatch.setattr(run_engine, "evaluate_rules", Mock(wraps=run_engine.evaluate_rules))
    engine = RunEngine(RunInputs("delete", scenario.text, 1), "run")

    def check(tick):
        grade = engine.grade(tick, injected=False)
        so_far = [line for line in log.lines if line.tick < tick]
        expected = grade_run(scenario, so_far, tick)
        assert [*map(official_part, (grade.mp1, grade.mp2))] == [*map(official_part, expected)]

    for tick in range(1, 180):
        engine.advance(tick)
        check(tick)
    assert run_engine.evaluate_rules.call_count == len({line.tick for line in log.lines}) < 30
    for earlier in (103, 0, 152):
        check(earlier)


def failures_expected(name, *lines, tick=None):
    """The operations that each check expects to fail, as kind, key, start and outcome."""
    engine = RunEngine(RunInputs(name, rs.load(name, keys=4, ticks=300).text, 1, lines), "run")
    engine.finish()
    operations = {op.transaction: op for op in engine.history().operations}
    return {
        check.id: [(op.started, op.outcome) for op in map(operations.get, expected)]
        for check in engine.grade(tick or 300, bool(lines)).mp2.checks
        if (expected := check.expected_failures)
    }


def test_a_check_lists_the_transactions_expected_to_fail():
    assert failures_expected("read") == {
        "read.3.1": [(225, "timeout")],
        "read.5": [(285, "failure")],
    }
    assert failures_expected("delete") == {"delete.2": [(150, "failure")]}
    assert failures_expected("read", tick=226).keys() == {"read.3.1"}
    assert failures_expected("read", tick=225) == {}


def test_an_injected_third_read_is_not_expected_to_fail():
    assert failures_expected("read", "AT 180 READ other", tick=200) == {}


@pytest.mark.parametrize("name", ["read", "multifailure"])
def test_a_large_group_gets_the_grade_of_its_whole_log(name):
    scenario = rs.load(name, peers=GRADED_PEERS + 6, keys=4, ticks=300)
    engine = RunEngine(RunInputs(name, scenario.text, 1), "run")
    engine.finish()
    early, last = (engine.grade(tick, injected=False) for tick in (160, 300))
    assert {check.passed for check in (*early.mp1.checks, *early.mp2.checks)} == {None}
    report = grade_seed([scenario], 1)
    assert official_part(last.mp1) == official_part(report.mp1)
    assert official_part(last.mp2) == official_part(report.mp2)


def test_the_grade_lists_properties_not_yet_exercised():
    text = "MAX_NNB: 4\nTICKS: 50\nAT 20 CREATE a b\nAT 30 READ a\n"
    engine = RunEngine(RunInputs("x", text, 1), "run")
    engine.finish()
    lacking = [engine.grade(tick, False).lacking_evidence for tick in (15, 50, 15)]
    assert lacking == [("consistency",), (), ("consistency",)]
