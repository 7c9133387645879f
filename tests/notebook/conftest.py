"""Fakes of a notebook's server and of IPython, so that quick tests can use `rs.serve`.

`test_live.py` checks the same behaviour with the real server.
"""

import json
import sys
from dataclasses import asdict, dataclass, field
from types import SimpleNamespace

import pytest

from ringscope.notebook import dashboard, live_output
from ringscope.notebook.serving.client import Client, RefusedError


@dataclass
class FakeRun:
    """A run that only counts its ticks. Its fields are those of `RunInfo`."""

    id: str
    name: str
    conf: str
    state: str
    tick: int = 0
    ticks: int = 40
    actions: list[str] = field(default_factory=list)
    parent: str | None = None
    origin: str = "scenario"
    error: str | None = None

    def add_actions(self, lines):
        self.actions += [f"AT {self.tick} {line}" for line in lines]


class FakeServer:
    """Acts as the `ServerProcess`, and answers the requests of every `Client`.

    Attributes:
        failures: The exception to raise for the next request whose path ends with the given word.
        longest_step: A step ends after this many ticks, as it does when the page pauses the run.
        breaks_at: The tick at which the code of the peers fails.
        shown_cells: The cells to which a page is connected.
    """

    port = 5000
    url = "http://server.example"
    login = ""
    client = Client(port)

    def __init__(self, folder):
        self.folder = folder
        self.runs = {}
        self.cells = {}
        self.requests = []
        self.failures = {}
        self.longest_step = 10_000
        self.breaks_at = None
        self.node_error = None
        self.shown_cells = []
        self.is_running = True

    @property
    def cell_id(self):
        """The id of the newest cell."""
        return list(self.cells)[-1]

    @property
    def cell(self):
        return self.cells[self.cell_id]

    @property
    def run(self):
        """The run that the page of the newest cell shows."""
        return self.runs[self.cell.run]

    def add_run(self, name, text, *, paused=True):
        run = FakeRun(f"r{len(self.runs) + 1}", name, text, "paused" if paused else "running")
        self.runs[run.id] = run
        return run

    def refuse(self, word, kind, detail="Refused."):
        self.failures[word] = refusal(kind, detail)

    def answer(self, method, path, body):
        if not self.is_running:
            raise ConnectionError("the server has stopped")
        words = path.split("/")[1:]
        self.requests.append(words[-1])
        assert len(self.requests) < 100, "the dashboard repeats a request for ever"
        if words[-1] in self.failures:
            raise self.failures.pop(words[-1])
        arguments = json.loads(body or "{}")
        match method, *words:
            case "POST", "api", "runs":
                return asdict(self.add_run(**arguments))
            case "GET", "api", "runs", run:
                return asdict(self.runs[run])
            case "POST", "api", "runs", run, "branches":
                return asdict(self._branch(self.runs[run], **arguments))
            case "POST", "api", "runs", run, command:
                self._apply(self.runs[run], command, **arguments)
                return asdict(self.runs[run])
            case "POST", "notebook", "nodes", _:
                return {"error": self.node_error}
            case "GET", "notebook", "shown-cells":
                return self.shown_cells
            case "POST", "notebook", "cells", cell:
                self.cells[cell] = SimpleNamespace(**arguments)
                return {}
            case _, "notebook", "cells", cell, *topic:
                return self._answer_for_cell(self.cells[cell], [method, *topic], arguments)
        raise AssertionError(f"the server has no route {method} {path}")

    def _answer_for_cell(self, cell, route, arguments):
        run = self.runs.get(cell.run)
        match route:
            case "GET", "progress":
                return {"run": run.id, "tick": run.tick, "is_playing": run.state == "running"}
            case "GET", "still":
                return {"text/plain": f"tick {run.tick}", "text/html": f"<p>tick {run.tick}</p>"}
            case "POST", "command":
                if arguments["controls_playback"]:
                    cell.plays_when_seen = False
            case "POST", "run":
                cell.run = arguments["run"]
            case _:
                assert route == ["GET"]
        return {"run": cell.run}

    def _branch(self, parent, tick, ticks, line=()):
        branch = self.add_run(parent.name, parent.conf)
        branch.parent = parent.id
        branch.tick = tick
        branch.ticks = ticks
        branch.add_actions(line)
        return branch

    def _apply(self, run, command, ticks=None, line=None):
        if run.state in ("finished", "broken"):
            if command != "pause":
                raise refusal("ended", "The run has ended.")
        elif command == "step":
            assert 1 <= ticks <= run.ticks - run.tick
            run.tick += min(ticks, self.longest_step)
            if self.breaks_at is not None and run.tick >= self.breaks_at:
                run.tick = self.breaks_at
                run.state = "broken"
                run.error = "division by zero"
            elif run.tick == run.ticks:
                run.state = "finished"
        elif command == "actions":
            run.add_actions(line)
        else:
            run.state = {"pause": "paused", "resume": "running"}[command]


def refusal(kind, detail):
    error = RefusedError(detail)
    error.kind = kind
    return error


@pytest.fixture
def fake_server(monkeypatch, tmp_path):
    server = FakeServer(tmp_path)

    def get_server(hub, port, public_url):
        server.address = {"hub": hub, "port": port, "public_url": public_url}
        return server

    monkeypatch.setattr(dashboard, "get_server", get_server)
    monkeypatch.setattr(Client, "_request", lambda _, *request: server.answer(*request))
    return server


class FakeKernel:
    """Acts as IPython.

    Attributes:
        outputs: The current content of each output, by MIME type.
        hooks: The registered functions, as (event, function) pairs.
        threads: The functions that would run in the background.
    """

    def __init__(self):
        self.outputs = []
        self.hooks = []
        self.threads = []
        self.events = SimpleNamespace(register=lambda *hook: self.hooks.append(hook))

    def get_ipython(self):
        return self

    def display(self, bundle, *, raw, display_id=False):
        assert raw
        output = dict(bundle)
        self.outputs.append(output)

        def update(bundle, *, raw):
            assert raw
            output.update(bundle)

        return SimpleNamespace(update=update) if display_id else None

    def trigger(self, event):
        dict(self.hooks)[event](None)

    def new_thread(self, *, target, name, daemon):
        assert daemon, "the thread must not keep the kernel alive"
        return SimpleNamespace(start=lambda: self.threads.append(target))


@pytest.fixture
def fake_kernel(monkeypatch):
    kernel = FakeKernel()
    monkeypatch.setitem(sys.modules, "IPython", kernel)
    monkeypatch.setitem(sys.modules, "IPython.display", kernel)
    monkeypatch.setattr(dashboard, "is_in_notebook", lambda: True)
    monkeypatch.setattr(live_output, "Thread", kernel.new_thread)
    monkeypatch.setattr(live_output, "_watcher", live_output._Watcher())
    return kernel
