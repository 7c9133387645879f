"""Grade log sets with the official rubric, the strict rubric or both, and summarize a class."""

import os
from collections.abc import Iterable, Mapping, Sequence
from hashlib import sha256
from statistics import mean, median
from typing import Literal, NamedTuple

import msgspec
from msgspec.structs import replace

from ringscope.checking.course.editions import EDITION_OF_LOGS, EDITIONS, EditionName
from ringscope.checking.course.official import Assignment
from ringscope.checking.course.official_mp1 import MEMBERSHIP_TESTS
from ringscope.checking.course.report import Check, LogEvidence, LostPoints, Section
from ringscope.grading.advice import defects
from ringscope.grading.advice.explain import explain_section
from ringscope.grading.advice.summary import ToMend, list_defects_to_fix, with_unknown_cause
from ringscope.grading.dbg_log.course_log import CourseLog
from ringscope.grading.dbg_log.log_runs import RestoredLog
from ringscope.grading.dbg_log.strict import grade_strict
from ringscope.grading.submissions.file_use import FileUse
from ringscope.grading.submissions.logs.evidence import LogSet
from ringscope.grading.submissions.logs.log_scenarios import (
    ASSIGNMENT_OF,
    FoundLog,
    guess_from_records,
)
from ringscope.grading.submissions.logs.log_sets import open_log
from ringscope.grading.submissions.logs.official_grade import MAX_EXPLAINED, grade_official
from ringscope.grading.submissions.maximum import compute_maxima
from ringscope.grading.submissions.work_digest import compute_digest
from ringscope.support.intake.files import IntakeError, UserFile
from ringscope.support.phrasing import capitalize, escape_undecoded, join_words
from ringscope.support.system.signals import TimeLimitError, time_limit

Rubric = Literal["official", "strict", "both"]
RUBRICS: tuple[Rubric, ...] = ("official", "strict", "both")
KIND_TITLES: dict[Assignment, str] = {"mp1": "MP1 membership", "mp2": "MP2 key-value store"}

#: The CPU time limit for grading one log set, in seconds. A typical set takes 0.1 seconds. The
#: official rules use keys as regular expressions, and some of those would run forever.
TIME_LIMIT = 60


