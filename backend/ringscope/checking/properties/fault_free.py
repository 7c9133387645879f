"""Decide by when a user's nodes must have recovered, without knowing their protocol.

No protocol makes progress under every fault, so the nodes get time to recover in a *fault-free*
period. In such a period no fault is active, delayed messages have arrived, and no more peers are
down than the node `tolerates`. A property is *due* (must hold) after `recovery_ticks` such ticks.

To test the liveness properties, end a run like this:

1. End every fault, and restart the peers that are down.
2. Do nothing, not even an operation, for `recovery_ticks` + 1 ticks.
3. Read each key, or write it if there are no reads. Use several peers, since one may not answer.
4. Wait for `OPERATION_TIMEOUT` + 1 more ticks.
"""

from math import inf

from ringscope.checking.properties.obstacles import last_duplicate_arrival
from ringscope.checking.properties.property import (
    DISTURBANCES,
    Disturbances,
    DueRecord,
    Property,
    PropertyContext,
    Verdict,
    recovery_limits,
)
from ringscope.events import AnyEvent
from ringscope.simulation.scenario import Scenario
from ringscope.support import phrasing

#: The default recovery time. It allows a few elections, or gossip to reach a thousand peers.
USUAL_RECOVERY_TICKS = 50


def recovery_ticks(scenario: Scenario) -> int:
    """Return how many ticks the nodes of `scenario` may take to recover once faults are over."""
    capabilities = scenario.capabilities
    if capabilities.recovery.ticks is not None:
        return capabilities.recovery.ticks
    if capabilities.has_member_lists:  # The member lists have to recover first.
        return max(USUAL_RECOVERY_TICKS, recovery_limits(scenario).copies)
    return USUAL_RECOVERY_TICKS


def find_fault_free_start(run: Disturbances) -> int:
    """Return the tick in which the run's latest fault-free period began.

    That is the last change of a fault or peer, or the arrival of the last message that an ended
    fault delayed. The caller must check that no fault is still active.
    """
    ticks = [
        int(obstacle.cleared) for obstacle in run.obstacles if obstacle.incident.ended is not None
    ]
    if run.scenario.capabilities.recovery.is_strict:
        # In strict mode even a brief relapse is a violation, so a late duplicate counts as a fault.
        effective = (
            incident for incident in run.incidents.faults if incident.action not in run.unstruck
        )
        ticks.append(last_duplicate_arrival(effective))
    return max([run.last_disturbance, *ticks])


class FaultFreeProperty(Property):
    """A property that must hold only after the run has been fault-free for the recovery time.

    A subclass must include the events about faults and peers (`DISTURBANCES`) in its `events`.

    Attributes:
        patience: The recovery time in ticks.
    """

    def __init__(self, context: PropertyContext) -> None:
        super().__init__(context)
        self.patience = recovery_ticks(context.scenario)
        self.recovery = context.scenario.capabilities.recovery
        # This and the next value are caches. None means that the value has to be computed again.
        self._why_not_due: str | None = None
        self._fault_free_since: int | None = None
        self._was_due = self._was_due_with_peer_down = False

    def on_event(self, event: AnyEvent) -> None:
        if type(event) in DISTURBANCES:
            self._why_not_due = self._fault_free_since = None

    def why_not_due(self) -> str:
        """Return a sentence that says why the run is not fault-free now, or "" if it is."""
        if self._why_not_due is None:
            self._why_not_due = self._find_why_not_due()
        return self._why_not_due

    def _find_why_not_due(self) -> str:
        context = self.context
        active = (
            incident.action for incident in context.incidents.faults if incident.ended is None
        )
        if faults := [action for action in active if action not in context.unstruck]:
            are = phrasing.verb(len(faults), "is", "are")
            return (
                f"The property does not have to hold while {phrasing.join_words(faults, 3)} {are} "
                "active."
            )
        if len(context.presence.incarnations) < context.scenario.peers:
            return "The property does not have to hold until all peers have started."
        down = context.too_many_down()
        return f"The property does not have to hold while {down}." if down else ""

    def fault_free_since(self) -> int:
        """Return the tick in which the latest fault-free period began."""
        if self._fault_free_since is None:
            self._fault_free_since = find_fault_free_start(self.context)
        return self._fault_free_since

    def due_from(self, since: int = 0) -> float:
        """Return the first tick in which the property must hold, after the time for recovery.

        That time starts when the last fault is over, but not before tick `since`. The result is
        infinite while a fault is active or too many peers are down.
        """
        return inf if self.why_not_due() else max(since, self.fault_free_since()) + self.patience

    def mark_due(self, has_peer_down: bool) -> None:
        """Record that the recovery deadline was reached, and whether a peer was down then."""
        self._was_due = True
        self._was_due_with_peer_down |= has_peer_down

    def due_record(self, now: int) -> DueRecord:
        return DueRecord(self._was_due, self._was_due_with_peer_down)

    def verdict_on(self, now: int, problem: Verdict, since: int) -> Verdict:
        """Return `problem` as "violated" if the nodes had enough time to fix it, else as undecided.

        They get `patience` fault-free ticks, counted from tick `since` at the earliest. This method
        also schedules the next check of the property for that deadline.
        """
        if unrest := self.why_not_due():
            self.open_until = self.context.scenario.ticks
            return problem._replace(text=f"{problem.text} {unrest}")
        self.open_until = max(since, self.fault_free_since()) + self.patience - 1
        return problem.with_deadline(now, self.open_until)


class QuietProperty(FaultFreeProperty):
    """A property that must hold only after a period without faults and client operations.

    A subclass calls `restart_time` for each client operation that should begin this period again.
    """

    def __init__(self, context: PropertyContext) -> None:
        super().__init__(context)
        self.last_operation = 0
        # The context processes an event before we do, so we keep the state from before the event.
        self._due_from = inf
        self._has_peer_down = False

    def on_event(self, event: AnyEvent) -> None:
        super().on_event(event)
        if type(event) in DISTURBANCES:
            self._begin_period(event.tick)

    def restart_time(self, now: int) -> None:
        """Move the deadline of the property, so that its waiting time counts from tick `now`."""
        self.last_operation = now
        self._begin_period(now)

    def is_due(self, now: int) -> bool:
        """Return whether the recovery time is over in tick `now`, so the property must hold."""
        return now >= self._due_from

    def due_record(self, now: int) -> DueRecord:
        if self.is_due(now):
            self.mark_due(self._has_peer_down)
        return super().due_record(now)

    def _begin_period(self, now: int) -> None:
        if self.is_due(now - 1):
            self.mark_due(self._has_peer_down)
        self._due_from = self.due_from(self.last_operation)
        self._has_peer_down = bool(self.context.presence.down)
