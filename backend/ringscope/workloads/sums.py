"""Solve the subset sum problem, to check whether a counter's value is possible."""

from collections.abc import Mapping

#: For targets up to `_LARGEST_IN_BITS`, the reachable sums are stored as the bits of an integer.
#: For larger targets, they are stored in a set of at most `_MOST_SUMS` elements.
_LARGEST_IN_BITS = 1 << 22
_MOST_SUMS = 1 << 16


def is_sum_of_some(wanted: int, amounts: Mapping[int, int]) -> bool:
    """Return whether some of the amounts add up to `wanted`, or True if that is too hard to decide.

    `amounts` maps each amount, which must not be negative, to how often it may be used.
    """
    total = sum(amount * times for amount, times in amounts.items())
    wanted = min(wanted, total - wanted)  # The unused amounts add up to the remainder.
    if wanted <= 0:
        return wanted == 0
    # Equal amounts are bundled. For example, 5 become bundles of 1, 2 and 2, which give any count
    # to 5.
    parts = []
    for amount, times in amounts.items():
        size = 1
        while times > 0 and amount <= wanted:
            parts.append(amount * min(size, times))
            times = times - size
            size = 2 * size
    if wanted <= _LARGEST_IN_BITS:
        bits = 1
        mask = (2 << wanted) - 1
        for part in parts:
            bits = (bits | bits << min(part, wanted + 1)) & mask
        return bool(bits >> wanted)
    sums = {0}
    for part in parts:
        sums |= {subtotal + part for subtotal in sums if subtotal + part <= wanted}
        if len(sums) > _MOST_SUMS:
            return True
    return wanted in sums
