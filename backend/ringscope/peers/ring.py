"""The consistent-hashing ring, which decides on which peers a key is stored.

Peers and keys are hashed to positions on a circle. The *replica set* of a key consists of the first
distinct peers at or clockwise from its position. The first of them is the *primary*. Keys spread
more evenly if each peer has several positions (the virtual nodes of Chord and Dynamo).

Positions are 64-bit MurmurHash3 values, so they do not collide in practice. Equal positions are
ordered by peer number. Rings are immutable, and peers with equal member lists share one ring.
"""

from bisect import bisect_left
from collections.abc import Callable, Collection, Iterable
from functools import cached_property, lru_cache
from typing import NamedTuple, Self, cast

import mmh3

from ringscope.peers.ranges import FULL_CIRCLE, NOWHERE, Ranges

#: The maximum number of keys whose replica sets a ring caches.
CACHED_KEYS = 1 << 14

type ReplicaSet = tuple[int, ...]


@lru_cache(maxsize=1 << 16)
def peer_positions(peer: int, count: int = 1) -> tuple[int, ...]:
    """Return `count` ring positions for `peer` (numbered from 1), each below `FULL_CIRCLE`."""
    address = f"{peer}.0.0.0:0"
    return tuple(mmh3.hash64(address, seed=n, signed=False)[0] for n in range(count))


def key_position(key: str) -> int:
    """Return the ring position of `key`, which is below `FULL_CIRCLE`."""
    return mmh3.hash64(key, signed=False)[0]


class Positions(NamedTuple):
    """The hash functions that place peers and keys on a ring.

    The defaults are those of the built-in store. A student's C++ and a `RingLayout` have their own.
    """

    of_peer: Callable[[int, int], tuple[int, ...]] = peer_positions
    of_key: Callable[[str], int] = key_position


OWN_POSITIONS = Positions()


class Placement(NamedTuple):
    """The number of replicas per key, and of ring positions per peer.

    The items match the arguments of `Ring`, as in `Ring(members, *placement)`.
    """

    replicas: int = 3
    virtual_nodes: int = 1

    @property
    def positions(self) -> Positions:
        """The hash functions that place peers and keys on the ring."""
        return OWN_POSITIONS


class ForeignPlacement(Placement):
    """Ring settings with custom hash functions: the tuple (replicas, virtual_nodes, positions).

    This is a separate class because users may unpack a plain `Placement` as a pair.
    """

    def __new__(cls, replicas: int, virtual_nodes: int, positions: Positions) -> Self:
        """Create the tuple (replicas, virtual_nodes, positions)."""
        return tuple.__new__(cls, (replicas, virtual_nodes, positions))

    def __repr__(self) -> str:
        return f"ForeignPlacement{tuple(self)}"

    @property
    def positions(self) -> Positions:
        """The hash functions that place peers and keys on the ring."""
        return cast(Positions, list(self)[2])


#: Three replicas per key and one position per peer, as in the course.
DEFAULT_PLACEMENT = Placement()


def listed_peers(bits: bytes) -> list[int]:
    """Decode the bit set `bits` into peer numbers. The highest bit of the first byte is peer 1."""
    digits = f"{int.from_bytes(bits):0{8 * len(bits)}b}"
    return [peer for peer, digit in enumerate(digits, 1) if digit == "1"]


