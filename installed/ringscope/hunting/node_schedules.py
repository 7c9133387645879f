"""Fits schedules to a user's node: no search should blame it for what it was not written for."""

from collections.abc import Iterable, Iterator

from ringscope.actions.action import Action
from ringscope.actions.operations import ClientOperation, Create, Update
from ringscope.faults.network import Delay
from ringscope.faults.peers import Churn, Fail, Join, Leave, Restart
from ringscope.history.membership_matrix import has_member_lists
from ringscope.hunting.values import GenerationContext, RandBelow
from ringscope.scenario import Scenario

#: The class of `reboots`; by default only nodes that use their disk get it.
REBOOT = "reboot"


def unfit_classes(scenario: Scenario) -> set[str]:
    """Return the classes of faults that are not tried unless they are named."""
    code = scenario.code
    if code is None:
        return {REBOOT}
    unfit = {"churn", "rejoin"} if code.uses_disk else {"disk", REBOOT}
    if not has_member_lists(scenario):
        unfit |= {"members", "rejoin", "exodus", "growth", "turnover"}
    if not code.uses_ring:
        unfit.add("replicas")
    return unfit if code.operations else unfit | {"crowd"}


def fit_faults(actions: Iterable[Action], scenario: Scenario) -> Iterator[Action]:
    """Yield `actions` such that no disk in use is lost, and peers without lists stay the same."""
    uses_disk = scenario.code is not None and scenario.code.uses_disk
    size = scenario.peers
    for action in actions:
        if isinstance(action, Join | Leave) and not has_member_lists(scenario):
            continue
        if isinstance(action, Join) and action.peer > size:
            size = action.peer
        elif uses_disk and isinstance(action, Join | Churn):  # they bring peers back empty
            continue
        if has_member_lists(scenario) or max(action.peers, default=0) <= size:
            yield action.replace(keep=True) if uses_disk and isinstance(action, Restart) else action


def fit_operations(actions: Iterable[Action], scenario: Scenario) -> Iterator[Action]:
    """Yield `actions` with only operations that the node handles.

    They write numbers if those of the scenario do: the node may compute with them.
    """
    assert scenario.code is not None
    handled = scenario.code.operations
    values = [one.value or "" for one in scenario.timeline if isinstance(one, Create | Update)]
    has_numbers = values and all(value.lstrip("+-").isdecimal() for value in values)
    for action in actions:
        if isinstance(action, Create | Update) and action.value and has_numbers:
            action = action.replace(value=action.value.removeprefix("v"))
        if not isinstance(action, ClientOperation) or action.kind in handled:
            yield action


def reboots(scenario: Scenario, randbelow: RandBelow, at: GenerationContext) -> Iterator[Action]:
    """Yield many crashes of one tick while messages are late, mostly from the start of the run on.

    What a node should have saved, such as its vote, is missed only by a message from before.
    """
    first = scenario.start_tick(scenario.peers) + 1
    first += 0 if randbelow(3) else randbelow(max(1, at.ticks - first))
    end = min(first + 100, at.ticks - 1)
    if first < end:  # an UNTIL is part of its random draws, and would keep a finding from shrinking
        yield Delay(first, (0, 3 + randbelow(5)), None, None)
    for peer in sorted({1 + randbelow(at.peers) for _ in range(at.peers // 2 + 1)}):
        tick = first + randbelow(10)
        while tick < end:
            yield from (Fail(tick, peer), Restart(tick + 1, peer, True))
            tick += 2 + randbelow(5)
