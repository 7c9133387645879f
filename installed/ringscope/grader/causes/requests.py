"""Causes in the replies and results of a single request, the most specific first."""

from collections import Counter
from collections.abc import Iterator

from ringscope.course.official_mp2 import INVALID_KEY
from ringscope.grader.causes.lost_check import (
    DetectorRegistry,
    LossCause,
    LostCheck,
    RequestDetector,
    has_one_address,
    request_cause,
)
from ringscope.grader.course_log import ANSWER_DUE, LoggedRequest
from ringscope.grader.records import RemovedRecord, at_lines, quote_line
from ringscope.phrasing import capitalize, peer_set, pluralize, verb

#: By step: the next one, which ends its window.  The windows of the last two have no end.
_NEXT = {"1": "2", "2": "3.1", "3.1": "3.2", "3.2": "4"}

#: Parts of checks that lose points for the same causes.
VALUES = ("value", "stored")
REPLICAS = ("replicas", "repair", "stabilisation")
INVALID = ("invalid", "invalid.coordinator")
REFUSALS = ("invalid", "invalid.replicas")
#: `@explains(...)` names the strict checks that a function explains; it explains all official ones.
explains = DetectorRegistry[RequestDetector]()
#: Causes of missing replicas after stabilisation.
explains_repair = DetectorRegistry[RequestDetector]()


@explains("coordinator", "must-fail")
def success_without_quorum(
    lost: LostCheck, request: LoggedRequest, name: str
) -> Iterator[LossCause]:
    """Step 3.1 must fail, but the coordinator logs success."""
    if _is_must_fail(lost, request) and request.successes:
        first = request.successes[0]
        accepted = request.accepted_before(first.tick)
        yield request_cause(
            request,
            f"The coordinator, peer {first.peer}, logged success for {name} at tick {first.tick}"
            f"{at_lines([first])}, when two of the three replicas had just failed and "
            f"{'only ' * bool(accepted)}{peer_set(accepted)} had answered: that is no quorum.",
        )


@explains("coordinator", "must-fail")
def no_timeout(lost: LostCheck, request: LoggedRequest, name: str) -> Iterator[LossCause]:
    """Step 3.1 has no result: two replicas have failed, and the coordinator has no timeout."""
    if _is_must_fail(lost, request) and not request.results:
        yield request_cause(
            request,
            f"The coordinator of {name}, peer {request.coordinator}, never logged a result. Two "
            "of three replicas had just failed, so their replies never come: the coordinator needs "
            "a timeout after which it logs a fail (the grader waits 50 ticks).",
        )


def _is_must_fail(lost: LostCheck, request: LoggedRequest) -> bool:
    return lost.log.test in ("read", "update") and request is lost.log.steps["3.1"]


@explains()
def unanswered(lost: LostCheck, request: LoggedRequest, name: str) -> Iterator[LossCause]:
    """Neither a replica nor the coordinator answered."""
    if not request.replies and not request.results:
        yield request_cause(
            request,
            f"Neither a replica nor the coordinator, peer {request.coordinator}, logged an answer "
            f"to {name}: were the messages sent, and does the receiver understand them?",
        )


@explains(*REPLICAS, *REFUSALS, "coordinator")
def wrong_address(lost: LostCheck, request: LoggedRequest, name: str) -> Iterator[LossCause]:
    """Replicas log with the address of the coordinator."""
    if has_one_address(request) and not lost.is_official:
        yield request_cause(
            request,
            f"All server lines of {name}{at_lines(request.replies)} have the address of the "
            f"coordinator, peer {request.coordinator}: a replica must log with its own address.",
        )


@explains(*REPLICAS)
def replies_after_failure(
    lost: LostCheck, request: LoggedRequest, name: str
) -> Iterator[LossCause]:
    """Replicas answered after they had failed."""
    late = [r for r in request.replies if not lost.log.group.is_alive(r.peer, r.tick)]
    if late:
        failed = {reply.peer for reply in late}
        yield request_cause(
            request,
            f"{capitalize(peer_set(failed))} answered {name} after "
            f"{verb(len(failed), 'it', 'they')} had failed: {quote_line(late[0].line)}"
            f"{at_lines(late)}.",
        )


@explains(*INVALID)
def success_of_invalid(lost: LostCheck, request: LoggedRequest, name: str) -> Iterator[LossCause]:
    """The coordinator logs success for the invalid key."""
    if request.key == INVALID_KEY and request.successes:
        first = request.successes[0]
        yield request_cause(
            request,
            f"The coordinator, peer {first.peer}, logged success for {name} at tick {first.tick}"
            f"{at_lines([first])}, a key that does not exist.",
            [first.peer],
        )


