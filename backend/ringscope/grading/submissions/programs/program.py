"""Builds a submission's program as the course's graders do, runs it, and grades its log."""

import hashlib
import os
import re
import signal
import stat
import time
from collections.abc import Sequence
from contextlib import suppress
from io import BufferedReader, BytesIO
from pathlib import Path
from typing import NamedTuple

import msgspec

from ringscope.checking.course.official import TESTS, Assignment
from ringscope.checking.course.report import Section
from ringscope.grading.advice import defects
from ringscope.grading.submissions.programs.full_network import blame_full_network, find_full_tick
from ringscope.grading.submissions.programs.object_cache import ObjectCache
from ringscope.grading.submissions.programs.run_grade import ProgramTest
from ringscope.grading.submissions.programs.sandbox import (
    CommandResult,
    Runner,
    SandboxLimits,
    new_sandbox,
)
from ringscope.grading.submissions.programs.workspace import copy_tree, install_scenarios
from ringscope.peers.cpp.compiler_warnings import find_warnings
from ringscope.support.phrasing import blank_unprintable

#: The name of the executable that the course's Makefile builds, and its name in the C edition.
PROGRAM = "Application"
_PROGRAM_IN_C = "app"
#: Files left over from builds and runs on the student's machine. They are deleted before the build.
_STALE = (PROGRAM, _PROGRAM_IN_C, "*.o", "dbg.log", "stats.log", "msgcount.log")

#: A time, in seconds since 1970, that is older than any source file.
_LONG_AGO = 10**9
#: An object file, a library or a program has a zero byte within this many bytes.
_HEAD_BYTES = 4096

#: The endings of files that are not copied into the sandbox of a run.
_NOT_COPIED = (".o", ".a", ".d", ".cpp", ".cc", ".h", ".hpp", ".pdf")
#: How many lines of a program's output are shown, and how many characters of each line.
_LINES = 15
_CHARACTERS = 300
#: Matches an error of the compiler, the linker or make. Lines that begin with a space only quote
#: the source.
_ERROR = re.compile(
    r"(?! )(?!.*\bwarning: ).*(\berror(\[\w+])?: |undefined reference|multiple definition"
    r"|cannot find -l|: No such file or directory|: (command )?not found|\*\*\* (?!\[))"
)
#: The pattern for the tick of a log line, and how many bytes at the end of a log are searched for
#: the last tick.
_TICK = re.compile(rb"(?m)^ (?:\S+ )?\[(\d{1,9})\]")
_TAIL_BYTES = 1 << 16
#: A command prefix that discards standard output as the course's scripts do, so that printing does
#: not slow a program down.
_QUIET = ("/bin/sh", "-c", 'exec "$@" >/dev/null', "sh")


# --- Building -------------------------------------------------------------------------------------


class Build(NamedTuple):
    """The result of building a submission.

    Attributes:
        reason: Why the build failed, or "" if it succeeded.
        last_lines: For a failed build, some lines of output, starting at the first error. If no
            error is recognised, these are the last lines.
        error: The first error in the output, or "".
        compiler: The name of the C++ compiler, or "" if none was used.
        warnings: The compiler warnings that are always shown to the student.
        slips: The warnings about likely typing mistakes, which are shown only if points are lost.
    """

    built: bool
    reason: str
    last_lines: tuple[str, ...]
    seconds: float
    error: str = ""
    compiler: str = ""
    warnings: tuple[str, ...] = ()
    slips: tuple[str, ...] = ()


def build(
    sandbox: Path, run: Runner, limits: SandboxLimits, objects: ObjectCache | None = None
) -> Build:
    """Run `make clean` and then `make` in the `work` folder of `sandbox`.

    A failed build is described in the result, and raises no exception.
    """
    work = sandbox / "work"
    printed = sandbox.with_suffix(".txt")
    _discard_earlier_builds(work)
    began = time.monotonic()
    output = ""
    names = [path.name for path in work.iterdir()]
    for target in ["clean"], []:
        if objects and not target:
            output = objects.supply(sandbox, run, limits)
        outcome = run(["/usr/bin/env", "make", *target], sandbox, limits, printed)
        if outcome.stopped:
            break
    with suppress(OSError):
        if not (work / PROGRAM).exists():
            (work / _PROGRAM_IN_C).rename(work / PROGRAM)
    result = _build_result(_failure(outcome, work / PROGRAM), printed, time.monotonic() - began)
    output += "\n".join(_lines(printed))
    warnings, slips = find_warnings(output, names)
    return result._replace(warnings=_format_warnings(warnings), slips=_format_warnings(slips))


def _discard_earlier_builds(work: Path) -> None:
    """Make sure that `make` builds the sources in `work`, whatever was built there before.

    The copy has lost the files' times, and `make clean` may miss a folder such as `obj`. Binary
    files are made old instead of deleted, because a library may come without its sources.
    """
    for pattern in _STALE:
        for stale in work.glob(pattern):
            with suppress(OSError):
                stale.unlink()
    for folder, _, names in os.walk(work):
        for name in names:
            path = Path(folder, name)
            with suppress(OSError):
                # The compiler uses a precompiled header however old it is.
                if path.suffix in (".gch", ".pch"):
                    path.unlink()
                elif _is_binary(path):
                    os.utime(path, (_LONG_AGO, _LONG_AGO))


