"""Choose the grade book of a command that names none, and check a book against the work.

A checkpoint and a final submission have the same students, and often the same file name. Only staff
know whether new work belongs to an existing book. So without `--book`, a command continues a book
only if that book already has all of its work.
"""

import re
import shlex
from collections.abc import Iterator, Sequence
from glob import glob
from itertools import count
from pathlib import Path
from posixpath import basename

from ringscope.checking.course.official import Assignment
from ringscope.grading.books.mark_sheet import MarkSheet, StaffChoices
from ringscope.grading.books.stored_book import StoredBook
from ringscope.grading.submissions.assignment import list_common_kinds
from ringscope.grading.submissions.logs.grade import GradedLogSet
from ringscope.grading.submissions.programs.node_files import guess_node_kind
from ringscope.grading.submissions.programs.submission import FoundClass, Submission, assignment_of
from ringscope.peers.python.loading.files import MAX_SOURCE
from ringscope.support.intake.decoding import decode_leniently
from ringscope.support.intake.files import IntakeError, head_of
from ringscope.support.phrasing import join_words


class UnclearBookError(IntakeError):
    """A command may continue one of the `books`, or begin `new_book`."""

    def __init__(self, books: Sequence[Path], new_book: Path) -> None:
        self.books = books
        self.new_book = new_book
        super().__init__(self.describe(["..."]))

    def describe(self, command: Sequence[str]) -> str:
        """Return the question, with a complete `command` for each answer."""
        lines = ["only you know which grade book this work is for. Choose one of these commands."]
        for book in self.books:
            lines.append(f"To add it to {book}, with its corrections and its earlier work:")
            lines.append("  " + shlex.join([*command, "--book", str(book)]))
        lines.append("To begin a new grade book:")
        lines.append("  " + shlex.join([*command, "--book", str(self.new_book)]))
        return "\n".join(lines)


def list_named_books(inputs: Sequence[Path]) -> list[StoredBook]:
    """Return the books in the current folder that `find_new_folder` has named after an input."""
    stems = "|".join(re.escape(path.resolve().stem) for path in inputs)
    pattern = re.compile(rf"({stems})((-mp[12]|-new)+(-\d+)?)?-grades")
    names = [name for name in glob("*-grades", include_hidden=True) if pattern.fullmatch(name)]
    books = [StoredBook(Path(name)) for name in sorted(names, key=lambda name: (len(name), name))]
    return [book for book in books if not book.is_new]


def find_new_folder(download: Path, kinds: Sequence[Assignment]) -> Path:
    """Return a folder for a new book. It exists only if a grading in it was interrupted."""
    return next(path for path in _propose_folders(download, kinds) if StoredBook(path).is_new)


def _propose_folders(download: Path, kinds: Sequence[Assignment]) -> Iterator[Path]:
    """Yield names without end: `hw-grades`, `hw-mp1-grades`, `hw-mp1-2-grades`, and so on."""
    stem = download.resolve().stem
    assignment = "-".join(kinds) or "new"
    yield Path(f"{stem}-grades")
    yield Path(f"{stem}-{assignment}-grades")
    for number in count(2):
        yield Path(f"{stem}-{assignment}-{number}-grades")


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


def is_for_other_assignment(book: StoredBook, kinds: Sequence[Assignment]) -> bool:
    """Return whether `book` has none of the assignments `kinds`. Unknown ones may be the same."""
    return bool(book.kinds and kinds) and book.kinds.isdisjoint(kinds)


def check_same_assignment(book: StoredBook, kinds: Sequence[Assignment]) -> None:
    """Raise `IntakeError` if `book` belongs to another assignment than `kinds`."""
    if is_for_other_assignment(book, kinds):
        raise IntakeError(
            f"{book.folder} is the grade book of {join_words(map(str.upper, sorted(book.kinds)))}, "
            f"so it is not overwritten with {join_words(map(str.upper, kinds))}; "
            "choose another folder with --book"
        )
