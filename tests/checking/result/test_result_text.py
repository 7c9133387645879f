"""Which facts and which advice the text of a result has."""

import pytest
from msgspec.structs import replace
from tests.checking.result.reports import (
    BUILT_IN,
    CRASH,
    EXPLANATION,
    MINE,
    OTHER,
    bug,
    check,
    doubt,
    expectation,
    facts,
    graded,
    guarantee,
    harm,
    report,
)

from ringscope.checking.audit.report import FaultAnswer, KeyCounts, ToleranceReport
from ringscope.checking.course.report import Score
from ringscope.checking.course.subject import Subject
from ringscope.checking.result.text import (
    ONLY_CODE_CHECKED,
    ResultLine,
    describe_check,
    describe_faults,
    describe_result,
    explain_premises,
    list_answers,
)

TEST = {"is_course_test": True}
HOLDS = guarantee("completeness")
VIOLATED = guarantee("progress", False)
OPEN = guarantee("progress", None)
CRASHED = guarantee("code", False)
STOPPED = guarantee("code", None, explanation=EXPLANATION)
SURVIVED = f"Your code survived {CRASH}. All intact."
WHY = "`ringscope why`"


def line_of(*parts, **fields):
    return describe_result([report(*parts, **fields)])


def scored(points, maximum=5, *problems, **fields):
    return facts(*problems, score=Score(points, maximum), has_stated_points=True, **fields)


def answer(began, headline):
    return FaultAnswer("survived", headline, "", lines=(), began=began, closed=None)


def test_the_text_has_a_line_for_the_advice_and_for_each_part_and_the_summary_has_one_line():
    line = ResultLine("Faults", "Head", "Detail.", ("One.", "Two."), advice="Advice.")
    assert line.text == "Faults: Head. Detail.\nAdvice.\n  One.\n  Two."
    assert line.summary == "Faults: Head. Detail. Advice. One. Two."
    assert ResultLine("", "Head").text == ResultLine("", "Head").summary == "Head."


@pytest.mark.parametrize(
    ("parts", "headline", "brief"),
    [
        ([graded(True)], "Passed (10 of 10 points)", "Passed the check"),
        ([graded(None, 3)], "Not decided (3 of 10 points)", "Not decided"),
        ([graded(True), OPEN], "Not decided (10 of 10 points)", "Not decided"),
        ([graded(True), graded(False)], "Failed (10 of 20 points)", "Failed"),
        (
            [graded(True), graded(False, applies=False)],
            "Passed (10 of 20 points)",
            "1 of 2 checks passed, 1 check failed",
        ),
        ([graded(True), VIOLATED], "Failed, although the tests give 10 of 10 points", ""),
        (
            [graded(True), VIOLATED, facts(bug("data"), has_points=True)],
            "Failed, although the tests give 10 of 10 points",
            "",
        ),
        ([graded(True), VIOLATED, facts(harm("data"), has_points=True)], "Failed", ""),
        ([CRASHED], "Failed", ""),
        # The course gives no points for code that does not build.
        ([graded(True), check("build")], "Failed", ""),
        ([graded(False), check("build")], "Failed (0 of 10 points)", "Failed"),
        ([expectation(True), scored(5)], "Passed (5 of 5 points)", "Passed"),
        ([expectation(True), facts(score=Score(5, 5))], "Passed", ""),
        ([expectation(False), scored(0)], "Failed (0 of 5 points)", "Failed"),
        ([expectation(False), scored(0, 0)], "Failed (0 of 0 points)", "Failed"),
        (
            [expectation(False), scored(0), facts(score=Score(1, 1)), facts()],
            "Failed (1 of 6 points)",
            "Failed",
        ),
        (
            [expectation(True), CRASHED, scored(5)],
            "Failed, although the expectations give 5 of 5 points",
            "",
        ),
    ],
)
def test_the_headline_has_the_points_if_they_are_the_grade(parts, headline, brief):
    line = line_of(*parts)
    assert (line.headline, line.brief) == (headline, brief)


@pytest.mark.parametrize(
    ("parts", "count"),
    [
        ([graded(True), facts(has_points=True)], 1),
        ([graded(True), scored(5, has_points=True)], 1),
        ([graded(True), check("build")], 0),
        ([HOLDS, scored(5)], 0),
        ([HOLDS, facts()], 0),
    ],
)
def test_course_points_that_are_not_the_grade_get_a_line_of_their_own(parts, count):
    assert line_of(*parts).parts == ("Course points: 10 of 10.",) * count


