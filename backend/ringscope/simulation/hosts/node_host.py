"""The host for a user's Python `Node`. It also tracks clients and checks the node's invariants."""

from collections import defaultdict
from collections.abc import Callable, Collection, Iterable, Mapping, Sequence
from typing import Any, cast

from ringscope.emulnet.emulnet import EmulNet
from ringscope.emulnet.message import Envelope
from ringscope.emulnet.small_net import SmallNet
from ringscope.events import (
    CopyStored,
    Interruption,
    InvariantsUnchanged,
    NodeFailed,
    OperationForwarded,
    OperationStarted,
)
from ringscope.peers.python.branches.recorder import RECORDER
from ringscope.peers.python.clients import NodeClients
from ringscope.peers.python.layout import CheckedLayout
from ringscope.peers.python.loading.code import NodeCode
from ringscope.peers.python.look_view import LookView
from ringscope.peers.python.looking import look_views
from ringscope.peers.python.node import Node
from ringscope.peers.python.printing import reporting_prints
from ringscope.peers.python.runaway import Allowance, Failures
from ringscope.peers.python.runner import NodeRunner
from ringscope.peers.python.vacuity import VacuityTracker
from ringscope.peers.python.values import describe
from ringscope.peers.ring import Ring
from ringscope.peers.store.messages import QueryRequest
from ringscope.simulation.hosts.host import Inbox, LocalHost, Ports, get_lists_class
from ringscope.simulation.hosts.node_conditions import ConditionChecker
from ringscope.simulation.hosts.node_lists import NodeLists, known_ring
from ringscope.simulation.scenario import Scenario
from ringscope.simulation.scenario.node_capabilities import features_under
from ringscope.simulation.scenario.with_node import limit_scale


