"""Defects of a store that only a live run shows."""

from collections.abc import Iterator, Sequence
from functools import partial

from ringscope.course.official_mp2 import INVALID_KEY
from ringscope.events import OperationStarted
from ringscope.grader.causes import defects, live_members
from ringscope.grader.causes.live_members import refused_message
from ringscope.grader.causes.live_run import LiveRun, Sent
from ringscope.grader.causes.lost_check import LossCause, LostCheck
from ringscope.grader.logs.course_log import ANSWER_DUE
from ringscope.grader.logs.records import ResultRecord
from ringscope.phrasing import peer_set, pluralize

#: The checks that need the copies of failed replicas to be replaced.
_AFTER_REPAIR = ("3.1", "3.2", "4")


def no_ring(lost: LostCheck, live: LiveRun) -> Iterator[LossCause]:
    """`findNodes` has no replicas for the first operation."""
    first = next(iter(live.operations), None)
    if first is None or any(one.transaction == first.transaction for one in live.of_store):
        return
    if live.looks.replicas.get(first.tick, [0]):
        return
    peer, tick = first.coordinator, first.tick
    members, own = live.looks.members(tick, peer), live.looks.variables[tick, peer]
    if len(members) >= lost.log.copies - 1 and own.in_group:
        function, is_blank = live.function("ring"), live.function("create").is_empty
        yield LossCause(
            defects.FIRST_RING if is_blank else defects.EMPTY_RING,
            f"At tick {tick} peer {peer} has {own.member_count} members in its memberList, but its "
            "findNodes returns no replica.",
            f"{function.name} does not keep the sorted members in `ring`, or findNodes is changed",
            peers=[peer],
            place=function.place,
            tick=tick,
            kind="start" if is_blank else "",
        )
        return
    # These need no log, and so also explain a store without members.
    of_joining = live_members.no_message, live_members.no_answer, live_members.not_in_group
    found = (cause for detector in of_joining for cause in detector(lost, live))
    cause = next(found, None) or LossCause(
        defects.NO_MEMBERS,
        f"At tick {tick} peer {peer} has {pluralize(len(members), 'other peer')} in its memberList"
        f"{'' if own.in_group else ', and inGroup is false'}, so it has no ring.",
        "MP1Node does not fill memberNode->memberList, or does not set inGroup",
        peers=[peer],
        place=live.function("receive").place,
        tick=tick,
    )
    cause.finding += (
        " MP2 runs on this MP1, so mend that first; add `--membership gossip` to grade the "
        "store without it."
    )
    yield cause


def broken_exchange(lost: LostCheck, live: LiveRun) -> Iterator[LossCause]:
    """No create, or no operation of the test, gets past one step on its way."""
    for kind in dict.fromkeys(("create", lost.log.test)):
        asked = [one for one in live.operations if one.kind == kind and one.key != INVALID_KEY]
        asked = [one for one in asked if one.tick + ANSWER_DUE < live.end]
        if asked and (cause := _first_gap(lost, live, asked)):
            yield cause
            return


def _first_gap(
    lost: LostCheck, live: LiveRun, asked: Sequence[OperationStarted]
) -> LossCause | None:
    first, kind = asked[0], asked[0].kind
    lines = [one for one in lost.log.records.of(ResultRecord) if one.tick >= first.tick]
    lines = [one for one in lines if one.tick <= asked[-1].tick + ANSWER_DUE]
    if any(one.ok and one.role == "coordinator" and one.kind == kind for one in lines):
        return None
    operation = f"the {kind} of {first.key}"
    ticks = range(first.tick, first.tick + ANSWER_DUE)
    sent = [one for one in live.of_store if one.tick in ticks]
    requests = [one for one in sent if one.transaction == first.transaction]
    if not sent:
        if refused := [one for one in live.refused if one.tick == first.tick]:
            return refused_message(refused[0])
        function = live.function(kind)
        is_blank = kind == "create" and not (live.of_store or live.copies)
        finding = (
            f"Peer {first.coordinator} gets {operation} at tick {first.tick}, and sends nothing."
        )
        return LossCause(
            defects.FIRST_REQUEST if is_blank else defects.not_sent(kind),
            finding,
            f"{function.name} sends no message to the peers that {lost.names.replicas} returns",
            peers=[first.coordinator],
            place=function.place,
            tick=first.tick,
            kind="start" if is_blank else "",
        )
    if not requests or requests[0].tick != first.tick:
        return None
    return _gap_at_replicas(live, first, requests, sent, lines)


