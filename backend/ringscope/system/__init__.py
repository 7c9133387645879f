"""What differs between Linux, macOS and Windows. No other module asks which of them this is.

`processes`, `limits`, `signals`, `files` and `shell` do the same on each. C++, programs with
sockets, the grader's sandbox and the benchmarks use POSIX directly, and `missing_posix` refuses
them elsewhere. Only the standard library is used here.
"""

import sys
from typing import NamedTuple

IS_WINDOWS = sys.platform == "win32"
IS_MAC = sys.platform == "darwin"
#: The static site's Python, which has neither processes nor signals nor locks.
IS_BROWSER = sys.platform == "emscripten"


class Toolchain(NamedTuple):
    """The tools for C++ that come with a system.

    `to_install`: the advice if they are missing. `has_dwarf_file`: the linker leaves the lines of
    the source in the objects; `dsymutil` gathers them in a file, which `atos` reads.
    """

    to_install: str
    debugger: str
    link_flags: tuple[str, ...]
    has_dwarf_file: bool


TOOLCHAIN = (
    Toolchain("run `xcode-select --install`", "lldb", (), has_dwarf_file=True)
    if IS_MAC
    else Toolchain("install g++ or clang", "gdb", ("-no-pie",), has_dwarf_file=False)
)


def missing_posix(what: str) -> str | None:
    """Return the sentence that refuses `what`, which needs POSIX; None if it can work here."""
    if IS_BROWSER:
        return f"{what} needs processes of its own, which the static site lacks; install Ringscope"
    if IS_WINDOWS:
        return f"{what} needs Linux or macOS; on Windows, use WSL or a Linux container"
    return None
