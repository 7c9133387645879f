"""Recognises the failures of compilers and programs for which the machine is to blame."""

import re
import signal

#: No program dies of these by a mistake of its own.
_FROM_OUTSIDE = ("SIGKILL", "SIGTERM", "SIGHUP", "SIGINT")
NO_ROOM = "it found no room on the disk"
KILLED = "it was killed from outside, as when memory is short"
#: By what compilers, make and shells print.
_SYMPTOMS = {
    NO_ROOM: "No space left on device|Disk quota exceeded|Disc quota exceeded",
    KILLED: r"(Killed|Terminated) signal terminated|(\]|command:|error:) (Killed|Terminated)\b",
    "it could not start a process": "Cannot fork|Resource temporarily unavailable",
    "the machine had no file to spare": "Too many open files in system|Input/output error",
}


def fault_of_machine(code: int, printed: str = "") -> str:
    """Return why the machine may be to blame for a command that ended with `code`, or ""."""
    if any(-code == getattr(signal, name) for name in _FROM_OUTSIDE):
        return KILLED
    return next((why for why, words in _SYMPTOMS.items() if re.search(words, printed)), "")
