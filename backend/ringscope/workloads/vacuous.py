"""Determine from the bytecode whether a user's invariant, `judge` or handler can ever fail."""

from collections.abc import Collection, Sequence
from dis import get_instructions
from functools import lru_cache
from types import CodeType, FunctionType
from typing import Any


def returns_only(function: Any, constants: Collection[object]) -> bool:
    """Return True if the bytecode proves that `function` can only return one of `constants`."""
    if (code := getattr(function, "__code__", None)) is None or code.co_freevars:
        return False
    before = None
    for instruction in get_instructions(code):
        if instruction.opname == "YIELD_VALUE":
            return False
        if instruction.opname == "RETURN_VALUE":
            is_allowed = before and "CONST" in before.opname and before.argval in constants
            if not is_allowed or instruction.is_jump_target:
                return False
        before = instruction
    return True


def may_raise(function: Any, codes: Sequence[CodeType]) -> bool:
    """Return whether `function` or a helper that it uses contains a `raise` or an assertion.

    `codes` are the code objects of the possible helpers, which are matched by name.
    """
    reached = [function.__code__]
    names = set[str]()
    for part in reached:  # The list grows during the loop.
        new = set(part.co_names) - names
        names |= new
        reached += (code for code in codes if code.co_name in new)
        reached += (constant for constant in part.co_consts if isinstance(constant, CodeType))
    raises = (
        instruction.opname == "RAISE_VARARGS"
        for part in reached
        for instruction in get_instructions(part)
    )
    return any(raises) or any("assert" in name.lower() for name in names)


def can_fail(function: Any, codes: Sequence[CodeType], passing: Collection[object]) -> bool:
    """Return whether `function` may raise on purpose or return a value that is not in `passing`.

    `codes` are the code objects of the helpers that it may call.
    """
    return not returns_only(function, passing) or may_raise(function, codes)


@lru_cache(maxsize=16)  # A search calls this after every batch.
def can_raise(functions: tuple[FunctionType, ...], helpers: frozenset[str]) -> bool:
    """Return whether one of a node's `functions` has an `assert` or a `raise`.

    The methods named in `helpers` count only if the code may call them. Functions outside the
    class always count, because they can be called in too many ways, such as through a table.
    """
    codes = [function.__code__ for function in functions]
    used_names = {name for compiled in codes for name in compiled.co_names}
    return any(
        may_raise(function, codes)
        for function in functions
        if function.__name__ not in helpers or used_names & {function.__name__, "getattr"}
    )
