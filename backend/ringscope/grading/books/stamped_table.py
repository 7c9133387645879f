"""Record in a grade book's table of corrections what the author of each row has seen.

Staff copy a book to a colleague, and get back only its table. So the table must carry this record.
After each grading, the book fills one more column:

    student,assignment,points,reason,seen: #91ab02cd
    bob,mp2,45,Late,seen: 45 for 3fa9c1d2:50 #07c1d5e2

The heading has the stamp of the book's last grading. A new row, or one with other points than in
its last cell, was entered for that grading. The other rows name their results themselves.

Several colleagues may each send such a table, so the book adds their new rows to its own.
"""

import codecs
import csv
from collections import defaultdict
from collections.abc import Sequence
from contextlib import suppress
from io import StringIO
from pathlib import Path

from msgspec.structs import replace

from ringscope.grading.books.corrections import SEEN_CELL, Correction, parse_table, read_corrections
from ringscope.grading.books.mark_sheet import MarkSheet
from ringscope.grading.books.stored_book import StoredBook, name_row
from ringscope.grading.students.tables import MAX_TABLE, decode_table
from ringscope.grading.submissions.work_digest import STAMP_PREFIX
from ringscope.support.intake.decoding import read_bytes
from ringscope.support.intake.files import IntakeError
from ringscope.support.output import replace_file

_UTF_16 = {codecs.BOM_UTF16_LE: "utf-16-le", codecs.BOM_UTF16_BE: "utf-16-be"}


def is_sent_table(table: Path, book: StoredBook) -> bool:
    """Return whether another book has written `table`, and `book` does not use it yet."""
    own_tables = book.corrections.resolve(), book.options.get("corrections")
    return bool(book.kinds) and table.resolve() not in own_tables and _is_stamped(table)


def list_new_rows(table: Path, book: StoredBook, own: Sequence[Correction]) -> list[Correction]:
    """Return the rows of `table` that `book`, whose rows are `own`, has never had.

    A copy also has the rows that staff have changed or deleted since. They must not return.
    """
    known = book._entered | {name_row(row) for row in own}
    rows = read_corrections(table)
    return [row for row in rows if name_row(row) not in known or book.memory.is_new_result(row)]


def _is_stamped(path: Path) -> bool:
    """Return whether the file at `path` is a table that a grade book has written."""
    with suppress(IntakeError, OSError):
        if path.is_file():
            return bool(SEEN_CELL.search(decode_table(read_bytes(path, MAX_TABLE)).text))
    return False


def stamp_table(path: Path, sheet: MarkSheet, new_rows: Sequence[Correction] = ()) -> bool:
    """Add `new_rows` to the table at `path`, and update its column for the grading `sheet`.

    The staff's own cells keep their bytes. Returns False if the table cannot be updated. It then
    keeps its old stamp, which is safe: a new row is in doubt if its result has changed since.
    """
    # A link leads to a table that other books may use, too.
    if path.is_symlink():
        return False
    # Staff may have edited the table during the grading, or a spreadsheet may have locked it.
    with suppress(IntakeError, OSError, UnicodeError):
        content = path.read_bytes()
        stamped = _stamp_content(_add_rows(content, new_rows), sheet)
        if stamped != content:
            mode = path.stat().st_mode  # Colleagues may have been allowed to edit the table.
            replace_file(path, stamped)
            path.chmod(mode)
        return True
    return False


class _Table:
    """The lines of a table's file, and their rows. Raises `IntakeError` if it is not valid."""

    def __init__(self, content: bytes) -> None:
        # Latin-1 preserves the bytes of all other encodings, even if our guess of it is wrong.
        self.encoding = _UTF_16.get(content[:2], "latin-1")
        self.lines = StringIO(content.decode(self.encoding), newline="").readlines()
        self.rows = parse_table(decode_table(content).text, "")
        if not self.rows or any("\0" in line for line in self.lines):
            raise IntakeError("the table is empty, or has an unusual encoding")
        self.heading = self.rows[0]
        self.delimiter = max(",;\t|", key=self.lines[self.heading.line - 1].count)


def _add_rows(content: bytes, rows: Sequence[Correction]) -> bytes:
    if not rows:
        return content
    table = _Table(content)
    line_end = "\r\n" if table.lines[0].endswith("\r\n") else "\n"
    text = StringIO()
    if not table.lines[-1].endswith(("\r", "\n")):
        text.write(line_end)
    writer = csv.writer(text, delimiter=table.delimiter, lineterminator=line_end)
    for row in rows:
        writer.writerow([*table.heading.layout.format(row), _describe_seen(row, ())])
    return content + text.getvalue().encode(_UTF_16.get(content[:2], "utf-8"))


def _stamp_content(content: bytes, sheet: MarkSheet) -> bytes:
    results: dict[Correction, list[str]] = defaultdict(list)
    for correction, names in sheet.corrected_results.items():
        results[_as_typed(correction)] += names
    table = _Table(content)
    lines = table.lines
    for row in table.rows:
        cell = f"seen: {sheet._stamp}"
        if row.correction:
            cell = _describe_seen(row.correction, results[_as_typed(row.correction)])
        gap = table.delimiter * max(1, table.heading.width - row.width + 1)
        lines[row.line - 1] = _put_cell(lines[row.line - 1], cell, gap)
    return "".join(lines).encode(table.encoding)


def _as_typed(row: Correction) -> Correction:
    """Return `row` without the fields that a grading fills in."""
    return replace(row, assignment=None, max=None)


def _describe_seen(row: Correction, results: Sequence[str]) -> str:
    """A row that the grading has not matched with a student has no `results`, and keeps its own."""
    stamps = [name for name in row.work if name.startswith(STAMP_PREFIX)]
    names = dict.fromkeys((*(results or row.work), *stamps))
    return " ".join((f"seen: {row.points} for", *names))


def _put_cell(line: str, cell: str, gap: str) -> str:
    if SEEN_CELL.search(line):
        return SEEN_CELL.sub(cell, line)
    cells = line.rstrip("\r\n")
    return cells.rstrip(gap) + gap + cell + line[len(cells) :]
