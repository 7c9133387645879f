"""Small classes whose points are given, so that no program runs and no log is read."""

from pathlib import Path

from msgspec.structs import replace

from ringscope.checking.course.report import Check, Section
from ringscope.grading.books.mark_sheet import MarkSheet, StaffChoices
from ringscope.grading.books.remember import remember
from ringscope.grading.students.roster import Enrolled, Roster
from ringscope.grading.submissions.logs.grade import GradedLogSet
from ringscope.grading.submissions.programs.program import Build
from ringscope.grading.submissions.programs.program_grade import (
    ProgramResults,
    summarize_submission,
)
from ringscope.grading.submissions.programs.submission import Submission
from ringscope.support.intake.trees import Student

ANN = Student("Ann", "1", "Canvas")
BOB = Student("Bob", "2", "Canvas")
CY = Student("Cy", "3", "Canvas")
DEE = Student("Dee", "4", "Canvas")
TEAM = Student("Team", "", "", members=(*ANN.people, *BOB.people))
UNREADABLE = "the archive cannot be opened"


def check_of(points, full_marks=90, name="read.1"):
    return Check(name, "Reads", points, full_marks, points >= full_marks, "as seen")


def graded(path, points, kind="mp2", full_marks=90, **fields):
    section = Section.of([check_of(points, full_marks)])
    return GradedLogSet(path, kind, section, maximum=full_marks, **fields)


def unreadable(path, kind=None, **fields):
    return GradedLogSet(path, kind, problem=UNREADABLE, **fields)


def work_of(student, points, kind="mp2", **fields):
    """Return a student and a graded submission, whose path is like `ann/mp2`."""
    return student, graded(f"{student.name.lower()}/{kind}", points, kind, **fields)


def sheet_of(*submissions, roster=None, inventory=None, maxima=None, after=None, **choices):
    """Return the sheet of a class. `after` is the sheet of the previous grading."""
    maxima = maxima or {"mp1": 90, "mp2": 90}
    sheet = MarkSheet.of_logs(submissions, roster, StaffChoices(**choices), inventory, maxima)
    return replace(sheet, memory=remember(after)) if after else sheet


def grades_of(sheet, student=ANN):
    return sheet.final_grades.get(student.people[0], {})


def points_of(sheet, student=ANN):
    return {kind: final.points for kind, final in grades_of(sheet, student).items()}


def roster_of(*students):
    return Roster([Enrolled(student.name, student.id) for student in students], "Canvas")


def program_of(student, points, kind="mp2", **fields):
    """Return the grade of a program that was built, and whose name is like `ann/mp2`."""
    name = f"{student.name.lower()}/{kind}"
    results = ProgramResults(kind, Build(False, "make failed", (), 0.0), max=90)
    unbuilt = summarize_submission(
        Submission(name, Path(name), student, {}), results, 1, "median", {}
    )
    built = replace(unbuilt, built=True, reason="", error="", notes=(), passed=points >= 90)
    return replace(built, **{"points": points, "checks": (check_of(points),), **fields})
