"""The generator is MurmurHash3, whatever computes it."""

import struct

import mmh3
import pytest
from hypothesis import given
from hypothesis import strategies as st

from ringscope.support.randomness import (
    BLOCK,
    RandomStream,
    draw,
    draw_below,
    draw_many,
    stream_key,
)

word = st.integers(0, 2**32 - 1)


@pytest.mark.slow
@given(key=word, a=word, b=word, c=word)
def test_draw_equals_the_murmur_hash_of_its_arguments(key: int, a: int, b: int, c: int) -> None:
    assert draw(key, a, b, c) == mmh3.hash(struct.pack("<3I", a, b, c), key, signed=False)


@pytest.mark.slow
@given(bound=st.integers(1, 2**31), key=word, a=word)
def test_bounded_draws_stay_in_bounds(bound: int, key: int, a: int) -> None:
    assert 0 <= draw_below(bound, key, a, 1, 2) < bound


def test_bounded_draws_are_uniform() -> None:
    counts = [0] * 10
    for number in range(10_000):
        counts[draw_below(10, 425, number, 0, 0)] += 1
    assert min(counts) > 900  # a fair share is 1,000 with a standard deviation of 30
    assert max(counts) < 1100


def test_streams_of_one_seed_are_independent_and_seeds_differ() -> None:
    names = ["emulnet", "gossip", "workload", "faults", "keys"]
    keys = {stream_key(seed, name) for seed in range(100) for name in names}
    assert len(keys) == 500


def test_a_stream_repeats_itself_for_the_same_seed_only() -> None:
    first, again, other = (
        RandomStream(1, "faults"),
        RandomStream(1, "faults"),
        RandomStream(2, "faults"),
    )
    draws = [first.randbelow(1000) for _ in range(20)]
    assert draws == [again.randbelow(1000) for _ in range(20)]
    assert draws != [other.randbelow(1000) for _ in range(20)]


def test_batched_draws_equal_single_draws() -> None:
    key, few = stream_key(1, "keys"), RandomStream(1, "keys")
    one_by_one = [draw(key, count, 0, 0) for count in range(1, 2 * BLOCK + 3)]
    assert draw_many(key, 1, 2 * BLOCK + 2).tolist() == one_by_one
    assert [few.randbelow(1000) for _ in one_by_one] == [d * 1000 >> 32 for d in one_by_one]
