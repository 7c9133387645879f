"""Stabilisation, which moves and compares copies until every replica has the newest ones.

When its ring changes, a peer *offers* all its copies:

- The primary offers a key to the other replicas.
- Any other replica offers it only to the primary.
- A peer that is no longer a replica offers it to the whole replica set. It drops its copy only
  after all of them have confirmed a copy that is at least as new.

An offer carries versions, not values. The receiver replies with the versions that it has, and
requests each missing copy from the first peer that offered it. A receiver does not request keys
that it is not a replica of. So if two peers have different rings, the offer is repeated until they
agree.

Lost messages can make replicas differ even if the ring does not change. So after each change, and
then at growing intervals, the primary and the other replicas compare a *digest* of all keys that
they share. They exchange offers only if the digests differ. This is anti-entropy as in Dynamo
(section 4.7), with one flat digest instead of a Merkle tree.

All these messages are idempotent, and none belongs to a client operation. It is `hand_over`, not
this module, that decides when a new replica may answer clients.
"""

from collections import defaultdict
from collections.abc import Iterable
from functools import lru_cache

from ringscope.peers.ranges import Ranges
from ringscope.peers.ring import ReplicaSet, Ring, key_position
from ringscope.peers.store.coordinator import NEVER
from ringscope.peers.store.messages import (
    AUTHOR,
    REPAIRS_PER_TICK,
    TIME,
    TRANSACTION,
    Copy,
    Digest,
    Offer,
    OfferReply,
    SendMessage,
    Transfer,
    Version,
)
from ringscope.peers.store.replica import Replica

#: Ticks until an unanswered offer is repeated. Offer, reply, transfer and reply take four ticks.
OFFER_RETRY_TICKS = 5
#: Ticks in which a write reaches its replicas if no message is lost.
UNDECIDED_TICKS = 5
#: Ticks from a change to the first comparison of digests.
SWEEP_TICKS = 20
#: The interval between comparisons doubles each time, up to this number of ticks.
RAREST_SWEEP_TICKS = 160


