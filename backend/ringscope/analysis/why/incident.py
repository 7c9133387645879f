"""Explain why a peer crashed, started or left, or a fault began or ended, and what followed."""

from collections.abc import Iterator, Sequence
from math import inf
from typing import NamedTuple

import msgspec

from ringscope.actions.action import Action
from ringscope.analysis.why.alternatives import CallTracker
from ringscope.analysis.why.causes import fault_fact, incident_steps, notice_facts
from ringscope.analysis.why.damaged_keys import KeyAudits
from ringscope.analysis.why.explanation import Explanation, in_order, new_explanation, new_step
from ringscope.analysis.why.facts import AnyFact
from ringscope.analysis.why.facts.clients import ClientGot, CopiesRestored
from ringscope.analysis.why.facts.counterfactuals import OperationsUnchanged
from ringscope.analysis.why.facts.incidents import FaultOver, IncidentOrigin
from ringscope.analysis.why.facts.keys import KeysOtherwise
from ringscope.analysis.why.minimal_causes import Actions, actions_of
from ringscope.checking.history.incidents import Incident, IncidentTracker
from ringscope.checking.properties.fault_free import recovery_ticks
from ringscope.events import AnyEvent, CopyStored, MembersJoined, MembersRemoved, MembersSuspected
from ringscope.simulation.observed_run import EventDispatcher
from ringscope.simulation.rerun import QueryError, Rerun

#: The most operations with a changed outcome that get a step.
_MAX_OPERATION_STEPS = 4
_REACTION_EVENTS = frozenset({MembersSuspected, MembersRemoved, MembersJoined, CopyStored})


class _Recording(NamedTuple):
    """A run up to tick `last`, by which the peers should have recovered from an incident.

    `later` holds the events from the incident's tick on that may be reactions to it.
    """

    incidents: IncidentTracker
    calls: CallTracker
    later: list[AnyEvent]
    last: int


class WhyIncident(msgspec.Struct, frozen=True, tag=True):
    """Query: why did peers or the network change in this tick, and what were the consequences?"""

    tick: int

    def answer(self, rerun: Rerun) -> Explanation:
        """Explain why peers started or stopped, or faults began or ended, in this tick.

        The explanation also shows the consequences. Raises `QueryError` if none of this happened.
        """
        incidents, calls, later, last = self._record(rerun)
        begun = [incident for incident in incidents.all if incident.began == self.tick]
        over = [fault for fault in incidents.faults if fault.ended == self.tick]
        if not (begun or over):
            raise QueryError(
                f"in tick {self.tick}, no peer started or stopped, and no fault began or ended"
            )
        ends = [new_step(FaultOver(self.tick, (), fault_fact(fault)), "root") for fault in over]
        answer: list[AnyFact] = [_origin(rerun, self.tick, [*begun, *over])]
        notes: list[AnyFact] = []
        effects = list(_reactions(begun, later, incidents))
        actions = actions_of(begun)
        if actions and calls.ids:
            answer += _find_cost(rerun, actions, last + 1)
            others = _other_outcomes(rerun, calls, frozenset(actions), self.tick)
            numbers = [got.transaction for got in others]
            comparison = OperationsUnchanged(last, (), tuple(map(str, actions)), numbers)
            # Without this condition, a run whose clients have finished would seem unharmed.
            if len(answer) == 1 and _has_later_operation(calls, self.tick):
                answer.append(comparison)
            elif others:
                notes.append(comparison)
            effects += others[:_MAX_OPERATION_STEPS]
        steps = in_order(
            incident_steps(begun), ends, (new_step(effect, "effect") for effect in effects)
        )
        question = f"What caused the change at tick {self.tick}?"
        return new_explanation(
            rerun, question, answer, steps, notes, tick=self.tick, without=actions
        )

    def _record(self, rerun: Rerun) -> _Recording:
        incidents = IncidentTracker()
        calls = CallTracker(rerun.scenario)
        later: list[AnyEvent] = []
        last = self.tick
        dispatcher = EventDispatcher([incidents])
        for span in rerun.spans(self.tick + recovery_ticks(rerun.scenario) + 1, self.tick):
            calls.on_tick(span)
            dispatcher.dispatch(span.events)
            last = span.number
            if last >= self.tick:
                later += [
                    e for e in span.events if type(e) in _REACTION_EVENTS and e.tick >= self.tick
                ]
        return _Recording(incidents, calls, later, last)


