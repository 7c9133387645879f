"""Run and rebuild the *reference*: the course's C++ program, which the user has built.

The program is called as `Application file.conf`, and writes dbg.log, stats.log and msgcount.log to
its working folder. It may crash or hang, or the user may have named the wrong program.
"""

import os
import re
import shutil
import signal
import subprocess
from collections.abc import Callable, Sequence
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass
from functools import partial
from pathlib import Path
from threading import Event, Timer

#: The number of creates that the course's driver performs. It is a constant in the C++ source.
INSERTS = 100
_CONSTANT = re.compile(r"^([ \t]*#define[ \t]+NUMBER_OF_INSERTS[ \t]+)\d+", re.MULTILINE)
#: The timeout for one call of the compiler, in seconds.
_COMPILE_TIMEOUT_SECONDS = 180


class ReferenceFailedError(Exception):
    """The course's C++ program could not be built or run. The message says why."""


def conf(peers: int) -> str:
    """Return the text of create.conf for `peers` peers, for both Ringscope and the C++ program."""
    return f"MAX_NNB: {peers}\nCRUD_TEST: CREATE\n"


@dataclass(frozen=True, slots=True)
class Reference:
    """A build of the course's C++ program, to compare Ringscope's speed with.

    Attributes:
        inserts: The number of creates that it was compiled to perform.
        patience: The timeout for one run, in seconds.
    """

    program: Path
    inserts: int = INSERTS
    patience: float = 120.0

    def run(self, peers: int, folder: Path, clock: Callable[[], float]) -> float:
        """Run the program on create.conf in `folder`, and return the process's duration in seconds.

        Raises `ReferenceFailedError` if the program crashes, hangs, or writes no log.
        """
        folder.mkdir(parents=True, exist_ok=True)
        (folder / "create.conf").write_text(conf(peers))
        (folder / "dbg.log").unlink(missing_ok=True)
        began = clock()
        code = self._wait(folder)
        seconds = clock() - began
        if code < 0:
            known = -code in set(signal.Signals)
            name = signal.Signals(-code).name if known else f"signal {-code}"
            raise ReferenceFailedError(
                f"the reference was killed by {name} when run with {peers} peers"
            )
        if code > 0:
            raise ReferenceFailedError(
                f"the reference ended with exit code {code} when run with {peers} peers"
            )
        if not (folder / "dbg.log").is_file():
            raise ReferenceFailedError(
                f"the reference did not write dbg.log when run with {peers} peers"
            )
        return seconds

    def created(self, folder: Path) -> int:
        """Return the number of successful creates in the dbg.log in `folder`."""
        with open(folder / "dbg.log", encoding="utf-8", errors="replace") as log:
            return sum("coordinator: create success" in line for line in log)

    def _wait(self, folder: Path) -> int:
        nowhere = subprocess.DEVNULL
        try:
            process = subprocess.Popen(
                [self.program, "create.conf"], cwd=folder, start_new_session=True,
                stdin=nowhere, stdout=nowhere, stderr=nowhere,
            )  # fmt: skip
        except OSError as error:
            raise ReferenceFailedError(
                f"the reference cannot be started: {error.strerror or error}"
            ) from None
        expired = Event()

        def stop() -> None:
            expired.set()
            os.killpg(process.pid, signal.SIGKILL)  # This also kills its child processes.

        # We use a timer because `wait` with a timeout polls, which would inflate the measured time.
        watchdog = Timer(self.patience, stop)
        watchdog.start()
        try:
            code = process.wait()
        except BaseException:
            stop()
            process.wait()
            raise
        finally:
            watchdog.cancel()
        if expired.is_set():
            raise ReferenceFailedError(
                f"the reference was still running after {self.patience:g} s and was stopped"
            )
        return code


def recognise(program: Path, folder: Path, clock: Callable[[], float]) -> Reference:
    """Check with a trial run in `folder` that `program` is the course's C++ program, and wrap it.

    Raises `ReferenceFailedError` if it cannot run or logs no successful create.
    """
    if not program.exists():
        raise ReferenceFailedError(
            f"{program} does not exist; pass the path of the Application that you built"
        )
    if program.is_dir():
        raise ReferenceFailedError(
            f"{program} is a folder; pass the program in it, {program / 'Application'}"
        )
    if not os.access(program, os.X_OK):
        raise ReferenceFailedError(
            f"{program} cannot be executed; pass the path of the compiled Application"
        )
    reference = Reference(program.resolve())
    reference.run(10, folder, clock)
    if reference.created(folder) == 0:
        raise ReferenceFailedError(
            f"{program} has not logged a single create; check that it is the course's "
            "Application, and that both assignments are implemented"
        )
    return reference


def rebuild(program: Path, inserts: Sequence[int], folder: Path) -> list[Reference]:
    """Compile variants of the course's C++ program in `folder`, one for each number in `inserts`.

    The number sets how many creates the variant performs. The sources and their Makefile must be
    next to `program`. Raises `ReferenceFailedError` if they are missing, or if compiling fails.
    """
    compiler = shutil.which("c++") or shutil.which("g++") or shutil.which("clang++")
    if compiler is None:
        raise ReferenceFailedError("there is no C++ compiler to build the reference with")
    source_folder = program.parent
    makefile = source_folder / "Makefile"
    named = re.findall(r"(\w+)\.(?:o|cpp)\b", _text(makefile)) if makefile.is_file() else []
    units = [name for name in dict.fromkeys(named) if (source_folder / f"{name}.cpp").is_file()]
    files = [source_folder / f"{name}.cpp" for name in units]
    files += [*source_folder.glob("*.h"), *source_folder.glob("*.hpp")]
    if not units or not any(_CONSTANT.search(_text(path)) for path in files):
        raise ReferenceFailedError(
            "the reference's folder must contain its Makefile and its source files with "
            "NUMBER_OF_INSERTS"
        )
    built = []
    for number in inserts:
        build_folder = folder / f"inserts-{number}"
        build_folder.mkdir(parents=True)
        for path in files:
            changed = _CONSTANT.sub(rf"\g<1>{number}", _text(path))
            (build_folder / path.name).write_text(changed, encoding="latin-1")
        commands = [[compiler, "-c", "-O2", "-std=c++11", "-w", f"{unit}.cpp"] for unit in units]
        with ThreadPoolExecutor(os.cpu_count() or 1) as pool:
            list(pool.map(partial(_call, build_folder), commands))
        _call(build_folder, [compiler, "-o", "Application", *(f"{unit}.o" for unit in units)])
        built.append(Reference(build_folder / "Application", number))
    return built


def _call(folder: Path, command: Sequence[str]) -> None:
    try:
        done = subprocess.run(
            command,
            cwd=folder,
            capture_output=True,
            text=True,
            check=False,
            timeout=_COMPILE_TIMEOUT_SECONDS,
        )
    except subprocess.TimeoutExpired:
        raise ReferenceFailedError("the reference took too long to compile") from None
    if done.returncode:
        reason = (done.stderr.strip() or "no reason given").splitlines()[0]
        raise ReferenceFailedError(f"the reference could not be built: {reason}")


def _text(path: Path) -> str:
    return path.read_text(encoding="latin-1")
