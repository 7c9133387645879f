"""The key-value node, which connects the parts of the store on one peer.

The simulation calls `KeyValueNode.start_operation` for each client request, and `turn` with the
messages that have arrived and the peer's current ring. The node does no I/O. Its only outputs are
the messages that it posts and the events that it emits.
"""

from collections.abc import Callable, Iterable, Mapping, Sequence
from typing import Any, Literal, NamedTuple

from msgspec.structs import replace

from ringscope.actions.operations import OPERATIONS
from ringscope.emulnet.message import Envelope
from ringscope.events import (
    AnyEvent,
    CopyDropped,
    CopyStored,
    OperationEnded,
    OperationStarted,
    ReplicaAnswered,
)
from ringscope.peers.ring import ReplicaSet, Ring, key_position
from ringscope.peers.store.catch_up import CatchUp
from ringscope.peers.store.coordinator import (
    NEVER,
    RESEND_TICKS,
    Coordinator,
    OperationResult,
    StoreConfig,
)
from ringscope.peers.store.decommission import Decommission
from ringscope.peers.store.hand_over import HandOver
from ringscope.peers.store.messages import (
    Copy,
    Digest,
    GroupView,
    HandOverReply,
    HandOverRequest,
    Incarnations,
    LeaveReply,
    LeaveTransfer,
    Offer,
    OfferReply,
    QueryRequest,
    Relay,
    Reply,
    StoreEnvelope,
    StoreMessage,
    TermNotice,
    Transfer,
    Version,
    WriteRequest,
)
from ringscope.peers.store.recovery import OutageRecovery
from ringscope.peers.store.replica import Replica
from ringscope.peers.store.roster import PeerRoster
from ringscope.peers.store.settling import Settler
from ringscope.peers.store.stabilisation import Stabiliser

type Emit = Callable[[AnyEvent], None]
type Post = Callable[[StoreEnvelope], None]
#: The messages that a leaving peer still handles. None of them changes its copies.
_WHILE_LEAVING = (Reply, HandOverRequest, TermNotice, Relay, LeaveTransfer, LeaveReply)


class LateStart(NamedTuple):
    """The initial state of a peer that starts in `tick`, when the store is already in use.

    Attributes:
        view: What it last knew about the group, from its disk.
    """

    tick: int = 0
    view: GroupView | None = None


