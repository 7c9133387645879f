"""Give a run of the search the result that it gets everywhere else.

The search looks for violations with its own fast checks. Whether a violation is a bug is decided
only by `checking.result`, as for any other run.
"""

from collections.abc import Callable, Sequence

from ringscope.analysis.search import assignment
from ringscope.checking.audit.violation import Violation
from ringscope.checking.properties import PropertySummary
from ringscope.checking.result.run_verdict import RunChecker, RunVerdict, list_costly_settings
from ringscope.simulation.inputs import RunInputs
from ringscope.simulation.scenario import Scenario

#: These stand in `Violation.property` for a bug that violates no property: lost points in a test of
#: the course, and harm that only the audit has seen.
POINTS = "points"
AUDIT = "audit"


def check_run(scenario: Scenario, seed: int) -> tuple[RunVerdict, Sequence[PropertySummary]]:
    """Run `scenario` with its audit, and return its result and its properties."""
    checker = RunChecker(RunInputs.of(scenario, seed))
    properties = checker.run()
    return checker.verdict(properties), properties


def is_bug(scenario: Scenario, verdict: RunVerdict) -> bool:
    """Return whether the result of a run of `scenario` asks for a fix of the code."""
    if verdict.cause == "points":  # Other settings than the course's can cost correct code points.
        return not list_costly_settings(scenario)
    if verdict.cause == "code":  # The code may also crash beyond the limits of the assignment.
        return verdict.harm is None or verdict.harm.is_bug
    return verdict.cause == "bug"


def find_if_bug(
    find_violation: Callable[[Scenario, int], Violation | None], scenario: Scenario, seed: int
) -> Violation | None:
    """Return the violation that `find_violation` finds, unless the run's result is not a bug."""
    violation = find_violation(scenario, seed)
    if violation and is_bug(scenario, check_run(scenario, seed)[0]):
        return violation
    return None


def find_bug_within_assignment(scenario: Scenario, seed: int) -> Violation | None:
    """Return the bug that a run shows, or None if it has none or goes beyond the assignment.

    The group keeps the size that it has in the course's tests.
    """
    if scenario.peers != assignment.COURSE_PEERS or not assignment.covers(scenario):
        return None
    return find_bug(scenario, *check_run(scenario, seed))


def find_bug(
    scenario: Scenario, verdict: RunVerdict, properties: Sequence[PropertySummary]
) -> Violation | None:
    """Return the cause of the result of a run of `scenario`, or None if it is not a bug."""
    if verdict.check is None or not is_bug(scenario, verdict):
        return None
    check = verdict.check
    last_tick = scenario.ticks - 1
    if verdict.cause == "points":
        return Violation(POINTS, min(check.tick or last_tick, last_tick), check.reason)
    harm = verdict.harm
    name = harm.guarantee if harm else check.guarantee
    violations = [
        Violation.of(summary, summary.violated_at)
        for summary in properties
        if summary.violated_at is not None and not summary.kept
    ]
    # The audit sees damage that no client has seen. But a wrong answer is easier to follow.
    if violations:
        return min(violations, key=lambda violation: violation.property != name)
    text = harm.text if harm else check.reason
    return Violation(AUDIT, last_tick, text, key=harm.key if harm else None)
