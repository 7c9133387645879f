"""The stores that a scenario can select: the correct one, and ten that each break one rule.

For example, `STORE: CASE-3` makes all peers run the third buggy store. Each case replaces one class
with a small subclass, whose docstring describes the bug to users. The names of the cases reveal
nothing, because students have to find the bug in the lesson *Detective*.

To add a case, write such a subclass and add it to `BUGGY_STORES`.
"""

from collections.abc import Iterator, Mapping, Sequence
from typing import Any, NamedTuple

from msgspec.structs import replace

from ringscope.actions.operations import OPERATIONS
from ringscope.events import CopyDropped
from ringscope.peers.ranges import NOWHERE, Ranges
from ringscope.peers.ring import ReplicaSet, Ring
from ringscope.peers.store.coordinator import Coordinator, OperationResult, PendingOperation
from ringscope.peers.store.messages import TIME, Copy, QueryRequest, StoreEnvelope
from ringscope.peers.store.node import KeyValueNode
from ringscope.peers.store.replica import Replica
from ringscope.peers.store.stabilisation import Stabiliser

# --- clients --------------------------------------------------------------------------------------


class WritesBlindly(Coordinator):
    """A write does not ask the replicas first, so a second create replaces the first."""

    __slots__ = ()

    def start(self, request: QueryRequest, quorum: int, now: int) -> None:
        if not OPERATIONS[request.kind].writes:
            return super().start(request, quorum, now)
        operation = PendingOperation(request, quorum, now, now, writes=True)
        self.pending[request.transaction] = operation
        return self._write(operation, Copy(request.version, request.value), now)


class NeedsOneAnswer(KeyValueNode):
    """An operation waits for only one replica, which may have missed the last write."""

    __slots__ = ()

    def start_operation(
        self, now: int, request: QueryRequest, shown: str | None, ring: Ring, quorum: int
    ) -> int:
        return super().start_operation(now, request, shown, ring, 1)


class ConfirmsEarly(Coordinator):
    """A write is confirmed as soon as it is sent, although it may never arrive."""

    __slots__ = ()

    def _decide(self, operation: PendingOperation, now: int) -> OperationResult | None:
        ended = super()._decide(operation, now)
        if ended is None and operation.writes:
            del self.pending[operation.request.transaction]
            return OperationResult(operation, "success", operation.request.value)
        return ended


class TimeoutIsFailure(Coordinator):
    """A client whose write timed out is told that it failed, though it may have been stored."""

    __slots__ = ()

    def expire(self, now: int) -> Iterator[OperationResult]:
        return (replace(ended, outcome="failure") for ended in super().expire(now))


class NeverWritesBack(Coordinator):
    """A read returns the value of an unfinished write, and the next read may not find it."""

    __slots__ = ()

    def _decide(self, operation: PendingOperation, now: int) -> OperationResult | None:
        request = operation.request
        newest = operation.newest()
        if OPERATIONS[request.kind].writes or newest is None or newest.value is None:
            return super()._decide(operation, now)
        del self.pending[request.transaction]
        return OperationResult(operation, "success", newest.value)


# --- copies ---------------------------------------------------------------------------------------


class LastComeWins(Replica):
    """A replica keeps the copy that arrives last, so a late message brings an old value back."""

    __slots__ = ()

    def store(self, key: str, copy: Copy) -> bool:
        held = self.copies.get(key)
        self.changed.setdefault(key, held.version if held is not None else None)
        self.copies[key] = copy
        return held != copy


class ForgetsDeletions(KeyValueNode):
    """Replicas forget a delete after 20 ticks, so a peer that was away brings the key back."""

    __slots__ = ()

    def turn(self, now: int, inbox: Sequence[StoreEnvelope], ring: Ring | None) -> int:
        for key, copy in list(self.replica.copies.items()):
            if copy.value is None and now - copy.version[TIME] > 20:
                self.replica.drop(key)
                self.stabiliser._missing.pop(key, None)
                self._emit(CopyDropped(now, self._peer, key))
        return super().turn(now, inbox, ring)


class CopiesStay(Stabiliser):
    """Copies never move, so a peer that becomes a replica does not get a copy."""

    __slots__ = ()

    def _receivers(self, replicas: ReplicaSet) -> tuple[int, ...]:
        return ()

    def copies_in(self, ranges: Ranges) -> tuple[tuple[str, Copy], ...]:
        return ()


class AnswersEarly(KeyValueNode):
    """A new replica answers at once, though the newest copy is still on the way."""

    __slots__ = ()

    def can_answer(self, key: str, replicas: ReplicaSet) -> bool:
        ring = self.stabiliser.ring
        return ring is not None and ring.replicas(key) == replicas

    def _on_request(self, now: int, source: int, request: QueryRequest) -> None:
        pending = self.hand_over.pending
        self.hand_over.pending = NOWHERE
        super()._on_request(now, source, request)
        self.hand_over.pending = pending


