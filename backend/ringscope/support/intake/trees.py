"""Present a folder, an archive or an upload as one tree of files, in which archives are folders."""

import os
import re
import shutil
from collections.abc import Collection, Iterator, Mapping
from dataclasses import dataclass, field
from pathlib import Path
from posixpath import basename, dirname
from typing import NamedTuple

from ringscope.support.intake.archives import (
    ARCHIVE_ENDING,
    MAX_PATH,
    Allowance,
    ArchiveMember,
    ZipLimits,
    clean_path,
    escapes_folder,
    is_archive,
    is_hidden,
    list_members,
)
from ringscope.support.intake.files import DiskFile, IntakeError, UserFile, is_of_the_machine

#: The maximum number of files in an input folder. No real class submits this many.
MAX_FILES = 500_000
LINK_PROBLEM = "it is a link to something outside the archive; replace the link with its target"
_LOG_NAMES = r"create|delete|read|update|\w+failure"
_GRADED_NAME = re.compile(rf"(?i)mp[12]node\.(cpp|h)|mp[12][^.]*|makefile|({_LOG_NAMES})\.log")
_WORK_ENDINGS = (".cpp", ".py", ".log")


class Member(NamedTuple):
    """A person who gets the grade of a submission. `id` is the person's id on `platform`."""

    name: str
    id: str
    platform: str

    @property
    def key(self) -> tuple[str, str]:
        """A key that identifies the person: (platform, id) if both are known, else (name, id).

        The id is preferred because a name may change between two downloads.
        """
        return self.platform if self.platform and self.id else self.name, self.id


class Student(NamedTuple):
    """The student or group that made a submission.

    Attributes:
        id: The id on the learning platform, or "" if it is unknown.
        members: The members of a group, or the student as listed on the roster. It may be empty.
        attempt: A text that sorts in the order of submission, or "" if the platform shows none.
        task: A title or id of the download's assignment, or "" if it is unknown.
        home: The folder of this attempt in a platform's download, or "".
        hand_ins: The numbers of the grade book's hand-ins that contain this attempt, in order.
    """

    name: str
    id: str
    platform: str
    is_late: bool = False
    members: tuple[Member, ...] = ()
    attempt: str = ""
    task: str = ""
    home: str = ""
    hand_ins: tuple[int, ...] = ()

    @property
    def key(self) -> tuple[tuple[str, str], ...]:
        """A key that identifies the student or group. It has one entry for each person."""
        return tuple(person.key for person in self.people)

    @property
    def people(self) -> tuple[Member, ...]:
        """The people who get the grade: the members of the group, or the single student."""
        return self.members or (Member(self.name, self.id, self.platform),)


@dataclass
class FileTree:
    """Files and folders, by relative path. Paths use `/` and stay within the root, which is "".

    Attributes:
        problems: The reason why a nested archive or a link was not opened, by path. Each
            of these paths is listed as an empty folder.
        notes: Sentences about assumptions that apply to a folder and its content, by path.
        students: The owner of each student folder. `by_student` fills this in.
        downloads: The learning platform of each downloaded folder. `by_student` fills this in.
    """

    files: dict[str, UserFile] = field(default_factory=dict)
    folders: set[str] = field(default_factory=set)
    problems: dict[str, str] = field(default_factory=dict)
    notes: dict[str, list[str]] = field(default_factory=dict)
    students: dict[str, Student] = field(default_factory=dict)
    downloads: dict[str, str] = field(default_factory=dict)

    def add(self, path: str, file: UserFile | None = None) -> None:
        """Add `file` at `path`, or a folder if `file` is None. Parent folders are added too."""
        if file is not None:
            self.files[path] = file
        self.folders.update(filter(None, upwards(path if file is None else parent_of(path))))

    def discard(self, path: str) -> None:
        """Remove a file, or a folder and its content, from the tree."""
        self.files = {name: file for name, file in self.files.items() if path not in upwards(name)}
        self.folders = {folder for folder in self.folders if path not in upwards(folder)}

    def notes_on(self, path: str) -> list[str]:
        """Return the notes for `path` and its parent folders, such as a guessed encoding."""
        return [note for folder in upwards(path) for note in self.notes.get(folder, ())]

    def write(self, target: Path, folder: str = "") -> None:
        """Copy the files under `folder` to the directory `target`, keeping their relative paths.

        Raises `IntakeError` or `OSError` on failure, which includes a file that already exists.
        """
        target.mkdir(parents=True, exist_ok=True)
        prefix = folder and f"{folder}/"
        for path, file in self.files.items():
            if path.startswith(prefix):
                copy = target / path.removeprefix(prefix)
                copy.parent.mkdir(parents=True, exist_ok=True)
                with file.open() as source, copy.open("xb") as written:
                    shutil.copyfileobj(source, written)
                if is_executable(file):
                    copy.chmod(0o755)