def _gap_at_replicas(
    live: LiveRun,
    first: OperationStarted,
    requests: Sequence[Sent],
    sent: Sequence[Sent],
    lines: Sequence[ResultRecord],
) -> LossCause | None:
    request, kind = requests[0], first.kind
    function, tick = live.handler("serve", request), request.tick + 1
    cause = partial(LossCause, peers=[request.target], place=function.place, tick=tick)
    got = f"Peer {request.target} gets {request.name} for the {kind} of {first.key} at tick {tick}"
    answers = [one for one in sent if one.tick > request.tick]
    has_stored = any(one.key == first.key and one.tick >= tick for one in live.copies)
    if live.has_introducer and not lines:
        if not answers and not has_stored:
            finding = f"{got}, and neither stores, logs nor sends anything."
            reason = f"{function.name} does not recognise the message, or does not act on it"
            return cause(defects.not_handled(kind), finding, reason)
        did = "stores the key" if has_stored and kind == "create" else "handles it"
        reason = f"replicas do not call log{kind.title()}Success or log{kind.title()}Fail"
        return cause(defects.not_logged(kind), f"{got} and {did}, but logs nothing.", reason)
    if any(one.role == "coordinator" and one.tick <= tick + 1 for one in lines):
        return None
    if not answers:
        if refused := [one for one in live.refused if one.tick == tick]:
            return refused_message(refused[0])
        reason = f"{function.name} sends no reply to the coordinator"
        return cause(defects.NO_REPLIES, f"{got}, but no replica answers by a message.", reason)
    back = [one for one in answers if one.transaction == first.transaction]
    if back and all(one.target != first.coordinator for one in back):
        finding = f"{got}, and the replies go to {peer_set(one.target for one in back)}."
        reason = f"they must go to the sender of the request, here peer {first.coordinator}"
        return cause(defects.REPLIES_ASTRAY, finding, reason)
    replies = [one for one in back if one.target == first.coordinator]
    succeeded = [one for one in lines if one.ok and one.key == first.key and one.kind == kind]
    if len(replies) > 1 and len(succeeded) > 1 and all(one.tick <= tick for one in succeeded):
        if any(one.role == "coordinator" and one.ok for one in lines):
            return None
        function = live.handler("serve", replies[0])
        return LossCause(
            defects.QUORUM_IGNORED,
            f"Peer {first.coordinator} gets {len(replies)} replies to the {kind} of {first.key} at "
            f"tick {replies[0].tick + 1}, and no coordinator reports any {kind} as a success.",
            f"{function.name} must count the replies for their operation, and report success at a "
            "quorum; keep the operation's kind and key, since a reply need not have them",
            peers=[first.coordinator],
            place=function.place,
            tick=replies[0].tick + 1,
        )
    return None


def silent_refusals(lost: LostCheck, live: LiveRun) -> Iterator[LossCause]:
    """Replicas get the request for a key that does not exist, and log nothing about it."""
    invalid = [one for one, _ in lost.requests if one.key == INVALID_KEY and lost.part != "1"]
    asked = next((one for one in live.operations if one.key == INVALID_KEY), None)
    if not invalid or asked is None or not live.has_introducer:
        return
    tick, kind = asked.tick + 1, asked.kind
    sent = (one for one in live.of_store if one.transaction == asked.transaction)
    got = {one.target for one in sent if one.tick == asked.tick}
    got = {peer for peer in got if lost.log.group.is_alive(peer, tick)}
    lines = [one for one in lost.log.records.of(ResultRecord) if one.tick >= tick]
    is_logged = any(
        (one.peer in got and one.tick == tick and not one.ok)
        or (one.key, one.role) == (INVALID_KEY, "server")
        for one in lines
    )
    if len(got) > 1 and not is_logged:
        yield LossCause(
            defects.NO_REFUSAL,
            f"At tick {tick} {peer_set(got)} get the {kind} of {INVALID_KEY}, and log no fail.",
            f"a replica that does not have the key must call log{kind.title()}Fail",
            peers=sorted(got),
            place=live.function("serve").place,
            tick=tick,
        )


def failed_replica(lost: LostCheck, live: LiveRun) -> Iterator[LossCause]:
    """Long after its failure, a peer is still a replica."""
    group, step = lost.log.group, lost.log.steps["3.2"]
    if lost.part not in _AFTER_REPAIR[1:] or step is None:
        return
    peer, tick = step.coordinator, step.tick
    failed = [one for one in live.looks.replicas.get(tick, ()) if not group.is_alive(one, tick)]
    if not failed:
        return
    finding = f"At tick {tick} findNodes of peer {peer} still returns the failed peer {failed[0]}"
    if failed[0] in live.looks.members(tick, peer):
        function = live.function("tick")
        finding += ", which is still in its memberList."
        reason = "the membership protocol takes too long to erase a failed peer, or never does"
    elif live.looks.members(tick, peer):
        function = live.function("ring")
        finding += ", which its memberList no longer has."
        reason = f"{function.name} does not renew `ring` when the members change"
    else:
        return
    yield LossCause(
        defects.STALE_RING, finding, reason, peers=[peer], place=function.place, tick=tick
    )


def no_stabilisation(lost: LostCheck, live: LiveRun) -> Iterator[LossCause]:
    """After the failures nothing is sent but for clients, and new replicas lack the key."""
    group = lost.log.group
    steps = [one for one, _ in lost.requests if one.tick < live.end]
    if lost.part not in _AFTER_REPAIR or not steps or group.first_failure is None:
        return
    step, since = steps[0], group.first_failure
    holders = {one.peer for one in live.copies if one.key == step.key and one.tick < step.tick}
    own = {one.transaction for one in live.operations if one.key == step.key}
    sent = (one for one in live.of_store if one.tick == step.tick)
    asked = {one.target for one in sent if one.transaction in own}
    lacking = {peer for peer in asked - holders if group.is_alive(peer, step.tick + 1)}
    of_clients = {one.tick + delay for one in live.operations for delay in range(3)}
    between = (one for one in live.of_store if since < one.tick < step.tick)
    if not holders or not lacking or any(one.tick not in of_clients for one in between):
        return
    if refused := [one for one in live.refused if since < one.tick and one.is_too_large]:
        yield refused_message(refused[0])
        return
    function = live.function("stabilise")
    reason = f"{function.name} is not called when the ring changes, or sends no copies"
    if function.is_empty or not function.place:
        reason = f"{function.name} is not written yet; it must send keys to their new replicas"
    yield LossCause(
        defects.NOT_REPLACED,
        f"At tick {step.tick} {peer_set(lacking)} should have {step.key}, and never got it: since "
        f"the failure at tick {since}, the store has sent nothing but for clients.",
        reason,
        peers=sorted(lacking),
        place=function.place,
        tick=step.tick + 1,
    )
