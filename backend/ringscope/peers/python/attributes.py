"""List the attributes of a node for display, and detect when they change."""

from collections.abc import Sized
from typing import Any

from ringscope.events import AttributeValue
from ringscope.peers.python.node import Node
from ringscope.peers.python.values import as_text, short_text

_SCALARS = frozenset({str, int, bool, float, type(None)})
_CONTAINERS = (list, dict, set)
#: Numbers from this size on are not exact in JSON, so they are sent as text.
_MAX_NUMBER = 2**53


def attributes_of(node: Node) -> dict[str, Any]:
    """Return the user's public attributes of `node`, followed by the entries of its disk."""
    items = vars(node).items()
    found = {
        name: value for name, value in items if name[0].islower() and name not in Node.__slots__
    }
    for key, value in node.disk.items():
        found[f"disk.{key}" if key in found else as_text(key)] = value
    return found


class AttributeWatcher:
    """Detects changes to one node's attributes. Lists, dicts and sets are compared by size only."""

    def __init__(self) -> None:
        self._fingerprint: list[object] = []
        self._values: dict[str, AttributeValue] = {}

    def changes(self, node: Node) -> dict[str, AttributeValue]:
        """Return the new values of the attributes that changed since the last call.

        A container is reported by its size, as `len(name)`. A deleted attribute maps to None.
        """
        # Most turns change nothing. This list detects that without converting every value to text.
        fingerprint: list[object] = list(node.__dict__.values())
        disk = node.disk
        if disk:
            fingerprint += (*disk, *disk.values())
        for index, item in enumerate(fingerprint):
            if type(item) in _SCALARS:
                continue
            if isinstance(item, _CONTAINERS):
                fingerprint[index] = len(item)
            else:
                fingerprint[index] = _to_attribute_value(item)
        if fingerprint == self._fingerprint:
            return {}
        self._fingerprint = fingerprint
        old = self._values
        new = {
            f"len({name})" if _is_container(value) else name: _to_attribute_value(value)
            for name, value in attributes_of(node).items()
        }
        self._values = new
        changed = {name: value for name, value in new.items() if old.get(name, ...) != value}
        gone = {name: None for name in old if name not in new}
        return changed | gone


def _is_container(value: object) -> bool:
    return isinstance(value, Sized) and not isinstance(value, str | tuple)


def _to_attribute_value(value: Any) -> AttributeValue:
    if value is None or (type(value) in (int, bool, float) and abs(value) < _MAX_NUMBER):
        number: AttributeValue = value
        return number
    return len(value) if _is_container(value) else short_text(value)
