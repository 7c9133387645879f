"""The final grade of one person for one assignment, which every report shows."""

from typing import NamedTuple

from msgspec.structs import replace

from ringscope.checking.course.official import Assignment
from ringscope.checking.course.report import Check, Section
from ringscope.grading.books.corrections import Correction
from ringscope.grading.submissions.logs.grade import GradedLogSet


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
            path, _ = self.source
            notes.append(
                f"There are {self.submissions} submissions, and the {which} one counts ({path})."
            )
        return notes

    def apply(self, graded: GradedLogSet) -> GradedLogSet:
        """Return a copy of `graded` with this grade's points and notes, for use in reports.

        If `self.points` is None, the copy has neither points nor checks.
        """
        graded = replace(graded, notes=(*self.notes, *graded.notes))
        points = self.points
        if points is None:
            kind = graded.kind if self.doubt else self.kind
            return replace(
                graded, kind=kind, official=None, strict=None, problem=self.doubt or None
            )
        if self.correction:
            full_marks = self.max
            graded = self._with_verdict_of_staff(graded, points)
        else:
            full_marks = graded.section.max if graded.kind else self.max
            graded = _with_note_on_limit(graded, points, full_marks)
        section = Section(points, full_marks, graded.section.checks)
        if graded.strict and not graded.official:
            return replace(graded, kind=self.kind, strict=section)
        return replace(graded, kind=self.kind, official=section)

    def _with_verdict_of_staff(self, graded: GradedLogSet, points: float) -> GradedLogSet:
        """The student passes if the correction gives full marks. A problem becomes a note."""
        has_passed = points >= self.max
        verdict = Check("correction", "Corrected by staff", 0, 0, has_passed, self.notes[0])
        notes = list(graded.notes)
        if graded.problem:
            notes.append(graded.problem)
        return replace(graded, verdict=verdict, problem=None, notes=tuple(notes))


def _with_note_on_limit(graded: GradedLogSet, points: float, full_marks: int) -> GradedLogSet:
    if graded.section.total <= points:
        return graded
    note = (
        f"This edition of the course's grading scripts gives {graded.section.total} points, but "
        f"the grade is limited to the maximum of {full_marks} points."
    )
    return replace(graded, notes=(*graded.notes, note))
