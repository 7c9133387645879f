"""Alternatives: how operations end in the same run without some of its actions."""

from bisect import bisect_left
from collections import Counter, defaultdict
from collections.abc import Callable, Collection, Iterable, Sequence
from math import inf
from typing import NamedTuple

from ringscope.actions.operations import OPERATIONS, ClientOperation
from ringscope.events import ActionRejected, AnyEvent, OperationEnded, OperationStarted
from ringscope.history.properties.answers import AnswerTracker
from ringscope.history.properties.single_copy import Call
from ringscope.history.properties.wrong_answers import KeyAnswers, check_answers
from ringscope.scenario import Scenario
from ringscope.simulation.rerun import ComputedTick, Rerun
from ringscope.why.minimal_causes import Actions

#: An operation takes about as long to compute as this many ticks without any.
OPERATION_TICKS = 5
#: Taking over this many events from the run itself takes about as long as one such tick.
_EVENTS_PER_TICK = 4
_FOLLOWED = frozenset({ActionRejected, *AnswerTracker.events})


class _Request(NamedTuple):
    """The line of an operation without its coordinator."""

    tick: int
    kind: str
    key: str
    operands: tuple[str, ...]
    value: str | None


class RequestId(NamedTuple):
    """Identifies an operation in all alternatives, where transaction and coordinator may differ.

    number: of equal requests before it, including rejected ones.
    """

    request: _Request
    number: int


class WorkLimitError(Exception):
    """An answer needs more runs than are allowed."""


class CallTracker:
    """Collects the calls of a run: `calls` by key and transaction, `ids` by transaction."""

    def __init__(self, scenario: Scenario | None = None) -> None:
        self._judged = AnswerTracker(scenario) if scenario and scenario.workload else None
        self.calls: dict[str, dict[int, Call]] = defaultdict(dict)
        self.ids: dict[int, RequestId] = {}
        self._transactions: dict[RequestId, int] = {}
        self._requests: Counter[_Request] = Counter()
        self._running: dict[str, dict[int, int]] = defaultdict(dict)  # their first ticks
        self._answers: dict[str, KeyAnswers] = {}
        self._events: list[AnyEvent] = []
        self._tick = -1
        self._is_finished = False

    def on_tick(self, tick: ComputedTick) -> None:
        """Process the next tick."""
        self._tick, self._is_finished = tick.number, tick.cluster.finished
        self._take([event for event in tick.events if type(event) in _FOLLOWED])

    def begin_like(self, other: "CallTracker", tick: int) -> int:
        """Take over what `other` had seen before `tick`; return the number of these events."""
        count = bisect_left(other._events, tick, key=lambda event: event.tick)
        self._take(other._events[:count])
        return count

    def _take(self, events: Sequence[AnyEvent]) -> None:
        self._events += events
        for event in events:
            if self._judged:
                self._judged.on_event(event)
            if isinstance(event, OperationStarted):
                found = self.ids[event.transaction] = self._next_id(event)
                self._transactions[found] = event.transaction
                self.calls[event.key][event.transaction] = Call.from_event(event)
                self._running[event.key][event.transaction] = event.tick
            elif isinstance(event, ActionRejected) and isinstance(event.action, ClientOperation):
                self._next_id(event.action)
            elif isinstance(event, OperationEnded):
                calls = self.calls[event.key]
                calls[event.transaction] = calls[event.transaction].completed(event)
                self._running[event.key].pop(event.transaction, None)

    def _next_id(self, one: OperationStarted | ClientOperation) -> RequestId:
        request = _Request(one.tick, one.kind, one.key, one.operands, one.value)
        self._requests[request] += 1
        return RequestId(request, self._requests[request] - 1)

    def find(self, wanted: RequestId) -> Call | None:
        """Return the call of a request; None if it has not started."""
        return self.calls[wanted.request.key].get(self._transactions.get(wanted, 0))

    def is_settled(self, wanted: RequestId) -> bool:
        """Return whether a request is over, and so are all whose results can make it wrong."""
        call, request = self.find(wanted), wanted.request
        if call is None or self._is_finished:
            return request.tick <= self._tick
        running = self._running[request.key].values()
        return call.ended is not None and all(started > call.ended for started in running)

    def checked_answers(self, key: str) -> KeyAnswers:
        """Return which answers about `key` are wrong; call it after the last tick."""
        if self._judged:
            return self._judged.objects[key].answers(self.calls[key])
        if key not in self._answers:
            self._answers[key] = check_answers(self.calls[key].values())
        return self._answers[key]

    def actions_of(self, transaction: int) -> Actions:
        """Return the line of an operation, with and without `VIA`; empty if it has a twin."""
        tick, kind, key, operands, value = asked = self.ids[transaction].request
        if self._requests[asked] > 1:
            return Actions()
        coordinator, line = self.calls[key][transaction].client, OPERATIONS[kind].of
        if self._judged:
            request = self._judged.workload.request
            return Actions(request(tick, kind, key, operands, via) for via in (None, coordinator))
        return Actions(line(tick, key, operands, value, via) for via in (None, coordinator))


