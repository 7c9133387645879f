"""Serves a WSGI application with eventlet; the only module that imports it."""

import errno
import logging
import signal
import socket
import warnings
from collections.abc import Callable, Iterable
from contextlib import suppress
from functools import partial
from importlib.metadata import MetadataPathFinder
from itertools import count
from typing import TYPE_CHECKING, Any

from ringscope.server.web.auth import IS_CONNECTED, Environ, StartResponse, Wsgi
from ringscope.system.limits import MAX_CLIENT_SOCKETS, allowed_connections
from ringscope.system.processes import parent

if TYPE_CHECKING:
    from ringscope.server.web.clients import ConnectionLimiter

_log = logging.getLogger(__name__)

#: Messages that a client may send over a WebSocket without waiting for an answer.
_MAX_UNANSWERED = 500
#: Calls of `recv` that read one such message.
_READS_PER_MESSAGE = 3
#: Seconds after which a connection is closed on which nothing is sent or received.
_IDLE_SECONDS = 60
#: All headers of a request.  Browsers send the cookies of every port of a host, and eventlet takes
#: only 8 kB of them.  Python itself refuses a single header of more than 64 KiB, with the reason.
_MAX_HEADER_BYTES = 1 << 17
#: Connections that the system accepts before the server does.
_BACKLOG = 1024
#: After this many new connections the server yields.
_ACCEPTED_TOGETHER = 20
#: Open files that are no connections: pipes to processes, databases, uploads.
_OTHER_FILES = 300
#: Seconds until a connection that could not be accepted is tried again.
_RETRY_SECONDS = 0.2
#: Errors of `accept` that do not pass.
_NOT_LISTENING = (errno.EBADF, errno.EINVAL, errno.ENOTSOCK)


class EventletServer:
    """An HTTP server. Creating it patches Python's blocking functions.

    So modules that use them, such as all others of the server, must be imported later.
    """

    def __init__(self) -> None:
        warnings.filterwarnings("ignore", message=r"\s*Eventlet is deprecated")
        import eventlet

        # That import has looked for packages in ringscope.exe, a zip.  Its lock would be left
        # unpatched, and eventlet would print an error about it.
        MetadataPathFinder().invalidate_caches()
        eventlet.monkey_patch()
        import eventlet.websocket
        import eventlet.wsgi

        eventlet.wsgi.MAX_HEADER_LINE = eventlet.wsgi.MAX_TOTAL_HEADER_SIZE = _MAX_HEADER_BYTES
        # Windows has this further word for a client that has gone; eventlet would log a traceback.
        for gone in eventlet.wsgi.BROKEN_SOCK, eventlet.websocket.ACCEPTABLE_CLIENT_ERRORS:
            gone.add(errno.ECONNABORTED)
        self._eventlet: Any = eventlet
        self._listener: Any = None
        self._serving: Any = None
        #: Why it stopped serving by itself.
        self.failure: str | None = None

    def listen(self, host: str, port: int) -> int:
        """Listen on a port that no other process uses, any if 0; return it. Raises OSError."""
        family = socket.AF_INET6 if ":" in host else socket.AF_INET
        self._listener = self._eventlet.listen(
            (host.strip("[]"), port), family=family, reuse_port=False, backlog=_BACKLOG
        )
        self._listener.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        self._listener.accept = partial(self._accept, self._listener.accept)
        return int(self._listener.getsockname()[1])

    def _accept(self, accept: Callable[[], object]) -> object:
        """Return the next connection. eventlet stops serving at any error, even a lack of files."""
        while True:
            try:
                return accept()
            except OSError as error:
                if error.errno in _NOT_LISTENING:
                    raise
                _log.warning("a connection could not be accepted: %s", error.strerror)
                self._eventlet.sleep(_RETRY_SECONDS)

    def start(self, app: Wsgi, max_connections: int) -> None:
        """Serve `app` in the background, with fewer connections if the system allows no more."""
        from ringscope.server.web.clients import ConnectionLimiter

        max_connections = allowed_connections(max_connections, _OTHER_FILES)
        connections = ConnectionLimiter(max_connections, _disconnect)
        self._serving = self._eventlet.spawn(
            self._serve,
            self._track(with_connection_info(app), connections),
            custom_pool=_pool(self._eventlet, connections, max_connections),
            keepalive=_IDLE_SECONDS,
            socket_timeout=_IDLE_SECONDS,
            log_output=False,
            debug=False,
            minimum_chunk_size=1,  # or a story's first draft waits until there are 4,096 bytes
        )

    def _serve(self, app: Wsgi, **options: object) -> None:
        """Serve until `stop`. Otherwise end the process, so that its supervisor notices."""
        try:
            self._eventlet.wsgi.server(self._listener, app, **options)
            self.failure = "its socket was closed"
        except Exception as error:
            self.failure = str(error)
        signal.raise_signal(signal.SIGTERM)

    def exit_with_parent(self) -> None:
        """Stop this process when the socket to its `parent` closes."""
        self._eventlet.spawn(_terminate_when_closed)

    def stop(self) -> None:
        """Stop serving."""
        self._serving.kill()

    def _track(self, app: Wsgi, connections: "ConnectionLimiter[Any]") -> Wsgi:
        """Return `app`; while it answers a request, the connection counts as busy."""

        def tracked(environ: Environ, start_response: StartResponse) -> Iterable[bytes]:
            connection = environ["eventlet.input"].get_socket()
            connections.mark_busy(connection)
            environ["eventlet.posthooks"].append(
                (lambda _: connections.mark_idle(connection), (), {})
            )
            if environ.get("HTTP_UPGRADE"):
                self._yield_while_reading(connection)
            return app(environ, start_response)

        return tracked

    def _yield_while_reading(self, connection: Any) -> None:
        """Let a WebSocket yield while its client sends many messages.

        Data that have arrived are read without waiting, so a client that sends without end would be
        the only one served. One that never waits for an answer is disconnected.
        """
        receive, ahead = connection.recv, 0

        def receive_and_yield(size: int) -> bytes:
            nonlocal ahead
            if ahead > _MAX_UNANSWERED * _READS_PER_MESSAGE:
                return b""  # as if the client had disconnected
            try:
                ahead = ahead + 1 if connection.fd.recv(1, socket.MSG_PEEK) else 0
            except BlockingIOError:
                ahead = 0
            if ahead > _READS_PER_MESSAGE:
                self._eventlet.sleep(0)
            if ahead > _MAX_UNANSWERED * _READS_PER_MESSAGE:
                _log.warning(
                    "%s sent %d messages without a pause; disconnected",
                    connection.getpeername()[0],
                    _MAX_UNANSWERED,
                )
                _disconnect(connection)
            return bytes(receive(size))

        connection.recv = receive_and_yield


