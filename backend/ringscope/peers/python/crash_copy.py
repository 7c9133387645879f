"""Copy a node at the moment of its crash, so that later code cannot change that state."""

from contextlib import suppress
from copy import deepcopy
from typing import Any

from ringscope.peers.python.node import Node


def copy_at_crash(node: Node) -> Node:
    """Return a deep copy of `node`, to keep its state as it was when its peer crashed.

    The `NodeRunner` and any values that cannot be copied are shared with the original.
    """
    clone = object.__new__(type(node))
    memo: dict[int, Any] = {id(node): clone, id(node._runner): node._runner}
    for name in Node.__slots__:
        with suppress(AttributeError):  # Some slots are not set until the node starts.
            setattr(clone, name, _copy(getattr(node, name), memo))
    vars(clone).update({name: _copy(value, memo) for name, value in vars(node).items()})
    return clone


def _copy(value: Any, memo: dict[int, Any]) -> Any:
    new_memo = memo.copy()  # A failed copy must not leave partial objects in the memo.
    try:
        copied = deepcopy(value, new_memo)
    except Exception:  # A node may hold anything, such as a generator.
        if isinstance(value, dict):
            return {key: _copy(item, memo) for key, item in dict.items(value)}
        return value
    memo.update(new_memo)
    return copied
