"""Decide whether an unanswered request is rightly waiting, for example for a lock that is taken.

A workload's *model* is a simple reference implementation. It refuses a request that it cannot grant
yet, but a node may queue the request instead. A short simulation shows which of the two the node
does. A queued request may be answered after its client has timed out, so we record late answers.
"""

from collections import deque
from collections.abc import Callable, Iterator
from contextlib import suppress
from functools import lru_cache
from types import SimpleNamespace
from typing import TYPE_CHECKING, cast

from ringscope.actions.param_types import MAX_TICKS
from ringscope.checking.properties.fault_free import recovery_ticks
from ringscope.events import OperationAnsweredLate, OperationEnded, OperationStarted
from ringscope.simulation.inputs import RunInputs
from ringscope.simulation.scenario import Scenario, ScenarioError
from ringscope.workloads.checker import TooHardError
from ringscope.workloads.declared import DeclaredWorkload, WorkloadError
from ringscope.workloads.linearizable import Linearizable
from ringscope.workloads.workload import Operation, Workload

if TYPE_CHECKING:
    from ringscope.peers.python.loading.code import NodeCode

#: The number of operations in a trial run.
_TRIAL_OPERATIONS = 60


def waiting_kinds(scenario: Scenario) -> frozenset[str]:
    """Return the kinds of operations that the node may keep waiting, such as acquiring a lock.

    The candidates are the operations that can be refused. A short simulation removes those that the
    node refuses instead of queueing them. The result is cached.
    """
    none = {"crud_test": None, "single_failure": None, "drop_messages": None}
    return _tried(scenario.with_(name=None, seed=1, timeline=(), ticks=MAX_TICKS, **none))


@lru_cache(maxsize=32)
def _tried(bare: Scenario) -> frozenset[str]:
    """Return the kinds of operations that the node may keep waiting, judging by a trial run.

    `bare` is a scenario without actions. The trial adds random operations, one at a time.
    """
    from ringscope.peers.python.inspection.tracing import silence
    from ringscope.workloads.draws import Draws

    workload = cast(DeclaredWorkload, bare.capabilities.workload)
    code = cast("NodeCode", bare.code)
    first = bare.start_tick(bare.peers) + recovery_ticks(bare)
    gap = bare.operation_timeout + 1
    ticks = range(first, MAX_TICKS - gap, gap)[:_TRIAL_OPERATIONS]
    ends: list[OperationEnded] = []
    with silence(), code.shared.as_loaded(), suppress(ScenarioError):
        draws = Draws(workload, 1)
        requests = [draws.draw(tick, None) for tick in ticks]
        trial = bare.with_(ticks=max(ticks, default=0) + gap).with_actions(requests)
        RunInputs.of(trial).run([SimpleNamespace(handlers={OperationEnded: ends.append})])
    refused = {end.kind for end in ends if end.outcome == "failure"}
    unanswered = {end.kind for end in ends if end.outcome in ("timeout", "lost")}
    return workload.waiting - (refused - unanswered)


class Waiters:
    """Decides whether a request on one object, such as a lock, has a valid reason to wait.

    It replays the object's operations on the workload's reference model, when a timeout has to be
    explained. If the object's state is unknown, for example after a wrong answer, `has_to_wait` and
    `could_be_granted` return False.

    Args:
        may_wait: Returns whether the node may queue the given kind of operation.

    Attributes:
        changed: The tick of the last successful write.
    """

    def __init__(self, scenario: Scenario, may_wait: Callable[[str], bool]) -> None:
        self.changed = -1
        workload = cast(DeclaredWorkload, scenario.capabilities.workload)
        self._workload = workload
        self._may_wait = may_wait
        self._unanswered: dict[int, Operation] = {}  # by transaction
        # The starts (False) and ends (True) that the checker has not processed yet.
        self._unprocessed: deque[tuple[Operation, bool]] = deque()
        self._checker: Linearizable | None = None
        # With a custom `judge`, there is no model that tracks the object's state.
        self._is_known = workload.cls.judge is Workload.judge

    def begin(self, event: OperationStarted) -> None:
        """Record the start of an operation."""
        arguments = self._workload.arguments(event.kind, event.operands)
        asked = event.transaction, event.kind, arguments, event.request
        operation = self._unanswered[event.transaction] = Operation(
            *asked, event.coordinator, event.tick
        )
        self._unprocessed.append((operation, False))

    def answer(self, event: OperationEnded | OperationAnsweredLate) -> None:
        """Record the answer to an operation, which may arrive after its timeout."""
        operation = self._unanswered.pop(event.transaction)
        operation.ended = event.tick
        operation.outcome = event.outcome
        operation.text = event.value or "null"
        self._unprocessed.append((operation, True))
        if event.outcome == "success" and not self._workload.operations[operation.kind].reads:
            self.changed = event.tick

    def has_to_wait(self, transaction: int) -> bool:
        """Return whether the request `transaction` has a valid reason to wait now.

        For example, it asks for a lock that is taken, or it may be queued behind a blocked request.
        """
        request = self._unanswered[transaction]

        def ask(checker: Linearizable) -> bool:
            others = self._others(request)
            return checker.refuses(request) or any(
                checker.holds_up(other, request) for other in others
            )

        return self._ask(ask)

    def is_alone(self, transaction: int) -> bool:
        """Return whether the request `transaction` has had no competition.

        That means that no other request may be waiting, and no write has succeeded since it began.
        """
        request = self._unanswered[transaction]
        return self.changed < request.started and not any(self._others(request))

    def could_be_granted(self, transaction: int, since: int, now: int) -> bool:
        """Return whether the request `transaction` could have succeeded in ticks `since` to `now`.

        For example, its lock was certainly free during that whole time. The result is False if an
        earlier unanswered request may have taken the lock. Later unanswered requests are ignored.
        """
        request = self._unanswered[transaction]
        in_vain = {other for other in self._unanswered.values() if other.number >= request.number}
        return self._ask(lambda checker: not checker.could_refuse(request, since, now, in_vain))

    def _others(self, request: Operation) -> Iterator[Operation]:
        return (
            op for op in self._unanswered.values() if op is not request and self._may_wait(op.kind)
        )

    def _ask(self, question: Callable[[Linearizable], bool]) -> bool:
        """Update the linearizability checker with the recorded operations, and call `question`.

        Returns its result, or False if the state is unknown, for example after a wrong answer.
        """
        try:
            if self._is_known:
                checker = self._checker = self._checker or Linearizable(self._workload)
                while self._unprocessed and self._is_known:
                    operation, has_ended = self._unprocessed.popleft()
                    if has_ended:
                        self._is_known = checker.check(operation) is None
                    else:
                        checker.begin(operation)
                if self._is_known:
                    return question(checker)
        except TooHardError, WorkloadError:  # The consistency property reports these errors.
            self._is_known = False
        return False
