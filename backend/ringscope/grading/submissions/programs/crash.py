"""Find the line at which a student's program crashes, by rebuilding it with AddressSanitizer.

Three things make this harder than reading the sanitizer's first report:

- The course's framework and many correct solutions have harmless memory errors. So we let the
  program continue after an error.
- The sanitizer's padding may absorb the error that crashed the normal build. So earlier errors are
  reported too, but only as possible causes.
- If the sanitized run crashes at a different tick than the graded runs, that crash has another
  cause and is ignored. So are memory errors that happen after the graded runs have crashed.

`sanitizer_hooks.cpp` adds to the reports which `erase` made an iterator invalid, and when.
"""

import re
from collections.abc import Iterator, Mapping, Sequence
from contextlib import suppress
from enum import IntEnum
from io import BytesIO
from itertools import product
from pathlib import Path, PurePosixPath
from typing import NamedTuple

from ringscope.grading.submissions.programs.object_cache import ObjectCache
from ringscope.grading.submissions.programs.program import PROGRAM, build, last_tick, log_of
from ringscope.grading.submissions.programs.sandbox import Runner, SandboxLimits, new_sandbox
from ringscope.grading.submissions.programs.toolchain import with_compiler
from ringscope.grading.submissions.programs.workspace import copy_tree
from ringscope.peers.cpp.compiler import Compiler, find_compiler
from ringscope.peers.cpp.text import FRAMEWORK
from ringscope.simulation.scenario import ScenarioError
from ringscope.support.intake.files import IntakeError
from ringscope.support.phrasing import blank_unprintable
from ringscope.support.private_code import quote_code

#: The maximum length of a quoted source line, and of the end of the error output that is read.
_MAX_QUOTED_CHARS = 160
_STDERR_TAIL_BYTES = 2000
#: The maximum number of memory errors in a report.
MAX_ERRORS = 3
#: Crashes at most this many ticks apart count as the same crash, since the tick varies with the
#: seed. The steps of the course's tests are 25 ticks apart.
_SAME_CRASH_TICKS = 10
#: A damaged message crashes its receiver, or the receiver of the reply, within this many ticks.
_RECENT_TICKS = 2
#: `free` overwrites this many bytes at the start of a block. The rest stays until it is reused.
_OVERWRITTEN_BYTES = 16
#: The most bytes of the sanitized run's log that are kept.
_MAX_LOG_BYTES = 8 << 20

SANITIZERS = (
    "-w -g1 -O0 -fsanitize-recover=address -fsanitize=address -D_GLIBCXX_SANITIZE_VECTOR "
    "-D__sanitizer_annotate_contiguous_container=ringscope_on_resize"
)
_HOOKS = Path(__file__).with_name("sanitizer_hooks.cpp")
_COMPILE_HOOKS = "g++ -fno-exceptions -fPIC -c ../tmp/hooks.cpp -o ../tmp/hooks.o"
#: A flag for the compiler's wrapper script, which is `$0`. It is ignored unless the call links.
_LINK_HOOKS = '-Wl,"${0%/*}/../tmp/hooks.o"'
_OPTIONS = (
    "log_path=../tmp/report:halt_on_error=0:handle_abort=1:handle_sigill=1:print_stacktrace=1"
    ":detect_leaks=0:alloc_dealloc_mismatch=0:new_delete_type_mismatch=0:quarantine_size_mb=64"
    ":print_legend=0:stack_trace_format='@%s@%l@%f'"
)
#: Extra sanitizer options for each attempt. A scenario is repeated until an attempt finds
#: something, because a crash may depend on the seed. The sanitizer misses a use of freed memory
#: inside a compiled library. Overwriting freed memory makes that bug crash, but it also makes
#: harmless errors crash, so the first attempt does not use it.
_ATTEMPTS = ("", *[":max_free_fill_size=256"] * 2)
#: Matches a frame of the C++ library up to the method's name. A frame may lack its file or class.
_IN_LIBRARY = r"[^@]*\/c\+\+\/[^@]*@[0-9]+@(.*::)?|[^@]*@[0-9]+@(std|__gnu_cxx)::.*::"
#: A script that runs the program, and prints the end of its stderr and the sanitizer's reports. Of
#: the library's frames, only two are kept, as `@erase` and as `@advance` (for `++` and `--`).
_RUN = rf"""rm -f ../tmp/report.* dbg.log
ASAN_OPTIONS=$2 UBSAN_OPTIONS=$2 ./{PROGRAM} "$1" 2>&1 >/dev/null | tail -c {_STDERR_TAIL_BYTES}
echo; cat ../tmp/report.* | sed -E \
  -e 's/^@({_IN_LIBRARY})erase([[(].*)?$/@erase/' \
  -e 's/^@({_IN_LIBRARY})operator(\+\+|--).*/@advance/' \
  | grep -v '^@/usr/' | cut -c -300
"""

