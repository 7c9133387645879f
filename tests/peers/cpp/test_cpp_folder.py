"""Which source files of a C++ folder are built."""

import pytest

from ringscope.peers.cpp.folder import read_solution

pytestmark = pytest.mark.posix("C++")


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
