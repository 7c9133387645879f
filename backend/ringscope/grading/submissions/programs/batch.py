"""Grade many submissions concurrently, with several runs of each scenario.

The course's programs make random choices, so a single run can pass or fail by chance. Every
submission gets the same seeds. For each submission, `Batch` takes these steps:

1. Add the skeleton, or else restore the course's framework. If the results for these files are
   cached, or another submission has the same files, use those results.
2. Build the program with a seeded clock, or load the Python node. If the course's framework cannot
   run one of the staff's tests, also link the C++ with Ringscope's driver.
3. Run the scenarios several times, and grade the log of each run.
4. If a C++ program crashed, rebuild it with sanitizers to find the line.
5. If a C++ store lost points, the student's membership code may be to blame. So grade the store
   again with the staff's membership code, if there is any.
6. Account for every submitted file. This step is never cached, as it depends on unused files.
"""

import shlex
import tempfile
import time
from collections import defaultdict
from collections.abc import Callable, Generator, Mapping, Sequence
from concurrent.futures import Future, ThreadPoolExecutor
from contextlib import suppress
from functools import partial
from pathlib import Path
from threading import Lock
from typing import NamedTuple

from msgspec.structs import replace

from ringscope.checking.course.official import Assignment
from ringscope.grading.advice import defects
from ringscope.grading.submissions.programs.batch_options import BatchOptions
from ringscope.grading.submissions.programs.crash import find_crash
from ringscope.grading.submissions.programs.discovery import is_whole_class, read_skeleton
from ringscope.grading.submissions.programs.file_account import FileAccount, StarterCode
from ringscope.grading.submissions.programs.janitor import Janitor, remove
from ringscope.grading.submissions.programs.live_driver import write_solution
from ringscope.grading.submissions.programs.machine_failures import (
    DisturbedError,
    GraderError,
    check_disk_space,
)
from ringscope.grading.submissions.programs.node_main import CPP_NODE
from ringscope.grading.submissions.programs.node_python import install_python
from ringscope.grading.submissions.programs.object_cache import ObjectCache
from ringscope.grading.submissions.programs.own_test_trial import check_tests_apply
from ringscope.grading.submissions.programs.own_tests import OwnTests
from ringscope.grading.submissions.programs.program import (
    PROGRAM,
    Build,
    ProgramRun,
    build,
    build_node,
    build_with_driver,
    describe_exit,
    last_lines,
    run_scenario,
)
from ringscope.grading.submissions.programs.program_grade import (
    ProgramGrade,
    ProgramResults,
    Runs,
    are_points_certain,
    list_totals,
    summarize_submission,
)
from ringscope.grading.submissions.programs.restored_framework import (
    UnrestorableError,
    restore_folder,
)
from ringscope.grading.submissions.programs.result_cache import (
    compute_cache_key,
    compute_work_key,
    read_results,
    save_results,
)
from ringscope.grading.submissions.programs.run_grade import ProgramTest, program_tests
from ringscope.grading.submissions.programs.sandbox import (
    CommandResult,
    Runner,
    Sandboxes,
    SandboxLimits,
    new_sandbox,
)
from ringscope.grading.submissions.programs.saved_logs import SavedLogs
from ringscope.grading.submissions.programs.seeded_clock import (
    CLOCK_OBJECT,
    SEED_VARIABLE,
    SeededClock,
    measures_time,
    reads_seed,
    with_seed,
)
from ringscope.grading.submissions.programs.staff_files import check_assignment, check_staff_files
from ringscope.grading.submissions.programs.staff_mp1 import (
    account_for_mp1,
    better_grade,
    flag_staff_build_error,
    has_blank_mp1,
    home_of_mp1,
    read_staff_mp1,
    with_staff_mp1,
)
from ringscope.grading.submissions.programs.submission import SOLUTION, Files, Submission
from ringscope.grading.submissions.programs.supervisor import Supervisor
from ringscope.grading.submissions.programs.toolchain import (
    compiler_in,
    has_compiled,
    with_compiler,
)
from ringscope.grading.submissions.programs.unused_work import account_for_files, doubt_better_node
from ringscope.grading.submissions.programs.workspace import (
    IncompleteError,
    files_to_build,
    install_scenarios,
    skeleton_notes,
    source_text,
    write_files,
)
from ringscope.peers.cpp.compiler import Compiler
from ringscope.peers.cpp.hand_in import SUBMITTED_FILES
from ringscope.simulation.scenario import Scenario
from ringscope.support.intake.files import IntakeError, is_of_the_machine
from ringscope.support.intake.trees import Student
from ringscope.support.phrasing import blank_unprintable
from ringscope.support.system import missing_posix
from ringscope.support.system.disposable import is_machine_disposable