class GradedLogSet(msgspec.Struct, frozen=True):
    """The grade of one student's logs for one assignment.

    Attributes:
        kind: The assignment, or None if it is unknown.
        official: The course's checks, or None if they were not requested or there is a `problem`.
        strict: Ringscope's stricter checks, or None in the same cases.
        missing: The scenarios without a log.
        notes: Sentences about anything unusual in the logs, and about what the grade assumes.
        problem: The reason why the set could not be graded, or None.
        maximum: The maximum points of the whole assignment, or 0 if that is unknown.
        verdict: A pass or fail that overrules the checks, for example after staff changed points.
        counted: The log that was graded, for each scenario that had several.
        files: Each submitted file, with its role or the reason why it was not used.
        owner: The student's name for a folder of results. It is "" if no class is graded.
        digests: In a class, a hash of each graded log that is not empty.
        work: Identifies the submitted work by its content, or "" if that is not known.

    Bytes that are not valid UTF-8 are escaped in the notes and in quoted log lines.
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
    files: Sequence[FileUse] = ()
    owner: str = ""
    digests: Sequence[str] = ()
    work: str = ""

    @property
    def section(self) -> Section:
        """The results under the course's rules, or else those under Ringscope's stricter rules."""
        return self.official or self.strict or Section.of(())

    @property
    def points(self) -> int | float:
        """The total of `section`, but at most full marks. An older stored grade can have more."""
        return min(self.section.total, self.section.max)

    @property
    def sections(self) -> dict[Rubric, Section]:
        """The checks of each rubric that was graded."""
        both: dict[Rubric, Section | None] = {"official": self.official, "strict": self.strict}
        return {rubric: section for rubric, section in both.items() if section is not None}

    def official_of(self, test: str) -> Section:
        """Return the official checks of the scenario named `test`, such as "read".

        If there are none, as for a custom scenario, all of `section` is returned.
        """
        name = MEMBERSHIP_TESTS.get(test, test)
        checks = [check for check in self.section.checks if check.id.split(".")[0] == name]
        # A custom scenario is the only one in its set, so all checks belong to it.
        return Section.of(checks or self.section.checks)

    @property
    def checks(self) -> list[Check]:
        """The checks of all graded rubrics in one list. Their ids are unique."""
        return [check for section in self.sections.values() for check in section.checks]

    @property
    def lost(self) -> list[Check]:
        """The checks that lost points."""
        return [check for check in self.checks if check.points < check.max]

    @property
    def defects_to_fix(self) -> dict[Rubric, list[ToMend]]:
        """The distinct defects that cost points and should be fixed, for each rubric."""
        return {
            rubric: list_defects_to_fix(section.checks) for rubric, section in self.sections.items()
        }

    @property
    def full_marks(self) -> bool:
        """Whether the set was graded and lost no points."""
        return bool(self.sections) and not self.lost

    @property
    def deciding_checks(self) -> list[Check]:
        """The checks that determine whether the student passes.

        These are `checks`, plus `verdict` if it is set. A passing `verdict` hides failed checks.
        """
        if self.verdict is None:
            return self.checks
        return [*(c for c in self.checks if c.passed or not self.verdict.passed), self.verdict]

    @property
    def has_failed(self) -> bool:
        """Whether the set could not be graded, or one of its `deciding_checks` failed."""
        return bool(self.problem) or not all(check.passed for check in self.deciding_checks)


def grade_log_set(
    log_set: LogSet,
    rubric: Rubric = "official",
    seconds: float = TIME_LIMIT,
    edition: EditionName = EDITION_OF_LOGS,
) -> GradedLogSet:
    """Grade a log set. An error is reported in the `problem` of the result.

    `seconds` limits the CPU time, but only in the main thread and not in the browser. Set the
    environment variable RINGSCOPE_TRACEBACK to have unexpected errors raised instead.
    """
    try:
        if log_set.problem is not None:
            raise IntakeError(log_set.problem)
        with time_limit(seconds):
            return _SetGrader(log_set, rubric, edition).grade()
    except IntakeError as error:
        problem = str(error)
    except TimeLimitError:
        problem = f"grading the logs took longer than {seconds:g} seconds"
    except MemoryError:
        problem = "there is not enough memory to grade the logs"
    except Exception as error:
        if os.environ.get("RINGSCOPE_TRACEBACK"):
            raise
        problem = f"this is a bug in Ringscope ({type(error).__name__}: {error})"
    return GradedLogSet(
        escape_undecoded(log_set.path),
        log_set.kind,
        problem=escape_undecoded(problem),
        files=_list_files(log_set, {}),
        owner=log_set.owner,
        work=_identify_work(log_set, ()),
    )


def _identify_work(log_set: LogSet, digests: Sequence[str]) -> str:
    """Return a digest of the graded logs or, if there are none, of what is known of the upload."""
    paths = (file.path for file in log_set.files)
    return compute_digest(digests or [log_set.student.attempt, *paths])


def with_causes(section: Section, log: CourseLog) -> Section:
    """Return the graded checks in `section`, with the likely cause added to each loss of points.

    If `log` is too long to analyse, the explanations name no causes. Invalid UTF-8 is escaped.
    """
    if len(log.lines) > MAX_EXPLAINED:
        return Section.of([_printable(with_unknown_cause(c, c.title)) for c in section.checks])
    return Section.of([_printable(check) for check in explain_section(section, log).checks])


def without_points(
    checks: Iterable[Check], need: defects.Need, seen: str, causes: Sequence[str] = ()
) -> Section:
    """Return `checks` with zero points each, for a run that cannot be graded from its log.

    Args:
        need: The requirement that the run did not meet, such as having a log.
        seen: What happened instead, such as "there is no log".
        causes: Further sentences for the explanation.
    """
    rule = f"To earn points, you need {need.words}."
    defect = need.defect or defects.Defect("", capitalize(seen))
    cause = defect.cause(" ".join([f"{capitalize(seen)}.", *causes]), kind=need.kind)
    why = LostPoints(rule, need.words, seen, causes=causes, specific=bool(causes), defects=[cause])
    reason = capitalize(f"{seen}, so this check earns no points.")
    return Section.of(
        [Check(c.id, c.title, 0, c.max, False, reason, explanation=why) for c in checks]
    )


class _SetGrader:
    """Grades the scenarios of one log set in turn, and collects their checks and notes."""

    def __init__(self, log_set: LogSet, rubric: Rubric, edition: EditionName) -> None:
        self._log_set = log_set
        self._rubric = rubric
        self._edition = edition
        self._is_in_class = bool(log_set.owner)
        # Some editions give no points for a missing log, although an empty one would earn some.
        self._needs_log = log_set.kind == "mp2" and EDITIONS[edition].punishes_crash
        self._missing = [test for test, logs in log_set.evidence.items() if logs.state == "missing"]
        self._checks: dict[Rubric, list[Check]] = {"official": [], "strict": []}
        self._notes = list(log_set.notes)
        self._digests: list[str] = []
        # By scenario: the graded log, its file if there was a choice, and the points.
        self._used: dict[str, FoundLog] = {}
        self._counted: dict[str, UserFile] = {}
        self._earned: dict[str, float] = {}
        # The logs that have lost points, each with another scenario that its content suggests.
        self._suspects: list[tuple[FoundLog, str]] = []

    def grade(self) -> GradedLogSet:
        """Return the grade, or raise `IntakeError` if it is in doubt."""
        log_set = self._log_set
        for test in log_set.evidence:
            self._grade_scenario(test)
        self._refuse_misnamed_logs()
        if not self._needs_log:
            for test in self._missing:
                self._notes.append(f"{test}: there is no log, so it is graded like an empty log")
        graded = GradedLogSet(
            escape_undecoded(log_set.path),
            log_set.kind,
            official=None if self._rubric == "strict" else Section.of(self._checks["official"]),
            strict=None if self._rubric == "official" else Section.of(self._checks["strict"]),
            missing=tuple(self._missing),
            notes=tuple(map(escape_undecoded, self._notes)),
            counted=self._counted,
            files=_list_files(log_set, self._used),
            owner=log_set.owner,
            digests=tuple(self._digests),
            work=_identify_work(log_set, self._digests),
        )
        return replace(graded, maximum=self._compute_maximum(graded))

    def _grade_scenario(self, test: str) -> None:
        if self._log_set.evidence[test].logs:
            self._use_best_log(test)
        chosen = self._log_set.with_logs(self._counted)
        log = self._read_log(chosen, test)

        sections: dict[Rubric, Section] = {}
        if self._rubric != "strict":
            official = grade_official(log, self._log_set.scenario, self._edition)
            if isinstance(file := chosen.logs.get(test), RestoredLog):
                self._note_effect_of_repair(test, file, official)
            sections["official"] = official
        if self._rubric != "official":
            sections["strict"] = grade_strict(log)

        deciding = sections["strict" if self._rubric == "strict" else "official"]
        self._earned[test] = deciding.total
        if self._is_in_class and test in self._used and deciding.total < deciding.max:
            self._note_other_scenarios(test, log)
        for rubric, section in sections.items():
            if self._needs_log and test in self._missing:
                section = without_points(section.checks, defects.A_LOG, "there is no log")
            self._checks[rubric] += with_causes(section, log).checks

    def _use_best_log(self, test: str) -> None:
        best = self._choose_log(test)
        self._used[test] = best
        count = len(self._log_set.evidence[test].logs)
        if count > 1:
            self._counted[test] = best.file
            self._notes.append(
                f"{test}: there are {count} logs, and the best one counts ({best.name})"
            )

    def _choose_log(self, test: str) -> FoundLog:
        """Return the best log of a scenario. In a class, raise `IntakeError` if points differ."""
        candidates, outranked = self._log_set.evidence[test]
        logs = list(candidates)
        if self._is_in_class:
            logs += outranked
        if len(logs) == 1:
            return logs[0]
        points = [self._count_points(test, log.file, self._rubric) for log in logs]
        if self._is_in_class and min(points[: len(candidates)]) < max(points):
            rivals = sorted(f"{log.name} earns {n:g}" for log, n in zip(logs, points, strict=True))
            raise IntakeError(
                f"{test}: there are logs with different points ({join_words(rivals, 5)}); remove "
                "the logs that should not count"
            )
        return logs[points.index(max(points))]

    def _read_log(self, chosen: LogSet, test: str) -> CourseLog:
        """Return the log of `test`, and record its digest and any notes on its file."""
        log, excerpt = open_log(chosen, test)
        if self._is_in_class and len(log.lines) > 1:
            text = "\n".join([str(excerpt.total), *(line.text for line in log.lines)])
            self._digests.append(sha256(text.encode(errors="replace")).hexdigest())
        for note in excerpt.notes:
            self._notes.append(f"{test}: the log {note}")
        if len(log.lines) > MAX_EXPLAINED:
            self._notes.append(
                f"{test}: the log has {len(log.lines):,} lines about members and operations, so "
                "it is too long for Ringscope to explain; a normal run has about 1,000 such lines"
            )
        return log

    def _note_other_scenarios(self, test: str, log: CourseLog) -> None:
        likely_tests = guess_from_records(log.records).tests
        if test not in likely_tests:
            for other in likely_tests:
                self._suspects.append((self._used[test], other))

    def _refuse_misnamed_logs(self) -> None:
        """Raise `IntakeError` if a log would earn more in another scenario than that one's log."""
        for suspect, test in self._suspects:
            earned = self._earned.get(test)
            if earned is not None and self._count_points(test, suspect.file, self._rubric) > earned:
                raise IntakeError(
                    f"{suspect.name} looks like a log of {test}, and would earn more there; name "
                    "each log after its scenario"
                )

    def _count_points(self, test: str, file: UserFile, rubric: Rubric) -> float:
        """Return the points that the log in `file` would earn in the scenario `test`."""
        log, _ = open_log(self._log_set.with_logs({test: file}), test)
        if rubric == "strict":
            return grade_strict(log).total
        return grade_official(log, self._log_set.scenario, self._edition).total

    def _note_effect_of_repair(self, test: str, restored: RestoredLog, section: Section) -> None:
        """Add a note if repairing the student's log file changed its points.

        Ringscope grades the log that it recovers from a damaged file, but the course's script would
        grade the file as it is. `section` has the checks of the recovered log.
        """
        given = self._count_points(test, restored.given, "official")
        if given != section.total:
            self._notes.append(
                f"{test}: the log that Ringscope recovered from the file earns {section.total} of "
                f"{section.max} points; the course's script would give {given} for the unchanged "
                "file"
            )

    def _compute_maximum(self, graded: GradedLogSet) -> int:
        scenario = self._log_set.scenario
        if graded.kind is None or (scenario and scenario.name not in ASSIGNMENT_OF):
            return graded.section.max  # The user's scenario is the only test.
        return compute_maxima(self._edition, is_strict=self._rubric == "strict")[graded.kind]


