"""Store the member lists of all peers in arrays, and run the membership protocol on them.

A protocol defines one turn of one peer (see `ringscope.peers.membership`). The kernel
`run_ticks` gives the running peers their turns and records how their member lists change.
`MemberLists` owns the arrays, calls the kernel, and turns the changes into events.

A peer's *report* is the row that its messages carry. For each member, it holds a heartbeat or a
marker for "suspected" or "not listed". Changes are found by comparing a report with the previous
one. Peers are indexed from 0 unless stated otherwise.
"""

from collections.abc import Callable, Sequence
from functools import lru_cache
from typing import Any, cast

import msgspec
import numpy as np
from numpy.typing import NDArray

from ringscope.emulnet.codes import KIND_SHIFT, PEER_BITS, PEER_MASK, Codes, copy_into
from ringscope.emulnet.delivery import (
    CODE,
    SENT,
    CompiledEffects,
    Messages,
    compile_effects,
    drop_messages,
)
from ringscope.events import (
    MembershipEvent,
    MembersJoined,
    MembersRemoved,
    MembersSuspected,
    MembersTrusted,
)
from ringscope.peers.membership import lists
from ringscope.peers.membership.gossip import has_at_most
from ringscope.peers.membership.joining import seek_group
from ringscope.peers.membership.lists import (
    ABSENT,
    DOWN,
    JOINING,
    LAST_TURN,
    LEAVING,
    MEMBER,
    REMOVED,
    SEEKS,
    SEEKS_AS_INITIAL,
    SEEKS_AS_NEW,
    SEEKS_AS_RETURNING,
    SINCE,
    STATE,
    SUSPECT,
    UNLISTED,
    Inbox,
    LocalView,
    Row,
    Rows,
    send,
)
from ringscope.peers.membership.registry import PROTOCOLS
from ringscope.peers.ring import Placement, Ring, listed_peers
from ringscope.peers.store.messages import SavedMembers
from ringscope.simulation.scenario import Scenario
from ringscope.support.kernel import borrowed, kernel, kernel_with
from ringscope.support.randomness import stream_key

#: The index of the membership layer in `EmulNet`.
MEMBERSHIP = 0
#: Indexes into the first axis of `Layers`. `REPORT` holds the reports of even ticks, and ``REPORT +
#: 1`` those of odd ticks.
HEARTBEAT = 0
LAST_SEEN = 1
REPORT = 2
#: The columns of `PeerTable` that follow those of `LocalView.own`: the number of messages that the
#: peer received in the last tick, and whether it skips its turn.
RECEIVED = 4
SKIPS_TURN = 5
#: Rows are padded to a multiple of this many cells, so that vectorised loops have no remainder.
LANES = 64

#: The member lists and reports of all peers, indexed by [layer, peer, member].
type Layers = np.ndarray[tuple[int, int, int], np.dtype[np.signedinteger[Any]]]
#: The status of each peer, indexed by [peer, column].
type PeerTable = np.ndarray[tuple[int, int], np.dtype[np.int64]]

#: The kinds of changes to a member list.
JOINED, TRUSTED, SUSPECTED, WAS_REMOVED = range(4)
KINDS = 4
_EVENTS: tuple[type[MembershipEvent], ...] = (
    MembersJoined, MembersTrusted, MembersSuspected, MembersRemoved,
)  # fmt: skip
#: An event's column stays an array if it is longer than this, because a Python int takes 32 bytes.
_MAX_LIST_COLUMN = 4096


# --- ticks ---------------------------------------------------------------------------------------


def turn(
    me: LocalView, now: int, rules: lists.MembershipConfig, inbox: Inbox, outbox: Codes
) -> None:
    """A placeholder for one peer's membership turn, which `run_ticks` calls.

    When `run_ticks` is compiled for a protocol, that protocol's function is used instead.
    """


