"""Run a C++ solution with the course's own driver, to get its final points.

Official runs are skipped for an empty template, and for code that does not build. Code whose live
run Ringscope has stopped or refused still gets them. When the runs are slow, the remaining runs may
be skipped after one run has lost points.

Each scenario first runs with 8 seeds. If all runs pass, a scenario of MP1 goes on to 29 seeds,
unless the solution is slow. A scenario that lost points in the live run needs at least 24
successful official runs, and keeps the advice for that live run. If code that measures time fails,
we look for a seed that repeats the failure. `seed_runner` makes the runs, and `remembered_pass`
saves them for unchanged code.

If the course's framework cannot be restored, the runs use the student's. Their failures then say
nothing about the submitted files, so they are discarded, and the obstacle decides.
"""

import re
from collections.abc import Generator, Iterator, Mapping, Sequence
from concurrent.futures import Future, ThreadPoolExecutor
from contextlib import suppress
from pathlib import Path
from posixpath import basename, splitext
from typing import cast

from msgspec.structs import replace

from ringscope.checking.course.official import TESTS, course_test
from ringscope.checking.course.stopped_run import REFUSED, is_our_limit
from ringscope.events import NodeFailed
from ringscope.grading.advice import defects
from ringscope.grading.submissions.current_grade import (
    Standing,
    as_pending,
    cause_of_error,
    with_named_branch,
    with_obstacle,
    with_result,
)
from ringscope.grading.submissions.official_runs.evidence import Evidence
from ringscope.grading.submissions.official_runs.explanation import (
    describe_driver_differences,
    explain_official_runs,
    is_own_crash,
    point_to_log,
    trace_crash,
)
from ringscope.grading.submissions.official_runs.limits import remove_limited_runs
from ringscope.grading.submissions.official_runs.remembered_pass import OfficialPass, PassMemory
from ringscope.grading.submissions.official_runs.reports import with_evidence
from ringscope.grading.submissions.official_runs.result import Confirmation
from ringscope.grading.submissions.official_runs.runs import (
    MIN_RUNS,
    MIN_RUNS_IF_DOUBTED,
    THOROUGH_RUNS,
    OfficialRuns,
    has_passed,
    is_flawless,
    pad_seeds,
)
from ringscope.grading.submissions.official_runs.seed_runner import SeedRunner
from ringscope.grading.submissions.programs.machine_failures import GraderError
from ringscope.grading.submissions.programs.program import Build, ProgramRun
from ringscope.grading.submissions.programs.run_grade import ProgramTest
from ringscope.grading.submissions.programs.seeded_clock import measures_time
from ringscope.grading.submissions.programs.seeded_program import SeededProgram
from ringscope.grading.submissions.programs.submission import MAKEFILES, Files
from ringscope.grading.submissions.programs.workspace import MemoryFile, source_text
from ringscope.grading.submissions.remembered import mark_as_repeatable
from ringscope.peers.cpp.code import CppCode
from ringscope.peers.cpp.compiler_errors import Diagnostic
from ringscope.peers.cpp.folder import REPLACED, files_of, read_solution, units_of
from ringscope.peers.cpp.hand_in import SUBMITTED_FILES, has_framework
from ringscope.peers.cpp.restoring import Edit, Restored, restore_framework, write_makefile
from ringscope.peers.cpp.review import describe_needed_edits, describe_untested_edits, name_edits
from ringscope.peers.python.loading.sources import NodeSources
from ringscope.simulation.determinism import find_memory_dependence
from ringscope.simulation.scenario import Scenario, ScenarioError
from ringscope.support.intake.files import IntakeError
from ringscope.support.parallel.start import usable_cores
from ringscope.support.phrasing import join_words, verb
from ringscope.support.testcases import CPP_STORE

_DRIVER_FILES = tuple(f"{stem}.cpp" for stem in REPLACED)
_LINKER_ERROR = re.compile("undefined reference|multiple definition|linker command failed")
_SETTING = re.compile(r"^\s*(\w+)\s*:", re.MULTILINE)
_SAVED = "the folder has changed during the grading"
_MACHINE_ERRORS = GraderError, IntakeError, OSError, ScenarioError
#: A solution is slow if its average run takes more processor time than this, in seconds. Most
#: solutions of MP1 need a tenth of it, so the machine rarely decides the number of seeds.
_SLOW_RUN_SECONDS = 1.5


