"""Interpret the raw bytes that a C++ solution sends: their kind, and their text or fields."""

import re
from typing import Any

from ringscope.peers.cpp.code import UNNAMED, CppCode
from ringscope.peers.cpp.layouts import read_message
from ringscope.peers.cpp.wire import MP2
from ringscope.peers.python.values import shorten
from ringscope.support.phrasing import blank_unprintable

_TEXT = re.compile(rb"[ -~\n\t\xc2-\xf4][ -~\n\t\x80-\xf4]*\0?")
#: Matches the output of `Message::toString`: transID, sender, kind and the next field.
_COURSE_TEXT = re.compile(rb"(-?\d+)::-?\d+:-?\d+::(\d+)::(.*?)(?:::|\Z)", re.DOTALL)
_FIRST_NUMBER = re.compile(rb"\d{1,2}\b")
#: The first four message kinds, from CREATE to DELETE, have a key.
_KINDS_WITH_KEY = 4
#: The maximum number of characters to show of one field.
_SHOWN = 800
#: The fields that follow the first three in `Message::toString`, by message kind.
_FIELDS = dict.fromkeys("02", ("key", "value", "replica")) | dict.fromkeys("13", ("key",))
_FIELDS |= {"4": ("success",), "5": ("value",)}


def named_parts(text: str) -> dict[str, str]:
    """Split the output of the course's `Message::toString` into fields, or return {}."""
    parts = text.split("::")
    if len(parts) <= 3:
        return {}
    names = "transID", "fromAddr", "type", *_FIELDS.get(parts[2], ())
    if len(names) != len(parts) or not _COURSE_TEXT.match(text.encode()):
        return {}
    return dict(zip(names, parts, strict=True))


class CppMessage:
    """A message that C++ code passed to `ENsend`. Implements `emulnet.message.Message`.

    Attributes:
        channel: The network that carries the message, `wire.MP1` or `wire.MP2`.
        payload: The raw bytes. They may contain pointers and padding.
        stack: The call stack at the time of sending.
        transaction: The client operation that the sender was handling, or 0 for none.
    """

    __slots__ = ("channel", "code", "payload", "stack", "transaction")

    def __init__(
        self, code: CppCode, channel: int, payload: bytes, stack: bytes, transaction: int
    ) -> None:
        self.code = code
        self.channel = channel
        self.payload = payload
        self.stack = stack
        self.transaction = transaction

    @property
    def kind(self) -> str:
        """The name of the message's type in the student's enum, or "MP1" or "MP2" if it is unknown.

        The type is the first number in the payload, or the type field of `Message::toString`.
        """
        payload = self.payload
        names = self.code.names[self.channel]
        if self.channel == MP2 and (found := _COURSE_TEXT.match(payload)):
            number = int(found[2])
        else:
            number = int.from_bytes(payload[:4], "little")
            if number not in names:  # An MP1 solution may send its messages as text.
                digits = None if self.channel == MP2 else _FIRST_NUMBER.match(payload)
                number = int(digits[0]) if digits else -1
        return names.get(number) or UNNAMED[self.channel]

    @property
    def keys(self) -> tuple[str, ...]:
        """The store key that this message is about, as a tuple with one item, or `()` if unknown.

        A key is only recognised in a request that `Message::toString` has formatted.
        """
        found = _COURSE_TEXT.match(self.payload) if self.channel == MP2 else None
        if found and int(found[2]) < _KINDS_WITH_KEY:
            return (found[3].decode(errors="replace"),)
        return ()

    @property
    def own_transaction(self) -> int | None:
        """The `transID` in the payload, or None if it is not in the course's text format."""
        return int(found[1]) if (found := _COURSE_TEXT.match(self.payload)) else None

    def fields(self) -> dict[str, Any]:
        """Return `{"text": ...}` for a printable payload, and `{"bytes": size}` otherwise."""
        if len(self.payload) > 1 and _TEXT.fullmatch(self.payload):
            return {"text": self.payload.rstrip(b"\0").decode(errors="replace")}
        return {"bytes": len(self.payload)}

    def contents(self) -> dict[str, str]:
        """Return the decoded fields by name. Bytes that cannot be decoded are shown in hex.

        Use this only for display. The first call may run the compiler, and the result may contain
        padding or uninitialised values.
        """
        if text := self.fields().get("text"):
            return named_parts(text) or {"text": text}
        sender = "".join(map(self.code.lines.before, self.code.lines.of(self.stack)))
        return read_message(self.payload, self.code.layouts(self.channel), sender)

    def state_for_hash(self) -> object:
        """Return the parts of the message that go into the hash of the run's state."""
        return self.kind, self.transaction, self.fields()

    def details(self) -> str:
        """Describe the message with its kind, size, decoded fields and the code that sent it."""
        fields = ", ".join(f"{name}={value[:_SHOWN]}" for name, value in self.contents().items())
        parts = f"{len(self.payload)} bytes", fields, self.code.lines.origin(self.stack)
        return f"{self.kind} ({blank_unprintable('; '.join(filter(None, parts)))})"

    def text(self) -> str:
        """Return a summary such as `PING (40 bytes; nodeLoop → ping, MP1Node.cpp:323)`."""
        text = self.fields().get("text")
        content = f"{len(self.payload)} bytes" if text is None else shorten(repr(text))
        origin = self.code.lines.origin(self.stack)
        return f"{self.kind} ({content}; {origin})" if origin else f"{self.kind} ({content})"
