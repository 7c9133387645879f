"""Parse the actions that a user adds to a live run, and check them against the earlier actions.

An injected action is validated as if it were at the end of the scenario's file. So every run, even
an interactive one, can be written as one valid `.conf`.
"""

from collections import deque
from collections.abc import Iterable, Sequence
from contextlib import suppress

from ringscope.actions.action import Action
from ringscope.actions.line_parser import ScenarioError
from ringscope.simulation.faults.registry import parse_action, validate
from ringscope.simulation.faults.validation import INJECTED_LINE
from ringscope.simulation.scenario.scenario import Scenario


class InjectionParser:
    """Parses the injected actions of one run. It reads each earlier action only once.

    The ticks of successive calls must not decrease.

    Args:
        done: The actions that have been injected so far.
    """

    def __init__(self, scenario: Scenario, done: Sequence[Action] = ()) -> None:
        self._scenario = scenario
        self._validator = scenario.validator()
        origins = [*scenario.lines, *(INJECTED_LINE for _ in done)]
        actions = zip([*scenario.timeline, *done], origins, strict=True)
        # The actions that the validator has not read yet, each with the number of its line.
        self._unread = deque(sorted(actions, key=lambda pair: pair[0].tick))

    def parse(self, lines: Iterable[str], tick: int) -> list[Action]:
        """Return the actions that `lines` would add at `tick`. Only `add` makes them count.

        Raises `ScenarioError` if a line is invalid or contradicts an earlier action.
        """
        self._read_through(tick)
        validator = self._validator.copy()
        actions = []
        for line in lines:
            for action in _parse_injected(line, tick, validator.peers, self._scenario):
                validate(validator, action, INJECTED_LINE)
                actions.append(action)
        return actions

    def add(self, action: Action) -> None:
        """Record that `action`, a result of the last call of `parse`, has been injected."""
        validate(self._validator, action, INJECTED_LINE)

    def _read_through(self, tick: int) -> None:
        while self._unread and self._unread[0][0].tick <= tick:
            action, line = self._unread.popleft()
            # The action was valid in an earlier release, and it has already been applied.
            with suppress(ScenarioError):
                validate(self._validator, action, line)


def _parse_injected(line: str, tick: int, peers: int, scenario: Scenario) -> list[Action]:
    try:
        return [parse_action(line, tick, peers, scenario.ticks, scenario.workload)]
    except ScenarioError:
        from ringscope.simulation.scenario.series_edits import parse_as_crashes

        if (crashes := parse_as_crashes(line, tick, peers, scenario)) is None:
            raise
        return crashes
