"""Helpers for examining messages: whether the network rejected them, and what their bytes contain.

Students choose their own message formats, so the tests on the bytes are heuristics.
"""

import re
from collections.abc import Sequence

from ringscope.grading.advice import defects
from ringscope.grading.advice.live_run import LiveRun, Refused, Sent, Turn
from ringscope.grading.advice.lost_check import LossCause, peer_cause
from ringscope.peers.cpp.wire import MAX_PAYLOAD

#: The maximum size in bytes of a struct that holds a vector or a pointer instead of the list.
_MAX_POINTER_STRUCT_BYTES = 120
#: Matches the names that students give to the answer to a ping.
_ANSWER = re.compile(r"(?i)(?<![a-z])ACK|PONG|PING_?(RE[PS]|ACK)")
#: An upper bound for heartbeats in the course's 700 ticks.
_HEARTBEAT_LIMIT = 1 << 16
#: The range of addresses in which programs have their heap and their stack.
_ADDRESSES = range(1 << 22, 1 << 47)


def find_refusal(run: LiveRun, ticks: range, source: int | None = None) -> LossCause | None:
    """Return a diagnosis of the first message that the network rejected in `ticks`, or None.

    If `source` is given, only that peer's messages are considered.
    """
    for refused in run.refused:
        if refused.tick in ticks and source in (None, refused.source):
            return _refusal_cause(run, refused)
    return None


def find_refusal_in(run: LiveRun, turn: Turn) -> LossCause | None:
    """Return a diagnosis of the first message that the network rejected in `turn`, or None.

    A turn is one call into a peer's code.
    """
    return next(
        (_refusal_cause(run, refused) for refused in run.refused if refused.origin is turn), None
    )


def _refusal_cause(run: LiveRun, refused: Refused) -> LossCause:
    problem = f"to the address {refused.target}. No peer has this address"
    if refused.is_too_large:
        problem = f"of {refused.size:,} bytes. The limit is {MAX_PAYLOAD:,} bytes"
    finding = f"At tick {refused.tick} peer {refused.source} sends a message {problem}"
    finding += ", so the message never arrives."
    location = run.sender(refused)
    return peer_cause(defects.REFUSED, finding, refused.source, refused.tick, location)


def sent_to_others(run: LiveRun, ticks: range, source: int | None = None) -> Sequence[Sent]:
    """Return the membership messages sent in `ticks`, except those that peers send to themselves.

    If `source` is given, only that peer's messages are returned.
    """
    return [
        message
        for message in run.membership_messages
        if message.tick in ticks
        and message.source != message.target
        and source in (None, message.source)
    ]


def has_ping_answers(run: LiveRun) -> bool:
    """Return whether the student's protocol has a message kind that answers a ping, such as ACK.

    A kind named "ping" proves nothing, since many students use that name for a plain heartbeat.
    """
    return any(map(_ANSWER.search, run.code.kinds[0]))


def has_number(message: Sent, number: int) -> bool:
    """Return whether the payload contains `number`, as a 4-byte `int` or as decimal digits.

    The number may be there by chance, so only its absence is evidence.
    """
    if (number % 2**32).to_bytes(4, "little") in message.payload:
        return True
    return re.search(rb"(?<![0-9])%d(?![0-9])" % number, message.payload) is not None


def is_readable(message: Sent) -> bool:
    """Return whether the payload seems to hold all of the message's data, with no pointers.

    Peers share one address space, so a student can send a pointer instead of the data.
    """
    payload = message.payload
    if (
        len(payload) > _MAX_POINTER_STRUCT_BYTES
        or payload.rstrip(b"\0").decode("latin-1").isprintable()
    ):
        return bool(payload)
    words = (
        int.from_bytes(payload[offset : offset + 8], "little") for offset in range(len(payload) - 7)
    )
    # A pointer is aligned to 8 bytes, and its two lowest bytes are rarely zero.
    return not any(
        word in _ADDRESSES and word % 8 == 0 and word & 0xFF and word & 0xFF00 for word in words
    )


def has_counter(messages: Sequence[Sent]) -> bool:
    """Return whether `messages` seem to carry a counter, such as a heartbeat.

    The sign is a number that grows from the first to the middle to the last message. A number that
    equals the tick is taken for a timestamp and ignored.
    """
    by_tick = list({message.tick: message.payload for message in messages}.values())
    chosen = by_tick[0], by_tick[len(by_tick) // 2], by_tick[-1]
    for read in (_words, _digits):
        for first, middle, last in zip(*map(read, chosen), strict=False):
            is_growing = first < middle < last < _HEARTBEAT_LIMIT
            # A multiple of 256 is probably a number that was read at a wrong offset.
            if is_growing and last % 256 != 0 and last != messages[-1].tick:
                return True
    return False


def _words(payload: bytes) -> list[int]:
    return [
        int.from_bytes(payload[offset : offset + 4], "little") for offset in range(len(payload) - 3)
    ]


def _digits(payload: bytes) -> list[int]:
    return list(map(int, re.findall(rb"[0-9]{1,9}", payload)))


def described(message: Sent) -> str:
    """Describe a message by its kind and its size if known, such as "JOINREQ (19 bytes)"."""
    return f"{message.name} ({len(message.payload)} bytes)" if message.payload else message.name
