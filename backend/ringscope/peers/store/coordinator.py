"""The coordinator, which runs a client operation in a query round and, if needed, a write round.

1. Query: request the copies of the key from its replicas, and wait for a quorum. The newest copy
   decides whether the operation is allowed. For example, a create needs the key to be absent.
2. Write: send the new copy to the replicas, and wait for a quorum. A read or a refused write needs
   this round only if no quorum holds the newest copy yet. It then *writes back* that copy.

So a later operation cannot miss a value that a client has seen. This is the register of Attiya,
Bar-Noy and Dolev, with conditional writes as in Rystsov's CASPaxos.

When a replica answers a writer's query, it *promises* to reject writes that are older than this
writer's. That can block a write-back, which has an old version. The coordinator then does a
*repair*: it queries again, and writes the same value with a new version.

The outcome `failure` means that the client's value was not written. After `timeout`, the write may
or may not take effect.

Invariants of a pending operation:

- Its quorum never shrinks, and each restart of its query gets a new version.
- Two replies count together only if each names the other's sender as a replica of the key.
- Once the client's write is sent, it never queries again. It could find its own copy and fail.
"""

from collections.abc import Iterator
from typing import NamedTuple

import msgspec
from msgspec.structs import replace

from ringscope.actions.operations import OPERATIONS
from ringscope.events import Outcome
from ringscope.peers.ring import ReplicaSet, Ring
from ringscope.peers.store.messages import (
    NO_VERSION,
    TIME,
    Copy,
    Incarnations,
    QueryRequest,
    Reply,
    SendMessage,
    StoreMessage,
    Version,
    WriteRequest,
    declining,
    is_repair_version,
    make_repair_version,
)

#: Ticks until a message is sent again to a replica that has not replied. A round trip takes two.
RESEND_TICKS = 3
#: A tick after the end of every run.
NEVER = 1 << 62


class StoreConfig(NamedTuple):
    """The store settings of a scenario.

    An operation may take `timeout` ticks. A silent peer is removed after `t_cleanup` ticks.
    """

    timeout: int = 10
    replicas: int = 3
    read_quorum: int = 2
    write_quorum: int = 2
    t_cleanup: int = 20


class PendingOperation(msgspec.Struct, gc=False):
    """A client operation that has not been answered yet.

    `started` is the tick of its first message to the replicas, and `last_sent` of its latest.
    """

    request: QueryRequest
    quorum: int
    started: int
    last_sent: int
    #: The copy of each replica that has replied in this round, or None if it has no copy.
    held: dict[int, Copy | None] = msgspec.field(default_factory=dict)
    #: The proposal: the copy that the write round sends. It is None during the query round.
    proposal: Copy | None = None
    #: Whether `proposal` is the client's write, rather than a write-back or a repair.
    writes: bool = False
    #: The last reply that was counted from each replica, possibly in an earlier round.
    replies: dict[int, Reply] = msgspec.field(default_factory=dict)
    #: The coordinator's clock when the operation started. A `SKEW` makes it differ from the tick.
    time: int = 0
    #: The replicas whose promises the write relies on. See `WriteRequest`.
    voters: Incarnations = msgspec.field(default_factory=dict)

    @property
    def version(self) -> Version:
        """The version that the messages of the current round carry."""
        return self.proposal.version if self.proposal else self.request.version

    def newest(self) -> Copy | None:
        """Return the newest copy reported in this round, or None if no replica reported one.

        The copy may be a tombstone.
        """
        newest = None
        for copy in self.held.values():
            if copy is not None and (newest is None or copy.version > newest.version):
                newest = copy
        return newest

    def write_request(self, proposal: Copy) -> WriteRequest:
        """Return the message of the write round that sends `proposal` to the replicas."""
        request = self.request
        kind = request.kind if self.writes else None
        return WriteRequest(request.transaction, request.key, proposal, kind, self.voters)

    def is_settled(self, newest: Copy | None) -> bool:
        """Return whether a quorum holds the copy `newest`, so that no later operation misses it.

        Only then may a read return the value. Otherwise the next read could reach other replicas
        and return an older one. Replies that are marked `is_contested` do not count.
        """
        holders = 0
        replies = self.replies
        for peer, copy in self.held.items():
            holders += copy == newest and not replies[peer].is_contested
        return holders >= self.quorum

    @property
    def contested(self) -> list[int]:
        """The replicas in this round whose copy cannot count towards a quorum.

        Such a copy arrived after a newer write had begun, so that write may overwrite it unseen.
        """
        return [p for p, reply in self.replies.items() if reply.is_contested and p in self.held]

    @property
    def is_write_back_blocked(self) -> bool:
        """Whether too few replicas would accept the newest copy if it were sent to them again.

        A replica refuses the copy if it has promised a writer to reject older copies. Only the
        replicas that have replied in this round are counted.
        """
        newest = self.newest()
        willing = len(self.held)
        for peer, copy in self.held.items():
            if newest and copy != newest:
                reply = self.replies[peer]
                is_promised_to_client = reply.is_promise and not self.request.repairs
                is_rejected = reply.promise is not None and reply.promise.rejects(newest)
                willing -= is_promised_to_client or is_rejected
        return willing < self.quorum

    def greatest_reported_version(self) -> Version:
        """Return the greatest version that the replicas of this round have stored or promised."""
        versions = [NO_VERSION]
        for reply in (self.replies[peer] for peer in self.held):
            if reply.copy:
                versions.append(reply.copy.version)
            if reply.promise:
                versions.append(reply.promise.newest)
            if reply.is_promise:
                versions.append(reply.asked)
        return max(versions)

    @property
    def is_declined(self) -> bool:
        """Whether a replica has refused this operation's request to rewrite the current value.

        A replica refuses if the rewrite has become unnecessary, or would time out.
        """
        return self.proposal is None and any(
            self.replies[peer].declines_repair for peer in self.held
        )

    @property
    def accepted(self) -> int:
        """The number of replicas that agreed to the operation.

        Once the client's write is sent, these are the replicas that confirmed it. Before that, and
        for a read, they are the replicas whose copy allows the operation.
        """
        if self.writes:
            return len(self.held)
        allows = OPERATIONS[self.request.kind].allows
        allowing = 0
        for copy in self.held.values():
            allowing += allows(copy.value if copy else None, self.request.operands)
        return allowing


