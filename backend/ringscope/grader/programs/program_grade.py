"""The grade of a submission's program, summed up over several runs: pass, fail, or lucky."""

from collections import Counter
from collections.abc import Callable, Iterator, Mapping, Sequence
from statistics import median, median_low
from typing import Literal

import msgspec

from ringscope.course.official import Assignment
from ringscope.course.report import Check, Section, wilson_interval
from ringscope.grader.causes.summary import with_crash
from ringscope.grader.programs.own_tests import HIDDEN
from ringscope.grader.programs.program import Build, ProgramRun
from ringscope.grader.programs.submissions import Submission
from ringscope.phrasing import blank_unprintable, join_words
from ringscope.testcases import COURSE_SCENARIOS

PassVerdict = Literal["pass", "fail", "lucky"]
#: Which run counts.  Of an even number, the median is the lower of the two in the middle.
CountedRun = Literal["median", "worst", "best"]
_COUNTED: Mapping[CountedRun, Callable[[Sequence[int]], int]] = {
    "median": median_low,
    "worst": min,
    "best": max,
}
#: By scenario.
Runs = Mapping[str, Sequence[ProgramRun]]


class Spread(msgspec.Struct, frozen=True):
    """Median, minimum and maximum of a sample."""

    median: float
    min: float
    max: float

    @classmethod
    def of(cls, sample: Sequence[float]) -> "Spread":
        """Return the spread of a sample, which must not be empty."""
        return cls(median(sample), min(sample), max(sample))


class CheckRate(msgspec.Struct, frozen=True):
    """How often a check got full points.

    passed, runs: number of runs with full points, and of all.
    low, high: 95 % interval for their rate (Wilson).
    verdict: "pass" or "fail" if all runs agree, else "lucky".
    lost_in: first run that lost points, from 1; None: none did.  `reason`: why it did.
    """

    id: str
    title: str
    max: int
    passed: int
    runs: int
    low: float
    high: float
    verdict: PassVerdict
    points: Spread
    lost_in: int | None
    reason: str


class ScenarioRates(msgspec.Struct, frozen=True):
    """All runs of one scenario.

    ended: number of runs by how they ended.
    distinct_logs: number of different logs; programs with different seeds may write the same one.
    said: last output lines of the run with the fewest points, unless it ended with exit code 0.
    """

    name: str
    runs: int
    ended: dict[str, int]
    points: Spread
    max: int
    distinct_logs: int
    seconds: Spread
    checks: tuple[CheckRate, ...]
    said: tuple[str, ...]


class ProgramResults(msgspec.Struct, frozen=True):
    """All that building and running a submission showed for one assignment.

    runs: by scenario, empty if the program was not built.
    crashes: by scenario, a sentence about the line at which it crashes.
    unbuilt: its checks if it was not built.
    skipped: runs of each scenario that were left out, since the points were certain.
    lacks_mp1: it is a store, and its MP1 is missing or the blank template.
    max: the full marks, if no test applies to it.
    doubt: why its files could not be read; else "".
    """

    kind: Assignment | None
    build: Build
    runs: Runs = {}
    crashes: Mapping[str, str] = {}
    unbuilt: Sequence[Check] = ()
    notes: Sequence[str] = ()
    skipped: int = 0
    lacks_mp1: bool = False
    max: int = 0
    doubt: str = ""


class GradedPerson(msgspec.Struct, frozen=True):
    """Somebody who gets a grade; `id` is that of `platform`."""

    name: str
    id: str
    platform: str


