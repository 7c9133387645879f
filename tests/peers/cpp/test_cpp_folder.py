"""Which source files of a C++ folder are built."""

import shutil
from pathlib import Path

import pytest
from tests.peers.cpp.conftest import SOLUTION, edited, sources_of

from ringscope.peers.cpp.folder import (
    MAX_BYTES,
    files_of,
    folder_of,
    included,
    is_for_mp1,
    read_solution,
    units_of,
)
from ringscope.simulation.scenario import ScenarioError
from ringscope.simulation.scenario.with_node import node_code

MP1 = {"MP1Node.cpp": "int a;"}
MP2 = {"MP2Node.cpp": "int b;"}
MAKES_MP1 = {"Makefile": "all: MP1Node.o"}


def written(folder, files):
    sources_of(files).write(folder)
    return folder


@pytest.mark.parametrize(
    ("line", "is_built"),
    [
        ("SOURCES = $(wildcard *.cpp)", True),
        ("SOURCES = $(shell find . -name '*.cpp')", True),
        ("Application:\n\tg++ -o Application *.cpp", True),
        ("Application:\n\t$(CXX) -o Application *.cpp", True),
        ("Application: Helper.o", True),
        ("submit:\n\tzip mp1.zip *.cpp", False),
        ("# SOURCES = $(wildcard *.cpp)", False),
    ],
)
def test_helper_file_is_built_if_the_makefile_builds_it(tmp_path, line, is_built):
    for name in ("MP1Node.cpp", "MP1Node.h", "Helper.cpp"):
        (tmp_path / name).write_text("// code\n")
    (tmp_path / "Makefile").write_text(f"MP1Node.o: MP1Node.h\n{line}\n")
    assert ("Helper.cpp" in read_solution(tmp_path, set()).modules) == is_built


def test_a_zip_and_a_folder_from_windows_are_the_same_solution(tmp_path: Path) -> None:
    folder = edited(tmp_path / "mine" / "mp2")
    for path in folder.iterdir():
        path.write_bytes(b"\xef\xbb\xbf" + path.read_bytes().replace(b"\n", b"\r\n"))
    (folder / "MP1Node_old.cpp").write_text("a copy that the Makefile does not name")
    (folder / "Application.cpp").write_text("replaced by the driver")
    archive = shutil.make_archive(str(tmp_path / "mp2"), "zip", tmp_path / "mine")
    codes = [node_code(source) for source in (SOLUTION, folder, folder.parent, archive)]
    assert len({code.reference.partition("@")[2] for code in codes}) == 1
    assert units_of(codes[0].sources) == ["MP1Node.cpp", "MP2Node.cpp"]


def test_several_solutions_or_none_are_refused(tmp_path: Path) -> None:
    (tmp_path / "logs").mkdir()
    (tmp_path / "logs/dbg.log").write_text("131")
    with pytest.raises(ScenarioError, match=r"has no MP1Node.cpp; pass the folder"):
        node_code(shutil.make_archive(str(tmp_path / "logs"), "zip", tmp_path / "logs"))
    edited(tmp_path / "ann"), edited(tmp_path / "bob")
    with pytest.raises(ScenarioError, match="has several solutions, such as ann and bob; pass"):
        node_code(tmp_path)


@pytest.mark.parametrize(
    ("files", "expected"),
    [
        ({"Log.cpp": "", "a.txt": "", "more/A.cpp": "", "B.cc": ""}, "B.cc"),
        ({"Test.cpp": "int main() {}", "A.cpp": "// int main()"}, "A.cpp"),
        ({"Makefile": "include ./a.mk\n-include gone.mk", "a.mk": "", "b.mk": ""}, "Makefile a.mk"),
        ({"Makefile": "", "GNUmakefile": ""}, "GNUmakefile"),
        ({"Makefile": "all: MP1Node.o MyA.o", "A.cpp": ""}, "Makefile"),
        ({"Makefile": "all: other.o", "A.cpp": ""}, "Makefile A.cpp"),
        ({**MAKES_MP1, **MP2}, "Makefile"),
        ({**MAKES_MP1, **MP2, "Application.h": "// MP2Node"}, "Makefile"),
        ({**MAKES_MP1, **MP2, "Application.h": "MP2Node *all;"}, "Makefile MP2Node.cpp"),
        ({**MAKES_MP1, "A.cpp": "", "Application.h": "MP2Node *all;"}, "Makefile"),
    ],
)
def test_only_the_files_that_the_build_needs_are_read(tmp_path, files, expected):
    sources = read_solution(written(tmp_path, MP1 | files), set())
    assert set(sources.modules) == {"MP1Node.cpp", *expected.split()}


