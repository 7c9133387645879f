"""Find the logs in one folder or archive, and the student who owns each of them.

The tree may hold one student's runs or a whole class, in any layout. A log's folder may be virtual:
if a folder has ann_read.log and bob_read.log, they are treated as lying in `ann` and `bob`.
"""

import re
from collections import Counter, defaultdict
from collections.abc import Callable, Collection, Container, Mapping, Sequence
from functools import partial
from pathlib import Path
from posixpath import basename
from typing import NamedTuple

from ringscope.grading.students.folder_names import personal_part
from ringscope.grading.students.folders import by_student
from ringscope.grading.students.owners import Owners, count_names
from ringscope.grading.students.roll_call import RosterIndex
from ringscope.grading.submissions.inventory import Inventory
from ringscope.grading.submissions.logs.log_folders import LogFolder
from ringscope.grading.submissions.logs.log_scenarios import (
    ASSIGNMENT_OF,
    FoundLog,
    UnreadableLog,
    has_log_name,
    identify_folder_logs,
    in_course_order,
    owner_of,
    scenario_hinted_by_folder,
    scenario_of_folder,
    scenarios_in_names,
)
from ringscope.simulation.scenario import Scenario
from ringscope.support.intake.archives import ARCHIVE_ENDING
from ringscope.support.intake.files import UserFile, format_of, head_of
from ringscope.support.intake.recognition import KIND_BYTES, is_log
from ringscope.support.intake.trees import FileTree, Student, parent_of, upwards

_PROJECT_FILE_ENDINGS = ("Makefile", ".cpp", ".py")
#: Matches the name of a log that was printed, pasted into a document or photographed, such as
#: read.log.pdf.
_DOCUMENT = re.compile(r"(?i)(.*?)(\.log)?(\.txt)?\.(pdf|docx?|rtf|odt|pages|png|jpe?g|heic)")

#: Returns the logs with the scenarios that follow from the assignment.
type Identify = Callable[[list[FoundLog]], list[FoundLog]]


class Part(NamedTuple):
    """A folder that gets a result of its own.

    Attributes:
        locations: The folders with its logs, and its unreadable files.
        files: The paths of all files that were submitted with it.
    """

    folder: str
    owner: Student
    locations: list[str]
    files: list[str]


class LogTree:
    """The logs in `files`, which are the contents of the folder or archive `origin`.

    Args:
        show: Converts a path in the tree to the name that is shown in reports.
        scenario: The scenario that the user has specified for logs whose names give none.
    """

    def __init__(
        self,
        origin: Path,
        files: FileTree,
        show: Callable[[str], str],
        scenario: Scenario | None,
        roster: RosterIndex,
    ) -> None:
        self._origin = origin
        self._show = show
        self._tree = by_student(files, keep_attempts=True)
        self._logs = find_logs(self._tree, scenario)
        self._unread = describe_unreadable_files(self._tree)
        self._locations = self._locate_files()
        is_one_student = partial(_may_belong_to_one_student, self._logs)
        self._owners = Owners(self._tree, self._logs, is_one_student, origin, roster).find()
        # The locations of work in each owner's folder. Those under None belong to nobody.
        self._owned: dict[str | None, list[str]] = defaultdict(list)
        unread_locations = {self._locations[path] for path in self._unread}
        for location in sorted(self._logs.keys() | unread_locations):
            self._owned[_find_nearest(location, self._owners)].append(location)

    def list_log_folders(self, identify: Identify, *, has_roster: bool) -> list[LogFolder]:
        """Return what each student has submitted."""
        return [self._build_log_folder(part, identify) for part in self._list_parts(has_roster)]

    def take_inventory(self) -> Inventory:
        """Return the files that belong to no student."""
        assigned = list(self._owners)
        for folder, logs in self._logs.items():
            if folder not in self._owned[None]:
                assigned += (log.path for log in logs)
        for path in self._unread:
            if self._locations[path] not in self._owned[None]:
                assigned.append(path)
        return Inventory.of(self._tree, assigned)

    def looks_like_class(self, inventory: Inventory) -> bool:
        """Return whether the tree is a platform's download, or has folders of several people."""
        if self._tree.downloads:
            return True
        # In a project with source files, several folders with logs are the runs of one student.
        is_project = any(path.endswith(_PROJECT_FILE_ENDINGS) for path in inventory.unassigned)
        names = {personal_part(student.name) for student in self._owners.values()} - {""}
        return len(names) > 1 and not is_project

    def _locate_files(self) -> dict[str, str]:
        """Return for each file the path that decides who owns it."""
        locations = {path: path for path in self._tree.files}
        for path in self._unread:
            locations[path] = _locate_by_name(path, self._logs)
        for path in self._tree.problems:
            locations[path] = path
        for folder, logs in self._logs.items():
            for log in logs:
                locations[log.path] = folder
        return locations

    def _list_parts(self, has_roster: bool) -> list[Part]:
        parts: dict[str, Part] = {}
        # For each folder, the folder of the part that gets the files in it.
        receivers: dict[str, str] = {}
        for home, student in self._owners.items():
            locations = self._owned[home]
            log_folders = [location for location in locations if location in self._logs]
            names_student = has_roster or student.platform or personal_part(basename(home))
            if names_student or _may_belong_to_one_student(self._logs, log_folders):
                parts[home] = Part(home, student, locations, [])
                continue
            # Folders such as "old" and "new" contain runs that the user wants to compare, so each
            # gets its own result.
            for location in locations:
                owner = Student(self._show(location), "", "")
                parts[location] = Part(location, owner, [location], [])
            receivers[home] = log_folders[0]
        for folder in parts:
            receivers[folder] = folder

        for path, location in sorted(self._locations.items()):
            nearest = _find_nearest(location, receivers)
            if nearest is not None:
                parts[receivers[nearest]].files.append(path)
        return list(parts.values())

    def _build_log_folder(self, part: Part, identify: Identify) -> LogFolder:
        tree = self._tree
        show = self._show
        names = {path: path.removeprefix(f"{part.folder}/") for path in part.files}
        found = [log for location in part.locations for log in self._logs.get(location, ())]
        logs = [
            log._replace(path=show(log.path), folder=show(log.folder), submitted_as=names[log.path])
            for log in identify(found)
        ]
        notes = [note for path in (part.folder, *part.locations) for note in tree.notes_on(path)]
        return LogFolder(
            self._origin,
            show(part.folder),
            part.owner,
            logs,
            self._list_unread(part, names),
            notes,
            has_archive=any(location in tree.problems for location in part.locations),
            files={name: tree.files[path] for path, name in names.items() if path in tree.files},
        )

    def _list_unread(self, part: Part, names: Mapping[str, str]) -> dict[str, str]:
        if part.folder in self._tree.problems:
            return {basename(part.folder): self._tree.problems[part.folder]}
        return {name: self._unread[path] for path, name in names.items() if path in self._unread}


