"""Diagnose why a peer never removed a failed member, or removed it more than once."""

from collections.abc import Sequence
from functools import partial

from ringscope.grader.causes import defects
from ringscope.grader.causes.links.entries import counts, renews, storing, too_high
from ringscope.grader.causes.links.joining import SILENCE
from ringscope.grader.causes.links.new_member import follow_join
from ringscope.grader.causes.links.sending import silence
from ringscope.grader.causes.live_run import LiveRun, Turn
from ringscope.grader.causes.lost_check import LossCause
from ringscope.grader.logs.records import JoinedRecord, RemovedRecord, quote_line
from ringscope.phrasing import peer_set

#: This many ticks after a failure, gossip should have no newer heartbeats of the failed peer.
_LAST_NEWS = 60


def missing_removal(live: LiveRun) -> LossCause | None:
    """Return why a surviving peer never logs the removal of a failed member.

    Only the first missing removal is examined. Returns None if there is none or no cause is found.
    """
    group = live.log.group
    pairs = ((peer, member) for member in group.failed for peer in group.survivors)
    missing = next((one for one in pairs if one[1] not in group.removals.get(one[0], ())), None)
    return follow_removal(live, *missing) if missing else None


def repeated_removal(live: LiveRun, until: int) -> LossCause | None:
    """Return why a peer logs the removal of a failed member again before tick `until`.

    Returns None if no cause is found. It also does if only one peer fails, because the course
    counts repeated removals only in the test with several failures.
    """
    group = live.log.group
    for one in live.log.records.of(RemovedRecord) if len(group.failed) > 1 else ():
        first = group.removals[one.peer][one.member]
        is_due = one.member in group.failed and not group.is_alive(one.member, first.tick)
        if is_due and first.tick < one.tick < until:
            return _repeated(live, first, one)
    return None


def follow_removal(live: LiveRun, peer: int, member: int) -> LossCause | None:
    """Return why `peer` never logs the removal of the failed `member`, or None if unknown."""
    group, changes = live.log.group, live.changes(peer, member)
    failed_at, tick = group.failed[member].tick, live.function("tick")
    if not changes and member not in group.joins.get(peer, ()):
        return follow_join(live, peer, member)
    cause, about = (
        partial(LossCause, peers=[peer]),
        f"peer {member}, which fails at tick {failed_at}",
    )
    instead = (one for one in group.false_removals if one.peer == peer and one.tick > failed_at)
    if live.has_introducer and live.is_calm and (line := next(instead, None)):
        finding = f"Peer {peer} logs no removal of {about}, but logs {quote_line(line.line)}."
        return cause(defects.WRONG_REMOVED, finding, (), [line], place=live.logger(line))
    calls = live.lines_with(r"[.>]\s*logNodeRemove\b")
    if erasing := [one for one in changes if one.after.entry(member) is None]:
        turn = next((one for one in erasing if one.tick > failed_at), erasing[-1])
        finding = f"{turn.doing}. It erases the entry of {about}, and logs no removal of it."
        if named := {one.member for one in turn.logged if isinstance(one, RemovedRecord)}:
            finding += f" It logs that of {peer_set(named)}."
        reasons = [] if calls or group.removals else ["logNodeRemove is called nowhere"]
        place = live.function("receive" if turn.handled else "tick").place
        return cause(defects.REMOVAL_UNLOGGED, finding, reasons, place=place, tick=turn.tick)
    if silent := silence(live, range(failed_at - SILENCE, failed_at)):
        return silent
    if len(late := [one for one in changes if one.tick > failed_at + _LAST_NEWS]) > 2:
        return _kept_fresh(live, late, member, about)
    finding = f"Peer {peer} never removes {about}."
    if entry := (view := live.view(live.end, peer)).entry(member):
        finding = (
            f"At tick {live.end} peer {peer} still lists {about}. Its entry, number "
            f"{view.ids.index(member) + 1} of {len(view.ids)}, has had {entry} since tick "
            f"{changes[-1].tick}."
        )
    if others := [one for one, removed in group.removals.items() if member in removed]:
        reasons = [
            "the search for overdue entries skips some",
            "only some peers watch a member, and their news is not sent or not taken",
        ]
        finding += f" Only {peer_set(others)} logged its removal."
        return cause(defects.NOT_EVERYWHERE, finding, reasons, place=tick.place, tick=live.end)
    reasons = [f"{tick.name} does not look for overdue entries, or computes their age wrongly"]
    place = calls[0].place if len(calls) == 1 else tick.place
    if not entry:
        reasons += ["old news of the failed peer counts as a sign of life"]
    elif len(calls) == 1 and not group.removals:
        finding, reasons = f"{finding} No peer ever calls logNodeRemove.", []
    else:
        reasons += ["an overdue entry is neither erased nor logged"]
    if live.has_introducer and not calls:
        finding += " logNodeRemove is called nowhere."
    defect = defects.NOT_TIMED_OUT if entry else defects.NOT_REMOVED
    return cause(defect, finding, reasons, place=place, tick=live.end)


