"""List and read the members of untrusted zip files, tar files and compressed files.

A member is never extracted under its own name. It is read as a stream, up to the size in the zip's
directory, which is checked against `ZipLimits` first. Other formats have no directory, so they are
first repacked as a temporary zip.

A zip is refused if it uses a compression method other than deflate.
"""

import importlib
import posixpath
import re
import shutil
import stat
import tarfile
import tempfile
import unicodedata
import weakref
import zipfile
from collections import Counter
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager
from functools import lru_cache
from io import SEEK_CUR, SEEK_SET, BufferedReader, BytesIO, RawIOBase
from typing import IO, Any, BinaryIO, NamedTuple

from ringscope.support.intake.decoding import find_encoding
from ringscope.support.intake.files import (
    ARCHIVE_FORMATS,
    DiskFile,
    IntakeError,
    UserFile,
    format_of,
    head_of,
    is_of_the_machine,
)

ARCHIVE_ENDING = re.compile(
    r"(?<=[^/])(\.(zip|tar|t?gz|t?bz2|t?xz|rar|7z|zst)){1,3}$", re.IGNORECASE
)
#: The longest path in an archive or upload, in characters.
MAX_PATH = 1_000
#: The module that reads each compression format. Some builds of Python lack some of them.
_COMPRESSIONS = {"a gzip": "gzip", "a bzip2": "bz2", "an xz": "lzma"}
_UNSUPPORTED_FORMATS = ("a rar", "a 7z", "a zstd")
#: The allowed compression methods. With others, `zipfile` unpacks a whole block at once, however
#: large it becomes.
_METHODS = (zipfile.ZIP_STORED, zipfile.ZIP_DEFLATED)
_ENCRYPTED = 0x1
_UTF8_NAME = 0x800
#: The encoding of names that are not UTF-8. Windows writes it in Western Europe. It also has all
#: accented letters of CP437, which Windows writes in the USA, and which `zipfile` would assume.
_WINDOWS_NAMES = "CP850"
#: The member name that is given to the content of a compressed file, such as `dbg.log.gz`.
_CONTENT = "."
_BLOCK_BYTES = 1 << 16


class ZipLimits(NamedTuple):
    """Limits for unpacking an archive, including nested archives. The defaults fit a large class.

    Attributes:
        members: The maximum number of members.
        unpacked: The maximum total size of the members, in bytes.
        ratio: The maximum ratio of unpacked to packed size. Logs have a ratio of 10 to 20.
        harmless: Up to this many unpacked bytes, the ratio is not checked.
        depth: The maximum nesting depth of archives.
    """

    members: int = 200_000
    unpacked: int = 4 << 30
    ratio: int = 250
    harmless: int = 64 << 20
    depth: int = 5


class Allowance:
    """Counts unpacked members and bytes, and enforces `ZipLimits` on the totals.

    `packed` is the size of the archives in bytes, which is used to check the compression ratio.
    """

    def __init__(self, limits: ZipLimits, packed: int) -> None:
        self.limits = limits
        self._packed = packed
        self._members = self._unpacked = 0

    def take(self, members: int, size: int) -> None:
        """Add `members` and `size` bytes to the totals.

        Raises `IntakeError`, and leaves the totals unchanged, if this would exceed a limit.
        """
        limits = self.limits
        members = self._members + members
        size = self._unpacked + size
        if members > limits.members:
            raise IntakeError(
                f"it has {members:,} files and folders, but the limit is {limits.members:,}"
            )
        if size > limits.unpacked:
            raise IntakeError(f"it unpacks to {size:,} bytes, but the limit is {limits.unpacked:,}")
        if size > max(limits.harmless, limits.ratio * self._packed):
            raise IntakeError(
                f"it grows from {self._packed:,} to {size:,} bytes when unpacked, so it may be a "
                "zip bomb (an archive made to fill the disk)"
            )
        self._members = members
        self._unpacked = size


class _Archive(NamedTuple):
    """An archive file, which also serves as the cache key for `_as_zip`.

    `version` is the modification time and size, so that a replaced file gets a new key.
    """

    file: UserFile
    version: tuple[int, int]
    limits: ZipLimits


