"""A parallel `map` that works with any `concurrent.futures` executor.

The executors of the standard library pickle a function or class by its name, which a worker cannot
find if it is from a script or a notebook. So a `Task` sends its call, and gets the outcome back, as
a pickle that contains such code. An executor with threads pickles nothing.
"""

import pickle
from collections import deque
from collections.abc import Callable, Generator, Iterable
from functools import partial
from itertools import islice
from typing import TYPE_CHECKING, Any, cast

import ringscope
from ringscope.support.system.signals import result_of

if TYPE_CHECKING:
    from concurrent.futures import Executor


class ReleaseError(RuntimeError):
    """A remote worker has a different Ringscope release than the process that sent it the work."""


class Task[Result]:
    """A call of `work` that has been submitted to `executor`.

    Attributes:
        future: The executor's future. Its result may be pickled, so use `result` instead.
    """

    def __init__(
        self, executor: "Executor", work: Callable[..., Result], *arguments: object
    ) -> None:
        self.future = executor.submit(_Call(partial(work, *arguments)))

    def result(self) -> Result:
        """Wait for the call, and return its result or raise its exception.

        Raises `ReleaseError` if the worker has another release of Ringscope.
        """
        outcome = result_of(self.future)
        if isinstance(outcome, _PickledOutcome):
            outcome = outcome.load()
        return cast(Result, outcome)


class _Call:
    def __init__(self, call: Callable[[], object]) -> None:
        self._release = ringscope.__version__
        self._call = call

    def __call__(self) -> object:
        _check_release(self._release)
        return self._call()

    def __reduce__(self) -> tuple[Any, ...]:
        # The call is unpickled only when it runs. An earlier error would break the whole executor.
        return partial, (_call_pickled, self._release, _pickle_by_value(self._call))


class _PickledOutcome:
    """A result, or an exception together with the text of its `traceback`."""

    def __init__(self, outcome: object, traceback: str | None = None) -> None:
        self._pickled = _pickle_by_value(outcome)
        self._traceback = traceback

    def load(self) -> object:
        outcome = pickle.loads(self._pickled)
        if self._traceback is not None:
            raise outcome from RuntimeError(f"in a worker process:\n{self._traceback}")
        return outcome


def _call_pickled(release: str, call: bytes) -> _PickledOutcome:
    _check_release(release)
    try:
        result = pickle.loads(call)()
    except Exception as error:
        if type(error).__module__ != "__main__":
            raise
        from traceback import format_exc

        return _PickledOutcome(error, format_exc())
    return _PickledOutcome(result)


def _check_release(release: str) -> None:
    if release != ringscope.__version__:
        raise ReleaseError(
            f"a worker has Ringscope {ringscope.__version__} and its client {release}; "
            "install the same release on all machines"
        )


def _pickle_by_value(value: object) -> bytes:
    from ringscope.support.parallel.pickling import pickle_by_value  # It loads cloudpickle.

    return pickle_by_value(value)


def map_parallel[Item, Result](
    work: Callable[[Item], Result],
    items: Iterable[Item],
    executor: "Executor | None",
    batch: int = 1,
    max_ahead: int | None = None,
) -> Generator[Result]:
    """Yield `work(item)` for every item, in the order of `items`.

    Closing the generator cancels the batches that have not started.

    Args:
        executor: Runs the work. If None, the work is done in this process.
        batch: The number of items that are submitted as one task.
        max_ahead: The maximum number of pending batches, or None to submit all at once. The number
            starts at a quarter of this and then grows, because the caller may stop early.
    """
    if executor is None:
        yield from map(work, items)
        return
    remaining = iter(items)
    batches = iter(lambda: list(islice(remaining, batch)), [])
    tasks = (Task(executor, _map_batch, work, chunk) for chunk in batches)
    pending = deque(tasks if max_ahead is None else islice(tasks, max(1, max_ahead // 4)))
    try:
        while pending:
            yield from pending.popleft().result()
            if max_ahead is not None:
                pending.extend(islice(tasks, min(2, max_ahead - len(pending))))
    finally:
        for task in pending:
            task.future.cancel()


def _map_batch[Item, Result](work: Callable[[Item], Result], items: Iterable[Item]) -> list[Result]:
    return list(map(work, items))
