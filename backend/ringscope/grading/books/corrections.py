"""Read the table in which staff override individual grades. Regrading keeps its rows.

A grade book's own table has one more column, which `stamped_table` writes and explains.
"""

import csv
import logging
import re
from collections.abc import Mapping, Sequence
from io import StringIO
from pathlib import Path
from typing import Annotated, Literal, NamedTuple

import msgspec

from ringscope.checking.course.official import Assignment
from ringscope.grading.books.formats import round_points
from ringscope.grading.students.tables import plain_key, rows_of, table_text
from ringscope.grading.submissions.work_digest import DIGEST_LENGTH, NO_WORK, STAMP_PREFIX
from ringscope.support.intake.files import IntakeError
from ringscope.support.phrasing import blank_unprintable

#: The file name of the table in a grade book, and its initial content.
CORRECTIONS_FILE = "corrections.csv"
NO_CORRECTIONS = "student,assignment,points,reason\n"
_HEADINGS = {
    "student": ("id", "student", "name", "login", "netid", "email"),
    "points": ("points", "grade", "score"),
    "reason": ("reason", "comment", "note", "why"),
    "assignment": ("assignment", "kind"),
}
_STATUS_WORDS: dict[str, Literal["excused", "dropped"]] = {
    "ex": "excused",
    "excused": "excused",
    "dropped": "dropped",
}
_ASSIGNMENTS: dict[str, Assignment | None] = {"": None, "mp1": "mp1", "mp2": "mp2"}
#: A number of points. A sign is not allowed, because a spreadsheet saves +5 as 5, so a bonus would
#: look like a grade. 1,000 is not allowed either, because it can mean one or a thousand.
_POINTS = re.compile(r"(?![1-9][.,]000$)(\d{1,4}([.,]\d*)?|[.,]\d+)")
_DECIMAL_COMMA = r"\d+,\d\d?( of \d+)?( for [\w :.]+)?"
#: Points with their maximum. A slash is not allowed, because a spreadsheet turns 3/90 into a date.
_WITH_MAXIMUM = re.compile(r"(?i)([\d.,]+)\s*(?:out )?of\s*([1-9]\d{0,6})")
_DIGEST = rf"[0-9a-f]{{{DIGEST_LENGTH}}}"
_RESULT = rf"(?:{_DIGEST}(?::\d{{1,7}}(?:\.\d+)?)?|{NO_WORK})"
#: Points with the results that they are for, as in `45 for 3fa9c1d2:50`.
_WITH_WORK = re.compile(rf"(?i)(.{{1,40}}?)\s+for((?:\s+{_RESULT})+)")
#: A cell of the column that a grade book adds. Only the heading has no points.
SEEN_CELL = re.compile(
    rf'(?<=[,;\t|])("?)seen:(?: (?P<points>[\w.]+) for)?'
    rf"(?P<names>(?: (?:{_RESULT}|{STAMP_PREFIX}{_DIGEST}))*)\1(?=[,;\t|\r\n]|\Z)"
)
#: In `Correction.work`, this stands for the work of the grading to which a client sends it.
CURRENT_WORK = "current"
_Text = Annotated[str, msgspec.Meta(min_length=1, max_length=1000)]


