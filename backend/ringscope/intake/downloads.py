"""Recognises a folder as the download of Canvas, Moodle, Blackboard, Brightspace or Gradescope.

All names in the folder decide together.  One name alone says little: a phone calls a screenshot
much as Canvas calls a student's file.
"""

import re
from collections import defaultdict
from collections.abc import Callable, Iterator, Sequence
from functools import partial
from itertools import takewhile
from posixpath import basename
from statistics import median_low
from typing import NamedTuple

from ringscope.intake.files import head_of
from ringscope.intake.trees import FileTree, Member, Student

_PICTURES = "png|jpe?g|gif|heic|webp|bmp|svg|mov|mp4"
_PICTURE = re.compile(rf"(?i)\.({_PICTURES})$")
#: What staff keep beside submissions; it says nothing about the kind of a folder.
_PAPER = re.compile(rf"(?i)\.({_PICTURES}|csv|tsv|xlsx?|ods|txt|md|pdf|docx?|html?|toml|conf)$")

#: What follows the name of a user or group: the user's id, and a file's id and name, or a page.
_CANVAS = re.compile(
    r"(?:^|_)(?=(?P<late>LATE_|late_)?(?P<user>anon_[A-Za-z0-9]{5}|[1-9]\d{0,18})_"
    r"(?:(?P<file>[1-9]\d{0,18})_(?P<own>.*)|(?P<page>(?:link|text)\.html)$))"
)
#: Canvas numbers a file whose name the student has used before: MP1Node-2.cpp.
_CANVAS_COPY = re.compile(r"(?<=.)-\d{1,2}(?=(\.\w+)?$)")
_DAY = r"(0[1-9]|1[0-2])(0[1-9]|[12]\d|3[01])"
#: Two numbers that are a date and a time, and two that may be.
_DATE = re.compile(rf"20[1-4]\d({_DAY}_\d{{1,6}}|_({_DAY}|1[0-2]))|{_DAY}20[1-4]\d_\d{{1,6}}")
_MAY_BE_DATE = re.compile(rf"([1-4]\d)?{_DAY}_[12]\d[0-5]\d([0-5]\d)?|\d\d?_20[1-4]\d{_DAY}")
_MOODLE = re.compile(r"((.+?)(?:_(\d+))?_assignsubmission_([a-z]+)_?)(.*)")
_BLACKBOARD = re.compile(r"([^_]*_.+?)_attempt_(\d{4}(?:-\d\d){5})(?:_(.*)|\.txt)")
#: The ids of user and assignment, the user, the time, and perhaps the name of a file.
_BRIGHTSPACE = re.compile(
    r"(?P<user>\d+)-(?P<task>\d+) ?- ?(?P<name>.+?) ?- "
    r"(?P<time>(?P<day>[^-]*\b20\d\d|20\d\d-\d\d-\d\d),? "
    r"(?P<hour>\d\d?)[:_h]?(?P<minute>\d\d)(?:\s?(?P<half>[AP])M)?)(?: - (?P<own>.+))?"
)
_MONTHS = "jan", "feb", "mar", "apr", "may", "jun", "jul", "aug", "sep", "oct", "nov", "dec"
_GRADESCOPE = "submission_metadata.yml"
#: It has the results of all earlier submissions, too.
_GRADESCOPE_BYTES = 256 << 20
_SUBMITTERS = re.compile(r"^(submission_\d+):\n  :submitters:\n((?:  [- ] .*\n?)+)", re.MULTILINE)


class Entry(NamedTuple):
    """A file or folder that a platform has named.

    folder: a name for the student's folder.
    name: the student's own name for it; "": it is the student's folder.
    is_sure: nothing but the platform is likely to have named it.
    """

    student: Student
    folder: str
    name: str
    attempt: str = ""
    is_sure: bool = True


class Download(NamedTuple):
    """What a platform wrote into `folder`.  `listing`: the file in which it lists its students."""

    platform: str
    folder: str
    entries: dict[str, Entry]
    listing: str = ""

    @property
    def students(self) -> int:
        """Their number."""
        return len({entry.student.id or entry.student.name for entry in self.entries.values()})