class DiskIsNews(KeyValueNode):
    """The old copies on a restarted peer's disk count as new, and replace newer values."""

    __slots__ = ()

    def restore_from_disk(self, now: int, copies: Mapping[str, Copy]) -> None:
        renewed = {key: replace(copy, version=(now, 0, 0)) for key, copy in copies.items()}
        super().restore_from_disk(now, renewed)


# --- the cases ------------------------------------------------------------------------------------


class BuggyStore(NamedTuple):
    """A deliberately broken store, together with the rule that it breaks.

    Attributes:
        rule: The short name of the rule, as lessons use it.
        rule_text: The rule in one sentence.
        component: The subclass with the bug. It replaces its base class in the node.
        other_systems: A note on the same rule in real databases.
    """

    rule: str
    rule_text: str
    component: type
    other_systems: str

    @property
    def bug(self) -> str:
        """A description of the bug, taken from the docstring of `component`."""
        return " ".join((self.component.__doc__ or "").split())

    def node_class(self, sound: type[KeyValueNode], module: dict[str, Any]) -> type[KeyValueNode]:
        """Return a subclass of the correct node class `sound` that has this bug.

        The new classes are added to `module`, the caller's globals. Checkpoints use pickle, which
        finds a class by its module and name.
        """

        def derive(*bases: type, **attributes: type) -> type:
            name = self.component.__name__ + bases[-1].__name__
            namespace = {"__slots__": (), "__module__": module["__name__"], **attributes}
            derived: type = module.setdefault(name, type(name, bases, namespace))
            return derived

        if issubclass(self.component, KeyValueNode):
            return derive(self.component, sound)
        maker = f"make_{self.component.__mro__[1].__name__.lower()}"
        return derive(sound, **{maker: derive(self.component, getattr(sound, maker))})


#: The buggy stores, by the name that a scenario's `STORE` setting uses.
BUGGY_STORES: dict[str, BuggyStore] = {
    "CASE-1": BuggyStore(
        "ask first",
        "A write first asks the replicas whether the key exists.",
        WritesBlindly,
        "Two people register the same name, and both succeed. In Cassandra, a plain INSERT "
        "replaces the existing value. To prevent that, you write IF NOT EXISTS, which takes more "
        "rounds of messages.",
    ),
    "CASE-2": BuggyStore(
        "unknown is not failed",
        "A write that timed out is never reported as failed: it may have been stored.",
        TimeoutIsFailure,
        "A payment is reported as failed, so the customer pays again and is charged twice. This "
        "is why payment APIs let clients give each payment an id: two requests with the same id "
        "count as one payment.",
    ),
    "CASE-3": BuggyStore(
        "quorum",
        "An operation needs the answers of a quorum: two of three replicas.",
        NeedsOneAnswer,
        "Any two quorums have a replica in common, and that replica knows the last write. Many "
        "stores let you wait for only one answer, which is faster. Then a read may return an old "
        "value.",
    ),
    "CASE-4": BuggyStore(
        "tombstones",
        "A replica remembers that a key was deleted.",
        ForgetsDeletions,
        "Cassandra keeps these records (tombstones) for ten days. A server that was away for "
        "longer has to be emptied before it comes back, or deleted data reappears.",
    ),
    "CASE-5": BuggyStore(
        "copies move",
        "When the replicas of a key change, the new replicas get a copy of the key.",
        CopiesStay,
        "Nobody notices at first, because two copies can answer as well as three. When a server "
        "has been silent for about ten minutes, HDFS makes new copies of all the data that it "
        "held.",
    ),
    "CASE-6": BuggyStore(
        "confirm last",
        "A write is reported as successful only when a quorum has stored it.",
        ConfirmsEarly,
        "Before version 5.0, MongoDB by default confirmed a write as soon as one server had it. "
        "If that server crashed right afterwards, the others continued without the write.",
    ),
    "CASE-7": BuggyStore(
        "newest wins",
        "A replica keeps the newest copy, no matter which copy arrives last.",
        LastComeWins,
        "On every network, messages can arrive out of order. So each write has a version, as in "
        "Dynamo and all stores based on it, and the order of arrival does not matter.",
    ),
    "CASE-8": BuggyStore(
        "old stays old",
        "The copies that a restarted peer finds on its disk keep their old versions.",
        DiskIsNews,
        "In Elasticsearch, you can manually make an old copy the primary copy. The command is "
        "called allocate_stale_primary, and you must confirm that data may be lost.",
    ),
    "CASE-9": BuggyStore(
        "new ones are silent",
        "A new replica does not answer for a key until the old replicas have handed the key over.",
        AnswersEarly,
        "In etcd, a new server is a learner: it cannot vote until it has caught up with the "
        "others.",
    ),
    "CASE-10": BuggyStore(
        "write back",
        "A read writes its result back to the replicas, unless a quorum already has that value.",
        NeverWritesBack,
        "Attiya, Bar-Noy and Dolev found this rule in 1990: a reader has to write, too. Cassandra "
        "does this, and calls it blocking read repair.",
    ),
}
#: The node classes, by the name of the store.
STORES = {"SOUND": KeyValueNode} | {
    name: case.node_class(KeyValueNode, globals()) for name, case in BUGGY_STORES.items()
}