def _pool(eventlet: Any, connections: "ConnectionLimiter[Any]", max_connections: int) -> Any:
    """Return a pool that serves each connection in a green thread.

    It yields now and then, or a client that connects without end would be the only one served.
    """

    class Pool(eventlet.GreenPool):  # type: ignore[misc]
        _accepted = count()

        def spawn(self, serve: Callable[..., object], connection: Any) -> Any:
            address, client, _ = connection
            connections.opened(client, address[0])
            thread = super().spawn(serve, connection)
            thread.link(lambda _: connections.closed(client))
            if next(self._accepted) % _ACCEPTED_TOGETHER == 0:
                eventlet.sleep(0)
            return thread

    return Pool(min(max_connections + _OTHER_FILES, MAX_CLIENT_SOCKETS))


def with_connection_info(app: Wsgi) -> Wsgi:
    """Return `app` with `IS_CONNECTED` in the environment of its requests.

    It also marks chunked bodies as complete, or Flask would take them for empty.
    """

    def informed(environ: Environ, start_response: StartResponse) -> Iterable[bytes]:
        client = environ["eventlet.input"].get_socket().fd  # not eventlet's: it never blocks

        def is_connected() -> bool:
            try:
                return bool(client.recv(1, socket.MSG_PEEK))
            except BlockingIOError:
                return True
            except OSError:
                return False

        environ[IS_CONNECTED] = is_connected
        if "HTTP_TRANSFER_ENCODING" in environ:
            environ["wsgi.input_terminated"] = True
        sent_headers = {name.lower() for name, _ in environ.get("headers_raw", ())}
        if "content-type" not in sent_headers and environ.get("CONTENT_LENGTH", "0") == "0":
            # eventlet fills in text/plain, so a request without a body would seem an empty file.
            environ.pop("CONTENT_TYPE", None)
        return app(environ, start_response)

    return informed


def _disconnect(connection: Any) -> None:
    """Close a connection, also while another green thread reads or writes it."""
    from eventlet.hubs import get_hub

    with suppress(OSError):
        connection.shutdown(socket.SHUT_RDWR)
    # On Windows that does not wake the other thread, which would keep its place for a minute.
    hub = get_hub()
    for waiting in hub.listeners.values():
        hub.schedule_call_global(0, _wake, waiting, connection.fileno())


def _wake(listeners: dict[int, Any], number: int) -> None:
    """Let the green thread that waits for a socket try it again, if one still waits."""
    if listener := listeners.get(number):
        listener.cb(number)


def _terminate_when_closed() -> None:
    with suppress(ConnectionError):
        parent().connection.recv(1)
    signal.raise_signal(signal.SIGTERM)
