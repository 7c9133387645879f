"""The strict rules of the key-value store assignment (MP2)."""

from collections.abc import Callable, Iterable, Sequence

from ringscope.grading.dbg_log.course_log import ANSWER_DUE, CourseLog, LoggedRequest, is_copy
from ringscope.grading.dbg_log.records import Record, ResultRecord
from ringscope.grading.dbg_log.strict.rule import RuleResult, end, silence, strict_rule
from ringscope.simulation.scenario.course_driver import INVALID_KEY
from ringscope.support.phrasing import join_words, peer_set, pluralize

#: The steps of the read and update tests that must succeed: those before stabilisation has to
#: replace lost copies, and those after it.
BEFORE = ("1", "2")
AFTER = ("3.2", "4")

#: A function that returns what is wrong with a request, as the end of a sentence about the request,
#: or None if nothing is wrong.
type FindMistake = Callable[[CourseLog, LoggedRequest], str | None]


# --- One request ----------------------------------------------------------------------------------


def coordinator_mistake(log: CourseLog, request: LoggedRequest) -> str | None:
    """Describe what is wrong with the coordinator's answer to `request`, or return None.

    There must be exactly one result, logged by the peer that received the request. Success is only
    allowed after a quorum of replicas has succeeded. Failure is not allowed after such a quorum,
    unless messages can be lost. A coordinator that crashed before it could answer needs no result.
    """
    results = request.results
    if not results:
        has_failed = not log.group.is_alive(request.coordinator, request.tick + ANSWER_DUE)
        return None if has_failed else "got no answer from the coordinator"
    if len(results) > 1:
        return f"got {len(results)} answers from the coordinator"
    [result] = results
    if result.peer != request.coordinator:
        return (
            f"was answered by peer {result.peer}, but its coordinator was peer "
            f"{request.coordinator}"
        )
    quorum = log.conditions.quorum(result.kind)
    if result.ok:
        accepted = len(request.accepted_by(result.tick))
        if accepted < min(quorum, log.group.peers):
            return (
                f"was reported as a success at tick {result.tick}, when only {accepted} of the "
                f"{quorum} required replicas had succeeded"
            )
    elif log.conditions.is_lossless and len(request.accepted_by(result.tick - 1)) >= quorum:
        return f"was reported as failed at tick {result.tick} although a quorum had succeeded"
    return None


def _success_mistake(log: CourseLog, request: LoggedRequest) -> str | None:
    mistake = coordinator_mistake(log, request)
    if mistake is None and not request.successes:
        return "was not reported as a success"
    return mistake


def _reply_mistake(log: CourseLog, request: LoggedRequest) -> str | None:
    """Return an error text if a replica answered `request` twice or after its crash, else None."""
    if len(request.answered) < len(request.replies):
        return "has more than one server line from the same peer"
    dead = [
        reply.peer for reply in request.replies if not log.group.is_alive(reply.peer, reply.tick)
    ]
    return f"has lines that {peer_set(dead)} logged after failing" if dead else None


def _value_mistake(log: CourseLog, request: LoggedRequest) -> str | None:
    if not request.successes:
        return "has no success line from the coordinator"
    written = request.operation.value
    results = (*request.replies, *request.results)
    wrong = [result for result in results if result.ok and result.value != written]
    if wrong:
        return f"shows {wrong[0].value!r} instead of {written!r} at peer {wrong[0].peer}"
    return None


def _holder_mistake(log: CourseLog, request: LoggedRequest) -> str | None:
    """Return an error text if the wrong replicas answered `request`, and otherwise None.

    All live peers that stored the key must answer. A new replica may answer too, except in the
    test's first step, when no peer has crashed yet.
    """
    creators = log.requests.creators(request.key)
    if len(creators) != log.copies:
        return f"uses a key that was stored by {peer_set(creators)}"
    holders = {peer for peer in creators if log.group.is_alive(peer, request.tick + 1)}
    most = len(holders) if request is log.steps["1"] else log.copies
    if not holders <= request.accepted or len(request.accepted) > most:
        return f"was answered by {peer_set(request.accepted)}, but {peer_set(holders)} held the key"
    return _reply_mistake(log, request)


def _repair_mistake(log: CourseLog, request: LoggedRequest) -> str | None:
    """Return an error text if `request` shows that the key is not fully replicated, else None.

    A full set of live replicas must answer with success, and none may lack the key.
    """
    if len(request.accepted) != log.copies or request.refused:
        if request.refused:
            lacking = f", and {peer_set(request.refused)} did not have the key"
        else:
            lacking = ""
        return f"was answered by {peer_set(request.accepted)}{lacking}"
    return _reply_mistake(log, request)


