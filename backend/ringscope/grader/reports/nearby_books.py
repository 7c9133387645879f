"""Find the grade book of a class among the books of a term, and the corrections that apply.

A book is named after the download, but a name proves nothing. So there are three rules:

1. A book is continued only for its own assignment and class. Another assignment gets a new book.
2. A correction keeps the assignment and the maximum for which it was entered.
3. Corrections in a book with another name are reported, but not applied. That book could be for
   another hand-in of the same assignment, so staff have to decide.

A command that writes no book, such as `grade-log`, leaves a hidden receipt of its corrections
and exports beside the download. Rules 2 and 3 apply to receipts, too.
"""

import os
import re
from collections.abc import Iterator, Sequence
from contextlib import suppress
from glob import glob
from itertools import count
from pathlib import Path

from msgspec.structs import replace

from ringscope.course.official import Assignment
from ringscope.grader.assignment import list_common_kinds
from ringscope.grader.logs.grade import GradedLogSet
from ringscope.grader.programs.node_files import guess_node_kind
from ringscope.grader.programs.submissions import (
    BOOK_STATE,
    FoundClass,
    Submission,
    assignment_of,
)
from ringscope.grader.reports._memory import GradingMemory
from ringscope.grader.reports.corrections import Correction, read_corrections
from ringscope.grader.reports.mark_sheet import MarkSheet, StaffChoices
from ringscope.grader.reports.stored_book import RECORD_FILE, StoredBook
from ringscope.intake import IntakeError
from ringscope.intake.decoding import decode_leniently
from ringscope.intake.files import head_of
from ringscope.nodes.loading.files import MAX_SOURCE
from ringscope.output import replace_file
from ringscope.phrasing import join_words

_RECEIPTS = ".ringscope-grading"
#: The file among the receipts that lists the books which are not beside the download.
_BOOK_LIST = ".books"


def preview_class(found: FoundClass, kinds: Sequence[Assignment]) -> MarkSheet:
    """Return a sheet with the students of a class that is not graded yet.

    It is for the assignments `kinds`, or for those that most students seem to have submitted.
    """
    submitted: dict[object, set[Assignment]] = {}
    for work in found.submissions:
        if kind := _guess_kind(work):
            submitted.setdefault(work.student.key, set()).add(kind)
    choices = StaffChoices(kinds or list_common_kinds(submitted.values()))
    ungraded = ((work.student, GradedLogSet(work.name, None)) for work in found.submissions)
    return MarkSheet.of_logs(ungraded, found.roster, choices, found.inventory)


def _guess_kind(work: Submission) -> Assignment | None:
    if not work.is_node:
        return assignment_of(work.files)
    sources = (head_of(file, MAX_SOURCE) for file in work.files.values())
    return guess_node_kind(map(decode_leniently, sources))


def check_same_assignment(book: StoredBook, sheet: MarkSheet) -> None:
    """Raise `IntakeError` if `book` belongs to another assignment than `sheet`."""
    if book.kinds and sheet.assignments and book.kinds.isdisjoint(sheet.assignments):
        raise IntakeError(
            f"{book.folder} is the grade book of {join_words(map(str.upper, sorted(book.kinds)))}, "
            f"so it is not overwritten with {join_words(map(str.upper, sheet.assignments))}; "
            "choose another folder with --book"
        )


