"""Rerun a scenario and record what is needed to explain some of its client operations.

`TracedRun` holds the data that they share, such as the incidents. Each `TracedOperation` holds the
rounds of one operation and the copies of its key.
"""

__lazy_modules__ = ["ringscope.analysis.why.store.key_messages"]

from bisect import bisect_right
from collections import defaultdict
from collections.abc import Iterable, Iterator, Mapping, Sequence
from functools import cached_property
from itertools import chain, takewhile
from math import inf
from typing import TYPE_CHECKING, NamedTuple

from ringscope.actions.operations import OPERATIONS
from ringscope.analysis.why.alternatives import Alternatives, CallTracker
from ringscope.analysis.why.causes import CauseTracker, endings
from ringscope.analysis.why.nodes import has_handlers
from ringscope.analysis.why.store.key_messages import KeyMessages
from ringscope.analysis.why.store.rounds import Round, RoundTracker
from ringscope.checking.properties import properties_of
from ringscope.checking.properties.store import Consistency
from ringscope.events import (
    CopyDropped,
    CopyStored,
    OperationAnsweredLate,
    OperationEnded,
    OperationStarted,
    PeerFailed,
)
from ringscope.peers.store.messages import TRANSACTION, Copy, Version
from ringscope.simulation.cluster import Cluster
from ringscope.simulation.rerun import ComputedTick, QueryError, Rerun

if TYPE_CHECKING:
    from ringscope.analysis.why.nodes.handler_calls import HandlerTracker, Lineage


class Writer(NamedTuple):
    """An operation that wrote a copy, and the tick in which the first replica stored it."""

    transaction: int
    kind: str
    tick: int


