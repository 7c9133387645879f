"""Check an operation's last steps: the coordinator counts the replies and logs one result."""

from collections.abc import Sequence
from typing import NamedTuple

from ringscope.grading.advice import defects
from ringscope.grading.advice.live_run import Sent
from ringscope.grading.advice.lost_check import LossCause, peer_cause
from ringscope.grading.advice.steps.journey import OperationTrace
from ringscope.grading.advice.steps.replicas import find_wrong_field
from ringscope.grading.dbg_log.course_log import ANSWER_DUE
from ringscope.grading.dbg_log.records import ResultRecord, quote_line
from ringscope.support.phrasing import join_words

#: The course's test waits this many ticks for an operation without a quorum to fail.
RESULT_WAIT_TICKS = 50


class _WrongResult(NamedTuple):
    """What is wrong with a coordinator's results.

    Attributes:
        logs: A phrase that says what the coordinator logs.
        line: The wrong result, or None if there is no result.
    """

    defect: defects.Defect
    logs: str
    line: ResultRecord | None


def has_correct_result(trace: OperationTrace) -> bool:
    """Return whether the operation's coordinator logs the correct result, once and in time."""
    return _find_wrong_result(trace) is None


def find_counting_defect(trace: OperationTrace) -> LossCause | None:
    """Diagnose a coordinator whose logged result is missing, wrong, repeated or late.

    Returns None if the result of the traced operation is correct.
    """
    wrong = _find_wrong_result(trace)
    if wrong is None:
        return None
    run = trace.live
    replies = [reply for reply in trace.replies if reply.target == trace.coordinator]
    got = _describe_replies(trace, replies)
    if len(trace.asked) > len(trace.requests):
        got += ". It also has its own result, because it is a replica too"
    finding = (
        f"Peer {trace.coordinator} sends {trace.name} at tick {trace.tick}, and gets {got}. Peer "
        f"{trace.coordinator} {wrong.logs}."
    )
    if rival := _find_same_transaction(trace):
        finding += f" The same transID, {trace.own_id}, is also used for {rival.name}."
        location = run.sender(trace.requests[0])
        return peer_cause(defects.SHARED_NUMBER, finding, trace.coordinator, trace.tick, location)
    handler = run.handler("serve", replies[0]) if replies else run.function("serve")
    return LossCause(
        wrong.defect,
        finding,
        _reasons(trace, wrong.defect),
        evidence=[wrong.line] if wrong.line else [],
        peers=[trace.coordinator],
        location=_locate_wrong_result(trace, wrong) or handler.location,
        tick=trace.tick + 2,
    )


def _describe_replies(trace: OperationTrace, replies: Sequence[Sent]) -> str:
    """Describe the coordinator's `replies`, such as "2 replies of type REPLY at tick 152"."""
    if not replies:
        return "0 replies"
    text = "1 reply" if len(replies) == 1 else f"{len(replies)} replies"
    if kinds := sorted({reply.kind for reply in replies} - {"MP2"}):
        text += f" of type {join_words(kinds)}"
    first = replies[0].arrival
    last = replies[-1].arrival
    text += f" at tick {first}" if first == last else f" from tick {first} to {last}"

    replicas = {reply.source for reply in replies}
    logged = [trace.lines_of(replica) for replica in replicas]
    if all(lines and lines[0].ok == trace.should_succeed for lines in logged):
        outcome = "a success" if trace.should_succeed else "a failure"
        which = "each" if len(replicas) > 1 else "the"
        text += f" (the operation was {outcome} at {which} replica that replied)"
    return text


def _locate_wrong_result(trace: OperationTrace, wrong: _WrongResult) -> str:
    """Return the `file:line` that is most closely related to a wrong result, or "" if unknown."""
    run = trace.live
    if wrong.defect == defects.QUORUM_IGNORED and not _has_early_result(trace):
        # The code that logs success for other operations is where replies are counted.
        successes = [result for other in run.log.requests.all for result in other.successes]
        of_same_kind = [result for result in successes if result.kind == trace.kind]
        if examples := of_same_kind or successes:
            return run.decider(examples[0])
    if wrong.line is None:
        return ""
    if wrong.defect.step == "counted":
        return run.decider(wrong.line)
    return run.logger(wrong.line)


