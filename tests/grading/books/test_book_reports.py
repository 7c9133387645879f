"""What the reports of a grade book say: "Read the grade book" in docs/how-to/grade-a-class.md."""

import csv
import json
from io import StringIO
from itertools import combinations
from pathlib import Path
from types import SimpleNamespace

import pytest
from msgspec.structs import replace
from tests.grading.books.examples import ANN, BOB, CY, TEAM, check_of, graded, program_of, roster_of

from ringscope.checking.course.report import Section
from ringscope.grading.books import grade_book
from ringscope.grading.books.corrections import Correction
from ringscope.grading.books.formats import round_points
from ringscope.grading.books.grade_book import BOOK_FORMATS, GradeBook, write_files_table
from ringscope.grading.books.mark_sheet import StaffChoices
from ringscope.grading.books.platforms import (
    folder_name,
    write_gradescope,
    write_gradescope_folders,
)
from ringscope.grading.submissions.assignment import AssignmentSettings
from ringscope.grading.submissions.file_use import FileUse
from ringscope.grading.submissions.inventory import Inventory
from ringscope.grading.submissions.programs.batch_options import BatchOptions
from ringscope.grading.submissions.programs.own_tests import HIDDEN
from ringscope.grading.submissions.programs.submission import FoundClass, Submission
from ringscope.support.intake.files import DiskFile

IN_DOUBT = program_of(ANN, 40, doubt="the machine failed")
UNBUILT = program_of(ANN, 0, built=False, reason="make failed")


def book_of(*grades, roster=None, **choices):
    return GradeBook("2015", 5, "median", grades, (), Inventory(), roster, StaffChoices(**choices))


def submission_of(student, name="", files=None):
    return Submission(name or student.name, Path(), student, files or {}, "mp2")


def write(book, form):
    out = StringIO()
    BOOK_FORMATS[form](book, out)
    return out.getvalue()


def rows_of(book):
    return list(csv.DictReader(StringIO(write(book, "csv"))))


def test_table_has_a_row_for_each_student_and_a_column_for_each_check():
    membership = program_of(ANN, 30, "mp1", checks=(check_of(30, name="join"),))
    book = book_of(program_of(ANN, 60, is_late=True), membership, program_of(BOB, 90))
    assert write(book, "csv").splitlines() == [
        "student,id,late,total,max,mp1,mp2,counted,error,notes,join,read.1",
        "Ann,1,late,90,180,30,60,median of 5,,,30,60",
        "Bob,2,,90,90,,90,median of 5,,,,90",
    ]


def test_maximum_in_the_table_includes_a_chosen_assignment_that_is_missing():
    [row] = rows_of(book_of(program_of(ANN, 60), assignments=["mp1", "mp2"]))
    assert (row["total"], row["max"]) == ("60", "180")
    [row] = rows_of(book_of(program_of(ANN, 0, None), assignments=["mp1", "mp2"]))
    assert (row["total"], row["max"]) == ("0", "180")


def test_cells_of_a_grade_in_doubt_are_empty():
    [row] = rows_of(book_of(IN_DOUBT, program_of(ANN, 90, "mp1")))
    assert (row["total"], row["mp1"], row["mp2"]) == ("", "90", "")
    assert row["error"] == "the machine failed"


def test_table_shows_whose_store_was_graded_with_the_staffs_mp1():
    book = book_of(program_of(ANN, 90, staff_mp1=True), program_of(BOB, 90))
    assert [row["staff_mp1"] for row in rows_of(replace(book, has_staff_mp1=True))] == ["yes", ""]
    assert book.staff_notes[-1].endswith("The staff's MP1 counts for 1 student.")


def test_each_member_of_a_group_has_a_row():
    rows = rows_of(book_of(program_of(TEAM, 60)))
    assert [(row["student"], row["total"]) for row in rows] == [("Ann", "60"), ("Bob", "60")]
    assert rows[0]["notes"] == "Submitted by the group Team."
    only_ann = TEAM._replace(members=ANN.people)
    assert rows_of(book_of(program_of(only_ann, 60)))[0]["notes"] == ""


@pytest.mark.parametrize(("points", "total"), [(89, ""), (90, "90")])
def test_unread_files_are_a_doubt_unless_the_program_has_full_marks(points, total):
    [row] = rows_of(book_of(program_of(ANN, points, unread="more.zip cannot be opened")))
    assert row["total"] == total


def test_json_marks_submissions_that_do_not_count():
    book = book_of(program_of(ANN, 60), program_of(ANN, 50, name="old"), program_of(BOB, 9))
    assert [line.is_superseded for line in book.lines] == [False, True, False]
    [line] = book_of(program_of(ANN, 60, unread="more.zip cannot be opened")).lines
    assert line.doubt.endswith("more.zip cannot be opened")


