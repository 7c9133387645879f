"""Find a missing `return` statement that causes real harm, such as a crash.

For example, `readKey` in the course's template has no `return`. Its caller gets a string that was
never constructed, and crashes a few lines later.
"""

import re
from collections.abc import Iterator, Mapping, Sequence

from ringscope.peers.cpp.compiler_errors import Diagnostic
from ringscope.peers.cpp.lines import CodeLocation
from ringscope.peers.cpp.text import methods, without_comments

#: Matches return types that are strings, pointers, references or templates. A missing number causes
#: no crash, and most solutions have functions that fail to return one.
_OBJECT = re.compile(r"string|[*&<]")


def missing_returns(
    texts: Mapping[str, str], warnings: Sequence[Diagnostic], stack: Sequence[CodeLocation]
) -> Iterator[CodeLocation]:
    """Yield the last line of each method whose missing `return` may have caused a crash.

    `stack` is the call stack of the crash, and `warnings` come from the compiler. A method
    qualifies if it is declared to return a string, pointer or similar, and a function in `stack`
    calls it.
    """
    callers = "".join(_method_at(texts.get(frame.file, ""), frame.line)[2] for frame in stack)
    for warning in warnings:
        if warning.kind == "return-type":
            returned, name, _ = _method_at(texts[warning.file], warning.line)
            is_running = any(frame.function == name for frame in stack)
            if _OBJECT.search(returned) and f"{name}(" in callers and not is_running:
                yield CodeLocation(warning.file, warning.line, name)


def is_used(texts: Mapping[str, str], warning: Diagnostic) -> bool:
    """Return whether any code seems to use the result of a method that lacks a `return`.

    `warning` is the compiler's warning about that method. `texts` has the source files by path.
    """
    name = _method_at(texts[warning.file], warning.line)[1]
    use = re.compile(rf"[=(,!&|?<]\s*(?:\w+\s*(?:->|\.)\s*)?{re.escape(name)}\s*\(")
    return bool(name) and any(use.search(without_comments(text)) for text in texts.values())


def _method_at(text: str, line: int) -> tuple[str, str, str]:
    """Return `(return type, name, code after the name)` for the method around `line`."""
    for name, first, code in reversed(list(methods(text))):
        if first <= line:
            returned, _, rest = code.partition(name)
            return returned, name.partition("::")[2], rest
    return "", "", ""
