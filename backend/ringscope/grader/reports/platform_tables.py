"""Write the grade tables that Canvas and Moodle import, and describe what an import would change.

An import overwrites grades on the platform. So the table is checked against the roster, which is
the platform's own export, to find the right column, scale the points and keep existing grades.
"""

import csv
import re
from collections import defaultdict
from collections.abc import Iterable, Iterator, Mapping, Sequence
from contextlib import suppress
from math import inf
from typing import TextIO

import msgspec
from msgspec.structs import replace

from ringscope.course.official import Assignment
from ringscope.grader.reports._memory import GradingMemory
from ringscope.grader.reports._sent_grade import SentGrade, is_excused, is_same_grade, parse_number
from ringscope.grader.reports.final_grade import FinalGrade
from ringscope.grader.reports.formats import escape_csv_cell, round_points
from ringscope.grader.reports.mark_sheet import MarkSheet, StaffChoices
from ringscope.intake import Enrolled, IntakeError, Member, Roster, label_of
from ringscope.intake.tables import plain_key
from ringscope.intake.values import shown
from ringscope.phrasing import join_words, pluralize

#: The name of each platform that imports a table, by the name of its format.
IMPORTERS = {"canvas": "Canvas", "moodle": "Moodle"}
#: How Canvas writes that a student is excused.
EXCUSED = "EX"
#: The value of --column that requests a new column in Canvas.
NEW_COLUMN = "new"
_NUMBERED = r"\b(mp|machine (problem|programming)( assignment)?|programming assignment) ?0?{}\b"
#: Patterns for the titles that courses give each assignment. They match lowercase text in which
#: spaces replace all punctuation.
_NAMES: Mapping[Assignment, str] = {
    "mp1": _NUMBERED.format(1) + r"|\b(group )?membership( protocol)?\b",
    "mp2": _NUMBERED.format(2) + r"|\b(key ?value|kv) ?store\b",
}
#: Extra words that a title may contain. A title with any other word, such as `MP2 Report`, may
#: belong to different work.
_ALLOWED_WORDS = re.compile(
    r"\b(cs ?425|(programming )?assignment|program|code|auto ?grade[dr]?|submission|implementation"
    r"|fault tolerant|distributed|gossip|a|the|\d+ (points|pts))\b"
)
_ID = re.compile(r"\s*\((\d+)\)$")
#: A correction above this multiple of the full marks is probably a typo, and causes a warning.
_MAX_BONUS_FACTOR = 2
_Grades = Mapping[Assignment | None, FinalGrade]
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
        kept: The grades that were changed on the platform, and that the table leaves out.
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

    @property
    def problems(self) -> list[str]:
        """The messages that staff must act on before importing: `problem`, or else `doubts`."""
        return [self.problem] if self.problem else [*self.doubts]

    @property
    def account(self) -> list[str]:
        """Lines on what importing the grades would do. The last one is the routine."""
        return [*self.notes, *self.routine]

    @property
    def notes(self) -> list[str]:
        """Lines about the grades that staff have entered on the platform, and any warnings."""
        notes = [remark for remark in self.remarks if remark.startswith("Warning:")]
        if self.kept:
            grades = "; ".join(
                f"{self._name_grade(grade)} has {grade.before or 'no grade'}, not {grade.after}"
                for grade in self.kept
            )
            notes.append(
                f"These grades were changed in {self.platform}, so the table leaves them out: "
                f"{grades}. To replace one, enter a new correction."
            )
        if changes := [change for change in self.changes if not change.is_ours]:
            descriptions = "; ".join(
                f"{self._name_grade(change)} from {change.before} to {change.after}"
                for change in changes
            )
            grades = pluralize(len(changes), "grade")
            notes.append(
                f"Warning: this replaces {grades} in {self.platform} that Ringscope does not know "
                f"from its own tables: {descriptions}. To keep one, enter it as a correction."
            )
        return notes

    @property
    def routine(self) -> list[str]:
        """One line about the column and the students who are left out, or no line."""
        sentences = [remark for remark in self.remarks if not remark.startswith("Warning:")]
        if count := sum(change.is_ours for change in self.changes):
            sentences.append(f"This updates {pluralize(count, 'grade')} of an earlier import.")
        return [" ".join(sentences)] if sentences else []

    def _name_grade(self, change: GradeChange) -> str:
        has_both = len({*self.columns.values()}) > 1
        return f"{change.student} in {change.column}" if has_both else change.student


