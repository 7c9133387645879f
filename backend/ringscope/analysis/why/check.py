"""Explain why one of the course's grading checks passed or failed.

For a failed check, we search for the actions without which it passes. The explanation then follows
the client operation or the member list that the check is about. A check of the scenario's own
`EXPECT` lines is passed on to `expectation`.
"""

from collections.abc import Callable, Container, Iterator, Sequence
from contextlib import suppress
from functools import cache
from itertools import takewhile
from typing import NamedTuple

from msgspec.structs import replace

from ringscope.actions.action import Action
from ringscope.actions.operations import ClientOperation
from ringscope.analysis.why.action_phrases import deed_of
from ringscope.analysis.why.causes import incident_steps, merge_facts
from ringscope.analysis.why.check_subjects import (
    Pair,
    has_to_fail_by_crashes,
    needs_success,
    operation_behind,
    pair_behind,
)
from ringscope.analysis.why.detection import WhyDetection
from ringscope.analysis.why.explanation import (
    Explanation,
    ExplanationStep,
    in_order,
    new_explanation,
    new_step,
    without_roots,
)
from ringscope.analysis.why.facts import AnyFact
from ringscope.analysis.why.facts.clients import CopiesChanged
from ringscope.analysis.why.facts.counterfactuals import CauseUnknown, CheckOtherwise, FailsAnyway
from ringscope.analysis.why.facts.incidents import LineApplied
from ringscope.analysis.why.facts.membership import DetectionJudged
from ringscope.analysis.why.facts.verdicts import (
    CheckJudged,
    CheckOutgrown,
    DefectFound,
    LogLine,
    OperationBehind,
)
from ringscope.analysis.why.key_copies import KeyCopies
from ringscope.analysis.why.listing import Listing
from ringscope.analysis.why.minimal_causes import Actions, Causes, minimal_actions, takes_all
from ringscope.analysis.why.operation import outcome_of, running_operation
from ringscope.analysis.why.traced_operation import TracedRun
from ringscope.checking.course.debug_log import DebugLog
from ringscope.checking.course.live_checks import LiveChecks
from ringscope.checking.course.official import evaluate_rules, grade_run, sections_after
from ringscope.checking.course.report import Cause, Check
from ringscope.checking.history.incidents import ABSENCES, IncidentTracker
from ringscope.checking.history.operations import OperationTracker, OperationView
from ringscope.checking.history.run_history import HistoryBuilder
from ringscope.checking.properties import judge_run
from ringscope.events import AnyEvent, CopyStored
from ringscope.simulation.inputs import RunInputs
from ringscope.simulation.observed_run import EventDispatcher
from ringscope.simulation.rerun import QueryError, Rerun
from ringscope.simulation.scenario.course_driver import INVALID_KEY
from ringscope.support.phrasing import join_words

#: Takes a run and a check id, and returns the defects in the peers' code that fail that check.
type Advise = Callable[[RunInputs, str], Sequence[Cause]]

#: The most actions that are searched for a cause. More would need too many reruns.
_MAX_ACTIONS = 40
#: The most log lines or crashes, and the most defects, that an explanation lists.
_MAX_LISTED = 4
_MAX_DEFECTS = 2
#: The most expectations that an error message names.
_MAX_NAMED_LINES = 20
#: The properties that state that the member lists are correct.
_LIST_PROPERTIES = ("completeness", "accuracy")


