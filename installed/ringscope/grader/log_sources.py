"""Logs in files, folders and zips.  Zips may be uploads of strangers.

Zips are not unpacked to the disk.  Their members are read as streams, up to the size in the zip's
directory, which has been checked.  Zip bombs and paths that lead out of the zip are rejected.
"""

import os
import re
import stat
import zipfile
import zlib
from collections import Counter
from collections.abc import Collection, Mapping
from functools import lru_cache
from pathlib import Path, PurePosixPath
from typing import IO, BinaryIO, NamedTuple, Protocol, cast

import msgspec

#: A folder with more files is an error: no class submits as many.
MAX_FILES = 500_000
_METHODS = (zipfile.ZIP_STORED, zipfile.ZIP_DEFLATED)
_ENCRYPTED = 0x1
_BROKEN = (zipfile.BadZipFile, zlib.error, EOFError, NotImplementedError, RuntimeError, ValueError)
_DRIVE = re.compile(r"[A-Za-z]:")


class CannotGradeError(ValueError):
    """A log, submission or archive cannot be graded; the message says why, in one sentence."""


class LogFile(Protocol):
    """A log that can be opened, wherever it is stored."""

    @property
    def size(self) -> int:
        """Size in bytes, 0 if unknown."""

    def open(self) -> BinaryIO:
        """Open it for reading; raises `CannotGradeError` or `OSError`."""


class SourceTree(NamedTuple):
    """The content of a folder or zip: logs by path, and the paths of folders and zips in it.

    label: name for messages.
    """

    label: str
    logs: Mapping[str, LogFile]
    folders: Collection[str] = ()
    archives: Collection[str] = ()


# --- folders --------------------------------------------------------------------------------------


class DiskLog(msgspec.Struct, frozen=True):
    """A log that is a file.  `is_outside`: a symbolic link that leads out of the folder."""

    path: Path
    is_outside: bool = False

    @property
    def size(self) -> int:
        """Size in bytes, 0 if unknown."""
        try:
            return self.path.stat().st_size
        except OSError:
            return 0

    def open(self) -> BinaryIO:
        """Open it for reading; raises `CannotGradeError` if it is not a file, or `OSError`."""
        if self.is_outside:
            raise CannotGradeError(f"{self.path.name} is a link that leads out of the folder")
        if not stat.S_ISREG(self.path.stat().st_mode):
            raise CannotGradeError(f"{self.path.name} is not a file")
        return open(self.path, "rb")


def folder_tree(root: Path) -> SourceTree:
    """Return the content of a folder; raises `CannotGradeError` if it has too many files."""
    logs: dict[str, LogFile] = {}
    folders: list[str] = []
    archives: list[str] = []
    files = 0
    for folder, subfolders, names in os.walk(root):
        subfolders[:] = sorted(name for name in subfolders if not is_hidden(name))
        here = Path(folder).relative_to(root)
        # A folder called read.log counts as a log, so that its grade reports the mistake.
        names += [name for name in subfolders if name.lower().endswith(".log")]
        files += len(names)
        if files > MAX_FILES:
            raise CannotGradeError(
                f"it has more than {MAX_FILES:,} files; name the folder of the logs"
            )
        for name in sorted(name for name in names if not is_hidden(name)):
            path = (here / name).as_posix()
            if name.lower().endswith(".log"):
                logs[path] = DiskLog(root / path, _links_outside(root / path, root))
            elif name.lower().endswith(".zip"):
                archives.append(path)
        folders += ((here / name).as_posix() for name in subfolders)
    return SourceTree(str(root), logs, folders, archives)


def is_hidden(path: str) -> bool:
    """Return whether a path belongs to the system or a tool, and not to a submission."""
    return any(part.startswith(".") or part == "__MACOSX" for part in path.split("/"))


def _links_outside(path: Path, root: Path) -> bool:
    if not path.is_symlink():
        return False
    return not Path(os.path.realpath(path)).is_relative_to(os.path.realpath(root))


# --- zips -----------------------------------------------------------------------------------------


class ZipLimits(NamedTuple):
    """Limits for a zip; the defaults are enough for the logs of a large class.

    members: their number.
    unpacked: size of all members, in bytes.
    ratio: of unpacked to packed size, checked if more than `harmless` bytes are unpacked.  Logs
    have ratios of ten to twenty.
    """

    members: int = 200_000
    unpacked: int = 4 << 30
    ratio: int = 250
    harmless: int = 64 << 20


class ZippedLog(msgspec.Struct, frozen=True):
    """A log that is a member of a zip."""

    archive: Path
    member: str
    size: int

    def open(self) -> BinaryIO:
        """Open it for reading; raises `CannotGradeError` if the zip is damaged."""
        if self.member.endswith("/"):
            raise CannotGradeError(f"{self.member} is a folder, not a file")
        try:
            return cast(BinaryIO, _Member(_open_zip(self.archive).open(self.member)))
        except _BROKEN as error:
            raise CannotGradeError(f"{self.member} cannot be unpacked: {error}") from None


