"""Recognise a folder as a bulk download of submissions from a learning platform.

Canvas, Moodle, Blackboard and Brightspace put the student into each file name, and Gradescope adds
a metadata file. The platform is decided from all names in the folder together. A single name is
weak evidence, because a phone's screenshot can be named much like a file from Canvas.

Students are identified by user id in Canvas and Brightspace, by participant or group in Moodle, by
user name in Blackboard, and by the submitters in `submission_metadata.yml` in Gradescope.
"""

import re
from collections import defaultdict
from collections.abc import Callable, Iterator, Sequence
from functools import partial
from itertools import takewhile
from posixpath import basename
from statistics import median_low
from typing import NamedTuple

from ringscope.support.intake.files import head_of
from ringscope.support.intake.trees import FileTree, Member, Student
from ringscope.support.lazy import lazy_pattern

_PICTURES = "png|jpe?g|gif|heic|webp|bmp|svg|mov|mp4"
_PICTURE = lazy_pattern(rf"(?i)\.({_PICTURES})$")
#: Documents, tables and pictures. Staff keep such files next to submissions, so they do not count
#: against a folder being a download.
_DOCUMENT = lazy_pattern(
    rf"(?i)\.({_PICTURES}|csv|tsv|xlsx?|ods|txt|md|pdf|docx?|html?|toml|conf)$"
)

#: The part of a Canvas file name after the user's or group's name. It has the user's id, followed
#: by either a file's id and original name, or the name of an HTML page.
_CANVAS = lazy_pattern(
    r"(?:^|_)(?=(?P<late>LATE_|late_)?(?P<user>anon_[A-Za-z0-9]{5}|[1-9]\d{0,18})_"
    r"(?:(?P<file>[1-9]\d{0,18})_(?P<own>.*)|(?P<page>(?:link|text)\.html)$))"
)
#: The number that Canvas appends if a student reuses a file name, as in MP1Node-2.cpp.
_CANVAS_COPY = lazy_pattern(r"(?<=.)-\d{1,2}(?=(\.\w+)?$)")
_DAY = r"(0[1-9]|1[0-2])(0[1-9]|[12]\d|3[01])"
#: Pairs of numbers that look like Canvas ids, but are certainly or possibly a date and a time.
_DATE = lazy_pattern(rf"20[1-4]\d({_DAY}_\d{{1,6}}|_({_DAY}|1[0-2]))|{_DAY}20[1-4]\d_\d{{1,6}}")
_MAY_BE_DATE = lazy_pattern(rf"([1-4]\d)?{_DAY}_[12]\d[0-5]\d([0-5]\d)?|\d\d?_20[1-4]\d{_DAY}")
_MOODLE = lazy_pattern(r"((.+?)(?:_(\d+))?_assignsubmission_([a-z]+)_?)(.*)")
_BLACKBOARD = lazy_pattern(r"([^_]*_.+?)_attempt_(\d{4}(?:-\d\d){5})(?:_(.*)|\.txt)")
#: A Brightspace name: the user's id, the assignment's id, the user's name, the time, and optionally
#: the original file name.
_BRIGHTSPACE = lazy_pattern(
    r"(?P<user>\d+)-(?P<task>\d+) ?- ?(?P<name>.+?) ?- "
    r"(?P<time>(?P<day>[^-]*\b20\d\d|20\d\d-\d\d-\d\d),? "
    r"(?P<hour>\d\d?)[:_h]?(?P<minute>\d\d)(?:\s?(?P<half>[AP])M)?)(?: - (?P<own>.+))?"
)
_MONTHS = "jan", "feb", "mar", "apr", "may", "jun", "jul", "aug", "sep", "oct", "nov", "dec"
_GRADESCOPE = "submission_metadata.yml"
#: How many bytes of Gradescope's metadata are read. It is large because it has all earlier results.
_GRADESCOPE_BYTES = 256 << 20
_SUBMITTERS = lazy_pattern(r"^(submission_\d+):\n  :submitters:\n((?:  [- ] .*\n?)+)", re.MULTILINE)


