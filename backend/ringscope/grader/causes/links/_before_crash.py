"""Find a step of an operation that was broken before the program crashed.

A crash cuts off the steps that were still to come, so a missing step proves nothing by itself. A
defect counts only if its step was due before the tick of the crash.
"""

from collections.abc import Sequence

from ringscope.course.report import Check
from ringscope.grader.causes import defects
from ringscope.grader.causes.links.journey import OperationTrace
from ringscope.grader.causes.links.operation import find_broken_steps
from ringscope.grader.causes.live_run import LiveRun
from ringscope.grader.causes.lost_check import LossCause, LostCheck
from ringscope.grader.logs.course_log import ANSWER_DUE

#: The course's tests wait at most this long for the result of an operation.
_RESULT_WAIT_TICKS = 50


def find_step_before_crash(
    checks: Sequence[Check], run: LiveRun, crash_tick: int
) -> LossCause | None:
    """Return the first broken step of the lost `checks` that the crash cannot explain, or None."""
    for check in checks:
        if check.points == check.max:
            continue
        for trace, cause in find_broken_steps(LostCheck.of(run.log, check, run.names), run):
            if trace.tick + _ticks_until_certain(trace, cause) < crash_tick:
                return cause
    return None


def _ticks_until_certain(trace: OperationTrace, cause: LossCause) -> int:
    """Return how many ticks after the start of the operation its defect `cause` is certain."""
    defect = cause.defect
    if defect == defects.WRONG_REQUEST:
        return 0
    if defect == defects.LATE_REPLIES:
        return _RESULT_WAIT_TICKS  # A slow replica may still be in time.
    if defect.step == "counted" and not trace.results:
        # A coordinator may wait for its timeout, unless all replicas have reported success.
        has_all_replies = len(trace.reached) == len(trace.requests) and trace.should_succeed
        return ANSWER_DUE if has_all_replies else _RESULT_WAIT_TICKS
    return 1  # The replicas handle a request in the next tick.
