"""Save and read what a grade book's folder records about its assignment.

`assignment.toml` is for staff, who may edit its options. A hidden file records the class, what
each correction was entered for, and what the book has exported.
"""

import csv
import json
import os
import re
import tomllib
from collections import defaultdict
from collections.abc import Collection, Iterable, Mapping, Sequence
from contextlib import suppress
from functools import cached_property
from pathlib import Path
from posixpath import basename
from typing import Annotated, Any, Literal, get_args

import msgspec
from msgspec.structs import replace

from ringscope.analysis.lessons.toml_spelling import read_toml
from ringscope.checking.course.editions import EDITIONS, EditionName
from ringscope.checking.course.official import Assignment
from ringscope.grading.books.corrections import CORRECTIONS_FILE, Correction
from ringscope.grading.books.earlier_grading import EarlierGrading
from ringscope.grading.books.kept_work import WORK_FOLDER
from ringscope.grading.books.mark_sheet import MarkSheet
from ringscope.grading.books.memory import GradingMemory
from ringscope.grading.books.platform_columns import name_column
from ringscope.grading.books.remember import remember
from ringscope.grading.books.sent_grade import SentGrade
from ringscope.grading.students.earlier_rosters import list_entries
from ringscope.grading.students.roster import EarlierEntry, read_roster
from ringscope.grading.submissions.assignment import CountedAttempt, Language, list_common_kinds
from ringscope.grading.submissions.programs.discovery import BOOK_STATE
from ringscope.grading.submissions.programs.program_grade import CountedRun, GradedPerson
from ringscope.simulation.scenario import MAX_FILE
from ringscope.simulation.scenario.settings import MAX_SEED
from ringscope.support.intake.decoding import read_file
from ringscope.support.intake.files import IntakeError
from ringscope.support.output import replace_file

ASSIGNMENT_FILE = "assignment.toml"
RECORD_FILE = "grading.json"
#: The last roster is copied to this hidden file, because staff delete their downloads.
ROSTER_COPY = "roster"
_PATH_OPTIONS = ("skeleton", "tests", "staff_mp1", "corrections", "roster")
#: These options are stored only if staff have passed them.
_OPTIONAL = ("runs", "seconds", "memory", "output", "processes")
#: The options whose names in the shell differ from their parameters.
OPTION_NAMES = {"seconds": "time", "columns": "column"}
_TEMPLATE = """\
# The assignment of this grade book. Ringscope computes these three lines.
assignments = {kinds}
work = "programs"
maximum = {{ {maxima} }}

# If a later command leaves out one of these options, the value here is used.
# You may change or delete a line. Paths start in this folder.
[options]
{options}
"""
_Count = Annotated[int, msgspec.Meta(ge=1)]
_RULES = re.compile(
    r'<p class="faint">The grade is based on (?:the (\w+) of )?.*? are from edition ([\w-]+)'
)


class _Options(msgspec.Struct, frozen=True, forbid_unknown_fields=True, rename=OPTION_NAMES):
    kind: Literal["mp1", "mp2", "both", "auto"] | None = None
    language: Language | None = None
    logs: bool | None = None
    skeleton: str | None = None
    tests: str | None = None
    staff_mp1: str | None = None
    edition: EditionName | None = None
    count: CountedRun | None = None
    seed: Annotated[int, msgspec.Meta(ge=0, le=MAX_SEED)] | None = None
    attempt: CountedAttempt | None = None
    corrections: str | None = None
    roster: str | None = None
    columns: str | tuple[str, ...] | None = None
    runs: Annotated[int, msgspec.Meta(ge=1, le=1000)] | None = None
    seconds: Annotated[float, msgspec.Meta(ge=0.1, le=1e9)] | None = None
    memory: Annotated[int, msgspec.Meta(ge=0)] | None = None
    output: _Count | None = None
    processes: _Count | None = None


