"""Run each group size that a node declares once without faults, before the random search.

Random schedules prefer small groups, so they may take hundreds of runs to reach a declared size in
which the node does not work at all.
"""

from collections.abc import Collection

from msgspec.structs import replace

from ringscope.actions.param_types import MAX_TICKS
from ringscope.history.properties.calm import recovery_ticks
from ringscope.hunting.attempts import find_violation
from ringscope.hunting.schedules import RandomSchedules, Schedule, SchedulePlan
from ringscope.hunting.survey import bare_scenario, declared_sizes, has_only_demo_lines


def find_failing_size(
    plan: SchedulePlan, promise: Collection[str], tried: set[int]
) -> Schedule | None:
    """Return a schedule without faults that violates a guarantee at a declared size, or None.

    Each size that was run is added to `tried`. Nothing is run if the user has written the actions
    of the scenario, because these are meant for one size.
    """
    if type(plan) is not RandomSchedules or not has_only_demo_lines(plan.scenario):
        return None
    for size in declared_sizes(plan.scenario):
        schedule = _fault_free_schedule(plan, size)
        violation = find_violation(schedule.scenario, schedule.seed, promise, is_lean=True)
        tried.add(size)
        if violation:
            return schedule
    return None


def _fault_free_schedule(plan: RandomSchedules, size: int) -> Schedule:
    bare = bare_scenario(plan.scenario, size, plan.scenario.ticks)
    schedule = replace(plan, scenario=bare, faults=("none",)).schedule(0)
    # Liveness is due only some time after the last operation.
    last = max([bare.start_tick(size), *(action.tick for action in schedule.scenario.timeline)])
    due = last + bare.operation_timeout + recovery_ticks(bare) + 2
    ticks = min(max(bare.ticks, due), MAX_TICKS)
    return schedule._replace(scenario=schedule.scenario.with_(ticks=ticks))
