"""A folder of tests with expectations grades a class; see "Your own tests" in the manual."""

import csv
import json
import shutil
import zipfile
from io import BytesIO, StringIO
from pathlib import Path

import pytest
from click.testing import CliRunner
from tests.grading.submissions.official_runs.test_confirmation import store_with_framework
from tests.grading.submissions.programs.submission_examples import BUILT, run_of, submission_of
from tests.peers.cpp.conftest import SOLUTION
from tests.shortcuts import find_submissions
from tests.support.intake.forms import written

import ringscope as rs
from ringscope.cli import main
from ringscope.grading.books.grade_book import GradeBook
from ringscope.grading.books.platforms import write_gradescope
from ringscope.grading.submissions.programs.batch_options import BatchOptions
from ringscope.grading.submissions.programs.node_main import run_test
from ringscope.grading.submissions.programs.own_test_files import (
    read_own_tests,
    read_uploaded_tests,
)
from ringscope.grading.submissions.programs.own_test_trial import (
    check_tests_apply,
    list_test_warnings,
)
from ringscope.grading.submissions.programs.program_grade import (
    ProgramResults,
    summarize_submission,
)
from ringscope.grading.submissions.programs.run_grade import ProgramTest
from ringscope.peers.python.loading.files import load_node
from ringscope.simulation.scenario import ScenarioError
from ringscope.simulation.scenario.with_node import parse_with_node
from ringscope.support.intake.files import IntakeError
from ringscope.support.testcases import NODES_DIR, SUITE_DIR

MUST_FAIL = """MAX_NNB: 10
TICKS: 160
POINTS: 20
AT 100 CREATE tea green EXPECT success
AT 120 FAIL REPLICAS 2 tea
AT 121 READ tea EXPECT no success
"""
MEMBERS = "MAX_NNB: 4\nTICKS: 60\nAT 50 EXPECT all list each other\n"
PURPLE = "MAX_NNB: 4\nTICKS: 90\nAT 60 CREATE tea black\nAT 70 READ tea EXPECT value purple\n"
ONLY_OURS = "official = false\nhidden = false\n"
OF_MP1 = {"ann/MP1Node.cpp": "", "ann/Makefile": ""}
OF_MP2 = {"ann/MP2Node.cpp": "", "ann/Makefile": ""}
DETECTOR = "import ringscope as rs\nclass Peer(rs.Node):\n    def start(self): self.members = []\n"


@pytest.fixture(autouse=True)
def in_empty_folder(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)


def options_with(files):
    written(Path("tests"), files)
    return BatchOptions.of(None, 1, None, None)._replace(tests=read_own_tests(Path("tests")))


def submissions_of(files):
    written(Path("class"), files)
    return find_submissions([Path("class")], None)


def test_suite_is_hidden_and_adds_to_the_points_of_the_course():
    options = options_with({"must-fail.conf": MUST_FAIL, "members.conf": MEMBERS})
    assert all(test.hidden for test in options.tests.test)
    # The test without operations has no POINTS, and counts for both assignments.
    assert options.maxima == {"mp1": 90 + 1, "mp2": 90 + 20 + 1}


def test_tests_toml_without_tables_has_the_settings_of_the_whole_folder():
    options = options_with({"must-fail.conf": MUST_FAIL, "tests.toml": ONLY_OURS})
    assert (options.maxima["mp2"], options.tests.test[0].hidden) == (20, False)


@pytest.mark.parametrize("name", ["tests.toml.txt", "TESTS.TOML", "Tests.toml.TXT"])
def test_settings_are_found_under_the_names_that_windows_gives_them(name):
    options = options_with({"a.conf": MUST_FAIL, name: ONLY_OURS})
    assert options.maxima["mp2"] == 20
    assert read_uploaded_tests(Path("tests")) == options.tests


