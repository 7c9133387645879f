"""Save a grade book in a folder, with tables for staff and a page for each student."""

import hashlib
import weakref
from collections.abc import Callable, Iterable, Iterator
from contextlib import ExitStack, suppress
from functools import partial
from io import StringIO
from pathlib import Path
from typing import TextIO

from ringscope.grading.books.corrections import CORRECTIONS_FILE, NO_CORRECTIONS
from ringscope.grading.books.grade_book import (
    BOOK_FORMATS,
    GradeBook,
    write_book_page,
    write_files_table,
)
from ringscope.grading.books.platform_columns import IMPORTERS
from ringscope.grading.books.platform_tables import platform_tables
from ringscope.grading.books.platforms import GRADESCOPE_FILE, folder_name
from ringscope.grading.books.stored_book import RECORD_FILE, ROSTER_COPY
from ringscope.grading.submissions.programs.discovery import BOOK_STATE
from ringscope.grading.submissions.programs.submission import unique_name
from ringscope.support.intake.files import IntakeError
from ringscope.support.output import replace_file
from ringscope.support.system.files import LOCK_FILE, lock_file

_INDEX = "index.html"
_PAGE = "students/{}.html"
_STAFF_FORMATS = {
    "grades.csv": "csv",
    "excel.csv": "excel",
    "grades.jsonl": "json",
    "junit.xml": "junit",
}


class BookFolder:
    """The folder in which a grade book is saved. It is locked until `close` is called.

    Staff may edit the tables of grades, so a file is only replaced if its content is still what
    Ringscope wrote.

    Attributes:
        results: The subfolder that caches results for the next grading. Pass it to `BatchOptions`.
        corrections: The path of the table in which staff override grades. Their rows are kept.

    Raises:
        IntakeError: If a report file was edited, or if another grader has locked the folder.
    """

    def __init__(self, folder: Path) -> None:
        self.folder = folder
        self.results = folder / BOOK_STATE
        self.corrections = folder / CORRECTIONS_FILE
        self._journal = self.results / "written"
        self._written: set[str] = set()
        with suppress(FileNotFoundError):
            self._written = set(self._journal.read_text("utf-8").splitlines())
        self._check_replaceable([_INDEX, *_STAFF_FORMATS, *(f"{form}.csv" for form in IMPORTERS)])
        self.results.mkdir(0o700, parents=True, exist_ok=True)
        lock = ExitStack()
        self.close = weakref.finalize(self, lock.close)
        try:
            lock.callback(lock_file(self.results / LOCK_FILE).release)
        except TimeoutError:
            raise IntakeError(
                f"{folder}: another grader is writing this grade book; wait until it finishes, or "
                "choose another folder with --book"
            ) from None
        except OSError:
            pass  # Some file systems do not support locks.

    def forget(self) -> None:
        """Delete the cached results, so that all submissions are graded again."""
        kept = self._journal.name, LOCK_FILE, RECORD_FILE, ROSTER_COPY
        for path in self.results.iterdir():
            if path.is_file() and path.name not in kept:
                path.unlink()

    def write(self, book: GradeBook) -> None:
        """Write all files of the book, and delete unedited files that are no longer part of it.

        Raises `IntakeError`, and writes nothing, if this would overwrite a file that was edited.
        """
        files = {name: _render(write) for name, write in _files(book)}
        self._check_replaceable(files)
        self._written |= {_journal_entry(name, content) for name, content in files.items()}
        replace_file(
            self._journal, "".join(f"{entry}\n" for entry in sorted(self._written)).encode()
        )
        for name, content in files.items():
            (self.folder / name).parent.mkdir(parents=True, exist_ok=True)
            replace_file(self.folder / name, content)
        if not self.corrections.exists():
            replace_file(self.corrections, NO_CORRECTIONS.encode())
        for name in {entry.partition(" ")[2] for entry in self._written} - files.keys():
            with suppress(OSError):
                if self._is_unedited(name):
                    (self.folder / name).unlink()
                    (self.folder / name).parent.rmdir()

    def _is_unedited(self, name: str) -> bool:
        return _journal_entry(name, (self.folder / name).read_bytes()) in self._written

    def _check_replaceable(self, names: Iterable[str]) -> None:
        for name in names:
            if (self.folder / name).exists() and not self._is_unedited(name):
                raise IntakeError(
                    f"{self.folder / name}: already exists. Someone has edited this file, or "
                    "Ringscope did not write it; rename the file, or choose another folder with "
                    "--book"
                )


def _files(book: GradeBook) -> Iterator[tuple[str, Callable[[TextIO], None]]]:
    """Yield the relative path of each file of the book, and the function that writes the file."""
    taken: set[str] = set()
    students = (f"{row.first.student} {row.first.student_id}".strip() for row in book.rows)
    names = [unique_name(folder_name(student), taken) for student in students]
    yield _INDEX, partial(write_book_page, book, pages=list(map(_PAGE.format, names)))
    yield "files.csv", partial(write_files_table, book)
    formats = dict(_STAFF_FORMATS)
    for table in platform_tables(book.sheet):
        if not table.problem:
            formats[f"{table.form}.csv"] = table.form
    for path, form in formats.items():
        yield path, partial(BOOK_FORMATS[form], book)
    for name, row, public in zip(names, book.rows, book.without_secrets().rows, strict=True):
        yield _PAGE.format(name), partial(write_book_page, book, row=public)
        yield f"gradescope/{name}/{GRADESCOPE_FILE}", partial(book.write_gradescope, row)


def _render(write: Callable[[TextIO], None]) -> bytes:
    text = StringIO()
    write(text)
    return text.getvalue().encode()


def _journal_entry(name: str, content: bytes) -> str:
    return f"{hashlib.sha256(content).hexdigest()} {name}"
