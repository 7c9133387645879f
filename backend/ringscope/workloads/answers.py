"""Convert answers to JSON, so that a node and a model may use different container types."""

import json
from collections import deque
from enum import Enum

from ringscope.support.phrasing import clip

#: The maximum number of characters of an answer that a message shows.
_MAX_SHOWN_CHARS = 60

_encode = json.JSONEncoder(ensure_ascii=False, sort_keys=True).encode


def answer_text(value: object) -> str:
    """Return `value` as JSON with sorted sets and dict keys, or raise `TypeError` if impossible."""
    return str(value) if type(value) is int else _encode(_plain(value))


def shown_answer(text: str) -> str:
    """Format a JSON answer for a message: shorten it if it is long, and show null as "None"."""
    return "None" if text == "null" else clip(text, _MAX_SHOWN_CHARS)


def element_order(value: object) -> tuple[bool, float, str]:
    """Return a sort key for set elements: numbers by value first, then the rest by their JSON."""
    return (False, value, "") if isinstance(value, int | float) else (True, 0, answer_text(value))


def _plain(value: object) -> object:
    if isinstance(value, Enum):
        return value.name
    if value is None or isinstance(value, str | int | float):
        return value
    if isinstance(value, dict):
        return {k if isinstance(k, str) else answer_text(k): _plain(v) for k, v in value.items()}
    if isinstance(value, set | frozenset | type({}.keys())):
        return sorted(map(_plain, value), key=element_order)
    if isinstance(value, list | tuple | deque | range | type({}.values())):
        return list(map(_plain, value))
    if hasattr(value, "__dict__") and not callable(value):
        return _plain(vars(value))
    raise TypeError(
        f"an answer cannot contain a {type(value).__name__}; use numbers, strings, lists, sets, "
        "dicts or dataclasses"
    )