class KeyValueNode:
    """One peer of the key-value store. It passes each message to the part that handles it.

    Args:
        post: Called to send a message.
        emit: Called to report an event.
        late: For a peer that joins or restarts in a running store, its start tick and saved state.
    """

    #: The classes of the node's parts. A variant of the store replaces some of them.
    make_replica = Replica
    make_coordinator = Coordinator
    make_stabiliser = Stabiliser
    make_hand_over = HandOver
    make_recovery = OutageRecovery
    make_settler = Settler
    make_catch_up = CatchUp

    __slots__ = (
        "_catch_up",
        "_emit",
        "_expire_at",
        "_handlers",
        "_parked",
        "_peer",
        "_post",
        "_roster",
        "_settler",
        "_timeout",
        "_write_quorum",
        "coordinator",
        "decommission",
        "hand_over",
        "replica",
        "stabiliser",
    )

    def __init__(
        self, peer: int, config: StoreConfig, roster: PeerRoster, post: Post, emit: Emit,
        late: LateStart | None = None,
    ) -> None:  # fmt: skip
        self._peer = peer
        self._roster = roster
        self._timeout = config.timeout
        self._write_quorum = config.write_quorum
        self._post = post
        self._emit = emit
        self._expire_at = 0
        self.replica = self.make_replica()
        self.coordinator = self.make_coordinator(peer, config, self._send)
        self.stabiliser = self.make_stabiliser(peer, self.replica)
        self._settler = self.make_settler(peer, self.replica)
        self._catch_up = self.make_catch_up(peer)
        late = late or LateStart()
        recovery = self.make_recovery(peer, late.view, roster, config.t_cleanup)
        self.hand_over = self.make_hand_over(peer, late.tick, recovery, emit)
        self.decommission: Decommission | None = None
        #: Requests for keys that this peer does not serve yet, as (arrival tick, sender, request).
        self._parked: list[tuple[int, int, QueryRequest | WriteRequest]] = []
        self._handlers: dict[type[StoreMessage], Callable[[int, int, Any], None]] = {
            QueryRequest: self._on_request,
            WriteRequest: self._on_write,
            Digest: self._on_digest,
            Offer: self._on_offer,
            OfferReply: self._on_offer_reply,
            Transfer: self._on_transfer,
            HandOverRequest: self._on_hand_over_request,
            HandOverReply: self._on_hand_over,
            TermNotice: self._on_term,
            Relay: self._on_relay,
            LeaveTransfer: self._on_leave_transfer,
            LeaveReply: self._on_leave_reply,
        }

    @property
    def copies(self) -> dict[str, Copy]:
        """The copies that this peer stores, by key."""
        return self.replica.copies

    disk = copies

    @property
    def is_idle(self) -> bool:
        """Whether this peer has no pending operation, and no copy that awaits a confirmation."""
        is_placed = self.decommission.is_done if self.decommission else self.stabiliser.is_idle
        return is_placed and not self.coordinator.pending

    @property
    def may_say_goodbye(self) -> bool:
        """Whether this peer has passed on its copies before leaving. True if it is not leaving."""
        return self.decommission is None or self.decommission.is_done

    def state_for_hash(self) -> tuple[object, ...]:
        """Return the data that represents this object in the hash of a run's state."""
        parts = self.replica, self.coordinator, self.stabiliser
        changes = self.hand_over, self.decommission, self._parked
        # The hashes of stored runs leave out an idle catch-up.
        catch_up = [self._catch_up] if self._catch_up.writes else []
        return self._expire_at, self._settler, *parts, changes, *catch_up

    def can_answer(self, key: str, replicas: ReplicaSet) -> bool:
        """Return whether this peer would reply to a query for `key` that was sent to `replicas`.

        The correct store ignores `replicas`, but a buggy store compares them with its ring.
        """
        return self.decommission is None and bool(self.hand_over.replica_set(key))

    def leave(self, now: int, deadline: int) -> None:
        """Stop serving, and start passing this peer's copies to the peers that stay.

        All new replicas must confirm a copy. From the tick `deadline` on, one of them is enough.
        """
        copies = self.replica.copies
        knows_group = self.hand_over.knows_group
        self.decommission = Decommission(self._peer, copies, knows_group, now, deadline)
        self._parked = []

    def restore_from_disk(self, now: int, copies: Mapping[str, Copy]) -> None:
        """Store the copies that were on disk at the last crash."""
        for key, copy in copies.items():
            self.replica.store(key, copy)
            self._emit(CopyStored(now, self._peer, key, copy.value, copy.version, "disk"))

    def start_operation(
        self, now: int, request: QueryRequest, shown: str | None, ring: Ring, quorum: int
    ) -> int:
        """Start coordinating a client operation. Return the tick of the next turn that it needs.

        Args:
            shown: The value to show in the operation's log line.
            ring: This peer's current ring.
            quorum: The configured quorum. It is lowered if fewer peers are in service.
        """
        return self._coordinate(now, request, shown, ring, self._roster.limit(quorum))

    def _coordinate(
        self, now: int, request: QueryRequest, shown: str | None, ring: Ring, quorum: int
    ) -> int:
        """Do the work of `start_operation`, with a `quorum` that is already lowered."""
        request = self._complete_query(now, request, ring.replicas(request.key))
        self._emit(
            OperationStarted(
                now,
                request.transaction,
                request.kind,
                request.key,
                shown,
                self._peer,
                request.replicas,
                quorum,
                request.operands,
            )
        )
        self.coordinator.start(request, quorum, now)
        return self.coordinator.due

    def _complete_query(
        self, now: int, request: QueryRequest, replicas: ReplicaSet
    ) -> QueryRequest:
        return replace(request, replicas=replicas, deadline=now + self._timeout)

    def turn(self, now: int, inbox: Sequence[StoreEnvelope], ring: Ring | None) -> int:
        """Process one tick: first the messages, then timeouts and retries, then stabilisation.

        Returns the tick in which the node needs its next turn, unless a message arrives or the ring
        changes before then.
        """
        if ring is not self.stabiliser.ring:
            self.stabiliser.set_ring(now, ring)
        wake = self._receive(now, inbox, ring)
        if now >= self.coordinator.due:
            for ended in self.coordinator.expire(now):
                self._report(now, ended)
            self.coordinator.retry(now, ring)
        if now >= self._expire_at:
            self._expire_at = now + self._timeout
            self.replica.expire_leases(now - 2 * self._timeout)
        if self.decommission and ring:
            return min(self.decommission.run_due(now, ring, self._send), self.coordinator.due)
        if (due := self.stabiliser.run_due(now, self._send)) < wake:
            wake = due
        if self._catch_up.writes and ring:
            wake = min(wake, self._catch_up.run_due(now, ring, self._send))
        if self.replica.contested and ring:
            wake = min(wake, self._settle(now, ring))
        return wake if wake < self.coordinator.due else self.coordinator.due

    def _settle(self, now: int, ring: Ring) -> int:
        """Start the background repairs that are due. Return the tick of the next one.

        A repair gives a new version to a copy that arrived too late to count towards a quorum.
        """
        for repair in self._settler.repairs(now, ring):
            if repair.transaction not in self.coordinator.pending:
                self.coordinator.start(repair, self._roster.limit(self._write_quorum), now)
        return self._settler.due

    def _receive(self, now: int, inbox: Sequence[StoreEnvelope], ring: Ring | None) -> int:
        """Handle one tick's messages. Return the next tick in which a ring change needs more work.

        The order is: other messages, writes, forwarded copies, and queries. Writes and queries are
        sorted by version, so that all replicas handle the writers of a key in the same order. A
        forwarded copy comes after its write, because only the write gets a line in the log.
        """
        hand_over = self.hand_over
        wake = NEVER
        if ring is not None and ring is not hand_over.ring and ring != hand_over.ring:
            hand_over.set_ring(now, ring)
        if self.decommission:
            inbox = [envelope for envelope in inbox if type(envelope[2]) in _WHILE_LEAVING]
        writes: list[Envelope[Any]] = []
        queries: list[Envelope[Any]] = []
        forwarded: list[Envelope[Any]] = []
        for envelope in inbox:
            source, _, message = envelope
            # Half of all messages are replies, so we save the call of a handler.
            if type(message) is Reply:
                if ended := self.coordinator.on_reply(source, message, now):
                    self._report(now, ended)
                elif self._catch_up.writes:
                    self._catch_up.on_reply(source, message)
            elif type(message) is QueryRequest:
                queries.append(envelope)
            elif type(message) is WriteRequest:
                writes.append(envelope)
            elif type(message) is Relay and type(message.message) is Transfer:
                forwarded.append(envelope)
            else:
                self._handlers[type(message)](now, source, message)
        if (hand_over.pending.bounds or hand_over.uninformed) and not self.decommission:
            wake = hand_over.run_due(now, self._send)
        if self._parked:
            self._unpark(now)
        if len(writes) > 1 and len({write.key for _, _, write in writes}) < len(writes):
            writes.sort(key=_written_version)
        for source, _, write in writes:
            self._on_write(now, source, write)
        for source, _, relay in forwarded:
            self._on_relay(now, source, relay)
        if len(queries) > 1:
            queries.sort(key=_announced_version)
        for source, _, query in queries:
            self._on_request(now, source, query)
        return wake

    def _unpark(self, now: int) -> None:
        """Handle the postponed requests for keys that this peer has started to serve.

        Requests older than `RESEND_TICKS` are dropped, because their coordinators resend them.
        """
        parked = self._parked
        self._parked = []
        for since, source, request in parked:
            if now - since >= RESEND_TICKS:
                continue
            if self.hand_over.replica_set(request.key):
                self._handlers[type(request)](now, source, request)
            else:
                self._parked.append((since, source, request))

    def abort_pending(self, now: int) -> None:
        """Report all pending client operations as `lost`, because this peer is going down."""
        for operation in self.coordinator.pending.values():
            self._report(now, OperationResult(operation, "lost", operation.request.value))

    def _on_request(self, now: int, source: int, request: QueryRequest) -> None:
        if replicas := self.hand_over.replica_set(request.key):
            self._answer(now, source, request, replicas)
        else:
            self._parked.append((now, source, request))

    def _answer(self, now: int, source: int, request: QueryRequest, replicas: Incarnations) -> None:
        """Send this replica's copy of the key to `source`, unless another writer must finish first.

        A client's read, or a write that would fail on that copy, is also reported as an event.
        """
        key = request.key
        kind = OPERATIONS[request.kind]
        transaction = request.transaction
        reply = self.replica.on_request(source, request, now, replicas)
        if reply is None:
            return
        current = reply.copy.value if reply.copy else None
        ok = kind.allows(current, request.operands)
        is_final = not (request.settles or (ok and kind.writes))
        if is_final and self.replica.is_first_answer(transaction, ok):
            shown = current if ok else request.value
            self._emit(ReplicaAnswered(now, transaction, request.kind, key, shown, self._peer, ok))
        self._post((self._peer, source, reply))

    def _on_write(self, now: int, source: int, write: WriteRequest) -> None:
        key = write.key
        copy = write.copy
        replica = self.replica
        allowed = not replica.rejects(key, copy) and self.hand_over.keeps_promises(write.voters)
        stored = allowed and replica.store(key, copy)
        if not (replicas := self.hand_over.replica_set(key)):
            self._parked.append((now, source, write))
        elif stored or (allowed and write.does and not OPERATIONS[write.does].is_exclusive):
            # Thomas's write rule: an update counts as done even if a newer write has overtaken it.
            self._post((self._peer, source, Reply(write.transaction, copy.version, copy, replicas)))
            if not stored and replica.copies[key].version > copy.version:
                self._report_write(now, write)
        else:
            self._send(source, replica.reply_without_storing(write, replicas))
        if stored:
            self._on_stored(now, write)

    def _report_write(self, now: int, write: WriteRequest) -> None:
        kind = write.does
        transaction = write.transaction
        value = write.copy.value
        if kind is not None and self.replica.is_first_answer(transaction, ok=True):
            answer = ReplicaAnswered(now, transaction, kind, write.key, value, self._peer, ok=True)
            self._emit(answer)

    def _on_stored(self, now: int, write: WriteRequest) -> None:
        key = write.key
        copy = write.copy
        self._report_write(now, write)
        self.stabiliser.on_write(key)
        cause: Literal["write", "repair"] = "repair" if write.does is None else "write"
        self._emit(CopyStored(now, self._peer, key, copy.value, copy.version, cause))
        for waiting, request in self.replica.release_lease(key, now):
            self._on_request(now, waiting, request)

    def _on_digest(self, now: int, source: int, digest: Digest) -> None:
        self.stabiliser.on_digest(source, digest, self._send)

    def _on_offer(self, now: int, source: int, offer: Offer) -> None:
        self.stabiliser.on_offer(source, offer, now, self._send)

    def _on_offer_reply(self, now: int, source: int, reply: OfferReply) -> None:
        for key in self.stabiliser.on_offer_reply(source, reply, self._send):
            self._emit(CopyDropped(now, self._peer, key))

    def _on_transfer(self, now: int, source: int, transfer: Transfer) -> None:
        for key, copy in self.stabiliser.on_transfer(source, transfer, now, self._send):
            self._emit(CopyStored(now, self._peer, key, copy.value, copy.version, "stabilisation"))

    def _on_hand_over_request(
        self, now: int, source: int, request: HandOverRequest, relay: int | None = None
    ) -> None:
        reply = self.hand_over.on_request(now, source, request)
        if isinstance(reply, HandOverReply):
            reply = self._with_replica_state(reply)
        if reply:
            self._send(source, reply)
            if relay:
                self._send(relay, Relay(self._peer, source, reply))

    def _with_replica_state(self, reply: HandOverReply) -> HandOverReply:
        """Return `reply` with this peer's stored data for the keys in `reply.ranges` filled in."""
        replica = self.replica
        ranges = reply.ranges
        promises = (item for item in replica.promises.items() if key_position(item[0]) in ranges)
        contested = (key for key in sorted(replica.contested) if key_position(key) in ranges)
        copies = self.stabiliser.copies_in(ranges)
        return replace(reply, copies=copies, promises=tuple(promises), contested=tuple(contested))

    def _on_relay(self, now: int, source: int, relay: Relay) -> None:
        if relay.target != self._peer:
            self._send(relay.target, relay)
        elif isinstance(relay.message, HandOverRequest):
            self._on_hand_over_request(now, relay.source, relay.message, source)
        elif isinstance(relay.message, TermNotice):
            self._on_term(now, relay.source, relay.message)
        elif not self.decommission:
            self._handlers[type(relay.message)](now, relay.source, relay.message)

    def _on_term(self, now: int, source: int, notice: TermNotice) -> None:
        if reply := self.hand_over.on_term(now, source, notice):
            self._send(source, reply)

    def _on_hand_over(self, now: int, source: int, reply: HandOverReply) -> None:
        if self.hand_over.on_reply(now, source, reply):
            self._inherit(now, reply)

    def _inherit(self, now: int, reply: HandOverReply) -> None:
        self._adopt(now, reply.copies)
        contested = set(reply.contested)
        uncontested = {key: copy for key, copy in reply.copies if key not in contested}
        for key, promise in reply.promises:
            self.replica.inherit(key, promise, uncontested.get(key))

    def _on_leave_transfer(self, now: int, source: int, transfer: LeaveTransfer) -> None:
        if self.decommission:
            self._send(source, LeaveReply(transfer.since, (), is_leaving=True))
        else:
            if transfer.copies:
                self.stabiliser.round = now
            self._adopt(now, transfer.copies)
            self._send(source, LeaveReply(transfer.since, transfer.keys))

    def _on_leave_reply(self, now: int, source: int, reply: LeaveReply) -> None:
        if self.decommission:
            self.decommission.on_reply(now, source, reply)

    def _adopt(self, now: int, copies: Iterable[tuple[str, Copy]]) -> None:
        for key, copy in copies:
            if self.replica.store(key, copy):
                self._emit(
                    CopyStored(now, self._peer, key, copy.value, copy.version, "stabilisation")
                )
            self.stabiliser.on_write(key)

    def _report(self, now: int, ended: OperationResult) -> None:
        """Report the end of an operation, and pass its write on to the catch-up."""
        operation = ended.operation
        request = operation.request
        if operation.proposal:
            self._catch_up.add(operation, operation.proposal)
        if request.settles:
            return
        self._emit(
            OperationEnded(
                now,
                request.transaction,
                request.kind,
                request.key,
                ended.value,
                self._peer,
                ended.outcome,
                operation.accepted,
                len(operation.held),
            )
        )

    def _send(self, target: int, message: StoreMessage) -> None:
        self._post((self._peer, target, message))


def _written_version(write: Envelope[WriteRequest]) -> Version:
    return write[2].copy.version


def _announced_version(query: Envelope[QueryRequest]) -> Version:
    return query[2].version
