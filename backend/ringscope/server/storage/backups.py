"""Back up the database while the server runs.

The server locks its file, so no other program can make a consistent copy. Instead, the server
copies the database through its own connection, in short steps. There is one backup for each day,
which is renewed every hour if anything has changed.
"""

import logging
import shutil
import sqlite3
from datetime import UTC, datetime

from ringscope.server.runtime import Runtime
from ringscope.server.storage.storage import Storage

_log = logging.getLogger(__name__)

#: The name of the folder with the backups, inside the instance folder.
BACKUP_FOLDER = "ringscope.backups"
_INTERVAL_SECONDS = 3600.0
#: A server that stops sooner, such as one for a single script, makes no backup.
_FIRST_DELAY_SECONDS = 30.0
_KEPT_DAYS = 3
_PAUSE_SECONDS = 0.01
#: A backup must leave this much of the disk free, because the database itself has priority.
_RESERVE_BYTES = 200_000_000


class _StoppedError(Exception):
    """Raised to abandon a backup."""


class Backups:
    """Writes the backups of `storage`, and deletes the old ones."""

    def __init__(self, storage: Storage, runtime: Runtime) -> None:
        self._storage = storage
        self._runtime = runtime
        self._folder = storage.folder / BACKUP_FOLDER
        self._due = runtime.now() + _FIRST_DELAY_SECONDS
        self._saved_change_count: int | None = None

    def write_if_due(self) -> None:
        """Write a backup if it is time, and if the database has changed. A failure is logged.

        A damaged database is not copied, because its copies would replace the good backups.
        """
        if self._runtime.now() < self._due or self._storage.is_damaged:
            return
        if self._storage.database.change_count == self._saved_change_count:
            return
        self._due = self._runtime.now() + _INTERVAL_SECONDS
        try:
            self._write()
        except _StoppedError:
            pass
        except (OSError, sqlite3.Error) as error:
            _log.error(
                "no backup was written to %s: %s. The server will try again in an hour",
                self._folder,
                error,
            )

    def _write(self) -> None:
        database = self._storage.database
        self._folder.mkdir(mode=0o700, exist_ok=True)
        partial = self._folder / "partial"
        partial.unlink(missing_ok=True)  # A killed server leaves it behind.
        size = database.value("PRAGMA page_count") * database.value("PRAGMA page_size")
        if shutil.disk_usage(self._folder).free < size + _RESERVE_BYTES:
            raise OSError(f"it needs {size + _RESERVE_BYTES:,} free bytes on the disk")
        # Changes during the copy may cause one needless backup, but none is missed.
        change_count = database.change_count
        try:
            partial.touch(0o600)
            database.copy_to(partial, self._pause)
            partial.replace(self._folder / f"{_today()}.sqlite")
        finally:
            partial.unlink(missing_ok=True)
        self._saved_change_count = change_count
        for old in sorted(self._folder.glob("????-??-??.sqlite"))[:-_KEPT_DAYS]:
            old.unlink()

    def _pause(self) -> None:
        self._runtime.sleep(_PAUSE_SECONDS)
        if self._storage.closed or self._storage.is_damaged:
            raise _StoppedError


def _today() -> str:
    return datetime.now(UTC).date().isoformat()
