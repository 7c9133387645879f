import json
import os
from pathlib import Path
from threading import Thread

import pytest

import ringscope as rs
from ringscope.simulation.scenario import ScenarioError
from ringscope.simulation.scenario.recorded import load_run

SMALL = "# \u2028 a line break of Unicode\nMAX_NNB: 3\nTICKS: 30\nRULES: 6\n"


@pytest.fixture
def recording(tmp_path: Path) -> Path:
    path = tmp_path / "events.jsonl"
    rs.run(SMALL, seed=4).save(path)
    return path


@pytest.mark.parametrize("mark", ["", "\ufeff"])
def test_a_recording_loads_as_the_scenario_of_its_run(recording: Path, mark: str) -> None:
    recording.write_text(mark + recording.read_text("utf-8"), "utf-8")
    assert load_run(recording).text == f"{SMALL}SEED: 4\n"


@pytest.mark.parametrize(
    ("change", "complaint"),
    [
        (lambda first: {**first, "engine": "rules 1000"}, "recorded by a newer release"),
        (lambda first: {**first, "engine": "rules x"}, "not a complete recording"),
        (lambda first: {**first, "name": 5}, "not a complete recording"),
        (lambda first: {**first, "scenario": None}, "not a complete recording"),
        (lambda first: {"event": "TickEnded"}, "not a complete recording: it must begin with"),
    ],
)
def test_an_incomplete_or_too_new_recording_is_refused(recording: Path, change, complaint) -> None:
    first, *rest = recording.read_text("utf-8").split("\n")
    changed = json.dumps(change(json.loads(first)), separators=(",", ":"))
    recording.write_text("\n".join([changed, *rest]), "utf-8")
    with pytest.raises(ScenarioError, match=rf"events.jsonl: .*{complaint}"):
        load_run(recording)


def test_the_name_in_a_recording_is_stripped_of_its_path(recording: Path) -> None:
    text = recording.read_text("utf-8").replace('"name":"scenario"', '"name":"../my run"')
    recording.write_text(text, "utf-8")
    assert load_run(recording).name == "my run"


@pytest.mark.posix("a named pipe")
def test_a_scenario_may_come_through_a_pipe(tmp_path: Path) -> None:
    pipe = tmp_path / "pipe"
    os.mkfifo(pipe)
    writer = Thread(target=pipe.write_text, args=[SMALL])
    writer.start()
    assert load_run(pipe).text == SMALL
    writer.join()
