"""Carry the Canvas columns that staff have chosen from one grading of a book to the next."""

from collections.abc import Sequence
from contextlib import suppress

from ringscope.checking.course.official import Assignment
from ringscope.grading.books.mark_sheet import MarkSheet, StaffChoices
from ringscope.grading.books.memory import GradingMemory
from ringscope.grading.books.platform_columns import (
    NEW_COLUMN,
    extract_id,
    find_chosen_column,
    find_same_column,
    roster_of,
)
from ringscope.grading.books.platform_tables import check_columns
from ringscope.grading.books.stored_book import ASSIGNMENT_FILE, ROSTER_COPY, StoredBook
from ringscope.grading.students.roster import Roster, read_roster
from ringscope.support.intake.files import IntakeError


def complete_columns(book: StoredBook, given: Sequence[str], sheet: MarkSheet) -> list[str]:
    """Return the `given` values of --column, and the book's for the other assignments of `sheet`.

    Raises `IntakeError` if the roster of `sheet` lacks a stored column.
    """
    chosen = StaffChoices(columns=given).titles
    stored = StaffChoices(columns=book.options.get("columns", ())).titles
    columns = list(given)
    for kind in sheet.assignments:
        title = stored.get(kind) or stored.get(None)
        if title and kind not in chosen and None not in chosen:
            columns.append(f"{kind}={_find_title(book, kind, title, sheet.roster)}")
    return columns


def list_columns_to_store(book: StoredBook, sheet: MarkSheet) -> tuple[str, ...]:
    """Return the columns of `sheet`, and those of the book's other assignment, as `mp2=TITLE`."""
    titles = StaffChoices(columns=book.options.get("columns", ())).titles
    titles.pop(None, None)
    chosen = sheet.choices.titles
    for kind in sheet.assignments:
        if title := chosen.get(kind) or chosen.get(None):
            titles[kind] = title
    return tuple(f"{kind}={title}" for kind, title in titles.items())


def check_same_column(
    choices: StaffChoices, kinds: Sequence[Assignment], roster: Roster | None, memory: GradingMemory
) -> None:
    """Raise `IntakeError` if `choices` have another Canvas column than the book has filled so far.

    Call this for new work. Together, they suggest a final submission in the book of a checkpoint.
    """
    for kind in kinds:
        title = choices.titles.get(kind) or choices.titles.get(None)
        earlier = memory.columns.get(kind, "")
        if not (title and earlier):
            continue
        heading = find_chosen_column(title, roster_of(roster, "canvas")) or NEW_COLUMN
        if extract_id(heading) != extract_id(earlier):
            raise IntakeError(
                f"the grades so far went into the column {earlier}, but this new work is for "
                f"{title}. For another deadline, begin a new grade book or class. Otherwise change "
                "the column first, without new work"
            )


def _find_title(book: StoredBook, kind: Assignment, title: str, roster: Roster | None) -> str:
    last_roster = None
    if title.casefold() == NEW_COLUMN:
        with suppress(IntakeError, OSError):
            last_roster = read_roster(book.results / ROSTER_COPY)
    try:
        return find_stored_title(kind, title, roster, last_roster, book.memory)
    except IntakeError as error:
        raise IntakeError(
            f"{book.assignment}: {error}. Pass another --column, or delete the line `column` "
            f"from {ASSIGNMENT_FILE}"
        ) from None


def find_stored_title(
    kind: Assignment,
    title: str,
    roster: Roster | None,
    last_roster: Roster | None,
    memory: GradingMemory,
) -> str:
    """Return how `roster` calls the column `title`, which staff chose in `last_roster`.

    Raises `IntakeError` if `roster` does not have that column.
    """
    if title.casefold() == NEW_COLUMN:
        # An import of our last table may have added the column.
        if roster and last_roster:
            for heading in roster.maxima:
                if heading not in last_roster.maxima and heading.startswith(f"{kind.upper()} ("):
                    return heading
        return title
    try:
        check_columns(StaffChoices(columns=[f"{kind}={title}"]), roster)
    except IntakeError:
        if renamed := find_same_column(memory.columns.get(kind, ""), roster):
            return renamed
        raise
    return title