class _ImpossibleError(Exception):
    """Raised if the solution cannot be run with the course's driver. The message says why."""


class _MissingStoreError(_ImpossibleError):
    """Raised if a folder has the framework of MP2, but no store."""


def _read_files(code: CppCode, folder: Path | None) -> Files:
    """Return the files of the folder, with a standard Makefile if it has none."""
    if folder is None or code.sources is None:
        raise _ImpossibleError(
            "Ringscope does not know which folder this version of the code came from"
        )
    files = files_of(code.sources, folder)
    names = {basename(path) for path in files}
    if missing := [name for name in _DRIVER_FILES if name not in names]:
        raise _ImpossibleError(f"the folder has no {join_words(missing, last='or')}")
    if not files.keys().isdisjoint(MAKEFILES):
        return files
    if CPP_STORE not in names and not names.isdisjoint(("MP2Node.h", "HashTable.cpp")):
        raise _MissingStoreError(f"the folder has files of MP2, but no {CPP_STORE}")
    units = [*units_of(code.sources), *_DRIVER_FILES]
    makefile = write_makefile([splitext(unit)[0] for unit in units])
    return files | {"Makefile": MemoryFile(makefile.encode())}


class Confirmer:
    """Grades a C++ solution again with the course's own main program, to get its final points.

    Args:
        live: The provisional grade, from running `scenarios` in Ringscope's simulator.
        scenarios: Tests for which `needs_confirmation` is true.
        seeds: The seeds to run. The list is extended to at least `MIN_RUNS` by counting up.
        explains: Whether to search for the cause of lost points, which can double the time.
        jobs: How many commands may run at the same time, or None for one per core.

    Attributes:
        evidence: What `run` has found.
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
        self._live_report = live.report
        self._graded = scenarios
        self._seeds = seeds
        self._explains = explains
        self._jobs = jobs
        self._scenarios = {str(course_test(scenario)): scenario for scenario in scenarios}
        self._code = cast(CppCode, scenarios[0].code)
        self.evidence = Evidence(self._code.review)
        self._notes: list[str] = []
        self._has_own_makefile = True
        self._memory_check: Future[bool] | None = None  # Its result is true if the code passes.
        self._has_other_inputs = False  # Whether more than the seed is known to decide a run.
        self._has_fewer_seeds = False  # Whether seeds were left out, because the runs are slow.
        losing = {points.name for points in live.scenarios if points.points < points.max}
        losing.add(live.scenario)
        if is_our_limit(live.next):
            self.evidence.live_limit = live.next
            losing.clear()  # The points that a stop has cost are no reason for doubt.
        self._doubted = [
            test for test, scenario in self._scenarios.items() if scenario.name in losing
        ]
        self._has_passed_live = live.next is None and not self._doubted

    def run(self, folder: Path | None) -> Iterator[Standing]:
        """Yield the progress, and then the final grade. Close the iterator to cancel.

        `folder` is the folder or zip file that the code was read from, or None if unknown.
        """
        evidence = self.evidence
        obstacle = evidence.review.main_obstacle
        cause = self._current_grade.next
        if cause and cause.kind == "start":
            evidence.why_not_run = "the code is still at an early stage"
        elif not evidence.review.errors:
            if self._explains:
                self._current_grade = with_named_branch(self._current_grade, self._graded)
            try:
                if not (obstacle and obstacle.is_proven):
                    yield from self._examine(_read_files(self._code, folder), cast(Path, folder))
            except (_ImpossibleError, *_MACHINE_ERRORS) as error:
                self._give_up(error)
        yield self._conclude()

    def _give_up(self, error: Exception) -> None:
        reason = str(getattr(error, "strerror", None) or error)
        # The folder was readable when the live runs began.
        self.evidence.why_not_run = _SAVED if isinstance(error, ScenarioError) else reason
        if self.evidence.official.failures:
            return
        self.evidence.official = OfficialRuns()
        if not isinstance(error, _MissingStoreError):
            # Only the live runs remain, and they have used the student's framework.
            _, undone, remaining = restore_framework(cast(NodeSources, self._code.sources))
            self._suspect([edit for edit in (*remaining, *undone) if edit.can_change_runs])

    def _examine(self, files: Files, folder: Path) -> Iterator[Standing]:
        evidence = self.evidence
        self._has_own_makefile = not isinstance(files.get("Makefile"), MemoryFile)
        memory = PassMemory(files, folder, self._scenarios, self._seeds)
        if self._has_passed_live and (known := memory.recall()):
            evidence.official.runs.update(known.runs)
            evidence.unlike_live = known.unlike_live
            self._note(*known.notes)
            return
        yield self._progress()
        # The build leaves a core idle, so we use it for the memory check.
        with ThreadPoolExecutor(1) as examiner:
            self._memory_check = examiner.submit(self._passes_memory_check)
            yield from self._build_and_run(files, folder, memory)

    def _build_and_run(self, files: Files, folder: Path, memory: PassMemory) -> Iterator[Standing]:
        evidence = self.evidence
        with SeededProgram(files, self._jobs or usable_cores()) as program:
            compared = program.sources if self._has_own_makefile else folder
            if read_solution(compared, set()) != self._code.sources:
                raise _ImpossibleError(_SAVED)
            sources = read_solution(program.sources, set(), _DRIVER_FILES)
            program.has_real_time = _measures_time(sources)
            self._has_other_inputs = program.has_real_time
            restored = self._build(program, restore_framework(sources))
            if restored is None:
                return
            evidence.unlike_live = self._list_unlike_tests(program, restored)
            runner = yield from self._run_scenarios(program, evidence.official)
            if evidence.official.failures and (edits := self._list_changes(files, restored)):
                self._discard_runs(edits)
                return
            evidence.limited, endless = remove_limited_runs(
                evidence.official, self._scenarios, program, self._current_grade.seed
            )
            if endless:  # Further runs would each take until the time limit.
                self._advise_on_endless_loop(*endless)
                return
            with suppress(*_MACHINE_ERRORS):  # The points are valid without an explanation.
                if program.has_real_time and evidence.official.failures:
                    yield from self._find_repeatable_failure(program)
            with suppress(*_MACHINE_ERRORS):
                self._note(*self._describe_differences(files, restored))
                crash = trace_crash(self._current_grade, evidence.official, program)
                evidence.has_own_crash = is_own_crash(crash)
                if self._explains:
                    self._note(*self._check_seed(program))
                    self._note(*point_to_log(self._current_grade, evidence.official, program))
                    self._current_grade = explain_official_runs(
                        self._current_grade, self._scenarios, evidence.official, program, crash
                    )
            with suppress(*_MACHINE_ERRORS):
                if self._is_lasting_pass() and runner.is_repeatable():
                    runs = dict(evidence.official.runs)
                    memory.remember(OfficialPass(runs, list(evidence.unlike_live), self._notes))
                    mark_as_repeatable(self._code)

    def _depends_only_on_seed(self) -> bool:
        """Return whether nothing but the seed seems to decide a run. Waits for the memory check."""
        assert self._memory_check is not None
        return self._memory_check.result() and not self._has_other_inputs

    def _may_optimise(self) -> bool:
        return self._depends_only_on_seed() and not self.evidence.review.suspects

    def _passes_memory_check(self) -> bool:
        with suppress(*_MACHINE_ERRORS):  # For example, the code has no live runs.
            return not (find_memory_dependence(self._graded[0]) or self._code.has_run_away)
        return False

    def _is_lasting_pass(self) -> bool:
        """Return whether all runs have passed, with no sign that chance has mattered."""
        evidence = self.evidence
        is_whole = not (evidence.limited or evidence.review.main_obstacle or self._has_fewer_seeds)
        has_no_flaw = all(is_flawless(seeded.run) for seeded in evidence.official)
        return self._has_passed_live and is_whole and has_no_flaw and self._depends_only_on_seed()

    def _list_unlike_tests(self, program: SeededProgram, restored: Restored) -> list[str]:
        """Return the tests in which the code can tell a live run from an official run."""
        if program.has_real_time or any(edit.can_change_runs for edit in restored.undone):
            return list(self._scenarios)
        return [
            test
            for test, scenario in self._scenarios.items()
            if any(describe_driver_differences([scenario], restored.sources))
        ]

    def _list_changes(self, files: Files, restored: Restored) -> list[Edit]:
        """Return the differences from the course's framework that may have failed the runs."""
        if has_framework(restored.sources.modules):
            return [edit for edit in restored.remaining if edit.can_change_runs]
        # A framework of the student's own is run as it is, but it must read the course's scenarios.
        return list(_find_other_formats(files, self._scenarios))

    def _discard_runs(self, edits: Sequence[Edit]) -> None:
        self._suspect(edits)
        failures = self.evidence.official.describe_failures()
        self.evidence.why_not_run = f"{failures}, but these runs have used your changed framework"
        self.evidence.official = OfficialRuns()

    def _advise_on_endless_loop(self, scenario: Scenario, error: NodeFailed) -> None:
        """Make the endless loop `error` the advice, in place of a limit of the live runs."""
        live = self._current_grade
        limit = self.evidence.live_limit
        if limit is None or error.limit:  # The advice is about the loop, or an earlier mistake.
            return
        cause = cause_of_error(error, is_cpp=True)
        if limit.kind == "crash":
            self.evidence.live_limit = None
            self._current_grade = replace(live, next=cause, scenario=scenario.name)
        else:
            # A live run cannot show the loop, because it is stopped earlier.
            warnings = (*live.warnings, limit)
            self._current_grade = replace(live, next=cause, scenario="", warnings=warnings)

    def _build(self, program: SeededProgram, restored: Restored) -> Restored | None:
        """Build the submitted files with the course's framework, or else the student's folder.

        Returns `restored` with the edits that were really undone, or None if the submitted files
        do not build.
        """
        evidence = self.evidence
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
        if not self._has_own_makefile:
            raise _ImpossibleError(
                f"the folder has no Makefile, and a standard one does not build it ({built.error})"
            )
        self.evidence.review = self.evidence.review._replace(errors=[_locate_error(built)])
        for name, scenario in self._scenarios.items():
            why = defects.A_PROGRAM, "`make` fails", [built.error]
            section = ProgramTest(scenario).without_points(*why)
            not_run = ProgramRun("not built", False, 0.0, section, "", ())
            self.evidence.official.runs[name] = dict.fromkeys(self._seeds, not_run)

    def _suspect(self, edits: Sequence[Edit]) -> None:
        review = self.evidence.review
        # The user may have read the obstacle already, and one fix resolves all edits.
        if not review.changes:
            self.evidence.review = review._replace(changes=describe_untested_edits(edits))

    def _note(self, *notes: str) -> None:
        self._notes += notes

    def _progress(self, done: int = 0, total: int = 0) -> Standing:
        return as_pending(self._current_grade, done, total)

    def _run_scenarios(
        self, program: SeededProgram, official: OfficialRuns
    ) -> Generator[Standing, None, SeedRunner]:
        """Add the runs to `official`, and yield the progress. Returns the runner that made them."""
        # More seeds only make a pass more certain, and an obstacle rules out a pass.
        has_obstacle = self.evidence.review.main_obstacle is not None
        thorough = [name for name in self._scenarios if name in TESTS["mp1"] and not has_obstacle]

        def list_missing(names: Sequence[str], count: int) -> list[tuple[str, int]]:
            runs = official.runs
            seeds = pad_seeds(self._seeds, count)
            return [(name, seed) for seed in seeds for name in names if seed not in runs[name]]

        def add_runs(names: Sequence[str], count: int) -> Iterator[Standing]:
            wanted = list_missing(names, count)
            total = len(official) + len({*wanted, *list_missing(thorough, THOROUGH_RUNS)})
            for (name, seed), run in zip(wanted, runner.run_all(wanted), strict=True):
                if run is None:
                    official.skipped += 1
                else:
                    official.runs[name][seed] = run
                    yield self._progress(len(official), total)

        names = list(self._scenarios)
        planned = {*list_missing(names, MIN_RUNS), *list_missing(thorough, THOROUGH_RUNS)}
        runner = SeedRunner(program, len(planned), self._may_optimise)
        if thorough and self._memory_check:
            # The time of the memory check must not make the runs seem slow.
            self._memory_check.result()
        try:
            yield from add_runs(names, MIN_RUNS)
            if thorough and runner.seconds_per_run > _SLOW_RUN_SECONDS:
                self._has_fewer_seeds = True
                thorough.clear()
            if not official.failures:
                yield from add_runs(thorough, THOROUGH_RUNS)
            if not official.failures:
                yield from add_runs(self._doubted, MIN_RUNS_IF_DOUBTED)
        except _MACHINE_ERRORS:
            if not official.failures:  # Otherwise the runs so far are enough.
                raise
        if not runner.is_refuted:
            return runner
        self._has_other_inputs = True
        official.runs.clear()
        official.skipped = 0
        return (yield from self._run_scenarios(program, official))

    def _find_repeatable_failure(self, program: SeededProgram) -> Iterator[Standing]:
        """Replace runs that have failed in real time by runs that fail with the seeded clock."""
        program.has_real_time = False
        repeatable = OfficialRuns()
        if program.build().built:
            yield from self._run_scenarios(program, repeatable)
        failed = {failure.scenario for failure in repeatable.failures}
        if failed == {failure.scenario for failure in self.evidence.official.failures}:
            self.evidence.official = repeatable
            return
        program.has_real_time = True
        program.build()
        self._note(
            "Your code measures real time, so a seed may not repeat its run. Use "
            "par->getcurrtime() instead."
        )

    def _describe_differences(self, files: Files, restored: Restored) -> Iterator[str]:
        """Yield notes on why the official runs may differ from those that the student has seen."""
        failed = {failure.scenario for failure in self.evidence.official.failures}
        is_pass = not (failed or self.evidence.review.main_obstacle or self.evidence.limited)
        cause = self._current_grade.next
        if self._doubted and is_pass and not (cause and cause.kind):
            yield (
                f"With Ringscope's driver and seed {self._current_grade.seed}, "
                f"{join_words(self._doubted)} {verb(len(self._doubted), 'loses', 'lose')} "
                "points. The advice is about the run with Ringscope's driver."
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
        official = self.evidence.official
        for name, seed, run in official.failures:
            if official.is_unreliable(name) and not (run.stopped or program.has_real_time):
                if not has_passed(program.run(name, seed).section):
                    return []
                return [
                    f"A second run of {name} with seed {seed} passed. So the result depends on "
                    "more than the seed, for example on uninitialized memory."
                ]
        return []

    def _conclude(self) -> Standing:
        evidence = self.evidence
        official = evidence.official
        current_grade = self._current_grade
        limit = evidence.live_limit
        has_full_points = evidence.is_complete and not official.failures
        has_obstacle = evidence.review.errors or evidence.review.main_obstacle
        if limit and limit == current_grade.next and (has_full_points or has_obstacle):
            warnings = (*current_grade.warnings, limit)
            current_grade = replace(current_grade, next=None, scenario="", warnings=warnings)
        if official:  # The result already says why the code cannot be simulated.
            others = [warning for warning in current_grade.warnings if warning.id != REFUSED]
            current_grade = replace(current_grade, warnings=tuple(others))
        confirmation = Confirmation(
            "unconfirmed",
            done=len(official),
            total=len(official),
            notes=self._notes,
            limit=evidence.limited.limit if evidence.limited and not official.failures else None,
        )
        current_grade = replace(current_grade, confirmation=confirmation)
        assert self._live_report is not None
        [report] = with_evidence([self._live_report], self._graded, self._code, evidence)
        return with_result(with_obstacle(current_grade, evidence.review), self._graded, report)


def _measures_time(sources: NodeSources) -> bool:
    submitted = [
        text for path, text in sources.modules.items() if basename(path) in SUBMITTED_FILES
    ]
    return any(map(measures_time, submitted))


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
