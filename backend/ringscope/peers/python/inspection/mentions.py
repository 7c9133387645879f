"""Search the bytecode of a node and its helpers for `members`, `replicas` and `disk`.

Together with a short test run, this shows which features of `Node` a class uses. Runs that release
0.8 has stored rely on this search alone.
"""

from collections.abc import Collection, Container, Iterator
from dis import get_instructions, hasjabs, hasjrel, hasname
from inspect import isfunction
from types import CodeType
from typing import Any, NamedTuple

from ringscope.peers.python.loading.loop_guard import nested_code
from ringscope.peers.python.node import Node
from ringscope.support.user_classes import closure_values

_NAMES = frozenset({"members", "replicas", "disk"})
#: The feature that a node uses if it assigns, or its class defines, one of these names.
_USE_IF_ASSIGNED = {"members": "members=", "disk": "disk", "members_changed": "members"}
_JUMPS = frozenset({*hasjrel, *hasjabs})


class _Mention(NamedTuple):
    """One occurrence of `members`, `replicas` or `disk` in the bytecode.

    Attributes:
        is_set: Whether it is an assignment, such as `self.members = ...`.
        is_conditional: Whether its line may run without reaching it, as in `x and self.disk`.
    """

    name: str
    is_set: bool
    code: CodeType
    line: int | None
    is_conditional: bool


class Mentions:
    """The names that a node class and its helper functions use, found without running them.

    `members` has the names that the class defines. `codes` lists all code objects that were
    searched.
    """

    def __init__(self, cls: type[Node], members: Collection[str]) -> None:
        self.codes = list(_reachable_code(cls, set()))
        self._members = members
        self._found = [mention for code in self.codes for mention in _mentions(code)]
        self._codes = {mention.code for mention in self._found}

    def has_name(self, name: str) -> bool:
        """Return whether the node's code reads or sets an attribute or a global called `name`."""
        return any(name in code.co_names for code in self.codes)

    def is_in(self, code: CodeType) -> bool:
        """Return whether `code` mentions `members`, `replicas` or `disk`."""
        return code in self._codes

    def uses(self, executed: Container[tuple[object, int | None]] = ()) -> set[str]:
        """Return the features that the code names: "members", "members=", "replicas" or "disk".

        "members=" is an assignment. `executed` has the (code, line) pairs that a test run covered.
        They are skipped, since that run saw what they really use. A line like `x and self.disk` is
        not skipped, because only a part of it may have run.
        """
        left = [m for m in self._found if m.is_conditional or (m.code, m.line) not in executed]
        assigned = {mention.name for mention in left if mention.is_set} | set(self._members)
        ever_assigned = {mention.name for mention in self._found if mention.is_set}
        only_read = {mention.name for mention in left} - ever_assigned - assigned
        implied = {use for name, use in _USE_IF_ASSIGNED.items() if name in assigned}
        return only_read | implied


def _mentions(code: CodeType) -> Iterator[_Mention]:
    if _NAMES.isdisjoint(code.co_names):
        return
    loaded: object = None  # The last name that the previous instruction loaded, in a tuple.
    with_jumps = set[int | None]()
    for instr in get_instructions(code):
        line = instr.positions.lineno if instr.positions else None
        if instr.opcode in _JUMPS:
            with_jumps.add(line)
        elif instr.opcode in hasname and instr.argval in _NAMES:
            is_set = instr.opname == "STORE_ATTR" and loaded in (code.co_varnames[:1], ("self",))
            yield _Mention(instr.argval, is_set, code, line, line in with_jumps)
        loaded = instr.argval[-1:] if isinstance(instr.argval, tuple) else (instr.argval,)


def _reachable_code(value: Any, seen: set[int]) -> Iterator[CodeType]:
    """Yield the code objects of a class, and of the functions that it uses from the same module."""
    value = getattr(value, "fget", None) or getattr(value, "__func__", value)
    if id(value) in seen or value is Node:
        return
    seen.add(id(value))
    inner: list[object] = []
    if isinstance(value, type):
        inner = [
            *value.__bases__,
            *(member for member in vars(value).values() if not isinstance(member, type)),
        ]
    elif isfunction(value):
        codes = list(nested_code(value.__code__))
        yield from codes
        used = [value.__globals__.get(name) for code in codes for name in code.co_names]
        used += closure_values(value)  # A decorator keeps the original function in a closure.
        inner = [func for func in used if isfunction(func) and func.__module__ == value.__module__]
    for child in inner:
        yield from _reachable_code(child, seen)
