import re
import sqlite3
from collections.abc import Iterator
from contextlib import closing
from pathlib import Path

import pytest
from msgspec.structs import replace
from tests.server.conftest import full_disk, stored

from ringscope.analysis.runs.engine import RunGrade
from ringscope.checking.course.report import Section
from ringscope.server.storage.database import StorageFullError
from ringscope.server.storage.open_database import CannotOpenError
from ringscope.server.storage.storage import Storage
from ringscope.server.wire.gradings import Grading


@pytest.fixture
def storage(tmp_path: Path) -> Iterator[Storage]:
    made = Storage(tmp_path / "instance")
    yield made
    made.close()


def again(storage: Storage, folder: Path) -> Storage:
    storage.close()
    return Storage(folder / "instance")


def test_a_run_is_restored_from_its_file(storage: Storage, tmp_path: Path) -> None:
    storage.add_run(stored(seed=2**63 - 1))
    storage.add_action("run", 0, "AT 3 FAIL 2")
    storage.add_action("run", 1, "AT 4 RESTART 2")
    storage.update_run(stored(tick=17, state="running", speed=5.5))
    other = again(storage, tmp_path)
    assert other.run("run") == stored(
        seed=2**63 - 1,
        tick=17,
        speed=5.5,
        state="paused",  # it does not advance after a restart
        actions=("AT 3 FAIL 2", "AT 4 RESTART 2"),
    )
    other.close()


def test_only_one_server_can_use_a_folder(storage: Storage, tmp_path: Path) -> None:
    with pytest.raises(CannotOpenError, match="another server is using the folder"):
        Storage(tmp_path / "instance")
    storage.add_run(stored())
    other = again(storage, tmp_path)
    assert other.run("run") == stored()
    other.close()


def test_after_reopening_a_broken_run_is_paused_and_a_finished_run_is_finished(
    storage: Storage, tmp_path: Path
) -> None:
    storage.add_run(stored(state="finished"))
    storage.add_run(stored(id="other", state="broken", error="why"))
    other = again(storage, tmp_path)
    assert [(run.id, run.state, run.error) for run in other.runs()] == [
        ("other", "paused", None),
        ("run", "finished", None),
    ]
    other.close()


def test_deleting_a_run_deletes_its_actions_and_grade(storage: Storage) -> None:
    none = Section.of(())
    storage.add_run(stored())
    storage.add_action("run", 0, "AT 3 FAIL 2")
    storage.save_grade(RunGrade("run", 60, True, none, none))
    storage.delete_run("run")
    assert storage.run("run") is None
    assert storage.grade("run") is None
    storage.add_run(stored())
    assert storage.runs() == [stored()], "a new run with this id has neither actions nor grade"


def test_a_later_grade_replaces_an_earlier_one(storage: Storage) -> None:
    none = Section.of(())
    storage.add_run(stored())
    for tick in (10, 60):
        storage.save_grade(RunGrade("run", tick, tick == 60, none, none))
    kept = storage.grade("run")
    assert kept is not None
    assert kept.tick == 60


def test_scenarios_are_saved_replaced_and_deleted(storage: Storage) -> None:
    storage.save_scenario("mine", "MAX_NNB: 3\n")
    storage.save_scenario("mine", "MAX_NNB: 4\n")
    assert storage.scenarios() == {"mine": "MAX_NNB: 4\n"}
    storage.delete_scenario("mine")
    assert storage.scenarios() == {}


def test_a_later_state_of_a_grading_replaces_an_earlier_one(storage: Storage) -> None:
    for state in ("running", "done"):
        storage.save_grading(Grading("job", state, "1-1", ["read"], 1, 1, []))  # type: ignore[arg-type]
    assert [grading.state for grading in storage.gradings()] == ["done"]


def test_only_the_latest_hundred_gradings_are_kept(storage: Storage) -> None:
    for number in range(105):
        storage.save_grading(Grading(f"job{number}", "done", "1-1", ["read"], 1, 1, []))
    assert storage.grading("job4") is None
    kept = storage.grading("job5")
    assert kept is not None
    assert kept.state == "done"


# --- files of earlier versions -------------------------------------------------------------------

BEFORE_BRANCHES = """
CREATE TABLE runs (
    number INTEGER PRIMARY KEY AUTOINCREMENT, id TEXT UNIQUE NOT NULL,
    name TEXT NOT NULL, scenario TEXT NOT NULL, seed TEXT NOT NULL,
    tick INTEGER NOT NULL, state TEXT NOT NULL, speed REAL NOT NULL,
    created TEXT NOT NULL, error TEXT
);
CREATE TABLE actions (
    run TEXT NOT NULL REFERENCES runs (id) ON DELETE CASCADE, number INTEGER NOT NULL,
    line TEXT NOT NULL, PRIMARY KEY (run, number)
);
INSERT INTO runs (id, name, scenario, seed, tick, state, speed, created) VALUES
    ('run', 'small', 'MAX_NNB: 4', '7', 30, 'paused', 20.0, '2024-01-01T00:00:00+00:00');
INSERT INTO actions VALUES ('run', 0, 'AT 3 FAIL 2');
"""