def _kept_fresh(live: LiveRun, late: Sequence[Turn], member: int, about: str) -> LossCause | None:
    """Return the cause for the turns `late`, which update an entry long after `member` failed.

    `about` describes the failed member, for use in the finding.
    """
    turn = late[0]
    old, new = turn.before.entry(member), turn.after.entry(member)
    highest = [one.heartbeat for one in (new, late[-1].after.entry(member)) if one]
    has_count = any(counts(live.view(turn.tick, member), member))
    if highest[-1] > highest[0] and has_count and (wrong := too_high(live, member, live.end)):
        wrong.finding = f"Peer {turn.peer} never removes {about}. {wrong.finding}"
        return wrong
    place, compared = storing(live, bool(turn.handled))
    finding = f"{turn.doing}. Its entry of {about}, goes from {old} to {new}.{compared}"
    return LossCause(defects.KEPT_FRESH, finding, peers=[turn.peer], place=place, tick=turn.tick)


def _repeated(live: LiveRun, first: RemovedRecord, second: RemovedRecord) -> LossCause | None:
    peer, member, turn = first.peer, first.member, live.turn_of(first)
    twice = (
        f"Peer {peer} logs the removal of the failed peer {member} at tick {first.tick}, and "
        f"again at tick {second.tick}."
    )
    between = range(first.line.number, second.line.number)
    joins = (one for one in live.log.records.of(JoinedRecord) if one.line.number in between)
    joined = next((one for one in joins if (one.peer, one.member) == (peer, member)), None)
    own = (one for one in live.changes(peer, member) if first.tick <= one.tick <= second.tick)
    back = next((one for one in own if not one.before.entry(member)), None)
    if back := back or (live.turn_of(joined) if joined else None):
        finding = f"{twice} {back.doing}, and adds it again"
        if turn and (old := turn.before.entry(member)) and (new := back.after.entry(member)):
            finding += f", with heartbeat {new.heartbeat}; the erased entry had {old.heartbeat}"
        if back.handled and (told := back.handled.view.entry(member)):
            finding += f". The sender's entry has {told}"
        reasons = [
            "peers still send entries that have timed out",
            "a peer forgets whom it has removed, and takes an old entry for a new member",
        ]
        place = live.logger(joined) if joined else live.function("receive").place
        return LossCause(
            defects.COMES_BACK, f"{finding}.", reasons, peers=[peer], place=place, tick=back.tick
        )
    renewals = (one for one in live.changes(peer, member) if first.tick < one.tick < second.tick)
    if back := next((one for one in renewals if one.handled and renews(one, member)), None):
        place, compared = storing(live)
        old, new = back.before.entry(member), back.after.entry(member)
        finding = f"{twice} {back.doing}, and its entry goes from {old} to {new}.{compared}"
        return LossCause(defects.COMES_BACK, finding, peers=[peer], place=place, tick=back.tick)
    if turn is None:
        return None
    cause = partial(LossCause, evidence=[second], place=live.logger(second))
    if turn.before.ids.count(member) > 1:
        finding = f"{twice} Its memberList had that peer twice."
        return cause(defects.LISTED_TWICE, finding, place=live.function("receive").place)
    if live.logger(first) != live.logger(second) or not live.view(live.end, peer).entry(member):
        finding = f"{twice} The first line comes from {live.logger(first)}."
        if live.view(second.tick - 1, peer).entry(member):
            finding += " The entry is erased only later."
        return cause(defects.LOGGED_TWICE, finding)
    return cause(defects.NOT_ERASED, f"{twice} After the first line it still lists that peer.")