# --- Creates and deletes --------------------------------------------------------------------------


@strict_rule(
    "replicas",
    1,
    "Three different replicas of every key",
    "For each create operation, exactly three different live replicas must each log one success "
    "line. No other key may be created.",
)
def created(log: CourseLog) -> RuleResult:
    """Check that each key was created on the right number of replicas, and no other key was."""
    creates = log.requests.of("create")
    wrong = [
        request
        for request in creates
        if len(request.accepted) != log.copies or _reply_mistake(log, request)
    ]
    unmatched = [result for result in log.requests.unmatched if result.kind == "create"]
    seen = _replicas_seen(creates, wrong)
    if unmatched:
        seen += (
            f", and {pluralize(len(unmatched), 'line')} about create operations that no client "
            "requested"
        )
    return RuleResult(
        bool(creates) and not wrong and not unmatched,
        f"{pluralize(log.copies, 'replica')} of each key, each logging its success once",
        seen,
        [*_lines(wrong), *unmatched],
        keys=_keys(wrong),
    )


@strict_rule(
    "replicas",
    2,
    "Every replica deletes its copy",
    "For each delete operation, each replica that stored the key must log one success line. No "
    "other peer may log a success. The points depend on the percentage of correct delete "
    "operations.",
)
def deleted(log: CourseLog) -> RuleResult:
    """Score the share of deletes that were logged by exactly the peers that stored the key."""
    deletes = log.tested_valid
    wrong = []
    for request in deletes:
        creators = log.requests.creators(request.key)
        if not creators or request.accepted != creators or _reply_mistake(log, request):
            wrong.append(request)
    return RuleResult(
        (len(deletes) - len(wrong), len(deletes)),
        "exactly one success line from each replica that stored the key",
        _replicas_seen(deletes, wrong),
        _lines(wrong),
        keys=_keys(wrong),
    )


@strict_rule(
    "coordinator",
    1,
    "One correct answer to every {test}",
    "The coordinator of each {test} operation must answer exactly once, with success. It must not "
    "answer before a quorum of replicas has succeeded.",
)
def all_succeed(log: CourseLog) -> RuleResult:
    """Check that each create or delete got one success from its coordinator, after a quorum.

    The test's deliberate delete of a nonexistent key is left out.
    """
    requests = log.tested_valid
    wrong = []
    details = []
    for request in requests:
        if mistake := _success_mistake(log, request):
            wrong.append(request)
            details.append(f"the operation on key {request.key} {mistake}")
    seen = f"the expected line for {len(requests) - len(wrong)} of {len(requests)} operations"
    if details:
        seen += f" ({join_words(details, 4)})"
    return RuleResult(
        bool(requests) and not wrong,
        "one success line from the coordinator of each operation, after a quorum of replicas has "
        "succeeded",
        seen,
        _lines(wrong),
        keys=_keys(wrong),
    )


@strict_rule(
    "invalid.replicas",
    2,
    "No replica deletes a key that does not exist",
    "When a client deletes the invalid key, three different replicas must log a fail line. No "
    "replica may log a success.",
)
def refused_by_replicas(log: CourseLog) -> RuleResult:
    """Check that each replica logs exactly one failure when a nonexistent key is deleted."""
    requests = log.requests.for_key("delete", INVALID_KEY)
    seen = (
        f"fail lines from {peer_set(request.refused)}, success lines from "
        f"{peer_set(request.accepted)}"
        for request in requests
    )
    is_always_refused = all(
        len(request.refused) == log.copies
        and not request.accepted
        and not _reply_mistake(log, request)
        for request in requests
    )
    return RuleResult(
        bool(requests) and is_always_refused,
        f"one fail line from each of {pluralize(log.copies, 'different replica')}, and no success "
        "line",
        join_words(seen, 4) or "no delete operation on the invalid key in the log",
        _lines(requests),
        keys=(INVALID_KEY,),
    )


@strict_rule(
    "invalid.coordinator",
    1,
    "The client learns that the key does not exist",
    "When a client deletes the invalid key, the coordinator must answer exactly once, with a fail "
    "line.",
)
def refused_by_coordinator(log: CourseLog) -> RuleResult:
    """Check that the coordinator's only result for deleting a nonexistent key is one failure."""
    requests = log.requests.for_key("delete", INVALID_KEY)
    seen = (
        f"{len(request.failures)} fail and {len(request.successes)} success lines"
        for request in requests
    )
    is_always_refused = all(
        len(request.failures) == 1 and not request.successes for request in requests
    )
    return RuleResult(
        bool(requests) and is_always_refused,
        "exactly one fail line from the coordinator, and no success line",
        join_words(seen, 4) or "no delete operation on the invalid key in the log",
        _lines(requests),
        keys=(INVALID_KEY,),
    )


