"""All-to-all heartbeats: each peer sends its heartbeat to every member in each tick.

This is the simplest failure detector of the course. It is complete, accurate and fast, but costs N²
messages per tick.

A regular message carries only the heartbeat of its sender. Member lists travel only in replies to
join requests. So in `joining`, each member has to contact all missing peers itself.
"""

from ringscope.emulnet.codes import Codes
from ringscope.peers.membership.joining import join_or_leave
from ringscope.peers.membership.lists import (
    JOIN_REPLY,
    MEMBER,
    RECONNECT_TICKS,
    REGULAR,
    STATE,
    Inbox,
    LocalView,
    MembershipConfig,
    MembershipProtocol,
    MessageKind,
    advance_heartbeat,
    handle_membership,
    merge,
    merge_sender,
    send,
    unpack_message,
)
from ringscope.support.kernel import kernel


@kernel
def turn(me: LocalView, now: int, rules: MembershipConfig, inbox: Inbox, outbox: Codes) -> None:
    """Run one turn of a peer: process the received heartbeats, then send its own heartbeat."""
    for message in inbox.messages:
        kind, index = unpack_message(message)
        source = inbox.senders[index]
        report = inbox.reports[index]
        if not handle_membership(me, kind, source, report, outbox):
            continue
        if kind == JOIN_REPLY:
            merge(me.heartbeat, me.last_seen, report, now)
        else:
            merge_sender(me, source, report, now)
    advance_heartbeat(me, now, rules)
    if me.own[STATE] == MEMBER:
        send_heartbeats(me, now, rules, outbox)
    else:
        join_or_leave(me, now, outbox)


@kernel
def send_heartbeats(me: LocalView, now: int, rules: MembershipConfig, outbox: Codes) -> None:
    """Send this peer's heartbeat to all members."""
    for member in range(me.size):
        if member != me.number and me.last_seen[member] >= 0:
            send(outbox, REGULAR, me.number, member)


def spread(peers: int) -> int:
    """Return the number of ticks until a membership change usually reaches all `peers`.

    A peer that missed the change finds out when it next searches for missing peers.
    """
    return 2 * RECONNECT_TICKS if peers > 1 else 1


PROTOCOL = MembershipProtocol(
    "ALL_TO_ALL",
    "each peer sends its heartbeat to all members in each tick",
    turn,
    MessageKind("heartbeat", "its heartbeat", is_list=False),
    spread,
)
