"""Record a grading, so that the next one of its book neither loses nor misapplies a correction."""

from collections import defaultdict
from collections.abc import Iterator, Mapping, Sequence
from itertools import product

import msgspec
from msgspec.structs import replace

from ringscope.checking.course.official import Assignment
from ringscope.grading.books.corrections import Correction
from ringscope.grading.books.hand_ins import ChangedGrade, Earned
from ringscope.grading.books.mark_sheet import MarkSheet
from ringscope.grading.books.memory import GradingMemory, SeenWork, name_work
from ringscope.grading.books.person_mark import PersonMark
from ringscope.grading.students.roll_call import label_of
from ringscope.grading.submissions.work_digest import NO_WORK, UNKNOWN_WORK, name_result
from ringscope.support.phrasing import blank_unprintable, join_words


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

    def add_points(self, memory: GradingMemory) -> GradingMemory:
        """Return `memory` with the points of this grading, which release 0.14 did not put there."""
        seen = {work_name: dict(students) for work_name, students in memory.seen.items()}
        for names, earned, digests in zip(self.students, self.earned, self.digests, strict=False):
            for form, kind, name in product(("programs", "logs"), earned, names):
                students = seen.get(name_work(form, kind), {})
                if name in students:
                    result = name_result(digests.get(kind, ""), earned[kind])
                    students[name] = students[name].with_points(result)
        return replace(memory, seen=seen)

    def recall_names(self, sheet: MarkSheet) -> GradingMemory:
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
        known = {name for names in self.students for name in names}
        shared = sum(not known.isdisjoint(mark.names) for mark in sheet.everybody)
        return 2 * shared >= min(len(sheet.everybody), len(self.students))

    def list_left_out(self, sheet: MarkSheet) -> list[str]:
        """Return a name of each earlier submitter who has no submission in `sheet`."""
        present = {name for mark in sheet.marks for name in mark.names}
        return [names[-1] for names in self.submitters if names and present.isdisjoint(names)]

    def describe_changes(self, sheet: MarkSheet, added: int) -> Iterator[str]:
        """Yield warnings about what `sheet` has changed or lost, apart from its new work.

        This reveals a mistake in the options without knowing its cause, and shows the effect of a
        withdrawal. `added` is the number of the new hand-in, which reports its own changes, or 0.
        """
        for kind, before in self.maxima.items():
            if sheet.maxima.get(kind, before) != before:
                yield (
                    f"Warning: the maximum of {kind.upper()} has changed from {before} to "
                    f"{sheet.maxima[kind]}. If that is a mistake, check the tests and the edition."
                )
        reported = sheet.hand_ins[added - 1].changes if added else ()
        known = {(c.student, c.assignment) for c in reported if c.before is not None}
        changes = [c for c in self._list_changes(sheet) if (c.student, c.assignment) not in known]
        if changes:
            listed = "; ".join(change.describe() for change in changes)
            yield blank_unprintable(
                f"Warning: points have changed since an earlier grading: {listed}."
            )
        if left_out := self.list_left_out(sheet):
            yield blank_unprintable(
                f"Warning: these students of an earlier grading have no work now: "
                f"{join_words(left_out)}. If you have imported their grades, clear them on your "
                "platform."
            )

    def _list_changes(self, sheet: MarkSheet) -> Iterator[ChangedGrade]:
        for mark, index in self.match_students(sheet):
            for kind, final in sheet.final_grades.get(mark.who, {}).items():
                if kind is None or kind not in sheet.assignments:
                    continue
                before: Earned = self.earned[index].get(kind)
                after: Earned = "in doubt" if final.doubt else final.earned
                digest = self.digests[index].get(kind, "") if self.digests else ""
                # A correction also begins and ends doubts, so we report them only for other work.
                is_other_work = digest not in ("", NO_WORK, mark.compute_digest(kind))
                if is_other_work and before is None:
                    before = "in doubt"
                is_comparable = is_other_work or (before is not None and not final.doubt)
                if is_comparable and before != after:
                    yield ChangedGrade(label_of(mark.who), kind, before, after)

    def match_students(self, sheet: MarkSheet) -> Iterator[tuple[PersonMark, int]]:
        """Yield each person of `sheet` whose earlier points are known, with their index."""
        indexes = defaultdict(list)
        for index, names in enumerate(self.students[: len(self.earned)]):
            for name in set(names):
                indexes[name].append(index)
        ids = {mark.id for mark in sheet.everybody if mark.id.isdecimal()}
        for mark in sheet.everybody:
            # A name that several students share, such as their group's, identifies nobody.
            matches = {indexes[name][0] for name in mark.names if len(indexes[name]) == 1}
            if len(matches) != 1:
                continue
            [index] = matches
            # If somebody else has the earlier student's id, this student only has the same name.
            names = self.students[index]
            if mark.id in names or ids.isdisjoint(names):
                yield mark, index

    def list_deleted(self, sheet: MarkSheet) -> list[Correction]:
        """Return the earlier corrections that `sheet` lacks, unless their work was replaced."""
        if not self.corrections:
            return []
        restored = replace(sheet, choices=replace(sheet.choices, corrections=self.corrections))
        deleted = []
        for who, rows in restored.decisions.of.items():
            for kind, row in rows.items():
                is_gone = kind in sheet.assignments and kind not in sheet.decisions.of.get(who, {})
                if is_gone and (who, kind) not in restored.unconfirmed:
                    deleted.append(row)
        return list(dict.fromkeys(deleted))

    def _find_owners(self, row: Correction) -> Sequence[int]:
        """Return the indexes of the earlier students that `row` was for."""
        if row.student in self.owners:
            return self.owners[row.student]
        # The row is from an older release, or newer than the grading. It may be like "Ann (101)".
        name, _, student_id = row.student.casefold().removesuffix(")").partition(" (")
        wanted = {name, student_id} - {""}
        students = enumerate(self.students)
        return [index for index, names in students if wanted <= set(map(str.casefold, names))]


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
