"""Finds submissions in folders and zips, determines their assignment, and copies them safely."""

import os
import re
import stat
from collections.abc import Iterator, Sequence
from pathlib import Path
from typing import NamedTuple

from ringscope.course.official import TESTS, Assignment
from ringscope.grader.log_sources import CannotGradeError
from ringscope.intake import ZipLimits, open_tree
from ringscope.phrasing import blank_unprintable
from ringscope.scenario import COURSE_SCENARIOS, shipped

#: The files that the course's script submits.
SUBMITTED_FILES = ("MP1Node.cpp", "MP1Node.h", "MP2Node.cpp", "MP2Node.h")
#: Folders of tools, which are no submissions.
_IGNORED = {"testcases", "__MACOSX", "__pycache__"}
#: Names of folders for one assignment of a student.
_ASSIGNMENT = re.compile(r"mp[12]\b|mp[12]_", re.IGNORECASE)
#: The most levels of folders that are searched for submissions.
_DEPTH = 3
_MAKEFILES = ("GNUmakefile", "makefile", "Makefile")
#: Larger files are not copied.  Submissions beyond the other limits cannot be graded.
MAX_FILE = 50 << 20
MAX_BYTES = 200 << 20
MAX_FILES = 10_000


class Submission(NamedTuple):
    """A folder that can be built, or a zip of one.  `name`: unique in its batch."""

    name: str
    folder: Path


def find_submissions(folders: Sequence[Path], skeleton: Path | None) -> list[Submission]:
    """Return the submissions in `folders`, which are submissions, zips, or folders of them.

    skeleton: folder with the assignment's original files, if submissions are without them.
    Within a folder of submissions every folder counts, even if it cannot be built, so that each
    student has a grade.  Raises `CannotGradeError` if there is no submission.
    """
    if skeleton is not None and not _has(skeleton, _MAKEFILES):
        raise CannotGradeError(
            f"{skeleton}: has no Makefile; --skeleton must name the assignment's original folder"
        )
    found: list[Submission] = []
    for folder in folders:
        if folder.is_file() and not _is_zip(folder):
            raise CannotGradeError(f"{folder}: is neither a folder nor a zip")
        found_here = [folder] if folder.is_file() else submissions_inside(folder, skeleton)
        if not found_here:
            raise CannotGradeError(
                f"{folder}: neither it nor a folder in it has a {_wanted(skeleton)[-1]}; "
                "name a submission's folder, or a folder of submissions"
                + (" (--skeleton adds the assignment's own files)" if not skeleton else "")
            )
        if found_here != [folder] and _is_class(folder, found_here):
            found_here = [one for child in _children(folder) for one in _of_child(child, skeleton)]
        found += [Submission(_name(folder, one), one) for one in found_here]
    return _make_unique(found)


def submissions_inside(folder: Path, skeleton: Path | None, depth: int = _DEPTH) -> list[Path]:
    """Return `folder` or the folders in it that can be built; without any, the zips in it."""
    if _has(folder, _wanted(skeleton)):
        return [folder]
    if depth == 0:
        return []
    children = list(_children(folder))
    folders = [child for child in children if child.is_dir()]
    found = [one for child in folders for one in submissions_inside(child, skeleton, depth - 1)]
    return found or [child for child in children if child.is_file()]


def assignment_of(folder: Path) -> Assignment:
    """Return the assignment of a submission, from its sources, or else from its scenarios.

    Raises `CannotGradeError` if both are missing or ambiguous.
    """
    if _has(folder, ("MP2Node.cpp", "MP2Node.h")):
        return "mp2"
    if _has(folder, ("MP1Node.cpp", "MP1Node.h")):
        return "mp1"
    there = [
        kind
        for kind, tests in TESTS.items()
        if any((folder / "testcases" / f"{name}.conf").is_file() for name in tests)
    ]
    if len(there) != 1:
        raise CannotGradeError(
            "neither MP1Node.cpp nor MP2Node.cpp nor the scenarios of one assignment are there; "
            "name the assignment with --kind"
        )
    return there[0]


def copy_submission(folder: Path, skeleton: Path | None, target: Path) -> None:
    """Copy a submission into the empty folder `target`, with the course's original scenarios.

    With a skeleton, `target` gets its files, except for the submission's `SUBMITTED_FILES`.
    Raises `CannotGradeError` if there is no Makefile or if it is too large, and `OSError`.
    """
    if skeleton is None:
        copy_tree(folder, target)
    else:
        copy_tree(skeleton, target)
        for name in SUBMITTED_FILES:
            if _is_file(folder / name):
                (target / name).unlink(missing_ok=True)
                _copy_file(folder / name, target / name)
    if not _has(target, _MAKEFILES):
        raise CannotGradeError("there is no Makefile; --skeleton adds the assignment's own files")
    install_scenarios(target)


