"""Collect one person's points from all of their submissions, before any correction.

The manual states the rules under "Attempts" in `reference/submissions.md`.
"""

from collections.abc import Mapping, Sequence
from posixpath import basename
from typing import NamedTuple

import msgspec

from ringscope.checking.course.official import Assignment
from ringscope.grading.books.counted_attempt import OtherAttempt, find_other_attempt, order_attempts
from ringscope.grading.submissions.assignment import CountedAttempt
from ringscope.grading.submissions.logs.evidence import IDENTICAL_LOGS
from ringscope.grading.submissions.logs.grade import GradedLogSet
from ringscope.grading.submissions.work_digest import combine_digests, name_result
from ringscope.support.intake.trees import Member, Student
from ringscope.support.phrasing import join_words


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
        unclear_return: Why it is unclear that this earlier work should count now, or "".
        left_behind: The digests of the attempts that this work has replaced, if it is one person's
            and comes from no platform. The person's teammates may still have those attempts.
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
    unclear_return: str = ""
    left_behind: Sequence[str] = ()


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
        current, replaced, undone = order_attempts(graded, attempt)
        current.sort(key=_rank_key, reverse=True)
        students = {grade.path: student for student, grade in graded}
        points: dict[Assignment, int | float] = {}
        counted: dict[str, CountedWork] = {}
        for kind in dict.fromkeys(grade.kind for grade in current):
            # Replaced work without a kind may have been for any assignment.
            attempts = _Attempts(
                [grade for grade in current if grade.kind == kind],
                [grade for grade in replaced if kind is None or grade.kind in (kind, None)],
                [grade for grade in undone if kind is None or grade.kind in (kind, None)],
            )
            counted[kind or ""] = attempts.describe_counted(attempt, students)
            if kind and attempts.best.sections:
                points[kind] = attempts.best.points
        return cls(
            name=who.name,
            id=who.id,
            platform=who.platform,
            points=points,
            is_certain=all(grade.sections for grade in current),
            has_other=any(grade.sections and not grade.kind for grade in current),
            paths=[grade.path for grade in current + replaced],
            folders=[student.name for student, _ in graded],
            counted=counted,
            has_identical_logs=any(_has_identical_logs(grade) for grade in current),
        )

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
        digests: list[str] = []
        for work in works:
            digests += work.digests or [""]  # Releases up to 0.13 stored none.
        return combine_digests(digests)

    def identify_result(self, kind: Assignment) -> str:
        """Return the person's work for `kind` with the points that it earns, as one name."""
        return name_result(self.compute_digest(kind), self.points.get(kind, 0))


class _Attempts(NamedTuple):
    """One person's attempts at one assignment.

    Attributes:
        current: The attempts that may count, best first. Those that could not be graded come last.
        replaced: The attempts that do not count, because there is a later one.
        undone: Those of `replaced` that have given way to a copy of earlier work.
    """

    current: Sequence[GradedLogSet]
    replaced: Sequence[GradedLogSet]
    undone: Sequence[GradedLogSet]

    @property
    def best(self) -> GradedLogSet:
        """The attempt that counts."""
        return self.current[0]

    def describe_counted(
        self, rule: CountedAttempt, students: Mapping[str, Student]
    ) -> CountedWork:
        """Return the facts about the attempt that counts. `students` has the owner of each path."""
        best = self.best
        owner = students[best.path]
        other = find_other_attempt(best, self.current, self.replaced) if rule == "last" else None
        doubt = self._describe_ungraded_attempt() or self._describe_unbuilt_last_attempt(other)
        if not doubt and not owner.attempt:
            doubt = self._describe_partial_last_attempt()
        left_behind = []
        if not owner.platform and len(owner.people) == 1:
            left_behind = [old.work for old in self.replaced]
        unclear_return = self._describe_return()
        # A correction must be for both versions, so that one from before the return is no answer.
        deciding = [*self.current, *self.undone] if unclear_return else self.current
        return CountedWork(
            path=best.path,
            max=best.maximum,
            doubt=doubt,
            submissions=len(self.current) + len(self.replaced),
            unused=[file.path for file in best.files if file.is_own_work and not file.is_used],
            is_last=bool(self.replaced) and len(self.current) == 1,
            other=other,
            digests=[grade.work for grade in deciding],
            is_late=owner.is_late,
            unclear_return=unclear_return,
            left_behind=left_behind,
        )

    def _describe_return(self) -> str:
        """A return to earlier work needs a decision, unless both versions earn the same points."""
        if not self.undone:
            return ""
        other = max(self.undone, key=_rank_key)
        if self.best.sections and other.sections and self.best.points == other.points:
            return ""
        return (
            f"this work equals an earlier attempt, which {other.path} had replaced. They earn "
            f"{_show_points(self.best)} and {_show_points(other)} points. The student may have "
            "returned to this work. If it is from an old download, withdraw its hand-in"
        )

    def _describe_ungraded_attempt(self) -> str:
        """An attempt that could not be graded is a doubt, because it might earn more points."""
        if not self.best.sections:
            return str(self.best.problem)
        worst = self.current[-1]
        if not worst.sections:
            return f"{worst.path}: {worst.problem}"
        return ""

    def _describe_partial_last_attempt(self) -> str:
        """Return a doubt if the last attempt may be meant to complete a better, earlier one.

        That is likely if it is a single file, or if each attempt has a file that the other lacks.
        """
        names = _list_used_names(self.best)
        for old in self.replaced:
            lacking = _list_used_names(old) - names
            is_better = bool(old.sections) and old.points > self.best.points
            is_part = len(names) == 1 and (bool(self.best.missing) or names < _list_used_names(old))
            is_addition = bool(set(old.missing) - set(self.best.missing))
            if is_better and lacking and (is_part or is_addition):
                return (
                    f"the last attempt lacks {join_words(sorted(lacking))}, with which {old.path} "
                    f"earns {old.points:g} points. If it only completes that work, add the "
                    "student's whole folder"
                )
        return ""

    def _describe_unbuilt_last_attempt(self, other: OtherAttempt | None) -> str:
        """A last attempt that does not build is a doubt if an earlier one earns more points.

        Students also upload a report or a forgotten file, and do not mean it as an attempt.
        """
        if self.best.problem and other and other.is_earlier:
            return (
                f"the last attempt has no program that builds, but {other.path} earns "
                f"{other.points:g} points; withdraw or remove the attempt that should not count"
            )
        return ""


def _list_used_names(grade: GradedLogSet) -> set[str]:
    return {basename(file.path) for file in grade.files if file.is_used}


def _show_points(grade: GradedLogSet) -> str:
    return f"{grade.points:g}" if grade.sections else "no"


def _rank_key(grade: GradedLogSet) -> tuple[object, ...]:
    """The best attempt is the graded one with the most points. The other items break a tie."""
    is_graded = bool(grade.sections)
    return is_graded, grade.section.total, not grade.problem, not grade.has_failed, grade.path


def _has_identical_logs(grade: GradedLogSet) -> bool:
    return any(note.startswith(IDENTICAL_LOGS) for note in grade.notes)
