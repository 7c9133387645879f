"""What any link may ask about a message: whether it was refused, and what is in its bytes."""

import re
from collections.abc import Sequence

from ringscope.grader.causes import defects
from ringscope.grader.causes.live_run import LiveRun, Refused, Sent, Turn
from ringscope.grader.causes.lost_check import LossCause
from ringscope.nodes.cpp.wire import MAX_PAYLOAD

#: A structure with a vector or a pointer in place of the list is no larger.
_WITH_POINTER = 120
#: As students name the answer to a ping.
_ANSWER = re.compile(r"(?i)(?<![a-z])ACK|PONG|PING_?(RE[PS]|ACK)")
#: No heartbeat gets this far in the course's 700 ticks.
_COUNTED = 1 << 16
#: Where programs have their heap and their stack.
_ADDRESSES = range(1 << 22, 1 << 47)


def refusal(live: LiveRun, ticks: range, source: int | None = None) -> LossCause | None:
    """Return the cause of the first message in these ticks that the network did not take."""
    found = (one for one in live.refused if one.tick in ticks and source in (None, one.source))
    return next((_refused(live, one) for one in found), None)


def refusal_in(live: LiveRun, turn: Turn) -> LossCause | None:
    """Return the cause of the first message of a turn that the network did not take."""
    return next((_refused(live, one) for one in live.refused if one.origin is turn), None)


def _refused(live: LiveRun, one: Refused) -> LossCause:
    what = f"to the address {one.target}, which no peer has"
    if one.is_too_large:
        what = f"of {one.size:,} bytes, where up to {MAX_PAYLOAD:,} are allowed"
    finding = f"At tick {one.tick} peer {one.source} sends a message {what}, so it never arrives."
    place = live.sender(one)
    return LossCause(defects.REFUSED, finding, peers=[one.source], place=place, tick=one.tick)


def to_others(live: LiveRun, ticks: range, source: int | None = None) -> Sequence[Sent]:
    """Return the messages about members that a peer, or any, has sent to another in these ticks."""
    return [
        one
        for one in live.of_membership
        if one.tick in ticks and one.source != one.target and source in (None, one.source)
    ]


def has_answers(live: LiveRun) -> bool:
    """Return whether pings are answered; many call a heartbeat that needs no answer a ping."""
    return any(map(_ANSWER.search, live.code.kinds[0]))


def has_number(message: Sent, number: int) -> bool:
    """Return whether the bytes of a message have a number, as an `int` or in digits.

    It may be there by chance, so only its absence is evidence.
    """
    if (number % 2**32).to_bytes(4, "little") in message.payload:
        return True
    return re.search(rb"(?<![0-9])%d(?![0-9])" % number, message.payload) is not None


def is_readable(message: Sent) -> bool:
    """Return whether its bytes are all that a message carries; peers can follow its pointers."""
    payload = message.payload
    if len(payload) > _WITH_POINTER or payload.rstrip(b"\0").decode("latin-1").isprintable():
        return bool(payload)
    words = (int.from_bytes(payload[at : at + 8], "little") for at in range(len(payload) - 7))
    return not any(
        one in _ADDRESSES and one % 8 == 0 and one & 0xFF and one & 0xFF00 for one in words
    )


def has_counter(messages: Sequence[Sent]) -> bool:
    """Return whether a number rises from one of these messages to the next, and is no timestamp."""
    by_tick = [*{one.tick: one.payload for one in messages}.values()]
    chosen = by_tick[0], by_tick[len(by_tick) // 2], by_tick[-1]
    return any(
        a < b < c < _COUNTED and c % 256 and c != messages[-1].tick
        for read in (_words, _digits)
        for a, b, c in zip(*map(read, chosen), strict=False)
    )


def _words(payload: bytes) -> list[int]:
    return [int.from_bytes(payload[at : at + 4], "little") for at in range(len(payload) - 3)]


def _digits(payload: bytes) -> list[int]:
    return [*map(int, re.findall(rb"[0-9]{1,9}", payload))]


def described(message: Sent) -> str:
    """Return the kind of a message with its size."""
    return f"{message.name} ({len(message.payload)} bytes)" if message.payload else message.name
