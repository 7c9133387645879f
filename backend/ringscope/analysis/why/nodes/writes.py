"""Find the single entries of dicts, lists, sets and objects that a handler call changed."""

from collections.abc import Iterator, Mapping
from itertools import zip_longest
from typing import Any, NamedTuple

from ringscope.analysis.why.nodes.handler_calls import HandlerCall
from ringscope.analysis.why.nodes.state import Record, copy_value
from ringscope.peers.python.values import describe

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
        variable = self.name
        if variable not in label and label not in variable:
            return False
        for kind, key in self.path:
            if kind == "element" and label.endswith(f" in {variable}"):
                return label == f"{describe(key)} in {variable}"
            variable += f".{key}" if kind == "field" else f"[{describe(key)}]"
        return _is_within(variable, label) or any(
            _is_within(inner, variable) for inner in (label, label.rpartition(" in ")[2])
        )


def _is_within(inner: str, outer: str) -> bool:
    return inner == outer or inner.startswith((f"{outer}[", f"{outer}."))


def writes_of(call: HandlerCall) -> list[Write]:
    """Return the writes of a call. Those of a restart include all that the crash erased."""
    before = call.before
    after = call.after
    if before is after:
        return []
    writes: list[Write] = []
    try:
        for name in {**before, **after}:
            old = before.get(name, ABSENT)
            new = after.get(name, ABSENT)
            if old != new:
                writes += _split(Write(call, name, (), old, new))
    except Exception:  # The user's `__eq__` may raise.
        return []
    return writes


def _split(write: Write) -> Iterator[Write]:
    """Yield the changes of the innermost entries that exist both before and after `write`."""
    old = write.old
    new = write.new
    if isinstance(old, list) and isinstance(new, list):
        moved = _count_moved_items(old, new)
        items = zip_longest(old[: len(old) - moved], new[: len(new) - moved], fillvalue=ABSENT)
        parts = [(("index", index), was, now) for index, (was, now) in enumerate(items)]
    elif type(old) is type(new) and isinstance(old, dict | frozenset | Record):
        before = _entries(old)
        after = _entries(new)
        parts = [(k, before.get(k, ABSENT), after.get(k, ABSENT)) for k in {**before, **after}]
    else:
        yield write
        return
    changes = [(part, was, now) for part, was, now in parts if was != now]
    if type(old) is frozenset:
        changes.sort(key=describe)  # The order of a set differs between processes.
    for part, was, now in changes:
        yield from _split(Write(write.call, write.name, (*write.path, part), was, now))


def _count_moved_items(old: list[object], new: list[object]) -> int:
    """Count the last items of a list that only moved, as after `pop(0)`, and were not written."""
    same_at_end = 0
    for was, now in zip(reversed(old), reversed(new), strict=False):
        if was != now:
            break
        same_at_end += 1
    is_prefix = all(was == now for was, now in zip(old, new, strict=False))
    return 0 if is_prefix else same_at_end


def _entries(value: Any) -> Mapping[tuple[str, Any], object]:
    if isinstance(value, frozenset):
        return {("element", element): copy_value(element) for element in value}
    if isinstance(value, Record):
        return {("field", name): item for name, item in value.fields.items()}
    return {("key", key): item for key, item in value.items()}


def parts_of(value: object) -> Iterator[object]:
    """Yield a result of `copy_value`, and all the keys and values that are nested in it."""
    yield value
    if isinstance(value, Record):
        value = list(value.fields.values())
    elif isinstance(value, dict):
        value = [*map(copy_value, value), *value.values()]
    elif isinstance(value, frozenset):
        value = list(map(copy_value, value))
    if isinstance(value, list | tuple):
        for item in value:
            if type(item) in (int, str):
                yield item  # Most items are plain, and need no recursive call.
            else:
                yield from parts_of(item)


def contains(whole: object, value: object) -> bool:
    """Return whether `value` occurs anywhere in `whole`. True does not count as 1."""
    return any(type(part) is type(value) and part == value for part in parts_of(whole))