@pytest.mark.parametrize("name", ["tests.toml", "TESTS.toml.txt"])
def test_grade_refuses_a_folder_whose_tables_only_grade_program_follows(name):
    written(Path("tests"), {"a.conf": MEMBERS, name: '[[test]]\nconf = "a.conf"\npoints = 20'})
    result = CliRunner().invoke(main, ["grade", "tests"])
    assert (result.exit_code, "only grade-program" in result.stderr) == (2, True)
    with pytest.raises(ScenarioError, match="only grade-program"):
        rs.grade("tests")


def test_grade_accepts_settings_that_change_the_points_of_no_test():
    written(Path("tests"), {"a.conf": MEMBERS, "tests.toml": ONLY_OURS})
    assert CliRunner().invoke(main, ["grade", "tests"]).exit_code == 0


@pytest.mark.parametrize(("tick", "is_hidden"), [(5, False), (5, True), (99, False)])
def test_crash_keeps_the_points_of_the_expectations_but_fails_the_test(tick, is_hidden):
    text = "MAX_NNB: 3\nTICKS: 10\nPOINTS: 5\nAT 2 EXPECT peer 1 is up\n"
    settings = f"hidden = {str(is_hidden).lower()}"
    [own] = options_with({"a.conf": text, "tests.toml": settings}).tests.test
    crash = f"    def tick(self):\n        if self.now == {tick}: raise KeyError('oops')\n"
    Path("node.py").write_text(DETECTOR + crash)
    scenario = parse_with_node(own.text, "a", "a.conf", load_node(Path("node.py")))
    section = ProgramTest(scenario, own=own).grade(BytesIO(run_test(scenario, 1)[0]))
    results = ProgramResults("mp1", BUILT, {"a": [run_of(5)._replace(section=section)]})
    grade = summarize_submission(submission_of(is_node=True), results, 1, "median", {})

    has_crashed = tick < 10
    assert (grade.points, grade.verdict) == (5, "fail" if has_crashed else "pass")
    assert ("KeyError" in grade.checks[0].reason) == has_crashed
    for_students = GradeBook("2023", 1, "median", [grade]).without_secrets().sets
    assert for_students[0].has_failed == has_crashed
    assert ("KeyError" in repr(for_students)) == (has_crashed and not is_hidden)
    assert any("KeyError" in note for note in grade.notes) == (has_crashed and not is_hidden)
    write_gradescope(for_students, out := StringIO())
    [shown] = json.loads(out.getvalue())["tests"]
    assert (shown["score"], shown["status"]) == (5, "failed" if has_crashed else "passed")


def test_tables_take_the_points_from_the_scenario_and_staff_learn_of_unlisted_files():
    table = '[[test]]\nconf = "a.conf"'
    options = options_with({"a.conf": MUST_FAIL, "b.conf": MEMBERS, "tests.toml": table})
    assert [(test.name, test.points) for test in options.tests.test] == [("a", 20)]
    [warning] = list_test_warnings(options)
    assert warning.endswith("give no points: b.conf.")


@pytest.mark.parametrize(("more", "points"), [("", 3), ("POINTS: 12", 12)])
def test_scenario_of_the_course_keeps_its_rubric_under_another_name(more, points):
    [test] = options_with({"create.conf": f"MAX_NNB: 10\nCRUD_TEST: CREATE\n{more}"}).tests.test
    assert (test.name, test.rubric, test.points) == ("own-create", "official", points)
    assert test.text == "MAX_NNB: 10\nCRUD_TEST: CREATE\n"


def test_one_file_a_zip_and_an_uploaded_folder_give_the_same_tests():
    tests = options_with({"a.conf": MUST_FAIL}).tests
    shutil.make_archive("packed", "zip", base_dir="tests")
    assert read_own_tests(Path("tests/a.conf")) == read_own_tests(Path("packed.zip")) == tests
    assert read_uploaded_tests(Path.cwd()) == tests


def test_shipped_suite_is_not_hidden():
    assert {test.hidden for test in read_own_tests(SUITE_DIR).test} == {False}


