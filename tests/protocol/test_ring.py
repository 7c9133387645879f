"""The ring against its definition."""

import pytest
from hypothesis import given
from hypothesis import strategies as st

from ringscope.protocol.ring import CACHED_KEYS, FULL_CIRCLE, Ring, key_position, peer_positions

members = st.lists(st.integers(1, 300), unique=True, max_size=30)
replicas = st.integers(1, 5)
virtual_nodes = st.integers(1, 9)
KEYS = [f"key{number}" for number in range(200)]


@pytest.mark.slow
@given(members=members, replicas=replicas, nodes=virtual_nodes, key=st.text(max_size=8))
def test_replicas_of_a_key_are_the_first_distinct_peers_clockwise(
    members: list[int], replicas: int, nodes: int, key: str
) -> None:
    def way(peer: int) -> int:
        return min(
            (place - key_position(key)) % FULL_CIRCLE for place in peer_positions(peer, nodes)
        )

    clockwise = sorted(members, key=way)
    assert Ring(members, replicas, nodes).replicas(key) == tuple(clockwise[:replicas])


@pytest.mark.slow
@given(members=members, replicas=replicas, nodes=virtual_nodes)
def test_replica_sets_lists_every_set_containing_the_peer(
    members: list[int], replicas: int, nodes: int
) -> None:
    ring = Ring(members, replicas, nodes)
    for peer in range(1, 31):
        sets = ring.replica_sets(peer)
        assert all(peer in replicas for replicas in sets)
        assert (
            len(sets) == len(set(sets)) >= (min(replicas, len(members)) if peer in members else 0)
        )
        met = {ring.replicas(key) for key in KEYS if peer in ring.replicas(key)}
        assert met <= set(sets)


@pytest.mark.slow
@given(members=members, replicas=replicas, nodes=virtual_nodes)
def test_owned_ranges_cover_exactly_the_keys_of_a_peer(
    members: list[int], replicas: int, nodes: int
) -> None:
    ring = Ring(members, replicas, nodes)
    for peer in range(1, 31):
        places = [*zip(peer_positions(peer, nodes), ring.owned_ranges(peer), strict=True)]
        for key in KEYS:
            within = [(place - key_position(key)) % FULL_CIRCLE < reach for place, reach in places]
            assert sum(within) == (peer in ring.replicas(key))


def test_positions_are_pinned() -> None:
    # another hash, or another address text, would silently make every recording a different run
    assert peer_positions(1, 2) == (4127509498707376724, 7850787646208566474)
    assert key_position("invalidKey") == 603142365966691649


def test_positions_do_not_collide() -> None:
    assert len({place for peer in range(1, 10_001) for place in peer_positions(peer, 3)}) == 30_000


def test_an_empty_ring_holds_nothing() -> None:
    assert Ring([], 3).replicas("key") == ()


def test_replicas_of_a_key_are_the_same_after_cache_eviction() -> None:
    ring = Ring(range(1, 11), 3)
    before = ring.replicas("key")
    for number in range(CACHED_KEYS + 1):
        ring.replicas(f"{number}")
    assert ring.replicas("key") == before
