"""Jobs that grade uploaded programs. A finished one is stored as a grading of its logs."""

import gzip
import tempfile
from collections.abc import Callable, Iterator, Mapping, Sequence
from contextlib import ExitStack
from pathlib import Path

import msgspec
from msgspec.structs import replace

from ringscope.grader import GradeBook, remove
from ringscope.server.ids import new_id, now
from ringscope.server.jobs.log_gradings import LogGradingJobs, UploadedFile, save_files
from ringscope.server.jobs.program_grader import (
    GradedSoFar,
    ProgramRules,
    ProgramUpload,
    grade_programs,
)
from ringscope.server.jobs.worker_pool import WorkerPool
from ringscope.server.limits import ServerLimits
from ringscope.server.problems import (
    INTERNAL_ERROR,
    ProblemError,
    conflict,
    not_found,
    unauthorized,
)
from ringscope.server.runtime import ClientDisconnectedError, Runtime
from ringscope.server.storage.log_storage import ArchivedLog, GradedUpload, LogStorage
from ringscope.server.wire import ProgramGrading

_POLL_SECONDS = 0.1
#: Failed and cancelled jobs that are remembered.
_MAX_ENDED = 100
_Results = Iterator[GradedSoFar | ArchivedLog | GradedUpload]


class ProgramGradingJobs:
    """Starts, follows and cancels gradings of programs."""

    def __init__(
        self,
        storage: LogStorage,
        logs: LogGradingJobs,
        workers: WorkerPool,
        limits: ServerLimits,
        runtime: Runtime,
    ) -> None:
        self._storage, self._logs, self._workers = storage, logs, workers
        self._limits, self._runtime = limits, runtime
        self._unfinished: dict[str, ProgramGrading] = {}
        self._running: dict[str, ExitStack] = {}

    def start(
        self, files: Mapping[str, Sequence[UploadedFile]], rules: ProgramRules, owner: str
    ) -> str:
        """Start a job and return its id; raises `ProblemError` for what cannot be graded."""
        job, limits = new_id(), self._limits
        if owner and files["tests"]:
            raise unauthorized("tests of your own need the server's token")
        with ExitStack() as cleanup:
            # Not in the server's folder, which the users that programs run as cannot reach.
            folder = Path(tempfile.mkdtemp(prefix="ringscope-"))
            cleanup.callback(remove, folder)
            folder.chmod(0o711)
            worker = self._workers.start("programs")
            cleanup.callback(worker.close)
            saved = {
                field: save_files(some, Path(tempfile.mkdtemp(dir=folder)))
                for field, some in files.items()
            }
            most = limits.guest_programs if owner else limits.programs
            upload = ProgramUpload(job, now(), str(folder), saved, rules, most)
            results = worker.results(grade_programs(upload, limits))
            first = next(results)
            assert isinstance(first, GradedSoFar)
            self._unfinished[job] = ProgramGrading(job, "running", 0, first.total)
            self._running[job] = cleanup.pop_all()
        self._runtime.spawn(lambda: self._collect(job, results, owner))
        return job

    def find(self, job: str) -> ProgramGrading:
        """Return a job; raises `ProblemError` if it does not exist."""
        if found := self._unfinished.get(job):
            return found
        book = msgspec.json.decode(gzip.decompress(self.book(job)), type=GradeBook)
        total = len({grade.name for grade in book.grades})
        return ProgramGrading(job, "done", total, total, book=book)

    def book(self, job: str) -> bytes:
        """Return the stored book of a job; raises `ProblemError` if there is none."""
        if found := self._unfinished.get(job):
            reason = found.error or f"it has graded {found.done} of {found.total} programs"
            raise conflict(f"grading {job} is {found.state}: {reason}", "not-done")
        if stored := self._storage.book(job):
            return stored
        raise not_found(
            f"there is no grading {job[:64]!r}; the server may have stopped, or needed the room",
            "unknown-grading",
        )

    def progress(
        self, job: str, seconds: float, wanted: Callable[[], bool]
    ) -> Iterator[ProgramGrading]:
        """Yield each new state of a job, for at most `seconds`; cancel it if it is not `wanted`."""
        deadline, last = self._runtime.now() + seconds, None
        while True:
            found = self.find(job)
            if found != last:
                yield (last := found)
            if found.state != "running" or self._runtime.now() >= deadline:
                return
            if not wanted():
                self.cancel(job)
                raise ClientDisconnectedError
            self._runtime.sleep(_POLL_SECONDS)

    def cancel(self, job: str) -> None:
        """Cancel a job; raises `ProblemError` if it has ended."""
        if self.find(job).state != "running":
            raise conflict(f"grading {job} has ended already", "ended")
        self._end(job, state="cancelled")

    def close(self) -> None:
        """Cancel all jobs."""
        for job in list(self._running):
            self._end(job, state="cancelled")

    def _collect(self, job: str, results: _Results, owner: str) -> None:
        stored, ending = [], {"state": "failed", "error": INTERNAL_ERROR.detail}
        try:
            for result in results:
                if isinstance(result, GradedSoFar):
                    self._unfinished[job] = replace(self._unfinished[job], done=result.done)
                else:
                    stored.append(result)
            self._logs.store(stored, owner)
            ending = {}
        except ProblemError as error:
            ending["error"] = error.problem.detail
        finally:
            self._end(job, **ending)

    def _end(self, job: str, **ending: str) -> None:
        """End a job, unless it has ended before; without an `ending` it is stored."""
        cleanup = self._running.pop(job, None)
        if cleanup is None:
            return
        cleanup.close()
        if ending:
            self._unfinished[job] = replace(self._unfinished[job], **ending)
        else:
            del self._unfinished[job]
        for old in [one for one in self._unfinished if one not in self._running][:-_MAX_ENDED]:
            del self._unfinished[old]
