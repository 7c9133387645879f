"""A text that release 0.6 read in another way stays the run that it was, wherever it is stored."""

import json
import shutil
import sqlite3
from contextlib import closing
from pathlib import Path

import pytest
from tests.server.conftest import application

import ringscope as rs
from ringscope.server.web.factory import Config

TEXT = (
    "MAX_NNB: 10\nCRUD_TEST: READ\nSEED=7\nat tick 120 fail 3\nFAIL 4\n"
    "AT 20 CREATE “tea” 'hot' # mine\nAT 21 CREATE cafe\u0301 noir\nAT 22 CREATE milk: cold\n"
)
INJECTED = "AT 30 READ “tea”"
#: As that release computed it.
RUN_ID = "1b64e25fa6613034"


@pytest.mark.slow
def test_text_of_release_0_6_keeps_its_run_id_in_the_database_and_in_a_link(tmp_path: Path) -> None:
    folder = shutil.copytree(Path(__file__).parent / "stored-0.6/instance", tmp_path / "instance")
    with closing(sqlite3.connect(folder / "ringscope.sqlite")) as file, file:
        [run] = file.execute("SELECT id FROM runs").fetchone()
        file.execute("UPDATE runs SET scenario = ?, seed = '425' WHERE id = ?", (TEXT, run))
        file.execute("DELETE FROM actions")
        file.execute("INSERT INTO actions VALUES (?, 0, ?)", (run, INJECTED))
    with application(Config(folder)) as client:
        stored = client.get(f"/api/runs/{run}").get_json()
        link = {"text": f"{TEXT}SEED: 425\n{INJECTED}\n", "run_id": RUN_ID, "paused": True}
        linked = client.post("/api/runs", json=link).get_json()
    assert stored["run_id"] == linked["run_id"] == rs.run(stored["conf"]).id == RUN_ID
    assert "# SEED=7\n" in stored["conf"]
    assert "# mine\n" in stored["conf"]


def test_text_of_release_0_6_keeps_its_run_id_in_a_recording_and_a_saved_file(
    tmp_path: Path,
) -> None:
    started = {"name": "old", "scenario": TEXT, "seed": 425, "engine": "0.6.0"}
    events = [
        {"event": "RunStarted", "tick": 0, **started},
        {"event": "ActionApplied", "tick": 30, "line": INJECTED, "injected": True},
    ]
    for name, text in {
        "events.jsonl": "".join(
            json.dumps(event, separators=(",", ":")) + "\n" for event in events
        ),
        "run.conf": f"{TEXT}SEED: 425\nRULES: 6\n# by hand\n{INJECTED}\n",
    }.items():
        (tmp_path / name).write_text(text, "utf-8")
        assert rs.run(tmp_path / name).id == RUN_ID
