"""Store scenarios, runs and grades in the server's database.

Runs are deterministic, so their states and events are not stored but computed again. Changes are
flushed to disk before a method returns, except for votes and the progress of a run (`update_run`).
A killed server loses about the last second of progress, and a power cut may lose more.

While the disk is full, changes raise `StorageFullError`. The progress of runs is kept in memory
instead, and is stored when there is space again.

A damaged database is served as far as it can be read. The damage is logged and kept in `damage`.
"""

import logging
from collections.abc import Callable, Iterable, Iterator, Sequence
from contextlib import suppress
from functools import lru_cache
from pathlib import Path
from typing import Any

import msgspec
from msgspec.structs import replace

from ringscope.actions.action import Action
from ringscope.analysis.runs.engine import RunGrade
from ringscope.analysis.runs.info import RunInfo
from ringscope.server.ids import new_code
from ringscope.server.problems import too_many
from ringscope.server.storage.damage_check import check_database
from ringscope.server.storage.database import (
    REPAIR_ADVICE,
    DamagedDataError,
    Database,
    StorageFullError,
)
from ringscope.server.storage.lecture_storage import LectureStorage
from ringscope.server.storage.log_storage import LogStorage
from ringscope.server.storage.open_database import list_set_aside, open_database
from ringscope.server.storage.run_index import RunIndex
from ringscope.server.storage.schema import MIGRATIONS
from ringscope.server.storage.stored_run import StoredRun
from ringscope.server.wire.gradings import Grading
from ringscope.simulation.inputs import RunInputs

_log = logging.getLogger(__name__)
#: A database row. Its first column identifies it in warnings.
type DatabaseRow = tuple[Any, ...]

#: How many of the newest gradings of scenarios are kept.
_MAX_GRADINGS = 100
#: This much of the database is checked before the server starts, in about 0.1 seconds.
_CHECKED_AT_START_BYTES = 2_000_000
#: Damage to more parts than this is not logged, so that the log stays readable.
_MAX_LOGGED_DAMAGE = 100
_SELECT_RUNS = (
    "SELECT id, name, scenario, seed, rules, "
    "tick, state, speed, created, error, parent, forked_at, label, owner, of_lesson "
    "FROM runs "
)


