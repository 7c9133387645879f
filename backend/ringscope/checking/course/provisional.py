"""Give a check its result when its test ends, although the course's grader counts for longer.

The read at tick 175 succeeds at tick 177, but its log lines count until tick 224. In between, the
check has a provisional result: the one that it gets if no further line about it is logged.
"""

from bisect import bisect_left
from collections.abc import Mapping, Sequence
from typing import NamedTuple

from ringscope.checking.course.debug_log import DebugLog, LogLine, address
from ringscope.checking.course.official import evaluate_rules
from ringscope.checking.course.report import Check
from ringscope.checking.course.rubric import OfficialResult
from ringscope.checking.course.tested_operations import Batch
from ringscope.checking.course.timetable import CheckPlan
from ringscope.checking.properties import PropertyChange
from ringscope.simulation.scenario import Scenario

#: The tests that send all their operations in one tick.
_BULK_TESTS = ("create", "delete")


class _Evaluation(NamedTuple):
    """A check's result for the log so far, and for that log with the operations still to come."""

    official: OfficialResult
    projected: OfficialResult

    @property
    def is_stable(self) -> bool:
        """Whether the operations that are still to come leave the result as it is."""
        return (
            self.official.decided_at == self.projected.decided_at
            and self.official.check.passed == self.projected.check.passed
        )


