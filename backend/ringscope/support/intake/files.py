"""Access a user's file on disk or in an archive, and detect its format from its first bytes."""

import errno
import re
import stat
from pathlib import Path
from typing import BinaryIO, NamedTuple, Protocol

from ringscope.support.lazy import lazy_pattern

#: A pattern for the first bytes of each archive format, by the name that messages use.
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
#: Patterns for the first bytes of all known formats other than plain text.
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
    "a Git LFS pointer": rb"version \S+git-lfs\S+\r?\noid ",
}
_FORMATS = {name: lazy_pattern(signature, re.DOTALL) for name, signature in _SIGNATURES.items()}
_SIGNATURE_BYTES = 512
#: Error numbers for a full or broken disk, and for running out of memory, files or processes.
_MACHINE_ERRNOS = {
    errno.ENOSPC, errno.EDQUOT, errno.EFBIG, errno.ENOMEM, errno.EMFILE, errno.ENFILE, errno.EAGAIN,
    errno.EIO, errno.EROFS,
}  # fmt: skip


class IntakeError(ValueError):
    """A user's input cannot be used. The message says why, and is shown after the file's name."""


class UserFile(Protocol):
    """A readable file on disk or in an archive. It can be pickled for another process."""

    @property
    def size(self) -> int:
        """The size of the file in bytes, or 0 if it is unknown."""

    def open(self) -> BinaryIO:
        """Open the file for reading bytes. Raises `IntakeError` or `OSError` on failure."""

    def __hash__(self) -> int: ...


class DiskFile(NamedTuple):
    """A user's file on disk.

    `is_outside` marks a symbolic link that points outside the input folder, and is never opened.
    """

    path: Path
    is_outside: bool = False

    @property
    def size(self) -> int:
        """The size of the file in bytes, or 0 if it is unknown."""
        try:
            return self.path.stat().st_size
        except OSError:
            return 0

    def open(self) -> BinaryIO:
        """Open the file for reading bytes.

        Raises `IntakeError` if it is not a regular file or links outside the input folder, and
        `OSError` if opening fails.
        """
        if self.is_outside:
            raise IntakeError(f"{self.path.name} is a link to a file outside the folder")
        if not stat.S_ISREG(self.path.stat().st_mode):
            raise IntakeError(f"{self.path.name} is not a file")
        return open(self.path, "rb")


def is_of_the_machine(error: BaseException) -> bool:
    """Return whether `error` is a problem of this machine, such as a full disk.

    Such an error must not be blamed on the user's file.
    """
    return isinstance(error, OSError) and error.errno in _MACHINE_ERRNOS


def head_of(file: UserFile, size: int = _SIGNATURE_BYTES) -> bytes:
    """Return the first `size` bytes of a file, or `b""` if the file is unreadable.

    Errors that this machine causes, such as running out of memory, are still raised.
    """
    try:
        with file.open() as stream:
            return stream.read(size)
    except (ValueError, OSError) as error:
        if is_of_the_machine(error):
            raise
        return b""


def format_of(data: bytes) -> str | None:
    """Detect a file's format from its first bytes, and return a name such as "a zip" or "a PDF".

    Returns None if no known format matches, in which case the file may be plain text.
    """
    head = data[:_SIGNATURE_BYTES]
    return next((name for name, signature in _FORMATS.items() if signature.match(head)), None)


def require_text(data: bytes) -> None:
    """Raise `IntakeError` if `data` starts like a known non-text format, such as a zip or a PDF."""
    if found := format_of(data):
        raise IntakeError(f"it is {found}, not plain text; use the original text file")