@pytest.mark.parametrize(("files", "complaint"), [
    ({"notes.txt": "none"}, r"no \.conf file"),
    ({"a.conf": MUST_FAIL, "b.conf": "MAX_NNB: 4"}, r"b\.conf: this test expects nothing"),
    ({"a b.conf": MUST_FAIL, "a_b.conf": MEMBERS}, "another test is called a_b"),
    ({"a.conf": MUST_FAIL + "AT 130 READ tea EXPECT"}, r"a\.conf"),
    ({"a.conf": MUST_FAIL, "tests.toml": "", "tests.toml.txt": ""}, "at most one"),
    ({"a.conf": MUST_FAIL, "tests.toml": "oficial = false"}, "did you mean official"),
])  # fmt: skip
def test_mistake_in_a_suite_is_refused(files, complaint):
    with pytest.raises(IntakeError, match=complaint):
        options_with(files)


@pytest.mark.parametrize("work", [OF_MP1, {"ann.py": DETECTOR}])
def test_suite_for_stores_is_refused_for_a_class_without_a_store(work):
    with pytest.raises(IntakeError, match="apply to no submission"):
        check_tests_apply(submissions_of(work), options_with({"a.conf": MUST_FAIL}))


def test_staff_learn_which_tests_of_a_suite_the_class_does_not_get():
    options = options_with({"a.conf": MUST_FAIL, "b.conf": MEMBERS})
    submissions = submissions_of(OF_MP1)
    check_tests_apply(submissions, options)
    [warning] = list_test_warnings(options, submissions)
    assert warning.endswith("apply to no submission: a (for MP2).")


@pytest.mark.parametrize("text", [MUST_FAIL.replace("AT 100", "AT 20"), MUST_FAIL + "REPLICAS: 5"])
def test_test_that_no_cpp_solution_can_run_is_refused(text):
    with pytest.raises(IntakeError, match=r"Every C\+\+ solution would fail"):
        check_tests_apply(submissions_of(OF_MP2), options_with({"a.conf": text}))


def test_staff_see_each_test_that_the_built_in_store_fails():
    [warning] = list_test_warnings(options_with({"a.conf": MUST_FAIL, "purple.conf": PURPLE}))
    assert warning.startswith("Warning: the built-in store fails the test purple. Line 4,")
    assert "black" in warning


@pytest.mark.slow
def test_autograder_warns_staff_when_it_is_built_and_never_warns_students():
    tests = options_with({"purple.conf": PURPLE, "members.conf": MEMBERS}).tests
    result = CliRunner().invoke(main, ["autograder", "--tests", "tests"])
    assert (result.exit_code, "fails the test purple" in result.stderr) == (0, True)
    zipfile.ZipFile("autograder.zip").extract("tests.toml")
    packed = read_own_tests(Path("tests.toml"))
    assert packed.test == tests.test
    assert list_test_warnings(BatchOptions.of(None, 1, None, None)._replace(tests=packed)) == []


@pytest.mark.slow
def test_must_fail_test_tells_correct_stores_from_a_quorum_of_one(needs_make):
    store = (NODES_DIR / "store.py").read_text()
    hasty = store.replace("QUORUM = 2", "QUORUM = 1")
    assert hasty != store
    written(Path("class"), {"ann/store.py": store, "bob/store.py": hasty})
    store_with_framework(shutil.copytree(SOLUTION, Path("class/cyd")))
    written(Path("tests"), {"must-fail.conf": MUST_FAIL, "tests.toml": ONLY_OURS})
    CliRunner().invoke(main, ["grade-program", "class", "--tests", "tests", "--runs", "1"])
    rows = csv.DictReader(Path("class-grades/grades.csv").read_text().splitlines())
    assert [(row["student"], row["total"]) for row in rows] == [
        ("ann", "20"), ("bob", "0"), ("cyd", "20"),
    ]  # fmt: skip
    lines = Path("class-grades/grades.jsonl").read_text().splitlines()
    assert [json.loads(line)["verdict"] for line in lines] == ["pass", "fail", "pass"]
    assert "line 6 is: AT 121 READ tea" in Path("class-grades/students/bob.html").read_text()
