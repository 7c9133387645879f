"""Collect the checks of a single run, and give its verdict. `decision` has the rule.

A plain course test has its points, and a check for an error of the user's code or for harm. A
scenario with expectations has a check for each of them instead of those points. Any other run also
has a check for each property, such as linearizability.
"""

__lazy_modules__ = [
    "ringscope.checking.audit.experiments",
    "ringscope.checking.course.counted_mp1",
    "ringscope.checking.course.stopped_run",
]

from collections.abc import Sequence
from contextlib import closing
from functools import partial
from typing import TYPE_CHECKING

import msgspec
from msgspec.structs import replace

from ringscope.checking.audit.ending import FinalHarm
from ringscope.checking.audit.experiments import NotReadyError, Steps, advance
from ringscope.checking.audit.report import FaultTolerance, ToleranceReport
from ringscope.checking.course.counted_mp1 import CountedLog
from ringscope.checking.course.debug_log import DebugLog
from ringscope.checking.course.official import (
    GRADED_PEERS,
    course_test,
    evaluate_rules,
    sections_after,
    void_if_not_repeatable,
)
from ringscope.checking.course.official_mp1 import MEMBERSHIP_TESTS
from ringscope.checking.course.report import Check, LostPoints, Report, RunFacts, Score, Section
from ringscope.checking.course.rubric import OfficialResult
from ringscope.checking.course.stopped_run import POINTS_SO_FAR, explain_stop, with_undecided_losses
from ringscope.checking.course.subject import (
    Subject,
    is_changed_test,
    is_correct_store,
    list_changed_settings,
    subject_of,
)
from ringscope.checking.history.node_errors import NodeErrors
from ringscope.checking.result.decision import (
    REVISION,
    Result,
    ResultCause,
    apply_ending,
    is_missing_run,
    list_failing_harm,
)
from ringscope.checking.result.text import ResultLine, list_answers
from ringscope.checking.result.verdict import (
    GradingVerdict,
    deciding_check,
    verdict_of,
    with_properties,
)
from ringscope.events import NodeFailed
from ringscope.simulation.faults.fault import Fault
from ringscope.simulation.inputs import RunInputs
from ringscope.simulation.observed_run import EventDispatcher, EventObserver
from ringscope.simulation.scenario import Scenario, ScenarioError, parse_scenario

if TYPE_CHECKING:
    from ringscope.checking.course.live_checks import LiveChecks
    from ringscope.checking.expectations.tracker import ExpectationTracker
    from ringscope.checking.properties import PropertyChange, PropertySummary
    from ringscope.support.summary import Summary

#: The note on a test of the course that has run C++ with Ringscope's driver.
_SINGLE_RUN = "This is one run with Ringscope's driver, and not the grade of the folder."
_NO_LOSS = "The test has lost no message, because MSG_DROP_PROB is 0. Set it, for example to 0.1."

_REPLICAS = 3
#: These tests crash four peers, and then still need all replicas of a key.
_ENOUGH_PEERS = {"read": _REPLICAS + 4, "update": _REPLICAS + 4}


