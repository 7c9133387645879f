"""Convert a student's logs to and from the form in which a grade book keeps an attempt.

A folder's place in its download helps to recognise its logs. So we store what was recognised, and
do not search the kept files again.
"""

from collections.abc import Iterator, Sequence
from pathlib import Path

import msgspec

from ringscope.grader._work_digest import compute_digest
from ringscope.grader.logs.hand_ins import HandIn
from ringscope.grader.logs.log_scenarios import (
    ASSIGNMENT_OF,
    FoundLog,
    Guess,
    UnreadableLog,
    identify_folder_logs,
)
from ringscope.grader.programs._submission import StudentFolder, Submission
from ringscope.grader.programs.workspace import MAX_FILE
from ringscope.grader.reports._kept_work import Attempt
from ringscope.intake.files import UserFile, head_of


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


def as_submission(hand_in: HandIn) -> Submission:
    """Return `hand_in` as a submission whose name is its path."""
    kinds = {ASSIGNMENT_OF[log.test] for log in hand_in.logs if log.test}
    return Submission(
        name=hand_in.path,
        folder=Path(hand_in.path),
        student=hand_in.student,
        files=hand_in.files,
        kind=kinds.pop() if len(kinds) == 1 else None,
        notes=tuple(hand_in.notes),
        home=StudentFolder(hand_in.files, hand_in.unread),
        digest=compute_digest(_list_parts(hand_in)),
    )


def _list_parts(hand_in: HandIn) -> Iterator[str | bytes]:
    for name in list_log_files(hand_in) & hand_in.files.keys():
        file = hand_in.files[name]
        yield ascii(name).encode() + head_of(file, min(file.size + 1, MAX_FILE))
    yield from hand_in.unread


def list_log_files(hand_in: HandIn) -> set[str]:
    """Return the names of the files that have the logs of `hand_in`."""
    return {log.submitted_as for log in hand_in.logs}


def describe_logs(hand_in: HandIn) -> object:
    """Return the value of `Attempt.details` for `hand_in`."""
    logs = [
        _Log(log.path, log.test, log.rank, log.guess, log.run, log.folder, log.submitted_as)
        for log in hand_in.logs
    ]
    return _Details(logs, hand_in.has_archive, hand_in.is_file)


def restore_hand_in(attempt: Attempt, origin: Path) -> HandIn:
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
    return HandIn(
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
