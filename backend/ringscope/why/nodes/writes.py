"""Find the single entries of dicts, lists, sets and objects that a handler call changed."""

from collections.abc import Iterator, Mapping
from itertools import zip_longest
from typing import Any, NamedTuple

from ringscope.nodes.values import describe
from ringscope.why.nodes.handler_calls import HandlerCall
from ringscope.why.nodes.state import _Record, copy_value

#: The value of an entry that does not exist.
ABSENT = object()


class Write(NamedTuple):
    """A change of one entry, with its `old` and `new` value. Either may be `ABSENT`.

    Attributes:
        name: The variable, such as `votes` or `disk['log']`.
        path: The way from the variable to the entry. Each item is a pair such as ("key", "x"),
            ("element", 3), ("index", 0) or ("field", "term").
    """

    call: HandlerCall
    name: str
    path: tuple[tuple[str, Any], ...]
    old: object
    new: object

    def overlaps(self, label: str) -> bool:
        """Return whether the write changed a displayed entry, such as `log[3]` or `2 in votes`."""
        place = self.name
        if place not in label and label not in place:
            return False
        for kind, key in self.path:
            if kind == "element" and label.endswith(f" in {place}"):
                return label == f"{describe(key)} in {place}"
            place += f".{key}" if kind == "field" else f"[{describe(key)}]"
        return _is_within(place, label) or any(
            _is_within(inner, place) for inner in (label, label.rpartition(" in ")[2])
        )


def _is_within(inner: str, outer: str) -> bool:
    return inner == outer or inner.startswith((f"{outer}[", f"{outer}."))


def writes_of(call: HandlerCall) -> list[Write]:
    """Return the writes of a call. Those of a restart include all that the crash erased."""
    before, after = call.before, call.after
    try:
        return [
            write
            for name in (() if before is after else {**before, **after})
            if (old := before.get(name, ABSENT)) != (new := after.get(name, ABSENT))
            for write in _split(Write(call, name, (), old, new))
        ]
    except Exception:  # The user's `__eq__` may raise.
        return []


def _split(write: Write) -> Iterator[Write]:
    """Yield the changes of the innermost entries that exist both before and after `write`."""
    old, new = write.old, write.new
    if isinstance(old, list) and isinstance(new, list):
        # Items that only moved, as after `pop(0)`, were not written.
        pairs = enumerate(zip(reversed(old), reversed(new), strict=False))
        moved = next((n for n, (a, b) in pairs if a != b), min(len(old), len(new)))
        if all(a == b for a, b in zip(old, new, strict=False)):
            moved = 0
        items = zip_longest(old[: len(old) - moved], new[: len(new) - moved], fillvalue=ABSENT)
        changes = [(("index", index), *pair) for index, pair in enumerate(items)]
    elif type(old) is type(new) and isinstance(old, dict | frozenset | _Record):
        before, after = _entries(old), _entries(new)
        changes = [(k, before.get(k, ABSENT), after.get(k, ABSENT)) for k in {**before, **after}]
    else:
        yield write
        return
    changes = [change for change in changes if change[1] != change[2]]
    # The order of a set differs between processes.
    for part, was, now in sorted(changes, key=describe) if type(old) is frozenset else changes:
        yield from _split(Write(write.call, write.name, (*write.path, part), was, now))


def _entries(value: Any) -> Mapping[tuple[str, Any], object]:
    if isinstance(value, frozenset):
        return {("element", element): copy_value(element) for element in value}
    kind, items = ("field", value.fields) if isinstance(value, _Record) else ("key", value)
    return {(kind, key): item for key, item in items.items()}


def parts_of(value: object) -> Iterator[object]:
    """Yield a result of `copy_value`, and all the keys and values that are nested in it."""
    yield value
    if isinstance(value, _Record):
        value = [*value.fields.values()]
    elif isinstance(value, dict):
        value = [*map(copy_value, value), *value.values()]
    elif isinstance(value, frozenset):
        value = [*map(copy_value, value)]
    if isinstance(value, list | tuple):
        for item in value:
            yield from (item,) if type(item) in (int, str) else parts_of(item)


def contains(whole: object, value: object) -> bool:
    """Return whether `value` occurs anywhere in `whole`. True does not count as 1."""
    return any(type(part) is type(value) and part == value for part in parts_of(whole))