class RunVerdict(msgspec.Struct, frozen=True):
    """The result of a finished run. As a condition, it is true only if the run has passed.

    Attributes:
        outcome: The result. "undecided" is shown as "Not decided".
        summary: The result and its cause in one line.
        check: The first failed check, or else the first undecided one. Null if the run passed. If a
            limit has stopped C++, it is the check that says so.
        fault_tolerance: Whether the peers have survived the faults of the run.
        tolerance: The evidence for `fault_tolerance`. It is null in a grade that an older release
            stored, if the run cannot be repeated.
        answers: The result as the shell, the notebook and the page show it. Any further entries
            are details on the faults, and on the points or guarantees.
        subject: The code that ran. It is null in a grade that an older release stored, if the run
            cannot be repeated.
        cause: Why the run has this outcome. It is null in a grade that an older release stored.
        inapplicable: The names of the guarantees that do not apply, because the faults have removed
            what they assume, or a limit has stopped C++. It is null in a grade that an older
            release stored.
        harm: The harm that the result names first, if it names any.
        revision: The version of the rule that has decided. It is 0 up to release 0.15.
    """

    outcome: GradingVerdict
    summary: str
    check: Check | None
    fault_tolerance: FaultTolerance = "unchecked"
    tolerance: ToleranceReport | None = None
    answers: tuple[ResultLine, ...] = ()
    subject: Subject | None = None
    cause: ResultCause | None = None
    inapplicable: tuple[str, ...] | None = None
    harm: FinalHarm | None = None
    revision: int = 0

    @classmethod
    def of(
        cls, run: RunInputs, report: Report, properties: "Sequence[PropertySummary]"
    ) -> "RunVerdict":
        """Return the verdict on `run`, given the `report` on it and its final `properties`."""
        result = Result.of([report])
        first, *details = list_answers([report])
        if run.scenario.capabilities.is_remote and course_test(run.scenario):
            first = replace(first, parts=(*first.parts, _SINGLE_RUN))
        tolerance = report.facts[0].tolerance if report.facts else None
        inapplicable = _list_inapplicable(result, properties, tolerance)
        is_stopped = any(map(is_missing_run, report.properties))
        if is_stopped:  # The stop itself violates them, because it crashes all peers.
            inapplicable = tuple(sorted(found.name for found in properties if not found.passed))
        return cls(
            result.outcome,
            first.summary,
            result.check if is_stopped else deciding_check(report),
            tolerance.result if tolerance else "unchecked",
            tolerance,
            (first, *details),
            report.subjects[0],
            result.cause,
            inapplicable,
            result.worst_harm,
            REVISION,
        )

    @property
    def has_passed(self) -> bool:
        """Whether the outcome is "passed"."""
        return self.outcome == "passed"

    def __bool__(self) -> bool:
        return self.has_passed

    def __repr__(self) -> str:
        """Give the result, its cause, and what to do next."""
        return self._summarize().as_text()

    def _repr_html_(self) -> str:
        return self._summarize().as_html()

    def _summarize(self) -> "Summary":
        from ringscope.support.summary import Summary

        if self.cause is None:  # An older release has worded this verdict.
            return Summary(self.summary)
        line = self.answers[0]
        return Summary(line.headline, [line.detail, line.advice, *line.parts])


def _list_inapplicable(
    result: Result, properties: "Sequence[PropertySummary]", tolerance: ToleranceReport | None
) -> tuple[str, ...]:
    names = set(tolerance.exempt if tolerance else ())
    untested = {summary.name for summary in properties if summary.is_unchecked}
    for check in result.report.properties:
        if check.kind != "guarantee" or check.passed or check.guarantee in untested:
            continue
        if check.applies:
            names.discard(check.guarantee)
        else:
            names.add(check.guarantee)
    # The result names only the worst harm, but any other of these would fail the run, too.
    if result.outcome == "failed":
        for facts in result.report.facts:
            names -= {harm.guarantee for harm in list_failing_harm(facts)}
    return tuple(sorted(names))


def counts_properties(run: RunInputs) -> bool:
    """Return whether properties such as linearizability count for the verdict on `run`.

    They count unless the run is a course test to which no actions, expectations or message loss
    were added.
    """
    scenario = run.scenario
    if scenario.expectations:
        return True
    has_other_loss = scenario.single_failure is None and scenario.drop_messages
    return bool(course_test(scenario) is None or scenario.timeline or run.lines or has_other_loss)


def run_report(
    run: RunInputs,
    points: tuple[Section, Section],
    properties: "Sequence[PropertySummary]",
    errors: NodeErrors,
    tolerance: ToleranceReport | None = None,
    *,
    requires_all: bool = False,
    expectations: Section | None = None,
) -> Report:
    """Return a report with all checks that determine the verdict on `run`.

    It has the `points` for (MP1, MP2). For a plain course test, `errors` add a failed check. For
    other runs, each property adds a check. If a limit has stopped C++, the run is undecided
    instead.

    Args:
        tolerance: The answer on faults at the end of the run, if it was computed.
        requires_all: Whether every property has to hold, in any run and under any faults.
        expectations: The checks and points of the scenario's expectations, if it has any.
    """
    scenario = run.scenario
    changed = [run.name] if is_changed_test(scenario) else []
    report = Report(run.seed, *points, subjects=[subject_of(scenario)], changed_scenarios=changed)
    if expectations:
        return _with_expectations(
            report, run, expectations, properties, errors, tolerance, requires_all=requires_all
        )
    if stop := find_cpp_stop(run, errors):
        return as_incomplete(report, run, explain_stop(stop, is_cpp=True))
    is_plain = not (requires_all or counts_properties(run))
    has_odd_settings = _loses_no_message(scenario) or list_costly_settings(scenario)
    unexercised = next((summary for summary in properties if summary.unchanged), None)
    if is_plain and not (tolerance or errors.events or has_odd_settings or unexercised):
        return report
    facts = _collect_facts(run, tolerance, requires_all=requires_all)
    report = replace(report, facts=[facts])
    if not is_plain:
        report = _with_guarantees(report, run, properties, facts)
    elif errors.events:
        is_cpp = scenario.capabilities.kind == "C++"
        report = replace(report, properties=[_check_errors(facts, errors, is_cpp=is_cpp)])
    else:
        if unexercised:
            checks = [_check_property(unexercised, facts, applies=True)]
            report = replace(report, properties=checks, unchanged=unexercised.unchanged)
        report = apply_ending(report, facts, required=["invariant"])
    if tolerance and _is_worth_reporting(tolerance, run, report):
        report = replace(report, tolerance={run.name: tolerance})
    return report


