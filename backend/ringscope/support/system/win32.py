"""Wrappers for Windows API functions that the standard library lacks. Import only on Windows."""

import ctypes
import sys
from collections.abc import Iterator
from contextlib import contextmanager
from ctypes import byref, c_int64, c_size_t, c_uint64, c_void_p, sizeof
from ctypes.wintypes import DWORD, HANDLE
from typing import Any

assert sys.platform == "win32"

# We avoid `ctypes.windll`, because all libraries share its functions and their declared types.
_kernel = ctypes.WinDLL("kernel32", use_last_error=True)
_kernel.CreateJobObjectW.restype = _kernel.OpenProcess.restype = HANDLE

_THIS_PROCESS = _WAIT_FOR_CALLBACKS = HANDLE(-1)
_SYNCHRONIZE = 0x100000
_FOR_EVER = DWORD(0xFFFFFFFF)
_EXTENDED_LIMITS = 9
_LIMIT_TIME = 0x2
_LIMIT_MEMORY = 0x100
_TICKS_PER_SECOND = 10_000_000


class _JobLimits(ctypes.Structure):
    """The Windows structure JOBOBJECT_EXTENDED_LIMIT_INFORMATION."""

    _fields_ = (
        ("process_time", c_int64), ("job_time", c_int64), ("flags", DWORD),
        ("working_set", c_size_t * 2), ("processes", DWORD), ("affinity", c_size_t),
        ("classes", DWORD * 2), ("io_counters", c_uint64 * 6), ("process_memory", c_size_t),
        ("job_memory", c_size_t), ("peaks", c_size_t * 2),
    )  # fmt: skip


class _ProcessMemory(ctypes.Structure):
    """The Windows structure PROCESS_MEMORY_COUNTERS."""

    _fields_ = (
        ("size", DWORD), ("faults", DWORD), ("pools", c_size_t * 6), ("committed", c_size_t),
        ("peak", c_size_t),
    )  # fmt: skip


class _MachineMemory(ctypes.Structure):
    """The Windows structure MEMORYSTATUSEX."""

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
    """Yield a new job object that limits each process's CPU seconds and bytes (0 for no limit)."""
    flags = (_LIMIT_TIME if seconds else 0) | (_LIMIT_MEMORY if memory else 0)
    limits = _JobLimits(
        process_time=seconds * _TICKS_PER_SECOND, flags=flags, process_memory=memory
    )
    with _closing(_kernel.CreateJobObjectW(None, None)) as job:
        _checked(
            _kernel.SetInformationJobObject(job, _EXTENDED_LIMITS, byref(limits), sizeof(limits))
        )
        yield job


def enter_job(seconds: int, memory: int) -> None:
    """Limit the CPU `seconds` and `memory` bytes of this process by putting it into a job object.

    A value of 0 means no limit. The job exists as long as it has a process. May raise `OSError`.
    """
    with _job(seconds, memory) as job:
        _checked(_kernel.AssignProcessToJobObject(job, _THIS_PROCESS))


def keeps_job_limits() -> bool:
    """Test whether job objects work here, by setting limits on one and reading them back.

    May raise `OSError`.
    """
    kept = _JobLimits()
    with _job(1, 1 << 30) as job:
        query = _kernel.QueryInformationJobObject
        _checked(query(job, _EXTENDED_LIMITS, byref(kept), sizeof(kept), None))
    return bool(kept.flags & _LIMIT_TIME and kept.flags & _LIMIT_MEMORY)


def committed_memory() -> int:
    """Return this process's committed memory in bytes, which is what a job's limit applies to."""
    counters = _ProcessMemory()
    _checked(_kernel.K32GetProcessMemoryInfo(_THIS_PROCESS, byref(counters), sizeof(counters)))
    return int(counters.committed)


def physical_memory() -> int:
    """Return the machine's physical memory in bytes."""
    status = _MachineMemory(size=sizeof(_MachineMemory))
    _checked(_kernel.GlobalMemoryStatusEx(byref(status)))
    return int(status.physical)


def wait_for_process(process: int) -> None:
    """Block until the process with this id exits. Raises `OSError` if it does not exist."""
    with _closing(_kernel.OpenProcess(_SYNCHRONIZE, False, process)) as opened:
        _kernel.WaitForSingleObject(opened, _FOR_EVER)


@contextmanager
def signalling(number: int, milliseconds: int) -> Iterator[None]:
    """Trigger Python's handler for signal `number` every `milliseconds` during the `with` block.

    A system timer calls `PyErr_SetInterruptEx`, which does not need the interpreter lock. A Python
    thread would have to wait for that lock, which a regular expression holds while it matches.
    """
    timer = HANDLE()
    interrupt = ctypes.pythonapi.PyErr_SetInterruptEx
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
