"""Show the live dashboard in a notebook, and drive its run from cells.

The run lives in a server process (see `serving`). A `Dashboard` sends it the same commands as the
page does.

`make release` tests JupyterLab in Chromium, directly and through jupyter-server-proxy 4.6.
Notebook, NbClassic and JupyterHub (in Chromium), and JupyterLab in Firefox, were tried but have no
automatic test. All tests used Linux and HTTP, with the browser on the kernel's machine.
"""

from __future__ import annotations

import os
from contextlib import suppress
from importlib import import_module
from numbers import Integral
from typing import Any, NoReturn
from uuid import uuid4

from ringscope.checking.course.subject import subject_of
from ringscope.notebook.iframe import live_iframe_html, mark_as_still
from ringscope.notebook.live_output import LiveOutput, name_still
from ringscope.notebook.progress import is_in_notebook
from ringscope.notebook.run import Run, ScenarioSource, load
from ringscope.notebook.serving.client import RefusedError
from ringscope.notebook.serving.process import ServerProcess, get_server
from ringscope.peers.python.loading.code import NodeCode
from ringscope.peers.python.loading.files import stored_text_of, write_source
from ringscope.simulation.scenario import Scenario, ScenarioError, parse_scenario
from ringscope.simulation.scenario.conf_syntax import with_final_newline, with_value
from ringscope.simulation.scenario.rules import NEWEST_RULES
from ringscope.support.intake.recognition import clean_name
from ringscope.support.tracebacks import brief

#: A finished run continues for this many ticks, like `EXTRA_BRANCH_TICKS` on the page.
_EXTRA_TICKS = 500


def serve(
    scenario: ScenarioSource | None = None,
    timeline: str = "",
    *,
    hub: str | None = None,
    port: int | None = None,
    public_url: str | None = None,
    paused: bool | None = None,
    height: int | None = None,
    **values: object,
) -> Dashboard:
    """Open the live dashboard in the notebook, to watch a run and inject faults.

    All calls share one server process on 127.0.0.1. The server and its runs end when this Python
    process ends, and a saved notebook then shows only the ring and the answer. After changing a
    node, call `serve` again. The dashboards in other cells keep their runs, and offer the new code.
    A call with a different `hub`, `port` or `public_url` stops the earlier server and starts a new
    one.

    Args:
        scenario: The scenario to run, in any form that `load` accepts, or a `Run`. With None, the
            dashboard shows the list of all scenarios.
        timeline: `AT` lines to add to the scenario.
        hub: The URL of the JupyterHub or the remote JupyterLab that the notebook runs on, such as
            `https://hub.example`. The package jupyter-server-proxy must be installed there.
        port: The port to listen on, for example to match a tunnel that you have set up. None keeps
            the port of the running server, or picks any free port.
        public_url: The URL at which your browser reaches `port` through another kind of proxy. It
            requires `port` and cannot be combined with `hub`.
        paused: If true, the run stays at its start until you step or resume it. Otherwise it plays
            when the dashboard appears on the screen or, in a script, at once.
        height: The height of the dashboard in pixels. None fits it to the browser's window.
        **values: Settings to change, as in `seed=7, peers=20`. `node=` runs your own code: a
            subclass of `Node`, a `.py` file or a C++ folder. If the node has a constant `PAUSED` or
            `HEIGHT`, the argument of that name changes the constant.

    Returns:
        An object that controls the run, and that the notebook displays as the dashboard.

    Raises:
        ValueError: If `port` or `height` cannot be used, or if the browser would not be able to
            reach the server with these arguments, as in Colab without `public_url`.
        ScenarioError: If the scenario or a setting is invalid.
        RuntimeError: If the server process fails to start.
    """
    options = {"paused": paused, "height": height}
    loaded = None if scenario is None else load(scenario, timeline, **values)
    if loaded and (constants := _pop_constants(options, loaded)):
        loaded = load(loaded, **constants)
    height = options.get("height")
    if height is not None:
        height = _check_positive("height", height)
    server = get_server(hub, port, public_url)
    # The server has the examples itself, and would call a copy the user's own file.
    if loaded and loaded.code and subject_of(loaded).kind == "user":
        _send_code(server, loaded.code, may_be_old=isinstance(scenario, Run))
    plays = not options.get("paused")
    waits = plays and is_in_notebook()
    run = _start_run(server, loaded, paused=waits or not plays) if loaded else None
    return Dashboard(_Cell(server, run, plays_when_seen=waits), height)


def _pop_constants(options: dict[str, Any], scenario: Scenario) -> dict[str, Any]:
    """Remove and return the options that name a constant of the node, as they did until 0.12."""
    names = [setting.field for setting in scenario.settings.values()]
    return {name: options.pop(name) for name in names if options.get(name) is not None}


