"""Which scenarios are graded, and which checks count besides the points."""

from unittest.mock import Mock

import msgspec
import pytest
from msgspec.structs import replace
from tests.peers.cpp.conftest import SOLUTION

import ringscope as rs
from ringscope.checking.course.official import EMPTY
from ringscope.checking.course.report import Check, Report
from ringscope.checking.course.stopped_run import POINTS_SO_FAR
from ringscope.checking.history.node_errors import NodeErrors
from ringscope.checking.result.campaign import (
    GradedScenario,
    grade_seed,
    merge_reports,
    needs_confirmation,
    runs_to_grade,
    scenarios_to_grade,
    sections_by_scenario,
    split_report,
    with_sections,
)
from ringscope.checking.result.run_verdict import RunChecker, counts_properties, run_report
from ringscope.checking.result.verdict import verdict_of
from ringscope.events import NodeFailed
from ringscope.simulation.inputs import RunInputs
from ringscope.simulation.scenario import parse_scenario
from ringscope.simulation.scenario.with_node import scenario_of

PLAIN = "MAX_NNB: 3\nTICKS: 130\n"
SINGLE, CREATE = f"{PLAIN}SINGLE_FAILURE: 1\n", f"{PLAIN}CRUD_TEST: CREATE\nKEYS: 2\n"
LOSS = "DROP_MSG: 1\nMSG_DROP_PROB: 0.1\n"


def test_the_checks_of_several_scenarios_are_combined_and_can_be_split_again():
    texts = {
        "keys": f"{CREATE}AT 120 READ k",
        "long": SINGLE,
        "plain": PLAIN,
        "short": SINGLE.replace("130", "105"),
    }
    scenarios = [parse_scenario(text, name) for name, text in texts.items()]
    report = grade_seed(scenarios, 7)
    assert (report.seed, report.mp1.total, report.mp1.max, report.mp2.total) == (7, 40, 60, 3)
    assert [check.title.split()[-1] for check in report.mp1.checks] == ["long", "short"] * 3
    assert {check.id.split(".")[0] for check in report.properties} == {"keys", "plain"}
    sections = sections_by_scenario(scenarios, report)
    assert [section.total for section in sections] == [3, 30, 0, 10]
    assert with_sections(scenarios, report, sections) == report
    emptied = with_sections(scenarios, report, [EMPTY] * 4)
    assert emptied.mp1 == emptied.mp2 == EMPTY
    parts = split_report(scenarios, report)
    assert [(part.mp1.total, part.mp2.total) for part in parts] == [
        (0, 3),
        (30, 0),
        (0, 0),
        (10, 0),
    ]
    owners = [{check.id.split(".")[0] for check in part.properties} for part in parts]
    assert owners == [{"keys"}, set(), {"plain"}, set()]


@pytest.mark.parametrize("text", [SINGLE, CREATE, f"{CREATE}AT 120 READ k"])
def test_a_grading_with_a_seed_equals_the_grade_of_the_run_with_that_seed(text):
    run, yield_now = RunInputs("test", text, 7), Mock()
    run.run((checker := RunChecker(run)).observers)
    report = grade_seed([run.scenario], 7, yield_now=yield_now)
    assert [*report.mp1.checks, *report.mp2.checks] == [
        result.check for result in checker.results()
    ]
    assert yield_now.called or run.scenario.timeline


class Detector(rs.Node):
    PATIENCE = 5

    def start(self):
        self.members = set()


class Idle(rs.Node):
    def tick(self):
        pass


def test_a_detector_gets_the_membership_tests_with_the_settings_that_the_user_changed():
    default = scenario_of(rs.load(PLAIN, node=Detector).code)
    tests = scenarios_to_grade([default.with_(t_fail=7, patience=9)])
    assert [test.name for test in tests] == [
        "singlefailure",
        "multifailure",
        "msgdropsinglefailure",
    ]
    assert {(test.t_fail, test.ticks, *test.constants) for test in tests} == {
        (7, 700, ("PATIENCE", 9))
    }
    name = Mock(is_node=True, node=None, scenario=default)
    assert runs_to_grade(name) == name.course_tests()
    name.is_node = False
    assert runs_to_grade(name) == [name]


@pytest.mark.parametrize("step", [1, -1])
def test_property_that_one_solution_does_not_check_still_fails_another(step):
    check = Check("create.consistency", "", 0, 0, False, "")
    failed = Report(1, EMPTY, EMPTY, [check])
    unchecked = Report(1, EMPTY, EMPTY, [replace(check, passed=None)], [check.id])
    reports = [failed, unchecked][::step]
    report = grade_seed([rs.load("create")] * 2, 1, each=lambda *_: reports)
    assert verdict_of([report]) == "failed"


