"""Cache the replies from the processes of a user's program. This cache is called the *tape*.

A peer's reply depends only on how it was started and on the requests that it has received since.
Runs can therefore share one tape, and a process is needed only for a reply that is not cached. A
server executes a run in one worker and inspects past ticks in others, so the workers also read each
other's replies from files.
"""

import os
import struct
import weakref
from collections import OrderedDict
from collections.abc import Iterable
from contextlib import suppress
from pathlib import Path

#: In bytes: the capacity of the tape in memory, the overhead per reply, and the capacity of a file.
_CAPACITY_BYTES = 100_000_000
_OVERHEAD_BYTES = 200
_FILE_CAPACITY_BYTES = 20_000_000
#: The header of each reply in a file: its key and its length.
_HEAD = struct.Struct("16sI")
_FILE = "tape"


class Tape:
    """Caches what a program's peers did in each tick, so that a repeated run needs no processes.

    Each result, or *reply*, is keyed by a hash of the peer's inputs up to that tick.
    """

    def __init__(self) -> None:
        self.replies: OrderedDict[bytes, bytes] = OrderedDict()
        self._size = 0
        self._read: dict[Path, int] = {}  # How many bytes of each folder's file were read.

    def add(self, key: bytes, reply: bytes) -> None:
        """Store a reply unless its key is present, and evict old replies if the cache is full."""
        if key not in self.replies:
            self.replies[key] = reply
            self._size += len(reply) + _OVERHEAD_BYTES
        while self._size > _CAPACITY_BYTES:
            self._size -= len(self.replies.popitem(last=False)[1]) + _OVERHEAD_BYTES

    def read(self, folders: Iterable[Path]) -> None:
        """Add the new entries from the cache files that other workers have written in `folders`."""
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
    """A size-limited file in `folder` that shares cached results of ticks with other processes."""

    def __init__(self, folder: Path) -> None:
        self._fd = os.open(folder / _FILE, os.O_WRONLY | os.O_CREAT, 0o600)
        self._capacity = _FILE_CAPACITY_BYTES
        weakref.finalize(self, os.close, self._fd)

    def add(self, key: bytes, reply: bytes) -> None:
        """Append a reply. Once a reply does not fit or a write fails, nothing more is written."""
        entry = _HEAD.pack(key, len(reply)) + reply
        left = self._capacity - len(entry)
        self._capacity = 0  # Nothing may follow a partly written reply.
        with suppress(OSError):
            if left >= 0 and os.write(self._fd, entry) == len(entry):
                self._capacity = left
