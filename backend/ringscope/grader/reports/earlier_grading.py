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
        absent: How many of `students` are only on the roster. They come last.
    """

    maxima: Mapping[Assignment, int] = {}
    students: Sequence[Sequence[str]] = ()
    corrections: Sequence[Correction] = ()
    absent: int = 0

    @classmethod
    def of(cls, sheet: MarkSheet) -> "EarlierGrading":
        """Return the facts to remember about `sheet`."""
        maxima = {kind: sheet.maxima[kind] for kind in sheet.assignments}
        absent = len(sheet.everybody) - len(sheet.marks)
        return cls(maxima, _list_students(sheet), sheet.bound_corrections, absent)

    def is_same_class(self, sheet: MarkSheet) -> bool:
        """Return whether at least half of the smaller class is also in the other class.

        One shared student is not enough, because a student can repeat the course.
        """
        known, students = {name for names in self.students for name in names}, _list_students(sheet)
        shared = sum(not known.isdisjoint(names) for names in students)
        return 2 * shared >= min(len(students), len(self.students))

    def count_left_out(self, sheet: MarkSheet) -> int:
        """Return how many of the earlier submitters have no submission in `sheet`."""
        present = {name for names in _list_students(sheet)[: len(sheet.marks)] for name in names}
        submitters = self.students[: len(self.students) - self.absent]
        return sum(present.isdisjoint(names) for names in submitters)

    def list_omitted(self, sheet: MarkSheet) -> list[Correction]:
        """Return the earlier corrections for grades that `sheet` leaves without any correction."""
        return [*dict.fromkeys(old for old, new in self._pair_corrections(sheet) if new is None)]

    def list_changed(self, sheet: MarkSheet) -> list[tuple[Correction, Correction]]:
        """Return the (earlier, current) corrections that give one grade different points."""
        pairs = self._pair_corrections(sheet)
        return [(old, new) for old, new in pairs if new and new.points != old.points]

    def _pair_corrections(self, sheet: MarkSheet) -> list[tuple[Correction, Correction | None]]:
        if not self.corrections or not self.is_same_class(sheet):
            return []
        earlier = replace(sheet, choices=replace(sheet.choices, corrections=self.corrections))
        pairs = (
            (correction, sheet.decisions.of.get(who, {}).get(kind))
            for who, corrections in earlier.decisions.of.items()
            for kind, correction in corrections.items()
            if kind in sheet.assignments and (correction.assignment or kind in self.maxima)
        )
        return [*dict.fromkeys(pairs)]


def _list_students(sheet: MarkSheet) -> list[list[str]]:
    # Adding a roster changes names and ids, but not the names of the folders.
    return [
        sorted({mark.name, mark.id, *map(basename, mark.folders)} - {""})
        for mark in sheet.everybody
    ]
