"""Actual state and local views of all peers: who is up, and who lists and suspects whom.

Matrices have a row for each observer and a column for each member, peer p at index p - 1.  Rows of
peers that are down are empty, so a sum over a whole matrix is a sum over live peers.
"""

from collections.abc import Callable, Iterator, Sequence
from typing import Any, NamedTuple, TypeAlias

import numpy as np
from numpy.typing import NDArray

from ringscope.events import (
    AnyEvent,
    MembershipEvent,
    MembersJoined,
    MembersRemoved,
    MembersSuspected,
    MembersTrusted,
    PeerFailed,
    PeerLeaving,
    PeerLeft,
    PeerStarted,
    RunStarted,
)
from ringscope.kernel import kernel
from ringscope.protocol.ring import peer_positions

PeerIndexes: TypeAlias = NDArray[np.intp]
RingHashes: TypeAlias = NDArray[np.uint64]

#: Entries of an event that are processed together.  If thousands of peers join in one tick there
#: are millions, which would need too much memory.
_BATCH = 1 << 20


class RingViews(NamedTuple):
    """The rings of the live members, which are equal if their hashes are.

    members: peer p as p - 1.
    numbers: hash of each member's ring.
    expected: hash of the ring of all live members.
    """

    members: Sequence[int]
    numbers: Sequence[int]
    expected: int


class MembershipMatrix:
    """The actual state of each peer, and the member lists of live ones; grows when peers join.

    up, leaving: by peer.
    listed, suspected: by observer and member.
    changes: number of events so far that may have changed any of these.
    """

    def __init__(self) -> None:
        self.changes = 0
        self.up: NDArray[np.bool_] = np.zeros(0, bool)
        self.leaving: NDArray[np.bool_] = np.zeros(0, bool)
        # By observer: the weights of all members that it lists, combined by exclusive or.
        self._weights: RingHashes = np.zeros(0, np.uint64)
        self._digests: RingHashes = np.zeros(0, np.uint64)
        self._rings = RingViews((), (), 0)
        self._rings_as_of = 0  # value of `changes` when `_rings` was computed
        self.listed: NDArray[np.bool_] = np.zeros((0, 0), bool)
        self.suspected: NDArray[np.bool_] = np.zeros((0, 0), bool)
        self._member: NDArray[np.bool_] = np.zeros(0, bool)
        self._counts = (0, 0, 0)
        self._stale = False
        self._folds: dict[type[Any], Callable[[Any], None]] = {
            RunStarted: lambda event: self._grow(event.peers),
            PeerStarted: self._started,
            PeerLeaving: self._leaves,
            PeerFailed: self._down,
            PeerLeft: self._down,
            MembersJoined: self._joined,
            MembersSuspected: self._suspected,
            MembersTrusted: self._trusted,
            MembersRemoved: self._removed,
        }
        self.handlers = dict.fromkeys(self._folds, self.on_event)

    def on_event(self, event: AnyEvent) -> None:
        """Process `event`."""
        if fold := self._folds.get(type(event)):
            fold(event)
            self.changes += 1
            self._stale = True

    def counts(self) -> tuple[int, int, int]:
        """Return the numbers of members, of entries in their lists, and of suspected entries."""
        if self._stale:
            self._counts = (
                int(np.count_nonzero(self._member)),
                int(np.count_nonzero(self.listed)),
                int(np.count_nonzero(self.suspected)),
            )
            self._stale = False
        return self._counts

    def unlisted_members(self) -> NDArray[np.bool_]:
        """Return by peer (p at index p - 1) whether no other live peer lists it."""
        listed: NDArray[np.bool_] = np.logical_or.reduce(self.listed, axis=0)
        return ~listed

    def is_up(self, peer: int) -> bool:
        """Return whether `peer` is up."""
        return peer <= len(self.up) and bool(self.up[peer - 1])

    def is_member(self, peer: int) -> bool:
        """Return whether `peer` is up and has joined."""
        return peer <= len(self._member) and bool(self._member[peer - 1])

    def live_members(self) -> NDArray[np.bool_]:
        """Return by peer (p at index p - 1) whether it is up, has joined, and is not leaving."""
        live: NDArray[np.bool_] = self._member & ~self.leaving
        return live

    def rings(self) -> RingViews:
        """Return the rings of the live members."""
        if self._rings_as_of != self.changes:
            self._rings_as_of = self.changes
            members = self.live_members().nonzero()[0]
            weights = self._weights[members]
            numbers = (self._digests[members] ^ weights).tolist()
            self._rings = RingViews(members.tolist(), numbers, int(np.bitwise_xor.reduce(weights)))
        return self._rings

    def _grow(self, peers: int) -> None:
        missing = peers - len(self.up)
        if missing > 0:
            weights = [peer_positions(peer)[0] for peer in range(len(self.up) + 1, peers + 1)]
            self._weights = np.concatenate([self._weights, np.array(weights, np.uint64)])
            for name in "_digests", "leaving", "up", "_member", "listed", "suspected":
                known = getattr(self, name)
                larger = np.zeros((peers,) * known.ndim, known.dtype)
                larger[tuple(slice(size) for size in known.shape)] = known
                setattr(self, name, larger)

    def _started(self, event: PeerStarted) -> None:
        self._grow(event.peer)
        self.up[event.peer - 1] = True
        self._member[event.peer - 1] = event.starts_group

    def _down(self, event: PeerFailed | PeerLeft) -> None:
        self._grow(event.peer)
        row = event.peer - 1
        self.up[row] = self._member[row] = self.leaving[row] = False
        self.listed[row] = self.suspected[row] = False
        self._digests[row] = 0

    def _leaves(self, event: PeerLeaving) -> None:
        self.leaving[event.peer - 1] = True

    def _joined(self, event: MembersJoined) -> None:
        if len(event.members) == 1 and (peer := event.members[0]) == event.observers[0]:
            self._grow(peer)  # as at each start, where arrays would take far longer
            self._member[peer - 1] = True
            return
        for observers, members in self._pairs(event):
            self._member[observers] = True
            list_members(observers, members, True, self.listed, self._weights, self._digests)

    def _suspected(self, event: MembersSuspected) -> None:
        for observers, members in self._pairs(event):
            self.suspected[observers, members] = True

    def _trusted(self, event: MembersTrusted) -> None:
        for observers, members in self._pairs(event):
            self.suspected[observers, members] = False

    def _removed(self, event: MembersRemoved) -> None:
        for observers, members in self._pairs(event):
            list_members(observers, members, False, self.listed, self._weights, self._digests)
            self.suspected[observers, members] = False

    def _pairs(self, event: MembershipEvent) -> Iterator[tuple[PeerIndexes, PeerIndexes]]:
        """Yield observers and members, numbered from 0, in batches."""
        for first in range(0, len(event.observers), _BATCH):
            columns = event.observers[first : first + _BATCH], event.members[first : first + _BATCH]
            pairs = np.array(columns, np.intp) - 1
            is_short = pairs.size < 100  # below this a Python loop is faster than calling numpy
            self._grow(int(max(*columns[0], *columns[1]) if is_short else pairs.max() + 1))
            yield pairs[0], pairs[1]


@kernel
def list_members(
    observers: PeerIndexes,
    members: PeerIndexes,
    lists: bool,
    listed: NDArray[np.bool_],
    weights: RingHashes,
    digests: RingHashes,
) -> None:
    """Set whether each of these observers lists the member at the same index."""
    for place in range(len(observers)):
        observer, member = observers[place], members[place]
        if observer != member and listed[observer, member] != lists:
            listed[observer, member] = lists
            digests[observer] ^= weights[member]
