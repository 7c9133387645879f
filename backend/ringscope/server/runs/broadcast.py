"""Stream the state of runs to the clients that watch them, without slowing down the server.

Each watched run has a background task that sends at most 25 frames per second. A frame shows the
latest tick, so ticks may be skipped. A *full* frame stands alone, while an *incremental* frame
depends on the previous one. Four rules limit the load:

- Requests have priority. Each task spends at most a quarter of the time on frames, and all tasks
  together less than half.
- Frames are sent less often if they are large or have many viewers.
- Quick changes of a run, such as a script's actions, are combined into one message for each frame.
- A viewer with too many unread messages is skipped, and gets a full frame when it catches up.
"""

import logging
from collections.abc import Callable
from dataclasses import dataclass, field
from typing import Protocol

import msgspec
from msgspec.structs import replace

from ringscope.analysis.runs.engine import RunGrade
from ringscope.analysis.runs.info import RunState
from ringscope.server.problems import ProblemError, internal_error
from ringscope.server.runs.frames import EncodedFrames
from ringscope.server.runs.replays import ReplayedLog
from ringscope.server.runs.session import Session
from ringscope.server.runtime import Runtime
from ringscope.server.wire.common import Problem

_log = logging.getLogger(__name__)

#: The minimum time between two frames of a run, in seconds.
FRAME_SECONDS = 0.04
#: After a frame that took t seconds to build and send, the pause is at least `_PAUSE_FACTOR` * t,
#: and at least `_PAUSE_FACTOR_PER_RUN` * t for each watched run.
_PAUSE_FACTOR = 4
_PAUSE_FACTOR_PER_RUN = 2.5
#: The bandwidth limit for the frames of one run, summed over all its viewers.
_MAX_BYTES_PER_SECOND = 20_000_000
#: The time between two grade updates of a run at full speed, in seconds.
_GRADE_SECONDS = 1.0
#: At a lower speed, the grade must keep up with the ring. After a grade that took t seconds, the
#: pause is then `_GRADE_PAUSE_FACTOR` * t for each watched run, between this and `_GRADE_SECONDS`.
_MIN_GRADE_SECONDS = 0.1
_GRADE_PAUSE_FACTOR = 20
#: A client with this many unread messages is skipped until it catches up.
_MAX_UNREAD = 4
#: A frame of more bytes than this is only sent to clients that have no unread messages.
_LARGE_FRAME_BYTES = 200_000

_BROKEN = internal_error(
    "The server had an internal error in this run. See the server's log for details."
).problem


class ClientSender(Protocol):
    """Sends messages to clients."""

    def send(self, client: str, event: str, payload: object) -> None:
        """Send a message to a client."""

    def unread(self, client: str) -> int:
        """Return the number of messages that are still waiting in a client's send queue."""


#: Anything that a client can watch: a live run, or the replay of an uploaded log.
ViewableRun = Session | ReplayedLog


@dataclass(slots=True)
class _Viewers:
    """The clients that watch one run.

    Attributes:
        behind: For each client, whether it has missed a message and needs a full frame.
        grade: The grade that was last computed, to detect changes.
        graded_at: The time at which the grade was last checked.
        grading_seconds: How long the last grade took to compute and send.
        announced: The state of the run in the last `run` event, or None after a frame before
            which no change was waiting.
        has_unsent_change: Whether a `run` event has to precede the next frame.
    """

    behind: dict[str, bool] = field(default_factory=dict)
    grade: RunGrade | None = None
    graded_at: float = float("-inf")
    grading_seconds: float = 0.0
    announced: RunState | None = None
    has_unsent_change: bool = False

    def forget_grade(self) -> None:
        """Make the broadcaster send the grade with the next frame, even if it has not changed."""
        self.grade = None
        self.graded_at = float("-inf")


