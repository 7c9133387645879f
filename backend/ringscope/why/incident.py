"""Explain why a peer crashed, started or left, or a fault began or ended, and what followed."""

from collections.abc import Iterator, Sequence

import msgspec

from ringscope.events import AnyEvent, CopyStored, MembersJoined, MembersRemoved, MembersSuspected
from ringscope.history.incidents import Incident, IncidentTracker
from ringscope.history.properties.calm import recovery_ticks
from ringscope.simulation.play import EventDispatcher
from ringscope.simulation.rerun import QueryError, Rerun
from ringscope.why.alternatives import CallTracker
from ringscope.why.causes import fault_fact, incident_steps, notice_facts
from ringscope.why.explanation import Explanation, in_order, new_explanation, new_step
from ringscope.why.facts import AnyFact
from ringscope.why.facts.clients import ClientGot, CopiesRestored
from ringscope.why.facts.counterfactuals import OperationsUnchanged
from ringscope.why.facts.incidents import FaultOver, IncidentOrigin
from ringscope.why.minimal_causes import Actions, actions_of

#: The most operations with a changed outcome that get a step.
_MAX_OPERATION_STEPS = 4
_REACTION_EVENTS = frozenset({MembersSuspected, MembersRemoved, MembersJoined, CopyStored})


class WhyIncident(msgspec.Struct, frozen=True, tag=True):
    """Query: why did peers or the network change in this tick, and what were the consequences?"""

    tick: int

    def answer(self, rerun: Rerun) -> Explanation:
        """Explain why peers started or stopped, or faults began or ended, in this tick.

        The explanation also shows the consequences. Raises `QueryError` if none of this happened.
        """
        incidents, calls, later = IncidentTracker(), CallTracker(rerun.scenario), []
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
        begun = [incident for incident in incidents.all if incident.began == self.tick]
        over = [fault for fault in incidents.faults if fault.ended == self.tick]
        if not (begun or over):
            raise QueryError(
                f"in tick {self.tick}, no peer started or stopped, and no fault began or ended"
            )
        ends = [new_step(FaultOver(self.tick, (), fault_fact(fault)), "root") for fault in over]
        answer: list[AnyFact] = [_origin(rerun, self.tick, [*begun, *over])]
        effects = [*_reactions(begun, later, incidents)]
        if (actions := actions_of(begun)) and calls.ids:
            others = _other_outcomes(rerun, calls, Actions(actions), self.tick)
            numbers = [got.transaction for got in others]
            answer.append(OperationsUnchanged(last, (), tuple(map(str, actions)), numbers))
            effects += others[:_MAX_OPERATION_STEPS]
        steps = in_order(
            incident_steps(begun), ends, (new_step(effect, "effect") for effect in effects)
        )
        question = f"What caused the change at tick {self.tick}?"
        return new_explanation(rerun, question, answer, steps, tick=self.tick, without=actions)


def _origin(rerun: Rerun, tick: int, incidents: Sequence[Incident]) -> IncidentOrigin:
    injected, written = {*rerun.injected}, {*rerun.scenario.timeline}
    actions = actions_of(incidents)
    return IncidentOrigin(
        tick,
        (),
        [str(action) for action in actions if action in injected],
        [str(action) for action in actions if action in written and action not in injected],
        [str(action) for action in actions if action not in written and action not in injected],
        "lines"
        if actions
        else "code"
        if any(incident.error for incident in incidents)
        else "settings",
    )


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
    end = min(
        (incident.began for incident in incidents.all if incident.began > begun[0].began),
        default=None,
    )
    stored = (
        event for event in later if isinstance(event, CopyStored) and event.cause == "stabilisation"
    )
    if copies := [event for event in stored if end is None or event.tick < end]:
        holders = sorted({event.peer for event in copies})
        yield CopiesRestored(copies[0].tick, holders, copies[-1].tick, len(copies))


def _other_outcomes(
    rerun: Rerun, calls: CallTracker, without: Actions, tick: int
) -> list[ClientGot]:
    """Return the actual results of the operations that end differently if some actions are omitted.

    `without` holds these actions, all from `tick`. `calls` holds the operations of the actual run.
    """
    others = CallTracker(rerun.scenario)
    until = (
        max(request_id.request.tick for request_id in calls.ids.values())
        + rerun.scenario.operation_timeout
        + 1
    )
    if until <= tick:
        return []
    for index, span in enumerate(rerun.spans_without(without, tick, until)):
        if index == 0:
            others.copy_events_before(calls, span.events[0].tick)
        others.on_tick(span)
    found = []
    for number, request in calls.ids.items():
        actual, other = calls.find(request), others.find(request)
        if (
            actual
            and actual.outcome
            and actual.ended is not None
            and actual.outcome != (other and other.outcome)
        ):
            name = rerun.cache.operations[number].asked
            found.append(
                ClientGot(actual.ended, (actual.client,), number, actual.outcome, name=name)
            )
    return found
