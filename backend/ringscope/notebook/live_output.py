"""Keep the still of a live run up to date in the outputs of a notebook.

Replacing an output would reload its dashboard. So the still is an output of its own, which the
dashboard's frame hides while it is connected. The still is renewed after each cell. The user can
also play the run on the page and then save the notebook, so a thread renews it between cells.
"""

from collections.abc import Callable
from contextlib import suppress
from importlib import import_module
from threading import Lock, Thread
from time import sleep
from typing import Any
from uuid import uuid4

from ringscope.notebook.iframe import mark_as_still
from ringscope.notebook.serving.client import Client, RefusedError
from ringscope.notebook.still import Still

#: The time between two checks for changes that the user has made on a page.
_POLL_SECONDS = 1.0
#: While a run plays, its still is renewed after this many ticks. A renewal takes the server's time,
#: and marks the notebook as changed.
_PLAYING_TICKS = 100


class LiveOutput:
    """The outputs that show the still of one cell's run (see `serving.cells`).

    Attributes:
        cell: The id of the cell on the server.
    """

    def __init__(self, client: Client, cell: str) -> None:
        self.client = client
        self.cell = cell
        self._path = f"/notebook/cells/{cell}"
        self._still: Still = {"text/plain": "", "text/html": ""}
        self._progress: Any = None  # What the server said about the run in `_still`.
        self._handles: dict[str, Any] = {}  # IPython's handle of each output, by its name.
        self._lock = Lock()

    def __reduce__(self) -> tuple[Callable[..., "LiveOutput"], tuple[Client, str]]:
        return LiveOutput, (self.client, self.cell)

    def get_still(self) -> Still:
        """Return the current still, or the last known one if the server has stopped."""
        self.renew()
        return self._still

    def display(self) -> str:
        """Add the still to the outputs of the running cell, and return the name of that output."""
        name = name_still()
        self.renew()
        with self._lock:
            display = import_module("IPython.display").display
            self._handles[name] = display(self._bundle(name), raw=True, display_id=True)
        _watcher.add(self)
        return name

    def renew(self, *, is_urgent: bool = True) -> bool:
        """Update the outputs if the run has changed. Return whether its server still exists."""
        with self._lock:
            try:
                progress = self.client.get(f"{self._path}/progress")
            except ConnectionError, RefusedError:
                return False
            if progress != self._progress and (is_urgent or self._is_due(progress)):
                self._fetch_still(progress)
        return True

    def _is_due(self, progress: Any) -> bool:
        if self._progress is None or not progress["is_playing"]:
            return True
        return bool(abs(progress["tick"] - self._progress["tick"]) >= _PLAYING_TICKS)

    def _fetch_still(self, progress: Any) -> None:
        try:
            self._still = self.client.get(f"{self._path}/still")
        except ConnectionError, RefusedError:
            return  # The earlier still names its tick, so it remains true.
        finally:
            self._progress = progress
        for name, handle in self._handles.items():
            handle.update(self._bundle(name), raw=True)

    def _bundle(self, name: str) -> Still:
        return self._still | {"text/html": mark_as_still(self._still["text/html"], name)}


def name_still() -> str:
    """Return a name for a still that no other output of the notebook has."""
    return f"ringscope-still-{uuid4().hex[:12]}"


class _Watcher:
    """Renews all displayed stills of this kernel."""

    def __init__(self) -> None:
        self._outputs: list[LiveOutput] = []
        self._has_started = False
        self._is_cell_running = True

    def add(self, output: LiveOutput) -> None:
        if output not in self._outputs:
            self._outputs.append(output)
        if self._has_started:
            return
        self._has_started = True
        events = import_module("IPython").get_ipython().events
        events.register("pre_run_cell", self._before_cell)
        events.register("post_run_cell", self._after_cell)
        Thread(target=self._poll, name="ringscope-stills", daemon=True).start()

    def _before_cell(self, _info: object) -> None:
        self._is_cell_running = True

    def _after_cell(self, _result: object) -> None:
        self._is_cell_running = False
        self._outputs = [output for output in self._outputs if output.renew()]

    def _poll(self) -> None:
        while True:
            sleep(_POLL_SECONDS)
            if not self._is_cell_running:
                self._renew_shown(list(self._outputs))

    def _renew_shown(self, outputs: list[LiveOutput]) -> None:
        # Each new run of a notebook's cell leaves an old output behind. Those have no page.
        for client in {output.client for output in outputs}:
            with suppress(ConnectionError, RefusedError):
                shown = client.get("/notebook/shown-cells")
                for output in outputs:
                    if output.cell in shown:
                        output.renew(is_urgent=False)


_watcher = _Watcher()
