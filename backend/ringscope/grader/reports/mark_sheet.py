"""The points of each person in a class, with what staff have decided about them."""

from collections import Counter
from collections.abc import Iterable, Mapping, Sequence
from functools import cached_property
from typing import NamedTuple

import msgspec
from msgspec.structs import replace

from ringscope.course.official import TESTS, Assignment
from ringscope.course.report import Section
from ringscope.grader.inventory import Inventory
from ringscope.grader.logs.grade import GradedLogSet
from ringscope.grader.programs.program_grade import FULL_MARKS
from ringscope.grader.reports.corrections import Correction
from ringscope.grader.reports.formats import capped
from ringscope.intake import Enrolled, Member, Roster, RosterIndex, Student, label_of


class StaffChoices(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    """What staff decide about the grades of a class.

    assignments: those that go to the platform; none: those that most students have handed in.
    columns: Canvas's column of each assignment, as `TITLE` or `mp2=TITLE`; its id serves, too.
    """

    assignments: Sequence[Assignment] = ()
    columns: Sequence[str] = ()
    corrections: Sequence[Correction] = ()

    @property
    def titles(self) -> dict[Assignment | None, str]:
        """The `columns` by their assignments; None: the only one."""
        titles: dict[Assignment | None, str] = {}
        for column in self.columns:
            before, _, title = column.partition("=")
            kind = next((kind for kind in TESTS if title and kind == before.strip().lower()), None)
            titles[kind] = (title if kind else column).strip()
        return titles


class PersonMark(msgspec.Struct, frozen=True):
    """The points of one person before any correction, by assignment.

    is_certain: they may be handed out.
    has_other: the person handed in something that is of no assignment, and earns nothing.
    paths: those of the graded sets that are this person's alone.
    """

    name: str
    id: str
    platform: str
    points: Mapping[Assignment, int | float] = {}
    is_certain: bool = True
    has_other: bool = False
    paths: Sequence[str] = ()

    @property
    def who(self) -> Member:
        """The person."""
        return Member(self.name, self.id, self.platform)


class Decisions(NamedTuple):
    """The corrections of each person by assignment, and why others could not be applied."""

    of: Mapping[Member, Mapping[Assignment, Correction]]
    problems: Sequence[str]


class MarkSheet(msgspec.Struct, frozen=True, dict=True):
    """The marks of a class, with the full marks of each assignment."""

    marks: Sequence[PersonMark]
    maxima: Mapping[Assignment, int]
    roster: Roster | None = None
    choices: StaffChoices = StaffChoices()
    inventory: Inventory = Inventory()

    @classmethod
    def of_logs(
        cls,
        graded: Iterable[tuple[Student, GradedLogSet]],
        roster: Roster | None,
        choices: StaffChoices | None = None,
        inventory: Inventory | None = None,
    ) -> "MarkSheet":
        """Return the sheet of graded logs; of two sets for one assignment the better counts."""
        points: dict[Member, dict[Assignment, float]] = {}
        paths: dict[Member, list[str]] = {}
        maxima: dict[Assignment, int] = {}
        for student, grade in graded:
            for who in student.people:
                own = points.setdefault(who, {})
                paths.setdefault(who, []).extend([grade.path] if len(student.people) == 1 else [])
                if grade.kind and not grade.problem:
                    own[grade.kind] = max(own.get(grade.kind, 0), capped(grade))
                    maxima[grade.kind] = max(maxima.get(grade.kind, 0), grade.section.max)
        marks = [PersonMark(*who, own, paths=paths[who]) for who, own in points.items()]
        maxima = dict(sorted(maxima.items()))
        return cls(marks, maxima, roster, choices or StaffChoices(), inventory or Inventory())

    @cached_property
    def assignments(self) -> list[Assignment]:
        """Those that go to the platform.  Old work beside the new must not replace its grade."""
        if self.choices.assignments:
            return sorted({*self.choices.assignments})
        counts = Counter(kind for one in self.marks for kind in one.points)
        students = sum(bool(one.points) for one in self.marks)
        usual = [kind for kind, count in counts.items() if 2 * count > students] or [*counts]
        return sorted({*usual, *(kind for kind in self.choices.titles if kind)})

    @cached_property
    def everybody(self) -> list[PersonMark]:
        """The marks, and an empty one for each student of the roster who handed in nothing."""
        if self.roster is None:
            return [*self.marks]
        ids = {one.id for one in self.marks if one.platform == self.roster.platform} - {""}
        names = {one.name for one in self.marks}
        absent = (
            PersonMark(one.name, one.id, self.roster.platform)
            for one in self.roster.students
            if (one.id not in ids if self.roster.platform else one.name not in names)
        )
        return [*self.marks, *absent]

    @cached_property
    def decisions(self) -> Decisions:
        """Whom each correction means.  Of two for one grade, the later counts."""
        decided: dict[Member, dict[Assignment, Correction]] = {}
        problems = []
        for one in self.choices.corrections:
            people = {self.everybody[place].who for place in self._index.called(one.student)}
            kinds = [one.assignment] if one.assignment else [*TESTS]
            if not one.assignment and one.given is not None:
                kinds = self.assignments
            about = f"The correction for {one.student} is not applied"
            if len(people) != 1:
                fits = "; ".join(sorted(map(label_of, people))) or "no student"
                problems.append(f"{about}, since it fits {fits}. Name the student by the id.")
            elif len(kinds) != 1 and one.given is not None:
                problems.append(f"{about}. Name its assignment, mp1 or mp2.")
            elif one.assignment and one.assignment not in (*self.maxima, *self.assignments):
                problems.append(f"{about}, since nobody has handed in {one.assignment.upper()}.")
            else:
                decided.setdefault(people.pop(), {}).update(dict.fromkeys(kinds, one))
        return Decisions(decided, problems)

    @cached_property
    def _index(self) -> RosterIndex:
        aliases = {one.name: one.aliases for one in self.roster.students} if self.roster else {}
        namesakes = Counter(one.name for one in self.everybody)
        people = []
        for one in self.everybody:
            own = aliases.get(one.name, ()) if namesakes[one.name] == 1 else ()
            folders = (path.rpartition("/")[2] for path in one.paths)
            people.append(Enrolled(one.name, one.id, [one.id, label_of(one.who), *own, *folders]))
        return RosterIndex(Roster(people))

    @cached_property
    def _by_path(self) -> dict[str, Mapping[Assignment, Correction]]:
        return {
            path: self.decisions.of.get(one.who, {}) for one in self.marks for path in one.paths
        }

    def full_marks(self, kinds: Iterable[Assignment]) -> int:
        """Return those of these assignments together."""
        return sum(self.maxima.get(kind) or FULL_MARKS for kind in kinds)

    def correction_of(self, path: str, kind: Assignment | None) -> Correction | None:
        """Return what staff have decided about a graded set."""
        own = self._by_path.get(path, {})
        return next(
            (own[one] for one in ([kind] if kind else self.assignments) if one in own), None
        )

    def corrected(self, grade: GradedLogSet) -> GradedLogSet:
        """Return a set with the points that staff have given it, and their reason."""
        correction = self.correction_of(grade.path, grade.kind)
        if correction is None:
            return grade
        most = grade.section.max or FULL_MARKS
        notes = correction.note(None if grade.problem else capped(grade), most), *grade.notes
        if correction.given is None:
            return replace(grade, notes=notes)
        section = Section(correction.given, most, grade.section.checks)
        rubric = "strict" if grade.strict and not grade.official else "official"
        kind = grade.kind or correction.assignment or self.assignments[0]
        return replace(grade, kind=kind, notes=notes, problem=None, **{rubric: section})

    @property
    def problems(self) -> list[str]:
        """What staff have to settle about files, people and corrections, in sentences."""
        settled = {
            label_of(who)
            for who, own in self.decisions.of.items()
            if all(one.given is None for one in own.values())
        }
        return [*self.inventory.without(settled).problems, *self.decisions.problems]

    @property
    def remarks(self) -> list[str]:
        """A sentence for each correction, with the points that the grader gave."""
        remarks = (
            f"{label_of(mark.who)}{f', {kind.upper()}' if one.assignment else ''}. "
            f"{one.note(mark.points.get(kind), self.full_marks([kind]))}"
            for mark in self.everybody
            for kind, one in self.decisions.of.get(mark.who, {}).items()
        )
        return [*dict.fromkeys(remarks)]
