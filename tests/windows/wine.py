"""Windows' own CPython under Wine, with Ringscope in a virtual environment.

This needs Linux on x86-64, `micromamba`, binutils and Wine, which root gets through apt. Without
Wine or `micromamba`, `make release` prints "Windows was NOT tested". The files take 1.2 GB in
`~/.cache/ringscope/wine-3.14`.
"""

import fcntl
import os
import platform
import shutil
import subprocess
import sys
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from pathlib import Path
from uuid import uuid4

import psutil
import pytest
from uv import find_uv_bin

ROOT = Path(__file__).parents[2]
VERSION = "3.14"
#: Seconds that anything under Wine may take, however slow or busy the machine is.
PATIENCE = 600
#: Wheels in Rust take random bytes from a library that Wine 8 lacks.  This one
#: has no code: it forwards to the older function that does the same.
RANDOM = "LIBRARY bcryptprimitives.dll\nEXPORTS\nProcessPrng = advapi32.SystemFunction036\n"


def output_of(*words: object, code: int = 0, **options) -> str:
    """Run a command that must end with this exit code, and return its standard output."""
    done = subprocess.run(
        [*map(str, words)], input="", capture_output=True, encoding="utf-8", errors="replace",
        timeout=PATIENCE, **options,
    )  # fmt: skip
    assert done.returncode == code, f"{words}:\n{done.stdout[-20000:]}{done.stderr[-20000:]}"
    return done.stdout


def skip(reason: str) -> None:
    pytest.skip(f"Windows was NOT tested: {reason}.")


def require_wine() -> None:
    """Install Wine where that is allowed; skip the test if it cannot be had."""
    if (sys.platform, platform.machine()) != ("linux", "x86_64"):
        skip("these tests run its Python under Wine, which takes Linux on x86-64")
    if not shutil.which("wine") and shutil.which("apt-get") and os.geteuid() == 0:
        apt = "apt-get", "-qq", "-o", "DPkg::Lock::Timeout=300"
        quiet = os.environ | {"DEBIAN_FRONTEND": "noninteractive"}
        for words in ["update"], ["install", "-y", "--no-install-recommends", "wine", "wine64"]:
            subprocess.run([*apt, *words], env=quiet, stdin=subprocess.DEVNULL, check=False)
    if not (shutil.which("wine") and shutil.which("wineserver")):
        skip("there is no Wine; install it, as with `apt-get install wine wine64`")


def windows_path(path: Path) -> str:
    """Return the name of a file in Wine, whose drive Z is the root."""
    return f"Z:{path}".replace("/", "\\")


