"""The stored form of the files that a class keeps for its next upload."""

from collections.abc import Sequence

import msgspec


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
    """

    id: str
    content: bytes
    files: bytes
    book: bytes
