"""What the virtual system of a program has seen in a run, such as a datagram that was cut."""

from collections.abc import Sequence
from typing import NamedTuple

from ringscope.events import NodeSaid


class Observation(NamedTuple):
    """The `first` time that one thing was seen at one line, and all `peers` at which it was."""

    first: NodeSaid
    peers: list[int]


class Observations:
    """Collects them."""

    def __init__(self) -> None:
        self._found: dict[tuple[str, str], Observation] = {}
        self.handlers = {NodeSaid: self.on_event}

    def on_event(self, event: object) -> None:
        """Process `event`."""
        if isinstance(event, NodeSaid) and event.observed:
            one = self._found.setdefault((event.observed, event.place), Observation(event, []))
            one.peers.extend({event.peer} - {*one.peers})

    @property
    def all(self) -> Sequence[Observation]:
        """In order of time."""
        return [*self._found.values()]
