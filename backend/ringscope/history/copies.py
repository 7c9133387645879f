"""Which peers have copies of which keys, and which should."""

from bisect import bisect_left
from collections import defaultdict
from collections.abc import Callable, Collection, Sequence
from operator import itemgetter
from typing import Any, TypeAlias

from ringscope.events import AnyEvent, CopyDropped, CopyStored, PeerFailed, PeerLeft, PeerStarted
from ringscope.history.membership_matrix import MembershipMatrix
from ringscope.protocol.ring import Placement
from ringscope.protocol.store.messages import Version

#: Version of a copy, and whether it has a value; otherwise it is a tombstone.
CopyState: TypeAlias = tuple[Version, bool]
_HAS_VALUE = itemgetter(1)


class CopyTracker:
    """Tracks the copies at running peers, `held` by key and peer.

    membership: knows the live members; must receive each event first.
    placement: of the run's ring.
    """

    def __init__(self, membership: MembershipMatrix, placement: Placement) -> None:
        self.held: dict[str, dict[int, CopyState]] = {}
        self._membership, self._placement = membership, placement
        self._replicas = placement.replicas
        self._keys: dict[int, dict[str, None]] = defaultdict(dict)  # by peer
        self._changed: dict[str, None] = {}
        self._values = 0  # copies with a value
        self._holders: dict[str, int] = {}  # their number for each existing key, 0 if it is lost
        #: Number of keys by their number of holders; the last entry includes those with more.
        self._keys_with = [0] * (self._replicas + 1)
        self._around: list[tuple[int, int]] = []  # positions on the ring, with their peers
        self._replica_sets: dict[str, tuple[int, ...]] = {}  # on that ring, by key
        self._members: Sequence[int] = ()  # peer p as p - 1
        self._seen = -1
        self.handlers: dict[type[Any], Callable[[Any], None]] = {
            CopyStored: self._stored,
            CopyDropped: self._dropped,
            PeerStarted: self._emptied,
            PeerFailed: self._emptied,
            PeerLeft: self._emptied,
        }

    def on_event(self, event: AnyEvent) -> None:
        """Process `event`."""
        if handler := self.handlers.get(type(event)):
            handler(event)

    def newest(self, key: str) -> CopyState | None:
        """Return the newest copy at any running peer; None if there is none."""
        return max(self.held[key].values()) if key in self.held else None

    def replica_set(self, key: str) -> tuple[int, ...]:
        """Return the replica set of `key` among the live members, the primary first.

        Computed without the rings of the peers and without `Ring`, as both are checked by this.
        """
        self._update_ring()
        if key not in self._replica_sets:
            self._replica_sets[key] = self._walk(key)
        return self._replica_sets[key]

    def _walk(self, key: str) -> tuple[int, ...]:
        around, found = self._around, dict[int, None]()
        first = bisect_left(around, (self._placement.positions.of_key(key), 0))
        for place in range(first, first + len(around)):
            found[around[place % len(around)][1]] = None
            if len(found) == self._replicas:
                break
        return tuple(found)

    def counts(self) -> tuple[int, int]:
        """Return the number of copies with a value, and how many existing keys lack."""
        members, *_ = self._membership.counts()
        wanted = min(self._replicas, members)
        missing = sum((wanted - holders) * self._keys_with[holders] for holders in range(wanted))
        return self._values, missing

    def stored(self) -> int:
        """Return how many keys have a value at a running peer."""
        return len(self._holders) - self._keys_with[0]

    def lost(self) -> int:
        """Return how many keys have no copy at a running peer any more."""
        return self._keys_with[0]

    def changes(self) -> Collection[str]:
        """Return the keys whose copies or replica sets may have changed since the last call."""
        self._update_ring()
        changed, self._changed = self._changed, {}
        return changed

    def _update_ring(self) -> None:
        """Rebuild the ring if the live members have changed."""
        if self._seen == self._membership.changes:
            return
        self._seen = self._membership.changes
        before, self._members = self._members, self._membership.rings().members
        if self._members != before:
            count, positions = self._placement.virtual_nodes, self._placement.positions
            self._around = sorted(
                (position, member + 1)
                for member in self._members
                for position in positions.of_peer(member + 1, count)
            )
            self._replica_sets = {}
            self._changed |= dict.fromkeys(self.held)

    def _stored(self, event: CopyStored) -> None:
        peer, key, copy = event.peer, event.key, (event.version, event.value is not None)
        before = self.held[key].get(peer) if self._holders.get(key) else None
        if before and before[1] and copy[1] and before < copy:  # most writes: no count changes
            self.held[key][peer], self._changed[key] = copy, None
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
        """Replace the copy of `key` at `peer`; a key whose holders have crashed still exists."""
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
