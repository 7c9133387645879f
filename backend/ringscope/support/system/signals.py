"""Portable handling of Ctrl-C, and a CPU time limit that interrupts slow code."""

import signal
import sys
import threading
import time
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from typing import TYPE_CHECKING

from ringscope.support.system import IS_BROWSER, IS_WINDOWS

if TYPE_CHECKING:
    from concurrent.futures import Future


#: The signals for Ctrl-C and, on Windows, Ctrl-Break, which reaches all processes of a console.
KEY_SIGNALS = [signal.SIGINT]
if sys.platform == "win32":
    KEY_SIGNALS.append(signal.SIGBREAK)
#: The milliseconds between two checks for Ctrl-C or for the CPU time limit on Windows.
_POLL_MILLISECONDS = 100


class TimeLimitError(Exception):
    """Raised when a `time_limit` block has used up its CPU time."""


@contextmanager
def time_limit(seconds: float) -> Iterator[None]:
    """Raise `TimeLimitError` in the `with` block once it has used `seconds` of CPU time.

    This even interrupts a regular expression. There is no limit in the browser, or outside the main
    thread, because Python handles signals only in its main thread.
    """
    if IS_BROWSER or threading.current_thread() != threading.main_thread():
        yield
    # Windows has no CPU timer, so we poll by SIGTERM, which Windows itself never sends.
    elif sys.platform == "win32":
        from ringscope.support.system import win32

        deadlines = [time.process_time() + seconds]

        def look(*_: object) -> None:
            if deadlines and time.process_time() >= deadlines[0]:
                deadlines.clear()
                raise TimeLimitError

        before = signal.signal(signal.SIGTERM, look)
        try:
            with win32.signalling(signal.SIGTERM, _POLL_MILLISECONDS):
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


def result_of[Result](future: "Future[Result]") -> Result:
    """Wait for `future` and return its result. Ctrl-C interrupts the wait, even on Windows."""
    while IS_WINDOWS and not future.done():
        with suppress(TimeoutError):
            future.exception(_POLL_MILLISECONDS / 1000)
    return future.result()
