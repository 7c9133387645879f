"""Confirm each C++ solution in a grading of several scenarios and seeds."""

from collections.abc import Callable, Iterator, Mapping, Sequence
from pathlib import Path
from typing import NamedTuple

from ringscope.course.campaign import (
    has_test,
    needs_confirmation,
    sections_by_scenario,
    with_sections,
)
from ringscope.course.report import Report
from ringscope.course.verdict import worst_of
from ringscope.grader.confirming.result import Confirmation
from ringscope.grader.standing import Standing, standing_in
from ringscope.nodes.loading.code import NodeCode
from ringscope.scenario import Scenario
from ringscope.simulation.run_name import RunName
from ringscope.testcases import Named


class DecidedGrading(NamedTuple):
    """The reports in which the official runs decide, and the standing of each student's code."""

    reports: list[Report]
    standings: list[Standing]

    @property
    def confirmations(self) -> list[Confirmation]:
        """Those of the C++ solutions."""
        return [standing.confirmation for standing in self.standings if standing.confirmation]


def decide_grading(
    scenarios: Sequence[Scenario],
    reports: Sequence[Report],
    folders: Mapping[str, Path],
    *,
    explains: bool = True,
    jobs: int | None = None,
    on_progress: Callable[[Standing], object] = lambda standing: None,
) -> DecidedGrading:
    """Return a finished grading with the results of the official runs.

    Args:
        reports: What `grade_seed` has returned for `scenarios`, in the order of the seeds.
        folders: By the reference of a C++ solution, where it was read from.
        explains, jobs: See `confirm`. Without `explains`, a node in Python gets no standing.
        on_progress: Is called with each pending standing.
    """
    decided, standings = list(reports), []
    for code in dict.fromkeys(scenario.code for scenario in scenarios if scenario.code):
        own = [scenario for scenario in scenarios if scenario.code is code and has_test(scenario)]
        if not own or not (explains or needs_confirmation(own[0])):
            continue
        worst = worst_of([_only(own, scenarios, report) for report in reports])
        standing = standing_in(own, worst)
        if needs_confirmation(own[0]):
            from ringscope.grader.confirming.confirm import confirm, with_official_points

            seeds, official = [report.seed for report in reports], None
            steps = confirm(
                standing, own, folders.get(code.reference), seeds, explains=explains, jobs=jobs
            )
            for standing, official in steps:  # noqa: B007 (The last values are the result.)
                on_progress(standing)
            if official is not None:
                decided = with_official_points(decided, scenarios, code, official)
        standings.append(standing)
    return DecidedGrading(decided, standings)


def confirm_standing(
    live: Standing, code: NodeCode, membership: str | None, folder: Path
) -> Iterator[Standing]:
    """Yield the steps of the confirmation that `standing_of` has left pending; see `confirm`."""
    from ringscope.grader.confirming.confirm import confirm

    scenarios = [run.scenario for run in RunName(code, membership=membership).course_tests()]
    for step in confirm(live, scenarios, folder, [live.seed]):
        yield step.standing


def _only(chosen: Sequence[Scenario], scenarios: Sequence[Scenario], report: Report) -> Report:
    """Return the report with the points of only the `chosen` ones of its scenarios."""
    pairs = zip(scenarios, sections_by_scenario(scenarios, report), strict=True)
    sections = [section for scenario, section in pairs if any(scenario is s for s in chosen)]
    return with_sections(chosen, report, sections)


def comparison_of(
    standing: Standing, runs: Sequence[RunName], reports: Sequence[Report]
) -> Iterator[str]:
    """Yield sentences on the official runs of C++ that has lost points, as release 0.11 did."""
    if any(scenario.points < scenario.max for scenario in standing.scenarios):
        scenarios = [run.scenario for run in runs]
        decided = decide_grading(scenarios, reports, folders_of(runs), explains=False)
        for confirmation in decided.confirmations:
            yield from filter(None, (confirmation.summary, *confirmation.notes))


def folders_of(runs: Sequence[RunName]) -> dict[str, Path]:
    """Return where the user has said that the code of these runs is, by its reference."""
    named = ((run.scenario.code, run.node or (run.source if run.is_node else None)) for run in runs)
    return {code.reference: file.path for code, file in named if code and isinstance(file, Named)}