class Entry(NamedTuple):
    """The parsed name of one file or folder in a learning platform's download.

    Attributes:
        folder: The name to use for the student's folder.
        name: The name that the student gave the file, or "" if the entry is the student's folder.
        attempt: The time of submission as sortable text, or "" if it is unknown.
        is_sure: Whether the name is unlikely to match the platform's pattern by chance.
        serial: An id that the platform increases with each upload, or "".
        unreadable_time: The time of submission as it is written, if it cannot be sorted.
    """

    student: Student
    folder: str
    name: str
    attempt: str = ""
    is_sure: bool = True
    serial: str = ""
    unreadable_time: str = ""


class Download(NamedTuple):
    """A folder of submissions that was downloaded from a learning platform.

    Attributes:
        entries: The parsed name of each file or folder that the platform created, by path.
        listing: The path of the platform's own index file, or "".
    """

    platform: str
    folder: str
    entries: dict[str, Entry]
    listing: str = ""

    @property
    def students(self) -> int:
        """The number of different students in the download."""
        return len({entry.student.id or entry.student.name for entry in self.entries.values()})


def find_download(tree: FileTree, folder: str, paths: Sequence[str]) -> Download | None:
    """Return `folder` as a learning platform's download, or None if it does not look like one.

    `paths` are the files and folders directly inside `folder`.
    """
    if (index := f"{folder}/{_GRADESCOPE}".lstrip("/")) in tree.files:
        entries = dict(_gradescope(tree, index))
        if not tree.folders.isdisjoint(entries):
            return Download("Gradescope", folder, entries, index)
    for platform, read in _READERS:
        entries = dict(read(tree, paths))
        index = f"{folder}/index.html".lstrip("/") if platform == "Brightspace" else ""
        others = sum(path not in entries and not is_document(tree, path) for path in paths)
        found = Download(platform, folder, entries, index)
        is_alone = platform == "Canvas" and found.students == 1
        if sum(entry.is_sure for entry in entries.values()) > others and not (is_alone and others):
            return found
    return None


def is_document(tree: FileTree, path: str) -> bool:
    """Return whether `path` is a document, table or picture."""
    return path in tree.files and _DOCUMENT.search(path) is not None


def _original_name(name: str | None, path: str) -> str:
    """Return `name`, which the student gave a file, or else the last part of `path`.

    The latter is used if `name` is missing or starts with a dot.
    """
    return name if name and not name.startswith(".") else basename(path)


def _blackboard(_: FileTree, paths: Sequence[str]) -> Iterator[tuple[str, Entry]]:
    named = {path: found for path in paths if (found := _BLACKBOARD.fullmatch(basename(path)))}
    # Both the assignment's title and a user's name may contain underscores. We assume that the
    # title consists of the words with which all file names start.
    columns = zip(*(found[1].split("_")[:-1] for found in named.values()), strict=False)
    title = len(list(takewhile(lambda words: len(set(words)) == 1, columns)))
    if len({found[1] for found in named.values()}) == 1:
        title = 1  # Guessing could shorten `a_lee` to `lee`, who may be another student.
    for path, found in named.items():
        *words, user = found[1].split("_", title)
        user = user.lstrip(".") or found[1]
        student = Student(user, user, "Blackboard", task="_".join(words))
        yield path, Entry(student, user, _original_name(found[3], path), found[2])


def _brightspace(_: FileTree, paths: Sequence[str]) -> Iterator[tuple[str, Entry]]:
    """Yield (path, parsed name) for each path whose name has the format of Brightspace.

    A student may submit several times. If one of the dates is unreadable, the order is unknown. All
    of that student's files then get no time, so that none is dropped as outdated.
    """
    matches = {path: found for path in paths if (found := _BRIGHTSPACE.fullmatch(basename(path)))}
    unordered = {found["user"] for found in matches.values() if not _sortable_time(found)}
    for path, found in matches.items():
        name = found["name"].lstrip(". ")
        file_name = _original_name(found["own"] or found["time"], path)
        attempt = "" if found["user"] in unordered else _sortable_time(found)
        student = Student(name, found["user"], "Brightspace", task=found["task"])
        entry = Entry(student, name or found["user"], file_name, attempt)
        yield path, entry if attempt else entry._replace(unreadable_time=found["time"])


