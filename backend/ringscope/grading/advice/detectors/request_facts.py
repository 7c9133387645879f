"""Facts about the client requests in a store's log, which several groups of detectors need."""

from ringscope.checking.course.official_mp2 import INVALID_KEY
from ringscope.grading.advice.lost_check import LostCheck
from ringscope.grading.dbg_log.course_log import CourseLog, LoggedRequest

#: Maps each step to the next one, which ends its window. The last two windows have no end.
_NEXT_STEP = {"1": "2", "2": "3.1", "3.1": "3.2", "3.2": "4"}


def tested_requests(log: CourseLog) -> list[LoggedRequest]:
    """Return the requests that the log's test is about, such as the reads in a read test.

    Requests that the program had no time to answer before it stopped are left out.
    """
    requests = log.requests.of(log.operation_kind or "create")
    return [request for request in requests if not log.stopped_before(request.tick + 2)]


def undisturbed_requests(log: CourseLog) -> list[LoggedRequest]:
    """Return the test's requests that were sent before any peer failed or was wrongly removed.

    Until then, all peers should have the same ring. Requests for the nonexistent key are left out.
    """
    changes = [*log.group.failures, *log.group.false_removals]
    end = min((change.tick for change in changes), default=log.conditions.ticks)
    return [
        request
        for request in tested_requests(log)
        if request.tick < end and request.key != INVALID_KEY
    ]


def window_end(lost: LostCheck, request: LoggedRequest) -> int | None:
    """Return the tick at which the test step of `request` ends, or None if it has no end."""
    for step, following in _NEXT_STEP.items():
        if request is lost.log.steps[step]:
            after = lost.log.steps[following]
            return None if after is None else after.tick
    return None


def lacks_quorum(lost: LostCheck, request: LoggedRequest) -> bool:
    """Return whether fewer replicas than a quorum logged success for `request`."""
    quorum = lost.log.conditions.quorum(request.operation.kind)
    return sum(reply.ok for reply in request.replies) < quorum


def lacks_replicas(lost: LostCheck, request: LoggedRequest) -> bool:
    """Return whether too few replicas answered `request` correctly to pass the check `lost`."""
    right = sum(reply.ok != (request.key == INVALID_KEY) for reply in request.replies)
    return right < lost.replies_needed(request)
