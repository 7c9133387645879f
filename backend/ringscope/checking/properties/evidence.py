"""Decide which properties must have been checked before a run or a failure search may pass.

Finding no violation proves nothing if none could have been seen. `find_unproven` is the only rule
for this. A run applies it to its own verdicts, and a search to those of all its runs together.

A property counts as checked after these events:

- replicas: A key is stored on its replicas.
- durability: A write is acknowledged. If a user's node keeps the write outside `store`, checking
  begins after clients have read each key.
- consistency: A client gets an answer about a key that was written earlier. Workloads have more
  rules.
- completeness, agreement, accuracy: The group has two members.
- progress: A client gets an answer. A user's node needs one successful operation, and one answer
  after the last fault.
- convergence: A key has two copies.
- code, eventually, detection: A peer of a user's node does something after its start.
- invariant: A value that the invariant reads has changed. Until then, the invariant is *never
  exercised*.
"""

from collections.abc import Collection, Iterable, Sequence
from enum import IntEnum

from ringscope.actions.action import Action
from ringscope.actions.operations import ClientOperation
from ringscope.checking.properties import PropertySummary, assumptions, faults
from ringscope.checking.properties.nodes import Code, Eventually, Invariant
from ringscope.checking.properties.store import Consistency, Replicas
from ringscope.simulation.scenario import Scenario

#: The properties that have nothing to check unless clients send requests.
_OF_CLIENTS = frozenset({"replicas", "durability", "consistency", "progress", "convergence"})


class Requests(IntEnum):
    """What the clients of a run request. Each member requires more evidence than the one before."""

    NONE = 0
    ONLY_WRITES = 1
    READS = 2

    @classmethod
    def of(cls, actions: Iterable[Action]) -> "Requests":
        """Classify the client operations among `actions`."""
        found = cls.NONE
        for action in actions:
            if isinstance(action, ClientOperation):
                if not action.writes:
                    return cls.READS
                found = cls.ONLY_WRITES
        return found


def find_unproven(
    scenario: Scenario,
    names: Collection[str],
    proven: Collection[str],
    requests: Requests,
    promised: Collection[str] = (),
) -> list[str]:
    """Return the properties that need evidence for a pass, but have none.

    These need evidence:

    - The user's invariants and liveness conditions.
    - Consistency, if clients send requests.
    - The properties that the node lists, and those in `promised`.
    - Some property other than "code". A node that has no other lacks "invariant", unless it checks
      itself with `assert`.

    Args:
        names: All properties of the peers of `scenario`.
        proven: The properties for which there is evidence.
    """
    peers = scenario.capabilities
    unproven = [name for name in names if name not in proven]
    if set(names) == {Code.name} and not peers.checks_itself():
        return [*unproven, Invariant.name]
    if not unproven or set(proven) <= {Code.name}:
        return unproven
    required = set(peers.listed_properties)
    if peers.has_clients and not requests:
        required -= _OF_CLIENTS  # The scenario tests something else, such as an election.
    if Consistency.name in proven:
        # Clients got answers. Progress is then unchecked only if no request follows the last fault.
        required.discard("progress")
    required |= {Invariant.name, Eventually.name, *peers.flawed_conditions, *promised}
    if requests is Requests.READS or (requests and Replicas.name not in proven):
        required.add(Consistency.name)
    if Consistency.name in proven:
        # A node may expose no copies for these two properties to compare. A violation would then
        # still show up as a wrong answer.
        required -= {"durability", "convergence"}
    return [name for name in unproven if name in required]


def lacking_evidence(
    scenario: Scenario, properties: Sequence[PropertySummary]
) -> list[PropertySummary]:
    """Return the properties that a run must test in order to pass, but has left unchecked.

    If the node needs an invariant and has none, the result has an entry that is not in
    `properties`.
    """
    note_names = assumptions.NAME, faults.NAME
    by_name = {summary.name: summary for summary in properties if summary.name not in note_names}
    proven = {name for name, summary in by_name.items() if summary.standing == "holds"}
    unproven = find_unproven(scenario, by_name, proven, Requests.of(scenario.timeline))
    summaries = (by_name.get(name) or missing_invariant(scenario) for name in unproven)
    return [summary for summary in summaries if summary.is_unchecked]


def missing_invariant(scenario: Scenario) -> PropertySummary:
    """Return the verdict on "invariant" for a node that has no property other than "code"."""
    text = (
        f"{scenario.capabilities.name} has no invariant or other property, so only exceptions were "
        "checked. Add a static method whose name begins with invariant. If checking for "
        "exceptions is enough, write properties = [] in the class."
    )
    return PropertySummary(Invariant.name, "open", text, None, True, "unchecked", checked=0)
