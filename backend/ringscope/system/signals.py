"""Ctrl-C, and the alarm that interrupts work which takes too long."""

import signal
import sys
import threading
import time
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from typing import TYPE_CHECKING, TypeVar

from ringscope.system import IS_BROWSER, IS_WINDOWS

if TYPE_CHECKING:
    from concurrent.futures import Future

Result = TypeVar("Result")

#: Ctrl-C, and on Windows Ctrl-Break, which reaches all processes of a console.
KEY_SIGNALS = [signal.SIGINT]
if sys.platform == "win32":
    KEY_SIGNALS.append(signal.SIGBREAK)
#: Between two looks for Ctrl-C, or at the processor time, on Windows.
_LOOK_MILLISECONDS = 100


class TimeLimitError(Exception):
    """The processor time of `time_limit` is used up."""


@contextmanager
def time_limit(seconds: float) -> Iterator[None]:
    """Raise `TimeLimitError` after `seconds` of processor time, even in a regular expression.

    Python handles signals only in its main thread, so others have no limit.
    """
    if IS_BROWSER or threading.current_thread() != threading.main_thread():
        yield
    elif sys.platform == "win32":  # it has no timer of processor time, and never sends SIGTERM
        from ringscope.system import win32

        deadlines = [time.process_time() + seconds]

        def look(*_: object) -> None:
            if deadlines and time.process_time() >= deadlines[0]:
                deadlines.clear()
                raise TimeLimitError

        before = signal.signal(signal.SIGTERM, look)
        try:
            with win32.signalling(signal.SIGTERM, _LOOK_MILLISECONDS):
                try:
                    yield
                finally:
                    deadlines.clear()
        finally:
            signal.signal(signal.SIGTERM, before)
    else:
        before = signal.signal(signal.SIGPROF, _on_alarm)
        signal.setitimer(signal.ITIMER_PROF, seconds)
        try:
            yield
        finally:
            signal.setitimer(signal.ITIMER_PROF, 0)
            signal.signal(signal.SIGPROF, before)


def _on_alarm(*_: object) -> None:
    raise TimeLimitError


def result_of(future: "Future[Result]") -> Result:
    """Wait for a result, or for Ctrl-C, which on Windows does not interrupt the wait for a lock."""
    while IS_WINDOWS and not future.done():
        with suppress(TimeoutError):
            future.exception(_LOOK_MILLISECONDS / 1000)
    return future.result()
