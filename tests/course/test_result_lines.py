"""When a result has one answer and when it has two, and which checks each of them counts."""

import pytest

import ringscope as rs
from ringscope.course._result import describe_faults, describe_result, explain_outcome
from ringscope.course.campaign import grade_seed
from ringscope.course.official import EMPTY
from ringscope.course.report import Check, Report, Section
from ringscope.course.run_verdict import PROVISIONAL, RunVerdict
from ringscope.course.verdict import describe_outcome, find_worst_tolerance, needs_two_answers
from ringscope.history.node_errors import NodeErrors
from ringscope.history.properties import PropertySummary
from ringscope.simulation.inputs import RunInputs
from ringscope.tolerance.report import FaultAnswer, ToleranceReport


def graded(name, passed=True, premise=""):
    return Check(name, name, 10 if passed else 0, 10, passed, "Lost.", changed_premise=premise)


def guarantee(name, passed=True):
    return Check(f"run.{name}", name, 0, 0, passed, "Violated.")


def answer(headline):
    return FaultAnswer("survived", headline, "evidence", lines=(), began=40, closed=None)


def faults(result, **fields):
    return ToleranceReport(result, "Headline", "evidence", **fields)


def report(*checks, tolerance=None, seed=1, **fields):
    points = Section.of([check for check in checks if check.max])
    properties = [check for check in checks if not check.max]
    by_scenario = {"run": tolerance} if tolerance else {}
    return Report(seed, EMPTY, points, properties, tolerance=by_scenario, **fields)


WON, LOST, OPEN = graded("won"), graded("lost", False), graded("open", None)
GREY = graded("grey", False, "expects no crash")
ADDED = faults("survived", faults=(answer("Headline"),))


@pytest.mark.parametrize(
    ("check", "tolerance", "labels"),
    [
        (WON, None, [""]),
        (LOST, None, [""]),
        (GREY, None, ["Course points"]),
        (WON, faults("survived"), ["", "Faults"]),
        (LOST, faults("broken"), ["", "Faults"]),
        (OPEN, faults("unchecked"), ["", "Faults"]),
        (WON, faults("beyond_limits"), ["Faults", "Course points"]),
        (LOST, faults("survived"), ["Faults", "Course points"]),
        (WON, ADDED, ["Faults", "Course points"]),
        (guarantee("progress"), ADDED, ["Faults", "Guarantees"]),
    ],
)
def test_the_faults_come_first_if_they_are_the_users_or_disagree_with_the_checks(
    check, tolerance, labels
):
    reports = [report(check, tolerance=tolerance)]
    assert [line.label for line in describe_result(reports)] == labels
    assert needs_two_answers(reports) == (labels[0] == "Faults")


@pytest.mark.parametrize(
    ("checks", "headline", "brief"),
    [
        ([WON], "10 of 10", "Passed the check"),
        ([WON, WON], "20 of 20", "Passed all 2 checks"),
        (
            [WON, GREY, GREY],
            "10 of 30, 2 checks do not apply",
            "1 of 3 checks passed, 2 checks do not apply",
        ),
        (
            [LOST, LOST, OPEN],
            "0 of 30, 2 checks failed, 1 check undecided",
            "0 of 3 checks passed, 2 checks failed, 1 check undecided",
        ),
    ],
)
def test_a_check_that_does_not_apply_is_not_counted_as_failed(checks, headline, brief):
    _, points = describe_result([report(*checks, tolerance=ADDED)])
    assert (points.headline, points.brief) == (headline, brief)


@pytest.mark.parametrize(
    ("check", "brief"), [(WON, "Passed the check"), (LOST, "Failed"), (guarantee("code"), "")]
)
def test_the_brief_form_of_a_plain_result_has_no_points(check, brief):
    assert describe_result([report(check)])[0].brief == brief


def test_the_missing_points_are_those_of_the_checks_that_do_not_apply():
    partly = Check("partly", "", 4, 10, False, "", changed_premise="expects no crash")
    [line] = describe_result([report(WON, LOST, GREY, partly)])
    assert "missing 16 points" in line.detail
    assert line.detail.endswith("lost: Lost.")


def test_guarantees_that_were_not_checked_are_not_counted():
    checks = guarantee("a"), guarantee("b", False), guarantee("c", None), guarantee("d", None)
    _, line = describe_result([report(*checks, tolerance=ADDED, unchecked=["run.d"])])
    assert line.headline == "1 of 3 holds, b is violated, c is not decided"


@pytest.mark.parametrize(
    ("fields", "is_repeated"),
    [({}, True), ({"exempt": ("accuracy",)}, False), ({"guarantee": "accuracy"}, False)],
)
def test_a_violation_that_the_answer_on_faults_covers_is_not_repeated(fields, is_repeated):
    failed = report(guarantee("accuracy", False), tolerance=faults("survived", **fields))
    assert ("Violated." in describe_result([failed])[1].detail) == is_repeated


