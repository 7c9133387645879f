"""Run a scenario to its end and pass every event to observers."""

import gc
from collections.abc import Callable, Iterable, Iterator
from contextlib import contextmanager
from typing import Any, Protocol

from ringscope.actions.action import Action
from ringscope.events import AnyEvent, Layer
from ringscope.scenario import Scenario
from ringscope.simulation.cluster import Cluster


class EventObserver(Protocol):
    """Receives the events of a run, each once and in order.  Must not modify the run.

    With an attribute `handlers` (a dict from event type to function) it receives only those types.
    """

    def on_event(self, event: AnyEvent) -> None:
        """Handle `event`."""


class EventDispatcher(dict[type, tuple[Callable[[Any], object], ...]]):
    """Handlers by event type."""

    def __init__(self, observers: Iterable[EventObserver]) -> None:
        self._observers = tuple(observers)

    def __missing__(self, kind: type) -> tuple[Callable[[Any], object], ...]:
        handlers = [_handler(observer, kind) for observer in self._observers]
        found = self[kind] = tuple(handler for handler in handlers if handler is not None)
        return found


def _handler(observer: Any, kind: type) -> Callable[[Any], object] | None:
    handlers: dict[type, Callable[[Any], object]] | None = getattr(observer, "handlers", None)
    if handlers is not None:
        return handlers.get(kind)
    name = "on_event" if hasattr(observer, "on_event") else "see"  # its name in release 0.6
    handler: Callable[[Any], object] = getattr(observer, name)
    return handler


def run(
    scenario: Scenario,
    seed: int | None = None,
    observers: Iterable[EventObserver] = (),
    actions: Iterable[Action] = (),
    trace: bool = True,
    counted: Layer | None = None,
    until: int | None = None,
) -> Cluster:
    """Run `scenario` to its end, or to tick `until`, and return the cluster in that state.

    seed: replaces the scenario's own; actions: injected ones.
    trace: whether to emit events about single messages (`MessagesSent`, `MessagesHeld`,
    `MessagesReleased`, `MessagesCounted`).
    counted: layer whose messages are counted even without `trace`.
    """
    cluster = Cluster(scenario, seed=seed, actions=actions, trace=trace, counted=counted)
    audience = EventDispatcher(observers)
    end = cluster.ticks if until is None else min(until, cluster.ticks)
    while cluster.tick < end:
        for event in cluster.advance(end):
            for see in audience[type(event)]:
                see(event)
    return cluster


@contextmanager
def deferred_gc() -> Iterator[None]:
    """Collect garbage once at the end instead of during the runs inside.

    Runs create no cycles, and looking for them took a fifth of the time.
    """
    collects = gc.isenabled()
    gc.disable()
    try:
        yield
    finally:
        if collects:  # else an outer call does it
            gc.collect(0)
            gc.enable()
