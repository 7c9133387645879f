"""An export never harms a grade book: each rule that chooses or keeps a grade, from both sides."""

import csv
import json
import random
from io import StringIO

import pytest
from tests.support.intake.forms import written

from ringscope.checking.course.report import Check, Section
from ringscope.grading.books.corrections import Correction, read_corrections
from ringscope.grading.books.mark_sheet import MarkSheet, StaffChoices
from ringscope.grading.books.person_mark import PersonMark
from ringscope.grading.books.platform_tables import platform_tables, write_platform_table
from ringscope.grading.books.platforms import write_gradescope, write_prairielearn
from ringscope.grading.students.roll_call import call_roll
from ringscope.grading.students.roster import Enrolled, Roster
from ringscope.grading.submissions.inventory import Inventory
from ringscope.grading.submissions.logs.grade import GradedLogSet
from ringscope.support.intake.files import IntakeError
from ringscope.support.intake.trees import Student

NAMES = "Ann", "Bob", "Cy", "Dee"
BOTH = {"mp1": 80, "mp2": 60}


def sheet_of(points, columns=None, /, platform="Canvas", full="90.00", **choices):
    """`points`: of Ann, Bob and so on.  `columns`: their grades in the roster, by title."""
    marks = [
        PersonMark(NAMES[n], str(n), platform, own, paths=[NAMES[n]])
        for n, own in enumerate(points)
    ]
    students = [
        Enrolled(
            name, str(n), grades={title: [*own, *[""] * 4][n] for title, own in columns.items()}
        )
        for n, name in enumerate(NAMES if columns else ())
    ]
    roster = Roster(students, platform, dict.fromkeys(columns, full)) if columns else None
    maxima = {kind: 90 for own in points for kind in own}
    return MarkSheet(marks, maxima, roster, StaffChoices(**choices))


def cells(sheet, form="canvas"):
    write_platform_table(sheet, form, out := StringIO())
    rows = csv.DictReader(StringIO(out.getvalue()))
    if form == "moodle":
        return {row["Full name"]: row["Grade"] for row in rows}
    return {row["Student"]: dict([*row.items()][3:]) for row in rows}


@pytest.mark.parametrize(("title", "is_taken"), [
    ("MP2", True), ("MP 2: Fault-Tolerant Key-Value Store", True), ("Key-Value Store", True),
    ("Programming Assignment #2 (autograded)", True), ("MP2 Report", False), ("MP2 Quiz", False),
    ("MP20", False), ("MP1", False), ("Essay on key-value stores", False),
])  # fmt: skip
def test_a_column_is_taken_only_if_its_title_names_no_other_work(title, is_taken):
    [table] = platform_tables(sheet_of([{"mp2": 90}], {f"{title} (5)": ["88"]}))
    assert table.columns == {"mp2": f"{title} (5)" if is_taken else "MP2"}
    assert len(table.kept) == is_taken
    assert table.columns["mp2"] in table.remarks[0]


@pytest.mark.parametrize("asked", ["MP2 Report", "mp2 report (7)", "7", "mp2=MP2 Report"])
def test_staff_must_choose_a_column_if_several_match(asked):
    columns = {"MP2 (5)": [], "Key-Value Store (6)": [], "MP2 Report (7)": []}
    with pytest.raises(IntakeError, match="--column"):
        cells(sheet_of([{"mp2": 90}], columns))
    chosen = sheet_of([{"mp2": 90}], columns, columns=[asked])
    assert cells(chosen) == {"Ann": {"MP2 Report (7)": "90"}}


def test_misspelt_column_is_refused_instead_of_created():
    with pytest.raises(IntakeError, match=r"the columns are MP2 \(5\)"):
        cells(sheet_of([{"mp2": 90}], {"MP2 (5)": []}, columns=["MP 22"]))
    assert cells(sheet_of([{"mp2": 9}], {"Quiz (5)": []}, columns=["new"])) == {"Ann": {"MP2": "9"}}