def test_json_has_the_corrected_grade_of_each_student():
    corrections = [
        Correction("Ann", 90, "seen"),
        Correction("Bob", "excused", "ill"),
        Correction("Cy", 0, "missing"),
    ]
    book = book_of(program_of(TEAM, 60), roster=roster_of(ANN, BOB, CY), corrections=corrections)
    ann, bob, cy = book.lines
    assert (ann.points, ann.passed, ann.verdict, ann.is_excused) == (90, True, "pass", False)
    assert (bob.student, bob.student_id, bob.is_excused) == ("Bob", "2", True)
    assert (cy.points, cy.max, cy.kind, cy.passed, cy.verdict) == (0, 90, "mp2", False, "fail")


@pytest.mark.parametrize("passed", [True, False])
def test_full_marks_fail_if_a_run_that_does_not_count_has_lost_points(passed):
    [shown] = book_of(program_of(ANN, 90, passed=passed)).sets
    assert (shown.section.total, shown.has_failed) == (90, not passed)


def test_files_of_a_submission_that_does_not_count_are_not_used():
    files = (FileUse("MP2Node.cpp", True, "solution"), FileUse("a.pdf", False, "no source"))
    book = book_of(program_of(ANN, 60, files=files), program_of(ANN, 50, name="old", files=files))
    out = StringIO()
    write_files_table(book, out)
    assert out.getvalue().splitlines()[1:] == [
        "Ann,1,ann/mp2,mp2,MP2Node.cpp,yes,solution",
        "Ann,1,ann/mp2,mp2,a.pdf,no,no source",
        "Ann,1,old,mp2,MP2Node.cpp,no,another submission of this student counts",
        "Ann,1,old,mp2,a.pdf,no,no source",
    ]


@pytest.mark.parametrize(("grade", "note"), [
    (UNBUILT, "no program could be built or loaded: Ann (1)."),
    (program_of(ANN, 3, is_starter_code=True), "is still the starter code: Ann (1)."),
    (program_of(ANN, 3, lacks_mp1=True), "have a store (MP2), but no MP1: Ann (1)."),
])  # fmt: skip
def test_staff_are_told_about_a_likely_mistake_until_they_correct_the_grade(grade, note):
    assert note in book_of(grade, program_of(BOB, 90)).staff_notes[0]
    [routine] = book_of(grade, corrections=[Correction("Ann", 0, "checked")]).staff_notes
    assert "Ann" not in routine


def test_missing_mp1_needs_no_note_if_staff_have_given_theirs():
    book = book_of(program_of(ANN, 3, lacks_mp1=True))
    assert len(replace(book, has_staff_mp1=True).staff_notes) == 1


@pytest.mark.parametrize(("with_cpp", "settings", "is_warned"), [
    ([BOB], None, False),
    ([BOB, CY], None, True),
    ([BOB, CY], AssignmentSettings("programs"), True),
    ([BOB, CY], AssignmentSettings("programs", language="any"), False),
    ([BOB, CY], AssignmentSettings("programs", skeleton="mp2"), False),
])  # fmt: skip
def test_node_in_a_class_of_cpp_is_a_warning_until_staff_decide(with_cpp, settings, is_warned):
    others = [program_of(student, 60) for student in with_cpp]
    book = replace(book_of(program_of(ANN, 90, is_node=True), *others), settings=settings)
    assert ("graded by a Python node: Ann (1)." in book.staff_notes[0]) == is_warned
    assert len(book_of(*others).staff_notes) == 1


@pytest.mark.parametrize(("found", "corrections", "is_class"), [
    (FoundClass([submission_of(ANN)]), [], False),
    (FoundClass([submission_of(ANN), submission_of(BOB)]), [], True),
    (FoundClass([], roster=roster_of(ANN)), [], True),
    (FoundClass([], Inventory(["Canvas"])), [], True),
    (FoundClass([]), [Correction("Ann", 9, "seen")], True),
])  # fmt: skip
def test_single_submission_is_reported_without_the_notes_on_a_class(found, corrections, is_class):
    book = GradeBook("2015", 5, "median", [program_of(ANN, 60)])
    assert bool(book.of_class(found, StaffChoices(corrections=corrections)).staff_notes) == is_class


@pytest.mark.parametrize(("points", "kind"), [(89, "mp2"), (90, "mp1")])
def test_autograder_waits_for_an_assignment_in_doubt_unless_the_other_has_full_marks(points, kind):
    book = book_of(IN_DOUBT, program_of(ANN, points, "mp1"))
    assert [shown.kind for shown in book.list_scored_sets(book.rows[0])] == [kind]


def test_autograder_waits_if_unknown_work_and_an_assignment_are_both_in_doubt():
    others = program_of(BOB, 90), program_of(CY, 90)
    unknown = replace(IN_DOUBT, name="ann/late.rar", kind=None)
    book = book_of(unknown, program_of(ANN, 60, "mp1"), *others)
    [shown] = book.list_scored_sets(book.rows[0])
    assert shown.problem


