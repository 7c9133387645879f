"""The rules that turn a person's points into a final grade.

The manual states them under "The final grade" in `reference/submissions.md`, and under "Correct a
grade" in `how-to/grade-a-class.md`. `MarkSheet._finalize` applies them in this order:

1. Full marks: `PersonWork._find_full_marks`.
2. One attempt counts: `PersonMark.of` has chosen it. `PersonWork._find_earned` gives its points.
3. Work that could not be graded is a doubt: `PersonWork.describe_ungraded_work`,
   `describe_unmatched_work` and `describe_work_of_teammate`. The exception is
   `PersonWork._has_full_marks`.
4. A correction replaces the points: `apply_correction`. The exceptions are `doubt_unclear_person`,
   `doubt_other_result`, `doubt_other_maximum` and `is_far_above_maximum`.
"""

from collections.abc import Iterable, Mapping, Sequence
from posixpath import basename

from ringscope.checking.course.official import TESTS, Assignment
from ringscope.grading.books.corrections import Correction
from ringscope.grading.books.final_grade import FinalGrade
from ringscope.grading.books.formats import round_points
from ringscope.grading.books.person_mark import CountedWork, PersonMark
from ringscope.grading.submissions.work_digest import UNKNOWN_WORK, split_result

#: A correction above this multiple of the full marks is a typing mistake, and no bonus.
_MAX_BONUS_FACTOR = 2
UNCLEAR_CORRECTION = (
    "a correction by staff was not applied, because it is not clear which student or assignment "
    "it is for"
)


class PersonWork:
    """One person's counted submissions, and the grades that they earn before any correction.

    *Unknown work* is a submission whose assignment is not known, such as an essay or an archive
    that cannot be opened. It takes the place of an assignment that the person has not submitted.
    """

    def __init__(self, mark: PersonMark) -> None:
        self._points = mark.points
        self._counted = mark.counted or _recover_counted_work(mark)
        self._unknown_work = self._counted.get("")

    def list_graded_kinds(
        self, exported: Sequence[Assignment], corrections: Mapping[Assignment, Correction]
    ) -> list[Assignment | None]:
        """Return the assignments in which the person gets a grade, or [None] for unknown work."""
        kinds: list[Assignment | None] = []
        for kind in TESTS:
            if self._has_grade(kind, exported, corrections.get(kind)):
                kinds.append(kind)
        if self._unknown_work and not kinds and not corrections:
            return [None]
        return kinds

    def _has_grade(
        self, kind: Assignment, exported: Sequence[Assignment], correction: Correction | None
    ) -> bool:
        if kind in self._counted:
            return True
        if correction:
            # "Excused" and "dropped" may be for all assignments, also those that the class lacks.
            return correction.given is not None or kind in exported
        if self._unknown_work and kind in exported:
            # Unknown work may be meant for any of the class's assignments. It earns a definite 0
            # only if the class has just one.
            return bool(self._unknown_work.doubt) or len(exported) == 1
        return False

    def describe_ungraded_work(self, kind: Assignment | None) -> str:
        """Return why some work that may be for `kind` could not be graded, or ""."""
        work = self._find_work(kind)
        if work.doubt:
            return work.doubt
        if self._unknown_work and self._unknown_work.doubt:
            return f"{self._unknown_work.path}: {self._unknown_work.doubt}"
        return ""

    def grade(
        self, kind: Assignment | None, maxima: Mapping[Assignment, int], doubt: str
    ) -> FinalGrade:
        """Return the grade before any correction. `doubt` describes work that was not graded."""
        work = self._find_work(kind)
        full_marks = self._find_full_marks(kind, maxima)
        submitted_kind = kind if kind in self._counted else None
        grade = FinalGrade(
            kind=kind,
            max=full_marks,
            source=(work.path, submitted_kind),
            earned=self._find_earned(kind),
            doubt="",
            correction=None,
            submissions=work.submissions,
            is_last=work.is_last,
        )
        if work.unclear_return:
            return _put_in_doubt(grade, work.unclear_return)
        # Work that was not graded cannot be better than full marks.
        if doubt and not self._has_full_marks(kind, full_marks):
            return _put_in_doubt(grade, doubt)
        return grade

    def _find_work(self, kind: Assignment | None) -> CountedWork:
        if kind and kind in self._counted:
            return self._counted[kind]
        return self._unknown_work or CountedWork()

    def _find_full_marks(self, kind: Assignment | None, maxima: Mapping[Assignment, int]) -> int:
        """Return the full marks of the tests that the work was graded with, or else the class's.

        They can differ, because tests that are just for Python nodes cost a C++ program no points.
        """
        work = self._find_work(kind)
        if kind is None:
            return work.max
        if work is self._unknown_work or not work.max:
            return maxima.get(kind, 0)
        return work.max

    def _find_earned(self, kind: Assignment | None) -> float | None:
        """Return the points of the counted attempt. Work that contains no program gets 0."""
        points = self._points.get(kind) if kind else None
        if not points and self._find_work(kind) is self._unknown_work:
            return 0
        return points

    def _has_full_marks(self, kind: Assignment | None, full_marks: int) -> bool:
        points = self._points.get(kind) if kind else None
        return points is not None and points >= full_marks


