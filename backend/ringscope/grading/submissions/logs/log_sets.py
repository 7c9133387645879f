"""Find the logs in files, folders, archives and uploads, and group them by student.

A log set contains the logs of one submission for one assignment, such as create.log, delete.log,
read.log and update.log. A folder or archive may contain the sets of a whole class. The command line
and the server both use these steps:

1. Search each input for logs. `LogTree` determines which student each log belongs to.
2. Group each student's folders and files into attempts. Logs of two attempts are never merged.
3. Let `collect_evidence` decide which logs are graded.
"""

from collections import defaultdict
from collections.abc import Callable, Mapping, Sequence
from functools import partial
from operator import attrgetter
from pathlib import Path
from posixpath import basename
from typing import NamedTuple

from msgspec.structs import replace

from ringscope.checking.course.official import Assignment, course_test
from ringscope.grading.dbg_log.course_log import CourseLog, RunConditions
from ringscope.grading.dbg_log.log_file import LogExcerpt, read_log_file
from ringscope.grading.dbg_log.log_runs import MAX_RESTORED, RestoredLog
from ringscope.grading.students.folders import group_inputs, open_input
from ringscope.grading.students.owners import count_names, name_owner
from ringscope.grading.students.roll_call import RosterIndex
from ringscope.grading.students.roster import Roster, read_roster
from ringscope.grading.submissions.assignment import AssignmentSettings
from ringscope.grading.submissions.attempts import drop_repeated, identify_attempts
from ringscope.grading.submissions.inventory import Inventory
from ringscope.grading.submissions.logs.evidence import (
    LogSet,
    collect_evidence,
    scenario_assignment,
    set_of_scenario,
)
from ringscope.grading.submissions.logs.leftovers import find_source_folders, is_source
from ringscope.grading.submissions.logs.log_folders import LogFolder, group_attempts
from ringscope.grading.submissions.logs.log_scenarios import (
    ASSIGNMENT_OF,
    FoundLog,
    identify_as,
    identify_folder_logs,
    owner_of,
)
from ringscope.grading.submissions.logs.log_tree import (
    LogTree,
    describe_unreadable_files,
    find_logs,
)
from ringscope.simulation.scenario import Scenario
from ringscope.support.intake.archives import ARCHIVE_ENDING, ZipLimits
from ringscope.support.intake.files import DiskFile, IntakeError, UserFile, head_of
from ringscope.support.intake.recognition import KIND_BYTES, KIND_NAMES, kind_of
from ringscope.support.intake.trees import FileTree, Student, uploaded_tree

NO_LOGS = (
    "it contains no logs of the course's scenarios, such as create.log; to grade source code, use "
    "`ringscope grade-program`"
)
#: The excerpt that is used in place of a missing log.
NO_LOG = LogExcerpt([], 0, 0, 0, ())


class LogClass(NamedTuple):
    """The logs of a whole class or a single student, grouped by student and assignment in `sets`.

    `inventory` lists the files that belong to no student, and the students who submitted nothing.
    It is None if the input does not look like the submissions of a whole class.
    """

    sets: list[LogSet]
    inventory: Inventory | None = None
    roster: Roster | None = None


def find_log_class(
    paths: Path | Sequence[Path],
    scenario: Scenario | None = None,
    roster: Path | None = None,
    corrections: Path | None = None,
    settings: AssignmentSettings | None = None,
) -> LogClass:
    """Find the logs at `paths`, and group them into sets by student and assignment.

    An input that cannot be graded becomes a `LogSet` with a `problem`, so that every submission
    gets a result. Raises `IntakeError` if the roster cannot be read.

    Args:
        paths: Logs, folders or archives.
        scenario: The scenario to assume for a single log, or for logs whose names give none.
        roster: The table of the enrolled students.
        corrections: The staff's table of corrections, so that it is not taken for a submission.
        settings: They decide the assignment of logs that do not show it clearly. Each attempt gets
            its own sets, so pass the settings to `MarkSheet.of_logs` too.
    """
    finder = Finder(scenario, read_roster(roster) if roster else None, settings)
    tables = [table for table in (roster, corrections) if table]
    if isinstance(paths, Path):
        paths = [paths]
    for path, only in group_inputs(paths, tables).items():
        name = path.as_posix()  # Reports split this name at forward slashes.
        try:
            if scenario is not None:
                scenario_assignment(scenario)
            tree = open_input(path, only, tables)
            if path.is_file() and (file := _only_file(tree, path.name)):
                finder.add_file(path, name, file)
            else:
                finder.add_tree(path, tree, partial(_join, name))
        except IntakeError as error:
            finder.add_unreadable(path, str(error))
        except OSError as error:
            finder.add_unreadable(path, f"it cannot be read: {error.strerror or error}")
    return finder.finish()


