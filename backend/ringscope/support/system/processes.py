"""Start Python child processes, connect them to their parent by a socket, and kill them."""

import os
import signal
import socket
import subprocess
import sys
import time
from collections.abc import Sequence
from contextlib import suppress
from functools import cache
from typing import Any, NamedTuple

#: The seconds between two checks of whether the parent process is still running.
_POLL_SECONDS = 0.5
#: Windows exit codes from this value on report a crash, and are usually written in hexadecimal.
_FIRST_CRASH_CODE = 0xC0000000


class Parent(NamedTuple):
    """The process id of this process's parent, and the socket that is connected to the parent."""

    process: int
    connection: socket.socket


def start(
    command: Sequence[str], *, own_group: bool = True, **streams: Any
) -> "subprocess.Popen[bytes]":
    """Start a Python child process. `command` must begin with the current interpreter.

    Args:
        own_group: Whether the child gets its own process group, so that Ctrl-C does not reach it.
            On Windows it always does.
        streams: Further arguments for `subprocess.Popen`.

    Raises:
        OSError: If the process cannot be started.
    """
    if sys.platform == "win32":
        settings = {
            # The python.exe of a virtual environment only launches another process, whose id we
            # would not know. So we bypass it in the same way as `multiprocessing`.
            "__PYVENV_LAUNCHER__": sys.executable,
            # With a legacy code page, printing could raise an error in a node.
            "PYTHONIOENCODING": "utf-8",
            # Each extra thread would commit memory, which counts against the limit.
            "OPENBLAS_NUM_THREADS": "1",
        }
        return subprocess.Popen(
            [getattr(sys, "_base_executable", sys.executable), *command[1:]],
            env={**os.environ, **settings},
            creationflags=subprocess.CREATE_NEW_PROCESS_GROUP,
            **streams,
        )
    return subprocess.Popen(command, start_new_session=own_group, **streams)


def start_connected(
    command: Sequence[str], **options: Any
) -> "tuple[subprocess.Popen[bytes], socket.socket]":
    """Start a Python child process like `start`, and return it with a socket connected to it.

    The child gets its end of the connection by calling `parent`.
    """
    ours, theirs = socket.socketpair()
    with theirs:
        try:
            return _start_with(theirs, ours, command, options), ours
        except OSError:
            ours.close()
            raise


def _start_with(
    theirs: socket.socket, ours: socket.socket, command: Sequence[str], options: dict[str, Any]
) -> "subprocess.Popen[bytes]":
    if sys.platform == "win32":
        # On Windows, a socket cannot be passed as a file. A socket pair also uses TCP, which would
        # delay small messages.
        for end in ours, theirs:
            end.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        process = start(command, stdin=subprocess.PIPE, **options)
        pipe = process.stdin
        process.stdin = None
        assert pipe is not None
        with pipe:
            pipe.write(b"%d " % os.getpid() + theirs.share(process.pid))
        return process
    return start(command, stdin=theirs.fileno(), **options)


@cache
def parent() -> Parent:
    """Return the parent's process id and the socket that is connected to it.

    Call this only in a process that was started by `start_connected`.
    """
    if sys.platform == "win32":
        process, _, shared = sys.stdin.buffer.read().partition(b" ")
        return Parent(int(process), socket.fromshare(shared))
    return Parent(os.getppid(), socket.socket(fileno=0))


def wait_for_parent() -> None:
    """Block until the parent process, which must have used `start_connected`, has exited."""
    if sys.platform == "win32":  # On Windows, an orphan keeps the id of its parent.
        from ringscope.support.system import win32

        with suppress(OSError):
            win32.wait_for_process(parent().process)
    else:
        while os.getppid() == parent().process:
            time.sleep(_POLL_SECONDS)


def lower_priority() -> None:
    """Lower the CPU scheduling priority of this process."""
    if sys.platform == "win32":
        from ringscope.support.system import win32

        win32.set_priority(subprocess.BELOW_NORMAL_PRIORITY_CLASS)
    else:
        os.nice(2)


def kill_group(process: "subprocess.Popen[bytes]") -> None:
    """Kill a process that was started with its own process group.

    On POSIX, if it is still running, this also kills the rest of its group, such as a compiler.
    """
    if sys.platform != "win32" and process.poll() is None:
        with suppress(OSError):
            os.killpg(process.pid, signal.SIGKILL)
    process.kill()


def describe_exit(code: int) -> str:
    """Describe a process's return code in a phrase such as "ended with exit code 1"."""
    if code >= _FIRST_CRASH_CODE:
        return f"crashed with status 0x{code:X}"
    if code >= 0:
        return f"ended with exit code {code}"
    hint = "; it may have run out of memory" if -code == getattr(signal, "SIGKILL", None) else ""
    return f"ended with signal {-code} ({signal.strsignal(-code)}){hint}"