def _recover_counted_work(mark: PersonMark) -> Mapping[str, CountedWork]:
    """Release 0.11 stored only whether all of a person's grades were certain."""
    doubt = "" if mark.is_certain else "a problem on the grading machine affected a run"
    kinds: list[str] = list(mark.points)
    if mark.has_other:
        kinds.append("")
    return dict.fromkeys(kinds, CountedWork(doubt=doubt))


def describe_unmatched_work(
    mark: PersonMark, kind: Assignment | None, namesakes: Iterable[PersonMark]
) -> str:
    """Return a doubt if an unmatched folder that is named like the person may earn more, or ""."""
    for other in namesakes:
        is_better = kind and other.points.get(kind, 0) > mark.points.get(kind, 0)
        if is_better or not other.is_certain:
            return (
                f"{basename(other.name)} matches nobody on the roster, but may be better work "
                "by this student; if so, put it in place of this submission"
            )
    return ""


def describe_work_of_teammate(
    mark: PersonMark, kind: Assignment | None, teammates: Iterable[PersonMark]
) -> str:
    """Return a doubt if a teammate has sent newer work that may be the whole group's, or ""."""
    if kind is None or kind not in mark.counted:
        return ""
    for other in teammates:
        left_behind = other.counted.get(kind, CountedWork()).left_behind
        had_same_work = not set(mark.counted[kind].digests).isdisjoint(left_behind)
        if had_same_work and other.points.get(kind) != mark.points.get(kind):
            return (
                f"{other.name}, who is in the same group, has newer work with other points; if it "
                "is the group's work, add it in a folder that is named after the group"
            )
    return ""


def apply_correction(grade: FinalGrade, correction: Correction) -> FinalGrade:
    """A correction replaces the points, and the grade is no longer in doubt."""
    return grade._replace(correction=correction, doubt="")


def doubt_unclear_person(grade: FinalGrade) -> FinalGrade:
    """If a correction matches two students or two assignments, their grades stay empty."""
    return _put_in_doubt(grade, UNCLEAR_CORRECTION)


def doubt_other_result(
    grade: FinalGrade, correction: Correction, result: str, seen: Sequence[str]
) -> FinalGrade:
    """If a correction's author has `seen` other work or other points, staff must decide again."""
    digest, _ = split_result(result)
    points_by_work = dict(map(split_result, seen))
    if points_by_work.get(digest) is not None:
        cause = f"was entered when this work earned {points_by_work[digest]:g} points"
    elif UNKNOWN_WORK in points_by_work:
        cause = "may have been entered for other work or points than those of this grading"
    else:
        cause = "was entered for other work"
    worth = "" if grade.earned is None else f". The work earns {grade.earned:g} points now"
    return _put_in_doubt(grade, f"the correction `{correction.points}` {cause}{worth}")


def advise_on_other_result(
    grade: FinalGrade, correction: Correction, result: str, class_max: int | None
) -> str:
    """Return how staff confirm a correction for `result`. Students see only the doubt."""
    points = str(correction.points)
    if is_for_other_maximum(correction, grade.max, class_max):
        points = _rescale(correction, grade.max)
    return (
        f"Confirm or delete the correction. To confirm it in a table, write `{points} for "
        f"{result}` as its points. You may change the number before `for`"
    )


def is_for_other_maximum(correction: Correction, own_max: int, class_max: int | None) -> bool:
    """Return whether a correction's maximum is neither the student's nor the class's."""
    # "Excused", "dropped" and zero points mean the same on every scale.
    if not correction.given or correction.max is None:
        return False
    return correction.max not in (own_max, class_max)


def doubt_other_maximum(grade: FinalGrade, correction: Correction) -> FinalGrade:
    """If the maximum has changed since a correction, staff must enter its points again."""
    doubt = (
        f"the correction to {correction.points} points was entered for a maximum of "
        f"{correction.max}, but the maximum is now {grade.max}"
    )
    return _put_in_doubt(grade, doubt)


def is_far_above_maximum(correction: Correction, full_marks: int) -> bool:
    """Return whether a correction gives too many points to be a bonus, such as 900 of 90."""
    return bool(full_marks) and (correction.given or 0) > _MAX_BONUS_FACTOR * full_marks


def describe_excess(correction: Correction, full_marks: int) -> str:
    """Return why a correction that is far above the maximum is not applied."""
    return (
        f"the correction gives {correction.points} of {full_marks} points, but even with a bonus "
        f"it may give at most {_MAX_BONUS_FACTOR * full_marks}"
    )


def doubt_excess(grade: FinalGrade, correction: Correction) -> FinalGrade:
    """If a correction is far above the maximum, staff must enter its points again."""
    return _put_in_doubt(grade, describe_excess(correction, grade.max))


def advise_on_other_maximum(grade: FinalGrade, correction: Correction) -> str:
    """Return how staff enter a correction on the new scale. Students see only the doubt."""
    return f"enter its points again on the new scale, such as `{_rescale(correction, grade.max)}`"


def _rescale(correction: Correction, full_marks: int) -> str:
    assert correction.given is not None
    assert correction.max is not None
    return f"{round_points(correction.given * full_marks / correction.max)} of {full_marks}"


def _put_in_doubt(grade: FinalGrade, doubt: str) -> FinalGrade:
    """A grade in doubt has no points."""
    return grade._replace(earned=None, doubt=doubt)
