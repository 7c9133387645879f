"""Collect the exceptions and invariant violations of a user's node, for commands to report."""

from ringscope.events import AnyEvent, InvariantViolated, NodeFailed
from ringscope.support.phrasing import pluralize


class NodeErrors:
    """Collects the exceptions and invariant violations of a user's node in `events`.

    `stop` is the event that stopped the run for exceeding a limit, or None.
    """

    def __init__(self) -> None:
        self.events: list[NodeFailed | InvariantViolated] = []
        self.stop: NodeFailed | None = None
        self.handlers = dict.fromkeys((NodeFailed, InvariantViolated), self.on_event)

    def on_event(self, event: AnyEvent) -> None:
        """Record `event` if it is an exception or an invariant violation."""
        if isinstance(event, NodeFailed) and event.limit:
            if self.stop:  # All peers report the same stop.
                return
            self.stop = event
        if isinstance(event, NodeFailed | InvariantViolated):
            self.events.append(event)

    @property
    def text(self) -> str:
        """A message with the first error and the number of later ones, or "" without errors."""
        if len(self.events) < 2:
            return "".join(event.text for event in self.events)
        stop = f" Ringscope stopped all peers at tick {self.stop.tick}." if self.stop else ""
        more = pluralize(len(self.events) - 1, "more error")
        return f"{self.events[0].text} {more} followed.{stop}"
