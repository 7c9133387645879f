"""Convert a node's values to text that is the same in every process, and pack its messages."""

import pickle
import re
import sys
from collections import deque
from collections.abc import Container, Iterable
from enum import Enum
from functools import partial
from typing import Any

import cloudpickle

from ringscope.support.phrasing import clip

#: The maximum number of characters that are shown of a value.
SHOWN_CHARACTERS = 120
#: How many levels of nested containers are described. This also cuts off cycles.
_DEPTH = 6
_SCALARS = (str, int, float, bytes)
_PLAIN = frozenset({*_SCALARS, bool, type(None)})
#: A container of up to this many scalars is described in full, even if only its start is shown.
_MAX_REPR_ELEMENTS = 16
_ADDRESS = re.compile(r" at 0x[0-9a-fA-F]+")


def describe(value: object, depth: int = _DEPTH, max_length: int = sys.maxsize) -> str:
    """Return text like `repr(value)`, but with sorted sets and without memory addresses.

    `max_length` is the number of characters that the caller needs. Elements beyond that may be
    omitted.
    """
    if value is None or isinstance(value, _SCALARS):
        return repr(value)
    if depth == 0:
        return "…"
    if _is_like_repr(value):
        return repr(value)
    inner = partial(describe, depth=depth - 1, max_length=max_length)
    if isinstance(value, dict):
        return (
            "{" + _joined((f"{inner(k)}: {inner(v)}" for k, v in value.items()), max_length) + "}"
        )
    if isinstance(value, set | frozenset):  # Sorting needs the full text of each element.
        is_flat = set(map(type, value)).issubset(_SCALARS)
        parts = map(repr if is_flat else partial(describe, depth=depth - 1), value)
        return "{" + _joined(sorted(sorted(parts), key=len), max_length) + "}"
    if isinstance(value, list | tuple | deque):
        elements = _joined(map(inner, value), max_length)
        return f"({elements})" if isinstance(value, tuple) else f"[{elements}]"
    if isinstance(value, Enum):
        return value.name
    if hasattr(value, "__dict__") and not callable(value):
        fields = (f"{name}={inner(field)}" for name, field in vars(value).items())
        return f"{type(value).__name__}({_joined(fields, max_length)})"
    return without_addresses(repr(value))


def _is_like_repr(value: Any) -> bool:
    """Return whether `value` is a short, flat container, for which plain `repr` is good enough."""
    kind = type(value)
    if kind is dict and len(value) <= _MAX_REPR_ELEMENTS:
        return _PLAIN.issuperset(map(type, (*value, *value.values())))
    if kind is not list and kind is not tuple:
        return False
    length = len(value)
    # `repr` would write a comma after the only element of a tuple.
    return length <= _MAX_REPR_ELEMENTS and length != 1 and _PLAIN.issuperset(map(type, value))


def is_plain_container(value: object) -> bool:
    """Return whether `value` is a list, dict or set.

    If a node class has such an attribute, each peer gets its own copy.
    """
    return isinstance(value, list | dict | set)


def _joined(parts: Iterable[str], max_length: int) -> str:
    """Join `parts` with commas, and stop as soon as the text is longer than `max_length`."""
    taken = []
    length = -len(", ")
    for part in parts:
        taken.append(part)
        length += len(", ") + len(part)
        if length > max_length:
            break
    return ", ".join(taken)


def without_addresses(text: str) -> str:
    """Remove memory addresses such as " at 0x7f12" from `text`, since they differ between runs."""
    return _ADDRESS.sub("", text)


def as_text(value: object) -> str:
    """Return a string unchanged, and `describe(value)` for any other value."""
    return value if type(value) is str else describe(value)


def shorten(text: str) -> str:
    """Cut `text` to `SHOWN_CHARACTERS` characters, ending with an ellipsis if it was longer."""
    return clip(text, SHOWN_CHARACTERS)


def short_text(value: object) -> str:
    """Return `shorten(as_text(value))`, without converting all of a long container."""
    return shorten(value if type(value) is str else describe(value, max_length=SHOWN_CHARACTERS))


