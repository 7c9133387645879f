"""The roster: the peers that the operator has put into service, whether they run or not.

A member list shows which peers seem to be alive, and can be wrong. The roster is configuration,
like the address of the introducer, so every peer may read it. Only the operator changes it. `JOIN`
and `RESTART` add a peer that is not on it, and `LEAVE` and `FORGET` remove a peer. A crash does not
change it.
"""

from ringscope.peers.ring import Ring
from ringscope.peers.store.coordinator import NEVER, StoreConfig, effective_quorum


class PeerRoster:
    """The peers that belong to the store, even if they are down. At first these are 1 to `size`.

    Attributes:
        highest: The highest peer number that was ever on the roster.
        changes: The number of changes so far.
        is_founded: Whether the first peers have started the store. No peer serves before that.
        thinned: The last tick in which a peer was removed or the quorum grew. After such a change,
            earlier writes may be stored on too few peers for a quorum.
    """

    def __init__(self, size: int, config: StoreConfig) -> None:
        self.peers = set(range(1, size + 1))
        self.highest = size
        self.changes = 0
        self.is_founded = False
        self.thinned = -NEVER
        self._quorum = min(config.read_quorum, config.write_quorum)
        #: The last result of `count_absent`. In a long outage, all peers call it with the same
        #: ring.
        self._absent: tuple[Ring, int, int] | None = None

    def state_for_hash(self) -> object:
        """Return the data that represents this object in the hash of a run's state."""
        return sorted(self.peers), self.highest, self.is_founded, self.thinned

    def limit(self, quorum: int) -> int:
        """Return `quorum`, capped at the number of peers in the store, including crashed ones.

        Counting only the peers that seem alive would be unsafe. A peer that is cut off from the
        others would then confirm writes alone.
        """
        return effective_quorum(quorum, len(self.peers))

    @property
    def smallest_group(self) -> int:
        """The smallest number of peers that can form a read or write quorum."""
        return self.limit(self._quorum)

    def count_absent(self, ring: Ring) -> int:
        """Return how many peers on the roster are not members of `ring`."""
        if self._absent is None or self._absent[0] is not ring or self._absent[1] != self.changes:
            self._absent = ring, self.changes, len(self.peers - ring.listed)
        return self._absent[2]

    def add(self, now: int, peer: int) -> None:
        """Add `peer` to the roster, unless it is already on it."""
        if peer in self.peers:
            return
        if len(self.peers) < self._quorum:
            self._thin(now)
        self.peers.add(peer)
        self.highest = max(self.highest, peer)
        self.changes += 1

    def remove(self, now: int, peer: int) -> None:
        """Remove `peer` from the roster."""
        self.peers.discard(peer)
        self.changes += 1
        self._thin(now)

    def _thin(self, now: int) -> None:
        if self.is_founded:  # Before that, there are no writes to lose.
            self.thinned = now
