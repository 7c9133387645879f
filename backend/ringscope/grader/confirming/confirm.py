"""Run a C++ solution with the course's own driver, to get its final points and verdict."""

import re
from collections.abc import Iterator, Mapping, Sequence
from contextlib import suppress
from pathlib import Path
from posixpath import basename
from typing import NamedTuple, cast

from msgspec.structs import replace

from ringscope.course.campaign import sections_by_scenario, with_sections
from ringscope.course.official import course_test
from ringscope.course.report import Report, Section
from ringscope.grader.causes import defects
from ringscope.grader.confirming.explanation import (
    describe_driver_differences,
    explain_official_runs,
    is_only_slow,
)
from ringscope.grader.confirming.official_runs import (
    MIN_RUNS,
    MIN_RUNS_IF_DOUBTED,
    OfficialRuns,
    has_passed,
    pad_seeds,
)
from ringscope.grader.confirming.result import Confirmation
from ringscope.grader.programs.machine_failures import GraderError
from ringscope.grader.programs.program import Build, ProgramRun
from ringscope.grader.programs.run_grade import ProgramTest
from ringscope.grader.programs.seeded_program import SeededProgram
from ringscope.grader.programs.submissions import MAKEFILES, Files
from ringscope.grader.programs.workspace import source_text
from ringscope.grader.standing import Standing, with_named_branch
from ringscope.intake import IntakeError
from ringscope.nodes.cpp.code import CppCode
from ringscope.nodes.cpp.folder import REPLACED, files_of, read_solution
from ringscope.nodes.cpp.hand_in import changes_to_run_control
from ringscope.nodes.loading.sources import NodeSources
from ringscope.parallel.start import usable_cores
from ringscope.phrasing import join_words, verb
from ringscope.scenario import Scenario, ScenarioError
from ringscope.scenario.run_id import run_id
from ringscope.scenario.with_node import course_scenarios

_DRIVER_FILES = tuple(f"{stem}.cpp" for stem in REPLACED)
_MAX_NAMED_CHANGES = 4
_MACHINE_ERRORS = GraderError, IntakeError, OSError, ScenarioError


class Confirmed(NamedTuple):
    """The grade of a C++ solution while or after it is run with the course's own driver.

    Attributes:
        standing: The grade so far.
        official: The runs with the course's driver, or None if they do not decide the points.
    """

    standing: Standing
    official: OfficialRuns | None = None


class _ImpossibleError(Exception):
    """Raised if the solution cannot be run with the course's driver. The message says why."""


def confirm(
    live: Standing,
    scenarios: Sequence[Scenario],
    folder: Path | None,
    seeds: Sequence[int],
    *,
    explains: bool = True,
    jobs: int | None = None,
) -> Iterator[Confirmed]:
    """Grade a C++ solution again with the course's own main program, and yield the progress.

    The last item is the final grade. Close the iterator to cancel. If the machine prevents the
    build or the runs, the grade is marked as unconfirmed.

    Args:
        live: The provisional grade, from running `scenarios` in Ringscope's simulator.
        folder: The folder or zip file that the code was read from, or None if unknown.
        seeds: The seeds to run. The list is extended to at least `MIN_RUNS` by counting up.
        explains: Whether to search for the cause of lost points, which can double the time.
        jobs: How many commands may run at the same time, or None for one per core.
    """
    code = cast(CppCode, scenarios[0].code)
    is_blank = live.next is not None and live.next.kind == "start"
    has_run_away = code.has_run_away or (live.next is not None and live.next.kind == "stop")
    if code.make_error() or is_blank or (has_run_away and not is_only_slow(live)):
        # The existing advice is enough, and a runaway program would take minutes.
        summary = "`make` fails, so the course gives 0 points." if code.make_error() else ""
        yield Confirmed(replace(live, confirmation=Confirmation("unconfirmed", summary)))
        return
    if explains:
        live = with_named_branch(live, scenarios)
    try:
        files = _read_files(code, scenarios, folder)
        yield Confirmed(replace(live, confirmation=Confirmation("pending")))
        with SeededProgram(files, jobs or usable_cores()) as program:
            by_name = {str(course_test(scenario)): scenario for scenario in scenarios}
            yield from _Confirmer(live, by_name, files, program, seeds).run(explains)
    except (_ImpossibleError, *_MACHINE_ERRORS) as error:
        reason = getattr(error, "strerror", None) or error
        summary = (
            f"Not confirmed with the course's driver: {reason}. So Ringscope has "
            "not tried other seeds. It also has not checked whether the network becomes full, or "
            "whether the program crashes after the last tick."
        )
        yield Confirmed(replace(live, confirmation=Confirmation("unconfirmed", summary)))


