"""Open the server's database: lock it, make it private, check it for damage, and migrate it.

The file may hold a term's corrections and the students' links. So a server that cannot use it
refuses to start and leaves it in place. It never continues with an empty database.
"""

import errno
import sqlite3
import struct
from collections.abc import Iterator
from contextlib import closing, suppress
from itertools import islice
from pathlib import Path
from typing import BinaryIO

from ringscope.server.storage.database import (
    REPAIR_ADVICE,
    DamagedDataError,
    Database,
    StorageFullError,
)
from ringscope.server.storage.schema import NewerFileError, is_outdated, migrate

_FILE_NAME = "ringscope.sqlite"
#: These tables are read when the server starts, so they are checked for damage first.
_READ_AT_START = ("scenarios", "runs", "run_summaries", "actions", "gradings")
#: The migrations read these tables too.
_READ_BY_MIGRATIONS = ("log_gradings", "lessons")
#: A file with an older version may lack some of these tables without being damaged.
_VERSION_WITH_ALL_TABLES = 8
#: The smallest page of SQLite. A file that it has written is never shorter.
_MIN_FILE_BYTES = 512
_HEADER_BYTES = 32
_FRAME_HEADER_BYTES = 24
#: The first bytes of a log, and the byte order of the numbers that its checksums add up.
_BYTE_ORDERS = {b"\x37\x7f\x06\x82": "<", b"\x37\x7f\x06\x83": ">"}


class CannotOpenError(Exception):
    """Raised if a folder cannot be used for storage. The message says why, and what to do."""


class DamagedFileError(CannotOpenError):
    """Raised if the server cannot start because `file` is damaged."""

    def __init__(self, file: Path, reason: str, advice: str = REPAIR_ADVICE) -> None:
        super().__init__(
            f"{file} is damaged ({reason}), so the server does not start. It has not changed "
            f"your data; {advice}"
        )


def open_database(folder: Path) -> Database:
    """Open the database in `folder`, creating the folder and the file if necessary.

    The file stays locked until it is closed or the process ends, because two servers would advance
    the same runs. Raises `CannotOpenError` if the folder cannot be used.
    """
    file = folder / _FILE_NAME
    try:
        folder.mkdir(mode=0o700, parents=True, exist_ok=True)
        if not file.exists() and not _has_wal(file):
            return _create(file)
        _check_size(file)
        if _has_wal(file):
            _check_with_wal(file)
        return _open(file)
    except NewerFileError:
        raise CannotOpenError(
            f"the folder {folder} was used by a newer release of Ringscope; use that release"
        ) from None
    except DamagedDataError as error:
        raise DamagedFileError(file, f"{error.subject} cannot be read") from error
    except (OSError, StorageFullError, sqlite3.Error) as error:
        raise _cannot_open(folder, error) from error


def list_set_aside(folder: Path) -> list[Path]:
    """Return the damaged databases that releases up to 0.13 have renamed and replaced."""
    files = sorted(folder.glob(f"{_FILE_NAME}.damaged-*"))
    return [file for file in files if not file.name.endswith(("-wal", "-shm"))]


def _beside(file: Path, suffix: str) -> Path:
    return file.with_name(file.name + suffix)


def _has_wal(file: Path) -> bool:
    """Return whether a killed or running server has changes in the write-ahead log of `file`."""
    try:
        return _beside(file, "-wal").stat().st_size > 0
    except FileNotFoundError:
        return False


def _create(file: Path) -> Database:
    file.touch(0o600)
    try:
        return _open(file)
    except BaseException:
        # The next start would take an empty file for one that has lost its data.
        if file.stat().st_size == 0:
            file.unlink()
        raise


def _check_size(file: Path) -> None:
    """Refuse a missing or empty file, which SQLite would treat as a new database."""
    advice = "restore a backup. To start without any data, move that file out of the folder"
    if not file.exists():
        raise DamagedFileError(_beside(file, "-wal"), f"{file.name} is missing", advice)
    if file.is_file() and file.stat().st_size < _MIN_FILE_BYTES:
        raise DamagedFileError(file, "it is empty or cut off", advice)


def _check_with_wal(file: Path) -> None:
    """Check the file without writing to it. A writer would merge the log into it when it closes."""
    shared_memory = _beside(file, "-shm")
    had_shared_memory = shared_memory.exists()
    options = "mode=ro&readonly_shm=1" if had_shared_memory else "mode=ro"
    try:
        with closing(Database(file, options)) as database:
            _check_tables(database)
    except sqlite3.OperationalError as error:
        # Only this reader needs shared memory, which a full disk or a network drive may refuse.
        if error.sqlite_errorcode == sqlite3.SQLITE_BUSY:
            raise
    finally:
        if not had_shared_memory:
            shared_memory.unlink(missing_ok=True)
    if is_wal_damaged(wal := _beside(file, "-wal")):
        raise DamagedFileError(wal, "the latest changes cannot be read")


