"""Gives each student a folder in the downloads of Canvas, Moodle, Blackboard and Gradescope."""

import os
import re
from collections import Counter
from typing import NamedTuple

from ringscope.intake.files import head_of
from ringscope.intake.trees import FileTree, Student, parent_of

_CANVAS = re.compile(r"([^\W\d_].*?)(_LATE|_late)?_(\d{3,})_(\d{3,})_([^.].*)")
#: Canvas numbers a file whose name the student has used before: MP1Node-2.cpp.
_CANVAS_COPY = re.compile(r"(?<=.)-\d{1,2}(?=(\.\w+)?$)")
_MOODLE = re.compile(r"((.+)_(\d+)_assignsubmission_(?:file|onlinetext)_?)([^.].*)?")
_BLACKBOARD = re.compile(r"([^_]*_.+)_attempt_(\d{4}(?:-\d\d){5})(?:_([^.].*)|\.txt)")
_GRADESCOPE = "submission_metadata.yml"
#: It has the results of all earlier submissions, too.
_GRADESCOPE_BYTES = 256 << 20


class _Entry(NamedTuple):
    """A file or folder that a platform has named.  `name`: the student's own; "": it has none."""

    student: Student
    folder: str
    name: str
    attempt: str = ""


def by_student(tree: FileTree) -> FileTree:
    """Return `tree` with `students`, each with a folder in which files have their own names.

    Folders that the platform made keep their names.  Of several attempts the last one counts.
    """
    entries = _entries(tree)
    grouped = FileTree(students=_gradescope_students(tree))
    moves = _moves(entries, tree, grouped)

    def moved(path: str) -> str | None:
        above = _outermost(path, entries)
        if above is None:
            return path
        return moves[above] + path.removeprefix(above) if above in moves else None

    for path in (*tree.files, *tree.folders, ""):
        if (place := moved(path)) is not None:
            grouped.add(place, tree.files.get(path))
            if path in tree.problems:
                grouped.problems[place] = tree.problems[path]
            if path in tree.notes:
                grouped.notes.setdefault(place, []).extend(tree.notes[path])
    return grouped


def _outermost(path: str, entries: dict[str, _Entry]) -> str | None:
    found = None
    while path:
        found, path = path if path in entries else found, parent_of(path)
    return found


def _entries(tree: FileTree) -> dict[str, _Entry]:
    names = {path: path.rpartition("/")[2] for path in sorted({*tree.files, *tree.folders})}
    # Both the title of an assignment and a user's name may have underscores.
    titled = [found[1] for found in map(_BLACKBOARD.fullmatch, names.values()) if found]
    title = os.path.commonprefix(titled).rfind("_") + 1  # noqa: RUF071  names, not paths
    entries = {}
    for path, name in names.items():
        if found := _BLACKBOARD.fullmatch(name):
            user = found[1][title:].lstrip(".") or found[1]
            student = Student(user, user, "Blackboard")
            entries[path] = _Entry(student, user, found[3] or name, found[2])
        elif found := _MOODLE.fullmatch(name):
            own = found[4] or ("" if path in tree.folders else name)
            entries[path] = _Entry(Student(found[2], found[3], "Moodle"), found[1], own)
        elif found := _CANVAS.fullmatch(name):
            student = Student(found[1], found[3], "Canvas", bool(found[2]))
            entries[path] = _Entry(student, found[1], _CANVAS_COPY.sub("", found[5]))
    return {path: entry for path, entry in entries.items() if _outermost(path, entries) == path}


def _moves(entries: dict[str, _Entry], tree: FileTree, grouped: FileTree) -> dict[str, str]:
    """Return the new path of each entry that counts, and add its student to `grouped`."""
    wished = {path: f"{parent_of(path)}/{one.folder}".lstrip("/") for path, one in entries.items()}
    owners = {(wished[path], entry.student.id) for path, entry in entries.items()}
    namesakes = Counter(folder for folder, _ in owners)
    by_folder: dict[str, dict[str, _Entry]] = {}
    for path, entry in entries.items():
        folder = wished[path]
        while entry.name and (
            namesakes[folder] > 1 or folder in tree.files or folder in tree.folders
        ):
            folder += f"_{entry.student.id}"
        by_folder.setdefault(folder, {})[path] = entry
    moves = {}
    for folder, own in by_folder.items():
        *earlier, last = sorted({entry.attempt for entry in own.values()})
        if earlier:
            grouped.notes[folder] = [f"of {len(earlier) + 1} attempts the last counts, {last}"]
        counted = {path: entry for path, entry in own.items() if entry.attempt == last}
        times = Counter(entry.name for entry in counted.values())
        for path, entry in counted.items():
            name = entry.name if times[entry.name] == 1 else path.rpartition("/")[2]
            moves[path] = f"{folder}/{name}".rstrip("/")
            grouped.students[folder] = entry.student
    return moves


def _gradescope_students(tree: FileTree) -> dict[str, Student]:
    students = {}
    for path, file in tree.files.items():
        if path.rpartition("/")[2] == _GRADESCOPE:
            text = head_of(file, _GRADESCOPE_BYTES).decode(errors="replace").replace("\r", "")
            submitters = r"^(submission_\d+):\n  :submitters:\n((?:  [- ] .*\n?)+)"
            for name, lines in re.findall(submitters, text, re.MULTILINE):
                folder = path.removesuffix(_GRADESCOPE) + name
                if folder in tree.folders:
                    known_as = _field("sid", lines) or _field("email", lines)
                    students[folder] = Student(_field("name", lines), known_as, "Gradescope")
    return students


def _field(name: str, lines: str) -> str:
    """Return a field of all who made a submission."""
    values = (value.strip("'\" ") for value in re.findall(rf":{name}: (.*)", lines))
    return ", ".join(filter(None, values))
