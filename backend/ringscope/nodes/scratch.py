"""Temporary folders that do not pile up, even if the processes that made them are killed."""

import os
import shutil
import weakref
from contextlib import suppress
from functools import cache
from pathlib import Path
from tempfile import gettempdir, mkdtemp

_SCRATCH = "ringscope-build-"


class ScratchFolder:
    """A temporary folder, which the next one removes if this process is killed."""

    def __init__(self) -> None:
        for other in Path(gettempdir()).glob(f"{_SCRATCH}*"):
            with suppress(OSError):  # it is locked, or another user's
                if any(other.iterdir()):  # an empty one may be about to be locked
                    _remove(other, _lock(other), os.getpid())
        self.path = Path(mkdtemp(prefix=_SCRATCH))
        self.close = weakref.finalize(self, _remove, self.path, _lock(self.path), os.getpid())

    def __enter__(self) -> Path:
        return self.path

    def __exit__(self, *_: object) -> None:
        self.close()


def spare_root() -> Path:
    """Return a folder that ends with this process."""
    return _spare().path


def _lock(folder: Path) -> int:
    """Return a handle that locks `folder` while it is open; raises `OSError` if another does."""
    import fcntl  # Windows has none, and builds no C++

    handle = os.open(folder, os.O_RDONLY | os.O_NOFOLLOW)
    try:
        fcntl.flock(handle, fcntl.LOCK_EX | fcntl.LOCK_NB)
    except BlockingIOError:
        os.close(handle)
        raise
    except OSError:  # a file system without locks: only the owner removes the folder
        if any(folder.iterdir()):
            os.close(handle)
            raise
    return handle


def _remove(folder: Path, lock: int, owner: int) -> None:
    if os.getpid() == owner:  # and not a forked copy
        shutil.rmtree(folder, ignore_errors=True)
    os.close(lock)


@cache
def _spare() -> ScratchFolder:
    return ScratchFolder()
