"""What a run has to have checked to count as a success."""

from collections.abc import Sequence

from ringscope.actions.operations import ClientOperation
from ringscope.history.properties import PropertySummary, faults
from ringscope.history.properties.nodes import Code, Eventually, Invariant
from ringscope.history.properties.store import Consistency, Replicas
from ringscope.scenario import Scenario


def lacking_evidence(
    scenario: Scenario, properties: Sequence[PropertySummary]
) -> list[PropertySummary]:
    """Return the properties that a run has not put to the test, and cannot pass without.

    A run without keys says nothing about durability, and may pass by its member lists.  But not to
    raise an exception is too little, and an author's claims must be checked.  So must some answers
    if clients ask, unless they only write and their copies were checked.

    An invariant that was never at stake may say that something never happens, and sound code can do
    no better.  So the run's headline names it, but it is not lacking.
    """
    holding = {one.name for one in properties if one.standing == "holds" or one.unchanged}
    unchecked = [one for one in properties if one.is_unchecked]
    unchecked = [one for one in unchecked if one.name not in {faults.NAME, *holding}]
    if not unchecked or holding <= {Code.name}:
        return unchecked
    needed = {Invariant.name, Eventually.name, *scenario.capabilities.flawed_claims}
    asked = (one for one in scenario.timeline if isinstance(one, ClientOperation))
    if any(Replicas.name not in holding or not one.writes for one in asked):
        needed.add(Consistency.name)
    return [one for one in unchecked if one.name in needed]
