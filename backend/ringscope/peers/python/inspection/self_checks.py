"""Detect whether a node checks itself, so that a run without an exception is evidence."""

import re
from functools import lru_cache
from types import FunctionType

from ringscope.peers.python.loading.sources import NodeSources
from ringscope.workloads.vacuous import may_raise

_ASSERTION = re.compile(r"(^|[:;])[ \t]*(assert\b|raise AssertionError)", re.MULTILINE)


def has_assertion(files: NodeSources) -> bool:
    """Return whether one of a program's Python files contains an assertion."""
    others = (data for path, data in files.data.items() if path.endswith(".py"))
    texts = [*files.modules.values(), *(data.decode(errors="replace") for data in others)]
    return any(map(_ASSERTION.search, texts))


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
