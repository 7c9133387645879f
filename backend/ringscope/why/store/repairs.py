"""Find the repair that gave an old value a new version, and the operation that caused it.

A repair stores an old value again. If it has a new version, it can replace a later write, and then
an explanation has to name the operation that caused it.
"""

from collections.abc import Callable, Iterator, Mapping
from typing import NamedTuple

from msgspec.structs import replace

from ringscope.events import CopyStored, OperationEnded, OperationStarted, Outcome
from ringscope.protocol.store.messages import (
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
from ringscope.why.facts.store import CopyRepaired


class _RepairQuery(NamedTuple):
    """What the query round of a repair revealed.

    Attributes:
        settles: Whether a replica began the repair by itself, and not for a client.
        overridden: By replica, the version of the write for which it had reserved ("promised") the
            key. The repair overrides these promises.
    """

    settles: bool
    overridden: dict[int, Version]


def find_repair(
    rerun: Rerun, stored: CopyStored, on_tick: Callable[[ComputedTick], object] | None = None
) -> CopyRepaired | None:
    """Return a fact about the repair that created the version of the copy `stored`.

    Returns None if a client's write created that version, or if no repair is found. This computes
    the run again up to the repair, and calls `on_tick` after each tick.
    """
    key, copy = stored.key, Copy(stored.version, stored.value)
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
    """Yield (replica, version) for each replica that has reserved the key for a client's write.

    If a replica reserved it for one of the `earlier` repairs instead, yield the version of the
    write which that earlier repair overrode.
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
    """Add to `fact` the operation that needed the repair, and the write that it overrides."""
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
