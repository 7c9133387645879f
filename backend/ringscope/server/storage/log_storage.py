"""Store graded logs: their grades, their lines, and the data to replay them in the dashboard.

All data is stored compressed, as the worker process delivered it, and is unpacked on demand.
Classes stay until they are deleted. Other uploads are deleted when newer ones need the space.
Reading a damaged value raises `DamagedDataError`.
"""

import zlib
from collections.abc import Iterator, Mapping, Sequence
from typing import NamedTuple

import msgspec

from ringscope.analysis.runs.engine import RunGrade
from ringscope.grading.books.corrections import Correction
from ringscope.grading.submissions.logs.logged_run import LoggedRun
from ringscope.server.storage.class_storage import ClassOrigin, ClassStorage, no_class_capacity
from ringscope.server.storage.class_summary import ClassSummary
from ringscope.server.storage.damage_check import check_gzipped_json
from ringscope.server.storage.database import Database

_PREFIX = "log-"


def log_id(grading: str, number: int) -> str:
    """Return the id for log number `number` of a grading. It is also the id of the log's replay."""
    return f"{_PREFIX}{grading}-{number}"


def is_replay(run: str) -> bool:
    """Return whether `run` is the id of an uploaded log's replay, and not of a simulated run."""
    return run.startswith(_PREFIX)


class StoredReplay(msgspec.Struct, frozen=True):
    """The data needed to show an uploaded log as a run: its parsed events and its grade.

    `grading` is the id of the result page that the log belongs to.
    """

    created: str
    grading: str
    run: LoggedRun
    grade: RunGrade

    def compress(self) -> bytes:
        """Return the replay in its stored form, which is MessagePack compressed with zlib."""
        return zlib.compress(msgspec.msgpack.encode(self), 6)


class LogChunk(msgspec.Struct, frozen=True, array_like=True):
    """Consecutive lines of a log, compressed with zlib.

    `first` is the number of the first line, counted from 1, and `lines` is the number of lines.
    """

    first: int
    lines: int
    data: bytes


class ArchivedLog(msgspec.Struct, frozen=True, tag=True):
    """A log in its stored form: a compressed `StoredReplay`, and the log's lines in chunks."""

    id: str
    replay: bytes
    chunks: Sequence[LogChunk]


class GradedUpload(msgspec.Struct, frozen=True, tag=True):
    """The result of grading an upload, in its stored form. All bytes are gzipped JSON.

    Attributes:
        content: The `LogGrading` of the whole upload.
        pages: If a whole class was graded, each student's own `LogGrading`, by result page id.
        book: The `GradeBook` if programs were graded, and otherwise empty.
        summary: Its entry in the list of classes, or None if it is not a class.
        entered: The corrections before their assignment and maximum were filled in. Not stored.
    """

    id: str
    content: bytes
    pages: Mapping[str, bytes] = {}
    book: bytes = b""
    summary: ClassSummary | None = None
    entered: Sequence[Correction] = ()


class KeptBook(msgspec.Struct, frozen=True, tag=True):
    """What a class keeps besides its grades and its new logs.

    Attributes:
        files: A zip of the book's folder, or empty bytes if that is too large to store.
        logs: The ids of the class's earlier logs that still belong to a grade.
    """

    files: bytes = b""
    logs: Sequence[str] = ()


class ContinuedClass(msgspec.Struct, frozen=True):
    """A stored class that an upload continues.

    Attributes:
        content: Its `LogGrading`, as gzipped JSON.
        files: Those of its `KeptBook`. Releases up to 0.14 stored none.
        book: Its `GradeBook` as gzipped JSON, or empty bytes for a class of logs.
        withdrawn: The number of the hand-in that the request takes back, or 0.
    """

    id: str
    content: bytes
    files: bytes
    book: bytes
    withdrawn: int = 0


class GzippedGrading(NamedTuple):
    """A `LogGrading` as JSON, compressed by gzip."""

    id: str
    content: bytes


