"""Workers without processes: tasks run in time slices, in the green thread that waits for them."""

from collections.abc import Callable, Iterator
from typing import TypeVar

from ringscope.server.jobs.channel import decode_result, encode_result
from ringscope.server.jobs.task import Task, TaskContext
from ringscope.server.jobs.task_kinds import TaskKind
from ringscope.server.jobs.worker import as_problems
from ringscope.server.jobs.worker_pool import WorkerPool
from ringscope.server.jobs.worker_process import Worker
from ringscope.server.runtime import Runtime, always_wanted

T = TypeVar("T")


class InlineWorkerPool(WorkerPool):
    """A pool with the same limits, whose workers start no process."""

    def prepare(self) -> None:
        """Do nothing: a worker is there at once."""

    def _new_worker(self, kind: TaskKind, topic: str) -> Worker:
        return _InlineWorker(kind, topic, self._runtime)


class _InlineWorker(Worker):
    def __init__(self, kind: TaskKind, topic: str, runtime: Runtime) -> None:
        super().__init__(kind, topic)
        self._runtime = runtime
        self._context = TaskContext(runtime.now)

    def results(self, task: Task[T], wanted: Callable[[], bool] = always_wanted) -> Iterator[T]:
        time_slice = self._runtime.time_slice(wanted)

        def yield_now() -> None:
            time_slice()
            self.check()

        with self._lock, as_problems(task):
            self.check()
            for result in task.results(self._context.with_yield(yield_now)):
                yield decode_result(task, bytearray(encode_result(result)))  # a copy, as ever
                yield_now()
