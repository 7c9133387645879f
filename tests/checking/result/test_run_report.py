"""Which checks the report on one run gets from its points, properties, errors and ending."""

from functools import cache

import pytest
from msgspec.structs import replace
from tests.checking.result.reports import bug, doubt, expectation, facts, graded, harm
from tests.peers.cpp.conftest import SOLUTION

from ringscope.checking.audit.report import ToleranceReport
from ringscope.checking.course.official import EMPTY
from ringscope.checking.course.report import Score, Section
from ringscope.checking.course.stopped_run import POINTS_SO_FAR
from ringscope.checking.history.node_errors import NodeErrors
from ringscope.checking.properties import PropertySummary
from ringscope.checking.result.decision import REVISION
from ringscope.checking.result.run_verdict import (
    RunChecker,
    RunVerdict,
    counts_properties,
    find_cpp_stop,
    list_costly_settings,
    run_report,
)
from ringscope.checking.result.verdict import verdict_of
from ringscope.events import InvariantViolated, NodeFailed
from ringscope.notebook.run import load_quietly
from ringscope.simulation.inputs import RunInputs
from ringscope.simulation.scenario import parse_scenario

PLAIN = "MAX_NNB: 10\n"
TEST = "MAX_NNB: 10\nCRUD_TEST: READ\n"
FAULT = "AT 120 FAIL 2\n"
STATED = f"{PLAIN}EXPECT members 10\n"

HOLDS = PropertySummary("completeness", "holds", "TEXT.", None, True)
VIOLATED = PropertySummary("progress", "violated", "TEXT.", 33, False)
UNTESTED = PropertySummary("durability", "open", "TEXT.", None, True, "unchecked")
UNEXERCISED = replace(UNTESTED, name="invariant", unchanged=("is_sorted",))


@cache
def run_of(text, is_cpp=False, name="mine"):
    if is_cpp:
        return RunInputs.of(load_quietly(text, "", {"node": SOLUTION}).scenario)
    return RunInputs.of(parse_scenario(text, name))


def error(**fields):
    return NodeFailed(7, 2, "node.py", 4, "tick", "", "error", **fields)


def errors_of(*events):
    errors = NodeErrors()
    for event in events:
        errors.on_event(event)
    return errors


def ended(*problems, result="survived", **fields):
    return replace(facts(*problems, **fields).tolerance, result=result)


def report_on(run, properties=(), tolerance=None, errors=(), points=(), **options):
    sections = EMPTY, Section.of(points)
    return run_report(run, sections, properties, errors_of(*errors), tolerance, **options)


def outline(report):
    """Return the result of each check without points that applies, by its name."""
    return {c.id.rpartition(".")[2]: c.passed for c in report.properties if c.applies}


def test_a_plain_test_without_any_finding_has_only_its_points():
    report = report_on(run_of(TEST), [VIOLATED], points=[graded(True)])
    assert (report.properties, report.facts, report.changed_scenarios) == ((), (), [])
    assert (report.seed, report.subjects[0].kind) == (run_of(TEST).seed, "built-in")


@pytest.mark.parametrize(
    ("text", "properties", "tolerance", "requires_all", "checks"),
    [
        (TEST, [VIOLATED], ended(), False, {}),
        (TEST, [VIOLATED], ended(bug("data")), False, {"survival": False}),
        (TEST, [HOLDS, UNEXERCISED], None, False, {"invariant": None}),
        (TEST, [HOLDS, UNEXERCISED], ended(), False, {"invariant": None}),
        (TEST, [VIOLATED], ended(exempt=("progress",)), True, {"progress": False}),
        (TEST + FAULT, [VIOLATED], ended(exempt=("progress",)), False, {}),
        (
            TEST + FAULT,
            [HOLDS, UNEXERCISED],
            ended(),
            False,
            {"completeness": True, "invariant": None},
        ),
        (
            PLAIN,
            [HOLDS, VIOLATED, UNTESTED],
            None,
            False,
            {"completeness": True, "progress": False},
        ),
        (PLAIN, [HOLDS], ended(doubt("timeout")), False, {"completeness": True, "survival": None}),
    ],
)
def test_guarantees_count_outside_a_plain_test_and_harm_and_idle_invariants_count_everywhere(
    text, properties, tolerance, requires_all, checks
):
    report = report_on(run_of(text), properties, tolerance, requires_all=requires_all)
    assert outline(report) == checks
    assert list(report.unchanged) == (["is_sorted"] if UNEXERCISED in properties else [])


