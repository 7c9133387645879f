"""Sets of positions on the hash ring, stored as sorted ranges."""

from __future__ import annotations

from bisect import bisect_left, bisect_right
from collections.abc import Iterable

import msgspec

#: Number of positions on the ring.
FULL_CIRCLE = 1 << 64


class Ranges(msgspec.Struct, frozen=True, gc=False):
    """An immutable set of ring positions that supports `in`, `|`, `&` and `-`.

    `bounds` has the start and the exclusive end of each range, in ascending order. The bounds
    `(2, 4, 7, 8)` stand for the set {2, 3, 7}.
    """

    bounds: tuple[int, ...] = ()

    @classmethod
    def of(cls, ranges: Iterable[tuple[int, int]]) -> Ranges:
        """Return the union of (start, end) pairs, which must be ascending and must not overlap."""
        bounds: list[int] = []
        for start, end in ranges:
            if bounds and bounds[-1] == start:
                bounds[-1] = end
            else:
                bounds += start, end
        return cls(tuple(bounds))

    def __bool__(self) -> bool:
        return bool(self.bounds)

    def __contains__(self, position: int) -> bool:
        return bisect_right(self.bounds, position) % 2 == 1

    def __or__(self, other: Ranges) -> Ranges:
        if not other.bounds or other.bounds == self.bounds:
            return self
        if not self.bounds:
            return other
        return (self._complement() & other._complement())._complement()

    def __sub__(self, other: Ranges) -> Ranges:
        if not (self.bounds and other.bounds):
            return self
        return NOWHERE if self.bounds == other.bounds else self & other._complement()

    def __and__(self, other: Ranges) -> Ranges:
        few = self.bounds
        many = other.bounds
        if not (few and many):
            return NOWHERE
        if few == many:
            return self
        if len(few) > len(many):
            few, many = many, few
        bounds: list[int] = []
        rest = iter(few)
        for start in rest:
            end = next(rest)
            first = bisect_right(many, start)
            last = bisect_left(many, end)
            if first % 2:
                bounds.append(start)
            bounds += many[first:last]
            if last % 2:
                bounds.append(end)
        return Ranges(tuple(bounds))

    def _complement(self) -> Ranges:
        bounds = self.bounds
        bounds = bounds[1:] if bounds[:1] == (0,) else (0, *bounds)
        return Ranges(bounds[:-1] if bounds[-1:] == (FULL_CIRCLE,) else (*bounds, FULL_CIRCLE))


#: The empty set.
NOWHERE = Ranges()
