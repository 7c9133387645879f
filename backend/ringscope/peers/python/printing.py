"""Capture a node's printed output for the dashboard. The output still reaches the terminal."""

import sys
from collections.abc import Iterator
from contextlib import contextmanager, redirect_stdout
from typing import Any

from ringscope.events import NodePrinted
from ringscope.peers.store.node import Emit

#: The maximum number of characters kept per turn, since a loop may print a million lines.
MAX_CHARACTERS = 10_000


@contextmanager
def reporting_prints(now: int, peer: int, emit: Emit) -> Iterator[None]:
    """Emit a `NodePrinted` event for each line printed inside the block, up to a size limit.

    This replaces `sys.stdout`, so only one thread may use it at a time.
    """
    tee = _Tee(sys.stdout)
    with redirect_stdout(tee):
        yield
    if len(tee.text) > MAX_CHARACTERS:
        tee.text = tee.text[:MAX_CHARACTERS] + "\n… and more in this tick"
    for line in tee.text.splitlines():
        emit(NodePrinted(now, peer, line))


class _Tee:
    """A stream that forwards its output to `out`, if given, and keeps the beginning in `text`."""

    def __init__(self, out: Any) -> None:
        self._out = out
        self.text = ""

    def write(self, text: str) -> int:
        if len(self.text) <= MAX_CHARACTERS:
            self.text += text
        if self._out is not None:
            self._out.write(text)
        return len(text)

    def flush(self) -> None:
        if self._out is not None:
            self._out.flush()

    def __getattr__(self, name: str) -> Any:
        return getattr(self._out, name)
