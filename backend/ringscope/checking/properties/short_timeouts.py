"""Find operations of the store that timed out because `OPERATION_TIMEOUT` was too short.

The required timeout is calculated instead of found by trial runs, so that it is available during
the run. An operation is ignored if more time would not have helped, for example in a partition.
"""

from collections.abc import Callable, Iterator, Sequence
from heapq import heappop, heappush
from math import inf

from ringscope.actions.operations import OPERATIONS
from ringscope.checking.properties.obstacles import Obstacle, find_obstacle
from ringscope.checking.properties.property import PropertyContext
from ringscope.events import OperationStarted
from ringscope.simulation.faults.fault import SpeedFault
from ringscope.simulation.faults.messages import MessageFault
from ringscope.support.phrasing import pluralize

#: The rounds are a query, a second query after an old version or a leftover promise, and the write
#: or repair.
_MOST_ROUNDS = 3
_TICKS_PER_ROUND = 2


class ShortTimeouts:
    """Calculates the `OPERATION_TIMEOUT` that the timed-out operations would have needed.

    The result is sufficient for an operation without concurrent writers. With concurrent writers no
    timeout is known to suffice, because a newer write can cause a delayed write to be rejected.

    Args:
        is_served: Returns whether the store has been able to answer since the given tick.

    Attributes:
        needed: The required timeout in ticks, or None if no operation is known to have needed more.
    """

    def __init__(self, context: PropertyContext, is_served: Callable[[int], bool]) -> None:
        self.needed: int | None = None
        self._context = context
        self._is_served = is_served
        self._writers: dict[str, tuple[OperationStarted, ...]] = {}  # the last two, by key
        self._watched: list[tuple[int, int, OperationStarted]] = []  # a heap, by `due`
        self._found: list[Obstacle | None] = []  # by fault
        self._count = 0
        self._has_rivals = False

    def on_writer(self, operation: OperationStarted) -> None:
        """Record the start of a write, which may compete with other operations on its key."""
        self._writers[operation.key] = (*self._writers.get(operation.key, ())[-1:], operation)

    def on_timeout(self, operation: OperationStarted) -> None:
        """Queue a timed-out operation. `update` later decides whether it only needed more time."""
        heappush(self._watched, (0, operation.transaction, operation))

    @property
    def due(self) -> int | None:
        """The next tick in which `update` has to be called, or None if no operation is queued."""
        return self._watched[0][0] if self._watched else None

    def update(self, now: int) -> None:
        """Increase the recommended timeout, `self.needed`, if queued operations needed more time.

        An operation that cannot be decided by tick `now` stays queued.
        """
        while self._watched and self._watched[0][0] <= now:
            _, transaction, operation = heappop(self._watched)
            if later := self._decide(operation, now):
                heappush(self._watched, (later, transaction, operation))

    @property
    def advice(self) -> str:
        """A sentence that recommends the `needed` timeout, or "" if there is none."""
        if self.needed is None:
            return ""
        timeout = self._context.scenario.operation_timeout
        more = ", and leave more time between writes to the same key" if self._has_rivals else ""
        return (
            f"{pluralize(self._count, 'operation')} may need {self.needed:,} ticks to exchange all "
            f"messages, but the timeout is only {timeout:,}. Set OPERATION_TIMEOUT: "
            f"{self.needed}{more}."
        )

    def _decide(self, operation: OperationStarted, now: int) -> int | None:
        """Increase the recommended timeout if `operation` would have finished with a longer one.

        Returns the tick in which to try again if that cannot be decided yet, and None otherwise.
        """
        scenario = self._context.scenario
        writers = self._writers.get(operation.key, ())
        is_delayed = any(
            obstacle.delay and obstacle.cleared > operation.tick for obstacle in self._obstacles()
        )
        if not is_delayed and scenario.operation_timeout >= _TICKS_PER_ROUND * _MOST_ROUNDS:
            return None  # Without a delay, the rounds either end in time or never.
        has_rival = any(
            self._is_rival(writer, operation) for writer in writers if writer is not operation
        )
        rounds = OPERATIONS[operation.kind].rounds
        if self._may_have_stale_versions and not has_rival:
            rounds = _MOST_ROUNDS
        end = self._end(operation, rounds)
        if end == inf:
            return None
        needed = int(end) - operation.tick
        if needed <= scenario.operation_timeout:
            return None
        due = min(int(end), scenario.ticks - 1)
        if now < due:
            return due
        if self._is_served(operation.tick):
            self.needed = max(self.needed or 0, needed)
            self._count = self._count + 1
            self._has_rivals |= has_rival
        return None

    def _is_rival(self, writer: OperationStarted, operation: OperationStarted) -> bool:
        """Return whether a message of `writer` may arrive after the start of `operation`."""
        return operation.tick < self._end(writer, _MOST_ROUNDS, awaits_all=True) < inf

    def _end(self, operation: OperationStarted, rounds: int, awaits_all: bool = False) -> float:
        """Return the tick by which `operation` can finish `rounds` round trips to its replicas.

        A round ends when a quorum has replied. With `awaits_all`, it ends when all reachable
        replicas have. The result is infinite if too few replicas are certain to reply.
        """
        obstacles = [
            obstacle for obstacle in self._obstacles() if obstacle.cleared > operation.tick
        ]
        first = operation.tick
        coordinator = operation.coordinator
        slow = [
            obstacle for obstacle in obstacles if isinstance(obstacle.incident.fault, SpeedFault)
        ]
        of_network = [obstacle for obstacle in obstacles if obstacle not in slow]
        links: dict[int, list[Obstacle]] = {}
        for peer in operation.replicas:
            links[peer] = [entry for entry in of_network if entry.is_between(coordinator, peer)]

        def turn(peer: int, tick: float) -> float:
            slowdowns = [obstacle for obstacle in slow if obstacle.incident.peer == peer]
            return _release_tick(slowdowns, first, tick) if slowdowns else tick

        def reply(replica: int, sent: float) -> float:
            answered = turn(replica, _release_tick(links[replica], first, sent) + 1)
            return turn(coordinator, _release_tick(links[replica], first, answered) + 1)

        fewest_replies = 1 if awaits_all else operation.quorum
        tick = turn(coordinator, first)
        for _ in range(rounds):
            arrivals = [reply(peer, tick) for peer in links]
            replies = sorted(arrival for arrival in arrivals if arrival < inf)
            if len(replies) < fewest_replies:
                return inf
            tick = replies[-1] if awaits_all else replies[operation.quorum - 1]
        return tick

    def _obstacles(self) -> Iterator[Obstacle]:
        """Yield the faults that can block, lose or delay the store's messages.

        This includes faults that have matched no message, since they might with a longer timeout.
        """
        kinds = self._context.scenario.capabilities.messages or ()
        for incident in self._context.incidents.faults[len(self._found) :]:
            meets_store = (
                not isinstance(incident.fault, MessageFault) or incident.fault.message in kinds
            )
            self._found.append(find_obstacle(incident) if meets_store else None)
        return filter(None, self._found)

    @property
    def _may_have_stale_versions(self) -> bool:
        """Whether a fault or a change of peers may have left replicas with outdated versions.

        Message delays and the peers' initial joins do not count.
        """
        delays = {obstacle.incident for obstacle in self._obstacles() if obstacle.delay}
        return any(
            incident not in delays and not (incident.kind == "joined" and incident.action is None)
            for incident in self._context.incidents.all
        )


def _release_tick(obstacles: Sequence[Obstacle], first: int, last: float) -> float:
    """Return the latest tick until which `obstacles` can hold back a message.

    The message is sent between the ticks `first` and `last`. Without a delay, the result is `last`.
    It is infinite if an obstacle may block or lose the message.
    """
    met = []
    moments = [last]
    for obstacle in obstacles:
        if obstacle.began <= last:
            if last == inf or not obstacle.delay:
                return inf
            met.append(obstacle)
            # A message sent in the last tick of a long delay may arrive after later messages.
            end = obstacle.incident.ended
            if end is not None and first < end <= last:
                moments.append(end - 1)
    if not met:
        return last
    latest = last
    for tick in moments:
        delays = [
            obstacle.delay for obstacle in met if obstacle.incident.is_active(int(tick), int(tick))
        ]
        latest = max(latest, tick + sum(delays))
    return latest
