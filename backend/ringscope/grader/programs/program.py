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

from ringscope.course.official import TESTS, Assignment
from ringscope.course.report import Section
from ringscope.grader.causes import defects
from ringscope.grader.programs.full_network import blame_full_network, find_full_tick
from ringscope.grader.programs.object_cache import ObjectCache
from ringscope.grader.programs.run_grade import ProgramTest
from ringscope.grader.programs.sandbox import CommandResult, Runner, SandboxLimits, new_sandbox
from ringscope.grader.programs.workspace import copy_tree, install_scenarios
from ringscope.nodes.cpp.compiler_warnings import slips_in, warnings_in
from ringscope.phrasing import blank_unprintable

#: The name of the program that the course's Makefile builds, and its name in the edition in C.
PROGRAM, _PROGRAM_IN_C = "Application", "app"
#: Files of earlier builds and runs on the student's machine; they are deleted before the build.
_STALE = (PROGRAM, _PROGRAM_IN_C, "*.o", "dbg.log", "stats.log", "msgcount.log")

#: Endings of files that are not copied for a run.
_WITHOUT = (".o", ".a", ".d", ".cpp", ".cc", ".h", ".hpp", ".pdf")
#: The shown part of a program's output: lines, and characters of each.
_LINES, _CHARACTERS = 15, 300
#: An error of compiler, linker or make.  Lines that quote the source begin with a blank.
_ERROR = re.compile(
    r"(?! )(?!.*\bwarning: ).*(\berror(\[\w+])?: |undefined reference|multiple definition"
    r"|cannot find -l|: No such file or directory|: (command )?not found|\*\*\* (?!\[))"
)
#: The tick of a line of the log, and the bytes at its end in which the last one is sought.
_TICK, _TAIL = re.compile(rb"(?m)^ (?:\S+ )?\[(\d{1,9})\]"), 1 << 16
#: The course's scripts throw standard output away, so it costs no time either.
_QUIET = ("/bin/sh", "-c", 'exec "$@" >/dev/null', "sh")


# --- building -------------------------------------------------------------------------------------


class Build(NamedTuple):
    """The result of a build.  Without a program: the reason, and lines of the output.

    last_lines: from the first `error` on; the last ones if no error is recognised.
    compiler: the name of the compiler of C++, if one was used.  warnings: those that matter.
    slips: the warnings that matter only if points are lost.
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
    """Build the submission in `work` of a sandbox with its Makefile: `make clean`, then `make`.

    Errors are part of the result.
    """
    work, printed = sandbox / "work", sandbox.with_suffix(".txt")
    for pattern in _STALE:
        for stale in work.glob(pattern):
            with suppress(OSError):
                stale.unlink()
    began, said = time.monotonic(), ""
    names = [one.name for one in work.iterdir()]
    for target in ["clean"], []:
        if objects and not target:
            said = objects.supply(sandbox, run, limits)
        outcome = run(["/usr/bin/env", "make", *target], sandbox, limits, printed)
        if outcome.stopped:
            break
    with suppress(OSError):
        if not (work / PROGRAM).exists():
            (work / _PROGRAM_IN_C).rename(work / PROGRAM)
    result = _build_result(_failure(outcome, work / PROGRAM), printed, time.monotonic() - began)
    said += "\n".join(_lines(printed))
    warnings, slips = (
        tuple(blank_unprintable(str(one)) for one in find(said, names)[:_LINES])
        for find in (warnings_in, slips_in)
    )
    return result._replace(warnings=warnings, slips=slips)


def build_node(
    command: Sequence[str], sandbox: Path, run: Runner, limits: SandboxLimits
) -> tuple[Build, list[Assignment]]:
    """Load a node with `command`; return the result, and the assignments that it solves."""
    printed = sandbox.with_suffix(".txt")
    outcome = run([*_QUIET, *command], sandbox, limits, printed)
    with log_of(sandbox) as log:
        written = log.read(_CHARACTERS)
    kinds = [kind for kind in TESTS if kind.encode() in written]
    reason = "" if kinds else "the node neither sets self.members nor handles an operation"
    if stopped := _stopped(outcome, limits, 0):
        reason = _excess(stopped, limits)
    elif outcome.code:
        reason = "the node cannot be loaded"
    built = _build_result(reason, printed, outcome.seconds)
    # Reports show the error in place of the reason, and the line alone does not name the limit.
    return built._replace(
        error=f"{built.error}; {reason}"
    ) if stopped and built.error else built, kinds


def _build_result(reason: str, printed: Path, seconds: float) -> Build:
    if not reason:
        return Build(True, "", (), seconds)
    lines = _lines(printed)
    for first, line in enumerate(lines):
        if _ERROR.match(line):
            return Build(False, reason, lines[first : first + _LINES], seconds, line)
    return Build(False, reason, lines[-_LINES:], seconds)


def _failure(outcome: CommandResult, program: Path) -> str:
    if outcome.stopped:
        return f"make was stopped: too much {outcome.stopped}"
    if outcome.code < 0:
        return f"make was ended by signal {-outcome.code}"
    if outcome.code > 0:
        return f"make failed with exit code {outcome.code}"
    with suppress(OSError):
        if stat.S_ISREG(program.lstat().st_mode):
            return ""
    return f"make left no file called {PROGRAM}"


# --- running --------------------------------------------------------------------------------------


class ProgramRun(NamedTuple):
    """The result of one run.

    ended: in words, such as "exit code 0", "SIGSEGV" or "stopped: time".
    stopped: whether it exceeded a limit; then it has no points.
    digest: hash of the log, "" if there is none.
    last_lines: of its standard error.
    crashed: as the course's tester sees it: by a signal, or with an exit code above 128.
    last_tick: of its log, -1 if that has none.
    ended_well: by itself, and with exit code 0.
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


