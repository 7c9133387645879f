"""The membership protocols of rules 11 and earlier, which stored runs need.

Do not change their behaviour, because those runs must stay reproducible. The turn from
`get_old_turn` replaces the protocol's `turn`, and `seek_group` replaces `joining.seek_group`. They
differ as follows:

- A peer that starts for the first time asks one peer at a time (`send_join_request`). While it is
  joining, it ignores the join requests of others.
- From rules 7 on, a peer that restarts or joins late asks more and more peers (`seek_group_once`).
- A member contacts the members that it has removed (for example, `gossip_to_removed`).
- With gossip, a join request carries the whole member list of its sender.
"""

from collections.abc import Callable

from ringscope.emulnet.codes import PEER_BITS, Codes
from ringscope.peers.membership import all_to_all, gossip
from ringscope.peers.membership.joining import join_or_leave
from ringscope.peers.membership.lists import (
    ABSENT,
    JOIN_REPLY,
    JOIN_REQUEST,
    JOIN_RETRY_TICKS,
    JOINING,
    LAST_TURN,
    LEAVING,
    MEMBER,
    RECONNECT_TICKS,
    REGULAR,
    REMOVED,
    SEEKS,
    SINCE,
    STATE,
    Inbox,
    LocalView,
    MembershipConfig,
    MembershipProtocol,
    Row,
    advance_heartbeat,
    handle_membership,
    has_cell,
    is_due,
    merge,
    merge_sender,
    send,
    unpack_message,
)
from ringscope.support.kernel import kernel
from ringscope.support.randomness import draw_below

# The values of `own[SEEKS]`: the peer is one of the first, or it has restarted or joined late.
SEEKS_NEVER = 0
SEEKS_ONCE = 1


def get_old_turn(protocol: MembershipProtocol) -> Callable[..., None]:
    """Return the turn of `protocol` under the old rules. A user's protocol has only one turn."""
    if protocol.turn is gossip.turn:
        return _gossip_turn
    if protocol.turn is all_to_all.turn:
        return _all_to_all_turn
    return protocol.turn


@kernel
def seek_group(me: LocalView, now: int, rules: MembershipConfig, outbox: Codes) -> None:
    """Send the join requests that are due after this peer's turn."""
    if me.own[SEEKS] == SEEKS_ONCE:
        seek_group_once(me, now, outbox)
    elif me.own[STATE] == JOINING:
        send_join_request(me, now, outbox)


# --- turns ---------------------------------------------------------------------------------------


@kernel
def handle_old_membership(
    me: LocalView, kind: int, source: int, report: Row, outbox: Codes
) -> bool:
    """Like `handle_membership`, but one of the first peers ignores join requests while it joins."""
    if kind == JOIN_REQUEST and me.own[STATE] == JOINING and me.own[SEEKS] == SEEKS_NEVER:
        return False
    return handle_membership(me, kind, source, report, outbox)


@kernel
def _gossip_turn(
    me: LocalView, now: int, rules: MembershipConfig, inbox: Inbox, outbox: Codes
) -> None:
    """Like `gossip.turn`, but merge the list in a join request, and gossip to removed peers."""
    for message in inbox.messages:
        kind, index = unpack_message(message)
        report = inbox.reports[index]
        if handle_old_membership(me, kind, inbox.senders[index], report, outbox):
            merge(me.heartbeat, me.last_seen, report, now)
    advance_heartbeat(me, now, rules)
    if me.own[STATE] == MEMBER:
        gossip.gossip(me, now, rules, outbox)
        gossip_to_removed(me, now, rules, outbox)
    else:
        join_or_leave(me, now, outbox)


@kernel
def _all_to_all_turn(
    me: LocalView, now: int, rules: MembershipConfig, inbox: Inbox, outbox: Codes
) -> None:
    """Like `all_to_all.turn`, but send the heartbeats with `send_heartbeats_and_reconnect`."""
    for message in inbox.messages:
        kind, index = unpack_message(message)
        source = inbox.senders[index]
        report = inbox.reports[index]
        if not handle_old_membership(me, kind, source, report, outbox):
            continue
        if kind == JOIN_REPLY:
            merge(me.heartbeat, me.last_seen, report, now)
        else:
            merge_sender(me, source, report, now)
    advance_heartbeat(me, now, rules)
    if me.own[STATE] == MEMBER:
        send_heartbeats_and_reconnect(me, now, rules, outbox)
    else:
        join_or_leave(me, now, outbox)


