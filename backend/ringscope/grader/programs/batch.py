"""Grade many submissions concurrently, with several runs of each scenario.

The course's programs are seeded from the clock, so a single run can pass or fail by chance. For
each submission, `Batch` takes these steps:

1. If the results for the same files are cached, use those. If not, copy the files into a sandbox.
2. Build the program, or load the Python node.
3. Run the scenarios several times, and grade the log of each run.
4. If a C++ program crashed, rebuild it with sanitizers to find the line.
5. If a C++ store lost points, the student's membership code may be to blame. So grade the store
   again with the staff's membership code, if there is any.
6. Account for every submitted file. This step is never cached, as it depends on unused files.
"""

import hashlib
import queue
import shutil
import tempfile
import time
from collections import defaultdict
from collections.abc import Callable, Generator, Iterator, Mapping, Sequence
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager, suppress
from functools import partial
from pathlib import Path
from threading import Lock
from typing import NamedTuple

import msgspec
from msgspec.structs import replace

from ringscope import __version__
from ringscope.course.editions import NEWEST_EDITION, EditionName
from ringscope.course.official import Assignment
from ringscope.grader.causes import defects
from ringscope.grader.maximum import compute_maxima
from ringscope.grader.programs.crash import find_crash
from ringscope.grader.programs.file_account import FileAccount, StarterCode
from ringscope.grader.programs.janitor import Janitor
from ringscope.grader.programs.machine_failures import (
    MIN_FREE_BYTES,
    NOT_STARTED,
    DisturbedError,
    GraderError,
    check_disk_space,
    find_machine_problem,
)
from ringscope.grader.programs.node_python import install_python
from ringscope.grader.programs.object_cache import ObjectCache
from ringscope.grader.programs.own_tests import OwnTests
from ringscope.grader.programs.program import (
    Build,
    ProgramRun,
    build,
    build_node,
    describe_exit,
    last_lines,
    log_of,
    run_scenario,
)
from ringscope.grader.programs.program_grade import (
    CountedRun,
    ProgramGrade,
    ProgramResults,
    Runs,
    are_points_certain,
    summarize_submission,
)
from ringscope.grader.programs.run_grade import ProgramTest, program_tests
from ringscope.grader.programs.sandbox import (
    MEGABYTE,
    CommandResult,
    Runner,
    Sandboxes,
    SandboxLimits,
    new_sandbox,
    remove,
)
from ringscope.grader.programs.staff_files import check_assignment, check_staff_files
from ringscope.grader.programs.staff_mp1 import (
    account_for_mp1,
    better_grade,
    flag_staff_build_error,
    has_blank_mp1,
    home_of_mp1,
    read_staff_mp1,
    with_staff_mp1,
)
from ringscope.grader.programs.submissions import (
    SOLUTION,
    Files,
    Submission,
    is_whole_class,
    read_skeleton,
)
from ringscope.grader.programs.toolchain import compiler_in, has_compiled, with_compiler
from ringscope.grader.programs.unused_work import account_for_files, doubt_better_node
from ringscope.grader.programs.workspace import (
    IncompleteError,
    files_to_build,
    files_to_copy,
    install_scenarios,
    skeleton_notes,
    write_files,
)
from ringscope.intake import IntakeError, Student, is_of_the_machine
from ringscope.nodes.cpp.machine import KILLED, NO_ROOM
from ringscope.output import replace_file, writing_log
from ringscope.phrasing import blank_unprintable
from ringscope.system import missing_posix

#: The ratio of the wall-clock limit to the CPU limit, and of a build's time limits to a run's.
WALL_FACTOR, BUILD_FACTOR = 3, 10
#: The minimum limits of a build: its memory in megabytes, and its number of processes.
BUILD_MEMORY, BUILD_PROCESSES = 2048, 128
#: The disk space in megabytes for a build, and for a run in addition to its output.
BUILD_SPACE, RUN_SPACE = 1024, 64
#: After this many runs of a scenario have exceeded a limit, its remaining runs are skipped.
MAX_STOPPED = 2
#: The decoder is created at import, because msgspec crashes if two threads decode a class for the
#: first time simultaneously.
_decode_results = msgspec.json.Decoder(list[ProgramResults]).decode
_WRONG_ASSIGNMENT_REASONS: Mapping[Assignment, str] = {
    "mp1": "the assignment is MP1, but the node does not set self.members",
    "mp2": (
        "the assignment is MP2, but the node has no handler for any of the operations create, "
        "read, update and delete"
    ),
}


