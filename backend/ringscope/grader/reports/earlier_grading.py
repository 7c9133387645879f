"""Compare a grading with an earlier one, so that corrections are neither lost nor misapplied.

A download's file name says nothing about its assignment: Canvas calls them all submissions.zip.
So two gradings are compared by their assignments and their students.
"""

from collections.abc import Mapping, Sequence
from posixpath import basename

import msgspec
from msgspec.structs import replace

from ringscope.course.official import Assignment
from ringscope.grader.reports.corrections import Correction
from ringscope.grader.reports.mark_sheet import MarkSheet


class EarlierGrading(msgspec.Struct, frozen=True):
    """The facts about a stored grading that a later grading needs.

    Attributes:
        maxima: The full marks of each assignment that was graded.
        students: The names and ids of each student. It is empty if they are not known.
        corrections: The corrections, each with the assignment and maximum that it was entered for.
    """

    maxima: Mapping[Assignment, int] = {}
    students: Sequence[Sequence[str]] = ()
    corrections: Sequence[Correction] = ()

    @classmethod
    def of(cls, sheet: MarkSheet) -> "EarlierGrading":
        """Return the facts to remember about `sheet`."""
        maxima = {kind: sheet.maxima[kind] for kind in sheet.assignments}
        return cls(maxima, _list_students(sheet), sheet.bound_corrections)

    def is_same_class(self, sheet: MarkSheet) -> bool:
        """Return whether at least half of the smaller class is also in the other class.

        One shared student is not enough, because a student can repeat the course.
        """
        known, students = {name for names in self.students for name in names}, _list_students(sheet)
        shared = sum(not known.isdisjoint(names) for names in students)
        return 2 * shared >= min(len(students), len(self.students))

    def count_absent(self, sheet: MarkSheet) -> int:
        """Return how many of the earlier students are not in `sheet`."""
        present = {name for names in _list_students(sheet) for name in names}
        return sum(present.isdisjoint(names) for names in self.students)

    def list_omitted(self, sheet: MarkSheet) -> list[Correction]:
        """Return the earlier corrections for grades that `sheet` leaves without any correction."""
        if not self.corrections or not self.is_same_class(sheet):
            return []
        earlier = replace(sheet, choices=replace(sheet.choices, corrections=self.corrections))
        omitted = (
            correction
            for who, corrections in earlier.decisions.of.items()
            for kind, correction in corrections.items()
            if kind in sheet.assignments and (correction.assignment or kind in self.maxima)
            if kind not in sheet.decisions.of.get(who, {})
        )
        return [*dict.fromkeys(omitted)]


def _list_students(sheet: MarkSheet) -> list[list[str]]:
    # Adding a roster changes names and ids, but not the names of the folders.
    return [
        sorted({mark.name, mark.id, *map(basename, mark.folders)} - {""})
        for mark in sheet.everybody
    ]
