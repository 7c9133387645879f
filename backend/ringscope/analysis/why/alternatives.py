"""Compute how operations would have ended in a slightly different run.

An *alternative* is the same run with one change: some actions are left out, the timeout is
different, or some restarts keep their disks. Alternatives are expensive, so they are cached and
share a work budget.
"""

from bisect import bisect_left
from collections import Counter, defaultdict
from collections.abc import Callable, Collection, Iterable, Sequence
from math import inf
from typing import NamedTuple

from ringscope.actions.operations import OPERATIONS, ClientOperation
from ringscope.analysis.why.minimal_causes import Actions
from ringscope.checking.properties.answers import AnswerTracker
from ringscope.checking.properties.single_copy import Call
from ringscope.checking.properties.wrong_answers import KeyAnswers, check_answers
from ringscope.events import ActionRejected, AnyEvent, OperationEnded, OperationStarted
from ringscope.simulation.rerun import ComputedTick, Rerun
from ringscope.simulation.scenario import Scenario

#: Computing an operation costs about as much as computing this many idle ticks.
OPERATION_TICKS = 5
#: Copying this many events from the original run costs about as much as one idle tick.
_EVENTS_PER_TICK = 4
_TRACKED_EVENTS = frozenset({ActionRejected, *AnswerTracker.events})


class _Request(NamedTuple):
    """What a client requested and when, for recognising the same operation in another run."""

    tick: int
    kind: str
    key: str
    operands: tuple[str, ...]
    value: str | None


class RequestId(NamedTuple):
    """Identifies the same client operation in a run and in modified reruns of it.

    Transaction numbers and coordinators cannot do this, because they may differ between the runs.
    `number` tells equal requests apart: it is 0 for the first, 1 for the second, and so on.
    """

    request: _Request
    number: int


class WorkLimitError(Exception):
    """Raised when an explanation needs more reruns than the work budget allows."""


class CallTracker:
    """Collects the client operations ("calls") of a run, with their results.

    Attributes:
        calls: The operations by key, and then by transaction number.
        ids: The `RequestId` of each transaction number.
    """

    def __init__(self, scenario: Scenario) -> None:
        self._answer_tracker = AnswerTracker(scenario) if scenario.workload else None
        self.calls: dict[str, dict[int, Call]] = defaultdict(dict)
        self.ids: dict[int, RequestId] = {}
        self._transactions: dict[RequestId, int] = {}
        self._requests: Counter[_Request] = Counter()
        # The start tick of each running operation, by key and transaction number.
        self._running: dict[str, dict[int, int]] = defaultdict(dict)
        self._answers: dict[str, KeyAnswers] = {}
        self._events: list[AnyEvent] = []
        self._tick = -1
        self._is_finished = False

    def on_tick(self, tick: ComputedTick) -> None:
        """Record the operations that started, ended or were rejected in `tick`."""
        self._tick = tick.number
        self._is_finished = tick.cluster.finished
        self._take([event for event in tick.events if type(event) in _TRACKED_EVENTS])

    def copy_events_before(self, other: "CallTracker", tick: int) -> int:
        """Copy the events that `other` recorded before `tick`, and return how many there were."""
        count = bisect_left(other._events, tick, key=lambda event: event.tick)
        self._take(other._events[:count])
        return count

    def _take(self, events: Sequence[AnyEvent]) -> None:
        self._events += events
        for event in events:
            if self._answer_tracker:
                self._answer_tracker.on_event(event)
            if isinstance(event, OperationStarted):
                request_id = self._next_id(event)
                self.ids[event.transaction] = request_id
                self._transactions[request_id] = event.transaction
                self.calls[event.key][event.transaction] = Call.from_event(event)
                self._running[event.key][event.transaction] = event.tick
            elif isinstance(event, ActionRejected) and isinstance(event.action, ClientOperation):
                self._next_id(event.action)
            elif isinstance(event, OperationEnded):
                calls = self.calls[event.key]
                calls[event.transaction] = calls[event.transaction].completed(event)
                self._running[event.key].pop(event.transaction, None)

    def _next_id(self, operation: OperationStarted | ClientOperation) -> RequestId:
        request = _Request(
            operation.tick, operation.kind, operation.key, operation.operands, operation.value
        )
        self._requests[request] += 1
        return RequestId(request, self._requests[request] - 1)

    def find(self, wanted: RequestId) -> Call | None:
        """Return the operation with this request id, or None if it has not started."""
        return self.calls[wanted.request.key].get(self._transactions.get(wanted, 0))

    def is_settled(self, wanted: RequestId) -> bool:
        """Return whether the result of the operation `wanted` is final, so that a rerun can stop.

        It is final once the operation and all concurrent operations on its key have ended. It is
        also final if the run is over, or if the operation failed to start in its tick.
        """
        call = self.find(wanted)
        request = wanted.request
        if call is None or self._is_finished:
            return request.tick <= self._tick
        running = self._running[request.key].values()
        return call.ended is not None and all(started > call.ended for started in running)

    def checked_answers(self, key: str) -> KeyAnswers:
        """Check the results of all operations on `key`, and return which of them are wrong.

        Call this only after the last tick, because the result is cached.
        """
        if self._answer_tracker:
            return self._answer_tracker.objects[key].answers(self.calls[key])
        if key not in self._answers:
            self._answers[key] = check_answers(self.calls[key].values())
        return self._answers[key]

    def actions_of(self, transaction: int) -> Actions:
        """Return the actions to cancel in order to leave one operation out of the run.

        Its scenario line may or may not name the coordinator, so the set has both spellings. The
        set is empty if an equal request occurs in the same tick, because both would be cancelled.
        """
        asked = self.ids[transaction].request
        tick, kind, key, operands, value = asked
        if self._requests[asked] > 1:
            return frozenset()
        coordinator = self.calls[key][transaction].client
        line = OPERATIONS[kind].of
        if self._answer_tracker:
            request = self._answer_tracker.workload.request
            return frozenset(request(tick, kind, key, operands, via) for via in (None, coordinator))
        return frozenset(line(tick, key, operands, value, via) for via in (None, coordinator))


