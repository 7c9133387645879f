"""Explain why an `EXPECT` line of a scenario has passed, has failed or is not decided.

The explanation begins with what was expected and what was seen. It continues with the answer to the
question that the line is about, as of the tick of its result: an operation, a key, an entry of a
member list, or a guarantee. Any root causes belong to that answer. We never claim that the
expectation would hold without them, because no repeated run has tested that.
"""

from collections import Counter, defaultdict
from collections.abc import Iterator
from contextlib import suppress

from msgspec.structs import replace

from ringscope.analysis.why.causes import disturbances, incident_steps
from ringscope.analysis.why.detection import WhyDetection
from ringscope.analysis.why.explanation import Explanation, in_order, new_explanation
from ringscope.analysis.why.facts.verdicts import ExpectationJudged, MessagesByKind
from ringscope.analysis.why.key_copies import WhyKey
from ringscope.analysis.why.listing import WhyListed
from ringscope.analysis.why.operation import WhyOperation
from ringscope.analysis.why.violation import WhyProperty
from ringscope.checking.course.report import Check, ExpectationFacts
from ringscope.checking.expectations.state import ConditionState
from ringscope.checking.expectations.tracker import ExpectationTracker
from ringscope.checking.history.incidents import IncidentTracker
from ringscope.events import MessagesSent
from ringscope.simulation.inputs import RunInputs
from ringscope.simulation.observed_run import EventDispatcher
from ringscope.simulation.rerun import QueryError, Rerun
from ringscope.simulation.scenario.conditions import Fact

type _Query = WhyOperation | WhyKey | WhyProperty | WhyListed | WhyDetection

#: The most crashes and faults that are listed if no other question explains an expectation.
_MAX_FAULTS = 4


def evaluate_expectations(inputs: RunInputs, rerun: Rerun) -> list[Check]:
    """Return a check for each expectation of `inputs`, as of tick `rerun.until`."""
    tracker = ExpectationTracker(inputs)
    dispatcher = EventDispatcher([tracker])
    for tick in rerun.ticks():
        dispatcher.dispatch(tick.events)
    return list(tracker.section(rerun.until, inputs.run_id).checks)


def explain_expectation(check: Check, rerun: Rerun) -> Explanation:
    """Explain the state of the expectation `check` in the run `rerun`."""
    facts = check.expectation
    assert facts is not None
    tick = max(0, rerun.until - 1) if check.result_at is None else check.result_at
    judged = ExpectationJudged(tick, (), facts.line, check.passed, facts.expected, facts.seen)
    line = f"line {facts.line} ({check.title})"
    question = f"Why is {line} not decided?"
    if check.passed is not None:
        question = f"Why did {line} {'pass' if check.passed else 'fail'}?"
    if check.result_at is None:
        return new_explanation(rerun, question, [judged], [], tick=tick)

    subject = _Subject(facts, tick, rerun)
    for query in subject.list_queries(is_decided=check.passed is not None):
        with suppress(QueryError):  # For example, no peer has ever stored the key.
            return _continue_with(query.answer(rerun), question, judged)
    if counts := subject.count_messages():
        counted = new_explanation(rerun, question, [judged, *counts], [], tick=tick)
        return replace(counted, headline=counted.answer)
    steps = in_order(incident_steps(disturbances(subject.incidents, tick)[-_MAX_FAULTS:], "cause"))
    return new_explanation(rerun, question, [judged], steps, tick=tick)


def _continue_with(details: Explanation, question: str, judged: ExpectationJudged) -> Explanation:
    """Return the explanation that states `judged`, and then all of `details`."""
    return replace(
        details,
        question=question,
        headline=f"{judged.text} {details.headline}",
        answer=f"{judged.text} {details.answer}",
        facts=(judged, *details.facts),
        tick=judged.tick,
    )


class _Subject:
    """What an expectation is about, in the state of the run after the `tick` of its result."""

    def __init__(self, facts: ExpectationFacts, tick: int, rerun: Rerun) -> None:
        self._facts = facts
        self._tick = tick
        self._rerun = rerun
        [stated] = (found for found in rerun.scenario.expectations if found.line == facts.line)
        self._parts: tuple[Fact, ...] = stated.condition.facts if stated.condition else ()
        self._state = ConditionState(rerun.scenario, [facts.guarantee] if facts.guarantee else [])
        self.incidents = IncidentTracker()
        dispatcher = EventDispatcher([self._state, self.incidents])
        for span in rerun.spans(tick + 1):
            dispatcher.dispatch(span.events)

    def list_queries(self, *, is_decided: bool) -> Iterator[_Query]:
        """Yield the questions that could explain what was seen, the best one first."""
        facts = self._facts
        # Keys and member lists are no evidence if the expectation could not be evaluated.
        if is_decided and facts.guarantee and self._state.status(facts.guarantee) == "violated":
            yield WhyProperty(facts.guarantee)
        if facts.transaction is not None and facts.transaction in self._state.started:
            yield WhyOperation(facts.transaction)
        if not is_decided:
            return
        if facts.key is not None:
            yield WhyKey(facts.key, self._tick + 1)
        elif len(facts.peers) == 2 and facts.guarantee in ("", "completeness"):
            yield from self._list_member_queries(*facts.peers)

    def _list_member_queries(self, observer: int, member: int) -> Iterator[_Query]:
        before = self._tick + 1
        is_about_suspicion = any(
            part.kind == "observers" and "suspected" in part.arguments for part in self._parts
        )
        if is_about_suspicion and observer in self._state.observers(member, suspecting=True):
            yield WhyDetection("suspect", observer, member, before)
        if observer not in self._state.observers(member, suspecting=False):
            yield WhyDetection("remove", observer, member, before)
        yield WhyListed(observer, member, before)

    def count_messages(self) -> list[MessagesByKind]:
        """Return the counts for each layer whose messages the expectation limits."""
        layers = {part.arguments[-1] for part in self._parts if part.kind == "messages"}
        if not layers:
            return []
        counts: dict[str, Counter[str]] = defaultdict(Counter)
        ticks = range(self._tick + 1)
        for tick in self._rerun.ticks(ticks.stop, traced=ticks):
            for event in tick.events:
                if isinstance(event, MessagesSent) and layers & {"", event.layer}:
                    # The last messages are duplicates, which the network has made, and no peer.
                    counts[event.layer].update(event.kinds[: len(event.kinds) - len(event.copies)])
        return [
            MessagesByKind(self._tick, (), layer, dict(by_kind.most_common()))
            for layer, by_kind in sorted(counts.items())
            if by_kind
        ]
