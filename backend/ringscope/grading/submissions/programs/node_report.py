"""Check a Python node in a custom scenario for which the course has no grading rules.

The sandbox runs the node and writes a `NodeReport`. The grader compares it with the `Demands`.
"""

from collections import Counter
from collections.abc import Sequence

import msgspec

from ringscope.actions.operations import ClientOperation
from ringscope.checking.properties import PropertySummary, judge_run
from ringscope.checking.properties.nodes import Code
from ringscope.events import AnyEvent, OperationEnded, OperationStarted
from ringscope.simulation.scenario import Scenario
from ringscope.support.phrasing import join_words, verb


class Demands(msgspec.Struct, frozen=True):
    """The requirements of a custom test. They override whatever the node declares itself.

    Attributes:
        properties: The names of the properties that must hold at the end of the run.
        succeed: The ticks whose client operations must succeed.
        tolerates: The number of peers that may be down, or "minority", as in `Node.tolerates`.
        recovers_within: The number of ticks allowed for recovery, as in `Node.recovers_within`.
    """

    properties: Sequence[str] = ()
    succeed: Sequence[int] = ()
    tolerates: int | str = 0
    recovers_within: int | None = None


class NodeReport(msgspec.Struct, frozen=True):
    """The result of running a node in one scenario.

    Attributes:
        properties: The verdict on each checked property.
        succeeded: The start tick of each successful operation.
    """

    properties: Sequence[PropertySummary]
    succeeded: Sequence[int]

    @classmethod
    def of(cls, scenario: Scenario, seed: int) -> "NodeReport":
        """Run `scenario` with `seed`, and return the report of that run."""
        successes = _Successes()
        return cls(judge_run(scenario, seed, observers=[successes]), successes.ticks)

    def failed_ticks(self, scenario: Scenario) -> list[int]:
        """Return the sorted ticks at which an operation started that did not succeed."""
        return sorted(operation_ticks(scenario) - Counter(self.succeeded))

    def unmet_demands(self, scenario: Scenario, demands: Demands) -> list[str]:
        """Return a sentence for each requirement in `demands` that the run did not meet.

        A required property that was not checked counts as unmet. Violated properties are listed
        even if they are not required.
        """
        found = {summary.name: summary for summary in self.properties}
        needed = Code.name, *demands.properties
        faults = [f"{name.capitalize()} was not checked." for name in needed if name not in found]
        faults += (
            f"{name.capitalize()}: {summary.text}"
            for name, summary in found.items()
            if summary.passed is False
            or (summary.passed is None and name in needed and not summary.unchanged)
        )
        if failed := [tick for tick in self.failed_ticks(scenario) if tick in demands.succeed]:
            which = verb(len(failed), "operation at tick", "operations at ticks")
            faults.append(f"The {which} {join_words(failed, 10)} did not succeed.")
        return faults


def operation_ticks(scenario: Scenario) -> Counter[int]:
    """Return the number of client operations at each tick of a scenario."""
    return Counter(
        action.tick for action in scenario.timeline if isinstance(action, ClientOperation)
    )


class _Successes:
    def __init__(self) -> None:
        self.ticks: list[int] = []
        self._began: dict[int, int] = {}
        self.handlers = dict.fromkeys((OperationStarted, OperationEnded), self.on_event)

    def on_event(self, event: AnyEvent) -> None:
        if isinstance(event, OperationStarted):
            self._began[event.transaction] = event.tick
        elif isinstance(event, OperationEnded) and event.outcome == "success":
            self.ticks.append(self._began[event.transaction])
