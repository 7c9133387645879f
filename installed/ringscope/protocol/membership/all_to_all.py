"""All-to-all heartbeats: each peer sends its heartbeat to every member in each tick.

The simplest failure detector of the course: complete, accurate and fast, for N² messages a tick.  A
message carries the heartbeat of its sender only.  Replies to join requests carry a member list:
joining peers send one, and each member asks another from time to time, so that peers which joined
through different members find each other.
"""

from ringscope.emulnet.codes import Codes
from ringscope.kernel import kernel
from ringscope.protocol.membership.lists import (
    JOIN_REPLY,
    JOIN_REQUEST,
    MEMBER,
    RECONNECT_TICKS,
    REGULAR,
    REMOVED,
    STATE,
    Inbox,
    LocalView,
    MembershipConfig,
    MembershipProtocol,
    MessageKind,
    advance_heartbeat,
    handle_membership,
    is_time_to_reconnect,
    join_or_leave,
    merge,
    send,
    unpack_message,
)
from ringscope.randomness import draw_below


@kernel
def turn(me: LocalView, now: int, rules: MembershipConfig, inbox: Inbox, outbox: Codes) -> None:
    """Process the heartbeats received, then send the own one."""
    for message in inbox.messages:
        kind, place = unpack_message(message)
        source, report = inbox.senders[place], inbox.reports[place]
        if not handle_membership(me, kind, source, report, outbox):
            continue
        if kind == JOIN_REPLY:
            merge(me.heartbeat, me.last_seen, report, now)
        elif report[source] > me.heartbeat[source]:
            me.heartbeat[source] = report[source]
            me.last_seen[source] = now
    advance_heartbeat(me, now, rules)
    if me.own[STATE] == MEMBER:
        send_heartbeats(me, now, rules, outbox)
    else:
        join_or_leave(me, now, outbox)


@kernel
def send_heartbeats(me: LocalView, now: int, rules: MembershipConfig, outbox: Codes) -> None:
    """Send the heartbeat to all members, and from time to time to removed peers; ask one for its
    list.
    """
    reconnect = is_time_to_reconnect(me, now)
    asked = draw_below(me.size, rules.key, now, me.number, 0) if reconnect else me.number
    for member in range(me.size):
        if member == me.number:
            continue
        if me.last_seen[member] >= 0:
            send(outbox, JOIN_REQUEST if member == asked else REGULAR, me.number, member)
        elif reconnect and me.last_seen[member] == REMOVED:
            send(outbox, REGULAR, me.number, member)


def spread(peers: int) -> int:
    """Return the ticks until all peers have a change: a peer that missed it asks for a list."""
    return 2 * RECONNECT_TICKS if peers > 1 else 1


PROTOCOL = MembershipProtocol(
    "ALL_TO_ALL",
    "each peer sends its heartbeat to all members in each tick",
    turn,
    MessageKind("heartbeat", "its heartbeat", False),
    spread,
)
