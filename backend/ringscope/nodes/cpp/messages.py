"""The messages of a solution: bytes, with their kind, and any text or fields."""

import re
from typing import Any

from ringscope.nodes.cpp.code import UNNAMED, CppCode
from ringscope.nodes.cpp.layouts import read_message
from ringscope.nodes.cpp.wire import MP2
from ringscope.nodes.values import shorten
from ringscope.phrasing import blank_unprintable

_TEXT = re.compile(rb"[ -~\n\t\xc2-\xf4][ -~\n\t\x80-\xf4]*\0?")
#: What `Message::toString` writes: transID, sender, kind, and the rest.
_COURSE_TEXT = re.compile(rb"(-?\d+)::-?\d+:-?\d+::(\d+)::(.*?)(?:::|\Z)", re.DOTALL)
_FIRST_NUMBER = re.compile(rb"\d{1,2}\b")
#: Its first kinds, from CREATE to DELETE, have a key.
_WITH_KEY = 4
#: The most characters of a field.
_SHOWN = 800
#: By its kind, the fields of that text after the first three.
_FIELDS = dict.fromkeys("02", ("key", "value", "replica")) | dict.fromkeys("13", ("key",))
_FIELDS |= {"4": ("success",), "5": ("value",)}


def named_parts(text: str) -> dict[str, str]:
    """Return the fields in a text of the course's `Message::toString`; none if it is another."""
    parts = text.split("::")
    names = "transID", "fromAddr", "type", *_FIELDS.get("".join(parts[2:3]), ())
    is_usual = len(names) == len(parts) > 3 and _COURSE_TEXT.match(text.encode())
    return dict(zip(names, parts, strict=True)) if is_usual else {}


class CppMessage:
    """What was given to `ENsend` on the network `channel`; see `emulnet.message.Message`.

    payload: may contain addresses and padding, so it is never compared unless it is text.
    stack: the calls that sent it.
    transaction: the client operation that was being handled when it was sent.
    """

    __slots__ = ("channel", "code", "payload", "stack", "transaction")

    def __init__(
        self, code: CppCode, channel: int, payload: bytes, stack: bytes, transaction: int
    ) -> None:
        self.code, self.channel, self.payload = code, channel, payload
        self.stack, self.transaction = stack, transaction

    @property
    def kind(self) -> str:
        """The name in the student's enum for its first number, or for the type in MP2's text."""
        payload, names = self.payload, self.code.names[self.channel]
        if self.channel == MP2 and (found := _COURSE_TEXT.match(payload)):
            number = int(found[2])
        elif (number := int.from_bytes(payload[:4], "little")) not in names:
            digits = None if self.channel == MP2 else _FIRST_NUMBER.match(payload)
            number = int(digits[0]) if digits else -1
        return names.get(number) or UNNAMED[self.channel]

    @property
    def keys(self) -> tuple[str, ...]:
        """Its key, if it has the framework's text."""
        found = _COURSE_TEXT.match(self.payload) if self.channel == MP2 else None
        return (found[3].decode(errors="replace"),) if found and int(found[2]) < _WITH_KEY else ()

    @property
    def own_transaction(self) -> int | None:
        """The student's `transID`, if it has the framework's text."""
        return int(found[1]) if (found := _COURSE_TEXT.match(self.payload)) else None

    def fields(self) -> dict[str, Any]:
        """Return its text, or else its size."""
        if len(self.payload) > 1 and _TEXT.fullmatch(self.payload):
            return {"text": self.payload.rstrip(b"\0").decode(errors="replace")}
        return {"bytes": len(self.payload)}

    def contents(self) -> dict[str, str]:
        """Return its fields by name, as far as they can be told, and else its bytes.

        Only for people: the first call compiles, and padding or unset fields may show.
        """
        if text := self.fields().get("text"):
            return named_parts(text) or {"text": text}
        sender = "".join(map(self.code.lines.before, self.code.lines.of(self.stack)))
        return read_message(self.payload, self.code.layouts(self.channel), sender)

    def state_for_hash(self) -> object:
        """Return the state that `state_hash` covers."""
        return self.kind, self.transaction, self.fields()

    def details(self) -> str:
        """Return it like `text`, with its `contents`."""
        fields = ", ".join(f"{name}={value[:_SHOWN]}" for name, value in self.contents().items())
        parts = f"{len(self.payload)} bytes", fields, self.code.lines.origin(self.stack)
        return f"{self.kind} ({blank_unprintable('; '.join(filter(None, parts)))})"

    def text(self) -> str:
        """Return it as in `PING (40 bytes; nodeLoop → ping, MP1Node.cpp:323)`."""
        text = self.fields().get("text")
        content = f"{len(self.payload)} bytes" if text is None else shorten(repr(text))
        origin = self.code.lines.origin(self.stack)
        return f"{self.kind} ({content}; {origin})" if origin else f"{self.kind} ({content})"
