"""Grade the runs of `rs.grade`, and pick the worst run of each scenario for the summary."""

from collections.abc import Sequence
from typing import NamedTuple

from msgspec.structs import replace

from ringscope.course._subject import describe_tested
from ringscope.course.campaign import grade_seed, needs_confirmation
from ringscope.course.report import Check
from ringscope.course.verdict import GradingVerdict, all_checks, verdict_of, worst_outcome
from ringscope.notebook.summaries import ScenarioGrade, summarize_grading, with_advice
from ringscope.scenario import Scenario
from ringscope.simulation.inputs import RunInputs
from ringscope.summary import Summary
from ringscope.tolerance.report import ToleranceReport


class GradedRun(NamedTuple):
    """The grade of one scenario with one seed.

    Attributes:
        unchecked: The ids of the checks that do not count, because the run has not tested them.
        tolerance: Whether the peers survived, or None if the scenario adds no fault.
    """

    seed: int
    outcome: GradingVerdict
    checks: Sequence[Check]
    unchecked: Sequence[str]
    tolerance: ToleranceReport | None


def run_and_grade(run: RunInputs) -> GradedRun:
    """Simulate `run`, and return its grade. This may be called in a worker process."""
    report = grade_seed([run.scenario], run.seed)
    # The quoted log lines are not shown, and would take much memory with thousands of seeds.
    checks = [replace(check, evidence=(), explanation=None) for check in all_checks(report)]
    tolerance = report.tolerance.get(run.scenario.name)
    return GradedRun(run.seed, verdict_of([report]), checks, report.unchecked, tolerance)


def summarize_runs(scenarios: Sequence[Scenario], graded: Sequence[GradedRun]) -> Summary:
    """Summarize `graded`, which has equally many consecutive runs for each of the `scenarios`."""
    seeds = len(graded) // len(scenarios)
    grades = [
        _grade_by_worst_run(scenario, graded[index * seeds : (index + 1) * seeds])
        for index, scenario in enumerate(scenarios)
        if seeds
    ]
    summary = summarize_grading(grades, is_provisional=any(map(needs_confirmation, scenarios)))
    if not grades:
        return summary
    summary = summary._replace(paragraphs=[describe_tested(scenarios), *summary.paragraphs])
    losing = [
        RunInputs.of(scenario, grade.seed)
        for scenario, grade in zip(scenarios, grades, strict=True)
        if not all(check.passed for check in grade.checks)
    ]
    return with_advice(summary, losing)


def _grade_by_worst_run(scenario: Scenario, runs: Sequence[GradedRun]) -> ScenarioGrade:
    outcomes = [run.outcome for run in runs]
    outcome = worst_outcome(outcomes)
    worst = min((run for run in runs if run.outcome == outcome), key=_rank)
    checks = [check for check in worst.checks if check.id not in worst.unchecked]
    return ScenarioGrade(scenario.name, outcomes, worst.seed, checks, worst.tolerance)


def _rank(run: GradedRun) -> tuple[bool, int]:
    # A seed that survives with few points must not hide a seed that shows a bug.
    is_broken = run.tolerance is not None and run.tolerance.result == "broken"
    return not is_broken, sum(check.points for check in run.checks)