def uploaded_log_class(
    files: Mapping[str, Path],
    scenario: Scenario | None = None,
    limits: ZipLimits | None = None,
    roster: Roster | None = None,
    settings: AssignmentSettings | None = None,
) -> LogClass:
    """Find the logs in uploaded files and archives, and group them by student and assignment.

    `files` maps each name sent by the browser to the stored file. The name is never opened as a
    path. Raises `IntakeError` for an unsafe or repeated name, or if the upload is one bad archive.
    """
    finder = Finder(scenario, roster, settings)
    finder.add_upload(files, limits)
    return finder.finish()


def log_sets_among(
    files: Mapping[str, UserFile], owner: str = "", kind: Assignment | None = None
) -> list[LogSet]:
    """Find the logs among the files of one attempt, and return one `LogSet` per assignment.

    `owner` is the student's name if a class is graded. `kind` is the assignment, if it is known.
    """
    tree = FileTree(dict(files))
    logs = [
        log._replace(submitted_as=log.path)
        for found in find_logs(tree, None).values()
        for log in found
    ]
    if kind:
        logs = identify_as(kind, logs)
    unread = describe_unreadable_files(tree)
    log_folder = LogFolder(Path(), "", Student("", "", ""), logs, unread, files=files)
    return _Attempt([log_folder], owner, is_course=True).build_sets(None, ())


def open_log(log_set: LogSet, test: str) -> tuple[CourseLog, LogExcerpt]:
    """Read the log of the scenario `test`, and return it both parsed and as an excerpt.

    A missing log is treated as empty. Raises `IntakeError` if the log cannot be read.
    """
    try:
        excerpt = NO_LOG
        if test in log_set.logs:
            with log_set.logs[test].open() as file:
                excerpt = read_log_file(file)
    except OSError as error:
        why = f"{test}: the log cannot be read: {error.strerror or error}"
        raise IntakeError(why) from None
    except IntakeError as error:
        raise IntakeError(f"{test}: {error}") from None
    excerpt = excerpt._replace(notes=(*_notes_on_restoring(log_set.logs.get(test)), *excerpt.notes))
    if log_set.scenario is None:
        return CourseLog(test, excerpt.lines, printed=excerpt.printed), excerpt
    conditions = RunConditions.of(log_set.scenario)
    course_name = str(course_test(log_set.scenario))
    return CourseLog(course_name, excerpt.lines, conditions, excerpt.printed), excerpt


def _notes_on_restoring(log: UserFile | None) -> tuple[str, ...]:
    if isinstance(log, RestoredLog):
        return log.notes
    if log is not None and log.size > MAX_RESTORED:
        return (f"is larger than {MAX_RESTORED >> 20} MiB, so it was read as a single run",)
    return ()


def _only_file(tree: FileTree, name: str) -> UserFile | None:
    """Return the file in `tree` if the user's input `name` is a single file, or else None.

    A compressed file such as read.log.gz counts as a single file, but other archives do not.
    """
    if len(tree.files) != 1:
        return None
    [(path, file)] = tree.files.items()
    return file if isinstance(file, DiskFile) or path == ARCHIVE_ENDING.sub("", name) else None


def _join(folder: str, path: str) -> str:
    return f"{folder}/{path}" if path else folder


