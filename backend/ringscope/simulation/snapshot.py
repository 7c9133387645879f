"""Describe the state of a cluster at one tick as an immutable `Snapshot`, for the dashboard."""

from collections import Counter, defaultdict
from collections.abc import Mapping, Sequence
from itertools import compress
from operator import is_not
from typing import Any, Literal

import msgspec
import numpy as np
from numpy.typing import NDArray

from ringscope.emulnet.emulnet import EmulNet
from ringscope.emulnet.traffic import MessageColumns
from ringscope.peers.membership.lists import ABSENT, DOWN
from ringscope.peers.python.look_view import LookView
from ringscope.peers.ranges import FULL_CIRCLE
from ringscope.peers.ring import Positions, Ring
from ringscope.peers.store.messages import Copy
from ringscope.simulation.active_faults import ActiveFaults, FaultView
from ringscope.simulation.hosts.host import Host, HostedNode
from ringscope.simulation.member_lists import MemberLists

type Matrix = NDArray[Any]
PeerState = Literal["waiting", "joining", "member", "leaving", "failed", "left"]
Unknown = Literal["messages", "ages", "positions", "keys"]

#: The value in `Snapshot.ages` for a member that is not in the observer's list.
NOT_LISTED = 255

#: `Snapshot.places` is omitted if the ring has more positions than this.
POSITIONS_SHOWN = 1000
#: The maximum number of keys in a snapshot.
KEYS_SHOWN = 500
#: The maximum number of membership messages in a snapshot. If there are more, they are sampled.
GOSSIP_SHOWN = 1000
#: The maximum side length of the matrix of ages. In larger clusters, a cell covers several peers.
AGES_SIDE = 1000
#: How many member lists are processed at a time. It is below 256 so that counts fit into a byte.
_ROWS_PER_CHUNK = 64


class PeerView(msgspec.Struct, frozen=True, gc=False):
    """The actual state of one peer, and how the other peers see it.

    Attributes:
        position: The peer's first position on the ring, as a fraction of the circle in [0, 1).
        since: The tick in which the peer last started, crashed, began to leave, or left.
        copies: The number of keys that the peer stores, not counting deleted keys.
        known_by: The number of other running peers that have this peer in their member list.
        suspected_by: The number of other running peers that suspect this peer.
        pace: The number of ticks between two turns: normally 1, and 0 if the peer is paused.
    """

    peer: int
    state: PeerState
    position: float
    since: int
    copies: int
    known_by: int
    suspected_by: int
    pace: int = 1


class KeyView(msgspec.Struct, frozen=True, gc=False):
    """One key, with the peers that should store it and the peers that do.

    Attributes:
        replicas: The live members that should store the key, primary first.
        holders: The running peers that have the newest version.
        stale: The running peers that have an older version.
        stale_values: The value that each peer in `stale` has, or None for a deletion. The list is
            empty if the values are unknown.
    """

    key: str
    position: float
    value: str
    replicas: Sequence[int]
    holders: Sequence[int]
    stale: Sequence[int]
    stale_values: Sequence[str | None] = ()


class Repair(msgspec.Struct, frozen=True, gc=False):
    """A background message that brings a replica of `key` up to date.

    It goes from a peer that has the newest version to a replica that does not, and is not part of a
    client operation.
    """

    key: str
    source: int
    target: int


class MessageView(msgspec.Struct, frozen=True, gc=False):
    """The messages sent in the snapshot's last tick, as parallel lists like in `MessagesSent`.

    Attributes:
        fates: The delivery outcome of each message.
        every: Only every n-th membership message is listed, where n is this value. All store
            messages are listed.
        membership: The number of membership messages in the lists. They come first.
    """

    kinds: Sequence[str]
    sources: Sequence[int]
    targets: Sequence[int]
    fates: Sequence[int]
    every: int = 1
    membership: int = 0