class _Member:
    """A member of a zip; errors while reading it are raised as `CannotGradeError`."""

    def __init__(self, file: IO[bytes]) -> None:
        self._file = file

    def read(self, size: int = -1) -> bytes:
        try:
            return self._file.read(size)
        except _BROKEN as error:
            raise CannotGradeError(f"{self._file.name} cannot be unpacked: {error}") from None

    def __enter__(self) -> "_Member":
        return self

    def __exit__(self, *exception: object) -> None:
        self._file.close()


def looks_like_zip(path: Path) -> bool:
    """Return whether a file has the name or the first bytes of a zip."""
    with open(path, "rb") as file:
        return path.suffix.lower() == ".zip" or file.read(4) == b"PK\x03\x04"


def zip_tree(archive: Path, label: str, limits: ZipLimits | None = None) -> SourceTree:
    """Return the content of a zip; zips inside it are not opened.

    Raises `CannotGradeError` if it cannot be read, is encrypted, or could be harmful: too large
    when unpacked, paths that lead out of it, links, the same name twice.
    """
    try:
        members = _open_zip(archive).infolist()
    except _BROKEN as error:
        raise CannotGradeError(f"it is not a zip that can be read: {error}") from None
    _check_size(members, limits or ZipLimits())
    for member in members:
        _check_member(member)
    for name, times in Counter(_path(member).casefold() for member in members).items():
        if times > 1:
            raise CannotGradeError(f"it has {times} members called {_quote(name)}")
    visible = {_path(member): member for member in members if not is_hidden(_path(member))}
    logs: dict[str, LogFile] = {
        path: ZippedLog(archive, member.filename, member.file_size)
        for path, member in visible.items()
        if path.lower().endswith(".log")
    }
    folders = {str(above) for path in visible for above in PurePosixPath(path).parents}
    folders |= {path for path, member in visible.items() if member.is_dir()}
    archives = [path for path in visible if path.lower().endswith(".zip")]
    return SourceTree(label, logs, folders - {"."}, archives)


def _open_zip(archive: Path) -> zipfile.ZipFile:
    status = archive.stat()
    return _cached_zip(archive, status.st_mtime_ns, status.st_size)


@lru_cache(maxsize=2)
def _cached_zip(archive: Path, modified: int, size: int) -> zipfile.ZipFile:
    # Reading the directory of a zip takes long for a large class.
    return read_zip(archive)


def read_zip(archive: Path) -> zipfile.ZipFile:
    """Open a zip.  macOS and Linux write its names in UTF-8 without the flag that says so."""
    try:
        return zipfile.ZipFile(archive, metadata_encoding="utf-8")
    except UnicodeDecodeError:
        return zipfile.ZipFile(archive)


def _check_size(members: list[zipfile.ZipInfo], limits: ZipLimits) -> None:
    if len(members) > limits.members:
        raise CannotGradeError(f"it has {len(members):,} members, more than {limits.members:,}")
    unpacked = sum(member.file_size for member in members)
    if unpacked > limits.unpacked:
        raise CannotGradeError(f"it unpacks to {unpacked:,} bytes, more than {limits.unpacked:,}")
    packed = sum(member.compress_size for member in members)
    if unpacked > limits.harmless and unpacked > limits.ratio * packed:
        raise CannotGradeError(
            f"it unpacks to {unpacked:,} bytes from {packed:,}, as a zip bomb does"
        )


def _check_member(member: zipfile.ZipInfo) -> None:
    name = member.orig_filename
    if escapes_folder(name):
        raise CannotGradeError(f"its member {_quote(name)} leads out of it")
    if stat.S_ISLNK(member.external_attr >> 16):
        raise CannotGradeError(f"its member {_quote(name)} is a link")
    if member.flag_bits & _ENCRYPTED:
        raise CannotGradeError(f"its member {_quote(name)} is encrypted")
    if member.compress_type not in _METHODS:
        raise CannotGradeError(
            f"its member {_quote(name)} is packed in a way that is not supported"
        )


def escapes_folder(name: str) -> bool:
    """Return whether the path of a file in a zip or upload leads out of it."""
    parts = name.replace("\\", "/").split("/")
    return name.startswith(("/", "\\")) or bool(_DRIVE.match(name)) or ".." in parts or "\0" in name


def _path(member: zipfile.ZipInfo) -> str:
    """Return the path of a member with slashes; some Windows tools write backslashes."""
    return member.filename.replace("\\", "/").rstrip("/")


def _quote(name: str) -> str:
    return repr(name if len(name) <= 100 else name[:100] + "…")
