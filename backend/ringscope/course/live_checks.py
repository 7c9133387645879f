"""Add to the course's checks what a page needs to show them tick by tick."""

from collections.abc import Sequence

from ringscope.course.expected_failures import with_expected_failures
from ringscope.course.official import course_test
from ringscope.course.report import Section
from ringscope.course.rubric import OfficialResult
from ringscope.events import OperationStarted
from ringscope.exports.debug_log import DebugLog
from ringscope.scenario import Scenario
from ringscope.scenario.course_driver import TEST_TICKS
from ringscope.simulation.play import EventObserver


class LiveChecks:
    """Annotates the checks of one run. Pass `observers` to the run."""

    def __init__(self, scenario: Scenario, log: DebugLog) -> None:
        self._scenario = scenario
        self._operations: list[OperationStarted] = []
        self.handlers = {OperationStarted: self._operations.append}
        self.observers: list[EventObserver] = [self] if course_test(scenario) else []

    def annotate(
        self,
        sections: tuple[Section, Section],
        results: Sequence[OfficialResult],
        changes: Sequence[object],
        tick: int,
    ) -> tuple[Section, Section]:
        """Return the (MP1, MP2) `sections` after `tick` ticks, with their checks annotated."""
        mp1, mp2 = sections
        started = [operation for operation in self._operations if operation.tick < tick]
        crash_tick = TEST_TICKS[2] + self._scenario.schedule_delay
        return mp1, with_expected_failures(mp2, started, crash_tick)
