"""The functions of Windows that the standard library does not offer; imported only there."""

import ctypes
import sys
from collections.abc import Iterator
from contextlib import contextmanager
from ctypes import byref, c_int64, c_size_t, c_uint64, c_void_p, sizeof
from ctypes.wintypes import DWORD, HANDLE
from typing import Any

assert sys.platform == "win32"

# Not `ctypes.windll`, whose functions and their declared types all libraries share.
_kernel = ctypes.WinDLL("kernel32", use_last_error=True)
_kernel.CreateJobObjectW.restype = _kernel.OpenProcess.restype = HANDLE

_THIS_PROCESS = _WAIT_FOR_CALLBACKS = HANDLE(-1)
_SYNCHRONIZE, _FOR_EVER = 0x100000, DWORD(0xFFFFFFFF)
_EXTENDED_LIMITS, _LIMIT_TIME, _LIMIT_MEMORY = 9, 0x2, 0x100
_TICKS_PER_SECOND = 10_000_000


class _JobLimits(ctypes.Structure):
    """JOBOBJECT_EXTENDED_LIMIT_INFORMATION."""

    _fields_ = (
        ("process_time", c_int64), ("job_time", c_int64), ("flags", DWORD),
        ("working_set", c_size_t * 2), ("processes", DWORD), ("affinity", c_size_t),
        ("classes", DWORD * 2), ("io_counters", c_uint64 * 6), ("process_memory", c_size_t),
        ("job_memory", c_size_t), ("peaks", c_size_t * 2),
    )  # fmt: skip


class _ProcessMemory(ctypes.Structure):
    """PROCESS_MEMORY_COUNTERS."""

    _fields_ = (
        ("size", DWORD), ("faults", DWORD), ("pools", c_size_t * 6), ("committed", c_size_t),
        ("peak", c_size_t),
    )  # fmt: skip


class _MachineMemory(ctypes.Structure):
    """MEMORYSTATUSEX."""

    _fields_ = (("size", DWORD), ("load", DWORD), ("physical", c_uint64), ("more", c_uint64 * 6))


def _checked(result: Any) -> Any:
    if not result:
        raise ctypes.WinError(ctypes.get_last_error())
    return result


@contextmanager
def _closing(handle: int | None) -> Iterator[HANDLE]:
    opened = HANDLE(_checked(handle))
    try:
        yield opened
    finally:
        _kernel.CloseHandle(opened)


@contextmanager
def _job(seconds: int, memory: int) -> Iterator[HANDLE]:
    """Return a new job object with these limits for each of its processes; 0: unlimited."""
    flags = (_LIMIT_TIME if seconds else 0) | (_LIMIT_MEMORY if memory else 0)
    asked = _JobLimits(process_time=seconds * _TICKS_PER_SECOND, flags=flags, process_memory=memory)
    with _closing(_kernel.CreateJobObjectW(None, None)) as job:
        _checked(
            _kernel.SetInformationJobObject(job, _EXTENDED_LIMITS, byref(asked), sizeof(asked))
        )
        yield job


def enter_job(seconds: int, memory: int) -> None:
    """Have the system limit this process; a job lasts as long as it has one. Raises `OSError`."""
    with _job(seconds, memory) as job:
        _checked(_kernel.AssignProcessToJobObject(job, _THIS_PROCESS))


def keeps_job_limits() -> bool:
    """Return whether a job reports the limits that it was given. Raises `OSError`."""
    kept = _JobLimits()
    with _job(1, 1 << 30) as job:
        query = _kernel.QueryInformationJobObject
        _checked(query(job, _EXTENDED_LIMITS, byref(kept), sizeof(kept), None))
    return bool(kept.flags & _LIMIT_TIME and kept.flags & _LIMIT_MEMORY)


def committed_memory() -> int:
    """Return the bytes of this process that count against the limit of a job."""
    counters = _ProcessMemory()
    _checked(_kernel.K32GetProcessMemoryInfo(_THIS_PROCESS, byref(counters), sizeof(counters)))
    return int(counters.committed)


def physical_memory() -> int:
    """Return the bytes of memory of this machine."""
    status = _MachineMemory(size=sizeof(_MachineMemory))
    _checked(_kernel.GlobalMemoryStatusEx(byref(status)))
    return int(status.physical)


def wait_for_process(process: int) -> None:
    """Return when the process with this id has ended. Raises `OSError` if there is none."""
    with _closing(_kernel.OpenProcess(_SYNCHRONIZE, False, process)) as opened:
        _kernel.WaitForSingleObject(opened, _FOR_EVER)


@contextmanager
def signalling(number: int, milliseconds: int) -> Iterator[None]:
    """Return a context in which Python's handler of a signal is called at this interval.

    The system's timer calls a function of Python's C interface that needs no interpreter lock. A
    thread of ours would wait for that lock, which a regular expression keeps until it has matched.
    """
    timer, interrupt = HANDLE(), ctypes.pythonapi.PyErr_SetInterruptEx
    every = milliseconds, milliseconds
    _checked(
        _kernel.CreateTimerQueueTimer(byref(timer), None, interrupt, c_void_p(number), *every, 0)
    )
    try:
        yield
    finally:
        _kernel.DeleteTimerQueueTimer(None, timer, _WAIT_FOR_CALLBACKS)


def set_priority(priority_class: int) -> None:
    """Set the priority of this process, if the system allows that."""
    _kernel.SetPriorityClass(_THIS_PROCESS, priority_class)
