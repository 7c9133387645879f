"""A numba that lacks a name which we use makes Ringscope slower, but changes no result.

numba needs its own names, so we cannot delete them there. Instead, each test renames one name in a
copy of Ringscope. The copy then asks for something that the installed numba does not have.
"""

import ast
import json
import os
import re
import shutil
import subprocess
import sys
from pathlib import Path
from tempfile import TemporaryDirectory
from types import SimpleNamespace
from typing import NamedTuple

import pytest

import ringscope
from ringscope.support.kernel import COMPILED, UNCOMPILED_NOTICE, Kernel
from ringscope.support.kernel import notices as _notices
from ringscope.support.kernel.ahead import KernelCall, fill_cache, is_compiled
from ringscope.support.testcases import TESTCASES_DIR

PACKAGE = Path(ringscope.__file__).parent
TRICKS = "support/kernel/tricks.py"

#: Without one of these names, its trick is lost.
NEEDED_NAMES = [
    "no_cpython_wrapper", "no_cfunc_wrapper",
    "intrinsic", "make_array", "meminfo", "_getvalue",
    "CompileResultCacheImpl", "FunctionCache", "UserProvidedCacheLocator", "from_function",
    "get_cache_path", "_locator_classes", "_impl_class", "_cache", "stats", "cache_path",
    "Listener", "install_listener", "run_pass", "on_start", "on_end", "data", "qualname",
]  # fmt: skip
#: If numba no longer calls one of these methods of ours, its own version works in ordinary use.
OPTIONAL_NAMES = ["get_source_stamp", "get_filename_base", "load_overload", "save_overload"]

#: Each of these programs prints its results, and how the kernels have run.
REPORT = """
import gc, json
from ringscope.support.kernel import Kernel

kernels = [value for value in gc.get_objects() if type(value) is Kernel]
codes = [code for kernel in kernels for code in kernel._by_types.values()]
print(json.dumps([results, sorted({type(code).__name__ for code in codes})]))
"""
#: Its results are the id, a digest of the events and the outcome of each course test.
COURSE_TESTS = """
import hashlib
import ringscope as rs
from ringscope.support.testcases import COURSE_SCENARIOS

results = []
for name in COURSE_SCENARIOS:
    run = rs.run(name)
    run.save(name)
    with open(f"{name}/events.jsonl", "rb") as events:
        digest = hashlib.file_digest(events, "sha256").hexdigest()
    results.append([run.id, digest, run.verdict.outcome])
"""
#: These kernels use every trick of the JIT compiler, and compile much sooner than the simulation.
SMALL_KERNELS = """
from ringscope.support.kernel import borrowed, kernel

@kernel
def twice(number):
    return 2 * number

@kernel
def twice_the_last(numbers):
    return twice(borrowed(numbers)[-1])
"""
SMALL_CALL = """
import numpy as np
from ringscope.small_kernels import twice_the_last

results = [int(twice_the_last(np.arange(5)))]
"""
BY_NUMBA = ["CPUDispatcher"]
AS_PLAIN_PYTHON = "function"

needs_numba = pytest.mark.skipif(not COMPILED, reason="nothing is compiled")


class Outcome(NamedTuple):
    results: list
    ways: list[str]
    notices: list[str]
    has_compiled: bool


def run_program(code, environment=None):
    program = [sys.executable, "-c", code + REPORT]
    with TemporaryDirectory() as folder:
        done = subprocess.run(program, cwd=folder, env=environment, capture_output=True, text=True)
    assert done.returncode == 0, done.stderr
    lines = done.stderr.splitlines()
    notices = [line for line in lines if not line.startswith("Compiling")]
    return Outcome(*json.loads(done.stdout), notices, has_compiled=notices != lines)


@pytest.fixture(scope="module")
def expected():
    outcome = run_program(COURSE_TESTS)
    assert (len(outcome.results), outcome.notices) == (7, [])
    return outcome.results


