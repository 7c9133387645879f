"""Report on stderr that numba is compiling, with a progress counter if stderr is a terminal."""

import sys
from collections.abc import Callable, Iterator, Set
from contextlib import contextmanager

from ringscope.support.kernel import notices, tricks

#: Called with the number of the kernel that is being compiled, and the number of all kernels.
listeners: list[Callable[[int, int], object]] = []


class _Progress:
    """Prints progress whenever numba starts to compile a kernel. Cached kernels print nothing."""

    current: "_Progress | None" = None

    def __init__(self, kernels: Set[str]) -> None:
        self._total = len(kernels)
        self._waiting = set(kernels)
        self._width = 0

    def on_function(self, name: str) -> None:
        if name not in self._waiting:
            return
        self._waiting.remove(name)
        number = self._total - len(self._waiting)
        for listener in listeners:
            listener(number, self._total)
        notices.print_once(
            "Compiling the simulation, for the first run only. This may take a minute."
        )
        if sys.stderr is not None and sys.stderr.isatty():
            line = f"kernel {number} of {self._total}"
            self._width = len(line)
            notices.write(f"\r{line}")

    def erase(self) -> None:
        if self._width:
            notices.write(f"\r{' ' * self._width}\r")


@contextmanager
def shown(kernels: Set[str]) -> Iterator[None]:
    """Show progress while any of the named `kernels` are compiled inside this context.

    If such contexts are nested, only the outermost one shows progress.
    """
    if _Progress.current is not None:
        yield
        return
    progress = _Progress(kernels)
    _Progress.current = progress
    try:
        with tricks.watch_compiler(progress.on_function):
            yield
    finally:
        _Progress.current = None
        progress.erase()
