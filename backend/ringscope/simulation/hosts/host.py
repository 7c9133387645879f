"""`Host`, the interface between a cluster and whatever its peers run.

The cluster decides when peers start, stop and take turns, and what the network delivers.  The host
runs their code, and reports its effects only through `Ports`.  One host serves the whole run and
gets all turns of a tick in one call, so its peers may live in another process.

Peers are numbered from 1.  A host keeps no reference to the scenario, which checkpoints leave out.
"""

from abc import ABC, abstractmethod
from collections.abc import Callable, Container, Mapping, Sequence
from typing import TYPE_CHECKING, Any, Generic, NamedTuple, Protocol, TypeAlias, TypeVar

from ringscope.emulnet.emulnet import EmulNet
from ringscope.emulnet.layer_queue import PeerMask
from ringscope.emulnet.message import Envelope
from ringscope.events import Interruption
from ringscope.faults.fault import Fault
from ringscope.protocol.membership.lists import DOWN
from ringscope.protocol.membership.registry import PROTOCOLS
from ringscope.protocol.ring import Ring
from ringscope.protocol.store.coordinator import NEVER
from ringscope.protocol.store.messages import Copy, QueryRequest
from ringscope.protocol.store.node import Emit
from ringscope.scenario import Scenario
from ringscope.scenario.capabilities import Capabilities
from ringscope.simulation.member_lists import MemberLists, TickResults

if TYPE_CHECKING:
    from ringscope.nodes.cpp.variables import PeerVariables
    from ringscope.nodes.interruption import CrashPoint
    from ringscope.nodes.look_view import LookView
    from ringscope.nodes.node import Node

Inbox: TypeAlias = Sequence[Envelope[Any]]


class Ports(NamedTuple):
    """What peers can do outside their host.

    post: sends a message; emit: reports an event; clock: returns the time on a peer's clock.
    resting: returns the peers that a fault keeps from taking their turn in a tick.
    crash_points: by peer, what decides whether it crashes at a send; the content changes.
    """

    post: Callable[[Envelope[Any]], None]
    emit: Emit
    clock: Callable[[int], int]
    resting: Callable[[int], Sequence[int]]
    crash_points: Mapping[int, "CrashPoint"] = {}


class HostedNode(Protocol):
    """One peer from a start to the next stop.  Only its host calls the methods."""

    @property
    def copies(self) -> dict[str, Copy]:
        """What it stores, by key."""

    @property
    def disk(self) -> dict[str, Any]:
        """What survives a crash."""

    @property
    def is_idle(self) -> bool:
        """Whether it could stop without leaving work undone."""

    @property
    def may_say_goodbye(self) -> bool:
        """Whether, while it leaves, the other members may remove it."""

    def state_for_hash(self) -> object:
        """Return the state that `state_hash` covers."""

    def restore_from_disk(self, now: int, disk: dict[str, Any], /) -> None:
        """Take back the disk of its last crash."""

    def start_operation(
        self, now: int, request: QueryRequest, shown: str | None, ring: Ring, quorum: int
    ) -> int:
        """Coordinate a client operation; return the tick of the next turn that it needs."""

    def leave(self, now: int, deadline: int) -> None:
        """Begin to leave."""

    def abort_pending(self, now: int) -> None:
        """Report the operations that it coordinates as `lost`."""


class LocalNode(HostedNode, Protocol):
    """A peer that lives in this process, and takes its turns on its own."""

    def turn(self, now: int, inbox: Inbox, ring: Ring | None) -> int:
        """Take a turn; return the tick of the next one that it needs even without a message."""


NodeT = TypeVar("NodeT", bound=HostedNode)
LocalNodeT = TypeVar("LocalNodeT", bound=LocalNode)


