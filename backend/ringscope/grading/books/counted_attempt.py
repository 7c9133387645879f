"""Decide which of a person's graded attempts counts, with one rule for logs and programs.

With the rule "last", an attempt is replaced if the platform shows that another one came later.
With the rule "best", no attempt is replaced. The best of the remaining attempts counts.

Blackboard and Brightspace order attempts by time, Canvas by file id, and Gradescope by submission
id. An attempt that is in two downloads counts once. A download for MP2 does not replace one for
MP1.
"""

from collections.abc import Iterable, Sequence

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


def split_replaced(
    attempts: Sequence[_Attempt], rule: CountedAttempt
) -> tuple[list[GradedLogSet], list[GradedLogSet]]:
    """Return one person's grades that may count, and those that a later attempt has replaced."""
    current = []
    replaced = []
    for attempt in attempts:
        _, grade = attempt
        if rule == "last" and any(_replaces(other, attempt) for other in attempts):
            replaced.append(grade)
        else:
            current.append(grade)
    return current, replaced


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
    is_same_task = (new.platform, new.task) == (old.platform, old.task)
    return is_same_task and bool(old.attempt) and new.attempt > old.attempt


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
