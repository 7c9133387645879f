"""Show how far a long sweep, grading or search has come, on one line that is erased at the end."""

import sys
from importlib import import_module
from time import monotonic
from typing import Any

#: Work that takes fewer seconds than this shows nothing.
_DELAY_SECONDS = 1.0
#: The minimum time between updates. Jupyter drops the output of a cell that sends too many.
_UPDATE_SECONDS = 0.2


class ProgressLine:
    """A line of progress in a notebook or a terminal. Anywhere else, nothing is written."""

    def __init__(self) -> None:
        self._due = monotonic() + _DELAY_SECONDS
        self._text = ""
        self._display: Any = None

    def __enter__(self) -> "ProgressLine":
        return self

    def __exit__(self, *_: object) -> None:
        self.erase()

    def show(self, text: str) -> None:
        """Replace the line with `text`, unless it is too early for an update."""
        if (now := monotonic()) >= self._due:
            self._due = now + _UPDATE_SECONDS
            self._write(text)

    def erase(self) -> None:
        """Remove the line. A later `show` starts a new line, which may be in another cell."""
        if self._text:
            self._write("")
        self._display = None

    def _write(self, text: str) -> None:
        width = len(self._text)
        self._text = text
        if self._display is not None:
            # `clear_output` would also remove what the user's cell has printed.
            self._display.update({"text/plain": text}, raw=True)
        elif is_in_notebook():
            display = import_module("IPython.display").display
            self._display = display({"text/plain": text}, raw=True, display_id=True)
        elif sys.stderr and sys.stderr.isatty():
            print(f"\r{text:<{width}}\r", end="", file=sys.stderr, flush=True)


def is_in_notebook() -> bool:
    """Return whether this process is the kernel of a notebook."""
    # A script or IPython in a terminal may have imported ipykernel without running in a kernel.
    return "ipykernel" in sys.modules and hasattr(sys.modules["IPython"].get_ipython(), "kernel")