class SetText:
    """Formats one large set repeatedly as short text, without converting all elements each time.

    The text shows the elements that sort first. While the set only gains strings, integers or
    tuples of them, only the new elements have to be converted.
    """

    def __init__(self) -> None:
        self._known: set[object] = set()
        self._first: set[object] = set()  # The elements that sort first, enough to fill the text.

    def of(self, value: set[object]) -> str:
        """Return the shortened text of the set's current contents."""
        added = value - self._known
        if len(value) - len(added) < len(self._known):
            self._known = set()
            self._first = set()
            added = value
        if not all(map(_is_constant, added)):
            return short_text(value)
        if added:
            self._known |= added
            texts = {item: describe(item, _DEPTH - 1) for item in self._first | added}
            order = sorted(texts, key=lambda item: (len(texts[item]), texts[item]))
            self._first = set(order[: SHOWN_CHARACTERS // len("1, ") + 1])
        return short_text(self._first)


def _is_constant(value: object) -> bool:
    """Return whether `value` is a string, an integer or a tuple of those, and so cannot change."""
    return all(map(_is_constant, value)) if type(value) is tuple else type(value) in (str, int)


class NodeMessage:
    """A message between a user's nodes. It implements `emulnet.message.Message`.

    Attributes:
        transaction: The client operation that was being handled when the message was sent, or 0.
        body: The pickled fields, so that the sender and the receivers share no objects.
    """

    __slots__ = ("body", "keys", "kind", "transaction")

    def __init__(self, kind: str, keys: tuple[str, ...], transaction: int, body: bytes) -> None:
        self.kind = kind
        self.keys = keys
        self.transaction = transaction
        self.body = body

    def state_for_hash(self) -> object:
        """Return the message's content, for the hash with which two runs are compared."""
        return self.kind, self.transaction, describe(self.fields())

    def fields(self) -> dict[str, Any]:
        """Return a fresh copy of the message's fields."""
        fields: dict[str, Any] = pickle.loads(self.body)
        return fields

    def details(self) -> str:
        """Format the message as a call such as `vote(term=3)`, shortening each field separately."""
        fields = (f"{name}={shorten(describe(value))}" for name, value in self.fields().items())
        return f"{self.kind}({', '.join(fields)})"

    def text(self) -> str:
        """Format the message as a short call, such as `vote(term=3)`."""
        fields = ", ".join(f"{name}={describe(value)}" for name, value in self.fields().items())
        return f"{self.kind}({shorten(fields)})"


def describe_error(error: BaseException) -> str:
    """Return the type and the message of an exception on one line."""
    text = " ".join(str(error.msg if isinstance(error, SyntaxError) else error).split())
    return f"{type(error).__name__}: {without_addresses(text)[:400]}".removesuffix(": ")


def kind_name(kind: object, members: Container[str]) -> str:
    """Return the name of the message kind `kind`, such as "vote" for the handler `on_vote`.

    For an enum member, its string value and then its name are tried. `members` has the node's
    method names, and is used to find the spelling that has a handler.
    """
    names = [f"{kind}"]
    if isinstance(kind, Enum):
        value = [kind.value] if isinstance(kind.value, str) else []
        names = [*value, kind.name.lower(), kind.name, *names]
    return next((name for name in names if f"on_{name}" in members), names[0])


def pack(kind: str, fields: dict[str, Any]) -> bytes:
    """Pickle the fields of a message. Raise `TypeError` naming any field that cannot be pickled."""
    try:
        return pickle.dumps(fields, 4)
    except pickle.PicklingError, TypeError, AttributeError:
        pass  # For example, an instance of a notebook's class in a worker needs cloudpickle.
    for name, value in fields.items():
        try:
            cloudpickle.dumps(value)
        except (pickle.PicklingError, TypeError) as error:
            raise TypeError(
                f"the field {name} of the message {kind!r} cannot be copied ({error}); send "
                "numbers, strings, lists, dicts, sets or dataclasses"
            ) from None
    body: bytes = cloudpickle.dumps(fields, 4)
    return body


def targets_of(to: Any) -> Iterable[Any]:
    """Return the `to` argument of `Node.send` as an iterable of peers in a deterministic order."""
    if isinstance(to, str) or not isinstance(to, Iterable):
        return (to,)
    return sorted(to) if isinstance(to, set | frozenset) else to