def test_autograders_get_the_sum_of_the_chosen_assignments():
    book = book_of(program_of(ANN, 45), program_of(ANN, 90, "mp1"), assignments=["mp1", "mp2"])
    results = json.loads(write(book, "gradescope"))
    assert (results["score"], results["extra_data"]["max_score"]) == (135, 180)
    tests = [(test["score"], test["max_score"], test["status"]) for test in results["tests"]]
    assert tests == [(90, 90, "passed"), (45, 90, "failed")]
    results = json.loads(write(book, "prairielearn"))
    assert (results["gradable"], results["score"]) == (True, 0.75)
    lines = write(book, "github").splitlines()
    assert lines[0].startswith("::error title=read.1 (45/90)::")
    assert lines[1:] == [
        "::notice title=Autograding complete::Points 135/180",
        '::notice title=Autograding report::{"totalPoints":135,"maxPoints":180}',
    ]


def test_autograders_get_no_score_for_a_grade_in_doubt():
    book = book_of(IN_DOUBT, program_of(ANN, 90, "mp1"), assignments=["mp1", "mp2"])
    results = json.loads(write(book, "gradescope"))
    # Gradescope needs a total score, or a score in each of at least one test.
    [test] = results["tests"]
    assert "score" not in results
    assert (test["score"], test["status"], test["tags"]) == (0, "failed", ["in doubt"])
    assert test["name"].startswith("NOT GRADED")
    assert not json.loads(write(book, "prairielearn"))["gradable"]
    assert write(book, "github") == "::warning title=Ringscope::the machine failed\n"
    assert "<error" in write(book, "junit")


def test_program_that_does_not_build_gets_0_but_costs_no_attempt_in_prairielearn():
    assert json.loads(write(book_of(UNBUILT), "gradescope"))["score"] == 0
    results = json.loads(write(book_of(UNBUILT), "prairielearn"))
    assert (results["gradable"], results["format_errors"]) == (False, ["make failed"])


def test_prairielearn_gets_at_most_full_marks():
    book = book_of(program_of(ANN, 60), corrections=[Correction("Ann", 99, "bonus")])
    assert json.loads(write(book, "prairielearn"))["score"] == 1


def test_gradescope_shows_a_hidden_test_only_after_the_grades_are_published():
    checks = check_of(9), check_of(9, name=f"{HIDDEN}twenty")
    tests = json.loads(write(book_of(program_of(ANN, 18, checks=checks)), "gradescope"))["tests"]
    assert [test["visibility"] for test in tests] == ["visible", "after_published"]


@pytest.mark.parametrize(("points", "text"), [(0.125, "0.13"), (2.675, "2.68"), (89.999, "90")])
def test_points_are_rounded_half_up_to_two_decimals(points, text):
    assert str(round_points(points)) == text


def test_grade_in_doubt_is_not_reported_as_0_points():
    [routine] = book_of(replace(UNBUILT, doubt="the machine failed")).staff_notes
    assert "Ann" not in routine


@pytest.mark.parametrize("grade", [IN_DOUBT, UNBUILT])
def test_unread_files_add_no_doubt_to_a_program_that_was_not_graded(grade):
    [mark] = book_of(replace(grade, unread="more.zip cannot be opened")).sheet.marks
    assert list(mark.counted) == ["mp2"]


def test_prairielearn_grades_one_assignment_that_builds_beside_one_that_does_not():
    book = book_of(UNBUILT, program_of(ANN, 90, "mp1"), assignments=["mp1", "mp2"])
    results = json.loads(write(book, "prairielearn"))
    assert (results["gradable"], results["score"]) == (True, 0.5)


@pytest.mark.parametrize("has_staff_mp1", [True, False])
def test_gradescope_is_told_if_the_staffs_mp1_counts(has_staff_mp1):
    results = json.loads(write(book_of(program_of(ANN, 90, staff_mp1=has_staff_mp1)), "gradescope"))
    assert ("staff_mp1" in results["extra_data"]) == has_staff_mp1
    assert results["tests"][0]["output"] == "as seen"


def test_gradescope_folder_is_named_after_the_student_as_briefly_as_possible(tmp_path, caplog):
    grades = [
        graded("class/a", 10, owner="ann"),
        graded("class/b1", 20, "mp1", owner="bob"),
        graded("class/b2", 30, owner="bob"),
        graded("class/c1", 40, owner="cy"),
        graded("class/c2", 50, owner="cy"),
        graded("class/d", 60),
    ]
    write_gradescope_folders(grades, tmp_path)
    scores = {
        path.parent.name: json.loads(path.read_text())["score"]
        for path in tmp_path.glob("*/results.json")
    }
    assert scores == {"ann": 10, "bob_mp1": 20, "bob_mp2": 30, "c1": 40, "c2": 50, "d": 60}
    assert caplog.text == ""
    write_gradescope_folders(grades[1:], tmp_path)
    assert caplog.messages[0].endswith("delete these folders: ann")


