"""What the grader's classes offered in earlier releases, in programs and in stored replays."""

import msgspec
from tests.intake.forms import golden, written

from ringscope import grader
from ringscope.grader import LoggedRun
from ringscope.grader.logs.grade import ClassSummary
from ringscope.intake import read_roster


def test_a_stored_replay_keeps_its_count_of_unread_lines():
    stored = msgspec.msgpack.encode({"name": "read of ann", "lines": 9, "unread": 4})
    assert msgspec.msgpack.decode(stored, type=LoggedRun).unread == 4


def test_the_summary_of_a_class_keeps_its_figures():
    summary = ClassSummary("mp2", "official", 90, [90, 60], [])
    assert summary.figures.startswith("2 log sets, 1 with full marks; mean 75.0 of 90")


def test_class_of_logs_can_be_graded_with_the_api_of_release_0_11(tmp_path):
    files = {f"class/{login}/read.log": golden("read") for login in ("alee", "bb")}
    written(tmp_path, files | {"r.csv": "Student,ID,Section,Login\nAnn,1,A,alee\nBob,2,A,bb"})
    found = grader.LogClass.of(
        [grader.find_log_class(tmp_path / "class", None, tmp_path / "r.csv")]
    )
    inventory, students = found.call_roll(roster := read_roster(tmp_path / "r.csv"))
    graded = [*map(grader.grade_log_set, found.sets)]
    choices = grader.StaffChoices(corrections=[grader.Correction("bb", 70, "seen")])
    sheet = grader.MarkSheet.of_logs(zip(students, graded, strict=True), roster, choices, inventory)
    assert [(mark.name, mark.points) for mark in sheet.marks] == [
        ("Ann", {"mp2": 43}), ("Bob", {"mp2": 43}),
    ]  # fmt: skip
    assert [sheet.corrected(grade).section.total for grade in graded] == [43, 70]


def test_mark_sheet_defaults_to_the_maximum_points_of_the_graded_edition(tmp_path):
    [log_set] = grader.find_log_sets(
        written(tmp_path, {"multifailure.log": golden("multifailure")})
    )
    assert log_set.wanted == ("singlefailure", "multifailure", "msgdropsinglefailure")
    graded = grader.grade_log_set(log_set, edition="2015-accuracy")
    [grades] = grader.MarkSheet.of_logs([(log_set.student, graded)], None).final_grades.values()
    assert grades["mp1"].max == 100
