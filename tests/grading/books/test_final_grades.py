"""Single cases in which a default, a loose match or a classmate must not decide a grade."""

import csv
import json
import shutil
from io import StringIO
from pathlib import Path

import pytest
from tests.cli.conftest import invoke as invoke
from tests.cli.test_grade_book import STORE_LOGS, logs_of
from tests.cli.test_grade_program import hand_in
from tests.grading.submissions.programs.conftest import NEEDS_MAKE
from tests.server.conftest import client as client
from tests.server.jobs.test_program_gradings import form
from tests.support.intake.forms import golden, written

from ringscope.checking.course.editions import EDITIONS
from ringscope.checking.course.official import TESTS
from ringscope.grading.students.roll_call import call_roll
from ringscope.grading.students.roster import Enrolled, Roster, read_roster
from ringscope.grading.submissions.logs.evidence import Evidence, LogSet
from ringscope.grading.submissions.logs.grade import grade_log_set
from ringscope.grading.submissions.maximum import compute_maxima
from ringscope.support.intake.trees import Student
from ringscope.support.testcases import NODES_DIR

ROSTER = (
    "Student,ID,SIS Login ID,Section,MP2 (501)\nPoints Possible,,,,100\n"
    "Ann,101,sa,A,\nBob,102,sb,A,\nCy,103,sa2,A,\n"
)
CANVAS = "--roster", "roster.csv", "--format", "canvas"
NODES_ONLY = (
    'official = false\n[[test]]\nconf = "short.conf"\npoints = 10\nnodes = true\n'
    'text = "MAX_NNB: 4\\nTICKS: 50\\nAT 20 CREATE a b\\nAT 30 READ a"\n'
)


@pytest.fixture(autouse=True)
def roster(invoke):
    Path("roster.csv").write_text(ROSTER)


def cells(result):
    return {row[0]: row[3] for row in [*csv.reader(StringIO(result.stdout))][1:]}


def test_maximum_points_of_mp1_depend_on_the_edition():
    maxima = [compute_maxima(edition)["mp1"] for edition in ("2014", "2015", "2015-accuracy")]
    assert maxima == [80, 90, 100]


@pytest.mark.parametrize("options", [(), ("--conf", "create")])
def test_one_log_of_four_is_scaled_from_the_whole_assignment(invoke, options):
    written(Path("late"), {"bob_102_7002001_dbg.log": golden("create")})
    result = invoke("grade-log", "late", *CANVAS, *options)
    assert (cells(result), result.exit_code) == ({"Bob": "3.33"}, 1)


@pytest.mark.release
@pytest.mark.slow
@NEEDS_MAKE
def test_a_classmate_without_a_program_does_not_change_the_maximum(invoke):
    written(Path(), {"tests.toml": NODES_ONLY, "class/sb/report.txt": "Not finished."})
    written(Path("class/sa"), {"store.py": (NODES_DIR / "store.py").read_text()})
    options = "--tests", "tests.toml", "--runs", "1", *CANVAS
    assert cells(invoke("grade-program", "class", *options)) == {"Ann": "100", "Bob": "0"}
    refused = invoke("grade-program", "class", "--kind", "mp1", *options)
    assert (refused.exit_code, "has no test for MP1" in refused.stderr) == (2, True)


@pytest.mark.parametrize(("folder", "name"), [
    ("SA2", "Cy"), ("sa (2)", None), ("sa-2", None), ("sa_sb", None), ("Ann Lee", None),
    ("annlee", "Anna Lee"), ("team_1", "Dee"), ("team1 (2)", None),
])  # fmt: skip
def test_ambiguous_folder_name_matches_no_student(folder, name):
    students = [
        Enrolled("Ann Lee", aliases=["sa"]), Enrolled("Bob", aliases=["sb"]),
        Enrolled("Cy", aliases=["sa2"]), Enrolled("Anna Lee", aliases=["annlee"]),
        Enrolled("Dee", group="Team 1"), Enrolled("Eve", group="Team 12"),
    ]  # fmt: skip
    called = call_roll(Roster(students), [Student(folder, "", ""), Student("sb", "", "")])
    assert called.unknown == ([] if name else [folder])
    assert [student.people[0].name for student in called.known.values()] == [name or folder, "Bob"]