def parent_of(path: str) -> str:
    """Return the parent folder of a path in a `FileTree`. The root is ""."""
    return path.rpartition("/")[0]


def upwards(path: str) -> Iterator[str]:
    """Yield `path` and then each of its parent folders, ending with the root, which is ""."""
    while path:
        yield path
        path = parent_of(path)
    yield ""


def open_tree(path: Path, limits: ZipLimits | None = None, only: Collection[str] = ()) -> FileTree:
    """Return the tree of a folder, an archive or a single file, with nested archives opened.

    Args:
        limits: The limits for unpacking. They apply separately to each archive on disk.
        only: If not empty, just these entries of the folder are read. Hidden ones are never read.

    Raises:
        IntakeError: If `path` is missing, too large, a pipe or device, or an unusable archive.
        OSError: If `path` is a file that cannot be read. An unreadable folder counts as empty.
    """
    tree = FileTree()
    limits = limits or ZipLimits()
    if path.is_dir():
        _add_folder(tree, path, only)
        for name, file in _archives(tree.files):
            _open_nested_archive(tree, name, Allowance(limits, file.size), 1, keep_ending=True)
    elif not path.exists():
        raise IntakeError("there is no such file or folder")
    elif not path.is_file():
        raise IntakeError(
            "this path is a pipe or a device, not a regular file; save the data in a file, and "
            "pass that file"
        )
    else:
        file = DiskFile(path)
        file.open().close()
        if is_archive(file, path.name):
            _unpack(tree, file, path.name, "", Allowance(limits, file.size), 1)
        else:
            tree.add(path.name, file)
    return tree


def uploaded_tree(files: Mapping[str, Path], limits: ZipLimits | None = None) -> FileTree:
    """Return the tree of uploaded files. If the upload is one archive, its content is the root.

    Args:
        files: The stored files, by the name that the browser sent. That name is never opened.
        limits: The limits for unpacking. They apply to all archives together.

    Raises:
        IntakeError: If a name is unsafe or repeated, or if the only file is an unusable archive.
    """
    tree = FileTree()
    for given, path in files.items():
        name = clean_path(given)
        if not 0 < len(name) <= MAX_PATH or escapes_folder(given):
            raise IntakeError(
                f"cannot upload {given[:100]!r}: the file name must be a relative path inside the "
                "folder"
            )
        if name in tree.files:
            raise IntakeError(f"two uploaded files are called {name[:100]!r}")
        if len(files) == 1 or not is_hidden(name):
            tree.add(name, DiskFile(path))
    allowance = Allowance(limits or ZipLimits(), sum(file.size for file in tree.files.values()))
    for name, file in _archives(tree.files):
        if len(files) > 1:
            _open_nested_archive(tree, name, allowance, 1)
        else:
            tree = FileTree()
            try:
                _unpack(tree, file, name, "", allowance, 1)
            except IntakeError as error:
                raise IntakeError(f"the archive {name} cannot be opened: {error}") from None
    return tree


def _add_folder(tree: FileTree, root: Path, only: Collection[str]) -> None:
    for folder, subfolders, names in os.walk(root):
        if only and Path(folder) == root:
            subfolders[:] = set(subfolders).intersection(only)
            names = list(set(names).intersection(only))
        subfolders[:] = sorted(name for name in subfolders if not is_hidden(name))
        here = Path(folder).relative_to(root)
        tree.folders.update((here / name).as_posix() for name in subfolders)
        for name in filter(lambda name: Path(folder, name).is_symlink(), subfolders):
            tree.problems[(here / name).as_posix()] = (
                "this path is a symbolic link to a folder, and Ringscope does not follow such links"
            )
        for name in sorted(name for name in names if not is_hidden(name)):
            path = Path(folder, name)
            tree.files[(here / name).as_posix()] = DiskFile(path, _links_outside(path, root))
        if len(tree.files) > MAX_FILES:
            raise IntakeError(f"it has more than {MAX_FILES:,} files; pass one of its subfolders")


