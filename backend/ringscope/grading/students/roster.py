"""Read the list of a course's students from a platform's export, any table, or a list of names."""

import csv
import re
from collections import Counter, defaultdict
from collections.abc import Iterable, Iterator, Mapping, Sequence
from itertools import combinations
from pathlib import Path
from typing import NamedTuple

import msgspec
from msgspec.structs import replace

from ringscope.grading.students.tables import Row, plain_key, rows_of, table_text
from ringscope.support.intake.files import IntakeError
from ringscope.support.intake.trees import Member
from ringscope.support.intake.values import UnreadableError, read_number
from ringscope.support.lazy import lazy_pattern

#: The possible headings of each column, normalised by `plain_key`. The first one listed here that
#: occurs in the table is used.
_HEADINGS = {
    "name": "student fullname name studentname vollstandigername",
    "first": "firstname givenname first vorname prenom nombre",
    "last": "lastname surname familyname last nachname nom apellido apellidos",
    "id": "identifier canvasuserid id sid studentid orgdefinedid username netid uin idnumber login "
    "studentnumber matrikelnummer rosteridentifier email",
    "group": "groupname group groups team gruppe groupe grupo gruppo groep",
    "section": "section sections",
    "role": "role",
    "grade": "grade bewertung",
    "modified": "lastmodifiedgrade zuletztgeandertbewertung",
    "maximum": "maximumgrade bestwertung scale skala",
}
#: The columns whose values may be the name of a student's folder.
_IDS = {
    *_HEADINGS["id"].split(),
    *("sisuserid", "sisloginid", "loginid", "userid", "emailaddress", "emailadresse", "mail"),
    *("githubusername", "github", "studentrepositoryname"),
}
#: The headings that identify the heading row. "sid" is excluded, because Sid may be a first name.
_KNOWN_HEADINGS = _IDS.union(*map(str.split, _HEADINGS.values())) - {"sid"}
#: Each of these sets of headings identifies an export from Canvas.
_CANVAS_HEADINGS = {"canvasuserid"}, {"id", "sisloginid"}, {"student", "id", "section"}
_STAFF = lazy_pattern(r"(?i)instructor|teacher|ta|reader|observer|staff")
#: The names of rows that are not students, normalised by `plain_key`.
_POINTS_ROW = "pointspossible"
_NON_STUDENT_ROWS = ("studenttest", "teststudent", "total", "average")
#: What people write for a missing id, normalised by `plain_key`.
_PLACEHOLDERS = ("", "0", "na", "nan", "none", "null", "tbd", "unknown")
#: Canvas writes the id of an assignment after its title.
_ASSIGNMENT = lazy_pattern(r"\(\d+\)$")
#: Patterns for Moodle's participant id in any language, such as `Participant 12`, and its full
#: marks.
_PARTICIPANT = re.compile(r"([^\W\d][^\d@]*)\d+")
_FULL_MARKS = re.compile(r"\d+[.,]\d\d+")
#: The address in an email recipient such as `Ann Lee <ann@example.edu>`.
_ADDRESSEE = lazy_pattern(r"[<(\[](?:mailto:)?([^\s<>()\[\]@]+@[^\s<>()\[\]@]+)[>)\]]")
#: The answer in Moodle's column "Grade can be changed" for a locked grade, in common languages.
_NO = lazy_pattern(
    r"(?i)no|nein|non|não|nee|nej|nei|nie|ne|nem|nu|ei|hayır|нет|ні|否|いいえ|아니[오요]"
)
#: The heading of Moodle's column "Status", and its words for a late submission ("2 days late").
_STATUS_HEADINGS = ("status", "statut", "estado", "stato")
_LATE = lazy_pattern(r"(?i)\d \w+ (late|zu spät|en retard|tarde|te laat|in ritardo)\b")
_TITLE = lazy_pattern(
    r"(?i)^#|:$|\b(roster|students|participants|class list|export(ed)?|cs ?425|mp ?[12]"
    r"|(fall|spring|summer|winter) 20\d\d)\b"
)


