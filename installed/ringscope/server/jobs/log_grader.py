"""The task that grades uploaded logs.

It always runs in a worker process with a time limit: the official rules use the keys in a log as
regular expressions, and a hostile one may take forever.
"""

import gzip
import zlib
from collections.abc import Callable, Iterator, Mapping, Sequence
from pathlib import Path
from typing import NamedTuple

import msgspec

from ringscope.course.official import EMPTY
from ringscope.grader import (
    CannotGradeError,
    GradedLogSet,
    LogFile,
    LoggedRun,
    LogSet,
    Rubric,
    ZipLimits,
    grade_log_set,
    logged_run,
    uploaded_log_sets,
)
from ringscope.phrasing import escape_undecoded
from ringscope.run_engine import RunGrade
from ringscope.scenario import parse_scenario
from ringscope.server.jobs.task import TaskContext, task
from ringscope.server.limits import ServerLimits
from ringscope.server.problems import invalid
from ringscope.server.storage.log_storage import ArchivedLog, LogChunk, StoredReplay, log_id
from ringscope.server.wire import LogGrading, LogOf, LogSetGrade

#: Bytes of a log that are compressed together.
_CHUNK_BYTES = 1 << 18
#: The most files in a zip.
_MAX_ZIP_MEMBERS = 20_000
_NOTE = "This is the grade of the whole log, as the course's grader gives it."
_NOTE_WITHOUT_OFFICIAL = "The official rules were not asked for."


class GradedUpload(msgspec.Struct, frozen=True, tag=True):
    """The last result of `grade_logs`. `grading`: a `LogGrading` as JSON, compressed by gzip."""

    grading: bytes


class LogUpload(msgspec.Struct, frozen=True):
    """An upload to grade.

    `files`: paths by the names that the browser sent. `conf`: name and text of the scenario of the
    logs, None if it follows from their names.
    """

    id: str
    created: str
    files: Mapping[str, str]
    conf: tuple[str, str] | None
    rubric: Rubric


@task("logs")
def grade_logs(
    context: TaskContext, upload: LogUpload, limits: ServerLimits
) -> Iterator[ArchivedLog | GradedUpload]:
    """Yield the logs of an upload that are to be stored, then the grades."""
    return _Grader(upload, limits, context.now).results()


class _ReadLog(NamedTuple):
    """A log as it is listed, as it is stored (None: it is not), and notes about its replay."""

    listed: LogOf
    archived: ArchivedLog | None = None
    notes: Sequence[str] = ()


class _Grader:
    """Grades `upload`. `now`: the processor time in seconds."""

    def __init__(self, upload: LogUpload, limits: ServerLimits, now: Callable[[], float]) -> None:
        self._upload = upload
        self._limits = limits
        self._now = now
        self._end = now() + limits.log_seconds
        self._archived_logs = 0
        self._archived_bytes = 0

    def results(self) -> Iterator[ArchivedLog | GradedUpload]:
        """Yield the logs, then the grades; raises `ProblemError` if the upload cannot be graded."""
        upload, max_sets = self._upload, self._limits.log_sets
        scenario = parse_scenario(upload.conf[1], upload.conf[0]) if upload.conf else None
        files = {name: Path(path) for name, path in upload.files.items()}
        zip_limits = ZipLimits(members=_MAX_ZIP_MEMBERS, unpacked=self._limits.log_unpacked)
        try:
            log_sets = uploaded_log_sets(files, scenario, zip_limits)
        except CannotGradeError as error:
            raise invalid(str(error), "invalid-logs") from None
        if len(log_sets) > max_sets:
            raise invalid(
                f"this server grades at most {max_sets} log sets at once, not {len(log_sets)}; "
                "`ringscope grade-log` takes more",
                "too-large",
            )
        grades: list[LogSetGrade] = []
        for log_set in log_sets:
            graded = self._grade(log_set)
            logs = [self._read(log_set, test, graded) for test in log_set.wanted]
            yield from (log.archived for log in logs if log.archived is not None)
            grades.append(_log_set_grade(graded, logs))
        grading = LogGrading(upload.id, upload.created, grades)
        yield GradedUpload(gzip.compress(msgspec.json.encode(grading), 6, mtime=0))

    def _grade(self, log_set: LogSet) -> GradedLogSet:
        left = self._end - self._now()
        if left <= 0:
            limit = f"{self._limits.log_seconds:g} s"
            problem = f"it was not graded, because all together took over {limit}"
            return GradedLogSet(escape_undecoded(log_set.path), log_set.kind, problem=problem)
        return grade_log_set(log_set, self._upload.rubric, min(left, self._limits.log_patience))

    def _read(self, log_set: LogSet, test: str, graded: GradedLogSet) -> _ReadLog:
        if self._now() > self._end or self._archived_bytes > self._limits.log_kept:
            return _ReadLog(LogOf(test, None, why="the upload was too large to store it"))
        run = logged_run(log_set, test)
        if run.problem:
            return _ReadLog(LogOf(test, None, run.lines, run.unread, run.problem))
        chunks = self._chunks(log_set.logs[test])
        self._archived_logs += 1
        log = log_id(self._upload.id, self._archived_logs)
        replay = self._replay(log, log_set, test, run, graded).compress()
        self._archived_bytes += len(replay) + sum(len(chunk.data) for chunk in chunks)
        why = "" if chunks or not run.lines else "its lines are too many to be stored"
        listed = LogOf(test, log, run.lines, run.unread, why)
        return _ReadLog(listed, ArchivedLog(log, replay, chunks), run.notes)

    def _replay(
        self, log: str, log_set: LogSet, test: str, run: LoggedRun, graded: GradedLogSet
    ) -> StoredReplay:
        section = EMPTY if graded.official is None else graded.official_of(test)
        mp1, mp2 = (section, EMPTY) if log_set.kind == "mp1" else (EMPTY, section)
        note = _NOTE_WITHOUT_OFFICIAL if self._upload.rubric == "strict" else _NOTE
        if graded.problem is not None:
            note = graded.problem
        grade = RunGrade(log, run.ticks, True, mp1, mp2, note)
        return StoredReplay(self._upload.created, self._upload.id, run, grade)

    def _chunks(self, log: LogFile) -> list[LogChunk]:
        """Return all lines of a log, none if it is too long."""
        chunks: list[LogChunk] = []
        first, rest = 1, b""
        if log.size > self._limits.log_bytes:
            return []
        with log.open() as file:
            while data := file.read(_CHUNK_BYTES):
                rest += data
                end = rest.rfind(b"\n") + 1
                if end:
                    chunks.append(_chunk(first, rest[:end]))
                    first, rest = first + chunks[-1].lines, rest[end:]
        if rest:
            chunks.append(_chunk(first, rest))
        return chunks


def _chunk(first: int, data: bytes) -> LogChunk:
    lines = data.count(b"\n") + (not data.endswith(b"\n"))
    return LogChunk(first, lines, zlib.compress(data, 6))


def _log_set_grade(graded: GradedLogSet, logs: Sequence[_ReadLog]) -> LogSetGrade:
    notes = [f"{log.listed.test}: the log {note}" for log in logs for note in log.notes]
    return LogSetGrade(
        graded.path,
        graded.kind,
        graded.official,
        graded.strict,
        [*graded.notes, *notes],
        graded.problem,
        [log.listed for log in logs],
    )
