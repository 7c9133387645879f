"""Green threads for the browser, which replace those that eventlet provides on the server.

Threads switch only in `sleep`, where the browser suspends the current stack.
"""

from collections.abc import Callable

import bridge
from pyodide.ffi import create_proxy, run_sync

_POLL_SECONDS = 0.002


def sleep(seconds: float) -> None:
    """Suspend this green thread for `seconds`, and let the others run meanwhile."""
    run_sync(bridge.sleep(seconds))


def spawn(function: Callable[[], None]) -> None:
    """Call `function` in a new green thread."""
    bridge.spawn(create_proxy(function))


class GreenLock:
    """A replacement for `threading.Lock` that lets other green threads run while it waits.

    Waiting for a real lock would block all green threads forever, including the lock's holder.
    """

    def __init__(self) -> None:
        self._locked = False

    def acquire(self, blocking: bool = True) -> bool:
        """Acquire the lock and return True, or return False if it is held and not `blocking`."""
        while self._locked:
            if not blocking:
                return False
            sleep(_POLL_SECONDS)
        self._locked = True
        return True

    def release(self, *_: object) -> None:
        """Release the lock."""
        self._locked = False

    def locked(self) -> bool:
        """Return whether the lock is held."""
        return self._locked

    __enter__ = acquire
    __exit__ = release
    _at_fork_reinit = release  # The standard library expects locks to have this method.
