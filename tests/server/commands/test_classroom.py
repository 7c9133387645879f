"""Lectures, and short addresses of lessons."""

from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any

import pytest
from flask.testing import FlaskClient
from tests.server.conftest import application
from tests.server.test_access import GUEST, OTHER, STAFF, lesson

from ringscope.server.limits import ServerLimits
from ringscope.server.web.factory import Config

QUESTION = {
    "ask": "Will it succeed?",
    "choices": [
        {"text": "Yes", "right": False, "because": "One answer is no quorum."},
        {"text": "No", "right": True, "because": "Two replicas are down."},
    ],
}


def show(client: FlaskClient, lecture: str, **how: Any) -> Any:
    return client.post(f"{lecture}/show", json={"question": QUESTION} | how, headers=STAFF).json


def asking(client: FlaskClient) -> str:
    lecture = client.post("/api/lectures", json={"title": "Quorums"}, headers=STAFF).location
    show(client, lecture)
    return lecture


def vote(client: FlaskClient, lecture: str, who: dict[str, str], choice: int) -> Any:
    return client.post(f"{lecture}/ballot", json={"poll": 0, "choice": choice}, headers=who).json


@pytest.mark.slow
def test_only_lectures_without_votes_give_way_to_new_ones(tmp_path: Path) -> None:
    with application(Config(tmp_path, token="secret", limits=ServerLimits(lectures=1))) as client:
        vote(client, voted := asking(client), GUEST, 1)
        lectures = voted, asking(client), asking(client)
        statuses = [client.get(lecture, headers=STAFF).status_code for lecture in lectures]
    assert statuses == [200, 404, 200]


@pytest.mark.slow
def test_the_last_vote_of_each_phone_counts_and_survives_a_restart(tmp_path: Path) -> None:
    config = Config(tmp_path, token="secret", guests=False)
    with application(config) as client:
        lecture = asking(client)
        for who, choice in (GUEST, 0), (OTHER, 0), (GUEST, 1), (GUEST, 1):
            assert vote(client, lecture, who, choice)["choice"] == choice
        assert client.get(lecture).json["phones"] == 2
        assert client.post(f"{lecture}/show", headers=GUEST).status_code == 401
    with application(config) as client:
        typed = lecture[:-5] + lecture[-5:].upper()
        assert client.get(typed).json["results"][0]["votes"] == [1, 1]


def test_right_answer_is_hidden_until_revealed_and_voting_then_stays_closed(
    client: FlaskClient,
) -> None:
    lecture = asking(client)
    early = vote(client, lecture, GUEST, 1)
    assert (early["poll"]["right"], early["because"], early["score"]) == (None, "", 0)
    assert client.get(lecture).json["results"][0]["poll"]["right"] is None
    for how in {"revealed": True}, {"question": None}, {"revealed": False}:
        show(client, lecture, **how)
        late = client.get(f"{lecture}/ballot", headers=GUEST).json
        assert (late["because"], late["score"]) == ("Two replicas are down.", 1)
        assert vote(client, lecture, OTHER, 1)["status"] == 409


def test_impossible_votes_and_questions_are_refused(tmp_path: Path) -> None:
    with application(Config(tmp_path, limits=ServerLimits(phones=1, polls=1))) as client:
        lecture = asking(client)
        assert "choice must be between 0 and 1" in vote(client, lecture, GUEST, 2)["detail"]
        assert "random key" in vote(client, lecture, {}, 0)["detail"]
        statuses = [vote(client, lecture, who, 0).get("status") for who in (GUEST, OTHER, GUEST)]
        assert statuses == [None, 422, None]
        assert show(client, lecture, question=QUESTION | {"choices": []})["status"] == 422
        assert show(client, lecture, scene=1)["status"] == 422
        assert vote(client, "/api/lectures/none", GUEST, 0)["status"] == 404


def test_phones_behind_one_address_all_wait_for_the_next_change(tmp_path: Path) -> None:
    with application(Config(tmp_path, limits=ServerLimits(waiting=1))) as client:
        lecture = asking(client)
        ballot = f"{lecture}/ballot?version=1"
        with ThreadPoolExecutor() as pool:
            phone = client.application.test_client
            waiting = [pool.submit(phone().get, ballot, headers=who) for who in (GUEST, OTHER)]
            while client.get(lecture).json["phones"] < 2:
                assert not any(future.done() for future in waiting)
            show(client, lecture, revealed=True)
            assert [future.result().json["poll"]["right"] for future in waiting] == [1, 1]


@pytest.mark.slow
def test_a_shared_lesson_has_one_address_and_is_computed_once(
    client: FlaskClient, monkeypatch: pytest.MonkeyPatch
) -> None:
    shared = client.post("/api/shared-lessons", json={"text": lesson()})
    monkeypatch.setattr(client.application.extensions["ringscope"].workers, "results", None)
    assert client.post("/api/shared-lessons", json={"text": lesson()}).json == shared.json
    assert client.get("/api/shared-lessons").json == [shared.json]
    assert client.get(shared.location).json["title"] == "Mine"
    edited = client.post("/api/lessons/edit", json={"name": shared.json["code"]})
    assert edited.json["text"] == lesson()
    client.delete(f"/api/shared-lessons/{shared.json['code']}")
    assert client.get(shared.location).status_code == 404


@pytest.mark.slow
def test_lesson_error_names_its_line_or_else_its_scene(client: FlaskClient) -> None:
    def edit(file: object) -> Any:
        return client.post("/api/lessons/edit", json={"name": "mine", "file": file}).json

    lines = lesson().splitlines()
    assert edit(f"{lesson()}\n[[steps]]\noops\n")["line"] == lesson().count("\n") + 3
    assert edit(lesson().replace("wait", "weight"))["line"] == lines.index("[[steps]]") + 1
    assert "line" not in edit('title = "Nothing else"')
    source = edit(lesson())["source"]
    source["steps"][0]["text"] = "{morning}"
    assert edit(source)["detail"].startswith("Scene 1: the placeholder {morning} is unknown")
    assert "line" not in edit(source)
