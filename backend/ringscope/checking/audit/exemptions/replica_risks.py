"""Track periods in which a key may get wrong answers because its replicas do not all agree."""

from collections import defaultdict

from ringscope.checking.audit.exemptions.key_risks import OLDEST_VERSION, KeyRisk
from ringscope.events import (
    AnyEvent,
    MembersJoined,
    MembersRemoved,
    OperationEnded,
    OperationStarted,
    PeerFailed,
    PeerLeaving,
    PeerLeft,
    PeerStarted,
)
from ringscope.simulation.scenario import Scenario


def _replicas_and_holders(risk: KeyRisk) -> set[int]:
    return {*risk.group.replicas(risk.key or ""), *risk.copies.held}


class QuorumsMissed(KeyRisk):
    """Finds the periods in which clients use a key while its replicas may differ.

    This matters only if read and write quorums do not overlap. With R = 1 and N = 3, a read right
    after a write may go to a replica that the write has not reached yet. Once all three replicas
    have the copy, every quorum gives the same answer.
    """

    def __init__(self, scenario: Scenario, key: str | None) -> None:
        super().__init__(scenario, key)
        self._in_progress: dict[int, OperationStarted] = {}  # by transaction

    def observe(self, event: AnyEvent) -> None:
        """Track the operations on the key that are in progress."""
        if isinstance(event, OperationStarted):
            self._in_progress[event.transaction] = event
        elif isinstance(event, OperationEnded):
            del self._in_progress[event.transaction]

    def has_cause(self) -> bool:
        """Return whether clients use the key during another write, or while its copies differ."""
        pending = self._in_progress
        held = self.copies.held
        if len(pending) > 1 and any(operation.writes for operation in pending.values()):
            return True
        peers = _replicas_and_holders(self).union(
            *(operation.replicas for operation in pending.values())
        )
        versions = {held.get(peer, OLDEST_VERSION) for peer in peers}
        # Versions created by the pending write do not count, since they cannot mislead that write.
        writers = [transaction for _, transaction, _ in versions if transaction not in pending]
        return bool(pending) and len(writers) > 1


class Turnover(KeyRisk):
    """Finds the periods from when a replica of the key leaves or returns until the group adapts.

    The group has adapted when the member lists and the copies of the key are up to date.

    Attributes:
        moved: The tick at which each peer left or returned. An entry is removed once all member
            lists are correct about the peer.
    """

    def __init__(self, scenario: Scenario, key: str | None) -> None:
        super().__init__(scenario, key)
        self.moved: dict[int, int] = {}
        self._serving: set[int] = set()  # The peers that have ever been replicas or holders.
        # The member list of each peer that is up.
        self._lists: dict[int, set[int]] = defaultdict(set)

    def observe(self, event: AnyEvent) -> None:
        """Update the member lists, and the record of peers that left or returned, from `event`."""
        incarnations = self.group.presence.incarnations
        moved = self.moved
        match event:
            case MembersJoined():
                for observer, member in zip(event.observers, event.members, strict=True):
                    self._lists[observer].add(member)
            case MembersRemoved():
                for observer, member in zip(event.observers, event.members, strict=True):
                    self._lists[observer].discard(member)
                    # A returned peer may restart its heartbeat at 0, and so appear silent.
                    if member in incarnations and incarnations[member].origin != "first":
                        moved.setdefault(member, incarnations[member].started)
            case PeerFailed() | PeerLeft():
                self._lists.pop(event.peer, None)
            case OperationStarted():  # A returned coordinator may have an outdated ring.
                self._serving |= {*event.replicas, *(moved.keys() & {event.coordinator})}
        if self.is_used or isinstance(event, OperationStarted):
            self._serving |= _replicas_and_holders(self)
        self.moved = {peer: tick for peer, tick in moved.items() if not self._has_settled(peer)}
        match event:
            case PeerLeaving():
                self.moved.setdefault(event.peer, event.tick)
            case PeerStarted() if incarnations[event.peer].origin != "first":
                self.moved.setdefault(event.peer, event.tick)

    def has_cause(self) -> bool:
        """Return whether a replica has left or returned, and some member list is still outdated."""
        return not self._serving.isdisjoint(self.moved)

    def is_restored(self) -> bool:
        """Return whether only the replicas hold the key, and they all have the same version."""
        held = self.copies.held
        replicas = self.group.replicas(self.key or "")
        return set(held) == set(replicas) and len(set(held.values())) == 1

    def needs_write(self) -> bool:
        """Return False, because answers must be correct again as soon as the copies agree."""
        return False

    def _has_settled(self, peer: int) -> bool:
        """Return whether the member lists are correct about `peer`.

        If it is running, it and all other running peers must list each other. Otherwise no running
        peer may list it.
        """
        others = self.group.presence.running - {peer}
        lists = self._lists
        if peer not in self.group.presence.running:
            return not any(peer in lists[other] for other in others)
        return all(peer in lists[other] and other in lists[peer] for other in others)
