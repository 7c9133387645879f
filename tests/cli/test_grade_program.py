"""``ringscope grade-program``: what it shows and what it refuses."""

import csv
import json
import os
import shutil
import subprocess
import sys
import zipfile
from functools import partial
from pathlib import Path
from unittest.mock import Mock

import pytest
from click.testing import CliRunner
from tests.cli.conftest import Invoke
from tests.grading.submissions.programs.conftest import MAKEFILE, NEEDS_MAKE, PERFECT
from tests.support.intake.forms import zipped

from ringscope.cli import main
from ringscope.grading.submissions.programs.batch import Batch
from ringscope.simulation.scenario import COURSE_SCENARIOS
from ringscope.support.testcases import NODES_DIR

GOLDEN = Path(__file__).parent.parent / "golden"


@pytest.fixture
def invoke(invoke: Invoke) -> Invoke:
    return partial(invoke, "grade-program")


def hand_in(name: str, script: str = PERFECT, makefile: str = MAKEFILE) -> None:
    folder = Path("class") / name
    (folder / "golden").mkdir(parents=True)
    for scenario in COURSE_SCENARIOS:
        shutil.copy(GOLDEN / f"{scenario}.log", folder / "golden")
    (folder / ("MP1Node.cpp" if name.endswith("mp1") else "MP2Node.cpp")).touch()
    (folder / "Makefile").write_text(makefile)
    (folder / "program.sh").write_text("#!/bin/sh\n" + script)


@pytest.mark.slow
@NEEDS_MAKE
def test_a_good_program_passes(invoke: Invoke) -> None:
    hand_in("ann")
    result = invoke("class/ann", "--runs", "1")
    assert result.exit_code == 0, result.output
    assert result.output.startswith("ann (MP2): pass, 90 of 90 points in 1 run\n")
    assert ("median" in result.output, "% to " in result.output) == (False, False)
    assert "How the programs were isolated: network: " in result.output


@pytest.mark.slow
@NEEDS_MAKE
@pytest.mark.parametrize("seconds", ["inf", "1e300"])
def test_time_may_be_unlimited(invoke: Invoke, seconds: str) -> None:
    hand_in("ann")
    result = invoke("class/ann", "--runs", "1", "--time", seconds, "--format", "json")
    assert json.loads(result.stdout)["total"]["median"] == 90


@pytest.mark.slow
@NEEDS_MAKE
def test_grading_that_stops_early_keeps_the_earlier_report_and_results(invoke, monkeypatch):
    hand_in("ann")
    command = "class", "--runs", "1", "--book", "book", "--format", "csv"
    invoke(*command, "--out", "report.csv")
    report = Path("report.csv").read_text()
    assert "ann" in report
    invoke(*command, "--out", "report.csv")
    assert Path("report.csv").read_text() == report

    state = sorted(Path("book/.ringscope-book").iterdir())
    Path("notes.csv").write_text("the staff's notes")
    assert invoke(*command, "--regrade", "--out", "notes.csv").exit_code == 2
    assert sorted(Path("book/.ringscope-book").iterdir()) == state

    monkeypatch.setattr(Batch, "grades", Mock(side_effect=KeyboardInterrupt))
    assert invoke(*command, "--out", "report.csv").exit_code != 0
    assert Path("report.csv").read_text() == report


@pytest.mark.release
@NEEDS_MAKE
def test_kept_logs_of_a_program_that_no_longer_builds_get_a_warning(invoke: Invoke) -> None:
    hand_in("ann")
    command = "class/ann", "--runs", "1", "--keep", "worst"
    assert "earlier version" not in invoke(*command).stderr
    Path("class/ann/Makefile").write_text(BROKEN)
    assert "earlier version" in invoke(*command).stderr