@pytest.mark.parametrize(("having", "kinds"), [(2, ["mp2"]), (3, ["mp1", "mp2"])])
def test_assignment_counts_if_more_than_half_of_the_students_submitted(having, kinds):
    points = [BOTH] * having + [{"mp2": 60}] * (4 - having)
    assert sheet_of(points).assignments == kinds
    assert sheet_of(points, assignments=["mp1"]).assignments == ["mp1"]


def test_without_a_roster_an_incomplete_row_is_left_out_and_named():
    sheet = sheet_of([BOTH, BOTH, {"mp2": 60}])
    assert [*cells(sheet)] == ["Ann", "Bob"]
    assert "Cy" in platform_tables(sheet)[0].remarks[-1]


@pytest.mark.slow
def test_export_never_deletes_a_grade_or_excused_status_and_lists_each_change():
    for seed in range(300):
        chance = random.Random(seed)
        kinds = ([], ["mp1"], ["mp2"], ["mp1", "mp2"], ["mp1", "mp2"])
        points = [{kind: chance.choice([0, 70]) for kind in chance.choice(kinds)} for _ in NAMES]
        points[0] = points[0] or {"mp2": 5}
        titles = "MP1 (1)", "MP2 (2)", "MP2 Report (3)"
        before = {
            title: chance.choices(["", "EX", "70.00", "0.00", "85,5"], k=4) for title in titles
        }
        is_decided = seed % 2 == 0
        sheet = sheet_of(points, before, replaces_grades=is_decided)
        changed = set()
        for name, row in cells(sheet).items():
            for title, cell in row.items():
                old = before[title][NAMES.index(name)]
                own = points[NAMES.index(name)].get(title[:3].lower())
                is_replaceable = old == "" or (is_decided and old != "EX")
                is_new = own is not None and old != f"{own}.00"
                assert cell == (str(own) if is_replaceable and is_new else old), seed
                assert "Report" not in title
                if old not in ("", cell):
                    changed.add((f"{name} ({NAMES.index(name)})", title, old, cell))
        [table] = platform_tables(sheet)
        assert {(c.student, c.column, c.before, c.after) for c in table.changes} == changed, seed


def test_moodle_export_sums_assignments_only_if_worksheet_or_staff_require():
    def moodle(full, **choices):
        return cells(sheet_of([BOTH], {"Grade": []}, "Moodle", full, **choices), "moodle")

    assert moodle("180.00") == {"Ann": "140"}
    assert moodle("100.00", assignments=["mp1", "mp2"]) == {"Ann": "77.78"}
    assert moodle("90.00", assignments=["mp2"]) == {"Ann": "60"}
    with pytest.raises(IntakeError, match="--kind"):
        moodle("90.00")


@pytest.mark.parametrize("grade", ["EX", "excused"])
def test_student_who_is_excused_in_a_moodle_worksheet_gets_no_row(grade):
    sheet = sheet_of([{"mp2": 60}] * 2, {"Grade": [grade, ""]}, "Moodle")
    assert cells(sheet, "moodle") == {"Bob": "60"}
    assert "Ann. The reason is that they are excused" in " ".join(platform_tables(sheet)[0].remarks)


@pytest.mark.parametrize(("form", "full", "points", "cell"), [
    ("canvas", "10.00", 90, "10"), ("canvas", "10,00", 65, "7.22"), ("canvas", "100", 60, "66.67"),
    ("canvas", "1,000.00", 45, "500"), ("canvas", "1.000,00", 45, "500"), ("canvas", "90", 7, "7"),
    ("canvas", "0,45", 1, "0.01"), ("moodle", "100,000", 45, "50"), ("moodle", "20.00", 0, "0"),
])  # fmt: skip
def test_points_are_scaled_to_the_maximum_of_the_column(form, full, points, cell):
    title = "MP2 (5)" if form == "canvas" else "Grade"
    sheet = sheet_of(
        [{"mp2": points}] * 2, {title: ["", cell.replace(".", ",")]}, form.title(), full
    )
    assert cells(sheet, form) in ({"Ann": cell}, {"Ann": {title: cell}})
    [table] = platform_tables(sheet)
    assert f"worth {table.maxima[title]}" in table.remarks[0]
    assert (table.changes, table.kept) == ([], [])


