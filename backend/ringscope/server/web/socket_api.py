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
from engineio.payload import Payload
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
from ringscope.server.web.for_visitors import hide_in_message
from ringscope.server.web.payload import parse_payload

_log = logging.getLogger(__name__)
#: A client with this many unread messages gets an error for each command until it catches up.
_MAX_UNREAD = 16
#: A client that polls cannot read during a batch of commands. So it may have an unread answer to
#: each of them, as long as all answers together have fewer characters than this.
_MAX_BATCH_CHARACTERS = 10_000_000
#: The most packets in one request of a client that polls. Engine.IO drops a longer batch without an
#: answer. Commands beyond the client's limit get an error, so this is well above that limit.
_MAX_PACKETS = 500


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
    Payload.max_decode_packets = _MAX_PACKETS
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
    """Return the number of packets queued for `client`, which is a Socket.IO session id."""
    socket = _find_socket(socketio, client)
    return int(socket.queue.qsize()) if socket is not None else 0


def _find_socket(socketio: SocketIO, client: str) -> Any:
    """Socket.IO has no API for a client's queue, so we read its private socket."""
    server = socketio.server
    return server.eio.sockets.get(server.manager.eio_sid_from_sid(client, "/"))


class SocketSender:
    """Sends messages over Socket.IO.

    Attributes:
        staff: The ids of the clients that get source lines and local paths.
    """

    def __init__(self, socketio: SocketIO) -> None:
        self._socketio = socketio
        self.staff: set[str] = set()

    def send(self, client: str, event: str, payload: object) -> None:
        """Emit the Socket.IO event `event` with `payload` to one client."""
        self._socketio.emit(event, self.prepare(client, payload), to=client)

    def prepare(self, client: str, payload: object) -> object:
        """Return `payload` as this client may see it."""
        return payload if client in self.staff else hide_in_message(payload)

    def unread(self, client: str) -> int:
        """Return the number of messages queued for a client."""
        return unread_packets(self._socketio, client)

    def is_congested(self, client: str, max_batch: int) -> bool:
        """Return whether a client, which may send `max_batch` commands at once, must read first."""
        unread = self.unread(client)
        if unread < _MAX_UNREAD:
            return False
        socket = _find_socket(self._socketio, client)
        if socket is None or socket.upgraded or unread >= _MAX_UNREAD + max_batch:
            return True
        queued = (packet.data for packet in list(socket.queue.queue) if packet and packet.data)
        return sum(map(len, queued)) >= _MAX_BATCH_CHARACTERS


class SocketApi:
    """Executes the commands of Socket.IO clients."""

    def __init__(
        self, server: Services, auth: AuthMiddleware, clients: RateLimiter, sender: SocketSender
    ) -> None:
        self._server = server
        self._sender = sender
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
        rights = self._auth.find_rights(request.environ, token if isinstance(token, str) else None)
        self._callers[client] = Caller(
            client,
            address_of(request.environ),
            trusted=rights.is_trusted,
            is_connected=lambda: client in self._callers,
            key=key,
            is_guest=self._auth.admits_guests and bool(key),
            is_staff=rights.is_staff,
        )
        if rights.is_staff:
            self._sender.staff.add(client)

    def disconnect(self, reason: object = None) -> None:
        """Remove the disconnected client and its subscriptions."""
        self._callers.pop(_client(), None)
        self._sender.staff.discard(_client())
        self._server.files.listeners.pop(_client(), None)
        self._server.broadcast.client_disconnected(_client())

    def _handler(self, command: Command) -> Callable[..., object]:
        """Return an event handler that executes `command` and returns its result or a `Problem`."""

        def answer_to(payloads: tuple[object, ...]) -> object:
            try:
                with self._clients.pending_command(_client()):
                    caller = self._caller()
                    if self._sender.is_congested(caller.client, self._server.limits.waiting):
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

        def handle(*payloads: object) -> object:
            return self._sender.prepare(_client(), answer_to(payloads))

        return handle

    def _caller(self) -> Caller:
        gone = Caller(_client(), trusted=False, is_connected=lambda: False)
        return self._callers.get(gone.client, gone)


def _client() -> str:
    client: str = request.sid  # type: ignore[attr-defined]
    return client
