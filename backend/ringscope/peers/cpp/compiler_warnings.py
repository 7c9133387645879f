"""Pick the compiler warnings that often indicate real bugs, and reword them for students."""

import re
from collections.abc import Iterable, Mapping, Sequence
from posixpath import basename

from ringscope.peers.cpp.compiler_errors import Diagnostic
from ringscope.peers.cpp.missing_returns import is_used
from ringscope.peers.cpp.text import FRAMEWORK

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


def warnings_in(printed: str, paths: Iterable[str]) -> list[Diagnostic]:
    """Return the warnings in compiler output about code that may fail on another machine.

    `paths` lists the solution's files. Duplicates and warnings about the course's framework files
    are left out.
    """
    return _found(printed, paths, _HAZARDS)


def likely_typos_in(printed: str, paths: Iterable[str]) -> list[Diagnostic]:
    """Return the warnings in compiler output about likely typing mistakes, such as `=` for `==`.

    `paths` lists the solution's files. Duplicates and warnings about the course's framework files
    are left out.
    """
    return _found(printed, paths, _LIKELY_TYPOS)


def suspects(warnings: Sequence[Diagnostic], texts: Mapping[str, str]) -> list[Diagnostic]:
    """Return the compiler warnings that may explain why a solution has lost points.

    All `warnings` are kept, except for a missing `return` whose result no caller uses. The course's
    template itself has such functions. `texts` has the source files by path.
    """
    found = []
    for warning in sorted(warnings):
        if warning.kind != "return-type":
            found.append(warning)
        elif is_used(texts, warning):
            text = "This line ends a function without `return`, but the function's result is used."
            found.append(warning._replace(text=text))
    return found


def _found(printed: str, paths: Iterable[str], messages: Mapping[str, str]) -> list[Diagnostic]:
    student_files = {basename(path): path for path in paths}
    student_files = {
        name: path
        for name, path in student_files.items()
        if not FRAMEWORK.fullmatch(name.split(".")[0])
    }
    found = {
        Diagnostic(student_files[basename(file)], int(line), kind, f"This line {messages[kind]}.")
        for file, line, words, kind in _WARNING.findall(printed)
        if kind in messages and basename(file) in student_files
        # This warning also covers `a || b && c`, which is not of interest.
        if kind != "parentheses" or "assignment" in words
    }
    return sorted(found)
