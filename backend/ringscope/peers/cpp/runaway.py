"""Detect when a C++ solution exceeds the limits on messages, log lines, time or memory.

The module `peers.python.runaway` defines the limits on messages and log lines.
"""

from collections.abc import Iterator, Mapping, Sequence
from functools import cache
from typing import Any

from ringscope.emulnet.message import Envelope
from ringscope.events import Caller, NodeFailed, RunLimit
from ringscope.peers.cpp import wire
from ringscope.peers.cpp.code import UNNAMED, CppCode
from ringscope.peers.cpp.location import CodeLocation
from ringscope.peers.cpp.messages import CppMessage
from ringscope.peers.cpp.reply import split_reply
from ringscope.peers.python.runaway import LINE_BYTES, Allowance, ExcessOutput, dominant_stack

_SENDS = (wire.SENT, wire.REFUSED)
_LOGS = (wire.TEXT, wire.MEMBER, wire.RESULT)
#: If code has allocated this many megabytes when its time runs out, memory is reported as the
#: cause.
_HIGH_MEMORY_MB = 300


class RunawayWatch:
    """Checks the C++ peers of one run against the resource limits, which grow with `scale`."""

    def __init__(self, code: CppCode, scale: int) -> None:
        self._code = code
        self._sent = Allowance("messages", scale)
        self._logged = Allowance("log", scale)

    def end_tick(self) -> None:
        """Start a new tick in the counts of sent messages and of log lines."""
        self._sent.end_tick()
        self._logged.end_tick()

    def find_stop(
        self,
        now: int,
        calls: Sequence[wire.Call],
        inboxes: Mapping[int, Sequence[Envelope[Any]]],
        records: Sequence[wire.Record],
    ) -> NodeFailed | None:
        """Return the event that stops the run if the peers exceed a resource limit, or else None.

        `records` is the C++ process's reply to `calls`. Its messages and log lines are added to the
        counts. `inboxes` is used to name the messages that the peers were handling.
        """
        if not records:
            return None
        kinds = [record[0] for record in records]
        sent = self._sent
        logged = self._logged
        sent.remaining -= kinds.count(wire.SENT) + kinds.count(wire.REFUSED)
        logged.remaining -= kinds.count(wire.MEMBER)
        if wire.TEXT in kinds or wire.RESULT in kinds:
            texts = (record[-2] for record in records if record[0] in (wire.TEXT, wire.RESULT))
            logged.remaining -= sum(1 + len(text) // LINE_BYTES for text in texts)
        last = records[-1]
        exceeded = last[1] if last[0] == wire.STOPPED else None
        if exceeded in (wire.NO_TIME, wire.NO_MEMORY):
            number = next(record[1] for record in reversed(records) if record[0] == wire.CALL)
            return self._exhausted(now, calls[number], *last[1:])
        for allowance, counted, full_code, full_text in (
            (sent, _SENDS, wire.NETWORK_FULL, _NETWORK_FULL),
            (logged, _LOGS, wire.LOG_FULL, ""),
        ):
            is_full = exceeded == full_code
            if not is_full and allowance.remaining >= 0:
                continue
            allowance.deeds += self._deeds(now, calls, inboxes, records, counted)
            if is_full and allowance.deeds:
                return allowance.failure(now, self._code, full_text)
            if allowance.is_spent:
                return allowance.failure(now, self._code)
        return None

    def _deeds(
        self,
        now: int,
        calls: Sequence[wire.Call],
        inboxes: Mapping[int, Sequence[Envelope[Any]]],
        records: Sequence[wire.Record],
        counted: Sequence[int],
    ) -> Iterator[ExcessOutput]:
        """Yield the records whose kind is in `counted`, each with the call that produced it."""
        code = self._code
        locations = cache(lambda stack: _callers(code.lines.of(stack)))
        for call in split_reply(now, records, calls, inboxes, {}):
            call_id = now, call.step, call.receive_index
            handled = ""
            if call.handled:
                _, _, message = call.handled
                handled = _named(message) or "messages"
            for record in call.records:
                if record[0] not in counted:
                    continue
                kind = ""
                if record[0] == wire.SENT:
                    channel, payload = record[2:4]
                    kind = _named(CppMessage(code, channel, payload, b"", 0))
                yield ExcessOutput(call.peer, kind, locations(record[-1]), call_id, handled)

    def _exhausted(
        self, now: int, call: wire.Call, exceeded: int, megabytes: int, stacks: Sequence[bytes]
    ) -> NodeFailed:
        lines = self._code.lines
        lines.of(b"".join(stacks))  # Look up all addresses with one call of the external tool.
        samples = [_callers(lines.of(stack)) for stack in stacks]
        locations = dominant_stack(samples)
        count = sum(sample[len(sample) - len(locations) :] == locations for sample in samples)
        first = locations[0] if locations else Caller(self._code.name, 0, wire.FUNCTIONS[call[0]])
        where = CodeLocation(first.file, first.line, first.function)
        line = lines.quote(where) if locations else where.function
        has_taken_memory = exceeded == wire.NO_MEMORY or megabytes >= _HIGH_MEMORY_MB
        limit: RunLimit = "memory" if has_taken_memory else "time"
        if exceeded == wire.NO_MEMORY:
            text = (
                f"The peers have used up their memory, so {line} failed. A different line may "
                "have allocated most of the memory."
            )
        else:
            took = f"have allocated {megabytes:,} MB of memory, and " if has_taken_memory else ""
            text = (
                f"The peers {took}have used up their processor time. Ringscope checked regularly "
                f"which line was running. In {count:,} of the last {len(stacks):,} checks, it was "
                f"{line}. On a faster machine, the run may continue for more ticks."
            )
        return NodeFailed(now, call[1], *where, "", text, locations[1:], limit=limit)


_NETWORK_FULL = (
    f"The peers sent more than {wire.MAX_SENT:,} messages in one tick, which is more than the "
    "course's network can hold."
)


def _named(message: CppMessage) -> str:
    return "" if (kind := message.kind) in UNNAMED else kind


def _callers(locations: Sequence[CodeLocation]) -> tuple[Caller, ...]:
    return tuple(Caller(*frame) for frame in dict.fromkeys(locations))
