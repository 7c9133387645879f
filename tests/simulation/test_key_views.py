"""A snapshot shows which peers hold the newest copy of each key, and follows their changes."""

from types import SimpleNamespace

import pytest

from ringscope.emulnet.traffic import MessageColumns
from ringscope.peers.ranges import FULL_CIRCLE
from ringscope.peers.ring import Placement, Ring
from ringscope.peers.store.messages import Copy
from ringscope.simulation import snapshot
from ringscope.simulation.snapshot import NOT_LISTED, KeyView, KeyViewCache, Repair
from simulation.tiny_runs import cluster_at, tiny

PLACEMENT = Placement(2, 1)
OLD, NEW, DELETED = Copy((1, 1, 1), "old"), Copy((2, 2, 1), "new"), Copy((3, 3, 1), None)


def host_of(*copies, members=(1, 2, 3), has_versions=True):
    return SimpleNamespace(
        nodes=[SimpleNamespace(copies=held) for held in copies],
        group=SimpleNamespace(placement=PLACEMENT),
        capabilities=SimpleNamespace(has_versions=has_versions),
        ring_members=lambda: list(members),
    )


def test_a_key_view_has_the_newest_value_its_holders_and_the_stale_copies():
    cache = KeyViewCache()
    position = PLACEMENT.positions.of_key("k") / FULL_CIRCLE
    replicas = Ring([1, 2, 3], *PLACEMENT).replicas("k")
    assert cache.views(host_of({"k": OLD}, {"k": NEW}, {"gone": DELETED}, {"k": NEW})) == [
        KeyView("k", position, "new", replicas, [2, 4], [1], ("old",))
    ]
    assert [cache.held[peer] for peer in (1, 2, 3)] == [1, 1, 0]


@pytest.mark.parametrize(("has_versions", "holders"), [(True, [2]), (False, [1, 2])])
def test_without_versions_every_copy_with_the_newest_value_is_fresh(has_versions, holders):
    host = host_of({"k": Copy(OLD.version, "new")}, {"k": NEW}, has_versions=has_versions)
    assert KeyViewCache().views(host)[0].holders == holders


def test_only_the_first_keys_in_order_are_returned():
    views = KeyViewCache().views(host_of({"c": OLD, "a": OLD, "b": OLD}), most=2)
    assert [view.key for view in views] == ["a", "b"]


def test_a_reused_cache_gives_the_views_of_a_new_one_after_each_change():
    cache = KeyViewCache()
    for host in (
        host_of({"a": OLD}, {"a": OLD}),
        host_of({"a": NEW}, {"a": OLD, "b": OLD}),
        host_of({"a": NEW}, {"a": OLD, "b": OLD}, members=[2]),
        host_of({"c": OLD}, {"a": OLD, "b": OLD}),
        host_of({"c": OLD}, {"a": OLD, "b": DELETED}),
        host_of({"c": OLD}, {"a": OLD, "b": Copy((4, 4, 1), "back")}),
        host_of({}, {}),
    ):
        fresh = KeyViewCache()
        assert cache.views(host) == fresh.views(host)
        assert (cache.newest, cache.held) == (fresh.newest, fresh.held)


@pytest.mark.parametrize(
    ("key", "source", "target", "transaction", "arrival", "is_repair"),
    [
        ("k", 1, 3, 0, 9, True),
        ("other", 1, 3, 0, 9, False),
        ("k", 4, 3, 0, 9, False),
        ("k", 1, 2, 0, 9, False),
        ("k", 1, 4, 0, 9, False),
        ("k", 1, 3, 7, 9, False),
        ("k", 1, 3, 0, 0, False),
    ],
)
def test_a_repair_is_a_background_message_from_a_holder_to_a_replica_without_the_key(
    key, source, target, transaction, arrival, is_repair
):
    view = KeyView("k", 0.0, "v", replicas=[1, 2, 3], holders=[1, 2], stale=[])
    message = "transfer", source, target, 0, arrival, ("unknown", key), transaction, 1
    twice = MessageColumns(*([field] * 2 for field in message))
    assert list(snapshot._repairs([view], twice)) == ([Repair("k", 1, 3)] if is_repair else [])


def test_a_snapshot_counts_all_keys_but_shows_only_the_first(monkeypatch):
    monkeypatch.setattr(snapshot, "KEYS_SHOWN", 1)
    cluster = cluster_at(tiny("AT 10 CREATE b v", "AT 10 CREATE a v", "AT 16 SLOW 2 EVERY 4"), 17)
    view = cluster.snapshot(ages=False)
    assert (view.tick, view.key_count, view.keys, view.ages) == (
        17,
        2,
        cluster.key_views()[:1],
        None,
    )
    assert [(peer.peer, peer.copies, peer.pace) for peer in view.peers] == [
        (1, 2, 1), (2, 2, 4), (3, 2, 1),
    ]  # fmt: skip
    assert view.peers[1].position == PLACEMENT.positions.of_peer(2, 1)[0] / FULL_CIRCLE


@pytest.mark.parametrize(
    ("side", "ages"),
    [
        (3, [0, 0, 5, 0, 0, 5, *[NOT_LISTED] * 3]),
        (2, [0, 5, NOT_LISTED, NOT_LISTED]),
        (1, [5]),
    ],
)
def test_a_cell_of_the_ages_is_the_oldest_heartbeat_that_its_running_observers_have(
    monkeypatch, side, ages
):
    monkeypatch.setattr(snapshot, "AGES_SIDE", side)
    view = cluster_at(tiny("AT 10 FAIL 3"), 16).snapshot()
    assert (view.ages_side, list(view.ages)) == (side, ages)


def test_an_age_is_at_most_254():
    cluster = cluster_at(
        tiny("T_CLEANUP: 300", "AT 10 FAIL 2", peers=2, ticks=280), 280, trace=False
    )
    assert cluster.snapshot().ages[1] == 254
