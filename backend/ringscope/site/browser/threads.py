"""Green threads, as eventlet gives them to the server: the browser switches stacks at `sleep`."""

from collections.abc import Callable

import bridge
from pyodide.ffi import create_proxy, run_sync

_POLL_SECONDS = 0.002


def sleep(seconds: float) -> None:
    """Let the other threads run."""
    run_sync(bridge.sleep(seconds))


def spawn(function: Callable[[], None]) -> None:
    """Call `function` in a thread of its own."""
    bridge.spawn(create_proxy(function))


class GreenLock:
    """Stands in for `threading.Lock`, with which all green threads would wait for ever."""

    def __init__(self) -> None:
        self._locked = False

    def acquire(self, blocking: bool = True) -> bool:
        """Take the lock; return whether that has succeeded."""
        while self._locked:
            if not blocking:
                return False
            sleep(_POLL_SECONDS)
        self._locked = True
        return True

    def release(self, *_: object) -> None:
        """Free the lock."""
        self._locked = False

    def locked(self) -> bool:
        """Return whether a thread has the lock."""
        return self._locked

    __enter__, __exit__ = acquire, release
    _at_fork_reinit = release  # the standard library looks it up
