"""Record whether the replies to client operations arrive, so that pictures can show it.

A reply that was sent may never reach its coordinator. Tracing all messages would reveal that, but
is too slow for a live run. So `ReplyWatcher` follows only replies. After each tick, it reports one
`ReplyState` per replica for the current round of each operation that has changed.

The watcher only reads the network and the nodes. It is not part of a run's state.
"""

from collections.abc import Iterable, Mapping, Sequence
from itertools import chain
from typing import Any

from ringscope.emulnet.delivery import ORIGINAL, SENT
from ringscope.emulnet.emulnet import EmulNet
from ringscope.emulnet.message import Envelope
from ringscope.events import (
    AnyEvent,
    Hop,
    OperationEnded,
    OperationStarted,
    ReplicaAnswered,
    ReplyState,
    ReplyTally,
    _OperationMessagesSent,
    _RepliesChanged,
)
from ringscope.peers.store.coordinator import PendingOperation
from ringscope.peers.store.messages import QueryRequest, Reply, WriteRequest, declining
from ringscope.peers.store.node import KeyValueNode
from ringscope.simulation.hosts.host import HostedNode, Inbox

type _Inboxes = Mapping[int, Inbox]

#: The maximum number of operations whose replies are followed at one time. Nobody inspects the
#: individual operations of a larger batch, and following their replies would slow down the run.
_MAX_FOLLOWED = 200
#: Replies are followed if they are sent up to at least this many ticks after their operation's end.
_LATE_TICKS = 10


class _Followed:
    """The replies to one operation. Subclasses recognise the replies and the rounds.

    Attributes:
        sent: The operation's messages of this tick.
        underway: The replies of this round that are in the network.
        states: For each replica, the best result of its replies that are no longer in the network.
        first_replies: The first reply of each replica, in any round.
    """

    def __init__(self, started: OperationStarted) -> None:
        self.transaction = started.transaction
        self.coordinator = started.coordinator
        self.replicas = tuple(started.replicas)
        self.quorum = started.quorum
        self.started = started.tick
        self.ended: OperationEnded | None = None
        self.is_write = False
        self.sent: list[Envelope[Any]] = []
        self.underway: list[Envelope[Any]] = []
        self.states: dict[int, ReplyState] = dict.fromkeys(self.replicas, "unsent")
        self.first_replies: dict[int, Hop] = {}
        self.tallies: tuple[ReplyTally, ...] = ()
        self._first_replicas = self.replicas
        self._first_quorum = self.quorum
        self._last_tally = tuple(self.states.values()), False, self.replicas, self.quorum

    def take_replies(self, now: int, inboxes: _Inboxes) -> None:
        """Find the replies in `sent`, and add those of the current round to `underway`."""
        raise NotImplementedError

    def count(self, arrivals: Sequence[Envelope[Any]]) -> None:
        """Update `states` with this tick's `arrivals`. Not called after the operation's end."""
        raise NotImplementedError

    def deliver(self, now: int, received: set[int], in_network: set[int]) -> None:
        """Add a tally if tick `now` has changed a state. The sets hold the `id` of envelopes."""
        states = self.states
        ended = self.ended
        is_open = ended is None or ended.tick == now
        replies = self.underway
        self.underway = []
        arrivals = []
        for reply in replies:
            replica = reply[0]
            if id(reply) in received:
                arrivals.append(reply)
                if not is_open and states[replica] == "unsent":
                    states[replica] = "late"
            elif id(reply) in in_network:
                self.underway.append(reply)
            elif states[replica] == "unsent":
                states[replica] = "lost"
        if is_open:
            self.count(arrivals)
        shown = states.copy() if self.underway else states
        for source, _, _ in self.underway:
            # After the end, another attempt cannot help, and must not hide the loss that mattered.
            if shown[source] == "unsent" or (ended is None and shown[source] != "arrived"):
                shown[source] = "underway"
        shown_states = tuple(shown.values())
        tally = shown_states, self.is_write, self.replicas, self.quorum
        if tally != self._last_tally:
            self._last_tally = tally
            replicas = None if self.replicas == self._first_replicas else self.replicas
            quorum = None if self.quorum == self._first_quorum else self.quorum
            self.tallies += (ReplyTally(now, shown_states, self.is_write, replicas, quorum),)


