"""The live interface: serves the commands of `ringscope.server.commands.EVENTS` over Socket.IO.

The acknowledgement of an event is the answer of its command, or a `Problem`.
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
from ringscope.server.commands import EVENTS, Command, execute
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
#: A client with as many unread messages gets errors until it has read some.
_MAX_UNREAD = 16

_encoder = msgspec.json.Encoder()
_decoder = msgspec.json.Decoder()


class Json:
    """The part of the `json` module that Socket.IO needs, with msgspec."""

    @staticmethod
    def dumps(value: object, **_: object) -> str:
        """Return `value` as JSON."""
        return _encoder.encode(value).decode()

    @staticmethod
    def loads(text: str, **_: object) -> Any:
        """Return the value of the JSON `text`; raises ValueError if it is not valid."""
        try:
            return _decoder.decode(text)
        except (msgspec.DecodeError, RecursionError) as error:
            raise ValueError(str(error)) from None


class FastPacket(Packet):  # type: ignore[misc]
    """A packet that is not searched for bytes. Socket.IO sets `json` on this class."""

    uses_binary_events = False


def make_socketio(async_mode: str) -> SocketIO:
    """Return a Socket.IO server, without an application yet.

    Its own logs are disabled: they contain a traceback for each invalid packet.
    """
    for name in ("engineio.server", "socketio.server"):
        logging.getLogger(name).setLevel(logging.CRITICAL)
    return SocketIO(
        async_mode=async_mode,
        json=Json,
        serializer=FastPacket,
        ping_interval=5,
        ping_timeout=15,  # a ping waits behind the frames sent before it
        max_http_buffer_size=100_000,
        cors_allowed_origins=[],  # `AuthMiddleware` has checked the origin
    )


def tune_websockets(app: Wsgi) -> Wsgi:
    """Return `app` with WebSockets that are not compressed and log no disconnections.

    Browsers offer compression, which would take many times the CPU of sending. And each page that
    is closed would leave an error about its socket.
    """

    def tuned(environ: Environ, start_response: StartResponse) -> Iterable[bytes]:
        environ.pop("HTTP_SEC_WEBSOCKET_EXTENSIONS", None)
        if environ.get("PATH_INFO", "").startswith("/socket.io"):
            environ["wsgi.errors"] = _DebugStream()
        return app(environ, start_response)

    return tuned


class _DebugStream(io.TextIOBase):
    """A text stream that writes to the log, at level debug."""

    def write(self, text: str) -> int:
        _log.debug("%s", text.strip())
        return len(text)


def unread_packets(socketio: SocketIO, client: str) -> int:
    """Return the number of packets queued for `client`, a session id of Socket.IO.

    Socket.IO has no function for this, so it reads private queues; only here.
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
        """Send a message to a client."""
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
        self._callers: dict[str, Caller] = {}  # by client, while it is connected

    def register(self, socketio: SocketIO) -> None:
        """Let `socketio` call this object."""
        socketio.on_event("connect", self.connect)
        socketio.on_event("disconnect", self.disconnect)
        for name, command in EVENTS.items():
            socketio.on_event(name, self._handler(command))

    def connect(self, auth: object = None) -> None:
        """Accept a client; without the token or the key of a guest it may only watch."""
        given = auth if isinstance(auth, dict) else {}
        token, key = given.get("token"), key_digest(given.get("guest"))
        client, address = _client(), address_of(request.environ)
        self._callers[client] = Caller(
            client,
            address,
            trusted=self._auth.is_authorized(token if isinstance(token, str) else None, address),
            is_connected=lambda: client in self._callers,
            key=key,
            is_guest=self._auth.guests and bool(key),
        )

    def disconnect(self, reason: object = None) -> None:
        """Remove a client."""
        self._callers.pop(_client(), None)
        self._server.files.listeners.pop(_client(), None)
        self._server.broadcast.client_disconnected(_client())

    def _handler(self, command: Command) -> Callable[..., object]:
        """Return a function that executes `command`, and returns its answer or a `Problem`."""

        def handle(*payloads: object) -> object:
            try:
                with self._clients.pending_command(_client()):
                    caller = self._caller()
                    if self._server.broadcast.unread(caller.client) >= _MAX_UNREAD:
                        raise too_many("read what was sent before, then ask again")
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