class Wine:
    """Wine's own files, CPython and the virtual environment, all in `folder`."""

    def __init__(self, folder: Path) -> None:
        self._folder, self._cpython = folder, folder / "cpython"
        self._venv = folder / "Zoë's ring" / "venv"
        self.python = self._venv / "Scripts/python.exe"
        self.ringscope = self._venv / "Scripts/ringscope.exe"
        libraries = self._cpython, self._cpython / "Library/bin"
        self._environment = {
            "PATH": os.environ["PATH"],
            "HOME": str(folder),
            "LC_ALL": "C.UTF-8",  # for the names of files; the code page is 1252 all the same
            "OPENBLAS_NUM_THREADS": "1",
            "WINEPREFIX": str(folder / "prefix"),
            "WINEARCH": "win64",
            "WINEDEBUG": "-all",
            # No downloads and no menu entries; and the C runtime that came with Python, as numpy
            # needs more than that of Wine 8 has.
            "WINEDLLOVERRIDES": "mscoree,mshtml,winemenubuilder.exe=;ucrtbase=n,b",
            "WINEPATH": ";".join(map(windows_path, libraries)),
        }

    def run(self, *words: object, **options) -> str:
        """Run a program to its end; see `output_of`."""
        return output_of("wine", *words, env=self._environment, **{"cwd": self._folder} | options)

    @contextmanager
    def started(self, *words: object, cwd: Path) -> Iterator["Program"]:
        """Start a program as a terminal does, in a group of processes; at the end, kill its own."""
        mark = uuid4().hex
        with subprocess.Popen(
            ["wine", *map(str, words)],
            cwd=cwd, env=self._environment | {"STARTED_AS": mark},
            encoding="utf-8", errors="replace", start_new_session=True,
            **dict.fromkeys(["stdin", "stdout", "stderr"], subprocess.PIPE),
        ) as process:  # fmt: skip
            program = Program(process, mark)
            try:
                yield program
            finally:
                program.kill()

    def _quietly(self, *words: str) -> int:
        """Run a command without pipes: Wine's services would inherit them, and never close them."""
        nowhere = dict.fromkeys(["stdin", "stdout", "stderr"], subprocess.DEVNULL)
        return subprocess.call(words, env=self._environment, timeout=PATIENCE, **nowhere)

    @contextmanager
    def booted(self) -> Iterator[None]:
        """Keep Wine's server and services running; with them ends every program."""
        (self._folder / "prefix").mkdir(exist_ok=True)
        self._shut_down()  # what a killed test has left
        try:
            assert self._quietly("wineserver", "--persistent") == 0
            assert self._quietly("wine", "wineboot") == 0
            yield
        finally:
            self._shut_down()

    def _shut_down(self) -> None:
        self._quietly("wineserver", "--kill")
        self._quietly("wineserver", "--wait")

    def install(self, wheel: Path) -> None:
        """Install the package with Windows' pip, after whatever an earlier call has not left."""
        if not (made := self._folder / "has-python").exists():
            self._install_python()
            made.touch()
        # uv takes seconds for what takes pip minutes under Wine.
        output_of(
            find_uv_bin(), "pip", "install", "--python", sys.executable, "--only-binary", ":all:",
            "--python-version", VERSION, "--python-platform", "x86_64-pc-windows-msvc",
            "--target", self._venv / "Lib/site-packages", "--constraint", "tests/requirements.txt",
            "-r", "pyproject.toml", "pip", "pytest", "hypothesis", "requests", "pandas", cwd=ROOT,
        )  # fmt: skip
        pip = "-m", "pip", "install", "--no-index", "--no-deps", "--no-compile", "--force-reinstall"
        self.run(self.python, *pip, windows_path(wheel))
        self.run(self.ringscope, "compile")  # into numba's cache, since there is no C++ compiler

    def _install_python(self) -> None:
        if not shutil.which("micromamba"):
            skip("there is no micromamba, which fetches its Python; install it")
        for folder in self._cpython, self._venv:
            shutil.rmtree(folder, ignore_errors=True)
        output_of(
            "micromamba", "create", "--yes", "--root-prefix", self._folder / "mamba",
            "--prefix", self._cpython, "--platform", "win-64",
            "--override-channels", "--channel", "conda-forge", f"python={VERSION}",
        )  # fmt: skip
        # Two of these are laid out for Linux, and Wine could take "lib" for "Lib".
        for folder in self._cpython / "lib", self._cpython / "bin", self._folder / "mamba":
            shutil.rmtree(folder, ignore_errors=True)
        # Wine 8 crashes in this module; without it, `platform` asks the system in the older way.
        (self._cpython / "DLLs/_wmi.pyd").unlink()
        # Wine 8 lacks this function; without it, `shutil` copies files in the older way.
        (self._cpython / "Lib/sitecustomize.py").write_text(
            "import _winapi\ndel _winapi.CopyFile2\n"
        )
        self.run("winecfg", "-v", "win10")
        random = self._folder / "prefix/drive_c/windows/system32/bcryptprimitives.dll"
        if not random.exists():
            (exports := self._folder / "random.def").write_text(RANDOM)
            output_of("ld", "-m", "i386pep", "--shared", "-e", "0", "-o", random, exports)
        venv = "-m", "venv", "--without-pip", windows_path(self._venv)
        self.run(self._cpython / "python.exe", *venv)


class Program:
    """A program under Wine, with all that it has started.

    Each of them is a process of Linux, too.  It has no parent there, but inherits the `mark`.
    """

    def __init__(self, process: subprocess.Popen, mark: str) -> None:
        self.process, self._mark = process, mark.encode()

    def processes(self, word: str = "") -> list[int]:
        """Return those that have not ended, and whose command has this word."""
        found = []
        for folder in Path("/proc").glob("[0-9]*"):
            with suppress(OSError):
                is_own = self._mark in (folder / "environ").read_bytes()
                command = (folder / "cmdline").read_bytes()
                # Wine starts its own services when a program first needs them.
                if is_own and word.encode() in command and not command.startswith(b"C:\\windows"):
                    found.append(int(folder.name))
        return found

    def kill(self, word: str = "") -> None:
        """Kill these processes, which get no chance to tidy up."""
        for process in self.processes(word):
            with suppress(ProcessLookupError):
                os.kill(process, 9)

    def has_ended(self, seconds: float) -> bool:
        """Wait for the end of all processes; return whether it came."""
        for process in self.processes():
            with suppress(psutil.NoSuchProcess, psutil.TimeoutExpired):
                psutil.Process(process).wait(seconds)
        return not self.processes()


@contextmanager
def wine_with(wheel: Path, folder: Path) -> Iterator[Wine]:
    """Lend the Wine in `folder` with this package; other workers and checkouts wait for it."""
    folder.mkdir(parents=True, exist_ok=True)
    with (folder / "lock").open("w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        wine = Wine(folder)
        with wine.booted():
            wine.install(wheel)
            yield wine
