"""Helpers for running a node's code during analysis: trace its lines, and silence its output."""

import logging
import sys
from collections.abc import Callable, Iterator
from contextlib import contextmanager, redirect_stderr, redirect_stdout
from types import CodeType, FrameType
from typing import Any


@contextmanager
def tracing(
    is_wanted: Callable[[CodeType], bool], on_line: Callable[[FrameType], None]
) -> Iterator[None]:
    """Inside the `with` block, call `on_line` for each executed line of selected functions.

    `is_wanted` selects the functions by their code objects. `on_line` may be called again for the
    same line when a call on that line returns.
    """

    def trace(frame: FrameType, event: str, _: object) -> Any:
        if event == "call":
            return trace if is_wanted(frame.f_code) else None
        if event == "line":
            on_line(frame)
        elif event == "return" and frame.f_back and is_wanted(frame.f_back.f_code):
            on_line(frame.f_back)
        return trace

    before = sys.gettrace()
    sys.settrace(trace)
    try:
        yield
    finally:
        sys.settrace(before)


@contextmanager
def silence() -> Iterator[None]:
    """Discard everything that is printed or logged inside the `with` block."""
    level = logging.root.manager.disable
    modules = len(sys.modules)
    handlers = {logger: list(logger.handlers) for logger in _loggers()}
    out = _Muted(sys.stdout)
    errors = _Muted(sys.stderr)
    if level < logging.CRITICAL:
        logging.disable()
    try:
        with redirect_stdout(out), redirect_stderr(errors):
            yield
    finally:
        # If logging was off, another thread may be in this block, and may already have left it.
        if level < logging.CRITICAL:
            logging.disable(level)
        out.is_muted = errors.is_muted = False
        # Remove new log handlers, because the real run will add them again. Keep them if a module
        # was imported, since an import that adds a handler runs only once.
        if len(sys.modules) == modules:
            for logger in _loggers():
                known = handlers.get(logger, ())
                for handler in [new for new in logger.handlers if new not in known]:
                    logger.removeHandler(handler)
                    handler.close()


def _loggers() -> list[logging.Logger]:
    known = logging.root, *logging.root.manager.loggerDict.values()
    return [logger for logger in known if isinstance(logger, logging.Logger)]


class _Muted:
    """Wraps a stream, which may be None, and drops writes while `is_muted` is True.

    It can be unmuted, because a log handler may keep using this wrapper as its stream.
    """

    def __init__(self, stream: Any) -> None:
        self._stream = stream
        self.is_muted = True

    def write(self, text: str) -> int:
        if self._stream and not self.is_muted:
            self._stream.write(text)
        return len(text)

    def flush(self) -> None:
        if self._stream and not self.is_muted:
            self._stream.flush()

    def __getattr__(self, name: str) -> Any:
        return getattr(self._stream, name)
