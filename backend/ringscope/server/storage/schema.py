"""The tables of the server's database, and the numbered migrations that update older files.

`PRAGMA user_version` holds the number of the last applied migration. Files of release 0.6 have
version 0 or 1, and the tables in `_TABLES`. To change the schema, add a migration. Never change or
remove an existing migration.
"""

import logging
import zlib
from collections.abc import Callable, Mapping
from contextlib import suppress
from pathlib import Path

import msgspec

from ringscope.server.storage.class_summary import ClassSummary, summarize_class
from ringscope.server.storage.database import Database
from ringscope.simulation.scenario import ScenarioError
from ringscope.simulation.scenario.stored_text import as_stored, stored_line

_log = logging.getLogger(__name__)

#: The migration of a larger file delays the start noticeably, so it is announced.
_LARGE_FILE_BYTES = 50_000_000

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
_CLASSES_AND_ORIGINS = """
CREATE TABLE IF NOT EXISTS classes (
    id TEXT PRIMARY KEY REFERENCES log_gradings (id) ON DELETE CASCADE, summary BLOB NOT NULL,
    name TEXT NOT NULL, uploader TEXT NOT NULL
);
CREATE INDEX IF NOT EXISTS sizes_of_gradings ON log_gradings (id, owner, size);
CREATE TABLE IF NOT EXISTS origins (
    name TEXT PRIMARY KEY, file TEXT NOT NULL
);
"""
_RUN_TEXTS_AND_SUMMARIES = """
CREATE TABLE IF NOT EXISTS run_texts (
    run TEXT PRIMARY KEY REFERENCES runs (id) ON DELETE CASCADE, text TEXT NOT NULL
);
CREATE TABLE IF NOT EXISTS run_summaries (
    run TEXT PRIMARY KEY REFERENCES runs (id) ON DELETE CASCADE, version TEXT NOT NULL,
    info BLOB NOT NULL
);
CREATE INDEX IF NOT EXISTS runs_of_owner ON runs (owner);
CREATE INDEX IF NOT EXISTS runs_of_parent ON runs (parent);
"""
_CLASS_BOOKS = """
CREATE TABLE IF NOT EXISTS class_books (
    id TEXT PRIMARY KEY REFERENCES log_gradings (id) ON DELETE CASCADE, files BLOB NOT NULL
);
"""
_CLEAR_RUN_TEXT = """
UPDATE runs SET scenario = '', size = length(CAST(scenario AS BLOB))
    + (SELECT total(length(CAST(line AS BLOB))) FROM actions WHERE run = runs.id)
    WHERE id = ?
"""
#: Columns of `runs` that the first releases did not have.
_COLUMNS_OF_0_6 = {
    "parent": "TEXT",
    "forked_at": "INTEGER",
    "label": "TEXT NOT NULL DEFAULT ''",
}


def _create_tables(database: Database) -> None:
    """Create the tables of release 0.6, and add the columns that older files lack."""
    _execute(database, _TABLES)
    _add_columns(database, "runs", _COLUMNS_OF_0_6)


def _add_rules_column(database: Database) -> None:
    """Add the version of the simulation rules to each run. Existing runs get the oldest, 6."""
    _add_columns(database, "runs", {"rules": "INTEGER NOT NULL DEFAULT 6"})


def _admit_guests(database: Database) -> None:
    """Add tables for lectures and shared lessons, and an owner column to runs and log gradings.

    Existing rows get an empty owner, which means that they do not belong to a guest.
    """
    _execute(database, _CLASSROOM_TABLES)
    for table in ("runs", "log_gradings"):
        _add_columns(database, table, {"owner": "TEXT NOT NULL DEFAULT ''"})


def _rewrite_old_syntax(database: Database) -> None:
    """Rewrite scenarios and actions stored before release 0.8, so that they keep their meaning."""
    for table, column, rewrite in (
        ("scenarios", "text", as_stored),
        ("runs", "scenario", as_stored),
        ("actions", "line", stored_line),
    ):
        for (text,) in database.rows(f"SELECT DISTINCT {column} FROM {table}"):
            with suppress(ScenarioError):
                if isinstance(text, str) and (rewritten := rewrite(text)) != text:
                    database.write(
                        f"UPDATE {table} SET {column} = ? WHERE {column} = ?", rewritten, text
                    )


def _add_grade_books(database: Database) -> None:
    """Add a table for students' result pages, and a column for the grade books of programs."""
    _execute(database, _STUDENT_PAGES)
    _add_columns(database, "log_gradings", {"book": "BLOB"})


def _mark_lesson_runs(database: Database) -> None:
    """Add the column `of_lesson`, and set it for runs whose label starts with "Lesson: ".

    Releases up to 0.10 recognised the runs of lessons by that label.
    """
    _add_columns(database, "runs", {"of_lesson": "INTEGER NOT NULL DEFAULT 0"})
    database.write("UPDATE runs SET of_lesson = 1 WHERE label GLOB 'Lesson: *'")


