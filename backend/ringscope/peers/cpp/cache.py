"""Cache compiled files on disk, each in a folder that is named after a hash of its inputs.

A damaged cache can only make a build slower, never wrong. Each file has a `.seal` file next to it,
which holds a checksum and a text note. A file without a matching checksum is built again.
"""

import os
import shutil
import zlib
from contextlib import suppress
from functools import cache
from hashlib import sha256
from pathlib import Path

from ringscope import __version__
from ringscope.support.scratch import spare_root
from ringscope.support.system.files import cache_folders, is_writable, make_private_folder

CACHE_VARIABLE = "RINGSCOPE_CPP_CACHE"
#: The size limit of the cache in bytes. A precompiled header takes up to 60 MB, a program 1 MB.
MAX_CACHE = 300_000_000
_SOURCE_SUFFIXES = (".py", ".cpp", ".h", ".txt")
_GENERATED_FOLDERS = ("__pycache__", "static")


def cache_root() -> Path:
    """Return the first writable cache folder, or a temporary folder if there is none."""
    named = os.environ.get(CACHE_VARIABLE)
    candidates = [Path(named).absolute()] if named else []
    candidates += (folder / "cpp" for folder in cache_folders(shared=True))
    for folder in candidates:
        if is_writable(folder):
            return folder
    return spare_root()


def entry(*inputs: object, root: Path | None = None) -> Path:
    """Create and return the cache folder for the key `inputs`, and mark it as recently used.

    `root` overrides the location of the cache. Raises `OSError` if the folder cannot be created.
    """
    folder = (root or cache_root()) / sha256(repr(inputs).encode()).hexdigest()[:24]
    make_private_folder(folder)  # It has source code, or programs that were built from it.
    os.utime(folder)
    return folder


def draft_of(path: Path) -> Path:
    """Return a unique temporary path next to `path`, so that nobody reads a half-written file."""
    return path.with_name(f"{os.urandom(4).hex()}-{path.name}")


def keep(draft: Path, path: Path, note: str = "") -> None:
    """Move the finished temporary file `draft` to `path`, and store its checksum and `note`."""
    text = note.encode()
    draft_of_seal = draft_of(seal := _seal_of(path))
    draft_of_seal.write_bytes(_checksum(draft, text) + text)
    draft.replace(path)
    draft_of_seal.replace(seal)


def read_note(path: Path) -> str | None:
    """Return the text that was saved with the cached file `path`, such as compiler output.

    Returns None if the file is missing or damaged.
    """
    with suppress(OSError):
        seal = _seal_of(path).read_bytes()
        if seal[:8] == _checksum(path, seal[8:]):
            return seal[8:].decode()
    return None


def remember(text: str, *inputs: object) -> None:
    """Cache `text` under the key `inputs` until Ringscope's code changes. Ignore disk errors."""
    with suppress(OSError):
        (draft := draft_of(path := entry(_installation(), *inputs) / "text")).touch()
        keep(draft, path, text)


def recall(*inputs: object) -> str | None:
    """Return the text that `remember` cached under the key `inputs`, or None if there is none."""
    with suppress(OSError):
        return read_note(entry(_installation(), *inputs) / "text")
    return None


def trim(capacity: int = MAX_CACHE) -> None:
    """Delete the least recently used cache entries until the rest fit into `capacity` bytes."""
    entries = []
    for folder in cache_root().glob("[0-9a-f]" * 24):
        with suppress(OSError):  # Another process may have deleted the folder.
            size = 4096 + sum(file.stat().st_size for file in folder.iterdir())
            entries.append((folder.stat().st_mtime_ns, size, folder))
    for _, size, folder in sorted(entries, reverse=True):
        if (capacity := capacity - size) < 0:
            shutil.rmtree(folder, ignore_errors=True)


@cache
def _installation() -> str:
    """Return a value that changes whenever any source file of Ringscope is modified."""
    times: list[tuple[str, int]] = []
    for folder, subfolders, names in os.walk(Path(__file__).parents[2]):
        subfolders[:] = [name for name in subfolders if name not in _GENERATED_FOLDERS]
        paths = (os.path.join(folder, name) for name in names if name.endswith(_SOURCE_SUFFIXES))
        times += ((path, os.stat(path).st_mtime_ns) for path in paths)
    return sha256(ascii((__version__, sorted(times))).encode()).hexdigest()


def _seal_of(path: Path) -> Path:
    return path.with_name(f"{path.name}.seal")


def _checksum(path: Path, note: bytes) -> bytes:
    checksum = zlib.crc32(note)
    with path.open("rb") as file:
        while block := file.read(1 << 20):
            checksum = zlib.crc32(block, checksum)
    return b"%08x" % checksum
