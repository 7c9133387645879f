"""Detect that a run has filled the course's network, from the counts in its `msgcount.log`.

The course's network keeps a message until its target receives it, which a failed peer never does.
Once the network is full, it refuses all further messages. The log then looks like that of a peer
that gossips too little, and the advice for such a log would make things worse.
"""

import re
from collections import Counter
from typing import BinaryIO

from msgspec.structs import replace

from ringscope.checking.course.report import Cause, Check, Section
from ringscope.grading.advice import defects
from ringscope.peers.cpp.wire import MAX_SENT

#: How many bytes of `msgcount.log` are read. A run with ten peers writes about 100,000.
_MAX_BYTES = 1 << 20
_PEER = re.compile(rb"(?m)^node +\d+ +(?=\()")
_SENT_AND_RECEIVED = re.compile(rb"\( *(\d{1,9}), *(\d{1,9})\)")


def find_full_tick(counts: BinaryIO) -> int | None:
    """Return the tick in which the course's network fills up, or None if it never does.

    A burst of messages that is delivered in the next tick does not count.

    Args:
        counts: The `msgcount.log` of a run. For each peer and tick, it has the number of messages
            that the network accepted from the peer, and the number that the peer received.
    """
    growth: Counter[int] = Counter()
    for rows in _PEER.split(counts.read(_MAX_BYTES))[1:]:
        for tick, (sent, received) in enumerate(_SENT_AND_RECEIVED.findall(rows)):
            growth[tick] += int(sent) - int(received)
    held = 0
    for tick in range(len(growth)):
        held += growth[tick]
        # A burst among live peers can fill the network too, but it is received in the next tick.
        if held >= MAX_SENT and held + growth[tick + 1] >= MAX_SENT:
            return tick
    return None


def full_network_cause(tick: int, details: str = "") -> Cause:
    """Return the advice for a run in which the course's network is full from `tick` on."""
    finding = (
        "The course's network keeps every message that is sent to a failed peer or an unknown "
        f"address. At about tick {tick}, the network is full, with {MAX_SENT:,} messages. After "
        f"that, it refuses all new messages, even messages to live peers. {details}"
    )
    reason = "peers keep sending to members that have failed; send only to members that are alive"
    return defects.FULL_NETWORK.cause(finding.strip(), reasons=(reason,), tick=tick)


def blame_full_network(section: Section, before: Section, tick: int) -> Section:
    """Explain the checks that failed because the network's message buffer ran out of space.

    Args:
        section: The checks of the whole log. A copy with the new explanations is returned.
        before: The checks of the log up to `tick`. A check that fails there has another cause.
        tick: The tick in which the buffer filled up.
    """
    cause = full_network_cause(tick)

    def blame(check: Check, earlier: Check) -> Check:
        if check.passed or not earlier.passed or check.explanation is None:
            return check
        why = replace(check.explanation, causes=(cause.text,), specific=True, defects=(cause,))
        return replace(check, explanation=why)

    return Section.of(list(map(blame, section.checks, before.checks, strict=False)))
