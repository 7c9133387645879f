"""The main program of a worker process: `python -m ringscope.server.jobs.worker`.

It runs the tasks that the server sends, using the protocol in `channel`. If the server exits for
any reason, the socket between them closes, and the worker exits too.

During startup, standard error is a pipe to the server, so that the server can report why a worker
failed to start. `main` then redirects it to the server's log, which arrives as standard output.
"""

import gc
import logging
import os
import signal
import sys
import threading
import time
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from importlib import import_module
from typing import Any

import msgspec

from ringscope.server.jobs.channel import (
    END,
    PROBLEM,
    RESULT,
    Channel,
    decode_task,
    encode,
    encode_result,
)
from ringscope.server.jobs.task import Task, TaskContext
from ringscope.server.log_format import start_log
from ringscope.server.problems import INTERNAL_ERROR, ProblemError, invalid, problem_error
from ringscope.server.storage.database import DISK_FULL_ERRNOS, StorageFullError
from ringscope.simulation.scenario import ScenarioError
from ringscope.support.system import processes
from ringscope.support.system.limits import limit_this_process
from ringscope.support.system.signals import KEY_SIGNALS

_log = logging.getLogger(__name__)

_SERVER_GONE = BrokenPipeError, ConnectionResetError, ConnectionAbortedError
_NO_MEMORY = invalid("this request needs more memory than the server allows", "too-large").problem


def work(channel: Channel) -> None:
    """Receive tasks, run them and send back their results. Raises `EOFError` at disconnection."""
    context = TaskContext(time.process_time)
    while True:
        task = decode_task(channel.receive()[1])  # This imports the task's module.
        if not gc.isenabled():
            gc.freeze()
            gc.enable()
        try:
            with as_problems(task):
                for result in task.results(context):
                    channel.send(RESULT, encode_result(result))
            channel.send(END)
        except ProblemError as error:
            channel.send(PROBLEM, encode(error.problem))


@contextmanager
def as_problems(task: Task[Any]) -> Iterator[None]:
    """Convert exceptions in the `with` block into `ProblemError`, and log unexpected ones.

    Errors that mean a lost connection to the server are not converted. `task` is named in the log.
    """
    try:
        yield
    except (ProblemError, *_SERVER_GONE):
        raise
    except ScenarioError as error:  # such as a node that is not deterministic
        raise invalid(str(error), "invalid-scenario") from None
    except MemoryError:
        raise problem_error(_NO_MEMORY) from None
    except Exception as error:
        if isinstance(error, OSError) and error.errno in DISK_FULL_ERRNOS:
            raise StorageFullError("the disk is full") from None
        _log.exception("%s failed", task.function.__name__)
        raise problem_error(INTERNAL_ERROR) from None


def _exit_with_server() -> None:
    """Wait until the server exits, then end this process, even in the middle of a task."""
    processes.wait_for_parent()
    os._exit(1)


def main() -> None:
    """Import the modules in `sys.argv`, then run tasks until the server closes the socket."""
    gc.disable()  # Imports create only long-lived objects, so `work` enables it after them.
    os.dup2(1, 2)
    os.dup2(os.open(os.devnull, os.O_WRONLY), 1)
    for number in KEY_SIGNALS:  # Signals such as Ctrl+C are meant for the server.
        signal.signal(number, signal.SIG_IGN)
    processes.lower_priority()  # The server's requests have priority.
    start_log()
    connection = processes.parent().connection
    threading.Thread(target=_exit_with_server, daemon=True).start()
    connection.setblocking(True)
    channel = Channel(connection)
    for module in sys.argv[1:]:
        import_module(module)
    with suppress(EOFError, *_SERVER_GONE):
        limit_this_process(*msgspec.msgpack.decode(channel.receive()[1], type=tuple[int, int]))
        work(channel)


if __name__ == "__main__":
    main()
