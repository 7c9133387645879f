"""The grade book for a class's programs, with a row for each student, and its output formats."""

import csv
from collections.abc import Callable, Iterator, Mapping, Sequence
from functools import cached_property
from pathlib import Path
from typing import NamedTuple, TextIO

import msgspec
from msgspec.structs import replace

from ringscope.checking.course.editions import EditionName
from ringscope.checking.course.official import Assignment
from ringscope.checking.course.report import Check, LostPoints, Section
from ringscope.grading.advice.defects import HIDDEN_TEST
from ringscope.grading.books.final_grade import FinalGrade
from ringscope.grading.books.formats import (
    escape_csv_cell,
    for_excel,
    round_points,
    write_html,
    write_junit,
    write_markdown,
)
from ringscope.grading.books.hand_ins import HandIn
from ringscope.grading.books.mark_sheet import MarkSheet, StaffChoices
from ringscope.grading.books.memory import GradingMemory
from ringscope.grading.books.platform_tables import (
    PlatformTable,
    platform_tables,
    write_platform_table,
)
from ringscope.grading.books.platforms import write_github, write_gradescope, write_prairielearn
from ringscope.grading.students.roll_call import label_of
from ringscope.grading.students.roster import Roster
from ringscope.grading.submissions.assignment import AssignmentSettings
from ringscope.grading.submissions.inventory import Inventory
from ringscope.grading.submissions.logs.grade import GradedLogSet
from ringscope.grading.submissions.maximum import compute_maxima
from ringscope.grading.submissions.programs.batch_options import BatchOptions
from ringscope.grading.submissions.programs.discovery import read_skeleton
from ringscope.grading.submissions.programs.own_tests import HIDDEN
from ringscope.grading.submissions.programs.program import Build
from ringscope.grading.submissions.programs.program_grade import (
    CountedRun,
    ProgramGrade,
    ProgramResults,
    summarize_submission,
)
from ringscope.grading.submissions.programs.similarity import (
    SimilarPair,
    fingerprint,
    similar_pairs,
)
from ringscope.grading.submissions.programs.submission import (
    SOLUTION,
    Files,
    FoundClass,
    Submission,
    unique_name,
)
from ringscope.grading.submissions.programs.submission_digest import get_digest
from ringscope.support.intake.files import head_of
from ringscope.support.intake.trees import Member, Student
from ringscope.support.phrasing import pluralize

#: How many bytes at the start of a solution are used in the similarity check.
_MAX_COMPARED_BYTES = 1 << 18


class StudentRow(NamedTuple):
    """One student's row in the grade book, with a final grade for each assignment.

    Attributes:
        label: A name for the student that is unique in the book.
        grades: The detailed results of the student's best program for each assignment.
        sets: The same results, converted to the type that the report writers accept.
    """

    label: str
    finals: Mapping[Assignment | None, FinalGrade]
    grades: dict[Assignment | None, ProgramGrade]
    sets: list[GradedLogSet]

    @property
    def first(self) -> ProgramGrade:
        """The student's first grade. Use it to look up the name and id, which all grades share."""
        return next(iter(self.grades.values()))

    @property
    def is_late(self) -> bool:
        """Whether the learning platform marks any of the student's submissions as late."""
        return any(grade.is_late for grade in self.grades.values())

    @property
    def has_staff_mp1(self) -> bool:
        """Whether the student's store (MP2) was graded with the staff's membership code (MP1)."""
        return any(grade.staff_mp1 for grade in self.grades.values())


