"""Keep a busy or broken machine from costing students points.

The commands of a batch share a limited number of slots. If a command fails in a way that the
machine may have caused, its submission gets a second attempt, in which it has all slots. If that
attempt is disturbed too, the grade is in doubt. A full disk stops the whole batch.
"""

import queue
from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from functools import partial
from pathlib import Path
from threading import Lock

from ringscope.grading.submissions.programs.machine_failures import (
    MIN_FREE_BYTES,
    NOT_STARTED,
    DisturbedError,
    GraderError,
    check_disk_space,
    find_machine_problem,
)
from ringscope.grading.submissions.programs.sandbox import (
    CommandResult,
    Runner,
    Sandboxes,
    SandboxLimits,
)
from ringscope.peers.cpp.machine import DISK_FULL, KILLED
from ringscope.support.phrasing import blank_unprintable


class Supervisor:
    """Runs at most `jobs` commands at a time, and watches for failures of the machine.

    A submission is identified by its working folder, which is below `base`.

    Attributes:
        error: The first reason why the machine cannot continue grading, or None.
    """

    def __init__(self, sandboxes: Sandboxes, base: Path, jobs: int) -> None:
        self.error: GraderError | None = None
        self._sandboxes = sandboxes
        self._base = base
        self._jobs = jobs
        self._slots: queue.Queue[int] = queue.Queue()  # Each running command holds a slot.
        for slot in range(jobs):
            self._slots.put(slot)
        self._gathering = Lock()  # Held while a command waits for its slots.
        # For each submission in its second attempt, the signs that the machine disturbed it again.
        self._doubts: dict[Path, list[str]] = {}

    @contextmanager
    def runner(self, folder: Path | None) -> Iterator[Runner]:
        """Wait until one more command may run, and yield a function that runs sandboxed commands.

        `folder` is the submission's folder, or None if the commands do not affect its points. If
        the submission is being graded a second time, this waits until nothing else is running.
        """
        with self._gathering:
            needed = self._jobs if folder in self._doubts else 1
            slots = [self._slots.get() for _ in range(needed)]
        try:
            yield partial(self._run, folder, slots[0])
        finally:
            for slot in slots:
                self._slots.put(slot)

    def _run(
        self,
        folder: Path | None,
        slot: int,
        command: Sequence[str],
        sandbox: Path,
        limits: SandboxLimits,
        printed: Path,
    ) -> CommandResult:
        """Run a command in a sandbox, and check whether the machine may have made it fail.

        Raises `DisturbedError` to request a second attempt, or `GraderError` to stop grading.
        """
        outcome = self._sandboxes.run(command, sandbox, limits, printed, slot)
        self.check_disk_space()
        if folder is None or outcome.stopped or not outcome.code:
            return outcome
        output = printed.read_text("utf-8", "replace")
        is_retry = folder in self._doubts
        why = find_machine_problem(outcome.code, output) if outcome.started else NOT_STARTED
        # A compiler deletes its partial output, so the disk may no longer look full. Check that
        # there is space for the whole command.
        if why == DISK_FULL:
            self.check_disk_space(limits.space)
        if why == NOT_STARTED and is_retry:
            raise GraderError(f"the sandbox does not start any more: {blank_unprintable(output)}")
        has_used_up_its_time = why == KILLED and is_retry and outcome.seconds >= limits.cpu
        if why and not has_used_up_its_time:
            self.report_disturbance(folder, why)
        return outcome

    def report_disturbance(self, folder: Path, why: str) -> None:
        """Handle a failure that the machine may have caused for the submission in `folder`.

        In the first attempt, this raises `DisturbedError` so that the submission is graded again.
        In the second attempt, it only records the reason `why`.
        """
        if folder not in self._doubts:
            raise DisturbedError(why)
        self._doubts[folder].append(why)

    def begin_second_attempt(self, folder: Path) -> None:
        """From now on, run the commands of the submission in `folder` with nothing beside them."""
        self._doubts[folder] = []

    def find_doubt(self, folder: Path) -> str:
        """Return the first sign that the machine disturbed a second attempt too, or ""."""
        doubts = self._doubts.get(folder)
        return doubts[0] if doubts else ""

    def check_disk_space(self, needed: int = MIN_FREE_BYTES) -> None:
        """Give up and raise `GraderError` if fewer than `needed` bytes are free."""
        try:
            check_disk_space(self._base, needed)
        except GraderError as error:
            self.give_up(error)  # Stop all commands now, because their logs may be truncated too.
            raise

    def give_up(self, error: GraderError) -> None:
        """Kill all commands. `error` is recorded, unless there was an earlier one."""
        if self.error is None:
            self.error = error
        self._sandboxes.stop()
