"""A store without a working MP1: who gets that of the staff, and what the reports say."""

import csv
import json
import zipfile
from pathlib import Path

import msgspec
import pytest
from click.testing import CliRunner, Result
from tests.grading.submissions.programs.conftest import GOLDEN

from ringscope.cli import main
from ringscope.grading.advice.summary import list_defects_to_fix
from ringscope.grading.submissions.programs.program_grade import ProgramGrade
from ringscope.grading.submissions.programs.staff_mp1 import read_staff_mp1
from ringscope.support.intake.files import IntakeError

#: The program has the scenarios that both nodes name, and crashes in the store in any other.
MAKEFILE = (
    "all: MP1Node.cpp\n"
    "\t@! grep -s -h -A1 error: MP1Node.cpp MP2Node.cpp\n"
    "\tcp MP1Node.cpp mp1; cp MP2Node.cpp mp2; cp program.sh Application; chmod +x Application\n"
    "clean:\n"
)
PROGRAM = """#!/bin/sh
name=$(basename $1 .conf)
grep -q $name mp1 && grep -q $name mp2 && exec cp $name.golden dbg.log
echo 'MP2Node.cpp:7: Assertion failed' >&2; kill -ABRT $$
"""
BLANK = "bool MP1Node::recvCallBack() { /* here */ }\nvoid MP1Node::nodeLoopOps() { return; }\n"
WORKS, HALF = "// create delete read update\n", "// create delete read\n"
BROKEN = "MP1Node.cpp:1:1: error: no type\n    1 | the quoted line\n"


def write(folder: str, **files: str) -> None:
    Path(folder).mkdir(parents=True, exist_ok=True)
    for name, text in files.items():
        Path(folder, name.replace("_", ".")).write_text(text)


@pytest.fixture(autouse=True)
def course(tmp_path: Path, monkeypatch: pytest.MonkeyPatch, needs_make: None) -> None:
    monkeypatch.chdir(tmp_path)
    logs = {f"{name}_golden": (GOLDEN / f"{name}.log").read_text() for name in WORKS.split()[1:]}
    write("mp2", Makefile=MAKEFILE, program_sh=PROGRAM, MP1Node_cpp=BLANK, MP2Node_cpp="", **logs)
    write("staff", MP1Node_cpp=WORKS, MP1Node_h="", MP2Node_cpp=WORKS)


def invoke(*words: str) -> Result:
    return CliRunner().invoke(main, [*words, "--skeleton", "mp2", "--runs", "1"])


def graded(*options: str) -> ProgramGrade:
    line = invoke("grade-program", "class/ann", "--format", "json", *options).stdout
    return msgspec.json.decode(line, type=ProgramGrade)


@pytest.mark.slow
@pytest.mark.parametrize(("mp1", "mp2", "points", "is_lent"), [
    (HALF, WORKS, 90, True), (BROKEN, WORKS, 90, True), (BLANK, "", 0, True),
])  # fmt: skip
def test_staff_mp1_is_used_if_the_student_has_no_mp1_or_gains_points(mp1, mp2, points, is_lent):
    write("class/ann", MP2Node_cpp=mp2, **({"MP1Node_cpp": mp1} if mp1 else {}))
    grade = graded("--staff-mp1", "staff")
    assert (grade.points, grade.staff_mp1, grade.lacks_mp1) == (points, is_lent, False)
    assert grade.name == "ann"


@pytest.mark.slow
def test_the_staffs_mp1_lowers_no_grade_and_is_not_quoted():
    write("class/ann", MP1Node_cpp=HALF, MP2Node_cpp=WORKS)
    write("staff", MP1Node_cpp="// create")
    grade = graded("--staff-mp1", "staff")
    assert (grade.points, grade.staff_mp1, grade.doubt) == (50, False, "")
    write("staff", MP1Node_cpp=BROKEN)
    refused = invoke("grade-program", "class/ann", "--staff-mp1", "staff")
    assert (refused.exit_code, refused.stdout) == (2, "")
    assert "--staff-mp1 does not build with the skeleton" in refused.stderr
    assert "quoted" not in refused.stderr


