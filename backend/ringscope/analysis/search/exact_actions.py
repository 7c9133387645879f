"""Turn actions that leave something to chance into actions that state what happened in one run.

For example, `FAIL RANDOM` becomes `FAIL 3`, and random loss becomes the loss of certain messages.
`shrink` needs the exact form, because a random choice may change whenever another line is removed.
Each function here runs the scenario once.
"""

from collections.abc import Iterator
from contextlib import closing

from ringscope.actions.action import Action
from ringscope.actions.operations import OPERATIONS
from ringscope.actions.param_types import LinkSet
from ringscope.checking.history.incidents import IncidentTracker
from ringscope.emulnet.effect import CUT, LOST
from ringscope.events import (
    ActionApplied,
    AnyEvent,
    FaultBegan,
    MessagesSent,
    NodeFailed,
    OperationStarted,
    PeerFailed,
    PeerLeaving,
    PeerStarted,
)
from ringscope.simulation.cluster import Cluster
from ringscope.simulation.faults.fault import Fault, NetworkFault
from ringscope.simulation.faults.messages import MessageFault, single_message_faults
from ringscope.simulation.faults.network import Cut
from ringscope.simulation.faults.peers import Fail, Join, Kill, Leave, Restart
from ringscope.simulation.faults.steps import StepCrash
from ringscope.simulation.inputs import RunInputs
from ringscope.simulation.scenario import Scenario


def _events_of(scenario: Scenario, seed: int, trace: bool = False) -> Iterator[AnyEvent]:
    with closing(RunInputs.of(scenario, seed).cluster(trace)) as cluster:
        while cluster.tick < cluster.ticks:
            yield from cluster.advance(cluster.ticks)


def as_it_happened(scenario: Scenario, seed: int) -> list[Action]:
    """Return a timeline in which randomly chosen peers are named explicitly.

    The timeline also contains the actions of the course's built-in tests.
    """
    actions: list[Action] = []
    crashed: set[int] = set()
    # The (tick, peer) of each exception in a node. The resulting crash needs no action.
    raised: set[tuple[int, int]] = set()
    for event in _events_of(scenario, seed):
        tick = event.tick
        match event:
            case OperationStarted():
                actions.append(_operation_of(event, scenario))
            case NodeFailed(peer=peer):
                raised.add((tick, peer))
            case PeerFailed(peer=peer) if (tick, peer) not in raised:
                if not event.within:  # Otherwise a `StepCrash` fault has caused the crash.
                    actions.append(Fail(tick, peer))
                crashed.add(peer)
            case ActionApplied(action=Kill() as kill) if actions[-1:] == [Fail(tick, kill.peer)]:
                actions[-1] = kill  # The crash that we have just recorded was really a `KILL`.
            case PeerLeaving(peer=peer):
                actions.append(Leave(tick, peer))
            case PeerStarted(peer=peer) if peer in crashed:
                actions.append(Restart(tick, peer, event.keeps_store))
                crashed.remove(peer)
            case PeerStarted(peer=peer):
                is_initial_start = peer <= scenario.peers and tick == scenario.start_tick(peer)
                if not is_initial_start:
                    actions.append(Join(tick, peer))
            case FaultBegan(fault=NetworkFault() | StepCrash() as fault):
                actions.append(fault)
            case FaultBegan(fault=Fault(does="crashes")):
                pass  # The crashes of a fault such as `CHURN` are recorded one by one.
            case FaultBegan(fault=action) | ActionApplied(action=Fault(does="ends") as action):
                actions.append(action)
            case _:
                pass
    return actions


def _operation_of(event: OperationStarted, scenario: Scenario) -> Action:
    via = event.coordinator
    if workload := scenario.workload:
        return workload.request(event.tick, event.kind, event.key, event.operands, via)
    kind = OPERATIONS[event.kind]
    value = event.value if kind.stores else None
    return kind.of(event.tick, event.key, event.operands, value, via)


def as_single_messages(fault: MessageFault, scenario: Scenario, seed: int) -> list[Action]:
    """Return a separate fault for each message that `fault` drops, delays or duplicates."""
    singles: list[Action] = []
    cluster = RunInputs.of(scenario, seed).cluster(trace=True)
    while not cluster.finished:
        for event in cluster.step():
            if isinstance(event, MessagesSent):
                singles += _faults_for_hits(event, cluster, fault)
    return singles


def _faults_for_hits(event: MessagesSent, cluster: Cluster, fault: MessageFault) -> list[Action]:
    """Return a separate fault for each message of `event` that `fault` has just affected."""
    singles: list[Action] = []
    sent = list(zip(event.kinds, event.sources, event.targets, strict=True))
    for index, hits in cluster.network.hits[event.layer].items():
        message = sent[index]
        # A fault selects the n-th of the messages with the same kind, source and target.
        ordinal = sent[: index + 1].count(message)
        for hit in hits:
            if hit.fault != fault:
                continue
            lost, late, twice = single_message_faults(event.tick, *message, ordinal, hit.ticks)
            if hit.effect.outcome:
                singles.append(lost)
            elif hit.effect.copies:
                singles.append(twice)
            elif hit.ticks:
                singles.append(late)
    return singles


def as_cuts(fault: NetworkFault, scenario: Scenario, seed: int) -> list[Action]:
    """Return a `CUT` fault for each tick and sender that lost store messages during `fault`."""
    lost_to: dict[tuple[int, int], set[int]] = {}  # By (tick, source).
    for event in _events_of(scenario, seed, trace=True):
        if isinstance(event, MessagesSent) and event.layer == "store":
            for source, target, fate in zip(event.sources, event.targets, event.fates, strict=True):
                if fate in (LOST, CUT):
                    lost_to.setdefault((event.tick, source), set()).add(target)
    end = scenario.ticks if fault.end_tick is None else fault.end_tick
    return [
        Cut(tick, LinkSet((source,), tuple(sorted(targets))), tick + 1)
        for (tick, source), targets in lost_to.items()
        if fault.tick <= tick < end
    ]


def list_crash_ticks(fault: StepCrash, scenario: Scenario, seed: int) -> list[int]:
    """Return the ticks in which `fault` crashed its peer in the middle of a handler."""
    incidents = IncidentTracker()
    RunInputs.of(scenario, seed).run([incidents])
    return [
        incident.began for incident in incidents.all if incident.within and incident.action == fault
    ]
