"""Run a cluster and pass its events to observers. Most code uses this through `RunInputs.run`."""

import gc
from collections.abc import Callable, Iterable, Iterator
from contextlib import contextmanager
from typing import Any, Protocol

from ringscope.events import AnyEvent
from ringscope.simulation.cluster import Cluster


class EventObserver(Protocol):
    """Receives the events of a run, each once and in order. It must not modify the run.

    If an observer has an attribute `handlers`, a dict from event type to function, those functions
    are called instead of `on_event`, and other event types are skipped.
    """

    def on_event(self, event: AnyEvent) -> None:
        """Handle `event`."""


class EventDispatcher(dict[type, tuple[Callable[[Any], object], ...]]):
    """Passes events to observers. As a dict, it caches the handlers of each event type."""

    def __init__(self, observers: Iterable[EventObserver]) -> None:
        self._observers = tuple(observers)

    def dispatch(self, events: Iterable[AnyEvent]) -> None:
        """Pass each event to the observers that handle its type, in the order they were given."""
        for event in events:
            for handle in self[type(event)]:
                handle(event)

    def __missing__(self, kind: type) -> tuple[Callable[[Any], object], ...]:
        handlers = [_handler(observer, kind) for observer in self._observers]
        found = self[kind] = tuple(handler for handler in handlers if handler is not None)
        return found


def _handler(observer: Any, kind: type) -> Callable[[Any], object] | None:
    handlers: dict[type, Callable[[Any], object]] | None = getattr(observer, "handlers", None)
    if handlers is not None:
        return handlers.get(kind)
    handler: Callable[[Any], object] = observer.on_event
    return handler


def run_with_observers(
    cluster: Cluster,
    observers: EventDispatcher,
    until: int | None = None,
    yield_now: Callable[[], object] | None = None,
) -> None:
    """Advance `cluster` to tick `until`, or to the end if that is None, and dispatch its events.

    `yield_now` is called after every tick. Without it, several ticks may be computed in one batch.
    """
    end = cluster.ticks if until is None else min(until, cluster.ticks)
    while cluster.tick < end:
        observers.dispatch(cluster.step() if yield_now else cluster.advance(end))
        if yield_now:
            yield_now()


@contextmanager
def deferred_gc() -> Iterator[None]:
    """Disable the garbage collector inside the block, to make runs faster.

    Searching for reference cycles took a fifth of a run's time. One collection follows the block,
    unless the collector was already disabled before.
    """
    collects = gc.isenabled()
    gc.disable()
    try:
        yield
    finally:
        if collects:  # Otherwise an enclosing block does this.
            gc.collect(0)
            gc.enable()