def _with_expectations(
    report: Report,
    run: RunInputs,
    expectations: Section,
    properties: "Sequence[PropertySummary]",
    errors: NodeErrors,
    tolerance: ToleranceReport | None,
    *,
    requires_all: bool,
) -> Report:
    """Return `report` with the checks of `expectations`, and one for a crash or a bug."""
    facts = replace(
        _collect_facts(run, tolerance, requires_all=requires_all),
        score=Score(int(expectations.total), expectations.max),
        has_stated_points=run.scenario.points is not None,
    )
    report = replace(report, facts=[facts], properties=expectations.checks)
    if stop := find_cpp_stop(run, errors):
        return replace(as_incomplete(report, run, explain_stop(stop, is_cpp=True)), facts=[facts])
    if requires_all:
        report = _with_guarantees(report, run, properties, facts)
    elif errors.events:
        error = _check_errors(facts, errors, is_cpp=run.scenario.capabilities.kind == "C++")
        report = replace(report, properties=[*expectations.checks, error])
    else:
        report = apply_ending(report, facts)
    if tolerance and _is_worth_reporting(tolerance, run, report):
        report = replace(report, tolerance={run.name: tolerance})
    return report


def find_cpp_stop(run: RunInputs, errors: NodeErrors) -> NodeFailed | None:
    """Return the event with which a limit has stopped C++, unless the code had crashed before."""
    if run.scenario.capabilities.kind != "C++" or not errors.events:
        return None
    first = errors.events[0]
    # A live run cannot tell a slow call from an endless loop, and the course has no such limit.
    return first if isinstance(first, NodeFailed) and (first.limit or first.is_endless) else None


def as_incomplete(report: Report, run: RunInputs, explanation: LostPoints) -> Report:
    """Return the `report` on a `run` that Ringscope has stopped or refused. It is undecided."""
    [cause] = explanation.defects
    check = Check(
        f"{run.name}.code", f"Live run of {run.name}", 0, 0, None, cause.finding, tick=cause.tick,
        explanation=explanation, kind="code", guarantee="code", owner=run.run_id,
    )  # fmt: skip
    return replace(
        report,
        mp1=with_undecided_losses(report.mp1),
        mp2=with_undecided_losses(report.mp2),
        properties=[*report.properties, check],
        facts=[_collect_facts(run, None, requires_all=False)],
    )


def _loses_no_message(scenario: Scenario) -> bool:
    return scenario.drop_messages and not scenario.drop_probability


def list_costly_settings(scenario: Scenario) -> tuple[str, ...]:
    """Return the changed settings of a course test that can cost correct code its points."""
    test = course_test(scenario)
    if test is None:
        return ()
    # A run that is too short is not decided, and the rules adapt to the numbers of keys and peers.
    harmless = {"KEYS", "TICKS"}
    if scenario.peers >= _ENOUGH_PEERS.get(test, _REPLICAS):
        harmless.add("MAX_NNB")
    return tuple(key for key in list_changed_settings(scenario, test) if key not in harmless)


def _collect_facts(
    run: RunInputs, tolerance: ToleranceReport | None, *, requires_all: bool
) -> RunFacts:
    return RunFacts(
        run.run_id,
        run.name,
        subject_of(run.scenario),
        is_course_test=not counts_properties(run),
        requires_all=requires_all,
        tolerance=tolerance,
        warning=_NO_LOSS if _loses_no_message(run.scenario) else "",
        listed=tuple(run.scenario.capabilities.listed_properties),
        changed_settings=list_costly_settings(run.scenario),
        has_points=course_test(run.scenario) is not None,
    )


