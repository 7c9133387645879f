"""Find the logs in files, folders, archives and uploads, and group them by student.

A log set contains the logs of one submission for one assignment, such as create.log, delete.log,
read.log and update.log. A folder or archive may contain the sets of a whole class. The command line
and the server both use these steps:

1. Search each input for logs. `Owners` determines which student each log belongs to.
2. Group each student's folders and files into attempts. Logs of two attempts are never merged.
3. Let `collect_evidence` decide which logs are graded.
"""

import re
from collections import Counter, defaultdict
from collections.abc import Callable, Collection, Iterator, Mapping, Sequence
from functools import partial, reduce
from operator import attrgetter
from pathlib import Path
from posixpath import basename
from typing import NamedTuple

from msgspec.structs import replace

from ringscope.course.official import Assignment, course_test
from ringscope.grader.assignment import AssignmentSettings
from ringscope.grader.attempts import drop_repeated, identify_attempts
from ringscope.grader.inventory import Inventory
from ringscope.grader.logs.course_log import CourseLog, RunConditions
from ringscope.grader.logs.evidence import LogSet as LogSet
from ringscope.grader.logs.evidence import collect_evidence, set_of_scenario
from ringscope.grader.logs.evidence import scenario_assignment as scenario_assignment
from ringscope.grader.logs.hand_ins import HandIn, group_attempts
from ringscope.grader.logs.leftovers import find_source_folders, is_source
from ringscope.grader.logs.log_file import LogExcerpt, read_log_file
from ringscope.grader.logs.log_scenarios import (
    ASSIGNMENT_OF,
    FoundLog,
    UnreadableLog,
    has_log_name,
    identify_as,
    identify_folder_logs,
    in_course_order,
    owner_of,
    scenario_hinted_by_folder,
    scenario_of_folder,
    scenarios_in_names,
)
from ringscope.intake import (
    ARCHIVE_ENDING,
    KIND_BYTES,
    KIND_NAMES,
    MAX_RESTORED,
    DiskFile,
    FileTree,
    IntakeError,
    RestoredLog,
    Roster,
    RosterIndex,
    Student,
    UserFile,
    ZipLimits,
    by_student,
    head_of,
    is_log,
    kind_of,
    parent_of,
    read_roster,
    uploaded_tree,
    upwards,
)
from ringscope.intake.files import format_of
from ringscope.intake.folder_names import personal_part
from ringscope.intake.owners import Owners, count_names, name_owner
from ringscope.intake.students import group_inputs, open_input
from ringscope.scenario import Scenario

NO_LOGS = (
    "it contains no logs of the course's scenarios, such as create.log; to grade source code, use "
    "`ringscope grade-program`"
)
_PROJECT_FILE_ENDINGS = ("Makefile", ".cpp", ".py")
#: Matches the name of a log that was printed, pasted into a document or photographed, such as
#: read.log.pdf.
_DOCUMENT = re.compile(r"(?i)(.*?)(\.log)?(\.txt)?\.(pdf|docx?|rtf|odt|pages|png|jpe?g|heic)")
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

    @classmethod
    def of(cls, parts: Sequence["LogClass"]) -> "LogClass":
        """Concatenate `parts`, without merging the logs of a student who is in several of them.

        This is kept for compatibility with release 0.11.
        """
        inventories = (part.inventory for part in parts if part.inventory)
        sets = [log_set for part in parts for log_set in part.sets]
        return cls(sets, reduce(Inventory.plus, inventories, Inventory()))

    def call_roll(self, roster: Roster | None) -> tuple[Inventory, list[Student]]:
        """Match the owners of the logs with the enrolled students. This is kept for release 0.11.

        Returns the lists of missing and unknown students, and the student for each item in `sets`.
        """
        students = [log_set.student for log_set in self.sets]
        inventory, known = (self.inventory or Inventory()).with_roster(roster, students)
        return inventory, [known[student] for student in students]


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
    finder = _Finder(scenario, read_roster(roster) if roster else None, settings)
    tables = [*filter(None, (roster, corrections))]
    for path, only in group_inputs([paths] if isinstance(paths, Path) else paths, tables).items():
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


