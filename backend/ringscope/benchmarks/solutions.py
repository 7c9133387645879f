"""Measure how long a student waits for `ringscope grade`, compared with the course's own script.

The solutions are the user's, because we may not ship the course's framework. Each one is copied,
and gets an empty cache. Both programs use several processes, so we measure wall-clock time.
"""

import shutil
import subprocess
from collections import defaultdict
from collections.abc import Sequence
from pathlib import Path
from typing import NamedTuple

from ringscope.benchmarks.measure import Bench
from ringscope.benchmarks.waits import WaitFailedError, timed_environment
from ringscope.peers.cpp.cache import CACHE_VARIABLE
from ringscope.support.parallel.start import python_command


class _Assignment(NamedTuple):
    """An assignment, the file to edit, the course's script, and its words before the points."""

    name: str
    source: str
    script: str
    total: str


#: A folder of MP2 also has the source of MP1, so MP2 comes first.
_ASSIGNMENTS = (
    _Assignment("mp2", "MP2Node.cpp", "KVStoreGrader.sh", "TOTAL GRADE"),
    _Assignment("mp1", "MP1Node.cpp", "Grader.sh", "Final grade"),
)


class _Turn(NamedTuple):
    """The seconds that the script takes after an edit, and that two gradings in a row take."""

    script: float
    edited: float
    unchanged: float


def solutions(bench: Bench) -> None:
    """Time the gradings of each folder in `bench.solutions`. Those of one assignment are pooled."""
    turns: dict[_Assignment, list[_Turn]] = defaultdict(list)
    for number, folder in enumerate(bench.solutions):
        try:
            assignment = _get_assignment(folder)
            copy = shutil.copytree(folder, bench.folder(f"solution-{number}") / assignment.name)
            turns[assignment] += _measure(bench, assignment, copy)
        except (WaitFailedError, OSError) as failure:
            bench.miss(str(folder), str(failure))
    for assignment in reversed(_ASSIGNMENTS):
        if turns[assignment]:
            _add_figures(bench, assignment, turns[assignment])
        else:
            advice = f"pass a folder with {assignment.source} and {assignment.script} as --solution"
            bench.miss(f"solution.{assignment.name}", f"no solution was timed; {advice}")


def _get_assignment(folder: Path) -> _Assignment:
    for assignment in _ASSIGNMENTS:
        if (folder / assignment.source).is_file():
            if not (folder / assignment.script).is_file():
                raise WaitFailedError(f"the folder lacks the course's script {assignment.script}")
            return assignment
    raise WaitFailedError("the folder has neither MP1Node.cpp nor MP2Node.cpp")


def _measure(bench: Bench, assignment: _Assignment, copy: Path) -> list[_Turn]:
    def grade() -> None:
        ran = _run([*python_command("ringscope.cli"), "grade", "."], copy)
        # Only a pass has all seeds, and no time for advice.
        if ran.returncode:
            reason = (ran.stdout.strip() or ran.stderr.strip() or "no reason").splitlines()[-1]
            raise WaitFailedError(f"the solution must pass, but ringscope grade says: {reason}")

    def run_script() -> None:
        if assignment.total not in _run(["bash", assignment.script], copy).stdout:
            raise WaitFailedError(f'{assignment.script} has not printed "{assignment.total}"')

    grade()  # This fills the cache with the framework, as a student's first grading does.
    turns = []
    for number in range(bench.scale.waits):
        with (copy / assignment.source).open("a", encoding="utf-8") as source:
            source.write(f"\nint ringscope_edit_{number};\n")
        turns.append(_Turn(bench.time(run_script), bench.time(grade), bench.time(grade)))
    return turns


def _run(command: Sequence[str], copy: Path) -> subprocess.CompletedProcess[str]:
    environment = timed_environment() | {CACHE_VARIABLE: str(copy.with_name("cache"))}
    return subprocess.run(
        command, cwd=copy, env=environment, stdin=subprocess.DEVNULL, capture_output=True,
        text=True, errors="replace",
    )  # fmt: skip


def _add_figures(bench: Bench, assignment: _Assignment, turns: Sequence[_Turn]) -> None:
    name = f"solution.{assignment.name}"
    after_edit = f"grade after an edit of {assignment.source}"
    bench.add(f"{name}.script", "s", [turn.script for turn in turns], assignment.script)
    bench.add(f"{name}.edited", "s", [turn.edited for turn in turns], after_edit)
    bench.add(f"{name}.unchanged", "s", [turn.unchanged for turn in turns], "grade once more")
    shares = [turn.edited / turn.script for turn in turns]
    bench.add(f"{name}.edited.share", "times", shares, f"{after_edit} / {assignment.script}")
    shares = [turn.unchanged / turn.edited for turn in turns]
    bench.add(f"{name}.unchanged.share", "times", shares, "grade once more / after the edit")
