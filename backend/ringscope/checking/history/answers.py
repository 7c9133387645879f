"""Count the client operations that got an answer, for the measure `availability`."""

from ringscope.actions.operations import ClientOperation
from ringscope.checking.history import Tracker
from ringscope.events import ActionRejected, OperationEnded, OperationStarted
from ringscope.simulation.scenario import Scenario


class AnswerCounter(Tracker):
    """Counts the operations of a complete run of `scenario` that start from tick `since` on.

    Attributes:
        answered: The number of operations that succeeded or were refused.
    """

    def __init__(self, scenario: Scenario, since: int) -> None:
        self.answered = 0
        self._since = since
        #: The first tick whose operations cannot time out before the run ends.
        self._first_late_tick = scenario.ticks - scenario.operation_timeout
        self._requested = 0
        self._unclear = 0
        self._running: dict[int, int] = {}  # The start tick, by transaction.
        self.handlers = {
            OperationStarted: self._on_started,
            ActionRejected: self._on_rejected,
            OperationEnded: self._on_ended,
        }

    def count_undecided(self) -> int:
        """Return the number of operations for which the run does not show if they get an answer."""
        return self._unclear + sum(tick >= self._first_late_tick for tick in self._running.values())

    def count_decided(self) -> int:
        """Return the number of all other operations, including those that could not start."""
        return self._requested - self.count_undecided()

    def _on_started(self, event: OperationStarted) -> None:
        if event.tick >= self._since:
            self._requested += 1
            self._running[event.transaction] = event.tick

    def _on_rejected(self, event: ActionRejected) -> None:
        if event.tick >= self._since and isinstance(event.action, ClientOperation):
            self._requested += 1

    def _on_ended(self, event: OperationEnded) -> None:
        if self._running.pop(event.transaction, None) is None:
            return
        if event.outcome in ("success", "failure"):
            self.answered += 1
        elif event.outcome == "timeout" and event.logged == "unclear":
            self._unclear += 1
