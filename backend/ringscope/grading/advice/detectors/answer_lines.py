"""Detectors for a request's log lines that are repeated, late, or have a wrong address or value.

`requests.py` explains the terms and the arguments of these detectors.
"""

from collections import Counter
from collections.abc import Iterator, Sequence
from itertools import combinations

from ringscope.grading.advice import defects, wording
from ringscope.grading.advice.detectors.store_defects import logged_copies
from ringscope.grading.advice.lost_check import LossCause, LostCheck, has_one_address, request_cause
from ringscope.grading.advice.wording import OfCpp
from ringscope.grading.dbg_log.course_log import STEPS, LoggedRequest
from ringscope.grading.dbg_log.records import ResultRecord, at_lines, quote_line
from ringscope.support.phrasing import capitalize, peer_set, pluralize, verb

#: The possible reasons why a replica or a coordinator answers an operation several times.
_WHY_REPEATED = {
    "replica": (
        "the request is sent more than once, perhaps by stabilisation",
        "your code logs the answer in two places",
        "the ring contains a peer twice",
    ),
    "coordinator": (
        "a transaction stays open after its result is logged; close the transaction, and ignore "
        "later replies",
    ),
}
_GARBLED_REQUEST = "the value is written to the request incorrectly, or read from it incorrectly"
_WHY_LATE = (
    "the result is logged only after a timeout, instead of as soon as a quorum has replied",
    wording.BAD_COUNTER,
    "messages wait in a queue that is not emptied in every tick",
)


def copies_as_answers(lost: LostCheck, request: LoggedRequest, name: str) -> Iterator[LossCause]:
    """Detect that copying a key to a new replica is logged like an answer to `request`.

    The sign is extra lines for the key that come after the real answers, with a transaction number
    that belongs to no client request.
    """
    replies = request.replies[: lost.log.copies]
    if not replies or not lost.may_have_surplus(request):
        return
    answers = [reply for reply in replies if reply.tick <= replies[0].tick + 1]
    later = _later_lines_without_client(lost, request, answers)
    counted = [record for record in later if lost.is_counted(request, record)]
    if counted and any(record.role == "server" for record in later):
        first = counted[0]
        yield logged_copies(
            lost.log,
            f"After {name} was answered with transID {answers[0].transaction}, your code logged "
            f"{pluralize(len(counted), 'more line')} about the same key, starting at tick "
            f"{first.tick} with transID {first.transaction}{at_lines(counted)}.",
            counted,
        )


def _later_lines_without_client(
    lost: LostCheck, request: LoggedRequest, answers: Sequence[ResultRecord]
) -> list[ResultRecord]:
    """Return the lines of `request` after its real `answers` that have an unknown transaction."""
    same_key = lost.log.requests.for_key(request.operation.kind, request.key)[-len(STEPS) :]
    known = {reply.transaction for reply in answers}
    known |= {other.replies[0].transaction for other in same_key if other.replies}
    results = [record for record in request.lines()[1:] if isinstance(record, ResultRecord)]
    return [
        result
        for result in results
        if result.tick > answers[0].tick and result.transaction not in known
    ]


def repeated_answers(lost: LostCheck, request: LoggedRequest, name: str) -> Iterator[LossCause]:
    """Detect that a replica or the coordinator logs several answers to the same request."""
    if not lost.may_have_surplus(request):
        return
    if not has_one_address(request):
        if cause := _find_repetition(lost, request, name, request.replies, "replica"):
            yield cause
            return
    results = [result for result in request.results if result.peer == request.coordinator]
    if cause := _find_repetition(lost, request, name, results, "coordinator"):
        yield cause


def _find_repetition(
    lost: LostCheck, request: LoggedRequest, name: str, answers: Sequence[ResultRecord], role: str
) -> LossCause | None:
    """Diagnose a peer with several lines among `answers`. `role` is "replica" or "coordinator"."""
    # With another transaction number, a line may be the late answer to an earlier request.
    times = Counter(
        (answer.peer, answer.transaction) for answer in answers if lost.is_counted(request, answer)
    )
    lines = [answer for answer in answers if times[answer.peer, answer.transaction] > 1]
    if not lines:
        return None
    reasons = list(_WHY_REPEATED[role])
    if role == "coordinator" and not request.replies:
        reasons.append(
            OfCpp("replicas log with the coordinator's address, and pass true for isCoordinator")
        )
    peers = {line.peer for line in lines}
    up_to = "up to " if len(peers) > 1 else ""
    return request_cause(
        request,
        defects.REPEATED_REPLIES if role == "replica" else defects.REPEATED_RESULTS,
        f"{capitalize(peer_set(peers))} logged {up_to}{max(times.values())} answers to {name} as "
        f"{role}{at_lines(lines)}.",
        reasons,
        lines[1:],
    )