def test_database_without_the_branch_columns_is_migrated(tmp_path: Path) -> None:
    folder = tmp_path / "instance"
    folder.mkdir()
    with closing(sqlite3.connect(folder / "ringscope.sqlite")) as old:
        old.executescript(BEFORE_BRANCHES)
    before = stored("MAX_NNB: 4", seed=7, tick=30, actions=("AT 3 FAIL 2",))
    before = replace(before, inputs=replace(before.inputs, rules=6))
    branch = stored(id="branch", parent="run", forked_at=12, label="what if")
    for _ in range(2):  # the second time there is nothing left to do
        storage = Storage(folder)
        assert storage.run("run") == before
        if storage.run("branch") is None:
            storage.add_run(branch)
        assert storage.run("branch") == branch
        storage.close()


def test_a_run_and_its_actions_are_stored_together_or_not_at_all(storage: Storage) -> None:
    storage.add_run(stored(actions=("AT 3 FAIL 2", "AT 4 HEAL")))
    with pytest.raises(sqlite3.IntegrityError):
        storage.add_run(stored(id="other", actions=("AT 3 FAIL 2", None)))
    assert [run.id for run in storage.runs()] == ["run"]
    storage.add_run(stored(id="other"))


# --- disks that are full, and folders that cannot be used ----------------------------------------


@pytest.mark.posix("a limit on the size of files")
def test_while_the_disk_is_full_changes_fail_and_progress_is_stored_later(
    storage: Storage, tmp_path: Path
) -> None:
    storage.add_run(stored())
    with full_disk():
        with pytest.raises(StorageFullError, match="this was not saved"):
            storage.add_action("run", 0, "AT 3 FAIL 2")
        storage.update_run(stored(tick=17))
        storage.retry_writes()
        assert storage.write_error
        assert storage.run("run") == stored(tick=17), "it is in memory, though not stored"
    storage.retry_writes()
    assert storage.write_error is None
    storage.add_action("run", 0, "AT 3 FAIL 2")
    other = again(storage, tmp_path)
    assert other.run("run") == stored(tick=17, actions=("AT 3 FAIL 2",))
    other.close()


def test_unsaved_progress_is_stored_even_if_another_write_has_succeeded_since(
    storage: Storage, tmp_path: Path
) -> None:
    storage.add_run(stored())
    with full_disk():
        storage.update_run(stored(tick=17))
    storage.add_action("run", 0, "AT 3 FAIL 2")
    other = again(storage, tmp_path)
    assert other.run("run") == stored(tick=17, actions=("AT 3 FAIL 2",))
    other.close()


def test_changes_are_written_with_full_sync_but_progress_is_not(storage: Storage) -> None:
    seen: list[int] = []
    database = storage.database
    storage.add_run(stored())
    seen.append(database.value("PRAGMA synchronous"))
    storage.update_run(stored(tick=3))
    seen.append(database.value("PRAGMA synchronous"))
    storage.add_action("run", 0, "AT 3 FAIL 2")
    seen.append(database.value("PRAGMA synchronous"))
    full, normal = 2, 1
    assert seen == [full, normal, full]


@pytest.mark.posix("the modes of files")
def test_other_users_cannot_read_the_database(tmp_path: Path) -> None:
    old = tmp_path / "old" / "ringscope.sqlite"
    Storage(old.parent).close()
    old.chmod(0o644)  # as earlier versions left it
    for folder in (tmp_path / "new", tmp_path / "old"):
        storage = Storage(folder)
        storage.add_run(stored())
        modes = {path.stat().st_mode & 0o777 for path in folder.iterdir()}
        storage.close()
        assert modes == {0o600}
    assert (tmp_path / "new").stat().st_mode & 0o777 == 0o700


def test_an_unusable_folder_is_named_in_the_error(tmp_path: Path) -> None:
    (tmp_path / "file").write_text("")
    with pytest.raises(FileExistsError) as refused:
        (tmp_path / "file").mkdir()
    message = f"the folder {tmp_path / 'file'} cannot be written ({refused.value.strerror})"
    with pytest.raises(CannotOpenError, match=re.escape(message)):
        Storage(tmp_path / "file")


@pytest.mark.posix("a limit on the size of files")
def test_a_folder_on_a_full_disk_is_named_in_the_error(tmp_path: Path) -> None:
    with full_disk(), pytest.raises(CannotOpenError, match=r"the folder .*/new cannot"):
        Storage(tmp_path / "new")
