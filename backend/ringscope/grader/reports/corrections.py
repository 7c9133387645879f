"""What staff decide about single grades, as a table that outlasts each grading."""

import csv
import re
from collections.abc import Sequence
from pathlib import Path
from typing import Annotated, Literal

import msgspec

from ringscope.course.official import Assignment
from ringscope.intake import IntakeError
from ringscope.intake.tables import plain_key, rows_of, table_text
from ringscope.phrasing import blank_unprintable

#: The name of the table in a grade book, and what it has before staff add to it.
CORRECTIONS_FILE, NO_CORRECTIONS = "corrections.csv", "student,assignment,points,reason\n"
_HEADINGS = {
    "student": ("id", "student", "name", "login", "netid", "email"),
    "points": ("points", "grade", "score"),
    "reason": ("reason", "comment", "note", "why"),
    "assignment": ("assignment", "kind"),
}
_WORDS: dict[str, Literal["excused", "dropped"]] = {
    "ex": "excused",
    "excused": "excused",
    "dropped": "dropped",
}
_ASSIGNMENTS: dict[str, Assignment | None] = {"": None, "mp1": "mp1", "mp2": "mp2"}
_Text = Annotated[str, msgspec.Meta(min_length=1, max_length=1000)]


class Correction(msgspec.Struct, frozen=True):
    """A decision of staff that replaces a student's points.

    student: a name, id, login or address.
    assignment: None: the only one of the class, or all if the student is excused or has dropped.
    """

    student: _Text
    points: Annotated[int, msgspec.Meta(ge=0, le=10_000)] | Literal["excused", "dropped"]
    reason: _Text
    assignment: Assignment | None = None

    def note(self, graded: int | None) -> str:
        """Return the sentence for the student, who had `graded` points."""
        before = "" if graded is None else f" from {graded}"
        what = {"excused": "Excused", "dropped": "Has dropped the course"}.get(
            str(self.points), f"Corrected by staff{before} to {self.points} points"
        )
        return blank_unprintable(f"{what}: {self.reason.rstrip('.')}.")


def read_corrections(path: Path) -> list[Correction]:
    """Read a table with the columns of `NO_CORRECTIONS`; raises `IntakeError`."""
    try:
        rows = rows_of(table_text(path), [key for keys in _HEADINGS.values() for key in keys])
    except (IntakeError, csv.Error) as error:
        raise IntakeError(f"{path.name}: {error}") from None
    headings = [plain_key(cell) for row in rows[:1] for cell in row.cells]
    places = {
        what: [headings.index(key) for key in keys if key in headings]
        for what, keys in _HEADINGS.items()
    }
    if rows and not (places["student"] and places["points"] and places["reason"]):
        raise IntakeError(f"{path.name}: its first row must be {NO_CORRECTIONS.strip()}")
    corrections = []
    for line, cells in rows[1:]:
        if places["reason"] == [last := len(headings) - 1]:  # typed with commas, without quotes
            cells[last:] = [", ".join(filter(None, cells[last:]))]
        try:
            corrections.append(_correction(*(_cell(cells, places[what]) for what in _HEADINGS)))
        except IntakeError as error:
            raise IntakeError(f"{path.name}, line {line}: {error}") from None
    return corrections


def _cell(cells: Sequence[str], places: Sequence[int]) -> str:
    return next((cells[place] for place in places if place < len(cells) and cells[place]), "")


def _correction(student: str, points: str, reason: str, assignment: str) -> Correction:
    if plain_key(assignment) not in _ASSIGNMENTS:
        raise IntakeError(f"the assignment is mp1, mp2 or empty, not {assignment[:40]!r}")
    # A spreadsheet saves +5 as 5, so a difference could not be told from a grade.
    whole = re.fullmatch(r"(\d{1,4})([.,]00?)?", points)
    if not whole and points.casefold() not in _WORDS:
        raise IntakeError(
            f"the points are the new grade as a whole number, or excused, or dropped, not "
            f"{points[:40]!r}"
        )
    if not (student and reason):
        raise IntakeError(f"it names no {'reason' if student else 'student'}; add one")
    new = int(whole[1]) if whole else _WORDS[points.casefold()]
    return Correction(student[:1000], new, reason[:1000], _ASSIGNMENTS[plain_key(assignment)])
