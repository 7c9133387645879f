"""Compile regular expressions on first use.

Compiling them at import would slow down every command, although each needs only a few of them.
"""

import re
from typing import Any, cast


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