class GradeBook(msgspec.Struct, frozen=True, dict=True):
    """The grades of a batch of students' programs, from which all reports are written.

    Attributes:
        edition: The edition of the course's grading scripts that was used.
        runs: How many times each program was run.
        counted: Which of these runs determines the points.
        similar: Pairs of solutions by different students that share most of their code.
        inventory: The files and people that could not be matched, or None for a single submission.
        has_staff_mp1: Whether staff supplied their own MP1 to run the students' stores with.
        maxima: The full marks of each assignment. It is empty in books stored by release 0.11.
        settings: The assignment's settings. Releases up to 0.12 did not store them.
        digests: The content of each submission, by its name. Releases up to 0.13 stored none.
        memory: What the class's earlier gradings have shown and exported.
        notes, routine: Lines and sentences for staff that only the grading command knows.
        hand_ins: The commands or uploads that have added work. `sheet` has their changes.
        hand_ins_of: The numbers of the hand-ins that contain each submission, by its name.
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
    maxima: Mapping[Assignment, int] = {}
    settings: AssignmentSettings | None = None
    digests: Mapping[str, str] = {}
    memory: GradingMemory = GradingMemory()
    notes: Sequence[str] = ()
    routine: Sequence[str] = ()
    hand_ins: Sequence[HandIn] = ()
    hand_ins_of: Mapping[str, tuple[int, ...]] = {}

    @classmethod
    def of(
        cls,
        grades: Sequence[ProgramGrade],
        submissions: Sequence[Submission],
        options: BatchOptions,
        settings: AssignmentSettings | None = None,
        hand_ins: Sequence[HandIn] = (),
    ) -> "GradeBook":
        """Create the book for a graded batch, and compare the submissions for similar code."""
        similar = list(_find_similar_pairs(submissions, options)) if len(submissions) > 1 else []
        return cls(
            options.edition,
            options.runs,
            options.counted,
            grades,
            similar,
            has_staff_mp1=options.staff_mp1 is not None,
            maxima=options.maxima,
            settings=settings,
            digests={work.name: get_digest(work) for work in submissions},
            hand_ins=hand_ins,
            hand_ins_of={work.name: work.student.hand_ins for work in submissions if hand_ins},
        )

    def of_class(self, found: FoundClass, choices: StaffChoices | None = None) -> "GradeBook":
        """Return a copy of the book with the class's roster and inventory, and staff `choices`.

        The inventory lists files and people that could not be matched. It is omitted in the
        simplest case: one student, no roster, no corrections and nothing to report.
        """
        choices = choices or self.choices
        is_class = found.students > 1 or bool(found.roster) or len(self.hand_ins) > 1
        if is_class or found.inventory.is_notable or choices.corrections:
            return replace(self, inventory=found.inventory, roster=found.roster, choices=choices)
        return replace(self, choices=choices)

    @property
    def heading(self) -> list[str]:
        """The first lines of a report, which state the assignment. Empty if this is no class."""
        return self.sheet.heading if self.inventory else []

    @property
    def staff_notes(self) -> list[str]:
        """Notes for staff about the class: warnings first, and one line of routine last."""
        return self._list_notes([])

    def _list_notes(self, more: Sequence[str]) -> list[str]:
        if self.inventory is None:
            return [*self.notes, *self.routine]
        rows = self.rows
        notes = [*self.notes, *_describe_missing_work(rows)]
        if not self.has_staff_mp1:
            notes += _describe_missing_mp1(rows)
        if self._is_language_undecided:
            notes += _describe_nodes_among_cpp(rows)
        # The sheet reports a notable inventory itself.
        routine = [] if self.inventory.is_notable else self.inventory.staff_notes
        if count := sum(row.has_staff_mp1 for row in rows):
            routine.append(f"The staff's MP1 counts for {pluralize(count, 'student')}.")
        return self.sheet.list_notes([*notes, *more], [*routine, *self.routine])

    @property
    def _is_language_undecided(self) -> bool:
        if self.settings is None:
            return True
        return self.settings.language == "auto" and not self.settings.skeleton

    @property
    def account(self) -> list[str]:
        """The `staff_notes`, plus the effects of an import into Canvas or Moodle."""
        tables = self._tables if self.inventory else []
        lines = self._list_notes([line for table in tables for line in table.notes])
        return lines + [line for table in tables for line in table.routine]

    @cached_property
    def _tables(self) -> list[PlatformTable]:
        return platform_tables(self.sheet)

    @property
    def problems(self) -> list[str]:
        """Messages about the problems that staff must solve before the grades are complete."""
        return self.sheet.problems + [line for table in self._tables for line in table.problems]

    @cached_property
    def sheet(self) -> MarkSheet:
        """The mark sheet, which combines points and corrections into final grades."""
        sets = [(grade, _as_log_set(grade)) for grade in self.grades]
        for grade in self.grades:
            if grade.unread and grade.built and not grade.doubt:
                # An unreadable part of a submission may contain the other assignment.
                sets.append((grade, GradedLogSet(grade.name, None, problem=grade.unread)))
        graded = []
        for grade, log_set in sets:
            student = _student_of(grade, self.hand_ins_of.get(grade.name, ()))
            graded.append((student, replace(log_set, work=self.digests.get(grade.name, ""))))
        stored = {grade.kind: grade.max for grade in self.grades if grade.kind}
        maxima = self.maxima or {**compute_maxima(self.edition), **stored}
        sheet = MarkSheet.of_logs(
            graded, self.roster, self.choices, self.inventory, maxima, self.settings, self.hand_ins
        )
        return replace(sheet, memory=self.memory)

    @property
    def rules(self) -> str:
        """A sentence for reports that states how the programs were graded.

        It names the run that counts, the edition of the course's grading scripts, and any compiler.
        """
        runs = f"the {self.counted} of up to {self.runs} runs" if self.runs > 1 else "1 run"
        rule = f"The grade is based on {runs}. The grading scripts are from edition {self.edition}"
        compiler = next((grade.built_with for grade in self.grades if grade.built_with), "")
        return f"{rule}; C++ was built with {compiler}." if compiler else f"{rule}."

    @cached_property
    def rows(self) -> list[StudentRow]:
        """A row for each student who has a final grade, including each member of a group."""
        sources = {(grade.name, grade.kind): grade for grade in self.grades}
        rows = []
        taken: set[str] = set()
        for person, finals in self.sheet.final_grades.items():
            label = unique_name(label_of(person), taken)
            row = StudentRow(label, finals, grades={}, sets=[])
            for kind, final in finals.items():
                source = sources.get(final.source) or self._grade_missing_submission(person)
                grade = _for_member(source, person)
                shown = final.apply(replace(_as_log_set(grade), path=label))
                row.sets.append(shown)
                row.grades[kind] = _with_final(grade, final, has_passed=not shown.has_failed)
            rows.append(row)
        return rows

    def _grade_missing_submission(self, person: Member) -> ProgramGrade:
        nothing = ProgramResults(None, Build(False, "nothing was submitted", (), 0.0))
        submission = Submission(person.name, Path(), Student(*person), {})
        return summarize_submission(submission, nothing, 1, self.counted, {})

    @property
    def sets(self) -> list[GradedLogSet]:
        """A flat list of each student's final grades, to pass to writers such as `write_junit`."""
        return [graded for row in self.rows for graded in row.sets]

    @property
    def lines(self) -> list[ProgramGrade]:
        """The grades for the JSON report, normally one for each submission.

        If staff have corrected any grade by hand, there is one for each student and assignment
        instead, because corrections apply to people.
        """
        if self.choices.corrections:
            return [grade for row in self.rows for grade in row.grades.values()]
        finals = {final.source: final for row in self.rows for final in row.finals.values()}
        lines = []
        for grade in self.grades:
            final = finals.get((grade.name, grade.kind))
            if final is None:
                lines.append(replace(grade, is_superseded=True))
            else:
                lines.append(replace(grade, doubt=final.doubt))
        return lines

    def list_scored_sets(self, row: StudentRow) -> list[GradedLogSet]:
        """Return the grades that make up the student's score on a platform such as Gradescope.

        If staff selected several assignments, all count. Otherwise just the student's best does.
        """
        if len(row.sets) == 1 or len(self.choices.assignments) > 1:
            return row.sets
        best = max(row.sets, key=_rank_for_score)
        note = (
            "The course staff have not specified which assignment to grade, so only the "
            "assignment with the most points counts."
        )
        return [replace(best, notes=(note, *best.notes))]

    def write_gradescope(self, row: StudentRow, out: TextIO) -> None:
        """Write the results of one student for Gradescope."""
        extra = {"staff_mp1": True} if row.has_staff_mp1 else None
        write_gradescope(self.list_scored_sets(row), out, self.rules, extra=extra)

    def without_secrets(self) -> "GradeBook":
        """Return a copy of the book that students may see.

        The checks of hidden tests keep their points but lose their explanations. The statistics per
        scenario are removed.
        """
        grades = [
            replace(grade, checks=tuple(map(_conceal, grade.checks)), scenarios=())
            for grade in self.grades
        ]
        return replace(self, grades=grades)