def _is_worth_reporting(tolerance: ToleranceReport, run: RunInputs, report: Report) -> bool:
    """Return whether the run has faults of its own, or harm that its points do not show."""
    if any(isinstance(action, Fault) for action in (*run.scenario.timeline, *run.actions)):
        return True
    has_full_points = all(check.passed for check in (*report.mp1.checks, *report.mp2.checks))
    return has_full_points and tolerance.result in ("broken", "beyond_limits")


def _check_errors(facts: RunFacts, errors: NodeErrors, *, is_cpp: bool) -> Check:
    """Return the failed check for a run in which the user's code had `errors`."""
    first = errors.events[0]
    reason = errors.text
    explanation = None
    if errors.stop and not is_cpp:  # C++ has crashed before its stop, and gets official runs.
        reason += f" {POINTS_SO_FAR}"
        if errors.stop is first:
            explanation = explain_stop(errors.stop)
    name = facts.scenario
    return Check(
        f"{name}.code", f"Code in {name}", 0, 0, False, reason,
        tick=first.tick, explanation=explanation, kind="code", guarantee="code", owner=facts.run,
    )  # fmt: skip


def _with_guarantees(
    report: Report, run: RunInputs, properties: "Sequence[PropertySummary]", facts: RunFacts
) -> Report:
    """Return `report` with a check for each of the `properties`, and with the run's ending.

    A property that the run did not test does not apply, unless a pass needs evidence for it.
    """
    from ringscope.checking.properties.evidence import lacking_evidence

    # Neither the course's points nor the audit are evidence for a user's invariant.
    unexercised = [summary for summary in properties if summary.unchanged]
    needs_evidence = facts.requires_all or course_test(run.scenario) is None
    lacking = lacking_evidence(run.scenario, properties) if needs_evidence else unexercised
    summaries = [*properties, *(missing for missing in lacking if missing not in properties)]
    checks = [
        _check_property(summary, facts, applies=summary in lacking or not summary.is_unchecked)
        for summary in summaries
    ]
    report = replace(
        with_properties(report, [*report.properties, *checks]),
        unchanged=[condition for summary in properties for condition in summary.unchanged],
    )
    required = summaries if facts.requires_all else unexercised
    return apply_ending(report, facts, [*facts.listed, *(summary.name for summary in required)])


def _check_property(summary: "PropertySummary", facts: RunFacts, *, applies: bool) -> Check:
    name = summary.name
    return Check(
        f"{facts.scenario}.{name}",
        f"{name.capitalize()} in {facts.scenario}",
        0,
        0,
        summary.passed,
        summary.text_with_count,
        tick=summary.violated_at,
        applies=applies,
        kind="code" if name == "code" else "guarantee",
        guarantee=name,
        owner=facts.run,
    )