class Storage:
    """Reads and writes the server's data in the database in `folder`.

    Scenarios, runs and grades have methods here. Other data is in the attributes `logs`, `lessons`
    and `lectures`, and `index` finds runs. The constructor raises `CannotOpenError` if the folder
    cannot be used.
    """

    def __init__(self, folder: Path) -> None:
        self.database = open_database(folder)
        self._progress: dict[str, StoredRun] = {}  # Unsaved progress, by run id.
        self.index = RunIndex(self.database)
        self.logs = LogStorage(self.database)
        self.lessons = SharedLessons(self.database)
        self.lectures = LectureStorage(self.database)
        self.closed = False
        self.folder = folder
        self._damaged_parts: set[str] = set()
        self._has_lost_rows = False
        self.database.on_damage = self._report_damage
        self._set_aside = list_set_aside(folder)
        for file in self._set_aside:
            _log.warning(
                "an earlier release found the database damaged and renamed it to %s. The classes "
                "and runs in that file are not served; %s",
                file,
                REPAIR_ADVICE,
            )
        self._check = check_database(self.database, self._report_loss)
        self.continue_check(_CHECKED_AT_START_BYTES)

    @property
    def write_error(self) -> str | None:
        """Why the last write failed, such as a full disk, or None if it succeeded."""
        return self.database.write_error

    @property
    def is_damaged(self) -> bool:
        """Whether unreadable data or lost rows have been found in the database."""
        return bool(self._damaged_parts) or self._has_lost_rows

    @property
    def damage(self) -> str | None:
        """Why some stored data is not served, or None if no damage has been found.

        Anybody may read this text, so it contains no ids and no paths.
        """
        if self._damaged_parts:
            return "the database is damaged; see the server's log"
        if self._has_lost_rows:
            return "the database has lost rows; see the server's log"
        if any(file.exists() for file in self._set_aside):
            return "a damaged database was set aside; see the server's log"
        return None

    def continue_check(self, max_bytes: int) -> bool:
        """Check about `max_bytes` more of the database, and return whether any of it is left."""
        for checked_bytes in self._check:
            max_bytes -= checked_bytes
            if max_bytes <= 0:
                return True
        return False

    def _report_damage(self, subject: str) -> None:
        if subject in self._damaged_parts or len(self._damaged_parts) >= _MAX_LOGGED_DAMAGE:
            return
        self._damaged_parts.add(subject)
        _log.error(
            "the database in %s is damaged: %s cannot be read. The rest is served; %s",
            self.folder,
            subject,
            REPAIR_ADVICE,
        )

    def _report_loss(self, evidence: str) -> None:
        self._has_lost_rows = True
        _log.error("the database in %s has lost rows: %s; %s", self.folder, evidence, REPAIR_ADVICE)

    def retry_writes(self) -> None:
        """After a failed write, test the disk again and store the runs' unsaved progress."""
        if self.database.write_error or self._progress:
            with suppress(StorageFullError, DamagedDataError):
                self.database.write(f"PRAGMA user_version = {max(MIGRATIONS)}")
                self._store_progress()

    def close(self) -> None:
        """Try to store any unsaved progress, and close the database."""
        self.retry_writes()
        if self._progress:
            lost = len(self._progress)
            reason = self.write_error or "the database is damaged"
            _log.warning("%s, so %d runs will resume from an earlier tick", reason, lost)
        self.closed = True
        self.database.close()

    # --- scenarios -------------------------------------------------------------------------------

    def scenarios(self) -> dict[str, str]:
        """Return the texts of all uploaded scenarios, by name."""
        return dict(self.database.rows("SELECT name, text FROM scenarios ORDER BY name"))

    def scenario_names(self) -> list[str]:
        """Return the names of all uploaded scenarios."""
        return [name for (name,) in self.database.rows("SELECT name FROM scenarios ORDER BY name")]

    def scenario(self, name: str) -> str | None:
        """Return the text of an uploaded scenario, or None if it does not exist."""
        text: str | None = self.database.value("SELECT text FROM scenarios WHERE name = ?", name)
        return text

    def save_scenario(self, name: str, text: str, file: str | None = None) -> None:
        """Store a scenario, replacing any stored scenario of the same name.

        `file` is the name of the uploaded file, if that could not be used as `name`.
        """
        write = self.database.write
        with self.database.transaction():
            write(
                "INSERT OR REPLACE INTO origins VALUES (?, ?)", name, name if file is None else file
            )
            write("INSERT OR REPLACE INTO scenarios VALUES (?, ?)", name, text)

    def find_origin(self, name: str) -> str | None:
        """Return the name under which a scenario was sent. Releases up to 0.12 did not store it."""
        file: str | None = self.database.value("SELECT file FROM origins WHERE name = ?", name)
        return file

    def delete_scenario(self, name: str) -> None:
        """Delete a scenario."""
        with self.database.transaction():
            self.database.write("DELETE FROM scenarios WHERE name = ?", name)
            self.database.write("DELETE FROM origins WHERE name = ?", name)

    # --- runs ------------------------------------------------------------------------------------

    def runs(self) -> list[StoredRun]:
        """Return all runs, newest first. This reads every scenario, so requests use `index`."""
        rows = self.database.rows(_SELECT_RUNS + "ORDER BY number DESC")
        return list(self._readable(self._run, rows, "run"))

    def run(self, run: str) -> StoredRun | None:
        """Return the run with this id, or None if it does not exist."""
        rows = self.database.rows(_SELECT_RUNS + "WHERE id = ?", run)
        return next(self._readable(self._run, rows, "run"), None)

    def add_run(self, run: StoredRun) -> None:
        """Store a new run and its injected actions in one transaction."""
        inputs = run.inputs
        with self.database.transaction():
            self.database.write(
                "INSERT INTO runs (id, name, scenario, seed, rules, tick, state, speed, created, "
                "error, parent, forked_at, label, owner, of_lesson) "
                "VALUES (?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?)",
                run.id, inputs.name, "", str(inputs.seed), inputs.rules, run.tick,
                run.state,
                run.speed, run.created, run.error, run.parent, run.forked_at, run.label, run.owner,
                run.of_lesson,
            )  # fmt: skip
            self.database.write("INSERT INTO run_texts VALUES (?, ?)", run.id, inputs.text)
            for number, line in enumerate(inputs.lines):
                self.add_action(run.id, number, line)
            self.index.summarize(run)

    def find_summary(self, run: str) -> RunInfo | None:
        """Return a run as it appears in lists, or None until `save_summary` has been called."""
        summary = self.index.find_summary(run)
        return summary and self._with_progress(summary)

    def save_summary(self, run: StoredRun) -> None:
        """Update the summary and the size of a run. They can be computed again if this fails."""
        if self.write_error is None and not self.index.has_summary(run.id):
            with (
                suppress(StorageFullError, DamagedDataError),
                self.database.transaction(durable=False),
            ):
                self.index.summarize(run)

    def update_run(self, run: StoredRun) -> None:
        """Store the tick, state, speed and error of a run.

        If the disk is full, the values are kept in memory until `retry_writes` succeeds.
        """
        self._progress[run.id] = run
        if self.write_error is None:
            with suppress(StorageFullError, DamagedDataError):
                self._store_progress()

    def _store_progress(self) -> None:
        with self.database.transaction(durable=False):
            for run in self._progress.values():
                self.database.write(
                    "UPDATE runs SET tick = ?, state = ?, speed = ?, error = ? WHERE id = ?",
                    run.tick, run.state, run.speed, run.error, run.id,
                )  # fmt: skip
        self._progress.clear()

    def add_actions(self, run: str, number: int, actions: Sequence[Action]) -> None:
        """Store all of the injected `actions` or none, and add them to the size of the run.

        `number` is the index of the first one in the run, from 0.
        """
        with self.database.transaction():
            for index, action in enumerate(actions, start=number):
                self.add_action(run, index, str(action))
            self.index.enlarge(run, actions)

    def add_action(self, run: str, number: int, line: str) -> None:
        """Store an injected action of a run. `number` is its index in the run, from 0."""
        self.database.write("INSERT INTO actions VALUES (?, ?, ?)", run, number, line)

    def delete_action(self, run: str, number: int) -> None:
        """Delete the injected action with the index `number` from a run."""
        self.database.write("DELETE FROM actions WHERE run = ? AND number = ?", run, number)

    def label_run(self, run: str, label: str) -> None:
        """Store a user's label for a run. The run then no longer counts as part of a lesson."""
        self.database.write("UPDATE runs SET label = ?, of_lesson = 0 WHERE id = ?", label, run)

    def delete_run(self, run: str) -> None:
        """Delete a run with its actions and its grade.

        Runs that branched from it are kept. They become branches of the deleted run's parent, or
        independent runs if it had none. Their `forked_at` is lowered to the deleted run's if that
        is earlier.
        """
        rows = self.database.rows("SELECT parent, forked_at FROM runs WHERE id = ?", run)
        if not rows:
            return
        with self.database.transaction():
            self.database.write(  # in SQL, the minimum of NULL and anything is NULL
                "UPDATE runs SET parent = ?, forked_at = min(forked_at, ?) WHERE parent = ?",
                *rows[0], run,
            )  # fmt: skip
            self.database.write("DELETE FROM runs WHERE id = ?", run)
        self._progress.pop(run, None)

    def _run(self, row: tuple[Any, ...]) -> StoredRun:
        run, name, scenario, seed, rules, *others, of_lesson = row
        actions = "SELECT line FROM actions WHERE run = ? ORDER BY number"
        lines = tuple(line for (line,) in self.database.rows(actions, run))
        # On the static site, a tab with an older release may still write the text into `runs`.
        text = scenario or self.database.value("SELECT text FROM run_texts WHERE run = ?", run)
        inputs = _run_inputs(name, text or "", int(seed), lines, rules)
        stored = replace(StoredRun(run, inputs, *others), of_lesson=bool(of_lesson))
        return self._with_progress(stored)

    def _with_progress[Run: (StoredRun, RunInfo)](self, stored: Run) -> Run:
        if unsaved := self._progress.get(stored.id):
            return replace(
                stored,
                tick=unsaved.tick,
                state=unsaved.state,
                speed=unsaved.speed,
                error=unsaved.error,
            )
        return stored

    # --- grades ----------------------------------------------------------------------------------

    def save_grade(self, grade: RunGrade) -> None:
        """Store the grade of a run, replacing any earlier grade."""
        encoded = msgspec.json.encode(grade)
        self.database.write("INSERT OR REPLACE INTO grades VALUES (?, ?)", grade.run, encoded)

    def grade(self, run: str) -> RunGrade | None:
        """Return the stored grade of a run, or None if there is none."""
        grade = self.database.value("SELECT grade FROM grades WHERE run = ?", run)
        try:
            return msgspec.json.decode(grade, type=RunGrade) if grade else None
        except (ValueError, TypeError) as error:  # It may have the format of an older release.
            _log.warning("the grade of run %s cannot be read and is computed again: %s", run, error)
            return None

    def save_grading(self, grading: Grading) -> None:
        """Insert or update a grading, and delete the oldest gradings if there are too many."""
        with self.database.transaction():
            self.database.write(
                "INSERT INTO gradings (job, grading) VALUES (?, ?) "
                "ON CONFLICT (job) DO UPDATE SET grading = excluded.grading",
                grading.job,
                msgspec.json.encode(grading),
            )
            self.database.write(
                "DELETE FROM gradings WHERE number <= (SELECT max(number) FROM gradings) - ?",
                _MAX_GRADINGS,
            )

    def grading(self, job: str) -> Grading | None:
        """Return the stored grading with the id `job`, or None if there is none."""
        grading = self.database.value("SELECT grading FROM gradings WHERE job = ?", job)
        return next(self._gradings([(job, grading)] if grading else []), None)

    def gradings(self) -> list[Grading]:
        """Return all stored gradings, oldest first."""
        rows = self.database.rows("SELECT job, grading FROM gradings ORDER BY number")
        return list(self._gradings(rows))

    def _gradings(self, rows: Iterable[DatabaseRow]) -> Iterator[Grading]:
        decode = msgspec.json.Decoder(Grading).decode
        return self._readable(lambda row: decode(row[1]), rows, "grading")

    def _readable[T](
        self, read: Callable[[DatabaseRow], T], rows: Iterable[DatabaseRow], what: str
    ) -> Iterator[T]:
        """Yield `read(row)` for each row. Rows that cannot be decoded are reported and skipped.

        `what` names the kind of row in the log message.
        """
        for row in rows:
            try:
                with self.database.decoding(f"the {what} {row[0]}"):
                    item = read(row)
            except DamagedDataError:
                continue
            yield item


