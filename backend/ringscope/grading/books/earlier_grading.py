"""Compare a grading with an earlier one, so that corrections are neither lost nor misapplied.

A download's file name says nothing about its assignment: Canvas calls them all submissions.zip.
So two gradings are compared by their assignments and their students.
"""

from collections import defaultdict
from collections.abc import Iterator, Mapping, Sequence
from itertools import product

import msgspec
from msgspec.structs import replace

from ringscope.checking.course.official import Assignment
from ringscope.grading.books.corrections import Correction
from ringscope.grading.books.mark_sheet import MarkSheet
from ringscope.grading.books.memory import GradingMemory, SeenWork, name_work
from ringscope.grading.books.person_mark import PersonMark
from ringscope.grading.students.roll_call import label_of
from ringscope.grading.submissions.work_digest import NO_WORK, UNKNOWN_WORK, name_result
from ringscope.support.phrasing import blank_unprintable, join_words, pluralize, verb


class ChangedGrade(msgspec.Struct, frozen=True):
    """The points that a student's work earned in an earlier grading and in the current one.

    `is_resubmitted` is true if the two gradings are known to be of different work.
    """

    student: str
    assignment: Assignment
    before: int | float
    after: int | float
    is_resubmitted: bool = False

    @property
    def is_routine(self) -> bool:
        """Whether new work has earned more points, which needs no warning."""
        return self.is_resubmitted and self.after > self.before


def describe_changed_grades(changes: Sequence[ChangedGrade], earlier: str) -> str:
    """Return a warning about `changes`. `earlier` names the grading that they are compared with."""
    listed = [
        f"{change.student} from {change.before:g} to {change.after:g} "
        f"in {change.assignment.upper()}"
        for change in sorted(changes, key=lambda change: change.after - change.before)
    ]
    return blank_unprintable(
        f"Warning: points have changed since {earlier}: {join_words(listed)}. "
        "If you did not expect this, check that you used the newest downloads and the same options."
    )


def describe_improved_grades(changes: Sequence[ChangedGrade]) -> list[str]:
    """Return a sentence that counts the routine `changes`, or no sentence."""
    count = len({change.student for change in changes if change.is_routine})
    if not count:
        return []
    return [f"{pluralize(count, 'student')} {verb(count)} more points with new work."]