class TracedRun:
    """Computes a run again, and traces the given operations until they or the run end.

    Raises `QueryError` if an operation does not exist. `max_work` is the work budget for further
    reruns (see `Alternatives`).

    Attributes:
        traced: The traced operations.
        stored: The events in which peers stored a copy, by key.
        dropped: The events in which peers dropped a copy, by key.
        endings: The actions that end a fault, such as `HEAL`.
        has_handlers: Whether the peers run a user's code.
        is_linearizable: Whether the run is checked for consistency, so that an answer can be wrong.
    """

    def __init__(self, rerun: Rerun, transactions: Iterable[int], max_work: float = inf) -> None:
        self.rerun = rerun
        self.operations = rerun.cache.operations
        scenario = rerun.scenario
        self.t_cleanup = scenario.t_cleanup
        self.timeout = scenario.operation_timeout
        self.has_handlers = has_handlers(scenario)
        self.is_linearizable = any(
            prop.name == Consistency.name for prop in properties_of(scenario)
        )
        self.incidents = CauseTracker()
        self.calls = CallTracker(scenario)
        self.endings = endings(rerun)
        self.stored: dict[str, list[CopyStored]] = defaultdict(list)
        self.dropped: dict[str, list[CopyDropped]] = defaultdict(list)
        # Copies stored by clients' writes: by (key, version), by (key, value), and, for creates
        # only, by key.
        self.by_version: dict[tuple[str, Version], list[CopyStored]] = defaultdict(list)
        self.by_value: dict[tuple[str, str | None], list[CopyStored]] = defaultdict(list)
        self.created: dict[str, list[CopyStored]] = defaultdict(list)
        self.traced = [
            TracedOperation(self, started)
            for started in _find_operations(rerun, list(transactions))
        ]
        self._follow()
        wanted = [self.calls.ids[operation.started.transaction] for operation in self.traced]
        self.alternatives = Alternatives(rerun, self.calls, wanted, max_work)

    def contradicted_writes(self, started: OperationStarted) -> list[OperationStarted]:
        """Return the writes that an operation's wrong answer contradicts. Empty if it is right."""
        wrong = self.calls.checked_answers(started.key).wrong.get(started.transaction)
        others = wrong.others if wrong else ()
        return [self.operations[other.transaction] for other in others if not other.observes]

    @cached_property
    def key_messages(self) -> KeyMessages:
        """The built-in store's messages about the keys of wrong answers."""
        return KeyMessages(self.rerun, self.alternatives)

    @cached_property
    def late_answers(self) -> dict[int, OperationAnsweredLate]:
        """The results that came after a timeout, by transaction number. This costs one rerun."""
        events = (event for span in self.rerun.spans() for event in span.events)
        return {
            event.transaction: event for event in events if type(event) is OperationAnsweredLate
        }

    @cached_property
    def handlers(self) -> "HandlerTracker":
        """The recorded handler calls of users' nodes while the traced operations ran."""
        from ringscope.analysis.why.nodes.handler_calls import HandlerTracker, operation_ticks

        return HandlerTracker(
            operation_ticks([operation.started for operation in self.traced], self.timeout)
        )

    @cached_property
    def write_handlers(self) -> "HandlerTracker":
        """The handler calls made during the writes that a traced operation's result contradicts.

        An example is the write that a stale read missed. Recording the calls costs one rerun.
        """
        from ringscope.analysis.why.nodes.handler_calls import HandlerTracker, operation_ticks

        writes = [
            write
            for operation in self.traced
            for write in self.contradicted_writes(operation.started)
        ]
        watched = operation_ticks(writes, self.timeout)
        handlers = HandlerTracker(watched)
        handlers.run(self.rerun, max(watched) + 1)
        return handlers

    @cached_property
    def story_handlers(self) -> "HandlerTracker":
        """The handler calls leading up to each operation's end, with variables and executed lines.

        The function `story_ticks` decides how far back they go. Recording them costs one rerun.
        """
        from ringscope.analysis.why.nodes.story import record_story, story_ticks

        ends = {operation.last_tick for operation in self.traced}
        ticks = {tick for end in ends for tick in story_ticks(self.rerun, end)}
        peers = {call.peer for operation in self.traced for call in operation.lineage.calls}
        return record_story(self.rerun, ticks, peers)

    def _add_stored(self, event: CopyStored) -> None:
        self.stored[event.key].append(event)
        if event.cause == "write":
            self.by_version[event.key, event.version].append(event)
            self.by_value[event.key, event.value].append(event)
            writer = self.operations.get(event.version[TRANSACTION])
            if writer and not OPERATIONS[writer.kind].needs_key:
                self.created[event.key].append(event)

    def _follow(self) -> None:
        """Compute the run, and record each traced operation, until all their results are final."""
        rerun = self.rerun
        calls = self.calls
        coming = sorted(self.traced, key=lambda operation: -operation.started.tick)
        pending: list[TracedOperation] = []
        # Message events are expensive, so they are recorded only in ticks in which an operation
        # runs.
        traced = {operation.started.tick for operation in coming}
        first = max(0, min(traced, default=0) - 1)
        ticks: Iterator[ComputedTick]
        if self.has_handlers:
            ticks = self.handlers.ticks(rerun)
        else:
            ticks = chain(rerun.spans(first), rerun.ticks(traced=traced, since=first))
        for tick in ticks:
            self.incidents.on_tick(tick)
            calls.on_tick(tick)
            for event in tick.events:
                if isinstance(event, CopyStored):
                    self._add_stored(event)
                elif isinstance(event, CopyDropped):
                    self.dropped[event.key].append(event)
            # An operation is recorded from the tick before its start.
            while coming and coming[-1].started.tick <= tick.number + 1:
                pending.append(coming.pop())
            ended = {
                event.transaction: event for event in tick.events if type(event) is OperationEnded
            }
            for operation in pending:
                if operation.ended is None:
                    operation.on_tick(tick)
                    operation.ended = ended.get(operation.started.transaction)
                    if operation.ended is None:
                        traced.add(tick.number + 1)
            # An operation that has ended may still depend on concurrent operations.
            pending = [
                operation
                for operation in pending
                if operation.ended is None
                or not calls.is_settled(calls.ids[operation.ended.transaction])
            ]
            if not (pending or coming):
                break


