"""Limits per client, so that none keeps the others waiting.

A client that sends requests too fast gets slower answers. One that sends more commands before it
has answers gets an error. Without room for another connection, the address with the most of them
loses one. A client is an IP address or a socket of Socket.IO; several sockets may share an address.
"""

from collections import Counter, defaultdict
from collections.abc import Callable, Hashable, Iterable, Iterator
from contextlib import contextmanager
from threading import Lock
from typing import Generic, TypeVar

from ringscope.server.limits import ServerLimits
from ringscope.server.problems import too_many
from ringscope.server.runtime import Runtime
from ringscope.server.web.auth import Environ, StartResponse, Wsgi, address_of

C = TypeVar("C", bound=Hashable)

#: Seconds without a request after which an address is forgotten.
_FORGET_SECONDS = 60.0
#: Bytes of a body that count as one request, and the most bytes that count.
_BYTES_PER_REQUEST, _MAX_COUNTED_BYTES = 1000, 100_000


class RateLimiter:
    """Limits requests per second, and commands without an answer, of each client."""

    def __init__(self, limits: ServerLimits, runtime: Runtime) -> None:
        self._limits, self._runtime = limits, runtime
        #: When the next request of an address would be due if they were spread evenly.
        self._due: dict[str, float] = {}
        self._turns: defaultdict[str, Lock] = defaultdict(Lock)  # by address
        self._waiting: Counter[str] = Counter()  # commands without an answer, by client
        self.refused: Counter[str] = Counter()  # commands over sockets, by status

    @property
    def waiting(self) -> int:
        """The number of commands without an answer."""
        return self._waiting.total()

    @contextmanager
    def pending_command(self, client: str) -> Iterator[None]:
        """Count a command of `client` while the block runs.

        Raises `ProblemError` if too many of its commands have no answer.
        """
        if self._waiting[client] >= self._limits.waiting:
            raise too_many(f"{self._limits.waiting} of your commands have no answer yet; wait")
        self._waiting[client] += 1
        try:
            yield
        finally:
            self._waiting[client] -= 1
            self._waiting += Counter()  # removes clients with 0

    def throttle(self, app: Wsgi) -> Wsgi:
        """Return `app` with a limit on the requests per second from one address.

        Requests beyond it wait; a long body counts as many requests. Of those that wait, one per
        address continues between two looks at the sockets, so that other clients get their turn.
        """

        def throttled(environ: Environ, start_response: StartResponse) -> Iterable[bytes]:
            client, now, pause = address_of(environ), self._runtime.now(), 1 / self._limits.rate
            earliest = now - self._limits.burst * pause
            due = max(self._due.get(client, earliest), earliest) + pause
            self._due[client] = due + pause * _weight(environ)
            if due > now:
                self._runtime.sleep(due - now)
            with self._turns[client]:
                self._runtime.sleep(0)
            return app(environ, start_response)

        return throttled

    def cleanup(self) -> None:
        """Forget the addresses without recent requests."""
        now = self._runtime.now()
        self._due = {
            client: due for client, due in self._due.items() if due > now - _FORGET_SECONDS
        }
        for client in self._turns.keys() - self._due.keys():
            del self._turns[client]


def _weight(environ: Environ) -> float:
    """Return how many requests the body of this one counts as, since reading it takes time."""
    if "HTTP_TRANSFER_ENCODING" in environ:
        return _MAX_COUNTED_BYTES / _BYTES_PER_REQUEST
    length = environ.get("CONTENT_LENGTH", "")
    if not length.isdecimal():
        return 0.0
    return min(int(length), _MAX_COUNTED_BYTES) / _BYTES_PER_REQUEST


class ConnectionLimiter(Generic[C]):
    """Keeps at most `max_connections` connections open; `close` ends one."""

    def __init__(self, max_connections: int, close: Callable[[C], object]) -> None:
        self._max_connections, self._close = max_connections, close
        self._address: dict[C, str] = {}
        self._count: Counter[str] = Counter()  # of connections, by address
        # By address; the connection that was used last comes last.
        self._idle: dict[str, dict[C, None]] = {}
        self._busy: dict[str, dict[C, None]] = {}

    def opened(self, connection: C, address: str) -> None:
        """Add a connection; without room for it, close another one.

        That is an idle one if there is any, of the address with the most connections; and of these
        the least recently used.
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
        """Note that a request on this connection has begun."""
        self._move(connection, self._idle, self._busy)

    def mark_idle(self, connection: C) -> None:
        """Note that the request has been answered."""
        self._move(connection, self._busy, self._idle)

    def closed(self, connection: C) -> None:
        """Remove a connection."""
        self._move(connection, self._idle, None)
        self._move(connection, self._busy, None)
        if address := self._address.pop(connection, None):
            self._count -= Counter([address])  # removes addresses with 0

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
