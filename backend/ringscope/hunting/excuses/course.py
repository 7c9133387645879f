"""What the course's assignment does not demand of a run.

Its design has quorums but no versions.  So an old copy may win if a write meets the re-replication
after a crash, or if a message is lost; the official tests have neither.
"""

from typing import Any

from ringscope.events import (
    AnyEvent,
    CopyStored,
    MembersJoined,
    MembersRemoved,
    OperationStarted,
)
from ringscope.history.properties.property import DISTURBANCES, Disturbances
from ringscope.scenario import Scenario

#: An operation this many ticks from a removal, a restored copy or a fault meets it.
_NEAR = 3


class CourseLimits:
    """Follows where a run goes beyond the assignment.

    taken_for_dead: the peers that were removed while they were up.
    removed: by pair of a peer and a live one that it has removed after a fault, and does not list,
    the tick of that removal.
    """

    def __init__(self, scenario: Scenario) -> None:
        self._run = Disturbances(scenario)
        own = MembersJoined, MembersRemoved, OperationStarted, CopyStored
        kinds: list[Any] = [*DISTURBANCES, *own]
        self.handlers = dict.fromkeys(kinds, self.on_event)
        self.taken_for_dead: set[int] = set()
        self.removed: dict[tuple[int, int], int] = {}
        self._repairs: set[int] = set()  # the ticks of removals and restored copies
        self._wrong_repairs: set[int] = set()  # the ticks of removals of live peers after a fault
        self._operations: list[OperationStarted] = []

    def on_event(self, event: AnyEvent) -> None:
        """Record `event`."""
        if type(event) in DISTURBANCES:
            self._run.on_disturbance(event)
        match event:
            case MembersRemoved():
                self._repairs.add(event.tick)
                for pair in zip(event.observers, event.members, strict=True):
                    if pair[1] not in self._run.presence.up:
                        continue
                    self.taken_for_dead.add(pair[1])
                    if self._run.faults_in_force(0, event.tick):
                        self.removed[pair] = event.tick
                        self._wrong_repairs.add(event.tick)
            case MembersJoined() if self.removed:
                for pair in zip(event.observers, event.members, strict=True):
                    self.removed.pop(pair, None)
            case CopyStored(cause="stabilisation"):
                self._repairs.add(event.tick)
            case OperationStarted():
                self._operations.append(event)
            case _:
                pass

    def racing(self) -> list[OperationStarted]:
        """Return the operations that have met a re-replication."""
        near = {tick + apart for tick in self._repairs for apart in range(-_NEAR, _NEAR + 1)}
        return [one for one in self._operations if one.tick in near]

    def missed_write(self, key: str | None) -> int | None:
        """Return the first tick in which a replica may have missed a write of `key`, or its copy.

        The design never repairs that.  key: None stands for any.
        """
        writes = [one for one in self._operations if one.writes and key in (one.key, None)]
        first = min((one.tick for one in writes), default=None)
        if first is None:
            return None
        copied = (t for t in self._repairs if t in self._wrong_repairs or self._meets_fault(t))
        ticks = [*self._disturbed(writes), *(tick for tick in copied if tick >= first)]
        return min(ticks, default=None)

    def disturbed_operation(self, transaction: int | None) -> int | None:
        """Return when an operation began, if it met a fault or a re-replication."""
        asked = [one for one in self._operations if one.transaction == transaction]
        return min(self._disturbed(asked), default=None)

    def _disturbed(self, operations: list[OperationStarted]) -> list[int]:
        racing = {one.transaction for one in self.racing()}
        return [
            one.tick
            for one in operations
            if one.transaction in racing or self._meets_fault(one.tick)
        ]

    def _meets_fault(self, tick: int) -> bool:
        return bool(self._run.faults_in_force(tick - _NEAR, tick + _NEAR))
