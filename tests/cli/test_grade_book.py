"""Grades go back where they came from: the tables meet the rules of the platforms' importers."""

import csv
import json
import os
import re
import shutil
import subprocess
import sys
import zipfile
from contextlib import closing
from io import StringIO
from pathlib import Path

import pytest
from tests.cli.test_grade_program import GOLDEN, hand_in, rows
from tests.grading.submissions.programs.conftest import NEEDS_MAKE
from tests.grading.submissions.programs.test_classes import CANVAS, MOODLE
from tests.support.intake.forms import written

from ringscope.grading.books.book_folder import BookFolder
from ringscope.grading.books.formats import escape_csv_cell
from ringscope.support.testcases import NODES_DIR

pytestmark = NEEDS_MAKE
ONCE = "grade-program", "class", "--runs", "1"


def imported_by_canvas(text, enrolled):
    """Return the grades by user and assignment, as Canvas's gradebook_importer.rb takes them."""
    header, *lines = csv.reader(StringIO(text))
    assert len(header) > 3, "else the header row is invalid"
    assert ("Student" in header[0], "ID" in header[1]) == (True, True)
    first = 3 + sum(bool(re.match(r"SIS (User|Login) ID", title)) for title in header[2:4])
    assert "Section" in header[first - 1]
    grades = {}
    for line in lines:
        assert "Points Possible" not in line[0], "it would change the assignment"
        assert int(line[1]) in enrolled, "else Canvas guesses by the name"
        for title, grade in zip(header[first:], line[first:], strict=True):  # each is an assignment
            known = re.fullmatch(r".* \((\d+)\)", title)
            grades[int(line[1]), int(known[1]) if known else title] = float(grade)
    return grades


def imported_by_moodle(text):
    """Return grade and time by participant, as Moodle's importgradeslib.php takes them."""
    table = csv.DictReader(StringIO(text))
    assert {"Identifier", "Grade", "Last modified (grade)"} <= {*table.fieldnames}
    assert "Feedback comments" not in table.fieldnames, "an empty one would erase the staff's"
    return {
        int(line["Identifier"][len("Participant") :]): (
            float(line["Grade"]),
            line["Last modified (grade)"],
        )
        for line in table
    }


def book(name):
    return Path("class-grades", name).read_text("utf-8")


@pytest.mark.slow
def test_grade_book_of_a_canvas_download_meets_the_canvas_import_rules(invoke):
    hand_in("leeann_101_9001_mp1")
    written(Path("class"), {"müllerzoë_LATE_102_9002_report.pdf": "", "dan_104_link.html": ""})
    result = invoke(*ONCE)
    assert (result.exit_code, "a download from Canvas" in result.output) == (2, True)
    expected = {(101, "MP1"): 90, (102, "MP1"): 0}  # Dan's link is left to staff.
    assert imported_by_canvas(book("canvas.csv"), (101, 102, 104)) == expected
    assert book("excel.csv") == "\ufeff" + book("grades.csv")
    assert book("grades.csv").startswith("student,id,late,total,max,mp1,counted,error,notes,")
    assert "found: report.pdf" in book("students/müllerzoë_102.html")

    written(Path(), {"roster.csv": CANVAS.replace("90.00", "100.00"), "class/stray.cpp": ""})
    result = invoke(*ONCE, "--roster", "roster.csv")
    assert result.exit_code == 2
    assert imported_by_canvas(book("canvas.csv"), (101, 102)) == {(101, 77): 100, (102, 77): 0}
    for message in "stray.cpp", "Baker, Bob (103)", "dan (104)", "scaled from 90 to 100":
        assert (message in result.output, message in book("index.html")) == (True, True)
        assert message not in book("students/Lee__Ann_101.html")


