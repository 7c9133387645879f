"""Detectors for store defects that affect the whole log, rather than single requests.

Those defined here examine what is logged: the kind, key, role and transaction number of the lines.
Those that examine which peers get a request are in `store_targets`.
"""

from collections.abc import Iterator, Sequence

import msgspec

from ringscope.checking.course.report import MAX_EVIDENCE
from ringscope.grading.advice import defects, wording
from ringscope.grading.advice.lost_check import (
    LossCause,
    LostCheck,
    request_cause,
    tested_requests,
    undisturbed_requests,
)
from ringscope.grading.advice.wording import OfCpp
from ringscope.grading.dbg_log.course_log import (
    ANSWER_DUE,
    ANSWER_LIMIT,
    CourseLog,
    LoggedRequest,
    LoggedRequests,
)
from ringscope.grading.dbg_log.records import (
    JoinedRecord,
    OperationRecord,
    RemovedRecord,
    ResultRecord,
    at_lines,
    quote_line,
)
from ringscope.simulation.scenario.course_driver import INVALID_KEY
from ringscope.support.phrasing import peer_set

_RING_EMPTY = OfCpp("updateRing does not fill the ring (the template's version does not fill it)")
_NO_MEMBERSHIP = (
    OfCpp("MP1Node.cpp is not a working membership protocol, so there are no members"),
    wording.CHANGED_DRIVER,
)


def no_answers(lost: LostCheck) -> Iterator[LossCause]:
    """Detect that no replica answers any operation, and that no operation succeeds."""
    log = lost.log
    requests = log.requests.all
    if not requests or log.stopped_before(requests[0].tick + 2):
        return
    if any(result.ok or result.role == "server" for result in log.records.of(ResultRecord)):
        return
    finding = "No replica logged an answer to any operation."
    reasons = [
        _RING_EMPTY,
        f"{lost.names.client('create')} sends nothing, or sends a message that cannot be read",
        f"{lost.names.serve} does not handle and log the request",
    ]
    if not _has_members(log, requests[0].tick):
        finding = (
            "No peer had logged another peer's join before the operations started, and no replica "
            "logged an answer."
        )
        reasons[:0] = _NO_MEMBERSHIP
    yield request_cause(requests[0], defects.NO_ANSWERS, finding, reasons)


def _has_members(log: CourseLog, tick: int) -> bool:
    return any(
        join.peer != join.member and join.tick <= tick for join in log.records.of(JoinedRecord)
    )


def why_no_ring(log: CourseLog, tick: int) -> list[str]:
    """Return the possible reasons why a peer's ring had fewer than three members at `tick`."""
    reasons = [_RING_EMPTY]
    if any(request.accepted for request in log.requests.all):
        reasons = [OfCpp("updateRing empties the ring")]
    if not _has_members(log, tick):
        return [*_NO_MEMBERSHIP, *reasons]
    if any(removal.tick <= tick for removal in log.group.false_removals):
        return ["the membership protocol removes live peers", *reasons]
    if any(len(log.group.joins.get(peer, ())) < log.copies for peer in log.group.members):
        return ["members are not added to the member lists", *reasons]
    return [*reasons, OfCpp("MP1Node does not keep its members in memberNode->memberList")]


def other_kind(lost: LostCheck) -> Iterator[LossCause]:
    """Detect results logged as the wrong kind of operation, such as a read as an update."""
    log = lost.log
    wrong = _logged_as_other_kind(lost)
    if wrong:
        outcome = "Success" if wrong[0].ok else "Fail"
        yield LossCause(
            defects.WRONG_KIND,
            f"The {log.test} operation is logged as {quote_line(wrong[0].line)}{at_lines(wrong)}.",
            [
                OfCpp(
                    f"log{wrong[0].kind.title()}{outcome} is called instead of "
                    f"log{log.test.title()}{outcome}"
                ),
                "the message or the transaction has the wrong type",
            ],
            wrong,
        )


