"""Tells the faults of the grader's machine from those of a program; only the latter cost points."""

import os
import re
import shutil
import tempfile
from pathlib import Path

from ringscope.nodes.cpp.machine import KILLED, fault_of_machine

#: With less room than this, in bytes, a program's log may be cut off without a word.
MIN_ROOM = 4 << 20
_MIN_FILES = 100
NOT_STARTED = "its sandbox did not start"
_NO_COMPILER = re.compile(
    r"(?m)(?:^|: )((?:g\+\+|clang\+\+|c\+\+|gcc|clang|cc)(?:-\d+)?): "
    r"(?:No such file or directory|(?:[Cc]ommand )?not found)$"
)


class GraderError(Exception):
    """This machine cannot go on grading; the message says why, and what to do."""


class DisturbedError(Exception):
    """A command failed in a way that may not be the fault of the submission."""


def check_room(folder: Path, needed: int = MIN_ROOM) -> None:
    """Raise `GraderError` unless `needed` bytes are free in `folder`."""
    disk = os.statvfs(folder)
    has_room = disk.f_bavail * disk.f_frsize >= needed or not disk.f_blocks
    try:
        with tempfile.TemporaryFile(dir=folder, buffering=0) as probe:  # a quota shows only so
            probe.write(bytes(disk.f_frsize))
    except OSError:
        has_room = False
    if not has_room or (disk.f_files and disk.f_favail < _MIN_FILES):
        raise GraderError(
            f"the disk of {folder.parent} is full, so grading has stopped; make room, or name "
            "another folder in TMPDIR, and repeat the command"
        )


def symptom_of(code: int, printed: str) -> str:
    """Return why the machine may be to blame for a failed command, or "".

    Raises `GraderError` if it lacks the course's compiler.
    """
    if fault_of_machine(code):
        return KILLED
    if (missing := _NO_COMPILER.search(printed)) and not shutil.which(missing[1]):
        if missing[1] == "g++":
            raise GraderError("there is no g++ on this machine; install it, and repeat the command")
        return f"this machine has no {missing[1]}"
    return fault_of_machine(code, printed)
