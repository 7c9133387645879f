"""The rules under "Send the grades back" in docs/how-to/grade-a-class.md."""

import csv
from io import StringIO

import pytest
from msgspec.structs import replace
from tests.grading.books.examples import ANN, BOB, CY, graded, sheet_of, unreadable, work_of

from ringscope.grading.books.corrections import Correction
from ringscope.grading.books.mark_sheet import StaffChoices
from ringscope.grading.books.memory import GradingMemory
from ringscope.grading.books.platform_tables import (
    check_columns,
    check_importable,
    platform_tables,
    write_platform_table,
)
from ringscope.grading.books.sent_grade import SentGrade, is_same_grade
from ringscope.grading.students.roster import Enrolled, Roster
from ringscope.support.intake.files import IntakeError
from ringscope.support.intake.trees import Student

MP1 = "MP1 (4)"
MP2 = "MP2 (5)"
BOTH = work_of(ANN, 30, "mp1"), work_of(ANN, 60)
ANN_IN_MOODLE = Student("Ann", "1", "Moodle")


def canvas(grades, full_marks="90"):
    """Return Canvas's export, in which Ann has `grades`. Dee's grades show that it is in use."""
    students = [
        Enrolled("Ann", "1", grades=grades, section="A"),
        Enrolled("Dee", "4", grades=dict.fromkeys(grades, "1")),
    ]
    return Roster(students, "Canvas", dict.fromkeys(grades, full_marks))


def moodle(full_marks="90", **fields):
    return Roster([Enrolled("Ann", "1", **fields)], "Moodle", {"Grade": full_marks})


def write(sheet, form="canvas"):
    out = StringIO()
    write_platform_table(sheet, form, out)
    return list(csv.reader(StringIO(out.getvalue())))


def cells_of(sheet):
    """Return Ann's grades in the table for Canvas, or [] if she has no row."""
    return [cell for row in write(sheet) if row[0] == "Ann" for cell in row[3:]]


def table_of(sheet):
    [table] = platform_tables(sheet)
    return table


def export(*gradings, after=None, **choices):
    """Grade Ann for each pair of her points and her grade in Canvas, and return the last sheet."""
    sheet = after
    for points, existing in gradings:
        roster = canvas({MP2: existing})
        sheet = sheet_of(work_of(ANN, points), roster=roster, after=sheet, **choices)
    return sheet


def test_tables_have_the_columns_that_the_platforms_import():
    assert write(export((60, ""))) == [["Student", "ID", "Section", MP2], ["Ann", "1", "A", "60"]]
    for modified, cell in ("", "-"), ("Monday", "Monday"):
        sheet = sheet_of(work_of(ANN_IN_MOODLE, 60), roster=moodle(modified=modified))
        assert write(sheet, "moodle") == [
            ["Identifier", "Full name", "Grade", "Last modified (grade)"],
            ["Participant 1", "Ann", "60", cell],
        ]


@pytest.mark.parametrize(("gradings", "cells"), [
    pytest.param([(60, "40")], [], id="entered by staff"),
    pytest.param([(60, "40"), (60, "40.00")], [], id="entered by staff, graded twice"),
    pytest.param([(60, "40"), (70, "40")], [], id="entered by staff, changed here"),
    pytest.param([(60, "60.00")], [], id="equal"),
    pytest.param([(60, ""), (60, "")], ["60"], id="not imported yet"),
    pytest.param([(60, ""), (60, "60.00")], [], id="imported"),
    pytest.param([(60, ""), (70, "60")], ["70"], id="changed here"),
    pytest.param([(60, ""), (70, ""), (80, "60")], ["80"], id="an older table was imported"),
    pytest.param([(60, ""), (70, "60"), (70, "60")], ["70"], id="the update is not imported yet"),
    pytest.param([(60, ""), (70, "60"), (60, "60")], ["60"], id="changed back here, same roster"),
    pytest.param([(60, ""), (60, "40")], [], id="changed there"),
    pytest.param([(60, ""), (60, "40"), (60, "40")], [], id="changed there, graded twice"),
    pytest.param([(60, ""), (60, "40"), (60, "")], [], id="changed there, then an older roster"),
    pytest.param([(60, ""), (60, "60"), (60, "")], [], id="deleted there"),
    pytest.param([(60, ""), (70, "40")], [], id="changed in both"),
    pytest.param([(60, ""), (70, "40"), (70, "40")], [], id="changed in both, graded twice"),
    pytest.param([(60, ""), (60, "40"), (70, "40")], [], id="changed there, then here"),
    pytest.param([(60, ""), (60, "60"), (60, "EX")], [], id="excused there"),
    pytest.param([(60, ""), (60, "60"), (60, "EX"), (60, "")], ["60"], id="no longer excused"),
])  # fmt: skip
def test_table_only_fills_an_empty_cell_or_changes_a_grade_of_this_book(gradings, cells):
    assert cells_of(export(*gradings)) == cells


