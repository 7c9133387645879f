"""When the test behind each of the course's checks runs, and what its operations must return."""

from typing import NamedTuple

from ringscope.checking.course.official import course_test
from ringscope.checking.course.official_mp1 import MEMBERSHIP_TESTS
from ringscope.checking.course.rubric import RULES
from ringscope.simulation.scenario import Scenario
from ringscope.simulation.scenario.course_driver import CRASH_TICK, TEST_TICKS
from ringscope.simulation.scenario.scenario import INSERT_TICK


class CheckPlan(NamedTuple):
    """The test behind one check.

    Attributes:
        subject: "join", "completeness", "accuracy", or the kind of the tested operation.
        closes_at: The last tick whose log lines count for the check.
        prepared_at: The tick of the crashes whose repair the test needs, or else `starts_at`.
        uses_missing_key: Whether the test's operation is the one on a key that does not exist.
        needs_success: Whether the test's operations must succeed. Otherwise they must fail.
    """

    id: str
    subject: str
    starts_at: int
    closes_at: int
    prepared_at: int
    uses_missing_key: bool = False
    needs_success: bool = True

    @property
    def is_membership(self) -> bool:
        """Whether the check is about member lists, and not about operations."""
        return self.subject in ("join", "completeness", "accuracy")


def plan_checks(scenario: Scenario) -> list[CheckPlan]:
    """Return the plans for all checks of the scenario's course test, in the official order."""
    test = course_test(scenario) or ""
    prefix = f"{MEMBERSHIP_TESTS.get(test, test)}."
    return [_plan(check_id, scenario) for check_id in RULES if check_id.startswith(prefix)]


def _plan(check_id: str, scenario: Scenario) -> CheckPlan:
    test, _, step = check_id.partition(".")
    delay = scenario.schedule_delay
    last_tick = scenario.ticks - 1
    if test in MEMBERSHIP_TESTS.values():
        start = 0 if step == "join" else CRASH_TICK + delay
        return CheckPlan(check_id, step, start, last_tick, start)
    first, second, third, repaired, last = (tick + delay for tick in TEST_TICKS)
    if test in ("create", "delete"):
        start = INSERT_TICK + delay if test == "create" else first
        return CheckPlan(
            check_id,
            test,
            start,
            last_tick,
            start,
            uses_missing_key=step == "2",
            needs_success=step == "1",
        )
    start, end = {
        "1": (first, second),
        "2": (second, third),
        "3.1": (third, repaired),
        "3.2": (repaired, last),
    }.get(step, (last, scenario.ticks))
    return CheckPlan(
        check_id,
        test,
        starts_at=start,
        closes_at=min(end - 1, last_tick),
        prepared_at=min(start, third),
        uses_missing_key=step == "5",
        needs_success=step not in ("3.1", "5"),
    )
