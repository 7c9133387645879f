"""Check whether the saved run has met the conditions that a test is going to expect."""

from collections.abc import Callable, Sequence
from typing import NamedTuple

from ringscope.actions.param_types import MAX_TICKS
from ringscope.checking.expectations.facts import observe
from ringscope.checking.expectations.state import ConditionState
from ringscope.events import AnyEvent, TickEnded
from ringscope.simulation.inputs import RunInputs
from ringscope.simulation.scenario import Scenario
from ringscope.simulation.scenario.conditions import parse_condition


class Deadline(NamedTuple):
    """A condition that must be true at the end of some tick from `first` to `last`."""

    condition: str
    first: int
    last: int


def list_missed(
    inputs: RunInputs, deadlines: Sequence[Deadline], yield_now: Callable[[], object]
) -> list[Deadline]:
    """Compute the run, longer if needed, and return the `deadlines` that it does not meet."""
    if not deadlines:
        return []
    watcher = _DeadlineWatcher(inputs.scenario, deadlines)
    end = min(max(deadline.last for deadline in deadlines) + 1, MAX_TICKS)
    inputs.lengthened(end).run([watcher], end, yield_now=yield_now)
    return list(watcher.unmet)


class _DeadlineWatcher:
    def __init__(self, scenario: Scenario, deadlines: Sequence[Deadline]) -> None:
        self.unmet = {deadline: parse_condition(deadline.condition) for deadline in deadlines}
        self._state = ConditionState(scenario, ["completeness"])

    def on_event(self, event: AnyEvent) -> None:
        self._state.on_event(event)
        if not isinstance(event, TickEnded):
            return
        for deadline, condition in list(self.unmet.items()):
            if deadline.first <= event.tick <= deadline.last:
                observation = observe(condition, self._state)
                if observation.is_known and observation.is_true:
                    del self.unmet[deadline]
