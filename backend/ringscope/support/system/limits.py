"""Set and query the limits on a process's CPU time, memory and network connections."""

import os
import signal
import sys
import threading
import time
from contextlib import suppress
from typing import Literal

from ringscope.support.system import IS_WINDOWS

#: The CPU seconds between the soft time limit and the hard limit, which always kills the process.
_GRACE_SECONDS = 5
#: The seconds between two checks of a process's own CPU time and memory on Windows.
_POLL_SECONDS = 0.1
#: The Windows exit codes for exceeding the time limit (ERROR_NOT_ENOUGH_QUOTA, as a job object
#: uses) and the memory limit (ERROR_COMMITMENT_LIMIT).
_EXIT_OUT_OF_TIME = 1816
_EXIT_OUT_OF_MEMORY = 1455
#: The connection limit on Windows, where eventlet uses `select`, which fails beyond 512 sockets. A
#: socket that is both read and written counts twice, and the workers need some sockets too.
_WINDOWS_CONNECTIONS = 200
#: The limit including sockets that are being closed, which on Windows may wait for their timeout.
MAX_CLIENT_SOCKETS = 230 if IS_WINDOWS else sys.maxsize


def limit_this_process(seconds: int, memory: int) -> None:
    """Limit this process to `seconds` of CPU time and `memory` bytes. A value of 0 means no limit.

    The process is ended when its time is used up. A limit that the system rejects is skipped.
    """
    if sys.platform == "win32":
        from ringscope.support.system import win32

        # As on POSIX, there is a soft and a hard time limit. The job object sets the hard one,
        # which is inexact and counts only user-mode time. The thread enforces both time and memory
        # limits, even if job objects are not available.
        with suppress(OSError):
            win32.enter_job(seconds and seconds + _GRACE_SECONDS, memory)

        def watch() -> None:
            while True:
                if seconds and time.process_time() > seconds:
                    os._exit(_EXIT_OUT_OF_TIME)
                if memory and win32.committed_memory() > memory:
                    os._exit(_EXIT_OUT_OF_MEMORY)
                time.sleep(_POLL_SECONDS)

        threading.Thread(target=watch, daemon=True).start()
    else:
        import resource

        for kind, soft, hard in (
            (resource.RLIMIT_CPU, seconds, seconds + _GRACE_SECONDS),
            (resource.RLIMIT_DATA, memory, memory),
        ):
            # macOS rejects memory limits, and every system rejects raising the hard limit.
            with suppress(ValueError, OSError):
                if soft:
                    resource.setrlimit(kind, (soft, hard))


def limit_exceeded(code: int) -> Literal["time", "memory"] | None:
    """Return which limit ended a process with the return code `code`, or None if none is known."""
    if sys.platform == "win32":
        if code == _EXIT_OUT_OF_TIME:
            return "time"
        return "memory" if code == _EXIT_OUT_OF_MEMORY else None
    return "time" if code == -signal.SIGXCPU else None


def lacks_hard_limits() -> bool:
    """Return whether this is a Windows system that cannot enforce CPU and memory limits.

    A watchdog thread in the process is then the only protection, and busy code can block it.
    """
    if sys.platform == "win32":
        from ringscope.support.system import win32

        try:
            return not win32.keeps_job_limits()
        except OSError:
            return True
    return False


def allowed_connections(wanted: int, other_files: int) -> int:
    """Return how many connections can be open at once, after trying to raise the open-file limit.

    `wanted` is the desired number, and `other_files` is the number of descriptors for other uses.
    """
    if sys.platform == "win32":
        return min(wanted, _WINDOWS_CONNECTIONS)
    import resource

    soft, hard = resource.getrlimit(resource.RLIMIT_NOFILE)
    files = wanted + other_files
    if soft < files and soft != resource.RLIM_INFINITY:
        files = files if hard == resource.RLIM_INFINITY else min(files, hard)
        try:
            resource.setrlimit(resource.RLIMIT_NOFILE, (files, hard))
        except ValueError, OSError:  # macOS has a maximum that it does not report as `hard`.
            files = soft
        return min(wanted, max(files // 2, files - other_files))
    return wanted


def physical_memory() -> int | None:
    """Return the machine's physical memory in bytes, or None if it is unknown."""
    try:
        if sys.platform == "win32":
            from ringscope.support.system import win32

            return win32.physical_memory()
        return os.sysconf("SC_PAGE_SIZE") * os.sysconf("SC_PHYS_PAGES")
    except AttributeError, OSError, ValueError:
        return None
