"""Run small tasks in the server process, and all other tasks in worker processes."""

from collections import Counter
from collections.abc import Callable, Generator, Iterator
from contextlib import suppress

from ringscope.server.jobs.compilation import Compilation
from ringscope.server.jobs.task import Task, TaskContext
from ringscope.server.jobs.task_kinds import TaskKind, task_kinds
from ringscope.server.jobs.worker_process import ChildProcess, Worker, end_process, start_process
from ringscope.server.limits import ServerLimits
from ringscope.server.problems import too_many
from ringscope.server.runtime import ClientDisconnectedError, Runtime, always_wanted

#: How often a waiting task checks for a free worker process, in seconds.
_POLL_SECONDS = 0.05
#: How many values the tasks in the server process may cache, such as the checkpoints of a run.
_MAX_CACHED = 8
#: A spare process imports this module in advance, because its task is usually a run.
_SPARE_MODULE = "ringscope.server.runs.engine"


class WorkerPool:
    """Starts, limits and ends all worker processes of the server."""

    def __init__(self, limits: ServerLimits, runtime: Runtime) -> None:
        self._limits = limits
        self._runtime = runtime
        self._kinds = task_kinds(limits)
        self._workers: list[Worker] = []
        self._reserved: set[Worker] = set()  # These workers still wait for their turn.
        self._spare: ChildProcess | None = None
        self._prepared = 0.0
        self._local = TaskContext(runtime.now, _MAX_CACHED)
        self.compilation = Compilation(runtime)

    def results[T](
        self,
        task: Task[T],
        topic: str = "",
        *,
        small: bool = False,
        wanted: Callable[[], bool] = always_wanted,
        for_guest: bool = False,
    ) -> Generator[T]:
        """Run `task` and yield its results.

        Raises `ProblemError` if the task fails, or if too many tasks of its kind are running.

        Args:
            topic: What the task is about, such as a run id. If its kind uses a cache, the worker
                process is kept for the next task with the same topic.
            small: Run the task in the server process, in time slices.
            wanted: The task is aborted when this returns False.
            for_guest: Whether the task is for a client without the token.
        """
        if small:
            context = self._local.with_yield(self._runtime.time_slice(wanted))
            yield from task.results(context)
            return
        worker = self.start(task.kind, topic, wanted, for_guest)
        try:
            yield from worker.results(task, wanted)
        finally:
            worker.users -= 1
            worker.used = self._runtime.now()
            if not (topic and worker.kind.caches):
                worker.close()

    def start(
        self,
        kind_name: str,
        topic: str = "",
        wanted: Callable[[], bool] = always_wanted,
        for_guest: bool = False,
    ) -> Worker:
        """Return a worker for tasks of the kind `kind_name`. The caller must close it.

        If this kind keeps its workers, the one for `topic`, such as a run id, is reused. If all are
        busy, this waits for up to `TaskKind.wait` seconds and then raises `ProblemError`. The wait
        is aborted when `wanted()` returns False.

        `for_guest` is true for a client without the token. If such clients occupy all workers, a
        client with the token gets one extra.
        """
        kind = self._kinds[kind_name]
        if kind.needs_machine_code:
            self.compilation.wait(wanted)  # Otherwise each process would compile for itself.
        return self._acquire(kind, kind.max_processes, topic, wanted, for_guest=for_guest)

    def reserve(self, kind_name: str, *, for_guest: bool = False) -> Worker:
        """Return a worker for a job, without waiting for the compilation. The caller must close it.

        Its first task must be run with `results_in_turn`. The limits are those of `start`, except
        that up to `TaskKind.max_queued` more workers can be reserved.
        """
        kind = self._kinds[kind_name]
        # Without any process, the turn of a queued job would never come.
        max_queued = kind.max_queued if kind.max_processes else 0
        worker = self._acquire(kind, kind.max_processes + max_queued, for_guest=for_guest)
        self._reserved = {reserved for reserved in self._reserved if not reserved.closed}
        self._reserved.add(worker)
        return worker

    def results_in_turn[T](self, worker: Worker, task: Task[T]) -> Iterator[T]:
        """Wait until a reserved worker may start, then run `task` in it and yield the results.

        The worker waits for the compilation, and for a free process. Raises `WorkerDiedError` if it
        is closed in the meantime.
        """
        self._runtime.wait_while(lambda: not (worker.closed or self._is_turn_of(worker)))
        self._reserved.discard(worker)
        yield from worker.results(task)

    def _is_turn_of(self, worker: Worker) -> bool:
        if self.compilation.progress is not None:
            return False
        if not worker.kind.max_queued:
            return True
        oldest_first = [other for other in self._open() if other.kind is worker.kind]
        return worker in oldest_first[: worker.kind.max_processes]

    def _acquire(
        self,
        kind: TaskKind,
        max_busy: int,
        topic: str = "",
        wanted: Callable[[], bool] = always_wanted,
        *,
        for_guest: bool,
    ) -> Worker:
        deadline = self._runtime.now() + kind.wait
        while True:
            if worker := self._find_or_start(kind, max_busy, topic, for_guest=for_guest):
                worker.users += 1
                return worker
            if self._runtime.now() >= deadline:
                raise too_many(
                    f"{kind.busy_message.format(kind.max_processes)}, which is this server's "
                    "limit; try again later"
                )
            if not wanted():
                raise ClientDisconnectedError
            self._runtime.sleep(_POLL_SECONDS)

    def _find_or_start(
        self, kind: TaskKind, max_busy: int, topic: str, *, for_guest: bool
    ) -> Worker | None:
        """Return a worker for a task, or None if too many workers are busy."""
        self._workers = self._open()
        same_kind = [worker for worker in self._workers if worker.kind is kind]
        if kind.caches and topic:
            for worker in same_kind:
                if worker.topic == topic:
                    return worker

        busy = [worker for worker in same_kind if worker.users]
        # Guests must not be able to keep everybody else waiting.
        may_exceed = bool(busy) and not for_guest and all(worker.of_guest for worker in busy)
        if len(busy) >= max_busy and not may_exceed:
            return None
        idle = [worker for worker in same_kind if not worker.users]
        surplus = max(0, len(same_kind) + 1 - kind.max_processes)
        for worker in idle[:surplus]:
            worker.close()
        started = self._new_worker(kind, topic)
        started.of_guest = for_guest
        self._workers.append(started)
        return started

    def compile(self) -> None:
        """Load the simulation's machine code, or begin to compile it in the background."""
        self.compilation.start()
        if self.compilation.progress:
            self._end_spare()  # It has already looked for the machine code, and found none.

    def prepare(self) -> None:
        """Start a spare worker process in advance, so that the next task starts faster."""
        self._prepared = self._runtime.now()
        if self._spare is None and self.compilation.progress is None:
            with suppress(OSError):
                self._spare = start_process(_SPARE_MODULE)

    def _new_worker(self, kind: TaskKind, topic: str) -> Worker:
        return Worker(kind, topic, self._take_spare if kind.takes_spare else start_process)

    def _take_spare(self) -> ChildProcess:
        if self._spare and self._spare.process.poll() is not None:
            self._end_spare()
        spare = self._spare
        self._spare = None
        return spare or start_process()

    def end_for(self, topic: str) -> None:
        """End the idle worker processes that are kept for `topic`, such as a run id."""
        for worker in self._open():
            if topic and worker.topic == topic and not worker.users:
                worker.close()

    def cleanup(self) -> None:
        """End the processes that have been idle for too long."""
        now = self._runtime.now()
        for worker in self._open():
            if not worker.users and now - worker.used >= self._limits.idle + worker.kind.lingers:
                worker.close()
        if now - self._prepared >= self._limits.idle:
            self._end_spare()

    def active_counts(self) -> dict[str, int]:
        """Return the number of busy worker processes for each kind of task."""
        started = [worker for worker in self._open() if worker not in self._reserved]
        busy = Counter(id(worker.kind) for worker in started if worker.users)
        return {name: busy[id(kind)] for name, kind in self._kinds.items()}

    def close(self) -> None:
        """End all processes."""
        self.compilation.close()
        self._end_spare()
        for worker in self._open():
            worker.close("the server is shutting down")

    def _end_spare(self) -> None:
        spare = self._spare
        self._spare = None
        if spare is not None:
            end_process(spare.process)
            spare.channel.close()

    def _open(self) -> list[Worker]:
        return [worker for worker in self._workers if not worker.closed]
