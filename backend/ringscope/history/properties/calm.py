"""Calm: when users' nodes have to recover, whatever their protocol.

No protocol is live under every fault, so liveness is due only in a calm period: no fault is in
force, its late messages have arrived, and no more peers are down than the node `tolerates`.

For a verdict on all liveness properties, a run has to end like this:

1. Every fault ends, and every peer that is down starts again.
2. Nothing happens, not even an operation, for `recovery_ticks` + 1 ticks.
3. Each key is read, or else written, through several peers, since one of them may be unlucky.
4. `OPERATION_TIMEOUT` + 1 more ticks pass.
"""

from math import inf

from ringscope import phrasing
from ringscope.events import AnyEvent
from ringscope.history.properties.obstacles import last_duplicate_arrival
from ringscope.history.properties.property import (
    DISTURBANCES,
    Disturbances,
    DueRecord,
    Property,
    PropertyContext,
    Verdict,
    recovery_limits,
)
from ringscope.scenario import Scenario

#: Enough for a few elections, or for gossip to reach a thousand peers.
USUAL_RECOVERY_TICKS = 50


def recovery_ticks(scenario: Scenario) -> int:
    """Return how long the nodes of `scenario` may take to recover in a calm period."""
    offered = scenario.capabilities
    if offered.recovery.ticks is not None:
        return offered.recovery.ticks
    if offered.has_member_lists:  # these have to be right first
        return max(USUAL_RECOVERY_TICKS, recovery_limits(scenario).copies)
    return USUAL_RECOVERY_TICKS


def find_calm_start(run: Disturbances) -> int:
    """Return the tick in which the last disturbance was over, and its late messages had arrived."""
    ticks = [int(one.cleared) for one in run.obstacles if one.incident.ended is not None]
    if run.scenario.capabilities.recovery.is_strict:
        # Once a brief relapse is a violation, a late duplicate has to count as a fault, too.
        struck = (one for one in run.incidents.faults if one.action not in run.unstruck)
        ticks.append(last_duplicate_arrival(struck))
    return max([run.last_disturbance, *ticks])


class CalmProperty(Property):
    """A property that is due in calm periods; a subclass has to receive `DISTURBANCES`.

    patience: see `recovery_ticks`.
    """

    def __init__(self, context: PropertyContext) -> None:
        super().__init__(context)
        self.patience = recovery_ticks(context.scenario)
        self.recovery = context.scenario.capabilities.recovery
        self._unrest: str | None = None  # None: to be found out
        self._calm_since: int | None = None  # likewise
        self._was_due = self._was_due_with_peer_down = False

    def on_event(self, event: AnyEvent) -> None:
        if type(event) in DISTURBANCES:
            self._unrest = self._calm_since = None

    def unrest(self) -> str:
        """Return a sentence about why this is no calm period; empty if it is one."""
        if self._unrest is None:
            self._unrest = self._find_unrest()
        return self._unrest

    def _find_unrest(self) -> str:
        context = self.context
        active = (one.action for one in context.incidents.faults if one.ended is None)
        if faults := [one for one in active if one not in context.unstruck]:
            are = phrasing.verb(len(faults), "is", "are")
            return f"That is not due while {phrasing.join_words(faults, 3)} {are} in force."
        if len(context.presence.lives) < context.scenario.peers:
            return "That is not due before all peers have started."
        down = context.too_many_down()
        return f"That is not due while {down}." if down else ""

    def calm_since(self) -> int:
        """Return the tick in which the last disturbance was over."""
        if self._calm_since is None:
            self._calm_since = find_calm_start(self.context)
        return self._calm_since

    def due_from(self, since: int = 0) -> float:
        """Return the first tick after the time to recover, which runs from tick `since` or later.

        The result is infinite outside a calm period.
        """
        return inf if self.unrest() else max(since, self.calm_since()) + self.patience

    def mark_due(self, has_peer_down: bool) -> None:
        """Record for `due_record` that the property has been due."""
        self._was_due = True
        self._was_due_with_peer_down |= has_peer_down

    def due_record(self, now: int) -> DueRecord:
        return DueRecord(self._was_due, self._was_due_with_peer_down)

    def verdict_on(self, now: int, problem: Verdict, since: int) -> Verdict:
        """Return the verdict on an open `problem` whose time runs from tick `since`, if calm."""
        if unrest := self.unrest():
            self.open_until = self.context.scenario.ticks
            return problem._replace(text=f"{problem.text} {unrest}")
        self.open_until = max(since, self.calm_since()) + self.patience - 1
        return problem.with_deadline(now, self.open_until)


class QuietProperty(CalmProperty):
    """A `CalmProperty` whose time to recover also starts again when clients are active.

    A subclass calls `restart_time` for each operation that counts.
    """

    def __init__(self, context: PropertyContext) -> None:
        super().__init__(context)
        self.last_operation = 0
        # The context processes an event before we do, so we remember the period that it ends.
        self._due_from, self._has_peer_down = inf, False

    def on_event(self, event: AnyEvent) -> None:
        super().on_event(event)
        if type(event) in DISTURBANCES:
            self._begin_period(event.tick)

    def restart_time(self, now: int) -> None:
        """Start the time to recover again, because of an operation in tick `now`."""
        self.last_operation = now
        self._begin_period(now)

    def is_due(self, now: int) -> bool:
        """Return whether the time to recover is over in tick `now`."""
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
