"""Requests that may have to wait, as for a lock, a permit or an item: when is an answer due?

The workload's model refuses what it cannot grant yet, and a node may let such a request wait
instead.  A client gives up after its timeout, but its request may stay in a queue, so late answers
count here as any others.  Whether a node refuses or lets wait, a trial shows.
"""

from collections import deque
from collections.abc import Callable, Iterator
from contextlib import suppress
from functools import lru_cache
from types import SimpleNamespace
from typing import TYPE_CHECKING, cast

from ringscope.actions.param_types import MAX_TICKS
from ringscope.events import OperationAnsweredLate, OperationEnded, OperationStarted
from ringscope.history.properties.calm import recovery_ticks
from ringscope.scenario import Scenario, ScenarioError
from ringscope.simulation.inputs import RunInputs
from ringscope.workloads.checker import TooHardError
from ringscope.workloads.declared import DeclaredWorkload, WorkloadError
from ringscope.workloads.linearizable import Linearizable
from ringscope.workloads.workload import Operation, Workload

if TYPE_CHECKING:
    from ringscope.nodes.loading.code import NodeCode

#: Operations of a trial.
_TRIED = 60


def waiting_kinds(scenario: Scenario) -> frozenset[str]:
    """Return the kinds that the model may refuse, except those that the node refuses at once."""
    none = {"crud_test": None, "single_failure": None, "drop_messages": None}
    return _tried(scenario.with_(name=None, seed=1, timeline=(), ticks=MAX_TICKS, **none))


@lru_cache(maxsize=32)
def _tried(bare: Scenario) -> frozenset[str]:
    """Play random operations without faults, one after the other."""
    from ringscope.nodes.inspection.tracing import silence
    from ringscope.workloads.draws import Draws

    workload, code = cast(DeclaredWorkload, bare.capabilities.workload), cast("NodeCode", bare.code)
    first, gap = bare.start_tick(bare.peers) + recovery_ticks(bare), bare.operation_timeout + 1
    ticks = range(first, MAX_TICKS - gap, gap)[:_TRIED]
    ends: list[OperationEnded] = []
    with silence(), code.shared.as_loaded(), suppress(ScenarioError):
        draws = Draws(workload, 1)
        asked = [draws.draw(tick, None) for tick in ticks]
        trial = bare.with_(ticks=max(ticks, default=0) + gap).with_actions(asked)
        RunInputs.of(trial).play([SimpleNamespace(handlers={OperationEnded: ends.append})])
    refused = {one.kind for one in ends if one.outcome == "failure"}
    unanswered = {one.kind for one in ends if one.outcome in ("timeout", "lost")}
    return workload.waiting - (refused - unanswered)


class Waiters:
    """The operations on one object.  The model is run only once a timeout raises a question.

    changed: the tick in which a write was last confirmed.
    """

    def __init__(self, scenario: Scenario, may_wait: Callable[[str], bool]) -> None:
        self.changed, workload = -1, cast(DeclaredWorkload, scenario.capabilities.workload)
        self._workload, self._may_wait = workload, may_wait
        self._unanswered: dict[int, Operation] = {}  # by transaction
        self._news: deque[tuple[Operation, bool]] = deque()  # each with whether it has ended
        self._checker: Linearizable | None = None
        self._is_known = workload.cls.judge is Workload.judge  # else no model has its state

    def begin(self, event: OperationStarted) -> None:
        """Add an operation."""
        arguments = self._workload.arguments(event.kind, event.operands)
        asked = event.transaction, event.kind, arguments, event.request
        one = self._unanswered[event.transaction] = Operation(*asked, event.coordinator, event.tick)
        self._news.append((one, False))

    def answer(self, event: OperationEnded | OperationAnsweredLate) -> None:
        """Add the answer to an operation."""
        one = self._unanswered.pop(event.transaction)
        one.ended, one.outcome, one.text = event.tick, event.outcome, event.value or "null"
        self._news.append((one, True))
        if event.outcome == "success" and not self._workload.operations[one.kind].reads:
            self.changed = event.tick

    def has_to_wait(self, transaction: int) -> bool:
        """Return whether the model refuses a request now, or one that it may be queued behind."""
        one = self._unanswered[transaction]

        def ask(checker: Linearizable) -> bool:
            others = self._others(one)
            return checker.refuses(one) or any(checker.holds_up(other, one) for other in others)

        return self._ask(ask)

    def is_alone(self, transaction: int) -> bool:
        """Return whether no other request may wait, and none has changed anything meanwhile."""
        one = self._unanswered[transaction]
        return self.changed < one.started and not any(self._others(one))

    def could_be_granted(self, transaction: int, since: int, now: int) -> bool:
        """Return whether the model grants a request in all these ticks, in whatever order.

        An earlier request without an answer may have taken effect, unknown to its client.  A later
        one is no excuse: its client has waited in vain as well.
        """
        one = self._unanswered[transaction]
        in_vain = {other for other in self._unanswered.values() if other.number >= one.number}
        return self._ask(lambda checker: not checker.could_refuse(one, since, now, in_vain))

    def _others(self, one: Operation) -> Iterator[Operation]:
        return (op for op in self._unanswered.values() if op is not one and self._may_wait(op.kind))

    def _ask(self, question: Callable[[Linearizable], bool]) -> bool:
        """Return the answer of the checker; False if the state of the object is not known."""
        try:
            if self._is_known:
                checker = self._checker = self._checker or Linearizable(self._workload)
                while self._news and self._is_known:
                    one, has_ended = self._news.popleft()
                    if has_ended:
                        self._is_known = checker.check(one) is None
                    else:
                        checker.begin(one)
                if self._is_known:
                    return question(checker)
        except (TooHardError, WorkloadError):  # consistency reports these, and wrong answers
            self._is_known = False
        return False
