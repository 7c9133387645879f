"""Check an operation's first step: the coordinator sends it to the right replicas."""

from collections.abc import Sequence

from ringscope.checking.course.official_mp2 import STORE_TESTS
from ringscope.checking.course.report import Cause
from ringscope.grading.advice import defects
from ringscope.grading.advice.live_run import UNSEEN, LiveRun
from ringscope.grading.advice.lost_check import LossCause, peer_cause
from ringscope.grading.advice.steps.failed_member import diagnose_unremoved
from ringscope.grading.advice.steps.joining import diagnose_joining
from ringscope.grading.advice.steps.journey import OperationTrace
from ringscope.grading.advice.steps.live_member import diagnose_false_removal
from ringscope.grading.advice.steps.messages import find_refusal
from ringscope.support.phrasing import join_words, peer_set, pluralize

#: The course's tests give the store this many ticks to notice a failure.
_DETECTION_TICKS = 49
#: The maximum number of a ring's peers that a diagnosis lists.
_MAX_SHOWN_PEERS = 14
#: Ends the finding if a test of the store fails because of the member lists.
FIX_MP1_FIRST = (
    "MP2 depends on your MP1 code, so fix MP1 first. To grade the store without your MP1 code, add "
    "`--membership gossip`."
)


def find_send_defect(trace: OperationTrace) -> LossCause | None:
    """Diagnose a coordinator that does not send the operation correctly to the key's replicas.

    Returns None if no mistake is found.
    """
    if not trace.requests:
        return _diagnose_unsent(trace)
    sends = _describe_sending(trace)
    if _has_wrong_targets(trace):
        return _diagnose_wrong_targets(trace, sends)
    run = trace.live
    if wrong := _wrong_content(trace):
        return peer_cause(
            defects.WRONG_REQUEST,
            f"{sends}, but {wrong}.",
            trace.coordinator,
            trace.tick,
            run.sender(trace.requests[0]),
            faulty=run.builder(trace.requests[0], of_type=_has_wrong_type(trace)),
        )
    for peer in trace.asked:
        if not run.log.group.is_alive(peer, trace.tick - _DETECTION_TICKS + 1):
            return diagnose_stale_ring(run, trace.coordinator, peer, trace.tick, f"{sends}.")
    return _find_other_targets(trace, sends)


def _describe_sending(trace: OperationTrace) -> str:
    targets = [request.target for request in trace.requests]
    sends = (
        f"At tick {trace.tick} peer {trace.coordinator} sends {trace.name} to "
        f"{'peers' if len(targets) > 1 else 'peer'} {join_words(targets, 6)}"
    )
    if len(trace.asked) > len(targets):
        sends += " and serves it itself"
    return sends


def _has_wrong_targets(trace: OperationTrace) -> bool:
    """Return whether the operation goes to a peer twice, or to the wrong number of peers."""
    asked = set(trace.asked)
    if len(asked) < len(trace.asked):
        return True
    return trace.live.log.copies not in (len(asked), len(trace.request.answered))


def _diagnose_wrong_targets(trace: OperationTrace, sends: str) -> LossCause:
    run = trace.live
    if refused := find_refusal(run, range(trace.tick, trace.tick + 1), trace.coordinator):
        return refused
    finding = f"{sends}, but a key must have {run.log.copies} different replicas."
    ring = run.ring(trace.tick, trace.coordinator)
    if ring and len(set(ring)) < len(ring):
        finding += f" Its ring is {_format_ring(ring)}."
        location = run.function("ring").location
    else:
        location = run.sender(trace.requests[0])
    return peer_cause(defects.WRONG_TARGETS, finding, trace.coordinator, trace.tick, location)


def find_empty_ring(run: LiveRun, crash: Cause) -> LossCause | None:
    """Diagnose a coordinator that crashes in an operation while its ring is too small, or None."""
    peer = crash.peer
    tick = crash.tick
    if peer is None or tick is None:
        return None
    ring = run.ring(tick, peer)
    members = run.view(tick, peer).ids
    is_asked = any((op.coordinator, op.tick) == (peer, tick) for op in run.operations)
    if not is_asked or ring is None or not len(ring) < run.log.copies <= len(members):
        return None
    finding = (
        f"At tick {tick} peer {peer} gets an operation. It has {len(members):,} members in its "
        f"memberList, but its ring has only {pluralize(len(ring), 'member')}."
    )
    if not run.view(tick, peer).in_group:
        finding += " Its inGroup is false, so the driver does not call updateRing."
        return _with_mp1_hint(peer_cause(defects.NOT_IN_GROUP, finding, peer, tick))
    location = run.function("ring").location
    return peer_cause(defects.EMPTY_RING, finding, peer, tick, location)


