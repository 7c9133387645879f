"""The rules under "Correct a grade" in docs/how-to/grade-a-class.md."""

import pytest
from msgspec.structs import replace
from tests.grading.books.examples import (
    ANN,
    BOB,
    CY,
    TEAM,
    graded,
    grades_of,
    points_of,
    roster_of,
    sheet_of,
    unreadable,
    work_of,
)

from ringscope.grading.books.corrections import Correction, read_corrections
from ringscope.grading.books.memory import SeenWork
from ringscope.grading.books.remember import remember
from ringscope.grading.students.roster import Enrolled, Roster
from ringscope.grading.submissions.inventory import Inventory
from ringscope.grading.submissions.work_digest import NO_WORK
from ringscope.support.intake.files import IntakeError
from ringscope.support.intake.trees import Student

BOTH = work_of(ANN, 30, "mp1"), work_of(ANN, 40)
ROSTER = Roster(
    [
        Enrolled("Ann", "1", aliases=["al7"], group="Red"),
        Enrolled("Bob", "2", group="Red"),
        Enrolled("Cy", "3", group="Ann"),
    ],
    "Canvas",
)


def fix(points, student="Ann", **fields):
    return Correction(student, points, "seen", **fields)


def test_correction_replaces_the_points_and_ends_a_doubt():
    sheet = sheet_of((ANN, unreadable("ann.zip", "mp2")), corrections=[fix(70)])
    final = grades_of(sheet)["mp2"]
    assert (final.points, final.earned, final.doubt, sheet.problems) == (70, None, "", [])


@pytest.mark.parametrize(("name", "corrected"), [
    ("ann", ["Ann"]), ("1", ["Ann"]), ("Ann (1)", ["Ann"]), ("al7", ["Ann"]),
    ("al7@example.edu", ["Ann"]), ("red", ["Ann", "Bob"]), ("upload", ["Bob"]), ("Zed", []),
])  # fmt: skip
def test_student_is_a_name_id_login_address_group_or_folder(name, corrected):
    works = (ANN, graded("class/a", 10)), (BOB, graded("class/upload", 10)), (CY, graded("al7", 10))
    sheet = sheet_of(*works, roster=ROSTER, corrections=[fix(70, name)])
    assert [who.name for who in sheet.decisions.of] == corrected
    assert len(sheet.problems) == (0 if corrected else 1)


def test_correction_that_matches_two_students_leaves_both_grades_empty():
    namesake = Student("Ann", "9", "Canvas")
    works = work_of(ANN, 90), (namesake, graded("other", 40)), work_of(BOB, 50)
    sheet = sheet_of(*works, corrections=[fix(70), fix(80, "9")])
    assert points_of(sheet, ANN) == points_of(sheet, namesake) == {"mp2": None}
    assert points_of(sheet, BOB) == {"mp2": 50}
    assert grades_of(sheet)["mp2"].doubt
    [problem] = sheet.problems
    assert "it matches Ann (1); Ann (9)." in problem


def test_points_need_an_assignment_if_the_class_has_two():
    unclear = sheet_of(*BOTH, corrections=[fix(70)])
    assert points_of(unclear) == {"mp1": None, "mp2": None}
    assert "Specify its assignment" in unclear.problems[0]
    clear = sheet_of(*BOTH, corrections=[fix(70, assignment="mp1")])
    assert points_of(clear) == {"mp1": 70, "mp2": 40}


def test_points_are_for_the_chosen_assignment_unless_the_student_has_submitted_the_other():
    corrections = [fix(70), fix(70, "Bob")]
    sheet = sheet_of(*BOTH, work_of(BOB, 10), assignments=["mp2"], corrections=corrections)
    assert points_of(sheet, BOB) == {"mp2": 70}
    assert points_of(sheet, ANN) == {"mp1": None, "mp2": None}


def test_correction_for_an_assignment_that_nobody_has_submitted_is_not_applied():
    sheet = sheet_of(work_of(ANN, 40), corrections=[fix(70, assignment="mp1")])
    assert points_of(sheet) == {"mp2": 40}
    assert "nobody has submitted MP1" in sheet.problems[0]


