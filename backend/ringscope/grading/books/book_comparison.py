"""Warn if a grading lacks something that its book, or another book of the class, has."""

from collections.abc import Collection, Iterable, Iterator, Sequence

from msgspec.structs import replace

from ringscope.grading.books.command_options import CommandOptions
from ringscope.grading.books.earlier_grading import (
    ChangedGrade,
    EarlierGrading,
    describe_changed_grades,
    describe_improved_grades,
)
from ringscope.grading.books.mark_sheet import MarkSheet
from ringscope.grading.books.stored_book import OPTION_NAMES, StoredBook
from ringscope.support.phrasing import join_words, pluralize


def join_options(names: Iterable[str]) -> str:
    """Return the options of the parameters `names` as a list in words."""
    return join_words(f"--{OPTION_NAMES.get(name, name).replace('_', '-')}" for name in names)


class BookComparison:
    """Compares the grading `sheet` with its `book`, and with the `others` of the same class."""

    def __init__(
        self, book: StoredBook | None, others: Sequence[StoredBook], sheet: MarkSheet
    ) -> None:
        self._book = book
        self._sheet = sheet
        self._others = [other for other in others if not other.kinds.isdisjoint(sheet.assignments)]
        self._baseline = book.find_baseline(sheet) if book else EarlierGrading()
        self._changes: list[tuple[StoredBook, list[ChangedGrade]]] = []
        if book and self._baseline.students:
            self._changes.append((book, self._baseline.list_changed_grades(sheet)))
            return
        # A new book is compared with the other books of its assignment. No change is routine then,
        # because the download may be that of the next assignment.
        for other in self._others:
            changes = other.grading.list_changed_grades(sheet)
            self._changes.append((other, [replace(c, is_resubmitted=False) for c in changes]))

    def describe_changes(self) -> Iterator[str]:
        """Yield warnings about points that have changed, unless new work has earned more."""
        for book, changes in self._changes:
            if unusual := [change for change in changes if not change.is_routine]:
                yield describe_changed_grades(unusual, f"the grading in {book.folder}")

    def describe_improvements(self) -> list[str]:
        """Return a sentence that counts the students whose new work has earned more, if any."""
        changes = [change for _, of_book in self._changes for change in of_book]
        return describe_improved_grades(changes)

    def list_warnings(self, command: CommandOptions, given: Collection[str]) -> Iterator[str]:
        """Yield the other warnings. `given` are the names of the options that staff have passed."""
        sheet = self._sheet
        baseline = self._baseline
        for kind, before in baseline.maxima.items():
            if sheet.maxima.get(kind, before) != before:
                yield (
                    f"Warning: the maximum of {kind.upper()} has changed from {before} to "
                    f"{sheet.maxima[kind]}. If that is a mistake, check --tests and --edition."
                )
        for other in self._others:
            if lacking := self._list_lacking_options(other, command, given):
                yield (
                    f"Warning: this command leaves out {join_options(lacking)}, with which "
                    f"{other.folder} was graded. The points may differ. To continue that book, "
                    f'pass --book "{other.folder}".'
                )
        if self._book and (removed := baseline.list_deleted(sheet)):
            yield (
                "Warning: the last grading had corrections that are no longer in the table. They "
                f"were for {join_words(f'{row.student} ({row.points})' for row in removed)}. "
                f"To keep them, enter them again in {self._book.corrections}."
            )
        if absent := baseline.count_left_out(sheet):
            yield (
                f"Warning: this command leaves out {pluralize(absent, 'student')} of the last "
                "grading. To grade everybody, pass all downloads."
            )

    def _list_lacking_options(
        self, other: StoredBook, command: CommandOptions, given: Collection[str]
    ) -> list[str]:
        stored = self._book.options if self._book else {}
        decided = {*given, *stored, "kind", "corrections"}
        return sorted(set(command.list_differences(other.options)) - decided)
