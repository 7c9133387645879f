"""Fill the folder in which a submission is built or run. Only regular files are copied."""

import os
import stat
from collections.abc import Iterable, Iterator, Sequence
from io import BytesIO
from pathlib import Path
from posixpath import basename
from typing import BinaryIO, NamedTuple

from ringscope.checking.course.official import Assignment
from ringscope.grading.submissions.programs.submission import (
    MAKEFILES,
    SOLUTION,
    Files,
    Skeleton,
    files_found,
)
from ringscope.peers.cpp.folder import included
from ringscope.peers.cpp.hand_in import SUBMITTED_FILES
from ringscope.simulation.scenario import Scenario
from ringscope.support.intake.files import DiskFile, IntakeError, UserFile
from ringscope.support.intake.trees import FileTree
from ringscope.support.phrasing import join_words

#: Files larger than `MAX_FILE` bytes are not copied. A submission with more than `MAX_BYTES` bytes
#: or `MAX_FILES` files cannot be graded.
MAX_FILE = 50 << 20
MAX_BYTES = 200 << 20
MAX_FILES = 10_000
_SOURCES = (".h", ".hh", ".hpp", ".hxx", ".inc", ".inl", ".ipp", ".tpp", ".cpp", ".cc", ".cxx")


class IncompleteError(IntakeError):
    """A submission was read successfully, but contains no program that the course accepts."""


class MemoryFile(NamedTuple):
    """A file that Ringscope adds to its copy of a student's folder."""

    content: bytes

    @property
    def size(self) -> int:
        """The size in bytes."""
        return len(self.content)

    def open(self) -> BinaryIO:
        """Return a stream of the content."""
        return BytesIO(self.content)


def files_to_build(own: Files, kind: Assignment | None, skeleton: Skeleton) -> Files:
    """Combine a student's files `own` with the starter code `skeleton`, ready for building.

    Without a skeleton, the result has only the student's files. Otherwise it has:

    - the skeleton's files,
    - the student's MP1Node and MP2Node files, which replace those of the skeleton,
    - the student's other sources that these files include, if the skeleton lacks them.

    Raises:
        IncompleteError: There is neither a Makefile nor a skeleton. Or there is a skeleton, but the
            student's solution is missing.
        IntakeError: `kind` is None, so the assignment is unknown.
    """
    own = _regular_files(own)
    has_makefile = any(name in own for name in MAKEFILES)
    if not skeleton and not has_makefile:
        has_sources = any(name in own for name in SUBMITTED_FILES)
        hint = "; --skeleton adds the assignment's own files" if has_sources else ""
        raise IncompleteError(f"there is no Makefile; {files_found(own)}{hint}")
    if kind is None:
        raise IntakeError(
            "cannot tell which assignment this is, because the submission has neither "
            "MP1Node.cpp nor MP2Node.cpp, and its scenarios do not identify an assignment; "
            f"{files_found(own)}; specify the assignment with --kind"
        )
    if not skeleton:
        return own
    if SOLUTION[kind] not in own:
        raise IncompleteError(f"{describe_missing(SOLUTION[kind], own)}; {files_found(own)}")
    given = skeleton.get(kind) or next(iter(skeleton.values()))
    return _regular_files(given) | _take_from_student(own, given)


def _take_from_student(own: Files, given: Files) -> dict[str, UserFile]:
    """Return the solution files in `own`, and the sources that they include but `given` lacks."""
    solution = {name: own[name] for name in SUBMITTED_FILES if name in own}
    given_names = {basename(name) for name in given}
    # Take only source files from the student, and in particular never a Makefile.
    allowed = {
        name: file
        for name, file in own.items()
        if name.endswith(_SOURCES) and basename(name) not in given_names
    }
    allowed |= solution
    needed = {name for root in solution for name in included_files(root, allowed)}
    return solution | {name: own[name] for name in sorted(needed)}


def describe_missing(name: str, submitted: Files) -> str:
    """Say that the file `name` is missing from a program, given the files that were `submitted`."""
    is_elsewhere = name in map(basename, submitted)
    return f"{name} {'is not in the graded folder' if is_elsewhere else 'was not submitted'}"