class ProgramGrade(msgspec.Struct, frozen=True):
    """The grade of a submission's program; one line in the JSON output.

    reason, error, compiler: why it was not built, the first error, and the lines from there on.
    passed: whether all checks passed in all runs.  verdict: also fails by an error of a node.
    totals: official points of the first runs of all scenarios together, of the second ones, ….
    counted, counted_run, points, checks: which run counts, its number from 1, and its results.
    platform: whose id `student_id` is.  members: who gets the grade, if a group or roster says so.
    doubt: why `points` are no grade, such as a file that cannot be read; else "".
    live: if C++ has lost points, the command that shows such a scenario, in its folder.
    built_with: the compiler of C++, as in `g++ 12.2.0`; "" if none was used.
    lacks_mp1: it is a store that ran without an MP1, or on the blank template.
    staff_mp1: it is a store, and the points are those that it earned on the staff's MP1.
    is_superseded: another submission of the student counts instead.
    unread: what else the student has handed in, and could not be graded; else "".
    is_excused: the student is excused or has dropped, so `points` are no grade.
    """

    path: str
    name: str
    kind: Assignment | None
    built: bool
    reason: str
    compiler: tuple[str, ...]
    build_seconds: float
    passed: bool
    max: int
    total: Spread
    totals: tuple[int, ...]
    verdict: PassVerdict
    scenarios: tuple[ScenarioRates, ...]
    protections: dict[str, str]
    student: str
    student_id: str
    is_late: bool
    error: str
    counted: CountedRun
    counted_run: int
    points: int | float
    checks: tuple[Check, ...]
    notes: tuple[str, ...]
    platform: str = ""
    members: tuple[GradedPerson, ...] = ()
    doubt: str = ""
    live: str = ""
    built_with: str = ""
    lacks_mp1: bool = False
    staff_mp1: bool = False
    is_superseded: bool = False
    unread: str = ""
    is_excused: bool = False


def summarize_submission(
    submission: Submission,
    found: ProgramResults,
    runs: int,
    count: CountedRun,
    protections: dict[str, str],
    doubt: str = "",
) -> ProgramGrade:
    """Return the grade of a submission.  `runs`: planned number for each scenario."""
    built, results = found.build, found.runs
    scenarios = tuple(summarize_runs(scenario, done) for scenario, done in results.items())
    totals = _totals(results, runs - found.skipped)
    verdict = overall([check.verdict for one in scenarios for check in one.checks])
    if not scenarios:
        verdict = "fail"
    has_points = verdict == "pass"
    if submission.is_node:  # Ringscope has played these runs, and an error fails one anywhere
        errors = ([run.crashed for run in done] for done in results.values())
        verdict = overall([verdict, *(_of_runs(sum(one), len(one)) for one in errors)])
    points = _COUNTED[count](totals)
    counted = totals.index(points)
    checks = (*found.unbuilt, *_checks_of_run(found, counted))
    luck = f"The runs had {join_words(totals, 20)} points; the {count} counts, run {counted + 1}."
    notes = [*submission.notes, *found.notes, *_crash_notes(found)]
    if len({*totals}) > 1:
        has_hidden = any(check.id.startswith(HIDDEN) for check in checks)
        notes.append(f"The runs differ; the {count} counts." if has_hidden else luck)
    most = Section.of(checks).max or found.max
    if points > most:
        notes.append(f"The scripts of this edition give {points} points; {most} count.")
        points = most
    notes += (*built.slips, *built.warnings) if points < most else built.warnings
    if built.compiler:
        notes.append(f"The compiler was {built.compiler}.")
    return ProgramGrade(
        path=blank_unprintable(str(submission.folder)),
        name=submission.name,
        kind=found.kind,
        built=built.built,
        reason=built.reason,
        compiler=built.last_lines,
        build_seconds=built.seconds,
        passed=has_points,
        max=most,
        total=Spread.of(totals),
        totals=totals,
        verdict=verdict,
        scenarios=scenarios,
        protections=protections,
        student=submission.student.name,
        student_id=submission.student.id,
        is_late=submission.student.is_late,
        error=built.error,
        counted=count,
        counted_run=counted + 1,
        points=points,
        checks=checks,
        notes=tuple(notes),
        platform=submission.student.platform,
        members=tuple(
            GradedPerson(*map(blank_unprintable, one)) for one in submission.student.members
        ),
        doubt=(doubt or found.doubt or submission.doubt) if points < most else "",
        unread=submission.doubt,
        built_with=built.compiler,
        live=_live_command(submission, scenarios, found.lacks_mp1),
        lacks_mp1=found.lacks_mp1,
        staff_mp1=bool(submission.lent),
    )