class _FollowedInStore(_Followed):
    """An operation of the built-in store. Its coordinator's record shows which replies count."""

    def __init__(self, started: OperationStarted, pending: PendingOperation) -> None:
        super().__init__(started)
        self._pending = pending
        self._proposal = pending.proposal
        self._version = pending.request.version
        self.is_write = pending.proposal is not None

    def take_replies(self, now: int, inboxes: _Inboxes) -> None:
        proposal = self._pending.proposal
        request = self._pending.request
        current = proposal, request.version, request.replicas
        if current != (self._proposal, self._version, self.replicas):
            self._proposal, self._version, self.replicas = current
            self.is_write = proposal is not None
            self.states = dict.fromkeys(self.replicas, "unsent")
            self.underway = list(filter(self._fits_round, self.underway))
        for envelope in self.sent:
            source, target, message = envelope
            if type(message) is Reply and target == self.coordinator:
                if source not in self.first_replies and source in self._first_replicas:
                    self.first_replies[source] = Hop(now, source, target)
                if self._fits_round(envelope) or self._was_just_asked(source, inboxes):
                    self.underway.append(envelope)

    def _fits_round(self, envelope: Envelope[Reply]) -> bool:
        source, _, reply = envelope
        if source not in self.states:
            return False
        if self._proposal is None:
            return reply.asked == self._version or reply.asked == declining(self._version)
        return reply.copy == self._proposal and not reply.is_contested

    def _was_just_asked(self, replica: int, inboxes: _Inboxes) -> bool:
        """Return whether `replica` received this round's request in this tick.

        If so, a reply that does not fit the round is a rejection, and not from an earlier round.
        """
        if replica not in self.states:
            return False
        for _, _, message in inboxes.get(replica, ()):
            if self.is_write:
                if type(message) is WriteRequest and message.copy == self._proposal:
                    return True
            elif type(message) is QueryRequest and message.version == self._version:
                return True
        return False

    def count(self, arrivals: Sequence[Envelope[Any]]) -> None:
        states = self.states
        held = self._pending.held
        self.quorum = self._pending.quorum
        if not (arrivals or held):
            return
        for replica, state in states.items():
            if replica in held:
                states[replica] = "arrived"
            elif state == "arrived":
                states[replica] = "ignored"
        # The coordinator stops counting at its quorum, but all replies of that tick are in time.
        is_complete = self.ended is not None and len(held) >= self.quorum
        for reply in arrivals:
            replica = reply[0]
            if states[replica] != "arrived":
                is_valid = is_complete and self._fits_round(reply)
                states[replica] = "arrived" if is_valid else "ignored"


class _FollowedInCode(_Followed):
    """An operation of a user's code, whose messages are not labelled as requests or replies.

    A message counts as a reply if it goes:

    - to the client, or from another peer to the coordinator, or
    - back to the sender of a request, with another kind. (Replicas may swap the same update.)

    A replica's next round begins when the waiting coordinator sends it a new kind of request.
    """

    def __init__(self, started: OperationStarted) -> None:
        super().__init__(started)
        #: The replicas that have answered the client, and the coordinator if it has used its copy.
        self.answered_locally: set[int] = set()
        # The kinds of the requests from each source to each target.
        self._requests: dict[tuple[int, int], list[str]] = {}
        # The kind of request of a later round, for each replica that has not received it yet.
        self._awaited: dict[int, str] = {}
        self._earlier_states: dict[int, ReplyState] = {}

    def take_replies(self, now: int, inboxes: _Inboxes) -> None:
        requests = self._requests
        coordinator = self.coordinator
        for replica in list(self._awaited):
            received = ((got.transaction, got.kind) for _, _, got in inboxes.get(replica, ()))
            if (self.transaction, self._awaited[replica]) in received:
                del self._awaited[replica]
        for envelope in self.sent:
            source, target, message = envelope
            kind = message.kind
            if source != coordinator:
                received_kinds = requests.get((target, source), [kind])
                is_reply = target == coordinator or kind not in received_kinds
            else:
                is_reply = target == source and self._is_reply_to_itself(kind)
            if not is_reply:
                kinds = requests.setdefault((source, target), [])
                if kind not in kinds:
                    asks_replica = source == coordinator and target in self.states
                    if kinds and asks_replica and not self.ended:
                        self._begin_round(target, kind, inboxes)
                    kinds.append(kind)
            elif source in self.states:
                self.first_replies.setdefault(source, Hop(now, source, target))
                if source not in self._awaited:
                    self.underway.append(envelope)

    def _is_reply_to_itself(self, kind: str) -> bool:
        """Return whether the coordinator's message to itself is not one of its requests."""
        peer = self.coordinator
        is_also_for_others = any(
            source == peer != target and message.kind == kind
            for source, target, message in self.sent
        )
        if is_also_for_others or (peer, peer) not in self._requests:
            return False
        # All messages of C++ with its own format have one kind. Its log shows that it has answered.
        return kind not in self._requests[peer, peer] or peer in self.answered_locally

    def _begin_round(self, replica: int, kind: str, inboxes: _Inboxes) -> None:
        has_just_arrived = any(
            reply[0] == replica and reply in inboxes.get(reply[1], ()) for reply in self.underway
        )
        self._earlier_states[replica] = "arrived" if has_just_arrived else self.states[replica]
        self.states[replica] = "unsent"
        self._awaited[replica] = kind
        self.underway = [reply for reply in self.underway if reply[0] != replica]

    def count(self, arrivals: Sequence[Envelope[Any]]) -> None:
        states = self.states
        earlier = self._earlier_states
        for source, _, _ in arrivals:
            states[source] = "arrived"
        for peer in self.answered_locally:
            # A coordinator that has sent itself a request must also send itself a reply.
            if peer in states and (peer != self.coordinator or (peer, peer) not in self._requests):
                states[peer] = "arrived"
        # If the client's answer needed no reply to the last requests, they were only notifications.
        is_answered = self.ended is not None and self.ended.outcome == "success"
        if earlier and is_answered and all(states[peer] != "arrived" for peer in earlier):
            states.update(earlier)