def test_a_lone_store_with_the_makefile_of_mp1_builds_all_its_files(tmp_path):
    files = {**MP2, **MAKES_MP1, "A.cpp": ""}
    assert read_solution(written(tmp_path, files), set()) == sources_of(files)


def test_extra_files_are_read_if_they_exist_and_all_are_watched(tmp_path):
    watched = set()
    sources = read_solution(written(tmp_path, {**MP1, "Log.cpp": ""}), watched, ["Log.cpp", "X.cc"])
    assert set(sources.modules) == {"MP1Node.cpp", "Log.cpp"}
    assert watched == {tmp_path, tmp_path / "MP1Node.cpp", tmp_path / "Log.cpp"}


def test_the_store_is_chosen_in_a_repository_with_both_assignments(tmp_path):
    files = {"a/MP1Node.cpp": "", "b/MP1Node.cpp": "int a;", "b/MP2Node.cpp": "int b;"}
    assert read_solution(written(tmp_path, files), set()) == sources_of(MP1 | MP2)


def test_paths_are_relative_to_the_folder_that_has_all_needed_files(tmp_path):
    files = {"src/MP1Node.cpp": '#include "../lib/A.h"', "lib/A.h": ""}
    written(tmp_path / "mp1", files)
    written(tmp_path, {"mp1/notes.txt": "", "outside.txt": ""})
    sources = read_solution(tmp_path, set())
    assert sources == sources_of(files)
    assert folder_of(sources, tmp_path) == tmp_path / "mp1"
    assert set(files_of(sources, tmp_path)) == {*files, "notes.txt"}
    (tmp_path / "mp1/lib/A.h").write_text("int changed;")
    assert folder_of(sources, tmp_path) is None


@pytest.mark.parametrize(
    ("files", "reason"),
    [
        ({"MP1Node.cpp": '#include "MP1Node.h"'}, "add MP1Node.h and the course's framework"),
        ({"MP1Node.cpp": '#include "Log.h"'}, "add the course's framework"),
        ({"mp1_node.c": ""}, "old C framework"),
        ({f"{who}/{name}": "" for who in "ab" for name in MP1}, "such as a and b"),
        ({**MP1, "A.cpp": " " * (MAX_BYTES - 5)}, "larger than the limit"),
    ],
)
def test_a_folder_that_cannot_be_built_is_refused_with_its_reason(tmp_path, files, reason):
    with pytest.raises(ScenarioError, match=reason):
        read_solution(written(tmp_path, files), set())


@pytest.mark.parametrize(
    "files",
    [
        {"MP1Node.cpp": '#include "Log.h"\nclass EmulNet {};'},
        {"MP1Node.cpp": '#include "Log.h"\n#include "A.h"', "A.h": ""},
        {"MP1Node.cpp": "#include <vector>"},
        {**MP1, "A.cpp": "x" * (MAX_BYTES - 6)},
    ],
)
def test_a_folder_that_may_be_complete_and_fits_the_limit_is_read(tmp_path, files):
    assert read_solution(written(tmp_path, files), set()) == sources_of(files)


def test_includes_are_followed_once_and_the_nearest_header_wins():
    files = {
        "far/B.h": "",
        "far/vector": "",
        "src/A.cpp": '#include "C.h"\n#include <vector>',
        "src/B.h": '#include "A.cpp"',
        "lib/BigC.h": "",
        "lib/C.h": '#include "B.h"',
    }
    assert list(included("src/A.cpp", files, files.get)) == ["src/A.cpp", "lib/C.h", "src/B.h"]


def test_a_source_file_that_another_file_includes_is_not_compiled_alone():
    files = {"B.cpp": '#include "lib/C.cpp"', "A.cc": "", "lib/C.cpp": "", "D.h": ""}
    assert units_of(sources_of(files)) == ["A.cc", "B.cpp"]


@pytest.mark.parametrize(
    ("recipe", "expected"),
    [
        ("all: MP1Node.o # MP2Node.o", True),
        ("all: MP1Node.o MP2Node.o", False),
        ("all: MP1Node.o *.cpp", False),
        ("all: MP1Node.o\ninclude more.mk", False),
        ("all:", False),
    ],
)
def test_a_makefile_is_for_mp1_only_if_it_cannot_build_more(recipe, expected):
    assert is_for_mp1(recipe) == expected