def _is_binary(path: Path) -> bool:
    if not stat.S_ISREG(path.lstat().st_mode):
        return False
    with path.open("rb") as file:
        return b"\0" in file.read(_HEAD_BYTES)


def _format_warnings(warnings: Sequence[object]) -> tuple[str, ...]:
    return tuple(blank_unprintable(str(warning)) for warning in warnings[:_LINES])


def build_node(
    command: Sequence[str], sandbox: Path, run: Runner, limits: SandboxLimits
) -> tuple[Build, list[Assignment]]:
    """Run `command` to load a Python node in a sandbox.

    Returns the result as a `Build`, and the assignments that the node solves.
    """
    printed = sandbox.with_suffix(".txt")
    outcome = run([*_QUIET, *command], sandbox, limits, printed)
    with log_of(sandbox) as log:
        written = log.read(_CHARACTERS)
    kinds = [kind for kind in TESTS if kind.encode() in written]
    stopped = _stop_reason(outcome, limits, 0)
    reason = ""
    if stopped:
        reason = _describe_exceeded_limit(stopped, limits)
    elif outcome.code:
        reason = "the node cannot be loaded"
    elif not kinds:
        reason = "the node does not set self.members, and has no handler for any client operation"
    built = _build_result(reason, printed, outcome.seconds)
    # Reports show `error` instead of `reason`. The error alone does not say which limit was
    # exceeded, so we append the reason.
    if stopped and built.error:
        built = built._replace(error=f"{built.error}; {reason}")
    return built, kinds


def build_with_driver(
    command: Sequence[str], sandbox: Path, run: Runner, limits: SandboxLimits
) -> Build:
    """Run `command` to link a C++ solution with Ringscope's driver in a sandbox."""
    printed = sandbox.with_suffix(".txt")
    outcome = run([*_QUIET, *command], sandbox, limits, printed)
    reason = ""
    if stopped := _stop_reason(outcome, limits, 0):
        reason = _describe_exceeded_limit(stopped, limits)
    elif outcome.code:
        reason = f"the build ended with {describe_exit(outcome.code)}"
    return _build_result(reason, printed, outcome.seconds)


def _build_result(reason: str, printed: Path, seconds: float) -> Build:
    if not reason:
        return Build(built=True, reason="", last_lines=(), seconds=seconds)
    lines = _lines(printed)
    for first, line in enumerate(lines):
        if _ERROR.match(line):
            return Build(False, reason, lines[first : first + _LINES], seconds, line)
    return Build(False, reason, lines[-_LINES:], seconds)


def _failure(outcome: CommandResult, program: Path) -> str:
    if outcome.stopped == "interrupted":
        return "make was stopped, because the grading was interrupted"
    if outcome.stopped:
        return f"make was stopped: too much {outcome.stopped}"
    if outcome.code < 0:
        return f"make was ended by signal {-outcome.code}"
    if outcome.code > 0:
        return f"make failed with exit code {outcome.code}"
    with suppress(OSError):
        if stat.S_ISREG(program.lstat().st_mode):
            return ""
    return f"make did not create a file called {PROGRAM}"


# --- Running --------------------------------------------------------------------------------------


class ProgramRun(NamedTuple):
    """The result of running a student's program once in one scenario.

    Attributes:
        ended: How the program ended, such as "exit code 0", "SIGSEGV" or "stopped: time".
        stopped: Whether the program exceeded a limit. If so, it gets no points.
        section: The graded checks.
        digest: A hash of the log, or "" if the log is missing or empty.
        last_lines: The last lines of the program's standard error.
        crashed: Whether it ended by a signal or an exit code above 128, as in the course's tester.
        last_tick: The last tick in the log, or -1 if there is none.
        ended_well: Whether the program exited by itself with code 0.
        full_tick: If points were lost, the tick in which the course's network became full, if any.
    """

    ended: str
    stopped: bool
    seconds: float
    section: Section
    digest: str
    last_lines: tuple[str, ...]
    crashed: bool = False
    last_tick: int = -1
    ended_well: bool = False
    full_tick: int | None = None


