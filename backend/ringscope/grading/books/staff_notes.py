"""Tell staff what they should know about a class's grades, although no grade is in doubt.

Staff skip long notes. So there is one line for each kind of note, however many students it names,
and a note about a grade disappears when staff correct that grade.
"""

from collections import defaultdict
from collections.abc import Iterable, Iterator, Mapping, Sequence

from msgspec.structs import replace

from ringscope.checking.course.official import Assignment
from ringscope.grading.books.final_grade import FinalGrade
from ringscope.grading.books.person_mark import CountedWork, PersonMark
from ringscope.grading.students.roll_call import label_of
from ringscope.grading.submissions.inventory import Inventory, describe_missing
from ringscope.grading.submissions.logs.grade import GradedLogSet
from ringscope.support.intake.trees import Member, Student
from ringscope.support.phrasing import blank_unprintable, join_words, pluralize, verb

type _FinalGrades = Mapping[Member, Mapping[Assignment | None, FinalGrade]]
_MAX_FILES_LISTED = 8
_MAX_NAMES = 10


def list_staff_notes(
    marks: Sequence[PersonMark],
    final_grades: _FinalGrades,
    assignments: Sequence[Assignment],
    shared_logs: Sequence[Sequence[str]],
) -> list[str]:
    """Return notes about logs that may be copies, and about work that does not count."""
    return [
        *_describe_identical_logs(marks),
        *_describe_unused_work(marks, final_grades),
        *_describe_other_attempts(marks, final_grades),
        *_describe_shared_logs(shared_logs),
        *_describe_other_assignments(final_grades, assignments),
    ]


def describe_missed_deadline(
    inventory: Inventory, marks: Sequence[PersonMark], final_grades: _FinalGrades
) -> Iterator[str]:
    """Yield one line about the students without a correction whose work is missing or late."""
    sentences = []
    if missing := _without_corrected(inventory.missing, final_grades):
        sentences.append(describe_missing(missing))
    late = [label for label, _, _, work in _list_uncorrected(marks, final_grades) if work.is_late]
    if late:
        sentences.append(
            f"These students submitted late: {'; '.join(dict.fromkeys(late))}. Their points have "
            "no penalty, unless you enter a correction or your platform deducts one."
        )
    if sentences:
        yield " ".join(sentences)


def describe_routine(inventory: Inventory, final_grades: _FinalGrades) -> list[str]:
    """Return the sentences on a class that need no decision."""
    sentences = []
    if inventory.is_notable:
        left = _without_corrected(inventory.left, final_grades)
        sentences = replace(inventory, missing=[], left=left).staff_notes
    if corrected := _list_corrected(final_grades):
        sentences.append(f"Corrections are applied for {pluralize(len(corrected), 'student')}.")
    return sentences


def _list_corrected(final_grades: _FinalGrades) -> list[str]:
    return [
        label_of(who)
        for who, grades in final_grades.items()
        if any(final.correction for final in grades.values())
    ]


def _without_corrected(labels: Sequence[str], final_grades: _FinalGrades) -> list[str]:
    corrected = set(map(blank_unprintable, _list_corrected(final_grades)))
    return [label for label in labels if label not in corrected]


def _describe_identical_logs(marks: Sequence[PersonMark]) -> Iterator[str]:
    if names := [label_of(mark.who) for mark in marks if mark.has_identical_logs]:
        yield (
            f"Warning: {join_words(names)} {verb(len(names))} identical logs for different "
            "scenarios. They are graded, but one may be a copy."
        )


def _describe_other_assignments(
    final_grades: _FinalGrades, assignments: Sequence[Assignment]
) -> Iterator[str]:
    if len(assignments) != 1:
        return
    [kind] = assignments
    if names := [label_of(who) for who, finals in final_grades.items() if kind not in finals]:
        yield (
            f"These students have no grade for {kind.upper()}, because their work looks like the "
            f"other assignment: {'; '.join(names)}. If that is wrong, use --kind {kind}, name any "
            "logs after their scenarios, or enter a correction."
        )


def _list_uncorrected(
    marks: Sequence[PersonMark], final_grades: _FinalGrades
) -> Iterator[tuple[str, FinalGrade, float, CountedWork]]:
    """Yield the student's label, the grade, its points and its work, for each certain grade."""
    for mark in marks:
        for final in final_grades.get(mark.who, {}).values():
            _, submitted_kind = final.source
            work = mark.counted.get(submitted_kind or "")
            if work is not None and final.earned is not None and not final.correction:
                yield label_of(mark.who), final, final.earned, work


def _describe_unused_work(marks: Sequence[PersonMark], final_grades: _FinalGrades) -> Iterator[str]:
    students = [
        f"{label} has {earned} of {final.max} points without "
        f"{join_words(work.unused, _MAX_FILES_LISTED)}"
        for label, final, earned, work in _list_uncorrected(marks, final_grades)
        if work.unused and earned < final.max
    ]
    if students:
        yield (
            f"Warning: some of these students' own work was not used: {'; '.join(students)}. If "
            "it should count, enter a correction."
        )


def _describe_other_attempts(
    marks: Sequence[PersonMark], final_grades: _FinalGrades
) -> Iterator[str]:
    students = []
    for label, final, earned, work in _list_uncorrected(marks, final_grades):
        if work.other:
            title = f", {final.kind.upper()}" if final.kind else ""
            students.append(f"{label}{title}. {work.other.describe(earned)}")
    if students:
        yield f"{' '.join(students)} To count another attempt, enter a correction."


def find_shared_logs(graded: Iterable[tuple[Student, GradedLogSet]]) -> list[tuple[str, ...]]:
    """Return the names in each set of students who have a graded log in common."""
    owners: dict[str, list[Student]] = defaultdict(list)
    for student, grade in graded:
        for digest in grade.digests:
            owners[digest].append(student)
    shared = set()
    for students in owners.values():
        # It is no copy if one person took part in all of these submissions.
        in_all = set.intersection(*(set(student.key) for student in students))
        if not in_all:
            names = {label_of(who) for student in students for who in student.people}
            shared.add(tuple(sorted(names)))
    return sorted(shared)


def _describe_shared_logs(shared: Sequence[Sequence[str]]) -> list[str]:
    """Return a single note on the result of `find_shared_logs`, or none if that is empty."""
    names = "; ".join(join_words(students, _MAX_NAMES) for students in shared)
    note = f"These students have submitted an identical log, which may be a copy: {names}."
    return [note] if shared else []