class _GradedRun:
    """A run up to tick `rerun.until`, with its graded `checks` by id.

    If `is_final` is true, the run is graded as if it ended at that tick.
    """

    def __init__(self, rerun: Rerun, is_final: bool) -> None:
        self.rerun = rerun
        self._is_final = is_final
        self.events = [event for span in rerun.spans() for event in span.events]
        self.incidents = IncidentTracker()
        self.operations = OperationTracker()
        EventDispatcher([self.incidents, self.operations]).dispatch(self.events)
        self.checks = self._graded(self.events)

    def events_without(self, actions: Actions) -> list[AnyEvent]:
        """Run the scenario without `actions`, and return all its events.

        Only the ticks after a checkpoint are computed. Earlier events come from the original run.
        """
        until = self.rerun.until
        later = [e for span in self.rerun.spans_without(actions, until, until) for e in span.events]
        return [*takewhile(lambda e: e.tick < later[0].tick, self.events), *later]

    def checks_without(self, actions: Actions) -> dict[str, Check]:
        """Grade the run without `actions`, and return its checks by id."""
        return self._graded(self.events_without(actions))

    def with_provisional_result(self, check: Check) -> Check:
        """Return the undecided `check` as its row in the dashboard shows it."""
        scenario = self.rerun.scenario
        until = self.rerun.until
        log = DebugLog(store=scenario.crud_test is not None)
        live = LiveChecks(scenario, log)
        history = HistoryBuilder(scenario.placement)
        EventDispatcher([log, history, *live.observers]).dispatch(self.events)
        results = evaluate_rules(scenario, log.lines)
        sections = sections_after(scenario, results, until)
        mp1, mp2 = live.annotate(sections, results, history.property_changes, until)
        return next(shown for shown in (*mp1.checks, *mp2.checks) if shown.id == check.id)

    def _graded(self, events: Sequence[AnyEvent]) -> dict[str, Check]:
        scenario = self.rerun.scenario
        until = self.rerun.until
        log = DebugLog(store=scenario.crud_test is not None)
        EventDispatcher([log]).dispatch(events)
        tick = None if self._is_final or until >= scenario.ticks else until
        return {
            check.id: check
            for part in grade_run(scenario, log.lines, tick)
            for check in part.checks
        }


class _Chain(NamedTuple):
    """The sequence of events that shows how a grading check came to fail.

    Attributes:
        right: Properties, such as "consistency", that prove the peers behaved correctly even though
            the check failed. It is empty if there is no such proof.
        operation: The client operation that the check is about, if any.
    """

    summary: Sequence[AnyFact] = ()
    steps: Sequence[ExplanationStep] = ()
    right: Sequence[str] = ()
    operation: OperationView | None = None


def explain_check(
    inputs: RunInputs,
    check_id: str,
    until: int,
    is_final: bool = False,
    yield_now: Callable[[], object] | None = None,
    advise: Advise | None = None,
) -> Explanation:
    """Explain why a grading check has passed, failed or is undecided after `until` ticks.

    Actions that the user injected are tried as causes before the scenario's own lines.

    Args:
        check_id: Such as `read.2`. An expectation is `NAME.line-7`, or just `line-7`.
        is_final: Grade the run as if it ended after `until` ticks.
        yield_now: Called between batches of ticks, so that a server can handle other requests.
        advise: Returns defects in the user's code. Called if no action is found to be the cause.

    Raises:
        QueryError: If the run has no check with this id.
    """
    rerun = inputs.rerun(until, yield_now or (lambda: None))
    lines = [f"line-{expectation.line}" for expectation in inputs.scenario.expectations]
    if (line := check_id.removeprefix(f"{inputs.name}.")) in lines:
        from ringscope.analysis.why.expectation import evaluate_expectations, explain_expectation

        return explain_expectation(evaluate_expectations(inputs, rerun)[lines.index(line)], rerun)
    run = _GradedRun(rerun, is_final)
    check = run.checks.get(check_id)
    if check is None:
        names = list(run.checks)
        if lines:
            names.append(join_words(lines, _MAX_NAMED_LINES))
        known = f"its checks are {', '.join(names)}" if names else "it has no checks"
        raise QueryError(f"this run has no check {check_id[:40]!r}; {known}")
    if check.passed is None:
        check = run.with_provisional_result(check)
        if check.provisional:
            check = replace(check, passed=True, tick=check.result_at)
        elif check.provisional is False:
            # The runs without an action can be compared only when the grader has decided them.
            decided = max(until, check.tick or 0) + 1
            return explain_check(inputs, check_id, decided, is_final, yield_now, advise)
    tick = until - 1
    if check.tick is not None:
        tick = min(tick, check.tick)
    tick = max(0, tick)
    if check.passed is False:
        return _FailedCheck(inputs, run, check, until).explain(tick, advise)
    if check.passed:
        question = f"Why did “{check.title}” pass?"
        steps = _log_steps(check)
    else:
        question = f"Why is “{check.title}” not decided?"
        steps = []
    answer = [CheckJudged(tick, (), check.id, check.reason)]
    return new_explanation(run.rerun, question, answer, steps, tick=tick)


