"""Give a C++ program a chosen random seed, although the course's `Application` takes the time.

`SeededClock` links the program with `driver/clock.cpp`, whose clocks, `std::random_device` and
process id depend only on the seed. `with_seed` passes the seed to a run. Both `grade-program` and
the official runs of `grade` work in this way.
"""

import re
import shutil
import tempfile
from collections.abc import Sequence
from functools import partial
from pathlib import Path
from threading import Lock

from ringscope.grading.submissions.programs.machine_failures import GraderError
from ringscope.grading.submissions.programs.sandbox import (
    CommandResult,
    Runner,
    Sandboxes,
    SandboxLimits,
)
from ringscope.peers.cpp import cache
from ringscope.peers.cpp.build import DRIVER
from ringscope.peers.cpp.compiler import Compiler
from ringscope.peers.cpp.jobs import CompilerError, Job, run_jobs
from ringscope.peers.cpp.text import without_comments

SEED_VARIABLE = "RINGSCOPE_SEED"
#: The name of the clock's object file, which the linker's errors mention.
CLOCK_OBJECT = "clock.o"
_READS_CLOCK = re.compile(r"\b(?:time|clock|gettimeofday|clock_gettime|now)\s*\(")
_SEEDS_GENERATOR = re.compile(r"srand|[sS]eed|mt19937|_engine")


class SeededClock:
    """Compiles Ringscope's own C++ files into the folder `base`, for the programs in `sandboxes`.

    This class is thread-safe. Its methods raise `GraderError` if the compiler fails.
    """

    def __init__(self, compiler: Compiler, sandboxes: Sandboxes, base: Path) -> None:
        self._compiler = compiler
        self._sandboxes = sandboxes
        self._base = base
        self._objects: dict[bool, Path] = {}
        self._lock = Lock()

    def get_compiler(self, *, has_real_time: bool = False) -> Compiler:
        """Return the compiler, with an argument that links the clock into each program.

        With `has_real_time`, the clock follows real time. A seed then may not repeat its run.
        """
        with self._lock:
            if has_real_time not in self._objects:
                macros = ["-DRINGSCOPE_REAL_TIME"] if has_real_time else []
                sources = DRIVER / "clock.cpp", DRIVER / "system.h"
                flags = ["-std=c++11", "-fPIC", *macros, "-c"]
                self._objects[has_real_time] = self.share_compiled(sources, flags, CLOCK_OBJECT)
        # Compilers pass a `-Wl` argument on only when they link.
        clock = f"-Wl,{self._objects[has_real_time]}"
        return self._compiler._replace(command=[*self._compiler.command, clock])

    def share_compiled(self, sources: Sequence[Path], flags: Sequence[str], name: str) -> Path:
        """Compile the first of `sources` into the file `name`, and return its path in the sandbox.

        The other `sources` are the headers that the first one includes.
        """
        texts = [source.read_bytes() for source in sources]
        command: list[str | Path] = [*self._compiler.command, *flags, sources[0]]
        job = Job(cache.entry(self._compiler, texts, flags) / name, command)
        try:
            run_jobs([job], self._base)
        except CompilerError:
            file = sources[0].name
            raise GraderError(f"the compiler cannot build Ringscope's file {file}") from None
        folder = Path(tempfile.mkdtemp(prefix="compiled-", dir=self._base))
        folder.chmod(0o755)
        Path(shutil.copy(job.made, folder)).chmod(0o444)
        return self._sandboxes.share(folder) / job.made.name


def with_seed(run: Runner, seed: int) -> Runner:
    """Wrap `run` so that its commands get `seed`, and the same addresses and hashes each time.

    A program that is not linked with the clock can read the seed from `SEED_VARIABLE`.
    """
    variables = [
        f"{SEED_VARIABLE}={seed}",
        "RINGSCOPE_FIXED_ADDRESSES=1",
        f"PYTHONHASHSEED={seed % 2**32}",
    ]
    return partial(_run_with_variables, run, variables)


def _run_with_variables(
    run: Runner,
    variables: Sequence[str],
    command: Sequence[str],
    sandbox: Path,
    limits: SandboxLimits,
    printed: Path,
) -> CommandResult:
    return run(["/usr/bin/env", *variables, *command], sandbox, limits, printed)


def reads_seed(program: Path) -> bool:
    """Return whether the regular file `program` has the clock, or reads the seed by itself."""
    return SEED_VARIABLE.encode() in program.read_bytes()


def measures_time(source: str) -> bool:
    """Return whether the C++ text `source` seems to read a clock for more than a random seed.

    Its points may then depend on how long a tick takes, which the seeded clock cannot imitate.
    """
    for statement in without_comments(source).split(";"):
        if _READS_CLOCK.search(statement) and not _SEEDS_GENERATOR.search(statement):
            return True
    return False
