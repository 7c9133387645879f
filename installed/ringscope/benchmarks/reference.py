"""The reference: the course's C++ program, built by the user from the assignment.

It is called as `Application file.conf` and writes dbg.log, stats.log and msgcount.log to its
working folder.  It may crash, hang or be another program.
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

#: The creates of the course's driver, a constant of its source.
INSERTS = 100
_CONSTANT = re.compile(r"^([ \t]*#define[ \t]+NUMBER_OF_INSERTS[ \t]+)\d+", re.MULTILINE)
#: Limit for compiling one file, in seconds.
_COMPILING = 180


class ReferenceFailedError(Exception):
    """The reference failed; the text says how, in a sentence."""


def conf(peers: int) -> str:
    """Return create.conf for a group of this size, as both programs read it."""
    return f"MAX_NNB: {peers}\nCRUD_TEST: CREATE\n"


@dataclass(frozen=True, slots=True)
class Reference:
    """A program, the number of creates it was built for, and the time limit of a run in seconds."""

    program: Path
    inserts: int = INSERTS
    patience: float = 120.0

    def run(self, peers: int, folder: Path, clock: Callable[[], float]) -> float:
        """Run create.conf with `peers` in `folder`; return the seconds of the whole process.

        Raises `ReferenceFailedError` if it crashes, hangs, or writes no log.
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
            raise ReferenceFailedError(f"the reference was killed by {name} at {peers} peers")
        if code > 0:
            raise ReferenceFailedError(
                f"the reference ended with exit code {code} at {peers} peers"
            )
        if not (folder / "dbg.log").is_file():
            raise ReferenceFailedError(f"the reference left no dbg.log at {peers} peers")
        return seconds

    def created(self, folder: Path) -> int:
        """Return how many creates succeeded according to its log in `folder`."""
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
            os.killpg(process.pid, signal.SIGKILL)  # including its child processes

        # a wait with a time limit polls, and would measure too much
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
    """Check that `program` is the course's; raises `ReferenceFailedError` if not."""
    if not program.exists():
        raise ReferenceFailedError(f"{program} does not exist; name the Application you have built")
    if program.is_dir():
        raise ReferenceFailedError(
            f"{program} is a folder; name the program in it, {program / 'Application'}"
        )
    if not os.access(program, os.X_OK):
        raise ReferenceFailedError(f"{program} cannot be executed; name the Application itself")
    reference = Reference(program.resolve())
    reference.run(10, folder, clock)
    if reference.created(folder) == 0:
        raise ReferenceFailedError(
            f"{program} has not logged a single create; is it the course's Application, "
            "with both assignments done?"
        )
    return reference


def rebuild(program: Path, inserts: Sequence[int], folder: Path) -> list[Reference]:
    """Build the program again with -O2 in `folder`, once for each number of `inserts`.

    The sources are those beside the program that its Makefile names; they are not changed.  Raises
    `ReferenceFailedError` if there are none, no compiler, or they do not match.
    """
    compiler = shutil.which("c++") or shutil.which("g++") or shutil.which("clang++")
    if compiler is None:
        raise ReferenceFailedError("there is no C++ compiler to build the reference with")
    home = program.parent
    makefile = home / "Makefile"
    named = re.findall(r"(\w+)\.(?:o|cpp)\b", _text(makefile)) if makefile.is_file() else []
    units = [name for name in dict.fromkeys(named) if (home / f"{name}.cpp").is_file()]
    files = [home / f"{name}.cpp" for name in units]
    files += [*home.glob("*.h"), *home.glob("*.hpp")]
    if not units or not any(_CONSTANT.search(_text(path)) for path in files):
        raise ReferenceFailedError(
            "its sources with NUMBER_OF_INSERTS and their Makefile are not beside the reference"
        )
    built = []
    for number in inserts:
        place = folder / f"inserts-{number}"
        place.mkdir(parents=True)
        for path in files:
            changed = _CONSTANT.sub(rf"\g<1>{number}", _text(path))
            (place / path.name).write_text(changed, encoding="latin-1")
        compile_one = [[compiler, "-c", "-O2", "-std=c++11", "-w", f"{unit}.cpp"] for unit in units]
        with ThreadPoolExecutor(os.cpu_count() or 1) as pool:
            list(pool.map(partial(_call, place), compile_one))
        _call(place, [compiler, "-o", "Application", *(f"{unit}.o" for unit in units)])
        built.append(Reference(place / "Application", number))
    return built


def _call(folder: Path, command: Sequence[str]) -> None:
    try:
        done = subprocess.run(
            command, cwd=folder, capture_output=True, text=True, check=False, timeout=_COMPILING
        )
    except subprocess.TimeoutExpired:
        raise ReferenceFailedError("the reference took too long to compile") from None
    if done.returncode:
        said = (done.stderr.strip() or "no reason given").splitlines()[0]
        raise ReferenceFailedError(f"the reference could not be built: {said}")


def _text(path: Path) -> str:
    return path.read_text(encoding="latin-1")
