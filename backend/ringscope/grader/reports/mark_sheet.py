"""Computes the final grades of a class, for logs and programs alike.

The sheet stores what each person has earned, and what staff have decided. Only
`MarkSheet.final_grades` combines the two; reports, tables and exit codes read its result.
"""

from collections import Counter, defaultdict
from collections.abc import Iterable, Iterator, Mapping, Sequence
from functools import cached_property
from posixpath import basename
from typing import NamedTuple

import msgspec
from msgspec.structs import replace

from ringscope.course.official import TESTS, Assignment
from ringscope.grader.inventory import Inventory
from ringscope.grader.logs.grade import GradedLogSet
from ringscope.grader.maximum import compute_maxima
from ringscope.grader.reports.corrections import Correction
from ringscope.grader.reports.final_grade import FinalGrade
from ringscope.intake import Enrolled, Member, Roster, RosterIndex, Student, label_of

_UNCLEAR_CORRECTION = "a correction that may mean this grade is not applied"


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


class CountedWork(msgspec.Struct, frozen=True):
    """The best of a person's `submissions` for one assignment.

    max: the full marks of the tests that it was graded by; 0 if unknown.
    doubt: why one of the submissions could not be graded; else "".
    """

    path: str = ""
    max: int = 0
    doubt: str = ""
    submissions: int = 1


class PersonMark(msgspec.Struct, frozen=True):
    """The points of one person before any correction, by assignment.

    is_certain: all of the person's submissions could be graded.
    has_other: the person handed in something that is of no assignment, and earns nothing.
    paths: those of the person's graded sets.  folders: the names under which they were handed in.
    counted: by assignment, where "" is an unknown one.  Release 0.11 did not store it.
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

    @classmethod
    def of(cls, who: Member, graded: Sequence[tuple[Student, GradedLogSet]]) -> "PersonMark":
        """Return the mark of a person's sets.  A set without a section is in doubt."""
        grades = sorted((grade for _, grade in graded), key=_merit, reverse=True)
        points, counted = {}, dict[str, CountedWork]()
        for kind in dict.fromkeys(grade.kind for grade in grades):
            best, *_ = rivals = [grade for grade in grades if grade.kind == kind]
            worst = rivals[-1] if best.sections else best
            doubt = f"{worst.path}: " * (worst is not best) + str(worst.problem)
            doubt = "" if worst.sections else doubt
            counted[kind or ""] = CountedWork(best.path, best.maximum, doubt, len(rivals))
            if kind and best.sections:  # the oldest scripts can give more than full marks
                points[kind] = min(best.section.total, best.section.max)
        is_certain = all(grade.sections for grade in grades)
        has_other = any(grade.sections and not grade.kind for grade in grades)
        names = [grade.path for grade in grades], [student.name for student, _ in graded]
        return cls(*who, points, is_certain, has_other, *names, counted)

    @property
    def who(self) -> Member:
        """The person."""
        return Member(self.name, self.id, self.platform)


def _merit(grade: GradedLogSet) -> tuple[object, ...]:
    is_graded = bool(grade.sections)
    return is_graded, grade.section.total, not grade.problem, not grade.has_failed, grade.path


class Decisions(NamedTuple):
    """The corrections of each person by assignment, and why others could not be applied.

    unclear: the people whom one of those others may mean.
    """

    of: Mapping[Member, Mapping[Assignment, Correction]]
    problems: Sequence[str]
    unclear: set[Member]


