"""Collect the facts for a story: changes of the group, when peers noticed them, and key copies.

A *snapshot* is the state of the run after a number of completed ticks, and is identified by that
number. So an event in tick t is first visible in snapshot t + 1.
"""

from bisect import bisect_right
from collections import defaultdict
from collections.abc import Callable, Iterable, Mapping, Sequence
from typing import Any, Literal, NamedTuple

import numpy as np
from numpy.typing import NDArray

from ringscope.checking.history.copies import CopyTracker
from ringscope.checking.history.incidents import IncidentTracker
from ringscope.checking.history.membership_matrix import MembershipMatrix
from ringscope.checking.history.node_states import NodeStateTracker
from ringscope.checking.history.operations import OperationTracker, OperationView
from ringscope.checking.properties import PropertyMonitor
from ringscope.emulnet.effect import CUT
from ringscope.events import (
    ActionApplied,
    AnyEvent,
    CopyDropped,
    CopyStored,
    FaultBegan,
    FaultEnded,
    MembersJoined,
    MembersRemoved,
    OperationEnded,
    OperationStarted,
    PeerFailed,
    PeerLeaving,
    PeerLeft,
    PeerStarted,
    ReplicaAnswered,
    RunStarted,
    TickEnded,
)
from ringscope.peers.ring import Placement, Ring
from ringscope.simulation.faults.fault import LastingFault, NetworkFault, Peers
from ringscope.simulation.faults.peers import Forget
from ringscope.simulation.faults.steps import StepCrash
from ringscope.simulation.observed_run import EventDispatcher
from ringscope.simulation.scenario import Scenario
from ringscope.simulation.scenario.capabilities import STORE_CAPABILITIES

#: What happened: the first four apply to peers, and "began" and "ended" apply to faults.
GroupChangeKind = Literal["crashed", "left", "joined", "returned", "began", "ended"]


class GroupChange(NamedTuple):
    """A crash, leave, join or return of `peers`, or the start or end of a `fault`, in one tick.

    Attributes:
        sides: The peers on each side if the fault is a complete partition, otherwise empty.
        with_disk: Whether the peers restarted with their stored copies.
    """

    tick: int
    what: GroupChangeKind
    peers: tuple[int, ...] = ()
    fault: LastingFault | None = None
    sides: tuple[tuple[int, ...], ...] = ()
    with_disk: bool = False


class ListingCounts(NamedTuple):
    """How many members have a given peer in their member list, and how many suspect it.

    Attributes:
        snapshot: The number of completed ticks at which they were counted.
        others: The number of live members other than that peer.
    """

    snapshot: int
    listed: int
    suspected: int
    others: int


class CrossSplitCounts(NamedTuple):
    """The number of member list entries that cross a network partition, at one moment.

    Attributes:
        snapshot: That moment, as the number of completed ticks.
        listed: The number of entries that name a peer on another side.
        suspected: How many of these entries are marked as suspected.
    """

    snapshot: int
    listed: int
    suspected: int


class Relisting(NamedTuple):
    """Records that the peer `observer` added a stopped peer, `member`, back to its member list.

    This happened in `tick`. The observer had removed that member in the tick `removed`.
    """

    tick: int
    observer: int
    member: int
    removed: int


class StoredCopy(NamedTuple):
    """One peer's copy of a key, and why it was stored. `value` is None for a deletion."""

    value: str | None
    version: tuple[int, int, int]
    cause: str


