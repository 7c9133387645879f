"""Students share compiled files only where they share the sources."""

import os
import shutil
from collections.abc import Sequence
from pathlib import Path
from typing import Any

import pytest
from tests.grading.submissions.programs.conftest import LIMITS

from ringscope.grading.submissions.programs.object_cache import ObjectCache
from ringscope.grading.submissions.programs.program import build
from ringscope.grading.submissions.programs.sandbox import (
    MEGABYTE,
    CommandResult,
    Sandboxes,
    new_sandbox,
)

pytestmark = [
    pytest.mark.slow,
    pytest.mark.skipif(shutil.which("g++") is None, reason="g++ is not installed"),
]

FILES = {
    "Makefile": "all: Log.o\n\tg++ -o Application Log.o\nLog.o: Log.cpp\n\tg++ -c Log.cpp\n",
    "Log.cpp": '#include "Log.h"\nint main() { return CODE; }\n',
}


def test_a_file_is_compiled_once_for_each_version_of_its_headers(
    sandboxes: Sandboxes, tmp_path: Path
) -> None:
    objects, commands = ObjectCache(tmp_path / "base" / "objects"), []

    def run(command: Sequence[str], *rest: Any) -> CommandResult:
        commands.append(command[0])
        return sandboxes.run(command, *rest)

    for student, code in {"ann": 1, "bob": 2, "cid": 1}.items():
        work = new_sandbox(sandbox := tmp_path / "base" / student)
        for name, text in {**FILES, "Log.h": f"#define CODE {code}"}.items():
            (work / name).write_text(text)
        assert build(sandbox, run, LIMITS, objects).built
        assert "g++ -c" not in sandbox.with_suffix(".txt").read_text()
        assert run(["./Application"], sandbox, LIMITS, tmp_path / "printed").code == code
    assert commands.count("g++") == 2


HEADER = "#ifndef _STD_H_\n#define _STD_H_\n#ifndef CODE\n#define CODE 1\n#endif\n#endif\n"


def test_the_standard_headers_are_precompiled_once_for_files_that_begin_with_them(
    sandboxes: Sandboxes, tmp_path: Path
) -> None:
    objects, lent = ObjectCache(tmp_path / "base" / "objects"), []

    def run(command: Sequence[str], sandbox: Path, *rest: Any) -> CommandResult:
        if command[0] == "g++":
            lent.append((sandbox / "work" / "stdincludes.h.gch").exists())
        return sandboxes.run(command, sandbox, *rest)

    generous = LIMITS._replace(output=64 * MEGABYTE, space=64 * MEGABYTE)
    beginnings = {
        "ann": ("/* mine */\n#ifndef LOG_H\n#define LOG_H\n", "#endif", 1),
        "bob": ("// mine\n", "", 1),
        "cid": ("#define CODE 2\n", "", 2),
    }
    for student, (before, after, code) in beginnings.items():
        work = new_sandbox(sandbox := tmp_path / "base" / student)
        own = {"stdincludes.h": HEADER, "Log.h": f'{before}#include "stdincludes.h"\n{after}'}
        for name, text in (FILES | own).items():
            (work / name).write_text(text)
        assert build(sandbox, run, generous, objects).built
        assert "g++ -c" not in sandbox.with_suffix(".txt").read_text()
        assert run(["./Application"], sandbox, LIMITS, tmp_path / "printed").code == code
    assert lent == [False, True, True, False]  # the header itself, then the three students
    [header] = (tmp_path / "base" / "objects").glob("*.gch")
    assert header.stat().st_uid == os.geteuid()  # no program's user may change it
