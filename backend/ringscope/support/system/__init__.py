"""Hide the differences between Linux, macOS and Windows from the rest of Ringscope.

The modules `processes`, `limits`, `signals`, `files` and `shell` offer the same functions on every
system. Begin with `processes`. `isolation` and `visible` make the sandbox for other people's code.
C++ peers, programs with sockets, the grader's sandbox and the benchmarks use POSIX directly, and
call `missing_posix` to report an unsupported system. This package uses only the standard library
and the packages `filelock` and `psutil`.
"""

import sys
from typing import NamedTuple

IS_WINDOWS = sys.platform == "win32"
IS_MAC = sys.platform == "darwin"
#: Whether Python runs in the static site's browser, which has no processes, signals or locks.
IS_BROWSER = sys.platform == "emscripten"


class Toolchain(NamedTuple):
    """Describes the C++ tools of an operating system.

    Attributes:
        to_install: The advice to show if the compiler is missing.
        has_dwarf_file: Whether line numbers need a separate debug file. On macOS the linker leaves
            them in the object files, and `dsymutil` collects them into a file that `atos` reads.
    """

    to_install: str
    debugger: str
    link_flags: tuple[str, ...]
    has_dwarf_file: bool


if IS_MAC:
    TOOLCHAIN = Toolchain("run `xcode-select --install`", "lldb", (), has_dwarf_file=True)
else:
    TOOLCHAIN = Toolchain("install g++ or clang", "gdb", ("-no-pie",), has_dwarf_file=False)


def missing_posix(what: str) -> str | None:
    """Return an error message if this system lacks POSIX, or None if it has POSIX.

    `what` names the feature that needs POSIX, and becomes the subject of the message.
    """
    if IS_BROWSER:
        return (
            f"{what} needs to start processes, which is not possible in the browser; install "
            "Ringscope on your computer"
        )
    if IS_WINDOWS:
        return f"{what} needs Linux or macOS; on Windows, use WSL or a Linux container"
    return None
