"""Detectors for a request whose coordinator logs a wrong result, or none.

`requests.py` explains the terms and the arguments of these detectors.
"""

from collections.abc import Collection, Iterator, Sequence

from ringscope.grading.advice import defects, wording
from ringscope.grading.advice.lost_check import LossCause, LostCheck, has_one_address, request_cause
from ringscope.grading.advice.wording import OfCpp
from ringscope.grading.dbg_log.course_log import ANSWER_DUE, ANSWER_LIMIT, LoggedRequest
from ringscope.grading.dbg_log.records import ResultRecord, at_lines, quote_line
from ringscope.simulation.scenario.course_driver import INVALID_KEY
from ringscope.support.phrasing import capitalize, peer_set, pluralize, verb

_NEEDS_ALL = (
    "the coordinator logs success only if all replicas succeed, but a quorum of two is enough",
    "one of the positive replies is not counted",
)
_REPLIES_LOST = (
    OfCpp(
        "the replies are not sent to the coordinator, or do not have the transID or type that it "
        "expects"
    ),
    "the coordinator does not count the replies for this transaction",
    wording.BAD_COUNTER,
)


def success_without_quorum(
    lost: LostCheck, request: LoggedRequest, name: str
) -> Iterator[LossCause]:
    """Detect that the coordinator logs success without a quorum, while two replicas are down."""
    if lost.must_fail(request) and request.successes and lost.lacks_quorum(request):
        first = request.successes[0]
        accepted = request.accepted_by(first.tick)
        yield request_cause(
            request,
            defects.NO_QUORUM,
            f"The coordinator, peer {first.peer}, logged success for {name} at tick "
            f"{first.tick}{at_lines([first])}. But two of the three replicas had just failed, and "
            f"{_only(accepted)} had succeeded. That is not a quorum.",
            _why_success(request, first),
            [first],
        )


def _only(peers: Collection[int]) -> str:
    return f"only {peer_set(peers)}" if peers else peer_set(peers)


def _why_success(request: LoggedRequest, success: ResultRecord) -> list[str]:
    """Return the possible reasons why a coordinator logged `success` without a quorum."""
    replies = [reply for reply in request.replies if reply.tick < success.tick]
    if not replies and success.tick <= request.tick + 1:
        return ["the coordinator does not wait for the replies"]
    reasons: list[str] = []
    if any(not reply.ok for reply in replies):
        reasons.append(wording.NEGATIVE_COUNTED)
    if not replies or success.tick > replies[-1].tick + 2:
        return [*reasons, wording.TIMEOUT_SUCCEEDS, wording.BAD_COUNTER]
    if any(reply.ok for reply in replies):
        reasons += [
            "the coordinator accepts one positive reply as enough, but a quorum needs two",
            "a reply is sent or counted twice",
        ]
    return [*reasons, wording.BAD_COUNTER]


def wrong_result_of_other_key(
    lost: LostCheck, request: LoggedRequest, name: str
) -> Iterator[LossCause]:
    """Detect that the coordinator logs the result of `request` with the wrong key and outcome.

    Because of the wrong key, the request appears to have no result at all.
    """
    log = lost.log
    must_fail = lost.must_fail(request) or request.key == INVALID_KEY
    # The search below is slow, so do it only for the few test steps and invalid keys.
    if request.results or not (must_fail or request in log.steps.values()):
        return
    if lost.lacks_quorum(request) != must_fail:
        return  # The replicas are at fault, not the coordinator.
    results = _results_with_other_key(lost, request)
    if not results or any(result.ok != must_fail for result in results):
        return
    first = results[0]
    if must_fail:
        defect = defects.NO_QUORUM
        reasons = _why_success(request, first)
    else:
        defect = defects.QUORUM_IGNORED
        reasons = _why_fail(lost, request, first)
    if first.value == request.key:
        reasons.insert(0, "replicas send the key instead of the value")
    line = f"{quote_line(first.line)}{at_lines([first])}"
    evidence = [*request.lines(), first]
    finding = (
        f"For {name}, the coordinator logged {line}. It must log "
        f"{'a failure' if must_fail else 'success'} instead, with the key of the request."
    )
    yield LossCause(defect, finding, reasons, evidence, key_lines=[first])


def _results_with_other_key(lost: LostCheck, request: LoggedRequest) -> list[ResultRecord]:
    """Return the coordinator's lines that match no request, but could be about `request`."""
    expected = request.coordinator, "coordinator", request.operation.kind
    end = lost.window_end(request) or request.tick + ANSWER_LIMIT
    return [
        result
        for result in lost.log.requests.unmatched
        if (result.peer, result.role, result.kind) == expected
        and request.tick <= result.tick < end
        and _may_share_transaction(request, result)
    ]