class StoryFacts:
    """Observes the events of a run, and collects the facts needed to narrate it.

    A *snapshot* is a point in time, given as the number of completed ticks.

    Args:
        placement: How keys are placed on the ring.
        property_source: Enables checking properties such as durability. Pass the scenario, or an
            existing `PropertyMonitor` that you feed with the events yourself.
        simulated: The scenario, which says what code the peers run. None means the built-in store.

    Attributes:
        offered: The capabilities of the peers.
        has_lists: Whether the peers have member lists.
        keeps_lists: Whether a user's node maintains those lists itself.
        has_ring: Whether the peers place keys on the ring.
        nodes: The states, notes and errors of users' nodes.
        complete_since: (snapshot, whether all live members list each other), for each change.
        false_suspicions: (snapshot, number of suspected live members), for each change.
        forgotten: (tick, peer) for each crashed peer that was declared gone for good.
        relistings: Each time that a user's node added a stopped peer back to its member list.
        counts: The numbers of copies, missing copies and lost keys. All 0 if copies lack versions.
        initial_peers: The number of peers that the run starts with.
        complete: The first snapshot in which at least `initial_peers` members all list each other.
    """

    def __init__(
        self,
        placement: Placement,
        property_source: Scenario | PropertyMonitor | None = None,
        simulated: Scenario | None = None,
    ) -> None:
        self.offered = simulated.capabilities if simulated else STORE_CAPABILITIES
        self.has_lists = self.offered.has_member_lists
        self.keeps_lists = (
            self.has_lists and simulated is not None and simulated.membership == "NODE"
        )
        self.has_ring = self.offered.uses_ring
        self.nodes = NodeStateTracker()
        self._placement = placement
        self.tick = 0
        self.changes: list[GroupChange] = []
        self.complete_since: list[tuple[int, bool]] = [(0, False)]
        self.across: list[CrossSplitCounts] = []
        self.false_suspicions: list[tuple[int, int]] = [(0, 0)]
        self.forgotten: list[tuple[int, int]] = []
        self.relistings: list[Relisting] = []
        # Maps (observer, member that is down) to the tick of the removal.
        self._removed: dict[tuple[int, int], int] = {}
        self.counts = (0, 0, 0)
        self._lost = [(0, 0)]
        self._membership = MembershipMatrix()
        self._copies = CopyTracker(self._membership, placement)
        own_monitor = None
        if isinstance(property_source, Scenario):
            property_source = own_monitor = PropertyMonitor(
                self._membership, self._copies, [], property_source
            )
        self.properties = property_source
        self.incidents = IncidentTracker()
        self._operations = OperationTracker()
        self.initial_peers = 0
        self.complete: int | None = None
        self._processed = -1  # The last value of `MembershipMatrix.changes` that was handled.
        self._members: list[tuple[int, NDArray[np.intp]]] = [(0, np.zeros(0, np.intp))]
        self._listing_counts: dict[int, list[ListingCounts]] = defaultdict(list)  # Keyed by peer.
        self._sides: tuple[NDArray[np.intp], ...] = ()
        # The changes of copies are numbered, to keep their order within a tick.
        self._copy_change_count = 0
        # Each change is (number, snapshot, peer, new copy). `_emptied` applies to all keys.
        self._stored: dict[str, list[tuple[int, int, int, StoredCopy | None]]] = defaultdict(list)
        self._emptied: list[tuple[int, int, int, None]] = []
        self._handlers: dict[type[Any], Callable[[Any], None]] = {
            RunStarted: self._run_started,
            ActionApplied: self._action_applied,
            PeerStarted: self._peer_started,
            PeerFailed: self._peer_failed,
            PeerLeaving: self._peer_leaving,
            PeerLeft: self._peer_left,
            FaultBegan: self._fault_began,
            FaultEnded: self._fault_ended,
            CopyStored: self._copy_stored,
            CopyDropped: self._copy_dropped,
            TickEnded: self._tick_ended,
            OperationStarted: self._operations.on_event,
            ReplicaAnswered: self._operations.on_event,
            OperationEnded: self._operations.on_event,
        }
        if self.keeps_lists:
            self._handlers |= dict.fromkeys((MembersJoined, MembersRemoved), self._list_changed)
        nodes = self.nodes if self.offered.may_crash else None
        trackers = self._membership, self._copies, self.incidents, nodes, own_monitor
        self._trackers = EventDispatcher(filter(None, trackers))

    def on_event(self, event: AnyEvent) -> None:
        """Update the facts with the next event of the run."""
        for handle in self._trackers[type(event)]:
            handle(event)
        if handler := self._handlers.get(type(event)):
            handler(event)

    # --- queries ---------------------------------------------------------------------------------

    @property
    def operations(self) -> Sequence[OperationView]:
        """The client operations so far, in the order in which they started."""
        return list(self._operations.operations.values())

    def operation(self, transaction: int) -> OperationView:
        """Return the client operation with this transaction number."""
        return self._operations.operations[transaction]

    def members(self, snapshot: int) -> Sequence[int]:
        """Return the live members after `snapshot` ticks."""
        members: list[int] = _entry_at(self._members, snapshot)[1].tolist()
        return members

    def lost_keys_at(self, snapshot: int) -> int:
        """Return how many keys have lost all copies after `snapshot` ticks, as in `counts`."""
        return int(_entry_at(self._lost, snapshot)[1])

    def replica_set(self, key: str, snapshot: int, down: Iterable[int] = ()) -> tuple[int, ...]:
        """Return the replicas of `key` after `snapshot` ticks, with the primary first.

        The peers in `down` are counted as members too. This gives the view of a peer that has not
        noticed their crash yet.
        """
        return Ring({*self.members(snapshot), *down}, *self._placement).replicas(key)

    def listing_counts(self, peer: int, since: int) -> Sequence[ListingCounts]:
        """Return how many members list and suspect `peer`, for the time after `since` ticks.

        There is one entry for each change of the counts. Counting begins when the peer first
        crashes, leaves, joins late, or is the target of a fault.
        """
        return [counts for counts in self._listing_counts[peer] if counts.snapshot >= since]

    def listed_while_down(self) -> list[int]:
        """Return the peers that are currently down, but are still in some peer's member list."""
        membership = self._membership
        peers: list[int] = (np.flatnonzero(membership.listed.any(0) & ~membership.up) + 1).tolist()
        return peers

    def copies_over_time(self, key: str) -> list[tuple[int, Mapping[int, StoredCopy]]]:
        """Return which peers stored `key` over time, as (completed ticks, copy by peer) pairs.

        The pairs are in order of time, beginning at 0. Each is valid until the next one.
        """
        found: list[tuple[int, Mapping[int, StoredCopy]]] = [(0, {})]
        changes = sorted([*self._stored[key], *self._emptied], key=lambda change: change[0])
        for _, snapshot, peer, copy in changes:
            last_snapshot, before = found[-1]
            now = {other: held for other, held in before.items() if other != peer}
            if copy is not None:
                now[peer] = copy
            if last_snapshot == snapshot:
                found.pop()
            found.append((snapshot, now))
        return found

    # --- events ----------------------------------------------------------------------------------

    def _run_started(self, event: RunStarted) -> None:
        self.initial_peers = event.peers

    def _add_change(
        self, tick: int, what: GroupChangeKind, peer: int, with_disk: bool = False
    ) -> None:
        """Record that `peer` crashed, left, joined or returned, as `what` says.

        If other peers just did the same in this tick, they share one `GroupChange`.
        """
        index = len(self.changes) - 1
        while index >= 0 and self.changes[index].fault and self.changes[index].tick == tick:
            index -= 1  # Skip fault changes, such as a pause that ends because its peer crashed.
        last = self.changes[index] if index >= 0 else None
        if last and (last.tick, last.what, last.with_disk) == (tick, what, with_disk):
            self.changes[index] = last._replace(peers=tuple(sorted((*last.peers, peer))))
        else:
            self.changes.append(GroupChange(tick, what, (peer,), with_disk=with_disk))
        self._listing_counts[peer]  # Creating the entry starts the counting for this peer.

    def _action_applied(self, event: ActionApplied) -> None:
        if isinstance(event.action, Forget):
            self.forgotten.append((event.tick, event.action.peer))

    def _peer_started(self, event: PeerStarted) -> None:
        kind = self.incidents.all[-1].kind
        if kind == "returned" or kind == "joined":
            self._add_change(event.tick, kind, event.peer, event.keeps_store)
        self._drop_all(event.tick, event.peer)
        self._removed = {pair: at for pair, at in self._removed.items() if event.peer not in pair}

    def _list_changed(self, event: MembersJoined | MembersRemoved) -> None:
        for observer, member in zip(
            map(int, event.observers), map(int, event.members), strict=True
        ):
            pair = (observer, member)
            if isinstance(event, MembersJoined):
                if pair in self._removed:
                    self.relistings.append(Relisting(event.tick, *pair, self._removed.pop(pair)))
            elif not self._membership.up[member - 1]:
                self._removed[pair] = event.tick

    def _peer_failed(self, event: PeerFailed) -> None:
        self._add_change(event.tick, "crashed", event.peer)
        self._drop_all(event.tick, event.peer)

    def _peer_leaving(self, event: PeerLeaving) -> None:
        self._add_change(event.tick, "left", event.peer)

    def _peer_left(self, event: PeerLeft) -> None:
        self._drop_all(event.tick, event.peer)

    def _fault_began(self, event: FaultBegan) -> None:
        fault = event.fault
        assert isinstance(fault, LastingFault)
        if isinstance(fault, StepCrash):  # The story shows only the resulting crash.
            return
        sides = partition_sides(fault, event.live)
        if sides:
            self._sides = tuple(np.array(side) - 1 for side in sides)
            self._processed = -1  # Force a recount at the end of this tick.
        else:
            for peer in fault.peers:
                self._listing_counts[peer]  # Creating the entry starts the counting for this peer.
        self.changes.append(GroupChange(event.tick, "began", fault=fault, sides=sides))

    def _fault_ended(self, event: FaultEnded) -> None:
        fault = event.fault
        assert isinstance(fault, LastingFault)
        if isinstance(fault, StepCrash):
            return
        began = next(change for change in reversed(self.changes) if change.fault == fault)
        if began.sides:
            self._sides = ()
        self.changes.append(GroupChange(event.tick, "ended", fault=fault, sides=began.sides))

    def _copy_stored(self, event: CopyStored) -> None:
        copy = StoredCopy(event.value, event.version, event.cause)
        self._change_copy(event.tick, event.peer, event.key, copy)

    def _copy_dropped(self, event: CopyDropped) -> None:
        self._change_copy(event.tick, event.peer, event.key, None)

    def _change_copy(self, tick: int, peer: int, key: str, copy: StoredCopy | None) -> None:
        self._copy_change_count += 1
        self._stored[key].append((self._copy_change_count, tick + 1, peer, copy))

    def _drop_all(self, tick: int, peer: int) -> None:
        self._copy_change_count += 1
        self._emptied.append((self._copy_change_count, tick + 1, peer, None))

    def _tick_ended(self, event: TickEnded) -> None:
        self.tick = event.tick + 1
        if self.offered.has_versions:  # Without versions, we cannot tell which copies are missing.
            self.counts = (*self._copies.counts(), self._copies.lost())
        if self.counts[2] != self._lost[-1][1]:
            self._lost.append((self.tick, self.counts[2]))
        if self._processed == self._membership.changes:
            return
        self._processed = self._membership.changes
        live = np.flatnonzero(self._membership.live_members())
        listed = np.count_nonzero(self._membership.listed[np.ix_(live, live)])
        is_complete = self.has_lists and len(live) > 0 and listed == len(live) * (len(live) - 1)
        if self.complete is None and is_complete and len(live) >= self.initial_peers:
            self.complete = self.tick
        if is_complete != self.complete_since[-1][1]:
            self.complete_since.append((self.tick, is_complete))
        suspected = int(np.count_nonzero(self._membership.suspected[:, live].any(axis=0)))
        if suspected != self.false_suspicions[-1][1]:
            self.false_suspicions.append((self.tick, suspected))
        if not np.array_equal(live + 1, self._members[-1][1]):
            self._members.append((self.tick, live + 1))
        if not self.has_lists:
            return
        self._count_listings()
        if self._sides:
            self._count_across_split()

    def _count_listings(self) -> None:
        """For each peer that the story tracks, record how many members list and suspect it."""
        membership = self._membership
        members, *_ = membership.counts()
        peers = np.array(list(self._listing_counts), np.intp) - 1
        if not len(peers):
            return
        listed = np.count_nonzero(membership.listed[:, peers], axis=0).tolist()
        suspected = np.count_nonzero(membership.suspected[:, peers], axis=0).tolist()
        for known, peer, lists, suspects in zip(
            self._listing_counts.values(), peers.tolist(), listed, suspected, strict=True
        ):
            counts = ListingCounts(
                self.tick, lists, suspects, members - int(membership.is_member(peer + 1))
            )
            if not known or known[-1][1:] != counts[1:]:
                known.append(counts)

    def _count_across_split(self) -> None:
        listed = suspected = 0
        for side in self._sides:
            others = np.concatenate([other for other in self._sides if other is not side])
            listed += int(np.count_nonzero(self._membership.listed[np.ix_(side, others)]))
            suspected += int(np.count_nonzero(self._membership.suspected[np.ix_(side, others)]))
        self.across.append(CrossSplitCounts(self.tick, listed, suspected))


def partition_sides(fault: LastingFault, live: Sequence[int]) -> tuple[tuple[int, ...], ...]:
    """Return the groups into which `fault` splits the `live` members, or () if it does not.

    Only a fault that cuts all messages between the groups counts as a partition.
    """
    if not isinstance(fault, NetworkFault) or not live:
        return ()
    peers = np.array(sorted(live))
    effect = fault.effect(Peers(peers, peers))
    if effect.positions is None or effect.outcome != CUT or effect.probability < 1 or effect.reach:
        return ()
    side_ids = effect.positions
    sides = [tuple(peers[side_ids == side_id].tolist()) for side_id in np.unique(side_ids)]
    return tuple(sides) if len(sides) > 1 else ()


def _entry_at(changes: Sequence[tuple[int, Any]], snapshot: int) -> tuple[int, Any]:
    """Return the last entry at or before `snapshot` in a sorted list of (snapshot, value) pairs."""
    return changes[bisect_right(changes, snapshot, key=lambda change: change[0]) - 1]
