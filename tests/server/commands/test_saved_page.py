"""A run as one HTML file, over REST."""

from concurrent.futures import ThreadPoolExecutor
from functools import partial
from pathlib import Path
from unittest.mock import Mock

import msgspec
import pytest
from flask.testing import FlaskClient
from tests.server.conftest import application
from tests.waiting import wait_until

from ringscope.analysis.runs.engine import RunGrade
from ringscope.analysis.runs.saved_page import SavedRun, saved_page
from ringscope.server.commands import past
from ringscope.server.runs import explanations
from ringscope.server.runs.manager import RunManager
from ringscope.server.web.factory import Config
from ringscope.support.system.files import holding_lock


def start(client: FlaskClient, text: str) -> str:
    """The address of the page of a run at tick 25."""
    run = client.post("/api/runs", json={"text": text, "paused": True, "tick": 25}).json
    assert run is not None
    return f"/api/runs/{run['id']}/run.html"


@pytest.mark.slow
def test_saved_page_is_sent_as_an_html_attachment(
    client: FlaskClient, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    (tmp_path / "offline").mkdir()
    (tmp_path / "offline" / "page.js").write_text("start();")
    (tmp_path / "offline" / "page.css").write_text("")
    monkeypatch.setattr(explanations, "saved_page", partial(saved_page, static=tmp_path))
    answer = client.get(start(client, "MAX_NNB: 3\nTICKS: 30\n"))
    assert answer.headers["Content-Disposition"] == "attachment"
    assert answer.headers["Content-Type"] == "text/html; charset=utf-8"
    assert answer.text.startswith("<!doctype html>")
    assert "start();" in answer.text


@pytest.mark.slow
def test_saved_page_is_refused_for_a_run_with_too_many_peers(client: FlaskClient) -> None:
    answer = client.get(start(client, "MAX_NNB: 65\nTICKS: 60\n"))
    assert answer.status_code == 422
    assert "The limit is 64 peers" in answer.json["detail"]  # type: ignore[index]


@pytest.mark.slow
def test_saving_a_page_without_a_built_frontend_gives_a_hint(
    client: FlaskClient, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(explanations, "saved_page", partial(saved_page, static=tmp_path))
    answer = client.get(start(client, "MAX_NNB: 3\nTICKS: 30\n"))
    assert answer.status_code == 409
    assert "build it with `make setup`" in answer.json["detail"]  # type: ignore[index]


@pytest.mark.slow
@pytest.mark.parametrize(
    ("text", "query", "saved"),
    [
        ("MAX_NNB: 3\nTICKS: 50\n", "", "50 finished 1"),
        ("MAX_NNB: 3\nTICKS: 50\n", "?to=20", "20 paused 0"),
        ("MAX_NNB: 20\nTICKS: 5001\n", "", "25 paused 0"),
    ],
)
def test_saved_page_contains_the_whole_run_unless_the_run_is_too_long(
    client: FlaskClient, monkeypatch: pytest.MonkeyPatch, text: str, query: str, saved: str
) -> None:
    def summary(run: SavedRun, *, with_code: bool) -> str:
        return f"{len(run.pictures) - 1} {run.info.state} {len(run.history.operations)}"

    monkeypatch.setattr(explanations, "saved_page", summary)
    assert client.get(start(client, f"{text}AT 40 CREATE tea hot\n") + query).text == saved


@pytest.mark.slow
def test_saving_a_page_waits_while_make_builds_its_script(client, tmp_path, monkeypatch) -> None:
    (folder := tmp_path / "offline").mkdir()
    monkeypatch.setattr("ringscope.analysis.runs.saved_page.STATIC_DIR", tmp_path)
    monkeypatch.setattr(explanations, "saved_page", partial(saved_page, static=tmp_path))
    is_building = Mock(wraps=past.is_saved_page_building)
    monkeypatch.setattr(past, "is_saved_page_building", is_building)
    with ThreadPoolExecutor() as pool, holding_lock(folder, ""):
        assert client.get("/api/health").json["is_building_saved_page"]
        answer = pool.submit(client.get, start(client, "MAX_NNB: 3\nTICKS: 30\n"))
        wait_until(lambda: is_building.call_count > 1, "the request waits")
        for name in "page.js", "page.css":
            (folder / name).write_text("")
    assert answer.result().status_code == 200


@pytest.mark.slow
def test_saved_page_has_the_result_that_an_earlier_release_gave(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    config = Config(tmp_path, static=tmp_path / "static")
    with application(config) as client:
        body = {"text": "MAX_NNB: 4\nTICKS: 160\nAT 30 PAUSE 3 UNTIL 70\n", "tick": 160}
        run = client.post("/api/runs", json=body).get_json()["id"]
        grade = client.get(f"/api/runs/{run}/grade").get_json()
    assert grade["verdict"]["outcome"] == "passed"
    grade["verdict"].update(outcome="failed", cause=None)
    given = msgspec.convert(grade, RunGrade)
    monkeypatch.setattr(RunManager, "_find_given_grade", lambda self, run: given)
    monkeypatch.setattr(
        explanations, "saved_page", lambda run, with_code: run.grades[-1].verdict.outcome
    )
    with application(config) as client:
        assert client.get(f"/api/runs/{run}/run.html").text == "failed"
