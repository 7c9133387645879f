"""The grade of several runs: pass, fail or lucky."""

from pathlib import Path

import pytest
from hypothesis import given
from hypothesis import strategies as st

from ringscope.checking.course.report import Check, Section
from ringscope.grading.submissions.programs.program import Build, ProgramRun
from ringscope.grading.submissions.programs.program_grade import (
    CountedRun,
    ProgramGrade,
    ProgramResults,
    Spread,
    are_points_certain,
    summarize_runs,
    summarize_submission,
    worst_verdict,
)
from ringscope.grading.submissions.programs.submission import Submission
from ringscope.support.intake.trees import Student

ANN = Submission("ann", Path("ann"), Student("ann", "", ""), {})
BUILT = Build(True, "", (), 1.0)


def grade_of(
    results: dict[str, list[ProgramRun]],
    runs: int,
    built: Build = BUILT,
    count: CountedRun = "median",
) -> ProgramGrade:
    return summarize_submission(ANN, ProgramResults("mp2", built, results), runs, count, {})


def run(*points: int, ended: str = "exit code 0", digest: str = "a") -> ProgramRun:
    checks = [
        Check(f"read.{n}", "", p, 3, p == 3, f"saw {p}") for n, p in enumerate(points, start=1)
    ]
    reported, is_well = ("last words",), ended == "exit code 0"
    return ProgramRun(ended, False, 0.25, Section.of(checks), digest, reported, ended_well=is_well)


def test_check_verdict_over_several_runs_is_pass_fail_or_lucky() -> None:
    summary = summarize_runs("read", [run(3, 0, 0), run(3, 2, 3), run(3, 1, 3), run(3, 0, 3)])
    always, never, sometimes = summary.checks
    assert [check.verdict for check in summary.checks] == ["pass", "fail", "lucky"]
    assert (always.passed, always.runs, always.lost_in, always.reason) == (4, 4, None, "")
    assert (always.low, always.high) == pytest.approx((0.5101, 1.0), abs=1e-4)
    assert (never.lost_in, never.reason, never.points) == (1, "saw 0", Spread(0.5, 0, 2))
    assert (sometimes.passed, sometimes.lost_in, sometimes.reason) == (3, 1, "saw 0")


def test_scenario_summary_counts_exit_statuses_and_distinct_logs() -> None:
    runs = [run(3), run(0, ended="SIGSEGV", digest=""), run(3), run(3, digest="b")]
    summary = summarize_runs("read", runs)
    assert summary.ended == {"exit code 0": 3, "SIGSEGV": 1}
    assert (summary.points, summary.max) == (Spread(3, 0, 3), 3)
    assert summary.distinct_logs == 2
    assert summary.said == ("last words",)


def test_program_output_is_hidden_after_a_normal_exit() -> None:
    assert summarize_runs("read", [run(3), run(0)]).said == ()


def test_totals_add_up_the_nth_runs_of_all_scenarios() -> None:
    results = {"read": [run(3, 3), run(0, 3)], "update": [run(3), run(0)]}
    grade = grade_of(results, 2)
    assert (grade.totals, grade.max) == ((9, 3), 9)
    assert grade.total == Spread(6, 3, 9)
    assert (grade.verdict, grade.passed) == ("lucky", False)


def test_skipped_runs_have_no_points() -> None:
    grade = grade_of({"read": [run(0), run(0)]}, 4)
    assert (grade.totals, grade.verdict) == ((0, 0, 0, 0), "fail")


def test_full_marks_in_all_runs_pass() -> None:
    assert grade_of({"read": [run(3)]}, 1).passed


def test_overall_verdict_ranks_fail_before_lucky_before_pass() -> None:
    assert worst_verdict(["pass", "lucky", "fail", "pass"]) == "fail"
    assert worst_verdict(["pass", "lucky"]) == "lucky"
    assert worst_verdict(["pass"]) == "pass"


def test_a_program_that_is_not_built_has_no_points() -> None:
    failed = Build(False, "make failed with exit code 2", ("error: no",), 1.0)
    grade = grade_of({}, 2, failed)
    assert (grade.built, grade.passed, grade.verdict) == (False, False, "fail")
    assert (grade.totals, grade.reason) == ((0, 0), "make failed with exit code 2")


@pytest.mark.parametrize(
    ("count", "number", "points"), [("median", 4, 1), ("worst", 2, 0), ("best", 3, 3)]
)
def test_counted_run_is_an_actual_run_and_not_an_average(
    count: CountedRun, number: int, points: int
) -> None:
    grade = grade_of({"read": [run(2), run(0), run(3), run(1)]}, 4, count=count)
    assert (grade.counted_run, grade.points, grade.checks[0].points) == (number, points, points)
    assert grade.notes == (
        f"The runs earned 2, 0, 3 and 1 points. "
        f"The grade is based on the {count} run, which is run {number}.",
    )


@pytest.mark.slow
@given(
    st.lists(st.integers(0, 3), min_size=1, max_size=7),
    st.sampled_from(["median", "worst", "best"]),
)
def test_stopping_early_gives_the_same_points_as_doing_all_runs(
    points: list[int], count: CountedRun
) -> None:
    runs, planned = [run(earned) for earned in points], len(points)
    done = next(
        done
        for done in range(1, planned + 1)
        if are_points_certain({"read": runs[:done]}, done, planned, count)
    )
    early = ProgramResults("mp2", BUILT, {"read": runs[:done]}, skipped=planned - done)
    of_all = grade_of({"read": runs}, planned, count=count)
    assert summarize_submission(ANN, early, planned, count, {}).points == of_all.points