def _logged_as_other_kind(lost: LostCheck) -> list[ResultRecord]:
    """Return the lines that stand where a line of the tested kind is missing.

    A line counts only if no line of the tested kind has the same role and outcome.
    """
    missing_by_key = set()
    # A coordinator that copies the kind from a reply also copies the reply's empty key. So its
    # lines are also matched by transaction number.
    missing_by_transaction = set()
    for request, _ in lost.requests:
        if not request.replies:
            missing_by_key.add((request.key, "server", request.tick + 1))
        if not request.results:
            missing_by_key.add((request.key, "coordinator", request.tick + 2))
        if request.replies and not request.results:
            reply = request.replies[0]
            missing_by_transaction.add((request.coordinator, reply.tick + 1, reply.transaction))
    lines = lost.log.records.of(ResultRecord)
    used = {(line.role, line.ok) for line in lines if line.kind == lost.log.test}
    suspects = [line for line in lines if (line.role, line.ok) not in used]
    return [
        line
        for line in suspects
        if (line.key, line.role, line.tick) in missing_by_key
        or (line.peer, line.tick, line.transaction) in missing_by_transaction
    ]


def keyless_fail(lost: LostCheck) -> Iterator[LossCause]:
    """Detect a read that succeeds on the replicas, but is logged as failed and with a wrong key.

    Both mistakes must be in the coordinator's line. The diagnosis names just the wrong outcome.
    """
    fails = {
        (result.peer, result.tick, result.transaction): result
        for result in lost.log.requests.unmatched
        if (result.kind, result.role, result.ok) == ("read", "coordinator", False)
    }
    for request, name in lost.requests:
        has_quorum = len(request.accepted) >= lost.log.conditions.quorum("read")
        if not has_quorum or request.refused or request.results:
            continue
        expected = request.coordinator, request.tick + 2, request.replies[0].transaction
        if fail := fails.get(expected):
            yield LossCause(
                defects.QUORUM_IGNORED,
                f"The coordinator logged a failure for {name}{at_lines([fail])}, although "
                f"{peer_set(request.accepted)} logged success.",
                OfCpp(
                    "the replicas' replies are sent or counted as negative replies; a READREPLY "
                    "contains only a value, without the success flag or the key"
                ),
                [*request.replies, fail],
                key_lines=[fail],
            )
            return


def other_key(lost: LostCheck) -> Iterator[LossCause]:
    """Detect results that are logged with a key that no client used."""
    log = lost.log
    keys = {request.key for request in log.requests.all}
    unknown = [
        result
        for result in log.requests.unmatched
        if result.kind == log.test and result.key not in keys
    ]
    # Such a line can have cost points only if it replaces a line that one of these requests lacks.
    lacking = [
        request for request, _ in lost.requests if not request.replies or not request.results
    ]
    wrong = [
        result
        for result in unknown
        if any(_is_missing_line(lost, result, request) for request in lacking[:MAX_EVIDENCE])
    ]
    if wrong:
        yield LossCause(
            defects.WRONG_KEY,
            f"The key in {quote_line(wrong[0].line)}{at_lines(wrong)} does not belong to any "
            "operation.",
            _why_other_key(wrong[0], [request.key for request in lacking[:MAX_EVIDENCE]]),
            wrong,
        )


def _why_other_key(result: ResultRecord, keys: Sequence[str]) -> list[str]:
    """Return the possible reasons why `result` has a wrong key. The right one is among `keys`."""
    if any(key in result.key for key in keys):
        return ["something is added to the key before it is logged"]
    garbled = [
        OfCpp("the arguments of the logger or of Message are in the wrong order"),
        "the sender writes the message in one format, but the receiver parses it in another format",
        wording.RAW_MESSAGE,
    ]
    if result.role == "server":
        return garbled
    not_kept = (
        "a reply does not contain the key, so the coordinator must store the key with the "
        "transaction"
    )
    if result.value not in keys:
        return [not_kept, "the transaction is not found, or is erased before its result is logged"]
    if result.key:
        return garbled
    return [f"{not_kept}; also, replicas send the key instead of the value", *garbled]


def _is_missing_line(lost: LostCheck, result: ResultRecord, request: LoggedRequest) -> bool:
    """Return whether the log line `result` could be the missing answer to `request`.

    Its key is not compared, because the caller suspects that the wrong key was logged.
    """
    if not 0 <= result.tick - request.tick <= ANSWER_LIMIT:
        return False
    # The official grader matches substrings, so it does count this line.
    if lost.is_official and request.key in result.key:
        return False
    if result.role == "server":  # A replica's outcome depends on the key, so ignore it.
        return not request.replies
    is_missing = not request.results and result.peer == request.coordinator
    return is_missing and lost.wants_outcome(request, result)