class Enrolled(msgspec.Struct, frozen=True):
    """A student on a roster.

    Attributes:
        aliases: The student's known ids, such as a login or an email address.
        modified: The time when the grade in Moodle last changed, as Moodle wrote it.
        grades: The existing grades on the platform, by column heading. "" means not graded yet.
        is_locked: Whether Moodle prevents changes to the grade.
        is_late: Whether Moodle's worksheet marks the submission as late.
    """

    name: str
    id: str = ""
    aliases: Sequence[str] = ()
    group: str = ""
    section: str = ""
    modified: str = ""
    grades: Mapping[str, str] = {}
    is_locked: bool = False
    is_late: bool = False


class EarlierEntry(msgspec.Struct, frozen=True):
    """A student as an earlier roster of the class has listed them. `id` is that on `platform`."""

    name: str
    id: str
    platform: str
    group: str

    @property
    def who(self) -> Member:
        """The student, in the form in which a roster is searched."""
        return Member(self.name, self.id, self.platform)


class MoodleWords(msgspec.Struct, frozen=True):
    """The column headings of a Moodle grading worksheet, and the word before each student's id.

    They depend on the language of the Moodle user. Exported grades must use the same words, or
    Moodle does not import them.
    """

    identifier: str = "Identifier"
    name: str = "Full name"
    grade: str = "Grade"
    modified: str = "Last modified (grade)"
    participant: str = "Participant "


class Roster(msgspec.Struct, frozen=True):
    """The students of a course.

    Attributes:
        platform: The platform that the ids belong to: "Canvas", "Moodle", or "" if unknown.
        maxima: The platform's full marks for each grade column, by heading, or "" if unknown. If
            Moodle grades by a scale, the value has the words of the scale, one per line.
        earlier: The entries of the class's earlier rosters, newest first.
    """

    students: Sequence[Enrolled]
    platform: str = ""
    maxima: Mapping[str, str] = {}
    words: MoodleWords = MoodleWords()
    earlier: Sequence[EarlierEntry] = ()


def read_roster(path: Path) -> Roster:
    """Read a roster from a table separated by commas, semicolons or tabs, or from a list of names.

    Rows of the same student become one entry. Raises `IntakeError` if such rows contradict each
    other, or if the file cannot be parsed or lists no student.
    """
    try:
        roster = _parse(table_text(path))
    except (IntakeError, csv.Error) as error:
        raise IntakeError(f"{path.name}: {error}") from None
    if not roster.students:
        raise IntakeError(f"{path.name}: the file lists no students; export the grade book as CSV")
    return replace(roster, students=_with_ids_for_namesakes(roster.students))


def _with_ids_for_namesakes(students: Sequence[Enrolled]) -> list[Enrolled]:
    """If students share a name and have no id, use their login or email address as the id."""
    names = Counter(student.name for student in students if not student.id)
    identified = []
    for student in students:
        other_names = set(student.aliases) - {student.name}
        if not student.id and names[student.name] > 1 and other_names:
            student = replace(student, id=min(other_names))
        identified.append(student)
    return identified


def _parse(text: str) -> Roster:
    table = _Table(rows_of(text, _KNOWN_HEADINGS))
    if table.has_headings:
        return table.read_roster()
    students = list(_addressees(text)) or _parse_name_list([row.cells for row in rows_of(text, ())])
    # A list has only names and addresses, so no error needs its line numbers.
    return Roster(_merge_repeated([_Entry(0, student) for student in students]))


