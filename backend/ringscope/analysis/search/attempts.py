"""Run a single schedule of a search, and check it for violations."""

from collections.abc import Callable, Collection, Sequence
from math import inf
from typing import NamedTuple, cast

from ringscope.actions.action import Action
from ringscope.analysis.search.checks import RunCheck
from ringscope.analysis.search.coverage import CoverageWatcher, Reached
from ringscope.analysis.search.guarantees import first_violation, run_unwatched
from ringscope.analysis.search.node_schedules import SWARM
from ringscope.analysis.search.schedules import RandomSchedules, Schedule, SchedulePlan
from ringscope.analysis.search.swarm import Swarm
from ringscope.checking.audit.violation import Violation
from ringscope.checking.properties.evidence import Requests
from ringscope.simulation.cluster import Cluster
from ringscope.simulation.observed_run import EventDispatcher, run_with_observers
from ringscope.simulation.scenario import Scenario
from ringscope.support.time_limit import until

#: The properties that have to hold only after a fault-free period.
LIVENESS = ("progress", "convergence", "eventually")
#: The properties whose verdict can depend on when the last late message has arrived.
_TIMING_DEPENDENT = (*LIVENESS, "completeness", "agreement", "replicas", "durability")


class Violated(NamedTuple):
    """A run that violated a guarantee, with the scenario and seed that reproduce it.

    Attributes:
        number: The index of the scenario among those that the search has generated.
        faults: The kind of faults that it was generated with, such as "loss" or "crash".
        broken: The violation.
    """

    number: int
    faults: str
    broken: Violation
    scenario: Scenario
    seed: int


def find_violation(
    scenario: Scenario,
    seed: int,
    promise: Collection[str],
    drive: Callable[[Cluster, EventDispatcher], object] = run_unwatched,
    reached: Reached | None = None,
    is_lean: bool = False,
) -> Violation | None:
    """Run `scenario`, and return the first violation of a guarantee that the peers make, or None.

    With a deliberately buggy store, a violation is ignored if the correct store also fails in the
    same scenario. That comparison is skipped if `promise` is not empty.

    Args:
        promise: The names of properties that must hold even under faults that normally exempt them.
        drive: Advances the cluster to the end of the run.
        reached: If given, collects statistics on what the run has checked.
        is_lean: Whether to allow a faster simulation of the network. The caller must then confirm
            any violation in a normal run.
    """
    if reached is None:
        violation = first_violation(scenario, seed, promise, drive, is_lean=is_lean)
        if violation and _correct_store_also_fails(scenario, seed, promise):
            return None
        return violation
    checks: list[RunCheck] = []
    violation = first_violation(
        scenario, seed, promise, drive, *reached.callbacks, is_lean, checks.extend
    )
    if violation and _correct_store_also_fails(scenario, seed, promise):
        violation = None
    _count_checks(scenario, checks, violation, reached)
    return violation


def _count_checks(
    scenario: Scenario,
    checks: Sequence[RunCheck],
    violation: Violation | None,
    reached: Reached,
    injected: Sequence[Action] = (),
) -> None:
    """Add the property `checks` of one run to the statistics in `reached`.

    If `violation` is None, any violation in `checks` was a false alarm and counts as untested.
    `injected` has the actions that were added to `scenario` during the run.
    """
    checks = [
        RunCheck(check.name) if check.is_violated and not violation else check for check in checks
    ]
    reached.checks.add_run(checks)
    reached.checks.add_verdict(scenario, checks, Requests.of([*scenario.timeline, *injected]))


def _correct_store_also_fails(scenario: Scenario, seed: int, promise: Collection[str]) -> bool:
    is_compared = not promise and scenario.store != Scenario.store
    return is_compared and bool(first_violation(scenario.with_(store=None), seed))


def _draw(plan: SchedulePlan, number: int) -> Schedule | Swarm:
    return plan.draw(number) if type(plan) is RandomSchedules else plan.schedule(number)


def attempt(
    plan: SchedulePlan,
    number: int,
    promise: Collection[str],
    reached: Reached,
    instead: Schedule | None = None,
) -> tuple[Schedule | Swarm, Violated | None]:
    """Generate test scenario `number` of `plan`, run it, and return it with its violation or None.

    Statistics on what the run has tested are added to `reached`. `promise` names the properties
    that must hold even under extreme faults, such as the crash of all replicas. If `instead` is
    given, it is run in place of the generated scenario.
    """
    drawn = instead or _draw(plan, number)
    if isinstance(drawn, Schedule):
        drive = _driver(drawn, number, reached)
        violation = find_violation(
            drawn.scenario, drawn.seed, promise, drive, reached, is_lean=True
        )
        if not violation:
            return drawn, None
        return drawn, Violated(number, drawn.faults, violation, drawn.scenario, drawn.seed)
    checks: list[RunCheck] = []
    violation = _run_swarm(drawn, number, promise, reached, checks)
    if violation:
        with until(inf):  # Ignore the time limit, so that the violation is not lost.
            violation = _confirm(plan, drawn, number, promise, violation)
    _count_checks(drawn.scenario, checks, violation, reached, drawn.actions)
    if not violation:
        return drawn, None
    return drawn, Violated(number, SWARM, violation, drawn.as_scenario, seed=number)


def _confirm(
    plan: SchedulePlan, swarm: Swarm, number: int, promise: Collection[str], seen: Violation
) -> Violation | None:
    """Repeat the finished run of `swarm`, to confirm its violation `seen`.

    Returns the violation to report, or None for a false alarm. `promise` names the properties that
    must hold even under extreme faults.
    """
    # The rerun takes precedence. If it passes, we report `seen`, and the finding is later marked as
    # not repeatable.
    violation = first_violation(swarm.as_scenario, number, promise)
    # The exception is a false alarm caused by replayed messages. They postpone the deadline for
    # liveness, but the properties see them only in the rerun.
    if not violation and swarm.replayed and seen.property in _TIMING_DEPENDENT:
        again = cast(Swarm, _draw(plan, number))
        if _run_swarm(again, number, promise, Reached(), []) == seen:
            return None
    if _correct_store_also_fails(swarm.as_scenario, number, promise):
        return None
    return violation or seen


def _run_swarm(
    swarm: Swarm, number: int, promise: Collection[str], reached: Reached, checks: list[RunCheck]
) -> Violation | None:
    arguments = swarm.scenario, number, promise, _driver(swarm, number, reached), *reached.callbacks
    return first_violation(*arguments, is_lean=True, on_checked=checks.extend)


def _driver(
    drawn: Schedule | Swarm, number: int, reached: Reached
) -> Callable[[Cluster, EventDispatcher], None]:
    def drive(cluster: Cluster, observers: EventDispatcher) -> None:
        watcher = CoverageWatcher(cluster, reached)
        if isinstance(drawn, Swarm):
            drawn.run(cluster, observers, watcher)
        else:
            run_with_observers(cluster, observers)
        watcher.report(number)

    return drive
