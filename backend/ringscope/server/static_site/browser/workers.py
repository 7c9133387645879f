"""A worker pool for the browser, which cannot start processes.

Each task runs in the green thread that waits for its results, and yields after each time slice.
"""

from collections.abc import Callable, Iterator
from contextvars import ContextVar

from ringscope.events import AnyEvent
from ringscope.server.jobs.channel import decode_result, encode_result
from ringscope.server.jobs.task import Task, TaskContext
from ringscope.server.jobs.task_kinds import TaskKind
from ringscope.server.jobs.worker import as_problems
from ringscope.server.jobs.worker_pool import WorkerPool
from ringscope.server.jobs.worker_process import Worker
from ringscope.server.runtime import Runtime, always_wanted
from ringscope.simulation.cluster import Cluster

#: Kinds of tasks that execute many runs without yielding, because on a server they have their own
#: process.
_UNYIELDING = ("hunts", "checks", "standings")
_before_tick: ContextVar[Callable[[], None] | None] = ContextVar("before_tick", default=None)


def yield_between_ticks() -> None:
    """Patch `Cluster.advance` to yield to other threads during tasks that never yield themselves.

    Without this, the page could neither show the progress of such a task nor cancel it.
    """
    advance = Cluster.advance

    def yielding(self: Cluster, until: int) -> list[AnyEvent]:
        if yield_now := _before_tick.get():
            yield_now()
        return advance(self, until)

    Cluster.advance = yielding  # type: ignore[method-assign]


class InlineWorkerPool(WorkerPool):
    """A `WorkerPool` whose workers run their tasks in the caller's thread instead of a process."""

    def prepare(self) -> None:
        """Do nothing, because inline workers have no process to start in advance."""

    def start(
        self,
        kind_name: str,
        topic: str = "",
        wanted: Callable[[], bool] = always_wanted,
        for_guest: bool = False,
    ) -> Worker:
        """Return a worker for tasks of the kind `kind_name`. The caller must close it.

        Grading a node ("standings") and checking a node ("checks") use the same worker. They must
        not overlap, because both reset the node's module and silence its output.
        """
        shared = "checks" if kind_name == "standings" else kind_name
        return super().start(shared, topic, wanted, for_guest)

    def _new_worker(self, kind: TaskKind, topic: str) -> Worker:
        return _InlineWorker(kind, topic, self._runtime)


class _InlineWorker(Worker):
    def __init__(self, kind: TaskKind, topic: str, runtime: Runtime) -> None:
        super().__init__(kind, topic)
        self._runtime = runtime
        self._context = TaskContext(runtime.now)

    def results[T](self, task: Task[T], wanted: Callable[[], bool] = always_wanted) -> Iterator[T]:
        time_slice = self._runtime.time_slice(wanted)

        def yield_now() -> None:
            time_slice()
            self.check()

        with self._lock, as_problems(task):
            self.check()
            _before_tick.set(yield_now if task.kind in _UNYIELDING else None)
            try:
                for result in task.results(self._context.with_yield(yield_now)):
                    # Encode and decode the result, so that the caller gets a copy, as from a
                    # process.
                    yield decode_result(task, bytearray(encode_result(result)))
                    yield_now()
            finally:
                _before_tick.set(None)
