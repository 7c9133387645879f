"""Decide whether the faults explain the damage to one key of a user's store.

Crashes of other peers explain nothing, and neither do crashes that left time for repair. To know
both even if a store hides its copies, we follow where a correct store on the ring has the key:

1. A confirmed write puts the key on its replicas.
2. A peer that stops loses its copy, unless it comes back with its disk.
3. When the key's replicas have not changed for the time to repair, all of them have it again.

For example, the key is on peers 1, 2 and 3. If they crash at ticks 100, 105 and 110, the key is
lost. If they crash at ticks 100, 200 and 300, a correct store still has it.

The assignment's design has no versions. So an old copy can win, if a fault has kept a write from
that copy. This too is about one key, and about one write.
"""

from collections.abc import Iterator
from itertools import combinations
from math import inf
from typing import Any

from ringscope.actions.operations import OPERATIONS
from ringscope.checking.audit.exemptions.course import NEAR_TICKS
from ringscope.checking.audit.exemptions.evidence import Evidence, Group
from ringscope.checking.audit.exemptions.key_risks import KEY_EVENTS, Copies
from ringscope.checking.audit.lost_state import find_excess_loss, max_lost_peers
from ringscope.checking.audit.violation import Violation
from ringscope.checking.properties.fault_free import recovery_ticks
from ringscope.checking.properties.property import recovery_limits
from ringscope.events import (
    AnyEvent,
    CopyStored,
    MembersJoined,
    MembersRemoved,
    OperationEnded,
    OperationStarted,
    PeerFailed,
    PeerLeft,
    PeerStarted,
)
from ringscope.simulation.scenario import Scenario
from ringscope.simulation.scenario.course_driver import TEST_TICKS

#: The course's tests leave this time for repair between their crashes.
_COURSE_REPAIR_TICKS = TEST_TICKS[2] - TEST_TICKS[1]


def find_loss_of_holders(run: Evidence, broken: Violation) -> int | None:
    """Return the tick in which crashes took the last copy of the key of `broken`, or None."""
    if not _is_on_ring(run.scenario, broken):
        return None
    asked, answered = run.critical_ticks(broken)
    return run.show(_Holders(run, broken.key or ""), answered).lost.find_start(asked)


def find_loss_of_state(run: Evidence, broken: Violation) -> int | None:
    """Return the tick in which more peers than tolerated had lost the key of `broken`, or None."""
    asked, answered = run.critical_ticks(broken)
    if not _is_on_ring(run.scenario, broken):
        return _find_loss_off_ring(run, broken.key, answered)
    holders = run.show(_Holders(run, broken.key or ""), answered)
    holders.repair_until(asked)
    return holders.weakened.find_start(asked)


def find_missed_write(run: Evidence, broken: Violation) -> int | None:
    """Return the tick of a write of the key of `broken` that a fault kept from a copy, or None."""
    incidents = run.disturbances.incidents.all
    has_faults = any(incident.action or incident.kind != "joined" for incident in incidents)
    if not (has_faults and _is_on_ring(run.scenario, broken)):
        return None
    asked, answered = run.critical_ticks(broken)
    return run.show(_OldCopies(run, broken.key or ""), answered).missed.find_start(asked)


def find_split(run: Evidence, broken: Violation) -> int | None:
    """Return the tick in which a split of the replicas of the key of `broken` began, or None."""
    if not _is_on_ring(run.scenario, broken):
        return None
    asked, answered = run.critical_ticks(broken)
    return run.show(_OldCopies(run, broken.key or ""), answered).split.find_start(asked)


def find_race(run: Evidence, broken: Violation) -> int | None:
    """Return the tick since which operations on the key of `broken` have raced, or None.

    Without versions, replicas may apply overlapping writes in different orders. They then differ
    until the next write. A read that overlaps a write can be wrong only while it runs.
    """
    if not _is_on_ring(run.scenario, broken):
        return None
    pending: dict[int, OperationStarted] = {}
    racing: dict[int, int] = {}  # The tick in which each transaction has met another one.
    diverged = None
    for event in run.events:
        if event.tick > broken.tick:
            break
        if type(event) is OperationStarted and event.key == broken.key:
            for other in pending.values():
                if event.writes or other.writes:
                    racing[event.transaction] = racing[other.transaction] = event.tick
                if event.writes and other.writes:
                    diverged = event.tick
            pending[event.transaction] = event
        elif type(event) is OperationEnded and (start := pending.pop(event.transaction, None)):
            if start.writes and event.outcome == "success" and start.transaction not in racing:
                diverged = None
    return racing.get(broken.transaction or 0, diverged)


