"""Find the grade book of a class among the books of a term, and the corrections that apply.

A book is named after the download, but a name proves nothing. So there are three rules:

1. A book is continued only for its own assignment and class. Another assignment gets a new book.
2. A correction keeps the assignment and the maximum for which it was entered.
3. Corrections in a book with another name are reported, but not applied. That book could be for
   another hand-in of the same assignment, so staff have to decide. See `book_choice`.

A command that writes no book, such as `grade-log`, leaves a hidden receipt of its corrections
and exports beside the download. Rules 2 and 3 apply to receipts, too. A receipt has
the same format as a book's record, so it is also read as a `StoredBook`. Another receipt lies
beside a table of corrections, because the next download may be in any other folder.

In this module, the *kinds* of a book are its assignments, "mp1" or "mp2", and a *row* is a
correction. A *sheet* is the grading that is being made.
"""

import os
import re
from collections.abc import Iterable, Iterator, Sequence
from contextlib import suppress
from glob import glob
from itertools import count
from pathlib import Path
from posixpath import basename

from msgspec.structs import replace

from ringscope.checking.course.official import Assignment
from ringscope.grading.books.corrections import Correction, read_corrections
from ringscope.grading.books.mark_sheet import MarkSheet, StaffChoices
from ringscope.grading.books.memory import GradingMemory
from ringscope.grading.books.stored_book import RECORD_FILE, StoredBook
from ringscope.grading.submissions.assignment import list_common_kinds
from ringscope.grading.submissions.logs.grade import GradedLogSet
from ringscope.grading.submissions.programs.discovery import BOOK_STATE
from ringscope.grading.submissions.programs.node_files import guess_node_kind
from ringscope.grading.submissions.programs.submission import FoundClass, Submission, assignment_of
from ringscope.peers.python.loading.files import MAX_SOURCE
from ringscope.support.intake.decoding import decode_leniently
from ringscope.support.intake.files import IntakeError, head_of
from ringscope.support.output import replace_file
from ringscope.support.phrasing import join_words

_RECEIPTS_FOLDER = ".ringscope-grading"
#: The file among the receipts that lists the books which are not beside the download.
_BOOK_LIST = ".books"
#: The folder among the receipts that has one for each table of corrections.
_TABLE_RECEIPTS = ".tables"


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
        # Without a skeleton, a solution in a subfolder has not been found as a program.
        by_name = {basename(path): file for path, file in work.files.items()}
        return assignment_of(work.files) or assignment_of(by_name)
    sources = (head_of(file, MAX_SOURCE) for file in work.files.values())
    return guess_node_kind(map(decode_leniently, sources))