@explains(*REFUSALS)
def success_for_nothing(lost: LostCheck, request: LoggedRequest, name: str) -> Iterator[LossCause]:
    """Replicas log success for a key that was never created."""
    created = lost.log.requests.for_key("create", request.key)
    if request.key == INVALID_KEY and request.accepted and not created:
        lines = [reply for reply in request.replies if reply.ok]
        yield request_cause(
            request,
            f"{capitalize(peer_set(request.accepted))} logged success for {name}"
            f"{at_lines(lines)}, although that key was never created: check whether it exists "
            "before you report success.",
            sorted(request.accepted),
        )


@explains(*VALUES)
def wrong_value(lost: LostCheck, request: LoggedRequest, name: str) -> Iterator[LossCause]:
    """Success lines have another value than the one that was written."""
    written = request.operation.value
    if written is None or request.operation.kind in ("delete", "create"):
        return
    wrong = [r for r in (*request.replies, *request.results) if r.ok and r.value != written]
    if lost.is_official:  # the grader accepts the value as a part of the line
        wrong = [result for result in wrong if written not in (result.value or "")]
    if wrong:
        value = wrong[0].value or ""
        same = [result for result in wrong if result.value == wrong[0].value]
        peers = sorted({result.peer for result in same})
        yield request_cause(
            request,
            f"For {name} {peer_set(peers)} logged the value {value!r} where {written!r} is "
            f"right{at_lines(same)}{_explain_value(lost, request, value)}.",
            peers,
        )


def _explain_value(lost: LostCheck, request: LoggedRequest, value: str) -> str:
    written = request.operation.value or ""
    if not value:
        return ": the value is missing"
    if value.startswith((f"{written}:", f"{written}|", f"{written}~")):
        return ": remove what your store adds to a value (timestamp, role) before you log it"
    if value in {one.operation.value for one in lost.log.requests.for_key("create", request.key)}:
        return ": that is the value from before the update"
    return ""


@explains()
def late_answer(lost: LostCheck, request: LoggedRequest, name: str) -> Iterator[LossCause]:
    """The answer comes after the window in which the grader counts."""
    end = _window_end(lost, request)
    if end is None or not lost.is_official:
        return
    must_fail = _is_must_fail(lost, request)
    counted = [r for r in (*request.results, *request.replies) if r.ok != must_fail]
    if late := [result for result in counted if result.tick >= end]:
        yield request_cause(
            request,
            f"{'An answer' if len(late) == 1 else f'{len(late)} answers'} to {name} came at tick "
            f"{late[0].tick}{at_lines(late)}; the grader counts only ticks {request.tick} to "
            f"{end - 1}" + (": use a shorter timeout." if must_fail else "."),
        )


def _window_end(lost: LostCheck, request: LoggedRequest) -> int | None:
    for step, following in _NEXT.items():
        if request is lost.log.steps[step]:
            after = lost.log.steps[following]
            return None if after is None else after.tick
    return None


@explains()
def honest_fails(lost: LostCheck, request: LoggedRequest, name: str) -> Iterator[LossCause]:
    """In step 3.1 replicas log fail lines, too, but the grader wants exactly one."""
    fails = [result for result in (*request.replies, *request.results) if not result.ok]
    if lost.is_official and _is_must_fail(lost, request) and request.refused and len(fails) > 1:
        yield request_cause(
            request,
            f"{capitalize(peer_set(request.refused))} logged a fail for {name} as a replica, in "
            f"addition to that of the coordinator{at_lines(fails)}. The grader wants exactly one "
            "fail line, so ask only the peers that hold the key.",
            sorted(request.refused),
        )


@explains()
def early_repair(lost: LostCheck, request: LoggedRequest, name: str) -> Iterator[LossCause]:
    """Three replicas answer in step 2, but the grader wants exactly two."""
    if lost.is_official and lost.part == "2" and len(request.accepted) >= 3:
        yield request_cause(
            request,
            f"Three replicas answered {name}, {peer_set(request.accepted)}. The grader wants two, "
            "since it expects that the replica that has just failed is not replaced yet; the "
            "strict rules accept three.",
            sorted(request.accepted),
        )


@explains("coordinator")
def success_too_soon(lost: LostCheck, request: LoggedRequest, name: str) -> Iterator[LossCause]:
    """The coordinator does not wait for a quorum."""
    quorum = lost.log.conditions.quorum(request.operation.kind)
    for result in request.successes[:1]:
        accepted = request.accepted_before(result.tick)
        if len(accepted) < quorum and not has_one_address(request):
            yield request_cause(
                request,
                f"The coordinator, peer {result.peer}, logged success for {name} at tick "
                f"{result.tick}{at_lines([result])} before {pluralize(quorum, 'replica')} had "
                f"answered with success ({peer_set(accepted)} had).",
                [result.peer],
            )