@pytest.mark.slow
@NEEDS_MAKE
def test_class_report_has_each_result_and_a_summary(invoke: Invoke) -> None:
    hand_in("ann")
    hand_in("bob", 'case $1 in *read*) echo "[bold]gone" >&2; exit 3;; esac\n' + PERFECT)
    hand_in("cid", makefile="all:\n\techo error in MP2Node.cpp; exit 1\nclean:\n")
    result = invoke("class", "--runs", "1", "--jobs", "2", "--book", "book")
    assert result.exit_code == 1
    assert "bob (MP2): fail, 50 of 90 points in 1 run" in result.output
    assert "last output in the worst run of read: [bold]gone" in result.output
    assert "cid (MP2): not graded: make failed with exit code 2" in result.output
    assert "    error in MP2Node.cpp" in result.output
    assert "read.1 (0/1), read.2 (0/1)" in result.output
    assert (
        "3 submissions, 2 of them built successfully. Points: 90 (1×), 50 (1×), 0 (1×)"
        in result.output
    )
    assert not any(word in result.output for word in ("interval", "Different logs", "median"))
    ann, bob = (Path(f"book/students/{name}.html").read_text("utf-8") for name in ("ann", "bob"))
    assert "<code>ringscope serve . read</code>" in bob
    assert "ringscope serve" not in ann


@pytest.mark.slow
@NEEDS_MAKE
def test_cpp_class_is_refused_if_all_tests_are_for_python(invoke: Invoke) -> None:
    hand_in("ann")
    hand_in("bob")
    Path("t.conf").write_text("MAX_NNB: 4\nTICKS: 70\nAT 20 CREATE a b\nAT 35 READ a\n")
    Path("t.toml").write_text(
        'official = false\n[[test]]\nconf = "t.conf"\npoints = 5\nnodes = true\n'
    )
    result = invoke("class", "--tests", "t.toml")
    assert (result.exit_code, "only for Python" in result.stderr) == (2, True)
    assert not list(Path().glob("**/grades.csv"))


@NEEDS_MAKE
@pytest.mark.slow
@pytest.mark.parametrize(("options", "runs"), [((), "1 run"), (("--runs", "2"), "2 runs")])
def test_grade_book_skips_runs_only_without_the_runs_option(
    invoke: Invoke, options: tuple[str, ...], runs: str
) -> None:
    hand_in("ann")
    hand_in("bob")
    result = invoke("class", "--count", "best", *options)
    assert f"ann (MP2): pass, 90 of 90 points in {runs}\n" in result.output


@pytest.mark.slow
@NEEDS_MAKE
def test_json_has_a_line_for_each_submission(invoke: Invoke) -> None:
    hand_in("ann", PERFECT + "kill -SEGV $$\n")
    hand_in("bob", makefile="all:\n\techo no; exit 1\nclean:\n")
    result = invoke(
        "class",
        "--runs",
        "1",
        "--format",
        "json",
        "--out",
        "results/all.jsonl",
        "--keep",
        "kept",
        "--edition",
        "2015",
    )
    assert (result.exit_code, result.output) == (1, "")
    ann, bob = map(json.loads, Path("results/all.jsonl").read_text().splitlines())
    assert (ann["name"], ann["kind"], ann["built"], ann["passed"]) == ("ann", "mp2", True, True)
    assert ann["total"] == {"median": 90.0, "min": 90.0, "max": 90.0}
    create = ann["scenarios"][0]
    assert (create["name"], create["ended"]) == ("create", {"SIGSEGV": 1})
    assert (create["runs"], create["distinct_logs"]) == (1, 1)
    [check] = create["checks"]
    assert (check["id"], check["passed"], check["verdict"]) == ("create.1", 1, "pass")
    assert check["low"] == pytest.approx(0.2065, abs=1e-4)
    assert ann["protections"].keys() == {"network", "files", "processes", "user"}
    assert (bob["built"], bob["totals"]) == (False, [0])
    assert "no" in bob["compiler"]
    assert Path("kept/ann/create.log").read_bytes() == (GOLDEN / "create.log").read_bytes()