def test_table_has_no_row_for_an_equal_grade_or_for_a_grade_that_staff_have_entered():
    students = [
        Enrolled(who.name, who.id, grades={MP2: grade})
        for who, grade in ((ANN, "90"), (BOB, "80"), (CY, ""))
    ]
    works = work_of(ANN, 90), work_of(BOB, 58), work_of(CY, 58)
    sheet = sheet_of(*works, roster=Roster(students, "Canvas", {MP2: "90"}))
    assert write(sheet)[1:] == [["Cy", "3", "", "58"]]
    table = table_of(sheet)
    assert [(grade.before, grade.after) for grade in table.kept] == [("80", "58")]
    assert "leaves out 1 student whose grade in Canvas does not change" in table.routine[0]


@pytest.mark.parametrize(("existing", "rows"), [("", 1), ("60.00", 0), ("40.00", 0)])
def test_table_for_moodle_also_leaves_out_equal_grades_and_those_of_staff(existing, rows):
    sheet = sheet_of(work_of(ANN_IN_MOODLE, 60), roster=moodle(grades={"Grade": existing}))
    assert len(write(sheet, "moodle")[1:]) == rows


@pytest.mark.parametrize(("later", "cells"), [
    pytest.param([], ["60"], id="decided"),
    pytest.param([(60, "40.00"), (60, "40")], ["60"], id="not imported yet"),
    pytest.param([(70, "40")], ["70"], id="changed here"),
    pytest.param([(60, "45")], [], id="changed there again"),
    pytest.param([(60, "60"), (60, "40")], [], id="imported, and changed back there"),
])  # fmt: skip
@pytest.mark.parametrize("earlier", [[], [(60, ""), (60, "40")]])
def test_decision_to_replace_grades_covers_only_the_values_of_that_roster(earlier, later, cells):
    decided = export((60, "40"), after=export(*earlier), replaces_grades=True)
    assert cells_of(export(*later, after=decided)) == cells


def test_decision_to_replace_grades_ends_no_excuse():
    assert cells_of(export((60, "EX"), replaces_grades=True)) == []


def test_staff_are_told_which_grades_stay_and_which_are_replaced():
    kept = table_of(export((60, ""), (60, "40")))
    assert "not from this grade book: Ann (1) has 40, not 60." in kept.notes[0]
    assert not kept.changes
    replaced = table_of(export((70, "40"), replaces_grades=True))
    assert replaced.notes[0].startswith("As you have decided, this replaces 1 grade in Canvas")
    assert "Ann (1) from 40 to 70." in replaced.notes[0]
    updated = table_of(export((60, ""), (70, "60")))
    assert updated.notes == []
    assert updated.routine[0].endswith("1 grade of an earlier import: Ann (1) from 60 to 70.")


