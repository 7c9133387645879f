"""Compute the final grades of a class, whether it submitted logs or programs.

A `MarkSheet` stores the points that each person has earned, and the decisions of staff.
`MarkSheet.final_grades` combines the two. Reports should use its result, so that they agree.
`grade_rules` has the rules, in the order of the manual.
"""

from collections import defaultdict
from collections.abc import Iterable, Iterator, Mapping, Sequence, Set
from functools import cached_property
from itertools import product
from posixpath import basename
from typing import NamedTuple

import msgspec
from msgspec.structs import replace

from ringscope.checking.course.official import TESTS, Assignment
from ringscope.grading.books import grade_rules as rules
from ringscope.grading.books.class_list import ClassList
from ringscope.grading.books.corrections import Correction
from ringscope.grading.books.counted_attempt import with_uncounted_files
from ringscope.grading.books.final_grade import FinalGrade
from ringscope.grading.books.former_groups import FormerGroups
from ringscope.grading.books.hand_ins import HandIn, with_changes
from ringscope.grading.books.memory import GradingMemory, name_work
from ringscope.grading.books.person_mark import PersonMark
from ringscope.grading.books.staff_notes import (
    describe_missed_deadline,
    describe_routine,
    find_shared_logs,
    list_staff_notes,
)
from ringscope.grading.students.roll_call import label_of
from ringscope.grading.students.roster import Roster
from ringscope.grading.students.tables import plain_key
from ringscope.grading.submissions.assignment import AssignmentSettings, list_common_kinds
from ringscope.grading.submissions.inventory import Inventory
from ringscope.grading.submissions.logs.grade import GradedLogSet
from ringscope.grading.submissions.maximum import compute_maxima
from ringscope.grading.submissions.work_digest import NO_WORK, STAMP_PREFIX, compute_digest
from ringscope.support.intake.trees import Member, Student

#: A person who gets the grade of a submission, with that person's final grade.
type _Owner = tuple[Member, FinalGrade]