def _rank_for_score(graded: GradedLogSet) -> tuple[object, ...]:
    """An assignment in doubt may be the better one, unless the other has full marks."""
    is_in_doubt = not graded.sections
    return graded.full_marks, is_in_doubt, graded.section.total, graded.kind or ""


def _describe_missing_work(rows: Sequence[StudentRow]) -> Iterator[str]:
    """Yield one line about certain grades that suggest a mistake in handing in the work."""
    certain = [
        (row.label, row.grades[kind])
        for row in rows
        for kind, final in row.finals.items()
        if final.earned is not None and not final.correction
    ]
    sentences = []
    if unbuilt := dict.fromkeys(label for label, grade in certain if not grade.built):
        sentences.append(
            "Warning: these students have 0 points, because no program could be built or "
            f"loaded: {'; '.join(unbuilt)}. Check the reasons before you publish the grades."
        )
    if blank := dict.fromkeys(label for label, grade in certain if grade.is_starter_code):
        sentences.append(
            "Warning: the solution file of these students is empty, or is still the starter code: "
            f"{'; '.join(blank)}. They may have submitted the wrong folder or branch."
        )
    if sentences:
        yield " ".join(sentences)


def _describe_missing_mp1(rows: Sequence[StudentRow]) -> Iterator[str]:
    without_mp1 = [
        row.label
        for row in rows
        for kind, grade in row.grades.items()
        if grade.lacks_mp1 and not row.finals[kind].correction
    ]
    if without_mp1:
        yield (
            f"These submissions have a store (MP2), but no MP1: {'; '.join(without_mp1)}. To "
            "grade them with your own MP1, pass it with --staff-mp1."
        )