REPORT = re.compile(r"ERROR: AddressSanitizer: (?:attempting )?|runtime error: ")
_FRAME = re.compile(r"^@([^@\n]+)@(\d{1,9})@([^(\[\n]*)", re.MULTILINE)
_CLASS_HEAD = re.compile(r"\s*(?:typedef\s+)?(?:class|struct)\b[^(=;]*$")
_LOG_SIZE = re.compile(r"^log size (\d{1,18})$", re.MULTILINE)
_READ_AFTER_FREE = re.compile(
    r"(?s)heap-use-after-free[^\n]*\nREAD .*? located (?P<offset>\d{1,18}) bytes inside"
)
_OVERFLOW = re.compile(
    r"(?s)heap-buffer-overflow.*?\n(?:READ|WRITE) of size (?P<written>\d{1,18})"
    r".*? located (?P<offset>\d{1,18}) bytes (?:to the right of|after) (?P<size>\d{1,18})-byte "
    r"region \[\w+,(?P<end>\w+)\)"
)
_INVALID_POINTER = "uses an invalid pointer, index or iterator"
#: The errors that end the program. Each maps a pattern for the report's start to a description.
_FATAL = {
    "SEGV.*@advance": (
        "advances an invalid iterator, for example an iterator to an erased element"
    ),
    "SEGV.*zero page": "uses a null pointer, or an element of an empty container",
    "SEGV|BUS": _INVALID_POINTER,
    "FPE": "divides by zero, with / or %",
    "stack-overflow": "overflows the stack, because of endless recursion or a huge local variable",
    "ILL|execution reached": "is in a function that ends without returning a value",
    "requested allocation|allocator is out": "asks for more memory than is available",
    "ABRT": "aborts the program",
}
#: The same for errors that corrupt memory, so that a normal build crashes some time later.
DAMAGING = {
    "double-free": "frees memory that was already freed",
    "free on address": "frees memory that did not come from malloc or new",
    "heap-use-after-free": "uses memory that was already freed",
    "negative-size-param.*@erase": (
        "erases at an invalid iterator, for example in a loop that goes on with `++it` after "
        "`erase(it)`"
    ),
    "negative-size-param": "copies a negative number of bytes",
    r"(heap|stack|dynamic-stack)-buffer-\w+[^\n]*\nWRITE": "writes outside of a buffer",
}


class Harm(IntEnum):
    """How likely a memory error is to be the reason for a crash, the most likely first."""

    #: A loop goes on with its iterator after an `erase`.
    AFTER_ERASE = 0
    #: The error first happens just before the crash.
    LIKELY = 1
    POSSIBLE = 2
    #: Many solutions with full points have such errors.
    UNLIKELY = 3


class FaultyLine(NamedTuple):
    """A line of the student's code at which a sanitizer reported an error.

    Attributes:
        source: The text of the line.
        error: What the line does wrong, such as "uses memory that was already freed".
        freed_at: The `file:line` at which the student's code freed the memory, or "".
        harm: How likely a memory error is to be the reason for the crash.
        tick: The last tick in the log when a memory error first happened, or -1.
    """

    file: str
    line: int
    function: str
    source: str
    error: str
    freed_at: str = ""
    harm: Harm = Harm.POSSIBLE
    tick: int = -1

    @property
    def location(self) -> str:
        """The location as `file:line`."""
        return f"{self.file}:{self.line}"

    def __str__(self) -> str:
        return f"{self.location} in {self.function}: {quote_code(self.source)} {self.error}."


