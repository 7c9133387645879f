"""Explain why a peer crashed, started or left, or a fault began or ended, and what followed."""

from collections.abc import Iterator, Sequence

import msgspec

from ringscope.events import AnyEvent, CopyStored, MembersJoined, MembersRemoved, MembersSuspected
from ringscope.history.incidents import Incident, IncidentTracker
from ringscope.history.properties.calm import recovery_ticks
from ringscope.simulation.play import EventDispatcher
from ringscope.simulation.rerun import QueryError, Rerun
from ringscope.why.alternatives import CallTracker
from ringscope.why.causes import fault_fact, incident_steps, noticed
from ringscope.why.explanation import Explanation, in_order, new_explanation, new_step
from ringscope.why.facts import AnyFact
from ringscope.why.facts.clients import ClientGot, CopiesRestored
from ringscope.why.facts.incidents import FaultOver, IncidentOrigin
from ringscope.why.facts.otherwise import OperationsUnchanged
from ringscope.why.minimal_causes import Actions, actions_of

#: The most operations with a changed outcome that get a step.
_LISTED = 4
_FOLLOWED = frozenset({MembersSuspected, MembersRemoved, MembersJoined, CopyStored})


class WhyIncident(msgspec.Struct, frozen=True, tag=True):
    """Query: why did peers or the network change in this tick, and what were the consequences?"""

    tick: int

    def answer(self, rerun: Rerun) -> Explanation:
        """Explain which actions caused the changes in this tick, and what followed from them.

        Raises `QueryError` if no peer changed and no fault began or ended in this tick.
        """
        incidents, calls, later = IncidentTracker(), CallTracker(rerun.scenario), []
        last = self.tick
        dispatcher = EventDispatcher([incidents])
        for span in rerun.spans(self.tick + recovery_ticks(rerun.scenario) + 1, self.tick):
            calls.on_tick(span)
            dispatcher.dispatch(span.events)
            last = span.number
            if last >= self.tick:
                later += [e for e in span.events if type(e) in _FOLLOWED and e.tick >= self.tick]
        begun = [one for one in incidents.all if one.began == self.tick]
        over = [one for one in incidents.faults if one.ended == self.tick]
        if not (begun or over):
            raise QueryError(f"no peer changed, and no fault began or ended, in tick {self.tick}")
        ends = [new_step(FaultOver(self.tick, (), fault_fact(one)), "root") for one in over]
        answer: list[AnyFact] = [_origin(rerun, self.tick, [*begun, *over])]
        effects = [*_reactions(begun, later, incidents)]
        if (actions := actions_of(begun)) and calls.ids:
            others = _other_outcomes(rerun, calls, Actions(actions), self.tick)
            numbers = [one.transaction for one in others]
            answer.append(OperationsUnchanged(last, (), tuple(map(str, actions)), numbers))
            effects += others[:_LISTED]
        steps = in_order(incident_steps(begun), ends, (new_step(one, "effect") for one in effects))
        question = f"Why did that happen at tick {self.tick}?"
        return new_explanation(rerun, question, answer, steps, tick=self.tick, without=actions)


def _origin(rerun: Rerun, tick: int, incidents: Sequence[Incident]) -> IncidentOrigin:
    injected, written = {*rerun.injected}, {*rerun.scenario.timeline}
    actions = actions_of(incidents)
    return IncidentOrigin(
        tick,
        (),
        [str(one) for one in actions if one in injected],
        [str(one) for one in actions if one in written and one not in injected],
        [str(one) for one in actions if one not in written and one not in injected],
        "lines" if actions else "code" if any(one.error for one in incidents) else "settings",
    )


def _reactions(
    begun: Sequence[Incident], later: Sequence[AnyEvent], incidents: IncidentTracker
) -> Iterator[AnyFact]:
    """Yield facts on how member lists and copies changed after peers started or stopped.

    Restored copies are counted only until the next incident.
    """
    peers = [one.peer for one in begun if one.peer and not one.fault]
    if not peers:
        return
    yield from noticed("suspected", (e for e in later if isinstance(e, MembersSuspected)), peers)
    yield from noticed("removed", (e for e in later if isinstance(e, MembersRemoved)), peers)
    yield from noticed("added", (e for e in later if isinstance(e, MembersJoined)), peers)
    end = min((one.began for one in incidents.all if one.began > begun[0].began), default=None)
    stored = (one for one in later if isinstance(one, CopyStored) and one.cause == "stabilisation")
    if copies := [one for one in stored if end is None or one.tick < end]:
        holders = sorted({one.peer for one in copies})
        yield CopiesRestored(copies[0].tick, holders, copies[-1].tick, len(copies))


def _other_outcomes(
    rerun: Rerun, calls: CallTracker, without: Actions, tick: int
) -> list[ClientGot]:
    """Return a fact for each finished operation that ends differently without some actions.

    `without` holds these actions, and `tick` is the tick in which they were applied.
    """
    others = CallTracker(rerun.scenario)
    until = (
        max(one.request.tick for one in calls.ids.values()) + rerun.scenario.operation_timeout + 1
    )
    if until <= tick:
        return []
    for place, span in enumerate(rerun.spans_without(without, tick, until)):
        if place == 0:
            others.begin_like(calls, span.events[0].tick)
        others.on_tick(span)
    found = []
    for number, request in calls.ids.items():
        own, other = calls.find(request), others.find(request)
        if (
            own
            and own.outcome
            and own.ended is not None
            and own.outcome != (other and other.outcome)
        ):
            name = rerun.cache.operations[number].asked
            found.append(ClientGot(own.ended, (own.client,), number, own.outcome, name=name))
    return found