def _describe_nodes_among_cpp(rows: Sequence[StudentRow]) -> Iterator[str]:
    with_node = []
    with_cpp = []
    for row in rows:
        if any(grade.is_node for grade in row.grades.values()):
            with_node.append(row.label)
        if any(grade.kind and not grade.is_node for grade in row.grades.values()):
            with_cpp.append(row.label)
    if 0 < len(with_node) < len(with_cpp):
        yield (
            "Warning: most students submitted C++, but these are graded by a Python node: "
            f"{'; '.join(with_node)}. `ringscope new --example` writes a perfect node. Use "
            "--language cpp to reject nodes, or --language any to accept them."
        )


def _student_of(grade: ProgramGrade, hand_ins: tuple[int, ...]) -> Student:
    members = tuple(Member(person.name, person.id, person.platform) for person in grade.members)
    return Student(
        grade.student,
        grade.student_id,
        grade.platform,
        is_late=grade.is_late,
        members=members,
        attempt=grade.attempt,
        task=grade.task,
        hand_ins=hand_ins,
    )


def _as_log_set(grade: ProgramGrade) -> GradedLogSet:
    verdict = None
    if not grade.passed and all(check.passed for check in grade.checks):
        problem = "at least one run has not passed"
        if grade.total.min < grade.total.max:
            problem = "another run has lost points"
        reason = f"The run that is used for the grade has full marks, but {problem}."
        verdict = Check("runs", "Every run passes", 0, 0, passed=False, reason=reason)
    build_error = None if grade.built else grade.error or grade.reason
    return GradedLogSet(
        grade.name,
        grade.kind,
        None if grade.doubt else Section(grade.points, grade.max, grade.checks),
        notes=(*grade.notes, *grade.compiler),
        problem=grade.doubt or build_error,
        maximum=grade.max,
        verdict=verdict if grade.built else None,
        files=grade.files,
    )


