"""The member lists of all peers side by side, and the ticks of their membership protocol.

The protocol defines one turn of one peer (see `ringscope.protocol.membership`).  `run_ticks` gives
every live peer its turn with the messages that arrive, and reports the changes of its member list.
"""

from collections.abc import Callable, Sequence
from functools import lru_cache
from typing import Any, TypeAlias, cast

import msgspec
import numpy as np
from numpy.typing import NDArray

from ringscope.emulnet.codes import KIND_SHIFT, PEER_BITS, PEER_MASK, Codes, copy_into
from ringscope.emulnet.fates import (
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
from ringscope.kernel import borrowed, kernel, kernel_with
from ringscope.protocol.membership import lists
from ringscope.protocol.membership.gossip import has_at_most
from ringscope.protocol.membership.lists import (
    ABSENT,
    DOWN,
    JOINING,
    LAST_TURN,
    LEAVING,
    MEMBER,
    REMOVED,
    SEEKS,
    SINCE,
    STATE,
    SUSPECT,
    UNLISTED,
    Inbox,
    LocalView,
    Row,
    Rows,
    seek_group,
    send,
)
from ringscope.protocol.membership.registry import PROTOCOLS
from ringscope.protocol.ring import Placement, Ring, listed_peers
from ringscope.protocol.store.messages import SavedMembers
from ringscope.randomness import stream_key
from ringscope.scenario import Scenario

#: The number of this layer in EmulNet.
MEMBERSHIP = 0
#: Layers of rows: member lists in two parts, then the reports of even and of odd ticks.
HEARTBEAT, LAST_SEEN, REPORT = 0, 1, 2
#: Columns of a group's peers beyond those of `LocalView.own`: how many messages a peer received in
#: the last tick, and whether it takes no turns now.
RECEIVED, RESTS = 4, 5
#: Rows are as wide as a multiple of this many cells, so that loops over them leave no remainder.
LANES = 64

#: [layer, peer, member]
Layers: TypeAlias = np.ndarray[tuple[int, int, int], np.dtype[np.signedinteger[Any]]]
#: [peer, column]
PeerTable: TypeAlias = np.ndarray[tuple[int, int], np.dtype[np.int64]]

#: Kinds of changes.
JOINED, TRUSTED, SUSPECTED, WAS_REMOVED = range(4)
KINDS = 4
_EVENTS: tuple[type[MembershipEvent], ...] = (
    MembersJoined, MembersTrusted, MembersSuspected, MembersRemoved,
)  # fmt: skip
#: Longer columns of an event stay arrays: a Python integer takes 32 bytes.
_LONG = 4096


# --- ticks ---------------------------------------------------------------------------------------


def turn(
    me: LocalView, now: int, rules: lists.MembershipConfig, inbox: Inbox, outbox: Codes
) -> None:
    """Run the turn of a peer; replaced by the turn of the chosen protocol, see `kernel_with`."""


def run_ticks(
    now: int,
    until: int,
    alert: bool,
    rows: Layers,
    peers: PeerTable,
    rules: tuple[int, int, int, int],
    arriving: Codes,
    reports: Rows,
    senders: Codes,
    effects: Codes,
    ends: NDArray[np.int32],
    outbox: Codes,
    facts: Codes,
    counts: Codes,
) -> tuple[int, Codes, Codes]:
    """Run the turns of all live peers, in order, in the ticks before `until`.

    Messages `arriving` at peers that are down are dropped; resting peers receive none and take no
    turn.  Messages sent arrive in the next tick, unless `effects` and `ends` stop them.

    alert: stop after a tick in which a member was added or removed.

    Returns the last tick, its outbox, and the changes of all ticks; the first cell of both says how
    many entries follow.  `counts` has for each tick the messages sent, received and lost (unknown
    for the last tick), and the end of its changes.
    """
    size = len(peers)
    first = now
    facts[0] = told = 0
    rows, peers, senders = borrowed(rows), borrowed(peers), borrowed(senders)
    carried = borrowed(reports)
    while True:
        starts, messages = by_target(arriving, size)
        said, said_before = rows[REPORT + now % 2], rows[REPORT + (now + 1) % 2]
        outbox[0] = received = 0
        for number in range(size):
            own, report, before = peers[number], said[number], said_before[number]
            own[RECEIVED] = 0
            if own[STATE] == DOWN:
                continue
            if own[RESTS]:
                copy_into(report, before)  # its last report, to compare with the next one
                continue
            mine = borrowed(messages)[starts[number] : starts[number + 1]]
            own[RECEIVED] = len(mine)
            received += len(mine)
            outbox = ensure_capacity(outbox, len(mine) + 2 * size)
            facts = ensure_capacity(facts, size)
            was_joining = own[STATE] == JOINING
            me = LocalView(
                number, size, own, rows[HEARTBEAT, number], rows[LAST_SEEN, number], report
            )
            turn(
                me,
                now,
                lists.MembershipConfig(*rules),
                Inbox(mine, carried, senders),
                borrowed(outbox),
            )
            if own[SEEKS]:
                seek_group(me, now, borrowed(outbox))
            starting = own[LAST_TURN] < own[SINCE]
            if starting or reports_differ(report, before):
                diff_reports(number, starting, report, before, facts)
            if was_joining and own[STATE] == MEMBER and has_at_most(report, 1):
                send(facts, JOINED, number, number)  # it has started the group anew
            own[LAST_TURN] = now
        sent = outbox[1 : outbox[0] + 1]
        count = counts[now - first]
        count[0], count[1], count[2], count[3] = len(sent), received, 0, facts[0]
        if now + 1 >= until or (alert and lists_changed(facts[told + 1 : facts[0] + 1])):
            return now, outbox, facts
        arriving, carried = sent, said
        if len(effects):
            fates = np.empty(len(sent), np.int8)
            arriving = drop_messages(sent, now, MEMBERSHIP, effects, ends, fates)
            count[0], count[2] = len(arriving), len(sent) - len(arriving)
        now, told = now + 1, facts[0]


@kernel
def by_target(inbox: Codes, size: int) -> tuple[Codes, Codes]:
    """Sort the inbox by target, keeping its order; peer i has the messages from starts[i] to
    starts[i + 1].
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
    """Return the buffer, or a larger copy if it has no room for `more` entries."""
    used = buffer[0] + 1
    if len(buffer) >= used + more:
        return buffer
    larger = np.empty(2 * (used + more), np.int64)
    copy_into(larger, buffer[:used])
    return larger


@kernel
def reports_differ(report: Row, before: Row) -> bool:
    """Return whether a report trusts, suspects or omits other members than the one before."""
    found = False
    for member in range(len(report)):
        found |= min(report[member], 0) != min(before[member], 0)
    return found


@kernel
def diff_reports(me: int, starting: bool, report: Row, before: Row, facts: Codes) -> None:
    """Append the changes between two reports of a peer.

    starting: the peer had no member list before.  Changes of its own entry are left out.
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
    """Return whether a member was added or removed, not only suspected or trusted again."""
    found = False
    for fact in facts:
        found |= fact >> KIND_SHIFT in (JOINED, WAS_REMOVED)
    return found


# --- changes as events ---------------------------------------------------------------------------


def membership_events(first: int, facts: Codes, counts: Codes) -> dict[int, list[MembershipEvent]]:
    """Return the changes in the ticks from `first` on as events by tick, one for each kind."""
    changes: dict[int, list[MembershipEvent]] = {}
    observers, members = np.empty(len(facts), np.int64), np.empty(len(facts), np.int64)
    starts = np.zeros(KINDS * len(counts) + 1, np.int64)
    by_kind(facts, counts[:, 3], observers, members, starts)
    for place in (starts[1:] > starts[:-1]).nonzero()[0].tolist():
        ticks, kind = divmod(place, KINDS)
        some = slice(starts.item(place), starts.item(place + 1))
        event = _EVENTS[kind](first + ticks, _column(observers[some]), _column(members[some]))
        changes.setdefault(event.tick, []).append(event)
    return changes


@kernel
def by_kind(facts: Codes, ends: Codes, observers: Codes, members: Codes, starts: Codes) -> None:
    """Sort the changes of each tick by kind, otherwise keeping their order.

    Writes to `observers`, `members` (numbered from 1) and `starts`, the first index of each tick
    and kind; returning new arrays would take longer.
    """
    tick = 0
    for place in range(len(facts)):
        while place >= ends[tick]:
            tick += 1
        starts[KINDS * tick + (facts[place] >> KIND_SHIFT) + 1] += 1
    for place in range(KINDS * len(ends)):
        starts[place + 1] += starts[place]
    free = starts.copy()
    tick = 0
    for place in range(len(facts)):
        while place >= ends[tick]:
            tick += 1
        fact = facts[place]
        kind = KINDS * tick + (fact >> KIND_SHIFT)
        observers[free[kind]] = ((fact >> PEER_BITS) & PEER_MASK) + 1
        members[free[kind]] = (fact & PEER_MASK) + 1
        free[kind] += 1


def _column(values: Codes) -> Sequence[int]:
    return cast(Sequence[int], values) if len(values) > _LONG else values.tolist()


# --- member lists --------------------------------------------------------------------------------


class TickResults(msgspec.Struct, frozen=True, gc=False):
    """The results of some ticks.

    counts: for each tick the messages sent, received and lost (unknown for the last one).
    changes: of member lists, by tick.
    """

    counts: list[list[int]]
    changes: dict[int, list[MembershipEvent]]


class MemberLists:
    """What every peer knows about every other one.  Peers are numbered from 0 here.

    heartbeat, last_seen: one row per peer, one column per member.
    state, last_turn: of each peer.
    are_saved: whether a peer's list survives its stop, as it does from rules 7 on.
    saved: these lists, by the peer's number from 1.
    """

    #: Whether a membership protocol takes turns on these lists.
    has_protocol = True

    def __init__(self, size: int, scenario: Scenario, ticks: int, seed: int) -> None:
        key = stream_key(seed, "gossip")
        self._rules = (scenario.t_fail, scenario.t_cleanup, scenario.fanout, key)
        self.t_fail = scenario.t_fail
        self.placement = scenario.placement
        self._protocol = scenario.membership
        self.are_saved = self.has_protocol and scenario.rules > 6
        self.saved: dict[int, SavedMembers] = {}
        self._smallest_group = min(scenario.peers, 2)
        self.size = 0
        self._rows: Layers = np.zeros((4, 0, 0), _cell(ticks))
        self._peers: PeerTable = np.zeros((0, RESTS + 1), np.int64)
        self._rings: list[Ring | None] = []
        self._stale_rings: dict[int, None] = {}  # peers whose rings are to be computed again
        self._members: list[int] | None = None  # None: to be computed again
        self._late = DelayedReports()
        self._resting = False
        self.grow(size)

    def grow(self, size: int) -> None:
        """Make room for `size` peers; new ones are down and in no member list."""
        old = self.size
        rows = np.full((4, size, _width(size)), UNLISTED, self._rows.dtype)
        rows[LAST_SEEN] = ABSENT
        rows[:, :old, :old] = self._rows[:, :old, :old]
        self._rows = rows
        peers = np.zeros((size, RESTS + 1), np.int64)
        peers[:old] = self._peers
        self._peers = peers
        self.size = size
        self._rings += [None] * (size - old)
        self._make_views()

    def _make_views(self) -> None:
        """Make the public views of the arrays, and allocate the buffers."""
        rows, size = self._rows, self.size
        self.heartbeat = rows[HEARTBEAT, :, :size]
        self.last_seen = rows[LAST_SEEN, :, :size]
        self.state = self._peers[:, STATE]
        self.last_turn = self._peers[:, LAST_TURN]
        self._ticks = _ticks(self._protocol)
        self._all_peers = np.arange(size)
        self._no_effects = compile_effects([], self._all_peers)
        self._outbox: Codes = np.zeros(64, np.int64)
        self._facts: Codes = np.zeros(64, np.int64)

    def __getstate__(self) -> dict[str, object]:
        """Leave out the buffers, and the views, which pickle would turn into separate arrays."""
        return {name: value for name, value in vars(self).items() if name not in _REMADE}

    def __setstate__(self, state: dict[str, object]) -> None:
        vars(self).update(state)
        self._make_views()

    def state_for_hash(self) -> object:
        """Return the state that `state_hash` covers."""
        seek = self._peers[:, SEEKS].any()  # hashes of rules 6 lack that column
        peers = self._peers if seek else np.delete(self._peers, SEEKS, axis=1)
        return self._rows, peers, self._late.written, self._late.rows

    def start(self, peer: int, now: int, founder: bool, seeks: bool = False) -> None:
        """Start a peer with an empty member list; a `founder` is a member at once, others join.

        seeks: it joins by `seek_group`.
        """
        self.heartbeat[peer] = UNLISTED
        self.last_seen[peer] = ABSENT
        self.last_seen[peer, 0] = REMOVED  # all peers know the introducer and contact it again
        self.heartbeat[peer, peer] = now - 1  # its first turn adds one
        self.last_seen[peer, peer] = now
        self._peers[peer, SINCE], self._peers[peer, SEEKS] = now, seeks
        self.last_turn[peer] = now - 1
        self.state[peer] = MEMBER if founder else JOINING
        self.invalidate_ring(peer)

    def settle(self, now: int) -> None:
        """Make all peers members with complete, fresh member lists, as of tick `now`."""
        self.state[:] = MEMBER
        self._rows[:, :, : self.size] = now
        self._peers[:, SINCE] = self.last_turn[:] = now
        for peer in range(self.size):
            self.invalidate_ring(peer)

    def stop(self, peer: int) -> None:
        """Stop a peer."""
        self.state[peer] = DOWN
        self.invalidate_ring(peer)

    def has_met_others(self, peer: int) -> bool:
        """Return whether a peer has ever had another's heartbeat, or the group began with one peer.

        If the first peer goes down before any other joins, the others found the group without it.
        """
        return bool((self.heartbeat[peer] >= 0).sum() >= self._smallest_group)

    def save(self, peer: int, now: int) -> None:
        """Write the member list of a peer to its disk."""
        self.saved[peer + 1] = SavedMembers(now, self.listed(peer))

    def was_alone(self, peer: int) -> bool:
        """Return whether a peer has saved a member list without any other peer."""
        saved = self.saved.get(peer + 1)
        return saved is not None and saved.members in ([], [peer + 1])

    def leave(self, peer: int) -> None:
        """Make a peer say goodbye in its next turn."""
        self.state[peer] = LEAVING

    def set_resting(self, resting: NDArray[np.bool_] | None) -> None:
        """Set the peers that take no turns from now on; None: none."""
        if resting is not None:
            self._peers[:, RESTS] = resting
        elif self._resting:
            self._peers[:, RESTS] = 0
        self._resting = resting is not None

    def turns(
        self,
        now: int,
        arriving: Codes,
        rules: CompiledEffects | None,
        until: int = 0,
        alert: bool = True,
    ) -> TickResults:
        """Run tick `now` with the messages sent in the tick before.

        Continues with the ticks before `until`, in which `rules` may stop messages; with `alert`
        only until a member list changes.
        """
        reports = self._rows[REPORT + (now + 1) % 2]
        inbox = arriving, reports, self._all_peers
        return self._turns(now, until, alert, inbox, rules or self._no_effects)

    def turn_with_arrivals(self, now: int, arriving: Messages, held: Messages) -> TickResults:
        """Run tick `now` with the `arriving` messages, whatever tick they were sent in.

        Messages still `held` keep the reports of their senders as they were.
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
        ticks, found = last - now + 1, facts.item(0)
        changes = membership_events(now, facts[1 : found + 1], counts[:ticks]) if found else {}
        return TickResults(counts[:ticks, :3].tolist(), changes)

    @property
    def sent(self) -> Codes:
        """The messages sent in the last tick."""
        return self._outbox[1 : self._outbox.item(0) + 1]

    def reports(self, tick: int) -> Rows:
        """Return every peer's report of `tick`, which must be the last one computed."""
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
        """Record that the member list of a peer has changed."""
        self._stale_rings[peer] = None
        self._members = None

    def ring(self, peer: int) -> Ring | None:
        """Return the ring of `peer`'s member list; None while it is no member."""
        if peer in self._stale_rings:
            del self._stale_rings[peer]
            self._rings[peer] = None
            if self.state.item(peer) in (MEMBER, LEAVING):
                self._rings[peer] = shared_ring(self.listed(peer), self.placement)
        return self._rings[peer]

    def listed(self, peer: int) -> bytes:
        """Return the member list of `peer`, as bits for `listed_peers`."""
        return np.packbits(self.last_seen[peer] >= 0).tobytes()

    def cache_rings(self) -> None:
        """Compute `members` and all rings now, so that they stay as they are until
        `invalidate_ring`.
        """
        self.members()
        for peer in list(self._stale_rings):
            self.ring(peer)


#: Attributes that a copy creates anew.
_REMADE = {
    "heartbeat", "last_seen", "state", "last_turn", "_ticks", "_all_peers", "_no_effects",
    "_outbox", "_facts",
}  # fmt: skip


@lru_cache(maxsize=64)
def _ticks(protocol: str) -> Callable[..., tuple[int, Codes, Codes]]:
    return kernel_with(run_ticks, turn=PROTOCOLS[protocol].turn)


@lru_cache(maxsize=4096)
def shared_ring(listed: bytes, placement: Placement) -> Ring:
    """Return the ring of the peers whose bits are set: one object for equal lists."""
    return Ring(listed_peers(listed), *placement)


def memory_needed(peers: int, ticks: int) -> int:
    """Return the bytes that the member lists take in a run of `ticks` ticks."""
    return 4 * peers * _width(peers) * np.dtype(_cell(ticks)).itemsize


def _cell(ticks: int) -> type[np.int16] | type[np.int32]:
    """Return the type of a heartbeat: two bytes are enough for runs of fewer than 32,000 ticks."""
    return np.int16 if ticks < 32_000 else np.int32


def _width(size: int) -> int:
    return -(-size // LANES) * LANES


class DelayedReports:
    """The reports carried by held messages, as of the tick in which they were sent.

    written: tick and sender of each, in order, the tick above `PEER_BITS`.
    rows: the reports, each stored once.
    """

    def __init__(self) -> None:
        self.written: Codes = np.empty(0, np.int64)
        self.rows: Rows = np.empty((0, 0), np.int16)

    def inbox(self, now: int, arriving: Messages, held: Messages, reports: Rows) -> Inbox:
        """Return the arriving messages with their reports, and keep the reports of the `held` ones.

        reports: those of the last tick.  A message with an older report has, instead of its sender,
        an index after the last peer.
        """
        missing = reports.shape[1] - self.rows.shape[1]
        if missing:  # the group has grown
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
    """Return the inbox, and the reports to keep after the `last` tick; see `DelayedReports`."""
    peers, kept = len(reports), len(written)
    carried, senders, messages = reports, np.arange(peers), arriving[CODE].copy()
    if index_delayed(messages, arriving[SENT], last, written, peers):
        carried = np.concatenate((reports, rows))
        senders = np.append(senders, written & PEER_MASK)
    written = np.append(written, (last << PEER_BITS) | np.arange(peers))
    needed = np.flatnonzero(carries(held[CODE], held[SENT], written))
    later = np.empty((len(needed), reports.shape[1]), reports.dtype)
    for place in range(len(needed)):
        report = needed[place]
        copy_into(later[place], rows[report] if report < kept else reports[report - kept])
    return messages, carried, senders, written[needed], later


@kernel
def index_delayed(messages: Codes, sent: Codes, last: int, written: Codes, peers: int) -> bool:
    """Point messages sent before the `last` tick to their reports, which follow those of all
    `peers`.

    Returns whether there are any.
    """
    found = False
    for number in range(len(messages)):
        if sent[number] < last:
            source = (messages[number] >> PEER_BITS) & PEER_MASK
            place = peers + np.searchsorted(written, (sent[number] << PEER_BITS) | source)
            messages[number] += (place - source) << PEER_BITS
            found = True
    return found


@kernel
def carries(messages: Codes, sent: Codes, written: Codes) -> NDArray[np.bool_]:
    """Return which of the reports `written` are carried by the messages."""
    needed = np.zeros(len(written), np.bool_)
    for number in range(len(messages)):
        source = (messages[number] >> PEER_BITS) & PEER_MASK
        needed[np.searchsorted(written, (sent[number] << PEER_BITS) | source)] = True
    return needed
