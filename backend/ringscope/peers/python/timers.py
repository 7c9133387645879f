"""The handler calls that a user's node has scheduled for later ticks."""

from collections.abc import Callable, Iterator
from operator import attrgetter
from typing import Any

import msgspec

from ringscope.peers.python.values import describe
from ringscope.peers.store.coordinator import NEVER

#: Two values of these types are equal if and only if `describe` gives the same text for them.
_PLAIN = frozenset({int, str, type(None)})
_DUE_TICK = attrgetter("due")


class Timer(msgspec.Struct, frozen=True):
    """A handler call that the node has scheduled with `Node.after`.

    Attributes:
        key: The result of `timer_key`. A new timer replaces the timer with the same key.
        since: The tick in which the timer was set.
        due: The tick in which the timer fires, unless the peer is paused or slowed.
        transaction: The client operation that the node was handling when it set the timer, or 0.
    """

    key: object
    since: int
    due: int
    transaction: int
    handler: Callable[..., object]
    arguments: tuple[Any, ...]


class Timers:
    """The timers of one node.

    Attributes:
        pending: The timers by key. Removing one cancels it.
        earliest: No timer is due before this tick. It may be too early until `update_earliest`.
    """

    def __init__(self) -> None:
        self.pending: dict[object, Timer] = {}
        self.earliest = NEVER

    def add(self, timer: Timer) -> None:
        """Add a timer, or replace the timer that has its key."""
        self.pending[timer.key] = timer
        if timer.due < self.earliest:
            self.earliest = timer.due

    def take_due(self, now: int) -> Iterator[Timer]:
        """Remove and yield the timers that are due by tick `now`, the earliest first."""
        due = []
        for timer in self.pending.values():  # A comprehension is slower for so few items.
            if timer.due <= now:
                due.append(timer)
        if len(due) > 1:
            due.sort(key=_DUE_TICK)
        for timer in due:
            # The handler of an earlier timer may have cancelled or replaced this one.
            if self.pending.get(timer.key) is timer:
                del self.pending[timer.key]
                yield timer

    def has_changed_arguments(self, method: object, arguments: tuple[Any, ...]) -> bool:
        """Return whether a timer of `method` has changed to these `arguments` since it was set."""
        if _PLAIN.issuperset(map(type, arguments)):
            return False
        pending = (timer.arguments for timer in self.pending.values() if timer.handler == method)
        return describe(arguments) in map(describe, pending)

    def update_earliest(self) -> None:
        """Set `earliest` to the tick of the next timer, or to `NEVER` if there is none."""
        earliest = NEVER
        for timer in self.pending.values():  # `min` would take three times as long.
            if timer.due < earliest:
                earliest = timer.due
        self.earliest = earliest


def timer_key(method: object, arguments: tuple[Any, ...]) -> object:
    """Return a hashable value that is equal for timers with the same method and arguments."""
    if not arguments:
        return method
    if _PLAIN.issuperset(map(type, arguments)):
        return method, arguments
    return method, describe(arguments)
