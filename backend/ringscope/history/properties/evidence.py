"""Find the properties that a run has not tested, although it must test them in order to pass."""

from collections.abc import Sequence

from ringscope.actions.operations import ClientOperation
from ringscope.history.properties import PropertySummary, faults
from ringscope.history.properties.nodes import Code, Eventually, Invariant
from ringscope.history.properties.store import Consistency, Replicas
from ringscope.scenario import Scenario


def lacking_evidence(
    scenario: Scenario, properties: Sequence[PropertySummary]
) -> list[PropertySummary]:
    """Return the properties that the run must test in order to pass, but has left unchecked.

    A run must test the user's invariants and liveness conditions. It must also test consistency if
    it has clients, unless they only write and the property "replicas" holds.

    Other properties are optional. For example, a run without keys cannot test durability. But if
    the run shows nothing beyond "no exception was raised", they are returned too.

    An invariant whose inputs never changed is not returned. It may state that something never
    happens, and then correct code cannot exercise it.
    """
    holding = {
        summary.name for summary in properties if summary.standing == "holds" or summary.unchanged
    }
    unchecked = [summary for summary in properties if summary.is_unchecked]
    unchecked = [summary for summary in unchecked if summary.name not in {faults.NAME, *holding}]
    if not unchecked or holding <= {Code.name}:
        return unchecked
    needed = {Invariant.name, Eventually.name, *scenario.capabilities.flawed_claims}
    operations = (action for action in scenario.timeline if isinstance(action, ClientOperation))
    if any(Replicas.name not in holding or not operation.writes for operation in operations):
        needed.add(Consistency.name)
    return [summary for summary in unchecked if summary.name in needed]
