"""Long values in the sentence about a handler, which often passes on what it was sent."""

from typing import TypeAlias

from ringscope.nodes.values import SHOWN_CHARACTERS, shorten

#: A value of so many characters is worth referring to.
LONG = 20

#: The names of a message's fields, or of a handler's arguments, with their values as shown.
Fields: TypeAlias = tuple[tuple[str, str], ...]


class LongValues:
    """Words the values of one sentence, in its order, with `the same log` for a repeated one."""

    def __init__(self) -> None:
        self._known: dict[str, str] = {}  # by field, its last value, if that was long and whole

    def value(self, shown: str, field: str = "") -> str:
        """Return a value as it is `shown`, or a reference to an earlier field that has it."""
        same = next((one for one in (field, *self._known) if self._known.get(one) == shown), None)
        return shown if same is None else "the same" if same == field else f"the same {same}"

    def call(self, name: str, fields: Fields) -> str:
        """Return a message or a call, as in `append(term=3, log=the same)`."""
        text = ""
        for field, shown in fields:
            text += f"{', ' if text else ''}{field}={self.value(shown, field)}"
            is_whole = len(text) < SHOWN_CHARACTERS and "…" not in shown
            if len(shown) >= LONG and is_whole:
                self._known[field] = shown
            else:
                self._known.pop(field, None)
        return f"{name}({shorten(text)})"