def _replicas_seen(requests: Sequence[LoggedRequest], wrong: Sequence[LoggedRequest]) -> str:
    if not requests:
        return "no such operation in the log"
    details = join_words(
        (
            f"key {request.key} has success lines from {peer_set(request.accepted)}"
            for request in wrong
        ),
        4,
    )
    seen = f"the expected lines for {len(requests) - len(wrong)} of {len(requests)} operations"
    return f"{seen} ({details})" if details else seen


# --- The six steps of reads and updates -----------------------------------------------------------


def _stepwise(
    log: CourseLog, steps: Sequence[str], mistake_of: FindMistake, expected: str
) -> RuleResult:
    """Score the share of correct requests among the named `steps` of a read or update test.

    `mistake_of` returns None for a correct request. `expected` describes one, for the report.
    """
    mistakes: dict[str, str] = {}
    for step in steps:
        request = log.steps[step]
        mistake = "is not in the log" if request is None else mistake_of(log, request)
        if mistake is not None:
            mistakes[step] = mistake
    wrong = [request for step in mistakes if (request := log.steps[step]) is not None]
    good = len(steps) - len(mistakes)
    seen = f"the expected result in {good} of {len(steps)} steps"
    if mistakes:
        details = [f"step {step} {mistake}" for step, mistake in mistakes.items()]
        seen += f": {join_words(details, 7)}"
    return RuleResult(
        (good, len(steps)),
        f"{expected} in steps {join_words(steps, 7)}",
        seen,
        _lines(wrong),
        sorted({request.coordinator for request in wrong}),
        _keys(wrong),
    )


@strict_rule(
    "value",
    8,
    "{Test}s answer with the right value",
    "Steps 1, 2, 3.2 and 4 must succeed, and each of their success lines must have exactly the "
    "value that was written. Each step is worth a quarter of the points.",
)
def value(log: CourseLog) -> RuleResult:
    """Check that reads or updates succeed with the value that was written.

    The course's read and update tests each have four requests that must succeed. Each earns a
    share.
    """
    expected = "a success with exactly the written value"
    return _stepwise(log, BEFORE + AFTER, _value_mistake, expected)


@strict_rule(
    "stored",
    4,
    "Updates are kept",
    "After a key is updated, the log must not show an older value in any copy or read of that key.",
)
def stored(log: CourseLog) -> RuleResult:
    """Check that an update succeeded, and that no later read or copy has an older value."""
    updated = any(request.successes for request in log.requests.of("update"))
    stale = [result for _, result in log.requests.stale_results()]
    if updated:
        seen = f"{pluralize(len(stale), 'line')} with an older value"
    else:
        seen = "no successful update"
    return RuleResult(
        updated and not stale,
        "only the new value of a key after a successful update",
        seen,
        stale,
        sorted({result.peer for result in stale}),
        _keys(stale),
    )


@strict_rule(
    "replicas",
    4,
    "The replicas that hold the key answer",
    "In step 1, exactly the three replicas that stored the key must answer, once each. In step 2, "
    "the replicas that are still alive must answer, and at most one new replica may answer too.",
)
def holders_answer(log: CourseLog) -> RuleResult:
    """Check that each live replica of the key answers, both before and after one replica crashes.

    Each of the two requests earns half of the points.
    """
    return _stepwise(
        log, BEFORE, _holder_mistake, "an answer from each live replica that stored the key"
    )


@strict_rule(
    "repair",
    6,
    "There are three replicas again",
    "In steps 3.2 and 4, exactly three different live replicas must answer, once each. Every "
    "replica that is asked must have the key.",
)
def repair(log: CourseLog) -> RuleResult:
    """Check that the key has its full number of replicas again after some of them crashed.

    Two requests follow the repair. Each earns half of the points if that many replicas succeed.
    """
    expected = f"success lines from exactly {pluralize(log.copies, 'different live replica')}"
    return _stepwise(log, AFTER, _repair_mistake, expected)


@strict_rule(
    "coordinator",
    6,
    "One correct answer to every {test}",
    "The coordinator of each step must answer exactly once. It may report success only after a "
    "quorum of replicas has succeeded, and failure only if no quorum has succeeded.",
)
def correct_answers(log: CourseLog) -> RuleResult:
    """Score the share of the test's six requests that the coordinator answers correctly.

    It must answer once, and its answer must agree with the replies of the replicas.
    """
    expected = "one answer from the coordinator that agrees with the replicas' answers"
    return _stepwise(log, tuple(log.steps), coordinator_mistake, expected)


