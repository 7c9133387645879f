"""The replica, which stores one peer's copies and replies to coordinators.

A writer first sends a query to read the key, and then its write. Two mechanisms order such writers.

**Promises** keep the store correct. When a replica answers a writer's query, it promises to reject
older writes, which could change what the writer has seen. Promises never expire. If the operation
would fail on the local copy, there is normally no promise. Background synchronisation can still
deliver an older copy. That copy is *contested*: it does not count towards a quorum until a *repair*
writes its value again with a new version.

**Leases** only keep writers from interrupting each other. After a promise, the queries of other
writers wait until the write arrives, for at most `LEASE_TICKS`. The details are:

- Updates do not depend on the old value, so they share a lease.
- A writer that cannot finish before its deadline gets no lease.
- A repair waits only `ARRIVAL_TICKS` for a client's write, as the client may be stuck as well.
- Other repairs wait for the first repair, and are then declined.
- A query with the flag `insists` ends the lease of an older writer. See `Coordinator._insist`.
"""

import msgspec

from ringscope.actions.operations import OPERATIONS
from ringscope.peers.store.messages import (
    AUTHOR,
    NO_TRANSACTION,
    NO_VERSION,
    Copy,
    Incarnations,
    Promise,
    QueryRequest,
    Reply,
    Version,
    WriteRequest,
    declining,
)

#: Ticks for which a replica reserves a key for one writer. The write takes two ticks to arrive.
LEASE_TICKS = 4
#: Ticks from the reply to a query until the write arrives, and until it is confirmed, if nothing
#: delays it.
ARRIVAL_TICKS = 2
WRITE_TICKS = 3
_NO_PROMISE = Promise()


class Lease(msgspec.Struct, gc=False, array_like=True):
    """Reserves a key for one writer for a few ticks, between its query and its write.

    Attributes:
        version: The version of the writer's query.
        until: The tick until which queries of other writers wait.
        since: The tick in which the lease was granted.
        holder: The writer's transaction number.
    """

    version: Version
    until: int
    since: int
    holder: int = NO_TRANSACTION


