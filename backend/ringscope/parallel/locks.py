"""The locks of those packages that must not import `threading`, since they decide a run."""

from collections.abc import Callable
from functools import cache
from threading import Lock, RLock
from typing import TypeVar

Result = TypeVar("Result")

#: Held while the functions of a user's node are exchanged, and by other threads that play a node.
USERS_CODE = RLock()


def once(compute: Callable[[], Result]) -> Callable[[], Result]:
    """Return a function that calls `compute` the first time; other callers wait for its result.

    So one thread may compute a value ahead for another; `cached_property` would compute it twice.
    """
    lock, cached = Lock(), cache(compute)

    def result() -> Result:
        with lock:
            return cached()

    return result
