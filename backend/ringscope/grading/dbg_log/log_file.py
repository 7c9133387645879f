"""Read a dbg.log of any content, and keep the lines that may affect its grade.

A log may have a hundred megabytes of debug output, but only about a thousand relevant lines. For
speed, we search large blocks of bytes for keywords instead of parsing every line. The other lines
are counted, and the first few are kept as samples.
"""

from collections.abc import Iterator
from typing import BinaryIO, NamedTuple

from ringscope.checking.course.debug_log import MAGIC, LogLine
from ringscope.checking.course.official import tick_in
from ringscope.checking.course.shell import GREP_BUFFER
from ringscope.support.intake.files import IntakeError
from ringscope.support.phrasing import pluralize

_MEMBERSHIP_WORDS = (b"joined", b"removed")
_STORE_WORDS = (b"operation", b"success", b"fail")
#: Keywords of the remaining lines that the course's framework writes.
_OTHER_WORDS = (
    b"] app",
    b"starting",
    b"trying",
    b"leaving",
    b"unable to join",
    b"could not f",
    b"@@",
)
_KEPT_WORDS = (*_MEMBERSHIP_WORDS, *_STORE_WORDS, *_OTHER_WORDS)
#: Non-ASCII letters that `grep -i` treats as equal to "s" and "i".
_FOLDED_TO_ASCII = ("ſ".encode(), "ı".encode())

#: Size of the blocks that are read, in bytes.
BLOCK_BYTES = 1 << 20
#: The length in bytes at which a line is truncated.
MAX_LINE = 1 << 20
#: The maximum number of relevant lines in a log, and their maximum total size in bytes. A run of
#: the course has about 1,000 such lines.
MAX_LINES = 2_000_000
MAX_BYTES = 256 << 20
#: Once this many lines are kept, duplicate membership lines are dropped. All rules count them only
#: once anyway.
MANY_LINES = 20_000
#: How many irrelevant lines are kept as samples, and the maximum length of each in bytes.
SAMPLES = 3
SAMPLE_LENGTH = 100


class LogExcerpt(NamedTuple):
    """The lines of a log that affect its grade, with some statistics about the file.

    Attributes:
        printed: How many of `lines` come before the first binary data, where `grep` stops printing.
            The official rules see only these lines.
        total: The number of lines in the file.
        blank: The number of empty lines in the file.
        notes: Anything unusual about the file. Each note continues a sentence such as "the log
            ...", for example "is empty".
    """

    lines: list[LogLine]
    printed: int
    total: int
    blank: int
    notes: tuple[str, ...]


def read_log_file(file: BinaryIO) -> LogExcerpt:
    """Read a whole log, and return the lines that affect its grade.

    Raises `IntakeError` if there are too many such lines. Errors from reading `file` are passed on.
    """
    reader = _Reader()
    while data := file.read(BLOCK_BYTES):
        reader.feed(data)
    return reader.finish()