def _for_member(grade: ProgramGrade, who: Member) -> ProgramGrade:
    notes = list(grade.notes)
    if len(grade.members) > 1:
        notes.insert(0, f"Submitted by the group {grade.student}.")
    return replace(
        grade,
        student=who.name,
        student_id=who.id,
        platform=who.platform,
        members=(),
        notes=tuple(notes),
    )


def _with_final(grade: ProgramGrade, final: FinalGrade, has_passed: bool) -> ProgramGrade:
    if final.correction and final.points is not None:
        verdict = "pass" if has_passed else "fail"
        grade = replace(grade, points=final.points, passed=has_passed, verdict=verdict)
    elif final.correction:
        grade = replace(grade, is_excused=True)
    notes = *final.notes, *grade.notes
    return replace(grade, kind=final.kind, max=final.max, doubt=final.doubt, notes=notes)


def _conceal(check: Check) -> Check:
    """Remove the reason, evidence and explanation from a check if it belongs to a hidden test."""
    if not check.id.startswith(HIDDEN):
        return check
    hidden = replace(check, reason="This test is hidden.", evidence=(), tick=None, explanation=None)
    if hidden.passed is not False:
        return hidden
    rule = "Only the course staff can see the rule of this test."
    cause = HIDDEN_TEST.cause(hidden.reason)
    explanation = LostPoints(rule, "a check that passes", hidden.reason, defects=[cause])
    return replace(hidden, explanation=explanation)


def _find_similar_pairs(
    submissions: Sequence[Submission], options: BatchOptions
) -> Iterator[SimilarPair]:
    skeleton = read_skeleton(options.skeleton)
    students = {submission.name: submission.student.key for submission in submissions}
    for kind, name in SOLUTION.items():
        solutions = {
            submission.name: _fingerprint_file(submission.files, name)
            for submission in submissions
            if submission.kind == kind and name in submission.files
        }
        starter_code = _fingerprint_file(skeleton.get(kind, {}), name)
        reported = set()
        for pair in similar_pairs(solutions, starter_code):
            # Two students are reported once, however many attempts they have.
            owners = frozenset((students[pair.first], students[pair.second]))
            if len(owners) == 2 and owners not in reported:
                reported.add(owners)
                yield pair


def _fingerprint_file(files: Files, name: str) -> frozenset[int]:
    source = head_of(files[name], _MAX_COMPARED_BYTES) if name in files else b""
    return fingerprint(source.decode(errors="replace"))


def _write_csv(book: GradeBook, out: TextIO) -> None:
    """Write a row for each student. A cell for points is empty if there is no final grade."""
    kinds = list(book.sheet.maxima)
    ordered = sorted(book.grades, key=lambda grade: grade.kind or "")  # MP1's checks come first.
    checks = list(dict.fromkeys(check.id for grade in ordered for check in grade.checks))
    heading = ["student", "id", "late", "total", "max", *kinds, "counted"]
    if book.has_staff_mp1:
        heading.append("staff_mp1")
    table = csv.writer(out, lineterminator="\n")
    table.writerow([*heading, "error", "notes", *checks])
    for row in book.rows:
        points = {check.id: check.points for graded in row.sets for check in graded.checks}
        table.writerow([*_list_cells(book, row), *(points.get(check, "") for check in checks)])


