"""Take snapshots of a node's variables, and list the differences between two snapshots."""

import re
from collections import deque
from collections.abc import Container, Iterator, Mapping
from dataclasses import dataclass, is_dataclass
from enum import Enum
from functools import lru_cache
from typing import Any

from ringscope.analysis.why.facts.code import StateChange
from ringscope.peers.python.node import Node
from ringscope.peers.python.values import SHOWN_CHARACTERS, describe, shorten

#: Copies of a node's values by names such as `role`, `disk['term']` or `len(log)`.
type NodeState = Mapping[str, Any]

_SCALARS = frozenset({str, int, float, bool, bytes, type(None)})
_CONTAINERS = (list, dict, set, frozenset, deque)
#: Containers are copied up to this many levels deep. The limit also stops cycles.
_DEPTH = 6


@dataclass(frozen=True, slots=True)
class _Shown:
    """A placeholder for a value that is not copied. Only its display text is kept."""

    text: str

    def __repr__(self) -> str:
        return self.text


@dataclass(frozen=True, slots=True)
class Record:
    """A snapshot of an instance of a user's class: the class name, and copies of its attributes."""

    name: str
    fields: dict[str, Any]

    def __repr__(self) -> str:
        fields = ", ".join(f"{name}={describe(value)}" for name, value in self.fields.items())
        return f"{self.name}({fields})"


class _Variables(dict[str, Any]):
    """A snapshot of a node's variables by name, which also knows its duplicate entries.

    `doubles` names these. An example is `disk['log']` after `self.disk["log"] = self.log`.
    """

    doubles: Container[str] = ()


def state_of(node: Node, has_members: bool, is_whole: bool) -> NodeState:
    """Return a snapshot of a node's attributes and disk.

    Args:
        has_members: Whether to include the node's member list.
        is_whole: Whether to copy containers and include the store. Otherwise only the sizes of
            containers are recorded, under names such as `len(log)`.
    """
    values = {name: value for name, value in vars(node).items() if not callable(value)}
    doubles = {}  # Maps a disk entry to the variable that is the same object.
    for key, value in node.disk.items():
        entry = f"disk[{describe(key)}]"
        values[entry] = value
        if value is node.store:
            doubles[entry] = "store"
        elif value is values.get(key):
            # Equal numbers or strings can be the same object by chance.
            if isinstance(value, _CONTAINERS) or (is_whole and is_dataclass(value)):
                doubles[entry] = key
    if has_members:
        values["members"] = node.members

    state = _Variables()
    if is_whole:
        # `WatchedStore` counts a lookup as taking part in an operation. `dict.items` avoids that.
        values["store"] = dict(dict.items(node.store))
        for name, value in values.items():
            if name not in doubles:
                state[name] = copy_value(value)
        state.update({entry: state[name] for entry, name in doubles.items()})
        state.doubles = doubles
        return state
    containers = {name: value for name, value in values.items() if isinstance(value, _CONTAINERS)}
    for name, container in containers.items():
        state[f"len({name})"] = len(container)
    for name, value in values.items():
        if name not in containers:
            state[name] = copy_value(value, 2)
    state.doubles = {f"len({entry})" for entry in doubles}
    return state


@lru_cache(maxsize=4096)
def stem(name: str) -> str:
    """Return the base name of a variable: `term` for `disk['term']` or `len(term)`."""
    words: list[str] = re.findall(r"[^\W\d]\w*", name) or [name]
    return words[1] if words[0] in ("disk", "len") and len(words) > 1 else words[0]


def is_alias(state: NodeState, name: str) -> bool:
    """Return whether `name` is a disk entry that is the same object as a variable of the node.

    For example, `disk['log']` is an alias after `self.disk["log"] = self.log`.
    """
    return isinstance(state, _Variables) and name in state.doubles


