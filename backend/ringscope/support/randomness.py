"""A stateless random number generator that gives the same results in compiled code and Python.

`draw(key, a, b, c)` is the 32-bit MurmurHash3 (x86) of three integers, with `key` as the seed. The
key identifies a *stream* of random numbers. The integers identify one draw, for example by tick,
peer and attempt. So adding a draw in one place changes no other draw, and the results are the same
on every machine and with every library version.
"""

from struct import Struct

import mmh3
import numpy as np
from numpy.typing import NDArray

from ringscope.support.kernel import kernel

WORD = 0xFFFFFFFF
#: How many numbers a `RandomStream` computes at once.
BLOCK = 64
_pack_words = Struct("<3I").pack


def stream_key(seed: int, name: str) -> int:
    """Return the 32-bit key of the random number stream called `name`, in a run with `seed`.

    Pass the key to `draw` to get numbers from that stream.
    """
    return mmh3.hash(f"{seed}/{name}".encode(), signed=False)


@kernel
def _absorb(state: int, word: int) -> int:
    word = (word * 0xCC9E2D51) & WORD
    word = ((word << 15) | (word >> 17)) & WORD
    state ^= (word * 0x1B873593) & WORD
    state = ((state << 13) | (state >> 19)) & WORD
    return (state * 5 + 0xE6546B64) & WORD


@kernel
def draw(key: int, a: int, b: int, c: int) -> int:
    """Return 32 random bits that depend only on the arguments.

    `key` selects a stream of random numbers. The 32-bit integers `a`, `b` and `c` select one number
    in that stream, for example by tick, peer and attempt.
    """
    state = _absorb(_absorb(_absorb(key, a), b), c) ^ 12
    state = ((state ^ (state >> 16)) * 0x85EBCA6B) & WORD
    state = ((state ^ (state >> 13)) * 0xC2B2AE35) & WORD
    return state ^ (state >> 16)


def draw_in_python(key: int, a: int, b: int, c: int) -> int:
    """Return the same 32 random bits as the compiled `draw`, but faster for Python callers."""
    return mmh3.hash(_pack_words(a, b, c), key, signed=False)


@kernel
def draw_below(bound: int, key: int, a: int, b: int, c: int) -> int:
    """Return a random integer in `range(bound)` that depends only on the arguments.

    `bound` must be at most 2**31. `key` selects a stream of random numbers, and the 32-bit integers
    `a`, `b` and `c` select one number in that stream.
    """
    return (draw(key, a, b, c) * bound) >> 32


@kernel
def _fill(block: NDArray[np.int64], key: int, first: int) -> None:
    for i in range(block.shape[0]):
        block[i] = draw(key, (first + i) & WORD, (first + i) >> 32, 0)


def draw_many(key: int, first: int, count: int) -> NDArray[np.int64]:
    """Return `count` random 32-bit numbers of the stream `key`, starting at index `first`."""
    block = np.empty(count, np.int64)
    _fill(block, key, first)
    return block


class RandomStream:
    """A reproducible sequence of random numbers, determined by a run's `seed` and a `name`."""

    def __init__(self, seed: int, name: str) -> None:
        self._key = stream_key(seed, name)
        self._count = 0
        self._drawn: list[int] = []  # Numbers computed in advance, in reverse order.

    def state_for_hash(self) -> object:
        """Return the number of draws so far, which stands for this stream in a state hash."""
        return self._count - len(self._drawn)

    def randbelow(self, bound: int) -> int:
        """Return the next random integer from 0 to `bound` - 1."""
        if not self._drawn:
            self._drawn = draw_many(self._key, self._count + 1, BLOCK)[::-1].tolist()
            self._count += BLOCK
        return (self._drawn.pop() * bound) >> 32
