"""Decode bytes of an unknown encoding: the content of files, and the names in archives."""

import codecs
import re
import unicodedata
from collections.abc import Iterator, Sequence
from contextlib import suppress
from io import TextIOWrapper
from pathlib import Path
from typing import NamedTuple

from ringscope.intake.files import IntakeError, require_text

#: Patterns for the start of a UTF-16 or UTF-32 file: a byte order mark, or two ASCII characters.
_WIDE = {
    "UTF-32-LE": rb"\xff\xfe\0\0|([^\0]\0\0\0){2}",
    "UTF-32-BE": rb"\0\0\xfe\xff|(\0\0\0[^\0]){2}",
    "UTF-16-LE": rb"\xff\xfe|([^\0]\0){2}",
    "UTF-16-BE": rb"\xfe\xff|(\0[^\0]){2}",
}
#: Translates Latin-1 to Windows-1252. As in browsers, the five undefined bytes stay unchanged.
_WINDOWS_1252 = {n: bytes([n]).decode("cp1252", "ignore") or chr(n) for n in range(0x80, 0xA0)}
#: The code pages that archivers use for names, the most likely first. Each has a pattern for the
#: sequences of non-ASCII characters that are plausible in a name.
_CODE_PAGES = {
    "CP850": "[À-ÖØ-öø-ÿ]{1,2}",
    "Windows-1252": "[À-ÖØ-öø-ž\u2013\u2019]{1,2}",
    "CP866": "[\u0401\u0410-\u044f\u0451]+",
    "Shift-JIS": "[\u3000-\u30ff\u4e00-\u9fff]+",
    "EUC-KR": "[\uac00-\ud7a3]{3,}",
    "GBK": "[\u3000-\u303f\u4e00-\u9fff\uff01-\uff20]+",
}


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

            logging.getLogger("ringscope.intake").warning("%s", sentence)
        return self.text

    def sentences(self, name: str) -> list[str]:
        """Return the notes, each prefixed with the file's `name` unless it already has it."""
        return [note if note.startswith(f"{name}: ") else f"{name} {note}" for note in self.notes]


def read_file(path: Path, limit: int) -> NotedText:
    """Read and decode a text file or pipe.

    Raises `IntakeError` if the content is not text or exceeds `limit` bytes, and `OSError` if it
    cannot be read.
    """
    with path.open("rb") as file:
        data = file.read(limit + 1)
    if len(data) > limit:
        require_text(data)
        raise IntakeError(f"it is larger than {limit:,} bytes")
    return decode(data)


def decode(data: bytes, charset: str | None = None) -> NotedText:
    """Decode `data` and remove any byte order mark. Raises `IntakeError` if the data is not text.

    UTF-8, UTF-16 and UTF-32 are detected. Other data is decoded with `charset`, the encoding that
    the sender declared. If that is missing or fails, Windows-1252 is used, and a note says so.
    """
    require_text(data)
    if wide := wide_encoding(data):
        try:
            decoded = NotedText(data.decode(wide).lstrip("\ufeff"))
        except UnicodeDecodeError:
            raise IntakeError(
                f"only a part of the file is encoded as {wide[:6]}; save the file as UTF-8"
            ) from None
    else:
        decoded = _decode_narrow(data.removeprefix(codecs.BOM_UTF8), charset)
    if "\0" in decoded.text:
        line = decoded.text.count("\n", 0, decoded.text.index("\0")) + 1
        raise IntakeError(
            f"it is not plain text: line {line} has NUL bytes, as in binary data or UTF-16; "
            "save it as UTF-8"
        )
    return decoded


def decode_leniently(data: bytes) -> str:
    """Decode UTF-8, UTF-16 or UTF-32 without failing. Invalid UTF-8 bytes become surrogates."""
    wide = wide_encoding(data)
    text = data.decode(wide, "replace") if wide else data.decode(errors="surrogateescape")
    return text.removeprefix("\ufeff")


def read_lines(path: Path) -> Iterator[str]:
    """Yield the decoded lines of a file without loading the whole file into memory.

    Logs a warning at the end if the encoding had to be guessed. May raise `OSError`.
    """
    with path.open("rb") as file:
        wide = wide_encoding(file.peek(8))
        notes = set[str]()
        with TextIOWrapper(file, wide or "latin-1", "replace") as lines:
            for line in lines:
                if wide or line.isascii():
                    yield line.removeprefix("\ufeff")
                else:
                    decoded = _decode_narrow(line.encode("latin-1"), None)
                    notes.update(decoded.notes)
                    yield decoded.text
    NotedText("", tuple(sorted(notes))).log_notes(path.name)


def wide_encoding(head: bytes) -> str | None:
    """Detect UTF-16 or UTF-32 from a file's first bytes. Return the encoding's name, or None."""
    return next((name for name, begin in _WIDE.items() if re.match(begin, head)), None)


def _decode_narrow(data: bytes, charset: str | None) -> NotedText:
    with suppress(UnicodeDecodeError):
        # An editor that does not recognise a byte order mark saves it as three letters.
        return NotedText(data.decode().lstrip("\ufeff").removeprefix("ï»¿"))
    if charset:
        with suppress(ValueError, LookupError):
            # Some Python codecs are not character sets and can produce lone surrogates. Encoding
            # the result again rejects these.
            return NotedText(data.decode(charset).encode().decode())
    text = "".join(map(_decode_line, data.splitlines(keepends=True)))
    return NotedText(text, ("is not UTF-8 and was read as Windows-1252",))


def _decode_line(line: bytes) -> str:
    # Each line is decoded separately, because editors with different encodings may have been used.
    try:
        return line.decode()
    except UnicodeDecodeError:
        return line.decode("latin-1").translate(_WINDOWS_1252)


def encoding_of_names(names: Sequence[bytes]) -> str:
    """Guess the encoding of the file names in an archive that does not declare one.

    Names are too short for statistical detection. Instead, this returns UTF-8 if it is valid, or
    else the first code page in which all names look like words. The fallback is CP437.
    """
    joined = b"/".join(names)
    with suppress(UnicodeDecodeError):
        joined.decode()
        return "UTF-8"
    for encoding, letters in _CODE_PAGES.items():
        with suppress(UnicodeDecodeError):
            text = joined.decode(encoding)
            non_ascii = re.findall(r"[^\0-\x7f]+", text)
            words = re.findall(r"[^\W\d_]+", text)
            if all(re.fullmatch(letters, run) for run in non_ascii) and all(map(_is_word, words)):
                return encoding
    return "CP437"


def _is_word(word: str) -> bool:
    """Return whether the capitals in `word` are plausible, as a sign that it is decoded correctly.

    For example, `JoséMüller` is plausible, but `JosÚ` is not.
    """
    if word.isascii() or any(unicodedata.category(letter) == "Lo" for letter in word):
        return True
    capitals_within = [letter for letter in word[1:] if letter.isupper() and not letter.isascii()]
    return word.isupper() or not (capitals_within or word[-1].isupper())
