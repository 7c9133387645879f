"""Collect what the simulated operating system noticed about a program, such as a cut datagram."""

from collections.abc import Sequence
from typing import NamedTuple

from ringscope.events import NodeSaid


class Observation(NamedTuple):
    """Something that the simulated operating system noticed at one line of a user's program.

    `first` is the event of its first occurrence, and `peers` lists all peers at which it occurred.
    """

    first: NodeSaid
    peers: list[int]


class Observations:
    """Collects what the simulated operating system noticed, grouped by kind and code location."""

    def __init__(self) -> None:
        self._found: dict[tuple[str, str], Observation] = {}
        self.handlers = {NodeSaid: self.on_event}

    def on_event(self, event: object) -> None:
        """Record `event` if it reports an observation of the simulated operating system."""
        if isinstance(event, NodeSaid) and event.observed:
            found = self._found.setdefault((event.observed, event.place), Observation(event, []))
            found.peers.extend({event.peer} - {*found.peers})

    @property
    def all(self) -> Sequence[Observation]:
        """All observations, in the order of their first occurrence."""
        return [*self._found.values()]
