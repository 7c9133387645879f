"""Run a C++ solution with the course's own driver, to get its final points and verdict.

Official runs are skipped for an empty template, and for code that does not build. Code whose live
run Ringscope has stopped or refused still gets them. When the runs are slow, the remaining runs may
be skipped after one run has lost points.

Each scenario first runs with 8 seeds. If all runs pass, a scenario of MP1 goes on to 29 seeds,
unless the solution is slow. A scenario that lost points in the live run needs at least 24
successful official runs, and keeps the advice for that live run. If code that measures time fails,
we look for a seed that repeats the failure.

If the course's framework cannot be restored, the runs use the student's. Their failures then say
nothing about the submitted files, so they are discarded, and the obstacle decides.
"""

import os
import re
from collections.abc import Iterator, Mapping, Sequence
from contextlib import suppress
from pathlib import Path
from posixpath import basename
from typing import NamedTuple, cast

from msgspec.structs import replace

from ringscope.checking.course.official import TESTS, course_test
from ringscope.checking.course.report import Check, Report
from ringscope.checking.course.stopped_run import REFUSED, is_our_limit
from ringscope.checking.result.run_verdict import check_hand_in, check_submission
from ringscope.events import NodeFailed
from ringscope.grading.advice import defects
from ringscope.grading.submissions.current_grade import (
    Standing,
    cause_of_error,
    with_named_branch,
    with_obstacle,
)
from ringscope.grading.submissions.official_runs.explanation import (
    describe_driver_differences,
    explain_official_runs,
    point_to_log,
)
from ringscope.grading.submissions.official_runs.limits import remove_limited_runs
from ringscope.grading.submissions.official_runs.result import Confirmation
from ringscope.grading.submissions.official_runs.runs import (
    MIN_RUNS,
    MIN_RUNS_IF_DOUBTED,
    THOROUGH_RUNS,
    OfficialRuns,
    has_passed,
    pad_seeds,
)
from ringscope.grading.submissions.official_runs.verdict import (
    SAVED_MESSAGE,
    Evidence,
    decide_verdict,
)
from ringscope.grading.submissions.programs.machine_failures import GraderError
from ringscope.grading.submissions.programs.program import Build, ProgramRun
from ringscope.grading.submissions.programs.run_grade import ProgramTest
from ringscope.grading.submissions.programs.seeded_program import SeededProgram
from ringscope.grading.submissions.programs.submission import MAKEFILES, Files
from ringscope.grading.submissions.programs.workspace import source_text
from ringscope.peers.cpp.code import CppCode
from ringscope.peers.cpp.compiler_errors import Diagnostic
from ringscope.peers.cpp.folder import REPLACED, files_of, read_solution
from ringscope.peers.cpp.hand_in import SUBMITTED_FILES, has_framework
from ringscope.peers.cpp.restoring import Edit, Restored, restore_framework
from ringscope.peers.cpp.review import describe_needed_edits, describe_untested_edits, name_edits
from ringscope.peers.cpp.text import without_comments
from ringscope.peers.python.loading.sources import NodeSources
from ringscope.simulation.scenario import Scenario, ScenarioError
from ringscope.simulation.scenario.run_id import run_id
from ringscope.simulation.scenario.with_node import course_scenarios
from ringscope.support.intake.files import IntakeError
from ringscope.support.parallel.start import usable_cores
from ringscope.support.phrasing import join_words, verb

_DRIVER_FILES = tuple(f"{stem}.cpp" for stem in REPLACED)
_READS_CLOCK = re.compile(r"\b(?:time|clock|gettimeofday|clock_gettime|now)\s*\(")
_SEEDS_GENERATOR = re.compile(r"srand|[sS]eed|mt19937|_engine")
_LINKER_ERROR = re.compile("undefined reference|multiple definition|linker command failed")
_SETTING = re.compile(r"^\s*(\w+)\s*:", re.MULTILINE)
_MACHINE_ERRORS = GraderError, IntakeError, OSError, ScenarioError
#: A solution is slow if its average run takes more processor time than this, in seconds. Most
#: solutions of MP1 need a tenth of it, so the machine rarely decides the number of seeds.
_SLOW_RUN_SECONDS = 1.5


