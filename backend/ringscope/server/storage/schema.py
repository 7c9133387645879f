"""The tables of the server's database, and the numbered migrations of older files.

`PRAGMA user_version` has the number of the last migration. Release 0.6 left 0 or 1 there, with the
tables below. A release that changes them adds a migration; none is ever changed or removed.
"""

from collections.abc import Callable, Mapping
from contextlib import suppress
from pathlib import Path

from ringscope.scenario import ScenarioError
from ringscope.scenario.stored_text import as_stored, stored_line
from ringscope.server.storage.database import Database

_TABLES = """
CREATE TABLE IF NOT EXISTS scenarios (
    name TEXT PRIMARY KEY, text TEXT NOT NULL
);
CREATE TABLE IF NOT EXISTS runs (
    number INTEGER PRIMARY KEY AUTOINCREMENT, id TEXT UNIQUE NOT NULL,
    name TEXT NOT NULL, scenario TEXT NOT NULL, seed TEXT NOT NULL,
    tick INTEGER NOT NULL, state TEXT NOT NULL, speed REAL NOT NULL,
    created TEXT NOT NULL, error TEXT,
    parent TEXT, forked_at INTEGER, label TEXT NOT NULL DEFAULT ''
);
CREATE TABLE IF NOT EXISTS actions (
    run TEXT NOT NULL REFERENCES runs (id) ON DELETE CASCADE, number INTEGER NOT NULL,
    line TEXT NOT NULL, PRIMARY KEY (run, number)
);
CREATE TABLE IF NOT EXISTS grades (
    run TEXT PRIMARY KEY REFERENCES runs (id) ON DELETE CASCADE, grade BLOB NOT NULL
);
CREATE TABLE IF NOT EXISTS gradings (
    number INTEGER PRIMARY KEY AUTOINCREMENT, job TEXT UNIQUE NOT NULL, grading BLOB NOT NULL
);
CREATE TABLE IF NOT EXISTS log_gradings (
    number INTEGER PRIMARY KEY AUTOINCREMENT, id TEXT UNIQUE NOT NULL, grading BLOB NOT NULL,
    size INTEGER NOT NULL
);
CREATE TABLE IF NOT EXISTS logs (
    id TEXT PRIMARY KEY, grading TEXT NOT NULL REFERENCES log_gradings (id) ON DELETE CASCADE,
    shown BLOB NOT NULL
);
CREATE INDEX IF NOT EXISTS logs_of_grading ON logs (grading);
CREATE TABLE IF NOT EXISTS log_pieces (
    log TEXT NOT NULL REFERENCES logs (id) ON DELETE CASCADE, first INTEGER NOT NULL,
    lines INTEGER NOT NULL, data BLOB NOT NULL, PRIMARY KEY (log, first)
);
"""
_CLASSROOM_TABLES = """
CREATE TABLE IF NOT EXISTS lessons (
    code TEXT PRIMARY KEY, name TEXT NOT NULL, text TEXT NOT NULL
);
CREATE TABLE IF NOT EXISTS lectures (
    number INTEGER PRIMARY KEY, code TEXT UNIQUE NOT NULL, lecture BLOB NOT NULL
);
CREATE TABLE IF NOT EXISTS votes (
    lecture TEXT NOT NULL REFERENCES lectures (code) ON DELETE CASCADE, phone TEXT NOT NULL,
    poll INTEGER NOT NULL, choice INTEGER NOT NULL, PRIMARY KEY (lecture, phone, poll)
);
"""
_STUDENT_PAGES = """
CREATE TABLE IF NOT EXISTS student_pages (
    id TEXT PRIMARY KEY, grading TEXT NOT NULL REFERENCES log_gradings (id) ON DELETE CASCADE,
    page BLOB NOT NULL
);
CREATE INDEX IF NOT EXISTS pages_of_grading ON student_pages (grading);
"""
#: Columns of `runs` that the first releases did not have.
_COLUMNS_OF_0_6 = {
    "parent": "TEXT",
    "forked_at": "INTEGER",
    "label": "TEXT NOT NULL DEFAULT ''",
}