@explains(*VALUES, "coordinator")
def wrong_failure(lost: LostCheck, request: LoggedRequest, name: str) -> Iterator[LossCause]:
    """The coordinator logs a fail although a quorum of replicas succeeded."""
    quorum = lost.log.conditions.quorum(request.operation.kind)
    for result in request.failures[:1]:
        accepted = request.accepted_before(result.tick - 1)
        if len(accepted) >= quorum:
            yield request_cause(
                request,
                f"The coordinator, peer {result.peer}, logged a fail for {name} at tick "
                f"{result.tick}{at_lines([result])} although {peer_set(accepted)} had logged "
                "success before: were the replies counted for the right transaction?",
                [result.peer],
            )


@explains("coordinator")
def wrong_coordinator(lost: LostCheck, request: LoggedRequest, name: str) -> Iterator[LossCause]:
    """A peer logs as the coordinator that did not receive the request."""
    others = [result for result in request.results if result.peer != request.coordinator]
    if others:
        yield request_cause(
            request,
            f"The client sent {name} to peer {request.coordinator}, but "
            f"{peer_set(result.peer for result in others)} logged as its coordinator"
            f"{at_lines(others)}.",
        )


@explains(*REPLICAS, *REFUSALS, *INVALID, "coordinator", "must-fail")
def repeated_answers(lost: LostCheck, request: LoggedRequest, name: str) -> Iterator[LossCause]:
    """A replica or the coordinator logs several answers to the same operation."""
    replies = [] if has_one_address(request) else request.replies
    for results, role in (replies, "replica"), (request.results, "coordinator"):
        times = Counter(result.peer for result in results)
        repeated = [peer for peer, number in times.items() if number > 1]
        if repeated:
            lines = [result for result in results if result.peer in repeated]
            up_to = "up to " * (len(repeated) > 1)
            yield request_cause(
                request,
                f"{capitalize(peer_set(repeated))} logged {up_to}{max(times.values())} answers to "
                f"{name} as {role}{at_lines(lines)}: one is right.",
            )


@explains(*VALUES, *REPLICAS, "coordinator")
def lacking_replicas(lost: LostCheck, request: LoggedRequest, name: str) -> Iterator[LossCause]:
    """The coordinator asked replicas that do not hold the key."""
    if request.refused and request.key != INVALID_KEY and len(request.accepted) < 3:
        lines = [reply for reply in request.replies if not reply.ok]
        were = verb(len(request.refused), "was asked as a replica but does", "were asked but do")
        yield request_cause(
            request,
            f"{capitalize(peer_set(request.refused))} {were} not hold the key of {name}"
            f"{at_lines(lines)}: {_explain_missing_key(lost, request)}.",
            sorted(request.refused),
        )


def _explain_missing_key(lost: LostCheck, request: LoggedRequest) -> str:
    creators = lost.log.requests.creators(request.key)
    if not creators:
        return "no peer had stored it"
    if creators & request.refused:
        return f"{peer_set(creators & request.refused)} had stored it, so it was lost again"
    if (lost.log.group.first_failure or request.tick) < request.tick:
        return "it was never copied there when the ring changed"
    return f"it was stored at {peer_set(creators)}, so peers had different rings"


@explains(*REPLICAS)
def other_replicas(lost: LostCheck, request: LoggedRequest, name: str) -> Iterator[LossCause]:
    """Peers answer that never stored the key, or more of them than a key has copies."""
    creators = lost.log.requests.creators(request.key)
    others = request.accepted - creators
    most = lost.log.copies
    if lost.part == "replicas" and creators and others and request.operation.kind != "create":
        yield request_cause(
            request,
            f"{capitalize(peer_set(others))} answered {name}, but {peer_set(creators)} had stored "
            "the key: all peers must have the same ring.",
            sorted(others),
        )
    elif len(request.accepted) > most:
        yield request_cause(
            request,
            f"{len(request.accepted)} different replicas answered {name}, "
            f"{peer_set(request.accepted)}; a key has {most}.",
            sorted(request.accepted),
        )


