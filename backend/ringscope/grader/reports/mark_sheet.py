"""Compute the final grades of a class, whether it submitted logs or programs.

A `MarkSheet` stores the points that each person has earned, and the decisions of staff.
`MarkSheet.final_grades` combines the two. Reports should use its result, so that they agree.
"""

from collections import defaultdict
from collections.abc import Iterable, Iterator, Mapping, Sequence, Set
from functools import cached_property
from itertools import product
from posixpath import basename
from typing import NamedTuple

import msgspec
from msgspec.structs import replace

from ringscope.course.official import TESTS, Assignment
from ringscope.grader._work_digest import NO_WORK
from ringscope.grader.assignment import AssignmentSettings, list_common_kinds
from ringscope.grader.inventory import Inventory
from ringscope.grader.logs.grade import GradedLogSet
from ringscope.grader.maximum import compute_maxima
from ringscope.grader.reports._memory import GradingMemory, name_work
from ringscope.grader.reports.corrections import Correction
from ringscope.grader.reports.counted_attempt import with_uncounted_files
from ringscope.grader.reports.final_grade import FinalGrade
from ringscope.grader.reports.formats import round_points
from ringscope.grader.reports.person_mark import CountedWork as CountedWork
from ringscope.grader.reports.person_mark import PersonMark as PersonMark
from ringscope.grader.reports.remarks import (
    describe_missed_deadline,
    describe_routine,
    list_remarks,
)
from ringscope.grader.reports.shared_logs import find_shared_logs
from ringscope.intake import Enrolled, Member, Roster, RosterIndex, Student, label_of
from ringscope.intake.tables import plain_key

_UNCLEAR_CORRECTION = (
    "a correction by staff was not applied, because it is not clear which student or assignment "
    "it is for"
)


