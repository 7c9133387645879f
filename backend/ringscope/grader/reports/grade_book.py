"""The grades of a class's programs: a row for each student, and the formats made of these."""

import csv
from collections.abc import Callable, Iterator, Sequence
from typing import NamedTuple, TextIO

import msgspec
from msgspec.structs import replace

from ringscope.course.editions import EditionName
from ringscope.course.official import TESTS, Assignment
from ringscope.course.report import Check, Section
from ringscope.grader.inventory import Inventory
from ringscope.grader.logs.grade import GradedLogSet
from ringscope.grader.programs.batch import BatchOptions
from ringscope.grader.programs.own_tests import HIDDEN
from ringscope.grader.programs.program_grade import CountedRun, ProgramGrade
from ringscope.grader.programs.similarity import SimilarPair, fingerprint, similar_pairs
from ringscope.grader.programs.submissions import (
    SOLUTION,
    Files,
    FoundClass,
    Submission,
    read_skeleton,
    unique_name,
)
from ringscope.grader.reports.formats import (
    csv_cell,
    for_excel,
    tidy,
    write_html,
    write_junit,
    write_markdown,
)
from ringscope.grader.reports.mark_sheet import MarkSheet, PersonMark, StaffChoices
from ringscope.grader.reports.platform_tables import platform_tables, write_platform_table
from ringscope.grader.reports.platforms import write_github, write_gradescope, write_prairielearn
from ringscope.intake import Roster
from ringscope.intake.files import head_of
from ringscope.phrasing import pluralize

#: Bytes of a solution that are compared with others.
_COMPARED = 1 << 18


class StudentRow(NamedTuple):
    """A student, and the grade that counts for each assignment.  `label`: unique in the book."""

    label: str
    grades: dict[Assignment | None, ProgramGrade]

    @property
    def first(self) -> ProgramGrade:
        """One of the grades; all name the student."""
        return next(iter(self.grades.values()))

    @property
    def points(self) -> float:
        """Those of all assignments."""
        return tidy(sum(grade.points for grade in self.grades.values()))

    @property
    def is_late(self) -> bool:
        """Whether the platform marks a submission as late."""
        return any(grade.is_late for grade in self.grades.values())

    @property
    def has_staff_mp1(self) -> bool:
        """Whether the student's store was graded on the staff's MP1."""
        return any(grade.staff_mp1 for grade in self.grades.values())

    @property
    def sets(self) -> list[GradedLogSet]:
        """The runs that count, as graded logs."""
        return [
            GradedLogSet(
                self.label,
                grade.kind,
                Section(grade.points, grade.max, grade.checks),
                notes=(*grade.notes, *grade.compiler),
                problem=None if grade.built else grade.error or grade.reason,
            )
            for grade in self.grades.values()
        ]


