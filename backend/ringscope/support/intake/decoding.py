"""Turn the bytes of a user's file into text. `find_encoding` alone decides on the encoding."""

import math
from collections.abc import Iterator
from contextlib import suppress
from io import TextIOWrapper
from pathlib import Path
from typing import NamedTuple

from ringscope.support.intake.files import IntakeError, require_text

#: The encodings in which ASCII characters take several bytes, with their names for messages.
WIDE_ENCODINGS = {"utf_16": "UTF-16", "utf_32": "UTF-32"}


class NotedText(NamedTuple):
    """A text, with notes on the guesses and repairs that were needed to read it.

    Each note is worded to follow the file's name, as in "is not UTF-8 and was read as ...".
    """

    text: str
    notes: tuple[str, ...] = ()

    def log_notes(self, name: str) -> str:
        """Log each note as a warning about the file `name`, and return the text."""
        for sentence in self.sentences(name):
            import logging

            logging.getLogger("ringscope.support.intake").warning("%s", sentence)
        return self.text

    def sentences(self, name: str) -> list[str]:
        """Return the notes, each prefixed with the file's `name` unless it already has it."""
        return [note if note.startswith(f"{name}: ") else f"{name} {note}" for note in self.notes]


def read_bytes(path: Path, limit: int) -> bytes:
    """Read a text file or pipe without decoding it.

    Raises `IntakeError` if the content is of another format or exceeds `limit` bytes, and `OSError`
    if it cannot be read.
    """
    with path.open("rb") as file:
        data = file.read(limit + 1)
    require_text(data)
    if len(data) > limit:
        raise IntakeError(f"it is larger than {limit:,} bytes")
    return data


def read_file(path: Path, limit: int) -> NotedText:
    """Read and decode a text file or pipe. See `read_bytes` and `decode` for the exceptions."""
    return decode(read_bytes(path, limit))


def find_encoding(data: bytes, charset: str | None = None) -> str | None:
    """Return "utf_8", "utf_16", "utf_32" or "cp1252", or None if `data` is valid in none of them.

    UTF-16 and UTF-32 need a byte order mark. Without that rule, the library would take some short
    Windows-1252 texts for UTF-16, and sometimes choose the wrong byte order. `charset` is an
    encoding that the sender declared. It takes the place of Windows-1252.
    """
    # Valid UTF-8 must not reach the library, which takes it for Windows-1252 if it has unusual
    # symbols. Importing the library would also slow down the start of most commands.
    with suppress(UnicodeDecodeError):
        data.decode()
        return "utf_8"
    from charset_normalizer import from_bytes

    # By default, the library refuses text that does not look like prose, such as a short scenario.
    match = from_bytes(
        data,
        cp_isolation=[*WIDE_ENCODINGS, charset or "cp1252"],
        threshold=math.inf,
        preemptive_behaviour=False,
    ).best()
    return match.encoding if match else None


def decode(data: bytes, charset: str | None = None) -> NotedText:
    """Decode `data` and remove any byte order mark. Raises `IntakeError` if the data is not text.

    Text in most other encodings is also valid Windows-1252, so a note reports that guess. For
    `charset`, see `find_encoding`.
    """
    require_text(data)
    encoding = find_encoding(data, charset)
    if encoding is None:
        expected = charset or "UTF-8, UTF-16, UTF-32 or Windows-1252"
        raise IntakeError(f"it is not valid {expected}; save it as UTF-8")
    # An editor that does not recognise a byte order mark saves it as three letters.
    text = data.decode(encoding).lstrip("\ufeff").removeprefix("ï»¿")
    if "\0" in text:
        line = text.count("\n", 0, text.index("\0")) + 1
        raise IntakeError(
            f"it is not plain text: line {line} has NUL bytes, as in binary data, or in UTF-16 "
            "that is damaged or has no byte order mark; save it as UTF-8"
        )
    if encoding == "cp1252" and not charset:
        return NotedText(text, ("is not UTF-8 and was read as Windows-1252",))
    return NotedText(text)


def decode_leniently(data: bytes) -> str:
    """Decode a log, or the first bytes of any file, without failing.

    Unless the data is UTF-16 or UTF-32, bytes that are not UTF-8 become surrogates. So a log keeps
    the bytes that the course's graders would see.
    """
    encoding = find_encoding(data)
    if encoding in WIDE_ENCODINGS:
        return data.decode(encoding).removeprefix("\ufeff")
    return data.decode(errors="surrogateescape").removeprefix("\ufeff")


def read_lines(path: Path) -> Iterator[str]:
    """Yield the decoded lines of a file without loading the whole file into memory.

    Logs a warning at the end if the encoding had to be guessed. May raise `IntakeError` or
    `OSError`.
    """
    with path.open("rb") as file:
        encoding = find_encoding(file.peek(4)[:4])  # A byte order mark has at most four bytes.
        if encoding in WIDE_ENCODINGS:
            with TextIOWrapper(file, encoding, "replace") as lines:
                yield from lines
            return
        notes = set[str]()
        # Latin-1 keeps the bytes, so this only splits the lines, at any kind of line end.
        with TextIOWrapper(file, "latin-1") as lines:
            for line in lines:
                if line.isascii():
                    yield line
                else:
                    decoded = decode(line.encode("latin-1"))
                    notes.update(decoded.notes)
                    yield decoded.text
    NotedText("", tuple(sorted(notes))).log_notes(path.name)
