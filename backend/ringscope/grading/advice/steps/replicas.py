"""Check an operation's steps at its replicas: handling, storing, logging and replying."""

from collections.abc import Sequence
from typing import NamedTuple

from ringscope.checking.course.official_mp2 import STORE_TESTS
from ringscope.grading.advice import defects
from ringscope.grading.advice.live_run import Sent
from ringscope.grading.advice.lost_check import LossCause, peer_cause
from ringscope.grading.advice.steps.journey import OperationTrace
from ringscope.grading.advice.steps.messages import find_refusal_in
from ringscope.grading.advice.steps.repair import find_repair_defect
from ringscope.grading.dbg_log.records import ResultRecord, quote_line
from ringscope.support.phrasing import peer_set


class _WrongLine(NamedTuple):
    """A line that a replica should not have logged. `comment` is a phrase on what is wrong."""

    line: ResultRecord
    defect: defects.Defect
    comment: str


def find_queue_defect(trace: OperationTrace) -> LossCause | None:
    """Diagnose a replica that leaves the operation's request in its queue, or return None.

    Only a replica that does handle other messages is reported.
    """
    run = trace.live
    for request in trace.reached:
        if request.turn is not None:
            continue
        if any(message.turn for message in run.store_messages if message.target == request.target):
            finding = f"{_gets(trace, request)}, but leaves the request in its queue in that tick."
            return _cause_at(request, defects.LATE_REPLIES, finding, run.function("serve").location)
    return None


def find_store_defect(trace: OperationTrace) -> LossCause | None:
    """Diagnose a replica that ignores the operation, lacks the key or stores a wrong value.

    Returns None if no such replica is found.
    """
    run = trace.live
    for request in trace.reached:
        lines = trace.lines_of(request.target)
        is_created = trace.kind == "create" and _has_key_afterwards(trace, request)
        if not (lines or trace.replies or is_created):
            if not run.has_introducer:
                return None  # A Python node's log has no line for a replica that has not answered.
            finding = f"{_gets(trace, request)}, but does not log or send any result."
            location = run.handler("serve", request).location
            return _cause_at(request, defects.not_handled(trace.kind), finding, location)
        if spoilt := _find_wrong_copy(trace, request):
            return spoilt
        if any(line.ok for line in lines) or not trace.should_succeed:
            continue
        if trace.kind == "create":
            if not is_created and not run.has_introducer:
                finding = (
                    f"{_gets(trace, request)}, but its self.store does not have that key "
                    "afterwards. The course's tests see only the keys in self.store, under the "
                    "names that the clients use."
                )
                location = run.handler("keep", request).location
                return _cause_at(request, defects.NOT_KEPT, finding, location)
        elif trace.value_at(request.target, trace.tick) is None and (lines or run.copies):
            return _diagnose_missing_key(trace, request)
    return None


def _has_key_afterwards(trace: OperationTrace, request: Sent) -> bool:
    return trace.value_at(request.target, trace.tick + 1) is not None


def _find_wrong_copy(trace: OperationTrace, request: Sent) -> LossCause | None:
    """Diagnose a wrong stored value at the replica that gets `request`, or return None."""
    run = trace.live
    peer = request.target
    value = trace.creation.operation.value if trace.creation else None
    held = trace.value_at(peer, trace.tick)
    if not value or held is None or value in held:
        return None
    # An update may rightly have replaced the value. An empty value is always wrong, because the
    # course's hash table treats it as a missing key.
    if trace.kind != "read" and held:
        return None
    tick = max(copy.tick for copy in trace.changes_at(peer) if copy.tick <= trace.tick)
    finding = (
        f"{_gets(trace, request)}. At tick {tick} it stored {held!r} for that key, but the "
        f"correct value is {value!r}."
    )
    is_repair = tick > (run.log.group.first_failure or trace.tick)
    task = "stabilise" if is_repair else "keep"
    if given := _find_message_with_key(trace, peer, tick):
        has_value = value.encode() in given.payload
        finding += (
            f" In that tick the replica got {given.name} {'with' if has_value else 'without'} the "
            f"correct value{_sent_in(run.sender(given))}."
        )
        if given.kind == "READ":
            task = "serve"
        elif has_value:
            task = "keep"
    defect = defects.COPY_SPOILT if is_repair else defects.WRONG_COPY
    return peer_cause(defect, finding, peer, tick, run.function(task).location)


def _find_message_with_key(trace: OperationTrace, peer: int, arrival: int) -> Sent | None:
    for message in trace.live.store_messages:
        is_received = (message.target, message.arrival) == (peer, arrival)
        if is_received and trace.key.encode() in message.payload:
            return message
    return None


def _diagnose_missing_key(trace: OperationTrace, request: Sent) -> LossCause | None:
    run = trace.live
    peer = request.target
    if run.copies:
        lacks = f"{_gets(trace, request)}, but its {run.names.store} does not have that key."
    else:  # The student may keep the keys outside the hash table.
        lacks = f"{_gets(trace, request)}, and logs a failure."
    if trace.creation and not trace.changes_at(peer):
        for create_request in trace.creation.requests:
            if create_request.target == peer:
                return _diagnose_unkept_create(trace.creation, create_request, lacks)
    return find_repair_defect(trace, peer, lacks)


