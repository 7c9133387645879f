"""Helpers for inspecting the classes that users write: nodes, workloads and measures."""

__lazy_modules__ = ["copy"]

import ast
from collections.abc import Hashable, Mapping
from contextlib import suppress
from copy import deepcopy
from inspect import isasyncgenfunction, iscoroutinefunction, isgeneratorfunction
from types import FunctionType
from typing import Any

#: The digest of a user's class includes the module paths of the parts of Ringscope that it uses.
#: Digests are stored in run ids and sweeps, so each package keeps the path that was first stored.
_STORED_PATHS = {
    "checking.history": "history",
    "checking.properties": "history.properties",
    "peers.programs": "nodes.programs",
    "peers.python": "nodes",
    "peers.ring": "protocol.ring",
    "simulation.faults": "faults",
    "simulation.scenario": "scenario",
}


def with_stored_paths(description: str) -> str:
    """Replace Ringscope's module paths in the description of a class, before it is hashed."""
    for current, stored in _STORED_PATHS.items():
        description = description.replace(f"'ringscope.{current}", f"'ringscope.{stored}")
    return description


def own_members(cls: type, *library_bases: type) -> dict[str, Any]:
    """Return the methods and attributes that the user defined in `cls` and its bases, by name.

    The base classes in `library_bases` are skipped. So are dunder names, except for `__init__`.
    """
    bases = [base for base in reversed(cls.__mro__) if base not in (object, *library_bases)]
    found = {name: value for base in bases for name, value in vars(base).items()}
    return {name: value for name, value in found.items() if name[:2] != "__" or name == "__init__"}


def own_copies(members: Mapping[str, Any]) -> dict[str, Any]:
    """Return deep copies of the mutable values in `members`, which are a class's attributes.

    This gives each instance its own lists and dicts. A value counts as mutable if it is unhashable,
    or is a tuple with such an item. Values that cannot be copied are left out.
    """
    copies = {}
    for name, value in members.items():
        if _is_state(value):
            with suppress(Exception):  # Files, locks and views cannot be copied.
                copies[name] = deepcopy(value)
    return copies


def _is_state(value: object) -> bool:
    """Return whether `value` is unhashable data, such as a list, or is a tuple that contains any.

    Objects that compare by identity do not count, because copying them would break `==`.
    """
    if isinstance(value, tuple):
        return any(map(_is_state, value))
    return not isinstance(value, Hashable)


def is_deferred(function: object) -> bool:
    """Return whether `function` uses `async` or `yield`, so that a call does not run its body."""
    kinds = iscoroutinefunction, isgeneratorfunction, isasyncgenfunction
    return any(is_kind(function) for is_kind in kinds)


def never_runs(name: str) -> str:
    """Return the error message for a function `name` that wrongly uses `async` or `yield`."""
    return f"{name} must return immediately, so it cannot use async or yield"


def closure_values(function: FunctionType) -> list[Any]:
    """Return the values of the variables in the closure of `function`, skipping unassigned ones."""
    values = []
    for cell in function.__closure__ or ():
        with suppress(ValueError):
            values.append(cell.cell_contents)
    return values


def parse_or_empty(source: str) -> ast.Module:
    """Return the syntax tree of `source`, or an empty module if it has a syntax error.

    A notebook cell may contain syntax that is not Python, and so may a file that is never imported.
    """
    try:
        return ast.parse(source)
    except SyntaxError:
        return ast.Module([], [])