def logged_copies(log: CourseLog, finding: str, lines: Sequence[ResultRecord]) -> LossCause:
    """Create the diagnosis for log `lines` that look like results but belong to no client request.

    Usually, the program has logged the copying of keys to new replicas as client operations.
    `finding` describes the lines to the student.
    """
    reasons = [
        (
            "stabilisation sends ordinary requests, and the replicas log them like client "
            "requests; requests from stabilisation must not be logged that way"
        )
    ]
    removals = [
        removal for removal in log.records.of(RemovedRecord) if removal.tick <= lines[0].tick
    ]
    if not removals or lines[0].tick - removals[-1].tick > ANSWER_DUE:
        reasons.append("the coordinator sends or logs a finished request again")
    elif (removed := removals[-1]) in log.group.false_removals:
        finding += (
            f" Just before this, peer {removed.peer} had removed the live peer "
            f"{removed.member}{at_lines([removed])}. That is a bug in the membership protocol, "
            f"and it changed the ring of peer {removed.peer}."
        )
    return LossCause(defects.COPIES_LOGGED, finding, reasons, lines)


def _in_wrong_role(log: CourseLog) -> list[ResultRecord]:
    """Return the result lines that are logged as "server" instead of "coordinator", or vice versa.

    The true role is inferred from a line's address and tick, since a coordinator logs its result
    after the replicas have logged theirs.
    """
    wrong = []
    for kind in dict.fromkeys(request.operation.kind for request in log.requests.all):
        requests = log.requests.of(kind)
        has_replies = any(request.replies for request in requests)
        has_results = any(request.results for request in requests)
        if has_replies and has_results:
            wrong += _own_replies_as_results(requests)
            continue
        for request in requests:
            if request.replies:
                wrong += _results_as_replies(request)
            elif request.results:
                wrong += _replies_as_results(request)
    return wrong


def _own_replies_as_results(requests: Sequence[LoggedRequest]) -> list[ResultRecord]:
    """Return the replies of coordinators that are replicas, and log both lines as coordinator."""
    affected = [
        request
        for request in requests
        if request.results and _is_own_reply(request, request.results[0])
    ]
    if not any(len(request.results) > 1 for request in affected):
        return []
    return [request.results[0] for request in affected]


def _results_as_replies(request: LoggedRequest) -> list[ResultRecord]:
    """Return the coordinator's lines of a request whose lines are all marked "server"."""
    lines = request.replies
    return [
        line for line in lines if line.peer == request.coordinator and line.tick > lines[0].tick
    ]


def _replies_as_results(request: LoggedRequest) -> list[ResultRecord]:
    """Return the replicas' lines of a request whose lines are all marked "coordinator"."""
    lines = request.results
    if all(line.peer == request.coordinator for line in lines):
        return []
    first = [line for line in lines if line.tick == lines[0].tick]
    later = [line for line in lines[len(first) :] if line.peer != request.coordinator]
    return first + later


def _is_own_reply(request: LoggedRequest, result: ResultRecord) -> bool:
    """Return whether the log line `result` is marked "coordinator" but is really a replica's.

    A coordinator can be a replica too, and should then log one line in each role. We assume this
    mistake if its replica line is missing, and `result` is no later than the other replicas' lines.
    """
    others = [reply.tick for reply in request.replies] or [request.tick + 1]
    is_missing = request.coordinator not in request.answered
    return is_missing and result.peer == request.coordinator and result.tick <= min(others)


def with_right_roles(log: CourseLog) -> CourseLog:
    """Return `log` with the role ("server" or "coordinator") of mislabelled result lines corrected.

    The official grader ignores roles, so a wrong role must not distort the diagnosis of its checks.
    """
    wrong = set(_in_wrong_role(log))
    if not wrong:
        return log
    other = {"server": "coordinator", "coordinator": "server"}
    results = [
        msgspec.structs.replace(result, role=other[result.role]) if result in wrong else result
        for result in log.records.of(ResultRecord)
    ]
    meant = CourseLog(log.test, log.lines, log.conditions, len(log.printed))
    meant.records = log.records
    meant.requests = LoggedRequests(log.records.of(OperationRecord), results)
    return meant


