"""Choose the columns of Canvas or Moodle into which the points go.

The roster is the platform's own export. So it has the title and the maximum of each column. Canvas
ends a title with the column's id, as in `Key-Value Store (501)`.
"""

import re
from collections.abc import Iterable, Mapping, Sequence
from math import inf
from typing import NamedTuple

from ringscope.checking.course.official import Assignment
from ringscope.grading.books.final_grade import FinalGrade
from ringscope.grading.books.formats import round_points
from ringscope.grading.books.mark_sheet import MarkSheet
from ringscope.grading.books.sent_grade import parse_number
from ringscope.grading.students.roster import Roster
from ringscope.grading.students.tables import plain_key
from ringscope.support.intake.files import IntakeError
from ringscope.support.intake.values import shown
from ringscope.support.phrasing import join_words

#: The name of each platform that imports a table, by the name of its format.
IMPORTERS = {"canvas": "Canvas", "moodle": "Moodle"}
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
#: One person's final grades, by assignment.
type Grades = Mapping[Assignment | None, FinalGrade]


class Column(NamedTuple):
    """A column of grades on the platform.

    Attributes:
        kinds: The assignments whose points are added up in this column. Only Moodle's has two.
        worth: The platform's full marks, or None if the points are not scaled.
        class_maxima: Our full marks of each assignment, for a person who has no grade in it.
    """

    title: str
    kinds: Sequence[Assignment]
    worth: float | None
    class_maxima: Mapping[Assignment, int]

    @property
    def has_id(self) -> bool:
        """Whether the title has an id, by which we recognise the column if it is renamed."""
        return _ID.search(self.title) is not None

    def list_finals(self, grades: Grades) -> list[FinalGrade]:
        """Return those of a person's `grades` that go into this column."""
        return [grades[kind] for kind in self.kinds if kind in grades]

    def is_corrected(self, grades: Grades) -> bool:
        """Return whether staff have corrected one of a person's `grades` in this column."""
        return any(final.correction for final in self.list_finals(grades))

    def sum_full_marks(self, grades: Grades) -> int:
        """Return our full marks for the person with `grades`, which may be below the class's."""
        total = 0
        for kind in self.kinds:
            total += grades[kind].max if kind in grades else self.class_maxima[kind]
        return total

    def scale(self, points: float, full_marks: int) -> str:
        """Return the cell for `points` out of `full_marks`, on the platform's scale."""
        worth = self.worth or full_marks
        return str(round_points(points * worth / full_marks))


def choose_columns(sheet: MarkSheet, form: str) -> list[Column]:
    """Return the columns for the assignments of `sheet`. Raises `IntakeError` if it is unclear."""
    roster = roster_of(sheet.roster, form)
    if form == "canvas":
        return _choose_canvas_columns(sheet, roster)
    return _choose_moodle_columns(sheet, roster)


def _choose_canvas_columns(sheet: MarkSheet, roster: Roster) -> list[Column]:
    if None in sheet.choices.titles and len(sheet.assignments) > 1:
        raise IntakeError(
            "the submissions include both MP1 and MP2; specify which assignment the column is "
            "for, as in --column mp2=TITLE"
        )
    columns = []
    for kind in sheet.assignments:
        # For a title that it does not know, Canvas offers to create a column.
        title = _find_canvas_title(sheet, roster, kind) or kind.upper()
        worth = _parse_worth(roster.maxima.get(title, ""))
        columns.append(Column(title, [kind], worth, sheet.maxima))
    if len({column.title for column in columns}) < len(columns):
        raise IntakeError(
            "both assignments would go into the same column; choose two different columns "
            "with --column"
        )
    return columns


def _find_canvas_title(sheet: MarkSheet, roster: Roster, kind: Assignment) -> str | None:
    """Return the staff's choice, or else the last table's column, or else the matching title."""
    titles = sheet.choices.titles
    chosen = titles.get(kind) or titles.get(None)
    if chosen:
        return find_chosen_column(chosen, roster)
    last = find_same_column(sheet.memory.columns.get(kind, ""), roster)
    if last:
        return last
    matches = [title for title in roster.maxima if _is_title_of(kind, title)]
    if len(matches) > 1:
        raise IntakeError(
            f"the columns {join_words(matches)} all match {kind.upper()}; choose one with --column"
        )
    return matches[0] if matches else None


