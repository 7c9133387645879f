"""Pack a membership message, or a change of a member list, into a single integer: its *code*.

A run can have millions of them, so they are kept in arrays. A message is (kind, source, target),
and a change is (kind, observer, member). Peers are numbered from 0 here.
"""

from typing import TypeAlias

import numpy as np
from numpy.typing import NDArray

from ringscope.kernel import kernel

Codes: TypeAlias = NDArray[np.int64]

PEER_BITS = 24
PEER_MASK = (1 << PEER_BITS) - 1
KIND_SHIFT = 2 * PEER_BITS


@kernel
def encode(kind: int, first: int, second: int) -> int:
    """Pack a kind and two peers into one integer."""
    return (kind << KIND_SHIFT) | (first << PEER_BITS) | second


def decode(codes: Codes) -> tuple[Codes, Codes, Codes]:
    """Unpack `codes` into three arrays: the kinds, the first peers and the second peers."""
    return codes >> KIND_SHIFT, (codes >> PEER_BITS) & PEER_MASK, codes & PEER_MASK


@kernel
def copy_into(target: NDArray[np.integer], source: NDArray[np.integer]) -> None:
    """Copy `source` to the start of `target`.

    Kernels use this instead of assigning an array to a slice or row, because numba takes seconds to
    compile the error message for such an assignment.
    """
    for index in range(len(source)):
        target[index] = source[index]