def slow_replica(lost: LostCheck, request: LoggedRequest, name: str) -> Iterator[LossCause]:
    """Detect a replica that logs its answer so late that the test's next request has begun."""
    steps = [step for step in lost.log.steps.values() if step and step.replies]
    if request not in steps:
        return
    for earlier, later in combinations(steps, 2):
        number = earlier.replies[0].transaction
        late = [reply for reply in later.replies if reply.transaction == number]
        if late and len(later.transactions) > 1 and request in (earlier, later):
            yield LossCause(
                defects.LATE_REPLIES,
                f"Peer {late[0].peer} did not answer the request from tick {earlier.tick} until "
                f"tick {late[0].tick}{at_lines(late)}. By then, a later step of the test had "
                "started.",
                [
                    f"{lost.names.serve} does not handle the whole queue in every tick",
                    "the coordinator sends the request late, or sends it again",
                ],
                [earlier.operation, *late],
                key_lines=late,
            )
            return


def wrong_address(lost: LostCheck, request: LoggedRequest, name: str) -> Iterator[LossCause]:
    """Detect replicas that log with the coordinator's address. The official grader ignores this."""
    if has_one_address(request) and not lost.is_official:
        yield request_cause(
            request,
            defects.WRONG_ADDRESS,
            f"All 'server' lines for {name}{at_lines(request.replies)} have the address of the "
            f"coordinator, peer {request.coordinator}.",
            wording.ONE_ADDRESS,
            request.replies,
        )


def replies_after_failure(
    lost: LostCheck, request: LoggedRequest, name: str
) -> Iterator[LossCause]:
    """Detect replies that are logged with the address of a replica that has already failed."""
    late = [
        reply for reply in request.replies if not lost.log.group.is_alive(reply.peer, reply.tick)
    ]
    if late and lost.may_have_surplus(request):
        failed = {reply.peer for reply in late}
        yield request_cause(
            request,
            defects.FAILED_LOG,
            f"{capitalize(peer_set(failed))} answered {name} after "
            f"{verb(len(failed), 'it', 'they')} had failed: {quote_line(late[0].line)}"
            f"{at_lines(late)}.",
            ["another peer logs with the failed peer's address", "a failed peer still runs"],
            late,
        )


def wrong_value(lost: LostCheck, request: LoggedRequest, name: str) -> Iterator[LossCause]:
    """Detect success lines of a read or an update that do not have the value that was written."""
    written = request.operation.value
    if written is None or request.operation.kind in ("delete", "create"):
        return
    wrong = _lines_with_wrong_value(lost, request, written)
    if wrong and lost.wants_outcome(request, wrong[0]):
        same = [result for result in wrong if result.value == wrong[0].value]
        peers = sorted({result.peer for result in same})
        more, reasons = _explain_value(lost, request, wrong[0])
        yield request_cause(
            request,
            defects.WRONG_VALUE,
            f"For {name}, {peer_set(peers)} logged the value {wrong[0].value or ''!r}, but the "
            f"correct value is {written!r}{at_lines(same)}.{more}",
            reasons,
            same,
            peers,
        )


def _lines_with_wrong_value(
    lost: LostCheck, request: LoggedRequest, written: str
) -> list[ResultRecord]:
    lines = (*request.replies, *request.results)
    wrong = [line for line in lines if line.ok and line.value != written]
    if lost.is_official:  # The official grader accepts the value as a substring.
        wrong = [line for line in wrong if written not in (line.value or "")]
    # The coordinator has no value to log in this case.
    if request.refused and lost.lacks_quorum(request):
        wrong = [line for line in wrong if line.role == "server"]
    return wrong


