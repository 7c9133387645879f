"""Grade a suite in a worker process: every test with every store, for a table of the results."""

from collections.abc import Iterable, Iterator, Mapping, Sequence
from pathlib import Path
from typing import NamedTuple

from ringscope.checking.course.report import Report
from ringscope.checking.course.subject import Subject, subject_of
from ringscope.checking.result.campaign import GradedScenario, merge_reports
from ringscope.checking.result.suite import grade_run
from ringscope.server.jobs.task import TaskContext, task
from ringscope.simulation.determinism import first_complaint
from ringscope.simulation.inputs import RunInputs
from ringscope.simulation.scenario import Scenario, parse_scenario


class PlannedCell(NamedTuple):
    """One test with one store. `text` is the test's `.conf`, whose `NODE` names the store."""

    name: str
    text: str
    first_seed: int
    last_seed: int


def list_runs(scenarios: Iterable[Scenario], cells: Sequence[PlannedCell]) -> Iterator[RunInputs]:
    """Yield the run of each cell with each of its seeds. `scenarios` are the parsed cells."""
    for scenario, cell in zip(scenarios, cells, strict=True):
        for seed in range(cell.first_seed, cell.last_seed + 1):
            yield RunInputs.of(scenario, seed)


def _parse_runs(cells: Sequence[PlannedCell]) -> Iterator[RunInputs]:
    return list_runs((parse_scenario(cell.text, cell.name) for cell in cells), cells)


@task("gradings")
def grade_cells(context: TaskContext, cells: Sequence[PlannedCell]) -> Iterator[Report]:
    """Yield a report on each run of the cells, in the order of `list_runs`."""
    for run in _parse_runs(cells):
        # Check the node for nondeterminism. The result is cached, and appears in the grade.
        first_complaint(run.scenario)
        yield grade_run(run)


@task("gradings")
def confirm_cells(
    context: TaskContext,
    cells: Sequence[PlannedCell],
    reports: Sequence[Report],
    folders: Mapping[str, str],
) -> Iterator[list[Report]]:
    """Run the course's tests of C++ with the course's own driver, and yield the final reports.

    Args:
        reports: The provisional reports from `grade_cells`.
        folders: Maps each solution's id (`name@digest`) to the path of its source code.
    """
    from ringscope.grading.submissions.official_runs.grading import confirm_runs

    paths = {reference: Path(folder) for reference, folder in folders.items()}
    yield confirm_runs(list(_parse_runs(cells)), reports, paths)


def merge_by_store_and_seed(runs: Sequence[RunInputs], reports: Sequence[Report]) -> list[Report]:
    """Merge the `reports`, one on each of the `runs`, into one for each store and seed."""
    groups: dict[tuple[Subject, int], list[GradedScenario]] = {}
    for run, report in zip(runs, reports, strict=True):
        key = subject_of(run.scenario), run.seed
        groups.setdefault(key, []).append(GradedScenario(run.scenario, report))
    return [merge_reports(graded, seed) for (_, seed), graded in groups.items()]