@pytest.mark.parametrize(("gradings", "cells"), [
    pytest.param([(50, None, "60", ""), (50, 70, "60", "")], ["50"], id="not imported"),
    pytest.param([(50, 70, "60", ""), (50, 70, "60", "70")], [], id="same table"),
    pytest.param([(50, 70, "60", ""), (50, 70, "60", "70")] * 2, [], id="graded again"),
    pytest.param(
        [(50, None, "60", ""), (50, 70, "60", ""), (50, 70, "60", "70")], [], id="later table"
    ),
    pytest.param(
        [(60, 70, "60", ""), (50, 70, "60", ""), (50, 70, "60", "70")], ["50"], id="earlier table"
    ),
    pytest.param([(50, 70, "60", "70"), (50, 70, "60", "70")], ["50"], id="was there before"),
])  # fmt: skip
def test_grade_that_was_set_back_stays_if_another_grade_shows_the_import(gradings, cells):
    """Each grading has the points of Ann and Bob, and then their grades in Canvas."""
    sheet = export((60, ""))
    for ann, bob, *existing in gradings:
        students = [
            Enrolled(who.name, who.id, grades={MP2: grade})
            for who, grade in zip((ANN, BOB), existing, strict=True)
        ]
        works = [work_of(ANN, ann), *([work_of(BOB, bob)] if bob else [])]
        sheet = sheet_of(*works, roster=Roster(students, "Canvas", {MP2: "90"}), after=sheet)
    assert cells_of(sheet) == cells


def test_grade_that_staff_changed_back_to_ours_is_not_listed():
    assert table_of(export((60, ""), (60, "40"), (60, "60"))).kept == []


def test_new_correction_replaces_a_grade_that_was_changed_on_the_platform():
    changed = export((60, ""), (60, "40"))
    corrections = [Correction("Ann", 60, "as graded")]
    sheet = sheet_of(
        work_of(ANN, 60), roster=changed.roster, corrections=corrections, after=changed
    )
    assert cells_of(sheet) == ["60"]


def test_emptied_column_gets_all_grades_again():
    empty = Roster([Enrolled("Ann", "1", grades={MP2: ""})], "Canvas", {MP2: "90"})
    sheet = sheet_of(work_of(ANN, 60), roster=empty, after=export((60, ""), (60, "60")))
    assert cells_of(sheet) == ["60"]


def test_renamed_column_is_recognised_by_its_id():
    roster = canvas({"Project (5)": "40", "MP2 (6)": ""})
    sheet = sheet_of(work_of(ANN, 60), roster=roster, after=export((60, "")))
    assert table_of(sheet).columns == {"mp2": "Project (5)"}
    assert cells_of(sheet) == []


@pytest.mark.parametrize(("grade_of_bob", "cells"), [("50", ["70"]), ("10", [])])
def test_table_without_a_roster_went_into_the_column_with_half_of_its_grades(grade_of_bob, cells):
    first = sheet_of(work_of(ANN, 60), work_of(BOB, 50), work_of(CY, 40))
    students = [
        Enrolled("Ann", "1", grades={MP2: "60"}),
        Enrolled("Bob", "2", grades={MP2: grade_of_bob}),
    ]
    roster = Roster(students, "Canvas", {MP2: "90"})
    assert cells_of(sheet_of(work_of(ANN, 70), roster=roster, after=first)) == cells


def test_points_of_mp1_in_the_column_of_mp2_are_replaced_only_after_a_decision():
    mistake = sheet_of(BOTH[0], roster=canvas({MP2: "60"}), columns=[MP2], after=export((60, "")))
    assert cells_of(export((60, "30"), after=mistake)) == []
    assert cells_of(export((60, "30"), after=mistake, replaces_grades=True)) == ["60"]


@pytest.mark.parametrize(("existing", "cells"), [("20", ["25"]), ("21", [])])
def test_older_release_may_have_sent_the_points_before_the_correction(existing, cells):
    roster = canvas({MP2: existing}, "45")
    sheet = sheet_of(work_of(ANN, 40), roster=roster, corrections=[Correction("Ann", 50, "seen")])
    memory = GradingMemory(sent={"canvas mp2 5": {"1": SentGrade("25")}})
    assert cells_of(replace(sheet, memory=memory)) == cells


