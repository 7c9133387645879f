"""Reconstruct the rounds of an operation from the messages of a run.

In a round, the coordinator sends one request to all replicas and collects their replies. A replica
may receive a request and send no reply. `no_reply_reason` finds out why.
"""

from collections import defaultdict
from collections.abc import Container, Iterator, Mapping, Sequence
from typing import NamedTuple

from msgspec.structs import replace

from ringscope.checking.history.message_tracker import EventPosition, MessageTracker, TracedMessage
from ringscope.checking.history.waits import Wait
from ringscope.events import MessagesSent, OperationStarted
from ringscope.peers.store.coordinator import PendingOperation
from ringscope.peers.store.messages import QueryRequest, Reply, WriteRequest, declining
from ringscope.simulation.cluster import Cluster
from ringscope.simulation.rerun import ComputedTick
from ringscope.simulation.scenario.rules import COUNTED_DECLINES, ROSTER
from ringscope.simulation.silence import NoReplyReason, explain_silence

#: The request that a coordinator sends to all replicas, and repeats until a quorum has replied.
type RoundMessage = QueryRequest | WriteRequest

#: The ticks that a fault-free round takes: one for the requests and one for the replies.
ROUND_TICKS = 2


class DeliveredReply(NamedTuple):
    """A reply, and the message that carried it."""

    message: TracedMessage
    reply: Reply


class ReplicaExchange:
    """The messages of one round between the coordinator and one replica.

    Attributes:
        requests: All requests that were sent to the replica.
        received: The requests that reached the replica while it was up.
        replies: The replica's replies, in order.
        no_replies: For each request received before the first reply, why the replica did not reply.
    """

    def __init__(self, replica: int) -> None:
        self.replica = replica
        self.requests: list[TracedMessage] = []
        self.received: list[TracedMessage] = []
        self.replies: list[DeliveredReply] = []
        self.no_replies: list[NoReplyReason] = []


class Round:
    """A coordinator's request to all replicas, and their replies, from tick `since` to `until`.

    Attributes:
        exchanges: The messages of the round, by replica.
        quorum: The number of replies needed. The coordinator may raise it during the operation.
        discarded: The replies that match this round, but that the coordinator does not count.
        wait: The absent peers that kept the replicas from answering, if the round timed out.

    Args:
        all_replies: The replies to the whole operation, by replica. A late reply may count in the
            next round.
        counts_declines: Whether a reply counts even if the replica refuses to take part in a repair
            of the key. This is so from version 9 of the protocol on.
    """

    def __init__(
        self,
        message: RoundMessage,
        replicas: Sequence[int],
        quorum: int,
        since: int,
        all_replies: Mapping[int, list[DeliveredReply]],
        counts_declines: bool,
    ) -> None:
        self.message = message
        self.quorum = quorum
        self.discarded: set[EventPosition] = set()
        self.wait: Wait | None = None
        self.since = self.until = since
        self.exchanges = {replica: ReplicaExchange(replica) for replica in replicas}
        self._all_replies = all_replies
        self._counts_declines = counts_declines

    @property
    def is_query(self) -> bool:
        """Whether this is a query round, as opposed to a write round."""
        return isinstance(self.message, QueryRequest)

    @property
    def is_long(self) -> bool:
        """Whether this exchange with the replicas took longer than the usual two ticks."""
        return self.until - self.since > ROUND_TICKS

    @property
    def is_repair(self) -> bool:
        """Whether this is the write round of a repair, as opposed to a client's own write."""
        return isinstance(self.message, WriteRequest) and self.message.does is None

    def counted_replies(self) -> dict[int, DeliveredReply]:
        """Return each replica's first reply that arrived in time and counts towards the quorum."""
        first = {replica: next(self._counted(replica), None) for replica in self.exchanges}
        return {replica: reply for replica, reply in first.items() if reply}

    def _counted(self, replica: int) -> Iterator[DeliveredReply]:
        for delivered in self._all_replies[replica]:
            is_there = (
                self.has_received(delivered.message)
                and delivered.message.position not in self.discarded
            )
            if is_there and self.accepts(delivered.reply):
                yield delivered

    def count_only(self, replicas: Container[int]) -> None:
        """Mark the replies received so far as discarded, except for those from `replicas`."""
        for other in self.exchanges:
            if other not in replicas:
                self.discarded |= {delivered.message.position for delivered in self._counted(other)}

    def was_discarded(self, replica: int) -> bool:
        """Return whether a replica replied in this round, and its reply was discarded."""
        return any(
            delivered.message.position in self.discarded
            for delivered in self.exchanges[replica].replies
        )

    def accepts(self, reply: Reply) -> bool:
        """Return whether a reply answers this round's query, or confirms this round's write."""
        if isinstance(self.message, WriteRequest):
            return reply.copy == self.message.copy and not reply.is_contested
        asked = self.message.version
        return reply.asked == asked or (self._counts_declines and reply.asked == declining(asked))

    def has_received(self, message: TracedMessage) -> bool:
        """Return whether a message arrived no later than the last tick of this round."""
        return message.arrival is not None and message.arrival <= self.until

    def was_immediate(self, message: TracedMessage) -> bool:
        """Return whether a message arrived one tick after it was sent, and by the round's end."""
        return message.arrival == message.tick + 1 and self.has_received(message)


