"""Limit how many sessions are in memory and how many advance at the same time."""

from collections.abc import Callable, Iterator
from contextlib import contextmanager

from ringscope.analysis.runs.info import RunState
from ringscope.server.limits import ServerLimits
from ringscope.server.problems import conflict, too_many
from ringscope.server.runs.session import Session
from ringscope.server.runtime import Runtime


class SessionPool:
    """The sessions in memory, by run id.

    A session is *needed* while it has viewers or a client waits for a step. It is *idle* if it is
    neither needed nor advancing. When there are too many sessions, the least recently used idle
    sessions are unloaded. A large session takes a process and hundreds of megabytes, so only a few
    are allowed, and they are unloaded after a short idle time.

    Args:
        has_viewers: Returns whether any client watches the run with a given id.
        store_progress: Called with a session just before it is unloaded.
    """

    def __init__(
        self,
        limits: ServerLimits,
        runtime: Runtime,
        has_viewers: Callable[[str], bool],
        store_progress: Callable[[Session], None],
    ) -> None:
        self._limits = limits
        self._runtime = runtime
        self._has_viewers = has_viewers
        self._store_progress = store_progress
        self._sessions: dict[str, Session] = {}  # the most recently used comes last
        self._opening = 0  # The number of large sessions that are being created.
        self._idle_since: dict[str, float] = {}
        self._ticks = 0  # The ticks of all sessions that have been removed.

    def get(self, run: str) -> Session | None:
        """Return the session of a run, or None if the run is not in memory."""
        return self._sessions.get(run)

    def use(self, run: str) -> Session | None:
        """Mark a run's session as most recently used and return it, or None if not in memory."""
        if session := self._sessions.pop(run, None):
            self._sessions[run] = session
        return session

    def states(self) -> list[RunState]:
        """Return the status, such as "running" or "paused", of every session."""
        return [session.state for session in self._sessions.values()]

    @property
    def ticks(self) -> int:
        """The total number of ticks computed by all sessions, including removed sessions."""
        return self._ticks + sum(session.tick for session in self._sessions.values())

    def add(self, session: Session) -> None:
        """Add a session. If there are too many, unload the least recently used idle sessions."""
        self._sessions[session.id] = session
        idle = [
            other
            for other in self._sessions.values()
            if other is not session and self.is_idle(other.id)
        ]
        for old in idle[: max(0, len(self._sessions) - self._limits.live)]:
            self._unload(old)

    def remove(self, run: str) -> None:
        """Close and remove the session of a run, if there is one, without saving its progress."""
        self._idle_since.pop(run, None)
        if session := self._sessions.pop(run, None):
            self._ticks += session.tick
            session.close()

    def unload_if_lost(self, run: str) -> None:
        """Unload the session of a run if its worker process has died, so that it can be restored.

        A needed session stays, until its viewers or its step have been given the reason.
        """
        session = self._sessions.get(run)
        if session and not self._is_needed(session) and session.has_lost_worker:
            session.pause()
            # Another request may have replaced the session while its process was ended.
            if self._sessions.get(run) is session:
                self._unload(session)

    def _unload(self, session: Session) -> None:
        self._store_progress(session)
        self.remove(session.id)

    def is_idle(self, run: str) -> bool:
        """Return whether a run is standing still without viewers. An unloaded run is idle too."""
        session = self._sessions.get(run)
        return session is None or (not session.advancing and not self._is_needed(session))

    def _is_needed(self, session: Session) -> bool:
        return self._has_viewers(session.id) or session.stepping

    def cleanup(self) -> None:
        """Unload large sessions that have been idle for too long."""
        now = self._runtime.now()
        for session in list(self._sessions.values()):
            if not (session.large and self.is_idle(session.id)):
                self._idle_since.pop(session.id, None)
            elif now - self._idle_since.setdefault(session.id, now) >= self._limits.idle:
                self._unload(session)

    def close(self) -> None:
        """Save the progress of all sessions and close them."""
        for session in list(self._sessions.values()):
            self._unload(session)

    # --- capacity --------------------------------------------------------------------------------

    def free_capacity_to_advance(self, session: Session) -> None:
        """Make sure that `session` can start advancing without exceeding the limit on running runs.

        If the limit is reached, an unwatched run is paused. Raises `ProblemError` if every
        advancing run has viewers or is in the middle of a step.
        """
        advancing = [other for other in self._sessions.values() if other.advancing]
        if (
            session in advancing
            or session.state != "paused"
            or len(advancing) < self._limits.running
        ):
            return
        unneeded = next((other for other in advancing if not self._is_needed(other)), None)
        if unneeded is None:
            raise too_many(
                f"{len(advancing)} runs are already running, which is this server's limit, and "
                "all of them have viewers; pause or delete one of them first"
            )
        unneeded.pause(
            "This run was paused, because it had no viewers and too many runs were running."
        )

    @contextmanager
    def reserve(self, large: bool) -> Iterator[None]:
        """Reserve capacity for a session that is created inside the `with` block.

        This only matters for `large` sessions, whose number is limited. Unwatched large sessions
        are unloaded if necessary. Raises `ProblemError` if that does not free enough capacity.
        """
        if large:
            self._free_capacity_for_large()
        self._opening += large
        try:
            yield
        finally:
            self._opening -= large

    def _free_capacity_for_large(self) -> None:
        large = [session for session in self._sessions.values() if session.large]
        unneeded = [session for session in large if not self._is_needed(session)]
        excess = len(large) + self._opening + 1 - self._limits.large
        if excess > len(unneeded):
            raise conflict(
                f"{self._limits.large} large runs are already open, which is this server's limit; "
                "stop watching one of them, or delete one",
                "busy",
            )
        for old in sorted(unneeded, key=lambda other: other.advancing)[: max(0, excess)]:
            old.pause(
                "This run was paused, because it had no viewers and too many large runs were open."
            )
            self._unload(old)
