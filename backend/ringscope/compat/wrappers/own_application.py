"""The modules `grader.own_application` and `nodes.cpp.own_program` of release 0.11.

They ran a C++ solution with its own `Application`. Today, `grader.confirming` does that.
"""

from collections.abc import Iterator, Sequence
from pathlib import Path
from posixpath import basename
from typing import NamedTuple

from ringscope.course.campaign import has_test
from ringscope.course.report import Report
from ringscope.course.verdict import worst_of
from ringscope.grader import comparison_of, standing_in
from ringscope.grader.confirming.official_runs import MIN_RUNS
from ringscope.nodes.cpp.folder import REPLACED, read_solution
from ringscope.nodes.loading.sources import NodeSources
from ringscope.simulation.run_name import RunName

RUNS = MIN_RUNS
OWN_UNITS = tuple(f"{stem}.cpp" for stem in REPLACED)
#: The processor time that release 0.11 allowed for one run.
MAX_SECONDS = 2


class OwnRun(NamedTuple):
    """The dbg.log of a run, and whether the program crashed."""

    log: bytes
    has_crashed: bool


def compare_with_own(runs: Sequence[RunName], reports: Sequence[Report]) -> Iterator[str]:
    """If a C++ solution has lost points, yield lines on its result with the course's driver."""
    if tests := [run.scenario for run in runs if run.scenario.code and has_test(run.scenario)]:
        yield from comparison_of(standing_in(tests, worst_of(reports)), runs, reports)


def read_program(path: Path) -> NodeSources | None:
    """Return the solution at `path` with the files in `OWN_UNITS`, or None if it lacks any."""
    sources = read_solution(path, set(), OWN_UNITS)
    return sources if set(map(basename, sources.modules)).issuperset(OWN_UNITS) else None
