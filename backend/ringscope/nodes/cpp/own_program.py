"""A solution with its own `Application`, `EmulNet` and `Log`, and without Ringscope's driver.

It is the program that `make` would build.  But no command of the Makefile is run, and the cache
keeps the objects, so a save costs only the files that have changed.
"""

import os
import signal
import subprocess
from collections.abc import Mapping
from contextlib import suppress
from pathlib import Path
from posixpath import basename
from typing import NamedTuple

from ringscope.nodes.cpp import cache
from ringscope.nodes.cpp.build import DRIVER, include_flags
from ringscope.nodes.cpp.compiler import find_compiler
from ringscope.nodes.cpp.folder import REPLACED, included, read_solution, units_of
from ringscope.nodes.cpp.jobs import Job, run_jobs
from ringscope.nodes.loading.sources import NodeSources
from ringscope.nodes.scratch import ScratchFolder

OWN_UNITS = tuple(f"{stem}.cpp" for stem in REPLACED)
#: Seconds of processor time for a run; that of a solution takes a few tenths.
MAX_SECONDS = 2
#: A program that sleeps or waits uses none of them.
_MAX_WALL_SECONDS = 20
#: Files have up to 32 MB, and memory is 1 GB, as with `grade-program`.
_LIMITS = "-c 0", f"-S -t {MAX_SECONDS}", f"-H -t {MAX_SECONDS + 1}", "-f 65536", "-v 1048576"
_LIMITED = "".join(f"ulimit {one} 2>/dev/null; " for one in _LIMITS) + 'exec "$@"'
#: The exit codes of a shell whose `exec` has failed.
_NOT_STARTED = 126, 127


class OwnRun(NamedTuple):
    """The dbg.log of a run, and whether it has crashed as the course's tester sees it."""

    log: bytes
    has_crashed: bool


def read_program(path: Path) -> NodeSources | None:
    """Return the solution with `OWN_UNITS`; None if it lacks one.  Raises `ScenarioError`."""
    sources = read_solution(path, set(), OWN_UNITS)
    return sources if {*map(basename, sources.modules)}.issuperset(OWN_UNITS) else None


def build_program(sources: NodeSources, flags: Mapping[str, list[str]]) -> Path:
    """Return the program; raises `CompilerError` and `OSError`.

    flags: by unit, those of the live peers.
    """
    compiler, texts = find_compiler(), sources.modules

    def compiling(unit: str | Path, read: object, *words: str) -> Job:
        words = *words, *compiler.flags, "-c"
        return Job(cache.entry(compiler, words, read) / "own.o", [*compiler.command, *words, unit])

    clock = [(DRIVER / name).read_bytes() for name in ("clock.cpp", "system.h")]
    objects = [compiling(DRIVER / "clock.cpp", clock)]
    for unit in units_of(sources):
        read = unit, sorted((one, texts[one]) for one in included(unit, texts, texts.__getitem__))
        own = flags.get(unit) or flags[sources.main]
        objects.append(compiling(unit, read, *own, *include_flags(sources)))
    made = [one.made for one in objects]
    program = Job(cache.entry(made) / "Application", [*compiler.command, *made, "-pthread"])
    if cache.note_on(program.made) is None:
        with ScratchFolder() as folder:
            sources.write(folder)
            run_jobs(objects, folder)
            run_jobs([program], folder)
        cache.trim()
    return program.made


def run_program(program: Path, conf: bytes, seed: int) -> OwnRun | None:
    """Play the scenario `conf`; return None if a limit ends that.  Raises `OSError`."""
    null = subprocess.DEVNULL
    with ScratchFolder() as folder:
        (folder / "course.conf").write_bytes(conf)
        process = subprocess.Popen(
            ["/bin/sh", "-c", _LIMITED, "sh", program, "course.conf"],
            cwd=folder, env={**os.environ, "RINGSCOPE_SEED": str(seed)},
            stdin=null, stdout=null, stderr=null, start_new_session=True,
        )  # fmt: skip
        try:
            with suppress(subprocess.TimeoutExpired):
                process.wait(_MAX_WALL_SECONDS)
        finally:
            with suppress(ProcessLookupError, PermissionError):
                os.killpg(process.pid, signal.SIGKILL)  # with any that it has started
            code = process.wait()
        if code in _NOT_STARTED:
            raise OSError("it cannot be started")
        if -code in (signal.SIGXCPU, signal.SIGXFSZ, signal.SIGKILL):  # at one of its limits
            return None
        log = folder / "dbg.log"
        return OwnRun(log.read_bytes() if log.is_file() else b"", not 0 <= code <= 128)
