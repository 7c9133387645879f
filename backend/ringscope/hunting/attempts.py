"""Plays one schedule of a search, and judges it."""

from collections.abc import Callable, Collection, Sequence
from math import inf
from typing import NamedTuple, cast

from ringscope.hunting.checks import RunCheck
from ringscope.hunting.coverage import CoverageWatcher, Reached
from ringscope.hunting.guarantees import first_violation, play_unwatched
from ringscope.hunting.node_schedules import SWARM
from ringscope.hunting.schedules import RandomSchedules, Schedule, SchedulePlan
from ringscope.hunting.swarm import Swarm
from ringscope.hunting.violation import Violation
from ringscope.scenario import Scenario
from ringscope.simulation.cluster import Cluster
from ringscope.simulation.play import EventDispatcher, play
from ringscope.time_limit import until

#: The properties that are due only after a calm.
LIVENESS = ("progress", "convergence", "eventually")
#: The properties whose verdict can depend on when the last late message has arrived.
_TIMED = (*LIVENESS, "completeness", "agreement", "replicas", "durability")


class Violated(NamedTuple):
    """A violation in schedule `number`."""

    number: int
    faults: str
    broken: Violation
    scenario: Scenario
    seed: int


def find_violation(
    scenario: Scenario,
    seed: int,
    promise: Collection[str],
    drive: Callable[[Cluster, EventDispatcher], object] = play_unwatched,
    reached: Reached | None = None,
    is_lean: bool = False,
) -> Violation | None:
    """Return the first violation of a run; that of a buggy store only if its bug is the cause.

    reached: counts what the run has checked.
    is_lean: see `first_violation`; the search confirms each finding.
    """
    if reached is None:
        broken = first_violation(scenario, seed, promise, drive, is_lean=is_lean)
        return None if broken and _is_in_sound_store(scenario, seed, promise) else broken
    checks: list[RunCheck] = []
    broken = first_violation(scenario, seed, promise, drive, *reached.notes, is_lean, checks.extend)
    if broken and _is_in_sound_store(scenario, seed, promise):
        broken = None
    _count_checks(checks, broken, reached)
    return broken


def _count_checks(checks: Sequence[RunCheck], broken: Violation | None, reached: Reached) -> None:
    """Count a run; a violation that was not confirmed as `broken` shows nothing either way."""
    reached.checks.add_run(
        RunCheck(check.name) if check.is_violated and not broken else check for check in checks
    )


def _is_in_sound_store(scenario: Scenario, seed: int, promise: Collection[str]) -> bool:
    is_compared = not promise and scenario.store != Scenario.store
    return is_compared and bool(first_violation(scenario.with_(store=None), seed))


def _draw(plan: SchedulePlan, number: int) -> Schedule | Swarm:
    return plan.draw(number) if type(plan) is RandomSchedules else plan.schedule(number)


def attempt(
    plan: SchedulePlan, number: int, promise: Collection[str], reached: Reached
) -> tuple[Schedule | Swarm, Violated | None]:
    """Play schedule `number`, add to what has been `reached`, and return it with its violation."""
    drawn = _draw(plan, number)
    if isinstance(drawn, Schedule):
        drive = _driver(drawn, number, reached)
        broken = find_violation(drawn.scenario, drawn.seed, promise, drive, reached, is_lean=True)
        return drawn, Violated(number, drawn.faults, broken, *drawn[:2]) if broken else None
    checks: list[RunCheck] = []
    if broken := _play_swarm(drawn, number, promise, reached, checks):
        with until(inf):  # what has been seen must not get lost
            broken = _confirm(plan, drawn, number, promise, broken)
    _count_checks(checks, broken, reached)
    return drawn, Violated(number, SWARM, broken, drawn.played, number) if broken else None


def _confirm(
    plan: SchedulePlan, swarm: Swarm, number: int, promise: Collection[str], seen: Violation
) -> Violation | None:
    """Return the violation to report for a `swarm` that has shown `seen`; None if there is none."""
    # What counts is the run of the swarm's text.  If that shows nothing, a finding will say so.
    broken = first_violation(swarm.played, number, promise)
    # But only the text tells the properties of the replays, which put off when liveness is due.
    if not broken and swarm.replayed and seen.property in _TIMED:
        again = cast(Swarm, _draw(plan, number))
        if _play_swarm(again, number, promise, Reached(), []) == seen:
            return None
    return None if _is_in_sound_store(swarm.played, number, promise) else broken or seen


def _play_swarm(
    swarm: Swarm, number: int, promise: Collection[str], reached: Reached, checks: list[RunCheck]
) -> Violation | None:
    arguments = swarm.scenario, number, promise, _driver(swarm, number, reached), *reached.notes
    return first_violation(*arguments, is_lean=True, on_checked=checks.extend)


def _driver(
    drawn: Schedule | Swarm, number: int, reached: Reached
) -> Callable[[Cluster, EventDispatcher], None]:
    def drive(cluster: Cluster, observers: EventDispatcher) -> None:
        watcher = CoverageWatcher(cluster, reached)
        if isinstance(drawn, Swarm):
            drawn.play(cluster, observers, watcher)
        else:
            play(cluster, observers)
        watcher.report(number)

    return drive
