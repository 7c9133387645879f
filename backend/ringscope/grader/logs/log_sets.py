"""Finds log sets in files, folders, archives and uploads, in one way for shell and server.

A log set has the logs of one submission for one assignment, such as create.log, delete.log,
read.log and update.log.  A folder or archive may contain those of a whole class.
"""

from collections.abc import Iterator, Mapping, Sequence
from functools import reduce
from pathlib import Path
from typing import NamedTuple

import msgspec
from msgspec.structs import replace

from ringscope.course.official import TESTS, Assignment, course_test
from ringscope.grader.folder_names import own_part
from ringscope.grader.inventory import Inventory
from ringscope.grader.logs.course_log import CourseLog, RunConditions
from ringscope.grader.logs.log_file import LogExcerpt, read_log_file
from ringscope.grader.logs.log_scenarios import (
    ASSIGNMENT_OF,
    HINTED,
    IN_FOLDER,
    FoundLog,
    UnreadableLog,
    guess_scenario,
    has_log_name,
    identify_logs,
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
    Student,
    UserFile,
    ZipLimits,
    by_student,
    head_of,
    is_log,
    kind_of,
    open_tree,
    parent_of,
    uploaded_tree,
    upwards,
)
from ringscope.scenario import Scenario

NO_LOGS = (
    "there are no logs of the course's scenarios in it, such as create.log; "
    "`ringscope grade-program` grades sources"
)
_OF_A_PROJECT = ("Makefile", ".cpp", ".py")
#: Stands for a missing log.
NO_LOG = LogExcerpt([], 0, 0, 0, ())


class LogSet(msgspec.Struct, frozen=True):
    """The logs of one submission for one assignment.

    path: name for messages and results.
    logs: by scenario.
    wanted: scenarios that are graded; a missing log counts as an empty one.
    scenario: of the only log, if the user named it; None: the logs are of the course's scenarios.
    problem: sentence that says why the set cannot be graded; then it has no logs, and `kind` may be
    None.
    student: who handed it in, if it is a part of a folder or archive.
    needs_scenario: the problem is that the log does not tell its scenario.
    """

    path: str
    kind: Assignment | None
    logs: Mapping[str, UserFile] = {}
    wanted: tuple[str, ...] = ()
    notes: tuple[str, ...] = ()
    scenario: Scenario | None = None
    problem: str | None = None
    student: Student | None = None
    needs_scenario: bool = False

    @property
    def size(self) -> int:
        """Total size of its logs, in bytes."""
        return sum(log.size for log in self.logs.values())


class LogClass(NamedTuple):
    """Log sets.  `inventory`: the account of all else, if they are those of a class."""

    sets: list[LogSet]
    inventory: Inventory | None = None

    @classmethod
    def of(cls, parts: Sequence["LogClass"]) -> "LogClass":
        """Return several as one."""
        accounts = (part.inventory for part in parts if part.inventory)
        sets = [one for part in parts for one in part.sets]
        return cls(sets, reduce(Inventory.plus, accounts, Inventory()))

    def call_roll(self, roster: Roster | None) -> tuple[Inventory, list[Student]]:
        """Return the account with the missing and the unknown, and the student of each set."""
        students = [one.student or Student(Path(one.path).stem, "", "") for one in self.sets]
        inventory, known = (self.inventory or Inventory()).with_roster(roster, students)
        return inventory, [known[one] for one in students]


def find_log_class(
    path: Path,
    scenario: Scenario | None = None,
    roster: Path | None = None,
    corrections: Path | None = None,
) -> LogClass:
    """Return the log sets at `path`, in the order of their names.

    scenario: of a single log, and of logs whose names and content allow it.
    roster, corrections: files that are no submissions.
    What cannot be graded is a `LogSet` with a problem, so that each submission has a result.
    """
    name = path.as_posix()  # reports take it apart at its slashes
    try:
        tree = open_tree(path)
        if path.is_file() and (file := _only_file(tree, path.name)):
            return LogClass(_sets_of_file(name, file, scenario))
        for table in filter(None, (roster, corrections)):
            if table.resolve().is_relative_to(path.resolve()):
                tree.discard(table.resolve().relative_to(path.resolve()).as_posix())
        sets, inventory = _class_of_tree(by_student(tree), scenario)
        named = [replace(one, path=f"{name}/{one.path}" if one.path else name) for one in sets]
        return LogClass(named, inventory)
    except IntakeError as error:
        return LogClass([_without_logs(name, str(error))])
    except OSError as error:
        return LogClass([_without_logs(name, f"it cannot be read: {error.strerror or error}")])