def _may_share_transaction(request: LoggedRequest, result: ResultRecord) -> bool:
    return result.transaction in request.transactions or not request.transactions


def no_timeout(lost: LostCheck, request: LoggedRequest, name: str) -> Iterator[LossCause]:
    """Detect that the coordinator does not log a fail in time when two replicas are down."""
    if not lost.must_fail(request):
        return
    end = lost.window_end(request)
    if end is None:
        return
    # Only the official grader ignores a result after the end of the step.
    if any(result.tick < end or not lost.is_official for result in request.results):
        return
    yield (
        _find_late_failure(lost, request, name, end)
        or _find_misnamed_failure(lost, request, name)
        or _blame_missing_timeout(request, name)
    )


def _find_late_failure(
    lost: LostCheck, request: LoggedRequest, name: str, end: int
) -> LossCause | None:
    expected = request.coordinator, "coordinator", request.key
    for result in lost.log.records.of(ResultRecord):
        if (result.peer, result.role, result.key) != expected or result.ok:
            continue
        if result.tick >= end and _may_share_transaction(request, result):
            return LossCause(
                defects.NO_FAIL,
                f"The failure of {name} was logged at tick {result.tick}{at_lines([result])}, but "
                f"the grader counts only ticks {request.tick} to {end - 1}.",
                [
                    "the timeout is too long",
                    "the timeout is checked only when a message arrives or the ring changes, not "
                    "in every tick",
                ],
                [*request.lines(), result],
                [request.coordinator],
                key_lines=[result],
            )
    return None


def _find_misnamed_failure(lost: LostCheck, request: LoggedRequest, name: str) -> LossCause | None:
    for result in lost.log.requests.unmatched:
        is_later_failure = not result.ok and result.tick > request.tick
        if is_later_failure and result.transaction in request.transactions:
            return LossCause(
                defects.WRONG_TIMEOUT,
                f"{capitalize(name)} failed, but the failure was logged as another operation: "
                f"{quote_line(result.line)}{at_lines([result])}.",
                OfCpp(
                    "the timeout code calls the log function for a different kind of operation, "
                    "or passes a different key"
                ),
                [*request.lines(), result],
                [request.coordinator],
                key_lines=[result],
            )
    return None


def _blame_missing_timeout(request: LoggedRequest, name: str) -> LossCause:
    return request_cause(
        request,
        defects.NO_FAIL,
        f"The coordinator of {name}, peer {request.coordinator}, logged no result in time. Two of "
        "the three replicas had just failed, so their replies never arrive.",
        [
            "the transaction never times out; it needs a timeout that logs a failure within the 50 "
            "ticks that the grader allows",
            "the timeout is checked only when a message arrives, and not in every tick",
        ],
    )


def success_of_invalid(lost: LostCheck, request: LoggedRequest, name: str) -> Iterator[LossCause]:
    """Detect that the coordinator logs success for a request whose key does not exist."""
    if request.key == INVALID_KEY and request.successes:
        first = request.successes[0]
        if request.replies:
            reasons = _why_success(request, first)
        else:
            reasons = [wording.NEGATIVE_COUNTED, wording.BAD_COUNTER]
        yield request_cause(
            request,
            defects.NO_QUORUM,
            f"The coordinator, peer {first.peer}, logged success for {name}{at_lines([first])}, "
            "but that key does not exist.",
            reasons,
            [first],
            [first.peer],
        )


def success_too_soon(lost: LostCheck, request: LoggedRequest, name: str) -> Iterator[LossCause]:
    """Detect success that is logged before a quorum replied. The official grader ignores this."""
    if lost.is_official or not request.successes:
        return
    quorum = lost.log.conditions.quorum(request.operation.kind)
    result = request.successes[0]
    accepted = request.accepted_by(result.tick)
    if len(accepted) < quorum and not has_one_address(request):
        yield request_cause(
            request,
            defects.NO_QUORUM,
            f"The coordinator, peer {result.peer}, logged success for {name} at tick "
            f"{result.tick}{at_lines([result])}. It must wait until "
            f"{pluralize(quorum, 'replica')} {verb(quorum, 'has', 'have')} succeeded, but by "
            f"that tick {_only(accepted)} had logged success.",
            [*_why_success(request, result), "a replica succeeds, but does not log its success"],
            [result],
            [result.peer],
        )


