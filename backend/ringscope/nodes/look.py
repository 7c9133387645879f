"""`Look` and `Cell`: how a node wants its peer to be drawn."""

from collections.abc import Callable, Iterable, Mapping
from dataclasses import KW_ONLY, dataclass
from typing import Any, Literal, get_args

Color = Literal["teal", "blue", "pink", "orange", "green", "purple", "brown", "gray", "red"]
COLORS: tuple[Color, ...] = get_args(Color)


@dataclass(slots=True)
class Cell:
    """One box in a peer's row of cells.

    Attributes:
        text: What it shows; any value.
        color: As in `Look`.
        hollow: Only its outline has the colour, as for what is not settled yet.
        hint: What it shows under the pointer; any value.
    """

    text: Any
    color: Color | int | None = None
    _: KW_ONLY
    hollow: bool = False
    hint: Any = None


@dataclass(slots=True)
class Look:
    """What the method `_look_` of a node returns.  It is called only to draw, and changes nothing.

    That method gets a copy of the node's lists, dicts and sets, and cannot send or set timers.  If
    it raises an exception, the page names the line and the peer runs on.

    Attributes:
        label: Up to three lines beside the peer.  Each keeps 24 characters; 11 fit on a phone.
        color: Of the peer: teal, blue, pink, orange, green, purple, brown, gray or red.  A number,
            such as a term, picks one.
        timer: A method whose timer is drawn as an arc around the peer, which runs out with it.
        arrow: A peer, or several, to draw an arrow to.
        pointers: The peers that it points to, such as its fingers: a list, or a dict by name.  They
            are drawn only while the peer is selected or under the mouse.
        cells: The peer's row in a table beside the ring: a list, or a dict by column.  Each entry
            is a `Cell` or any value.  The last 24 of a list are shown, or the first 24 of a dict.
        title: Of that table.
    """

    label: Any = ""
    color: Color | int | None = None
    _: KW_ONLY
    timer: Callable[..., object] | None = None
    arrow: int | Iterable[int] | None = None
    pointers: Iterable[int | None] | Mapping[Any, int | None] = ()
    cells: Iterable[Any] | Mapping[Any, Any] = ()
    title: str = ""
