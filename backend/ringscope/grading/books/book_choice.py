"""Tell a newer download of a hand-in from another hand-in of the same assignment.

A checkpoint and a final hand-in have the same students, and often the same file name. Only the
first kind of download may continue a grade book. `Download` compares the command's files with the
work that a book has kept. If that evidence does not fit the book's name, staff must choose.
"""

import re
import shlex
from collections.abc import Mapping, Sequence
from functools import cached_property
from pathlib import Path

from ringscope.checking.course.official import Assignment
from ringscope.grading.books.kept_work import Attempt, KeptWork
from ringscope.grading.books.mark_sheet import MarkSheet, StaffChoices
from ringscope.grading.books.newest_work import group_attempts
from ringscope.grading.books.stored_book import StoredBook
from ringscope.grading.books.stored_columns import is_other_column
from ringscope.grading.students.folder_names import without_extension
from ringscope.grading.submissions.programs.submission import FoundClass
from ringscope.support.intake.files import IntakeError

#: The number that a browser adds to a repeated download, as in `submissions (1).zip`.
_COPY_NUMBER = re.compile(r" ?\(\d+\)$")
#: In a smaller class, it is not unusual that everybody submits again.
_MIN_RESUBMITTERS = 4


class UnclearBookError(IntakeError):
    """A command may continue one of the `books`, or begin another hand-in in `new_book`."""

    def __init__(self, reason: str, books: Sequence[Path], new_book: Path) -> None:
        self.reason = reason
        self.books = books
        self.new_book = new_book
        super().__init__(self.describe(["..."]))

    def describe(self, command: Sequence[str]) -> str:
        """Return the question, with a complete `command` for each answer."""
        lines = [f"{self.reason} Choose one of these commands."]
        for book in self.books:
            lines.append(f"To continue {book}, with its corrections and its work:")
            lines.append("  " + shlex.join([*command, "--book", str(book)]))
        lines.append("To begin another hand-in, without these:")
        lines.append("  " + shlex.join([*command, "--book", str(self.new_book)]))
        return "\n".join(lines)


