"""Choose which joins or removals to diagnose for a membership (MP1) check that lost points."""

from collections.abc import Iterator

from ringscope.grading.advice.live_run import LiveRun
from ringscope.grading.advice.lost_check import LossCause, LostCheck
from ringscope.grading.advice.steps.failed_member import (
    diagnose_missing_removal,
    diagnose_repeated_removal,
)
from ringscope.grading.advice.steps.joining import JOIN_END_TICK, diagnose_joining, find_group_exit
from ringscope.grading.advice.steps.lines import find_wrong_erasure, find_wrong_line
from ringscope.grading.advice.steps.live_member import (
    diagnose_false_removal,
    diagnose_group_silence,
)
from ringscope.grading.advice.steps.new_member import diagnose_missing_join
from ringscope.grading.advice.steps.sending import find_backlog
from ringscope.grading.dbg_log.records import JoinedRecord, RemovedRecord


def heartbeat(lost: LostCheck, run: LiveRun) -> Iterator[LossCause]:
    """Yield at most one diagnosis of why the membership check `lost` did not get full points."""
    follow = _diagnose_joins if lost.part == "join" else _diagnose_removals
    if cause := diagnose_joining(run) or find_backlog(run) or follow(lost, run):
        yield cause


def diagnose_before_crash(run: LiveRun) -> LossCause | None:
    """Diagnose a membership defect that occurred before the program crashed, or return None.

    This looks for the join of a nonexistent peer, the removal of a live one, and a repeated
    removal. Each would cost points even without the crash.
    """
    joins = run.log.records.of(JoinedRecord)
    members = run.log.group.members
    strangers = [join for join in joins if join.member not in members and join.tick < run.end]
    return (
        find_wrong_line(run, strangers)
        or diagnose_false_removal(run, run.end - 1)
        or diagnose_repeated_removal(run, run.end)
    )


def _diagnose_joins(lost: LostCheck, run: LiveRun) -> LossCause | None:
    wrong = find_wrong_line(run, lost.log.records.of(JoinedRecord))
    return wrong or diagnose_false_removal(run, JOIN_END_TICK) or diagnose_missing_join(run)


def _diagnose_removals(lost: LostCheck, run: LiveRun) -> LossCause | None:
    """Return why peers log wrong removals or miss a failed member, or None if that is unknown.

    `lost` is the grading check that lost points.
    """
    log = lost.log
    is_accuracy = lost.part == "accuracy"
    until = run.end if is_accuracy else log.conditions.crash_tick
    false_ticks = [record.tick for record in log.group.false_removals if record.tick <= until]
    # What happens after the first removal of a live member may only be its consequence.
    end = min(false_ticks, default=0) or run.end
    if is_accuracy and (again := diagnose_repeated_removal(run, end)):
        return again
    lines = [record for record in log.records.of(RemovedRecord) if record.tick <= end]
    cause = (
        find_wrong_erasure(run, end)
        or find_wrong_line(run, lines)
        or diagnose_false_removal(run, until)
        or diagnose_group_silence(run)
        or find_group_exit(run)
    )
    if cause:
        return cause
    if is_accuracy and log.group.false_removals:
        return None
    return diagnose_missing_removal(run)
