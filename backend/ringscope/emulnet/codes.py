"""Membership messages and changes of member lists, each packed into one integer.

A run may have millions of them, so they travel in arrays: a message is (kind, source, target), a
change is (kind, observer, member).  Peers are numbered from 0 here.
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
    """Return kinds, first peers and second peers."""
    return codes >> KIND_SHIFT, (codes >> PEER_BITS) & PEER_MASK, codes & PEER_MASK


@kernel
def copy_into(target: NDArray[np.integer], source: NDArray[np.integer]) -> None:
    """Copy `source` to the start of `target`.

    Kernels assign no array or tuple to a slice or row: numba takes seconds to compile the error
    message for that.
    """
    for place in range(len(source)):
        target[place] = source[place]