class CrashReport(NamedTuple):
    """What a run with sanitizers found in the student's code.

    Attributes:
        fatal: The line at which the run crashed, or None.
        damaging: The lines that corrupted memory before that, the main suspects first.
        log: The `dbg.log` of that run.
    """

    fatal: FaultyLine | None
    damaging: Sequence[FaultyLine]
    log: bytes = b""

    def find_culprit(self) -> FaultyLine | None:
        """Return the memory error that probably leads to the crash, or None if none does."""
        for line in self.damaging:
            if self._leads_to_crash(line):
                return line
        return None

    def _leads_to_crash(self, line: FaultyLine) -> bool:
        fatal = self.fatal
        if line.harm == Harm.AFTER_ERASE or (fatal and fatal.location == line.location):
            return True
        if line.harm == Harm.UNLIKELY:
            return False
        # The sanitizer pads buffers and does not reuse freed memory. If the crash is gone, then
        # one of the errors has probably caused it.
        if fatal is None:
            return True
        # Like `free`, the sanitizer does overwrite the first bytes of a freed block.
        if line.harm == Harm.LIKELY and line.freed_at:
            return True
        return line.function == fatal.function and fatal.error == _INVALID_POINTER

    def applicable_part(self, tick: int, crashes: Sequence[int]) -> "CrashReport | None":
        """Return the part of this report that may explain why the graded runs crashed, or None.

        The report comes from an extra run with sanitizers. If that run crashed much later than the
        graded runs, only its memory errors are relevant. If it crashed much earlier, nothing is.

        Args:
            tick: The last tick in the log of the run with sanitizers.
            crashes: The last tick of each graded run that crashed.
        """
        if self.fatal is None or any(abs(tick - crash) <= _SAME_CRASH_TICKS for crash in crashes):
            return self
        has_passed = tick > min(crashes)  # If so, it ran the code that made a graded run crash.
        return self._replace(fatal=None) if has_passed and self.damaging else None

    @property
    def text(self) -> str:
        """The report as sentences for the student."""
        errors = "memory errors that may cause the crash. " + " ".join(map(str, self.damaging))
        if self.fatal is None:
            return f"A second run, with sanitizers, found {errors}"
        before = f" Before the crash, the sanitizers found {errors}" if self.damaging else ""
        return f"A second run, with sanitizers, crashed at {self.fatal}{before}"


def find_crash(
    sources: Path,
    sandbox: Path,
    confs: Mapping[str, Sequence[int]],
    run: Runner,
    build_limits: SandboxLimits,
    limits: SandboxLimits,
    objects: ObjectCache | None = None,
    compiler: Compiler | None = None,
    lent: Sequence[str] = (),
) -> dict[str, CrashReport]:
    """Rebuild `sources` with sanitizers in the new folder `sandbox`, and locate the crashes.

    Args:
        confs: Maps the name of each scenario that crashed to the last ticks of its crashed runs.
        objects: An object cache that is used only for builds with sanitizers.
        compiler: The compiler, or None for Ringscope's default.
        lent: The files that are not the student's, and must not be quoted.

    Returns:
        A report for each scenario whose crash could be traced to the student's code.
    """
    found: dict[str, CrashReport] = {}
    with suppress(OSError, IntakeError, ScenarioError):
        program = SanitizedProgram(sandbox, limits)
        if not program.build(sources, run, build_limits, objects, compiler, lent):
            return {}
        for more, conf in product(_ATTEMPTS, confs):
            if conf in found:
                continue
            result = program.run(conf, run, more)
            report = read_crash(result.output, program.code, result.log, confs[conf])
            applicable = report.applicable_part(result.last_tick, confs[conf]) if report else None
            if applicable:
                found[conf] = applicable
            if result.is_stopped:
                break
    return found


class SanitizedRun(NamedTuple):
    """One run of a program that is built with sanitizers.

    Attributes:
        output: The end of the program's stderr, followed by the sanitizer's reports.
        log: The start of the run's `dbg.log`.
        is_stopped: Whether the run has exceeded a limit.
    """

    output: str
    log: bytes
    last_tick: int
    is_stopped: bool


class SanitizedProgram:
    """A student's program that is built with sanitizers in the new folder `sandbox`.

    Args:
        more_hooks: C++ files that are appended to `sanitizer_hooks.cpp`.

    Attributes:
        code: The contents of the student's files by name, once the program is built.
    """

    def __init__(self, sandbox: Path, limits: SandboxLimits, *more_hooks: Path) -> None:
        self._sandbox = sandbox
        self._hooks = b"".join(file.read_bytes() for file in (_HOOKS, *more_hooks))
        self._printed = sandbox.with_suffix(".txt")
        self._limits = limits
        self.code: Mapping[str, bytes] = {}

    def build(
        self,
        sources: Path,
        run: Runner,
        limits: SandboxLimits,
        objects: ObjectCache | None,
        compiler: Compiler | None,
        lent: Sequence[str] = (),
    ) -> bool:
        """Build the folder `sources`, and return whether that worked. See `find_crash`."""
        sandbox = self._sandbox
        work = new_sandbox(sandbox)
        copy_tree(sources, work, (".o",))
        # Read the code now, before a Makefile can replace the files with links.
        self.code = _read_student_code(work, lent)
        sanitizing = with_compiler(run, compiler or find_compiler(), f"{SANITIZERS} {_LINK_HOOKS}")
        (sandbox / "tmp" / "hooks.cpp").write_bytes(self._hooks)
        sanitizing(["/usr/bin/env", *_COMPILE_HOOKS.split()], sandbox, limits, self._printed)
        return build(sandbox, sanitizing, limits, objects).built

    def run(self, conf: str, run: Runner, more_options: str) -> SanitizedRun:
        """Run the scenario named `conf`. Each of the sanitizer's `more_options` begins with `:`."""
        # The sanitizer reserves terabytes of address space, so it has to limit memory itself.
        options = f"{_OPTIONS}:hard_rss_limit_mb={2 * self._limits.memory >> 20}{more_options}"
        command = ["/bin/sh", "-c", _RUN, "sh", f"testcases/{conf}.conf", options]
        result = run(command, self._sandbox, self._limits._replace(memory=0), self._printed)
        with log_of(self._sandbox) as log:
            logged = log.read(_MAX_LOG_BYTES)
            tick = last_tick(log)
        output = self._printed.read_text("utf-8", "replace")
        return SanitizedRun(output, logged, tick, bool(result.stopped))