@pytest.fixture
def without(tmp_path):
    """Return the environment of a new installation, in whose `file` numba's `names` are gone."""

    def install(*names, file=TRICKS):
        copy = tmp_path / "backend/ringscope"
        built = shutil.ignore_patterns("_built*", "kernels", "static", "*.pyc.*")
        shutil.copytree(PACKAGE, copy, ignore=built)
        (tmp_path / "testcases").symlink_to(TESTCASES_DIR)
        (copy / "small_kernels.py").write_text(SMALL_KERNELS)
        source = (copy / file).read_text("utf-8")
        for name in names:
            source, count = re.subn(rf"\b{name}\b", f"{name}_gone", source)
            assert count, f"{file} does not use {name}"
        (copy / file).write_text(source, "utf-8")
        environment = os.environ | {"PYTHONPATH": str(copy.parent), "XDG_CACHE_HOME": str(tmp_path)}
        environment.pop("NUMBA_CACHE_DIR", None)
        return environment

    return install


@needs_numba
@pytest.mark.slow
@pytest.mark.release
@pytest.mark.posix("symbolic links")
@pytest.mark.parametrize("name", NEEDED_NAMES + OPTIONAL_NAMES)
def test_without_a_private_name_numba_still_compiles_and_caches(name, without):
    environment = without(name)
    first = run_program(SMALL_CALL, environment)
    assert (first.results, first.ways) == ([8], BY_NUMBA)
    assert len(first.notices) == (1 if name in NEEDED_NAMES else 0), first.notices
    assert run_program(SMALL_CALL, environment) == Outcome([8], BY_NUMBA, [], has_compiled=False)


@needs_numba
@pytest.mark.posix("symbolic links")
@pytest.mark.release
def test_without_any_trick_the_course_tests_have_the_same_results(without, expected):
    one_name_of_each_trick = "no_cpython_wrapper", "intrinsic", "FunctionCache", "Listener"
    outcome = run_program(COURSE_TESTS, without(*one_name_of_each_trick))
    assert (outcome.results, outcome.ways, len(outcome.notices)) == (expected, BY_NUMBA, 4)


@needs_numba
@pytest.mark.slow
@pytest.mark.posix("symbolic links")
@pytest.mark.release
def test_without_pycc_the_compile_command_fills_numbas_cache(without, expected):
    environment = without("pycc")
    command = [sys.executable, "-m", "ringscope", "compile"]
    done = subprocess.run(command, env=environment, capture_output=True, text=True, check=True)
    [warning] = [line for line in done.stderr.splitlines() if not line.startswith("Compiling")]
    assert "pycc" in warning or "C headers" in warning
    outcome = run_program(COURSE_TESTS, environment)
    assert outcome == Outcome(expected, BY_NUMBA, [], has_compiled=False)


@needs_numba
@pytest.mark.slow
@pytest.mark.posix("symbolic links")
@pytest.mark.parametrize("name", ["typeof_impl", "njit"])
@pytest.mark.release
def test_without_a_documented_name_kernels_run_as_plain_python(name, without, expected):
    outcome = run_program(COURSE_TESTS, without(name, file="support/kernel/compiler.py"))
    assert (outcome.results, len(outcome.notices)) == (expected, 1)
    assert AS_PLAIN_PYTHON in outcome.ways


def find_imports(file):
    """Yield the full name of everything that a source file imports."""
    for node in ast.walk(ast.parse(file.read_bytes())):
        if isinstance(node, ast.Import):
            yield from (alias.name for alias in node.names)
        elif isinstance(node, ast.ImportFrom):
            yield from (f"{node.module}.{alias.name}" for alias in node.names)


