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

#: Messages of one operation that its path has.
MAX_PATH = 200
#: The replies of at most this many operations are collected at a time. Nobody watches the single
#: operations of a larger batch, and their replies would slow down the run.
_MAX_FOLLOWED = 200
#: Replies are collected for this many ticks after the end of their operation.
_LATE_TICKS = 10


class Hop(msgspec.Struct, frozen=True, gc=False):
    """A message of an operation, sent in `tick`."""

    tick: int
    source: int
    target: int


class ReplicaAnswer(msgspec.Struct, frozen=True, gc=False):
    """A replica's answer to an operation."""

    tick: int
    peer: int
    ok: bool


class OperationView(msgspec.Struct, frozen=True, gc=False, omit_defaults=True):
    """A client operation so far; `ended` and `outcome` are null while it runs.

    `request`, `reads`: as in `OperationStarted`; with a request, `value` is the answer.
    `logged`: as in `OperationEnded`.
    `path`: of a node with a `RingLayout`, the first `MAX_PATH` messages before its end.
    `replies`: for each replica, the first message with which it has answered; the target 0 is the
    client. Left out if the messages are not known, as in a log. `answers` are different: they say
    what a replica did with its copy, whether or not it told any other peer.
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

    # These properties of its event read only fields that it has, too.
    writes: ClassVar[bool] = vars(OperationStarted)["writes"]
    asked: ClassVar[str] = vars(OperationStarted)["asked"]


class OperationTracker:
    """Collects `operations` by transaction.

    changed: the transactions whose view has changed, in order. The caller may clear it.
    """

    def __init__(self) -> None:
        self.operations: dict[int, OperationView] = {}
        self.changed: dict[int, None] = {}
        #: By transaction, source and target: the kind of the first request between two peers.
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
        """Process `event`; answers and ends of unknown operations are ignored."""
        if handler := self.handlers.get(type(event)):
            handler(event)

    def take(self, transaction: int) -> OperationView:
        """Return an operation and forget it, so that a long run needs little memory."""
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
        if known := self.operations.get(event.transaction):
            answers = (*known.answers, ReplicaAnswer(event.tick, event.peer, event.ok))
            self._update(replace(known, answers=answers))

    def _forwarded(self, event: OperationForwarded) -> None:
        known = self.operations.get(event.transaction)
        if known and len(known.path) < MAX_PATH:
            path = (*known.path, Hop(event.tick, event.source, event.target))
            self._update(replace(known, path=path))

    def _ended(self, event: OperationEnded) -> None:
        if known := self.operations.get(event.transaction):
            value = known.value if event.value is None else event.value
            ended, outcome, logged = event.tick, event.outcome, event.logged
            self._update(replace(known, ended=ended, outcome=outcome, value=value, logged=logged))

    def _sent(self, event: _OperationMessagesSent) -> None:
        """Tell replies from requests.

        A reply goes to the client, to the coordinator, or back to a peer that has sent a request.
        In the last case it must be of another kind than the request, because the coordinator may
        repeat a request to itself, and two replicas may send each other the same update.
        """
        for transaction, kind, source, target in event.messages:
            if (requests := self._requests.get(transaction)) is None:
                continue
            known = self.operations[transaction]
            if known.replies is None:
                self._update(known := replace(known, replies=()))
            is_to_coordinator = source != target == known.coordinator
            is_sent_back = requests.get((target, source), kind) != kind
            if not (target == 0 or is_to_coordinator or is_sent_back):
                requests.setdefault((source, target), kind)
            elif source in known.replicas:
                replies = known.replies or ()
                if source not in [reply.source for reply in replies]:
                    self._update(
                        replace(known, replies=(*replies, Hop(event.tick, source, target)))
                    )

    def _forget_requests(self, ended_before: int) -> None:
        for transaction in [*self._requests]:
            if (ended := self.operations[transaction].ended) is not None and ended < ended_before:
                del self._requests[transaction]

    def _update(self, operation: OperationView) -> None:
        self.operations[operation.transaction] = operation
        self.changed[operation.transaction] = None
