"""Who takes a course: a grade book that a platform has exported, or any table or list of names."""

import csv
import re
from collections import Counter
from collections.abc import Iterator, Mapping, Sequence
from pathlib import Path

import msgspec
from msgspec.structs import replace

from ringscope.intake.files import IntakeError
from ringscope.intake.tables import plain_key, rows_of, table_text

#: The headings of each column, as plain keys; the first that a table has counts.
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
#: Those that tell the row of headings from titles; in a list, Sid is a student.
_KNOWN = _IDS.union(*map(str.split, _HEADINGS.values())) - {"sid"}
_STAFF = re.compile(r"(?i)instructor|teacher|ta|reader|observer|staff")
#: Rows that are nobody, as plain keys.
_POINTS_ROW, _NOBODY = "pointspossible", ("studenttest", "teststudent", "total", "average")
#: Canvas writes the id of an assignment after its title.
_ASSIGNMENT = re.compile(r"\(\d+\)$")
#: How Moodle numbers a participant in any language, and how it writes full marks.
_PARTICIPANT, _FULL_MARKS = re.compile(r"([^\W\d][^\d@]*)\d+"), re.compile(r"\d+[.,]\d\d+")
#: `Ann Lee <ann@example.edu>`, as programs for mail list people.
_ADDRESSEE = re.compile(r"[<(\[](?:mailto:)?([^\s<>()\[\]@]+@[^\s<>()\[\]@]+)[>)\]]")
#: The answer in Moodle's column "Grade can be changed" for a locked grade, in common languages.
_NO = re.compile(
    r"(?i)no|nein|non|não|nee|nej|nei|nie|ne|nem|nu|ei|hayır|нет|ні|否|いいえ|아니[오요]"
)
_TITLE = re.compile(
    r"(?i)^#|:$|\b(roster|students|participants|class list|export(ed)?|cs ?425|mp ?[12]"
    r"|(fall|spring|summer|winter) 20\d\d)\b"
)


class Enrolled(msgspec.Struct, frozen=True):
    """A student of a roster.

    aliases: other ids, such as a login.
    modified: when Moodle's grade last changed, in its words.
    grades: those that the platform has, by the heading of their column; "": none yet.
    is_locked: Moodle does not let the grade be changed.
    """

    name: str
    id: str = ""
    aliases: Sequence[str] = ()
    group: str = ""
    section: str = ""
    modified: str = ""
    grades: Mapping[str, str] = {}
    is_locked: bool = False


class MoodleWords(msgspec.Struct, frozen=True):
    """The words of a grading worksheet; Moodle imports only those of its user's language."""

    identifier: str = "Identifier"
    name: str = "Full name"
    grade: str = "Grade"
    modified: str = "Last modified (grade)"
    participant: str = "Participant "


class Roster(msgspec.Struct, frozen=True):
    """The students of a course.

    platform: whose ids they have: Canvas, Moodle, or "".
    maxima: the platform's full marks, by the heading of each column of grades; "": not known.
    If Moodle grades by a scale, these are the words of the scale, a line each.
    """

    students: Sequence[Enrolled]
    platform: str = ""
    maxima: Mapping[str, str] = {}
    words: MoodleWords = MoodleWords()


def read_roster(path: Path) -> Roster:
    """Read a table with commas, semicolons or tabs, or a name per line; raises `IntakeError`."""
    try:
        roster = _parse(table_text(path))
    except (IntakeError, csv.Error) as error:
        raise IntakeError(f"{path.name}: {error}") from None
    if not roster.students:
        raise IntakeError(f"{path.name}: it names no student; export the grade book as CSV")
    # Namesakes without an id differ only in their login or address, which then serves as one.
    names = Counter(student.name for student in roster.students if not student.id)
    students = [
        replace(student, id=min({*student.aliases} - {student.name}))
        if not student.id and names[student.name] > 1 and {*student.aliases} - {student.name}
        else student
        for student in roster.students
    ]
    return replace(roster, students=students)


