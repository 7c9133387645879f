"""Explain why one of the course's grading checks passed or failed.

For a failed check, we search for the actions without which it passes. The explanation then follows
the client operation or the member list that the check is about.
"""

from collections.abc import Callable, Container, Iterator, Sequence
from contextlib import suppress
from functools import cache
from itertools import takewhile
from typing import NamedTuple, TypeAlias

from msgspec.structs import replace

from ringscope.actions.operations import ClientOperation
from ringscope.course.live_checks import LiveChecks
from ringscope.course.official import evaluate_rules, grade_run, sections_after
from ringscope.course.report import Cause, Check
from ringscope.events import AnyEvent
from ringscope.exports.debug_log import DebugLog
from ringscope.history.incidents import ABSENCES, IncidentTracker
from ringscope.history.operations import OperationTracker, OperationView
from ringscope.history.properties import judge_run
from ringscope.history.run_history import HistoryBuilder
from ringscope.scenario.course_driver import INVALID_KEY
from ringscope.simulation.inputs import RunInputs
from ringscope.simulation.play import EventDispatcher
from ringscope.simulation.rerun import QueryError, Rerun
from ringscope.why.action_phrases import deed_of
from ringscope.why.causes import incident_steps
from ringscope.why.check_subjects import Pair, PairTracker, needs_success, operation_behind
from ringscope.why.detection import WhyDetection
from ringscope.why.explanation import (
    Explanation,
    ExplanationStep,
    in_order,
    new_explanation,
    new_step,
    without_roots,
)
from ringscope.why.facts import AnyFact
from ringscope.why.facts.counterfactuals import CauseUnknown, CheckOtherwise, FailsAnyway
from ringscope.why.facts.incidents import LineApplied
from ringscope.why.facts.membership import DetectionJudged
from ringscope.why.facts.verdicts import (
    CheckJudged,
    CheckOutgrown,
    DefectFound,
    LogLine,
    OperationBehind,
)
from ringscope.why.key_copies import KeyCopies
from ringscope.why.listing import Listing
from ringscope.why.minimal_causes import Actions, Causes, minimal_actions, takes_all
from ringscope.why.operation import outcome_of, running_operation
from ringscope.why.traced_operation import TracedRun
from ringscope.why.unexpected_actions import explain_misfit

#: Takes a run and a check id, and returns the defects in the peers' code that fail that check.
Advise: TypeAlias = Callable[[RunInputs, str], Sequence[Cause]]

#: The most actions that are searched for a cause. More would need too many reruns.
_MAX_ACTIONS = 40
#: The most log lines or crashes, and the most defects, that an explanation lists.
_MAX_LISTED, _MAX_DEFECTS = 4, 2
#: The properties that state that the member lists are correct.
_LIST_PROPERTIES = ("completeness", "accuracy")