class GradeBook(msgspec.Struct, frozen=True):
    """The grades of programs, by the scripts of `edition`; of `runs`, the `counted` one counts.

    `similar`: solutions of different students that share most of their code.
    `inventory`, `roster`, `choices`: of a class, for its staff.
    `has_staff_mp1`: the staff have named an MP1 for the stores.
    """

    edition: EditionName
    runs: int
    counted: CountedRun
    grades: Sequence[ProgramGrade]
    similar: Sequence[SimilarPair] = ()
    inventory: Inventory | None = None
    roster: Roster | None = None
    choices: StaffChoices = StaffChoices()
    has_staff_mp1: bool = False

    @classmethod
    def of(
        cls,
        grades: Sequence[ProgramGrade],
        submissions: Sequence[Submission],
        options: BatchOptions,
    ) -> "GradeBook":
        """Return the book of a batch."""
        similar = [*_similar(submissions, options)] if len(submissions) > 1 else []
        book = cls(options.edition, options.runs, options.counted, grades, similar)
        return replace(book, has_staff_mp1=options.staff_mp1 is not None)

    def of_class(self, found: FoundClass, choices: StaffChoices | None = None) -> "GradeBook":
        """Return the book with the account of its class; a lone submission needs none."""
        choices = choices or self.choices
        if found.students > 1 or found.roster or found.inventory.is_notable or choices.corrections:
            return replace(self, inventory=found.inventory, roster=found.roster, choices=choices)
        return self

    @property
    def remarks(self) -> list[str]:
        """What staff should know of the class, in sentences."""
        if self.inventory is None:
            return []
        remarks, sheet = self.inventory.remarks, self.sheet
        if len(sheet.maxima) > 1:
            remarks.append(
                f"Both assignments count, so full marks are {sum(sheet.maxima.values())}."
            )
        rows = self.graded_rows
        if lent := [row.label for row in rows if row.has_staff_mp1]:
            remarks.append(f"Graded on the staff's MP1: {'; '.join(lent)}.")
        lacking = [row.label for row in rows if any(one.lacks_mp1 for one in row.grades.values())]
        if lacking and not self.has_staff_mp1:
            remarks.append(
                f"Stores without an MP1: {'; '.join(lacking)}. To grade them on yours, name it "
                "with --staff-mp1."
            )
        return remarks + sheet.remarks

    @property
    def account(self) -> list[str]:
        """The remarks, and what the platforms' tables would do there."""
        tables = platform_tables(self.sheet) if self.inventory else ()
        return self.remarks + [line for table in tables for line in table.account]

    @property
    def problems(self) -> list[str]:
        """What staff have to settle before the grades are complete, in sentences."""
        sheet = self.sheet
        doubts = {one.name: one.doubt for row in self.rows for one in row.grades.values()}
        return [
            *sheet.problems,
            *(
                f"The grade of {name} is in doubt: {doubt}. Grade it again."
                for name, doubt in doubts.items()
                if doubt
            ),
            *(table.problem for table in platform_tables(sheet) if table.problem),
        ]

    @property
    def sheet(self) -> MarkSheet:
        """The points for a learning platform."""
        marks = [
            PersonMark(
                row.first.student,
                row.first.student_id,
                row.first.platform,
                {kind: grade.points for kind, grade in row.grades.items() if kind},
                is_certain=not any(grade.doubt for grade in row.grades.values()),
                has_other=None in row.grades,
                paths=[row.label],
            )
            for row in self.graded_rows
        ]
        return MarkSheet(
            marks, self.maxima, self.roster, self.choices, self.inventory or Inventory()
        )

    @property
    def rules(self) -> str:
        """How the points came about, in a sentence."""
        runs = pluralize(self.runs, "run")
        rule = f"The {self.counted} of {runs} counts, by the scripts of edition {self.edition}"
        compiler = next((one.built_with for one in self.grades if one.built_with), "")
        return f"{rule}; C++ was built with {compiler}." if compiler else f"{rule}."

    @property
    def maxima(self) -> dict[Assignment, int]:
        """The full marks of each assignment that someone handed in."""
        each = {kind: [one.max for one in self.grades if one.kind == kind] for kind in TESTS}
        return {kind: max(found) for kind, found in each.items() if found}

    @property
    def rows(self) -> list[StudentRow]:
        """A row for each student, and for each member of a group, with the corrections of staff."""
        if not self.choices.corrections:
            return self.graded_rows
        sheet = self.sheet
        return [_corrected(row, sheet) for row in self.graded_rows]

    @property
    def graded_rows(self) -> list[StudentRow]:
        """The rows without the corrections."""
        students: dict[tuple[str, str], dict[Assignment | None, list[ProgramGrade]]] = {}
        for grade in (own for one in self.grades for own in _of_each_member(one)):
            own = students.setdefault((grade.student, grade.student_id), {})
            own.setdefault(grade.kind, []).append(grade)
        taken: set[str] = set()
        return [
            StudentRow(
                unique_name(f"{name} ({known_as})" if known_as not in ("", name) else name, taken),
                {kind: _best(own[kind]) for kind in (*TESTS, None) if kind in own},
            )
            for (name, known_as), own in students.items()
        ]

    @property
    def sets(self) -> list[GradedLogSet]:
        """The runs that count, of all students."""
        return [one for row in self.rows for one in row.sets]

    def of_student(self, row: StudentRow) -> "GradeBook":
        """Return the book with nothing about the other students."""
        return GradeBook(self.edition, self.runs, self.counted, [*row.grades.values()])

    def of_one(self, has_both: bool) -> "GradeBook":
        """Return the book of one submission.  Of two assignments one counts, unless `has_both`."""
        [row, *_] = self.rows
        grades = [*row.grades.values()]
        if len(grades) > 1 and not has_both:
            best = max(grades, key=lambda grade: (grade.points, grade.built, grade.kind or ""))
            note = "The course names no assignment, so only the one with the most points counts."
            grades = [replace(best, notes=(note, *best.notes))]
        return replace(self.of_student(row), grades=grades)

    def without_secrets(self) -> "GradeBook":
        """Return the book with only the points of hidden tests."""
        grades = [
            replace(grade, checks=tuple(map(_conceal, grade.checks)), scenarios=())
            for grade in self.grades
        ]
        return replace(self, grades=grades)


def _of_each_member(grade: ProgramGrade) -> list[ProgramGrade]:
    notes = grade.notes
    if len(grade.members) > 1:
        notes = f"Handed in by the group {grade.student}.", *notes
    return [
        replace(
            grade,
            student=who.name,
            student_id=who.id,
            platform=who.platform,
            members=(),
            notes=notes,
        )
        for who in grade.members
    ] or [grade]


