"""Version 6 of the store protocol ("rules 6"), written as overrides of version 7.

Do not change its behaviour, because stored runs must stay reproducible. It differs as follows:

- A new replica does not wait for the data of the old ones. It answers at once for the keys that it
  holds, and for other keys once it knows that it lacks none. That is safe only if the replicas of a
  key change one at a time, and no message is lost meanwhile.
- A leaving peer announces that it has left before it passes on its copies.
- A writer reserves a key for a few ticks even if it is about to time out.
- When a replica deletes such a reservation, it no longer rejects writes that are older than it.
"""

from bisect import bisect_left
from collections.abc import Sequence
from operator import gt

from msgspec.structs import astuple, replace

from ringscope.actions.operations import OPERATIONS
from ringscope.peers.old_rules.store7 import KeyValueNode7
from ringscope.peers.old_rules.store8 import Coordinator8
from ringscope.peers.old_rules.store9 import Stabiliser9
from ringscope.peers.old_rules.store10 import Replica10
from ringscope.peers.ranges import FULL_CIRCLE
from ringscope.peers.ring import ReplicaSet, Ring, key_position, peer_positions
from ringscope.peers.store.coordinator import NEVER, PendingOperation, StoreConfig
from ringscope.peers.store.messages import (
    NO_VERSION,
    TIME,
    TRANSACTION,
    Copy,
    Digest,
    Incarnations,
    QueryRequest,
    Reply,
    SendMessage,
    StoreEnvelope,
    Version,
    WriteRequest,
)
from ringscope.peers.store.node import Emit, LateStart, Post
from ringscope.peers.store.replica import LEASE_TICKS, Lease, Replica
from ringscope.peers.store.roster import PeerRoster
from ringscope.peers.store.stabilisation import OFFER_RETRY_TICKS, UNDECIDED_TICKS, without


def owned_ranges(ring: Ring, peer: int) -> tuple[int, ...]:
    """Return how far the keys of `peer` extend counterclockwise from each of its positions.

    This includes keys for which it is not the primary. A distance stops at the peer's previous
    position. All distances are 0 for a non-member.
    """
    positions = ring._of_peer(peer, ring._placement.virtual_nodes)
    if peer not in ring.members:
        return (0,) * len(positions)
    return tuple(_owned_range(ring, position) for position in positions)


def _owned_range(ring: Ring, position: int) -> int:
    end = bisect_left(ring._positions, position)
    peer = ring.sets[end][0]
    index = end - 1
    while ring.sets[index][0] != peer and peer in ring.sets[index]:
        index -= 1
    return (position - ring._positions[index]) % FULL_CIRCLE or FULL_CIRCLE


class Replica6(Replica10):
    """Stores one peer's copies under protocol version 6.

    A writer reserves a key before it writes. Older writes are rejected until that record is
    deleted.
    """

    __slots__ = ()

    def state_for_hash(self) -> tuple[object, ...]:
        return super().state_for_hash()[:5]

    def on_request(
        self, source: int, request: QueryRequest, now: int, replicas: Incarnations
    ) -> Reply | None:
        """Return the reply to a query, or None if it must wait for another writer's lease."""
        key = request.key
        version = request.version
        held = self.copies.get(request.key)
        kind = OPERATIONS[request.kind]
        if not kind.writes:
            return Reply(request.transaction, version, held)
        lease = self._leases.get(key)
        newest = self.newest_version(key)
        if newest > version:
            return Reply(request.transaction, newest, held)
        if lease and now < lease.until and lease.version[TRANSACTION] != request.transaction:
            self._waiting.setdefault(key, {})[request.transaction] = now, source, request
            return None
        is_allowed = kind.allows(held.value if held else None, request.operands)
        until = now + LEASE_TICKS if is_allowed else now
        self._leases[key] = Lease(version, until, now, request.transaction)
        return Reply(request.transaction, version, held)

    def newest_version(self, key: str) -> Version:
        """Return the newest version of `key` that is stored here or recorded in its lease."""
        held = self.copies.get(key)
        lease = self._leases.get(key)
        if held is None or lease is None:
            known = held or lease
            return known.version if known is not None else NO_VERSION
        return max(held.version, lease.version)

    def store(self, key: str, copy: Copy) -> bool:
        held = self.copies.get(key)
        if self.newest_version(key) > copy.version or held == copy:
            return False
        self.changed.setdefault(key, held.version if held is not None else None)
        self.copies[key] = copy
        return True

    def _outlasts_write(self, key: str, lease: Lease) -> bool:
        return False


class PendingOperation6(PendingOperation, gc=False):
    """An unfinished operation under protocol version 6, where no copy is contested."""

    def is_settled(self, newest: Copy | None) -> bool:
        return sum(copy == newest for copy in self.held.values()) >= self.quorum


