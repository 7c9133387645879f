"""Faults of the network: messages are lost, delayed, duplicated, reordered or cut off."""

from collections.abc import Hashable, Sequence
from typing import Annotated, ClassVar

import numpy as np

from ringscope.actions.action import Action
from ringscope.actions.param_types import (
    Groups,
    Links,
    LinkSet,
    Peer,
    Probability,
    Span,
    Ticks,
    Until,
)
from ringscope.emulnet.effect import CUT, LOST, Effect
from ringscope.faults.fault import Fault, FaultContext, FaultVariant, NetworkFault, Peers
from ringscope.faults.validation import TimelineValidator


class Drop(NetworkFault):
    """Each message is lost with this probability. It stands for congestion or bad wireless; UDP
    guarantees no more. Watch gossip cope, because heartbeats also arrive by other routes, and
    coordinators repeat unanswered messages.
    """

    probability: Probability
    links: Links | None = None
    until: Until = None

    title, demo = "Loss", "lossy-writes"
    deed = "let messages get lost"
    says = "{probability} of the messages{links} are lost"
    ended = "No more messages{links} are lost."
    variants = (
        FaultVariant(
            "Loss on a link", "DROP 0.3 BETWEEN 3 AND OTHERS", "lossy-link",
            "Messages between these peers are lost with this probability, in both directions. "
            "It stands for one bad cable or port. Watch gossip find its way around the link, while"
            " operations that need it time out.",
        ),
        FaultVariant(
            "Loss one way", "DROP 0.3 FROM 3 TO OTHERS", "one-way-loss",
            "Messages are lost in one direction only. It stands for a full send queue, or a fibre "
            "with one dirty strand. Watch that no peer is suspected as long as some messages get "
            "through.",
        ),
    )  # fmt: skip

    @property
    def random_stream(self) -> str | None:
        return "emulnet" if self.links is None else None

    @property
    def exclusion_key(self) -> Hashable:
        return "loss" if self.links is None else None

    def button_label(self) -> str:
        is_plain = self.links is None and self.until is None
        return f"Lose {10 * self.probability:g} in 10 messages" if is_plain else self.text

    def effect(self, peers: Peers) -> Effect:
        return Effect(fate=LOST, probability=self.probability, links=self.links)


class Cut(NetworkFault):
    """No message gets through in one direction; the other direction works. It stands for a firewall
    rule or a broken route. Watch the two sides disagree: a peer that no other peer hears is removed
    by all, but keeps listing them.
    """

    links: Links
    until: Until = None

    title, demo = "One-way cut", "one-way-cut"
    deed = "cut the links{links}"
    says, ended = "no message gets through{links}", "Messages get through{links} again."
    variants = (
        FaultVariant(
            "Cut link", "CUT BETWEEN 3 AND OTHERS", "cut-link",
            "No message gets through between these peers, in either direction. It stands for a "
            "pulled cable; with OTHERS on one side, for an isolated peer. Watch whether the two "
            "still list each other: heartbeats travel through the rest of the group.",
        ),
    )  # fmt: skip

    def effect(self, peers: Peers) -> Effect:
        return Effect(fate=CUT, links=self.links)


class Split(NetworkFault):
    """Base class of all network partitions. Only one partition can be active at a time.

    `fewest` is the minimum number of live members that this shape of partition needs.
    """

    fewest: ClassVar[int] = 0
    ended, deed = "The network is whole again.", "split the network"

    def rejection_reason(self, cluster: FaultContext) -> str | None:
        live = len(cluster.live_members())
        if live >= self.fewest:
            return super().rejection_reason(cluster)
        return (
            f"A partition of this shape needs at least {self.fewest} live members, and there are "
            f"{live}."
        )

    @property
    def exclusion_key(self) -> Hashable:
        return "split"


class Partition(Split):
    """The network splits into groups that cannot reach each other; peers that are not named form
    one more. It stands for a lost line between data centres. Watch each side continue with its own
    ring. When they meet again, the newest versions win.
    """

    groups: Groups
    until: Until = None

    title, demo = "Partition by hand", "partition"
    says = "the network is split: {groups}"

    def effect(self, peers: Peers) -> Effect:
        places = np.full(len(peers.every), len(self.groups))  # Unnamed peers form one group.
        for number, group in enumerate(self.groups):
            places[np.isin(peers.every, group)] = number
        return Effect(fate=CUT, places=places)


