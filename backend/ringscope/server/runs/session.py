"""A session is a run in memory, which advances in the background while clients watch it.

`Session.resume` spawns a background task, which is a greenlet under eventlet. The task repeats
these steps until the run is paused, finished or broken:

1. Get the number of ticks that are due from the `Pacer`.
2. Pass any newly injected actions to the engine, and compute a short batch of ticks.
3. About once per second, let the `SessionListener` save the progress.
4. Sleep until the next tick is due, which lets requests run.

The session sends nothing to clients itself. The `Broadcaster` calls `draw` whenever it needs a
frame. The live run is computed by the tasks in `engine`, which run in the server process
or, for a large run, in a worker process. Time and scheduling come from a `Runtime`, so tests can
use a virtual clock.
"""

import logging
import sys
from collections.abc import Callable, Iterator, Sequence
from math import inf
from typing import Protocol

from msgspec.structs import replace

from ringscope.actions.action import Action
from ringscope.analysis.runs.engine import RunGrade
from ringscope.analysis.runs.info import RunInfo, RunState, action_info
from ringscope.checking.history.run_history import History
from ringscope.checking.properties.key_histories import KeyHistories
from ringscope.server.jobs.task import Task, TaskContext
from ringscope.server.jobs.worker_pool import WorkerPool
from ringscope.server.jobs.worker_process import Worker, WorkerDiedError
from ringscope.server.limits import MAX_STEP, ServerLimits, is_large
from ringscope.server.problems import ProblemError, conflict, invalid
from ringscope.server.runs import engine, explanations, tasks
from ringscope.server.runs.frames import EncodedFrames
from ringscope.server.runs.given_grade import complete_given_grade
from ringscope.server.runs.pacer import Pacer
from ringscope.server.runtime import SLICE_SECONDS, Runtime, always_wanted
from ringscope.server.storage.stored_run import StoredRun, check_speed
from ringscope.simulation.inputs import RunInputs
from ringscope.simulation.scenario.injection import InjectionParser

_log = logging.getLogger(__name__)


#: The target duration of one batch of ticks in a worker process, in seconds. Other tasks for the
#: same run, such as building a frame, have to wait for the batch.
_TASK_SECONDS = 0.02
#: Seconds between two calls of `SessionListener.on_progress`.
_PROGRESS_SECONDS = 1.0


class SessionListener(Protocol):
    """Receives the changes of a session, in order to save them and to notify viewers."""

    def on_progress(self, session: "Session") -> None:
        """Called about once a second while the run advances."""

    def on_change(self, session: "Session") -> None:
        """Called after a step, and when the run's status, speed or injected actions change."""

    def on_actions(self, session: "Session", number: int, actions: Sequence[Action]) -> None:
        """Called before `actions` are injected. `number` is the index of the first one, from 0."""

    def on_undo(self, session: "Session", number: int) -> None:
        """Called after the last injected action has been undone. `number` was its index."""


def _without_waiting_actions(stored: StoredRun) -> RunInputs:
    """Return the run's inputs without the actions that were last injected for its next tick."""
    inputs = stored.inputs
    count = len(stored.inputs.lines)
    while count and inputs.actions[count - 1].tick == stored.tick:
        count -= 1
    return replace(inputs, lines=inputs.lines[:count]) if count < len(inputs.lines) else inputs


