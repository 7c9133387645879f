"""Freeze a class from a notebook or a script, so that later cells cannot change an earlier run.

The digest of such a class is computed from its bytecode. Unlike the digest of a file, it therefore
differs between Python versions.
"""

import linecache
import re
from collections.abc import Collection
from contextlib import suppress
from copy import deepcopy
from dataclasses import fields, replace
from dis import get_instructions
from functools import lru_cache
from types import CodeType, FunctionType, ModuleType
from typing import Any, cast

from ringscope.peers.python.assumptions import Assumptions
from ringscope.peers.python.inspection.own_code import is_own
from ringscope.peers.python.layout import RingLayout
from ringscope.peers.python.loading.loop_guard import compile_guarded, nested_code
from ringscope.peers.python.node import Node
from ringscope.peers.python.values import describe, is_plain_container
from ringscope.support.user_classes import (
    closure_values,
    own_copies,
    own_members,
    with_stored_paths,
)

#: The assumptions that are part of a fingerprint even if they have their default values. Never
#: extend these lists, or a new assumption changes the run ids of classes that do not use it.
ASSUMPTIONS_OF_0_11 = (
    "loss", "duplication", "reordering", "delay", "crashes", "power_cuts", "restarts",
    "partial_steps", "skew", "peers",
)  # fmt: skip
_ASSUMPTIONS_OF_0_12 = (*ASSUMPTIONS_OF_0_11, "reliable")


def freeze(cls: type[Node]) -> tuple[type[Node], str, str]:
    """Copy `cls`, so that later notebook cells cannot change it.

    Returns `(copy, fingerprint of the class, fingerprint of the functions in its closures)`. The
    fingerprints identify this version of the code. The copy is a subclass with its own globals and
    with guards against endless loops.
    """
    freezer = _Freezer()
    members = {name: freezer.copy(name, value) for name, value in own_members(cls, Node).items()}
    for base in cls.__bases__:  # `super()` can reach these.
        freezer.copy("base", base)
    frozen = type(cls.__name__, (cls,), members | own_copies(members) | {"__doc__": cls.__doc__})
    known = len(freezer.fingerprint)
    for function in freezer.enclosed:  # The list grows during the loop.
        freezer.copy("enclosed", function)
    of_class, of_closures = (
        without_default_assumptions(with_stored_paths("\n".join(lines)), _ASSUMPTIONS_OF_0_12)
        for lines in (freezer.fingerprint[:known], freezer.fingerprint[known:])
    )
    return frozen, of_class, of_closures


def without_default_assumptions(fingerprint: str, kept: Collection[str]) -> str:
    """Remove the assumptions that have their default values from `fingerprint`, except `kept`."""
    # A value may be a tuple, so the pattern skips one level of brackets.
    start = r"(\bAssumptions\(loss=(?:[^()]|\([^()]*\))*?)"
    for field in fields(Assumptions):
        if field.name not in kept:
            default = re.escape(f", {field.name}={describe(field.default)}")
            fingerprint = re.sub(rf"{start}{default}(?=[,)])", r"\1", fingerprint)
    return fingerprint


