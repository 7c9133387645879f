"""Gossip-style failure detection: each peer sends its member list to a few random members.

In every tick, each peer increases its own heartbeat and sends its member list to `FANOUT` random
members. A member whose heartbeat has not grown for more than `T_FAIL` ticks is *suspected*. It is
left out of the lists that are sent, and receives no gossip. After more than `T_CLEANUP` ticks it is
*removed*.

This follows van Renesse, Minsky and Hayden, "A Gossip-Style Failure Detection Service" (1998).
"""

from math import ceil, log, log2

from ringscope.emulnet.codes import PEER_MASK, Codes
from ringscope.peers.membership.joining import join_or_leave
from ringscope.peers.membership.lists import (
    JOIN_REQUEST,
    MEMBER,
    REGULAR,
    STATE,
    Inbox,
    LocalView,
    MembershipConfig,
    MembershipProtocol,
    MessageKind,
    Row,
    advance_heartbeat,
    handle_membership,
    merge,
    merge_sender,
    send,
    unpack_message,
)
from ringscope.support.kernel import kernel
from ringscope.support.randomness import draw_below


@kernel
def turn(me: LocalView, now: int, rules: MembershipConfig, inbox: Inbox, outbox: Codes) -> None:
    """Run one turn of a peer: merge the received member lists, increase its heartbeat, gossip."""
    for message in inbox.messages:
        kind, index = unpack_message(message)
        source = inbox.senders[index]
        report = inbox.reports[index]
        if not handle_membership(me, kind, source, report, outbox):
            continue
        if kind == JOIN_REQUEST:
            merge_sender(me, source, report, now)
        else:
            merge(me.heartbeat, me.last_seen, report, now)
    advance_heartbeat(me, now, rules)
    if me.own[STATE] == MEMBER:
        gossip(me, now, rules, outbox)
    else:
        join_or_leave(me, now, outbox)


@kernel
def gossip(me: LocalView, now: int, rules: MembershipConfig, outbox: Codes) -> None:
    """Send this peer's member list to up to `FANOUT` random members that it does not suspect."""
    if has_at_most(me.report, rules.fanout + 1):
        for member in range(me.size):
            if member != me.number and me.report[member] >= 0:
                send(outbox, REGULAR, me.number, member)
    else:
        send_to_random(me, now, rules, outbox)


@kernel
def has_at_most(report: Row, most: int) -> bool:
    """Return whether the member list `report` has at most `most` unsuspected members.

    The peer that owns the list counts as one of them.
    """
    found = 0
    for member in range(report.shape[0]):
        found += report[member] >= 0
        if found > most:
            return False
    return True


@kernel
def send_to_random(me: LocalView, now: int, rules: MembershipConfig, outbox: Codes) -> None:
    """Send the member list to `rules.fanout` distinct random members that are not suspected.

    The caller must make sure that there are enough such members, or this never returns.
    """
    first = outbox[0] + 1
    attempt = 0
    while outbox[0] + 1 - first < rules.fanout:
        member = draw_below(me.size, rules.key, now, me.number, attempt)
        attempt += 1
        is_excluded = member == me.number or me.report[member] < 0
        for earlier in range(first, outbox[0] + 1):
            is_excluded = is_excluded or outbox[earlier] & PEER_MASK == member
        if not is_excluded:
            send(outbox, REGULAR, me.number, member)


def spread(peers: int) -> int:
    """Return the number of ticks until a membership change usually reaches all `peers`.

    If each peer passes an update to one random peer per tick, n peers have it within about log2 n +
    ln n ticks (Pittel, 1987, "On Spreading a Rumor"). We double that to allow for loss.
    """
    return 2 * ceil(log2(peers) + log(peers)) if peers > 1 else 1


PROTOCOL = MembershipProtocol(
    "GOSSIP",
    "each peer sends its member list to FANOUT random members in each tick",
    turn,
    MessageKind("gossip", "gossip with the heartbeats of {} members", is_list=True),
    spread,
)
