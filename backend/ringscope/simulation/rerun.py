"""Recompute parts of a run to inspect them in detail, or to see what a change would have done.

A run does not store its past states. `Rerun` computes them again, starting from a checkpoint if
there is one. A *span* is a batch of consecutive ticks, which is faster to compute than the same
ticks one by one.
"""

from collections.abc import Callable, Collection, Container, Iterator, Mapping, Sequence
from contextlib import closing, contextmanager
from dataclasses import dataclass
from functools import cached_property
from typing import Any, NamedTuple

from ringscope.actions.action import Action
from ringscope.events import (
    AnyEvent,
    MessagesHeld,
    MessagesReleased,
    MessagesSent,
    NodeFailed,
    OperationEnded,
    OperationStarted,
    PeerLeft,
)
from ringscope.peers.membership.lists import DOWN
from ringscope.simulation.checkpoints import CHECKPOINT_INTERVAL, Checkpoints
from ringscope.simulation.cluster import Cluster
from ringscope.simulation.scenario import Scenario

#: A checkpoint is saved if a fault is due within this many ticks. This is more than one interval,
#: so that the last messages before the fault also come after a checkpoint.
_BEFORE_FAULT = CHECKPOINT_INTERVAL + 5
_TRAFFIC = frozenset({MessagesSent, MessagesHeld, MessagesReleased})


class QueryError(ValueError):
    """A question about a run cannot be answered. The message says why."""

    def _render_traceback_(self) -> list[str]:
        """Return the lines that IPython shows instead of a traceback."""
        from ringscope.support.tracebacks import render_briefly

        return render_briefly(self)


class _TickFields(NamedTuple):
    cluster: Cluster
    number: int
    events: list[AnyEvent]


class ComputedTick(_TickFields):
    """A tick that has just been computed: the cluster after the tick, its number and its events.

    If several ticks were computed in one batch, `number` is the last tick and `events` covers all
    of them. No fault begins or ends between these ticks. The properties are cached, because
    hundreds of traced operations may read them.
    """

    @cached_property
    def traffic(self) -> list[MessagesSent | MessagesHeld | MessagesReleased]:
        """The events of this tick that list individual messages as sent, held or released."""
        return [event for event in self.events if type(event) in _TRAFFIC]  # type: ignore[misc]

    @cached_property
    def peers_up(self) -> list[bool]:
        """Whether each peer was up when this tick's messages arrived, at index ``peer - 1``."""
        up: list[bool] = (self.cluster.group.state != DOWN).tolist()
        for event in self.events:
            if type(event) is PeerLeft or type(event) is NodeFailed:
                up[event.peer - 1] = True
        for peer in self.cluster.crashed_late:
            up[peer - 1] = True
        return up


class RerunCache:
    """Speeds up repeated reruns by keeping checkpoints and the most recently used cluster.

    Args:
        checkpoints: Where to save checkpoints, or None to save none.

    Attributes:
        operations: The client operations of the ticks computed so far, by transaction number.
        ends: The ends of these operations, by transaction number.
        alternatives: If not None, `analysis.why.alternatives` caches its results here between
            queries.
    """

    def __init__(self, checkpoints: Checkpoints | None = None) -> None:
        self.operations: dict[int, OperationStarted] = {}
        self.ends: dict[int, OperationEnded] = {}
        self.alternatives: dict[Any, Any] | None = None
        self._checkpoints = checkpoints
        self._last: Cluster | None = None

    def on_tick(self, tick: ComputedTick, saves: bool = True) -> None:
        """Record the client operations that started or ended in `tick`.

        If `saves` is True, this also saves a checkpoint when one is due.
        """
        for event in tick.events:
            if type(event) is OperationStarted:
                self.operations[event.transaction] = event
            elif type(event) is OperationEnded:
                self.ends[event.transaction] = event
        if saves and self._checkpoints is not None:
            self._checkpoints.save(tick.cluster)

    def keep_cluster(self, cluster: Cluster) -> None:
        """Keep `cluster` for reuse by `take_cluster`, and close the previously kept cluster."""
        self._drop_cluster()
        self._last = cluster

    def _drop_cluster(self) -> None:
        if self._last is not None:
            self._last.close()
            self._last = None

    def __del__(self) -> None:
        # A cluster has reference cycles, so its processes would otherwise run until the next
        # garbage collection.
        self._drop_cluster()

    def take_cluster(self, tick: int) -> Cluster | None:
        """Return the saved cluster that is closest to `tick` without being past it, or None.

        This is either the cluster from `keep_cluster` or a restored checkpoint. The caller may
        advance it, and must close it or pass it to `keep_cluster`.
        """
        if self._last is not None and self._last.tick > tick:
            self._drop_cluster()
        last = self._last
        self._last = None
        if self._checkpoints is None:
            return last
        best = self._checkpoints.latest_until(tick)
        if best is None or (last and best <= last.tick):
            return last
        return self._checkpoints.restore(best)


