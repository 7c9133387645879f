"""Watch a run to identify its leaders and to detect the events that trigger faults.

A fault finds more bugs if it comes at a critical moment, such as just after an election. The search
does not know the protocol, so it infers such moments from the peers' roles, disks and messages.

After each tick, `Watch.observe` records what has happened. Then `Watch.triggered_peers` returns the
peers that had the event for which the next fault is waiting.
"""

from collections import Counter
from collections.abc import Callable, Collection, Iterator, Mapping, Sequence
from itertools import chain
from typing import Any

from ringscope.analysis.search.clients import Clients
from ringscope.analysis.search.coverage import Roles
from ringscope.analysis.search.parts import Trigger, Triggers
from ringscope.analysis.search.values import Dice
from ringscope.emulnet.message import Envelope
from ringscope.events import AnyEvent, OperationEnded, PeerStarted
from ringscope.simulation.cluster import Cluster

_CONTAINER_TYPES = {list, dict, set}
_SIMPLE_TYPES = {int, str, bool}
#: If no leader is known, the peer with the most messages in about this many ticks counts as leader.
_RECENT_TICKS = 8


def _fingerprint(disk: object) -> list[object]:
    """Return a cheap fingerprint of `disk`: the lengths of its containers, and its simple values.

    It misses some changes, but a full `repr` would take about a ninth of the search's time.
    """
    if not isinstance(disk, dict):
        return []
    fingerprint: list[object] = []
    for value in dict.values(disk):
        if type(value) in _CONTAINER_TYPES:
            fingerprint.append(len(value))
        elif type(value) in _SIMPLE_TYPES:
            fingerprint.append(value)
        else:
            fingerprint.append(False)  # A constant, so that changes of this value are ignored.
    return fingerprint


class _RoleTracker:
    """Compares the peers' roles, such as `role = leader`, with their roles one tick earlier.

    Attributes:
        may_have_changed: If it is false, all peers have kept their roles in the last tick.
        changed_peers: The peers that took any new role, except those that have just started.
    """

    def __init__(self) -> None:
        self._current: Mapping[int, Roles] = {}
        self._earlier: Mapping[int, Roles] = {}
        self.may_have_changed = False
        self.changed_peers: list[int] = []

    def update(self, roles: Mapping[int, Roles]) -> None:
        # The caller passes the same object again while no role changes, which saves a comparison.
        self.may_have_changed = roles is not self._current
        self._earlier = self._current
        self._current = roles
        self.changed_peers = []
        if not self.may_have_changed:
            return
        for peer, peer_roles in roles.items():
            if peer not in self._earlier:
                continue
            for role in peer_roles:
                if role not in self._earlier[peer]:
                    self.changed_peers.append(peer)
                    break

    def list_holders(self, wanted: set[str]) -> list[int]:
        """Return the peers that have one of the `wanted` roles."""
        return [peer for peer, roles in self._current.items() if not wanted.isdisjoint(roles)]

    def list_new_holders(self, wanted: Collection[str]) -> list[int]:
        """Return the peers that have just taken one of the `wanted` roles, or started with one."""
        if not self.may_have_changed:
            return []
        peers = []
        for peer, roles in self._current.items():
            earlier_roles = self._earlier.get(peer, ())
            for role in roles:
                if role in wanted and role not in earlier_roles:
                    peers.append(peer)
                    break
        return peers


class _ProgressTracker:
    """Detects the ticks in which the protocol makes progress. Triggers call such a tick a "step".

    Attributes:
        peer: A peer that made progress in the last tick, or None.
        last_tick: The last tick with progress.
    """

    def __init__(self, cluster: Cluster, idle_kinds: Collection[str]) -> None:
        self._cluster = cluster
        self._idle_kinds = set(idle_kinds)  # Heartbeats and similar messages are never progress.
        self._seen_kinds: set[str] = set()
        self.peer: int | None = None
        self.last_tick = cluster.tick

    def update(
        self, changed_peers: list[int], sent: Sequence[Envelope[Any]], unreachable: Collection[int]
    ) -> None:
        """Look for progress in a tick in which `changed_peers` took a role or wrote to disk."""
        peers = [peer for peer in changed_peers if peer not in unreachable]
        for source, target, message in sent:
            if message.kind in self._idle_kinds or message.kind in self._seen_kinds:
                continue
            is_cut = source in unreachable or target in unreachable
            if source != target and not is_cut:
                self._seen_kinds.add(message.kind)
                peers.append(target)
        if peers:
            self.peer = peers[0]  # A tick counts as one step, however many peers take part.
            self.last_tick = self._cluster.tick
        else:
            self.peer = None

    def restart(self) -> None:
        self._seen_kinds.clear()
        self.last_tick = self._cluster.tick


