"""Detectors for a request that the wrong replicas answer, or too few, or with a wrong outcome.

`requests.py` explains the terms and the arguments of these detectors.
"""

from collections.abc import Iterator, Sequence
from typing import NamedTuple

from ringscope.checking.course.report import MAX_EVIDENCE
from ringscope.grading.advice import defects, wording
from ringscope.grading.advice.detectors.store_targets import ring_defects
from ringscope.grading.advice.lost_check import LossCause, LostCheck, has_one_address, request_cause
from ringscope.grading.advice.wording import OfCpp
from ringscope.grading.dbg_log.course_log import LoggedRequest
from ringscope.grading.dbg_log.records import (
    FailedRecord,
    JoinedRecord,
    Record,
    RemovedRecord,
    at_lines,
)
from ringscope.simulation.scenario.course_driver import INVALID_KEY
from ringscope.support.phrasing import capitalize, peer_set, verb

_WHY_SILENT = (
    "the request is not sent to all replicas, or the coordinator's ring differs from the "
    "replicas' rings",
    "a replica does not handle or log the request",
    wording.NETWORK_FULL,
)
_RING_KEEPS = OfCpp("updateRing seems to keep removed members in the ring")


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


def different_rings(lost: LostCheck, request: LoggedRequest, name: str) -> Iterator[LossCause]:
    """Detect that replies are missing after live peers were removed, which makes rings differ."""
    if not lost.lacks_replicas(request) or request.key == INVALID_KEY:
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
    log = lost.log
    coordinator = request.coordinator
    repaired = log.steps["3.2"]
    if repaired is None or request.tick < repaired.tick or len(repaired.replies) >= log.copies:
        return
    if not lost.lacks_replicas(request):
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
    holders = log.requests.creators(request.key) - request.answered
    if any(log.group.is_alive(peer, request.tick + 1) for peer in holders):
        reasons.append(wording.NETWORK_FULL)
    yield LossCause(
        defects.STALE_RING,
        f"Too few replicas answered {name}. Its coordinator, peer {coordinator}, {sign.had_done}.",
        reasons,
        [*request.lines(), *failures],
        key_lines=sign.key_lines,
    )


class _StaleRingSign(NamedTuple):
    """A sign in the log that a coordinator still has a failed peer in its ring.

    Attributes:
        had_done: A phrase that says what the coordinator had done before the request.
        key_lines: The lines that show the problem best.
    """

    had_done: str
    reasons: Sequence[str]
    key_lines: Sequence[Record]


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
    new_replicas = repaired.answered - requests.creators(repaired.key)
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
    if request.refused and request.key != INVALID_KEY and lost.lacks_replicas(request):
        lines = [reply for reply in request.replies if not reply.ok]
        were = verb(
            len(request.refused),
            "got the request as a replica, but does",
            "got the request as replicas, but do",
        )
        more, reasons = _why_missing(lost, request)
        if request.successes and lost.lacks_quorum(request):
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
        wording.OfCpp(f"{lost.names.stabilise} does not run when the ring changes"),
        f"{lost.names.stabilise} does not send the key to every new replica",
        "the new replica does not keep the copy",
        *rings,
    ]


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


def missing_replicas(lost: LostCheck, request: LoggedRequest, name: str) -> Iterator[LossCause]:
    """Detect that too few replicas log success for a key that exists."""
    group = lost.log.group
    wanted = lost.log.copies
    if request.key == INVALID_KEY or not lost.lacks_replicas(request) or has_one_address(request):
        return
    creators = lost.log.requests.creators(request.key)
    holders = {peer for peer in creators if group.is_alive(peer, request.tick + 1)}
    silent = holders - request.answered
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
    if request.key == INVALID_KEY and not request.accepted and lost.lacks_replicas(request):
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