@pytest.mark.slow
def test_moodle_imports_a_grade_for_each_member_of_a_group(invoke):
    hand_in("Otters_9_assignsubmission_file/mp1")
    Path("roster.csv").write_text(MOODLE, "utf-8-sig")
    result = invoke(*ONCE, "--roster", "roster.csv", "--format", "moodle", "--out", "moodle.csv")
    assert result.exit_code == 0, result.output
    assert imported_by_moodle(Path("moodle.csv").read_text("utf-8")) == {
        7: (90, "-"),
        8: (90, "Monday, 3 March 2025, 10:00 AM"),
    }
    assert "no student has a Canvas id" in invoke(*ONCE, "--format", "canvas").output


@pytest.mark.slow
def test_gradescope_group_gets_one_score_and_a_row_per_member(invoke):
    hand_in("submission_7/mp1")
    Path("class/submission_metadata.yml").write_text(
        "---\nsubmission_7:\n  :submitters:\n  - :name: 'O''Neil, Bo'\n    :sid: '17'\n"
        '  - :name: "Zo\\xEB"\n    :sid:\n    :email: z@example.edu\n  :score: 0\n'
    )
    result = invoke(*ONCE, "--book", "class-grades", "--format", "gradescope")
    assert json.loads(result.stdout)["score"] == 90
    assert rows("student", "id", "total") == [
        ("O'Neil, Bo", "17", "90"),
        ("Zoë", "z@example.edu", "90"),
    ]


def test_grade_log_writes_a_table_for_canvas(invoke):
    log = (GOLDEN / "read.log").read_text()
    files = {"leeann_101_9001_read.log": log, "bakerbob_103_link.html": "", "notes.txt": ""}
    written(Path("class"), files)
    result = invoke("grade-log", "class", "--format", "canvas")
    assert [*imported_by_canvas(result.stdout, [101])] == [(101, "MP2")]
    assert (result.exit_code, "no student: notes.txt" in result.stderr) == (2, True)
    assert "bakerbob. The reason is that their grades are in doubt" in result.stderr


def test_dated_log_names_are_not_mistaken_for_canvas_names(invoke):
    log, name = (GOLDEN / "multifailure.log").read_text(), "multifailure_20241015_120301_final.log"
    written(Path("class"), {f"{student}/{name}": log for student in ("ann", "bob")})
    output = invoke("grade-log", "class", "--format", "csv").output
    assert ("Canvas" in output, re.findall(r"class/(\w+),", output)) == (False, ["ann", "bob"])


def test_csv_cell_escapes_a_formula_after_a_semicolon():
    assert escape_csv_cell("cy;=2+2; -1") == "cy;'=2+2; -1"


@pytest.mark.slow
@pytest.mark.parametrize(("options", "score"), [((), 90), (("--kind", "both"), 180)])
def test_a_platform_counts_one_assignment_unless_the_course_names_both(invoke, options, score):
    hand_in("ann/mp1")
    hand_in("ann/mp2")
    results = json.loads(invoke(*ONCE, "--format", "gradescope", *options).stdout)
    assert results["score"] == results["extra_data"]["max_score"] == score


@pytest.mark.slow
def test_the_shipped_examples_earn_nothing_in_a_course_in_cpp(invoke):
    hand_in("skeleton")
    Path("ann").mkdir()
    for name in "store.py", "gossip.py":
        shutil.copy(NODES_DIR / name, "ann")
    options = "--skeleton", "class/skeleton", "--student", "ann", "--format", "gradescope"
    results = json.loads(invoke("grade-program", "ann", *options).stdout)
    assert (results["score"], results["extra_data"]["max_score"]) == (0, 90)
    assert "found: gossip.py and store.py" in results["output"]


def test_second_grader_cannot_write_to_a_locked_grade_book(invoke):
    hand_in("ann")
    with closing(BookFolder(Path("book"))):
        result = invoke(*ONCE, "--book", "book")
    assert (result.exit_code, "another grader is writing" in result.output) == (2, True)