class Confirmed(NamedTuple):
    """The grade of a C++ solution while or after it is run with the course's own driver.

    Attributes:
        current_grade: The grade so far.
        official: The runs with the course's driver, or None if they do not decide the points.
    """

    current_grade: Standing
    official: OfficialRuns | None = None


class _ImpossibleError(Exception):
    """Raised if the solution cannot be run with the course's driver. The message says why."""


class _FolderChangedError(_ImpossibleError):
    """Raised if the solution's folder no longer has the code that the live runs have used."""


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
    if files.keys().isdisjoint(MAKEFILES):
        missing.append("Makefile")
    if missing:
        raise _ImpossibleError(f"the folder has no {join_words(missing, last='or')}")
    return files


class Confirmer:
    """Grades a C++ solution again with the course's own main program, to get its final verdict.

    Args:
        live: The provisional grade, from running `scenarios` in Ringscope's simulator.
        seeds: The seeds to run. The list is extended to at least `MIN_RUNS` by counting up.
        explains: Whether to search for the cause of lost points, which can double the time.
        jobs: How many commands may run at the same time, or None for one per core.
    """

    def __init__(
        self,
        live: Standing,
        scenarios: Sequence[Scenario],
        seeds: Sequence[int],
        *,
        explains: bool = True,
        jobs: int | None = None,
    ) -> None:
        self._current_grade = live
        self._graded = scenarios
        self._seeds = seeds
        self._explains = explains
        self._jobs = jobs or usable_cores()
        self._scenarios = {str(course_test(scenario)): scenario for scenario in scenarios}
        self._code = cast(CppCode, scenarios[0].code)
        self._evidence = Evidence(self._code.review)
        losing = {points.name for points in live.scenarios if points.points < points.max}
        losing.add(live.scenario)
        if is_our_limit(live.next):
            self._evidence.live_limit = live.next
        if live.next and live.next.kind == "stop":
            losing.clear()  # The points that a stop has cost are no reason for doubt.
        self._doubted = [
            test for test, scenario in self._scenarios.items() if scenario.name in losing
        ]

    def run(self, folder: Path | None) -> Iterator[Confirmed]:
        """Yield the progress, and then the final grade. Close the iterator to cancel.

        `folder` is the folder or zip file that the code was read from, or None if unknown. If the
        machine prevents the build or the runs, the grade is marked as unconfirmed.
        """
        obstacle = self._evidence.review.main_obstacle
        is_build_ruled_out = obstacle and obstacle.is_proven
        if not self._is_advice_enough():
            if self._explains:
                self._current_grade = with_named_branch(self._current_grade, self._graded)
            try:
                if not is_build_ruled_out:
                    yield from self._examine(_read_files(self._code, self._graded, folder))
            except (_ImpossibleError, *_MACHINE_ERRORS) as error:
                self._evidence.why_not_run = str(getattr(error, "strerror", None) or error)
                # Only the live runs remain, and they have used the student's framework.
                _, undone, remaining = restore_framework(cast(NodeSources, self._code.sources))
                self._suspect([edit for edit in (*remaining, *undone) if edit.can_change_runs])
                # Official runs might have failed, so a save must not turn the grade into a pass.
                self._evidence.was_saved = isinstance(error, _FolderChangedError | ScenarioError)
        yield self._conclude()

    def _is_advice_enough(self) -> bool:
        """Return whether official runs would add nothing."""
        cause = self._current_grade.next
        return bool(self._evidence.review.errors or (cause and cause.kind == "start"))

    def with_obstacle_check(self, report: Report) -> Report:
        """Return the live `report` with the check for any obstacle that `run` has found."""
        others = [check for check in report.properties if check.owner != self._code.reference]
        return replace(report, properties=[*self._list_obstacle_checks(), *others])

    def _list_obstacle_checks(self) -> list[Check]:
        name = self._graded[0].capabilities.name
        owner = self._code.reference
        checks = check_submission(name, self._evidence.review, owner)
        if self._evidence.was_saved and not checks:
            return [check_hand_in(name, None, SAVED_MESSAGE, owner)]
        return checks

    def _examine(self, files: Files) -> Iterator[Confirmed]:
        yield self._progress()
        with SeededProgram(files, self._jobs) as program:
            if read_solution(program.sources, set()) != self._code.sources:
                raise _FolderChangedError("the folder has changed since it was graded")
            sources = read_solution(program.sources, set(), _DRIVER_FILES)
            program.has_real_time = _measures_time(sources)
            restored = self._build(program, restore_framework(sources))
            if restored is None:
                return
            yield from self._run_scenarios(program, self._evidence.official)
            if self._evidence.official.failures and (edits := self._list_changes(files, restored)):
                self._discard_runs(edits)
                return
            self._evidence._limited, endless = remove_limited_runs(
                self._evidence.official, self._scenarios, program, self._current_grade.seed
            )
            if endless:  # Further runs would each take until the time limit.
                self._advise_on_endless_loop(*endless)
                return
            with suppress(*_MACHINE_ERRORS):  # The verdict is valid without an explanation.
                if program.has_real_time and self._evidence.official.failures:
                    yield from self._find_repeatable_failure(program)
                self._note(*self._describe_differences(files, restored))
                if self._explains:
                    self._note(*self._check_seed(program))
                    self._note(*point_to_log(self._current_grade, self._evidence.official, program))
                    self._current_grade = explain_official_runs(
                        self._current_grade, self._scenarios, self._evidence.official, program
                    )

    def _list_changes(self, files: Files, restored: Restored) -> list[Edit]:
        """Return the differences from the course's framework that may have failed the runs."""
        if has_framework(restored.sources.modules):
            return [edit for edit in restored.remaining if edit.can_change_runs]
        # A framework of the student's own is run as it is, but it must read the course's scenarios.
        return list(_find_other_formats(files, self._scenarios))

    def _discard_runs(self, edits: Sequence[Edit]) -> None:
        self._suspect(edits)
        self._evidence._uncounted = self._evidence.official.describe_failures()
        self._evidence.official = OfficialRuns()

    def _advise_on_endless_loop(self, scenario: Scenario, error: NodeFailed) -> None:
        """Make the endless loop `error` the advice, in place of a limit of the live runs."""
        live = self._current_grade
        limit = self._evidence.live_limit
        if limit is None or error.limit:  # The advice is about the loop, or an earlier mistake.
            return
        cause = cause_of_error(error, is_cpp=True)
        if limit.kind == "crash":
            self._evidence.live_limit = None
            self._current_grade = replace(live, next=cause, scenario=scenario.name)
        else:
            # A live run cannot show the loop, because it is stopped earlier.
            warnings = (*live.warnings, limit)
            self._current_grade = replace(live, next=cause, scenario="", warnings=warnings)

    def _build(self, program: SeededProgram, restored: Restored) -> Restored | None:
        """Build the submitted files with the course's framework, or else the student's folder.

        Returns `restored` with the edits that were really undone, or None if the build decides the
        verdict.
        """
        evidence = self._evidence
        edits = [*restored.remaining, *restored.undone]
        self._suspect(restored.remaining)
        if edits:
            program.use_sources(restored.sources)
        submitted = program.build()
        if submitted.built:
            return restored
        program.use_sources(None)
        whole = program.build() if edits else submitted
        if not whole.built:
            self._record_make_error(whole)
            return None
        error = _locate_error(submitted)
        is_in_solution = error.file in SUBMITTED_FILES or _LINKER_ERROR.search(error.text)
        if is_in_solution and not restored.remaining:
            proven = describe_needed_edits(error, edits)
            evidence.review = evidence.review._replace(hand_in=[proven])
            return None
        self._suspect(edits)
        return Restored(restored.sources, (), edits)

    def _record_make_error(self, built: Build) -> None:
        if not built.error:  # The Makefile may well give the program another name.
            raise _ImpossibleError(built.reason)
        self._evidence.review = self._evidence.review._replace(errors=[_locate_error(built)])
        for name, scenario in self._scenarios.items():
            why = defects.A_PROGRAM, "`make` fails", [built.error]
            section = ProgramTest(scenario).without_points(*why)
            not_run = ProgramRun("not built", False, 0.0, section, "", ())
            self._evidence.official.runs[name] = dict.fromkeys(self._seeds, not_run)

    def _suspect(self, edits: Sequence[Edit]) -> None:
        review = self._evidence.review
        # The user may have read the obstacle already, and one fix resolves all edits.
        if not review.changes:
            self._evidence.review = review._replace(changes=describe_untested_edits(edits))

    def _note(self, *notes: str) -> None:
        self._evidence.notes = [*self._evidence.notes, *notes]

    def _progress(self, done: int = 0, total: int = 0) -> Confirmed:
        pending = Confirmation("pending", done=done, total=total)
        return Confirmed(replace(self._current_grade, confirmation=pending))

    def _run_scenarios(self, program: SeededProgram, official: OfficialRuns) -> Iterator[Confirmed]:
        # More seeds only make a pass more certain, and an obstacle rules out a pass.
        has_obstacle = self._evidence.review.main_obstacle is not None
        thorough = [name for name in self._scenarios if name in TESTS["mp1"] and not has_obstacle]

        def list_missing(names: Sequence[str], count: int) -> list[tuple[str, int]]:
            runs = official.runs
            seeds = pad_seeds(self._seeds, count)
            return [(name, seed) for seed in seeds for name in names if seed not in runs[name]]

        def add_runs(names: Sequence[str], count: int) -> Iterator[Confirmed]:
            wanted = list_missing(names, count)
            total = len(official) + len({*wanted, *list_missing(thorough, THOROUGH_RUNS)})
            for (name, seed), run in zip(wanted, program.run_all(wanted), strict=True):
                if run is None:
                    official.skipped += 1
                else:
                    official.runs[name][seed] = run
                    yield self._progress(len(official), total)

        try:
            seconds_before = _read_seconds_of_children()
            yield from add_runs(list(self._scenarios), MIN_RUNS)
            if _read_seconds_of_children() - seconds_before > _SLOW_RUN_SECONDS * len(official):
                thorough.clear()
            if not official.failures:
                yield from add_runs(thorough, THOROUGH_RUNS)
            if not official.failures:
                yield from add_runs(self._doubted, MIN_RUNS_IF_DOUBTED)
        except _MACHINE_ERRORS:
            if not official.failures:  # Otherwise the verdict is certain already.
                raise

    def _find_repeatable_failure(self, program: SeededProgram) -> Iterator[Confirmed]:
        """Replace runs that have failed in real time by runs that fail with the seeded clock."""
        program.has_real_time = False
        repeatable = OfficialRuns()
        if program.build().built:
            yield from self._run_scenarios(program, repeatable)
        failed = {failure.scenario for failure in repeatable.failures}
        if failed == {failure.scenario for failure in self._evidence.official.failures}:
            self._evidence.official = repeatable
            return
        program.has_real_time = True
        program.build()
        self._note(
            "Your code measures real time, so a seed may not repeat its run. Use "
            "par->getcurrtime() instead."
        )

    def _describe_differences(self, files: Files, restored: Restored) -> Iterator[str]:
        """Yield notes on why the official runs may differ from those that the student has seen."""
        failed = {failure.scenario for failure in self._evidence.official.failures}
        is_pass = not (failed or self._evidence.review.main_obstacle or self._evidence._limited)
        if self._doubted and is_pass and not self._evidence.live_limit:
            yield (
                f"With Ringscope's driver and seed {self._current_grade.seed}, "
                f"{join_words(self._doubted)} {verb(len(self._doubted), 'fails', 'fail')}. The "
                "advice is about the run with Ringscope's driver."
            )
        if undone := [edit for edit in restored.undone if edit.can_change_runs]:
            yield (
                f"The official runs were made without your changes in {name_edits(undone)}, "
                "because the course takes only your MP1Node and MP2Node files."
            )
        differing = [self._scenarios[name] for name in sorted(failed ^ set(self._doubted))]
        yield from describe_driver_differences(differing, restored.sources)
        changed = _describe_changed_scenarios(files, self._scenarios)
        yield from (note for name, note in changed if name in failed)

    def _check_seed(self, program: SeededProgram) -> list[str]:
        """Repeat a failed run with the same random seed, if its scenario passes with other seeds.

        If the run now passes, the code is nondeterministic, and the result is a note that says so.
        """
        official = self._evidence.official
        for name, seed, run in official.failures:
            if official.is_unreliable(name) and not (run.stopped or program.has_real_time):
                if not has_passed(program.run(name, seed).section):
                    return []
                return [
                    f"A second run of {name} with seed {seed} passed. So the result depends on "
                    "more than the seed, for example on uninitialized memory."
                ]
        return []

    def _conclude(self) -> Confirmed:
        official = self._evidence.official
        confirmation = decide_verdict(self._evidence)
        current_grade = self._current_grade
        limit = self._evidence.live_limit
        has_obstacle = self._evidence.review.errors or self._evidence.review.main_obstacle
        if (
            limit
            and limit == current_grade.next
            and (confirmation.state == "passed" or has_obstacle)
        ):
            if limit.kind == "crash" and confirmation.state == "passed":
                limit = replace(limit, title="A call takes too long for a live run")
            warnings = (*current_grade.warnings, limit)
            current_grade = replace(current_grade, next=None, scenario="", warnings=warnings)
        if official:  # The summary already says why the code cannot be simulated.
            others = [warning for warning in current_grade.warnings if warning.id != REFUSED]
            current_grade = replace(current_grade, warnings=tuple(others))
        current_grade = with_obstacle(current_grade, self._evidence.review)
        current_grade = replace(current_grade, confirmation=confirmation)
        is_stopped = limit is not None and limit.kind == "stop"
        # With only a suspected obstacle, official points say more than those of a stopped run.
        has_better_points = is_stopped and not (confirmation.limit or self._evidence.why_not_run)
        if not official or (confirmation.state == "unconfirmed" and not has_better_points):
            return Confirmed(current_grade)
        sections = official.worst_sections(official.list_seeds())
        tests = {scenario.name: test for test, scenario in self._scenarios.items()}
        points = []
        for live in current_grade.scenarios:
            test = tests[live.name]
            section = sections.get(test)
            # The dashboard opens this scenario to show the advice, which may be for another seed.
            shown = self._scenarios[test]
            if shown.seed != current_grade.seed:
                shown = shown.with_(seed=current_grade.seed)
            total = int(section.total) if section else live.points
            points.append(replace(live, points=total, text=shown.text))
        return Confirmed(replace(current_grade, scenarios=points), official)


