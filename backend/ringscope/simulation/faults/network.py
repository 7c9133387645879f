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
from ringscope.simulation.faults.fault import Fault, FaultContext, FaultVariant, NetworkFault, Peers
from ringscope.simulation.faults.validation import TimelineValidator


class Drop(NetworkFault):
    """Each message is lost with this probability. It simulates a congested network or a bad
    wireless connection. UDP does not guarantee delivery either. Watch how gossip keeps working,
    because heartbeats also arrive by other routes. Coordinators resend messages that get no answer.
    """

    probability: Probability
    links: Links | None = None
    until: Until = None

    title = "Loss"
    demo = "lossy-writes"
    deed = "let messages get lost"
    says = "{probability} of the messages{links} are lost"
    ended = "No more messages{links} are lost."
    variants = (
        FaultVariant(
            "Loss on a link", "DROP 0.3 BETWEEN 3 AND OTHERS", "lossy-link",
            "Messages between these peers are lost with this probability, in both directions. It "
            "simulates one bad cable or port. Watch how gossip uses other routes, while "
            "operations that need this link time out.",
        ),
        FaultVariant(
            "Loss one way", "DROP 0.3 FROM 3 TO OTHERS", "one-way-loss",
            "Messages are lost in one direction only. It simulates a full send queue, or a "
            "fibre-optic cable that is dirty in one direction. Watch how no peer is suspected as "
            "long as some messages get through.",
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
        return Effect(outcome=LOST, probability=self.probability, links=self.links)


class Cut(NetworkFault):
    """No message gets through in one direction; the other direction works. It simulates a firewall
    rule or a broken route. Watch how the two sides disagree. If a peer's messages reach nobody, all
    other peers remove it, but it keeps them in its own member list.
    """

    links: Links
    until: Until = None

    title = "One-way cut"
    demo = "one-way-cut"
    deed = "cut the links{links}"
    says = "no message gets through{links}"
    ended = "Messages get through{links} again."
    variants = (
        FaultVariant(
            "Cut link", "CUT BETWEEN 3 AND OTHERS", "cut-link",
            "No message gets through between these peers, in either direction. It simulates an "
            "unplugged cable, or an isolated peer if one side is OTHERS. Watch whether the "
            "two sides still list each other: heartbeats can travel through the rest of the "
            "group.",
        ),
    )  # fmt: skip

    def effect(self, peers: Peers) -> Effect:
        return Effect(outcome=CUT, links=self.links)


class Split(NetworkFault):
    """Base class of all network partitions. Only one partition can be active at a time.

    `fewest` is the minimum number of live members that this shape of partition needs.
    """

    fewest: ClassVar[int] = 0
    ended = "The network is connected again."
    deed = "split the network"

    def rejection_reason(self, cluster: FaultContext) -> str | None:
        live = len(cluster.live_members())
        if live >= self.fewest:
            return super().rejection_reason(cluster)
        return (
            f"This kind of partition needs at least {self.fewest} live members, but the group has "
            f"only {live}."
        )

    @property
    def exclusion_key(self) -> Hashable:
        return "split"


class Partition(Split):
    """The network splits into groups that cannot reach each other, and the peers that you do not
    list form one more group. It simulates a broken connection between data centres. Watch how each
    side continues with its own ring. When the sides reconnect, the newest versions win.
    """

    groups: Groups
    until: Until = None

    title = "Partition by hand"
    demo = "partition"
    says = "the network is split: {groups}"

    def effect(self, peers: Peers) -> Effect:
        positions = np.full(len(peers.every), len(self.groups))  # Unnamed peers form one group.
        for number, group in enumerate(self.groups):
            positions[np.isin(peers.every, group)] = number
        return Effect(outcome=CUT, positions=positions)


class PartitionHalves(Split):
    """The live members are split into two halves by peer number. In this partition, neither side
    can be sure that it has a majority. Watch how both halves accept writes, because this store
    prefers availability to consistency.
    """

    until: Until = None

    title = "Split in halves"
    demo = "split-halves"
    fewest = 2
    says = "the network is split into two halves"

    def effect(self, peers: Peers) -> Effect:
        return Effect(outcome=CUT, positions=peers.every >= peers.live[len(peers.live) // 2])


class PartitionMajority(Split):
    """The live members are split by peer number into a majority (one more than half) and a
    minority. Consensus protocols are designed for this case. Watch how the minority also keeps
    working, because this store's quorums count the replicas of a key, not the members of the group.
    """

    until: Until = None

    title = "Majority and minority"
    demo = "split-majority"
    fewest = 3
    says = "the network is split into a majority and a minority"

    def effect(self, peers: Peers) -> Effect:
        return Effect(outcome=CUT, positions=peers.every >= peers.live[len(peers.live) // 2 + 1])


class PartitionBridge(Split):
    """Two halves cannot reach each other, but one peer reaches both. It simulates a machine that is
    connected to two networks. Watch how this peer passes heartbeats between the halves, so each
    half keeps listing peers that it cannot reach.
    """

    until: Until = None

    title = "Bridge"
    demo = "bridge"
    fewest = 3
    says = "the network is split into two halves, and one peer reaches both"

    def effect(self, peers: Peers) -> Effect:
        bridge = peers.live[len(peers.live) // 2]
        return Effect(outcome=CUT, positions=np.sign(peers.every - bridge), reach=1)


class PartitionRing(Split):
    """Each peer reaches only its nearest neighbours by number, so each peer sees a different
    majority of the group. This is a well-known test for distributed systems. Watch how gossip keeps
    the group together, while operations succeed or fail depending on the coordinator.
    """

    until: Until = None

    title = "Ring of majorities"
    demo = "majority-ring"
    fewest = 4
    says = (
        "every peer reaches only its nearest neighbours, and has just enough of them to form a "
        "majority"
    )
    ended = "All peers reach each other again."

    def effect(self, peers: Peers) -> Effect:
        live = len(peers.live)
        positions = np.searchsorted(peers.live, peers.every, "right").clip(1)
        return Effect(outcome=CUT, positions=positions, reach=(live // 2 + 1) // 2, circle=live)


class Delay(NetworkFault):
    """Each message takes some ticks longer. It simulates a long distance between peers. Watch how
    each round is delayed twice: once for the request and once for the reply. If heartbeats are
    older than T_FAIL when they arrive, live peers are suspected.
    """

    ticks: Span
    links: Links | None = None
    until: Until = None

    title = "Delay"
    demo = "delay"
    example = "DELAY 3"
    deed = "delayed messages"
    says = "messages{links} take {ticks} longer"
    ended = "Messages{links} are no longer delayed."
    variants = (
        FaultVariant(
            "Jitter", "DELAY 1-4", "jitter",
            "Each message gets a random delay from a range of ticks, so messages overtake each "
            "other. It simulates queues along the route. Watch how replies arrive in different "
            "ticks: a quorum of two has to wait for the second fastest replica.",
        ),
    )  # fmt: skip

    def effect(self, peers: Peers) -> Effect:
        return Effect(late=self.ticks, links=self.links)


class Duplicate(NetworkFault):
    """Each message arrives twice with this probability. The copy arrives right after the original,
    or with its own delay if DELAY is active. It simulates a retransmission after a lost
    acknowledgement. Watch how nothing changes: no heartbeat, write or reply counts twice.
    """

    probability: Probability
    links: Links | None = None
    until: Until = None

    title = "Duplication"
    demo = "duplicates"
    deed = "duplicated messages"
    says = "{probability} of the messages{links} arrive twice"
    ended = "No more messages{links} arrive twice."

    def effect(self, peers: Peers) -> Effect:
        return Effect(copies=1, probability=self.probability, links=self.links)


class Reorder(NetworkFault):
    """With this probability, a message is delivered after all other messages that reach the same
    peer in the same tick. It simulates packets that take different routes. Watch how the queries of
    several writers reach the replicas in different orders. The versions decide which writer is
    first.
    """

    probability: Probability
    links: Links | None = None
    until: Until = None

    title = "Reordering"
    demo = "reordering"
    deed = "reordered messages"
    says = "{probability} of the messages{links} are delivered last in their tick"
    ended = "Messages{links} arrive in order again."

    def effect(self, peers: Peers) -> Effect:
        return Effect(overtaken=True, probability=self.probability, links=self.links)


class Clog(NetworkFault):
    """Messages are held back, and they all arrive in order when the link is free again. It
    simulates a stalled TCP connection. Watch what happens when all the messages arrive at once. Old
    heartbeats must not bring back removed peers. Writes are stored although their coordinator has
    timed out.
    """

    links: Links
    until: Until = None

    title = "Clogged link"
    demo = "clogged-link"
    deed = "clogged the links{links}"
    says = "messages{links} are held back"
    ended = "Messages{links} are no longer held back; all of them arrive now."

    def effect(self, peers: Peers) -> Effect:
        return Effect(clogged=True, links=self.links)


class Flap(NetworkFault):
    """A peer is unreachable in both directions for some ticks, then reachable for some ticks, and
    so on. It simulates a loose cable. Watch how the length of each outage matters. If the outage is
    shorter than T_FAIL, no peer notices. If it is longer, both sides stop sending until each has
    removed the other and found it again.
    """

    peer: Peer
    down: Annotated[Ticks, "The number of ticks for which the peer is unreachable."]
    up: Annotated[Ticks, "The number of ticks for which the peer is reachable."]
    until: Until = None

    title = "Flapping peer"
    demo = "flapping-peer"
    example = "FLAP 3 DOWN 12 UP 8"
    deed = "kept disconnecting"
    says = "peer {peer} is unreachable for {down}, then reachable for {up}, and so on"
    ended = "The repeated disconnections of peer {peer} have ended."

    @property
    def exclusion_key(self) -> Hashable:
        return "flap", self.peer

    def effect(self, peers: Peers) -> Effect:
        links = LinkSet((self.peer,), None, both=True)
        return Effect(outcome=CUT, links=links, rhythm=(self.tick, self.down, self.down + self.up))


class Heal(Fault):
    """All active faults end, including pauses, slow peers, flapping and churn, but crashed peers
    stay down. It simulates the end of an outage. Watch the recovery, because most bugs appear
    there: removed members return, and copies that differ are made equal again.
    """

    title = "Heal"
    demo = "split-halves"
    on = "network"
    does = "ends"
    deed = "ended the faults"
    offer = "Heal all faults"

    def apply(self, cluster: FaultContext) -> str | None:
        cluster.active_faults.heal()
        return None

    def validate(self, timeline: TimelineValidator) -> None:
        timeline.end_faults(lambda fault: True)


class HealOnly(Fault):
    """Base class of actions that end only the active faults that are instances of `heals`."""

    heals: ClassVar[type[NetworkFault]]

    on = "network"
    does = "ends"

    def apply(self, cluster: FaultContext) -> str | None:
        cluster.active_faults.end(self._heals)
        return None

    def validate(self, timeline: TimelineValidator) -> None:
        timeline.end_faults(self._heals)

    def _heals(self, fault: Action) -> bool:
        return isinstance(fault, self.heals)


class HealPartition(HealOnly):
    """Any kind of partition ends, but other faults continue. It simulates fixing only one of
    several problems. Watch how the two sides find each other while the network still has other
    faults.
    """

    heals = Split
    title = "Heal the partition"
    deed = "healed the split"


class HealDrop(HealOnly):
    """The message loss caused by DROP ends on all links, but other faults continue. It simulates
    the end of network congestion. Watch which problems remain, because these problems have another
    cause.
    """

    heals = Drop
    title = "Stop the loss"
    deed = "stopped the loss"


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
