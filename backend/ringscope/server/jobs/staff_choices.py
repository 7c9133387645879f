"""Apply the staff's choices, such as corrections, to a class's grades and result pages."""

import gzip
import hashlib
from collections.abc import Iterable, Iterator, Mapping, Sequence
from pathlib import Path

import msgspec
from msgspec.structs import replace

from ringscope.grading.books.corrections import Correction, read_corrections
from ringscope.grading.books.earlier_grading import EarlierGrading
from ringscope.grading.books.grade_book import GradeBook
from ringscope.grading.books.grade_rules import describe_excess, is_far_above_maximum
from ringscope.grading.books.mark_sheet import MarkSheet, StaffChoices
from ringscope.grading.books.memory import GradingMemory
from ringscope.grading.books.person_mark import CountedWork
from ringscope.grading.books.platform_tables import PlatformTable, check_columns, platform_tables
from ringscope.grading.books.remember import remember
from ringscope.grading.students.earlier_rosters import list_entries, with_earlier
from ringscope.grading.students.roster import Roster, read_roster
from ringscope.grading.submissions.logs.grade import GradedLogSet
from ringscope.server.jobs.student_links import list_links, list_pages
from ringscope.server.jobs.task import TaskContext, task
from ringscope.server.problems import as_invalid, conflict, invalid
from ringscope.server.storage.class_summary import summarize_class
from ringscope.server.storage.log_storage import GradedUpload
from ringscope.server.wire.submissions import CorrectedWork, LogGrading, LogSetGrade
from ringscope.support.intake.files import IntakeError
from ringscope.support.phrasing import blank_unprintable

CHANGED_MEANWHILE_MESSAGE = (
    "this class was changed in another window, or by somebody else; reload it, and then repeat "
    "your change"
)


class ClassFacts(msgspec.Struct, frozen=True):
    """The fields of a stored `LogGrading` without its rows of grades. They are quick to read."""

    id: str
    sheet: MarkSheet | None = None
    warnings: Sequence[str] = ()
    problems: Sequence[str] = ()
    exports: Sequence[PlatformTable] = ()
    uploads: Sequence[str] = ()
    hand_in: int = 0

    @classmethod
    def read(cls, content: bytes) -> "ClassFacts":
        """Read the fields from a `LogGrading` that is given as gzipped JSON."""
        return msgspec.json.decode(gzip.decompress(content), type=cls)


def uploaded_tables(
    files: Mapping[str, Mapping[str, str]], choices: StaffChoices, roster: Roster | None = None
) -> tuple[Roster | None, StaffChoices]:
    """Read the uploaded class roster and grade corrections, if there are any.

    `files` maps each form field to its uploads, as {file name: saved path}. The saved files are
    renamed to `roster` and `corrections`. `roster` is the class's last one. Returns the newest
    roster, and `choices` with the uploaded corrections. Raises `IntakeError` if a file is invalid.
    """
    paths = {}
    for field in "roster", "corrections":
        if len(uploads := files.get(field, {})) > 1:
            raise IntakeError(f"the field `{field}` must contain one file, not {len(uploads)}")
        for path in map(Path, uploads.values()):
            # Error messages show the file name, so it should be meaningful.
            paths[field] = path.rename(path.with_name(field))
    if "roster" in paths:
        roster = with_earlier(read_roster(paths["roster"]), list_entries(roster))
    check_columns(choices, roster)
    if "corrections" in paths:
        choices = replace(choices, corrections=read_corrections(paths["corrections"]))
    return roster, choices


@task("logs")
def apply_choices(
    context: TaskContext,
    content: bytes,
    stored_book: bytes,
    choices: StaffChoices,
    previous: StaffChoices | None = None,
    uploads: int | None = None,
) -> Iterator[GradedUpload]:
    """Yield a stored grading again, with the staff's choices replaced by `choices`.

    `content` is a `LogGrading` and `stored_book` is a `GradeBook`, both as gzipped JSON.
    `stored_book` is empty if logs were graded and not programs. Raises `ProblemError` if the stored
    choices differ from `previous`, or if the number of the class's uploads is not `uploads`. None
    skips a comparison.
    """
    grading, book = load_class(content, stored_book)
    assert grading.sheet is not None
    if previous and msgspec.json.encode(previous) != msgspec.json.encode(grading.sheet.choices):
        raise conflict(CHANGED_MEANWHILE_MESSAGE, "outdated")
    if uploads not in (None, len(grading.uploads)):
        raise conflict(CHANGED_MEANWHILE_MESSAGE, "outdated")
    _check_new_corrections(choices.corrections, grading.sheet)
    has_seen_grades = previous or uploads is not None or not grading.uploads
    if has_seen_grades:
        stamp = (grading.sheet._stamp,)
        rows = [replace(row, work=row.work or stamp) for row in choices.corrections]
        choices = replace(choices, corrections=rows)
    yield with_choices(grading, book, choices)


