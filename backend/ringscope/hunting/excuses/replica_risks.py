"""Risks that last until all replicas of a key have the same copy, and not only a quorum of them."""

from collections import defaultdict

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
from ringscope.hunting.excuses.key_risks import OLDEST_VERSION, KeyRisk
from ringscope.scenario import Scenario


def _concerned(risk: KeyRisk) -> set[int]:
    """Return the replicas of the key of `risk`, and the peers that hold a copy."""
    return {*risk.group.replicas(risk.key or ""), *risk.copies.held}


class QuorumsMissed(KeyRisk):
    """A client asks for the key while its replicas may differ, so the choice of a quorum matters.

    With R = 1 and N = 3, a read right after a write may meet the replica that the write has not yet
    reached.  Once all three have the copy, any quorum is as good as another.
    """

    def __init__(self, scenario: Scenario, key: str | None) -> None:
        super().__init__(scenario, key)
        self._asked: dict[int, OperationStarted] = {}  # not ended yet, by transaction

    def observe(self, event: AnyEvent) -> None:
        """See `KeyRisk.observe`."""
        if isinstance(event, OperationStarted):
            self._asked[event.transaction] = event
        elif isinstance(event, OperationEnded):
            del self._asked[event.transaction]

    def has_cause(self) -> bool:
        """See `KeyRisk.has_cause`."""
        asked, held = self._asked, self.copies.held
        if len(asked) > 1 and any(one.writes for one in asked.values()):
            return True
        peers = _concerned(self).union(*(one.replicas for one in asked.values()))
        versions = {held.get(peer, OLDEST_VERSION) for peer in peers}
        # The copies of a write that is under way cannot mislead that write itself.
        return bool(asked) and sum(number not in asked for _, number, _ in versions) > 1


class Turnover(KeyRisk):
    """A replica of the key has left or come back, and lists or copies have not yet followed.

    moved: by peer that has left or come back, when it did; kept until the lists are right about it.
    """

    def __init__(self, scenario: Scenario, key: str | None) -> None:
        super().__init__(scenario, key)
        self.moved: dict[int, int] = {}
        self._serving: set[int] = set()  # the peers that have ever been replicas or holders
        self._lists: dict[int, set[int]] = defaultdict(set)  # by peer that is up

    def observe(self, event: AnyEvent) -> None:
        """See `KeyRisk.observe`."""
        lives, moved = self.group.presence.lives, self.moved
        match event:
            case MembersJoined():
                for observer, member in zip(event.observers, event.members, strict=True):
                    self._lists[observer].add(member)
            case MembersRemoved():
                for observer, member in zip(event.observers, event.members, strict=True):
                    self._lists[observer].discard(member)
                    # A peer that is back may count its heartbeats from 0, and so seem silent.
                    if member in lives and lives[member].origin != "first":
                        moved.setdefault(member, lives[member].started)
            case PeerFailed() | PeerLeft():
                self._lists.pop(event.peer, None)
            case OperationStarted():  # the ring of a coordinator that is back may be wrong
                self._serving |= {*event.replicas, *(moved.keys() & {event.coordinator})}
        if self.is_used or isinstance(event, OperationStarted):
            self._serving |= _concerned(self)
        self.moved = {peer: tick for peer, tick in moved.items() if not self._has_settled(peer)}
        if isinstance(event, PeerLeaving) or (
            isinstance(event, PeerStarted) and lives[event.peer].origin != "first"
        ):
            self.moved.setdefault(event.peer, event.tick)

    def has_cause(self) -> bool:
        """See `KeyRisk.has_cause`."""
        return not self._serving.isdisjoint(self.moved)

    def is_restored(self) -> bool:
        """Return whether exactly the replicas have the key, and all the same copy."""
        held, replicas = self.copies.held, self.group.replicas(self.key or "")
        return {*held} == {*replicas} and len({*held.values()}) == 1

    def needs_write(self) -> bool:
        """See `KeyRisk.needs_write`."""
        return False

    def _has_settled(self, peer: int) -> bool:
        """Return whether `peer` and the running peers list each other; if it is gone, none may."""
        others, lists = self.group.presence.running - {peer}, self._lists
        if peer not in self.group.presence.running:
            return not any(peer in lists[other] for other in others)
        return all(peer in lists[other] and other in lists[peer] for other in others)
