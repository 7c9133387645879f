"""Pack a membership message, or a change of a member list, into a single integer: its *code*.

A run can have millions of them, so they are kept in arrays. A message is (kind, source, target),
and a change is (kind, observer, member). Peers are numbered from 0 here.
"""

import numpy as np
from numpy.typing import NDArray

from ringscope.support.kernel import kernel

type Codes = NDArray[np.int64]

PEER_BITS = 24
PEER_MASK = (1 << PEER_BITS) - 1
KIND_SHIFT = 2 * PEER_BITS


@kernel
def encode(kind: int, first: int, second: int) -> int:
    """Pack a membership message or member-list change into one integer.

    The peers `first` and `second`, numbered from 0, are the source and the target of a message, or
    the observer and the member of a change.
    """
    return (kind << KIND_SHIFT) | (first << PEER_BITS) | second


def decode(codes: Codes) -> tuple[Codes, Codes, Codes]:
    """Unpack messages that are packed as integers into three arrays: kinds, sources and targets.

    For member-list changes, the arrays are the kinds, the observers and the members.
    """
    return codes >> KIND_SHIFT, (codes >> PEER_BITS) & PEER_MASK, codes & PEER_MASK


@kernel
def copy_into(target: NDArray[np.integer], source: NDArray[np.integer]) -> None:
    """Copy `source` to the start of `target`.

    Compiled code uses this instead of a slice assignment, which takes numba seconds to compile.
    """
    for index in range(len(source)):
        target[index] = source[index]