def install_scenarios(folder: Path) -> None:
    """Write the course's seven scenarios, as published, into `folder`/testcases."""
    testcases = folder / "testcases"
    if testcases.exists() and not testcases.is_dir():
        testcases.unlink()
    testcases.mkdir(exist_ok=True)
    files = shipped()
    for name in COURSE_SCENARIOS:
        (testcases / f"{name}.conf").write_bytes(files[name].read_bytes())


def copy_tree(source: Path, target: Path, without: Sequence[str] = ()) -> None:
    """Copy a folder, without links out of it, devices, pipes, and files above `MAX_FILE`.

    without: endings of names that are not copied.
    Raises `CannotGradeError` for more than `MAX_FILES` files or `MAX_BYTES` bytes.
    """
    origin = source.resolve()
    size = files = 0
    for folder, subfolders, names in os.walk(source):  # does not follow links to folders
        subfolders[:] = [one for one in subfolders if not one.startswith(".") and one != "__MACOSX"]
        here = target / Path(folder).relative_to(source)
        here.mkdir(exist_ok=True)
        for name in names:
            path = Path(folder, name)
            if path.name.endswith(tuple(without)) or not _is_copied(path, origin):
                continue
            size += path.stat().st_size
            files += 1
            if size > MAX_BYTES or files > MAX_FILES:
                raise CannotGradeError(
                    f"holds more than {MAX_FILES} files or {MAX_BYTES >> 20} MB, too much for a "
                    "submission"
                )
            _copy_file(path, here / name)


def _is_copied(path: Path, origin: Path) -> bool:
    """Return whether `path` is a plain file of at most `MAX_FILE` bytes within `origin`."""
    if path.is_symlink() and not path.resolve().is_relative_to(origin):
        return False
    return _is_file(path) and path.stat().st_size <= MAX_FILE


def _copy_file(source: Path, target: Path) -> None:
    target.write_bytes(source.read_bytes())
    target.chmod(0o755 if source.stat().st_mode & stat.S_IXUSR else 0o644)


def _is_file(path: Path) -> bool:
    try:
        return stat.S_ISREG(path.stat().st_mode)
    except OSError:
        return False


def _has(folder: Path, names: Sequence[str]) -> bool:
    return any(_is_file(folder / name) for name in names)


def _wanted(skeleton: Path | None) -> Sequence[str]:
    return _MAKEFILES if skeleton is None else SUBMITTED_FILES


def _is_class(folder: Path, inside: Sequence[Path]) -> bool:
    """Return whether these are submissions of several students, not the assignments of one."""
    assignments = [one for one in inside if _ASSIGNMENT.match(one.name)]
    if assignments == inside and all(one.parent == folder for one in inside):
        return False
    return len(inside) > 1 or bool(assignments) or any(one.is_file() for one in _children(folder))


def _of_child(child: Path, skeleton: Path | None) -> list[Path]:
    """Return the submissions in a child of a class's folder, itself if there are none."""
    return (child.is_dir() and submissions_inside(child, skeleton, _DEPTH - 1)) or [child]


def _children(folder: Path) -> Iterator[Path]:
    """Yield the folders and zips in a folder."""
    for child in sorted(folder.iterdir()):
        hidden = child.name.startswith(".") or child.name in _IGNORED or child.is_symlink()
        if not hidden and (child.is_dir() or _is_zip(child)):
            yield child


def _is_zip(path: Path) -> bool:
    return path.suffix.lower() == ".zip" and _is_file(path)


def _name(folder: Path, submission: Path) -> str:
    relative = submission.relative_to(folder)
    name = relative.as_posix() if relative.parts else folder.resolve().name
    return blank_unprintable(name.removesuffix(submission.suffix) if _is_zip(submission) else name)


def _make_unique(found: Sequence[Submission]) -> list[Submission]:
    """Add numbers to names that several submissions share, such as mp1 of two students."""
    taken: set[str] = set()
    renamed = []
    for name, folder in found:
        free, number = name, 1
        while free in taken:
            number += 1
            free = f"{name}-{number}"
        taken.add(free)
        renamed.append(Submission(free, folder))
    return renamed


def unpack(archive: Path, folder: Path, skeleton: Path | None) -> Path:
    """Unpack a submission into the new `folder`; return the folder with its files.

    Raises `CannotGradeError` if the zip has several submissions or could be harmful.
    """
    limits = ZipLimits(members=MAX_FILES, unpacked=MAX_BYTES)
    try:
        open_tree(archive, limits).write(folder)
    except CannotGradeError as error:
        raise CannotGradeError(f"cannot be unpacked: {error}") from None
    found = submissions_inside(folder, skeleton)
    if len(found) > 1:
        raise CannotGradeError(
            f"holds {len(found)} submissions; unpack it and name the folder that it makes"
        )
    return found[0] if found else folder
