"""Finds log sets in files, folders, zips and uploads, and the scenario of each log.

A log set has the logs of one submission for one assignment, such as create.log, delete.log,
read.log and update.log.  A folder or zip may contain those of a whole class.
"""

import re
from collections.abc import Iterator, Mapping
from pathlib import Path, PurePosixPath

import msgspec
from msgspec.structs import replace

from ringscope.course.official import TESTS, Assignment, course_test
from ringscope.grader.course_log import CourseLog, RunConditions
from ringscope.grader.log_file import LogExcerpt, read_log_file
from ringscope.grader.log_sources import (
    CannotGradeError,
    DiskLog,
    LogFile,
    SourceTree,
    ZipLimits,
    escapes_folder,
    folder_tree,
    looks_like_zip,
    zip_tree,
)
from ringscope.grader.records import (
    CreatedRecord,
    FailedRecord,
    OperationRecord,
    Records,
    parse_records,
)
from ringscope.phrasing import pluralize
from ringscope.scenario import Scenario

ASSIGNMENT_OF: Mapping[str, Assignment] = {
    name: kind for kind, tests in TESTS.items() for name in tests
}
NO_LOGS = "there are no logs of the course's scenarios in it, such as create.log"
#: Stands for a missing log.
NO_LOG = LogExcerpt([], 0, 0, 0, ())
#: The name of a log that does not contain its scenario.
PLAIN_NAME = "dbg.log"
#: Size of the part of a log that is searched for lines of the store, in bytes.
_SNIFF_BYTES = 1 << 20

_NUMBERED = re.compile(r"dbg\.([0-3])\.log")
_STORE = re.compile(rb"APP MP2|OPERATION KEY")


class LogSet(msgspec.Struct, frozen=True):
    """The logs of one submission for one assignment.

    path: name for messages and results.
    logs: by scenario.
    wanted: scenarios that are graded; a missing log counts as an empty one.
    scenario: of the only log, if the user named it; None: the logs are of the course's scenarios.
    problem: sentence that says why the set cannot be graded; then it has no logs, and `kind` may be
    None.
    """

    path: str
    kind: Assignment | None
    logs: Mapping[str, LogFile] = {}
    wanted: tuple[str, ...] = ()
    notes: tuple[str, ...] = ()
    scenario: Scenario | None = None
    problem: str | None = None

    @property
    def size(self) -> int:
        """Total size of its logs, in bytes."""
        return sum(log.size for log in self.logs.values())


def find_log_sets(path: Path, scenario: Scenario | None = None) -> Iterator[LogSet]:
    """Yield the log sets at `path`, in the order of their names.

    scenario: of files called dbg.log.
    What cannot be graded is a `LogSet` with a problem, so that each submission has a result.
    """
    try:
        if path.is_dir():
            tree = folder_tree(path)
            if tree.logs or not tree.archives:
                yield from _sets_in(tree, scenario)
            for archive in tree.archives:
                yield from find_log_sets(path / archive, scenario)
        elif not path.exists():
            yield _without_logs(str(path), "there is no such file or folder")
        elif not path.is_file():
            yield _without_logs(str(path), "it is a pipe or device; write it to a file first")
        elif looks_like_zip(path):
            yield from _sets_in(zip_tree(path, str(path)), scenario)
        else:
            yield _single(str(path), DiskLog(path), path.name, scenario)
    except CannotGradeError as error:
        yield _without_logs(str(path), str(error))
    except OSError as error:
        yield _without_logs(str(path), f"it cannot be read: {error.strerror or error}")


def uploaded_log_sets(
    files: Mapping[str, Path], scenario: Scenario | None = None, limits: ZipLimits | None = None
) -> list[LogSet]:
    """Return the log sets in uploaded files and zips, sorted by path.

    files: by the name from the browser, which is never opened as a path.
    scenario: of files called dbg.log; None: it is guessed from their content.
    Raises `CannotGradeError` for names and zips that could be harmful.
    """
    loose: dict[str, LogFile] = {}
    trees: list[SourceTree] = []
    for given, path in files.items():
        if not given or escapes_folder(given):
            raise CannotGradeError(
                f"the name {given[:100]!r} of an uploaded file is not a path within a folder"
            )
        name = PurePosixPath(given.replace("\\", "/"))
        is_zip = name.suffix.lower() == ".zip"
        if not is_zip and not looks_like_zip(path):
            loose[str(name)] = DiskLog(path)
            continue
        try:
            trees.append(zip_tree(path, str(name.with_suffix("") if is_zip else name), limits))
        except CannotGradeError as error:
            raise CannotGradeError(f"the zip {name} cannot be graded: {error}") from None
    if len(files) == len(loose) == 1:
        [(file_name, log)] = loose.items()
        return [_single(file_name, log, PurePosixPath(file_name).name, scenario, guess=True)]
    if loose:
        folders = {str(above) for path in loose for above in PurePosixPath(path).parents}
        trees.append(SourceTree("upload", loose, folders - {"."}))
    found = [one for tree in trees for one in _sets_in(tree, scenario, guess=True)]
    if len(trees) == 1:  # its name is in every path
        within = f"{trees[0].label}/"
        found = [replace(one, path=one.path.removeprefix(within)) for one in found]
    return sorted(found, key=lambda one: one.path)


