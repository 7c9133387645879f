"""The same bytes are the same scenario, lesson or recording for server, shell and library."""

import json
from io import BytesIO
from pathlib import Path
from typing import Any

import pytest
from click.testing import CliRunner
from flask.testing import FlaskClient
from tests.support.intake.forms import COPIES, golden, written

from ringscope.analysis.lessons.lesson_file import read_lesson
from ringscope.analysis.lessons.resolve import lesson_files
from ringscope.cli import main
from ringscope.cli.serve import _token_in
from ringscope.peers.python.loading.files import read_source
from ringscope.simulation.scenario import ScenarioError
from ringscope.simulation.scenario.recorded import load_run

CONF = "MAX_NNB: 3\nTICKS: 20\nAT 9 CREATE café noir\n"
encodings = pytest.mark.parametrize("encoding", ["utf-8-sig", "utf-16", "cp1252"])


def send(client: FlaskClient, path: str, name: str, data: bytes) -> Any:
    return client.post(f"/api/{path}", data={"file": (BytesIO(data), name)})


@pytest.mark.slow
@encodings
def test_scenario_is_read_in_any_encoding_and_a_guessed_encoding_is_reported(
    encoding: str, client: FlaskClient, tmp_path: Path, caplog: pytest.LogCaptureFixture
) -> None:
    name, data = "my own.CONF.txt", CONF.encode(encoding)
    stored, dropped = (send(client, path, name, data) for path in ("scenarios", "recognize"))
    for answer in (stored, dropped):
        assert (answer.json["name"], answer.json["text"]) == ("my own", CONF)
    assert load_run(written(tmp_path, {name: data}) / name).text == CONF
    body = json.dumps({"name": "other", "text": CONF}, ensure_ascii=False).encode(encoding)
    posted: Any = client.post("/api/scenarios", data=body, content_type="application/json")
    assert posted.json["text"] == CONF
    for message in (stored.headers, posted.headers, dropped.json["notes"], caplog.text):
        assert ("read as Windows-1252" in str(message)) == (encoding == "cp1252")


@pytest.mark.slow
@encodings
def test_lesson_is_read_in_any_encoding(encoding: str, client: FlaskClient, tmp_path: Path) -> None:
    clean = next(iter(lesson_files().values()))
    text = "# café\n" + clean.read_text("utf-8")
    data = COPIES["cat -n"](text).encode(encoding)
    assert read_lesson(written(tmp_path, {"a": data}) / "a").source == read_lesson(clean).source
    dropped = send(client, "recognize", "a.txt", data).json
    assert (dropped["kind"], dropped["text"]) == ("lesson", text)


@pytest.mark.slow
@encodings
def test_recordings_nodes_and_tokens_are_read_in_any_encoding(
    encoding: str, tmp_path: Path
) -> None:
    conf = written(tmp_path, {"a.conf": CONF}) / "a.conf"
    CliRunner().invoke(main, ["run", str(conf), "--out", str(tmp_path / "out")])
    [clean] = tmp_path.rglob("events.jsonl")
    events = COPIES["chat"](clean.read_text("utf-8")).replace("\n", "\r\n").encode(encoding)
    written(tmp_path, {"events.txt": events, "a.py": "a = 'é'\r\n".encode(encoding)})
    assert load_run(tmp_path / "events.txt").text == load_run(clean).text
    assert read_source(tmp_path / "a.py") == "a = 'é'\n"
    assert _token_in(BytesIO("secret\r\n".encode(encoding))) == "secret"


@pytest.mark.slow
def test_error_for_a_file_of_the_wrong_type_names_the_type(
    client: FlaskClient, tmp_path: Path
) -> None:
    assert "a PDF" in send(client, "scenarios", "a.conf", b"%PDF-1.7").json["detail"]
    assert "a PDF" in send(client, "recognize", "a.conf", b"%PDF-1.7").json["error"]
    with pytest.raises(ScenarioError, match="a log, not a scenario; use `ringscope grade-log`"):
        load_run(written(tmp_path, {"a": golden("multifailure")}) / "a")