class _FailedCheck:
    """A check that has failed after `until` ticks, with the actions without which it passes."""

    def __init__(self, inputs: RunInputs, run: _GradedRun, check: Check, until: int) -> None:
        self._inputs = inputs
        self._run = run
        self._check = check
        self._fails_without = cache(
            lambda actions: not run.checks_without(actions)[check.id].passed
        )
        written = [action for action in inputs.scenario.timeline if action.tick < until]
        injected = [action for action in inputs.actions if action.tick < until]
        self._causes = self._find_causes(written, injected)
        # The explanation names the causes. If there are none, it names all that we tried.
        named = written + injected
        if self._causes:
            named = [action for action in named if action in self._causes]
        self._lines = tuple(str(action) for action in named)

    def _find_causes(self, written: list[Action], injected: list[Action]) -> Actions:
        # Try faults first. Any extra operation changes the coordinators of the later operations, so
        # it could be blamed by coincidence.
        faults = [action for action in injected if not isinstance(action, ClientOperation)]
        for suspects in (faults, injected, written + injected):
            if len(suspects) <= _MAX_ACTIONS:
                causes = minimal_actions(self._fails_without, suspects, suspects)
                if causes:
                    return causes
        return frozenset()

    def explain(self, tick: int, advise: Advise | None) -> Explanation:
        """Explain the failure, which the grader dates to `tick`."""
        check = self._check
        chain = _chain(self._inputs, self._run, check, bool(self._causes))
        operation = chain.operation
        ended = operation.ended if operation else None

        outgrown = None
        if chain.right:
            outgrown, misfit_steps = self._misfit(chain, tick)
            middle = [*misfit_steps, *chain.steps]
        elif any(chain):
            middle = list(chain.steps)
        else:
            middle = _log_steps(check)
        steps = in_order(_root_steps(self._run, self._causes), middle)
        # The grader names the tick of a log line, but a timeout is certain only at its end.
        last = max(tick, ended or 0, *(step.tick for step in steps))

        summary: Sequence[AnyFact]
        if outgrown:
            summary = [replace(outgrown, tick=last)]
        else:
            summary = chain.summary or [CheckJudged(last, (), check.id, check.reason)]
        answer, notes = self._answer_and_notes(summary, last, advise)
        return new_explanation(
            self._run.rerun,
            f"Why did “{check.title}” fail?",
            answer,
            [*steps, new_step(self._verdict(operation, last), "effect")],
            notes,
            tick=summary[0].tick if ended is None else ended,
            key=operation.key if operation else None,
            transaction=operation.transaction if operation else 0,
            without=self._lines if self._causes else (),
            takes_all=takes_all(self._fails_without, self._causes),
        )

    def _misfit(self, chain: _Chain, tick: int) -> tuple[CheckOutgrown, list[ExplanationStep]]:
        """Explain why the check no longer fits a run in which the peers behaved correctly."""
        run = self._run
        outgrown, steps = explain_misfit(
            CheckOutgrown(tick, (), self._check.id, self._lines, chain.right),
            chain.operation,
            run.events,
            run.events_without(self._causes),
        )
        if outgrown.how == "quorum" and chain.operation:
            steps += _last_stops(run, chain.operation.started, self._causes)
        return outgrown, steps

    def _verdict(self, operation: OperationView | None, tick: int) -> CheckJudged:
        """State the lost points, and the needed outcome if `operation` had the opposite one."""
        check = self._check
        needed = ""
        has_to_fail = False
        if operation and (operation.outcome == "success") != needs_success(check):
            needed = operation.kind
            has_to_fail = not needs_success(check)
        lost = check.max - check.points
        return CheckJudged(tick, (), check.id, check.reason, lost, needed, has_to_fail)

    def _answer_and_notes(
        self, summary: Sequence[AnyFact], tick: int, advise: Advise | None
    ) -> tuple[list[AnyFact], list[AnyFact]]:
        """Return the answer (what went wrong, and the best reason that we know) and the notes."""
        check_id = self._check.id
        if self._causes:
            return [summary[0], CheckOtherwise(tick, (), self._lines, check_id)], []

        is_searched = len(self._lines) <= _MAX_ACTIONS
        no_cause: AnyFact
        if is_searched:
            no_cause = FailsAnyway(tick, (), self._lines, check_id)
        else:
            no_cause = CauseUnknown(tick, (), _MAX_ACTIONS)

        if advise and self._inputs.scenario.capabilities.may_crash:
            defects = advise(self._inputs, check_id)[:_MAX_DEFECTS]
            if defects:
                reason = DefectFound(tick, (), check_id, defects[0].title)
                details = [
                    DefectFound(tick, (), check_id, defect.title, defect.text) for defect in defects
                ]
                return [summary[0], reason], [*details, no_cause]
        if is_searched and len(summary) > 1:
            return [summary[0], summary[-1]], [no_cause]
        return [summary[0], no_cause], []


