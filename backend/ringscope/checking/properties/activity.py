"""Detect whether a user's code does anything at all, since idle peers prove no property."""

from ringscope.events import (
    AnyEvent,
    CopyStored,
    NodeChanged,
    OperationEnded,
    PeerStarted,
    TickEnded,
)
from ringscope.simulation.scenario import Scenario


class ActivityWatcher:
    """Recognises the events which show that a peer has done something after its start."""

    events = (PeerStarted, NodeChanged, CopyStored, OperationEnded, TickEnded)

    def __init__(self, scenario: Scenario) -> None:
        # With other membership protocols, the message counts include Ringscope's own gossip.
        self._counts_messages = scenario.membership == "NODE"
        self._started: dict[int, int] = {}

    def shows_activity(self, event: AnyEvent) -> bool:
        """Return whether `event` shows a sent message, an answer, or a changed variable or copy.

        Variables and copies that a peer sets in the tick of its start do not count.
        """
        match event:
            case PeerStarted():
                self._started[event.peer] = event.tick
            case NodeChanged() | CopyStored():
                return event.tick != self._started.get(event.peer)
            case OperationEnded():
                return event.outcome in ("success", "failure")
            case TickEnded():
                return self._counts_messages and event.sent + event.lost > 0
        return False
