"""The settings for grading a batch of submissions, including the limits of builds and runs."""

from collections.abc import Mapping
from pathlib import Path
from typing import NamedTuple

from ringscope.checking.course.editions import NEWEST_EDITION, EditionName
from ringscope.checking.course.official import Assignment
from ringscope.grading.submissions.maximum import compute_maxima
from ringscope.grading.submissions.programs.own_tests import OwnTests
from ringscope.grading.submissions.programs.program_grade import CountedRun
from ringscope.grading.submissions.programs.sandbox import MEGABYTE, SandboxLimits

#: The ratio of the wall-clock limit to the CPU limit, and of a build's time limits to a run's.
WALL_FACTOR = 3
BUILD_FACTOR = 10
#: The minimum limits of a build: its memory in megabytes, and its number of processes.
BUILD_MEMORY = 2048
BUILD_PROCESSES = 128
#: The disk space in megabytes for a build, and for a run in addition to its output.
BUILD_SPACE = 1024
RUN_SPACE = 64


class BatchOptions(NamedTuple):
    """The settings for grading a batch of submissions.

    Attributes:
        kind: The assignment, or None to infer it from the files of each submission.
        runs: The number of runs of each scenario.
        skeleton: The folder with the assignment's original files, to add each student's files to.
        keep: A folder in which to save the log with the fewest points of each scenario.
        counted: Which of the runs determines the points.
        results: A folder in which to cache results, so that unchanged programs need not run again.
        logs: A folder for the logs of the runs, except custom tests and runs that exceed a limit.
        all_runs: If false, runs that cannot change the points are skipped.
        secrets: Additional files and folders to hide from the programs.
        staff_mp1: A folder or archive with the staff's membership code (MP1). A store that loses
            points is graded again with it.
        seed: The seed of each scenario's first run. Each further run has the next number.
        needs_isolation: Whether no program may run without bubblewrap, even on a disposable
            machine. A shared server sets this.
    """

    kind: Assignment | None
    runs: int
    limits: SandboxLimits
    build_limits: SandboxLimits
    skeleton: Path | None = None
    keep: Path | None = None
    counted: CountedRun = "median"
    edition: EditionName = NEWEST_EDITION
    tests: OwnTests = OwnTests()
    results: Path | None = None
    logs: Path | None = None
    all_runs: bool = True
    secrets: tuple[Path, ...] = ()
    staff_mp1: Path | None = None
    seed: int = 1
    needs_isolation: bool = False

    @property
    def maxima(self) -> Mapping[Assignment, int]:
        """The maximum points of each assignment."""
        return compute_maxima(self.edition, self.tests)

    @classmethod
    def of(
        cls,
        kind: Assignment | None,
        runs: int,
        skeleton: Path | None,
        keep: Path | None,
        *,
        seconds: float = 30,
        memory: int = 1024,
        output: int = 64,
        processes: int = 32,
    ) -> "BatchOptions":
        """Return options with the given limits for runs, and with higher limits for builds.

        Args:
            seconds: The CPU time of a run.
            memory: The memory of each process in megabytes, or 0 for no limit.
            output: The size of each output file in megabytes.
            processes: The number of processes that may exist at the same time.
        """
        run = SandboxLimits(
            cpu=seconds,
            wall=WALL_FACTOR * seconds,
            memory=memory * MEGABYTE,
            output=output * MEGABYTE,
            space=(2 * output + RUN_SPACE) * MEGABYTE,
            processes=processes,
        )
        build_memory = max(memory, BUILD_MEMORY) if memory else 0
        building = SandboxLimits(
            cpu=BUILD_FACTOR * seconds,
            wall=BUILD_FACTOR * WALL_FACTOR * seconds,
            memory=build_memory * MEGABYTE,
            output=max(output, BUILD_SPACE // 4) * MEGABYTE,
            space=BUILD_SPACE * MEGABYTE,
            processes=max(processes, BUILD_PROCESSES),
        )
        return cls(kind, runs, run, building, skeleton, keep)
