"""What holds for every class that a user writes: a node, a workload or a measure."""

from collections.abc import Hashable, Mapping
from contextlib import suppress
from copy import deepcopy
from inspect import isasyncgenfunction, iscoroutinefunction, isgeneratorfunction
from types import FunctionType
from typing import Any


def own_members(cls: type, *ours: type) -> dict[str, Any]:
    """Return the methods and attributes that the author gave to a class and its bases."""
    bases = [base for base in reversed(cls.__mro__) if base not in (object, *ours)]
    found = {name: value for base in bases for name, value in vars(base).items()}
    return {name: value for name, value in found.items() if name[:2] != "__" or name == "__init__"}


def own_copies(members: Mapping[str, Any]) -> dict[str, Any]:
    """Return copies of the state among the members of a class, which all its objects would share.

    An object that is compared by identity is left out: a copy of it would equal no other.
    """
    copies = {}
    for name, value in members.items():
        if _is_state(value):
            with suppress(Exception):  # it holds a file or a lock, or is only a view
                copies[name] = deepcopy(value)
    return copies


def _is_state(value: object) -> bool:
    """Return whether it can change and is compared by content; Python gives those no hash."""
    if isinstance(value, tuple):
        return any(map(_is_state, value))
    return not isinstance(value, Hashable)


def is_deferred(function: object) -> bool:
    """Return whether a call of it executes none of its lines, because of `async` or `yield`."""
    kinds = iscoroutinefunction, isgeneratorfunction, isasyncgenfunction
    return any(is_kind(function) for is_kind in kinds)


def never_runs(name: str) -> str:
    """Return what to tell the author of a function that `is_deferred`."""
    return f"{name} must return at once, without async or yield"


def closure_values(function: FunctionType) -> list[Any]:
    """Return the values that `function` closes over, without variables that have no value yet."""
    values = []
    for cell in function.__closure__ or ():
        with suppress(ValueError):
            values.append(cell.cell_contents)
    return values