def included_files(root: str, files: Files) -> Iterator[str]:
    """Yield the file name `root`, and the names in `files` that it reaches through `#include`."""
    return included(root, files, lambda name: source_text(files[name]))


def skeleton_notes(own: Files, files: Files) -> list[str]:
    """Return a note on the solution files that the starter code has supplied, if there are any.

    `files` is the result of merging the student's `own` files with the course's starter code.
    """
    from_skeleton = [name for name in SUBMITTED_FILES if name in files and name not in own]
    note = (
        "These files are not in the graded folder, so the skeleton's versions were used: "
        f"{join_words(from_skeleton)}."
    )
    return [note] if from_skeleton else []


def source_text(file: UserFile) -> str:
    """Return the text of a C++ source file, decoded as UTF-8 with invalid bytes replaced."""
    with file.open() as opened:
        return opened.read().decode("utf-8-sig", "replace")


def write_files(files: Files, target: Path) -> None:
    """Write the regular files among `files` into the empty folder `target`.

    Raises `IntakeError` if they are too many or too large in total, and `OSError` if writing fails.
    """
    FileTree(files_to_copy(files)).write(target)


def files_to_copy(files: Files) -> dict[str, UserFile]:
    """Return the regular files among `files` that have at most `MAX_FILE` bytes.

    Raises `IntakeError` if they are too many or too large in total.
    """
    plain = _regular_files(files)
    _check_size(len(plain), sum(file.size for file in plain.values()))
    return plain


def _regular_files(files: Files) -> dict[str, UserFile]:
    """Return `files` without devices, pipes, oversized files and links that leave the folder."""
    return {path: file for path, file in files.items() if _is_regular(file)}


def _is_regular(file: UserFile) -> bool:
    if file.size > MAX_FILE:
        return False
    if isinstance(file, DiskFile):
        return file.path.is_file() and not file.is_outside
    return True


def _check_size(files: int, size: int) -> None:
    if size > MAX_BYTES or files > MAX_FILES:
        raise IntakeError(
            f"there are more than {MAX_FILES} files or more than {MAX_BYTES >> 20} MB, which is "
            "too much for a submission"
        )


def install_scenarios(folder: Path, scenarios: Iterable[Scenario]) -> None:
    """Write each scenario to `folder`/testcases/NAME.conf.

    No untrusted program may have run in `folder` yet, since links in it would be followed.
    """
    testcases = folder / "testcases"
    if testcases.exists() and not testcases.is_dir():
        testcases.unlink()
    testcases.mkdir(exist_ok=True)
    for scenario in scenarios:
        (testcases / f"{scenario.name}.conf").write_bytes(scenario.text.encode())


def copy_tree(source: Path, target: Path, without: Sequence[str] = ()) -> None:
    """Copy the regular files of the folder `source` to `target`.

    This skips hidden folders, links that leave `source`, files above `MAX_FILE` bytes, and names
    that end with one of `without`. Raises `IntakeError` for more than `MAX_FILES` files or
    `MAX_BYTES` bytes.
    """
    origin = source.resolve()
    size = files = 0
    for folder, subfolders, names in os.walk(source):  # does not follow links to folders
        subfolders[:] = [
            name for name in subfolders if not name.startswith(".") and name != "__MACOSX"
        ]
        here = target / Path(folder).relative_to(source)
        here.mkdir(exist_ok=True)
        for name in names:
            path = Path(folder, name)
            if path.name.endswith(tuple(without)) or not _is_copied(path, origin):
                continue
            size += path.stat().st_size
            files += 1
            _check_size(files, size)
            _copy_file(path, here / name)


def _is_copied(path: Path, origin: Path) -> bool:
    """Return whether `path` is a plain file of at most `MAX_FILE` bytes within `origin`."""
    if path.is_symlink() and not path.resolve().is_relative_to(origin):
        return False
    return path.is_file() and path.stat().st_size <= MAX_FILE


def _copy_file(source: Path, target: Path) -> None:
    target.write_bytes(source.read_bytes())
    target.chmod(0o755 if source.stat().st_mode & stat.S_IXUSR else 0o644)
