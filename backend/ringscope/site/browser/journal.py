"""The database between two visits: the page keeps a copy of it, and a journal of later changes.

Each tab has an engine of its own.  All append to the journal, so none overwrites another's runs.
"""

import sqlite3
from collections.abc import Iterable
from contextlib import closing, suppress
from pathlib import Path

import msgspec


def restore_database(file: Path, copy: bytes, journal: Iterable[bytes]) -> None:
    """Write the database `copy` with the transactions of `journal`, each in MessagePack."""
    file.write_bytes(copy)
    with closing(sqlite3.connect(file)) as database:
        database.execute("PRAGMA locking_mode = EXCLUSIVE")  # else WAL needs shared memory
        database.execute("PRAGMA foreign_keys = ON")
        for transaction in journal:
            with suppress(sqlite3.IntegrityError), database:  # another tab was first
                for change, values in msgspec.msgpack.decode(transaction):
                    database.execute(change, values)
