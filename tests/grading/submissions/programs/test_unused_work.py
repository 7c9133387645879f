"""Every submitted file is accounted for, and a misplaced solution never gets a certain grade."""

import json
from pathlib import Path

import pytest
from click.testing import CliRunner
from tests.grading.submissions.programs.conftest import GOLDEN, LIMITS, NEEDS_MAKE

from ringscope.cli import main
from ringscope.grading.books.grade_book import GradeBook
from ringscope.grading.books.logs_in_book import counting_logs
from ringscope.grading.submissions.programs.batch import Batch
from ringscope.grading.submissions.programs.batch_options import BatchOptions
from shortcuts import find_matched_class

pytestmark = [NEEDS_MAKE, pytest.mark.slow]

LOGS = {
    f"{name}.log": (GOLDEN / f"{name}.log").read_text()
    for name in ("create", "delete", "read", "update")
}
#: The program is perfect if the word "solved" is in five files. As with a compiler, a missing file
#: or a source without its own header stops the build.
STARTER = {
    "Makefile": (
        "Application:\n"
        "\tcat MP1Node.cpp MP1Node.h MP2Node.cpp MP2Node.h `grep -o Ring.h MP2Node.h` > code\n"
        "\t! grep -q solved MP1Node.cpp || grep -q solved MP1Node.h\n"
        "\t! grep -q solved MP2Node.cpp || grep -q solved MP2Node.h\n"
        "\tinstall driver.sh Application\n"
    ),
    "driver.sh": (
        "#!/bin/sh\n"
        "if [ `grep -c solved code` = 5 ]; then cat data/`basename $1 .conf`.log; fi > dbg.log\n"
    ),
    "Log.h": "class Log {};\n",
    "MP1Node.cpp": "bool MP1Node::recvCallBack() {}\nvoid MP1Node::nodeLoopOps() {}\n",
    "MP1Node.h": "class MP1Node {};\n",
    "MP2Node.cpp": "void MP2Node::clientCreate() {}\nbool MP2Node::createKeyValue() {}\n",
    "MP2Node.h": "class MP2Node {};\n",
} | {f"data/{name}": log for name, log in LOGS.items()}
SOLUTION = {
    "MP1Node.cpp": '#include "MP1Node.h"\nvoid MP1Node::nodeLoopOps() { solved(); }\n',
    "MP1Node.h": "class MP1Node { void solved(); };\n",
    "MP2Node.cpp": '#include "MP2Node.h"\nvoid MP2Node::clientCreate() { solved(); }\n',
    "MP2Node.h": '#include "Ring.h"\nclass MP2Node { void solved(); };\n',
    "Ring.h": "struct Ring { int solved; };\n",
}
WEAK = SOLUTION | {"MP2Node.cpp": "void MP2Node::clientCreate() { tried(); }\n"}
NODE = "import ringscope as rs\n\nclass Store(rs.Node):\n    pass\n"


def under(folder, files):
    return {f"{folder}/{name}": text for name, text in files.items()}


@pytest.fixture
def grade(tmp_path: Path):
    """Grade a Moodle download with the given files for each student, and return the book."""

    def run(*students, has_skeleton=True, logs=None, **finding):
        files = under("starter", STARTER)
        for number, submitted in enumerate(students, 10):
            files |= under(f"class/S{number}_{number}_assignsubmission_file_", submitted)
        for name, text in files.items():
            (tmp_path / name).parent.mkdir(parents=True, exist_ok=True)
            (tmp_path / name).write_text(text)
        (results := tmp_path / "results").mkdir(exist_ok=True)
        skeleton = tmp_path / "starter" if has_skeleton else None
        options = BatchOptions(None, 1, LIMITS, LIMITS, skeleton, results=results)
        found = find_matched_class([tmp_path / "class"], skeleton, **finding)
        coming = Batch(found.submissions, options, 1).grades()
        grades = [*counting_logs(coming, found.submissions, options, logs)]
        return GradeBook.of(grades, found.submissions, options).of_class(found)

    return run


def points_of(book):
    """Return each student's points for MP2, or None for a grade in doubt."""
    return [(row.finals.get("mp2") or row.finals[None]).points for row in book.rows]


def own_work_of(grade):
    return {Path(use.path).name for use in grade.files if use.is_own_work}


@pytest.mark.parametrize(
    ("name", "has_skeleton"),
    [
        ("MP2Node.cpp", True),
        pytest.param("MP1Node.cpp", False, marks=pytest.mark.release),
        pytest.param("MP2Node.h", False, marks=pytest.mark.release),
        pytest.param("Ring.h", True, marks=pytest.mark.release),
    ],
)
def test_renaming_or_moving_a_source_never_gives_a_lower_certain_grade(grade, name, has_skeleton):
    locations = (
        f"mp2/{name.replace('.', ' (1).')}", f"mp2/{name}.txt", "mp2/answer", f"mp2/src/{name}",
        f"other/{name}", name,
    )  # fmt: skip
    without = {path: text for path, text in (STARTER | SOLUTION).items() if path != name}
    moved = [
        under("mp2", rest) | {location: SOLUTION[name]}
        for rest in (without, STARTER | without)
        for location in locations
    ]
    book = grade(STARTER | SOLUTION, *moved, has_skeleton=has_skeleton)
    assert points_of(book) == [90, *[None] * len(moved)]