def _live_command(
    submission: Submission, scenarios: Sequence[ScenarioRates], lacks_mp1: bool
) -> str:
    losing = [one.name for one in scenarios if one.points.min < one.max]
    shown = next((name for name in losing if name in COURSE_SCENARIOS), None)
    lists = " --membership gossip" if lacks_mp1 or submission.lent else ""
    return f"ringscope serve . {shown}{lists}" if shown and not submission.is_node else ""


def are_points_certain(results: Runs, done: int, planned: int, count: CountedRun) -> bool:
    """Return whether the runs after the first `done`, at least one, cannot change the points."""
    totals, full = _totals(results, done), sum(runs[0].section.max for runs in results.values())
    lowest, highest = (_COUNTED[count]([*totals, *[rest] * (planned - done)]) for rest in (0, full))
    return lowest == highest


def _totals(results: Runs, runs: int) -> tuple[int, ...]:
    return tuple(
        int(sum(done[run].section.total for done in results.values() if run < len(done)))
        for run in range(runs)
    )


def _checks_of_run(found: ProgramResults, number: int) -> Iterator[Check]:
    for scenario, done in found.runs.items():
        run = done[min(number, len(done) - 1)]  # runs are skipped only after a stopped one
        for check in run.section.checks:
            site = found.crashes.get(scenario, "")
            yield with_crash(check, run.ended, site) if run.crashed else check


def _crash_notes(found: ProgramResults) -> Iterator[str]:
    """Tell of crashes, also of those that cost no points, but not of those in hidden tests."""
    scenarios: dict[str, list[str]] = {}
    for scenario, done in found.runs.items():
        crashed = [run for run in done if run.crashed]
        if crashed and not crashed[0].section.checks[0].id.startswith(HIDDEN):
            site = found.crashes.get(scenario) or " ".join(crashed[0].last_lines[-2:])
            times = f"{scenario} ({len(crashed)} of {len(done)} runs)"
            scenarios.setdefault(f"{crashed[0].ended}. {site}".strip(), []).append(times)
    for how, names in scenarios.items():
        yield f"The program crashed in {join_words(names)}: {how}"


def _of_runs(failed: int, runs: int) -> PassVerdict:
    return "pass" if not failed else "lucky" if failed < runs else "fail"


def overall(verdicts: Sequence[PassVerdict]) -> PassVerdict:
    """Return the verdict on several checks: "fail" goes before "lucky", and that before "pass"."""
    if "fail" in verdicts:
        return "fail"
    return "lucky" if "lucky" in verdicts else "pass"


def summarize_runs(scenario: str, runs: Sequence[ProgramRun]) -> ScenarioRates:
    """Return the rates of one scenario, which has at least one run."""
    worst = min(runs, key=lambda run: run.section.total)
    columns = zip(*(run.section.checks for run in runs), strict=True)
    return ScenarioRates(
        name=scenario,
        runs=len(runs),
        ended=dict(Counter(run.ended for run in runs).most_common()),
        points=Spread.of([run.section.total for run in runs]),
        max=runs[0].section.max,
        distinct_logs=len({run.digest for run in runs if run.digest}),
        seconds=Spread.of([round(run.seconds, 3) for run in runs]),
        checks=tuple(check_rate(column) for column in columns),
        said=() if worst.ended_well else worst.last_lines,
    )


def check_rate(checks: Sequence[Check]) -> CheckRate:
    """Return the rate of one check; `checks`: its results in all runs of the scenario."""
    first, runs = checks[0], len(checks)
    lost = [(run, check) for run, check in enumerate(checks, start=1) if not check.passed]
    passed = runs - len(lost)
    low, high = wilson_interval(passed, runs)
    verdict = _of_runs(len(lost), runs)
    return CheckRate(
        id=first.id,
        title=first.title,
        max=first.max,
        passed=passed,
        runs=runs,
        low=low,
        high=high,
        verdict=verdict,
        points=Spread.of([check.points for check in checks]),
        lost_in=lost[0][0] if lost else None,
        reason=blank_unprintable(lost[0][1].reason) if lost else "",
    )
