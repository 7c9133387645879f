"""Detectors that examine the log lines of a single client request.

A *reply* is a replica's log line, and a *result* is the coordinator's. Each detector gets the
request and its `name`, which describes it in messages.

The read and update tests have six steps, each with one request. In step 2 one replica has just
failed. In step 3.1 two have, so that request must fail. Step 5 uses a key that does not exist. The
official grader counts the lines in a step's *window*, which lasts until the next step.
"""

from collections import Counter
from collections.abc import Collection, Iterator, Sequence
from itertools import combinations
from typing import NamedTuple

from ringscope.course.official_mp2 import INVALID_KEY, RESULT_LINES
from ringscope.course.report import MAX_EVIDENCE
from ringscope.grader.causes import defects, wording
from ringscope.grader.causes.lost_check import (
    LossCause,
    LostCheck,
    has_one_address,
    request_cause,
)
from ringscope.grader.causes.store_defects import logged_copies, ring_defects
from ringscope.grader.causes.wording import OfCpp
from ringscope.grader.logs.course_log import ANSWER_DUE, ANSWER_LIMIT, STEPS, LoggedRequest
from ringscope.grader.logs.records import (
    FailedRecord,
    JoinedRecord,
    Record,
    RemovedRecord,
    ResultRecord,
    at_lines,
    quote_line,
)
from ringscope.grader.strict.mp2 import coordinator_mistake
from ringscope.phrasing import capitalize, peer_set, pluralize, verb

#: Maps each step to the next one, which ends its window. The last two windows have no end.
_NEXT_STEP = {"1": "2", "2": "3.1", "3.1": "3.2", "3.2": "4"}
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
_NEEDS_ALL = (
    "the coordinator logs success only if all replicas succeed, but a quorum of two is enough",
    "one of the positive replies is not counted",
)
_WHY_SILENT = (
    "the request is not sent to all replicas, or the coordinator's ring differs from the "
    "replicas' rings",
    "a replica does not handle or log the request",
    wording.NETWORK_FULL,
)
_RING_KEEPS = OfCpp("updateRing seems to keep removed members in the ring")
_GARBLED_REQUEST = "the value is written to the request incorrectly, or read from it incorrectly"
_WHY_LATE = (
    "the result is logged only after a timeout, instead of as soon as a quorum has replied",
    wording.BAD_COUNTER,
    "messages wait in a queue that is not emptied in every tick",
)
_REPLIES_LOST = (
    OfCpp(
        "the replies are not sent to the coordinator, or do not have the transID or type that it "
        "expects"
    ),
    "the coordinator does not count the replies for this transaction",
    wording.BAD_COUNTER,
)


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
                telling=late,
            )
            return


def success_without_quorum(
    lost: LostCheck, request: LoggedRequest, name: str
) -> Iterator[LossCause]:
    """Detect that the coordinator logs success without a quorum, while two replicas are down."""
    if lost.must_fail(request) and request.successes and _lacks_quorum(lost, request):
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


def quorum_survives(lost: LostCheck, request: LoggedRequest, name: str) -> Iterator[LossCause]:
    """Detect that a quorum answers `request`, although the test crashed two of its three replicas.

    The coordinator must have sent the request to other peers than the key's replicas.
    """
    if lost.must_fail(request) and request.successes and len(request.accepted) > 1:
        yield request_cause(
            request,
            defects.DIFFERENT_RINGS,
            f"{capitalize(peer_set(request.accepted))} answered "
            f"{name}{at_lines(request.replies)}, although the driver had just crashed two of the "
            f"three peers that {lost.names.replicas} returned.",
            _why_other_peers(lost),
            request.replies,
        )


def _why_other_peers(lost: LostCheck) -> list[str]:
    return ring_defects(lost.log) or [
        wording.RINGS_DIFFER,
        wording.wrong_targets_reason(lost.names),
    ]


def _lacks_quorum(lost: LostCheck, request: LoggedRequest) -> bool:
    quorum = lost.log.conditions.quorum(request.operation.kind)
    return sum(reply.ok for reply in request.replies) < quorum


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
    if _lacks_quorum(lost, request) != must_fail:
        return  # The replicas are at fault, not the coordinator.
    results = _results_with_other_key(lost, request)
    if not results or any(result.ok != must_fail for result in results):
        return
    first = results[0]
    if must_fail:
        defect, reasons = defects.NO_QUORUM, _why_success(request, first)
    else:
        defect, reasons = defects.QUORUM_IGNORED, _why_fail(lost, request, first)
    if first.value == request.key:
        reasons.insert(0, "replicas send the key instead of the value")
    line = f"{quote_line(first.line)}{at_lines([first])}"
    evidence = [*request.lines(), first]
    finding = (
        f"For {name}, the coordinator logged {line}. It must log "
        f"{'a failure' if must_fail else 'success'} instead, with the key of the request."
    )
    yield LossCause(defect, finding, reasons, evidence, telling=[first])