class Stabiliser:
    """Sends one peer's copies to the replicas that lack them, and drops those that have moved away.

    Attributes:
        ring: This peer's current ring, or None while the peer is not a member.
        round: The last tick in which a leaving peer sent copies here. Older confirmations that a
            peer holds a copy are ignored, because that peer may be the one that left.
    """

    __slots__ = (
        "_digested_until",
        "_digests",
        "_missing",
        "_offer_at",
        "_offered_ring",
        "_peer",
        "_replica",
        "_requested",
        "_sweep_after",
        "_sweep_at",
        "ring",
        "round",
    )  # fmt: skip

    def __init__(self, peer: int, replica: Replica) -> None:
        self.ring: Ring | None = None
        self.round = 0
        self._peer = peer
        self._replica = replica
        #: For each key, the peers that have not confirmed a copy at least as new as the local one.
        self._missing: dict[str, tuple[int, ...]] = {}
        #: For each key, the tick in which this peer last requested its copy.
        self._requested: dict[str, int] = {}
        self._digests: dict[ReplicaSet, int] = {}
        self._digested_until = -1
        self._offered_ring: Ring | None = None
        self._sweep_at = 0
        self._sweep_after = SWEEP_TICKS
        self._offer_at = 0

    def state_for_hash(self) -> object:
        """Return the data that represents this object in the hash of a run's state."""
        digests = list(self._digests.items()), self._digested_until
        due = self._offer_at, self._sweep_at, self._sweep_after, self.round
        return self.ring, self._offered_ring, self._missing, self._requested, digests, due

    @property
    def is_idle(self) -> bool:
        """Whether this peer waits for no other replica to confirm that it has a copy."""
        return not self._missing

    def set_ring(self, now: int, ring: Ring | None) -> None:
        """Replace the ring. None means that this peer is no longer a member."""
        self.ring = ring
        if ring == self._offered_ring:
            # Use the same object, so that `run_due` can compare by identity.
            self._offered_ring = ring
        elif ring is not None and not self._replica.copies:
            self._offer_all(now, ring)

    def run_due(self, now: int, send: SendMessage) -> int:
        """Send the due messages that compare copies between replicas. Return the next due tick."""
        if self.ring is None:
            return NEVER
        if self.ring is not self._offered_ring:
            self._offer_all(now, self.ring)
        if not self._replica.copies:
            return NEVER
        if self._replica.changed and self._sweep_after > SWEEP_TICKS:
            self._sweep_after = SWEEP_TICKS
            self._sweep_at = min(self._sweep_at, now + SWEEP_TICKS)
        if now >= self._sweep_at:
            self._sweep(now, self.ring, send)
        if self._missing and now >= self._offer_at:
            self._offer_at = now + OFFER_RETRY_TICKS
            for target, versions in self._offers():
                send(target, Offer(tuple(versions), self.round))
        return min(self._sweep_at, self._offer_at) if self._missing else self._sweep_at

    def copies_in(self, ranges: Ranges) -> tuple[tuple[str, Copy], ...]:
        """Return the copies of the keys in `ranges`."""
        return tuple(
            item for item in self._replica.copies.items() if key_position(item[0]) in ranges
        )

    def on_write(self, key: str) -> None:
        """If this peer is not a replica of the newly written `key`, offer it to the replicas."""
        if self.ring is not None and self._peer not in self.ring.replicas(key):
            self._missing[key] = self.ring.replicas(key)

    def on_digest(self, source: int, digest: Digest, send: SendMessage) -> None:
        """Compare a received digest with this peer's. If they differ, both offer their copies."""
        replicas = digest.replicas
        if self.ring is None or replicas not in self.ring.replica_sets(self._peer):
            return
        if not digest.is_reply:
            value = self._digest(self.ring, replicas, digest.until)
            if value == digest.value:
                return
            send(source, Digest(replicas, value, digest.until, is_reply=True))
        for key in self._replica.copies:
            if self.ring.replicas(key) == replicas:
                self._offer(key, [source])

    def on_offer(self, source: int, offer: Offer, now: int, send: SendMessage) -> None:
        """Reply to a list of keys and versions: confirm those held here, and request newer ones.

        A key is requested only if this peer is its replica and has not requested it recently.
        """
        held: list[tuple[str, Version]] = []
        wanted: list[str] = []
        copies = self._replica.copies
        for key, version in offer.versions:
            copy = copies.get(key)
            if copy is not None and copy.version >= version:
                held.append((key, copy.version))
            elif self._is_replica_of(key) and self._may_request(key, now):
                wanted.append(key)
        if held or wanted:
            send(source, OfferReply(tuple(held), tuple(wanted), offer.round))

    def on_offer_reply(self, source: int, reply: OfferReply, send: SendMessage) -> list[str]:
        """Record the confirmations from `source`, and send the copies that it requests.

        Returns the keys that this peer has dropped, because it is no longer their replica and all
        their replicas have confirmed them.
        """
        copies = self._replica.copies
        missing = self._missing
        dropped: list[str] = []
        confirmed = reply.held if reply.round == self.round else ()
        for key, version in confirmed:
            waiting = missing.get(key, ())
            if source not in waiting or copies[key].version > version:
                continue
            if len(waiting) > 1:
                missing[key] = without(waiting, source)
                continue
            del missing[key]
            if not self._is_replica_of(key) and self._are_offers_current:
                dropped.append(key)
                self._replica.drop(key)
        wanted = tuple((key, copies[key]) for key in reply.wanted if key in copies)
        if wanted:
            send(source, Transfer(wanted, self.round))
        return dropped

    @property
    def _are_offers_current(self) -> bool:
        """Whether the replicas that this peer waits for were chosen from the current ring.

        If not, no copy may be dropped. A confirmation from an old replica does not show that a new
        replica has the copy.
        """
        return self.ring is self._offered_ring

    def on_transfer(
        self, source: int, transfer: Transfer, now: int, send: SendMessage
    ) -> list[tuple[str, Copy]]:
        """Store and return the transferred copies that are newer than the local ones.

        A key is skipped if this peer neither has it nor is its replica. `source` gets a
        confirmation for each other key.
        """
        adopted: list[tuple[str, Copy]] = []
        held: list[tuple[str, Version]] = []
        for key, copy in transfer.copies:
            if not (self._is_replica_of(key) or key in self._replica.copies):
                continue
            self._requested.pop(key, None)
            if self._replica.store(key, copy):
                adopted.append((key, copy))
                self._offer_as_primary(key, source, now)
            if key in self._replica.copies:
                held.append((key, self._replica.copies[key].version))
        if held:
            send(source, OfferReply(tuple(held), (), transfer.round))
        return adopted

    # --- offers -----------------------------------------------------------------------------

    def _offer_all(self, now: int, ring: Ring) -> None:
        """Start comparing all local copies with the other replicas, after a change of the ring."""
        self._offered_ring = ring
        self._digests = {}
        self._digested_until = -1
        self._replica.changed = dict.fromkeys(self._replica.copies)
        self._sweep_after = SWEEP_TICKS
        self._sweep_at = now + SWEEP_TICKS
        self._offer_at = now
        self._missing = {}
        for key in self._replica.copies:
            peers = self._receivers(ring.replicas(key))
            if peers:
                self._missing[key] = peers

    def _receivers(self, replicas: ReplicaSet) -> tuple[int, ...]:
        """Return those of a key's `replicas` with which this peer compares its copy."""
        if self._peer not in replicas:
            return replicas
        return replicas[1:] if replicas[0] == self._peer else replicas[:1]

    def _offer(self, key: str, peers: Iterable[int]) -> None:
        """Offer `key` to `peers` until they have confirmed a copy at least as new."""
        waiting = self._missing.get(key, ())
        more = tuple(peer for peer in peers if peer not in waiting)
        if more:
            self._missing[key] = waiting + more

    def _offers(self) -> list[tuple[int, list[tuple[str, Version]]]]:
        """Return, for each peer, the (key, version) pairs that it has not confirmed holding."""
        copies = self._replica.copies
        offers: dict[int, list[tuple[str, Version]]] = defaultdict(list)
        for key, peers in self._missing.items():
            held = (key, copies[key].version)
            for peer in peers:
                offers[peer].append(held)
        return sorted(offers.items())

    def _is_replica_of(self, key: str) -> bool:
        return self.ring is not None and self._peer in self.ring.replicas(key)

    def _may_request(self, key: str, now: int) -> bool:
        """Return whether `key` may be requested now, and if so, record the request.

        Each key is requested at most once per `OFFER_RETRY_TICKS`.
        """
        if now - self._requested.get(key, -OFFER_RETRY_TICKS) < OFFER_RETRY_TICKS:
            return False
        self._requested[key] = now
        return True

    def _offer_as_primary(self, key: str, source: int, now: int) -> None:
        """If this peer is the primary, offer the copy it just received to the other replicas."""
        if self.ring is not None and self.ring.replicas(key)[:1] == (self._peer,):
            self._offer(key, [peer for peer in self.ring.replicas(key)[1:] if peer != source])
            self._offer_at = now

    # --- digests ----------------------------------------------------------------------------

    def _sweep(self, now: int, ring: Ring, send: SendMessage) -> None:
        """Send hashes of this peer's copies to other replicas, and schedule the next comparison.

        There is one hash (digest) for each replica set in which this peer has copies.
        """
        until = now - UNDECIDED_TICKS
        for replicas in ring.replica_sets(self._peer):
            value = self._digest(ring, replicas, until)
            if value:
                for peer in self._receivers(replicas):
                    send(peer, Digest(replicas, value, until))
        if self._replica.changed:  # Some changes were too recent, so compare again soon.
            self._sweep_after = SWEEP_TICKS
        self._sweep_at = now + self._sweep_after
        self._sweep_after = min(2 * self._sweep_after, RAREST_SWEEP_TICKS)

    def _digest(self, ring: Ring, replicas: ReplicaSet, until: int) -> int:
        """Return a hash of the local copies whose replica set is `replicas`, or 0 without copies.

        Writes from the `UNDECIDED_TICKS` ticks after `until` are left out, as they may still be in
        transit. The hash sums version times key hash, so collisions are very unlikely.
        """
        if self._replica.changed and until > self._digested_until:
            self._digested_until = until
            self._replica.changed = self._digest_changes(ring, until)
        return self._digests.get(replicas, 0)

    def _digest_changes(self, ring: Ring, until: int) -> dict[str, Version | None]:
        """Add the copies that changed up to tick `until` to the hashes that replicas compare.

        Returns the keys that changed too recently to be added, each with its previous version.
        """
        digests = self._digests
        copies = self._replica.copies
        recent: dict[str, Version | None] = {}
        for key, before in self._replica.changed.items():
            copy = copies.get(key)
            after = copy.version if copy is not None else None
            if after is not None and until < after[TIME] <= until + UNDECIDED_TICKS:
                recent[key] = before
                continue
            replicas = ring.replicas(key)
            change = (_as_number(after) if after else 0) - (_as_number(before) if before else 0)
            digests[replicas] = digests.get(replicas, 0) + change * key_position(key)
        return recent


def _as_number(version: Version) -> int:
    number = (version[TIME] << 32) + version[TRANSACTION]
    # A repair shares its time and transaction with the version that it overrides.
    return number + (version[AUTHOR] << 64) if version[AUTHOR] > REPAIRS_PER_TICK else number


@lru_cache(maxsize=4096)
def without(peers: tuple[int, ...], peer: int) -> tuple[int, ...]:
    """Return `peers` without `peer`."""
    return tuple(other for other in peers if other != peer)