def open_log(log_set: LogSet, test: str) -> tuple[CourseLog, LogExcerpt]:
    """Read the log of `test`, an empty one if it is missing; raises `CannotGradeError`."""
    try:
        excerpt = NO_LOG
        if test in log_set.logs:
            with log_set.logs[test].open() as file:
                excerpt = read_log_file(file)
    except OSError as error:
        why = f"{test}: the log cannot be read: {error.strerror or error}"
        raise CannotGradeError(why) from None
    except CannotGradeError as error:
        raise CannotGradeError(f"{test}: {error}") from None
    if log_set.scenario is None:
        return CourseLog(test, excerpt.lines, printed=excerpt.printed), excerpt
    conditions = RunConditions.of(log_set.scenario)
    return CourseLog(
        str(course_test(log_set.scenario)), excerpt.lines, conditions, excerpt.printed
    ), excerpt


def scenario_assignment(scenario: Scenario) -> Assignment:
    """Return the assignment that a scenario belongs to; raises `CannotGradeError` if none."""
    test = course_test(scenario)
    if test is None:
        raise CannotGradeError(
            f"{scenario.name} has neither SINGLE_FAILURE nor CRUD_TEST, so the course's rules have "
            "nothing to grade"
        )
    return ASSIGNMENT_OF[test]


def _without_logs(path: str, problem: str) -> LogSet:
    return LogSet(path, None, problem=problem)


# --- one log --------------------------------------------------------------------------------------


def _single(
    path: str, log: LogFile, name: str, scenario: Scenario | None, guess: bool = False
) -> LogSet:
    """Return the set of one log, with the scenario given by the user or by the file's name.

    Without both, `guess` decides: the likeliest one is used, or else only named in the problem.
    """
    if scenario is not None:
        wanted = (scenario.name,)
        return LogSet(
            path, scenario_assignment(scenario), {scenario.name: log}, wanted, scenario=scenario
        )
    stem = name.lower().removesuffix(".log")
    if stem in ASSIGNMENT_OF:
        return LogSet(path, ASSIGNMENT_OF[stem], {stem: log}, (stem,))
    try:
        with log.open() as file:
            likely, why = guess_scenarios(parse_records(read_log_file(file).lines))
    except (CannotGradeError, OSError):
        likely, why = (), ""
    if likely and guess:
        [test, *_] = likely
        note = f"the log does not name its scenario; graded as {test}, because {why}"
        return LogSet(path, ASSIGNMENT_OF[test], {test: log}, (test,), (note,))
    problem = "the log does not name its scenario; "
    if likely:
        problem += f"it looks like {' or '.join(likely)}: name it with --conf {likely[0]}"
    else:
        problem += "name it, as in --conf read"
    return _without_logs(path, problem)


def guess_scenarios(records: Records) -> tuple[tuple[str, ...], str]:
    """Return the course's scenarios that a log may be of, the likeliest first, and the reason.

    Every store test begins with creates.  One failure looks the same with and without message loss.
    """
    kinds = {operation.kind for operation in records.of(OperationRecord)}
    for kind in ("update", "read", "delete", "create"):
        if kind in kinds:
            return (kind,), f"a client asks to {kind} keys" + (" only" if len(kinds) == 1 else "")
    failures = records.of(FailedRecord)
    if not failures or any(created.store for created in records.of(CreatedRecord)):
        return (), ""
    failed = len({failure.peer for failure in failures})
    if failed > 1 or any(failure.group for failure in failures):
        return ("multifailure",), f"{pluralize(failed, 'peer')} failed"
    why = "one peer failed (a log does not show whether messages were lost)"
    return ("singlefailure", "msgdropsinglefailure"), why


# --- many logs ------------------------------------------------------------------------------------