def _diagnose_unkept_create(creation: OperationTrace, request: Sent, lacks: str) -> LossCause:
    """Diagnose a replica that got the create `request`, but has never had the key.

    `lacks` is a sentence that reports the missing key. The diagnosis begins with it.
    """
    run = creation.live
    peer = request.target
    finding = f"{lacks} Peer {peer} got the create request at tick {request.tick + 1}"
    # The table is read only between calls, so a key may have been stored and deleted again.
    if run.copies:
        finding += ", but did not keep the key."
    else:
        finding += f". No peer has a key in its {run.names.store} at the end of any tick."
    known = {operation.key for operation in run.operations}
    instead = (copy for copy in run.copies if (copy.peer, copy.tick) == (peer, request.arrival))
    if strange := next((copy for copy in instead if copy.key not in known), None):
        finding += f" In that tick it stored the key {strange.key!r}."
    is_deleted = any(line.kind == "delete" for line in creation.lines_of(peer))
    if is_deleted:
        finding += " While it handled the create request, it also logged a delete."
    handler = run.handler("serve" if is_deleted else "keep", request)
    return _cause_at(request, defects.NOT_KEPT, finding, handler.location)


def find_log_defect(trace: OperationTrace) -> LossCause | None:
    """Diagnose a C++ replica that does not log exactly one correct line for the operation.

    Returns None if no such replica is found.
    """
    run = trace.live
    if not run.has_introducer:
        return None
    for request in trace.reached:
        lines = trace.lines_of(request.target)
        if not lines:
            return _diagnose_missing_line(trace, request)
        if wrong := _find_wrong_line(trace, request.target, lines):
            line, defect, comment = wrong
            finding = f"{_gets(trace, request)}, and logs {quote_line(line.line)}, {comment}."
            # A line that truly reports a wrong table does not show which code changed the table.
            location = "" if defect.step == "stored" else run.logger(line)
            return LossCause(
                defect, finding, evidence=[line], peers=[request.target], location=location
            )
    return None


def _diagnose_missing_line(trace: OperationTrace, request: Sent) -> LossCause:
    run = trace.live
    logger = f"log{trace.kind.title()}{'Success' if trace.should_succeed else 'Fail'}"
    defect = defects.not_logged(trace.kind) if trace.should_succeed else defects.NO_REFUSAL
    has_call = run.lines_with(rf"[.>]\s*{logger}\b")
    reasons = [] if has_call else [f"your code never calls {logger}"]
    finding = f"{_gets(trace, request)}, but logs no result. It should call {logger}."
    return _cause_at(request, defect, finding, run.function("serve").location, reasons)


def _find_wrong_line(
    trace: OperationTrace, replica: int, lines: list[ResultRecord]
) -> _WrongLine | None:
    """Return the first wrong line among the `lines` that `replica` logs for the operation."""
    first = lines[0]
    if wrong := find_wrong_field(trace, first):
        return _WrongLine(first, *wrong)
    if first.ok != trace.should_succeed:
        return _explain_wrong_outcome(trace, replica, first)
    if len(lines) > 1:
        return _find_repetition(trace, first, lines[1])
    return None


def _explain_wrong_outcome(trace: OperationTrace, replica: int, line: ResultRecord) -> _WrongLine:
    run = trace.live
    # A create is compared with what the replica has afterwards, others with what it had before.
    held = trace.value_at(replica, trace.tick + 1 if trace.kind == "create" else trace.tick)
    comment = f"although it has the value {held!r}" if held else "and it does not have the key"
    if line.ok:
        if made := trace.value_at(replica, trace.tick + 1):
            comment = f"and stores {made!r} for that key, although the key did not exist"
            return _WrongLine(line, defects.WRONG_COPY, comment)
        return _WrongLine(line, defects.FALSE_SUCCESS, comment)
    if not run.copies:  # The keys may be outside the hash table.
        comment = f"and its {run.names.store} does not have the key"
    return _WrongLine(line, defects.NOT_KEPT if held is None else defects.FALSE_FAIL, comment)


def _find_repetition(
    trace: OperationTrace, first: ResultRecord, second: ResultRecord
) -> _WrongLine | None:
    comment = "which is its second line for this operation"
    turn = trace.live.turn_of(second)
    message = turn.handled if turn else None
    if message and not message.transaction:
        comment += (
            f". It logs this line while it handles {message.name}"
            f"{_sent_in(trace.live.sender(message))}. That message does not belong to any client "
            "operation"
        )
        return _WrongLine(second, defects.COPIES_LOGGED, comment)
    if second.transaction != first.transaction:
        return None  # The line may belong to an earlier operation.
    return _WrongLine(second, defects.REPEATED_REPLIES, comment)


