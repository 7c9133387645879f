"""Runs untrusted commands in a folder, isolated as far as this machine allows.

Bubblewrap isolates them if it is installed and works.  Limits of time, memory, output and processes
always apply.  This does not stop a determined attacker; see docs/reference/submissions.md.
"""

import os
import select
import shlex
import shutil
import signal
import subprocess
import time
from collections.abc import Callable, Iterable, Sequence, Sized
from contextlib import suppress
from functools import cache
from pathlib import Path
from threading import Lock
from typing import NamedTuple

from ringscope.grader.programs.janitor import Janitor, kill
from ringscope.grader.programs.janitor import remove as remove
from ringscope.grader.programs.users import Users, users_with_processes
from ringscope.grader.programs.visible import Visible
from ringscope.intake import IntakeError
from ringscope.nodes.cpp.compiler import compiler_commands
from ringscope.parallel.start import usable_cores

MEGABYTE = 1 << 20
#: Time between two measurements of the space that a program uses, in seconds.
POLL_SECONDS = 0.2
#: A program can make the machine busy itself, so its time is stretched by at most this factor.
_MAX_SLOWDOWN = 10
#: The longest time to wait for the kernel to remove killed processes, in seconds.
REAP_SECONDS = 5.0
#: Processes and threads that each other slot may start while a command runs.
_HEADROOM = 16
#: What a sandbox prints first, once bubblewrap has set it up.
_STARTED = b"\1"
#: Paths under bubblewrap: of the sandbox, and of the folders that all commands may read.
_INSIDE, _SHARED = Path("/sandbox"), Path("/shared")
#: Each file counts with at least this size, in bytes, so that many empty files reach the limit.
_MIN_FILE_SIZE = 4096
#: Bytes that are kept of the beginning of what a command prints, and of its end.
KEPT_OUTPUT = 1 << 18
_cores = cache(usable_cores)


class SandboxLimits(NamedTuple):
    """Limits for one command, in seconds and bytes.

    cpu, memory: for each process; memory is address space, 0: no limit.
    wall: for the command, on an idle machine.
    output: for each file; space: for the whole folder.
    processes: at the same time.
    """

    cpu: float
    wall: float
    memory: int
    output: int
    space: int
    processes: int


class CommandResult(NamedTuple):
    """How a command ended.

    code: exit code, or minus the number of the signal that ended it.
    stopped: why the sandbox stopped it ("time", "output" or "interrupted"), else "".
    started: False if its sandbox could not be set up.
    """

    code: int
    stopped: str
    seconds: float
    started: bool = True


#: Runs a command in the folder `work` of a sandbox, with limits; its output goes to a file.
Runner = Callable[[Sequence[str], Path, SandboxLimits, Path], CommandResult]


def new_sandbox(folder: Path) -> Path:
    """Create a sandbox with the folders `work` and `tmp`; return `work`."""
    work = folder / "work"
    folder.mkdir(0o700, parents=True, exist_ok=True)
    work.mkdir()
    (folder / "tmp").mkdir()
    return work


