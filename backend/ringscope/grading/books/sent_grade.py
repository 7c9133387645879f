"""Detect a grade that staff have changed on the platform, so that an import does not undo it.

Nobody tells us whether a table was imported. So a grade in the roster is the staff's own if it is
not one of our grades. It is replaced only after a decision: a new correction, or the staff's
consent to replace the values that the roster has now.
"""

from collections.abc import Sequence

import msgspec

from ringscope.support.intake.values import UnreadableError, read_number


class SentGrade(msgspec.Struct, frozen=True, omit_defaults=True):
    """What the tables for a platform have said about one student's grade in one column.

    Attributes:
        cell: Our latest grade, on the platform's scale.
        points: Identifies that grade on any scale. It is "" if an older release wrote the table.
        earlier: Our earlier cells, which the platform may still have.
        found: Another value of the platform that `cell` may replace, or None.
        overruled: The `points` that staff have replaced on the platform.
        table: The number of the first table with `cell`, while the platform is not known to have
            that grade. It is 0 if the platform may have got the same value in another way.
        approved: A value of the platform that staff have allowed us to replace, or None.
        roster: Identifies the roster's column at the time of our last row for this student, or "".
    """

    cell: str
    points: str = ""
    earlier: Sequence[str] = ()
    found: str | None = None
    overruled: Sequence[str] = ()
    table: int = 0
    approved: str | None = None
    roster: str = ""

    @property
    def is_overruled(self) -> bool:
        """Whether the grade on the platform is newer than ours, and must not be replaced."""
        return self.points in self.overruled

    def is_ours(self, value: str) -> bool:
        """Return whether the platform's `value` may come from one of our tables."""
        return any(is_same_grade(value, cell) for cell in (self.cell, *self.earlier))

    def may_replace(self, value: str | None) -> bool:
        """Return whether the platform's `value` is no grade, is ours, or is approved."""
        if not value or self.is_ours(value):
            return True
        return self.approved is not None and is_same_grade(value, self.approved)

    def update(self, cell: str, points: str, existing: str | None) -> "SentGrade":
        """Return the state after a grading that gives `cell` and `points`.

        `existing` is the grade in the roster, or None if the roster says nothing about it.
        """
        last_points = self.points
        if not last_points and is_same_grade(self.cell, cell):
            last_points = points
        found = self.found
        overruled = list(self.overruled)
        if existing is not None and not self._was_found(existing):
            if is_same_grade(existing, cell) and points not in overruled:
                return SentGrade(cell, points)  # The platform already has the new grade.
            if is_same_grade(existing, self.cell) and last_points not in overruled:
                return SentGrade(cell, points, [self.cell])  # Our last table was imported.
            if not self.is_ours(existing):
                overruled.append(last_points)
                # The change was made to our last grade. It says nothing against a newer one.
                found = existing if points != last_points else None
        all_cells = dict.fromkeys((*self.earlier, self.cell))
        earlier = [value for value in all_cells if value != cell]
        return SentGrade(cell, points, earlier, found, list(dict.fromkeys(overruled)))

    def _was_found(self, value: str) -> bool:
        return self.found is not None and is_same_grade(value, self.found)


def is_excused(grade: str | None) -> bool:
    """Return whether a platform's `grade` says that the student is excused."""
    return (grade or "").casefold() in ("ex", "excused")


def is_same_grade(before: str, after: str) -> bool:
    """Return whether two cells are the same grade, such as 90.00 and 90."""
    if is_excused(after):
        return is_excused(before)
    if before == after:
        return True
    number = parse_number(before)
    return number is not None and number == parse_number(after)


def parse_number(text: str) -> float | None:
    """Return the number in a platform's cell, or None if it is not a number."""
    try:
        return read_number(text)
    except UnreadableError:
        return None