def test_a_students_folder_with_two_classmates_in_it_is_left_to_staff(invoke):
    for folder in "class/sa/sb", "class/sa/sa2", "class/sb":
        written(Path(folder), logs_of("read"))
    result = invoke("grade-log", "class", *CANVAS)
    assert (cells(result), result.exit_code) == ({"Bob": "47.78"}, 2)
    assert "no student: sa/" in result.stderr


def test_a_folder_that_may_be_a_group_or_a_section_is_left_to_staff(invoke):
    Path("roster.csv").write_text(
        "name,canvas_user_id,login_id,group\nAnn,1,sa,Wed\nBob,2,sb,Wed\nCy,3,sc,"
    )
    for folder in "class/Wed/sa", "class/sc":
        written(Path(folder), logs_of("read"))
    result = invoke("grade-log", "class", *CANVAS)
    assert (cells(result), "no student: Wed/" in result.stderr) == ({"Cy": "43"}, True)


@pytest.mark.parametrize(("roster_text", "students", "unknown"), [
    ("name,login\nLi Zhang,lzh\nWei Chen,wei", [("li_zhang", "", ""), ("wei_zhang", "", "")],
     "wei_zhang"),
    ("name,sid\nAnn Lee,9001", [("Ann Lee", sid, "Gradescope") for sid in ("9001", "9777")],
     "Ann Lee (9777)"),
    ("name,id,group\nAnn,1,2\nBob,2,1", [("1", "", "")], "1"),
    ("name,group\nAnn,Team 1-1\nBob,Team 11", [("team11", "", "")], "team11"),
])  # fmt: skip
def test_a_stranger_is_not_taken_for_an_enrolled_student(roster_text, students, unknown):
    Path("roster.csv").write_text(roster_text)
    called = call_roll(read_roster(Path("roster.csv")), [Student(*who) for who in students])
    assert called.unknown == [unknown]


def totals(result):
    return {row["path"]: row["total"] for row in csv.DictReader(StringIO(result.stdout))}


def test_students_with_the_same_name_get_separate_rows(invoke):
    Path("list.txt").write_text("Ann Lee <sa@x.edu>\nAnn Lee <sa2@x.edu>\n")
    written(Path("class"), {"sa/read.log": golden("read"), "sa2/create.log": golden("create")})
    result = invoke("grade-log", "class", "--roster", "list.txt", "--format", "csv")
    assert totals(result) == {"class/sa": "43", "class/sa2": "3"}
    written(Path("other"), {"sa/report.txt": "", "sb/read.log": golden("read")})
    assert totals(invoke("grade-log", "class", "other", "--format", "csv"))["other/sa"] == ""


@pytest.mark.parametrize("name", ["Ann Lee", "9001", "sa"])
def test_a_correction_finds_a_student_of_a_download_by_the_rosters_names(invoke, name):
    logs = {
        f"MP2_{login}_attempt_2026-10-20-10-00-00_read.log": golden("read")
        for login in ("sa", "sb")
    }
    written(Path("class"), logs)
    Path("roster.csv").write_text("Name,Username,Student ID\nAnn Lee,sa,9001\nBob,sb,9002")
    Path("fix.csv").write_text(f"student,points,reason\n{name},0,Copied")
    options = "--roster", "roster.csv", "--corrections", "fix.csv", "--format", "csv"
    assert totals(invoke("grade-log", "class", *options)) == {"class/sa": "0", "class/sb": "43"}


def test_old_log_in_a_subfolder_is_not_preferred_because_of_its_name(invoke):
    written(Path("class/sa"), {"ann_read.log": golden("read"), "old/read.log": "131\n"})
    result = invoke("grade-log", "class", *CANVAS)
    assert (cells(result), result.exit_code) == ({}, 2)
    assert totals(invoke("grade-log", "class", "--format", "csv")) == {"class/sa": "43"}


