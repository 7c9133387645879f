"""Files and folders: replacing, locking, the meaning of errors, and the user's cache."""

import errno
import os
import sys
import time
from pathlib import Path

from ringscope.system import IS_BROWSER, IS_WINDOWS

#: Seconds between the attempts to replace an open file; a virus scanner soon lets go of a new one.
_PAUSES = (0.01, 0.03, 0.1, 0.3, 0.6) if IS_WINDOWS else ()
#: Seconds for which the lock on a file may outlast a process that was killed.
LOCK_LINGERS = 2 if IS_WINDOWS else 0
#: ERROR_ACCESS_DENIED and ERROR_SHARING_VIOLATION; `open` does not tell which, if either.
_HELD = 5, 32, None


def move_over(draft: Path, file: Path) -> None:
    """Rename `draft` to `file`, which it replaces; an `OSError` names `file`."""
    for pause in *_PAUSES, None:
        try:
            draft.replace(file)
        except PermissionError as error:
            if pause is None:
                error.filename, error.filename2 = str(file), None
                raise
            time.sleep(pause)
        else:
            return


def reason_of(error: OSError) -> str:
    """Return what the system says about an error, with advice where its words would mislead."""
    reason = error.strerror or str(error)
    is_denied = isinstance(error, PermissionError) and error.filename is not None
    if IS_WINDOWS and is_denied and getattr(error, "winerror", None) in _HELD:
        return f"{reason.rstrip('.')}; if another program has the file open, close it"
    return reason


def is_closed_pipe(error: OSError) -> bool:
    """Return whether the reader of a pipe has gone, which Windows calls an invalid argument."""
    is_invalid = error.errno == errno.EINVAL and error.filename is None
    return isinstance(error, BrokenPipeError) or (IS_WINDOWS and is_invalid)


def lock_folder(folder: Path) -> int:
    """Return a handle that locks `folder` until it is closed, or the process ends.

    Raises `BlockingIOError` if another handle does, and other `OSError`s where there are no locks.
    """
    if IS_BROWSER:
        raise OSError(errno.ENOLCK, "a browser has no locks")
    if sys.platform == "win32":  # the system deletes a temporary file when its handle closes
        try:
            return os.open(folder / ".lock", os.O_CREAT | os.O_EXCL | os.O_TEMPORARY)
        except FileExistsError:
            raise BlockingIOError(errno.EAGAIN, "the folder is locked", str(folder)) from None
    import fcntl

    handle = os.open(folder, os.O_RDONLY | os.O_NOFOLLOW)
    try:
        fcntl.flock(handle, fcntl.LOCK_EX | fcntl.LOCK_NB)
    except OSError:
        os.close(handle)
        raise
    return handle


def can_create_in(folder: Path) -> bool:
    """Return whether this process may create files in a folder that exists."""
    if sys.platform == "win32":  # where `access` does not look at the rights to a folder
        probe = folder / f".{os.urandom(8).hex()}"
        try:
            os.close(os.open(probe, os.O_CREAT | os.O_EXCL | os.O_TEMPORARY))
        except OSError:
            return False
        return True
    return os.access(folder, os.W_OK | os.X_OK)


def user_cache() -> Path:
    """Return the folder for the caches of the user's programs; `RuntimeError` without a home."""
    for variable in "XDG_CACHE_HOME", *(["LOCALAPPDATA"] if IS_WINDOWS else []):
        if (folder := Path(os.environ.get(variable, ""))).is_absolute():
            return folder
    return Path.home() / ".cache"