class RunChecker:
    """Collects the log and the node errors of a run, and computes the verdict from them.

    Args:
        is_live: Whether the run is shown tick by tick, and may get further actions.

    Attributes:
        observers: Pass these to the run, so that they receive its events.
        log: The run's dbg.log. It is filled only for a course test. For a large group, joins and
            removals are left out, because they would take gigabytes.
        expectations: Evaluates the scenario's expectations, or is None if it has none.
    """

    def __init__(self, run: RunInputs, *, is_live: bool = False) -> None:
        from ringscope.checking.audit.assessment import ToleranceChecker

        self._run = run
        self._test = course_test(run.scenario)
        self.errors = NodeErrors()
        scenario = run.scenario
        is_small = run.scenario.peers <= GRADED_PEERS
        self.log = DebugLog(store=scenario.crud_test is not None, members=is_small)
        self.observers: list[EventObserver] = [self.errors]
        if self._test:
            self.observers.append(self.log)
        self._tolerance = ToleranceChecker(scenario, is_course_test=self._test is not None)
        self.observers += self._tolerance.observers
        self._counted: CountedLog | None = None
        if self._test in MEMBERSHIP_TESTS and not is_small:
            self._counted = CountedLog(scenario.peers)
            self.observers.append(self._counted)
        self.expectations: ExpectationTracker | None = None
        if scenario.expectations:
            from ringscope.checking.expectations import tracker

            self.expectations = tracker.ExpectationTracker(run)
            self.observers.append(self.expectations)
        self._checks: LiveChecks | None = None
        if is_live or (self._test and (scenario.timeline or run.lines)):
            from ringscope.checking.course import live_checks

            self._checks = live_checks.LiveChecks(scenario, self.log)
            self.observers += self._checks.observers

    def set_inputs(self, run: RunInputs) -> None:
        """Replace the inputs of a live run, to which a user has added an action."""
        self._run = run

    def follow(self, changes: "Sequence[PropertyChange]") -> None:
        """Use the growing list of the run's property `changes`. Without it, the run is repeated."""
        self._tolerance._run.changes = changes

    def run(self, also: Sequence[EventObserver] = ()) -> "list[PropertySummary]":
        """Compute the whole run with `observers` and `also`, and return its properties."""
        return self._tolerance._simulate(self._run, [*self.observers, *also])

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

    def expected(self, tick: int) -> Section:
        """Return the checks and the points of the scenario's expectations after `tick` ticks."""
        if self.expectations is None:
            return Section.of(())
        return self.expectations.section(tick, self._run.run_id)

    def verdict(self, properties: "Sequence[PropertySummary]") -> RunVerdict:
        """Return the verdict, given the run's property results. The run must have ended."""
        return RunVerdict.of(self._run, self.report(properties, self.results()), properties)

    def report(
        self,
        properties: "Sequence[PropertySummary]",
        results: Sequence[OfficialResult],
        tolerance: ToleranceReport | None = None,
        *,
        requires_all: bool = False,
    ) -> Report:
        """Return all checks of the finished run.

        Args:
            tolerance: The answer on faults at the end of the run, if the caller has it already.
            requires_all: See `run_report`.
        """
        points = self.points(results)
        tolerance = tolerance or self.tolerance(properties, self._run.ticks)
        report = run_report(
            self._run,
            points,
            properties,
            self.errors,
            tolerance,
            requires_all=requires_all,
            expectations=self.expected(self._run.ticks) if self.expectations else None,
        )
        result = Result.of([report])
        is_unproven = result.outcome == "failed" and result.harm and not result.harm.is_bug
        if result.facts and is_unproven and (built_in := _with_built_in_store(self._run)):
            start = partial(_find_outcome_in_steps, built_in)
            outcome = self._tolerance._experiments.get("built-in", start)
            return replace(report, facts=[replace(result.facts, built_in_outcome=outcome)])
        return report

    def points(self, results: Sequence[OfficialResult]) -> tuple[Section, Section]:
        """Return the finished run's (MP1, MP2) sections, with each check's `changed_premise`."""
        ticks = self._run.ticks
        mp1, mp2 = sections_after(self._run.scenario, results, None)
        if self._checks is None or all(check.passed for check in (*mp1.checks, *mp2.checks)):
            return mp1, mp2
        changes = self._tolerance._run.list_changes(ticks)
        live_mp1, live_mp2 = self._checks.annotate((mp1, mp2), results, changes, ticks)
        return _with_premises(mp1, live_mp1), _with_premises(mp2, live_mp2)


def _with_built_in_store(run: RunInputs) -> RunInputs | None:
    """Return `run` with the built-in store in place of its code, or None if they do not compare."""
    from ringscope.simulation.run_name import with_built_in_store
    from ringscope.simulation.scenario.with_node import can_be_graded

    scenario = run.scenario
    has_other_purpose = scenario.code is not None and not can_be_graded(scenario)
    if has_other_purpose or is_correct_store(subject_of(scenario)):
        return None
    try:
        scenario = with_built_in_store(scenario) if scenario.code else scenario.with_(store=None)
        built_in = replace(RunInputs.of(scenario, run.seed), lines=run.lines)
        # Injected lines are not validated, and may name a kind of message that only the node has.
        parse_scenario(built_in.conf, run.name)
        built_in.parse_ahead()
    except ScenarioError:  # The scenario uses something that only the node has.
        return None
    return built_in


def _find_outcome_in_steps(run: RunInputs) -> Steps[GradingVerdict]:
    """Compute and check `run`, in steps that are short enough for a server."""
    from ringscope.checking.properties import new_monitor, summarize_properties

    checker = RunChecker(run)
    monitor, observers = new_monitor(run.scenario)
    checker.follow(monitor.changes)
    dispatcher = EventDispatcher([*observers, *checker.observers])
    with closing(run.cluster()) as cluster:
        yield from advance(cluster, run.ticks, dispatcher.dispatch)
    properties = summarize_properties(monitor.changes)
    experiments = checker._tolerance._experiments
    while True:
        try:
            with experiments.deferred():
                return verdict_of([checker.report(properties, checker.results())])
        except NotReadyError:
            pass
        while experiments.step():
            yield 1.0


def _with_premises(section: Section, annotated: Section) -> Section:
    pairs = zip(section.checks, annotated.checks, strict=True)
    return Section.of(
        [
            replace(check, changed_premise=live.changed_premise, applies=live.applies)
            for check, live in pairs
        ]
    )
