"""Decide whether a single run has passed, failed or is undecided.

A plain course test passes if it gets full points and the user's code raises no error. A run with
further actions, or without a course test, must also satisfy properties such as linearizability.
"""

from collections.abc import Sequence
from typing import TYPE_CHECKING

import msgspec
from msgspec.structs import replace

from ringscope.course._result import ResultLine, describe_faults, describe_result
from ringscope.course._subject import Subject, is_changed_test, subject_of
from ringscope.course.counted_mp1 import CountedLog
from ringscope.course.official import (
    EMPTY,
    GRADED_PEERS,
    course_test,
    evaluate_rules,
    sections_after,
    void_if_not_repeatable,
)
from ringscope.course.official_mp1 import MEMBERSHIP_TESTS
from ringscope.course.report import Check, Report, Section
from ringscope.course.rubric import OfficialResult
from ringscope.course.stopped_run import POINTS_SO_FAR, explain_stop
from ringscope.course.verdict import HAND_IN, GradingVerdict, deciding_check, summary_of, verdict_of
from ringscope.exports.debug_log import DebugLog
from ringscope.faults.fault import Fault
from ringscope.history.node_errors import NodeErrors
from ringscope.scenario import Scenario
from ringscope.simulation.inputs import RunInputs
from ringscope.simulation.play import EventObserver
from ringscope.tolerance.report import FaultTolerance, ToleranceReport

if TYPE_CHECKING:
    from ringscope.course.live_checks import LiveChecks
    from ringscope.history.properties import PropertyChange, PropertySummary
    from ringscope.nodes.cpp.review import Review
    from ringscope.summary import Summary

#: The note on points of C++ that only live runs have earned.
PROVISIONAL = (
    "These points are not confirmed with the course's driver. To confirm them, run `ringscope "
    "grade` on the folder."
)


class RunVerdict(msgspec.Struct, frozen=True):
    """The verdict on a finished run.

    Attributes:
        summary: The outcome in words.
        check: The first failed check, or else the first undecided one. Null if the run passed.
        of_properties: The outcome if only the checked properties, such as linearizability, count.
            It ignores the points of the course's test, but fails if the faults have shown a bug.
        fault_tolerance: Whether the peers have survived the faults of the run.
        tolerance: The evidence for `fault_tolerance`. It is null in a grade that an older release
            stored, if the run cannot be repeated.
        answers: The result as the shell, the notebook and the page show it. After an added fault,
            there is one answer for the faults and one for the course's points.
        subject: The code that ran. It is null in a grade that an older release stored, if the run
            cannot be repeated.
    """

    outcome: GradingVerdict
    summary: str
    check: Check | None
    of_properties: GradingVerdict
    fault_tolerance: FaultTolerance = "unchecked"
    tolerance: ToleranceReport | None = None
    answers: tuple[ResultLine, ...] = ()
    subject: Subject | None = None

    @classmethod
    def of(
        cls,
        run: RunInputs,
        points: tuple[Section, Section],
        properties: "Sequence[PropertySummary]",
        errors: NodeErrors,
        tolerance: ToleranceReport | None = None,
    ) -> "RunVerdict":
        """Compute the verdict from a run's (MP1, MP2) sections, properties and node errors.

        Without `tolerance`, which `RunJudge` computes, the fault tolerance is "unchecked".
        """
        from ringscope.history.properties.evidence import lacking_evidence

        report = _with_tolerance(run, run_report(run, points, properties, errors), tolerance)
        lacking = lacking_evidence(run.scenario, properties)
        alone = _with_properties(Report(run.seed, EMPTY, EMPTY), run.name, properties, lacking)
        alone = _fail_if_broken(run.name, alone, tolerance)
        summary = summary_of([report])
        answers = describe_result([report])
        is_cpp_test = run.scenario.capabilities.is_remote and course_test(run.scenario)
        if is_cpp_test and verdict_of([report]) == "passed":
            summary += f" {PROVISIONAL}"
            answers = [_as_provisional(line) for line in answers]
        if tolerance and not report.tolerance and _has_scripted_faults(run.scenario):
            answers.append(describe_faults(tolerance))
        return cls(
            verdict_of([report]),
            summary,
            deciding_check(report),
            verdict_of([alone]),
            tolerance.result if tolerance else "unchecked",
            tolerance,
            tuple(answers),
            report.subjects[0],
        )

    def __repr__(self) -> str:
        """Say whether the peers have survived, and give the points with the reason for a loss."""
        return self._summarize().as_text()

    def _repr_html_(self) -> str:
        return self._summarize().as_html()

    def _summarize(self) -> "Summary":
        from ringscope.summary import Summary

        if not self.answers:
            return Summary(self.summary)
        first, *others = self.answers
        return Summary(first.title, [first.detail, *first.parts, *(line.text for line in others)])


