"""Finds the compiler, and makes every compiler treat a solution as the course's g++ does.

The live peers and `grade-program` both build with `Compiler.flags`.
"""

import os
import re
import shlex
import subprocess
from collections.abc import Sequence
from contextlib import suppress
from functools import lru_cache
from pathlib import Path
from typing import NamedTuple

from ringscope.actions.line_parser import ScenarioError
from ringscope.nodes.cpp.compiler_warnings import WARNING_FLAGS
from ringscope.system import TOOLCHAIN, missing_posix

#: The standard if a Makefile names none; each compiler has another default.
DEFAULT_STANDARD = "-std=gnu++17"
#: The family of compilers ("": both), its first version that needs the flags, and the flags.
_TOLERANCES = (
    # A function may end without `return`, as two in the course's template do.
    ("", 0, "-O0"),
    ("g++", 13, "-fno-unreachable-traps"),
    ("clang", 0, "-fno-strict-return"),
    # An access just outside of an array or a vector often does no harm.
    ("", 0, "-fno-stack-protector -D_GLIBCXX_NO_ASSERTIONS"),
    # New compilers warn of more, and refuse some code of which the course's g++ only warns.
    ("", 0, "-Wno-error -Wno-narrowing"),
    ("clang", 0, "-Wno-everything"),
    # Old libraries had these without being asked.
    ("", 0, "-include stdint.h"),
    ("clang", 0, "-D_LIBCPP_ENABLE_CXX17_REMOVED_RANDOM_SHUFFLE"),
    # A `char` has no sign under Linux on ARM.
    ("", 0, "-fsigned-char"),
)
_VERSION = re.compile(r"(?:(Apple )?(clang)|gcc) version ((\d+)[\d.]*)")


class Compiler(NamedTuple):
    """A compiler's `command`, and what it prints for `-v`."""

    command: Sequence[str]
    version: str

    @property
    def name(self) -> str:
        """As in `g++ 12.2.0`."""
        if (found := _VERSION.search(self.version)) is None:
            return shlex.join(self.command)
        library = " with libc++" if "-stdlib=libc++" in self.command else ""
        return f"{found[1] or ''}{found[2] or 'g++'} {found[3]}{library}"

    @property
    def flags(self) -> list[str]:
        """Its tolerances and the warnings that matter; they follow all other flags."""
        found = _VERSION.search(self.version)
        family, major = (found[2] or "g++", int(found[4])) if found else ("", 0)
        rows = (*_TOLERANCES, *WARNING_FLAGS)
        fitting = (flags for of, since, flags in rows if of in ("", family) and major >= since)
        return " ".join(fitting).split()


def compiler_commands() -> list[list[str]]:
    """Return the commands to try, in order: the one that `CXX` names, else the usual ones."""
    named = os.environ.get("CXX", "")
    try:
        return [shlex.split(named)] if named.strip() else [["g++"], ["clang++"], ["c++"]]
    except ValueError:  # a quote is not closed
        return [[named]]


def find_compiler() -> Compiler:
    """Return the first of `compiler_commands` that runs; raises `ScenarioError`."""
    if refusal := missing_posix("a folder of C++"):
        raise ScenarioError(refusal)
    return _compiler(os.environ.get("CXX", ""), os.environ.get("PATH", ""))


@lru_cache
def _compiler(named: str, _path: str) -> Compiler:
    for command in compiler_commands():
        with suppress(OSError, subprocess.SubprocessError):
            version = subprocess.run(
                [*command, "-v"], capture_output=True, text=True, errors="replace", check=True,
                env=tool_environment(),
            ).stderr  # fmt: skip
            return Compiler(command, version)
    if named.strip():
        raise ScenarioError(f"CXX names {named}, which cannot be run; set it to g++ or clang++")
    advice = TOOLCHAIN.to_install
    raise ScenarioError(f"a folder of C++ needs a compiler, and there is none; {advice}")


def tool_environment(temporary: Path | None = None) -> dict[str, str]:
    """Return the variables for a compiler, whose messages are read in English."""
    return {**os.environ, "LC_ALL": "C", **({"TMPDIR": str(temporary)} if temporary else {})}
