"""An operation of a node's workload.  One class serves all, since a line says all about it."""

from functools import lru_cache
from typing import Any, Self

from ringscope.actions.action import Parameter
from ringscope.actions.line_parser import LineParser, quote_word
from ringscope.actions.operations import ClientOperation


class Request(ClientOperation, of_store=False):
    """A client asks for the operation `kind` with the arguments `words`.

    key: the object that it concerns; only with `has_key` is that on the line.
    writes: whether it may change the object.
    """

    kind: str  # type: ignore[misc]
    words: tuple[str, ...] = ()
    has_key: bool = False
    writes: bool = True  # type: ignore[misc]

    needs_key, stores, is_exclusive, rounds, operand_names = False, False, False, 0, ()

    @classmethod
    def parameters(cls) -> tuple[Parameter, ...]:  # type: ignore[override]
        """Only `via`: the workload knows the others."""
        return ClientOperation.parameters()[-1:]

    @classmethod
    def parse(cls, line: LineParser) -> Self:
        """Return what a line says to one who does not know the workload, as of a recording."""
        words = []
        while line.words and not line.next_is("VIA"):
            words.append(line.take_text("an argument"))
        via = cls.parse_via(line)
        return cls(line.tick, key="", via=via, kind=line.verb.lower(), words=tuple(words))

    @classmethod
    def parse_via(cls, line: LineParser) -> int | None:
        """Take the end of a line: nothing, or `VIA` and a peer."""
        via: int | None
        [via] = cls._values(line)
        return via

    def replace(self, **values: Any) -> Self:
        """Return the same with other `values`; an object without a key keeps its name."""
        return super().replace(**values if self.has_key else values | {"key": self.key})

    @property
    def operands(self) -> tuple[str, ...]:
        """Its arguments."""
        return self.words

    @property
    def request(self) -> str:
        """Its line without tick and `VIA`, and with the verb in lower case: `write x 3`."""
        return request_text(self.kind, (self.key, *self.words) if self.has_key else self.words)

    @property
    def text(self) -> str:
        """The line without its tick."""
        via = f" VIA {self.via}" if self.via else ""
        return self.kind.upper() + self.request[len(self.kind) :] + via


@lru_cache(maxsize=1024)
def request_text(kind: str, words: tuple[str, ...]) -> str:
    """Return `Request.request` of an operation; `words` begin with its key, if it has one."""
    return " ".join([kind, *(quote_word(word, is_key=True) for word in words)])