def run_ticks(
    now: int,
    until: int,
    alert: bool,
    rows: Layers,
    peers: PeerTable,
    rules: tuple[int, int, int, int, int],
    arriving: Codes,
    reports: Rows,
    senders: Codes,
    effects: Codes,
    ends: NDArray[np.int32],
    outbox: Codes,
    facts: Codes,
    counts: Codes,
) -> tuple[int, Codes, Codes]:
    """Run the membership protocol on the running peers, from tick `now` to just before `until`.

    Tick `now` is always run. Messages arrive one tick after they are sent.

    Args:
        alert: Whether to stop early after a tick in which a member was added or removed.
        rows: The member lists of all peers, which are updated in place.
        rules: The protocol's settings, as in `MembershipConfig`.
        arriving: The messages that arrive in tick `now`.
        reports: The member lists that those messages carry. `senders` has the sender of each.
        effects: The network faults that may drop messages. `ends` says which links they affect.
        counts: Gets a row per tick: messages sent, received and lost, and list changes so far. The
            losses of the last tick are left at 0.

    Returns:
        The last tick run, and two buffers that start with their number of entries. `outbox` has
        that tick's messages, and `facts` has the member list changes of all ticks.
    """
    size = len(peers)
    first = now
    facts[0] = earlier_facts = 0
    rows = borrowed(rows)
    peers = borrowed(peers)
    senders = borrowed(senders)
    carried = borrowed(reports)
    config = lists.MembershipConfig(*rules)
    while True:
        starts, messages = by_target(arriving, size)
        reports_now = rows[REPORT + now % 2]
        reports_before = rows[REPORT + (now + 1) % 2]
        outbox[0] = received = 0
        for number in range(size):
            status = peers[number]
            report = reports_now[number]
            before = reports_before[number]
            status[RECEIVED] = 0
            if status[STATE] == DOWN:
                continue
            if status[SKIPS_TURN]:
                copy_into(report, before)  # Keep its last report, to compare with the next.
                continue
            inbox = borrowed(messages)[starts[number] : starts[number + 1]]
            status[RECEIVED] = len(inbox)
            received += len(inbox)
            outbox = ensure_capacity(outbox, len(inbox) + 2 * size)
            facts = ensure_capacity(facts, size)
            was_joining = status[STATE] == JOINING
            me = LocalView(
                number, size, status, rows[HEARTBEAT, number], rows[LAST_SEEN, number], report
            )
            turn(me, now, config, Inbox(inbox, carried, senders), borrowed(outbox))
            seek_group(me, now, config, borrowed(outbox))
            starting = status[LAST_TURN] < status[SINCE]
            if starting or reports_differ(report, before):
                diff_reports(number, starting, report, before, facts)
            if was_joining and status[STATE] == MEMBER and has_at_most(report, 1):
                send(facts, JOINED, number, number)  # The peer has founded a new group.
            status[LAST_TURN] = now
        sent = outbox[1 : outbox[0] + 1]
        count = counts[now - first]
        count[0] = len(sent)
        count[1] = received
        count[2] = 0
        count[3] = facts[0]
        if now + 1 >= until or (alert and lists_changed(facts[earlier_facts + 1 : facts[0] + 1])):
            return now, outbox, facts
        arriving = sent
        carried = reports_now
        if len(effects):
            outcomes = np.empty(len(sent), np.int8)
            arriving = drop_messages(sent, now, MEMBERSHIP, effects, ends, outcomes)
            count[0] = len(arriving)
            count[2] = len(sent) - len(arriving)
        now = now + 1
        earlier_facts = facts[0]


@kernel
def by_target(inbox: Codes, size: int) -> tuple[Codes, Codes]:
    """Sort messages by receiver with a stable sort, and return ``(starts, messages)``.

    The messages for peer i are ``messages[starts[i] : starts[i + 1]]``.
    """
    starts = np.zeros(size + 1, np.int64)
    for message in inbox:
        starts[(message & PEER_MASK) + 1] += 1
    for peer in range(size):
        starts[peer + 1] += starts[peer]
    free = starts.copy()
    ordered = np.empty(len(inbox), np.int64)
    for message in inbox:
        target = message & PEER_MASK
        ordered[free[target]] = message
        free[target] += 1
    return starts, ordered