class _Reader:
    def __init__(self) -> None:
        self._kept: list[LogLine] = []
        self._texts: dict[str, str] = {}  # Lets identical lines share one string.
        self._ends: list[int] = []  # The file offset just after each kept line.
        self._kept_bytes = self._repeated = 0
        self._seen: set[bytes] = set()
        # The last non-empty line so far, and the file offset just after it.
        self._last: tuple[LogLine, int] | None = None
        self._offset = self._count = self._tick = 0
        self._line = b""  # The start of a line that continues in the next block.
        self._left_out = 0  # How many bytes of that line were dropped because of `MAX_LINE`.
        self._peculiarities = _Peculiarities()

    def feed(self, data: bytes) -> None:
        """Process the next block of the file, which may end in the middle of a line."""
        self._peculiarities.on_bytes(data, self._offset + len(self._line) + self._left_out)
        end = data.rfind(b"\n") + 1
        if end:
            first = data.find(b"\n")
            self._buffer(data[:first])
            self._parse_block(self._line + data[first:end])
        self._buffer(data[end:])

    def finish(self) -> LogExcerpt:
        """Return the excerpt of the log. Call this after the last block has been fed."""
        if self._line:
            self._parse_block(self._line)
        if self._last is not None and self._kept[-1:] < [self._last[0]]:
            self._kept.append(self._last[0])
            self._ends.append(self._last[1])
        printed = len(self._kept)
        if self._peculiarities.first_nul is not None:
            buffer = self._peculiarities.first_nul // GREP_BUFFER * GREP_BUFFER
            printed = sum(1 for end in self._ends if end <= buffer)
        kept = len(self._kept) + self._repeated
        notes = self._peculiarities.notes(self._count, kept, printed)
        return LogExcerpt(self._kept, printed, self._count, self._peculiarities.blank, tuple(notes))

    def _buffer(self, data: bytes) -> None:
        capacity = MAX_LINE - len(self._line)
        self._line += data[:capacity]
        self._left_out += max(0, len(data) - capacity)

    def _parse_block(self, block: bytes) -> None:
        """Store the lines of `block` that affect the grade. The block must end at a line's end.

        If its first line was too long, `self._left_out` must be the number of bytes cut from it.
        """
        number = self._count
        position = 0
        spans = _relevant_lines(block)
        if self._count == 0 and _is_magic(block[: block.find(b"\n")]):
            spans.insert(0, (0, block.index(b"\n")))
        for start, end in spans:
            line = block[start:end]
            if len(self._kept) >= MANY_LINES and self._is_repeated(line):
                continue
            number += block.count(b"\n", position, start)
            text = line.decode(errors="surrogateescape")
            text = self._texts.setdefault(text, text)
            tick = tick_in(text)
            if tick is None:
                tick = _tick_before(block, position, start, self._tick)
            self._kept.append(LogLine(number + 1, tick, text))
            self._ends.append(self._offset + self._left_out + end + 1)
            self._kept_bytes += end - start
            self._tick = tick
            position = start
        self._tick = _tick_before(block, position, len(block), self._tick)
        self._update_last(block)
        self._peculiarities.on_lines(
            block, self._count, {start for start, _ in spans}, self._left_out
        )
        self._count += block.count(b"\n") + (not block.endswith(b"\n"))
        self._offset += len(block) + self._left_out
        self._line = b""
        self._left_out = 0
        if len(self._kept) > MAX_LINES or self._kept_bytes > MAX_BYTES:
            raise IntakeError(
                f"the log is too long to grade: its first {self._count:,} lines include "
                f"{len(self._kept):,} lines about members and operations, and a normal run has "
                "about 1,000"
            )

    def _update_last(self, block: bytes) -> None:
        """Remember the last non-empty line of `block`, because it shows where the run ended."""
        written = len(block.rstrip())
        if written:
            start = block.rfind(b"\n", 0, written) + 1
            end = block.find(b"\n", written)
            end = len(block) if end < 0 else end
            number = self._count + block.count(b"\n", 0, start) + 1
            text = block[start:end].decode(errors="surrogateescape")
            line = LogLine(number, self._tick, text)
            self._last = line, self._offset + self._left_out + end + 1

    def _is_repeated(self, line: bytes) -> bool:
        if line in self._seen:
            self._repeated += 1
            return True
        lower = line.lower()
        if not any(word in lower for word in (*_STORE_WORDS, *_FOLDED_TO_ASCII)):
            self._seen.add(line)
        return False