def _find_cost(rerun: Rerun, actions: Sequence[Action], recovered: int) -> list[KeysOtherwise]:
    """Return a fact on the keys that are damaged with `actions` and intact without, or [].

    Later faults may damage the same keys again. So if the run's last tick shows no difference, we
    also compare after `recovered` ticks, when the peers have had their time to recover.
    """
    without = frozenset(actions)
    for until in dict.fromkeys([rerun.until, recovered]):
        audits = KeyAudits(rerun, until)
        damaged = audits.damaged_keys()
        if not damaged:
            break
        if keys := [key for key in damaged if audits.is_intact_without(key, without)]:
            return [audits.describe_cost(keys, tuple(map(str, actions)))]
    return []


def _has_later_operation(calls: CallTracker, tick: int) -> bool:
    found = map(calls.find, calls.ids.values())
    return any(call and call.ended is not None and call.ended >= tick for call in found)


def _origin(rerun: Rerun, tick: int, incidents: Sequence[Incident]) -> IncidentOrigin:
    all_injected = set(rerun.injected)
    all_written = set(rerun.scenario.timeline)
    actions = actions_of(incidents)
    injected = []
    written = []
    others = []
    for action in actions:
        if action in all_injected:
            injected.append(str(action))
        elif action in all_written:
            written.append(str(action))
        else:
            others.append(str(action))
    if actions:
        return IncidentOrigin(tick, (), injected, written, others, "lines")
    has_error = any(incident.error for incident in incidents)
    return IncidentOrigin(tick, (), [], [], [], "code" if has_error else "settings")


def _reactions(
    begun: Sequence[Incident], later: Sequence[AnyEvent], incidents: IncidentTracker
) -> Iterator[AnyFact]:
    """Describe how the other peers reacted to the peer starts and stops in `begun`.

    `later` holds the events that followed. The reactions are changes of member lists, and copies of
    keys that were restored before the next start, stop or fault.
    """
    peers = [incident.peer for incident in begun if incident.peer and not incident.fault]
    if not peers:
        return
    yield from notice_facts(
        "suspected", (e for e in later if isinstance(e, MembersSuspected)), peers
    )
    yield from notice_facts("removed", (e for e in later if isinstance(e, MembersRemoved)), peers)
    yield from notice_facts("added", (e for e in later if isinstance(e, MembersJoined)), peers)
    yield from _restored_copies(begun[0].began, later, incidents)


def _restored_copies(
    tick: int, later: Sequence[AnyEvent], incidents: IncidentTracker
) -> Iterator[CopiesRestored]:
    """Describe the copies that stabilisation made before the first incident after `tick`."""
    end = min((incident.began for incident in incidents.all if incident.began > tick), default=inf)
    copies = [
        event
        for event in later
        if isinstance(event, CopyStored) and event.cause == "stabilisation" and event.tick < end
    ]
    if copies:
        holders = sorted({event.peer for event in copies})
        yield CopiesRestored(copies[0].tick, holders, copies[-1].tick, len(copies))


def _other_outcomes(
    rerun: Rerun, calls: CallTracker, without: Actions, tick: int
) -> list[ClientGot]:
    """Return the actual results of the operations that end differently if some actions are omitted.

    `without` holds these actions, all from `tick`. `calls` holds the operations of the actual run.
    """
    others = CallTracker(rerun.scenario)
    last_start = max(request_id.request.tick for request_id in calls.ids.values())
    until = last_start + rerun.scenario.operation_timeout + 1
    if until <= tick:
        return []
    for index, span in enumerate(rerun.spans_without(without, tick, until)):
        if index == 0:
            others.copy_events_before(calls, span.events[0].tick)
        others.on_tick(span)
    found = []
    for number, request in calls.ids.items():
        actual = calls.find(request)
        other = others.find(request)
        if not actual or not actual.outcome or actual.ended is None:
            continue
        if other is None or (other.outcome, other.value) != (actual.outcome, actual.value):
            name = rerun.cache.operations[number].asked
            found.append(
                ClientGot(actual.ended, (actual.client,), number, actual.outcome, name=name)
            )
    return found