def run_scenario(
    test: ProgramTest,
    built: Path,
    sandbox: Path,
    run: Runner,
    limits: SandboxLimits,
    program: Sequence[str] = (),
) -> ProgramRun:
    """Run the program from the folder `built` in the new folder `sandbox`, and grade its log.

    `program` replaces the command `./Application`. The path of the scenario is appended to it.
    Raises `IntakeError` or `OSError` if the files cannot be copied into the sandbox.
    """
    work = new_sandbox(sandbox)
    printed = sandbox.with_suffix(".txt")
    copy_tree(built, work, (*_NOT_COPIED, "dbg.log"))
    install_scenarios(work, [test.scenario])
    command = [*(program or [f"./{PROGRAM}"]), f"testcases/{test.scenario.name}.conf"]
    if test.own and test.scenario.expectations:
        command.append(msgspec.json.encode(test.own.recovery).decode())
    outcome = run([*_QUIET, *command], sandbox, limits, printed)
    output = last_lines(printed)
    printed.unlink(missing_ok=True)
    full_tick = None
    with log_of(sandbox) as log:
        digest = hashlib.file_digest(log, "sha256").hexdigest()
        size = log.tell()
        tick = last_tick(log)
        log.seek(0)
        stopped = _stop_reason(outcome, limits, size)
        ended = f"stopped: {stopped}" if stopped else describe_exit(outcome.code, output)
        crashed = not stopped and not 0 <= outcome.code <= 128
        # If the simulator has not ended normally, the student's code may have written the results.
        if test.scenario.expectations and outcome.code and not stopped:
            crashed = True
        is_log_missing = isinstance(log, BytesIO)
        if stopped:
            section = test.without_points(
                defects.WITHIN_LIMITS, _describe_exceeded_limit(stopped, limits)
            )
        elif crashed and test.punishes_crash:
            words = [f"Its last output was: {' '.join(output[-2:])}"] if output else []
            seen = f"the program crashed ({ended})"
            section = test.without_points(defects.NO_CRASH, seen, words)
        elif is_log_missing and test.punishes_crash:
            section = test.without_points(
                defects.A_LOG, f"the program did not write dbg.log ({ended})"
            )
        else:
            section = test.grade(log)
            if section.total < section.max and test.own is None:
                with log_of(sandbox, "msgcount.log") as counts:
                    full_tick = find_full_tick(counts)
    if full_tick is not None:
        section = _with_full_network(section, test, sandbox, full_tick)
    return ProgramRun(
        ended=ended,
        stopped=bool(stopped),
        seconds=outcome.seconds,
        section=section,
        digest=digest if size else "",
        last_lines=output,
        crashed=crashed,
        last_tick=tick,
        ended_well=not (stopped or outcome.code),
        full_tick=full_tick,
    )


def _with_full_network(
    section: Section, test: ProgramTest, sandbox: Path, full_tick: int
) -> Section:
    with log_of(sandbox) as log:
        text = log.read()
    later = (line.start() for line in _TICK.finditer(text) if int(line[1]) >= full_tick)
    before = test.grade(BytesIO(text[: next(later, len(text))]))
    return blame_full_network(section, before, full_tick)


def _describe_exceeded_limit(limit: str, limits: SandboxLimits) -> str:
    if limit == "interrupted":
        return "the run was stopped because the grading was interrupted"
    if limit == "output":
        return (
            "the run was stopped because it wrote too much to files (the limit is "
            f"{limits.output >> 20} MB per file)"
        )
    return (
        f"the run was stopped after {limits.cpu:g} s of processor time or {limits.wall:g} s of "
        "total time (it may have an endless loop)"
    )


def log_of(sandbox: Path, name: str = "dbg.log") -> BufferedReader | BytesIO:
    """Open the log `name` that a program wrote in `sandbox`.

    If the log is missing, or is a symlink, pipe or device, an empty `BytesIO` is returned.
    """
    with suppress(OSError):
        flags = os.O_RDONLY | os.O_NOFOLLOW | os.O_NONBLOCK
        file = os.open(sandbox / "work" / name, flags)
        if stat.S_ISREG(os.fstat(file).st_mode):
            return os.fdopen(file, "rb")
        os.close(file)
    return BytesIO()


def last_tick(log: BufferedReader | BytesIO) -> int:
    """Return the last tick that a log states, or -1 if there is none near the end of the file."""
    log.seek(max(0, log.seek(0, os.SEEK_END) - _TAIL_BYTES))
    ticks = _TICK.findall(log.read())
    return int(ticks[-1]) if ticks else -1


def describe_exit(code: int, output: tuple[str, ...] = ()) -> str:
    """Describe how a program ended, such as "exit code 1", "SIGSEGV" or "out of memory".

    A negative `code` is a signal. `output` has the last lines that the program printed.
    """
    if code >= 0:
        return f"exit code {code}"
    if any("bad_alloc" in line for line in output):
        return "out of memory"
    with suppress(ValueError):
        return signal.Signals(-code).name
    return f"signal {-code}"


def _stop_reason(outcome: CommandResult, limits: SandboxLimits, logged: int) -> str:
    """Return why the program was stopped ("time", "output" or "interrupted"), or "" if it was not.

    `logged` is the size of the program's log in bytes.
    """
    if outcome.stopped:
        return outcome.stopped
    killed = outcome.code == -signal.SIGKILL and outcome.seconds >= limits.cpu
    if outcome.code == -signal.SIGXCPU or killed:
        return "time"
    if outcome.code == -signal.SIGXFSZ or logged >= limits.output:
        return "output"
    return ""


def last_lines(printed: Path) -> tuple[str, ...]:
    """Return the last lines of a program's output, each cut to a readable length."""
    return _lines(printed)[-_LINES:]


def _lines(printed: Path) -> tuple[str, ...]:
    with suppress(OSError):
        lines = printed.read_bytes().decode(errors="replace").split("\n")
        return tuple(blank_unprintable(line[:_CHARACTERS]) for line in lines if line.strip())
    return ()
