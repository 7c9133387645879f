"""Run untrusted commands in a folder, isolated as well as this machine allows.

`support.system.isolation` has the levels of isolation. The limits in `SandboxLimits` apply at each
level. This does not stop a determined attacker. For details, see docs/reference/submissions.md.
"""

import os
import select
import shlex
import shutil
import stat
import subprocess
import time
import weakref
from collections.abc import Callable, Iterable, Mapping, Sequence, Sized
from contextlib import ExitStack, suppress
from functools import cache, cached_property
from pathlib import Path
from threading import Lock
from typing import NamedTuple

from ringscope.grading.submissions.programs.janitor import Janitor, kill, remove
from ringscope.grading.submissions.programs.machine_failures import GraderError
from ringscope.peers.cpp.compiler import compiler_commands
from ringscope.peers.cpp.sandbox import toolchain_paths
from ringscope.support.intake.files import IntakeError
from ringscope.support.parallel.start import usable_cores
from ringscope.support.system.files import lock_file
from ringscope.support.system.isolation import bubblewrap_prefix, decode_signal, offline_prefix
from ringscope.support.system.visible import Visible

MEGABYTE = 1 << 20
#: The interval at which a program's disk usage is measured, in seconds.
POLL_SECONDS = 0.2
#: The maximum factor by which system load extends the wall-clock limit. It needs a bound because a
#: program can create load itself.
_MAX_SLOWDOWN = 10
#: The longest time to wait for the kernel to remove killed processes, in seconds.
REAP_SECONDS = 5.0
#: How many processes and threads each concurrent command is expected to start.
_HEADROOM = 16
#: The byte that a sandbox prints first, to show that bubblewrap has set it up.
_STARTED = b"\1"
#: Where the sandbox and the shared read-only folders are mounted under bubblewrap.
_INSIDE = Path("/sandbox")
_SHARED = Path("/shared")
#: Each file counts with at least this size, in bytes, so that many empty files reach the limit.
_MIN_FILE_SIZE = 4096
#: How many bytes are kept from the beginning of a command's output, and how many from its end.
KEPT_OUTPUT = 1 << 18
_cores = cache(usable_cores)
#: The user ids to choose from. They are unused according to systemd's list of user ids.
USERS = range(60600, 61112)
#: The candidate folders for the locks that all graders on a machine share. The first usable one is
#: taken.
_LOCK_PARENTS = ("/run", "/var/run", "/tmp")


class SandboxLimits(NamedTuple):
    """The resource limits for one command.

    Attributes:
        cpu: The CPU time of each process, in seconds.
        wall: The wall-clock time of the command, in seconds. It is extended on a busy machine.
        memory: The address space of each process in bytes, or 0 for no limit.
        output: The size of each file, in bytes.
        space: The total size of the sandbox folder, in bytes.
        processes: The number of processes that may exist at the same time.
    """

    cpu: float
    wall: float
    memory: int
    output: int
    space: int
    processes: int


class CommandResult(NamedTuple):
    """How a command in a sandbox ended.

    Attributes:
        code: The exit code, or the negated number of the signal that ended the command.
        stopped: Why the sandbox stopped the command ("time", "output" or "interrupted"), or "".
        started: Whether the sandbox could be set up.
    """

    code: int
    stopped: str
    seconds: float
    started: bool = True


#: A function that runs a command in a sandbox. Its arguments are the command, the sandbox folder,
#: the limits, and the file that receives the output.
type Runner = Callable[[Sequence[str], Path, SandboxLimits, Path], CommandResult]


def new_sandbox(folder: Path) -> Path:
    """Create the sandbox `folder` with the subfolders `work` and `tmp`, and return `work`."""
    work = folder / "work"
    folder.mkdir(0o700, parents=True, exist_ok=True)
    work.mkdir()
    (folder / "tmp").mkdir()
    return work


