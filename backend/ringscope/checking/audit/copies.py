"""Follow the copies of a store. By default, a user's store has no property about lost keys.

An audit cannot replace this, because a quorum answers correctly although a copy is missing.
"""

from collections import Counter, defaultdict
from itertools import islice
from math import inf
from typing import Any, NamedTuple

from ringscope.actions.operations import OPERATIONS
from ringscope.checking.history.copies import CopyTracker
from ringscope.checking.history.membership_matrix import MembershipMatrix
from ringscope.events import (
    AnyEvent,
    CopyDropped,
    CopyStored,
    OperationEnded,
    OperationStarted,
    PeerFailed,
    PeerLeft,
    PeerStarted,
    TickEnded,
)
from ringscope.simulation.scenario import Scenario

#: The most keys with a missing copy that a state names. Examining one takes several replays.
_MAX_NAMED_KEYS = 10


class CopiesState(NamedTuple):
    """The copies of the keys that clients have written, from the end of `tick` on.

    Attributes:
        has_keys: Whether any such key was seen in a peer's store.
        incomplete: The number of keys that some of their replicas lack.
        missing: For the first few of those keys, the replicas that lack them.
        lost: A key that no running peer has any more, or None.
        is_lost_in_crash: Whether the last holder of a lost key went down with it.
        is_hidden: Whether there are such keys, but none of them was ever seen in a store, or C++
            has confirmed a copy that its table does not show.
    """

    tick: int = -1
    has_keys: bool = False
    incomplete: int = 0
    missing: tuple[tuple[str, tuple[int, ...]], ...] = ()
    lost: str | None = None
    is_lost_in_crash: bool = False
    is_hidden: bool = False


class CopyWatcher:
    """An observer that adds an entry to `states` whenever the state of the copies changes."""

    def __init__(self, scenario: Scenario) -> None:
        self.states = [CopiesState()]
        self.wrong_ring_ticks: set[int] = set()  # After these, a member had a wrong ring.
        self._has_lists = scenario.capabilities.has_member_lists
        self._membership = MembershipMatrix()
        self._copies = CopyTracker(self._membership, scenario.placement)
        # Other stores may add their own data to a value, so that equal copies seem to differ.
        self._compares_values = "replicas" in (scenario.capabilities.properties or ())
        self._values: dict[str, dict[int, str | None]] = {}  # last stored, by key and peer
        self._written: set[str] = set()  # The confirmed keys that nobody has tried to delete.
        self._used: list[str] = []  # in this tick
        self._missing: dict[str, tuple[int, ...]] = {}
        self._lost: dict[str, None] = {}
        self._is_cpp = scenario.capabilities.kind == "C++"
        self._has_other_tables = False
        kinds: list[Any] = [*self._membership.handlers, *self._copies.handlers]
        kinds += OperationStarted, OperationEnded, TickEnded
        self.handlers = dict.fromkeys(kinds, self.on_event)

    def on_event(self, event: AnyEvent) -> None:
        """Track the members, the copies and the written keys."""
        self._membership.on_event(event)
        self._copies.on_event(event)
        match event:
            case CopyStored():
                self._values.setdefault(event.key, {})[event.peer] = event.value
            case OperationStarted() | OperationEnded() if OPERATIONS[event.kind].deletes:
                self._written.discard(event.key)
                self._used.append(event.key)
            case OperationEnded(outcome="success") if OPERATIONS[event.kind].stores:
                self._written.add(event.key)
                self._used.append(event.key)
                # A solution may keep only its primary copies in `ht`, and the others elsewhere.
                seen = len(self._values.get(event.key, ()))
                self._has_other_tables |= self._is_cpp and 0 < seen < event.accepted
            case TickEnded():
                self._end_tick(event.tick)

    def _end_tick(self, tick: int) -> None:
        rings = self._membership.rings()
        if self._has_lists and rings.numbers.count(rings.expected) < len(rings.numbers):
            self.wrong_ring_ticks.add(tick)
        keys = [*self._copies.changes(), *self._used]
        self._used = []
        if not keys:
            return
        for key in keys:
            self._update(key)
        has_keys = not self._values.keys().isdisjoint(self._written)
        state = CopiesState(
            tick,
            has_keys=has_keys,
            incomplete=len(self._missing),
            missing=tuple(islice(self._missing.items(), _MAX_NAMED_KEYS)),
            lost=next(iter(self._lost), None),
            is_lost_in_crash=self._copies.lost() > 0,
            is_hidden=bool(self._written) and not has_keys,
        )
        if self._has_other_tables:
            state = CopiesState(tick, is_hidden=bool(self._written))
        if state != self.states[-1]._replace(tick=tick):
            self.states.append(state)

    def _update(self, key: str) -> None:
        self._missing.pop(key, None)
        self._lost.pop(key, None)
        if key not in self._written or key not in self._values:
            return
        held = self._copies.held.get(key)
        if not held:
            self._lost[key] = None
            return
        values = self._values[key]
        newest = values[max(held, key=held.__getitem__)]
        holders = {peer for peer in held if values[peer] == newest or not self._compares_values}
        lacking = set(self._copies.replica_set(key)) - holders
        if lacking:
            self._missing[key] = tuple(sorted(lacking))