@pytest.mark.parametrize("status", ["excused", "dropped"])
def test_status_without_an_assignment_applies_to_all_assignments(status):
    sheet = sheet_of(*BOTH, corrections=[fix(status)])
    assert (points_of(sheet), sheet.problems) == ({"mp1": None, "mp2": None}, [])


@pytest.mark.parametrize(("correction", "points"), [
    (fix("excused", "Cy"), {"mp2": None}),
    (fix(0, "Cy", assignment="mp1"), {"mp1": 0}),
    (fix("excused", "Cy", assignment="mp1"), {}),
])  # fmt: skip
def test_only_points_add_a_grade_for_an_assignment_that_is_not_exported(correction, points):
    sheet = sheet_of(*BOTH, work_of(BOB, 10), roster=ROSTER, corrections=[correction])
    assert points_of(sheet, CY) == points


def test_dropped_student_without_any_assignment_has_no_grade():
    assert sheet_of((ANN, unreadable("ann.zip")), corrections=[fix("dropped")]).final_grades == {}


@pytest.mark.parametrize(("first", "is_noted"), [(60, True), (70, False)])
def test_later_of_two_rows_counts(first, is_noted):
    sheet = sheet_of(work_of(ANN, 40), corrections=[fix(first), fix(65), fix(70, "1")])
    assert points_of(sheet) == {"mp2": 70}
    assert ("Ann (1) has several corrections: 70 counts, not 60." in sheet.staff_notes) == is_noted
    assert len(sheet.staff_notes) == (2 if is_noted else 1)


@pytest.mark.parametrize(("points", "problems"), [("dropped", 0), (70, 1)])
def test_student_outside_the_roster_is_a_problem_until_dropped(points, problems):
    inventory = Inventory(unknown=["Ann (1)"])
    sheet = sheet_of(work_of(ANN, 40), inventory=inventory, corrections=[fix(points)])
    assert len(sheet.problems) == problems


def grade_again(last, work, *corrections, earned=90):
    """Grade Ann's work, whose content is `work`, after the grading `last`."""
    return sheet_of(work_of(ANN, earned, work=work), corrections=corrections, after=last)


def test_correction_stays_for_the_same_work_in_a_new_download():
    first = grade_again(None, "old", fix(70))
    assert points_of(grade_again(first, "old", fix(70))) == {"mp2": 70}


@pytest.mark.parametrize("points", [70, 0, "excused", "dropped"])
def test_other_work_puts_a_corrected_grade_in_doubt_until_staff_decide(points):
    second = grade_again(grade_again(None, "old", fix(points)), "new", fix(points))
    for sheet in second, grade_again(second, "new", fix(points)):
        final = grades_of(sheet)["mp2"]
        assert (final.points, final.correction) == (None, None)
        assert "The work earns 90 points" in final.doubt
        assert sheet.problems[0].endswith("Until then, this grade is in doubt.")


def test_new_row_is_for_the_work_of_the_last_grading():
    first = grade_again(None, "old")
    assert points_of(grade_again(first, "old", fix(70))) == {"mp2": 70}
    assert points_of(grade_again(first, "new", fix(70))) == {"mp2": None}


def test_staff_can_delete_change_or_confirm_a_correction_for_other_work():
    doubted = grade_again(grade_again(None, "old", fix(70)), "new", fix(70))
    digest = doubted.marks[0].compute_digest("mp2")
    assert f"`70 for {digest}:90`" in doubted.problems[0]
    for corrections, points in [
        ([], 90),
        ([fix(75, work=(f"{digest}:90",))], 75),
        ([fix(70, work=(digest,))], 70),
        ([fix(70, work=("current",))], 70),
        ([fix(70, work=("0123abcd",))], None),
        ([fix(75, work=("0123abcd",))], None),
    ]:
        assert points_of(grade_again(doubted, "new", *corrections)) == {"mp2": points}


