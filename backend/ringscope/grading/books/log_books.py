"""Connect a grading of logs, which writes no grade book, with the books near its files.

The warnings about corrections in this module are also used for a grading of programs.
"""

from collections.abc import Iterator, Sequence
from pathlib import Path

from msgspec.structs import replace

from ringscope.grading.books.corrections import Correction
from ringscope.grading.books.mark_sheet import MarkSheet
from ringscope.grading.books.nearby_books import NearbyBooks, save_table_receipt
from ringscope.grading.books.stored_book import StoredBook
from ringscope.support.phrasing import join_words

_MAX_NAMES = 8


class LogBooks:
    """What earlier commands have recorded about the class whose logs are in `paths`.

    `table` is the file of corrections that staff have passed, if any.
    """

    def __init__(self, paths: Sequence[Path], table: Path | None) -> None:
        self._nearby = NearbyBooks(paths)
        self._table = table

    def complete(self, sheet: MarkSheet) -> MarkSheet:
        """Return `sheet` with what earlier commands recorded of its corrections and exports."""
        rows = self._nearby.collect_corrections(None, self._table, sheet)
        choices = replace(sheet.choices, corrections=rows)
        return replace(sheet, choices=choices, memory=self._nearby.recall(None, sheet, self._table))

    def list_warnings(self, sheet: MarkSheet) -> Iterator[str]:
        """Yield warnings about what the books have, but the completed `sheet` has not."""
        if omitted := self._nearby.find_omitted(None, sheet):
            advice = "To apply them, pass that book's table with --corrections."
            yield f"Warning: {describe_omitted(*omitted)} {advice}"
        yield from self._nearby.list_warnings(None, sheet, has_table=self._table is not None)

    def save_receipt(self, sheet: MarkSheet, *, is_export: bool) -> None:
        """Remember the corrections and the exported grades, if there are any."""
        if self._table or (is_export and sheet.roster):
            self._nearby.save_receipt(sheet, has_table=self._table is not None)
        save_table_receipt(self._table, sheet)


def describe_omitted(book: StoredBook, omitted: Sequence[Correction]) -> str:
    """Return a sentence about the corrections in `book` that a command does not apply."""
    students = join_words(list(dict.fromkeys(row.student for row in omitted)), _MAX_NAMES)
    return (
        f"the grade book {book.folder} has corrections for this assignment and class, which this "
        f"command leaves out. They are for {students}."
    )


def describe_unbound(sheet: MarkSheet) -> Iterator[str]:
    """Yield a warning if some corrections name no assignment."""
    rows = sheet.choices.corrections
    names = [row.student for row in rows if not row.assignment and row.points != "dropped"]
    if names:
        yield (
            f"Warning: the corrections for {join_words(names, _MAX_NAMES)} name no assignment, so "
            "they are applied to this one. To be safe, write mp1 or mp2 in the column `assignment`."
        )
