"""Applies what staff decide about a class to its stored grades, and to the students' pages."""

import gzip
import hashlib
from collections.abc import Iterable, Iterator, Mapping
from pathlib import Path

import msgspec
from msgspec.structs import replace

from ringscope.grader import (
    CountedWork,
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

_SPLIT = "the members of this group have different grades; ask the staff for the link to yours"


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
    book = book and replace(book, choices=choices)
    sheet = book.sheet if book else replace(_with_paths(grading), choices=choices)
    yield to_store(replace(grading, sheet=sheet), book)


def _with_paths(grading: LogGrading) -> MarkSheet:
    """Return the sheet with the set that counts for each mark, which release 0.11 did not store."""
    assert grading.sheet is not None
    sets = sorted(map(graded_set, _list_uncorrected(grading)), key=lambda s: s.section.total)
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
    """Return a grading with its final grades, and a page for each student."""
    pages: dict[str, list[LogSetGrade]] = {}
    if sheet := grading.sheet:
        exports = platform_tables(sheet)
        grading = replace(
            grading,
            sets=[*_list_final(grading, book)],
            remarks=book.remarks if book else [*sheet.inventory.remarks, *sheet.remarks],
            problems=sheet.problems + [line for table in exports for line in table.problems],
            tables=["excel.csv", *(f"{one.form}.csv" for one in exports if not one.problem)],
            exports=exports,
        )
    for shown in grading.sets:
        if shown.page and shown.page != grading.id:
            pages.setdefault(shown.page, []).append(shown)
    for shown in grading.sets:  # members must not see each other's corrections on the group's page
        if (group := shown.uncorrected) and group.page and group.page != shown.page:
            pages.setdefault(group.page, [replace(group, official=None, strict=None, error=_SPLIT)])
    stored = {
        page: _compress(LogGrading(page, grading.created, own, grading.rules))
        for page, own in pages.items()
    }
    return GradedUpload(grading.id, _compress(grading), stored, _compress(book) if book else b"")


def graded_set(one: LogSetGrade) -> GradedLogSet:
    """Return a stored grade as the grader has it."""
    details = one.missing, one.notes, one.error, one.maximum, one.verdict
    return GradedLogSet(one.path, one.kind, one.official, one.strict, *details)


def _list_uncorrected(grading: LogGrading) -> list[LogSetGrade]:
    """Return the sets as they were graded, each once, without rows that a correction has added."""
    sets = (shown.uncorrected or shown for shown in grading.sets)
    return [*{(graded.path, graded.kind): graded for graded in sets if graded.path}.values()]


def _list_final(grading: LogGrading, book: GradeBook | None) -> Iterator[LogSetGrade]:
    stored = {(graded.path, graded.kind): graded for graded in _list_uncorrected(grading)}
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
        if final.path != source.path:  # only who has the id of the class can compute this one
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
