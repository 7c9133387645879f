"""Checks of users' nodes.  They play whole runs of slow code, so a worker process does them."""

from collections.abc import Iterator
from typing import TypeVar

from ringscope.nodes.loading.files import find_node
from ringscope.server.jobs.task import Task, TaskContext, task
from ringscope.server.jobs.worker_pool import WorkerPool
from ringscope.server.limits import ServerLimits
from ringscope.server.problems import invalid
from ringscope.server.runtime import ClientDisconnectedError, Runtime
from ringscope.simulation.determinism import THOROUGH_TURNS, find_luck, find_nondeterminism
from ringscope.simulation.inputs import RunInputs
from ringscope.teaching.lessons.exercise import ExerciseStep
from ringscope.teaching.lessons.step_check import StepResult, check_step

T = TypeVar("T")

#: Results in memory.
_MAX_RESULTS = 200


@task("checks")
def play_twice(context: TaskContext, inputs: RunInputs) -> Iterator[str | None]:
    """Return a sentence on what peers share, or on how two plays differ, else None."""
    scenario = inputs.scenario.with_(seed=inputs.seed)
    yield find_nondeterminism(scenario, THOROUGH_TURNS) or find_luck(scenario)


@task("checks")
def play_step(context: TaskContext, step: ExerciseStep, node: str) -> Iterator[StepResult]:
    """Return whether the `node`, named with its digest, passes a step of an exercise."""
    yield check_step(step, find_node(node))


class NodeChecks:
    """Runs each check once."""

    def __init__(self, workers: WorkerPool, limits: ServerLimits, runtime: Runtime) -> None:
        self._workers, self._limits, self._runtime = workers, limits, runtime
        self._results = TaskContext(runtime.now, _MAX_RESULTS)

    def result(self, check: Task[T]) -> T:
        """Return the result of `check`; raises `ProblemError` if it takes too long."""
        return self._results.cached(repr(check), lambda: self._run(check))

    def _run(self, check: Task[T]) -> T:
        now, seconds = self._runtime.now, self._limits.check_seconds
        end = now() + seconds
        try:
            [result] = self._workers.results(check, "nodes", wanted=lambda: now() < end)
        except ClientDisconnectedError:
            raise invalid(
                f"the check of the node has not ended after {seconds:g} seconds; does a handler "
                "wait, or does each message cause several more?",
                "too-large",
            ) from None
        return result