@pytest.mark.parametrize(
    ("text", "requires_all", "checks"),
    [
        (PLAIN, False, {"durability": None}),
        (TEST, True, {"durability": None}),
        (TEST + FAULT, False, {}),
    ],
)
def test_evidence_that_a_pass_needs_gets_a_check_unless_the_course_decides(
    monkeypatch, text, requires_all, checks
):
    lacking = "ringscope.checking.properties.evidence.lacking_evidence"
    monkeypatch.setattr(lacking, lambda *_: [UNTESTED])
    assert outline(report_on(run_of(text), requires_all=requires_all)) == checks


def test_the_check_of_a_property_has_its_name_its_first_violation_and_its_run():
    run = run_of(PLAIN)
    report = report_on(run, [VIOLATED, replace(HOLDS, name="code")])
    assert [(c.id, c.kind, c.guarantee, c.tick, c.owner) for c in report.properties] == [
        ("mine.progress", "guarantee", "progress", 33, run.run_id),
        ("mine.code", "code", "code", None, run.run_id),
    ]


@pytest.mark.parametrize(
    ("text", "is_course_test", "has_points", "has_warning", "changed"),
    [
        (PLAIN, False, False, False, ()),
        (TEST + FAULT, False, True, False, ()),
        (f"{TEST}T_FAIL: 5", True, True, False, ("T_FAIL",)),
        (f"{PLAIN}DROP_MSG: 1\nMSG_DROP_PROB: 0", False, False, True, ()),
        (f"{PLAIN}DROP_MSG: 1\nMSG_DROP_PROB: 0.1", False, False, False, ()),
    ],
)
def test_the_facts_say_what_kind_of_run_it_is(
    text, is_course_test, has_points, has_warning, changed
):
    [found] = report_on(run_of(text)).facts
    assert (found.is_course_test, found.has_points) == (is_course_test, has_points)
    assert (bool(found.warning), found.changed_settings) == (has_warning, changed)
    assert not found.requires_all


def test_a_scenario_with_the_name_of_a_test_but_other_settings_is_reported():
    assert report_on(run_of(f"{TEST}KEYS: 5", name="read")).changed_scenarios == ["read"]


@pytest.mark.parametrize(
    ("text", "costly"),
    [
        ("MAX_NNB: 7\nCRUD_TEST: READ\nKEYS: 5\nTICKS: 200", ()),
        ("MAX_NNB: 6\nCRUD_TEST: READ", ("MAX_NNB",)),
        ("MAX_NNB: 3\nCRUD_TEST: CREATE", ()),
        ("MAX_NNB: 2\nCRUD_TEST: CREATE", ("MAX_NNB",)),
        ("MAX_NNB: 2\nT_FAIL: 5", ()),
    ],
)
def test_a_test_needs_three_peers_besides_those_that_it_crashes(text, costly):
    assert list_costly_settings(parse_scenario(text, "mine")) == costly


def test_an_expectation_makes_a_test_of_the_course_an_ordinary_run():
    assert counts_properties(run_of(f"{TEST}EXPECT members 6"))


