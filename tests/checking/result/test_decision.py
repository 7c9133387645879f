"""How the harm and the doubts at the end of a run decide its result and its cause."""

import pytest
from tests.checking.result.reports import (
    EXPLANATION,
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

from ringscope.checking.course.report import Score
from ringscope.checking.result.decision import (
    Result,
    apply_ending,
    is_missing_run,
    list_failing_harm,
)
from ringscope.checking.result.verdict import verdict_of, with_properties, worst_outcome

TEST = {"is_course_test": True}
STATED = {"score": Score(5, 5)}
HOLDS = guarantee("completeness")
VIOLATED = guarantee("progress", False)
OPEN = guarantee("progress", None)
EXEMPT = {"exempt": ("progress",)}


@pytest.mark.parametrize(
    ("run", "kinds"),
    [
        (facts(harm("timeout"), harm("guarantee"), harm("code")), []),
        (
            facts(harm("lists"), harm("wrong-answer"), harm("unreadable"), harm("data")),
            ["data", "unreadable", "wrong-answer", "lists"],
        ),
        (facts(harm("data"), bug("guarantee"), bug("code")), ["code", "guarantee", "data"]),
        (facts(harm("lists"), doubt("too-early")), ["lists"]),
        (facts(harm("lists"), harm("data"), doubt("too-early"), doubt("active-fault")), ["data"]),
        (facts(bug("lists"), doubt("active-fault")), ["lists"]),
        (facts(harm("lists"), harm("data"), **TEST), ["data"]),
        (facts(harm("lists"), requires_all=True, **TEST), ["lists"]),
        (facts(harm("data"), bug("guarantee"), **STATED), ["guarantee"]),
        (facts(harm("data"), requires_all=True, **STATED), ["data"]),
    ],
)
def test_bugs_and_damage_fail_a_run_and_bugs_come_first(run, kinds):
    assert [found.kind for found in list_failing_harm(run)] == kinds


# --- the checks of one run ------------------------------------------------------------------------


@pytest.mark.parametrize(
    ("checked", "run", "applies"),
    [
        (guarantee("progress"), facts(**EXEMPT), True),
        (guarantee("code", False), facts(exempt=("code",)), True),
        (VIOLATED, facts(), True),
        (VIOLATED, facts(**EXEMPT), False),
        (VIOLATED, facts(doubt("too-early")), False),
        (VIOLATED, facts(doubt("too-early"), **TEST), True),
        (VIOLATED, facts(doubt("too-early"), **STATED), True),
        (VIOLATED, facts(harm("data"), **EXEMPT), False),
        (VIOLATED, facts(harm("data"), doubt("too-early")), True),
        (VIOLATED, facts(harm("unreadable", guarantee="progress"), **EXEMPT), True),
        (OPEN, facts(), False),
        (OPEN, facts(harm("data")), True),
        (OPEN, facts(doubt("too-early")), True),
        # Without faults, only a slow answer or one that the course accepts is exempt.
        (OPEN, facts(faults=""), True),
        (VIOLATED, facts(doubt("values"), faults=""), True),
        (VIOLATED, facts(doubt("timeout"), faults=""), False),
        (VIOLATED, facts(faults="", **EXEMPT), False),
        (VIOLATED, facts(harm("timeout"), faults="", **EXEMPT), True),
    ],
)
def test_a_guarantee_applies_unless_the_faults_or_a_doubt_explain_its_loss(checked, run, applies):
    decided = apply_ending(report(checked, run), run)
    assert decided.properties[0].applies == applies
    assert list(decided.unchecked) == ([] if applies else [checked.id])


def test_a_required_guarantee_applies_under_any_faults():
    run = facts(exempt=("progress", "accuracy"))
    decided = apply_ending(report(VIOLATED, guarantee("accuracy", False), run), run, ["progress"])
    assert [found.applies for found in decided.properties] == [True, False]


@pytest.mark.parametrize(
    ("checks", "problems", "survival"),
    [
        ([HOLDS], [], []),
        ([HOLDS], [harm("timeout")], []),
        ([HOLDS], [harm("data"), bug("guarantee")], [(False, "HARM-guarantee.")]),
        ([HOLDS], [harm("data"), doubt("too-early")], [(False, "HARM-data.")]),
        ([HOLDS, VIOLATED], [harm("data")], []),
        ([OPEN], [harm("data")], [(False, "HARM-data.")]),
        ([guarantee("progress", False, applies=False)], [harm("data")], [(False, "HARM-data.")]),
        ([guarantee("progress", False, owner="other")], [harm("data")], [(False, "HARM-data.")]),
        ([graded(False)], [harm("data")], [(False, "HARM-data.")]),
        ([expectation(False)], [bug("data")], [(False, "HARM-data.")]),
        ([HOLDS], [doubt("removal"), doubt("timeout")], [(None, "DOUBT-removal.")]),
        ([OPEN], [doubt("removal")], []),
    ],
)
def test_a_problem_that_no_check_shows_gets_the_check_survival(checks, problems, survival):
    run = facts(*problems)
    decided = apply_ending(report(*checks, run), run)
    added = [found for found in decided.properties if found.kind == "survival"]
    assert [(found.passed, found.reason) for found in added] == survival
    for found in added:
        assert (found.id, found.owner, found.tick, found.max) == ("mine.survival", "run", 70, 0)


def test_after_an_unsupported_operation_only_the_checks_of_the_files_apply():
    run = facts(bug("data"), doubt("unsupported"), **STATED)
    files = check("build", True), check("hand-in", True)
    decided = apply_ending(report(*files, VIOLATED, graded(False), run, mp1=[graded(True)]), run)
    checks = [*decided.mp1.checks, *decided.mp2.checks, *decided.properties]
    assert [(found.kind, found.passed) for found in checks if found.applies] == [
        ("build", True),
        ("hand-in", True),
        ("survival", None),
    ]
    assert (verdict_of([decided]), decided.facts[0].score) == ("undecided", Score(0, 5))


def test_a_check_is_unchecked_only_if_no_check_with_its_id_is_lost():
    skipped = [guarantee(name, None, applies=False) for name in ("progress", "completeness")]
    assert with_properties(report(), [*skipped, OPEN, HOLDS]).unchecked == ["mine.completeness"]


@pytest.mark.parametrize(
    ("outcomes", "worst"),
    [
        ([], "undecided"),
        (["passed", "undecided"], "undecided"),
        (["undecided", "failed", "passed"], "failed"),
    ],
)
def test_failed_is_worse_than_undecided_which_is_worse_than_passed(outcomes, worst):
    assert worst_outcome(outcomes) == worst


# --- the cause ------------------------------------------------------------------------------------


def outline(result):
    """Return the cause, the name of its check, and the kind of its harm or doubt."""
    problem = result.harm or result.doubt
    name = result.check and result.check.id.removeprefix("mine.")
    return result.cause, name, problem and problem.kind


@pytest.mark.parametrize(
    ("parts", "cause", "kind"),
    [
        ([graded(True)], "course", None),
        ([graded(True), facts(harm("timeout"), **TEST)], "course", None),
        ([graded(True), facts(harm("lists"), **TEST)], "missed-harm", "lists"),
        ([graded(True), facts(bug("guarantee"), **TEST)], "missed-harm", "guarantee"),
        ([graded(True), facts()], "course", None),  # The node's own scenario is a side issue.
        ([graded(True), facts(has_points=True)], "survived", None),
        ([HOLDS, facts(faults="")], "no-fault", None),
        ([HOLDS, facts()], "survived", None),
        ([HOLDS, facts(harm("timeout"))], "excused", "timeout"),
        ([HOLDS, facts(harm("timeout"), **STATED)], "expected", None),
        ([HOLDS, facts(harm("timeout"), harm("data"), **STATED)], "expected", "data"),
        ([HOLDS, facts(faults=""), facts(harm("timeout")), facts()], "excused", "timeout"),
    ],
)
def test_the_cause_of_a_pass_is_that_of_its_most_interesting_run(parts, cause, kind):
    result = Result.of([report(*parts)])
    assert (result.outcome, *outline(result)) == ("passed", cause, None, kind)


CRASHED = guarantee("code", False)
CODE_BEYOND_LIMITS = harm("code", guarantee="code", limit="LIMIT")
SMALL_RING = harm("guarantee", guarantee="progress", limit="LIMIT")
ADDED_TO_TEST = {"has_points": True}


@pytest.mark.parametrize(
    ("parts", "expected"),
    [
        ([graded(False), CRASHED, check("build")], ("build", "build", None)),
        ([CRASHED, check("hand-in")], ("build", "hand-in", None)),
        ([check("build", applies=False), check("hand-in", None), CRASHED], ("code", "code", None)),
        ([expectation(False), CRASHED], ("code", "code", None)),
        ([CRASHED, facts(bug("code", guarantee="code"), SMALL_RING)], ("code", "code", None)),
        ([CRASHED, facts(CODE_BEYOND_LIMITS)], ("code", "code", "code")),
        ([graded(False), expectation(False), facts(bug("data"))], ("expectation", "line-5", None)),
        ([graded(False), VIOLATED, facts(bug("data"), **TEST)], ("points", "read.1", None)),
        ([graded(True), VIOLATED, facts(bug("data"), **TEST)], ("bug", "progress", "data")),
        ([graded(False), facts(harm("data"), **ADDED_TO_TEST)], ("data", "read.1", "data")),
        ([graded(False), facts(harm("lists"), **ADDED_TO_TEST)], ("points", "read.1", None)),
        ([VIOLATED, facts(harm("lists"))], ("lists", "progress", "lists")),
        ([VIOLATED, facts(harm("unreadable"))], ("unreadable", "progress", "unreadable")),
        (
            [VIOLATED, facts(), facts(harm("data")), facts(bug("lists"))],
            ("bug", "progress", "lists"),
        ),
        ([VIOLATED], ("guarantee", "progress", None)),
        ([VIOLATED, facts(SMALL_RING, faults="")], ("guarantee", "progress", "guarantee")),
        ([VIOLATED, facts(SMALL_RING)], ("guarantee", "progress", None)),
        (
            [VIOLATED, facts(SMALL_RING, faults="", requires_all=True)],
            ("guarantee", "progress", None),
        ),
        ([VIOLATED, facts(SMALL_RING, faults="", listed=("a",))], ("guarantee", "progress", None)),
        (
            [check("survival"), facts(harm("timeout", limit="L"), faults="")],
            ("guarantee", "survival", None),
        ),
    ],
)
def test_the_cause_of_a_failure_is_the_build_then_a_crash_an_expectation_points_and_harm(
    parts, expected
):
    result = Result.of([report(*parts)])
    assert (result.outcome, outline(result)) == ("failed", expected)


STOPPED = guarantee("code", None, explanation=EXPLANATION)


@pytest.mark.parametrize(
    ("parts", "expected"),
    [
        ([], ("no-evidence", None, None)),
        ([graded(None), STOPPED], ("unconfirmed", "code", None)),
        ([OPEN, check("hand-in", None)], ("unconfirmed", "hand-in", None)),
        ([graded(None), OPEN], ("too-early", "read.1", None)),
        ([expectation(None), facts(doubt("too-early"))], ("unevaluated", "line-5", None)),
        ([OPEN], ("no-evidence", "progress", None)),
        ([OPEN, facts()], ("no-evidence", "progress", None)),
        ([OPEN, facts(doubt("too-early"))], ("too-early", "progress", "too-early")),
        ([OPEN, facts(doubt("active-fault"))], ("too-early", "progress", "active-fault")),
        (
            [OPEN, facts(doubt("removal"), doubt("too-early"))],
            ("no-evidence", "progress", "removal"),
        ),
    ],
)
def test_the_cause_of_an_undecided_result_names_the_missing_evidence(parts, expected):
    result = Result.of([report(*parts)])
    assert (result.outcome, outline(result)) == ("undecided", expected)


@pytest.mark.parametrize(
    "other",
    [
        guarantee("code", None),
        guarantee("code", False, explanation=EXPLANATION),
        guarantee("progress", None, explanation=EXPLANATION),
    ],
)
def test_only_an_undecided_and_explained_check_of_the_code_means_a_missing_run(other):
    assert (is_missing_run(STOPPED), is_missing_run(other)) == (True, False)


def test_the_facts_of_a_result_are_those_of_the_checks_run_and_scenario():
    runs = facts(run="another"), facts(scenario="twin"), facts()
    assert Result.of([report(expectation(False), *runs)]).facts is runs[2]


@pytest.mark.parametrize(
    ("harms", "first", "worst"),
    [
        ([bug("lists"), harm("unreadable")], "lists", "unreadable"),
        ([bug("lists"), harm("wrong-answer")], "lists", "lists"),
        ([harm("wrong-answer"), harm("lists")], "wrong-answer", "wrong-answer"),
    ],
)
def test_damaged_keys_are_named_before_a_bug_with_other_effects(harms, first, worst):
    result = Result.of([report(VIOLATED, facts(*harms))])
    assert (result.harm.kind, result.worst_harm.kind) == (first, worst)
