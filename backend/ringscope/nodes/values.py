"""Values of users' code: as text that is the same in every process, and as messages."""

import pickle
import re
import sys
from collections import deque
from collections.abc import Container, Iterable
from enum import Enum
from functools import partial
from typing import Any

import cloudpickle

#: Characters of a value that are shown.
SHOWN_CHARACTERS = 120
#: Levels of containers inside containers that are described; this also ends cycles.
_DEPTH = 6
_SCALARS = (str, int, float, bytes)
_PLAIN = frozenset({*_SCALARS, bool, type(None)})
#: The most elements of a container that is described whole, even if only its beginning is shown.
_FEW = 16
_ADDRESS = re.compile(r" at 0x[0-9a-fA-F]+")


def describe(value: object, depth: int = _DEPTH, room: int = sys.maxsize) -> str:
    """Return `value` like `repr`, but with sets in order and without addresses.

    room: characters that matter; a longer text may lack elements after them.
    """
    if value is None or isinstance(value, _SCALARS):
        return repr(value)
    if depth == 0:
        return "…"
    if _is_like_repr(value):
        return repr(value)
    inner = partial(describe, depth=depth - 1, room=room)
    if isinstance(value, dict):
        return "{" + _joined((f"{inner(k)}: {inner(v)}" for k, v in value.items()), room) + "}"
    if isinstance(value, set | frozenset):  # the order depends on the whole text of each element
        is_flat = {*map(type, value)}.issubset(_SCALARS)
        parts = map(repr if is_flat else partial(describe, depth=depth - 1), value)
        return "{" + _joined(sorted(sorted(parts), key=len), room) + "}"
    if isinstance(value, list | tuple | deque):
        return ("({})" if isinstance(value, tuple) else "[{}]").format(
            _joined(map(inner, value), room)
        )
    if isinstance(value, Enum):
        return value.name
    if hasattr(value, "__dict__") and not callable(value):
        fields = (f"{name}={inner(one)}" for name, one in vars(value).items())
        return f"{type(value).__name__}({_joined(fields, room)})"
    return without_addresses(repr(value))


def _is_like_repr(value: Any) -> bool:
    """Return whether `value` is a short container of scalars, which `repr` describes faster."""
    kind = type(value)
    if kind is dict and len(value) <= _FEW:
        return _PLAIN.issuperset(map(type, (*value, *value.values())))
    is_short = (kind is list or kind is tuple) and len(value) <= _FEW and len(value) != 1
    return is_short and _PLAIN.issuperset(map(type, value))


def is_plain_container(value: object) -> bool:
    """Return whether a value in a node's class becomes an attribute of each peer."""
    return isinstance(value, list | dict | set)


def _joined(parts: Iterable[str], room: int) -> str:
    """Return the parts with commas, up to the first one that ends beyond `room`."""
    taken, length = [], -len(", ")
    for part in parts:
        taken.append(part)
        if (length := length + len(", ") + len(part)) > room:
            break
    return ", ".join(taken)


def without_addresses(text: str) -> str:
    """Return `text` without addresses of objects, which differ from run to run."""
    return _ADDRESS.sub("", text)


def as_text(value: object) -> str:
    """Return a text as it is, and any other value described."""
    return value if type(value) is str else describe(value)


def shorten(text: str) -> str:
    """Return `text`, or its beginning if it is too long to be shown."""
    return text if len(text) <= SHOWN_CHARACTERS else text[: SHOWN_CHARACTERS - 1] + "…"


def short_text(value: object) -> str:
    """Return the beginning of `as_text`, without describing the rest of a long container."""
    return shorten(value if type(value) is str else describe(value, room=SHOWN_CHARACTERS))


class SetText:
    """The `short_text` of a set at one time after another.

    Any element may come first, so all count; but while the set only grows, only new ones are read.
    """

    def __init__(self) -> None:
        self._known: set[object] = set()
        self._first: set[object] = set()  # enough of them to fill the text

    def of(self, value: set[object]) -> str:
        """Return the text of the set as it is now."""
        added = value - self._known
        if len(value) - len(added) < len(self._known):
            self._known, self._first, added = set(), set(), value
        if not all(map(_is_constant, added)):
            return short_text(value)
        if added:
            self._known |= added
            texts = {one: describe(one, _DEPTH - 1) for one in self._first | added}
            order = sorted(texts, key=lambda one: (len(texts[one]), texts[one]))
            self._first = {*order[: SHOWN_CHARACTERS // len("1, ") + 1]}
        return short_text(self._first)


def _is_constant(value: object) -> bool:
    """Return whether the value cannot change, so that its text stays the same."""
    return all(map(_is_constant, value)) if type(value) is tuple else type(value) in (str, int)


class NodeMessage:
    """A message between nodes; see `emulnet.message.Message`.

    transaction: the client operation that was being handled when it was sent.
    body: its fields, packed so that sender and receivers share nothing.
    """

    __slots__ = ("body", "keys", "kind", "transaction")

    def __init__(self, kind: str, keys: tuple[str, ...], transaction: int, body: bytes) -> None:
        self.kind, self.keys, self.transaction, self.body = kind, keys, transaction, body

    def state_for_hash(self) -> object:
        """Return the state that `state_hash` covers."""
        return self.kind, self.transaction, describe(self.fields())

    def fields(self) -> dict[str, Any]:
        """Return a copy of its fields."""
        fields: dict[str, Any] = pickle.loads(self.body)
        return fields

    def details(self) -> str:
        """Return it like `text`, with more room for each field."""
        fields = (f"{name}={shorten(describe(one))}" for name, one in self.fields().items())
        return f"{self.kind}({', '.join(fields)})"

    def text(self) -> str:
        """Return it as in `vote(term=3)`."""
        fields = ", ".join(f"{name}={describe(value)}" for name, value in self.fields().items())
        return f"{self.kind}({shorten(fields)})"


def describe_error(error: BaseException) -> str:
    """Return type and text of an exception, in one line."""
    text = " ".join(str(error.msg if isinstance(error, SyntaxError) else error).split())
    return f"{type(error).__name__}: {without_addresses(text)[:400]}".removesuffix(": ")


def kind_name(kind: object, members: Container[str]) -> str:
    """Return the kind of a message as the name of its handler among `members` has it.

    A member of an enum stands for its value, if that is a text, or for its name.
    """
    names = [f"{kind}"]
    if isinstance(kind, Enum):
        value = [kind.value] if isinstance(kind.value, str) else []
        names = [*value, kind.name.lower(), kind.name, *names]
    return next((name for name in names if f"on_{name}" in members), names[0])


def pack(kind: str, fields: dict[str, Any]) -> bytes:
    """Return the body of a message; raises `TypeError` with the field that cannot be copied."""
    try:
        return pickle.dumps(fields, 4)
    except (pickle.PicklingError, TypeError, AttributeError):
        pass  # such as an object of a class from a notebook, in another process
    for name, value in fields.items():
        try:
            cloudpickle.dumps(value)
        except (pickle.PicklingError, TypeError) as error:
            raise TypeError(
                f"the field {name} of the message {kind!r} cannot be copied ({error}); send "
                "numbers, texts, lists, dicts, sets or dataclasses"
            ) from None
    body: bytes = cloudpickle.dumps(fields, 4)
    return body


def targets_of(to: Any) -> Iterable[Any]:
    """Return the peers that `Node.send` was given, in an order that is the same in every run."""
    if isinstance(to, str) or not isinstance(to, Iterable):
        return (to,)
    return sorted(to) if isinstance(to, set | frozenset) else to