def check_same_assignment(book: StoredBook, sheet: MarkSheet) -> None:
    """Raise `IntakeError` if `book` belongs to another assignment than `sheet`."""
    if book.kinds and sheet.assignments and not _shares_assignment(book, sheet):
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
        download = paths[0]
        self._download_name = download.stem
        self._receipts_folder = download.parent / _RECEIPTS_FOLDER  # New receipts go here.

        receipts_folders = _list_receipts_folders(paths)
        self.named = _find_named_books(paths)
        self._books = self.named + _find_other_books(paths, receipts_folders, self.named)
        self._receipts = _find_receipts(receipts_folders)

    def choose(self, sheet: MarkSheet) -> StoredBook:
        """Return the named book of the assignment and class of `sheet`, or else a new book."""
        books = self.list_fitting(sheet)
        return books[0] if books else StoredBook(self.find_new_folder(sheet))

    def list_fitting(self, sheet: MarkSheet) -> list[StoredBook]:
        """Return the named books that fit `sheet` best. Each hand-in of an assignment has one."""

        def rate(book: StoredBook) -> tuple[bool, int]:
            # After a student has moved to another section, the books of both sections may fit.
            return _has_same_assignments(book, sheet), book.grading.count_shared(sheet)

        books = [book for book in self.named if _can_continue(book, sheet)]
        books.sort(key=rate, reverse=True)
        return [book for book in books if _has_same_assignments(book, sheet)] or books[:1]

    def find_new_folder(self, sheet: MarkSheet) -> Path:
        """Return an unused folder for a new book of `sheet`."""
        return _first_unused(self._propose_book_names(sheet))

    def _ignore(self, book: StoredBook) -> None:
        """Take nothing from `book`, and compare nothing with it."""
        self._books.remove(book)

    def _propose_book_names(self, sheet: MarkSheet) -> Iterator[Path]:
        """Yield names without end: `hw-grades`, `hw-mp1-grades`, `hw-mp1-2-grades`, and so on."""
        kinds = "-".join(sheet.assignments) or "new"
        yield Path(f"{self._download_name}-grades")
        yield Path(f"{self._download_name}-{kinds}-grades")
        for number in count(2):
            yield Path(f"{self._download_name}-{kinds}-{number}-grades")

    def list_others(self, book: StoredBook | None, sheet: MarkSheet) -> list[StoredBook]:
        """Return the books of the class of `sheet` except `book`, those of its assignment first."""
        others = []
        for other in self._books:
            is_of_class = other.kinds and other.grading.is_same_class(sheet)
            if is_of_class and not _is_same_book(other, book):
                others.append(other)
        return _same_assignment_first(others, sheet)

    def _list_receipts(self, sheet: MarkSheet) -> list[StoredBook]:
        return [receipt for receipt in self._receipts if receipt.grading.is_same_class(sheet)]

    def _list_others_and_receipts(
        self, book: StoredBook | None, sheet: MarkSheet
    ) -> list[StoredBook]:
        return self.list_others(book, sheet) + self._list_receipts(sheet)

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
        A later row of the result overrides an earlier one. The `table` overrides the book only if
        it `is_given` on the command line.
        """
        book_rows = []
        if book:
            for other in self.list_others(book, sheet):
                if other in self.named and _has_only_part_of_assignments(other, sheet):
                    book_rows += _read_book(other)
            book_rows += _read_rows_for_sheet(book, sheet)
        if table is None:
            return book_rows
        table_rows = self._read_staff_table(table, book, sheet)
        if is_given:
            return book_rows + table_rows
        return table_rows + book_rows

    def _read_staff_table(
        self, table: Path, book: StoredBook | None, sheet: MarkSheet
    ) -> list[Correction]:
        """Read a table from outside the book, which may have rows for the whole term."""
        # The table belongs to the book whose options name it, or else to the folder that it is in.
        if book and book.options.get("corrections") == table.resolve():
            owner = book
        else:
            owner = StoredBook(table.parent)

        # The first of these books that has recorded a row decides its assignment and maximum.
        books = self._list_others_and_receipts(book, sheet)
        if book:
            books.insert(0, book)
        books = _same_assignment_first(books, sheet)

        return [
            complete_row(row, owner, books)
            for row in read_corrections(table)
            if not _is_settled_elsewhere(row, sheet, books)
        ]

    def recall(
        self, book: StoredBook | None, sheet: MarkSheet, table: Path | None = None
    ) -> GradingMemory:
        """Return the memory of all gradings of the class of `sheet`, also those with `table`.

        For corrections and columns, `book` prevails. For the exports, the newest grading does,
        because the platform has only one gradebook, whichever book wrote the table.
        """
        table_receipt = _find_table_receipt(table) if table else None
        memory = GradingMemory()
        for stored in self._list_oldest_first(book, sheet, table_receipt):
            if stored is table_receipt:
                # The table may also have served another hand-in, which has its own column.
                memory = memory.merge(GradingMemory(stored.memory.seen))
            elif _shares_assignment(stored, sheet):
                memory = memory.merge(stored.memory)
            else:
                only_exports = GradingMemory(sent=stored.memory.sent)
                memory = memory.merge(only_exports)
        if book:
            without_exports = replace(book.memory, sent={})
            memory = memory.merge(without_exports)
            memory = memory.merge(book.grading.recall_replaced_work(sheet))
        return memory.merge(self._recall_names(book, sheet, table))

    def _recall_names(
        self, book: StoredBook | None, sheet: MarkSheet, table: Path | None
    ) -> GradingMemory:
        """Return only that part of `recall` which shows whom the corrections are for."""
        table_receipt = _find_table_receipt(table) if table else None
        memory = GradingMemory()
        for stored in self._list_oldest_first(book, sheet, table_receipt):
            memory = memory.merge(GradingMemory(former_names=stored.memory.former_names))
            memory = memory.merge(stored.grading._recall_names(sheet))
        return memory

    def _list_oldest_first(
        self, book: StoredBook | None, sheet: MarkSheet, table_receipt: StoredBook | None
    ) -> list[StoredBook]:
        """Return all records of the class in the order to merge them, as the last one prevails."""
        books = self._list_others_and_receipts(book, sheet)
        if book:
            books.append(book)
        if table_receipt and table_receipt.grading.is_same_class(sheet):
            books.append(table_receipt)
        return sorted(books, key=_find_time_of_record)

    def save_location(self, book: StoredBook) -> None:
        """Record beside the download where `book` is, for commands that start in another folder."""
        receipts_folder = self._receipts_folder
        book_folder = book.folder.resolve()
        is_beside_download = book_folder.parent == receipts_folder.parent
        if is_beside_download:
            return
        paths = set(_read_book_list(receipts_folder))
        paths.add(os.path.relpath(book_folder, receipts_folder))
        with suppress(OSError):
            receipts_folder.mkdir(exist_ok=True)
            replace_file(receipts_folder / _BOOK_LIST, os.fsencode("\n".join(sorted(paths))))

    def save_receipt(self, sheet: MarkSheet, *, has_table: bool = True) -> None:
        """Record the grading `sheet`, unless the download's folder is read-only.

        If the command has no table of corrections, the receipt keeps its earlier corrections.
        """
        kinds = "-".join(sheet.assignments)
        numbered_folders = (self._receipts_folder / f"{kinds}-{number}" for number in count(1))
        with suppress(OSError):
            unused_folder = _first_unused(numbered_folders)
            receipt = self._find_receipt(sheet)
            if receipt is None:
                StoredBook(unused_folder).save_record(sheet)
            elif has_table:
                receipt.save_record(sheet)
            else:
                receipt.save_memory(sheet)

    def _find_receipt(self, sheet: MarkSheet) -> StoredBook | None:
        """Return the receipt for the class and the assignments of `sheet`, if there is one."""
        for receipt in self._list_receipts(sheet):
            if _has_same_assignments(receipt, sheet):
                return receipt
        return None

    def list_warnings(
        self, book: StoredBook | None, sheet: MarkSheet, *, has_table: bool = False
    ) -> Iterator[str]:
        """Yield warnings if `sheet` lacks a receipt's corrections, or contradicts another book.

        If the command `has_table` of corrections, staff may delete a row to accept new work.
        """
        for receipt in self._list_receipts(sheet):
            baseline = receipt.find_baseline(sheet)
            omitted = baseline.list_deleted(sheet) if has_table else baseline.list_omitted(sheet)
            if omitted:
                students = join_words(f"{row.student} ({row.points})" for row in omitted)
                yield (
                    "Warning: an earlier command had corrections that this command leaves out. "
                    f"They were for {students}. Pass them with --corrections. To forget them, "
                    f"delete {receipt.folder}."
                )
        for other in self.list_others(book, sheet):
            if _shares_assignment(other, sheet):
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
        # Rows are compared by student, points and reason. So we clear what a grading has filled in.
        rows_elsewhere = set()
        for other in self._list_others_and_receipts(book, sheet):
            for row in other.grading.corrections:
                if row.assignment and row.assignment not in sheet.assignments:
                    rows_elsewhere.add(replace(row, assignment=None, max=None))
        if not rows_elsewhere or not book.corrections.exists():
            return []
        # Here the assignment is not cleared, so a row that names one never matches.
        rows = read_corrections(book.corrections)
        return [row for row in rows if replace(row, max=None, work=()) in rows_elsewhere]

    def find_omitted(
        self, book: StoredBook | None, sheet: MarkSheet
    ) -> tuple[StoredBook, list[Correction]] | None:
        """Return a book other than `book` and its corrections that `sheet` leaves out, if any."""
        for other in self.list_others(book, sheet):
            try:
                rows = _read_book(other)
            except IntakeError as error:
                if not _shares_assignment(other, sheet):
                    continue  # An invalid table of another assignment must not stop this grading.
                raise IntakeError(f"in the grade book {other.folder}: {error}") from None
            earlier = replace(other.grading, corrections=rows)
            if omitted := earlier.list_omitted(sheet):
                return other, omitted
        return None


def _find_table_receipt(table: Path) -> StoredBook:
    table = table.resolve()
    return StoredBook(table.parent / _RECEIPTS_FOLDER / _TABLE_RECEIPTS / table.name)


def save_table_receipt(table: Path | None, sheet: MarkSheet) -> None:
    """Record beside the staff's own `table` which work its rows are for, if that is possible."""
    if table and table.is_file() and not (table.parent / BOOK_STATE).exists():
        with suppress(OSError):
            _find_table_receipt(table).save_record(sheet)