class _Table:
    """A table whose first row may have the headings of a roster.

    Attributes:
        has_headings: Whether a column of names or ids was found.
    """

    def __init__(self, rows: Sequence[Row]) -> None:
        first_row = rows[0].cells if rows else []
        # An assignment's id may be in full-width parentheses.
        self._titles = [re.sub(r"\uff08(\d+)\uff09$", r"(\1)", title) for title in first_row]
        self._headings = [plain_key(title) for title in self._titles]
        width = len(self._titles)
        body = [row for row in rows[1:] if row.cells != self._titles]
        self._lines = [row.line for row in body]
        self._rows = [row.cells + [""] * (width - len(row.cells)) for row in body]
        self._columns = self._find_columns()
        self._platform = self._detect_platform()
        self._grade_columns = self._find_grade_columns()
        has_names = "name" in self._columns or "last" in self._columns
        self.has_headings = has_names or not _IDS.isdisjoint(self._headings)

    def read_roster(self) -> Roster:
        entries = []
        maxima = {self._titles[column]: "" for column in self._grade_columns}
        words = MoodleWords()
        for line, row in zip(self._lines, self._rows, strict=True):
            student = self._read_row(row)
            if _POINTS_ROW in (plain_key(row[0]), plain_key(student.name)):
                maxima = dict(student.grades)
            elif not self._is_student(student.name, row):
                continue
            elif self._platform == "Moodle":
                if participant := _PARTICIPANT.fullmatch(student.id):
                    words = self._read_moodle_words(participant[1])
                else:
                    words = self._read_moodle_words(words.participant)
                maxima = {words.grade: self._cell(row, "maximum")}
                entries.append(_Entry(line, self._with_moodle_fields(student, row)))
            else:
                entries.append(_Entry(line, student))
        return Roster(_merge_repeated(entries), self._platform, maxima, words)

    def _find_columns(self) -> dict[str, int]:
        """Return the index of the column for each field of `_HEADINGS` that the table has."""
        columns = {}
        for field, known in _HEADINGS.items():
            present = [heading for heading in known.split() if heading in self._headings]
            if present:
                columns[field] = self._headings.index(present[0])
        if "modified" not in columns:
            columns |= _find_worksheet_columns(self._titles, self._rows)
        return columns

    def _detect_platform(self) -> str:
        if any(headings.issubset(self._headings) for headings in _CANVAS_HEADINGS):
            return "Canvas"
        return "Moodle" if "modified" in self._columns else ""

    def _find_grade_columns(self) -> list[int]:
        if self._platform == "Canvas":
            return [n for n, title in enumerate(self._titles) if _ASSIGNMENT.search(title)]
        if self._platform == "Moodle" and "grade" in self._columns:
            return [self._columns["grade"]]
        return []

    def _cell(self, row: Sequence[str], field: str) -> str:
        return row[self._columns[field]] if field in self._columns else ""

    def _read_id(self, row: Sequence[str]) -> str:
        # Brightspace writes #1234, and a script may write 1234.0.
        return re.sub(r"^#|(?<=\d)\.0$", "", self._cell(row, "id"))

    def _read_row(self, row: Sequence[str]) -> Enrolled:
        aliases = []
        for heading, value in zip(self._headings, row, strict=False):
            if value and (heading in _IDS or "@" in value):
                aliases.append(value.removeprefix("#"))
        student_id = self._read_id(row)
        joined_name = f"{self._cell(row, 'first')} {self._cell(row, 'last')}".strip()
        candidates = self._cell(row, "name"), joined_name, student_id, *aliases
        return Enrolled(
            next((name for name in candidates if name), ""),
            student_id,
            aliases,
            group=self._cell(row, "group"),
            section=self._cell(row, "section"),
            modified=self._cell(row, "modified"),
            grades={self._titles[column]: row[column] for column in self._grade_columns},
        )

    def _is_student(self, name: str, row: Sequence[str]) -> bool:
        if not name or plain_key(name) in _NON_STUDENT_ROWS:
            return False
        if _STAFF.fullmatch(self._cell(row, "role")):
            return False
        if self._platform == "Moodle":
            student_id = self._read_id(row)
            return bool(_PARTICIPANT.fullmatch(student_id)) or student_id.isdigit()
        return True

    def _with_moodle_fields(self, student: Enrolled, row: Sequence[str]) -> Enrolled:
        is_locked = False
        if "maximum" in self._columns:
            # The column "Grade can be changed" follows the maximum, possibly after a column for
            # marking state.
            start = self._columns["maximum"] + 1
            is_locked = any(_NO.fullmatch(cell) for cell in row[start : start + 2])
        is_late = any(
            heading in _STATUS_HEADINGS and _LATE.search(cell)
            for heading, cell in zip(self._headings, row, strict=False)
        )
        number = re.sub(r"\D", "", student.id)
        return replace(student, id=number, is_locked=is_locked, is_late=is_late)

    def _read_moodle_words(self, participant: str) -> MoodleWords:
        fields = {"identifier": "id", "name": "name", "grade": "grade", "modified": "modified"}
        titles = {
            word: self._titles[self._columns[field]]
            for word, field in fields.items()
            if field in self._columns
        }
        return MoodleWords(**titles, participant=participant)


