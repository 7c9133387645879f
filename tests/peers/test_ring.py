"""The ring against its definition."""

from copy import copy
from itertools import product

import pytest
from hypothesis import given
from hypothesis import strategies as st

from ringscope.peers.old_rules.store6 import owned_ranges
from ringscope.peers.ranges import FULL_CIRCLE, Ranges
from ringscope.peers.ring import (
    CACHED_KEYS,
    ForeignPlacement,
    Positions,
    Ring,
    key_position,
    listed_peers,
    peer_positions,
)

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
            (position - key_position(key)) % FULL_CIRCLE for position in peer_positions(peer, nodes)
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
        positions = [*zip(peer_positions(peer, nodes), owned_ranges(ring, peer), strict=True)]
        for key in KEYS:
            within = [
                (position - key_position(key)) % FULL_CIRCLE < reach
                for position, reach in positions
            ]
            assert sum(within) == (peer in ring.replicas(key))


def test_positions_are_pinned() -> None:
    # another hash, or another address text, would silently make every recording a different run
    assert peer_positions(1, 2) == (4127509498707376724, 7850787646208566474)
    assert key_position("invalidKey") == 603142365966691649


def test_positions_do_not_collide() -> None:
    assert (
        len({position for peer in range(1, 10_001) for position in peer_positions(peer, 3)})
        == 30_000
    )


def test_an_empty_ring_holds_nothing() -> None:
    assert Ring([], 3).replicas("key") == ()


def test_replicas_of_a_key_are_the_same_after_cache_eviction() -> None:
    ring = Ring(range(1, 11), 3)
    before = ring.replicas("key")
    for number in range(CACHED_KEYS + 1):
        ring.replicas(f"{number}")
    assert ring.replicas("key") == before


# --- a ring that is small enough to draw ---------------------------------------------------------

#: Each peer's first and second position. A key is at the position that its text names.
SPOTS = {1: (10, 15), 2: (30, 50), 3: (20, 60), 4: (40, 45)}
BY_HAND = Positions(lambda peer, count: SPOTS[peer][:count], int)


@pytest.mark.parametrize(
    ("nodes", "key", "expected"),
    [
        (1, "0", (1, 3)),
        (1, "10", (1, 3)),
        (1, "11", (3, 2)),
        (1, "40", (4, 1)),  # The replica set wraps around.
        (1, "41", (1, 3)),  # The key wraps around.
        (2, "10", (1, 3)),  # The second position of peer 1 is skipped.
        (2, "31", (4, 2)),
        (2, "60", (3, 1)),
        (2, "61", (1, 3)),
    ],
)
def test_a_key_belongs_to_the_next_two_distinct_peers(nodes, key, expected) -> None:
    assert Ring(SPOTS, 2, nodes, BY_HAND).replicas(key) == expected


@pytest.mark.parametrize("nodes", [1, 2])
def test_a_ring_with_too_few_members_lists_each_of_them_once(nodes) -> None:
    ring = Ring([2, 3], 3, nodes, BY_HAND)
    assert ring.replicas("0") == ring.members == (3, 2)
    assert ring.replica_sets(2) == ((3, 2), (2, 3))
    assert (ring.first, ring.listed) == (2, {2, 3})


def test_neighbours_share_the_ranges_of_their_common_replica_sets() -> None:
    ring = Ring(SPOTS, 2, 1, BY_HAND)
    assert ring.replica_sets(1) == ((1, 3), (4, 1))
    assert ring.shared_ranges(1) == {3: Ranges((0, 11, 41, FULL_CIRCLE)), 4: Ranges((31, 41))}
    assert [*ring.shared_ranges(3)] == [1, 2]


@pytest.mark.parametrize(
    ("peers", "nodes", "peer", "lengths"),
    [
        (SPOTS, 1, 2, (20,)),
        (SPOTS, 1, 1, (FULL_CIRCLE - 20,)),
        (SPOTS, 2, 4, (20, 5)),
        ([1], 1, 1, (FULL_CIRCLE,)),
        ([1], 2, 3, (0, 0)),
    ],
)
def test_owned_ranges_reach_back_over_the_keys_of_a_peer(peers, nodes, peer, lengths) -> None:
    assert owned_ranges(Ring(peers, 2, nodes, BY_HAND), peer) == lengths


@pytest.mark.parametrize("nodes", [1, 2])
def test_ranges_and_differences_agree_with_the_replicas_at_every_position(nodes) -> None:
    rings = [Ring(peers, 2, nodes, BY_HAND) for peers in (SPOTS, [1, 2, 3], [2, 3, 4], [3], [])]
    spots = [*range(63), FULL_CIRCLE - 1]
    for ring, other, peer in product(rings, rings, SPOTS):
        held = [spot for spot in spots if peer in ring.replicas(str(spot))]
        moved = [spot for spot in held if ring.replicas(str(spot)) != other.replicas(str(spot))]
        differences = ring.differences(other, peer)
        assert [spot for spot in spots if spot in ring.ranges(peer)] == held
        assert [spot for spot in spots if spot in differences] == moved
        assert list(differences.bounds) == sorted({*differences.bounds})


def test_a_copied_or_reduced_ring_keeps_its_placement() -> None:
    placement = ForeignPlacement(2, 2, BY_HAND)
    ring = Ring(SPOTS, *placement)
    assert placement.positions == BY_HAND
    assert copy(ring) == ring != Ring(SPOTS, 3, 2, BY_HAND)
    assert ring.without([3]) == Ring([1, 2, 4], *placement) != ring


def test_the_highest_bit_of_a_member_list_is_peer_1() -> None:
    assert listed_peers(bytes([0b0100_0001, 0b1000_0000])) == [2, 8, 9]


def test_positions_fill_both_halves_of_the_circle() -> None:
    for positions in peer_positions(1, 20), map(key_position, KEYS):
        assert {2 * position // FULL_CIRCLE for position in positions} == {0, 1}
