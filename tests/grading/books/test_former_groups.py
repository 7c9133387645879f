"""A student who has left a group does not keep its points without a decision by staff."""

import pytest
from tests.grading.books.examples import ANN, BOB, graded, points_of, sheet_of, work_of

from ringscope.grading.books.corrections import Correction
from ringscope.grading.books.earlier_grading import EarlierGrading
from ringscope.grading.books.platform_tables import platform_tables
from ringscope.grading.students.earlier_rosters import list_entries, with_earlier
from ringscope.grading.students.roster import Enrolled, Roster
from ringscope.support.intake.trees import Member, Student

AL, BO = Member("Al", "1", "Gradescope"), Member("Bo", "2", "Gradescope")


def submission(number, hand_in, *members):
    student = Student("", "", "Gradescope", members=members, attempt=number, hand_ins=(hand_in,))
    return student, graded(f"{number} in {hand_in}", 90, work=number)


def list_points(sheet):
    return {who.id: grades["mp2"].points for who, grades in sheet.final_grades.items()}


@pytest.mark.parametrize(
    ("later", "points"),
    [
        ([("50", AL)], None),
        ([("50", AL), ("40", BO)], None),
        ([("50", AL), ("60", BO)], 90),
        ([("50", AL, BO)], 90),
        ([("60", AL)], 90),
    ],
    ids=["removed", "own older work", "own newer work", "unchanged", "partner's own work"],
)
def test_partner_who_is_removed_from_a_gradescope_submission_is_in_doubt(later, points):
    attempts = [submission(number, 2, *members) for number, *members in later]
    sheet = sheet_of(*attempts, submission("50", 1, AL, BO))
    assert list_points(sheet) == {"1": 90, "2": points}


def test_old_export_does_not_end_the_doubt_about_a_removed_partner():
    both, grade = submission("50", 1, AL, BO)
    sheet = sheet_of((both._replace(hand_ins=(1, 3)), grade), submission("50", 2, AL))
    assert list_points(sheet) == {"1": 90, "2": None}


def test_partner_who_is_added_later_is_not_in_doubt():
    sheet = sheet_of(submission("50", 2, AL, BO), submission("50", 1, AL))
    assert list_points(sheet) == {"1": 90, "2": 90}


def test_correction_decides_about_a_removed_partner():
    attempts = submission("50", 2, AL), submission("50", 1, AL, BO)
    sheet = sheet_of(*attempts, corrections=[Correction("Bo", 0, "Was never a member", "mp2")])
    assert (list_points(sheet), sheet.problems) == ({"1": 90, "2": 0}, [])


@pytest.mark.parametrize(
    ("groups", "points"),
    [
        (["A-10", "A-10"], 90),
        (["A-10", "A-1"], None),
        (["A-10", "Default group", "Default group"], None),
        (["A-10", "A-1", "A-10"], 90),
        (["A-1", "A-1"], 90),
    ],
    ids=["stays", "moved", "removed", "returned", "old worksheet"],
)
def test_moodle_work_of_a_former_group_is_in_doubt(groups, points):
    roster = None
    for group in groups:
        worksheet = Roster([Enrolled("Bo Ray", "2", group=group)], "Moodle")
        roster = with_earlier(worksheet, list_entries(roster))
    student = Student("A-10-Bo Ray", "2", "Moodle", hand_ins=(1,))
    assert points_of(sheet_of(work_of(student, 90), roster=roster), student) == {"mp2": points}


def test_imported_grade_of_a_former_member_of_a_canvas_group_is_a_problem():
    def export(grade, *groups):
        students = [
            Enrolled(student.name, student.id, group=group, grades={"MP2 (5)": grade})
            for student, group in zip((ANN, BOB), groups, strict=True)
        ]
        return Roster(students, "Canvas", {"MP2 (5)": "90"})

    first = sheet_of(work_of(ANN, 58), work_of(BOB, 58), roster=export("", "Red", "Red"))
    roster = with_earlier(export("58", "Red", ""), list_entries(first.roster))
    [table] = platform_tables(sheet_of(work_of(ANN, 58), roster=roster, after=first))
    [problem] = table.problems
    assert "former group: Bob (2) has 58." in problem


def test_new_namesake_does_not_inherit_the_earlier_points():
    before = EarlierGrading.of(sheet_of(work_of(BOB, 58)))
    namesake = BOB._replace(id="5"), graded("other", 90, work="new")
    assert list(before.describe_changes(sheet_of(work_of(BOB, 58), namesake), added=0)) == []
