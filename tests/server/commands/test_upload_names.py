"""Uploads keep their names in any script, and a name that was changed replaces nothing."""

import json
import unicodedata
from io import BytesIO
from pathlib import Path
from typing import Any
from urllib.parse import quote, unquote
from xml.etree import ElementTree

import pytest
from flask.testing import FlaskClient
from hypothesis import given
from hypothesis import strategies as st

from ringscope.analysis.lessons.lesson_file import parse_lesson
from ringscope.simulation.scenario.recorded import load_run
from ringscope.support.intake.recognition import clean_name

pytestmark = pytest.mark.slow

NAMES = ["Zoë", "Zoé", "读取", "创建", "read - 副本", "read (1)", "Чтение", "पढ़ें", "قراءة", "v1.2"]


def conf(ticks: int) -> str:
    return f"MAX_NNB: 3\nTICKS: {ticks}\nAT 9 CREATE café noir\n"


def upload(
    client: FlaskClient, name: str, text: str, path: str = "scenarios", encoding: str = "utf-8"
) -> Any:
    return client.post(f"/api/{path}", data={"file": (BytesIO(text.encode(encoding)), name)})


def uploaded(client: FlaskClient) -> dict[str, str]:
    listed: Any = client.get("/api/scenarios").json
    return {entry["name"]: entry["text"] for entry in listed if not entry["shipped"]}


def test_different_names_stay_different_in_a_grading_and_in_the_list(client: FlaskClient) -> None:
    texts = {name: conf(20 + number) for number, name in enumerate(NAMES)}
    for name, text in texts.items():
        answer = upload(client, f"{name}.conf", text)
        assert (answer.status_code, answer.json["name"]) == (201, name)
        assert "Ringscope-Note" not in answer.headers
    assert uploaded(client) == texts
    files = [(BytesIO(text.encode()), f"{name}.conf") for name, text in texts.items()]
    junit = client.post("/api/grade/junit.xml", data={"file": files})
    reported = "".join(str(element.attrib) for element in ElementTree.fromstring(junit.data).iter())
    assert [name for name in NAMES if name not in reported] == []


def test_composed_and_decomposed_accents_are_the_same_name(client: FlaskClient) -> None:
    decomposed = unicodedata.normalize("NFD", "Zoë")
    upload(client, "Zoë.conf", conf(20))
    assert upload(client, f"{decomposed}.conf", conf(21)).json["name"] == "Zoë"
    client.post("/api/scenarios", json={"name": decomposed, "text": conf(22)})
    assert uploaded(client) == {"Zoë": conf(22)}
    assert client.delete(f"/api/scenarios/{quote(decomposed)}").status_code == 204
    assert uploaded(client) == {}


@pytest.mark.parametrize("name", ["-read.conf", "read .conf", ".read.conf", "\u202eread.conf"])
def test_changed_name_hides_no_shipped_scenario(client: FlaskClient, name: str) -> None:
    answer = upload(client, name, conf(20))
    assert answer.status_code == 422
    assert "?name=" in answer.json["detail"]
    assert uploaded(client) == {}


@pytest.mark.parametrize(
    ("first", "second", "changed"),
    [
        ("读?取.conf", "读*取.conf", "读-取"),
        (".conf", "", "unnamed"),
        ("a" * 65, "a" * 66, "a" * 64),
    ],
)
def test_changed_name_is_noted_and_replaces_no_upload(
    client: FlaskClient, first: str, second: str, changed: str
) -> None:
    for _ in range(2):  # the same text replaces nothing
        answer = upload(client, first, conf(20))
        assert answer.json["name"] == changed
        assert answer.headers["Ringscope-Note"].isascii()
        for note in unquote(answer.headers["Ringscope-Note"]), answer.json["notes"][0]:
            assert f"was renamed to {changed!r}" in note
    assert upload(client, second, conf(21)).status_code == 422
    assert uploaded(client) == {changed: conf(20)}
    assert "renamed" in upload(client, first, conf(20), "recognize").json["notes"][0]


def test_upload_notes_that_it_does_not_replace_one_with_a_similar_name(client: FlaskClient) -> None:
    upload(client, "my own.conf", conf(20))
    upload(client, "my-own.conf", conf(21))
    assert client.get("/api/scenarios/my-own").json["text"] == conf(21)  # type: ignore[index]
    assert "does not replace" in upload(client, "my own.conf", conf(22)).json["notes"][0]


@pytest.mark.parametrize(
    ("file", "name"), [("lab 1", "lab 1"), ("lab#1", "lab-1"), ("lab #1", "lab -1")]
)
def test_upload_replaces_what_release_0_11_stored_for_the_same_file(
    client: FlaskClient, file: str, name: str
) -> None:
    database = client.application.extensions["ringscope"].storage.database
    database.write("INSERT INTO scenarios VALUES ('lab-1', ?)", conf(20))
    for ticks in 21, 22:
        upload(client, f"{file}.conf", conf(ticks))
        assert uploaded(client)[name] == conf(ticks)
    assert uploaded(client) == {name: conf(22), "lab-1 (old 1)": conf(20)}


def test_new_uploads_with_similar_names_stay_apart(client: FlaskClient) -> None:
    upload(client, "lab-1.conf", conf(20))
    upload(client, "lab 1.conf", conf(21))
    assert uploaded(client) == {"lab-1": conf(20), "lab 1": conf(21)}


def test_note_on_a_file_is_a_valid_header_in_any_script(client: FlaskClient) -> None:
    note = upload(client, "读取.conf", conf(20), encoding="cp1252").headers["Ringscope-Note"]
    assert note.isascii()
    assert unquote(note) == "读取.conf is not UTF-8 and was read as Windows-1252"


def test_run_keeps_its_name_in_its_recording_and_lesson(
    client: FlaskClient, tmp_path: Path
) -> None:
    name = "Zoë's 副本 (1)"
    run = upload(client, f"{name}.conf", conf(20), "runs?tick=20&paused=1").json
    assert run["name"] == name
    files = {
        file: client.get(f"/api/runs/{run['id']}/{file}", buffered=True).data
        for file in ("events.jsonl", "lesson.toml")
    }
    assert json.loads(files["events.jsonl"].splitlines()[0])["name"] == name
    (tmp_path / "events.jsonl").write_bytes(files["events.jsonl"])
    assert load_run(tmp_path / "events.jsonl").name == name
    assert parse_lesson(files["lesson.toml"].decode(), name).name == name


@given(st.lists(st.text(max_size=30) | st.sampled_from([".py", ".conf", ".", " ", "-", "\u0308"])))
def test_clean_name_is_idempotent_and_uses_only_characters_valid_on_windows(
    pieces: list[str],
) -> None:
    name = clean_name("".join(pieces))
    assert clean_name(name) == name
    assert 0 < len(name) <= 64
    assert not {*name} & {*'<>:"/\\|?*,', *map(chr, range(32))}
    assert name == name.strip(" .") == name.splitlines()[0]
