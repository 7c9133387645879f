"""Temporary folders that do not pile up, even if the processes that made them are killed."""

import os
import shutil
import weakref
from contextlib import suppress
from functools import cache
from pathlib import Path
from tempfile import gettempdir, mkdtemp

from ringscope.system.files import lock_folder

_SCRATCH = "ringscope-build-"


class ScratchFolder:
    """A temporary folder, which the next one removes if this process is killed."""

    def __init__(self) -> None:
        for other in Path(gettempdir()).glob(f"{_SCRATCH}*"):
            with suppress(OSError):  # it is locked, or another user's
                if any(other.iterdir()):  # an empty one may be about to be locked
                    _remove(other, lock_folder(other), os.getpid())
        self.path = Path(mkdtemp(prefix=_SCRATCH))
        lock = None
        with suppress(OSError):  # a file system without locks: only the owner removes the folder
            lock = lock_folder(self.path)
        self.close = weakref.finalize(self, _remove, self.path, lock, os.getpid())

    def __enter__(self) -> Path:
        return self.path

    def __exit__(self, *_: object) -> None:
        self.close()


def spare_root() -> Path:
    """Return a folder that ends with this process."""
    return _spare().path


def _remove(folder: Path, lock: int | None, owner: int) -> None:
    if lock is not None:
        os.close(lock)  # first, since Windows removes no folder that is in use
    if os.getpid() == owner:  # and not a forked copy
        shutil.rmtree(folder, ignore_errors=True)


@cache
def _spare() -> ScratchFolder:
    return ScratchFolder()
