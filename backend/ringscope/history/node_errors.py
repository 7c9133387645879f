"""What went wrong in the code of a user's node; no command may keep silent about it."""

from ringscope.events import AnyEvent, InvariantViolated, NodeFailed
from ringscope.phrasing import pluralize


class NodeErrors:
    """Collects the exceptions and violated invariants of a run in `events`.

    stop: the one of them that has stopped the run at a limit, if any.
    """

    def __init__(self) -> None:
        self.events: list[NodeFailed | InvariantViolated] = []
        self.stop: NodeFailed | None = None
        self.handlers = dict.fromkeys((NodeFailed, InvariantViolated), self.on_event)

    def on_event(self, event: AnyEvent) -> None:
        """Process `event`."""
        if isinstance(event, NodeFailed) and event.limit:
            if self.stop:  # all peers report the same one
                return
            self.stop = event
        if isinstance(event, NodeFailed | InvariantViolated):
            self.events.append(event)

    @property
    def text(self) -> str:
        """The first one, and how many followed; empty if there is none."""
        if len(self.events) < 2:
            return "".join(event.text for event in self.events)
        stop = f" Ringscope stopped all peers at tick {self.stop.tick}." if self.stop else ""
        more = pluralize(len(self.events) - 1, "more error")
        return f"{self.events[0].text} {more} followed.{stop}"
