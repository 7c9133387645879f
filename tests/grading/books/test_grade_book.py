"""The rules by which a grade book chooses among grades and hides tests, each from both sides."""

from io import StringIO
from pathlib import Path

import pytest
from msgspec.structs import replace
from tests.grading.books.examples import roster_of

from ringscope.checking.course.report import Check, LogEvidence, LostPoints
from ringscope.cli.program_tables import print_summary
from ringscope.grading.books.corrections import Correction
from ringscope.grading.books.grade_book import GradeBook
from ringscope.grading.books.mark_sheet import StaffChoices
from ringscope.grading.submissions.programs.own_tests import HIDDEN
from ringscope.grading.submissions.programs.program import Build
from ringscope.grading.submissions.programs.program_grade import (
    ProgramResults,
    summarize_submission,
)
from ringscope.grading.submissions.programs.submission import Submission
from ringscope.support.intake.trees import Student


def grade(name, points, student="ann", kind="mp1", **fields):
    submission = Submission(name, Path(name), Student(student, "", ""), {})
    results = ProgramResults(kind, Build(False, "make failed", (), 0.0), max=90)
    unbuilt = summarize_submission(submission, results, 1, "median", {})
    return replace(unbuilt, **{"points": points, "built": True} | fields)


def book(*grades):
    return GradeBook("2023", 1, "median", grades)


def counted(book):
    return [program.name for row in book.rows for program in row.grades.values()]


@pytest.mark.parametrize("order", [1, -1])
def test_better_of_two_programs_for_the_same_assignment_counts(order):
    assert counted(book(*[grade("old", 30), grade("new", 31)][::order])) == ["new"]
    assert counted(book(*[grade("broken", 0, built=False), grade("runs", 0)][::order])) == ["runs"]


def test_programs_of_different_students_or_assignments_all_count():
    others = grade("a", 30), grade("b", 90, kind="mp2"), grade("c", 60, student="bob")
    assert counted(book(*others)) == ["a", "b", "c"]


def test_a_platform_gets_the_better_assignment_unless_the_course_names_both():
    both = book(grade("a", 31), grade("b", 30, kind="mp2"))
    for named, kinds in ((), ["mp1"]), (("mp1", "mp2"), ["mp1", "mp2"]):
        chosen = replace(both, choices=StaffChoices(named))
        assert [graded.kind for graded in chosen.list_scored_sets(chosen.rows[0])] == kinds


def test_excusing_a_student_without_work_does_not_change_the_number_of_submissions():
    graded = book(grade("old", 30), grade("new", 31), grade("broken", 0, "bob", built=False))
    roster = roster_of(*(Student(name, "", "") for name in ("ann", "bob", "eve")))
    choices = StaffChoices(corrections=[Correction("eve", "excused", "ill")])
    excused = replace(graded, roster=roster, choices=choices)
    print_summary(excused, out := StringIO())
    assert [line.is_excused for line in excused.lines] == [False, False, True]
    assert "3 submissions, 2 of them built" in out.getvalue()


def test_student_sees_only_points_of_hidden_tests_and_details_of_public_tests():
    why = LostPoints("secret rule", "secret", "secret")
    public = Check("read.1", "Reads", 1, 3, False, "secret", [LogEvidence(1, 2, "secret")])
    public = replace(public, tick=2, explanation=why)
    hidden = replace(public, id=f"{HIDDEN}twenty")
    [shown] = book(grade("a", 2, checks=(public, hidden))).without_secrets().grades
    assert shown.checks[0] == public
    concealed = shown.checks[1]
    assert ("secret" in repr(concealed), concealed.tick, concealed.points) == (False, None, 1)
