"""Run the server in a web worker, with messages from the page instead of network connections.

`frontend/src/site/messages.ts` lists the messages.
"""

import logging
import time
from collections import Counter
from collections.abc import Iterable
from contextlib import closing
from io import BytesIO
from pathlib import Path
from typing import Any

import bridge
import msgspec
from flask import Flask
from pyodide.ffi import to_js
from werkzeug.test import create_environ

from ringscope.server.access import Caller
from ringscope.server.commands.table import EVENTS, Command, execute
from ringscope.server.limits import ServerLimits
from ringscope.server.problems import INTERNAL_ERROR, ProblemError
from ringscope.server.runtime import Runtime
from ringscope.server.services import create_services
from ringscope.server.static_site.browser import commands
from ringscope.server.static_site.browser.journal import restore_database
from ringscope.server.static_site.browser.threads import sleep, spawn
from ringscope.server.static_site.browser.workers import InlineWorkerPool, yield_between_ticks
from ringscope.server.web.auth import IS_CONNECTED, IS_STAFF, IS_TRUSTED, AuthMiddleware
from ringscope.server.web.clients import RateLimiter
from ringscope.server.web.payload import parse_payload
from ringscope.server.web.rest import serve_rest

_log = logging.getLogger(__name__)

#: These limits differ from a server's, because the whole database is loaded into memory at each
#: visit, and Python is slower in a browser.
_LIMITS = ServerLimits(
    peers=1000,
    stored_runs=200,
    run_bytes=64_000_000,
    log_capacity=64_000_000,
    class_capacity=128_000_000,
    check_seconds=300.0,
)
_EVENTS = EVENTS | {
    function.__name__: Command(function, "anyone")
    for function in (commands.save_node, commands.read_node, commands.open_demo)
}


class BrowserEngine:
    """The server's services, running in a web worker in the browser.

    The worker calls one method for each message from the page, each in its own green thread.

    Args:
        copy: The content of the database file, as saved by an earlier visit.
        journal: The database transactions that were made after `copy` was saved.
    """

    def __init__(self, copy: Any, journal: Iterable[Any]) -> None:
        self._connected: set[str] = set()  # The ids of open sockets and of requests in progress.
        self._unread: Counter[str] = Counter()
        folder = Path.cwd()
        changes = (entry.to_bytes() for entry in journal)
        restore_database(folder / "ringscope.sqlite", copy.to_bytes(), changes)
        yield_between_ticks()
        runtime = Runtime(time.monotonic, sleep, spawn)
        self._server = create_services(folder, _LIMITS, runtime, self, pool=InlineWorkerPool)
        self._app = Flask(__name__, static_folder=None)
        self._app.config["MAX_CONTENT_LENGTH"] = _LIMITS.upload
        serve_rest(self._app, self._server, AuthMiddleware(), RateLimiter(_LIMITS, runtime))
        self._restore_nodes()
        database = self._server.storage.database
        database.on_commit = lambda made: _post("changed", body=msgspec.msgpack.encode(made))
        spawn(self._server.run_maintenance)
        database.rows("PRAGMA wal_checkpoint")
        _post("ready", body=(folder / "ringscope.sqlite").read_bytes())

    def _restore_nodes(self) -> None:
        database = self._server.storage.database
        files = self._server.files
        database.write(commands.NODES_TABLE)
        for folder in (commands.NODES_FOLDER, files.folder):
            folder.mkdir(exist_ok=True)
        rows = database.rows("SELECT stem, source FROM site_nodes")
        # Write all files before loading any, because one node may import another.
        for stem, source in rows:
            folder = files.folder if "@" in stem else commands.NODES_FOLDER
            (folder / f"{stem}.py").write_text(source, "utf-8")
        for stem, source in rows:
            if "@" not in stem:
                commands.save_node(self._server, stem, source)

    # --- messages of the page --------------------------------------------------------------------

    def request(self, client: str, method: str, path: str, media: str, body: Any) -> None:
        """Handle a REST request, and post the status and the chunks of the response to the page.

        `client` identifies the request, and `media` is the content type of `body`.
        """
        self._connected.add(client)
        stream = BytesIO(body.to_bytes())
        environ = create_environ(path, method=method, content_type=media, input_stream=stream)
        environ |= {
            IS_TRUSTED: True,
            IS_STAFF: True,
            IS_CONNECTED: lambda: client in self._connected,
        }
        try:
            with closing(self._app.response_class.from_app(self._app, environ)) as response:
                _post("status", client, str(response.status_code))
                for piece in response.iter_encoded():
                    if client not in self._connected:
                        break
                    _post("piece", client, body=piece)
            _post("end", client)
        except Exception as error:
            _post("end", client, str(error) or INTERNAL_ERROR.detail)
        finally:
            self._connected.discard(client)

    def command(self, client: str, call: str, name: str, payload: str) -> None:
        """Execute the socket event `name` with its JSON `payload`, and post the result to the page.

        `client` identifies the socket, and `call` identifies the call that waits for the result.
        """
        self._connected.add(client)
        caller = Caller(client, is_connected=lambda: client in self._connected)
        try:
            arguments = parse_payload(msgspec.json.decode(payload), _EVENTS[name].arguments)
            answer = execute(_EVENTS[name], arguments, self._server, caller)
        except ProblemError as error:
            answer = error.problem
        except Exception:
            _log.exception("%s failed", name)
            answer = INTERNAL_ERROR
        _post(
            "end", call, body=answer if isinstance(answer, bytes) else msgspec.json.encode(answer)
        )

    def received(self, client: str) -> None:
        """Record that the socket `client` has handled one of the events that were sent to it."""
        self._unread[client] -= 1

    def close(self, client: str) -> None:
        """Disconnect the socket, or abort the request, that has the id `client`."""
        self._connected.discard(client)
        self._server.files.listeners.pop(client, None)
        self._server.broadcast.client_disconnected(client)

    # --- `ClientSender` --------------------------------------------------------------------------

    def send(self, client: str, event: str, payload: object) -> None:
        """Send an event from this web worker to the browser page. `client` is a connection id."""
        self._unread[client] += 1
        _post("event", client, event, msgspec.json.encode(payload))

    def unread(self, client: str) -> int:
        """Return the number of events that a socket has not handled yet."""
        return self._unread[client]


def _post(kind: str, to: str = "", text: str = "", body: bytes = b"") -> None:
    bridge.post(kind, to, text, to_js(body))