@pytest.mark.slow
@pytest.mark.parametrize("mp1", ["the skeleton's", "none at all", "// its own"])
def test_missing_mp1_is_blamed_instead_of_the_store(mp1):
    write("class/ann", MP2Node_cpp=WORKS, **({"MP1Node_cpp": mp1} if "/" in mp1 else {}))
    if mp1 == "none at all":
        Path("mp2/MP1Node.cpp").unlink()
    grade, is_missing = graded(), mp1 != "// its own"
    assert (grade.points, grade.lacks_mp1) == (0, is_missing)
    assert ([fix.cause.id for fix in list_defects_to_fix(grade.checks)] == ["no-mp1"]) == is_missing
    assert ("MP2Node.cpp:7" in repr(grade)) != is_missing


@pytest.mark.slow
@pytest.mark.release
def test_grade_book_marks_use_of_the_staff_mp1_and_regrades_when_the_mp1_changes():
    def book(*options: str) -> list[tuple[str, str | None]]:
        reported.append(invoke("grade-program", "class", "--book", "book", *options).stderr)
        rows = csv.DictReader(Path("book/grades.csv").read_text().splitlines())
        return [(row["total"], row.get("staff_mp1")) for row in rows]

    reported = list[str]()
    write("class/ann", MP2Node_cpp=WORKS)
    write("class/bob", MP1Node_cpp=WORKS, MP2Node_cpp=WORKS)
    assert book() == [("0", None), ("90", None)]
    assert "These submissions have a store (MP2), but no MP1: ann." in reported[-1]
    assert book("--staff-mp1", "staff") == [("90", "yes"), ("90", "")]
    assert "1 unchanged" in reported[-1]
    results = json.loads(Path("book/gradescope/ann/results.json").read_text())
    assert results["extra_data"]["staff_mp1"]
    write("staff", MP1Node_cpp=HALF)
    assert book("--staff-mp1", "staff") == [("50", "yes"), ("90", "")]
    assert book() == [("50", "yes"), ("90", "")]
    assert "2 unchanged" in reported[-1]


def test_staff_mp1_consists_of_the_mp1_node_files_and_their_custom_headers():
    includes = '#include "Swim.h"\n#include "Log.h"\n#include "MP2Node.h"\n'
    write("staff", MP1Node_h=includes, Swim_h="", Log_h="", MP2Node_h="", notes_txt="")
    with zipfile.ZipFile("staff.zip", "w") as packed:
        for path in Path("staff").iterdir():
            packed.write(path)
    for named in "staff", "staff/MP1Node.cpp", "staff.zip":
        assert {*read_staff_mp1(Path(named))} == {"MP1Node.cpp", "MP1Node.h", "Swim.h"}
    write("staff", MP1Node_cpp=BLANK)
    with pytest.raises(IntakeError, match="blank template"):
        read_staff_mp1(Path("staff"))
    with pytest.raises(IntakeError, match=r"has no MP1Node\.h"):
        read_staff_mp1(Path("mp2"))


@pytest.mark.slow
@pytest.mark.parametrize(("platform", "warns"), [("gradescope", False), ("classroom50", True)])
def test_autograder_packs_only_the_staff_mp1_files_and_warns_if_students_see_them(platform, warns):
    result = invoke("autograder", platform, "--staff-mp1", "staff")
    assert ("students can read the staff's MP1" in result.stderr) == warns
    with zipfile.ZipFile("autograder.zip") as package:
        lent = [name for name in package.namelist() if name.startswith("staff-mp1/")]
        assert lent == ["staff-mp1/MP1Node.cpp", "staff-mp1/MP1Node.h"]
        assert b'--staff-mp1 "$here/staff-mp1"' in package.read("grade.sh")