def _choose_moodle_columns(sheet: MarkSheet, roster: Roster) -> list[Column]:
    """Return one column for all assignments, because Moodle imports a single grade."""
    check_worksheet(roster)
    title = roster.words.grade
    worth_text = roster.maxima.get(title, "")
    # Moodle uses no thousands separator, so a comma is a decimal mark even before three digits.
    worth = _parse_worth(worth_text.replace(",", "."))
    kinds = sheet.assignments
    total = sum(sheet.maxima[kind] for kind in kinds)
    is_sum_guessed = len(kinds) > 1 and not sheet.choices.assignments
    if is_sum_guessed and worth_text and worth != total:
        raise IntakeError(
            f"the submissions include both MP1 and MP2, which are worth {total} points "
            f"together, but the worksheet's maximum is {worth_text}; use --kind to specify which "
            "assignment the worksheet is for"
        )
    return [Column(title, kinds, worth, sheet.maxima)] if kinds else []


def _parse_worth(text: str) -> float | None:
    """Return the full marks of a column on the roster.

    Returns None if the roster has no positive number for the column, as for extra credit. Then the
    points are not scaled, because a wrong guess could multiply every grade.
    """
    worth = parse_number(text)
    if worth is None or not 0 < worth < inf:
        return None
    return round_points(worth) or None


def name_column(form: str, kinds: Iterable[Assignment], heading: str) -> str:
    """Return the key of `GradingMemory.sent` for a column. A new title does not change it."""
    return " ".join((form, *kinds, *_ID.findall(heading)))


def find_same_column(heading: str, roster: Roster | None) -> str | None:
    """Return the heading on a Canvas `roster` that has the id of `heading`, or None."""
    column_id = _ID.findall(heading)
    for other in roster_of(roster, "canvas").maxima:
        if column_id and _ID.findall(other) == column_id:
            return other
    return None


def check_worksheet(roster: Roster | None) -> None:
    """Raise `IntakeError` if Moodle grades by a scale of words, since it then ignores points."""
    for text in roster_of(roster, "moodle").maxima.values():
        is_word = text != "" and parse_number(text.replace(",", ".")) is None
        if is_word or "\n" in text:
            raise IntakeError(
                f"the assignment uses the scale {shown(', '.join(text.splitlines()))}, so Moodle "
                "cannot import points; choose the grade type Point in Moodle, and export the "
                "worksheet again"
            )


def roster_of(roster: Roster | None, form: str) -> Roster:
    """Return `roster` if the platform `form` exported it, and an empty roster otherwise."""
    return roster if roster and roster.platform == IMPORTERS[form] else Roster(())


def find_chosen_column(asked: str, roster: Roster) -> str | None:
    """Return the heading of the roster's column whose title or id is `asked`, or None for "new".

    Raises `IntakeError` if the roster has no grade columns, or if no single column matches.
    """
    if not roster.maxima:
        raise IntakeError(
            "--column selects a column in Canvas, so use the grades exported from Canvas as the "
            "roster"
        )
    for part_of in _keep_whole, _remove_id, extract_id:
        matches = [
            heading for heading in roster.maxima if plain_key(part_of(heading)) == plain_key(asked)
        ]
        if len(matches) == 1:
            return matches[0]
    if asked.casefold() == NEW_COLUMN:
        return None
    raise IntakeError(
        f"{asked!r} matches no column of the roster, or several columns; the columns are "
        f"{'; '.join(roster.maxima)}"
    )


def _keep_whole(heading: str) -> str:
    return heading


def _remove_id(heading: str) -> str:
    return _ID.sub("", heading)


def extract_id(heading: str) -> str:
    """Return the id that Canvas adds to a column's heading, or "" if there is none."""
    return "".join(_ID.findall(heading))


def _is_title_of(kind: Assignment, title: str) -> bool:
    words = re.sub(r"[\W_]+", " ", _remove_id(title).casefold())
    rest, times = re.subn(_NAMES[kind], "", words)
    return times > 0 and not _ALLOWED_WORDS.sub("", rest).strip()
