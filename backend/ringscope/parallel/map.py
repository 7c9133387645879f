"""The one parallel map, on any executor of `concurrent.futures`."""

from collections import deque
from collections.abc import Callable, Generator, Iterable
from functools import partial
from itertools import islice
from typing import TYPE_CHECKING, TypeVar

from ringscope.compat import same_release
from ringscope.system.signals import result_of

if TYPE_CHECKING:
    from concurrent.futures import Executor

Item = TypeVar("Item")
Result = TypeVar("Result")


def map_parallel(
    work: Callable[[Item], Result],
    items: Iterable[Item],
    executor: "Executor | None",
    batch: int = 1,
    max_ahead: int | None = None,
) -> Generator[Result, None, None]:
    """Yield `work` of every item, in order; without an executor this process does the work.

    batch: items given to a process at a time.
    max_ahead: batches that are submitted before their results are needed; None: all of them.  The
    map begins with a quarter, for a caller that may soon stop or need the executor itself.
    Closing the generator cancels the batches that have not begun.
    """
    if executor is None:
        yield from map(work, items)
        return
    each, remaining = same_release(partial(_each, work)), iter(items)
    batches = iter(lambda: [*islice(remaining, batch)], [])
    futures = (executor.submit(each, some) for some in batches)
    pending = deque(futures if max_ahead is None else islice(futures, max(1, max_ahead // 4)))
    try:
        while pending:
            yield from result_of(pending.popleft())
            if max_ahead is not None:
                pending.extend(islice(futures, min(2, max_ahead - len(pending))))
    finally:
        for future in pending:
            future.cancel()


def _each(work: Callable[[Item], Result], items: Iterable[Item]) -> list[Result]:
    return [*map(work, items)]