class _Peculiarities:
    """Collects anything unusual about a log file, such as its encoding, for `LogExcerpt.notes`."""

    def __init__(self) -> None:
        self.first_nul: int | None = None  # The file offset of the first NUL byte.
        self._first_bytes = b""
        self._not_utf8: int | None = None  # The number of the first line with invalid UTF-8.
        self.blank = self._carriage_returns = self._cut_off = 0
        self._samples: list[str] = []

    def on_bytes(self, data: bytes, offset: int) -> None:
        """Look for a byte order mark and NUL bytes in `data`, which starts at `offset`."""
        self._first_bytes = self._first_bytes or data[:2]
        if self.first_nul is None and b"\0" in data:
            self.first_nul = offset + data.index(b"\0")

    def on_lines(self, block: bytes, before: int, kept: set[int], left_out: int) -> None:
        """Count the unusual lines in a block of complete lines, and take samples of ignored lines.

        Args:
            before: The number of lines in the file before this block.
            kept: The offsets in `block` of the lines that are kept for grading.
            left_out: The number of bytes that were cut from the first line.
        """
        lines = block.removesuffix(b"\n").split(b"\n")
        self.blank += lines.count(b"") + lines.count(b"\r")
        self._carriage_returns += block.count(b"\r\n")
        self._cut_off += left_out > 0
        if self._not_utf8 is None and not block.isascii():
            try:
                block.decode()
            except UnicodeDecodeError as error:
                self._not_utf8 = before + block.count(b"\n", 0, error.start) + 1
        if len(self._samples) >= SAMPLES:
            return
        position = 0
        for line in lines:
            if position not in kept and line.strip():
                sample = line[:SAMPLE_LENGTH].strip()
                self._samples = [*self._samples, sample.decode(errors="backslashreplace")][:SAMPLES]
            position += len(line) + 1

    def notes(self, lines: int, kept: int, printed: int) -> Iterator[str]:
        """Yield a note about each unusual property of the file.

        Args:
            lines: The number of lines in the file.
            kept: How many of those are relevant for grading.
            printed: How many relevant lines `grep` prints before it stops at binary data.
        """
        if not lines:
            yield "is empty"
        if self._first_bytes in (b"\xff\xfe", b"\xfe\xff"):
            yield "is encoded as UTF-16, which the course's graders cannot read; save it as UTF-8"
        if self.first_nul is not None:
            yield (
                "has NUL bytes, so grep treats it as binary data: the official rules see only "
                f"{printed:,} of the {kept:,} relevant lines"
            )
        if self._not_utf8 is not None:
            yield f"is not UTF-8 in line {self._not_utf8}; grep does not print such lines"
        if self._carriage_returns:
            yield f"has a carriage return at the end of {pluralize(self._carriage_returns, 'line')}"
        if self._cut_off:
            long = pluralize(self._cut_off, "line")
            yield (
                f"has {long} of more than {MAX_LINE:,} bytes; the rest of each such line is ignored"
            )
        others = lines - self.blank - kept
        if others:
            examples = "; ".join(self._samples)
            yield (
                f"has {pluralize(others, 'line')} that the grading rules ignore, such as {examples}"
            )


def _relevant_lines(block: bytes) -> list[tuple[int, int]]:
    """Return the start and end offsets of each line that has a keyword of the grading rules."""
    lower = block.lower()
    words = _KEPT_WORDS if block.isascii() else (*_KEPT_WORDS, *_FOLDED_TO_ASCII)
    spans: dict[int, int] = {}
    for word in words:
        found = lower.find(word)
        while found >= 0:
            end = lower.find(b"\n", found)
            end = len(block) if end < 0 else end
            spans[lower.rfind(b"\n", 0, found) + 1] = end
            found = lower.find(word, end)
    return sorted(spans.items())


def _tick_before(block: bytes, low: int, high: int, otherwise: int) -> int:
    """Return the last tick that a line in `block[low:high]` states, or `otherwise` if none does."""
    while high > low:
        start = max(low, block.rfind(b"\n", low, high - 1) + 1)
        tick = tick_in(block[start : min(high, start + 800)].decode(errors="surrogateescape"))
        if tick is not None:
            return tick
        high = start
    return otherwise


def _is_magic(line: bytes) -> bool:
    return line.strip() == MAGIC.encode()
