"""Keep corrections from being lost when staff upload a class again.

Each upload is stored as a new class. If it lacks corrections of an earlier upload of the same class
and assignment, they are stored as `LogGrading.omitted`. They are not applied automatically, because
a student may have submitted better work since. No report is written until staff have decided.

An upload also takes over the memory of the earlier ones: the work that each correction is for, and
the grades that were exported.
"""

import gzip
from collections.abc import Iterator, Sequence
from itertools import product
from typing import Literal

import msgspec
from msgspec.structs import replace

from ringscope.grading.books.corrections import Correction
from ringscope.grading.books.earlier_grading import ChangedGrade, EarlierGrading
from ringscope.grading.books.mark_sheet import MarkSheet
from ringscope.grading.books.memory import GradingMemory
from ringscope.server.jobs.staff_choices import describe_omitted, load_class, recall, with_choices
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
    changed_grades: Sequence[ChangedGrade] = ()
    uploads: Sequence[str] = ()
    problems: Sequence[str] = ()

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
    if not (history or has_hidden):
        yield graded
        return
    recorded = [row for _, known in history for row in known.corrections]
    choices = replace(
        sheet.choices, corrections=list(_recall_origins(graded.entered, recorded, sheet))
    )
    names = _recall_names(sheet, history)
    omitted = _list_omitted(replace(sheet, choices=choices, memory=names), history)
    uploads = [stored for stored, known in history if known.maxima.keys() & sheet.assignments]
    memory = _recall_uploads(uploads) if uploads else sheet.memory
    if uploads and uploads[0].sheet:
        memory = memory.merge(EarlierGrading.of(uploads[0].sheet).recall_replaced_work(sheet))
    settings = sheet.settings
    if settings:
        settings = replace(settings, changed=_list_changed_settings(sheet, uploads))
    grading, book = load_class(graded.content, graded.book)
    grading = replace(
        grading,
        sheet=replace(sheet, settings=settings, memory=memory.merge(names)),
        omitted=omitted,
        has_hidden_corrections=has_hidden,
        changed_grades=list_changed_grades(sheet, uploads),
    )
    yield with_choices(grading, book and replace(book, settings=settings), choices)


def _recall_names(
    sheet: MarkSheet, history: Sequence[tuple[StaffDecisions, EarlierGrading]]
) -> GradingMemory:
    memory = GradingMemory()
    for stored, known in reversed(history):
        assert stored.sheet is not None
        memory = memory.merge(GradingMemory(former_names=stored.sheet.memory.former_names))
        memory = memory.merge(known._recall_names(sheet))
    return memory


def _recall_uploads(uploads: Sequence[StaffDecisions]) -> GradingMemory:
    memory = GradingMemory()
    for stored in reversed(uploads):
        if stored.sheet:
            memory = memory.merge(recall(stored.sheet))
    return memory


def _is_repetition(sheet: MarkSheet, earlier: MarkSheet) -> bool:
    return EarlierGrading.of(sheet).has_same_results(EarlierGrading.of(earlier))


def list_changed_grades(sheet: MarkSheet, uploads: Sequence[StaffDecisions]) -> list[ChangedGrade]:
    """Compare `sheet` with the last upload. A repeated upload keeps that upload's changes."""
    if not (uploads and (last := uploads[0].sheet)):
        return []
    if _is_repetition(sheet, last):
        return list(uploads[0].changed_grades)
    return EarlierGrading.of(last).list_changed_grades(sheet)


def _list_changed_settings(sheet: MarkSheet, uploads: Sequence[StaffDecisions]) -> list[str]:
    """Return the settings that differ from the last upload, and the files that `sheet` lacks.

    The server does not keep the staff's files, so a forgotten file is reported until it is back.
    """
    assert sheet.assignment is not None
    changed = []
    earlier = [stored.sheet for stored in uploads if stored.sheet]
    if earlier and (last := earlier[0].assignment):
        differences = sheet.assignment.list_changes(last)
        if not differences and _is_repetition(sheet, earlier[0]):
            differences = list(last.changed)
        changed += differences
    present = _list_staff_files(sheet)
    for other in earlier:
        if other.work_form in ("", sheet.work_form):
            changed += (name for name in _list_staff_files(other) if name not in present)
    return list(dict.fromkeys((*changed, *sheet.assignment.changed)))


def _list_staff_files(sheet: MarkSheet) -> list[str]:
    files = {"roster": sheet.roster is not None}
    if settings := sheet.settings:
        files["skeleton"] = bool(settings.skeleton)
        files["tests"] = bool(settings.tests)
        files["staff MP1"] = bool(settings.has_staff_mp1)
    return [name for name, is_present in files.items() if is_present]


def _recall_origins(
    entered: Sequence[Correction], recorded: Sequence[Correction], sheet: MarkSheet
) -> Iterator[Correction]:
    """Yield the `entered` rows, with the assignment and maximum that they had when last uploaded.

    Otherwise a table that leaves them out would apply MP1's late penalty to MP2.
    """
    origins: dict[Correction, Correction] = {}
    for row in sorted(recorded, key=lambda row: row.assignment not in sheet.assignments):
        for kind, full_marks in product((None, row.assignment), (None, row.max)):
            origins.setdefault(replace(row, assignment=kind, max=full_marks), row)
    for row in entered:
        yield replace(origins.get(replace(row, work=()), row), work=row.work)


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
    entered = set(sheet.bound_corrections)
    current = entered - replaced
    omitted = list[Correction]()
    declined = set[Correction]()
    for stored, known in history:
        rows = [row for row in (*known.corrections, *stored.omitted) if row not in declined]
        # A correction stays valid if staff stop exporting its assignment.
        maxima = {row.assignment: row.max or 0 for row in rows if row.assignment}
        known = replace(known, maxima={**maxima, **known.maxima}, corrections=rows)
        newer = replace(sheet.choices, corrections=[*omitted, *current])
        # If a student was renamed, staff have declined the row under the new name.
        missed = known.list_omitted(replace(sheet, choices=newer))
        omitted[:0] = (row for row in missed if row not in declined)
        declined.update(stored.declined)
    return [row for row in omitted if row not in entered]


@task("logs")
def offer_corrections(
    context: TaskContext, before: bytes, after: bytes, content: bytes, stored_book: bytes
) -> Iterator[GradedUpload]:
    """Yield the class `content` again, if a change to an earlier upload changes what it omits.

    `before` and `after` are the stored content of that earlier upload.
    """
    edited = StaffDecisions.read(after)
    stored = StaffDecisions.read(content)
    old_sheet = StaffDecisions.read(before).sheet
    if not (old_sheet and edited.sheet and stored.sheet):
        return
    known = EarlierGrading.of(edited.sheet)
    old = set(old_sheet.bound_corrections)
    if not known.is_same_class(stored.sheet):
        return
    undone = old.difference(known.corrections)
    added = replace(known, corrections=[row for row in known.corrections if row not in old])
    omitted = [row for row in stored.omitted if row not in undone]
    omitted += added.list_omitted(stored.sheet)
    omitted += (row for row, _ in added.list_changed(stored.sheet))
    if omitted != list(stored.omitted):
        grading, book = load_class(content, stored_book)
        # The earlier upload knows which work its new corrections are for.
        sheet = replace(stored.sheet, memory=recall(edited.sheet).merge(recall(stored.sheet)))
        yield with_choices(replace(grading, sheet=sheet, omitted=omitted), book, sheet.choices)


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
