"""Combine several runs of a student's program into one grade.

A check's verdict is "pass" or "fail" if all runs agree, and "lucky" if only some of them pass.
"""

from collections import Counter
from collections.abc import Callable, Iterator, Mapping, Sequence
from statistics import median, median_low
from typing import Literal

import msgspec

from ringscope.checking.course.official import Assignment
from ringscope.checking.course.report import Check, Section, wilson_interval
from ringscope.grading.advice.summary import with_crash
from ringscope.grading.submissions.file_use import FileUse
from ringscope.grading.submissions.programs.own_tests import HIDDEN
from ringscope.grading.submissions.programs.program import Build, ProgramRun
from ringscope.grading.submissions.programs.submission import Submission
from ringscope.support.phrasing import blank_unprintable, join_words
from ringscope.support.testcases import COURSE_SCENARIOS

PassVerdict = Literal["pass", "fail", "lucky"]
#: Which run determines the points. For an even number of runs, the median is the lower middle one.
CountedRun = Literal["median", "worst", "best"]
_COUNTED: Mapping[CountedRun, Callable[[Sequence[int]], int]] = {
    "median": median_low,
    "worst": min,
    "best": max,
}
#: The runs of one submission, by the name of the scenario.
type Runs = Mapping[str, Sequence[ProgramRun]]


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
    """How often one check passed over all runs of its scenario.

    Attributes:
        passed: The number of runs in which the check passed.
        runs: The total number of runs.
        low: The lower bound of the 95% Wilson confidence interval for the pass rate.
        high: The upper bound of that interval.
        verdict: "pass" or "fail" if all runs agree, and otherwise "lucky".
        lost_in: The number of the first run in which the check failed, from 1, or None.
        reason: Why the check failed in that run.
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
    """A summary of all runs of one submission in one scenario.

    Attributes:
        ended: How many runs ended in each way, such as "exit code 0" or "SIGSEGV".
        distinct_logs: The number of different logs. Different seeds may produce the same log.
        said: The last output lines of the run with the fewest points. This is empty if that run
            exited with code 0.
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
    """The raw results of building and running a submission for one assignment.

    Attributes:
        runs: The runs of each scenario. This is empty if the program was not built.
        crashes: For each scenario that crashed, a description of the line at which it crashed.
        unbuilt: If the build failed, the assignment's checks with zero points each.
        skipped: How many runs per scenario were skipped because they could not change the points.
        lacks_mp1: Whether this is a key-value store without finished membership code (MP1).
        max: If the build failed, the maximum points that the submission could have earned.
        doubt: A problem for staff to look into, such as an unreadable file, or "".
        is_unseeded: Whether the program takes no seed from Ringscope.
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
    is_unseeded: bool = False


class GradedPerson(msgspec.Struct, frozen=True):
    """A student who receives a grade. `id` is the student's id on the learning `platform`."""

    name: str
    id: str
    platform: str