@pytest.mark.slow
@NEEDS_MAKE
def test_kind_option_selects_the_assignment(invoke: Invoke) -> None:
    hand_in("ann")
    result = invoke("class/ann", "--runs", "1", "--kind", "mp1")
    assert result.exit_code == 0
    assert "ann (MP1): pass" in result.output


@NEEDS_MAKE
@pytest.mark.parametrize(
    ("arguments", "complaint"),
    [
        (["empty"], "empty: cannot find a Makefile or a Python node here or in any subfolder"),
        (["missing"], "Path 'missing' does not exist"),
        (["text"], "text: is neither a folder nor a zip"),
        (["empty", "--skeleton", "empty"], "original folder to --skeleton"),
        (["empty", "--runs", "0"], "--runs"),
        (["empty", "--time", "0"], "--time"),
        ([], "pass the submissions as DIR"),
        (["empty", "--withdraw", "2"], "--withdraw needs the grade book"),
        (["--book", "empty"], "empty has no hand-ins"),
    ],
)
def test_bad_input_is_refused(invoke: Invoke, arguments: list[str], complaint: str) -> None:
    Path("empty").mkdir()
    Path("text").touch()
    result = invoke(*arguments)
    assert result.exit_code == 2
    assert complaint in result.output


@pytest.mark.posix("the sandbox")
def test_missing_make_exits_with_2_and_advice_to_install_make(
    invoke: Invoke, monkeypatch: pytest.MonkeyPatch, tmp_path: Path
) -> None:
    monkeypatch.setenv("PATH", str(tmp_path))
    result = invoke(".")
    assert result.exit_code == 2
    assert "install make" in result.output