def _diagnose_unsent(trace: OperationTrace) -> LossCause | None:
    if refused := find_refusal(trace.live, range(trace.tick, trace.tick + 1), trace.coordinator):
        return refused
    if _sends_from_queue(trace):
        return None  # We cannot match messages to operations.
    return _find_missing_members(trace) or _find_small_ring(trace) or _blame_client_function(trace)


def _sends_from_queue(trace: OperationTrace) -> bool:
    """Return whether the coordinator soon sends a message that is no reply to another peer."""
    run = trace.live
    of_others = {op.transaction for op in run.operations if op.coordinator != trace.coordinator}
    return any(
        message.source == trace.coordinator
        and message.tick in (trace.tick, trace.tick + 1)
        and message.transaction not in of_others
        for message in run.store_messages
    )


def _find_missing_members(trace: OperationTrace) -> LossCause | None:
    """Diagnose a coordinator that is not in the group, or knows too few peers to be replicas."""
    run = trace.live
    peer = trace.coordinator
    view = run.view(trace.tick, peer)
    others = len(set(view.ids) - {peer})
    has_enough = others >= run.log.copies - 1
    if view is UNSEEN or (has_enough and view.in_group):
        return None
    if found := diagnose_joining(run.with_mp1) or diagnose_false_removal(run.with_mp1, trace.tick):
        return _with_mp1_hint(found)
    finding = (
        f"At tick {trace.tick} peer {peer} has {pluralize(others, 'other peer')} in its "
        f"memberList{'' if view.in_group else ', and inGroup is false'}. It sends nothing for "
        f"{trace.name}."
    )
    if has_enough:
        return _with_mp1_hint(peer_cause(defects.NOT_IN_GROUP, finding, peer, trace.tick))
    return _with_mp1_hint(
        peer_cause(defects.NO_MEMBERS, finding, peer, trace.tick, run.function("receive").location)
    )


def _is_store_unwritten(trace: OperationTrace) -> bool:
    """Return whether the student seems not to have started on the store, which does nothing."""
    return trace.kind == "create" and not (trace.live.store_messages or trace.live.copies)


def _find_small_ring(trace: OperationTrace) -> LossCause | None:
    run = trace.live
    peer = trace.coordinator
    ring = run.ring(trace.tick, peer)
    if ring is None or len(ring) >= run.log.copies:
        return None
    members = run.view(trace.tick, peer).ids
    is_blank = _is_store_unwritten(trace) and run.function(trace.kind).is_empty
    return peer_cause(
        defects.FIRST_RING if is_blank else defects.EMPTY_RING,
        f"At tick {trace.tick} peer {peer} has {len(members):,} members in its memberList, but its "
        f"ring has only {pluralize(len(ring), 'member')}. So the peer finds no replicas for "
        f"{trace.name}.",
        peer,
        trace.tick,
        run.function("ring").location,
        kind="start" if is_blank else "",
    )


def _blame_client_function(trace: OperationTrace) -> LossCause:
    function = trace.live.function(trace.kind)
    is_blank = _is_store_unwritten(trace)
    return peer_cause(
        defects.FIRST_REQUEST if is_blank else defects.not_sent(trace.kind),
        f"Peer {trace.coordinator} gets {trace.name} at tick {trace.tick}, but {function.name} "
        "sends nothing.",
        trace.coordinator,
        trace.tick,
        function.location,
        kind="start" if is_blank else "",
    )


def _has_wrong_type(trace: OperationTrace) -> bool:
    return trace.requests[0].kind in {kind.upper() for kind in STORE_TESTS if kind != trace.kind}


