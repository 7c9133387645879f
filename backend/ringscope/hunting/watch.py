"""What the nemesis sees of a run: which peers show a trigger, and which ones lead."""

from collections import Counter
from collections.abc import Collection, Iterator, Mapping, Sequence
from typing import Any

from ringscope.emulnet.message import Envelope
from ringscope.events import AnyEvent, OperationEnded
from ringscope.hunting.clients import Clients
from ringscope.hunting.coverage import Roles
from ringscope.hunting.parts import Trigger, Triggers
from ringscope.hunting.values import Dice
from ringscope.simulation.cluster import Cluster


class Watch:
    """Follows `cluster` tick by tick.

    sent: the messages of the last tick; heard: those of the one before, which have just arrived.
    """

    def __init__(self, cluster: Cluster, clients: Clients, dice: Dice, triggers: Triggers) -> None:
        self._cluster, self._clients, self._dice = cluster, clients, dice
        self._rare = {*triggers.rare}
        self._prominent = {one.name for one in triggers.prominent if one.sort == "role"}
        self.sent: Sequence[Envelope[Any]] = ()
        self.heard: Sequence[Envelope[Any]] = ()
        self._traffic: list[Sequence[Envelope[Any]]] = []  # of all ticks
        self._events: Sequence[AnyEvent] = ()
        self._roles: Mapping[int, Roles] = {}
        self._earlier_roles: Mapping[int, Roles] = {}
        self._disks: dict[int, str] = {}
        self._last_seen: dict[tuple[Trigger, int | str], int] = {}

    def observe(self, events: Sequence[AnyEvent], roles: Mapping[int, Roles]) -> None:
        """Take in the tick that has just ended."""
        self._events, self._earlier_roles, self._roles = events, self._roles, roles
        self.heard, self.sent = self.sent, self._cluster.network.store_sent
        self._traffic.append(self.sent)
        if self._prominent and roles is not self._earlier_roles:
            leading = (one for one, own in roles.items() if not self._prominent.isdisjoint(own))
            self._clients.leaders = [*leading]

    def forget(self) -> None:
        """Begin anew, since other triggers were watched so far."""
        self._disks.clear()

    def showing(self, trigger: Trigger, silence: int, apart: Collection[int]) -> Iterator[int]:
        """Yield the peers that have just shown `trigger`; no message reaches those `apart`."""
        match trigger.sort:
            case "tick":
                yield 1 + self._dice.randbelow(self._cluster.size)
            case "role":
                yield from self._taking([trigger.name] if trigger.name else None)
            case "answer":
                for event in self._events:
                    if type(event) is OperationEnded and event.outcome == "success":
                        yield event.coordinator
            case "write" | "served":
                yield from self._clients.news(trigger.sort)
            case "disk" | "loss":
                for peer in self._cluster.live_members():
                    disk = repr(self._cluster.nodes[peer - 1].disk)
                    before, self._disks[peer] = self._disks.get(peer, disk), disk
                    if len(disk) < len(before) if trigger.sort == "loss" else disk != before:
                        yield peer
            case _:
                yield from self._messaging(trigger, silence, apart)

    def _taking(self, names: Collection[str] | None) -> Iterator[int]:
        if self._roles is not self._earlier_roles:
            for peer, own in self._roles.items():
                before = self._earlier_roles.get(peer, own if names is None else ())
                if any(role not in before and (names is None or role in names) for role in own):
                    yield peer

    def _messaging(self, trigger: Trigger, silence: int, apart: Collection[int]) -> Iterator[int]:
        """A named kind is news at each peer.  A rare kind is news once, so later ones get turns."""
        now, kinds = self._cluster.tick, [trigger.name] if trigger.name else self._rare
        messages = [one for one in self.sent if one[2].kind in kinds]
        if not trigger.name:
            messages = [one for one in messages if one[0] not in apart and one[1] not in apart]
            messages = self._dice.sample(messages, len(messages))
        for source, target, message in messages:
            peer = source if trigger.sort == "sends" else target
            news = trigger, peer if trigger.name else message.kind
            if now - self._last_seen.get(news, -silence) >= silence:
                yield peer
            self._last_seen[news] = now

    def crowned(self) -> Iterator[int]:
        """Yield the peers that have just taken a prominent role."""
        return self._taking(self._prominent)

    def leaders(self, peers: Sequence[int]) -> list[int]:
        """Return those of `peers` that have a prominent role, or else the one most busy of late."""
        leading = [one for one in peers if one in (self._clients.leaders or ())]
        return leading or self.busiest_first(peers, self._dice.ticks(8))[:1]

    def busiest_first(self, peers: Sequence[int], ticks: int = 0) -> list[int]:
        """Return `peers` by their messages in so many last ticks; 0: in all."""
        counts = Counter(
            peer for sent in self._traffic[-ticks:] for one in sent for peer in one[:2]
        )
        return sorted(self._dice.sample(peers, len(peers)), key=lambda peer: -counts[peer])
