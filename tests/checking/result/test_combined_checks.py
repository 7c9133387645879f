"""How checks add up to a verdict, a headline and a JUnit report."""

from xml.etree import ElementTree

import pytest
from msgspec.structs import replace

from ringscope.checking.audit.report import ToleranceReport
from ringscope.checking.course.debug_log import LogLine
from ringscope.checking.course.expected_failures import with_expected_failures
from ringscope.checking.course.report import (
    Cause,
    Check,
    LogEvidence,
    LostPoints,
    Report,
    Section,
    check_details,
)
from ringscope.checking.course.rubric import RULES, official_result, ticks_of
from ringscope.checking.result.decision import Result
from ringscope.checking.result.junit import Suite, grading_as_junit, junit
from ringscope.checking.result.text import describe_result, summary_of
from ringscope.checking.result.verdict import deciding_check, verdict_of, worst_of
from ringscope.events import OperationStarted


def check(name, passed=True, points=0, maximum=0):
    return Check(name, "TITLE", points, maximum, passed, "REASON")


def report(*properties, seed=1, mp1=None, mp2=None, **fields):
    """Return a report. `mp1` and `mp2` are points out of ten, or None for an empty section."""
    checks = (
        [] if points is None else [check("test", points == 10, points, 10)] for points in (mp1, mp2)
    )
    return Report(seed, *map(Section.of, checks), properties, **fields)


def untested(name):
    return replace(check(f"a.{name}", None), applies=False, kind="guarantee", guarantee=name)


PASSED, OPEN, FAILED = check("passed"), check("open", None), check("failed", False)
GREY_OF_0_14 = replace(FAILED, changed_premise="expects no crash")


@pytest.mark.parametrize(
    ("graded", "verdict", "deciding"),
    [
        (report(), "undecided", None),
        (report(PASSED), "passed", None),
        (report(PASSED, OPEN), "undecided", OPEN),
        (report(OPEN, FAILED, check("later", False)), "failed", FAILED),
        (report(PASSED, OPEN, unchecked=["open"]), "passed", None),
        (report(PASSED, replace(FAILED, applies=False)), "passed", None),
        # Release 0.14 has stored such checks, and they have failed its runs.
        (report(PASSED, GREY_OF_0_14), "failed", GREY_OF_0_14),
    ],
)
def test_the_first_of_the_worst_checks_decides(graded, verdict, deciding):
    assert (verdict_of([graded]), deciding_check(graded)) == (verdict, deciding)
    assert ("TITLE: " in summary_of([graded])) == bool(deciding)
    root = ElementTree.fromstring(grading_as_junit([graded]))
    assert (root.get("verdict"), root.get("failures") != "0") == (verdict, verdict != "passed")


def test_the_worst_seed_has_the_worst_verdict_and_then_the_fewest_points():
    reports = [report(OPEN), report(mp1=1, mp2=9), report(mp1=4, mp2=4), report(mp1=9, mp2=1)]
    assert worst_of(reports) is reports[2]


def tolerance(*results):
    """Return a `Report.tolerance` that has one scenario for each of `results`."""
    return {f"scenario-{n}": ToleranceReport(result, "", "") for n, result in enumerate(results)}


#: For each part of the rule: a seed, and a worse one that the later parts would not choose.
BETTER_AND_WORSE = {
    "failed before undecided": (report(OPEN), report(FAILED, mp1=10)),
    "failed before passed": (report(PASSED), report(FAILED, mp1=10)),
    "undecided before passed": (report(PASSED), report(OPEN, mp1=10)),
    "verdict before bug": (report(OPEN, tolerance=tolerance("broken")), report(FAILED)),
    "only checks that apply": (report(PASSED, replace(FAILED, applies=False)), report(OPEN)),
    "bug before points": (report(mp1=1), report(mp1=9, tolerance=tolerance("broken"))),
    "bug in any scenario": (
        report(mp1=1),
        report(mp1=9, tolerance=tolerance("survived", "broken", "survived")),
    ),
    "other harm is no bug": (
        report(mp1=9, tolerance=tolerance("survived", "beyond_limits", "unchecked")),
        report(mp1=1),
    ),
    "points among bugs": (
        report(mp1=9, tolerance=tolerance("broken", "broken")),
        report(mp1=1, tolerance=tolerance("broken")),
    ),
    "sum with fewer points in MP1": (report(mp1=9, mp2=1), report(mp1=2, mp2=5)),
    "sum with fewer points in MP2": (report(mp1=1, mp2=9), report(mp1=5, mp2=2)),
    "sum and not the higher part": (report(mp1=5, mp2=5), report(mp1=1, mp2=8)),
}


@pytest.mark.parametrize("rule", BETTER_AND_WORSE)
def test_the_result_is_that_of_the_worst_seed_by_verdict_then_bug_then_points(rule):
    better, worse = BETTER_AND_WORSE[rule]
    for reports in [better, worse], [worse, better]:
        result = Result.of(reports)
        assert result.report is worst_of(reports) is worse
        assert result.outcome == verdict_of(reports)


def test_the_result_is_that_of_the_first_of_equally_bad_seeds():
    reports = [report(seed=seed, mp1=4) for seed in (2, 1, 3)]
    assert Result.of(reports).report.seed == 2


