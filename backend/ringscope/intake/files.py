"""A file of a user, wherever it is stored, and the format that its first bytes show."""

import errno
import re
import stat
from pathlib import Path
from typing import BinaryIO, NamedTuple, Protocol

from ringscope.lazy import lazy_pattern

#: Archives, by their first bytes.
ARCHIVE_FORMATS = {
    "a zip": rb"PK(\x03\x04|\x05\x06)",
    "a tar": rb".{257}ustar[\0 ][0 ]",
    "a gzip": rb"\x1f\x8b\x08",
    "a bzip2": rb"BZh\d1AY&SY",
    "an xz": rb"\xfd7zXZ\0",
    "a rar": rb"Rar!\x1a\x07",
    "a 7z": rb"7z\xbc\xaf\x27\x1c",
    "a zstd": rb"\x28\xb5\x2f\xfd",
}
#: All formats other than plain text.
_SIGNATURES = {
    "an office document": rb"\xd0\xcf\x11\xe0|PK\x03\x04.{26}"
    rb"(\[Content_Types]|_rels/|docProps/|word/|xl/|mimetypeapplication/)",
    **ARCHIVE_FORMATS,
    "a PDF": rb"%PDF-",
    "rich text (RTF)": rb"\{\\rtf",
    "a web page": rb"(\xef\xbb\xbf)?\s*(?i:<!doctype html|<html)",
    "a picture": rb"\x89PNG|\xff\xd8\xff|GIF8[79]a|RIFF.{4}WEBP|.{4}ftyphei",
    "a program": rb"\x7fELF|\xcf\xfa\xed\xfe|MZ\x90\0",
    "a shortcut": rb"L\0\0\0\x01\x14\x02|book\0\0\0\0mark",
    "a pointer of Git LFS": rb"version \S+git-lfs\S+\r?\noid ",
}
_FORMATS = {name: lazy_pattern(signature, re.DOTALL) for name, signature in _SIGNATURES.items()}
_SIGNATURE_BYTES = 512
#: No room, no memory, no more files or processes, a broken disk.
_OF_THE_MACHINE = {
    errno.ENOSPC, errno.EDQUOT, errno.EFBIG, errno.ENOMEM, errno.EMFILE, errno.ENFILE, errno.EAGAIN,
    errno.EIO, errno.EROFS,
}  # fmt: skip


class IntakeError(ValueError):
    """What a user brought cannot be used; the message says why, and follows the file's name."""


class UserFile(Protocol):
    """A file on the disk or in an archive.  It can be sent to another process."""

    @property
    def size(self) -> int:
        """Size in bytes, 0 if unknown."""

    def open(self) -> BinaryIO:
        """Open it for reading; raises `IntakeError` or `OSError`."""


class DiskFile(NamedTuple):
    """A file on the disk.  `is_outside`: a symbolic link that leads out of its folder."""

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
        """Open it for reading; raises `IntakeError` if it is not a file, or `OSError`."""
        if self.is_outside:
            raise IntakeError(f"{self.path.name} is a link that leads out of the folder")
        if not stat.S_ISREG(self.path.stat().st_mode):
            raise IntakeError(f"{self.path.name} is not a file")
        return open(self.path, "rb")


def is_of_the_machine(error: BaseException) -> bool:
    """Return whether an error says nothing about a user's file, and must not be blamed on it."""
    return isinstance(error, OSError) and error.errno in _OF_THE_MACHINE


def head_of(file: UserFile, size: int = _SIGNATURE_BYTES) -> bytes:
    """Return the first bytes of a file; none if it cannot be read, which its reader reports."""
    try:
        with file.open() as stream:
            return stream.read(size)
    except (ValueError, OSError) as error:
        if is_of_the_machine(error):
            raise
        return b""


def format_of(data: bytes) -> str | None:
    """Return the format of a file that begins with `data`, as `a zip`; None: it may be text."""
    head = data[:_SIGNATURE_BYTES]
    return next((name for name, signature in _FORMATS.items() if signature.match(head)), None)


def require_text(data: bytes) -> None:
    """Raise `IntakeError` if `data` begins as a format other than plain text."""
    if found := format_of(data):
        raise IntakeError(f"it is {found}, not plain text; bring the text file itself")
