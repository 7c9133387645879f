"""Tasks that return past states of a run by computing it again from its inputs.

They never touch the live run. Every task is a generator, even if it has only one result. The tasks
in `explanations` and `exports` are separate, so that a worker that only rewinds starts quickly.
"""

import dataclasses
from collections.abc import Iterator, Sequence
from contextlib import closing, contextmanager

import msgspec

from ringscope.analysis.runs.engine import RunEngine, RunGrade
from ringscope.checking.history.measures import COMPARED
from ringscope.checking.history.run_history import History
from ringscope.server.jobs.task import TaskContext, task
from ringscope.server.problems import conflict
from ringscope.server.wire.runs import Frame
from ringscope.simulation.checkpoints import state_hash
from ringscope.simulation.inputs import RunInputs
from ringscope.simulation.rerun import Rerun
from ringscope.support.yielding import yielding

#: How many ticks are computed before other requests get a chance to run.
_TICKS_AT_ONCE = 4


def cached_rerun(inputs: RunInputs, until: int, context: TaskContext) -> Rerun:
    """Return a `Rerun` that ends at tick `until` and reuses the checkpoints of earlier tasks."""
    cached = context.cached(inputs, inputs.rerun)
    return dataclasses.replace(cached, until=until, yield_now=context.yield_now)


@task("looks")
def snapshot_at(context: TaskContext, inputs: RunInputs, tick: int) -> Iterator[bytes]:
    """Yield a `Snapshot` of the run after `tick` ticks, as JSON."""
    with cached_rerun(inputs, tick, context).cluster_at(tick) as cluster:
        snapshot = msgspec.json.encode(cluster.snapshot())
    yield snapshot


@task("looks")
def hashes_at(context: TaskContext, inputs: RunInputs, ticks: Sequence[int]) -> Iterator[str]:
    """For each number in `ticks`, yield a hash of the run's state after that many ticks."""
    for tick in ticks:
        with cached_rerun(inputs, tick, context).cluster_at(tick) as cluster:
            digest = state_hash(cluster)
        yield digest


@task("inquiries")
def measure(
    context: TaskContext, inputs: RunInputs, until: int
) -> Iterator[dict[str, float | None]]:
    """Run the first `until` ticks, and yield one dict of statistics for comparing runs."""
    measures = [kind(inputs.scenario) for kind in COMPARED]
    inputs.run(measures, until, yield_now=context.yield_now)
    yield {name: value for meter in measures for name, value in meter.result().items()}


@task("inquiries")
def frame_at(context: TaskContext, inputs: RunInputs, tick: int) -> Iterator[bytes]:
    """Run `tick` ticks and yield a full `Frame` as JSON. The run does not have to be stored."""
    with _engine_at_tick(inputs, tick, context) as engine:
        yield msgspec.json.encode(
            Frame("", 0, True, "paused", engine.cluster.snapshot(), engine.history())
        )


@task("inquiries")
def outcome_at(
    context: TaskContext, inputs: RunInputs, tick: int
) -> Iterator[tuple[History, RunGrade]]:
    """Run `tick` ticks and yield the history and the grade. The run does not have to be stored."""
    with _engine_at_tick(inputs, tick, context) as engine:
        with yielding(context.yield_now):
            grade = engine.grade(tick, bool(inputs.lines))
        yield engine.history(), grade


@contextmanager
def _engine_at_tick(inputs: RunInputs, until: int, context: TaskContext) -> Iterator[RunEngine]:
    engine = RunEngine(inputs, "")
    with closing(engine.cluster):
        while engine.cluster.tick < until:
            if error := engine.advance(min(until, engine.cluster.tick + _TICKS_AT_ONCE)):
                raise conflict(error, "not-computable")
            context.yield_now()
        yield engine