class EarlierGrading(msgspec.Struct, frozen=True):
    """The facts about a stored grading that a later grading needs.

    Attributes:
        maxima: The full marks of each assignment that was graded.
        students: The names and ids of each student. It is empty if they are not known.
        corrections: The corrections, each with the assignment and maximum that it was entered for.
        absent: How many of `students` are only on the roster. They come last.
        earned: The points of each of `students` before any correction, if they were not in doubt.
        digests: The work of each of `students`. Releases up to 0.13 did not record it.
        owners: For the `student` of each correction, the indexes in `students` that it has meant.
            A name, a login or a group may mean nobody later. Releases up to 0.13 did not record it.
        roster_names: The index in `students` for each name, id and login that the roster has only
            once. Releases up to 0.14 did not record it.
    """

    maxima: Mapping[Assignment, int] = {}
    students: Sequence[Sequence[str]] = ()
    corrections: Sequence[Correction] = ()
    absent: int = 0
    earned: Sequence[Mapping[Assignment, int | float]] = ()
    digests: Sequence[Mapping[Assignment, str]] = ()
    owners: Mapping[str, Sequence[int]] = {}
    roster_names: Mapping[str, int] = {}

    @classmethod
    def of(cls, sheet: MarkSheet) -> "EarlierGrading":
        """Return the facts to remember about `sheet`."""
        maxima = {kind: sheet.maxima[kind] for kind in sheet.assignments}
        absent = len(sheet.everybody) - len(sheet.marks)
        earned = [_collect_earned(sheet, mark) for mark in sheet.everybody]
        digests = []
        owners = defaultdict(list)
        for index, mark in enumerate(sheet.everybody):
            digests.append({kind: mark.compute_digest(kind) for kind in maxima})
            rows = sheet.decisions.of.get(mark.who, {}).values()
            for student in dict.fromkeys(row.student for row in rows):
                owners[student].append(index)
        students = _list_students(sheet)
        corrections = sheet.bound_corrections
        names = _index_roster_names(sheet)
        return cls(maxima, students, corrections, absent, earned, digests, dict(owners), names)

    def has_same_results(self, other: "EarlierGrading") -> bool:
        """Return whether `other` has the same submitters, work and points before corrections.

        Points that are in doubt in either grading are ignored, because a correction can cause that.
        """
        if self.maxima != other.maxima or self._index(self.digests) != other._index(other.digests):
            return False
        other_earned = other._index(other.earned)
        return all(
            other_earned.get(names, {}).get(kind, points) == points
            for names, earned in self._index(self.earned).items()
            for kind, points in earned.items()
        )

    def _index[Value](self, values: Sequence[Value]) -> dict[tuple[str, ...], Value]:
        return dict(zip(map(tuple, self.submitters), values, strict=False))

    @property
    def submitters(self) -> Sequence[Sequence[str]]:
        """The items of `students` for the students who had submitted work."""
        return self.students[: len(self.students) - self.absent]

    def recall_submitters(self) -> GradingMemory:
        """Return a memory for a grading that has none: it shows only who had submitted work."""
        if not self.students:
            return GradingMemory()
        seen = {name: SeenWork() for names in self.submitters for name in names}
        keys = [name_work(form, kind) for form in ("programs", "logs") for kind in self.maxima]
        return GradingMemory(dict.fromkeys(keys, seen))

    def _add_points(self, memory: GradingMemory) -> GradingMemory:
        """Return `memory` with the points of this grading, which release 0.14 did not put there."""
        seen = {work_name: dict(students) for work_name, students in memory.seen.items()}
        for names, earned, digests in zip(self.students, self.earned, self.digests, strict=False):
            for form, kind, name in product(("programs", "logs"), earned, names):
                students = seen.get(name_work(form, kind), {})
                if name in students:
                    result = name_result(digests.get(kind, ""), earned[kind])
                    students[name] = students[name].with_points(result)
        return replace(memory, seen=seen)

    def _recall_names(self, sheet: MarkSheet) -> GradingMemory:
        """Return a memory of whom the corrections meant, and the roster's names that `sheet` lacks.

        So a correction stays with its student if the student is renamed, or leaves the roster.
        """
        current = _index_roster_names(sheet)
        owners: dict[str, Sequence[int]] = {
            name: [index] for name, index in self.roster_names.items() if name not in current
        }
        for row in self.corrections:
            indexes = self._find_owners(row)
            # A name that fitted several students has meant nobody, unless it was their group's.
            if len(indexes) == 1 or row.student in self.owners:
                owners[row.student.casefold()] = indexes
        former_names = {
            name: [self.students[index] for index in indexes] for name, indexes in owners.items()
        }
        return GradingMemory(former_names=former_names)

    def recall_replaced_work(self, sheet: MarkSheet) -> GradingMemory:
        """Return a memory of the corrections for unrecorded work that has other points in `sheet`.

        Releases up to 0.13 stored no digests, so only the points can show a resubmission.
        """
        marks = {
            index: mark
            for mark, index in self.match_students(sheet)
            if not (self.digests and any(self.digests[index].values()))
        }
        seen: dict[str, dict[str, SeenWork]] = defaultdict(dict)
        for row in self.corrections:
            work = SeenWork(UNKNOWN_WORK, {str(row.points): [UNKNOWN_WORK]})
            for index in marks.keys() & set(self._find_owners(row)):
                mark = marks[index]
                for kind, points in _collect_earned(sheet, mark).items():
                    has_changed = self.earned[index].get(kind, points) != points
                    if has_changed and row.assignment in (None, kind):
                        seen[name_work(sheet.work_form, kind)][mark.names[0]] = work
        return GradingMemory(dict(seen))

    def is_same_class(self, sheet: MarkSheet) -> bool:
        """Return whether at least half of the smaller class is also in the other class.

        One shared student is not enough, because a student can repeat the course.
        """
        return 2 * self.count_shared(sheet) >= min(len(sheet.everybody), len(self.students))

    def count_shared(self, sheet: MarkSheet) -> int:
        """Return how many people in `sheet` were also in the earlier grading."""
        known = {name for names in self.students for name in names}
        return sum(not known.isdisjoint(mark.names) for mark in sheet.everybody)

    def count_left_out(self, sheet: MarkSheet) -> int:
        """Return how many of the earlier submitters have no submission in `sheet`."""
        present = {name for names in _list_students(sheet)[: len(sheet.marks)] for name in names}
        return sum(present.isdisjoint(names) for names in self.submitters)

    def list_changed_grades(self, sheet: MarkSheet) -> list[ChangedGrade]:
        """Return the grades of `sheet` whose points before corrections have changed.

        This reveals many mistakes without knowing their cause, such as grading an older download.
        """
        corrected = {(row.student, row.points) for row in self.corrections}
        changes = []
        for mark, index in self.match_students(sheet):
            earned_before = self.earned[index]
            digests_before = self.digests[index] if self.digests else {}
            for kind, after in _collect_earned(sheet, mark).items():
                before = earned_before.get(kind, after)
                if kind not in sheet.assignments or before == after:
                    continue
                digest = digests_before.get(kind, "")
                # Without a digest, an earlier correction may hide a better resubmission.
                row = sheet.final_grades[mark.who][kind].correction
                if row and (digest or (row.student, row.points) not in corrected):
                    continue
                is_resubmitted = digest not in ("", NO_WORK, mark.compute_digest(kind))
                changes.append(
                    ChangedGrade(label_of(mark.who), kind, before, after, is_resubmitted)
                )
        return changes

    def match_students(self, sheet: MarkSheet) -> Iterator[tuple[PersonMark, int]]:
        """Yield each person of `sheet` whose earlier points are known, with their index."""
        indexes = defaultdict(list)
        for index, names in enumerate(self.students[: len(self.earned)]):
            for name in set(names):
                indexes[name].append(index)
        for mark in sheet.everybody:
            # A name that several students share, such as their group's, identifies nobody.
            matches = {indexes[name][0] for name in mark.names if len(indexes[name]) == 1}
            if len(matches) == 1:
                yield mark, matches.pop()

    def list_deleted(self, sheet: MarkSheet) -> list[Correction]:
        """Like `list_omitted`, but without corrections for work that has been replaced since."""
        omitted = self.list_omitted(sheet)
        if not omitted:
            return []
        restored = replace(sheet, choices=replace(sheet.choices, corrections=omitted))
        outdated = set(restored.unconfirmed.values())
        return [row for row in omitted if row not in outdated]

    def list_omitted(self, sheet: MarkSheet) -> list[Correction]:
        """Return the earlier corrections for grades that `sheet` leaves without any correction."""
        return list(dict.fromkeys(old for old, new in self._pair_corrections(sheet) if new is None))

    def list_changed(self, sheet: MarkSheet) -> list[tuple[Correction, Correction]]:
        """Return the (earlier, current) corrections that give one grade different points."""
        pairs = self._pair_corrections(sheet)
        return [(old, new) for old, new in pairs if new and new.points != old.points]

    def _pair_corrections(self, sheet: MarkSheet) -> list[tuple[Correction, Correction | None]]:
        if not self.corrections or not self.is_same_class(sheet):
            return []
        # Later rows override earlier ones, so a row that still names its student comes last.
        rows = [*self._list_renamed(sheet), *self.corrections]
        earlier = replace(sheet, choices=replace(sheet.choices, corrections=rows))
        # Sections that are graded separately may share a roster, but they share no submitter.
        is_other_section = 0 < self.count_left_out(sheet) == len(self.students) - self.absent
        marks = sheet.marks if is_other_section else sheet.everybody
        relevant = {mark.who for mark in marks}
        pairs = []
        for who, corrections in earlier.decisions.of.items():
            if who not in relevant:
                continue
            for kind, old in corrections.items():
                # A row without an assignment was meant for the assignments of its own grading.
                is_meant = old.assignment or kind in self.maxima
                if is_meant and kind in sheet.assignments:
                    pairs.append((old, sheet.decisions.of.get(who, {}).get(kind)))
        pairs += ((row, None) for row in self._list_for_renamed_work(sheet))
        return list(dict.fromkeys(pairs))

    def _find_owners(self, row: Correction) -> Sequence[int]:
        """Return the indexes of the earlier students that `row` was for."""
        if row.student in self.owners:
            return self.owners[row.student]
        # The row is from an older release, or newer than the grading. It may be like "Ann (101)".
        name, _, student_id = row.student.casefold().removesuffix(")").partition(" (")
        wanted = {name, student_id} - {""}
        students = enumerate(self.students)
        return [index for index, names in students if wanted <= set(map(str.casefold, names))]

    def _list_renamed(self, sheet: MarkSheet) -> list[Correction]:
        """Return the corrections again, under the names that their students have in `sheet`."""
        marks = {index: mark for mark, index in self.match_students(sheet)}
        return [
            replace(row, student=label_of(marks[index].who))
            for row in self.corrections
            for index in self._find_owners(row)
            if index in marks
        ]

    def _list_for_renamed_work(self, sheet: MarkSheet) -> Iterator[Correction]:
        """Yield the corrections whose student is gone, while a new student has the same work.

        That is probably a renamed folder, but only staff can tell.
        """
        matches = {mark.who: index for mark, index in self.match_students(sheet)}
        gone = set(range(len(self.digests))) - set(matches.values())
        new_work = {
            (kind, mark.compute_digest(kind))
            for mark in sheet.marks
            if mark.who not in matches and mark.who not in sheet.decisions.of
            for kind in sheet.assignments
            if mark.compute_digest(kind) not in ("", NO_WORK)
        }
        for row in self.corrections:
            for index in gone.intersection(self._find_owners(row)):
                if not new_work.isdisjoint(self.digests[index].items()):
                    yield row


def _collect_earned(sheet: MarkSheet, mark: PersonMark) -> dict[Assignment, int | float]:
    """Return a person's points before any correction, without those that are in doubt."""
    return {
        kind: final.earned
        for kind, final in sheet.final_grades.get(mark.who, {}).items()
        if kind and final.earned is not None
    }


def _list_students(sheet: MarkSheet) -> list[list[str]]:
    return [sorted(mark.names) for mark in sheet.everybody]


def _index_roster_names(sheet: MarkSheet) -> dict[str, int]:
    indexes = defaultdict(set)
    for index, person in enumerate(sheet._class_list.people):
        for name in person.list_roster_names():
            indexes[name.casefold()].add(index)
    return {name: found.pop() for name, found in indexes.items() if len(found) == 1}