def _find_worksheet_columns(titles: Sequence[str], rows: Sequence[Sequence[str]]) -> dict[str, int]:
    """Locate the columns of a Moodle grading worksheet in any language, by its layout.

    The worksheet starts with the participant's id and name. The grade comes just before the full
    marks, which are the same in all rows. The time of the grade is the last heading that ends in
    parentheses. Returns the index of each column, or `{}` if the table has a different layout.
    """
    participants = [row for row in rows if _PARTICIPANT.fullmatch(row[0])]
    bracketed = [n for n, title in enumerate(titles) if re.search(r"\D[)\uff09]$", title)]
    if 2 * len(participants) <= len(rows) or not bracketed:
        return {}
    for column in reversed(range(2, bracketed[-1])):
        full, *others = {row[column] for row in participants}
        is_timed = plain_key(titles[column - 1])[:4] in plain_key(titles[bracketed[-1]])
        is_maximum = _FULL_MARKS.fullmatch(full) or ((full.isdigit() or "\n" in full) and is_timed)
        if not others and is_maximum:
            found = {"id": 0, "name": 1, "maximum": column, "modified": bracketed[-1]}
            return found | {"grade": column - 1}
    return {}


def _addressees(text: str) -> Iterator[Enrolled]:
    """Yield the students in a list of email recipients, such as `Ann Lee <ann@example.edu>`.

    Nothing is yielded if `text` has no address in brackets.
    """
    if not _ADDRESSEE.search(text):
        return
    for line in _without_titles([[line] for line in text.splitlines() if plain_key(line)]):
        parts = _ADDRESSEE.split(line[0])
        for before, address in zip(parts[::2], [*parts[1::2], ""], strict=True):
            name = re.sub(r"(?i)^\s*(to|b?cc):", "", before).strip(" \t,;\"'")
            if name or address:
                yield Enrolled(name or address, aliases=list(filter(None, (name, address))))


def _parse_name_list(rows: Sequence[Sequence[str]]) -> list[Enrolled]:
    people = [list(filter(None, row)) for row in _without_titles(rows)]
    if any(len(cells) > 2 for cells in people):
        raise IntakeError(
            "its first rows have no column heading such as Student, Name, ID or Email; export it "
            "in English, or add a heading"
        )
    students = []
    for cells in people:
        names = [cell for cell in cells if "@" not in cell]
        students.append(Enrolled(", ".join(names or cells), aliases=cells))
    return students


def _without_titles(rows: Sequence[Sequence[str]]) -> Sequence[Sequence[str]]:
    return [row for row in rows if "@" in "".join(row) or not _TITLE.search(" ".join(row).strip())]


# --- a student in several rows --------------------------------------------------------------------


class _Entry(NamedTuple):
    """A student as one row describes them, with the number of that row's line in the file."""

    line: int
    student: Enrolled


