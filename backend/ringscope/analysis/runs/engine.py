"""Compute a run tick by tick, together with its history, its per-key histories and its grade.

The server's live runs, the saved HTML page and the notebook's `Run` are all built on `RunEngine`.
"""

import logging
from bisect import bisect_right
from collections.abc import Callable, Iterable

import msgspec
from msgspec.structs import replace

from ringscope.actions.line_parser import ScenarioError
from ringscope.checking.audit.report import ToleranceReport
from ringscope.checking.course.debug_log import DebugLog
from ringscope.checking.course.official import (
    GRADED_PEERS,
    MAX_MEMBERSHIP_PEERS,
    course_test,
    evaluate_rules,
    grading_note,
    sections_after,
)
from ringscope.checking.course.report import Section
from ringscope.checking.course.rubric import OfficialResult
from ringscope.checking.course.stopped_run import with_undecided_losses
from ringscope.checking.history.run_history import History, HistoryBuilder
from ringscope.checking.properties import PropertySummary, summarize_properties
from ringscope.checking.properties.evidence import lacking_evidence
from ringscope.checking.properties.key_histories import KEYS_LISTED, KeyHistories, KeyHistoryBuilder
from ringscope.checking.result.run_verdict import RunChecker, RunVerdict, find_cpp_stop
from ringscope.events import AnyEvent, NodeFailed
from ringscope.simulation.faults.registry import parse_line
from ringscope.simulation.inputs import RunInputs
from ringscope.simulation.observed_run import (
    EventDispatcher,
    EventObserver,
    deferred_gc,
    run_with_observers,
)
from ringscope.simulation.scenario import Scenario

_log = logging.getLogger(__name__)


class RunGrade(msgspec.Struct, frozen=True):
    """The grade of a run after `tick` ticks.

    Attributes:
        final: Whether the run has ended.
        mp1: The checks of the membership assignment, if that applies to the run.
        mp2: The checks of the store assignment, if that applies to the run.
        lacking_evidence: The properties that the run must test to pass, but has not tested.
        verdict: The overall result. It is null until the run ends, and always null for a replayed
            log.
        tolerance: Whether the peers have survived so far. It is null until the user adds a
            fault. At the end of the run, it then equals `verdict.tolerance`.
        audit_progress: While a copy of the run checks the keys, its progress from 0 to 1, and else
            null. `tolerance` is then that of an earlier tick, and `final` is false. This occurs
            only in a socket's messages, because a request waits for the result.
        expectations: A check for each `EXPECT` of the scenario. `max` is the value of `POINTS`,
            which is earned once all checks have passed.
    """

    run: str
    tick: int
    final: bool
    mp1: Section
    mp2: Section
    note: str = ""
    lacking_evidence: tuple[str, ...] = ()
    verdict: RunVerdict | None = None
    tolerance: ToleranceReport | None = None
    audit_progress: float | None = None
    expectations: Section = Section.of(())


def is_graded_live(scenario: Scenario) -> bool:
    """Return whether `scenario` is small enough for a live run to keep its whole log."""
    return scenario.peers <= GRADED_PEERS


