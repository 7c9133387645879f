"""Track the situations that the course's assignment does not require a solution to handle.

The assignment's design has quorums but no versions. An old copy can therefore win if a write
coincides with the re-replication after a crash, or if a message is lost. The official tests contain
neither case.
"""

from typing import Any

from ringscope.checking.properties.property import DISTURBANCES, Disturbances
from ringscope.events import AnyEvent, CopyStored, MembersJoined, MembersRemoved, OperationStarted
from ringscope.simulation.scenario import Scenario

#: An operation coincides with a removal, a restored copy or a fault if it is within this many
#: ticks.
NEAR_TICKS = 3


class CourseLimits:
    """An observer that records where a run goes beyond what the course's assignment requires.

    Attributes:
        taken_for_dead: The peers that were removed from a member list while they were up.
        removed: Maps (observer, member) to the tick at which the observer removed the live member.
            It contains only removals after a fault, and only until the member is added again.
    """

    def __init__(self, scenario: Scenario) -> None:
        self._run = Disturbances(scenario)
        tracked = MembersJoined, MembersRemoved, OperationStarted, CopyStored
        kinds: list[Any] = [*DISTURBANCES, *tracked]
        self.handlers = dict.fromkeys(kinds, self.on_event)
        self.taken_for_dead: set[int] = set()
        self.removed: dict[tuple[int, int], int] = {}
        self._repairs: set[int] = set()  # The ticks of removals and of restored copies.
        # The ticks at which a live peer was removed after a fault.
        self._wrong_repairs: set[int] = set()
        self._operations: list[OperationStarted] = []

    def on_event(self, event: AnyEvent) -> None:
        """Record a fault, a change of a member list, a restored copy or a new operation."""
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

    def racing(self) -> list[OperationStarted]:
        """Return the operations that may have raced with re-replication.

        They began within a few ticks of the removal of a member, or of a copy being restored.
        """
        near = {
            tick + apart for tick in self._repairs for apart in range(-NEAR_TICKS, NEAR_TICKS + 1)
        }
        return [operation for operation in self._operations if operation.tick in near]

    def missed_write(self, key: str | None) -> int | None:
        """Return the first tick at which a replica may have missed a write of `key`, or None.

        A copy that is missed during re-replication counts too. The assignment's design never
        repairs such a replica. If `key` is None, the writes of all keys count.
        """
        writes = [
            operation
            for operation in self._operations
            if operation.writes and key in (operation.key, None)
        ]
        first = min((write.tick for write in writes), default=None)
        if first is None:
            return None
        copied = (
            tick for tick in self._repairs if tick in self._wrong_repairs or self._meets_fault(tick)
        )
        ticks = [*self._disturbed(writes), *(tick for tick in copied if tick >= first)]
        return min(ticks, default=None)

    def disturbed_operation(self, transaction: int | None) -> int | None:
        """Return the start tick of an operation that coincided with a fault or re-replication.

        The result is None if operation `transaction` did not, or if `transaction` is None.
        """
        matching = [
            operation for operation in self._operations if operation.transaction == transaction
        ]
        return min(self._disturbed(matching), default=None)

    def _disturbed(self, operations: list[OperationStarted]) -> list[int]:
        racing = {operation.transaction for operation in self.racing()}
        return [
            operation.tick
            for operation in operations
            if operation.transaction in racing or self._meets_fault(operation.tick)
        ]

    def _meets_fault(self, tick: int) -> bool:
        return bool(self._run.faults_in_force(tick - NEAR_TICKS, tick + NEAR_TICKS))