@pytest.mark.parametrize(
    ("reports", "headline"),
    [
        ([report(mp1=10, mp2=4, unchecked=["a"])], "Failed (10 + 4 of 10 + 10 points)."),
        ([report(PASSED)] * 2, "Passed with 2 of 2 seeds."),
        ([report(PASSED), report(FAILED, seed=7)], "Failed with 1 of 2 seeds, for example seed 7."),
        ([report(PASSED, untested("durability"))], "Passed."),
    ],
)
def test_the_headline_has_the_seeds_and_the_points(reports, headline):
    assert f"{describe_result(reports).headline}." == headline


def test_a_pass_says_that_a_fault_had_no_effect():
    assert summary_of([report(PASSED, untested("faults"))]) == "Passed. REASON"


def test_junit_has_a_case_with_a_unique_name_for_each_check_and_each_error():
    checks = [PASSED, OPEN, FAILED, check("a", None, 1, 3), check("a", True, 3, 3)]
    root = ElementTree.fromstring(
        junit("class", [Suite("ann", checks, ["late"]), Suite("bob", [], error="no log")])
    )
    counts = {"tests": "6", "failures": "2", "errors": "1"}
    assert root.attrib == {"name": "class", "verdict": "failed", **counts}
    assert {
        case.get("name"): [(child.tag, child.get("message")) for child in case]
        for case in root.iter("testcase")
    } == {
        "passed": [],
        "open": [("skipped", "REASON")],
        "failed": [("failure", "REASON")],
        "a #1: TITLE": [("failure", "1/3: REASON")],
        "a #2: TITLE": [],
        "grading": [("error", "no log")],
    }
    assert root.findtext(".//failure") == "REASON"
    assert [notes.text for notes in root.iter("system-out")] == ["late"]


@pytest.mark.parametrize(
    ("specific", "more", "label", "end"),
    [(True, 0, "Why", []), (False, 2, "Where to look", ["and 2 more lines"])],
)
def test_the_details_of_a_check_are_its_reason_rule_causes_and_evidence(specific, more, label, end):
    explanation = LostPoints("RULE", "", "", causes=["CAUSE"], specific=specific, more=more)
    lost = replace(FAILED, explanation=explanation, evidence=[LogEvidence(3, 9, " TEXT")])
    assert [*check_details(lost)] == [
        "REASON",
        "Rule: RULE",
        f"{label}: CAUSE",
        "dbg.log, line 3: TEXT",
        *end,
    ]


@pytest.mark.parametrize("reasons", [[], ["ONE"], ["ONE", "TWO"]])
def test_a_cause_with_several_reasons_is_uncertain(reasons):
    text = Cause("", "FINDING", reasons).text
    assert all(part in text for part in ["FINDING", *reasons])
    assert ("uncertain" in text) == (len(reasons) > 1)


@pytest.mark.parametrize(("points", "passed"), [(9, False), (10, True), (12, True)])
def test_a_rule_passes_with_full_points_and_is_explained_otherwise(points, passed):
    result = official_result("multi.completeness", points, ("A", "B"), decided=7)
    assert (result.check.passed, result.check.tick) == (passed, 7)
    explanation = None if passed else LostPoints(RULES["multi.completeness"].text, "A", "B")
    assert result.with_explanation.explanation == explanation


def test_a_check_keeps_twenty_lines_of_evidence_and_takes_the_tick_of_the_last():
    lines = [LogLine(number, 100 + number, "") for number in range(30)]
    result = official_result("single.join", False, "REASON", lines, decided=7)
    assert (len(result.check.evidence), result.check.tick) == (20, 119)
    assert (result.expected, result.seen) == (RULES["single.join"].wants, "REASON")
    assert [ticks_of(lines[:count]) for count in (0, 1, 3)] == [
        "",
        " at tick 100",
        " at ticks 100 to 102",
    ]


@pytest.mark.parametrize(
    ("name", "passed", "crash_tick", "transactions"),
    [
        ("delete.2", True, None, (4,)),
        ("read.5", None, None, (8,)),
        ("update.5", True, None, (12,)),
        ("read.3.1", True, None, (7,)),
        ("update.3.1", True, 111, (11,)),
        ("update.3.1", True, 112, ()),
        ("read.5", False, None, ()),
        ("read.1", True, None, ()),
    ],
)
def test_the_third_operation_and_those_on_the_invalid_key_are_expected_to_fail(
    name, passed, crash_tick, transactions
):
    requests = [
        (kind, key)
        for kind in ("delete", "read", "update")
        for key in ("a", "b", "z", "invalidKey")
    ]
    operations = [
        OperationStarted(100 + number, number, kind, key, None, 1, (), 2)
        for number, (kind, key) in enumerate(requests, 1)
    ]
    section = with_expected_failures(Section.of([check(name, passed)]), operations, crash_tick)
    assert section.checks[0].expected_failures == transactions


@pytest.mark.parametrize(
    ("suites", "verdict"),
    [
        ([Suite("ann", [PASSED])], "passed"),
        ([Suite("ann", [PASSED, OPEN])], "undecided"),
        ([], "undecided"),
        ([Suite("ann", [PASSED]), Suite("bob", [])], "undecided"),
        ([Suite("ann", [PASSED]), Suite("bob", [], error="no log")], "failed"),
    ],
)
def test_junit_of_logs_and_programs_passes_only_if_every_check_has_passed(suites, verdict):
    assert ElementTree.fromstring(junit("class", suites)).get("verdict") == verdict
