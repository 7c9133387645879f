"""Build the rows of the table that Canvas or Moodle imports.

An import overwrites grades. So a student gets a row only if the import does no harm. The manual
states the rules under "Send the grades back" in `how-to/grade-a-class.md`.
"""

from collections import defaultdict
from collections.abc import Iterator, Mapping, Sequence
from math import inf
from typing import NamedTuple

from msgspec.structs import replace

from ringscope.grading.books.formats import escape_csv_cell, round_points
from ringscope.grading.books.mark_sheet import MarkSheet
from ringscope.grading.books.memory import GradingMemory
from ringscope.grading.books.platform_columns import (
    IMPORTERS,
    Column,
    Grades,
    choose_columns,
    name_column,
    roster_of,
)
from ringscope.grading.books.sent_grade import SentGrade, is_excused, is_same_grade, parse_number
from ringscope.grading.students.roll_call import label_of
from ringscope.grading.students.roster import Enrolled, Roster
from ringscope.grading.submissions.work_digest import compute_digest
from ringscope.support.intake.trees import Member

#: How Canvas writes that a student is excused.
EXCUSED = "EX"


def can_import(who: Member, form: str) -> bool:
    """Return whether the person has a numeric id on the platform `form`, as an import requires.

    Downloads for anonymous grading have no such ids.
    """
    return who.platform == IMPORTERS[form] and who.id.isdecimal()


class KeptGrade(NamedTuple):
    """The grade `existing` on the platform, which Ringscope did not give. Ours would be `cell`."""

    who: Member
    title: str
    existing: str
    cell: str


