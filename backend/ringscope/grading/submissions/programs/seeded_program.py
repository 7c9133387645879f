"""Build a user's C++ folder as `grade-program` does, and run it with chosen random seeds.

`seeded_clock` explains how a seed reaches the program.
"""

import hashlib
import os
import queue
import shutil
import tempfile
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from concurrent.futures import Future, ThreadPoolExecutor
from contextlib import ExitStack, suppress
from functools import partial
from pathlib import Path
from typing import Self

from ringscope.grading.submissions.logs.official_grade import load_course_scenario
from ringscope.grading.submissions.programs.batch_options import BatchOptions
from ringscope.grading.submissions.programs.crash import (
    SANITIZERS,
    CrashReport,
    SanitizedProgram,
    find_crash,
)
from ringscope.grading.submissions.programs.janitor import Janitor, remove
from ringscope.grading.submissions.programs.machine_failures import (
    NOT_STARTED,
    GraderError,
    check_disk_space,
    find_machine_problem,
)
from ringscope.grading.submissions.programs.object_cache import ObjectCache
from ringscope.grading.submissions.programs.program import (
    Build,
    ProgramRun,
    build,
    describe_exit,
    log_of,
    run_scenario,
)
from ringscope.grading.submissions.programs.run_grade import ProgramTest
from ringscope.grading.submissions.programs.sandbox import (
    CommandResult,
    Sandboxes,
    SandboxLimits,
    new_sandbox,
)
from ringscope.grading.submissions.programs.seeded_clock import SEED_VARIABLE, SeededClock
from ringscope.grading.submissions.programs.silent_errors import (
    COPY_HOOKS,
    SILENT_ERROR_OPTIONS,
    CheckedRun,
    read_run,
)
from ringscope.grading.submissions.programs.submission import Files
from ringscope.grading.submissions.programs.toolchain import with_compiler
from ringscope.grading.submissions.programs.workspace import install_scenarios, write_files
from ringscope.peers.cpp import cache
from ringscope.peers.cpp.compiler import Compiler, find_compiler
from ringscope.peers.python.loading.sources import NodeSources

#: The limits are the defaults of `grade-program`.
_OPTIONS = BatchOptions.of(kind=None, runs=1, skeleton=None, keep=None)
#: The folders of the build that the course would make, and of a faster one.
OFFICIAL_BUILD = "build"
OPTIMISED_BUILD = "optimised"
#: Flags that end a run at the overrun of a buffer, which optimisation could make harmless.
#: The compiler's wrapper script exempts the course's `Log.cpp`, which has an overrun of its own.
_GUARDING = (
    "-fstack-protector-strong -U_FORTIFY_SOURCE "
    '$(case "$*" in (*" Log.cpp"*) ;; (*) echo -D_FORTIFY_SOURCE=1 ;; esac)'
)
#: These flags make g++ optimise, but keep the usual effect of the most common undefined behaviour.
#: The sanitizer adds no checks. It lets a function end without `return`, as in the template.
_OPTIMISING = (
    "-O1 -fwrapv -fno-delete-null-pointer-checks -fno-aggressive-loop-optimizations "
    f"-fno-lifetime-dse -fsanitize=unreachable -fsanitize-undefined-trap-on-error {_GUARDING}"
)
#: The course's network clears 29 MB of counters. With huge pages, this causes few page faults,
#: which saves a quarter of a typical run of MP1. Other C libraries ignore the variable.
_HUGE_PAGES = "GLIBC_TUNABLES=glibc.malloc.hugetlb=1"
#: The exit code with which `failed_allocation.cpp` ends a program.
_NO_MEMORY_CODE = 113


def read_seconds_of_children() -> float:
    """Return the processor time of all finished child processes.

    Unlike the duration of a run, it hardly grows when the machine is busy.
    """
    times = os.times()
    return times.children_user + times.children_system


