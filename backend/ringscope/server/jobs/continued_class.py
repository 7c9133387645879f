"""Store an upload in the place of the class that it continues.

The class keeps its address, its students' links, its corrections and its memory of exports.
"""

from collections import defaultdict
from collections.abc import Iterator, Mapping, Sequence
from typing import NamedTuple

import msgspec
from msgspec.structs import replace

from ringscope.checking.course.official import Assignment
from ringscope.grading.books.corrections import Correction
from ringscope.grading.books.earlier_grading import EarlierGrading
from ringscope.grading.books.mark_sheet import MarkSheet
from ringscope.grading.books.memory import GradingMemory
from ringscope.grading.students.roll_call import label_of
from ringscope.grading.submissions.logs.grade import GradedLogSet
from ringscope.server.jobs.class_book import keep_columns
from ringscope.server.jobs.staff_choices import list_uncorrected, load_class, recall, with_choices
from ringscope.server.jobs.student_links import Links, list_links
from ringscope.server.jobs.task import TaskContext, task
from ringscope.server.problems import as_invalid
from ringscope.server.storage.log_storage import GradedUpload
from ringscope.server.wire.submissions import LogGrading, LogOf, LogSetGrade
from ringscope.support.intake.files import IntakeError
from ringscope.support.intake.trees import Member

#: The id of a job that continues a class is the class's id, this sign, and an id of its own.
JOB_SEPARATOR = "-"
#: The path and the assignment of a row of grades.
_Row = tuple[str, Assignment | None]


class EarlierRow(NamedTuple):
    """The row that the same people had before an upload, and whether it was for the same work."""

    grade: LogSetGrade
    is_same_work: bool

    def find_logs(self, graded: GradedLogSet) -> Sequence[LogOf]:
        """Return the stored logs if they are also those of the new grade `graded`."""
        before = msgspec.json.encode((self.grade.official, self.grade.strict))
        is_same_grade = before == msgspec.json.encode((graded.official, graded.strict))
        return self.grade.logs if self.is_same_work and is_same_grade else ()


def match_rows(earlier: LogGrading, sheet: MarkSheet) -> dict[_Row, EarlierRow]:
    """Return the `earlier` row for each row of the new `sheet` that has one."""
    assert earlier.sheet is not None
    old_people = _match_people(earlier.sheet, sheet)
    stored = {(grade.path, grade.kind): grade for grade in list_uncorrected(earlier)}
    old_rows: dict[frozenset[Member | None], list[LogSetGrade]] = defaultdict(list)
    for row, owners in _list_owners(earlier.sheet, has_programs=bool(earlier.rules)).items():
        if grade := stored.get(row) or stored.get((row[0], None)):
            old_rows[frozenset(owners)].append(grade)

    old_marks = {mark.who: mark for mark in earlier.sheet.marks}
    marks = {mark.who: mark for mark in sheet.marks}
    matches = {}
    for (path, kind), owners in _list_owners(sheet, has_programs=bool(earlier.rules)).items():
        grades = old_rows[frozenset(map(old_people.get, owners))]
        if not grades:
            continue
        grade = max(grades, key=lambda grade: grade.kind == kind)
        grades.remove(grade)
        person = owners[0]
        is_same_work = False
        if kind:
            digest = marks[person].compute_digest(kind)
            old_digest = old_marks[old_people[person]].compute_digest(kind)
            is_same_work = digest != "" and digest == old_digest
        matches[path, kind] = EarlierRow(grade, is_same_work)
    return matches


def match_pages(
    earlier: LogGrading, sheet: MarkSheet, rows: Mapping[_Row, EarlierRow]
) -> dict[str, str]:
    """Return the earlier result page for each path in `sheet` whose owners have had one.

    `rows` is the result of `match_rows`.
    """
    paths = {row.grade.page: path for (path, _), row in rows.items()}
    pages = {path: page for page, path in paths.items() if page}
    # A student without work has no such row, but gets a page with a correction.
    unused = {
        frozenset(people): page
        for page, people in _carry_links(earlier, sheet).items()
        if page not in paths
    }
    for (path, _), owners in _list_owners(sheet, has_programs=bool(earlier.rules)).items():
        if path not in pages and frozenset(owners) in unused:
            pages[path] = unused.pop(frozenset(owners))
    return pages


def _carry_links(earlier: LogGrading, sheet: MarkSheet) -> Links:
    """Return the links of the `earlier` class, with their owners as `sheet` calls them."""
    assert earlier.sheet is not None
    successors = {old: new for new, old in _match_people(earlier.sheet, sheet).items()}
    # A student who was not in the earlier class may have returned to the roster.
    by_key = {mark.who.key: mark.who for mark in sheet.everybody}
    return {
        page: [successors.get(who) or by_key.get(who.key, who) for who in people]
        for page, people in list_links(earlier).items()
    }