def with_official_points(
    reports: Sequence[Report], scenarios: Sequence[Scenario], code: object, official: OfficialRuns
) -> list[Report]:
    """Return `reports` with the points that the C++ solution `code` got in its `official` runs.

    Official runs use the course's own main program. Each report gets the result for its own seed.
    The last report also covers any higher seeds, and gets the worst of those results.
    """
    is_passed = not official.failures
    overruled = {f"{s.name}.code" for s in scenarios if s.code is code and is_passed}
    later = {seed for runs in official.runs.values() for seed in runs if seed > reports[-1].seed}
    tests = [course_test(scenario) if scenario.code is code else None for scenario in scenarios]
    decided = []
    for report in reports:
        seeds = [report.seed, *(sorted(later) if report is reports[-1] else ())]
        decisive = official.worst_sections(seeds)
        pairs = zip(tests, sections_by_scenario(scenarios, report), strict=True)
        sections = [_choose_section(live, decisive.get(test or "")) for test, live in pairs]
        properties = [check for check in report.properties if check.id not in overruled]
        decided.append(replace(with_sections(scenarios, report, sections), properties=properties))
    return decided


def _choose_section(live: Section, official: Section | None) -> Section:
    """Choose between a scenario's results in the simulator and with the course's main program.

    The latter (`official`) count if they differ. Otherwise the simulator's (`live`) are kept,
    because the user can watch that run in the dashboard.
    """
    if official is None:
        return live
    results = ([(c.points, c.passed) for c in section.checks] for section in (live, official))
    return live if next(results) == next(results) else official


def _read_files(code: CppCode, scenarios: Sequence[Scenario], folder: Path | None) -> Files:
    if any(scenario.membership != "NODE" for scenario in scenarios):
        raise _ImpossibleError(
            "the store runs on a built-in membership protocol, not on your own MP1"
        )
    of_course = {run_id(scenario, 0) for scenario in course_scenarios(code)}
    if others := [scenario.name for scenario in scenarios if run_id(scenario, 0) not in of_course]:
        raise _ImpossibleError(f"{others[0]} is not one of this assignment's scenarios")
    if folder is None or code.sources is None:
        raise _ImpossibleError(
            "Ringscope does not know which folder this version of the code came from"
        )
    files = files_of(code.sources, folder)
    names = {basename(path) for path in files}
    missing = [name for name in _DRIVER_FILES if name not in names]
    missing += [] if files.keys() & MAKEFILES else ["Makefile"]
    if missing:
        raise _ImpossibleError(f"the folder has no {join_words(missing, last='or')}")
    return files