def download_in(tree: FileTree, folder: str, paths: Sequence[str]) -> Download | None:
    """Return the download that `paths`, the files and folders in `folder`, are, if any."""
    if (index := f"{folder}/{_GRADESCOPE}".lstrip("/")) in tree.files:
        entries = dict(_gradescope(tree, index))
        if not tree.folders.isdisjoint(entries):
            return Download("Gradescope", folder, entries, index)
    for platform, read in _READERS:
        entries = dict(read(tree, paths))
        index = f"{folder}/index.html".lstrip("/") if platform == "Brightspace" else ""
        others = sum(path not in entries and not is_paper(tree, path) for path in paths)
        found = Download(platform, folder, entries, index)
        is_alone = platform == "Canvas" and found.students == 1
        if sum(entry.is_sure for entry in entries.values()) > others and not (is_alone and others):
            return found
    return None


def is_paper(tree: FileTree, path: str) -> bool:
    """Return whether `path` is a document, table or picture."""
    return path in tree.files and _PAPER.search(path) is not None


def _own(name: str | None, path: str) -> str:
    """Return the student's name for a file, or the platform's if that would hide the file."""
    return name if name and not name.startswith(".") else basename(path)


def _blackboard(_: FileTree, paths: Sequence[str]) -> Iterator[tuple[str, Entry]]:
    named = {path: found for path in paths if (found := _BLACKBOARD.fullmatch(basename(path)))}
    # Both the title of an assignment and a user's name may have underscores.
    # The title is the words with which all names begin.
    columns = zip(*(found[1].split("_")[:-1] for found in named.values()), strict=False)
    title = len(list(takewhile(lambda words: len(set(words)) == 1, columns)))
    if len({found[1] for found in named.values()}) == 1:
        title = 1  # a guess that cuts `a_lee` down to `lee` could name another student
    for path, found in named.items():
        *words, user = found[1].split("_", title)
        user = user.lstrip(".") or found[1]
        student = Student(user, user, "Blackboard", task="_".join(words))
        yield path, Entry(student, user, _own(found[3], path), found[2])


def _brightspace(_: FileTree, paths: Sequence[str]) -> Iterator[tuple[str, Entry]]:
    """If one of a student's attempts has a day that cannot be read, the best of them all counts."""
    fitting = {path: found for path in paths if (found := _BRIGHTSPACE.fullmatch(basename(path)))}
    unordered = {found["user"] for found in fitting.values() if not _sortable_time(found)}
    for path, found in fitting.items():
        name, own = found["name"].lstrip(". "), _own(found["own"] or found["time"], path)
        attempt = "" if found["user"] in unordered else _sortable_time(found)
        student = Student(name, found["user"], "Brightspace", task=found["task"])
        yield path, Entry(student, name or found["user"], own, attempt)


def _sortable_time(found: re.Match[str]) -> str:
    """Return the time of an attempt as in `2026-10-09 23:59`; "" for an unknown language."""
    hour = int(found["hour"])
    if found["half"]:
        hour = hour % 12 + 12 * (found["half"] == "P")
    day, numbers = found["day"], re.findall(r"\d+", found["day"])
    months = [number for number, name in enumerate(_MONTHS, 1) if name in day.lower()]
    if len(months) == 1 and len(numbers) == 2:
        day = f"{numbers[1]}-{months[0]:02}-{int(numbers[0]):02}"
    return f"{day} {hour:02}:{found['minute']}" if re.fullmatch(r"\d{4}-\d\d-\d\d", day) else ""


def _moodle(tree: FileTree, paths: Sequence[str]) -> Iterator[tuple[str, Entry]]:
    for path in paths:
        if found := _MOODLE.fullmatch(basename(path)):
            own = "" if path in tree.folders and not found[5] else _own(found[5], path)
            yield path, Entry(Student(found[2], found[3] or "", "Moodle"), found[1], own)


