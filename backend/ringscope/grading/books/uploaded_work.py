"""Combine an upload with the work that its class has kept, by the rules of a grade book.

Those rules compare the inputs of commands, such as `submissions.zip` and `mailed`. An upload has no
paths, so each uploaded file or folder gets a path in the book that does not exist on disk.
"""

from collections import defaultdict
from collections.abc import Iterator, Mapping, Sequence
from pathlib import Path

import msgspec

from ringscope.grading.books.kept_work import Attempt, KeptWork
from ringscope.grading.books.newest_work import NewestWork, find_newest_work
from ringscope.grading.students.roster import Roster
from ringscope.grading.submissions.assignment import AssignmentSettings, CountedAttempt
from ringscope.grading.submissions.inventory import Inventory
from ringscope.grading.submissions.logs.log_folders import LogFolder
from ringscope.grading.submissions.logs.log_scenarios import (
    ASSIGNMENT_OF,
    FoundLog,
    Guess,
    UnreadableLog,
    identify_folder_logs,
)
from ringscope.grading.submissions.logs.log_sets import Finder, LogClass
from ringscope.grading.submissions.programs.discovery import BOOK_STATE, class_in
from ringscope.grading.submissions.programs.program_grade import ProgramGrade
from ringscope.grading.submissions.programs.submission import (
    FoundClass,
    Skeleton,
    StudentFolder,
    Submission,
)
from ringscope.grading.submissions.programs.workspace import MAX_FILE
from ringscope.grading.submissions.work_digest import compute_digest
from ringscope.simulation.scenario import Scenario
from ringscope.support.intake.archives import ARCHIVE_ENDING, ZipLimits
from ringscope.support.intake.files import UserFile, head_of
from ringscope.support.intake.trees import FileTree, Student

#: The page packs several dropped files and folders into one archive with this name.
_BUNDLE = "dropped.zip"


class UploadedWork:
    """The work of the class whose grade book is in `folder`, with the uploaded files `names`.

    Attributes:
        results: The book's hidden folder, which also caches the runs of programs.
        given: The uploaded programs, once `add_programs` has found them.
        newest: The class to grade, once `add_programs` or `add_logs` has found it.
    """

    def __init__(self, folder: Path, names: Sequence[str]) -> None:
        self.results = folder / BOOK_STATE
        self.results.mkdir(0o700, parents=True, exist_ok=True)
        self.given = FoundClass([])
        self.newest = NewestWork(FoundClass([]), [], [])
        self._store = KeptWork(self.results)
        self._inputs = folder.resolve() / "uploads"
        is_bundle = len(names) > 1 or names[0] == _BUNDLE
        self._archive = "" if is_bundle else ARCHIVE_ENDING.sub("", Path(names[0]).name)
        self._log_folders: dict[int, LogFolder] = {}  # By the id of their submission's `home`.

    @property
    def has_new_work(self) -> bool:
        """Whether the upload has an attempt that the book has not stored yet."""
        known = {(old.student.attempt, old.digest) for old in self._store.list_attempts()}
        return any((new.student.attempt, new.digest) not in known for new in self.newest.attempts)

    def list_kept(self) -> list[Submission]:
        """Return the submissions that the class had before this upload."""
        attempts = map(self._store.load, self._store.list_attempts())
        return [work for attempt in attempts for work in attempt.works]

    def add_programs(
        self,
        tree: FileTree,
        origin: Path,
        skeleton: Skeleton,
        student: str | None,
        roster: Roster | None,
        settings: AssignmentSettings,
    ) -> FoundClass:
        """Return the class with the programs in `tree`. See `class_in`."""
        unmatched = class_in(tree, origin, skeleton, student, settings.language, roster)
        self.given = unmatched
        works = [
            work._replace(folder=work.folder.relative_to(origin)) for work in unmatched.submissions
        ]
        self._merge(unmatched._replace(submissions=works), settings.attempt, has_parts=False)
        found = self.newest.found
        submissions = []
        for work in found.submissions:
            _, *parts = work.folder.relative_to(self._inputs).parts
            submissions.append(work._replace(folder=origin.joinpath(*parts)))
        return found._replace(submissions=submissions)

    def add_logs(
        self,
        files: Mapping[str, Path],
        scenario: Scenario | None,
        limits: ZipLimits,
        roster: Roster | None,
        settings: AssignmentSettings,
    ) -> LogClass:
        """Return the class with the logs in `files`. See `uploaded_log_class`."""
        finder = Finder(scenario, roster, settings)
        finder.add_upload(files, limits)
        if not finder.log_folders:
            return finder.finish()
        origin = finder.log_folders[0].origin
        works = list(map(as_submission, finder.log_folders))
        for work, log_folder in zip(works, finder.log_folders, strict=True):
            self._log_folders[id(work.home)] = log_folder
        found = FoundClass(works, finder.inventory or Inventory(), roster)
        self._merge(found, settings.attempt, has_parts=True)

        finder.log_folders = []
        for attempt in self.newest.attempts:
            if attempt.file:
                finder.log_folders.append(restore_log_folder(attempt, origin))
            else:
                finder.log_folders.append(self._find_log_folder(attempt))
        if self.newest.kept or self.newest.obsolete:
            inventory = self.newest.found.inventory
            finder.inventory = Inventory(inventory.platforms, inventory.unassigned)
        return finder.finish()

    def _find_log_folder(self, attempt: Attempt) -> LogFolder:
        return self._log_folders[id(attempt.works[0].home)]._replace(student=attempt.student)

    def _merge(self, unmatched: FoundClass, rule: CountedAttempt, *, has_parts: bool) -> None:
        known = {attempt.student for attempt in self._store.list_attempts()}
        inputs = []
        works = []
        for work in unmatched.submissions:
            source = self._name_input(work)
            inputs.append(source)
            student = self._recognise(work.student, known)
            works.append(work._replace(folder=source / work.folder, student=student))
        given = unmatched._replace(submissions=works)
        # A class has one result for all of its assignments, so no work is left out.
        self.newest = find_newest_work(given, inputs, self._store, (), rule, has_parts=has_parts)

    def _name_input(self, work: Submission) -> Path:
        """One folder may hold a download and mailed work, which must not replace each other."""
        top = self._archive or next(iter(work.folder.parts), "")
        return self._inputs / f"{work.student.platform}-{top}"

    def _recognise(self, student: Student, known: set[Student]) -> Student:
        """The folder `ann` in class.zip is called `class/ann` if it comes with other files."""
        if self._archive:
            other = student._replace(name=f"{self._archive}/{student.name}")
        else:
            other = student._replace(name=student.name.partition("/")[2])
        return other if other in known and student not in known else student

    def save_programs(self, grades: Sequence[ProgramGrade]) -> None:
        """Store the uploaded programs. `grades` show which files the book must keep."""
        self._store.save(self.newest.attempts, grades, self.newest.obsolete)

    def save_logs(self) -> None:
        """Store the uploaded logs."""
        attempts = []
        needed: dict[str, set[str]] = defaultdict(set)
        for attempt in self.newest.attempts:
            if attempt.file is None:
                log_folder = self._find_log_folder(attempt)
                attempts.append(attempt._replace(details=describe_logs(log_folder)))
                needed[log_folder.path] |= list_log_files(log_folder)
        self._store.save_files(attempts, needed, self.newest.obsolete)


