"""`rs.hunt`, the library's interface to the failure search."""

import logging
from collections.abc import Generator, Sequence
from concurrent.futures import Executor
from contextlib import closing, nullcontext
from typing import Any, cast

from ringscope.analysis.search.arguments import Names
from ringscope.analysis.search.schedules import (
    DEFAULT_CLASSES,
    RandomSchedules,
    SchedulePlan,
    allowing,
    quiet_scenario,
)
from ringscope.analysis.search.search import Findings, SearchProgress, preparing, search
from ringscope.analysis.search.search_job import RunContext
from ringscope.notebook.errors import briefly, check_executor
from ringscope.notebook.progress import ProgressLine
from ringscope.notebook.run import ScenarioSource, load
from ringscope.simulation.run_name import refuse_empty_name
from ringscope.simulation.scenario.with_node import NodeSource
from ringscope.support.phrasing import pluralize
from ringscope.support.tracebacks import brief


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
    """Search for runs that violate a guarantee, and yield each one after shrinking it.

    The search generates *schedules*, which are variants of a scenario with added faults and client
    operations. Shrinking reduces a failing schedule to the lines that are needed for the failure.
    The search stops at the first of the limits `findings`, `schedules` and `seconds`.

    Args:
        plan: The scenario to start from, in any form that `load` accepts. None means a scenario
            without any actions. You can also pass a plan, such as `ExhaustiveSchedules` from
            `ringscope.analysis.search.schedules`. A plan defines its own schedules, so leave out
            `node`, `faults`, `operations`, `seed`, `rules` and `allow` with it.
        node: The node that all peers run, as a subclass of `Node` or the path of a `.py` file. None
            keeps the scenario's peers.
        faults: The classes of faults to inject, such as `["loss", "crash"]`. With `"assignment"`,
            a store for the course is searched only within the assignment.
        operations: The number of concurrent client operations to add to each schedule.
        seed: The seed from which the schedules are generated.
        rules: The version of the simulation rules. None keeps the scenario's version.
        allow: Assumptions of the node to drop, such as `"loss"`, so that these faults are injected
            too. This replaces the scenario's `ALLOW` setting. None keeps that setting.
        findings: The number of findings after which to stop. A finding with the same kind of
            violation and the same kinds of actions as an earlier one is not yielded.
        schedules: The maximum number of schedules to try, or None for no limit.
        seconds: The time limit, or None for no limit. The first schedule is always finished.
        first: The number of the first schedule to try.
        promise: Names of properties that must hold under any faults, in addition to the usual
            guarantees.
        executor: A `concurrent.futures` executor to run the schedules on. With None, they run in
            this process. The findings are the same either way.
        within: A function that returns a context manager to enter around each run, for example to
            plant a bug. Worker processes must be able to import it.

    Returns:
        An iterator over the findings, those within the assignment first. The `verdict` of each is
        the result of its run. The search runs only while you iterate, for example with `list()`.
        It has passed if there is no finding and `coverage.lacking` is empty.

    Raises:
        ScenarioError: If the scenario, a name or a number is invalid, or if the node is not
            deterministic.
        ValueError: If `plan` is a plan, and another argument conflicts with it.
    """
    check_executor(executor)
    if isinstance(plan, type) or not hasattr(plan, "schedule"):
        refuse_empty_name(plan)
        if node == "":
            logging.getLogger("ringscope").warning("the argument node= is empty, so it is ignored")
        default_source = node or quiet_scenario()
        overrides = {"node": node or None, "rules": rules}
        given: dict[str, Any] = {
            name: value for name, value in overrides.items() if value is not None
        }
        with preparing(seconds) as seconds_left:
            scenario = allowing(load(default_source if plan is None else plan, **given), allow)
        plan = RandomSchedules(scenario, seed, faults, operations)
        seconds = seconds_left()
    else:
        _refuse_scenario_arguments(node=node, allow=allow, rules=rules)
        plan = cast(SchedulePlan, plan)
        _check_ignored_arguments(plan, faults, operations, seed)
    with briefly(KeyboardInterrupt):
        searching = search(plan, findings, schedules, seconds, first, promise, executor, within)
    return Findings(_with_progress(searching), plan)


def _with_progress(
    searching: Generator[SearchProgress],
) -> Generator[SearchProgress]:
    found = 0
    with briefly(KeyboardInterrupt), closing(searching), ProgressLine() as line:
        for progress in searching:
            if len(progress.findings) > found:
                # The caller now gets a finding, and may never continue the search.
                found = len(progress.findings)
                line.erase()
            else:
                line.show(_describe_progress(progress))
            yield progress


def _describe_progress(progress: SearchProgress) -> str:
    tried = f"{pluralize(progress.schedules.total(), 'schedule')} tried"
    if progress.shrinking:
        return f"{tried}; simplifying a finding: {pluralize(progress.lines, 'line')} left"
    return f"{tried}, {pluralize(len(progress.findings), 'finding')}"


def _refuse_scenario_arguments(**arguments: object) -> None:
    """Raise `ValueError` for the first argument that is given, as a plan has its own scenario."""
    for name, setting in ("node", "the node"), ("allow", "ALLOW"), ("rules", "the rules"):
        if arguments[name] is not None:
            raise brief(
                ValueError(
                    f"the argument {name}= cannot be used with a plan; set {setting} in the plan's "
                    "scenario, or pass a scenario instead of a plan"
                )
            )


def _check_ignored_arguments(
    plan: SchedulePlan, faults: Sequence[str], operations: int, seed: int
) -> None:
    """Raise `ValueError` if the caller of `hunt` passed a value that `plan` would override.

    Default values, and values equal to the plan's own, are accepted. A value that would have no
    effect, such as a `seed` for an exhaustive plan, only causes a warning.
    """
    if (faults, operations, seed) == (DEFAULT_CLASSES, 50, 1):
        return
    default = RandomSchedules(quiet_scenario())
    asked = RandomSchedules(default.scenario, default.seed, faults, operations)
    given: dict[str, object] = {"faults": asked.faults, "operations": operations, "seed": seed}
    for name, value in given.items():
        if _is_same(value, getattr(default, name)) or _is_same(value, getattr(plan, name, None)):
            continue
        # An exhaustive plan uses no random numbers and adds no operations.
        has_no_effect = name == "seed" or (name == "operations" and operations == 0)
        if isinstance(plan, RandomSchedules) or not has_no_effect:
            raise brief(
                ValueError(
                    "a plan has its own faults, operations and seed; set them in the plan "
                    "instead of passing them to hunt()"
                )
            )
        logging.getLogger("ringscope").warning(
            "the argument %s= is ignored, because the plan generates the schedules", name
        )


def _is_same(value: object, other: object) -> bool:
    if isinstance(value, Sequence) and isinstance(other, Sequence):
        return list(value) == list(other)
    return value == other
