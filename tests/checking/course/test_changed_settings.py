"""A test of the course with other settings blames no correct code, and passes no untested code."""

import pytest
from tests.checking.audit.stores import store_variant

import ringscope as rs
from ringscope.analysis.runs.engine import RunEngine
from ringscope.checking.result.campaign import grade_seed
from ringscope.checking.result.text import describe_result
from ringscope.checking.result.verdict import verdict_of
from ringscope.grading.submissions.current_grade import causes_of_check, current_grade_in
from ringscope.simulation.inputs import RunInputs


def results_of(grade):
    return {check.id: check.passed for check in (*grade.mp1.checks, *grade.mp2.checks)}


@pytest.mark.parametrize(
    ("test", "ticks", "decided"),
    [
        ("create", 50, []),  # The course's rule gives full points for a log without any create.
        ("create", 101, []),
        ("delete", 150, []),
        ("read", 200, ["read.1"]),
        ("singlefailure", 50, []),
    ],
)
def test_a_run_that_ends_before_its_test_is_not_decided(test, ticks, decided):
    scenario = rs.load(test, ticks=ticks, keys=5)
    (engine := RunEngine(RunInputs.of(scenario), "run")).finish()
    shown = engine.grade(ticks, False)
    report = grade_seed([scenario], scenario.seed)
    assert (shown.verdict.outcome, shown.verdict.cause) == ("undecided", "too-early")
    assert verdict_of([report]) == "undecided"
    assert results_of(shown) == results_of(report)
    assert [name for name, passed in results_of(report).items() if passed is not None] == decided


@pytest.mark.slow
@pytest.mark.parametrize("test", ["singlefailure", "multifailure", "create", "delete", "update"])
def test_the_correct_store_fails_at_no_length_and_passes_only_after_the_test_has_begun(test):
    last_step = {"delete": 150, "update": 285}.get(test, 100)
    for ticks in range(1, 320, 21):
        scenario = rs.load(test, ticks=ticks, keys=4)
        outcome = verdict_of([grade_seed([scenario], scenario.seed)])
        assert outcome != "failed", ticks
        assert outcome != "passed" or ticks > last_step, ticks
    assert outcome == "passed"


def test_a_run_without_a_check_that_applies_names_its_doubt():
    verdict = rs.run(rs.load("read", "AT 90 DROP 1", ticks=400, keys=2)).verdict
    assert (verdict.outcome, verdict.cause) == ("undecided", "too-early")
    assert verdict.check.kind == "survival"


def test_lost_points_name_the_settings_that_are_not_the_courses():
    scenario = rs.load("create", keys=5, replicas=2, read_quorum=2, write_quorum=2)
    report = grade_seed([scenario], scenario.seed)
    assert verdict_of([report]) == "failed"
    assert [facts.changed_settings for facts in report.facts] == [("REPLICAS",)]


def test_a_grading_and_a_single_run_explain_a_failure_without_faults_alike():
    scenario = rs.load("MAX_NNB: 5\nTICKS: 40\nFANOUT: 1\nT_FAIL: 2\nT_CLEANUP: 4")
    verdict = rs.run(scenario).verdict
    assert verdict.outcome == "failed"
    assert describe_result([grade_seed([scenario], scenario.seed)]) == verdict.answers[0]


def test_harm_is_not_compared_with_a_fault_that_had_no_effect():
    verdict = rs.run(rs.load("update", "AT 1 FAIL HALF", peers=2, keys=2, ticks=300)).verdict
    assert (verdict.cause, verdict.tolerance.ending.faults) == ("unreadable", "")
    assert not [part for part in verdict.answers[0].parts if "without" in part]


@pytest.mark.slow
@pytest.mark.parametrize(
    "settings",
    [{"peers": 4}, {"replicas": 1}, {"ticks": 200}, {"drop_messages": 1, "drop_probability": 0.3}],
)
def test_correct_code_gets_no_advice_for_points_that_the_settings_cost(settings):
    scenario = rs.load("read", node="store", keys=5, **settings)
    report = grade_seed([scenario], scenario.seed)
    assert report.mp2.total < report.mp2.max
    assert current_grade_in([scenario], report).next is None


@pytest.mark.slow
def test_a_short_run_is_not_taken_for_a_program_that_has_stopped(tmp_path):
    node = store_variant(tmp_path, "ignores-updates")
    scenario = rs.load("update", node=node, keys=5, ticks=200)
    report = grade_seed([scenario], scenario.seed)
    assert verdict_of([report]) == "failed"
    assert current_grade_in([scenario], report).next is None
    assert causes_of_check(RunInputs.of(scenario), "update.1") == []


@pytest.mark.parametrize("test", ["create", "delete"])
@pytest.mark.parametrize("timeline", ["", "AT 95 FAIL 3"])
def test_a_node_without_a_store_fails_a_test_of_the_store(test, timeline):
    scenario = rs.load(test, timeline, node="gossip", keys=5, peers=5)
    (engine := RunEngine(RunInputs.of(scenario), "run")).finish()
    report = grade_seed([scenario], scenario.seed)
    assert engine.grade(scenario.ticks, False).verdict.outcome == "failed"
    assert verdict_of([report]) == "failed"
    for tick in 50, 105, 130, 300:
        assert not any(check.provisional for check in engine.grade(tick, False).mp2.checks)


def test_the_create_test_is_not_decided_if_a_user_has_crashed_every_peer_before_it():
    scenario = rs.load("create", "AT 50 FAIL 1\nAT 50 FAIL 2\nAT 50 FAIL 3", peers=3)
    (engine := RunEngine(RunInputs.of(scenario), "run")).finish()
    assert engine.grade(scenario.ticks, False).verdict.outcome == "undecided"
    assert verdict_of([grade_seed([scenario], scenario.seed)]) == "undecided"
