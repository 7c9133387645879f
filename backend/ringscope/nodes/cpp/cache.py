"""Where compiled files are kept for later builds: a folder for each, named after its inputs.

A cache only ever costs time.  Each file has a checksum beside it, and is made again without that.
"""

import os
import shutil
import zlib
from contextlib import suppress
from functools import cache
from hashlib import sha256
from pathlib import Path

from ringscope.nodes.scratch import spare_root
from ringscope.system.files import cache_folders, is_writable

CACHE_VARIABLE = "RINGSCOPE_CPP_CACHE"
#: A precompiled header takes up to 60 MB of these bytes, and a program 1 MB.
MAX_CACHE = 300_000_000


def cache_root() -> Path:
    """Return the folder of the cache; if none can be used, `spare_root`."""
    chosen = [Path(named).absolute()] if (named := os.environ.get(CACHE_VARIABLE)) else []
    usual = (folder / "cpp" for folder in cache_folders(shared=True))
    return next(filter(is_writable, (*chosen, *usual)), None) or spare_root()


def entry(*inputs: object, root: Path | None = None) -> Path:
    """Return the folder for what is made of `inputs`, and mark it as used; raises `OSError`."""
    folder = (root or cache_root()) / sha256(repr(inputs).encode()).hexdigest()[:24]
    folder.mkdir(parents=True, exist_ok=True)
    os.utime(folder)
    return folder


def draft_of(path: Path) -> Path:
    """Return where a file is written, so that no other process reads half of it."""
    return path.with_name(f"{os.urandom(4).hex()}-{path.name}")


def keep(draft: Path, path: Path, note: str = "") -> None:
    """Let a finished `draft` be the file `path`, with a `note` about it."""
    text = note.encode()
    draft_of_seal = draft_of(seal := _seal_of(path))
    draft_of_seal.write_bytes(_checksum(draft, text) + text)
    draft.replace(path)
    draft_of_seal.replace(seal)


def note_on(path: Path) -> str | None:
    """Return the note with which a file was kept; None if the file is missing or damaged."""
    with suppress(OSError):
        seal = _seal_of(path).read_bytes()
        if seal[:8] == _checksum(path, seal[8:]):
            return seal[8:].decode()
    return None


def remember(text: str, *inputs: object) -> None:
    """Keep a text that this installation has computed from `inputs`, if there is room."""
    with suppress(OSError):
        (draft := draft_of(path := entry(_installation(), *inputs) / "text")).touch()
        keep(draft, path, text)


def recall(*inputs: object) -> str | None:
    """Return what `remember` has kept, if it is still there."""
    with suppress(OSError):
        return note_on(entry(_installation(), *inputs) / "text")
    return None


def trim(room: int = MAX_CACHE) -> None:
    """Delete the entries that were used longest ago, until the others fit into `room` bytes."""
    entries = []
    for folder in cache_root().glob("[0-9a-f]" * 24):
        with suppress(OSError):  # another process has deleted it
            size = 4096 + sum(file.stat().st_size for file in folder.iterdir())
            entries.append((folder.stat().st_mtime_ns, size, folder))
    for _, size, folder in sorted(entries, reverse=True):
        if (room := room - size) < 0:
            shutil.rmtree(folder, ignore_errors=True)


@cache
def _installation() -> list[int]:
    """Return a value that changes with Ringscope's code, also between two releases."""
    return sorted(one.stat().st_mtime_ns for one in Path(__file__).parents[2].rglob("*.py"))


def _seal_of(path: Path) -> Path:
    return path.with_name(f"{path.name}.seal")


def _checksum(path: Path, note: bytes) -> bytes:
    checksum = zlib.crc32(note)
    with path.open("rb") as file:
        while block := file.read(1 << 20):
            checksum = zlib.crc32(block, checksum)
    return b"%08x" % checksum
