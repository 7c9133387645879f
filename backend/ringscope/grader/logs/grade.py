"""Grades log sets by the official rubric, the strict one, or both, and summarizes a class."""

import os
from collections.abc import Iterable, Iterator, Mapping, Sequence
from functools import cache, partial
from statistics import mean, median
from typing import Literal, NamedTuple

import msgspec
from msgspec.structs import replace

from ringscope.course.editions import EDITION_OF_LOGS, EDITIONS, EditionName
from ringscope.course.official import Assignment, evaluate_rules
from ringscope.course.official_mp1 import MEMBERSHIP_TESTS
from ringscope.course.report import Check, LogEvidence, LostPoints, Section
from ringscope.grader.causes import defects
from ringscope.grader.causes.explain import explain_section
from ringscope.grader.causes.summary import ToMend, what_to_mend
from ringscope.grader.logs.course_log import CourseLog
from ringscope.grader.logs.evidence import LogSet
from ringscope.grader.logs.log_scenarios import ASSIGNMENT_OF
from ringscope.grader.logs.log_sets import open_log
from ringscope.grader.maximum import compute_maxima
from ringscope.grader.strict import grade_strict
from ringscope.intake import IntakeError, RestoredLog, UserFile
from ringscope.phrasing import capitalize, escape_undecoded
from ringscope.scenario import Scenario, load_scenario, shipped
from ringscope.system.signals import TimeLimitError, time_limit

Rubric = Literal["official", "strict", "both"]
RUBRICS: tuple[Rubric, ...] = ("official", "strict", "both")
KIND_TITLES: dict[Assignment, str] = {"mp1": "MP1 membership", "mp2": "MP2 key-value store"}

#: Limit for one log set, in seconds of processor time; those of the course take a tenth of one.
#: The official rules use keys as regular expressions, some of which would never end.
TIME_LIMIT = 60
#: A log with more lines about members and operations gets its points, but no explanation.
MAX_EXPLAINED = 250_000


class GradedLogSet(msgspec.Struct, frozen=True):
    """The grade of one log set.

    kind: the assignment, None if it is unknown.
    official, strict: None if this rubric was not requested, or if there is a problem.
    missing: scenarios without a log.
    notes: peculiarities of the logs, and what the grade assumes.
    problem: sentence that says why the set could not be graded, else None.
    maximum: the full marks of the whole assignment, by this edition and rubric; 0 if unknown.
    verdict: what decides about passing beside the checks, such as a correction by staff.
    counted: the log that was graded, for each scenario that had several.

    All texts can be encoded: bytes that are not UTF-8 appear as `\\x9d`.
    """

    path: str
    kind: Assignment | None
    official: Section | None = None
    strict: Section | None = None
    missing: Sequence[str] = ()
    notes: Sequence[str] = ()
    problem: str | None = None
    maximum: int = 0
    verdict: Check | None = None
    counted: Mapping[str, UserFile] = {}

    @property
    def section(self) -> Section:
        """The official checks, or the strict ones if only they were requested."""
        return self.official or self.strict or Section.of(())

    @property
    def sections(self) -> dict[Rubric, Section]:
        """The requested sections, by rubric."""
        both: dict[Rubric, Section | None] = {"official": self.official, "strict": self.strict}
        return {rubric: section for rubric, section in both.items() if section is not None}

    def official_of(self, test: str) -> Section:
        """Return the official checks of one of its logs."""
        name = MEMBERSHIP_TESTS.get(test, test)
        own = [check for check in self.section.checks if check.id.split(".")[0] == name]
        # A scenario that is not the course's is the only one in its set.
        return Section.of(own or self.section.checks)

    @property
    def checks(self) -> list[Check]:
        """The checks of all sections, each with a different id."""
        return [check for section in self.sections.values() for check in section.checks]

    @property
    def lost(self) -> list[Check]:
        """The checks that lost points."""
        return [check for check in self.checks if check.points < check.max]

    @property
    def to_mend(self) -> dict[Rubric, list[ToMend]]:
        """The distinct causes of lost points, by rubric."""
        return {rubric: what_to_mend(section.checks) for rubric, section in self.sections.items()}

    @property
    def full_marks(self) -> bool:
        """Whether the set was graded and lost no points."""
        return bool(self.sections) and not self.lost

    @property
    def deciding_checks(self) -> list[Check]:
        """The checks that decide about passing; a passed `verdict` overrules the failed ones."""
        if self.verdict is None:
            return self.checks
        return [*(c for c in self.checks if c.passed or not self.verdict.passed), self.verdict]

    @property
    def has_failed(self) -> bool:
        """Whether it could not be graded, or a deciding check has failed."""
        return bool(self.problem) or not all(check.passed for check in self.deciding_checks)


