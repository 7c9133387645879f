"""Decide how many peers may lose their data before a user's store is no longer blamed for errors.

No protocol can keep data if all copies are erased, one after the other. A limit on how many peers
are down at the same time does not prevent that. So we count the *different* peers that have lost
their state in a run. Above `max_lost_peers`, consistency and durability are no longer checked.

The count is based on crashes and restarts, so it does not matter where a node keeps its data.
"""

from collections.abc import Iterable

from ringscope.events import AnyEvent, PeerFailed, PeerLeft, PeerStarted
from ringscope.simulation.scenario import Scenario

_CHANGES_OF_PEERS = frozenset({PeerStarted, PeerFailed, PeerLeft})


def crash_loses_state(scenario: Scenario) -> bool:
    """Return whether the peers of `scenario` use no disk, so that a crash erases a peer's state."""
    return not scenario.capabilities.uses_disk


def max_lost_peers(scenario: Scenario, size: int) -> int:
    """Return how many different peers, in a group of `size`, may lose their state in one run.

    If the node declares the assumption `crashes`, that is the limit. Otherwise the limit is the
    number of failures that the node tolerates, but at least 1. It never exceeds `size - 1`.
    """
    assumed = scenario.assumptions
    if assumed.crashes is not None:
        return min(assumed.most_crashed(size), size - 1)
    return min(max(1, scenario.capabilities.recovery.may_be_down(size)), size - 1)


def find_excess_loss(scenario: Scenario, events: Iterable[AnyEvent]) -> int | None:
    """Return the first tick at which too many peers had lost their state, or None.

    A peer loses its state if it crashes and uses no disk, or if it restarts without its disk. A
    peer that leaves has time to hand its state over, so it only makes the group smaller.
    """
    group = set(range(1, scenario.peers + 1))
    is_diskless = crash_loses_state(scenario)
    crashed = set[int]()
    lost = set[int]()
    for event in [event for event in events if type(event) in _CHANGES_OF_PEERS]:
        match event:
            case PeerFailed(peer=peer) if is_diskless:
                lost.add(peer)
            case PeerFailed(peer=peer):
                crashed.add(peer)
            case PeerStarted(peer=peer):
                if peer in crashed and not event.keeps_store:
                    lost.add(peer)
                crashed.discard(peer)
                group.add(peer)
            case PeerLeft(peer=peer):
                group.discard(peer)
        if len(lost) > max_lost_peers(scenario, len(group)):
            return event.tick
    return None
