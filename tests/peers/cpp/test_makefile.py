"""The flags of each source file come from the commands that `make` would run."""

import os
from pathlib import Path
from subprocess import CompletedProcess
from unittest.mock import Mock

import pytest
from tests.peers.cpp.conftest import edited, sources_of

from ringscope.peers.cpp import makefile
from ringscope.peers.cpp.makefile import forces_headers, make_flags
from ringscope.simulation.scenario.with_node import node_code

UNITS = {"MP1Node.cpp": "", "Helper.cpp": ""}


@pytest.fixture
def make(monkeypatch):
    """The call that would run `make`."""
    isolation = Mock()
    monkeypatch.setattr(makefile, "cpp_isolation", lambda: isolation)
    monkeypatch.setattr(makefile.shutil, "which", lambda name: name)
    return isolation.run


@pytest.mark.parametrize(
    ("printed", "main", "helper"),
    [
        ("c++ -DA src/MP1Node.cpp\nc++ -UB Helper.cpp", "-std=usual -DA", "-std=usual -UB"),
        ("c++ -std=c++98 --std=gnu++14 -O2 MP1Node.cpp", "-std=gnu++14", "-std=gnu++14"),
        ("c++ -D A \\\n Helper.cpp", "-std=usual -DASSIGNED", "-std=usual -DA"),
        ("c++ -D_GLIBCXX_DEBUG -fpermissive MP1Node.cpp", *["-std=usual -fpermissive"] * 2),
        ("echo -DA MP1Node.cpp\n\nit's\nc++ -DB MP1Node.cpp", *["-std=usual -DB"] * 2),
    ],
)
def test_a_file_gets_the_flags_of_its_command_or_else_of_the_main_file(make, printed, main, helper):
    make.return_value = CompletedProcess([], 0, printed.encode())
    sources = sources_of({**UNITS, "Makefile": "FLAGS = -DASSIGNED"})
    flags = make_flags(sources, Path(), "-std=usual")
    assert flags == {"MP1Node.cpp": main.split(), "Helper.cpp": helper.split()}
    assert {"--dry-run", "SHELL=true"} <= set(make.call_args.args[0])


def test_a_folder_without_a_makefile_gets_the_standard_of_the_course():
    assert make_flags(sources_of(UNITS), Path()) == {unit: ["-std=c++11"] for unit in UNITS}


def test_the_flags_of_cmake_are_read_without_running_make(make):
    recipe = "set(CMAKE_CXX_STANDARD 14)\nadd_definitions(-DA) # -DB\n"
    flags = make_flags(sources_of({**UNITS, "CMakeLists.txt": recipe}), Path())
    assert (flags["Helper.cpp"], make.called) == (["-std=gnu++14", "-DA"], False)


@pytest.mark.parametrize(
    ("file", "text", "is_forced"),
    [
        ("Makefile", "FLAGS = -include all.h", True),
        ("Makefile", "-include more.mk", False),
        ("Makefile", "# FLAGS = -include all.h", False),
        ("Notes.h", "FLAGS = -include all.h", False),
    ],
)
def test_only_a_compiler_flag_in_a_build_file_forces_a_header(file, text, is_forced):
    assert forces_headers(sources_of({**UNITS, file: text})) == is_forced


def test_without_make_a_macro_of_another_target_is_left_out(tmp_path: Path, monkeypatch) -> None:
    tail = "CFLAGS += -std=c++14 -DRATE=0.5\nnorepair: CFLAGS += -DNO_REPAIR\n%.o:"
    folder = edited(tmp_path / "mine", "Makefile", "%.o:", tail)
    monkeypatch.setenv("PATH", os.devnull)
    flags = make_flags(node_code(folder).sources, folder)
    assert flags["MP2Node.cpp"] == ["-std=c++14", "-DRATE=0.5"]
