"""Applies what staff decide about a class to its stored grades, and to the students' pages."""

import gzip
from collections.abc import Iterator, Mapping
from pathlib import Path

import msgspec
from msgspec.structs import replace

from ringscope.grader import (
    GradeBook,
    GradedLogSet,
    IntakeError,
    MarkSheet,
    StaffChoices,
    check_columns,
    platform_tables,
    read_corrections,
)
from ringscope.intake import Roster, read_roster
from ringscope.server.jobs.task import TaskContext, task
from ringscope.server.problems import invalid
from ringscope.server.storage.log_storage import GradedUpload
from ringscope.server.wire import LogGrading, LogSetGrade


def uploaded_tables(
    files: Mapping[str, Mapping[str, str]], choices: StaffChoices
) -> tuple[Roster | None, StaffChoices]:
    """Read the fields `roster` and `corrections` of an upload; raises `IntakeError`."""
    paths = {}
    for field in "roster", "corrections":
        if len(own := files.get(field, {})) > 1:
            raise IntakeError(f"`{field}` must be one file, not {len(own)}")
        for path in map(Path, own.values()):
            paths[field] = path.rename(path.with_name(field))  # messages name the file
    roster = read_roster(paths["roster"]) if "roster" in paths else None
    check_columns(choices, roster)
    if "corrections" in paths:
        choices = replace(choices, corrections=read_corrections(paths["corrections"]))
    return roster, choices


@task("logs")
def apply_choices(
    context: TaskContext, content: bytes, stored_book: bytes, choices: StaffChoices
) -> Iterator[GradedUpload]:
    """Yield a stored grading with other choices."""
    grading = msgspec.json.decode(gzip.decompress(content), type=LogGrading)
    if grading.sheet is None:
        raise invalid("only a class has choices; if this is one, grade it again")
    book = None
    if stored_book:
        book = msgspec.json.decode(gzip.decompress(stored_book), type=GradeBook)
    try:
        check_columns(choices, grading.sheet.roster)
    except IntakeError as error:
        raise invalid(str(error)) from None
    grading = replace(grading, sheet=replace(grading.sheet, choices=choices))
    yield to_store(grading, book and replace(book, choices=choices))


def to_store(grading: LogGrading, book: GradeBook | None) -> GradedUpload:
    """Return a grading with the choices of its sheet applied, and a page for each student."""
    if sheet := grading.sheet:
        exports = platform_tables(sheet)
        refusals = [one.problem for one in exports if one.problem]
        grading = replace(
            grading,
            sets=[_corrected(one.uncorrected or one, sheet) for one in grading.sets],
            remarks=book.remarks if book else [*sheet.inventory.remarks, *sheet.remarks],
            problems=book.problems if book else [*sheet.problems, *refusals],
            tables=["excel.csv", *(f"{one.form}.csv" for one in exports if not one.problem)],
            exports=exports,
        )
    pages: dict[str, list[LogSetGrade]] = {}
    for one in grading.sets:
        if one.page and one.page != grading.id:
            pages.setdefault(one.page, []).append(one)
    stored = {
        page: _compress(LogGrading(page, grading.created, own, grading.rules))
        for page, own in pages.items()
    }
    return GradedUpload(grading.id, _compress(grading), stored, _compress(book) if book else b"")


def graded_set(one: LogSetGrade) -> GradedLogSet:
    """Return a stored grade as the grader has it."""
    sections = one.official, one.strict
    return GradedLogSet(one.path, one.kind, *sections, one.missing, one.notes, one.error)


def _corrected(one: LogSetGrade, sheet: MarkSheet) -> LogSetGrade:
    if sheet.correction_of(one.path, one.kind) is None:
        return one
    new = sheet.corrected(graded_set(one))
    return replace(
        one,
        kind=new.kind,
        official=new.official,
        strict=new.strict,
        notes=new.notes,
        error=new.problem,
        uncorrected=one,
    )


def _compress(value: object) -> bytes:
    return gzip.compress(msgspec.json.encode(value), 6, mtime=0)
