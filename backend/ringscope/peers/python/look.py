"""`Look` and `Cell`, with which a node chooses how the dashboard draws its peer."""

from collections.abc import Callable, Iterable, Mapping
from dataclasses import KW_ONLY, dataclass
from typing import Any, Literal, get_args

Color = Literal["teal", "blue", "pink", "orange", "green", "purple", "brown", "gray", "red"]
COLORS: tuple[Color, ...] = get_args(Color)


@dataclass(slots=True)
class Cell:
    """One cell in a peer's row of the table beside the ring. See `Look.cells`.

    Attributes:
        text: The value to show. It may have any type.
        color: A colour name or a number, as in `Look`.
        hollow: If True, only the outline is coloured, for example for an uncommitted entry.
        hint: The value to show as a tooltip. It may have any type.
    """

    text: Any
    color: Color | int | None = None
    _: KW_ONLY
    hollow: bool = False
    hint: Any = None


@dataclass(slots=True)
class Look:
    """How the dashboard draws a peer. A node returns this from its `_look_` method.

    `_look_` is called only for drawing. It sees copies of the node's lists, dicts and sets, and
    cannot send messages or set timers. If it raises an exception, the dashboard shows the line that
    failed, and the peer keeps running.

    Attributes:
        label: Up to three lines of text beside the peer. Each is cut to 24 characters, of which 11
            fit on a phone.
        color: The colour of the peer: teal, blue, pink, orange, green, purple, brown, gray or red.
            A number, such as a term, is mapped to a colour.
        timer: A method that was passed to `after`. Its remaining time is drawn as an arc around the
            peer.
        arrow: One or more peers to draw an arrow to.
        pointers: The peers that this peer points to, such as its fingers in Chord, as a list or as
            a dict by name. They are drawn only while the peer is selected or under the mouse.
        cells: The peer's row in a table beside the ring, as a list or as a dict by column. Each
            entry is a `Cell` or any other value. The last 24 entries of a list are shown, or the
            first 24 of a dict.
        title: The title of that table.
    """

    label: Any = ""
    color: Color | int | None = None
    _: KW_ONLY
    timer: Callable[..., object] | None = None
    arrow: int | Iterable[int] | None = None
    pointers: Iterable[int | None] | Mapping[Any, int | None] = ()
    cells: Iterable[Any] | Mapping[Any, Any] = ()
    title: str = ""
