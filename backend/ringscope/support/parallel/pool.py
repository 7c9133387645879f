"""The process pool that the command line and the library use.

Each worker process has its own pair of pipes and a thread that serves it. So killing the process
always unblocks that thread, even in the middle of a large task or result. The pools of the
standard library and of loky share their pipes, and hang forever if a process is killed while it
sends a result. They also start Python with the working folder on its import path.
"""

import pickle
import subprocess
import sys
import threading
from collections.abc import Callable, Iterator
from concurrent.futures import BrokenExecutor, Executor, Future
from contextlib import ExitStack, contextmanager, suppress
from functools import partial
from queue import SimpleQueue
from typing import Any

import cloudpickle

from ringscope.support.parallel.start import python_command, usable_cores
from ringscope.support.parallel.worker import READY, receive, send
from ringscope.support.system.processes import describe_exit, kill_group, start

#: Seconds for which `reused_pool` keeps idle processes.
IDLE_SECONDS = 60.0

type _Task = tuple[Future[Any], Callable[[], Any]]


class ProcessPool(Executor):
    """An executor with up to `processes` worker processes, which start as tasks are submitted.

    The workers are killed at the end of the `with` block. They do not receive Ctrl-C and do not
    outlive their parent. Functions and classes from a script or notebook are pickled by value. If a
    worker dies, its task and the tasks that start later fail with `BrokenExecutor`.
    """

    def __init__(self, processes: int) -> None:
        self.processes = processes
        self._workers: list[subprocess.Popen[bytes]] = []
        self._threads: list[threading.Thread] = []
        self._tasks = SimpleQueue[_Task | None]()  # None ends a thread
        self._lock = threading.Lock()
        self._is_shut = False
        self._broken: str | None = None  # The reason why tasks can no longer run, if any.

    def submit(self, work: Callable[..., Any], /, *arguments: Any, **named: Any) -> Future[Any]:
        """Schedule a call of `work`, and return its future.

        The call and its arguments are pickled only when a worker is ready for them.
        """
        future = Future[Any]()
        with self._lock:
            if self._is_shut:
                raise RuntimeError("cannot schedule new futures after shutdown")
            if len(self._workers) < self.processes:
                self._start_worker()
            self._tasks.put((future, partial(work, *arguments, **named)))
        return future

    @property
    def is_intact(self) -> bool:
        """Whether all worker processes that were started are still running."""
        return all(worker.poll() is None for worker in self._workers)

    def shutdown(self, wait: bool = True, *, cancel_futures: bool = False) -> None:
        """Stop accepting tasks, and let the workers exit once the queued tasks are done.

        With `cancel_futures`, the tasks that have not started fail with `BrokenExecutor`.
        """
        with self._lock:
            self._is_shut = True
            if cancel_futures:
                self._broken = self._broken or "the pool was closed"
            for _ in self._threads:
                self._tasks.put(None)
        if wait:
            for thread in self._threads:
                thread.join()

    def close(self) -> None:
        """Kill the worker processes immediately. Unfinished tasks fail with `BrokenExecutor`."""
        self.shutdown(wait=False, cancel_futures=True)
        for worker in self._workers:
            kill_group(worker)
        self.shutdown()

    def __exit__(self, *_: object) -> None:
        self.close()

    def _start_worker(self) -> None:
        command = python_command("ringscope.support.parallel.worker")
        worker = start(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE)
        self._workers.append(worker)
        thread = threading.Thread(target=self._serve, args=[worker], daemon=True)
        thread.start()
        self._threads.append(thread)

    def _serve(self, worker: "subprocess.Popen[bytes]") -> None:
        """Send queued tasks to `worker` and set their results, until the pool is shut down."""
        assert worker.stdin is not None and worker.stdout is not None  # noqa: PT018
        with suppress(OSError), worker:
            with suppress(OSError):  # If the worker has died, its first task will report that.
                any(line.endswith(READY) for line in worker.stdout)
                send(worker.stdin, pickle.dumps(sys.path))
            while task := self._tasks.get():
                future, call = task
                if future.set_running_or_notify_cancel():
                    try:
                        future.set_result(self._call(worker, call))
                    except BaseException as error:
                        future.set_exception(error)

    def _call(self, worker: "subprocess.Popen[bytes]", call: Callable[[], Any]) -> Any:
        assert worker.stdin is not None and worker.stdout is not None  # noqa: PT018
        if self._broken:
            raise BrokenExecutor(self._broken)
        task = cloudpickle.dumps(call)
        try:
            send(worker.stdin, task)
            answer = receive(worker.stdout)
        except OSError, EOFError:
            self._broken = self._broken or f"a worker process {describe_exit(worker.wait())}"
            raise BrokenExecutor(self._broken) from None
        result, traceback = pickle.loads(answer)
        if traceback is not None:
            raise result from RuntimeError(f"in a worker process:\n{traceback}")
        return result


#: The idle pool, if any, and the timer that will close it. The key is the fingerprint `code`.
_idle: dict[str, tuple[ProcessPool, threading.Timer]] = {}


@contextmanager
def reused_pool(code: str = "") -> Iterator[ProcessPool]:
    """Provide a pool with one process per core, reusing the previous pool if possible.

    After the `with` block, the pool is kept for `IDLE_SECONDS`, unless the block raised an
    exception.

    Args:
        code: A fingerprint of the user's code. A process imports each module only once, so a pool
            is reused only for the same fingerprint.
    """
    pool = _take_idle(code) or ProcessPool(usable_cores())
    with ExitStack() as on_error:
        yield on_error.enter_context(pool)
        on_error.pop_all()
    timer = threading.Timer(IDLE_SECONDS, _take_idle, [None])
    timer.daemon = True
    _take_idle(None)  # Close any idle pool that another thread has left.
    _idle[code] = pool, timer
    timer.start()


def _take_idle(code: str | None) -> ProcessPool | None:
    """Return the pool that `reused_pool` has kept, or None if there is no suitable one.

    A pool is suitable if its workers are alive and its fingerprint is `code`. Any other is closed.
    """
    try:
        its_code, (pool, timer) = _idle.popitem()
    except KeyError:
        return None
    timer.cancel()
    if its_code == code and pool.is_intact:
        return pool
    pool.close()
    return None