@kernel
def ensure_capacity(buffer: Codes, more: int) -> Codes:
    """Return `buffer` if `more` further entries fit into it, and otherwise a larger copy.

    The first cell of a buffer holds its number of entries.
    """
    used = buffer[0] + 1
    if len(buffer) >= used + more:
        return buffer
    larger = np.empty(2 * (used + more), np.int64)
    copy_into(larger, buffer[:used])
    return larger


@kernel
def reports_differ(report: Row, before: Row) -> bool:
    """Return whether two versions of a peer's member list differ in more than heartbeat values.

    Only a member's status counts: trusted, suspected or unlisted.
    """
    # The casts keep all values as narrow as the cells, so that a vector holds as many as possible.
    cell = report.dtype.type
    trusted = differences = cell(0)
    for member in range(len(report)):
        changed = min(report[member], trusted) ^ min(before[member], trusted)
        differences = cell(differences | changed)
    return bool(differences != 0)


@kernel
def diff_reports(me: int, starting: bool, report: Row, before: Row, facts: Codes) -> None:
    """Append to `facts` each change of a member's status in the member list of peer `me`.

    `before` is the old list and `report` the new one. If `starting` is True, the old list counts as
    empty. Changes to the peer's own entry are left out.
    """
    for member in range(len(report)):
        was = UNLISTED if starting else min(before[member], 0)
        now_is = min(report[member], 0)
        if now_is == was or member == me:
            continue
        if now_is == UNLISTED:
            fact = WAS_REMOVED
        elif now_is == SUSPECT:
            fact = SUSPECTED
        else:
            fact = JOINED if was == UNLISTED else TRUSTED
        send(facts, fact, me, member)


@kernel
def lists_changed(facts: Codes) -> bool:
    """Return whether any of the encoded member list changes in `facts` adds or removes a member."""
    found = False
    for fact in facts:
        found |= fact >> KIND_SHIFT in (JOINED, WAS_REMOVED)
    return found


# --- changes as events ---------------------------------------------------------------------------


def membership_events(first: int, facts: Codes, counts: Codes) -> dict[int, list[MembershipEvent]]:
    """Convert the encoded member list changes in `facts` into events, grouped by tick.

    `facts` and `counts` come from `run_ticks`, which started at tick `first`. A tick has at most
    one event of each kind.
    """
    changes: dict[int, list[MembershipEvent]] = {}
    observers = np.empty(len(facts), np.int64)
    members = np.empty(len(facts), np.int64)
    starts = np.zeros(KINDS * len(counts) + 1, np.int64)
    by_kind(facts, counts[:, 3], observers, members, starts)
    for index in (starts[1:] > starts[:-1]).nonzero()[0].tolist():
        ticks, kind = divmod(index, KINDS)
        part = slice(starts.item(index), starts.item(index + 1))
        event = _EVENTS[kind](first + ticks, _column(observers[part]), _column(members[part]))
        changes.setdefault(event.tick, []).append(event)
    return changes


@kernel
def by_kind(facts: Codes, ends: Codes, observers: Codes, members: Codes, starts: Codes) -> None:
    """Sort the member list changes in `facts` by tick and then by kind, into three output arrays.

    The sort is stable. Filling the caller's arrays is faster than returning new ones.

    Args:
        ends: For each tick, the index in `facts` at which its changes end.
        observers: Gets, for each change, the peer whose list changed (numbered from 1).
        members: Gets, for each change, the member that it is about (numbered from 1).
        starts: Gets the first output index of each combination of tick and kind.
    """
    tick = 0
    for index in range(len(facts)):
        while index >= ends[tick]:
            tick += 1
        starts[KINDS * tick + (facts[index] >> KIND_SHIFT) + 1] += 1
    for index in range(KINDS * len(ends)):
        starts[index + 1] += starts[index]
    free = starts.copy()
    tick = 0
    for index in range(len(facts)):
        while index >= ends[tick]:
            tick += 1
        fact = facts[index]
        kind = KINDS * tick + (fact >> KIND_SHIFT)
        observers[free[kind]] = ((fact >> PEER_BITS) & PEER_MASK) + 1
        members[free[kind]] = (fact & PEER_MASK) + 1
        free[kind] += 1