@pytest.mark.parametrize(
    ("text", "points", "result", "is_reported"),
    [
        (PLAIN + FAULT, [], "survived", True),
        (f"{PLAIN}AT 50 READ tea", [], "survived", False),
        (TEST, [graded(True)], "survived", False),
        (TEST, [graded(True)], "broken", True),
        (TEST, [graded(True)], "beyond_limits", True),
        (TEST, [graded(True), graded(False)], "broken", False),
    ],
)
def test_the_answer_on_faults_is_reported_for_own_faults_and_for_harm_that_points_miss(
    text, points, result, is_reported
):
    tolerance = ended(result=result)
    report = report_on(run_of(text), [], tolerance, points=points)
    assert report.tolerance == ({"mine": tolerance} if is_reported else {})


@pytest.mark.parametrize(
    ("options", "checks"),
    [
        ({"tolerance": ended(harm("data"), doubt("timeout"))}, {}),
        ({"tolerance": ended(bug("data"))}, {"survival": False}),
        ({"tolerance": ended(bug("data")), "errors": [error()]}, {"code": False}),
        ({"requires_all": True}, {"progress": False}),
    ],
)
def test_besides_expectations_only_a_bug_a_crash_or_a_required_guarantee_counts(options, checks):
    stated = Section(5, 5, [expectation(True)])
    report = report_on(run_of(STATED), [VIOLATED], expectations=stated, **options)
    assert outline(report) == {"line-5": True, **checks}
    assert (report.facts[0].score, report.facts[0].has_stated_points) == (Score(5, 5), False)
    assert report.tolerance == {}


def test_a_test_with_expectations_reports_its_stated_points_and_its_faults():
    stated = Section(0, 5, [expectation(False)])
    report = report_on(run_of(f"{STATED}POINTS: 5\n{FAULT}"), [], ended(), expectations=stated)
    assert (report.facts[0].score, report.facts[0].has_stated_points) == (Score(0, 5), True)
    assert report.tolerance == {"mine": ended()}


# --- C++ that Ringscope has stopped ---------------------------------------------------------------

STOP = error(limit="time")


@pytest.mark.parametrize(
    ("events", "is_cpp", "is_stop"),
    [
        ([STOP], True, True),
        ([error(is_endless=True)], True, True),
        ([STOP], False, False),
        ([], True, False),
        ([error(), STOP], True, False),
        ([InvariantViolated(7, "")], True, False),
    ],
)
def test_cpp_counts_as_stopped_if_its_first_error_is_a_limit_or_an_endless_call(
    events, is_cpp, is_stop
):
    assert find_cpp_stop(run_of(TEST, is_cpp), errors_of(*events)) == (
        events[0] if is_stop else None
    )


@pytest.mark.parametrize("stated", [None, Section(0, 5, [expectation(None)])])
def test_stopped_cpp_is_undecided_and_loses_no_check(stated):
    run = run_of(TEST, True)
    lost = [graded(False)]
    report = run_report(run, (Section.of(lost),) * 2, [], errors_of(STOP), expectations=stated)
    assert [c.passed for c in (*report.mp1.checks, *report.mp2.checks)] == [None, None]
    stop = report.properties[-1]
    assert (stop.kind, stop.passed, stop.tick, stop.owner) == ("code", None, 7, run.run_id)
    assert verdict_of([report]) == "undecided"
    assert report.facts[0].score == (stated and Score(0, 5))


@pytest.mark.parametrize("stated", [None, Section(0, 5, [expectation(None)])])
@pytest.mark.parametrize("is_cpp", [False, True])
def test_a_crash_before_a_stop_fails_and_only_python_keeps_its_points_so_far(is_cpp, stated):
    report = report_on(run_of(TEST, is_cpp), errors=[error(), STOP], expectations=stated)
    crash = report.properties[-1]
    assert (crash.passed, crash.explanation) == (False, None)
    assert (POINTS_SO_FAR in crash.reason) != is_cpp


# --- the verdict ----------------------------------------------------------------------------------


def verdict_on(run, properties, *arguments, **options):
    return RunVerdict.of(run, report_on(run, properties, *arguments, **options), properties)


