"""Decide which stored runs give way to a new run, or to a guest's new action.

Only *plain* runs are deleted for this: runs that have no label, no injected action, no branch and
no parent. Every other run is somebody's work. If such runs fill the space, the change is refused.

The runs of guests have a space of their own, so they never displace a run started with the token.
"""

from collections import Counter, defaultdict, deque
from collections.abc import Callable, Sequence
from operator import attrgetter

from ringscope.actions.action import Action
from ringscope.server.limits import ServerLimits
from ringscope.server.problems import ProblemError, conflict, too_many
from ringscope.server.storage.run_index import RunIndex, size_of, size_of_actions
from ringscope.server.storage.stored_run import RunEntry, StoredRun


class RunCapacity:
    """Chooses the runs to delete. It changes nothing itself.

    Args:
        is_idle: Returns whether the run with a given id stands still and has no viewers.
        client_of: Returns the client who has started a run. The client who uses the most space
            loses a run first.
    """

    def __init__(
        self,
        index: RunIndex,
        limits: ServerLimits,
        is_idle: Callable[[str], bool],
        client_of: Callable[[RunEntry], str],
    ) -> None:
        self._index = index
        self._limits = limits
        self._is_idle = is_idle
        self._client_of = client_of

    def choose_for_new(self, new: StoredRun) -> list[RunEntry]:
        """Return the runs to delete before `new` is stored.

        Raises `ProblemError` if it cannot fit.
        """
        size = size_of(new)
        evicted = self._choose_for_bytes(new, size, growth=size)
        plain = self._list_plain(new, evicted)
        # Runs that are being watched may exceed this number for a while.
        excess = len(plain) + 1 - self._limits.stored_runs
        return evicted + self._choose(plain, excess, lambda _: 1)

    def choose_for_actions(self, run: StoredRun, actions: Sequence[Action]) -> list[RunEntry]:
        """Return the runs to delete before `actions` are injected into `run`.

        Raises `ProblemError` if they cannot fit.
        """
        growth = size_of_actions(actions)
        before = self._index.find(run.id)
        size = before.size if before else size_of(run)
        return self._choose_for_bytes(run, size + growth, growth)

    def _choose_for_bytes(self, run: StoredRun, size: int, growth: int) -> list[RunEntry]:
        """Return the runs to delete, so that `run` can grow by `growth` bytes to `size` bytes."""
        evicted: list[RunEntry] = []
        for owner, limit, whose in self._list_spaces(run.owner):
            if size > limit:
                raise too_many(
                    f"this run would take {size:,} bytes, but {whose} can take at most {limit:,} "
                    "bytes on this server; use a shorter scenario",
                    "too-large",
                )
            used = self._index.count_bytes(owner)
            # An earlier release may have stored far more. We only keep that from growing, because
            # deleting it all at once would surprise its owner.
            excess = used + growth - max(limit, used) - _total_size(evicted)
            if excess <= 0:
                continue
            plain = [old for old in self._list_plain(run, evicted) if owner in (None, old.owner)]
            chosen = self._choose(plain, excess, attrgetter("size"))
            if _total_size(chosen) < excess:
                raise _no_capacity(whose, limit)
            evicted += chosen
        return evicted

    def _list_spaces(self, owner: str) -> list[tuple[str | None, int, str]]:
        """Return each space that a run of `owner` uses: its owner, its bytes, and words for it.

        The owner None stands for all guests.
        """
        limits = self._limits
        if not owner:
            return [("", limits.run_bytes, "the runs")]
        return [
            (owner, limits.guest_run_bytes, "the runs of one guest"),
            (None, limits.all_guest_run_bytes, "the runs of all guests"),
        ]

    def _list_plain(self, run: StoredRun, evicted: Sequence[RunEntry]) -> list[RunEntry]:
        # The database does not have the new action or branch yet.
        excluded = {run.id, run.parent, *(old.id for old in evicted)}
        plain = self._index.list_plain(of_guests=bool(run.owner))
        return [old for old in plain if old.id not in excluded]

    def _choose(
        self, runs: list[RunEntry], excess: int, weight_of: Callable[[RunEntry], int]
    ) -> list[RunEntry]:
        """Return idle `runs` whose weights add up to `excess`, or all idle runs if they weigh less.

        The client with the most weight loses its oldest run first. `runs` must be oldest first.
        """
        if excess <= 0:
            return []
        weights = Counter[str]()
        candidates = defaultdict[str, deque[int]](deque)  # Indexes in `runs`, by client.
        for index, run in enumerate(runs):
            client = self._client_of(run)
            weights[client] += weight_of(run)
            if self._is_idle(run.id):
                candidates[client].append(index)
        evicted = []
        while excess > 0 and candidates:
            client = max(candidates, key=lambda name: (weights[name], -candidates[name][0]))
            evicted.append(run := runs[candidates[client].popleft()])
            weights[client] -= weight_of(run)
            excess -= weight_of(run)
            if not candidates[client]:
                del candidates[client]
        return evicted


def _total_size(runs: Sequence[RunEntry]) -> int:
    return sum(run.size for run in runs)


def _no_capacity(whose: str, limit: int) -> ProblemError:
    return conflict(
        f"{whose} can take at most {limit:,} bytes on this server, and this space is full. Runs "
        "with a label, actions or branches are never deleted automatically. Delete a run that you "
        "no longer need, on the start page or with `DELETE /api/runs/ID`. If you have none, ask "
        "the server's operator",
        "runs-full",
    )
