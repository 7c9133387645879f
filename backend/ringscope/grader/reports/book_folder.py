"""A grade book on the disk: all its formats, a page for each student, and results for regrading."""

import hashlib
import os
import weakref
from collections.abc import Iterable, Iterator
from contextlib import ExitStack, suppress
from io import StringIO
from pathlib import Path

from ringscope.grader.programs.submissions import BOOK_STATE, unique_name
from ringscope.grader.reports.corrections import CORRECTIONS_FILE, NO_CORRECTIONS
from ringscope.grader.reports.formats import write_html
from ringscope.grader.reports.grade_book import BOOK_FORMATS, GradeBook
from ringscope.grader.reports.platform_tables import IMPORTERS, platform_tables
from ringscope.grader.reports.platforms import GRADESCOPE_FILE, folder_name
from ringscope.intake import IntakeError
from ringscope.output import replace_file
from ringscope.system.files import lock_folder

_PAGE = "students/{}.html"
_FOR_STAFF = {
    "index.html": "index",
    "grades.csv": "csv",
    "excel.csv": "excel",
    "grades.jsonl": "json",
    "junit.xml": "junit",
}


class BookFolder:
    """The grade book in `folder`.  `results`: for `BatchOptions`.

    `corrections` is the staff's own file, and is only written if it is missing.

    Staff add to a spreadsheet of grades, so a file is replaced only if it is exactly as it was
    written; else `IntakeError` is raised.  So it is if another grader has the book open.
    """

    def __init__(self, folder: Path) -> None:
        self.folder, self.results = folder, folder / BOOK_STATE
        self.corrections = folder / CORRECTIONS_FILE
        self._journal = self.results / "written"
        self._written: set[str] = set()
        with suppress(FileNotFoundError):
            self._written = {*self._journal.read_text("utf-8").splitlines()}
        self._check([*_FOR_STAFF, *(f"{form}.csv" for form in IMPORTERS)])
        self.results.mkdir(0o700, parents=True, exist_ok=True)
        lock = ExitStack()
        self.close = weakref.finalize(self, lock.close)
        try:
            lock.callback(os.close, lock_folder(self.results))
        except BlockingIOError:
            raise IntakeError(
                f"{folder}: another grader is writing this book; wait for it, or choose another "
                "folder with --book"
            ) from None
        except OSError:
            pass  # some file systems know no locks

    def forget(self) -> None:
        """Delete the remembered results."""
        for path in self.results.iterdir():
            if path != self._journal:
                path.unlink()

    def write(self, book: GradeBook) -> None:
        """Write all files, and delete those of students who are no longer in the book."""
        files = {name: _content(part, form) for name, part, form in _files(book)}
        self._check(files)
        self._written |= {_entry(name, content) for name, content in files.items()}
        replace_file(self._journal, "".join(f"{one}\n" for one in sorted(self._written)).encode())
        for name, content in files.items():
            (self.folder / name).parent.mkdir(parents=True, exist_ok=True)
            replace_file(self.folder / name, content)
        if not self.corrections.exists():
            replace_file(self.corrections, NO_CORRECTIONS.encode())
        for name in {entry.partition(" ")[2] for entry in self._written} - files.keys():
            with suppress(OSError):
                if self._is_ours(name):
                    (self.folder / name).unlink()
                    (self.folder / name).parent.rmdir()

    def _is_ours(self, name: str) -> bool:
        return _entry(name, (self.folder / name).read_bytes()) in self._written

    def _check(self, names: Iterable[str]) -> None:
        for name in names:
            if (self.folder / name).exists() and not self._is_ours(name):
                raise IntakeError(
                    f"{self.folder / name}: exists already, and is not as Ringscope wrote it; "
                    "rename it, or choose another folder with --book"
                )


def _files(book: GradeBook) -> Iterator[tuple[str, GradeBook, str]]:
    """Yield the path of each file, what it shows, and its format."""
    yield from ((name, book, form) for name, form in _FOR_STAFF.items())
    tables = (table.form for table in platform_tables(book.sheet) if not table.problem)
    yield from ((f"{form}.csv", book, form) for form in tables)
    for row, name in zip(book.rows, _names(book), strict=True):
        own = book.of_student(row)
        yield _PAGE.format(name), own.without_secrets(), "html"
        yield f"gradescope/{name}/{GRADESCOPE_FILE}", own, "gradescope"


def _names(book: GradeBook) -> list[str]:
    """Return the name of each row's files."""
    taken: set[str] = set()
    students = (f"{row.first.student} {row.first.student_id}".strip() for row in book.rows)
    return [unique_name(folder_name(who), taken) for who in students]


def _content(book: GradeBook, form: str) -> bytes:
    text = StringIO()
    if form == "index":
        pages = [_PAGE.format(name) for name in _names(book)]
        write_html(book.sets, text, "grade_book.html", book=book, pages=pages)
    else:
        BOOK_FORMATS[form](book, text)
    return text.getvalue().encode()


def _entry(name: str, content: bytes) -> str:
    return f"{hashlib.sha256(content).hexdigest()} {name}"
