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
from ringscope.grading.books.earlier_grading import EarlierGrading
from ringscope.grading.books.grade_book import BOOK_FORMATS, GradeBook
from ringscope.grading.books.hand_ins import ChangedGrade, HandIn
from ringscope.grading.books.mark_sheet import StaffChoices
from ringscope.grading.books.remember import remember
from ringscope.grading.books.stored_book import StoredBook
from ringscope.grading.students.roster import Enrolled, Roster
from ringscope.support.intake.trees import Student

CORRECTION = Correction("Ann", 70, "seen", "mp2", 90)


def class_of(*students, **options):
    return sheet_of(*[work_of(student, 60, work="old") for student in students], **options)


def describe_changes(before, after):
    return list(EarlierGrading.of(before).describe_changes(after, added=0))


@pytest.mark.parametrize("work", ["old", "new"])
@pytest.mark.parametrize("points", [59, 61])
def test_points_that_no_hand_in_has_changed_are_a_warning(points, work):
    sheet = sheet_of(work_of(ANN, points, work=work), work_of(BOB, 60, work="new"), work_of(CY, 9))
    assert describe_changes(class_of(BOB, ANN), sheet) == [
        "Warning: points have changed since an earlier grading: "
        f"Ann (1) from 60 to {points} in MP2."
    ]


def test_change_that_the_new_hand_in_reports_is_no_warning():
    hand_ins = [HandIn(1), HandIn(2, changes=[ChangedGrade("Ann (1)", "mp2", 60, 50)])]
    sheet = replace(sheet_of(work_of(ANN, 50), work_of(BOB, 40)), hand_ins=hand_ins)
    [warning] = EarlierGrading.of(class_of(ANN, BOB)).describe_changes(sheet, added=2)
    assert warning.endswith("grading: Bob (2) from 60 to 40 in MP2.")


def test_first_hand_in_of_a_book_that_kept_no_work_is_compared_with_its_last_grading():
    first = HandIn(1, changes=[ChangedGrade("Ann (1)", "mp2", None, 50)])
    sheet = replace(sheet_of(work_of(ANN, 50)), hand_ins=[first])
    [warning] = EarlierGrading.of(class_of(ANN)).describe_changes(sheet, added=1)
    assert "Ann (1) from 60 to 50" in warning


def test_changed_maximum_and_lost_students_are_warnings():
    maximum, lost = describe_changes(class_of(ANN, BOB), class_of(ANN, maxima={"mp2": 120}))
    assert "from 90 to 120" in maximum
    assert "no work now: Bob." in lost


def test_points_of_an_assignment_that_is_not_exported_are_not_compared():
    assert describe_changes(class_of(ANN), sheet_of(work_of(ANN, 50), assignments=["mp1"])) == []


def test_other_work_that_begins_or_ends_a_doubt_is_a_warning():
    in_doubt = sheet_of((ANN, unreadable("ann.zip", "mp2", work="new")))
    assert "from 60 to a grade in doubt" in describe_changes(class_of(ANN), in_doubt)[0]
    assert "from a grade in doubt to 60" in describe_changes(in_doubt, class_of(ANN))[0]
    assert describe_changes(in_doubt, in_doubt) == []


def test_correction_does_not_hide_changed_points():
    before = class_of(ANN, corrections=[CORRECTION])
    assert describe_changes(class_of(ANN), before) == []
    [warning] = describe_changes(before, sheet_of(work_of(ANN, 90), corrections=[CORRECTION]))
    assert "from 60 to 90" in warning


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
    [warning] = describe_changes(class_of(TEAM), sheet_of(work_of(other_team, 9)))
    assert warning.endswith("grading: Bob (2) from 60 to 9 in MP2.")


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
    assert len(earlier.list_left_out(class_of(*students))) == left_out


def test_student_who_is_only_on_the_roster_is_no_submitter():
    roster = roster_of(ANN, BOB, CY)
    earlier = EarlierGrading.of(class_of(ANN, BOB, roster=roster))
    assert len(earlier.list_left_out(class_of(ANN, roster=roster))) == 1


def test_deleted_correction_is_missed_only_in_its_own_assignment():
    earlier = EarlierGrading.of(class_of(ANN, BOB, corrections=[CORRECTION]))
    assert earlier.list_deleted(class_of(ANN, BOB)) == [CORRECTION]
    assert earlier.list_deleted(class_of(ANN, BOB, corrections=[CORRECTION])) == []
    assert earlier.list_deleted(class_of(ANN, BOB, assignments=["mp1"])) == []


@pytest.mark.parametrize("is_recorded", [True, False])
@pytest.mark.parametrize("student", ["Ann", "Ann (1)", "ann"])
def test_correction_stays_with_a_student_who_has_changed_her_name(student, is_recorded):
    row = replace(CORRECTION, student=student)
    earlier = EarlierGrading.of(class_of(ANN, BOB, corrections=[row]))
    if not is_recorded:
        earlier = replace(earlier, owners={})
    renamed = Student("Zoe", ANN.id, "Canvas")
    sheet = class_of(renamed, BOB, corrections=[row])
    assert points_of(replace(sheet, memory=earlier.recall_names(sheet)), renamed) == {"mp2": 70}


@pytest.mark.parametrize("later", [{"group": "Blue"}, None])
@pytest.mark.parametrize("student", ["Red", "a17"])
def test_correction_stays_if_its_group_or_login_is_no_longer_on_the_roster(student, later):
    def roster(**fields):
        return Roster([Enrolled("Ann", "1", **fields), Enrolled("Bob", "2")], "Canvas")

    row = replace(CORRECTION, student=student)
    first = class_of(ANN, BOB, roster=roster(group="Red", aliases=["a17"]), corrections=[row])
    sheet = class_of(ANN, BOB, roster=later and roster(**later), corrections=[row])
    memory = EarlierGrading.of(first).recall_names(sheet)
    assert points_of(replace(sheet, memory=memory)) == {"mp2": 70}


@pytest.mark.parametrize(("work", "deleted"), [("old", [CORRECTION]), ("new", [])])
def test_correction_for_replaced_work_may_be_deleted_without_a_warning(work, deleted):
    first = class_of(ANN, corrections=[CORRECTION])
    sheet = sheet_of(work_of(ANN, 60, work=work), after=first)
    assert EarlierGrading.of(first).list_deleted(sheet) == deleted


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
    assert describe_changes(class_of(ANN, BOB), sheet_of(work_of(ANN._replace(id="2"), 9))) == []
