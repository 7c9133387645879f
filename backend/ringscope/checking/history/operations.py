"""Client operations with their answers and outcomes, collected from events."""

from collections.abc import Sequence
from typing import ClassVar

import msgspec
from msgspec.structs import replace

from ringscope.checking.history import Tracker
from ringscope.events import (
    Hop,
    LoggedEnd,
    OperationEnded,
    OperationForwarded,
    OperationStarted,
    Outcome,
    ReplicaAnswered,
    ReplyTally,
    _RepliesChanged,
)

#: The maximum number of messages that are recorded in an operation's `path`.
MAX_PATH = 200


class ReplicaAnswer(msgspec.Struct, frozen=True, gc=False):
    """Whether the replica `peer` could carry out its part of an operation in `tick`."""

    tick: int
    peer: int
    ok: bool


class OperationView(msgspec.Struct, frozen=True, gc=False, omit_defaults=True):
    """The current state of a client operation. `ended` and `outcome` are null while it runs.

    Attributes:
        value: The value written or read. If there is a `request`, it is the answer as JSON.
        answers: Whether each replica could carry out the operation, even if it sent no reply.
        request: The request line of a workload's operation, such as `write x 3`, else empty.
        reads: Whether this is a workload's operation that changes nothing.
        logged: For a timeout, what a student's C++ logged instead of a valid answer.
        path: The operation's first 200 messages, if the user's code declares a ring layout.
        replies: Each replica's first reply. Its `target` is 0 if it went to the client. The field
            is left out if replies were not tracked, as in the replay of a log or a very large
            batch.
        tallies: The states of the replies after each tick in which they changed. The field is left
            out if it is unknown whether the replies arrived.
    """

    transaction: int
    kind: str
    key: str
    value: str | None
    coordinator: int
    replicas: Sequence[int]
    quorum: int
    started: int
    answers: Sequence[ReplicaAnswer]
    ended: int | None
    outcome: Outcome | None
    operands: tuple[str, ...] = ()
    request: str = ""
    reads: bool = False
    logged: LoggedEnd = ""
    path: tuple[Hop, ...] = ()
    replies: tuple[Hop, ...] | None = None
    tallies: tuple[ReplyTally, ...] | None = None

    # We borrow these properties from `OperationStarted`. They read only fields that both classes
    # have.
    writes: ClassVar[bool] = vars(OperationStarted)["writes"]
    asked: ClassVar[str] = vars(OperationStarted)["asked"]


class OperationTracker(Tracker):
    """Collects the client operations of a run in `operations`, by transaction number.

    `changed` is an ordered set of the transactions that have changed. The caller may clear it.
    """

    def __init__(self) -> None:
        self.operations: dict[int, OperationView] = {}
        self.changed: dict[int, None] = {}
        self.handlers = {
            OperationStarted: self._started,
            ReplicaAnswered: self._answered,
            OperationForwarded: self._forwarded,
            _RepliesChanged: self._replies_changed,
            OperationEnded: self._ended,
        }

    def take(self, transaction: int) -> OperationView:
        """Remove and return an operation, so that a long run needs little memory."""
        self.changed.pop(transaction, None)
        return self.operations.pop(transaction)

    def _started(self, event: OperationStarted) -> None:
        self.changed[event.transaction] = None
        self.operations[event.transaction] = OperationView(
            transaction=event.transaction,
            kind=event.kind,
            key=event.key,
            value=event.value,
            coordinator=event.coordinator,
            replicas=tuple(event.replicas),
            quorum=event.quorum,
            started=event.tick,
            answers=(),
            ended=None,
            outcome=None,
            operands=event.operands,
            request=event.request,
            reads=event.reads,
        )

    def _answered(self, event: ReplicaAnswered) -> None:
        if operation := self.operations.get(event.transaction):
            answers = (*operation.answers, ReplicaAnswer(event.tick, event.peer, event.ok))
            self._update(replace(operation, answers=answers))

    def _forwarded(self, event: OperationForwarded) -> None:
        operation = self.operations.get(event.transaction)
        if operation and len(operation.path) < MAX_PATH:
            path = (*operation.path, Hop(event.tick, event.source, event.target))
            self._update(replace(operation, path=path))

    def _ended(self, event: OperationEnded) -> None:
        if operation := self.operations.get(event.transaction):
            value = operation.value if event.value is None else event.value
            ended = event.tick
            outcome = event.outcome
            logged = event.logged
            self._update(
                replace(operation, ended=ended, outcome=outcome, value=value, logged=logged)
            )

    def _replies_changed(self, event: _RepliesChanged) -> None:
        operations = self.operations
        changed = self.changed
        for transaction, replies, tallies in event.operations:
            if operation := operations.get(transaction):  # This inlines `_update`, for speed.
                operations[transaction] = replace(operation, replies=replies, tallies=tallies)
                changed[transaction] = None

    def _update(self, operation: OperationView) -> None:
        self.operations[operation.transaction] = operation
        self.changed[operation.transaction] = None
