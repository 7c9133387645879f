"""Comparisons of two gradings: "Grade through a term" in docs/how-to/grade-a-class.md."""

import pytest
from msgspec.structs import replace
from tests.grading.books.examples import (
    ANN,
    BOB,
    CY,
    DEE,
    TEAM,
    points_of,
    program_of,
    roster_of,
    sheet_of,
    unreadable,
    work_of,
)

from ringscope.grading.books.corrections import Correction
from ringscope.grading.books.earlier_grading import ChangedGrade, EarlierGrading
from ringscope.grading.books.grade_book import BOOK_FORMATS, GradeBook
from ringscope.grading.books.mark_sheet import StaffChoices
from ringscope.grading.books.remember import remember
from ringscope.grading.books.stored_book import StoredBook
from ringscope.grading.students.roster import Enrolled, Roster
from ringscope.support.intake.trees import Student

CORRECTION = Correction("Ann", 70, "seen", "mp2", 90)


def class_of(*students, **options):
    return sheet_of(*[work_of(student, 60, work="old") for student in students], **options)


@pytest.mark.parametrize(("points", "work", "is_resubmitted", "is_routine"), [
    (59, "old", False, False), (61, "old", False, False),
    (59, "new", True, False), (61, "new", True, True),
])  # fmt: skip
def test_changed_points_are_routine_only_if_new_work_earns_more(
    points, work, is_resubmitted, is_routine
):
    earlier = EarlierGrading.of(class_of(BOB, ANN))
    sheet = sheet_of(work_of(ANN, points, work=work), work_of(BOB, 60, work="new"), work_of(CY, 9))
    [change] = earlier.list_changed_grades(sheet)
    assert change == ChangedGrade("Ann (1)", "mp2", 60, points, is_resubmitted)
    assert change.is_routine == is_routine


@pytest.mark.parametrize("sheet", [
    pytest.param(sheet_of((ANN, unreadable("ann.zip", "mp2"))), id="in doubt"),
    pytest.param(sheet_of(work_of(ANN, 50), corrections=[CORRECTION]), id="corrected"),
    pytest.param(sheet_of(work_of(ANN, 50), assignments=["mp1"]), id="not exported"),
])  # fmt: skip
def test_changed_points_are_not_listed_if_they_are_not_the_grade(sheet):
    assert EarlierGrading.of(class_of(ANN)).list_changed_grades(sheet) == []


def test_old_correction_does_not_hide_changed_points_if_the_work_was_not_recorded():
    earlier = EarlierGrading.of(class_of(ANN, corrections=[CORRECTION]))
    sheet = sheet_of(work_of(ANN, 90, work="new"), corrections=[CORRECTION])
    unrecorded = replace(earlier, digests=())
    assert earlier.list_changed_grades(sheet) == []
    assert unrecorded.list_changed_grades(sheet) == [ChangedGrade("Ann (1)", "mp2", 60, 90)]
    assert replace(unrecorded, corrections=()).list_changed_grades(sheet) == []


@pytest.mark.parametrize(("earned", "points"), [(60, 70), (90, None)])
def test_correction_of_unrecorded_work_is_in_doubt_if_the_work_earns_other_points(earned, points):
    earlier = replace(EarlierGrading.of(class_of(ANN, corrections=[CORRECTION])), digests=())
    sheet = sheet_of(work_of(ANN, earned, work="new"), corrections=[CORRECTION])
    first = replace(sheet, memory=earlier.recall_replaced_work(sheet))
    repeated = replace(sheet, memory=remember(first))
    assert points_of(first) == points_of(repeated) == {"mp2": points}
    confirmed = replace(CORRECTION, work=("current",))
    sheet = sheet_of(work_of(ANN, earned, work="new"), corrections=[confirmed], after=first)
    assert points_of(sheet) == {"mp2": 70}


def test_overridden_correction_is_for_the_work_that_staff_saw_too():
    rows = [replace(CORRECTION, points=points) for points in (30, 40, 50)]
    sheet = class_of(ANN, corrections=rows, after=class_of(ANN))
    for count in 3, 2, 1:
        sheet = sheet_of(work_of(ANN, 90, work="new"), corrections=rows[:count], after=sheet)
        assert points_of(sheet) == {"mp2": None}