class Session:
    """A run in memory, which can be advanced, paused, inspected and given new actions.

    A new session is at tick 0. Call `restore` to compute it up to a later tick. If a tick fails or
    the worker process dies, the session becomes "broken", and other runs are not affected. A new
    session of that run is paused, because the cause may be gone. The constructor raises
    `WorkerDiedError` if a worker process is needed and cannot be started.

    Attributes:
        large: Whether the run is computed in its own worker process.
        tick: The *live tick*, which is the number of ticks computed so far. For a large run it
            includes the batch that the worker is still computing, so that an action injected in the
            meantime is scheduled after that batch.
        ticks: The total length of the run.
        error: Why the run is broken, or why the server paused it.
    """

    def __init__(
        self, stored: StoredRun, workers: WorkerPool, runtime: Runtime, listener: SessionListener
    ) -> None:
        self.id = stored.id
        self.inputs = stored.inputs
        self.large = is_large(stored.inputs)
        self.tick = 0
        self.ticks = stored.inputs.ticks
        self.state: RunState = "finished" if stored.state == "finished" else "paused"
        self.error = None if stored.state == "broken" else stored.error
        self._stored = stored
        self._workers = workers
        self._runtime = runtime
        self._listener = listener
        self._pacer = Pacer(stored.speed, runtime.now())
        # The batch size. For a large run, `_advance` tunes it to take about `_TASK_SECONDS`.
        self._ticks_per_task = 1 if self.large else sys.maxsize
        # Injected actions that have not been passed to the engine yet.
        # An action that was waiting when the run was stored waits again, so that it can be undone.
        applied = _without_waiting_actions(stored)
        self._pending_lines = list(self.inputs.lines[len(applied.lines) :])
        self._hold_lines_until = stored.tick if self._pending_lines else 0
        # These two are kept up to date, so that a new action costs no more than the first one.
        self._injected = [action_info(action) for action in self.inputs.actions]
        self._parser = InjectionParser(self.inputs.scenario, self.inputs.actions)
        self._has_background_task = False
        self._is_auditing = False
        self._given_grade: RunGrade | None = None  # The final grade by an earlier release.
        self._quiet_ticks = 0  # Ticks since the last notable event (mark).
        # Every step, pause and resume increments this. A step in progress stops when it changes.
        self._control_generation = 0
        self._steps_running = 0
        self._progress_at = runtime.now()
        self._closed = False
        self._engine: Worker | TaskContext
        if self.large:
            self._engine = workers.start("runs")
        else:
            self._engine = TaskContext(runtime.now).with_yield(runtime.time_slice())
        self._engine.run(engine.begin(applied, self.id))

    def close(self) -> None:
        """Stop the run and free its resources."""
        self._closed = True
        self.pause()
        if isinstance(self._engine, Worker):
            self._engine.close("the run was unloaded from memory during the request; try again")
        self._workers.end_for(self.id)

    # --- reading ---------------------------------------------------------------------------------

    @property
    def speed(self) -> float:
        """The requested speed in ticks per second, where 0 means as fast as possible."""
        return self._pacer.speed

    @property
    def advancing(self) -> bool:
        """Whether the run is computing ticks, either in the background or in a call of `step`."""
        return self.state == "running" or self.stepping

    @property
    def stepping(self) -> bool:
        """Whether a call of `step` is in progress."""
        return self._steps_running > 0

    @property
    def has_lost_worker(self) -> bool:
        """Whether the worker process has ended, so that only a new session can continue the run."""
        try:
            self._check_worker()
        except WorkerDiedError:
            return True
        return False

    def _check_worker(self) -> None:
        if isinstance(self._engine, Worker):
            self._engine.check()

    @property
    def stored(self) -> StoredRun:
        """The run's database record, updated with its current progress and injected actions."""
        return replace(
            self._stored, inputs=self.inputs, tick=self.tick, state=self.state, speed=self.speed,
            error=self.error,
        )  # fmt: skip

    def info(self, with_text: bool = True) -> RunInfo:
        """Return the run's settings and progress for clients.

        If `with_text` is false, long fields such as the scenario text are left empty.
        """
        return self.stored.info(with_text, self._injected)

    def update_metadata(self, stored: StoredRun) -> None:
        """Take over the run's descriptive fields, such as label and parent, from `stored`."""
        self._stored = stored

    @property
    def history(self) -> History:
        """The history of the run up to the last computed tick."""
        return self._run_live(engine.history())

    def consistency(self, tick: int | None = None, key: str | None = None) -> KeyHistories:
        """Return the operations on each key up to `tick`, and whether they are linearizable.

        `tick` defaults to the current tick. Only a limited number of keys is returned: first `key`,
        if given, and then the keys with the worst results.
        """
        return self._run_live(engine.consistency(self._check_tick(tick), key))

    def grade(self, tick: int | None = None) -> RunGrade:
        """Return the grade after `tick` ticks, or the current grade if `tick` is None.

        If the grade needs an audit, this waits for it, while other requests and the run continue.
        """
        task = engine.grade_so_far(self._check_tick(tick), bool(self.inputs.lines))
        seconds = _TASK_SECONDS if self.large else SLICE_SECONDS
        while (grade := self._run_live(task)).audit_progress is not None:
            while self._run_live(engine.continue_audits(seconds)):
                self._runtime.yield_now()
        return self._as_given(grade)

    def grade_so_far(self) -> RunGrade:
        """Return the current grade at once. If it needs an audit, start that in the background."""
        grade = self._run_live(engine.grade_so_far(self.tick, bool(self.inputs.lines)))
        if grade.audit_progress is not None and not self._is_auditing:
            self._is_auditing = True
            self._runtime.spawn(self._audit_in_background)
        return self._as_given(grade)

    def _as_given(self, grade: RunGrade) -> RunGrade:
        if grade.final and self._given_grade:
            return complete_given_grade(self._given_grade, grade)
        return grade

    def _audit_in_background(self) -> None:
        try:
            self.grade()
        except ProblemError:
            pass  # The run is closed or broken, which its viewers see in its state.
        except Exception:
            _log.exception("the audit of run %s failed", self.id)
            self._mark_broken("the server had an internal error; see the server's log for details")
            return  # `_is_auditing` stays set, because the audit would only fail again.
        self._is_auditing = False

    def draw(self, whole: bool = False) -> EncodedFrames:
        """Return an update for the dashboard with the changes since the last call.

        If `whole` is true, the result also contains the complete state.
        """
        return self._run_live(engine.draw(self.state, whole))

    def snapshot(self, tick: int | None = None) -> bytes:
        """Return the state after `tick` ticks as JSON, or the current state if `tick` is None.

        A past state is obtained by computing the run again.
        """
        if self._is_live(tick):
            return self._run_live(engine.snapshot())
        return self._run_past(tasks.snapshot_at(self.inputs, self._check_tick(tick)))

    def state_hash(self, tick: int | None = None) -> str:
        """Return a hash of the state after `tick` ticks. None means the current state."""
        if self._is_live(tick):
            return self._run_live(engine.current_state_hash())
        return self._run_past(tasks.hashes_at(self.inputs, [self._check_tick(tick)]))

    def story(self) -> Iterator[bytes]:
        """Yield the run's story (scenes with captions), including ticks that are not yet computed.

        Each item is one line of JSON with a more complete version of the story.
        """
        return self.run_query(explanations.stream_story(self.inputs))

    def run_query[T](
        self, task: Task[T], wanted: Callable[[], bool] = always_wanted
    ) -> Iterator[T]:
        """Run a task that recomputes this run from its inputs, and yield the task's results.

        The session is not affected. For a large run, the task runs in a worker process. It is
        aborted when `wanted()` returns False.
        """
        return self._workers.results(task, self.id, small=not self.large, wanted=wanted)

    def _run_past[T](self, task: Task[T]) -> T:
        try:
            [result] = self.run_query(task)
            return result
        except WorkerDiedError as error:
            raise conflict(
                f"earlier ticks cannot be shown now: {error.reason}", "not-computable"
            ) from None

    def _run_live[T](self, task: Task[T]) -> T:
        try:
            return self._engine.run(task)
        except WorkerDiedError as error:
            self._mark_broken(error.reason)
            raise conflict(
                f"run {self.id} cannot be shown: {error.reason}. Nothing is lost; try again",
                "not-computable",
            ) from None

    def _is_live(self, tick: int | None) -> bool:
        """Return whether `tick` means the engine's current state, so that no rerun is needed.

        None always does. A number never does while a large run advances, because `self.tick` may
        then be ahead of the worker process.
        """
        return tick is None or (tick == self.tick and not (self.large and self.advancing))

    def _check_tick(self, tick: int | None) -> int:
        """Return `tick`, or the current tick for None. Raises `ProblemError` if out of range."""
        tick = self.tick if tick is None else tick
        if not 0 <= tick <= self.tick:
            raise invalid(f"tick {tick} is not between 0 and {self.tick}, the run's latest tick")
        return tick

    # --- advancing -------------------------------------------------------------------------------

    def restore(self, tick: int, wanted: Callable[[], bool] = always_wanted) -> None:
        """Compute the run up to `tick` as fast as possible, yielding to other requests on the way.

        This stops early, without an exception, if `wanted()` returns False or a tick fails.
        Raises `WorkerDiedError` if the worker process dies, and closes the session.
        """
        while self.tick < tick and wanted() and self._advance(tick - self.tick) is not None:
            self._runtime.yield_now()
        try:
            self._check_worker()
        except WorkerDiedError:
            self.close()  # Otherwise its earlier tick would replace the run's stored progress.
            raise
        if self.tick >= self.ticks:
            self.state = "finished"

    def resume(self) -> None:
        """Start advancing the run in a background task, and return immediately.

        Raises `ProblemError` if the run is finished or broken.
        """
        self.check_can_advance()
        if self.state == "running":
            return
        self._control_generation += 1
        self.error = None
        self._set_state("running")
        self._pacer.restart(self._runtime.now())
        if not self._has_background_task:
            self._has_background_task = True
            self._runtime.spawn(self._run_in_background)

    def pause(self, reason: str | None = None) -> None:
        """Stop advancing the run, and cancel any step that is in progress.

        If the server pauses the run on its own, `reason` explains why, and is shown to viewers.
        """
        self._control_generation += 1
        if self.state == "running":
            self.error = reason
            self._set_state("paused")

    def step(self, ticks: int = 1) -> None:
        """Advance the run by `ticks` ticks and leave it paused.

        This blocks until the ticks are computed. A concurrent `pause`, `resume` or `step` ends it
        early.
        """
        self.check_can_advance()
        if not 1 <= ticks <= MAX_STEP:
            raise invalid(f"a step must be between 1 and {MAX_STEP} ticks, not {ticks}")
        self.state = "paused"
        self._control_generation += 1
        self._steps_running += 1
        step = self._control_generation
        try:
            while ticks > 0 and self._control_generation == step:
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
        """Set the speed in ticks per second, where 0 means as fast as possible."""
        self._pacer.restart(self._runtime.now(), check_speed(speed))
        self._listener.on_change(self)

    def parse_actions(self, line: str | list[str], limits: ServerLimits) -> list[Action]:
        """Return the actions that `act` would inject now, or raise its `ProblemError`."""
        self.check_can_advance()
        return limits.parse_actions(self.inputs, line, self.tick, self._parser)

    def act(self, line: str | list[str], limits: ServerLimits) -> None:
        """Inject one or more actions, such as `FAIL 3`, into the next tick.

        If any action is invalid, this raises `ProblemError` and injects nothing.
        """
        actions = self.parse_actions(line, limits)
        self._listener.on_actions(self, len(self.inputs.lines), actions)
        for action in actions:
            self.inputs = self.inputs.with_action(action)
            self._injected.append(action_info(action))
            self._parser.add(action)
            self._pending_lines.append(str(action))
        self._listener.on_change(self)

    def undo(self) -> None:
        """Remove the last injected action, if it has not taken effect yet.

        Raises `ProblemError` if there is no such action.
        """
        if not self._pending_lines:
            raise conflict(
                "there is nothing to undo, because no injected action is waiting to take effect; "
                "to change an earlier action, rewind and create a branch",
                "nothing-to-undo",
            )
        self._pending_lines.pop()
        self.inputs = self.inputs.without_last_action()
        self._injected.pop()
        self._parser = InjectionParser(self.inputs.scenario, self.inputs.actions)
        self._listener.on_undo(self, len(self.inputs.lines))
        self._listener.on_change(self)

    def check_can_advance(self) -> None:
        """Raise `ProblemError` if the run is finished or broken."""
        if self.state == "finished":
            raise conflict(f"run {self.id} has finished; start it again as a new run", "ended")
        if self.state == "broken":
            raise conflict(f"run {self.id} is broken: {self.error}", "broken-run")

    def _run_in_background(self) -> None:
        """The background task: compute ticks at the pacer's speed while the run is "running"."""
        runtime = self._runtime
        try:
            while self.state == "running":
                due = self._pacer.due(runtime.now())
                # A user who has injected an action is waiting for its effect, so we compute a tick
                # immediately even if none is due.
                done = self._advance(1 if due == 0 and self._pending_lines else due)
                self._pacer.count(done or 0)
                self._pacer.adapt_to(runtime.now(), self._quiet_ticks)
                if runtime.now() - self._progress_at >= _PROGRESS_SECONDS:
                    self._progress_at = runtime.now()
                    self._listener.on_progress(self)
                runtime.wait(self._pacer.wait(runtime.now()))
        except Exception:
            _log.exception("run %s failed", self.id)
            self._mark_broken("the server had an internal error; see the server's log for details")
        finally:
            self._has_background_task = False

    def _advance(self, max_ticks: int | None) -> int | None:
        """Compute one short batch of ticks, but no more than `max_ticks` if that is given.

        Returns the number of ticks computed, or None if the run has finished or is broken.
        """
        ticks = min(
            self._ticks_per_task,
            self.ticks - self.tick,
            sys.maxsize if max_ticks is None else max_ticks,
        )
        start_tick = self.tick
        if ticks > 0:
            lines: list[str] = []
            if self.tick < self._hold_lines_until:
                ticks = min(ticks, self._hold_lines_until - self.tick)
            else:
                lines = self._pending_lines
                self._pending_lines = []
            if self.large:
                # Other requests run while we wait for the worker. Counting the ticks in advance
                # makes them schedule new actions after this batch.
                self.tick += ticks
            try:
                result = self._engine.run(
                    engine.advance(ticks, inf if self.large else SLICE_SECONDS, lines)
                )
            except WorkerDiedError as error:
                # The run continues from before this batch, which might kill a new process too.
                # But a run cannot have injected actions in its future.
                action_ticks = [action.tick for action in self.inputs.actions]
                self.tick = max([min(self.tick, start_tick), *action_ticks])
                self._mark_broken(error.reason)
                return None
            # The batch size stays 1 for a user's node. Its exception can end a batch early, and
            # then the ticks that were counted in advance would be wrong.
            if self.large and not self.inputs.scenario.code:
                affordable = int(_TASK_SECONDS * ticks / max(result.seconds, 1e-6))
                self._ticks_per_task = max(1, min(2 * self._ticks_per_task, affordable))
            self._quiet_ticks = result.quiet_ticks
            if result.error is not None:
                self.tick = result.tick
                self._mark_broken(result.error)
                return None
            if not self.large:
                self.tick = result.tick
                ticks = result.tick - start_tick
            if result.node_failure and self.state == "running" and self.tick < self.ticks:
                self.pause(result.node_failure)
        if self.tick >= self.ticks:
            self._set_state("finished")
            return None
        return ticks

    def _mark_broken(self, error: str) -> None:
        if not self._closed:
            self.error = error
            self._set_state("broken")

    def _set_state(self, state: RunState) -> None:
        if self.state != state:
            self.state = state
            self._listener.on_change(self)
