"""Make a Makefile use the grader's compiler and flags, whichever compiler the Makefile names.

Makefiles specify the compiler and its flags in many ways. So instead of editing them, we put
wrapper scripts with names such as `g++` at the front of PATH.
"""

import shlex
from collections.abc import Sequence
from contextlib import suppress
from pathlib import Path

from ringscope.grading.submissions.programs.janitor import remove
from ringscope.grading.submissions.programs.sandbox import (
    CommandResult,
    Runner,
    SandboxLimits,
    new_sandbox,
)
from ringscope.peers.cpp.compiler import DEFAULT_STANDARD, Compiler, compiler_commands

#: The template of a wrapper script. It removes its own folder from PATH and runs the real compiler.
_WRAPPER = """#!/bin/sh
PATH=${{PATH#*:}}
{before} "$@" {after}
"""
_CPP_COMPILERS = ("g++", "c++", "clang++")
_C_COMPILERS = ("gcc", "cc", "clang")
_WITH_WRAPPERS = ("/bin/sh", "-c", 'PATH="$PWD/../bin:$PATH"; exec "$@"', "sh")
#: The file that a C++ wrapper creates in its folder, to record that it was called.
_USED = "used"


def compiler_in(sandbox: Path, run: Runner, limits: SandboxLimits) -> Compiler | None:
    """Return the first C++ compiler that works inside a sandbox, or None if none does.

    The folder `sandbox` is created for this test, and removed afterwards.
    """
    new_sandbox(sandbox)
    printed = sandbox.with_suffix(".txt")
    try:
        for command in compiler_commands():
            if not run([*command, "-v"], sandbox, limits, printed).code:
                return Compiler(command, printed.read_text("utf-8", "replace"))
        return None
    finally:
        remove(sandbox)


def with_compiler(run: Runner, compiler: Compiler | None, flags: str = "") -> Runner:
    """Wrap `run` so that commands which call g++, c++ or clang++ use `compiler` instead.

    `flags` are added to those calls, and to calls of a C compiler. If `compiler` is None, calls of
    C++ compilers are not changed.
    """
    scripts = {
        name: _WRAPPER.format(before=f"exec {name}", after=flags) for name in _C_COMPILERS if flags
    }
    if compiler:
        command = shlex.join([*compiler.command, DEFAULT_STANDARD])
        before = f'true 2>/dev/null >"${{0%/*}}/{_USED}"; exec {command}'
        script = _WRAPPER.format(before=before, after=f"{shlex.join(compiler.flags)} {flags}")
        scripts |= dict.fromkeys(_CPP_COMPILERS, script)

    def run_with(
        command: Sequence[str], sandbox: Path, limits: SandboxLimits, printed: Path
    ) -> CommandResult:
        # Write only into a new folder, because an earlier command may have put links in an old one.
        with suppress(FileExistsError):
            (sandbox / "bin").mkdir()
            for name, text in scripts.items():
                (sandbox / "bin" / name).write_text(text)
                (sandbox / "bin" / name).chmod(0o755)
        return run([*_WITH_WRAPPERS, *command], sandbox, limits, printed)

    return run_with


def has_compiled(sandbox: Path) -> bool:
    """Return whether the C++ compiler was called in `sandbox`.

    This detects only the calls that go through the wrapper scripts of `with_compiler`.
    """
    return (sandbox / "bin" / _USED).exists()
