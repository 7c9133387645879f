"""Serve a WSGI application with eventlet. No other module imports eventlet."""

import errno
import json
import logging
import os
import signal
import socket
import warnings
from collections.abc import Callable, Iterable
from contextlib import suppress
from functools import partial
from http import HTTPStatus
from importlib.metadata import MetadataPathFinder
from itertools import count
from typing import TYPE_CHECKING, Any
from weakref import WeakSet

from ringscope.server.web.auth import IS_CONNECTED, IS_OWN_USER, Environ, StartResponse, Wsgi
from ringscope.support.system.limits import MAX_CLIENT_SOCKETS, allowed_connections
from ringscope.support.system.local_user import is_own_connection
from ringscope.support.system.processes import parent

if TYPE_CHECKING:
    from ringscope.server.web.clients import ConnectionLimiter

_log = logging.getLogger(__name__)

#: The number of messages that a WebSocket client may send without any pause.
_MAX_UNANSWERED = 500
#: The number of `recv` calls that it takes to read one WebSocket message.
_READS_PER_MESSAGE = 3
#: A connection is closed after this many seconds without any traffic.
_IDLE_SECONDS = 60
#: The limit for all headers of a request together. Browsers send the cookies of every port of a
#: host, which can exceed eventlet's default of 8 kB.
_MAX_HEADER_BYTES = 1 << 17
#: The limits on one header and on their number are those of Python's `http.client`.
_HEADER_LIMITS = (
    f"The headers are too large. A request can have 100 headers of {_MAX_HEADER_BYTES} bytes in "
    "all, and one header can have 65536 bytes. In a browser, delete the cookies of this host."
)
#: The number of connections that the operating system queues until the server accepts them.
_BACKLOG = 1024
#: The server yields to other green threads after accepting this many connections.
_ACCEPTS_PER_YIELD = 20
#: File descriptors reserved for uses other than connections: pipes, databases and uploads.
_RESERVED_FILE_DESCRIPTORS = 300
#: Seconds to wait before calling `accept` again after it has failed.
_RETRY_SECONDS = 0.2
#: Errors of `accept` that are permanent, so retrying is useless.
_NOT_LISTENING = (errno.EBADF, errno.EINVAL, errno.ENOTSOCK)


