"""Detect a damaged write-ahead log, the file in which a killed server leaves its latest changes.

SQLite silently ignores such a log from its first bad frame on, and then deletes it. So committed
changes would vanish without a message. The format is described in
https://www.sqlite.org/fileformat2.html#the_write_ahead_log.
"""

import struct
from collections.abc import Iterator
from itertools import islice
from pathlib import Path
from typing import BinaryIO

_HEADER_BYTES = 32
_FRAME_HEADER_BYTES = 24
#: The first bytes of a log, and the byte order of the numbers that its checksums add up.
_BYTE_ORDERS = {b"\x37\x7f\x06\x82": "<", b"\x37\x7f\x06\x83": ">"}


def is_wal_damaged(path: Path) -> bool:
    """Return whether SQLite would ignore a committed transaction in the log at `path`.

    Bad frames after the last commit are normal: they remain from a transaction that was
    interrupted, or from before the log was reused. The frame of the last commit may be bad too,
    because SQLite writes a frame's header before its page, and a kill can come between the two.
    """
    if path.stat().st_size <= _HEADER_BYTES:
        return False
    with path.open("rb") as stream:
        header = stream.read(_HEADER_BYTES)
        order = _BYTE_ORDERS.get(header[:4])
        if order is None or _checksum(header[:24], bytes(8), order) != header[24:]:
            return True
        page_bytes = int.from_bytes(header[8:12])
        salt = header[16:24]
        last_commit = 0
        for index, frame in enumerate(_read_frames(stream, page_bytes)):
            is_commit = any(frame[4:8])
            if is_commit and frame[8:16] == salt:
                last_commit = index
        checksum = header[24:]
        for frame in islice(_read_frames(stream, page_bytes), last_commit):
            checksum = _checksum(frame[:8] + frame[_FRAME_HEADER_BYTES:], checksum, order)
            if frame[8:_FRAME_HEADER_BYTES] != salt + checksum:
                return True
    return False


def _read_frames(stream: BinaryIO, page_bytes: int) -> Iterator[bytes]:
    stream.seek(_HEADER_BYTES)
    frame_bytes = _FRAME_HEADER_BYTES + page_bytes
    while len(frame := stream.read(frame_bytes)) == frame_bytes:
        yield frame


def _checksum(content: bytes, previous: bytes, order: str) -> bytes:
    first, second = struct.unpack(">II", previous)
    for even, odd in struct.iter_unpack(f"{order}II", content):
        first = (first + even + second) & 0xFFFFFFFF
        second = (second + odd + first) & 0xFFFFFFFF
    return struct.pack(">II", first, second)
