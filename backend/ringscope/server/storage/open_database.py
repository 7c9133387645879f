"""Open the server's database: lock it, make it private, migrate it, and check it for damage."""

import errno
import logging
import sqlite3
from contextlib import suppress
from datetime import datetime
from pathlib import Path

from ringscope.server.storage.database import Database, StorageFullError
from ringscope.server.storage.schema import NewerFileError, migrate
from ringscope.system.files import move_over

_log = logging.getLogger(__name__)

_SETTINGS = ("locking_mode = EXCLUSIVE", "journal_mode = WAL", "foreign_keys = ON")
#: These tables are read when the server starts, so they are checked for damage first.
_READ_AT_START = ("scenarios", "runs", "run_summaries", "actions", "gradings")
_DAMAGED = (sqlite3.SQLITE_CORRUPT, sqlite3.SQLITE_NOTADB)


class CannotOpenError(Exception):
    """Raised if a folder cannot be used for storage. The message says why, and what to do."""


def open_database(folder: Path) -> Database:
    """Open the database in `folder`, creating the folder and the file if necessary.

    The file stays locked until it is closed or the process ends, because two servers would advance
    the same runs. A damaged file is renamed and replaced by an empty database. Raises
    `CannotOpenError` if the folder cannot be used.
    """
    file = folder / "ringscope.sqlite"
    try:
        folder.mkdir(mode=0o700, parents=True, exist_ok=True)
        try:
            return _open(file)
        except sqlite3.DatabaseError as error:
            if error.sqlite_errorcode not in _DAMAGED:
                raise
            _set_aside(file)
            return _open(file)
    except NewerFileError:
        raise CannotOpenError(
            f"the folder {folder} was used by a newer release of Ringscope; use that release"
        ) from None
    except (OSError, StorageFullError, sqlite3.Error) as error:
        raise _cannot_open(folder, error) from error


def _open(file: Path) -> Database:
    file.touch(0o600)
    with suppress(PermissionError):  # The file may belong to another user who has granted access.
        file.chmod(0o600)  # SQLite gives its journal files the same mode.
    database = Database(file)
    try:
        for setting in _SETTINGS:
            database.rows(f"PRAGMA {setting}")
        migrate(database, file)
        for table in _READ_AT_START:
            if database.value(f"PRAGMA quick_check({table})") != "ok":
                raise _damaged()
        # Runs that were running when the server was killed are no longer advancing.
        database.write("UPDATE runs SET state = 'paused' WHERE state = 'running'")
    except BaseException:
        database.close()
        raise
    return database


def _damaged() -> sqlite3.DatabaseError:
    error = sqlite3.DatabaseError("a table is damaged")
    error.sqlite_errorcode = sqlite3.SQLITE_CORRUPT
    return error


def _set_aside(file: Path) -> None:
    """Rename a damaged database file and its journal files, so that a new one can be created."""
    name = f"{file.name}.damaged-{datetime.now():%Y%m%d-%H%M%S}"
    for suffix in ("", "-wal", "-shm"):
        with suppress(FileNotFoundError):
            move_over(file.with_name(file.name + suffix), file.with_name(name + suffix))
    _log.warning(
        "%s is damaged; it was renamed to %s, and the server starts with an empty database",
        file,
        name,
    )


def _cannot_open(folder: Path, error: Exception) -> CannotOpenError:
    cause = error.__cause__ if isinstance(error, StorageFullError) else error
    code = getattr(cause, "sqlite_errorcode", None)
    if code == sqlite3.SQLITE_BUSY:
        return CannotOpenError(f"another server is using the folder {folder}; stop that server")
    if code == sqlite3.SQLITE_FULL or getattr(cause, "errno", None) == errno.ENOSPC:
        return CannotOpenError(
            f"the disk that contains the folder {folder} is full; free some space"
        )
    reason = getattr(cause, "strerror", None) or cause
    return CannotOpenError(
        f"the folder {folder} cannot be written ({reason}); allow the server to write there"
    )
