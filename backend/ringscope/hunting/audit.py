"""Choose the reads that are most likely to reveal a lost write.

A test run has too few operations to read every key at every peer. So we look into the dicts in each
node's attributes, and choose reads where a key is missing or has different values.
"""

from collections.abc import Iterable, Iterator, Sequence
from typing import Any

from ringscope.nodes.node import Node
from ringscope.nodes.values import describe


def doubtful_reads(
    nodes: Iterable[Node], keys: Iterable[str], peers: Sequence[int]
) -> Iterator[tuple[str, int]]:
    """Yield the (key, peer) pairs at which a read may return a missing or stale value.

    If some of `peers` lack a key, the first peer that lacks it is yielded. Otherwise, if the peers
    have different values for the key, one peer is yielded for each value.
    """
    tables = {node.id: _tables(node) for node in nodes if node.id in peers}
    for key in keys:
        peer_by_value: dict[str | None, int] = {}
        for peer in peers:
            # We call the methods of `dict` directly, so that a node's `store` records no access.
            entries = (
                dict.get(table, key) for table in tables.get(peer, ()) if key in dict.keys(table)
            )
            peer_by_value.setdefault(next(map(describe, entries), None), peer)
        if None in peer_by_value:
            yield key, peer_by_value[None]
        elif len(peer_by_value) > 1:
            yield from ((key, peer) for peer in peer_by_value.values())


def _tables(node: Node) -> list[dict[Any, Any]]:
    candidates = node.store, *vars(node).values(), node.disk, *dict.values(node.disk)
    return [value for value in candidates if isinstance(value, dict)]