class Alternatives:
    """Computes alternatives of a run, each at most twice for any number of operations.

    An alternative is played only from the checkpoint before its first missing action.

    calls: those of the run itself; wanted: all operations that will be asked about.
    max_work: ticks that may be computed, with `OPERATION_TICKS` for each operation.
    """

    def __init__(
        self, rerun: Rerun, calls: CallTracker, wanted: Collection[RequestId], max_work: float
    ) -> None:
        self._rerun, self._own_calls, self._wanted = rerun, calls, sorted(wanted, key=_tick)
        self._work_left = self._work_for_timeouts = max_work
        self.is_limited = max_work < inf
        shared = rerun.cache.alternatives
        #: By what is missing or changed.
        self._known: dict[object, CallTracker] = {} if shared is None else shared

    def without(self, actions: Actions, wanted: RequestId) -> CallTracker:
        """Return the calls of the run without `actions`, at least until `wanted` is settled.

        Raises `WorkLimitError`.
        """
        rerun = self._rerun
        return self._calls(actions, wanted, lambda: rerun.ticks_without(actions, rerun.until))

    def with_timeout(self, ticks: int, wanted: RequestId) -> CallTracker:
        """Return, like `without`, the calls of the run with another `OPERATION_TIMEOUT`.

        These runs only give advice, so they take no work from those that prove causes.
        """
        for_causes, self._work_left = self._work_left, self._work_for_timeouts
        try:
            return self._calls(ticks, wanted, lambda: self._rerun.ticks_with_timeout(ticks))
        finally:
            self._work_left, self._work_for_timeouts = for_causes, self._work_left

    def with_disks(self, restarts: Actions, wanted: RequestId) -> CallTracker:
        """Return, like `without`, the calls of the run in which these restarts have `KEEP`."""
        kept = {one: one.replace(keep=True) for one in restarts}
        return self._calls(("KEEP", restarts), wanted, lambda: self._rerun.ticks_with(kept))

    def _calls(
        self, change: object, wanted: RequestId, play: Callable[[], Iterable[ComputedTick]]
    ) -> CallTracker:
        known = self._known.get(change)
        if known is not None and known.is_settled(wanted):
            return known
        self.require_work_left()
        # If a second operation needs this alternative, others will: compute it for all of them.
        waiting = [wanted] if known is None else [*self._wanted]
        calls = self._known[change] = CallTracker(self._rerun.scenario)
        for place, tick in enumerate(play()):
            if place == 0:
                self._work_left -= calls.begin_like(self._own_calls, tick.number) / _EVENTS_PER_TICK
            self.count_work(tick)
            calls.on_tick(tick)
            while waiting and calls.is_settled(waiting[-1]):
                waiting.pop()
            if not waiting:
                break
        return calls

    def require_work_left(self) -> None:
        """Raise `WorkLimitError` if no further run is allowed."""
        if self._work_left <= 0:
            raise WorkLimitError

    def spend(self, calls: int) -> None:
        """Count the work of weighing so many calls of handlers; raises `WorkLimitError`."""
        self.require_work_left()
        self._work_left -= calls / _EVENTS_PER_TICK

    def count_work(self, tick: ComputedTick) -> None:
        """Count a tick that was computed for an answer."""
        operations = sum(type(event) is OperationStarted for event in tick.events)
        self._work_left -= 1 + OPERATION_TICKS * operations


def _tick(wanted: RequestId) -> int:
    return wanted.request.tick
