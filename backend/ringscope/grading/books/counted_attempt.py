"""Decide which of a person's graded attempts counts, with one rule for logs and programs.

With the rule "best", no attempt is replaced. With the rule "last", there are two steps:

1. An attempt is replaced if the platform's dates show a later one. Blackboard and Brightspace order
   attempts by time, Canvas by file id, and Gradescope by submission id. In one hand-in, a download
   for MP2 does not replace one for MP1.
2. Of the other attempts, those of the last hand-in that has something new replace the rest.

The best of the remaining attempts counts.
"""

from collections.abc import Iterable, Sequence, Set
from typing import NamedTuple

import msgspec
from msgspec.structs import replace

from ringscope.grading.submissions.assignment import CountedAttempt
from ringscope.grading.submissions.file_use import FileUse
from ringscope.grading.submissions.logs.grade import GradedLogSet
from ringscope.support.intake.trees import Student

_Attempt = tuple[Student, GradedLogSet]


class OtherAttempt(msgspec.Struct, frozen=True):
    """An attempt that does not count, but that staff may prefer.

    Attributes:
        is_earlier: Whether a later attempt has replaced it. If not, the order is unknown.
    """

    path: str
    points: int | float
    is_earlier: bool

    def describe(self, counted_points: float) -> str:
        """Return sentences for staff that compare this attempt with the one that counts."""
        if self.is_earlier:
            return (
                f"The last attempt counts, with {counted_points:g} points. An earlier attempt "
                f"({self.path}) would earn {self.points:g}."
            )
        return (
            f"The order of the attempts is not known, so the best one counts, with "
            f"{counted_points:g} points. Another attempt ({self.path}) would earn "
            f"{self.points:g}."
        )


class AttemptOrder(NamedTuple):
    """One person's graded attempts, by whether they may count.

    Attributes:
        current: The attempts that may count.
        replaced: The attempts that a later one has replaced.
        undone: Those of `replaced` that had counted until a hand-in brought earlier work back. The
            student may have returned to that version, or staff may have passed an old download.
    """

    current: list[GradedLogSet]
    replaced: list[GradedLogSet]
    undone: list[GradedLogSet]


def order_attempts(attempts: Sequence[_Attempt], rule: CountedAttempt) -> AttemptOrder:
    """Decide which of one person's `attempts` may count."""
    if rule == "best":
        return AttemptOrder([grade for _, grade in attempts], [], [])
    outdated = {id(old) for old in attempts if any(_replaces(new, old) for new in attempts)}
    current: set[int] = set()
    undone = []
    kinds: list[str | None] = [grade.kind for _, grade in attempts if grade.kind]
    for kind in dict.fromkeys(kinds or [None]):
        # Work without a kind, such as a broken archive, may be meant for any assignment.
        rivals = [attempt for attempt in attempts if attempt[1].kind in (kind, None)]
        last, before_return = _follow_hand_ins(rivals, outdated)
        current.update(map(id, last))
        undone += [grade for _, grade in before_return]
    return AttemptOrder(
        [attempt[1] for attempt in attempts if id(attempt) in current],
        [attempt[1] for attempt in attempts if id(attempt) not in current],
        undone,
    )


def _follow_hand_ins(
    attempts: Sequence[_Attempt], outdated: Set[int]
) -> tuple[list[_Attempt], list[_Attempt]]:
    """Return the attempts that may count after the last hand-in, and those that a return undid.

    `outdated` has the ids of the attempts that the platform's dates have replaced.
    """
    last: list[_Attempt] = []
    undone: list[_Attempt] = []
    seen: set[str] = set()
    for number in sorted({number for student, _ in attempts for number in _numbers_of(student)}):
        handed_in = [attempt for attempt in attempts if number in _numbers_of(attempt[0])]
        given = [attempt for attempt in handed_in if id(attempt) not in outdated]
        works = _collect_works(given)
        if works <= _collect_works(last):
            last = [old for old in last if old[1].work not in works] + given
        elif not works <= seen or works & _collect_works(last):
            last = given
            undone = []
        elif not _is_downloaded_again(given, last, number):
            undone = last
            last = given
        seen |= _collect_works(handed_in)
    return last, undone


def _numbers_of(student: Student) -> Sequence[int]:
    return student.hand_ins or [1]  # A command without a book is a single hand-in.


def _collect_works(attempts: Iterable[_Attempt]) -> set[str]:
    return {grade.work for _, grade in attempts}


def _is_downloaded_again(given: Sequence[_Attempt], last: Sequence[_Attempt], number: int) -> bool:
    """Return whether the dates show that hand-in `number` only has uploads that the book knew.

    If one of the `last` attempts has the same date, staff have edited that upload.
    """
    dates = {"", *(student.attempt for student, _ in last)}
    return all(
        student.attempt not in dates and student.hand_ins[0] < number for student, _ in given
    )


def _replaces(later: _Attempt, earlier: _Attempt) -> bool:
    new, new_grade = later
    old, old_grade = earlier
    if not _is_known_to_be_later(new, old):
        return False
    # Work without a kind, such as a broken archive, is meant for its download's assignment.
    if new.task and None in (new_grade.kind, old_grade.kind):
        return True
    return new_grade.kind == old_grade.kind


def _is_known_to_be_later(new: Student, old: Student) -> bool:
    """A platform orders only the attempts at one of its tasks, and some platforms order none."""
    is_in_one_hand_in = not set(_numbers_of(new)).isdisjoint(_numbers_of(old))
    if new.platform != old.platform or (is_in_one_hand_in and new.task != old.task):
        return False
    return bool(old.attempt) and new.attempt > old.attempt


def find_other_attempt(
    counted: GradedLogSet, current: Sequence[GradedLogSet], replaced: Sequence[GradedLogSet]
) -> OtherAttempt | None:
    """Return a replaced attempt with more points, or else a current one with different points."""
    others = []
    for grade in replaced:
        if grade.sections and grade.points > counted.points:
            others.append(OtherAttempt(grade.path, grade.points, is_earlier=True))
    for grade in current:
        if grade.sections and grade.points != counted.points:
            others.append(OtherAttempt(grade.path, grade.points, is_earlier=False))
    return max(others, key=lambda other: (other.points, other.path), default=None)


def with_uncounted_files(counted: GradedLogSet, others: Iterable[GradedLogSet]) -> GradedLogSet:
    """Return `counted` with the files of the student's other attempts added as unused."""
    files = list(counted.files)
    for other in others:
        may_be_same_assignment = counted.kind is None or other.kind in (counted.kind, None)
        if may_be_same_assignment:
            reason = f"it is in {other.path}, and another attempt counts"
            files += [FileUse(file.path, is_used=False, reason=reason) for file in other.files]
    return replace(counted, files=tuple(files))
