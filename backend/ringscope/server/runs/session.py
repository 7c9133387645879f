"""A session: a live run, which advances in the background while viewers watch it.

It knows neither sockets nor eventlet, nor where its run is computed: the tasks in `engine` run in
the server process or, for a large run, in a worker process. Between two time slices it yields to
other requests. Tests give it virtual time.
"""

import logging
import sys
from collections.abc import Callable, Iterator
from math import inf
from typing import Protocol, TypeVar

from msgspec.structs import replace

from ringscope.history.properties.key_histories import KeyHistories
from ringscope.history.run_history import History
from ringscope.runs.engine import RunGrade
from ringscope.runs.info import RunInfo, RunState
from ringscope.server.jobs.task import Task, TaskContext
from ringscope.server.jobs.worker_pool import WorkerPool
from ringscope.server.jobs.worker_process import Worker, WorkerDiedError
from ringscope.server.limits import MAX_STEP, ServerLimits, is_large
from ringscope.server.problems import conflict, invalid
from ringscope.server.runs import engine, tasks
from ringscope.server.runs.frames import EncodedFrames
from ringscope.server.runs.pacer import Pacer
from ringscope.server.runtime import SLICE_SECONDS, Runtime, always_wanted
from ringscope.server.storage.stored_run import StoredRun, check_speed

_log = logging.getLogger(__name__)

T = TypeVar("T")

#: Seconds of work in one task for a worker process: other tasks for the same run wait as long.
_TASK_SECONDS = 0.02
#: Seconds between two calls of `SessionListener.on_progress`.
_PROGRESS_SECONDS = 1.0


class SessionListener(Protocol):
    """Stores and publishes what changes in sessions."""

    def on_progress(self, session: "Session") -> None:
        """Called about once a second while the run advances."""

    def on_change(self, session: "Session") -> None:
        """Called when state, speed or injected actions have changed."""

    def on_action(self, session: "Session", number: int, line: str) -> None:
        """Called before the injected action `number`, counted from 0, takes effect."""

    def on_undo(self, session: "Session", number: int) -> None:
        """Called when the injected action `number`, the last one, has been undone."""