class TracedOperation:
    """The recorded history of one client operation, up to its end.

    Attributes:
        copies: The copies of the operation's key after each tick, by tick and then by peer. It
            begins with the tick before the operation's start.
        copies_at_start: The copies when the operation started, by peer. Peers that crashed earlier
            in the same tick are left out.
        disks_at_start: The copies on the disks of crashed peers after the start tick. Only for the
            built-in store.
        listed: The coordinator's member list after the start tick. Only for the built-in store.
    """

    def __init__(self, run: TracedRun, started: OperationStarted) -> None:
        self.run = run
        self.incidents = run.incidents
        self.started = started
        self.ended: OperationEnded | None = None
        self.copies: dict[int, Mapping[int, Copy]] = {}
        self.copies_at_start: Mapping[int, Copy] = {}
        self.disks_at_start: Mapping[int, Copy] = {}
        self.listed: frozenset[int] = frozenset()
        self._rounds = RoundTracker(started)

    @property
    def last_tick(self) -> int:
        """The tick in which the operation ended, or the last recorded tick if it has not."""
        return self.ended.tick if self.ended else max(self.copies)

    @property
    def rounds(self) -> list[Round]:
        """The operation's query and write rounds, in order. Empty for users' nodes."""
        return self._rounds.rounds

    @cached_property
    def lineage(self) -> "Lineage":
        """The handler calls that users' nodes made for this operation."""
        return self.run.handlers.lineage(self.started, self.last_tick)

    @cached_property
    def stored(self) -> list[CopyStored]:
        """The events in which a peer stored the operation's key, up to the operation's end."""
        return self.stored_by_end(self.run.stored[self.started.key])

    def stored_by_end(self, stored: list[CopyStored]) -> list[CopyStored]:
        """Return the events in `stored` up to the operation's end. They must be sorted by tick."""
        return stored[: bisect_right(stored, self.last_tick, key=lambda event: event.tick)]

    def writer(self, copy: Copy) -> Writer | None:
        """Return the operation that wrote `copy`, or None if it is not known.

        A repair may have given the copy a new version. Then the writer is the latest earlier write
        of the same value.
        """
        run = self.run
        key = self.started.key
        same = self.stored_by_end(run.by_version[key, copy.version])
        if not same:
            same_value = self.stored_by_end(run.by_value[key, copy.value])
            same = [event for event in same_value if event.version < copy.version]
        if not same:
            return None
        newest = max(event.version for event in same)
        tick = min(event.tick for event in same if event.version == newest)
        transaction = newest[TRANSACTION]
        return Writer(transaction, run.operations[transaction].kind, tick)

    def on_tick(self, tick: ComputedTick) -> None:
        """Record one tick. Call this in every tick of the operation, and in the tick before it."""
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
        key = self.started.key
        ring = cluster.store_node(self.started.coordinator).stabiliser.ring
        self.disks_at_start = {p: disk[key] for p, disk in cluster.disks.items() if key in disk}
        self.listed = ring.listed if ring else frozenset()


def _find_operations(rerun: Rerun, transactions: Sequence[int]) -> Iterator[OperationStarted]:
    known = rerun.cache.operations
    wanted = set(transactions)
    if not wanted <= known.keys():
        # Computing the run adds its operations to `known`.
        for _ in rerun.spans():
            if wanted <= known.keys():
                break
    last = sum(started.tick < rerun.until for started in known.values())
    for transaction in transactions:
        if not 1 <= transaction <= last:
            if last:
                others = f"the operations are numbered from 1 to {last}"
            else:
                others = "there are no operations in these ticks"
            raise QueryError(
                f"there is no operation {transaction} in the first {rerun.until} ticks; {others}"
            )
        yield known[transaction]


def _copies(cluster: Cluster, key: str) -> Iterator[tuple[int, Copy]]:
    for number, node in enumerate(cluster.nodes, start=1):
        copy = node.copies.get(key)
        if copy is not None:
            yield number, copy