@pytest.mark.parametrize("full", ["0.00", "-5", "inf", "(read only)", "1,000"])
def test_a_column_without_a_usable_maximum_gets_unscaled_points(full):
    [table] = platform_tables(sheet := sheet_of([{"mp2": 90}], {"MP2 (5)": []}, full=full))
    assert (table.problem, table.maxima) == ("", {})
    assert "cannot be scaled" in table.remarks[1]
    assert cells(sheet) == {"Ann": {"MP2 (5)": "90"}}


@pytest.mark.parametrize("columns", [{}, {"MP2 (5)": []}])
def test_without_a_maximum_staff_are_told_what_the_column_must_be_worth(columns):
    [table] = platform_tables(sheet_of([{"mp2": 90}], columns or None, full=""))
    assert (table.maxima, "must be worth 90" in table.remarks[1]) == ({}, True)


def test_correction_is_in_ringscope_points_and_may_be_fractional():
    corrections = [Correction("Ann", 67.5, "late")]
    sheet = sheet_of([{"mp2": 90}], {"MP2 (5)": []}, full="10.00", corrections=corrections)
    assert cells(sheet) == {"Ann": {"MP2 (5)": "7.5"}}
    assert platform_tables(sheet)[0].maxima == {"MP2 (5)": 10}
    graded = GradedLogSet("Ann", "mp2", Section.of([Check("read.1", "", 90, 90, True, "")]))
    sheet = MarkSheet.of_logs([(Student("Ann", "", ""), graded)], None, sheet.choices)
    sets = sheet.list_final_sets([graded])
    for write, score in (write_gradescope, 67.5), (write_prairielearn, 0.75):
        write(sets, out := StringIO(), "")
        assert json.loads(out.getvalue())["score"] == score


@pytest.mark.parametrize(("platform", "title", "most", "message"), [
    ("Canvas", "MP2 (5)", 180, "Ann. The reason is that their grades are in doubt"),
    ("Moodle", "Grade", 90, "Ann. The reason is that Moodle does not import grades above"),
])  # fmt: skip
def test_correction_above_the_limit_is_left_out_and_reported(platform, title, most, message):
    for points in most, most + 0.5:
        corrections = [Correction("Ann", points, "bonus")]
        sheet = sheet_of([{"mp2": 9}], {title: []}, platform, "10.00", corrections=corrections)
        [table] = platform_tables(sheet)
        assert not table.problem
        assert any(message in note for note in table.remarks) == (points > most)
        assert bool(cells(sheet, table.form)) == (points == most)


@pytest.mark.parametrize("row", ["67.5,late", '"67,5",late', "67,5,late", "67.4999999,late"])
def test_a_fraction_is_read_with_a_point_or_a_comma(tmp_path, row):
    file = written(tmp_path, {"c.csv": f"student,points,reason\nann,{row}"}) / "c.csv"
    assert read_corrections(file) == [Correction("ann", 67.5, "late")]


def test_uncertain_grade_is_not_exported_unless_corrected():
    marks = [
        PersonMark("Ann", "1", "Canvas", {"mp2": 9}),
        PersonMark("Bob", "2", "Canvas", {"mp2": 0}, False),
    ]
    assert [*cells(MarkSheet(marks, {"mp2": 90}))] == ["Ann"]
    choices = StaffChoices(corrections=[Correction("bob", 50, "seen")])
    assert cells(MarkSheet(marks, {"mp2": 90}, None, choices))["Bob"] == {"MP2": "50"}


@pytest.mark.parametrize("order", [1, -1])
def test_student_id_under_two_names_gets_a_single_row(order):
    graded = [
        (Student(name, "1", "Canvas"), GradedLogSet(name, "mp2", Section(total, 90, ())))
        for name, total in [("Ann Lee", 9), ("Ann Young", 70)][::order]
    ]
    assert [*cells(MarkSheet.of_logs(graded, None)).values()] == [{"MP2": "70"}]


