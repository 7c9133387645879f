"""Read the corrections of a command, from its grade book and from a table that staff have passed.

A correction is for one assignment, one maximum and one result, but staff type only its points. A
book records the rest. For a table outside a book, a hidden *receipt* beside the table does, so that
a command without a book, such as `grade-log`, also notices new work. A receipt has the format of a
book's record, so it is read as a `StoredBook`.
"""

from collections.abc import Iterator, Sequence
from contextlib import suppress
from pathlib import Path

from msgspec.structs import replace

from ringscope.grading.books.corrections import Correction, read_corrections
from ringscope.grading.books.mark_sheet import MarkSheet
from ringscope.grading.books.memory import GradingMemory
from ringscope.grading.books.stored_book import StoredBook
from ringscope.grading.submissions.programs.discovery import BOOK_STATE
from ringscope.support.phrasing import join_words

_RECEIPTS_FOLDER = ".ringscope-grading/.tables"
_MAX_NAMES = 8


class CorrectionSources:
    """The `book` of a command and the staff's own `table`. Either may be None."""

    def __init__(self, book: StoredBook | None, table: Path | None) -> None:
        self._book = book
        self._table = table
        self._is_table_in_book = table is not None and (table.parent / BOOK_STATE).exists()
        self._table_record = None
        if table and self._is_table_in_book:
            self._table_record = StoredBook(table.parent)
        elif table:
            path = table.resolve()
            self._table_record = StoredBook(path.parent / _RECEIPTS_FOLDER / path.name)

    def _list_records(self, sheet: MarkSheet) -> list[StoredBook]:
        """Return the book, and then the table's record, unless that is of another class."""
        records = [self._book] if self._book else []
        if self._table_record and self._table_record.grading.is_same_class(sheet):
            records.append(self._table_record)
        return records

    def read_rows(self, sheet: MarkSheet, *, is_table_given: bool = True) -> list[Correction]:
        """Return the corrections for the class `sheet`. A later row overrides an earlier one.

        The table overrides the book only if it is given on the command line.
        """
        book_rows = []
        if self._book and self._book.corrections.exists():
            ungraded = self._book.kinds.difference(sheet.assignments or self._book.kinds)
            rows = (
                self._book.complete_row(row) for row in read_corrections(self._book.corrections)
            )
            book_rows = [row for row in rows if row.assignment not in ungraded]
        table_rows = list(self._read_table(sheet))
        return book_rows + table_rows if is_table_given else table_rows + book_rows

    def _read_table(self, sheet: MarkSheet) -> Iterator[Correction]:
        if self._table is None:
            return
        records = self._list_records(sheet)
        # Staff entered a new row while they looked at the last grading of the table's book.
        owner = self._table_record if self._is_table_in_book else None
        if self._book and self._book.options.get("corrections") == self._table.resolve():
            owner = self._book
        for row in read_corrections(self._table):
            recorded = _find_recorded(row, records)
            # A table may have the rows of a whole term. Those that name another assignment have
            # served it. A row without an assignment is reported, because it may be meant again.
            if recorded and row.assignment and sheet.maxima and row.assignment not in sheet.maxima:
                continue
            yield recorded or (owner.complete_row(row) if owner else row)

    def recall(self, sheet: MarkSheet) -> GradingMemory:
        """Return the memory of the earlier gradings of the class `sheet`. The book's prevails."""
        memory = GradingMemory()
        for record in reversed(self._list_records(sheet)):
            if record is self._book:
                memory = memory.merge(record.memory)
                memory = memory.merge(record.grading.recall_replaced_work(sheet))
            else:
                # The table may also have served another book, which has its own column.
                sent = {} if self._book else record.memory.sent
                memory = memory.merge(replace(record.memory, sent=sent, columns={}))
            memory = memory.merge(record.grading.recall_names(sheet))
        return memory

    def save_receipt(self, sheet: MarkSheet) -> None:
        """Record beside the table which work its rows are for, unless its folder is read-only."""
        if self._table and self._table.is_file() and not self._is_table_in_book:
            assert self._table_record is not None
            with suppress(OSError):
                self._table_record.save_record(sheet)


def _find_recorded(row: Correction, records: Sequence[StoredBook]) -> Correction | None:
    for record in records:
        if recorded := record.find_recorded(row):
            return recorded
    return None


def describe_unbound(sheet: MarkSheet) -> Iterator[str]:
    """Yield a warning if some corrections name no assignment."""
    rows = sheet.choices.corrections
    names = [row.student for row in rows if not row.assignment and row.points != "dropped"]
    if names:
        yield (
            f"Warning: the corrections for {join_words(names, _MAX_NAMES)} name no assignment, so "
            "they are applied to this one. To be safe, write mp1 or mp2 in the column `assignment`."
        )