class Alternatives:
    """Computes and caches variants of a run, such as the run without some of its actions.

    Args:
        calls: The client operations of the original run, with their results.
        wanted: The operations that will be explained. A variant that is needed for more than one of
            them is computed far enough for all.
        max_work: How many ticks may be computed in total. Each client operation in a variant counts
            as `OPERATION_TICKS` more ticks.
    """

    def __init__(
        self, rerun: Rerun, calls: CallTracker, wanted: Collection[RequestId], max_work: float
    ) -> None:
        self._rerun = rerun
        self._original_calls = calls
        self._wanted = sorted(wanted, key=lambda request_id: request_id.request.tick)
        self._work_left = self._work_for_timeouts = max_work
        self.is_limited = max_work < inf
        shared = rerun.cache.alternatives
        #: The cached alternatives, by the change that was made to the run.
        self._known: dict[object, CallTracker] = {} if shared is None else shared

    def without(self, actions: Actions, wanted: RequestId) -> CallTracker:
        """Run the scenario without `actions`, and return its client operations.

        The run may stop as soon as the result of the operation `wanted` is final. Raises
        `WorkLimitError` if the work budget is used up.
        """
        rerun = self._rerun
        return self._calls(actions, wanted, lambda: rerun.ticks_without(actions, rerun.until))

    def with_timeout(self, ticks: int, wanted: RequestId) -> CallTracker:
        """Run the scenario with an `OPERATION_TIMEOUT` of `ticks`, and return its operations.

        The run may stop as soon as the result of the operation `wanted` is final. These runs have
        their own work budget. Raises `WorkLimitError` if it is used up.
        """
        for_causes = self._work_left
        self._work_left = self._work_for_timeouts
        try:
            return self._calls(ticks, wanted, lambda: self._rerun.ticks_with_timeout(ticks))
        finally:
            self._work_left, self._work_for_timeouts = for_causes, self._work_left

    def with_disks(self, restarts: Actions, wanted: RequestId) -> CallTracker:
        """Rerun with `KEEP` added to each of `restarts`, so that no disk is wiped by them.

        Returns the run's operations. It may stop as soon as the result of `wanted` is final.
        """
        kept = {restart: restart.replace(keep=True) for restart in restarts}
        return self._calls(("KEEP", restarts), wanted, lambda: self._rerun.ticks_with(kept))

    def _calls(
        self, change: object, wanted: RequestId, run_ticks: Callable[[], Iterable[ComputedTick]]
    ) -> CallTracker:
        known = self._known.get(change)
        if known is not None and known.is_settled(wanted):
            return known
        self.require_work_left()
        # If a second operation needs this alternative, others will: compute it for all of them.
        waiting = [wanted] if known is None else list(self._wanted)
        calls = CallTracker(self._rerun.scenario)
        self._known[change] = calls
        for index, tick in enumerate(run_ticks()):
            if index == 0:
                copied = calls.copy_events_before(self._original_calls, tick.number)
                self._work_left -= copied / _EVENTS_PER_TICK
            self.count_work(tick)
            calls.on_tick(tick)
            while waiting and calls.is_settled(waiting[-1]):
                waiting.pop()
            if not waiting:
                break
        return calls

    def require_work_left(self) -> None:
        """Raise `WorkLimitError` if the work budget is used up."""
        if self._work_left <= 0:
            raise WorkLimitError

    def spend(self, calls: int) -> None:
        """Reduce the work budget by the cost of analysing `calls` handler calls of a user's code.

        Raises `WorkLimitError` if the budget was already used up.
        """
        self.require_work_left()
        self._work_left -= calls / _EVENTS_PER_TICK

    def count_work(self, tick: ComputedTick) -> None:
        """Charge the work budget for one computed tick and the operations that started in it."""
        operations = sum(type(event) is OperationStarted for event in tick.events)
        self._work_left -= 1 + OPERATION_TICKS * operations
