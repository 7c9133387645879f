"""Record what happened in a run: each action that took effect, and what came of it."""

from collections import defaultdict
from collections.abc import Callable
from dataclasses import dataclass

from ringscope.actions.action import Action
from ringscope.actions.operations import OPERATIONS
from ringscope.actions.param_types import MAX_TICKS
from ringscope.events import (
    ActionApplied,
    AnyEvent,
    FaultEnded,
    MembersRemoved,
    OperationEnded,
    OperationStarted,
    PeerFailed,
    PeerLeft,
    PeerStarted,
)
from ringscope.simulation.faults.fault import Fault
from ringscope.simulation.faults.peers import Crash, Fail
from ringscope.simulation.inputs import RunInputs

#: The run is computed this far beyond the last action, so that pending operations end.
_EXTRA_TICKS = 30
#: A crash counts as noticed after this many ticks, even if a faulty store never notices it.
_MAX_UNNOTICED_TICKS = 40


@dataclass
class SeenAction:
    """An action that took effect in the saved run.

    Attributes:
        action: The action. An operation names the peer that coordinated it.
        members: The peers on the ring just before the action, including the `unnoticed` ones.
        unnoticed: The peers that had crashed earlier, but that nobody had removed yet.
        victims: The peers that this action crashed.
        answer: How an operation ended. It is None for a fault, and if the operation did not end.
        end: The tick in which a lasting fault ended, or None if it was active at the last action.
    """

    action: Action
    members: tuple[int, ...]
    unnoticed: tuple[int, ...] = ()
    victims: tuple[int, ...] = ()
    answer: OperationEnded | None = None
    end: int | None = None


def watch_run(inputs: RunInputs, until: int, yield_now: Callable[[], object]) -> list[SeenAction]:
    """Compute the run, and return the actions that took effect before tick `until`, in order."""
    watcher = _Watcher(until)
    end = min(until + _EXTRA_TICKS, MAX_TICKS)
    inputs.lengthened(end).run([watcher], end, yield_now=yield_now)
    watcher.assign_victims()
    watcher.mark_unnoticed()
    return watcher.seen


class _Watcher:
    def __init__(self, until: int) -> None:
        self.seen: list[SeenAction] = []
        self._until = until
        self._running: set[int] = set()
        self._operations: dict[int, SeenAction] = {}  # By transaction.
        self._crashed: dict[int, list[int]] = defaultdict(list)  # The peers, by tick.
        self._removals: dict[int, list[int]] = defaultdict(list)  # The ticks, by removed peer.

    def on_event(self, event: AnyEvent) -> None:
        match event:
            case PeerStarted():
                self._running.add(event.peer)
            case PeerLeft():
                self._running.discard(event.peer)
            case PeerFailed():
                self._running.discard(event.peer)
                self._crashed[event.tick].append(event.peer)
            case MembersRemoved():
                for member in event.members:
                    self._removals[int(member)].append(event.tick)
            case OperationEnded() if event.transaction in self._operations:
                self._operations[event.transaction].answer = event
            case _ if event.tick < self._until:
                self._record_action(event)

    def _record_action(self, event: AnyEvent) -> None:
        match event:
            case ActionApplied(action=Fault()):
                self._add(event.action)
            case OperationStarted():
                kind = OPERATIONS[event.kind]
                value = event.value if kind.stores else None
                operation = kind.of(event.tick, event.key, event.operands, value, event.coordinator)
                self._operations[event.transaction] = self._add(operation)
            case FaultEnded():
                for seen in self.seen:
                    if seen.action == event.fault and seen.end is None:
                        seen.end = event.tick

    def _add(self, action: Action) -> SeenAction:
        self.seen.append(SeenAction(action, tuple(sorted(self._running))))
        return self.seen[-1]

    def assign_victims(self) -> None:
        """Set `victims`. Events do not link a crash to its action, so they are matched by tick."""
        unclaimed = dict(self._crashed)
        for seen in self.seen:
            action = seen.action
            if isinstance(action, Fail):
                seen.victims = (action.peer,)
                peers = unclaimed.get(action.tick, [])
                unclaimed[action.tick] = [peer for peer in peers if peer != action.peer]
        for seen in self.seen:
            if isinstance(seen.action, Crash):
                seen.victims = tuple(unclaimed.pop(seen.action.tick, ()))

    def mark_unnoticed(self) -> None:
        """Set `unnoticed`, and add the crashed peers that are still on the ring to `members`."""
        unnoticed: tuple[int, ...] = ()
        since = 0
        for seen in self.seen:
            if unnoticed and self._is_noticed(unnoticed[0], since, seen):
                unnoticed = ()
            if not unnoticed:
                since = seen.action.tick
            seen.unnoticed = unnoticed
            seen.members = tuple(sorted({*seen.members, *unnoticed, *seen.victims}))
            unnoticed += seen.victims

    def _is_noticed(self, peer: int, crash_tick: int, seen: SeenAction) -> bool:
        tick = seen.action.tick
        if tick > crash_tick + _MAX_UNNOTICED_TICKS:
            return True
        if seen.answer and seen.answer.outcome != "success":
            return False  # The store has not recovered, even if some peers have removed `peer`.
        if seen.answer:
            tick = seen.answer.tick  # A late success may be due to the repair.
        return any(crash_tick <= removal <= tick for removal in self._removals[peer])
