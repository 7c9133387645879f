"""The rules under "The final grade" in docs/reference/submissions.md."""

import pytest
from msgspec.structs import replace
from tests.grading.books.examples import (
    ANN,
    BOB,
    CY,
    TEAM,
    UNREADABLE,
    graded,
    grades_of,
    points_of,
    roster_of,
    sheet_of,
    unreadable,
    work_of,
)

from ringscope.checking.course.report import Section
from ringscope.grading.books.corrections import Correction
from ringscope.grading.books.mark_sheet import MarkSheet, StaffChoices
from ringscope.grading.books.person_mark import PersonMark
from ringscope.grading.students.roster import Enrolled, Roster
from ringscope.grading.submissions.assignment import AssignmentSettings
from ringscope.grading.submissions.file_use import FileUse
from ringscope.grading.submissions.inventory import Inventory
from ringscope.support.intake.trees import Student

BOTH = ["mp1", "mp2"]
ESSAY = graded("ann/essay", 0, None, full_marks=0)


def test_student_has_one_grade_for_each_submitted_assignment():
    sheet = sheet_of(work_of(ANN, 70), work_of(ANN, 30, "mp1"), work_of(BOB, 0))
    assert points_of(sheet) == {"mp1": 30, "mp2": 70}
    assert points_of(sheet, BOB) == {"mp2": 0}
    final = grades_of(sheet)["mp2"]
    assert (final.max, final.source, final.doubt, final.notes) == (90, ("ann/mp2", "mp2"), "", [])


def test_student_who_submitted_nothing_has_no_grade():
    sheet = sheet_of(work_of(ANN, 70), roster=roster_of(ANN, BOB))
    assert [mark.name for mark in sheet.everybody] == ["Ann", "Bob"]
    assert [who.name for who in sheet.final_grades] == ["Ann"]


@pytest.mark.parametrize(("rule", "points", "note"), [
    ("last", 40, "There are 2 submissions, and the last one counts (new)."),
    ("best", 70, "There are 2 submissions, and the best one counts (old)."),
])  # fmt: skip
def test_settings_decide_which_attempt_counts(rule, points, note):
    attempts = [
        (ANN._replace(attempt="1"), graded("old", 70)),
        (ANN._replace(attempt="2"), graded("new", 40)),
    ]
    sheet = MarkSheet.of_logs(attempts, None, settings=AssignmentSettings("logs", attempt=rule))
    final = grades_of(sheet)["mp2"]
    assert (final.points, final.notes) == (points, [note])


def test_tests_only_for_nodes_are_not_in_the_full_marks_of_a_cpp_program():
    sheet = sheet_of(work_of(ANN, 90), (BOB, unreadable("b.zip", "mp2")), maxima={"mp2": 120})
    assert grades_of(sheet)["mp2"].max == 90
    assert grades_of(sheet, BOB)["mp2"].max == 120


def test_submission_without_a_program_gets_0_of_the_full_marks_of_the_only_assignment():
    sheet = sheet_of((ANN, graded("ann/essay", 0, None, full_marks=10)), work_of(BOB, 70))
    final = grades_of(sheet)["mp2"]
    assert (final.points, final.max, final.source) == (0, 90, ("ann/essay", None))


def test_submission_without_a_program_is_for_no_assignment_if_there_are_two():
    assert points_of(sheet_of((ANN, ESSAY), assignments=BOTH)) == {None: 0}
    assert points_of(sheet_of((ANN, ESSAY), work_of(ANN, 70), assignments=BOTH)) == {"mp2": 70}


def test_unreadable_archive_may_be_for_any_assignment_of_the_class():
    sheet = sheet_of((ANN, unreadable("ann.zip")), assignments=BOTH)
    assert points_of(sheet) == {"mp1": None, "mp2": None}
    assert [final.doubt for final in grades_of(sheet).values()] == [UNREADABLE, UNREADABLE]
    [problem] = sheet.problems
    assert problem.startswith(f"ann.zip: {UNREADABLE}. This grade is in doubt.")