class Sandboxes:
    """Runs untrusted commands in folders under `base`, isolated as well as the machine allows.

    This class is thread-safe if each thread passes a different `slot` number to `run`. It changes
    the permissions of `base`, so that other users can enter it.

    Args:
        bubblewrap: Whether to isolate commands with the tool bubblewrap. None means to use it if it
            works on this machine.
        secrets: Files and folders for bubblewrap to hide, even if they are inside system folders.
        slots: How many commands may run at the same time.
        janitor: A helper that is notified of each command, so that it can kill leftover processes.
    """

    def __init__(
        self,
        base: Path,
        bubblewrap: bool | None = None,
        secrets: Iterable[Path] = (),
        slots: int = 1,
        janitor: Janitor | None = None,
    ) -> None:
        self._base = base
        self._slots = slots
        self._janitor = janitor
        self._users = Users()
        self._visible = Visible([base, *secrets], toolchain_paths())
        self._running: set[subprocess.Popen[bytes]] = set()
        self._lock = Lock()
        self.stopped = False
        self._shared: dict[Path, Path] = {}
        self._refusal = ""  # Why bubblewrap failed, if it is installed but does not work.
        base.chmod(0o711)
        self.bubblewrap = self._test_bubblewrap() if bubblewrap is None else bubblewrap

    @cached_property
    def _offline(self) -> list[str]:
        """The prefix that takes the network from a command without bubblewrap, if there is one."""
        return offline_prefix(USERS[0] if os.geteuid() == 0 else None)

    def protections(self) -> dict[str, str]:
        """Return short descriptions of how commands are isolated, to be shown in reports.

        The keys are "network", "files", "processes" and "user".
        """
        is_root = os.geteuid() == 0
        user = "a separate unprivileged user" if is_root else "the user who runs the grader"
        if self.bubblewrap:
            return {
                "network": "blocked",
                "files": "sees only its own folder, and compilers and libraries (read-only)",
                "processes": "can see and access only its own processes",
                "user": user,
            }
        network = "blocked only with unshare" if self._offline else "not blocked on this machine"
        return {
            "network": f"{network}{self._refusal}",
            "files": "can read and write the same files as its user",
            "processes": "can see the other processes on this machine",
            "user": user,
        }

    def run(
        self,
        command: Sequence[str],
        sandbox: Path,
        limits: SandboxLimits,
        printed: Path,
        slot: int = 0,
    ) -> CommandResult:
        """Run `command` in the `work` folder of `sandbox`, and write its output to `printed`.

        Only the beginning and the end of a long output are kept. When the command ends, we try to
        kill all processes that it started. Commands that run at the same time need different `slot`
        numbers.
        """
        sandbox.chmod(0o700)
        user = self._users.of(slot)
        if user is not None:
            # Change the owner only before the first command, not for files that a command created.
            if sandbox.stat().st_gid != user:
                _change_owner(sandbox, user)
            os.chown(sandbox, user, user)
        if self.bubblewrap:
            inside = _INSIDE
            wrapped = [*_bubblewrap(sandbox, self._visible, {**self._shared}), *command]
            user_to_kill = None
        else:
            inside = sandbox
            wrapped = [*self._offline, *command]
            user_to_kill = user
        private = str(inside / "tmp")
        with self._lock:
            began = time.monotonic()
            process = subprocess.Popen(
                [*_limited(limits, user is not None, self._slots), *wrapped],
                cwd=sandbox / "work",
                env={
                    "PATH": os.environ.get("PATH", os.defpath),
                    "HOME": private,
                    "TMPDIR": private,
                    "LC_ALL": "C.UTF-8",
                },
                stdin=subprocess.PIPE,
                stdout=subprocess.PIPE,
                stderr=subprocess.STDOUT,
                start_new_session=True,
                umask=0o022,
                user=user,
                group=user,
                extra_groups=None if user is None else [],
            )
            self._running.add(process)
            if self._janitor:
                self._janitor.report(runs=True, group=process.pid, user=user_to_kill)
            if self.stopped:
                kill(process.pid)
        assert process.stdin is not None
        assert process.stdout is not None
        with suppress(BrokenPipeError), process.stdin:
            # The command waits for this line, so it starts only after the janitor has been
            # notified.
            process.stdin.write(b"\n")
        output = _Output(process.stdout.fileno(), has_started=not self.bubblewrap)
        try:
            stopped = _watch(process, output, sandbox, limits, began, self._running)
        finally:
            kill(process.pid, user_to_kill)
            code = process.wait()
            if user_to_kill:
                _wait_until_reaped(user_to_kill)
            with self._lock:
                self._running.discard(process)
                if self._janitor:
                    self._janitor.report(runs=False, group=process.pid, user=user_to_kill)
            output.read(0)
            process.stdout.close()
        # Take the folder away from this user, who will next run another student's program.
        if user is not None:
            os.chown(sandbox, 0, user)
        printed.touch(0o600)  # Other programs must not read the output.
        printed.write_bytes(output.kept)
        sandbox.chmod(0o700)
        work = sandbox / "work"
        if work.is_symlink():  # The grader must not follow such a link.
            work.unlink()
            work.mkdir()
        if self.bubblewrap:
            code = decode_signal(code)
        interrupted = "interrupted" if self.stopped else ""
        return CommandResult(
            code, stopped or interrupted, time.monotonic() - began, output.has_started
        )

    def share(self, folder: Path) -> Path:
        """Mount `folder` read-only for later commands, and return the path at which they see it.

        Without bubblewrap, nothing is mounted and `folder` itself is returned.
        """
        self._shared[_SHARED / folder.name] = folder
        return _SHARED / folder.name if self.bubblewrap else folder

    def stop(self) -> None:
        """Kill all running commands. Any command that starts later is killed immediately."""
        with self._lock:
            self.stopped = True
            for process in self._running:
                kill(process.pid)

    def close(self) -> None:
        """Release the user ids that were reserved for commands, so other graders can use them."""
        self._users.close()

    def _test_bubblewrap(self) -> bool:
        """Return whether make and the compiler work under bubblewrap.

        Raises `IntakeError` if they fail even without bubblewrap.
        """
        limits = SandboxLimits(
            cpu=10, wall=30, memory=0, output=MEGABYTE, space=10 * MEGABYTE, processes=16
        )
        # A compiler outside the visible folders works only without bubblewrap.
        usual = compiler_commands()[0]
        compiler = shlex.join([*usual, "--version"]) if shutil.which(usual[0]) else "true"
        command = ["/bin/sh", "-c", f"make --version && {compiler} && touch made"]
        sandbox = self._base / "probe"
        printed = self._base / "probed"
        choices = [True, False] if shutil.which("bwrap") else [False]
        for uses_bubblewrap in choices:
            self.bubblewrap = uses_bubblewrap
            work = new_sandbox(sandbox)
            try:
                outcome = self.run(command, sandbox, limits, printed)
                if outcome.code == 0 and (work / "made").is_file():
                    return self.bubblewrap
                message = printed.read_text("utf-8", "replace").strip().rpartition("\n")[2]
                self._refusal = f", since bubblewrap failed ({message or outcome.code})"
            finally:
                remove(sandbox)
        raise IntakeError("make does not run here; install make and a C++ compiler")