def test_changed_points_stay_in_doubt_while_the_row_names_older_work():
    digest = grade_again(None, "old").marks[0].compute_digest("mp2")
    doubted = grade_again(grade_again(None, "old", fix(70)), "new", fix(70))
    assert points_of(grade_again(doubted, "new", fix(75, work=(digest,)))) == {"mp2": None}


@pytest.mark.parametrize("roster", [None, roster_of(ANN, BOB)])
def test_submission_after_a_correction_to_0_is_in_doubt(roster):
    first = sheet_of(work_of(BOB, 40, work="bob"), roster=roster, corrections=[fix(0)])
    assert points_of(grade_again(first, "late", fix(0))) == {"mp2": None}


def test_correction_stays_if_the_work_is_missing_or_its_content_is_unknown():
    first = grade_again(None, "old", fix(70))
    assert points_of(grade_again(first, "", fix(70))) == {"mp2": 70}
    only_mp1 = sheet_of(
        BOTH[0], work_of(BOB, 40), corrections=[fix(70, assignment="mp2")], after=first
    )
    assert points_of(only_mp1) == {"mp1": 30, "mp2": 70}


def test_grading_of_another_section_does_not_forget_the_work_of_a_student():
    first = grade_again(None, "old")
    other = sheet_of(work_of(BOB, 40, work="bob"), roster=roster_of(ANN, BOB))
    memory = remember(first).merge(remember(other))
    assert points_of(replace(grade_again(None, "old", fix(70)), memory=memory)) == {"mp2": 70}


@pytest.mark.parametrize(("correction", "points"), [
    (fix(60, max=80), None), (fix(60, max=90), 60), (fix(60, max=120), 60), (fix(60), 60),
    (fix(0, max=80), 0),
])  # fmt: skip
def test_correction_for_another_maximum_is_in_doubt(correction, points):
    """The class has 120 points, but only 90 of them apply to Ann's C++ program."""
    sheet = sheet_of(work_of(ANN, 40), maxima={"mp2": 120}, corrections=[correction])
    final = grades_of(sheet)["mp2"]
    assert final.points == points
    assert ("`67.5 of 90`" in "".join(sheet.problems)) == (points is None)


def test_points_on_a_new_scale_do_not_confirm_other_work():
    first = grade_again(None, "old", fix(70))
    final = grades_of(grade_again(first, "new", fix(70, max=80)))["mp2"]
    assert "entered for other work" in final.doubt


@pytest.mark.parametrize(("correction", "stored"), [
    (fix(70, work=("current",)), fix(70, assignment="mp2", max=90)),
    (fix(70, max=80), fix(70, assignment="mp2", max=80)),
    (fix(70, assignment="mp1"), fix(70, assignment="mp1", max=90)),
    (fix("excused"), fix("excused", assignment="mp2")),
    (fix("dropped"), fix("dropped")),
    (fix(70, "Zed"), fix(70, "Zed")),
])  # fmt: skip
def test_correction_is_stored_with_its_assignment_and_maximum(correction, stored):
    works = work_of(ANN, 40), work_of(BOB, 40, "mp1")
    sheet = sheet_of(*works, assignments=["mp2"], corrections=[correction])
    assert sheet.bound_corrections == [stored]


@pytest.fixture
def read(tmp_path):
    def read(*lines):
        path = tmp_path / "corrections.csv"
        path.write_text("\n".join(lines))
        return read_corrections(path)

    return read


@pytest.mark.parametrize(("cell", "correction"), [
    ("0", fix(0)), ("EX", fix("excused")), ("Dropped", fix("dropped")),
    ("100 of 120", fix(100, max=120)), ("67,5 of 90", fix(67.5, max=90)),
    ("70 for 3FA9C1D2", fix(70, work=("3fa9c1d2",))),
    ("70 of 90 for none 3fa9c1d2", fix(70, max=90, work=("none", "3fa9c1d2"))),
])  # fmt: skip
def test_points_in_a_table_may_name_their_maximum_and_work(read, cell, correction):
    assert read("student,points,reason", f"Ann,{cell},seen") == [correction]


