"""Collect one person's points from all of their submissions, before any correction."""

from collections.abc import Mapping, Sequence
from posixpath import basename

import msgspec

from ringscope.course.official import Assignment
from ringscope.grader._work_digest import combine_digests
from ringscope.grader.assignment import CountedAttempt
from ringscope.grader.logs.evidence import IDENTICAL_LOGS
from ringscope.grader.logs.grade import GradedLogSet
from ringscope.grader.reports.counted_attempt import (
    OtherAttempt,
    find_other_attempt,
    split_replaced,
)
from ringscope.intake import Member, Student


class CountedWork(msgspec.Struct, frozen=True):
    """The submission that determines a person's grade for one assignment.

    Attributes:
        max: The full marks of the tests that it was graded with, or 0 if unknown.
        doubt: The reason why one of the person's submissions could not be graded, or "".
        submissions: The number of the person's submissions for this assignment.
        unused: The person's own sources or logs that were not used for the grade.
        is_last: Whether it counts because it has replaced all other submissions.
        other: An attempt that staff should know about, or None.
        digests: The content of each submission that may count. Releases up to 0.13 stored none.
        is_late: Whether the platform marks this submission as late.
    """

    path: str = ""
    max: int = 0
    doubt: str = ""
    submissions: int = 1
    unused: Sequence[str] = ()
    is_last: bool = False
    other: OtherAttempt | None = None
    digests: Sequence[str] = ()
    is_late: bool = False


class PersonMark(msgspec.Struct, frozen=True):
    """One person's points for each assignment, before any correction by staff.

    Attributes:
        is_certain: Whether all of the person's submissions could be graded.
        has_other: Whether the person also submitted work that fits no assignment. It earns nothing.
        paths: The paths of the person's submissions.
        folders: The student or group names under which they were submitted.
        counted: The submission that counts, by assignment. The key "" means an unknown assignment.
            Release 0.11 did not store this field.
        has_identical_logs: Whether identical logs were graded for different scenarios.
    """

    name: str
    id: str
    platform: str
    points: Mapping[Assignment, int | float] = {}
    is_certain: bool = True
    has_other: bool = False
    paths: Sequence[str] = ()
    folders: Sequence[str] = ()
    counted: Mapping[str, CountedWork] = {}
    has_identical_logs: bool = False

    @classmethod
    def of(
        cls,
        who: Member,
        graded: Sequence[tuple[Student, GradedLogSet]],
        attempt: CountedAttempt = "last",
    ) -> "PersonMark":
        """Collect the points of the person `who`, from one `attempt` for each assignment.

        If a submission could not be graded, the reason is recorded for staff to resolve.
        """
        grades, replaced = split_replaced(graded, attempt)
        grades.sort(key=_rank_key, reverse=True)
        points, counted = {}, dict[str, CountedWork]()
        for kind in dict.fromkeys(grade.kind for grade in grades):
            best, *_ = of_kind = [grade for grade in grades if grade.kind == kind]
            worst = of_kind[-1] if best.sections else best
            doubt = f"{worst.path}: " * (worst is not best) + str(worst.problem)
            doubt = "" if worst.sections else doubt
            unused = [file.path for file in best.files if file.is_own_work and not file.is_used]
            earlier = [grade for grade in replaced if kind in (None, grade.kind or kind)]
            other = find_other_attempt(best, of_kind, earlier) if attempt == "last" else None
            # Students also upload a report or a forgotten file, and do not mean it as an attempt.
            if other and other.is_earlier and best.problem and not doubt:
                doubt = (
                    f"the last attempt has no program that builds, but {other.path} earns "
                    f"{other.points:g} points; remove the attempt that should not count"
                )
            count, is_last = len(of_kind) + len(earlier), bool(earlier) and len(of_kind) == 1
            digests = [grade.work for grade in of_kind]
            is_late = any(student.is_late for student, grade in graded if grade.path == best.path)
            counted[kind or ""] = CountedWork(
                best.path, best.maximum, doubt, count, unused, is_last, other, digests, is_late
            )
            if kind and best.sections:  # The oldest scripts can give more than full marks.
                points[kind] = min(best.section.total, best.section.max)
        is_certain = all(grade.sections for grade in grades)
        has_other = any(grade.sections and not grade.kind for grade in grades)
        names = [grade.path for grade in grades + replaced], [student.name for student, _ in graded]
        notes = (note for grade in grades for note in grade.notes)
        has_identical_logs = any(note.startswith(IDENTICAL_LOGS) for note in notes)
        return cls(*who, points, is_certain, has_other, *names, counted, has_identical_logs)

    @property
    def who(self) -> Member:
        """The name, id and platform of the person who has this mark."""
        return Member(self.name, self.id, self.platform)

    @property
    def names(self) -> list[str]:
        """The id, name and folder names by which another grading recognises this person."""
        # Adding a roster changes names and ids, but not the names of the folders.
        names = dict.fromkeys((self.id, self.name, *map(basename, self.folders)))
        return [name for name in names if name]

    def compute_digest(self, kind: Assignment) -> str:
        """Return a digest of the person's work for `kind`, or "" if its content is not known."""
        if not self.counted and (self.points or self.has_other):
            return ""
        works = [self.counted[kind]] if kind in self.counted else []
        # Work of an unknown assignment matters if it is all there is, or if it is unreadable.
        unknown = self.counted.get("")
        if unknown and (unknown.doubt or not works):
            works.append(unknown)
        return combine_digests(digest for work in works for digest in work.digests or [""])


def _rank_key(grade: GradedLogSet) -> tuple[object, ...]:
    is_graded = bool(grade.sections)
    return is_graded, grade.section.total, not grade.problem, not grade.has_failed, grade.path
