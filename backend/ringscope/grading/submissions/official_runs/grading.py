"""Turn the provisional points of C++ into final ones, by running the course's own main program."""

from collections.abc import Callable, Iterator, Mapping, Sequence
from pathlib import Path
from typing import NamedTuple

from ringscope.checking.course.report import Report
from ringscope.checking.result.campaign import (
    GradedScenario,
    has_test,
    merge_reports,
    needs_confirmation,
)
from ringscope.checking.result.verdict import worst_of
from ringscope.grading.submissions.current_grade import (
    Standing,
    current_grade_in,
    restrict_report,
    with_result,
)
from ringscope.peers.python.loading.code import NodeCode
from ringscope.simulation.inputs import RunInputs
from ringscope.simulation.run_name import RunName
from ringscope.simulation.scenario import Scenario
from ringscope.support.testcases import Named


class DecidedGrading(NamedTuple):
    """The final grades, after any C++ was also run with the course's own main program.

    Attributes:
        reports: One report per seed, with the final points.
        current_grades: The grade of each solution.
    """

    reports: list[Report]
    current_grades: list[Standing]


def decide_grading(
    scenarios: Sequence[Scenario],
    reports: Sequence[Report],
    folders: Mapping[str, Path],
    *,
    explains: bool = True,
    jobs: int | None = None,
    on_progress: Callable[[Standing], object] = lambda current_grade: None,
) -> DecidedGrading:
    """Return the final grades, after running any C++ solution with the course's own main program.

    Args:
        reports: The provisional results of `scenarios` in the simulator, one report per seed.
        folders: The path of each C++ solution, as returned by `folders_of`.
        explains: Whether to find the causes of lost points. If false, Python nodes are skipped.
        jobs: How many commands may run at the same time, or None for one per core.
        on_progress: Called repeatedly with the current grade while a C++ solution runs.
    """
    decided = list(reports)
    current_grades = []
    for code in dict.fromkeys(scenario.code for scenario in scenarios if scenario.code):
        tests = [scenario for scenario in scenarios if scenario.code is code and has_test(scenario)]
        # Any other scenario is judged by itself, and does not keep the tests from official runs.
        confirmed = list(filter(needs_confirmation, tests))
        tests = confirmed or tests
        if not (confirmed or (tests and explains)):
            continue
        worst = worst_of([restrict_report(tests, scenarios, report) for report in reports])
        current_grade = current_grade_in(tests, worst)
        if confirmed:
            from ringscope.grading.submissions.official_runs.confirm import Confirmer
            from ringscope.grading.submissions.official_runs.reports import with_evidence

            seeds = [report.seed for report in reports]
            confirmer = Confirmer(current_grade, tests, seeds, explains=explains, jobs=jobs)
            for current_grade in confirmer.run(folders.get(code.reference)):
                on_progress(current_grade)
            decided = with_evidence(decided, scenarios, code, confirmer.evidence)
        current_grades.append(current_grade)
    return DecidedGrading(decided, current_grades)


def confirm_runs(
    runs: Sequence[RunInputs], reports: Sequence[Report], folders: Mapping[str, Path] | None = None
) -> list[Report]:
    """Return the `reports`, one on each of the `runs`, with the official runs of any C++.

    `folders` has the path of each solution by its reference. If it is None, the paths are those
    from which this process has loaded the solutions.
    """
    decided = list(reports)
    indexes: dict[Scenario, list[int]] = {}
    for index, run in enumerate(runs):
        if needs_confirmation(run.scenario):
            indexes.setdefault(run.scenario, []).append(index)
    # Without the argument `seeds`, two scenarios of one solution may have different seeds.
    groups: dict[tuple[NodeCode, tuple[int, ...]], list[Scenario]] = {}
    for scenario, found in indexes.items():
        assert scenario.code is not None
        seeds = tuple(dict.fromkeys(runs[index].seed for index in found))
        groups.setdefault((scenario.code, seeds), []).append(scenario)
    for (code, seeds), tests in groups.items():
        from ringscope.grading.submissions.official_runs.confirm import Confirmer
        from ringscope.grading.submissions.official_runs.reports import with_evidence

        by_seed = []
        for place, seed in enumerate(seeds):
            graded = [GradedScenario(test, reports[indexes[test][place]]) for test in tests]
            by_seed.append(merge_reports(graded, seed))
        live = current_grade_in(tests, worst_of(by_seed))
        confirmer = Confirmer(live, tests, seeds, explains=False)
        folder = code._solution_path if folders is None else folders.get(code.reference)
        list(confirmer.run(folder))
        for test in tests:
            of_test = [reports[index] for index in indexes[test]]
            completed = with_evidence(of_test, [test], code, confirmer.evidence)
            for index, report in zip(indexes[test], completed, strict=True):
                decided[index] = report
    return decided


def confirm_current_grade(live: Standing, code: NodeCode, folder: Path) -> Iterator[Standing]:
    """Confirm the provisional grade `live` of C++ `code` by running it with the course's driver.

    Yields the updated grade after each step, so the last item is the final grade. `folder` is the
    folder or zip file that the code was read from.
    """
    from ringscope.grading.submissions.official_runs.confirm import Confirmer

    return Confirmer(live, _list_tests(code), [live.seed]).run(folder)


def give_up_confirmation(live: Standing, code: NodeCode, reason: str) -> Standing:
    """Return the final grade of `code` without official runs. `reason` is the end of a sentence."""
    from ringscope.grading.submissions.official_runs.reports import as_unconfirmed

    assert live.report is not None
    return with_result(live, _list_tests(code), as_unconfirmed(live.report, code, reason))


def as_interrupted(scenarios: Sequence[Scenario], report: Report) -> Report:
    """Return the live `report` on `scenarios`, for a grading that ends before its official runs."""
    from ringscope.grading.submissions.official_runs.reports import as_unconfirmed

    for code in dict.fromkeys(test.code for test in filter(needs_confirmation, scenarios)):
        assert code is not None
        report = as_unconfirmed(report, code, "the grading was interrupted")
    return report


def _list_tests(code: NodeCode) -> list[Scenario]:
    return [run.scenario for run in RunName(code).course_tests()]


def folders_of(runs: Sequence[RunName]) -> dict[str, Path]:
    """Map the identifier (`NodeCode.reference`) of each solution in `runs` to its path on disk."""
    folders = {}
    for run in runs:
        code = run.scenario.code
        file: object = run.node
        if not file and run.is_node:
            file = run.source
        if code and isinstance(file, Named):
            folders[code.reference] = file.path
    return folders