def test_a_course_grade_is_one_paragraph_unless_it_has_harm_or_a_doubt():
    tested = f"Tested code: {MINE.text}."
    plain = line_of(graded(False), subjects=[MINE])
    assert (plain.parts, plain.advice) == ((), "")
    assert WHY in plain.detail
    assert plain.detail.endswith(tested)
    for parts in (VIOLATED, facts(bug("data"), **TEST)), (OPEN, facts(doubt("timeout"), **TEST)):
        line = line_of(graded(True), *parts, subjects=[MINE])
        assert (line.parts, WHY in line.advice) == ((tested,), True)


@pytest.mark.parametrize(
    ("parts", "detail"),
    [
        ([], "No check applies."),
        ([HOLDS], ""),
        ([VIOLATED, facts()], "progress: REASON."),
        ([HOLDS, facts(faults="")], "All checks hold, and the run had no fault."),
        ([HOLDS, facts()], SURVIVED),
        ([HOLDS, facts(harm("timeout"))], SURVIVED),
        (
            [HOLDS, facts(harm("timeout", limit="LIMIT"))],
            f"{SURVIVED} HARM-timeout. This is allowed: LIMIT.",
        ),
        ([VIOLATED, facts(bug("lists"), harm("data"))], "HARM-data."),
        ([VIOLATED, facts(harm("data"), is_one_of_several=True)], "In mine: HARM-data."),
        ([OPEN, facts(doubt("removal"))], "DOUBT-removal."),
        ([OPEN, facts(doubt("too-early"))], "The run has ended too early. DOUBT-too-early."),
        ([expectation(False), scored(0)], "Line 5, `line-5`. REASON."),
        (
            [expectation(None), scored(0, is_one_of_several=True)],
            "In mine: Line 5, `line-5`. REASON.",
        ),
        (
            [expectation(True), expectation(True, scenario="other"), scored(5)],
            "The expectation holds.",
        ),
        ([expectation(True), expectation(True, 6), HOLDS, scored(5)], "Both expectations hold."),
        ([*(expectation(True, n) for n in range(3)), scored(5)], "All 3 expectations hold."),
    ],
)
def test_the_detail_states_what_the_result_rests_on(parts, detail):
    assert line_of(*parts).detail == detail


@pytest.mark.parametrize(("limit", "reason"), [("LIMIT", ": LIMIT."), ("", "no proven bug.")])
def test_a_passed_test_names_damage_and_why_it_fails_nothing(limit, reason):
    detail = line_of(expectation(True), scored(5, 5, harm("data", limit=limit))).detail
    assert "HARM-data." in detail
    assert detail.endswith(reason)


@pytest.mark.parametrize(
    ("subject", "name"),
    [
        (BUILT_IN, "The built-in store"),
        (Subject("example", "store.py", "store@1", "TEXT"), "The example store.py"),
    ],
)
def test_only_the_users_code_is_called_your_code(subject, name):
    assert line_of(HOLDS, facts(subject=subject)).detail.startswith(f"{name} survived")


def test_a_pass_of_several_scenarios_has_a_line_for_each_one_that_has_something_to_say():
    line = line_of(
        HOLDS,
        facts(scenario="a", is_one_of_several=True),
        facts(scenario="b", is_one_of_several=True, **TEST),
        facts(scenario="c", is_one_of_several=True, faults=""),
    )
    assert line.detail == "All checks hold in every scenario."
    assert [part.partition(":")[0] for part in line.parts] == ["In a", "In c"]


AUDITED = {"answer": {"keys": KeyCounts(intact=1)}}


@pytest.mark.parametrize(
    ("parts", "has_note"),
    [
        ([guarantee("code"), facts()], True),
        ([guarantee("code"), HOLDS, facts()], False),
        ([guarantee("code"), facts(**AUDITED)], False),
        ([guarantee("code"), facts(faults="", **AUDITED)], True),
        ([CRASHED, facts()], False),
    ],
)
def test_a_pass_says_if_it_has_only_checked_for_exceptions(parts, has_note):
    assert (ONLY_CODE_CHECKED in line_of(*parts).detail) == has_note


