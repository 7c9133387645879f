"""Keep a command that runs other people's code away from the network and from the user's files.

There are three levels, and the best one that works on the machine is used:

1. Under bubblewrap, a command has no network. It sees only its own processes, the system's programs
   and libraries (see `visible`), and the folders that it is given.
2. Under `unshare`, it has no network.
3. Otherwise, as on macOS, it runs like any other command.

`Isolation` is for the builds and the live runs of one solution. The grader builds the same prefixes
with `bubblewrap_prefix` and `offline_prefix`, and adds resource limits and separate users.
"""

import os
import shutil
import signal
import stat
import subprocess
import sys
from collections.abc import Iterable, Mapping, Sequence
from contextlib import suppress
from functools import lru_cache
from pathlib import Path

from ringscope.support.system.visible import Visible, is_root

#: Bubblewrap exits with 1 if it cannot set up a sandbox. So the shell in the sandbox reports a
#: command's exit code 1 as another code.
_SETUP_FAILED = 1
_COMMAND_FAILED = 125
_RUN = f'"$@"; code=$?; exit $((code == {_SETUP_FAILED} ? {_COMMAND_FAILED} : code))'
#: A command in a sandbox can empty its folder, but cannot remove it. This script runs outside.
_RUN_AND_REMOVE = '"$@"; code=$?; command -p rmdir "$0" 2>/dev/null; exit $code'


def bubblewrap_prefix(
    mounts: Sequence[str], folder: Path, script: str, *, is_for_other_user: bool = False
) -> list[str]:
    """Return a prefix that runs a command under bubblewrap. The sandbox dies with its parent.

    Args:
        mounts: The bubblewrap options that mount the folders which the command can see.
        folder: The working folder, as the command sees it.
        script: Shell code that runs the command `"$@"`. The shell is process 1 of the sandbox, so
            the kernel kills all other processes when it exits.
        is_for_other_user: Whether root will start the command as an unprivileged user.
    """
    namespaces = ["--unshare-all"]
    if not is_for_other_user and is_root() and any(map(_is_in_private_folder, mounts)):
        # In a new user namespace, root could not mount this path. This happens with `sudo`.
        namespaces = ["--unshare-ipc", "--unshare-pid", "--unshare-net", "--unshare-uts"]
    options = [*namespaces, "--die-with-parent", "--as-pid-1", "--cap-drop", "ALL"]
    options += ["--proc", "/proc", "--dev", "/dev", *mounts]
    options += ["--remount-ro", "/dev", "--remount-ro", "/", "--chdir", str(folder)]
    return [shutil.which("bwrap") or "bwrap", *options, "--", "/bin/sh", "-c", script, "sh"]


def _is_in_private_folder(word: str) -> bool:
    """Return whether `word` is a path inside a folder that only its owner, not root, may enter."""
    with suppress(OSError):
        folders = map(os.stat, Path(os.path.realpath(word)).parents if word[0] == "/" else ())
        return any(folder.st_uid and not folder.st_mode & stat.S_IXOTH for folder in folders)
    return False


def offline_prefix(user: int | None = None) -> list[str]:
    """Return a prefix that takes the network from a command, or [] if that does not work here.

    `user` is the id of the user who will run the command, or None for the current user.
    """
    unshare = shutil.which("unshare")
    if unshare and _can_run([unshare, "-rn"], user):
        return [unshare, "-rn"]
    return []


def decode_signal(code: int) -> int:
    """Convert a shell's exit code for a signal, 128 plus its number, to the negated number."""
    return 128 - code if 128 < code < 128 + signal.NSIG else code


def _can_run(prefix: Sequence[str], user: int | None = None) -> bool:
    """Return whether a command runs after `prefix`. Raises `OSError` if no process can start."""
    command = [*prefix, "/bin/sh", "-c", ":"]
    null = subprocess.DEVNULL
    ran = subprocess.run(
        command, stdin=null, stdout=null, stderr=null, cwd="/", user=user, group=user, check=False
    )
    return ran.returncode == 0


def has_bubblewrap() -> bool:
    """Return whether bubblewrap works here. Raises `OSError` if no process can be started.

    Only the system's folders are mounted for this test. So a tool that does not work in the sandbox
    causes an error later, and is never a reason to run without the sandbox.
    """
    program = shutil.which("bwrap")
    return program is not None and _test_bubblewrap(program)


@lru_cache
def _test_bubblewrap(_program: str) -> bool:
    mounts = Visible(is_for_this_user=True).options({})
    return _can_run(bubblewrap_prefix(mounts, Path("/"), _RUN))


