"""The headline of a grading has its outcome, the seeds with that outcome, and the points."""

import pytest

from ringscope.checking.course.report import Check, Report, Section
from ringscope.checking.result.text import count_lost_checks, describe_result, summary_of

NO_POINTS = Section.of([])


def check_of(passed, points=0, full_marks=0, **fields):
    return Check("read.1", "Reads", points, full_marks, passed, "A stub reports this.", **fields)


def reports_of(*results):
    """Return a report without points for each value of `Check.passed`, from seed 11 upwards."""
    return [
        Report(seed, NO_POINTS, NO_POINTS, [check_of(passed)])
        for seed, passed in enumerate(results, 11)
    ]


@pytest.mark.parametrize(("results", "headline"), [
    ([True], "Passed"),
    ([False], "Failed"),
    ([None], "Not decided"),
    ([True, True], "Passed with 2 of 2 seeds"),
    ([True, False], "Failed with 1 of 2 seeds, for example seed 12"),
    ([True, None, None], "Not decided with 2 of 3 seeds, for example seed 12"),
    ([None, True, False], "Failed with 1 of 3 seeds, for example seed 13"),
])  # fmt: skip
def test_headline_of_several_seeds_names_an_example_unless_all_have_passed(results, headline):
    assert describe_result(reports_of(*results)).headline == headline


def test_summary_for_programs_begins_with_the_headline():
    summary = summary_of(reports_of(True, None))
    assert summary.startswith("Not decided with 1 of 2 seeds, for example seed 12. ")


def test_headline_has_the_points_of_the_worst_seed_and_its_brief_form_has_none():
    reports = [
        Report(1, NO_POINTS, Section.of([check_of(False, 7, 10)])),
        Report(2, NO_POINTS, Section.of([check_of(False, 4, 10)])),
    ]
    line = describe_result(reports)
    assert line.brief == "Failed with 2 of 2 seeds, for example seed 2"
    assert line.headline == f"{line.brief} (4 of 10 points)"


def test_headline_shows_the_points_of_both_assignments_separately():
    report = Report(1, Section.of([check_of(True, 30, 30)]), Section.of([check_of(True, 9, 9)]))
    line = describe_result([report])
    assert line.headline == "Passed (30 + 9 of 30 + 9 points)"
    assert line.brief == "Passed all 2 checks"


def test_failure_with_full_points_begins_with_both_facts():
    crash = Check("read.code", "Code", 0, 0, False, "It has crashed.", kind="code")
    report = Report(1, NO_POINTS, Section.of([check_of(True, 10, 10)]), [crash])
    headline = describe_result([report]).headline
    assert headline == "Failed, although the tests give 10 of 10 points"


def test_check_with_a_changed_premise_is_not_counted_as_failed():
    changed = check_of(False, changed_premise="expects exactly one crash")
    checks = [check_of(True), check_of(False), check_of(False), check_of(None), changed]
    counts = list(count_lost_checks(checks))
    assert counts == ["2 checks failed", "1 check undecided", "1 check does not apply"]
