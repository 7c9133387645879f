"""Turn the provisional points of C++ into final ones, by running the course's own main program."""

from collections.abc import Callable, Iterator, Mapping, Sequence
from pathlib import Path
from typing import NamedTuple

from ringscope.checking.course.report import Report
from ringscope.checking.result.campaign import (
    has_test,
    needs_confirmation,
    sections_by_scenario,
    with_sections,
)
from ringscope.checking.result.verdict import worst_of
from ringscope.grading.submissions.current_grade import Standing, current_grade_in
from ringscope.grading.submissions.official_runs.result import Confirmation
from ringscope.peers.python.loading.code import NodeCode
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

    @property
    def confirmations(self) -> list[Confirmation]:
        """The result of running each C++ solution with the course's own driver."""
        return [
            current_grade.confirmation
            for current_grade in self.current_grades
            if current_grade.confirmation
        ]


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
        if not tests or not (explains or needs_confirmation(tests[0])):
            continue
        worst = worst_of([_restrict_report(tests, scenarios, report) for report in reports])
        current_grade = current_grade_in(tests, worst)
        if needs_confirmation(tests[0]):
            from ringscope.grading.submissions.official_runs.confirm import Confirmer
            from ringscope.grading.submissions.official_runs.reports import (
                as_undecided,
                with_official_points,
            )

            seeds = [report.seed for report in reports]
            official = None
            confirmer = Confirmer(current_grade, tests, seeds, explains=explains, jobs=jobs)
            steps = confirmer.run(folders.get(code.reference))
            for current_grade, official in steps:  # noqa: B007 (The last values are the result.)
                on_progress(current_grade)
            decided = [confirmer.with_obstacle_check(report) for report in decided]
            if official is not None:
                decided = with_official_points(decided, scenarios, code, official)
            elif current_grade.confirmation and current_grade.confirmation.limit:
                decided = [as_undecided(report, scenarios, code) for report in decided]
        current_grades.append(current_grade)
    return DecidedGrading(decided, current_grades)


def confirm_current_grade(
    live: Standing, code: NodeCode, membership: str | None, folder: Path
) -> Iterator[Standing]:
    """Confirm the provisional grade `live` of C++ `code` by running it with the course's driver.

    Yields the updated grade after each step, so the last item is the final grade.

    Args:
        membership: The name of a built-in membership protocol that replaces the student's, or None.
        folder: The folder or zip file that the code was read from.
    """
    from ringscope.grading.submissions.official_runs.confirm import Confirmer

    scenarios = [run.scenario for run in RunName(code, membership=membership).course_tests()]
    for step in Confirmer(live, scenarios, [live.seed]).run(folder):
        yield step.current_grade


def _restrict_report(
    chosen: Sequence[Scenario], scenarios: Sequence[Scenario], report: Report
) -> Report:
    pairs = zip(scenarios, sections_by_scenario(scenarios, report), strict=True)
    sections = [section for scenario, section in pairs if any(scenario is s for s in chosen)]
    return with_sections(chosen, report, sections)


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
