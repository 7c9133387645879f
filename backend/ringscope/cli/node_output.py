"""Keeps what a user's node prints out of a command's results, which may be JSON, CSV or HTML."""

import sys
from types import FrameType
from typing import Any, TextIO

from ringscope.nodes.inspection.own_code import is_of_file


class ResultStream:
    """Stands for standard output; while the code of a node runs, for standard error.

    A node runs in many places: when it is loaded, examined, played, and played again for an
    explanation. Deciding by the caller covers them all, and every command.
    """

    def __init__(self, results: TextIO) -> None:
        self._results = results

    def write(self, text: str) -> int:
        """Write to the stream of the caller."""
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