class Host(ABC, Generic[NodeT]):
    """Runs the peers of one run.  A subclass makes their nodes, and overrides what differs.

    group: their member lists.
    nodes: by peer, at its number - 1; a peer that is down has a blank one.
    disks: by peer, what it had on disk when it crashed.
    doomed: the peers that crash when this tick ends; see `defer_crash`.
    answering: the peers that are down, but whose machines still take turns for their messages.
    interruptions: by peer that `end_tick` is going to name, where it has crashed in its turn.
    follows_rings: whether a peer needs a turn when its ring changes.
    is_watched: whether to report what only people look at; no violation depends on that.
    reports_prints: whether what peers print becomes events, too, which only the page needs.
    reports_replies: whether the messages of operations become events, to draw who has answered.
    ends_with_run: whether the last tick ends any process of the peers; else `close` does.
    """

    follows_rings = is_watched = True
    reports_prints = reports_replies = False
    ends_with_run = True
    answering: Container[int] = ()

    def __init__(self, capabilities: Capabilities, group: MemberLists) -> None:
        self.capabilities, self.group = capabilities, group
        self.nodes: list[NodeT] = []
        self.disks: dict[int, dict[str, Any]] = {}
        self.doomed: dict[int, bool] = {}
        self.interruptions: dict[int, Interruption] = {}

    @staticmethod
    def new_network(scenario: Scenario) -> EmulNet:
        """Return the network for its peers, which the cluster connects them to."""
        kinds = PROTOCOLS[scenario.membership].kinds
        return EmulNet(scenario.peers, [kind.name for kind in kinds])

    @classmethod
    def new_lean_network(cls, scenario: Scenario) -> EmulNet:
        """Return the fastest network that gives the same events, except those of messages."""
        return cls.new_network(scenario)

    @abstractmethod
    def _new_node(self, now: int, peer: int, had_disk: bool = False) -> NodeT:
        """Return a blank node for `peer`; had_disk: its disk was not empty when it crashed."""

    # --- peers come and go ----------------------------------------------------------------------

    def grow(self, now: int, size: int) -> None:
        """Make room for peers up to number `size`; the new ones are down."""
        for peer in range(len(self.nodes) + 1, size + 1):
            self.nodes.append(self._new_node(now, peer))

    def start(self, now: int, peer: int, keep: bool) -> int:
        """Start a peer, with its disk if `keep`; return the tick in which it needs a turn."""
        disk = self.disks.pop(peer, {})
        node = self.nodes[peer - 1] = self._new_node(now, peer, bool(disk))
        if keep:
            node.restore_from_disk(now, disk)
        return NEVER

    def leave(self, now: int, peer: int, deadline: int) -> None:
        """Let a peer begin to leave; it stops when it is idle, or soon after `deadline`."""
        self.nodes[peer - 1].leave(now, deadline)

    def before_fault(self, fault: Fault | None) -> None:
        """Learn which fault the cluster applies now; None: it has been applied."""

    def defer_crash(self, peer: int, group_failure: bool) -> bool:
        """Return whether a peer that is to crash first takes its turn, and if so list it among
        the `doomed`, with its `group_failure`.
        """
        return False

    def save_disk(self, peer: int) -> None:
        """Keep the disk of a peer that is about to crash."""
        self.disks[peer] = self.nodes[peer - 1].disk

    def stop(self, now: int, peer: int) -> None:
        """Stop a peer, which loses its memory."""
        self.nodes[peer - 1].abort_pending(now)
        self.nodes[peer - 1] = self._new_node(now, peer)

    def forget(self, now: int, peer: int) -> str | None:
        """Go on without a crashed peer; return why that cannot be done, else None."""
        return f"Only the built-in store can forget a peer, not {self.capabilities.name}."

    def is_only_peer(self, peer: int) -> bool:
        """Return whether all other peers are known to be gone for good."""
        return False

    def roster_watchers(self) -> Sequence[int]:
        """Return the peers that need a turn when a peer has been struck off the roster."""
        return ()

    def was_alone(self, peer: int, keep: bool) -> bool:
        """Return whether a peer that starts, with its disk if `keep`, was the only member."""
        return self.group.was_alone(peer - 1)

    def knows_group(self, peer: int) -> bool:
        """Return whether a peer has found the group, so that its member list is worth saving."""
        return self.group.has_met_others(peer - 1)

    def running_peers(self) -> list[int]:
        """Return the numbers of the peers that are not down."""
        return [place + 1 for place in (self.group.state != DOWN).nonzero()[0].tolist()]

    # --- clients and turns ----------------------------------------------------------------------

    def admit_clients(self, started_at: Mapping[int, int]) -> None:
        """Prepare for the first operation; started_at: by live member, the tick of its start."""

    def start_operation(
        self, now: int, coordinator: int, request: QueryRequest, shown: str | None, quorum: int
    ) -> int:
        """Hand an operation to a member; return the tick of the next turn that it needs.

        shown: the value in its log line.
        """
        ring = self.group.ring(coordinator - 1)
        assert ring is not None, "a member always has a ring"
        return self.nodes[coordinator - 1].start_operation(now, request, shown, ring, quorum)

    def ring_members(self) -> Sequence[int]:
        """Return the peers among which keys have their replicas."""
        return self.group.members()

    def replicas_by(self, now: int, key: str, choose: Callable[[], int]) -> Sequence[int] | None:
        """Return the replicas of `key` as the member that `choose` draws has them, for a fault that
        aims at them; None: it takes the true ones.
        """
        return None

    def own_membership_turns(
        self, now: int, network: Any, resting: PeerMask | None, trace: bool
    ) -> TickResults | None:
        """Let the peers take their membership turns on its `new_network`; None: they have none of
        their own.  trace: whether to report single messages.
        """
        return None

    @abstractmethod
    def turns(self, now: int, inboxes: Mapping[int, Inbox]) -> list[tuple[int, int]]:
        """Give each peer of `inboxes` its turn, in that order.

        Returns each with the tick of the next turn that it needs even without a message.
        """

    def end_tick(self, now: int) -> Sequence[int]:
        """End a tick, with or without turns; return the peers whose code has crashed in it."""
        return ()

    def close(self) -> None:
        """End any process of the peers; they can take no more turns then."""

    # --- for snapshots and hashes ---------------------------------------------------------------

    def attributes(self) -> list[dict[str, str]]:
        """Return by peer the names and shortened values of its variables; empty: none are shown."""
        return []

    def looks(self, now: int) -> "list[LookView]":
        """Return by peer how it wants to be drawn after tick `now`; empty: like any peer."""
        return []

    def variables(self, now: int, peer: int) -> "PeerVariables | None":
        """Return the variables of a peer that lives in another process, if it runs."""
        return None

    def running_nodes(self) -> "Sequence[Node]":
        """Return the objects of a user's class that are running, if its peers have such."""
        return ()

    def record_handlers(self) -> None:
        """Begin to collect the `called_handlers` and the `taken_branches`."""

    def record_stakes(self, at_stake: set[int]) -> None:
        """Begin to add the numbers of the invariants that are at stake; see `nodes.stakes`."""

    def has_exempted_pause(self) -> bool:
        """Return whether an invariant has been true only without a paused peer."""
        return False

    def taken_branches(self) -> Mapping[int, set[int]]:
        """Return by peer the branches of the user's code that it has taken in its turns so far.

        Peer 0 stands for all that runs between turns, such as invariants.  Branches are recorded
        only inside `nodes.branches.recorder.probing`.
        """
        return {}

    def called_handlers(self) -> Sequence[str]:
        """Return the names of the user's handlers that have been called, as far as it can tell."""
        return ()

    def disks_for_hash(self) -> object:
        """Return `disks` as `state_hash` covers them."""
        return self.disks


class LocalHost(Host[LocalNodeT]):
    """A host whose peers live in this process, and take one turn after the other."""

    def turns(self, now: int, inboxes: Mapping[int, Inbox]) -> list[tuple[int, int]]:
        """See `Host.turns`."""
        nodes, ring = self.nodes, self.group.ring
        return [
            (peer, nodes[peer - 1].turn(now, inbox, ring(peer - 1)))
            for peer, inbox in inboxes.items()
        ]