@pytest.mark.parametrize(("path", "named"), [("ann.zip", "ann.zip"), ("x.zip", "Ann (1), x.zip")])
def test_problem_names_the_student_unless_the_path_does(path, named):
    assert sheet_of((ANN, unreadable(path))).problems[0].startswith(f"{named}: ")


@pytest.mark.parametrize("kind", ["mp2", None])
@pytest.mark.parametrize(("earned", "points", "doubt"), [
    (89, None, f"more.zip: {UNREADABLE}"), (90, 90, ""),
])  # fmt: skip
def test_unreadable_archive_is_a_doubt_unless_the_student_has_full_marks(
    kind, earned, points, doubt
):
    final = grades_of(sheet_of(work_of(ANN, earned), (ANN, unreadable("more.zip", kind))))["mp2"]
    assert (final.points, final.doubt) == (points, doubt)


def test_unreadable_work_for_mp1_is_no_doubt_about_mp2():
    sheet = sheet_of(work_of(ANN, 70), (ANN, unreadable("more.zip", "mp1")))
    assert points_of(sheet) == {"mp1": None, "mp2": 70}


def sheet_with_unmatched_folder(grade, student_id="", **choices):
    stranger = Student("kv-ann-1", student_id, "")
    return sheet_of(
        work_of(ANN, 70),
        (stranger, grade),
        roster=roster_of(ANN),
        inventory=Inventory(unknown=["kv-ann-1", "kv-ann-1 (7)"]),
        **choices,
    )


@pytest.mark.parametrize(("grade", "points"), [
    (graded("kv-ann-1", 70), 70),
    (graded("kv-ann-1", 71), None),
    (graded("kv-ann-1", 71, "mp1"), 70),
    (unreadable("kv-ann-1"), None),
])  # fmt: skip
def test_unmatched_folder_that_may_earn_more_puts_its_namesake_in_doubt(grade, points):
    assert points_of(sheet_with_unmatched_folder(grade))["mp2"] == points


def test_unmatched_folder_is_no_doubt_if_it_has_its_own_id_or_is_dropped():
    better = graded("kv-ann-1", 71)
    assert points_of(sheet_with_unmatched_folder(better, student_id="7")) == {"mp2": 70}
    dropped = [Correction("kv-ann-1", "dropped", "a copy")]
    assert points_of(sheet_with_unmatched_folder(better, corrections=dropped)) == {"mp2": 70}


def test_sheet_of_release_0_11_still_gives_its_grades():
    marks = [
        PersonMark("Ann", "1", "Canvas", {"mp2": 70}),
        PersonMark("Bob", "2", "Canvas", {"mp2": 70}, is_certain=False),
        PersonMark("Cy", "3", "Canvas", has_other=True),
    ]
    sheet = MarkSheet(marks, {"mp2": 90})
    assert points_of(sheet, ANN) == {"mp2": 70}
    assert points_of(sheet, BOB) == {"mp2": None}
    assert points_of(sheet, CY) == {"mp2": 0}
    assert sheet.problems[0].startswith("Bob (2): ")


def test_sheet_of_release_0_11_keeps_the_points_beside_other_work():
    mark = PersonMark("Ann", "1", "Canvas", {"mp2": 70}, has_other=True)
    assert points_of(MarkSheet([mark], {"mp2": 90})) == {"mp2": 70}


def test_assignment_with_a_chosen_column_is_exported_without_a_majority():
    works = work_of(ANN, 70), work_of(BOB, 70), work_of(CY, 70, "mp1")
    assert sheet_of(*works).assignments == ["mp2"]
    assert sheet_of(*works, columns=["MP1 = Gossip"]).assignments == BOTH


def test_assignment_without_tests_is_not_graded():
    assert sheet_of(assignments=BOTH, maxima={"mp1": 0, "mp2": 90}).maxima == {"mp2": 90}


def list_shown(sheet, *submissions):
    return sheet.list_final_sets(grade for _, grade in submissions)