def _check_new_corrections(rows: Sequence[Correction], sheet: MarkSheet) -> None:
    known = {(row.student, row.points, row.reason) for row in sheet.choices.corrections}
    for row in rows:
        if (row.student, row.points, row.reason) in known:
            continue
        if not (row.student.strip() and row.reason.strip()):
            raise invalid("a correction needs a student and a reason; fill in both")
        maxima = [most for kind, most in sheet.maxima.items() if row.assignment in (None, kind)]
        full_marks = max(maxima, default=0)
        if is_far_above_maximum(row, full_marks):
            raise invalid(f"{describe_excess(row, full_marks)}; check the points")


def load_class(content: bytes, stored_book: bytes) -> tuple[LogGrading, GradeBook | None]:
    """Decode a stored grading and its book. Raises `ProblemError` if it is not of a class."""
    grading = msgspec.json.decode(gzip.decompress(content), type=LogGrading)
    if grading.sheet is None:
        raise invalid(
            "staff options, such as grade corrections, only apply when a whole class is graded; "
            "if this upload contains the work of a class, grade the upload again"
        )
    book = None
    if stored_book:
        book = msgspec.json.decode(gzip.decompress(stored_book), type=GradeBook)
    return grading, book


def with_choices(
    grading: LogGrading, book: GradeBook | None, choices: StaffChoices
) -> GradedUpload:
    """Return a class in its stored form, with the staff's choices replaced by `choices`."""
    assert grading.sheet is not None
    with as_invalid(IntakeError):
        check_columns(choices, grading.sheet.roster)
    # Releases up to 0.12 stored corrections without an assignment. They keep their old meaning.
    bound = dict(
        zip(grading.sheet.choices.corrections, grading.sheet.bound_corrections, strict=True)
    )
    rows = [
        replace(bound.get(replace(row, work=()), row), work=row.work) for row in choices.corrections
    ]
    choices = replace(choices, corrections=rows)
    memory = recall(grading.sheet)
    book = book and replace(book, choices=choices, memory=memory)
    sheet = book.sheet if book else replace(_with_paths(grading), choices=choices, memory=memory)
    kept = set(sheet.bound_corrections)
    declined = [
        row for row in dict.fromkeys((*grading.declined, *bound.values())) if row not in kept
    ]
    links = list_links(grading)
    grading = replace(grading, sheet=sheet, declined=declined, links=links)
    return to_store(grading, book)


def recall(sheet: MarkSheet) -> GradingMemory:
    """Return the memory of a stored class. It is computed for classes of releases up to 0.13."""
    if sheet.memory.seen:
        return EarlierGrading.of(sheet).add_points(sheet.memory)
    return EarlierGrading.of(sheet).recall_submitters().merge(remember(sheet))


def _with_paths(grading: LogGrading) -> MarkSheet:
    """Return the class's table of marks, with a record of which submission counts for each mark.

    Release 0.11 did not store that record, so it is reconstructed where it is missing.
    """
    assert grading.sheet is not None
    sets = sorted(map(graded_set, list_uncorrected(grading)), key=lambda s: s.section.total)
    marks = []
    for mark in grading.sheet.marks:
        counted = {
            graded.kind or "": CountedWork(graded.path, doubt=graded.problem or "")
            for graded in sets
            if graded.path in mark.paths
        }
        marks.append(mark if mark.counted else replace(mark, counted=counted))
    return replace(grading.sheet, marks=marks)


def to_store(grading: LogGrading, book: GradeBook | None) -> GradedUpload:
    """Apply the staff's choices to a grading, and return it in its compressed form for storage.

    For a class, the result includes a separate result page for each student or group.
    """
    entered = grading.sheet.choices.corrections if grading.sheet else ()
    if sheet := grading.sheet:
        # The memory records which grades staff have agreed to replace.
        choices = replace(
            sheet.choices,
            corrections=sheet.bound_corrections,
            uploads=len(grading.uploads),
            replaces_grades=False,
        )
        memory = remember(sheet).with_stamp(sheet._stamp)
        sheet = replace(sheet, choices=choices, memory=memory)
        if book:
            book = replace(book, choices=choices, memory=memory)
        grading = _with_final_grades(replace(grading, sheet=sheet), sheet, book)
        grading = replace(grading, links=list_links(grading))
    pages = {
        page: _compress(LogGrading(page, grading.created, grades, grading.rules))
        for page, grades in list_pages(grading).items()
    }
    content = _compress(grading)
    stored_book = _compress(book) if book else b""
    return GradedUpload(grading.id, content, pages, stored_book, summarize_class(content), entered)