def _merge_repeated(entries: Sequence[_Entry]) -> list[Enrolled]:
    """Return each student once, in the order of their first rows.

    A roster may have a row for each section of a student. Raises `IntakeError` if the rows of a
    student contradict each other.
    """
    rows_by_index = {index: {index} for index in range(len(entries))}
    for indexes in _find_repeated([entry.student for entry in entries]):
        joined = set[int]().union(*(rows_by_index[index] for index in indexes))
        rows_by_index.update(dict.fromkeys(joined, joined))
    return [
        _merge([entries[row] for row in sorted(rows)])
        for index, rows in rows_by_index.items()
        if index == min(rows)
    ]


def _find_repeated(students: Sequence[Enrolled]) -> Iterator[set[int]]:
    """Yield sets of indexes of `students` that have the same id, address or login.

    A name alone is not enough, because two students may have the same name.
    """
    by_id = defaultdict[str, set[int]](set)
    by_alias = defaultdict[str, set[int]](set)
    for index, student in enumerate(students):
        if plain_key(student.id) not in _PLACEHOLDERS:
            by_id[student.id.casefold()].add(index)
        for alias in student.aliases:
            is_login = not student.id and alias not in (student.name, *student.name.split(", "))
            if "@" in alias or (is_login and plain_key(alias) not in _PLACEHOLDERS):
                by_alias[alias.casefold()].add(index)
    yield from by_id.values()
    for indexes in by_alias.values():
        # An address that stands beside several names is that of a team or of a tutor.
        pairs = combinations((students[index] for index in indexes), 2)
        if all(_have_same_name(first, second) for first, second in pairs):
            yield indexes


def _have_same_name(first: Enrolled, second: Enrolled) -> bool:
    """Return whether the names agree, in any order of words. One may have more words."""
    shorter, longer = sorted((_list_name_words(first), _list_name_words(second)), key=len)
    return shorter <= longer


def _list_name_words(student: Enrolled) -> set[str]:
    if "@" in student.name:  # The row has no name, so its address stands in for one.
        return set()
    return set(map(plain_key, re.split(r"[\s,.-]+", student.name))) - {""}


def _merge(entries: Sequence[_Entry]) -> Enrolled:
    """Combine the rows of one student. An empty cell takes its value from another row."""
    students = [entry.student for entry in entries]
    if len(students) == 1:
        return students[0]
    for first, second in combinations(entries, 2):
        if difference := _find_contradiction(first.student, second.student):
            raise IntakeError(
                f"lines {first.line} and {second.line} both list {first.student.name}, but have "
                f"different {difference}; delete one of these rows"
            )
    names = [student.name for student in students]
    return Enrolled(
        _first_filled(name for name in names if "@" not in name) or names[0],
        _first_filled(student.id for student in students),
        list(dict.fromkeys(alias for student in students for alias in student.aliases)),
        group=_first_filled(student.group for student in students),
        section=_first_filled(student.section for student in students),
        modified=_first_filled(student.modified for student in students),
        grades={
            title: _first_filled(student.grades[title] for student in students)
            for title in students[0].grades
        },
        is_locked=any(student.is_locked for student in students),
        is_late=any(student.is_late for student in students),
    )


def _find_contradiction(first: Enrolled, second: Enrolled) -> str | None:
    """Return what differs between two rows of a student, such as `groups ("A" and "B")`."""
    if not _have_same_name(first, second):
        return f'names ("{first.name}" and "{second.name}") for the id {first.id}'
    cells = {"ids": (first.id, second.id), "groups": (first.group, second.group)}
    for title, grade in first.grades.items():
        cells[f"grades in the column {title}"] = grade, second.grades[title]
    for subject, (left, right) in cells.items():
        if left and right and _read_cell(left) != _read_cell(right):
            return f'{subject} ("{left}" and "{right}")'
    return None


def _read_cell(cell: str) -> float | str:
    try:
        return read_number(cell)
    except UnreadableError:
        return cell.casefold()


def _first_filled(cells: Iterable[str]) -> str:
    return next(filter(None, cells), "")
