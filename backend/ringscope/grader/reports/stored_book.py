"""Save and read what a grade book's folder records about its assignment.

`assignment.toml` is for staff, who may edit its options. A hidden file records the class, and the
assignment and maximum for which each correction was entered.
"""

import json
import os
import tomllib
from collections import defaultdict
from collections.abc import Iterable, Mapping, Sequence
from contextlib import suppress
from functools import cached_property
from pathlib import Path
from posixpath import basename
from typing import Any, Literal

import msgspec
from msgspec.structs import replace

from ringscope.course.editions import EditionName
from ringscope.course.official import Assignment
from ringscope.grader.assignment import CountedAttempt, Language, list_common_kinds
from ringscope.grader.programs.program_grade import CountedRun, GradedPerson
from ringscope.grader.programs.submissions import BOOK_STATE
from ringscope.grader.reports.corrections import CORRECTIONS_FILE, Correction
from ringscope.grader.reports.earlier_grading import EarlierGrading
from ringscope.grader.reports.mark_sheet import MarkSheet
from ringscope.intake import IntakeError, read_file
from ringscope.output import replace_file
from ringscope.scenario import MAX_FILE
from ringscope.teaching.lessons.toml_spelling import read_toml

ASSIGNMENT_FILE, RECORD_FILE = "assignment.toml", "grading.json"
_PATH_OPTIONS = ("skeleton", "tests", "staff_mp1", "corrections")
#: These options change points, but staff have always turned them off by leaving them out.
_NOT_REUSED = ("staff_mp1", "count")
_TEMPLATE = """\
# The assignment of this grade book. Ringscope computes these three lines.
assignments = {kinds}
work = "programs"
maximum = {{ {maxima} }}

# If a later command leaves out one of these options, the value here is used.
# You may change or delete a line. Paths start in this folder.
[options]
{options}

# The following options are not reused. If a later command leaves one out, it prints a warning.
{others}
"""