@pytest.mark.parametrize(
    ("path", "name"), [("../a/b c", "a_b_c"), ("con", "con_"), ("..", "submission")]
)
def test_folder_name_is_valid_on_every_system(path, name):
    assert folder_name(path) == name


def test_solutions_are_compared_only_between_different_students_and_reported_once(
    tmp_path, monkeypatch
):
    def list_all_pairs(solutions, starter_code):
        return [SimpleNamespace(first=a, second=b) for a, b in combinations(solutions, 2)]

    monkeypatch.setattr(grade_book, "similar_pairs", list_all_pairs)
    source = tmp_path / "MP2Node.cpp"
    source.write_text("int a;")
    files = {source.name: DiskFile(source)}
    works = [
        submission_of(ANN, "old", files),
        submission_of(ANN, "new", files),
        submission_of(BOB, "bob", files),
        submission_of(CY, "no solution"),
    ]
    book = GradeBook.of([], works, BatchOptions.of("mp2", 1, None, None))
    assert [(pair.first, pair.second) for pair in book.similar] == [("old", "bob")]


def test_student_is_late_or_has_the_staffs_mp1_if_one_assignment_has():
    store = program_of(ANN, 60, is_late=True, staff_mp1=True)
    [row] = book_of(program_of(ANN, 30, "mp1"), store).rows
    assert (row.is_late, row.has_staff_mp1) == (True, True)


def test_full_marks_come_from_the_book_or_else_from_its_programs():
    unread = program_of(BOB, 0, None, doubt="the archive cannot be opened")
    book = book_of(program_of(ANN, 60, max=100), unread)
    assert book.sheet.maxima == {"mp2": 100}
    assert replace(book, maxima={"mp2": 120}).sheet.maxima == {"mp2": 120}


def test_book_keeps_its_choices_if_its_class_brings_none():
    book = book_of(program_of(ANN, 60), assignments=["mp2"])
    assert book.of_class(FoundClass([])).choices == book.choices


def test_account_ends_with_the_effect_of_an_import():
    book = book_of(program_of(ANN, 60))
    assert book.account[:-1] == book.staff_notes
    assert book.account[-1].startswith("The points of MP2 go into")
    assert replace(book, inventory=None).account == []


def test_rules_name_the_counted_run_the_edition_and_any_compiler():
    book = book_of(program_of(ANN, 60, built_with="g++ 12"))
    assert "median of up to 5 runs" in book.rules
    assert book.rules.endswith("edition 2015; C++ was built with g++ 12.")
    single = replace(book_of(program_of(ANN, 60)), runs=1)
    assert single.rules.endswith("on 1 run. The grading scripts are from edition 2015.")


def test_autograder_gets_one_assignment_unless_staff_have_chosen_several():
    book = book_of(program_of(ANN, 60), program_of(ANN, 30, "mp1"), assignments=["mp2"])
    [best] = book.list_scored_sets(book.rows[0])
    assert (best.kind, len(best.notes)) == ("mp2", 1)
    book = book_of(program_of(ANN, 60))
    assert book.list_scored_sets(book.rows[0]) == book.sets


def test_program_that_has_lost_points_gets_no_verdict_about_its_other_runs():
    [shown] = book_of(program_of(ANN, 50, checks=(check_of(45, 45), check_of(5, 45)))).sets
    assert shown.verdict is None


def test_student_without_a_program_does_not_count_as_cpp():
    grades = program_of(ANN, 90, is_node=True), program_of(BOB, 60), program_of(CY, 0, None)
    assert "Python node" not in " ".join(book_of(*grades, assignments=["mp1", "mp2"]).staff_notes)


def test_strict_checks_beside_the_official_ones_have_no_points_in_gradescope():
    out = StringIO()
    write_gradescope([graded("a", 60, strict=Section.of([check_of(9, 10)]))], out)
    results = json.loads(out.getvalue())
    assert results["score"] == 60
    assert [(test["score"], test["max_score"]) for test in results["tests"]] == [(60, 90), (0, 0)]


def test_reason_for_0_points_is_the_compilers_first_error():
    [row] = rows_of(book_of(replace(UNBUILT, error="a.cpp:1: no such type")))
    assert row["error"] == "a.cpp:1: no such type"


def test_correction_for_a_classmate_leaves_a_verdict_unchanged():
    lucky = program_of(ANN, 90, passed=False, verdict="lucky")
    book = book_of(lucky, program_of(BOB, 9), corrections=[Correction("Bob", 20, "seen")])
    assert book.lines[0].verdict == "lucky"