def _shares_assignment(book: StoredBook, sheet: MarkSheet) -> bool:
    return not book.kinds.isdisjoint(sheet.assignments)


def _has_same_assignments(book: StoredBook, sheet: MarkSheet) -> bool:
    return book.kinds == set(sheet.assignments)


def _has_only_part_of_assignments(book: StoredBook, sheet: MarkSheet) -> bool:
    """Return whether `sheet` grades all assignments of `book`, and at least one more."""
    return book.kinds < set(sheet.assignments)


def _can_continue(book: StoredBook, sheet: MarkSheet) -> bool:
    """Return whether `sheet` may be written to `book`, according to rule 1."""
    is_new = not book.kinds
    has_all_assignments = book.kinds.issuperset(sheet.assignments)
    return (is_new or has_all_assignments) and book.grading.is_same_class(sheet)


def _is_same_book(book: StoredBook, other: StoredBook | None) -> bool:
    return other is not None and book.folder.resolve() == other.folder.resolve()


def _same_assignment_first(books: Sequence[StoredBook], sheet: MarkSheet) -> list[StoredBook]:
    same = [book for book in books if _shares_assignment(book, sheet)]
    different = [book for book in books if not _shares_assignment(book, sheet)]
    return same + different


def _first_unused(paths: Iterable[Path]) -> Path:
    return next(path for path in paths if not path.exists())


