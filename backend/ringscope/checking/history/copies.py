"""Track which peers hold a copy of each key, and which peers should hold one."""

from bisect import bisect_left
from collections import defaultdict
from collections.abc import Collection, Sequence
from operator import itemgetter

from ringscope.checking.history import Tracker
from ringscope.checking.history.membership_matrix import MembershipMatrix
from ringscope.events import CopyDropped, CopyStored, PeerFailed, PeerLeft, PeerStarted
from ringscope.peers.ring import Placement
from ringscope.peers.store.messages import Version

#: The version of a copy, and whether it has a value. A copy without a value is a tombstone.
type CopyState = tuple[Version, bool]
_HAS_VALUE = itemgetter(1)


class CopyTracker(Tracker):
    """Tracks the copies of keys that running peers hold. `held[key][peer]` is one such copy.

    `membership` supplies the live members, and must receive each event before this tracker does.
    `placement` defines how the run places keys and peers on the ring.
    """

    def __init__(self, membership: MembershipMatrix, placement: Placement) -> None:
        self.held: dict[str, dict[int, CopyState]] = {}
        self._membership = membership
        self._placement = placement
        self._replicas = placement.replicas
        self._keys: dict[int, dict[str, None]] = defaultdict(dict)  # The keys of each peer.
        self._changed: dict[str, None] = {}
        self._values = 0  # The number of copies that have a value.
        # For each existing key, the number of copies with a value, up to the number of replicas. It
        # is 0 if the key is lost.
        self._holders: dict[str, int] = {}
        #: Entry n is the number of keys with n holders. The last entry includes keys with more.
        self._keys_with = [0] * (self._replicas + 1)
        self._ring: list[tuple[int, int]] = []  # The ring as sorted (position, peer) pairs.
        self._replica_sets: dict[str, tuple[int, ...]] = {}  # A cache for the current ring.
        self._members: Sequence[int] = ()  # Zero-based peer indexes.
        self._seen = -1
        self.handlers = {
            CopyStored: self._stored,
            CopyDropped: self._dropped,
            PeerStarted: self._emptied,
            PeerFailed: self._emptied,
            PeerLeft: self._emptied,
        }

    def newest(self, key: str) -> CopyState | None:
        """Return the newest copy of `key` at any running peer, or None if there is no copy."""
        return max(self.held[key].values()) if key in self.held else None

    def replica_set(self, key: str) -> tuple[int, ...]:
        """Return the live members that should hold `key`, with the primary first.

        The result is used to check the peers, so it is computed independently of their `Ring` code.
        """
        self._update_ring()
        if key not in self._replica_sets:
            self._replica_sets[key] = self._walk_ring(key)
        return self._replica_sets[key]

    def _walk_ring(self, key: str) -> tuple[int, ...]:
        ring = self._ring
        found = dict[int, None]()
        first = bisect_left(ring, (self._placement.positions.of_key(key), 0))
        for index in range(first, first + len(ring)):
            found[ring[index % len(ring)][1]] = None
            if len(found) == self._replicas:
                break
        return tuple(found)

    def counts(self) -> tuple[int, int]:
        """Return the numbers of stored copies (without tombstones) and of missing copies.

        Each existing key should have as many copies as there are replicas. In a group with fewer
        members than that, it should have one copy per member.
        """
        members, *_ = self._membership.counts()
        wanted = min(self._replicas, members)
        missing = sum((wanted - holders) * self._keys_with[holders] for holders in range(wanted))
        return self._values, missing

    def stored(self) -> int:
        """Return the number of undeleted keys of which at least one running peer has a copy."""
        return len(self._holders) - self._keys_with[0]

    def lost(self) -> int:
        """Return the number of keys that are lost because all peers that held them went down."""
        return self._keys_with[0]

    def changes(self) -> Collection[str]:
        """Return the keys whose copies or replica sets may have changed since the last call."""
        self._update_ring()
        changed = self._changed
        self._changed = {}
        return changed

    def _update_ring(self) -> None:
        if self._seen == self._membership.changes:
            return
        self._seen = self._membership.changes
        before = self._members
        self._members = self._membership.rings().members
        if self._members != before:
            count = self._placement.virtual_nodes
            positions = self._placement.positions
            self._ring = sorted(
                (position, member + 1)
                for member in self._members
                for position in positions.of_peer(member + 1, count)
            )
            self._replica_sets = {}
            self._changed |= dict.fromkeys(self.held)

    def _stored(self, event: CopyStored) -> None:
        peer = event.peer
        key = event.key
        copy = (event.version, event.value is not None)
        before = self.held[key].get(peer) if self._holders.get(key) else None
        # Most writes replace one value by a newer one, which changes no count.
        if before and before[1] and copy[1] and before < copy:
            self.held[key][peer] = copy
            self._changed[key] = None
        else:
            self._replace(peer, key, copy)
            self._keys[peer][key] = None

    def _emptied(self, event: PeerFailed | PeerLeft | PeerStarted) -> None:
        for key in self._keys.pop(event.peer, ()):
            self._replace(event.peer, key, None, crashed=True)

    def _dropped(self, event: CopyDropped) -> None:
        self._keys[event.peer].pop(event.key, None)
        self._replace(event.peer, event.key, None)

    def _replace(self, peer: int, key: str, copy: CopyState | None, crashed: bool = False) -> None:
        """Set the copy of `key` at `peer`, or remove it if `copy` is None, and update the counts.

        If `crashed` is true and this was the last copy, the key counts as lost and not as deleted.
        """
        held = self.held.setdefault(key, {})
        _, had_value = held.pop(peer, (None, False))
        if copy is not None:
            held[peer] = copy
        self._values += (copy is not None and copy[1]) - had_value
        exists = max(held.values())[1] if held else crashed and had_value
        if key in self._holders:
            self._keys_with[self._holders.pop(key)] -= 1
        if exists:
            holders = min(sum(map(_HAS_VALUE, held.values())), self._replicas)
            self._holders[key] = holders
            self._keys_with[holders] += 1
        if not held:
            del self.held[key]
        self._changed[key] = None
