"""Repair contested copies in the background, if no client writes their key for a while.

A copy is *contested* if it reached a replica late, after a newer write of the key had begun there.
It does not count towards a quorum until it is written again with a new version. A read can do that,
but needs two extra rounds, so with a short timeout it would never finish.
"""

from collections.abc import Iterator

from ringscope.protocol.ring import Ring
from ringscope.protocol.store.coordinator import NEVER
from ringscope.protocol.store.messages import (
    TRANSACTION,
    QueryRequest,
    Version,
    make_repair_version,
)
from ringscope.protocol.store.replica import Replica

#: The primary waits `SETTLE_TICKS` for a writer before it repairs a contested copy. Each further
#: replica waits `STAGGER_TICKS` longer than the one before it.
SETTLE_TICKS = 20
STAGGER_TICKS = 7


class Settler:
    """Schedules background repairs for one peer's contested copies.

    A copy is contested if it arrived after a newer write of its key had begun. A repair writes the
    value again with a new version.
    """

    def __init__(self, peer: int, replica: Replica) -> None:
        self._peer = peer
        self._replica = replica
        #: For each key, its newest stored or promised version, and the tick of its repair. A newer
        #: version restarts the wait.
        self._watched: dict[str, tuple[Version, int]] = {}

    def state_for_hash(self) -> object:
        """Return the data that represents this object in the hash of a run's state."""
        return self._watched

    @property
    def due(self) -> int:
        """The tick of the next scheduled repair, or `NEVER`."""
        return min((tick for _, tick in self._watched.values()), default=NEVER)

    def repairs(self, now: int, ring: Ring) -> Iterator[QueryRequest]:
        """Yield a request for each copy whose repair is due, and plan the later repairs.

        A repair has no client operation, so it reuses the transaction number in the copy's version.
        """
        replica = self._replica
        before = self._watched
        self._watched = {}
        for key in sorted(replica.contested):
            replicas = ring.replicas(key)
            newest = replica.newest_version(key)
            if self._peer not in replicas:
                continue
            later = now + SETTLE_TICKS + STAGGER_TICKS * replicas.index(self._peer)
            seen, due = before.get(key, (newest, later))
            self._watched[key] = newest, due if seen == newest and now < due else later
            if seen == newest and now >= due:
                write = replica.copies[key].version[TRANSACTION]
                version = self._make_repair_version(now, newest, write)
                yield QueryRequest(
                    "read", write, key, None, version, replicas, NEVER, repairs=True, settles=True
                )

    def _make_repair_version(self, now: int, newest: Version, write: int) -> Version:
        # Legacy hook: rules 10 and earlier take the version from the clock and from `write`.
        return make_repair_version(newest, now, -self._peer)
