"""A server opens the folder of an earlier release: whole, with equal histories."""

import gzip
import os
import shutil
import sqlite3
import subprocess
import sys
from contextlib import closing
from pathlib import Path
from typing import Any

import pytest
from flask.testing import FlaskClient
from tests.server.conftest import KILL, application
from tests.stored.releases import RELEASES

from ringscope.server.storage.open_database import CannotOpenError, open_database
from ringscope.server.storage.schema import MIGRATIONS
from ringscope.server.web.factory import Config
from ringscope.simulation.scenario.rules import RULES
from ringscope.support.system import IS_WINDOWS

STORED, EXPECTED = RELEASES[0].folder, RELEASES[0].expected
RUN_FIELDS = "run_id", "tick", "label", "parent", "actions"
LAST_RUN = len(EXPECTED["runs"]) - 1


@pytest.fixture
def folder(tmp_path: Path) -> Path:
    return Path(shutil.copytree(STORED / "instance", tmp_path / "instance"))


def change(folder: Path, statement: str, *values: object) -> None:
    with closing(sqlite3.connect(folder / "ringscope.sqlite")) as file, file:
        file.execute(statement, values)


def seen(client: FlaskClient, run: str) -> dict[str, Any]:
    """What the release recorded of a run, read today."""

    def get(path: str) -> Any:
        return client.get(f"/api/runs/{run}{path}").json

    info, grade = get(""), get("/grade")
    return {
        **{name: info[name] for name in RUN_FIELDS},
        "hash": get(f"/hash?tick={info['tick']}")["hash"],
        "operations": [
            f"{op['kind']} {op['key']} {op['started']}-{op['ended']} {op['outcome']}"
            for op in get("/history")["operations"]
            if op["kind"] != "create" or op["outcome"] != "success"
        ],
        "points": [count_final_points(grade[assignment]) for assignment in ("mp1", "mp2")],
    }


def count_final_points(section: Any) -> int:
    """Earlier releases left the provisional points of an unfinished run out of its total."""
    return section["total"] - sum(check["provisional_points"] for check in section["checks"])


def as_then(today: Any, then: Any) -> Any:
    """Return `today` without the fields that were added since `then`."""
    if isinstance(today, dict) and isinstance(then, dict):
        return {name: as_then(today[name], then[name]) for name in then if name in today}
    if isinstance(today, list) and isinstance(then, list) and len(today) == len(then):
        return [*map(as_then, today, then, strict=False)]
    return today


def check_folder(folder: Path, expected: dict[str, Any] = EXPECTED, first_run: int = 0) -> None:
    """Compare all that a server stores with `expected`.

    The runs before the index `first_run` are opened, but their histories are not compared.
    """
    with application(Config(folder)) as client:
        for index, (run, then) in enumerate(expected["runs"].items()):
            if index >= first_run:
                assert seen(client, run) == then
            else:
                info = client.get(f"/api/runs/{run}").json
                assert [info[name] for name in RUN_FIELDS] == [then[name] for name in RUN_FIELDS]
        for name, text in expected["scenarios"].items():
            assert client.get(f"/api/scenarios/{name}").json["text"] == text
        job = expected["grading"]["job"]
        grading = client.get(f"/api/grade/{job}").json
        assert as_then(grading, expected["grading"]) == expected["grading"]
        graded = client.get(f"/api/grade-log/{expected['graded']['id']}").json
        assert as_then(graded, expected["graded"]) == expected["graded"]
        for log_set in graded["sets"]:
            for log in log_set["logs"]:
                if log["replay"] is not None:
                    replay = client.get(f"/api/runs/{log['replay']}/history")
                    assert replay.json["operations"]


@pytest.mark.slow
def test_old_server_folder_opens_with_equal_histories(folder: Path) -> None:
    check_folder(folder)
    check_folder(folder, first_run=LAST_RUN)  # It is now migrated.


