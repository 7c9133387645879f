"""The server keeps a notebook's dashboard and the pages in its cell on the same run."""

from pathlib import Path
from types import SimpleNamespace
from unittest.mock import Mock

import msgspec
import pytest
from flask import Flask, request
from flask_socketio import SocketIO

from ringscope.notebook.serving import cells
from ringscope.server.problems import ProblemError, conflict
from ringscope.server.web.auth import IS_STAFF

CELL = "/notebook/cells/c1"


class Notebook:
    """The routes and events of `Cells`, with mocks for the rest of the server."""

    def __init__(self):
        self.services = Mock()
        self._pages = []
        self._app = Flask(__name__)
        self._app.testing = True
        self._app.before_request(lambda: request.environ.update({IS_STAFF: True}))
        self._socketio = SocketIO(self._app, async_mode="threading")
        cells.Cells(self.services, self._socketio).register(self._app)

    def get(self, path):
        return self._app.test_client().get(path).json

    def post(self, path, **body):
        return self._app.test_client().post(path, json=body).json

    def open_page(self):
        page = self._socketio.test_client(self._app, namespace="/cell")
        assert send(page, "join", "c1") == self.get(CELL)
        self._pages.append(page)
        return page

    def reset(self):
        self.services.reset_mock(return_value=True, side_effect=True)
        while self._pages:
            self._pages.pop().disconnect("/cell")


def send(page, event, *arguments):
    return page.emit(event, *arguments, namespace="/cell", callback=True)


def events_of(page):
    return [(event["name"], *event["args"]) for event in page.get_received("/cell")]


@pytest.fixture(scope="module")
def notebook():
    """The tests share it, because registering the routes takes longer than a test."""
    return Notebook()


@pytest.fixture(autouse=True)
def new_cell(notebook):
    notebook.reset()
    assert notebook.post(CELL, run="r1", plays_when_seen=True) == {"run": "r1"}


def test_a_cell_of_an_earlier_server_is_unknown(notebook):
    page = notebook.open_page()
    assert not send(page, "join", "old")
    send(page, "opened", "old", "r2")
    send(page, "seen", "old")
    with pytest.raises(ProblemError, match="earlier server"):
        notebook.post("/notebook/cells/old/run", run="r2")


def test_a_run_that_a_page_opens_is_shown_by_the_other_pages_of_the_cell(notebook):
    page = notebook.open_page()
    other = notebook.open_page()
    send(page, "opened", "c1", "r2")
    send(page, "opened", "c1", "r2")
    assert notebook.get(CELL) == {"run": "r2"}
    assert (events_of(page), events_of(other)) == ([], [("opened", "r2")])


def test_the_pages_follow_the_commands_and_the_branches_of_the_kernel(notebook):
    page = notebook.open_page()
    assert notebook.post(f"{CELL}/command", controls_playback=True) == {"run": "r1"}
    assert notebook.post(f"{CELL}/run", run="r2") == {"run": "r2"}
    assert [event[0] for event in events_of(page)] == ["commanded", "opened"]


@pytest.mark.parametrize(
    ("before", "resumes"),
    [
        (lambda notebook, page: send(page, "opened", "c1", "r1"), 1),
        (lambda notebook, page: notebook.post(f"{CELL}/command", controls_playback=False), 1),
        (lambda notebook, page: notebook.post(f"{CELL}/command", controls_playback=True), 0),
        (lambda notebook, page: notebook.post(f"{CELL}/run", run="r2"), 0),
        (lambda notebook, page: send(page, "opened", "c1", "r2"), 0),
        (lambda notebook, page: notebook.post(CELL, run=None, plays_when_seen=True), 0),
    ],
    ids=["same run", "inject", "step", "continued", "other run", "no run"],
)
def test_a_run_plays_once_when_seen_unless_the_user_has_taken_control(notebook, before, resumes):
    resume = notebook.services.runs.resume
    resume.side_effect = conflict("the run has ended", "ended")  # This must be ignored.
    page = notebook.open_page()
    before(notebook, page)
    send(page, "seen", "c1")
    send(page, "seen", "c1")
    assert resume.call_count == resumes


def test_only_a_cell_with_a_page_is_shown(notebook):
    assert notebook.get("/notebook/shown-cells") == []
    notebook.post("/notebook/cells/c2", run="r2", plays_when_seen=False)
    notebook.open_page()
    assert notebook.get("/notebook/shown-cells") == ["c1"]


@pytest.mark.parametrize(("state", "is_playing"), [("running", True), ("finished", False)])
def test_the_progress_has_the_run_its_tick_and_whether_it_plays(notebook, state, is_playing):
    notebook.services.runs.info.return_value = SimpleNamespace(tick=7, state=state)
    assert notebook.get(f"{CELL}/progress") == {"run": "r1", "tick": 7, "is_playing": is_playing}


def test_a_cell_without_a_run_has_an_empty_still(notebook):
    notebook.post(CELL, run=None, plays_when_seen=False)
    assert notebook.get(f"{CELL}/progress") == {"run": None, "tick": 0, "is_playing": False}
    assert notebook.get(f"{CELL}/still") == {"text/plain": "", "text/html": ""}


@pytest.mark.parametrize(
    ("verdict", "tolerance"), [(None, "so far"), (SimpleNamespace(tolerance="final"), "final")]
)
def test_the_still_has_the_answer_for_the_tick_of_its_picture(
    notebook, monkeypatch, verdict, tolerance
):
    monkeypatch.setattr(cells, "Snapshot", msgspec.defstruct("Snapshot", ["tick"]))
    monkeypatch.setattr(cells, "draw_still", Mock(return_value={"text/plain": "drawn"}))
    run = notebook.services.runs.get_viewable.return_value
    run.snapshot.return_value = b'{"tick": 7}'
    run.grade.return_value = SimpleNamespace(verdict=verdict, tolerance="so far")
    assert notebook.get(f"{CELL}/still") == {"text/plain": "drawn"}
    run.grade.assert_called_once_with(7)
    assert cells.draw_still.call_args.args[-2:] == (verdict, tolerance)


def test_loading_a_node_waits_for_its_file_and_links_its_folder(notebook, tmp_path):
    files = notebook.services.files
    files.folder = tmp_path / "nodes"
    files.is_loading.side_effect = [True, False, False, False]
    files.all.return_value.files = [
        SimpleNamespace(file="wrong.py", node=None, error="syntax error"),
        SimpleNamespace(file="mp2.py", node="mp2@1", error=None),
    ]
    (tmp_path / "mp2@1.folder").write_text("solution")
    assert notebook.post("/notebook/nodes/wrong") == {"error": "syntax error"}
    assert (notebook.services.runtime.sleep.call_count, files.refresh.call_count) == (1, 1)
    assert notebook.post("/notebook/nodes/mp2") == {"error": None}
    assert notebook.post("/notebook/nodes/absent") == {"error": None}
    files.link_folder.assert_called_once_with("mp2@1", Path("solution"))