class _Freezer:
    def __init__(self) -> None:
        self.fingerprint: list[str] = []
        self.enclosed: list[FunctionType] = []
        self._globals: dict[int, dict[str, Any]] = {}  # Keyed by the id of the original globals.
        self._classes: set[type | ModuleType] = set()

    def copy(self, name: str, value: Any) -> Any:
        self.fingerprint.append(name)
        if isinstance(value, staticmethod | classmethod):
            return type(value)(self.copy(name, value.__func__))
        if isinstance(value, property):
            if value.fdel:  # The ids of stored runs do not cover deleters, as with closures.
                self.enclosed.append(cast(FunctionType, value.fdel))
            return property(self.copy(name, value.fget), self.copy(name, value.fset), value.fdel)
        if type(value) is RingLayout:
            return self._layout(value)
        if isinstance(value, FunctionType):
            return self._function(value)
        if isinstance(value, type) and value not in self._classes:
            self._classes.add(value)
            for member_name, member in own_members(value, Node).items():
                self.copy(member_name, member)
        elif not isinstance(value, ModuleType):
            self.fingerprint.append(describe(value))
        elif is_own(value.__name__) and value not in self._classes:
            self._classes.add(value)
            for member_name, member in vars(value).items():
                if not member_name.startswith("__"):
                    self._note(member_name, member)
        return deepcopy(value) if is_plain_container(value) else value

    def _layout(self, layout: RingLayout) -> RingLayout:
        # It may be a cached function, a `partial`, or the `get` of a dict.
        for function in layout.peer, layout.key:
            for part in "__wrapped__", "func", "args", "keywords", "__self__":
                self.copy(part, getattr(function, part, None))
        return replace(
            layout, **{name: self.copy(name, value) for name, value in vars(layout).items()}
        )

    def _note(self, name: str, value: Any) -> None:
        """Add `value` to the fingerprint, unless it is a function or class from a library."""
        if not callable(value) or is_own(getattr(value, "__module__", None) or "builtins"):
            self.copy(name, value)

    def _function(self, function: FunctionType) -> FunctionType:
        original = function.__globals__
        names = self._globals.setdefault(id(original), {"__name__": original.get("__name__")})
        for code in nested_code(function.__code__):
            self.fingerprint.append(describe((code.co_code, code.co_varnames, _words(code))))
            for name in code.co_names:
                if name not in original or name in names:
                    continue
                value = names[name] = original[name]  # This ends the recursion of `copy`.
                if callable(value) and getattr(value, "__module__", "") != function.__module__:
                    self._note(name, value)
                else:
                    names[name] = self.copy(name, value)
        cells = closure_values(function)
        self.fingerprint.append(describe((function.__defaults__, function.__kwdefaults__, cells)))
        for captured in cells:
            is_users_function = type(captured) is FunctionType and is_own(str(captured.__module__))
            if is_users_function and captured not in self.enclosed:
                self.enclosed.append(captured)
        code = _guarded(function.__code__)
        closure = function.__closure__
        copy = FunctionType(code, names, function.__name__, function.__defaults__, closure)
        copy.__kwdefaults__ = function.__kwdefaults__
        return copy


def _words(code: CodeType) -> object:
    constants = [const for const in code.co_consts if not isinstance(const, CodeType)]
    return code.co_names, code.co_freevars, constants


def is_compiled_from(code: CodeType, source: str) -> bool:
    """Return whether `code` seems to come from `source`, via `compile` or `compile_guarded`."""
    with suppress(SyntaxError, KeyError):
        pair = _compiled(source, code.co_filename)[code.co_qualname, code.co_firstlineno]
        return any(_is_alike(variant, code) for variant in pair)
    return False


def _guarded(code: CodeType) -> CodeType:
    """Recompile `code` so that an endless loop raises an error.

    Returns `code` itself if its source is missing or has changed.
    """
    source = "".join(linecache.getlines(code.co_filename))
    with suppress(SyntaxError, KeyError):
        plain, guarded = _compiled(source, code.co_filename)[code.co_qualname, code.co_firstlineno]
        if _is_alike(plain, code):
            return guarded
    return code


def _is_alike(code: CodeType, other: CodeType) -> bool:
    return _words(code) == _words(other) and _operators(code) == _operators(other)


def _operators(code: CodeType) -> list[str]:
    return [instr.argrepr for instr in get_instructions(code) if instr.opname.endswith("_OP")]


@lru_cache(maxsize=4)
def _compiled(source: str, filename: str) -> dict[tuple[str, int], tuple[CodeType, CodeType]]:
    plain = nested_code(compile(source, filename, "exec", dont_inherit=True))
    pairs = zip(plain, nested_code(compile_guarded(source, filename)), strict=True)
    return {(code.co_qualname, code.co_firstlineno): (code, guarded) for code, guarded in pairs}
