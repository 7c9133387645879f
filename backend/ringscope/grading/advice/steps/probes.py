"""Diagnose removals of live members in protocols that ping a member and wait for its answer."""

import re

from ringscope.grading.advice import defects
from ringscope.grading.advice.live_run import Sent
from ringscope.grading.advice.lost_check import LossCause
from ringscope.grading.advice.steps.given_up import GivenUp
from ringscope.grading.advice.steps.messages import (
    find_refusal_in,
    has_ping_answers,
    sent_to_others,
)
from ringscope.support.phrasing import peer_set

#: Matches the names that students give to a ping.
_PING = re.compile(r"(?i)P[IY]*NG|PROBE")


def find_unanswered_ping(trace: GivenUp) -> LossCause | None:
    """Diagnose a live member that was removed because it did not answer a ping, or return None."""
    pings = _pings(trace)
    if not pings:
        return None
    ping = pings[-1]
    turn = ping.turn
    if turn is None or any(sent.target == trace.peer for sent in turn.sent):
        return None
    if refused := find_refusal_in(trace.live, turn):
        return trace.with_moment(refused)
    if turn.sent:
        first = turn.sent[0]
        targets = [sent.target for sent in turn.sent if sent.kind == first.kind]
        response = f"{first.name} only to {peer_set(targets)}"
        location = trace.live.sender(first)
    else:
        response = "nothing"
        location = trace.live.function("receive").location
    cause = trace.cause(
        defects.NO_ACK,
        f"{_describe_ping(ping)}. In response, peer {ping.target} sends {response}.",
        location=location,
        tick=turn.tick,
    )
    cause.faulty = location if [sent.target for sent in turn.sent] == [turn.peer] else ""
    return cause


def find_ignored_answer(trace: GivenUp) -> LossCause | None:
    """Diagnose a peer that removes a live member regardless of its answer to a ping.

    The peer either ignores the answer or does not wait for it. Returns None if neither is seen.
    """
    pings = [ping for ping in _pings(trace) if ping.tick >= trace.gap.start]
    answers = ((ping, sent) for ping in reversed(pings) if ping.turn for sent in ping.turn.sent)
    for ping, answer in answers:
        if answer.target == trace.peer and answer.turn and answer.arrival <= trace.tick:
            finding = (
                f"{_describe_ping(ping)}, and gets {answer.name} back at tick {answer.arrival}."
            )
            reasons = [
                "the answer is not recognised, or is not recorded",
                "the timeout check ignores the answer",
            ]
            location = trace.live.function("receive").location
            tick = answer.arrival
            return trace.cause(defects.AS_IF_SILENT, finding, reasons, location=location, tick=tick)
    if not pings or trace.tick >= pings[0].tick + 2:
        return None
    finding = (
        f"{_describe_ping(pings[0])}, but does not wait for the answer, which needs two ticks to "
        "arrive."
    )
    return trace.cause(defects.TOO_SOON, finding, location=trace.location, tick=trace.tick)


def _pings(trace: GivenUp) -> list[Sent]:
    """Return the pings that the peer sent to the member before it removed that member.

    Pings that were sent while handling another message are left out.
    """
    if not has_ping_answers(trace.live):
        return []
    sent = sent_to_others(trace.live, range(trace.tick), trace.peer)
    pings = (ping for ping in sent if _PING.search(ping.kind) and ping.target == trace.member)
    return [ping for ping in pings if ping.origin and not ping.origin.handled]


def _describe_ping(ping: Sent) -> str:
    return f"At tick {ping.tick} peer {ping.source} sends {ping.name} to peer {ping.target}"