def _create_tables(database: Database) -> None:
    """Create the tables of release 0.6, also in files of the releases before it."""
    _execute(database, _TABLES)
    _add_columns(database, "runs", _COLUMNS_OF_0_6)


def _name_rules(database: Database) -> None:
    """Give each run the number of its rules; runs before release 0.6 get the oldest ones."""
    _add_columns(database, "runs", {"rules": "INTEGER NOT NULL DEFAULT 6"})


def _admit_guests(database: Database) -> None:
    """Add the classroom, and owners; what exists belongs to those with the token."""
    _execute(database, _CLASSROOM_TABLES)
    for table in ("runs", "log_gradings"):
        _add_columns(database, table, {"owner": "TEXT NOT NULL DEFAULT ''"})


def _keep_readings(database: Database) -> None:
    """Rewrite the few texts that would mean something else since release 0.8."""
    for table, column, rewrite in (
        ("scenarios", "text", as_stored),
        ("runs", "scenario", as_stored),
        ("actions", "line", stored_line),
    ):
        for (text,) in database.rows(f"SELECT DISTINCT {column} FROM {table}"):
            with suppress(ScenarioError):
                if isinstance(text, str) and (kept := rewrite(text)) != text:
                    database.write(
                        f"UPDATE {table} SET {column} = ? WHERE {column} = ?", kept, text
                    )


def _add_grade_books(database: Database) -> None:
    """Add the pages of single students, and the grades of programs."""
    _execute(database, _STUDENT_PAGES)
    _add_columns(database, "log_gradings", {"book": "BLOB"})


def _mark_lesson_runs(database: Database) -> None:
    """Mark the runs of lessons, which the page of releases up to 0.10 knew by their labels."""
    _add_columns(database, "runs", {"of_lesson": "INTEGER NOT NULL DEFAULT 0"})
    database.write("UPDATE runs SET of_lesson = 1 WHERE label GLOB 'Lesson: *'")


def _execute(database: Database, statements: str) -> None:
    for statement in filter(str.strip, statements.split(";")):
        database.write(statement)


def _add_columns(database: Database, table: str, columns: Mapping[str, str]) -> None:
    """Add the columns that a table lacks: release 0.6 may set `user_version` back to 1."""
    present = {row[1] for row in database.rows(f"PRAGMA table_info({table})")}
    for column in columns.keys() - present:
        database.write(f"ALTER TABLE {table} ADD COLUMN {column} {columns[column]}")


#: By the number that `user_version` has afterwards.
MIGRATIONS: dict[int, Callable[[Database], None]] = {
    1: _create_tables,
    2: _name_rules,
    3: _admit_guests,
    4: _keep_readings,
    5: _add_grade_books,
    6: _mark_lesson_runs,
}


class NewerFileError(Exception):
    """The file was written by a newer release."""


def migrate(database: Database, file: Path) -> None:
    """Bring a file up to date: all missing migrations in one transaction, or none.

    Until they are through, a copy of the file as it was is beside it. Raises `NewerFileError`.
    """
    version, newest = database.value("PRAGMA user_version"), max(MIGRATIONS)
    if version > newest:
        raise NewerFileError
    has_data = database.value("SELECT count(*) FROM sqlite_master") > 0
    missing = [number for number in MIGRATIONS if number > version or number == 1]
    if version == newest:
        return
    copy = file.with_name(f"{file.name}.before-migration")
    copy.unlink(missing_ok=True)  # of a migration that was interrupted: the file is as it was
    if has_data:
        database.copy_to(copy)
    with database.transaction():
        for number in missing:
            MIGRATIONS[number](database)
        database.write(f"PRAGMA user_version = {newest}")
    with suppress(OSError):  # there is none, or a virus scanner is reading it
        copy.unlink()