def test_a_pass_from_official_runs_alone_names_the_tests_whose_keys_were_not_checked():
    missing = [replace(STOPPED, id=f"{name}.code", applies=False) for name in ("read", "update")]
    line = line_of(graded(True), *missing, facts(**TEST))
    assert line.headline.startswith("Passed")
    assert "In read and update, only the course's checks" in line.detail
    assert "not looked for damaged keys" in line.detail
    assert "keys" not in line_of(*missing, facts(**TEST), mp1=[graded(True)]).detail
    assert "not looked for" not in line_of(graded(True), facts(**TEST)).detail


def test_a_pass_gives_each_warning_once_and_no_note_on_faults_that_had_an_effect():
    runs = [facts(warning=warning, **TEST) for warning in ("WARNING.", "", "WARNING.")]
    untested = guarantee("progress", None, applies=False)
    assert line_of(guarantee("faults"), untested, *runs).detail == "WARNING."


# --- the advice -----------------------------------------------------------------------------------

EXEMPT = {"exempt": ("progress",)}
CHANGED_FRAMEWORK = check("hand-in", None, owner=MINE.reference, explanation=EXPLANATION)
WITH_POINTS = facts(has_points=True)


@pytest.mark.parametrize(
    ("parts", "start"),
    [
        ([HOLDS, facts(faults="")], "To test fault tolerance"),
        ([HOLDS, facts()], "To test more"),
        ([expectation(None)], "An expectation passes only with evidence"),
        ([check("build")], "Fix this"),
        ([check("hand-in", None)], "Fix this"),
        ([CRASHED, facts()], "This is a bug under any faults"),
        (
            [CRASHED, facts(harm("code", guarantee="code", limit="L"))],
            "The faults are beyond the limits: L.",
        ),
        ([graded(None), WITH_POINTS], "Raise TICKS, or remove it"),
        ([graded(False), WITH_POINTS], "To see what happened"),
        (
            [graded(False, owner="mine@1"), WITH_POINTS],
            "This result is from a run with the course's driver",
        ),
        (
            [graded(False), facts(has_points=True, changed_settings=("T_FAIL",))],
            "The course's test has another value for T_FAIL.",
        ),
        ([OPEN, facts(doubt("active-fault"))], "End the fault earlier"),
        ([OPEN, facts(doubt("no-effect"))], "Change the tick or the target"),
        ([VIOLATED, facts(bug("data"))], "This is a bug in your code."),
        (
            [VIOLATED, facts(bug("lists"), harm("data"))],
            "The run also shows a bug in your code. HARM-lists.",
        ),
        (
            [VIOLATED, facts(harm("data"))],
            "This run cannot tell whether your code has a bug. To see",
        ),
        (
            [VIOLATED, facts(harm("data", limit="L"), faults="")],
            "The scenario is beyond the limits: L.",
        ),
        (
            [VIOLATED, facts(harm("data", limit="L"), built_in_outcome="passed")],
            "The faults are beyond the limits: L. The built-in store passes",
        ),
        ([OPEN, facts()], "Raise TICKS, or extend"),
        ([OPEN, facts(requires_all=True)], "The option --properties"),
        ([VIOLATED, facts(requires_all=True)], "To see what happened"),
        ([VIOLATED, facts(requires_all=True, **EXEMPT)], "The option --properties"),
        ([VIOLATED, facts(listed=("progress",), **EXEMPT)], "The node lists progress"),
        ([VIOLATED, facts(listed=("accuracy",), **EXEMPT)], "To see what happened"),
    ],
)
def test_the_advice_says_whether_the_harm_is_a_bug_and_what_to_do_next(parts, start):
    assert line_of(*parts).advice.startswith(start)


@pytest.mark.parametrize(
    "parts", [[HOLDS], [expectation(True), scored(5, 5, harm("data"))], [STOPPED], [VIOLATED], []]
)
def test_there_is_no_advice_without_something_to_do(parts):
    assert line_of(*parts).advice == ""


def test_the_advice_on_a_failed_expectation_names_its_check():
    assert "`ringscope why --check line-7`" in line_of(expectation(False, 7)).advice


