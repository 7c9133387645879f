"""Track what our tables have sent to one column, to detect grades that staff have changed there.

`SentGrade` decides about one grade. This module finds its history in the memory of a class.
"""

from collections.abc import Mapping

from msgspec.structs import replace

from ringscope.course.official import TESTS
from ringscope.grader.reports._memory import GradingMemory
from ringscope.grader.reports._platform_columns import Column, Grades, name_column
from ringscope.grader.reports._sent_grade import SentGrade, is_same_grade
from ringscope.intake.roster import Roster
from ringscope.intake.trees import Member


class SentColumn:
    """The grades that earlier tables and the current one send to a column of the platform `form`.

    Attributes:
        key: The column's key in `GradingMemory.sent`.
        grades: The history of each student's grade, by the student's id.
    """

    def __init__(self, column: Column, form: str, roster: Roster, memory: GradingMemory) -> None:
        self._column = column
        self._form = form
        self._memory = memory
        self._is_empty = not any(student.grades.get(column.title) for student in roster.students)
        self.key = name_column(form, column.kinds, column.title)
        self.grades = dict(self._recall(roster))
        self._table = 1 + max((sent.table for sent in self.grades.values()), default=0)
        self._imported_table = self._find_imported_table(roster)

    def _recall(self, roster: Roster) -> Mapping[str, SentGrade]:
        if self.key in self._memory.sent:
            return self._memory.sent[self.key]
        # Without a roster, or for a new column, we did not know where our grades went. If this
        # column has at least half of them, they went here.
        unplaced = self._memory.sent.get(name_column(self._form, self._column.kinds, ""), {})
        imported = sum(
            unplaced[student.id].is_ours(student.grades.get(self._column.title, ""))
            for student in roster.students
            if student.id in unplaced
        )
        return unplaced if 2 * imported >= len(unplaced) else {}

    def _find_imported_table(self, roster: Roster) -> int:
        """Return the number of the newest table from which `roster` has a new grade, or 0."""
        newest = 0
        for student in roster.students:
            sent = self.grades.get(student.id)
            if sent and is_same_grade(student.grades.get(self._column.title, ""), sent.cell):
                newest = max(newest, sent.table)
        return newest

    def is_ours(self, who: Member, value: str) -> bool:
        """Return whether the platform's `value` may come from one of our tables."""
        return who.id in self.grades and self.grades[who.id].is_ours(value)

    def record_excused(self, who: Member) -> None:
        """Record that the platform excuses the student. If that ends, our grade fills the gap."""
        if who.id in self.grades:
            self.grades[who.id] = replace(self.grades[who.id], found="")

    def record(self, who: Member, grades: Grades, cell: str, existing: str | None) -> SentGrade:
        """Record that our grade is `cell` while the roster has `existing`, and return the state."""
        points = "+".join(
            f"{final.points}/{final.max}" for final in self._column.list_finals(grades)
        )
        if self._column.is_corrected(grades):
            points += " corrected"
        if who.id in self.grades:
            sent = self._complete_history(who, grades, existing).update(cell, points, existing)
        else:
            sent = SentGrade(cell, points, found=existing or "")
        self.grades[who.id] = replace(sent, table=self._find_first_table(who, cell, existing))
        return sent

    def _find_first_table(self, who: Member, cell: str, existing: str | None) -> int:
        """Return the value of `SentGrade.table` for our grade `cell`."""
        if existing is None or is_same_grade(existing, cell):
            return 0
        last = self.grades.get(who.id)
        if last is None:
            return self._table
        if is_same_grade(last.cell, cell):
            return last.table
        return 0 if last.is_ours(cell) else self._table

    def _complete_history(self, who: Member, grades: Grades, existing: str | None) -> SentGrade:
        """Return the recorded grade, with the values that must not pass for a change by staff."""
        last = self.grades[who.id]
        if 0 < last.table <= self._imported_table:
            # Another student's grade shows that our last grade was imported. If the platform has
            # one of our earlier grades, staff have set it back.
            last = replace(last, earlier=[])
        if self._column.is_corrected(grades) and not last.points:
            # An older release recorded only its last table. The one before had no correction.
            last = replace(last, earlier=[self._scale_earned(grades)])
        if existing and self._is_misplaced(who, existing):
            last = replace(last, earlier=[*last.earlier, existing])
        if self._is_empty:
            # A column without any grade comes from an old export, or was cleared for a new import.
            last = replace(last, found="")
        return last

    def _scale_earned(self, grades: Grades) -> str:
        earned = sum(final.earned or 0 for final in self._column.list_finals(grades))
        return self._column.scale(earned, self._column.sum_full_marks(grades))

    def _is_misplaced(self, who: Member, value: str) -> bool:
        """Return whether we sent `value` to this column as the points of the other assignment."""
        if not self._column.has_id:
            return False
        for kind in TESTS.keys() - self._column.kinds:
            sent = self._memory.sent.get(name_column(self._form, [kind], self._column.title), {})
            if who.id in sent and sent[who.id].is_ours(value):
                return True
        return False