def _results_with_other_key(lost: LostCheck, request: LoggedRequest) -> list[ResultRecord]:
    """Return the coordinator's lines that match no request, but could be about `request`."""
    expected = request.coordinator, "coordinator", request.operation.kind
    end = _window_end(lost, request) or request.tick + ANSWER_LIMIT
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
    end = _window_end(lost, request)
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
                telling=[result],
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
                telling=[result],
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


def _lacks_replicas(lost: LostCheck, request: LoggedRequest) -> bool:
    """Return whether too few replicas answered `request` correctly to pass the check `lost`."""
    right = sum(reply.ok != (request.key == INVALID_KEY) for reply in request.replies)
    return right < lost.replies_needed(request)


def different_rings(lost: LostCheck, request: LoggedRequest, name: str) -> Iterator[LossCause]:
    """Detect that replies are missing after live peers were removed, which makes rings differ."""
    if not _lacks_replicas(lost, request) or request.key == INVALID_KEY:
        return
    # Only the rings of these peers decide where the key is stored and where it is looked up.
    involved = {request.coordinator, *request.accepted, *lost.log.requests.creators(request.key)}
    involved |= {create.coordinator for create in lost.log.requests.for_key("create", request.key)}
    removals = lost.log.group.false_removals[: MAX_EVIDENCE**2]
    false = [
        record for record in removals if record.tick <= request.tick and record.peer in involved
    ]
    if false:
        first = false[0]
        if request.refused:
            defect = defects.KEY_MISSING
            did = "had the key for"
            _, other = _why_missing(lost, request)
        else:
            defect = defects.TOO_FEW_ANSWER
            did = "answered"
            other = list(_WHY_SILENT)
        yield LossCause(
            defect,
            f"Too few replicas {did} {name}. At "
            f"tick {first.tick} peer {first.peer} had removed peer {first.member}, which had not "
            f"failed{at_lines(false)}.",
            [
                "the membership protocol removes live peers, so the peers have different rings",
                *other,
            ],
            [*false[:MAX_EVIDENCE], *request.lines()],
        )


def stale_ring(lost: LostCheck, request: LoggedRequest, name: str) -> Iterator[LossCause]:
    """Detect that the coordinator seems to keep failed peers in its ring long after they failed."""
    log, coordinator = lost.log, request.coordinator
    repaired = log.steps["3.2"]
    if repaired is None or request.tick < repaired.tick or len(repaired.replies) >= log.copies:
        return
    if not _lacks_replicas(lost, request):
        return
    failures = [crash for crash in log.group.failed.values() if crash.tick < repaired.tick]
    sign = (
        _find_unremoved(lost, request, failures)
        or _find_added_again(lost, request)
        or _find_unreplaced(lost, request, failures, repaired)
    )
    if sign is None:
        return
    reasons = list(sign.reasons)
    holders = log.requests.creators(request.key) - request.accepted - request.refused
    if any(log.group.is_alive(peer, request.tick + 1) for peer in holders):
        reasons.append(wording.NETWORK_FULL)
    yield LossCause(
        defects.STALE_RING,
        f"Too few replicas answered {name}. Its coordinator, peer {coordinator}, {sign.had_done}.",
        reasons,
        [*request.lines(), *failures],
        telling=sign.telling,
    )


class _StaleRingSign(NamedTuple):
    """A sign in the log that a coordinator still has a failed peer in its ring.

    Attributes:
        had_done: A phrase that says what the coordinator had done before the request.
        telling: The lines that show the problem best.
    """

    had_done: str
    reasons: Sequence[str]
    telling: Sequence[Record]


