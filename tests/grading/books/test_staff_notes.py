"""The notes for staff about grades that are not in doubt."""

import pytest
from tests.grading.books.examples import (
    ANN,
    BOB,
    CY,
    TEAM,
    graded,
    roster_of,
    sheet_of,
    unreadable,
    work_of,
)

from ringscope.grading.books.corrections import Correction
from ringscope.grading.submissions.file_use import FileUse
from ringscope.grading.submissions.inventory import Inventory

UNUSED = [FileUse("Log.h", False, "replaced", is_own_work=True)]
LATE_ANN = ANN._replace(is_late=True)


def test_class_without_anything_unusual_has_no_notes():
    assert sheet_of(work_of(ANN, 70), work_of(BOB, 90)).staff_notes == []


def test_unused_work_is_a_warning_only_if_points_are_lost():
    [warning] = sheet_of(work_of(ANN, 89, files=UNUSED), work_of(BOB, 90, files=UNUSED)).staff_notes
    assert "not used: Ann (1) has 89 of 90 points without Log.h. " in warning


def test_late_student_is_named_and_loses_no_points():
    sheet = sheet_of(work_of(LATE_ANN, 70), work_of(BOB, 70))
    assert sheet.staff_notes[0].startswith("These students submitted late: Ann (1). ")
    assert sheet.marks[0].points == {"mp2": 70}


def test_correction_ends_the_notes_on_its_student():
    corrections = [Correction("Ann", 60, "late"), Correction("Bob", 0, "missing")]
    sheet = sheet_of(
        work_of(LATE_ANN, 70, files=UNUSED),
        roster=roster_of(ANN, BOB, CY),
        inventory=Inventory(missing=["Bob (2)", "Cy (3)"]),
        corrections=corrections,
    )
    missing, routine = sheet.staff_notes
    assert missing.endswith("but have no submission: Cy (3).")
    assert routine.endswith("Corrections are applied for 2 students.")


@pytest.mark.parametrize(("attempt", "sentences"), [
    ("1", "The last attempt counts, with 40 points. An earlier attempt (a) would earn 70."),
    ("", "the best one counts, with 70 points. Another attempt (b) would earn 40."),
])  # fmt: skip
def test_staff_are_told_what_another_attempt_would_earn(attempt, sentences):
    first = ANN._replace(attempt=attempt), graded("a", 70)
    second = ANN._replace(attempt="2"), graded("b", 40)
    [note] = sheet_of(first, second).staff_notes
    assert note.startswith("Ann (1), MP2. ")
    assert sentences in note


def test_student_with_only_the_other_assignment_is_named_if_the_class_has_one():
    works = work_of(ANN, 70), work_of(BOB, 70), work_of(CY, 70, "mp1")
    [note] = sheet_of(*works).staff_notes
    assert "no grade for MP2, because their work looks like the other assignment: Cy (3)." in note
    assert sheet_of(*works, assignments=["mp1", "mp2"]).staff_notes == []


@pytest.mark.parametrize(
    ("other", "shared"), [(CY, [("Ann (1)", "Cy (3)")]), (ANN, []), (TEAM, [])]
)
def test_identical_logs_are_noted_unless_one_person_submitted_all(other, shared):
    sheet = sheet_of(work_of(ANN, 70, digests=["log"]), (other, graded("b", 70, digests=["log"])))
    assert sheet.shared_logs == shared
    assert len(sheet.staff_notes) == len(shared)


def test_warnings_come_first_and_the_routine_is_one_last_line():
    notes = sheet_of(work_of(ANN, 70)).list_notes(["A note.", "Warning: this."], ["One.", "Two."])
    assert notes == ["Warning: this.", "A note.", "One. Two."]


def test_student_with_one_corrected_assignment_of_two_is_counted_as_corrected():
    works = work_of(ANN, 70), work_of(ANN, 70, "mp1")
    sheet = sheet_of(*works, corrections=[Correction("Ann", 60, "late", "mp1")])
    assert sheet.staff_notes == ["Corrections are applied for 1 student."]


def test_grade_in_doubt_gets_no_other_note():
    assert sheet_of((LATE_ANN, unreadable("ann.zip", "mp2"))).staff_notes == []