class BatchOptions(NamedTuple):
    """The settings for grading a batch of submissions.

    Attributes:
        kind: The assignment, or None to infer it from the files of each submission.
        runs: The number of runs of each scenario.
        skeleton: The folder with the assignment's original files, to add each student's files to.
        keep: A folder in which to save the log with the fewest points of each scenario.
        counted: Which of the runs determines the points.
        results: A folder in which to cache results, so that unchanged programs need not run again.
        logs: A folder for the logs of the runs, except custom tests and runs that exceed a limit.
        all_runs: If false, runs that cannot change the points are skipped.
        secrets: Additional files and folders to hide from the programs.
        staff_mp1: A folder or archive with the staff's membership code (MP1). A store that loses
            points is graded again with it.
    """

    kind: Assignment | None
    runs: int
    limits: SandboxLimits
    build_limits: SandboxLimits
    skeleton: Path | None = None
    keep: Path | None = None
    counted: CountedRun = "median"
    edition: EditionName = NEWEST_EDITION
    tests: OwnTests = OwnTests()
    results: Path | None = None
    logs: Path | None = None
    all_runs: bool = True
    secrets: tuple[Path, ...] = ()
    staff_mp1: Path | None = None

    @property
    def maxima(self) -> Mapping[Assignment, int]:
        """The maximum points of each assignment."""
        return compute_maxima(self.edition, self.tests)

    @classmethod
    def of(
        cls,
        kind: Assignment | None,
        runs: int,
        skeleton: Path | None,
        keep: Path | None,
        *,
        seconds: float = 30,
        memory: int = 1024,
        output: int = 64,
        processes: int = 32,
    ) -> "BatchOptions":
        """Return options with the given limits for runs, and with higher limits for builds.

        Args:
            seconds: The CPU time of a run.
            memory: The memory of each process in megabytes, or 0 for no limit.
            output: The size of each output file in megabytes.
            processes: The number of processes that may exist at the same time.
        """
        run = SandboxLimits(
            cpu=seconds,
            wall=WALL_FACTOR * seconds,
            memory=memory * MEGABYTE,
            output=output * MEGABYTE,
            space=(2 * output + RUN_SPACE) * MEGABYTE,
            processes=processes,
        )
        building = SandboxLimits(
            cpu=BUILD_FACTOR * seconds,
            wall=BUILD_FACTOR * WALL_FACTOR * seconds,
            memory=memory and max(memory, BUILD_MEMORY) * MEGABYTE,
            output=max(output, BUILD_SPACE // 4) * MEGABYTE,
            space=BUILD_SPACE * MEGABYTE,
            processes=max(processes, BUILD_PROCESSES),
        )
        return cls(kind, runs, run, building, skeleton, keep)


def log_path(logs: Path, submission: str, scenario: str, run: int) -> Path:
    """Return the path in the folder `logs` at which the log of a run is saved.

    `submission` is the name of the submission, and `run` counts from 1.
    """
    return logs / hashlib.sha256(submission.encode()).hexdigest() / f"{scenario}-{run}.log"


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
        wait: Called with a scenario's name between two of its runs, while other scenarios go on. It
            must wait for a new second, because programs take their seed from the clock.

    Attributes:
        unchanged: The names of the submissions whose cached results were used.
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
        self._submissions, self._options, self._jobs, self._wait = submissions, options, jobs, wait
        self._skeleton = read_skeleton(options.skeleton)
        self._starter = StarterCode(self._skeleton)
        self._staff_mp1 = read_staff_mp1(options.staff_mp1)
        check_assignment(options.kind, options.maxima, self._skeleton)
        self._is_class = is_whole_class(submissions)
        self._numbers: dict[Student, list[int]] = defaultdict(list)  # Indexes of `submissions`.
        for number, submission in enumerate(submissions):
            self._numbers[submission.student].append(number)
        self.unchanged: list[str] = []
        self._recalled: set[Path] = set()  # The folders of the submissions with cached results.
        self._played: set[Path] = set()  # The folders of the submissions whose programs ran.
        self._python: list[str] = []
        self._python_lock = Lock()
        self.base = Path(tempfile.mkdtemp(prefix="ringscope-"))
        private = options.skeleton, options.keep, options.results, options.logs, self.base.parent
        secrets = {*options.secrets, *filter(None, private)}
        secrets.update(submission.folder for submission in submissions)
        secrets.update([home_of_mp1(options.staff_mp1)] if options.staff_mp1 else [])
        try:
            check_disk_space(self.base)
            self._janitor = Janitor(self.base)
            self._sandboxes = Sandboxes(self.base, bubblewrap, secrets, jobs, self._janitor)
            probe = self.base / "compiler"
            self._compiler = compiler_in(probe, self._sandboxes.run, options.build_limits)
        except BaseException:
            remove(self.base)
            raise
        self.is_isolated = self._sandboxes.bubblewrap
        self._objects = ObjectCache(self.base / "objects")
        self._sanitized = ObjectCache(self.base / "sanitized")
        self._slots: queue.Queue[int] = queue.Queue()  # Each running command holds a slot.
        for slot in range(jobs):
            self._slots.put(slot)
        self._gathering = Lock()  # Held while a command waits for its slots.
        # For each submission in its second attempt, the signs that the machine disturbed it again.
        self._doubts: dict[Path, list[str]] = {}
        self._error: GraderError | None = None

    def grades(self) -> Generator[ProgramGrade, None, None]:
        """Yield the grades in the order of the submissions, each as soon as it is known.

        A Python node that solves both assignments gets two grades. If the skeleton or the staff's
        MP1 is unusable, `IntakeError` is raised before the first grade.
        """
        try:
            check_staff_files(self._submissions, self._skeleton, self._staff_mp1, self._try_files)
            with ThreadPoolExecutor(2 * self._jobs + 2) as pool:
                try:
                    coming = [pool.submit(self._grade, n) for n in range(len(self._submissions))]
                    for work, future in zip(self._submissions, coming, strict=True):
                        grades = future.result()
                        if work.is_node and self._is_class and work.home.language == "auto":
                            peers = (coming[n].result() for n in self._numbers[work.student])
                            cpp = [grade for peer in peers for grade in peer if not grade.is_node]
                            grades = [doubt_better_node(grade, cpp) for grade in grades]
                        yield from grades
                finally:
                    self._sandboxes.stop()
                    pool.shutdown(cancel_futures=True)
        finally:
            self._sandboxes.close()
            self._janitor.close()
            remove(self.base)

    def _try_files(self, files: Files, should_run: bool) -> tuple[Build, tuple[str, ...]]:
        """Build files provided by the staff, and run the program once if `should_run` is true.

        Returns the result of the build, and the last lines that the run printed.
        """
        folder, options = self.base / "staff", self._options
        write_files(files, work := new_sandbox(folder / "build"))
        folder.chmod(0o711)
        try:
            with self._runner(None) as run:
                compiling = with_compiler(run, self._compiler)
                built = build(folder / "build", compiling, options.build_limits, self._objects)
                if not (built.built and should_run):
                    return built, ()
                [test, *_] = program_tests(
                    "mp2", is_node=False, edition=options.edition, own=OwnTests()
                )
                return built, run_scenario(
                    test, work, folder / "run", run, options.limits
                ).last_lines
        finally:
            remove(folder)

    def _grade(self, number: int) -> list[ProgramGrade]:
        submission = self._submissions[number]
        submission = submission._replace(kind=self._options.kind or submission.kind)
        folder = self.base / str(number)
        grades = self._grades_of(submission, folder)
        has_store = submission.kind == "mp2" and SOLUTION["mp2"] in submission.files
        has_store &= not submission.is_node
        if self._staff_mp1 and has_store and grades[0].points < grades[0].max:
            [on_staff_mp1] = self._grades_of(with_staff_mp1(submission, self._staff_mp1), folder)
            grade = better_grade(grades[0], on_staff_mp1)
            # Without a skeleton, the student's changes to the framework may be to blame.
            is_on_staff = grade.staff_mp1 or self._skeleton
            grades = [
                flag_staff_build_error(grade, on_staff_mp1, self._staff_mp1)
                if is_on_staff
                else grade
            ]
        if folder in self._recalled and folder not in self._played:
            self.unchanged.append(submission.name)
        return [self._account_for_files(grade, submission) for grade in grades]

    def _account_for_files(self, grade: ProgramGrade, work: Submission) -> ProgramGrade:
        kind = self._options.kind
        others = [
            other._replace(kind=kind or other.kind)
            for other in (self._submissions[number] for number in self._numbers[work.student])
            if other.home is work.home and work.home.files and other.name != work.name
        ]
        return account_for_files(
            FileAccount(grade, work, others, self._starter),
            is_class=self._is_class and not work.home.is_named,
            is_kind_fixed=kind is not None,
        )

    def _grades_of(self, submission: Submission, folder: Path) -> list[ProgramGrade]:
        options = self._options
        try:
            try:
                found = self._attempt(submission, folder)
            except DisturbedError:
                self._doubts[folder] = []
                found = self._attempt(submission, folder)
        except GraderError as error:
            self._give_up(error)
        if self._error:
            raise self._error
        protections, doubts = self._sandboxes.protections(), self._doubts.get(folder, [])
        return [
            summarize_submission(
                submission, result, options.runs, options.counted, protections, "".join(doubts[:1])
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
            self._check_disk_space()
            if is_of_the_machine(error):
                raise GraderError(
                    f"grading has stopped because of a system error: {error.strerror}; free some "
                    "disk space or lower --jobs, and repeat the command"
                ) from None
            reason = doubt = f"a file cannot be read: {error.strerror}"
            self._report_disturbance(folder, doubt)
        finally:
            remove(folder)
        return [replace(self._unbuilt(submission, Build(False, reason, (), 0.0)), doubt=doubt)]

    def _report_disturbance(self, folder: Path, why: str) -> None:
        """Handle a failure that the machine may have caused for the submission in `folder`.

        In the first attempt, this raises `DisturbedError` so that the submission is graded again.
        In the second attempt, it only records the reason `why`.
        """
        if folder not in self._doubts:
            raise DisturbedError(why)
        self._doubts[folder].append(why)

    def _results(self, submission: Submission, folder: Path) -> list[ProgramResults]:
        if submission.problem:
            raise IncompleteError(submission.problem)
        if submission.is_node:
            return self._results_with(submission.files, submission, folder)
        others = (other for other in self._submissions if other.student == submission.student)
        if submission.kind is None and any(other.kind or other.is_node for other in others):
            raise IncompleteError("the folder has a Makefile, but no solution for MP1 or MP2")
        files = files_to_build(submission.files, submission.kind, self._skeleton)
        [found] = self._results_with(files, submission, folder)
        # The notes on unused files follow in `_account_for_files`, also for a failed build.
        found = replace(found, notes=skeleton_notes(submission.files, files, is_built=True))
        return [account_for_mp1(submission, files, found) if submission.kind == "mp2" else found]

    def _results_with(
        self, files: Files, submission: Submission, folder: Path
    ) -> list[ProgramResults]:
        """Return the cached results for these files, or else build and run them."""
        results = self._options.results
        stored = results / self._cache_key(submission, files) if results else None
        if stored and not self._options.keep:
            with suppress(OSError, msgspec.DecodeError):
                found = _decode_results(stored.read_bytes())
                if all(
                    self._may_skip(result.runs, result.skipped)
                    for result in found
                    if result.skipped
                ):
                    self._recalled.add(folder)
                    return found
        work = new_sandbox(folder / "build")
        folder.chmod(0o711)
        write_files(files, work)
        if submission.is_node:
            found = self._try_node(submission, folder)
        else:
            found = [self._try_program(submission, files, folder)]
        if any(result.runs for result in found):
            self._played.add(folder)
        # Failed builds are not cached. They may succeed once the machine is fixed, and trying again
        # is cheap.
        is_certain = all(result.build.built for result in found) and not self._doubts.get(folder)
        if stored and is_certain and not self._sandboxes.stopped:
            with suppress(FileNotFoundError, PermissionError):
                replace_file(stored, msgspec.json.encode(found))
        return found

    def _cache_key(self, submission: Submission, files: Files) -> str:
        """Return the cache key: a hash of the files, options and tools that affect the results."""
        options = self._options
        rules = __version__, options.runs, options.limits, options.edition, options.tests
        compiler = None if submission.is_node else self._compiler
        tools = compiler and (compiler, compiler.flags)
        inputs = rules, tools, submission.student[:2], submission.kind
        digest = hashlib.sha256(repr(inputs).encode())
        # Two nodes may have the same files, so the name of the main file is hashed too.
        if submission.is_node and len(submission.files) > 1:
            digest.update(next(iter(submission.files)).encode(errors="surrogateescape"))
        for path in sorted(files_to_copy(files), key=Path):
            with files[path].open() as file:
                content = file.read()
            digest.update(repr((Path(path), len(content))).encode())
            digest.update(content)
        return digest.hexdigest()

    def _try_program(self, submission: Submission, files: Files, folder: Path) -> ProgramResults:
        options = self._options
        with self._runner(folder) as run:
            compiling = with_compiler(run, self._compiler)
            built = build(folder / "build", compiling, options.build_limits, self._objects)
        if self._compiler and has_compiled(folder / "build"):
            built = built._replace(compiler=self._compiler.name)
        if not built.built:
            return self._unbuilt(submission, built)
        (runs, skipped), crashes = self._run_tests(submission, folder), {}
        scenarios = (test.scenario for test in self._tests(submission) if test.own is None)
        crashed = [
            scenario for scenario in scenarios if any(run.crashed for run in runs[scenario.name])
        ]
        if crashed and not (submission.kind == "mp2" and has_blank_mp1(files)):
            write_files(files, sources := new_sandbox(folder / "sources"))
            install_scenarios(sources, crashed)
            limits = options.build_limits, options.limits
            names = {
                scenario.name: [run.last_tick for run in runs[scenario.name] if run.crashed]
                for scenario in crashed
            }
            with self._runner(None) as run:
                sites = find_crash(
                    sources,
                    folder / "sanitized",
                    names,
                    run,
                    *limits,
                    self._sanitized,
                    self._compiler,
                    submission.lent,
                )
            crashes = {name: site.text for name, site in sites.items()}
        return ProgramResults(submission.kind, built, runs, crashes, skipped=skipped)

    def _try_node(self, submission: Submission, folder: Path) -> list[ProgramResults]:
        with self._python_lock:
            try:
                self._python = self._python or install_python(self.base / "python", self._sandboxes)
            except OSError as error:
                self._check_disk_space()
                why = error.strerror or str(error)[:200]
                raise GraderError(f"Python cannot be copied for the sandbox: {why}") from None
        with self._runner(folder) as run:
            command = [*self._python, next(iter(submission.files))]
            built, kinds = build_node(command, folder / "build", run, self._options.limits)
            if not built.built:
                self._check_python(folder / "python", run)
        if built.built and submission.kind and submission.kind not in kinds:
            # Otherwise the student would get the points of the built-in protocol.
            built = Build(False, _WRONG_ASSIGNMENT_REASONS[submission.kind], (), built.seconds)
        if not built.built:
            return [self._unbuilt(submission, built)]
        variants = [submission._replace(kind=kind) for kind in kinds]
        variants = [submission] if submission.kind else [*filter(self._tests, variants)] or variants
        tried = ((variant.kind, *self._run_tests(variant, folder)) for variant in variants)
        return [ProgramResults(kind, built, runs, skipped=skipped) for kind, runs, skipped in tried]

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
        maxima, kind = self._options.maxima, submission.kind
        kind = kind if kind and maxima[kind] else None
        max_points = maxima[kind] if kind else max(maxima.values())
        return ProgramResults(kind, built, unbuilt=checks, max=max_points)

    def _tests(self, submission: Submission) -> list[ProgramTest]:
        options = self._options
        return program_tests(submission.kind, submission.is_node, options.edition, options.tests)

    def _run_tests(self, submission: Submission, folder: Path) -> tuple[Runs, int]:
        """Run each of the submission's scenarios repeatedly, and return (runs, skipped rounds).

        Rounds may be skipped once they cannot change the points, or if grading is cancelled.
        """
        tests, left = self._tests(submission), self._options.runs
        if not tests:
            raise IncompleteError("the course has no test for this kind of program")
        runs = {test.scenario.name: list[ProgramRun]() for test in tests}
        with ThreadPoolExecutor(min(len(tests), 4 * self._jobs)) as pool:
            while True:
                list(pool.map(partial(self._run_again, submission, folder), tests, runs.values()))
                left -= 1
                if not left or self._sandboxes.stopped or self._may_skip(runs, left):
                    return runs, left

    def _may_skip(self, runs: Runs, left: int) -> bool:
        planned, counted = self._options.runs, self._options.counted
        is_allowed = not self._options.all_runs
        return is_allowed and are_points_certain(runs, planned - left, planned, counted)

    def _run_again(
        self, submission: Submission, folder: Path, test: ProgramTest, done: list[ProgramRun]
    ) -> None:
        """Run a scenario once more, and append the result to `done`, the list of its earlier runs.

        The run is skipped if `MAX_STOPPED` earlier runs were stopped for exceeding a limit.
        """
        if sum(earlier.stopped for earlier in done) >= MAX_STOPPED:
            return
        options, name, number = self._options, test.scenario.name, len(done) + 1
        main = next(iter(submission.files), "")
        node = [*self._python, main, str(number)] if submission.is_node else []
        if done and not node:
            self._wait(name)
        sandbox = folder / f"{name}-{number}"
        try:
            with self._runner(folder) as run:
                work = folder / "build" / "work"
                result = run_scenario(test, work, sandbox, run, options.limits, node)
            worst = min((earlier.section.total for earlier in done), default=float("inf"))
            if options.keep is not None and result.section.total < worst:
                with writing_log(kept := options.keep / submission.name / f"{name}.log"):
                    _save_log(sandbox, kept)
            if options.logs is not None and test.own is None and not result.stopped:
                _save_log(sandbox, log_path(options.logs, submission.name, name, number))
        finally:
            remove(sandbox)
        done.append(result)

    @contextmanager
    def _runner(self, folder: Path | None) -> Iterator[Runner]:
        """Wait until one more command may run, and yield a function that runs sandboxed commands.

        `folder` is the submission's folder, or None if the commands do not affect its points. If
        the submission is being graded a second time, this waits until nothing else is running.
        """
        with self._gathering:
            slots = [self._slots.get() for _ in range(self._jobs if folder in self._doubts else 1)]
        try:
            yield partial(self._run, folder, slots[0])
        finally:
            for slot in slots:
                self._slots.put(slot)

    def _run(
        self,
        folder: Path | None,
        slot: int,
        command: Sequence[str],
        sandbox: Path,
        limits: SandboxLimits,
        printed: Path,
    ) -> CommandResult:
        """Run a command in a sandbox, and check whether the machine may have made it fail.

        Raises `DisturbedError` to request a second attempt, or `GraderError` to stop grading.
        """
        outcome = self._sandboxes.run(command, sandbox, limits, printed, slot)
        self._check_disk_space()
        if folder is None or outcome.stopped or not outcome.code:
            return outcome
        output, is_retry = printed.read_text("utf-8", "replace"), folder in self._doubts
        why = find_machine_problem(outcome.code, output) if outcome.started else NOT_STARTED
        # A compiler deletes its partial output, so the disk may no longer look full. Check that
        # there is space for the whole command.
        if why == NO_ROOM:
            self._check_disk_space(limits.space)
        if why == NOT_STARTED and is_retry:
            raise GraderError(f"the sandbox does not start any more: {blank_unprintable(output)}")
        if why and not (why == KILLED and is_retry and outcome.seconds >= limits.cpu):
            self._report_disturbance(folder, why)
        return outcome

    def _check_disk_space(self, needed: int = MIN_FREE_BYTES) -> None:
        try:
            check_disk_space(self.base, needed)
        except GraderError as error:
            self._give_up(error)  # Stop all commands now, because their logs may be truncated too.
            raise

    def _give_up(self, error: GraderError) -> None:
        self._error = self._error or error
        self._sandboxes.stop()


def _save_log(sandbox: Path, path: Path) -> None:
    path.parent.mkdir(parents=True, exist_ok=True)
    with log_of(sandbox) as log, open(path, "wb") as kept:
        shutil.copyfileobj(log, kept)
