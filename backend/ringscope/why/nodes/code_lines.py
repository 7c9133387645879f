"""What the lines of a node's code mention, read from its bytecode, as it may have no file."""

import dis
from collections import defaultdict
from functools import lru_cache
from types import CodeType
from typing import NamedTuple

_MUTATORS = frozenset({
    "add", "append", "appendleft", "clear", "difference_update", "discard", "extend", "insert",
    "pop", "popitem", "popleft", "remove", "setdefault", "sort", "update",
})  # fmt: skip
_WRITES = ("STORE_ATTR", "DELETE_ATTR", "STORE_SUBSCR", "DELETE_SUBSCR", "STORE_SLICE")


class CodeLine(NamedTuple):
    """A line of the author's code that has run; `file`: as messages name it."""

    code: CodeType
    number: int
    file: str

    @property
    def mentions(self) -> "LineMentions":
        """What it mentions and does."""
        return _mentions(self.code).get(self.number, _NOTHING)


class LineMentions(NamedTuple):
    """The attributes and texts that a line names, and whether it `writes` or `tests` something.

    names: those `words` that are no texts; `role == "leader"` does not read the attribute `leader`.
    """

    words: frozenset[str]
    names: frozenset[str]
    writes: bool
    tests: bool


_NOTHING = LineMentions(frozenset(), frozenset(), False, False)


@lru_cache(maxsize=1024)
def _mentions(code: CodeType) -> dict[int, LineMentions]:
    starts, number = dict(dis.findlinestarts(code)), code.co_firstlineno
    by_line: dict[int, list[dis.Instruction]] = defaultdict(list)
    for one in dis.get_instructions(code):
        number = starts.get(one.offset) or number
        by_line[number].append(one)
    found = {}
    for number, some in by_line.items():
        named = [one.argval for one in some if one.opcode in dis.hasname]
        names = frozenset(named)
        for constant in (
            code.co_consts[one.arg or 0] for one in some if one.opcode in dis.hasconst
        ):
            # The names of keyword arguments are one constant, a tuple.
            named += constant if type(constant) is tuple else [constant]
        words = frozenset(one for one in named if isinstance(one, str))
        writes = bool(words & _MUTATORS) or any(one.opname in _WRITES for one in some)
        tests = any("JUMP" in one.opname and "_IF_" in one.opname for one in some)
        found[number] = LineMentions(words, names, writes, tests)
    return found
