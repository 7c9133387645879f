"""Write the grade tables that Canvas and Moodle import, and describe what an import would change.

An import overwrites grades on the platform. So the table is checked against the roster, which is
the platform's own export, to find the right column, scale the points and keep existing grades.
`platform_columns` chooses the columns, and `platform_rows` fills them.
"""

import csv
from collections.abc import Iterable, Iterator, Mapping, Sequence
from contextlib import suppress
from itertools import product
from typing import TextIO

import msgspec

from ringscope.checking.course.official import Assignment
from ringscope.grading.books.mark_sheet import MarkSheet, StaffChoices
from ringscope.grading.books.memory import GradingMemory
from ringscope.grading.books.platform_columns import (
    IMPORTERS,
    Column,
    check_worksheet,
    find_chosen_column,
    roster_of,
)
from ringscope.grading.books.platform_rows import Export, can_import
from ringscope.grading.books.sent_grade import is_excused, is_same_grade
from ringscope.grading.students.roll_call import label_of
from ringscope.grading.students.roster import Roster
from ringscope.support.intake.files import IntakeError
from ringscope.support.intake.trees import Member
from ringscope.support.intake.values import shown
from ringscope.support.phrasing import join_words, pluralize

_MOODLE_GROUPS_NOTE = (
    "Ringscope cannot tell whether a Moodle id belongs to a group or to one student. If students "
    "submitted in groups, grade again, and use Moodle's grading worksheet as the roster."
)


class GradeChange(msgspec.Struct, frozen=True):
    """An existing grade on the learning platform that differs from ours.

    `is_ours` is true if `before` comes from one of our earlier tables.
    """

    student: str
    column: str
    before: str
    after: str
    is_ours: bool = False


class PlatformTable(msgspec.Struct, frozen=True):
    """A description of what importing the grade table into Canvas or Moodle would do.

    Attributes:
        form: The name of the format, "canvas" or "moodle".
        assignments: The assignments whose points are in the table.
        columns: The title of the column for each assignment.
        choices: The Canvas columns on the roster, from which staff can choose.
        changes: The existing grades that an import would replace.
        remarks: Other things that staff should know before the import.
        problem: The reason why the table cannot be written, or "".
        maxima: The platform's full marks for each column, if known. Points are scaled to them.
        doubts: Questions for staff to decide, which do not prevent writing the table.
        kept: The grades on the platform that Ringscope did not give, and that the table leaves
            out until staff decide.
        left_out: The names of the people whose grades cannot be sent, by reason.
    """

    form: str
    platform: str
    assignments: Sequence[Assignment]
    columns: Mapping[str, str] = {}
    choices: Sequence[str] = ()
    changes: Sequence[GradeChange] = ()
    remarks: Sequence[str] = ()
    problem: str = ""
    maxima: Mapping[str, float] = {}
    doubts: Sequence[str] = ()
    kept: Sequence[GradeChange] = ()
    left_out: Mapping[str, Sequence[str]] = {}

    @property
    def problems(self) -> list[str]:
        """The messages that staff must act on before importing: `problem`, or else `doubts`."""
        return [self.problem] if self.problem else list(self.doubts)

    @property
    def notes(self) -> list[str]:
        """Lines about the grades that staff have entered on the platform."""
        notes = []
        if self.kept:
            grades = "; ".join(
                f"{self._name_grade(grade)} has {grade.before or 'no grade'}, not {grade.after}"
                for grade in self.kept
            )
            notes.append(
                f"Warning: the table leaves out these students, because {self.platform} has a "
                f"grade that is not from this grade book: {grades}. To replace one, enter a new "
                "correction. To replace all, use --replace-grades (in REST, replaces_grades)."
            )
        if changes := [change for change in self.changes if not change.is_ours]:
            grades = pluralize(len(changes), "grade")
            notes.append(
                f"As you have decided, this replaces {grades} in {self.platform}: "
                f"{self._describe(changes)}."
            )
        return notes

    @property
    def routine(self) -> list[str]:
        """One line about the column, the students who are left out and updated grades, if any."""
        sentences = list(self.remarks)
        # Staff may have chosen our earlier grade on purpose, or may have forgotten a folder now.
        # Only they can tell, so every student is named.
        if changes := [change for change in self.changes if change.is_ours]:
            grades = pluralize(len(changes), "grade")
            sentences.append(
                f"This updates {grades} of an earlier import: {self._describe(changes)}."
            )
        return [" ".join(sentences)] if sentences else []

    def _describe(self, changes: Sequence[GradeChange]) -> str:
        return "; ".join(
            f"{self._name_grade(change)} from {change.before} to {change.after}"
            for change in changes
        )

    def _name_grade(self, change: GradeChange) -> str:
        has_both = len(set(self.columns.values())) > 1
        return f"{change.student} in {change.column}" if has_both else change.student