def _match_people(earlier: MarkSheet, sheet: MarkSheet) -> Mapping[Member, Member]:
    """Return the `earlier` person for each person of `sheet` who has one."""
    by_key = {mark.who.key: mark.who for mark in earlier.everybody}
    people = {mark.who: by_key[mark.who.key] for mark in sheet.everybody if mark.who.key in by_key}
    taken = set(people.values())
    for new, old in _list_renamed_people(earlier, sheet):
        if new not in people and old not in taken:
            people[new] = old
            taken.add(old)
    return people


def _list_renamed_people(earlier: MarkSheet, sheet: MarkSheet) -> Iterator[tuple[Member, Member]]:
    """Yield pairs of a new and an earlier person. A roster or a first submission changes a key."""
    for mark, index in EarlierGrading.of(earlier).match_students(sheet):
        old = earlier.everybody[index]
        # A link opens a student's grades, so a name alone counts only if the class knew no id.
        has_same_work = not mark.id and not set(old.paths).isdisjoint(mark.paths)
        if old.id in ("", mark.id) or has_same_work or sheet._class_list.find(old.id) == [mark]:
            yield mark.who, old.who
    enrolled = {(entry.name, entry.id): mark.who for mark, entry in earlier._class_list.people}
    for mark, entry in sheet._class_list.people:
        if entry.name and (entry.name, entry.id) in enrolled:
            yield mark.who, enrolled[entry.name, entry.id]


def _list_owners(sheet: MarkSheet, *, has_programs: bool) -> dict[_Row, list[Member]]:
    """A grade of programs has a row for each person, and one of logs for each submission."""
    owners = defaultdict(list)
    for who, grades in sheet.final_grades.items():
        for final in grades.values():
            path, kind = final.source
            if path:
                owners[label_of(who) if has_programs else path, kind].append(who)
    return owners


@task("logs")
def continue_class(
    context: TaskContext, graded: GradedUpload, content: bytes, upload: str
) -> Iterator[GradedUpload]:
    """Yield the class `content` with the grades of `graded`, whose upload has the id `upload`."""
    earlier, _ = load_class(content, b"")
    grading, book = load_class(graded.content, graded.book)
    assert earlier.sheet is not None
    assert grading.sheet is not None
    known = EarlierGrading.of(earlier.sheet)
    sheet = grading.sheet
    memory = recall(earlier.sheet).merge(known.recall_replaced_work(sheet))
    memory = memory.merge(known.recall_names(sheet))
    with as_invalid(IntakeError):
        columns = sheet.choices.columns or keep_columns(earlier.sheet, sheet.roster)
    corrections = _join_corrections(earlier, known, graded.entered)
    choices = replace(sheet.choices, columns=columns, corrections=corrections)
    sheet = replace(sheet, memory=memory, choices=choices)
    warnings = list(known.describe_changes(sheet, grading.hand_in))
    # A warning must not disappear if staff only repeat their upload.
    if earlier.sheet.hand_ins and sheet._stamp == earlier.sheet._stamp:
        warnings = warnings or list(earlier.warnings)
    grading = replace(
        grading,
        created=earlier.created,
        sheet=sheet,
        omitted=earlier.omitted,
        declined=earlier.declined,
        warnings=warnings,
        uploads=[*earlier.uploads, upload],
        links=_carry_links(earlier, sheet),
    )
    yield with_choices(grading, book, choices)


def _join_corrections(
    earlier: LogGrading, known: EarlierGrading, entered: Sequence[Correction]
) -> list[Correction]:
    """Return the class's corrections and the `entered` rows of a table. A later row prevails."""

    def identify(row: Correction) -> object:
        return row.student, row.points

    # A script sends the same table again, after staff have changed or undone a row on the page.
    replaced = set(map(identify, earlier.declined)) - set(map(identify, known.corrections))
    memory = recall(earlier.sheet) if earlier.sheet else GradingMemory()
    fresh = [row for row in entered if identify(row) not in replaced or memory.is_new_result(row)]
    rows: list[Correction] = []
    for row in known.corrections:
        repeats = [new for new in fresh if identify(new) == identify(row)]
        repeats = [new for new in repeats if new.assignment in (None, row.assignment)]
        for new in repeats:
            fresh.remove(new)
            row = replace(new, assignment=row.assignment, max=new.max or row.max)
        rows.append(row)
    return rows + fresh
