"""What is known of one operation: its rounds, the copies of its key, and the incidents before."""

from bisect import bisect_right
from collections import defaultdict
from collections.abc import Iterable, Iterator, Mapping, Sequence
from functools import cached_property
from itertools import chain, takewhile
from math import inf
from typing import TYPE_CHECKING, NamedTuple

from ringscope.actions.operations import OPERATIONS
from ringscope.events import (
    CopyDropped,
    CopyStored,
    OperationEnded,
    OperationStarted,
    PeerFailed,
)
from ringscope.history.properties import properties_of
from ringscope.history.properties.store import Consistency
from ringscope.protocol.store.messages import Copy, Version
from ringscope.simulation.cluster import Cluster
from ringscope.simulation.rerun import ComputedTick, QueryError, Rerun
from ringscope.why.alternatives import Alternatives, CallTracker
from ringscope.why.causes import CauseTracker, endings
from ringscope.why.nodes import has_handlers
from ringscope.why.store.rounds import Round, RoundTracker

if TYPE_CHECKING:
    from ringscope.why.nodes.handler_calls import HandlerTracker, Lineage


class Writer(NamedTuple):
    """An operation that wrote a copy, and the tick in which the first replica stored it."""

    transaction: int
    kind: str
    tick: int


class TracedRun:
    """A run, computed once to follow some operations to their ends, or to its own.

    traced: these operations; raises `QueryError` if one does not exist.
    stored, dropped: by key, the copies that peers stored and removed.
    endings: its actions that end a fault.
    has_handlers: its peers run users' code.
    is_linearizable: it is meant to be, or has a workload, so an answer can be wrong.
    max_work: as for `Alternatives`.
    """

    def __init__(self, rerun: Rerun, transactions: Iterable[int], max_work: float = inf) -> None:
        self.rerun, self.operations = rerun, rerun.cache.operations
        scenario = rerun.scenario
        self.t_cleanup, self.timeout = scenario.t_cleanup, scenario.operation_timeout
        self.has_handlers = has_handlers(scenario)
        self.is_linearizable = any(one.name == Consistency.name for one in properties_of(scenario))
        self.incidents, self.calls = CauseTracker(), CallTracker(scenario)
        self.endings = endings(rerun)
        self.stored: dict[str, list[CopyStored]] = defaultdict(list)
        self.dropped: dict[str, list[CopyDropped]] = defaultdict(list)
        # What clients' writes stored, by key and version, by key and value, and by key for creates.
        self.by_version: dict[tuple[str, Version], list[CopyStored]] = defaultdict(list)
        self.by_value: dict[tuple[str, str | None], list[CopyStored]] = defaultdict(list)
        self.created: dict[str, list[CopyStored]] = defaultdict(list)
        self.traced = [TracedOperation(self, one) for one in _find(rerun, [*transactions])]
        self._follow()
        wanted = [self.calls.ids[one.started.transaction] for one in self.traced]
        self.alternatives = Alternatives(rerun, self.calls, wanted, max_work)

    def contradicted_writes(self, started: OperationStarted) -> list[OperationStarted]:
        """Return the writes that the answer to an operation contradicts."""
        wrong = self.calls.checked_answers(started.key).wrong.get(started.transaction)
        others = wrong.others if wrong else ()
        return [self.operations[one.transaction] for one in others if not one.observes]

    @cached_property
    def handlers(self) -> "HandlerTracker":
        """The calls of users' nodes during the traced operations."""
        from ringscope.why.nodes.handler_calls import HandlerTracker, operation_ticks

        return HandlerTracker(operation_ticks([one.started for one in self.traced], self.timeout))

    @cached_property
    def write_handlers(self) -> "HandlerTracker":
        """The calls of users' nodes for all `contradicted_writes`, from one more run."""
        from ringscope.why.nodes.handler_calls import HandlerTracker, operation_ticks

        writes = [write for one in self.traced for write in self.contradicted_writes(one.started)]
        watched = operation_ticks(writes, self.timeout)
        handlers = HandlerTracker(watched)
        handlers.play(self.rerun, max(watched) + 1)
        return handlers

    @cached_property
    def story_handlers(self) -> "HandlerTracker":
        """All calls of users' nodes that the stories of the operations need, from one more run."""
        from ringscope.why.nodes.story import record_story, story_ticks

        ends = {one.last_tick for one in self.traced}
        ticks = {tick for end in ends for tick in story_ticks(self.rerun, end)}
        peers = {call.peer for one in self.traced for call in one.lineage.calls}
        return record_story(self.rerun, ticks, peers)

    def _add_stored(self, event: CopyStored) -> None:
        self.stored[event.key].append(event)
        if event.cause == "write":
            self.by_version[event.key, event.version].append(event)
            self.by_value[event.key, event.value].append(event)
            writer = self.operations.get(event.version[1])
            if writer and not OPERATIONS[writer.kind].needs_key:
                self.created[event.key].append(event)

    def _follow(self) -> None:
        """Compute the run until all operations are settled; each gets only the ticks of its own."""
        rerun, calls = self.rerun, self.calls
        coming = sorted(self.traced, key=lambda one: -one.started.tick)
        pending: list[TracedOperation] = []
        # Events about messages are expensive, so a tick is added only while an operation runs.
        traced = {one.started.tick for one in coming}
        first = max(0, min(traced, default=0) - 1)
        ticks = chain(rerun.spans(first), rerun.ticks(traced=traced, since=first))
        for tick in self.handlers.ticks(rerun) if self.has_handlers else ticks:
            for tracker in (self.incidents, calls):
                tracker.on_tick(tick)
            for event in tick.events:
                if isinstance(event, CopyStored):
                    self._add_stored(event)
                elif isinstance(event, CopyDropped):
                    self.dropped[event.key].append(event)
            while coming and coming[-1].started.tick <= tick.number + 1:
                pending.append(coming.pop())
            ended = {one.transaction: one for one in tick.events if type(one) is OperationEnded}
            for operation in pending:
                if operation.ended is None:
                    operation.on_tick(tick)
                    operation.ended = ended.get(operation.started.transaction)
                    if operation.ended is None:
                        traced.add(tick.number + 1)
            pending = [
                one
                for one in pending
                if one.ended is None or not calls.is_settled(calls.ids[one.ended.transaction])
            ]
            if not (pending or coming):
                break


