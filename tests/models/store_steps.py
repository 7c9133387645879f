"""Run the store's real classes one step at a time, on immutable states that a search can compare.

Each step builds a new `KeyValueNode` or `Coordinator` from a small state, passes it one message,
and reads the next state from it. Whatever is not in these states is lost between two steps. For
example, a replica never has a lease. `interleavings` combines the steps.

The steps are cached, because a search repeats each of them many times. The caches must be cleared
whenever the store's code changes, as it does for a planted bug.
"""

from collections.abc import Iterator
from enum import StrEnum
from functools import cache
from itertools import combinations

from msgspec import Struct
from msgspec.structs import replace

from models.single_copy import Answer, Call
from ringscope.peers.ring import Ring
from ringscope.peers.store.coordinator import Coordinator, PendingOperation, StoreConfig
from ringscope.peers.store.messages import (
    TIME,
    Copy,
    HandOverReply,
    HandOverRequest,
    Promise,
    QueryRequest,
    Reply,
    StoreMessage,
    Transfer,
    Version,
    WriteRequest,
    get_repair_tick,
    is_repair_version,
)
from ringscope.peers.store.node import KeyValueNode, LateStart
from ringscope.peers.store.roster import PeerRoster

KEY = "tea"
REPLICAS = (1, 2, 3)
#: The replicas are interchangeable, so it is enough that this one can restart.
RESTARTING_PEER = 1
#: A read that starts and ends between two steps. See `read_instantly`.
INSTANT_READ = Call(0, "read")

_CONFIG = StoreConfig()
_QUORUM = 2
#: The clocks of two consecutive operations differ by this many ticks.
_CLOCK_GAP_TICKS = 10
#: The tick in which the replicas normally handle a message, and the incarnation after a restart.
_REPLICA_TICK = 100
#: The deadline of all queries.
_DEADLINE_TICK = 200


class _FrozenDict(dict):
    def __hash__(self) -> int:
        return hash(frozenset(self.items()))


class _FrozenRing(Ring):
    def __hash__(self) -> int:
        return hash(self.members)

    def __repr__(self) -> str:
        return f"Ring{self.members}"


_RING = _FrozenRing(REPLICAS, len(REPLICAS))


class Frozen(Struct, frozen=True, gc=False, cache_hash=True):
    """An immutable record that computes its hash once, and that the garbage collector skips."""


class Message(Frozen):
    """One of the store's messages, in a form that is fast to hash."""

    body: StoreMessage

    def __repr__(self) -> str:
        return repr(self.body)


class ReplicaState(Frozen):
    """The data of one replica about the key.

    Attributes:
        has_seen_restart: Whether the replica has the new incarnation of `RESTARTING_PEER`.
        awaited: The peers whose hand-over the restarted replica needs before it serves.
    """

    copy: Copy | None = None
    promise: Promise = Promise()
    is_contested: bool = False
    has_seen_restart: bool = False
    awaited: frozenset[int] = frozenset()


class ReplicaStep(Frozen):
    """The effects of one step of a replica.

    Attributes:
        reply: The reply to the sender, or None if there is no reply.
        sent: The other messages that the replica may send from now on.
    """

    state: ReplicaState
    reply: Message | None
    sent: frozenset[Message]


class OperationState(Frozen):
    """The data of a coordinator about its running operation. See `PendingOperation`.

    Attributes:
        replies: For each replica, its reply that counts in this round, or None.
        queries: The number of versions with which the operation has queried so far.
        repair_tick: The tick in the version of the operation's last repair, or 0.
    """

    request: QueryRequest
    time: int
    proposal: Copy | None = None
    writes: bool = False
    replies: tuple[Reply | None, ...] = (None,) * len(REPLICAS)
    queries: int = 1
    repair_tick: int = 0


class Idle(StrEnum):
    """The state of an operation that is not running."""

    NEW = "new"
    OVER = "over"


class OperationStep(Frozen):
    """The effects of one step of a coordinator. `answer` is None unless the client gets one."""

    state: OperationState | Idle
    sent: frozenset[Message] = frozenset()
    answer: Answer | None = None


@cache
def intern[T](value: T) -> T:
    """Return the first object that was equal to `value`.

    Shared objects need less memory, and are faster to compare.
    """
    return value


def _freeze(body: StoreMessage) -> Message:
    match body:
        case QueryRequest():
            body = replace(body, insists=False)  # This flag only ends leases.
        case WriteRequest():
            body = replace(body, voters=_FrozenDict(body.voters))
        case Reply():
            body = replace(body, replicas=_FrozenDict(body.replicas))
        case HandOverReply():
            body = replace(body, displaced=_FrozenDict(body.displaced))
    return intern(Message(body))


# --- replicas -----------------------------------------------------------------------------------


