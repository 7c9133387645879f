"""The names for grade books, mark sheets and logs in release 0.11, and for advice in 0.14."""

from collections.abc import Iterable, Mapping

from msgspec.structs import replace

from ringscope.compat.aliases import accept_old_call
from ringscope.course.official import Assignment
from ringscope.grader.logs.grade import GradedLogSet
from ringscope.grader.logs.log_scenarios import FoundLog, identify_folder_logs, in_course_order
from ringscope.grader.maximum import compute_maxima
from ringscope.grader.reports.corrections import Correction
from ringscope.grader.reports.formats import round_points
from ringscope.grader.reports.grade_book import GradeBook, StudentRow
from ringscope.grader.reports.mark_sheet import MarkSheet
from ringscope.grader.standing import Standing
from ringscope.intake import UserFile, label_of

#: The points of each assignment in the current edition of the course.
FULL_MARKS = 90


def _list_uncorrected_rows(self: GradeBook) -> list[StudentRow]:
    return replace(self, choices=replace(self.choices, corrections=())).rows


def _sum_points(self: StudentRow) -> float:
    return round_points(sum(grade.points for grade in self.grades.values()))


graded_rows = property(_list_uncorrected_rows)
points = property(_sum_points)


def of_student(self: GradeBook, row: StudentRow) -> GradeBook:
    """Return a book with the grades in `row`, and nothing about other students."""
    return GradeBook(self.edition, self.runs, self.counted, list(row.grades.values()))


def of_one(self: GradeBook, has_both: bool) -> GradeBook:
    """Return the book of the first student. Unless `has_both`, only the best assignment counts."""
    book = of_student(self, self.rows[0])
    if has_both or len(book.grades) == 1:
        return book
    best = max(book.grades, key=lambda grade: (grade.points, grade.built, grade.kind or ""))
    note = "The course names no assignment, so only the one with the most points counts."
    return replace(book, grades=[replace(best, notes=(note, *best.notes))])


def full_marks(self: MarkSheet, kinds: Iterable[Assignment]) -> int:
    """Return the sum of the maximum points of these assignments."""
    return sum(self.maxima.get(kind) or compute_maxima()[kind] for kind in kinds)


def correction_of(self: MarkSheet, path: str, kind: Assignment | None) -> Correction | None:
    """Return the staff's correction for a submission's path or a row's label, or None.

    A correction belongs to one person, so the submission of a group has none.
    """
    owners = [mark for mark in self.marks if label_of(mark.who) == path]
    owners = owners or [mark for mark in self.marks if path in mark.paths]
    if len(owners) != 1:
        return None
    corrections = self.decisions.of.get(owners[0].who, {})
    assignments = [kind] if kind else self.assignments
    for assignment in assignments:
        if correction := corrections.get(assignment):
            return correction
    return None


def capped(grade: GradedLogSet) -> float:
    """Return the points, limited to full marks. The oldest grading scripts can give more."""
    return min(grade.section.total, grade.section.max)


def _identify_logs(
    folder: str | None, files: Mapping[str, UserFile], by_folder: bool = True
) -> list[FoundLog]:
    """Release 0.12 passes a folder. Release 0.11 passes all files of a student, and no folder."""
    logs = identify_folder_logs(folder or "", files, by_folder)
    return in_course_order(logs) if folder is None else logs


identify_logs = accept_old_call(
    _identify_logs,
    lambda files, by_folder=True: None if isinstance(files, str) else (None, files, by_folder),
)


def is_only_slow(live: Standing) -> bool:
    """Return whether the defect reported in the grade `live` is merely that the code is slow."""
    return live.next is not None and live.next.id == "too-slow"