class TracedOperation:
    """One operation of `run` up to its end.

    copies: by tick, the copies of its key after that tick by peer, from the tick before its start.
    copies_at_start: those of the peers that ran when it started; a crash in that tick may be first.
    disks_at_start, listed: of the built-in store after that tick, the copies of crashed peers, and
    the members that the coordinator listed.
    """

    def __init__(self, run: TracedRun, started: OperationStarted) -> None:
        self.run, self.incidents, self.started = run, run.incidents, started
        self.ended: OperationEnded | None = None
        self.copies: dict[int, Mapping[int, Copy]] = {}
        self.copies_at_start: Mapping[int, Copy] = {}
        self.disks_at_start: Mapping[int, Copy] = {}
        self.listed: frozenset[int] = frozenset()
        self._rounds = RoundTracker(started)

    @property
    def last_tick(self) -> int:
        """The tick in which it ended, or the last one that is known."""
        return self.ended.tick if self.ended else max(self.copies)

    @property
    def rounds(self) -> list[Round]:
        """Its rounds in order."""
        return self._rounds.rounds

    @cached_property
    def lineage(self) -> "Lineage":
        """What users' nodes did for it; they have no rounds."""
        return self.run.handlers.lineage(self.started, self.last_tick)

    @cached_property
    def stored(self) -> list[CopyStored]:
        """All copies of its key that peers had stored by its end."""
        return self.by_its_end(self.run.stored[self.started.key])

    def by_its_end(self, stored: list[CopyStored]) -> list[CopyStored]:
        """Return those of these copies, in order of time, that were stored by its end."""
        return stored[: bisect_right(stored, self.last_tick, key=lambda event: event.tick)]

    def writer(self, copy: Copy) -> Writer | None:
        """Return the operation that wrote `copy`; None if it is not known.

        A coordinator that repairs a copy may give it a version of its own.
        """
        run, key = self.run, self.started.key
        same = self.by_its_end(run.by_version[key, copy.version]) or [
            event
            for event in self.by_its_end(run.by_value[key, copy.value])
            if event.version < copy.version
        ]
        if not same:
            return None
        newest = max(event.version for event in same)
        tick = min(event.tick for event in same if event.version == newest)
        return Writer(newest[1], self.run.operations[newest[1]].kind, tick)

    def on_tick(self, tick: ComputedTick) -> None:
        """Process the next tick, from the one before its start to its end."""
        self.copies[tick.number] = dict(_copies(tick.cluster, self.started.key))
        if tick.number == self.started.tick:
            before = takewhile(lambda event: event != self.started, tick.events)
            crashed = {event.peer for event in before if isinstance(event, PeerFailed)}
            held = self.copies.get(tick.number - 1, {}).items()
            self.copies_at_start = {peer: copy for peer, copy in held if peer not in crashed}
        if tick.number >= self.started.tick and not self.run.has_handlers:
            self._rounds.on_tick(tick)
            if tick.number == self.started.tick:
                self._note_group(tick.cluster)

    def _note_group(self, cluster: Cluster) -> None:
        key, ring = self.started.key, cluster.store_node(self.started.coordinator).stabiliser.ring
        self.disks_at_start = {p: disk[key] for p, disk in cluster.disks.items() if key in disk}
        self.listed = ring.listed if ring else frozenset()


def _find(rerun: Rerun, transactions: Sequence[int]) -> Iterator[OperationStarted]:
    known, wanted = rerun.cache.operations, {*transactions}
    for _ in () if wanted <= known.keys() else rerun.spans():
        if wanted <= known.keys():
            break
    last = sum(one.tick < rerun.until for one in known.values())
    for transaction in transactions:
        if not 1 <= transaction <= last:
            others = f"they are numbered from 1 to {last}" if last else "there are none"
            raise QueryError(
                f"there is no operation {transaction} in the first {rerun.until} ticks; {others}"
            )
        yield known[transaction]


def _copies(cluster: Cluster, key: str) -> Iterator[tuple[int, Copy]]:
    for number, node in enumerate(cluster.nodes, start=1):
        copy = node.copies.get(key)
        if copy is not None:
            yield number, copy