class NodeHost(LocalHost[NodeRunner]):
    """Runs a user's Python `Node` on each peer, each wrapped in a `NodeRunner`.

    Attributes:
        node_class: The user's class, or a subclass with the constants that the scenario overrides.
        make_runner: Creates the runner for each peer that starts. Replace it to observe the peers.
        called: The functions that have been called as handlers, or None if these are not recorded.
    """

    called: set[object] | None = None
    _records_exercised = False
    _branches: dict[int, set[int]] | None = None

    def __init__(self, scenario: Scenario, seed: int, ports: Ports) -> None:
        code = cast(NodeCode, scenario.code)
        lists = NodeLists if scenario.membership == "NODE" else get_lists_class(scenario)
        group = lists(scenario.peers, scenario, scenario.ticks, seed)
        super().__init__(scenario.capabilities, group)
        self.code = code
        self.seed = seed
        self.peers = range(1, scenario.peers + 1)
        self.node_class = _with_constants(code.cls, scenario.changed_constants)
        self.post, self.emit, self.clock, self._paused_or_slowed, self.crash_points = ports
        if code.layout:
            self._wrap_ports_for_layout(code.layout, ports)
        self.features = features_under(code, scenario.rules)
        self._is_ring_fixed = self.features.has_fixed_ring and not group.has_protocol
        self.clients = NodeClients(
            scenario.operation_timeout, self.emit, code.waiting, scenario.workload
        )
        self.make_runner: Callable[[NodeHost, int], NodeRunner] = NodeRunner
        self.condition_checker = ConditionChecker(code)
        self._vacuity = VacuityTracker(code, set()) if code.invariants else None
        scale = limit_scale(code, scenario)
        self.allowance = Allowance("messages", scale) if scale else None
        self.failures = Failures(bool(scale))
        self._crashed: dict[int, NodeRunner] = {}  # Crashed runners, kept only for display.

    def _wrap_ports_for_layout(self, layout: CheckedLayout, ports: Ports) -> None:
        """Add two hooks for a node that defines its own positions on the ring (its `layout`).

        1. Sending a message of a client operation also emits an event, for drawing its route.
        2. An event about a key computes the key's position, so a bug in `layout` appears at once.
        """

        def post(envelope: Envelope[Any]) -> None:
            ports.post(envelope)
            source, target, message = envelope
            if self.is_watched and message.transaction in self.clients.pending and source != target:
                now = self.nodes[source - 1].last_turn
                ports.emit(OperationForwarded(now, message.transaction, source, target))

        def emit(event: Any) -> None:
            if isinstance(event, CopyStored) or (isinstance(event, OperationStarted) and event.key):
                layout.of_key(event.key)
            ports.emit(event)

        self.post = post
        self.emit = emit

    @classmethod
    def new_lean_network(cls, scenario: Scenario) -> EmulNet:
        """Create a faster network if no built-in membership protocol runs, else the normal one."""
        has_no_protocol = scenario.membership == "NODE"  # Then no built-in protocol sends messages.
        return SmallNet(scenario.peers) if has_no_protocol else cls.new_network(scenario)

    def _new_node(self, now: int, peer: int) -> NodeRunner:
        if peer not in self.peers:
            self.peers = range(1, peer + 1)
            for runner in self.nodes:
                if runner.is_running and isinstance(runner.node.peers, list):
                    runner.node.peers.append(peer)
        return self.make_runner(self, peer)

    def start(self, now: int, peer: int, keep: bool) -> int:
        """Start a peer, with its old disk if `keep`. Return the tick of its first turn, `now`."""
        self._crashed.pop(peer, None)
        super().start(now, peer, keep)
        return now

    def save_disk(self, peer: int) -> None:
        """Save the disk of a peer that is about to crash.

        The node itself is also kept if an invariant or the dashboard needs it after the crash.
        """
        super().save_disk(peer)
        runner = self.nodes[peer - 1]
        if runner.is_running:
            self.condition_checker.on_crash(runner.node)
        if self.disks[peer] and "_look_" in self.code.members:
            self._crashed[peer] = runner

    def ring_members(self) -> Sequence[int]:
        """Return the peers on which keys are placed.

        These are the running members, or all peers if the node uses a fixed ring that ignores
        crashes.
        """
        if self._is_ring_fixed:
            return list(range(1, self.group.size + 1))
        return super().ring_members()

    def find_replicas(self, now: int, key: str, choose: Callable[[], int]) -> Sequence[int] | None:
        """Return the replicas of `key` if the node uses a fixed ring of all peers, else None."""
        return self.ring_of(self.ring_members()).replicas(key) if self._is_ring_fixed else None

    def start_operation(
        self, now: int, coordinator: int, request: QueryRequest, shown: str | None, quorum: int
    ) -> int:
        """Start a client operation, and return the tick in which `coordinator` needs its next turn.

        If the node's ring includes crashed peers, the scenario's quorum sizes do not apply to it.
        The operation's start event then has the `quorum` 0.
        """
        quorum = 0 if self._is_ring_fixed else quorum
        return super().start_operation(now, coordinator, request, shown, quorum)

    def turns(self, now: int, inboxes: Mapping[int, Inbox]) -> list[tuple[int, int]]:
        """Give each peer in `inboxes` a turn, and return (peer, tick of its next turn) pairs."""
        if self._branches is not None:
            return self._recorded_turns(now, inboxes, self._branches)
        if not self.reports_prints:
            return super().turns(now, inboxes)
        wake_ups = []
        for peer, inbox in inboxes.items():
            with reporting_prints(now, peer, self.emit):
                wake_ups += super().turns(now, {peer: inbox})
        return wake_ups

    def _recorded_turns(
        self, now: int, inboxes: Mapping[int, Inbox], branches: Mapping[int, set[int]]
    ) -> list[tuple[int, int]]:
        nodes = self.nodes
        ring = self.group.ring
        wake_ups = []
        for peer, inbox in inboxes.items():
            RECORDER.add = branches[peer].add
            wake_ups.append((peer, nodes[peer - 1].turn(now, inbox, ring(peer - 1))))
        RECORDER.add = branches[0].add
        return wake_ups

    def attributes(self) -> list[dict[str, str]]:
        """Return one dict per peer, which maps the node's attribute names to shortened values."""
        return [runner.attributes() for runner in self.nodes]

    def looks(self, now: int) -> list[LookView]:
        """Return how to draw each peer after tick `now`, or an empty list for the default."""
        return look_views(self.nodes, now, self._crashed)

    def running_nodes(self) -> Sequence[Node]:
        """Return the running instances of the user's `Node` class."""
        return [runner.node for runner in self.nodes if runner.is_running]

    def record_handlers(self) -> None:
        """Start recording which handlers and branches of the user's code are executed."""
        self.called = set()
        self._branches = defaultdict(set)

    def record_exercised(self, exercised: set[int]) -> None:
        """From now on, add an invariant's index to `exercised` once a value it reads changes."""
        self._vacuity = VacuityTracker(self.code, exercised)
        self._records_exercised = True

    def has_exempted_pause(self) -> bool:
        """Return whether a violation of an invariant was ignored because a peer was paused."""
        return self.condition_checker.has_exempted_pause

    def taken_branches(self) -> Mapping[int, set[int]]:
        """Return the branches of the user's code that each peer ran since `record_handlers`."""
        return self._branches or {}

    def called_handlers(self) -> Sequence[str]:
        """Return the names of the user's handlers that were called since `record_handlers`."""
        members = self.code.members.items()
        called = self.called or ()
        return [name for name, member in members if callable(member) and member in called]

    def disks_for_hash(self) -> object:
        """Return `disks` as text, since a node may put any object there."""
        return describe(self.disks)

    def end_tick(self, now: int) -> Sequence[int]:
        """Time out overdue operations, and check the node's invariants and liveness conditions.

        Returns the peers that failed in this tick, which the cluster then stops.
        """
        if self.clients.recent:
            self.clients.expire(now)
        condition_checker = self.condition_checker
        if condition_checker:
            running = [runner for runner in self.nodes if runner.is_running]
            if running or condition_checker.crashed:
                paused = self._paused_or_slowed(now)
                for event in condition_checker.check(now, running, paused):
                    self.emit(event)
                if self._vacuity and (self.is_watched or self._records_exercised):
                    self._check_vacuity(now, self._vacuity, running, paused)
        if self.allowance:
            self.allowance.end_tick()
        return self.failures.end_tick(now, self.running_peers, self.emit)

    def _check_vacuity(
        self, now: int, tracker: VacuityTracker, running: list[NodeRunner], paused: Collection[int]
    ) -> None:
        if tracker.check(running, paused, self.condition_checker.crashed) and self.is_watched:
            self.emit(InvariantsUnchanged(now, tuple(tracker.unchanged)))
        if not tracker.unchanged:
            self._vacuity = None

    # --- for the runners ------------------------------------------------------------------------

    def ring_of(self, members: Iterable[int]) -> Ring:
        """Return the ring of these members."""
        return known_ring(frozenset(members), *self.group.placement)

    def take_members(self, now: int, peer: int, node: Node) -> None:
        """Record the current member list of `node`, and emit events for its changes."""
        assert isinstance(self.group, NodeLists)
        for event in self.group.take(now, peer, node):
            self.emit(event)

    def on_interruption(self, peer: int, where: Interruption, remains: Node | None) -> None:
        """Record that `peer` crashed in the middle of a handler. It stops at the end of the tick.

        `remains` is the node at the time of the crash, or None if its `start` had not finished.
        """
        self.interruptions[peer] = where
        self.failures.peers.append(peer)
        if remains is not None:
            self.condition_checker.on_crash(remains)

    def on_error(self, error: NodeFailed, is_endless: bool = False) -> None:
        """Report an exception in a node's code. The peer crashes at the end of the tick."""
        self.failures.add(error, self.emit, is_endless)


def _with_constants(cls: type[Node], constants: dict[str, object]) -> type[Node]:
    """Return a subclass of `cls` that overrides `constants`, so other runs are not affected."""
    return type(cls)(cls.__name__, (cls,), constants) if constants else cls  # type: ignore[misc]
