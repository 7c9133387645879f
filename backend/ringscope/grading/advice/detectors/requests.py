"""Select the client requests that may explain lost points, for the detectors of single requests.

The detectors are in `replica_replies`, `coordinator_results` and `answer_lines`. Each gets the
request and its `name`, which describes it in messages. A *reply* is a replica's log line, and a
*result* is the coordinator's.

The read and update tests have six steps, each with one request. In step 2 one replica has just
failed. In step 3.1 two have, so that request must fail. Step 5 uses a key that does not exist. The
official grader counts the lines in a step's *window*, which lasts until the next step.
"""

from ringscope.checking.course.official_mp2 import RESULT_LINES
from ringscope.grading.advice.lost_check import LostCheck
from ringscope.grading.dbg_log.course_log import ANSWER_DUE, ANSWER_LIMIT, LoggedRequest
from ringscope.grading.dbg_log.strict.mp2 import coordinator_mistake
from ringscope.simulation.scenario.course_driver import INVALID_KEY


def finished(lost: LostCheck) -> list[tuple[LoggedRequest, str]]:
    """Return (request, description) for the client requests that may explain the lost points.

    Requests that the program had no time to answer before it stopped are left out.
    """
    return [
        (request, name)
        for request, name in lost.requests
        if _costs_points(lost, request) and not _is_cut_off(lost, request)
    ]


def unfinished(lost: LostCheck) -> list[tuple[LoggedRequest, str]]:
    """Return the requests that may have lost points because the program stopped too early.

    Each request is paired with its description for messages.
    """
    return [
        (request, name)
        for request, name in lost.requests
        if _is_cut_off(lost, request) and _costs_points(lost, request)
    ]


def _is_cut_off(lost: LostCheck, request: LoggedRequest) -> bool:
    due = request.tick + (ANSWER_LIMIT if lost.must_fail(request) else ANSWER_DUE)
    if request.results or not lost.log.stopped_before(due):
        return False
    return not any(step and step.tick > request.tick for step in lost.log.steps.values())


def _costs_points(lost: LostCheck, request: LoggedRequest) -> bool:
    """Return whether `request` may be one of the requests for which the check lost points."""
    log = lost.log
    successes = [result for result in (*request.replies, *request.results) if result.ok]
    if lost.is_official and log.test in ("create", "delete"):
        if request.key == INVALID_KEY:
            return lost.part == "2" or bool(successes)
        return len(successes) != RESULT_LINES
    if lost.part in ("value", "stored"):
        written = request.operation.value
        return not request.successes or any(result.value != written for result in successes)
    if lost.part == "coordinator":
        unsuccessful = log.test in ("create", "delete") and not request.successes
        return unsuccessful or coordinator_mistake(log, request) is not None
    return True