def _list_files(log_set: LogSet, used: Mapping[str, FoundLog]) -> tuple[FileUse, ...]:
    """Return the use of each file. `used` has the graded logs, and is empty if grading failed."""
    candidates = {log.submitted_as for found in log_set.evidence.values() for log in found.logs}
    files = []
    for file in log_set.files:
        if tests := [test for test, log in used.items() if log.submitted_as == file.path]:
            file = FileUse(file.path, True, f"the log of {join_words(tests)}")
        elif file.path in candidates:
            why = "another log earns at least as many points" if used else "the grade is in doubt"
            file = FileUse(file.path, False, why, is_own_work=not used)
        files.append(
            replace(file, path=escape_undecoded(file.path), reason=escape_undecoded(file.reason))
        )
    return tuple(files)


def _printable(check: Check) -> Check:
    """Return a copy of the check in which bytes that are not valid UTF-8 are escaped."""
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


# --- Class summaries ------------------------------------------------------------------------------

#: The number of histogram bins below full marks. Full marks have an additional bin.
BINS = 9


class LostCheckCount(NamedTuple):
    """The number of submissions that lost points in one check.

    Attributes:
        sets: The number of log sets (submissions) that lost points.
        of: The number of log sets that were graded.
    """

    check: str
    title: str
    sets: int
    of: int


