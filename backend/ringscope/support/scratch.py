"""Temporary folders that do not pile up, even if the processes that made them are killed."""

import os
import shutil
import weakref
from contextlib import suppress
from functools import cache
from pathlib import Path
from tempfile import gettempdir, mkdtemp
from typing import TYPE_CHECKING

from ringscope.support.system.files import LOCK_FILE, lock_file

if TYPE_CHECKING:
    from filelock import BaseFileLock

_SCRATCH = "ringscope-scratch-"


class ScratchFolder:
    """A temporary folder that is removed when it is closed or garbage-collected.

    Creating one also removes the folders that killed processes have left behind.
    """

    def __init__(self) -> None:
        for other in Path(gettempdir()).glob(f"{_SCRATCH}*"):
            with suppress(OSError):  # The folder is locked, or belongs to another user.
                # A folder without contents may be about to be locked.
                has_contents = any(path.name != LOCK_FILE for path in other.iterdir())
                if has_contents and not other.is_symlink():
                    _remove(other, lock_file(other / LOCK_FILE), os.getpid())
        self.path = Path(mkdtemp(prefix=_SCRATCH))
        lock = None
        # On a file system without locks, only this process can remove the folder.
        with suppress(OSError):
            lock = lock_file(self.path / LOCK_FILE)
        self.close = weakref.finalize(self, _remove, self.path, lock, os.getpid())

    def __enter__(self) -> Path:
        return self.path

    def __exit__(self, *_: object) -> None:
        self.close()


def spare_root() -> Path:
    """Return this process's shared temporary folder, which is removed when the process exits."""
    return _spare().path


def _remove(folder: Path, lock: "BaseFileLock | None", owner: int) -> None:
    if os.getpid() != owner:  # A forked child must not remove its parent's folder.
        return
    if lock is not None:
        lock.release()  # Release first, because Windows cannot remove a folder that is in use.
    shutil.rmtree(folder, ignore_errors=True)


@cache
def _spare() -> ScratchFolder:
    return ScratchFolder()
