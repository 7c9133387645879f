"""Diagnose why a peer never logs that another member joined."""

from collections.abc import Sequence

from ringscope.grading.advice import defects
from ringscope.grading.advice.live_run import LiveRun, Sent, Turn
from ringscope.grading.advice.lost_check import LossCause, nearly_all, peer_cause
from ringscope.grading.advice.steps.joining import JOIN_END_TICK
from ringscope.grading.advice.steps.messages import (
    described,
    find_refusal,
    has_number,
    is_readable,
    sent_to_others,
)
from ringscope.grading.advice.steps.sending import find_silence
from ringscope.simulation.scenario.course_driver import INTRODUCER
from ringscope.support.phrasing import peer_set


def diagnose_missing_join(run: LiveRun) -> LossCause | None:
    """Return why some peer never logs the join of another, or None if no cause is found.

    Only one missing join is examined, preferably of a member that the peer did add to its list.
    """
    group = run.log.group
    pairs = [
        (peer, member)
        for peer in group.members
        for member in group.members
        if member != peer and member not in group.joins.get(peer, ())
    ]
    for peer, member in pairs:
        if run.changes(peer, member):
            return diagnose_unlogged_join(run, peer, member)
    return diagnose_unlogged_join(run, *pairs[0]) if pairs else None


def diagnose_unlogged_join(run: LiveRun, peer: int, member: int) -> LossCause | None:
    """Return why `peer` never logs the join of `member`, or None if that cannot be determined."""
    if changes := run.changes(peer, member):
        return _diagnose_unlogged_entry(run, changes[0], member)
    ticks = range(min(run.log.conditions.crash_tick, run.end))
    sent = sent_to_others(run, ticks)
    updates = [
        message for message in sent if message.target == peer and _knows(run, message, member)
    ]
    if peer != INTRODUCER and (silent := find_silence(run, ticks[JOIN_END_TICK:])):
        return silent
    if updates:
        return _diagnose_ignored_updates(run, updates, member)
    from_knowing = [message for message in sent if _knows(run, message, member)]
    if not from_knowing:
        return find_silence(run, ticks, member)
    if refused := find_refusal(run, ticks):
        return refused
    finding = (
        f"Before tick {ticks.stop}, peer {peer} never gets a message from a peer that already "
        f"knows about peer {member}. Such peers send only to "
        f"{peer_set((message.target for message in from_knowing), 9)}."
    )
    last = from_knowing[-1]
    return peer_cause(defects.FEW_TARGETS, finding, peer, last.tick, run.sender(last))


def _diagnose_unlogged_entry(run: LiveRun, turn: Turn, member: int) -> LossCause:
    """Diagnose a peer that gets an entry for `member` in `turn`, but never logs the join."""
    location = run.function("receive").location
    if len(turn.after.ids) <= len(turn.before.ids):
        old = _describe_ids(turn.before.ids)
        new = _describe_ids(turn.after.ids)
        finding = (
            f"{turn.doing}. Before that, its memberList contained {old}. Now it contains {new}."
        )
        return peer_cause(defects.OVERWRITTEN, finding, turn.peer, turn.tick, location)
    finding = f"{turn.doing}, and adds peer {member} to its memberList, but never logs this join."
    can_log = run.lines_with(r"[.>]\s*logNodeAdd\b") or run.log.group.joins
    reasons = [] if can_log else ["your code never calls logNodeAdd"]
    return peer_cause(defects.JOIN_UNLOGGED, finding, turn.peer, turn.tick, location, reasons)


def _knows(run: LiveRun, message: Sent, member: int) -> bool:
    """Return whether the sender of `message` is `member` itself, or had it in its member list."""
    joined = run.log.group.joins.get(message.source, {}).get(member)
    has_logged = not run.shows_lists and joined is not None and joined.tick <= message.tick
    return has_logged or member in (message.source, *message.view.ids)


def _diagnose_ignored_updates(run: LiveRun, updates: Sequence[Sent], member: int) -> LossCause:
    """Return why a peer did not add `member` to its list.

    `updates` are the messages that the peer got from senders that knew the member.
    """
    carrying = [
        message for message in updates if has_number(message, member) or not is_readable(message)
    ]
    for message in carrying:
        if message.source == member:
            return _diagnose_unstored_member(run, message, member)
    if nearly_all(carrying, updates):
        return _diagnose_unstored_member(run, updates[-1], member)
    incomplete = next(message for message in reversed(updates) if message not in carrying)
    return _diagnose_left_out(run, incomplete, member)


def _diagnose_left_out(run: LiveRun, message: Sent, member: int) -> LossCause:
    peer = message.target
    lacking = {known for known in (member, *message.view.ids) if not has_number(message, known)}
    finding = (
        f"At tick {message.tick} peer {message.source} sends {described(message)} to peer "
        f"{peer}. This message leaves out {peer_set(lacking)}, which the sender knows. Peer "
        f"{peer} never logs the join of peer {member}."
    )
    location = run.writer(message)
    return peer_cause(defects.LEFT_OUT, finding, peer, message.tick, location)


def _diagnose_unstored_member(run: LiveRun, message: Sent, member: int) -> LossCause:
    peer = message.target
    tick = message.tick + 1
    handler = run.handler("receive", message)
    got = f"Peer {peer} gets {message.name} from peer {message.source} at tick {tick}"
    if message.source != member:
        got += f" (the sender knows peer {member})"
    if not run.has_introducer:
        finding = f"{got}, but {handler.name} does not put peer {member} into self.members."
        return peer_cause(defects.MEMBER_NOT_STORED, finding, peer, tick, handler.location)
    if not run.shows_lists and run.log.group.has_formed:
        finding = f"{got}, but never logs that peer {member} has joined."
    else:
        has = _describe_ids(run.view(tick, peer).ids)
        finding = f"{got}. Afterwards its memberList has {has}, and peer {member} is never added."
    if run.shows_lists and message.source == member and member not in message.view.ids:
        finding += f" Peer {member} is not in its own memberList."
    reasons = [
        f"{handler.name} does not read all members in the message, or does not add the new members",
        "the message does not include all members that the sender knows, or does not include the "
        "sender",
    ]
    return peer_cause(defects.MEMBER_NOT_STORED, finding, peer, tick, handler.location, reasons)


def _describe_ids(ids: Sequence[int]) -> str:
    return peer_set(ids) if ids else "no entry"
