"""Model a key as a plain variable, so that the linearizability check knows the right answers.

The behaviour of each operation comes from `workloads.Store`. It is deliberately not shared with the
real store (`actions.operations`), because a bug in shared code would go unnoticed.
"""

from collections.abc import Mapping
from typing import Any, Final

import msgspec
from msgspec.structs import replace

from ringscope.actions.line_parser import quote_word
from ringscope.events import OperationEnded, OperationStarted, Outcome
from ringscope.workloads.answers import answer_text
from ringscope.workloads.declared import DeclaredWorkload
from ringscope.workloads.shipped import Store
from ringscope.workloads.workload import Operation, RefusedError

STORE_MODEL = DeclaredWorkload(Store, ())
#: The *plain* kinds only test whether the key exists, and write the client's value unchanged. Their
#: contradictions get a specific explanation. For other kinds, the model's answer is quoted.
_PLAIN_KINDS = ("create", "read", "update", "delete")


class CallRule(msgspec.Struct, frozen=True, gc=False):
    """Describes what a kind of operation does to a key: read it, store a value, or delete it.

    Attributes:
        exists: True if the key must exist for the operation to succeed, False if it must be absent.
        reads: Whether the operation is read-only.
        is_plain: Whether it is a create, read, update or delete. If not, only `reads` is valid.
    """

    exists: bool
    reads: bool = False
    stores: bool = False
    deletes: bool = False
    is_plain: bool = False


class _CallRules(dict[str, CallRule]):
    def __missing__(self, kind: str) -> CallRule:
        if (found := STORE_MODEL.operations.get(kind)) is None:
            raise ValueError(
                f"the linearizability checker does not know the operation {kind!r}; add it to "
                "Store in workloads/shipped.py"
            )
        if kind not in _PLAIN_KINDS:
            return CallRule(exists=True, reads=found.reads)
        model = Store()
        arguments = ["new"] * len(found.arguments)
        model.value = "old"
        try:
            getattr(model, kind)(*arguments)
        except RefusedError:
            self[kind] = CallRule(exists=False, stores=True, is_plain=True)
        else:
            self[kind] = CallRule(
                exists=True,
                reads=found.reads,
                stores=model.value == "new",
                deletes=not model.value,
                is_plain=True,
            )
        return self[kind]


#: The rule for each kind, found by running the model. An unknown kind raises `ValueError`.
CALL_RULES: Mapping[str, CallRule] = _CallRules()


class Call(msgspec.Struct, frozen=True, gc=False):
    """An operation on a key, as its client sees it.

    Attributes:
        client: The peer that coordinates the operation.
        value: The value of a write, or the result of a successful read.
        ended: The tick in which it ended. This and `outcome` are None while it is running.
        of_workload: If a user's workload defines the operation, its `CallRule`. Otherwise None.
    """

    transaction: int
    client: int
    kind: str
    value: str | None
    started: int
    ended: int | None
    outcome: Outcome | None
    operands: tuple[str, ...] = ()
    of_workload: CallRule | None = None

    @classmethod
    def from_event(cls, event: OperationStarted) -> "Call":
        """Return the call of an operation that has just started."""
        request = event.transaction, event.coordinator, event.kind, event.value
        rule = CallRule(exists=True, reads=event.reads) if event.request else None
        return cls(*request, event.tick, None, None, event.operands, rule)

    def completed(self, event: OperationEnded) -> "Call":
        """Return a copy of this call with the end tick, outcome and result from `event`."""
        value = event.value if self.reads or self.of_workload else self.value
        return replace(self, value=value, ended=event.tick, outcome=event.outcome)

    def as_operation(self) -> Operation:
        """Convert the call to the `Operation` that the workload checkers use."""
        wanted = len(STORE_MODEL.operations[self.kind].arguments)
        words = (*self.operands, self.value or "")[:wanted]
        request = " ".join([self.kind, *map(quote_word, words)])
        asked = self.transaction, self.kind, words, request, self.client, self.started
        return Operation(*asked, self.ended, self.outcome, self.answer)

    @property
    def answer(self) -> str:
        """The value that a successful read has returned, as JSON. It is "null" for other calls."""
        return answer_text(self.value) if self.returns else "null"

    @property
    def rule(self) -> CallRule:
        """The `CallRule` that describes what this kind of operation does to a key."""
        return self.of_workload or CALL_RULES[self.kind]

    @property
    def reads(self) -> bool:
        """Whether this kind of operation is read-only."""
        return (self.of_workload or CALL_RULES[self.kind]).reads

    @property
    def answered(self) -> bool:
        """Whether the client got a result: success or failure."""
        return self.outcome == "success" or self.outcome == "failure"

    @property
    def observes(self) -> bool:
        """Whether the call leaves the key unchanged, because it is a read or a refused write."""
        return (self.of_workload or CALL_RULES[self.kind]).reads or self.outcome == "failure"

    @property
    def returns(self) -> bool:
        """Whether the call is a successful read, and so has returned a value."""
        return (self.of_workload or CALL_RULES[self.kind]).reads and self.outcome == "success"


type State = Any
#: The result of `apply_call` if the call cannot have its outcome in this state.
REFUSED: Final = object()


def apply_call(value: str | None, call: Call) -> State:
    """Apply `call` to a single copy of a key that has `value`, and return the new value.

    The call is a create, read, update or delete. A value of None means that the key does not exist.
    The result is `REFUSED` if the call's outcome is impossible for `value`. A write without an
    answer is treated as executed.
    """
    rule = CALL_RULES[call.kind]
    is_possible = rule.exists == (value is not None)
    if call.outcome == "failure":
        return REFUSED if is_possible else value
    if not is_possible:
        return REFUSED
    if rule.reads:
        return value if value == call.value else REFUSED
    return call.value if rule.stores else None
