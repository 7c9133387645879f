"""Diagnose a store (MP2) check that lost points, by following its operations step by step."""

from collections.abc import Iterator

from ringscope.course.official_mp2 import INVALID_KEY, RESULT_LINES
from ringscope.grader.causes.links import coordinator, placement, replicas
from ringscope.grader.causes.links.journey import Journey
from ringscope.grader.causes.live_run import LiveRun
from ringscope.grader.causes.lost_check import LossCause, LostCheck
from ringscope.grader.logs.course_log import LoggedRequest

#: The maximum number of operations to follow before falling back to the log detectors.
_FOLLOWED = 5


def operation(lost: LostCheck, run: LiveRun) -> Iterator[LossCause]:
    """Detect the first step that fails between a client's call and the logging of its result."""
    wrong = [request for request, _ in lost.requests if _is_miscounted(lost, request)]
    traces = filter(None, (Journey.of(run, request) for request in wrong[:_FOLLOWED]))
    if cause := next(filter(None, map(_broken_link, traces)), None):
        yield cause


def _is_miscounted(lost: LostCheck, request: LoggedRequest) -> bool:
    """Return whether `request` may be one of the requests for which the check lost points."""
    if lost.log.test in ("read", "update"):
        return True
    lines = sum(lost.is_counted(request, line) for line in (*request.replies, *request.results))
    return lines != (0 if request.key == INVALID_KEY and lost.part == "1" else RESULT_LINES)


def _broken_link(trace: Journey) -> LossCause | None:
    if (cause := placement.sent(trace)) or not trace.requests:
        return cause
    if cause := replicas.taken(trace) or replicas.stored(trace) or replicas.logged(trace):
        return cause
    if coordinator.is_settled(trace):
        return None
    return replicas.answered(trace) or coordinator.counted(trace)
