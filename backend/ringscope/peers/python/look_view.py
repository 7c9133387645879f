"""The structs in which a snapshot tells the dashboard how to draw a user's node."""

from collections.abc import Mapping, Sequence

import msgspec

from ringscope.peers.python.look import Color

#: The largest group that gets looks at all, and the largest that also gets timers, arrows and
#: cells.
MAX_PEERS = 200
MAX_DETAILED = 16
#: The maximum number of cells in a row. A list shows its last entries, and a dict its first.
MAX_CELLS = 24


class CellView(msgspec.Struct, frozen=True, gc=False, omit_defaults=True):
    """One cell of a dashboard table, which shows a list or dict of each peer as a row.

    `column` is the entry's key in the dict, or its number in the list.
    """

    column: str | int
    text: str
    color: Color | None = None
    hollow: bool = False
    hint: str = ""


class RowView(msgspec.Struct, frozen=True, gc=False):
    """One peer's row in a dashboard table, such as its log. `title` names the table."""

    title: str
    cells: Sequence[CellView]


class TimerView(msgspec.Struct, frozen=True, gc=False):
    """A pending timer: the method `call`, its total duration in `ticks`, and the ticks `left`."""

    call: str
    ticks: int
    left: int


class LookView(msgspec.Struct, frozen=True, gc=False, omit_defaults=True):
    """How the dashboard draws one peer of a user's node. The node's `_look_` method can set this.

    Attributes:
        label: The lines of text beside the peer, or null if the node has no `_look_` method.
        arc: The timer to draw as an arc around the peer.
        timers: The timers that are due first.
        row: The peer's row in the table beside the ring, if the node defines one.
        lists: The contents of the node's first few list attributes, each as a table row.
        error: The location and message of an exception, if drawing has failed.
        pointers: The peers that this one refers to, such as its successor, each with a label.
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
