"""Lets a Makefile build with the grader's compiler and its tolerances, whichever it names."""

import shlex
from collections.abc import Sequence
from contextlib import suppress
from pathlib import Path

from ringscope.grader.programs.sandbox import (
    CommandResult,
    Runner,
    SandboxLimits,
    new_sandbox,
    remove,
)
from ringscope.nodes.cpp.compiler import DEFAULT_STANDARD, Compiler, compiler_commands

#: Stands in for a compiler, since Makefiles name theirs and its flags in many ways.
_STAND_IN = """#!/bin/sh
PATH=${{PATH#*:}}
{before} "$@" {after}
"""
_OF_CPP, _OF_C = ("g++", "c++", "clang++"), ("gcc", "cc", "clang")
_WITH_STAND_INS = ("/bin/sh", "-c", 'PATH="$PWD/../bin:$PATH"; exec "$@"', "sh")
#: The file that a stand-in for C++ leaves beside itself.
_USED = "used"


def compiler_in(sandbox: Path, run: Runner, limits: SandboxLimits) -> Compiler | None:
    """Return the compiler that commands find in a sandbox, which is made and removed here."""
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
    """Return a runner whose commands compile C++ with `compiler`, and C and C++ with `flags`."""
    scripts = {one: _STAND_IN.format(before=f"exec {one}", after=flags) for one in _OF_C if flags}
    if compiler:
        command = shlex.join([*compiler.command, DEFAULT_STANDARD])
        before = f'true 2>/dev/null >"${{0%/*}}/{_USED}"; exec {command}'
        script = _STAND_IN.format(before=before, after=f"{shlex.join(compiler.flags)} {flags}")
        scripts |= dict.fromkeys(_OF_CPP, script)

    def run_with(
        command: Sequence[str], sandbox: Path, limits: SandboxLimits, printed: Path
    ) -> CommandResult:
        with suppress(FileExistsError):  # never write where an earlier command may have put links
            (sandbox / "bin").mkdir()
            for name, text in scripts.items():
                (sandbox / "bin" / name).write_text(text)
                (sandbox / "bin" / name).chmod(0o755)
        return run([*_WITH_STAND_INS, *command], sandbox, limits, printed)

    return run_with


def has_compiled(sandbox: Path) -> bool:
    """Return whether a command of `with_compiler` has used the compiler of C++."""
    with suppress(OSError):
        return (sandbox / "bin" / _USED).exists()
    return False