def test_second_series_of_logs_is_not_taken_for_the_message_drop_run(invoke):
    for folder, extra in ("v1", ""), ("v2", "\n"):
        logs = {
            "dbg.log": golden("singlefailure") + extra,
            "dbg2.log": golden("multifailure") + extra,
        }
        written(Path("class/sa", folder), logs)
    assert cells(invoke("grade-log", "class", *CANVAS)) == {"Ann": "60"}


@pytest.mark.parametrize("name", ["class/sa/read_log.pdf", "class/sa/sa_read.log", "late/sa.rar"])
def test_grade_is_withheld_if_an_unreadable_file_may_hold_the_missing_log(invoke, name):
    for login in "sa", "sb":
        written(Path("class", login), logs_of("create"))
    written(Path(), {name: b"Rar!\x1a\x07\0" if name.endswith("rar") else b"%PDF-1.4\n"})
    result = invoke("grade-log", "class", *map(str, Path().glob("late")), *CANVAS)
    assert (cells(result), result.exit_code) == ({"Bob": "3.33"}, 2)


@pytest.mark.slow
@NEEDS_MAKE
@pytest.mark.parametrize(("files", "is_in_doubt"), [
    ({"mp1.rar": b"Rar!\x1a\x07\0"}, True), ({"report/Makefile": "all:"}, False),
])  # fmt: skip
def test_grade_is_withheld_if_an_unreadable_archive_may_hold_the_other_assignment(
    invoke, files, is_in_doubt
):
    hand_in("sa/mp2", "true")
    hand_in("sb/mp2")
    for login in "sa", "sb":
        written(Path("class", login), files)
    result = invoke("grade-program", "class", "--runs", "1", "--kind", "both", "--format", "csv")
    found = [row["total"] for row in csv.DictReader(StringIO(result.stdout))]
    assert found == (["", ""] if is_in_doubt else ["0", "90"])


@pytest.mark.slow
@NEEDS_MAKE
def test_misnamed_solution_is_not_exported_as_zero_points(invoke):
    hand_in("sa")
    shutil.copytree("class/sa", "skeleton")
    written(Path("class/sb"), {"MP2Node (1).cpp": ""})
    options = "--skeleton", "skeleton", "--runs", "1", *CANVAS
    assert cells(invoke("grade-program", "class", *options)) == {"Ann": "100"}
    for kind in "mp1", "both":
        refused = invoke("grade-program", "class", "--kind", kind, *options)
        assert (refused.exit_code, refused.stdout) == (2, "")


@pytest.mark.slow
@NEEDS_MAKE
def test_two_nodes_with_the_same_files_keep_their_own_results_in_a_book(invoke):
    store = (NODES_DIR / "store.py").read_text() + "\nHERE = __file__\n"
    silent = "import ringscope as rs\nHERE = __file__\n"
    silent += "class Silent(rs.Node):\n    def read(self, client, key): pass\n"
    written(Path(), {"tests.toml": NODES_ONLY, "sa/store.py": store, "sa/store_old.py": silent})
    options = "--tests", "tests.toml", "--runs", "1", "--book", "book", "--format", "json"
    for _ in range(2):
        lines = invoke("grade-program", "sa", *options).stdout.splitlines()
        assert [json.loads(line)["points"] for line in lines] == [10, 0]


def test_copied_log_is_not_counted_for_a_second_scenario(invoke):
    single, multi = golden("singlefailure"), golden("multifailure")
    written(Path("sa"), {"dbg.log": single, "dbg (1).log": single, "dbg2.txt": multi})
    assert json.loads(invoke("grade-log", "sa", "--format", "json").stdout)["total"] == 60