def _read_student_code(work: Path, lent: Sequence[str]) -> dict[str, bytes]:
    code = {}
    for path in work.rglob("*"):
        if path.suffix not in (".cpp", ".cc", ".c", ".h", ".hpp") or not path.is_file():
            continue
        is_given = FRAMEWORK.fullmatch(path.stem) or path.relative_to(work).as_posix() in lent
        # Reports name only the file, so one in the top folder takes precedence.
        is_shadowed = path.parent != work and (work / path.name).exists()
        if not (is_given or is_shadowed):
            code[path.name] = path.read_bytes()
    return code


def read_crash(
    output: str, code: Mapping[str, bytes], log: bytes = b"", crashes: Sequence[int] = (-1,)
) -> CrashReport | None:
    """Find the lines of the student's code in the sanitizer's `output`, or return None.

    Args:
        code: The contents of the student's files by name.
        log: The `dbg.log` of the run with the sanitizer.
        crashes: The last tick of each graded run that crashed.
    """
    last_words, *reports = REPORT.split(output)
    lines = {name: text.splitlines() for name, text in code.items()}
    fatal = next(faulty_lines(reports[-1:], _FATAL, lines), None)
    if fatal is not None:
        fatal = fatal._replace(error=_abort_reason(last_words[-_STDERR_TAIL_BYTES:]) or fatal.error)
    # Later errors often follow from the first, so errors of equal rank keep their order.
    recent_tick = min(crashes) - _RECENT_TICKS
    errors = sorted(
        _memory_errors(reports, lines, log, crashes),
        key=lambda line: (
            line.harm != Harm.AFTER_ERASE,
            line.harm == Harm.UNLIKELY,
            line.tick < recent_tick,
        ),
    )
    # One mistake, such as an invalid iterator, is reported for many lines of its function.
    damaging: dict[str, FaultyLine] = {}
    for line in errors:
        damaging.setdefault(line.function, line)
    if not (fatal or damaging):
        return None
    return CrashReport(fatal, list(damaging.values())[:MAX_ERRORS], log)


def _memory_errors(
    reports: Sequence[str], code: Mapping[str, Sequence[bytes]], log: bytes, crashes: Sequence[int]
) -> Iterator[FaultyLine]:
    """Yield the memory errors in `reports` that happen before the graded runs crash, in order."""
    for report in reports:
        tick = find_tick(report, log)
        if tick > max(crashes) + _SAME_CRASH_TICKS:
            return
        if line := find_iterator_after_erase(report, code):
            yield line._replace(harm=Harm.AFTER_ERASE, tick=tick)
            continue
        harm = _estimate_harm(report, is_recent=tick >= min(crashes) - _RECENT_TICKS)
        for line in faulty_lines([report], DAMAGING, code):
            yield line._replace(harm=harm, tick=tick)


def find_tick(report: str, log: bytes) -> int:
    """Return the last tick in the `log` when the error in `report` happened, or -1."""
    size = _LOG_SIZE.search(report)
    return last_tick(BytesIO(log[: int(size[1])])) if size else -1


def _estimate_harm(report: str, *, is_recent: bool) -> Harm:
    """Rate the error in `report`, which `is_recent` if it first happens just before the crash."""
    if fits_in_padding(report):
        return Harm.UNLIKELY
    if read := _READ_AFTER_FREE.match(report):
        # A read damages nothing, so it is harmless if the program has long survived it.
        if not is_recent:
            return Harm.UNLIKELY
        if int(read["offset"]) >= _OVERWRITTEN_BYTES:
            return Harm.POSSIBLE
    return Harm.LIKELY if is_recent else Harm.POSSIBLE


