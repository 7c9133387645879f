"""How a peer looks in a snapshot: its node's `_look_`, its timers, and its lists as cells."""

from collections.abc import Mapping, Sequence

import msgspec

from ringscope.nodes.look import Color

#: Up to this many peers have looks, and up to this many also timers, arrows and cells.
MAX_PEERS, MAX_DETAILED = 200, 16
#: The last cells of a list, or the first of a dict, that are shown.
MAX_CELLS = 24


class CellView(msgspec.Struct, frozen=True, gc=False, omit_defaults=True):
    """A `Cell`, in the column called `column`: its key, or its number in a list."""

    column: str | int
    text: str
    color: Color | None = None
    hollow: bool = False
    hint: str = ""


class RowView(msgspec.Struct, frozen=True, gc=False):
    """Some of the `cells` of one peer; `title` is that of its look, or the name of a list."""

    title: str
    cells: Sequence[CellView]


class TimerView(msgspec.Struct, frozen=True, gc=False):
    """A timer for `call` that was set to `ticks`, of which `left` remain."""

    call: str
    ticks: int
    left: int


class LookView(msgspec.Struct, frozen=True, gc=False, omit_defaults=True):
    """One peer; see `Look`.

    pointers: by peer that it points to, the name of the pointer.
    label: its lines; null: the node has no look.  error: why its look has failed.
    arc: the timer around the peer.  timers: those that are due first.
    row: the cells of its look.  lists: its attributes that are lists.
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
