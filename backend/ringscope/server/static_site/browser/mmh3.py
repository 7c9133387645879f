"""Unsigned MurmurHash3 in pure Python, because the mmh3 package has no WebAssembly wheel."""

from functools import lru_cache
from struct import iter_unpack
from typing import Literal

_WORD = 2**32 - 1
_LONG = 2**64 - 1
_C1 = 0x87C37B91114253D5
_C2 = 0x4CF5AD432745937F


def hash(key: bytes, seed: int = 0, *, signed: Literal[False]) -> int:
    """Return the unsigned 32-bit MurmurHash3 (x86 variant) of `key`."""
    state = seed
    for number, (word,) in enumerate(iter_unpack("<I", key + bytes(-len(key) % 4))):
        state ^= _rotate(word * 0xCC9E2D51, 15, 32) * 0x1B873593 & _WORD
        if number < len(key) // 4:
            state = (_rotate(state, 13, 32) * 5 + 0xE6546B64) & _WORD
    state ^= len(key)
    state = (state ^ state >> 16) * 0x85EBCA6B & _WORD
    state = (state ^ state >> 13) * 0xC2B2AE35 & _WORD
    return state ^ state >> 16


@lru_cache(maxsize=1 << 14)
def hash64(key: bytes | str, seed: int = 0, *, signed: Literal[False]) -> tuple[int, int]:
    """Return the 128-bit MurmurHash3 (x64 variant) of `key` as two unsigned 64-bit integers."""
    data = key.encode() if isinstance(key, str) else key
    low = high = seed
    for number, (first, second) in enumerate(iter_unpack("<QQ", data + bytes(-len(data) % 16))):
        is_whole = number < len(data) // 16
        low ^= _rotate(first * _C1, 31, 64) * _C2 & _LONG
        if is_whole:
            low = ((_rotate(low, 27, 64) + high) * 5 + 0x52DCE729) & _LONG
        high ^= _rotate(second * _C2, 33, 64) * _C1 & _LONG
        if is_whole:
            high = ((_rotate(high, 31, 64) + low) * 5 + 0x38495AB5) & _LONG
    low, high = _add(low ^ len(data), high ^ len(data))
    return _add(_finish(low), _finish(high))


def _rotate(value: int, by: int, bits: int) -> int:
    mask = (1 << bits) - 1
    return (value << by | (value & mask) >> bits - by) & mask


def _add(low: int, high: int) -> tuple[int, int]:
    return (low + high) & _LONG, (low + 2 * high) & _LONG


def _finish(half: int) -> int:
    half = (half ^ half >> 33) * 0xFF51AFD7ED558CCD & _LONG
    half = (half ^ half >> 33) * 0xC4CEB9FE1A85EC53 & _LONG
    return half ^ half >> 33
