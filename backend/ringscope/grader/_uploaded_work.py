"""Combine an upload with the work that its class has kept, by the rules of a grade book.

Those rules compare the inputs of commands, such as `submissions.zip` and `mailed`. An upload has no
paths, so each uploaded file or folder gets a path in the book that does not exist on disk.
"""

from collections import defaultdict
from collections.abc import Mapping, Sequence
from pathlib import Path

from ringscope.grader.assignment import AssignmentSettings, CountedAttempt
from ringscope.grader.inventory import Inventory
from ringscope.grader.logs.hand_ins import HandIn
from ringscope.grader.logs.log_sets import Finder, LogClass
from ringscope.grader.programs._submission import FoundClass, Skeleton, Submission
from ringscope.grader.programs.program_grade import ProgramGrade
from ringscope.grader.programs.submissions import BOOK_STATE, class_in
from ringscope.grader.reports._kept_logs import (
    as_submission,
    describe_logs,
    list_log_files,
    restore_hand_in,
)
from ringscope.grader.reports._kept_work import Attempt, KeptWork
from ringscope.grader.reports._newest_work import NewestWork, find_newest_work
from ringscope.intake.archives import ARCHIVE_ENDING, ZipLimits
from ringscope.intake.roster import Roster
from ringscope.intake.trees import FileTree, Student
from ringscope.scenario import Scenario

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
        self._hand_ins: dict[int, HandIn] = {}  # By the id of their submission's `home`.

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
        if not finder.hand_ins:
            return finder.finish()
        origin = finder.hand_ins[0].origin
        works = list(map(as_submission, finder.hand_ins))
        for work, hand_in in zip(works, finder.hand_ins, strict=True):
            self._hand_ins[id(work.home)] = hand_in
        found = FoundClass(works, finder.inventory or Inventory(), roster)
        self._merge(found, settings.attempt, has_parts=True)

        finder.hand_ins = []
        for attempt in self.newest.attempts:
            if attempt.file:
                finder.hand_ins.append(restore_hand_in(attempt, origin))
            else:
                finder.hand_ins.append(self._find_hand_in(attempt))
        if self.newest.kept or self.newest.obsolete:
            inventory = self.newest.found.inventory
            finder.inventory = Inventory(inventory.platforms, inventory.unassigned)
        return finder.finish()

    def _find_hand_in(self, attempt: Attempt) -> HandIn:
        return self._hand_ins[id(attempt.works[0].home)]._replace(student=attempt.student)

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
                hand_in = self._find_hand_in(attempt)
                attempts.append(attempt._replace(details=describe_logs(hand_in)))
                needed[hand_in.path] |= list_log_files(hand_in)
        self._store.save_files(attempts, needed, self.newest.obsolete)