class RepairCounter:
    """Counts the copies that went down with their peers, and those that the store has replaced.

    A copy counts as lost if its key is left with fewer than `replicas` copies. A client's write or
    delete of that key ends the loss, but is no repair. Nor is a copy that a restarted peer loads
    from its own disk.

    Attributes:
        loss_ticks: The ticks in which copies were lost.
        restored: The number of replaced copies, by the tick in which they were lost.
    """

    def __init__(self, replicas: int) -> None:
        self.loss_ticks: set[int] = set()
        self.restored = Counter[int]()
        self._replicas = replicas
        self._holders: dict[str, set[int]] = defaultdict(set)
        self._losses: dict[str, list[int]] = defaultdict(list)  # The ticks of unrepaired losses.
        self._written: set[str] = set()  # The confirmed keys that nobody has tried to delete.
        self._writing_until: dict[str, float] = {}  # The last tick of each key's latest write.
        self._restarts_with_disk: dict[int, int] = {}  # The tick of each peer's latest one.

    @property
    def has_copies(self) -> bool:
        """Whether a peer has ever shown a copy."""
        return bool(self._holders)

    def count_short_keys(self) -> int:
        """Return how many confirmed keys have fewer than `replicas` copies on running peers."""
        return sum(len(self._holders.get(key, ())) < self._replicas for key in self._written)

    def on_event(self, event: AnyEvent) -> None:
        """Track the holders of each key."""
        if isinstance(event, OperationStarted | OperationEnded) and OPERATIONS[event.kind].stores:
            self._writing_until[event.key] = event.tick if type(event) is OperationEnded else inf
        match event:
            case CopyStored() if event.value is not None:
                self._on_copy(event)
            case CopyStored() | CopyDropped():
                self._holders[event.key].discard(event.peer)
            case PeerFailed() | PeerLeft():
                self._on_stop(event.tick, event.peer)
            case PeerStarted(keeps_store=True):
                self._restarts_with_disk[event.peer] = event.tick
            case OperationStarted() | OperationEnded() if OPERATIONS[event.kind].deletes:
                self._written.discard(event.key)
                self._losses.pop(event.key, None)
            case OperationEnded(outcome="success") if OPERATIONS[event.kind].stores:
                self._written.add(event.key)

    def _on_copy(self, event: CopyStored) -> None:
        holders = self._holders[event.key]
        holders.add(event.peer)
        losses = self._losses[event.key]
        if losses and len(holders) + len(losses) > self._replicas:
            loss = losses.pop(0)
            # For a user's store, the event's cause is only a guess from the time since a write.
            is_written = event.cause == "write" and self._writing_until.get(event.key, -1) >= loss
            is_from_disk = self._restarts_with_disk.get(event.peer) == event.tick
            if not (is_written or is_from_disk):
                self.restored[loss] += 1

    def _on_stop(self, tick: int, peer: int) -> None:
        for key, holders in self._holders.items():
            if peer not in holders:
                continue
            holders.remove(peer)
            if len(holders) < self._replicas:
                self.loss_ticks.add(tick)
                self._losses[key].append(tick)
