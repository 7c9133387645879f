"""Find the names that each line of a node's code uses.

This reads the bytecode, because the code may have no source file.
"""

import dis
from collections import defaultdict
from collections.abc import Iterator
from functools import lru_cache
from types import CodeType
from typing import NamedTuple

_MUTATORS = frozenset({
    "add", "append", "appendleft", "clear", "difference_update", "discard", "extend", "insert",
    "pop", "popitem", "popleft", "remove", "setdefault", "sort", "update",
})  # fmt: skip
_WRITES = ("STORE_ATTR", "DELETE_ATTR", "STORE_SUBSCR", "DELETE_SUBSCR", "STORE_SLICE")


class CodeLine(NamedTuple):
    """A line of the user's code that was executed. `file` is the file name as shown to users."""

    code: CodeType
    number: int
    file: str

    @property
    def mentions(self) -> "LineMentions":
        """The names and strings that this line uses, and whether it writes or branches."""
        return _mentions(self.code).get(self.number, _NOTHING)


class LineMentions(NamedTuple):
    """What the bytecode of one line refers to and does.

    Attributes:
        words: The names of attributes and globals, plus the string constants.
        names: The same without the string constants. For `self.role == "leader"`, this has `role`
            but not `leader`.
        writes: Whether the line sets or deletes an attribute or item, or uses a mutating method.
        tests: Whether the line has a conditional jump.
        loads: The attributes that the line reads.
    """

    words: frozenset[str]
    names: frozenset[str]
    writes: bool
    tests: bool
    loads: frozenset[str] = frozenset()


_NOTHING = LineMentions(frozenset(), frozenset(), writes=False, tests=False)


@lru_cache(maxsize=1024)
def _mentions(code: CodeType) -> dict[int, LineMentions]:
    starts = dict(dis.findlinestarts(code))
    number = code.co_firstlineno
    by_line: dict[int, list[dis.Instruction]] = defaultdict(list)
    for instruction in dis.get_instructions(code):
        number = starts.get(instruction.offset) or number
        by_line[number].append(instruction)
    return {number: _line_mentions(code, ops) for number, ops in by_line.items()}


def _line_mentions(code: CodeType, ops: list[dis.Instruction]) -> LineMentions:
    names = frozenset(op.argval for op in ops if op.opcode in dis.hasname)
    words = frozenset(word for word in (*names, *_constants(code, ops)) if isinstance(word, str))
    writes = bool(words & _MUTATORS) or any(op.opname in _WRITES for op in ops)
    tests = any("JUMP" in op.opname and "_IF_" in op.opname for op in ops)
    loads = names & {op.argval for op in ops if op.opname in ("LOAD_ATTR", "LOAD_METHOD")}
    return LineMentions(words, names, writes, tests, loads)


def _constants(code: CodeType, ops: list[dis.Instruction]) -> Iterator[object]:
    for op in ops:
        if op.opcode in dis.hasconst:
            constant = code.co_consts[op.arg or 0]
            # The names of keyword arguments are one constant, a tuple.
            if type(constant) is tuple:
                yield from constant
            else:
                yield constant