def test_excused_student_stays_excused_unless_a_correction_gives_points():
    excused = export((60, "EX"))
    assert cells_of(excused) == []
    assert table_of(excused).remarks[-1].endswith("stay excused: Ann.")
    corrected = export((60, "EX"), corrections=[Correction("Ann", 50, "seen")])
    assert cells_of(corrected) == ["50"]
    assert len(table_of(corrected).remarks) == 1


def test_grade_on_the_platform_stays_if_we_have_no_points():
    roster = canvas({MP1: "25", MP2: ""})
    assert cells_of(sheet_of(BOTH[1], roster=roster, assignments=["mp1", "mp2"])) == ["25", "60"]
    in_doubt = ANN, unreadable("ann.zip", "mp1")
    sheet = sheet_of(in_doubt, BOTH[1], roster=roster, assignments=["mp1", "mp2"])
    assert cells_of(sheet) == ["25", "60"]


def test_work_for_no_assignment_gets_0_only_in_an_empty_cell():
    essay = ANN, graded("essay", 0, None, full_marks=0)
    sheet = sheet_of(essay, roster=canvas({MP1: "25", MP2: ""}), assignments=["mp1", "mp2"])
    assert cells_of(sheet) == ["25", "0"]


@pytest.mark.parametrize(("work", "status", "roster", "reason"), [
    (work_of(ANN_IN_MOODLE, 60), "dropped", None, "they have dropped the course"),
    (work_of(ANN_IN_MOODLE, 60), "excused", None, "they are excused"),
    (work_of(ANN_IN_MOODLE, 60), None, moodle(is_locked=True), "their grades are locked"),
    (work_of(ANN_IN_MOODLE, 60, "mp1"), None, None, "they have not submitted MP2"),
    ((ANN_IN_MOODLE, unreadable("ann.zip")), None, None, "their grades are in doubt"),
])  # fmt: skip
def test_table_says_why_a_student_is_left_out(work, status, roster, reason):
    corrections = [Correction("Ann", status, "asked")] if status else []
    sheet = sheet_of(work, roster=roster, assignments=["mp2"], corrections=corrections)
    assert write(sheet, "moodle")[1:] == []
    assert f"Ann. The reason is that {reason}" in table_of(sheet).remarks[-1]


def test_moodle_gets_no_sum_if_one_assignment_is_in_doubt():
    works = work_of(ANN_IN_MOODLE, 60), (ANN_IN_MOODLE, unreadable("ann.zip", "mp1"))
    assert write(sheet_of(*works, assignments=["mp1", "mp2"]), "moodle")[1:] == []


def test_points_are_scaled_from_the_students_own_full_marks():
    sheet = sheet_of(work_of(ANN, 45), roster=canvas({MP2: ""}, "100"), maxima={"mp2": 120})
    assert cells_of(sheet) == ["50"]
    [note] = table_of(sheet).remarks
    assert note.endswith("column MP2 (5), which is worth 100, scaled from 90 to 100.")


@pytest.mark.parametrize(("full_marks", "is_noted"), [("90", False), ("45", True)])
def test_staff_are_told_if_a_correction_is_scaled(full_marks, is_noted):
    roster = canvas({MP2: ""}, full_marks)
    sheet = sheet_of(BOTH[1], roster=roster, corrections=[Correction("Ann", 50, "seen")])
    assert ("Corrections are scaled, too." in table_of(sheet).remarks) == is_noted


@pytest.mark.parametrize(("columns", "problem"), [
    (["MP2"], "specify which assignment the column is for"),
    (["mp1=MP2"], "both assignments would go into the same column"),
])  # fmt: skip
def test_there_is_no_table_if_two_assignments_have_one_column(columns, problem):
    table = table_of(sheet_of(*BOTH, roster=canvas({MP1: "", MP2: ""}), columns=columns))
    assert problem in table.problems[0]
    assert table.choices == [MP1, MP2]


