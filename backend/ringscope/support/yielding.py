"""Let a server handle other requests in the middle of long work, such as parsing a scenario.

The server wraps the work in `yielding`, and long loops iterate through `in_slices`. Outside such a
block, the loops run as usual.
"""

from collections.abc import Callable, Iterable, Iterator
from contextlib import contextmanager
from contextvars import ContextVar

#: Called between two steps of long work.
yield_hook: ContextVar[Callable[[], object]] = ContextVar("between_lines", default=lambda: None)


@contextmanager
def yielding(yield_now: Callable[[], object]) -> Iterator[None]:
    """Set `yield_hook` to `yield_now` inside the `with` block."""
    with yield_hook.set(yield_now):
        yield


def in_slices[Item](items: Iterable[Item]) -> Iterable[Item]:
    """Iterate over `items`, and call `yield_hook` before each one if it is set."""
    if (yield_now := yield_hook.get(None)) is None:
        return items
    return _call_before_each(yield_now, items)


def _call_before_each[Item](call: Callable[[], object], items: Iterable[Item]) -> Iterator[Item]:
    for item in items:
        call()
        yield item