@pytest.mark.slow
def test_grade_book_can_be_continued_after_a_full_disk(invoke, monkeypatch):
    for name in "ann", "bob":
        written(Path("class", name), {"Makefile": "all:\nclean:\n", "MP1Node.cpp": ""})
    real = Path.write_bytes

    def cut(path, content):
        real(path, content[: 9 if "index.html" in path.name else None])
        if "index.html" in path.name:
            raise OSError(28, "No space left on device")

    with monkeypatch.context() as full:
        full.setattr(Path, "write_bytes", cut)
        assert invoke(*ONCE).exit_code == 2
    assert invoke(*ONCE).exit_code == 1
    assert book("index.html").endswith("</html>")


@pytest.mark.release
def test_a_hanging_program_ends_within_the_limit_of_prairielearn(invoke):
    invoke("autograder", "prairielearn", "--kind", "mp2")
    with zipfile.ZipFile("autograder.zip") as package:
        seconds = float(re.search(rb"--time=([\d.]+)", package.read("grade.sh"))[1])
    assert 4 * 2 * 3 * seconds < 600, "four scenarios, stopped twice after three times as long"


@pytest.mark.release
def test_classroom_50_result_matches_its_schema(invoke):
    hand_in("mp1")
    assert invoke("autograder", "classroom50", "--kind", "mp1", "--runs", "1").exit_code == 0
    shutil.unpack_archive("autograder.zip", "package")
    given = dict.fromkeys(("CLASSROOM", "ASSIGNMENT", "OWNER", "COMMIT_URL"), "x")
    given |= {"RELEASE_URL": "x", "SUBMISSION_TAG": "submit/1", "RINGSCOPE_PYTHON": sys.executable}
    command = [sys.executable, Path("package/autograder.py").resolve()]
    subprocess.run(command, cwd="class/mp1", env=os.environ | given, check=True)
    result = json.loads(Path("class/mp1/result.json").read_text())
    assert result.keys() == {
        "schema", "classroom", "assignment", "assignment_type", "owner", "submission", "commit",
        "release", "review", "datetime", "score", "max-score", "tests",
    }  # fmt: skip
    assert (result["schema"], result["score"], result["max-score"]) == (
        "classroom50/result/v1", 90, 90,
    )  # fmt: skip
    assert re.fullmatch(r"\d{4}-\d\d-\d\dT\d\d:\d\d:\d\dZ", result["datetime"])
    for test in result["tests"]:
        kinds = [type(test[name]) for name in ("test-name", "passed", "score", "max-score")]
        assert kinds == [str, bool, int, int]


def logs_of(*scenarios):
    return {f"{name}.log": (GOLDEN / f"{name}.log").read_text() for name in scenarios}


STORE_LOGS = "create", "delete", "read", "update"


def test_canvas_table_changes_only_the_column_of_the_graded_assignment(invoke):
    written(Path("class/aone"), logs_of(*STORE_LOGS))
    written(Path("class/btwo/mp2"), logs_of(*STORE_LOGS))
    written(Path("class/btwo/mp1"), logs_of("singlefailure"))
    Path("canvas.csv").write_text(
        "Student,ID,SIS Login ID,Section,MP1 (500),Key-Value Store (501),MP2 Report (502)\n"
        "Points Possible,,,,90.00,90.00,100.00\n"
        '"One, Ann",101,aone,A,70.00,EX,88.00\n"Two, Bob",102,btwo,A,85.00,40.00,81.00\n'
    )
    result = invoke(
        "grade-log", "class", "--roster=canvas.csv", "--format=canvas", "--replace-grades"
    )
    assert result.stdout.splitlines() == [
        "Student,ID,Section,Key-Value Store (501)", '"Two, Bob",102,A,90',
    ]  # fmt: skip
    for message in "column Key-Value Store (501)", "Bob (102) from 40.00 to 90", "MP1 is not in":
        assert message in result.stderr
    assert result.output.index("which is worth 90") < result.output.index("Student,ID")


