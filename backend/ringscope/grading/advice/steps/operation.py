"""Diagnose a store (MP2) check that lost points, by following its operations step by step."""

from collections.abc import Iterator

from ringscope.checking.course.official_mp2 import RESULT_LINES
from ringscope.grading.advice.live_run import LiveRun
from ringscope.grading.advice.lost_check import LossCause, LostCheck
from ringscope.grading.advice.steps import coordinator, placement, replicas
from ringscope.grading.advice.steps.journey import OperationTrace
from ringscope.grading.dbg_log.course_log import LoggedRequest
from ringscope.simulation.scenario.course_driver import INVALID_KEY

#: The maximum number of operations to follow before falling back to the log detectors.
_MAX_FOLLOWED = 5


def operation(lost: LostCheck, run: LiveRun) -> Iterator[LossCause]:
    """Detect the first step that fails between a client's call and the logging of its result."""
    for _, cause in find_broken_steps(lost, run):
        yield cause
        return


def find_broken_steps(lost: LostCheck, run: LiveRun) -> Iterator[tuple[OperationTrace, LossCause]]:
    """Yield the first few operations of the check `lost` that fail, each with its broken step."""
    wrong = [request for request, _ in lost.requests if _is_miscounted(lost, request)]
    traces = filter(None, (OperationTrace.of(run, request) for request in wrong[:_MAX_FOLLOWED]))
    for trace in traces:
        if cause := _find_failed_step(trace):
            cause.keys = [trace.key, *cause.keys]
            yield trace, cause


def _is_miscounted(lost: LostCheck, request: LoggedRequest) -> bool:
    """Return whether `request` may be one of the requests for which the check lost points."""
    if lost.log.test in ("read", "update"):
        return True
    lines = sum(lost.is_counted(request, line) for line in (*request.replies, *request.results))
    return lines != (0 if request.key == INVALID_KEY and lost.part == "1" else RESULT_LINES)


def _find_failed_step(trace: OperationTrace) -> LossCause | None:
    if cause := placement.find_send_defect(trace):
        return cause
    if not trace.requests:
        return None
    is_correct = coordinator.has_correct_result(trace)
    # A reply that is taken for a request causes further log lines, so it is examined first.
    if not is_correct and (cause := replicas.find_reply_type_defect(trace)):
        return cause
    cause = (
        replicas.find_queue_defect(trace)
        or replicas.find_store_defect(trace)
        or replicas.find_log_defect(trace)
    )
    if cause or is_correct:
        return cause
    return replicas.find_reply_defect(trace) or coordinator.find_counting_defect(trace)
