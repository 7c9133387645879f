"""Runs that can be computed again, to inspect some of their ticks in detail."""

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
    OperationStarted,
    PeerLeft,
)
from ringscope.protocol.membership.lists import DOWN
from ringscope.scenario import Scenario
from ringscope.simulation.checkpoints import CHECKPOINT_INTERVAL, Checkpoints
from ringscope.simulation.cluster import Cluster

#: More than an interval, so that the last messages before a fault follow a checkpoint, too.
_BEFORE_FAULT = CHECKPOINT_INTERVAL + 5
_TRAFFIC = frozenset({MessagesSent, MessagesHeld, MessagesReleased})


class QueryError(ValueError):
    """A query that this run cannot answer; the message states the reason."""


class _TickFields(NamedTuple):
    cluster: Cluster
    number: int
    events: list[AnyEvent]


class ComputedTick(_TickFields):
    """A tick that has just been computed: the cluster after it, and its events.

    In a span, the events of the ticks before it come first; no fault begins or ends between them.
    Its properties are cached, since each of a hundred traced operations may ask for them.
    """

    @cached_property
    def traffic(self) -> list[MessagesSent | MessagesHeld | MessagesReleased]:
        """Its events about single messages."""
        return [event for event in self.events if type(event) in _TRAFFIC]  # type: ignore[misc]

    @cached_property
    def peers_up(self) -> list[bool]:
        """By peer (peer p at p - 1): whether it was up when messages arrived in this tick."""
        up: list[bool] = (self.cluster.group.state != DOWN).tolist()
        for event in self.events:
            if type(event) is PeerLeft or type(event) is NodeFailed:
                up[event.peer - 1] = True
        for peer in self.cluster.crashed_late:
            up[peer - 1] = True
        return up


class RerunCache:
    """Results of a run that make the next rerun faster: the last cluster, and checkpoints.

    checkpoints: None to keep none.
    operations: by transaction, as far as the run has been computed.
    alternatives: if it is set, answers keep their `why.alternatives` there for the next ones.
    """

    def __init__(self, checkpoints: Checkpoints | None = None) -> None:
        self.operations: dict[int, OperationStarted] = {}
        self.alternatives: dict[Any, Any] | None = None
        self._checkpoints = checkpoints
        self._last: Cluster | None = None

    def on_tick(self, tick: ComputedTick, saves: bool = True) -> None:
        """Store the operations of `tick`; saves: and a checkpoint, if one is due."""
        for event in tick.events:
            if type(event) is OperationStarted:
                self.operations[event.transaction] = event
        if saves and self._checkpoints is not None:
            self._checkpoints.save(tick.cluster)

    def keep_cluster(self, cluster: Cluster) -> None:
        """Store a cluster that is no longer in use."""
        self._drop_cluster()
        self._last = cluster

    def _drop_cluster(self) -> None:
        if self._last is not None:
            self._last.close()
            self._last = None

    def __del__(self) -> None:
        self._drop_cluster()  # it refers to itself, and would wait for the garbage collector

    def take_cluster(self, tick: int) -> Cluster | None:
        """Remove and return the latest cluster that is not after `tick`; None if there is none."""
        if self._last is not None and self._last.tick > tick:
            self._drop_cluster()
        last, self._last = self._last, None
        best = None if self._checkpoints is None else self._checkpoints.latest_until(tick)
        if self._checkpoints is None or best is None or (last and best <= last.tick):
            return last
        return self._checkpoints.restore(best)


@dataclass(frozen=True, slots=True)
class Rerun:
    """A run that can be computed again, up to tick `until`; `RunInputs.rerun` makes one.

    new_cluster: returns its cluster before the first tick.
    yield_now: called after every tick; lets a server handle other requests.
    injected: the actions that a person added while it played.
    """

    scenario: Scenario
    new_cluster: Callable[[], Cluster]
    until: int
    yield_now: Callable[[], object]
    cache: RerunCache
    injected: Sequence[Action] = ()

    @contextmanager
    def cluster_at(self, tick: int) -> Iterator[Cluster]:
        """Lend the cluster after `tick` ticks."""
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
        """Yield the ticks from `since` to `until` - 1; None: to the end.

        traced: ticks that have events about each message.
        """
        end = self.until if until is None else min(until, self.until)
        with self.cluster_at(since) as cluster:
            while cluster.tick < end and not cluster.finished:
                yield self._passed(_step(cluster, cluster.tick in traced))
                self.yield_now()

    def spans(self, until: int | None = None, back_to: int | None = None) -> Iterator[ComputedTick]:
        """Yield the ticks before `until` in spans, which is faster if only their events matter.

        back_to: the only tick to which the caller returns, so that one checkpoint is enough.
        """
        end = self.until if until is None else min(until, self.until)
        with self.cluster_at(0) as cluster:
            while cluster.tick < end and not cluster.finished:
                yield self._passed(_span(cluster, end), back_to)
                self.yield_now()

    def ticks_without(self, actions: Collection[Action], since: int) -> Iterator[ComputedTick]:
        """Yield the ticks of the run without `actions`, from `since` or earlier to its end."""
        yield from self._other_ticks(self._cluster_without(actions, since))

    def spans_without(
        self, actions: Collection[Action], since: int, until: int
    ) -> Iterator[ComputedTick]:
        """Yield, like `ticks_without`, the ticks before `until` in spans."""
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
        """Yield all ticks of the run with another `OPERATION_TIMEOUT`."""
        same, scenario = self.new_cluster(), self.scenario.with_(operation_timeout=ticks)
        return self._other_ticks(Cluster(scenario, seed=same.seed, actions=same.injected()))

    def ticks_with(self, others: Mapping[Action, Action]) -> Iterator[ComputedTick]:
        """Yield all ticks of the run with `others` in the places of some actions."""
        cluster = self.new_cluster()
        cluster.replace_actions(others)
        return self._other_ticks(cluster)

    def _other_ticks(self, cluster: Cluster) -> Iterator[ComputedTick]:
        with closing(cluster):
            while not cluster.finished:
                yield _step(cluster, traced=False)
                self.yield_now()

    def _passed(self, tick: ComputedTick, back_to: int | None = None) -> ComputedTick:
        """A checkpoint takes as long as the ticks since the last one, so a pass saves only those
        shortly before a fault: the run without that fault begins there.
        """
        coming = range(tick.number + 1, tick.number + 1 + _BEFORE_FAULT)
        is_due = coming.start % CHECKPOINT_INTERVAL == 0 and tick.cluster.has_fault_in(coming)
        is_needed = back_to is None or back_to in coming[:CHECKPOINT_INTERVAL]
        self.cache.on_tick(tick, is_due and is_needed)
        return tick


def _span(cluster: Cluster, until: int) -> ComputedTick:
    """Compute some ticks before `until`, up to the next checkpoint at most."""
    cluster.trace = False
    checkpoint = cluster.tick - cluster.tick % CHECKPOINT_INTERVAL + CHECKPOINT_INTERVAL
    events = cluster.advance(min(until, checkpoint, cluster.ticks))
    return ComputedTick(cluster, cluster.tick - 1, events)


def _step(cluster: Cluster, traced: bool) -> ComputedTick:
    cluster.trace = traced
    number = cluster.tick
    return ComputedTick(cluster, number, cluster.step())