def platform_tables(sheet: MarkSheet) -> list[PlatformTable]:
    """Describe what importing the grades into Canvas and into Moodle would do.

    A platform is included only if at least one graded student has an id on it.
    """
    tables = []
    for form, platform in IMPORTERS.items():
        if sheet.assignments and any(can_import(who, form) for who in sheet.final_grades):
            try:
                tables.append(_Export(sheet, form).table())
            except IntakeError as error:
                choices = [*_roster_of(sheet.roster, form).maxima] if form == "canvas" else []
                problem = f"There is no table for {platform}: {error}."
                tables.append(
                    PlatformTable(form, platform, sheet.assignments, {}, choices, problem=problem)
                )
    return tables


def remember_tables(sheet: MarkSheet) -> GradingMemory:
    """Return what the tables of `sheet` say, as the memory for the next grading."""
    memory = GradingMemory()
    for form in IMPORTERS:
        if sheet.assignments and any(can_import(who, form) for who in sheet.final_grades):
            with suppress(IntakeError):  # There is no table.
                memory = memory.merge(_Export(sheet, form).remember())
    return memory


def name_column(form: str, kinds: Iterable[Assignment], heading: str) -> str:
    """Return the key of `GradingMemory.sent` for a column. A new title does not change it."""
    return " ".join((form, *kinds, *_ID.findall(heading)))


def find_same_column(heading: str, roster: Roster | None) -> str | None:
    """Return the heading on a Canvas `roster` that has the id of `heading`, or None."""
    number = _ID.findall(heading)
    for other in _roster_of(roster, "canvas").maxima:
        if number and _ID.findall(other) == number:
            return other
    return None


def write_platform_table(sheet: MarkSheet, form: str, out: TextIO) -> None:
    """Write the CSV table for the platform `form`, which is "canvas" or "moodle".

    Raises `IntakeError` if the table cannot be imported, or if it is unclear which column to fill.
    """
    check_importable(sheet.final_grades, form)
    csv.writer(out, lineterminator="\n").writerows(_Export(sheet, form).lines())


def can_import(who: Member, form: str) -> bool:
    """Return whether the person has a numeric id on the platform `form`, as an import requires.

    Downloads for anonymous grading have no such ids.
    """
    return who.platform == IMPORTERS[form] and who.id.isdecimal()


def check_importable(people: Iterable[Member], form: str, roster: Roster | None = None) -> None:
    """Raise `IntakeError` if grades cannot be imported into `form`, which is "canvas" or "moodle".

    At least one of `people` must have an id on that platform. A Moodle assignment must also be
    graded in points, not by a scale of words.
    """
    _check_worksheet(roster if form == "moodle" else None)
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
        _chosen_column(title, _roster_of(roster, "canvas"))


def _check_worksheet(roster: Roster | None) -> None:
    """Raise `IntakeError` if Moodle grades by a scale of words, since it then ignores points."""
    for text in _roster_of(roster, "moodle").maxima.values():
        if "\n" in text or (text and parse_number(text.replace(",", ".")) is None):
            raise IntakeError(
                f"the assignment uses the scale {shown(', '.join(text.splitlines()))}, so Moodle "
                "cannot import points; choose the grade type Point in Moodle, and export the "
                "worksheet again"
            )


def _roster_of(roster: Roster | None, form: str) -> Roster:
    """Return `roster` if the platform `form` exported it, and an empty roster otherwise."""
    return roster if roster and roster.platform == IMPORTERS[form] else Roster(())


def _chosen_column(asked: str, roster: Roster) -> str | None:
    """Return the heading of the roster's column whose title or id is `asked`, or None for "new".

    Raises `IntakeError` if the roster has no grade columns, or if no single column matches.
    """
    if not roster.maxima:
        raise IntakeError(
            "--column selects a column in Canvas, so use the grades exported from Canvas as the "
            "roster"
        )
    for key_of in str, lambda title: _ID.sub("", title), lambda title: "".join(_ID.findall(title)):
        matches = [
            heading for heading in roster.maxima if plain_key(key_of(heading)) == plain_key(asked)
        ]
        if len(matches) == 1:
            return matches[0]
    if asked.casefold() == NEW_COLUMN:
        return None
    raise IntakeError(
        f"{asked!r} matches no column of the roster, or several columns; the columns are "
        f"{'; '.join(roster.maxima)}"
    )


