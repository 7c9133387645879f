"""Member lists, and the rules that all membership protocols share.

Row i of `heartbeat` and `last_seen` is the member list of peer i.  A peer reads its own row and the
reports in its messages, nothing else.  Its `report` has for each member its heartbeat, or that it
is suspected or not listed; messages carry the report as of the tick in which they were sent.

A protocol is a function that runs one turn of a peer (see `MembershipProtocol`).  It emits no
events: that a member was listed, suspected, trusted again or removed follows from the difference
between a peer's report and the one of its previous turn, usually the tick before.

A heartbeat starts at the tick in which its peer starts, as the gossip paper proposes, so a
restarted peer exceeds its former heartbeat.  The last heartbeat of a removed member is kept: only a
newer one adds it again.  Peers are numbered from 0 here.  Rows may be wider than the number of
peers; the extra cells stay unlisted.
"""

from collections.abc import Callable
from dataclasses import dataclass
from typing import Any, NamedTuple, TypeAlias

import numpy as np
from numpy.typing import NDArray

from ringscope.emulnet.codes import KIND_SHIFT, PEER_BITS, PEER_MASK, Codes, encode
from ringscope.kernel import kernel

Row: TypeAlias = NDArray[np.signedinteger[Any]]
#: [peer, member]
Rows: TypeAlias = np.ndarray[tuple[int, int], np.dtype[np.signedinteger[Any]]]

# in `last_seen`: the tick of the last new heartbeat, or why the member is not listed
ABSENT, REMOVED = -2, -1
# in a report, instead of a heartbeat
UNLISTED, SUSPECT = -1, -2
# in `own`
STATE, SINCE, LAST_TURN, SEEKS = range(4)
# the states of a peer
DOWN, JOINING, MEMBER, LEAVING = 0, 1, 2, 3

#: Ticks until a join request without an answer is repeated.
JOIN_RETRY_TICKS = 5
#: Ticks between messages to removed members: healed partitions merge, and a restarted introducer is
#: found.
RECONNECT_TICKS = 10


class LocalView(NamedTuple):
    """What one peer knows and may change: its own rows, a cell for each member.

    own: its state, the tick of its start, that of its last turn, and whether it is in `seek_group`.
    """

    number: int
    size: int
    own: Codes
    heartbeat: Row
    last_seen: Row
    report: Row


class Inbox(NamedTuple):
    """The messages that a peer receives in a tick; see `unpack_message`."""

    messages: Codes
    reports: Rows
    senders: Codes


class MembershipConfig(NamedTuple):
    """The settings of a scenario for membership; `key`: of the random stream."""

    t_fail: int
    t_cleanup: int
    fanout: int
    key: int


class MessageKind(NamedTuple):
    """A kind of message.

    name: in events.
    carries: its content in words; "{}" is the number of members.
    is_list: whether it carries the sender's member list, or only its heartbeat.
    """

    name: str
    carries: str
    is_list: bool


@dataclass(frozen=True)
class MembershipProtocol:
    """A membership protocol.

    name: in `MEMBERSHIP: NAME`; about: what it does, in a sentence. turn(me, now, rules, inbox,
    outbox): runs the turn of a peer in tick `now`.
    kind: of its regular message, number `REGULAR`; the others are shared (`SHARED_KINDS`).
    spread(peers): ticks within which a change usually reaches all peers.
    """

    name: str
    about: str
    turn: Callable[[LocalView, int, MembershipConfig, Inbox, Codes], None]
    kind: MessageKind
    spread: Callable[[int], int]

    @property
    def kinds(self) -> tuple[MessageKind, ...]:
        """All kinds of its messages, by number."""
        return self.kind, *SHARED_KINDS


#: Numbers of kinds of messages.
REGULAR, JOIN_REQUEST, JOIN_REPLY, GOODBYE = range(4)
SHARED_KINDS = (
    MessageKind("join-request", "a request to join the group", False),
    MessageKind("join-reply", "the answer to its request to join, with {} members", True),
    MessageKind("goodbye", "its goodbye", False),
)


# --- messages ------------------------------------------------------------------------------------


@kernel
def send(outbox: Codes, kind: int, source: int, target: int) -> None:
    """Add a message to an outbox; its first cell counts the messages."""
    outbox[0] += 1
    outbox[outbox[0]] = encode(kind, source, target)


@kernel
def unpack_message(message: int) -> tuple[int, int]:
    """Return the kind of a message in an inbox, and the index of its report."""
    return message >> KIND_SHIFT, (message >> PEER_BITS) & PEER_MASK


# --- received ------------------------------------------------------------------------------------


@kernel
def merge(heartbeat: Row, last_seen: Row, report: Row, now: int) -> None:
    """Take over each heartbeat of a received `report` that is newer than the known one.

    One loop without a branch over rows that do not overlap: compilers vectorise it.
    """
    this_tick = last_seen.dtype.type(now)
    for member in range(heartbeat.shape[0]):
        known = heartbeat[member]
        news = report[member]
        seen = last_seen[member]
        if news > known:
            seen = this_tick
        last_seen[member] = seen
        heartbeat[member] = max(known, news)