# Convert a student's logs to and from the form in which a grade book keeps an attempt. A folder's
# place in its download helps to recognise its logs. So we store what was recognised, and do not
# search the kept files again.


class _Log(msgspec.Struct, frozen=True):
    """The fields of a `FoundLog`, except for its file."""

    path: str
    test: str | None
    rank: int
    guess: Guess
    run: int
    folder: str
    submitted_as: str


class _Details(msgspec.Struct, frozen=True):
    logs: Sequence[_Log]
    has_archive: bool
    is_file: bool


def as_submission(log_folder: LogFolder) -> Submission:
    """Return `log_folder` as a submission whose name is its path."""
    kinds = {ASSIGNMENT_OF[log.test] for log in log_folder.logs if log.test}
    return Submission(
        name=log_folder.path,
        folder=Path(log_folder.path),
        student=log_folder.student,
        files=log_folder.files,
        kind=kinds.pop() if len(kinds) == 1 else None,
        notes=tuple(log_folder.notes),
        home=StudentFolder(log_folder.files, log_folder.unread),
        digest=compute_digest(_list_parts(log_folder)),
    )


def _list_parts(log_folder: LogFolder) -> Iterator[str | bytes]:
    for name in list_log_files(log_folder) & log_folder.files.keys():
        file = log_folder.files[name]
        yield ascii(name).encode() + head_of(file, min(file.size + 1, MAX_FILE))
    yield from log_folder.unread


def list_log_files(log_folder: LogFolder) -> set[str]:
    """Return the names of the files that have the logs of `log_folder`."""
    return {log.submitted_as for log in log_folder.logs}


def describe_logs(log_folder: LogFolder) -> object:
    """Return the value of `Attempt.details` for `log_folder`."""
    logs = [
        _Log(log.path, log.test, log.rank, log.guess, log.run, log.folder, log.submitted_as)
        for log in log_folder.logs
    ]
    return _Details(logs, log_folder.has_archive, log_folder.is_file)


def restore_log_folder(attempt: Attempt, origin: Path) -> LogFolder:
    """Return the hand-in that a loaded `attempt` was made from, as if it came from `origin`."""
    [work] = attempt.works
    details = msgspec.convert(attempt.details, _Details)
    runs: dict[tuple[str, int], UserFile] = {}
    for name in {log.submitted_as for log in details.logs} & work.files.keys():
        for found in identify_folder_logs("", {name: work.files[name]}):
            runs[name, found.run] = found.file
    logs = []
    for log in details.logs:
        unreadable = UnreadableLog(f"{log.submitted_as} cannot be read, or is too large to keep")
        file = runs.get((log.submitted_as, log.run), unreadable)
        logs.append(FoundLog(file=file, **msgspec.structs.asdict(log)))
    return LogFolder(
        origin,
        work.name,
        work.student,
        logs,
        work.home.unopened,
        work.notes,
        details.has_archive,
        details.is_file,
        work.files,
    )
