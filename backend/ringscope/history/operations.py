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
)

#: Messages of one operation that its path has.
MAX_PATH = 200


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

    # These properties of its event read only fields that it has, too.
    writes: ClassVar[bool] = vars(OperationStarted)["writes"]
    asked: ClassVar[str] = vars(OperationStarted)["asked"]


class OperationTracker:
    """Collects `operations` by transaction."""

    def __init__(self) -> None:
        self.operations: dict[int, OperationView] = {}
        self.handlers: dict[type[Any], Callable[[Any], None]] = {
            OperationStarted: self._started,
            ReplicaAnswered: self._answered,
            OperationForwarded: self._forwarded,
            OperationEnded: self._ended,
        }

    def on_event(self, event: AnyEvent) -> None:
        """Process `event`; answers and ends of unknown operations are ignored."""
        if handler := self.handlers.get(type(event)):
            handler(event)

    def _started(self, event: OperationStarted) -> None:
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
            self.operations[event.transaction] = replace(known, answers=answers)

    def _forwarded(self, event: OperationForwarded) -> None:
        known = self.operations.get(event.transaction)
        if known and len(known.path) < MAX_PATH:
            path = (*known.path, Hop(event.tick, event.source, event.target))
            self.operations[event.transaction] = replace(known, path=path)

    def _ended(self, event: OperationEnded) -> None:
        if known := self.operations.get(event.transaction):
            value = known.value if event.value is None else event.value
            self.operations[event.transaction] = replace(
                known, ended=event.tick, outcome=event.outcome, value=value, logged=event.logged
            )
