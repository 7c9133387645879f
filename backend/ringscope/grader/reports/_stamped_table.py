"""Record in a grade book's table of corrections what the author of each row has seen.

Staff copy a book to a colleague, and get back only its table. So the table must carry this record.
After each grading, the book fills one more column:

    student,assignment,points,reason,seen: #91ab02cd
    bob,mp2,45,Late,seen: 45 for 3fa9c1d2:50 #07c1d5e2

The heading has the stamp of the book's last grading. A new row, or one with other points than in
its last cell, was entered for that grading. The other rows name their results themselves.
"""

import codecs
from collections import defaultdict
from collections.abc import Iterable
from contextlib import suppress
from io import StringIO
from pathlib import Path

from msgspec.structs import replace

from ringscope.grader._work_digest import STAMP_PREFIX
from ringscope.grader.reports.corrections import _SEEN_CELL, Correction, _parse_table
from ringscope.grader.reports.mark_sheet import MarkSheet
from ringscope.intake import IntakeError, decode
from ringscope.output import replace_file

_UTF_16 = {codecs.BOM_UTF16_LE: "utf-16-le", codecs.BOM_UTF16_BE: "utf-16-be"}


def stamp_table(path: Path, sheet: MarkSheet) -> None:
    """Update the book's column in the table at `path`, which `sheet` was graded with.

    The staff's own cells keep their bytes. A table that cannot be updated keeps its old stamp,
    which is safe: a new row is then in doubt if the student's result has changed since.
    """
    # A link leads to a table that other books may use, too.
    if path.is_symlink():
        return
    # Staff may have edited the table during the grading, or a spreadsheet may have locked it.
    with suppress(IntakeError, OSError, UnicodeError):
        content = path.read_bytes()
        stamped = _stamp_content(content, sheet)
        if stamped != content:
            mode = path.stat().st_mode  # Colleagues may have been allowed to edit the table.
            replace_file(path, stamped)
            path.chmod(mode)


def _stamp_content(content: bytes, sheet: MarkSheet) -> bytes:
    # We add only ASCII. So Latin-1 preserves all other encodings, even if our guess of it is wrong.
    encoding = _UTF_16.get(content[:2], "latin-1")
    lines = StringIO(content.decode(encoding), newline="").readlines()
    table = _parse_table(decode(content).text, "")
    if not table or any("\0" in line for line in lines):
        return content

    results: dict[Correction, list[str]] = defaultdict(list)
    for correction, names in sheet._corrected_results.items():
        results[_as_typed(correction)] += names
    heading = table[0]
    delimiter = max(",;\t|", key=lines[heading.line - 1].count)
    for row in table:
        cell = f"seen: {sheet._stamp}"
        if row.correction:
            cell = _describe_seen(row.correction, results[_as_typed(row.correction)])
        gap = delimiter * max(1, heading.width - row.width + 1)
        lines[row.line - 1] = _put_cell(lines[row.line - 1], cell, gap)
    return "".join(lines).encode(encoding)


def _as_typed(row: Correction) -> Correction:
    """Return `row` without the fields that a grading fills in."""
    return replace(row, assignment=None, max=None)


def _describe_seen(row: Correction, results: Iterable[str]) -> str:
    """A row that the grading has not matched with a student has no `results`, and keeps its own."""
    stamps = [name for name in row.work if name.startswith(STAMP_PREFIX)]
    names = dict.fromkeys((*(results or row.work), *stamps))
    return " ".join((f"seen: {row.points} for", *names))


def _put_cell(line: str, cell: str, gap: str) -> str:
    if _SEEN_CELL.search(line):
        return _SEEN_CELL.sub(cell, line)
    cells = line.rstrip("\r\n")
    return cells.rstrip(gap) + gap + cell + line[len(cells) :]