def _as_provisional(line: ResultLine) -> ResultLine:
    if line.label == "Faults":
        return line
    return replace(line, parts=(PROVISIONAL,))


def _has_scripted_faults(scenario: Scenario) -> bool:
    has_crashes = scenario.crud_test in ("READ", "UPDATE") or scenario.single_failure is not None
    return has_crashes or scenario.drop_messages


def _with_tolerance(run: RunInputs, report: Report, tolerance: ToleranceReport | None) -> Report:
    """Add `tolerance` to `report` if the run has faults of its own, or a pass would hide harm."""
    if tolerance is None:
        return report
    has_faults = any(isinstance(action, Fault) for action in (*run.scenario.timeline, *run.actions))
    is_harmed = tolerance.result in ("broken", "beyond_limits")
    if has_faults or (is_harmed and verdict_of([report]) == "passed"):
        report = replace(report, tolerance={run.name: tolerance})
    # The verdict on an unchanged test is the course's own.
    return _fail_if_broken(run.name, report, tolerance) if counts_properties(run) else report


def _fail_if_broken(name: str, report: Report, tolerance: ToleranceReport | None) -> Report:
    """Add a failed check to `report` if `tolerance` has measured a bug that no other check shows.

    For example, the audit finds a lost key that no client has read again.
    """
    if tolerance is None or tolerance.result != "broken" or verdict_of([report]) == "failed":
        return report
    title = f"Survival in {name}"
    check = Check(f"{name}.survival", title, 0, 0, False, tolerance.text, tick=tolerance.tick)
    return replace(report, properties=[*report.properties, check])


def counts_properties(run: RunInputs) -> bool:
    """Return whether properties such as linearizability count for the verdict on `run`.

    They count unless the run is a course test to which no actions or message loss were added.
    """
    scenario = run.scenario
    has_other_loss = scenario.single_failure is None and scenario.drop_messages
    return bool(course_test(scenario) is None or scenario.timeline or run.lines or has_other_loss)


def check_submission(name: str, review: "Review") -> list[Check]:
    """Return a check for what prevents submitting the C++ solution `name`, if anything does.

    The check has failed if the obstacle is proven, and is undecided if it is only suspected.
    """
    if review.errors:
        reason = f"`make` fails, so the course gives no points. {review.errors[0]}"
        return [Check(f"{name}.make", f"Build of {name}", 0, 0, False, reason)]
    if (obstacle := review.main_obstacle) is None:
        return []
    passed = False if obstacle.is_proven else None
    return [Check(name + HAND_IN, f"Submission of {name}", 0, 0, passed, str(obstacle.diagnostic))]


def run_report(
    run: RunInputs,
    points: tuple[Section, Section],
    properties: "Sequence[PropertySummary]",
    errors: NodeErrors,
) -> Report:
    """Return a report with all checks that determine the verdict on `run`.

    It has the `points` for (MP1, MP2), and a check for any obstacle to submitting C++. For a
    plain course test, `errors` add a failed check. For other runs, each property adds a check.
    """
    scenario = run.scenario
    capabilities = run.scenario.capabilities
    is_test = course_test(run.scenario)
    review = getattr(scenario.code, "review", None) if is_test else None
    checks = check_submission(capabilities.name, review) if review else []
    changed = [run.name] if is_changed_test(scenario) else []
    report = Report(run.seed, *points, subjects=[subject_of(scenario)], changed_scenarios=changed)
    if counts_properties(run):
        from ringscope.history.properties.evidence import lacking_evidence

        lacking = [] if is_test else lacking_evidence(scenario, properties)
        return _with_properties(replace(report, properties=checks), run.name, properties, lacking)
    if errors.events:
        checks.append(_check_errors(run.name, errors))
    return replace(report, properties=checks)


def _check_errors(name: str, errors: NodeErrors) -> Check:
    """Return the failed check for the run called `name`, in which the user's code had `errors`."""
    first = errors.events[0]
    reason = errors.text
    explanation = None
    if errors.stop:
        reason += f" {POINTS_SO_FAR}"
        if errors.stop is first:
            explanation = explain_stop(errors.stop)
    title = f"Code in {name}"
    return Check(
        f"{name}.code", title, 0, 0, False, reason, tick=first.tick, explanation=explanation
    )


