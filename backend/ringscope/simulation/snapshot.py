"""The state of a cluster at one tick as an immutable value, for drawing."""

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
from ringscope.nodes.look_view import LookView
from ringscope.protocol.membership.lists import ABSENT, DOWN
from ringscope.protocol.ring import FULL_CIRCLE, Positions, Ring
from ringscope.protocol.store.messages import Copy
from ringscope.simulation.active_faults import ActiveFaults, FaultView
from ringscope.simulation.hosts.host import Host, HostedNode
from ringscope.simulation.member_lists import MemberLists

Matrix = NDArray[Any]
PeerState = Literal["waiting", "joining", "member", "leaving", "failed", "left"]
Unknown = Literal["messages", "ages", "positions", "keys"]

#: In `Snapshot.ages`: the observer does not have the member in its list.
NOT_LISTED = 255

#: More positions on the ring than this are not listed.
PLACES_SHOWN = 1000
#: Keys listed one by one.
KEYS_SHOWN = 500
#: Of more membership messages only every second, third, ... one is listed.
GOSSIP_SHOWN = 1000
#: Largest side of the square of ages; larger clusters are condensed.
AGES_SIDE = 1000
#: Rows of the membership matrices processed at a time; fewer than 256, so that sums fit into a
#: byte.
_ROWS = 64


class PeerView(msgspec.Struct, frozen=True, gc=False):
    """One peer: its actual state, and how the other peers see it.

    position: its (first) position on the ring as a share of the circle, 0 <= position < 1.
    since: tick in which it last started, crashed, began to leave, or left.
    copies: keys stored, without tombstones.
    known_by, suspected_by: live other peers that list or suspect it.
    pace: ticks between two turns (1: normal, 0: paused).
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
    """One key, its replica set and its copies.

    replicas: the replica set over the live members, primary first.
    holders: live peers with the newest version; stale: live peers with an older one.
    stale_values: what each of `stale` holds, None for a deletion; empty if that is not known.
    """

    key: str
    position: float
    value: str
    replicas: Sequence[int]
    holders: Sequence[int]
    stale: Sequence[int]
    stale_values: Sequence[str | None] = ()


class Repair(msgspec.Struct, frozen=True, gc=False):
    """A message about `key`, for no client, from a holder to a replica that lacks its version."""

    key: str
    source: int
    target: int


class MessageView(msgspec.Struct, frozen=True, gc=False):
    """Messages sent in the snapshot's last tick; columns as in `events.MessagesSent`.

    every: only each `every`-th membership message is listed (1: all); store messages are complete.
    membership: how many of those listed, the first ones, are membership messages.
    """

    kinds: Sequence[str]
    sources: Sequence[int]
    targets: Sequence[int]
    fates: Sequence[int]
    every: int = 1
    membership: int = 0


class Snapshot(msgspec.Struct, frozen=True, gc=False):
    """State after `tick` ticks have been computed (0: before the first one).

    ages: a square of bytes, row = observer, column = member: ticks since the observer saw a newer
    heartbeat of the member (of a paused observer: until its last turn), at most 254, or
    `NOT_LISTED`. None: too large to send this time.
    ages_side: its side; N up to `AGES_SIDE` peers.  In larger clusters each cell is a block of
    ceil(N / ages_side) peers by as many and shows the worst of them: the oldest age, or
    `NOT_LISTED`. A peer's own entry, and observers that are down, count only if the block has
    nothing else.
    keys: in byte order, at most `KEYS_SHOWN` of the `key_count` there are; None on the wire:
    unchanged since the frame before.
    faults: the active faults, in the order in which they began.
    places: by peer all its positions on the ring, if it has several; None: too many to draw.
    attributes: of users' nodes, by peer: the name and the shortened value of each.
    looks: of users' nodes, by peer; empty if none has a look, a timer or a list.
    repairs: those of `keys` that were sent in the last tick and are not lost.
    unknown: what a snapshot made from a log cannot show.  Without `messages` there are none, nor
    `faults`; without `ages` there are only 0 for listed and `NOT_LISTED`; without `positions` peers
    and keys are spaced evenly in order; without `keys` the replicas are the peers that answered,
    and the holders those that reported success.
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
    """Return the state of a cluster after `tick` ticks; changes nothing.

    peers: state of each, and since when.
    """
    group, cache = host.group, key_cache or KeyViewCache()
    keys = cache.views(host, KEYS_SHOWN)
    now = tick - 1
    block, of_peer = _block(group.size), group.placement.positions.of_peer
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
        places=_places(group),
        attributes=host.attributes(),
        looks=host.looks(now),
        repairs=_repairs(keys, traffic),
    )


def _places(group: MemberLists) -> Sequence[Sequence[float]] | None:
    of_peer = group.placement.positions.of_peer
    count = len(of_peer(1, group.placement.virtual_nodes))
    if count == 1:
        return ()
    if count * group.size > PLACES_SHOWN:
        return None
    peers = range(1, group.size + 1)
    return [[round(place / FULL_CIRCLE, 4) for place in of_peer(peer, count)] for peer in peers]


