"""The compiler is found, gets flags that it supports, and is visible in the sandbox."""

import os
import signal
from pathlib import Path
from subprocess import CompletedProcess
from unittest.mock import Mock

import pytest

from ringscope.peers.cpp import sandbox
from ringscope.peers.cpp.compiler import (
    Compiler,
    compiler_commands,
    find_compiler,
    tool_environment,
)
from ringscope.peers.cpp.machine import DISK_FULL, KILLED, fault_of_machine
from ringscope.simulation.scenario import ScenarioError


@pytest.mark.parametrize(
    ("named", "commands"),
    [
        (" ", [["g++"], ["clang++"], ["c++"]]),
        ("ccache 'my g++'", [["ccache", "my g++"]]),
        ("it's", [["it's"]]),
    ],
)
def test_cxx_replaces_the_usual_compilers(monkeypatch, named, commands):
    monkeypatch.setenv("CXX", named)
    assert compiler_commands() == commands


def test_the_name_of_a_compiler_has_its_library_or_is_its_command():
    clang = Compiler(["clang++", "-stdlib=libc++"], "clang version 18.1")
    assert clang.name == "clang 18.1 with libc++"
    unknown = Compiler(["my", "cc"], "")
    assert unknown.name == "my cc"
    assert {"-O0", "-Warray-compare", "-Wimplicit-fallthrough"} & {*unknown.flags} == {"-O0"}


def test_tools_print_english_and_use_the_given_temporary_folder(monkeypatch):
    monkeypatch.setenv("LC_ALL", "de_DE")
    monkeypatch.setenv("TMPDIR", "/usual")
    assert tool_environment()["LC_ALL"] == "C"
    assert tool_environment()["TMPDIR"] == "/usual"
    assert tool_environment(Path("/build"))["TMPDIR"] == "/build"


@pytest.mark.parametrize(
    ("code", "printed", "why"),
    [
        (-signal.SIGTERM, "", KILLED),
        (signal.SIGTERM, "", ""),
        (-signal.SIGSEGV, "", ""),
        (1, "g++: fatal error: Killed signal terminated program cc1plus", KILLED),
        (1, "as: No space left on device", DISK_FULL),
        (1, "error: 'Killed' was not declared", ""),
    ],
)
def test_only_kills_and_lack_of_resources_are_faults_of_the_machine(code, printed, why):
    assert fault_of_machine(code, printed) == why


def test_sandbox_shows_the_real_compiler_and_the_absolute_folders_that_it_names(monkeypatch):
    version = "COLLECT_GCC=/gcc/real\nInstalledDir: /llvm\n"
    compiler = Compiler(["/home/cc", "-I/headers", "-Irelative", "--sysroot=/system"], version)
    monkeypatch.setattr(sandbox, "find_compiler", lambda: compiler)
    monkeypatch.setattr(sandbox.shutil, "which", lambda name: name if "/" in name else None)
    monkeypatch.setattr(os, "environ", {"CPATH": "/first:here:/second"})
    expected = "/first /second /home/cc /headers /system /gcc/real /llvm/clang"
    assert set(map(str, sandbox.toolchain_paths())) == set(expected.split())


@pytest.mark.parametrize(
    ("has_bubblewrap", "code", "printed", "reason"),
    [
        (True, 1, b"note\nerror: no ld\n", "error: no ld"),
        (True, 1, b"first\nsecond\n", "first"),
        (True, 0, b"error: harmless", None),
        (False, 1, b"error: no ld", None),
    ],
)
def test_compiler_that_fails_on_an_empty_program_is_blamed_on_the_sandbox(
    monkeypatch, has_bubblewrap, code, printed, reason
):
    isolation = Mock(has_bubblewrap=has_bubblewrap)
    isolation.run.return_value = CompletedProcess([], code, b"", printed)
    monkeypatch.setattr(sandbox, "cpp_isolation", lambda: isolation)
    if reason:
        with pytest.raises(ScenarioError, match=rf"\({reason}\)"):
            sandbox.check_compiler_in_sandbox(Compiler(["cc"], ""))
    else:
        assert sandbox.check_compiler_in_sandbox(Compiler(["cc"], "")) is None


def test_a_missing_compiler_is_named(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("CXX", "no-such-compiler")
    with pytest.raises(ScenarioError, match="CXX is set to no-such-compiler, which cannot be run"):
        find_compiler()
    monkeypatch.delenv("CXX")
    monkeypatch.setenv("PATH", os.devnull)
    with pytest.raises(ScenarioError, match="needs a compiler, but no compiler was found"):
        find_compiler()


@pytest.mark.parametrize(
    ("version", "name", "flag"),
    [
        ("gcc version 12.2.0 (Debian 12.2.0-14)", "g++ 12.2.0", None),
        ("gcc version 13.2.0 (Ubuntu 13.2.0-23ubuntu4)", "g++ 13.2.0", "-fno-unreachable-traps"),
        ("Apple clang version 16.0.0", "Apple clang 16.0.0", "-fno-strict-return"),
    ],
)  # fmt: skip
def test_each_compiler_gets_only_supported_flags(version, name, flag) -> None:
    found = Compiler(["c++"], version)
    assert found.name == name
    assert {"-fno-unreachable-traps", "-fno-strict-return"} & {*found.flags} == {flag} - {None}