def _root_steps(run: _GradedRun, causes: Actions) -> Iterator[ExplanationStep]:
    incidents = [incident for incident in run.incidents.all if incident.action in causes]
    yield from incident_steps(incidents)
    for action in sorted(causes - {incident.action for incident in incidents}, key=str):
        is_operation = isinstance(action, ClientOperation)
        fact = LineApplied(action.tick, (), str(action), is_operation, deed_of(action))
        yield new_step(fact, "root")


def _chain(inputs: RunInputs, run: _GradedRun, check: Check, has_causes: bool) -> _Chain:
    """Trace a failed grading check back to a client operation or to a wrong member list entry.

    `has_causes` says whether the check would pass without some of the run's actions.
    """
    rerun = run.rerun
    if operation := operation_behind(check, rerun.scenario, run.operations.operations.values()):
        return _operation_chain(run, operation, has_causes)
    if has_causes:
        summaries = judge_run(inputs.scenario, inputs.seed, inputs.actions)
        holding = {verdict.name for verdict in summaries if verdict.standing == "holds"}
        if holding.issuperset(_LIST_PROPERTIES):
            return _Chain(right=_LIST_PROPERTIES)
    pair = pair_behind(check, run.events, run.incidents, rerun.until - 1)
    if pair:
        with suppress(QueryError):  # One peer stopped before the other started.
            return _pair_chain(rerun, pair)
    return _Chain()


def _operation_chain(run: _GradedRun, operation: OperationView, has_causes: bool) -> _Chain:
    rerun = run.rerun
    [traced] = TracedRun(rerun, [operation.transaction]).traced
    started = traced.started
    if operation.outcome is None:
        waits, steps = running_operation(traced)
        behind = OperationBehind(
            waits.tick, waits.peers, operation.transaction, started.asked, waits
        )
        return _Chain([behind], without_roots(steps), (), operation)
    outcome = outcome_of(traced, Causes([], []))
    detail = outcome.summary()
    steps = without_roots(outcome.between())
    summary = OperationBehind(
        detail.tick, detail.peers, operation.transaction, started.asked, detail
    )
    is_answered = operation.outcome in ("success", "failure")
    if traced.run.has_handlers and traced.copies_at_start and (outcome.wrong or not is_answered):
        steps += KeyCopies(rerun, operation.key, operation.started - 1).repair_steps()
    if not has_causes:  # The code did not survive the test's own crashes, so show them.
        steps[:0] = _last_stops(run, operation.started)
    # If the key should exist, a refusal needs explaining even when it is the correct answer.
    is_expected = operation.outcome == "success" or (is_answered and operation.key == INVALID_KEY)
    is_right = has_causes and is_expected and _is_proven_consistent(traced.run)
    return _Chain([summary], steps, ["consistency"] if is_right else (), operation)


