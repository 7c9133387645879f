"""Find out which operation made the store repair a key, to explain how a write got lost.

A repair writes an existing value to the replicas again. If the repair uses a new version number,
that old value can replace a later write.
"""

from collections.abc import Callable, Iterator, Mapping
from typing import NamedTuple

from msgspec.structs import replace

from ringscope.analysis.why.facts.store import CopyRepaired
from ringscope.events import CopyStored, OperationEnded, OperationStarted, Outcome
from ringscope.peers.store.messages import (
    NO_VERSION,
    TRANSACTION,
    Copy,
    QueryRequest,
    Version,
    WriteRequest,
    is_repair_version,
)
from ringscope.simulation.cluster import Cluster
from ringscope.simulation.rerun import ComputedTick, Rerun


class _RepairQuery(NamedTuple):
    """What we record when a peer queries the replicas before it repairs (rewrites) a key.

    Attributes:
        settles: Whether a replica began the repair by itself, and not for a client.
        overridden: Maps a replica to the version of the write that had reserved the key there. The
            repair overrides that reservation.
    """

    settles: bool
    overridden: dict[int, Version]


def find_repair(
    rerun: Rerun, stored: CopyStored, on_tick: Callable[[ComputedTick], object] | None = None
) -> CopyRepaired | None:
    """If a peer repaired a key by rewriting it with the version in `stored`, describe that repair.

    Returns None if a client's write created that version, or if no repair is found. This computes
    the run again up to the repair, and calls `on_tick` after each tick.
    """
    key = stored.key
    copy = Copy(stored.version, stored.value)
    queries: dict[Version, _RepairQuery] = {}
    outcomes: dict[int, Outcome] = {}
    for tick in rerun.ticks(stored.tick):
        if on_tick:
            on_tick(tick)
        outcomes |= {e.transaction: e.outcome for e in tick.events if type(e) is OperationEnded}
        for source, _, message in tick.cluster.network.store_sent:
            if type(message) is QueryRequest and message.key == key and message.repairs:
                overridden = dict(_find_promises(tick.cluster, message, queries))
                queries.setdefault(message.version, _RepairQuery(message.settles, overridden))
            elif type(message) is WriteRequest and (message.key, message.copy) == (key, copy):
                if message.does:
                    return None
                fact = CopyRepaired(tick.number, (source,), key, copy.value)
                query = queries.get(copy.version)
                return _with_operations(fact, message, query, rerun.cache.operations, outcomes)
    return None


def _find_promises(
    cluster: Cluster, query: QueryRequest, earlier: Mapping[Version, _RepairQuery]
) -> Iterator[tuple[int, Version]]:
    """Yield (replica, version of a write) for each replica at which a write has reserved the key.

    A repair in `earlier` may have taken over the reservation. The original write is then reported.
    """
    for peer in query.replicas:
        if promise := cluster.store_node(peer).replica.promises.get(query.key):
            if unfinished := earlier.get(promise.newest):
                yield peer, max(unfinished.overridden.values(), default=NO_VERSION)
            else:
                yield peer, promise.newest


def _with_operations(
    fact: CopyRepaired,
    write: WriteRequest,
    query: _RepairQuery | None,
    operations: Mapping[int, OperationStarted],
    outcomes: Mapping[int, Outcome],
) -> CopyRepaired:
    """Add to the record of a repair which operation caused it, and which write it overrode."""
    if not (query and query.settles):
        repairer = operations[write.transaction]
        fact = replace(fact, repairer=repairer.transaction, repairer_kind=repairer.kind)
    promise = write.copy.version
    # Before rules 11, the version does not contain the overridden promise.
    if not is_repair_version(promise):
        overridden = query.overridden if query else {}
        promises = (overridden.get(peer, NO_VERSION) for peer in write.voters)
        promise = max(promises, default=NO_VERSION)
    writer = operations.get(promise[TRANSACTION])
    if writer is None or not writer.writes:
        return fact
    number = writer.transaction
    return replace(
        fact, promised_to=number, promised_kind=writer.kind, promised_outcome=outcomes.get(number)
    )