def _wrong_content(trace: OperationTrace) -> str:
    """Describe how the message to a replica differs from the client's operation, or return "".

    The kind, key and value of the first message are compared. Key and value can only be read if the
    student uses the course's `Message` format.
    """
    message = trace.requests[0]
    fields = trace.live.fields_of(trace.requests[0])
    if _has_wrong_type(trace):
        return f"the message has the type {message.kind}"
    if trace.key not in fields.get("key", trace.key):
        return f"the message has the key {fields['key']!r}"
    if (value := trace.operation.value or "") not in fields.get("value", value):
        return f"the message has the value {fields['value']!r} instead of {value!r}"
    return ""


def _find_other_targets(trace: OperationTrace, sends: str) -> LossCause | None:
    """Diagnose an operation that misses a live replica on which its key was created.

    `sends` is the opening of the diagnosis, such as "At tick 150 peer 2 sends ... to peers ...".
    Returns None if no mistake is found.
    """
    run = trace.live
    creation = trace.creation
    group = trace.live.log.group
    if creation is None:
        return None
    # The create test may have missed this, because it only counts lines.
    if len(set(creation.asked)) != run.log.copies:
        return find_send_defect(creation) if set(trace.asked) - set(creation.asked) else None
    if {peer for peer in creation.asked if group.is_alive(peer, trace.tick)} <= set(trace.asked):
        return None
    if group.false_removals and (removed := diagnose_false_removal(run.with_mp1, trace.tick)):
        return _with_mp1_hint(removed)
    return _diagnose_different_rings(trace, creation, sends)


def _diagnose_different_rings(
    trace: OperationTrace, creation: OperationTrace, sends: str
) -> LossCause:
    run = trace.live
    finding = (
        f"{sends}. But at tick {creation.tick}, peer {creation.coordinator} sent the create "
        f"request for this key to {peer_set(creation.asked)}."
    )
    ring = run.ring(trace.tick, trace.coordinator)
    create_ring = run.ring(creation.tick, creation.coordinator)
    location = run.sender(trace.requests[0])
    if ring and create_ring:
        alive = [peer for peer in ring if run.log.group.is_alive(peer, trace.tick)]
        create_alive = [peer for peer in create_ring if run.log.group.is_alive(peer, trace.tick)]
        if alive == create_alive:
            finding += " The rings of both coordinators have the same order."
        else:
            finding += (
                f" Peer {trace.coordinator}'s ring is {_format_ring(ring)}. When the key was "
                f"created, peer {creation.coordinator}'s ring was {_format_ring(create_ring)}."
            )
            if trace.coordinator not in ring:
                finding += f" Peer {trace.coordinator} is not in its own ring."
            location = run.function("ring").location
    return peer_cause(defects.DIFFERENT_RINGS, finding, trace.coordinator, trace.tick, location)


def diagnose_stale_ring(
    run: LiveRun, peer: int, failed: int, tick: int, symptom: str
) -> LossCause | None:
    """Return why `peer` still treats the crashed peer `failed` as a replica at `tick`.

    `symptom` is a sentence on what was observed, with which the diagnosis begins. Returns None if
    the run did not record the peers' member lists.
    """
    since = f"{symptom} Peer {failed} failed at tick {run.log.group.failed[failed].tick}"
    if failed in run.view(tick - 1, peer).ids:
        finding = f"{since}, but it is still in the memberList of peer {peer}."
        is_never_removed = failed in run.view(run.end, peer).ids
        if is_never_removed and (found := diagnose_unremoved(run.with_mp1, peer, failed)):
            return _with_mp1_hint(found)
        return _with_mp1_hint(
            peer_cause(defects.REMOVED_LATE, finding, peer, tick, run.function("tick").location)
        )
    if not run.shows_lists:
        return None
    task = "ring"
    finding = f"{since}. It is no longer in the memberList of peer {peer}"
    ring = run.ring(tick, peer)
    if ring is not None:
        if failed in ring:
            finding += f", but it is still in the ring of peer {peer}"
        else:
            finding += f", and it is not in the ring of peer {peer} either"
            task = "place"
    return peer_cause(defects.STALE_RING, f"{finding}.", peer, tick, run.function(task).location)


def _with_mp1_hint(cause: LossCause) -> LossCause:
    cause.finding += f" {FIX_MP1_FIRST}"
    return cause


def _format_ring(ring: Sequence[int]) -> str:
    shown = " ".join(map(str, ring[:_MAX_SHOWN_PEERS]))
    return f"{shown} …" if len(ring) > _MAX_SHOWN_PEERS else shown
