"""Follow the client operations that the course's store tests send, to know when each test ends."""

from collections import defaultdict
from collections.abc import Sequence
from dataclasses import dataclass, field

from ringscope.checking.course.timetable import CheckPlan
from ringscope.checking.history import Tracker
from ringscope.events import (
    OperationEnded,
    OperationStarted,
    PeerFailed,
    PeerStarted,
    ReplicaAnswered,
)
from ringscope.simulation.scenario import Scenario
from ringscope.simulation.scenario.course_driver import INVALID_KEY


@dataclass
class Batch:
    """The operations that one check tests. They all start in the same tick.

    Attributes:
        ended_at: The tick in which the last operation ended, or None before that.
        conclusive_at: The tick from which no missing log line is likely to come, if it is known.
        running: The number of operations that have not ended.
        unanswered: The number of answers that running replicas have yet to give.
        is_wrong: Whether an operation ended with another outcome than the check needs.
        may_log_later: Whether a coordinator that writes its own log has not logged its result.
        has_refusal: Whether a replica has refused an operation, for example for lack of the key.
    """

    plan: CheckPlan
    operations: list[OperationStarted] = field(default_factory=list)
    ended_at: int | None = None
    conclusive_at: int | None = None
    running: int = 0
    unanswered: int = 0
    is_wrong: bool = False
    may_log_later: bool = False
    has_refusal: bool = False


class OperationBatches(Tracker):
    """An event observer that groups a run's operations by the check that tests them.

    Attributes:
        by_check: The batch of each check, by the check's id.
        by_kind: All operations of the run so far whose log lines are graded, by their kind.
    """

    def __init__(self, scenario: Scenario, plans: Sequence[CheckPlan]) -> None:
        self._scenario = scenario
        self.by_check = {plan.id: Batch(plan) for plan in plans}
        self.by_kind: dict[str, list[OperationStarted]] = defaultdict(list)
        self._by_start = {
            (plan.starts_at, plan.subject, plan.uses_missing_key): self.by_check[plan.id]
            for plan in plans
        }
        self._by_transaction: dict[int, Batch] = {}
        self._crashed: set[int] = set()
        self.handlers = {
            OperationStarted: self._on_start,
            ReplicaAnswered: self._on_answer,
            OperationEnded: self._on_end,
            PeerFailed: lambda event: self._crashed.add(event.peer),
            PeerStarted: lambda event: self._crashed.discard(event.peer),
        }

    def _on_start(self, event: OperationStarted) -> None:
        if event.is_uncounted:
            return
        self.by_kind[event.kind].append(event)
        if batch := self._by_start.get((event.tick, event.kind, event.key == INVALID_KEY)):
            self._by_transaction[event.transaction] = batch
            batch.operations.append(event)
            batch.running += 1
            batch.ended_at = batch.conclusive_at = None
            replicas = len(event.replicas) or self._scenario.replicas
            batch.unanswered += replicas - len(self._crashed.intersection(event.replicas))

    def _on_answer(self, event: ReplicaAnswered) -> None:
        if batch := self._by_transaction.get(event.transaction):
            batch.unanswered -= 1
            batch.has_refusal |= not event.ok

    def _on_end(self, event: OperationEnded) -> None:
        batch = self._by_transaction.get(event.transaction)
        if batch is None:
            return
        batch.running -= 1
        if event.outcome == "timeout" and not event.logged:
            # A student's C++ has its own timeout, which may be longer than the scenario's.
            batch.may_log_later |= self._scenario.capabilities.writes_log
        if event.outcome != "lost":
            batch.is_wrong |= (event.outcome == "success") != batch.plan.needs_success
        if batch.running:
            return
        batch.ended_at = event.tick
        if not batch.may_log_later:
            # An operation ends at its quorum, so the last replica may still write its line.
            deadline = batch.plan.starts_at + self._scenario.operation_timeout
            is_complete = batch.is_wrong or batch.unanswered <= 0
            batch.conclusive_at = event.tick if is_complete else max(event.tick, deadline)
