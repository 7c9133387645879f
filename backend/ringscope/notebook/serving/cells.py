"""Keep a notebook's `Dashboard` object and its page on the same run.

Both sides drive a run with the usual commands. But the page can open another run, such as a branch,
and the kernel cannot see that. So the server keeps a *cell* for each call of `rs.serve`:

- The page joins its cell in the Socket.IO namespace `/cell`, and reports each run that it opens.
- The kernel reads the cell's run over HTTP before each command.
- The kernel fetches a still of that run, which a saved notebook shows in place of the page.

Only a notebook's server has these routes and events. They are not part of the public API. The
page's side is frontend/src/run/notebookCell.svelte.ts.
"""

import os
from contextlib import suppress
from dataclasses import dataclass
from pathlib import Path

import msgspec
from flask import Blueprint, Flask, request
from flask_socketio import SocketIO, join_room

from ringscope.notebook.still import Still, draw_still
from ringscope.server.problems import ProblemError, not_found, unauthorized
from ringscope.server.services import Services
from ringscope.server.web.auth import IS_STAFF
from ringscope.simulation.snapshot import Snapshot

_NAMESPACE = "/cell"
_POLL_SECONDS = 0.05

Answer = dict[str, str | None]


@dataclass
class _Cell:
    """The state that a `Dashboard` shares with its pages.

    Attributes:
        run: The id of the run that a page opened last, or None before the first run.
        plays_when_seen: Whether the run waits at its start until a page is on the screen.
    """

    run: str | None
    plays_when_seen: bool


def _check_kernel() -> None:
    if not request.environ[IS_STAFF]:
        raise unauthorized("only the notebook that has started this server may send this request")


class Cells:
    """The cells of one kernel, with the routes and events that read and change them."""

    def __init__(self, server: Services, socketio: SocketIO) -> None:
        self._server = server
        self._socketio = socketio
        self._cells: dict[str, _Cell] = {}

    def register(self, app: Flask) -> None:
        """Add the routes for the kernel and the events for the pages."""
        routes = Blueprint("notebook", __name__, url_prefix="/notebook")
        routes.before_request(_check_kernel)
        routes.post("/nodes/<name>")(self._load_node)
        routes.post("/cells/<cell>")(self._create)
        routes.get("/cells/<cell>")(self._read)
        routes.post("/cells/<cell>/command")(self._prepare_command)
        routes.post("/cells/<cell>/run")(self._switch_run)
        routes.get("/cells/<cell>/progress")(self._read_progress)
        routes.get("/cells/<cell>/still")(self._draw_still)
        routes.get("/shown-cells")(self._list_shown)
        app.register_blueprint(routes)
        for event, handler in ("join", self._join), ("opened", self._open), ("seen", self._play):
            self._socketio.on_event(event, handler, _NAMESPACE)

    # --- the kernel -------------------------------------------------------------------------------

    def _load_node(self, name: str) -> Answer:
        """Wait until the file that the kernel has written is loaded, and return its error."""
        files = self._server.files
        while files.is_loading(name):  # The server's file watcher may have found it first.
            self._server.runtime.sleep(_POLL_SECONDS)
        files.refresh()
        for file in files.all().files:
            if file.file == f"{name}.py":
                self._link_folder(file.node)
                return {"error": file.error}
        return {"error": None}

    def _link_folder(self, node: str | None) -> None:
        """Let the server confirm a C++ solution in the folder that the kernel has named."""
        files = self._server.files
        # The kernel writes next to the nodes, and `files.folder` is inside that folder.
        link = files.folder.parent / f"{node}.folder"
        if node and link.is_file():
            files.link_folder(node, Path(os.fsdecode(link.read_bytes())))

    def _create(self, cell: str) -> Answer:
        self._cells[cell] = _Cell(**request.get_json())
        return self._read(cell)

    def _read(self, cell: str) -> Answer:
        if cell not in self._cells:
            raise not_found(
                "this dashboard belongs to an earlier server; call rs.serve again", "unknown-run"
            )
        return {"run": self._cells[cell].run}

    def _prepare_command(self, cell: str) -> Answer:
        """Return the cell's run, and move its pages to the newest tick, where commands apply."""
        answer = self._read(cell)
        if request.get_json()["controls_playback"]:
            self._cells[cell].plays_when_seen = False
        self._socketio.emit("commanded", to=cell, namespace=_NAMESPACE)
        return answer

    def _switch_run(self, cell: str) -> Answer:
        """Move the cell and its pages to another run."""
        self._read(cell)
        run = request.get_json()["run"]
        self._cells[cell] = _Cell(run, plays_when_seen=False)
        self._socketio.emit("opened", run, to=cell, namespace=_NAMESPACE)
        return self._read(cell)

    def _list_shown(self) -> list[str]:
        """Return the cells to which a page is connected."""
        rooms = self._socketio.server.manager.rooms.get(_NAMESPACE, {})
        return [cell for cell in self._cells if rooms.get(cell)]

    def _read_progress(self, cell: str) -> dict[str, object]:
        """Return values that change whenever the still does. This restores no closed run."""
        if (run := self._read(cell)["run"]) is None:
            return {"run": None, "tick": 0, "is_playing": False}
        info = self._server.runs.info(run)
        return {"run": run, "tick": info.tick, "is_playing": info.state == "running"}

    def _draw_still(self, cell: str) -> Still:
        if (run := self._read(cell)["run"]) is None:
            return {"text/plain": "", "text/html": ""}
        viewed = self._server.runs.get_viewable(run)
        snapshot = msgspec.json.decode(viewed.snapshot(), type=Snapshot)
        # A playing run moves on meanwhile, but the answer must be about the tick of the picture.
        grade = viewed.grade(snapshot.tick)
        tolerance = grade.tolerance if grade.verdict is None else grade.verdict.tolerance
        return draw_still(viewed.info().name, snapshot, viewed.history, grade.verdict, tolerance)

    # --- the pages --------------------------------------------------------------------------------

    def _join(self, cell: str) -> Answer | None:
        """Return None to the saved output of an earlier kernel, which used the same port."""
        if cell not in self._cells:
            return None
        join_room(cell)
        return self._read(cell)

    def _open(self, cell: str, run: str) -> None:
        if cell in self._cells and self._cells[cell].run != run:
            self._cells[cell] = _Cell(run, plays_when_seen=False)
            # A notebook may display the same object in several cells.
            self._socketio.emit("opened", run, to=cell, namespace=_NAMESPACE, include_self=False)

    def _play(self, cell: str) -> None:
        found = self._cells.get(cell)
        if found and found.run and found.plays_when_seen:
            found.plays_when_seen = False
            with suppress(ProblemError):  # Another client may have finished or deleted the run.
                self._server.runs.resume(self._server.runs.find(found.run))
