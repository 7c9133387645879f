"""Checking a .conf, and reading its words, the faults and the lessons."""

from typing import Any

import msgspec
import pytest
from flask.testing import FlaskClient
from tests.server.conftest import SMALL

from ringscope.analysis.lessons.resolve import ORDER
from ringscope.simulation.faults.palette import palette
from shortcuts import fill_form


def check(client: FlaskClient, text: str) -> dict[str, Any]:
    answer = client.post("/api/scenarios/check", json={"text": text, "name": "mine"})
    assert answer.status_code == 200, answer.json
    assert answer.json is not None
    return answer.json


def problems(client: FlaskClient, text: str) -> list[tuple[int | None, str]]:
    return [(problem["line"], problem["message"]) for problem in check(client, text)["problems"]]


@pytest.mark.slow
def test_a_valid_scenario_has_the_run_id_of_its_run(client: FlaskClient) -> None:
    text = SMALL + "SEED: 9\nAT 5 FAIL 2\n"
    checked = check(client, text)
    run = client.post("/api/runs", json={"text": text, "paused": True}).json
    assert run is not None
    assert checked == {
        "problems": [], "run_id": run["run_id"], "peers": 4, "ticks": 60, "seed": 9, "notes": [],
        "constants": [],
        "names": [],
    }  # fmt: skip


@pytest.mark.slow
def test_every_error_is_listed_with_its_line(client: FlaskClient) -> None:
    text = (
        "MAX_NNB: 4\n"
        "TICKS: many\n"
        "COLOUR: red\n"
        "AT 5 FAIL 9\n"
        "AT 6 FAIL 2\n"
        "AT 7 FAIL 2  # again\n"
        "AT soon FAIL 3\n"
        "SEED\n"
    )
    found = problems(client, text)
    assert [line for line, _ in found] == [2, 3, 4, 6, 7, 8]
    by_line = dict(found)
    assert by_line[2].startswith("TICKS must be a whole number")
    assert by_line[3].startswith("Unknown key 'COLOUR'")
    assert by_line[4].startswith("FAIL needs a peer from 1 to 4")
    assert "failed at tick 6 (line 5)" in by_line[6]
    assert all("mine.conf" not in message for message in by_line.values())


@pytest.mark.parametrize(
    ("text", "line", "reason"),
    [
        ("", None, "Is empty"),
        ("\0", None, "Is not plain text"),
        ("TICKS: 5", None, "MAX_NNB is missing"),
        ("MAX_NNB: none", 1, "MAX_NNB must be a whole number"),
        ("MAX_NNB: 4\nMAX_NNB: 5", 2, "MAX_NNB was already given on line 1"),
        ("MAX_NNB:", 1, "MAX_NNB has no value"),
        ("MAX_NNB: 4\nT_FAIL: 30", 2, "T_CLEANUP must be more than T_FAIL"),
        ("MAX_NNB: 6000", None, "this server allows at most 5000"),
        ("MAX_NNB: 4\n" + "AT 1 HEAL\n" * 10_001, None, "this server allows at most 10000"),
        ("MAX_NNB: 4\nAT 5 FAIL 3\r\r\n\rAT", 5, "AT needs a whole number"),
    ],
)
@pytest.mark.slow
def test_any_text_is_checked_without_an_exception(
    client: FlaskClient, text: str, line: int | None, reason: str
) -> None:
    checked = check(client, text)
    assert checked["run_id"] == ""
    assert any(
        problem["line"] == line and reason in problem["message"] for problem in checked["problems"]
    ), checked


@pytest.mark.slow
def test_words_endpoint_describes_scenario_keys_and_verbs(client: FlaskClient) -> None:
    words = {word["word"]: word for word in client.get("/api/words").json or ()}
    assert words["T_FAIL"]["kind"] == "key"
    assert words["FAIL"]["kind"] == "verb"
    assert words["UNTIL"]["kind"] == "keyword"
    assert all(word["example"] and word["meaning"].endswith(".") for word in words.values())


@pytest.mark.slow
def test_the_faults_are_listed_with_their_parameters(client: FlaskClient) -> None:
    listed = client.get("/api/faults").json
    assert listed == msgspec.json.decode(msgspec.json.encode(palette()))
    pause = next(fault for fault in palette() if fault.name == "pause")
    run = client.post("/api/runs", json={"text": SMALL, "paused": True}).json
    assert run is not None
    at = f"/api/runs/{run['id']}"
    client.post(f"{at}/step", json={"ticks": 10})
    answer = client.post(f"{at}/actions", json={"line": fill_form(pause, {"peer": "2"})}).json
    assert answer is not None
    assert answer["actions"] == ["AT 10 PAUSE 2"]