def _links_outside(path: Path, root: Path) -> bool:
    if not path.is_symlink():
        return False
    return not Path(os.path.realpath(path)).is_relative_to(os.path.realpath(root))


def is_executable(file: UserFile) -> bool:
    """Return whether `file` has the permission to be executed."""
    if isinstance(file, ArchiveMember):
        return file.is_executable
    return isinstance(file, DiskFile) and os.access(file.path, os.X_OK)


def _archives(files: Mapping[str, UserFile]) -> list[tuple[str, UserFile]]:
    return [(path, file) for path, file in files.items() if is_archive(file, path)]


def _unpacked_path(tree: FileTree, path: str) -> str:
    """Return the path for the content of the archive `path`, such as `ann` for `ann.zip`.

    The extension stays if the shorter path is taken, or is one to ignore, such as `__MACOSX`.
    """
    short = ARCHIVE_ENDING.sub("", path)
    return path if short in tree.files or short in tree.folders or is_hidden(short) else short


def _open_nested_archive(
    tree: FileTree, path: str, allowance: Allowance, depth: int, keep_ending: bool = False
) -> None:
    """Replace the archive at `path` in `tree` by a folder with its content.

    With `keep_ending`, the folder's name keeps the archive's extension. An unusable archive is
    recorded in `tree.problems`, so that the other files can still be read.
    """
    folder = path if keep_ending else _unpacked_path(tree, path)
    try:
        _unpack(tree, tree.files.pop(path), path, folder, allowance, depth)
    except (IntakeError, OSError) as error:
        if is_of_the_machine(error):
            raise
        tree.add(folder)
        tree.problems[folder] = getattr(error, "strerror", None) or str(error)


def _unpack(
    tree: FileTree, file: UserFile, path: str, folder: str, allowance: Allowance, depth: int
) -> None:
    """Add the members of the archive at `path` to `folder`."""
    if depth > allowance.limits.depth:
        raise IntakeError(f"it has archives nested more than {allowance.limits.depth} levels deep")
    if folder in tree.folders:
        raise IntakeError("the archive has the same name as a folder next to it")
    members, notes = list_members(file, allowance)
    if notes:
        tree.notes[folder] = [f"{path.rpartition('/')[2]} {note}" for note in notes]
    if not members:
        tree.add(folder)
    added: dict[str, UserFile] = {}
    links = []
    for member in members:
        if member.path:
            member_path = f"{folder}/{member.path}".lstrip("/")
        else:
            member_path = _unpacked_path(tree, path)
        if member.is_broken_link:
            links.append(member_path)
            continue
        tree.add(member_path, None if member.is_folder else member)
        if not member.is_folder:
            added[member_path] = member
    for link in list_links_to_work(links, added):
        tree.add(link)
        tree.problems[link] = LINK_PROBLEM
    for member_path, _ in _archives(added):
        _open_nested_archive(tree, member_path, allowance, depth + 1)


# Decide which links in an archive staff must know about, if their targets are not in it. Most such
# links belong to tools, such as `venv/bin/python`, and are skipped. But if a link stands for the
# student's work, skipping it would give a low grade without a reason.


def list_links_to_work(links: Collection[str], files: Collection[str]) -> list[str]:
    """Return the `links` that may stand for submitted work. `files` are the archive's real files.

    These are the links with a name that the grader looks for, and those with no real work beside
    them.
    """
    folders_with_work = {dirname(path) for path in files if _is_work(path)} if links else set()
    return [
        path
        for path in links
        if not folders_with_work
        or _GRADED_NAME.fullmatch(basename(path))
        or ARCHIVE_ENDING.search(path)
        or (_is_work(path) and dirname(path) not in folders_with_work)
    ]


def _is_work(path: str) -> bool:
    return path.endswith(_WORK_ENDINGS) or ARCHIVE_ENDING.search(path) is not None
