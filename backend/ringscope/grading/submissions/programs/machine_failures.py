"""Detect failures that the grader's machine has caused, so that they cost the student no points.

If the operating system kills a build or a run, that submission is graded again, with no other
submissions in parallel. If the process is killed again, the grade is in doubt.
"""

import os
import re
import shutil
import tempfile
from pathlib import Path

from ringscope.peers.cpp.machine import KILLED, fault_of_machine

#: The minimum free disk space in bytes. With less, a program's log may be silently truncated.
MIN_FREE_BYTES = 4 << 20
_MIN_FILES = 100
NOT_STARTED = "its sandbox did not start"
_NO_COMPILER = re.compile(
    r"(?m)(?:^|: )((?:g\+\+|clang\+\+|c\+\+|gcc|clang|cc)(?:-\d+)?): "
    r"(?:No such file or directory|(?:[Cc]ommand )?not found)$"
)


class GraderError(Exception):
    """This machine cannot continue grading. The message gives the reason and a suggested fix."""


class DisturbedError(Exception):
    """A command failed, and the machine may have caused the failure rather than the submission."""


def check_disk_space(folder: Path, needed: int = MIN_FREE_BYTES) -> None:
    """Raise `GraderError` unless the disk of `folder` has `needed` bytes and some inodes free."""
    disk = os.statvfs(folder)
    has_space = disk.f_bavail * disk.f_frsize >= needed or not disk.f_blocks
    try:
        # An exceeded quota can only be detected by writing.
        with tempfile.TemporaryFile(dir=folder, buffering=0) as probe:
            probe.write(bytes(disk.f_frsize))
    except OSError:
        has_space = False
    if not has_space or (disk.f_files and disk.f_favail < _MIN_FILES):
        raise GraderError(
            f"the disk of {folder.parent} is full, so grading has stopped; free some space or set "
            "TMPDIR to another folder, and repeat the command"
        )


def find_machine_problem(code: int, printed: str) -> str:
    """Return a reason to blame the machine for a failed command, or "" if there is none.

    `code` is the command's exit code, and `printed` is its output. Raises `GraderError` if the
    command failed because g++ is not installed.
    """
    if fault_of_machine(code):
        return KILLED
    if (missing := _NO_COMPILER.search(printed)) and not shutil.which(missing[1]):
        if missing[1] == "g++":
            raise GraderError("there is no g++ on this machine; install it, and repeat the command")
        return f"this machine has no {missing[1]}"
    return fault_of_machine(code, printed)
