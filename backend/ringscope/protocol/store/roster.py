"""The roster: the peers that the operator has put into service, whether they run or not.

Member lists say who seems to be alive, and can be wrong.  The roster is configuration, like the
address of the introducer, so every peer may read it.  Only a person changes it: `JOIN` and
`RESTART` add a peer that is not on it, `LEAVE` and `FORGET` strike one off.  A crash does not, and
neither does the restart of a peer that is on it.
"""

from ringscope.protocol.ring import Ring
from ringscope.protocol.store.coordinator import NEVER, StoreConfig, effective_quorum


class PeerRoster:
    """The peers in service, at first those numbered up to `size`.

    highest: the highest number that a peer has had.
    changes: how often the roster has changed.
    is_founded: whether the store has been founded; nobody serves before.
    thinned: the last tick in which a change may have left a write with fewer holders on the roster
    than a quorum.  That happens when a holder is struck off, and when the quorum grows.
    """

    def __init__(self, size: int, config: StoreConfig) -> None:
        self.peers = set(range(1, size + 1))
        self.highest = size
        self.changes = 0
        self.is_founded = False
        self.thinned = -NEVER
        self._quorum = min(config.read_quorum, config.write_quorum)
        #: A cache of `count_absent`, which all peers of a long wait ask about the same ring.
        self._absent: tuple[Ring, int, int] | None = None

    def state_for_hash(self) -> object:
        """Return the state that `state_hash` covers."""
        return sorted(self.peers), self.highest, self.is_founded, self.thinned

    def limit(self, quorum: int) -> int:
        """Return `quorum`, or the size of the roster if that is less.

        The member list would not do.  A peer that is cut off at tick 40 lists only itself from tick
        62 on, and would confirm writes alone while the others confirm theirs.
        """
        return effective_quorum(quorum, len(self.peers))

    @property
    def smallest_group(self) -> int:
        """The fewest peers that can answer a client."""
        return self.limit(self._quorum)

    def count_absent(self, ring: Ring) -> int:
        """Return how many of its peers are not on `ring`."""
        if self._absent is None or self._absent[0] is not ring or self._absent[1] != self.changes:
            self._absent = ring, self.changes, len(self.peers - ring.listed)
        return self._absent[2]

    def add(self, now: int, peer: int) -> None:
        """Put a peer into service, unless it is."""
        if peer in self.peers:
            return
        if len(self.peers) < self._quorum:
            self._thin(now)
        self.peers.add(peer)
        self.highest = max(self.highest, peer)
        self.changes += 1

    def remove(self, now: int, peer: int, heirs: int) -> None:
        """Strike a peer off; only rules 8 know that its copies have reached `heirs` other peers."""
        self.peers.discard(peer)
        self.changes += 1
        self._thin(now)

    def _thin(self, now: int) -> None:
        if self.is_founded:  # else there is no write yet
            self.thinned = now


#: The name in release 0.9.
Roster = PeerRoster
