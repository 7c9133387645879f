"""Starts Python processes, connects them to their parent, and ends them."""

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

#: Between two looks at whether the parent still runs.
_LOOK_SECONDS = 0.5
#: From here on, an exit code of Windows is the status of a crash, which is known in hexadecimal.
_CRASHES = 0xC0000000


class Parent(NamedTuple):
    """The id of the process that has called `start_connected`, and the socket to it."""

    process: int
    connection: socket.socket


def start(
    command: Sequence[str], *, own_group: bool = True, **streams: Any
) -> "subprocess.Popen[bytes]":
    """Start this Python with the arguments of `command`; raises `OSError`.

    own_group: Ctrl-C does not reach it. On Windows it never does.
    """
    if sys.platform == "win32":
        settings = {
            # The python.exe of a virtual environment only launches another process, whose id
            # would be unknown here. `multiprocessing` passes it by in the same way.
            "__PYVENV_LAUNCHER__": sys.executable,
            "PYTHONIOENCODING": "utf-8",  # in a code page, what a node prints could raise an error
            "OPENBLAS_NUM_THREADS": "1",  # each would commit memory, which counts against the limit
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
    """Do as `start` does; return also a socket whose other end that process finds in `parent`."""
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
        # A socket is no file here, and a pair is TCP, which would hold back small messages.
        for end in ours, theirs:
            end.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        process = start(command, stdin=subprocess.PIPE, **options)
        pipe, process.stdin = process.stdin, None
        assert pipe is not None
        with pipe:
            pipe.write(b"%d " % os.getpid() + theirs.share(process.pid))
        return process
    return start(command, stdin=theirs.fileno(), **options)


@cache
def parent() -> Parent:
    """Return the parent of this process, which `start_connected` has started."""
    if sys.platform == "win32":
        process, _, shared = sys.stdin.buffer.read().partition(b" ")
        return Parent(int(process), socket.fromshare(shared))
    return Parent(os.getppid(), socket.socket(fileno=0))


def wait_for_parent() -> None:
    """Return when `parent` has ended."""
    if sys.platform == "win32":  # where an orphan keeps the id of its parent
        from ringscope.system import win32

        with suppress(OSError):
            win32.wait_for_process(parent().process)
    else:
        while os.getppid() == parent().process:
            time.sleep(_LOOK_SECONDS)


def lower_priority() -> None:
    """Let other processes go before this one."""
    if sys.platform == "win32":
        from ringscope.system import win32

        win32.set_priority(subprocess.BELOW_NORMAL_PRIORITY_CLASS)
    else:
        os.nice(2)


def kill_group(process: "subprocess.Popen[bytes]") -> None:
    """Kill a process with its own group, and on POSIX those that it has started: a compiler."""
    if sys.platform != "win32" and process.poll() is None:
        with suppress(OSError):
            os.killpg(process.pid, signal.SIGKILL)
    process.kill()


def ending_of(code: int) -> str:
    """Return how a process with this return code ended, to follow its name in a sentence."""
    if code >= _CRASHES:
        return f"crashed with status 0x{code:X}"
    if code >= 0:
        return f"ended with exit code {code}"
    hint = "; perhaps memory was short" if -code == getattr(signal, "SIGKILL", None) else ""
    return f"ended with signal {-code} ({signal.strsignal(-code)}){hint}"
