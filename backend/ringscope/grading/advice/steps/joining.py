"""Check the first membership step: a peer sends a join request, gets a reply and joins."""

import re
from collections.abc import Sequence

from ringscope.grading.advice import defects
from ringscope.grading.advice.live_run import LiveRun, Sent
from ringscope.grading.advice.lost_check import LossCause, peer_cause
from ringscope.grading.advice.steps.messages import (
    find_refusal,
    find_refusal_in,
    has_number,
    is_readable,
    sent_to_others,
)
from ringscope.simulation.scenario.course_driver import INTRODUCER
from ringscope.support.phrasing import peer_set

#: A protocol that detects failures is never silent for this many ticks.
SILENCE_TICKS = 50
#: Until this tick, messages about the initial joins may still be spreading.
JOIN_END_TICK = 15
#: Matches the template's JOINREP, and the other names that students give it.
_REPLY = re.compile(r"(?i)JOIN_?(REP|RSP|RES|ACK)")


def diagnose_joining(run: LiveRun) -> LossCause | None:
    """Return why a peer never enters the group, or None if no such peer is found.

    A C++ peer is reported if it never sets `inGroup` and has stopped sending. For a Python node,
    this checks only that some peer sends a message to another.
    """
    if not run.has_introducer:
        return _diagnose_python_node(run)
    end = min(run.log.conditions.crash_tick - 1, run.end)
    talking = {message.source for message in sent_to_others(run, range(end - SILENCE_TICKS, end))}
    outside = [
        peer
        for peer in run.log.group.members
        if peer not in talking and run.turns[peer] and not _was_in_group(run, peer)
    ]
    if outside[:1] == [INTRODUCER] and len(outside) > 1:
        del outside[0]
    return _diagnose_join_request(run, outside[0], end) if outside else None


def find_group_exit(run: LiveRun) -> LossCause | None:
    """Diagnose a live peer that sets `inGroup` back to false and never rejoins, or return None."""
    for peer in run.log.group.survivors:
        if _was_in_group(run, peer) and not run.view(run.end, peer).in_group:
            turn = next(turn for turn in reversed(run.turns[peer]) if turn.before.in_group)
            finding = (
                f"{turn.doing}, and sets inGroup to false. It is still false at tick {run.end}."
            )
            location = run.function("receive" if turn.handled else "tick").location
            return peer_cause(defects.NOT_IN_GROUP, finding, peer, turn.tick, location)
    return None


def _was_in_group(run: LiveRun, peer: int) -> bool:
    return any(turn.after.in_group for turn in run.turns[peer])


def _diagnose_python_node(run: LiveRun) -> LossCause | None:
    if sent_to_others(run, range(run.end + 1)):
        return None
    return LossCause(
        defects.FIRST_MESSAGE,
        "No peer sends a message yet, so each peer knows only itself. Call self.send in tick. "
        "When a peer hears about another peer, add that peer to self.members.",
        location=run.function("tick").location,
        tick=1,
        kind="start",
    )


def _diagnose_join_request(run: LiveRun, peer: int, end: int) -> LossCause | None:
    if peer == INTRODUCER:
        finding = "The introducer, peer 1, starts, but its inGroup stays false."
        location = run.function("join").location
        return peer_cause(defects.NOT_IN_GROUP, finding, peer, 0, location)
    sent = [message for message in run.gossip if message.source == peer]
    request = next((message for message in sent if message.target == INTRODUCER), None)
    if request is None:
        return find_refusal(run, range(end), peer) or _diagnose_missing_request(run, peer, sent)
    if answer := _find_received_answer(run, request):
        return _diagnose_ignored_answer(run, request, answer)
    return _diagnose_missing_answer(run, request)


