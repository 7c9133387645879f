"""Version 8 of the store protocol ("rules 8"), written as overrides of version 10.

Do not change its behaviour, because stored runs must stay reproducible. It differs as follows:

- A group that resumes after an outage while some peers are absent does not announce this. Instead,
  an isolated peer looks up whether the others have restarted, which no real peer could do.
- A peer that missed the outage, and still lists the others, serves outdated copies afterwards.
- Repairing a copy can block a write that is in transit, and the write then times out.
- Competing writers of a key can block each other for a long time.
- A peer trusts the member list of a leaving peer to be complete, although it may be outdated.
"""
# ruff: noqa: D102 (the base classes say what these methods do)

from collections.abc import Iterable, Mapping
from typing import Any

from msgspec import UNSET
from msgspec.structs import replace

from ringscope.peers.old_rules.store9 import Stabiliser9
from ringscope.peers.old_rules.store10 import Coordinator10, KeyValueNode10, Replica10
from ringscope.peers.ring import Ring
from ringscope.peers.store.coordinator import (
    NEVER,
    RESEND_TICKS,
    Coordinator,
    PendingOperation,
    StoreConfig,
)
from ringscope.peers.store.decommission import Decommission
from ringscope.peers.store.hand_over import HandOver, State
from ringscope.peers.store.messages import (
    GroupView,
    HandOverReply,
    HandOverRequest,
    Incarnations,
    LeaveTransfer,
    QueryRequest,
    Reply,
    SendMessage,
    TermNotice,
    Version,
)
from ringscope.peers.store.recovery import Findings, OutageRecovery, OutageWait
from ringscope.peers.store.replica import Replica
from ringscope.peers.store.roster import PeerRoster
from ringscope.peers.store.stabilisation import Stabiliser

#: Ticks beyond `T_CLEANUP` from the last heartbeat of a peer until it is removed.
_REMOVAL_TICKS = 2


class Replica8(Replica10):
    """The replica of protocol version 8, where a repair does not wait for a write in transit."""

    __slots__ = ()

    def state_for_hash(self) -> tuple[object, ...]:
        return super().state_for_hash()[:-1]  # These rules do not have `_write_due`.

    def on_request(
        self, source: int, request: QueryRequest, now: int, replicas: Incarnations
    ) -> Reply | None:
        reply = super().on_request(source, request, now, replicas)
        return replace(reply, promise=None) if reply and reply.promise else reply

    def _take_turn(self, request: QueryRequest, will_write: bool, now: int) -> bool:
        return self._take_lease(request, will_write, now)


class Coordinator8(Coordinator10):
    """Runs client operations under protocol version 8.

    It starts over as soon as one replica declines to repair a copy. It does not ask replicas to
    release a key that another writer has reserved.
    """

    __slots__ = ()

    def _declines_query(self, reply: Reply, asked: Version) -> bool:
        return False

    def _should_insist(self, operation: PendingOperation) -> bool:
        return False


class PeerRoster8(PeerRoster):
    """The store's peers under protocol version 8, with each one's last start tick in `started`."""

    def __init__(self, size: int, config: StoreConfig) -> None:
        super().__init__(size, config)
        self.started: dict[int, int] = {}

    def state_for_hash(self) -> object:
        return sorted(self.peers), self.started, self.is_founded, self.thinned

    def add(self, now: int, peer: int) -> None:
        super().add(now, peer)
        self.started[peer] = now

    def has_enough_heirs(self, decommission: Decommission) -> bool:
        """Return whether a quorum has confirmed each copy of a peer that has left."""
        return all(len(peers) >= self._quorum for peers in decommission._stored.values())

    def _thin(self, now: int) -> None:
        self.thinned = now


class GroupView8(GroupView, frozen=True, gc=False):
    """A view without terms and witnesses. The unset fields are left out of the state hash."""

    term: Any = UNSET
    ring_term: Any = UNSET
    is_witness: Any = UNSET


