"""Ranges behave like sets of positions, and a ring's ranges are those of its replica sets."""

from itertools import combinations, product
from operator import and_, or_, sub

import pytest
from hypothesis import given
from hypothesis import strategies as st

from ringscope.peers.ranges import FULL_CIRCLE, Ranges
from ringscope.peers.ring import Ring, key_position

POSITIONS = st.sets(st.integers(0, 12))
MEMBERS = st.sets(st.integers(1, 8), min_size=1)


def ranges(positions):
    return Ranges(tuple(at for at in range(14) if (at in positions) != (at - 1 in positions)))


@pytest.mark.slow
@given(POSITIONS, POSITIONS, st.sampled_from([and_, or_, sub]))
def test_ranges_combine_like_sets(left, right, operator):
    combined = operator(ranges(left), ranges(right))
    assert combined == ranges(operator(left, right))
    assert {at for at in range(14) if at in combined} == operator(left, right)


@pytest.mark.slow
@given(MEMBERS, MEMBERS, st.integers(1, 8), st.integers(1, 5), st.integers(1, 4))
def test_ring_differences_are_the_ranges_of_a_peer_with_changed_replicas(
    some, others, peer, replicas, positions
):
    ring, other = Ring(some, replicas, positions), Ring(others, replicas, positions)
    differences = ring.differences(other, peer)
    for key in map(str, range(60)):
        is_replica = peer in ring.replicas(key)
        assert (key_position(key) in ring.ranges(peer)) == is_replica
        differs = ring.replicas(key) != other.replicas(key)
        assert (key_position(key) in differences) == (is_replica and differs)


@pytest.mark.parametrize("operator", [and_, or_, sub])
def test_all_unions_of_four_arcs_combine_like_sets(operator):
    arcs = [(0, 1), (1, 5), (5, 9), (9, FULL_CIRCLE)]
    unions = [set(chosen) for size in range(5) for chosen in combinations(arcs, size)]
    for left, right in product(unions, unions):
        combined, expected = (
            operator(Ranges.of(sorted(left)), Ranges.of(sorted(right))),
            operator(left, right),
        )
        assert {arc for arc in arcs if arc[0] in combined} == expected
        assert (combined, bool(combined)) == (Ranges.of(sorted(expected)), bool(expected))
