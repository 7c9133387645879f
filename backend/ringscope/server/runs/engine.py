"""Tasks that operate on the engine of a live run: advance it, build frames, and read its state.

`begin` creates the engine and caches it in the `TaskContext`, where the other tasks find it. The
context belongs to one run. It is in the server process or, for a large run, in a worker process.
"""

from collections.abc import Iterator, Sequence

import msgspec
from msgspec.structs import replace

from ringscope.analysis.runs.engine import RunEngine, RunGrade
from ringscope.analysis.runs.info import RunState
from ringscope.checking.audit.report import ToleranceReport
from ringscope.checking.history.run_history import History
from ringscope.checking.properties.key_histories import KeyHistories
from ringscope.server.jobs.task import TaskContext, task
from ringscope.server.runs.frames import EncodedFrames, FrameBuilder
from ringscope.simulation.checkpoints import state_hash
from ringscope.simulation.inputs import RunInputs


class _LiveEngine(RunEngine):
    """A `RunEngine` that also builds frames for viewers and reports what nodes print."""

    def __init__(self, inputs: RunInputs, run: str) -> None:
        super().__init__(inputs, run)
        self.report_prints()
        self.frames = FrameBuilder(run, self.cluster, self.history_builder)
        self.experiments = self.checker._tolerance._experiments
        self._last_answer = ToleranceReport(
            "unchecked", "Still checking your fault", "", is_recovering=True
        )

    def grade_so_far(self, tick: int, injected: bool) -> RunGrade:
        """Return the grade at once. If it needs an audit, only schedule that audit."""
        from ringscope.checking.audit.experiments import NotReadyError

        tick = min(tick, self.cluster.tick)  # A session counts the ticks of a batch in advance.
        try:
            with self.experiments.deferred():
                grade = self.grade(tick, injected)
        except NotReadyError:
            return replace(
                self._grade_checks(tick, injected),
                tolerance=self._last_answer if self.checker.has_added_fault(tick) else None,
                audit_progress=round(self.experiments.progress, 2),
            )
        if grade.tolerance and tick == self.cluster.tick:
            self._last_answer = grade.tolerance
        return grade


@task()
def begin(context: TaskContext, inputs: RunInputs, run: str) -> Iterator[None]:
    """Create the engine of a run and cache it in `context` for the other tasks of this module."""
    context.cached(_LiveEngine, lambda: _LiveEngine(inputs, run))
    yield None


class AdvanceResult(msgspec.Struct, frozen=True):
    """The result of the task `advance`.

    Attributes:
        tick: The total number of ticks that the run has computed.
        seconds: How long the task took to compute its ticks.
        error: Why a tick failed, or None. After an error, the run cannot continue.
        quiet_ticks: The number of ticks since the last notable event (a mark on the timeline).
        node_failure: The run's first exception in a user's node, if the last tick raised it.
    """

    tick: int
    seconds: float
    error: str | None = None
    quiet_ticks: int = 0
    node_failure: str | None = None


@task()
def advance(
    context: TaskContext, ticks: int, seconds: float, lines: Sequence[str] = ()
) -> Iterator[AdvanceResult]:
    """Inject the actions in `lines`, and then compute up to `ticks` ticks.

    The task stops early when `seconds` have passed, when a tick fails, or when a user's node raises
    its first exception. The time is checked between batches of ticks, so it can be exceeded.
    """
    engine = _engine(context)
    for line in lines:
        engine.inject(line)
    began = now = context.now()
    end = engine.cluster.tick + ticks
    error = None
    max_ticks = 1
    had_failed = engine.node_failure is not None
    failure = None
    while not (error or failure) and engine.cluster.tick < end and now - began < seconds:
        error = engine.advance(min(end, engine.cluster.tick + max_ticks))
        if engine.cluster.scenario.code is None:
            # Each batch is about as long as all earlier batches together, so it should at most
            # double the elapsed time.
            max_ticks *= 2
        elif engine.node_failure and not had_failed:
            failure = engine.node_failure.text
        now = context.now()
    yield AdvanceResult(engine.cluster.tick, now - began, error, engine.ticks_since_mark, failure)


@task()
def draw(context: TaskContext, state: RunState, whole: bool = False) -> Iterator[EncodedFrames]:
    """Yield the update for a run's viewers: the changes since the last update, as JSON.

    If `whole` is true, the complete state is included too. `state` is the status to report.
    """
    frames = _engine(context).frames
    began = context.now()
    frame = frames.changes(state, began)
    changes = b"" if frame is None else msgspec.json.encode(frame)
    full = msgspec.json.encode(frames.full(state)) if whole else b""
    yield EncodedFrames(changes, full, context.now() - began)


@task()
def snapshot(context: TaskContext) -> Iterator[bytes]:
    """Yield a `Snapshot` of the cluster's current state, as JSON."""
    yield msgspec.json.encode(_engine(context).cluster.snapshot())


@task()
def current_state_hash(context: TaskContext) -> Iterator[str]:
    """Yield a hash of the cluster's current state."""
    yield state_hash(_engine(context).cluster)


@task()
def history(context: TaskContext) -> Iterator[History]:
    """Yield the history of the run up to its current tick."""
    yield _engine(context).history()


@task()
def consistency(context: TaskContext, tick: int, key: str | None) -> Iterator[KeyHistories]:
    """Yield the operations on each key up to `tick`, and whether they are linearizable.

    The number of keys is limited. `key` comes first, followed by the keys with the worst results.
    """
    yield _engine(context).keys(tick, key, yield_now=context.yield_now)


@task()
def grade_so_far(context: TaskContext, tick: int, injected: bool) -> Iterator[RunGrade]:
    """Yield the grade after `tick` ticks, with `audit_progress` if `continue_audits` is needed.

    `injected` is true if the run has injected actions.
    """
    yield _engine(context).grade_so_far(tick, injected)


@task()
def continue_audits(context: TaskContext, seconds: float) -> Iterator[bool]:
    """Work on the scheduled audits for about `seconds`, and yield whether work may remain."""
    experiments = _engine(context).experiments
    began = context.now()
    has_worked = experiments.step()
    while has_worked and context.now() - began < seconds:
        has_worked = experiments.step()
    yield has_worked


def _engine(context: TaskContext) -> _LiveEngine:
    return context.cached(_LiveEngine, _no_engine)


def _no_engine() -> _LiveEngine:
    raise RuntimeError("`begin` has not been called in this process")
