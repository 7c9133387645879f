"""Limits of processor time, memory and connections."""

import os
import signal
import sys
import threading
import time
from contextlib import suppress
from typing import Literal

from ringscope.system import IS_WINDOWS

#: From the end of a process's time to its certain end, if it goes on all the same.
_LAST_SECONDS = 5
#: Between two looks of a process on Windows at what it has used.
_LOOK_SECONDS = 0.1
#: Its exit codes: ERROR_NOT_ENOUGH_QUOTA, which a job gives for time, and ERROR_COMMITMENT_LIMIT.
_NO_TIME, _NO_MEMORY = 1816, 1455
#: On Windows eventlet waits with `select`, which fails beyond 512 sockets; one that is read and
#: written counts twice, and workers have some.
_WINDOWS_CONNECTIONS = 200
#: With those that are being closed, which on Windows may wait for their timeout.
MAX_CLIENT_SOCKETS = 230 if IS_WINDOWS else sys.maxsize


def limit_this_process(seconds: int, memory: int) -> None:
    """End it after `seconds` of processor time, and allow it bytes of `memory`; 0: unlimited."""
    if sys.platform == "win32":
        from ringscope.system import win32

        # As on POSIX, time has a soft limit and a hard one; a job's is not exact, and counts only
        # time in user mode. The thread also keeps both limits where there are no jobs.
        with suppress(OSError):
            win32.enter_job(seconds and seconds + _LAST_SECONDS, memory)

        def watch() -> None:
            while True:
                if seconds and time.process_time() > seconds:
                    os._exit(_NO_TIME)
                if memory and win32.committed_memory() > memory:
                    os._exit(_NO_MEMORY)
                time.sleep(_LOOK_SECONDS)

        threading.Thread(target=watch, daemon=True).start()
    else:
        import resource

        for kind, soft, hard in (
            (resource.RLIMIT_CPU, seconds, seconds + _LAST_SECONDS),
            (resource.RLIMIT_DATA, memory, memory),
        ):
            # macOS refuses a limit of memory, and every system one above the limit of its own.
            with suppress(ValueError, OSError):
                if soft:
                    resource.setrlimit(kind, (soft, hard))


def limit_exceeded(code: int) -> Literal["time", "memory"] | None:
    """Return the limit that has ended a process with this return code, if one has."""
    if sys.platform == "win32":
        return "time" if code == _NO_TIME else "memory" if code == _NO_MEMORY else None
    return "time" if code == -signal.SIGXCPU else None


def lacks_hard_limits() -> bool:
    """Return whether only a process's own thread keeps its limits, which a busy one can block."""
    if sys.platform == "win32":
        from ringscope.system import win32

        try:
            return not win32.keeps_job_limits()
        except OSError:
            return True
    return False


def allowed_connections(wanted: int, other_files: int) -> int:
    """Return how many connections there can be, after asking the system for more open files."""
    if sys.platform == "win32":
        return min(wanted, _WINDOWS_CONNECTIONS)
    import resource

    soft, hard = resource.getrlimit(resource.RLIMIT_NOFILE)
    files = wanted + other_files
    if soft < files and soft != resource.RLIM_INFINITY:
        files = files if hard == resource.RLIM_INFINITY else min(files, hard)
        try:
            resource.setrlimit(resource.RLIMIT_NOFILE, (files, hard))
        except (ValueError, OSError):  # macOS has a ceiling that it does not report as `hard`
            files = soft
        return max(files // 2, files - other_files)
    return wanted


def physical_memory() -> int | None:
    """Return the memory of this machine in bytes; None if unknown."""
    try:
        if sys.platform == "win32":
            from ringscope.system import win32

            return win32.physical_memory()
        return os.sysconf("SC_PAGE_SIZE") * os.sysconf("SC_PHYS_PAGES")
    except (AttributeError, OSError, ValueError):
        return None