def test_the_verdict_has_the_cause_the_check_the_harm_and_the_answer_on_faults():
    tolerance = ended(bug("guarantee"), harm("data"), result="broken")
    verdict = verdict_on(run_of(PLAIN), [HOLDS, VIOLATED], tolerance)
    assert (verdict.outcome, verdict.cause, bool(verdict)) == ("failed", "bug", False)
    assert (verdict.check.guarantee, verdict.harm) == ("progress", harm("data"))
    assert (verdict.fault_tolerance, verdict.tolerance) == ("broken", tolerance)
    assert (verdict.subject.kind, verdict.revision) == ("built-in", REVISION)
    assert [line.label for line in verdict.answers] == ["", "Faults", "Guarantees"]
    assert verdict.answers[0].advice in " ".join(repr(verdict).split())


def test_the_verdict_on_a_plain_test_without_findings_is_true_and_has_no_answer_on_faults():
    verdict = verdict_on(run_of(TEST), [], points=[graded(True)])
    assert (bool(verdict), verdict.check, verdict.inapplicable) == (True, None, ())
    assert (verdict.fault_tolerance, verdict.tolerance) == ("unchecked", None)


def test_a_verdict_of_an_older_release_is_shown_with_its_summary():
    assert repr(RunVerdict("passed", "SUMMARY", None)) == "SUMMARY"


@pytest.mark.parametrize(
    ("text", "properties", "tolerance", "requires_all", "names"),
    [
        (PLAIN, [HOLDS, UNTESTED], ended(), False, ()),
        (PLAIN, [HOLDS, VIOLATED], ended(doubt("too-early")), False, ("progress",)),
        (PLAIN, [HOLDS], ended(exempt=("completeness",)), False, ("completeness",)),
        (PLAIN, [VIOLATED], ended(exempt=("progress",)), True, ()),
        (
            TEST,
            [],
            ended(harm("data"), harm("unreadable", guarantee="a"), exempt=("b", "a")),
            False,
            ("b",),
        ),
    ],
)
def test_a_guarantee_is_inapplicable_if_it_is_exempt_and_does_not_fail_the_run(
    text, properties, tolerance, requires_all, names
):
    verdict = verdict_on(run_of(text), properties, tolerance, requires_all=requires_all)
    assert verdict.inapplicable == names


def test_the_verdict_on_stopped_cpp_names_the_stop_and_drops_the_guarantees_that_it_violated():
    verdict = verdict_on(
        run_of(TEST, True), [HOLDS, VIOLATED], errors=[STOP], points=[graded(False)]
    )
    assert (verdict.cause, verdict.check.kind) == ("unconfirmed", "code")
    assert verdict.inapplicable == ("progress",)


@pytest.mark.parametrize(
    ("text", "is_cpp", "has_note"), [(TEST, True, True), (PLAIN, True, False), (TEST, False, False)]
)
def test_one_test_of_cpp_says_that_it_is_not_the_grade(text, is_cpp, has_note):
    assert ("not the grade" in verdict_on(run_of(text, is_cpp), [HOLDS]).summary) == has_note


# --- the checker ----------------------------------------------------------------------------------

ONE_CRASH = "MAX_NNB: 4\nTICKS: 700\nSINGLE_FAILURE: 1\n"


def test_an_added_crash_takes_the_checks_of_one_crash_out_of_the_result_but_not_of_the_points():
    checker = RunChecker(run_of(f"{ONE_CRASH}AT 20 FAIL 4"))
    report = checker.report(checker.run(), checker.results())
    lost = [check for check in report.mp1.checks if not check.passed]
    assert lost
    assert all(check.changed_premise and not check.applies for check in lost)
    assert (report.mp1.total < report.mp1.max, verdict_of([report])) == (True, "passed")


def test_a_checker_reports_on_the_inputs_that_it_got_last():
    checker = RunChecker(run_of(PLAIN))
    checker.set_inputs(run_of(PLAIN + FAULT))
    tolerance = ToleranceReport("survived", "", "")
    assert checker.report([HOLDS], [], tolerance).tolerance == {"mine": tolerance}
    assert checker.expected(10) == Section.of(())
