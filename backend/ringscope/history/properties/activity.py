"""Whether users' code does anything at all: what is true of idle peers proves nothing."""

from ringscope.events import (
    AnyEvent,
    CopyStored,
    NodeChanged,
    OperationEnded,
    PeerStarted,
    TickEnded,
)
from ringscope.scenario import Scenario


class ActivityWatcher:
    """Looks for the first thing that a peer does after its start."""

    events = (PeerStarted, NodeChanged, CopyStored, OperationEnded, TickEnded)

    def __init__(self, scenario: Scenario) -> None:
        self._sends_all = scenario.membership == "NODE"  # else Ringscope's gossip is counted, too
        self._started: dict[int, int] = {}

    def shows_activity(self, event: AnyEvent) -> bool:
        """Return whether `event` tells of a message, an answer, or a new variable or copy."""
        match event:
            case PeerStarted():
                self._started[event.peer] = event.tick
            case NodeChanged() | CopyStored():
                return event.tick != self._started.get(event.peer)
            case OperationEnded():
                return event.outcome in ("success", "failure")
            case TickEnded():
                return self._sends_all and event.sent + event.lost > 0
        return False