#: After this many runs of a scenario have exceeded a limit, its remaining runs are skipped.
MAX_STOPPED = 2
_WRONG_ASSIGNMENT_REASONS: Mapping[Assignment, str] = {
    "mp1": "the assignment is MP1, but the node does not set self.members",
    "mp2": (
        "the assignment is MP2, but the node has no handler for any of the operations create, "
        "read, update and delete"
    ),
}
#: Code that measures time is graded with the real clock if that earns more in this many rounds.
_REAL_TIME_ROUNDS = 3
_REAL_TIME_NOTE = (
    "The code measures real time, and earns more points with the real clock than with the seeded "
    "one. So it is graded with the real clock, and another grading may give other points. Use "
    "par->getcurrtime() instead."
)


class _Runnable(NamedTuple):
    """A submission that is built in `folder`.

    Attributes:
        driver_problem: Why C++ cannot run the tests that need Ringscope's driver, or "".
        is_seeded: Whether the program takes its seed from Ringscope.
        is_trial: Whether the runs do not count for the grade, so that no log is saved.
    """

    submission: Submission
    folder: Path
    driver_problem: str = ""
    is_seeded: bool = True
    is_trial: bool = False


def wait_for_next_second(scenario: str) -> None:
    """Sleep until the next second begins, so that a program seeded from the clock gets a new seed.

    This sleeps an extra 20 ms, because the system's coarse clock may lag behind its precise one.
    `scenario` is not used.
    """
    now = time.time()
    time.sleep(int(now) + 1.02 - now)