def _is_on_ring(scenario: Scenario, broken: Violation) -> bool:
    return bool(broken.key) and scenario.capabilities.uses_ring and not scenario.workload


def _repair_ticks(scenario: Scenario) -> int:
    allowed = recovery_ticks(scenario)
    if not scenario.has_course_schedule:
        return allowed
    return min(allowed, max(_COURSE_REPAIR_TICKS, recovery_limits(scenario).handover))


class _Periods:
    """The periods in which wrong answers about a key are exempt for one reason."""

    def __init__(self) -> None:
        self._periods: list[tuple[int, float]] = []  # The first tick and the end of each period.

    @property
    def is_open(self) -> bool:
        return bool(self._periods) and self._periods[-1][1] == inf

    def open(self, tick: int) -> None:
        if not self.is_open:
            self._periods.append((tick, inf))

    def close(self, tick: int) -> None:
        if self.is_open:
            self._periods[-1] = self._periods[-1][0], tick

    def includes(self, tick: int) -> bool:
        return bool(self._periods) and tick < self._periods[-1][1]

    def find_start(self, asked: int) -> int | None:
        """Return the start of the first period that had not ended before the tick `asked`."""
        return next((first for first, end in self._periods if end > asked), None)


class _Holders:
    """An observer that tracks the peers on which a correct store has `key`.

    Attributes:
        lost: The periods from the loss of the last copy until the next confirmed write.
        weakened: The periods in which more replicas lack the key than the node tolerates.
    """

    def __init__(self, run: Evidence, key: str) -> None:
        self.lost = _Periods()
        self.weakened = _Periods()
        self._scenario = run.scenario
        self._key = key
        self._run = run
        self._group = Group(run.scenario)
        self._repair_ticks = _repair_ticks(run.scenario)
        self._copies = Copies()
        self._shows_copies = False
        self._writes: dict[int, OperationStarted] = {}  # The pending writes, by transaction.
        self._holders: set[int] = set()
        self._stopped_holders: set[int] = set()  # Their copies are not replaced yet.
        self._replicas: set[int] = set()
        self._changed_at: int | None = None  # The start of the repair that is going on.
        self._is_uncertain = False  # Whether a fault may have kept a copy from one of `_holders`.
        self._has_unnoticed_restart = False
        self._has_weak_write = False
        kinds: list[Any] = [*self._group.handlers, *KEY_EVENTS]
        self.handlers = dict.fromkeys(kinds, self.on_event)

    def on_event(self, event: AnyEvent) -> None:
        self.repair_until(event.tick)
        self._group.on_event(event)
        if isinstance(event, KEY_EVENTS) and event.key != self._key:
            return
        self._copies.on_event(event)
        match event:
            case CopyStored():
                self._shows_copies = True
            case OperationStarted(writes=True):
                self._writes[event.transaction] = event
            case OperationEnded() if event.transaction in self._writes:
                self._on_end_of_write(self._writes.pop(event.transaction), event)
            case PeerFailed() | PeerLeft():
                self._on_stop(event.peer, event.tick)
            case PeerStarted() if event.peer in self._stopped_holders:
                self._on_restart(event)
        self._has_weak_write |= self.weakened.is_open and bool(self._writes)
        self._note_change_of_replicas(event.tick)

    def repair_until(self, tick: int) -> None:
        """Put the key on all its replicas, if their time to repair has ended by `tick`."""
        if self._changed_at is None or tick < self._changed_at + self._repair_ticks:
            return
        began = self._changed_at
        ended = began + self._repair_ticks
        self._changed_at = None
        peers = self._holders | self._replicas
        # The course's design sends each copy once, and only when a member list changes.
        if self._has_unnoticed_restart or _is_hindered(self._run, peers, began, ended):
            self._has_unnoticed_restart = False
            self._is_uncertain = True
        elif self._holders:
            self._holders = set(self._replicas)
            self._stopped_holders.clear()
            self._is_uncertain = False
            if not self._has_weak_write:
                self.weakened.close(ended)

    def _on_end_of_write(self, start: OperationStarted, end: OperationEnded) -> None:
        if end.outcome != "success":
            return
        self._holders = set(start.replicas or self._group.replicas(self._key))
        self._stopped_holders = self._holders - self._group.presence.up.keys()
        self._holders -= self._stopped_holders
        peers = {start.coordinator, *self._holders}
        self._is_uncertain = _is_hindered(self._run, peers, start.tick, end.tick)
        self.lost.close(end.tick)
        is_repairing = self._changed_at is not None
        if not (is_repairing and self.weakened.is_open):
            self._has_weak_write = False
            self.weakened.close(end.tick)
        if OPERATIONS[start.kind].deletes:  # A crash cannot lose a deleted key.
            self._holders.clear()

    def _on_stop(self, peer: int, tick: int) -> None:
        was_holder = peer in self._holders
        if was_holder:
            self._holders.remove(peer)
            self._stopped_holders.add(peer)
        if self._has_lost_key(was_holder=was_holder):
            self.lost.open(tick)
        tolerated = max_lost_peers(self._scenario, self._scenario.peers)
        if was_holder and len(self._stopped_holders) > tolerated:
            self.weakened.open(tick)

    def _has_lost_key(self, *, was_holder: bool) -> bool:
        if self._shows_copies:
            is_explained = self._is_uncertain or not self._holders
            return is_explained and self._copies.has_vanished
        # A confirmed write is on a quorum, so a fault can have kept it from one replica at most.
        return was_holder and len(self._holders) <= (1 if self._is_uncertain else 0)

    def _on_restart(self, event: PeerStarted) -> None:
        if event.keeps_store and self._scenario.capabilities.uses_disk:
            self._stopped_holders.remove(event.peer)
            self._holders.add(event.peer)
        elif any(event.peer in self._group.listed_by(holder) for holder in self._holders):
            self._has_unnoticed_restart = True

    def _note_change_of_replicas(self, tick: int) -> None:
        if not self._scenario.capabilities.has_member_lists:
            return  # The ring keeps the peers that are down, so no other peer gets a copy.
        replicas = set(self._group.replicas(self._key))
        if replicas != self._replicas:
            self._replicas = replicas
            self._changed_at = tick