class _Output:
    """Reads a command's output from a pipe, and keeps only the beginning and the end."""

    def __init__(self, pipe: int, has_started: bool) -> None:
        self.has_started = has_started
        self._pipe = pipe
        self._poll = select.poll()
        self._poll.register(pipe, select.POLLIN)
        self.kept = bytearray()

    def read(self, seconds: float) -> bool:
        """Wait up to `seconds` for output and read it. Return whether the pipe is still open."""
        if not self._poll.poll(1000 * seconds):
            return True
        more = os.read(self._pipe, KEPT_OUTPUT)
        self.kept += more if self.has_started else more.replace(_STARTED, b"", 1)
        self.has_started |= _STARTED in more
        del self.kept[KEPT_OUTPUT:-KEPT_OUTPUT]
        return bool(more)


def _bubblewrap(sandbox: Path, visible: Visible, shared: Mapping[Path, Path]) -> list[str]:
    """Return a command prefix that runs a command under bubblewrap, with access to `sandbox`.

    `shared` maps further mount points to the folders that the command may read there.
    """
    temporary = ["--symlink", str(_INSIDE / "tmp"), "/tmp"]
    if visible.has_tools_in(Path("/tmp")):  # Nothing can be mounted below that link.
        temporary = ["--tmpfs", "/tmp"]
    mounts = [*temporary, *visible.options(shared), "--bind", str(sandbox), str(_INSIDE)]
    # The shell's stderr is discarded, because its report of a crash would look like the program's
    # own output.
    script = 'exec 2>/dev/null; (printf "\\001"; exec "$@" 2>&1); exit $?'
    return bubblewrap_prefix(mounts, _INSIDE / "work", script, is_for_other_user=True)


