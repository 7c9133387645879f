"""Track the client operations that are sent to a user's nodes.

Clients are outside the simulated network, so any peer can answer them without delay.
"""

from collections.abc import Collection
from contextlib import suppress
from typing import Any

import msgspec

from ringscope.emulnet.message import Envelope
from ringscope.events import OperationAnsweredLate, OperationEnded, OperationStarted, Outcome
from ringscope.peers.store.messages import Version
from ringscope.peers.store.node import Emit
from ringscope.workloads.answers import answer_text
from ringscope.workloads.declared import DeclaredWorkload


class ClientCall(msgspec.Struct):
    """A client operation and its progress.

    Attributes:
        value: The value to write, or None if the operation writes no value.
        answers: Maps each peer that read or wrote the key to whether that succeeded on this peer.
    """

    started: OperationStarted
    value: str | None
    answers: dict[int, bool] = {}

    @property
    def version(self) -> Version:
        """The version of the copies that this operation writes."""
        return self.started.tick, self.started.transaction, self.started.coordinator


class NodeClients:
    """Tracks the client operations of one run, and emits their start and end events.

    Attributes:
        pending: The operations that have no outcome yet, by transaction number.
        recent: The operations younger than the timeout, including finished ones, because a replica
            may do its part after the client got the answer.
        writes: Maps (key, value) to the last operation that tried to write it. A delete has the
            value None.
        late: Operations that timed out and may still be answered. Only the kinds in `waiting`, such
            as taking a lock, are kept here.
    """

    def __init__(
        self,
        timeout: int,
        emit: Emit,
        waiting: Collection[str] = (),
        workload: DeclaredWorkload | None = None,
    ) -> None:
        self.late: dict[int, ClientCall] = {}
        self._waiting = waiting
        self._workload = workload
        self.pending: dict[int, ClientCall] = {}
        self.recent: dict[int, ClientCall] = {}
        self.writes: dict[tuple[str, str | None], ClientCall] = {}
        self.count = 0
        self._timeout = timeout
        self._emit = emit

    def start(self, started: OperationStarted, value: str | None) -> ClientCall:
        """Record a new operation and emit its `started` event."""
        self.count = started.transaction
        call = self.pending[self.count] = self.recent[self.count] = ClientCall(started, value)
        if self._workload:
            call.value = value = self._workload.written(started.kind, started.operands) or ""
        if started.writes:
            self.writes[started.key, value] = call
        self._emit(started)
        return call

    def end(self, now: int, transaction: int, outcome: Outcome, read: str | None = None) -> None:
        """Emit the outcome of an operation. Do nothing if the operation has already ended."""
        if call := self.pending.pop(transaction, None):
            op = call.started
            answers = call.answers.values()
            value = call.value if op.writes and not op.request else read
            self._emit(
                OperationEnded(
                    now, transaction, op.kind, op.key, value, op.coordinator, outcome,
                    sum(answers), len(answers),
                )
            )  # fmt: skip
            if outcome == "timeout" and op.kind in self._waiting:
                self.late[transaction] = call

    def answer_late(self, now: int, transaction: int, outcome: Outcome, value: object) -> None:
        """Emit an event for an answer that came after the operation `transaction` timed out.

        The operation must be in `self.late`. The client does not receive the answer.
        """
        if self.late.pop(transaction).started.reads and value is None:
            outcome = "failure"
        # A value that is not JSON must not crash the node.
        with suppress(TypeError, RecursionError):
            self._emit(OperationAnsweredLate(now, transaction, outcome, answer_text(value)))

    def waiting_at(self, peer: int) -> list[int]:
        """Return the transaction numbers of the pending operations that were sent to `peer`."""
        return [number for number, call in self.pending.items() if call.started.coordinator == peer]

    def describe_cause(self, handled: Envelope[Any] | None, transaction: int) -> str:
        """Describe the message that a call has `handled`, or else its operation, or return ""."""
        if handled is not None:
            sender, _, message = handled
            return f"{message.text()} from peer {sender}"
        if operation := self.recent.get(transaction):
            started = operation.started
            request = started.request or f"a {started.kind} of {started.key}"
            return f"operation {transaction}, {request}"
        return ""

    def expire(self, now: int) -> None:
        """End the operations that have reached the timeout."""
        while self.recent:
            transaction = next(iter(self.recent))
            if now - self.recent[transaction].started.tick < self._timeout:
                return
            self.end(now, transaction, "timeout")
            del self.recent[transaction]