@explains(*VALUES, *INVALID, "coordinator")
def silent_coordinator(lost: LostCheck, request: LoggedRequest, name: str) -> Iterator[LossCause]:
    """Replicas answered, but the coordinator logs no result."""
    log, coordinator = lost.log, request.coordinator
    if request.results or not request.replies:
        return
    if not log.group.is_alive(coordinator, request.tick + ANSWER_DUE):
        return
    replies = []
    if request.accepted:
        replies.append(f"{peer_set(request.accepted)} logged success")
    if request.refused:
        replies.append(f"{peer_set(request.refused)} logged a fail")
    quorum = log.conditions.quorum(request.operation.kind)
    if len(request.accepted) >= quorum:
        advice = "it must log success as soon as a quorum of replicas has replied"
    else:
        advice = (
            "without a quorum of successes it must log a fail, after a timeout if replies are "
            "missing"
        )
    yield request_cause(
        request,
        f"The coordinator of {name}, peer {coordinator}, never logged a result "
        f"({'; '.join(replies)}): {advice}.",
        [coordinator],
    )


@explains(*VALUES, *REPLICAS, "coordinator")
def missing_replicas(lost: LostCheck, request: LoggedRequest, name: str) -> Iterator[LossCause]:
    """Fewer replicas answered than hold the key, or than the key should have."""
    group = lost.log.group
    wanted = lost.log.copies
    if request.key == INVALID_KEY or len(request.accepted) >= wanted:
        return
    if has_one_address(request):
        return
    holders = {
        p for p in lost.log.requests.creators(request.key) if group.is_alive(p, request.tick + 1)
    }
    silent = holders - request.accepted - request.refused
    if silent:
        yield request_cause(
            request,
            f"{capitalize(peer_set(silent))} stored the key of {name} and "
            f"{verb(len(silent), 'is', 'are')} alive, but never logged an answer; "
            f"{peer_set(request.accepted)} did.",
            sorted(silent),
        )
    elif len(request.accepted) < wanted and lost.part not in ("2", "replicas"):
        only = f"only {peer_set(request.accepted)}" if request.accepted else "none"
        yield request_cause(
            request,
            f"Of the {wanted} replicas that {name} should have, {only} logged success"
            + _explain_missing_copies(lost, request),
        )


def _explain_missing_copies(lost: LostCheck, request: LoggedRequest) -> str:
    group = lost.log.group
    creators = lost.log.requests.creators(request.key)
    failed = {peer for peer in creators if not group.is_alive(peer, request.tick + 1)}
    if not failed:
        return "."
    return (
        f": {peer_set(failed)}, which had stored the key, failed, and not every copy was replaced, "
        "or not at the peers that are asked now."
    )


@explains(*REFUSALS)
def few_refusals(lost: LostCheck, request: LoggedRequest, name: str) -> Iterator[LossCause]:
    """Too few replicas log a fail for the invalid key."""
    if request.key != INVALID_KEY or request.accepted:
        return
    wanted = lost.log.copies
    if lost.log.test in ("read", "update"):  # the last failure may have hit one of the replicas
        wanted = lost.log.conditions.quorum(request.operation.kind)
    if len(request.refused) < wanted:
        replicas = f"Only {peer_set(request.refused)}" if request.refused else "No replica"
        yield request_cause(
            request,
            f"{replicas} logged a fail for {name}: each replica that is asked must log that it "
            "does not have the key.",
        )


@explains_repair()
def stale_ring(lost: LostCheck, request: LoggedRequest, name: str) -> Iterator[LossCause]:
    """Some peers had not removed a failed replica before the step, so its copy is missing."""
    group = lost.log.group
    if request.tick < lost.log.conditions.step_ticks[3] or not lost.log.records.of(RemovedRecord):
        return
    removals = group.removals
    creators = lost.log.requests.creators(request.key)
    for failure in group.failed.values():
        if failure.tick >= request.tick or failure.peer not in creators:
            continue
        unaware = [
            p
            for p in group.members
            if group.is_alive(p, request.tick + 1)
            and (
                failure.peer not in removals.get(p, {})
                or removals[p][failure.peer].tick > request.tick
            )
        ]
        if unaware:
            yield LossCause(
                f"Peer {failure.peer}, which held the key of {name}, failed at tick {failure.tick}"
                f"{at_lines([failure])}, but {peer_set(unaware)} had not removed it by tick "
                f"{request.tick}: the ring still had it, so its copy was not replaced.",
                [failure.line, *request.lines()],
                [failure.peer, *unaware],
                (request.key,),
            )
            return


@explains_repair()
def different_rings(lost: LostCheck, request: LoggedRequest, name: str) -> Iterator[LossCause]:
    """Live peers were removed before the step, so peers have different rings."""
    false = [r for r in lost.log.group.false_removals if r.tick <= request.tick]
    if false:
        first = false[0]
        yield LossCause(
            f"Before {name} {peer_set(r.peer for r in false)} had removed "
            f"{peer_set(r.member for r in false)}, which had not failed, first at tick "
            f"{first.tick}{at_lines([first])}: peers had different rings, so other peers were "
            "asked than those that hold the key.",
            false,
            keys=(request.key,),
        )
