"""Add the rows of a colleague's table of corrections to a grade book's own table.

A book remembers only the path of one table that staff keep themselves. A table from a copy of the
book is different: several colleagues may each send one, and staff delete it afterwards.
"""

from collections.abc import Sequence
from pathlib import Path

from msgspec.structs import replace

from ringscope.grader.reports._memory import name_work
from ringscope.grader.reports._stamped_table import is_stamped
from ringscope.grader.reports.corrections import Correction, read_corrections
from ringscope.grader.reports.mark_sheet import MarkSheet
from ringscope.grader.reports.stored_book import StoredBook


def is_sent_table(table: Path, book: StoredBook) -> bool:
    """Return whether another book has written `table`, and `book` does not use it yet."""
    own_tables = book.corrections.resolve(), book.options.get("corrections")
    return bool(book.kinds) and table.resolve() not in own_tables and is_stamped(table)


def list_new_rows(table: Path, book: StoredBook, sheet: MarkSheet) -> list[Correction]:
    """Return the rows of `table` that are news to `book`, whose own rows are in `sheet`."""
    own = {(row.student, row.points) for row in sheet.choices.corrections}
    rows = [row for row in read_corrections(table) if (row.student, row.points) not in own]
    outdated = _list_outdated(rows, book, sheet)
    return [row for row in rows if row not in outdated]


def _list_outdated(
    rows: Sequence[Correction], book: StoredBook, sheet: MarkSheet
) -> set[Correction]:
    """Return the rows that `book` had when it was copied, and that staff have changed since."""
    sent = replace(sheet, choices=replace(sheet.choices, corrections=rows))
    outdated = set()
    for mark in sheet.everybody:
        for kind in sheet.decisions.of.get(mark.who, {}):
            seen = book.memory.get_seen(name_work("programs", kind), mark.names)
            for row in sent._matched_corrections.rows.get((mark.who, kind), ()):
                if str(row.points) in seen.corrected:
                    outdated.add(row)
    return outdated
