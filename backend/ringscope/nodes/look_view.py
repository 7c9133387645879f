"""The structs in which a snapshot tells the dashboard how to draw a user's node."""

from collections.abc import Mapping, Sequence

import msgspec

from ringscope.nodes.look import Color

#: The largest group that gets looks at all, and the largest that also gets timers, arrows and
#: cells.
MAX_PEERS, MAX_DETAILED = 200, 16
#: The maximum number of cells in a row. A list shows its last entries, and a dict its first.
MAX_CELLS = 24


class CellView(msgspec.Struct, frozen=True, gc=False, omit_defaults=True):
    """One cell of a peer's row. `column` is its key in a dict, or its number in a list."""

    column: str | int
    text: str
    color: Color | None = None
    hollow: bool = False
    hint: str = ""


class RowView(msgspec.Struct, frozen=True, gc=False):
    """The visible cells of one peer. `title` is the title of its `Look`, or the name of a list."""

    title: str
    cells: Sequence[CellView]


class TimerView(msgspec.Struct, frozen=True, gc=False):
    """A pending timer: the method `call`, its total duration in `ticks`, and the ticks `left`."""

    call: str
    ticks: int
    left: int


class LookView(msgspec.Struct, frozen=True, gc=False, omit_defaults=True):
    """How to draw one peer that runs a user's node. See `Look`.

    Attributes:
        label: The lines of text beside the peer, or null if the node has no `_look_` method.
        arc: The timer to draw as an arc around the peer.
        timers: The timers that are due first.
        row: The cells that `_look_` returned.
        lists: One row for each of the node's first few list attributes.
        error: The location and message of an exception, if drawing has failed.
        pointers: Maps each peer that this peer points to, to the name of the pointer.
    """

    label: Sequence[str] | None = None
    color: Color | None = None
    arrows: Sequence[int] = ()
    arc: TimerView | None = None
    timers: Sequence[TimerView] = ()
    row: RowView | None = None
    lists: Sequence[RowView] = ()
    error: str = ""
    pointers: Mapping[int, str] = {}