def _limited(limits: SandboxLimits, own_user: bool, slots: int) -> list[str]:
    """Return a command prefix that applies `limits`, and forbids new privileges if possible.

    The prefix waits for a line on standard input, and exits if the grader dies before sending it.

    Args:
        own_user: Whether the command runs under a user id that is reserved for it.
        slots: How many commands may run at the same time.
    """
    seconds = max(1, -int(-limits.cpu // 1))  # `ulimit` takes whole seconds, so we round up.
    # The kernel counts all processes of the user, which may be the one who runs the grader.
    other_processes = 2 if own_user else _count_tasks() + _HEADROOM * (slots - 1)
    processes = limits.processes + other_processes
    wanted = [
        "-c 0",
        "-n 256",
        f"-f {limits.output // 512}",
        f"-S -t {seconds}",
        f"-H -t {seconds + 1}",
        f"-u {processes}",  # The option in bash.
        f"-p {processes}",  # The option in other shells.
    ]
    if limits.memory:
        wanted.append(f"-v {limits.memory // 1024}")
    script = "".join(f"ulimit {option} 2>/dev/null; " for option in wanted)
    unprivileged = ["setpriv", "--no-new-privs"] if shutil.which("setpriv") else []
    script = f'read -r _ || exit; {script}exec "$@" </dev/null'
    return ["/bin/sh", "-c", script, "sh", *unprivileged]


def _count_tasks() -> int:
    """Return the number of processes and threads on this machine, or 10,000 if that is unknown."""
    with suppress(OSError):
        return int(Path("/proc/loadavg").read_text().split("/")[1].split()[0])
    return 10_000


def _watch(
    process: subprocess.Popen[bytes],
    output: _Output,
    sandbox: Path,
    limits: SandboxLimits,
    began: float,
    running: Sized,
) -> str:
    """Wait until the process ends or exceeds a limit, and read its output in the meantime.

    Returns "" if it ended by itself, "time" if it ran too long, or "output" if the sandbox is full.
    """
    measured = began
    left = limits.wall
    while left > 0:
        with suppress(subprocess.TimeoutExpired):
            process.wait(0 if output.read(POLL_SECONDS) else POLL_SECONDS)
            return ""
        if (now := time.monotonic()) - measured >= POLL_SECONDS:
            if disk_usage(sandbox, limits.space) > limits.space:
                return "output"
            measured, left = now, left - (now - measured) / _slowdown(len(running))
    return "time"


def _slowdown(commands: int) -> float:
    """Estimate by what factor the machine is slower than when idle, to extend time limits.

    `commands` is the number of commands that the grader is running. The system's load average alone
    would reflect them only after a minute.
    """
    load = 1.0
    with suppress(OSError):
        load = min(os.getloadavg()[0] / (os.cpu_count() or 1), _MAX_SLOWDOWN)
    return max(1, load, commands / _cores())


def _wait_until_reaped(user: int) -> None:
    """Wait until the killed processes of `user` are gone, for at most `REAP_SECONDS`.

    Until then, they count towards the process limit of the next program that runs as this user.
    """
    deadline = time.monotonic() + REAP_SECONDS
    while user in users_with_processes() and time.monotonic() < deadline:
        time.sleep(POLL_SECONDS / 10)


def disk_usage(folder: Path, enough: int) -> int:
    """Return the disk space that `folder` uses in bytes. Counting stops above `enough` bytes."""
    used = 0
    folders = [folder]
    while folders and used <= enough:
        with suppress(OSError), os.scandir(folders.pop()) as entries:
            for entry in entries:
                with suppress(OSError):
                    if entry.is_dir(follow_symlinks=False):
                        folders.append(Path(entry.path))
                    used += max(_MIN_FILE_SIZE, entry.stat(follow_symlinks=False).st_blocks * 512)
                if used > enough:
                    break
    return used


def _change_owner(folder: Path, user: int) -> None:
    for parent, _, names in os.walk(folder):
        os.chown(parent, user, user, follow_symlinks=False)
        for path in (Path(parent, name) for name in names):
            # A hard link is shared with the cache and must stay read-only.
            if path.lstat().st_nlink == 1:
                os.chown(path, user, user, follow_symlinks=False)


# Reserve Unix user ids under which students' programs run, if the grader runs as root. Programs
# that run at the same time must not share a user. The process limit applies per user. Without
# bubblewrap, all processes of the user are also killed when a program ends.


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
