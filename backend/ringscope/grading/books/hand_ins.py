"""Describe the hand-ins of a grade book, and the grades that each of them has changed.

A *hand-in* is the work of one command or upload. `hand_in_store` keeps that work, and
`counted_attempt` decides which attempt counts. This module has what staff see.
"""

from collections import defaultdict
from collections.abc import Iterator, Mapping, Sequence
from typing import Literal

import msgspec
from msgspec.structs import replace

from ringscope.checking.course.official import Assignment
from ringscope.grading.books.grade_rules import PersonWork
from ringscope.grading.books.person_mark import PersonMark
from ringscope.grading.students.roll_call import label_of
from ringscope.grading.submissions.assignment import CountedAttempt
from ringscope.grading.submissions.logs.grade import GradedLogSet
from ringscope.support.intake.trees import Member, Student
from ringscope.support.phrasing import blank_unprintable, join_words, pluralize

#: The points that a student's work earns, before any correction. None means no work.
Earned = float | Literal["in doubt"] | None
type _Graded = Sequence[tuple[Student, GradedLogSet]]
_MAX_NAMES = 10


class ChangedGrade(msgspec.Struct, frozen=True):
    """The points of a student's work before and after a change. Corrections are not included."""

    student: str
    assignment: Assignment
    before: Earned
    after: Earned

    def describe(self) -> str:
        """Return a phrase such as "bob from 90 to 58 in MP2"."""
        points = f"from {_show(self.before)} to {_show(self.after)}"
        return f"{self.student} {points} in {self.assignment.upper()}"


def _show(points: Earned) -> str:
    if points is None:
        return "no grade"
    return "a grade in doubt" if isinstance(points, str) else f"{points:g}"


class HandIn(msgspec.Struct, frozen=True):
    """One command or upload that has added work to a grade book.

    Attributes:
        number: It counts from 1, and is never used again.
        created: The time in UTC, as ISO 8601. It is "" for the work of a release up to 0.15.
        name: The names of the files and folders, only for display. It is "" if they are not known.
        is_withdrawn: Whether staff have taken it back, so that its work does not count.
        changes: The grades that differ from those of the earlier hand-ins alone.
        outdated: The students whose work in it did not count, because the platform's dates show
            that the book already had later work.
    """

    number: int
    created: str = ""
    name: str = ""
    is_withdrawn: bool = False
    changes: Sequence[ChangedGrade] = ()
    outdated: Sequence[str] = ()

    def describe(self) -> str:
        """Return sentences for staff that name each grade that this hand-in has changed."""
        title = f"Hand-in {self.number}"
        if self.name:
            title += f" ({self.name})"
        return blank_unprintable(f"{title} {self._describe_effect()}.")

    def _describe_effect(self) -> str:
        if self.is_withdrawn:
            return "is withdrawn"
        changed = [change.describe() for change in self.changes if change.before is not None]
        new = dict.fromkeys(change.student for change in self.changes if change.before is None)
        effects = []
        if new:
            effects.append(f"has the first work of {join_words(list(new), _MAX_NAMES)}")
        if changed:
            effects.append(f"has changed {pluralize(len(changed), 'grade')}: {'; '.join(changed)}")
        effects = effects or ["has changed no grade"]
        if self.outdated:
            names = join_words(self.outdated, _MAX_NAMES)
            effects.append(f"has older work by {names}, which does not count")
        return ". It ".join(effects)


def with_changes(
    hand_ins: Sequence[HandIn],
    people: Mapping[Member, _Graded],
    maxima: Mapping[Assignment, int],
    rule: CountedAttempt,
) -> list[HandIn]:
    """Return `hand_ins` with their changes. `people` has the graded attempts of each person.

    The changes are computed and not recorded, so they are also right after a withdrawal.
    """
    changes: dict[int, list[ChangedGrade]] = {hand_in.number: [] for hand_in in hand_ins}
    outdated: dict[int, list[str]] = defaultdict(list)
    for who, graded in people.items():
        before: dict[Assignment, Earned] = {}
        for number in _list_differing(graded):
            mark = PersonMark.of(who, list(_select_until(graded, number)), rule)
            after = _collect_earned(mark, maxima)
            for kind in maxima:
                if before.get(kind) != after.get(kind):
                    change = ChangedGrade(label_of(who), kind, before.get(kind), after.get(kind))
                    changes[number].append(change)
            before = after
            if rule == "last" and _is_outdated(graded, number, mark):
                outdated[number].append(label_of(who))
    return [
        replace(hand_in, changes=changes[hand_in.number], outdated=outdated[hand_in.number])
        for hand_in in hand_ins
    ]


def _is_outdated(graded: _Graded, number: int, mark: PersonMark) -> bool:
    """Return whether dated work that the book had before hand-in `number` is later than its own."""
    counted = {work.path for work in mark.counted.values()}
    dates = [student.attempt for student, _ in graded if number in student.hand_ins]
    later = [student.attempt for student, grade in graded if grade.path in counted]
    return all(dates) and max(dates) < max(later, default="")


def _list_differing(graded: _Graded) -> Iterator[int]:
    """Yield the hand-ins in which a person has other attempts than in the person's previous one."""
    previous = None
    for number in sorted({n for student, _ in graded for n in student.hand_ins if n}):
        members = [number in student.hand_ins for student, _ in graded]
        if members != previous:
            yield number
        previous = members


def _select_until(graded: _Graded, last: int) -> Iterator[tuple[Student, GradedLogSet]]:
    for student, grade in graded:
        if numbers := tuple(number for number in student.hand_ins if number <= last):
            yield student._replace(hand_ins=numbers), grade


def _collect_earned(mark: PersonMark, maxima: Mapping[Assignment, int]) -> dict[Assignment, Earned]:
    work = PersonWork(mark)
    earned: dict[Assignment, Earned] = {}
    for kind in work.list_graded_kinds(list(maxima), {}):
        if kind:
            grade = work.grade(kind, maxima, work.describe_ungraded_work(kind))
            earned[kind] = "in doubt" if grade.doubt else grade.earned
    return earned
