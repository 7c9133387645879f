"""Portable helpers to replace files, lock folders, explain OS errors and find cache folders."""

import errno
import os
import sys
import time
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from pathlib import Path
from typing import TYPE_CHECKING

from ringscope.support.system import IS_BROWSER, IS_WINDOWS

if TYPE_CHECKING:
    from filelock import BaseFileLock

#: The file by which a folder is locked. `make.py` uses the same name.
LOCK_FILE = ".lock"
#: The seconds to wait between attempts to replace a file, which a virus scanner may briefly hold.
_RETRY_SECONDS = (0.01, 0.03, 0.1, 0.3, 0.6) if IS_WINDOWS else ()
#: How many seconds a file may stay locked after the process that locked it was killed.
LOCK_LINGERS = 2 if IS_WINDOWS else 0
#: The seconds for which we wait for a lock silently. `is_locked` holds it for a moment, too.
_SILENT_WAIT_SECONDS = 0.1
#: The Windows codes ERROR_ACCESS_DENIED and ERROR_SHARING_VIOLATION. Errors of `open` have None.
_FILE_IN_USE_CODES = 5, 32, None


def move_over(draft: Path, file: Path) -> None:
    """Rename `draft` to `file`, replacing it. On Windows, retry briefly if access is denied.

    If a `PermissionError` is raised, its `filename` is `file` instead of `draft`.
    """
    for pause in *_RETRY_SECONDS, None:
        try:
            draft.replace(file)
        except PermissionError as error:
            if pause is None:
                error.filename = str(file)
                error.filename2 = None
                raise
            time.sleep(pause)
        else:
            return


def describe_os_error(error: OSError) -> str:
    """Return the system's message for `error`, plus a hint if Windows may have the file in use."""
    reason = error.strerror or str(error)
    is_denied = isinstance(error, PermissionError) and error.filename is not None
    if IS_WINDOWS and is_denied and getattr(error, "winerror", None) in _FILE_IN_USE_CODES:
        return f"{reason.rstrip('.')}; if another program has the file open, close it"
    return reason


def is_closed_pipe(error: OSError) -> bool:
    """Return whether `error` means that a pipe's reader has exited. Windows reports `EINVAL`."""
    is_invalid = error.errno == errno.EINVAL and error.filename is None
    return isinstance(error, BrokenPipeError) or (IS_WINDOWS and is_invalid)


def lock_file(file: Path, timeout: float = 0) -> "BaseFileLock":
    """Lock `file`, which is created if necessary, and return the lock.

    Any thread may call the lock's `release`. It is also released when it is garbage-collected, and
    when the process exits.

    Args:
        timeout: The seconds to wait for another holder, or -1 to wait without a limit.

    Raises:
        TimeoutError: If another holder has the lock.
        OSError: If the file cannot be opened, or if locks are not supported.
    """
    if IS_BROWSER:
        raise OSError(errno.ENOLCK, "a browser has no locks")
    from filelock import FileLock  # The import is slow, and most commands take no lock.

    # A soft lock could outlast a process that was killed.
    lock = FileLock(file, thread_local=False, fallback_to_soft=False)
    lock.acquire(timeout)
    return lock


def is_locked(folder: Path) -> bool:
    """Return whether a process has locked the `LOCK_FILE` in `folder`, without creating it."""
    if not os.path.exists(folder / LOCK_FILE):
        return False
    try:
        lock_file(folder / LOCK_FILE).release()
    except OSError as error:
        return isinstance(error, TimeoutError)
    return False


@contextmanager
def holding_lock(folder: Path, notice: str) -> Iterator[None]:
    """Lock `folder` during the `with` block. If another holder delays this, print `notice`.

    On a file system without locks, the block runs without one.
    """
    lock = None
    with suppress(OSError):
        try:
            lock = lock_file(folder / LOCK_FILE, _SILENT_WAIT_SECONDS)
        except TimeoutError:
            print(notice, file=sys.stderr, flush=True)
            lock = lock_file(folder / LOCK_FILE, timeout=-1)
    try:
        yield
    finally:
        if lock is not None:
            lock.release()


def can_create_in(folder: Path) -> bool:
    """Return whether this process may create files in the existing `folder`."""
    if sys.platform == "win32":  # On Windows, `os.access` ignores folder permissions.
        probe = folder / f".{os.urandom(8).hex()}"
        try:
            os.close(os.open(probe, os.O_CREAT | os.O_EXCL | os.O_TEMPORARY))
        except OSError:
            return False
        return True
    return os.access(folder, os.W_OK | os.X_OK)


def user_cache() -> Path:
    """Return the user's cache folder, such as `~/.cache`.

    `platformdirs` would not follow the manual: it has another folder on macOS, and ignores
    `XDG_CACHE_HOME` on Windows.

    Raises `RuntimeError` if no environment variable names it and the home folder is unknown.
    """
    for variable in "XDG_CACHE_HOME", *(["LOCALAPPDATA"] if IS_WINDOWS else []):
        if (folder := Path(os.environ.get(variable, ""))).is_absolute():
            return folder
    return Path.home() / ".cache"


def cache_folders(shared: bool = False) -> list[Path]:
    """Return the folders for caching compiled Numba functions, in order of preference.

    If `shared` is true, the folder inside this installation is left out. If `NUMBA_CACHE_DIR` is
    set, only a folder below it is returned.
    """
    if chosen := os.environ.get("NUMBA_CACHE_DIR"):
        return [Path(chosen).absolute() / "ringscope"]
    folders = [] if shared else [Path(__file__).parents[2] / "__pycache__" / "kernels"]
    with suppress(RuntimeError):  # The user may have no home directory.
        folders.append(user_cache() / "ringscope")
    return folders


def is_private(file: Path) -> bool:
    """Return whether `file` belongs to this user, and nobody else may use it."""
    if sys.platform == "win32":
        return True  # A file has the permissions of its folder there.
    status = file.stat()
    return status.st_uid == os.geteuid() and not status.st_mode & 0o077


def make_private_folder(folder: Path) -> None:
    """Create `folder` if it is missing, and let only this user open it. Raises `OSError`."""
    folder.mkdir(0o700, parents=True, exist_ok=True)
    # The folder may belong to another user, or be on a file system without modes.
    with suppress(OSError):
        if folder.stat().st_mode & 0o077:
            folder.chmod(0o700)


def is_writable(folder: Path) -> bool:
    """Return whether this process may create files in `folder`, which need not exist yet.

    For a missing folder, its nearest existing parent is tested. The folder is not created.
    """
    for candidate in folder, *folder.parents:
        if os.path.exists(candidate):
            return can_create_in(candidate)
    return can_create_in(folder)
