"""Version 9 of the store protocol ("rules 9"), written as overrides of version 10.

Do not change its behaviour, because stored runs must stay reproducible.

In version 10, a peer that joins or restarts may serve once one established member accepts it. Here
it also needs a quorum of *witnesses*, which are peers that the group has accepted before. So a last
survivor cannot resume together with a newcomer or a peer with an empty disk. The store can also
stay down after an outage if a peer was removed by `LEAVE` or `FORGET`.
"""
# ruff: noqa: D102 (the base classes say what these methods do)

from collections.abc import Collection

from ringscope.peers.old_rules.store10 import KeyValueNode10
from ringscope.peers.ring import Ring
from ringscope.peers.store.hand_over import HandOver
from ringscope.peers.store.messages import GroupView, HandOverReply
from ringscope.peers.store.recovery import OutageRecovery
from ringscope.peers.store.roster import PeerRoster
from ringscope.peers.store.stabilisation import Stabiliser


class Stabiliser9(Stabiliser):
    """Moves copies between replicas under protocol versions 9 and earlier.

    Just after the ring changes, it can drop a copy that only the old replicas have stored.
    """

    _are_offers_current = True

    __slots__ = ()


class OutageRecovery9(OutageRecovery):
    """Decides when a peer that joins or restarts may serve clients, under protocol version 9.

    One member's approval is not enough. It also takes a quorum of peers that the group has accepted
    before (*witnesses*). Without them, the peer acts as if the whole store had been down.
    """

    def __init__(
        self, peer: int, view: GroupView | None, roster: PeerRoster, patience: int
    ) -> None:
        super().__init__(peer, view, roster, patience)
        #: The witnesses among the other peers that have replied.
        self._witnesses: set[int] = set()
        self._has_sponsor = False

    def state_for_hash(self) -> object:
        replies = self._views, sorted(self._witnesses), self._has_sponsor, self._idle_term
        return self.view(), replies

    def begin_round(self) -> None:
        super().begin_round()
        self._witnesses = set()
        self._has_sponsor = False

    def count(self, peer: int, view: GroupView | None, is_sponsor: bool) -> bool:
        """Record a reply from `peer`, and return whether the local peer may now join the group.

        Args:
            view: What `peer` last knew about the group, or None if it is an accepted member.
            is_sponsor: Whether `peer` is an established member that approves the join.
        """
        if view is None or view.is_witness:
            self._witnesses.add(peer)
        self._has_sponsor |= is_sponsor
        self.hear(peer, view)
        witnesses = len(self._witnesses) + self._view.is_witness
        return self._has_sponsor and witnesses >= self.roster.smallest_group

    def looks_lasting(self, ring: Ring) -> bool:
        return not self._has_sponsor and super().looks_lasting(ring)

    @property
    def _began_term_together(self) -> bool:
        return self._has_sponsor or super()._began_term_together

    def _count_needed(self, views: Collection[GroupView]) -> int:
        return self.roster.smallest_group

    def _may_have_served(self, ring: Ring, last: set[int], is_known: bool) -> list[int]:
        return super()._may_have_served(ring, last, is_known and not self._has_sponsor)


class HandOver9(HandOver):
    """Fetches a new replica's data from the old replicas, under protocol version 9."""

    recovery: OutageRecovery9

    def _hear(self, source: int, reply: HandOverReply) -> None:
        if not self.knows_group:
            self.knows_group = self.recovery.count(source, reply.saved, reply.is_of_sponsor)


class KeyValueNode9(KeyValueNode10):
    """One peer of the store under protocol version 9, where joining needs a quorum's replies."""

    make_stabiliser: type[Stabiliser] = Stabiliser9
    make_hand_over: type[HandOver] = HandOver9
    make_recovery: type[OutageRecovery] = OutageRecovery9

    __slots__ = ()
