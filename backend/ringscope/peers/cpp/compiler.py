"""Find a C++ compiler, and choose flags that make it behave like the course's g++.

Both live runs and `grade-program` build with `Compiler.flags`.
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
from ringscope.peers.cpp.compiler_warnings import WARNING_FLAGS
from ringscope.support.system import TOOLCHAIN, missing_posix

#: The C++ standard to use if a Makefile names none. Compilers differ in their own defaults.
DEFAULT_STANDARD = "-std=gnu++17"
#: Flags that make a compiler as lenient as the course's. Each row has the compiler family ("" for
#: all), the first major version that needs the flags, and the flags.
_TOLERANCES = (
    # A function may end without `return`, as two in the course's template do.
    ("", 0, "-O0"),
    ("g++", 13, "-fno-unreachable-traps"),
    ("clang", 0, "-fno-strict-return"),
    # An access just outside of an array or a vector often does no harm.
    ("", 0, "-fno-stack-protector -D_GLIBCXX_NO_ASSERTIONS"),
    # Newer compilers warn more, and reject some code that the course's g++ only warns about.
    ("", 0, "-Wno-error -Wno-narrowing"),
    ("clang", 0, "-Wno-everything"),
    # Older standard libraries provided these by default.
    ("", 0, "-include stdint.h"),
    ("clang", 0, "-D_LIBCPP_ENABLE_CXX17_REMOVED_RANDOM_SHUFFLE"),
    # On Linux for ARM, `char` is unsigned by default.
    ("", 0, "-fsigned-char"),
)
_VERSION = re.compile(r"(?:(Apple )?(clang)|gcc) version ((\d+)[\d.]*)")


class Compiler(NamedTuple):
    """An installed C++ compiler. `version` is its full output for the option `-v`."""

    command: Sequence[str]
    version: str

    @property
    def name(self) -> str:
        """The compiler's name and version, such as `g++ 12.2.0`, or its command if unrecognised."""
        if (found := _VERSION.search(self.version)) is None:
            return shlex.join(self.command)
        library = " with libc++" if "-stdlib=libc++" in self.command else ""
        vendor, family, version, _ = found.groups()
        return f"{vendor or ''}{family or 'g++'} {version}{library}"

    @property
    def flags(self) -> list[str]:
        """The flags that make this compiler about as lenient as the course's old g++.

        They also enable useful warnings. Put them last, so that they take precedence.
        """
        found = _VERSION.search(self.version)
        family = ""
        major = 0
        if found:
            family = found[2] or "g++"
            major = int(found[4])
        fitting = []
        for for_family, since, flags in (*_TOLERANCES, *WARNING_FLAGS):
            if for_family in ("", family) and major >= since:
                fitting += flags.split()
        return fitting


def compiler_commands() -> list[list[str]]:
    """Return the compiler commands to try: `$CXX` if it is set, otherwise g++, clang++ and c++."""
    named = os.environ.get("CXX", "")
    try:
        return [shlex.split(named)] if named.strip() else [["g++"], ["clang++"], ["c++"]]
    except ValueError:  # The value has an unclosed quote.
        return [[named]]


def find_compiler() -> Compiler:
    """Return the first C++ compiler that can be run. Raises `ScenarioError` if there is none."""
    if refusal := missing_posix("a C++ folder"):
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
        raise ScenarioError(
            f"CXX is set to {named}, which cannot be run; set CXX to g++ or clang++"
        )
    advice = TOOLCHAIN.to_install
    raise ScenarioError(f"a C++ folder needs a compiler, but no compiler was found; {advice}")


def tool_environment(temporary: Path | None = None) -> dict[str, str]:
    """Return the environment for a build tool, with English messages so that they can be parsed.

    If `temporary` is given, the tool writes its temporary files into that folder.
    """
    # Some systems make `g++` a link to ccache, which cannot reach its cache from the sandbox.
    environment = {**os.environ, "LC_ALL": "C", "CCACHE_DISABLE": "1"}
    if temporary:
        environment["TMPDIR"] = str(temporary)
    return environment
