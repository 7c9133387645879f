"""How peers find each other, whichever peers have crashed, and how they leave.

Heartbeats go only to members, so they cannot connect two groups. A peer that misses others must
search for them. `seek_group` does that after every turn, for every membership protocol.

Imagine the peer numbers on a circle. A peer contacts its *stretch*: the numbers below its own, down
to the next member that it trusts. In the group {2, 3, 7} of eight peers, peer 7 contacts 6, 5 and
4, and peer 2 contacts 1 and 8. So a group contacts each missing peer once, however large the group
is. A peer that is alone contacts all others, and a complete group sends nothing.

    a peer that           sends           every     to
    is joining            a join request  5 ticks   the introducer, and its stretch
    misses a peer         its heartbeats  10 ticks  the missing peers in its stretch
    suspects many peers   a join request  2 ticks   all peers in a much longer stretch

A peer that has just started searches every 5 ticks even as a member. A new peer first asks only the
introducer. The stretch then grows with each attempt, to 4, 16, 64 and `_MAX_CONTACTS` peers, so
that one lost request causes few messages.
"""

from ringscope.emulnet.codes import Codes
from ringscope.peers.membership.lists import (
    GOODBYE,
    JOIN_REQUEST,
    JOIN_RETRY_TICKS,
    JOINING,
    LEAVING,
    MEMBER,
    RECONNECT_TICKS,
    REGULAR,
    REMOVED,
    SEEKS,
    SEEKS_AS_INITIAL,
    SEEKS_AS_RETURNING,
    SINCE,
    STATE,
    SUSPECT,
    UNLISTED,
    LocalView,
    MembershipConfig,
    has_cell,
    is_due,
    send,
)
from ringscope.support.kernel import kernel

_INTRODUCER = 0
#: Ticks from a peer's start until it has tried its longest stretch.
_STARTING_TICKS = 5 * JOIN_RETRY_TICKS
#: The most peers that a peer contacts at once. Without a limit, a network that loses everything
#: would carry N² messages. It is prime, so that turning the circle by it reaches every position.
_MAX_CONTACTS = 251
#: Ticks between the requests of a peer that suspects many members. This is one round trip.
_URGENT_TICKS = 2
#: How many trusted members such a peer's stretch includes. Many of them may have crashed too.
_URGENT_OVERLAP = 64


@kernel
def seek_group(me: LocalView, now: int, rules: MembershipConfig, outbox: Codes) -> None:
    """Contact other peers if that is due, because this peer is joining or misses some of them.

    One of the initial peers founds a group if it gets no answer for `_STARTING_TICKS` turns. A
    peer that starts later keeps waiting, because the group may exist without it.
    """
    if me.own[STATE] == LEAVING:
        return
    since = me.own[SINCE]
    if rules.spreads_lists and is_due(me, now, _URGENT_TICKS, -since) and _suspects_many(me, rules):
        _contact(me, JOIN_REQUEST, _MAX_CONTACTS, _URGENT_OVERLAP, now // _URGENT_TICKS, outbox)
        return
    # The heartbeat counts turns, so a pause does not count as time without an answer.
    if me.own[SEEKS] == SEEKS_AS_INITIAL and me.heartbeat[me.number] - since >= _STARTING_TICKS:
        me.own[STATE] = MEMBER
    # Both periods below are multiples of this constant, and dividing by a constant is much faster.
    if not is_due(me, now, JOIN_RETRY_TICKS, -since):
        return
    is_joining = me.own[STATE] == JOINING
    is_starting = now - since < _STARTING_TICKS
    period = JOIN_RETRY_TICKS if is_joining or is_starting else RECONNECT_TICKS
    if not (is_due(me, now, period, -since) and (is_joining or _misses_a_peer(me))):
        return
    reach = _MAX_CONTACTS
    search = now // period
    if is_starting:  # Peers with lower numbers have started, so the circle is not turned yet.
        attempt = (now - since) // period
        search = 0
        # A crash that stopped this peer may have stopped the introducer, too.
        attempt += me.own[SEEKS] == SEEKS_AS_RETURNING
        reach = min(1 << 2 * attempt, reach) if attempt else 0
    # If messages carry no lists, no member can search on behalf of the others.
    overlap = 1 if rules.spreads_lists else me.size
    _contact(me, JOIN_REQUEST if is_joining else REGULAR, reach, overlap, search, outbox)


@kernel
def _misses_a_peer(me: LocalView) -> bool:
    """Return whether a peer that has certainly started is not in this peer's member list.

    Peers start in the order of their numbers. So a group that is still growing misses nobody, but
    every group without the introducer does. A peer that has run before begins with all others
    marked as `REMOVED`.
    """
    return has_cell(me.last_seen, REMOVED) or has_cell(me.report[: me.number], UNLISTED)


@kernel
def _suspects_many(me: LocalView, rules: MembershipConfig) -> bool:
    """Return whether so many members may have crashed that gossip could miss the survivors.

    Survivors pass on the last heartbeats of crashed peers, which then seem alive for longer. So a
    peer that has lost most members may suspect only a quarter of them. In a small group, random
    gossip reaches the survivors in time.
    """
    # No value is lower than `SUSPECT`, and finding the minimum is much faster than counting.
    lowest = me.report[0]
    for member in range(me.report.shape[0]):
        lowest = min(lowest, me.report[member])
    if lowest != SUSPECT:
        return False
    suspected = listed = 0
    for member in range(me.size):
        suspected += me.report[member] == SUSPECT
        listed += me.report[member] != UNLISTED
    return suspected > max(listed // 4, 2 * rules.fanout)


@kernel
def _contact(
    me: LocalView, kind: int, reach: int, overlap: int, search: int, outbox: Codes
) -> None:
    """Send a message of the given `kind` to the peers in this peer's stretch.

    A join request goes to all of them. A regular message goes only to those that are not listed.

    Args:
        reach: The greatest length of the stretch.
        overlap: The stretch ends at the trusted member with this rank, counted from this peer.
        search: The number of this search. All peers turn the circle further with each search, so
            that no cut link and no limit on the `reach` hides a peer for ever.
    """
    asks_introducer = me.own[STATE] == JOINING and me.number != _INTRODUCER
    if asks_introducer:
        send(outbox, kind, me.number, _INTRODUCER)
    trusted = 0
    for step in range(1, min(reach, me.size) + 1):
        target = (me.number - step - search * _MAX_CONTACTS) % me.size
        is_skipped = target == me.number or (asks_introducer and target == _INTRODUCER)
        if not is_skipped and (kind == JOIN_REQUEST or me.report[target] == UNLISTED):
            send(outbox, kind, me.number, target)
        trusted += me.report[(me.number - step) % me.size] >= 0
        if trusted == overlap:
            break


@kernel
def join_or_leave(me: LocalView, now: int, outbox: Codes) -> None:
    """Take the turn of a peer that is not a member: send the goodbye if the peer is leaving.

    A joining peer has nothing to do here, because `seek_group` sends its requests after the turn.
    """
    if me.own[STATE] != JOINING and me.last_seen[me.number] >= 0:
        send_goodbye(me, outbox)


@kernel
def send_goodbye(me: LocalView, outbox: Codes) -> None:
    """Send a goodbye to all members, and remove this peer from its own list."""
    for member in range(me.size):
        if member != me.number and me.last_seen[member] >= 0:
            send(outbox, GOODBYE, me.number, member)
    me.last_seen[me.number] = REMOVED
