"""Collect the simulated operating system's notes on a program, such as a truncated datagram."""

from collections.abc import Sequence
from typing import NamedTuple

from ringscope.events import NodeSaid


class Observation(NamedTuple):
    """A note from the simulated operating system about one line of a user's program.

    An example is a truncated datagram. `first` is the event of the first occurrence, and `peers`
    lists all peers at which it occurred.
    """

    first: NodeSaid
    peers: list[int]


class Observations:
    """Collects the simulated operating system's notes on a program, such as a truncated datagram.

    Notes of the same kind about the same line of code are merged into one `Observation`.
    """

    def __init__(self) -> None:
        self._found: dict[tuple[str, str], Observation] = {}
        self.handlers = {NodeSaid: self.on_event}

    def on_event(self, event: object) -> None:
        """Record `event` if it is a note from the simulated operating system about the program."""
        if isinstance(event, NodeSaid) and event.observed:
            found = self._found.setdefault((event.observed, event.place), Observation(event, []))
            found.peers.extend({event.peer} - set(found.peers))

    @property
    def all(self) -> Sequence[Observation]:
        """All observations, in the order of their first occurrence."""
        return list(self._found.values())
