"""The data types for grading results: checks, sections, reports and explanations of lost points."""

from collections.abc import Iterator, Mapping, Sequence
from math import sqrt
from typing import Literal

import msgspec

from ringscope.checking.audit.ending import Ending
from ringscope.checking.audit.report import ToleranceReport
from ringscope.checking.course.subject import Subject

#: The maximum number of log lines that a check keeps as evidence.
MAX_EVIDENCE = 20


class LogEvidence(msgspec.Struct, frozen=True, gc=False):
    """A log line that a check is based on. `line` is its number in the file, counted from 1."""

    line: int
    tick: int
    text: str


#: The category of a defect:
#: - "crash": The program crashes.
#: - "stop": The program stops early.
#: - "unseen-stop": The program may have stopped without leaving a trace.
#: - "build": The submission would earn no points where it is handed in.
#: - "start": The code is not written yet, so the advice is a first step.
#: - "": Any other defect.
CauseKind = Literal["crash", "stop", "unseen-stop", "build", "start", ""]
#: The purpose of a function in the student's code, or the name of a client operation.
Task = Literal[
    "join", "receive", "tick", "ring", "serve", "stabilise", "create", "read", "update", "delete"
]
#: A step in the processing of a heartbeat or a client operation.
AdviceStep = Literal[
    "joined", "raised", "sent", "arrived", "stored", "timed-out", "removed", "logged", "answered",
    "counted", "repaired",
]  # fmt: skip


class Cause(msgspec.Struct, frozen=True, gc=False):
    """A defect in a student's program that cost points.

    Attributes:
        title: The defect in a few words. It is the same in all checks that the defect affects.
        finding: What the log shows, in sentences.
        reasons: The programming mistakes that could produce the finding. If there are several, the
            log fits each of them and the cause is uncertain. The list may be empty.
        line: The log line that shows the defect best.
        place: The line to change, as `file:line`. It is empty unless there is evidence for a line.
        tick: The tick in which the defect shows, if known.
        peer: The peer at which the defect shows, if known.
        id: A stable name for tools to use, since `title` may change. It is empty in older grades.
        task: The job of the function that usually contains this defect, such as "join".
        detector: The id of the analysis that found the defect. It is empty if none was needed, as
            for a crash.
        link: The step of a heartbeat or an operation that goes wrong, such as "sent" or "stored".
        function: The function that has the mistake or calls the code that has it, if known.
        shows_at: The `file:line` of code that is related to the finding. It may be correct code.
        key: The key of the operation that was followed to find the defect, if any.
    """

    title: str
    finding: str
    reasons: Sequence[str] = ()
    line: LogEvidence | None = None
    kind: CauseKind = ""
    place: str = ""
    tick: int | None = None
    peer: int | None = None
    id: str = ""
    task: Task | None = None
    detector: str = ""
    link: AdviceStep | None = None
    function: str = ""
    shows_at: str = ""
    key: str = ""

    @property
    def heading(self) -> str:
        """The title, followed by the line to change, or else the function, if either is known."""
        where = self.place or (self.function and f"in {self.function}")
        return f"{self.title} ({where})" if where else self.title

    @property
    def text(self) -> str:
        """The finding followed by its possible reasons, as a text for the student."""
        if not self.reasons:
            return self.finding
        *others, last = self.reasons
        if not others:
            return f"{self.finding} Cause: {last}."
        return (
            f"{self.finding} The cause is uncertain. Possible causes include: "
            f"{'; '.join(others)}; or {last}."
        )


class LostPoints(msgspec.Struct, frozen=True, gc=False):
    """An explanation for a student of why a check lost points.

    Attributes:
        rule: What the check requires, in a sentence.
        expected: What the check expected, with numbers.
        seen: What the check found instead.
        peers: The peers involved, as far as the log shows them.
        keys: The keys involved, as far as the log shows them.
        causes: Sentences about the causes, the most specific first.
        specific: Whether `causes` describes what went wrong in this run. If false, `causes` has at
            most a general hint about where to look.
        more: The number of supporting log lines that are not in the check's evidence.
        defects: The causes that the student can fix, in structured form.
    """

    rule: str
    expected: str
    seen: str
    peers: Sequence[int] = ()
    keys: Sequence[str] = ()
    causes: Sequence[str] = ()
    specific: bool = False
    more: int = 0
    defects: Sequence[Cause] = ()


