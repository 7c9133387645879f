"""Record the actions that a user added to a course test, with when and where they took effect."""

from dataclasses import dataclass

from ringscope.actions.action import Action
from ringscope.actions.operations import ClientOperation
from ringscope.checking.course.premises import ActionKind, find_kind
from ringscope.events import (
    ActionApplied,
    ActionRejected,
    AnyEvent,
    FaultEnded,
    FaultStruck,
    PeerFailed,
)
from ringscope.simulation.faults.fault import LastingFault
from ringscope.simulation.faults.peers import Join
from ringscope.simulation.scenario import Scenario


@dataclass
class AddedAction:
    """An injected action or an `AT` line.

    Attributes:
        began_at: The tick in which it first took effect, or None if it has had no effect.
        ended_at: The tick in which it ended, or None while it lasts.
        peers: The peers that it affected. If this is empty, it may have affected any peer.
    """

    action: Action
    kind: ActionKind
    began_at: int | None
    ended_at: int | None
    peers: frozenset[int] = frozenset()


class AddedActions:
    """An event observer that separates a user's actions from those of the course's test."""

    def __init__(self, scenario: Scenario) -> None:
        self._written = set(scenario.timeline)
        # No `ActionApplied` event reports the operations in a scenario's lines.
        self._added: dict[Action, AddedAction] = {
            action: AddedAction(action, "operation", action.tick, action.tick)
            for action in scenario.timeline
            if isinstance(action, ClientOperation)
        }
        self._crashes: list[PeerFailed] = []  # Those since the last action.
        events = ActionApplied, ActionRejected, FaultStruck, FaultEnded, PeerFailed
        self.handlers = dict.fromkeys(events, self.on_event)

    def until(self, tick: int) -> list[AddedAction]:
        """Return the added actions that took effect in `tick` or earlier."""
        actions = self._added.values()
        return [added for added in actions if added.began_at is not None and added.began_at <= tick]

    def on_event(self, event: AnyEvent) -> None:
        """Record the start, the first effect or the end of an added action."""
        match event:
            case PeerFailed():
                self._crashes.append(event)
            case ActionApplied(action=action):
                if event.injected or action in self._written:
                    self._add(action, event.tick)
                self._crashes.clear()
            case ActionRejected(action=ClientOperation() as operation):
                self._added.pop(operation, None)
            case FaultStruck(fault=fault) if fault in self._added:
                self._added[fault].began_at = event.tick
            case FaultEnded(fault=fault) if fault in self._added:
                self._added[fault].ended_at = event.tick

    def _add(self, action: Action, tick: int) -> None:
        kind = find_kind(type(action))
        if kind is None:
            return
        added = self._added.setdefault(action, AddedAction(action, kind, tick, tick))
        if isinstance(action, LastingFault):
            added.began_at = None if action.may_miss else tick
            added.ended_at = None
        elif kind == "crash":
            added.peers |= {crash.peer for crash in self._crashes if crash.tick == tick}
        if kind not in ("crash", "network", "operation"):
            added.peers = frozenset([action.peer] if isinstance(action, Join) else action.peers)
