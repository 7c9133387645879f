"""Pick the compiler warnings that often indicate real bugs, and reword them for students."""

import re
from collections.abc import Iterable, Mapping, Sequence
from posixpath import basename

from ringscope.peers.cpp.compiler_errors import Diagnostic
from ringscope.peers.cpp.location import CodeLocation
from ringscope.peers.cpp.text import is_student_file, methods, without_comments

#: Each row has the compiler family ("" for all), the first major version that supports the flags,
#: and the flags.
WARNING_FLAGS = (
    ("", 0, "-Wreturn-type -Wuninitialized -Wsizeof-pointer-memaccess"),
    ("", 0, "-Wparentheses -Wempty-body -Wunused-value"),
    ("", 8, "-Wsizeof-pointer-div -Wsizeof-array-argument -Wtautological-compare"),
    ("", 8, "-Wimplicit-fallthrough"),
    ("g++", 12, "-Warray-compare"),
    ("clang", 0, "-Wreturn-stack-address"),
)
_WARNING = re.compile(r"^(.+?):(\d+):(?:\d+:)? warning: (.*)\[-W([\w-]+)=?\]$", re.MULTILINE)
_LOCAL = "returns the address of a local variable, which no longer exists after the return"
_POINTER = "takes the size of a pointer, not the size of the data that it points to"
#: Messages for code that may work here but fail elsewhere, by the compiler's name for the warning.
#: These warnings are always shown.
_HAZARDS = {
    "return-type": (
        "ends a function without `return`; the program crashes here if `make` builds it with g++ "
        "13 or clang"
    ),
    "uninitialized": "uses a variable that was never set",
    "return-local-addr": _LOCAL,
    "return-stack-address": _LOCAL,
    "sizeof-pointer-memaccess": _POINTER,
}
#: Messages for likely typing mistakes. The code may be intentional, so these warnings are shown
#: only if points are lost.
_LIKELY_TYPOS = {
    "parentheses": "assigns with `=` in a condition; to compare, use `==`",
    "empty-body": (
        "has a `;` right after its condition, so the code that follows runs whether the condition "
        "is true or not"
    ),
    "unused-value": "computes a value, and does nothing with it",
    "unused-comparison": "compares with `==`; to assign, use `=`",
    "sizeof-pointer-div": _POINTER,
    "sizeof-array-argument": _POINTER,
    "tautological-compare": "has a comparison whose result is always the same",
    "array-compare": "compares the addresses of two arrays, not their contents",
    "implicit-fallthrough": (
        "lets one `case` continue into the next `case`, because there is no `break`"
    ),
}
#: Matches return types that are strings, pointers, references or templates. A missing number causes
#: no crash, and most solutions have functions that fail to return one.
_OBJECT = re.compile(r"string|[*&<]")


def find_warnings(printed: str, paths: Iterable[str]) -> tuple[list[Diagnostic], list[Diagnostic]]:
    """Return the warnings in compiler output as (hazards, likely typing mistakes).

    A hazard is code that may fail on another machine. `paths` lists the solution's files.
    Duplicates and warnings about the course's framework files are left out.
    """
    files = {basename(path): path for path in paths if is_student_file(path)}
    return _found(printed, files, _HAZARDS), _found(printed, files, _LIKELY_TYPOS)


def suspects(warnings: Sequence[Diagnostic], texts: Mapping[str, str]) -> list[Diagnostic]:
    """Return the compiler warnings that may explain why a solution has lost points.

    All `warnings` are kept, except for a missing `return` whose result no caller uses. The course's
    template itself has such functions. `texts` has the source files by path.
    """
    found = []
    for warning in sorted(warnings):
        if warning.kind != "return-type":
            found.append(warning)
        elif _is_result_used(texts, warning):
            text = "This line ends a function without `return`, but the function's result is used."
            found.append(warning._replace(text=text))
    return found


def _found(printed: str, files: Mapping[str, str], messages: Mapping[str, str]) -> list[Diagnostic]:
    found = {
        Diagnostic(files[basename(file)], int(line), kind, f"This line {messages[kind]}.")
        for file, line, words, kind in _WARNING.findall(printed)
        if kind in messages and basename(file) in files
        # This warning also covers `a || b && c`, which is not of interest.
        if kind != "parentheses" or "assignment" in words
    }
    return sorted(found)


def find_missing_return(
    texts: Mapping[str, str], warnings: Sequence[Diagnostic], stack: Sequence[CodeLocation]
) -> CodeLocation | None:
    """Return the last line of a method whose missing `return` may have caused a crash, or None.

    For example, `readKey` in the course's template has no `return`. Its caller gets a string that
    was never constructed, and crashes a few lines later.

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
                return CodeLocation(warning.file, warning.line, name)
    return None


def _is_result_used(texts: Mapping[str, str], warning: Diagnostic) -> bool:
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