def platform_tables(sheet: MarkSheet) -> list[PlatformTable]:
    """Describe what importing the grades into Canvas and into Moodle would do.

    A platform is included only if at least one graded student has an id on it.
    """
    tables = []
    for form in _list_importable_forms(sheet):
        try:
            tables.append(_describe_export(Export(sheet, form)))
        except IntakeError as error:
            platform = IMPORTERS[form]
            choices = _list_column_choices(sheet, form)
            problem = f"There is no table for {platform}: {error}."
            tables.append(
                PlatformTable(form, platform, sheet.assignments, {}, choices, problem=problem)
            )
    return tables


def remember_tables(sheet: MarkSheet) -> GradingMemory:
    """Return what the tables of `sheet` say, as the memory for the next grading."""
    memory = GradingMemory()
    for form in _list_importable_forms(sheet):
        with suppress(IntakeError):  # There is no table.
            memory = memory.merge(Export(sheet, form).remember())
    return memory


def _list_importable_forms(sheet: MarkSheet) -> Iterator[str]:
    for form in IMPORTERS:
        if sheet.assignments and any(can_import(who, form) for who in sheet.final_grades):
            yield form


def write_platform_table(sheet: MarkSheet, form: str, out: TextIO) -> None:
    """Write the CSV table for the platform `form`, which is "canvas" or "moodle".

    Raises `IntakeError` if the table cannot be imported, or if it is unclear which column to fill.
    """
    check_importable(sheet.final_grades, form)
    csv.writer(out, lineterminator="\n").writerows(Export(sheet, form).list_lines())


def check_importable(people: Iterable[Member], form: str, roster: Roster | None = None) -> None:
    """Raise `IntakeError` if grades cannot be imported into `form`, which is "canvas" or "moodle".

    At least one of `people` must have an id on that platform. A Moodle assignment must also be
    graded in points, not by a scale of words.
    """
    if form == "moodle":
        check_worksheet(roster)
    if any(can_import(person, form) for person in people):
        return
    platform = IMPORTERS[form]
    advice = (
        f"download the submissions from {platform} with the students' names and grade them again, "
        f"or use the grades exported from {platform} as the roster"
    )
    if roster and roster.platform == platform:
        advice = (
            "none of the students who submitted is on the roster; check that the roster belongs "
            "to this assignment and course"
        )
    elif roster:
        export = "the assignment's grading worksheet" if form == "moodle" else "the exported grades"
        advice = f"the roster does not come from {platform}; use {export}, with all columns"
    raise IntakeError(f"no student has a {platform} id; {advice}")


def check_columns(choices: StaffChoices, roster: Roster | None) -> None:
    """Raise `IntakeError` if staff have chosen a Canvas column that cannot be used.

    Choosing a column requires Canvas's exported grades as the `roster`. The choice must be one of
    its columns, or "new". Call this before grading, to fail early.
    """
    for title in choices.titles.values():
        find_chosen_column(title, roster_of(roster, "canvas"))


def _describe_export(export: Export) -> PlatformTable:
    columns = export.columns
    return PlatformTable(
        form=export.form,
        platform=export.platform,
        assignments=list(export.sheet.assignments),
        columns={kind: column.title for column in columns for kind in column.kinds},
        choices=_list_column_choices(export.sheet, export.form),
        changes=list(_list_changes(export)),
        remarks=[*_list_notes_on_columns(export), *_list_notes_on_people(export)],
        maxima={column.title: column.worth for column in columns if column.worth},
        doubts=[*_list_doubts(export.sheet, export.platform), *_describe_withdrawn(export)],
        kept=[
            GradeChange(label_of(grade.who), grade.title, grade.existing, grade.cell)
            for grade in export.kept
        ],
        left_out=dict(export.left_out),
    )


def _list_column_choices(sheet: MarkSheet, form: str) -> list[str]:
    return list(roster_of(sheet.roster, form).maxima) if form == "canvas" else []


def _list_changes(export: Export) -> Iterator[GradeChange]:
    for who, cells in export.rows.items():
        for column, cell in zip(export.columns, cells, strict=True):
            before = export.find_existing_grade(who, column)
            if before and not is_same_grade(before, cell):
                is_ours = export.sent[column.title].is_ours(who, before)
                yield GradeChange(label_of(who), column.title, before, cell, is_ours)


def _list_doubts(sheet: MarkSheet, platform: str) -> list[str]:
    """Return a warning if some students submitted only an assignment that is not exported.

    Those students would get no grade. There is no warning if staff chose the assignments.
    """
    if sheet.choices.assignments:
        return []
    exported = set(sheet.assignments)
    if not any(mark.points and exported.isdisjoint(mark.points) for mark in sheet.marks):
        return []
    return [
        f"The table for {platform} contains only the assignment that most students submitted. "
        "Some students submitted only the other assignment. Use --kind to specify which "
        "assignment the table should contain."
    ]


