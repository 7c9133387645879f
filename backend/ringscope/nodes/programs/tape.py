"""Cache the replies from the processes of a user's program. This cache is called the *tape*.

A peer's reply depends only on the requests that it has received since it started. All runs can
therefore share one tape, and a process is needed only for a reply that is not cached. A server
executes a run in one worker and inspects past ticks in others, so the workers also read each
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
_CAPACITY_BYTES, _OVERHEAD_BYTES, _FILE_CAPACITY_BYTES = 100_000_000, 200, 20_000_000
#: The header of each reply in a file: its key and its length.
_HEAD = struct.Struct("16sI")
_FILE = "tape"


class Tape:
    """A size-limited cache of the replies from peers' processes.

    The key of a reply is a digest of all requests that the peer has received so far.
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
        """Load new replies from each folder's `TapeFile`, which may be incomplete or missing."""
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
    """A size-limited file in `folder`, from which other workers can read peers' cached replies."""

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