class Broadcaster:
    """Sends frames, grades and status changes of runs to the clients that watch them.

    `find` returns the run with a given id, or raises `ProblemError`.
    """

    def __init__(
        self, find: Callable[[str], ViewableRun], sender: ClientSender, runtime: Runtime
    ) -> None:
        self._find = find
        self._sender = sender
        self._runtime = runtime
        self._viewers: dict[str, _Viewers] = {}
        # The runs that have a background task that sends frames.
        self._streaming_runs: set[str] = set()

    # --- viewers ---------------------------------------------------------------------------------

    def watch(self, client: str, run: str) -> bytes:
        """Subscribe `client` to the updates of `run`, and return its complete state as JSON.

        Raises `ProblemError` if the run does not exist or cannot be computed.
        """
        viewable = self._find(run)
        frames = viewable.draw(whole=True)
        # Each change is returned only once, so the existing viewers must get these changes too.
        self._send(viewable, frames)
        viewers = self._viewers.setdefault(run, _Viewers())
        viewers.behind[client] = False
        viewers.forget_grade()
        if run not in self._streaming_runs:
            self._streaming_runs.add(run)
            self._runtime.spawn(lambda: self._stream_frames(run))
        return frames.whole

    def unwatch(self, client: str, run: str) -> None:
        """Stop sending updates of `run` to `client`."""
        if viewers := self._viewers.get(run):
            viewers.behind.pop(client, None)
            if not viewers.behind:
                del self._viewers[run]

    def client_disconnected(self, client: str) -> None:
        """Unsubscribe a client from all runs that it watches."""
        for run in self.runs_watched_by(client):
            self.unwatch(client, run)

    def runs_watched_by(self, client: str) -> set[str]:
        """Return the runs that `client` watches."""
        return {run for run, viewers in self._viewers.items() if client in viewers.behind}

    def viewers(self) -> set[str]:
        """Return the ids of all clients that watch at least one run."""
        return {client for viewers in self._viewers.values() for client in viewers.behind}

    def is_late(self, client: str) -> bool:
        """Return whether `client` has so many unread messages that it should not be sent more."""
        return self._sender.unread(client) >= _MAX_UNREAD

    def has_viewers(self, run: str) -> bool:
        """Return whether `run` has viewers."""
        return run in self._viewers

    def run_ended(self, run: str, reason: Problem) -> None:
        """Send the viewers of `run` a `gone` event with the reason, and unsubscribe them.

        This is for a run that was deleted or cannot be shown, not for one that reached its last
        tick.
        """
        if viewers := self._viewers.pop(run, None):
            for client in viewers.behind:
                self._sender.send(client, "gone", msgspec.Raw(msgspec.json.encode(reason)))

    # --- messages --------------------------------------------------------------------------------

    def run_changed(self, session: Session) -> None:
        """Send the current `RunInfo` of a run to its viewers.

        It repeats all actions. So further changes wait for the next frame, unless they change the
        run's state. If the run has stopped, a changed grade is sent with the next frame, without
        the usual delay.
        """
        viewers = self._viewers.get(session.id)
        if viewers is None:
            return
        if viewers.announced == session.state:
            viewers.has_unsent_change = True
        else:
            self._announce(session, viewers)
        if session.state != "running":
            viewers.graded_at = float("-inf")

    def _announce(self, run: ViewableRun, viewers: _Viewers) -> None:
        viewers.announced = run.state
        viewers.has_unsent_change = False
        self._send_all(run.id, "run", run.info)

    def _send_all(self, run: str, event: str, payload: Callable[[], object]) -> None:
        if viewers := self._viewers.get(run):
            encoded = msgspec.Raw(msgspec.json.encode(payload()))
            for client in list(viewers.behind):
                if self.is_late(client):
                    viewers.behind[client] = True
                else:
                    self._sender.send(client, event, encoded)

    def _stream_frames(self, run: str) -> None:
        while run in self._viewers:
            self._runtime.wait(max(FRAME_SECONDS, self.send_frame(run)))
        self._streaming_runs.discard(run)

    def send_frame(self, run: str) -> float:
        """Send any changes in the state and the grade of `run` to its viewers.

        Returns the number of seconds to wait before the next call. After an error, the viewers get
        a `gone` event and are unsubscribed.
        """
        try:
            viewable = self._find(run)
            pause = self._draw(viewable)
            self._send_grade(viewable)
            return pause
        except ProblemError as error:
            self.run_ended(run, error.problem)
        except Exception:
            _log.exception("run %s cannot be drawn", run)
            self.run_ended(run, _BROKEN)
        return 0.0

    def _send_grade(self, run: ViewableRun) -> None:
        """Send the grade if it has changed, unless it was checked only a moment ago."""
        viewers = self._viewers.get(run.id)
        now = self._runtime.now()
        if viewers is None or now - viewers.graded_at < self._grade_pause(run, viewers):
            return
        viewers.graded_at = now
        last = viewers.grade
        if last is None or last.tick != run.tick or last.audit_progress is not None:
            grade = run.grade() if isinstance(run, ReplayedLog) else run.grade_so_far()
            # A new viewer may have cleared the grade while we waited for a worker process.
            last = viewers.grade
            viewers.grade = grade
            if last is None or replace(last, tick=grade.tick, note=grade.note) != grade:
                self._send_all(run.id, "grade", lambda: grade)
            viewers.grading_seconds = self._runtime.now() - now

    def _grade_pause(self, run: ViewableRun, viewers: _Viewers) -> float:
        awaits_audit = viewers.grade is not None and viewers.grade.audit_progress is not None
        if isinstance(run, ReplayedLog) or not (run.speed or awaits_audit):
            return _GRADE_SECONDS
        pause = _GRADE_PAUSE_FACTOR * viewers.grading_seconds * len(self._viewers)
        return min(max(pause, _MIN_GRADE_SECONDS), _GRADE_SECONDS)

    def _draw(self, run: ViewableRun) -> float:
        """Build and send a frame, and return the seconds to wait before the next frame."""
        behind = self._viewers[run.id].behind if self.has_viewers(run.id) else {}
        caught_up = any(missed and not self.is_late(client) for client, missed in behind.items())
        frames = run.draw(whole=caught_up)
        began = self._runtime.now()
        size = self._send(run, frames)
        seconds = frames.seconds + self._runtime.now() - began
        factor = max(_PAUSE_FACTOR, _PAUSE_FACTOR_PER_RUN * len(self._streaming_runs))
        return max(factor * seconds, size / _MAX_BYTES_PER_SECOND)

    def _send(self, run: ViewableRun, frames: EncodedFrames) -> int:
        """Send the frames to the viewers of `run`, and return the total number of bytes sent.

        A viewer that has missed a frame gets the full frame, and the others get the incremental
        frame. A viewer with too many unread messages gets nothing.
        """
        viewers = self._viewers.get(run.id, _Viewers())
        # The `run` event below must not count, or a stream of changes would hold back all frames.
        unread = {client: self._sender.unread(client) for client in viewers.behind}
        if viewers.has_unsent_change:
            self._announce(run, viewers)
        else:
            viewers.announced = None
        max_unread = 1 if len(frames.changes) > _LARGE_FRAME_BYTES else _MAX_UNREAD
        sent = 0
        for client, behind in list(viewers.behind.items()):
            if unread.get(client, 0) >= max_unread:
                viewers.behind[client] = behind or bool(frames.changes)
                continue
            if not (frame := frames.whole if behind else frames.changes):
                continue
            viewers.behind[client] = False
            self._sender.send(client, "frame", msgspec.Raw(frame))
            sent += len(frame)
            if behind:
                self._sender.send(client, "run", msgspec.Raw(msgspec.json.encode(run.info())))
                viewers.forget_grade()
        return sent