def _find_nearest(path: str, folders: Container[str]) -> str | None:
    """Return the innermost of `folders` that is `path` or contains it."""
    for folder in upwards(path):
        if folder in folders:
            return folder
    return None


def _locate_by_name(path: str, folders: Collection[str]) -> str:
    """Return `ann` for the `path` ann_read.pdf if that is in `folders`, and otherwise `path`."""
    document = _DOCUMENT.fullmatch(path)
    owner = owner_of(document[1] if document else path)
    named = f"{parent_of(path)}/{owner}".strip("/")
    return named if owner and named in folders else path


def describe_unreadable_files(tree: FileTree) -> dict[str, str]:
    """Map the path of each unreadable file that may contain logs to a sentence that says why."""
    unread = {
        path: f"{basename(path)} was not opened: {why}" for path, why in tree.problems.items()
    }
    for path, file in tree.files.items():
        if _is_log_in_other_format(path, file):
            unread[path] = f"{basename(path)} is not plain text; use the original log file"
    return unread


def _is_log_in_other_format(path: str, file: UserFile) -> bool:
    if document := _DOCUMENT.fullmatch(path):
        name = f"{document[1]}.log"
        return has_log_name(name) or bool(scenarios_in_names([name]))
    # `find_logs` takes every file that has a log's exact name, whatever its format.
    if has_log_name(path) or not path.endswith(".log"):
        return False
    return bool(scenarios_in_names([path]) and format_of(head_of(file)))


def find_logs(tree: FileTree, scenario: Scenario | None) -> dict[str, list[FoundLog]]:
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
    if by_folder:
        _lift_single_logs(folders)
    filled = set(map(parent_of, tree.files))
    for path in sorted(filter(has_log_name, tree.folders - filled - tree.problems.keys())):
        problem = f"{basename(path)} is not a file"
        folders.setdefault(parent_of(path), {})[path] = UnreadableLog(problem)
    return folders


def _lift_single_logs(folders: dict[str, dict[str, UserFile]]) -> None:
    """Group a log such as read_test/output.txt, if it is alone in its folder, under the parent."""
    for folder, files in list(folders.items()):
        if len(files) != 1:
            continue
        [path] = files
        if scenario_hinted_by_folder(path) and parent_of(path) == folder:
            folders.setdefault(parent_of(folder), {}).update(folders.pop(folder))


def _split_by_names(folder: str, files: dict[str, UserFile]) -> dict[str, dict[str, UserFile]]:
    """Group the log files of a folder by the student in their names, as in ann_read.log.

    The keys of the result are virtual subfolders such as `folder/ann`. If the files seem to belong
    to one student, the only key is `folder`.
    """
    owners: dict[str, dict[str, UserFile]] = {}
    for path, file in files.items():
        owners.setdefault(f"{folder}/{owner_of(path)}".strip("/"), {})[path] = file
    if len(owners.keys() - {folder}) < 2 or _are_named_by_one_student(files):
        return {folder: files}
    return owners


def _are_named_by_one_student(paths: Collection[str]) -> bool:
    if any(scenario_of_folder(path) for path in paths):
        return True
    if len(scenarios_in_names(filter(has_log_name, paths))) > 1:
        return True
    # If the names have only numbers and each names another scenario, the numbers are probably dates
    # and not student ids.
    has_names = any(character.isalpha() for path in paths for character in owner_of(path))
    return not has_names and len(scenarios_in_names(paths)) == len(paths)


def _may_belong_to_one_student(
    logs: Mapping[str, Sequence[FoundLog]], folders: Sequence[str]
) -> bool:
    """Return whether the logs in `folders` could all belong to one student.

    They cannot if two folders have a log of the same scenario. For folders with different personal
    names, the same assignment is enough to rule it out. Leftovers like build/dbg.log are ignored.
    """
    outer = set(folders)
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