class ResultHistory:
    """Computes the result of each check at any past tick of a run, from the run's log.

    A `tick` argument is the number of ticks that have run. Nothing later affects the answer.
    """

    def __init__(
        self,
        scenario: Scenario,
        plans: Sequence[CheckPlan],
        log: DebugLog,
        batches: Mapping[str, Batch],
    ) -> None:
        self._scenario = scenario
        self._plans = plans
        self._log = log
        self._batches = batches
        # Only the lines that the checks count, so that other lines cause no new evaluation.
        self._lines: list[LogLine] = []
        self._line_ticks: list[int] = []
        self._crash_ticks: list[int] = []
        self._newcomer_tick: int | None = None
        self._lines_read = 0
        self._changes: Sequence[PropertyChange] = ()
        # These two tests count the lines from one operation to the next.
        self._window_starts = [p.starts_at for p in plans if p.subject in ("read", "update")]
        self._evaluations: dict[tuple[int, int], dict[str, _Evaluation]] = {}
        self._results: dict[tuple[str, int], bool | None] = {}
        # For each check and result, what `result_tick` found, and for which ticks that holds.
        self._searches: dict[tuple[str, bool | None], tuple[int, range]] = {}

    def update(
        self, tick: int, results: Sequence[OfficialResult], changes: Sequence[PropertyChange]
    ) -> None:
        """Read the log up to `tick`, for which the course's rules gave `results`."""
        self._changes = changes
        plan = self._plans[0]
        if (count := self._log.count_before(tick)) > self._lines_read:
            word = "" if plan.is_membership else f"{plan.subject} "
            lines = self._log.find_lines(word, self._lines_read, count)
            self._lines_read = count
            self._lines += lines
            self._line_ticks += [line.tick for line in lines]
            if plan.is_membership:
                self._read_group_changes(lines)
        self._evaluate(tick, results)

    def projected_check(self, plan: CheckPlan, tick: int) -> Check:
        """Return the check as it will be if no further line about it is logged."""
        return self._evaluate(tick)[plan.id].projected.check

    def result(self, plan: CheckPlan, tick: int) -> bool | None:
        """Return whether the check has passed, at least provisionally, or None if that is open."""
        if (plan.id, tick) not in self._results:
            self._results[plan.id, tick] = self._compute_result(plan, tick)
        return self._results[plan.id, tick]

    def result_tick(self, plan: CheckPlan, tick: int) -> int:
        """Return the tick in which the check got the result that it has after `tick` ticks."""
        result = self.result(plan, tick)
        found, ticks = self._searches.get((plan.id, result), (0, range(0)))
        if tick in ticks:
            return found
        tried = [max(tick, self._scenario.ticks)]

        def has_result(earlier: int) -> bool:
            tried.append(earlier)
            return earlier >= tick or self.result(plan, earlier) == result

        # A binary search evaluates few logs. Its range is fixed, so that all calls try the same
        # ticks, whose results are cached.
        found = bisect_left(range(1, self._scenario.ticks + 1), True, key=has_result)
        last = min(later for later in tried if later >= tick)
        self._searches[plan.id, result] = found, range(tick, last + 1)
        return found

    def _read_group_changes(self, lines: Sequence[LogLine]) -> None:
        self._crash_ticks += [line.tick for line in lines if "Node failed at" in line.text]
        if self._newcomer_tick is None:
            joined = f"Node {address(self._scenario.peers + 1)} joined"
            self._newcomer_tick = next((line.tick for line in lines if joined in line.text), None)

    def _compute_result(self, plan: CheckPlan, tick: int) -> bool | None:
        if tick >= self._scenario.ticks:
            return self._evaluate(tick)[plan.id].official.check.passed
        if tick <= plan.starts_at:
            return None
        deadline = plan.starts_at + self._scenario.operation_timeout
        if plan.subject in _BULK_TESTS and tick <= deadline and not self._is_over(plan, tick):
            return None  # This saves evaluations of a log that may have a million lines.
        evaluation = self._evaluate(tick)[plan.id]
        official = evaluation.official
        if official.decided_at is not None and tick > official.decided_at:
            # After an added operation, the test's next operation can still reverse the result.
            return official.check.passed if evaluation.is_stable else None
        if plan.is_membership:
            return self._membership_result(plan, official.check, tick)
        return self._store_result(plan, evaluation, tick)

    def _is_over(self, plan: CheckPlan, tick: int) -> bool:
        """Return whether the test's operations have ended, or its lines no longer count."""
        ended_at = self._batches[plan.id].ended_at
        return tick > plan.closes_at or (ended_at is not None and ended_at < tick)

    def _store_result(self, plan: CheckPlan, evaluation: _Evaluation, tick: int) -> bool | None:
        decided_at = evaluation.official.decided_at
        if plan.subject in _BULK_TESTS and decided_at is not None:
            last_start = decided_at - self._scenario.operation_timeout - 1
            if last_start > plan.starts_at:
                # An added operation has reopened the check. The earlier result stays until its end.
                return self._result_before_reopening(plan, last_start)
        if evaluation.projected.check.passed:
            return True if self._is_over(plan, tick) else None
        conclusive_at = self._batches[plan.id].conclusive_at
        is_conclusive = conclusive_at is not None and conclusive_at < tick
        return False if is_conclusive or tick > plan.closes_at else None

    def _result_before_reopening(self, plan: CheckPlan, tick: int) -> bool | None:
        # Skip a whole series of added operations, without evaluating the log for each.
        for line in reversed(self._lines[: bisect_left(self._line_ticks, tick)]):
            if line.tick <= max(plan.starts_at, tick - self._scenario.operation_timeout - 2):
                break
            if f" {plan.subject.upper()} OPERATION " in line.text:
                tick = line.tick
        return self.result(plan, tick)

    def _membership_result(self, plan: CheckPlan, check: Check, tick: int) -> bool | None:
        if plan.subject == "join":
            has_newcomer = self._newcomer_tick is not None and self._newcomer_tick < tick
            return check.passed if check.passed or has_newcomer else None
        are_lists_repaired = self._has_become("completeness", "holds", plan.starts_at + 1, tick)
        _, completeness, *_ = self._evaluate(tick).values()
        if check.passed:
            return True if are_lists_repaired or completeness.official.check.passed else None
        # A slow detector still gets its points, so only what cannot be undone is a failure.
        if are_lists_repaired:
            return False
        has_extra_crash = bisect_left(self._crash_ticks, tick) > 1
        if has_extra_crash and not plan.id.startswith("multi."):
            return False
        if plan.subject == "accuracy" and self._has_become("accuracy", "violated", -1, tick):
            return False
        return None

    def _has_become(self, name: str, status: str, after: int, until: int) -> bool:
        """Return whether a property got `status` after the tick `after`, and by `until`."""
        return any(
            change.name == name and change.standing == status
            for change in self._changes
            if after < change.tick <= until
        )

    def _evaluate(self, tick: int, known: Sequence[OfficialResult] = ()) -> dict[str, _Evaluation]:
        count = bisect_left(self._line_ticks, tick)
        started = bisect_left(self._window_starts, tick)
        if (count, started) not in self._evaluations:
            lines = self._lines[:count]
            verb = self._plans[0].subject.upper()
            official = known or evaluate_rules(self._scenario, lines)
            coming = [
                LogLine(0, start, f" - [{start}] {verb} OPERATION KEY: ? VALUE: ?")
                for start in self._window_starts[started:]
            ]
            projected = evaluate_rules(self._scenario, lines + coming) if coming else official
            self._evaluations[count, started] = {
                so_far.check.id: _Evaluation(so_far, later)
                for so_far, later in zip(official, projected, strict=True)
            }
        return self._evaluations[count, started]
