"""The notebook's own grades and summaries in releases 0.13 and 0.14. Today it uses reports."""

from collections.abc import Sequence
from typing import NamedTuple

from ringscope.course._result_text import describe_result
from ringscope.course._subject import subject_of
from ringscope.course.official import EMPTY
from ringscope.course.report import Check, Report, Section
from ringscope.course.run_verdict import RunVerdict
from ringscope.course.verdict import GradingVerdict, all_checks, verdict_of
from ringscope.notebook.grading import _grade_run, _summarize_reports
from ringscope.notebook.summaries import _summarize_grading
from ringscope.scenario import Scenario
from ringscope.simulation.inputs import RunInputs
from ringscope.summary import Summary
from ringscope.tolerance.report import ToleranceReport


class GradedRun(NamedTuple):
    """The grade of one scenario with one seed."""

    seed: int
    outcome: GradingVerdict
    checks: Sequence[Check]
    unchecked: Sequence[str]
    tolerance: ToleranceReport | None


class ScenarioGrade(NamedTuple):
    """The `outcomes` of one scenario for all seeds, and the checks of its worst `seed`."""

    name: str
    outcomes: Sequence[GradingVerdict]
    seed: int
    checks: Sequence[Check]
    tolerance: ToleranceReport | None


def summarize_verdict(scenario: Scenario, verdict: RunVerdict, checks: Sequence[Check]) -> Summary:
    """Return `verdict` as a notebook shows it."""
    return verdict._summarize()


def run_and_grade(run: RunInputs) -> GradedRun:
    """Simulate `run`, and return its grade."""
    report = _grade_run((run, True))
    tolerance = report.tolerance.get(run.name)
    return GradedRun(
        run.seed, verdict_of([report]), all_checks(report), report.unchecked, tolerance
    )


def summarize_runs(scenarios: Sequence[Scenario], graded: Sequence[GradedRun]) -> Summary:
    """Summarize `graded`, which has equally many consecutive runs for each of the `scenarios`."""
    reports = [_as_report(run.seed, run.checks, run.unchecked, scenarios) for run in graded]
    return _summarize_reports(scenarios, reports)


def summarize_grading(grades: Sequence[ScenarioGrade], *, is_provisional: bool = False) -> Summary:
    """Summarize the worst seed of each scenario."""
    if not grades:
        return Summary("Nothing was graded")
    whole = _as_report(grades[0].seed, [check for grade in grades for check in grade.checks])
    rows = [(grade.name, [_as_report(grade.seed, grade.checks)]) for grade in grades]
    return _summarize_grading(describe_result([whole]), rows, is_provisional=is_provisional)


def _as_report(
    seed: int,
    checks: Sequence[Check],
    unchecked: Sequence[str] = (),
    scenarios: Sequence[Scenario] = (),
) -> Report:
    points = Section.of([check for check in checks if check.max])
    properties = [check for check in checks if not check.max]
    subjects = list(map(subject_of, scenarios))
    return Report(seed, EMPTY, points, properties, unchecked, subjects=subjects)
