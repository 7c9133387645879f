"""`RingLayout`: where the author of a node puts peers and keys on the ring."""

from collections.abc import Callable
from contextlib import suppress
from dataclasses import dataclass
from functools import lru_cache
from inspect import signature
from numbers import Integral
from typing import Protocol

from ringscope.actions.line_parser import ScenarioError
from ringscope.nodes.values import describe_error, short_text
from ringscope.protocol.ring import CACHED_KEYS, FULL_CIRCLE


@dataclass(frozen=True, kw_only=True)
class RingLayout:
    """Where peers and keys sit on the ring; write `ring = rs.RingLayout(...)` in a node's class.

    The page draws them there, with the path of a request, and `replicas` and
    `FAIL REPLICAS` follow it.  Peers at one position follow each other by their numbers.  If the
    node never calls `replicas`, `REPLICAS` is 1.

    Attributes:
        size: The number of positions.  They count from 0, clockwise.
        peer: Returns the position of a peer from its number.  For `VIRTUAL_NODES` it takes a second
            argument, which counts the positions of that peer from 0.
        key: Returns the position of a key, which is a text.
    """

    size: int
    peer: Callable[..., int]
    key: Callable[[str], int]

    def __post_init__(self) -> None:
        if type(self.size) is not int or self.size < 1:
            raise ValueError(f"the size of a ring is a whole number such as 64, not {self.size!r}")
        for name in "peer", "key":
            if not callable(given := getattr(self, name)):
                raise TypeError(
                    f"{name} takes a function that returns a position, not {short_text(given)[:40]}"
                )


class _Code(Protocol):
    """A `NodeCode`, which has its `CheckedLayout` as `layout`."""

    def locate(self, error: BaseException, handler: object) -> tuple[str, int]: ...


class CheckedLayout:
    """The layout of `code` on Ringscope's circle.  A mistake in it raises `ScenarioError`."""

    def __init__(self, layout: RingLayout, code: _Code) -> None:
        self._layout, self._code, self.size = layout, code, layout.size
        self.has_virtual_nodes = False
        with suppress(TypeError, ValueError):
            signature(layout.peer).bind(1, 0)
            self.has_virtual_nodes = True
        self._position = lru_cache(maxsize=4 * CACHED_KEYS)(self._ask)

    def __reduce__(self) -> tuple[object, ...]:
        return getattr, (self._code, "layout")

    def of_peer(self, peer: int, count: int = 1) -> tuple[int, ...]:
        """Return the positions of a peer."""
        if self.has_virtual_nodes:
            return tuple(self._position("peer", int(peer), index) for index in range(count))
        return (self._position("peer", int(peer)),)

    def of_key(self, key: str) -> int:
        """Return the position of a key."""
        return self._position("key", key)

    def _ask(self, what: str, *arguments: object) -> int:
        function = getattr(self._layout, what)
        whose = f"the position of {what} {arguments[0]!r:.40}"
        try:
            found = function(*arguments)
        except (Exception, SystemExit) as error:
            where, text = self._code.locate(error, function), describe_error(error)
            raise ScenarioError.in_code(where, f"{whose} is unknown: {text}") from None
        if not isinstance(found, Integral) or not 0 <= int(found) < self.size:
            raise ScenarioError.in_code(
                self._code.locate(Exception(), function),
                f"{whose} must be a whole number from 0 to {self.size - 1}, found "
                + short_text(found)[:60],
            )
        return int(found) * FULL_CIRCLE // self.size