def _block(size: int) -> int:
    """Return how many peers share a row and a column of the ages."""
    return max(1, -(-size // AGES_SIDE))


def _read_lists(
    group: MemberLists, now: int, block: int, with_ages: bool
) -> tuple[list[int], list[int], bytes | None]:
    """Return by member how many other live peers list it and how many suspect it, and the ages in
    blocks of `block` by `block` peers; see `Snapshot`.
    """
    known_by, suspected_by = np.zeros(group.size, np.int64), np.zeros(group.size, np.int64)
    down, rows, squares = group.state == DOWN, block * max(1, _ROWS // block), []
    behind = now - group.last_turn
    behind[down] = 0
    latest = max(now, 0)  # stands for entries that must not be the oldest of a block
    # A few rows at a time stay in the processor's cache, and their sums fit into a byte.
    for first in range(0, group.size, rows):
        some = slice(first, first + rows)
        seen = _by_own_clock(group.last_seen[some], behind[some])
        own_entries = seen.reshape(-1)[first :: group.size + 1]
        own_entries[:] = seen[down[some]] = ABSENT
        listed = seen >= 0
        known_by += _column_sums(listed)
        suspected_by += _column_sums(listed & (seen < now - group.t_fail))
        if with_ages:
            own_entries[:] = latest
            squares.append(_oldest(seen, down[some], latest, block))
    ages = _ages(np.concatenate(squares), now) if with_ages else None
    return known_by.tolist(), suspected_by.tolist(), ages


def _by_own_clock(last_seen: Matrix, behind: Matrix) -> Matrix:
    """Return a copy of these rows, in which the time of paused observers has stood still."""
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
    """Return the least of each block; observers that are `down` count only if it has no other."""
    seen[down] = latest
    folded = _fold(seen, block, np.minimum)
    folded[_fold(down, block, np.logical_and)] = ABSENT
    return _fold(folded.T, block, np.minimum).T


def _ages(seen: Matrix, now: int) -> bytes:
    age = np.subtract(now, seen, dtype=seen.dtype)  # that type holds any tick of the run
    np.minimum(np.maximum(age, 0, out=age), NOT_LISTED - 1, out=age)  # `clip` takes longer
    age[seen < 0] = NOT_LISTED
    return age.astype(np.uint8).tobytes()


def _fold(cells: Matrix, block: int, by: np.ufunc) -> Matrix:
    """Return one row for every `block` rows."""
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
    own = [
        (about, source, target)
        for about, source, target, client, arrives in messages
        if about and arrives and not client
    ]
    by_name = {key.key: key for key in keys} if own else {}
    repairs = (
        Repair(name, source, target)
        for about, source, target in own
        for name in about
        if (key := by_name.get(name))
        and source in key.holders
        and target in key.replicas
        and target not in key.holders
    )
    return tuple(dict.fromkeys(repairs))


def _messages(one: MessageColumns, other: MessageColumns) -> MessageView:
    every = max(1, -(-len(one.kinds) // GOSSIP_SHOWN))
    return MessageView(
        one.kinds[::every] + other.kinds,
        one.sources[::every] + other.sources,
        one.targets[::every] + other.targets,
        one.fates[::every] + other.fates,
        every,
        len(one.kinds[::every]),
    )


class KeyViewCache:
    """The keys of one cluster; from one call to the next, only those that changed are built anew.

    newest: the copy of each key that exists; held: by peer, its copies that have a value.
    """

    def __init__(self) -> None:
        self.newest: dict[str, Copy] = {}
        self.held: Counter[int] = Counter()
        self._seen: dict[int, dict[str, Copy]] = {}  # by peer
        self._holders: dict[str, dict[int, Copy]] = defaultdict(dict)
        self._views: dict[str, KeyView] = {}
        self._keys: list[str] | None = None  # those of `newest` in order; None: to be sorted
        self._members: list[int] = []
        self._ring: Ring | None = None

    def views(self, host: Host[Any], most: int | None = None) -> list[KeyView]:
        """Return the first `most` keys that exist, in byte order."""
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
        if (members := host.ring_members()) != self._members or self._ring is None:
            self._members, self._ring, self._views = [*members], Ring(members, *group.placement), {}
        by_value = not host.capabilities.has_versions
        self._keys = self._keys or sorted(self.newest)
        known, ring, positions = self._views.get, self._ring, group.placement.positions
        keys = self._keys[:most]
        return [known(key) or self._view(key, ring, positions, by_value) for key in keys]

    def _changed(self, nodes: Sequence[HostedNode]) -> list[str]:
        """Take in the copies of all peers; return the keys of those that are new or gone."""
        changed: dict[str, None] = {}
        for peer, node in enumerate(nodes, start=1):
            before, copies = self._seen.get(peer, {}), node.copies
            if copies == before:
                continue
            new = [*compress(copies, map(is_not, copies.values(), map(before.get, copies)))]
            kept = len(copies) - sum(key not in before for key in new)
            gone = sorted(before.keys() - copies.keys()) if kept < len(before) else ()
            for key in (*new, *gone):
                changed[key] = None
                if (old := self._holders[key].pop(peer, None)) is not None:
                    self.held[peer] -= old.value is not None
                if (copy := copies.get(key)) is not None:
                    self._holders[key][peer] = copy
                    self.held[peer] += copy.value is not None
            self._seen[peer] = dict(copies)
        return [*changed]

    def _view(self, key: str, ring: Ring, positions: Positions, by_value: bool) -> KeyView:
        newest, fresh, stale = self.newest[key], list[int](), list[int]()
        for peer, copy in sorted(self._holders[key].items()):
            is_newest = copy.value == newest.value if by_value else copy == newest
            (fresh if is_newest else stale).append(peer)
        position = positions.of_key(key) / FULL_CIRCLE
        older = tuple(self._holders[key][peer].value for peer in stale) if stale else ()
        view = KeyView(key, position, newest.value or "", ring.replicas(key), fresh, stale, older)
        return self._views.setdefault(key, view)