class NearbyBooks:
    """The grade books of the `inputs`' folders, and up to two levels below the current folder.

    Attributes:
        named: The books in the current folder that are named after one of the inputs.
    """

    def __init__(self, inputs: Sequence[Path]) -> None:
        paths = [path.resolve() for path in inputs]
        self._stem = paths[0].stem
        self.named = _find_named_books(paths)
        homes = sorted({Path.cwd() / _RECEIPTS, *(path.parent / _RECEIPTS for path in paths)})
        folders = _search_book_folders(paths)
        folders |= {(home / path).resolve() for home in homes for path in _read_book_list(home)}
        folders -= {book.folder.resolve() for book in self.named}
        self._books = self.named + [StoredBook(_shorten(folder)) for folder in sorted(folders)]
        self._receipts_folder = paths[0].parent / _RECEIPTS
        self._receipts = [
            StoredBook(home / name) for home in homes for name in sorted(glob("*", root_dir=home))
        ]

    def choose(self, sheet: MarkSheet) -> StoredBook:
        """Return the named book of the assignment and class of `sheet`, or else a new book."""
        kinds = set(sheet.assignments)
        fitting = [
            book
            for book in self.named
            if (kinds <= book.kinds or not book.kinds) and book.grading.is_same_class(sheet)
        ]
        if fitting:
            return min(fitting, key=lambda book: book.kinds != kinds)
        return StoredBook(next(path for path in self._list_names(sheet) if not path.exists()))

    def _list_names(self, sheet: MarkSheet) -> Iterator[Path]:
        longer = f"{self._stem}-{'-'.join(sheet.assignments) or 'new'}"
        yield from (Path(f"{self._stem}-grades"), Path(f"{longer}-grades"))
        yield from (Path(f"{longer}-{number}-grades") for number in count(2))

    def list_others(self, book: StoredBook | None, sheet: MarkSheet) -> list[StoredBook]:
        """Return the books of the class of `sheet` except `book`, those of its assignment first."""
        others = (
            other
            for other in self._books
            if other.kinds and other.grading.is_same_class(sheet)
            if book is None or other.folder.resolve() != book.folder.resolve()
        )
        return sorted(others, key=lambda other: other.kinds.isdisjoint(sheet.assignments))

    def collect_corrections(
        self,
        book: StoredBook | None,
        table: Path | None,
        sheet: MarkSheet,
        *,
        is_given: bool = True,
    ) -> list[Correction]:
        """Return the corrections for `sheet` from its `book`, and from the staff's own `table`.

        A book of both assignments also gets the corrections of the named book of one assignment.
        The `table` overrides the book only if it `is_given` on the command line.
        """
        rows = []
        if book:
            for other in self.list_others(book, sheet):
                if other in self.named and other.kinds < set(sheet.assignments):
                    rows += _read_book(other)
            rows += _read_rows_for_sheet(book, sheet)
        if table is None:
            return rows
        table_rows = self._read_own_table(table, book, sheet)
        return rows + table_rows if is_given else table_rows + rows

    def _read_own_table(
        self, table: Path, book: StoredBook | None, sheet: MarkSheet
    ) -> list[Correction]:
        """Read a table from outside the book, which may have rows for the whole term."""
        if book and book.options.get("corrections") == table.resolve():
            home = book
        else:
            home = StoredBook(table.parent)
        known = [book] if book else []
        known += self.list_others(book, sheet) + self._list_receipts(sheet)
        known.sort(key=lambda other: other.kinds.isdisjoint(sheet.assignments))
        return [
            _bind(row, home, known)
            for row in read_corrections(table)
            if not _is_settled_elsewhere(row, sheet, known)
        ]

    def recall(self, book: StoredBook | None, sheet: MarkSheet) -> GradingMemory:
        """Return the memory of all gradings of the class of `sheet`.

        For corrections and columns, `book` prevails. For the exports, the newest grading does,
        because the platform has only one gradebook, whichever book wrote the table.
        """
        books = self.list_others(book, sheet) + self._list_receipts(sheet)
        if book:
            books.append(book)
        memory = GradingMemory()
        for stored in sorted(books, key=_find_time_of_record):
            if stored.kinds.isdisjoint(sheet.assignments):
                memory = memory.merge(GradingMemory(sent=stored.memory.sent))
            else:
                memory = memory.merge(stored.memory)
        if book:
            memory = memory.merge(replace(book.memory, sent={}))
        return memory

    def _list_receipts(self, sheet: MarkSheet) -> list[StoredBook]:
        return [receipt for receipt in self._receipts if receipt.grading.is_same_class(sheet)]

    def save_location(self, book: StoredBook) -> None:
        """Record beside the download where `book` is, for commands that start in another folder."""
        home = self._receipts_folder
        folder = book.folder.resolve()
        if folder.parent != home.parent:
            paths = {*_read_book_list(home), os.path.relpath(folder, home)}
            with suppress(OSError):
                home.mkdir(exist_ok=True)
                replace_file(home / _BOOK_LIST, os.fsencode("\n".join(sorted(paths))))

    def save_receipt(self, sheet: MarkSheet, *, has_table: bool = True) -> None:
        """Record the grading `sheet`, unless the download's folder is read-only.

        If the command has no table of corrections, the receipt keeps its earlier corrections.
        """
        kinds = sheet.assignments
        paths = (self._receipts_folder / f"{'-'.join(kinds)}-{number}" for number in count(1))
        with suppress(OSError):
            new = StoredBook(next(path for path in paths if not path.exists()))
            known = (old for old in self._list_receipts(sheet) if old.kinds == set(kinds))
            receipt = next(known, new)
            if has_table or receipt is new:
                receipt.save_record(sheet)
            else:
                receipt.save_memory(sheet)

    def list_warnings(self, book: StoredBook | None, sheet: MarkSheet) -> Iterator[str]:
        """Yield warnings if `sheet` lacks a receipt's corrections, or contradicts another book."""
        for receipt in self._list_receipts(sheet):
            if omitted := receipt.find_baseline(sheet).list_deleted(sheet):
                students = join_words(f"{row.student} ({row.points})" for row in omitted)
                yield (
                    "Warning: an earlier command had corrections that this command leaves out. "
                    f"They were for {students}. Pass them with --corrections. To forget them, "
                    f"delete {receipt.folder}."
                )
        for other in self.list_others(book, sheet):
            if other.kinds.intersection(sheet.assignments):
                earlier = replace(other.grading, corrections=_read_book(other))
                for old, new in earlier.list_changed(sheet):
                    yield (
                        f"Warning: the correction for {new.student} is {new.points} here, but "
                        f"{old.points} in the grade book {other.folder}."
                    )

    def list_copied(self, book: StoredBook, sheet: MarkSheet) -> list[Correction]:
        """Return the rows of `book` that name no assignment, and are in another assignment's book.

        They may have been copied with the table. But a student can also be late twice.
        """
        elsewhere = {
            replace(row, assignment=None, max=None)
            for other in (*self.list_others(book, sheet), *self._list_receipts(sheet))
            for row in other.grading.corrections
            if row.assignment and row.assignment not in sheet.assignments
        }
        if not elsewhere or not book.corrections.exists():
            return []
        rows = read_corrections(book.corrections)
        return [row for row in rows if replace(row, max=None, work=()) in elsewhere]

    def find_omitted(
        self, book: StoredBook | None, sheet: MarkSheet
    ) -> tuple[StoredBook, list[Correction]] | None:
        """Return a book other than `book` and its corrections that `sheet` leaves out, if any."""
        for other in self.list_others(book, sheet):
            try:
                rows = _read_book(other)
            except IntakeError as error:
                if other.kinds.isdisjoint(sheet.assignments):
                    continue
                raise IntakeError(f"in the grade book {other.folder}: {error}") from None
            if omitted := replace(other.grading, corrections=rows).list_omitted(sheet):
                return other, omitted
        return None