#: A release in which the newest rules are 7, by which other keys are drawn.
NEXT_RELEASE = """
import runpy, sys
from importlib import util
from pathlib import Path

import ringscope

place = Path(ringscope.__file__).parent / "simulation/scenario/rules.py"
spec = util.spec_from_file_location("ringscope.simulation.scenario.rules", place)
rules = util.module_from_spec(spec)
spec.loader.exec_module(rules)
rules.RULES[8], rules.NEWEST_RULES = "Other keys are drawn.", 8
sys.modules[spec.name] = rules

from ringscope.simulation.scenario import course_driver

draw = course_driver.test_pairs
course_driver.test_pairs = lambda scenario, seed: draw(scenario, seed + (scenario.rules >= 8))
old, new = (ringscope.run(f"MAX_NNB: 9\\nCRUD_TEST: READ\\nRULES: {n}\\n", seed=1) for n in (6, 8))
assert old.id != new.id and old.history.operations[0].key != new.history.operations[0].key
assert ringscope.run("MAX_NNB: 9\\nCRUD_TEST: READ\\n", seed=1).id == new.id

runpy.run_path(sys.argv[1])["check_folder"](Path(sys.argv[2]))
"""


@pytest.mark.slow
@pytest.mark.release
def test_old_server_folder_opens_with_equal_histories_under_future_rules(folder: Path) -> None:
    command = [sys.executable, "-c", NEXT_RELEASE, __file__, str(folder)]
    done = subprocess.run(command, capture_output=True, text=True, check=False)
    assert done.returncode == 0, done.stderr


KILLED = """
import os, sys
from pathlib import Path
from ringscope.server.storage import open_database, schema

def killed(database):
    database.write("DELETE FROM runs")
    os.kill(os.getpid(), int(sys.argv[2]))

schema.MIGRATIONS[max(schema.MIGRATIONS) + 1] = killed
open_database.open_database(Path(sys.argv[1]))
"""


@pytest.mark.slow
def test_a_migration_that_is_killed_loses_nothing(folder: Path) -> None:
    command = [sys.executable, "-c", KILLED, str(folder), str(int(KILL))]
    assert subprocess.run(command, env=os.environ).returncode == (KILL if IS_WINDOWS else -KILL)
    check_folder(folder, first_run=LAST_RUN)


def test_the_copy_from_a_failed_migration_of_release_0_13_is_deleted(folder: Path) -> None:
    (copy := folder / "ringscope.sqlite.before-migration").write_bytes(b"half a copy")
    open_database(folder).close()
    assert not copy.exists()


def test_migrated_runs_take_no_more_space_than_before(folder: Path) -> None:
    def measure():
        return sum(file.stat().st_size for file in folder.glob("ringscope.sqlite*"))

    columns = "name, seed, tick, state, speed, created"
    for number in range(30):
        copy = f"INSERT INTO runs (id, scenario, {columns}) SELECT ?, ?, {columns} FROM runs"
        change(folder, f"{copy} LIMIT 1", f"long{number}", "MAX_NNB: 5\n" + "# a note\n" * 20_000)
    before = measure()
    with closing(open_database(folder)):
        assert measure() < 1.2 * before


def test_damaged_log_table_does_not_lose_the_runs(folder: Path) -> None:
    with closing(sqlite3.connect(folder / "ringscope.sqlite")) as file:
        [(page,)] = file.execute("SELECT rootpage FROM sqlite_master WHERE name = 'log_pieces'")
        [(size,)] = file.execute("PRAGMA page_size")
    with (folder / "ringscope.sqlite").open("r+b") as stream:
        stream.seek((page - 1) * size)
        stream.write(b"\xff" * size)
    with application(Config(folder)) as client:
        assert {run["id"] for run in client.get("/api/runs").json} == {*EXPECTED["runs"]}


@pytest.mark.slow
def test_a_folder_can_go_back_to_release_0_6_for_a_while(folder: Path) -> None:
    """That release sets the number of the last migration back to 1 after a full disk."""
    open_database(folder).close()
    change(folder, "PRAGMA user_version = 1")
    check_folder(folder, first_run=LAST_RUN)


