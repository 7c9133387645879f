"""Give the sandbox the C++ tools of this machine, wherever they are installed.

Every command that reads or runs a solution's files goes through `cpp_isolation`. The sandbox hides
the home folder, where conda, Homebrew and others install compilers. So it shows the parts of these
installations that hold programs, libraries and headers.
"""

import os
import re
import shutil
from collections.abc import Iterator
from contextlib import suppress
from functools import lru_cache
from pathlib import Path

from ringscope.actions.line_parser import ScenarioError
from ringscope.peers.cpp.compiler import Compiler, find_compiler, tool_environment
from ringscope.support.scratch import ScratchFolder
from ringscope.support.system.isolation import Isolation
from ringscope.support.system.visible import parts_of_installation

_TOOLS = ("make", "true", "as", "ld", "g++", "addr2line", "readelf", "valgrind")
#: The variables that list further folders of a compiler.
_SEARCH_PATHS = (
    "LD_LIBRARY_PATH", "LIBRARY_PATH", "COMPILER_PATH", "CPATH", "CPLUS_INCLUDE_PATH",
    "GCC_EXEC_PREFIX", "VALGRIND_LIB",
)  # fmt: skip
#: Matches an absolute path in a word of `CXX`, as in `-I/opt/include` or `--sysroot=/opt/root`.
_PATH_IN_OPTION = re.compile(r"(?:^|^-\w+|[=,])(/[^,]+)")
#: Matches the lines in which g++ and clang tell their real place. `CXX` may be only a script.
_REAL_PLACE = re.compile(r"^(?:COLLECT_GCC=(/.*)|InstalledDir: (/.*))$", re.MULTILINE)
_EMPTY_PROGRAM = b"#include <cstdlib>\nint main() {}\n"


def cpp_isolation() -> Isolation:
    """Return the isolation for commands that read or run a C++ solution.

    Raises `OSError` if no process can be started.
    """
    return _isolation(*map(os.environ.get, ("PATH", "CXX", *_SEARCH_PATHS)))


@lru_cache
def _isolation(*_variables: str | None) -> Isolation:
    return Isolation(toolchain_paths())


def toolchain_paths() -> list[Path]:
    """Return the files and folders that the compiler and the other C++ tools may need."""
    programs = list(_TOOLS)
    named = [folder for name in _SEARCH_PATHS for folder in os.environ.get(name, "").split(":")]
    with suppress(ScenarioError):  # Reading a Makefile needs no compiler.
        compiler = find_compiler()
        programs += _programs_of(compiler)
        for word in compiler.command:
            named += _PATH_IN_OPTION.findall(word)
    paths = [Path(name) for name in named if os.path.isabs(name)]
    for program in filter(None, map(shutil.which, programs)):
        paths += parts_of_installation(Path(program))
    return paths


def _programs_of(compiler: Compiler) -> Iterator[str]:
    yield from (word for word in compiler.command if not word.startswith("-"))
    for gcc, clang_folder in _REAL_PLACE.findall(compiler.version):
        yield gcc or f"{clang_folder}/clang"


def check_compiler_in_sandbox(compiler: Compiler) -> None:
    """Raise `ScenarioError` if the sandbox hides a part of `compiler`.

    Call this after a build has failed, so that the student's code is not blamed.
    """
    isolation = cpp_isolation()
    if isolation.has_bubblewrap and (error := _find_error(isolation, tuple(compiler.command))):
        raise ScenarioError(
            f"{compiler.name} cannot build an empty program in the sandbox ({error}). The sandbox "
            "hides your own files. Add the folders that the compiler needs to LIBRARY_PATH, or set "
            "CXX to another compiler"
        )


@lru_cache
def _find_error(isolation: Isolation, compiler: tuple[str, ...]) -> str:
    command = [*compiler, "-x", "c++", "-", "-o", "/tmp/empty"]
    with suppress(OSError), ScratchFolder() as folder:
        ran = isolation.run(command, folder, tool_environment(), _EMPTY_PROGRAM)
        if ran.returncode:
            lines = ran.stderr.decode(errors="replace").splitlines() or ["it printed nothing"]
            return next((line for line in lines if "error" in line), lines[0])
    return ""