@lru_cache(maxsize=8)
def _run_inputs(name: str, text: str, seed: int, lines: tuple[str, ...], rules: int) -> RunInputs:
    """Return a cached `RunInputs`, so that its scenario is not parsed on every read of a row."""
    return RunInputs(name, text, seed, lines, rules)


class SharedLessons:
    """Reads and writes shared lessons in the database.

    A lesson is never deleted automatically, because its URL may have been printed.
    """

    def __init__(self, database: Database) -> None:
        self._database = database

    def save(self, name: str, text: str, max_lessons: int, node: str | None = None) -> str:
        """Store a lesson file and return its short code. An identical lesson keeps its old code.

        `node` is the reference of the code that the lesson runs, if any.

        Raises `ProblemError` if the lesson is new and `max_lessons` lessons are already stored.
        """
        query = "SELECT code, node FROM lessons WHERE name = ? AND text = ?"
        for known, known_node in self._database.rows(query, name, text):
            if known_node != node:
                self._database.write("UPDATE lessons SET node = ? WHERE code = ?", node, known)
            return str(known)
        if len(self.names()) >= max_lessons:
            raise too_many(
                f"{max_lessons} lessons are already shared, which is this server's limit; delete "
                "one first"
            )
        code = new_code(self.find)
        self._database.write("INSERT INTO lessons VALUES (?, ?, ?, ?)", code, name, text, node)
        return code

    def names(self) -> dict[str, str]:
        """Return a mapping from the code to the name of each lesson, oldest first."""
        return dict(self._database.rows("SELECT code, name FROM lessons ORDER BY rowid"))

    def find(self, code: str) -> tuple[str, str] | None:
        """Return the text and name of the lesson with this code, or None if there is none."""
        rows = self._database.rows("SELECT text, name FROM lessons WHERE code = ?", code.lower())
        return (rows[0][0], rows[0][1]) if rows else None

    def find_node(self, code: str) -> str | None:
        """Return the reference of the node that a lesson was shared with, if it was stored."""
        query = "SELECT node FROM lessons WHERE code = ?"
        node: str | None = self._database.value(query, code.lower())
        return node

    def delete(self, code: str) -> bool:
        """Delete the lesson with this code, and return whether it existed."""
        return self._database.write("DELETE FROM lessons WHERE code = ?", code.lower()) > 0
