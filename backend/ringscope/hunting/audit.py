"""Tells the clients where a read is most likely to show a lost write.

Operations are too few to read each key at each peer.  So the audit looks for the keys in the dicts
of the peers.  It only aims the reads, and their answers are judged like any others.
"""

from collections.abc import Iterable, Iterator, Sequence
from typing import Any

from ringscope.nodes.node import Node
from ringscope.nodes.values import describe


def doubtful_reads(
    nodes: Iterable[Node], keys: Iterable[str], peers: Sequence[int]
) -> Iterator[tuple[str, int]]:
    """Yield each of `keys` with one of `peers` that lacks it, or else with those that disagree."""
    tables = {node.id: _tables(node) for node in nodes if node.id in peers}
    for key in keys:
        opinions: dict[str | None, int] = {}
        for peer in peers:
            # The methods of `dict` itself leave no trace in a node's `store`.
            entries = (dict.get(one, key) for one in tables.get(peer, ()) if key in dict.keys(one))
            opinions.setdefault(next(map(describe, entries), None), peer)
        if None in opinions:
            yield key, opinions[None]
        elif len(opinions) > 1:
            yield from ((key, peer) for peer in opinions.values())


def _tables(node: Node) -> list[dict[Any, Any]]:
    places = node.store, *vars(node).values(), node.disk, *dict.values(node.disk)
    return [one for one in places if isinstance(one, dict)]
