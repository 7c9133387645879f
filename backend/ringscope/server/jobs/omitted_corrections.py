"""Keep corrections from being lost when staff upload a class again.

Each upload is stored as a new class. If it lacks corrections of an earlier upload of the same class
and assignment, they are stored as `LogGrading.omitted`. They are not applied automatically, because
a student may have submitted better work since. No report is written until staff have decided.
"""

import gzip
from collections.abc import Iterator, Sequence
from itertools import product
from typing import Literal

import msgspec
from msgspec.structs import replace

from ringscope.grader import Correction, EarlierGrading, MarkSheet
from ringscope.server.jobs.staff_choices import describe_omitted, load_class, with_choices
from ringscope.server.jobs.task import TaskContext, task
from ringscope.server.problems import conflict
from ringscope.server.storage.log_storage import GradedUpload

Decision = Literal["apply", "decline"]


class StaffDecisions(msgspec.Struct, frozen=True):
    """The fields of a stored `LogGrading` that concern corrections. They are quick to read."""

    id: str
    sheet: MarkSheet | None = None
    omitted: Sequence[Correction] = ()
    declined: Sequence[Correction] = ()
    warnings: Sequence[str] = ()

    @classmethod
    def read(cls, content: bytes) -> "StaffDecisions":
        """Read the fields from a `LogGrading` that is given as gzipped JSON."""
        return msgspec.json.decode(gzip.decompress(content), type=cls)

    def check_complete(self) -> None:
        """Raise `ProblemError` if staff have not yet decided about omitted corrections."""
        if self.omitted:
            raise conflict(
                f"{describe_omitted(self.omitted)} The page is /grade/{self.id}. Without a "
                'browser, post {"decision": "apply"} or {"decision": "decline"} to '
                f"/api/grade-log/{self.id}/omitted, and then get the report of that grading.",
                "omitted-corrections",
            )


@task("logs")
def mark_omitted(
    context: TaskContext, graded: GradedUpload, earlier: Sequence[bytes], has_hidden: bool
) -> Iterator[GradedUpload]:
    """Yield the class `graded`, with its omitted corrections, and changed settings and grades.

    `earlier` has the stored content of the uploader's classes, newest first. `has_hidden` is true
    if other classes have corrections for this assignment, which the uploader may not see.
    """
    sheet = StaffDecisions.read(graded.content).sheet
    assert sheet is not None
    history = []
    for content in earlier:
        context.yield_now()
        stored = StaffDecisions.read(content)
        if stored.sheet and (known := EarlierGrading.of(stored.sheet)).is_same_class(sheet):
            history.append((stored, known))
    recorded = [row for _, known in history for row in known.corrections]
    rows = [*_recall_origins(graded.entered, recorded, sheet)]
    choices = replace(sheet.choices, corrections=rows)
    omitted = _list_omitted(replace(sheet, choices=choices), history)
    changed = _list_changed_settings(sheet, [stored for stored, _ in history])
    last = next((known for _, known in history if known.maxima.keys() & sheet.assignments), None)
    grades = last.list_changed_grades(sheet) if last else []
    if omitted or changed or grades or has_hidden or rows != [*graded.entered]:
        grading, book = load_class(graded.content, graded.book)
        settings = sheet.settings and replace(sheet.settings, changed=changed)
        grading = replace(grading, sheet=replace(sheet, settings=settings))
        book = book and replace(book, settings=settings)
        grading = replace(
            grading, omitted=omitted, has_hidden_corrections=has_hidden, changed_grades=grades
        )
        graded = with_choices(grading, book, choices)
    yield graded


def _list_changed_settings(sheet: MarkSheet, history: Sequence[StaffDecisions]) -> list[str]:
    for stored in history:
        earlier = stored.sheet.assignment if stored.sheet else None
        if earlier and sheet.assignment and {*earlier.kinds} & {*sheet.assignments}:
            return sheet.assignment.list_changes(earlier)
    return []


def _recall_origins(
    entered: Sequence[Correction], recorded: Sequence[Correction], sheet: MarkSheet
) -> Iterator[Correction]:
    """Return the `entered` rows, with the assignment and maximum that they had when last uploaded.

    Otherwise a table that leaves them out would apply MP1's late penalty to MP2.
    """
    origins: dict[Correction, Correction] = {}
    for row in sorted(recorded, key=lambda row: row.assignment not in sheet.assignments):
        for kind, full_marks in product((None, row.assignment), (None, row.max)):
            origins.setdefault(replace(row, assignment=kind, max=full_marks), row)
    return (origins.get(row, row) for row in entered)


def _list_applied(stored: StaffDecisions) -> list[Correction]:
    decided = stored.sheet.decisions.of if stored.sheet else {}
    return [row for rows in decided.values() for row in rows.values()]


def _list_omitted(
    sheet: MarkSheet, history: Sequence[tuple[StaffDecisions, EarlierGrading]]
) -> list[Correction]:
    """Return the newest correction of each grade that `sheet` omits, unless it was declined."""
    # An uploaded table may still have a row that staff have replaced on the page since.
    replaced = set[Correction]()
    for stored, known in reversed(history):
        replaced.update(stored.declined, known.corrections)
        replaced.difference_update(() if stored.omitted else _list_applied(stored))
    entered = {*sheet.bound_corrections}
    current = entered - replaced
    omitted, declined = list[Correction](), set[Correction]()
    for stored, known in history:
        rows = [row for row in (*known.corrections, *stored.omitted) if row not in declined]
        # A correction stays valid if staff stop exporting its assignment.
        maxima = {row.assignment: row.max or 0 for row in rows if row.assignment}
        known = replace(known, maxima={**maxima, **known.maxima}, corrections=rows)
        newer = replace(sheet.choices, corrections=[*omitted, *current])
        omitted[:0] = known.list_omitted(replace(sheet, choices=newer))
        declined.update(stored.declined)
    return [row for row in omitted if row not in entered]


@task("logs")
def offer_corrections(
    context: TaskContext, before: bytes, after: bytes, content: bytes, stored_book: bytes
) -> Iterator[GradedUpload]:
    """Yield the class `content` again, if a change to an earlier upload changes what it omits.

    `before` and `after` are the stored content of that earlier upload.
    """
    edited, stored = StaffDecisions.read(after), StaffDecisions.read(content)
    old_sheet = StaffDecisions.read(before).sheet
    if not (old_sheet and edited.sheet and stored.sheet):
        return
    known, old = EarlierGrading.of(edited.sheet), {*old_sheet.bound_corrections}
    if not known.is_same_class(stored.sheet):
        return
    undone = old.difference(known.corrections)
    added = replace(known, corrections=[row for row in known.corrections if row not in old])
    omitted = [row for row in stored.omitted if row not in undone]
    omitted += added.list_omitted(stored.sheet)
    omitted += (row for row, _ in added.list_changed(stored.sheet))
    if omitted != [*stored.omitted]:
        grading, book = load_class(content, stored_book)
        yield with_choices(replace(grading, omitted=omitted), book, stored.sheet.choices)


@task("logs")
def settle_omitted(
    context: TaskContext, content: bytes, stored_book: bytes, decision: Decision
) -> Iterator[GradedUpload]:
    """Yield a stored class again, with its omitted corrections applied or declined."""
    grading, book = load_class(content, stored_book)
    assert grading.sheet is not None
    choices = grading.sheet.choices
    if decision == "apply":
        choices = replace(choices, corrections=[*choices.corrections, *grading.omitted])
    else:
        grading = replace(grading, declined=[*grading.declined, *grading.omitted])
    yield with_choices(replace(grading, omitted=()), book, choices)
