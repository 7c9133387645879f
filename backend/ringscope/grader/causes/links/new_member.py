"""Diagnose why a peer never logs that another member joined."""

from collections.abc import Sequence
from functools import partial

from ringscope.grader.causes import defects
from ringscope.grader.causes.links.joining import JOINING
from ringscope.grader.causes.links.messages import (
    described,
    has_number,
    is_readable,
    refusal,
    to_others,
)
from ringscope.grader.causes.links.sending import silence
from ringscope.grader.causes.live_run import LiveRun, Sent
from ringscope.grader.causes.lost_check import LossCause, nearly_all
from ringscope.grader.causes.members import INTRODUCER
from ringscope.phrasing import peer_set


def missing_join(live: LiveRun) -> LossCause | None:
    """Return the cause of one missing join line, or None if none is missing or no cause is found.

    A member that was added to a list but not logged is examined first. Otherwise the search starts
    at peer 1, because the other peers get their members from it.
    """
    group = live.log.group
    pairs = [
        (peer, member)
        for peer in group.members
        for member in group.members
        if member != peer and member not in group.joins.get(peer, ())
    ]
    listed = (pair for pair in pairs if live.changes(*pair))
    first = next(listed, None) or next(iter(pairs), None)
    return follow_join(live, *first) if first else None


def follow_join(live: LiveRun, peer: int, member: int) -> LossCause | None:
    """Return why `peer` never logs the join of `member`, or None if that cannot be determined."""
    cause, receive = partial(LossCause, peers=[peer]), live.function("receive")
    if changes := live.changes(peer, member):
        turn = changes[0]
        if len(turn.after.ids) <= len(turn.before.ids):
            old, new = _ids(turn.before.ids), _ids(turn.after.ids)
            finding = f"{turn.doing}. Its memberList had {old}, and then has {new}."
            return cause(defects.OVERWRITTEN, finding, place=receive.place, tick=turn.tick)
        finding = f"{turn.doing}, and adds peer {member} to its memberList, but never logs that."
        can_log = live.lines_with(r"[.>]\s*logNodeAdd\b") or live.log.group.joins
        reasons = [] if can_log else ["logNodeAdd is called nowhere"]
        return cause(defects.JOIN_UNLOGGED, finding, reasons, place=receive.place, tick=turn.tick)
    ticks = range(min(live.log.conditions.crash_tick, live.end))
    sent = to_others(live, ticks)
    news = [one for one in sent if one.target == peer and _knows(live, one, member)]
    if peer != INTRODUCER and (silent := silence(live, ticks[JOINING:])):
        return silent
    if news:
        return _not_taken(live, news, member)
    knowing = {one.source for one in sent if _knows(live, one, member)} | {member}
    if not (own := [one for one in sent if one.source in knowing]):
        return silence(live, ticks, member)
    finding = (
        f"Only {peer_set(knowing)} ever {'knows' if len(knowing) == 1 else 'know'} of peer "
        f"{member}. Up to tick {ticks.stop} all messages from there go to "
        f"{peer_set(one.target for one in own)}, and none to peer {peer}."
    )
    return refusal(live, ticks) or cause(
        defects.FEW_TARGETS, finding, place=live.sender(own[-1]), tick=own[-1].tick
    )


def _knows(live: LiveRun, message: Sent, member: int) -> bool:
    """Return whether the sender of `message` is `member`, or already had it as a member."""
    joined = live.log.group.joins.get(message.source, {}).get(member)
    has_logged = not live.shows_lists and joined is not None and joined.tick <= message.tick
    return has_logged or member in (message.source, *message.view.ids)


def _not_taken(live: LiveRun, news: Sequence[Sent], member: int) -> LossCause:
    """Return why a peer did not add `member`, although it got `updates` from peers that knew it."""
    carrying = [one for one in news if has_number(one, member) or not is_readable(one)]
    is_carried = nearly_all(carrying, news) or any(one.source == member for one in carrying)
    message = next((one for one in carrying if one.source == member), news[-1])
    peer, tick, handler = message.target, message.tick + 1, live.handler("receive", message)
    cause = partial(LossCause, peers=[peer], tick=tick)
    if not is_carried:
        message = next(one for one in reversed(news) if one not in carrying)
        lacking = {one for one in (member, *message.view.ids) if not has_number(message, one)}
        finding = (
            f"At tick {message.tick} peer {message.source} knows {peer_set(lacking)}, but no such "
            f"id is in the {described(message)} that it sends to peer {peer}. Peer {peer} never "
            f"learns of peer {member}."
        )
        return cause(defects.LEFT_OUT, finding, place=live.writer(message), tick=message.tick)
    got = f"Peer {peer} gets {message.name} from peer {message.source} at tick {tick}"
    if message.source != member:
        got += f", which knows peer {member}"
    if not live.has_introducer:
        finding = f"{got}, but {handler.name} does not put peer {member} into self.members."
        return cause(defects.MEMBER_NOT_STORED, finding, place=handler.place)
    if not live.shows_lists and live.log.group.has_formed:
        finding = f"{got}, but never logs that peer {member} has joined."
    else:
        has = _ids(live.view(tick, peer).ids)
        finding = f"{got}. Afterwards its memberList has {has}, and peer {member} is never added."
    if live.shows_lists and message.source == member and member not in message.view.ids:
        finding += f" Peer {member} is not in its own memberList."
    reasons = [
        f"{handler.name} does not read all members in the message, or does not add unknown ones",
        "the message leaves out members that its sender knows, or the sender itself",
    ]
    return cause(defects.MEMBER_NOT_STORED, finding, reasons, place=handler.place)


def _ids(ids: Sequence[int]) -> str:
    return peer_set(ids) if ids else "no entry"