# --- searches ------------------------------------------------------------------------------------


@kernel
def join_target(me: int, attempt: int, size: int) -> int:
    """Return the peer to which peer `me` sends its join request number `attempt` (from 0).

    Every second request goes to peer 0, the introducer: peer 3 tries 0, 4, 0, 5, and so on. Peer 0
    itself tries 1, 2, 3, and so on. Returns -1 once all other peers have been tried.
    """
    if me == 0:
        return attempt + 1 if attempt + 1 < size else -1
    if attempt + 1 >= 2 * size:
        return -1
    return (me + 1 + attempt // 2) % size if attempt % 2 else 0


@kernel
def send_join_request(me: LocalView, now: int, outbox: Codes) -> None:
    """Send a join request if one is due, which is every `JOIN_RETRY_TICKS`.

    After trying all peers without success, this peer starts a group of its own. It then marks the
    others as removed, so that it still contacts them from time to time.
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
def seek_group_once(me: LocalView, now: int, outbox: Codes) -> None:
    """Send the join requests of a peer that has restarted or joins late, if they are due.

    Each attempt asks more peers: first the introducer, and then the next 4, 16, 64, ... by number.
    Peers that are already in its member list are skipped. The attempts continue after the peer is
    admitted, because the peer that admitted it may be cut off from the group. They end once all
    peers have been tried and the peer is a member.
    """
    attempt, waited = divmod(now - me.own[SINCE], JOIN_RETRY_TICKS)
    if waited >= now - me.own[LAST_TURN] or me.own[STATE] == LEAVING:
        return
    reach = 1 << min(2 * attempt, PEER_BITS) if attempt or me.number == 0 else 0
    for peer in range(me.size):
        if me.last_seen[peer] < 0 and (peer == 0 or (peer - me.number) % me.size <= reach):
            send(outbox, JOIN_REQUEST, me.number, peer)
    if reach >= me.size and me.own[STATE] == MEMBER:
        me.own[SEEKS] = SEEKS_NEVER
        remove_absent(me)


@kernel
def remove_absent(me: LocalView) -> None:
    """Make this peer contact the peers that it has never heard of, so that groups can merge.

    They are marked as `REMOVED`, because removed peers get a message from time to time.
    """
    for member in range(me.size):
        if me.last_seen[member] == ABSENT:
            me.last_seen[member] = REMOVED


@kernel
def is_time_to_reconnect(me: LocalView, now: int) -> bool:
    """Return whether this peer should contact removed members in this turn."""
    return is_due(me, now, RECONNECT_TICKS, me.number)


@kernel
def has_removed(last_seen: Row) -> bool:
    """Return whether any peer in this member list is marked as `REMOVED`."""
    return has_cell(last_seen, REMOVED)


@kernel
def gossip_to_removed(me: LocalView, now: int, rules: MembershipConfig, outbox: Codes) -> None:
    """Every `RECONNECT_TICKS`, send this peer's member list to one random removed peer."""
    if is_time_to_reconnect(me, now) and has_removed(me.last_seen):
        # Start far above the attempts of `send_to_random`, so that the draws are independent.
        attempt = 1 << 20
        member = draw_below(me.size, rules.key, now, me.number, attempt)
        while me.last_seen[member] != REMOVED:
            attempt += 1
            member = draw_below(me.size, rules.key, now, me.number, attempt)
        send(outbox, REGULAR, me.number, member)


@kernel
def send_heartbeats_and_reconnect(
    me: LocalView, now: int, rules: MembershipConfig, outbox: Codes
) -> None:
    """Send the heartbeats of the all-to-all protocol to all members.

    Every `RECONNECT_TICKS`, removed peers get one too, and one random peer is picked. If that is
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