@pytest.mark.parametrize(
    "names",
    [
        ("singlefailure.log", "multifailure.log", "msgdropsinglefailure.log"),
        ("run1.log", "run2.log", "run3.log"),
    ],
)
def test_identical_logs_of_two_scenarios_are_graded_and_staff_are_warned(invoke, names):
    single, multi = golden("singlefailure"), golden("multifailure")
    for student, last in ("ann", single), ("bob", golden("msgdropsinglefailure")):
        written(Path("class", student), dict(zip(names, (single, multi, last), strict=True)))
    result = invoke("grade-log", "class", "--format", "json")
    ann, bob = map(json.loads, result.stdout.splitlines())
    assert (result.exit_code, ann["total"], bob["total"]) == (0, 90, 90)
    assert len(ann["notes"]) == len(bob["notes"]) + 1
    [warning] = (line for line in result.stderr.splitlines() if "Warning" in line)
    assert ("ann" in warning, "bob" in warning) == (True, False)


def test_log_that_a_program_writes_in_every_scenario_is_not_missing(invoke):
    written(Path("sa"), dict.fromkeys(("create.log", "delete.log"), golden("create")))
    result = invoke("grade-log", "sa", "--format", "json")
    assert json.loads(result.stdout)["missing"] == ["read", "update"]


@pytest.mark.parametrize("edition", EDITIONS)
@pytest.mark.parametrize("kind", TESTS)
def test_every_failed_check_of_missing_logs_has_an_explanation(kind, edition):
    logs = LogSet("ann", kind, dict.fromkeys(TESTS[kind], Evidence()))
    failed = [c for c in grade_log_set(logs, "both", edition=edition).checks if not c.passed]
    assert failed
    assert [check.id for check in failed if check.explanation is None] == []


def test_an_empty_log_keeps_its_points_and_does_not_pass(invoke):
    Path("create.log").touch()
    result = invoke("grade-log", "create.log", "--format", "junit")
    assert (result.exit_code, 'failures="1"' in result.stdout) == (1, True)
    assert json.loads(invoke("grade-log", "create.log", "--format", "json").stdout)["total"] == 3


def test_old_and_new_runs_in_one_folder_are_graded_apart(invoke):
    written(Path("runs"), {"old/read.log": golden("read"), "new/read.log": "131\n"})
    lines = invoke("grade-log", "runs", "--format", "json").stdout.splitlines()
    assert [json.loads(line)["total"] for line in lines] == [3, 43]


def test_an_empty_argument_is_not_the_current_folder(invoke):
    written(Path(), logs_of(*STORE_LOGS))
    assert invoke("grade-log", "").exit_code == 2


@pytest.mark.slow
@NEEDS_MAKE
def test_a_book_gives_gradescope_the_score_of_the_autograder(invoke):
    for folder in "sa/mp1", "sa/mp2", "sb/mp2":
        hand_in(folder)
    written(Path("class/sa2"), {"MP2Node.cpp": ""})
    result = invoke("grade-program", "class", "--runs", "1", "--book", "book")
    scores = {
        path.parent.name: json.loads(path.read_text()).get("score")
        for path in Path("book").rglob("results.json")
    }
    assert scores == {"sa": 90, "sb": 90, "sa2": None}
    assert (result.exit_code, "sa2: there are source files but no" in result.stderr) == (2, True)


@pytest.mark.release
@pytest.mark.slow
@NEEDS_MAKE
def test_junit_fails_with_the_exit_code_if_only_the_best_run_passes(invoke):
    store = (NODES_DIR / "store.py").read_text()
    crash = "import sys\nif sys.argv[2:3] == ['2']: raise SystemExit(255)\n"
    written(Path(), {"tests.toml": NODES_ONLY, "sa/store.py": store + crash})
    options = "--tests", "tests.toml", "--runs", "2", "--count", "best", "--format", "junit"
    result = invoke("grade-program", "sa", *options)
    assert (result.exit_code, "another run has lost points" in result.stdout) == (1, True)


@pytest.mark.release
@pytest.mark.slow
@NEEDS_MAKE
def test_node_timeout_reports_the_time_limit_and_the_source_line(invoke):
    node = (
        "import ringscope as rs\nclass Waits(rs.Node):\n    def start(self):\n"
        "        self.members = {}\n        while True: sorted(range(3000))\n"
    )
    written(Path("sa"), {"waits.py": node})
    result = invoke("grade-program", "sa", "--time", "4", "--format", "json")
    grade = json.loads(result.stdout)
    assert "after 4 s of processor time" in grade["reason"]
    assert "waits.py:5" in grade["error"]