def _diagnose_missing_request(run: LiveRun, peer: int, sent: Sequence[Sent]) -> LossCause:
    """Diagnose a peer that does not ask to join. `sent` are its messages to other peers."""
    if sent:
        finding = (
            f"At tick {sent[0].tick} peer {peer} sends {sent[0].name} to peer "
            f"{sent[0].target}, but it sends nothing to the introducer, peer 1."
        )
        location = run.sender(sent[0])
    else:
        finding = f"Peer {peer} starts, but sends nothing."
        location = run.function("join").location
    tick = run.turns[peer][0].tick
    return peer_cause(defects.NO_JOIN_REQUEST, finding, peer, tick, location)


def _sent_in_response(request: Sent) -> Sequence[Sent]:
    return request.turn.sent if request.turn else []


def _replies_to(request: Sent) -> list[Sent]:
    """Return the messages of the introducer that seem to be meant as the answer to `request`."""
    return [
        message
        for message in _sent_in_response(request)
        if _REPLY.search(message.kind) or message.target == INTRODUCER
    ]


def _find_received_answer(run: LiveRun, request: Sent) -> Sent | None:
    """Return the message that the sender of `request` should have taken as the answer, if any."""
    received = [
        message
        for message in run.gossip
        if message.target == request.source and message.tick > request.tick
    ]
    for message in received:
        if _REPLY.search(message.kind):
            return message
    # Any message may be the answer, unless the introducer sent the real one elsewhere.
    if received and not _replies_to(request):
        return received[0]
    return None


def _diagnose_ignored_answer(run: LiveRun, request: Sent, answer: Sent) -> LossCause:
    peer = request.source
    receive = run.function("receive")
    reasons = [
        f"{receive.name} does not recognise the answer",
        f"{receive.name} does not set inGroup",
    ]
    has_reply_kind = any(_REPLY.search(kind) for kind in run.code.kinds[0])
    if has_reply_kind and not _REPLY.search(answer.kind):
        reasons.insert(0, "no answer is sent, or its type is not set")
    tick = answer.tick + 1
    finding = (
        f"Peer {peer} asks to join at tick {request.tick}, and gets {answer.name} from peer "
        f"{answer.source} at tick {tick}. Its inGroup stays false."
    )
    return peer_cause(defects.NOT_IN_GROUP, finding, peer, tick, receive.location, reasons)


def _diagnose_missing_answer(run: LiveRun, request: Sent) -> LossCause:
    peer = request.source
    tick = request.tick + 1
    receive = run.function("receive")
    asked = f"Peer {INTRODUCER} gets {request.name} from peer {peer} at tick {tick}"
    if is_readable(request) and not has_number(request, peer):
        finding = (
            f"{asked}, but the message's {len(request.payload)} bytes do not contain the id {peer}."
        )
        return peer_cause(defects.NAMELESS_REQUEST, finding, INTRODUCER, tick, run.writer(request))
    if request.turn and (refused := find_refusal_in(run, request.turn)):
        finding = f"{asked}, but peer {peer} never gets an answer. {refused.finding}"
        return peer_cause(defects.ANSWER_ASTRAY, finding, INTRODUCER, tick, refused.location)
    if receive.is_empty:
        finding = (
            f"{asked}, but {receive.name} is still empty. Make the introducer add the sender to "
            "its memberList, call logNodeAdd, and answer with a JOINREP."
        )
        return peer_cause(
            defects.FIRST_ANSWER, finding, INTRODUCER, tick, receive.location, kind="start"
        )
    if answers := _replies_to(request) or _sent_in_response(request):
        last = answers[-1]
        targets = [message.target for message in answers if message.kind == last.kind]
        finding = (
            f"{asked}, and then sends {last.name} only to {peer_set(targets)}. Peer {peer} never "
            "enters the group."
        )
        location = run.sender(last)
        faulty = location if set(targets) == {INTRODUCER} else ""
        return peer_cause(defects.ANSWER_ASTRAY, finding, INTRODUCER, tick, location, faulty=faulty)
    finding = f"{asked}, but does not answer. Peer {peer} gets no message after its request."
    return peer_cause(defects.SILENT_INTRODUCER, finding, INTRODUCER, tick, receive.location)