def run_scenario(
    test: ProgramTest,
    built: Path,
    sandbox: Path,
    run: Runner,
    limits: SandboxLimits,
    program: Sequence[str] = (),
) -> ProgramRun:
    """Run the program in `built` once, in the new folder `sandbox`.

    program: the command that takes the scenario, if it is not the course's.
    Raises `IntakeError` or `OSError` if it cannot be started.
    """
    work, printed = new_sandbox(sandbox), sandbox.with_suffix(".txt")
    copy_tree(built, work, (*_WITHOUT, "dbg.log"))
    install_scenarios(work, [test.scenario])
    command = [*(program or [f"./{PROGRAM}"]), f"testcases/{test.scenario.name}.conf"]
    if test.demands:
        command.append(msgspec.json.encode(test.demands).decode())
    outcome = run([*_QUIET, *command], sandbox, limits, printed)
    output = last_lines(printed)
    printed.unlink(missing_ok=True)
    with log_of(sandbox) as log:
        digest = hashlib.file_digest(log, "sha256").hexdigest()
        size, tick = log.tell(), last_tick(log)
        log.seek(0)
        stopped = _stopped(outcome, limits, size)
        ended = f"stopped: {stopped}" if stopped else describe_exit(outcome.code, output)
        crashed = not stopped and not 0 <= outcome.code <= 128
        if stopped:
            section = test.without_points(defects.WITHIN_LIMITS, _excess(stopped, limits))
        elif crashed and test.punishes_crash:
            words = [f"Its last words were: {' '.join(output[-2:])}"] if output else []
            seen = f"the program crashed ({ended})"
            section = test.without_points(defects.NO_CRASH, seen, words)
        elif isinstance(log, BytesIO) and test.punishes_crash:
            section = test.without_points(defects.A_LOG, f"the program left no dbg.log ({ended})")
        else:
            section = test.grade(log)
            if section.total < section.max and test.own is None:
                section = _with_full_network(section, test, sandbox)
    return ProgramRun(
        ended, bool(stopped), outcome.seconds, section, digest if size else "", output, crashed,
        tick, ended_well=not (stopped or outcome.code),
    )  # fmt: skip


def _with_full_network(section: Section, test: ProgramTest, sandbox: Path) -> Section:
    with log_of(sandbox, "msgcount.log") as counts:
        full_tick = find_full_tick(counts)
    if full_tick is None:
        return section
    with log_of(sandbox) as log:
        text = log.read()
    later = (line.start() for line in _TICK.finditer(text) if int(line[1]) >= full_tick)
    before = test.grade(BytesIO(text[: next(later, len(text))]))
    return blame_full_network(section, before, full_tick)


def _excess(limit: str, limits: SandboxLimits) -> str:
    if limit == "output":
        return f"the run was stopped for too much output into files ({limits.output >> 20} MB each)"
    return (
        f"the run was stopped after {limits.cpu:g} s of processor time or {limits.wall:g} s in all "
        "(an endless loop?)"
    )


def log_of(sandbox: Path, name: str = "dbg.log") -> BufferedReader | BytesIO:
    """Open a log of a run; a missing one, or a link, pipe or device, is empty."""
    with suppress(OSError):
        flags = os.O_RDONLY | os.O_NOFOLLOW | os.O_NONBLOCK
        file = os.open(sandbox / "work" / name, flags)
        opened = os.fdopen(file, "rb") if stat.S_ISREG(os.fstat(file).st_mode) else None
        if opened is not None:
            return opened
        os.close(file)
    return BytesIO()


def last_tick(log: BufferedReader | BytesIO) -> int:
    """Return the tick of the last line of a log, -1 if there is none."""
    log.seek(max(0, log.seek(0, os.SEEK_END) - _TAIL))
    ticks = _TICK.findall(log.read())
    return int(ticks[-1]) if ticks else -1


def describe_exit(code: int, output: tuple[str, ...] = ()) -> str:
    """Return in words how a program ended that no limit stopped; `output`: its last lines."""
    if code >= 0:
        return f"exit code {code}"
    if any("bad_alloc" in line for line in output):
        return "out of memory"
    with suppress(ValueError):
        return signal.Signals(-code).name
    return f"signal {-code}"


def _stopped(outcome: CommandResult, limits: SandboxLimits, logged: int) -> str:
    """Return the limit that ended the program: of the sandbox, or of the system; "" if none."""
    if outcome.stopped:
        return outcome.stopped
    killed = outcome.code == -signal.SIGKILL and outcome.seconds >= limits.cpu
    if outcome.code == -signal.SIGXCPU or killed:
        return "time"
    return "output" if outcome.code == -signal.SIGXFSZ or logged >= limits.output else ""


def last_lines(printed: Path) -> tuple[str, ...]:
    """Return the last lines of a program's output, each cut to a readable length."""
    return _lines(printed)[-_LINES:]


def _lines(printed: Path) -> tuple[str, ...]:
    with suppress(OSError):
        lines = printed.read_bytes().decode(errors="replace").split("\n")
        return tuple(blank_unprintable(line[:_CHARACTERS]) for line in lines if line.strip())
    return ()