class Bin(NamedTuple):
    """A histogram bin with the number of log sets that have `low` to `high` points, inclusive."""

    low: int
    high: int
    sets: int


class ClassSummary(NamedTuple):
    """The points of a whole class for one assignment and one rubric.

    Attributes:
        totals: The total points of each log set.
        lost: The checks in which points were lost, with the most often failed check first.
    """

    kind: Assignment
    rubric: Rubric
    max: int
    totals: Sequence[float]
    lost: Sequence[LostCheckCount]

    @property
    def title(self) -> str:
        """A heading that names the assignment and the rubric."""
        return f"{KIND_TITLES[self.kind]}, {self.rubric} rubric"

    @property
    def statistics(self) -> str:
        """A sentence with the number of log sets and the mean, median and range of points."""
        return self.statistics_of("log sets")

    def statistics_of(self, things: str) -> str:
        """Return a sentence with the count, mean, median and range of the totals.

        `things` is the plural noun for what was graded, such as "programs".
        """
        full = sum(total >= self.max for total in self.totals)
        return (
            f"{len(self.totals)} {things}, {full} with full marks; mean {mean(self.totals):.1f} "
            f"of {self.max}, median {median(self.totals):g}, range {min(self.totals)} to "
            f"{max(self.totals)}"
        )

    @property
    def bins(self) -> list[Bin]:
        """A histogram of the total points, from zero to full marks."""
        edges = sorted({round(self.max * part / BINS) for part in range(BINS + 1)})
        ranges = list(zip(edges, (edge - 1 for edge in edges[1:]), strict=False))
        return [
            Bin(low, high, sum(low <= total < high + 1 for total in self.totals))
            for low, high in [*ranges, (self.max, int(max([self.max, *self.totals])))]
        ]


def summarize_class(grades: Iterable[GradedLogSet]) -> list[ClassSummary]:
    """Return a summary of the points for each assignment and rubric in `grades`.

    Grades with different maximum points are summarised separately.
    """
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
    return ClassSummary(
        kind, rubric, max_points, totals, sorted(lost, key=lambda count: -count.sets)
    )