def _list_receipts_folders(inputs: Sequence[Path]) -> list[Path]:
    """Return the folders that may contain receipts: beside each input, and in the current one."""
    parents = [Path.cwd(), *(path.parent for path in inputs)]
    return sorted({parent / _RECEIPTS_FOLDER for parent in parents})


def _find_receipts(receipts_folders: Sequence[Path]) -> list[StoredBook]:
    receipts = []
    for folder in receipts_folders:
        for name in sorted(glob("*", root_dir=folder)):
            receipts.append(StoredBook(folder / name))
    return receipts


def _find_named_books(inputs: Sequence[Path]) -> list[StoredBook]:
    """Return the books in the current folder that are named after an input, shortest name first."""
    stems = "|".join(re.escape(path.stem) for path in inputs)
    pattern = re.compile(rf"({stems})((-mp[12]|-new)+(-\d+)?)?-grades")
    names = [name for name in glob("*-grades", include_hidden=True) if pattern.fullmatch(name)]
    names.sort(key=lambda name: (len(name), name))
    return [StoredBook(Path(name)) for name in names]


def _find_other_books(
    inputs: Sequence[Path], receipts_folders: Sequence[Path], named: Sequence[StoredBook]
) -> list[StoredBook]:
    """Return the books that are nearby or that `save_location` has listed, except the `named`."""
    folders = _search_book_folders(inputs)
    for receipts_folder in receipts_folders:
        for relative_path in _read_book_list(receipts_folder):
            folders.add((receipts_folder / relative_path).resolve())
    for book in named:
        folders.discard(book.folder.resolve())
    return [StoredBook(_shorten(folder)) for folder in sorted(folders)]


