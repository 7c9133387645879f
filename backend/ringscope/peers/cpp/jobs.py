"""Run compiler commands in parallel, and skip those whose output file is already cached."""

import os
import signal
import subprocess
from collections import deque
from collections.abc import Sequence
from pathlib import Path
from typing import NamedTuple

from ringscope.peers.cpp.cache import draft_of, keep, read_note
from ringscope.peers.cpp.compiler import tool_environment
from ringscope.peers.cpp.machine import fault_of_machine
from ringscope.peers.cpp.sandbox import cpp_isolation

#: How long to wait for one command, in seconds.
MAX_SECONDS = 120


class Job(NamedTuple):
    """A command that produces the file `made`. `run_jobs` adds the `-o` option to it.

    In the sandbox, it can change only the folder of `made`. It can read its working folder, and the
    folder of each word of `command` that is a `Path`.
    """

    made: Path
    command: Sequence[str | Path]


class CompilerError(Exception):
    """Raised when compiler commands fail. The message is their combined output."""


def run_jobs(jobs: Sequence[Job], folder: Path) -> str:
    """Run compiler `jobs` in parallel, with `folder` as the working folder. Return their output.

    A job whose result is cached is not run again, and its stored output is used.

    Raises:
        CompilerError: If any command fails (after all have run), or if a command times out.
        OSError: At once, if the machine is at fault, for example because the disk is full.
    """
    outputs = {job.made: read_note(job.made) for job in jobs}
    waiting = deque({job.made: job for job in jobs if outputs[job.made] is None}.values())
    running: deque[tuple[Job, Path, subprocess.Popen[bytes]]] = deque()
    errors = ""
    try:
        while waiting or running:
            while waiting and len(running) < (os.cpu_count() or 1):
                job = waiting.popleft()
                draft = draft_of(job.made)
                running.append((job, draft, _start(job, draft, folder)))
            job, draft, process = running[0]
            printed = outputs[job.made] = _output_of(process)
            code = cpp_isolation().exit_code(process.returncode, printed)
            if not code:
                draft.touch()  # A syntax check writes no output file.
                keep(draft, job.made, printed)
            elif why := fault_of_machine(code, printed):
                raise OSError(why)
            else:
                errors += printed or f"the compiler ended with code {code}\n"
            draft.unlink(missing_ok=True)
            running.popleft()
    finally:
        for _, draft, process in running:
            if process.poll() is None:
                os.killpg(process.pid, signal.SIGKILL)
            process.__exit__(None, None, None)  # closes its pipe, and waits for it
            draft.unlink(missing_ok=True)
    if errors:
        raise CompilerError(errors)
    return "".join(filter(None, outputs.values()))


def _start(job: Job, draft: Path, folder: Path) -> "subprocess.Popen[bytes]":
    inputs = [word.parent for word in job.command if isinstance(word, Path)]
    return subprocess.Popen(
        cpp_isolation().wrap([*job.command, "-o", draft], folder, inputs, [draft.parent]),
        cwd=folder,
        env=tool_environment(folder),
        stdin=subprocess.DEVNULL,
        stdout=subprocess.PIPE,
        stderr=subprocess.STDOUT,
        start_new_session=True,
    )


def _output_of(process: "subprocess.Popen[bytes]") -> str:
    try:
        return process.communicate(timeout=MAX_SECONDS)[0].decode(errors="replace")
    except subprocess.TimeoutExpired:
        raise CompilerError(f"the compiler did not finish within {MAX_SECONDS} seconds") from None
