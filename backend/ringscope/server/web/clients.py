"""Per-client limits, so that one client cannot keep the others waiting.

- A client that sends requests too fast gets delayed responses.
- A client with too many unanswered commands gets an error.
- When the server is at its connection limit, it closes an old connection for each new one.

A client is an IP address or a Socket.IO session. Several sessions may share an address.
"""

from collections import Counter, defaultdict
from collections.abc import Callable, Hashable, Iterable, Iterator
from contextlib import contextmanager
from threading import Lock

from ringscope.server.limits import ServerLimits
from ringscope.server.problems import too_many
from ringscope.server.runtime import Runtime
from ringscope.server.web.auth import Environ, StartResponse, Wsgi, address_of

#: Seconds without a request after which an address is forgotten.
_FORGET_SECONDS = 60.0
#: A body counts as one more request per `_BYTES_PER_REQUEST` bytes, up to `_MAX_COUNTED_BYTES`.
_BYTES_PER_REQUEST = 1000
_MAX_COUNTED_BYTES = 100_000


class RateLimiter:
    """Limits each client's requests per second and its number of unanswered commands."""

    def __init__(self, limits: ServerLimits, runtime: Runtime) -> None:
        self._limits = limits
        self._runtime = runtime
        #: For each address, the time that its requests have used up if they are spaced evenly at
        #: the allowed rate. A request waits if this time is in the future.
        self._due: dict[str, float] = {}
        self._turns: defaultdict[str, Lock] = defaultdict(Lock)  # by address
        self._waiting: Counter[str] = Counter()  # Unanswered commands, by client.
        self.refused: Counter[str] = Counter()  # Refused Socket.IO commands, by HTTP status.

    @property
    def waiting(self) -> int:
        """The number of unanswered commands of all clients together."""
        return self._waiting.total()

    @contextmanager
    def pending_command(self, client: str) -> Iterator[None]:
        """Count one more unanswered command for `client` while the `with` block runs.

        Raises `ProblemError` if the client already has too many unanswered commands.
        """
        if self._waiting[client] >= self._limits.waiting:
            raise too_many(
                f"{self._limits.waiting} of your commands are still waiting for a response; try "
                "again later"
            )
        self._waiting[client] += 1
        try:
            yield
        finally:
            self._waiting[client] -= 1
            self._waiting += Counter()  # This removes the clients whose count is 0.

    def throttle(self, app: Wsgi) -> Wsgi:
        """Wrap `app` so that the requests per second from each address are limited.

        Requests above the limit are delayed, and a large body counts as several requests. Only one
        request per address proceeds in each round of the event loop, so other clients get a turn.
        """

        def throttled(environ: Environ, start_response: StartResponse) -> Iterable[bytes]:
            client = address_of(environ)
            now = self._runtime.now()
            interval = 1 / self._limits.rate
            earliest = now - self._limits.burst * interval
            due = max(self._due.get(client, earliest), earliest) + interval
            self._due[client] = due + interval * _weight(environ)
            if due > now:
                self._runtime.sleep(due - now)
            with self._turns[client]:
                self._runtime.sleep(0)
            return app(environ, start_response)

        return throttled

    def cleanup(self) -> None:
        """Drop the state of addresses that have sent no request recently."""
        now = self._runtime.now()
        self._due = {
            client: due for client, due in self._due.items() if due > now - _FORGET_SECONDS
        }
        for client in self._turns.keys() - self._due.keys():
            del self._turns[client]


def _weight(environ: Environ) -> float:
    """Return the number of extra requests to charge against the rate limit for a request's body."""
    if "HTTP_TRANSFER_ENCODING" in environ:
        return _MAX_COUNTED_BYTES / _BYTES_PER_REQUEST
    length = environ.get("CONTENT_LENGTH", "")
    if not length.isdecimal():
        return 0.0
    return min(int(length), _MAX_COUNTED_BYTES) / _BYTES_PER_REQUEST


class ConnectionLimiter[C: Hashable]:
    """Keeps at most `max_connections` connections open, by calling `close` on old connections."""

    def __init__(self, max_connections: int, close: Callable[[C], object]) -> None:
        self._max_connections = max_connections
        self._close = close
        self._address: dict[C, str] = {}
        self._count: Counter[str] = Counter()  # Open connections, by address.
        # The connections of each address, with the most recently used one last.
        self._idle: dict[str, dict[C, None]] = {}
        self._busy: dict[str, dict[C, None]] = {}

    def opened(self, connection: C, address: str) -> None:
        """Register a new connection. If the limit is reached, close another connection first.

        Idle connections are closed before busy ones. Among the candidates, we choose the address
        with the most connections, and close its least recently used connection.
        """
        if len(self._address) >= self._max_connections:
            candidates = self._idle or self._busy
            victim = next(iter(candidates[max(candidates, key=self._count.__getitem__)]))
            self.closed(victim)
            self._close(victim)
        self._address[connection] = address
        self._count[address] += 1
        self._idle.setdefault(address, {})[connection] = None

    def mark_busy(self, connection: C) -> None:
        """Record that a request has started on `connection`."""
        self._move(connection, self._idle, self._busy)

    def mark_idle(self, connection: C) -> None:
        """Record that the request on `connection` has been answered."""
        self._move(connection, self._busy, self._idle)

    def closed(self, connection: C) -> None:
        """Stop tracking a connection that has been closed."""
        self._move(connection, self._idle, None)
        self._move(connection, self._busy, None)
        if address := self._address.pop(connection, None):
            self._count -= Counter([address])  # This also removes the address if its count is 0.

    def _move(
        self,
        connection: C,
        source: dict[str, dict[C, None]],
        target: dict[str, dict[C, None]] | None,
    ) -> None:
        address = self._address.get(connection, "")
        if connection in (connections := source.get(address, {})):
            del connections[connection]
            if not connections:
                del source[address]
            if target is not None:
                target.setdefault(address, {})[connection] = None