def _check_positive(name: str, value: object) -> int:
    if not isinstance(value, Integral) or int(value) < 1:
        raise brief(ValueError(f"{name} must be a whole number of at least 1, found {value!r}"))
    return int(value)


def _send_code(server: ServerProcess, code: NodeCode, *, may_be_old: bool) -> None:
    """Give `code` to the server, which loads code only from files."""
    path = server.folder / f"{code.name}.py"
    if may_be_old and path.exists():  # The server must not take this for the current version.
        path = server.folder / "legacy" / f"{code.reference}.py"
    write_source(path, stored_text_of(code))
    if code._solution_path:
        # Behind a proxy, others may send requests, but only this user can write to the folder.
        link = server.folder / f"{code.reference}.folder"
        link.write_bytes(os.fsencode(code._solution_path))
    error = server.client.post(f"/notebook/nodes/{code.name}")["error"]
    if error and path.parent == server.folder:
        raise ScenarioError(error)


def _start_run(server: ServerProcess, scenario: Scenario, *, paused: bool) -> str:
    client = server.client
    text = with_final_newline(scenario.text)
    if scenario.code:
        text = with_value(text, "NODE", scenario.code.reference)
    if scenario.rules != NEWEST_RULES:
        text = with_value(text, "RULES", str(scenario.rules))
    name = clean_name(scenario.name)
    try:
        return str(client.post("/api/runs", text=text, name=name, paused=paused)["id"])
    except RefusedError as error:
        message = str(error)
        if error.kind == "busy":
            message += " To close a dashboard, clear the output of its cell."
        raise ScenarioError(message) from None


class _Cell:
    """The server's record of the run that a dashboard's page shows. See `serving.cells`."""

    def __init__(self, server: ServerProcess, run: str | None, *, plays_when_seen: bool) -> None:
        self.id = uuid4().hex
        self.first_run = run
        self.client = server.client
        self._root = server.url
        self._login = server.login
        self._path = f"/notebook/cells/{self.id}"
        self.client.post(self._path, run=run, plays_when_seen=plays_when_seen)
        self.output = LiveOutput(self.client, self.id)

    def url_of(self, run: str | None) -> str:
        path = f"/runs/{run}" if run else "/"
        return f"{self._root}{path}{self._login}"

    def find_run(self) -> str | None:
        run: str | None = self.client.get(self._path)["run"]
        return run

    def get_info(self) -> Any:
        return self.client.get(_path_of(self.find_run()))

    def send(self, command: str, **arguments: object) -> Any:
        """Send a REST command to the run on the page, and return the run's `RunInfo`."""
        cell = self.client.post(f"{self._path}/command", controls_playback=command != "actions")
        return self.client.post(f"{_path_of(cell['run'])}/{command}", **arguments)

    def send_or_continue(self, command: str, **arguments: object) -> None:
        """Like `send`, but continue in a branch if the run has finished, or an action needs one."""
        try:
            self.send(command, **arguments)
        except RefusedError as error:
            info = self.get_info()
            if error.kind == "needs-branch":
                self._move_to_branch(info, **arguments)
                if info["state"] == "running":
                    self.client.post(f"{_path_of(info['id'])}/pause")
                    self.send("resume")
                return
            if error.kind != "ended" or info["state"] != "finished":
                raise
            self.continue_run(info, **arguments)
            if command != "actions":  # The branch already has the actions.
                self.send(command)

    def continue_run(self, info: Any, **actions: object) -> Any:
        """Move to a paused branch that is longer than the finished run `info`.

        The finished run keeps its grade and its id, as it does on the page. Returns the branch's
        `RunInfo`.
        """
        return self._move_to_branch(info, ticks=info["tick"] + _EXTRA_TICKS, **actions)

    def _move_to_branch(self, info: Any, **arguments: object) -> Any:
        path = f"{_path_of(info['id'])}/branches"
        branch = self.client.post(path, tick=info["tick"], **arguments)
        self.client.post(f"{self._path}/run", run=branch["id"])
        return branch

    def advance(self, info: Any, tick: int) -> None:
        """Compute the paused run `info` up to `tick`. An interrupt leaves it paused earlier."""
        path = _path_of(info["id"])
        try:
            # The page ends a step early if it pauses the run to show the effect of a fault.
            while info["tick"] < tick and info["state"] != "broken":
                info = self.client.post(f"{path}/step", ticks=tick - info["tick"])
        except KeyboardInterrupt:
            self.client.post(f"{path}/pause")
            raise
        except RefusedError as error:
            if error.kind != "ended":  # The page may have skipped to the end meanwhile.
                raise
        if info["state"] == "broken":
            raise ScenarioError(f"the run stopped at tick {info['tick']}: {info['error']}")