class Finder:
    """Collects logs from files, folders and archives, and groups them by student and assignment."""

    def __init__(
        self, scenario: Scenario | None, roster: Roster | None, settings: AssignmentSettings | None
    ) -> None:
        self._kinds = settings.kinds if settings else ()
        self._scenario = scenario
        self._roster = roster
        self._index = RosterIndex(roster)
        self.log_folders: list[LogFolder] = []
        self.inventory = Inventory() if roster else None

    def add_upload(self, files: Mapping[str, Path], limits: ZipLimits | None) -> None:
        """Add uploaded files, given by the names that the browser sent."""
        tree = uploaded_tree(files, limits)
        label = "upload"
        if len(files) == 1:
            [name] = files
            label = ARCHIVE_ENDING.sub("", name)
        if len(files) == 1 and (file := _only_file(tree, name)):
            self.add_file(Path(label), next(iter(tree.files)), file)
        else:
            self.add_tree(Path(label), tree, lambda path: path or label)

    def add_unreadable(self, origin: Path, problem: str) -> None:
        """Add an input that cannot be graded because of `problem`."""
        is_archive = bool(ARCHIVE_ENDING.search(origin.name))
        path = origin.as_posix()
        owner = self._owner(origin)
        unread = {origin.name: problem}
        self.log_folders.append(LogFolder(origin, path, owner, (), unread, (), is_archive))

    def add_file(self, origin: Path, path: str, file: UserFile) -> None:
        """Add an input that is a single file. `path` is its name in reports."""
        kind = kind_of(head_of(file, KIND_BYTES))
        if kind != "log" and kind in KIND_NAMES:
            self.add_unreadable(origin, f"it is {KIND_NAMES[kind]}, not the dbg.log of a run")
        else:
            logs = identify_folder_logs(path, {ARCHIVE_ENDING.sub("", path): file})
            name = basename(path)
            owner = self._owner(origin)
            logs = [log._replace(submitted_as=name) for log in self._identify(logs)]
            self.log_folders.append(
                LogFolder(origin, path, owner, logs, is_file=True, files={name: file})
            )

    def _identify(self, logs: list[FoundLog]) -> list[FoundLog]:
        return identify_as(self._kinds[0], logs) if len(self._kinds) == 1 else logs

    def _owner(self, origin: Path) -> Student:
        stem = Path(ARCHIVE_ENDING.sub("", origin.name)).stem
        name = stem if self._index.find_by_name(stem) else owner_of(stem)
        return Student(name_owner(origin, name, self._index) or stem, "", "")

    def add_tree(self, origin: Path, files: FileTree, show: Callable[[str], str]) -> None:
        """Add the logs of all students in `files`, the contents of a folder or archive.

        `show` converts a path in the tree to the name that is shown in reports.
        """
        tree = LogTree(origin, files, show, self._scenario, self._index)
        self.log_folders += tree.list_log_folders(
            self._identify, has_roster=self._roster is not None
        )
        inventory = tree.take_inventory()
        if self._roster or tree.looks_like_class(inventory):
            self.inventory = (self.inventory or Inventory()).plus(inventory)

    def finish(self) -> LogClass:
        """Return the collected logs, grouped by student and assignment."""
        students = self._identify_students()
        inventory = self.inventory or Inventory()
        inventory, known = inventory.with_roster(self._roster, students.values())

        log_folders = defaultdict(list)
        names = defaultdict(list)
        for log_folder in self.log_folders:
            student = known[students[log_folder.origin, log_folder.student]]
            log_folders[student.key].append(log_folder._replace(student=student))
            name = basename(student.home) or log_folder.student.name or log_folder.path
            names[student.key].append(name)

        sets = []
        is_class = self._is_class()
        is_course = self._roster is not None
        for key, parts in log_folders.items():
            # The name must stay when `late/ann` or `ann (attempt 1)` appears beside `ann`.
            owner = min(sorted(names[key]), key=len) if is_class else ""
            for attempt in _list_attempts(parts):
                sets += _Attempt(attempt, owner, is_course).build_sets(self._scenario, self._kinds)
        return LogClass(
            _with_distinct_paths(sets), inventory if self.inventory else None, self._roster
        )

    def _identify_students(self) -> dict[tuple[Path, Student], Student]:
        submissions = []
        for log_folder in self.log_folders:
            tests = [log.test for log in log_folder.logs] or [None]
            for test in tests:
                kind = ASSIGNMENT_OF.get(test or "")
                submissions.append((log_folder.origin, log_folder.student, kind))
        return identify_attempts(submissions)

    def _is_class(self) -> bool:
        # There is no inventory for `class/*`, or if staff keep a script beside the projects.
        has_several_inputs = len({part.origin for part in self.log_folders}) > 1
        names = [
            basename(part.student.name)
            for part in self.log_folders
            if not part.is_file and (has_several_inputs or any(map(is_source, part.files)))
        ]
        return self.inventory is not None or count_names(names) > 1


def _list_attempts(folders: Sequence[LogFolder]) -> list[list[LogFolder]]:
    """Group one student's `folders` into attempts. Folders of different hand-ins stay apart."""
    if not folders[0].student.hand_ins:
        return _group_distinct(folders)
    attempts: dict[tuple[str, ...], list[LogFolder]] = {}
    numbers = defaultdict(list)
    for number in sorted({number for folder in folders for number in folder.student.hand_ins}):
        together = [folder for folder in folders if number in folder.student.hand_ins]
        for attempt in _group_distinct(together):
            paths = tuple(folder.path for folder in attempt)
            # An old download has only some of the folders that have completed each other since.
            paths = next((known for known in attempts if set(paths) < set(known)), paths)
            attempts.setdefault(paths, attempt)
            numbers[paths].append(number)
    return [
        [
            part._replace(student=part.student._replace(hand_ins=tuple(numbers[paths])))
            for part in parts
        ]
        for paths, parts in attempts.items()
    ]


