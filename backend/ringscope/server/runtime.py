"""Time and cooperative scheduling, with one interface for both threads and eventlet.

With eventlet, all requests share one thread. Long work is therefore split into time slices, and
yields to other requests between them.
"""

from collections.abc import Callable
from contextlib import AbstractContextManager
from dataclasses import dataclass, field
from threading import RLock

from ringscope.server.problems import ProblemError

#: The length of a time slice, in seconds. All other requests are blocked during a slice.
SLICE_SECONDS = 0.002
#: Work is *long* once it has used this many slices. Most requests of a dashboard need fewer.
_LONG_SLICES = 10
_POLL_SECONDS = 0.05


class ClientDisconnectedError(ProblemError):
    """The client has disconnected, so its request is aborted."""

    def __init__(self) -> None:
        super().__init__(409, "Not now", "The client has disconnected.", "disconnected")


def always_wanted() -> bool:
    """Return True. This is the default `wanted` callback, for work that is never cancelled."""
    return True


class TimeSlice:
    """A callable that long work calls between steps, so that other requests can run.

    A call yields only if the current time slice has expired. After yielding, it raises
    `ClientDisconnectedError` if `wanted()` returns False.
    """

    def __init__(self, runtime: "Runtime", wanted: Callable[[], bool] = always_wanted) -> None:
        self._runtime = runtime
        self._wanted = wanted
        self._end = runtime.now() + SLICE_SECONDS
        self._used_slices = 0

    def __call__(self) -> None:
        """Yield to other requests if the time slice has expired, and then start a new slice."""
        if (overrun := self._runtime.now() - self._end) >= 0:
            slices = min(1 + int(overrun / SLICE_SECONDS), _LONG_SLICES)
            # One slow step does not make work long, because its cause may be the garbage collector.
            self._used_slices += min(slices, _LONG_SLICES // 2)
            if self._used_slices <= _LONG_SLICES:
                self._runtime.yield_now()
            else:
                self._runtime._yield_from_long_work(slices)
            if not self._wanted():
                raise ClientDisconnectedError
            self._end = self._runtime.now() + SLICE_SECONDS


@dataclass(frozen=True, slots=True)
class Runtime:
    """The server's functions to read the clock, to sleep, and to start a background task.

    It also keeps the server responsive. Requests take turns to do a short slice of long work, and
    so do background tasks. A new request therefore waits for at most two slices, one of each.
    All long requests together get one place in the queue, so a short one does not wait for each.
    """

    now: Callable[[], float]
    sleep: Callable[[float], object]
    spawn: Callable[[Callable[[], None]], object]
    _request_turn: AbstractContextManager[object] = field(default_factory=RLock)
    _background_turn: AbstractContextManager[object] = field(default_factory=RLock)
    _long_turn: AbstractContextManager[object] = field(default_factory=RLock)

    def yield_now(self) -> None:
        """Let other requests and background tasks run before the current request continues."""
        with self._request_turn:
            self.sleep(0)

    def _yield_from_long_work(self, slices: int) -> None:
        """Yield once for each slice that the last step has taken, so that others can catch up."""
        with self._long_turn:
            for _ in range(slices):
                self.yield_now()

    def wait(self, seconds: float) -> None:
        """Sleep for `seconds` in a background task. Tasks that wake together resume one by one."""
        self.sleep(seconds)
        with self._background_turn:
            self.sleep(0)

    def wait_while(
        self, condition: Callable[[], bool], wanted: Callable[[], bool] = always_wanted
    ) -> None:
        """Sleep while `condition()` is true.

        Raises `ClientDisconnectedError` if `wanted()` returns False in the meantime.
        """
        while condition():
            if not wanted():
                raise ClientDisconnectedError
            self.sleep(_POLL_SECONDS)

    def time_slice(self, wanted: Callable[[], bool] = always_wanted) -> TimeSlice:
        """Return a function that long work calls between steps to yield to other requests."""
        return TimeSlice(self, wanted)