def find_log_sets(path: Path, scenario: Scenario | None = None) -> Iterator[LogSet]:
    """Yield only the sets of `find_log_class`."""
    yield from find_log_class(path, scenario).sets


def uploaded_log_class(
    files: Mapping[str, Path], scenario: Scenario | None = None, limits: ZipLimits | None = None
) -> LogClass:
    """Return the log sets in uploaded files and archives, as `find_log_class` does.

    files: by the name from the browser, which is never opened as a path.
    Raises `IntakeError` for names and archives that could be harmful.
    """
    tree, label = uploaded_tree(files, limits), "upload"
    if len(files) == 1:
        [name] = files
        if file := _only_file(tree, name):
            return LogClass(_sets_of_file(next(iter(tree.files)), file, scenario))
        label = ARCHIVE_ENDING.sub("", name)
    sets, inventory = _class_of_tree(by_student(tree), scenario)
    return LogClass([replace(one, path=one.path or label) for one in sets], inventory)


def uploaded_log_sets(
    files: Mapping[str, Path], scenario: Scenario | None = None, limits: ZipLimits | None = None
) -> list[LogSet]:
    """Return only the sets of `uploaded_log_class`."""
    return uploaded_log_class(files, scenario, limits).sets


def log_sets_among(files: Mapping[str, UserFile]) -> list[LogSet]:
    """Return the log sets in the files of one student."""
    tree = FileTree()
    for path, file in files.items():
        tree.add(path, file)
    return _class_of_tree(tree, None).sets


def open_log(log_set: LogSet, test: str) -> tuple[CourseLog, LogExcerpt]:
    """Read the log of `test`, an empty one if it is missing; raises `IntakeError`."""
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


def scenario_assignment(scenario: Scenario) -> Assignment:
    """Return the assignment that a scenario belongs to; raises `IntakeError` if none."""
    test = course_test(scenario)
    if test is None:
        raise IntakeError(
            f"{scenario.name} has neither SINGLE_FAILURE nor CRUD_TEST, so the course's rules have "
            "nothing to grade"
        )
    return ASSIGNMENT_OF[test]


def _without_logs(path: str, problem: str) -> LogSet:
    return LogSet(path, None, problem=problem)


def _notes_on_restoring(log: UserFile | None) -> tuple[str, ...]:
    if isinstance(log, RestoredLog):
        return log.notes
    is_large = log is not None and log.size > MAX_RESTORED
    return (
        (f"is larger than {MAX_RESTORED >> 20} MiB and was taken as one run",) if is_large else ()
    )


# --- one file -------------------------------------------------------------------------------------


def _only_file(tree: FileTree, name: str) -> UserFile | None:
    """Return the file `name`, which `tree` was made of, unless it is an archive of other files."""
    if len(tree.files) != 1:
        return None
    [(path, file)] = tree.files.items()
    return file if isinstance(file, DiskFile) or path == ARCHIVE_ENDING.sub("", name) else None


def _sets_of_file(path: str, file: UserFile, scenario: Scenario | None) -> list[LogSet]:
    """Return the sets of a single file; the assignment's other logs do not count as missing."""
    kind = kind_of(head_of(file, KIND_BYTES))
    if kind != "log" and kind in KIND_NAMES:
        return [_without_logs(path, f"it is {KIND_NAMES[kind]}, not the dbg.log of a run")]
    logs = identify_logs({ARCHIVE_ENDING.sub("", path): file})
    if scenario is not None and len(logs) == 1:
        return [_set_of_scenario(path, logs[0], scenario)]
    sets = _sets_of_submission(path, logs, scenario)
    return [replace(one, wanted=tuple(one.logs)) for one in sets]


def _set_of_scenario(path: str, log: FoundLog, scenario: Scenario) -> LogSet:
    """Return the set of a log whose scenario the user has named."""
    kind, name = scenario_assignment(scenario), scenario.name
    guess = log.guess if log.guess.why else guess_scenario(log.file)
    notes = []
    if not _may_be_of(log._replace(guess=guess), scenario):
        notes = [f"graded as {name}, as asked; it looks like {guess.tests[0]}, because {guess.why}"]
    return LogSet(path, kind, {name: log.file}, (name,), tuple(notes), scenario)


def _may_be_of(log: FoundLog, scenario: Scenario) -> bool:
    # A timeline may add any failure and operation.
    return bool(scenario.timeline) or log.guess.allows(course_test(scenario))


# --- one submission -------------------------------------------------------------------------------


