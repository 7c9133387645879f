"""Manage all runs of a server, both in memory and in the database.

The database holds the inputs, the progress and the final grade of a run, but not its state. When a
run is needed that is not in memory, it is *restored*: computed again up to the tick that it had
reached. A run whose worker process has died is restored in the same way. The module `capacity`
limits the stored runs.
"""

import logging
from collections.abc import Iterable, Sequence
from contextlib import suppress
from threading import Lock

from msgspec.structs import replace

from ringscope.actions.action import Action
from ringscope.analysis.runs.engine import RunGrade
from ringscope.analysis.runs.info import RunInfo, RunState
from ringscope.server.access import check_code
from ringscope.server.ids import new_id, now
from ringscope.server.jobs.worker_pool import WorkerPool
from ringscope.server.jobs.worker_process import WorkerDiedError
from ringscope.server.limits import ServerLimits, is_large
from ringscope.server.problems import ProblemError, as_invalid, conflict, invalid, not_found
from ringscope.server.runs.broadcast import Broadcaster
from ringscope.server.runs.capacity import RunCapacity
from ringscope.server.runs.given_grade import is_from_earlier_release
from ringscope.server.runs.replays import ReplayCache, ReplayedLog
from ringscope.server.runs.session import Session
from ringscope.server.runs.session_pool import SessionPool
from ringscope.server.runs.undo import remove_actions
from ringscope.server.runtime import Runtime
from ringscope.server.storage.database import StorageFullError
from ringscope.server.storage.log_storage import is_replay
from ringscope.server.storage.storage import Storage
from ringscope.server.storage.stored_run import RunEntry, StoredRun, check_label, family
from ringscope.simulation.inputs import RunInputs
from ringscope.simulation.scenario import ScenarioError
from ringscope.simulation.scenario.series_edits import add_series
from ringscope.support.yielding import yielding

_log = logging.getLogger(__name__)