class Snapshot(msgspec.Struct, frozen=True, gc=False):
    """The state of a cluster after `tick` ticks. Tick 0 is the initial state.

    Attributes:
        ages: A square matrix of bytes, with a row per observer and a column per member. A cell
            holds the ticks since the observer last saw a newer heartbeat of the member, at most
            254, or `NOT_LISTED` (255). For a paused observer, time stops at its last turn. The
            field is None if the matrix was too large to send this time.
        ages_side: The side length of `ages`, normally the number of peers. Above `AGES_SIDE` peers,
            square blocks of cells are merged into their highest value. Merging ignores a peer's own
            entry and observers that are down, unless the block has nothing else.
        keys: The first `KEYS_SHOWN` of the `key_count` keys, in byte order. In a frame sent to the
            dashboard, None means that they are the same as in the previous frame.
        faults: The active faults, in the order in which they began.
        places: All ring positions of each peer. It is empty if each peer has only one position, and
            None if there are too many to draw.
        attributes: For each peer that runs a user's node, its attribute names and shortened values.
        looks: How to draw each peer that runs a user's node. It is empty if no node has a custom
            look, a timer or a member list.
        repairs: The repair messages for `keys` that were sent in the last tick and were not lost.
        unknown: The parts that are missing because the snapshot was rebuilt from a log.

    Each value in `unknown` has this effect:

    - "messages": There are no messages and no faults.
    - "ages": A cell of `ages` is either 0 (listed) or `NOT_LISTED`.
    - "positions": Peers and keys are spaced evenly on the ring, in order.
    - "keys": A key's `replicas` are the peers that answered, and its `holders` reported success.
    """

    tick: int
    peers: Sequence[PeerView]
    ages: bytes | None
    keys: Sequence[KeyView] | None
    messages: MessageView
    key_count: int
    ages_side: int
    unknown: Sequence[Unknown] = ()
    faults: Sequence[FaultView] = ()
    places: Sequence[Sequence[float]] | None = ()
    attributes: Sequence[Mapping[str, str]] = ()
    looks: Sequence[LookView] = ()
    repairs: Sequence[Repair] = ()


