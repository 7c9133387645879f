"""Detect whether a node checks itself, so that a run without an exception is evidence."""

import re
from typing import TYPE_CHECKING

from ringscope.workloads.vacuous import may_raise

if TYPE_CHECKING:
    from ringscope.nodes.loading.code import NodeCode

_ASSERTION = re.compile(r"(^|[:;])[ \t]*(assert\b|raise AssertionError)", re.MULTILINE)


def checks_itself(code: "NodeCode") -> bool:
    """Return whether the author of `code` relies on exceptions to find its bugs.

    That is so if the class says `properties = []`, or if a handler can reach an `assert` or a
    `raise`. An assertion in a method that nothing calls does not count.
    """
    if code.cls.properties is not None:
        return True
    if code.ignored_conditions:  # The author expects more to be checked.
        return False
    if code.language == "program" and (files := code.sources):
        others = (data for path, data in files.data.items() if path.endswith(".py"))
        texts = [*files.modules.values(), *(data.decode(errors="replace") for data in others)]
        return any(map(_ASSERTION.search, texts))
    codes = [function.__code__ for function in code.functions]
    used_names = {name for compiled in codes for name in compiled.co_names}
    # Functions outside the class can be called in too many ways, such as through a table.
    return any(
        may_raise(function, codes)
        for function in code.functions
        if code.is_handler(name := function.__name__)
        or name not in code.members
        or not used_names.isdisjoint((name, "getattr"))
    )
