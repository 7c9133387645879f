"""Client operations with their answers and outcomes, collected from events."""

from collections.abc import Callable, Sequence
from typing import Any, ClassVar

import msgspec
from msgspec.structs import replace

from ringscope.events import (
    AnyEvent,
    LoggedEnd,
    OperationEnded,
    OperationForwarded,
    OperationStarted,
    Outcome,
    ReplicaAnswered,
    _OperationMessagesSent,
)

#: The maximum number of messages that are recorded in an operation's `path`.
MAX_PATH = 200
#: The maximum number of operations whose replies are collected at one time. Nobody inspects the
#: individual operations of a larger batch, and collecting their replies would slow down the run.
_MAX_FOLLOWED = 200
#: Replies are collected for this many ticks after the end of their operation.
_LATE_TICKS = 10


class Hop(msgspec.Struct, frozen=True, gc=False):
    """A message that belongs to a client operation, sent in `tick` from `source` to `target`."""

    tick: int
    source: int
    target: int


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

    # We borrow these properties from `OperationStarted`. They read only fields that both classes
    # have.
    writes: ClassVar[bool] = vars(OperationStarted)["writes"]
    asked: ClassVar[str] = vars(OperationStarted)["asked"]


class OperationTracker:
    """Collects the client operations of a run in `operations`, by transaction number.

    `changed` is an ordered set of the transactions that have changed. The caller may clear it.
    """

    def __init__(self) -> None:
        self.operations: dict[int, OperationView] = {}
        self.changed: dict[int, None] = {}
        #: For each transaction, the kind of the first request from each source to each target.
        self._requests: dict[int, dict[tuple[int, int], str]] = {}
        self._last_start = -1
        self.handlers: dict[type[Any], Callable[[Any], None]] = {
            OperationStarted: self._started,
            ReplicaAnswered: self._answered,
            OperationForwarded: self._forwarded,
            _OperationMessagesSent: self._sent,
            OperationEnded: self._ended,
        }

    def on_event(self, event: AnyEvent) -> None:
        """Add the operation that `event` starts, or update the known operation it belongs to."""
        if handler := self.handlers.get(type(event)):
            handler(event)

    def take(self, transaction: int) -> OperationView:
        """Remove and return an operation, so that a long run needs little memory."""
        self.changed.pop(transaction, None)
        self._requests.pop(transaction, None)
        return self.operations.pop(transaction)

    def _started(self, event: OperationStarted) -> None:
        if event.tick != self._last_start:
            self._last_start = event.tick
            self._forget_requests(event.tick - _LATE_TICKS)
        if event.replicas and len(self._requests) < _MAX_FOLLOWED:
            self._requests[event.transaction] = {}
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
            ended, outcome, logged = event.tick, event.outcome, event.logged
            self._update(
                replace(operation, ended=ended, outcome=outcome, value=value, logged=logged)
            )

    def _sent(self, event: _OperationMessagesSent) -> None:
        """Record the first reply of each replica among the messages in `event`.

        Messages are not labelled as replies, so a message counts as one if it goes:

        - to the client, or from another peer to the coordinator, or
        - back to the sender of a request, with another kind. (Replicas may swap the same update.)
        """
        for transaction, kind, source, target in event.messages:
            if (requests := self._requests.get(transaction)) is None:
                continue
            operation = self.operations[transaction]
            if operation.replies is None:
                self._update(operation := replace(operation, replies=()))
            is_to_coordinator = source != target == operation.coordinator
            is_sent_back = requests.get((target, source), kind) != kind
            if not (target == 0 or is_to_coordinator or is_sent_back):
                requests.setdefault((source, target), kind)
            elif source in operation.replicas:
                replies = operation.replies or ()
                if source not in [reply.source for reply in replies]:
                    self._update(
                        replace(operation, replies=(*replies, Hop(event.tick, source, target)))
                    )

    def _forget_requests(self, ended_before: int) -> None:
        for transaction in [*self._requests]:
            if (ended := self.operations[transaction].ended) is not None and ended < ended_before:
                del self._requests[transaction]

    def _update(self, operation: OperationView) -> None:
        self.operations[operation.transaction] = operation
        self.changed[operation.transaction] = None
