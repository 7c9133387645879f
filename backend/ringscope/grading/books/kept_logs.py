"""Convert a class of logs to and from the form in which `HandInStore` keeps work.

A folder's place in its download helps to recognise its logs. So we store what was recognised, and
do not search the kept files again.
"""

from collections.abc import Iterator, Sequence
from pathlib import Path

import msgspec

from ringscope.grading.books.hand_in_store import HandInStore
from ringscope.grading.students.roster import Roster
from ringscope.grading.submissions.inventory import Inventory
from ringscope.grading.submissions.logs.log_folders import LogFolder
from ringscope.grading.submissions.logs.log_scenarios import (
    ASSIGNMENT_OF,
    FoundLog,
    Guess,
    UnreadableLog,
    identify_folder_logs,
)
from ringscope.grading.submissions.logs.log_sets import Finder
from ringscope.grading.submissions.programs.submission import FoundClass, StudentFolder, Submission
from ringscope.grading.submissions.programs.workspace import MAX_FILE
from ringscope.grading.submissions.work_digest import compute_digest
from ringscope.support.intake.files import UserFile, head_of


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


class KeptLogs:
    """Adds the logs in `finder` to `store`, and then gives `finder` the logs of all hand-ins.

    `names` are the uploaded files. There are none if a hand-in is only withdrawn.

    Attributes:
        given: The uploaded folders, as submissions.
    """

    def __init__(
        self, store: HandInStore, finder: Finder, names: Sequence[str], roster: Roster | None
    ) -> None:
        self._store = store
        self.given = list(map(_as_submission, finder.log_folders))
        pairs = zip(self.given, finder.log_folders, strict=True)
        folders = {id(work.home): folder for work, folder in pairs}
        if self.given:
            details = {key: _describe(folder) for key, folder in folders.items()}
            store.add(FoundClass(self.given, finder.inventory or Inventory()), names, (), details)
        origin = finder.log_folders[0].origin if self.given else Path("upload")
        found = store.collect(roster)
        self._folders = []
        for work in sorted(found.submissions, key=lambda work: work.name):
            folder = folders.get(id(work.home)) or _restore(work, store.get_details(work), origin)
            self._folders.append(folder._replace(path=work.name, student=work.student))
        finder.log_folders = self._folders
        if len(store.hand_ins) > 1 or not self.given:
            finder.inventory = found.inventory

    def save(self) -> None:
        """Store the list of hand-ins, and the uploaded logs."""
        self._store.save({folder.path: _list_log_files(folder) for folder in self._folders})


def _as_submission(folder: LogFolder) -> Submission:
    kinds = {ASSIGNMENT_OF[log.test] for log in folder.logs if log.test}
    return Submission(
        name=folder.path,
        folder=Path(folder.path),
        student=folder.student,
        files=folder.files,
        kind=kinds.pop() if len(kinds) == 1 else None,
        notes=tuple(folder.notes),
        home=StudentFolder(folder.files, folder.unread),
        digest=compute_digest(_list_parts(folder)),
    )


def _list_parts(folder: LogFolder) -> Iterator[str | bytes]:
    for name in _list_log_files(folder) & folder.files.keys():
        file = folder.files[name]
        yield ascii(name).encode() + head_of(file, min(file.size + 1, MAX_FILE))
    yield from folder.unread


def _list_log_files(folder: LogFolder) -> set[str]:
    return {log.submitted_as for log in folder.logs}


def _describe(folder: LogFolder) -> object:
    logs = [
        _Log(log.path, log.test, log.rank, log.guess, log.run, log.folder, log.submitted_as)
        for log in folder.logs
    ]
    return _Details(logs, folder.has_archive, folder.is_file)


def _restore(work: Submission, stored_details: object, origin: Path) -> LogFolder:
    """Return the folder that the kept `work` was made from, as if it came from `origin`."""
    details = msgspec.convert(stored_details, _Details)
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
