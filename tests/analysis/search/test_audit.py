"""The audit aims reads at the peers whose dicts lack a key, or disagree on it."""

from types import SimpleNamespace

import pytest

from ringscope.analysis.search.clients import doubtful_reads
from ringscope.peers.python.store_watcher import WatchedStore


@pytest.mark.parametrize("location", ["store", "disk", "data"])
def test_audit_reads_only_keys_that_are_missing_or_differ_between_peers(location):
    tables = {"same": 1, "odd": 1, "rare": 1}, {"same": 1, "odd": 1}, {"same": 1, "odd": 2}
    nodes = [
        SimpleNamespace(**{"id": peer, "store": {}, "disk": {}, location: table})
        for peer, table in enumerate(tables, 1)
    ]
    reads = doubtful_reads(nodes, ["same", "odd", "rare", "lost"], [1, 2, 3])
    assert [*reads] == [("odd", 1), ("odd", 3), ("rare", 2), ("lost", 1)]


def test_audit_does_not_mark_the_store_as_read_by_the_node():
    dict.update(store := WatchedStore(), tea=1)
    node = SimpleNamespace(id=1, store=store, disk={})
    assert [*doubtful_reads([node], ["tea", "milk"], [1])] == [("milk", 1)]
    assert not store.touched