def _read_seconds_of_children() -> float:
    """Return the processor time of all finished child processes.

    Unlike the duration of a run, it hardly grows when the machine is busy.
    """
    times = os.times()
    return times.children_user + times.children_system


def _measures_time(sources: NodeSources) -> bool:
    """Return whether the student's code seems to read a clock for more than a random seed.

    Its points may then depend on how long a tick takes, which the seeded clock cannot imitate.
    """
    for path, text in sources.modules.items():
        if basename(path) not in SUBMITTED_FILES:
            continue
        for statement in without_comments(text).split(";"):
            if _READS_CLOCK.search(statement) and not _SEEDS_GENERATOR.search(statement):
                return True
    return False


def _locate_error(built: Build) -> Diagnostic:
    """Return the error of a failed build. Its line is 0 if the output names none."""
    if found := re.match(r"([\w./-]+):(\d+):(?:\d+:)? *(.*)", built.error):
        return Diagnostic(found[1], int(found[2]), "error", found[3])
    return Diagnostic("Makefile", 0, "error", built.error or built.reason)


def _describe_changed_scenarios(
    files: Files, scenarios: Mapping[str, Scenario]
) -> Iterator[tuple[str, str]]:
    """Yield (name, note) for each scenario whose `.conf` file the student has changed."""
    for name, scenario in scenarios.items():
        path = f"testcases/{name}.conf"
        if path not in files:
            continue
        if number := _find_changed_line(source_text(files[path]), scenario.text):
            note = (
                f"{path}:{number} differs from the course's scenario. Your grade is based on the "
                "course's scenario."
            )
            yield name, note


def _find_other_formats(files: Files, scenarios: Mapping[str, Scenario]) -> Iterator[Edit]:
    """Yield the student's `.conf` files that have a setting which the course's scenario lacks."""
    for name, scenario in scenarios.items():
        path = f"testcases/{name}.conf"
        if path not in files:
            continue
        settings = set(_SETTING.findall(source_text(files[path])))
        if not settings.issubset(_SETTING.findall(scenario.text)):
            yield Edit(path, 1)


def _find_changed_line(text: str, original: str) -> int | None:
    """Return the number of the first line that `original` lacks, ignoring whitespace."""
    usual = {"".join(line.split()) for line in original.splitlines()}
    for number, line in enumerate(text.splitlines(), 1):
        content = "".join(line.split())
        if content and content not in usual:
            return number
    return None