def _size_without_logs(grading: GradedUpload) -> int:
    return len(grading.content) + len(grading.book) + sum(map(len, grading.pages.values()))


class LogStorage:
    """Reads and writes graded logs in the database."""

    def __init__(self, database: Database) -> None:
        self._database = database
        self.classes = ClassStorage(database)

    def save(
        self,
        grading: GradedUpload,
        logs: Sequence[ArchivedLog],
        max_gradings: int,
        capacity: int,
        owner: str = "",
        origin: ClassOrigin | None = None,
        *,
        can_add_class: bool = True,
        kept: KeptBook | None = None,
    ) -> None:
        """Store a grading with its logs, and delete the oldest gradings if a limit is exceeded.

        Guests' gradings and other gradings are counted separately. The new grading is kept even if
        it is larger than `capacity`. Classes are neither counted nor deleted.

        Args:
            max_gradings: The maximum number of gradings to keep.
            capacity: Their maximum total size in bytes.
            owner: The hashed key of the guest who uploaded it, or "" if it is not from a guest.
            can_add_class: If it is false, a class is refused with a `ProblemError`.
            kept: What a class keeps for its next upload.
        """
        if grading.summary and not can_add_class:
            raise no_class_capacity()
        size = _size_without_logs(grading) + sum(len(log.replay) for log in logs)
        size += sum(len(chunk.data) for log in logs for chunk in log.chunks)
        size += len(kept.files) if kept else 0
        write = self._database.write
        with self._database.transaction():
            write(
                "INSERT INTO log_gradings (id, grading, size, owner, book) VALUES (?, ?, ?, ?, ?)",
                grading.id, grading.content, size, owner, grading.book,
            )  # fmt: skip
            for page, content in grading.pages.items():
                write("INSERT INTO student_pages VALUES (?, ?, ?)", page, grading.id, content)
            self._add_files(grading.id, logs, kept)
            if grading.summary:
                self.classes.save(
                    grading.id, grading.summary, origin or ClassOrigin(uploader=owner)
                )
            else:
                self._free_capacity(max_gradings, capacity, bool(owner))

    def _add_files(self, grading: str, logs: Sequence[ArchivedLog], kept: KeptBook | None) -> None:
        write = self._database.write
        for log in logs:
            write("INSERT INTO logs VALUES (?, ?, ?)", log.id, grading, log.replay)
            for chunk in log.chunks:
                row = log.id, chunk.first, chunk.lines, chunk.data
                write("INSERT INTO log_pieces VALUES (?, ?, ?, ?)", *row)
        if kept:
            write("REPLACE INTO class_books VALUES (?, ?)", grading, kept.files)

    def renew(self, grading: GradedUpload, logs: Sequence[ArchivedLog], kept: KeptBook) -> None:
        """Replace an existing class with the result of an upload that continues it."""
        with self._database.transaction():
            stored = self._database.rows("SELECT id FROM logs WHERE grading = ?", grading.id)
            for log in {log for (log,) in stored}.difference(kept.logs):
                self._database.write("DELETE FROM logs WHERE id = ?", log)
            self._add_files(grading.id, logs, kept)
            self._write_grades(grading)

    def book_files(self, grading: str) -> bytes:
        """Return the files of a class's `KeptBook`, or empty bytes if it has none."""
        return self._database.value("SELECT files FROM class_books WHERE id = ?", grading) or b""

    def replace(self, grading: GradedUpload) -> None:
        """Replace the grades, grade book and student pages of a grading, but keep its logs."""
        with self._database.transaction():
            # It may have been deleted while the grades were computed.
            if self.owner(grading.id) is not None:
                self._write_grades(grading)

    def _write_grades(self, grading: GradedUpload) -> None:
        write = self._database.write
        if grading.summary:
            self.classes.save(grading.id, grading.summary)
        # We count everything again, because earlier releases may have stored a wrong size.
        size = _size_without_logs(grading) + self._size_of_files(grading.id)
        write(
            "UPDATE log_gradings SET size = ?, grading = ?, book = ? WHERE id = ?",
            size, grading.content, grading.book, grading.id,
        )  # fmt: skip
        write("DELETE FROM student_pages WHERE grading = ?", grading.id)
        for page, content in grading.pages.items():
            write("INSERT INTO student_pages VALUES (?, ?, ?)", page, grading.id, content)

    def _size_of_files(self, grading: str) -> int:
        chunks = "SELECT total(length(data)) FROM log_pieces WHERE log = logs.id"
        query = f"SELECT total(length(shown) + ({chunks})) FROM logs WHERE grading = ?"
        book = "SELECT total(length(files)) FROM class_books WHERE id = ?"
        return int(self._database.value(query, grading) + self._database.value(book, grading))

    def _free_capacity(self, max_gradings: int, capacity: int, of_guests: bool) -> None:
        same_group = (
            "FROM log_gradings INDEXED BY sizes_of_gradings "
            "WHERE (owner != '') = ? AND id NOT IN (SELECT id FROM classes)"
        )
        sizes = self._database.rows(
            f"SELECT number, size {same_group} ORDER BY number DESC", of_guests
        )
        left = capacity
        for position, (number, size) in enumerate(sizes):
            left -= size
            if position >= max_gradings or (left < 0 and position > 0):
                self._database.write(f"DELETE {same_group} AND number <= ?", of_guests, number)
                return

    def delete(self, grading: str) -> bool:
        """Delete a grading with its logs, and return whether it existed."""
        return self._database.write("DELETE FROM log_gradings WHERE id = ?", grading) > 0

    def grading(self, grading: str) -> GzippedGrading | None:
        """Return the grades with this id, or None. The id may be of an upload or of one student."""
        query = (
            "SELECT grading FROM log_gradings WHERE id = ? "
            "UNION ALL SELECT page FROM student_pages WHERE id = ?"
        )
        content: bytes | None = self._database.value(query, grading, grading)
        if content is None:
            return None
        # Browsers and workers unpack the content, and they could not explain an error.
        with self._database.decoding("a grading"):
            check_gzipped_json(content)
        return GzippedGrading(grading, content)

    def book(self, grading: str) -> bytes:
        """Return a grading's `GradeBook` as gzipped JSON, or empty bytes if it has none."""
        query = "SELECT book FROM log_gradings WHERE id = ?"
        book: bytes | None = self._database.value(query, grading)
        if not book:
            return b""
        with self._database.decoding("a grade book"):
            check_gzipped_json(book)
        return book

    def owner(self, grading: str) -> str | None:
        """Return the hashed key of the guest who owns a grading.

        Returns "" if no guest owns it, and None if the grading does not exist.
        """
        query = "SELECT owner FROM log_gradings WHERE id = ?"
        owner: str | None = self._database.value(query, grading)
        return owner

    def has(self, log: str) -> bool:
        """Return whether a log is stored."""
        return self._database.value("SELECT 1 FROM logs WHERE id = ?", log) is not None

    def replay(self, log: str) -> StoredReplay | None:
        """Return the data needed to replay a log, or None if the log does not exist."""
        content = self._database.value("SELECT shown FROM logs WHERE id = ?", log)
        if content is None:
            return None
        with self._database.decoding("a replay"):
            return msgspec.msgpack.decode(zlib.decompress(content), type=StoredReplay)

    def line_count(self, log: str) -> int:
        """Return the number of stored lines of a log.

        Returns 0 for an unknown log, and for a log whose text was too large to store.
        """
        return self._database.value("SELECT sum(lines) FROM log_pieces WHERE log = ?", log) or 0

    def chunks(
        self, log: str, first: int = 1, last: int | None = None
    ) -> Iterator[tuple[int, bytes]]:
        """Yield the chunks of a log that contain any of the lines from `first` to `last`.

        Each item is the number of the chunk's first line and its decompressed bytes. If `last` is
        None, the log is read to its end. The iteration ends early if the log is deleted.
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
                with self._database.decoding("the text of a log"):
                    text = zlib.decompress(data)
                yield number, text
