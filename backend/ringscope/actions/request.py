"""The action class `Request`, which represents any operation that a user's `Workload` defines."""

from functools import lru_cache
from typing import Any, Self

from ringscope.actions.action import Parameter
from ringscope.actions.line_parser import LineParser, quote_word
from ringscope.actions.operations import ClientOperation


class Request(ClientOperation, of_store=False):
    """A client operation that a user's `Workload` defines, such as `WRITE x 3`.

    Attributes:
        kind: The name of the operation, such as "write".
        words: The operation's arguments.
        key: The name of the object that the operation acts on.
        has_key: Whether the key is written on the scenario line.
        writes: Whether the operation may change the object.
    """

    kind: str  # type: ignore[misc]
    words: tuple[str, ...] = ()
    has_key: bool = False
    writes: bool = True  # type: ignore[misc]

    needs_key = False
    stores = False
    is_exclusive = False
    rounds = 0
    operand_names = ()

    @classmethod
    def parameters(cls) -> tuple[Parameter, ...]:  # type: ignore[override]
        """Return the one parameter that requests of all workloads share: `VIA <coordinator>`."""
        return ClientOperation.parameters()[-1:]

    @classmethod
    def parse(cls, line: LineParser) -> Self:
        """Parse a request without knowing its workload, for example when reading a recording.

        All words before `VIA` become arguments, and the key is left empty.
        """
        words = []
        while line.words and not line.next_is("VIA"):
            words.append(line.take_text("an argument"))
        via = cls.parse_via(line)
        return cls(line.tick, key="", via=via, kind=line.verb.lower(), words=tuple(words))

    @classmethod
    def parse_via(cls, line: LineParser) -> int | None:
        """Consume the optional `VIA <peer>` at the end of `line`, and return the peer or None."""
        values: list[int | None] = list(cls._values(line))
        [via] = values
        return via

    def replace(self, **values: Any) -> Self:
        """Return a copy with the given fields replaced.

        A new `key` is ignored if this request is written without a key (`has_key` is false).
        """
        return super().replace(**values if self.has_key else values | {"key": self.key})

    @property
    def operands(self) -> tuple[str, ...]:
        """The operation's arguments, such as `("3",)` for `WRITE x 3` if `x` is the key."""
        return self.words

    @property
    def request(self) -> str:
        """The operation in lower case with its key and arguments, such as `write x 3`."""
        return request_text(self.kind, (self.key, *self.words) if self.has_key else self.words)

    @property
    def text(self) -> str:
        """The timeline line without `AT` and the tick, such as `WRITE x 3 VIA 2`."""
        via = f" VIA {self.via}" if self.via else ""
        return self.kind.upper() + self.request[len(self.kind) :] + via


@lru_cache(maxsize=1024)
def request_text(kind: str, words: tuple[str, ...]) -> str:
    """Format an operation as in `write x 3`. `words` are its key, if any, and its arguments."""
    return " ".join([kind, *(quote_word(word, is_key=True) for word in words)])
