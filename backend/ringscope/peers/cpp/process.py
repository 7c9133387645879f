"""Start the child process that runs all C++ peers of one run, and exchange requests with it."""

import os
import select
import shutil
import subprocess
import weakref
from collections.abc import Callable, Sequence
from contextlib import suppress
from pathlib import Path
from tempfile import mkdtemp
from typing import NamedTuple

import msgspec

from ringscope.actions.line_parser import ScenarioError
from ringscope.peers.cpp.machine import fault_of_machine
from ringscope.peers.cpp.sandbox import cpp_isolation
from ringscope.peers.cpp.wire import ANSWER, CONSTRUCT, Call, Record

#: The seconds to wait for a reply. This catches calls that block, as the driver itself aborts calls
#: that use too much processor time.
MAX_SECONDS = 60
#: The driver's exit code if it cannot allocate its buffers.
_NO_MEMORY = 71
_LIBRARY_PATHS = ("LD_LIBRARY_PATH", "DYLD_LIBRARY_PATH")
#: With `MALLOC_PERTURB_`, these variables make the C libraries of Linux and macOS fill new and
#: freed memory with a pattern.
_SCRAMBLING = {
    "GLIBC_TUNABLES": "glibc.malloc.tcache_count=0",
    "MallocScribble": "1",
    "MallocPreScribble": "1",
}
_encode = msgspec.msgpack.Encoder().encode
_decode = msgspec.msgpack.Decoder(list[Record]).decode


class Launch(NamedTuple):
    """Options for starting the process of a C++ solution.

    Attributes:
        is_scrambled: Randomise memory addresses and fill new memory with junk, to expose bugs.
        tool: A command such as valgrind to run the program under. It gets more time and memory.
        tool_log: An existing file to which `tool` writes.
        tapes: If given, the process's requests are recorded in a new list, which is added here.
        program: An instrumented executable to run instead of the solution's own.
        trace: The file to which the instrumented executable writes its trace (see `tracing.py`).
        junk: The byte that fills new memory if `is_scrambled`. The heap of macOS ignores it.
        is_patient: Let a call take 5 s instead of 0.5 s, and make no calls after an endless loop.
    """

    is_scrambled: bool = False
    tool: Sequence[str] = ()
    tool_log: Path | None = None
    tapes: list[list[bytes]] | None = None
    program: Path | None = None
    trace: Path | None = None
    junk: int = 0xA5
    is_patient: bool = False


class ProcessEndedError(Exception):
    """Raised when the C++ process has exited or does not respond. The message says which."""