class Ring:
    """An immutable consistent-hashing ring, which maps each key to its replicas.

    Attributes:
        members: The peers in ring order.
        replicas: A function that returns the replica set of a key, primary first. The set is
            smaller than requested if the ring has too few members.
        sets: For each peer position in ring order, the replica set of the keys between the previous
            position and this one.
    """

    def __init__(
        self,
        members: Iterable[int],
        replicas: int,
        virtual_nodes: int = 1,
        positions: Positions = OWN_POSITIONS,
    ) -> None:
        of_peer = self._of_peer = positions.of_peer
        order = sorted((spot, peer) for peer in members for spot in of_peer(peer, virtual_nodes))
        owners = tuple(peer for _, peer in order)
        self.members = tuple(dict.fromkeys(owners))
        self.sets = _replica_sets(owners, min(replicas, len(self.members)))
        self._placement = ForeignPlacement(replicas, virtual_nodes, positions)
        self._positions = [position for position, _ in order]
        self._sets_of: dict[int, tuple[ReplicaSet, ...]] = {}
        self._arcs_of: dict[int, list[tuple[int, int, ReplicaSet]]] = {}
        self._ranges: dict[int, Ranges] = {}
        self._shared: dict[int, dict[int, Ranges]] = {}
        by_key = _ReplicaSets(self._positions, self.sets or [()], positions.of_key)
        self.replicas: Callable[[str], ReplicaSet] = by_key.__getitem__

    def __eq__(self, other: object) -> bool:
        return self is other or (isinstance(other, Ring) and self.sets == other.sets)

    def __reduce__(self) -> tuple[object, ...]:
        return Ring, (self.members, *self._placement)  # Checkpoints do not need the caches.

    @cached_property
    def listed(self) -> frozenset[int]:
        """The members, as a set."""
        return frozenset(self.members)

    @cached_property
    def first(self) -> int:
        """The member with the lowest number."""
        return min(self.members)

    def without(self, peers: Collection[int]) -> "Ring":
        """Return a new ring with the same members except `peers`."""
        return Ring((peer for peer in self.members if peer not in peers), *self._placement)

    def ranges(self, peer: int) -> Ranges:
        """Return the ring positions of all keys that `peer` is a replica of."""
        if peer not in self._ranges:
            self._ranges[peer] = Ranges.of(arc[:2] for arc in self._arcs(peer))
        return self._ranges[peer]

    def shared_ranges(self, peer: int) -> dict[int, Ranges]:
        """Map each peer that shares keys with `peer` to the ranges that both are replicas of."""
        if peer not in self._shared:
            arcs: dict[int, list[tuple[int, int]]] = {}
            for first, end, replicas in self._arcs(peer):
                for other in replicas:
                    arcs.setdefault(other, []).append((first, end))
            self._shared[peer] = {p: Ranges.of(arcs[p]) for p in sorted(arcs) if p != peer}
        return self._shared[peer]

    def differences(self, other: "Ring", peer: int) -> Ranges:
        """Return the key positions whose replicas differ between this ring and `other`.

        Only the positions that `peer` is a replica of on this ring are considered.
        """
        if other is self:
            return NOWHERE
        if not other.members:
            return self.ranges(peer)
        positions = other._positions
        found = []
        for first, end, replicas in self._arcs(peer):
            index = bisect_left(positions, first)
            while first < end:
                until = min(end, positions[index] + 1) if index < len(positions) else end
                if other.sets[index % len(positions)] != replicas:
                    found.append((first, until))
                first = until
                index = index + 1
        return Ranges.of(found)

    def _arcs(self, peer: int) -> list[tuple[int, int, ReplicaSet]]:
        """Return the key ranges that `peer` is a replica of, as sorted (start, end, replicas)."""
        if peer not in self._arcs_of:
            positions = self._positions
            sets = self.sets
            indexes = set[int]()
            own_positions = self._of_peer(peer, self._placement.virtual_nodes) if sets else ()
            for position in own_positions:
                index = bisect_left(positions, position) % len(sets)
                while index not in indexes and peer in sets[index]:
                    indexes.add(index)
                    index = (index - 1) % len(sets)
            arcs = self._arcs_of[peer] = [
                (positions[index - 1] + 1 if index else 0, positions[index] + 1, sets[index])
                for index in sorted(indexes)
            ]
            if 0 in indexes:
                arcs.append((positions[-1] + 1, FULL_CIRCLE, sets[0]))
        return self._arcs_of[peer]

    def replica_sets(self, peer: int) -> tuple[ReplicaSet, ...]:
        """Return the distinct replica sets that include `peer`."""
        if peer not in self._sets_of:
            self._sets_of[peer] = tuple(dict.fromkeys(s for s in self.sets if peer in s))
        return self._sets_of[peer]


def _replica_sets(owners: tuple[int, ...], count: int) -> list[ReplicaSet]:
    """Return, for each ring position, the first `count` distinct peers clockwise from there.

    `owners` has the peer at each position, in ring order.
    """
    around = owners + owners
    if len(set(owners)) == len(owners):  # Each peer has only one position.
        return [around[index : index + count] for index in range(len(owners))]
    found: ReplicaSet = ()
    sets = []
    for peer in reversed(around):
        found = (peer, *(other for other in found if other != peer))[:count]
        sets.append(found)
    return sets[: len(owners) - 1 : -1]


class _ReplicaSets(dict[str, ReplicaSet]):
    """Maps each key to its replica set, which is computed on first access and cached."""

    def __init__(
        self, positions: list[int], sets: list[ReplicaSet], of_key: Callable[[str], int]
    ) -> None:
        self._positions = positions
        self._of_key = of_key
        self._sets = [*sets, sets[0]]  # Keys after the last position wrap around to the first.

    def __missing__(self, key: str) -> ReplicaSet:
        if len(self) >= CACHED_KEYS:
            self.clear()
        found = self[key] = self._sets[bisect_left(self._positions, self._of_key(key))]
        return found