@kernel
def handle_membership(me: LocalView, kind: int, source: int, report: Row, outbox: Codes) -> bool:
    """Process joins and goodbyes; return whether the report in the message is to be merged.

    Any message from a member makes a joining peer a member.  Peers that seek the group admit each
    other, since after a power failure there is no member.
    """
    if kind == GOODBYE:
        if report[source] >= me.heartbeat[source]:  # else it has restarted since
            me.heartbeat[source] = report[source]
            me.last_seen[source] = REMOVED
        return False
    if kind == JOIN_REQUEST:
        if me.own[STATE] == JOINING and me.own[SEEKS]:
            me.own[STATE] = MEMBER
        if me.own[STATE] != MEMBER:  # only members can admit others
            return False
        send(outbox, JOIN_REPLY, me.number, source)
    elif me.own[STATE] == JOINING:
        me.own[STATE] = MEMBER
    return True


# --- each turn -----------------------------------------------------------------------------------


@kernel
def advance_heartbeat(me: LocalView, now: int, rules: MembershipConfig) -> None:
    """Increase the own heartbeat, remove members silent for `T_CLEANUP`, and write the report.

    Members silent for `T_FAIL` are suspected: their heartbeat is not reported.
    """
    me.heartbeat[me.number] += 1
    if me.last_seen[me.number] >= 0:
        me.last_seen[me.number] = now
    write_report(me.heartbeat, me.last_seen, me.report, now, rules.t_fail, rules.t_cleanup)


@kernel
def write_report(
    heartbeat: Row, last_seen: Row, report: Row, now: int, t_fail: int, t_cleanup: int
) -> None:
    """Write the report of a row and remove expired members, as `advance_heartbeat` says; no
    branches.
    """
    cell = last_seen.dtype.type
    suspected = cell(max(now - t_fail, 0))
    removed = cell(max(now - t_cleanup, 0))
    for member in range(heartbeat.shape[0]):
        seen = last_seen[member]
        value = heartbeat[member]
        if seen < suspected:
            value = cell(SUSPECT)
        if seen < removed:
            value = cell(UNLISTED)
            seen = min(seen, cell(REMOVED))
        report[member] = value
        last_seen[member] = seen


# --- joining and leaving -------------------------------------------------------------------------


@kernel
def join_or_leave(me: LocalView, now: int, outbox: Codes) -> None:
    """Run the turn of a peer that is joining or leaving."""
    if me.own[STATE] == JOINING:
        if not me.own[SEEKS]:
            send_join_request(me, now, outbox)
    elif me.last_seen[me.number] >= 0:
        send_goodbye(me, outbox)


@kernel
def join_target(me: int, attempt: int, size: int) -> int:
    """Return the peer to ask at this attempt; -1: all were asked, so `me` starts the group anew.

    Joining peers ask the introducer (0) and, every second time, another peer in turn.  The
    introducer asks all others in turn.
    """
    if me == 0:
        return attempt + 1 if attempt + 1 < size else -1
    if attempt + 1 >= 2 * size:
        return -1
    return (me + 1 + attempt // 2) % size if attempt % 2 else 0


@kernel
def send_join_request(me: LocalView, now: int, outbox: Codes) -> None:
    """Send a join request if one is due.

    A peer that asked everyone without an answer becomes the group, and will contact the others as
    if it had removed them.
    """
    waited = now - me.own[SINCE]
    if waited % JOIN_RETRY_TICKS >= now - me.own[LAST_TURN]:
        return
    target = join_target(me.number, waited // JOIN_RETRY_TICKS, me.size)
    if target >= 0:
        send(outbox, JOIN_REQUEST, me.number, target)
        return
    me.own[STATE] = MEMBER
    remove_absent(me)


@kernel
def seek_group(me: LocalView, now: int, outbox: Codes) -> None:
    """Send the join requests of a peer that has restarted or joins late, if they are due.

    It asks the introducer, then the next 4, 16, 64, ... peers unless it lists them.  It goes on as
    a member until it has asked all: those who admitted it may be cut off from the group, or dead.
    It never becomes a member by itself.
    """
    attempt, waited = divmod(now - me.own[SINCE], JOIN_RETRY_TICKS)
    if waited >= now - me.own[LAST_TURN] or me.own[STATE] == LEAVING:
        return
    reach = 1 << min(2 * attempt, PEER_BITS) if attempt or me.number == 0 else 0
    for peer in range(me.size):
        if me.last_seen[peer] < 0 and (peer == 0 or (peer - me.number) % me.size <= reach):
            send(outbox, JOIN_REQUEST, me.number, peer)
    if reach >= me.size and me.own[STATE] == MEMBER:
        me.own[SEEKS] = False
        remove_absent(me)


@kernel
def remove_absent(me: LocalView) -> None:
    """Treat the peers that were never heard of as removed, so that they are contacted again."""
    for member in range(me.size):
        if me.last_seen[member] == ABSENT:
            me.last_seen[member] = REMOVED


@kernel
def send_goodbye(me: LocalView, outbox: Codes) -> None:
    """Tell all members that this peer leaves; it is no member afterwards."""
    for member in range(me.size):
        if member != me.number and me.last_seen[member] >= 0:
            send(outbox, GOODBYE, me.number, member)
    me.last_seen[me.number] = REMOVED


@kernel
def is_time_to_reconnect(me: LocalView, now: int) -> bool:
    """Return whether a multiple of the interval has passed since the last turn, even if the peer
    was paused then.
    """
    return bool((now + me.number) % RECONNECT_TICKS < now - me.own[LAST_TURN])


#: Names of release 0.6.
Kind, Membership = MessageKind, MembershipProtocol
brings_news, beat, opened = handle_membership, advance_heartbeat, unpack_message
