"""How many peers may lose their state before a user's store is no longer expected to be right.

No protocol keeps data if all its copies are erased, one after the other.  The assumption `crashes`
does not rule that out, because it only limits the peers that are down at the same time.  So the
search counts the *different* peers that have lost their state in a run.  It checks consistency and
durability until that count exceeds `max_lost_peers`.

The count comes only from crashes and restarts, so it does not matter where a node keeps its data.
"""

from collections.abc import Iterable

from ringscope.events import AnyEvent, PeerFailed, PeerLeft, PeerStarted
from ringscope.scenario import Scenario

_CHANGES_OF_PEERS = frozenset({PeerStarted, PeerFailed, PeerLeft})


def crash_loses_state(scenario: Scenario) -> bool:
    """Return whether the peers of `scenario` have no disk, so that each crash erases one."""
    return not scenario.capabilities.uses_disk


def max_lost_peers(scenario: Scenario, size: int) -> int:
    """Return how many peers of a group of `size` may lose their state.

    That is the assumption `crashes`.  Without it, it is `tolerates`, but at least 1.  One peer
    always has to keep its state.
    """
    assumed = scenario.assumptions
    if assumed.crashes is not None:
        return min(assumed.most_crashed(size), size - 1)
    return min(max(1, scenario.capabilities.recovery.may_be_down(size)), size - 1)


def find_excess_loss(scenario: Scenario, events: Iterable[AnyEvent]) -> int | None:
    """Return the first tick in which too many peers had lost their state; None if there is none.

    A peer loses its state when it crashes without a disk, or restarts without its disk.  A peer
    that leaves has time to pass its state on, and only makes the group smaller.
    """
    group, is_diskless = set(range(1, scenario.peers + 1)), crash_loses_state(scenario)
    crashed, lost = set[int](), set[int]()
    for event in [event for event in events if type(event) in _CHANGES_OF_PEERS]:
        match event:
            case PeerFailed(peer=peer):
                (lost if is_diskless else crashed).add(peer)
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
