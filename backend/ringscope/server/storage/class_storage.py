"""List the stored classes, and limit the space that they take.

A class is a row of `log_gradings` that also has a row in `classes`. It is never deleted
automatically. So if the space is used up, new classes are refused.
"""

from collections.abc import Iterable
from contextlib import suppress
from typing import NamedTuple

import msgspec
from msgspec.structs import asdict

from ringscope.server.access import Caller
from ringscope.server.limits import ServerLimits
from ringscope.server.problems import ProblemError, conflict
from ringscope.server.storage.class_summary import ClassSummary, summarize_class
from ringscope.server.storage.database import DamagedDataError, Database
from ringscope.server.wire.submissions import StoredClass
from ringscope.support.phrasing import blank_unprintable

#: Without this index, SQLite would read through the grades to reach the columns after them.
_CLASSES = "classes JOIN log_gradings INDEXED BY sizes_of_gradings USING (id)"


class ClassOrigin(NamedTuple):
    """Where an upload came from.

    Attributes:
        name: The name of the uploaded file or folder, or "" if it is not known.
        uploader: The hashed key of the uploader's browser, even if the uploader is not a guest.
    """

    name: str = ""
    uploader: str = ""

    @classmethod
    def of(cls, paths: Iterable[str], uploader: str) -> "ClassOrigin":
        """Name an upload after its only file, or after the folder that contains all `paths`."""
        tops = {path.partition("/")[0] for path in paths}
        return cls(blank_unprintable(tops.pop()[:100]) if len(tops) == 1 else "", uploader)


class ClassStorage:
    """Reads and writes the list of classes. Their grades are in `LogStorage`."""

    def __init__(self, database: Database) -> None:
        self._database = database

    def save(self, grading: str, summary: ClassSummary, origin: ClassOrigin | None = None) -> None:
        """Mark a stored grading as a class, or update the summary of a known class."""
        self._database.write(
            "INSERT INTO classes (id, summary, name, uploader) VALUES (?, ?, ?, ?) "
            "ON CONFLICT (id) DO UPDATE SET summary = excluded.summary",
            grading, msgspec.json.encode(summary), *(origin or ClassOrigin()),
        )  # fmt: skip

    def list_for(self, caller: Caller) -> list[StoredClass]:
        """Return the classes that `caller` may know of, newest first.

        A class's id opens all its grades. So a client gets only the classes that were uploaded with
        its key, unless it is known to be staff. A guest never gets a class of the staff, who may
        have used the same browser before.
        """
        if caller.is_staff:
            return self._list("owner IN ('', ?)", caller.key)
        return self._list("owner = ? AND uploader = ? AND uploader != ''", caller.owner, caller.key)

    def list_of_guests(self) -> list[StoredClass]:
        """Return the classes of all guests, newest first."""
        return self._list("owner != ''")

    def _list(self, condition: str, *values: object) -> list[StoredClass]:
        query = f"SELECT id, name, size, summary FROM {_CLASSES} WHERE {condition}"
        rows = self._database.rows(f"{query} ORDER BY number DESC", *values)
        classes = []
        for grading, name, size, summary in rows:
            fields = asdict(self._read_summary(grading, summary))
            classes.append(StoredClass(id=grading, name=name, bytes=size, **fields))
        return classes

    def _read_summary(self, grading: str, stored: bytes) -> ClassSummary:
        """Decode a summary, or compute it again if it is damaged.

        If the grades are damaged too, the summary is empty. Staff can then still delete the class.
        """
        with suppress(DamagedDataError), self._database.decoding("the summary of a class"):
            return msgspec.json.decode(stored, type=ClassSummary)
        with suppress(DamagedDataError), self._database.decoding("a grading"):
            content = self._database.value("SELECT grading FROM log_gradings WHERE id = ?", grading)
            return summarize_class(content) or ClassSummary()
        return ClassSummary()

    def has_capacity(self, owner: str, limits: ServerLimits) -> bool:
        """Return whether `owner` may add a class. Guests share a space of their own.

        The new class may exceed the space, so that the answer is known before it is graded.
        """
        query = f"SELECT count(*), total(size) FROM {_CLASSES} WHERE (owner != '') = ?"
        [(count, size)] = self._database.rows(query, bool(owner))
        if owner:
            return bool(size < limits.guest_class_capacity and count < limits.guest_classes)
        return bool(size < limits.class_capacity)


def no_class_capacity() -> ProblemError:
    """Return the error for a new class that cannot be stored."""
    return conflict(
        "this server has no space for another class; delete a class that you no longer need, and "
        "upload again. The page for grading and `GET /api/classes` list your classes. If you have "
        "none, ask the server's operator",
        "classes-full",
    )
