"""Calm: when users' nodes have to recover, whatever their protocol.

No protocol is live under every fault, so liveness is due only in a calm period: no fault is in
force, its late messages have arrived, and no more peers are down than the node `tolerates`.

For a verdict on all liveness properties, a run has to end like this:

1. Every fault ends, and every peer that is down starts again.
2. Nothing happens, not even an operation, for `recovery_ticks` + 1 ticks.
3. Each key is read, or else written, through several peers, since one of them may be unlucky.
4. `OPERATION_TIMEOUT` + 1 more ticks pass.
"""

from ringscope import phrasing
from ringscope.events import AnyEvent
from ringscope.history.properties.property import (
    DISTURBANCES,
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


class CalmProperty(Property):
    """A property that is due in calm periods; a subclass has to receive `DISTURBANCES`.

    patience: see `recovery_ticks`.
    """

    def __init__(self, context: PropertyContext) -> None:
        super().__init__(context)
        self.patience = recovery_ticks(context.scenario)
        self._unrest: str | None = None  # None: to be found out

    def on_event(self, event: AnyEvent) -> None:
        if type(event) in DISTURBANCES:
            self._unrest = None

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
        context = self.context
        late = (int(one.cleared) for one in context.obstacles if one.incident.ended is not None)
        return max([context.last_disturbance, *late])

    def verdict_on(self, now: int, problem: Verdict, since: int) -> Verdict:
        """Return the verdict on an open `problem` whose time runs from tick `since`, if calm."""
        if unrest := self.unrest():
            self.open_until = self.context.scenario.ticks
            return problem._replace(text=f"{problem.text} {unrest}")
        self.open_until = max(since, self.calm_since()) + self.patience - 1
        return problem.with_deadline(now, self.open_until)
