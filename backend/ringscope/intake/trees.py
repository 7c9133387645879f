"""The files of a folder, an archive or an upload as one tree, in which archives are folders."""

import os
import shutil
from collections.abc import Collection, Iterator, Mapping
from dataclasses import dataclass, field
from pathlib import Path
from typing import NamedTuple

from ringscope.intake.archives import (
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
from ringscope.intake.files import DiskFile, IntakeError, UserFile, is_of_the_machine

#: A folder with more files is an error: no class submits as many.
MAX_FILES = 500_000


class Member(NamedTuple):
    """Somebody who gets the grade of a submission; `id` is that of `platform`."""

    name: str
    id: str
    platform: str

    @property
    def key(self) -> tuple[str, str]:
        """What identifies the person. A name may change between two downloads; an id does not."""
        return self.platform if self.platform and self.id else self.name, self.id


class Student(NamedTuple):
    """Who made a submission, as a learning platform says; `id` is the platform's.

    members: those of a group, or the student as a roster has it.
    attempt: when it was handed in, as a text that sorts by time; "" if the platform does not say.
    task: the platform's title or id of the assignment, if it has attempts.
    """

    name: str
    id: str
    platform: str
    is_late: bool = False
    members: tuple[Member, ...] = ()
    attempt: str = ""
    task: str = ""

    @property
    def key(self) -> tuple[tuple[str, str], ...]:
        """What identifies all who get the grade."""
        return tuple(person.key for person in self.people)

    @property
    def people(self) -> tuple[Member, ...]:
        """All who get the grade."""
        return self.members or (Member(self.name, self.id, self.platform),)


@dataclass
class FileTree:
    """Files and folders by their paths, which have slashes and never lead out; the root is "".

    problems: why an archive or a linked folder within was not opened; it is an empty folder.
    notes: sentences that say what was assumed about a folder and all in it.
    students: by their folders, after `by_student`.
    downloads: the platform of each folder that is a download, after `by_student`.
    """

    files: dict[str, UserFile] = field(default_factory=dict)
    folders: set[str] = field(default_factory=set)
    problems: dict[str, str] = field(default_factory=dict)
    notes: dict[str, list[str]] = field(default_factory=dict)
    students: dict[str, Student] = field(default_factory=dict)
    downloads: dict[str, str] = field(default_factory=dict)

    def add(self, path: str, file: UserFile | None = None) -> None:
        """Add a file, or else a folder, and the folders above it."""
        if file is not None:
            self.files[path] = file
        self.folders.update(filter(None, upwards(path if file is None else parent_of(path))))

    def discard(self, path: str) -> None:
        """Take out a file, or a folder with all in it."""
        self.files = {one: file for one, file in self.files.items() if path not in upwards(one)}
        self.folders = {one for one in self.folders if path not in upwards(one)}

    def notes_on(self, path: str) -> list[str]:
        """Return the notes on `path` and on the folders above it."""
        return [note for folder in upwards(path) for note in self.notes.get(folder, ())]

    def write(self, target: Path, folder: str = "") -> None:
        """Write the files of `folder` as new files in `target`; raises `IntakeError`, `OSError`."""
        target.mkdir(parents=True, exist_ok=True)
        prefix = folder and f"{folder}/"
        for path, file in self.files.items():
            if path.startswith(prefix):
                copy = target / path.removeprefix(prefix)
                copy.parent.mkdir(parents=True, exist_ok=True)
                with file.open() as source, copy.open("xb") as written:
                    shutil.copyfileobj(source, written)
                if _is_executable(file):
                    copy.chmod(0o755)


def parent_of(path: str) -> str:
    """Return the folder of a path in a tree."""
    return path.rpartition("/")[0]


def upwards(path: str) -> Iterator[str]:
    """Yield a path in a tree and each folder above it, the root last."""
    while path:
        yield path
        path = parent_of(path)
    yield ""


def open_tree(path: Path, limits: ZipLimits | None = None, only: Collection[str] = ()) -> FileTree:
    """Return what is in a folder or archive, or else the one file; raises `IntakeError`, `OSError`.

    limits: for each archive on the disk.
    only: the entries of a folder that are read; none: all.
    """
    tree, limits = FileTree(), limits or ZipLimits()
    if path.is_dir():
        _add_folder(tree, path, only)
        for name, file in _archives(tree.files):
            _open_within(tree, name, Allowance(limits, file.size), 1, keep_ending=True)
    elif not path.exists():
        raise IntakeError("there is no such file or folder")
    elif not path.is_file():
        raise IntakeError("it is a pipe or device; write it to a file first")
    else:
        file = DiskFile(path)
        file.open().close()
        if is_archive(file, path.name):
            _unpack(tree, file, path.name, "", Allowance(limits, file.size), 1)
        else:
            tree.add(path.name, file)
    return tree


def uploaded_tree(files: Mapping[str, Path], limits: ZipLimits | None = None) -> FileTree:
    """Return the tree of uploaded files; an archive that comes alone is its root.

    files: by the name from the browser, which is never opened as a path.  limits: for all together.
    Raises `IntakeError` for a name that could be harmful, and if the only archive cannot be opened.
    """
    tree = FileTree()
    for given, path in files.items():
        name = clean_path(given)
        if not 0 < len(name) <= MAX_PATH or escapes_folder(given):
            raise IntakeError(
                f"the name {given[:100]!r} of an uploaded file is not a path within a folder"
            )
        if name in tree.files:
            raise IntakeError(f"two uploaded files are called {name[:100]!r}")
        if len(files) == 1 or not is_hidden(name):
            tree.add(name, DiskFile(path))
    allowance = Allowance(limits or ZipLimits(), sum(file.size for file in tree.files.values()))
    for name, file in _archives(tree.files):
        if len(files) > 1:
            _open_within(tree, name, allowance, 1)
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
            subfolders[:], names = {*subfolders}.intersection(only), [*{*names}.intersection(only)]
        subfolders[:] = sorted(name for name in subfolders if not is_hidden(name))
        here = Path(folder).relative_to(root)
        tree.folders.update((here / name).as_posix() for name in subfolders)
        for name in filter(lambda name: Path(folder, name).is_symlink(), subfolders):
            tree.problems[(here / name).as_posix()] = "it is a link, which is not followed"
        for name in sorted(name for name in names if not is_hidden(name)):
            path = Path(folder, name)
            tree.files[(here / name).as_posix()] = DiskFile(path, _links_outside(path, root))
        if len(tree.files) > MAX_FILES:
            raise IntakeError(f"it has more than {MAX_FILES:,} files; name a folder within it")


def _links_outside(path: Path, root: Path) -> bool:
    if not path.is_symlink():
        return False
    return not Path(os.path.realpath(path)).is_relative_to(os.path.realpath(root))


def _is_executable(file: UserFile) -> bool:
    if isinstance(file, ArchiveMember):
        return file.is_executable
    return isinstance(file, DiskFile) and os.access(file.path, os.X_OK)


def _archives(files: Mapping[str, UserFile]) -> list[tuple[str, UserFile]]:
    return [(path, file) for path, file in files.items() if is_archive(file, path)]


def _without_ending(tree: FileTree, path: str) -> str:
    """Return the path of an archive without `.zip` or the like, unless that is taken."""
    short = ARCHIVE_ENDING.sub("", path)
    return path if short in tree.files or short in tree.folders or is_hidden(short) else short


def _open_within(
    tree: FileTree, path: str, allowance: Allowance, depth: int, keep_ending: bool = False
) -> None:
    """Replace an archive in `tree` by its content, or by a problem: the others still count."""
    folder = path if keep_ending else _without_ending(tree, path)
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
        raise IntakeError(f"it has more than {allowance.limits.depth} levels of archives")
    if folder in tree.folders:
        raise IntakeError("it has the name of a folder beside it")
    members, notes = list_members(file, allowance)
    if notes:
        tree.notes[folder] = [f"{path.rpartition('/')[2]} {note}" for note in notes]
    if not members:
        tree.add(folder)
    added: dict[str, UserFile] = {}
    for member in members:
        place = (
            f"{folder}/{member.path}".lstrip("/") if member.path else _without_ending(tree, path)
        )
        tree.add(place, None if member.is_folder else member)
        if not member.is_folder:
            added[place] = member
    for place, _ in _archives(added):
        _open_within(tree, place, allowance, depth + 1)
