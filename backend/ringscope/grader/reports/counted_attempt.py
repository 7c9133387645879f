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

from ringscope.grader.assignment import CountedAttempt
from ringscope.grader.file_use import FileUse
from ringscope.grader.logs.grade import GradedLogSet
from ringscope.intake import Student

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
    current, replaced = list[GradedLogSet](), list[GradedLogSet]()
    for attempt in attempts:
        is_replaced = rule == "last" and any(_replaces(other, attempt) for other in attempts)
        (replaced if is_replaced else current).append(attempt[1])
    return current, replaced


def _replaces(later: _Attempt, earlier: _Attempt) -> bool:
    (new, new_grade), (old, old_grade) = later, earlier
    is_later = (new.platform, new.task) == (old.platform, old.task) and new.attempt > old.attempt
    # Work without a kind, such as a broken archive, is meant for its download's assignment.
    is_for_task = bool(new.task) and None in (new_grade.kind, old_grade.kind)
    return bool(old.attempt) and is_later and (is_for_task or new_grade.kind == old_grade.kind)


def find_other_attempt(
    counted: GradedLogSet, current: Sequence[GradedLogSet], replaced: Sequence[GradedLogSet]
) -> OtherAttempt | None:
    """Return a replaced attempt with more points, or else a current one with different points."""
    others = [
        *((grade, True) for grade in replaced if _points(grade) > _points(counted)),
        *((grade, False) for grade in current if _points(grade) != _points(counted)),
    ]
    found = (
        OtherAttempt(grade.path, _points(grade), is_earlier)
        for grade, is_earlier in others
        if grade.sections
    )
    return max(found, key=lambda other: (other.points, other.path), default=None)


def with_uncounted_files(counted: GradedLogSet, others: Iterable[GradedLogSet]) -> GradedLogSet:
    """Return `counted` with the files of the student's other attempts added as unused."""
    files = (
        FileUse(file.path, False, f"it is in {other.path}, and another attempt counts")
        for other in others
        if other.kind in (None, counted.kind or other.kind)
        for file in other.files
    )
    return replace(counted, files=(*counted.files, *files))


def _points(grade: GradedLogSet) -> float:
    return min(grade.section.total, grade.section.max)
