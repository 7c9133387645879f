"""An open SQLite file that any number of threads can use."""

import errno
import sqlite3
from collections.abc import Callable, Iterator
from contextlib import closing, contextmanager
from pathlib import Path
from threading import RLock
from typing import Any

from ringscope.server.problems import ProblemError, sentence
from ringscope.system.files import LOCK_LINGERS

#: The errors of the system for a full disk, a used-up quota and a limit on the size of files.
NO_ROOM = errno.ENOSPC, errno.EDQUOT, errno.EFBIG


class StorageFullError(ProblemError):
    """A change could not be stored, since the disk is full or the file cannot be written."""

    def __init__(self, reason: str) -> None:
        detail = sentence(f"{reason}, so this was not saved")
        super().__init__(507, "Insufficient Storage", detail, "disk-full")


class Database:
    """The SQLite file at `path`.

    `write_error`: why the last change could not be stored, None if it was.
    `on_commit`: gets the statements of each transaction, with their values.
    """

    def __init__(self, path: Path) -> None:
        self._connection = sqlite3.connect(
            path, timeout=LOCK_LINGERS, isolation_level=None, check_same_thread=False
        )
        self._in_use = RLock()  # Python crashes if a thread closes what another one uses
        self.write_error: str | None = None
        self.on_commit: Callable[[list[object]], None] = lambda changes: None
        self._changes: list[object] = []

    def close(self) -> None:
        """Close the file, once no other thread uses it."""
        with self._in_use:
            self._connection.close()

    def copy_to(self, path: Path) -> None:
        """Copy the file page by page, damaged ones too; only its user can read the copy."""
        path.touch(0o600)
        with self._in_use, closing(sqlite3.connect(path)) as copy:
            self._connection.backup(copy)

    def rows(self, query: str, *values: object) -> list[tuple[Any, ...]]:
        """Return all rows of a query."""
        with self._in_use:
            return self._connection.execute(query, values).fetchall()

    def value(self, query: str, *values: object) -> Any:
        """Return the first column of the first row of a query, None without rows."""
        with self._in_use:
            row = self._connection.execute(query, values).fetchone()
        return row[0] if row else None

    def write(self, change: str, *values: object) -> int:
        """Make a change and return the number of affected rows; raises `StorageFullError`."""
        with self._in_use:
            if not self._connection.in_transaction:
                with self.transaction():
                    return self.write(change, *values)
            count = self._connection.execute(change, values).rowcount
            self._changes.append((change, values))
            return count

    @contextmanager
    def transaction(self, durable: bool = True) -> Iterator[None]:
        """Make all changes of the block, or none of them; raises `StorageFullError`.

        durable: they survive a power cut; otherwise only the end of this process.
        """
        with self._in_use:
            try:
                self._connection.execute(f"PRAGMA synchronous = {'FULL' if durable else 'NORMAL'}")
                self._connection.execute("BEGIN IMMEDIATE")
                yield
                self._connection.execute("COMMIT")
                self.on_commit(self._changes)
            except sqlite3.OperationalError as error:
                self.write_error = _reason(error)
                raise StorageFullError(self.write_error) from error
            finally:
                self._changes = []
                if self._connection.in_transaction:
                    self._connection.execute("ROLLBACK")
            self.write_error = None


def _reason(error: sqlite3.Error) -> str:
    if error.sqlite_errorcode == sqlite3.SQLITE_FULL:
        return "the disk is full"
    return f"the database cannot be written ({error})"