def test_old_lesson_runs_are_recognized_by_their_label(folder: Path) -> None:
    [run, *_] = EXPECTED["runs"]
    change(folder, "UPDATE runs SET label = 'Lesson: Gossip' WHERE id = ?", run)
    with application(Config(folder)) as client:
        assert [info["id"] for info in client.get("/api/runs").json if info["of_lesson"]] == [run]


def test_unreadable_runs_and_gradings_are_skipped_and_logged(
    folder: Path, caplog: pytest.LogCaptureFixture
) -> None:
    [lost, *_] = EXPECTED["runs"]
    change(folder, "UPDATE runs SET seed = 'seven' WHERE id = ?", lost)
    change(folder, "UPDATE gradings SET grading = '{}'")
    with application(Config(folder)) as client:
        left = {run["id"] for run in client.get("/api/runs").json}
        assert left == {*EXPECTED["runs"]} - {lost}
        assert client.get(f"/api/grade/{EXPECTED['grading']['job']}").status_code == 404
    assert f"the run {lost} cannot be read" in caplog.text
    assert f"the grading {EXPECTED['grading']['job']} cannot be read" in caplog.text


@pytest.mark.slow
def test_user_scenario_is_never_hidden_by_a_shipped_scenario(folder: Path) -> None:
    change(folder, "UPDATE scenarios SET name = 'read' WHERE name = 'own'")
    with application(Config(folder)) as client:
        own = client.get("/api/scenarios/read").json
        assert (own["text"], own["shipped"]) == (EXPECTED["scenarios"]["own"], False)
        assert [scenario["name"] for scenario in client.get("/api/scenarios").json].count(
            "read"
        ) == 1
        assert client.delete("/api/scenarios/read").status_code == 204
        assert client.get("/api/scenarios/read").json["shipped"] is True


def test_shared_run_uses_the_rules_that_match_its_id(folder: Path) -> None:
    """A link of release 0.6 has the text, without rules, and the run id."""
    expected = next(
        stored for stored in EXPECTED["runs"].values() if stored["label"] == "lecture 3"
    )
    body = {"text": (STORED / "run.conf").read_text(), "run_id": expected["run_id"]}
    with application(Config(folder)) as client:
        run = client.post("/api/runs", json=body).json
        assert (run["run_id"], run["rules"]) == (expected["run_id"], 6)


def test_run_shared_before_rules_had_numbers_gets_the_oldest_rules(
    folder: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setitem(RULES, 7, "Something differs.")
    body = {"text": "MAX_NNB: 3\nTICKS: 30\n", "run_id": "of release 0.5"}
    with application(Config(folder)) as client:
        assert client.post("/api/runs", json=body).json["rules"] == 6


@pytest.mark.slow
def test_a_recording_opens_on_the_page(folder: Path) -> None:
    """The page sends the events that have the inputs."""
    lines = gzip.decompress((STORED / "events.jsonl.gz").read_bytes()).decode().splitlines()
    inputs = [line for line in lines if "RunStarted" in line or "ActionApplied" in line]
    with application(Config(folder)) as client:
        run = client.post("/api/runs", json={"text": "\n".join(inputs), "tick": 200}).json
        assert (run["name"], run["rules"]) == ("own", 6)
        assert client.post("/api/runs", json={"text": lines[1]}).status_code == 422
        again = client.get(f"/api/runs/{run['id']}/events.jsonl").text.splitlines()
        assert again[1:] == lines[1:]


def test_the_folder_of_a_newer_release_is_left_alone(folder: Path) -> None:
    change(folder, f"PRAGMA user_version = {max(MIGRATIONS) + 1}")
    before = {path.name: path.read_bytes() for path in folder.iterdir()}
    with pytest.raises(CannotOpenError, match="newer release"):
        open_database(folder)
    assert {path.name: path.read_bytes() for path in folder.iterdir()} == before