def test_moodle_gets_its_table_in_the_language_of_its_worksheet(invoke):
    written(Path("class/Ann One_11_assignsubmission_file"), logs_of(*STORE_LOGS))
    Path("de.csv").write_text(
        "ID,Vollständiger Name,Bewertung,Bestwertung,Zuletzt geändert (Bewertung)\n"
        'Teilnehmer/in11,Ann One,,"90,00",-\n',
        "utf-8",
    )
    for _ in range(2):  # the second time, it replaces its own file
        result = invoke("grade-log", "class", "--roster=de.csv", "--format=moodle", "--out=m.csv")
        assert result.exit_code == 0, result.output
    assert Path("m.csv").read_text("utf-8").splitlines() == [
        "ID,Vollständiger Name,Bewertung,Zuletzt geändert (Bewertung)",
        "Teilnehmer/in11,Ann One,90,-",
    ]
    onto_roster = invoke("grade-log", "class", "--roster=de.csv", "--format=moodle", "--out=de.csv")
    assert (onto_roster.exit_code, "Bestwertung" in Path("de.csv").read_text("utf-8")) == (2, True)


@pytest.mark.slow
def test_corrections_survive_regrading_and_can_mark_a_student_as_dropped(invoke):
    for name in "alee", "dan":
        hand_in(f"{name}/mp1")
    Path("roster.csv").write_text(CANVAS, "utf-8")
    assert invoke(*ONCE, "--roster", "roster.csv").exit_code == 2
    with open("class-grades/corrections.csv", "a") as file:
        file.write("alee,,81,5,two days late\ndan,,dropped,left in October\n")
    for options in (), ("--regrade",):
        assert invoke(*ONCE, "--roster", "roster.csv", *options).exit_code == 1
        assert imported_by_canvas(book("canvas.csv"), [101]) == {(101, 77): 81.5}
        assert rows("student", "total")[0] == ("Lee, Ann", "81.5")
        assert json.loads(book("gradescope/Lee__Ann_101/results.json"))["score"] == 81.5
        assert json.loads(book("grades.jsonl").splitlines()[0])["points"] == 81.5
        page = book("students/Lee__Ann_101.html")
        assert "from 90 to 81.5 of 90 points: two days late" in page
        assert "October" not in page


def test_grade_log_applies_corrections(invoke):
    written(Path("class/ann"), logs_of(*STORE_LOGS))
    written(Path("class"), {"bob/essay.pdf": "", "fix.csv": "student,points,reason\nbob,45,oral"})
    result = invoke("grade-log", "class", "--corrections", "class/fix.csv", "--format", "csv")
    assert [row["total"] for row in csv.DictReader(StringIO(result.stdout))] == ["90", "45"]
    assert result.exit_code == 1, "points are lost, and nothing is left to settle"


@pytest.mark.slow
@pytest.mark.parametrize(("options", "points", "code"), [
    ((), None, 2), (("--logs",), 90, 1), (("--no-logs",), 0, 1),
    (("--skeleton", "skeleton"), None, 2), (("--skeleton", "skeleton", "--logs"), 90, 0),
])  # fmt: skip
def test_program_and_log_submissions_share_one_grade_table(invoke, options, points, code):
    hand_in("leeann_101_9001_mp2")
    shutil.copytree("class/leeann_101_9001_mp2", "skeleton")
    written(Path("class/bakerbob_103_9002_logs"), logs_of(*STORE_LOGS))
    broken = {"Makefile": "all:\n\texit 1\n", "MP2Node.cpp": ""}
    written(Path("class/cy_102_9003_mp2"), logs_of(*STORE_LOGS) | broken)
    assert invoke(*ONCE, *options).exit_code == code
    grades = imported_by_canvas(book("canvas.csv"), (101, 102, 103))
    assert (grades[101, "MP2"], grades.get((103, "MP2"))) == (90, points)
    if "--skeleton" not in options:
        assert grades[102, "MP2"] == 0, "logs do not stand in for a program that fails"


@pytest.mark.slow
def test_single_submission_with_only_logs_earns_no_points(invoke):
    written(Path("ann"), logs_of(*STORE_LOGS))
    result = invoke("grade-program", "ann", "--student", "ann", "--format", "gradescope")
    assert json.loads(result.stdout)["score"] == 0