class _GradedRun:
    """A run up to tick `rerun.until`, with its graded `checks` by id.

    If `is_final` is true, the run is graded as if it ended at that tick.
    """

    def __init__(self, rerun: Rerun, is_final: bool) -> None:
        self.rerun, self._is_final = rerun, is_final
        self.events = [event for span in rerun.spans() for event in span.events]
        self.incidents, self.operations = IncidentTracker(), OperationTracker()
        self.pairs = PairTracker(self.incidents)
        EventDispatcher([self.incidents, self.operations, self.pairs]).dispatch(self.events)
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
        scenario, until = self.rerun.scenario, self.rerun.until
        log = DebugLog(store=scenario.crud_test is not None)
        live, history = LiveChecks(scenario, log), HistoryBuilder(scenario.placement)
        EventDispatcher([log, history, *live.observers]).dispatch(self.events)
        results = evaluate_rules(scenario, log.lines)
        sections = sections_after(scenario, results, until)
        mp1, mp2 = live.annotate(sections, results, history.property_changes, until)
        return next(shown for shown in (*mp1.checks, *mp2.checks) if shown.id == check.id)

    def _graded(self, events: Sequence[AnyEvent]) -> dict[str, Check]:
        scenario, until = self.rerun.scenario, self.rerun.until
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
        is_final: Grade the run as if it ended after `until` ticks.
        yield_now: Called between batches of ticks, so that a server can handle other requests.
        advise: Returns defects in the user's code. Called if no action is found to be the cause.

    Raises:
        QueryError: If the run has no check with this id.
    """
    run = _GradedRun(inputs.rerun(until, yield_now or (lambda: None)), is_final)
    fails_without = cache(lambda actions: not run.checks_without(actions)[check_id].passed)
    check = run.checks.get(check_id)
    if check is None:
        known = f"its checks are {', '.join(run.checks)}" if run.checks else "it has no checks"
        raise QueryError(f"this run has no check {check_id[:40]!r}; {known}")
    if check.passed is None:
        check = run.with_provisional_result(check)
        if check.provisional:
            check = replace(check, passed=True, tick=check.result_at)
        elif check.provisional is False:
            # The runs without an action can be compared only when the grader has decided them.
            decided = max(until, check.tick or 0) + 1
            return explain_check(inputs, check_id, decided, is_final, yield_now, advise)
    tick = max(0, min(until - 1 if check.tick is None else check.tick, until - 1))
    if check.passed is not False:
        question = "Why did “{}” pass?" if check.passed else "Why is “{}” not decided?"
        answer = [CheckJudged(tick, (), check.id, check.reason)]
        steps = _log_steps(check) if check.passed else []
        return new_explanation(run.rerun, question.format(check.title), answer, steps, tick=tick)

    written = [action for action in inputs.scenario.timeline if action.tick < until]
    injected = [action for action in inputs.actions if action.tick < until]
    causes = Actions()
    # Try faults first. Any extra operation changes the coordinators of the later operations, so it
    # could be blamed by coincidence.
    faults = [action for action in injected if not isinstance(action, ClientOperation)]
    for suspects in (faults, injected, written + injected):
        if not causes and len(suspects) <= _MAX_ACTIONS:
            causes = minimal_actions(fails_without, suspects)
    lines = tuple(str(action) for action in written + injected if action in causes or not causes)
    chain = _chain(inputs, run, check, bool(causes))
    outgrown = CheckOutgrown(tick, (), check.id, lines, chain.right)
    if chain.right:
        outgrown, more = explain_misfit(
            outgrown, chain.operation, run.events, run.events_without(causes)
        )
        if outgrown.how == "quorum" and chain.operation:
            more += _last_stops(run, chain.operation.started, causes)
        chain = chain._replace(steps=[*more, *chain.steps])
    steps = in_order(_root_steps(run, causes), chain.steps if any(chain) else _log_steps(check))
    operation = chain.operation
    # The grader names the tick of a log line, but a timeout is certain only at its end.
    tick = max([tick, *(step.tick for step in steps), operation.ended or 0 if operation else 0])
    has_to_fail = bool(operation and operation.outcome == "success" and not needs_success(check))
    is_missed = operation and operation.outcome != "success" and needs_success(check)
    needed = operation.kind if operation and (is_missed or has_to_fail) else ""
    lost = check.max - check.points
    verdict = CheckJudged(tick, (), check.id, check.reason, lost, needed, has_to_fail)
    summary: list[AnyFact] = [*chain.summary] or [CheckJudged(tick, (), check.id, check.reason)]
    notes: list[AnyFact] = []
    why: AnyFact = CheckOtherwise(tick, (), lines, check.id)
    if chain.right:
        summary = [replace(outgrown, tick=tick)]
    elif not causes:
        is_searched = len(lines) <= _MAX_ACTIONS
        why = (
            FailsAnyway(tick, (), lines, check.id)
            if is_searched
            else CauseUnknown(tick, (), _MAX_ACTIONS)
        )
        if advise and inputs.scenario.capabilities.may_crash:
            defects = advise(inputs, check.id)[:_MAX_DEFECTS]
            notes = [
                DefectFound(tick, (), check.id, defect.title, defect.text) for defect in defects
            ]
            if defects:
                why, notes = DefectFound(tick, (), check.id, defects[0].title), [*notes, why]
    if len(summary) > 1 and isinstance(why, FailsAnyway):
        why, notes = summary.pop(), [why]
    return new_explanation(
        run.rerun,
        f"Why did “{check.title}” fail?",
        [summary[0], why],
        [*steps, new_step(verdict, "effect")],
        notes,
        tick=operation.ended if operation and operation.ended is not None else summary[0].tick,
        key=operation.key if operation else None,
        transaction=operation.transaction if operation else 0,
        without=lines if causes else (),
        takes_all=takes_all(fails_without, causes),
    )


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
        judged = judge_run(inputs.scenario, inputs.seed, inputs.actions)
        if {verdict.name for verdict in judged if verdict.standing == "holds"}.issuperset(
            _LIST_PROPERTIES
        ):
            return _Chain(right=_LIST_PROPERTIES)
    pair = run.pairs.pair_behind(check, rerun.until - 1)
    with suppress(QueryError):  # One peer stopped before the other started.
        return _pair_chain(rerun, pair) if pair else _Chain()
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
    detail, steps = outcome.summary(), without_roots(outcome.between())
    summary = OperationBehind(
        detail.tick, detail.peers, operation.transaction, started.asked, detail
    )
    is_answered = operation.outcome in ("success", "failure")
    if traced.run.has_handlers and traced.copies_at_start and (outcome.wrong or not is_answered):
        steps += KeyCopies(rerun, operation.key, operation.started - 1).repair_steps()
    if not has_causes:  # The code did not survive the test's own crashes, so show them.
        steps[:0] = _last_stops(run, operation.started)
    calls = traced.run.calls
    # If the key should exist, a refusal needs explaining even when it is the correct answer.
    is_expected = operation.outcome == "success" or (is_answered and operation.key == INVALID_KEY)
    is_right = has_causes and is_expected and traced.run.is_linearizable
    is_right = is_right and not any(calls.checked_answers(key).wrong for key in calls.calls)
    return _Chain([summary], steps, ["consistency"] if is_right else (), operation)


def _last_stops(
    run: _GradedRun, tick: int, excluded: Container[object] = ()
) -> list[ExplanationStep]:
    stops = [incident for incident in run.incidents.until(tick) if incident.kind in ABSENCES]
    return [
        *incident_steps(
            [incident for incident in stops if incident.action not in excluded][-_MAX_LISTED:],
            "cause",
        )
    ]


def _pair_chain(rerun: Rerun, pair: Pair) -> _Chain:
    if pair.how == "removed-alive":
        explanation = WhyDetection("remove", pair.observer, pair.member, pair.tick + 1).answer(
            rerun
        )
        judged = next(fact for fact in explanation.facts if isinstance(fact, DetectionJudged))
        return _Chain(
            [replace(judged, stands_alone=True, lines=(), deeds={})],
            without_roots(explanation.steps),
        )
    listing = Listing(rerun, pair.observer, pair.member, pair.tick)
    return _Chain([listing.state, *listing.trail_end()], listing.between())


def _log_steps(check: Check) -> list[ExplanationStep]:
    first = sorted(check.evidence, key=lambda line: line.tick)[:_MAX_LISTED]
    return [new_step(LogLine(entry.tick, (), entry.line, entry.text.strip())) for entry in first]