@pytest.mark.parametrize(("assignments", "problems"), [([], 1), (["mp2"], 0)])
def test_student_with_only_the_other_assignment_is_a_problem_until_staff_choose(
    assignments, problems
):
    works = work_of(ANN, 60), work_of(BOB, 60), work_of(CY, 60, "mp1")
    assert len(table_of(sheet_of(*works, assignments=assignments)).problems) == problems
    assert table_of(sheet_of(*BOTH, work_of(BOB, 60))).problems == []


@pytest.mark.parametrize(("roster", "advice"), [
    (None, "download the submissions from Canvas"),
    (canvas({}), "none of the students who submitted is on the roster"),
    (moodle(), "the roster does not come from Canvas; use the exported grades"),
])  # fmt: skip
def test_anonymous_download_cannot_be_imported(roster, advice):
    anonymous = Student("anon_x", "x", "Canvas")
    assert platform_tables(sheet_of(work_of(anonymous, 60))) == []
    with pytest.raises(IntakeError, match=advice):
        check_importable(anonymous.people, "canvas", roster)


def test_column_can_only_be_chosen_in_the_export_of_canvas():
    check_columns(StaffChoices(columns=["MP2"]), canvas({MP2: ""}))
    with pytest.raises(IntakeError, match="use the grades exported from Canvas"):
        check_columns(StaffChoices(columns=["Grade"]), moodle())


def test_grade_in_doubt_does_not_replace_the_history_of_its_cell():
    roster = canvas({MP1: "", MP2: ""})
    first = sheet_of(*BOTH, roster=roster)
    in_doubt = ANN, unreadable("ann.zip", "mp1")
    second = sheet_of(in_doubt, BOTH[1], roster=roster, assignments=["mp1", "mp2"], after=first)
    third = sheet_of(*BOTH, roster=canvas({MP1: "25", MP2: ""}), after=second)
    assert cells_of(third) == ["25", "60"]


def test_changed_grade_stays_if_the_next_roster_lacks_the_student():
    roster = Roster([Enrolled("Dee", "4", grades={MP2: "1"})], "Canvas", {MP2: "90"})
    sheet = sheet_of(work_of(ANN, 60), roster=roster, after=export((60, ""), (60, "40")))
    assert cells_of(sheet) == []
    assert [(grade.before, grade.after) for grade in table_of(sheet).kept] == [("", "60")]


def test_points_on_the_platform_replace_our_excused_status():
    excused = [Correction("Ann", "excused", "ill")]
    assert table_of(export((60, "Excused"), corrections=excused)).changes == []
    assert cells_of(export((60, ""), (60, "40"), corrections=excused)) == []


@pytest.mark.parametrize(("before", "existing", "earlier", "found", "overruled"), [
    (SentGrade("60", "60"), None, ["60"], None, []),
    (SentGrade("60", "60", ["70", "50"]), None, ["50", "60"], None, []),
    (SentGrade("60", "60", ["50"]), "70", [], None, []),
    (SentGrade("60", "60", ["50"]), "60", ["60"], None, []),
    (SentGrade("60", "60"), "40", ["60"], "40", ["60"]),
    (SentGrade("60", "60", overruled=["60"]), "60", ["60"], None, ["60"]),
    (SentGrade("70", "70", found=""), "40", [], None, ["70"]),
    (SentGrade("70"), "40", [], None, ["70"]),
    (SentGrade("60"), "40", ["60"], "40", [""]),
])  # fmt: skip
def test_history_after_a_grade_of_70_has_the_values_that_the_platform_may_still_show(
    before, existing, earlier, found, overruled
):
    after = before.update("70", "70", existing)
    assert (list(after.earlier), after.found, list(after.overruled)) == (earlier, found, overruled)


