"""Explain how a user's code came to break an invariant or liveness condition, or to raise."""

from collections.abc import Collection, Iterator

from ringscope.events import NodeFailed
from ringscope.history.incidents import Incident
from ringscope.simulation.rerun import Rerun
from ringscope.why.causes import CauseTracker
from ringscope.why.explanation import ExplanationStep, in_order
from ringscope.why.missing_messages import MissingMessages
from ringscope.why.nodes.counterexample import Counterexample
from ringscope.why.nodes.handler_calls import HandlerCall, HandlerTracker
from ringscope.why.nodes.handler_steps import call_steps, store_changes
from ringscope.why.nodes.story import Story, calls_leading_to, record_story, story_ticks
from ringscope.why.nodes.suspects import stem
from ringscope.why.nodes.waiting import waiting_step

#: A *symptom* is a call that changed a value which the false condition reads. These are the most
#: changes per peer that count as symptoms, and the most symptoms that get a step.
_CHANGES, _SYMPTOMS = 3, 4
#: The most steps for calls before an exception, for stuck peers, and for missing messages.
_BEFORE, _STUCK, _MISSING = 3, 2, 2


def claim_steps(
    rerun: Rerun,
    found: Counterexample,
    roots: Collection[Incident],
    incidents: CauseTracker,
    is_stuck: bool,
) -> list[ExplanationStep]:
    """Return the steps that explain how an invariant or liveness condition came to be false.

    Args:
        found: The peers and values that make the condition false.
        roots: The proven root causes.
        is_stuck: Whether the problem is that the values did not change. Steps on what the peers are
            waiting for are then added.
    """
    ticks = story_ticks(rerun, found.tick)
    handlers = record_story(rerun, ticks, found.peers[:_SYMPTOMS])
    calls, symptoms = handlers.calls(ticks.start, found.tick), [*_symptoms(handlers, found)]
    written = {change.new for call in symptoms for change in call.changes if "'" in change.new}
    story = Story(rerun.cache.operations, calls, symptoms, written, is_stuck)
    story.show({call.peer: call for call in reversed(symptoms)}.values(), _SYMPTOMS - 1)
    story.show((call for call in symptoms if call.name != "start" or call.is_restart), 1)
    story.show(calls_leading_to(symptoms[0] if symptoms else None, 1))
    story.show_causes(roots, incidents, found.tick)
    steps = story.steps()
    missing = [*MissingMessages(story.missed, incidents, found.tick).steps()][:_MISSING]
    stuck = [*found.values][:_STUCK] if is_stuck else ()
    waits = [
        step for peer in stuck for step in waiting_step(handlers, peer, ticks.start, found.tick)
    ]
    return in_order(steps, missing, waits)


def _symptoms(handlers: HandlerTracker, found: Counterexample) -> Iterator[HandlerCall]:
    """Yield the calls that last changed the variables that make a condition false, latest first."""
    for change in reversed(found.last_changes(_CHANGES)):
        names = {*map(stem, change.places())}
        calls = [
            call for call in handlers.calls(change.tick, change.tick) if call.peer == change.peer
        ]
        changes = {call: [*call.changes, *store_changes(call)] for call in calls}
        named = [call for call in calls if names & {stem(change.name) for change in changes[call]}]
        acting = [call for call in calls if changes[call]]
        yield from (named or acting)[-1:]


def error_steps(rerun: Rerun, peer: int, tick: int) -> list[ExplanationStep]:
    """Explain an exception of `peer` in `tick`: show the failed handler call and earlier calls.

    The list is empty if no call of `peer` failed in `tick`.
    """
    ticks, scenario = story_ticks(rerun, tick), rerun.scenario
    handlers = record_story(rerun, ticks, [peer])
    calls = handlers.calls(ticks.start, tick)
    peer_calls = [call for call in calls if (call.peer, call.tick) == (peer, tick)]
    failed = [
        call for call in peer_calls if any(isinstance(event, NodeFailed) for event in call.events)
    ]
    if not failed:
        return []
    if not (scenario.capabilities.shows_variables and failed[0].is_handler):
        return call_steps([failed[0], *calls_leading_to(failed[0], _BEFORE)][::-1])
    story = Story(rerun.cache.operations, calls[: calls.index(failed[0]) + 1], failed)
    story.show([failed[0], *calls_leading_to(failed[0], _BEFORE)])
    return story.steps()