@pytest.mark.slow
def test_lessons_endpoint_lists_all_lessons_in_order(client: FlaskClient) -> None:
    listed = client.get("/api/lessons").get_json()
    assert [info["name"] for info in listed] == list(ORDER)
    assert all(info["minutes"] and info["steps"] and info["summary"] for info in listed)


@pytest.mark.slow
def test_a_lesson_comes_with_its_scenario_and_its_answers(client: FlaskClient) -> None:
    lesson = client.get("/api/lessons/quorum-lost").get_json()
    assert "FAIL REPLICAS 2 milk" in lesson["conf"]
    questions = [step["question"] for step in lesson["steps"] if step["question"]]
    assert all(sum(choice["right"] for choice in q["choices"]) == 1 for q in questions)


@pytest.mark.slow
def test_scenario_of_a_lesson_can_be_run(client: FlaskClient) -> None:
    lesson = client.get("/api/lessons/crash").get_json()
    tick = lesson["steps"][0]["tick"]
    body = {"text": lesson["conf"], "name": "crash", "tick": tick, "paused": True}
    run = client.post("/api/runs", json=body).get_json()
    assert (run["tick"], run["state"]) == (tick, "paused")


@pytest.mark.slow
def test_unknown_lesson_returns_404_with_the_known_names(client: FlaskClient) -> None:
    answer = client.get("/api/lessons/nothing")
    assert answer.status_code == 404
    assert "quorum-lost" in answer.get_json()["detail"]


@pytest.mark.slow
def test_a_lesson_file_with_edited_captions_can_be_played(
    client: FlaskClient,
) -> None:
    run = client.post("/api/runs", json={"text": SMALL, "tick": 60, "paused": True}).get_json()
    file = client.get(f"/api/runs/{run['id']}/lesson.toml").get_data(as_text=True)
    first = client.get(f"/api/runs/{run['id']}/story").get_data(as_text=True).split("\n")[0]
    caption = msgspec.json.decode(first)["steps"][0]["text"].split("\n")[0]
    sent = {"text": file.replace(caption, "Good morning."), "name": "mine"}
    lesson = client.post("/api/lessons", json=sent).get_json()
    assert (lesson["name"], lesson["form"]) == ("mine", "story")
    assert lesson["steps"][0]["text"].startswith("Good morning.\n")


@pytest.mark.slow
def test_errors_in_a_lesson_have_their_line(client: FlaskClient) -> None:
    answer = client.post(
        "/api/lessons", json={"text": 'title = "mine"\nminutes = three', "name": "mine"}
    )
    assert answer.status_code == 422
    assert "mine.toml: line 2 cannot be read" in answer.get_json()["detail"]


@pytest.mark.slow
@pytest.mark.parametrize("path", ["scenarios", "scenarios/check", "runs"])
def test_response_to_a_posted_scenario_includes_its_notes(client: FlaskClient, path: str) -> None:
    def notes(line: str) -> list[str]:
        answer = client.post(f"/api/{path}", json={"name": line, "text": f"MAX_NNB: 5\n{line}"})
        return [note[:23] for note in answer.json["notes"]]

    assert (notes("AT 40 FAIL REPLICAS 4 tea"), notes("AT 40 READ tea")) == (
        ["line 2: a key has only "],
        [],
    )


@pytest.mark.slow
def test_a_read_with_a_value_is_refused_unless_it_comes_from_a_link(client: FlaskClient) -> None:
    body = {"name": "old", "text": "MAX_NNB: 5\nAT 40 READ tea purple\n", "paused": True}
    for path in "scenarios", "runs":
        answer = client.post(f"/api/{path}", json={"name": "old", "text": body["text"]})
        assert (answer.status_code, "READ takes no value" in answer.text) == (422, True)
    run = client.post("/api/runs", json=body | {"run_id": "0" * 16})
    assert run.status_code == 201
    answer = client.post(f"/api/runs/{run.json['id']}/actions", json={"line": "READ tea -> red"})
    assert (answer.status_code, "READ takes no value" in answer.text) == (422, True)