class OperationResult(msgspec.Struct, frozen=True, gc=False):
    """The result of a finished operation.

    `value` is the value found by a successful read. Otherwise it is the value of the request.
    """

    operation: PendingOperation
    outcome: Outcome
    value: str | None


class Coordinator:
    """Runs the client operations that were sent to one peer.

    Attributes:
        pending: The unfinished operations by transaction number, oldest first.
        due: The next tick in which `expire` and `retry` must be called.
    """

    __slots__ = ("_config", "_peer", "_reads_may_miss", "_send", "due", "pending")

    def __init__(self, peer: int, config: StoreConfig, send: SendMessage) -> None:
        self.pending: dict[int, PendingOperation] = {}
        self.due = NEVER
        self._peer = peer
        self._config = config
        #: Whether read quorums overlap write quorums, but not each other. One read could then see a
        #: write in progress and the next read miss it, so such a read waits for more replicas.
        reads = config.read_quorum
        writes = config.write_quorum
        self._reads_may_miss = 2 * reads <= config.replicas < reads + writes
        self._send = send

    def state_for_hash(self) -> object:
        """Return the data that represents this object in the hash of a run's state."""
        return self.due, self.pending

    def start(self, request: QueryRequest, quorum: int, now: int) -> None:
        """Start an operation by sending its query to the replicas."""
        operation = self.pending[request.transaction] = PendingOperation(request, quorum, now, now)
        operation.time = request.version[TIME]
        if (due := self._due(operation)) < self.due:
            self.due = due
        self._send_round(operation)

    def on_reply(self, source: int, reply: Reply, now: int) -> OperationResult | None:
        """Process a replica's reply. Return the result if the operation has ended, else None."""
        operation = self.pending.get(reply.transaction)
        if operation is None or source not in operation.request.replicas:
            return None
        proposal = operation.proposal
        asked = operation.request.version
        if proposal is None:
            fits_round = reply.asked == asked or self._declines_query(reply, asked)
        else:
            fits_round = reply.copy == proposal and not reply.is_contested
        if fits_round:
            self._count(operation, source, reply)
            if len(operation.held) < operation.quorum:
                if reply.promise and self._should_insist(operation):
                    self.due = now  # `retry` will insist, unless this tick completes the quorum.
                return None
            if operation.request.repairs and operation.is_declined:
                return self._give_up_repair(operation, now)
            return self._decide(operation, now)
        # Any other reply belongs to an earlier round, unless it reports a newer version.
        if self._is_preempted(operation, reply) and not operation.writes:
            self._on_preempted(operation, reply, now)
        return None

    def _is_preempted(self, operation: PendingOperation, reply: Reply) -> bool:
        """Return whether `reply` refuses the current round, because its version is too old."""
        return reply.is_preempted and reply.asked > operation.version

    def _declines_query(self, reply: Reply, asked: Version) -> bool:
        """Return whether `reply` refuses to rewrite the key's value with the version `asked`."""
        return reply.asked == declining(asked)

    def _give_up_repair(self, operation: PendingOperation, now: int) -> OperationResult | None:
        """Continue `operation` after a replica refused to rewrite the key's current value.

        Usually another operation has just stored that value on a quorum. A read or a refused write
        can then end, and its result is returned. Otherwise this queries again and returns None.
        """
        request = operation.request = replace(operation.request, repairs=False)
        kind = OPERATIONS[request.kind]
        newest = operation.newest()
        current = newest.value if newest else None
        would_write = kind.writes and kind.allows(current, request.operands)
        if operation.is_settled(newest) and not would_write:
            return self._decide(operation, now)
        self._restart(operation, NO_VERSION, now)
        return None

    def _on_preempted(self, operation: PendingOperation, reply: Reply, now: int) -> None:
        """Restart the operation with a newer version, because a replica found its version too old.

        The replica may be expecting a newer write that never comes, because its coordinator
        crashed. If that blocked our write round, we go on to rewrite the value with a new version.
        """
        proposal = operation.proposal
        copy = reply.copy
        is_blocked = proposal is not None and (copy is None or copy.version <= proposal.version)
        if is_blocked:
            self._begin_repair(operation)
        self._restart(operation, reply.asked, now)

    def _count(self, operation: PendingOperation, source: int, reply: Reply) -> None:
        """Count `reply` towards the quorum, and discard earlier replies that conflict with it.

        Each reply lists the replicas of the key and their latest restarts. Two replies conflict if
        one shows that the other's sender was replaced or has restarted, and so may have lost its
        copy.

        Suppose peer 1 confirms a write at tick 40, restarts without its disk, and gets the old copy
        from peers 2 and 3. If peer 2 confirms the write at tick 50, there are two replies but only
        one copy. Peer 2 reports the restart of peer 1, so the first reply is discarded.
        """
        replicas = reply.replicas
        replies = operation.replies
        for peer in list(operation.held):
            other = replies[peer].replicas
            know_each_other = other == replicas or (
                _is_current(peer, other, replicas) and _is_current(source, replicas, other)
            )
            if not know_each_other:
                del operation.held[peer]
        operation.held[source] = reply.copy
        replies[source] = reply
        if len(operation.request.replicas) < len(replicas):  # The group has grown meanwhile.
            self._raise_quorum(operation, len(replicas))
        if self._reads_may_miss and _shows_pending_write(operation, reply):
            meets_reads = self._config.replicas - self._config.read_quorum + 1
            operation.quorum = max(operation.quorum, min(meets_reads, len(replicas)))

    def _raise_quorum(self, operation: PendingOperation, replicas: int) -> None:
        """Raise the operation's quorum to the configured size, but not above `replicas`.

        Suppose peer 1 is the only peer at tick 40, so an operation starts with a quorum of one.
        Once peers 2 and 3 have joined, a single reply could miss a write that these two have
        confirmed. An operation that may write, even only to repair a copy, gets the write quorum.
        """
        may_write = operation.request.repairs or OPERATIONS[operation.request.kind].writes
        quorum = self._config.write_quorum if may_write else self._config.read_quorum
        operation.quorum = max(operation.quorum, min(quorum, replicas))

    def _begin_repair(self, operation: PendingOperation) -> None:
        operation.request = replace(operation.request, repairs=True)
        self._raise_quorum(operation, len(operation.request.replicas))

    def _decide(self, operation: PendingOperation, now: int) -> OperationResult | None:
        """End the operation or move on to its next round, after a quorum has replied.

        Returns the result if the operation has ended, else None.
        """
        request = operation.request
        is_query = operation.proposal is None
        if operation.writes and not is_query:
            return self._end(operation, "success", request.value)
        kind = OPERATIONS[request.kind]
        newest = operation.proposal or operation.newest()
        current = newest.value if newest else None
        is_allowed = kind.allows(current, request.operands)
        if is_query and kind.writes and is_allowed:
            copy = Copy(request.version, kind.written(current, request.value))
            self._write_if_promised(operation, copy, now)
            return None
        # A value that is read and a refusal both reveal the newest copy, so a quorum must hold it.
        needs_repair = is_query and (request.repairs or not operation.is_settled(newest))
        if needs_repair and newest:
            if self._needs_exclusive_repair(operation):
                self.due = now  # `retry` will repair, unless this tick's replies make it needless.
            else:
                self._repair(operation, newest, now)
            return None
        if is_allowed and not kind.writes:
            return self._end(operation, "success", current)
        return self._end(operation, "failure", request.value)

    def _write_if_promised(self, operation: PendingOperation, copy: Copy, now: int) -> None:
        """Send the client's write if a quorum has promised to accept it, or else query again later.

        We also query again if the last query was for rewriting an old value. Its version is low on
        purpose, so a client's write with that version could be lost after a partition.
        """
        held = operation.held
        replies = operation.replies
        without_promise = [peer for peer in held if not replies[peer].is_promise]
        if len(held) - len(without_promise) < operation.quorum or operation.request.repairs:
            self.due = now  # `retry` will query again, unless this tick brings enough promises.
            return
        for peer in without_promise:
            del held[peer]
        operation.writes = True
        self._write(operation, copy, now)

    def _end(
        self, operation: PendingOperation, outcome: Outcome, value: str | None
    ) -> OperationResult:
        del self.pending[operation.request.transaction]
        if not self.pending:
            self.due = NEVER
        return OperationResult(operation, outcome, value)

    def _needs_exclusive_repair(self, operation: PendingOperation) -> bool:
        """Return whether the newest value must be written with a new version to reach a quorum.

        That is needed if replicas expect a newer write, and so no longer confirm the old version.
        """
        return bool(operation.contested) or operation.is_write_back_blocked

    def _repair(self, operation: PendingOperation, newest: Copy, now: int) -> None:
        """Take the next step towards storing the value of `newest` on a quorum.

        Send it to the replicas. If they would reject its version, first reserve a new version.
        """
        request = operation.request
        if request.repairs:
            self._write(operation, Copy(request.version, newest.value), now)
        elif self._needs_exclusive_repair(operation):
            self._restart_as_repair(operation, now)
        else:
            self._write(operation, newest, now)

    def _continue_query(self, operation: PendingOperation, now: int) -> None:
        """Send the next requests for an operation whose first replies were not enough to finish it.

        This runs after the tick's messages, because another reply could have made it unnecessary.
        """
        request = operation.request
        newest = operation.newest()
        kind = OPERATIONS[request.kind]
        if kind.writes and kind.allows(newest.value if newest else None, request.operands):
            operation.request = replace(request, repairs=False, needs_promise=True)
            self._restart(operation, NO_VERSION, now)
        elif newest:
            self._repair(operation, newest, now)

    def expire(self, now: int) -> Iterator[OperationResult]:
        """Remove the operations that have timed out and yield their results."""
        while self.pending:
            transaction, operation = next(iter(self.pending.items()))
            if now - operation.started < self._config.timeout:
                return
            del self.pending[transaction]
            yield OperationResult(operation, "timeout", operation.request.value)

    def retry(self, now: int, ring: Ring | None) -> None:
        """Send the messages that pending operations need next, and schedule the next call.

        This starts postponed steps and resends unanswered requests. If `ring` gives a key other
        replicas, the requests go to those.
        """
        for operation in self.pending.values():
            if operation.proposal is None and len(operation.held) >= operation.quorum:
                self._continue_query(operation, now)
            insists = self._should_insist(operation)
            if now - operation.last_sent < RESEND_TICKS and not insists:
                continue
            key = operation.request.key
            asked = operation.request.replicas
            if ring and (replicas := ring.replicas(key)) != asked:
                self._redirect(operation, replicas, now)
            elif insists:
                self._insist(operation, now)
            else:
                operation.last_sent = now
                self._send_round(operation)
        self.due = min(map(self._due, self.pending.values()), default=NEVER)

    def _should_insist(self, operation: PendingOperation) -> bool:
        """Return whether to ask all replicas again, because another writer competes for the key.

        Each query is repeated in this way at most once. Otherwise a writer that is cut off from its
        quorum would keep blocking the key.
        """
        request = operation.request
        replies = operation.replies
        return (
            operation.proposal is None
            and (request.repairs or OPERATIONS[request.kind].writes)
            and not (request.insists or operation.is_declined)
            and any(replies[peer].promise for peer in operation.held)
        )

    def _insist(self, operation: PendingOperation, now: int) -> None:
        """Send the query to all replicas again, and make them drop older writers' reservations.

        A replica reserves a key for one writer for a few ticks. If replicas choose different
        writers, none gets a quorum. The reservations expire at different ticks, so this can repeat
        as long as clients keep coming. Dropping them all in the same tick breaks the cycle.
        """
        request = operation.request = replace(operation.request, insists=True)
        operation.last_sent = now
        for replica in request.replicas:
            self._send(replica, request)

    def _redirect(self, operation: PendingOperation, replicas: ReplicaSet, now: int) -> None:
        """Repeat the current round with a new replica set."""
        operation.request = replace(operation.request, replicas=replicas, insists=False)
        self._raise_quorum(operation, len(replicas))
        operation.last_sent = now
        operation.held = {}
        self._send_round(operation)

    def _due(self, operation: PendingOperation) -> int:
        resend = operation.last_sent + RESEND_TICKS
        end = operation.started + self._config.timeout
        return resend if resend < end else end

    def _restart(self, operation: PendingOperation, known: Version, now: int) -> None:
        """Restart the query round with a fresh version that is newer than `known`."""
        version = self._next_version(operation, known, now)
        operation.request = replace(operation.request, version=version, insists=False)
        operation.last_sent = now
        operation.proposal = None
        operation.held = {}
        self._send_round(operation)

    def _restart_as_repair(self, operation: PendingOperation, now: int) -> None:
        known = operation.greatest_reported_version()
        self._begin_repair(operation)
        self._restart(operation, known, now)

    def _next_version(self, operation: PendingOperation, known: Version, now: int) -> Version:
        request = operation.request
        if not request.repairs:
            time = self._restart_time(operation, max(known, request.version), now)
            # Advance the operation's clock to this version. A later repair overwrites
            # `request.version`, and the query after that must still get a newer one.
            operation.time = time - (now - operation.started)
            return time, request.transaction, self._peer
        if is_repair_version(request.version):
            known = max(known, request.version)
        repairer = -self._peer if request.settles else request.transaction
        return make_repair_version(known, now, repairer)

    def _restart_time(self, operation: PendingOperation, known: Version, now: int) -> int:
        """Return the timestamp for a restarted operation, which is later than the version `known`.

        It also keeps up with the coordinator's clock, so that it is not older than the writes that
        have started meanwhile.
        """
        return max(known[TIME] + 1, operation.time + now - operation.started)

    def _write(self, operation: PendingOperation, proposal: Copy, now: int) -> None:
        """Start the write round, which sends `proposal` to the replicas."""
        operation.last_sent = now
        operation.proposal = proposal
        held = operation.held
        operation.held = {}
        operation.voters = {}
        if proposal.version == operation.request.version:  # A new copy relies on the promises.
            for peer, reply in operation.replies.items():
                if peer in held:
                    operation.voters[peer] = reply.replicas[peer]
        else:  # In a write-back, a replica that has reported this copy has already confirmed it.
            operation.held = {peer: copy for peer, copy in held.items() if copy == proposal}
        self._send_round(operation)

    def _send_round(self, operation: PendingOperation) -> None:
        """Send the message of the current round to all replicas that have not replied to it."""
        request = operation.request
        proposal = operation.proposal
        message: StoreMessage = request if proposal is None else operation.write_request(proposal)
        for replica in request.replicas:
            if replica not in operation.held:
                self._send(replica, message)


def _shows_pending_write(operation: PendingOperation, reply: Reply) -> bool:
    """Return whether the replies so far suggest that a write of the key is in progress.

    They do if the sender of `reply` expects a newer write, or if the replicas' copies differ.
    """
    return reply.is_superseded or len(set(operation.held.values())) > 1


def _is_current(peer: int, own: Incarnations, other: Incarnations) -> bool:
    """Return whether the reply of `peer` is still valid, according to another replica's reply.

    It is if `peer` is still a replica and has not restarted. `own` holds the replicas and their
    incarnations from the reply of `peer`, and `other` those from the other reply.
    """
    return peer in other and other[peer] <= own[peer]


def effective_quorum(quorum: int, max_members: int) -> int:
    """Return `quorum`, capped at the group size `max_members`, or at 1 if that is 0.

    Do not pass the size of the current member list. It shrinks on both sides of a partition, and
    with smaller quorums both sides would accept writes.
    """
    return min(quorum, max_members or 1)