class PartitionHalves(Split):
    """The live members split into two halves, by number. It is the partition in which neither side
    can know that it has a majority. Watch both halves accept writes: this store prefers
    availability to consistency.
    """

    until: Until = None

    title, demo, fewest = "Split in halves", "split-halves", 2
    says = "the network is split into two halves"

    def effect(self, peers: Peers) -> Effect:
        return Effect(fate=CUT, places=peers.every >= peers.live[len(peers.live) // 2])


class PartitionMajority(Split):
    """The live members split, by number, into one more than half and the rest. It is the case for
    which consensus protocols exist. Watch the minority continue too, because a quorum of this store
    counts the replicas of a key, not the members.
    """

    until: Until = None

    title, demo, fewest = "Majority and minority", "split-majority", 3
    says = "the network is split into a majority and a minority"

    def effect(self, peers: Peers) -> Effect:
        return Effect(fate=CUT, places=peers.every >= peers.live[len(peers.live) // 2 + 1])


class PartitionBridge(Split):
    """Two halves cannot reach each other, but one peer reaches both. It stands for a machine in two
    networks. Watch it carry all heartbeats across, so that each half keeps listing peers that it
    cannot reach.
    """

    until: Until = None

    title, demo, fewest = "Bridge", "bridge", 3
    says = "the network is split into two halves, and one peer reaches both"

    def effect(self, peers: Peers) -> Effect:
        bridge = peers.live[len(peers.live) // 2]
        return Effect(fate=CUT, places=np.sign(peers.every - bridge), reach=1)


class PartitionRing(Split):
    """Each peer reaches only a majority of the group, its nearest neighbours by number, and each a
    different one. It is a classic of fault testing. Watch gossip hold the group together, while
    operations succeed or fail depending on the coordinator.
    """

    until: Until = None

    title, demo, fewest = "Ring of majorities", "majority-ring", 4
    says = "every peer reaches only its nearest neighbours, just enough for a majority"
    ended = "All peers reach each other again."

    def effect(self, peers: Peers) -> Effect:
        live = len(peers.live)
        places = np.searchsorted(peers.live, peers.every, "right").clip(1)
        return Effect(fate=CUT, places=places, reach=(live // 2 + 1) // 2, circle=live)


class Delay(NetworkFault):
    """Each message takes some ticks longer. It stands for distance. Watch every round take twice as
    much longer, there and back. If heartbeats are older than T_FAIL when they arrive, live peers
    are suspected.
    """

    ticks: Span
    links: Links | None = None
    until: Until = None

    title, demo, example = "Delay", "delay", "DELAY 3"
    deed = "delayed messages"
    says = "messages{links} take {ticks} longer"
    ended = "Messages{links} take no longer than usual again."
    variants = (
        FaultVariant(
            "Jitter", "DELAY 1-4", "jitter",
            "Each message takes a different number of ticks longer, drawn from a range, so "
            "messages overtake each other. It stands for queues along the route. Watch replies "
            "arrive in different ticks: a quorum of two is as fast as the second fastest replica.",
        ),
    )  # fmt: skip

    def effect(self, peers: Peers) -> Effect:
        return Effect(late=self.ticks, links=self.links)


class Duplicate(NetworkFault):
    """With this probability a second copy of a message arrives right behind the first, or after a
    delay of its own under DELAY. It stands for a retransmission after a lost acknowledgement. Watch
    nothing change: no heartbeat, write or reply counts twice.
    """

    probability: Probability
    links: Links | None = None
    until: Until = None

    title, demo = "Duplication", "duplicates"
    deed = "duplicated messages"
    says = "{probability} of the messages{links} arrive twice"
    ended = "No more messages{links} arrive twice."

    def effect(self, peers: Peers) -> Effect:
        return Effect(copies=1, probability=self.probability, links=self.links)


class Reorder(NetworkFault):
    """With this probability a message is overtaken by all others that reach its target in the same
    tick. It stands for parallel routes. Watch several writers query the replicas in different
    orders: versions decide which writer is first.
    """

    probability: Probability
    links: Links | None = None
    until: Until = None

    title, demo = "Reordering", "reordering"
    deed = "reordered messages"
    says = "{probability} of the messages{links} are overtaken by all that arrive with them"
    ended = "Messages{links} arrive in order again."

    def effect(self, peers: Peers) -> Effect:
        return Effect(overtaken=True, probability=self.probability, links=self.links)


class Clog(NetworkFault):
    """Messages are held back and all arrive, in order, when the link is free again. It stands for a
    stalled TCP connection. Watch the flood at the end: old heartbeats must not revive removed
    peers, and writes are stored although their coordinator has timed out.
    """

    links: Links
    until: Until = None

    title, demo = "Clogged link", "clogged-link"
    deed = "clogged the links{links}"
    says = "messages{links} are held back"
    ended = "Messages{links} are no longer held back; all of them arrive now."

    def effect(self, peers: Peers) -> Effect:
        return Effect(clogged=True, links=self.links)


class Flap(NetworkFault):
    """A peer is unreachable in both directions for some ticks, then reachable for some, and so on.
    It stands for a loose cable. Watch how the length matters: below T_FAIL no peer notices. Above
    it both sides stop sending, until each has removed the other and found it again.
    """

    peer: Peer
    down: Annotated[Ticks, "Ticks in which it cannot be reached."]
    up: Annotated[Ticks, "Ticks in which it can be reached."]
    until: Until = None

    title, demo, example = "Flapping peer", "flapping-peer", "FLAP 3 DOWN 12 UP 8"
    deed = "kept disconnecting"
    says = "peer {peer} cannot be reached for {down}, then it can for {up}, and so on"
    ended = "Peer {peer} no longer flaps."

    @property
    def exclusion_key(self) -> Hashable:
        return "flap", self.peer

    def effect(self, peers: Peers) -> Effect:
        links = LinkSet((self.peer,), None, both=True)
        return Effect(fate=CUT, links=links, rhythm=(self.tick, self.down, self.down + self.up))


class Heal(Fault):
    """All active faults end, also pauses, slow peers, flapping and churn; crashed peers stay down.
    It stands for the end of an outage. Watch what follows, where most bugs are: removed members
    return, and copies that differ are reconciled.
    """

    title, demo, on, does = "Heal", "split-halves", "network", "ends"
    deed, offer = "ended the faults", "Heal all faults"

    def apply(self, cluster: FaultContext) -> str | None:
        cluster.active_faults.heal()
        return None

    def validate(self, timeline: TimelineValidator) -> None:
        timeline.end_faults(lambda fault: True)


class HealOnly(Fault):
    """Base class of actions that end only the active faults that are instances of `heals`."""

    heals: ClassVar[type[NetworkFault]]

    on, does = "network", "ends"

    def apply(self, cluster: FaultContext) -> str | None:
        cluster.active_faults.end(self._heals)
        return None

    def validate(self, timeline: TimelineValidator) -> None:
        timeline.end_faults(self._heals)

    def _heals(self, fault: Action) -> bool:
        return isinstance(fault, self.heals)


class HealPartition(HealOnly):
    """The partition ends, whatever its shape, and other faults go on. It stands for one repair
    among several. Watch the two sides find each other over a network that is still bad.
    """

    heals, title, deed = Split, "Heal the partition", "healed the split"


class HealDrop(HealOnly):
    """The loss that DROP began ends on all links, and other faults go on. It stands for congestion
    that passes. Watch which of the troubles remain: those have another cause.
    """

    heals, title, deed = Drop, "Stop the loss", "stopped the loss"


def find_selective_heal(fault: Action, active: Sequence[Action]) -> str | None:
    """Return a command, such as "HEAL DROP", that ends `fault` but no other `active` fault.

    Returns None if there is no such command, or if `fault` is the only active fault, in which case
    a plain HEAL is enough.
    """
    for healer in HealOnly.__subclasses__():
        healed = [other for other in active if isinstance(other, healer.heals)]
        if len(active) > 1 and healed == [fault]:
            return healer.verb()
    return None


healing_alone = find_selective_heal  # its name in release 0.11