class StaffChoices(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    """The staff's settings and corrections for the grades of a class.

    Attributes:
        assignments: The assignments to export to the learning platform. If it is empty, the
            assignments that most students have submitted are exported.
        columns: The Canvas column of each assignment, as `TITLE` or `mp2=TITLE`. A column's id can
            be used instead of its title.
        uploads: How many uploads have continued the class on a server. A client that sends these
            choices back thereby shows which grades it has seen.
        replaces_grades: Whether this grading's table may replace the grades in the roster that
            Ringscope did not give. It is not stored, because it is a decision on these values only.
    """

    assignments: Sequence[Assignment] = ()
    columns: Sequence[str] = ()
    corrections: Sequence[Correction] = ()
    uploads: int = 0
    replaces_grades: bool = False

    @property
    def titles(self) -> dict[Assignment | None, str]:
        """The title of the Canvas column that staff have chosen for each assignment.

        A title that was given without an assignment is stored under the key None.
        """
        titles: dict[Assignment | None, str] = {}
        for column in self.columns:
            kind, title = _parse_column(column)
            titles[kind] = title
        return titles


def _parse_column(column: str) -> tuple[Assignment | None, str]:
    """Split `mp2=TITLE` into the assignment and the title. Any other text is only a title."""
    prefix, _, title = column.partition("=")
    for kind in TESTS:
        if title and prefix.strip().lower() == kind:
            return kind, title.strip()
    return None, column.strip()


def _name_work(who: Member, path: str) -> str:
    """Return the path of a submission, with the student's name if the path does not show it."""
    if not path:
        return label_of(who)
    is_clear = not who.platform or plain_key(who.name) in plain_key(path)
    return path if is_clear else f"{label_of(who)}, {path}"


def _describe_unclear_student(correction: Correction, people: Set[Member]) -> str:
    matches = "; ".join(sorted(map(label_of, people))) or "no student"
    return (
        f"The correction for {correction.student} is not applied, because it matches {matches}. "
        "Use the student's id instead."
    )


def _describe_unclear_assignment(correction: Correction) -> str:
    return (
        f"The correction for {correction.student} is not applied. Specify its assignment, mp1 or "
        "mp2."
    )


def _describe_absent_assignment(correction: Correction, kind: Assignment) -> str:
    return (
        f"The correction for {correction.student} is not applied, because it was entered for "
        f"{kind.upper()}, and nobody has submitted {kind.upper()}. Write the right assignment in "
        "its row, or move the row to that assignment's corrections."
    )


def _group_by_person(
    graded: Iterable[tuple[Student, GradedLogSet]],
) -> dict[Member, list[tuple[Student, GradedLogSet]]]:
    """Return the submissions of each person. A group's submission counts for each member."""
    people = {}
    submissions = defaultdict(list)
    for student, grade in graded:
        for person in student.people:
            # A name may change, so we use that of the last hand-in, whose work comes first.
            if not student.hand_ins or person.key not in people:
                people[person.key] = person
            submissions[person.key].append((student, grade))
    return {person: submissions[key] for key, person in people.items()}


def _name_share(path: str, who: Member) -> str:
    """Return the path under which one member of a group has a grade of their own."""
    return f"{path} ({who.name})"


def _show_to_owners(grade: GradedLogSet, owners: Sequence[_Owner]) -> Iterator[GradedLogSet]:
    """Yield `grade` with its final points, once for each owner if their grades differ."""
    outcomes = {(final.points, final.doubt, *final.notes) for _, final in owners}
    if len(outcomes) > 1:
        for who, final in owners:
            yield final.apply(replace(grade, path=_name_share(grade.path, who)))
        return
    # An unreadable submission can put two assignments in doubt. One report covers both.
    distinct = {final.doubt or final.kind: final for _, final in owners}
    for final in distinct.values():
        yield final.apply(grade)


class Decisions(NamedTuple):
    """The result of matching the staff's corrections to people.

    Attributes:
        of: The corrections that apply, by person and assignment.
        problems: A message for each correction that could not be applied.
        unclear: The people to whom an ambiguous correction may refer.
        rows: All corrections of each grade, in their order. Only the last one counts.
    """

    of: Mapping[Member, Mapping[Assignment, Correction]]
    problems: Sequence[str]
    unclear: Set[Member]
    rows: Mapping[tuple[Member, Assignment], Sequence[Correction]]


class MarkSheet(msgspec.Struct, frozen=True, dict=True):
    """The points of a class and the staff's decisions, from which final grades are computed.

    `maxima` holds the full marks of each assignment for which the class is graded. `settings` are
    those that the grading began with. Releases up to 0.12 did not store them. `shared_logs` has the
    names of students whose logs are identical. `memory` comes from the class's earlier gradings.
    `hand_ins` is empty if the class has no grade book.
    """

    marks: Sequence[PersonMark]
    maxima: Mapping[Assignment, int]
    roster: Roster | None = None
    choices: StaffChoices = StaffChoices()
    inventory: Inventory = Inventory()
    settings: AssignmentSettings | None = None
    shared_logs: Sequence[Sequence[str]] = ()
    memory: GradingMemory = GradingMemory()
    hand_ins: Sequence[HandIn] = ()

    @classmethod
    def of_logs(
        cls,
        graded: Iterable[tuple[Student, GradedLogSet]],
        roster: Roster | None,
        choices: StaffChoices | None = None,
        inventory: Inventory | None = None,
        maxima: Mapping[Assignment, int] | None = None,
        settings: AssignmentSettings | None = None,
        hand_ins: Sequence[HandIn] = (),
    ) -> "MarkSheet":
        """Create a sheet from pairs of a student and the grade of one of their submissions.

        `maxima` gives the full marks of each assignment, and defaults to `compute_maxima()`.
        """
        graded = list(graded)
        rule = settings.attempt if settings else "last"
        people = _group_by_person(graded)
        former_groups = FormerGroups(graded, roster)
        marks = [
            former_groups.with_doubts(PersonMark.of(who, attempts, rule), attempts)
            for who, attempts in people.items()
        ]
        choices = choices or StaffChoices()
        all_maxima = maxima or compute_maxima()
        kinds = {*choices.assignments, *choices.titles, *(grade.kind for _, grade in graded)}
        maxima = {kind: points for kind, points in all_maxima.items() if kind in kinds and points}
        return cls(
            marks,
            maxima,
            roster,
            choices,
            inventory or Inventory(),
            settings,
            find_shared_logs(graded),
            hand_ins=with_changes(hand_ins, people, maxima, rule) if hand_ins else (),
        )

    @property
    def assignment(self) -> AssignmentSettings | None:
        """The `settings`, completed with the graded assignments and their full marks."""
        maxima = {kind: self.maxima[kind] for kind in self.assignments}
        if self.settings is None:
            return None
        return replace(self.settings, kinds=self.assignments, maxima=maxima)

    @cached_property
    def assignments(self) -> list[Assignment]:
        """The assignments whose grades are exported to the learning platform.

        Staff can choose them. The default is those that most students submitted, or all if none has
        a majority. This protects an earlier assignment's grades if a few students submit it again.
        The default also includes any assignment for which staff have chosen a Canvas column.
        """
        if self.choices.assignments:
            return sorted(self.maxima.keys() & self.choices.assignments)
        common = list_common_kinds(mark.points for mark in self.marks) or list(self.maxima)
        with_column = [kind for kind in self.maxima if kind in self.choices.titles]
        return sorted(set(common + with_column))

    @cached_property
    def everybody(self) -> list[PersonMark]:
        """Each person's points, with empty entries for enrolled students without submissions."""
        return [person.mark for person in self._class_list.people]

    @cached_property
    def _class_list(self) -> ClassList:
        return ClassList(self.marks, self.roster, self.inventory)

    @cached_property
    def decisions(self) -> Decisions:
        """The staff's corrections, matched to people and assignments.

        If two corrections apply to the same grade, the later one wins.
        """
        decided: dict[Member, dict[Assignment, Correction]] = {}
        rows: dict[tuple[Member, Assignment], list[Correction]] = {}
        problems = []
        unclear: set[Member] = set()
        for correction in self.choices.corrections:
            if self._is_for_former_student(correction):
                continue
            group = self._class_list.list_group(correction.student)
            marks = group or self._class_list.find(correction.student)
            if not marks:
                group = self._list_former_owners(correction)
                marks = group
            people = {mark.who for mark in marks}
            kinds = self._list_corrected_kinds(correction, marks)
            if len(people) != 1 and not group:
                problems.append(_describe_unclear_student(correction, people))
                unclear |= people
            elif len(kinds) != 1 and correction.given is not None:
                problems.append(_describe_unclear_assignment(correction))
                unclear |= people
            elif correction.assignment and correction.assignment not in self.maxima:
                problems.append(_describe_absent_assignment(correction, correction.assignment))
            else:
                for mark, kind in product(marks, kinds):
                    rows.setdefault((mark.who, kind), []).append(correction)
                    decided.setdefault(mark.who, {})[kind] = correction
        return Decisions(decided, problems, unclear, rows)

    def _list_former_owners(self, row: Correction) -> list[PersonMark]:
        """Return the people whom the name in `row` has meant in an earlier grading."""
        owners = self.memory.former_names.get(row.student.casefold(), ())
        return [mark for names in owners if (mark := self._class_list.find_again(names))]

    def _is_for_former_student(self, row: Correction) -> bool:
        """Return whether `row` is for students who have left the course, and have no work here."""
        people = self._class_list
        owners = self.memory.former_names.get(row.student.casefold())
        if not owners or not all(map(people.has_left, owners)):
            return False
        return not (people.find(row.student) or people.list_group(row.student))

    def _list_corrected_kinds(
        self, correction: Correction, marks: Sequence[PersonMark]
    ) -> list[Assignment]:
        """Return the assignments that a correction for the owners of `marks` may be for."""
        if correction.assignment:
            return [correction.assignment]
        if correction.given is None:  # "Excused" and "dropped" are for all assignments.
            return list(TESTS)
        if not self.choices.assignments:
            return list(self.maxima)
        # With --kind, the assignment is ambiguous only if this student has also submitted the
        # other one.
        candidates: set[str] = set(self.choices.assignments)
        for mark in marks:
            candidates.update(mark.counted)
        return [kind for kind in self.maxima if kind in candidates]

    @property
    def work_form(self) -> str:
        """Either "programs" or "logs". It is "" for a class that a release up to 0.12 stored."""
        return self.settings.work if self.settings else ""

    def list_corrected_work(self, mark: PersonMark, kind: Assignment) -> list[str]:
        """Return the work that this grade's correction is for, with the points that it earned."""
        return self._list_accepted(self.decisions.of[mark.who][kind], mark, kind)

    def _list_accepted(self, row: Correction, mark: PersonMark, kind: Assignment) -> list[str]:
        seen = self.memory.get_seen(name_work(self.work_form, kind), mark.names)
        return seen.list_accepted(row, mark.identify_result(kind), self._stamp)

    @cached_property
    def corrected_results(self) -> dict[Correction, list[str]]:
        """The results that each matched correction is for. A group's row has several."""
        marks = {mark.who: mark for mark in self.everybody}
        results: dict[Correction, set[str]] = defaultdict(set)
        for (who, kind), rows in self.decisions.rows.items():
            for row in rows:
                if kind in self.maxima:
                    results[row].update(self._list_accepted(row, marks[who], kind))
        return {row: sorted(names - {""}) for row, names in results.items()}

    @cached_property
    def _stamp(self) -> str:
        """Identifies the work and the points of the whole class, before any correction."""
        results = []
        for mark, kind in product(self.marks, TESTS):
            result = mark.identify_result(kind)
            if result not in ("", NO_WORK):
                results.append(f"{mark.id or mark.name} {kind} {result}")
        return STAMP_PREFIX + compute_digest(results)

    @cached_property
    def unconfirmed(self) -> dict[tuple[Member, Assignment | None], Correction]:
        """The corrections that were entered for other work or points, by person and assignment."""
        unconfirmed: dict[tuple[Member, Assignment | None], Correction] = {}
        for mark in self.marks:
            for kind, correction in self.decisions.of.get(mark.who, {}).items():
                # If the work is missing, or its content is not known, no other work has arrived.
                accepted = ["", NO_WORK, *self.list_corrected_work(mark, kind)]
                if mark.identify_result(kind) not in accepted:
                    unconfirmed[mark.who, kind] = correction
        return unconfirmed

    @property
    def bound_corrections(self) -> list[Correction]:
        """The corrections in the form to store: each has its assignment and its maximum."""
        exported = {kind: self.maxima[kind] for kind in self.assignments}
        applied = {row for rows in self.decisions.of.values() for row in rows.values()}
        bound = []
        for row in self.choices.corrections:
            is_for_exported = row in applied and not row.assignment
            bound.append(row.bind(exported if is_for_exported else self.maxima))
        return bound

    @cached_property
    def _unmatched_work(self) -> dict[Member, list[PersonMark]]:
        """For each enrolled person, the unmatched submissions that are named like the person's.

        For example, GitHub Classroom calls a student's second repository `kv-ann-1`.
        """
        unknown = set(self.inventory.unknown)
        found = defaultdict(list)
        for mark in self.marks:
            is_unmatched = label_of(mark.who) in unknown and not mark.id
            if is_unmatched and mark.who not in self.decisions.of:
                for namesake in self._class_list.list_enrolled_in_name(basename(mark.name)):
                    found[namesake.who].append(mark)
        return found

    @cached_property
    def _teammates(self) -> dict[Member, list[PersonMark]]:
        """The people who share a submission or a group on the roster with each person."""
        teams = defaultdict(list)
        for mark, enrolled in self._class_list.people:
            for name in {*mark.paths, enrolled.group} - {""}:
                teams[name].append(mark)
        teammates: dict[Member, list[PersonMark]] = defaultdict(list)
        for team in teams.values():
            for mark in team:
                teammates[mark.who] += [other for other in team if other is not mark]
        return teammates

    @cached_property
    def final_grades(self) -> dict[Member, dict[Assignment | None, FinalGrade]]:
        """The final grades by person and assignment.

        A person is included if they submitted work, or if staff entered a correction for them.
        """
        final_grades = {}
        for mark in self.everybody:
            grades = {final.kind: final for final in self._finalize(mark)}
            if grades:
                final_grades[mark.who] = grades
        return final_grades

    def _finalize(self, mark: PersonMark) -> Iterator[FinalGrade]:
        work = rules.PersonWork(mark)
        corrections = self.decisions.of.get(mark.who, {})
        for kind in work.list_graded_kinds(self.assignments, corrections):
            doubt = work.describe_ungraded_work(kind)
            if not doubt:
                namesakes = self._unmatched_work.get(mark.who, ())
                doubt = rules.describe_unmatched_work(mark, kind, namesakes)
            if not doubt:
                doubt = rules.describe_work_of_teammate(mark, kind, self._teammates[mark.who])
            grade = work.grade(kind, self.maxima, doubt)
            if mark.who in self.decisions.unclear:
                yield rules.doubt_unclear_person(grade)
            elif kind and kind in corrections:
                yield self._correct(grade, corrections[kind], mark)
            else:
                yield grade

    def _correct(self, grade: FinalGrade, correction: Correction, mark: PersonMark) -> FinalGrade:
        assert grade.kind is not None
        # This comes first, because points on a new scale would also confirm the new work.
        if (mark.who, grade.kind) in self.unconfirmed:
            seen = self.list_corrected_work(mark, grade.kind)
            result = mark.identify_result(grade.kind)
            return rules.doubt_other_result(grade, correction, result, seen)
        if rules.is_for_other_maximum(correction, grade.max, self.maxima.get(grade.kind)):
            return rules.doubt_other_maximum(grade, correction)
        if rules.is_far_above_maximum(correction, grade.max):
            return rules.doubt_excess(grade, correction)
        return rules.apply_correction(grade, correction)

    def pair_final_sets(
        self, graded: Iterable[GradedLogSet]
    ) -> Iterator[tuple[GradedLogSet | None, GradedLogSet]]:
        """Yield (original, final) pairs for the submissions in `graded` that count for a grade.

        The second item is a copy with the final points and notes. A group's submission is yielded
        once per member if the members' grades differ. Corrections for people who submitted nothing
        come last, with None as the original.
        """
        yield from self._pair_submissions(list(graded))
        for kind in (None, *TESTS):
            for who, final in self._owners.get(("", kind), ()):
                if final.correction:
                    yield None, final.apply(GradedLogSet(label_of(who), final.kind))

    def _pair_submissions(
        self, graded: Sequence[GradedLogSet]
    ) -> Iterator[tuple[GradedLogSet, GradedLogSet]]:
        known_paths = {path for mark in self.marks for path in mark.paths}
        paths_of = {mark.who: sorted(set(mark.paths)) for mark in self.marks}
        uncounted = defaultdict(list)
        for grade in graded:
            if (grade.path, grade.kind) not in self._owners:
                uncounted[grade.path].append(grade)
        for grade in graded:
            owners = self._owners.get((grade.path, grade.kind))
            if grade.path not in known_paths:
                # Release 0.11 stored no path for the members of a group.
                yield grade, grade
            elif owners:
                first_owner, _ = owners[0]
                others = [other for path in paths_of[first_owner] for other in uncounted[path]]
                for shown in _show_to_owners(with_uncounted_files(grade, others), owners):
                    yield grade, shown

    @cached_property
    def _owners(self) -> dict[tuple[str, Assignment | None], list[_Owner]]:
        """The people for whom a submission counts, by its `FinalGrade.source`."""
        owners: dict[tuple[str, Assignment | None], list[_Owner]] = {}
        for who, grades in self.final_grades.items():
            for final in grades.values():
                owners.setdefault(final.source, []).append((who, final))
        return owners

    def _list_owners_by_path(self, *, has_programs: bool) -> dict[str, list[Member]]:
        """Return the people whose grade a report shows under each path.

        A report of programs has a row for each person, and one of logs for each submission.
        """
        owners = defaultdict(list)
        for who, grades in self.final_grades.items():
            paths: set[str] = set()
            for final in grades.values():
                path, _ = final.source
                if path and not has_programs:
                    paths.update((path, _name_share(path, who)))
                else:
                    paths.add(label_of(who))
            for path in paths:
                owners[path].append(who)
        return dict(owners)

    def _has_left(self, who: Member) -> bool:
        return label_of(who) in self.inventory.left

    def select_enrolled(
        self, sets: Iterable[GradedLogSet], *, has_programs: bool
    ) -> list[GradedLogSet]:
        """Return the final `sets` without those of students who have left the course."""
        owners = self._list_owners_by_path(has_programs=has_programs)
        left = {path for path, people in owners.items() if all(map(self._has_left, people))}
        return [graded for graded in sets if graded.path not in left]

    def list_final_sets(self, graded: Iterable[GradedLogSet]) -> list[GradedLogSet]:
        """Return the submissions in `graded` that count, with their final points and notes."""
        return [shown for _, shown in self.pair_final_sets(graded)]

    @property
    def problems(self) -> list[str]:
        """Messages about the files, people, corrections and grades that staff must look into."""
        # A student who is excused or dropped need not be on the roster.
        settled = set()
        for who, corrections in self.decisions.of.items():
            if all(correction.given is None for correction in corrections.values()):
                settled.add(label_of(who))
        # `decisions.problems` already describes the unclear corrections.
        doubts = dict.fromkeys(
            self._describe_doubt(who, final)
            for who, grades in self.final_grades.items()
            for final in grades.values()
            if final.doubt not in ("", rules.UNCLEAR_CORRECTION) and not self._has_left(who)
        )
        return [*self.inventory.without(settled).problems, *self.decisions.problems, *doubts]

    def _describe_doubt(self, who: Member, final: FinalGrade) -> str:
        doubt = final.doubt.rstrip(".")
        kind = final.kind
        # A grade with a correction can only be in doubt because of that correction.
        if kind and (row := self.decisions.of.get(who, {}).get(kind)):
            if (who, kind) in self.unconfirmed:
                [result] = [mark.identify_result(kind) for mark in self.marks if mark.who == who]
                advice = rules.advise_on_other_result(final, row, result, self.maxima.get(kind))
                return f"{label_of(who)}: {doubt}. {advice}. Until then, this grade is in doubt."
            if rules.is_for_other_maximum(row, final.max, self.maxima.get(kind)):
                doubt += f"; {rules.advise_on_other_maximum(final, row)}"
        path, _ = final.source
        return (
            f"{_name_work(who, path)}: {doubt}. This grade is in doubt. Fix the problem and grade "
            "again, or enter a correction."
        )

    @property
    def heading(self) -> list[str]:
        """The first lines of a class report: the assignment's settings, if they are known."""
        return [self.assignment.describe()] if self.assignment else []

    @property
    def staff_notes(self) -> list[str]:
        """Notes for staff: what they may want to correct, and then one line of routine."""
        return self.list_notes()

    def list_notes(self, notes: Iterable[str] = (), routine: Iterable[str] = ()) -> list[str]:
        """Return the `staff_notes` with more `notes`, and more sentences in the `routine` line.

        Warnings come first.
        """
        staff_notes = list_staff_notes(
            self.marks, self.final_grades, self.assignments, self.shared_logs
        )
        lines = [*notes, *self.describe_last_hand_in(), *staff_notes, *self._describe_overridden()]
        lines += self._describe_former_students()
        lines += describe_missed_deadline(self.inventory, self.marks, self.final_grades)
        lines.sort(key=lambda line: not line.startswith("Warning:"))
        if sentences := [*describe_routine(self.inventory, self.final_grades), *routine]:
            lines.append(" ".join(sentences))
        return lines

    def describe_last_hand_in(self) -> list[str]:
        """Return a line about the last hand-in that counts, unless it is the first."""
        later = [hand_in for hand_in in self.hand_ins[1:] if not hand_in.is_withdrawn]
        return [later[-1].describe()] if later else []

    def _describe_former_students(self) -> Iterator[str]:
        rows = filter(self._is_for_former_student, self.choices.corrections)
        if names := dict.fromkeys(row.student for row in rows):
            yield (
                "The corrections for these students have no effect, because they are no longer on "
                f"the roster: {'; '.join(names)}."
            )

    def _describe_overridden(self) -> Iterator[str]:
        descriptions = []
        for (who, kind), rows in self.decisions.rows.items():
            first = rows[0]
            last = rows[-1]
            final = self.final_grades.get(who, {}).get(kind)
            if last.points != first.points and not (final and final.doubt):
                descriptions.append(
                    f"{label_of(who)} has several corrections: {last.points} counts, not "
                    f"{first.points}."
                )
        if descriptions:
            yield " ".join(dict.fromkeys(descriptions))
