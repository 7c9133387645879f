"""Compute copies of a run, either at once or in short steps between a server's requests.

An *experiment* is a generator. It yields its progress from 0 to 1 after each step, and returns its
result. The code that needs a result calls `Experiments.get`, and need not know when it is computed.
"""

from collections.abc import Callable, Generator, Hashable, Iterator, Sequence
from contextlib import contextmanager, redirect_stderr, redirect_stdout
from io import StringIO
from typing import Any

from ringscope.events import AnyEvent
from ringscope.simulation.cluster import Cluster
from ringscope.simulation.scenario import Scenario
from ringscope.support.yielding import yield_hook

type Steps[T] = Generator[float, None, T]

#: The most ticks in one step of the built-in store. A user's code gets one tick per step.
_STEP_TICKS = 8


class NotReadyError(Exception):
    """A result needs an experiment that has not ended. Call `Experiments.step`, and try again."""


class Experiments:
    """Runs each experiment once, and keeps its result.

    Attributes:
        progress: The progress of the current experiment, from 0 to 1.
    """

    def __init__(self, scenario: Scenario) -> None:
        self._is_deferred = False
        self.progress = 0.0
        self._scenario = scenario
        self._running: dict[Hashable, Steps[Any]] = {}
        self._results: dict[Hashable, Any] = {}

    def get[T](self, name: Hashable, start: Callable[[], Steps[T]]) -> T:
        """Return the result of the experiment `name`, which `start` creates if it is new."""
        while name not in self._results:
            if name not in self._running:
                self._running[name] = start()
            if self._is_deferred:
                raise NotReadyError
            self.step()
            yield_hook.get()()
        result: T = self._results[name]
        return result

    @contextmanager
    def deferred(self) -> Iterator[None]:
        """Make `get` raise `NotReadyError` inside the block, instead of running an experiment."""
        self._is_deferred = True
        try:
            yield
        finally:
            self._is_deferred = False

    def forget(self, name: Hashable) -> None:
        """Free the memory of a result."""
        self._results.pop(name, None)

    def step(self) -> bool:
        """Do one step of the oldest running experiment. Return False if none is running."""
        if not self._running:
            return False
        name, steps = next(iter(self._running.items()))
        try:
            with _without_traces(self._scenario):
                self.progress = next(steps)
        except StopIteration as end:
            self._results[name] = end.value
            self.progress = 0.0
            del self._running[name]
        except BaseException:  # After Ctrl-C in a notebook, the experiment has to start again.
            del self._running[name]
            raise
        return True


@contextmanager
def _without_traces(scenario: Scenario) -> Iterator[None]:
    """Keep a copy of the run from printing, and from marking the user's C++ as out of control."""
    code: Any = scenario.code
    if scenario.capabilities.kind == "C++":
        had_run_away = code.has_run_away
        try:
            yield
        finally:
            code.has_run_away = had_run_away
    elif scenario.capabilities.kind == "Python":
        with redirect_stdout(StringIO()), redirect_stderr(StringIO()):
            yield
    else:
        yield


def advance(
    cluster: Cluster, until: int, on_events: Callable[[Sequence[AnyEvent]], object]
) -> Steps[None]:
    """Compute the ticks before `until`, but none after the end of `cluster`."""
    until = min(until, cluster.ticks)
    ticks = 1 if cluster.scenario.code else _STEP_TICKS
    while cluster.tick < until:
        on_events(cluster.advance(min(until, cluster.tick + ticks)))
        yield cluster.tick / until


def as_part[T](steps: Steps[T], first: float, last: float) -> Steps[T]:
    """Run `steps` as the part of an experiment in which progress goes from `first` to `last`."""
    while True:
        try:
            progress = next(steps)
        except StopIteration as end:
            result: T = end.value
            return result
        yield first + (last - first) * progress