def _has_early_result(trace: OperationTrace) -> bool:
    return any(result.tick <= trace.tick + 2 for result in trace.results)


def _has_quorum(trace: OperationTrace) -> bool:
    serving = len(trace.reached) + len(trace.asked) - len(trace.requests)
    return serving >= trace.live.log.conditions.quorum(trace.request.operation.kind)


def _find_wrong_result(trace: OperationTrace) -> _WrongResult | None:
    has_quorum = _has_quorum(trace)
    expects_success = has_quorum and trace.should_succeed
    if not trace.results:
        # A much later line could belong to another operation.
        logs = f"logs no result up to tick {min(trace.live.end, trace.tick + RESULT_WAIT_TICKS)}"
        if expects_success:
            return _WrongResult(defects.QUORUM_IGNORED, logs, None)
        if has_quorum:
            return _WrongResult(defects.REFUSALS_IGNORED, logs, None)
        return _WrongResult(defects.NO_FAIL, logs, None)

    first, *later = trace.results
    logs = f"logs {quote_line(first.line)}"
    if first.ok != expects_success:
        if expects_success:
            return _WrongResult(
                defects.QUORUM_IGNORED, f"{logs}, but it should log a success", first
            )
        return _WrongResult(defects.NO_QUORUM, f"{logs}, but it should log a failure", first)
    if wrong_field := find_wrong_field(trace, first):
        defect, expected = wrong_field
        return _WrongResult(defect, f"{logs}, {expected}", first)
    if later and later[0].transaction == first.transaction:
        second = later[0]
        logs = (
            f"logs a result at tick {first.tick}, and again at tick {second.tick}: "
            f"{quote_line(second.line)}"
        )
        return _WrongResult(defects.REPEATED_RESULTS, logs, second)
    late_ticks = ANSWER_DUE + 1 if expects_success else RESULT_WAIT_TICKS
    if first.tick - trace.tick >= late_ticks:
        logs = f"does not log the result until tick {first.tick}"
        return _WrongResult(defects.LATE_RESULTS, logs, first)
    return None


def _find_same_transaction(trace: OperationTrace) -> OperationTrace | None:
    """Return another operation with the same coordinator, tick and transaction number, if any."""
    for request in trace.live.log.requests.all:
        is_together = (request.coordinator, request.tick) == (trace.coordinator, trace.tick)
        if not is_together or request.operation == trace.request.operation:
            continue
        other = OperationTrace.of(trace.live, request)
        if other and trace.own_id == other.own_id and other.own_id is not None:
            return other
    return None


def _reasons(trace: OperationTrace, defect: defects.Defect) -> list[str]:
    if defect == defects.QUORUM_IGNORED:
        if len(trace.reached) < len(trace.requests) and not _has_early_result(trace):
            return [
                "the coordinator waits for all replicas instead of two",
                "a reply is not counted",
            ]
        reasons = [
            "a reply is not recognised, or not matched with its operation",
            "the reply counter is not saved, or is compared incorrectly",
        ]
        if _has_early_result(trace):
            reasons.append("the coordinator stops waiting before the replies can arrive")
        return reasons
    if defect == defects.NO_QUORUM:
        if not trace.should_succeed:  # No replica has succeeded, so no threshold is too low.
            return [
                "a negative reply is counted as a success",
                "the result is always logged as a success",
            ]
        too_few = "the coordinator treats fewer than two successes as a quorum"
        if _has_early_result(trace):
            return [too_few, "a reply is counted twice, or the counter does not start at zero"]
        return [too_few, "the coordinator logs success when the operation times out"]
    if defect == defects.NO_FAIL:
        return [
            "there is no timeout",
            "the timeout is checked only when a message arrives, or it never expires",
            f"the timeout is longer than the {RESULT_WAIT_TICKS - 1} ticks that the test waits",
        ]
    return []