def test_only_the_tricks_import_private_parts_of_numba_and_no_module_imports_mock():
    documented = {"numba", "numba.extending.overload", "numba.extending.typeof_impl"}
    suspects = re.compile(rb"import (numba|llvmlite|unittest)|from (numba|llvmlite|unittest)")
    found = {
        (file.relative_to(PACKAGE).as_posix(), name.partition(".")[0])
        for file in PACKAGE.rglob("*.py")
        if suspects.search(file.read_bytes())
        for name in find_imports(file)
        if name.startswith(("numba", "llvmlite", "unittest")) and name not in documented
    }
    assert found == {(TRICKS, "numba")}


def test_every_name_that_the_tricks_import_or_override_is_removed_by_a_test():
    imports = [name for name in find_imports(PACKAGE / TRICKS) if name.startswith("numba.")]
    names = {name.rpartition(".")[2] for name in imports}
    for node in ast.walk(ast.parse((PACKAGE / TRICKS).read_bytes())):
        if isinstance(node, ast.ClassDef):
            for member in node.body:
                names.add(member.targets[0].id if isinstance(member, ast.Assign) else member.name)
    assert names <= {"pycc", *NEEDED_NAMES, *OPTIONAL_NAMES}


def test_notice_for_an_installation_is_not_repeated_by_a_later_process(
    tmp_path, monkeypatch, capsys
):
    monkeypatch.setenv("NUMBA_CACHE_DIR", str(tmp_path))
    for message, cause in ("first", "a"), ("second", "b"), ("first", "c"):
        monkeypatch.setattr(_notices, "_printed", set())
        _notices.print_once_per_installation(message, ValueError(cause))
    assert capsys.readouterr().err == "first (a)\nsecond (b)\n"


def test_notice_is_given_once_in_each_process_if_no_file_can_be_written(monkeypatch, capsys):
    monkeypatch.setattr(_notices, "cache_folders", list)
    monkeypatch.setattr(_notices, "_printed", set())
    for cause in "a\nwith details", "b":
        _notices.print_once_per_installation("first", ValueError(cause))
    assert capsys.readouterr().err == "first (a)\n"


@needs_numba
def test_kernel_that_numba_cannot_compile_runs_as_plain_python(monkeypatch, capsys):
    def refuse(_types):
        raise NotImplementedError("a new numba")

    monkeypatch.setattr(_notices, "_printed", set())
    kernels = [Kernel(lambda number: number + 1), Kernel(lambda number: number + 2)]
    for kernel in kernels:
        kernel.jitted = SimpleNamespace(compile=refuse)
    assert [kernel(10) for kernel in kernels] == [11, 12]
    assert capsys.readouterr().err.count("(a new numba)") == 1


@needs_numba
def test_a_kernel_that_numba_cannot_compile_does_not_hold_back_the_others(tmp_path, monkeypatch):
    """The server uses machine code only once `is_compiled` is true."""
    monkeypatch.setenv("NUMBA_CACHE_DIR", str(tmp_path))
    monkeypatch.setattr(_notices, "_printed", set())
    refused = Kernel(lambda number: number)
    refused.jitted = None
    accepted = Kernel(lambda number: -number)
    compiled = []
    accepted.jitted = SimpleNamespace(compile=compiled.append)
    calls = [KernelCall(refused, "i8"), KernelCall(accepted, "i8, b1")]
    assert not is_compiled(calls)
    fill_cache(calls)
    assert [tuple(map(str, types)) for types in compiled] == [("int64", "bool")]
    assert is_compiled(calls)


@needs_numba
def test_outdated_prebuilt_code_and_an_unusable_numba_give_one_notice(monkeypatch, capsys):
    monkeypatch.setattr(_notices, "_printed", set())
    monkeypatch.setattr("ringscope.support.kernel.extension.installed", SimpleNamespace)
    monkeypatch.setattr("ringscope.support.kernel.load_numba", lambda: False)
    assert [Kernel(lambda number: number)(number) for number in (1, 2)] == [1, 2]
    assert capsys.readouterr().err.splitlines() == [UNCOMPILED_NOTICE]
