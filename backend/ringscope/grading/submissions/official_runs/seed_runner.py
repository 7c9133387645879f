"""Run a built solution with many seeds in little time, and test whether its runs repeat.

The course builds without optimisation, and an optimised build is two to three times as fast.
But optimisation can change a program that has undefined behaviour. So the optimised build is used
only on these terms:

1. The compiler and the memory check have found nothing suspicious.
2. The official build has passed each scenario, and the optimised build has repeated these runs with
   the same `dbg.log` and the same `msgcount.log`.
3. Only the official build can fail a run. If the optimised build does not pass, the run is repeated
   with the official one. If the logs then differ, no run of the optimised build counts.
"""

from collections import deque
from collections.abc import Callable, Iterator, Sequence
from concurrent.futures import Future
from functools import partial
from hashlib import file_digest
from pathlib import Path
from typing import NamedTuple

from ringscope.grading.submissions.official_runs.runs import is_flawless
from ringscope.grading.submissions.programs.program import ProgramRun, log_of
from ringscope.grading.submissions.programs.seeded_program import (
    OFFICIAL_BUILD,
    OPTIMISED_BUILD,
    SeededProgram,
    read_seconds_of_children,
)

#: The time budget per run, in seconds. A typical run of a store takes a sixth of this, so it fits
#: on a busy machine too. A full network makes a run ten times slower.
_SECONDS_PER_RUN = 2.0
#: An optimised build saves about half of the runs' processor time, and costs a little more than the
#: official build. So it is made if the runs take this many times as long as the official build, and
#: some seconds more, which pay for the comparison.
_WORTH_OPTIMISING_FACTOR = 2.5
_WORTH_OPTIMISING_SECONDS = 2.5
#: The builds are compared with up to this many seeds of each scenario, and at least with one.
_COMPARED_SEEDS = 2

#: The name of a scenario, and a seed.
type PlannedRun = tuple[str, int]


class _Outcome(NamedTuple):
    """How a run has ended, with the hashes of its `dbg.log` and its `msgcount.log`."""

    ended: str
    log: str
    message_counts: str


class _TimeBudget:
    """Skips the runs that would take long and could not change the result."""

    def __init__(self, runs: int) -> None:
        self._has_failed = False
        self._has_timed_out = False
        self._seconds_left = _SECONDS_PER_RUN * runs

    def spend(
        self, run: Callable[[PlannedRun], ProgramRun], planned: PlannedRun
    ) -> ProgramRun | None:
        if self._has_timed_out or (self._has_failed and self._seconds_left < 0):
            return None
        result = run(planned)
        self._has_failed |= result.section.total < result.section.max
        self._has_timed_out |= result.ended == "stopped: time"
        self._seconds_left -= result.seconds
        return result


class SeedRunner:
    """Runs the built `program` in the course's scenarios.

    Args:
        planned_runs: How many runs there will be if all of them pass.
        may_optimise: Returns whether the code has no sign of undefined behaviour.

    Attributes:
        seconds_per_run: The average processor time of the first runs, with the official build.
        is_refuted: Whether the optimised build has given another log after it was accepted. The
            caller must then discard all results.
    """

    def __init__(
        self, program: SeededProgram, planned_runs: int, may_optimise: Callable[[], bool]
    ) -> None:
        self._program = program
        self._planned_runs = planned_runs
        self._may_optimise = may_optimise
        self._has_flaw = False  # Whether a run of the official build has gone wrong.
        self._building: Future[bool] | None = None
        self._is_optimised = False
        self._first_runs: list[PlannedRun] = []
        self._outcomes: dict[tuple[str, PlannedRun], _Outcome] = {}  # By the build and the run.
        self.seconds_per_run = 0.0
        self.is_refuted = False

    def run_all(self, wanted: Sequence[PlannedRun]) -> Iterator[ProgramRun | None]:
        """Make the `wanted` runs in parallel, and yield their results in order.

        In the first call, `wanted` must begin with one run of each scenario.

        The remaining runs are skipped once some run has lost points and the time budget is used up.
        They are also skipped after a run has reached the time limit, which takes very long. None is
        yielded for each skipped run.
        """
        run = partial(_TimeBudget(len(wanted)).spend, self._run)
        waiting = deque(wanted)
        if not self._first_runs:
            self._first_runs = [waiting.popleft() for _ in dict(wanted)]
            seconds_before = read_seconds_of_children()
            yield from self._program.map(run, self._first_runs)
            seconds = read_seconds_of_children() - seconds_before
            self.seconds_per_run = seconds / len(self._first_runs)
            if self._is_worth_optimising() and self._may_optimise():
                self._building = self._program.start_optimised_build()
        while waiting and self._building:
            if self._building.done():
                self._test_optimised_build(is_built=self._building.result())
                self._building = None
            else:  # After an edit, the build has only one file to compile, and leaves a core idle.
                yield run(waiting.popleft())
        yield from self._program.map(run, waiting)

    def is_repeatable(self) -> bool:
        """Return whether a second run of each scenario gives the same logs as the first one."""
        return self._is_optimised or self._repeats(self._first_runs, OFFICIAL_BUILD)

    def _is_worth_optimising(self) -> bool:
        cost = _WORTH_OPTIMISING_FACTOR * self._program.build_seconds + _WORTH_OPTIMISING_SECONDS
        # Further cores speed up the runs, but not the compilation of one edited file.
        cost *= max(1, self._program.jobs / 2)
        return self.seconds_per_run * self._planned_runs > cost and not self._has_flaw

    def _test_optimised_build(self, *, is_built: bool) -> None:
        if is_built and not self._has_flaw:
            finished = [planned for _, planned in self._outcomes]
            compared = finished[: _COMPARED_SEEDS * len(self._first_runs)]
            self._is_optimised = self._repeats(compared, OPTIMISED_BUILD)

    def _repeats(self, finished: Sequence[PlannedRun], build_name: str) -> bool:
        """Return whether the build `build_name` gives the same logs as the `finished` runs."""
        expected = [self._outcomes[OFFICIAL_BUILD, planned] for planned in finished]
        list(self._program.map(partial(self._run_build, build_name), finished))
        return expected == [self._outcomes[build_name, planned] for planned in finished]

    def _run(self, planned: PlannedRun) -> ProgramRun:
        is_optimised = self._is_optimised and not self.is_refuted
        if is_optimised and is_flawless(result := self._run_build(OPTIMISED_BUILD, planned)):
            return result
        result = self._run_build(OFFICIAL_BUILD, planned)
        if not is_flawless(result):
            self._has_flaw = True
        if is_optimised:
            official = self._outcomes[OFFICIAL_BUILD, planned]
            if self._outcomes[OPTIMISED_BUILD, planned] != official:
                self.is_refuted = True
        return result

    def _run_build(self, build_name: str, planned: PlannedRun) -> ProgramRun:
        counts: list[str] = []

        def hash_counts(sandbox: Path) -> None:
            with log_of(sandbox, "msgcount.log") as file:
                counts.append(file_digest(file, "sha256").hexdigest())

        result = self._program.run(*planned, build_name=build_name, on_end=hash_counts)
        self._outcomes[build_name, planned] = _Outcome(result.ended, result.digest, counts[0])
        return result
