"""Recognise when a compiler or program failed because of the machine, such as a full disk."""

import re
import signal

#: These signals come from outside, and are never caused by a bug in the program.
_FROM_OUTSIDE = ("SIGKILL", "SIGTERM", "SIGHUP", "SIGINT")
DISK_FULL = "the disk was full"
KILLED = "it was killed from outside, which can happen when memory is low"
#: For each reason, a pattern that matches the error messages of compilers, make and shells.
_SYMPTOMS = {
    DISK_FULL: "No space left on device|Disk quota exceeded|Disc quota exceeded",
    KILLED: r"(Killed|Terminated) signal terminated|(\]|command:|error:) (Killed|Terminated)\b",
    "it could not start a process": "Cannot fork|Resource temporarily unavailable",
    "the machine had too many open files or an input/output error": (
        "Too many open files in system|Input/output error"
    ),
}


def fault_of_machine(code: int, printed: str = "") -> str:
    """Return why the machine may have caused a command to fail, or "" if nothing suggests that.

    `code` is the command's return code, and `printed` is its output.
    """
    if any(-code == getattr(signal, name) for name in _FROM_OUTSIDE):
        return KILLED
    return next((why for why, words in _SYMPTOMS.items() if re.search(words, printed)), "")