class MarkSheet(msgspec.Struct, frozen=True, dict=True):
    """The marks of a class.  `maxima`: the full marks of each assignment that it is graded for."""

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
        maxima: Mapping[Assignment, int] | None = None,
    ) -> "MarkSheet":
        """Return the sheet of graded sets; `maxima`: that of `compute_maxima`."""
        people, sets = {}, defaultdict(list)
        for student, grade in graded:
            for who in student.people:
                people[who.key] = who
                sets[who.key].append((student, grade))
        marks = [PersonMark.of(who, sets[key]) for key, who in people.items()]
        choices, maxima = choices or StaffChoices(), maxima or compute_maxima()
        kinds = {*choices.assignments, *choices.titles, *(k for m in marks for k in m.counted)}
        maxima = {kind: most for kind, most in maxima.items() if kind in kinds and most}
        return cls(marks, maxima, roster, choices, inventory or Inventory())

    @cached_property
    def assignments(self) -> list[Assignment]:
        """Those that go to the platform.  Old work beside the new must not replace its grade."""
        if self.choices.assignments:
            return sorted(self.maxima.keys() & self.choices.assignments)
        counts = Counter(kind for mark in self.marks for kind in mark.points)
        students = sum(bool(mark.points) for mark in self.marks)
        usual = [kind for kind, count in counts.items() if 2 * count > students] or [*self.maxima]
        return sorted({*usual, *(kind for kind in self.maxima if kind in self.choices.titles)})

    @cached_property
    def everybody(self) -> list[PersonMark]:
        """The marks, and an empty one for each student of the roster who handed in nothing."""
        return [mark for mark, _ in self._people]

    @cached_property
    def _people(self) -> list[tuple[PersonMark, Enrolled]]:
        """Everybody, with the roster's entry; an empty entry for those who are not on it."""
        roster, index = self.roster or Roster(()), RosterIndex(self.roster)
        strangers = {*self.inventory.unknown, *self.inventory.left}
        people, present = [], set()
        for mark in self.marks:
            # A roster may list a student twice, as for two sections.
            found = [roster.students[n] for n in index.by_id(mark.who) or index.places(mark.who)]
            keys = {(student.name, student.id) for student in found}
            is_enrolled = len(keys) == 1 and label_of(mark.who) not in strangers
            people.append((mark, found[0] if is_enrolled else Enrolled("")))
            present |= keys if is_enrolled else set()
        absent = (
            student for student in roster.students if (student.name, student.id) not in present
        )
        return people + [(PersonMark(who.name, who.id, roster.platform), who) for who in absent]

    @cached_property
    def decisions(self) -> Decisions:
        """Whom each correction means.  Of two for one grade, the later counts."""
        decided: dict[Member, dict[Assignment, Correction]] = {}
        problems, unclear = [], set()
        for correction in self.choices.corrections:
            found = (index.called(correction.student) for index in self._indexes)
            marks = [self._people[index][0] for index in next(filter(None, found), ())]
            people = {mark.who for mark in marks}
            kinds = [correction.assignment] if correction.assignment else [*TESTS]
            if not correction.assignment and correction.given is not None:
                # With --kind, only the student's own work can make it ambiguous.
                meant = {*self.choices.assignments, *(kind for m in marks for kind in m.counted)}
                kinds = [
                    kind for kind in self.maxima if kind in meant or not self.choices.assignments
                ]
            about = f"The correction for {correction.student} is not applied"
            if len(people) != 1:
                fits = "; ".join(sorted(map(label_of, people))) or "no student"
                problems.append(f"{about}, since it fits {fits}. Name the student by the id.")
                unclear |= people
            elif len(kinds) != 1 and correction.given is not None:
                problems.append(f"{about}. Name its assignment, mp1 or mp2.")
                unclear |= people
            elif correction.assignment and correction.assignment not in self.maxima:
                problems.append(f"{about}, since nobody has handed in {kinds[0].upper()}.")
            else:
                decided.setdefault(people.pop(), {}).update(dict.fromkeys(kinds, correction))
        return Decisions(decided, problems, unclear)

    @cached_property
    def _indexes(self) -> list[RosterIndex]:
        """The people by their own names and ids, and then by the names of their folders."""
        people, folders = [], []
        for mark, enrolled in self._people:
            aliases = [mark.id, label_of(mark.who), label_of(enrolled), *enrolled.aliases]
            people.append(Enrolled(enrolled.name or mark.name, aliases=aliases))
            folders.append(
                Enrolled("", aliases=[*map(basename, (mark.name, *mark.folders, *mark.paths))])
            )
        return [RosterIndex(Roster(people)), RosterIndex(Roster(folders))]

    @cached_property
    def final_grades(self) -> dict[Member, dict[Assignment | None, FinalGrade]]:
        """By person and assignment, for everybody who has handed in work or has a correction."""
        return {
            mark.who: grades
            for mark in self.everybody
            if (grades := {final.kind: final for final in self._finalize(mark)})
        }

    def _finalize(self, mark: PersonMark) -> Iterator[FinalGrade]:
        # Release 0.11 stored only whether all of a person's grades were certain.
        stored = CountedWork(doubt="" if mark.is_certain else "the machine has disturbed a run")
        works = mark.counted or dict.fromkeys((*mark.points, *[""] * mark.has_other), stored)
        other, corrections = works.get(""), self.decisions.of.get(mark.who, {})
        # Work that shows no assignment may be for any of the class's.  It earns a certain 0 only
        # if the class has just one.
        is_placed = other and (other.doubt or len(self.assignments) == 1)
        kinds: list[Assignment | None] = [
            kind
            for kind in TESTS
            if kind in works
            or (kind in corrections and corrections[kind].given is not None)
            or (kind in self.assignments and (kind in corrections or is_placed))
        ]
        if other and not (kinds or corrections):
            kinds.append(None)
        for kind in kinds:
            work = works.get(kind or "") or other or CountedWork()
            earned = mark.points.get(kind) if kind else None
            most = (
                self.maxima.get(kind, 0) if kind and (work is other or not work.max) else work.max
            )
            doubt = work.doubt or (f"{other.path}: {other.doubt}" if other and other.doubt else "")
            if earned is not None and earned >= most:
                doubt = ""  # what could not be graded cannot be better
            earned = None if doubt else 0 if work is other and not earned else earned
            correction = corrections.get(kind) if kind else None
            if mark.who in self.decisions.unclear:
                earned, correction, doubt = None, None, _UNCLEAR_CORRECTION
            source = work.path, kind if kind in works else None
            doubt = "" if correction else doubt
            yield FinalGrade(kind, most, source, earned, doubt, correction, work.submissions)

    def pair_final_sets(
        self, graded: Iterable[GradedLogSet]
    ) -> Iterator[tuple[GradedLogSet | None, GradedLogSet]]:
        """Yield each set that counts, with the same set as reports show it.

        A group's set comes once for each member if their grades differ. A correction for somebody
        who has handed in nothing comes last, without a graded set.
        """
        owners = defaultdict(list)
        for who, grades in self.final_grades.items():
            for final in grades.values():
                owners[final.source].append((who, final))
        known = {path for mark in self.marks for path in mark.paths}
        for grade in graded:
            shared = owners[grade.path, grade.kind]
            if grade.path not in known:  # release 0.11 stored no path for the members of a group
                yield grade, grade
            elif len({(final.points, final.doubt, *final.notes) for _, final in shared}) > 1:
                for who, final in shared:
                    yield grade, final.apply(replace(grade, path=f"{grade.path} ({who.name})"))
            else:
                by_kind = {final.doubt or final.kind: final for _, final in shared}
                yield from ((grade, final.apply(grade)) for final in by_kind.values())
        for who, final in (pair for kind in (None, *TESTS) for pair in owners["", kind]):
            if final.correction:
                yield None, final.apply(GradedLogSet(label_of(who), final.kind))

    def list_final_sets(self, graded: Iterable[GradedLogSet]) -> list[GradedLogSet]:
        """Return the sets that reports show; see `pair_final_sets`."""
        return [shown for _, shown in self.pair_final_sets(graded)]

    def corrected(self, grade: GradedLogSet) -> GradedLogSet:
        """Return one set with its final grade, for programs of release 0.11."""
        return next((shown for source, shown in self.pair_final_sets([grade]) if source), grade)

    @property
    def problems(self) -> list[str]:
        """What staff have to settle about files, people, corrections and grades, in sentences."""
        settled = {
            label_of(who)
            for who, corrections in self.decisions.of.items()
            if all(correction.given is None for correction in corrections.values())
        }
        doubts = dict.fromkeys(
            f"{final.source[0] or label_of(who)}: {final.doubt.rstrip('.')}. This grade is in "
            "doubt; remove the cause and grade again, or enter a correction."
            for who, grades in self.final_grades.items()
            for final in grades.values()
            if final.doubt not in ("", _UNCLEAR_CORRECTION)
        )
        return [*self.inventory.without(settled).problems, *self.decisions.problems, *doubts]

    @property
    def remarks(self) -> list[str]:
        """A sentence for each correction, with the points that the grader gave."""
        remarks = (
            f"{label_of(who)}{f', {kind.upper()}' if final.correction.assignment else ''}. "
            f"{final.notes[0]}"
            for who, grades in self.final_grades.items()
            for kind, final in grades.items()
            if kind and final.correction
        )
        return [*dict.fromkeys(remarks)]