class ArchiveMember(NamedTuple):
    """A file or folder in an archive. `member_index` is its index in the archive's directory.

    `is_broken_link` marks a link whose target is not in the archive. It cannot be opened.
    """

    archive: _Archive
    member_index: int
    path: str
    size: int
    is_folder: bool
    is_executable: bool
    is_broken_link: bool = False

    def open(self) -> BinaryIO:
        """Open the member for reading. Raises `IntakeError` for a folder or a damaged archive."""
        if self.is_folder:
            raise IntakeError(f"{self.path}/ is a folder, not a file")
        if self.is_broken_link:
            raise IntakeError(f"{self.path} is a link to something outside the archive")
        problem = f"{self.path or 'it'} cannot be unpacked"
        with _report_damage_as(problem):
            opened = _as_zip(self.archive)
            return BufferedReader(
                _MemberStream(opened.open(opened.filelist[self.member_index]), problem)
            )


def is_archive(file: UserFile, name: str) -> bool:
    """Return whether a file is an archive, judging by its first bytes.

    A file with an archive's extension in `name` also counts, unless it contains lines of text.
    """
    head = head_of(file)
    if format_of(head) in ARCHIVE_FORMATS:
        return True
    return bool(ARCHIVE_ENDING.search(name)) and (b"\0" in head or b"\n" not in head.strip())


def list_members(file: UserFile, allowance: Allowance) -> tuple[list[ArchiveMember], list[str]]:
    """Return an archive's members, except hidden ones, and a note if a zip's encoding was guessed.

    A compressed file such as `dbg.log.gz` has one member, whose path is empty. A link to a file in
    the archive becomes a copy of that file, and a link to one of its folders is left out.

    Raises:
        IntakeError: If the archive is unreadable, encrypted or exceeds `allowance`, or if a path
            leads outside it. A zip is also refused if it has a duplicate name.
    """
    format_name = format_of(head_of(file)) or "a zip"
    if format_name in _UNSUPPORTED_FORMATS:
        raise IntakeError(
            f"it is {format_name} archive, which Ringscope cannot open; unpack it, or make a zip"
        )
    modified = file.path.stat().st_mtime_ns if isinstance(file, DiskFile) else 0
    archive = _Archive(file, (modified, file.size), allowance.limits)
    with _report_damage_as(f"this file cannot be read as {format_name} file"):
        opened = _as_zip(archive)
        entries = opened.filelist
        allowance.take(len(entries), sum(entry.file_size for entry in entries))
    members = []
    for index, entry in enumerate(entries):
        # `zipfile` cuts a name at a NUL, which must be refused instead.
        name = entry.orig_filename if "\0" in entry.orig_filename else entry.filename
        if escapes_folder(name):
            raise IntakeError(f"the path {_quote(name)} in the archive points outside the archive")
        path = clean_path(name)
        is_folder = name.endswith(("/", "\\"))
        if not is_hidden(path) and (path or (len(entries) == 1 and not is_folder)):
            _check_entry(entry, name)
            is_executable = bool(entry.external_attr >> 16 & stat.S_IXUSR)
            members.append(
                ArchiveMember(archive, index, path, entry.file_size, is_folder, is_executable)
            )
    if any(map(_is_link, entries)):
        members = list(_follow_links(members, entries, allowance))
    for name, times in Counter(member.path for member in members).items():
        if times > 1:
            raise IntakeError(f"it has {times} entries called {_quote(name)}")
    encoding = opened.metadata_encoding  # type: ignore[attr-defined]  # The stubs lack it.
    if encoding == _WINDOWS_NAMES and any(map(_has_guessed_name, entries)):
        guess = f"does not state the encoding of its file names, so they were read as {encoding}"
        return members, [guess]
    return members, []


def _is_link(entry: zipfile.ZipInfo) -> bool:
    return stat.S_ISLNK(entry.external_attr >> 16)


