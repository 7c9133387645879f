"""Copy a node at the moment of its crash, so that later code cannot change that state."""

from contextlib import suppress
from copy import deepcopy
from typing import Any

from ringscope.nodes.node import Node


def copy_at_crash(node: Node) -> Node:
    """Return a deep copy of `node`. Its runner and any uncopyable values are shared instead."""
    twin = object.__new__(type(node))
    known: dict[int, Any] = {id(node): twin, id(node._runner): node._runner}
    for name in Node.__slots__:
        with suppress(AttributeError):  # Some slots are not set until the node starts.
            setattr(twin, name, _copy(getattr(node, name), known))
    vars(twin).update({name: _copy(one, known) for name, one in vars(node).items()})
    return twin


def _copy(value: Any, known: dict[int, Any]) -> Any:
    trial = known.copy()  # A failed copy must not leave partial objects in the memo.
    try:
        copied = deepcopy(value, trial)
    except Exception:  # A node may hold anything, such as a generator.
        if isinstance(value, dict):
            return {key: _copy(one, known) for key, one in dict.items(value)}
        return value
    known.update(trial)
    return copied
