"""The tape, which remembers the replies of peers.

A peer's reply depends only on the requests of its life so far.  So all runs share one tape, and a
process starts only where a run goes beyond it: looking at an earlier tick needs none.  A server
plays a run in one worker and looks back in others, so workers read each other's replies from files.
"""

import os
import struct
import weakref
from collections import OrderedDict
from collections.abc import Iterable
from contextlib import suppress
from pathlib import Path

#: Bytes of replies that are remembered, that each one costs besides its own, and of a file.
_ROOM, _OVERHEAD, _FILE_ROOM = 100_000_000, 200, 20_000_000
#: Before each reply in a file: its key and its length.
_HEAD = struct.Struct("16sI")
_FILE = "tape"


class Tape:
    """Replies by the digest of all requests up to theirs; the oldest ones are forgotten."""

    def __init__(self) -> None:
        self.replies: OrderedDict[bytes, bytes] = OrderedDict()
        self._size = 0
        self._read: dict[Path, int] = {}  # by folder, the bytes of its file

    def add(self, key: bytes, reply: bytes) -> None:
        """Remember a reply, unless one is known."""
        if key not in self.replies:
            self.replies[key] = reply
            self._size += len(reply) + _OVERHEAD
        while self._size > _ROOM:
            self._size -= len(self.replies.popitem(last=False)[1]) + _OVERHEAD

    def read(self, folders: Iterable[Path]) -> None:
        """Add what is new in the `TapeFile` of each folder, which may be half written or gone."""
        for folder in folders:
            with suppress(OSError), open(folder / _FILE, "rb") as file:
                if os.fstat(file.fileno()).st_uid != os.geteuid():
                    continue
                file.seek(self._read.get(folder, 0))
                while len(head := file.read(_HEAD.size)) == _HEAD.size:
                    key, size = _HEAD.unpack(head)
                    if len(reply := file.read(size)) < size:
                        break
                    self.add(key, reply)
                    self._read[folder] = file.tell()


class TapeFile:
    """The first replies of a machine, in its folder, for other processes."""

    def __init__(self, folder: Path) -> None:
        self._fd, self._room = os.open(folder / _FILE, os.O_WRONLY | os.O_CREAT, 0o600), _FILE_ROOM
        weakref.finalize(self, os.close, self._fd)

    def add(self, key: bytes, reply: bytes) -> None:
        """Append a reply, if there is room."""
        entry = _HEAD.pack(key, len(reply)) + reply
        left, self._room = self._room - len(entry), 0  # nothing may follow a part of a reply
        with suppress(OSError):
            if left >= 0 and os.write(self._fd, entry) == len(entry):
                self._room = left