class _Options(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    kind: Literal["mp1", "mp2", "both", "auto"] | None = None
    language: Language | None = None
    logs: bool | None = None
    skeleton: str | None = None
    tests: str | None = None
    staff_mp1: str | None = None
    edition: EditionName | None = None
    count: CountedRun | None = None
    attempt: CountedAttempt | None = None
    corrections: str | None = None


class _AssignmentFile(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    assignments: Any = None
    work: Any = None
    maximum: Any = None
    options: _Options = _Options()


class _Record(msgspec.Struct, frozen=True):
    kinds: Sequence[Assignment] = ()
    grading: EarlierGrading = EarlierGrading()
    submitted: Sequence[Assignment] = ()


class _Line(msgspec.Struct, frozen=True):
    """The fields of grades.jsonl that show the assignment, the class and its corrections."""

    kind: Assignment | None
    max: int
    student: str
    student_id: str
    members: Sequence[GradedPerson] = ()
    points: float = 0
    notes: Sequence[str] = ()
    doubt: str = ""
    is_superseded: bool = False

    def find_correction(self) -> Correction | None:
        # A correction from a table outside the book has left no trace but the first note.
        note, student = "".join(self.notes[:1]), self.student_id or self.student
        if note.startswith("Corrected by"):
            return Correction(student, self.points, note, self.kind, self.max or None)
        is_excused = note.startswith("Excused")
        return Correction(student, "excused", note, self.kind) if is_excused else None


class StoredBook:
    """The assignment that is stored in the grade book `folder`, which need not exist yet.

    Attributes:
        kinds: The assignments that the book is for. It is empty for a new book.
        submitted: The assignments that the last graded files looked like, or empty if unknown.
        grading: The facts about the book's last grading.
        corrections: The path of the book's table of corrections.
    """

    def __init__(self, folder: Path) -> None:
        self.folder, self.corrections = folder, folder / CORRECTIONS_FILE
        self.results, self.assignment = folder / BOOK_STATE, folder / ASSIGNMENT_FILE
        try:
            record = msgspec.json.decode((self.results / RECORD_FILE).read_bytes(), type=_Record)
        except (OSError, msgspec.DecodeError):
            record = _recover_record(folder / "grades.jsonl")
        self.kinds, self.grading = {*record.kinds}, record.grading
        self.submitted = {*record.submitted}

    @cached_property
    def options(self) -> dict[str, Any]:
        """The stored options of `grade-program`. Raises `IntakeError` if they are invalid."""
        if not self.assignment.exists():
            return {}
        try:
            text = read_file(self.assignment, MAX_FILE).log_notes(ASSIGNMENT_FILE)
            options = msgspec.convert(read_toml(text, _AssignmentFile), _AssignmentFile).options
        except (IntakeError, tomllib.TOMLDecodeError, msgspec.ValidationError) as error:
            raise IntakeError(
                f"{self.assignment}: {error}; correct the file, or delete it and pass all options"
            ) from None
        return {
            name: (self.folder / value).resolve() if name in _PATH_OPTIONS else value
            for name, value in msgspec.structs.asdict(options).items()
            if value not in (None, "")
        }

    def get_missing_options(self, given: Iterable[str]) -> dict[str, Any]:
        """Return the stored options that are not `given`. Raises `IntakeError` for a lost file."""
        skipped = {*given, *_NOT_REUSED}
        missing = {name: value for name, value in self.options.items() if name not in skipped}
        for name, value in missing.items():
            if isinstance(value, Path) and not value.exists():
                raise IntakeError(
                    f"{self.assignment}: {value} does not exist any more; pass its new path with "
                    f"--{name.replace('_', '-')}, or delete the line `{name}` from this file"
                )
        return missing

    def find_recorded(self, row: Correction) -> Correction | None:
        """Return `row` with its recorded assignment and maximum, or None if it is new here.

        A row stays the same correction if only its reason is edited.
        """
        for known in self._recorded.get((row.student.casefold(), row.points), ()):
            if row.assignment in (None, known.assignment):
                return replace(row, assignment=known.assignment, max=row.max or known.max)
        return None

    @cached_property
    def _recorded(self) -> Mapping[tuple[str, object], list[Correction]]:
        recorded: dict[tuple[str, object], list[Correction]] = defaultdict(list)
        for known in self.grading.corrections:
            recorded[known.student.casefold(), known.points].append(known)
        return recorded

    def save_record(
        self,
        sheet: MarkSheet,
        kinds: Iterable[Assignment] = (),
        submitted: Sequence[Assignment] = (),
    ) -> None:
        """Record the class and the corrections of the grading `sheet`.

        `kinds` are the assignments that the class seemed to have before it was graded. The next
        command finds the book by them. `submitted` are those that the files alone suggest.
        """
        grading = EarlierGrading.of(sheet)
        # A book of both assignments keeps its record of MP1 while only MP2 is graded.
        others = self.kinds - grading.maxima.keys()
        kept = [row for row in self.grading.corrections if row.assignment in others]
        grading = replace(grading, corrections=[*dict.fromkeys((*grading.corrections, *kept))])
        record = _Record(sorted({*self.kinds, *kinds, *grading.maxima}), grading, submitted)
        self.results.mkdir(0o700, parents=True, exist_ok=True)
        replace_file(self.results / RECORD_FILE, msgspec.json.encode(record))

    def save_assignment(self, sheet: MarkSheet, options: Mapping[str, Any]) -> None:
        """Write the assignment of `sheet`, and those `options` that belong to it."""
        lines = {
            name: f"{name} = {self._format_value(options[name])}"
            for name in _Options.__struct_fields__
            if options.get(name) not in (None, "auto")
        }
        text = _TEMPLATE.format(
            kinds=json.dumps(sheet.assignments),
            maxima=", ".join(f"{kind} = {sheet.maxima[kind]}" for kind in sheet.assignments),
            options="\n".join(line for name, line in lines.items() if name not in _NOT_REUSED),
            others="\n".join(line for name, line in lines.items() if name in _NOT_REUSED),
        )
        replace_file(self.assignment, text.encode(errors="replace"))

    def _format_value(self, value: object) -> str:
        if isinstance(value, Path):
            value = os.path.relpath(value.resolve(), self.folder.resolve())
        return json.dumps(value, ensure_ascii=False)  # These JSON values are also valid TOML.


def _recover_record(grades: Path) -> _Record:
    """Read the assignment and the class from the grades, as releases up to 0.12 kept no record."""
    lines: list[_Line] = []
    with suppress(OSError, msgspec.DecodeError):
        lines = msgspec.json.Decoder(_Line).decode_lines(grades.read_bytes())
    students: dict[tuple[str, ...], set[Assignment]] = defaultdict(set)
    earned: dict[tuple[str, ...], dict[Assignment, float]] = defaultdict(dict)
    for line in lines:
        members = (name for member in line.members for name in (member.name, member.id))
        names = tuple(filter(None, (basename(line.student), line.student_id, *members)))
        students[names].update([line.kind] if line.kind else [])
        if line.kind and not (line.doubt or line.is_superseded or line.find_correction()):
            earned[names][line.kind] = line.points
    kinds = list_common_kinds(students.values())
    maxima = {kind: max(line.max for line in lines if line.kind == kind) for kind in kinds}
    corrections = [row for line in lines if (row := line.find_correction())]
    points = [earned[names] for names in students]
    return _Record(kinds, EarlierGrading(maxima, [*students], corrections, earned=points))
