"""Give an upload the grade book of its class, and pack that book for the next upload.

The book is a folder, as in the shell. It has the hand-ins, the cached runs, and the
staff's files. The roster, the settings and the corrections are in the class's `MarkSheet`.
"""

import json
import shutil
import zipfile
import zlib
from collections.abc import Iterator, Mapping, Sequence
from io import BytesIO
from pathlib import Path

from msgspec.structs import replace

from ringscope.checking.course.official import Assignment
from ringscope.grading.books.book_choice import preview_class
from ringscope.grading.books.earlier_grading import EarlierGrading
from ringscope.grading.books.grade_book import GradeBook
from ringscope.grading.books.hand_in_store import HandInStore
from ringscope.grading.books.mark_sheet import MarkSheet, StaffChoices
from ringscope.grading.books.stored_columns import check_same_column, find_stored_title
from ringscope.grading.students.roll_call import label_of
from ringscope.grading.students.roster import Roster
from ringscope.grading.submissions.assignment import list_common_kinds
from ringscope.grading.submissions.logs.grade import GradedLogSet
from ringscope.grading.submissions.logs.log_sets import LogClass
from ringscope.grading.submissions.programs.discovery import BOOK_STATE
from ringscope.grading.submissions.programs.submission import FoundClass, Submission
from ringscope.server.jobs.staff_choices import load_class, uploaded_tables
from ringscope.server.problems import invalid
from ringscope.server.storage.log_storage import ContinuedClass, KeptBook
from ringscope.server.wire.submissions import LogGrading
from ringscope.support.intake.files import IntakeError
from ringscope.support.phrasing import blank_unprintable, join_words

#: For each form field, the saved paths by uploaded file name.
Files = Mapping[str, Mapping[str, str]]
_STAFF_FIELDS = "skeleton", "staff_mp1", "tests"
#: SQLite stores no value above 1 GB. A larger first upload is graded, but its files are not kept.
_MAX_BOOK_BYTES = 500_000_000
_MAX_NAMES = 5


