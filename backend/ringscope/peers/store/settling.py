"""Repair contested copies in the background, if no client writes their key for a while.

A copy is *contested* if it reached a replica late, after a newer write of the key had begun there.
It does not count towards a quorum until it is written again with a new version. A read can do that,
but needs two extra rounds, so with a short timeout it would never finish.
"""

from collections.abc import Iterator
from typing import NamedTuple

from ringscope.peers.ring import Ring
from ringscope.peers.store.coordinator import NEVER
from ringscope.peers.store.messages import TRANSACTION, QueryRequest, Version, make_repair_version
from ringscope.peers.store.replica import Replica

#: The primary waits `SETTLE_TICKS` for a writer before it repairs a contested copy. Each further
#: replica waits `STAGGER_TICKS` longer than the one before it.
SETTLE_TICKS = 20
STAGGER_TICKS = 7


class _Wait(NamedTuple):
    """The time that a client gets to write a key, before its contested copy is repaired.

    Attributes:
        version: The key's newest stored or promised version. If that changes, a new wait begins.
        until: The tick of the repair.
    """

    version: Version
    until: int


class Settler:
    """Schedules background repairs for one peer's contested copies.

    A copy is contested if it arrived after a newer write of its key had begun. A repair writes the
    value again with a new version.
    """

    def __init__(self, peer: int, replica: Replica) -> None:
        self._peer = peer
        self._replica = replica
        #: The wait of each key with a contested copy.
        self._waits: dict[str, _Wait] = {}

    def state_for_hash(self) -> object:
        """Return the data that represents this object in the hash of a run's state."""
        return self._waits

    @property
    def due(self) -> int:
        """The tick of the next scheduled repair, or `NEVER`."""
        return min((wait.until for wait in self._waits.values()), default=NEVER)

    def repairs(self, now: int, ring: Ring) -> Iterator[QueryRequest]:
        """Yield a request for each copy whose repair is due, and plan the later repairs.

        A repair has no client operation, so it reuses the transaction number in the copy's version.
        """
        replica = self._replica
        earlier_waits = self._waits
        self._waits = {}
        for key in sorted(replica.contested):
            replicas = ring.replicas(key)
            if self._peer not in replicas:
                continue
            newest = replica.newest_version(key)
            wait_ticks = SETTLE_TICKS + STAGGER_TICKS * replicas.index(self._peer)
            new_wait = _Wait(newest, now + wait_ticks)
            wait = earlier_waits.get(key)
            if wait is None or wait.version != newest:
                self._waits[key] = new_wait
            elif now < wait.until:
                self._waits[key] = wait
            else:
                self._waits[key] = new_wait  # The repair may fail, so we plan the next one.
                write = replica.copies[key].version[TRANSACTION]
                version = self._make_repair_version(now, key)
                yield QueryRequest(
                    "read", write, key, None, version, replicas, NEVER, repairs=True, settles=True
                )

    def _make_repair_version(self, now: int, key: str) -> Version:
        return make_repair_version(self._replica.newest_version(key), now, -self._peer)