def _with_final_grades(grading: LogGrading, sheet: MarkSheet, book: GradeBook | None) -> LogGrading:
    """Return `grading` with the grades, notes and exports that follow from its `sheet`."""
    exports = platform_tables(sheet)
    problems = sheet.problems + [line for table in exports for line in table.problems]
    return replace(
        grading,
        sets=list(_list_final(grading, book)),
        remarks=_list_staff_notes(grading, sheet, book),
        corrected_work=_list_corrected_work(sheet),
        problems=problems,
        tables=["excel.csv", *(f"{table.form}.csv" for table in exports if not table.problem)],
        exports=exports,
        assignment=sheet.assignment,
        heading=sheet.assignment.describe() if sheet.assignment else "",
    )


def _list_staff_notes(grading: LogGrading, sheet: MarkSheet, book: GradeBook | None) -> list[str]:
    notes = [*grading.notes, *_describe_omitted(grading.omitted, sheet)]
    if book:
        return replace(book, notes=notes).staff_notes
    routine = [] if sheet.inventory.is_notable else sheet.inventory.staff_notes
    return sheet.list_notes(notes, routine)


def _describe_omitted(omitted: Sequence[Correction], sheet: MarkSheet) -> Iterator[str]:
    corrected = {row.student for row in sheet.choices.corrections}
    rows = [row for row in omitted if row.student not in corrected]
    if rows:
        listed = "; ".join(f"{row.student}: {row.points} ({row.reason})" for row in rows)
        yield blank_unprintable(
            f"Warning: an earlier upload had corrections that this class lacks: {listed}. Enter "
            "those that still hold."
        )


def _list_corrected_work(sheet: MarkSheet) -> list[CorrectedWork]:
    unconfirmed = set(sheet.unconfirmed.values())
    counting = {row for rows in sheet.decisions.of.values() for row in rows.values()}
    replaced = sheet.corrected_results.keys() - counting
    return [
        CorrectedWork(sheet.corrected_results.get(row, []), row in unconfirmed, row in replaced)
        for row in sheet.choices.corrections
    ]


def graded_set(grade: LogSetGrade) -> GradedLogSet:
    """Convert a grade from the API's type to the grader's type."""
    details = grade.missing, grade.notes, grade.error, grade.maximum, grade.verdict
    return GradedLogSet(
        grade.path, grade.kind, grade.official, grade.strict, *details, files=grade.files
    )


def list_uncorrected(grading: LogGrading) -> list[LogSetGrade]:
    """Return each submission's grade as it was before the staff's manual corrections.

    Rows that exist only because of a correction are left out.
    """
    sets = (shown.uncorrected or shown for shown in grading.sets)
    return list({(graded.path, graded.kind): graded for graded in sets if graded.path}.values())


def _list_final(grading: LogGrading, book: GradeBook | None) -> Iterator[LogSetGrade]:
    stored = {(graded.path, graded.kind): graded for graded in list_uncorrected(grading)}
    pairs: Iterable[tuple[LogSetGrade | None, GradedLogSet]]
    if book:
        pairs = (
            (stored.get((final.path, final.kind)) or stored.get((final.path, None)), final)
            for final in book.without_secrets().sets
        )
    else:
        assert grading.sheet is not None
        found = grading.sheet.pair_final_sets(map(graded_set, stored.values()))
        pairs = ((stored[g.path, g.kind] if g else None, final) for g, final in found)
    for source, final in pairs:
        source = source or LogSetGrade("", None, None, None, (), None, ())
        page = source.page
        # This page id can only be computed by someone who knows the id of the class.
        if final.path != source.path:
            page = hashlib.sha256(f"{grading.id} {final.path}".encode()).hexdigest()[:32]
        shown = replace(
            source,
            path=final.path,
            kind=final.kind,
            official=final.official,
            strict=final.strict,
            notes=final.notes,
            error=final.problem,
            verdict=final.verdict,
            page=page,
        )
        is_same = msgspec.json.encode(shown) == msgspec.json.encode(source)
        yield source if is_same else replace(shown, uncorrected=source)


def _compress(value: object) -> bytes:
    return gzip.compress(msgspec.json.encode(value), 6, mtime=0)
