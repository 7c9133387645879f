"""Run a single schedule of a search, and check it for violations."""

from collections.abc import Collection
from math import inf
from typing import NamedTuple

from ringscope.analysis.search.checks import RunCheck
from ringscope.analysis.search.coverage import CoverageWatcher, Reached
from ringscope.analysis.search.guarantees import first_violation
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
    scenario: Scenario, seed: int, promise: Collection[str], is_lean: bool = False
) -> Violation | None:
    """Run `scenario`, and return the first violation of a guarantee that the peers make, or None.

    With a deliberately buggy store, a violation is ignored if the correct store also fails in the
    same scenario. That comparison is skipped if `promise` is not empty.

    Args:
        promise: The names of properties that must hold even under faults that normally exempt them.
        is_lean: Whether to allow a faster simulation of the network. The caller must then confirm
            any violation in a normal run.
    """
    violation = first_violation(scenario, seed, promise, is_lean=is_lean)
    if violation and _correct_store_also_fails(scenario, seed, promise):
        return None
    return violation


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
    violation, checks = _run_watched(drawn, number, promise, reached)
    actions = list(drawn.scenario.timeline)
    if isinstance(drawn, Swarm):
        actions += drawn.actions
        if violation:
            with until(inf):  # Ignore the time limit, so that the violation is not lost.
                violation = _confirm(plan, drawn, number, promise, violation)
    elif violation and _correct_store_also_fails(drawn.scenario, drawn.seed, promise):
        violation = None
    if not violation:
        # Any violation in `checks` was a false alarm, so its property counts as untested.
        checks = [RunCheck(check.name) if check.is_violated else check for check in checks]
    reached.checks.add_run(checks)
    reached.checks.add_verdict(drawn.scenario, checks, Requests.of(actions))
    if not violation:
        return drawn, None
    if isinstance(drawn, Swarm):
        return drawn, Violated(number, SWARM, violation, drawn.as_scenario, seed=number)
    return drawn, Violated(number, drawn.faults, violation, drawn.scenario, drawn.seed)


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
        again, _ = _run_watched(_draw(plan, number), number, promise, Reached())
        if again == seen:
            return None
    if _correct_store_also_fails(swarm.as_scenario, number, promise):
        return None
    return violation or seen


def _run_watched(
    drawn: Schedule | Swarm, number: int, promise: Collection[str], reached: Reached
) -> tuple[Violation | None, list[RunCheck]]:
    """Run a schedule on the fast network, and add its coverage to `reached`.

    Returns its first violation, which is not confirmed yet, and a `RunCheck` for each property.
    """

    def drive(cluster: Cluster, observers: EventDispatcher) -> None:
        watcher = CoverageWatcher(cluster, reached)
        if isinstance(drawn, Swarm):
            drawn.run(cluster, observers, watcher)
        else:
            run_with_observers(cluster, observers)
        watcher.report(number)

    seed = number if isinstance(drawn, Swarm) else drawn.seed
    checks: list[RunCheck] = []
    violation = first_violation(
        drawn.scenario,
        seed,
        promise,
        drive,
        is_lean=True,
        reached=reached,
        on_checked=checks.extend,
    )
    return violation, checks