def _find_named_books(inputs: Sequence[Path]) -> list[StoredBook]:
    """Return the books in the current folder that are named after an input, shortest name first."""
    stems = "|".join(re.escape(path.stem) for path in inputs)
    pattern = re.compile(rf"({stems})((-mp[12]|-new)+(-\d+)?)?-grades")
    names = [name for name in glob("*-grades", include_hidden=True) if pattern.fullmatch(name)]
    names.sort(key=lambda name: (len(name), name))
    return [StoredBook(Path(name)) for name in names]


def _search_book_folders(inputs: Sequence[Path]) -> set[Path]:
    searches = {(Path(), "*"), (Path(), "*/*"), *((path.parent, "*") for path in inputs)}
    folders = set()
    for root, pattern in searches:
        for state in glob(f"{pattern}/{BOOK_STATE}", root_dir=root):
            folders.add((root / state).parent.resolve())
    # A student could submit a book. So one inside the inputs counts only if we have listed it.
    given = set(inputs)
    return {folder for folder in folders if given.isdisjoint((folder, *folder.parents))}


def _shorten(folder: Path) -> Path:
    here = Path.cwd()
    return folder.relative_to(here) if folder.is_relative_to(here) else folder


def _find_time_of_record(book: StoredBook) -> float:
    try:
        return (book.results / RECORD_FILE).stat().st_mtime
    except OSError:
        return 0


def _read_book_list(home: Path) -> list[str]:
    try:
        return os.fsdecode((home / _BOOK_LIST).read_bytes()).splitlines()
    except OSError:
        return []


def _read_book(book: StoredBook) -> list[Correction]:
    tables = filter(None, (book.options.get("corrections"), book.corrections))
    return [row for table in tables for row in _read_table(table, book)]


def _read_rows_for_sheet(book: StoredBook, sheet: MarkSheet) -> list[Correction]:
    """Read the book's table, without the rows of an assignment that `sheet` does not grade."""
    rows = _read_table(book.corrections, book)
    if not sheet.assignments:
        return rows
    ungraded = book.kinds.difference(sheet.assignments)
    return [row for row in rows if row.assignment not in ungraded]


def _read_table(table: Path, home: StoredBook) -> list[Correction]:
    return [_bind(row, home) for row in read_corrections(table)] if table.exists() else []


def _is_settled_elsewhere(row: Correction, sheet: MarkSheet, books: Sequence[StoredBook]) -> bool:
    """Return whether `row`, from a table for the whole term, has served another assignment."""
    if not sheet.maxima or row.assignment in sheet.maxima:
        return False
    for book in books:
        is_other_assignment = row.assignment in book.kinds and book.kinds.isdisjoint(sheet.maxima)
        if is_other_assignment and book.find_recorded(row):
            return True
    return False


def _bind(row: Correction, home: StoredBook, others: Sequence[StoredBook] = ()) -> Correction:
    """Add to `row` the assignment and maximum that any of the books has recorded.

    Staff entered a new row while they looked at the last grading in `home`, so that grading's
    assignment and maximum apply.
    """
    for book in (home, *others):
        if recorded := book.find_recorded(row):
            return recorded
    return replace(row.bind(home.grading.maxima), work=row.work)
