"""Split a log file into its runs, and undo damage from copying, such as added line numbers."""

import re
from functools import lru_cache
from io import BytesIO
from itertools import pairwise
from typing import BinaryIO, NamedTuple

from ringscope.support.intake.decoding import (
    WIDE_ENCODINGS,
    NotedText,
    decode_leniently,
    find_encoding,
)
from ringscope.support.intake.files import IntakeError, UserFile, head_of, require_text
from ringscope.support.intake.log_copies import restore_log

#: To save memory, a log with more bytes or lines than this is not repaired. With too many bytes, it
#: is not split into runs either.
MAX_RESTORED = 32 << 20
MAX_RESTORED_LINES = 500_000
#: The maximum number of runs in one file.
MAX_RUNS = 100
_SAMPLE_BYTES = 1 << 16
#: The first record of a run. It only matches if another record of tick 0 follows.
_FIRST_RECORD = re.compile(r"\n (?:\[0\] .*+|1\.0\.0\.0:0 \[0\] APP)(?=\s++\S++ \[0\] )")
_LATER_RECORD = re.compile(r":\d{1,5} \[[1-9]\d*\] ")
#: The first line of a log. Logs do not end with a newline, so `cat` appends this line to the last
#: line of the previous log.
_FIRST_LINE = re.compile(r"\ufeff?131\s*\Z")


class RestoredLog(NamedTuple):
    """One run from a log file that had to be repaired or split. It can be read like a file.

    Attributes:
        given: The file as the user supplied it.
        start: The index in the repaired text at which the run starts.
        end: The index just after the run.
        notes: What was repaired or assumed. Each note is worded to follow "the log".
    """

    given: UserFile
    start: int
    end: int
    notes: tuple[str, ...]

    @property
    def size(self) -> int:
        """The length of the run's text, in characters."""
        return self.end - self.start

    def open(self) -> BinaryIO:
        """Open this run's part of the log for reading. May raise `IntakeError` or `OSError`."""
        text = _restored(self.given).text[self.start : self.end]
        return BytesIO(text.encode(errors="surrogateescape"))


def runs_in(file: UserFile) -> list[UserFile]:
    """Split a log file into runs, and return a readable file for each run.

    The result is `[file]` if the file has a single run that needs no repair, or is too large to
    split. Otherwise the items are `RestoredLog`s. Raises `IntakeError` or `OSError` on failure.
    """
    if file.size > MAX_RESTORED:
        _refuse_copy(head_of(file, _SAMPLE_BYTES), f"{MAX_RESTORED >> 20} MiB")
        return [file]
    text, notes = _restored(file)
    starts = _find_run_starts(text)
    if len(starts) == 1:
        return [RestoredLog(file, 0, len(text), notes) if notes else file]
    runs: list[UserFile] = []
    line = 1
    for number, (start, end) in enumerate(pairwise([*starts, len(text)]), 1):
        note = f"is run {number} of {len(starts)} in its file, and starts at line {line}"
        runs.append(RestoredLog(file, start, end, (*notes, note)))
        line += text.count("\n", start, end)
    return runs


def _restored(file: UserFile) -> NotedText:
    with file.open() as stream:
        return _restore(stream.read())


@lru_cache(maxsize=1)  # Each run of a file needs the same text.
def _restore(data: bytes) -> NotedText:
    require_text(data)
    if max(data.count(b"\n"), data.count(b"\r")) > MAX_RESTORED_LINES:
        _refuse_copy(data[:_SAMPLE_BYTES], f"{MAX_RESTORED_LINES:,} lines")
        return NotedText(decode_leniently(data))
    text, notes = restore_log(decode_leniently(data))
    if (encoding := find_encoding(data)) in WIDE_ENCODINGS:
        notes = (f"was read as {WIDE_ENCODINGS[encoding]}", *notes)
    return NotedText(text, notes)


def _refuse_copy(head: bytes, limit: str) -> None:
    """Raise `IntakeError` if `head`, the start of a very large log, was damaged by copying.

    Such a log is too large to repair. `limit` is the size limit in words, for the error message.
    """
    if _restore(head).notes:
        raise IntakeError(
            "this log was changed when it was copied, and it is too large to repair (more than "
            f"{limit}); use the file that the program wrote"
        )


def _find_run_starts(text: str) -> list[int]:
    """Return the index in `text` at which each run starts, which is where the tick returns to 0."""
    starts = [0]
    searched = 0
    for first in _FIRST_RECORD.finditer(text):
        if _LATER_RECORD.search(text, searched, first.start()):
            above = _FIRST_LINE.search(text, max(0, first.start() - 10), first.start())
            starts.append(above.start() if above else first.start() + 1)
        searched = first.start()
        if len(starts) > MAX_RUNS:
            raise IntakeError(f"it has more than {MAX_RUNS} runs; put each run in its own file")
    return starts
