"""Stores graded logs: the grades, the lines, and what a replay needs.

All of it stays compressed as the grading process delivered it, and is unpacked when requested.
"""

import zlib
from collections.abc import Iterator, Mapping, Sequence
from typing import NamedTuple

import msgspec

from ringscope.grader import LoggedRun
from ringscope.runs.engine import RunGrade
from ringscope.server.storage.database import Database

_PREFIX = "log-"


def log_id(grading: str, number: int) -> str:
    """Return the id of a log of `grading`, and of the run that replays it."""
    return f"{_PREFIX}{grading}-{number}"


def is_replay(run: str) -> bool:
    """Return whether `run` is the id of a replay."""
    return run.startswith(_PREFIX)


class StoredReplay(msgspec.Struct, frozen=True):
    """What the replay of a log shows, without the lines of the log."""

    created: str
    grading: str
    run: LoggedRun
    grade: RunGrade

    def compress(self) -> bytes:
        """Return the replay as it is stored."""
        return zlib.compress(msgspec.msgpack.encode(self), 6)


class LogChunk(msgspec.Struct, frozen=True, array_like=True):
    """The compressed bytes of `lines` lines of a log, from line `first` (counted from 1)."""

    first: int
    lines: int
    data: bytes


class ArchivedLog(msgspec.Struct, frozen=True, tag=True):
    """A log as it is stored. `replay`: a compressed `StoredReplay`."""

    id: str
    replay: bytes
    chunks: Sequence[LogChunk]


class GradedUpload(msgspec.Struct, frozen=True, tag=True):
    """The grades of an upload, each as JSON, compressed by gzip.

    `content`: a `LogGrading`. `pages`: one for each student of a class, by id. `book`: the
    `GradeBook` of programs.
    """

    id: str
    content: bytes
    pages: Mapping[str, bytes] = {}
    book: bytes = b""


class GzippedGrading(NamedTuple):
    """A `LogGrading` as JSON, compressed by gzip."""

    id: str
    content: bytes


class LogStorage:
    """The graded logs in `database`."""

    def __init__(self, database: Database) -> None:
        self._database = database

    def save(
        self,
        grading: GradedUpload,
        logs: Sequence[ArchivedLog],
        max_gradings: int,
        room: int,
        owner: str = "",
    ) -> None:
        """Store a grading with its logs.

        Deletes the oldest others when there are more than `max_gradings`, or more than `room` bytes
        together. Those of guests, which have an `owner`, are counted apart from the others.
        """
        size = len(grading.content) + sum(len(log.replay) for log in logs)
        size += sum(len(chunk.data) for log in logs for chunk in log.chunks)
        size += len(grading.book) + sum(map(len, grading.pages.values()))
        write = self._database.write
        with self._database.transaction():
            write(
                "INSERT INTO log_gradings (id, grading, size, owner, book) VALUES (?, ?, ?, ?, ?)",
                grading.id, grading.content, size, owner, grading.book,
            )  # fmt: skip
            for page, content in grading.pages.items():
                write("INSERT INTO student_pages VALUES (?, ?, ?)", page, grading.id, content)
            for log in logs:
                write("INSERT INTO logs VALUES (?, ?, ?)", log.id, grading.id, log.replay)
                for chunk in log.chunks:
                    row = log.id, chunk.first, chunk.lines, chunk.data
                    write("INSERT INTO log_pieces VALUES (?, ?, ?, ?)", *row)
            self._make_room(max_gradings, room, bool(owner))

    def replace(self, grading: GradedUpload) -> None:
        """Replace the grades, book and pages of a stored grading; its logs stay."""
        write = self._database.write
        with self._database.transaction():
            write(
                "UPDATE log_gradings SET size = size - length(grading) + ?, grading = ?, book = ? "
                "WHERE id = ?",
                len(grading.content), grading.content, grading.book, grading.id,
            )  # fmt: skip
            write("DELETE FROM student_pages WHERE grading = ?", grading.id)
            for page, content in grading.pages.items():
                write("INSERT INTO student_pages VALUES (?, ?, ?)", page, grading.id, content)

    def _make_room(self, max_gradings: int, room: int, of_guests: bool) -> None:
        alike = "FROM log_gradings WHERE (owner != '') = ?"
        sizes = self._database.rows(f"SELECT number, size {alike} ORDER BY number DESC", of_guests)
        left = room
        for position, (number, size) in enumerate(sizes):
            left -= size
            if position >= max_gradings or (left < 0 and position > 0):
                self._database.write(f"DELETE {alike} AND number <= ?", of_guests, number)
                return

    def delete(self, grading: str) -> bool:
        """Delete a grading with its logs; return whether it existed."""
        return self._database.write("DELETE FROM log_gradings WHERE id = ?", grading) > 0

    def grading(self, grading: str) -> GzippedGrading | None:
        """Return a stored grading or a student's page, None if it does not exist."""
        query = (
            "SELECT grading FROM log_gradings WHERE id = ? "
            "UNION ALL SELECT page FROM student_pages WHERE id = ?"
        )
        content: bytes | None = self._database.value(query, grading, grading)
        return None if content is None else GzippedGrading(grading, content)

    def book(self, grading: str) -> bytes:
        """Return the book of a grading of programs; no bytes if there is none."""
        return self._database.value("SELECT book FROM log_gradings WHERE id = ?", grading) or b""

    def owner(self, grading: str) -> str | None:
        """Return the owner of a grading, None if it does not exist."""
        query = "SELECT owner FROM log_gradings WHERE id = ?"
        owner: str | None = self._database.value(query, grading)
        return owner

    def has(self, log: str) -> bool:
        """Return whether a log is stored."""
        return self._database.value("SELECT 1 FROM logs WHERE id = ?", log) is not None

    def replay(self, log: str) -> StoredReplay | None:
        """Return the replay of a log, None if it does not exist."""
        content = self._database.value("SELECT shown FROM logs WHERE id = ?", log)
        if content is None:
            return None
        return msgspec.msgpack.decode(zlib.decompress(content), type=StoredReplay)

    def line_count(self, log: str) -> int:
        """Return how many lines of a log are stored; 0 if it was too long, or does not exist."""
        return self._database.value("SELECT sum(lines) FROM log_pieces WHERE log = ?", log) or 0

    def chunks(
        self, log: str, first: int = 1, last: int | None = None
    ) -> Iterator[tuple[int, bytes]]:
        """Yield the chunks that contain lines `first` to `last`, each with its first line number.

        Ends early if the log is deleted meanwhile.
        """
        numbers = self._database.rows(
            "SELECT first FROM log_pieces WHERE log = ? AND first + lines > ? AND first <= ? "
            "ORDER BY first",
            log,
            first,
            2**62 if last is None else last,
        )
        query = "SELECT data FROM log_pieces WHERE log = ? AND first = ?"
        for (number,) in numbers:
            if data := self._database.value(query, log, number):
                yield number, zlib.decompress(data)