@dataclass(frozen=True, slots=True)
class Rerun:
    """Recomputes the ticks of a run on demand. Create it with `RunInputs.rerun`.

    Attributes:
        new_cluster: Creates the run's cluster in its initial state.
        until: The tick before which `ticks` and `spans` stop.
        yield_now: Called after every tick or batch, so that a server can handle other requests.
        injected: The actions that a user added while the run was in progress.
    """

    scenario: Scenario
    new_cluster: Callable[[], Cluster]
    until: int
    yield_now: Callable[[], object]
    cache: RerunCache
    injected: Sequence[Action] = ()

    @contextmanager
    def cluster_at(self, tick: int) -> Iterator[Cluster]:
        """Provide the cluster as it is after `tick` ticks, for use inside the `with` block only."""
        cluster = self.cache.take_cluster(tick) or self.new_cluster()
        try:
            while cluster.tick < tick and not cluster.finished:
                self.cache.on_tick(_span(cluster, tick))
                self.yield_now()
            yield cluster
        finally:
            self.cache.keep_cluster(cluster)

    def ticks(
        self, until: int | None = None, traced: Container[int] = range(0), since: int = 0
    ) -> Iterator[ComputedTick]:
        """Compute and yield each tick from `since` to just before `until` or `self.until`.

        The earlier of the two limits applies. Only the ticks in `traced` have events for individual
        messages.
        """
        end = self.until if until is None else min(until, self.until)
        with self.cluster_at(since) as cluster:
            while cluster.tick < end and not cluster.finished:
                yield self._record_tick(_step(cluster, cluster.tick in traced))
                self.yield_now()

    def spans(self, until: int | None = None, back_to: int | None = None) -> Iterator[ComputedTick]:
        """Yield the ticks before `until` in batches, which is faster if only the events are needed.

        It also saves checkpoints before faults, to speed up later reruns. If you will only rewind
        to one tick, pass it as `back_to`, so that at most one checkpoint is saved.
        """
        end = self.until if until is None else min(until, self.until)
        with self.cluster_at(0) as cluster:
            while cluster.tick < end and not cluster.finished:
                yield self._record_tick(_span(cluster, end), back_to)
                self.yield_now()

    def ticks_without(self, actions: Collection[Action], since: int) -> Iterator[ComputedTick]:
        """Recompute the run without `actions`, and yield each tick up to the end of the run.

        The yielded ticks begin at `since` at the latest. They may begin earlier, at a checkpoint.
        """
        yield from self._other_ticks(self._cluster_without(actions, since))

    def spans_without(
        self, actions: Collection[Action], since: int, until: int
    ) -> Iterator[ComputedTick]:
        """Recompute the run without `actions`, and yield batches of ticks up to before `until`.

        The first batch begins at tick `since` or earlier.
        """
        with closing(self._cluster_without(actions, since)) as cluster:
            while cluster.tick < until and not cluster.finished:
                yield _span(cluster, until)
                self.yield_now()

    def _cluster_without(self, actions: Collection[Action], since: int) -> Cluster:
        first = min([since, *(action.tick for action in actions)])
        cluster = self.cache.take_cluster(first) or self.new_cluster()
        cluster.cancel_actions(actions)
        return cluster

    def ticks_with_timeout(self, ticks: int) -> Iterator[ComputedTick]:
        """Yield all ticks of a variant of the run in which `OPERATION_TIMEOUT` is `ticks`."""
        original = self.new_cluster()
        scenario = self.scenario.with_(operation_timeout=ticks)
        return self._other_ticks(Cluster(scenario, seed=original.seed, actions=original.injected()))

    def ticks_with(self, others: Mapping[Action, Action]) -> Iterator[ComputedTick]:
        """Recompute the run with some actions replaced, and yield all its ticks.

        `others` maps each original action to its replacement.
        """
        cluster = self.new_cluster()
        cluster.replace_actions(others)
        return self._other_ticks(cluster)

    def _other_ticks(self, cluster: Cluster) -> Iterator[ComputedTick]:
        with closing(cluster):
            while not cluster.finished:
                yield _step(cluster, traced=False)
                self.yield_now()

    def _record_tick(self, tick: ComputedTick, back_to: int | None = None) -> ComputedTick:
        """Record `tick` in the cache and return it. Save a checkpoint only shortly before a fault.

        Checkpoints are slow to save, but one before a fault speeds up rerunning without that fault.
        With `back_to`, a checkpoint is skipped unless it is the last one up to that tick.
        """
        coming = range(tick.number + 1, tick.number + 1 + _BEFORE_FAULT)
        is_due = coming.start % CHECKPOINT_INTERVAL == 0 and tick.cluster.has_fault_in(coming)
        is_needed = back_to is None or back_to in coming[:CHECKPOINT_INTERVAL]
        self.cache.on_tick(tick, is_due and is_needed)
        return tick


def _span(cluster: Cluster, until: int) -> ComputedTick:
    """Compute a batch of ticks, stopping at `until` or the next checkpoint tick at the latest."""
    cluster.trace = False
    checkpoint = cluster.tick - cluster.tick % CHECKPOINT_INTERVAL + CHECKPOINT_INTERVAL
    events = cluster.advance(min(until, checkpoint, cluster.ticks))
    return ComputedTick(cluster, cluster.tick - 1, events)


def _step(cluster: Cluster, traced: bool) -> ComputedTick:
    cluster.trace = traced
    number = cluster.tick
    return ComputedTick(cluster, number, cluster.step())
