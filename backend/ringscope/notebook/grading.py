"""Grade the runs of `rs.grade`, and turn their reports into rows and a summary."""

from collections.abc import Sequence

from msgspec.structs import replace

from ringscope.course._result_text import describe_result
from ringscope.course.campaign import (
    GradedScenario,
    grade_seed,
    merge_reports,
    needs_confirmation,
)
from ringscope.course.report import Check, Report, Section
from ringscope.course.verdict import all_checks, verdict_of, worst_of
from ringscope.notebook.summaries import summarize_grading, with_advice
from ringscope.scenario import Scenario
from ringscope.simulation.inputs import RunInputs
from ringscope.summary import Summary


def grade_run(work: tuple[RunInputs, bool]) -> Report:
    """Grade a run, with an audit if the flag is set. This may be called in a worker process."""
    run, is_audited = work
    report = grade_seed([run.scenario], run.seed, audited_seed=run.seed if is_audited else None)
    # The quoted log lines are not shown, and would take much memory with thousands of seeds.
    return replace(report, mp1=_without_evidence(report.mp1), mp2=_without_evidence(report.mp2))


def _without_evidence(section: Section) -> Section:
    return Section.of([replace(check, evidence=(), explanation=None) for check in section.checks])


def list_rows(report: Report, name: str) -> list[Check]:
    """Return the checks of a run, such that the column `passed` is all true only after a pass.

    pandas skips None. So a check that does not apply gets None, and an undecided run gets a row.
    """
    checks = [
        check if check.applies else replace(check, passed=None) for check in all_checks(report)
    ]
    if verdict_of([report]) == "undecided":
        line = describe_result([report])
        reason = f"{line.headline}. {line.detail}"
        checks.append(Check(f"{name}.verdict", f"Result of {name}", 0, 0, False, reason))
    return checks


def summarize_reports(scenarios: Sequence[Scenario], reports: Sequence[Report]) -> Summary:
    """Summarize `reports`, which has equally many consecutive runs for each of the `scenarios`."""
    seeds = len(reports) // len(scenarios)
    if not seeds:
        return Summary("Not decided", ["Nothing was graded. The argument seeds= has no seeds."])
    by_scenario = [reports[first : first + seeds] for first in range(0, len(reports), seeds)]
    by_seed = []
    for index in range(seeds):
        graded = list(map(GradedScenario, scenarios, reports[index::seeds], strict=False))
        by_seed.append(merge_reports(graded, reports[index].seed))
    names = [scenario.name for scenario in scenarios]
    summary = summarize_grading(
        describe_result(by_seed),
        list(zip(names, by_scenario, strict=True)),
        is_provisional=any(map(needs_confirmation, scenarios)),
    )
    losing = [
        RunInputs.of(scenario, worst_of(runs).seed)
        for scenario, runs in zip(scenarios, by_scenario, strict=True)
        if verdict_of(runs) != "passed"
    ]
    return with_advice(summary, losing)