def wrong_role(lost: LostCheck) -> Iterator[LossCause]:
    """Detect log lines that confuse the roles "coordinator" and "server" (which means replica).

    The official grader ignores roles, so nothing is reported for its checks.
    """
    if not lost.is_official and (wrong := _in_wrong_role(lost.log)):
        first = wrong[0]
        who, flag = ("Coordinators", "true") if first.role == "server" else ("Replicas", "false")
        yield LossCause(
            defects.WRONG_ROLE,
            f"{who} log their results with the wrong role, '{first.role}'. For example, peer "
            f"{first.peer} does this at tick {first.tick}{at_lines(wrong)}.",
            OfCpp(f"{who.lower()} must pass {flag} for isCoordinator"),
            wrong,
        )


def silent_replicas(lost: LostCheck) -> Iterator[LossCause]:
    """Detect that replicas never log success for the operation under test, such as a read."""
    requests = tested_requests(lost.log)
    test = lost.log.test
    valid = [request for request in requests if request.key != INVALID_KEY]
    if not requests or any(request.accepted for request in requests):
        return
    succeeded = [request for request in valid if request.successes and not request.replies]
    if succeeded and not any(lost.replies_needed(request) for request, _ in lost.requests):
        return
    defect = defects.not_logged(test)
    name = test.title()
    if not any(request.replies for request in requests):
        reasons = [
            f"{lost.names.client(test)} does not send the request",
            f"{lost.names.serve} does not handle and log the request",
        ]
        if succeeded:
            reasons = [
                OfCpp(
                    "only the coordinator logs the result, but every replica must also call "
                    f"log{name}Success or log{name}Fail"
                ),
                "the coordinator logs success without asking the replicas",
            ]
        yield request_cause(
            requests[0], defect, f"No replica ever logged any {test} operation.", reasons
        )
    elif succeeded and any(request in valid for request, _ in lost.requests):
        finding = f"Replicas log only the {test} operations that fail."
        reason = (
            f"the replicas do not call log{name}Success; every replica must call it, not only the "
            "coordinator"
        )
        if not lost.names.is_cpp:
            reason = (
                f"the replicas do not apply the {test} to self.store; Ringscope logs a success "
                "only if they do"
            )
        yield request_cause(succeeded[0], defect, finding, reason)


def mixed_up_keys(lost: LostCheck) -> Iterator[LossCause]:
    """Detect a reply that has the transaction number of one request but the key of another."""
    log = lost.log
    requests = undisturbed_requests(log)
    affected = {request for request, _ in lost.requests}
    short = {
        (request.tick, request.replies[0].transaction): request
        for request in requests
        if 0 < len(request.replies) < log.copies
        and len(request.transactions) == 1
        and request in affected
    }
    for request in requests:
        if len(request.replies) <= log.copies or len(request.transactions) == 1:
            continue
        for reply in request.replies:
            if other := short.get((request.tick, reply.transaction)):
                yield LossCause(
                    defects.WRONG_KEY,
                    f"TransID {reply.transaction} belongs to the {log.test} of {other.key}, but "
                    f"peer {reply.peer} logged it with the key {request.key}{at_lines([reply])}.",
                    [wording.RAW_MESSAGE, "messages share a buffer or a variable for the key"],
                    [reply, *other.lines()],
                )
                return


def shared_transactions(lost: LostCheck) -> Iterator[LossCause]:
    """Detect concurrent requests that share a transaction number and do not all get a result."""
    first: dict[tuple[int, int, int | None], LoggedRequest] = {}
    unanswered = {request for request, _ in lost.requests if not request.results}
    requests = tested_requests(lost.log)
    if not any(request.results for request in requests):
        return
    for request in requests:
        if not request.replies or request.replies[0].transaction is None:
            continue
        reply = request.replies[0]
        other = first.setdefault((request.coordinator, request.tick, reply.transaction), request)
        if other is not request and {request, other} & unanswered:
            lines = [other.replies[0], reply]
            yield LossCause(
                defects.SHARED_NUMBER,
                f"Peer {request.coordinator} used transID {reply.transaction} for both "
                f"{other.key} and {request.key}{at_lines(lines)}, and at least one of these "
                "operations got no result.",
                [
                    "each operation needs its own transaction number",
                    "replicas do not use the request's transaction number in their log lines and "
                    "replies",
                ],
                lines,
            )
            return