class Isolation:
    """Runs commands as the current user, isolated as well as this machine allows.

    Under bubblewrap, files have the same paths as outside, and /tmp is a new, empty folder.

    Args:
        tools: The files and folders outside the system's folders that each command may read.

    Raises:
        OSError: If no process can be started.
    """

    def __init__(self, tools: Iterable[Path]) -> None:
        self.has_bubblewrap = has_bubblewrap()
        self._offline = [] if self.has_bubblewrap else offline_prefix()
        self._visible = Visible(tools=tools, is_for_this_user=True)

    def wrap(
        self,
        command: Sequence[str | Path],
        folder: Path,
        readable: Iterable[Path] = (),
        writable: Iterable[Path] = (),
    ) -> list[str]:
        """Return a command that runs `command` in isolation. Start it in the folder `folder`.

        The command can read `folder` and the paths in `readable`, and change those in `writable`.
        It is killed when the thread that started it ends. Pass its exit code to `exit_code`.
        """
        words = list(map(str, command))
        if not self.has_bubblewrap:
            return [*self._offline, *words]
        folder = folder.absolute()
        is_writable = {path.absolute(): False for path in (folder, *readable)}
        is_writable |= {path.absolute(): True for path in writable}
        binds = []
        for path in sorted(is_writable):  # A folder must be mounted before the paths inside it.
            binds += ["--bind" if is_writable[path] else "--ro-bind", str(path), str(path)]
        # The locks of Python's `multiprocessing` are files in /dev/shm.
        mounts = ["--tmpfs", "/dev/shm", "--tmpfs", "/tmp", "--setenv", "TMPDIR", "/tmp"]
        mounts += self._visible.options({}, binds)
        return [*bubblewrap_prefix(mounts, folder, _RUN), *words]

    def wrap_service(
        self,
        command: Sequence[str | Path],
        folder: Path,
        readable: Iterable[Path] = (),
        writable: Iterable[Path] = (),
    ) -> list[str]:
        """Like `wrap`, for a command that may outlive its thread and can change `folder`.

        The command must remove `folder` and exit when its connection to Ringscope closes. Start it
        in a new session, and end it with `kill_service`.
        """
        wrapped = self.wrap(command, folder, readable, [folder, *writable])
        if not self.has_bubblewrap:
            return wrapped
        return ["/bin/sh", "-c", _RUN_AND_REMOVE, str(folder.absolute()), *wrapped]

    def kill_service(self, process: "subprocess.Popen[bytes]") -> None:
        """Kill a command from `wrap_service` with the processes that it started, and wait."""
        if sys.platform == "win32":
            raise NotImplementedError("Windows runs no C++ and no programs")
        is_running = self.has_bubblewrap and process.poll() is None
        # If we killed bubblewrap too, the sandbox's first process would become an orphan. In many
        # containers, nobody reaps those.
        first = _find_grandchild(process.pid) if is_running else None
        with suppress(ProcessLookupError, PermissionError):
            if first:
                os.kill(first, signal.SIGKILL)
            else:
                os.killpg(process.pid, signal.SIGKILL)
        process.wait()

    def exit_code(self, code: int, printed: str = "") -> int:
        """Return a command's own exit code or negated signal, given that of the wrapped command.

        Raises `OSError` if the sandbox did not start, with the reason in the output `printed`.
        """
        if not self.has_bubblewrap:
            return code
        if code == _SETUP_FAILED:
            reason = f" ({printed.strip()})" if printed else ""
            raise OSError(f"the sandbox did not start{reason}")
        return 1 if code == _COMMAND_FAILED else decode_signal(code)

    def run(
        self,
        command: Sequence[str | Path],
        folder: Path,
        environment: Mapping[str, str],
        typed: bytes = b"",
        seconds: float | None = None,
    ) -> "subprocess.CompletedProcess[bytes]":
        """Run `command` in the read-only `folder` with the input `typed`, and capture its output.

        Raises:
            OSError: If the command or its sandbox cannot be started.
            subprocess.TimeoutExpired: If it takes longer than `seconds`.
        """
        ran = subprocess.run(
            self.wrap(command, folder), cwd=folder, env=environment, input=typed,
            capture_output=True, timeout=seconds, check=False,
        )  # fmt: skip
        ran.returncode = self.exit_code(ran.returncode, ran.stderr.decode(errors="replace"))
        return ran


def _find_grandchild(process: int) -> int | None:
    """Return the id of the first child of the first child of `process`, if Linux lists one."""
    with suppress(OSError, IndexError):
        for _ in range(2):
            process = int(Path(f"/proc/{process}/task/{process}/children").read_text().split()[0])
        return process
    return None