@pytest.mark.parametrize("order", [1, -1])
def test_better_of_two_log_sets_counts_capped_at_full_marks(order):
    def points(*totals):
        sets = [GradedLogSet("ann", "mp2", Section(total, 90, ())) for total in totals][::order]
        [mark] = MarkSheet.of_logs(
            [(Student("Ann", "1", ""), graded) for graded in sets], None
        ).marks
        return mark.points["mp2"]

    assert (points(30, 31), points(89, 90), points(89, 91)) == (31, 90, 90)


def test_corrections_can_replace_excuse_drop_and_add_grades():
    corrections = [
        Correction("ann", 10, "at first"),
        Correction("Ann (0)", 75, "on appeal"),
        Correction("1", "excused", "ill"),
        Correction("Cy", "dropped", "left"),
        Correction("Dee", 88, "came by mail"),
    ]
    sheet = sheet_of([{"mp2": 9}] * 3, {"MP2 (5)": ["EX", "9"]}, corrections=corrections)
    assert {who: row["MP2 (5)"] for who, row in cells(sheet).items()} == {
        "Ann": "75", "Bob": "EX", "Dee": "88",
    }  # fmt: skip
    assert [change.before for change in platform_tables(sheet)[0].changes] == ["EX", "9"]
    assert (sheet.problems, len(sheet.staff_notes)) == ([], 2)  # Ann's two rows, and the routine.


@pytest.mark.parametrize(("platform", "id", "reason"), [
    ("Canvas", "7", "no longer on the roster"), ("Canvas", "x7", "not found on the roster"),
    ("", "", "Canvas id is not known"),
])  # fmt: skip
def test_table_says_why_a_submitter_outside_the_roster_has_no_row(platform, id, reason):
    sheet = sheet_of([{"mp2": 9}], {"MP2 (5)": []})
    other = Student("Zed", id, platform)
    call = call_roll(sheet.roster, [Student("Ann", "0", "Canvas"), other])
    marks = [*sheet.marks, PersonMark(*call.known[other].people[0], {"mp2": 9}, paths=["Zed"])]
    inventory = Inventory(unknown=call.unknown, left=call.left)
    sheet = MarkSheet(marks, sheet.maxima, sheet.roster, inventory=inventory)
    [note] = [note for note in platform_tables(sheet)[0].remarks if "Zed" in note]
    assert reason in note
    assert [*cells(sheet)] == ["Ann"]


@pytest.mark.parametrize(("points", "correction"), [
    ([{"mp2": 9}], Correction("Zed", 5, "nobody")),
    ([{"mp2": 9}], Correction("Ann", 5, "another assignment", "mp1")),
])  # fmt: skip
def test_a_correction_that_cannot_be_applied_is_a_problem(points, correction):
    sheet = sheet_of(points, corrections=[correction])
    assert (len(sheet.problems), cells(sheet)) == (1, cells(sheet_of(points)))


@pytest.mark.parametrize("text", [
    "student,assignment,points,reason\nann,MP2,85,late, but ill\n",
    'MP2;;\r\n\r\nName;Points;Reason;Assignment\r\nann;85,00;"late, but ill";mp 2\r\n;;\r\n',
    "\ufeffStudent\tAssignment\tGrade\tComment\nann\tmp2\t85.0\tlate, but ill",
])  # fmt: skip
def test_corrections_are_read_in_common_spreadsheet_formats(tmp_path, text):
    found = read_corrections(written(tmp_path, {"c.csv": text}) / "c.csv")
    assert found == [Correction("ann", 85, "late, but ill", "mp2")]


@pytest.mark.parametrize(("row", "cause"), [
    ("ann,,-5,late", "new grade"), ("ann,,7/10,late", "of 90"),
    ("ann,,85,", "the reason is missing"), ("ann,,67,", "the reason is missing"),
    ("ann,,75%,late", "of 90"), ('ann,,"1,000",late', "of 90"),
    ("ann,mp3,85,late", "mp1, mp2"), (",,85,late", "the student is missing"),
])  # fmt: skip
def test_an_unclear_correction_is_refused_with_its_line(tmp_path, row, cause):
    file = written(tmp_path, {"c.csv": f"student,assignment,points,reason\n\n{row}\n"}) / "c.csv"
    with pytest.raises(IntakeError, match=f"line 3: .*{cause}"):
        read_corrections(file)
