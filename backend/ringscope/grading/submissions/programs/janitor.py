"""Kill the grader's running programs and delete its folder, even if the grader itself is killed.

A killed process cannot clean up. So this file also runs as a separate process, which cleans up when
the pipe from the grader closes. It imports only the standard library, so that it starts quickly.
"""

import os
import shutil
import signal
import subprocess
import sys
import weakref
from contextlib import suppress
from pathlib import Path


class Janitor:
    """A helper process that cleans up when `close` is called or the grader dies.

    It kills the process groups that were reported as running, and then deletes `folder`.
    """

    def __init__(self, folder: Path) -> None:
        command = [sys.executable, "-I", "-S", __file__, str(folder)]
        self._process = subprocess.Popen(
            command,
            stdin=subprocess.PIPE,
            stdout=subprocess.DEVNULL,
            bufsize=0,
            start_new_session=True,  # Ctrl-C must reach only the grader.
        )
        self.close = weakref.finalize(self, self._process.communicate)

    def report(self, runs: bool, group: int, user: int | None) -> None:
        """Notify the janitor that the process group `group` has started (`runs` is true) or ended.

        If `user` is given, a later cleanup of the group also kills all processes of that user id.
        """
        assert self._process.stdin is not None
        with suppress(BrokenPipeError, ValueError):
            self._process.stdin.write(f"{runs:d} {group} {user or 0}\n".encode())


def kill(group: int, user: int | None = None) -> None:
    """Kill a process group. If `user` is given, also kill all processes of that user id.

    The latter catches processes that left the group, and is not needed under bubblewrap. A group
    that has just ended may be passed safely, because the kernel does not reuse its id so soon.
    """
    with suppress(ProcessLookupError, PermissionError):
        os.killpg(group, signal.SIGKILL)
    if user:
        subprocess.run(["/bin/sh", "-c", "kill -9 -1"], user=user, group=user, check=False)


def remove(folder: Path) -> None:
    """Remove a folder, even if a program took away the permissions of its subfolders."""
    with suppress(OSError):
        folder.chmod(0o700)
    for parent, folders, _ in os.walk(folder):
        for name in folders:  # Restore the permissions before the walk enters them.
            path = Path(parent, name)
            with suppress(OSError):
                if not path.is_symlink():
                    path.chmod(0o700)
    shutil.rmtree(folder, ignore_errors=True)


def _watch(folder: Path) -> None:
    running = {}
    for line in sys.stdin:
        runs, group, user = map(int, line.split())
        running[group] = user
        if not runs:
            del running[group]
    for group, user in running.items():
        kill(group, user)
    remove(folder)


if __name__ == "__main__":
    _watch(Path(sys.argv[1]))