def find_log_sets(path: Path, scenario: Scenario | None = None) -> Iterator[LogSet]:
    """Yield the logs in a file, folder or archive, as one `LogSet` per student and assignment."""
    yield from find_log_class(path, scenario).sets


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
    finder = _Finder(scenario, roster, settings)
    tree, label = uploaded_tree(files, limits), "upload"
    if len(files) == 1:
        [name] = files
        label = ARCHIVE_ENDING.sub("", name)
    if len(files) == 1 and (file := _only_file(tree, name)):
        finder.add_file(Path(label), next(iter(tree.files)), file)
    else:
        finder.add_tree(Path(label), tree, lambda path: path or label)
    return finder.finish()


def uploaded_log_sets(
    files: Mapping[str, Path], scenario: Scenario | None = None, limits: ZipLimits | None = None
) -> list[LogSet]:
    """Return the logs in uploaded files, as one `LogSet` per student and assignment."""
    return uploaded_log_class(files, scenario, limits).sets


def log_sets_among(
    files: Mapping[str, UserFile], owner: str = "", kind: Assignment | None = None
) -> list[LogSet]:
    """Find the logs among the files of one attempt, and return one `LogSet` per assignment.

    `owner` is the student's name if a class is graded. `kind` is the assignment, if it is known.
    """
    tree = FileTree({**files})
    logs = [
        log._replace(submitted_as=log.path)
        for found in _find_logs(tree, None).values()
        for log in found
    ]
    logs, unread = identify_as(kind, logs) if kind else logs, _describe_unreadable_files(tree)
    hand_in = HandIn(Path(), "", Student("", "", ""), logs, unread, files=files)
    return _build_sets([hand_in], None, is_course=True, owner=owner)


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
    return CourseLog(
        str(course_test(log_set.scenario)), excerpt.lines, conditions, excerpt.printed
    ), excerpt


def _notes_on_restoring(log: UserFile | None) -> tuple[str, ...]:
    if isinstance(log, RestoredLog):
        return log.notes
    is_large = log is not None and log.size > MAX_RESTORED
    return (
        (f"is larger than {MAX_RESTORED >> 20} MiB, so it was read as a single run",)
        if is_large
        else ()
    )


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