class RunManager:
    """Starts, finds, lists and deletes runs.

    The manager is also the `SessionListener` of all sessions. It saves their changes in the
    database and passes them on to `publisher`.
    """

    def __init__(
        self, storage: Storage, workers: WorkerPool, limits: ServerLimits, runtime: Runtime
    ) -> None:
        self._storage = storage
        self._workers = workers
        self._limits = limits
        self._runtime = runtime
        self._sessions = SessionPool(limits, runtime, self._has_viewers, self.on_progress)
        # A lock for each run id, so that concurrent requests restore a run only once.
        self._restoring: dict[str, Lock] = {}
        # For each run id, the client that started the run. This is lost at a restart.
        self._clients: dict[str, str] = {}
        self._capacity = RunCapacity(storage.index, limits, self._sessions.is_idle, self._client_of)
        self._replays = ReplayCache(storage.logs, limits, runtime)
        self.publisher: Broadcaster | None = None

    def _has_viewers(self, run: str) -> bool:
        return self.publisher is not None and self.publisher.has_viewers(run)

    def _client_of(self, run: RunEntry) -> str:
        return run.owner or self._clients.get(run.id, "")

    # --- reading ---------------------------------------------------------------------------------

    def all(self, guest: str = "") -> list[RunInfo]:
        """Return the runs that a client may see, newest first, without their scenario texts.

        These are the runs started with the token, and the runs of the guest whose key is `guest`.
        """
        return self._infos(reversed(self._storage.index.list_visible(guest)))

    def list_of_guests(self) -> list[RunInfo]:
        """Return the runs of all guests, newest first, without their scenario texts."""
        return self._infos(reversed(self._storage.index.list_of_guests()))

    def family(self, run: str, guest: str = "") -> list[RunInfo]:
        """Return the tree of branches that `run` belongs to, oldest first, without scenario texts.

        `guest` identifies a caller without the token. Other guests' branches are left out, unless
        those guests own `run` or a run that it descends from.
        """
        if is_replay(run):
            return [self._replays.find(run).info()]
        self._check_exists(run)
        return self._infos(family(run, self._storage.index.list_relatives(run), guest))

    def _infos(self, runs: Iterable[RunEntry]) -> list[RunInfo]:
        infos = []
        yield_now = self._runtime.time_slice()
        for run in runs:
            if info := self._find_summary(run.id):
                infos.append(info)
            yield_now()
        return infos

    def _find_summary(self, run: str) -> RunInfo | None:
        if session := self._sessions.get(run):
            return session.info(with_text=False)
        if summary := self._storage.find_summary(run):
            return summary
        if (stored := self._storage.run(run)) is None:
            return None
        # Another request may change or delete the run while it is parsed.
        if self._parse(stored) == self._storage.run(run):
            self._storage.save_summary(stored)
        return stored.info(with_text=False)

    def info(self, run: str) -> RunInfo:
        """Return the settings and progress of a run or a log replay, without restoring the run.

        Raises `ProblemError` if it does not exist.
        """
        if is_replay(run):
            return self._replays.find(run).info()
        return (self._sessions.get(run) or self._parse(self._stored(run))).info()

    def get_viewable(self, run: str) -> Session | ReplayedLog:
        """Return the session of a run, or the replay of an uploaded log, depending on the id.

        Raises `ProblemError` if it does not exist.
        """
        return self._replays.find(run) if is_replay(run) else self.find(run)

    def find(self, run: str) -> Session:
        """Return the session of a run. If the run is not in memory, compute it again first.

        Raises `ProblemError` if the run does not exist, cannot be computed, or is the replay of a
        log.
        """
        self._sessions.unload_if_lost(run)
        if session := self._sessions.use(run):
            return session
        self._check_exists(run)
        with self._restoring.setdefault(run, Lock()):
            session = self._sessions.get(run)
            if session is None:
                stored = self._stored(run)
                session = self._open(stored, run)
                self._sessions.add(session)
                if stored.state != session.state:
                    self.on_progress(session)
        return session

    def grade(self, run: str, tick: int | None = None) -> RunGrade:
        """Return the grade of a run after `tick` ticks, or its current grade if `tick` is None."""
        if tick is None and self._sessions.get(run) is None:
            stored = self._storage.grade(run)  # Only finished runs have a stored grade.
            if stored and not is_from_earlier_release(stored):
                return stored
            # An older release stored this grade, so it is compared with today's.
            # Computing that can fail, because the run's code may no longer exist.
            if stored:
                with suppress(ProblemError):
                    return self.get_viewable(run).grade()
                return stored
        return self.get_viewable(run).grade(tick)

    def _check_exists(self, run: str) -> None:
        if is_replay(run):
            raise self._replays.read_only_error(run)
        if self._storage.index.find(run) is None:
            raise _unknown(run)

    def _parse(self, run: StoredRun) -> StoredRun:
        """Parse the scenario of `run` while other requests continue, and return `run`."""
        with yielding(self._runtime.time_slice()), suppress(ScenarioError):
            run.inputs.parse_ahead()
        return run

    def _stored(self, run: str) -> StoredRun:
        if is_replay(run):
            raise self._replays.read_only_error(run)
        stored = self._storage.run(run)
        if stored is None:
            raise _unknown(run)
        return stored

    def states(self) -> list[RunState]:
        """Return the status, such as "running" or "paused", of every run in memory."""
        return self._sessions.states()

    @property
    def ticks(self) -> int:
        """The number of ticks that live runs have computed since the server started."""
        return self._sessions.ticks

    # --- changing --------------------------------------------------------------------------------

    def start(self, run: StoredRun, paused: bool = False, client: str = "") -> Session:
        """Store a new run, compute it up to `run.tick`, and then leave it running or `paused`.

        `client` is the address of the caller. It is used to count the stored runs of each client.
        """
        check_code(self._parse(run).inputs.scenario, trusted=not run.owner)
        if run.parent is not None:
            self._check_reached(self._stored(run.parent), run.forked_at)
        session = self._create(run, client)
        if not paused and session.state == "paused":
            try:
                self.resume(session)
            except ProblemError:
                self.delete(run.id)
                raise
        return session

    def branch(
        self,
        run: str,
        tick: int,
        line: str | list[str] = "",
        label: str = "",
        client: str = "",
        owner: str = "",
        ticks: int = 0,
        without: Sequence[str] = (),
    ) -> Session:
        """Create a new run that shares its first `tick` ticks with `run`, and is paused there.

        The branch does not inherit actions that were injected in `tick` or later, unless `without`
        is given.

        Args:
            line: Actions to inject into the branch at `tick`, if any. A line with `EVERY` or `LOAD`
                is added to the scenario instead.
            client: The address of the caller.
            owner: The caller's guest key, or an empty string for a client with the token.
            ticks: The minimum length of the branch, which lets it continue past the parent's end.
            without: The `AT` lines to leave out. The branch then inherits all other actions.
        """
        parent = self._parse(self._stored(run))
        check_code(parent.inputs.scenario, trusted=not owner)
        self._check_reached(parent, tick)
        if ticks > max(self._limits.ticks, parent.inputs.ticks):
            raise invalid(
                f"a run on this server can last at most {self._limits.ticks} ticks, not {ticks}; "
                "use `ringscope run` for longer runs",
                "too-large",
            )
        inputs = remove_actions(parent.inputs, without, tick) if without else parent.inputs
        inputs = inputs.lengthened(ticks)
        first_dropped_tick = tick
        if line and (extended := self._add_series(inputs, line, tick)):
            inputs, line = extended
            first_dropped_tick += 1  # A series is added to the actions that wait for this tick.
        if not without:
            inputs = inputs.truncated(first_dropped_tick)
        stored = replace(
            parent, id=new_id(), inputs=inputs, tick=tick, state="paused",
            created=now(), error=None, parent=run, forked_at=tick, label=check_label(label),
            owner=owner, of_lesson=False,
        )  # fmt: skip
        if line:
            # Validate the actions first, so that an invalid action does not leave a run behind.
            self._limits.parse_actions(stored.inputs, line, tick)
        session = self._create(stored, client)
        if line:
            try:
                self.act(session, line)
            except ProblemError:  # The actions may not fit into the space for runs.
                self.delete(session.id)
                raise
        return session

    def _add_series(
        self, inputs: RunInputs, line: str | list[str], tick: int
    ) -> tuple[RunInputs, list[str]] | None:
        """Return `inputs` with the lines that have `EVERY` or `LOAD`, and the lines to inject.

        Returns None if all lines can be injected.
        """
        lines = [line] if isinstance(line, str) else line
        with as_invalid(ScenarioError, "invalid-action"), yielding(self._runtime.time_slice()):
            scenario, others = add_series(inputs.scenario, lines, tick, inputs.peers)
        if scenario is inputs.scenario:
            return None
        self._limits.check_text(scenario.text, scenario.name)
        self._limits.check(scenario)
        return replace(inputs, text=scenario.text), others

    def relabel(self, run: str, label: str) -> RunInfo:
        """Change the label of a run."""
        self._check_exists(run)
        self._storage.label_run(run, check_label(label))
        self._update_metadata(run)
        return self.info(run)

    def resume(self, session: Session) -> None:
        """Let a run advance in the background. An unwatched run may be paused to free capacity.

        Raises `ProblemError` if the run is finished or broken, or if too many runs are advancing.
        """
        self._sessions.free_capacity_to_advance(session)
        session.resume()

    def step(self, session: Session, ticks: int = 1) -> None:
        """Advance a run by `ticks` ticks and leave it paused.

        Raises `ProblemError` if the run is finished or broken, or if too many runs are advancing.
        """
        self._sessions.free_capacity_to_advance(session)
        session.step(ticks)

    def act(self, session: Session, line: str | list[str]) -> None:
        """Inject one or more actions, such as `FAIL 3`, into the next tick of a run."""
        if (stored := session.stored).owner:
            actions = session.parse_actions(line, self._limits)
            self._evict(self._capacity.choose_for_actions(stored, actions))
        session.act(line, self._limits)

    def delete(self, run: str) -> None:
        """Stop and delete a run. Its branches become branches of its parent."""
        self._check_exists(run)
        self._sessions.remove(run)
        branches = [other.id for other in self._storage.index.list_branches(run)]
        self._storage.delete_run(run)
        self._restoring.pop(run, None)
        self._clients.pop(run, None)
        for branch in branches:
            self._update_metadata(branch)
        if self.publisher:
            self.publisher.run_ended(run, _unknown(run).problem)

    def cleanup(self) -> None:
        """Unload large runs that have been idle for too long."""
        self._sessions.cleanup()

    def close(self) -> None:
        """Save the progress of all runs and stop them. Call this before closing the storage."""
        self._sessions.close()

    # --- `SessionListener` -----------------------------------------------------------------------

    def on_progress(self, session: Session) -> None:
        """Save the progress and the summary of `session`, unless it was deleted or unloaded."""
        if self._sessions.get(session.id) is session:
            self._storage.update_run(session.stored)
            self._storage.save_summary(session.stored)

    def on_change(self, session: Session) -> None:
        """Save the changed `session` and notify its viewers, unless it was deleted or unloaded.

        If the run has finished, its grade is saved too.
        """
        if self._sessions.get(session.id) is not session:
            return
        # The summary repeats all actions, and is not read while the run is in memory.
        self._storage.update_run(session.stored)
        if self.publisher:
            self.publisher.run_changed(session)
        if session.state == "finished" and session._given_grade is None:
            self._save_grade(session)

    def _save_grade(self, session: Session) -> None:
        with suppress(StorageFullError, ProblemError):  # The grade can be computed again later.
            grade = session.grade()
            if self._sessions.get(session.id) is session:  # It may be deleted during the audit.
                self._storage.save_grade(grade)

    def on_actions(self, session: Session, number: int, actions: Sequence[Action]) -> None:
        """Store injected actions before they take effect."""
        self._storage.add_actions(session.id, number, actions)

    def on_undo(self, session: Session, number: int) -> None:
        """Delete an injected action from the database after it was undone."""
        self._storage.delete_action(session.id, number)
        self._storage.save_summary(session.stored)  # This also reduces the run's size.

    def _update_metadata(self, run: str) -> None:
        """If the run is in memory, reload its label and parent, and notify its viewers."""
        if session := self._sessions.get(run):
            session.update_metadata(self._stored(run))
            if self.publisher:
                self.publisher.run_changed(session)

    # --- opening ---------------------------------------------------------------------------------

    def _create(self, stored: StoredRun, client: str) -> Session:
        """Compute a new run up to its tick, store it, and add its session to the pool."""
        session = self._open(stored, stored.parent)
        try:
            self._evict(self._capacity.choose_for_new(stored))
            self._storage.add_run(stored)
        except ProblemError:
            session.close()
            raise
        self._clients[stored.id] = client
        self._sessions.add(session)
        self.on_progress(session)
        return session

    def _open(self, stored: StoredRun, required: str | None) -> Session:
        """Create a session and compute it up to `stored.tick`.

        `required` is the id of a run that must still exist afterwards: the run itself when it is
        restored, or the parent of a new branch. Raises `ProblemError` if that run is deleted in the
        meantime, or if the session cannot be created.
        """
        try:
            self._workers.compilation.wait(peers=self._parse(stored).inputs.peers)
            with self._sessions.reserve(is_large(stored.inputs)):
                session = Session(stored, self._workers, self._runtime, self)
                session._given_grade = self._find_given_grade(stored)
                session.restore(
                    stored.tick,
                    lambda: required is None or self._storage.index.find(required) is not None,
                )
        except ScenarioError as error:
            raise conflict(
                f"run {stored.id} cannot be computed again: {error}", "not-computable"
            ) from None
        except WorkerDiedError as error:
            raise conflict(
                f"run {stored.id} cannot be computed: {error.reason}", "not-computable"
            ) from None
        try:
            if required is not None:
                self._check_exists(required)
        except ProblemError:
            session.close()
            raise
        return session

    def _find_given_grade(self, run: StoredRun) -> RunGrade | None:
        grade = self._storage.grade(run.id) if run.state == "finished" else None
        return grade if grade and is_from_earlier_release(grade) else None

    def _evict(self, runs: Iterable[RunEntry]) -> None:
        for run in runs:
            # Other requests may run during a deletion, and may label the next run.
            if self._storage.index.is_plain(run.id):
                _log.info("deleting the old run %s, which has no label, action or branch", run.id)
                self.delete(run.id)

    def _check_reached(self, run: StoredRun, tick: int | None) -> None:
        session = self._sessions.get(run.id)
        reached = run.tick if session is None else session.tick
        if tick is None or not 0 <= tick <= reached:
            raise invalid(
                f"cannot branch at tick {tick}; choose a tick between 0 and {reached}, the latest "
                f"tick of run {run.id}"
            )


def _unknown(run: str) -> ProblemError:
    return not_found(f"there is no run {run[:64]!r}; it may have been deleted", "unknown-run")
