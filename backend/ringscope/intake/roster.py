"""Read the list of a course's students from a platform's export, any table, or a list of names."""

import csv
import re
from collections import Counter
from collections.abc import Iterator, Mapping, Sequence
from pathlib import Path

import msgspec
from msgspec.structs import replace

from ringscope.intake.files import IntakeError
from ringscope.intake.tables import plain_key, rows_of, table_text
from ringscope.lazy import lazy_pattern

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
_STAFF = lazy_pattern(r"(?i)instructor|teacher|ta|reader|observer|staff")
#: The names of rows that are not students, normalised by `plain_key`.
_POINTS_ROW = "pointspossible"
_NON_STUDENT_ROWS = ("studenttest", "teststudent", "total", "average")
#: Canvas writes the id of an assignment after its title.
_ASSIGNMENT = lazy_pattern(r"\(\d+\)$")
#: Patterns for Moodle's participant id in any language, such as `Participant 12`, and its full
#: marks.
_PARTICIPANT, _FULL_MARKS = re.compile(r"([^\W\d][^\d@]*)\d+"), re.compile(r"\d+[.,]\d\d+")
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
    """

    students: Sequence[Enrolled]
    platform: str = ""
    maxima: Mapping[str, str] = {}
    words: MoodleWords = MoodleWords()


def read_roster(path: Path) -> Roster:
    """Read a roster from a table separated by commas, semicolons or tabs, or from a list of names.

    Raises `IntakeError` if the file cannot be parsed or lists no student.
    """
    try:
        roster = _parse(table_text(path))
    except (IntakeError, csv.Error) as error:
        raise IntakeError(f"{path.name}: {error}") from None
    if not roster.students:
        raise IntakeError(f"{path.name}: the file lists no students; export the grade book as CSV")
    # If students share a name and have no id, we use their login or email address as the id.
    names = Counter(student.name for student in roster.students if not student.id)
    students = [
        replace(student, id=min({*student.aliases} - {student.name}))
        if not student.id and names[student.name] > 1 and {*student.aliases} - {student.name}
        else student
        for student in roster.students
    ]
    return replace(roster, students=students)


def _parse(text: str) -> Roster:
    titles, *rows = [row.cells for row in rows_of(text, _KNOWN_HEADINGS)] or [[]]
    titles = [re.sub(r"\uff08(\d+)\uff09$", r"(\1)", title) for title in titles]
    headings = [*map(plain_key, titles)]
    rows = [row + [""] * (len(titles) - len(row)) for row in rows if row != titles]
    columns = {
        field: next(
            (headings.index(heading) for heading in known.split() if heading in headings), None
        )
        for field, known in _HEADINGS.items()
    }
    if columns["modified"] is None:
        columns |= _find_worksheet_columns(titles, rows)
    if columns["name"] is columns["last"] is None and _IDS.isdisjoint(headings):
        return Roster(
            [*_addressees(text)] or _parse_name_list([row.cells for row in rows_of(text, ())])
        )
    is_canvas = "canvasuserid" in headings or {"id", "sisloginid"} <= {*headings}
    is_canvas |= {"student", "id", "section"} <= {*headings}
    platform = "Canvas" if is_canvas else "Moodle" if columns["modified"] is not None else ""
    graded = [n for n, title in enumerate(titles) if is_canvas and _ASSIGNMENT.search(title)]
    if platform == "Moodle" and columns["grade"] is not None:
        graded = [columns["grade"]]
    # The column "Grade can be changed" follows the maximum, possibly after a column for marking
    # state.
    after = columns["maximum"] if platform == "Moodle" else None
    locks = slice(0) if after is None else slice(after + 1, after + 3)
    statuses = [n for n, heading in enumerate(headings) if heading in _STATUS_HEADINGS]
    students, maxima, words = [], {titles[column]: "" for column in graded}, MoodleWords()
    for row in rows:
        cell = {field: "" if column is None else row[column] for field, column in columns.items()}
        ids = (
            value for key, value in zip(headings, row, strict=False) if key in _IDS or "@" in value
        )
        aliases = [value.removeprefix("#") for value in ids if value]  # Brightspace writes #1234.
        student_id = re.sub(r"^#|(?<=\d)\.0$", "", cell["id"])  # A script may write 1234.0.
        grades = {titles[n]: row[n] for n in graded}
        name = cell["name"] or f"{cell['first']} {cell['last']}".strip()
        name = name or next(filter(None, [student_id, *aliases]), "")
        if _POINTS_ROW in (plain_key(row[0]), plain_key(name)):
            maxima = grades
        elif (
            name and plain_key(name) not in _NON_STUDENT_ROWS and not _STAFF.fullmatch(cell["role"])
        ):
            if platform == "Moodle":
                if (
                    not (participant := _PARTICIPANT.fullmatch(student_id))
                    and not student_id.isdigit()
                ):
                    continue
                words = _moodle_words(
                    titles, columns, participant[1] if participant else words.participant
                )
                student_id, maxima = re.sub(r"\D", "", student_id), {words.grade: cell["maximum"]}
            details = cell["group"], cell["section"], cell["modified"], grades
            is_locked = any(map(_NO.fullmatch, row[locks]))
            is_late = platform == "Moodle" and any(_LATE.search(row[n]) for n in statuses)
            students.append(Enrolled(name, student_id, aliases, *details, is_locked, is_late))
    return Roster(students, platform, maxima, words)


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


def _moodle_words(
    titles: Sequence[str], columns_found: Mapping[str, int | None], participant: str
) -> MoodleWords:
    columns = {"identifier": "id", "name": "name", "grade": "grade", "modified": "modified"}
    headings = {
        word: titles[n]
        for word, field in columns.items()
        if (n := columns_found[field]) is not None
    }
    return MoodleWords(**headings, participant=participant)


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
                yield Enrolled(name or address, aliases=[*filter(None, (name, address))])


def _parse_name_list(rows: Sequence[Sequence[str]]) -> list[Enrolled]:
    people = [[*filter(None, row)] for row in _without_titles(rows)]
    if any(len(cells) > 2 for cells in people):
        raise IntakeError(
            "its first rows have no column heading such as Student, Name, ID or Email; export it "
            "in English, or add a heading"
        )
    names = ([cell for cell in cells if "@" not in cell] or cells for cells in people)
    return [
        Enrolled(", ".join(parts), aliases=aliases)
        for parts, aliases in zip(names, people, strict=True)
    ]


def _without_titles(rows: Sequence[Sequence[str]]) -> Sequence[Sequence[str]]:
    return [row for row in rows if "@" in "".join(row) or not _TITLE.search(" ".join(row).strip())]