def _list_cells(book: GradeBook, row: StudentRow) -> list[object]:
    """Return a student's cells in the CSV table, up to the columns of the checks."""
    cells: list[object] = [
        escape_csv_cell(row.first.student),
        escape_csv_cell(row.first.student_id),
        "late" if row.is_late else "",
        _sum_final_points(row),
        _sum_full_marks(book, row),
    ]
    for kind in book.sheet.maxima:
        cells.append(row.finals[kind].points if kind in row.finals else None)
    cells.append(f"{book.counted} of {book.runs}")
    if book.has_staff_mp1:
        cells.append("yes" if row.has_staff_mp1 else "")
    problems = "; ".join(graded.problem for graded in row.sets if graded.problem)
    notes = " ".join(note for grade in row.grades.values() for note in grade.notes)
    return [*cells, escape_csv_cell(problems), escape_csv_cell(notes)]


def _sum_final_points(row: StudentRow) -> float | None:
    """Return the student's total, or None if one of the grades has no points."""
    points = [final.points for final in row.finals.values() if final.points is not None]
    return round_points(sum(points)) if len(points) == len(row.finals) else None


def _sum_full_marks(book: GradeBook, row: StudentRow) -> int:
    """Return the full marks of the student's assignments, and of those that staff have chosen."""
    class_maxima = book.sheet.maxima
    chosen = [kind for kind in book.choices.assignments if kind in class_maxima]
    maxima: dict[Assignment | None, int] = {kind: class_maxima[kind] for kind in chosen}
    for kind, final in row.finals.items():
        # Work for an unknown assignment is meant for a chosen one, which is already counted.
        if kind or not chosen:
            maxima[kind] = final.max
    return sum(maxima.values())


def write_files_table(book: GradeBook, out: TextIO) -> None:
    """Write a CSV table of all submitted files, with each file's role or why it was not used."""
    counted = {final.source for row in book.rows for final in row.finals.values()}
    table = csv.writer(out, lineterminator="\n")
    table.writerow(["student", "id", "submission", "assignment", "file", "used", "reason"])
    for grade in book.grades:
        for file in grade.files:
            if not file.is_used:
                use = "no", file.reason
            elif (grade.name, grade.kind) in counted:
                use = "yes", file.reason
            else:
                use = "no", "another submission of this student counts"
            row = grade.student, grade.student_id, grade.name, grade.kind or "", file.path, *use
            table.writerow(map(escape_csv_cell, row))


def _write_json(book: GradeBook, out: TextIO) -> None:
    out.writelines(msgspec.json.encode(grade).decode() + "\n" for grade in book.lines)


def _write_prairielearn(book: GradeBook, out: TextIO) -> None:
    write_prairielearn(book.list_scored_sets(book.without_secrets().rows[0]), out, book.rules)


def write_book_page(
    book: GradeBook, out: TextIO, row: StudentRow | None = None, pages: Sequence[str] = ()
) -> None:
    """Write the grade book as an HTML page, for staff or for one student.

    Args:
        row: If given, write this student's page, which shows nothing about other students.
        pages: For the staff's page, the path of each student's page, in the order of `book.rows`.
    """
    rows = [row] if row else book.rows
    sets = (graded for shown in rows for graded in shown.sets)
    write_html(sets, out, "grade_book.html", book=book, rows=rows, pages=pages, for_staff=not row)


#: The function that writes each format of a grade book, by the name of the format.
BOOK_FORMATS: dict[str, Callable[[GradeBook, TextIO], None]] = {
    "json": _write_json,
    "csv": _write_csv,
    "excel": for_excel(_write_csv),
    "canvas": lambda book, out: write_platform_table(book.sheet, "canvas", out),
    "moodle": lambda book, out: write_platform_table(book.sheet, "moodle", out),
    "html": write_book_page,
    "junit": lambda book, out: write_junit(
        book.sets, out, "grade-program", book.problems, book.heading
    ),
    "jenkins": lambda book, out: write_junit(
        book.sets, out, "grade-program", book.problems, book.heading, for_jenkins=True
    ),
    "markdown": lambda book, out: write_markdown(book.sets, out, book.heading),
    "gradescope": lambda book, out: book.write_gradescope(book.rows[0], out),
    "prairielearn": _write_prairielearn,
    "github": lambda book, out: write_github(book.list_scored_sets(book.rows[0]), out),
}