class Batch:
    """Builds, runs and grades submissions, with at most `jobs` commands running at a time.

    If a command may have failed because of the machine, its submission is graded once more, with no
    other command running. If the machine cannot continue, `GraderError` is raised, and no grade
    that could be affected is kept.

    Args:
        bubblewrap: Whether to isolate programs with bubblewrap. None means to use it if it works.
        wait: Called with a scenario's name between two runs of a program that takes no seed from
            Ringscope. It must wait for a new second, because the seed may come from the clock.

    Attributes:
        unchanged: The names of the submissions whose cached results were used.

    Raises:
        GraderError: The submissions are a class, and bubblewrap does not work. Staff can allow this
            by saying that the machine is disposable.
    """

    def __init__(
        self,
        submissions: Sequence[Submission],
        options: BatchOptions,
        jobs: int,
        bubblewrap: bool | None = None,
        wait: Callable[[str], None] = wait_for_next_second,
    ) -> None:
        if refusal := missing_posix("grading programs"):
            raise GraderError(refusal)
        self._submissions = submissions
        self._options = options
        self._jobs = jobs
        self._wait = wait
        self._logs = SavedLogs(options.keep, options.logs)
        self._skeleton = read_skeleton(options.skeleton)
        self._starter = StarterCode(self._skeleton)
        self._staff_mp1 = read_staff_mp1(options.staff_mp1)
        check_assignment(options.kind, options.maxima, self._skeleton)
        check_tests_apply(submissions, options)
        self._is_class = is_whole_class(submissions)
        self._numbers: dict[Student, list[int]] = defaultdict(list)  # Indexes of `submissions`.
        for number, submission in enumerate(submissions):
            self._numbers[submission.student].append(number)
        self.unchanged: list[str] = []
        self.cache_files: set[Path] = set()  # The cached results that were read or written.
        self._recalled: set[Path] = set()  # The folders of the submissions with cached results.
        self._folders_run: set[Path] = set()  # The folders of the submissions whose programs ran.
        # For each key of equal work, its lock, and its first results with their submission's name.
        self._work_locks: dict[str, Lock] = {}
        self._shared: dict[str, tuple[str, list[ProgramResults]]] = {}
        self._restored_files: dict[str, set[str]] = {}  # By the name of the submission.
        self._python: list[str] = []
        self._python_lock = Lock()
        self.base = Path(tempfile.mkdtemp(prefix="ringscope-"))
        secrets = self._list_secrets()
        try:
            check_disk_space(self.base)
            self._janitor = Janitor(self.base)
            self._sandboxes = Sandboxes(self.base, bubblewrap, secrets, jobs, self._janitor)
            self._check_isolation()
            probe = self.base / "compiler"
            self._compiler = compiler_in(probe, self._sandboxes.run, options.build_limits)
        except BaseException:
            remove(self.base)
            raise
        self._clock = None
        if self._compiler:
            self._clock = SeededClock(self._compiler, self._sandboxes, self.base)
        self._objects = ObjectCache(self.base / "objects")
        self._sanitized = ObjectCache(self.base / "sanitized")
        self._supervisor = Supervisor(self._sandboxes, self.base, jobs)

    def _check_isolation(self) -> None:
        """Raise `GraderError` if other people's programs could reach the network or other files."""
        if self._sandboxes.bubblewrap:
            return
        network = self._sandboxes.protections()["network"]
        if self._options.needs_isolation:
            raise GraderError(
                f"this server runs programs only in the bubblewrap sandbox, but the network is "
                f"{network}; install bubblewrap on the server's machine"
            )
        if self._is_class and not is_machine_disposable():
            raise GraderError(
                "the programs of a class need the bubblewrap sandbox, or they can read and change "
                f"your files. The network is {network}. Install bubblewrap. If this machine holds "
                "nothing that you need, such as a new container, pass --disposable-machine."
            )

    def _list_secrets(self) -> set[Path]:
        """Return the files and folders to hide from the programs."""
        options = self._options
        private = [options.skeleton, options.keep, options.results, options.logs, self.base.parent]
        secrets = {*options.secrets, *filter(None, private)}
        secrets.update(submission.folder for submission in self._submissions)
        if options.staff_mp1:
            secrets.add(home_of_mp1(options.staff_mp1))
        return secrets

    def grades(self) -> Generator[ProgramGrade]:
        """Yield the grades in the order of the submissions, each as soon as it is known.

        A Python node that solves both assignments gets two grades. If the skeleton or the staff's
        MP1 is unusable, `IntakeError` is raised before the first grade.
        """
        try:
            check_staff_files(self._submissions, self._skeleton, self._staff_mp1, self._try_files)
            with ThreadPoolExecutor(2 * self._jobs + 2) as pool:
                try:
                    coming = [pool.submit(self._grade, n) for n in range(len(self._submissions))]
                    for number in range(len(coming)):
                        yield from self._wait_for_grades(number, coming)
                finally:
                    self._sandboxes.stop()
                    pool.shutdown(cancel_futures=True)
        finally:
            self._sandboxes.close()
            self._janitor.close()
            remove(self.base)

    def _wait_for_grades(
        self, number: int, coming: Sequence[Future[list[ProgramGrade]]]
    ) -> list[ProgramGrade]:
        """Return the grades of a submission. A node is compared with the student's C++ programs."""
        work = self._submissions[number]
        grades = coming[number].result()
        if not (work.is_node and self._is_class and work.home.language == "auto"):
            return grades
        programs = []
        for other in self._numbers[work.student]:
            programs += [grade for grade in coming[other].result() if not grade.is_node]
        return [doubt_better_node(grade, programs) for grade in grades]

    def _try_files(self, files: Files, should_run: bool) -> tuple[Build, tuple[str, ...]]:
        """Build files provided by the staff, and run the program once if `should_run` is true.

        Returns the result of the build, and the last lines that the run printed.
        """
        options = self._options
        folder = self.base / "staff"
        work = new_sandbox(folder / "build")
        write_files(files, work)
        folder.chmod(0o711)
        try:
            with self._supervisor.runner(None) as run:
                compiling = with_compiler(run, self._compiler)
                built = build(folder / "build", compiling, options.build_limits, self._objects)
                if not (built.built and should_run):
                    return built, ()
                tests = program_tests("mp2", is_node=False, edition=options.edition, own=OwnTests())
                result = run_scenario(tests[0], work, folder / "run", run, options.limits)
                return built, result.last_lines
        finally:
            remove(folder)

    def _grade(self, number: int) -> list[ProgramGrade]:
        submission = self._submissions[number]
        submission = submission._replace(kind=self._options.kind or submission.kind)
        folder = self.base / str(number)
        grades = self._grades_of(submission, folder)
        if self._staff_mp1 and _is_cpp_store(submission) and grades[0].points < grades[0].max:
            grades = [self._retry_with_staff_mp1(submission, grades[0], folder)]
        if folder in self._recalled and folder not in self._folders_run:
            self.unchanged.append(submission.name)
        return [self._account_for_files(grade, submission) for grade in grades]

    def _retry_with_staff_mp1(
        self, store: Submission, as_submitted: ProgramGrade, folder: Path
    ) -> ProgramGrade:
        [on_staff_mp1] = self._grades_of(with_staff_mp1(store, self._staff_mp1), folder)
        grade = better_grade(as_submitted, on_staff_mp1)
        # Without a skeleton, the student's changes to the framework may be to blame.
        if grade.staff_mp1 or self._skeleton:
            return flag_staff_build_error(grade, on_staff_mp1, self._staff_mp1)
        return grade

    def _account_for_files(self, grade: ProgramGrade, work: Submission) -> ProgramGrade:
        kind = self._options.kind
        others = []
        for number in self._numbers[work.student]:
            other = self._submissions[number]
            is_in_same_folder = other.home is work.home and work.home.files
            if is_in_same_folder and other.name != work.name:
                others.append(other._replace(kind=kind or other.kind))
        return account_for_files(
            FileAccount(
                grade, work, others, self._starter, self._restored_files.get(work.name, ())
            ),
            is_class=self._is_class and not work.home.is_named,
            is_kind_fixed=kind is not None,
        )

    def _grades_of(self, submission: Submission, folder: Path) -> list[ProgramGrade]:
        options = self._options
        try:
            try:
                found = self._attempt(submission, folder)
            except DisturbedError:
                self._supervisor.begin_second_attempt(folder)
                found = self._attempt(submission, folder)
        except GraderError as error:
            self._supervisor.give_up(error)
        if self._supervisor.error:
            raise self._supervisor.error
        protections = self._sandboxes.protections()
        doubt = self._supervisor.find_doubt(folder)
        return [
            summarize_submission(
                submission, result, options.runs, options.counted, protections, doubt
            )
            for result in found
        ]

    def _attempt(self, submission: Submission, folder: Path) -> list[ProgramResults]:
        """Build and run a submission once. Unreadable files give a result without points.

        Raises:
            DisturbedError: This is the first attempt, and the machine may have caused a failure.
            GraderError: The machine cannot continue grading.
        """
        try:
            return self._results(submission, folder)
        except IntakeError as error:
            reason = blank_unprintable(str(error))
            doubt = "" if isinstance(error, IncompleteError) else reason
        except OSError as error:
            self._supervisor.check_disk_space()
            if is_of_the_machine(error):
                raise GraderError(
                    f"grading has stopped because of a system error: {error.strerror}; free some "
                    "disk space or lower --jobs, and repeat the command"
                ) from None
            reason = doubt = f"a file cannot be read: {error.strerror}"
            self._supervisor.report_disturbance(folder, doubt)
        finally:
            remove(folder)
        return [replace(self._unbuilt(submission, Build(False, reason, (), 0.0)), doubt=doubt)]

    def _results(self, submission: Submission, folder: Path) -> list[ProgramResults]:
        if submission.problem:
            raise IncompleteError(submission.problem)
        if submission.is_node:
            return self._results_with(submission.files, submission, folder)
        others = (other for other in self._submissions if other.student == submission.student)
        if submission.kind is None and any(other.kind or other.is_node for other in others):
            raise IncompleteError("the folder has a Makefile, but no solution for MP1 or MP2")
        files = files_to_build(submission.files, submission.kind, self._skeleton)
        if self._skeleton:
            [found] = self._results_with(files, submission, folder)
        else:
            found = self._results_without_skeleton(files, submission, folder)
        # The notes on unused files follow in `_account_for_files`, also for a failed build.
        found = replace(found, notes=[*skeleton_notes(submission.files, files), *found.notes])
        return [account_for_mp1(submission, files, found) if submission.kind == "mp2" else found]

    def _results_without_skeleton(
        self, own: Files, submission: Submission, folder: Path
    ) -> ProgramResults:
        """Return the results with the restored framework, or else those of the folder `own`."""
        assert submission.kind is not None
        is_for_staff = self._is_class or submission.home.is_named
        # Ringscope's driver replaces the files that write the log.
        is_simulated = all(test.needs_simulation for test in self._tests(submission))
        allows_own = is_simulated or not is_for_staff
        restored = restore_folder(own, submission.kind, allows_own_framework=allows_own)
        [found] = self._results_with(restored.files if restored else own, submission, folder)
        if restored is None:
            return found
        # The course may accept whole folders, or the folder may have lost a file of the course.
        if not found.build.built and self._build_again(own, folder, self._compiler).built:
            error = found.build.error or found.build.reason
            raise UnrestorableError(f"the solution builds only with the changed files ({error})")
        edited = {edit.file for edit in restored.undone}
        self._restored_files[submission.name] = {
            name for name in edited if restored.files.get(name, own[name]) is not own[name]
        }
        return replace(found, notes=[*restored.notes, *found.notes])

    def _results_with(
        self, files: Files, submission: Submission, folder: Path
    ) -> list[ProgramResults]:
        """Return the cached results for these files, or else build and run them."""
        options = self._options
        stored = None
        if options.results:
            stored = options.results / compute_cache_key(submission, files, options, self._compiler)
            self.cache_files.add(stored)
        if stored and not options.keep:
            cached = read_results(stored)
            if cached is not None and all(map(self._has_enough_runs, cached)):
                self._recalled.add(folder)
                return cached
        found = self._run_once(files, submission, folder)
        if any(result.runs for result in found):
            self._folders_run.add(folder)
        # Failed builds are not cached. They may succeed once the machine is fixed, and trying again
        # is cheap.
        is_built = all(result.build.built and not result.doubt for result in found)
        if stored and is_built and not self._is_disturbed(folder):
            save_results(stored, found)
        return found

    def _is_disturbed(self, folder: Path) -> bool:
        return bool(self._supervisor.find_doubt(folder)) or self._sandboxes.stopped

    def _run_once(self, files: Files, submission: Submission, folder: Path) -> list[ProgramResults]:
        """Build and run `files`, unless another submission of this batch has the same files.

        So equal work earns equal points, even if no seed repeats its runs.
        """
        key = compute_work_key(submission, files)
        with self._work_locks.setdefault(key, Lock()):
            if key in self._shared:
                owner, found = self._shared[key]
                for result in found:
                    self._logs.copy(owner, submission.name, result.runs)
                return found
            work = new_sandbox(folder / "build")
            folder.chmod(0o711)
            write_files(files, work)
            if submission.is_node:
                found = self._try_node(submission, folder)
            else:
                found = [self._try_program(submission, files, folder)]
            if not self._is_disturbed(folder):
                self._shared[key] = submission.name, found
            return found

    def _has_enough_runs(self, cached: ProgramResults) -> bool:
        return not cached.skipped or self._may_skip(cached.runs, cached.skipped)

    def _try_program(self, submission: Submission, files: Files, folder: Path) -> ProgramResults:
        compiler = self._compiler
        if self._clock:
            with suppress(GraderError):  # Some C libraries lack a header that the clock needs.
                compiler = self._clock.get_compiler()
        built = self._build(folder, compiler)
        # A program cannot have our clock if it defines `time` itself, or is linked statically.
        if not built.built and any(CLOCK_OBJECT in line for line in built.last_lines):
            compiler = self._compiler
            built = self._build_again(files, folder, compiler)
        if not built.built:
            return self._unbuilt(submission, built)
        doubt = self._link_with_driver(submission, files, folder)
        is_seeded = reads_seed(folder / "build" / "work" / PROGRAM)
        program = _Runnable(submission, folder, doubt, is_seeded)
        runs, skipped = self._run_tests(program, self._options.runs)
        notes = []
        if real_time := self._find_better_clock(program, files, runs, skipped):
            compiler = real_time
            runs, skipped = self._run_tests(program, self._options.runs)
            notes.append(_REAL_TIME_NOTE)
        crashes = self._locate_crashes(submission, files, runs, folder, compiler)
        return ProgramResults(
            submission.kind,
            built,
            runs,
            crashes,
            notes=notes,
            skipped=skipped,
            doubt=doubt,
            is_unseeded=not is_seeded,
        )

    def _build(self, folder: Path, compiler: Compiler | None) -> Build:
        with self._supervisor.runner(folder) as run:
            compiling = with_compiler(run, compiler)
            built = build(folder / "build", compiling, self._options.build_limits, self._objects)
        if self._compiler and has_compiled(folder / "build"):
            return built._replace(compiler=self._compiler.name)
        return built

    def _build_again(self, files: Files, folder: Path, compiler: Compiler | None) -> Build:
        remove(folder / "build")
        write_files(files, new_sandbox(folder / "build"))
        folder.chmod(0o711)
        return self._build(folder, compiler)

    def _find_better_clock(
        self, program: _Runnable, files: Files, seeded: Runs, skipped: int
    ) -> Compiler | None:
        """If the `seeded` runs have lost points for lack of real time, build with the real clock.

        Returns the compiler of that build, or None if the seeded runs count.
        """
        best = max(list_totals(seeded, self._options.runs - skipped))
        full_marks = sum(done[0].section.max for done in seeded.values())
        if self._clock is None or not program.is_seeded or best >= full_marks:
            return None
        sources = [source_text(files[name]) for name in SUBMITTED_FILES if name in files]
        if not any(map(measures_time, sources)):
            return None
        compiler = self._clock.get_compiler(has_real_time=True)
        if not self._build_again(files, program.folder, compiler).built:
            return None
        # One lucky run is not enough, or code that only takes random numbers from the clock would
        # get other points in each grading.
        for _ in range(_REAL_TIME_ROUNDS):
            trial, _ = self._run_tests(program._replace(is_trial=True), 1)
            if list_totals(trial, 1)[0] <= best:
                return None
        return compiler

    def _link_with_driver(self, submission: Submission, files: Files, folder: Path) -> str:
        """Build C++ with Ringscope's driver if a test needs it. Return why that failed, or ""."""
        if not any(test.needs_simulation for test in self._tests(submission)):
            return ""
        assert submission.kind is not None
        self._install_python()
        sandbox = folder / "driver"
        write_solution(files, submission.kind, submission.lent, new_sandbox(sandbox))
        compiler = shlex.join(self._compiler.command) if self._compiler else ""
        command = ["/usr/bin/env", f"CXX={compiler}", *self._python, CPP_NODE]
        with self._supervisor.runner(folder) as run:
            linked = build_with_driver(command, sandbox, run, self._options.build_limits)
            if linked.built:
                return ""
            self._check_python(folder / "python", run)
        problem = "the code does not build with Ringscope's driver, which the staff's tests need"
        # The compiler's message may quote the staff's MP1.
        return problem if submission.lent else f"{problem} ({linked.error or linked.reason})"

    def _locate_crashes(
        self,
        submission: Submission,
        files: Files,
        runs: Runs,
        folder: Path,
        compiler: Compiler | None,
    ) -> dict[str, str]:
        """Describe the line at which the program crashes, for each of the course's scenarios."""
        crashed: list[Scenario] = []
        last_ticks = {}
        seeds = {}  # The seed of the first run that crashed, by the scenario's path.
        for test in self._tests(submission):
            name = test.scenario.name
            ticks = [run.last_tick for run in runs[name] if run.crashed]
            if ticks and test.own is None:
                crashed.append(test.scenario)
                last_ticks[name] = ticks
                number = [run.crashed for run in runs[name]].index(True) + 1
                seeds[f"testcases/{name}.conf"] = test.get_seed(number, self._options.seed)
        if not crashed or (submission.kind == "mp2" and has_blank_mp1(files)):
            return {}
        sources = new_sandbox(folder / "sources")
        write_files(files, sources)
        install_scenarios(sources, crashed)
        with self._supervisor.runner(None) as run:
            sites = find_crash(
                sources,
                folder / "sanitized",
                last_ticks,
                partial(_run_with_seed_of_scenario, run, seeds),
                self._options.build_limits,
                self._options.limits,
                self._sanitized,
                compiler,
                submission.lent,
            )
        return {name: site.text for name, site in sites.items()}

    def _try_node(self, submission: Submission, folder: Path) -> list[ProgramResults]:
        self._install_python()
        with self._supervisor.runner(folder) as run:
            command = [*self._python, next(iter(submission.files))]
            built, kinds = build_node(command, folder / "build", run, self._options.limits)
            if not built.built:
                self._check_python(folder / "python", run)
        if built.built and submission.kind and submission.kind not in kinds:
            # Otherwise the student would get the points of the built-in protocol.
            built = Build(False, _WRONG_ASSIGNMENT_REASONS[submission.kind], (), built.seconds)
        if not built.built:
            return [self._unbuilt(submission, built)]
        results = []
        for variant in self._list_variants(submission, kinds):
            runs, skipped = self._run_tests(_Runnable(variant, folder), self._options.runs)
            results.append(ProgramResults(variant.kind, built, runs, skipped=skipped))
        return results

    def _list_variants(self, node: Submission, solved: Sequence[Assignment]) -> list[Submission]:
        """Return the node once for each of the `solved` assignments that it is graded for."""
        if node.kind:
            return [node]
        variants = [node._replace(kind=kind) for kind in solved]
        with_tests = [variant for variant in variants if self._tests(variant)]
        return with_tests or variants

    def _install_python(self) -> None:
        with self._python_lock:
            if self._python:
                return
            try:
                self._python = install_python(self.base / "python", self._sandboxes)
            except OSError as error:
                self._supervisor.check_disk_space()
                why = error.strerror or str(error)[:200]
                raise GraderError(f"Python cannot be copied for the sandbox: {why}") from None

    def _check_python(self, sandbox: Path, run: Runner) -> None:
        """Raise `GraderError` if Python itself, without any student code, fails in the sandbox."""
        new_sandbox(sandbox)
        printed = sandbox.with_suffix(".txt")
        outcome = run(self._python, sandbox, self._options.limits, printed)
        if outcome.code and not self._sandboxes.stopped:
            message = "".join(last_lines(printed)[-1:]) or describe_exit(outcome.code)
            raise GraderError(
                f"Python does not start in the sandbox ({message}); raise the sandbox's limits"
            )

    def _unbuilt(self, submission: Submission, built: Build) -> ProgramResults:
        why = defects.A_PROGRAM, "the program was not built", [built.error or built.reason]
        sections = [test.without_points(*why) for test in self._tests(submission)]
        checks = [check for section in sections for check in section.checks]
        # A solution for an assignment without tests earns nothing, like any unrelated files.
        maxima = self._options.maxima
        kind = submission.kind if submission.kind and maxima[submission.kind] else None
        max_points = maxima[kind] if kind else max(maxima.values())
        return ProgramResults(kind, built, unbuilt=checks, max=max_points)

    def _tests(self, submission: Submission) -> list[ProgramTest]:
        options = self._options
        return program_tests(submission.kind, submission.is_node, options.edition, options.tests)

    def _run_tests(self, program: _Runnable, rounds: int) -> tuple[Runs, int]:
        """Run each of the program's scenarios `rounds` times, and return (runs, skipped rounds).

        Rounds may be skipped once they cannot change the points, or if grading is cancelled.
        """
        tests = self._tests(program.submission)
        left = rounds
        if not tests:
            raise IncompleteError("the course has no test for this kind of program")
        runs = {test.scenario.name: list[ProgramRun]() for test in tests}
        run_again = partial(self._run_again, program)
        with ThreadPoolExecutor(min(len(tests), 4 * self._jobs)) as pool:
            while True:
                list(pool.map(run_again, tests, runs.values()))
                left -= 1
                if not left or self._sandboxes.stopped or self._may_skip(runs, left):
                    return runs, left

    def _may_skip(self, runs: Runs, left: int) -> bool:
        planned = self._options.runs
        counted = self._options.counted
        is_allowed = not self._options.all_runs
        return is_allowed and are_points_certain(runs, planned - left, planned, counted)

    def _run_again(self, program: _Runnable, test: ProgramTest, done: list[ProgramRun]) -> None:
        """Run a scenario once more, and append the result to `done`, the list of its earlier runs.

        The run is skipped if `MAX_STOPPED` earlier runs were stopped for exceeding a limit.
        """
        if sum(earlier.stopped for earlier in done) >= MAX_STOPPED:
            return
        submission, folder, driver_problem, is_seeded, is_trial = program
        if driver_problem and test.needs_simulation:
            section = test.without_points(defects.A_PROGRAM, driver_problem)
            done.append(ProgramRun("not built", False, 0.0, section, "", ()))
            return
        options = self._options
        name = test.scenario.name
        number = len(done) + 1
        work = folder / "build" / "work"
        seed = test.get_seed(number, options.seed)
        node = []
        if submission.is_node:
            node = [*self._python, next(iter(submission.files)), str(seed)]
        elif test.needs_simulation:
            work = folder / "driver" / "work"
            node = [*self._python, CPP_NODE, str(seed)]
        elif done and not is_seeded:
            self._wait(name)
        sandbox = folder / f"{name}-{number}"
        try:
            with self._supervisor.runner(folder) as run:
                result = run_scenario(
                    test, work, sandbox, with_seed(run, seed), options.limits, node
                )
            done.append(result)
            if not is_trial:
                self._logs.add(submission.name, test, sandbox, done)
        finally:
            remove(sandbox)


def _run_with_seed_of_scenario(
    run: Runner,
    seeds: Mapping[str, int],
    command: Sequence[str],
    sandbox: Path,
    limits: SandboxLimits,
    printed: Path,
) -> CommandResult:
    """Run `command`. If it names a scenario that is in `seeds`, it gets this seed."""
    variables = [f"{SEED_VARIABLE}={seeds[word]}" for word in command if word in seeds]
    return run(["/usr/bin/env", *variables, *command], sandbox, limits, printed)


def _is_cpp_store(submission: Submission) -> bool:
    has_store = submission.kind == "mp2" and SOLUTION["mp2"] in submission.files
    return has_store and not submission.is_node
