"""Tasks: functions that may run in the server process or in a worker process."""

from collections.abc import Callable, Hashable, Iterator
from copy import copy
from functools import wraps
from typing import Any, Concatenate, Generic, NamedTuple, ParamSpec, TypeVar

import msgspec

from ringscope.server.arguments import arguments_of, call

P = ParamSpec("P")
T = TypeVar("T")


class TaskContext:
    """What a task gets from the process in which it runs.

    `now`: returns the time in seconds. `yield_now`: to be called between two steps of long work;
    yields to other requests, and raises `ClientDisconnectedError` once the client has gone.
    """

    def __init__(self, now: Callable[[], float], max_cached: int = 1) -> None:
        self.now = now
        self.yield_now: Callable[[], object] = lambda: None
        self._max_cached = max_cached
        self._cache: dict[Hashable, Any] = {}  # the most recently used value comes last

    def __contains__(self, key: Hashable) -> bool:
        return key in self._cache

    def cached(self, key: Hashable, make: Callable[[], T]) -> T:
        """Return the value that an earlier task cached under `key`, else that of `make`."""
        value: T = self._cache.pop(key) if key in self._cache else make()
        self._cache[key] = value
        while len(self._cache) > self._max_cached:
            del self._cache[next(iter(self._cache))]
        return value

    def with_yield(self, yield_now: Callable[[], object]) -> "TaskContext":
        """Return this context, with the same cache, for a task that calls `yield_now`."""
        context = copy(self)
        context.yield_now = yield_now
        return context

    def run(self, task: "Task[T]") -> T:
        """Return the only result of `task`."""
        [result] = task.results(self)
        return result


class Task(NamedTuple, Generic[T]):
    """A function and its arguments without the context; made by `task`.

    `kind`: name of the `TaskKind` that limits it in worker processes.
    """

    function: Callable[..., Iterator[T]]
    arguments: msgspec.Struct
    kind: str

    def results(self, context: TaskContext) -> Iterator[T]:
        """Run the task and yield its results; raises `ProblemError` if it fails."""
        results: Iterator[T] = call(self.function, context, self.arguments)
        return results


def task(
    kind: str = "runs",
) -> Callable[[Callable[Concatenate[TaskContext, P], Iterator[T]]], Callable[P, Task[T]]]:
    """Decorate a generator function: called without its context, it returns a `Task`.

    Arguments and results must be types that msgspec can encode.
    """

    def decorate(
        function: Callable[Concatenate[TaskContext, P], Iterator[T]],
    ) -> Callable[P, Task[T]]:
        @wraps(function)
        def make_task(*arguments: P.args, **named: P.kwargs) -> Task[T]:
            return Task(function, arguments_of(function)(*arguments, **named), kind)

        return make_task

    return decorate