class StaffChoices(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    """The staff's settings and corrections for the grades of a class.

    Attributes:
        assignments: The assignments to export to the learning platform. If it is empty, the
            assignments that most students have submitted are exported.
        columns: The Canvas column of each assignment, as `TITLE` or `mp2=TITLE`. A column's id can
            be used instead of its title.
    """

    assignments: Sequence[Assignment] = ()
    columns: Sequence[str] = ()
    corrections: Sequence[Correction] = ()

    @property
    def titles(self) -> dict[Assignment | None, str]:
        """The title of the Canvas column that staff have chosen for each assignment.

        A title that was given without an assignment is stored under the key None.
        """
        titles: dict[Assignment | None, str] = {}
        for column in self.columns:
            before, _, title = column.partition("=")
            kind = next((kind for kind in TESTS if title and kind == before.strip().lower()), None)
            titles[kind] = (title if kind else column).strip()
        return titles


def _name_work(who: Member, path: str) -> str:
    """Return the path of a submission, with the student's name if the path does not show it."""
    if not path:
        return label_of(who)
    is_clear = not who.platform or plain_key(who.name) in plain_key(path)
    return path if is_clear else f"{label_of(who)}, {path}"


def _describe_old_scale(correction: Correction, full_marks: int) -> str:
    assert correction.given is not None
    assert correction.max is not None
    scaled = round_points(correction.given * full_marks / correction.max)
    return (
        f"the correction to {correction.points} points was entered for a maximum of "
        f"{correction.max}, but the maximum is now {full_marks}; enter its points again on the "
        f"new scale, such as `{scaled} of {full_marks}`"
    )


def _describe_other_work(correction: Correction, digest: str, earned: float | None) -> str:
    worth = "" if earned is None else f". The work earns {earned:g} points"
    return (
        f"the correction `{correction.points}` was entered before this work arrived{worth}. "
        f"Confirm the correction (in a table, write `{correction.points} for {digest}` as its "
        "points), change it, or delete it"
    )


class Decisions(NamedTuple):
    """The result of matching the staff's corrections to people.

    Attributes:
        of: The corrections that apply, by person and assignment.
        problems: A message for each correction that could not be applied.
        unclear: The people to whom an ambiguous correction may refer.
        overridden: For a grade with several corrections, the first one. It does not count.
    """

    of: Mapping[Member, Mapping[Assignment, Correction]]
    problems: Sequence[str]
    unclear: Set[Member] = frozenset()
    overridden: Mapping[tuple[Member, Assignment], Correction] = {}


class MarkSheet(msgspec.Struct, frozen=True, dict=True):
    """The points of a class and the staff's decisions, from which final grades are computed.

    `maxima` holds the full marks of each assignment for which the class is graded. `settings` are
    those that the grading began with. Releases up to 0.12 did not store them. `shared_logs` has the
    names of students whose logs are identical. `memory` comes from the class's earlier gradings.
    """

    marks: Sequence[PersonMark]
    maxima: Mapping[Assignment, int]
    roster: Roster | None = None
    choices: StaffChoices = StaffChoices()
    inventory: Inventory = Inventory()
    settings: AssignmentSettings | None = None
    shared_logs: Sequence[Sequence[str]] = ()
    memory: GradingMemory = GradingMemory()

    @classmethod
    def of_logs(
        cls,
        graded: Iterable[tuple[Student, GradedLogSet]],
        roster: Roster | None,
        choices: StaffChoices | None = None,
        inventory: Inventory | None = None,
        maxima: Mapping[Assignment, int] | None = None,
        settings: AssignmentSettings | None = None,
    ) -> "MarkSheet":
        """Create a sheet from pairs of a student and the grade of one of their submissions.

        `maxima` gives the full marks of each assignment, and defaults to `compute_maxima()`.
        """
        graded, people, sets = [*graded], {}, defaultdict(list)
        for student, grade in graded:
            for person in student.people:
                people[person.key] = person
                sets[person.key].append((student, grade))
        attempt = settings.attempt if settings else "last"
        marks = [PersonMark.of(person, sets[key], attempt) for key, person in people.items()]
        choices, maxima = choices or StaffChoices(), maxima or compute_maxima()
        kinds = {*choices.assignments, *choices.titles, *(grade.kind for _, grade in graded)}
        maxima = {
            kind: full_marks for kind, full_marks in maxima.items() if kind in kinds and full_marks
        }
        return cls(
            marks,
            maxima,
            roster,
            choices,
            inventory or Inventory(),
            settings,
            find_shared_logs(graded),
        )

    @property
    def assignment(self) -> AssignmentSettings | None:
        """The `settings`, completed with the graded assignments and their full marks."""
        maxima = {kind: self.maxima[kind] for kind in self.assignments}
        return self.settings and replace(self.settings, kinds=self.assignments, maxima=maxima)

    @cached_property
    def assignments(self) -> list[Assignment]:
        """The assignments whose grades are exported to the learning platform.

        Staff can choose them. The default is those that most students submitted, or all if none has
        a majority. This protects an earlier assignment's grades if a few students submit it again.
        The default also includes any assignment for which staff have chosen a Canvas column.
        """
        if self.choices.assignments:
            return sorted(self.maxima.keys() & self.choices.assignments)
        common = list_common_kinds(mark.points for mark in self.marks) or [*self.maxima]
        return sorted({*common, *(kind for kind in self.maxima if kind in self.choices.titles)})

    @cached_property
    def everybody(self) -> list[PersonMark]:
        """Each person's points, with empty entries for enrolled students without submissions."""
        return [mark for mark, _ in self._people]

    @cached_property
    def _people(self) -> list[tuple[PersonMark, Enrolled]]:
        """Each person's mark and roster entry, which is empty if the person is not enrolled."""
        roster, index = self.roster or Roster(()), RosterIndex(self.roster)
        not_enrolled = {*self.inventory.unknown, *self.inventory.left}
        people, present = [], set()
        for mark in self.marks:
            # A roster may list a student twice, for example in two sections.
            found = [
                roster.students[n] for n in index.by_id(mark.who) or index.find_indexes(mark.who)
            ]
            keys = {(student.name, student.id) for student in found}
            is_enrolled = len(keys) == 1 and label_of(mark.who) not in not_enrolled
            people.append((mark, found[0] if is_enrolled else Enrolled("")))
            present |= keys if is_enrolled else set()
        absent = (
            student for student in roster.students if (student.name, student.id) not in present
        )
        return people + [(PersonMark(who.name, who.id, roster.platform), who) for who in absent]

    @cached_property
    def decisions(self) -> Decisions:
        """The staff's corrections, matched to people and assignments.

        If two corrections apply to the same grade, the later one wins.
        """
        decided: dict[Member, dict[Assignment, Correction]] = {}
        overridden: dict[tuple[Member, Assignment], Correction] = {}
        problems, unclear = [], set()
        for correction in self.choices.corrections:
            found = [index.find_by_name(correction.student) for index in self._indexes]
            found.append(self._indexes[0].find_by_email(correction.student))
            marks = [self._people[index][0] for index in next(filter(None, found), ())]
            is_group = bool(group := self._list_members(correction.student))
            marks = group or marks
            people = {mark.who for mark in marks}
            kinds = [correction.assignment] if correction.assignment else [*TESTS]
            if not correction.assignment and correction.given is not None:
                # With --kind, the assignment is ambiguous only if this student has also submitted
                # the other one.
                candidates = {
                    *self.choices.assignments,
                    *(kind for m in marks for kind in m.counted),
                }
                kinds = [
                    kind
                    for kind in self.maxima
                    if kind in candidates or not self.choices.assignments
                ]
            prefix = f"The correction for {correction.student} is not applied"
            if len(people) != 1 and not is_group:
                matches = "; ".join(sorted(map(label_of, people))) or "no student"
                problems.append(
                    f"{prefix}, because it matches {matches}. Use the student's id instead."
                )
                unclear |= people
            elif len(kinds) != 1 and correction.given is not None:
                problems.append(f"{prefix}. Specify its assignment, mp1 or mp2.")
                unclear |= people
            elif correction.assignment and correction.assignment not in self.maxima:
                problems.append(
                    f"{prefix}, because it was entered for {kinds[0].upper()}, and nobody has "
                    f"submitted {kinds[0].upper()}. Write the right assignment in its row, or "
                    "move the row to that assignment's corrections."
                )
            else:
                for mark, kind in product(marks, kinds):
                    rows = decided.setdefault(mark.who, {})
                    if kind in rows:
                        overridden.setdefault((mark.who, kind), rows[kind])
                    rows[kind] = correction
        return Decisions(decided, problems, unclear, overridden)

    @property
    def work_form(self) -> str:
        """Either "programs" or "logs". It is "" for a class that a release up to 0.12 stored."""
        return self.settings.work if self.settings else ""

    def list_corrected_work(self, mark: PersonMark, kind: Assignment) -> list[str]:
        """Return the digests of the work that the correction of this grade is for."""
        seen = self.memory.get_seen(name_work(self.work_form, kind), mark.names)
        return seen.list_accepted(self.decisions.of[mark.who][kind], mark.compute_digest(kind))

    @cached_property
    def unconfirmed(self) -> dict[tuple[Member, Assignment | None], Correction]:
        """The corrections that were entered for other work, by person and assignment."""
        return {
            (mark.who, kind): correction
            for mark in self.marks
            for kind, correction in self.decisions.of.get(mark.who, {}).items()
            if mark.compute_digest(kind) not in ("", NO_WORK, *self.list_corrected_work(mark, kind))
        }

    def _list_members(self, name: str) -> list[PersonMark]:
        """Return the members of the roster's group `name`, or [] if a student has that name."""
        index = self._indexes[0]
        return [] if index.find_by_name(name) else [self._people[n][0] for n in index.group(name)]

    @property
    def bound_corrections(self) -> list[Correction]:
        """The corrections in the form to store: each has its assignment and its maximum."""
        exported = {kind: self.maxima[kind] for kind in self.assignments}
        applied = {row for rows in self.decisions.of.values() for row in rows.values()}
        return [
            row.bind(exported if row in applied and not row.assignment else self.maxima)
            for row in self.choices.corrections
        ]

    @cached_property
    def _indexes(self) -> list[RosterIndex]:
        """Two indexes for finding the person whom a correction names, to be tried in order.

        The first searches names and ids, and the second searches the names of submitted folders.
        """
        people, folders = [], []
        for mark, enrolled in self._people:
            aliases = [mark.id, label_of(mark.who), label_of(enrolled), *enrolled.aliases]
            people.append(
                Enrolled(enrolled.name or mark.name, aliases=aliases, group=enrolled.group)
            )
            folders.append(
                Enrolled("", aliases=[*map(basename, (mark.name, *mark.folders, *mark.paths))])
            )
        return [RosterIndex(Roster(people)), RosterIndex(Roster(folders))]

    @cached_property
    def _unmatched_work(self) -> dict[Member, list[PersonMark]]:
        """For each enrolled person, the unmatched submissions that are named like the person's.

        For example, GitHub Classroom calls a student's second repository `kv-ann-1`.
        """
        unknown, found = {*self.inventory.unknown}, defaultdict(list)
        for mark in self.marks:
            if label_of(mark.who) in unknown and not mark.id and mark.who not in self.decisions.of:
                for index in self._indexes:
                    for position in index.list_mentioned_in(basename(mark.name)):
                        person, enrolled = self._people[position]
                        if enrolled.name:
                            found[person.who].append(mark)
        return found

    def _describe_unmatched_work(self, mark: PersonMark, kind: Assignment | None) -> str:
        for other in self._unmatched_work.get(mark.who, ()):
            is_better = kind and other.points.get(kind, 0) > mark.points.get(kind, 0)
            if is_better or not other.is_certain:
                return (
                    f"{basename(other.name)} matches nobody on the roster, but may be better work "
                    "by this student; if so, put it in place of this submission"
                )
        return ""

    @cached_property
    def final_grades(self) -> dict[Member, dict[Assignment | None, FinalGrade]]:
        """The final grades by person and assignment.

        A person is included if they submitted work, or if staff entered a correction for them.
        """
        return {
            mark.who: grades
            for mark in self.everybody
            if (grades := {final.kind: final for final in self._finalize(mark)})
        }

    def _finalize(self, mark: PersonMark) -> Iterator[FinalGrade]:
        # Release 0.11 stored only whether all of a person's grades were certain.
        stored = CountedWork(
            doubt="" if mark.is_certain else "a problem on the grading machine affected a run"
        )
        works = mark.counted or dict.fromkeys((*mark.points, *[""] * mark.has_other), stored)
        unknown_work, corrections = works.get(""), self.decisions.of.get(mark.who, {})
        # If the assignment of a submission is unknown, it may be meant for any of the class's
        # assignments. It earns a definite 0 only if the class has just one.
        is_attributed = unknown_work and (unknown_work.doubt or len(self.assignments) == 1)
        kinds: list[Assignment | None] = [
            kind
            for kind in TESTS
            if kind in works
            or (kind in corrections and corrections[kind].given is not None)
            or (kind in self.assignments and (kind in corrections or is_attributed))
        ]
        if unknown_work and not (kinds or corrections):
            kinds.append(None)
        for kind in kinds:
            work = works.get(kind or "") or unknown_work or CountedWork()
            earned = mark.points.get(kind) if kind else None
            full_marks = (
                self.maxima.get(kind, 0)
                if kind and (work is unknown_work or not work.max)
                else work.max
            )
            doubt = work.doubt or (
                f"{unknown_work.path}: {unknown_work.doubt}"
                if unknown_work and unknown_work.doubt
                else ""
            )
            doubt = doubt or self._describe_unmatched_work(mark, kind)
            if earned is not None and earned >= full_marks:
                doubt = ""  # An ungraded submission cannot be better than full marks.
            earned = None if doubt else 0 if work is unknown_work and not earned else earned
            correction = corrections.get(kind) if kind else None
            # This comes first, because points on a new scale would also confirm the new work.
            if kind and correction and (mark.who, kind) in self.unconfirmed:
                doubt = _describe_other_work(correction, mark.compute_digest(kind), earned)
                earned = correction = None
            # Zero points mean the same on every scale.
            scales = None, full_marks, kind and self.maxima.get(kind)
            if correction and correction.given and correction.max not in scales:
                doubt = _describe_old_scale(correction, full_marks)
                earned = correction = None
            if mark.who in self.decisions.unclear:
                earned, correction, doubt = None, None, _UNCLEAR_CORRECTION
            source = work.path, kind if kind in works else None
            doubt = "" if correction else doubt
            yield FinalGrade(
                kind, full_marks, source, earned, doubt, correction, work.submissions, work.is_last
            )

    def pair_final_sets(
        self, graded: Iterable[GradedLogSet]
    ) -> Iterator[tuple[GradedLogSet | None, GradedLogSet]]:
        """Yield (original, final) pairs for the submissions in `graded` that count for a grade.

        The second item is a copy with the final points and notes. A group's submission is yielded
        once per member if the members' grades differ. Corrections for people who submitted nothing
        come last, with None as the original.
        """
        owners = defaultdict(list)
        for who, grades in self.final_grades.items():
            for final in grades.values():
                owners[final.source].append((who, final))
        known = {path for mark in self.marks for path in mark.paths}
        graded, uncounted = [*graded], defaultdict(list)
        for grade in graded:
            if not owners[grade.path, grade.kind]:
                uncounted[grade.path].append(grade)
        paths = {mark.who: sorted({*mark.paths}) for mark in self.marks}
        for grade in graded:
            shared = owners[grade.path, grade.kind]
            others = (g for who, _ in shared[:1] for path in paths[who] for g in uncounted[path])
            listed = with_uncounted_files(grade, others)
            if grade.path not in known:  # Release 0.11 stored no path for the members of a group.
                yield grade, grade
            elif len({(final.points, final.doubt, *final.notes) for _, final in shared}) > 1:
                for who, final in shared:
                    yield grade, final.apply(replace(listed, path=f"{grade.path} ({who.name})"))
            else:
                by_kind = {final.doubt or final.kind: final for _, final in shared}
                yield from ((grade, final.apply(listed)) for final in by_kind.values())
        for who, final in (pair for kind in (None, *TESTS) for pair in owners["", kind]):
            if final.correction:
                yield None, final.apply(GradedLogSet(label_of(who), final.kind))

    def list_final_sets(self, graded: Iterable[GradedLogSet]) -> list[GradedLogSet]:
        """Return the submissions in `graded` that count, with their final points and notes."""
        return [shown for _, shown in self.pair_final_sets(graded)]

    def corrected(self, grade: GradedLogSet) -> GradedLogSet:
        """Return `grade` with its final points and notes. Kept for users of release 0.11."""
        return next((shown for source, shown in self.pair_final_sets([grade]) if source), grade)

    @property
    def problems(self) -> list[str]:
        """Messages about the files, people, corrections and grades that staff must look into."""
        settled = {
            label_of(who)
            for who, corrections in self.decisions.of.items()
            if all(correction.given is None for correction in corrections.values())
        }
        doubts = dict.fromkeys(
            self._describe_doubt(who, final)
            for who, grades in self.final_grades.items()
            for final in grades.values()
            if final.doubt not in ("", _UNCLEAR_CORRECTION)
        )
        return [*self.inventory.without(settled).problems, *self.decisions.problems, *doubts]

    def _describe_doubt(self, who: Member, final: FinalGrade) -> str:
        doubt = final.doubt.rstrip(".")
        if (who, final.kind) in self.unconfirmed:
            return f"{label_of(who)}: {doubt}. Until then, this grade is in doubt."
        return (
            f"{_name_work(who, final.source[0])}: {doubt}. This grade is in doubt. Fix the problem "
            "and grade again, or enter a correction."
        )

    @property
    def warnings(self) -> list[str]:
        """Sentences about the assignment's settings, to show at the top of a class report."""
        return self.settings.warnings if self.settings else []

    @property
    def heading(self) -> list[str]:
        """The first lines of a class report: the assignment's settings, and any `warnings`."""
        return [self.assignment.describe(), *self.warnings] if self.assignment else []

    @property
    def remarks(self) -> list[str]:
        """Notes for staff: what they may want to correct, and then one line of routine."""
        return self.list_notes()

    def list_notes(self, notes: Iterable[str] = (), routine: Iterable[str] = ()) -> list[str]:
        """Return the `remarks` with more `notes`, and with more sentences in the `routine` line.

        Warnings come first.
        """
        remarks = list_remarks(self.marks, self.final_grades, self.assignments, self.shared_logs)
        lines = [*notes, *remarks, *self._describe_overridden()]
        lines += describe_missed_deadline(self.inventory, self.marks, self.final_grades)
        lines.sort(key=lambda line: not line.startswith("Warning:"))
        if sentences := [*describe_routine(self.inventory, self.final_grades), *routine]:
            lines.append(" ".join(sentences))
        return lines

    def _describe_overridden(self) -> Iterator[str]:
        descriptions = dict.fromkeys(
            f"{label_of(who)} has several corrections: {last.points} counts, not {first.points}."
            for (who, kind), first in self.decisions.overridden.items()
            if (last := self.decisions.of[who][kind]).points != first.points
        )
        if descriptions:
            yield " ".join(descriptions)