def test_grade_program_on_windows_suggests_wsl(
    invoke: Invoke, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr("ringscope.support.system.IS_WINDOWS", True)
    result = invoke(".")
    assert result.exit_code == 2
    assert "use WSL" in result.output


# --- the grade book -------------------------------------------------------------------------------

BROKEN = "all:\n\t@echo 'MP2Node.cpp:3: error: <b>'; exit 1\nclean:\n"
#: A delete test that `PERFECT` knows no log for, and a read test that `PERFECT_TOO` does.
TESTS = """
[[test]]
conf = "secret.conf"
points = 6
[[test]]
conf = "again.conf"
points = 4
hidden = false
"""
PERFECT_TOO = "cp golden/read.log golden/again.log\n" + PERFECT


def write_tests() -> None:
    Path("tests.toml").write_text(TESTS)
    Path("secret.conf").write_text("MAX_NNB: 17\nCRUD_TEST: DELETE\n")
    Path("again.conf").write_text("MAX_NNB: 10\nCRUD_TEST: READ\n")


def rows(*columns: str) -> list[tuple[str, ...]]:
    table = csv.DictReader(Path("class-grades/grades.csv").read_text().splitlines())
    return [tuple(row[column] for column in columns) for row in table]


@NEEDS_MAKE
@pytest.mark.slow
def test_a_download_becomes_a_grade_book_and_only_changes_are_regraded(invoke: Invoke) -> None:
    hand_in("Ann Lee_11_assignsubmission_file_/mp1")
    hand_in("Ann Lee_11_assignsubmission_file_/mp2")
    hand_in("=Bob_12_assignsubmission_file_", makefile=BROKEN)
    Path("class/Cid_13_assignsubmission_file_essay.txt").write_text("sorry")
    shutil.make_archive("class", "zip", "class")
    assert "The grade is based on 1 run." in invoke("class.zip", "--runs", "1").output
    assert rows("student", "id", "mp1", "mp2", "total") == [
        ("'=Bob", "12", "", "0", "0"),
        ("Ann Lee", "11", "90", "90", "180"),
        ("Cid", "13", "", "0", "0"),
    ]
    assert rows("error")[0] == ("MP2Node.cpp:3: error: <b>",)
    page = Path("class-grades/students/_Bob_12.html").read_text()
    assert ("error: &lt;b&gt;" in page, "Ann" in page) == (True, False)
    index = Path("class-grades/index.html").read_text()
    assert ('href="students/_Bob_12.html"' in index, "log sets" in index) == (True, False)
    results = json.loads(Path("class-grades/gradescope/_Bob_12/results.json").read_text())
    assert (results["score"], sum(test["max_score"] for test in results["tests"])) == (0, 90)
    assert 'errors="2"' in Path("class-grades/junit.xml").read_text()

    Path("class/=Bob_12_assignsubmission_file_/Makefile").write_text(MAKEFILE)
    Path("class/Cid_13_assignsubmission_file_essay.txt").unlink()
    words = "--book", "class-grades", "--withdraw", "1", "--count", "best"
    assert "2 unchanged" in invoke("class", *words).output
    assert rows("total", "counted") == [("90", "best of 1"), ("180", "best of 1")]
    assert len([*Path("class-grades/students").iterdir()]) == 2

    with open("class-grades/grades.csv", "a") as table:
        table.write("a remark of the staff")
    assert "grades.csv: already exists" in invoke("class", "--runs", "1").output


@pytest.mark.release
@NEEDS_MAKE
def test_stored_results_of_unchanged_submissions_can_be_read_concurrently(invoke: Invoke) -> None:
    for number in range(6):
        hand_in(f"student{number}")
    invoke("class", "--runs", "1")
    # Only the first reading in a process is at risk, and only if the threads take turns within it.
    again = "import sys; from ringscope.cli import main; sys.setswitchinterval(1e-6); main()"
    command = [sys.executable, "-c", again, "grade-program", "class", "--runs", "1"]
    for _ in range(5):
        done = subprocess.run(command, capture_output=True, text=True, check=False)
        assert "6 unchanged" in done.stdout + done.stderr, done.returncode


@pytest.mark.slow
@NEEDS_MAKE
def test_a_solution_in_the_skeleton_is_not_graded_for_a_student(invoke: Invoke) -> None:
    hand_in("staff")
    Path("MP1Node.cpp").touch()
    grade = json.loads(
        invoke("MP1Node.cpp", "--skeleton", "class/staff", "--format", "json").output
    )
    assert (grade["points"], grade["reason"]) == (
        0,
        "MP2Node.cpp was not submitted; found: MP1Node.cpp",
    )


@pytest.mark.slow
@NEEDS_MAKE
def test_platforms_get_the_error_of_the_compiler(invoke: Invoke) -> None:
    hand_in("ann", makefile=BROKEN)
    results = json.loads(invoke("class", "--format", "prairielearn").output)
    assert (results["gradable"], results["format_errors"]) == (False, ["MP2Node.cpp:3: error: <b>"])
    warning, _, report = invoke("class", "--format", "github").output.splitlines()
    assert warning.startswith("::warning title=Ringscope::MP2Node.cpp:3: error: <b>%0A")
    assert report == '::notice title=Autograding report::{"totalPoints":0,"maxPoints":90}'


@NEEDS_MAKE
@pytest.mark.parametrize(("file", "text", "complaint"), [
    ("secret.conf", "MAX_NNB: 10\nAT 60 FAIL 2", "does nothing would pass"),
    ("tests.toml", TESTS.replace("points", "point"), "unknown field `point`"),
    ("tests.toml", TESTS.replace("again", "read"), "needs a different name"),
    ("tests.toml", TESTS.replace("again", "gone"), "gone.conf: "),
])  # fmt: skip
def test_custom_tests_that_would_not_run_as_written_are_refused(
    invoke: Invoke, file: str, text: str, complaint: str
) -> None:
    write_tests()
    Path(file).write_text(text)
    result = invoke(".", "--tests", "tests.toml")
    assert (result.exit_code, complaint in result.output) == (2, True), result.output


@pytest.mark.release
@pytest.mark.usefixtures("invoke")  # for its folder
def test_autograder_zip_keeps_file_names_that_windows_forbids_or_confuses() -> None:
    names = ["MP1Node.cpp", "Makefile", "Member.h", "aux.h", "member.h", "why?.txt"]
    Path("staff.zip").write_bytes(zipped({name: name for name in names}))
    assert CliRunner().invoke(main, ["autograder", "--skeleton", "staff.zip"]).exit_code == 0
    with zipfile.ZipFile("autograder.zip") as package:
        own = [member for member in package.namelist() if member.startswith("skeleton/")]
        assert [package.read(member).decode() for member in own] == names
        assert b"\r" not in package.read("grade.sh") + package.read("requirements.txt")


@NEEDS_MAKE
@pytest.mark.slow
@pytest.mark.usefixtures("invoke")  # for its folder
def test_the_autograder_grades_with_only_its_own_files_and_requirements() -> None:
    hand_in("staff", PERFECT_TOO)
    write_tests()
    options = ["--skeleton", "class/staff", "--tests", "tests.toml", "--runs", "1"]
    assert "hidden = false" in CliRunner().invoke(main, ["autograder", "github", *options]).output
    assert CliRunner().invoke(main, ["autograder", *options]).exit_code == 0
    with zipfile.ZipFile("autograder.zip") as package:
        assert package.getinfo("run_autograder").external_attr >> 16 == 0o100755
        package.extractall("source")
    shutil.unpack_archive("source/ringscope.zip", "installed")
    shutil.rmtree("class")
    for absent in "eventlet", "flask", "numba", "plotly":
        Path("installed", f"{absent}.py").write_text("raise ImportError")
    Path("MP2Node.cpp").touch()
    command = ["bash", "source/grade.sh", "MP2Node.cpp", "--format=gradescope", "--book=book"]
    setting = os.environ | {"RINGSCOPE_PYTHON": sys.executable, "PYTHONPATH": "installed"}
    results = json.loads(subprocess.run(command, env=setting, stdout=subprocess.PIPE).stdout)
    *_, secret, again = results["tests"]
    assert (results["score"], secret["visibility"], again["visibility"]) == (
        94,
        "after_published",
        "visible",
    )
    assert "The log is empty" in secret["output"]
    assert "The log is empty" not in Path("book/students/submission.html").read_text()


@NEEDS_MAKE
@pytest.mark.slow
def test_node_may_import_helpers_but_earns_nothing_with_shared_state_or_an_error(
    invoke: Invoke,
) -> None:
    node = (
        "from ringscope import Node as Peer\nfrom lib.keys import keys\nclass Mine(Peer):\n"
        "    def create(self, client, key, value): keys(self)[key] = value; self.reply(client)\n"
        "    def read(self, client, key): self.reply(client, keys(self).get(key))\n"
    )
    for name, location in ("ann", "node.store"), ("bob", "ALL"):
        Path("class", name, "lib").mkdir(parents=True)
        Path("class", name, "mine.py").write_text(node)
        Path("class", name, "Makefile").write_text("test:")
        Path("class", name, "lib/keys.py").write_text(
            f"ALL = {{}}\ndef keys(node): return {location}"
        )
    Path("class/cid.py").write_text(f"1 / 0\n{(NODES_DIR / 'store.py').read_text()}")
    Path("one.conf").write_text("MAX_NNB: 1\nTICKS: 50\nAT 20 CREATE a b\nAT 30 READ a\n")
    Path("tests.toml").write_text(
        'official = false\n[[test]]\nconf = "one.conf"\npoints = 7\nnodes = true'
    )
    invoke("class", "--tests", "tests.toml", "--runs", "1")
    ann, bob, cid = rows("student", "total", "error")
    assert (ann, bob[1], cid[1]) == (("ann", "7", ""), "0", "0")
    assert "cid.py:1: ZeroDivisionError" in cid[2]
    assert "mine.py:4: this line changes ALL (from lib/keys.py:1)" in bob[2]