def test_number_after_the_points_is_the_reason_if_the_row_has_no_other(read, caplog):
    assert read("student,points,reason", "Ann,67,5") == [Correction("Ann", 67, "5")]
    assert "line 2: 67,5 is read as two columns: 67 points, and the reason 5." in caplog.text


def test_quoted_decimal_comma_at_the_end_of_a_short_row_gets_no_warning(read, caplog):
    assert read("student,reason,points,comment", 'Ann,seen,"67,5"') == [fix(67.5)]
    assert caplog.records == []


def test_decimal_comma_is_recognised_by_a_surplus_cell(read):
    assert read("student,reason,points", "Ann,seen,67,5") == [fix(67.5)]
    assert read("student,reason,points,ticket", "Ann,seen,67,5") == [fix(67)]


def test_first_filled_column_names_the_student(read):
    rows = read("name,id,points,reason", "Ann,,70,seen", "Bob,2,70,seen")
    assert [row.student for row in rows] == ["Ann", "2"]


@pytest.mark.parametrize("heading", ["student,points", "student,reason", "points,reason"])
def test_table_without_a_needed_column_is_refused(read, heading):
    with pytest.raises(IntakeError, match="first row must be student,assignment,points,reason"):
        read(heading)


def test_empty_table_has_no_corrections(read):
    assert read() == read("student,assignment,points,reason") == []


def test_decimal_comma_is_joined_if_the_row_is_invalid_without_it(read):
    assert read("student,points,reason,assignment", "Ann,67,5,seen") == [fix(67.5)]


def test_stored_correction_keeps_its_own_assignment():
    correction = fix(70, assignment="mp1")
    assert correction.bind({"mp2": 90}) == correction


def test_student_is_found_by_name_before_another_students_folder():
    sheet = sheet_of(work_of(ANN, 10), (BOB, graded("ann", 10)), corrections=[fix(70)])
    assert (points_of(sheet), points_of(sheet, BOB)) == ({"mp2": 70}, {"mp2": 10})


def test_correction_for_work_of_unknown_content_is_for_the_next_known_work():
    first = grade_again(None, "", fix(70))
    assert points_of(grade_again(first, "known", fix(70))) == {"mp2": 70}


def test_surplus_cells_belong_to_the_reason_only_if_it_is_the_last_column(read):
    assert read("student,reason,points", "Ann,seen,70,surplus") == [fix(70)]


def test_row_that_names_its_work_is_only_for_that_work():
    seen = SeenWork("third", {"70": ["first", "second"], "60": ["other"]})
    assert seen.list_accepted(fix(75, work=("first",)), "fourth") == ["first"]
    assert seen.list_accepted(fix(75, work=("current", "own")), "fourth") == ["fourth", "own"]


def test_memory_has_a_corrected_or_withdrawn_student_but_not_a_shared_name():
    roster = roster_of(ANN, BOB, CY)
    first = sheet_of(work_of(TEAM, 40, work="team"), roster=roster, corrections=[fix(0, "Cy")])
    seen = remember(first).seen[" mp2"]
    assert "Team" not in seen
    assert seen["Cy"] == SeenWork(NO_WORK, {"0": [NO_WORK]})
    second = sheet_of(work_of(BOB, 40), roster=roster, after=first)
    assert remember(second).seen[" mp2"]["Ann"].digest == NO_WORK


def test_correction_may_use_the_name_on_the_roster():
    roster = Roster([Enrolled("Ann Lee", "1")], "Canvas")
    sheet = sheet_of(work_of(ANN, 40), roster=roster, corrections=[fix(70, "Lee, Ann")])
    assert points_of(sheet) == {"mp2": 70}


@pytest.mark.parametrize(
    "table",
    [
        "student,assignment,points,reason\nann,mp2,80,12\n",
        "student,points,reason,assignment\nann,80,12,mp2\n",
    ],
)
def test_number_as_the_reason_of_a_correction_is_not_taken_for_decimals(table, tmp_path, caplog):
    path = tmp_path / "corrections.csv"
    path.write_text(table)
    assert read_corrections(path) == [Correction("ann", 80, "12", "mp2")]
    assert "is read as two columns: 80 points, and the reason 12" in caplog.text