def _describe_withdrawn(export: Export) -> Iterator[str]:
    """Yield a doubt about our grades on the platform whose students have no work any more."""
    sheet = export.sheet
    # Only a withdrawal or a change of groups takes work from a student. Other work may be missing
    # because an earlier release did not keep it, and then its grade is right.
    has_withdrawal = any(hand_in.is_withdrawn for hand_in in sheet.hand_ins)
    if not (has_withdrawal or any(entry.group for entry in export.roster.earlier)):
        return
    grades = []
    for mark, column in product(sheet.everybody, export.columns):
        existing = export.find_existing_grade(mark.who, column)
        has_grade = bool(column.list_finals(sheet.final_grades.get(mark.who, {})))
        if existing and not has_grade and export.sent[column.title].is_ours(mark.who, existing):
            grades.append(f"{label_of(mark.who)} has {existing}")
    if grades:
        yield (
            f"{export.platform} still has grades for work that is withdrawn, or that belongs to a "
            f"former group: {'; '.join(grades)}. Enter a correction, or clear the grade in "
            f"{export.platform} and export the roster again."
        )


def _list_notes_on_columns(export: Export) -> Iterator[str]:
    sheet = export.sheet
    for column in export.columns:
        yield from _describe_column(export, column)
    if export.has_scaled_correction:
        yield "Corrections are scaled, too."
    for kind in sorted(sheet.maxima.keys() - sheet.assignments):
        names = [who.name for who, grades in sheet.final_grades.items() if kind in grades]
        yield (
            f"{kind.upper()} is not in the table for {export.platform}, although it was submitted "
            f"by {'; '.join(names)}. To export it, use --kind {kind}."
        )
    if export.form == "moodle" and not export.roster.students:
        yield _MOODLE_GROUPS_NOTE


def _describe_column(export: Export, column: Column) -> Iterator[str]:
    """Yield sentences that say where the points go, and how they are scaled."""
    platform = export.platform
    title = column.title
    roster_maxima = export.roster.maxima
    lead = f"The points of {join_words(kind.upper() for kind in column.kinds)} go into"
    full_marks = _describe_full_marks(export, column)
    if column.worth:
        worth = str(column.worth)
        scale = "" if worth == full_marks else f", scaled from {full_marks} to {worth}"
        yield f"{lead} {platform}'s column {title}, which is worth {worth}{scale}."
        return
    if roster_maxima.get(title):
        yield f"{lead} {platform}'s column {title}, whose maximum is {shown(roster_maxima[title])}."
        yield (
            "The points cannot be scaled to the column's maximum, so full marks are "
            f"{full_marks} points."
        )
        return
    if title in roster_maxima:
        yield f"{lead} {platform}'s column {title}. The roster does not give its maximum."
    elif roster_maxima:
        yield (
            f"{lead} a new column {title}, and Canvas will ask which assignment the column belongs "
            "to. To keep excused students excused, and to see which grades change, choose one of "
            f"these columns with --column: {'; '.join(roster_maxima)}."
        )
    else:
        yield (
            f"{lead} the column {title}. The import overwrites the grades in that column, even for "
            f"excused students. If you use {platform}'s export as the roster, Ringscope scales the "
            "points, does not overwrite the status “excused”, and lists the changes."
        )
    yield f"The points are not scaled, so that column must be worth {full_marks} points."


def _describe_full_marks(export: Export, column: Column) -> str:
    # A program in C++ has no tests for nodes, so it may have lower full marks.
    maxima = {column.sum_full_marks(export.sheet.final_grades[who]) for who in export.rows}
    if not maxima:
        return str(column.sum_full_marks({}))
    return " or ".join(map(str, sorted(maxima)))


def _list_notes_on_people(export: Export) -> Iterator[str]:
    excused = [who.name for who in export.sheet.final_grades if _stays_excused(export, who)]
    if export.unchanged:
        yield (
            f"The table leaves out {pluralize(export.unchanged, 'student')} whose grade in "
            f"{export.platform} does not change."
        )
    if excused:
        yield (
            f"These students are excused in {export.platform}, and stay excused: "
            f"{'; '.join(excused)}."
        )
    for reason, names in export.left_out.items():
        yield (
            f"These students are not in the table for {export.platform}: {'; '.join(names)}. "
            f"The reason is that {reason}."
        )


def _stays_excused(export: Export, who: Member) -> bool:
    if who in export.sheet.decisions.of:
        return False
    return any(is_excused(export.find_existing_grade(who, column)) for column in export.columns)