class RunEngine:
    """Computes a run tick by tick, and maintains its history and its grade.

    Args:
        run: The name of the run in grades and log messages.
        also: Additional observers of the run's events.

    Attributes:
        checker: Collects the data for the run's verdict.
        checks: Adds times and changed premises to the course's checks.
        log: The run's dbg.log. It omits joins and removals unless `is_graded_live` is true.
        node_failure: The first exception of a user's node so far, or None.
    """

    def __init__(self, inputs: RunInputs, run: str, also: Iterable[EventObserver] = ()) -> None:
        from ringscope.checking.audit.added_lines import list_added_faults

        self._inputs = inputs
        self._run = run
        self.cluster = inputs.cluster()
        self.cluster.hosting.reports_replies = True
        scenario = inputs.scenario
        added = list_added_faults(scenario, is_course_test=course_test(scenario) is not None)
        self.history_builder = HistoryBuilder(scenario.placement, added_faults=added)
        self._keys = KeyHistoryBuilder(inputs.scenario)
        self.checker = RunChecker(inputs, is_live=True)
        self.checker.follow(self.history_builder.property_changes)
        self.log = self.checker.log
        is_small = is_graded_live(inputs.scenario)
        self._is_graded_last = not is_small and inputs.scenario.single_failure is not None
        self._last_results: list[OfficialResult] = []
        # The latest results, cached by the number of log lines, since most ticks add no lines.
        self._results: dict[int, list[OfficialResult]] = {}
        # A similar cache, by the number of property changes.
        self._properties: dict[int, tuple[list[PropertySummary], tuple[str, ...]]] = {}
        observers: list[EventObserver] = [self.history_builder, self._keys, *also]
        observers += self.checker.observers
        self.node_failure: NodeFailed | None = None
        assert self.checker._checks is not None
        self.checks = self.checker._checks
        self.handlers = dict.fromkeys((NodeFailed,), self.on_event)
        self._observers = EventDispatcher([*observers, self])

    def on_event(self, event: AnyEvent) -> None:
        """Record the first error of a node."""
        if isinstance(event, NodeFailed):
            self.node_failure = self.node_failure or event

    def report_prints(self) -> None:
        """Start recording the nodes' printed output, so that the dashboard can show it."""
        self.cluster.hosting.reports_prints = True

    def inject(self, line: str) -> None:
        """Add the action `line`, such as `AT 120 FAIL 3`, which must be for the next tick."""
        action = parse_line(line, self._inputs.peers, workload=self._inputs.scenario.workload)
        self._inputs = self._inputs.with_action(action)
        self.checker.set_inputs(self._inputs)
        self.cluster.inject(action)

    def advance(self, until: int) -> str | None:
        """Compute the next tick, or several uneventful ticks at once, stopping before `until`.

        Returns None on success. An exception is caught and returned as an error message.
        """
        try:
            self._observers.dispatch(self.cluster.advance(until))
        except ScenarioError as error:  # This is the user's error and not a bug in the server.
            return str(error)
        except Exception as error:
            tick = self.cluster.tick
            _log.exception("run %s broke at tick %d", self._run, tick)
            return f"tick {tick} failed with {type(error).__name__}: {error}"
        return None

    def finish(self) -> None:
        """Compute all remaining ticks. Unlike `advance`, this does not catch exceptions."""
        run_with_observers(self.cluster, self._observers)

    @property
    def ticks_since_mark(self) -> int:
        """The number of ticks since the last notable event on the timeline, such as a crash."""
        return self.cluster.tick - (self.history_builder.last_mark or 0)

    def history(self) -> History:
        """Return the history so far."""
        return self.history_builder.full()

    def keys(
        self,
        tick: int,
        key: str | None = None,
        max_keys: int = KEYS_LISTED,
        yield_now: Callable[[], object] = lambda: None,
    ) -> KeyHistories:
        """Return the operation histories of up to `max_keys` keys, as of `tick`.

        `key` comes first if given, followed by the keys with the worst consistency results.
        `yield_now` is called during the work, so that a server can handle other requests.
        """
        return self._keys.histories(key, tick, max_keys, yield_now)

    def grade(self, tick: int, injected: bool) -> RunGrade:
        """Return the grade after `tick` ticks.

        `injected` says whether a user added actions during the run. It affects only the grade's
        `note`.
        """
        properties, _ = self._properties_at(tick)
        checker = self.checker
        tolerance = checker.tolerance(properties, tick) if checker.has_added_fault(tick) else None
        verdict = None
        if tick >= self.cluster.ticks:
            report = checker.report(properties, self._results_after(tick), tolerance)
            verdict = RunVerdict.of(self._inputs, report, properties)
        grade = self._grade_checks(tick, injected)
        return replace(grade, final=verdict is not None, verdict=verdict, tolerance=tolerance)

    def _grade_checks(self, tick: int, injected: bool) -> RunGrade:
        """Return the grade without the parts that may need an audit."""
        scenario = self.cluster.scenario
        results = self._results_after(tick)
        mp1, mp2 = sections_after(scenario, results, None if tick >= scenario.ticks else tick)
        _, lacking = self._properties_at(tick)
        changes = self.history_builder.property_changes
        mp1, mp2 = self.checks.annotate((mp1, mp2), results, changes, tick)
        stop = find_cpp_stop(self._inputs, self.checker.errors)
        if stop and stop.tick < tick:
            mp1 = with_undecided_losses(mp1)
            mp2 = with_undecided_losses(mp2)
        note = grading_note(scenario)
        if injected:
            note = f"{note} {_INJECTED}".strip()
        if scenario.expectations:  # They say which evidence is enough.
            lacking = ()
        expectations = self.checker.expected(tick)
        return RunGrade(self._run, tick, False, mp1, mp2, note, lacking, expectations=expectations)

    def _results_after(self, tick: int) -> list[OfficialResult]:
        if self._is_graded_last:
            return self._results_at_end(tick >= self.cluster.ticks)
        return self._results_at(tick)

    def _properties_at(self, tick: int) -> tuple[list[PropertySummary], tuple[str, ...]]:
        """Return the properties after `tick` ticks, and the names of those that lack evidence."""
        changes = self.history_builder.property_changes
        known = bisect_right(changes, tick, key=lambda change: change.tick)
        if known not in self._properties:
            properties = summarize_properties(changes[:known])
            lacking = lacking_evidence(self.cluster.scenario, properties)
            self._properties = {known: (properties, tuple(summary.name for summary in lacking))}
        return self._properties[known]

    def _results_at(self, tick: int) -> list[OfficialResult]:
        if (lines := self.log.count_before(tick)) not in self._results:
            self._results = {lines: evaluate_rules(self.cluster.scenario, self.log.lines[:lines])}
        return self._results[lines]

    def _results_at_end(self, has_ended: bool) -> list[OfficialResult]:
        """Return the membership test's results for a large group, whose full log is not kept.

        They are pending until the run ends. Then the run is repeated to get the log. Above
        `MAX_MEMBERSHIP_PEERS` peers, they are computed from counters instead.
        """
        scenario = self.cluster.scenario
        if not has_ended:
            return [result._replace(decided_at=None) for result in evaluate_rules(scenario, [])]
        if scenario.peers > MAX_MEMBERSHIP_PEERS:
            return self.checker.results()
        if not self._last_results:
            log = DebugLog(store=scenario.crud_test is not None)
            with deferred_gc():
                self._inputs.run([log])
                self._last_results = evaluate_rules(scenario, log.lines)
        return self._last_results


_INJECTED = "The course's grading rules do not cover the actions that were injected into this run."
