"""Member lists, and the rules that all membership protocols share.

The member list of a peer consists of three rows, with one cell for each peer of the run:

- `heartbeat` has the highest heartbeat received from each member.
- `last_seen` has the tick in which that heartbeat arrived, or `ABSENT` or `REMOVED`.
- `report` is what the peer sends to others: each heartbeat, or `SUSPECT` or `UNLISTED`.

A peer reads only its own rows and the reports in its messages. A message carries the report as it
was in the tick of sending. Peers are numbered from 0 here. A row may be wider than the number of
peers, and its extra cells stay unlisted.

A protocol is a function that runs one turn of a peer (see `MembershipProtocol`). It emits no
events. The simulation derives them by comparing a peer's report with that of its previous turn.

A heartbeat starts at the tick in which its peer starts, as the gossip paper proposes. So a
restarted peer exceeds its former heartbeat. The last heartbeat of a removed member is kept, so that
only a newer heartbeat adds the member again.
"""

from collections.abc import Callable
from dataclasses import dataclass
from typing import Any, NamedTuple

import numpy as np
from numpy.typing import NDArray

from ringscope.emulnet.codes import KIND_SHIFT, PEER_BITS, PEER_MASK, Codes, encode
from ringscope.support.kernel import kernel

type Row = NDArray[np.signedinteger[Any]]
#: A matrix of rows, indexed by [peer, member].
type Rows = np.ndarray[tuple[int, int], np.dtype[np.signedinteger[Any]]]

# These replace the tick in `last_seen` if a peer was never listed, or is no longer listed.
ABSENT = -2
REMOVED = -1
# These replace the heartbeat in a report.
UNLISTED = -1
SUSPECT = -2
# The indexes of `LocalView.own`.
STATE, SINCE, LAST_TURN, SEEKS = range(4)
# The values of `own[STATE]`.
DOWN = 0
JOINING = 1
MEMBER = 2
LEAVING = 3
# The values of `own[SEEKS]`, which tell `joining.seek_group` how the peer has started. The cell
# is 0 until then.
SEEKS_AS_INITIAL = 2  # It is one of the scenario's initial peers.
SEEKS_AS_NEW = 3  # It was added later.
SEEKS_AS_RETURNING = 4  # It has run before.

#: Ticks until a join request without an answer is repeated.
JOIN_RETRY_TICKS = 5
#: Ticks between messages to missing peers. These messages merge the sides of a healed partition.
RECONNECT_TICKS = 10


class LocalView(NamedTuple):
    """The membership state of one peer, which a protocol may read and change.

    Attributes:
        number: The peer's number, from 0.
        size: The number of peers in the run.
        own: Four cells: the peer's state, the tick of its start, the tick of its last turn, and
            how it looks for the group, such as `SEEKS_AS_NEW`.
        heartbeat: The highest known heartbeat of each member.
        last_seen: The tick in which each heartbeat last grew, or `ABSENT` or `REMOVED`.
        report: The member list as it is sent: each heartbeat, or `SUSPECT` or `UNLISTED`.
    """

    number: int
    size: int
    own: Codes
    heartbeat: Row
    last_seen: Row
    report: Row


class Inbox(NamedTuple):
    """The membership messages that a peer receives in one tick.

    `unpack_message` splits each of the `messages` into its kind and an index. That index selects
    the sender in `senders`, and the sender's member list in `reports`.
    """

    messages: Codes
    reports: Rows
    senders: Codes


class MembershipConfig(NamedTuple):
    """The membership settings of a scenario.

    Attributes:
        t_fail: A member is suspected after more than this number of ticks without a new heartbeat.
        t_cleanup: A member is removed after more than this number of such ticks.
        fanout: The number of members that a peer gossips to in each tick.
        key: The key of the protocol's random stream.
        spreads_lists: 1 if the protocol's regular message carries the sender's member list, or 0.
    """

    t_fail: int
    t_cleanup: int
    fanout: int
    key: int
    spreads_lists: int = 1


class MessageKind(NamedTuple):
    """The description of one kind of membership message.

    Attributes:
        name: The name that events use.
        carries: The content in words, where "{}" stands for the number of members.
        is_list: Whether it carries the sender's whole member list, or only the sender's heartbeat.
    """

    name: str
    carries: str
    is_list: bool


@dataclass(frozen=True)
class MembershipProtocol:
    """A membership protocol that a scenario can select.

    Attributes:
        name: The value of the scenario's `MEMBERSHIP` setting.
        about: A one-sentence description.
        turn: Runs one turn of a peer, when called as `turn(me, now, rules, inbox, outbox)`.
        kind: Describes the message that members send in each tick, such as gossip or a heartbeat.
        spread: Given the number of peers, returns the usual ticks until a change reaches them all.
    """

    name: str
    about: str
    turn: Callable[[LocalView, int, MembershipConfig, Inbox, Codes], None]
    kind: MessageKind
    spread: Callable[[int], int]

    @property
    def kinds(self) -> tuple[MessageKind, ...]:
        """All kinds of messages of this protocol, indexed by their number."""
        return self.kind, *SHARED_KINDS