def _sortable_time(found: re.Match[str]) -> str:
    """Return an attempt's time in the form `2026-10-09 23:59`, or "" if its date is unreadable."""
    hour = int(found["hour"])
    if found["half"]:
        hour = hour % 12 + 12 * (found["half"] == "P")
    day = found["day"]
    numbers = re.findall(r"\d+", found["day"])
    months = [number for number, name in enumerate(_MONTHS, 1) if name in day.lower()]
    if len(months) == 1 and len(numbers) == 2:
        day = f"{numbers[1]}-{months[0]:02}-{int(numbers[0]):02}"
    return f"{day} {hour:02}:{found['minute']}" if re.fullmatch(r"\d{4}-\d\d-\d\d", day) else ""


def _moodle(tree: FileTree, paths: Sequence[str]) -> Iterator[tuple[str, Entry]]:
    for path in paths:
        if found := _MOODLE.fullmatch(basename(path)):
            if path in tree.folders and not found[5]:
                file_name = ""
            else:
                file_name = _original_name(found[5], path)
            yield path, Entry(Student(found[2], found[3] or "", "Moodle"), found[1], file_name)


def _canvas(
    tree: FileTree, paths: Sequence[str], any_case: bool = False
) -> Iterator[tuple[str, Entry]]:
    """Yield each of `paths` that is named as Canvas names files, with the parsed name.

    Canvas writes students' names in lowercase. With `any_case`, capitals and spaces are accepted
    too, because some download scripts write them.
    """
    named = _canvas_names(paths, any_case)
    ids = _CanvasIds(tree, named, any_case)
    for path, found in named.items():
        name = _canvas_user(found)
        file_name = _CANVAS_COPY.sub("", _original_name(found["own"] or found["page"], path))
        student = Student(name, found["user"], "Canvas", bool(found["late"]))
        is_sure = ids.are_certain(path, found)
        yield path, Entry(student, name, file_name, is_sure=is_sure, serial=found["file"] or "")


class _CanvasIds:
    """Decides whether the numbers in the names of a folder's files are really Canvas's ids."""

    def __init__(self, tree: FileTree, named: dict[str, re.Match[str]], any_case: bool) -> None:
        self._tree = tree
        self._any_case = any_case
        self._names_by_user: dict[str, set[str]] = defaultdict(set)
        self._users_by_file: dict[str, set[str]] = defaultdict(set)
        for found in named.values():
            self._names_by_user[found["user"]].add(_canvas_user(found))
            self._users_by_file[found["file"]].add(found["user"])
        # A real class has different user names. If all are the same, the numbers may not be ids, as
        # in `cs_425_1_ann` and `cs_425_2_bob`.
        self._is_class = len({_canvas_user(found) for found in named.values()}) > 1
        folders = tree.folders.intersection(named)
        self._is_one_student = len(self._names_by_user) == 1 and len(folders) < 2

    def are_certain(self, path: str, found: re.Match[str]) -> bool:
        if found["late"] == "LATE_":
            return True
        user = found["user"]
        file = found["file"]
        if _MAY_BE_DATE.fullmatch(f"{user}_{file}") or _PICTURE.search(path):
            return False
        # A user id has one name, and a file id has one user.
        if len(self._names_by_user[user]) != 1 or (file and len(self._users_by_file[file]) != 1):
            return False
        # A name without a file id is distinctive in other ways, so it counts like a long id.
        digits = len(file) if file else 9
        if digits <= 2 and path not in self._tree.files:
            return False
        return self._are_long_enough(len(user), digits)

    def _are_long_enough(self, user_digits: int, file_digits: int) -> bool:
        if self._any_case:
            return self._is_class and file_digits > 4
        if self._is_class:
            return True
        if self._is_one_student:
            return user_digits > 2 and file_digits > 2
        return len(self._names_by_user) > 1 and file_digits > 4


