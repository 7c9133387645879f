"""Show an uploaded log in the dashboard as a finished, read-only run, called a *replay*."""

from collections.abc import Iterator

import msgspec
from msgspec.structs import replace

from ringscope.analysis.runs.engine import RunGrade
from ringscope.analysis.runs.info import RunInfo, RunState
from ringscope.analysis.stories.build import build_log_story
from ringscope.checking.course.expected_failures import with_expected_failures
from ringscope.checking.history.run_history import History
from ringscope.events import OperationStarted
from ringscope.grading.submissions.logs.replay import Replay
from ringscope.server.limits import ServerLimits
from ringscope.server.problems import ProblemError, conflict, invalid, not_found
from ringscope.server.runs.frames import EncodedFrames
from ringscope.server.runtime import Runtime
from ringscope.server.storage.log_storage import LogStorage, StoredReplay
from ringscope.server.wire.runs import Frame
from ringscope.simulation.snapshot import Snapshot


class ReplayedLog:
    """An uploaded log, presented as a finished run. The dashboard can view it like a `Session`."""

    state: RunState = "finished"

    def __init__(self, run: str, stored: StoredReplay, runtime: Runtime) -> None:
        self.id = run
        self._stored = stored
        self._replay = Replay(stored.run, runtime.time_slice())
        started = [event for event in stored.run.events if isinstance(event, OperationStarted)]
        self._grade = replace(stored.grade, mp2=with_expected_failures(stored.grade.mp2, started))

    @property
    def tick(self) -> int:
        """The number of ticks that the log covers."""
        return self._replay.run.ticks

    @property
    def history(self) -> History:
        """The history of the whole log."""
        return self._replay.history

    def info(self) -> RunInfo:
        """Return a `RunInfo` for the replay, with placeholders for settings that a log lacks."""
        run = self._stored.run
        return RunInfo(
            id=self.id, name=run.name, scenario="", seed=0, peers=run.peers, tick=run.ticks,
            ticks=run.ticks, state=self.state, speed=0.0, fanout=0, t_fail=0, t_cleanup=0,
            replicas=run.replicas, read_quorum=run.read_quorum,
            write_quorum=run.write_quorum, actions=(), created=self._stored.created,
            origin="log", grading=self._stored.grading,
        )  # fmt: skip

    def snapshot(self, tick: int | None = None) -> bytes:
        """Return the state after `tick` ticks as JSON, or the final state if `tick` is None."""
        return msgspec.json.encode(self._snapshot(tick))

    def _snapshot(self, tick: int | None = None) -> Snapshot:
        if tick is None:
            tick = self.tick
        if not 0 <= tick <= self.tick:
            raise invalid(f"tick {tick} is not between 0 and the last tick {self.tick}")
        return self._replay.snapshot(tick)

    def story(self) -> Iterator[bytes]:
        """Yield the log's story, a sequence of scenes with captions, as one line of JSON."""
        run = self._stored.run
        grade = self._stored.grade
        checks = [*grade.mp1.checks, *grade.mp2.checks]
        yield (
            msgspec.json.encode(build_log_story(run.events, run.replicas, run.name, checks)) + b"\n"
        )

    def grade(self, tick: int | None = None) -> RunGrade:
        """Return the grade of the whole log. `tick` is ignored."""
        return self._grade

    def draw(self, whole: bool = False) -> EncodedFrames:
        """Return the log's final state as a full frame for the dashboard, if `whole` is true.

        Otherwise the result is empty, because a replay never has changes to send.
        """
        if not whole:
            return EncodedFrames(b"", b"", 0.0)
        frame = Frame(self.id, 0, True, self.state, self._snapshot(), self._replay.history)
        return EncodedFrames(b"", msgspec.json.encode(frame), 0.0)


class ReplayCache:
    """Loads replays of logs from the database, and keeps the most recently used in memory."""

    def __init__(self, storage: LogStorage, limits: ServerLimits, runtime: Runtime) -> None:
        self._storage = storage
        self._limits = limits
        self._runtime = runtime
        self._recent: dict[str, ReplayedLog] = {}

    def find(self, run: str) -> ReplayedLog:
        """Return the replay with the id `run`. Raises `ProblemError` if it does not exist."""
        if not self._storage.has(run):
            self._recent.pop(run, None)
            raise not_found(
                f"there is no replay {run[:64]!r}; it may have been deleted to make space for "
                "newer gradings",
                "unknown-run",
            )
        replay = self._recent.pop(run, None) or self._load(run)
        self._recent[run] = replay
        for old in list(self._recent)[: -self._limits.replays]:
            del self._recent[old]
        return replay

    def read_only_error(self, run: str) -> ProblemError:
        """Return the error that tells a client that the replay `run` cannot be changed.

        If the replay does not exist, this raises a "not found" `ProblemError` instead.
        """
        self.find(run)
        return conflict(
            f"run {run} is the replay of a log, so you can view it but not change it", "log-replay"
        )

    def _load(self, run: str) -> ReplayedLog:
        stored = self._storage.replay(run)
        if stored is None:
            raise not_found(f"there is no replay {run[:64]!r}", "unknown-run")
        return ReplayedLog(run, stored, self._runtime)