class Coordinator6(Coordinator8):
    """Runs client operations under protocol version 6.

    It counts replies even if their senders have restarted since. If too few replicas hold the
    newest value, it sends them that value at once, without reserving the key again.
    """

    __slots__ = ()

    def state_for_hash(self) -> object:
        # These are the fields of rules 6, under the names that stored hashes were computed with.
        names = "request", "quorum", "started", "told", "held", "proposal", "writes"
        pending = self.pending.items()
        return self.due, {
            number: dict(zip(names, astuple(operation), strict=False))
            for number, operation in pending
        }

    def start(self, request: QueryRequest, quorum: int, now: int) -> None:
        super().start(request, quorum, now)
        started = self.pending[request.transaction]
        self.pending[request.transaction] = PendingOperation6(*astuple(started))

    def _count(self, operation: PendingOperation, source: int, reply: Reply) -> None:
        operation.held[source] = reply.copy

    def _begin_repair(self, operation: PendingOperation) -> None:
        pass

    def _needs_exclusive_repair(self, operation: PendingOperation) -> bool:
        return False

    def _repair(self, operation: PendingOperation, newest: Copy, now: int) -> None:
        request = operation.request
        version = request.version if OPERATIONS[request.kind].writes else newest.version
        self._write(operation, Copy(version, newest.value), now)

    def _restart_time(self, operation: PendingOperation, known: Version, now: int) -> int:
        return known[TIME] + 1

    def _redirect(self, operation: PendingOperation, replicas: ReplicaSet, now: int) -> None:
        if operation.writes:
            operation.last_sent = now
            self._send_round(operation)
        else:
            operation.request = replace(operation.request, replicas=replicas)
            self._restart(operation, operation.request.version, now)


class Stabiliser6(Stabiliser9):
    """Moves copies between replicas, and decides when this peer may answer (protocol version 6).

    Attributes:
        is_late: Whether the store was in use before this peer started, so that it lacks copies.
        was_down: Whether this peer had copies when it crashed. They may be outdated, so it does not
            answer from them at first.
    """

    def __init__(self, peer: int, replica: Replica) -> None:
        super().__init__(peer, replica)
        self.is_late = False
        #: For each ring position of this peer, the length of the range (counter-clockwise) in which
        #: no copy is missing.
        self._complete_range: tuple[int, ...] = ()
        #: The last tick in which this peer's ranges grew.
        self._lacking_since = 0
        #: The (replica set, peer) pairs that have yet to confirm that no copy is missing here.
        self._unconfirmed: dict[tuple[ReplicaSet, int], None] = {}
        self._confirm_at = 0
        self.was_down = False
        #: The keys written since the ranges grew. This peer has their newest copies.
        self._written: set[str] = set()

    def state_for_hash(self) -> object:
        """Return the data that represents this object in the hash of a run's state."""
        rings = self.ring, self._offered_ring
        digests = list(self._digests.items()), self._digested_until
        due = self._offer_at, self._sweep_at, self._sweep_after, self._lacking_since
        lacks = self._complete_range, self.is_late, self.was_down, sorted(self._written)
        unconfirmed = list(self._unconfirmed), self._confirm_at
        return rings, self._missing, self._requested, digests, due, lacks, unconfirmed

    def set_ring(self, now: int, ring: Ring | None) -> None:
        if ring != self.ring:
            self._find_missing(now, ring)
        super().set_ring(now, ring)

    def run_due(self, now: int, send: SendMessage) -> int:
        if self.ring is None or not self._unconfirmed:
            return super().run_due(now, send)
        if self.ring is not self._offered_ring:
            self._offer_all(now, self.ring)
        if now >= self._confirm_at:
            self._request_confirmation(now, self.ring, send)
        return min(self._confirm_at, super().run_due(now, send))

    def on_write(self, key: str) -> None:
        if self._unconfirmed:
            self._written.add(key)
        super().on_write(key)

    def on_digest(self, source: int, digest: Digest, send: SendMessage) -> None:
        """Compare `digest` with this peer's. An equal digest shows that no copy is missing.

        If `digest.confirm` is set, the sender gets a reply even if the digests are equal.
        """
        ring = self.ring
        if ring is None or digest.replicas not in ring.replica_sets(self._peer):
            return
        if digest.is_reply or self._digest(ring, digest.replicas, digest.until) != digest.value:
            super().on_digest(source, digest, send)
            return
        if digest.until >= self._lacking_since:
            self._unconfirmed.pop((digest.replicas, source), None)
        if digest.confirm:
            send(source, Digest(digest.replicas, digest.value, digest.until))

    def can_answer(self, key: str, replicas: ReplicaSet) -> bool:
        """Return whether this peer may reply to a query for `key` that was sent to `replicas`.

        Its ring must have the same replicas for the key, and no copy of the key may still be on its
        way.
        """
        if self.ring is None or self.ring.replicas(key) != replicas:
            return False
        known = self._written if self.was_down else self._replica.copies
        if key in known or not self._unconfirmed:
            return True
        positions = peer_positions(self._peer, len(self._complete_range))
        return any(
            (position - key_position(key)) % FULL_CIRCLE < reach
            for position, reach in zip(positions, self._complete_range, strict=True)
        )

    def _find_missing(self, now: int, ring: Ring | None) -> None:
        """Record where this peer may lack copies on the new `ring`, and whom to compare with."""
        if ring is None:
            self.is_late = True
            return
        reach = owned_ranges(ring, self._peer)
        if self.ring is None:
            self._complete_range = (0,) * len(reach) if self.is_late else reach
        # A peer that was alone had no other replica to confirm its ranges.
        elif not self._unconfirmed and len(self.ring.members) > 1:
            self._complete_range = owned_ranges(self.ring, self._peer)
            self.was_down = False
        self._unconfirmed = {}
        if any(map(gt, reach, self._complete_range, strict=False)):
            self._lacking_since = now
            self._confirm_at = now if self.ring is None else now + UNDECIDED_TICKS
            for replicas in ring.replica_sets(self._peer):
                for peer in without(replicas, self._peer):
                    self._unconfirmed[replicas, peer] = None
            self._written.clear()
        self._complete_range = tuple(map(min, reach, self._complete_range, strict=False))

    def _request_confirmation(self, now: int, ring: Ring, send: SendMessage) -> None:
        """Send the other replicas a hash of the local copies, to check that none is missing here.

        The hash omits the last few ticks. If this peer got new keys within those ticks, equal
        hashes prove nothing, so it asks for a list of the other replicas' keys instead.
        """
        self._confirm_at = now + OFFER_RETRY_TICKS
        until = now - UNDECIDED_TICKS
        is_early = until < self._lacking_since
        for replicas, peer in self._unconfirmed:
            value = self._digest(ring, replicas, until)
            send(peer, Digest(replicas, value, until, is_reply=is_early, confirm=True))