def test_name_of_a_group_does_not_identify_a_member():
    other_team = TEAM._replace(members=(*BOB.people, *CY.people))
    changes = EarlierGrading.of(class_of(TEAM)).list_changed_grades(
        sheet_of(work_of(other_team, 9))
    )
    assert [change.student for change in changes] == ["Bob (2)"]


@pytest.mark.parametrize(("students", "is_same", "left_out"), [
    ([ANN, DEE], True, 2),
    ([DEE], False, 3),
    ([ANN, DEE, DEE._replace(name="Eve", id="5")], False, 2),
])  # fmt: skip
def test_two_gradings_are_of_one_class_if_they_share_half_of_the_smaller(
    students, is_same, left_out
):
    earlier = EarlierGrading.of(class_of(ANN, BOB, CY))
    assert earlier.is_same_class(class_of(*students)) == is_same
    assert earlier.count_left_out(class_of(*students)) == left_out


def test_student_who_is_only_on_the_roster_is_no_submitter():
    roster = roster_of(ANN, BOB, CY)
    earlier = EarlierGrading.of(class_of(ANN, BOB, roster=roster))
    assert earlier.count_left_out(class_of(ANN, roster=roster)) == 1


@pytest.mark.parametrize(("sheet", "is_same"), [
    (class_of(ANN), True),
    (sheet_of((ANN, unreadable("ann.zip", "mp2", work="old"))), True),
    (class_of(ANN, BOB), False),
    (class_of(ANN, maxima={"mp2": 120}), False),
    (sheet_of(work_of(ANN, 61, work="old")), False),
    (sheet_of(work_of(ANN, 59, work="old")), False),
    (sheet_of(work_of(ANN, 60, work="new")), False),
])  # fmt: skip
def test_results_are_the_same_if_submitters_work_and_points_are(sheet, is_same):
    assert EarlierGrading.of(class_of(ANN)).has_same_results(EarlierGrading.of(sheet)) == is_same


def test_earlier_correction_is_missed_only_in_its_own_class_and_assignment():
    earlier = EarlierGrading.of(class_of(ANN, BOB, corrections=[CORRECTION]))
    assert earlier.list_omitted(class_of(ANN, BOB)) == [CORRECTION]
    assert earlier.list_omitted(class_of(ANN, BOB, corrections=[CORRECTION])) == []
    assert earlier.list_omitted(class_of(ANN, BOB, assignments=["mp1"])) == []


def test_correction_is_missed_without_its_student_unless_this_is_another_section():
    roster = roster_of(ANN, BOB, CY)
    earlier = EarlierGrading.of(class_of(ANN, BOB, roster=roster, corrections=[CORRECTION]))
    assert earlier.list_omitted(class_of(BOB, roster=roster)) == [CORRECTION]
    assert earlier.list_omitted(class_of(CY, roster=roster)) == []


@pytest.mark.parametrize("is_recorded", [True, False])
@pytest.mark.parametrize("student", ["Ann", "Ann (1)", "ann"])
def test_correction_is_missed_after_its_student_has_changed_her_name(student, is_recorded):
    row = replace(CORRECTION, student=student)
    earlier = EarlierGrading.of(class_of(ANN, BOB, corrections=[row]))
    if not is_recorded:
        earlier = replace(earlier, owners={})
    renamed = Student("Zoe", ANN.id, "Canvas")
    [omitted] = earlier.list_omitted(class_of(renamed, BOB))
    applied = class_of(renamed, BOB, corrections=[omitted])
    assert points_of(applied, renamed) == {"mp2": CORRECTION.points}
    assert earlier.list_omitted(applied) == []


@pytest.mark.parametrize("later", [{"group": "Blue"}, None])
@pytest.mark.parametrize("student", ["Red", "a17"])
def test_correction_is_missed_if_its_group_or_login_is_no_longer_on_the_roster(student, later):
    def roster(**fields):
        return Roster([Enrolled("Ann", "1", **fields), Enrolled("Bob", "2")], "Canvas")

    row = replace(CORRECTION, student=student)
    first = class_of(ANN, BOB, roster=roster(group="Red", aliases=["a17"]), corrections=[row])
    sheet = class_of(ANN, BOB, roster=later and roster(**later))
    assert EarlierGrading.of(first).list_omitted(sheet) == [replace(row, student="Ann (1)")]


