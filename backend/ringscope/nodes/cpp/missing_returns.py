"""Finds the missing `return` that matters, such as the one behind a crash.

The template's `readKey` has none.  Its caller gets a string that was never made, and crashes some
lines later.
"""

import re
from collections.abc import Iterator, Mapping, Sequence

from ringscope.nodes.cpp.compiler_errors import Diagnostic
from ringscope.nodes.cpp.lines import Place
from ringscope.nodes.cpp.text import methods, without_comments

#: A number that was never set crashes nothing, and most solutions return some.
_OBJECT = re.compile(r"string|[*&<]")


def missing_returns(
    texts: Mapping[str, str], warnings: Sequence[Diagnostic], stack: Sequence[Place]
) -> Iterator[Place]:
    """Yield the ends of methods that fail to return an object to a function in `stack`."""
    callers = "".join(_method_at(texts.get(one.file, ""), one.line)[2] for one in stack)
    for warning in warnings:
        if warning.kind == "return-type":
            returned, name, _ = _method_at(texts[warning.file], warning.line)
            is_running = any(one.function == name for one in stack)
            if _OBJECT.search(returned) and f"{name}(" in callers and not is_running:
                yield Place(warning.file, warning.line, name)


def is_used(texts: Mapping[str, str], warning: Diagnostic) -> bool:
    """Return whether a caller looks at the result of the method that lacks a `return`."""
    name = _method_at(texts[warning.file], warning.line)[1]
    use = re.compile(rf"[=(,!&|?<]\s*(?:\w+\s*(?:->|\.)\s*)?{re.escape(name)}\s*\(")
    return bool(name) and any(use.search(without_comments(text)) for text in texts.values())


def _method_at(text: str, line: int) -> tuple[str, str, str]:
    """Return result type, name and remaining code of the last method that begins by a line."""
    for name, first, code in reversed([*methods(text)]):
        if first <= line:
            returned, _, rest = code.partition(name)
            return returned, name.partition("::")[2], rest
    return "", "", ""