class Correction(msgspec.Struct, frozen=True):
    """A decision by staff that overrides a student's points.

    Attributes:
        student: The student's name, id, login or email address.
        points: The new points, or "excused" or "dropped". Points are on Ringscope's scale, usually
            out of 90, whatever the maximum on the learning platform is.
        assignment: If this is None, new points apply to the class's only assignment, and "excused"
            or "dropped" applies to all assignments.
        max: The full marks that `points` refer to, or None if that is not recorded yet.
        work: What the author of this correction has seen: "current", or the work and its points as
            in `3fa9c1d2:50`. Without it, a correction is for the last grading before its entry.
    """

    student: _Text
    points: Annotated[float, msgspec.Meta(ge=0, le=10_000)] | Literal["excused", "dropped"]
    reason: _Text
    assignment: Assignment | None = None
    max: Annotated[int, msgspec.Meta(ge=1)] | None = None
    work: tuple[_Text, ...] = ()

    def __post_init__(self) -> None:
        if self.given is not None:
            msgspec.structs.force_setattr(self, "points", round_points(self.given))

    @property
    def given(self) -> float | None:
        """The new points, or None if the student is excused or has dropped the course."""
        return None if isinstance(self.points, str) else self.points

    def bind(self, maxima: Mapping[Assignment, int]) -> "Correction":
        """Return a copy with the assignment and maximum filled in, where they are missing.

        `maxima` has the full marks of the assignments for which the correction was entered. The
        assignment stays open if there are several, or if the student has dropped the course.
        The copy has no `work`, because a grading's memory records that.
        """
        kind = self.assignment
        if kind is None and len(maxima) == 1 and self.points != "dropped":
            [kind] = maxima
        maximum = self.max
        if not maximum and kind and self.given is not None:
            maximum = maxima.get(kind)
        return msgspec.structs.replace(self, assignment=kind, max=maximum or None, work=())

    def note(self, graded: float | None, most: int) -> str:
        """Return a sentence that explains this correction to the student.

        `graded` is the points before the correction, if there were any. `most` is the full marks.
        """
        if self.points == "excused":
            decision = "Excused"
        elif self.points == "dropped":
            decision = "Has dropped the course"
        else:
            before = "" if graded is None else f" from {graded}"
            decision = f"Corrected by staff{before} to {self.points} of {most} points"
        return blank_unprintable(f"{decision}: {self.reason.rstrip('.')}.")


def read_corrections(path: Path) -> list[Correction]:
    """Read a CSV table with the columns student, points, reason and, optionally, assignment.

    Raises `IntakeError` if the heading or a row is invalid.
    """
    try:
        text = table_text(path)
    except IntakeError as error:
        raise IntakeError(f"{path.name}: {error}") from None
    return [row.correction for row in parse_table(text, path.name) if row.correction]


class _TableRow(NamedTuple):
    """A row that ends on `line` and fills `width` columns. The heading has no `correction`."""

    line: int
    width: int
    layout: "_Layout"
    correction: Correction | None = None


def parse_table(text: str, name: str) -> list[_TableRow]:
    """Parse a table of corrections. `name` identifies the table in an `IntakeError`."""
    lines = StringIO(text, newline="").readlines()
    seen_cells = {number: SEEN_CELL.search(line) for number, line in enumerate(lines, 1)}
    try:
        headings = [key for keys in _HEADINGS.values() for key in keys]
        rows = rows_of(SEEN_CELL.sub("", text), headings)
    except csv.Error as error:
        raise IntakeError(f"{name}: {error}") from None
    if not rows:
        return []
    heading, *body = rows
    stamp_cell = seen_cells[heading.line]
    width = _count_columns(heading.cells)
    layout = _Layout(heading.cells[:width] if stamp_cell else heading.cells)
    table = [_TableRow(heading.line, width, layout)]
    if not layout.is_complete:
        raise IntakeError(f"{name}: its first row must be {NO_CORRECTIONS.strip()}")
    for line, cells in body:
        location = f"{name}, line {line}"
        width = _count_columns(cells)
        layout.join_decimal_comma(cells, location)
        layout.join_reason(cells)
        try:
            correction = layout.parse(cells)
        except IntakeError as error:
            raise IntakeError(f"{location}: {error}") from None
        seen = _list_seen(correction, seen_cells[line], stamp_cell)
        work = tuple(dict.fromkeys((*correction.work, *seen)))
        table.append(_TableRow(line, width, layout, msgspec.structs.replace(correction, work=work)))
    return table


def _count_columns(cells: Sequence[str]) -> int:
    return max((number for number, cell in enumerate(cells, 1) if cell), default=0)


def _list_seen(
    row: Correction, cell: re.Match[str] | None, stamp_cell: re.Match[str] | None
) -> list[str]:
    """Return what the book's column says that the author of `row` has seen."""
    if cell and cell["points"] == str(row.points):
        return cell["names"].split()
    # A new row that names its work was pasted from another table.
    is_pasted = row.work and not cell
    if stamp_cell and not is_pasted:
        return stamp_cell["names"].split()
    return []


