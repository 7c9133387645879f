"""Work out how the dashboard draws a user's node: its label, colour, timers and table rows.

The node's optional `_look_` method can choose these. It is not called unless someone watches.
"""

from collections import deque
from collections.abc import Iterable, Mapping, Sequence
from copy import copy
from itertools import islice
from typing import Any, NoReturn

from ringscope.peers.python.attributes import attributes_of
from ringscope.peers.python.look import COLORS, Cell, Color, Look
from ringscope.peers.python.look_view import (
    MAX_CELLS,
    MAX_DETAILED,
    MAX_PEERS,
    CellView,
    LookView,
    RowView,
    TimerView,
)
from ringscope.peers.python.node import Node
from ringscope.peers.python.runner import NodeRunner
from ringscope.peers.python.timers import Timer
from ringscope.peers.python.values import as_text, describe_error, short_text
from ringscope.support.phrasing import blank_unprintable, clip, join_words

_MAX_LINES = 3
_LINE_WIDTH = 24
_CELL_WIDTH = 12
_MAX_TIMERS = 8
_MAX_LISTS = 4
#: The shortest timer, in ticks, that gets an arc by default. A shorter one would only flicker.
_SHORTEST_ARC = 5
#: The colours that numbers map to. The others have a meaning, or look too much like one that has.
_NUMBERED: tuple[Color, ...] = ("brown", "teal", "pink", "blue", "orange", "green", "purple")
_CONTAINERS = (list, dict, set, deque)


def look_views(
    runners: Sequence[NodeRunner], now: int, crashed: Mapping[int, NodeRunner] | None = None
) -> list[LookView]:
    """Return how the dashboard should draw each peer at the end of tick `now`.

    The list is empty if there is nothing to draw, or if there are more than `MAX_PEERS` peers.
    `crashed` has the last runner of each peer that is down, so that its table row is still shown.
    """
    if len(runners) > MAX_PEERS:
        return []
    peers = len(runners)
    views = [_view(runner, now, peers) if runner.is_running else LookView() for runner in runners]
    for peer, runner in (crashed or {}).items():
        views[peer - 1] = LookView(row=_view(runner, now, peers).row)
    return views if any(view != LookView() for view in views) else []


def _view(runner: NodeRunner, now: int, peers: int) -> LookView:
    is_detailed = peers <= MAX_DETAILED
    method = runner.code.members.get("_look_")
    calls = sorted(runner.timers, key=lambda call: call.due) if is_detailed else []
    try:
        timers = [_timer_view(call, call.arguments, now) for call in calls[:_MAX_TIMERS]]
        lists = _lists(runner.node) if is_detailed else ()
        if method is None:
            long = (timer for timer in timers if timer.ticks >= _SHORTEST_ARC)
            arc = max(long, key=lambda timer: timer.ticks, default=None)
            return LookView(arc=arc, timers=timers or (), lists=lists)
        look = method(_copy_for_drawing(runner.node, now - runner.last_turn))
        if not isinstance(look, Look):
            raise TypeError(f"_look_ must return a Look, found {short_text(look)[:40]}")
        label = _lines(look.label)
        color = _color(look.color)
        pointers = _pointers(look.pointers, peers)
        if not is_detailed:
            return LookView(label, color, pointers=pointers)
        wanted = _function(look.timer)
        row = None
        if look.title or look.cells:
            row = _row(as_text(look.title)[:80], look.cells)
        arrows = _arrows(look.arrow, peers)
        arcs = (_timer_view(call, (), now) for call in calls if _function(call.handler) is wanted)
        return LookView(label, color, arrows, next(arcs, None), timers, row, lists, "", pointers)
    except (Exception, SystemExit) as error:  # Drawing must not crash a peer.
        file, line = runner.code.locate(error, method)
        return LookView(error=blank_unprintable(f"{file}:{line}: {describe_error(error)}"))


# --- a look ---------------------------------------------------------------------------------------


class _OnlyLooking:
    """Stops a node from sending, setting timers or using `random` while the dashboard renders it.

    It supports `replicas`, and raises `RuntimeError` for everything else.
    """

    def __init__(self, runner: NodeRunner) -> None:
        self.replicas = runner.replicas

    def __getattr__(self, name: str) -> NoReturn:
        raise RuntimeError(
            "_look_() may only draw the node; it cannot use self.send(), self.say(), timers or "
            "self.random"
        )


def _copy_for_drawing(node: Node, idle_ticks: int) -> Node:
    """Return a copy of `node`, with copies of its containers, for `_look_` to work on.

    Even reading a `defaultdict` can change it. Without the copy, watching a run could alter the
    run.
    """
    clone = object.__new__(type(node))
    copies = dict[int, Any]()
    for name in ("id", "peers", "members", "store", "disk"):
        if hasattr(node, name):
            object.__setattr__(clone, name, _copied(getattr(node, name), copies))
    vars(clone).update(_copied(vars(node), copies))
    clone._runner = clone.random = _OnlyLooking(node._runner)  # type: ignore[assignment]
    clone.now = node.now + idle_ticks
    return clone


