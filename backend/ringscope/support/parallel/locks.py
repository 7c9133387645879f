"""Locks for the deterministic simulation packages, which must not import `threading` directly."""

from collections.abc import Callable
from functools import cache
from threading import Lock, RLock

#: Held while a user's node has instrumented functions, and by other threads while they run a node.
USERS_CODE = RLock()


def once[Result](compute: Callable[[], Result]) -> Callable[[], Result]:
    """Return a thread-safe function that calls `compute` once and then returns the cached result.

    Concurrent callers wait for the first call, so one thread can compute a value in advance for
    another. `cached_property` would compute it twice.
    """
    lock = Lock()
    cached = cache(compute)

    def result() -> Result:
        with lock:
            return cached()

    return result
