"""Give the steps of a test ticks at which the result does not depend on the speed of a store.

Some ticks after a crash, one store has replaced the crashed replica, and another has not. So each
step is moved out of this period: to just after the crash, or to when all stores have recovered. It
stays on the side on which it was in the saved run. Other gaps stay as they were, if they can.
"""

from ringscope.actions.operations import ClientOperation
from ringscope.analysis.exports.as_test.steps import (
    EARLY_TICKS,
    QUORUM,
    SETTLE_TICKS,
    Step,
    list_kept,
)
from ringscope.simulation.faults.fault import LastingFault
from ringscope.simulation.faults.peers import FailReplicas
from ringscope.simulation.scenario.settings import ScenarioSettings

#: Without faults, an operation of two rounds ends within this many ticks.
OPERATION_TICKS = 5
#: The time for a group to form. It is a round number above the 51 ticks that C++ needs.
_JOIN_TICKS = 58
#: Longer gaps only make the test slow.
_MAX_GAP_TICKS = 100
#: A run goes on this long after its last operation, which is twice the usual timeout.
_ANSWER_TICKS = 20


def schedule(steps: list[Step], peers: int) -> int:
    """Set the ticks of `steps`, and return the number of ticks that the test needs."""
    clock = _Clock((peers - 1) // ScenarioSettings.starts_per_tick + _JOIN_TICKS)
    for step in list_kept(steps):
        clock.end_faults(step.action.tick)
        clock.place(step)
    clock.end_faults(None)
    return max(clock.tick + _ANSWER_TICKS, clock.settled + 1)


class _Clock:
    """Assigns new ticks to steps, in order.

    Attributes:
        tick: The new tick of the latest step.
        settled: The tick by which every store has recovered from the faults so far.
    """

    def __init__(self, first_tick: int) -> None:
        self.tick = 0
        self.settled = first_tick
        self._old_tick = 0
        self._early_until = -1
        self._lost_key: str | None = None  # The key whose quorum the latest crash has broken.
        self._active: list[tuple[int | None, Step]] = []  # The lasting faults, with their old ends.
        self._pending: list[ClientOperation] = []

    def end_faults(self, old_tick: int | None) -> None:
        """Set the new `UNTIL` of the faults that have ended by `old_tick`, or of all for None."""
        ends = {end for end, _ in self._active if end is not None}
        for end in sorted(ends):
            if old_tick is not None and end > old_tick:
                return
            self.tick += max(1, min(end - self._old_tick, _MAX_GAP_TICKS))
            self._old_tick = end
            self.settled = self.tick + SETTLE_TICKS
            self._early_until = -1
            for old_end, step in self._active:
                if old_end == end:
                    step.action = step.action.replace(until=self.tick)
            self._active = [(old_end, step) for old_end, step in self._active if old_end != end]

    def place(self, step: Step) -> None:
        """Move `step` to its new tick, and set `is_early` to whether it is still early."""
        old = step.action
        gap = min(old.tick - self._old_tick, _MAX_GAP_TICKS)
        self._old_tick = old.tick
        early_tick = self._after_pending(step, self.tick + min(gap, 1))
        may_be_early = step.is_early and (step.is_crash or step.key is not None)
        step.is_early = may_be_early and early_tick <= self._early_until and not self._active
        if step.is_early:
            self.tick = early_tick
        elif self._active:
            self.tick += gap
        else:
            self._lost_key = None
            self.tick = max(self._after_pending(step, self.tick + gap), self.settled)
        step.action = old.at(self.tick)
        self._note_effects(step)

    def _after_pending(self, step: Step, tick: int) -> int:
        """Return `tick`, or a later tick if `step` could change the result of an operation."""
        action = step.action
        self._pending = [other for other in self._pending if other.tick + OPERATION_TICKS > tick]
        for other in self._pending:
            if isinstance(action, ClientOperation):
                is_conflict = other.key == action.key and (other.writes or action.writes)
                if not is_conflict or action.key == self._lost_key:
                    continue
            tick = max(tick, other.tick + OPERATION_TICKS)
        return tick

    def _note_effects(self, step: Step) -> None:
        action = step.action
        if isinstance(action, ClientOperation):
            self._pending.append(action)
        elif isinstance(action, LastingFault):
            self._active.append((action.end_tick, step))
            self._early_until = -1
        elif step.changes_members:
            self.settled = self.tick + SETTLE_TICKS
            if not step.is_early:
                self._early_until = self.tick + EARLY_TICKS if step.is_crash else -1
            if isinstance(action, FailReplicas) and action.count >= QUORUM:
                self._lost_key = action.key
