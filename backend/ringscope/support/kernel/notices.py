"""Tell the user on stderr what the compiler does, without repeating a message."""

import sys
from contextlib import suppress

from ringscope.support.kernel.digest import hashed
from ringscope.support.system.files import cache_folders, is_writable

_printed: set[str] = set()


def write(text: str) -> None:
    """Write `text` to stderr now."""
    with suppress(AttributeError, OSError):  # A closed stderr must not abort the run.
        sys.stderr.write(text)
        sys.stderr.flush()


def print_once(message: str, error: Exception | None = None) -> None:
    """Print `message` with its cause `error`, unless this process has already printed it."""
    if message not in _printed:
        _printed.add(message)
        cause = f" ({describe_error(error)})" if error else ""
        write(f"{message}{cause}\n")


def print_once_per_installation(message: str, error: Exception) -> None:
    """Like `print_once`, but leave a file in the cache, so that no other process repeats it."""
    for folder in filter(is_writable, cache_folders()):
        try:
            folder.mkdir(parents=True, exist_ok=True)
            (folder / f"said-{hashed(message)}").touch(exist_ok=False)
        except FileExistsError:
            return
        except OSError:
            continue
        break
    print_once(message, error)


def describe_error(error: Exception) -> str:
    """Return the first line of the error's message. numba's messages can fill a screen."""
    return str(error).strip().partition("\n")[0] or type(error).__name__
