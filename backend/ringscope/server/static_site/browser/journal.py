"""Restore the database when a user returns to the static site.

The page stores a copy of the database file and a journal of later transactions. Each browser tab
has its own engine. All tabs append to the journal, so no tab overwrites the runs of another.
"""

import sqlite3
from collections.abc import Iterable
from contextlib import closing, suppress
from pathlib import Path

import msgspec


def restore_database(file: Path, copy: bytes, journal: Iterable[bytes]) -> None:
    """Write the saved database `copy` to `file`, and replay the transactions in `journal`.

    Each transaction is a MessagePack list of SQL statements with their parameters. A transaction
    that violates a constraint is skipped.
    """
    if not copy:  # This is the first visit. The server would refuse an empty file as damaged.
        return
    file.write_bytes(copy)
    with closing(sqlite3.connect(file)) as database:
        # Otherwise WAL mode needs shared memory.
        database.execute("PRAGMA locking_mode = EXCLUSIVE")
        database.execute("PRAGMA foreign_keys = ON")
        for transaction in journal:
            # A conflict means that another tab made its change first.
            with suppress(sqlite3.IntegrityError), database:
                for change, values in msgspec.msgpack.decode(transaction):
                    database.execute(change, values)