@pytest.mark.slow
@NEEDS_MAKE
def test_a_broken_skeleton_is_refused_before_anybody_is_graded(invoke):
    hand_in("sa")
    shutil.copytree("class/sa", "skeleton")
    Path("skeleton/program.sh").unlink()
    result = invoke("grade-program", "class", "--skeleton", "skeleton", *CANVAS)
    assert (result.exit_code, result.stdout) == (2, "")
    assert "--skeleton does not build" in result.stderr


@pytest.mark.parametrize(("headings", "row", "code", "message"), [
    ("Grade,Maximum grade,Grade can be changed", "5.00,20.00,No", 0, "are locked in Moodle"),
    ("Grade,Maximum grade,Marking workflow state,Grade can be changed", ",20.00,Released,No", 0,
     "are locked in Moodle"),
    ("Grade,Scale,Grade can be changed", ',"Fail\nPass",Yes', 2, "the scale 'Fail, Pass'"),
    ("Grade,Scale,Grade can be changed", ',"1\n100",Yes', 2, "the scale '1, 100'"),
])  # fmt: skip
def test_moodle_export_omits_locked_rows_and_refuses_scales(invoke, headings, row, code, message):
    written(Path("class/Ann_201_assignsubmission_file_"), logs_of(*STORE_LOGS))
    worksheet = (
        f"Identifier,Full name,{headings},Last modified (grade)\nParticipant 201,Ann,{row},-"
    )
    Path("roster.csv").write_text(worksheet)
    result = invoke("grade-log", "class", "--roster", "roster.csv", "--format", "moodle")
    assert (result.exit_code, "201" in result.stdout) == (code, False)
    assert (message in result.stderr, "this replaces" in result.stderr) == (True, False)


@pytest.mark.slow
def test_group_members_with_different_grades_get_separate_pages(client):
    logs = {f"{team}/read.log": golden("read") for team in ("red", "blue")}
    groups = {"groups.csv": "name,id,group\nAnn,1,red\nBob,2,red\nCy,3,blue\nDee,4,green\n"}
    grading = client.post("/api/grade-log", data=form(log=logs, roster=groups)).json
    address = f"/api/grade-log/{grading['id']}"
    corrections = [
        {"student": "Ann", "points": "excused", "reason": "was ill"},
        {"student": "Dee", "points": 50, "reason": "by mail"},
    ]
    changed = client.post(f"{address}/choices", json={"corrections": corrections}).json
    shown = {row["path"]: row["official"] and row["official"]["total"] for row in changed["sets"]}
    assert shown == {"blue": 43, "red (Ann)": None, "red (Bob)": 43, "Dee (4)": 50}
    for row in *changed["sets"], *grading["sets"]:
        page = client.get(f"/api/grade-log/{row['page']}")
        assert (page.status_code, "was ill" in page.text) == (200, row["path"] == "red (Ann)")
    assert client.post(f"{address}/choices", json={}).json["sets"] == grading["sets"]


def test_a_student_in_two_sections_has_one_corrected_row(invoke):
    Path("roster.csv").write_text(ROSTER + "Ann,101,sa,B,\n")
    written(Path("class"), {"ann_101_7002001_read.log": golden("read")})
    Path("fix.csv").write_text("student,points,reason\n101,5,Late")
    options = "--roster", "roster.csv", "--corrections", "fix.csv", "--format", "csv"
    assert totals(invoke("grade-log", "class", *options)) == {"class/ann": "5"}


def test_grade_log_fails_if_the_logs_are_of_another_assignment_than_requested(invoke):
    written(Path("sa"), logs_of(*STORE_LOGS))
    result = invoke("grade-log", "sa", "--kind", "mp1", "--format", "gradescope")
    assert (result.exit_code, result.stdout) == (2, "")