def _keep_classes(database: Database) -> None:
    """Mark the gradings of classes, add the table `origins`, and add the column `lessons.node`."""
    _execute(database, _CLASSES_AND_ORIGINS)
    for grading, owner in database.rows("SELECT id, owner FROM log_gradings"):
        content = database.value("SELECT grading FROM log_gradings WHERE id = ?", grading)
        try:
            summary = summarize_class(content)
        except ValueError, TypeError, OSError, EOFError, zlib.error:
            summary = ClassSummary()  # It may be a class whose students' pages still work.
        if summary:
            row = grading, msgspec.json.encode(summary), owner
            database.write("INSERT OR IGNORE INTO classes VALUES (?, ?, '', ?)", *row)
    _add_columns(database, "lessons", {"node": "TEXT"})
    for code, stored in database.rows("SELECT code, text FROM lessons WHERE node IS NULL"):
        text, mark, node = stored.rpartition("\n# ringscope:shared-with ")
        if mark and "\n" not in node:
            database.write("UPDATE lessons SET text = ?, node = ? WHERE code = ?", text, node, code)


def _separate_run_texts(database: Database) -> None:
    """Move the scenarios out of `runs`, and add each run's size and a table for its summary.

    SQLite reads through a long text to reach any later column, and rewrites it with each update.
    """
    _add_columns(database, "runs", {"size": "INTEGER NOT NULL DEFAULT 0"})
    _execute(database, _RUN_TEXTS_AND_SUMMARIES)
    # Each text reuses the pages of the one before. Moving all at once would double the file.
    for (run,) in database.rows("SELECT id FROM runs WHERE scenario != ''"):
        database.write("REPLACE INTO run_texts SELECT id, scenario FROM runs WHERE id = ?", run)
        database.write(_CLEAR_RUN_TEXT, run)
    for change, row in ("INSERT", "new"), ("DELETE", "old"):
        database.write(
            f"CREATE TRIGGER IF NOT EXISTS summary_after_{change.lower()} AFTER {change} "
            f"ON actions BEGIN DELETE FROM run_summaries WHERE run = {row}.run; END"
        )


def _add_class_books(database: Database) -> None:
    """Add a table for the work and the staff's files of each class. Older classes have no row."""
    _execute(database, _CLASS_BOOKS)


def _execute(database: Database, statements: str) -> None:
    for statement in filter(str.strip, statements.split(";")):
        database.write(statement)


def _add_columns(database: Database, table: str, columns: Mapping[str, str]) -> None:
    """Add the missing `columns` to `table`. `columns` maps each name to its SQL definition.

    Some may exist already: release 0.6 can reset the schema version, so a migration can run twice.
    """
    present = {row[1] for row in database.rows(f"PRAGMA table_info({table})")}
    for column in columns.keys() - present:
        database.write(f"ALTER TABLE {table} ADD COLUMN {column} {columns[column]}")


#: The migrations, keyed by the value that `user_version` has after each.
MIGRATIONS: dict[int, Callable[[Database], None]] = {
    1: _create_tables,
    2: _add_rules_column,
    3: _admit_guests,
    4: _rewrite_old_syntax,
    5: _add_grade_books,
    6: _mark_lesson_runs,
    7: _keep_classes,
    8: _separate_run_texts,
    9: _add_class_books,
}


class NewerFileError(Exception):
    """Raised if the database file was written by a newer release of Ringscope."""


def is_outdated(database: Database) -> bool:
    """Return whether migrations are missing. Raises `NewerFileError` for a newer release's file."""
    version: int = database.value("PRAGMA user_version")
    if version > max(MIGRATIONS):
        raise NewerFileError
    return version < max(MIGRATIONS)


def migrate(database: Database, file: Path) -> None:
    """Apply all missing migrations to the database. Call this inside a transaction.

    Raises `NewerFileError` if the file was written by a newer release.
    """
    if not is_outdated(database):
        return
    if file.stat().st_size > _LARGE_FILE_BYTES:
        _log.warning("migrating %s to this release; this may take a few minutes", file)
    recorded = database.value("PRAGMA user_version")
    version = recorded or _infer_version(database)
    for number, migration in MIGRATIONS.items():
        # A file of a later release that lacks a table is damaged, and must not get an empty one.
        if number > version or (number == 1 and recorded <= 1):
            migration(database)
    database.write(f"PRAGMA user_version = {max(MIGRATIONS)}")


def _infer_version(database: Database) -> int:
    """Return the version from which to migrate a file without one, such as a repaired file.

    Migrations 4 and 6 would change the meaning of newer data, so they must not run again. Migration
    7 should, because it marks the classes whose row in `classes` was lost.
    """
    if database.value("SELECT 1 FROM pragma_table_info('runs') WHERE name = 'of_lesson'"):
        return 6
    if database.value("SELECT 1 FROM sqlite_master WHERE name = 'student_pages'"):
        return 5
    return 0