@pytest.mark.parametrize(("points", "has_failed"), [(89.5, True), (90, False), (95, False)])
def test_student_passes_if_the_correction_gives_full_marks(points, has_failed):
    work = work_of(ANN, 0, problem="no build")
    [shown] = list_shown(sheet_of(work, corrections=[Correction("Ann", points, "Seen.")]), work)
    assert (shown.section.total, shown.section.max, shown.has_failed) == (points, 90, has_failed)
    assert shown.notes == (f"Corrected by staff from 0 to {points} of 90 points: Seen.", "no build")


@pytest.mark.parametrize(("status", "note"), [
    ("excused", "Excused: ill."), ("dropped", "Has dropped the course: ill."),
])  # fmt: skip
def test_excused_or_dropped_student_has_no_points_and_does_not_fail(status, note):
    work = work_of(ANN, 10)
    [shown] = list_shown(sheet_of(work, corrections=[Correction("Ann", status, "ill")]), work)
    assert (shown.sections, shown.has_failed, shown.notes) == ({}, False, (note,))


def test_report_of_a_grade_in_doubt_has_no_points():
    works = work_of(ANN, 70), (ANN, unreadable("more.zip"))
    [shown] = list_shown(sheet_of(*works), *works)
    assert (shown.sections, shown.problem) == ({}, f"more.zip: {UNREADABLE}")


def test_unreadable_archive_is_reported_once_for_both_assignments():
    work = ANN, unreadable("ann.zip")
    [shown] = list_shown(sheet_of(work, assignments=BOTH), work)
    assert (shown.path, shown.kind) == ("ann.zip", None)


def test_report_of_a_submission_without_a_program_has_the_assignments_full_marks():
    [shown] = list_shown(sheet_of((ANN, ESSAY), assignments=["mp2"]), (ANN, ESSAY))
    assert (shown.kind, shown.section.total, shown.section.max) == ("mp2", 0, 90)


@pytest.mark.parametrize(("total", "notes"), [(90, 0), (91, 1)])
def test_report_explains_points_that_are_limited_to_full_marks(total, notes):
    work = ANN, replace(graded("a", 0), official=Section(total, 90, ()))
    [shown] = list_shown(sheet_of(work), work)
    assert (shown.section.total, len(shown.notes)) == (90, notes)


def test_correction_replaces_the_points_of_the_rubric_that_counts():
    section = Section(10, 90, ())
    strict = replace(graded("a", 10), official=None, strict=section)
    sheet = sheet_of((ANN, strict), corrections=[Correction("Ann", 50, "seen")])
    [final] = sheet.list_final_sets([strict])
    assert final.sections == {"strict": Section(50, 90, ())}
    [both] = sheet.list_final_sets([replace(strict, official=section)])
    assert (both.official.total, both.strict.total) == (50, 10)


def test_report_shows_only_the_counted_attempt_and_lists_the_other_files():
    works = [
        (ANN, graded("worse", 40, files=[FileUse("read.log", True, "a log")])),
        (ANN, graded("better", 70)),
        (ANN, graded("gossip", 70, "mp1")),
    ]
    store, gossip = list_shown(sheet_of(*works), *works)
    assert (store.path, gossip.path, gossip.files) == ("better", "gossip", ())
    assert [(file.path, file.is_used) for file in store.files] == [("read.log", False)]


def test_group_is_reported_once_unless_its_members_grades_differ():
    work = work_of(TEAM, 70)
    assert [shown.path for shown in list_shown(sheet_of(work), work)] == ["team/mp2"]
    sheet = sheet_of(work, corrections=[Correction("Bob", 20, "absent")])
    points = {shown.path: shown.section.total for shown in list_shown(sheet, work)}
    assert points == {"team/mp2 (Ann)": 70, "team/mp2 (Bob)": 20}