class _Finder:
    """Collects logs from files, folders and archives, and groups them by student and assignment."""

    def __init__(
        self, scenario: Scenario | None, roster: Roster | None, settings: AssignmentSettings | None
    ) -> None:
        self._kinds = settings.kinds if settings else ()
        self._scenario, self._roster, self._index = scenario, roster, RosterIndex(roster)
        self._hand_ins: list[HandIn] = []
        self._inventory = Inventory() if roster else None

    def add_unreadable(self, origin: Path, problem: str) -> None:
        is_archive = bool(ARCHIVE_ENDING.search(origin.name))
        path, owner = origin.as_posix(), self._owner(origin)
        unread = {origin.name: problem}
        self._hand_ins.append(HandIn(origin, path, owner, (), unread, (), is_archive))

    def add_file(self, origin: Path, path: str, file: UserFile) -> None:
        kind = kind_of(head_of(file, KIND_BYTES))
        if kind != "log" and kind in KIND_NAMES:
            self.add_unreadable(origin, f"it is {KIND_NAMES[kind]}, not the dbg.log of a run")
        else:
            logs = identify_folder_logs(path, {ARCHIVE_ENDING.sub("", path): file})
            name, owner = basename(path), self._owner(origin)
            logs = [log._replace(submitted_as=name) for log in self._identify(logs)]
            self._hand_ins.append(
                HandIn(origin, path, owner, logs, is_file=True, files={name: file})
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
        tree = by_student(files, keep_attempts=True)
        logs = _find_logs(tree, self._scenario)
        unread = _describe_unreadable_files(tree)
        # A file such as ann_read.log belongs to the folder `ann`, which does not exist.
        locations = {path: path for path in tree.files}
        locations |= {path: _locate_by_name(path, logs) for path in unread}
        locations |= {path: path for path in tree.problems}
        locations |= {log.path: folder for folder, found in logs.items() for log in found}
        owners = Owners(
            tree, logs, partial(_may_belong_to_one_student, logs), origin, self._index
        ).find()
        owned: dict[str | None, list[str]] = defaultdict(list)
        for path in sorted({*logs, *(locations[path] for path in unread)}):
            owned[next((up for up in upwards(path) if up in owners), None)].append(path)
        parts: dict[str, tuple[Student, list[str]]] = {}
        homes: dict[str, str] = {}
        for home, student in owners.items():
            work = [path for path in owned[home] if path in logs]
            names_student = self._roster or student.platform or personal_part(basename(home))
            if names_student or _may_belong_to_one_student(logs, work):
                parts[home] = student, owned[home]
            else:
                # Folders such as "old" and "new" contain runs that the user wants to compare, so
                # each gets its own result.
                parts |= {path: (Student(show(path), "", ""), [path]) for path in owned[home]}
                homes[home] = work[0]
        homes |= {folder: folder for folder in parts}
        submitted = defaultdict(list)
        for path, location in sorted(locations.items()):
            submitted[next((homes[up] for up in upwards(location) if up in homes), None)].append(
                path
            )
        for folder, (owner, paths) in parts.items():
            inside = {path: path.removeprefix(f"{folder}/") for path in submitted[folder]}
            found = [
                log._replace(
                    path=show(log.path), folder=show(log.folder), submitted_as=inside[log.path]
                )
                for log in self._identify([log for path in paths for log in logs.get(path, ())])
            ]
            doubts = {name: unread[path] for path, name in inside.items() if path in unread}
            if folder in tree.problems:
                doubts = {basename(folder): tree.problems[folder]}
            notes = [note for path in (folder, *paths) for note in tree.notes_on(path)]
            details = found, doubts, notes, not tree.problems.keys().isdisjoint(paths)
            content = {
                name: tree.files[path] for path, name in inside.items() if path in tree.files
            }
            self._hand_ins.append(HandIn(origin, show(folder), owner, *details, files=content))
        read = (log.path for path in logs if path not in owned[None] for log in logs[path])
        inventory = Inventory.of(tree, [*owners, *read])
        # In a project with source files, several folders with logs are the runs of one student.
        is_project = any(path.endswith(_PROJECT_FILE_ENDINGS) for path in inventory.unassigned)
        names = {personal_part(student.name) for student in owners.values()} - {""}
        if self._roster or tree.downloads or (len(names) > 1 and not is_project):
            self._inventory = (self._inventory or Inventory()).plus(inventory)

    def finish(self) -> LogClass:
        """Return the collected logs, grouped by student and assignment."""
        students = identify_attempts([
            (hand_in.origin, hand_in.student, ASSIGNMENT_OF.get(test or ""))
            for hand_in in self._hand_ins
            for test in [log.test for log in hand_in.logs] or [None]
        ])  # fmt: skip
        inventory, known = (self._inventory or Inventory()).with_roster(
            self._roster, students.values()
        )
        joined, names = defaultdict(list), defaultdict(list)
        for hand_in in self._hand_ins:
            student = known[students[hand_in.origin, hand_in.student]]
            joined[student.key].append(hand_in._replace(student=student))
            names[student.key].append(
                basename(student.home) or hand_in.student.name or hand_in.path
            )
        sets, is_class, is_course = [], self._is_class(), self._roster is not None
        for key, parts in joined.items():
            # The name must stay when `late/ann` or `ann (attempt 1)` appears beside `ann`.
            owner = min(sorted(names[key]), key=len) if is_class else ""
            for attempt in group_attempts(
                drop_repeated(parts, attrgetter("student", "files", "unread"))
            ):
                sets += _build_sets(attempt, self._scenario, is_course, owner, self._kinds)
        return LogClass(sets, inventory if self._inventory else None, self._roster)

    def _is_class(self) -> bool:
        # There is no inventory for `class/*`, or if staff keep a script beside the projects.
        has_several_inputs = len({part.origin for part in self._hand_ins}) > 1
        names = [
            basename(part.student.name)
            for part in self._hand_ins
            if not part.is_file and (has_several_inputs or any(map(is_source, part.files)))
        ]
        return self._inventory is not None or count_names(names) > 1


def _build_sets(
    parts: Sequence[HandIn],
    scenario: Scenario | None,
    is_course: bool,
    owner: str,
    kinds: Sequence[Assignment] = (),
) -> list[LogSet]:
    """Merge the files and folders of one attempt into one `LogSet` per assignment.

    Each set also lists the scenarios that have no log if there is a roster (`is_course`), or if the
    files come from a learning platform. `owner` is "" if no class is graded.
    """
    parts = [part.with_full_paths() for part in parts] if len(parts) > 1 else parts
    parts = sorted(parts, key=lambda part: (not part.logs, part.path))
    first = parts[0]
    logs = [log._replace(origin=part.path) for part in parts for log in part.logs]
    unread = [sentence for part in parts for sentence in part.unread.values()]
    student = first.student._replace(is_late=any(part.student.is_late for part in parts))
    is_whole = True if is_course or student.platform else False if first.is_file else None
    is_only_log = first.path == first.origin.as_posix() and not any(log.rank for log in logs)
    if not logs:
        sets = [LogSet(first.path, None, problem=[*unread, NO_LOGS][0])]
    elif scenario and len(logs) == 1 and not is_whole and (first.is_file or is_only_log):
        sets = [set_of_scenario(first.path, logs[0], scenario)]
    else:
        # Staff who specify a scenario want logs without a name to be graded.
        paths = (path for part in parts for path in part.files)
        sources = find_source_folders(paths) if owner and not scenario else set()
        sets = collect_evidence(first.path, logs, unread, scenario, is_whole, sources, kinds)
        if is_whole and all(found.kind for found in sets):
            closed = (part for part in parts if part.has_archive)
            sets += [
                LogSet(part.path, None, problem=next(iter(part.unread.values()))) for part in closed
            ]
    notes = [*dict.fromkeys(note for part in parts for note in part.notes)]
    if student.platform:
        late = ", late" if student.is_late else ""
        notes.insert(0, f"submitted by {student.name} ({student.platform} {student.id}){late}")
    if len(parts) > 1:
        notes.append(
            f"the files in {' and '.join(part.path for part in parts)} are graded together"
        )
    listed = {file.path for found in sets for file in found.files}
    others = {file for part in parts for file in part.list_unused() if file.path not in listed}
    sets[0] = replace(sets[0], files=sorted([*sets[0].files, *others], key=attrgetter("path")))
    return [
        replace(found, notes=(*notes, *found.notes), student=student, owner=owner) for found in sets
    ]


def _locate_by_name(path: str, folders: Collection[str]) -> str:
    """Return `ann` for the `path` ann_read.pdf if that is in `folders`, and otherwise `path`."""
    document = _DOCUMENT.fullmatch(path)
    owner = owner_of(document[1] if document else path)
    named = f"{parent_of(path)}/{owner}".strip("/")
    return named if owner and named in folders else path


def _describe_unreadable_files(tree: FileTree) -> dict[str, str]:
    """Map the path of each unreadable file that may contain logs to a sentence that says why."""
    unread = {
        path: f"{basename(path)} was not opened: {why}" for path, why in tree.problems.items()
    }
    for path, file in tree.files.items():
        found = _DOCUMENT.fullmatch(path)
        name = f"{found[1]}.log" if found else path
        is_like_log = name.endswith(".log") and (has_log_name(name) or scenarios_in_names([name]))
        if is_like_log and (found or (not has_log_name(path) and format_of(head_of(file)))):
            unread[path] = f"{basename(path)} is not plain text; use the original log file"
    return unread


def _find_logs(tree: FileTree, scenario: Scenario | None) -> dict[str, list[FoundLog]]:
    """Return the logs in `tree`, grouped by folder.

    If a folder has logs of several students, such as ann_read.log and bob_read.log, each student's
    name is treated as a subfolder.
    """
    by_folder = scenario is None
    logs: dict[str, list[FoundLog]] = {}
    for folder, all_files in _log_files(tree, by_folder).items():
        for path, files in _split_by_names(folder, all_files).items():
            logs.setdefault(path, []).extend(identify_folder_logs(path, files, by_folder))
    return logs


def _log_files(tree: FileTree, by_folder: bool) -> dict[str, dict[str, UserFile]]:
    """Return the log files in `tree`, grouped by folder.

    If `by_folder` is true, a file such as read/dbg.log is grouped under the parent of `read`.
    """
    folders: dict[str, dict[str, UserFile]] = {}
    for path, file in tree.files.items():
        if has_log_name(path) or is_log(head_of(file, KIND_BYTES)):
            folder = parent_of(path)
            # For example, read.log.zip is a log that was compressed on its own.
            is_packed_alone = has_log_name(ARCHIVE_ENDING.sub("", folder))
            if is_packed_alone or (by_folder and scenario_of_folder(path)):
                folder = parent_of(folder)
            folders.setdefault(folder, {})[path] = file
    for folder, files in [*folders.items()] if by_folder else ():
        if len(files) == 1 and scenario_hinted_by_folder(*files) and parent_of(*files) == folder:
            folders.setdefault(parent_of(folder), {}).update(folders.pop(folder))
    filled = set(map(parent_of, tree.files))
    for path in sorted(filter(has_log_name, tree.folders - filled - tree.problems.keys())):
        problem = f"{basename(path)} is not a file"
        folders.setdefault(parent_of(path), {})[path] = UnreadableLog(problem)
    return folders


def _split_by_names(folder: str, files: dict[str, UserFile]) -> dict[str, dict[str, UserFile]]:
    """Group the log files of a folder by the student in their names, as in ann_read.log.

    The keys of the result are virtual subfolders such as `folder/ann`. If the files seem to belong
    to one student, the only key is `folder`.
    """
    owners: dict[str, dict[str, UserFile]] = {}
    for path, file in files.items():
        owners.setdefault(f"{folder}/{owner_of(path)}".strip("/"), {})[path] = file
    # If the names have only numbers and each names another scenario, the numbers are probably dates
    # and not student ids.
    has_names = any(map(str.isalpha, "".join(map(owner_of, files))))
    is_one_student = not has_names and len(scenarios_in_names(files)) == len(files)
    is_one_student |= len(scenarios_in_names(filter(has_log_name, files))) > 1
    is_one_student |= any(map(scenario_of_folder, files))
    return {folder: files} if is_one_student or len(owners.keys() - {folder}) < 2 else owners


def _may_belong_to_one_student(
    logs: Mapping[str, Sequence[FoundLog]], folders: Sequence[str]
) -> bool:
    """Return whether the logs in `folders` could all belong to one student.

    They cannot if two folders have a log of the same scenario. For folders with different personal
    names, the same assignment is enough to rule it out. Leftovers like build/dbg.log are ignored.
    """
    outer = {*folders}
    found = [
        log
        for folder in folders
        for log in logs[folder]
        if log.rank or not folder or outer.isdisjoint(upwards(parent_of(folder)))
    ]
    locations = {(log.test, log.folder) for log in in_course_order(found)}
    # The folders seem to name different students, who may have submitted different scenarios. So
    # compare whole assignments instead.
    if count_names(folders) > 1:
        locations = {(ASSIGNMENT_OF.get(test or ""), folder) for test, folder in locations}
    return all(count == 1 for count in Counter(test for test, _ in locations).values())