def _is_proven_consistent(run: TracedRun) -> bool:
    if not run.is_linearizable:
        return False
    return not any(run.calls.checked_answers(key).wrong for key in run.calls.calls)


def _last_stops(
    run: _GradedRun, tick: int, excluded: Container[object] = ()
) -> list[ExplanationStep]:
    stops = [
        incident
        for incident in run.incidents.until(tick)
        if incident.kind in ABSENCES and incident.action not in excluded
    ]
    return list(incident_steps(stops[-_MAX_LISTED:], "cause"))


def _pair_chain(rerun: Rerun, pair: Pair) -> _Chain:
    if pair.how == "removed-alive":
        query = WhyDetection("remove", pair.observer, pair.member, pair.tick + 1)
        explanation = query.answer(rerun)
        summaries = next(fact for fact in explanation.facts if isinstance(fact, DetectionJudged))
        return _Chain(
            [replace(summaries, stands_alone=True, lines=(), deeds={})],
            without_roots(explanation.steps),
        )
    listing = Listing(rerun, pair.observer, pair.member, pair.tick)
    return _Chain([listing.state, *listing.trail_end()], listing.between())


def _log_steps(check: Check) -> list[ExplanationStep]:
    first = sorted(check.evidence, key=lambda line: line.tick)[:_MAX_LISTED]
    return [new_step(LogLine(entry.tick, (), entry.line, entry.text.strip())) for entry in first]


# Explain why a grading check failed although the protocol behaved correctly. This happens when
# extra actions create a situation that the course's test does not expect.


def explain_misfit(
    fact: CheckOutgrown,
    operation: OperationView | None,
    events: Sequence[AnyEvent],
    without: Sequence[AnyEvent],
) -> tuple[CheckOutgrown, list[ExplanationStep]]:
    """Find out why a grading check failed although the protocol behaved correctly.

    Args:
        fact: The description of the failure, still without a reason.
        operation: The operation that the check is about, or None if it is about member lists.
        events: The events of the actual run.
        without: The events of a run without the actions that made the check fail.

    Returns:
        `fact` with the reason filled in if one was found, and the evidence to show the user.
    """
    if operation is None:
        return replace(fact, how="joins" if fact.check.endswith(".join") else "removals"), []
    fact = replace(fact, operation=operation.kind)
    answered = {answer.peer for answer in operation.answers}
    usual = _find_same_operation(operation, without)
    if usual is None:
        return fact, []
    if has_to_fail_by_crashes(fact.check):
        new_replicas = sorted(answered - set(usual.replicas))
        steps = _first_copy_steps(operation, new_replicas, events)
        return replace(fact, how="quorum", peers=new_replicas), steps
    usual_count = len({answer.peer for answer in usual.answers})
    if len(answered) != usual_count:
        return replace(fact, how="count", peers=sorted(answered), usual=usual_count), []
    return fact, []


def _find_same_operation(
    operation: OperationView, other_run: Sequence[AnyEvent]
) -> OperationView | None:
    tracker = OperationTracker()
    EventDispatcher([tracker]).dispatch(other_run)
    for other in tracker.operations.values():
        if other.started == operation.started and other.key == operation.key:
            return other
    return None


def _first_copy_steps(
    operation: OperationView, peers: Sequence[int], events: Sequence[AnyEvent]
) -> list[ExplanationStep]:
    """Show when each of `peers` first stored the key, if that was before the operation."""
    stored = [e for e in events if isinstance(e, CopyStored) and e.key == operation.key]
    first = {e.peer: e for e in reversed(stored) if e.peer in peers and e.tick < operation.started}
    facts = [CopiesChanged.of(e) for e in first.values()]
    return [new_step(fact) for fact in merge_facts(facts)]
