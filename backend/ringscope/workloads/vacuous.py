"""Tells from its bytecode whether a user's check can fail at all: an invariant, or a `judge`."""

from collections.abc import Collection, Sequence
from dis import get_instructions
from types import CodeType
from typing import Any


def returns_only(function: Any, constants: Collection[object]) -> bool:
    """Return whether a function is sure to return one of these constants, if it returns."""
    if (code := getattr(function, "__code__", None)) is None or code.co_freevars:
        return False
    before = None
    for one in get_instructions(code):
        if one.opname == "YIELD_VALUE":
            return False
        constant = one if one.opname == "RETURN_CONST" else before
        if one.opname in ("RETURN_CONST", "RETURN_VALUE"):
            if not (constant and "CONST" in constant.opname and constant.argval in constants):
                return False
            if one.opname == "RETURN_VALUE" and one.is_jump_target:
                return False
        before = one
    return True


def may_raise(function: Any, codes: Sequence[CodeType]) -> bool:
    """Return whether a function may raise on purpose; `codes`: of helpers that it may call."""
    reached, names = [function.__code__], set[str]()
    for part in reached:  # grows
        new = {*part.co_names} - names
        names |= new
        reached += (one for one in codes if one.co_name in new)
        reached += (one for one in part.co_consts if isinstance(one, CodeType))
    raises = (one.opname == "RAISE_VARARGS" for part in reached for one in get_instructions(part))
    return any(raises) or any("assert" in name.lower() for name in names)


def can_fail(function: Any, codes: Sequence[CodeType], passing: Collection[object]) -> bool:
    """Return whether a function may raise on purpose, or return anything but `passing` results."""
    return not returns_only(function, passing) or may_raise(function, codes)
