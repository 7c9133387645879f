"""Modules and regular expressions that are made at their first use.

Importing takes most of the time of a short command, and a command needs few of either.
"""

import re
from collections.abc import Callable, Collection, Sequence
from importlib import import_module
from typing import Any, AnyStr, cast


class _LazyPattern:
    def __init__(self, *arguments: Any) -> None:
        self._arguments = arguments

    def __getattr__(self, name: str) -> object:
        if name.startswith("_"):  # `copy` and `pickle` ask an object that has no arguments yet
            raise AttributeError(name)
        found = vars(self)[name] = getattr(re.compile(*self._arguments), name)
        return found


def lazy_pattern(pattern: AnyStr, flags: int = 0) -> re.Pattern[AnyStr]:
    """Return what has the methods of `re.compile(pattern, flags)`, and compiles when one is used.

    The functions of `re` do not take it.
    """
    return cast("re.Pattern[AnyStr]", _LazyPattern(pattern, flags))


def lazy_names(
    package: str, names: Collection[str], modules: Sequence[str]
) -> Callable[[str], object]:
    """Return the `__getattr__` of a package whose `names` are in its `modules`.

    The modules are imported in their order until one has the name, so the cheap ones come first.
    """

    def find(name: str) -> object:
        for module in modules if name in names else ():
            if name in (found := vars(import_module(f"{package}.{module}"))):
                return found[name]
        raise AttributeError(f"module {package!r} has no attribute {name!r}")

    return find