class ProgramGrade(msgspec.Struct, frozen=True):
    """The grade of one submission for one assignment. It is one line in the JSON output.

    Attributes:
        reason: Why the program was not built, or "".
        error: The first error of a failed build.
        compiler: The output of a failed build, starting at that error.
        passed: Whether the program was run, and passed all checks in all runs.
        verdict: "pass", "fail", or "lucky" if a check passes in only some runs. For a Python node,
            a run with an error counts as failed.
        totals: The total points of each round of runs. A round runs every scenario once.
        counted: Which round determines the points: the "median", "worst" or "best" one.
        counted_run: The number of that round, from 1. `points` and `checks` are its results.
        platform: The learning platform that `student_id` belongs to.
        members: The people who receive the grade, if a group or a roster defines them.
        doubt: Why `points` cannot be used as a grade, such as an unreadable file, or "".
        live: A `ringscope serve` command that shows a scenario in which C++ code lost points, or
            "".
        built_with: The C++ compiler, such as `g++ 12.2.0`, or "" if none was used.
        lacks_mp1: Whether this is a key-value store whose membership code (MP1) is missing or
            blank.
        staff_mp1: Whether the store was graded with the staff's MP1 instead of the student's.
        is_superseded: Whether another submission of the same student counts instead.
        unread: A description of other submitted files that could not be graded, or "".
        is_excused: Whether the student is excused or has dropped out, so `points` do not count.
        files: Each submitted file, with its role or the reason why it was not used.
        attempt: A text that sorts a student's attempts by time, or "" if their order is unknown.
        task: The assignment of the platform's download that contains the submission, or "".
        is_node: Whether the program is a Python node.
        is_starter_code: Whether points were lost with a solution file that is still the template.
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
    files: tuple[FileUse, ...] = ()
    attempt: str = ""
    task: str = ""
    is_node: bool = False
    is_starter_code: bool = False


def summarize_submission(
    submission: Submission,
    found: ProgramResults,
    runs: int,
    count: CountedRun,
    protections: dict[str, str],
    doubt: str = "",
) -> ProgramGrade:
    """Compute the grade of a submission from the results of its build and its runs.

    Args:
        runs: The planned number of runs of each scenario.
        count: Which run determines the points.
        protections: A description of the sandbox's isolation, which is copied into the grade.
        doubt: A reason why lost points may not be the student's fault, or "".
    """
    built = found.build
    scenarios = tuple(summarize_runs(scenario, done) for scenario, done in found.runs.items())
    totals = list_totals(found.runs, runs - found.skipped)
    verdict = _verdict_of_checks(scenarios)
    # Ringscope runs nodes itself, and an error fails a node in any scenario, even if it costs no
    # points.
    if submission.is_node:
        verdict = worst_verdict([verdict, _verdict_of_errors(found.runs)])
    points = _COUNTED[count](totals)
    counted = totals.index(points)
    checks = (*found.unbuilt, *_checks_of_run(found, counted))
    notes = [*submission.notes, *found.notes, *_crash_notes(found), *_failure_notes(scenarios)]
    if len(set(totals)) > 1:
        notes.append(_describe_spread(totals, count, counted, checks))
        if found.is_unseeded:
            notes.append(
                "Ringscope cannot set this program's random seed, so another grading may give "
                "other points."
            )
    max_points = Section.of(checks).max or found.max
    if points < max_points:
        notes += built.slips
        doubt = doubt or found.doubt or submission.doubt
    else:
        doubt = ""  # Nothing can raise full marks.
    notes += built.warnings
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
        passed=verdict == "pass",
        max=max_points,
        total=Spread.of(totals),
        totals=totals,
        verdict=verdict,
        scenarios=scenarios,
        protections=protections,
        student=submission.student.name,
        student_id=submission.student.id,
        is_late=submission.student.is_late,
        attempt=submission.student.attempt,
        task=blank_unprintable(submission.student.task),
        error=built.error,
        counted=count,
        counted_run=counted + 1,
        points=points,
        checks=checks,
        notes=tuple(notes),
        platform=submission.student.platform,
        members=tuple(
            GradedPerson(*map(blank_unprintable, member)) for member in submission.student.members
        ),
        doubt=doubt,
        unread=submission.doubt,
        built_with=built.compiler,
        live=_live_command(submission, scenarios, found.lacks_mp1),
        lacks_mp1=found.lacks_mp1,
        staff_mp1=bool(submission.lent),
        is_node=submission.is_node,
    )


def _verdict_of_checks(scenarios: Sequence[ScenarioRates]) -> PassVerdict:
    if not scenarios:
        return "fail"
    return worst_verdict([check.verdict for rates in scenarios for check in rates.checks])


def _verdict_of_errors(results: Runs) -> PassVerdict:
    verdicts = []
    for done in results.values():
        crashes = sum(run.crashed for run in done)
        verdicts.append(_verdict_of_runs(crashes, len(done)))
    return worst_verdict(verdicts)


def _describe_spread(
    totals: Sequence[int], count: CountedRun, counted_index: int, checks: Sequence[Check]
) -> str:
    # The points of each run would reveal the results of hidden tests.
    if any(check.id.startswith(HIDDEN) for check in checks):
        return f"The runs earned different points. The grade is based on the {count} run."
    return (
        f"The runs earned {join_words(totals, 20)} points. The grade is based on the {count} run, "
        f"which is run {counted_index + 1}."
    )


def _live_command(
    submission: Submission, scenarios: Sequence[ScenarioRates], lacks_mp1: bool
) -> str:
    losing = [rates.name for rates in scenarios if rates.points.min < rates.max]
    shown = next((name for name in losing if name in COURSE_SCENARIOS), None)
    option = " --membership gossip" if lacks_mp1 or submission.lent else ""
    return f"ringscope serve . {shown}{option}" if shown and not submission.is_node else ""


def are_points_certain(results: Runs, done: int, planned: int, count: CountedRun) -> bool:
    """Return whether the remaining runs can be skipped because they cannot change the points.

    Args:
        done: The number of finished runs of each scenario. It must be at least 1.
        planned: The total number of runs planned for each scenario.
        count: Which run determines the points: the "median", "worst" or "best" one.
    """
    totals = list(list_totals(results, done))
    full_marks = sum(runs[0].section.max for runs in results.values())
    remaining = planned - done
    lowest = _COUNTED[count](totals + [0] * remaining)
    highest = _COUNTED[count](totals + [full_marks] * remaining)
    return lowest == highest


def list_totals(results: Runs, runs: int) -> tuple[int, ...]:
    """Return the total points of each of the first `runs` rounds."""
    totals = []
    for index in range(runs):
        sections = [done[index].section for done in results.values() if index < len(done)]
        totals.append(int(sum(section.total for section in sections)))
    return tuple(totals)


def _checks_of_run(found: ProgramResults, number: int) -> Iterator[Check]:
    for scenario, done in found.runs.items():
        # A scenario has fewer runs than the others only if some exceeded a limit.
        run = done[min(number, len(done) - 1)]
        for check in run.section.checks:
            site = found.crashes.get(scenario, "")
            yield with_crash(check, run.ended, site) if run.crashed else check


def _crash_notes(found: ProgramResults) -> Iterator[str]:
    """Yield a note for each distinct crash of the program, even if it cost no points.

    Crashes in tests that are hidden from students are left out.
    """
    scenarios: dict[str, list[str]] = {}
    for scenario, done in found.runs.items():
        crashed = [run for run in done if run.crashed]
        if crashed and not crashed[0].section.checks[0].id.startswith(HIDDEN):
            site = found.crashes.get(scenario) or " ".join(crashed[0].last_lines[-2:])
            times = f"{scenario} ({len(crashed)} of {len(done)} runs)"
            scenarios.setdefault(f"{crashed[0].ended}. {site}".strip(), []).append(times)
    for how, names in scenarios.items():
        yield f"The program crashed in {join_words(names)}: {how}"


def _failure_notes(scenarios: Sequence[ScenarioRates]) -> Iterator[str]:
    """Yield a note for each visible check that fails although it keeps its points.

    The list of defects to fix has only those that cost points.
    """
    for rates in scenarios:
        for check in rates.checks:
            has_all_points = check.points.min == check.max
            if check.lost_in and has_all_points and not check.id.startswith(HIDDEN):
                failed = check.runs - check.passed
                yield f"{check.title} ({failed} of {check.runs} runs): {check.reason}"


def _verdict_of_runs(failed: int, runs: int) -> PassVerdict:
    if not failed:
        return "pass"
    return "lucky" if failed < runs else "fail"


def worst_verdict(verdicts: Sequence[PassVerdict]) -> PassVerdict:
    """Return the worst of `verdicts`: "fail", then "lucky" (passed in some runs), then "pass"."""
    if "fail" in verdicts:
        return "fail"
    return "lucky" if "lucky" in verdicts else "pass"


def summarize_runs(scenario: str, runs: Sequence[ProgramRun]) -> ScenarioRates:
    """Summarize the runs of one scenario. There must be at least one run."""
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
    """Return how often a check passed, given its result in each run of the scenario."""
    first = checks[0]
    runs = len(checks)
    lost = [(run, check) for run, check in enumerate(checks, start=1) if not check.passed]
    passed = runs - len(lost)
    low, high = wilson_interval(passed, runs)
    verdict = _verdict_of_runs(len(lost), runs)
    lost_in = None
    reason = ""
    if lost:
        lost_in, failed = lost[0]
        reason = blank_unprintable(failed.reason)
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
        lost_in=lost_in,
        reason=reason,
    )
