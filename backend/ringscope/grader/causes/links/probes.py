"""Diagnose false removals in protocols that ping a member and wait for its answer."""

import re

from ringscope.grader.causes import defects
from ringscope.grader.causes.links.given_up import GivenUp
from ringscope.grader.causes.links.messages import has_answers, refusal_in, to_others
from ringscope.grader.causes.live_run import Sent
from ringscope.grader.causes.lost_check import LossCause
from ringscope.phrasing import peer_set

#: Matches the names that students give to a ping.
_PING = re.compile(r"(?i)P[IY]*NG|PROBE")


def unanswered(way: GivenUp) -> LossCause | None:
    """Return the cause if the removed member handled the peer's last ping but did not answer it."""
    if not (ping := next(reversed(_pings(way)), None)) or not (turn := ping.turn):
        return None
    if any(one.target == way.peer for one in turn.sent):
        return None
    if refused := refusal_in(way.live, turn):
        return way.preceded(refused)
    to, place = "nothing", way.live.function("receive").place
    if turn.sent:
        to = f"{turn.sent[0].name} only to {peer_set(one.target for one in turn.sent)}"
        place = way.live.sender(turn.sent[0])
    return way.cause(
        defects.NO_ACK, f"{_sends(ping)}, which then sends {to}.", place=place, tick=turn.tick
    )


def unnoted(way: GivenUp) -> LossCause | None:
    """Return the cause if the peer removes a member that answered its ping, or had no time to."""
    pings = [one for one in _pings(way) if one.tick >= way.gap.start]
    answers = ((ping, one) for ping in reversed(pings) if ping.turn for one in ping.turn.sent)
    for ping, answer in answers:
        if answer.target == way.peer and answer.turn and answer.arrival <= way.tick:
            seen = f"{_sends(ping)}, and gets {answer.name} back at tick {answer.arrival}."
            reasons = ["the answer is not recognised, or not noted", "the timeout ignores it"]
            place, tick = way.live.function("receive").place, answer.arrival
            return way.cause(defects.AS_IF_SILENT, seen, reasons, place=place, tick=tick)
    if not pings or way.tick >= pings[0].tick + 2:
        return None
    seen = f"{_sends(pings[0])}, and does not wait for the answer, which takes two ticks."
    return way.cause(defects.TOO_SOON, seen, place=way.place, tick=way.tick)


def _pings(way: GivenUp) -> list[Sent]:
    """Return the peer's earlier pings to the member, except those sent in response to a message."""
    own = to_others(way.live, range(way.tick), way.peer) if has_answers(way.live) else ()
    pings = (one for one in own if _PING.search(one.kind) and one.target == way.member)
    return [one for one in pings if one.origin and not one.origin.handled]


def _sends(ping: Sent) -> str:
    return f"At tick {ping.tick} it sends {ping.name} to that peer"
