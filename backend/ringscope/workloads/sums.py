"""Whether a number is the sum of some of the additions to a counter (subset sum)."""

from collections.abc import Mapping

#: Up to here the sums are the bits of one number; above, they are a set of at most so many.
_LARGEST_IN_BITS, _MOST_SUMS = 1 << 22, 1 << 16


def is_sum_of_some(wanted: int, amounts: Mapping[int, int]) -> bool:
    """Return whether some additions come to `wanted`; also True if that is too hard to tell.

    amounts: how often each amount, none of them negative, was added.
    """
    total = sum(amount * times for amount, times in amounts.items())
    wanted = min(wanted, total - wanted)  # those that are left out come to the rest
    if wanted <= 0:
        return wanted == 0
    parts = []  # 5 equal additions are parts of 1, 2 and 2 of them, which give any number up to 5
    for amount, times in amounts.items():
        size = 1
        while times > 0 and amount <= wanted:
            parts.append(amount * min(size, times))
            times, size = times - size, 2 * size
    if wanted <= _LARGEST_IN_BITS:
        bits, mask = 1, (2 << wanted) - 1
        for part in parts:
            bits = (bits | bits << min(part, wanted + 1)) & mask
        return bool(bits >> wanted)
    sums = {0}
    for part in parts:
        sums |= {one + part for one in sums if one + part <= wanted}
        if len(sums) > _MOST_SUMS:
            return True
    return wanted in sums
