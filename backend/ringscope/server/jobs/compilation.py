"""Compile the simulation in a worker process, so that a new server can answer in the meantime.

1. `Compilation.start` makes the server's kernels run as plain Python, which gives the same results.
2. Small runs start at once. Larger runs, and worker processes that simulate, call `wait`.
3. When the worker has finished, the server loads the machine code, and open runs continue with it.

The static site replaces `ringscope.support.kernel`, so this module imports it only inside
functions.

A small run has up to 20 peers. C++ always waits. Searches and grading jobs wait in the background,
and uploaded logs are graded at once. `make run` also builds the page for saved runs in the
background, and an export as HTML waits for it. After Ctrl-C, the next start repeats the unfinished
steps. Two kinds of runs need extra kernels, which are always compiled on first use: runs of 32,000
ticks or more, and runs with a user's membership protocol.
"""

import logging
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from queue import SimpleQueue

import msgspec

from ringscope.server.jobs.task import TaskContext, task
from ringscope.server.jobs.task_kinds import TaskKind
from ringscope.server.jobs.worker_process import Worker
from ringscope.server.problems import ProblemError
from ringscope.server.runtime import Runtime, always_wanted
from ringscope.support.system.files import cache_folders, is_writable

_log = logging.getLogger(__name__)

#: With more peers, one tick in plain Python would block other requests for too long.
MAX_UNCOMPILED_PEERS = 20
#: There is no limit on memory, because the C++ compiler would inherit it.
_KIND = TaskKind("compiled the simulation", 1, "", memory=0)


class CompileProgress(msgspec.Struct, frozen=True):
    """How far the server has compiled the simulation.

    Attributes:
        kernel: The number of the function that is being compiled, or 0 before the first.
        kernels: The number of all functions, or 0 if it is not known yet.
        max_peers: Runs with more peers wait until the simulation is compiled.
    """

    kernel: int = 0
    kernels: int = 0
    max_peers: int = MAX_UNCOMPILED_PEERS


@task()
def _compile(context: TaskContext) -> Iterator[CompileProgress]:
    from ringscope.precompile import usual_calls
    from ringscope.support.kernel import ahead, uncompiled_notice

    if notice := uncompiled_notice():
        _log.warning("%s", notice)
        return
    from ringscope.support.kernel import progress

    # The compiler reports through a callback, which cannot yield, so it runs in another thread.
    reports = SimpleQueue[CompileProgress | None]()
    progress.listeners.append(lambda number, total: reports.put(CompileProgress(number, total)))
    with ThreadPoolExecutor(1) as pool:
        work = pool.submit(ahead.compile_missing, usual_calls(), _log.warning)
        work.add_done_callback(lambda _: reports.put(None))
        yield from iter(reports.get, None)
        work.result()


class Compilation:
    """Provides the server with the machine code of the simulation.

    `progress` is None unless a worker process is compiling.
    """

    def __init__(self, runtime: Runtime) -> None:
        self._runtime = runtime
        self._worker = Worker(_KIND)
        self._is_closed = False
        self.progress: CompileProgress | None = None

    def start(self) -> None:
        """Load the machine code, or begin to compile it in the background if it is missing."""
        from ringscope.precompile import usual_calls
        from ringscope.support.kernel import Kernel, ahead

        calls = usual_calls()
        # Without a folder to write to, another process could not pass its results on.
        if ahead.is_compiled(calls) or not any(map(is_writable, cache_folders())):
            ahead.fill_cache(ahead.not_built(calls))
        else:
            Kernel.is_deferred = True
            self.progress = CompileProgress()
            self._runtime.spawn(self._follow)

    def wait(self, wanted: Callable[[], bool] = always_wanted, peers: int | None = None) -> None:
        """Wait until the compilation has ended, or `wanted()` returns False.

        For a run in the server process, pass its number of `peers`. A small run does not wait.
        """
        if peers is None or peers > MAX_UNCOMPILED_PEERS:
            self._runtime.wait_while(lambda: self.progress is not None, wanted)

    def close(self) -> None:
        """Stop compiling. The next server starts again."""
        self._is_closed = True
        self._worker.close()

    def _follow(self) -> None:
        try:
            for progress in self._worker.results(_compile()):
                self.progress = progress
            self._load()
        except ProblemError as error:
            self._warn(error.problem.detail)
        finally:
            self._worker.close()
            self.progress = None

    def _load(self) -> None:
        from ringscope.precompile import usual_calls
        from ringscope.support.kernel import Kernel, ahead, extension

        extension.reload()
        if ahead.is_compiled(calls := usual_calls()):
            ahead.fill_cache(ahead.not_built(calls))
            Kernel.is_deferred = False
        else:
            self._warn("No machine code was saved.")

    def _warn(self, reason: str) -> None:
        if not self._is_closed:
            _log.warning(
                "The simulation could not be compiled, so runs with many peers are slow. %s "
                "Run `ringscope compile`, and start the server again.",
                reason,
            )