class ExpectationFacts(msgspec.Struct, frozen=True, gc=False):
    """What an `EXPECT` of a scenario requires, and what the run has shown.

    Attributes:
        line: The line in the scenario, counted from 1.
        expected: The answer, or the condition with its ticks.
        seen: Sentences on what was measured. It is empty while the check has no result.
        transaction: The operation that `seen` is about, if any.
        key: The key that `seen` is about, if any.
        peers: The peers that `seen` is about. For a member list, its owner comes first.
        guarantee: The property that `seen` is about, or "".
    """

    line: int
    expected: str
    seen: str = ""
    transaction: int | None = None
    key: str | None = None
    peers: tuple[int, ...] = ()
    guarantee: str = ""


class Score(msgspec.Struct, frozen=True, gc=False):
    """The `points` that a scenario's expectations have earned: `max` if all hold, and else 0."""

    points: int
    max: int


class Check(msgspec.Struct, frozen=True, gc=False):
    """The result of checking one grading rule.

    Attributes:
        id: A stable name, such as `read.3.1`.
        passed: Whether the check passed, or None if it is not decided.
        reason: A sentence that states what was expected and what was seen.
        tick: The tick that the result refers to, if any.
        explanation: Why the check failed. Every failed check of a submitted log or program has
            one. A check of a simulated run may have only its `reason`.
        expected_failures: The transaction numbers of the operations that this check expects to
            fail. They are filled in only when a run is shown with its operations.
        starts_at: The tick in which the check's test starts. Only the grade of a run that is
            shown tick by tick has this and the next three fields.
        result_at: The tick in which the test got its result, or None while it has none. Until
            then, `passed` can only be based on an added action, and may still change.
        closes_at: The last tick whose log lines count for the check.
        provisional: The result so far, if the test has ended but `passed` is still None.
        changed_premise: What the check assumes, if an added action has made that untrue. An
            example is "expects exactly one crash". The points still follow the course's rule.
        provisional_points: The part of `points` that rests on a provisional result.
        applies: Whether the check counts for the result. It does not if the run has not tested it,
            if an added action has changed its premise, or if the faults explain its failure.
        kind: What a check without points is about. It is empty in older grades.
        guarantee: The name of the property that the check is about, or "".
        owner: For a check without points, the id of its run. For a check of the code as a whole,
            such as its build, it is the code's `name@digest`. A check with points has the latter if
            it is lost with the course's driver, but not in the live run.
        expectation: The details, if the check is an expectation of the scenario.
    """

    id: str
    title: str
    points: int
    max: int
    passed: bool | None
    reason: str
    evidence: Sequence[LogEvidence] = ()
    tick: int | None = None
    explanation: LostPoints | None = None
    expected_failures: Sequence[int] = ()
    starts_at: int | None = None
    result_at: int | None = None
    closes_at: int | None = None
    provisional: bool | None = None
    changed_premise: str = ""
    provisional_points: int = 0
    applies: bool = True
    kind: Literal["", "guarantee", "code", "build", "hand-in", "survival", "expectation"] = ""
    guarantee: str = ""
    owner: str = ""
    expectation: ExpectationFacts | None = None


class Section(msgspec.Struct, frozen=True, gc=False):
    """The checks of one assignment in the official order, with their total and maximum points.

    `total` is a whole number unless the course staff have adjusted it.
    """

    total: int | float
    max: int
    checks: Sequence[Check]

    @classmethod
    def of(cls, checks: Sequence[Check]) -> "Section":
        """Create a section from `checks` by adding up their points."""
        return cls(sum(c.points for c in checks), sum(c.max for c in checks), tuple(checks))