class Replica:
    """Stores one peer's copies, and decides in which order competing writers may change them.

    Attributes:
        copies: The copy of each key. Deleted keys stay as tombstones.
        changed: The keys that changed since background synchronisation last looked. Each has its
            earlier version, or None if it had no copy.
        promises: For each key, the minimum versions that this replica still accepts.
    """

    __slots__ = (
        "_answered",
        "_answered_earlier",
        "_declined",
        "_leases",
        "_repaired",
        "_waiting",
        "_write_due",
        "changed",
        "contested",
        "copies",
        "promises",
    )

    def __init__(self) -> None:
        self.copies: dict[str, Copy] = {}
        self.changed: dict[str, Version | None] = {}
        self.promises: dict[str, Promise] = {}
        #: The keys whose copy was stored although a promise rejects it.
        self.contested: set[str] = set()
        self._leases: dict[str, Lease] = {}
        #: For each key, the tick in which the write of the last answered client would arrive.
        self._write_due: dict[str, int] = {}
        #: Keys whose last lease was for a repair.
        self._repaired: set[str] = set()
        #: For each key, the version of the newest repair that a write has made unnecessary.
        self._declined: dict[str, Version] = {}
        #: The waiting queries by key and transaction, as (arrival tick, coordinator, request).
        self._waiting: dict[str, dict[int, tuple[int, int, QueryRequest]]] = {}
        #: The (transaction, ok) pairs already reported as events. `expire_leases` drops old ones.
        self._answered: set[tuple[int, bool]] = set()
        self._answered_earlier: set[tuple[int, bool]] = set()

    def state_for_hash(self) -> tuple[object, ...]:
        """Return the data that represents this object in the hash of a run's state."""
        answered = sorted(self._answered), sorted(self._answered_earlier)
        promises = self.promises, sorted(self.contested), sorted(self._repaired), self._declined
        writers = self._leases, self._waiting
        return self.copies, self.changed, *writers, answered, promises, self._write_due

    def on_request(
        self, source: int, request: QueryRequest, now: int, replicas: Incarnations
    ) -> Reply | None:
        """Return the reply with the local copy of the key, or None if another writer goes first.

        For a write, the replica usually also reserves the key and rejects older writes from now on.
        If the request's version is too old, the reply says so. A request that has to wait may be
        returned later by `release_lease`. `replicas` is copied into the reply.
        """
        key = request.key
        version = request.version
        held = self.copies.get(request.key)
        promise = self.promises.get(key, _NO_PROMISE)
        stored = held.version if held else NO_VERSION
        kind = OPERATIONS[request.kind]
        is_promise = False
        is_preempted = False
        if request.insists and version >= promise.newest:
            self._end_lease(key, now)
        if request.repairs and self._declines(request, now):
            version = declining(version)
        elif request.repairs or kind.writes:
            newest = promise.newest if promise.newest > version else version
            exclusive = request.exclusive
            # Blind writes do not preempt each other, because the newest one wins in any order.
            rival = newest if exclusive else promise.exclusive
            will_write = (
                kind.allows(held.value if held else None, request.operands)
                or request.needs_promise
                or request.repairs
            )
            if stored > version or rival > version:
                version = max(stored, newest)
                is_preempted = True
            elif not self._take_turn(request, will_write, now):
                self._waiting.setdefault(key, {})[request.transaction] = now, source, request
                return None
            elif will_write:
                self.promises[key] = Promise(newest, version if exclusive else promise.exclusive)
                is_promise = True
        is_contested = key in self.contested
        is_superseded = promise.newest > stored
        is_shown = is_superseded and promise.newest != request.version
        return Reply(
            request.transaction, version, held, replicas, is_contested, is_superseded,
            promise if is_shown else None, is_promise, is_preempted,
        )  # fmt: skip

    def reply_without_storing(self, write: WriteRequest, replicas: Incarnations) -> Reply:
        """Return the reply to a write that was rejected, or is not newer than the local copy."""
        newest = self.newest_version(write.key)
        is_contested = self.is_contested(write.key)
        return Reply(
            write.transaction, newest, self.copies.get(write.key), replicas, is_contested,
            is_preempted=newest > write.copy.version,
        )  # fmt: skip

    def _declines(self, repair: QueryRequest, now: int) -> bool:
        """Return whether a request to rewrite the current value is needless or would time out."""
        return self._is_needless(repair) or now + WRITE_TICKS > repair.deadline

    def _is_needless(self, repair: QueryRequest) -> bool:
        """Return whether a write has made this request to rewrite the current value obsolete."""
        return repair.version[AUTHOR] <= self._declined.get(repair.key, NO_VERSION)[AUTHOR]

    def _take_turn(self, request: QueryRequest, will_write: bool, now: int) -> bool:
        """Return whether a writer's query can be answered now. If so, it may reserve the key.

        `will_write` says whether a write is expected to follow the query.

        A *repair*, which rewrites the current value, waits until the previous writer's write would
        have arrived. Otherwise that write would be rejected as too old, and it is never retried.
        Later writers wait for the repair.
        """
        key = request.key
        if request.repairs:
            is_write_over = now >= self._write_due.get(key, now)
            return is_write_over and self._take_lease(request, will_write, now)
        if key in self._waiting and not request.insists and self._repair_waits(request, now):
            return False
        if has_turn := self._take_lease(request, will_write, now):
            self._write_due[key] = now + ARRIVAL_TICKS
        return has_turn

    def _repair_waits(self, writer: QueryRequest, now: int) -> bool:
        """Return whether a request to rewrite the current value is queued ahead of `writer`."""
        return any(
            query.repairs and transaction != writer.transaction and now - since < LEASE_TICKS
            for transaction, (since, _, query) in self._waiting[writer.key].items()
        )

    def _take_lease(self, request: QueryRequest, will_write: bool, now: int) -> bool:
        """Return True if `request` may proceed, or False if another writer has reserved the key.

        A request that proceeds usually reserves the key for a few ticks, if `will_write` is true.
        """
        key = request.key
        lease = self._leases.get(request.key)
        if request.repairs and key not in self._repaired:
            lease = None  # A repair waits only for the lease of another repair.
        if lease and now < lease.until and lease.holder != request.transaction:
            are_both_blind = not request.exclusive and lease.version > self.promises[key].exclusive
            if are_both_blind and request.version < lease.version:
                return True  # The newer writer keeps the lease.
            if not are_both_blind or self._exclusive_waits(key, now):
                return False
        if key in self._waiting:
            self._waiting[key].pop(request.transaction, None)
        is_in_time = now + WRITE_TICKS <= request.deadline
        if is_in_time and will_write:
            self._leases[key] = Lease(request.version, now + LEASE_TICKS, now, request.transaction)
            if request.repairs:
                self._repaired.add(key)
            else:
                self._repaired.discard(key)
        return True

    def _exclusive_waits(self, key: str, now: int) -> bool:
        """Return whether a writer that needs sole access to `key`, such as a delete, is queued."""
        waiting = self._waiting.get(key, {}).values()
        return any(query.exclusive and now - since < LEASE_TICKS for since, _, query in waiting)

    def lease_holder(self, key: str) -> int:
        """Return the transaction that got the last lease on `key`, or `NO_TRANSACTION`."""
        return self._leases[key].holder if key in self._leases else NO_TRANSACTION

    def newest_version(self, key: str) -> Version:
        """Return the newest version of `key` that this replica has stored or promised."""
        held = self.copies.get(key)
        return max(held.version if held else NO_VERSION, self.promises.get(key, _NO_PROMISE).newest)

    def rejects(self, key: str, copy: Copy) -> bool:
        """Return whether `copy` is too old, because this replica has answered a newer writer.

        For example, two creates may both be told that the key is missing. The older one must then
        be rejected, or both would succeed.
        """
        return self.promises.get(key, _NO_PROMISE).rejects(copy)

    def is_contested(self, key: str) -> bool:
        """Return whether the copy of `key` arrived too late to count towards a quorum."""
        return key in self.contested

    def inherit(self, key: str, promise: Promise, uncontested: Copy | None = None) -> None:
        """Take over a former replica's minimum versions for `key`, so old writes stay rejected.

        Store the former replica's copy before calling this. If the local copy is below the minimum
        in `promise`, it no longer counts towards a quorum.

        Args:
            uncontested: A copy that still counts, because the newer writer has already seen it.
        """
        self._merge_promise(key, promise)
        copy = self.copies.get(key)
        if copy is not None and copy != uncontested and promise.rejects(copy):
            self.contested.add(key)

    def _merge_promise(self, key: str, promise: Promise) -> None:
        current = self.promises.get(key, _NO_PROMISE)
        self.promises[key] = Promise(
            max(current.newest, promise.newest), max(current.exclusive, promise.exclusive)
        )

    def is_first_answer(self, transaction: int, ok: bool) -> bool:
        """Record this replica's answer `ok` to an operation. Return False if it is a repetition.

        This avoids duplicate events when a request is sent again. A changed answer counts as new.
        """
        answer = transaction, ok
        is_first = answer not in self._answered and answer not in self._answered_earlier
        self._answered.add(answer)
        return is_first

    def store(self, key: str, copy: Copy) -> bool:
        """Store `copy` if it is newer than the local copy. Return whether it was stored.

        A copy for which `rejects` is true is stored too, because a quorum may have confirmed it.
        But it does not count towards a quorum, because a newer writer may overwrite it unseen.
        """
        held = self.copies.get(key)
        if held is not None and held.version >= copy.version:
            return False
        if self.promises.get(key, _NO_PROMISE).rejects(copy):
            self.contested.add(key)
        else:
            self.contested.discard(key)
        self.changed.setdefault(key, held.version if held is not None else None)
        self.copies[key] = copy
        return True

    def release_lease(self, key: str, now: int) -> list[tuple[int, QueryRequest]]:
        """End the reservation of `key` after a write, and return the requests that waited for it.

        Each result is a pair (coordinator, request). Requests that were not resent for
        `LEASE_TICKS` are left out. If the key is reserved for a newer write, nothing changes and
        the result is empty.
        """
        if lease := self._leases.get(key):
            if self._outlasts_write(key, lease):
                return []
            lease.until = now
        if key not in self._waiting:
            return []
        waiting = self._waiting.pop(key).values()
        if repairs := [request.version for *_, request in waiting if request.repairs]:
            self._declined[key] = max(repairs)
        return [
            (source, request) for since, source, request in waiting if now - since < LEASE_TICKS
        ]

    def _end_lease(self, key: str, now: int) -> None:
        """End the reservation of `key`. This is safe, as reservations only reduce conflicts."""
        if lease := self._leases.get(key):
            lease.until = now

    def _outlasts_write(self, key: str, lease: Lease) -> bool:
        """Return whether `lease` belongs to a newer write than the one just stored."""
        return lease.version > self.copies[key].version

    def drop(self, key: str) -> None:
        """Remove the copy of `key` without leaving a tombstone."""
        self.changed.setdefault(key, self.copies.pop(key).version)
        self.contested.discard(key)

    def expire_leases(self, tick: int) -> None:
        """Free memory by deleting key reservations from before `tick`, and their waiting requests.

        This also forgets old entries in the record that suppresses duplicate events.
        """
        self._answered_earlier = self._answered
        self._answered = set()
        if self._leases or self._waiting or self._write_due:
            leases = {key: lease for key, lease in self._leases.items() if lease.since >= tick}
            dues = {key: due for key, due in self._write_due.items() if due >= tick}
            self._leases = leases
            self._write_due = dues
            self._waiting = {
                key: queries
                for key, queries in self._waiting.items()
                if key in leases or key in dues
            }