def find_wrong_field(
    trace: OperationTrace, line: ResultRecord
) -> tuple[defects.Defect, str] | None:
    """Check that the logged `line` has the operation's kind, key and value.

    Returns None if it does. Otherwise returns the defect and a phrase that says what was expected.
    """
    value = trace.operation.value
    if line.kind != trace.kind:
        return defects.WRONG_KIND, f"but it should log a result for the {trace.kind} operation"
    if line.key != trace.key:
        return defects.WRONG_KEY, f"but the correct key is {trace.key}"
    if line.ok and trace.kind in ("read", "update") and value and value not in (line.value or ""):
        return defects.WRONG_VALUE, f"but the correct value is {value!r}"
    return None


def find_reply_type_defect(trace: OperationTrace) -> LossCause | None:
    """Diagnose a replica whose only answer has the type of a request, or return None.

    A student's own message format may mark replies in another field. So the answer must have the
    course's format, or the coordinator must answer it like a request.
    """
    run = trace.live
    for request in trace.reached:
        sent = request.turn.sent if request.turn else []
        if len(sent) != 1 or sent[0].target != trace.coordinator:
            continue
        reply = sent[0]
        is_answered = reply.turn and any(again.kind == reply.kind for again in reply.turn.sent)
        if reply.kind.lower() in STORE_TESTS and (run.fields_of(reply) or is_answered):
            finding = (
                f"{_gets(trace, request)}, and answers with a message of type {reply.kind}. That "
                f"is the type of a request. Use {'READREPLY' if trace.kind == 'read' else 'REPLY'}."
            )
            faulty = run.builder(reply, of_type=True) or run.builder(reply, of_type=False)
            return _cause_at(
                request, defects.WRONG_REPLY, finding, run.sender(reply), faulty=faulty
            )
    return None


def find_reply_defect(trace: OperationTrace) -> LossCause | None:
    """Diagnose a replica whose reply is missing, wrong, or not sent to the coordinator.

    Returns None if no such replica is found.
    """
    for request in trace.reached:
        if request.target == trace.coordinator:
            continue
        if replies := [reply for reply in trace.replies if reply.source == request.target]:
            cause = _find_wrong_reply(trace, request, replies)
        else:
            cause = _diagnose_missing_reply(trace, request)
        if cause:
            return cause
    return None


def _diagnose_missing_reply(trace: OperationTrace, request: Sent) -> LossCause | None:
    run = trace.live
    for message in run.store_messages:
        is_in_time = (message.source, message.tick) == (request.target, trace.tick + 1)
        if is_in_time and not message.transaction:
            return None  # The replica may answer only after emptying its inbox.
    if request.turn and (refused := find_refusal_in(run, request.turn)):
        return refused
    finding = f"{_gets(trace, request)}, but sends no reply."
    location = run.handler("serve", request).location
    return _cause_at(request, defects.NO_REPLIES, finding, location)


def _find_wrong_reply(
    trace: OperationTrace, request: Sent, replies: list[Sent]
) -> LossCause | None:
    run = trace.live
    gets = _gets(trace, request)
    reply = next((reply for reply in replies if reply.target == trace.coordinator), None)
    if reply is None:
        finding = (
            f"{gets} from peer {trace.coordinator}, but sends {replies[0].name} to "
            f"{peer_set(reply.target for reply in replies)}."
        )
        location = run.sender(replies[0])
        # A wrong address may also come from the request, but not the replica's own address.
        faulty = location if replies[0].target == request.target else ""
        return _cause_at(request, defects.REPLIES_ASTRAY, finding, location, faulty=faulty)
    if wrong := _wrong_reply(trace, request, reply):
        return _cause_at(
            request,
            defects.WRONG_REPLY,
            f"{gets}, and answers with {reply.name} {wrong}.",
            run.sender(reply),
            faulty=run.builder(reply, of_type=False),
        )
    return None


def _wrong_reply(trace: OperationTrace, request: Sent, reply: Sent) -> str:
    """Describe what is wrong with `reply`, or return "" if it is correct or cannot be parsed."""
    asked = trace.live.fields_of(request)
    answer = trace.live.fields_of(reply)
    value = trace.operation.value or ""
    if not (asked and answer):
        return ""
    if answer["transID"] != asked["transID"]:
        return (
            f"that has transID {answer['transID']}, but the request had transID {asked['transID']}"
        )
    wrong_flag = "0" if trace.should_succeed else "1"
    if answer.get("success") == wrong_flag:
        found = "succeeded" if trace.should_succeed else "failed"
        return (
            f"that has success={answer['success']}, although the operation {found} on this replica"
        )
    if trace.kind == "read" and trace.should_succeed and value not in answer.get("value", value):
        return f"that has the value {answer['value']!r} instead of {value!r}"
    return ""


def _gets(trace: OperationTrace, request: Sent) -> str:
    return f"At tick {request.tick + 1} peer {request.target} gets {trace.name}"


def _cause_at(
    request: Sent,
    defect: defects.Defect,
    finding: str,
    location: str,
    reasons: Sequence[str] = (),
    *,
    faulty: str = "",
) -> LossCause:
    """Create a diagnosis of what the replica does when it gets `request`."""
    tick = request.tick + 1
    return peer_cause(defect, finding, request.target, tick, location, reasons, faulty=faulty)


def _sent_in(location: str) -> str:
    return f" (sent in {location})" if location else ""