def grade_log_set(
    log_set: LogSet,
    rubric: Rubric = "official",
    seconds: float = TIME_LIMIT,
    edition: EditionName = EDITION_OF_LOGS,
) -> GradedLogSet:
    """Return the grade of a log set; raises nothing, errors become its `problem`.

    seconds: limit of processor time.  It works only in the main thread of a process.
    """
    try:
        if log_set.problem is not None:
            raise IntakeError(log_set.problem)
        with time_limit(seconds):
            return _grade(log_set, rubric, edition)
    except IntakeError as error:
        problem = str(error)
    except TimeLimitError:
        problem = f"grading its logs took longer than {seconds:g} seconds"
    except MemoryError:
        problem = "grading its logs takes more memory than there is"
    except Exception as error:
        if os.environ.get("RINGSCOPE_TRACEBACK"):
            raise
        problem = f"this is a bug in Ringscope ({type(error).__name__}: {error})"
    return GradedLogSet(
        escape_undecoded(log_set.path), log_set.kind, problem=escape_undecoded(problem)
    )


def grade_official(
    log: CourseLog, scenario: Scenario | None = None, edition: EditionName = EDITION_OF_LOGS
) -> Section:
    """Return the official checks of a log; `scenario`: None for the course's scenario of its test.

    The explanations of lost points have no causes yet; `explain_section` adds them.
    """
    results = evaluate_rules(scenario or _course_scenario(log.test), log.printed, edition)
    checks = [result.with_explanation for result in results]
    if log.test == "create" and not any(check.evidence for check in checks):
        # The course's rule gives its points to an empty log, but a pass needs evidence.
        reason = "The log has no create operations. The rule gives its points, but it is no pass."
        checks = [replace(c, passed=False, reason=reason) if c.passed else c for c in checks]
    return Section.of(checks)


def with_causes(section: Section, log: CourseLog) -> Section:
    """Return the section with printable texts, and with causes unless the log is too long."""
    if len(log.lines) > MAX_EXPLAINED:
        return Section.of([_printable(_without_explanation(check)) for check in section.checks])
    return Section.of([_printable(check) for check in explain_section(section, log).checks])


def without_points(
    checks: Iterable[Check], need: defects.Need, seen: str, causes: Sequence[str] = ()
) -> Section:
    """Return the checks for a run whose log does not count."""
    rule = f"Points need {need.words}."
    defect = need.defect or defects.Defect("", capitalize(seen))
    cause = defect.cause(" ".join([f"{capitalize(seen)}.", *causes]), kind=need.kind)
    why = LostPoints(rule, need.words, seen, causes=causes, specific=bool(causes), defects=[cause])
    reason = capitalize(f"{seen}, so there are no points.")
    return Section.of(
        [Check(c.id, c.title, 0, c.max, False, reason, explanation=why) for c in checks]
    )


@cache
def _course_scenario(test: str) -> Scenario:
    return load_scenario(shipped()[test])


def _grade(log_set: LogSet, rubric: Rubric, edition: EditionName) -> GradedLogSet:
    checks: dict[Rubric, list[Check]] = {"official": [], "strict": []}
    notes = [*log_set.notes]
    missing = [test for test, found in log_set.evidence.items() if found.state == "missing"]
    counted = {}
    needs_log = log_set.kind == "mp2" and EDITIONS[edition].punishes_crash
    for test, found in log_set.evidence.items():
        if len(found.logs) > 1:
            count_points = partial(_count_points, log_set, test, rubric, edition)
            best = max(found.logs, key=lambda log: count_points(log.file))
            counted[test], log_set = best.file, log_set.with_logs({test: best.file})
            notes.append(f"{test}: of {len(found.logs)} logs the best counts, {best.name}")
        log, excerpt = open_log(log_set, test)
        notes += (f"{test}: the log {note}" for note in excerpt.notes)
        if len(log.lines) > MAX_EXPLAINED:
            notes.append(
                f"{test}: {len(log.lines):,} lines about members and operations are too many to "
                "explain; a run of the course has about 1,000"
            )
        sections: dict[Rubric, Section] = {}
        if rubric != "strict":
            sections["official"] = grade_official(log, log_set.scenario, edition)
            notes += _notes_on_unrestored_file(log_set, test, sections["official"], edition)
        if rubric != "official":
            sections["strict"] = grade_strict(log)
        for name, section in sections.items():
            if test in missing and needs_log:
                section = without_points(section.checks, defects.A_LOG, "there is no log")
            checks[name] += with_causes(section, log).checks
    notes += (f"{test}: no log, which counts as an empty one" for test in missing if not needs_log)
    graded = GradedLogSet(
        escape_undecoded(log_set.path),
        log_set.kind,
        None if rubric == "strict" else Section.of(checks["official"]),
        None if rubric == "official" else Section.of(checks["strict"]),
        tuple(missing),
        tuple(map(escape_undecoded, notes)),
        counted=counted,
    )
    if log_set.kind is None or (log_set.scenario and log_set.scenario.name not in ASSIGNMENT_OF):
        return replace(graded, maximum=graded.section.max)  # the user's scenario is the only test
    maxima = compute_maxima(edition, is_strict=rubric == "strict")
    return replace(graded, maximum=maxima[log_set.kind])