def take_snapshot(
    tick: int,
    peers: Sequence[tuple[PeerState, int]],
    host: Host[Any],
    network: EmulNet,
    faults: ActiveFaults,
    ages: bool,
    key_cache: "KeyViewCache | None" = None,
) -> Snapshot:
    """Build the `Snapshot` of a cluster after `tick` ticks, without changing the cluster.

    `peers` has the state of each peer, and the tick in which that state began. `ages` says whether
    to include the matrix of heartbeat ages.
    """
    group = host.group
    cache = key_cache or KeyViewCache()
    keys = cache.views(host, KEYS_SHOWN)
    now = tick - 1
    block = _block(group.size)
    of_peer = group.placement.positions.of_peer
    known_by, suspected_by, square = _read_lists(group, now, block, ages)
    views = [
        PeerView(
            number,
            state,
            of_peer(number, 1)[0] / FULL_CIRCLE,
            since,
            cache.held[number],
            known_by[number - 1],
            suspected_by[number - 1],
            faults.pace(number),
        )
        for number, (state, since) in enumerate(peers, start=1)
    ]
    traffic = network.store_traffic()
    return Snapshot(
        tick,
        views,
        square,
        keys,
        _messages(network.membership_traffic(), traffic),
        len(cache.newest),
        -(-group.size // block),
        faults=faults.views(max(now, 0)),
        places=_positions(group),
        attributes=host.attributes(),
        looks=host.looks(now),
        repairs=_repairs(keys, traffic),
    )


def _positions(group: MemberLists) -> Sequence[Sequence[float]] | None:
    of_peer = group.placement.positions.of_peer
    count = len(of_peer(1, group.placement.virtual_nodes))
    if count == 1:
        return ()
    if count * group.size > POSITIONS_SHOWN:
        return None
    peers = range(1, group.size + 1)
    return [
        [round(position / FULL_CIRCLE, 4) for position in of_peer(peer, count)] for peer in peers
    ]


def _block(size: int) -> int:
    """Return how many peers share one row of the heartbeat age matrix, given `size` peers."""
    return max(1, -(-size // AGES_SIDE))


def _read_lists(
    group: MemberLists, now: int, block: int, with_ages: bool
) -> tuple[list[int], list[int], bytes | None]:
    """Summarise all member lists for a snapshot, as three values.

    1. For each peer, the number of other running peers that list it.
    2. For each peer, the number of those that suspect it.
    3. The matrix of heartbeat ages, or None if `with_ages` is False. Each cell covers `block`
       observers and `block` members.
    """
    known_by = np.zeros(group.size, np.int64)
    suspected_by = np.zeros(group.size, np.int64)
    down = group.state == DOWN
    rows = block * max(1, _ROWS_PER_CHUNK // block)
    squares = []
    behind = now - group.last_turn
    behind[down] = 0
    latest = max(now, 0)  # A filler for entries that must not be the oldest in their block.
    # A few rows at a time stay in the processor's cache, and their sums fit into a byte.
    for first in range(0, group.size, rows):
        chunk = slice(first, first + rows)
        seen = _without_paused_time(group.last_seen[chunk], behind[chunk])
        own_entries = seen.reshape(-1)[first :: group.size + 1]
        own_entries[:] = seen[down[chunk]] = ABSENT
        listed = seen >= 0
        known_by += _column_sums(listed)
        suspected_by += _column_sums(listed & (seen < now - group.t_fail))
        if with_ages:
            own_entries[:] = latest
            squares.append(_oldest(seen, down[chunk], latest, block))
    ages = _ages(np.concatenate(squares), now) if with_ages else None
    return known_by.tolist(), suspected_by.tolist(), ages


def _without_paused_time(last_seen: Matrix, behind: Matrix) -> Matrix:
    """Return a copy of `last_seen` in which entries do not age while their observer is paused.

    `behind` is the number of ticks since each observer's last turn.
    """
    seen = last_seen.copy()
    (late,) = (behind > 0).nonzero()
    if len(late):
        rows = seen[late]
        seen[late] = rows + (rows >= 0) * behind[late, None].astype(seen.dtype)
    return seen


def _column_sums(cells: NDArray[np.bool_]) -> NDArray[np.uint8]:
    sums: NDArray[np.uint8] = np.add.reduce(cells.view(np.uint8), axis=0, dtype=np.uint8)
    return sums


def _oldest(seen: Matrix, down: NDArray[np.bool_], latest: int, block: int) -> Matrix:
    """Shrink the matrix of last-seen ticks, keeping the oldest tick of each square of cells.

    A square is `block` cells wide. The rows of observers that are `down` are ignored, by
    overwriting them with the tick `latest` in `seen`. A square with only such rows becomes
    `ABSENT`.
    """
    seen[down] = latest
    folded = _fold(seen, block, np.minimum)
    folded[_fold(down, block, np.logical_and)] = ABSENT
    return _fold(folded.T, block, np.minimum).T


def _ages(seen: Matrix, now: int) -> bytes:
    age = np.subtract(now, seen, dtype=seen.dtype)  # This type can hold any tick of the run.
    np.minimum(np.maximum(age, 0, out=age), NOT_LISTED - 1, out=age)  # `clip` is slower.
    age[seen < 0] = NOT_LISTED
    return age.astype(np.uint8).tobytes()


def _fold(cells: Matrix, block: int, by: np.ufunc) -> Matrix:
    """Combine each group of `block` consecutive rows into one row, using the function `by`."""
    if block == 1:
        return cells
    folded = cells[::block].copy()
    for k in range(1, block):
        others = cells[k::block]
        by(folded[: len(others)], others, out=folded[: len(others)])
    return folded


def _repairs(keys: Sequence[KeyView], sent: MessageColumns) -> Sequence[Repair]:
    messages = zip(
        sent.keys, sent.sources, sent.targets, sent.transactions, sent.arrivals, strict=True
    )
    background = [
        (names, source, target)
        for names, source, target, client, arrives in messages
        if names and arrives and not client
    ]
    if not background:
        return ()
    by_name = {key.key: key for key in keys}
    repairs = []
    for names, source, target in background:
        for name in names:
            key = by_name.get(name)
            if key is None or source not in key.holders:
                continue
            if target in key.replicas and target not in key.holders:
                repairs.append(Repair(name, source, target))
    return tuple(dict.fromkeys(repairs))


def _messages(gossip: MessageColumns, store: MessageColumns) -> MessageView:
    every = max(1, -(-len(gossip.kinds) // GOSSIP_SHOWN))
    return MessageView(
        gossip.kinds[::every] + store.kinds,
        gossip.sources[::every] + store.sources,
        gossip.targets[::every] + store.targets,
        gossip.outcomes[::every] + store.outcomes,
        every,
        len(gossip.kinds[::every]),
    )


class KeyViewCache:
    """Builds the `KeyView` objects of one cluster, and reuses them until a key or the ring changes.

    Attributes:
        newest: The newest copy of each key that is not deleted.
        held: The number of copies that each peer stores, not counting tombstones.
    """

    def __init__(self) -> None:
        self.newest: dict[str, Copy] = {}
        self.held: Counter[int] = Counter()
        self._seen: dict[int, dict[str, Copy]] = {}  # Each peer's copies at the last call.
        self._holders: dict[str, dict[int, Copy]] = defaultdict(dict)
        self._views: dict[str, KeyView] = {}
        self._keys: list[str] | None = None  # The sorted keys of `newest`, or None if outdated.
        self._members: list[int] = []
        self._ring: Ring | None = None

    def views(self, host: Host[Any], most: int | None = None) -> list[KeyView]:
        """Return the value, replicas and holders of each existing key, sorted by key.

        If `most` is given, only that many keys are returned.
        """
        group = host.group
        for key in self._changed(host.nodes):
            self._views.pop(key, None)
            copies = [copy for _, copy in sorted(self._holders[key].items())]
            newest = max(copies, key=lambda copy: copy.version, default=None)
            count = len(self.newest)
            if newest is None or newest.value is None:
                self.newest.pop(key, None)
            else:
                self.newest[key] = newest
            if len(self.newest) != count:
                self._keys = None
        if not self.newest:
            return []
        members = host.ring_members()
        if members != self._members or self._ring is None:
            self._members = list(members)
            self._ring = Ring(members, *group.placement)
            self._views = {}
        by_value = not host.capabilities.has_versions
        self._keys = self._keys or sorted(self.newest)
        known = self._views.get
        ring = self._ring
        positions = group.placement.positions
        keys = self._keys[:most]
        return [known(key) or self._view(key, ring, positions, by_value) for key in keys]

    def _changed(self, nodes: Sequence[HostedNode]) -> list[str]:
        """Update the cached copies from `nodes`, and return the keys whose copies have changed."""
        changed: dict[str, None] = {}
        for peer, node in enumerate(nodes, start=1):
            before = self._seen.get(peer, {})
            copies = node.copies
            if copies == before:
                continue
            # Comparing by identity in `map` is much faster than a loop over all keys.
            is_replaced = map(is_not, copies.values(), map(before.get, copies), strict=False)
            new = list(compress(copies, is_replaced))
            kept = len(copies) - sum(key not in before for key in new)
            gone = sorted(before.keys() - copies.keys()) if kept < len(before) else ()
            for key in (*new, *gone):
                changed[key] = None
                old = self._holders[key].pop(peer, None)
                if old is not None and old.value is not None:
                    self.held[peer] -= 1
                copy = copies.get(key)
                if copy is not None:
                    self._holders[key][peer] = copy
                    if copy.value is not None:
                        self.held[peer] += 1
            self._seen[peer] = dict(copies)
        return list(changed)

    def _view(self, key: str, ring: Ring, positions: Positions, by_value: bool) -> KeyView:
        newest = self.newest[key]
        fresh = list[int]()
        stale = list[int]()
        for peer, copy in sorted(self._holders[key].items()):
            is_newest = copy.value == newest.value if by_value else copy == newest
            if is_newest:
                fresh.append(peer)
            else:
                stale.append(peer)
        position = positions.of_key(key) / FULL_CIRCLE
        older = tuple(self._holders[key][peer].value for peer in stale) if stale else ()
        view = KeyView(key, position, newest.value or "", ring.replicas(key), fresh, stale, older)
        return self._views.setdefault(key, view)
