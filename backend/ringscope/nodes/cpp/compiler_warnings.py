"""The few warnings of a compiler that matter, as sentences with the student's lines."""

import re
from collections.abc import Iterable, Mapping, Sequence
from posixpath import basename

from ringscope.nodes.cpp.compiler_errors import Diagnostic
from ringscope.nodes.cpp.missing_returns import is_used
from ringscope.nodes.cpp.text import FRAMEWORK

#: The family of compilers ("": both), its first version that knows the flags, and the flags.
WARNING_FLAGS = (
    ("", 0, "-Wreturn-type -Wuninitialized -Wsizeof-pointer-memaccess"),
    ("", 0, "-Wparentheses -Wempty-body -Wunused-value"),
    ("", 8, "-Wsizeof-pointer-div -Wsizeof-array-argument -Wtautological-compare"),
    ("", 8, "-Wimplicit-fallthrough"),
    ("g++", 12, "-Warray-compare"),
    ("clang", 0, "-Wreturn-stack-address"),
)
_WARNING = re.compile(r"^(.+?):(\d+):(?:\d+:)? warning: (.*)\[-W([\w-]+)=?\]$", re.MULTILINE)
_LOCAL = "returns the address of a local variable, which is gone by then"
_POINTER = "takes the size of a pointer, and not of what it points to"
#: By the compilers' names: what may work here and fail elsewhere, so that it is always told.
_HAZARDS = {
    "return-type": "ends a function without `return`; built by `make` with g++ 13 or clang, the "
    "program crashes here",
    "uninitialized": "uses a variable that was never set",
    "return-local-addr": _LOCAL,
    "return-stack-address": _LOCAL,
    "sizeof-pointer-memaccess": _POINTER,
}
#: Likewise what may be meant as it is written, and is told only when points are lost.
_SLIPS = {
    "parentheses": "assigns with `=` in a condition, where `==` would compare",
    "empty-body": "has a `;` right after its condition, so what follows runs in any case",
    "unused-value": "computes a value, and does nothing with it",
    "unused-comparison": "compares with `==`, where `=` would assign",
    "sizeof-pointer-div": _POINTER,
    "sizeof-array-argument": _POINTER,
    "tautological-compare": "has a comparison whose result is always the same",
    "array-compare": "compares the addresses of two arrays, and not what is in them",
    "implicit-fallthrough": "is where one `case` runs on into the next, for lack of a `break`",
}


def warnings_in(printed: str, paths: Iterable[str]) -> list[Diagnostic]:
    """Return the hazards in the student's own files among `paths`, each once."""
    return _found(printed, paths, _HAZARDS)


def slips_in(printed: str, paths: Iterable[str]) -> list[Diagnostic]:
    """Return the likely slips of the pen in them."""
    return _found(printed, paths, _SLIPS)


def suspects(warnings: Sequence[Diagnostic], texts: Mapping[str, str]) -> list[Diagnostic]:
    """Return those that can have cost points.

    The template itself has functions without `return`, whose results nobody looks at.
    """
    return [
        one._replace(text="This line ends a function without `return`, and its result is used.")
        if one.kind == "return-type"
        else one
        for one in sorted(warnings)
        if one.kind != "return-type" or is_used(texts, one)
    ]


def _found(printed: str, paths: Iterable[str], known: Mapping[str, str]) -> list[Diagnostic]:
    own = {basename(one): one for one in paths}
    own = {name: one for name, one in own.items() if not FRAMEWORK.fullmatch(name.split(".")[0])}
    found = {
        Diagnostic(own[basename(file)], int(line), kind, f"This line {known[kind]}.")
        for file, line, words, kind in _WARNING.findall(printed)
        if kind in known and basename(file) in own
        if kind != "parentheses" or "assignment" in words  # it also remarks on `a || b && c`
    }
    return sorted(found)
