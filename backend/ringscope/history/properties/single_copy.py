"""Calls on a single copy of a key, which linearizability is checked against.

Their meaning is the model `workloads.Store`.  That repeats on purpose what `actions.operations`
declares for the store: if both read the same table, a mistake in it would pass the check.
"""

from collections.abc import Mapping
from typing import Any, Final, TypeAlias

import msgspec
from msgspec.structs import replace

from ringscope.actions.line_parser import quote_word
from ringscope.events import OperationEnded, OperationStarted, Outcome
from ringscope.workloads.answers import answer_text
from ringscope.workloads.declared import DeclaredWorkload
from ringscope.workloads.shipped import Store
from ringscope.workloads.workload import Operation, RefusedError

STORE_MODEL = DeclaredWorkload(Store, ())
#: These ask only whether the key exists, and write what the client has sent.  A contradiction
#: among them gets a sentence of its own; for other kinds, the model's answer is quoted.
_PLAIN_KINDS = ("create", "read", "update", "delete")


class CallRule(msgspec.Struct, frozen=True, gc=False):
    """What a kind of operation does to a single copy: it `reads`, `stores` or `deletes`.

    exists: whether the key has to exist, or to be absent.
    is_plain: that is all its meaning; otherwise only `reads` is known.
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
                f"the checker of linearizability does not know the operation {kind!r}; "
                "add it to Store in workloads/shipped.py"
            )
        if kind not in _PLAIN_KINDS:
            return CallRule(exists=True, reads=found.reads)
        model, arguments = Store(), ["new"] * len(found.arguments)
        model.value = "old"
        try:
            getattr(model, kind)(*arguments)
        except RefusedError:
            self[kind] = CallRule(exists=False, stores=True, is_plain=True)
        else:
            self[kind] = CallRule(True, found.reads, model.value == "new", not model.value, True)
        return self[kind]


#: By kind, as the model shows them; an unknown one raises `ValueError`.
CALL_RULES: Mapping[str, CallRule] = _CallRules()


class Call(msgspec.Struct, frozen=True, gc=False):
    """An operation on a key, as its client sees it.

    client: its coordinator.
    value: that of a write, or the result of a successful read.
    started, ended: ticks; `ended` and `outcome` are None while it runs.
    of_workload: if a workload judges it instead of this model, all that is known of its kind.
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
        """Return the same call with its end."""
        value = event.value if self.reads or self.of_workload else self.value
        return replace(self, value=value, ended=event.tick, outcome=event.outcome)

    def as_operation(self) -> Operation:
        """Return the call as `STORE_MODEL` takes it."""
        wanted = len(STORE_MODEL.operations[self.kind].arguments)
        words = (*self.operands, self.value or "")[:wanted]
        request = " ".join([self.kind, *map(quote_word, words)])
        asked = self.transaction, self.kind, words, request, self.client, self.started
        return Operation(*asked, self.ended, self.outcome, self.answer)

    @property
    def answer(self) -> str:
        """The value that a read has returned, in JSON."""
        return answer_text(self.value) if self.returns else "null"

    @property
    def rule(self) -> CallRule:
        """That of its kind."""
        return self.of_workload or CALL_RULES[self.kind]

    @property
    def reads(self) -> bool:
        """Whether its kind never writes."""
        return (self.of_workload or CALL_RULES[self.kind]).reads

    @property
    def answered(self) -> bool:
        """Whether the client got a result: success or failure."""
        return self.outcome == "success" or self.outcome == "failure"

    @property
    def observes(self) -> bool:
        """Whether it changes nothing: a read, or a write that failed."""
        return (self.of_workload or CALL_RULES[self.kind]).reads or self.outcome == "failure"

    @property
    def returns(self) -> bool:
        """Whether it is a read that returned a value."""
        return (self.of_workload or CALL_RULES[self.kind]).reads and self.outcome == "success"


State: TypeAlias = Any
#: The result of `apply_call` if the call cannot have its outcome in this state.
REFUSED: Final = object()


def apply_call(value: str | None, call: Call) -> State:
    """Return the value of the key after a plain `call`, or `REFUSED`; None: the key does not exist.

    A write without a result counts as executed.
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