class _OldCopies:
    """An observer that finds the periods in which a client may get an old copy of `key`.

    Attributes:
        missed: From a write that may not have reached every copy, until a write that has.
        split: From the removal of a live replica until its repair. If a client writes in that time,
            the period lasts until a write that has reached every copy.
    """

    def __init__(self, run: Evidence, key: str) -> None:
        self.missed = _Periods()
        self.split = _Periods()
        self._has_split_write = False
        self._is_split = False
        self._is_deleted = False
        self._run = run
        self._key = key
        self._group = Group(run.scenario)
        self._copies = Copies()
        self._shows_copies = False
        self._writes: dict[int, OperationStarted] = {}  # The pending writes, by transaction.
        self._last_write = -inf
        self._last_repair = -inf
        self._replicas: set[int] = set()
        self._may_have_spares = False
        kinds: list[Any] = [*self._group.handlers, *KEY_EVENTS]
        self.handlers = dict.fromkeys(kinds, self.on_event)

    def on_event(self, event: AnyEvent) -> None:
        self._group.on_event(event)
        if isinstance(event, KEY_EVENTS) and event.key != self._key:
            return
        self._copies.on_event(event)
        match event:
            case CopyStored():
                self._shows_copies = True
            case OperationStarted(writes=True):
                self._writes[event.transaction] = event
                self._last_write = event.tick
                self._replicas = set(self._group.replicas(self._key))
                self._has_split_write |= self.split.includes(event.tick)
                if self._has_split_write:
                    self.split.open(event.tick)
                if self._is_hindered(event, event.tick):
                    self.missed.open(event.tick)
            case OperationEnded() if event.transaction in self._writes:
                self._on_end_of_write(self._writes.pop(event.transaction), event)
            case MembersJoined() | MembersRemoved() if self._replicas:
                self._on_change_of_list(event.tick)
        if not isinstance(event, KEY_EVENTS):
            self._follow_split(event.tick)

    def _on_change_of_list(self, tick: int) -> None:
        # Peers send their copies when a list changes, and such a copy can overtake a write.
        self._last_repair = tick
        if tick - self._last_write <= NEAR_TICKS:
            self.missed.open(tick)
        group = self._group
        replicas = set(group.replicas(self._key))
        # A peer keeps its copy if it has replaced a replica for a while, or is replaced itself.
        is_replaced = not group.members.isdisjoint(self._replicas - replicas)
        self._may_have_spares |= is_replaced
        self._replicas = replicas

    def _follow_split(self, tick: int) -> None:
        group = self._group
        if group.is_split and any(map(group.is_taken_for_dead, group.replicas(self._key))):
            self._is_split = True
            self._may_have_spares |= bool(self._replicas)
            self.split.open(tick)
        elif self._is_split:
            self._is_split = False
            if not self._has_split_write:
                self.split.close(tick + _repair_ticks(self._run.scenario))

    def _on_end_of_write(self, start: OperationStarted, end: OperationEnded) -> None:
        has_spares = self._may_have_spares
        if self._shows_copies:
            has_spares = has_spares and not self._replicas.issuperset(self._copies.held)
        is_racing = start.tick - self._last_repair <= NEAR_TICKS
        has_wrong_ring = bool(start.replicas) and not self._replicas.issuperset(start.replicas)
        if has_spares or is_racing or has_wrong_ring or self._is_hindered(start, end.tick):
            self.missed.open(start.tick)
        # An update after a delete succeeds only on old copies, which it then keeps alive.
        elif end.outcome == "success" and not (self._is_deleted and start.kind == "update"):
            self.missed.close(end.tick)
            if not self._is_split:
                self._has_split_write = False
                self.split.close(end.tick)
        if end.outcome == "success" and start.kind != "update":
            self._is_deleted = OPERATIONS[start.kind].deletes

    def _is_hindered(self, write: OperationStarted, until: int) -> bool:
        peers = {write.coordinator, *write.replicas, *self._replicas}
        return _is_hindered(self._run, peers, write.tick, until)


