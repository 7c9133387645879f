"""The runs in a log file, each as its program wrote it."""

import re
from functools import lru_cache
from io import BytesIO
from itertools import pairwise
from typing import BinaryIO, NamedTuple

from ringscope.intake.decoding import NotedText, decode_leniently, wide_encoding
from ringscope.intake.files import IntakeError, UserFile, head_of, require_text
from ringscope.intake.log_copies import restore_log

#: A larger log is not held in memory, so it is neither restored nor split; in bytes.
MAX_RESTORED = 32 << 20
MAX_RESTORED_LINES = 500_000
#: The most runs in one file.
MAX_RUNS = 100
_SAMPLE_BYTES = 1 << 16
#: The first record of a run, if more of tick 0 follows.
_FIRST_RECORD = re.compile(r"\n (?:\[0\] .*+|1\.0\.0\.0:0 \[0\] APP)(?=\s++\S++ \[0\] )")
_LATER_RECORD = re.compile(r":\d{1,5} \[[1-9]\d*\] ")
#: A log has no newline at its end, so `cat` puts the first line of the next one there.
_FIRST_LINE = re.compile(r"\ufeff?131\s*\Z")


class RestoredLog(NamedTuple):
    """A run in the file `given`, from `start` to `end` of the restored text.

    notes: what was assumed; each continues "the log".
    """

    given: UserFile
    start: int
    end: int
    notes: tuple[str, ...]

    @property
    def size(self) -> int:
        """Its length."""
        return self.end - self.start

    def open(self) -> BinaryIO:
        """Open it for reading; raises `IntakeError` or `OSError`."""
        text = _restored(self.given).text[self.start : self.end]
        return BytesIO(text.encode(errors="surrogateescape"))


def runs_in(file: UserFile) -> list[UserFile]:
    """Return the runs in a log: `RestoredLog`s, or the file itself if it is one run as written.

    Raises `IntakeError` or `OSError`.
    """
    if file.size > MAX_RESTORED:
        _refuse_copy(head_of(file, _SAMPLE_BYTES), f"{MAX_RESTORED >> 20} MiB")
        return [file]
    text, notes = _restored(file)
    starts = _starts(text)
    if len(starts) == 1:
        return [RestoredLog(file, 0, len(text), notes) if notes else file]
    runs: list[UserFile] = []
    line = 1
    for number, (start, end) in enumerate(pairwise([*starts, len(text)]), 1):
        which = f"is run {number} of {len(starts)} in its file, counted from line {line}"
        runs.append(RestoredLog(file, start, end, (*notes, which)))
        line += text.count("\n", start, end)
    return runs


def _restored(file: UserFile) -> NotedText:
    with file.open() as stream:
        return _restore(stream.read())


@lru_cache(maxsize=1)  # each run of a file asks
def _restore(data: bytes) -> NotedText:
    require_text(data)
    if max(data.count(b"\n"), data.count(b"\r")) > MAX_RESTORED_LINES:
        _refuse_copy(data[:_SAMPLE_BYTES], f"{MAX_RESTORED_LINES:,} lines")
        return NotedText(decode_leniently(data))
    text, notes = restore_log(decode_leniently(data))
    wide = wide_encoding(data)
    return NotedText(text, (f"was read as {wide[:6]}", *notes) if wide else notes)


def _refuse_copy(head: bytes, limit: str) -> None:
    """Raise `IntakeError` if a log that is past `limit` begins as a copy."""
    if _restore(head).notes:
        raise IntakeError(
            f"it is a changed copy of a log, with more than {limit}; bring the file that the "
            "program wrote"
        )


def _starts(text: str) -> list[int]:
    """Return where the runs begin: where time starts again."""
    starts, searched = [0], 0
    for first in _FIRST_RECORD.finditer(text):
        if _LATER_RECORD.search(text, searched, first.start()):
            above = _FIRST_LINE.search(text, max(0, first.start() - 10), first.start())
            starts.append(above.start() if above else first.start() + 1)
        searched = first.start()
        if len(starts) > MAX_RUNS:
            raise IntakeError(f"it has more than {MAX_RUNS} runs; bring a file for each run")
    return starts