@pytest.mark.parametrize(("result", "has_warning"), [("broken", True), ("beyond_limits", False)])
def test_full_points_that_miss_a_bug_say_so(result, has_warning):
    reports = [report(WON, tolerance=faults(result))]
    assert ("despite a bug" in describe_outcome(reports)) == has_warning


def test_several_seeds_show_the_worst_answer_on_faults_and_the_fewest_points():
    reports = [
        report(WON, LOST, seed=1, tolerance=faults("unchecked")),
        report(OPEN, OPEN, seed=2, tolerance=ADDED),
        report(WON, WON, seed=3, tolerance=faults("beyond_limits")),
    ]
    assert find_worst_tolerance(reports).seed == 3
    on_faults, points = describe_result(reports)
    assert "seed 3" in on_faults.detail
    assert points.headline.startswith("0 of 20 with seed 2")


@pytest.mark.parametrize(
    ("headlines", "parts"), [(["Headline"], 0), (["Other"], 1), (["Headline", "Headline"], 2)]
)
def test_a_single_answer_is_not_repeated_as_a_part(headlines, parts):
    line = describe_faults(faults("survived", faults=tuple(map(answer, headlines))))
    assert (line.detail, len(line.parts)) == ("Evidence", parts)


@pytest.mark.parametrize(
    ("outcome", "result", "lost", "ending"),
    [
        ("passed", "survived", [], ""),
        ("failed", "broken", [LOST], ""),
        ("passed", "beyond_limits", [], "have shown no bug"),
        ("failed", "survived", [GREY, OPEN], "even if they do not apply"),
        ("failed", "survived", [GREY, LOST], "lost in the course's test"),
        ("undecided", "survived", [guarantee("progress", None)], "progress is not decided"),
        ("failed", "survived", [guarantee("accuracy", False)], "although the faults explain it"),
        ("failed", "survived", [guarantee("progress", False), OPEN], "progress failed"),
        ("failed", "survived", [guarantee("accuracy", False), guarantee("code", False)], "failed"),
    ],
)
def test_a_surprising_exit_code_is_explained(outcome, result, lost, ending):
    clause = explain_outcome(outcome, faults(result, exempt=("accuracy",)), lost)
    assert clause.endswith(ending)
    assert bool(clause) == bool(ending)


@pytest.mark.parametrize(
    ("text", "check", "result", "labels"),
    [
        ("CRUD_TEST: CREATE", WON, "unchecked", [""]),
        ("CRUD_TEST: CREATE", WON, "broken", ["Faults", "Course points"]),
        ("CRUD_TEST: CREATE", WON, "beyond_limits", ["Faults", "Course points"]),
        ("CRUD_TEST: CREATE", LOST, "beyond_limits", [""]),
        ("CRUD_TEST: CREATE\nAT 40 FAIL 2", LOST, "beyond_limits", ["Faults", "Course points"]),
        ("CRUD_TEST: READ", WON, "survived", ["", "Faults"]),
        ("CRUD_TEST: UPDATE", LOST, "survived", ["", "Faults"]),
        ("SINGLE_FAILURE: 0", WON, "survived", ["", "Faults"]),
        ("SINGLE_FAILURE: 1\nAT 40 FAIL 2", WON, "survived", ["", "Faults"]),
        ("CRUD_TEST: CREATE\nDROP_MSG: 1\nMSG_DROP_PROB: 0.1", WON, "survived", ["", "Faults"]),
    ],
)
def test_a_run_shows_its_answer_on_faults_if_it_has_faults_or_a_pass_would_hide_harm(
    text, check, result, labels
):
    run = RunInputs.of(rs.load(f"MAX_NNB: 10\n{text}"))
    holds = [PropertySummary("progress", "holds", "", None, True)]
    verdict = RunVerdict.of(run, (EMPTY, Section.of([check])), holds, NodeErrors(), faults(result))
    assert [line.label for line in verdict.answers] == labels
    assert verdict.fault_tolerance == result
    assert verdict.of_properties == ("failed" if result == "broken" else "passed")
    assert PROVISIONAL not in verdict.summary  # That note is only for C++.
    assert verdict.outcome == ("passed" if check.passed else "failed")


def test_guarantees_that_hold_name_what_was_not_checked():
    checks = guarantee("progress"), guarantee("replicas", None)
    _, line = describe_result([report(*checks, tolerance=ADDED, unchecked=["run.replicas"])])
    assert "run.replicas" in line.detail


def test_a_verdict_without_an_answer_on_faults_is_unchecked():
    run = RunInputs.of(rs.load("read", "AT 40 FAIL 2"))
    verdict = RunVerdict.of(run, (EMPTY, Section.of([WON])), [], NodeErrors())
    assert (verdict.fault_tolerance, len(verdict.answers)) == ("unchecked", 1)


@pytest.mark.parametrize(("line", "scenarios"), [("AT 5 FAIL 2", 1), ("AT 5 READ tea", 0)])
def test_a_grading_has_an_answer_on_faults_only_for_a_scenario_with_faults(line, scenarios):
    graded_run = grade_seed([rs.load(f"MAX_NNB: 2\nTICKS: 10\n{line}")], 1)
    assert len(graded_run.tolerance) == scenarios
