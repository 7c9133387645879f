"""Workers without processes: tasks run in time slices, in the green thread that waits for them."""

from collections.abc import Callable, Iterator
from contextvars import ContextVar
from typing import TypeVar

from ringscope.events import AnyEvent
from ringscope.server.jobs.channel import decode_result, encode_result
from ringscope.server.jobs.task import Task, TaskContext
from ringscope.server.jobs.task_kinds import TaskKind
from ringscope.server.jobs.worker import as_problems
from ringscope.server.jobs.worker_pool import WorkerPool
from ringscope.server.jobs.worker_process import Worker
from ringscope.server.runtime import Runtime, always_wanted
from ringscope.simulation.cluster import Cluster

T = TypeVar("T")

#: Kinds of tasks that play many runs without yielding, since a server gives them a process.
_UNYIELDING = ("hunts", "checks", "standings")
_before_tick: ContextVar[Callable[[], None] | None] = ContextVar("before_tick", default=None)


def yield_between_ticks() -> None:
    """Let clusters yield for the tasks that do not, so that these can be watched and cancelled."""
    advance = Cluster.advance

    def yielding(self: Cluster, until: int) -> list[AnyEvent]:
        if yield_now := _before_tick.get():
            yield_now()
        return advance(self, until)

    Cluster.advance = yielding  # type: ignore[method-assign]


class InlineWorkerPool(WorkerPool):
    """A pool with the same limits, whose workers start no process."""

    def prepare(self) -> None:
        """Do nothing: a worker is there at once."""

    def start(
        self,
        kind_name: str,
        topic: str = "",
        wanted: Callable[[], bool] = always_wanted,
        for_guest: bool = False,
    ) -> Worker:
        """Let the grading of a node wait for its checks: both reset its module and mute it."""
        shared = "checks" if kind_name == "standings" else kind_name
        return super().start(shared, topic, wanted, for_guest)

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
            _before_tick.set(yield_now if task.kind in _UNYIELDING else None)
            try:
                for result in task.results(self._context.with_yield(yield_now)):
                    yield decode_result(task, bytearray(encode_result(result)))  # a copy, as ever
                    yield_now()
            finally:
                _before_tick.set(None)