class Download:
    """The work in a command's `inputs`.

    Args:
        unmatched: The submissions, before any comparison with the roster.
        sheet: The preview of the same class.
        columns: The values of --column that staff have typed.
    """

    def __init__(
        self,
        inputs: Sequence[Path],
        unmatched: FoundClass,
        sheet: MarkSheet,
        columns: Sequence[str],
    ) -> None:
        self._inputs = inputs
        self._unmatched = unmatched
        self._sheet = sheet
        self._titles = StaffChoices(columns=columns).titles
        self._kept: dict[Path, list[Attempt]] = {}

    def rate(self, book: StoredBook) -> tuple[bool, int, int]:
        """Return a key that is higher for the book that this download is more likely to be for."""
        has_column = not self._has_other_column(book, {})
        return has_column, self._count_unchanged(book), book.grading.count_shared(self._sheet)

    def select_likely(self, books: Sequence[StoredBook]) -> list[StoredBook]:
        """Return the `books` that have some of this work, or else all. The likeliest is first."""
        books = sorted(books, key=self.rate, reverse=True)
        return [book for book in books if self._count_unchanged(book)] or books

    def find_tie(self, book: StoredBook, others: Sequence[StoredBook]) -> str:
        """Return a sentence if this download fits one of the `others` as well as `book`, or ""."""
        is_tie = any(self.rate(other) == self.rate(book) for other in others)
        if is_tie and not self._count_unchanged(book):
            return "these submissions fit several grade books of this class and assignment."
        return ""

    def find_reason_for_new_book(self, book: StoredBook) -> str:
        """Return why this download may be another hand-in than that of `book`, or ""."""
        if not self._list_kept(book):
            return ""
        if self._has_other_column(book, {}) and not self._is_repeated(book):
            return f"these submissions and --column differ from the last grading in {book.folder}."
        if self.is_all_new(book):
            return f"{book.folder} has these students, but none of these submissions."
        return ""

    def find_reason_to_continue(self, book: StoredBook, table: Path | None) -> str:
        """Return why this download may belong to `book`, which has another name, or "".

        `table` is the table of corrections that staff have passed, if any.
        """
        if not self._count_shared_submitters(book):
            return ""
        uploads = {_identify(attempt) for attempt in self._attempts if attempt.student.attempt}
        has_same_upload = not uploads.isdisjoint(map(_identify, self._list_kept(book)))
        if has_same_upload and self._lacks_work(book):
            return f"{book.folder} has some of these uploads, and work that this command lacks."
        takes_corrections = table and table.resolve() == book.corrections.resolve()
        if self._is_named_like_copy(book) and not takes_corrections:
            return f"{book.folder} has an earlier download of this class and assignment."
        return ""

    def is_all_new(self, book: StoredBook) -> bool:
        """Return whether most students of `book` have submitted again, and no work is the same."""
        shared = self._count_shared_submitters(book)
        if not self._list_kept(book) or 2 * shared <= len(book.grading.submitters):
            return False
        # Folders and repositories have no upload ids, and everybody may change them overnight.
        if not self._unmatched.inventory.platforms:
            return False
        # A platform's newer download would have everybody again.
        is_incomplete = shared > 1 and self._lacks_uploader(book)
        return (shared >= _MIN_RESUBMITTERS or is_incomplete) and not self._count_unchanged(book)

    def is_for_other_column(self, book: StoredBook, filled: Mapping[Assignment, str]) -> bool:
        """Return whether `book` has only other work, and has sent it to another column.

        `filled` has the columns that count if staff have typed none.
        """
        return self._has_other_column(book, filled) and not self._count_unchanged(book)

    @cached_property
    def _attempts(self) -> list[Attempt]:
        return group_attempts(self._unmatched.submissions, ())

    def _list_kept(self, book: StoredBook) -> list[Attempt]:
        if book.folder not in self._kept:
            attempts = KeptWork(book.results).list_attempts()
            kinds = self._sheet.assignments
            self._kept[book.folder] = [attempt for attempt in attempts if attempt.may_be_for(kinds)]
        return self._kept[book.folder]

    def _count_shared_submitters(self, book: StoredBook) -> int:
        return len(book.grading.submitters) - book.grading.count_left_out(self._sheet)

    def _count_unchanged(self, book: StoredBook) -> int:
        """Count the attempts that `book` has, too. An option can change a digest, but not an id."""

        def identify(attempt: Attempt) -> object:
            return attempt.student.key, attempt.student.attempt or attempt.digest

        kept = set(map(identify, self._list_kept(book)))
        return sum(identify(attempt) in kept for attempt in self._attempts)

    def _is_repeated(self, book: StoredBook) -> bool:
        kept = set(map(_identify, self._list_kept(book)))
        return kept.issuperset(map(_identify, self._attempts)) and not self._lacks_uploader(book)

    def _lacks_uploader(self, book: StoredBook) -> bool:
        """Return whether `book` has work from a platform by somebody who is missing here."""
        names = {attempt.student.name for attempt in self._attempts}
        students = [attempt.student for attempt in self._list_kept(book)]
        return any(student.platform and student.name not in names for student in students)

    def _lacks_work(self, book: StoredBook) -> bool:
        """Return whether `book` has mailed or newer work that a new book would not get."""
        newest: dict[object, str] = {}
        for attempt in sorted(self._attempts, key=lambda attempt: attempt.student.attempt):
            newest[attempt.student.key] = attempt.student.attempt
        for student in (attempt.student for attempt in self._list_kept(book)):
            if student.key in newest:
                if newest[student.key] < student.attempt:
                    return True
            elif not student.platform:  # A platform leaves out students who have left the course.
                return True
        return False

    def _is_named_like_copy(self, book: StoredBook) -> bool:
        """Return whether only a browser's number tells an input from one of the book's."""
        earlier = {book.folder.name.removesuffix("-grades")}
        for attempt in self._list_kept(book):
            earlier.update(without_extension(part) for part in attempt.works[0].folder.parts)
        for path in self._inputs:
            name = without_extension(path.name)
            stem = _COPY_NUMBER.sub("", name)
            if any(_COPY_NUMBER.sub("", other) == stem for other in earlier - {name}):
                return True
        return False

    def _has_other_column(self, book: StoredBook, filled: Mapping[Assignment, str]) -> bool:
        """Return whether the grades go into another column of Canvas than those of `book`."""
        stored_titles = StaffChoices(columns=book.options.get("columns", ())).titles
        for kind in self._sheet.assignments:
            title = self._titles.get(kind) or self._titles.get(None) or filled.get(kind)
            is_repeated = title == stored_titles.get(kind)
            if (
                title
                and not is_repeated
                and is_other_column(kind, title, self._sheet.roster, book.memory)
            ):
                return True
        return False


def _identify(attempt: Attempt) -> tuple[object, ...]:
    return attempt.student.key, attempt.student.attempt, attempt.digest