def _is_title_of(kind: Assignment, title: str) -> bool:
    words = re.sub(r"[\W_]+", " ", _ID.sub("", title).casefold())
    rest, times = re.subn(_NAMES[kind], "", words)
    return times > 0 and not _ALLOWED_WORDS.sub("", rest).strip()


class _Export:
    """Builds the rows of the import table for one platform.

    The constructor raises `IntakeError` if it is unclear which column the points belong in.
    """

    def __init__(self, sheet: MarkSheet, form: str) -> None:
        self._sheet, self._form, self._platform = sheet, form, IMPORTERS[form]
        self._roster = _roster_of(sheet.roster, form)
        self._enrolled = {student.id: student for student in self._roster.students}
        self._columns = (
            self._choose_canvas_columns() if form == "canvas" else self._choose_moodle_columns()
        )
        self._titles = [*dict.fromkeys(self._columns.values())]
        self._maxima = {title: most for title in self._titles if (most := self._maximum(title))}
        self._has_scaled_correction = False
        self._sent = {title: dict(self._recall_column(title)) for title in self._titles}
        self._filled_titles = {
            title
            for title in self._titles
            if any(student.grades.get(title) for student in self._roster.students)
        }
        self._kept: list[GradeChange] = []
        self._warnings: list[str] = []
        self._rows: dict[Member, list[str]] = {}
        # The names of the people who get no row, by reason.
        self._left_out: dict[str, list[str]] = defaultdict(list)
        for who, grades in sheet.final_grades.items():
            if reason := self._add_row(who, grades):
                self._left_out[reason].append(who.name)

    def _choose_canvas_columns(self) -> dict[Assignment, str]:
        kinds, chosen = self._sheet.assignments, self._sheet.choices.titles
        if None in chosen and len(kinds) > 1:
            raise IntakeError(
                "the submissions include both MP1 and MP2; specify which assignment the column is "
                "for, as in --column mp2=TITLE"
            )
        columns = {}
        for kind in kinds:
            matches = [title for title in self._roster.maxima if _is_title_of(kind, title)]
            last = find_same_column(self._sheet.memory.columns.get(kind, ""), self._roster)
            if last:
                matches = [last]
            if title := chosen.get(kind) or chosen.get(None):
                matches = [*filter(None, [_chosen_column(title, self._roster)])]
            if len(matches) > 1:
                raise IntakeError(
                    f"the columns {join_words(matches)} all match {kind.upper()}; choose one with "
                    "--column"
                )
            columns[kind] = matches[0] if matches else kind.upper()
        if len({*columns.values()}) < len(columns):
            raise IntakeError(
                "both assignments would go into the same column; choose two different columns "
                "with --column"
            )
        return columns

    def _choose_moodle_columns(self) -> dict[Assignment, str]:
        """Map all assignments to the same column title, because Moodle imports a single grade."""
        sheet, title = self._sheet, self._roster.words.grade
        _check_worksheet(self._roster)
        most = self._roster.maxima.get(title)
        total = self._full_marks(sheet.assignments, {})
        is_meant = sheet.choices.assignments or not most or self._maximum(title) == total
        if len(sheet.assignments) > 1 and not is_meant:
            raise IntakeError(
                f"the submissions include both MP1 and MP2, which are worth {total} points "
                f"together, but the worksheet's maximum is {most}; use --kind to specify which "
                "assignment the worksheet is for"
            )
        return dict.fromkeys(sheet.assignments, title)

    def _recall_column(self, title: str) -> Mapping[str, SentGrade]:
        sent, kinds = self._sheet.memory.sent, self._kinds(title)
        if (key := name_column(self._form, kinds, title)) in sent:
            return sent[key]
        # Without a roster, or for a new column, we did not know where our grades went. If this
        # column has at least half of them, they went here.
        unplaced = sent.get(name_column(self._form, kinds, ""), {})
        imported = sum(
            unplaced[student.id].is_ours(student.grades.get(title, ""))
            for student in self._roster.students
            if student.id in unplaced
        )
        return unplaced if 2 * imported >= len(unplaced) else {}

    def remember(self) -> GradingMemory:
        """Return what this table says, as the memory for the next grading."""
        sent = {
            name_column(self._form, self._kinds(title), title): grades
            for title, grades in self._sent.items()
        }
        columns = {kind: title for kind, title in self._columns.items() if _ID.search(title)}
        return GradingMemory(sent=sent, columns=columns)

    def _maximum(self, title: str) -> float | None:
        """Return the full marks of a column on the roster.

        Returns None if the roster has no positive number for the column, as for extra credit. Then
        the points are not scaled, because a wrong guess could multiply every grade.
        """
        text, is_canvas = self._roster.maxima.get(title, ""), self._form == "canvas"
        # Moodle uses no thousands separator, so a comma is a decimal mark even before three digits.
        most = parse_number(text if is_canvas else text.replace(",", "."))
        return round_points(most) if most is not None and 0 < most < inf else None

    def _kinds(self, title: str) -> list[Assignment]:
        return [kind for kind, column in self._columns.items() if column == title]

    def _full_marks(self, kinds: Iterable[Assignment], grades: _Grades) -> int:
        return sum(
            grades[kind].max if kind in grades else self._sheet.maxima[kind] for kind in kinds
        )

    def _add_row(self, who: Member, grades: _Grades) -> str:
        """Add a row for the person and return "", or return the reason for leaving it out."""
        finals = [grades[kind] for kind in self._columns if kind in grades]
        decided = {final.correction.points for final in finals if final.correction}
        if "dropped" in decided:
            return "they have dropped the course"
        if not can_import(who, self._form):
            return self._explain_unusable_id(who)
        if self._enrolled.get(who.id, Enrolled("")).is_locked:
            return f"their grades are locked in {self._platform} and cannot be changed"
        cells = [self._cell(who, grades, title) for title in self._titles]
        if not any(cells):
            if any(final.doubt for final in grades.values()):
                return "their grades are in doubt"
            if "excused" in decided:
                return "they are excused"
            return f"they have not submitted {' or '.join(map(str.upper, self._columns))}"
        if self._form == "moodle" and cells == [EXCUSED]:  # Moodle imports only numbers.
            return "they are excused"
        maximum = self._maxima.get(self._titles[0], inf)
        if self._form == "moodle" and float(cells[0]) > maximum:
            return (
                f"Moodle does not import grades above its maximum of {maximum}; lower the "
                "corrected grades of these students to full marks"
            )
        cells = [
            self._unless_overruled(who, grades, title, cell)
            for title, cell in zip(self._titles, cells, strict=True)
        ]
        if not any(cells):
            return ""  # `_kept` has the reason.
        # Canvas deletes a grade if its cell is empty, so we repeat the roster's existing grade.
        before = [self._existing_grade(who, title) for title in self._titles]
        merged = [new or old for new, old in zip(cells, before, strict=True)]
        if None in merged:
            return (
                "the table would have an empty cell, which would delete their grade for the other "
                "assignment; choose one assignment with --kind"
            )
        self._rows[who] = [cell or "" for cell in merged]
        return ""

    def _unless_overruled(self, who: Member, grades: _Grades, title: str, cell: str) -> str:
        """Record that our grade is `cell`. Return it, or "" if the platform has a newer grade."""
        finals = [grades[kind] for kind in self._kinds(title) if kind in grades]
        is_corrected = any(final.correction for final in finals)
        existing = self._existing_grade(who, title)
        last = self._sent[title].get(who.id)
        if not cell:
            return cell
        if cell == EXCUSED and not is_corrected:
            # This is the platform's own status. If staff remove it, our grade may fill the gap.
            if last:
                self._sent[title][who.id] = replace(last, found="")
            return cell
        points = "+".join(f"{final.points}/{final.max}" for final in finals)
        if is_corrected:
            points += " corrected"
        if last is None:
            self._sent[title][who.id] = SentGrade(cell, points, found=existing or "")
            return cell
        if is_corrected and not last.points:
            # An older release recorded only its last table. The one before had no correction.
            last = replace(last, earlier=[self._scale_earned(title, grades)])
        if existing and self._is_misplaced(who, title, existing):
            last = replace(last, earlier=[*last.earlier, existing])
        # A column without any grade comes from an old export, or was cleared for a new import.
        if title not in self._filled_titles:
            last = replace(last, found="")
        self._sent[title][who.id] = sent = last.update(cell, points, existing)
        if not sent.is_overruled:
            return cell
        if existing is None or not is_same_grade(existing, cell):
            self._kept.append(GradeChange(label_of(who), title, existing or "", cell))
        return ""

    def _is_misplaced(self, who: Member, title: str, grade: str) -> bool:
        """Return whether we sent `grade` to this column as the points of the other assignment."""
        if not _ID.search(title):
            return False
        for kind in _NAMES.keys() - self._kinds(title):
            sent = self._sheet.memory.sent.get(name_column(self._form, [kind], title), {})
            if who.id in sent and sent[who.id].is_ours(grade):
                return True
        return False

    def _scale_earned(self, title: str, grades: _Grades) -> str:
        kinds = self._kinds(title)
        earned = sum(grades[kind].earned or 0 for kind in kinds if kind in grades)
        our_max = self._full_marks(kinds, grades)
        return str(round_points(earned * self._maxima.get(title, our_max) / our_max))

    def _explain_unusable_id(self, who: Member) -> str:
        # An id that the roster lacks is known, but is never imported. It may be another person's.
        inventory = self._sheet.inventory
        if label_of(who) in inventory.left:
            return "they are no longer on the roster"
        if who.id and label_of(who) in inventory.unknown:
            return "they were not found on the roster"
        return f"their {self._platform} id is not known"

    def _cell(self, who: Member, grades: _Grades, title: str) -> str:
        """Return the person's new grade for the column `title`, or "" if there is none.

        It also records a note if a grade that staff entered by hand is rescaled or very high.
        """
        kinds, before = self._kinds(title), self._existing_grade(who, title)
        finals = [grades[kind] for kind in kinds if kind in grades]
        is_corrected = any(final.correction for final in finals)
        if is_excused(before) and not is_corrected:
            return EXCUSED
        if not finals and None in grades and (len(self._titles) == 1 or before == ""):
            finals = [grades[None]]
        points = [final.points for final in finals if final.points is not None]
        if not finals or len(points) < len(finals):
            return EXCUSED if is_corrected and self._form == "canvas" else ""
        total, our_max = round_points(sum(points)), self._full_marks(kinds, grades)
        platform_max = self._maxima.get(title, our_max)
        cell = str(round_points(total * platform_max / our_max))
        if is_corrected and platform_max != our_max:
            self._has_scaled_correction = True
        if total > our_max * _MAX_BONUS_FACTOR:
            self._warnings.append(
                f"Warning: the correction gives {who.name} {total} of {our_max} points. Check that "
                "this is not a typing mistake."
            )
        return cell

    def _existing_grade(self, who: Member, title: str) -> str | None:
        """Return the person's existing grade on the platform.

        The result is "" if there is no grade yet, and None if the roster lacks the information.
        """
        return self._enrolled.get(who.id, Enrolled("")).grades.get(title)

    def lines(self) -> Iterator[Sequence[str]]:
        """Yield the heading and the rows of the CSV table.

        There is no `Points Possible` row, because Canvas would use it to change the assignment.
        """
        words = self._roster.words
        if self._form == "canvas":
            yield "Student", "ID", "Section", *map(escape_csv_cell, self._titles)
        else:
            yield [
                *map(escape_csv_cell, (words.identifier, words.name, words.grade, words.modified))
            ]
        for who, cells in self._rows.items():
            enrolled, name = self._enrolled.get(who.id, Enrolled("")), escape_csv_cell(who.name)
            if self._form == "canvas":
                kept = (
                    cell if parse_number(cell) is not None else escape_csv_cell(cell)
                    for cell in cells
                )
                yield name, who.id, escape_csv_cell(enrolled.section), *kept
            else:  # Moodle keeps a grade that has changed since the time in the last column.
                since = (
                    "-" if enrolled.modified in ("", "-") else escape_csv_cell(enrolled.modified)
                )
                yield escape_csv_cell(words.participant + who.id), name, *cells, since

    def table(self) -> PlatformTable:
        """Return a description of what importing this table would do."""
        changes = [
            GradeChange(label_of(who), title, before, cell, self._is_ours(who, title, before))
            for who, cells in self._rows.items()
            for title, cell in zip(self._titles, cells, strict=True)
            if (before := self._existing_grade(who, title)) and not is_same_grade(before, cell)
        ]
        choices = [*self._roster.maxima] if self._form == "canvas" else []
        remarks = [*self._remarks_on_columns(), *self._remarks_on_people()]
        columns = {str(kind): title for kind, title in self._columns.items()}
        return PlatformTable(
            self._form, self._platform, [*self._columns], columns, choices, changes, remarks,
            maxima=self._maxima, doubts=self._list_doubts(), kept=self._kept,
        )  # fmt: skip

    def _is_ours(self, who: Member, title: str, grade: str) -> bool:
        sent = self._sent[title].get(who.id)
        return sent is not None and sent.is_ours(grade)

    def _list_doubts(self) -> list[str]:
        """Return a warning if some students submitted only an assignment that is not exported.

        Those students would get no grade. There is no warning if staff chose the assignments.
        """
        sheet, kinds = self._sheet, self._columns.keys()
        if sheet.choices.assignments or not any(
            mark.points and kinds.isdisjoint(mark.points) for mark in sheet.marks
        ):
            return []
        return [
            f"The table for {self._platform} contains only the assignment that most students "
            "submitted. Some students submitted only the other assignment. Use --kind to specify "
            "which assignment the table should contain."
        ]

    def _remarks_on_columns(self) -> Iterator[str]:
        sheet, platform, roster_maxima = self._sheet, self._platform, self._roster.maxima
        for title in self._titles:
            kinds = self._kinds(title)
            lead = f"The points of {join_words(kind.upper() for kind in kinds)}"
            # A program in C++ has no tests for nodes, so it may have lower full marks.
            maxima = {self._full_marks(kinds, sheet.final_grades[who]) for who in self._rows}
            most = " or ".join(map(str, sorted(maxima or {self._full_marks(kinds, {})})))
            if worth := self._maxima.get(title):
                scale = "" if str(worth) == most else f", scaled from {most} to {worth}"
                yield f"{lead} go into {platform}'s column {title}, which is worth {worth}{scale}."
            elif text := roster_maxima.get(title):
                yield f"{lead} go into {platform}'s column {title}, whose maximum is {shown(text)}."
            elif title in roster_maxima:
                yield (
                    f"{lead} go into {platform}'s column {title}. The roster does not give its "
                    "maximum."
                )
            elif roster_maxima:
                yield (
                    f"{lead} go into a new column {title}, and Canvas will ask which assignment "
                    "the column belongs to. To keep excused students excused, and to see which "
                    "grades change, choose one of these columns with --column: "
                    f"{'; '.join(roster_maxima)}."
                )
            else:
                yield (
                    f"{lead} go into the column {title}. The import overwrites the grades in that "
                    f"column, even for excused students. If you use {platform}'s export as the "
                    "roster, Ringscope scales the points, does not overwrite the status "
                    "“excused”, and lists the changes."
                )
            if not worth and roster_maxima.get(title):
                yield (
                    "The points cannot be scaled to the column's maximum, so full marks are "
                    f"{most} points."
                )
            elif not worth:
                yield f"The points are not scaled, so that column must be worth {most} points."
        if self._has_scaled_correction:
            yield "Corrections are scaled, too."
        yield from self._warnings
        for kind in sorted(sheet.maxima.keys() - self._columns.keys()):
            names = [who.name for who, grades in sheet.final_grades.items() if kind in grades]
            yield (
                f"{kind.upper()} is not in the table for {platform}, although it was submitted by "
                f"{'; '.join(names)}. To export it, use --kind {kind}."
            )
        if self._form == "moodle" and not self._roster.students:
            yield _MOODLE_GROUPS_NOTE

    def _remarks_on_people(self) -> Iterator[str]:
        excused = [
            who.name
            for who in self._rows
            if who not in self._sheet.decisions.of
            if any(is_excused(self._existing_grade(who, title)) for title in self._titles)
        ]
        if excused:
            yield (
                f"These students are excused in {self._platform}, and stay excused: "
                f"{'; '.join(excused)}."
            )
        for reason, names in self._left_out.items():
            yield (
                f"These students are not in the table for {self._platform}: {'; '.join(names)}. "
                f"The reason is that {reason}."
            )