def _column(values: Codes) -> Sequence[int]:
    return cast(Sequence[int], values) if len(values) > _MAX_LIST_COLUMN else values.tolist()


# --- member lists --------------------------------------------------------------------------------


class TickResults(msgspec.Struct, frozen=True, gc=False):
    """What the membership protocol did in one or more consecutive ticks.

    Attributes:
        counts: For each tick, the numbers of messages sent, received and lost. The last tick's
            losses may be 0 until its messages have been passed to the network.
        changes: Maps a tick to the events that describe how member lists changed in it.
    """

    counts: list[list[int]]
    changes: dict[int, list[MembershipEvent]]


class MemberLists:
    """The member lists of all peers. Peers are indexed from 0 unless stated otherwise.

    Attributes:
        heartbeat: The latest heartbeats, with one row per peer and one column per member.
        last_seen: The tick in which each arrived. It is negative if the member is not in the list.
        state: The state of each peer, such as `MEMBER` or `DOWN`.
        last_turn: The tick of each peer's last turn.
        saved: The saved lists, by peer number (counted from 1).
    """

    #: Whether a built-in membership protocol maintains these lists.
    has_protocol = True
    #: Whether a stopping peer saves its list, and searches for the group when it starts again.
    are_saved = True

    def __init__(self, size: int, scenario: Scenario, ticks: int, seed: int) -> None:
        key = stream_key(seed, "gossip")
        spreads_lists = int(PROTOCOLS[scenario.membership].kind.is_list)
        self._rules = (scenario.t_fail, scenario.t_cleanup, scenario.fanout, key, spreads_lists)
        self.t_fail = scenario.t_fail
        self.placement = scenario.placement
        self._protocol = scenario.membership
        self.saved: dict[int, SavedMembers] = {}
        self._smallest_group = min(scenario.peers, 2)
        self.size = 0
        self._rows: Layers = np.zeros((4, 0, 0), _heartbeat_type(ticks))
        self._peers: PeerTable = np.zeros((0, SKIPS_TURN + 1), np.int64)
        self._rings: list[Ring | None] = []
        self._stale_rings: dict[int, None] = {}  # The peers whose rings must be recomputed.
        self._members: list[int] | None = None  # None if it must be recomputed.
        self._late = DelayedReports()
        self._has_paused_or_slowed = False
        self.grow(size)

    def grow(self, size: int) -> None:
        """Add peers until there are `size` of them. New peers are down and in no member list."""
        old = self.size
        rows = np.full((4, size, _width(size)), UNLISTED, self._rows.dtype)
        rows[LAST_SEEN] = ABSENT
        rows[:, :old, :old] = self._rows[:, :old, :old]
        self._rows = rows
        peers = np.zeros((size, SKIPS_TURN + 1), np.int64)
        peers[:old] = self._peers
        self._peers = peers
        self.size = size
        self._rings += [None] * (size - old)
        self._make_views()

    def _make_views(self) -> None:
        rows = self._rows
        size = self.size
        self.heartbeat = rows[HEARTBEAT, :, :size]
        self.last_seen = rows[LAST_SEEN, :, :size]
        self.state = self._peers[:, STATE]
        self.last_turn = self._peers[:, LAST_TURN]
        self._ticks = self._get_loop()
        self._all_peers = np.arange(size)
        self._no_effects = compile_effects([], self._all_peers)
        self._outbox: Codes = np.zeros(64, np.int64)
        self._facts: Codes = np.zeros(64, np.int64)

    def _get_loop(self) -> Callable[..., tuple[int, Codes, Codes]]:
        return _ticks(self._protocol)

    def __getstate__(self) -> dict[str, object]:
        """Omit the scratch buffers, and the array views, which pickle would turn into copies."""
        return {name: value for name, value in vars(self).items() if name not in _NOT_PICKLED}

    def __setstate__(self, state: dict[str, object]) -> None:
        vars(self).update(state)
        self._make_views()

    def state_for_hash(self) -> object:
        """Return the state to include in `state_hash`."""
        # The hashes of stored runs leave out this column while it is empty, as it is before the
        # first peer starts, and if no built-in protocol runs.
        seek = self._peers[:, SEEKS].any()
        peers = self._peers if seek else np.delete(self._peers, SEEKS, axis=1)
        return self._rows, peers, self._late.written, self._late.rows

    def start(self, peer: int, now: int, founder: bool, seeks: bool = False) -> None:
        """Start a peer with a member list that contains no other peer.

        A `founder` is a member at once, while any other peer has to join. `seeks` is True if the
        peer restarts or joins late, so that the group may exist although the introducer is down.
        """
        self.heartbeat[peer] = UNLISTED
        search = self._choose_search(peer, is_late=seeks)
        self.last_seen[peer] = REMOVED if search == SEEKS_AS_RETURNING else ABSENT
        # Every peer knows the introducer, and keeps contacting it like a removed member.
        self.last_seen[peer, 0] = REMOVED
        self.heartbeat[peer, peer] = now - 1  # Its first turn adds one.
        self.last_seen[peer, peer] = now
        self._peers[peer, SINCE] = now
        self._peers[peer, SEEKS] = search
        self.last_turn[peer] = now - 1
        self.state[peer] = MEMBER if founder else JOINING
        self.invalidate_ring(peer)

    def _choose_search(self, peer: int, *, is_late: bool) -> int:
        """Return the value of `SEEKS` for `peer`. Call this before its member list is reset."""
        if not is_late:
            return SEEKS_AS_INITIAL
        return SEEKS_AS_NEW if self.last_seen[peer, peer] == ABSENT else SEEKS_AS_RETURNING

    def settle(self, now: int) -> None:
        """Skip joining: make every peer a member that last heard from all peers at tick `now`."""
        self.state[:] = MEMBER
        self._rows[:, :, : self.size] = now
        self._peers[:, SINCE] = self.last_turn[:] = now
        self._peers[:, SEEKS] = self._choose_search(0, is_late=False)
        for peer in range(self.size):
            self.invalidate_ring(peer)

    def stop(self, peer: int) -> None:
        """Stop a peer."""
        self.state[peer] = DOWN
        self.invalidate_ring(peer)

    def has_met_others(self, peer: int) -> bool:
        """Return whether `peer` has seen another's heartbeat. A one-peer scenario needs none."""
        return bool((self.heartbeat[peer] >= 0).sum() >= self._smallest_group)

    def save(self, peer: int, now: int) -> None:
        """Write the member list of a peer to its disk."""
        self.saved[peer + 1] = SavedMembers(now, self.listed(peer))

    def was_alone(self, peer: int) -> bool:
        """Return whether `peer` has a saved member list that contains no other peer."""
        saved = self.saved.get(peer + 1)
        return saved is not None and saved.members in ([], [peer + 1])

    def leave(self, peer: int) -> None:
        """Make `peer` announce in its next turn that it is leaving."""
        self.state[peer] = LEAVING

    def set_paused_or_slowed(self, paused_or_slowed: NDArray[np.bool_] | None) -> None:
        """Set the mask of the peers that skip their turns from now on. None means no peers."""
        if paused_or_slowed is not None:
            self._peers[:, SKIPS_TURN] = paused_or_slowed
        elif self._has_paused_or_slowed:
            self._peers[:, SKIPS_TURN] = 0
        self._has_paused_or_slowed = paused_or_slowed is not None

    def turns(
        self,
        now: int,
        arriving: Codes,
        rules: CompiledEffects | None,
        until: int = 0,
        alert: bool = True,
    ) -> TickResults:
        """Run the membership turns of tick `now`, and of the following ticks before `until`.

        Args:
            now: The first tick to run.
            arriving: The messages that were sent in the previous tick.
            rules: The network faults that may drop messages between these ticks, if there are any.
            until: The tick to stop before. By default only tick `now` is run.
            alert: Whether to stop early after a tick in which a member was added or removed.
        """
        reports = self._rows[REPORT + (now + 1) % 2]
        inbox = arriving, reports, self._all_peers
        return self._turns(now, until, alert, inbox, rules or self._no_effects)

    def turn_with_arrivals(self, now: int, arriving: Messages, held: Messages) -> TickResults:
        """Run the membership protocol for tick `now`, with support for delayed messages.

        `arriving` are the messages to deliver now. `held` are still in the network, so the member
        lists that they carry are saved for later.
        """
        inbox = self._late.inbox(now, arriving, held, self._rows[REPORT + (now + 1) % 2])
        return self._turns(now, 0, True, inbox, self._no_effects)

    def _turns(
        self, now: int, until: int, alert: bool, inbox: Sequence[Rows | Codes],
        rules: CompiledEffects,
    ) -> TickResults:  # fmt: skip
        counts = np.empty((max(until - now, 1), 4), np.int64)
        last, self._outbox, facts = self._ticks(
            now, until, alert, self._rows, self._peers, self._rules, *inbox, rules.rows, rules.ends,
            self._outbox, self._facts, counts,
        )  # fmt: skip
        self._facts = facts
        ticks = last - now + 1
        found = facts.item(0)
        changes = membership_events(now, facts[1 : found + 1], counts[:ticks]) if found else {}
        return TickResults(counts[:ticks, :3].tolist(), changes)

    @property
    def sent(self) -> Codes:
        """The messages sent in the last tick.

        Each is one integer that encodes its kind, sender and receiver.
        """
        return self._outbox[1 : self._outbox.item(0) + 1]

    def reports(self, tick: int) -> Rows:
        """Return the member list that each peer's messages carried in `tick`, one row per peer.

        `tick` must be the last tick that was computed.
        """
        return self._rows[REPORT + tick % 2, :, : self.size]

    def received(self) -> list[int]:
        """Return how many messages each peer received in the last tick."""
        by_peer: list[int] = self._peers[:, RECEIVED].tolist()
        return by_peer

    def members(self) -> list[int]:
        """Return the numbers (from 1) of the peers that are running members."""
        if self._members is None:
            self._members = ((self.state == MEMBER).nonzero()[0] + 1).tolist()
        return self._members

    def invalidate_ring(self, peer: int) -> None:
        """Mark the cached ring of `peer` as outdated, after its member list or state changed."""
        self._stale_rings[peer] = None
        self._members = None

    def ring(self, peer: int) -> Ring | None:
        """Return the ring built from `peer`'s member list, or None if it is down or joining."""
        if peer in self._stale_rings:
            del self._stale_rings[peer]
            self._rings[peer] = None
            if self.state.item(peer) in (MEMBER, LEAVING):
                self._rings[peer] = shared_ring(self.listed(peer), self.placement)
        return self._rings[peer]

    def listed(self, peer: int) -> bytes:
        """Return the member list of `peer` as a bit set, which `listed_peers` can decode."""
        return np.packbits(self.last_seen[peer] >= 0).tobytes()

    def cache_rings(self) -> None:
        """Cache the list of members and every peer's ring, before the member lists change further.

        The cached values stay fixed until `invalidate_ring` is called.
        """
        self.members()
        for peer in list(self._stale_rings):
            self.ring(peer)


