"""`RingLayout` lets a node class choose the positions of peers and keys on the ring."""

from collections.abc import Callable
from contextlib import suppress
from dataclasses import dataclass
from functools import lru_cache
from inspect import signature
from numbers import Integral
from typing import Protocol

from ringscope.actions.line_parser import ScenarioError
from ringscope.peers.python.values import describe_error, short_text
from ringscope.peers.ranges import FULL_CIRCLE
from ringscope.peers.ring import CACHED_KEYS


@dataclass(frozen=True, kw_only=True)
class RingLayout:
    """The positions of peers and keys on the ring. Set `ring = rs.RingLayout(...)` in a node class.

    The dashboard draws peers, keys and the path of a request at these positions. `Node.replicas`
    and `FAIL REPLICAS` also use them. Peers at the same position are ordered by their numbers. If
    the node never calls `replicas`, `REPLICAS` is 1.

    Attributes:
        size: The number of positions. They are numbered clockwise from 0.
        peer: A function that takes a peer's number and returns its position. To support
            `VIRTUAL_NODES`, it takes the index of the peer's virtual node, from 0, as a second
            argument.
        key: A function that takes a key, which is a string, and returns its position.
    """

    size: int
    peer: Callable[..., int]
    key: Callable[[str], int]

    def __post_init__(self) -> None:
        if type(self.size) is not int or self.size < 1:
            from ringscope.support.tracebacks import brief

            raise brief(
                ValueError(
                    "the size of a ring must be a positive whole number such as 64, not "
                    f"{self.size!r}"
                )
            )
        for name in "peer", "key":
            if not callable(given := getattr(self, name)):
                from ringscope.support.tracebacks import brief

                raise brief(
                    TypeError(
                        f"the argument {name}= must be a function that returns a position, not "
                        f"{short_text(given)[:40]}"
                    )
                )


class _Code(Protocol):
    """The user's loaded code, as far as this module needs it: to find the line of an error.

    For unpickling, the object must also hold the `CheckedLayout` in its attribute `layout`.
    """

    def locate(self, error: BaseException, handler: object) -> tuple[str, int]: ...


class CheckedLayout:
    """Calls a user's `RingLayout`, and scales its positions to the range 0 to `FULL_CIRCLE`.

    The methods raise `ScenarioError` if the user's function fails or returns an invalid position.
    """

    def __init__(self, layout: RingLayout, code: _Code) -> None:
        self._layout = layout
        self._code = code
        self.size = layout.size
        self.has_virtual_nodes = False
        with suppress(TypeError, ValueError):
            signature(layout.peer).bind(1, 0)
            self.has_virtual_nodes = True
        self._position = lru_cache(maxsize=4 * CACHED_KEYS)(self._compute_position)

    def __reduce__(self) -> tuple[object, ...]:
        return getattr, (self._code, "layout")

    def of_peer(self, peer: int, count: int = 1) -> tuple[int, ...]:
        """Return `count` positions of a peer, or one if the layout has no virtual nodes."""
        if self.has_virtual_nodes:
            return tuple(self._position("peer", int(peer), index) for index in range(count))
        return (self._position("peer", int(peer)),)

    def of_key(self, key: str) -> int:
        """Return the position of `key` on the ring, scaled to the range 0 to `FULL_CIRCLE`."""
        return self._position("key", key)

    def _compute_position(self, kind: str, *arguments: object) -> int:
        function = getattr(self._layout, kind)
        subject = f"the position of {kind} {arguments[0]!r:.40}"
        try:
            found = function(*arguments)
        except (Exception, SystemExit) as error:
            where, text = self._code.locate(error, function), describe_error(error)
            raise ScenarioError.in_code(where, f"{subject} cannot be computed: {text}") from None
        if not isinstance(found, Integral) or not 0 <= int(found) < self.size:
            raise ScenarioError.in_code(
                self._code.locate(Exception(), function),
                f"{subject} must be a whole number from 0 to {self.size - 1}, found "
                + short_text(found)[:60],
            )
        return int(found) * FULL_CIRCLE // self.size