def copy_value(value: Any, depth: int = _DEPTH) -> Any:
    """Return a snapshot of `value` for display and comparison, unaffected by later changes.

    Nodes, and anything nested deeper than `depth` levels, are replaced by "…".
    """
    if type(value) in _SCALARS:
        return value
    if not depth or isinstance(value, Node):
        return _Shown("…")
    if isinstance(value, dict):
        return {key: copy_value(item, depth - 1) for key, item in dict.items(value)}
    if isinstance(value, list | deque | tuple):
        items = [item if type(item) in _SCALARS else copy_value(item, depth - 1) for item in value]
        return tuple(items) if isinstance(value, tuple) else items
    if isinstance(value, set | frozenset):
        return frozenset(value)
    if hasattr(value, "__dict__") and not (isinstance(value, Enum) or callable(value)):
        return Record(type(value).__name__, copy_value(vars(value), depth))
    if is_dataclass(value) and not callable(value):
        return Record(type(value).__name__, copy_value(fields_of(value), depth))
    return _Shown(describe(value))


def fields_of(value: Any) -> dict[str, Any]:
    """Return the attributes of an object that has a `__dict__`, or of a dataclass with slots."""
    if hasattr(value, "__dict__"):
        return dict(vars(value))
    names = getattr(value, "__dataclass_fields__", ())
    return {name: getattr(value, name) for name in names if hasattr(value, name)}


def show(value: object) -> str:
    """Return a value as short text for an explanation."""
    return shorten(describe(value, max_length=SHOWN_CHARACTERS))


def is_word(value: object) -> bool:
    """Return whether a copied value is a string or an enum member, as a node's role usually is."""
    return isinstance(value, str) or (isinstance(value, _Shown) and value.text.isidentifier())


def differences(old: NodeState, new: NodeState) -> Iterator[StateChange]:
    """Yield the changes between two snapshots. For a dict, list or set, yield the changed parts."""
    for name in {**old, **new}:
        # The change of an alias is reported under the name of its variable.
        stays_alias = is_alias(new, name) and (is_alias(old, name) or name not in old)
        if not stays_alias:
            yield from _entry(name, "", old, new, name)


def _entry(
    name: str, entry: str, old: Mapping[Any, Any], new: Mapping[Any, Any], key: object
) -> Iterator[StateChange]:
    if key not in new:
        yield StateChange("deleted", name, entry, show(old[key]))
    elif key not in old:
        yield StateChange("set", name, entry, new=show(new[key]))
    elif old[key] != new[key]:
        yield from _compare(name, entry, old[key], new[key])


def _compare(name: str, entry: str, old: Any, new: Any) -> Iterator[StateChange]:
    if isinstance(old, dict) and isinstance(new, dict):
        for key in {**old, **new}:
            if key not in old or key not in new or old[key] != new[key]:
                yield from _entry(name, f"{entry}[{show(key)}]", old, new, key)
    elif isinstance(old, Record) and isinstance(new, Record) and old.name == new.name:
        for key in {**old.fields, **new.fields}:
            yield from _entry(name, f"{entry}.{key}", old.fields, new.fields, key)
    elif isinstance(old, frozenset) and isinstance(new, frozenset):
        if gone := old - new:
            yield StateChange("removed", name, entry, _elements(sorted(gone, key=describe)))
        if added := new - old:
            yield StateChange("added", name, entry, new=_elements(sorted(added, key=describe)))
    elif isinstance(old, list) and isinstance(new, list):
        yield _compare_lists(name, entry, old, new)
    # Compare the texts, because NaN is not equal to itself.
    elif show(old) != show(new) or describe(old) != describe(new):
        yield StateChange("changed", name, entry, show(old), show(new))


def _compare_lists(name: str, entry: str, old: list[Any], new: list[Any]) -> StateChange:
    shorter = min(len(old), len(new))
    first = next((index for index in range(shorter) if old[index] != new[index]), shorter)
    if first == len(old):
        return StateChange("appended", name, entry, new=_elements(new[first:]))
    rest = shorter - first
    same_at_end = next((n for n in range(rest) if old[-1 - n] != new[-1 - n]), rest)
    gone = old[first : len(old) - same_at_end]
    added = new[first : len(new) - same_at_end]
    if not gone:
        return StateChange("added", name, entry, new=_elements(added))
    if not added:
        return StateChange("cut", name, entry, _elements(gone))
    return StateChange("replaced", name, entry, _elements(gone), _elements(added))


def _elements(values: list[Any]) -> str:
    return shorten(", ".join(map(show, values[:SHOWN_CHARACTERS])))
