"""Choose the stored runs to delete when a limit is reached."""

from collections import Counter, defaultdict, deque
from collections.abc import Callable, Sequence

from ringscope.server.storage.stored_run import RunEntry


def choose_evicted(
    runs: Sequence[RunEntry],
    limit: int,
    weight_of: Callable[[RunEntry], int],
    client_of: Callable[[RunEntry], str],
    can_delete: Callable[[RunEntry], bool],
) -> list[RunEntry]:
    """Return the runs to delete, so that the total weight of the others is at most `limit`.

    The client with the most weight loses its oldest run first. `runs` must be sorted oldest first.
    If too few runs can be deleted, the others still exceed the limit.
    """
    if (excess := sum(map(weight_of, runs)) - limit) <= 0:
        return []
    weights = Counter[str]()
    candidates = defaultdict[str, deque[int]](deque)  # Indexes in `runs`, by client.
    for index, run in enumerate(runs):
        weights[client_of(run)] += weight_of(run)
        if can_delete(run):
            candidates[client_of(run)].append(index)
    evicted = []
    while excess > 0 and candidates:
        client = max(candidates, key=lambda name: (weights[name], -candidates[name][0]))
        evicted.append(run := runs[candidates[client].popleft()])
        weights[client] -= weight_of(run)
        excess -= weight_of(run)
        if not candidates[client]:
            del candidates[client]
    return evicted