@pytest.mark.parametrize(
    ("checks", "subjects", "is_named"),
    [
        ([CRASHED, CHANGED_FRAMEWORK], [MINE], True),
        ([graded(False), CHANGED_FRAMEWORK], [MINE], True),
        ([VIOLATED, CHANGED_FRAMEWORK], [MINE], False),
        ([CRASHED, CHANGED_FRAMEWORK], [MINE, OTHER], False),
        ([CRASHED, replace(CHANGED_FRAMEWORK, explanation=None)], [MINE], False),
        ([CRASHED, replace(STOPPED, owner=MINE.reference)], [MINE], False),
    ],
)
def test_a_changed_framework_may_explain_a_crash_or_lost_points_of_its_own_solution(
    checks, subjects, is_named
):
    assert ("changed framework" in line_of(*checks, subjects=subjects).summary) == is_named


# --- the details ----------------------------------------------------------------------------------


@pytest.mark.parametrize(
    ("subjects", "text", "lines"),
    [
        ([MINE], "RUNS.", ("RUNS.",)),
        ([MINE, OTHER], "RUNS.", ("mine.py: RUNS.",)),
        ([MINE], "REASON.", ()),
    ],
)
def test_official_runs_are_described_once_and_named_if_there_are_several_solutions(
    subjects, text, lines
):
    line = line_of(VIOLATED, subjects=subjects, official_runs={MINE.reference: text})
    assert line.parts[1:] == lines


@pytest.mark.parametrize(
    ("answers", "in_details", "in_result"),
    [
        ([answer(40, "HEADLINE")], (), ()),
        ([answer(40, "A")], ("Tick 40: A.",), ()),
        ([answer(40, "HEADLINE"), answer(90, "B")], *[("Tick 40: HEADLINE.", "Tick 90: B.")] * 2),
    ],
)
def test_single_faults_get_a_line_if_their_answers_add_something(answers, in_details, in_result):
    run = facts(answer={"faults": tuple(answers)})
    assert describe_faults(run.tolerance) == ResultLine(
        "Faults", "HEADLINE", "Evidence.", in_details
    )
    assert line_of(HOLDS, run).parts == in_result


OF_TEST = {"tolerance": {"read": ToleranceReport("survived", "OF THE TEST", "")}}


@pytest.mark.parametrize(
    ("graded_report", "titles"),
    [
        (report(graded(True)), []),
        (report(graded(True), **OF_TEST), ["Faults: OF THE TEST"]),
        (report(HOLDS, facts(faults="")), ["Guarantees: 1 of 1 holds"]),
        (report(HOLDS, facts(), **OF_TEST), ["Faults: HEADLINE", "Guarantees: 1 of 1 holds"]),
        (
            report(HOLDS, VIOLATED, check("survival", None), guarantee("code", applies=False)),
            ["Guarantees: 1 of 3 holds, progress is violated, survival is not decided"],
        ),
        (
            report(expectation(True), expectation(None, 6), scored(0, faults=""), facts()),
            ["Expectations: 1 of 2 expectations holds"],
        ),
        (
            report(graded(True), graded(False, 4), scored(5, has_points=True)),
            ["Course points: 14 of 20, 1 check failed"],
        ),
    ],
)
def test_the_result_is_followed_by_the_answer_on_faults_and_a_count_of_the_checks(
    graded_report, titles
):
    first, *details = list_answers([graded_report])
    assert first == describe_result([graded_report])
    assert [line.title for line in details] == titles


@pytest.mark.parametrize(
    ("changes", "other", "text"),
    [
        ({}, {}, "Reads: REASON."),
        ({"reason": "Why? "}, {}, "Reads: Why?"),
        ({"reason": "no stop"}, {"id": "other", "title": "Other"}, "Reads: no stop."),
        ({}, {"id": "other"}, "Reads (read.1): REASON."),
        ({"changed_premise": "expects a"}, {}, "Reads: This check does not apply. It expects a."),
    ],
)
def test_a_check_is_described_by_an_unambiguous_name_and_its_reason(changes, other, text):
    lost = replace(graded(False), **changes)
    assert describe_check(report(mp1=[lost, replace(lost, **other)]), lost) == text


def test_changed_premises_are_named_once_with_the_points_that_they_have_cost():
    assert explain_premises([graded(False)]) == ""
    kept = graded(True, changed_premise="expects a")
    assert "missing" not in explain_premises([kept, graded(False)])
    text = explain_premises([kept, graded(False, 4, changed_premise="expects a"), graded(False)])
    assert (text.count("expects a"), "missing 6 points" in text) == (1, True)