def _copied(value: Any, copies: dict[int, Any]) -> Any:
    """Copy nested containers, but not other objects. `copies` is a memo keyed by original id."""
    if not isinstance(value, _CONTAINERS):
        return value
    if id(value) not in copies:
        new = copies[id(value)] = copy(value)
        entries = new.items() if isinstance(new, dict) else enumerate(new)
        for key, item in [entry for entry in entries if isinstance(entry[1], _CONTAINERS)]:
            new[key] = _copied(item, copies)  # type: ignore[index]
    return copies[id(value)]


def _lines(label: object) -> list[str]:
    lines = [] if label is None else as_text(label).splitlines()
    return [_clip(line, _LINE_WIDTH) for line in lines if line.strip()][:_MAX_LINES]


def _color(color: Any) -> Color | None:
    if isinstance(color, int):
        return _NUMBERED[color % len(_NUMBERED)]
    if color is not None and color not in COLORS:
        raise ValueError(f"color must be a number or one of {join_words(COLORS)}, found {color!r}")
    found: Color | None = color
    return found


def _function(method: object) -> object:
    """Return the function behind a bound method, which is the same for a node and its copy."""
    if method is not None and not callable(method):
        raise TypeError(
            "the argument timer= must be a method without parentheses, as in timer=self.retry"
        )
    return getattr(method, "__func__", method)


def _arrows(to: Any, peers: int) -> list[int]:
    if to is None:
        return []
    targets = list(to) if isinstance(to, Iterable) else [to]
    for peer in targets:
        if peer not in range(1, peers + 1):
            raise ValueError(
                f"an arrow cannot point at {peer!r}; the peers are numbered 1 to {peers}"
            )
    return sorted(set(map(int, targets)))


def _pointers(to: Any, peers: int) -> dict[int, str]:
    """Return {peer: label} for `to`, a list of peers or a dict such as `{"successor": 3}`.

    `peers` is the size of the group. A peer's first label wins, and None is skipped.
    """
    if isinstance(to, str) or not isinstance(to, Iterable):
        raise TypeError(
            f"the argument pointers= must be a list or a dict, found {short_text(to)[:40]}"
        )
    found: dict[int, str] = {}
    labelled = to.items() if isinstance(to, Mapping) else (("", peer) for peer in to)
    for name, target in labelled:
        for peer in _arrows(target, peers):
            found.setdefault(peer, _clip(as_text(name), _CELL_WIDTH))
    return found


# --- timers and cells -----------------------------------------------------------------------------


def _timer_view(call: Timer, shown_arguments: Sequence[object], now: int) -> TimerView:
    text = getattr(call.handler, "__name__", "a timer")
    if shown_arguments:
        text = f"{text}({short_text(list(shown_arguments))[1:-1]})"
    ticks_left = max(0, call.due - now)  # A paused peer's timer may be overdue.
    return TimerView(_clip(text, 60), call.due - call.since, ticks_left)


def _lists(node: Node) -> Sequence[RowView]:
    found = (
        (name, value) for name, value in attributes_of(node).items() if type(value) in (list, deque)
    )
    return [_row(name, value, first=0) for name, value in islice(found, _MAX_LISTS)] or ()


def _row(title: str, cells: Any, first: int = 1) -> RowView:
    """Build a row from a dict or a list. The columns of a list are numbered from `first`."""
    if isinstance(cells, str | set) or not isinstance(cells, Iterable):
        raise TypeError(
            f"the argument cells= must be a list or a dict, found {short_text(cells)[:40]}"
        )
    if isinstance(cells, Mapping):
        named = islice(cells.items(), MAX_CELLS)
        shown = [_cell(_clip(short_text(key), _CELL_WIDTH), item) for key, item in named]
    else:
        shown = [_cell(*numbered) for numbered in deque(enumerate(cells, first), MAX_CELLS)]
    return RowView(blank_unprintable(title), shown)


def _cell(column: str | int, value: Any) -> CellView:
    if isinstance(value, Cell):
        text = short_text(value.text)
        hint = "" if value.hint is None else short_text(value.hint)
        color = _color(value.color)
        hollow = bool(value.hollow)
        return CellView(column, _clip(text, _CELL_WIDTH), color, hollow, blank_unprintable(hint))
    # The first element of an entry such as (term, command) is the most informative.
    head = value[0] if isinstance(value, tuple) and value else value
    whole = blank_unprintable(short_text(value))
    text = _clip(short_text(head), _CELL_WIDTH)
    color = _color(head) if head is not value and type(head) is int else None
    return CellView(column, text, color, hint="" if whole == text else whole)


def _clip(text: str, width: int) -> str:
    return blank_unprintable(clip(text, width))