class RunFacts(msgspec.Struct, frozen=True):
    """The kind of a graded run, and what was measured in it.

    Attributes:
        run: The run id. The run's checks have it as their `owner`.
        scenario: The name of the scenario.
        is_course_test: Whether the run is a test of the course without added actions.
        requires_all: Whether the user has asked for every guarantee, as with `run --properties`.
        tolerance: The answer on faults, or null if the run was not examined for it.
        warning: A sentence on a setting that keeps the test from testing its fault, or "".
        listed: The guarantees that the node lists in `properties`.
        is_one_of_several: Whether other scenarios were graded together with this one.
        changed_settings: The settings of a course test that differ from the original, and that can
            cost correct code its points.
        has_points: Whether one of the course's tests gives points for the run.
        built_in_outcome: The result of the built-in store in the same scenario. It is measured
            only if other code has failed with harm that is no proven bug.
        score: The points for the scenario's expectations, or null if it has none.
        has_stated_points: Whether the scenario sets `POINTS`.
    """

    run: str
    scenario: str
    subject: Subject
    is_course_test: bool
    requires_all: bool = False
    tolerance: ToleranceReport | None = None
    warning: str = ""
    listed: tuple[str, ...] = ()
    is_one_of_several: bool = False
    changed_settings: tuple[str, ...] = ()
    has_points: bool = True
    built_in_outcome: Literal["passed", "failed", "undecided"] | None = None
    score: Score | None = None
    has_stated_points: bool = False

    @property
    def is_stated_test(self) -> bool:
        """Whether the scenario's expectations say what is right, in place of the guarantees."""
        return self.score is not None and not self.requires_all

    @property
    def is_plain_test(self) -> bool:
        """Whether the run is an unchanged test, for which the user has asked for nothing more."""
        return self.is_course_test and not self.requires_all

    @property
    def ending(self) -> Ending:
        """The harm and the doubts at the end. There are none if the run was not examined."""
        if self.tolerance is None or self.tolerance.ending is None:
            return Ending("")
        return self.tolerance.ending


class Report(msgspec.Struct, frozen=True):
    """The grade for one seed, with a section for each assignment (MP1 and MP2).

    Attributes:
        properties: Checks that give no points but count for the verdict, such as linearizability.
            Their `passed` is None if the run ended before they were decided.
        unchecked: The ids of those checks that did not apply to the run. The verdict ignores them.
        unchanged: The descriptions of the user's invariants that prove nothing, because the state
            they read never changed.
        tolerance: Whether the peers survived, by the name of each scenario with its own faults.
        subjects: The code that ran. It is empty in a grade that an older release stored.
        changed_scenarios: The scenarios that have the name of one of the course's, but other
            settings.
        replaced_scenarios: The scenarios that an upload has replaced on the server.
        facts: What was measured in each run, except in a test of the course without any finding.
        official_runs: What the course's driver has shown, by each C++ solution's reference.
    """

    seed: int
    mp1: Section
    mp2: Section
    properties: Sequence[Check] = ()
    unchecked: Sequence[str] = ()
    unchanged: Sequence[str] = ()
    tolerance: Mapping[str, ToleranceReport] = {}
    subjects: Sequence[Subject] = ()
    changed_scenarios: Sequence[str] = ()
    replaced_scenarios: Sequence[str] = ()
    facts: Sequence[RunFacts] = ()
    official_runs: Mapping[str, str] = {}

    @property
    def is_course_grade(self) -> bool:
        """Whether the report has points, and all of them are from unchanged tests."""
        runs = [facts for facts in self.facts if facts.has_points]
        return bool(self.mp1.checks or self.mp2.checks) and all(run.is_plain_test for run in runs)


def wilson_interval(passed: int, total: int, confidence: float = 0.95) -> tuple[float, float]:
    """Return the Wilson score interval (Wilson, 1927) for the pass rate, as (low, high).

    `passed` of `total` sampled runs have passed. Unlike the normal approximation, this interval
    stays between 0 and 1, and does not shrink to a point when all runs pass. Raises `ValueError`
    for impossible counts, or if `confidence` is not strictly between 0 and 1.
    """
    if not 0 <= passed <= total:
        raise ValueError(f"the number of passed runs must be from 0 to {total}, not {passed}")
    if not 0 < confidence < 1:
        raise ValueError(f"the confidence must be between 0 and 1, not {confidence}")
    if total == 0:
        return 0.0, 1.0
    from statistics import NormalDist  # Imported late, because most commands do not need it.

    z = NormalDist().inv_cdf((1 + confidence) / 2)
    share = passed / total
    centre = share + z * z / (2 * total)
    spread = z * sqrt(share * (1 - share) / total + z * z / (4 * total * total))
    scale = 1 + z * z / total
    low = (centre - spread) / scale
    high = (centre + spread) / scale
    return (0.0 if passed == 0 else low), (1.0 if passed == total else high)


def check_details(check: Check) -> Iterator[str]:
    """Yield the details of a check as lines of text: reason, rule, causes, and evidence."""
    yield check.reason
    explanation = check.explanation
    if explanation is not None:
        yield f"Rule: {explanation.rule}"
        label = "Why" if explanation.specific else "Where to look"
        yield from (f"{label}: {cause}" for cause in explanation.causes)
    yield from (f"dbg.log, line {line.line}: {line.text.strip()}" for line in check.evidence)
    if explanation is not None and explanation.more:
        yield f"and {explanation.more} more lines"