#: The numbers of the kinds of messages, which index `MembershipProtocol.kinds`.
REGULAR, JOIN_REQUEST, JOIN_REPLY, GOODBYE = range(4)
SHARED_KINDS = (
    MessageKind("join-request", "a request to join the group", is_list=False),
    MessageKind("join-reply", "the answer to its request to join, with {} members", is_list=True),
    MessageKind("goodbye", "its goodbye", is_list=False),
)


# --- messages ------------------------------------------------------------------------------------


@kernel
def send(outbox: Codes, kind: int, source: int, target: int) -> None:
    """Append a message to `outbox`, whose first cell holds the number of messages."""
    outbox[0] += 1
    outbox[outbox[0]] = encode(kind, source, target)


@kernel
def unpack_message(message: int) -> tuple[int, int]:
    """Decode a message into its kind and the index of its sender and content in the `Inbox`."""
    return message >> KIND_SHIFT, (message >> PEER_BITS) & PEER_MASK


# --- received ------------------------------------------------------------------------------------


@kernel
def merge(heartbeat: Row, last_seen: Row, report: Row, now: int) -> None:
    """Merge the received member list `report` into this peer's `heartbeat` and `last_seen`.

    Each higher heartbeat is copied, and that member's `last_seen` becomes `now`. The three arrays
    must not overlap. The loop is kept simple so that the compiler can vectorise it.
    """
    this_tick = last_seen.dtype.type(now)
    for member in range(heartbeat.shape[0]):
        known = heartbeat[member]
        received = report[member]
        seen = last_seen[member]
        if received > known:
            seen = this_tick
        last_seen[member] = seen
        heartbeat[member] = max(known, received)


@kernel
def merge_sender(me: LocalView, source: int, report: Row, now: int) -> None:
    """Like `merge`, but take only the heartbeat of the sender `source` from its `report`."""
    if report[source] > me.heartbeat[source]:
        me.heartbeat[source] = report[source]
        me.last_seen[source] = now


@kernel
def handle_membership(me: LocalView, kind: int, source: int, report: Row, outbox: Codes) -> bool:
    """Update the join state and the member list for a received message of the given `kind`.

    Returns whether the caller should merge `report`, the member list in the message.

    - A goodbye removes its sender.
    - A join request gets a reply unless this peer is leaving. A joining peer makes itself a member
      first. Otherwise nobody could join while the introducer is down.
    - Any other message makes a joining peer a member.
    """
    if kind == GOODBYE:
        if report[source] >= me.heartbeat[source]:  # Otherwise the sender has restarted since.
            me.heartbeat[source] = report[source]
            me.last_seen[source] = REMOVED
        return False
    if kind == JOIN_REQUEST:
        if me.own[STATE] == JOINING:
            me.own[STATE] = MEMBER
        if me.own[STATE] != MEMBER:  # Only members can admit others.
            return False
        send(outbox, JOIN_REPLY, me.number, source)
    elif me.own[STATE] == JOINING:
        me.own[STATE] = MEMBER
    return True


# --- each turn -----------------------------------------------------------------------------------


@kernel
def is_due(me: LocalView, now: int, period: int, phase: int) -> bool:
    """Return whether this peer must do a task that is due whenever `period` divides `now + phase`.

    A peer that was paused at that tick does the task in its next turn.
    """
    return bool((now + phase) % period < now - me.own[LAST_TURN])


@kernel
def has_cell(row: Row, value: int) -> bool:
    """Return whether `row` contains `value`. The loop has no early exit, so that it vectorises."""
    wanted = row.dtype.type(value)
    found = False
    for member in range(row.shape[0]):
        found |= row[member] == wanted
    return found


@kernel
def advance_heartbeat(me: LocalView, now: int, rules: MembershipConfig) -> None:
    """Increase this peer's heartbeat, apply the timeouts, and rewrite the list that it sends.

    Members that have been silent for more than `T_FAIL` ticks are reported as suspected. After more
    than `T_CLEANUP` ticks they are removed.
    """
    me.heartbeat[me.number] += 1
    if me.last_seen[me.number] >= 0:
        me.last_seen[me.number] = now
    write_report(me.heartbeat, me.last_seen, me.report, now, rules.t_fail, rules.t_cleanup)


@kernel
def write_report(
    heartbeat: Row, last_seen: Row, report: Row, now: int, t_fail: int, t_cleanup: int
) -> None:
    """Fill `report` with each member's heartbeat, or with `SUSPECT` or `UNLISTED` if it timed out.

    Members that have been silent for more than `t_cleanup` ticks are also marked as `REMOVED` in
    `last_seen`. The loop is kept simple so that it compiles without branches.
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
