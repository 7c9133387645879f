"""The failure search of `import ringscope as rs`."""

import logging
from collections.abc import Sequence
from concurrent.futures import Executor
from contextlib import nullcontext
from os import PathLike
from typing import Any

from ringscope import hunting
from ringscope.hunting import Findings, RandomSchedules, SchedulePlan, quiet_scenario
from ringscope.hunting.arguments import Names
from ringscope.hunting.schedules import DEFAULT_CLASSES, allowing
from ringscope.hunting.search import RunContext, preparing
from ringscope.notebook.run import ScenarioSource, load
from ringscope.scenario import Scenario
from ringscope.scenario.with_node import NodeSource


def hunt(
    plan: SchedulePlan | ScenarioSource | None = None,
    *,
    node: NodeSource | None = None,
    faults: Sequence[str] = DEFAULT_CLASSES,
    operations: int = 50,
    seed: int = 1,
    rules: int | None = None,
    allow: Names | None = None,
    findings: int = 1,
    schedules: int | None = 2000,
    seconds: float | None = None,
    first: int = 0,
    promise: Names = (),
    executor: Executor | None = None,
    within: RunContext = nullcontext,
) -> Findings:
    """Search for runs that violate a guarantee, and yield each after shrinking it.

    plan: a scenario as for `load`, by default a quiet one; random `faults` of these classes and
    `operations` of contending clients are added to it, drawn by `seed`.  Or a plan of
    `ringscope.hunting`, which defines its own.
    node: a class derived from `Node`, or its `.py`, for all peers to run.
    rules: number of the rules to play by instead of the scenario's.
    allow: assumptions of the node to drop, such as `"loss"`, instead of those of `ALLOW`.
    The other parameters are those of `ringscope.hunting.hunt`.  Afterwards the `coverage` of the
    result tells what the search has reached.
    """
    if plan is None or isinstance(plan, Scenario | PathLike | str | type):
        if node == "":
            logging.getLogger("ringscope").warning("node is empty, so it is ignored")
        own = node or quiet_scenario()
        named = {"node": node or None, "rules": rules}
        given: dict[str, Any] = {name: one for name, one in named.items() if one is not None}
        with preparing(seconds) as seconds_left:
            scenario = allowing(load(own if plan is None else plan, **given), allow)
        plan, seconds = RandomSchedules(scenario, seed, faults, operations), seconds_left()
    elif node is not None:
        raise ValueError("a plan has the node of its scenario; set it there, or give a scenario")
    elif allow is not None:
        raise ValueError("a plan has the ALLOW of its scenario; set it there, or give a scenario")
    elif rules is not None:
        raise ValueError("a plan has the rules of its scenario; set them there, or give a scenario")
    else:
        _check_ignored_arguments(plan, faults, operations, seed)
    return hunting.hunt(
        plan, findings=findings, schedules=schedules, seconds=seconds, first=first,
        promise=promise, executor=executor, within=within,
    )  # fmt: skip


def _check_ignored_arguments(
    plan: SchedulePlan, faults: Sequence[str], operations: int, seed: int
) -> None:
    """Raise `ValueError` if the arguments ask for other schedules than those of `plan`.

    An argument that has its default value asks for nothing.
    """
    if (faults, operations, seed) == (DEFAULT_CLASSES, 50, 1):
        return
    default = RandomSchedules(quiet_scenario())
    asked = RandomSchedules(default.scenario, default.seed, faults, operations)
    given: dict[str, object] = {"faults": asked.faults, "operations": operations, "seed": seed}
    for name, value in given.items():
        if _is_same(value, getattr(default, name)) or _is_same(value, getattr(plan, name, None)):
            continue
        # A plan that tries every tick draws no random numbers, and adds no operations.
        has_no_effect = name == "seed" or (name == "operations" and operations == 0)
        if isinstance(plan, RandomSchedules) or not has_no_effect:
            raise ValueError("a plan has its own faults, operations and seed; set them there")
        logging.getLogger("ringscope").warning("%s is ignored: the plan makes the schedules", name)


def _is_same(value: object, other: object) -> bool:
    if isinstance(value, Sequence) and isinstance(other, Sequence):
        return list(value) == list(other)
    return value == other
