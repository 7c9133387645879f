"""All-to-all heartbeats: each peer sends its heartbeat to every member in each tick.

This is the simplest failure detector of the course. It is complete, accurate and fast, but costs N²
messages per tick.

A regular message carries only the heartbeat of its sender. Member lists travel only in replies to
join requests. So members also send a join request from time to time. That lets peers find each
other even if they joined through different members.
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
    """Run one turn of a peer: process the received heartbeats, then send its own heartbeat."""
    for message in inbox.messages:
        kind, index = unpack_message(message)
        source, report = inbox.senders[index], inbox.reports[index]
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
    """Send this peer's heartbeat to all members.

    Every `RECONNECT_TICKS`, removed peers get it too, and one random peer is picked. If that is
    another member, its heartbeat is sent as a join request, so that it returns its member list.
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
    """Return the number of ticks until a membership change usually reaches all `peers`.

    A peer that missed the change finds out when it next requests a member list.
    """
    return 2 * RECONNECT_TICKS if peers > 1 else 1


PROTOCOL = MembershipProtocol(
    "ALL_TO_ALL",
    "each peer sends its heartbeat to all members in each tick",
    turn,
    MessageKind("heartbeat", "its heartbeat", is_list=False),
    spread,
)