class Watch:
    """Tracks the messages, roles and disks of a running cluster, to detect triggers for faults.

    Attributes:
        sent: The messages sent in the last tick.
        heard: The messages sent in the tick before, which have normally just arrived.
        traffic: The messages sent in each tick so far.
        expecting: The peers that are probably waiting for replies. They have just started, received
            an operation, taken a role, or sent a message after a silence.
        new_leaders: The peers that took a leader-like role in the last tick.
    """

    def __init__(self, cluster: Cluster, clients: Clients, dice: Dice, triggers: Triggers) -> None:
        self._cluster = cluster
        self._clients = clients
        self._dice = dice

        self.sent: Sequence[Envelope[Any]] = ()
        self.heard: Sequence[Envelope[Any]] = ()
        self.traffic: list[Sequence[Envelope[Any]]] = []
        self.expecting: list[int] = []
        self._events: Sequence[AnyEvent] = ()
        self._roles = _RoleTracker()
        self._progress = _ProgressTracker(cluster, triggers.idle)

        # In trial runs, only a few peers had these roles or sent these kinds of messages.
        signs = triggers.prominent
        self._leader_roles = {sign.name for sign in signs if sign.sort == "role"}
        self._leader_message_kinds = {sign.name for sign in signs if sign.sort == "sends"}
        self.new_leaders: Sequence[int] = ()
        # A stable group sends no rare messages. One that a new leader receives is probably a vote.
        self._rare_message_kinds = set(triggers.rare)
        self._vote_message_kinds: set[str] = set()

        self._last_sent_tick: dict[tuple[int, str], int] = {}  # By sender and kind of message.
        self._last_match_tick: dict[tuple[Trigger, int], int] = {}  # By message trigger and peer.
        self._disk_summaries: dict[int, object] = {}  # By peer.

    def observe(self, events: Sequence[AnyEvent], roles: Mapping[int, Roles]) -> None:
        """Record the last tick's events, messages and peer `roles`, such as `role = leader`."""
        self._events = events
        self.heard = self.sent
        self.sent = self._cluster.network.store_sent
        self.traffic.append(self.sent)
        self._roles.update(roles)
        self._update_expecting()

        self.new_leaders = ()
        if self._leader_roles and self._roles.may_have_changed:
            self._update_leaders_from_roles()
        # This comes last, so the messages decide if both roles and messages point to leaders.
        if self._leader_message_kinds:
            self._update_leaders_from_messages()

    def _update_expecting(self) -> None:
        """Compute `expecting`, and record when each peer last sent each kind of message."""
        expecting = [*self._roles.changed_peers, *self._clients.asked]
        for event in self._events:
            if type(event) is PeerStarted:
                expecting.append(event.peer)
        now = self._cluster.tick
        silence = self._dice.lull
        last_sent_tick = self._last_sent_tick
        for source, _, message in self.sent:
            key = (source, message.kind)
            previous_tick = last_sent_tick.get(key)
            if previous_tick is None or now - previous_tick >= silence:
                expecting.append(source)
            last_sent_tick[key] = now
        self.expecting = expecting

    def _update_leaders_from_roles(self) -> None:
        """Take the peers with a leader's role as leaders, and note which messages elected them."""
        self._clients.leaders = self._roles.list_holders(self._leader_roles)
        self.new_leaders = self._roles.list_new_holders(self._leader_roles)
        for leader in self.new_leaders:
            received_kinds = {message.kind for _, target, message in self.heard if target == leader}
            self._vote_message_kinds |= received_kinds & self._rare_message_kinds

    def _update_leaders_from_messages(self) -> None:
        """Take the peers that have recently sent a leader's kind of message as leaders."""
        earliest_tick = self._cluster.tick - self._dice.lull
        self._clients.leaders = [
            sender
            for (sender, kind), tick in self._last_sent_tick.items()
            if kind in self._leader_message_kinds and tick >= earliest_tick
        ]

    def note_steps(self, apart: Collection[int]) -> None:
        """Record whether the protocol made progress in the last tick, which can set off a fault.

        Progress is a change of state such as becoming leader, a disk write or a new kind of
        message. The peers in `apart` are unreachable, so they are ignored.
        """
        changed_peers = [*self._roles.changed_peers, *self._poll_disks(_fingerprint)]
        self._progress.update(changed_peers, self.sent, apart)

    def _poll_disks(self, summarise: Callable[[Any], object]) -> Iterator[int]:
        """Store a new summary of each live peer's disk, and yield the peers whose summary changed.

        Only one summary is stored for each peer, so a run should always pass the same function.
        """
        for peer in self._cluster.live_members():
            summary = summarise(self._cluster.nodes[peer - 1].disk)
            earlier_summary = self._disk_summaries.get(peer, summary)
            self._disk_summaries[peer] = summary
            if summary != earlier_summary:
                yield peer

    def forget(self) -> None:
        """Forget the kinds of messages seen so far, and count the current tick as progress."""
        self._progress.restart()

    def triggered_peers(
        self, trigger: Trigger, silence: int, apart: Collection[int]
    ) -> Iterator[int]:
        """Yield the peers that had the event `trigger` in the last tick, such as becoming leader.

        `Trigger` describes each sort of event. For a disk or a message, the result is relative to
        the earlier calls. So call this once in a tick for each trigger, and consume all of it.

        Args:
            silence: For a message event, the minimum ticks since the peer's last such message. For
                the event "settled" (the group is idle), the minimum ticks without progress.
            apart: The unreachable peers. They cannot win an election or count as a leader.
        """
        match trigger.sort:
            case "tick":
                yield 1 + self._dice.randbelow(self._cluster.size)
            case "role":
                yield from self._roles.list_new_holders([trigger.name])
            case "answer":
                for event in self._events:
                    if type(event) is OperationEnded and event.outcome == "success":
                        yield event.coordinator
            case "wins":
                for source, target, message in self.sent:
                    is_cut = source in apart or target in apart
                    if message.kind in self._vote_message_kinds and not is_cut:
                        yield target
            case "served":
                yield from self._clients.served
            case "step":
                if self._progress.peer is not None:
                    yield self._progress.peer
            case "settled":
                leaders = self._clients.leaders  # It is None if the protocol has no known leader.
                is_led = leaders is None or any(peer not in apart for peer in leaders)
                is_quiet = self._cluster.tick - self._progress.last_tick >= silence
                if is_led and is_quiet and not self._clients.has_errand:
                    yield 1  # This trigger has no subject, so any peer number will do.
            case "disk":
                yield from self._poll_disks(repr)
            case _:  # "sends" or "gets"
                yield from self._poll_messages(trigger, silence)

    def _poll_messages(self, trigger: Trigger, silence: int) -> Iterator[int]:
        """Record the messages that match `trigger`, and yield the peers whose silence they end."""
        now = self._cluster.tick
        for source, target, message in self.sent:
            if message.kind != trigger.name:
                continue
            peer = source if trigger.sort == "sends" else target
            previous_tick = self._last_match_tick.get((trigger, peer))
            if previous_tick is None or now - previous_tick >= silence:
                yield peer
            self._last_match_tick[trigger, peer] = now

    def leaders(self, peers: Sequence[int]) -> list[int]:
        """Return the leaders among `peers`. If there is none, return the recently busiest peer."""
        known_leaders = self._clients.leaders or ()
        leaders = [peer for peer in peers if peer in known_leaders]
        if leaders:
            return leaders
        return self.busiest_first(peers, self._dice.ticks(_RECENT_TICKS))[:1]

    def busiest_first(self, peers: Sequence[int], ticks: int = 0) -> list[int]:
        """Sort `peers` by the number of messages sent and received, highest first.

        Only the last `ticks` ticks count, or all ticks if it is 0. Ties are broken at random.
        """
        envelopes = chain.from_iterable(self.traffic[-ticks:])
        counts = Counter(peer for source, target, _ in envelopes for peer in (source, target))
        shuffled = self._dice.sample(peers, len(peers))
        return sorted(shuffled, key=lambda peer: -counts[peer])