class ReplyWatcher:
    """Follows the replies to the client operations of one cluster.

    Attributes:
        inboxes: A tick, and the store messages that each peer received in it. The cluster sets it.
        active: The operations that are running, or that have a reply in the network.
    """

    def __init__(self, network: EmulNet, nodes: Sequence[HostedNode]) -> None:
        self.inboxes: tuple[int, _Inboxes] = -1, {}
        self._network = network
        self._nodes = nodes
        self._followed: dict[int, _Followed] = {}
        self.active: dict[int, _Followed] = {}
        self._last_start = -1

    def end_tick(self, now: int, events: Iterable[AnyEvent]) -> list[AnyEvent]:
        """Take the `events` of tick `now`, and return further events about its replies."""
        self._read_events(events)
        followed = self._followed
        active = self.active
        if followed:
            for envelope in self._network.store_sent:
                transaction = envelope[2].transaction
                if transaction in followed:
                    operation = active[transaction] = followed[transaction]
                    operation.sent.append(envelope)
        if not active:
            return []
        inbox_tick, inboxes = self.inboxes
        if inbox_tick != now:
            inboxes = {}
        received = set(map(id, chain.from_iterable(inboxes.values())))
        in_network = set(map(id, self._in_network(now)))
        changed = []
        for transaction, operation in list(active.items()):
            replies = operation.first_replies
            tallies = operation.tallies
            known = len(replies)
            operation.take_replies(now, inboxes)
            operation.sent.clear()
            operation.deliver(now, received, in_network)
            has_changed = operation.tallies is not tallies or len(replies) > known
            if has_changed or operation.started == now:
                changed.append((transaction, tuple(replies.values()), operation.tallies))
            if operation.ended and not operation.underway:
                del active[transaction]
        return [_RepliesChanged(now, changed)] if changed else []

    def _in_network(self, now: int) -> list[Envelope[Any]]:
        """Return the store messages that may still arrive after tick `now`."""
        network = self._network
        held = self._network.store.held
        if not held.size:
            return network.store_in_flight
        by_tick = {**network.envelopes, now: network.store_sent}
        positions = zip(held[SENT].tolist(), held[ORIGINAL].tolist(), strict=True)
        return network.store_in_flight + [by_tick[tick][number] for tick, number in positions]

    def _read_events(self, events: Iterable[AnyEvent]) -> None:
        active = self.active
        for event in events:
            if type(event) is OperationStarted:
                self._follow(event)
            elif type(event) is OperationEnded:
                if event.transaction in active:
                    active[event.transaction].ended = event
            elif type(event) is ReplicaAnswered:
                operation = active.get(event.transaction)
                if type(operation) is _FollowedInCode and event.peer == operation.coordinator:
                    operation.answered_locally.add(event.peer)
            elif type(event) is _OperationMessagesSent:
                for transaction, _, source, target in event.messages:
                    operation = active.get(transaction)
                    if type(operation) is _FollowedInCode and source in operation.states:
                        operation.answered_locally.add(source)
                        operation.first_replies.setdefault(source, Hop(event.tick, source, target))

    def _follow(self, started: OperationStarted) -> None:
        followed = self._followed
        transaction = started.transaction
        if started.tick != self._last_start:
            self._last_start = started.tick
            self._forget_ended_before(started.tick - _LATE_TICKS)
        if not started.replicas or len(followed) >= _MAX_FOLLOWED:
            return
        node = self._nodes[started.coordinator - 1]
        # A coordinator that crashed in the operation's first tick has no record of it.
        if isinstance(node, KeyValueNode) and transaction in node.coordinator.pending:
            followed[transaction] = _FollowedInStore(started, node.coordinator.pending[transaction])
        else:
            followed[transaction] = _FollowedInCode(started)
        self.active[transaction] = followed[transaction]

    def _forget_ended_before(self, tick: int) -> None:
        for operation in list(self._followed.values()):
            if operation.started >= tick:  # They are in order of their start, and end after it.
                break
            if operation.ended and operation.ended.tick < tick:
                del self._followed[operation.transaction]
