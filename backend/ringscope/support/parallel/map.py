"""A parallel `map` that works with any `concurrent.futures` executor."""

from collections import deque
from collections.abc import Callable, Generator, Iterable
from functools import partial
from itertools import islice
from typing import TYPE_CHECKING

import ringscope
from ringscope.support.system.signals import result_of

if TYPE_CHECKING:
    from concurrent.futures import Executor


class ReleaseError(RuntimeError):
    """A remote worker has a different Ringscope release than the process that sent it the work."""


def same_release[Result](work: Callable[..., Result]) -> Callable[..., Result]:
    """Wrap `work`, a function for remote workers, so that it first checks the worker's release.

    The wrapper raises `ReleaseError` if that Ringscope release differs from the one running here.
    """
    return partial(_call_in_release, ringscope.__version__, work)


def _call_in_release[Result](
    release: str, work: Callable[..., Result], *arguments: object
) -> Result:
    if release != ringscope.__version__:
        raise ReleaseError(
            f"a worker has Ringscope {ringscope.__version__} and its client {release}; "
            "install the same release on all machines"
        )
    return work(*arguments)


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
    run_batch = same_release(partial(_map_batch, work))
    remaining = iter(items)
    batches = iter(lambda: list(islice(remaining, batch)), [])
    futures = (executor.submit(run_batch, chunk) for chunk in batches)
    pending = deque(futures if max_ahead is None else islice(futures, max(1, max_ahead // 4)))
    try:
        while pending:
            yield from result_of(pending.popleft())
            if max_ahead is not None:
                pending.extend(islice(futures, min(2, max_ahead - len(pending))))
    finally:
        for future in pending:
            future.cancel()


def _map_batch[Item, Result](work: Callable[[Item], Result], items: Iterable[Item]) -> list[Result]:
    return list(map(work, items))