def _follow_links(
    members: list[ArchiveMember], entries: list[zipfile.ZipInfo], allowance: Allowance
) -> Iterator[ArchiveMember]:
    targets = {
        member.path: member for member in members if not _is_link(entries[member.member_index])
    }
    for member in members:
        if member.is_folder or not _is_link(entries[member.member_index]):
            yield member
            continue
        with member.open() as stream:
            linked = unicodedata.normalize("NFC", stream.read(MAX_PATH).decode(errors="replace"))
        path = posixpath.normpath(posixpath.join(posixpath.dirname(member.path), linked))
        if (target := targets.get(path)) is None:
            yield member._replace(is_broken_link=True)
        elif not target.is_folder:
            allowance.take(0, target.size)
            yield target._replace(path=member.path)


# --- names ----------------------------------------------------------------------------------------


def escapes_folder(name: str) -> bool:
    """Return whether a path from an archive or upload is absolute, or has a `..` part or a NUL."""
    is_absolute = re.match(r"[/\\].|[A-Za-z]:", name, re.DOTALL)
    return bool(is_absolute) or ".." in re.split(r"[/\\]", name) or "\0" in name


def clean_path(name: str) -> str:
    """Normalise a path to forward slashes, no empty or `.` parts, and Unicode form NFC.

    NFC is needed because macOS stores an accented letter as two characters.
    """
    parts = re.split(r"[/\\]", unicodedata.normalize("NFC", name))
    return "/".join(part for part in parts if part not in ("", "."))


def is_hidden(path: str) -> bool:
    """Return whether any part of a path starts with a dot or is `__MACOSX`."""
    return any(part.startswith(".") or part == "__MACOSX" for part in path.split("/"))


def _has_guessed_name(entry: zipfile.ZipInfo) -> bool:
    # The two names differ if `zipfile` has found the name in Unicode in an extra field.
    is_stated = entry.flag_bits & _UTF8_NAME or entry.filename != entry.orig_filename
    return not is_stated and not entry.filename.isascii()


def _check_entry(entry: zipfile.ZipInfo, name: str) -> None:
    for is_wrong, reason in (
        (len(name) > MAX_PATH, f"has a name of more than {MAX_PATH:,} characters"),
        (entry.flag_bits & _ENCRYPTED, "is encrypted"),
        (entry.compress_type not in _METHODS, "uses a compression method that is not supported"),
    ):
        if is_wrong:
            raise IntakeError(f"its entry {_quote(name)} {reason}")


def _quote(name: str) -> str:
    return repr(name if len(name) <= 100 else name[:100] + "…")


# --- content --------------------------------------------------------------------------------------


@contextmanager
def _report_damage_as(problem: str) -> Iterator[None]:
    """Turn errors caused by damaged data into an `IntakeError` that starts with `problem`."""
    try:
        yield
    except IntakeError:
        raise
    except Exception as error:  # The archive libraries raise many types for damaged data.
        if is_of_the_machine(error):
            raise
        raise IntakeError(f"{problem}: {error}") from None


class _MemberStream(RawIOBase):
    def __init__(self, stream: IO[bytes], problem: str) -> None:
        self._stream = stream
        self._problem = problem

    def readable(self) -> bool:
        return True

    def readinto(self, buffer: Any) -> int:
        with _report_damage_as(self._problem):
            data = self._stream.read(len(buffer))
        buffer[: len(data)] = data
        return len(data)

    def close(self) -> None:
        self._stream.close()
        super().close()


class _ClosedBetweenReads(RawIOBase):
    """A stream that opens its file for each read, and closes it again.

    Archives stay in a cache for a long time, and Windows cannot replace or delete an open file.
    """

    def __init__(self, file: DiskFile) -> None:
        self._file = file
        self._position = 0

    def readable(self) -> bool:
        return True

    def seekable(self) -> bool:
        return True

    def seek(self, offset: int, whence: int = SEEK_SET, /) -> int:
        if whence != SEEK_SET:
            offset += self._position if whence == SEEK_CUR else self._file.size
        if offset < 0:
            raise OSError("the file is too short")
        self._position = offset
        return offset

    def readinto(self, buffer: Any) -> int:
        with self._file.path.open("rb", buffering=0) as stream:
            stream.seek(self._position)
            count = stream.readinto(buffer) or 0
        self._position += count
        return count


class _TarStream(BufferedReader):
    """A stream that refuses large reads, so a forged tar header cannot exhaust the memory."""

    def read(self, size: int | None = -1, /) -> bytes:
        if size is None or not 0 <= size <= _BLOCK_BYTES:
            raise tarfile.ReadError("a header is too long")
        return super().read(size)