class SeededProgram:
    """A context manager that builds a copy of a C++ folder in a sandbox, and runs it with seeds.

    A problem of the machine, such as a full disk, raises `GraderError`, `IntakeError` or `OSError`.

    Args:
        files: The files of the folder, with the Makefile at the top level.
        jobs: How many commands may run at the same time.

    Attributes:
        sources: The folder with the copy. Builds and runs use further copies of it.
        has_real_time: Whether the clock of the next build follows real time. A seed then may not
            repeat its run.
        build_seconds: The processor time of the last official build.
    """

    def __init__(self, files: Files, jobs: int) -> None:
        self._files = files
        self.jobs = jobs
        self._compiler = find_compiler()
        self.has_real_time = False
        self.build_seconds = 0.0
        self._caches: dict[str, ObjectCache] = {}
        self._slots: queue.Queue[int] = queue.Queue()
        for slot in range(jobs):
            self._slots.put(slot)

    def __enter__(self) -> Self:
        with ExitStack() as cleanup:
            self._base = Path(tempfile.mkdtemp(prefix="ringscope-"))
            cleanup.callback(remove, self._base)
            check_disk_space(self._base)
            janitor = Janitor(self._base)
            cleanup.callback(janitor.close)
            self._sandboxes = Sandboxes(self._base, slots=self.jobs, janitor=janitor)
            cleanup.callback(self._sandboxes.close)
            self._clock = SeededClock(self._compiler, self._sandboxes, self._base)
            self._builder = cleanup.enter_context(ThreadPoolExecutor(1))
            self._pool = ThreadPoolExecutor(self.jobs)
            cleanup.callback(self._pool.shutdown, cancel_futures=True)
            cleanup.callback(self._sandboxes.stop)
            self.use_sources(None)
            self._cleanup = cleanup.pop_all()
        return self

    def __exit__(self, *_: object) -> None:
        self._cleanup.close()

    def use_sources(self, sources: NodeSources | None) -> None:
        """Make the next build use `sources` instead of the folder. None returns to the folder."""
        remove(self._base / "sources")
        self.sources = new_sandbox(self._base / "sources")
        if sources is None:
            write_files(self._files, self.sources)
        else:
            sources.write(self.sources)

    def build(self) -> Build:
        """Run `make clean` and `make`. Compiler errors are returned in the result, not raised."""
        seconds_before = read_seconds_of_children()
        built = self._build(self._base / OFFICIAL_BUILD, {}, self._with_clock)
        self.build_seconds = read_seconds_of_children() - seconds_before
        return built

    def start_optimised_build(self) -> Future[bool]:
        """Start the build `OPTIMISED_BUILD`. The result is whether the build has worked."""
        return self._builder.submit(self._build_optimised)

    def _build_optimised(self) -> bool:
        if not self._compiler.name.startswith("g++"):
            return False
        with suppress(GraderError, OSError):  # The official build is enough for a grade.
            source = Path(__file__).with_name("huge_pages.cpp")
            wrapper = self._clock.share_compiled([source], ["-O1", "-fPIC", "-c"], "huge_pages.o")
            compiler = self._with_clock
            compiler = compiler._replace(command=[*compiler.command, f"-Wl,--wrap=_Znwm,{wrapper}"])
            return self._build(self._base / OPTIMISED_BUILD, {}, compiler, _OPTIMISING).built
        return False

    def _build(
        self, sandbox: Path, edits: Mapping[str, str], compiler: Compiler, flags: str = ""
    ) -> Build:
        """Build the program in `sandbox`, with the texts in `edits` in place of these files."""
        objects = self._object_cache("optimised-objects" if flags else "objects", flags)
        # The course's make runs one command at a time, and a sloppy Makefile may rely on that.
        for jobs in dict.fromkeys((self.jobs, 1)):
            remove(sandbox)
            work = new_sandbox(sandbox)
            shutil.copytree(self.sources, work, dirs_exist_ok=True)
            for path, text in edits.items():
                (work / path).write_text(text, "utf-8")
            run = with_compiler(partial(self._run_command, make_jobs=jobs), compiler, flags)
            if (built := build(sandbox, run, _OPTIONS.build_limits, objects)).built:
                break
        cache.trim()
        return built

    def map[T, R](self, function: Callable[[T], R], items: Iterable[T]) -> Iterator[R]:
        """Like `map`, but with one thread for each job. `function` may run, but must not build."""
        return self._pool.map(function, items)

    def lacks_memory(self, name: str, seed: int) -> bool:
        """Repeat a run that has crashed, and return whether it reaches the limit on memory."""
        source = Path(__file__).with_name("failed_allocation.cpp")
        flags = ["-std=c++11", "-fPIC", "-shared", f"-DRINGSCOPE_EXIT_CODE={_NO_MEMORY_CODE}"]
        library = self._clock.share_compiled([source], flags, "failed_allocation.so")
        run = self.run(name, seed, variables=[f"LD_PRELOAD={library}"])
        return run.ended == describe_exit(_NO_MEMORY_CODE)

    def _save_log(self, name: str, seed: int, digest: str) -> Path | None:
        """Repeat a run, and return the path of a copy of its log in the cache.

        Returns None if the log now differs from the first one, whose hash is `digest`.
        """
        logs: list[bytes] = []

        def read_log(sandbox: Path) -> None:
            with log_of(sandbox) as log:
                logs.append(log.read())

        self.run(name, seed, on_end=read_log)
        if hashlib.sha256(logs[0]).hexdigest() != digest:
            return None
        path = cache.entry("official log", digest) / "dbg.log"
        path.write_bytes(logs[0])
        return path

    def run_edited(
        self, edits: Mapping[str, str], name: str, seeds: Iterable[int]
    ) -> Iterator[ProgramRun]:
        """Build a copy with the texts in `edits` in place of these files, and run it with `seeds`.

        Nothing is yielded if the copy does not build. The program itself does not change.
        """
        sandbox = self._base / "edited"
        if self._build(sandbox, edits, self._with_clock).built:
            for seed in seeds:
                yield self.run(name, seed, build_name=sandbox.name)

    def run_sanitized(self, name: str, seeds: Iterable[int]) -> Iterator[CheckedRun]:
        """Build a copy with sanitizers, and run the scenario `name` with `seeds`.

        Nothing is yielded if the copy does not build. This method can be called only once.
        """
        test = ProgramTest(load_course_scenario(name))
        install_scenarios(self.sources, [test.scenario])
        program = SanitizedProgram(self._base / "checked", _OPTIONS.limits, COPY_HOOKS)
        objects = self._object_cache("sanitized-objects", SANITIZERS)
        limits = _OPTIONS.build_limits
        if program.build(self.sources, self._run_command, limits, objects, self._with_clock):
            for seed in seeds:
                run = program.run(name, partial(self._run_command, seed=seed), SILENT_ERROR_OPTIONS)
                yield read_run(run, program.code, test)

    def run(
        self,
        name: str,
        seed: int,
        *,
        variables: Sequence[str] = (),
        build_name: str = OFFICIAL_BUILD,
        on_end: Callable[[Path], object] = lambda sandbox: None,
    ) -> ProgramRun:
        """Run one of the course's scenarios with the built program, and grade its log.

        `variables` are additional environment variables, as `NAME=VALUE`. `on_end` is called with
        the run's sandbox, before that is deleted.
        """
        built = self._base / build_name / "work"
        sandbox = self._base / f"{name}-{seed}"
        test = ProgramTest(load_course_scenario(name))
        # Huge pages also round up the heap, which could hide a crash that the course punishes.
        if not test.punishes_crash:
            variables = [*variables, _HUGE_PAGES]
        try:
            run = partial(self._run_command, seed=seed, variables=variables)
            result = run_scenario(test, built, sandbox, run, _OPTIONS.limits)
            on_end(sandbox)
            return result
        finally:
            remove(sandbox)

    def find_crash(self, name: str, seed: int, last_tick: int) -> CrashReport | None:
        """Find the source lines behind a crash, by repeating the run with sanitizers.

        `name` and `seed` identify the scenario and the run, which crashed at `last_tick`. Returns
        None if the sanitizers report no line of the student's code.
        """
        install_scenarios(self.sources, [load_course_scenario(name)])
        reports = find_crash(
            self.sources,
            self._base / "sanitized",
            {name: [last_tick]},
            partial(self._run_command, seed=seed),
            _OPTIONS.build_limits,
            _OPTIONS.limits,
            self._object_cache("sanitized-objects", SANITIZERS),
            self._with_clock,
        )
        return reports.get(name)

    def _object_cache(self, name: str, flags: str = "") -> ObjectCache:
        toolchain = flags, self._compiler, self._compiler.flags
        if name not in self._caches:
            self._caches[name] = ObjectCache(self._base / name, toolchain, self.map)
        return self._caches[name]

    @property
    def _with_clock(self) -> Compiler:
        return self._clock.get_compiler(has_real_time=self.has_real_time)

    def _run_command(
        self,
        command: Sequence[str],
        sandbox: Path,
        limits: SandboxLimits,
        printed: Path,
        seed: int = 0,
        make_jobs: int = 1,
        variables: Sequence[str] = (),
    ) -> CommandResult:
        seeded = ["/usr/bin/env", f"{SEED_VARIABLE}={seed}", f"MAKEFLAGS=-j{make_jobs}"]
        seeded += [*variables, *command]
        slot = self._slots.get()
        try:
            outcome = self._sandboxes.run(seeded, sandbox, limits, printed, slot)
        finally:
            self._slots.put(slot)
        check_disk_space(self._base)
        if outcome.code and not outcome.stopped and outcome.seconds < limits.cpu:
            output = printed.read_text("utf-8", "replace")
            symptom = find_machine_problem(outcome.code, output) if outcome.started else NOT_STARTED
            if symptom:
                raise GraderError(symptom)
        return outcome
