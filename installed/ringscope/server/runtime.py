"""Clock, sleep and background tasks, the same with threads and with eventlet.

With eventlet all requests share one thread, so long work is cut into time slices and yields between
them.
"""

from collections.abc import Callable
from contextlib import AbstractContextManager
from dataclasses import dataclass, field
from threading import RLock

from ringscope.server.problems import ProblemError

#: The longest time slice, in seconds: all other requests wait as long.
SLICE_SECONDS = 0.002


class ClientDisconnectedError(ProblemError):
    """The client has disconnected, so its request is aborted."""

    def __init__(self) -> None:
        super().__init__(409, "Not now", "The client has disconnected.", "disconnected")


def always_wanted() -> bool:
    """Return True: the result is wanted, however long it takes."""
    return True


class TimeSlice:
    """To be called between two steps of long work; yields when the time slice is over.

    Raises `ClientDisconnectedError` when the result is not `wanted` any more.
    """

    def __init__(self, runtime: "Runtime", wanted: Callable[[], bool] = always_wanted) -> None:
        self._runtime = runtime
        self._wanted = wanted
        self._end = runtime.now() + SLICE_SECONDS

    def __call__(self) -> None:
        """Yield if the time slice is over, and begin the next one."""
        if self._runtime.now() >= self._end:
            self._runtime.yield_now()
            if not self._wanted():
                raise ClientDisconnectedError
            self._end = self._runtime.now() + SLICE_SECONDS


@dataclass(frozen=True, slots=True)
class Runtime:
    """A clock, a way to sleep, and a way to start a background task.

    Between two looks at the sockets, at most one request and one background task get a time slice,
    however many have work to do. So a new request never waits for more than two slices.
    """

    now: Callable[[], float]
    sleep: Callable[[float], object]
    spawn: Callable[[Callable[[], None]], object]
    _request_turn: AbstractContextManager[object] = field(default_factory=RLock)
    _background_turn: AbstractContextManager[object] = field(default_factory=RLock)

    def yield_now(self) -> None:
        """Yield between two time slices of a request."""
        with self._request_turn:
            self.sleep(0)

    def wait(self, seconds: float) -> None:
        """Wait at least `seconds` for the next time slice of a background task."""
        self.sleep(seconds)
        with self._background_turn:
            self.sleep(0)

    def time_slice(self, wanted: Callable[[], bool] = always_wanted) -> TimeSlice:
        """Return a new time slice, which begins now."""
        return TimeSlice(self, wanted)