def _sets_of_submission(
    path: str, logs: Sequence[FoundLog], scenario: Scenario | None
) -> list[LogSet]:
    """Return a set for each assignment that there are logs of; notes name all other logs."""
    asked = []
    if scenario is not None and not any(log.rank for log in logs):
        asked = [log for log in logs if _may_be_of(log, scenario)]
    # Beside logs named after their scenarios, a dbg.log of the other assignment is left over.
    deciding = [log for log in logs if log.rank] or logs
    kinds = sorted({ASSIGNMENT_OF[log.test] for log in deciding if log.test})
    if scenario is not None and asked:
        sets, used = [_set_of_scenario(path, asked[-1], scenario)], asked[-1:]
    elif kinds:
        own = {kind: [log for log in logs if log.test in TESTS[kind]] for kind in kinds}
        sets = [_log_set(path, kind, own[kind], scenario) for kind in kinds]
        used = [log for kind in kinds for log in own[kind]]
    elif isinstance(logs[0].file, UnreadableLog):
        return [_without_logs(path, logs[0].file.problem)]
    else:
        advice = "the log does not name its scenario; name it, as in --conf read"
        return [LogSet(path, None, problem=f"{advice} ({logs[0].guess.why})", needs_scenario=True)]
    graded = {log.file for log in used}
    others = (
        f"{_log_name(log)} is not graded: {log.guess.why}" for log in logs if log.file not in graded
    )
    return [replace(sets[0], notes=(*sets[0].notes, *others)), *sets[1:]]


def _log_set(
    path: str, kind: Assignment, logs: Sequence[FoundLog], asked: Scenario | None
) -> LogSet:
    """Return the set of these logs.  Of two with the same rank the later one is graded."""
    best = {log.test: log for log in sorted(logs, key=lambda log: log.rank)}
    chosen = {test: best[test] for test in TESTS[kind] if test in best}
    notes = []
    for test, log in chosen.items():
        if not log.rank:
            name = "the log" if len(logs) == 1 else _log_name(log)
            other = f" and not as {asked.name}" if asked and not _may_be_of(log, asked) else ""
            notes.append(
                f"{name} does not name its scenario; graded as {test}{other}, "
                f"because {log.guess.why}"
            )
        elif log.rank == HINTED and not has_log_name(log.path):
            notes.append(f"{_log_name(log)} is graded as {test}")
        rivals = (one for one in logs if one.test == test and one is not log)
        notes += (f"{_log_name(log)} is graded and {_log_name(rival)} is not" for rival in rivals)
    is_whole = any(log.rank for log in logs) or len({log.path for log in chosen.values()}) > 1
    files = {test: log.file for test, log in chosen.items()}
    return LogSet(path, kind, files, tuple(TESTS[kind] if is_whole else files), tuple(notes))


def _log_name(log: FoundLog) -> str:
    name = "/".join(log.path.split("/")[-2 if log.rank == IN_FOLDER else -1 :])
    return f"run {log.run} of {name}" if log.run else name


# --- a class --------------------------------------------------------------------------------------


def _class_of_tree(tree: FileTree, scenario: Scenario | None) -> LogClass:
    """Return the log sets by their paths in `tree`, and a problem for a submission without any."""
    folders = _log_files(tree, by_folder=scenario is None)
    leftovers = _take_leftovers(folders)
    found = []
    for folder, files in folders.items():
        for path, own in _by_owner(folder, files, folder in tree.students).items():
            logs = identify_logs(own, by_folder=scenario is None)
            if scenario and len(folders) == len(files) == len(logs) == 1 and not logs[0].rank:
                found.append(_set_of_scenario(path, logs[0], scenario))
            else:
                found += _sets_of_submission(path, logs, scenario)
    closed = _closed_archives(tree, found)
    found += (_without_logs(path, tree.problems[path]) for path in closed.pop(None, ()))
    covered = {above for one in found for above in upwards(one.path)}
    expected = {*_submissions(tree, folders), *tree.students} or {""}
    found += (_without_logs(folder, NO_LOGS) for folder in expected - covered)

    def notes(path: str) -> Iterator[str]:
        for student in filter(None, map(tree.students.get, upwards(path))):
            late = ", late" if student.is_late else ""
            yield f"submitted by {student.name} ({student.platform} {student.id}){late}"
        yield from tree.notes_on(path)
        yield from (f"{one} was not opened: {tree.problems[one]}" for one in closed.get(path, ()))
        yield from (
            f"{one} is not graded: its name has no scenario" for one in leftovers.get(path, ())
        )

    def student(path: str) -> Student | None:
        known = next(filter(None, map(tree.students.get, upwards(path))), None)
        names = [name for name in path.split("/") if own_part(name)] or [path]
        return known or (Student(ARCHIVE_ENDING.sub("", names[-1]), "", "") if path else None)

    noted = [
        replace(one, notes=(*notes(one.path), *one.notes), student=student(one.path))
        for one in found
    ]
    read = [path for files in (*folders.values(), *leftovers.values()) for path in files]
    inventory = Inventory.of(tree, [*(one.path for one in found), *expected - {""}, *read])
    # Beside sources, several folders with logs are the runs of one student.
    names = {own_part(one.student.name) for one in noted if one.student} - {""}
    is_project = any(path.endswith(_OF_A_PROJECT) for path in inventory.unassigned)
    is_class = tree.downloads or (len(names) > 1 and not is_project)
    return LogClass(sorted(noted, key=lambda one: one.path), inventory if is_class else None)