def test_correction_without_a_submission_is_reported_last():
    work = work_of(BOB, 70)
    corrections = [Correction("Ann", 50, "by mail")]
    sheet = sheet_of(work, roster=roster_of(ANN, BOB), corrections=corrections)
    (original, _), (missing, shown) = sheet.pair_final_sets([work[1]])
    assert (original, missing) == (work[1], None)
    assert (shown.path, shown.section.total, shown.section.max) == ("Ann (1)", 50, 90)
    assert shown.notes == ("Corrected by staff to 50 of 90 points: by mail.",)


def test_submission_that_the_sheet_does_not_know_is_reported_unchanged():
    other = graded("other", 40)
    assert sheet_of(work_of(ANN, 70)).list_final_sets([other]) == [other]


def test_class_without_any_points_still_has_its_assignment():
    assert sheet_of((ANN, unreadable("ann.zip", "mp2"))).assignments == ["mp2"]


def test_report_of_an_excused_student_names_the_assignment():
    excused = [Correction("Ann", "excused", "ill")]
    sheet = sheet_of((ANN, ESSAY), assignments=["mp2"], corrections=excused)
    [(_, shown)] = sheet.pair_final_sets([ESSAY])
    assert shown.kind == "mp2"


def test_submitter_without_an_id_is_found_on_the_roster_by_name():
    sheet = sheet_of(work_of(Student("ann", "", ""), 70), roster=roster_of(ANN, BOB))
    assert [mark.name for mark in sheet.everybody] == ["ann", "Bob"]


def test_submitter_who_matches_two_students_on_the_roster_is_neither():
    roster = Roster([Enrolled("Ann", aliases=["al"]), Enrolled("Alan", aliases=["al"])])
    sheet = sheet_of(work_of(Student("x", "al", ""), 70), roster=roster)
    assert [mark.name for mark in sheet.everybody] == ["x", "Ann", "Alan"]


def test_folder_of_an_enrolled_student_puts_no_namesake_in_doubt():
    works = work_of(ANN, 70), work_of(Student("Ann-Marie", "", ""), 90)
    roster = Roster([Enrolled("Ann", "1"), Enrolled("Ann-Marie")], "Canvas")
    assert points_of(sheet_of(*works, roster=roster)) == {"mp2": 70}


def test_work_without_a_program_is_reported_for_each_corrected_assignment():
    corrections = [Correction("Ann", 0, "no program", kind) for kind in BOTH]
    sheet = sheet_of((ANN, ESSAY), assignments=BOTH, corrections=corrections)
    assert [shown.kind for shown in sheet.list_final_sets([ESSAY])] == BOTH


def test_counted_submission_does_not_list_its_own_files_as_unused():
    work = ANN, graded("a", 40, files=(FileUse("read.log", True, "a log"),))
    assert list_shown(sheet_of(work), work)[0].files == work[1].files


def test_unclear_correction_for_a_missing_submission_is_not_reported_as_a_grade():
    corrections = [Correction("Ann", 50, "by mail", "mp2"), Correction("Ann", 60, "which?")]
    works = work_of(BOB, 70), work_of(BOB, 70, "mp1")
    sheet = sheet_of(*works, roster=roster_of(ANN, BOB), corrections=corrections)
    assert [shown.path for shown in list_shown(sheet, *works)] == ["bob/mp2", "bob/mp1"]


def test_submitter_who_was_not_found_on_the_roster_takes_no_students_place():
    inventory = Inventory(unknown=["Ann (1)"])
    sheet = sheet_of(work_of(ANN, 70), roster=roster_of(ANN), inventory=inventory)
    assert [mark.points for mark in sheet.everybody] == [{"mp2": 70}, {}]


def test_work_for_no_assignment_keeps_the_full_marks_that_it_was_graded_with():
    essay = ANN, graded("ann/essay", 0, None, full_marks=10)
    assert grades_of(sheet_of(essay, assignments=BOTH))[None].max == 10


@pytest.mark.parametrize(("column", "titles"), [
    (" MP2 = Store ", {"mp2": "Store"}), ("a=b", {None: "a=b"}), ("mp2=", {None: "mp2="}),
])  # fmt: skip
def test_column_may_name_its_assignment(column, titles):
    assert StaffChoices(columns=[column]).titles == titles