class Sandboxes:
    """Runs commands in folders under `base`, isolated from each other and from the grader.

    bubblewrap: whether to use it; None: if it works on this machine.
    secrets: files and folders that bubblewrap hides, even within those of the system.
    slots: how many commands run at the same time.  janitor: is told of each.
    Thread-safe if each thread uses another `slot`.  `base` becomes accessible to other users.
    """

    def __init__(
        self,
        base: Path,
        bubblewrap: bool | None = None,
        secrets: Iterable[Path] = (),
        slots: int = 1,
        janitor: Janitor | None = None,
    ) -> None:
        self._base, self._slots, self._janitor = base, slots, janitor
        self._users, self._visible = Users(), Visible([base, *secrets])
        self._running: set[subprocess.Popen[bytes]] = set()
        self._lock = Lock()
        self.stopped = False
        self._shared: dict[Path, Path] = {}
        self._refusal = ""  # of a bubblewrap that is installed and does not work
        base.chmod(0o711)
        self.bubblewrap = self._test_bubblewrap() if bubblewrap is None else bubblewrap

    def protections(self) -> dict[str, str]:
        """Return in words what commands can access, for network, files, processes and user."""
        is_root = os.geteuid() == 0
        user = "an unprivileged user of its own" if is_root else "the user who runs this"
        if self.bubblewrap:
            return {
                "network": "blocked",
                "files": "own folder; compilers and libraries read-only; nothing else is seen",
                "processes": "sees and reaches only its own",
                "user": user,
            }
        return {
            "network": f"not blocked on this machine{self._refusal}",
            "files": "whatever its user may read and write on this machine",
            "processes": "sees those of this machine",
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
        """Run `command` in the folder `work` of `sandbox`; write its output to `printed`.

        It may print any amount; the beginning and the end are kept.  When it ends, all processes
        that it started are killed.
        """
        sandbox.chmod(0o700)
        if (user := self._users.of(slot)) is not None:
            if sandbox.stat().st_gid != user:  # only before the first command, not what it made
                _change_owner(sandbox, user)
            os.chown(sandbox, user, user)
        inside, wrapped, strays = sandbox, command, user
        if self.bubblewrap:
            visible = self._visible.options({**self._shared})
            inside, wrapped, strays = _INSIDE, [*_bubblewrap(sandbox, visible), *command], None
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
                self._janitor.tell(True, process.pid, strays)
            if self.stopped:
                kill(process.pid)
        assert process.stdin is not None
        assert process.stdout is not None
        with suppress(BrokenPipeError), process.stdin:
            process.stdin.write(b"\n")  # only now does it begin: the janitor knows of it
        output = _Output(process.stdout.fileno(), has_started=not self.bubblewrap)
        try:
            stopped = _watch(process, output, sandbox, limits, began, self._running)
        finally:
            kill(process.pid, strays)
            code = process.wait()
            if strays:
                _wait_until_reaped(strays)
            with self._lock:
                self._running.discard(process)
                if self._janitor:
                    self._janitor.tell(False, process.pid, strays)
            output.read(0)
            process.stdout.close()
        if user is not None:  # the next program of this user is a classmate's
            os.chown(sandbox, 0, user)
        printed.touch(0o600)  # other programs must not read it
        printed.write_bytes(output.kept)
        sandbox.chmod(0o700)
        if (work := sandbox / "work").is_symlink():  # the grader must not follow it
            work.unlink()
            work.mkdir()
        if self.bubblewrap and 128 < code < 128 + signal.NSIG:  # a signal, reported as by a shell
            code = 128 - code
        interrupted = "interrupted" if self.stopped else ""
        return CommandResult(
            code, stopped or interrupted, time.monotonic() - began, output.has_started
        )

    def share(self, folder: Path) -> Path:
        """Let all commands read a folder; return the path at which they find it."""
        self._shared[_SHARED / folder.name] = folder
        return _SHARED / folder.name if self.bubblewrap else folder

    def stop(self) -> None:
        """Kill all running commands, and from now on each new one immediately."""
        with self._lock:
            self.stopped = True
            for process in self._running:
                kill(process.pid)

    def close(self) -> None:
        """Leave its users to other graders."""
        self._users.close()

    def _test_bubblewrap(self) -> bool:
        """Return whether make and the compiler work under bubblewrap.

        Raises `IntakeError` if they do not work without it either.
        """
        limits = SandboxLimits(10, 30, 0, MEGABYTE, 10 * MEGABYTE, 16)
        # A compiler outside the visible folders works only without bubblewrap.
        usual = compiler_commands()[0]
        compiler = shlex.join([*usual, "--version"]) if shutil.which(usual[0]) else "true"
        command = ["/bin/sh", "-c", f"make --version && {compiler} && touch made"]
        sandbox, printed = self._base / "probe", self._base / "probed"
        for self.bubblewrap in (True, False) if shutil.which("bwrap") else (False,):
            work = new_sandbox(sandbox)
            try:
                outcome = self.run(command, sandbox, limits, printed)
                if outcome.code == 0 and (work / "made").is_file():
                    return self.bubblewrap
                said = printed.read_text("utf-8", "replace").strip().rpartition("\n")[2]
                self._refusal = f", since bubblewrap failed ({said or outcome.code})"
            finally:
                remove(sandbox)
        raise IntakeError("make does not run here; install make and a C++ compiler")


class _Output:
    """The beginning and the end of what comes through a pipe."""

    def __init__(self, pipe: int, has_started: bool) -> None:
        self.has_started = has_started
        self._pipe, self._poll = pipe, select.poll()
        self._poll.register(pipe, select.POLLIN)
        self.kept = bytearray()

    def read(self, seconds: float) -> bool:
        """Wait this long for more, and read it; return whether the pipe is still open."""
        if not self._poll.poll(1000 * seconds):
            return True
        more = os.read(self._pipe, KEPT_OUTPUT)
        self.kept += more if self.has_started else more.replace(_STARTED, b"", 1)
        self.has_started |= _STARTED in more
        del self.kept[KEPT_OUTPUT:-KEPT_OUTPUT]
        return bool(more)


def _bubblewrap(sandbox: Path, visible: Sequence[str]) -> list[str]:
    """Return the command that runs another one with access to `sandbox`, and to `visible`."""
    options = ["--unshare-all", "--die-with-parent", "--as-pid-1", "--proc", "/proc", *visible]
    options += ["--dev", "/dev", "--remount-ro", "/dev"]
    options += ["--bind", str(sandbox), str(_INSIDE), "--symlink", str(_INSIDE / "tmp"), "/tmp"]
    options += ["--remount-ro", "/", "--chdir", str(_INSIDE / "work")]
    # The shell is the first process of the sandbox: when it ends, the kernel kills all others.
    # It must not report a crash, as that would pass for the program's last words.
    first = 'exec 2>/dev/null; (printf "\\001"; exec "$@" 2>&1); exit $?'
    return ["bwrap", *options, "--", "/bin/sh", "-c", first, "sh"]


def _limited(limits: SandboxLimits, own_user: bool, slots: int) -> list[str]:
    """Return the command that runs another one with limits, and without new privileges.

    It waits for a line on its input, and ends if the grader has gone before that.
    """
    seconds = max(1, -int(-limits.cpu // 1))
    # The kernel counts all processes of the user, which may be the one who runs the grader.
    processes = limits.processes + (2 if own_user else _count_tasks() + _HEADROOM * (slots - 1))
    wanted = [
        "-c 0",
        "-n 256",
        f"-f {limits.output // 512}",
        f"-S -t {seconds}",
        f"-H -t {seconds + 1}",
        f"-u {processes}",  # in bash
        f"-p {processes}",  # in other shells
    ]
    if limits.memory:
        wanted.append(f"-v {limits.memory // 1024}")
    script = "".join(f"ulimit {one} 2>/dev/null; " for one in wanted)
    unprivileged = ["setpriv", "--no-new-privs"] if shutil.which("setpriv") else []
    script = f'read -r _ || exit; {script}exec "$@" </dev/null'
    return ["/bin/sh", "-c", script, "sh", *unprivileged]


def _count_tasks() -> int:
    """Return the number of processes and threads on this machine, 10,000 if it is unknown."""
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
    """Wait until the program ends; return "", or the limit that it exceeds: "output" or "time"."""
    measured, left = began, limits.wall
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
    """Return how much longer work takes now than on an idle machine, which must cost no points.

    commands: those that the grader itself runs; the load shows them only after a minute.
    """
    load = 1.0
    with suppress(OSError):
        load = min(os.getloadavg()[0] / (os.cpu_count() or 1), _MAX_SLOWDOWN)
    return max(1, load, commands / _cores())


def _wait_until_reaped(user: int) -> None:
    """Wait until the killed processes of `user` are gone, at most `REAP_SECONDS`.

    Until then they count for the limit of the next program that runs as the same user.
    """
    deadline = time.monotonic() + REAP_SECONDS
    while user in users_with_processes() and time.monotonic() < deadline:
        time.sleep(POLL_SECONDS / 10)


def disk_usage(folder: Path, enough: int) -> int:
    """Return the disk space of `folder` in bytes; stops counting beyond `enough`."""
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
    for place, _, names in os.walk(folder):
        os.chown(place, user, user, follow_symlinks=False)
        for path in (Path(place, name) for name in names):
            if path.lstat().st_nlink == 1:  # else it is only lent, to be read
                os.chown(path, user, user, follow_symlinks=False)