def _count_points(
    log_set: LogSet, test: str, rubric: Rubric, edition: EditionName, file: UserFile
) -> float:
    log, _ = open_log(log_set.with_logs({test: file}), test)
    is_strict = rubric == "strict"
    return (
        grade_strict(log) if is_strict else grade_official(log, log_set.scenario, edition)
    ).total


def _notes_on_unrestored_file(
    log_set: LogSet, test: str, section: Section, edition: EditionName
) -> Iterator[str]:
    """Yield a note if the file as it was handed in has other points than its restored log."""
    restored = log_set.logs.get(test)
    if isinstance(restored, RestoredLog):
        given = _count_points(log_set, test, "official", edition, restored.given)
        if given != section.total:
            yield (
                f"{test}: the log within the file has {section.total} of {section.max} points; the "
                f"course's script would give {given} for the unchanged file"
            )


def _without_explanation(check: Check) -> Check:
    return replace(check, explanation=None)


def _printable(check: Check) -> Check:
    """Return the check with texts that can be encoded."""
    evidence = [
        LogEvidence(line.line, line.tick, escape_undecoded(line.text)) for line in check.evidence
    ]
    lost = check.explanation
    if lost is not None:
        lost = replace(
            lost,
            rule=escape_undecoded(lost.rule),
            expected=escape_undecoded(lost.expected),
            seen=escape_undecoded(lost.seen),
            keys=tuple(map(escape_undecoded, lost.keys)),
            causes=tuple(map(escape_undecoded, lost.causes)),
        )
    reason = escape_undecoded(check.reason)
    return replace(check, reason=reason, evidence=tuple(evidence), explanation=lost)


# --- a class --------------------------------------------------------------------------------------

#: Number of parts into which the range of points is divided; full marks have another one.
BINS = 9


class LostCheckCount(NamedTuple):
    """A check in which `sets` of `of` log sets lost points."""

    check: str
    title: str
    sets: int
    of: int


class Bin(NamedTuple):
    """The number of log sets that have from `low` to `high` points."""

    low: int
    high: int
    sets: int


class ClassSummary(NamedTuple):
    """The points of a class in one rubric for one assignment.

    totals: by log set.
    lost: the checks that cost most log sets points come first.
    """

    kind: Assignment
    rubric: Rubric
    max: int
    totals: Sequence[float]
    lost: Sequence[LostCheckCount]

    @property
    def title(self) -> str:
        """Assignment and rubric, for headings."""
        return f"{KIND_TITLES[self.kind]}, {self.rubric} rubric"

    @property
    def statistics(self) -> str:
        """Mean, median and extremes in a sentence."""
        return self.statistics_of("log sets")

    def statistics_of(self, things: str) -> str:
        """Return that sentence, with a word for what was graded."""
        full = sum(total >= self.max for total in self.totals)
        return (
            f"{len(self.totals)} {things}, {full} with full marks; mean {mean(self.totals):.1f} of "
            f"{self.max}, median {median(self.totals):g}, from {min(self.totals)} to "
            f"{max(self.totals)}"
        )

    @property
    def figures(self) -> str:
        """The name of `statistics` in release 0.8."""
        return self.statistics

    @property
    def bins(self) -> list[Bin]:
        """The distribution of points, from none to full marks."""
        edges = [round(self.max * part / BINS) for part in range(BINS + 1)]
        ranges = [*zip(edges, (edge - 1 for edge in edges[1:]), strict=False)]
        return [
            Bin(low, high, sum(low <= total < high + 1 for total in self.totals))
            for low, high in [*ranges, (self.max, int(max([self.max, *self.totals])))]
        ]


def summarize_class(grades: Iterable[GradedLogSet]) -> list[ClassSummary]:
    """Return a summary for each assignment and rubric in `grades`."""
    groups: dict[tuple[Assignment, Rubric, int], list[GradedLogSet]] = {}
    for grade in grades:
        for rubric, section in grade.sections.items():
            if grade.kind is not None:
                groups.setdefault((grade.kind, rubric, section.max), []).append(grade)
    return [
        _summary(*key, group) for key, group in sorted(groups.items(), key=lambda item: item[0])
    ]


def _summary(
    kind: Assignment, rubric: Rubric, max_points: int, grades: Sequence[GradedLogSet]
) -> ClassSummary:
    totals = []
    failures: dict[str, int] = {}
    titles: dict[str, str] = {}
    for grade in grades:
        section = grade.sections[rubric]
        totals.append(section.total)
        for check in section.checks:
            titles[check.id] = check.title
            failures[check.id] = failures.get(check.id, 0) + (check.points < check.max)
    lost = [
        LostCheckCount(check, titles[check], times, len(grades))
        for check, times in failures.items()
        if times
    ]
    return ClassSummary(kind, rubric, max_points, totals, sorted(lost, key=lambda one: -one.sets))