@strict_rule(
    "must-fail",
    7,
    "Without a quorum the {test} fails",
    "In step 3.1, only one replica is left. So the coordinator must log a fail line, and no "
    "success line.",
)
def must_fail(log: CourseLog) -> RuleResult:
    """Check that a request fails when only one replica of its key is still alive.

    The coordinator must log exactly one failure and no success. The replica's lines are ignored.
    """
    request = log.steps["3.1"]
    expected = "exactly one fail line from the coordinator, and no success line"
    if request is None:
        return RuleResult(False, expected, "no such operation in the log")
    failed = len(request.failures)
    succeeded = len(request.successes)
    return RuleResult(
        failed == 1 and not succeeded,
        expected,
        f"{pluralize(failed, 'fail line')} and {pluralize(succeeded, 'success line')}",
        request.lines(),
        (request.coordinator,),
        (request.key,),
    )


@strict_rule(
    "stabilisation",
    3,
    "Only missing copies are made",
    "Stabilisation must make exactly the copies that are missing. The points depend on what "
    "percentage of the logged copies were needed.",
)
def stabilisation(log: CourseLog) -> RuleResult:
    """Check that the store copies keys after a crash only to replace the copies that were lost.

    The score is (needed copies) / (logged copies). If the program does not log its copying, it
    passes if a later request reaches a full set of replicas. If nothing was lost, the score is 0.
    """
    lost, redundant = log.requests.redundant_copies(log.group, log.conditions.replicas)
    made = sum(map(is_copy, log.requests.unmatched))
    needed = made - len(redundant)
    steps = [request for step in AFTER if (request := log.steps[step]) is not None]
    repaired = any(_repair_mistake(log, request) is None for request in steps)
    if made:
        earned: bool | tuple[int, int] = (needed, made)
        seen = f"{made} logged {'copy' if made == 1 else 'copies'}, {needed} of them needed"
    else:
        earned = repaired
        seen = "no logged copies and " + ("repaired replicas" if repaired else "no repair")
    return RuleResult(
        earned if lost else False,
        f"new copies only as replacements for lost copies ({lost} lost in the failures)",
        seen,
        redundant,
        sorted({result.peer for result in redundant}),
        _keys(redundant),
    )


@strict_rule(
    "invalid",
    3,
    "A key that does not exist is refused",
    "In step 5, at least a quorum of different replicas must log a fail line, and the coordinator "
    "must log exactly one fail line. No peer may log a success.",
)
def invalid(log: CourseLog) -> RuleResult:
    """Check that the coordinator and a quorum of replicas refuse a request for a nonexistent key.

    A quorum is enough, because one of the key's replicas may have crashed earlier in the run.
    """
    request = log.steps["5"]
    expected = (
        "fail lines from a quorum of replicas, one fail line from the coordinator, and no success "
        "line"
    )
    if request is None:
        return RuleResult(False, expected, "no such operation in the log", keys=(INVALID_KEY,))
    quorum = min(log.conditions.quorum(request.operation.kind), log.group.peers)
    successes = len(request.successes) + len(request.accepted)
    return RuleResult(
        len(request.refused) >= quorum and len(request.failures) == 1 and not successes,
        expected,
        f"replica fail lines from {peer_set(request.refused)}, "
        f"{pluralize(len(request.failures), 'fail line')} from the coordinator, and "
        f"{pluralize(successes, 'success line')}",
        request.lines(),
        keys=(INVALID_KEY,),
    )


def _lines(requests: Iterable[LoggedRequest]) -> list[Record]:
    return [line for request in requests for line in request.lines()]


def _keys(items: Iterable[LoggedRequest | ResultRecord]) -> tuple[str, ...]:
    return tuple(dict.fromkeys(item.key for item in items))


CREATE_RULES = (created, all_succeed, end.with_points(1))
DELETE_RULES = (
    deleted, all_succeed, refused_by_replicas, refused_by_coordinator, end.with_points(1),
)  # fmt: skip
READ_RULES = (
    value, holders_answer, repair, correct_answers, must_fail, stabilisation, invalid, silence, end,
)  # fmt: skip
UPDATE_RULES = (
    value.with_points(6), stored, holders_answer, repair, correct_answers, must_fail.with_points(6),
    stabilisation.with_points(2), invalid, silence, end,
)  # fmt: skip