def _canvas(
    tree: FileTree, paths: Sequence[str], any_case: bool = False
) -> Iterator[tuple[str, Entry]]:
    """any_case: also names with capitals and blanks, as scripts write them; they need long ids."""
    named = _canvas_names(paths, any_case)
    names, users = defaultdict(set), defaultdict(set)
    for found in named.values():
        names[found["user"]].add(_canvas_user(found))
        users[found["file"]].add(found["user"])
    # Students differ in their names.  What has only one may be `cs_425_1_ann` and `cs_425_2_bob`.
    is_class = len({name for own in names.values() for name in own}) > 1
    is_student = len(names) == 1 and len(tree.folders.intersection(named)) < 2
    for path, found in named.items():
        name, user, file = _canvas_user(found), found["user"], found["file"]
        digits = len(file) if file else 9
        is_plausible = len(user) > 2 and digits > 2 if is_student else len(names) > 1 and digits > 4
        is_sure = found["late"] == "LATE_" or (
            (is_class and digits > 4 if any_case else is_class or is_plausible)
            and (digits > 2 or path in tree.files)
            and len(names[user]) == 1
            and (not file or len(users[file]) == 1)
            and not (_MAY_BE_DATE.fullmatch(f"{user}_{file}") or _PICTURE.search(path))
        )
        own = _CANVAS_COPY.sub("", _own(found["own"] or found["page"], path))
        student = Student(name, user, "Canvas", bool(found["late"]))
        yield path, Entry(student, name, own, is_sure=is_sure)


def _canvas_names(paths: Sequence[str], any_case: bool) -> dict[str, re.Match[str]]:
    """Return how each name is read; in `team_1_48215_9910031_a.cpp` the ids may be either pair."""
    readings = {
        path: found for path in paths if (found := _canvas_readings(basename(path), any_case))
    }
    # The files of one assignment are of about one age, and so are their ids.
    clear = [len(own[0]["file"]) for own in readings.values() if len(own) == 1 and own[0]["file"]]
    usual = median_low(clear) if clear else None

    def oddness(found: re.Match[str]) -> tuple[int, bool]:
        distance = abs(len(found["file"]) - usual) if usual and found["file"] else 0
        return distance, len(found["user"]) < 3

    return {path: min(own, key=oddness) for path, own in readings.items()}


def _canvas_readings(name: str, any_case: bool) -> list[re.Match[str]]:
    """Canvas writes a user's name in small letters, and takes numbers out of its middle."""
    readings: list[re.Match[str]] = []
    for found in _CANVAS.finditer(name):
        before = name[: found.start()]
        if re.search(r"_\d+_|^(LATE_)?anon_" + "|[A-Z .]" * (not any_case), before):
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
            Member(_field("name", one), _field("sid", one) or _field("email", one), "Gradescope")
            for one in re.split(r"(?m)^  - ", lines)[1:]
        )
        name = ", ".join(one.name for one in members) or folder
        known_as = ", ".join(filter(None, (one.id for one in members)))
        student = Student(name, known_as, "Gradescope", members=members * (len(members) > 1))
        yield index.removesuffix(_GRADESCOPE) + folder, Entry(student, folder, "")


def _field(name: str, lines: str) -> str:
    """Return a text of YAML, which may stand in either kind of quotes."""
    found = re.search(rf"(?m)^ *:{name}: (.*)", lines)
    text = found[1].strip() if found else ""
    if text.startswith("'"):
        return text[1:].removesuffix("'").replace("''", "'")
    if text.startswith('"'):
        escape = r"\\(?:x([0-9A-F]{2})|u([0-9A-CE-F][0-9A-F]{3})|U(000[1-9A-F][0-9A-F]{4})|(.))"
        return re.sub(escape, _unescaped, text[1:].removesuffix('"'), flags=re.IGNORECASE)
    return text


def _unescaped(escape: re.Match[str]) -> str:
    code = escape[1] or escape[2] or escape[3]
    return chr(int(code, 16)) if code else escape[4] if escape[4] in '"\\' else " "


_Reader = Callable[[FileTree, Sequence[str]], Iterator[tuple[str, Entry]]]
#: Those with the most telling names first.
_READERS: Sequence[tuple[str, _Reader]] = (
    ("Blackboard", _blackboard),
    ("Brightspace", _brightspace),
    ("Moodle", _moodle),
    ("Canvas", _canvas),
    ("Canvas", partial(_canvas, any_case=True)),
)