class _Peer:
    """A real node on the ring of the three replicas, with the messages that it has sent."""

    def __init__(self, number: int, *, has_restarted: bool = False) -> None:
        outbox = self._outbox = []
        roster = PeerRoster(len(REPLICAS), _CONFIG)
        roster.is_founded = True
        late = LateStart(_REPLICA_TICK) if has_restarted else None
        self._number = number
        self.node = KeyValueNode(number, _CONFIG, roster, outbox.append, lambda event: None, late)
        if not has_restarted:
            self.node.hand_over.found(_RING, _RING)
        self.node.turn(_REPLICA_TICK, [], _RING)

    def receive(self, source: int, body: StoreMessage, now: int = _REPLICA_TICK) -> None:
        self.node.turn(now, [(source, self._number, body)], _RING)

    def find_sent(self, *kinds: type) -> Message | None:
        """Return the first message of one of these classes that the node has sent, or None."""
        return next((_freeze(body) for *_, body in self._outbox if type(body) in kinds), None)

    def read_state(self) -> ReplicaState:
        replica, hand_over = self.node.replica, self.node.hand_over
        state = ReplicaState(
            replica.copies.get(KEY),
            replica.promises.get(KEY, Promise()),
            replica.is_contested(KEY),
            has_seen_restart=hand_over._incarnation(RESTARTING_PEER) > 0,
            awaited=frozenset(hand_over.awaited(KEY)),
        )
        return intern(state)

    def load_promise(self, state: ReplicaState) -> None:
        """Set the promise and the mark of a contested copy, as `StoreHost.start` does."""
        self.node.replica.promises = {KEY: state.promise}
        self.node.replica.contested = {KEY} if state.is_contested else set()


def _build_peer(number: int, state: ReplicaState) -> _Peer:
    peer = _Peer(number, has_restarted=number == RESTARTING_PEER and state.has_seen_restart)
    if state.has_seen_restart:
        _repeat_hand_over(peer, number, state.awaited)
    peer.node.replica.copies = {KEY: state.copy} if state.copy else {}
    peer.load_promise(state)
    return peer


def _repeat_hand_over(peer: _Peer, number: int, awaited: frozenset[int]) -> None:
    """Bring the new `peer` to its stage of the hand-over, with messages that carry no data."""
    if number != RESTARTING_PEER:
        peer.node.hand_over._note_incarnation(_REPLICA_TICK, RESTARTING_PEER, _REPLICA_TICK)
        return
    request = peer.find_sent(HandOverRequest)
    for source in set(REPLICAS) - awaited - {number}:
        peer.receive(source, step_replica(source, ReplicaState(), request).reply.body)


def make_transfers(copy: Copy | None) -> frozenset[Message]:
    """Return the messages with which stabilisation can spread a stored `copy`."""
    return frozenset({_freeze(Transfer(((KEY, copy),)))} if copy else ())


@cache
def step_replica(
    number: int,
    state: ReplicaState,
    message: Message,
    source: int = RESTARTING_PEER,
    *,
    is_at_deadline: bool = False,
) -> ReplicaStep:
    """Pass `message` to the replica with this peer `number`.

    Args:
        source: The sender. It matters only for the messages of a hand-over.
        is_at_deadline: Whether the message arrives so late that a repair is declined.
    """
    peer = _build_peer(number, state)
    peer.receive(source, message.body, _DEADLINE_TICK if is_at_deadline else _REPLICA_TICK)
    after = peer.read_state()
    return ReplicaStep(after, peer.find_sent(Reply, HandOverReply), make_transfers(after.copy))


@cache
def restart_replica(state: ReplicaState, *, keeps_disk: bool) -> ReplicaStep:
    """Crash `RESTARTING_PEER` and start it again. It then requests a hand-over."""
    peer = _Peer(RESTARTING_PEER, has_restarted=True)
    if keeps_disk:
        peer.node.restore_from_disk(_REPLICA_TICK, {KEY: state.copy} if state.copy else {})
        peer.load_promise(state)
    return ReplicaStep(peer.read_state(), None, frozenset({peer.find_sent(HandOverRequest)}))


# --- coordinators -------------------------------------------------------------------------------


def _coordinator_of(transaction: int) -> int:
    return max(REPLICAS) + transaction


@cache
def start_operation(call: Call) -> OperationStep:
    """Return the first state and the query of `call`. A later transaction has a later clock."""
    transaction = call.transaction
    version = _CLOCK_GAP_TICKS * transaction, transaction, _coordinator_of(transaction)
    query = QueryRequest(call.kind, transaction, KEY, call.value, version, REPLICAS, _DEADLINE_TICK)
    return OperationStep(OperationState(query, version[TIME]), frozenset({_freeze(query)}))