class KeyValueNode6(KeyValueNode7):
    """One peer of the store under protocol version 6. It handles writes in order of arrival.

    It confirms writes even while it is still fetching copies and does not answer reads.
    """

    make_replica = Replica6
    make_coordinator = Coordinator6
    make_stabiliser = Stabiliser6
    stabiliser: Stabiliser6

    __slots__ = ()

    def __init__(
        self, peer: int, config: StoreConfig, roster: PeerRoster, post: Post, emit: Emit,
        late: LateStart | None = None,
    ) -> None:  # fmt: skip
        super().__init__(peer, config, roster, post, emit)
        self._handlers[Reply] = self._on_reply
        self.stabiliser.is_late = late is not None

    def state_for_hash(self) -> tuple[object, ...]:
        return super().state_for_hash()[:5]

    def can_answer(self, key: str, replicas: ReplicaSet) -> bool:
        return self.stabiliser.can_answer(key, replicas)

    def leave(self, now: int, deadline: int) -> None:
        pass

    def _complete_query(
        self, now: int, request: QueryRequest, replicas: ReplicaSet
    ) -> QueryRequest:
        return replace(request, replicas=replicas)

    def _receive(self, now: int, inbox: Sequence[StoreEnvelope], ring: Ring | None) -> int:
        requests: list[tuple[int, QueryRequest]] = []
        for source, _, message in inbox:
            if type(message) is QueryRequest:
                requests.append((source, message))
            else:
                self._handlers[type(message)](now, source, message)
        if len(requests) > 1:
            requests.sort(key=lambda query: query[1].version)
        for source, request in requests:
            self._on_request(now, source, request)
        return NEVER

    def _on_reply(self, now: int, source: int, reply: Reply) -> None:
        if ended := self.coordinator.on_reply(source, reply, now):
            self._report(now, ended)

    def _on_request(self, now: int, source: int, request: QueryRequest) -> None:
        if self.can_answer(request.key, request.replicas):
            self._answer(now, source, request, {})

    def _on_write(self, now: int, source: int, write: WriteRequest) -> None:
        key = write.key
        replica = self.replica
        stored = replica.store(key, write.copy)
        self._send(
            source, Reply(write.transaction, replica.newest_version(key), replica.copies.get(key))
        )
        if stored:
            self._on_stored(now, write)