def test_only_a_rival_solution_puts_lost_points_in_doubt(grade):
    harmless = {"README.md": "My store", "submit.py": "import os\n", "scratch.cpp": "int main() {}"}
    harmless |= under("copy", WEAK) | under("template", STARTER)
    harmless["mp2-regen-data/mp2/MP2Node.cpp"] = "// another edition"
    students = WEAK | harmless, WEAK | {"old/MP2Node.cpp": SOLUTION["MP2Node.cpp"]}
    book = grade(*students)
    assert points_of(book) == [3, None]
    assert [own_work_of(graded) for graded in book.grades] == [{"scratch.cpp"}, {"MP2Node.cpp"}]
    assert [len(graded.files) for graded in book.grades] == [len(files) for files in students]


def test_files_outside_the_program_are_listed_even_if_its_runs_are_cached(grade):
    grade(under("mp2", WEAK))
    extra = {"report.txt": "", "venv/a.py": "", "venv/lib/b.py": "", "more.rar": "Rar!\x1a\x07"}
    [again] = grade(under("mp2", WEAK) | extra).grades
    assert {Path(use.path).name for use in again.files if use.is_used} == {*WEAK}
    unused = [Path(use.path).name for use in again.files if not use.is_used]
    assert unused == ["more.rar", "report.txt", "venv"]


def test_an_autograder_gives_a_note_instead_of_a_doubt(grade):
    [result] = grade(STARTER | under("mine", SOLUTION), student="ann").grades
    assert (result.points, result.doubt) == (3, "")
    assert any("mine/MP2Node.cpp" in note for note in result.notes)


def test_work_that_cannot_be_run_is_left_to_staff(grade):
    book = grade(
        STARTER | {"work.rar": "Rar!\x1a\x07"},
        {"onlinetext.html": "<html>See my repository"},
        {"store.py.txt": NODE},
        LOGS,
        {"essay.txt": "I had no time."},
        STARTER | WEAK | {"onlinetext.html": "<html>Sorry"},
        has_skeleton=False,
    )
    assert points_of(book) == [None, None, None, None, 0, 3]


def test_a_node_that_beats_the_students_cpp_counts_only_if_staff_allow_it(grade, tmp_path):
    CliRunner().invoke(main, ["new", "store", str(tmp_path / "store.py"), "--example"])
    node = {"store.py": (tmp_path / "store.py").read_text()}
    students = under("mp2", STARTER) | node, node, STARTER | WEAK
    book = grade(*students, has_skeleton=False)
    assert points_of(book) == [None, 90, 3]
    assert any("Python node: S11" in note for note in book.staff_notes)
    assert points_of(grade(*students, has_skeleton=False, language="any")) == [90, 90, 3]


def test_a_node_that_misses_a_misplaced_module_is_in_doubt(grade):
    files = {"store.py": f"import ring\n{NODE}", "ring.py.txt": "SIZE = 512\n"}
    book = grade(files, has_skeleton=False)
    assert (points_of(book), own_work_of(book.grades[0])) == ([None], {"ring.py.txt"})


def test_a_leftover_log_beside_misnamed_sources_is_no_grade(grade):
    leftover = {"mine.cpp": SOLUTION["MP2Node.cpp"], "dbg.log": LOGS["update.log"]}
    book = grade(SOLUTION, LOGS, leftover, logs=True)
    assert points_of(book) == [90, 90, None]
    assert [use.is_used for use in book.grades[1].files] == [True] * 4
    assert not book.grades[2].built


def test_node_in_a_notebook_is_a_doubt(grade):
    sources = NODE, NODE.splitlines(keepends=True)
    notebooks = [{"store.ipynb": json.dumps({"cells": [{"source": text}]})} for text in sources]
    assert points_of(grade(STARTER | SOLUTION, *notebooks, has_skeleton=False)) == [90, None, None]


def test_windows_shortcut_to_the_solution_is_a_doubt(grade):
    shortcut = {"MP2Node.cpp.lnk": "L\0\0\0", "MP2Node.h": SOLUTION["MP2Node.h"]}
    assert points_of(grade(SOLUTION, shortcut)) == [90, None]


def test_missing_header_is_a_doubt_if_only_its_capitals_differ(grade):
    def lacking(header):
        error = f"MP2Node.cpp:1:1: fatal error: {header}: No such file or directory"
        return SOLUTION | {"Makefile": f"Application:\n\t@echo '{error}' >&2; false\n"}

    book = grade(STARTER | SOLUTION, lacking("mp2node.h"), lacking("Absent.h"), has_skeleton=False)
    assert points_of(book) == [90, None, 0]
    assert [row.label in " ".join(book.staff_notes) for row in book.rows[1:]] == [False, True]


def test_staff_are_told_of_a_solution_that_is_still_starter_code(grade):
    book = grade(WEAK, SOLUTION | {"MP2Node.cpp": STARTER["MP2Node.cpp"]})
    assert [graded.is_starter_code for graded in book.grades] == [False, True]
    assert [row.label in " ".join(book.staff_notes) for row in book.rows] == [False, True]
