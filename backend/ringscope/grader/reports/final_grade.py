"""The final grade of one person for one assignment, which every report shows."""

from typing import NamedTuple

from msgspec.structs import replace

from ringscope.course.official import Assignment
from ringscope.course.report import Check, Section
from ringscope.grader.logs.grade import GradedLogSet
from ringscope.grader.reports.corrections import Correction


class FinalGrade(NamedTuple):
    """Points, or the reason why there are none.

    Attributes:
        kind: The assignment; None if the submission shows none.
        max: The full marks.
        source: Path and assignment of the graded set that counts. The path is "" if nothing was
            handed in.
        earned: The points before any correction; None if they are in doubt or there is no work.
        doubt: What staff have to settle before there are points; else "".
        submissions: How many the person has for this assignment, of which the best counts.
    """

    kind: Assignment | None
    max: int
    source: tuple[str, Assignment | None]
    earned: float | None
    doubt: str
    correction: Correction | None
    submissions: int

    @property
    def points(self) -> float | None:
        """The grade; None if it is in doubt, or the person is excused or has dropped."""
        return self.correction.given if self.correction else self.earned

    @property
    def notes(self) -> list[str]:
        """What the student is told about the grade."""
        notes = [self.correction.note(self.earned, self.max)] if self.correction else []
        if self.submissions > 1:
            notes.append(f"Of {self.submissions} submissions the best counts, {self.source[0]}.")
        return notes

    def apply(self, graded: GradedLogSet) -> GradedLogSet:
        """Return the set that counts, with this grade in place of the points of its checks."""
        graded, section = replace(graded, notes=(*self.notes, *graded.notes)), graded.section
        if self.points is None:
            kind = graded.kind if self.doubt else self.kind
            return replace(
                graded, kind=kind, official=None, strict=None, problem=self.doubt or None
            )
        most = section.max if graded.kind and not self.correction else self.max
        if self.correction:
            has_passed = self.points >= self.max
            verdict = Check("correction", "Corrected by staff", 0, 0, has_passed, self.notes[0])
            notes = (*graded.notes, *filter(None, [graded.problem]))
            graded = replace(graded, verdict=verdict, problem=None, notes=notes)
        elif section.total > self.points:
            note = f"The scripts of this edition give {section.total} points; {most} count."
            graded = replace(graded, notes=(*graded.notes, note))
        rubric = "strict" if graded.strict and not graded.official else "official"
        return replace(
            graded, kind=self.kind, **{rubric: Section(self.points, most, section.checks)}
        )
