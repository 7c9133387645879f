"""Find damage in the database before a request needs the damaged data.

SQLite's own check would block the server for minutes on a large file. It also misses damage inside
a value, such as a compressed grading that ends with a page of zeros. So this check reads one row at
a time, and decodes its values.
"""

import gzip
import sqlite3
import zipfile
import zlib
from collections import Counter
from collections.abc import Callable, Iterator
from contextlib import suppress
from io import BytesIO
from typing import Any

import msgspec

from ringscope.server.storage.database import DamagedDataError, Database
from ringscope.support.phrasing import pluralize

#: Reading a row takes about as long as decoding this many bytes.
_ROW_COST_BYTES = 500
_MIN_ROWID = -(2**63)
_FOUND_BY_ID = "class_books", "classes", "log_gradings", "logs", "runs", "student_pages"
#: These tables hold most of the bytes, but no grades, so they are checked last.
_LARGE_TABLES = "class_books", "logs", "log_pieces"
#: The manual's repair adds this empty table if it could not copy everything. Without it, a loss
#: would only show in the rows that refer to a lost row.
_LOSS_MARK = "incomplete_repair"


def _check_json(content: bytes) -> None:
    # Only the syntax is checked, because the fields differ between releases.
    msgspec.json.decode(content, type=msgspec.Raw)


def check_gzipped_json(content: bytes) -> None:
    """Raise an error that `Database.decoding` catches, unless `content` is gzipped JSON."""
    _check_json(gzip.decompress(content))


def _check_book(content: bytes | None) -> None:
    if content:
        check_gzipped_json(content)


def _check_zip(content: bytes) -> None:
    # A zip is recognised by its end, which is the part whose loss SQLite cannot notice.
    if content and not zipfile.is_zipfile(BytesIO(content)):
        raise ValueError("the zip has no end")


def _check_text(text: str) -> None:
    # SQLite cannot notice that the last page of a long text was overwritten with zeros.
    if text.endswith("\0\0"):
        raise ValueError("the text ends with zeros")


#: For each table, the columns that can be checked, with a function that raises for a bad value.
_CHECKS: dict[str, dict[str, Callable[[Any], object]]] = {
    "class_books": {"files": _check_zip},
    "classes": {"summary": _check_json},
    "grades": {"grade": _check_json},
    "gradings": {"grading": _check_json},
    "lectures": {"lecture": _check_json},
    "lessons": {"text": _check_text},
    "log_gradings": {"grading": check_gzipped_json, "book": _check_book},
    "log_pieces": {"data": zlib.decompress},
    "logs": {"shown": zlib.decompress},
    "run_texts": {"text": _check_text},
    "runs": {"seed": int},
    "scenarios": {"text": _check_text},
    "student_pages": {"page": check_gzipped_json},
}


def check_database(database: Database, on_loss: Callable[[str], None]) -> Iterator[int]:
    """Read every row and index. `database.on_damage` is called for those that cannot be read.

    `on_loss` is called with each piece of evidence that rows are missing, as after a repair.

    After each step, this yields the step's cost in bytes, so that the caller can pause. The
    database may change during a pause.
    """
    if database.value("SELECT 1 FROM sqlite_master WHERE name = ?", _LOSS_MARK):
        on_loss("a repair could not copy all of its data")
    query = "SELECT name FROM sqlite_master WHERE type = 'table' ORDER BY name IN (?, ?, ?)"
    for (table,) in database.rows(query, *_LARGE_TABLES):
        # Damage has been reported already. Our queries may not fit a table of another program.
        with suppress(DamagedDataError, sqlite3.OperationalError):
            yield from _check_rows(database, table)
            yield from _check_indexes(database, table)
            _check_references(database, table, on_loss)


def _check_rows(database: Database, table: str) -> Iterator[int]:
    checks = _CHECKS.get(table, {})
    columns = [row[1] for row in database.rows(f'PRAGMA table_info("{table}")')]
    query = f'SELECT rowid, * FROM "{table}" WHERE rowid > ? ORDER BY rowid LIMIT 1'
    rowid = _MIN_ROWID
    while rows := database.rows(query, rowid, subject=f"the table {table}"):
        if rows[0][0] <= rowid:  # The rows are out of order, so this loop might never end.
            database.on_damage(f"the table {table}")
            return
        rowid, *values = rows[0]
        row = dict(zip(columns, values, strict=False))
        subject = f"the row with rowid {rowid} of the table {table}"
        with suppress(DamagedDataError), database.decoding(subject):
            for column in checks.keys() & row.keys():
                checks[column](row[column])
        if table in _FOUND_BY_ID:
            _check_lookup(database, table, row.get("id"))
        yield _ROW_COST_BYTES + sum(len(cell) for cell in values if isinstance(cell, bytes | str))


def _check_lookup(database: Database, table: str, row_id: object) -> None:
    """Report an index that has lost a row, because requests would call that row deleted."""
    subject = f"an index of the table {table}"
    if not database.rows(f"SELECT 1 FROM {table} WHERE id = ?", row_id, subject=subject):
        database.on_damage(subject)


def _check_indexes(database: Database, table: str) -> Iterator[int]:
    query = "SELECT name FROM sqlite_master WHERE type = 'index' AND tbl_name = ?"
    for (index,) in database.rows(query, table):
        count = f'SELECT count(rowid) FROM "{table}" INDEXED BY "{index}"'
        database.rows(count, subject=f"an index of the table {table}")
        yield _ROW_COST_BYTES


def _check_references(database: Database, table: str, on_loss: Callable[[str], None]) -> None:
    query = "SELECT parent FROM pragma_foreign_key_check(?)"
    orphans = database.rows(query, table, subject=f"the references of the table {table}")
    for (parent,), count in Counter(orphans).items():
        on_loss(f"the table {parent} lacks the data for {pluralize(count, 'row')} of {table}")