class _AssignmentFile(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    assignments: Any = None
    work: Any = None
    maximum: Any = None
    options: _Options = _Options()


class Baseline(msgspec.Struct, frozen=True):
    """The grading with which a newer one is compared.

    `added` is the number of the hand-in that was added since, or 0.
    """

    grading: EarlierGrading
    added: int


class _Record(msgspec.Struct, frozen=True):
    """The hidden file of a book.

    Attributes:
        memory: It is None in the books of releases up to 0.13.
        entered: The corrections of all gradings so far, as `name_row` names them.
        stamp: Identifies the work and the points of `grading`.
        compared_with: The baseline of `grading`. A repeated command is compared with it, too.
        roster_entries: What all rosters so far have said. Releases up to 0.15 did not record it.
    """

    kinds: Sequence[Assignment] = ()
    grading: EarlierGrading = EarlierGrading()
    submitted: Sequence[Assignment] = ()
    memory: GradingMemory | None = None
    entered: Sequence[str] = ()
    stamp: str = ""
    compared_with: Baseline | None = None
    roster_entries: Sequence[EarlierEntry] | None = None


def name_row(row: Correction) -> str:
    """Return a short label for a correction: the student and the points."""
    return f"{row.student} {row.points}"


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
    reason: str = ""

    def find_correction(self) -> Correction | None:
        # A correction from a table outside the book has left no trace but the first note.
        note = self.notes[0] if self.notes else ""
        student = self.student_id or self.student
        if note.startswith("Corrected by"):
            return Correction(student, self.points, note, self.kind, self.max or None)
        if note.startswith("Excused"):
            return Correction(student, "excused", note, self.kind)
        return None

    @property
    def names(self) -> tuple[str, ...]:
        """The names and ids of the student, and of any members of the group."""
        names = [basename(self.student), self.student_id]
        for member in self.members:
            names += member.name, member.id
        return tuple(name for name in names if name)

    @property
    def is_earned(self) -> bool:
        """Whether `points` is the student's grade, and comes from automatic grading."""
        return not (self.doubt or self.is_superseded or self.find_correction())


class StoredBook:
    """The assignment that is stored in the grade book `folder`, which need not exist yet.

    Attributes:
        kinds: The assignments that the book is for. It is empty for a new book.
        submitted: The assignments that the last graded files looked like, or empty if unknown.
        grading: The facts about the book's last grading.
        is_new: Whether no grading had finished in this folder when it was read.
        corrections: The path of the book's table of corrections.
    """

    def __init__(self, folder: Path) -> None:
        self.folder = folder
        self.corrections = folder / CORRECTIONS_FILE
        self.results = folder / BOOK_STATE
        self.assignment = folder / ASSIGNMENT_FILE
        try:
            record = msgspec.json.decode((self.results / RECORD_FILE).read_bytes(), type=_Record)
        except OSError, msgspec.DecodeError:
            record = _recover_record(folder / "grades.jsonl")
        self.kinds = set(record.kinds)
        self.grading = record.grading
        self.submitted = set(record.submitted)
        self.is_new = not (self.kinds or (self.results / WORK_FOLDER).exists())
        self._record = record
        self._entered = {*record.entered, *map(name_row, record.grading.corrections)}

    @cached_property
    def memory(self) -> GradingMemory:
        """What the book's gradings have shown to staff, and have exported."""
        if self._record.memory is None:
            return recover_memory(self.folder, self.grading)
        return self.grading.add_points(self._record.memory)

    @cached_property
    def roster_entries(self) -> Sequence[EarlierEntry]:
        """What the book's rosters so far have said about each student, newest first."""
        if self._record.roster_entries is not None:
            return self._record.roster_entries
        try:
            return list_entries(read_roster(self.results / ROSTER_COPY))
        except IntakeError, OSError:
            return ()

    def find_baseline(self, sheet: MarkSheet, added: int) -> Baseline:
        """Return the last grading whose results differ from those of `sheet`.

        So a warning about a change does not disappear if staff only repeat their command. `added`
        is the number of the hand-in that this command has added, or 0.
        """
        earlier = self._record.compared_with
        has_same_maxima = all(sheet.maxima.get(k) == n for k, n in self.grading.maxima.items())
        if earlier is None or sheet._stamp != self._record.stamp or not has_same_maxima:
            return Baseline(self.grading, added)
        if set(sheet.bound_corrections) == set(self.grading.corrections):
            return earlier
        grading = replace(earlier.grading, corrections=self.grading.corrections)
        return Baseline(grading, earlier.added)

    @cached_property
    def options(self) -> dict[str, Any]:
        """The stored options of `grade-program`. Raises `IntakeError` if they are invalid."""
        if not self.assignment.exists():
            return recover_options(self.folder) if self.kinds else {}
        try:
            text = read_file(self.assignment, MAX_FILE).log_notes(ASSIGNMENT_FILE)
            options = msgspec.convert(read_toml(text, _AssignmentFile), _AssignmentFile).options
        except (IntakeError, tomllib.TOMLDecodeError, msgspec.ValidationError) as error:
            raise IntakeError(
                f"{self.assignment}: {error}; correct the file, or delete it and pass all options"
            ) from None
        if isinstance(options.columns, str):
            options = replace(options, columns=(options.columns,))
        return {
            name: (self.folder / value).resolve() if name in _PATH_OPTIONS else value
            for name, value in msgspec.structs.asdict(options).items()
            if value not in (None, "")
        }

    def get_missing_options(self, given: Iterable[str]) -> dict[str, Any]:
        """Return the stored options that are not `given`. Raises `IntakeError` for a lost file."""
        skipped = set(given)
        missing = {name: value for name, value in self.options.items() if name not in skipped}
        copy = self.results / ROSTER_COPY
        if "roster" in missing and not missing["roster"].exists() and copy.exists():
            missing["roster"] = copy.resolve()
        for name, value in missing.items():
            if isinstance(value, Path) and not value.exists():
                raise IntakeError(
                    f"{self.assignment}: {value} does not exist any more; pass its new path with "
                    f"--{name.replace('_', '-')}, or delete the line `{name}` from this file"
                )
        return missing

    def has_roster(self, path: Path) -> bool:
        """Return whether the last grading had the same roster as the file at `path`."""
        try:
            return path.is_file() and path.read_bytes() == (self.results / ROSTER_COPY).read_bytes()
        except OSError:
            return False

    def find_recorded(self, row: Correction) -> Correction | None:
        """Return `row` with its recorded assignment and maximum, or None if it is new here.

        A row stays the same correction if only its reason is edited.
        """
        for known in self._recorded.get((row.student.casefold(), row.points), ()):
            if row.assignment in (None, known.assignment):
                return replace(row, assignment=known.assignment, max=row.max or known.max)
        return None

    def complete_row(self, row: Correction) -> Correction:
        """Return a `row` of this book's table with its assignment and maximum.

        Staff entered a new row while they looked at the last grading, so it is for that one's.
        """
        if recorded := self.find_recorded(row):
            return recorded
        # `bind` drops the work that staff have confirmed.
        return replace(row.bind(self.grading.maxima), work=row.work)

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
        baseline: Baseline | None = None,
    ) -> None:
        """Record the class and the corrections of the grading `sheet`.

        `kinds` are the assignments that the class seemed to have before it was graded. The next
        command is checked against them. `submitted` are those that the files alone suggest.
        `baseline` is the result of `find_baseline`.
        """
        grading = EarlierGrading.of(sheet)
        # A book of both assignments keeps its record of MP1 while only MP2 is graded.
        others = self.kinds - grading.maxima.keys()
        kept = [row for row in self.grading.corrections if row.assignment in others]
        grading = replace(grading, corrections=list(dict.fromkeys((*grading.corrections, *kept))))
        all_kinds = sorted({*self.kinds, *kinds, *grading.maxima})
        memory = remember(sheet).with_stamp(sheet._stamp)
        entered = sorted(self._entered.union(map(name_row, grading.corrections)))
        entries = list_entries(sheet.roster) or self.roster_entries
        self._save(
            _Record(all_kinds, grading, submitted, memory, entered, sheet._stamp, baseline, entries)
        )

    def save_memory(self, sheet: MarkSheet) -> None:
        """Record only what `sheet` shows and exports. This is for a command that writes no book."""
        self._save(replace(self._record, memory=remember(sheet)))

    def _save(self, record: _Record) -> None:
        self.results.mkdir(0o700, parents=True, exist_ok=True)
        replace_file(self.results / RECORD_FILE, msgspec.json.encode(record))

    def save_assignment(
        self, sheet: MarkSheet, options: Mapping[str, Any], given: Collection[str] = ()
    ) -> None:
        """Write the assignment of `sheet`, and those `options` that belong to it.

        `given` are the names of the options that staff have passed.
        """
        values = {name: options.get(name) for name in _Options.__struct_fields__}
        # The staff's MP1 is not used while only MP1 is graded.
        values["staff_mp1"] = values["staff_mp1"] or self.options.get("staff_mp1")
        copy = self.results / ROSTER_COPY
        if values["roster"] == copy.resolve():
            values["roster"] = self.options["roster"]
        elif values["roster"] and values["roster"].is_file():
            replace_file(copy, values["roster"].read_bytes())
        lines = [
            f"{OPTION_NAMES.get(name, name)} = {self._format_value(value)}"
            for name, value in values.items()
            if value not in (None, "auto", ())
            if name not in _OPTIONAL or name in given or name in self.options
        ]
        text = _TEMPLATE.format(
            kinds=json.dumps(sheet.assignments),
            maxima=", ".join(f"{kind} = {sheet.maxima[kind]}" for kind in sheet.assignments),
            options="\n".join(lines),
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
        submitted = students[line.names]
        if line.kind:
            submitted.add(line.kind)
            if line.is_earned:
                earned[line.names][line.kind] = line.points
    kinds = list_common_kinds(students.values())
    grading = EarlierGrading(
        maxima={kind: _find_full_marks(lines, kind) for kind in kinds},
        students=list(students),
        corrections=[row for line in lines if (row := line.find_correction())],
        absent=_count_absent(lines),
        earned=[earned[names] for names in students],
    )
    return _Record(kinds, grading)


def _find_full_marks(lines: Sequence[_Line], kind: Assignment) -> int:
    return max(line.max for line in lines if line.kind == kind)


def _count_absent(lines: Sequence[_Line]) -> int:
    """Count the students with a correction but without a submission. Their lines come last."""
    absent = [line for line in lines if line.reason == "nothing was submitted"]
    return len({(line.student, line.student_id) for line in absent})


def recover_options(folder: Path) -> dict[str, str]:
    """Return the edition and the counted run that the book in `folder` was graded with."""
    rules = _RULES.search(_read(folder / "index.html"))
    if rules is None or rules[2] not in EDITIONS:
        return {}
    if rules[1] in get_args(CountedRun):  # A book with a single run names none.
        return {"count": rules[1], "edition": rules[2]}
    return {"edition": rules[2]}


def recover_memory(folder: Path, grading: EarlierGrading) -> GradingMemory:
    """Return who had submitted work, and what the tables in `folder` send to a platform."""
    kinds = sorted(grading.maxima)
    sent: dict[str, dict[str, SentGrade]] = {}

    def add(column: str, student_id: str, cell: str) -> None:
        sent.setdefault(column, {})[student_id] = SentGrade(cell, found="")

    canvas = _read_table(folder / "canvas.csv")
    for row in canvas[1:]:
        for kind, heading, cell in zip(kinds, canvas[0][3:], row[3:], strict=False):
            add(name_column("canvas", [kind], heading), row[1], cell)
    for row in _read_table(folder / "moodle.csv")[1:]:
        if len(row) > 2:
            add(name_column("moodle", kinds, ""), re.sub(r"\D", "", row[0]), row[2])
    return grading.recall_submitters().merge(GradingMemory(sent=sent))


def _read_table(path: Path) -> list[list[str]]:
    try:
        return list(csv.reader(_read(path).splitlines()))
    except csv.Error:
        return []


def _read(path: Path) -> str:
    try:
        return path.read_text("utf-8", "replace")
    except OSError:
        return ""
