"""Import modules and compile regular expressions on first use.

Imports take most of the time of a short command, and each command needs only a few of them.
"""

import re
from collections.abc import Callable, Collection, Sequence
from importlib import import_module
from typing import Any, AnyStr, cast


class _LazyPattern:
    def __init__(self, *arguments: Any) -> None:
        self._arguments = arguments

    def __getattr__(self, name: str) -> object:
        # `copy` and `pickle` look up such names before `_arguments` is set.
        if name.startswith("_"):
            raise AttributeError(name)
        found = vars(self)[name] = getattr(re.compile(*self._arguments), name)
        return found


def lazy_pattern[AnyStr: (bytes, str)](pattern: AnyStr, flags: int = 0) -> re.Pattern[AnyStr]:
    """Return a proxy for `re.compile(pattern, flags)` that compiles the pattern on first use.

    Call its methods directly. Functions such as `re.sub` do not accept the proxy.
    """
    return cast("re.Pattern[AnyStr]", _LazyPattern(pattern, flags))


def lazy_names(
    package: str, names: Collection[str], modules: Sequence[str]
) -> Callable[[str], object]:
    """Return a module `__getattr__` for `package` that imports each of `names` on first use.

    To find a name, it imports the submodules listed in `modules` one by one, until one has the
    name. So list the submodules that load fastest first.
    """

    def find(name: str) -> object:
        if name in names:
            for module in modules:
                defined = vars(import_module(f"{package}.{module}"))
                if name in defined:
                    return defined[name]
        raise AttributeError(f"module {package!r} has no attribute {name!r}")

    return find
