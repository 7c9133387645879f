"""Choose which joins or removals to diagnose for a membership (MP1) check that lost points."""

from collections.abc import Iterator

from ringscope.grader.causes.links.failed_member import missing_removal, repeated_removal
from ringscope.grader.causes.links.joining import JOINING, has_left, not_joined
from ringscope.grader.causes.links.lines import wrong_erasure, wrong_line
from ringscope.grader.causes.links.live_member import before_silence, false_removal
from ringscope.grader.causes.links.new_member import missing_join
from ringscope.grader.causes.links.sending import backlog
from ringscope.grader.causes.live_run import LiveRun
from ringscope.grader.causes.lost_check import LossCause, LostCheck
from ringscope.grader.logs.records import JoinedRecord, RemovedRecord


def heartbeat(lost: LostCheck, live: LiveRun) -> Iterator[LossCause]:
    """Detect the first membership step that fails in the run, from joining to logging a removal."""
    follow = _joins if lost.part == "join" else _removals
    if cause := not_joined(live) or backlog(live) or follow(lost, live):
        yield cause


def before_crash(live: LiveRun) -> LossCause | None:
    """Return the cause of a bogus join or a false removal before the program crashed, if any.

    Either would cost points even without the crash.
    """
    joins, members = live.log.records.of(JoinedRecord), live.log.group.members
    strangers = [one for one in joins if one.member not in members and one.tick < live.end]
    return wrong_line(live, strangers) or false_removal(live, live.end - 1)


def _joins(lost: LostCheck, live: LiveRun) -> LossCause | None:
    wrong = wrong_line(live, lost.log.records.of(JoinedRecord))
    return wrong or false_removal(live, JOINING) or missing_join(live)


def _removals(lost: LostCheck, live: LiveRun) -> LossCause | None:
    """Return the cause of wrong or missing removals, or None if none is found.

    Only the accuracy check counts false and repeated removals. The earlier of the two is diagnosed.
    """
    log, is_exact = lost.log, lost.part == "accuracy"
    until = live.end if is_exact else log.conditions.crash_tick
    first = min((one.tick for one in log.group.false_removals if one.tick <= until), default=None)
    if is_exact and (again := repeated_removal(live, first or live.end)):
        return again
    lines = [one for one in log.records.of(RemovedRecord) if one.tick <= (first or live.end)]
    cause = wrong_erasure(live, first or live.end) or wrong_line(live, lines)
    if cause := cause or false_removal(live, until) or before_silence(live) or has_left(live):
        return cause
    if is_exact and log.group.false_removals:
        return None
    return missing_removal(live)