class OutageRecovery8(OutageRecovery):
    """Decides when a peer may serve again after an outage, under protocol version 8.

    Unlike later versions, it keeps old reports from other peers when it contacts them again. It
    also trusts the reports even if a peer has lost its disk.
    """

    roster: PeerRoster8

    def __init__(
        self, peer: int, view: GroupView | None, roster: PeerRoster, patience: int
    ) -> None:
        super().__init__(peer, view or GroupView8(), roster, patience)
        self.term = 0
        #: If this peer was isolated and has not served since: its last members, and the tick in
        #: which it last heard from them.
        self._last_heard: tuple[tuple[int, ...], int] = (), 0

    def state_for_hash(self) -> object:
        return self.view(), self._views, self._last_heard

    def view(self) -> GroupView:
        return replace(self._view, met=dict(self._met))

    def note_ring(self, now: int, ring: Ring, is_whole: bool) -> None:
        self._view = replace(self._view, tick=now, ring=ring)
        self._found = None
        self._report = None
        if is_whole and len(ring.members) >= self.roster.smallest_group:
            self._view = replace(self._view, whole_at=now, is_wiped=False)
            self._last_heard = (), 0

    def note_isolation(self, now: int, before: Ring) -> None:
        """Record that this peer lists too few members for a quorum. `before` is its old ring."""
        self._last_heard = before.members, now - self.patience - _REMOVAL_TICKS

    def rivals(self, ring: Ring) -> list[int]:
        """Return the absent peers that may have served clients while this peer was cut off."""
        peers, since = self._last_heard
        if not peers or len(absent := self.roster.peers - ring.listed) < self.roster.smallest_group:
            return []
        return sorted(p for p in peers if p in absent and self.roster.started[p] >= since)

    def begin_round(self) -> None:
        pass

    def _examine(self, ring: Ring, views: Mapping[int, GroupView]) -> Findings:
        roster = self.roster
        since = max(view.tick for view in views.values()) - self.patience
        wiped = sorted(peer for peer, view in views.items() if view.is_wiped)
        unaccounted = len(roster.peers - ring.listed) + len(wiped)
        whole_at = min((view.whole_at for view in views.values() if view.ring), default=-1)
        had_all_copies = whole_at > roster.thinned + self.patience
        lacks_no_write = had_all_copies and unaccounted < roster.smallest_group <= len(ring.members)
        missing = self._may_have_served(ring, *self._last_members(views.values(), since))
        return Findings(missing, lacks_no_write, wiped)


class HandOver8(HandOver):
    """Fetches a new replica's data from the old replicas, under protocol version 8."""

    recovery: OutageRecovery8

    def state_for_hash(self) -> object:
        waits = self._changed_at, self._silent_since, self._reported[0]
        return self._hashed(self.recovery), waits

    def _hashed(self, memory: object) -> object:
        group = self.ring, self.knows_group, memory, self._incarnations, self._displaced
        replies = self._received, self._vouched, sorted(self._know_more)
        return self.pending, group, self._round, self._asked, replies

    def outage_wait(self) -> OutageWait:
        if self.ring is None or self.state is State.RECOVERING:
            return super().outage_wait()
        return OutageWait(self.recovery.rivals(self.ring))

    def inherit_group(self, members: Iterable[int]) -> bool:
        """Return whether this peer accepts the copies of a leaving peer that lists `members`.

        It does if it knows the group. Listing all these members counts as knowing it from now on.
        """
        if not self.knows_group and self.ring and self.ring.listed.issuperset(members):
            self.knows_group = True
            self._awaited = None
        return self.knows_group

    def set_ring(self, now: int, ring: Ring) -> None:
        old = self.ring
        super().set_ring(now, ring)
        if old and self.knows_group and self._is_too_small(ring) and not self._is_too_small(old):
            self.recovery.note_isolation(now, old)

    def on_request(
        self, now: int, source: int, request: HandOverRequest
    ) -> HandOverReply | TermNotice | None:
        self._note_incarnation(now, source, request.incarnation)
        if self.ring and self.recovery.rivals(self.ring):
            return None
        return super().on_request(now, source, request)

    def _hear(self, source: int, reply: HandOverReply) -> None:
        if reply.saved is not None:
            self._remember(source, reply.saved)
        elif reply.is_of_sponsor:
            self.knows_group = True

    def _remember(self, source: int, memory: object) -> None:
        assert isinstance(memory, GroupView)
        self.recovery.hear(source, memory)

    def run_due(self, now: int, send: SendMessage) -> int:
        ring = self.ring
        patience = self.recovery.patience
        if ring is None or not self.pending:
            return NEVER
        if not self.recovery.roster.is_founded:
            return now + 1
        has_waited = now - self._changed_at >= patience
        if rivals := self.recovery.rivals(ring):
            if has_waited:
                self._report(now, rivals, "outage")
            return now + RESEND_TICKS
        if self.state is State.RECOVERING:
            if self._may_go_on(now):
                self.knows_group = True
                self._awaited = None
            elif now - self._round > 2 * patience:
                self._begin_round(now)
        due = self._ask(now, ring, send)
        if self.state is not State.RECOVERING:
            self._report_silence(now)
            return due
        if has_waited and not self._may_go_on(now):
            self._report(now, self.missing(), "outage")
        return now + RESEND_TICKS

    def _should_defer(self, ring: Ring) -> bool:
        return False

    def _may_go_on(self, now: int) -> bool:
        wait = self.outage_wait()
        return not wait.missing or (wait.ends_at is not None and now >= wait.ends_at)


class KeyValueNode8(KeyValueNode10):
    """The node of protocol version 8, which is assembled from the parts in this module."""

    make_replica: type[Replica] = Replica8
    make_coordinator: type[Coordinator] = Coordinator8
    make_stabiliser: type[Stabiliser] = Stabiliser9
    make_hand_over: type[HandOver] = HandOver8
    make_recovery = OutageRecovery8
    hand_over: HandOver8

    __slots__ = ()

    def _on_leave_transfer(self, now: int, source: int, transfer: LeaveTransfer) -> None:
        needs_group = transfer.group and not self.decommission
        if not needs_group or self.hand_over.inherit_group(transfer.group):
            super()._on_leave_transfer(now, source, transfer)
