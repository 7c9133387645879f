"""Version 10 of the store protocol ("rules 10"), written as overrides of version 11.

Do not change its behaviour, because stored runs must stay reproducible. It differs as follows:

- A replica gives a *promise* even to a write that it refuses. With a promise, it rejects copies
  that are older than that write.
- When promises move to a new replica, the older copies there stop counting towards a quorum.
- A repair, which writes an existing value again, takes its version from the clock. So after a
  partition, an old value from one side can replace the other side's writes.
"""
# ruff: noqa: D102 (the base classes say what these methods do)

from msgspec import UNSET
from msgspec.structs import astuple, replace

from ringscope.actions.operations import OPERATIONS
from ringscope.peers.old_rules.store11 import KeyValueNode11
from ringscope.peers.store.coordinator import Coordinator, PendingOperation
from ringscope.peers.store.messages import (
    NO_VERSION,
    TIME,
    TRANSACTION,
    Copy,
    HandOverReply,
    Incarnations,
    Promise,
    QueryRequest,
    Reply,
    Version,
    WriteRequest,
)
from ringscope.peers.store.replica import Replica
from ringscope.peers.store.settling import Settler


class Replica10(Replica):
    """The replica of protocol version 10, where even a refused write can block older writes."""

    __slots__ = ()

    def state_for_hash(self) -> tuple[object, ...]:
        copies, changed, _, *rest = super().state_for_hash()
        without_holders = {key: astuple(lease)[:3] for key, lease in self._leases.items()}
        return copies, changed, without_holders, *rest

    def on_request(
        self, source: int, request: QueryRequest, now: int, replicas: Incarnations
    ) -> Reply | None:
        reply = super().on_request(source, request, now, replicas)
        if reply is None:
            return None
        if reply.is_promise or reply.is_preempted:  # These rules do not send the two flags.
            return replace(reply, is_promise=False, is_preempted=False)
        if OPERATIONS[request.kind].writes and not request.repairs:  # The write is refused.
            before = self.promises.get(request.key, Promise())
            exclusive = request.version if request.exclusive else before.exclusive
            self.promises[request.key] = Promise(max(before.newest, request.version), exclusive)
        return reply

    def reply_without_storing(self, write: WriteRequest, replicas: Incarnations) -> Reply:
        return replace(super().reply_without_storing(write, replicas), is_preempted=False)

    def _is_needless(self, repair: QueryRequest) -> bool:
        return repair.version <= self._declined.get(repair.key, NO_VERSION)

    def inherit(self, key: str, promise: Promise, uncontested: Copy | None = None) -> None:
        before = self.promises.get(key, Promise())
        self._merge_promise(key, promise)
        if self.promises[key] != before:
            self._contest(key)

    def _contest(self, key: str) -> None:
        if key in self.copies and self.rejects(key, self.copies[key]):
            self.contested.add(key)


class Coordinator10(Coordinator):
    """Runs client operations under protocol version 10.

    When it repairs a key by writing its value again, the new copy is stamped with the current time.
    """

    __slots__ = ()

    def _is_preempted(self, operation: PendingOperation, reply: Reply) -> bool:
        return reply.asked > operation.version and reply.asked != operation.request.version

    def _on_preempted(self, operation: PendingOperation, reply: Reply, now: int) -> None:
        if operation.request.repairs and reply.declines_repair:
            operation.request = replace(operation.request, repairs=False)
            self._restart(operation, reply.asked, now)
        else:
            super()._on_preempted(operation, reply, now)

    def _write_if_promised(self, operation: PendingOperation, copy: Copy, now: int) -> None:
        operation.writes = True
        self._write(operation, copy, now)

    def _needs_exclusive_repair(self, operation: PendingOperation) -> bool:
        writes = OPERATIONS[operation.request.kind].writes
        return writes or super()._needs_exclusive_repair(operation)

    def _repair(self, operation: PendingOperation, newest: Copy, now: int) -> None:
        request = operation.request
        if request.exclusive and not operation.contested:
            self._write(operation, Copy(request.version, newest.value), now)
        else:
            super()._repair(operation, newest, now)

    def _continue_query(self, operation: PendingOperation, now: int) -> None:
        if newest := operation.newest():
            self._repair(operation, newest, now)

    def _restart_as_repair(self, operation: PendingOperation, now: int) -> None:
        self._begin_repair(operation)
        self._restart(operation, NO_VERSION, now)

    def _next_version(self, operation: PendingOperation, known: Version, now: int) -> Version:
        request = operation.request
        time = self._restart_time(operation, max(known, request.version), now)
        return time, request.transaction, self._peer


class Settler10(Settler):
    """Rewrites doubtful copies in the background with the current time (protocol version 10)."""

    def _make_repair_version(self, now: int, key: str) -> Version:
        newest = self._replica.newest_version(key)
        write = self._replica.copies[key].version[TRANSACTION]
        return max(now, newest[TIME] + 1), write, self._peer


class KeyValueNode10(KeyValueNode11):
    """One peer of the key-value store under protocol version 10.

    When it sends its copies to a new replica, it does not mark those that need a repair.
    """

    make_replica: type[Replica] = Replica10
    make_coordinator: type[Coordinator] = Coordinator10
    make_settler: type[Settler] = Settler10

    __slots__ = ()

    def _with_replica_state(self, reply: HandOverReply) -> HandOverReply:
        return replace(super()._with_replica_state(reply), contested=UNSET)

    def _inherit(self, now: int, reply: HandOverReply) -> None:
        for key, promise in reply.promises:
            self.replica.inherit(key, promise)
        self._adopt(now, reply.copies)