class _Layout:
    """The columns of a table of corrections, which may come in any order.

    Staff often type the table by hand, and do not quote a cell that contains a comma. The `join_`
    methods repair such a row in place.
    """

    def __init__(self, headings: Sequence[str]) -> None:
        found = [plain_key(heading) for heading in headings]
        self._width = len(headings)
        # A field can have several columns, such as a name and an id.
        self._columns: dict[str, list[int]] = {}
        for field, keys in _HEADINGS.items():
            self._columns[field] = [found.index(key) for key in keys if key in found]

    @property
    def is_complete(self) -> bool:
        return all(self._columns[field] for field in ("student", "points", "reason"))

    def join_decimal_comma(self, cells: list[str], location: str) -> None:
        """Join points such as `67,5` into one cell, unless the row is also valid as it is."""
        start = self._columns["points"][0]
        parts = cells[start : start + 2]
        if len(parts) < 2:
            return
        joined = ",".join(parts)
        may_be_split = len(cells) > self._width or start + 1 in self._columns["reason"]
        if not may_be_split or not re.fullmatch(_DECIMAL_COMMA, joined):
            return
        if self._is_valid_as_written(cells):
            logging.getLogger("ringscope.support.intake").warning(
                "%s: %s is read as two columns: %s points, and the reason %s. If you mean one "
                "number, write a decimal point instead of the comma",
                location, joined, *parts,
            )  # fmt: skip
        else:
            cells[start : start + 2] = [joined]

    def _is_valid_as_written(self, cells: Sequence[str]) -> bool:
        """Return whether a CSV row parses as a correction as it is, with no cells left over.

        This decides what `67,5` means in the row. If the result is true, it means 67 points with
        the reason "5", such as a ticket number. Otherwise it means 67.5 points.
        """
        try:
            self.parse(cells)
        except IntakeError:
            return False
        last_known = max(column for columns in self._columns.values() for column in columns)
        return not any(cells[last_known + 1 :])

    def join_reason(self, cells: list[str]) -> None:
        """If the reason is the last column, add any surplus cells to it."""
        last = self._width - 1
        if self._columns["reason"] == [last]:
            cells[last:] = [", ".join(cell for cell in cells[last:] if cell)]

    def format(self, row: Correction) -> list[str]:
        """Return the cells of `row`, without its work."""
        values = {
            "student": row.student,
            "assignment": row.assignment or "",
            "points": f"{row.points} of {row.max}" if row.max else str(row.points),
            "reason": row.reason,
        }
        cells = [""] * self._width
        for field, columns in self._columns.items():
            if columns:
                cells[columns[0]] = values[field]
        return cells

    def parse(self, cells: Sequence[str]) -> Correction:
        return _parse_correction(
            student=self._read(cells, "student"),
            points=self._read(cells, "points"),
            reason=self._read(cells, "reason"),
            assignment=self._read(cells, "assignment"),
        )

    def _read(self, cells: Sequence[str], field: str) -> str:
        """Return the first non-empty cell in the columns of `field`, or "" if there is none."""
        for column in self._columns[field]:
            if column < len(cells) and cells[column]:
                return cells[column]
        return ""


def _parse_correction(student: str, points: str, reason: str, assignment: str) -> Correction:
    if plain_key(assignment) not in _ASSIGNMENTS:
        raise IntakeError(f"the assignment must be mp1, mp2 or empty, not {assignment[:40]!r}")
    work: tuple[str, ...] = ()
    if with_work := _WITH_WORK.fullmatch(points):
        points = with_work[1]
        work = tuple(with_work[2].lower().split())
    full_marks = None
    if with_maximum := _WITH_MAXIMUM.fullmatch(points):
        points = with_maximum[1]
        full_marks = int(with_maximum[2])
    new_points = _parse_points(points)
    if not student:
        raise IntakeError("the student is missing; fill in that column")
    if not reason:
        raise IntakeError("the reason is missing; fill in that column")
    kind = _ASSIGNMENTS[plain_key(assignment)]
    return Correction(student[:1000], new_points, reason[:1000], kind, full_marks, work)


def _parse_points(text: str) -> float | Literal["excused", "dropped"]:
    if _POINTS.fullmatch(text):
        return float(text.replace(",", "."))
    if text.casefold() in _STATUS_WORDS:
        return _STATUS_WORDS[text.casefold()]
    raise IntakeError(
        f"the points must be a number, `excused` or `dropped`, not {text[:40]!r}. A number is the "
        "new grade in Ringscope's points: for example, write 67.5 to give 75 % of 90 points"
    )