class ClassBook:
    """The grade book in the empty `folder`, for an upload or for the withdrawal of a hand-in.

    Attributes:
        earlier: The class that the upload continues, or None for a new class.
        earlier_book: Its graded programs, or None.
        results: The book's hidden folder, which also caches the runs of programs.
        store: Its hand-ins.
    """

    def __init__(self, folder: Path, continued: ContinuedClass | None) -> None:
        self._folder = folder
        self.earlier: LogGrading | None = None
        self.earlier_book: GradeBook | None = None
        self._has_files = False
        if continued:
            self.earlier, self.earlier_book = load_class(continued.content, continued.book)
            self._has_files = _unpack(continued.files, folder)
        self.results = folder / BOOK_STATE
        self.results.mkdir(0o700, exist_ok=True)
        self.store = HandInStore(self.results)
        if continued and continued.withdrawn:
            self.store.withdraw(continued.withdrawn)

    @property
    def sheet(self) -> MarkSheet | None:
        """The points, the roster and the staff's choices of the class that is continued."""
        return self.earlier.sheet if self.earlier else None

    def keep_text(self, name: str, given: tuple[str, str] | None) -> tuple[str, str] | None:
        """Store the name and the text of a `given` file. For None, return the stored ones."""
        path = self._folder / f"{name}.json"
        if given:
            path.write_text(json.dumps(given), "ascii")
        return tuple(json.loads(path.read_bytes())) if path.exists() else None

    def keep_staff_files(self, files: Files) -> Files:
        """Store the staff's uploaded `files`, and return them with those that the book has kept."""
        complete = dict(files)
        for field in _STAFF_FIELDS:
            folder = self._folder / field
            index = folder / "names.json"
            if files[field]:
                shutil.rmtree(folder, ignore_errors=True)
                folder.mkdir()
                index.write_text(json.dumps(list(files[field])), "ascii")
                for number, path in enumerate(files[field].values()):
                    shutil.copyfile(path, folder / str(number))
            elif index.exists():
                names = json.loads(index.read_bytes())
                complete[field] = {name: str(folder / str(n)) for n, name in enumerate(names)}
        self._check_staff_files(complete)
        return complete

    def _check_staff_files(self, files: Files) -> None:
        if self.sheet is None or self.sheet.settings is None or self._has_files:
            return
        settings = self.sheet.settings
        used = settings.skeleton, settings.has_staff_mp1, settings.tests
        fields = zip(_STAFF_FIELDS, used, strict=True)
        if missing := [f"`{field}`" for field, is_used in fields if is_used and not files[field]]:
            raise _refuse_incomplete(join_words(missing))

    def read_tables(
        self, files: Files, choices: StaffChoices
    ) -> tuple[Roster | None, StaffChoices]:
        """Like `uploaded_tables`, but the roster and the assignments default to the class's."""
        if self.sheet is None:
            return uploaded_tables(files, choices)
        roster, choices = uploaded_tables(files, choices, self.sheet.roster)
        if not choices.columns:
            keep_columns(self.sheet, roster)  # A missing column must be found before the grading.
        return roster, replace(
            choices, assignments=choices.assignments or self.sheet.choices.assignments
        )

    def check_programs(self, given: FoundClass, kinds: Sequence[Assignment]) -> None:
        """Raise `IntakeError` if the upload is for another assignment, or if work would be lost.

        Call this before `given` is added. `kinds` are the assignments that the request has named.
        """
        if self.sheet is None:
            return
        preview = preview_class(given.with_roster(given.roster), kinds)
        # Students of MP1 may submit their whole folder, which looks like MP2.
        usual = preview_class(self.store.collect(None), []).assignments
        is_explained = given.students < 2 or set(usual).intersection(preview.assignments)
        if kinds or not is_explained:
            _check_assignment(self.sheet, preview.assignments)
        self._check_complete(self.sheet, preview)

    def check_logs(self, given: Sequence[Submission], found: LogClass) -> None:
        """Like `check_programs`, for the uploaded folders of logs. `found` is the whole class."""
        if self.sheet is None:
            return
        _check_assignment(self.sheet, list_common_kinds([work.kind] for work in given if work.kind))
        ungraded = ((logs.student, GradedLogSet(logs.path, None)) for logs in found.sets)
        self._check_complete(self.sheet, MarkSheet.of_logs(ungraded, found.roster))

    def check_column(self, choices: StaffChoices, roster: Roster | None) -> None:
        """Raise `IntakeError` if the upload has added a hand-in, and names another column."""
        if self.sheet and self._has_files and self.store.added:
            check_same_column(choices, self.sheet.assignments, roster, self.sheet.memory)

    def _check_complete(self, earlier: MarkSheet, sheet: MarkSheet) -> None:
        if self._has_files:
            return
        matches = EarlierGrading.of(earlier).match_students(sheet)
        counts = {index: len(set(mark.paths)) for mark, index in matches}
        missing = [
            label_of(mark.who)
            for index, mark in enumerate(earlier.everybody)
            if counts.get(index, 0) < len(set(mark.paths))
        ]
        if missing:
            raise _refuse_incomplete(f"work by {join_words(missing, _MAX_NAMES)}")

    def list_notes(self, files: Files) -> Iterator[str]:
        """Yield sentences about what the upload takes from its class."""
        roster = self.sheet.roster if self.sheet else None
        if roster and roster.maxima and not files.get("roster"):
            yield (
                "The last upload had no new roster. If somebody has changed grades in "
                f"{roster.platform} since it was exported, an import undoes that. In that case, "
                "export the roster again, and upload it with the newest download."
            )

    def pack(self, logs: Sequence[str]) -> KeptBook:
        """Return the book in its stored form. `logs` are the earlier logs that the class keeps."""
        content = BytesIO()
        with zipfile.ZipFile(content, "w") as archive:
            for path in sorted(filter(Path.is_file, self._folder.rglob("*"))):
                method = zipfile.ZIP_STORED if path.suffix == ".zip" else zipfile.ZIP_DEFLATED
                archive.write(path, path.relative_to(self._folder), method, 1)
                if content.tell() > _MAX_BOOK_BYTES:
                    break
        if content.tell() <= _MAX_BOOK_BYTES:
            return KeptBook(content.getvalue(), logs)
        if self._has_files:
            raise invalid(
                f"with this upload, the class would keep over {_MAX_BOOK_BYTES:,} bytes of work; "
                "upload only the new submissions, or begin a new class",
                "too-large",
            )
        return KeptBook(b"", logs)


def keep_columns(sheet: MarkSheet, roster: Roster | None) -> Sequence[str]:
    """Return the columns that staff have chosen for `sheet`, as `roster` calls them.

    Raises `IntakeError` if `roster` lacks one of them.
    """
    columns = []
    for chosen_kind, title in sheet.choices.titles.items():
        kinds = [chosen_kind] if chosen_kind else sheet.assignments
        for kind in kinds:
            try:
                found = find_stored_title(kind, title, roster, sheet.roster, sheet.memory)
            except IntakeError as error:
                raise IntakeError(f"{error}. Choose another column for this class") from None
            columns.append(f"{kind}={found}")
    return columns


def _check_assignment(sheet: MarkSheet, submitted: Sequence[Assignment]) -> None:
    if sheet.assignments and submitted and set(submitted).isdisjoint(sheet.assignments):
        raise IntakeError(
            f"this class is for {join_words(map(str.upper, sheet.assignments))}, but the upload is "
            f"for {join_words(map(str.upper, submitted))}; upload it as a new class"
        )


def _unpack(files: bytes, folder: Path) -> bool:
    """Return whether `files` are an intact book. Nothing is written if they are not."""
    try:
        with zipfile.ZipFile(BytesIO(files)) as archive:
            if archive.testzip():
                return False
            archive.extractall(folder)
    except zipfile.BadZipFile, zlib.error, EOFError, ValueError, NotImplementedError:
        return False
    return True


def _refuse_incomplete(missing: str) -> IntakeError:
    return IntakeError(
        blank_unprintable(
            "the server has no files of this class, for example because an earlier release stored "
            f"it. So upload all of its files once more. This upload lacks {missing}"
        )
    )