def test_other_scenarios_are_graded_as_they_are():
    default = scenario_of(rs.load(PLAIN, node=Detector).code)
    scenarios = [
        rs.load(PLAIN),
        scenario_of(rs.load(PLAIN, node=Idle).code),
        rs.load(default.text, node=Detector),
        rs.load(default, "AT 7 FAIL 1"),
    ]
    assert scenarios_to_grade(scenarios) == scenarios


@pytest.mark.parametrize(
    ("lines", "is_cpp", "needs"),
    [
        ("CRUD_TEST: READ", True, True),
        ("CRUD_TEST: READ\nSEED: 7", True, True),
        ("CRUD_TEST: READ", False, False),
        ("TICKS: 200", True, False),
        ("CRUD_TEST: READ\nAT 120 FAIL 3", True, False),
        ("CRUD_TEST: READ\nKEYS: 5", True, False),
        ("CRUD_TEST: READ\nMEMBERSHIP: GOSSIP", True, False),
        ("SINGLE_FAILURE: 1", True, False),
    ],
)
def test_only_tests_that_the_course_would_run_on_cpp_need_confirmation(lines, is_cpp, needs):
    scenario = rs.load(f"MAX_NNB: 10\n{lines}\n", node=SOLUTION if is_cpp else "store")
    assert needs_confirmation(scenario) == needs


@pytest.mark.parametrize(
    ("text", "lines", "counts"),
    [
        (PLAIN, (), True),
        (CREATE, (), False),
        (CREATE + LOSS, (), True),
        (SINGLE + LOSS, (), False),
        (f"{SINGLE}AT 9 FAIL 2", (), True),
        (SINGLE, ("AT 9 FAIL 2",), True),
    ],
)
def test_properties_count_unless_the_run_is_a_plain_course_test(text, lines, counts):
    assert counts_properties(RunInputs("test", text, 1, lines)) == counts


@pytest.mark.parametrize(
    ("limits", "defect"),
    [
        ([None], None),
        ([None, "time"], None),
        (["messages"], "flood"),
        (["log"], "log-flood"),
        (["time"], "too-slow"),
        (["memory"], "too-much-memory"),
    ],
)
def test_the_first_error_of_a_node_fails_a_course_test(limits, defect):
    errors = NodeErrors()
    for tick, limit in enumerate(limits, 7):
        errors.on_event(NodeFailed(tick, 2, "node.py", 4, "tick", "", "error", limit=limit))
    [check] = run_report(RunInputs("test", CREATE, 1), (EMPTY, EMPTY), [], errors).properties
    assert (check.id, check.passed, check.tick) == ("test.code", False, 7)
    assert (POINTS_SO_FAR in check.reason) == any(limits)
    causes = check.explanation.defects if check.explanation else []
    assert [(cause.id, cause.kind, cause.shows_at, cause.tick, cause.peer) for cause in causes] == (
        [(defect, "stop", "node.py:4", 7, 2)] if defect else []
    )
    assert [cause.place for cause in causes] == ["" if defect == "too-slow" else "node.py:4"] * len(
        causes
    )


@pytest.mark.parametrize("text", [CREATE, SINGLE.replace("NNB: 3", "NNB: 65")])
def test_code_that_does_not_repeat_gets_no_points(text, monkeypatch):
    monkeypatch.setattr("ringscope.checking.course.official.complaint_after", lambda _: "COMPLAINT")
    node = "store" if "CRUD_TEST" in text else "gossip"
    results = RunChecker(RunInputs("test", f"{text}NODE: {node}\n", 1)).results()
    assert {(r.check.points, r.check.passed, r.decided_at, r.seen) for r in results} == {
        (0, False, 0, "COMPLAINT")
    }


@pytest.mark.parametrize(
    ("text", "unchecked"), [(PLAIN, []), (f"{CREATE}AT 9 FAIL 2", ["test.progress"])]
)
def test_lacking_evidence_counts_against_a_run_unless_it_is_a_course_test(
    text, unchecked, monkeypatch
):
    summary = Mock(is_unchecked=True, passed=None, unchanged=[])
    summary.name = "progress"
    monkeypatch.setattr(
        "ringscope.checking.properties.evidence.lacking_evidence", lambda *_: [summary]
    )
    report = run_report(RunInputs("test", text, 1), (EMPTY, EMPTY), [summary], NodeErrors())
    assert report.unchecked == unchecked


def test_a_large_group_in_a_store_test_is_graded_by_the_rules_of_the_store():
    checker = RunChecker(RunInputs("test", CREATE.replace("NNB: 3", "NNB: 65"), 1))
    assert [result.check.id for result in checker.results()] == ["create.1"]


def test_reports_that_have_come_from_a_worker_process_can_be_merged():
    scenario = rs.load("MAX_NNB: 4\nTICKS: 90\nAT 30 FAIL 2")
    report = msgspec.json.decode(msgspec.json.encode(grade_seed([scenario], 1)), type=Report)
    merged = merge_reports([GradedScenario(scenario, report)] * 2, 1)
    assert merged.properties == report.properties != []