@cache
def step_operation(
    state: OperationState, source: int | None, reply: Message | None, *, keeps_voters: bool
) -> OperationStep:
    """Pass the `reply` of the replica `source` to a coordinator. Without a reply, fire its timer.

    Args:
        keeps_voters: Whether writes list their voters. These matter only after a restart, and
            without them there are fewer states.
    """
    now = _choose_tick(state, reply)
    operation, transaction = _build_operation(state, now), state.request.transaction
    sent: list[StoreMessage] = []
    coordinator = Coordinator(
        _coordinator_of(transaction), _CONFIG, lambda target, body: sent.append(body)
    )
    coordinator.pending[transaction] = operation
    if reply is None:
        coordinator.retry(now, ring=None)
    elif result := coordinator.on_reply(source, reply.body, now):
        return OperationStep(Idle.OVER, answer=Answer(result.outcome, result.value))
    if not keeps_voters:
        sent = [replace(body, voters={}) if type(body) is WriteRequest else body for body in sent]
    return OperationStep(_read_operation(operation, state, now), frozenset(map(_freeze, sent)))


def _choose_tick(state: OperationState, reply: Message | None) -> int:
    """Return the first tick after all repairs of which the coordinator has a version.

    The version of a repair contains its tick. With a real clock, the states would never repeat.
    """
    replies = [*filter(None, state.replies), *([reply.body] if reply else [])]
    versions = (version for known in replies for version in _versions_in(known))
    return 1 + max([state.repair_tick, *map(get_repair_tick, filter(is_repair_version, versions))])


def _versions_in(reply: Reply) -> Iterator[Version]:
    yield reply.asked
    if reply.copy:
        yield reply.copy.version
    if reply.promise:
        yield from (reply.promise.newest, reply.promise.exclusive)


def _build_operation(state: OperationState, now: int) -> PendingOperation:
    replies = {peer: reply for peer, reply in zip(REPLICAS, state.replies, strict=True) if reply}
    return PendingOperation(
        state.request,
        _QUORUM,
        started=now,
        last_sent=now,
        held={peer: reply.copy for peer, reply in replies.items()},
        proposal=state.proposal,
        writes=state.writes,
        replies=replies,
        time=state.time,
    )


def _read_operation(
    operation: PendingOperation, before: OperationState, now: int
) -> OperationState:
    request = _freeze(operation.request).body
    is_new_query = request.version != before.request.version
    state = OperationState(
        request,
        operation.time,
        operation.proposal,
        operation.writes,
        tuple(operation.replies[peer] if peer in operation.held else None for peer in REPLICAS),
        queries=before.queries + is_new_query,
        repair_tick=now if is_new_query and request.repairs else before.repair_tick,
    )
    return intern(state)


@cache
def read_instantly(replicas: tuple[ReplicaState, ...]) -> tuple[Answer, ...]:
    """Return the answers of the reads that two replicas can complete now, without a write round."""
    started = start_operation(INSTANT_READ)
    [query] = started.sent
    replies = {peer: step_replica(peer, replicas[peer - 1], query).reply for peer in REPLICAS}
    answers = []
    for first, second in combinations(filter(replies.get, REPLICAS), 2):
        waiting = step_operation(started.state, first, replies[first], keeps_voters=False)
        ended = step_operation(waiting.state, second, replies[second], keeps_voters=False)
        answers.append(ended.answer)
    return intern(tuple(dict.fromkeys(filter(None, answers))))


# --- symmetry -----------------------------------------------------------------------------------

#: A new numbering of the replicas. The peer `order[0]` becomes peer 1, and so on.
type Order = tuple[int, ...]


def renumber_peer(peer: int, order: Order) -> int:
    return REPLICAS[order.index(peer)]


def _reorder[T](items: tuple[T, ...], order: Order) -> tuple[T, ...]:
    return tuple(items[peer - 1] for peer in order)


def renumber_replicas(replicas: tuple[ReplicaState, ...], order: Order) -> tuple[ReplicaState, ...]:
    return tuple(
        intern(replace(state, awaited=frozenset(renumber_peer(p, order) for p in state.awaited)))
        for state in _reorder(replicas, order)
    )


@cache
def renumber_operations(
    operations: tuple[OperationState | Idle, ...], order: Order
) -> tuple[OperationState | Idle, ...]:
    renumbered = (
        state if type(state) is Idle else replace(state, replies=_reorder(state.replies, order))
        for state in operations
    )
    return intern(tuple(map(intern, renumbered)))


@cache
def renumber_messages(messages: frozenset[Message], order: Order) -> frozenset[Message]:
    return intern(frozenset(_renumber_voters(message, order) for message in messages))


def _renumber_voters(message: Message, order: Order) -> Message:
    if type(write := message.body) is not WriteRequest:
        return message
    voters = {renumber_peer(peer, order): started for peer, started in write.voters.items()}
    return _freeze(replace(write, voters=voters))