class Export:
    """The import table for the platform `form`, and the facts that staff need about it.

    The constructor raises `IntakeError` if it is unclear which column the points belong in.

    Attributes:
        roster: The platform's own export, or an empty roster.
        rows: Each student's cells, in the order of `columns`.
        left_out: The names of the people who get no row, by reason.
        kept: The grades that the table leaves out, because the platform has the staff's own.
        sent: What our tables have sent, by the title of the column.
        has_scaled_correction: Whether points that staff have entered by hand are scaled.
        unchanged: How many people get no row, because the platform already has their grades.
    """

    def __init__(self, sheet: MarkSheet, form: str) -> None:
        self.sheet = sheet
        self.form = form
        self.platform = IMPORTERS[form]
        self.roster = roster_of(sheet.roster, form)
        self.columns = choose_columns(sheet, form)
        self.rows: dict[Member, list[str]] = {}
        self.left_out: dict[str, list[str]] = defaultdict(list)
        self.kept: list[KeptGrade] = []
        self.sent = {
            column.title: SentColumn(column, form, self.roster, sheet.memory)
            for column in self.columns
        }
        self.has_scaled_correction = False
        self.unchanged = 0
        self._enrolled = {student.id: student for student in self.roster.students}
        for who, grades in sheet.final_grades.items():
            reason = self._explain_skipped_person(who, grades) or self._add_row(who, grades)
            if reason:
                self.left_out[reason].append(who.name)

    def _explain_skipped_person(self, who: Member, grades: Grades) -> str:
        """Return why the person gets no row whatever the points are, or ""."""
        if self._has_status(grades, "dropped"):
            return "they have dropped the course"
        if not can_import(who, self.form):
            return self._explain_unusable_id(who)
        if self._get_enrolled(who).is_locked:
            return f"their grades are locked in {self.platform} and cannot be changed"
        return ""

    def _has_status(self, grades: Grades, status: str) -> bool:
        for column in self.columns:
            for final in column.list_finals(grades):
                if final.correction and final.correction.points == status:
                    return True
        return False

    def _explain_unusable_id(self, who: Member) -> str:
        # An id that the roster lacks is known, but is never imported. It may be another person's.
        inventory = self.sheet.inventory
        if label_of(who) in inventory.left:
            return "they are no longer on the roster"
        if who.id and label_of(who) in inventory.unknown:
            return "they were not found on the roster"
        return f"their {self.platform} id is not known"

    def _add_row(self, who: Member, grades: Grades) -> str:
        """Add a row for the person and return "", or return the reason for leaving it out."""
        cells = [self._compute_cell(who, grades, column) for column in self.columns]
        if not any(cells):
            return self._explain_missing_points(grades)
        if self.form == "moodle":
            refusal = self._explain_refusal_by_moodle(cells[0])
            if refusal:
                return refusal
        kept_before = len(self.kept)
        cells = [
            self._select_for_import(who, grades, column, cell)
            for column, cell in zip(self.columns, cells, strict=True)
        ]
        if not any(cells):
            if len(self.kept) == kept_before:
                self.unchanged += 1
            return ""
        row = self._fill_with_existing_grades(who, cells)
        if row is None:
            return (
                "the table would have an empty cell, which would delete their grade for the other "
                "assignment; choose one assignment with --kind"
            )
        self.rows[who] = row
        return ""

    def _compute_cell(self, who: Member, grades: Grades, column: Column) -> str:
        """Return the person's new grade for `column`, or "" if there is none.

        It also records a note if a grade that staff entered by hand is rescaled.
        """
        existing = self.find_existing_grade(who, column)
        is_corrected = column.is_corrected(grades)
        if is_excused(existing) and not is_corrected:
            return EXCUSED
        finals = column.list_finals(grades)
        # Work for an unknown assignment must not replace the grade of another assignment.
        may_take_unknown_work = len(self.columns) == 1 or existing == ""
        if not finals and None in grades and may_take_unknown_work:
            finals = [grades[None]]
        points = [final.points for final in finals if final.points is not None]
        if not finals or len(points) < len(finals):
            return EXCUSED if is_corrected and self.form == "canvas" else ""
        total = round_points(sum(points))
        full_marks = column.sum_full_marks(grades)
        if is_corrected and column.worth not in (None, full_marks):
            self.has_scaled_correction = True
        return column.scale(total, full_marks)

    def _explain_missing_points(self, grades: Grades) -> str:
        if any(final.doubt for final in grades.values()):
            return "their grades are in doubt"
        if self._has_status(grades, "excused"):
            return "they are excused"
        return f"they have not submitted {' or '.join(map(str.upper, self.sheet.assignments))}"

    def _explain_refusal_by_moodle(self, cell: str) -> str:
        """Moodle imports only numbers, and none above its maximum."""
        if cell == EXCUSED:
            return "they are excused"
        maximum = self.columns[0].worth or inf
        if float(cell) > maximum:
            return (
                f"Moodle does not import grades above its maximum of {maximum}; lower the "
                "corrected grades of these students to full marks"
            )
        return ""

    def _select_for_import(self, who: Member, grades: Grades, column: Column, cell: str) -> str:
        """Record that our grade is `cell`. Return it, or "" if the platform's grade must stay."""
        if not cell:
            return ""
        sent = self.sent[column.title]
        is_corrected = column.is_corrected(grades)
        if cell == EXCUSED and not is_corrected:
            sent.record_excused(who)
            return ""
        existing = self.find_existing_grade(who, column)
        state = sent.record(who, grades, cell, existing)
        if existing is not None and is_same_grade(existing, cell):
            # An old roster does not show that one of our tables has changed this grade since.
            return cell if sent.has_row_since_roster(who) else ""
        if self.sheet.choices.replaces_grades and existing is not None:
            state = sent.approve(who, existing)
        if state.is_overruled or not (is_corrected or state.may_replace(existing)):
            self.kept.append(KeptGrade(who, column.title, existing or "", cell))
            return ""
        sent.record_row(who)
        return cell

    def _fill_with_existing_grades(self, who: Member, cells: Sequence[str]) -> list[str] | None:
        """Repeat the roster's grades in the empty `cells`, because Canvas would delete them.

        Returns None if the roster does not have one of these grades.
        """
        row = []
        for column, cell in zip(self.columns, cells, strict=True):
            value = cell or self.find_existing_grade(who, column)
            if value is None:
                return None
            row.append(value)
        return row

    def find_existing_grade(self, who: Member, column: Column) -> str | None:
        """Return the person's existing grade on the platform.

        The result is "" if there is no grade yet, and None if the roster lacks the information.
        """
        return self._get_enrolled(who).grades.get(column.title)

    def _get_enrolled(self, who: Member) -> Enrolled:
        return self._enrolled.get(who.id, Enrolled(""))

    def remember(self) -> GradingMemory:
        """Return what this table says, as the memory for the next grading."""
        sent = {column.key: column.grades for column in self.sent.values()}
        titles = {
            kind: column.title for column in self.columns if column.has_id for kind in column.kinds
        }
        return GradingMemory(sent=sent, columns=titles)

    def list_lines(self) -> Iterator[Sequence[str]]:
        """Yield the heading and the rows of the CSV table."""
        if self.form == "canvas":
            return self._list_canvas_lines()
        return self._list_moodle_lines()

    def _list_canvas_lines(self) -> Iterator[Sequence[str]]:
        # There is no `Points Possible` row, because Canvas would use it to change the assignment.
        titles = [escape_csv_cell(column.title) for column in self.columns]
        yield "Student", "ID", "Section", *titles
        for who, cells in self.rows.items():
            section = escape_csv_cell(self._get_enrolled(who).section)
            yield escape_csv_cell(who.name), who.id, section, *map(_escape_unless_number, cells)

    def _list_moodle_lines(self) -> Iterator[Sequence[str]]:
        words = self.roster.words
        headings = words.identifier, words.name, words.grade, words.modified
        yield [escape_csv_cell(heading) for heading in headings]
        for who, cells in self.rows.items():
            identifier = escape_csv_cell(words.participant + who.id)
            # Moodle keeps a grade that has changed since the time in the last column.
            modified = self._get_enrolled(who).modified
            since = "-" if modified in ("", "-") else escape_csv_cell(modified)
            yield identifier, escape_csv_cell(who.name), *cells, since