#: The attributes that are not pickled, because `_make_views` recreates them.
_NOT_PICKLED = {
    "heartbeat", "last_seen", "state", "last_turn", "_ticks", "_all_peers", "_no_effects",
    "_outbox", "_facts",
}  # fmt: skip


@lru_cache(maxsize=64)
def _ticks(name: str) -> Callable[..., tuple[int, Codes, Codes]]:
    """Return `run_ticks` with the turn of the membership protocol `name` filled in."""
    return kernel_with(run_ticks, turn=PROTOCOLS[name].turn)


@lru_cache(maxsize=4096)
def shared_ring(listed: bytes, placement: Placement) -> Ring:
    """Return the ring of the peers in the bit set `listed`. Equal lists share one cached ring."""
    return Ring(listed_peers(listed), *placement)


def memory_needed(peers: int, ticks: int) -> int:
    """Return the bytes that the member lists take in a run of `ticks` ticks."""
    return 4 * peers * _width(peers) * np.dtype(_heartbeat_type(ticks)).itemsize


def _heartbeat_type(ticks: int) -> type[np.int16] | type[np.int32]:
    """Return the integer type for heartbeats. Two bytes suffice for fewer than 32,000 ticks."""
    return np.int16 if ticks < 32_000 else np.int32


def _width(size: int) -> int:
    return -(-size // LANES) * LANES


class DelayedReports:
    """Keeps the member lists (reports) that delayed messages carry, as they were when sent.

    A message only refers to its sender's report, which later ticks overwrite.

    Attributes:
        written: The key of each saved report, ``tick << PEER_BITS | sender``, in ascending order.
        rows: The saved reports in the same order. Each is stored only once.
    """

    def __init__(self) -> None:
        self.written: Codes = np.empty(0, np.int64)
        self.rows: Rows = np.empty((0, 0), np.int16)

    def inbox(self, now: int, arriving: Messages, held: Messages, reports: Rows) -> Inbox:
        """Return the `arriving` messages, each with its sender's member list from when it was sent.

        `reports` holds every peer's list from the previous tick. Older lists come from this object,
        which also saves the lists of the `held` messages, whose delay is not over yet.
        """
        missing = reports.shape[1] - self.rows.shape[1]
        if missing:  # The group has grown.
            rows = self.rows.astype(reports.dtype)
            self.rows = np.pad(rows, ((0, 0), (0, missing)), constant_values=UNLISTED)
        *inbox, self.written, self.rows = with_delayed(
            now - 1, arriving, held, reports, self.written, self.rows
        )
        return Inbox(*inbox)


@kernel
def with_delayed(
    last: int, arriving: Messages, held: Messages, reports: Rows, written: Codes, rows: Rows
) -> tuple[Codes, Rows, Codes, Codes, Rows]:
    """Build one tick's `Inbox`, and keep the data that the still delayed messages (`held`) need.

    Each message carries its sender's member list. `reports` has the lists of the previous tick,
    `last`. `rows` has older lists, and `written` has the tick and sender of each.

    Returns the inbox's messages, lists and senders, and then the new `written` and `rows`.
    """
    peers = len(reports)
    kept = len(written)
    carried = reports
    senders = np.arange(peers)
    messages = arriving[CODE].copy()
    if index_delayed(messages, arriving[SENT], last, written, peers):
        carried = np.concatenate((reports, rows))
        senders = np.append(senders, written & PEER_MASK)
    written = np.append(written, (last << PEER_BITS) | np.arange(peers))
    needed = np.flatnonzero(carries(held[CODE], held[SENT], written))
    later = np.empty((len(needed), reports.shape[1]), reports.dtype)
    for index in range(len(needed)):
        report = needed[index]
        copy_into(later[index], rows[report] if report < kept else reports[report - kept])
    return messages, carried, senders, written[needed], later


@kernel
def index_delayed(messages: Codes, sent: Codes, last: int, written: Codes, peers: int) -> bool:
    """Link each message sent before tick `last` to the member list that its sender had then.

    `written` has the tick and sender of each old list. If a message needs list i, its sender field
    is set to ``peers + i``. Returns whether any message was changed.
    """
    found = False
    for number in range(len(messages)):
        if sent[number] < last:
            source = (messages[number] >> PEER_BITS) & PEER_MASK
            index = peers + np.searchsorted(written, (sent[number] << PEER_BITS) | source)
            messages[number] += (index - source) << PEER_BITS
            found = True
    return found


@kernel
def carries(messages: Codes, sent: Codes, written: Codes) -> NDArray[np.bool_]:
    """Return, for each stored member list, whether one of the delayed `messages` carries it.

    `written` has the tick and sender of each list. `sent` has the tick of each message.
    """
    needed = np.zeros(len(written), np.bool_)
    for number in range(len(messages)):
        source = (messages[number] >> PEER_BITS) & PEER_MASK
        needed[np.searchsorted(written, (sent[number] << PEER_BITS) | source)] = True
    return needed
