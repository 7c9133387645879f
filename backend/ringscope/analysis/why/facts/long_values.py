"""Keep the sentences of an explanation short, by writing "the same" for a repeated long value."""

from ringscope.peers.python.values import SHOWN_CHARACTERS, shorten

#: A displayed value with at least this many characters is referred to instead of being repeated.
LONG = 20

#: The fields of a message or the arguments of a handler, as (name, displayed value) pairs.
type Fields = tuple[tuple[str, str], ...]


class LongValues:
    """Formats the values of one sentence, and writes `the same log` for a repeated long value.

    Use a new instance for each sentence, and pass the values in the order in which they appear.
    """

    def __init__(self) -> None:
        # The last value of each field, if it was long and not truncated.
        self._known: dict[str, str] = {}

    def value(self, shown: str, field: str = "") -> str:
        """Return the displayed value `shown`, or a phrase such as `the same log` if it is a repeat.

        `field` is the name of the field that holds the value, if any.
        """
        if self._known.get(field) == shown:
            return "the same"
        for name, known in self._known.items():
            if known == shown:
                return f"the same {name}"
        return shown

    def call(self, name: str, fields: Fields) -> str:
        """Format a message or a call, as in `append(term=3, log=the same)`.

        Its long values are remembered, so that later parts of the sentence can refer to them.
        """
        text = ""
        for field, shown in fields:
            if text:
                text += ", "
            text += f"{field}={self.value(shown, field)}"
            is_whole = len(text) < SHOWN_CHARACTERS and "…" not in shown
            if len(shown) >= LONG and is_whole:
                self._known[field] = shown
            else:
                self._known.pop(field, None)
        return f"{name}({shorten(text)})"