def _canvas_names(paths: Sequence[str], any_case: bool) -> dict[str, re.Match[str]]:
    """Return the most plausible parse of each path that has a Canvas name.

    A name can be ambiguous. In `team_1_48215_9910031_a.cpp`, the user's and the file's id may be
    the first two numbers or the last two.
    """
    readings = {
        path: found for path in paths if (found := _canvas_readings(basename(path), any_case))
    }
    # The files of one assignment were uploaded at similar times, so their ids have similar lengths.
    id_lengths = [
        len(parses[0]["file"])
        for parses in readings.values()
        if len(parses) == 1 and parses[0]["file"]
    ]
    usual_length = median_low(id_lengths) if id_lengths else None

    def oddness(found: re.Match[str]) -> tuple[int, bool]:
        distance = abs(len(found["file"]) - usual_length) if usual_length and found["file"] else 0
        return distance, len(found["user"]) < 3

    return {path: min(parses, key=oddness) for path, parses in readings.items()}


def _canvas_readings(name: str, any_case: bool) -> list[re.Match[str]]:
    """Return the plausible ways to split a Canvas file name into student, ids and original name.

    The student's part cannot have a number in its middle. It may have capitals, spaces or dots only
    if `any_case` is true. A date and a time are not taken for ids.
    """
    forbidden = r"_\d+_|^(LATE_)?anon_"
    if not any_case:
        forbidden += "|[A-Z .]"
    readings: list[re.Match[str]] = []
    for found in _CANVAS.finditer(name):
        before = name[: found.start()]
        if re.search(forbidden, before):
            break
        is_named = found.end() > 0 or found["user"].startswith("anon_")
        is_repeated = bool(readings) and readings[-1].start("user") == found.start("user")
        if is_named and not is_repeated:
            if _DATE.fullmatch(f"{found['user']}_{found['file']}"):
                break
            readings.append(found)
    return readings


def _canvas_user(found: re.Match[str]) -> str:
    return found.string[: found.start()] or found["user"]


def _gradescope(tree: FileTree, index: str) -> Iterator[tuple[str, Entry]]:
    text = head_of(tree.files[index], _GRADESCOPE_BYTES).decode(errors="replace").replace("\r", "")
    for folder, lines in _SUBMITTERS.findall(text):
        members = tuple(
            Member(
                _yaml_field("name", submitter),
                _yaml_field("sid", submitter) or _yaml_field("email", submitter),
                "Gradescope",
            )
            for submitter in re.split(r"(?m)^  - ", lines)[1:]
        )
        name = ", ".join(member.name for member in members) or folder
        ids = ", ".join(filter(None, (member.id for member in members)))
        student = Student(name, ids, "Gradescope", members=members if len(members) > 1 else ())
        entry = Entry(student, folder, "", serial=folder.removeprefix("submission_"))
        yield index.removesuffix(_GRADESCOPE) + folder, entry


def _yaml_field(name: str, lines: str) -> str:
    """Return the unquoted value of the key `:name:` in the YAML text `lines`, or "" if missing."""
    found = re.search(rf"(?m)^ *:{name}: (.*)", lines)
    text = found[1].strip() if found else ""
    if text.startswith("'"):
        return text[1:].removesuffix("'").replace("''", "'")
    if text.startswith('"'):
        escape = (
            r"\\(?:x(?i:([0-9A-F]{2}))|u(?i:([0-9A-CE-F][0-9A-F]{3}))"
            r"|U(?i:(000[1-9A-F][0-9A-F]{4}))|(.))"
        )
        return re.sub(escape, _unescaped, text[1:].removesuffix('"'))
    return text


def _unescaped(escape: re.Match[str]) -> str:
    code = escape[1] or escape[2] or escape[3]
    if code:
        return chr(int(code, 16))
    return escape[4] if escape[4] in '"\\' else " "


_Reader = Callable[[FileTree, Sequence[str]], Iterator[tuple[str, Entry]]]
#: The parser for each platform, in the order in which they are tried: most distinctive names first.
_READERS: Sequence[tuple[str, _Reader]] = (
    ("Blackboard", _blackboard),
    ("Brightspace", _brightspace),
    ("Moodle", _moodle),
    ("Canvas", _canvas),
    ("Canvas", partial(_canvas, any_case=True)),
)
