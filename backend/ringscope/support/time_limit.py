"""Limit the wall-clock time of a run. The limit can abort a run between ticks, but not alter it."""

from collections.abc import Iterator
from contextlib import contextmanager
from contextvars import ContextVar
from math import inf
from time import time

_DEADLINE = ContextVar[float | None]("deadline", default=None)


class OutOfTimeError(Exception):
    """Raised by `check_time` when the deadline set with `until` has passed."""


def now() -> float:
    """Return the current Unix time. Deadlines use it because it is comparable between machines."""
    return time()


@contextmanager
def until(deadline: float) -> Iterator[None]:
    """Set a `deadline` (Unix time, or infinity) for the `with` block.

    After the deadline, calls of `check_time` in the block raise `OutOfTimeError`. Entering the
    block also raises this error if the deadline has already passed.
    """
    with _DEADLINE.set(deadline if deadline < inf else None):
        check_time()
        yield


def check_time() -> None:
    """Raise `OutOfTimeError` if the deadline of the current `until` block has passed."""
    if (deadline := _DEADLINE.get()) is not None and now() >= deadline:
        raise OutOfTimeError
