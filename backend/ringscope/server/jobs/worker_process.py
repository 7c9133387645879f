"""The server's side of a worker process: starts it, sends it tasks and ends it."""

import subprocess
from collections.abc import Callable, Iterator
from threading import Lock
from typing import NamedTuple, TypeVar

import msgspec

from ringscope.parallel.start import python_command
from ringscope.server.jobs.channel import (
    END,
    LIMITS,
    PROBLEM,
    TASK,
    Channel,
    decode_result,
    encode_limits,
    encode_task,
)
from ringscope.server.jobs.task import Task
from ringscope.server.jobs.task_kinds import TaskKind
from ringscope.server.problems import ProblemError, conflict, problem_error
from ringscope.server.runtime import ClientDisconnectedError, always_wanted
from ringscope.server.wire import Problem
from ringscope.system.limits import limit_exceeded
from ringscope.system.processes import ending_of, start_connected

T = TypeVar("T")

_STANDARD_ERROR = 2


class WorkerDiedError(ProblemError):
    """The worker process has ended, and its state is lost. `reason`: why, without a capital."""

    def __init__(self, reason: str) -> None:
        problem = conflict(reason, "not-computable").problem
        super().__init__(problem.status, problem.title, problem.detail)
        self.problem = problem
        self.reason = reason


class ChildProcess(NamedTuple):
    """A process that waits for its limits, and then for tasks."""

    process: "subprocess.Popen[bytes]"
    channel: Channel


def start_process() -> ChildProcess:
    """Start a worker process; raises OSError if the system has no room for one."""
    command = python_command("ringscope.server.jobs.worker")
    process, connection = start_connected(
        command, own_group=False, stdout=_STANDARD_ERROR, stderr=subprocess.PIPE
    )
    return ChildProcess(process, Channel(connection))


class Worker:
    """A worker process for tasks of one `kind`; the first task starts it with `start`.

    `topic`: what its tasks are about, such as the id of a run. `users`: how many callers hold it.
    `used`: when the last one returned it. `of_guest`: it works for a guest.
    """

    def __init__(
        self, kind: TaskKind, topic: str = "", start: Callable[[], ChildProcess] = start_process
    ) -> None:
        self.kind = kind
        self.topic = topic
        self._start = start
        self.users = 0
        self.used = 0.0
        self.of_guest = False
        self._process: subprocess.Popen[bytes] | None = None
        self._channel: Channel | None = None
        self._ended: str | None = None  # why
        self._lock = Lock()
        self._kill = Lock()  # never released, so that only one thread ends the process

    @property
    def closed(self) -> bool:
        """Whether the process has ended, as far as known."""
        return self._ended is not None

    @property
    def process(self) -> int:
        """The process id."""
        assert self._process is not None
        return self._process.pid

    def run(self, task: Task[T], wanted: Callable[[], bool] = always_wanted) -> T:
        """Return the only result of `task`."""
        [result] = self.results(task, wanted)
        return result

    def results(self, task: Task[T], wanted: Callable[[], bool] = always_wanted) -> Iterator[T]:
        """Yield the results of `task`; concurrent calls wait for each other.

        Raises `WorkerDiedError` if the process ends. The process is killed if the caller does not
        take all results, or they are not `wanted` any more.
        """
        with self._lock:
            complete = False
            try:
                channel = self._started()
                channel.send(TASK, encode_task(task))
                while True:
                    kind, content = channel.receive(lambda: _check_wanted(wanted))
                    complete = kind in (END, PROBLEM)
                    if kind == END:
                        return
                    if kind == PROBLEM:
                        raise problem_error(msgspec.msgpack.decode(content, type=Problem))
                    _check_wanted(wanted)  # results that come quickly leave no wait to ask in
                    yield decode_result(task, content)
            except (EOFError, OSError):
                self.close()
                raise WorkerDiedError(str(self._ended)) from None
            finally:
                if not complete:
                    self.close("it was stopped, because its client disconnected")

    def check(self) -> None:
        """Raise `WorkerDiedError` if the process has ended."""
        if self._process is not None and self._process.poll() is not None:
            self.close()
        if self._ended is not None:
            raise WorkerDiedError(self._ended)

    def close(self, reason: str | None = None) -> None:
        """Kill the process; callers that wait for results get `reason`, else how it ended."""
        if self._ended is not None:
            return
        self._ended = reason or "its process is ending"
        if self._process and self._channel and self._kill.acquire(blocking=False):
            ending = _end(self._process, self.kind)
            self._ended = reason or f"the process that {self.kind.does} {ending}"
            self._channel.close()

    def _started(self) -> Channel:
        self.check()
        if self._channel is None:
            try:
                self._process, self._channel = self._start()
            except OSError as error:
                self._ended = f"no process could be started for it: {error}"
                raise
            self._channel.send(LIMITS, encode_limits(int(self.kind.seconds), self.kind.memory))
            if self._ended is not None:  # another thread closed it while the process started
                reason, self._ended = self._ended, None
                self.close(reason)
                raise WorkerDiedError(reason)
        return self._channel


def _check_wanted(wanted: Callable[[], bool]) -> None:
    if not wanted():
        raise ClientDisconnectedError


def end_process(process: "subprocess.Popen[bytes]") -> str:
    """Kill a worker process; return the last line of its errors if it could not even start."""
    process.kill()
    process.wait()
    assert process.stderr is not None
    with process.stderr as errors:
        return errors.read().decode(errors="replace").strip().rpartition("\n")[2]


def _end(process: "subprocess.Popen[bytes]", kind: TaskKind) -> str:
    """Kill a process if it still runs; return how it ended."""
    last_words = end_process(process)
    code = process.returncode
    match limit_exceeded(code):
        case "time":
            return f"took more than {kind.seconds:g} seconds of processor time"
        case "memory":
            return f"took more than {kind.memory / 1e9:g} GB of memory"
    return f"{ending_of(code)}: {last_words}" if code > 0 and last_words else ending_of(code)