class _Confirmer:
    """Checks a student's provisional grade by running the C++ with the course's main program."""

    def __init__(
        self,
        live: Standing,
        scenarios: Mapping[str, Scenario],
        files: Files,
        program: SeededProgram,
        seeds: Sequence[int],
    ) -> None:
        self._live, self._scenarios, self._program, self._seeds = live, scenarios, program, seeds
        self._official = OfficialRuns()
        self._changed_scenarios = dict(_describe_changed_scenarios(files, scenarios))
        losing = {points.name for points in live.scenarios if points.points < points.max}
        self._doubted = [n for n, s in scenarios.items() if s.name in {*losing, live.scenario}]

    def run(self, explains: bool) -> Iterator[Confirmed]:
        code = cast(CppCode, next(iter(self._scenarios.values())).code)
        if read_solution(self._program.sources, set()) != code.sources:
            raise _ImpossibleError("the folder has changed since it was graded")
        sources = read_solution(self._program.sources, set(), _DRIVER_FILES)
        built = self._program.build()
        if not built.built:
            yield self._unbuilt(built)
            return
        official, standing, notes = self._official, self._live, list[str]()
        try:
            yield from self._add_runs(list(self._scenarios), MIN_RUNS)
            if not (official.failures or is_only_slow(self._live)):
                yield from self._add_runs(self._doubted, MIN_RUNS_IF_DOUBTED)
        except _MACHINE_ERRORS:
            if not official.failures:  # Otherwise the verdict is certain already.
                raise
        if explains:
            with suppress(*_MACHINE_ERRORS):  # The verdict is valid without an explanation.
                notes = self._check_seed()
                standing = explain_official_runs(standing, self._scenarios, official, self._program)
        yield self._conclude(standing, sources, notes)

    def _add_runs(self, names: Sequence[str], count: int) -> Iterator[Confirmed]:
        runs = self._official.runs
        seeds = pad_seeds(self._seeds, count)
        wanted = [(name, seed) for seed in seeds for name in names if seed not in runs[name]]
        total = len(self._official) + len(wanted)
        for (name, seed), run in zip(wanted, self._program.run_all(wanted), strict=True):
            if run is not None:
                runs[name][seed] = run
                progress = Confirmation("pending", done=len(self._official), total=total)
                yield Confirmed(replace(self._live, confirmation=progress))

    def _unbuilt(self, built: Build) -> Confirmed:
        if not built.error:  # The Makefile may well give the program another name.
            raise _ImpossibleError(built.reason)
        for name, scenario in self._scenarios.items():
            why = defects.A_PROGRAM, "`make` fails", [built.error]
            section = ProgramTest(scenario).without_points(*why)
            not_run = ProgramRun("not built", False, 0.0, section, "", ())
            self._official.runs[name] = dict.fromkeys(self._seeds, not_run)
        place = re.match(r"[\w./-]+:\d+", built.error)
        cause = defects.MAKE_FAILS.cause(built.error, place=place[0] if place else "")
        standing = replace(self._live, next=cause, scenario="", warnings=())
        return self._decided(
            standing, Confirmation("failed", "The course's grader could not build this code.")
        )

    def _conclude(self, standing: Standing, sources: NodeSources, notes: list[str]) -> Confirmed:
        official, count = self._official, len(self._official)
        changes = [*_describe_changed_driver(sources)]
        notes = [*notes, *changes]
        failed = {failure.scenario for failure in official.failures}
        differing = [self._scenarios[name] for name in sorted(failed ^ {*self._doubted})]
        notes += describe_driver_differences(differing, sources)
        if failed:
            notes += (
                self._changed_scenarios[n] for n in sorted(failed & {*self._changed_scenarios})
            )
            summary = f"With the course's driver, {official.describe_failures()}."
            return self._decided(standing, Confirmation("failed", summary, count, count, notes))
        if self._doubted and changes:
            summary = (
                "The code earns full points with your changed driver, but the course grades with "
                "its own driver."
            )
            confirmation = Confirmation("unconfirmed", summary, count, count, notes)
            return Confirmed(replace(standing, confirmation=confirmation))
        if self._doubted:
            notes.insert(
                0,
                f"With Ringscope's driver and seed {self._live.seed}, {join_words(self._doubted)} "
                f"{verb(len(self._doubted), 'fails', 'fail')}. The advice is about the run with "
                "Ringscope's driver.",
            )
        summary = f"All {count} runs with the course's driver earn full points."
        return self._decided(standing, Confirmation("passed", summary, count, count, notes))

    def _check_seed(self) -> list[str]:
        """Repeat a failed run with the same random seed, if its scenario passes with other seeds.

        If the run now passes, the code is nondeterministic, and the result is a note that says so.
        """
        official = self._official
        for name, seed, run in official.failures:
            if official.is_unreliable(name) and not run.stopped:
                if not has_passed(self._program.run(name, seed).section):
                    return []
                return [
                    f"A second run of {name} with seed {seed} passed. So the result depends on "
                    "more than the seed, for example on std::random_device or uninitialized "
                    "memory."
                ]
        return []

    def _decided(self, standing: Standing, confirmation: Confirmation) -> Confirmed:
        official = self._official
        seeds = sorted({seed for runs in official.runs.values() for seed in runs})
        sections = official.worst_sections(seeds)
        by_name = {s.name: (s, sections.get(test)) for test, s in self._scenarios.items()}
        points = []
        for live in standing.scenarios:
            scenario, section = by_name[live.name]
            # The dashboard opens this scenario to show the advice, which may be for another seed.
            shown = (
                scenario if standing.seed == scenario.seed else scenario.with_(seed=standing.seed)
            )
            total = int(section.total) if section else live.points
            points.append(replace(live, points=total, text=shown.text))
        return Confirmed(replace(standing, scenarios=points, confirmation=confirmation), official)


def _describe_changed_driver(sources: NodeSources) -> Iterator[str]:
    if changes := [
        f"{name} ({file}:{line})" for file, line, name in changes_to_run_control(sources)
    ]:
        yield (
            f"{join_words(changes, _MAX_NAMED_CHANGES)} {verb(len(changes), 'differs', 'differ')} "
            "from every edition of the course's code that Ringscope knows. Ringscope runs your "
            "version of this code, but the course grades with its own version."
        )


def _describe_changed_scenarios(
    files: Files, scenarios: Mapping[str, Scenario]
) -> Iterator[tuple[str, str]]:
    """Yield (name, note) for each scenario whose `.conf` file the student has changed."""
    for name, scenario in scenarios.items():
        if (file := files.get(path := f"testcases/{name}.conf")) is None:
            continue
        usual = {"", *("".join(line.split()) for line in scenario.text.splitlines())}
        for number, line in enumerate(source_text(file).splitlines(), 1):
            if "".join(line.split()) not in usual:
                yield (
                    name,
                    (
                        f"{path}:{number} differs from the course's scenario. Your grade is "
                        "based on the course's scenario."
                    ),
                )
                break
