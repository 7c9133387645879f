"""Compare a grading with an earlier one, so that corrections are neither lost nor misapplied.

A download's file name says nothing about its assignment: Canvas calls them all submissions.zip.
So two gradings are compared by their assignments and their students.
"""

from collections import defaultdict
from collections.abc import Mapping, Sequence
from posixpath import basename

import msgspec
from msgspec.structs import replace

from ringscope.course.official import Assignment
from ringscope.grader.reports.corrections import Correction
from ringscope.grader.reports.mark_sheet import MarkSheet
from ringscope.intake import label_of
from ringscope.phrasing import blank_unprintable, join_words


class ChangedGrade(msgspec.Struct, frozen=True):
    """The points that a student's work earned in an earlier grading and in the current one."""

    student: str
    assignment: Assignment
    before: int | float
    after: int | float


def describe_changed_grades(changes: Sequence[ChangedGrade], earlier: str) -> str:
    """Return a warning about `changes`. `earlier` names the grading that they are compared with."""
    listed = [
        f"{change.student} from {change.before:g} to {change.after:g} "
        f"in {change.assignment.upper()}"
        for change in sorted(changes, key=lambda change: change.after - change.before)
    ]
    return blank_unprintable(
        f"Warning: points have changed since {earlier}: {join_words(listed)}. "
        "If you did not expect this, check that you used the newest downloads and the same options."
    )


class EarlierGrading(msgspec.Struct, frozen=True):
    """The facts about a stored grading that a later grading needs.

    Attributes:
        maxima: The full marks of each assignment that was graded.
        students: The names and ids of each student. It is empty if they are not known.
        corrections: The corrections, each with the assignment and maximum that it was entered for.
        absent: How many of `students` are only on the roster. They come last.
        earned: The points of each of `students` before any correction, if they were not in doubt.
    """

    maxima: Mapping[Assignment, int] = {}
    students: Sequence[Sequence[str]] = ()
    corrections: Sequence[Correction] = ()
    absent: int = 0
    earned: Sequence[Mapping[Assignment, int | float]] = ()

    @classmethod
    def of(cls, sheet: MarkSheet) -> "EarlierGrading":
        """Return the facts to remember about `sheet`."""
        maxima = {kind: sheet.maxima[kind] for kind in sheet.assignments}
        absent = len(sheet.everybody) - len(sheet.marks)
        earned = [
            {
                kind: final.earned
                for kind, final in sheet.final_grades.get(mark.who, {}).items()
                if kind and final.earned is not None
            }
            for mark in sheet.everybody
        ]
        return cls(maxima, _list_students(sheet), sheet.bound_corrections, absent, earned)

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

    def list_changed_grades(self, sheet: MarkSheet) -> list[ChangedGrade]:
        """Return the grades of `sheet` whose points before corrections have changed.

        This reveals many mistakes without knowing their cause, such as grading an older download.
        Corrected grades are included, because a correction also replaces a better resubmission.
        """
        indexes = defaultdict(list)
        for index, names in enumerate(self.students[: len(self.earned)]):
            for name in {*names}:
                indexes[name].append(index)
        changes = []
        for mark, names in zip(sheet.everybody, _list_students(sheet), strict=True):
            # A name that several students share, such as their group's, identifies nobody.
            matches = {indexes[name][0] for name in names if len(indexes[name]) == 1}
            before = self.earned[matches.pop()] if len(matches) == 1 else {}
            changes += [
                ChangedGrade(label_of(mark.who), kind, before[kind], final.earned)
                for kind, final in sheet.final_grades.get(mark.who, {}).items()
                if kind and kind in sheet.assignments
                if final.earned is not None and before.get(kind, final.earned) != final.earned
            ]
        return changes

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
        # Sections that are graded separately may share a roster, but they share no submitter.
        is_other_section = 0 < self.count_left_out(sheet) == len(self.students) - self.absent
        relevant = {mark.who for mark in (sheet.marks if is_other_section else sheet.everybody)}
        pairs = (
            (correction, sheet.decisions.of.get(who, {}).get(kind))
            for who, corrections in earlier.decisions.of.items()
            if who in relevant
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
