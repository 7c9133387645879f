"""Tasks: function calls that can run in the server process or in a worker process.

A task is written as a generator function, even if it has only one result:

    @task()
    def double(context: TaskContext, number: int) -> Iterator[int]:
        yield 2 * number

Calling `double(21)` computes nothing. It returns a `Task`, which can be passed to `TaskContext.run`
or `WorkerPool.results`.
"""

from collections.abc import Callable, Hashable, Iterator
from copy import copy
from functools import wraps
from typing import Any, Concatenate, NamedTuple

import msgspec

from ringscope.server.arguments import arguments_of, call


class TaskContext:
    """The clock and cache that a process provides to its tasks.

    Attributes:
        now: Returns the time in seconds. In a worker process this is processor time.
        yield_now: Long tasks call this between steps. In the server process it lets other requests
            run, and raises `ClientDisconnectedError` if the client has disconnected.
    """

    def __init__(self, now: Callable[[], float], max_cached: int = 1) -> None:
        self.now = now
        self.yield_now: Callable[[], object] = lambda: None
        self._max_cached = max_cached
        self._cache: dict[Hashable, Any] = {}  # the most recently used value comes last

    def __contains__(self, key: Hashable) -> bool:
        return key in self._cache

    def cached[T](self, key: Hashable, make: Callable[[], T]) -> T:
        """Return the value cached under `key`. If there is none, call `make` and cache its result.

        When the cache is full, the least recently used value is dropped.
        """
        value: T = self._cache.pop(key) if key in self._cache else make()
        self._cache[key] = value
        while len(self._cache) > self._max_cached:
            del self._cache[next(iter(self._cache))]
        return value

    def with_yield(self, yield_now: Callable[[], object]) -> "TaskContext":
        """Return a copy of this context that shares its cache but has another `yield_now`."""
        context = copy(self)
        context.yield_now = yield_now
        return context

    def run[T](self, task: "Task[T]") -> T:
        """Run a task that yields exactly one result in this process, and return the result."""
        [result] = task.results(self)
        return result


class Task[T](NamedTuple):
    """A deferred call of a generator function that has the decorator `@task`.

    Attributes:
        arguments: All arguments except the context.
        kind: The name of the `TaskKind` whose limits apply in a worker process.
    """

    function: Callable[..., Iterator[T]]
    arguments: msgspec.Struct
    kind: str

    def results(self, context: TaskContext) -> Iterator[T]:
        """Call the task's function with `context`, and return the iterator of its results."""
        results: Iterator[T] = call(self.function, context, self.arguments)
        return results


def task[**P, T](
    kind: str = "runs",
) -> Callable[[Callable[Concatenate[TaskContext, P], Iterator[T]]], Callable[P, Task[T]]]:
    """Return a decorator that makes a generator function return a `Task` instead of running.

    Callers omit the first argument, the context. msgspec must be able to encode the other arguments
    and the results. `kind` names the `TaskKind` whose limits apply in a worker process.
    """

    def decorate(
        function: Callable[Concatenate[TaskContext, P], Iterator[T]],
    ) -> Callable[P, Task[T]]:
        @wraps(function)
        def make_task(*arguments: P.args, **named: P.kwargs) -> Task[T]:
            return Task(function, arguments_of(function)(*arguments, **named), kind)

        return make_task

    return decorate