def _with_properties(
    report: Report,
    name: str,
    properties: "Sequence[PropertySummary]",
    lacking: "Sequence[PropertySummary]",
) -> Report:
    """Return `report` with a check added for each of the `properties` of the run called `name`.

    The verdict ignores a property that the run did not test, unless that property is in `lacking`.
    Then the run cannot pass, and is undecided at best.
    """
    checks = list(report.properties)
    unchecked = []
    for summary in [*properties, *(missing for missing in lacking if missing not in properties)]:
        check_id = f"{name}.{summary.name}"
        title = f"{summary.name.capitalize()} in {name}"
        reason = summary.text_with_count
        checks.append(
            Check(check_id, title, 0, 0, summary.passed, reason, tick=summary.violated_at)
        )
        if summary.is_unchecked and summary not in lacking:
            unchecked.append(check_id)
    unchanged = [claim for summary in properties for claim in summary.unchanged]
    return replace(report, properties=checks, unchecked=unchecked, unchanged=unchanged)


class RunJudge:
    """Collects the log and the node errors of a run, and computes the verdict from them.

    Args:
        is_live: Whether the run is shown tick by tick, and may get further actions.

    Attributes:
        observers: Pass these to the run, so that they receive its events.
        log: The run's dbg.log. It is filled only for a course test. For a large group, joins and
            removals are left out, because they would take gigabytes.
    """

    def __init__(self, run: RunInputs, *, is_live: bool = False) -> None:
        from ringscope.tolerance.assessment import ToleranceJudge

        self._run = run
        self._test = course_test(run.scenario)
        self.errors = NodeErrors()
        scenario = run.scenario
        is_small = run.scenario.peers <= GRADED_PEERS
        self.log = DebugLog(store=scenario.crud_test is not None, members=is_small)
        self.observers: list[EventObserver] = [self.errors]
        if self._test:
            self.observers.append(self.log)
        self._tolerance = ToleranceJudge(scenario, is_course_test=self._test is not None)
        self.observers += self._tolerance.observers
        self._counted: CountedLog | None = None
        if self._test in MEMBERSHIP_TESTS and not is_small:
            self._counted = CountedLog(scenario.peers)
            self.observers.append(self._counted)
        self._checks: LiveChecks | None = None
        if is_live or (self._test and (scenario.timeline or run.lines)):
            from ringscope.course import live_checks

            self._checks = live_checks.LiveChecks(scenario, self.log)
            self.observers += self._checks.observers

    def follow(self, changes: "Sequence[PropertyChange]") -> None:
        """Use the growing list of the run's property `changes`. Without it, the run is repeated."""
        self._tolerance._run.changes = changes

    def play(self, also: Sequence[EventObserver] = ()) -> "list[PropertySummary]":
        """Compute the whole run with `observers` and `also`, and return its properties."""
        return self._tolerance._play(self._run, [*self.observers, *also])

    def results(self) -> list[OfficialResult]:
        """Return the results of the course's rules. Call this only after the run has ended."""
        scenario = self._run.scenario
        if self._counted and self._test:
            return void_if_not_repeatable(
                scenario, self._counted.results(MEMBERSHIP_TESTS[self._test])
            )
        return evaluate_rules(scenario, self.log.lines)

    def has_added_fault(self, tick: int) -> bool:
        """Return whether a user has added a fault to the scenario's own before `tick`."""
        return self._tolerance.has_added_fault(tick)

    def tolerance(self, properties: "Sequence[PropertySummary]", tick: int) -> ToleranceReport:
        """Return whether the peers had survived after `tick` ticks, given the properties then."""
        return self._tolerance.report(properties, tick)

    def verdict(self, properties: "Sequence[PropertySummary]") -> RunVerdict:
        """Return the verdict, given the run's property results. The run must have ended."""
        tolerance = self.tolerance(properties, self._run.ticks)
        points = self.points(self.results())
        return RunVerdict.of(self._run, points, properties, self.errors, tolerance)

    def report(
        self, properties: "Sequence[PropertySummary]", results: Sequence[OfficialResult]
    ) -> Report:
        """Return all checks of the finished run, and its answer on faults."""
        report = run_report(self._run, self.points(results), properties, self.errors)
        return _with_tolerance(self._run, report, self.tolerance(properties, self._run.ticks))

    def points(self, results: Sequence[OfficialResult]) -> tuple[Section, Section]:
        """Return the finished run's (MP1, MP2) sections, with each check's `changed_premise`."""
        ticks = self._run.ticks
        mp1, mp2 = sections_after(self._run.scenario, results, None)
        if self._checks is None or (mp1.total, mp2.total) == (mp1.max, mp2.max):
            return mp1, mp2
        changes = self._tolerance._run.list_changes(ticks)
        live_mp1, live_mp2 = self._checks.annotate((mp1, mp2), results, changes, ticks)
        return _with_premises(mp1, live_mp1), _with_premises(mp2, live_mp2)


def _with_premises(section: Section, annotated: Section) -> Section:
    pairs = zip(section.checks, annotated.checks, strict=True)
    return Section.of(
        [replace(check, changed_premise=live.changed_premise) for check, live in pairs]
    )