def _sets_in(tree: SourceTree, scenario: Scenario | None, guess: bool = False) -> Iterator[LogSet]:
    """Yield the log sets of a folder or zip by path, and a problem for each submission without."""
    by_folder: dict[str, dict[Assignment, dict[str, list[str]]]] = {}
    unnamed: dict[str, LogFile] = {}
    numbered = _numbered_assignments(tree)
    for path, log in sorted(tree.logs.items()):
        match = _match(path, numbered, named=scenario is not None)
        if match is not None:
            folder, name = match
            kinds = by_folder.setdefault(folder, {})
            kinds.setdefault(ASSIGNMENT_OF[name], {}).setdefault(name, []).append(path)
        elif PurePosixPath(path).name.lower() == PLAIN_NAME:
            unnamed[_parent(path)] = log
    found: list[tuple[str, LogSet]] = []
    for folder, kinds in by_folder.items():
        for kind in sorted(kinds):
            found.append((folder, _log_set(_label(tree, folder), kind, kinds[kind], tree)))
    for folder, log in unnamed.items():
        if not any(_is_within(folder, other) for other in by_folder):
            found.append((folder, _single(_label(tree, folder), log, PLAIN_NAME, scenario, guess)))
    for folder in _submissions(tree):
        folders = [*(path for path, _ in found), *map(_parent, tree.archives)]
        if not any(_is_within(path, folder) for path in folders):
            found.append((folder, _without_logs(_label(tree, folder), NO_LOGS)))
    if not found:
        archives = "; zips inside it are not opened" if tree.archives else ""
        found.append(("", _without_logs(tree.label, NO_LOGS + archives)))
    yield from (one for _, one in sorted(found, key=lambda pair: pair[0]))


def _match(path: str, numbered: Mapping[str, Assignment], named: bool) -> tuple[str, str] | None:
    """Return the folder of the set that a log belongs to, and its scenario; None: unknown.

    named: whether the user named the scenario of files called dbg.log.
    """
    base, folder = PurePosixPath(path).name.lower(), _parent(path)
    stem, folder_name = base.removesuffix(".log"), PurePosixPath(folder).name
    if stem in ASSIGNMENT_OF:
        return folder, stem
    if base == PLAIN_NAME and not named and folder_name in ASSIGNMENT_OF:
        return _parent(folder), folder_name
    if found := _NUMBERED.fullmatch(base):
        names = TESTS[numbered[folder]]
        return (folder, names[int(found[1])]) if int(found[1]) < len(names) else None
    return None


def _numbered_assignments(tree: SourceTree) -> dict[str, Assignment]:
    """Return the assignment of each folder with numbered logs: three for MP1, four for MP2."""
    folders: dict[str, list[str]] = {}
    for path in tree.logs:
        if _NUMBERED.fullmatch(PurePosixPath(path).name.lower()):
            folders.setdefault(_parent(path), []).append(path)
    return {
        folder: "mp2" if any(_is_store_log(path, tree.logs[path]) for path in paths) else "mp1"
        for folder, paths in folders.items()
    }


def _is_store_log(path: str, log: LogFile) -> bool:
    if path.lower().endswith(".3.log"):
        return True
    try:
        with log.open() as file:
            return _STORE.search(file.read(_SNIFF_BYTES)) is not None
    except (OSError, CannotGradeError):
        return False  # the grade of the set reports it


def _log_set(
    label: str, kind: Assignment, paths: Mapping[str, list[str]], tree: SourceTree
) -> LogSet:
    wanted = TESTS[kind]
    # A file with the scenario's name goes before dbg.log and numbered ones.
    chosen = {name: max(paths[name], key=_is_named) for name in wanted if name in paths}
    notes = tuple(
        f"{chosen[name]} is graded and {other} is not"
        for name in chosen
        for other in paths[name]
        if other != chosen[name]
    )
    return LogSet(label, kind, {name: tree.logs[chosen[name]] for name in chosen}, wanted, notes)


def _is_named(path: str) -> bool:
    return PurePosixPath(path).stem.lower() in ASSIGNMENT_OF


def _submissions(tree: SourceTree) -> list[str]:
    """Return the folders of single submissions: those in the first folder that has several."""
    folders, top = set(tree.folders), ""
    while True:
        children = sorted(folder for folder in folders if folder and _parent(folder) == top)
        if any(_parent(path) == top for path in tree.logs):
            return []
        if any(PurePosixPath(folder).name in ASSIGNMENT_OF for folder in children):
            return []  # the folder was written by `ringscope run`
        if len(children) != 1:
            return children
        [top] = children


def _is_within(folder: str, other: str) -> bool:
    return not other or folder == other or folder.startswith(other + "/")


def _parent(path: str) -> str:
    return path.rpartition("/")[0]


def _label(tree: SourceTree, folder: str) -> str:
    return f"{tree.label}/{folder}" if folder else tree.label