def _find_unremoved(
    lost: LostCheck, request: LoggedRequest, failures: Sequence[FailedRecord]
) -> _StaleRingSign | None:
    removed = lost.log.group.removals.get(request.coordinator, {})
    kept = [
        crash
        for crash in failures
        if crash.peer not in removed or removed[crash.peer].tick > request.tick
    ]
    if not kept:
        return None
    had_done = (
        f"had not logged the removal of {peer_set(crash.peer for crash in kept)}, which "
        f"had failed by tick {max(crash.tick for crash in kept)}{at_lines(kept)}"
    )
    reasons = ["the membership protocol does not remove a failed peer within 50 ticks"]
    if not all(crash.peer in removed for crash in kept):
        reasons.append(
            OfCpp(f"the failed peer is removed without a call to logNodeRemove, and {_RING_KEEPS}")
        )
    return _StaleRingSign(had_done, reasons, [request.operation])


def _find_added_again(lost: LostCheck, request: LoggedRequest) -> _StaleRingSign | None:
    joins = _added_again(lost, request)
    if not joins:
        return None
    had_done = f"had added the failed peer {joins[0].member} again{at_lines(joins)}"
    reasons = ["the membership protocol brings removed peers back into the ring"]
    return _StaleRingSign(had_done, reasons, joins)


def _find_unreplaced(
    lost: LostCheck,
    request: LoggedRequest,
    failures: Sequence[FailedRecord],
    repaired: LoggedRequest,
) -> _StaleRingSign | None:
    """Check whether only the key's first replicas answered `repaired`, the request of step 3.2."""
    requests = lost.log.requests
    new_replicas = (repaired.accepted | repaired.refused) - requests.creators(repaired.key)
    if not failures or new_replicas:
        return None
    had_done = (
        f"had removed the failed {peer_set(crash.peer for crash in failures)}, but no new "
        "replica answered the request"
    )
    reasons: list[str] = [
        _RING_KEEPS,
        OfCpp("MP1Node logs a removal, but keeps the entry in memberList"),
    ]
    if not any(other.refused for other in requests.of(request.operation.kind)):
        reasons.append(
            "the new replicas do not have the key, and they log nothing when a key is missing"
        )
    return _StaleRingSign(had_done, reasons, [request.operation])


def _added_again(lost: LostCheck, request: LoggedRequest) -> list[JoinedRecord]:
    """Return the log lines in which the request's coordinator added a peer that had failed.

    Only peers that are still in its list at the time of `request` count.
    """
    last = {
        record.member: record
        for record in lost.log.records
        if isinstance(record, JoinedRecord | RemovedRecord)
        and record.peer == request.coordinator
        and record.tick <= request.tick
    }
    joins = [record for record in last.values() if isinstance(record, JoinedRecord)]
    return [join for join in joins if not lost.log.group.is_alive(join.member, join.tick)]


def unanswered(lost: LostCheck, request: LoggedRequest, name: str) -> Iterator[LossCause]:
    """Yield a diagnosis if no peer logged an answer to `request`, which it describes as `name`."""
    if request.replies or request.results:
        return
    reasons = ["the coordinator's ring is empty or has only failed peers", *_WHY_SILENT]
    if request.key == INVALID_KEY:
        reasons.insert(
            0,
            "the replicas and the coordinator do not log a failure for an unknown key; each of "
            "them must log one",
        )
    yield request_cause(
        request,
        defects.TOO_FEW_ANSWER,
        f"No replica logged an answer to {name}. The coordinator, peer {request.coordinator}, "
        "did not log an answer either.",
        reasons,
    )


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