def wrong_failure(lost: LostCheck, request: LoggedRequest, name: str) -> Iterator[LossCause]:
    """Detect that the coordinator logs a fail although the replicas logged enough successes."""
    fails = [result for result in request.failures if result.peer == request.coordinator]
    if not fails or lost.lacks_quorum(request):
        return
    first = fails[0]
    if request.successes and first.transaction not in request.transactions:
        return  # This is the late fail of an earlier request.
    if request.successes and lost.is_official:
        return  # The official grader counts only the successes.
    yield request_cause(
        request,
        defects.QUORUM_IGNORED,
        f"The coordinator, peer {first.peer}, logged a failure for {name} in tick "
        f"{first.tick}{at_lines([first])}, although {peer_set(request.accepted)} logged success.",
        _why_fail(lost, request, first),
        [first],
    )


def _why_fail(lost: LostCheck, request: LoggedRequest, fail: ResultRecord) -> list[str]:
    """Return the possible reasons why a coordinator logged `fail` although a quorum succeeded."""
    quorum = lost.log.conditions.quorum(request.operation.kind)
    reached = [reply.tick for reply in request.replies if reply.ok][quorum - 1]
    reasons: Sequence[str] = _REPLIES_LOST
    if fail.tick <= reached:
        reasons = [
            (
                "the coordinator stops waiting too early; the replies arrive two ticks after the "
                "request"
            )
        ]
    elif _needs_all_replicas(lost, request):
        reasons = _NEEDS_ALL
    elif fail.tick == reached + 1:
        reasons = [
            "the replicas' replies are not counted, or are sent or counted as negative replies",
            "the coordinator decides before it has read the replies",
            wording.BAD_COUNTER,
        ]
    if request.refused and fail.tick > reached:
        reasons = [
            (
                "the coordinator logs a failure after just one negative reply, or requires all "
                "replies to be equal"
            ),
            *reasons,
        ]
    return list(reasons)


def _needs_all_replicas(lost: LostCheck, request: LoggedRequest) -> bool:
    """Return whether the coordinator seems to require success from all replicas, not a quorum.

    The sign is that each successful test step had success from every replica, but `request` did
    not.
    """
    log = lost.log
    steps = [step for step in log.steps.values() if step and step.successes]
    fewest = min((sum(reply.ok for reply in step.replies) for step in steps), default=0)
    return sum(reply.ok for reply in request.replies) < log.copies <= fewest


def wrong_coordinator(lost: LostCheck, request: LoggedRequest, name: str) -> Iterator[LossCause]:
    """Detect a coordinator's log line with another peer's address. Official checks ignore this."""
    others = [
        result
        for result in request.results
        if result.peer != request.coordinator and result.transaction in request.transactions
    ]
    if others and not lost.is_official:
        yield request_cause(
            request,
            defects.WRONG_ADDRESS,
            f"The client sent {name} to peer {request.coordinator}, so that peer is the "
            "coordinator. But the coordinator's result was logged by "
            f"{peer_set(result.peer for result in others)}{at_lines(others)}.",
            [
                "the coordinator logs with another peer's address",
                OfCpp("replicas pass true for isCoordinator"),
            ],
            others,
        )


def silent_coordinator(lost: LostCheck, request: LoggedRequest, name: str) -> Iterator[LossCause]:
    """Detect that replicas answered the request, but its coordinator logs no result."""
    log = lost.log
    coordinator = request.coordinator
    if request.results or not request.replies:
        return
    if not log.group.is_alive(coordinator, request.tick + ANSWER_DUE):
        return
    replies = []
    if request.accepted:
        replies.append(f"{peer_set(request.accepted)} logged success")
    if request.refused:
        replies.append(f"{peer_set(request.refused)} logged a failure")
    reasons: Sequence[str] = [
        *_REPLIES_LOST,
        "the coordinator does not log success as soon as a quorum has succeeded",
    ]
    defect = defects.QUORUM_IGNORED
    if lost.lacks_quorum(request):
        if lost.is_official and request.key != INVALID_KEY and lost.lacks_replicas(request):
            return  # Even if the coordinator logged a fail, that would earn no points.
        defect = defects.REFUSALS_IGNORED
        reasons = [
            OfCpp(
                "replicas do not send negative replies, or these replies do not have the transID "
                "or type that the coordinator expects"
            ),
            "the coordinator does not log a failure when a quorum has refused",
            wording.BAD_COUNTER,
        ]
    elif _needs_all_replicas(lost, request):
        reasons = _NEEDS_ALL
    yield request_cause(
        request,
        defect,
        f"The coordinator of {name}, peer {coordinator}, logged no result in time "
        f"({'; '.join(replies)}).",
        reasons,
    )