@pytest.mark.parametrize(("roster", "note"), [
    (None, "go into the column MP2. The import overwrites"),
    (canvas({"Quiz (7)": ""}), "go into a new column MP2"),
    (canvas({MP2: ""}, ""), "The roster does not give its maximum."),
])  # fmt: skip
def test_staff_are_told_where_unscaled_points_go(roster, note):
    notes = table_of(sheet_of((ANN, unreadable("a.zip", "mp2")), roster=roster)).remarks
    assert note in notes[0]
    assert notes[1].endswith("must be worth 90 points.")


def test_there_is_no_table_for_a_platform_on_which_nobody_has_an_id():
    with pytest.raises(IntakeError, match="no student has a Moodle id"):
        write(sheet_of(work_of(ANN, 60)), "moodle")


@pytest.mark.parametrize("scale", ["Pass", "1\n2"])
def test_moodle_cannot_import_points_into_a_scale(scale):
    assert (
        "uses the scale"
        in table_of(sheet_of(work_of(ANN_IN_MOODLE, 60), roster=moodle(scale))).problem
    )
    with pytest.raises(IntakeError, match="uses the scale"):
        check_importable(ANN_IN_MOODLE.people, "moodle", moodle(scale))


def test_moodle_gets_nothing_if_one_of_two_assignments_is_excused():
    works = work_of(ANN_IN_MOODLE, 60), work_of(ANN_IN_MOODLE, 30, "mp1")
    sheet = sheet_of(*works, corrections=[Correction("Ann", "excused", "ill", "mp1")])
    assert write(sheet, "moodle")[1:] == []


def test_student_with_one_grade_in_doubt_and_none_exported_is_in_doubt():
    works = work_of(ANN, 60, "mp1"), (ANN, unreadable("ann.zip", "mp2"))
    table = table_of(sheet_of(*works, assignments=["mp2"]))
    assert table.remarks[-1].endswith("their grades are in doubt.")


def test_student_who_is_excused_in_one_column_keeps_the_points_of_the_other():
    sheet = sheet_of(*BOTH, roster=canvas({MP1: "EX", MP2: ""}))
    assert cells_of(sheet) == ["EX", "60"]
    assert table_of(sheet).remarks[-1].endswith("stay excused: Ann.")


def test_student_without_points_has_not_submitted_the_other_assignment():
    assert table_of(sheet_of(work_of(ANN, 60), (BOB, unreadable("bob.zip")))).problems == []


def test_moodle_table_without_a_worksheet_warns_about_groups():
    assert "group" in table_of(sheet_of(work_of(ANN_IN_MOODLE, 60))).remarks[-1]
    assert "group" not in table_of(sheet_of(work_of(ANN, 60))).remarks[-1]
    without_maximum = table_of(sheet_of(work_of(ANN_IN_MOODLE, 60), roster=moodle("")))
    assert (without_maximum.problem, len(without_maximum.remarks)) == ("", 2)


def test_points_before_a_correction_are_a_change_by_staff_if_we_never_sent_them():
    corrections = [Correction("Ann", 50, "seen")]
    assert cells_of(export((40, ""), (40, "40"), corrections=corrections)) == []


@pytest.mark.parametrize(("before", "after", "is_same"), [
    ("90.00", "90", True), ("90", "89", False), ("A", "A", True), ("A", "B", False),
])  # fmt: skip
def test_two_cells_are_the_same_grade_if_their_numbers_or_texts_are(before, after, is_same):
    assert is_same_grade(before, after) == is_same


def test_column_whose_title_has_only_general_words_is_not_taken():
    sheet = sheet_of(work_of(ANN, 60), roster=canvas({"Programming Assignment (5)": ""}))
    assert table_of(sheet).columns == {"mp2": "MP2"}


def test_staff_are_told_who_submitted_an_assignment_that_is_not_exported():
    sheet = sheet_of(*BOTH, work_of(BOB, 60))
    assert "although it was submitted by Ann. " in table_of(sheet).remarks[-1]


def test_grade_that_staff_have_changed_once_stays_theirs():
    assert cells_of(export((60, ""), (60, "40"), (60, "60"))) == []
