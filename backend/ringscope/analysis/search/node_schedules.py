"""Adapt schedules to the peers' capabilities, so that a missing feature does not count as a bug."""

from collections.abc import Iterable, Iterator

from ringscope.actions.action import Action
from ringscope.actions.operations import ClientOperation
from ringscope.analysis.search.aimed import LATER_CLASSES
from ringscope.analysis.search.profiles import profile_of
from ringscope.analysis.search.values import GenerationContext, RandBelow
from ringscope.simulation.faults.network import Delay
from ringscope.simulation.faults.peers import Churn, Fail, Join, Leave, Restart
from ringscope.simulation.scenario import Scenario
from ringscope.workloads.draws import with_workload

#: The fault class that `reboots` generates. By default, only nodes that rely on a disk get it.
REBOOT = "reboot"
#: The fault class that the module `swarm` generates. By default, only users' nodes get it.
SWARM = "swarm"


def unfit_classes(scenario: Scenario) -> set[str]:
    """Return the names of the kinds of faults that are not tried by default on these peers.

    For example, the result contains "disk" if the peers of `scenario` use no disk.
    """
    capabilities = scenario.capabilities
    unfit = {"churn", "rejoin"} if capabilities.relies_on_disk else {REBOOT}
    unfit.update(profile_of(scenario).unfit_classes)
    unfit.update(name for name, rules in LATER_CLASSES.items() if scenario.rules < rules)
    if not capabilities.uses_disk:
        unfit.add("disk")
    if not capabilities.has_member_lists:
        unfit |= {"members", "rejoin", "exodus", "growth", "turnover"}
    if not capabilities.uses_ring:
        unfit.add("replicas")
    if not capabilities.has_clients:
        unfit.add("crowd")
    return unfit


def fit_faults(actions: Iterable[Action], scenario: Scenario) -> Iterator[Action]:
    """Yield `actions`, adapting or dropping the faults that the peers are not designed for.

    Peers that rely on a disk always restart with it. Peers without member lists never join or
    leave.
    """
    capabilities = scenario.capabilities
    needs_disk = capabilities.relies_on_disk
    has_lists = capabilities.has_member_lists
    size = scenario.peers
    for action in actions:
        if isinstance(action, Join | Leave) and not has_lists:
            continue
        if type(action) is Fail:
            action = profile_of(scenario).crash(action.tick, action.peer)
        if isinstance(action, Join) and action.peer > size:
            size = action.peer
        # These would bring a peer back without its disk.
        elif needs_disk and isinstance(action, Join | Churn):
            continue
        if needs_disk and isinstance(action, Restart):
            action = action.replace(keep=True)
        if has_lists or max(action.peers, default=0) <= size:
            yield action


def fit_operations(actions: Iterable[Action], scenario: Scenario, seed: int) -> Iterator[Action]:
    """Yield `actions`, adapting or dropping the client operations that the peers cannot handle.

    For peers that need numbers as values, "v7" becomes "7". If the node has a workload, the store's
    operations are replaced by requests that are drawn from the workload with `seed`.
    """
    capabilities = scenario.capabilities
    if capabilities.workload:
        yield from with_workload(
            actions, capabilities.workload, seed, scenario.ticks, scenario.peers
        )
        return
    has_numbers = writes_numbers(scenario)
    for action in profile_of(scenario).fit_clients(actions):
        if not isinstance(action, ClientOperation):
            yield action
        elif capabilities.handles(action.kind):
            if has_numbers and action.stores and action.value:
                action = action.replace(value=action.value.removeprefix("v"))
            yield action


def writes_numbers(scenario: Scenario) -> bool:
    """Return whether generated client operations must write numbers instead of values like "v7".

    They must if the peers may compute with values, and `scenario` itself writes only integers.
    """
    operations = (action for action in scenario.timeline if isinstance(action, ClientOperation))
    values = [operation.value or "" for operation in operations if operation.stores]
    are_numbers = bool(values) and all(value.lstrip("+-").isdecimal() for value in values)
    return are_numbers and scenario.capabilities.interprets_values


def reboots(scenario: Scenario, randbelow: RandBelow, at: GenerationContext) -> Iterator[Action]:
    """Yield faults that expose unsaved state: a delay of all messages, and many quick reboots.

    The faults usually begin as soon as all peers have started. The delay is needed because lost
    state, such as an unsaved vote, only matters when a message from before the crash arrives.
    """
    first = scenario.start_tick(scenario.peers) + 1
    if randbelow(3) == 0:
        first += randbelow(max(1, at.ticks - first))
    end = min(first + 100, at.ticks - 1)
    # The delay has no UNTIL, because changing its end would change its random draws and hinder
    # shrinking.
    if first < end:
        yield Delay(first, (0, 3 + randbelow(5)), None, None)
    for peer in sorted({1 + randbelow(at.peers) for _ in range(at.peers // 2 + 1)}):
        tick = first + randbelow(10)
        while tick < end:
            yield from (Fail(tick, peer), Restart(tick + 1, peer, keep=True))
            tick += 2 + randbelow(5)
