"""Read a lesson's TOML despite common typing mistakes, such as curly quotes or `wrong = Yes`."""

import re
import tomllib
from contextlib import suppress

from ringscope.support.intake.typed_values import read_as
from ringscope.support.intake.unwrapping import unwrap
from ringscope.support.intake.values import ZERO_WIDTH, normalize

#: The file is parsed again after each fixed line. This limits the total number of characters
#: parsed.
_MAX_PARSED_CHARS = 1_000_000
_TABLE = re.compile(r"(?i)\[+steps[.\w]*\]+\s*")
_ASSIGNMENT = re.compile(r"([\w-]+)\s*[=:]\s*(.*)")


def read_toml(text: str, kind: type) -> object:
    """Parse TOML leniently, and convert its values to the field types of the struct `kind`.

    Mistakes such as curly quotes around a value are corrected if the parser rejects them. Curly
    quotes inside a text are normally kept. Raises `TOMLDecodeError` if a line cannot be corrected.
    """
    with suppress(tomllib.TOMLDecodeError):
        return read_as(tomllib.loads(text), kind)
    lines = [re.sub("[“”„]{3}", '"""', line) for line in split_lines(text)]
    lines = [line.lower() if _TABLE.fullmatch(line) else line for line in lines]
    for _ in range(_MAX_PARSED_CHARS // len(text)):
        try:
            return read_as(tomllib.loads("\n".join(lines)), kind)
        except tomllib.TOMLDecodeError as error:
            found = re.search(r"\(at line (\d+), column \d+\)$", str(error))
            index = int(found[1]) - 1 if found else -1
            corrected = _correct_line(lines[index])
            if corrected == lines[index]:
                raise
            lines[index] = corrected
    return read_as(tomllib.loads("\n".join(lines)), kind)


def split_lines(text: str) -> list[str]:
    """Split `text` into lines that match the line numbers in the errors of `read_toml`."""
    return re.split(r"\r{0,2}\n|\r", unwrap(text.rstrip("\x1a")).text)


def _correct_line(line: str) -> str:
    line = re.sub(r"\s", " ", line).strip(ZERO_WIDTH + " ")
    if line.startswith("//"):
        return f"# {line}"
    assignment = _ASSIGNMENT.fullmatch(line)
    if not assignment:
        return line
    name, value = assignment.groups()
    value = value.rstrip(",;")
    if re.fullmatch(r"(?i)yes|no|true|false|\d[\d,' ]*", normalize(value)):
        value = f'"{value}"'
    elif value.startswith("["):
        value = re.sub("[“”„]", '"', value)
    elif quoted := re.fullmatch(r"[“”„‘](.*)[”“’]", value):
        value = f'"{quoted[1]}"'
    return f"{name} = {value}"
