"""The one pool of processes outside the server.

Each process has its own pair of pipes, and a thread that serves it. So killing the process ends
whatever that thread waits for, however large the task or the result on its way. The standard
library's pool shares its pipes, and can wait for ever once its processes are killed; it also starts
them with the working folder on their path.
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

from ringscope.parallel.start import python_command, usable_cores
from ringscope.parallel.worker import READY, receive, send
from ringscope.system.processes import ending_of, kill_group, start

#: Seconds for which `reused_pool` keeps idle processes.
IDLE_SECONDS = 60.0

_Task = tuple[Future[Any], Callable[[], Any]]


class ProcessPool(Executor):
    """Up to `processes` processes, which start with the first tasks and end with its `with`.

    They do not get Ctrl-C, which is for their parent, and do not outlive it.  Functions and classes
    of a script or a notebook reach them by value.  If one of them ends, all remaining tasks fail
    with `BrokenExecutor`.
    """

    def __init__(self, processes: int) -> None:
        self.processes = processes
        self._workers: list[subprocess.Popen[bytes]] = []
        self._threads: list[threading.Thread] = []
        self._tasks = SimpleQueue[_Task | None]()  # None ends a thread
        self._lock = threading.Lock()
        self._is_shut = False
        self._broken: str | None = None  # why

    def submit(self, work: Callable[..., Any], /, *arguments: Any, **named: Any) -> Future[Any]:
        """Schedule a call, like any executor; it is pickled only when its turn comes."""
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
        """Whether none of its processes has ended."""
        return all(worker.poll() is None for worker in self._workers)

    def shutdown(self, wait: bool = True, *, cancel_futures: bool = False) -> None:
        """End the processes after their tasks, like any executor."""
        with self._lock:
            self._is_shut = True
            if cancel_futures:
                self._broken = self._broken or "the pool was closed"
            for _ in self._threads:
                self._tasks.put(None)
        for thread in self._threads if wait else ():
            thread.join()

    def close(self) -> None:
        """End the processes immediately; tasks that have not ended fail."""
        self.shutdown(wait=False, cancel_futures=True)
        for worker in self._workers:
            kill_group(worker)
        self.shutdown()

    def __exit__(self, *_: object) -> None:
        self.close()

    def _start_worker(self) -> None:
        command = python_command("ringscope.parallel.worker")
        worker = start(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE)
        self._workers.append(worker)
        thread = threading.Thread(target=self._serve, args=[worker], daemon=True)
        thread.start()
        self._threads.append(thread)

    def _serve(self, worker: "subprocess.Popen[bytes]") -> None:
        """Let one process work off tasks, until the pool is shut down."""
        assert worker.stdin is not None and worker.stdout is not None  # noqa: PT018
        with suppress(OSError), worker:
            with suppress(OSError):  # its first task reports that it has ended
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
        except (OSError, EOFError):
            self._broken = self._broken or f"a worker process {ending_of(worker.wait())}"
            raise BrokenExecutor(self._broken) from None
        result, traceback = pickle.loads(answer)
        if traceback is not None:
            raise result from RuntimeError(f"in a worker process:\n{traceback}")
        return result


#: The pool that waits for the next `reused_pool`, with the timer that ends it, by `code`.
_idle: dict[str, tuple[ProcessPool, threading.Timer]] = {}


@contextmanager
def reused_pool(code: str = "") -> Iterator[ProcessPool]:
    """Lend a pool with a process for each core, and keep it for a while unless the block fails.

    code: a fingerprint of the user's code.  A process imports a module once, so only a call with
    the same `code` gets the same processes.
    """
    pool = _take_idle(code) or ProcessPool(usable_cores())
    with ExitStack() as on_error:
        yield on_error.enter_context(pool)
        on_error.pop_all()
    timer = threading.Timer(IDLE_SECONDS, _take_idle, [None])
    timer.daemon = True
    _take_idle(None)  # of another thread
    _idle[code] = pool, timer
    timer.start()


def _take_idle(code: str | None) -> ProcessPool | None:
    """Return the idle pool if it has this `code`; end any other."""
    try:
        its_code, (pool, timer) = _idle.popitem()
    except KeyError:
        return None
    timer.cancel()
    if its_code == code and pool.is_intact:
        return pool
    pool.close()
    return None