def find_iterator_after_erase(
    report: str, code: Mapping[str, Sequence[bytes]]
) -> FaultyLine | None:
    """Return the line of a loop that goes on after an `erase`, if the `report` is about that."""
    stack, _, details = report.partition("\n\n")
    if overflow := _OVERFLOW.match(report):
        heading = f"up to {overflow['end']} was shortened by"
        error = "goes past the end of a vector, after the `erase` at {}"
    elif report.startswith("heap-use-after-free") and "@advance" in stack:
        heading = "freed by"
        error = "advances an iterator whose element was erased at {}"
    else:
        return None
    erasing_stack = stack_after(heading, details)
    if "@erase" not in erasing_stack:
        return None
    # A helper that erases is correct by itself. The mistake is its call from the loop.
    erasers = {line.function: line for line in reversed(list(_student_frames(erasing_stack, code)))}
    for line in _student_frames(stack, code):
        if eraser := erasers.get(line.function):
            error = error.format(eraser.location)
            return line._replace(error=error, freed_at=eraser.location)
    return None


def fits_in_padding(report: str) -> bool:
    """Return whether the `report` is about a write that ends within the padding of its block."""
    if (overflow := _OVERFLOW.match(report)) is None:
        return False
    written, offset, size = map(int, overflow.group("written", "offset", "size"))
    # A write that is longer than the block, as by `strcpy`, usually begins at the block's start.
    end = written if written > size else size + offset + written
    # glibc gives a block 24, 40, 56, ... bytes.
    return end <= max(24, (size + 23) // 16 * 16 - 8)


def faulty_lines(
    reports: Sequence[str], errors: Mapping[str, str], code: Mapping[str, Sequence[bytes]]
) -> Iterator[FaultyLine]:
    """Yield the student's line that each of the sanitizer's `reports` points to, if any.

    Args:
        errors: Maps a pattern for a report's start to a description. Other reports are skipped.
        code: The lines of the student's files, by file name.
    """
    for report in reports:
        stack, _, origin = report.partition("\n\n")
        error = next((errors[kind] for kind in errors if re.match(kind, stack, re.DOTALL)), "")
        if not error:
            continue
        line, error = _find_written_line(list(_student_frames(stack, code)), error)
        freed = innermost(stack_after("freed by", origin), code)
        if line and freed:
            yield line._replace(error=f"{error} at {freed.location}", freed_at=freed.location)
        elif line:
            yield line._replace(error=error)
        elif freed:
            error = "frees memory that the course's framework uses or frees later"
            yield freed._replace(error=error, freed_at=freed.location)


def _find_written_line(frames: Sequence[FaultyLine], error: str) -> tuple[FaultyLine | None, str]:
    """Return the innermost of `frames` that the student has written, and what it does wrong.

    An implicit constructor or destructor has the line of its class, where nothing is wrong.
    """
    for index, frame in enumerate(frames):
        if _CLASS_HEAD.match(frame.source):
            continue
        if index:
            error = f"calls the implicit {frames[index - 1].function}, which {error}"
        return frame, error
    return next(iter(frames), None), error


def stack_after(heading: str, report: str) -> str:
    """Return the call stack that follows `heading`, up to the next blank line."""
    _, _, rest = report.partition(heading)
    stack, _, _ = rest.partition("\n\n")
    return stack


def innermost(stack: str, code: Mapping[str, Sequence[bytes]]) -> FaultyLine | None:
    """Return the innermost frame of `stack` that is in the student's code, or None."""
    return next(_student_frames(stack, code), None)


def _student_frames(stack: str, code: Mapping[str, Sequence[bytes]]) -> Iterator[FaultyLine]:
    for path, number, function in _FRAME.findall(stack):
        name = PurePosixPath(path).name
        line = int(number)
        if 0 < line <= len(code.get(name, ())):
            source = code[name][line - 1].decode(errors="replace")
            yield FaultyLine(_quote(name), line, _quote(function), _quote(source), "")


def _abort_reason(last_words: str) -> str:
    if thrown := re.search(r"throwing an instance of '(.*)'(?:\s+what\(\): +(.*))?", last_words):
        detail = f" ({_quote(thrown[2])})" if thrown[2] else ""
        return f"throws {_quote(thrown[1])}{detail}, which is never caught"
    if failed := re.search("Assertion [`'](.*)' failed", last_words):
        return f"fails the assertion {quote_code(_quote(failed[1]))}"
    return ""


def _quote(text: str) -> str:
    return blank_unprintable(text.strip()[:_MAX_QUOTED_CHARS])
