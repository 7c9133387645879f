"""Which logs of a class count, and what staff are told about the other files."""

import pytest
from tests.grading.books.relations.classes import log_of
from tests.grading.submissions.test_attempts import STORE, download, logs, sheet_of
from tests.support.intake.forms import golden, written, zipped

from ringscope.grading.books.platforms import write_gradescope_folders
from ringscope.grading.submissions.assignment import AssignmentSettings
from ringscope.grading.submissions.logs.grade import grade_log_set
from ringscope.grading.submissions.logs.log_sets import find_log_class

pytestmark = pytest.mark.slow

MEMBERSHIP = "singlefailure", "multifailure", "msgdropsinglefailure"
SOURCES = {"Makefile": "", "MP2Node.cpp": ""}
LEFTOVER = {"dbg.log": log_of("update", False)}


def series(name, tests=STORE):
    return {name.format(number): golden(test) for number, test in enumerate(tests)}


def grade_in_class(folder, files, kinds=()):
    written(folder, download("Moodle", 1, files))
    found = find_log_class(folder, settings=AssignmentSettings("logs", kinds))
    return [grade_log_set(log_set) for log_set in found.sets if log_set.student.name == "ann"]


@pytest.mark.parametrize(("files", "points"), [
    (LEFTOVER, None),
    ({"dbg.log.org": golden("update")}, None),
    ({"build/dbg.log": golden("update")}, None),
    ({"dbg.3.log": golden("update")}, None),
    (LEFTOVER | logs(*STORE[:3]), None),
    (LEFTOVER | logs("update", folder="logs/"), 43),
    (LEFTOVER | series("dbg.{}.log"), 90),
    (LEFTOVER | series("run{}.txt"), 90),
    (series("test{}/dbg.log"), 90),
    (series("logs/run{}.txt", STORE[:2]), 10),
    ({"mp1/dbg.log": golden("singlefailure")} | logs("delete", folder="logs/"), 10),
    ({"logs/read.log": "131\n"} | logs(*STORE, folder="samples/"), None),
    ({"logs/read.log": golden("read") + "\n"} | logs("read", folder="samples/"), 43),
])  # fmt: skip
def test_leftover_or_rival_log_gives_no_certain_grade(tmp_path, files, points):
    [graded] = grade_in_class(tmp_path, SOURCES | files)
    assert (None if graded.problem else graded.section.total) == points
    assert [file.path for file in graded.files] == sorted(SOURCES | files)


def test_log_among_sources_is_graded_for_a_single_student_but_not_for_several(tmp_path):
    files = SOURCES | {"dbg.log": golden("delete")}
    paths = [written(tmp_path / name, files) for name in ("ann", "bob")]
    [alone] = find_log_class(paths[0]).sets
    assert grade_log_set(alone).section.total == 7
    assert [bool(log_set.problem) for log_set in find_log_class(paths).sets] == [True, True]


def test_only_logs_that_might_change_the_points_are_unused_own_work(tmp_path):
    files = {
        "read.log": golden("read"), "read (1).log": log_of("read", False),
        "read (2).log": golden("read"), "node_modules/a/b": "", "node_modules/c": "",
    }  # fmt: skip
    [graded] = grade_in_class(tmp_path, files)
    assert {file.path: (file.is_used, file.is_own_work) for file in graded.files} == {
        "read.log": (True, False), "read (1).log": (False, True), "read (2).log": (False, False),
        "node_modules/": (False, False),
    }  # fmt: skip


@pytest.mark.parametrize("name", ["dbg.{n}.log", "run{n}.txt", "{test}_out.txt"])
def test_assignment_decides_the_kind_of_mp1_logs_with_lines_of_the_store(tmp_path, name):
    line = next(line for line in golden("read").split("\n") if "READ OPERATION" in line)
    line = line.replace("[150]", "[699]")
    files = {
        name.format(n=n, test=test): f"{golden(test)}\n{line}" for n, test in enumerate(MEMBERSHIP)
    }
    assert [graded.kind for graded in grade_in_class(tmp_path, files)] == ["mp2"]
    [graded] = grade_in_class(tmp_path, files, ["mp1"])
    assert (graded.kind, graded.section.total) == ("mp1", 90)


def test_series_of_mp2_is_not_graded_as_mp1(tmp_path):
    [graded] = grade_in_class(tmp_path, series("dbg.{}.log"), ["mp1"])
    assert graded.kind == "mp2"


def test_staff_are_told_of_shared_logs_and_of_work_for_the_other_assignment(tmp_path):
    for name, test in ("ann", "delete"), ("bob", "delete"), ("cyd", "create"):
        written(tmp_path / name, logs(test) | {"read.log": "131\n"})
    written(tmp_path / "dee", logs("singlefailure"))
    sheet = sheet_of(find_log_class(tmp_path))
    assert sheet.shared_logs == [("ann", "bob")]
    assert ["dee" in note for note in sheet.staff_notes] == [False, True]


def test_identical_logs_without_removals_are_graded_and_say_that_no_peer_was_removed(tmp_path):
    files = {f"{test}.log": log_of("singlefailure", False) for test in MEMBERSHIP[::2]}
    [graded] = grade_in_class(tmp_path, files)
    accuracy = next(check for check in graded.checks if check.id.endswith(".accuracy"))
    assert accuracy.reason.startswith("No peer was removed.")


def test_resubmission_as_zip_replaces_the_gradescope_result(tmp_path):
    for day, files in (1, logs("create")), (2, {"work.zip": zipped(logs("delete"))}):
        found = find_log_class(written(tmp_path / f"d{day}", download("Canvas", day, files)))
        write_gradescope_folders(map(grade_log_set, found.sets), tmp_path / "out")
    assert sorted(path.name for path in (tmp_path / "out").iterdir()) == ["ann", "bob"]