class EventletServer:
    """An HTTP server that runs on eventlet's green threads.

    Creating it monkey-patches Python's blocking functions. Modules that use these functions, which
    includes the rest of the server, must therefore be imported afterwards.
    """

    def __init__(self) -> None:
        warnings.filterwarnings("ignore", message=r"\s*Eventlet is deprecated")
        # The server only looks up its own name, and eventlet's resolver has 200 modules to import.
        os.environ.setdefault("EVENTLET_NO_GREENDNS", "yes")
        import eventlet

        # Importing eventlet has searched ringscope.exe, which is a zip file, for packages. The
        # cached zip file holds a lock that cannot be patched, and eventlet would print an error.
        MetadataPathFinder().invalidate_caches()
        eventlet.monkey_patch()
        import eventlet.websocket
        import eventlet.wsgi

        eventlet.wsgi.MAX_HEADER_LINE = eventlet.wsgi.MAX_TOTAL_HEADER_SIZE = _MAX_HEADER_BYTES
        eventlet.wsgi.RESPONSE_414 = _long_address_response(eventlet.wsgi.MAX_REQUEST_LINE)
        # Windows also reports a disconnected client as ECONNABORTED. Without this, eventlet would
        # log a traceback for it.
        for disconnect_errors in (
            eventlet.wsgi.BROKEN_SOCK,
            eventlet.websocket.ACCEPTABLE_CLIENT_ERRORS,
        ):
            disconnect_errors.add(errno.ECONNABORTED)
        self._eventlet: Any = eventlet
        self._listener: Any = None
        self._serving: Any = None
        #: The reason why the server stopped unexpectedly, or None if it has not.
        self.failure: str | None = None

    def listen(self, host: str, port: int) -> int:
        """Start listening and return the port. If `port` is 0, any free port is used.

        Raises `OSError` if listening fails, for example because another process uses the port.
        """
        family = socket.AF_INET6 if ":" in host else socket.AF_INET
        self._listener = self._eventlet.listen(
            (host.strip("[]"), port), family=family, reuse_port=False, backlog=_BACKLOG
        )
        self._listener.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        self._listener.accept = partial(self._accept, self._listener.accept)
        return int(self._listener.getsockname()[1])

    def _accept(self, accept: Callable[[], object]) -> object:
        """Call `accept` and return the new connection, retrying after temporary errors.

        Eventlet would stop serving after most errors, such as running out of file descriptors.
        """
        while True:
            try:
                return accept()
            except OSError as error:
                if error.errno in _NOT_LISTENING:
                    raise
                _log.warning("a connection could not be accepted: %s", error.strerror)
                self._eventlet.sleep(_RETRY_SECONDS)

    def start(self, app: Wsgi, max_connections: int) -> None:
        """Serve `app` in a background thread.

        `max_connections` is lowered if the operating system does not allow that many open files.
        """
        from ringscope.server.web.clients import ConnectionLimiter

        max_connections = allowed_connections(max_connections, _RESERVED_FILE_DESCRIPTORS)
        connections = ConnectionLimiter(max_connections, _disconnect)
        self._serving = self._eventlet.spawn(
            self._serve,
            self._track(with_connection_info(app), connections),
            custom_pool=_pool(self._eventlet, connections, max_connections),
            protocol=_protocol(self._eventlet.wsgi),
            keepalive=_IDLE_SECONDS,
            socket_timeout=_IDLE_SECONDS,
            log_output=False,
            debug=False,
            minimum_chunk_size=1,  # Otherwise streamed responses are buffered up to 4,096 bytes.
        )

    def _serve(self, app: Wsgi, **options: object) -> None:
        """Serve until `stop` is called.

        If serving ends for another reason, set `failure` and terminate the process, so that its
        supervisor notices.
        """
        try:
            self._eventlet.wsgi.server(self._listener, app, **options)
            self.failure = "its socket was closed"
        except Exception as error:
            self.failure = str(error)
        signal.raise_signal(signal.SIGTERM)

    def exit_with_parent(self) -> None:
        """Arrange for this process to terminate when the socket to its parent process closes."""
        self._eventlet.spawn(_terminate_when_closed)

    def stop(self) -> None:
        """Stop serving."""
        self._serving.kill()

    def _track(self, app: Wsgi, connections: "ConnectionLimiter[Any]") -> Wsgi:
        """Wrap `app` so that a connection is marked as busy while its request is being answered."""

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
        """Patch `connection.recv` so that a flooding WebSocket client cannot block other threads.

        Eventlet does not switch threads while data is available, so the patched method does. A
        client that sends hundreds of messages without a pause is disconnected.
        """
        receive = connection.recv
        reads_in_a_row = 0

        def receive_and_yield(size: int) -> bytes:
            nonlocal reads_in_a_row
            if reads_in_a_row > _MAX_UNANSWERED * _READS_PER_MESSAGE:
                return b""  # This looks like a disconnected client to the caller.
            try:
                reads_in_a_row = reads_in_a_row + 1 if connection.fd.recv(1, socket.MSG_PEEK) else 0
            except BlockingIOError:
                reads_in_a_row = 0
            if reads_in_a_row > _READS_PER_MESSAGE:
                self._eventlet.sleep(0)
            if reads_in_a_row > _MAX_UNANSWERED * _READS_PER_MESSAGE:
                _log.warning(
                    "%s sent %d messages without a pause; disconnected",
                    connection.getpeername()[0],
                    _MAX_UNANSWERED,
                )
                _disconnect(connection)
            return bytes(receive(size))

        connection.recv = receive_and_yield


def _long_address_response(max_bytes: int) -> bytes:
    """Return the whole HTTP response to a request line that eventlet refuses by itself."""
    detail = f"The address must have fewer than {max_bytes} bytes. Send long values in the body."
    return _problem_response(HTTPStatus.REQUEST_URI_TOO_LONG, detail)


def _problem_response(status: HTTPStatus, detail: str) -> bytes:
    """Return a whole HTTP response with a problem document, which also closes the connection."""
    problem = {"title": status.phrase, "status": status, "detail": detail, "type": "about:blank"}
    body = json.dumps(problem)
    return (
        f"HTTP/1.0 {status.value} {status.phrase}\r\nConnection: close\r\n"
        f"Content-Type: application/problem+json\r\nContent-Length: {len(body)}\r\n\r\n{body}"
    ).encode()