@lru_cache(maxsize=8)  # Opening the archive of a large class is slow.
def _as_zip(archive: _Archive) -> zipfile.ZipFile:
    format_name = format_of(head_of(archive.file))
    is_zip = format_name not in ("a tar", *_COMPRESSIONS)
    with ExitStack() as files:
        if is_zip and isinstance(archive.file, DiskFile):
            archive.file.open().close()  # This raises for a device, or a link that leads outside.
            seekable: IO[bytes] = BufferedReader(_ClosedBetweenReads(archive.file), _BLOCK_BYTES)
        else:
            seekable = files.enter_context(tempfile.TemporaryFile())
            with archive.file.open() as stream:
                if is_zip:
                    shutil.copyfileobj(stream, seekable)
                else:
                    _repack(stream, _COMPRESSIONS.get(str(format_name)), seekable, archive)
        try:
            # The Finder of macOS writes names in UTF-8, but does not set the flag that says so.
            opened = zipfile.ZipFile(seekable, metadata_encoding="UTF-8")
        except UnicodeDecodeError:
            opened = zipfile.ZipFile(seekable, metadata_encoding=_WINDOWS_NAMES)
        weakref.finalize(opened, files.pop_all().close)
    return opened


def _repack(stream: IO[bytes], module: str | None, target: IO[bytes], archive: _Archive) -> None:
    """Convert the tar file or compressed file in `stream` to a zip, and write that to `target`.

    `module` is the module that decompresses `stream`, such as "gzip", or None for a plain tar.
    """
    allowance = Allowance(archive.limits, archive.file.size)
    with (
        importlib.import_module(module).open(stream) if module else stream as source,
        tempfile.TemporaryFile(buffering=0) as plain,
        zipfile.ZipFile(target, "w") as repacked,
    ):
        while data := source.read(_BLOCK_BYTES):
            allowance.take(0, len(data))
            plain.write(data)
        plain.seek(0)
        content = _TarStream(plain)
        entries: Iterator[tuple[zipfile.ZipInfo, IO[bytes] | None]]
        entries = iter([(zipfile.ZipInfo(_CONTENT), content)])
        if format_of(content.peek()) == "a tar":
            entries = _tar_entries(content, Allowance(archive.limits, archive.file.size))
        for entry, member in entries:
            with repacked.open(entry, "w", force_zip64=True) as written:
                if member:
                    shutil.copyfileobj(member, written, _BLOCK_BYTES)


def _tar_entries(
    stream: IO[bytes], allowance: Allowance
) -> Iterator[tuple[zipfile.ZipInfo, IO[bytes] | None]]:
    """Yield a zip entry for each folder and file of a tar, with the file's content or None.

    A link to a file in the same tar becomes a copy of that file. Other links stay links.
    """
    with tarfile.open(fileobj=stream, mode="r:", encoding="utf-8") as tar:
        members: dict[str, tarfile.TarInfo] = {}  # If a name occurs twice, the later member wins.
        for member in tar:
            allowance.take(1, 0)
            members[posixpath.normpath(member.name)] = member
        names = [name.encode(errors="surrogateescape") for name in members]
        encoding = "utf_8" if find_encoding(b"/".join(names)) == "utf_8" else _WINDOWS_NAMES
        for name, member in zip(names, members.values(), strict=True):
            base = posixpath.dirname(member.name) if member.issym() else ""
            linked = posixpath.normpath(posixpath.join(base, member.linkname))
            source = members.get(linked, member) if member.linkname else member
            if member.isdir():
                yield zipfile.ZipInfo(name.decode(encoding) + "/"), None
            elif source.isfile():
                allowance.take(0, max(0, source.size))
                entry = zipfile.ZipInfo(name.decode(encoding))
                entry.external_attr = (source.mode & 0o777) << 16
                yield entry, tar.extractfile(source)
            elif member.issym():
                entry = zipfile.ZipInfo(name.decode(encoding))
                entry.external_attr = stat.S_IFLNK << 16
                yield entry, BytesIO(member.linkname.encode(errors="replace")[:MAX_PATH])
