"""Decide when a live run should compute its next ticks, so that viewers can follow it."""

#: A run that falls behind schedule catches up on at most this many seconds' worth of ticks.
_MAX_BACKLOG_SECONDS = 0.1
#: The shortest and longest sleep, in seconds. A shorter sleep is not worth its overhead, and a
#: longer one would delay the reaction to a change of speed.
_MIN_PAUSE = 0.0005
_MAX_PAUSE = 0.05
#: A run has exactly the requested speed this many ticks after its last notable event (mark). It is
#: slower before that and faster afterwards. The dashboard uses the same rule for playback.
USUAL_QUIET_TICKS = 20
#: The largest factor by which a run is slower or faster than the requested speed.
MAX_PACE = 7


class Pacer:
    """Schedules the ticks of a run at about `speed` per second, or without limit if `speed` is 0.

    The run slows down after a notable event, so that viewers can follow, and speeds up while
    nothing happens. All `now` arguments are the current time in seconds.
    """

    def __init__(self, speed: float, now: float) -> None:
        self._requested_speed = self._speed = speed
        self._since = now
        self._done = 0

    @property
    def speed(self) -> float:
        """The requested speed in ticks per second, where 0 means as fast as possible."""
        return self._requested_speed

    def restart(self, now: float, speed: float | None = None) -> None:
        """Restart the schedule at time `now` with no ticks due, at a new `speed` if given."""
        self._requested_speed = self._speed = self._requested_speed if speed is None else speed
        self._since = now
        self._done = 0

    def adapt_to(self, now: float, quiet_ticks: int) -> None:
        """Adjust the speed so that uneventful phases of the run pass faster.

        `quiet_ticks` is the number of ticks since the last notable event (a mark on the timeline).
        """
        factor = min(MAX_PACE, max(1 / MAX_PACE, quiet_ticks / USUAL_QUIET_TICKS))
        speed = self._requested_speed * factor
        if speed != self._speed:
            self.restart(now)
            self._speed = speed

    def due(self, now: float) -> int | None:
        """Return how many ticks should be computed now, or None if the speed is unlimited.

        If the run is far behind schedule, most of the backlog is dropped.
        """
        if self._speed == 0:
            return None
        due = int((now - self._since) * self._speed) - self._done
        max_due = max(1, int(_MAX_BACKLOG_SECONDS * self._speed))
        if due > max_due:
            self._since = now - max_due / self._speed
            self._done = 0
            return max_due
        return max(0, due)

    def count(self, ticks: int) -> None:
        """Record that `ticks` more ticks have been computed."""
        self._done += ticks

    def wait(self, now: float) -> float:
        """Return how many seconds to sleep before the next tick.

        The result is capped at a fraction of a second, so that a change of speed takes effect
        quickly.
        """
        if self._speed == 0:
            return 0.0
        left = self._since + (self._done + 1) / self._speed - now
        return 0.0 if left < -_MIN_PAUSE else min(_MAX_PAUSE, max(_MIN_PAUSE, left))
