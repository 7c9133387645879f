"""Serve the commands in `ringscope.server.commands.table.EVENTS` over Socket.IO.

Each event is acknowledged with the result of its command, or with a `Problem` if the command fails.

If a client stops reading from its socket, the server first sends fewer frames. Later it rejects the
client's commands with 429.
"""

import io
import logging
from collections.abc import Callable, Iterable
from typing import Any

import msgspec
from flask import request
from flask_socketio import SocketIO
from socketio.packet import Packet

from ringscope.server.access import Caller
from ringscope.server.commands.table import EVENTS, Command, execute
from ringscope.server.problems import INTERNAL_ERROR, ProblemError, bad_request, too_many
from ringscope.server.services import Services
from ringscope.server.web.auth import (
    AuthMiddleware,
    Environ,
    StartResponse,
    Wsgi,
    address_of,
    key_digest,
)
from ringscope.server.web.clients import RateLimiter
from ringscope.server.web.payload import parse_payload

_log = logging.getLogger(__name__)
#: A client with this many unread messages gets an error for each command until it catches up.
_MAX_UNREAD = 16


class Json:
    """A msgspec-based replacement for the functions of the `json` module that Socket.IO uses."""

    @staticmethod
    def dumps(value: object, **_: object) -> str:
        """Return `value` as JSON."""
        return msgspec.json.encode(value).decode()

    @staticmethod
    def loads(text: str, **_: object) -> Any:
        """Parse `text` as JSON. Raises `ValueError` if it is invalid."""
        try:
            return msgspec.json.decode(text)
        except (msgspec.DecodeError, RecursionError) as error:
            raise ValueError(str(error)) from None


class FastPacket(Packet):  # type: ignore[misc]
    """A Socket.IO packet that saves time by not searching its payload for binary data."""

    uses_binary_events = False


def make_socketio(async_mode: str) -> SocketIO:
    """Create a Socket.IO server that is not yet attached to a Flask application.

    This also silences Socket.IO's loggers, which would log a traceback for each invalid packet.
    """
    for name in ("engineio.server", "socketio.server"):
        logging.getLogger(name).setLevel(logging.CRITICAL)
    return SocketIO(
        async_mode=async_mode,
        json=Json,
        serializer=FastPacket,
        ping_interval=5,
        ping_timeout=15,  # A ping is queued behind the frames that were sent before it.
        max_http_buffer_size=100_000,
        cors_allowed_origins=[],  # `AuthMiddleware` has already checked the origin.
    )


def tune_websockets(app: Wsgi) -> Wsgi:
    """Wrap `app` to disable WebSocket compression and to log socket errors only at debug level.

    Browsers offer compression, but it costs many times more CPU time than sending does. Socket
    errors are routine, because closing a browser tab can cause one.
    """

    def tuned(environ: Environ, start_response: StartResponse) -> Iterable[bytes]:
        environ.pop("HTTP_SEC_WEBSOCKET_EXTENSIONS", None)
        if environ.get("PATH_INFO", "").startswith("/socket.io"):
            environ["wsgi.errors"] = _DebugStream()
        return app(environ, start_response)

    return tuned


class _DebugStream(io.TextIOBase):
    def write(self, text: str) -> int:
        _log.debug("%s", text.strip())
        return len(text)


def unread_packets(socketio: SocketIO, client: str) -> int:
    """Return the number of packets queued for `client`, which is a Socket.IO session id.

    Socket.IO has no API for this, so we read its private queues. No other code should do that.
    """
    server = socketio.server
    connection = server.manager.eio_sid_from_sid(client, "/")
    socket = server.eio.sockets.get(connection)
    return int(socket.queue.qsize()) if socket is not None else 0


class SocketSender:
    """Sends messages over Socket.IO."""

    def __init__(self, socketio: SocketIO) -> None:
        self._socketio = socketio

    def send(self, client: str, event: str, payload: object) -> None:
        """Emit the Socket.IO event `event` with `payload` to one client."""
        self._socketio.emit(event, payload, to=client)

    def unread(self, client: str) -> int:
        """Return the number of messages queued for a client."""
        return unread_packets(self._socketio, client)


class SocketApi:
    """Executes the commands of Socket.IO clients."""

    def __init__(self, server: Services, auth: AuthMiddleware, clients: RateLimiter) -> None:
        self._server = server
        self._auth = auth
        self._clients = clients
        self._callers: dict[str, Caller] = {}  # The connected clients, by session id.

    def register(self, socketio: SocketIO) -> None:
        """Register this object's event handlers with `socketio`."""
        socketio.on_event("connect", self.connect)
        socketio.on_event("disconnect", self.disconnect)
        for name, command in EVENTS.items():
            socketio.on_event(name, self._handler(command))

    def connect(self, auth: object = None) -> None:
        """Register a new client. `auth` may be a dict with a "token" or a "guest" key.

        If the server has a token, a client needs one of these credentials to change anything.
        """
        credentials = auth if isinstance(auth, dict) else {}
        token = credentials.get("token")
        key = key_digest(credentials.get("guest"))
        client = _client()
        address = address_of(request.environ)
        self._callers[client] = Caller(
            client,
            address,
            trusted=self._auth.is_authorized(token if isinstance(token, str) else None, address),
            is_connected=lambda: client in self._callers,
            key=key,
            is_guest=self._auth.guests and bool(key),
        )

    def disconnect(self, reason: object = None) -> None:
        """Remove the disconnected client and its subscriptions."""
        self._callers.pop(_client(), None)
        self._server.files.listeners.pop(_client(), None)
        self._server.broadcast.client_disconnected(_client())

    def _handler(self, command: Command) -> Callable[..., object]:
        """Return an event handler that executes `command` and returns its result or a `Problem`."""

        def handle(*payloads: object) -> object:
            try:
                with self._clients.pending_command(_client()):
                    caller = self._caller()
                    if self._server.sender.unread(caller.client) >= _MAX_UNREAD:
                        raise too_many(
                            "your client has not read the server's earlier messages; read them, "
                            "then try again"
                        )
                    if len(payloads) != 1:
                        raise bad_request(f"expected one object, got {len(payloads)} values")
                    arguments = parse_payload(payloads[0], command.arguments)
                    answer = execute(command, arguments, self._server, caller)
                return msgspec.Raw(answer) if isinstance(answer, bytes) else answer
            except ProblemError as error:
                self._clients.refused[str(error.problem.status)] += 1
                return error.problem
            except Exception:
                _log.exception("%s failed", command.function.__name__)
                return INTERNAL_ERROR

        return handle

    def _caller(self) -> Caller:
        gone = Caller(_client(), trusted=False, is_connected=lambda: False)
        return self._callers.get(gone.client, gone)


def _client() -> str:
    client: str = request.sid  # type: ignore[attr-defined]
    return client
