"""Report on stderr that numba is compiling, with a progress counter if stderr is a terminal."""

import sys
from collections.abc import Callable, Iterator, Set
from contextlib import contextmanager, suppress
from typing import Any

from numba.core.compiler_lock import global_compiler_lock
from numba.core.event import Listener, install_listener

#: Called with the number of the kernel that is being compiled, and the number of all kernels.
listeners: list[Callable[[int, int], object]] = []


class _Progress(Listener):
    """Prints progress whenever numba starts to compile a kernel. Cached kernels print nothing."""

    current: "_Progress | None" = None
    has_spoken = False

    def __init__(self, kernels: Set[str]) -> None:
        self._total = len(kernels)
        self._waiting = set(kernels)
        self._width = 0

    def on_start(self, event: Any) -> None:
        name = f"{event.data['module']}.{event.data['qualname']}"
        if name not in self._waiting:
            return
        self._waiting.remove(name)
        for listener in listeners:
            listener(self._total - len(self._waiting), self._total)
        if not _Progress.has_spoken:
            _Progress.has_spoken = True
            _say("Compiling the simulation, for the first run only. This may take a minute.\n")
        if sys.stderr is not None and sys.stderr.isatty():
            line = f"kernel {self._total - len(self._waiting)} of {self._total}"
            self._width = len(line)
            _say(f"\r{line}")

    def on_end(self, event: Any) -> None:
        pass

    def erase(self) -> None:
        if self._width:
            _say(f"\r{' ' * self._width}\r")


def _say(text: str) -> None:
    with suppress(AttributeError, OSError):  # A closed stderr must not abort the run.
        sys.stderr.write(text)
        sys.stderr.flush()


@contextmanager
def shown(kernels: Set[str]) -> Iterator[None]:
    """Show progress while any of the named `kernels` are compiled inside this context.

    If such contexts are nested, only the outermost one shows progress.
    """
    with global_compiler_lock:
        if _Progress.current is not None:
            yield
            return
        progress = _Progress.current = _Progress(kernels)
        try:
            with install_listener("numba:run_pass", progress):
                yield
        finally:
            _Progress.current = None
            progress.erase()