class Session:
    """The run `stored`, from its first tick; `restore` computes it up to a later one.

    `tick` is the live tick. Of a large run it counts the ticks that its worker has been told to
    compute, so that an action injected meanwhile gets the first tick after them.

    Raises `WorkerDiedError` if no worker process can be started. A tick that fails breaks this run
    only.
    """

    def __init__(
        self, stored: StoredRun, workers: WorkerPool, runtime: Runtime, listener: SessionListener
    ) -> None:
        self.id = stored.id
        self.inputs = stored.inputs
        self.large = is_large(stored.inputs)
        self.tick = 0
        self.ticks = stored.inputs.ticks
        self.state: RunState = "paused" if stored.state == "running" else stored.state
        self.error = stored.error
        self._stored = stored
        self._workers = workers
        self._runtime = runtime
        self._listener = listener
        self._pacer = Pacer(stored.speed, runtime.now())
        self._ticks_per_task = 1 if self.large else sys.maxsize  # what takes `_TASK_SECONDS`
        self._pending_lines: list[str] = []  # injected, and not sent to the engine yet
        self._driving = False
        self._quiet_ticks = 0  # since the last mark
        self._step = 0  # number of the latest step, pause or resume, which ends a step before it
        self._steps_running = 0
        self._progress_at = runtime.now()
        self._closed = False
        self._engine: Worker | TaskContext = (
            workers.start("runs")
            if self.large
            else TaskContext(runtime.now).with_yield(runtime.time_slice())
        )
        self._engine.run(engine.begin(self.inputs, self.id))

    def close(self) -> None:
        """Stop the run and free its resources."""
        self._closed = True
        self.pause()
        if isinstance(self._engine, Worker):
            self._engine.close("it was put away meanwhile; ask again")
        self._workers.end_for(self.id)

    # --- reading ---------------------------------------------------------------------------------

    @property
    def speed(self) -> float:
        """The speed that was set, in ticks per second; 0: as fast as possible."""
        return self._pacer.speed

    @property
    def advancing(self) -> bool:
        """Whether the run computes ticks, in a step or without end."""
        return self.state == "running" or self.stepping

    @property
    def stepping(self) -> bool:
        """Whether a client waits for a step."""
        return self._steps_running > 0

    @property
    def stored(self) -> StoredRun:
        """The run with its current progress."""
        return replace(
            self._stored, inputs=self.inputs, tick=self.tick, state=self.state, speed=self.speed,
            error=self.error,
        )  # fmt: skip

    def info(self, with_text: bool = True) -> RunInfo:
        """Return what the page shows of the run as a whole; see `RunInputs.info`."""
        return self.stored.info(with_text)

    def update_metadata(self, stored: StoredRun) -> None:
        """Take label and parent from `stored`."""
        self._stored = stored

    @property
    def history(self) -> History:
        """The history up to the live tick."""
        return self._run_live(engine.history())

    def consistency(self, tick: int | None = None, key: str | None = None) -> KeyHistories:
        """Return the histories of `key` and of the worst keys after `tick` ticks, None for now."""
        return self._run_live(engine.consistency(self._check_tick(tick), key))

    def grade(self, tick: int | None = None) -> RunGrade:
        """Return the grade after `tick` ticks, None for now."""
        return self._run_live(engine.grade(self._check_tick(tick), bool(self.inputs.lines)))

    def draw(self, whole: bool = False) -> EncodedFrames:
        """Return the changes since the last frame and, if `whole`, a full frame."""
        return self._run_live(engine.draw(self.state, whole))

    def snapshot(self, tick: int | None = None) -> bytes:
        """Return the state after `tick` ticks, None for now, as JSON."""
        if self._is_live(tick):
            return self._run_live(engine.snapshot())
        return self._run_past(tasks.snapshot_at(self.inputs, self._check_tick(tick)))

    def state_hash(self, tick: int | None = None) -> str:
        """Return the hash of the state after `tick` ticks, None for now."""
        if self._is_live(tick):
            return self._run_live(engine.current_state_hash())
        return self._run_past(tasks.hashes_at(self.inputs, [self._check_tick(tick)]))

    def story(self) -> Iterator[bytes]:
        """Yield the story of the whole run, up to its end, as lines of JSON."""
        return self.run_query(tasks.stream_story(self.inputs))

    def run_query(self, task: Task[T], wanted: Callable[[], bool] = always_wanted) -> Iterator[T]:
        """Run a task that computes the run again, and yield its results while they are `wanted`."""
        return self._workers.results(task, self.id, small=not self.large, wanted=wanted)

    def _run_past(self, task: Task[T]) -> T:
        try:
            [result] = self.run_query(task)
            return result
        except WorkerDiedError as error:
            raise conflict(
                f"the past cannot be shown now: {error.reason}", "not-computable"
            ) from None

    def _run_live(self, task: Task[T]) -> T:
        try:
            return self._engine.run(task)
        except WorkerDiedError as error:
            self._break(error.reason)
            raise conflict(
                f"run {self.id} cannot be shown: {error.reason}", "not-computable"
            ) from None

    def _is_live(self, tick: int | None) -> bool:
        """Return whether the engine is at `tick`, and stays there until the next task."""
        return tick is None or (tick == self.tick and not (self.large and self.advancing))

    def _check_tick(self, tick: int | None) -> int:
        """Return `tick`, the live tick if None; raises `ProblemError` if it is not reached."""
        tick = self.tick if tick is None else tick
        if not 0 <= tick <= self.tick:
            raise invalid(f"tick {tick} is not between 0 and the live tick {self.tick}")
        return tick

    # --- advancing -------------------------------------------------------------------------------

    def restore(self, tick: int, wanted: Callable[[], bool] = always_wanted) -> None:
        """Compute the run up to `tick`; stops early when it is not `wanted` any more."""
        while self.tick < tick and wanted() and self._advance(tick - self.tick) is not None:
            self._runtime.yield_now()
        if self.tick >= self.ticks:
            self.state = "finished"

    def resume(self) -> None:
        """Advance in the background; raises `ProblemError` if the run has ended or is broken."""
        self._check_can_advance()
        if self.state == "running":
            return
        self._step += 1
        self.error = None
        self._set_state("running")
        self._pacer.restart(self._runtime.now())
        if not self._driving:
            self._driving = True
            self._runtime.spawn(self._drive)

    def pause(self, reason: str | None = None) -> None:
        """Stop advancing, also in the middle of a step.

        reason: why the server pauses the run; None if a client does.
        """
        self._step += 1
        if self.state == "running":
            self.error = reason
            self._set_state("paused")

    def step(self, ticks: int = 1) -> None:
        """Advance `ticks` ticks, then pause. Pause, resume or another step cancels it."""
        self._check_can_advance()
        if not 1 <= ticks <= MAX_STEP:
            raise invalid(f"a step takes from 1 to {MAX_STEP} ticks, not {ticks}")
        self.state = "paused"
        self._step += 1
        self._steps_running += 1
        step = self._step
        try:
            while ticks > 0 and self._step == step:
                done = self._advance(ticks)
                if done is None:
                    break
                ticks -= done
                if ticks > 0:
                    self._runtime.yield_now()
        finally:
            self._steps_running -= 1
        self._listener.on_change(self)

    def set_speed(self, speed: float) -> None:
        """Set the speed in ticks per second; 0: as fast as possible."""
        self._pacer.restart(self._runtime.now(), check_speed(speed))
        self._listener.on_change(self)

    def act(self, line: str | list[str], limits: ServerLimits) -> None:
        """Inject actions into the next tick; raises `ProblemError` unless all are valid."""
        self._check_can_advance()
        for action in limits.parse_actions(self.inputs, line, self.tick):
            self._listener.on_action(self, len(self.inputs.lines), str(action))
            self.inputs = self.inputs.with_action(action)
            self._pending_lines.append(str(action))
        self._listener.on_change(self)

    def undo(self) -> None:
        """Undo the last injected action; raises `ProblemError` if it has taken effect."""
        if not self._pending_lines:
            raise conflict(
                "no injected action is pending; to change an earlier one, rewind and branch",
                "nothing-to-undo",
            )
        self._pending_lines.pop()
        self.inputs = self.inputs.without_last_action()
        self._listener.on_undo(self, len(self.inputs.lines))
        self._listener.on_change(self)

    def _check_can_advance(self) -> None:
        if self.state == "finished":
            raise conflict(
                f"run {self.id} has come to its end; start it again as a new run", "ended"
            )
        if self.state == "broken":
            raise conflict(f"run {self.id} is broken: {self.error}", "broken-run")

    def _drive(self) -> None:
        """Advance until the state changes; runs in a background task."""
        runtime = self._runtime
        try:
            while self.state == "running":
                due = self._pacer.due(runtime.now())
                # Whoever has injected an action is waiting to see it, however slow the pace is.
                done = self._advance(1 if due == 0 and self._pending_lines else due)
                self._pacer.count(done or 0)
                self._pacer.adapt_to(runtime.now(), self._quiet_ticks)
                if runtime.now() - self._progress_at >= _PROGRESS_SECONDS:
                    self._progress_at = runtime.now()
                    self._listener.on_progress(self)
                runtime.wait(self._pacer.wait(runtime.now()))
        except Exception:
            _log.exception("run %s failed", self.id)
            self._break("the server made a mistake with it; its log says more")
        finally:
            self._driving = False

    def _advance(self, max_ticks: int | None) -> int | None:
        """Compute at most `max_ticks` ticks (None: any number) in one task.

        Returns how many were computed, None if the run has ended or is broken.
        """
        ticks = min(
            self._ticks_per_task,
            self.ticks - self.tick,
            sys.maxsize if max_ticks is None else max_ticks,
        )
        first = self.tick
        if ticks > 0:
            lines, self._pending_lines = self._pending_lines, []
            if self.large:
                self.tick += ticks
            try:
                done = self._engine.run(
                    engine.advance(ticks, inf if self.large else SLICE_SECONDS, lines)
                )
            except WorkerDiedError as error:
                self._break(error.reason)
                return None
            if self.large and not self.inputs.scenario.code:  # a node may stop it at any tick
                affordable = int(_TASK_SECONDS * ticks / max(done.seconds, 1e-6))
                self._ticks_per_task = max(1, min(2 * self._ticks_per_task, affordable))
            self._quiet_ticks = done.quiet_ticks
            if done.error is not None:
                self.tick = done.tick
                self._break(done.error)
                return None
            if not self.large:
                self.tick, ticks = done.tick, done.tick - first
            if done.node_failure and self.state == "running" and self.tick < self.ticks:
                self.pause(done.node_failure)
        if self.tick >= self.ticks:
            self._set_state("finished")
            return None
        return ticks

    def _break(self, error: str) -> None:
        if not self._closed:
            self.error = error
            self._set_state("broken")

    def _set_state(self, state: RunState) -> None:
        if self.state != state:
            self.state = state
            self._listener.on_change(self)