def _escape_unless_number(cell: str) -> str:
    return cell if parse_number(cell) is not None else escape_csv_cell(cell)


# Track what our tables have sent to one column, to detect grades that staff have changed there.
# `SentGrade` decides about one grade. The code below finds its history in the memory of a class.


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
        self._roster = compute_digest(
            f"{student.id} {student.grades.get(column.title)}" for student in roster.students
        )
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
        if last := self.grades.get(who.id):
            sent = self._complete_history(who, grades).update(cell, points, existing)
            sent = replace(sent, roster=last.roster)
            if existing is not None and is_same_grade(existing, last.approved or ""):
                sent = replace(sent, approved=last.approved)
        else:
            sent = SentGrade(cell, points, found=existing or "")
        self.grades[who.id] = replace(sent, table=self._find_first_table(who, cell, existing))
        return sent

    def approve(self, who: Member, existing: str) -> SentGrade:
        """Record the staff's consent to replace the grade `existing`, and return the state."""
        sent = replace(self.grades[who.id], approved=existing, found=existing, overruled=())
        self.grades[who.id] = sent
        return sent

    def record_row(self, who: Member) -> None:
        """Record that the table has a row that changes the student's grade."""
        self.grades[who.id] = replace(self.grades[who.id], roster=self._roster)

    def has_row_since_roster(self, who: Member) -> bool:
        """Return whether an earlier table, made from the same roster, changed the grade."""
        return self.grades[who.id].roster == self._roster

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

    def _complete_history(self, who: Member, grades: Grades) -> SentGrade:
        """Return the recorded grade, with the values that must not pass for a change by staff."""
        last = self.grades[who.id]
        if 0 < last.table <= self._imported_table:
            # Another student's grade shows that our last grade was imported. If the platform has
            # one of our earlier grades, staff have set it back.
            last = replace(last, earlier=[])
        if self._column.is_corrected(grades) and not last.points:
            # An older release recorded only its last table. The one before had no correction.
            last = replace(last, earlier=[self._scale_earned(grades)])
        if self._is_empty:
            # A column without any grade comes from an old export, or was cleared for a new import.
            last = replace(last, found="")
        return last

    def _scale_earned(self, grades: Grades) -> str:
        earned = sum(final.earned or 0 for final in self._column.list_finals(grades))
        return self._column.scale(earned, self._column.sum_full_marks(grades))
