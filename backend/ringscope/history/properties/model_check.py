"""Checks calls of any kind against the model of the store, by the checker of all workloads."""

from typing import NamedTuple

from ringscope.history.properties.order_search import SearchLimitError
from ringscope.history.properties.single_copy import STORE_MODEL, Call
from ringscope.phrasing import capitalize
from ringscope.workloads.answers import answer_text
from ringscope.workloads.checker import TooHardError, describe_result
from ringscope.workloads.linearizable import Linearizable
from ringscope.workloads.workload import Operation


class Contradiction(NamedTuple):
    """Calls that no order explains, the wrong one last, and a sentence about them.

    reason: if the model has worded it, why the last call is wrong.
    """

    calls: tuple[Call, ...]
    text: str
    reason: str = ""


class ModelCheck:
    """Checks the calls on one key, which may be added in any order."""

    def __init__(self) -> None:
        self.checker = Linearizable(STORE_MODEL)
        self._calls: dict[int, Call] = {}
        self._operations: dict[int, Operation] = {}
        self._new: list[tuple[int, bool, int]] = []  # tick, whether it is an end, transaction

    def add_call(self, call: Call) -> None:
        """Add a call when it starts, or when it has ended, or both."""
        if call.transaction not in self._calls:
            self._operations[call.transaction] = call.as_operation()
            self._new.append((call.started, False, call.transaction))
        if call.answered:
            self._new.append((call.ended or 0, True, call.transaction))
        self._calls[call.transaction] = call

    def contradiction(self) -> Contradiction | None:
        """Return the first one among the calls added; raises `SearchLimitError`."""
        new, self._new = sorted(self._new), []
        for tick, is_end, number in new:
            call, one = self._calls[number], self._operations[number]
            if not is_end:
                self.checker.begin(one)
                continue
            one.ended, one.outcome = tick, call.outcome
            one.text = answer_text(call.value if call.returns else None)
            try:
                mistake = self.checker.check(one)
            except TooHardError:
                raise SearchLimitError(tick) from None
            if mistake:
                calls = (*(self._calls[other.number] for other in mistake.others), call)
                text = f"{capitalize(describe_result(one, STORE_MODEL))}. {mistake.objection}"
                return Contradiction(calls, text, mistake.reason)
        return None
