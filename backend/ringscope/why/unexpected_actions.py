"""Explain why a grading check failed although the protocol behaved correctly.

This happens when extra actions create a situation that the course's test does not expect.
"""

from collections.abc import Sequence

from msgspec.structs import replace

from ringscope.events import AnyEvent, CopyStored
from ringscope.history.operations import OperationTracker, OperationView
from ringscope.simulation.play import EventDispatcher
from ringscope.why.causes import merge_facts
from ringscope.why.check_subjects import has_to_fail_by_crashes
from ringscope.why.explanation import ExplanationStep, new_step
from ringscope.why.facts.clients import CopiesChanged
from ringscope.why.facts.verdicts import CheckOutgrown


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
    facts = [CopiesChanged(e.tick, (e.peer,), e.key, e.value) for e in first.values()]
    return [new_step(fact) for fact in merge_facts(facts)]
