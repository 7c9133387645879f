"""Reserve Unix user ids under which students' programs run, if the grader runs as root.

Programs that run at the same time must not share a user. The process limit applies per user.
Without bubblewrap, all processes of the user are also killed when a program ends.
"""

import os
import stat
import weakref
from contextlib import ExitStack, suppress
from pathlib import Path
from threading import Lock

from ringscope.grader.programs.machine_failures import GraderError
from ringscope.system.files import lock_file

#: The user ids to choose from. They are unused according to systemd's list of user ids.
USERS = range(60600, 61112)
#: The candidate folders for the locks that all graders on a machine share. The first usable one is
#: taken.
_LOCK_PARENTS = ("/run", "/var/run", "/tmp")


class Users:
    """Reserves Unix user ids, so that commands that run at the same time have different users.

    Each concurrent command has a slot number, and each slot gets one id. A file lock holds the
    reservation until `close` is called or the process ends.
    """

    def __init__(self) -> None:
        self._by_slot: dict[int, int] = {}
        self._locks = ExitStack()
        self._choosing = Lock()
        self.close = weakref.finalize(self, self._locks.close)

    def of(self, slot: int) -> int | None:
        """Return the Unix user id under which worker number `slot` runs students' programs.

        It is None unless the grader runs as root. Raises `GraderError` if no id can be reserved.
        """
        if os.geteuid() != 0:
            return None
        with self._choosing:
            if slot not in self._by_slot:
                self._by_slot[slot] = self._reserve()
            return self._by_slot[slot]

    def _reserve(self) -> int:
        folder = _lock_folder()
        taken = {*self._by_slot.values(), *users_with_processes()}
        for user in (user for user in USERS if user not in taken):
            with suppress(TimeoutError):  # Another grader has reserved this user.
                self._locks.callback(lock_file(folder / str(user)).release)
                return user
        raise GraderError(
            f"all {len(USERS)} user ids for running programs are in use by graders; lower --jobs"
        )


def users_with_processes() -> set[int]:
    """Return the ids of all users who have a process, or an empty set if there is no /proc."""
    found = set()
    with suppress(OSError), os.scandir("/proc") as entries:
        for entry in entries:
            with suppress(OSError):
                if entry.name.isdigit():
                    found.add(entry.stat().st_uid)
    return found


def _lock_folder() -> Path:
    for folder in (Path(parent, "ringscope-users") for parent in _LOCK_PARENTS):
        with suppress(OSError):
            folder.mkdir(0o700, exist_ok=True)
            found = folder.lstat()
            if stat.S_ISDIR(found.st_mode) and found.st_uid == 0 and os.access(folder, os.W_OK):
                return folder
    raise GraderError(
        f"cannot create lock files in any of these folders: {', '.join(_LOCK_PARENTS)}; graders "
        "that run at the same time need these files"
    )