class RoundTracker:
    """Groups an operation's messages into rounds: one request to the replicas, and the replies."""

    def __init__(self, started: OperationStarted) -> None:
        self.rounds: list[Round] = []
        self._started = started
        # The coordinator's own record of the operation.
        self._pending: PendingOperation | None = None
        self._messages = MessageTracker(self._of_operation)
        self._round_of: dict[EventPosition, Round] = {}
        self._last_received: dict[int, Round] = {}  # by replica
        self._replies: dict[int, list[DeliveredReply]] = defaultdict(list)  # by replica

    def on_tick(self, tick: ComputedTick) -> None:
        """Record the operation's requests and replies in `tick`.

        Call this for each tick from the operation's start. The tick must have `MessagesSent`
        events.
        """
        coordinator = tick.cluster.store_node(self._started.coordinator).coordinator
        running = coordinator.pending.get(self._started.transaction)
        self._pending = running or self._pending
        messages = self._messages.on_tick(tick)
        received = [message for message in messages.received if message.position in self._round_of]
        for message in received:
            round_ = self._round_of[message.position]
            self._last_received[message.target] = round_
            round_.exchanges[message.target].received.append(message)
        contents = tick.cluster.network.store_sent
        for message in messages.sent:
            content = contents[message.original][2]
            if isinstance(content, Reply):
                reply = DeliveredReply(message, content)
                self._replies[message.source].append(reply)
                round_ = self._last_received[message.source]
                round_.exchanges[message.source].replies.append(reply)
            elif isinstance(content, QueryRequest | WriteRequest):
                round_ = self._round(content, tick)
                self._round_of[message.position] = round_
                round_.exchanges[message.target].requests.append(message)
        # A replica that replies does so in the tick in which it receives the request.
        for message in received:
            round_ = self._round_of[message.position]
            exchange = round_.exchanges[message.target]
            if not exchange.replies and round_ is self._last_received[message.target]:
                reason = no_reply_reason(tick, message.target, round_.message)
                exchange.no_replies.append(reason)
        last = self.rounds[-1]
        last.until = tick.number
        if pending := self._pending:
            last.quorum = pending.quorum
            is_up = tick.cluster.state_of(self._started.coordinator) != "failed"
            if running or (is_up and len(pending.held) < pending.quorum):
                last.count_only(pending.held)
            is_due = tick.number == pending.started + tick.cluster.scenario.operation_timeout
            if is_due and is_up and not running:
                last.wait = _find_wait(tick.cluster, pending.request.replicas, pending.quorum)

    def _of_operation(self, event: MessagesSent) -> list[int]:
        # A replica that repairs this operation's copy uses the same transaction number, so also
        # check that the coordinator is the sender or the receiver.
        wanted = self._started.transaction
        coordinator = self._started.coordinator
        return [
            number
            for number, other in enumerate(event.transactions)
            if other == wanted and coordinator in (event.sources[number], event.targets[number])
        ]

    def _round(self, message: RoundMessage, tick: ComputedTick) -> Round:
        """Return the `Round` object to record the request `message` in.

        A resent request to the same replicas uses the last one. Any other request gets a new one.
        """
        replicas = self._started.replicas
        quorum = self._started.quorum
        if self._pending:
            replicas = self._pending.request.replicas
            quorum = self._pending.quorum
        if isinstance(message, QueryRequest):
            # A query with `insists` set is a retry within the same round.
            replicas = message.replicas
            message = replace(message, insists=False)
        if self.rounds:
            last = self.rounds[-1]
            if last.message == message and list(last.exchanges) == list(replicas):
                return last
            last.until = tick.number
        counts_declines = tick.cluster.scenario.rules >= COUNTED_DECLINES
        self.rounds.append(
            Round(message, replicas, quorum, tick.number, self._replies, counts_declines)
        )
        return self.rounds[-1]


def no_reply_reason(tick: ComputedTick, replica: int, request: RoundMessage) -> NoReplyReason:
    """Return why `replica` did not reply to `request`, which it received in `tick`."""
    asked = request.replicas if isinstance(request, QueryRequest) else (replica,)
    return explain_silence(tick.cluster, replica, request.key, asked)


def _find_wait(cluster: Cluster, replicas: Sequence[int], quorum: int) -> Wait | None:
    """Return which crashed peers keep `replicas` from answering, or None if there are none."""
    nodes = [cluster.store_node(peer) for peer in replicas]
    wiped: list[int] = []
    ends_at = None
    roster = nodes[0].hand_over.recovery.roster.peers if nodes else ()
    down = [peer for peer in sorted(roster) if cluster.state_of(peer) == "failed"]
    is_short = len(replicas) < quorum
    if is_short:
        awaited = down
    else:
        waits = [wait for node in nodes if (wait := node.hand_over.outage_wait()).missing]
        awaited = sorted({peer for wait in waits for peer in wait.missing})
        ends_at = min((wait.ends_at for wait in waits if wait.ends_at is not None), default=None)
        if ends_at is None:
            wiped = sorted({peer for wait in waits for peer in wait.wiped})
    if set(down).isdisjoint(awaited):
        return None
    can_forget = cluster.scenario.rules >= ROSTER
    return Wait(awaited, "quorum" if is_short else "outage", down, can_forget, wiped, ends_at)