def _explain_value(
    lost: LostCheck, request: LoggedRequest, wrong: ResultRecord
) -> tuple[str, list[str]]:
    """Explain why the log line `wrong` has another value than the one that was written.

    Returns a sentence to append to the diagnosis (or ""), and the possible reasons.
    """
    written = request.operation.value or ""
    value = wrong.value or ""
    creates = lost.log.requests.for_key("create", request.key)
    if value.startswith((f"{written}:", f"{written}|", f"{written}~")):
        return "", [
            (
                "your store adds extra data to the value (timestamp, role); remove this data "
                "before you log the value"
            )
        ]
    if value in {create.operation.value for create in creates}:
        return " The logged value is the value from before the update.", [
            "the old stored value is logged"
        ]
    if wrong.role == "coordinator":
        reasons = [
            "the coordinator takes the value from the wrong place; use the value in the request "
            "for an update, and the value in the reply for a read",
            "the value is written to the reply incorrectly, or read from it incorrectly",
        ]
        if request.refused:
            reasons.insert(
                0, "the coordinator logs the value from a replica that does not have the key"
            )
        return " The coordinator logged this line.", reasons
    if request.operation.kind == "read":
        return _explain_value_of_replica(lost, request, wrong)
    return "", [_GARBLED_REQUEST, OfCpp("the text passed to the logger is not the request's value")]


def _explain_value_of_replica(
    lost: LostCheck, request: LoggedRequest, wrong: ResultRecord
) -> tuple[str, list[str]]:
    """Like `_explain_value`, for a line in which a replica answers a read."""
    log = lost.log
    if_empty = [] if wrong.value else ["a replica that does not have the key logs success"]
    holders = {reply.peer for reply in request.replies if reply.ok and reply.value == wrong.value}
    creators = log.requests.creators(request.key)
    if creators and not holders & creators:
        reasons = ["stabilisation copies the value incorrectly", *if_empty]
        return " Only new replicas have the wrong value.", reasons
    reasons = [
        "the value is stored or looked up incorrectly",
        OfCpp("the text passed to the logger is not the value that was found"),
        *if_empty,
    ]
    if request.tick > (log.group.first_failure or request.tick):
        reasons.append("stabilisation overwrites the value")
    written = request.operation.value or ""
    creates = log.requests.for_key("create", request.key)
    if all(reply.value == written for create in creates for reply in create.replies):
        return " The replicas logged the correct value when the key was created.", reasons
    return "", [_GARBLED_REQUEST, *reasons]


def late_answer(lost: LostCheck, request: LoggedRequest, name: str) -> Iterator[LossCause]:
    """Detect success lines that come too late for the official grader to count them."""
    end = lost.window_end(request)
    if end is None or not lost.is_official or lost.must_fail(request):
        return
    counted = [result for result in (*request.results, *request.replies) if result.ok]
    if late := [result for result in counted if result.tick >= end]:
        ticks = {result.tick for result in late}
        answers = "An answer" if len(late) == 1 else f"{len(late)} answers"
        or_later = " or later" if len(ticks) > 1 else ""
        yield request_cause(
            request,
            defects.LATE_RESULTS,
            f"{answers} to {name} came at tick {min(ticks)}{or_later}{at_lines(late)}, but the "
            f"grader counts only ticks {request.tick} to {end - 1}.",
            _WHY_LATE,
            late,
        )


def earlier_answer(lost: LostCheck, request: LoggedRequest, name: str) -> Iterator[LossCause]:
    """Detect an earlier request's late result, which the official grader counts for `request`."""
    if not lost.is_official or request not in lost.log.steps.values():
        return
    end = lost.window_end(request) or lost.log.conditions.ticks
    earlier = lost.log.requests.for_key(request.operation.kind, request.key)
    late = [
        (other, result)
        for other in earlier
        for result in other.results
        if other.tick < request.tick <= result.tick < end and lost.is_counted(request, result)
    ]
    if late and not lost.lacks_replicas(request):
        other, result = late[0]
        again = len(other.results) > 1
        yield LossCause(
            defects.REPEATED_RESULTS if again else defects.LATE_RESULTS,
            f"A result for the earlier request from tick {other.tick} was logged at tick "
            f"{result.tick}{at_lines([result])}, so the grader counts it as a result of {name}.",
            _WHY_REPEATED["coordinator"] if again else _WHY_LATE,
            [result, *request.lines()],
        )
