"""Start the client operations of a run, each on a peer that coordinates it."""

from collections.abc import Sequence
from typing import TYPE_CHECKING, Any

import msgspec

from ringscope.actions.operations import ClientOperation
from ringscope.actions.request import Request
from ringscope.events import OperationStarted
from ringscope.protocol.store.messages import QueryRequest
from ringscope.randomness import RandomStream, draw_in_python, stream_key
from ringscope.simulation.hosts.host import Host

if TYPE_CHECKING:
    from ringscope.simulation.cluster import Cluster
    from ringscope.simulation.replies import ReplyWatcher


class Clients:
    """The clients of one cluster.

    Attributes:
        count: The number of operations started so far, which is also the last transaction number.
        stream: The random stream from which coordinators are drawn.
        replies: Reports the replies to operations for the dashboard. It is None before the first
            operation, and if the host does not report replies.
    """

    def __init__(self, cluster: "Cluster", host: Host[Any]) -> None:
        self.count = 0
        self.stream = RandomStream(cluster.seed, "workload")
        self.replies: ReplyWatcher | None = None
        self._cluster = cluster
        self._host = host
        self._first_tick = cluster.scenario.first_client_tick

    def start(self, action: ClientOperation, coordinators: Sequence[int]) -> str | None:
        """Start an operation on one of the `coordinators`, which are the unpaused live members.

        Returns None on success, or a message for the user that says why it cannot start.
        """
        if reason := self._find_rejection(action, coordinators):
            return reason
        cluster = self._cluster
        # In a test of the course, only the test's own operations count for the grade.
        counted = cluster._counted_operations
        is_uncounted = counted is not None and (action.kind, action.key) not in counted
        coordinator = action.via or self._draw_coordinator(coordinators, is_uncounted=is_uncounted)
        if self.count == 0:
            self._admit()
        self.count += 1
        version = (cluster.active_faults.clock(coordinator), self.count, coordinator)
        request = QueryRequest.of(action, version)
        quorum = cluster.scenario.write_quorum if action.writes else cluster.scenario.read_quorum
        first_event = len(cluster.events)
        due = self._host.start_operation(cluster.tick, coordinator, request, action.value, quorum)
        cluster.schedule_turn(coordinator, due)
        if is_uncounted:
            self._mark_as_uncounted(first_event)
        return None

    def _find_rejection(self, action: ClientOperation, coordinators: Sequence[int]) -> str | None:
        capabilities = self._cluster.capabilities
        if isinstance(action, Request) != bool(capabilities.workload):
            return f"{action.text} was written for another workload."
        if not capabilities.handles(action.kind):
            return f"The node {capabilities.name} has no handler for the operation {action.kind}."
        if self._cluster.tick < self._first_tick:
            return f"The course's framework does not start the store until tick {self._first_tick}."
        if action.via is not None and action.via not in coordinators:
            paused = action.via in self._cluster.active_faults.paused()
            why = "it is paused" if paused else "it is not a running member of the group"
            return f"Peer {action.via} cannot coordinate: {why}."
        if not coordinators:
            return "The group has no live member that can coordinate the operation."
        return None

    def _draw_coordinator(self, peers: Sequence[int], *, is_uncounted: bool) -> int:
        if not is_uncounted:
            return peers[self.stream.randbelow(len(peers))]
        # With a stream of its own, this draw leaves the coordinators of the test unchanged.
        bits = draw_in_python(stream_key(self._cluster.seed, "uncounted"), self.count, 0, 0)
        return peers[bits % len(peers)]

    def _admit(self) -> None:
        """Wake the live members before the first client operation, so that the store can start."""
        cluster = self._cluster
        started_at = {peer: cluster.since[peer - 1] for peer in cluster.live_members()}
        self._host.admit_clients(started_at)
        if self._host.reports_replies:
            from ringscope.simulation.replies import ReplyWatcher  # Only pictures need this.

            self.replies = ReplyWatcher(cluster.network, cluster.nodes)
        for peer in started_at:
            cluster.schedule_turn(peer, cluster.tick)

    def _mark_as_uncounted(self, first_event: int) -> None:
        """Mark the start of the operation that the host has reported from `first_event` on."""
        events = self._cluster.events
        for index, event in enumerate(events[first_event:], first_event):
            if type(event) is OperationStarted:
                events[index] = msgspec.structs.replace(event, is_uncounted=True)
