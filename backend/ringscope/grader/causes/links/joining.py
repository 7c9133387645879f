"""Check the first membership step: a peer sends a join request, gets a reply and joins."""

import re
from functools import partial

from ringscope.grader.causes import defects
from ringscope.grader.causes.links.messages import (
    has_number,
    is_readable,
    refusal,
    refusal_in,
    to_others,
)
from ringscope.grader.causes.live_run import LiveRun
from ringscope.grader.causes.lost_check import LossCause
from ringscope.grader.causes.members import INTRODUCER
from ringscope.phrasing import peer_set

#: A protocol that detects failures is never silent for this many ticks.
SILENCE = 50
#: Until this tick, messages about the initial joins may still be spreading.
JOINING = 15
#: Matches the template's JOINREP, and the other names that students give it.
_REPLY = re.compile(r"(?i)JOIN_?(REP|RSP|RES|ACK)")


def not_joined(live: LiveRun) -> LossCause | None:
    """Return why a peer never enters the group, or None if no peer stays outside.

    For a Python node, this checks only that some peer sends a message to another.
    """
    if not live.has_introducer:
        return _of_a_node(live)
    end = min(live.log.conditions.crash_tick - 1, live.end)
    talking = {one.source for one in to_others(live, range(end - SILENCE, end))}
    outside = [
        peer
        for peer in live.log.group.members
        if peer not in talking and live.turns[peer] and not _was_in_group(live, peer)
    ]
    if outside[:1] == [INTRODUCER] and len(outside) > 1:
        del outside[0]
    return _way_in(live, outside[0], end) if outside else None


def has_left(live: LiveRun) -> LossCause | None:
    """Return the cause if a live peer sets `inGroup` back to false and never rejoins."""
    for peer in live.log.group.survivors:
        if _was_in_group(live, peer) and not live.view(live.end, peer).in_group:
            turn = next(one for one in reversed(live.turns[peer]) if one.before.in_group)
            finding = f"{turn.doing}, and sets inGroup to false, so it takes no more turns."
            place = live.function("receive" if turn.handled else "tick").place
            return LossCause(
                defects.NOT_IN_GROUP, finding, (), (), [peer], place=place, tick=turn.tick
            )
    return None


def _was_in_group(live: LiveRun, peer: int) -> bool:
    return any(one.after.in_group for one in live.turns[peer])


def _of_a_node(live: LiveRun) -> LossCause | None:
    if to_others(live, range(live.end + 1)):
        return None
    return LossCause(
        defects.FIRST_MESSAGE,
        "No peer sends a message yet, so each knows only itself. Call self.send in tick, and "
        "keep those whom a peer hears of in self.members.",
        place=live.function("tick").place,
        tick=1,
        kind="start",
    )


def _way_in(live: LiveRun, peer: int, end: int) -> LossCause | None:
    receive, cause = live.function("receive"), partial(LossCause, peers=[peer])
    own = [one for one in live.gossip if one.source == peer]
    request = next((one for one in own if one.target == INTRODUCER), None)
    if request is None or peer == INTRODUCER:
        finding, place = f"Peer {peer} starts, and sends nothing.", live.function("join").place
        if peer == INTRODUCER:
            finding = "The introducer, peer 1, starts, but its inGroup stays false."
            return cause(defects.NOT_IN_GROUP, finding, place=place, tick=0)
        if own:
            finding = (
                f"At tick {own[0].tick} peer {peer} sends {own[0].name} to peer {own[0].target}, "
                "and nothing to the introducer, peer 1."
            )
            place = live.sender(own[0])
        return refusal(live, range(end), peer) or cause(
            defects.NO_JOIN_REQUEST, finding, place=place, tick=live.turns[peer][0].tick
        )
    answers = request.turn.sent if request.turn else []
    replies = [one for one in answers if _REPLY.search(one.kind) or one.target == INTRODUCER]
    got = [one for one in live.gossip if one.target == peer and one.tick > request.tick]
    if got and (not replies or any(_REPLY.search(one.kind) for one in got)):
        answer = next((one for one in got if _REPLY.search(one.kind)), got[0])
        reasons = [f"{receive.name} does not recognise the answer", "it does not set inGroup"]
        if any(map(_REPLY.search, live.code.kinds[0])) and not _REPLY.search(answer.kind):
            reasons.insert(0, "no answer is sent, or its type is not set")
        finding = (
            f"Peer {peer} asks to join at tick {request.tick}, and gets {answer.name} from peer "
            f"{answer.source} at tick {answer.tick + 1}. Its inGroup stays false, so it never "
            "takes its turn."
        )
        return cause(
            defects.NOT_IN_GROUP, finding, reasons, place=receive.place, tick=answer.tick + 1
        )
    tick, cause = request.tick + 1, partial(LossCause, peers=[INTRODUCER], tick=request.tick + 1)
    asked = f"Peer {INTRODUCER} gets {request.name} from peer {peer} at tick {tick}"
    if is_readable(request) and not has_number(request, peer):
        finding = f"{asked}, and the id {peer} is not in its {len(request.payload)} bytes."
        return cause(defects.NAMELESS_REQUEST, finding, place=live.writer(request))
    if refused := request.turn and refusal_in(live, request.turn):
        finding = f"{asked}, and peer {peer} never gets an answer. {refused.finding}"
        return cause(defects.ANSWER_ASTRAY, finding, place=refused.place)
    if receive.is_empty:
        finding = (
            f"{asked}, and {receive.name} is still empty. Let the introducer add the sender to "
            "its memberList, call logNodeAdd, and answer with a JOINREP."
        )
        return cause(defects.FIRST_ANSWER, finding, place=receive.place, kind="start")
    if answers := replies or answers:
        finding = (
            f"{asked}, and then sends {answers[-1].name} only to "
            f"{peer_set(one.target for one in answers)}. Peer {peer} stays outside."
        )
        return cause(defects.ANSWER_ASTRAY, finding, place=live.sender(answers[-1]))
    finding = f"{asked}, and sends nothing in return. Peer {peer} never gets a message."
    return cause(defects.SILENT_INTRODUCER, finding, place=receive.place)