def _with_distinct_paths(sets: Sequence[LogSet]) -> list[LogSet]:
    """Reports identify a grade by its path, so an earlier hand-in's path gets that number."""
    newest: dict[str, int] = defaultdict(int)
    for found in sets:
        newest[found.path] = max((newest[found.path], *found.student.hand_ins))
    distinct = []
    for found in sets:
        number = max(found.student.hand_ins, default=0)
        suffix = f" (hand-in {number})" if number < newest[found.path] else ""
        distinct.append(replace(found, path=found.path + suffix))
    return distinct


def _group_distinct(folders: Sequence[LogFolder]) -> list[list[LogFolder]]:
    return group_attempts(drop_repeated(folders, attrgetter("student", "files", "unread")))


class _Attempt:
    """The files and folders that a student has submitted together.

    Args:
        owner: The student's name, or "" if no class is graded.
        is_course: Whether there is a roster.
    """

    def __init__(self, parts: Sequence[LogFolder], owner: str, is_course: bool) -> None:
        if len(parts) > 1:
            parts = [part.with_full_paths() for part in parts]
        self._parts = sorted(parts, key=lambda part: (not part.logs, part.path))
        self._first = self._parts[0]
        self._owner = owner
        self._is_course = is_course
        self._logs = [log._replace(origin=part.path) for part in self._parts for log in part.logs]
        is_late = any(part.student.is_late for part in parts)
        self._student = self._first.student._replace(is_late=is_late)

    def build_sets(self, scenario: Scenario | None, kinds: Sequence[Assignment]) -> list[LogSet]:
        """Return one `LogSet` per assignment. `kinds` are those that staff have asked for."""
        sets = self._group_logs(scenario, kinds)
        sets[0] = self._with_other_files(sets)
        notes = self._list_notes()
        return [
            replace(found, notes=(*notes, *found.notes), student=self._student, owner=self._owner)
            for found in sets
        ]

    @property
    def _is_whole(self) -> bool | None:
        """Whether scenarios without a log are graded too. None leaves that to the logs' names."""
        if self._is_course or self._student.platform:
            return True
        if self._first.is_file:
            return False
        return None

    def _is_single_run(self) -> bool:
        """Return whether the user has given one log, or a folder with one log that has no name."""
        if len(self._logs) != 1 or self._is_whole:
            return False
        is_whole_input = self._first.path == self._first.origin.as_posix()
        return self._first.is_file or (is_whole_input and not self._logs[0].rank)

    def _group_logs(self, scenario: Scenario | None, kinds: Sequence[Assignment]) -> list[LogSet]:
        path = self._first.path
        unread = [sentence for part in self._parts for sentence in part.unread.values()]
        if not self._logs:
            return [LogSet(path, None, problem=unread[0] if unread else NO_LOGS)]
        if scenario and self._is_single_run():
            return [set_of_scenario(path, self._logs[0], scenario)]

        # Staff who specify a scenario want logs without a name to be graded.
        sources: set[str] = set()
        if self._owner and not scenario:
            sources = find_source_folders(file for part in self._parts for file in part.files)
        sets = collect_evidence(path, self._logs, unread, scenario, self._is_whole, sources, kinds)
        if self._is_whole and all(found.kind for found in sets):
            sets += self._list_unopened_archives()
        return sets

    def _list_unopened_archives(self) -> list[LogSet]:
        return [
            LogSet(part.path, None, problem=next(iter(part.unread.values())))
            for part in self._parts
            if part.has_archive
        ]

    def _with_other_files(self, sets: Sequence[LogSet]) -> LogSet:
        """Return the first of `sets`, with the submitted files that none of them lists yet."""
        listed = {file.path for found in sets for file in found.files}
        unused = {file for part in self._parts for file in part.list_unused()}
        others = [file for file in unused if file.path not in listed]
        return replace(sets[0], files=sorted([*sets[0].files, *others], key=attrgetter("path")))

    def _list_notes(self) -> list[str]:
        student = self._student
        notes = []
        if student.platform:
            late = ", late" if student.is_late else ""
            notes.append(f"submitted by {student.name} ({student.platform} {student.id}){late}")
        notes += dict.fromkeys(note for part in self._parts for note in part.notes)
        if len(self._parts) > 1:
            paths = " and ".join(part.path for part in self._parts)
            notes.append(f"the files in {paths} are graded together")
        return notes