def success_for_nothing(lost: LostCheck, request: LoggedRequest, name: str) -> Iterator[LossCause]:
    """Detect replicas that log success for a request whose key was never created."""
    created = lost.log.requests.for_key("create", request.key)
    if request.key == INVALID_KEY and request.accepted and not created:
        lines = [reply for reply in request.replies if reply.ok]
        yield request_cause(
            request,
            defects.FALSE_SUCCESS,
            f"{capitalize(peer_set(request.accepted))} logged success for {name}"
            f"{at_lines(lines)}, although that key was never created.",
            "a replica does not check whether the key exists, or ignores the result of that check",
            lines,
            sorted(request.accepted),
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
    if request.refused and _lacks_quorum(lost, request):
        wrong = [line for line in wrong if line.role == "server"]
    return wrong


def _explain_value(
    lost: LostCheck, request: LoggedRequest, wrong: ResultRecord
) -> tuple[str, list[str]]:
    """Explain why the log line `wrong` has another value than the one that was written.

    Returns a sentence to append to the diagnosis (or ""), and the possible reasons.
    """
    written, value = request.operation.value or "", wrong.value or ""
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
    end = _window_end(lost, request)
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
    end = _window_end(lost, request) or lost.log.conditions.ticks
    earlier = lost.log.requests.for_key(request.operation.kind, request.key)
    late = [
        (other, result)
        for other in earlier
        for result in other.results
        if other.tick < request.tick <= result.tick < end and lost.is_counted(request, result)
    ]
    if late and not _lacks_replicas(lost, request):
        other, result = late[0]
        again = len(other.results) > 1
        yield LossCause(
            defects.REPEATED_RESULTS if again else defects.LATE_RESULTS,
            f"A result for the earlier request from tick {other.tick} was logged at tick "
            f"{result.tick}{at_lines([result])}, so the grader counts it as a result of {name}.",
            _WHY_REPEATED["coordinator"] if again else _WHY_LATE,
            [result, *request.lines()],
        )


def _window_end(lost: LostCheck, request: LoggedRequest) -> int | None:
    for step, following in _NEXT_STEP.items():
        if request is lost.log.steps[step]:
            after = lost.log.steps[following]
            return None if after is None else after.tick
    return None


def honest_fails(lost: LostCheck, request: LoggedRequest, name: str) -> Iterator[LossCause]:
    """Detect that a key's last live replica lacks the key, after the test crashed two of three.

    That replica logs a failure, but the official grader allows only the coordinator to log one.
    """
    fails = [result for result in (*request.replies, *request.results) if not result.ok]
    if lost.is_official and lost.must_fail(request) and request.refused and len(fails) > 1:
        more, reasons = _why_missing(lost, request)
        yield request_cause(
            request,
            defects.KEY_MISSING,
            f"{capitalize(peer_set(request.refused))} logged a failure for {name} as a "
            f"replica{at_lines(fails)}. The grader expects exactly one failure line, from the "
            "coordinator. So the last live replica must have the key and must not log a "
            f"failure.{more}",
            reasons,
            fails,
            sorted(request.refused),
        )


def early_repair(lost: LostCheck, request: LoggedRequest, name: str) -> Iterator[LossCause]:
    """Detect that three replicas log success for a key just after one of its three has crashed.

    The official grader expects two. Perhaps rings differ, or the replica was replaced too early.
    """
    if lost.is_official and lost.part == "2" and len(request.accepted) >= 3:
        yield request_cause(
            request,
            defects.DIFFERENT_RINGS,
            f"{capitalize(peer_set(request.accepted))} answered {name}. The grader expects "
            "two, because the driver has just crashed one of the three peers that "
            f"{lost.names.replicas} returned.",
            ring_defects(lost.log)
            or [
                *_why_other_peers(lost),
                (
                    "another replica replaces the failed peer immediately, without waiting for a "
                    "timeout"
                ),
            ],
            request.replies,
            sorted(request.accepted),
        )


def lacking_replicas(lost: LostCheck, request: LoggedRequest, name: str) -> Iterator[LossCause]:
    """Detect that the request went to replicas which do not have its key."""
    if request.refused and request.key != INVALID_KEY and _lacks_replicas(lost, request):
        lines = [reply for reply in request.replies if not reply.ok]
        were = verb(
            len(request.refused),
            "got the request as a replica, but does",
            "got the request as replicas, but do",
        )
        more, reasons = _why_missing(lost, request)
        if request.successes and _lacks_quorum(lost, request):
            more += (
                f" Even so, the coordinator logged success{at_lines(request.successes)}. Perhaps "
                "negative replies are sent or counted as successes. If not, the coordinator uses "
                "the wrong quorum size or counts the replies incorrectly."
            )
        yield request_cause(
            request,
            defects.KEY_MISSING,
            f"{capitalize(peer_set(request.refused))} {were} not have the key for "
            f"{name}{at_lines(lines)}.{more}",
            reasons,
            lines,
            sorted(request.refused),
        )


def _why_missing(lost: LostCheck, request: LoggedRequest) -> tuple[str, list[str]]:
    """Explain why some replicas do not have the key of `request`.

    Returns a sentence to append to the diagnosis (or ""), and the possible reasons.
    """
    log = lost.log
    creators = log.requests.creators(request.key)
    if request.operation.kind == "create":
        return "", [f"{lost.names.keep} reports a failure", "the create request arrives twice"]
    if not creators:
        return " No peer had logged that it stored the key.", [
            "creating this key failed; fix the create operation first"
        ]
    former_holders = creators & request.refused
    if former_holders and len(creators) > 1:
        return (f" {capitalize(peer_set(former_holders))} had stored the key earlier."), [
            "stabilisation erases a key and does not put it back",
            "an earlier request, or a duplicate of this request, erased the key",
            "a replica refuses a key that it has, for example because the key is stored with a "
            "different replica type",
        ]
    # `ring_defects` reads all creates, so call it only for the few test steps.
    is_step = request in log.steps.values()
    rings = ring_defects(log) if is_step else []
    if (log.group.first_failure or request.tick) >= request.tick:
        stored = f" The key was stored at {peer_set(creators)}."
        return stored, rings or [wording.RINGS_DIFFER, wording.wrong_targets_reason(lost.names)]
    return "", [
        f"{lost.names.stabilise} does not run when the ring changes",
        f"{lost.names.stabilise} does not send the key to every new replica",
        "the new replica does not keep the copy",
        *rings,
    ]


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
    if not fails or _lacks_quorum(lost, request):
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


def other_replicas(lost: LostCheck, request: LoggedRequest, name: str) -> Iterator[LossCause]:
    """Detect that the wrong peers, or too many peers, log success as replicas of the key.

    A peer is wrong if it did not log the creation of the key.
    """
    creators = lost.log.requests.creators(request.key)
    others = request.accepted - creators
    most = lost.log.copies
    if lost.part == "replicas" and creators and others and request.operation.kind != "create":
        yield request_cause(
            request,
            defects.DIFFERENT_RINGS,
            f"{capitalize(peer_set(others))} answered {name}, but {peer_set(creators)} had stored "
            "the key.",
            [wording.RINGS_DIFFER, "the ring has changed since the key was created"],
            request.replies,
            sorted(others),
        )
    elif len(request.accepted) > most:
        yield request_cause(
            request,
            defects.TOO_MANY_ANSWER,
            f"{len(request.accepted)} different replicas ({peer_set(request.accepted)}) answered "
            f"{name}, but a key has only {most} replicas.",
            [
                f"the request goes to more peers than {lost.names.replicas} returns",
                "stabilisation logs its copies",
            ],
            request.replies[most:],
            sorted(request.accepted),
        )


def silent_coordinator(lost: LostCheck, request: LoggedRequest, name: str) -> Iterator[LossCause]:
    """Detect that replicas answered the request, but its coordinator logs no result."""
    log, coordinator = lost.log, request.coordinator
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
    if _lacks_quorum(lost, request):
        if lost.is_official and request.key != INVALID_KEY and _lacks_replicas(lost, request):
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


def missing_replicas(lost: LostCheck, request: LoggedRequest, name: str) -> Iterator[LossCause]:
    """Detect that too few replicas log success for a key that exists."""
    group = lost.log.group
    wanted = lost.log.copies
    if request.key == INVALID_KEY or not _lacks_replicas(lost, request) or has_one_address(request):
        return
    creators = lost.log.requests.creators(request.key)
    holders = {peer for peer in creators if group.is_alive(peer, request.tick + 1)}
    silent = holders - request.accepted - request.refused
    if silent:
        yield request_cause(
            request,
            defects.TOO_FEW_ANSWER,
            f"{capitalize(peer_set(silent))} never logged an answer to {name}, although "
            f"{verb(len(silent), 'this peer is', 'these peers are')} alive and had stored the "
            f"key. Success was logged by {peer_set(request.accepted)}.",
            _WHY_SILENT,
            (),
            sorted(silent),
        )
    else:
        only = f"only {peer_set(request.accepted)}" if request.accepted else "none"
        yield request_cause(
            request,
            defects.TOO_FEW_ANSWER,
            f"{capitalize(name)} should reach {wanted} replicas, but {only} logged success.",
            [
                "the ring contains failed peers, or addresses that do not belong to any peer",
                *_WHY_SILENT,
            ],
        )


def few_refusals(lost: LostCheck, request: LoggedRequest, name: str) -> Iterator[LossCause]:
    """Yield a diagnosis if `request` is for a nonexistent key, but too few replicas log failure.

    `lost` is the grading check that lost points, and `name` describes the request in the text.
    """
    if request.key == INVALID_KEY and not request.accepted and _lacks_replicas(lost, request):
        replicas = f"Only {peer_set(request.refused)}" if request.refused else "No replica"
        yield request_cause(
            request,
            defects.TOO_FEW_ANSWER,
            f"{replicas} logged a failure for {name}.",
            [
                "a replica that does not have the key logs nothing",
                "the other replicas have failed, or the request is not sent to them",
            ],
        )