def _parse(text: str) -> Roster:
    titles, *rows = [row.cells for row in rows_of(text, _KNOWN)] or [[]]
    titles = [re.sub(r"\uff08(\d+)\uff09$", r"(\1)", title) for title in titles]
    headings = [*map(plain_key, titles)]
    rows = [row + [""] * (len(titles) - len(row)) for row in rows if row != titles]
    places = {
        what: next((headings.index(one) for one in known.split() if one in headings), None)
        for what, known in _HEADINGS.items()
    }
    if places["modified"] is None:
        places |= _places_of_worksheet(titles, rows)
    if places["name"] is places["last"] is None and _IDS.isdisjoint(headings):
        return Roster([*_addressees(text)] or _listed([row.cells for row in rows_of(text, ())]))
    is_canvas = "canvasuserid" in headings or {"id", "sisloginid"} <= {*headings}
    is_canvas |= {"student", "id", "section"} <= {*headings}
    platform = "Canvas" if is_canvas else "Moodle" if places["modified"] is not None else ""
    graded = [n for n, title in enumerate(titles) if is_canvas and _ASSIGNMENT.search(title)]
    if platform == "Moodle" and places["grade"] is not None:
        graded = [places["grade"]]
    # Whether a grade can be changed follows the maximum, or the state of the marking after that.
    after = places["maximum"] if platform == "Moodle" else None
    locks = slice(0) if after is None else slice(after + 1, after + 3)
    students, maxima, words = [], {titles[place]: "" for place in graded}, MoodleWords()
    for row in rows:
        cell = {what: "" if place is None else row[place] for what, place in places.items()}
        ids = (one for key, one in zip(headings, row, strict=False) if key in _IDS or "@" in one)
        aliases = [one.removeprefix("#") for one in ids if one]  # Brightspace writes #1234
        known_as = re.sub(r"^#|(?<=\d)\.0$", "", cell["id"])  # a script's table has 1234.0
        grades = {titles[n]: row[n] for n in graded}
        name = cell["name"] or f"{cell['first']} {cell['last']}".strip()
        name = name or next(filter(None, [known_as, *aliases]), "")
        if _POINTS_ROW in (plain_key(row[0]), plain_key(name)):
            maxima = grades
        elif name and plain_key(name) not in _NOBODY and not _STAFF.fullmatch(cell["role"]):
            if platform == "Moodle":
                if not (participant := _PARTICIPANT.fullmatch(known_as)) and not known_as.isdigit():
                    continue
                words = _words(titles, places, participant[1] if participant else words.participant)
                known_as, maxima = re.sub(r"\D", "", known_as), {words.grade: cell["maximum"]}
            details = cell["group"], cell["section"], cell["modified"], grades
            is_locked = any(map(_NO.fullmatch, row[locks]))
            students.append(Enrolled(name, known_as, aliases, *details, is_locked))
    return Roster(students, platform, maxima, words)


def _places_of_worksheet(titles: Sequence[str], rows: Sequence[Sequence[str]]) -> dict[str, int]:
    """Return the columns of Moodle's grading worksheet in any language; none of another table.

    It begins with participants and their names.  The grade stands before the full marks, which are
    the same in all rows, and its time is the last heading with brackets.
    """
    own = [row for row in rows if _PARTICIPANT.fullmatch(row[0])]
    bracketed = [n for n, title in enumerate(titles) if re.search(r"\D[)\uff09]$", title)]
    if 2 * len(own) <= len(rows) or not bracketed:
        return {}
    for place in reversed(range(2, bracketed[-1])):
        full, *others = {row[place] for row in own}
        is_timed = plain_key(titles[place - 1])[:4] in plain_key(titles[bracketed[-1]])
        is_maximum = _FULL_MARKS.fullmatch(full) or ((full.isdigit() or "\n" in full) and is_timed)
        if not others and is_maximum:
            found = {"id": 0, "name": 1, "maximum": place, "modified": bracketed[-1]}
            return found | {"grade": place - 1}
    return {}


def _words(
    titles: Sequence[str], places: Mapping[str, int | None], participant: str
) -> MoodleWords:
    columns = {"identifier": "id", "name": "name", "grade": "grade", "modified": "modified"}
    own = {word: titles[n] for word, what in columns.items() if (n := places[what]) is not None}
    return MoodleWords(**own, participant=participant)


def _addressees(text: str) -> Iterator[Enrolled]:
    """Yield the people of a list in which some have an address after their name."""
    if not _ADDRESSEE.search(text):
        return
    for line in _without_titles([[line] for line in text.splitlines() if plain_key(line)]):
        parts = _ADDRESSEE.split(line[0])
        for before, address in zip(parts[::2], [*parts[1::2], ""], strict=True):
            name = re.sub(r"(?i)^\s*(to|b?cc):", "", before).strip(" \t,;\"'")
            if name or address:
                yield Enrolled(name or address, aliases=[*filter(None, (name, address))])


def _listed(rows: Sequence[Sequence[str]]) -> list[Enrolled]:
    people = [[*filter(None, row)] for row in _without_titles(rows)]
    if any(len(cells) > 2 for cells in people):
        raise IntakeError(
            "its first rows have no heading such as Student, Name, ID or Email; export it in "
            "English, or add one"
        )
    names = ([one for one in cells if "@" not in one] or cells for cells in people)
    return [Enrolled(", ".join(own), aliases=all_) for own, all_ in zip(names, people, strict=True)]


def _without_titles(rows: Sequence[Sequence[str]]) -> Sequence[Sequence[str]]:
    return [row for row in rows if "@" in "".join(row) or not _TITLE.search(" ".join(row).strip())]
