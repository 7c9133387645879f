"""Sets of positions on the ring, as ranges."""

from __future__ import annotations

from bisect import bisect_right
from collections.abc import Callable
from operator import and_, gt, or_

import msgspec


class Ranges(msgspec.Struct, frozen=True, gc=False):
    """An immutable set of positions, with `in`, `|`, `&` and `-`.

    bounds: ascending; a range begins at each even index and ends before the next bound.
    """

    bounds: tuple[int, ...] = ()

    def __bool__(self) -> bool:
        return bool(self.bounds)

    def __contains__(self, position: int) -> bool:
        return bisect_right(self.bounds, position) % 2 == 1

    def __or__(self, other: Ranges) -> Ranges:
        return self._combine(other, or_) if self.bounds and other.bounds else self or other

    def __and__(self, other: Ranges) -> Ranges:
        return self._combine(other, and_) if self.bounds and other.bounds else NOWHERE

    def __sub__(self, other: Ranges) -> Ranges:
        return self._combine(other, gt) if self.bounds and other.bounds else self

    def _combine(self, other: Ranges, keep: Callable[[int, int], int]) -> Ranges:
        mine, theirs = self.bounds, other.bounds
        bounds: list[int] = []
        for bound in sorted(mine + theirs):
            is_inside = keep(bisect_right(mine, bound) % 2, bisect_right(theirs, bound) % 2)
            if is_inside != len(bounds) % 2:
                bounds.append(bound)
        return Ranges(tuple(bounds))


NOWHERE = Ranges()
