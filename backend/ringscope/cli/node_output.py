"""Keep a node's `print` output out of a command's results, which may be JSON, CSV or HTML."""

import sys
from types import FrameType
from typing import Any, TextIO

from ringscope.nodes.inspection.own_code import is_of_file


class ResultStream:
    """A replacement for stdout that sends the output of a user's node to stderr instead.

    A node's code runs at many points, such as loading, checking, running and rerunning for an
    explanation. To cover them all, every write looks for the node's code on the call stack.
    """

    def __init__(self, results: TextIO) -> None:
        self._results = results

    def write(self, text: str) -> int:
        """Write `text` to stderr if the call comes from a node's code, and to stdout otherwise."""
        return self._stream().write(text)

    def __getattr__(self, name: str) -> Any:
        return getattr(self._stream(), name)

    def _stream(self) -> TextIO:
        frame: FrameType | None = sys._getframe()
        while frame is not None:
            if is_of_file(str(frame.f_globals.get("__name__"))):
                return sys.stderr
            frame = frame.f_back
        return self._results