def _path_of(run: str | None) -> str:
    if run is None:
        raise ScenarioError(
            "this dashboard has no run yet; choose a scenario on its page, or pass one to rs.serve"
        )
    return f"/api/runs/{run}"


class Dashboard:
    """The result of `serve`: a live run, which a notebook displays as the dashboard.

    All members refer to the run that the cell's page shows. If you create a branch or load another
    scenario there, they follow. They raise `ScenarioError` if the run cannot do what you ask, and
    `ConnectionError` if the server has stopped.

    As on the page, `inject`, `step` and `resume` continue a finished run, in a longer branch.
    """

    def __init__(self, cell: _Cell, height: int | None) -> None:
        self._cell = cell
        self._height = height
        self._url = cell.url_of(cell.first_run)
        self._last_run: Run | None = None

    def __repr__(self) -> str:
        """Return a sentence with the dashboard's URL."""
        return f"Ringscope is at {self.url}"

    def __getattr__(self, name: str) -> NoReturn:
        advice = f"; use live.run.{name}" if hasattr(Run, name) else ""
        raise brief(AttributeError(f"a live dashboard has no attribute {name}{advice}"))

    def _repr_html_(self) -> str:
        name = name_still()
        still = mark_as_still(self._cell.output.get_still()["text/html"], name)
        return still + live_iframe_html(self.url, self._cell.id, self._height, name)

    def _ipython_display_(self) -> None:
        """Display the same as `_repr_html_`, but with a still that follows the run."""
        bundle = {"text/plain": repr(self)}
        if is_in_notebook():
            name = self._cell.output.display()
            bundle["text/html"] = live_iframe_html(self.url, self._cell.id, self._height, name)
        else:
            bundle["text/html"] = self._repr_html_()
        import_module("IPython.display").display(bundle, raw=True)

    @property
    def url(self) -> str:
        """The address of the run's page."""
        with suppress(ConnectionError, RefusedError):
            run = self._cell.find_run()
            if run != self._cell.first_run:
                return self._cell.url_of(run)
        return self._url

    @url.setter
    def url(self, url: str) -> None:
        self._url = url

    @property
    def tick(self) -> int:
        """The number of ticks that have run. `inject` adds its actions at this tick."""
        return int(self._cell.get_info()["tick"])

    @property
    def run(self) -> Run:
        """The whole run as a `Run`, with all actions from cells and from the page.

        If the live run has not finished, this is how it will end without further actions. The
        result does not change afterwards, and it needs no server.
        """
        info = self._cell.get_info()
        if info["origin"] == "log":
            raise ScenarioError(
                "the page shows the replay of a log, which cannot be simulated; open a run there"
            )
        scenario = parse_scenario(info["conf"], info["name"])
        last = self._last_run
        # A `Run` caches its results, so we keep it for as long as nothing changes.
        if not last or (last.scenario.name, last.scenario.text) != (scenario.name, scenario.text):
            last = self._last_run = Run(scenario)
        return last

    def pause(self) -> None:
        """Stop playing the run."""
        self._cell.send("pause")

    def resume(self) -> None:
        """Let the run play in the background, and return at once."""
        self._cell.send_or_continue("resume")

    def step(self, ticks: int = 1) -> None:
        """Advance the run, and leave it paused.

        Args:
            ticks: The number of ticks to compute. The run stops earlier if it reaches its end.
        """
        ticks = _check_positive("ticks", ticks)
        info = self._cell.send("pause")
        if info["state"] == "finished":
            info = self._cell.continue_run(info)
        self._cell.advance(info, min(info["tick"] + ticks, info["ticks"]))

    def finish(self) -> None:
        """Compute the rest of the run as fast as possible."""
        info = self._cell.send("pause")
        self._cell.advance(info, info["ticks"])

    def inject(self, *actions: str) -> None:
        """Add faults or client operations to the next tick of the run.

        A paused run stays paused, and its page shows the actions as planned.

        Args:
            *actions: Lines of a timeline without `AT` and the tick, such as `"FAIL 3"`. If any of
                them is invalid, none is added.
        """
        if not all(isinstance(action, str) for action in actions) or not "".join(actions).strip():
            raise brief(TypeError('pass each action as a string, as in inject("FAIL 3")'))
        lines = [line for action in actions for line in action.split("\n") if line.strip()]
        self._cell.send_or_continue("actions", line=lines)
