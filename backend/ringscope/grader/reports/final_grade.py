"""The final grade of one person for one assignment, which every report shows."""

from typing import NamedTuple

from msgspec.structs import replace

from ringscope.course.official import Assignment
from ringscope.course.report import Check, Section
from ringscope.grader.logs.grade import GradedLogSet
from ringscope.grader.reports.corrections import Correction


class FinalGrade(NamedTuple):
    """One person's points for one assignment, or the reason why there are no points.

    Attributes:
        kind: The assignment, or None if it cannot be recognised from the submission.
        max: The full marks.
        source: The (path, kind) that identifies the graded submission. The path is "" if none.
        earned: The points from automatic grading, or None if there is a `doubt` or no submission.
        doubt: A problem that staff must solve before points can be given, or "".
        correction: A grade that staff entered by hand. It replaces `earned`.
        submissions: How many submissions the person made.
        is_last: Whether the last of them counts, and not the one with the most points.
    """

    kind: Assignment | None
    max: int
    source: tuple[str, Assignment | None]
    earned: float | None
    doubt: str
    correction: Correction | None
    submissions: int
    is_last: bool = False

    @property
    def points(self) -> float | None:
        """The points after any correction by staff.

        This is None if a problem prevents grading, or if the person is excused or has dropped the
        course.
        """
        return self.correction.given if self.correction else self.earned

    @property
    def notes(self) -> list[str]:
        """Sentences for the student about a correction, and about which submission counts."""
        notes = [self.correction.note(self.earned, self.max)] if self.correction else []
        if self.submissions > 1:
            which = "last" if self.is_last else "best"
            notes.append(
                f"There are {self.submissions} submissions, and the {which} one counts "
                f"({self.source[0]})."
            )
        return notes

    def apply(self, graded: GradedLogSet) -> GradedLogSet:
        """Return a copy of `graded` with this grade's points and notes, for use in reports.

        If `self.points` is None, the copy has neither points nor checks.
        """
        graded, section = replace(graded, notes=(*self.notes, *graded.notes)), graded.section
        if self.points is None:
            kind = graded.kind if self.doubt else self.kind
            return replace(
                graded, kind=kind, official=None, strict=None, problem=self.doubt or None
            )
        full_marks = section.max if graded.kind and not self.correction else self.max
        if self.correction:
            has_passed = self.points >= self.max
            verdict = Check("correction", "Corrected by staff", 0, 0, has_passed, self.notes[0])
            notes = (*graded.notes, *filter(None, [graded.problem]))
            graded = replace(graded, verdict=verdict, problem=None, notes=notes)
        elif section.total > self.points:
            note = (
                f"This edition of the course's grading scripts gives {section.total} points, but "
                f"the grade is limited to the maximum of {full_marks} points."
            )
            graded = replace(graded, notes=(*graded.notes, note))
        rubric = "strict" if graded.strict and not graded.official else "official"
        return replace(
            graded, kind=self.kind, **{rubric: Section(self.points, full_marks, section.checks)}
        )