def _is_hindered(run: Evidence, peers: set[int], first: int, last: int) -> bool:
    """Return whether a fault was between two of `peers` in the ticks from `first` to `last`."""
    return any(
        obstacle.is_between(*pair)
        for obstacle in run.disturbances.obstacles
        if obstacle.began <= last and first < obstacle.cleared
        for pair in combinations(peers, 2)
    )


def _find_loss_off_ring(run: Evidence, key: str | None, answered: int) -> int | None:
    """Return when too many peers had lost their state, if one of them may have had `key`."""
    events = [event for event in run.events if event.tick <= answered]
    holders = {event.peer for event in events if type(event) is CopyStored and event.key == key}
    for burst in _split_by_repairs(run, events):
        since = find_excess_loss(run.scenario, burst)
        crashed = {event.peer for event in burst if type(event) in (PeerFailed, PeerStarted)}
        if since is not None and (not holders or holders & crashed):
            return since
    return None


def _split_by_repairs(run: Evidence, events: list[AnyEvent]) -> Iterator[list[Any]]:
    """Yield the stops and restarts in `events`, in groups with time for repair between them."""
    scenario = run.scenario
    burst: list[Any] = []
    seen: set[int] = set()
    # Only a member list tells a node that it has to repair. It may miss a quick restart.
    can_repair = scenario.capabilities.has_member_lists and not run.disturbances.obstacles
    for event in events:
        if type(event) is PeerStarted and event.peer not in seen:
            seen.add(event.peer)
            if event.peer <= scenario.peers:
                continue
        elif type(event) is PeerStarted:
            can_repair = False
        elif type(event) not in (PeerFailed, PeerLeft):
            continue
        if can_repair and burst and event.tick >= burst[-1].tick + _repair_ticks(scenario):
            yield burst
            burst = []
        burst.append(event)
    yield burst