def _log_files(tree: FileTree, by_folder: bool) -> dict[str, dict[str, UserFile]]:
    """Return the logs of each folder; read/dbg.log belongs to the folder above, if `by_folder`."""
    folders: dict[str, dict[str, UserFile]] = {}
    for path, file in tree.files.items():
        if has_log_name(path) or is_log(head_of(file, KIND_BYTES)):
            folder = parent_of(path)
            is_packed_alone = has_log_name(ARCHIVE_ENDING.sub("", folder))  # read.log.zip
            if is_packed_alone or (by_folder and scenario_of_folder(path)):
                folder = parent_of(folder)
            folders.setdefault(folder, {})[path] = file
    for folder, files in [*folders.items()] if by_folder else ():
        if len(files) == 1 and scenario_hinted_by_folder(*files) and parent_of(*files) == folder:
            folders.setdefault(parent_of(folder), {}).update(folders.pop(folder))
    filled = set(map(parent_of, tree.files))
    for path in sorted(filter(has_log_name, tree.folders - filled - tree.problems.keys())):
        problem = f"{path.rpartition('/')[2]} is not a file"
        folders.setdefault(parent_of(path), {})[path] = UnreadableLog(problem)
    return folders


def _is_submission(files: Mapping[str, UserFile]) -> bool:
    """Return whether these logs are named as the course or `ringscope run` names them."""
    named = scenarios_in_names(filter(has_log_name, files))
    return len(named) > 1 or any(map(scenario_of_folder, files))


def _take_leftovers(folders: dict[str, dict[str, UserFile]]) -> dict[str, list[str]]:
    """Take out unnamed logs below a submission, such as build/dbg.log, and return them."""
    submissions = {folder for folder, files in folders.items() if _is_submission(files)}
    taken: dict[str, list[str]] = {}
    for folder in [folder for folder, files in folders.items() if not scenarios_in_names(files)]:
        around = next((above for above in upwards(folder) if above in submissions), None)
        if around is not None:
            taken.setdefault(around, []).extend(folders.pop(folder))
    return taken


def _by_owner(
    folder: str, files: dict[str, UserFile], is_one: bool
) -> dict[str, dict[str, UserFile]]:
    """Split a folder with ann_read.log and bob_read.log, unless it `is_one` student's."""
    owners: dict[str, dict[str, UserFile]] = {}
    for path, file in files.items():
        owners.setdefault(f"{folder}/{owner_of(path)}".strip("/"), {})[path] = file
    # Numbers beside different scenarios are dates rather than students.
    has_names = any(map(str.isalpha, "".join(map(owner_of, files))))
    is_one |= _is_submission(files) or (
        not has_names and len(scenarios_in_names(files)) == len(files)
    )
    return {folder: files} if is_one or len(owners.keys() - {folder}) < 2 else owners


def _closed_archives(tree: FileTree, found: Sequence[LogSet]) -> dict[str | None, list[str]]:
    """Return the unopened archives by the log set that contains each; None: it is a submission."""
    paths = {one.path for one in found}
    closed: dict[str | None, list[str]] = {}
    for path in tree.problems:
        around = next((above for above in upwards(path) if above and above in paths), None)
        closed.setdefault(around, []).append(path)
    return closed


def _submissions(tree: FileTree, with_logs: Mapping[str, object]) -> list[str]:
    """Return the folders of single submissions: those in the first folder that has several."""
    children: dict[str, list[str]] = {}
    for folder in tree.folders:
        children.setdefault(parent_of(folder), []).append(folder)
    top = ""
    while top not in with_logs and top not in tree.students:
        below = children.get(top, [])
        if any(folder.rpartition("/")[2] in ASSIGNMENT_OF for folder in below):
            break  # the folder was written by `ringscope run`
        if len(below) != 1:
            return below
        [top] = below
    return []