def _search_book_folders(inputs: Sequence[Path]) -> set[Path]:
    """Return the books one or two levels below the current folder, and those beside an input."""
    searches = {(Path(), "*"), (Path(), "*/*")}
    searches.update((path.parent, "*") for path in inputs)
    folders = set()
    for root, pattern in searches:
        for state in glob(f"{pattern}/{BOOK_STATE}", root_dir=root):
            folders.add((root / state).parent.resolve())
    # A student could submit a book. So one inside the inputs counts only if we have listed it.
    input_paths = set(inputs)
    return {folder for folder in folders if not _is_inside_any(folder, input_paths)}


def _is_inside_any(folder: Path, paths: set[Path]) -> bool:
    return folder in paths or any(parent in paths for parent in folder.parents)


def _shorten(folder: Path) -> Path:
    here = Path.cwd()
    return folder.relative_to(here) if folder.is_relative_to(here) else folder


def _find_time_of_record(book: StoredBook) -> float:
    try:
        return (book.results / RECORD_FILE).stat().st_mtime
    except OSError:
        return 0


def _read_book_list(receipts_folder: Path) -> list[str]:
    try:
        return os.fsdecode((receipts_folder / _BOOK_LIST).read_bytes()).splitlines()
    except OSError:
        return []


def _read_book(book: StoredBook) -> list[Correction]:
    """Read the staff's table that the options of `book` name, and then the book's own table."""
    rows = []
    if staff_table := book.options.get("corrections"):
        rows += _read_table(staff_table, book)
    rows += _read_table(book.corrections, book)
    return rows


def _read_rows_for_sheet(book: StoredBook, sheet: MarkSheet) -> list[Correction]:
    """Read the book's table, without the rows of an assignment that `sheet` does not grade."""
    rows = _read_table(book.corrections, book)
    if not sheet.assignments:
        return rows
    ungraded = book.kinds.difference(sheet.assignments)
    return [row for row in rows if row.assignment not in ungraded]


def _read_table(table: Path, owner: StoredBook) -> list[Correction]:
    if not table.exists():
        return []
    return [complete_row(row, owner) for row in read_corrections(table)]


def _is_settled_elsewhere(row: Correction, sheet: MarkSheet, books: Sequence[StoredBook]) -> bool:
    """Return whether `row`, from a table for the whole term, has served another assignment."""
    if not sheet.maxima or row.assignment in sheet.maxima:
        return False
    for book in books:
        is_other_assignment = row.assignment in book.kinds and book.kinds.isdisjoint(sheet.maxima)
        if is_other_assignment and book.find_recorded(row):
            return True
    return False


def complete_row(
    row: Correction, owner: StoredBook, others: Sequence[StoredBook] = ()
) -> Correction:
    """Add to `row` the assignment and maximum from the first book that has recorded the row.

    `owner` is the book that the row's table belongs to. Staff entered a new row while they looked
    at the last grading in `owner`, so that grading's assignment and maximum apply.
    """
    for book in (owner, *others):
        if recorded := book.find_recorded(row):
            return recorded
    completed = row.bind(owner.grading.maxima)
    return replace(completed, work=row.work)  # `bind` drops the work that staff have confirmed.
