"""Add to the course's checks what a page needs to show them tick by tick.

Each check gets the times of its test (`timetable`), its result as soon as the test has ended
(`provisional`), and the premise that a user's action has changed (`changed_premises`). Its `passed`
stays as the course's rules give it. A test earns its points when it ends, so that the total of a
playing run is the sum of the rows that the page shows.
"""

from collections.abc import Sequence

from msgspec.structs import replace

from ringscope.checking.course.changed_premises import (
    AddedAction,
    AddedActions,
    membership_premise,
    store_premise,
)
from ringscope.checking.course.debug_log import DebugLog
from ringscope.checking.course.expected_failures import with_expected_failures
from ringscope.checking.course.official import GRADED_PEERS
from ringscope.checking.course.provisional import ResultHistory
from ringscope.checking.course.report import Check, Section
from ringscope.checking.course.rubric import OfficialResult
from ringscope.checking.course.tested_operations import OperationBatches
from ringscope.checking.course.timetable import CheckPlan, plan_checks
from ringscope.checking.properties import PropertyChange
from ringscope.simulation.observed_run import EventObserver
from ringscope.simulation.scenario import Scenario
from ringscope.simulation.scenario.course_driver import TEST_TICKS


class LiveChecks:
    """Annotates the checks of the run that writes `log`. Pass `observers` to that run."""

    def __init__(self, scenario: Scenario, log: DebugLog) -> None:
        self._scenario = scenario
        self._plans = plan_checks(scenario)
        self._batches = OperationBatches(scenario, self._plans)
        self._added = AddedActions(scenario)
        self._history = ResultHistory(scenario, self._plans, log, self._batches.by_check)
        # The log of a large group has no joins and removals.
        self._has_log = scenario.single_failure is None or scenario.peers <= GRADED_PEERS
        self._store_premises: dict[tuple[str, int], str] = {}
        self.observers: list[EventObserver] = [self._batches, self._added] if self._plans else []

    def annotate(
        self,
        sections: tuple[Section, Section],
        results: Sequence[OfficialResult],
        changes: Sequence[PropertyChange],
        tick: int,
    ) -> tuple[Section, Section]:
        """Return the (MP1, MP2) `sections` after `tick` ticks, with their checks annotated.

        Args:
            results: The results of the course's rules, from which `sections` were made.
            changes: The changes of the run's properties. Those after `tick` are ignored.
        """
        if not self._plans:
            return sections
        if self._has_log:
            self._history.update(tick, results, changes)
        mp1, mp2 = sections
        checks = []
        for plan, check, result in zip(self._plans, mp1.checks or mp2.checks, results, strict=True):
            timed = replace(check, starts_at=plan.starts_at, closes_at=plan.closes_at)
            if result.decided_at == 0 and check.passed is False:  # The code is not valid.
                checks.append(replace(timed, result_at=0))
            elif check.passed is None and tick >= self._scenario.ticks:  # The run was too short.
                checks.append(check)
            else:
                with_result = self._with_result(plan, timed, tick)
                checks.append(self._with_premise(plan, with_result, changes, tick))
        if mp1.checks:
            return Section.of(checks), mp2
        started = [op for op in self._batches.by_kind[self._plans[0].subject] if op.tick < tick]
        crash_tick = TEST_TICKS[2] + self._scenario.schedule_delay
        return mp1, with_expected_failures(Section.of(checks), started, crash_tick)

    def _with_result(self, plan: CheckPlan, check: Check, tick: int) -> Check:
        if not self._has_log:
            return check if check.passed is None else replace(check, result_at=plan.closes_at)
        result = self._history.result(plan, tick)
        if result is None:
            # Before a test has ended, the course's rule can mistake a user's action for that test.
            check = replace(check, points=0)
            if plan.is_membership or tick <= plan.starts_at:
                return check
            return replace(check, evidence=self._history.projected_check(plan, tick).evidence)
        result_at = self._history.result_tick(plan, tick)
        if check.passed is not None:
            return replace(check, result_at=result_at)
        so_far = self._history.projected_check(plan, tick)
        if so_far.passed != result:  # An added operation is in progress.
            so_far = self._history.projected_check(plan, result_at + 1)
        return replace(
            check,
            points=so_far.points,
            reason=so_far.reason,
            evidence=so_far.evidence,
            result_at=result_at,
            provisional=result,
            provisional_points=so_far.points,
        )

    def _with_premise(
        self, plan: CheckPlan, check: Check, changes: Sequence[PropertyChange], tick: int
    ) -> Check:
        failed_at = check.result_at
        if check.passed or check.provisional or failed_at is None:
            return check
        actions = self._added.until(failed_at)
        # If the peers' code had crashed by itself, no action is known to matter.
        if not actions or _has_crashed_before(actions, changes):
            return check
        if plan.is_membership:
            so_far = [change for change in changes if change.tick <= tick]
            is_final = tick >= self._scenario.ticks
            premise = membership_premise(self._scenario, plan, actions, so_far, is_final=is_final)
            return replace(check, changed_premise=premise, applies=not premise)
        if (plan.id, failed_at) not in self._store_premises:
            intact_at = self._find_last_success(plan, failed_at)
            self._store_premises[plan.id, failed_at] = store_premise(
                self._scenario, plan, failed_at, actions, self._batches, intact_at
            )
        premise = self._store_premises[plan.id, failed_at]
        return replace(check, changed_premise=premise, applies=not premise)

    def _find_last_success(self, plan: CheckPlan, failed_at: int) -> int | None:
        """Return the start of the last test before `plan` that found the key intact, or None."""
        starts = [
            earlier.starts_at
            for earlier in self._plans
            if earlier.needs_success
            and earlier.starts_at < plan.starts_at
            and self._history.result(earlier, failed_at + 1)
            # A test also passes with two copies, but the next crash then leaves no quorum.
            and not self._batches.by_check[earlier.id].has_refusal
        ]
        return max(starts, default=None)


def _has_crashed_before(actions: Sequence[AddedAction], changes: Sequence[PropertyChange]) -> bool:
    for change in changes:
        if change.kind == "exception" and change.standing == "violated":
            return change.tick <= min(added.began_at or 0 for added in actions)
    return False