class Process:
    """A child process that runs `program` in the sandbox, in its own temporary folder.

    `conf` is written to a file there, which the student's `setparams` reads. The process is killed
    by `close`, when this object is garbage collected, or when Python exits.
    """

    def __init__(self, program: Path, seed: int, conf: str, launch: Launch) -> None:
        try:
            self._isolation = cpp_isolation()
            folder = Path(mkdtemp(prefix="ringscope-"))
        except OSError as error:
            raise _not_started(error) from error
        (child_in, self._to) = os.pipe()
        (self._back, child_out) = os.pipe()
        # The size of the environment shifts stack addresses, so pad all values to a fixed length.
        settings = {"FROM": child_in, "TO": child_out, "SEED": seed % 2**64}
        settings |= {"SCRAMBLED": launch.is_scrambled, "TOOL": bool(launch.tool)}
        variables = {f"RINGSCOPE_{name}": f"{value:020}" for name, value in settings.items()}
        variables |= {name: os.environ[name] for name in _LIBRARY_PATHS if name in os.environ}
        if launch.is_scrambled:
            variables |= _SCRAMBLING
            variables["MALLOC_PERTURB_"] = str(launch.junk ^ 0xFF)  # glibc inverts the byte.
            variables["RINGSCOPE_JUNK"] = str(launch.junk)
        if launch.is_patient:
            variables["RINGSCOPE_LONG_CALLS"] = "1"
        if launch.trace:
            variables["RINGSCOPE_TRACE"] = str(launch.trace)
        program = launch.program or program
        outputs = [path for path in (launch.trace, launch.tool_log) if path]
        command = self._isolation.wrap_service([*launch.tool, program], folder, [program], outputs)
        null = subprocess.DEVNULL
        processes: list[subprocess.Popen[bytes]] = []
        self._processes = processes
        self._tape: list[bytes] | None = None
        if launch.tapes is not None:
            self._tape = []
            launch.tapes.append(self._tape)
        kill = self._isolation.kill_service
        self.close = weakref.finalize(
            self, _end, os.getpid(), kill, processes, folder, self._to, self._back
        )
        try:
            (folder / "course.conf").write_text(conf, "utf-8")
            processes.append(
                subprocess.Popen(
                    command, cwd=folder, stdin=null, stdout=null, stderr=null,
                    env=variables, pass_fds=(child_in, child_out), start_new_session=True,
                )
            )  # fmt: skip
        except OSError as error:
            self.close()
            raise _not_started(error) from error
        finally:
            os.close(child_in)
            os.close(child_out)
        self._answers = select.poll() if hasattr(select, "poll") else None
        if self._answers:
            self._answers.register(self._back, select.POLLIN)

    def exchange(
        self, now: int, peers: int, options: int, calls: Sequence[Call], scale: int = 0
    ) -> list[Record]:
        """Execute `calls` in the C++ process at tick `now`, and return records of what happened.

        `peers` is the number of peers, and `options` is a sum of the option bits in `wire`. `scale`
        multiplies the limits that stop runaway code. Pass 0 for no such limits.

        Raises:
            ProcessEndedError: If the process has exited or does not respond.
            ScenarioError: If the process was killed from outside, or got too little memory.
        """
        request = _encode((now, peers, options, scale, calls))
        request = len(request).to_bytes(4) + request
        if self._tape is not None:
            self._tape.append(request)
        try:
            unsent = memoryview(request)
            while unsent:
                unsent = unsent[os.write(self._to, unsent) :]
            answer = bytearray(self._read())
            while len(answer) < 4 + int.from_bytes(answer[:4]):
                answer += self._read()
            return _decode(memoryview(answer)[4:])
        except BrokenPipeError, msgspec.DecodeError:
            self._check_machine()
            raise ProcessEndedError(
                "has ended, probably because its memory was corrupted"
            ) from None

    def _check_machine(self) -> None:
        # On a timeout, the process is alive but sent an invalid reply.
        with suppress(subprocess.TimeoutExpired):
            try:
                code = self._isolation.exit_code(self._processes[0].wait(1))
            except OSError as error:
                self.close()
                raise _not_started(error) from error
            why = "it did not get enough memory" if code == _NO_MEMORY else fault_of_machine(code)
            if why:
                self.close()
                raise ScenarioError(
                    "the process that runs all peers has ended, but the peers' code is not the "
                    f"cause: {why}; start the run again"
                )

    def _read(self) -> bytes:
        if self._answers:  # Prefer `poll`, because `select` rejects high file descriptors.
            is_ready = bool(self._answers.poll(1000 * MAX_SECONDS))
        else:  # In the server, which must not block, only `select` is available.
            is_ready = bool(select.select([self._back], [], [], MAX_SECONDS)[0])
        if not is_ready:
            raise ProcessEndedError(f"has not answered for {MAX_SECONDS} seconds")
        if more := os.read(self._back, 1 << 16):
            return more
        raise BrokenPipeError


def ask(program: Path, calls: Sequence[Call], options: int = 0) -> list[list[int]]:
    """Query a C++ solution outside any run, for example for the ring position of a key.

    `calls` are executed on peer 1 in a new process, so that they cannot affect a run. Returns the
    numbers that each call answers with. The list is shorter if the solution crashes.
    """
    process = Process(program, 0, "MAX_NNB: 10\nCRUD_TEST: CREATE\n", Launch())
    try:
        records = process.exchange(0, 1, options, [(CONSTRUCT, 1, 0, ()), *calls])
    except ProcessEndedError:
        records = []
    finally:
        process.close()
    return [record[1] for record in records if record[0] == ANSWER]


def _not_started(error: OSError) -> ScenarioError:
    return ScenarioError(
        f"this machine cannot start the peers now: {error.strerror or error}; try again, free "
        "some disk space, or set TMPDIR to another folder"
    )


def _end(
    owner: int,
    kill: "Callable[[subprocess.Popen[bytes]], None]",
    processes: "list[subprocess.Popen[bytes]]",
    folder: Path,
    *pipes: int,
) -> None:
    for pipe in pipes:
        os.close(pipe)
    if os.getpid() != owner:  # A forked child must not kill its parent's processes.
        return
    for process in processes:
        kill(process)
    shutil.rmtree(folder, ignore_errors=True)