def _protocol(wsgi: Any) -> type:
    """Return a request handler that answers a request that it cannot parse with a problem."""
    too_large = HTTPStatus.REQUEST_HEADER_FIELDS_TOO_LARGE

    class Protocol(wsgi.HttpProtocol):  # type: ignore[misc]
        def parse_request(self) -> bool:
            try:
                return bool(super().parse_request())
            except wsgi.HeaderLineTooLong, wsgi.HeadersTooLarge:
                self.send_error(too_large)
                return False

        def send_error(self, code: int, message: str = "", explain: str = "") -> None:
            status = HTTPStatus(code)
            detail = _HEADER_LIMITS if status == too_large else f"{message[:200] or status.phrase}."
            self.wfile.write(_problem_response(status, detail))
            self.close_connection = True

    return Protocol


def _pool(eventlet: Any, connections: "ConnectionLimiter[Any]", max_connections: int) -> Any:
    """Return a pool that serves each connection in a green thread and tracks it in `connections`.

    The pool regularly lets other threads run, so that a flood of new connections cannot block them.
    """

    class Pool(eventlet.GreenPool):  # type: ignore[misc]
        _accepted = count()

        def spawn(self, serve: Callable[..., object], connection: Any) -> Any:
            address, client, _ = connection
            connections.opened(client, address[0])
            thread = super().spawn(serve, connection)
            thread.link(lambda _: connections.closed(client))
            if next(self._accepted) % _ACCEPTS_PER_YIELD == 0:
                eventlet.sleep(0)
            return thread

    return Pool(min(max_connections + _RESERVED_FILE_DESCRIPTORS, MAX_CLIENT_SOCKETS))


def with_connection_info(app: Wsgi) -> Wsgi:
    """Wrap `app` so that `environ[IS_CONNECTED]()` returns whether the client is still connected.

    `environ[IS_OWN_USER]()` returns whether the client is a process of the server's user.
    The wrapper also sets `wsgi.input_terminated` for chunked bodies, which Flask would otherwise
    treat as empty.
    """
    own_connections = WeakSet[socket.socket]()

    def is_own_user(client: socket.socket) -> bool:
        with suppress(OSError):
            if client in own_connections or is_own_connection(
                client.getpeername(), client.getsockname()
            ):
                own_connections.add(client)
                return True
        return False

    def informed(environ: Environ, start_response: StartResponse) -> Iterable[bytes]:
        # Use the raw socket, because it never blocks. Eventlet's wrapper would wait for data.
        client = environ["eventlet.input"].get_socket().fd

        def is_connected() -> bool:
            try:
                return bool(client.recv(1, socket.MSG_PEEK))
            except BlockingIOError:
                return True
            except OSError:
                return False

        environ[IS_CONNECTED] = is_connected
        environ[IS_OWN_USER] = partial(is_own_user, client)
        if "HTTP_TRANSFER_ENCODING" in environ:
            environ["wsgi.input_terminated"] = True
        sent_headers = {name.lower() for name, _ in environ.get("headers_raw", ())}
        if "content-type" not in sent_headers and environ.get("CONTENT_LENGTH", "0") == "0":
            # Eventlet defaults to text/plain, which would look like the upload of an empty file.
            environ.pop("CONTENT_TYPE", None)
        return app(environ, start_response)

    return informed


def _disconnect(connection: Any) -> None:
    """Shut down a connection, even while another green thread is reading or writing it."""
    from eventlet.hubs import get_hub

    with suppress(OSError):
        connection.shutdown(socket.SHUT_RDWR)
    # On Windows, the shutdown does not wake that thread, which would stay in the pool for a minute.
    hub = get_hub()
    for waiting in hub.listeners.values():
        hub.schedule_call_global(0, _wake, waiting, connection.fileno())


def _wake(listeners: dict[int, Any], fileno: int) -> None:
    """Wake the green thread that is waiting for a socket's file descriptor, if there is one."""
    if listener := listeners.get(fileno):
        listener.cb(fileno)


def _terminate_when_closed() -> None:
    with suppress(ConnectionError):
        parent().connection.recv(1)
    signal.raise_signal(signal.SIGTERM)