def _corrected(row: StudentRow, sheet: MarkSheet) -> StudentRow:
    grades: dict[Assignment | None, ProgramGrade] = {}
    for kind, grade in row.grades.items():
        correction = sheet.correction_of(row.label, kind)
        if correction is None or (kind is None and len(row.grades) > 1):
            grades[kind] = grade
            continue
        points = grade.points if correction.given is None else correction.given
        own = kind or correction.assignment or sheet.assignments[0]
        notes = correction.note(grade.points, grade.max), *grade.notes
        grades[own] = replace(grade, kind=own, points=points, notes=notes, doubt="")
    return StudentRow(row.label, grades)


def _conceal(check: Check) -> Check:
    """Return a check as a student may see it."""
    if not check.id.startswith(HIDDEN):
        return check
    return replace(check, reason="This test is hidden.", evidence=(), tick=None, explanation=None)


def _best(grades: Sequence[ProgramGrade]) -> ProgramGrade:
    best = max(grades, key=lambda grade: (grade.points, grade.built))
    note = f"Of {len(grades)} programs for this assignment the best counts, {best.name}."
    return best if len(grades) == 1 else replace(best, notes=(note, *best.notes))


def _similar(submissions: Sequence[Submission], options: BatchOptions) -> Iterator[SimilarPair]:
    def of(files: Files, name: str) -> frozenset[int]:
        source = head_of(files[name], _COMPARED) if name in files else b""
        return fingerprint(source.decode(errors="replace"))

    skeleton = read_skeleton(options.skeleton)
    students = {one.name: one.student[:2] for one in submissions}
    for kind, name in SOLUTION.items():
        own = (one for one in submissions if one.kind == kind and name in one.files)
        solutions = {one.name: of(one.files, name) for one in own}
        for pair in similar_pairs(solutions, of(skeleton.get(kind, {}), name)):
            if students[pair.first] != students[pair.second]:
                yield pair


def _write_csv(book: GradeBook, out: TextIO) -> None:
    """Write a row for each student; a cell is empty if the assignment was not handed in."""
    maxima, ordered = book.maxima, sorted(book.grades, key=lambda grade: grade.kind or "")
    checks = list(dict.fromkeys(check.id for grade in ordered for check in grade.checks))
    table = csv.writer(out, lineterminator="\n")
    lent = ["staff_mp1"] if book.has_staff_mp1 else []
    table.writerow([
        "student", "id", "late", "total", "max", *maxima, "counted", *lent, "error", "notes",
        *checks,
    ])  # fmt: skip
    for row in book.rows:
        grades = row.grades.values()
        points = {check.id: check.points for grade in grades for check in grade.checks}
        table.writerow([
            csv_cell(row.first.student), csv_cell(row.first.student_id), "late" * row.is_late,
            row.points, sum(maxima.values()) or row.first.max,
            *(row.grades[kind].points if kind in row.grades else "" for kind in maxima),
            f"{book.counted} of {book.runs}",
            *("yes" * row.has_staff_mp1 for _ in lent),
            csv_cell("; ".join(one.problem for one in row.sets if one.problem)),
            csv_cell(" ".join(note for grade in grades for note in grade.notes)),
            *(points.get(check, "") for check in checks),
        ])  # fmt: skip


def _write_json(book: GradeBook, out: TextIO) -> None:
    grades = book.grades
    if book.choices.corrections:  # they are about people, so a group has a line for each member
        grades = [grade for row in book.rows for grade in row.grades.values()]
    out.writelines(msgspec.json.encode(grade).decode() + "\n" for grade in grades)


def _write_gradescope(book: GradeBook, out: TextIO) -> None:
    is_lent = any(row.has_staff_mp1 for row in book.rows)
    write_gradescope(book.sets, out, book.rules, extra={"staff_mp1": True} if is_lent else None)


#: Every format of a grade book by name.
BOOK_FORMATS: dict[str, Callable[[GradeBook, TextIO], None]] = {
    "json": _write_json,
    "csv": _write_csv,
    "excel": for_excel(_write_csv),
    "canvas": lambda book, out: write_platform_table(book.sheet, "canvas", out),
    "moodle": lambda book, out: write_platform_table(book.sheet, "moodle", out),
    "html": lambda book, out: write_html(book.sets, out, "grade_book.html", book=book),
    "junit": lambda book, out: write_junit(book.sets, out, "grade-program"),
    "markdown": lambda book, out: write_markdown(book.sets, out),
    "gradescope": _write_gradescope,
    "prairielearn": lambda book, out: write_prairielearn(
        book.without_secrets().sets, out, book.rules
    ),
    "github": lambda book, out: write_github(book.sets, out),
}