@pytest.mark.parametrize(("work", "is_missed"), [("old", True), ("other", False)])
def test_correction_is_missed_if_its_work_is_in_a_renamed_folder(work, is_missed):
    def folders(name, work, **choices):
        works = work_of(Student(name, "", ""), 60, work=work), work_of(BOB, 60, work="bob")
        return sheet_of(*works, **choices)

    earlier = EarlierGrading.of(folders("Ann", "old", corrections=[CORRECTION]))
    assert bool(earlier.list_omitted(folders("Zoe", work))) == is_missed


def test_correction_with_other_points_is_listed_as_changed():
    earlier = EarlierGrading.of(class_of(ANN, corrections=[CORRECTION]))
    other = replace(CORRECTION, points=75)
    assert earlier.list_changed(class_of(ANN, corrections=[other])) == [(CORRECTION, other)]
    assert earlier.list_changed(class_of(ANN, corrections=[replace(CORRECTION, reason="x")])) == []


@pytest.mark.parametrize(("work", "deleted"), [("old", [CORRECTION]), ("new", [])])
def test_correction_for_replaced_work_may_be_deleted_without_a_warning(work, deleted):
    first = class_of(ANN, corrections=[CORRECTION])
    sheet = sheet_of(work_of(ANN, 60, work=work), after=first)
    assert EarlierGrading.of(first).list_deleted(sheet) == deleted


def test_warning_about_changed_points_stays_until_the_points_change_again(tmp_path):
    compared_with = []
    for points in 60, 50, 50, 40:
        sheet = sheet_of(work_of(ANN, points))
        book = StoredBook(tmp_path)
        compared_with += [
            change.before for change in book.find_baseline(sheet).list_changed_grades(sheet)
        ]
        book.save_record(sheet)
    assert compared_with == [60, 60, 50]


def test_correction_of_another_class_is_not_missed_for_a_student_who_repeats_the_course():
    earlier = EarlierGrading.of(class_of(ANN, BOB, CY, corrections=[CORRECTION]))
    assert earlier.list_omitted(class_of(ANN, DEE, DEE._replace(name="Eve", id="5"))) == []


def test_student_who_dropped_the_course_during_mp1_is_no_missed_correction_in_mp2():
    dropped = Correction("Ann", "dropped", "left")
    earlier = EarlierGrading.of(sheet_of(work_of(ANN, 60, "mp1"), corrections=[dropped]))
    assert earlier.list_omitted(class_of(ANN)) == []


def test_book_of_release_0_12_is_recovered_from_its_reports(tmp_path):
    corrections = [Correction("Bob", 70, "seen"), Correction("Dee", "excused", "ill")]
    grades = [program_of(ANN, 60), program_of(BOB, 40), program_of(CY, 9, doubt="unreadable")]
    book = GradeBook(
        "2015", 5, "worst", grades, roster=roster_of(ANN, BOB, CY, DEE),
        choices=StaffChoices(corrections=corrections),
    )  # fmt: skip
    for name, form in ("grades.jsonl", "json"), ("canvas.csv", "canvas"):
        with (tmp_path / name).open("w") as out:
            BOOK_FORMATS[form](book, out)
    (tmp_path / "index.html").write_text(f'<p class="faint">{book.rules}')
    stored = StoredBook(tmp_path)
    grading = stored.grading
    assert (stored.kinds, grading.maxima, grading.absent) == ({"mp2"}, {"mp2": 90}, 1)
    assert grading.students == [("Ann", "1"), ("Bob", "2"), ("Cy", "3"), ("Dee", "4")]
    assert grading.earned == [{"mp2": 60}, {}, {}, {}]
    rows = [(row.student, row.points, row.max) for row in grading.corrections]
    assert rows == [("2", 70, 90), ("4", "excused", None)]
    assert stored.options == {"count": "worst", "edition": "2015"}
    assert stored.memory.sent["canvas mp2"]["1"].cell == "60"
    assert list(stored.memory.seen["programs mp2"]) == ["Ann", "1", "Bob", "2", "Cy", "3"]


def test_student_whose_names_belong_to_two_earlier_students_is_not_compared():
    earlier = EarlierGrading.of(class_of(ANN, BOB))
    assert earlier.list_changed_grades(sheet_of(work_of(ANN._replace(id="2"), 9))) == []


def test_dropped_student_is_a_missed_correction_in_the_same_assignment():
    dropped = Correction("Ann", "dropped", "left")
    earlier = EarlierGrading.of(class_of(ANN, corrections=[dropped]))
    assert earlier.list_omitted(class_of(ANN)) == [dropped]
