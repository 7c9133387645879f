"""List the simulation's inner loops (kernels) that are compiled to machine code ahead of time.

Ordinary runs then need not wait for the compiler. `python -m ringscope.precompile FOLDER` builds
the extension module for a wheel.
"""

import sys
from collections.abc import Iterator
from pathlib import Path
from typing import Any

from ringscope.checking.history.membership_matrix import list_members
from ringscope.emulnet import delivery as rules
from ringscope.emulnet import layer_queue
from ringscope.peers.membership.registry import PROTOCOLS
from ringscope.simulation import member_lists
from ringscope.simulation.old_rules.member_lists import get_old_loop
from ringscope.support.kernel import Kernel
from ringscope.support.kernel.ahead import CannotBuildError, KernelCall, build_extension
from ringscope.support.randomness import _fill, draw_below

_CODES = "i8[::1]"
_TABLE = "i8[:, ::1]"
_ROWS = "i2[:, ::1]"
_EFFECTS = f"{_TABLE}, i4[:, :, ::1]"


def usual_calls() -> list[KernelCall]:
    """Return the inner loops (kernels) to compile ahead of time, each with its argument types.

    The list covers runs of fewer than 32,000 ticks.
    """
    return [
        KernelCall(function, signature)
        for function, signature in _signatures()
        if isinstance(function, Kernel)
    ]


def _signatures() -> Iterator[tuple[Any, str]]:
    for name in {protocol.turn: name for name, protocol in PROTOCOLS.items()}.values():
        for loop in (member_lists._ticks(name), get_old_loop(name)):
            yield (
                loop,
                f"i8, i8, b1, i2[:, :, ::1], {_TABLE}, UniTuple(i8, 5), {_CODES}, {_ROWS}, "
                f"{_CODES}, {_EFFECTS}, {_CODES}, {_CODES}, {_TABLE}",
            )
    # The argument is a column of a table, which is contiguous only if the table has one row.
    for ends in ("i8[:]", _CODES):
        yield member_lists.by_kind, f"{_CODES}, {ends}, {_CODES}, {_CODES}, {_CODES}"
    yield member_lists.with_delayed, f"i8, {_TABLE}, {_TABLE}, {_ROWS}, {_CODES}, {_ROWS}"
    yield layer_queue.split_arrivals, f"{_TABLE}, {_CODES}, i1[::1], i8, b1[::1]"
    yield rules.drop_messages, f"{_CODES}, i8, i8, {_EFFECTS}, i1[::1]"
    yield rules.delay_messages, f"{_CODES}, i8, i8, {_EFFECTS}, {_TABLE}"
    yield rules.clogged_mask, f"{_CODES}, i8, {_EFFECTS}"
    yield rules.applies_to_link, f"{_EFFECTS}, i8, i8, i8, i8"
    yield rules.applies_to_message, f"{_EFFECTS}, i8, i8, i8, i8, i8, i8"
    yield list_members, f"{_CODES}, {_CODES}, b1, b1[:, ::1], u8[::1], u8[::1]"
    yield _fill, f"{_CODES}, i8, i8"
    yield draw_below, "i8, i8, i8, i8, i8"


if __name__ == "__main__":
    try:
        build_extension(usual_calls(), Path(sys.argv[1]))
    except CannotBuildError as reason:
        sys.exit(str(reason))
