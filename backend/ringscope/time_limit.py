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
    """Set the `deadline` (in Unix time, or infinity) that `check_time` enforces in this context.

    Raises `OutOfTimeError` at once if the deadline has already passed.
    """
    token = _DEADLINE.set(deadline if deadline < inf else None)
    try:
        check_time()
        yield
    finally:
        _DEADLINE.reset(token)


def check_time() -> None:
    """Raise `OutOfTimeError` if a deadline has passed."""
    if (deadline := _DEADLINE.get()) is not None and now() >= deadline:
        raise OutOfTimeError
