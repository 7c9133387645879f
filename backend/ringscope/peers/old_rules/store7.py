"""Version 7 of the store protocol ("rules 7"), written as overrides of version 8.

Do not change its behaviour, because stored runs must stay reproducible. It differs as follows:

- Peers do not know the configured group size. A quorum is capped at the largest group seen so far.
- After a total outage, peers wait for all the last members, even those that have left since.
- A new replica fetches its data directly. No other peer forwards it around a broken link.
- Copies are repaired only during client operations, and not in the background.
"""
# ruff: noqa: D102 (the base classes say what these methods do)

from collections.abc import Iterable, Sequence

from msgspec.structs import replace

from ringscope.peers.old_rules.store8 import HandOver8, KeyValueNode8, Replica8
from ringscope.peers.ring import Ring
from ringscope.peers.store.coordinator import NEVER, StoreConfig, effective_quorum
from ringscope.peers.store.messages import (
    Copy,
    HandOverReply,
    HandOverRequest,
    Promise,
    QueryRequest,
    SavedMembers,
    SendMessage,
    StoreEnvelope,
    TermNotice,
)
from ringscope.peers.store.node import Emit, LateStart, Post
from ringscope.peers.store.recovery import OutageWait
from ringscope.peers.store.replica import Replica
from ringscope.peers.store.roster import PeerRoster


class Replica7(Replica8):
    """The replica of protocol version 7.

    A former replica may pass on its promise to reject old copies of a key. If the local copy is
    that old, it stops counting towards a quorum, even if the promise was known here before.
    """

    __slots__ = ()

    def inherit(self, key: str, promise: Promise, uncontested: Copy | None = None) -> None:
        super().inherit(key, promise)
        self._contest(key)


class HandOver7(HandOver8):
    """Fetches a new replica's data from the old replicas, under protocol version 7.

    After an outage, it waits for all peers in `saved`, the newest member list found on any disk.
    """

    saved = SavedMembers()

    def state_for_hash(self) -> object:
        return self._hashed(self.saved)

    def outage_wait(self) -> OutageWait:
        ring = self.ring
        return OutageWait([peer for peer in self.saved.members if ring and peer not in ring.listed])

    def run_due(self, now: int, send: SendMessage) -> int:
        return self._ask(now, self.ring, send) if self.ring and self.pending else NEVER

    def _is_too_small(self, ring: Ring) -> bool:
        return False

    def _required_peers(self, old: Ring | None) -> Iterable[int]:
        return self._awaited or ()

    def on_request(
        self, now: int, source: int, request: HandOverRequest
    ) -> HandOverReply | TermNotice | None:
        reply = super().on_request(now, source, request)
        if isinstance(reply, HandOverReply) and reply.saved is not None:
            return replace(reply, saved=self.saved)  # These rules send a list, not a `GroupView`.
        return reply

    def _remember(self, source: int, memory: object) -> None:
        assert isinstance(memory, SavedMembers)
        self.saved = max(self.saved, memory)

    def _relays(self, now: int, ring: Ring, peer: int) -> list[int]:
        return []

    def _is_last_group(self, ring: Ring) -> bool:
        return bool(self.saved.bits) and not self.missing()


class KeyValueNode7(KeyValueNode8):
    """The node of protocol version 7, which caps quorums at the largest group that it has seen."""

    make_replica: type[Replica] = Replica7
    make_hand_over = HandOver7
    hand_over: HandOver7

    __slots__ = ("_max_members",)

    def __init__(
        self, peer: int, config: StoreConfig, roster: PeerRoster, post: Post, emit: Emit,
        late: LateStart | None = None,
    ) -> None:  # fmt: skip
        super().__init__(peer, config, roster, post, emit, late)
        self._max_members = 0

    def restore_members(self, saved: SavedMembers) -> None:
        """Load the member list that this peer had when it crashed."""
        self.hand_over.saved = saved
        self._max_members = int.from_bytes(saved.bits).bit_count()

    def state_for_hash(self) -> tuple[object, ...]:
        expire_at, _, *rest = super().state_for_hash()
        return expire_at, self._max_members, *rest

    def start_operation(
        self, now: int, request: QueryRequest, shown: str | None, ring: Ring, quorum: int
    ) -> int:
        quorum = effective_quorum(quorum, max(self._max_members, len(ring.members)))
        return self._coordinate(now, request, shown, ring, quorum)

    def turn(self, now: int, inbox: Sequence[StoreEnvelope], ring: Ring | None) -> int:
        if ring and ring is not self.stabiliser.ring:
            self._max_members = max(self._max_members, len(ring.members))
        return super().turn(now, inbox, ring)

    def _settle(self, now: int, ring: Ring) -> int:
        return NEVER
