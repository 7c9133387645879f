"""The server's handle on one worker process: start it, send it tasks, and end it."""

import subprocess
from collections.abc import Callable, Iterator
from threading import Lock
from typing import NamedTuple

import msgspec

from ringscope.server.jobs.channel import (
    END,
    LIMITS,
    PROBLEM,
    TASK,
    Channel,
    decode_result,
    encode,
    encode_task,
)
from ringscope.server.jobs.task import Task
from ringscope.server.jobs.task_kinds import TaskKind
from ringscope.server.problems import ProblemError, problem_error, sentence
from ringscope.server.runtime import ClientDisconnectedError, always_wanted
from ringscope.server.wire.common import Problem
from ringscope.support.parallel.start import python_command
from ringscope.support.system.limits import limit_exceeded
from ringscope.support.system.processes import describe_exit, start_connected

_STANDARD_ERROR = 2


class WorkerDiedError(ProblemError):
    """Raised if a worker process has ended, so that its state is lost.

    `reason` explains why. It starts in lower case, so that it can be part of another message.
    """

    def __init__(self, reason: str) -> None:
        super().__init__(409, "Not now", sentence(reason), "not-computable")
        self.reason = reason


class ChildProcess(NamedTuple):
    """A started worker process and the channel to it."""

    process: "subprocess.Popen[bytes]"
    channel: Channel


def start_process(*modules: str) -> ChildProcess:
    """Start a worker process, which imports `modules` while it waits for its first task.

    Raises `OSError` if the system cannot create a process.
    """
    command = python_command("ringscope.server.jobs.worker", *modules)
    process, connection = start_connected(
        command, own_group=False, stdout=_STANDARD_ERROR, stderr=subprocess.PIPE
    )
    return ChildProcess(process, Channel(connection))


class Worker:
    """A worker process for one kind of task. The process is started when the first task is sent.

    Attributes:
        topic: What its tasks are about, such as the id of a run.
        users: How many callers are currently using it.
        used: The time at which a caller last finished using it.
        of_guest: Whether it was started for a client without the token.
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
        self._end_reason: str | None = None  # Why the process ended, or None if it has not.
        self._lock = Lock()
        self._kill = Lock()  # never released, so that only one thread ends the process

    @property
    def closed(self) -> bool:
        """Whether the worker has been closed, or its process has been found to be dead."""
        return self._end_reason is not None

    @property
    def process(self) -> int:
        """The process id."""
        assert self._process is not None
        return self._process.pid

    def run[T](self, task: Task[T], wanted: Callable[[], bool] = always_wanted) -> T:
        """Run a task that yields exactly one result in the process, and return the result."""
        [result] = self.results(task, wanted)
        return result

    def results[T](self, task: Task[T], wanted: Callable[[], bool] = always_wanted) -> Iterator[T]:
        """Run `task` in the process and yield its results. Concurrent calls run one at a time.

        Raises `WorkerDiedError` if the process ends. The process is killed if the caller stops
        iterating early, or if `wanted()` returns False.
        """
        with self._lock:
            complete = False
            try:
                channel = self._ensure_started()
                channel.send(TASK, encode_task(task))
                while True:
                    kind, content = channel.receive(lambda: _check_wanted(wanted))
                    complete = kind in (END, PROBLEM)
                    if kind == END:
                        return
                    if kind == PROBLEM:
                        raise problem_error(msgspec.msgpack.decode(content, type=Problem))
                    # If results arrive quickly, `receive` never waits and never checks this.
                    _check_wanted(wanted)
                    yield decode_result(task, content)
            except EOFError, OSError:
                self.close()
                raise WorkerDiedError(str(self._end_reason)) from None
            finally:
                if not complete:
                    self.close("the task was stopped, because its client disconnected")

    def check(self) -> None:
        """Raise `WorkerDiedError` if the process has ended."""
        if self._process is not None and self._process.poll() is not None:
            self.close()
        if self._end_reason is not None:
            raise WorkerDiedError(self._end_reason)

    def close(self, reason: str | None = None) -> None:
        """Kill the process, unless the worker is already closed.

        Callers that wait for results get a `WorkerDiedError` with `reason`. By default, the reason
        describes how the process ended.
        """
        if self._end_reason is not None:
            return
        self._end_reason = reason or "the worker process is ending"
        if self._process and self._channel and self._kill.acquire(blocking=False):
            ending = _end(self._process, self.kind)
            self._end_reason = reason or f"the process that {self.kind.does} {ending}"
            self._channel.close()

    def _ensure_started(self) -> Channel:
        self.check()
        if self._channel is None:
            try:
                self._process, self._channel = self._start()
            except OSError as error:
                self._end_reason = f"the worker process could not be started: {error}"
                raise
            self._channel.send(LIMITS, encode((int(self.kind.seconds), self.kind.memory)))
            if self._end_reason is not None:  # another thread closed it while the process started
                reason = self._end_reason
                self._end_reason = None
                self.close(reason)
                raise WorkerDiedError(reason)
        return self._channel


def _check_wanted(wanted: Callable[[], bool]) -> None:
    if not wanted():
        raise ClientDisconnectedError


def end_process(process: "subprocess.Popen[bytes]") -> str:
    """Kill a worker process, and return the last line of its startup errors, if it had any."""
    process.kill()
    process.wait()
    assert process.stderr is not None
    with process.stderr as errors:
        return errors.read().decode(errors="replace").strip().rpartition("\n")[2]


def _end(process: "subprocess.Popen[bytes]", kind: TaskKind) -> str:
    """Kill a process if it is still running, and return a phrase that says how it ended."""
    last_error = end_process(process)
    code = process.returncode
    match limit_exceeded(code):
        case "time":
            return f"took more than {kind.seconds:g} seconds of processor time"
        case "memory":
            return f"took more than {kind.memory / 1e9:g} GB of memory"
    if code > 0 and last_error:
        return f"{describe_exit(code)}: {last_error}"
    return describe_exit(code)
