"""Track which peers are up, and which members each peer lists and suspects.

The matrices have a row for each observing peer and a column for each member. Peer 1 is at index 0.
The rows of peers that are down are empty, so a sum over a matrix covers only live peers.
"""

from collections.abc import Callable, Iterator, Sequence
from typing import Any, NamedTuple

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
from ringscope.peers.ring import peer_positions
from ringscope.support.kernel import kernel

type PeerIndexes = NDArray[np.intp]
type RingHashes = NDArray[np.uint64]

#: The number of entries of an event that are processed at once. If thousands of peers join in one
#: tick, an event has millions of entries, which would need too much memory.
_BATCH = 1 << 20


class RingViews(NamedTuple):
    """A hash of each live member's view of the ring, to check quickly whether the views agree.

    Attributes:
        members: The live members as zero-based indexes.
        numbers: The hash of each member's view, in the same order.
        expected: The hash of the correct view, which contains exactly the live members.
    """

    members: Sequence[int]
    numbers: Sequence[int]
    expected: int


class MembershipMatrix:
    """Tracks the true state of each peer, and the member list of each running peer.

    The arrays have peer p at index p - 1, and grow when peers join.

    Attributes:
        up: Whether each peer is running.
        leaving: Whether each peer has announced that it leaves.
        listed: `listed[observer, member]` is true if the observer has the member in its list.
        suspected: `suspected[observer, member]` is true if the observer suspects the member.
        changes: The number of events so far that may have changed these arrays.
    """

    def __init__(self) -> None:
        self.changes = 0
        self.up: NDArray[np.bool_] = np.zeros(0, bool)
        self.leaving: NDArray[np.bool_] = np.zeros(0, bool)
        # Each peer has a hash, its weight. An observer's digest is the XOR of the weights of the
        # members that it lists.
        self._weights: RingHashes = np.zeros(0, np.uint64)
        self._digests: RingHashes = np.zeros(0, np.uint64)
        self._rings = RingViews((), (), 0)
        self._rings_as_of = 0  # The value of `changes` when `_rings` was computed.
        self.listed: NDArray[np.bool_] = np.zeros((0, 0), bool)
        self.suspected: NDArray[np.bool_] = np.zeros((0, 0), bool)
        self._member: NDArray[np.bool_] = np.zeros(0, bool)
        self._counts = (0, 0, 0)
        self._stale = False
        self._folds: dict[type[Any], Callable[[Any], None]] = {
            RunStarted: self._run_started,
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
        """Update the peers' states and member lists from `event`."""
        if fold := self._folds.get(type(event)):
            fold(event)
            self.changes += 1
            self._stale = True

    def counts(self) -> tuple[int, int, int]:
        """Return three totals: running members, member list entries, and suspected entries."""
        if self._stale:
            self._counts = (
                int(np.count_nonzero(self._member)),
                int(np.count_nonzero(self.listed)),
                int(np.count_nonzero(self.suspected)),
            )
            self._stale = False
        return self._counts

    def unlisted_members(self) -> NDArray[np.bool_]:
        """Return a boolean array that is true at index p - 1 if no other live peer lists peer p."""
        listed: NDArray[np.bool_] = np.logical_or.reduce(self.listed, axis=0)
        return ~listed

    def is_up(self, peer: int) -> bool:
        """Return whether `peer` is up."""
        return peer <= len(self.up) and bool(self.up[peer - 1])

    def is_member(self, peer: int) -> bool:
        """Return whether `peer` is up and has joined."""
        return peer <= len(self._member) and bool(self._member[peer - 1])

    def live_members(self) -> NDArray[np.bool_]:
        """Return a boolean array that is true at index p - 1 if peer p is a live member.

        A live member is up, has joined, and is not leaving.
        """
        live: NDArray[np.bool_] = self._member & ~self.leaving
        return live

    def rings(self) -> RingViews:
        """Return a hash of each live member's view of the ring, and of the correct view."""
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

    def _run_started(self, event: RunStarted) -> None:
        self._grow(event.peers)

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
            # A peer lists itself at each start, and NumPy would be much slower for this case.
            self._grow(peer)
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
        """Yield the event's (observers, members) in batches, as arrays of zero-based indexes."""
        for first in range(0, len(event.observers), _BATCH):
            columns = event.observers[first : first + _BATCH], event.members[first : first + _BATCH]
            pairs = np.array(columns, np.intp) - 1
            is_short = pairs.size < 100  # For so few entries, Python is faster than NumPy.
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
    """Add `members[i]` to the member list of `observers[i]` for each i, or remove it.

    Pairs of a peer and itself are skipped.

    Args:
        lists: True to add the members, and false to remove them.
        listed: The matrix to update, indexed by [observer, member].
        weights: A fixed hash for each peer.
        digests: For each observer, the XOR of the `weights` of its members. It is updated too.
    """
    for index in range(len(observers)):
        observer = observers[index]
        member = members[index]
        if observer != member and listed[observer, member] != lists:
            listed[observer, member] = lists
            digests[observer] ^= weights[member]
