"""Track jobs: work in a worker process that continues after its request, such as a grading.

A job is an iterator of states. A background task consumes the iterator and keeps the latest state,
which clients poll by the job's id.
"""

from abc import ABC, abstractmethod
from collections import deque
from collections.abc import Callable, Iterator
from dataclasses import dataclass
from math import inf
from typing import TYPE_CHECKING

from msgspec.structs import replace

from ringscope.server.problems import INTERNAL_ERROR, ProblemError
from ringscope.server.runtime import ClientDisconnectedError, Runtime
from ringscope.server.wire.common import GradingState

if TYPE_CHECKING:  # Worker processes import this module, and do not need these.
    from ringscope.server.wire.gradings import Grading
    from ringscope.server.wire.hunts import Hunt
    from ringscope.server.wire.submissions import ProgramGrading

_POLL_SECONDS = 0.02
#: How many ended jobs of one kind are kept in memory if they are not stored.
_MAX_ENDED = 100


@dataclass(slots=True)
class _Running[Job: (Grading, Hunt, ProgramGrading)]:
    """A job in progress.

    Attributes:
        latest: Its most recent state.
        release: Ends its worker process and frees its other resources.
        requested: The time at which a client last polled it.
    """

    latest: Job
    release: Callable[[], object]
    requested: float
    is_ending: bool = False


class Jobs[Job: (Grading, Hunt, ProgramGrading)](ABC):
    """The base class that tracks, finds and cancels the jobs of one kind.

    `Job` is the state of a job as clients see it. Every such type has the fields `job` (its id),
    `state` and `error`.

    A subclass validates a request and then calls `_launch`. It implements `_store` and `_load` to
    keep ended jobs. A job that no client has polled for `max_silence` seconds is cancelled at its
    next progress report.
    """

    #: The state and error that running jobs get when the server stops.
    _AT_CLOSE: tuple[GradingState, str | None] = "cancelled", None

    def __init__(self, runtime: Runtime, max_silence: float = inf) -> None:
        self._runtime = runtime
        self._max_silence = max_silence
        self._running: dict[str, _Running[Job]] = {}
        self._ended: dict[str, Job] = {}

    @abstractmethod
    def _store(self, ended: Job) -> bool:
        """Try to store an ended job, and return whether `_load` can find it afterwards."""

    @abstractmethod
    def _load(self, job: str) -> Job:
        """Return the stored job with the id `job`. Raises `ProblemError` if there is none."""

    def _launch(self, first: Job, later: Iterator[Job], release: Callable[[], object]) -> Job:
        """Register a new job with the state `first`, and return that state.

        A background task takes the following states from `later`. `release` is called exactly once
        when the job ends, even if it fails or is cancelled.
        """
        running = self._running[first.job] = _Running(first, release, self._runtime.now())
        self._runtime.spawn(lambda: self._follow(running, later))
        return first

    def find(self, job: str) -> Job:
        """Return the latest state of a job. Raises `ProblemError` if it does not exist."""
        return self._find_in_memory(job) or self._load(job)

    def progress(self, job: str, seconds: float, wanted: Callable[[], bool]) -> Iterator[Job]:
        """Poll a job and yield each new state, until the job ends or `seconds` have passed.

        If `wanted()` returns False, the job is cancelled and `ClientDisconnectedError` is raised.
        """
        deadline = self._runtime.now() + seconds
        last = None
        while True:
            current = self.find(job)
            if current != last:
                yield (last := current)
            if current.state != "running" or self._runtime.now() >= deadline:
                return
            if not wanted():
                self.cancel(job)
                raise ClientDisconnectedError
            self._runtime.sleep(_POLL_SECONDS)

    def wait(self, job: str, seconds: float, wanted: Callable[[], bool]) -> Job:
        """Wait until a job ends or `seconds` have passed, and return its latest state.

        If `wanted()` returns False, the job is cancelled and `ClientDisconnectedError` is raised.
        """
        return deque(self.progress(job, seconds, wanted), maxlen=1)[0]

    def cancel(self, job: str) -> None:
        """Cancel a job. Raises `ProblemError` if it does not exist.

        A job that has already ended keeps its state and results. This is not an error, because a
        client cannot know whether the job will end before its request arrives.
        """
        if running := self._running.get(job):
            self._end(running, "cancelled")
        else:
            self.find(job)

    def cleanup(self) -> None:
        """Move ended jobs from memory to storage.

        Jobs that cannot be stored stay in memory for the next attempt, up to the newest
        `_MAX_ENDED`.
        """
        for job, ended in list(self._ended.items()):
            if self._store(ended):
                self._ended.pop(job, None)
        for job in list(self._ended)[:-_MAX_ENDED]:
            self._ended.pop(job, None)

    def close(self) -> None:
        """End all running jobs. Call this when the server stops."""
        for running in list(self._running.values()):
            self._end(running, *self._AT_CLOSE)

    def _find_in_memory(self, job: str) -> Job | None:
        if running := self._running.get(job):
            running.requested = self._runtime.now()
            return running.latest
        return self._ended.get(job)

    def _follow(self, running: _Running[Job], states: Iterator[Job]) -> None:
        try:
            for latest in states:
                running.latest = latest
                if self._runtime.now() - running.requested > self._max_silence:
                    reason = (
                        "The job was cancelled, because no client asked for its status for "
                        f"{self._max_silence:g} seconds."
                    )
                    self._end(running, "cancelled", reason)
                if running.is_ending:
                    return
        except ProblemError as error:
            self._end(running, "failed", error.problem.detail)
        except Exception:
            self._end(running, "failed", INTERNAL_ERROR.detail)
            raise
        self._end(running, "done")

    def _end(self, running: _Running[Job], state: GradingState, error: str | None = None) -> None:
        """Give a job its final state and release its resources. Only the first call has effect."""
        if running.is_ending:
            return
        running.is_ending = True
        job = running.latest.job
        self._ended[job] = replace(running.latest, state=state, error=error)
        try:
            running.release()
            self.cleanup()
        finally:  # Do this last, so that a client that sees the end can start its next job at once.
            del self._running[job]
