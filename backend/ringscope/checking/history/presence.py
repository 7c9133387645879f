"""Track which peers are up, leaving or down, and since when each peer has kept its data."""

from dataclasses import dataclass
from typing import Literal

from ringscope.checking.history import Tracker
from ringscope.events import ActionApplied, PeerFailed, PeerLeaving, PeerLeft, PeerStarted
from ringscope.simulation.faults.peers import Forget
from ringscope.simulation.scenario import Scenario


@dataclass(slots=True)
class Incarnation:
    """One period in which a peer is up, from a start to the next crash or departure.

    Attributes:
        origin: "first" for the first start of an initial peer, and "back" for a restart after a
            crash. It is "new" if the peer is new, had left, or was given up with `FORGET`.
        has_disk: Whether the peer started with the disk of its previous incarnation.
        remembers_since: The tick since which the peer has lost no data. This is `started`, unless
            the peer kept its disk and its code uses that disk.
        is_leaving: Whether the peer has announced that it leaves.
        stopped: The tick in which the peer crashed or left, or None while it is up.
    """

    started: int
    origin: Literal["first", "back", "new"]
    has_disk: bool
    remembers_since: int
    is_leaving: bool = False
    stopped: int | None = None

    @property
    def has_lost_disk(self) -> bool:
        """Whether the peer came back from a crash without its disk."""
        return self.origin == "back" and not self.has_disk


class Presence(Tracker):
    """Tracks the starts, crashes and departures of peers.

    Attributes:
        incarnations: The latest incarnation of each peer that has ever started.
        up: The incarnations of the peers whose code runs, oldest first. This includes leaving
            peers.
        running: The peers that are up and not leaving.
        down: The peers that have crashed or left, and have not started again.
        roster: The peers that belong to the group, even if crashed. Leaving or `FORGET` removes
            one.
        crashed: The peers in `roster` that are down.
        changed: The last tick in which a peer started, crashed, began to leave or left.
    """

    def __init__(self, scenario: Scenario) -> None:
        self.incarnations: dict[int, Incarnation] = {}
        self.up: dict[int, Incarnation] = {}
        self.running: set[int] = set()
        self.down: set[int] = set()
        self.roster = set(range(1, scenario.peers + 1))
        self.crashed: set[int] = set()
        self.changed = 0
        self._uses_disk = scenario.capabilities.uses_disk
        self.handlers = {
            PeerStarted: self._started,
            PeerLeaving: self._leaving,
            PeerFailed: self._stopped,
            PeerLeft: self._stopped,
            ActionApplied: self._action_applied,
        }

    def remembers(self, peer: int, tick: int) -> bool:
        """Return whether `peer` is running and has not lost its data in a crash since `tick`."""
        return peer in self.running and self.incarnations[peer].remembers_since <= tick

    def _started(self, event: PeerStarted) -> None:
        peer = event.peer
        now = event.tick
        before = self.incarnations.get(event.peer)
        since = before.remembers_since if before and event.keeps_store and self._uses_disk else now
        incarnation = Incarnation(now, "new", event.keeps_store, since)
        if peer in self.roster:
            incarnation.origin = "back" if peer in self.crashed else "first"
        self.incarnations[peer] = self.up[peer] = incarnation
        self.running.add(peer)
        self.roster.add(peer)
        self.down.discard(peer)
        self.crashed.discard(peer)
        self.changed = now

    def _leaving(self, event: PeerLeaving) -> None:
        if incarnation := self.up.get(event.peer):
            incarnation.is_leaving = True
        self.running.discard(event.peer)
        self.changed = event.tick

    def _stopped(self, event: PeerFailed | PeerLeft) -> None:
        if incarnation := self.up.pop(event.peer, None):
            incarnation.stopped = event.tick
        self.running.discard(event.peer)
        self.down.add(event.peer)
        if isinstance(event, PeerFailed):
            self.crashed.add(event.peer)
        else:
            self._remove_from_roster(event.peer)
        self.changed = event.tick

    def _action_applied(self, event: ActionApplied) -> None:
        if isinstance(event.action, Forget):
            self._remove_from_roster(event.action.peer)

    def _remove_from_roster(self, peer: int) -> None:
        self.roster.discard(peer)
        self.crashed.discard(peer)
