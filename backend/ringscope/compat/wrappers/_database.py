"""The released method of `Database` that the server no longer needs."""

import sqlite3
from contextlib import closing
from pathlib import Path

from ringscope.server.storage.database import Database


def copy_to(self: Database, path: Path) -> None:
    """Copy the database to `path`, page by page. A new file is readable only by this user."""
    path.touch(0o600)
    with self._in_use, closing(sqlite3.connect(path)) as copy:
        self._connection.backup(copy)
