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
    others = OperationTracker()
    EventDispatcher([others]).dispatch(without)
    same = (
        e
        for e in others.operations.values()
        if (e.started, e.key) == (operation.started, operation.key)
    )
    if (usual := next(same, None)) is None:
        return fact, []
    if has_to_fail_by_crashes(fact.check):
        new = sorted(answered - {*usual.replicas})
        stored = [e for e in events if isinstance(e, CopyStored) and e.key == operation.key]
        first = {
            e.peer: e for e in reversed(stored) if e.peer in new and e.tick < operation.started
        }
        copies = merge_facts(
            CopiesChanged(e.tick, (e.peer,), e.key, e.value) for e in first.values()
        )
        return replace(fact, how="quorum", peers=new), [*map(new_step, copies)]
    if len(answered) != (count := len({answer.peer for answer in usual.answers})):
        return replace(fact, how="count", peers=sorted(answered), usual=count), []
    return fact, []