def _check_tables(database: Database) -> None:
    tables: tuple[str, ...] = _READ_AT_START
    if is_outdated(database):
        tables += _READ_BY_MIGRATIONS
    if database.value("PRAGMA user_version") < _VERSION_WITH_ALL_TABLES:
        present = {name for (name,) in database.rows("SELECT name FROM sqlite_master")}
        tables = tuple(table for table in tables if table in present)
    for table in tables:
        subject = f"the table {table}"
        if database.rows(f"PRAGMA quick_check({table})", subject=subject) != [("ok",)]:
            raise DamagedDataError(subject)


def _open(file: Path) -> Database:
    with suppress(PermissionError):  # The file may belong to another user who has granted access.
        file.chmod(0o600)  # SQLite gives its journal files the same mode.
    database = Database(file)
    try:
        database.rows("PRAGMA locking_mode = EXCLUSIVE")
        _check_tables(database)
        database.rows("PRAGMA journal_mode = WAL")
        database.rows("PRAGMA foreign_keys = ON")
        # Nothing may fail after this commit, because older releases cannot open a migrated file.
        with database.transaction():
            migrate(database, file)
            # Runs that were running when the server was killed are no longer advancing.
            database.write("UPDATE runs SET state = 'paused' WHERE state = 'running'")
            # The cause may be gone, such as a lack of memory. If not, the run breaks again.
            database.write("UPDATE runs SET state = 'paused', error = NULL WHERE state = 'broken'")
    except BaseException:
        database.close()
        raise
    database.checkpoint()
    with suppress(OSError):  # Releases up to 0.13 left this copy behind if their migration failed.
        _beside(file, ".before-migration").unlink()
    return database


def _cannot_open(folder: Path, error: Exception) -> CannotOpenError:
    cause = error.__cause__ if isinstance(error, StorageFullError) else error
    code = getattr(cause, "sqlite_errorcode", None)
    if code == sqlite3.SQLITE_BUSY:
        return CannotOpenError(f"another server is using the folder {folder}; stop that server")
    if code == sqlite3.SQLITE_FULL or getattr(cause, "errno", None) == errno.ENOSPC:
        return CannotOpenError(
            f"the disk that contains the folder {folder} is full; free some space"
        )
    if code == sqlite3.SQLITE_ERROR:  # A table is missing, or the header names an unknown format.
        return DamagedFileError(folder / _FILE_NAME, str(cause))
    reason = getattr(cause, "strerror", None) or cause
    advice = "allow the server to write there"
    if code == sqlite3.SQLITE_IOERR_WRITE:  # SQLite reports an exceeded quota in this way.
        advice = "check its disk and your quota"
    return CannotOpenError(f"the folder {folder} cannot be written ({reason}); {advice}")


# Detect a damaged write-ahead log, the file in which a killed server leaves its latest changes.
# SQLite silently ignores such a log from its first bad frame on, and then deletes it. So committed
# changes would vanish without a message. The format is described in
# https://www.sqlite.org/fileformat2.html#the_write_ahead_log.


def is_wal_damaged(path: Path) -> bool:
    """Return whether SQLite would ignore a committed transaction in the log at `path`.

    Bad frames after the last commit are normal: they remain from a transaction that was
    interrupted, or from before the log was reused. The frame of the last commit may be bad too,
    because SQLite writes a frame's header before its page, and a kill can come between the two.
    """
    if path.stat().st_size <= _HEADER_BYTES:
        return False
    with path.open("rb") as stream:
        header = stream.read(_HEADER_BYTES)
        order = _BYTE_ORDERS.get(header[:4])
        if order is None or _checksum(header[:24], bytes(8), order) != header[24:]:
            return True
        page_bytes = int.from_bytes(header[8:12])
        salt = header[16:24]
        last_commit = 0
        for index, frame in enumerate(_read_frames(stream, page_bytes)):
            is_commit = any(frame[4:8])
            if is_commit and frame[8:16] == salt:
                last_commit = index
        checksum = header[24:]
        for frame in islice(_read_frames(stream, page_bytes), last_commit):
            checksum = _checksum(frame[:8] + frame[_FRAME_HEADER_BYTES:], checksum, order)
            if frame[8:_FRAME_HEADER_BYTES] != salt + checksum:
                return True
    return False


def _read_frames(stream: BinaryIO, page_bytes: int) -> Iterator[bytes]:
    stream.seek(_HEADER_BYTES)
    frame_bytes = _FRAME_HEADER_BYTES + page_bytes
    while len(frame := stream.read(frame_bytes)) == frame_bytes:
        yield frame


def _checksum(content: bytes, previous: bytes, order: str) -> bytes:
    first, second = struct.unpack(">II", previous)
    for even, odd in struct.iter_unpack(f"{order}II", content):
        first = (first + even + second) & 0xFFFFFFFF
        second = (second + odd + first) & 0xFFFFFFFF
    return struct.pack(">II", first, second)
