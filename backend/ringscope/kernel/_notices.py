"""Tell the user on stderr what the compiler does, without repeating a message."""

import sys
from contextlib import suppress
from functools import cache

from ringscope.kernel.digest import hashed
from ringscope.system.files import cache_folders, is_writable


def write(text: str) -> None:
    """Write `text` to stderr now."""
    with suppress(AttributeError, OSError):  # A closed stderr must not abort the run.
        sys.stderr.write(text)
        sys.stderr.flush()


@cache
def say_once(message: str) -> None:
    """Print `message`, unless this process has printed it before."""
    write(f"{message}\n")


def say_once_per_installation(message: str) -> None:
    """Print `message`, unless a file in the cache shows that any process has printed it before."""
    for folder in filter(is_writable, cache_folders()):
        try:
            folder.mkdir(parents=True, exist_ok=True)
            (folder / f"said-{hashed(message)}").touch(exist_ok=False)
        except FileExistsError:
            return
        except OSError:
            continue
        break
    say_once(message)


def describe_error(error: Exception) -> str:
    """Return the first line of the error's message. numba's messages can fill a screen."""
    return str(error).strip().partition("\n")[0] or type(error).__name__
