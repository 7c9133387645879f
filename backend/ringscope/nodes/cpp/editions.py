"""Recognise the published editions of the course's framework, which Ringscope does not ship.

`editions.txt` has one line for each version of a file: its name, the editions that have this
version, and the `Mark` of each piece. A "?" precedes a piece that the program does not need.
"""

import re
from collections import Counter, defaultdict
from collections.abc import Mapping, Sequence
from functools import cache
from pathlib import Path
from typing import NamedTuple

from ringscope.nodes.cpp.pieces import Mark, Piece, split_pieces

_TABLE = Path(__file__).with_suffix(".txt")
_VARIABLE = re.compile(r"(?:int|bool)\s+(\w+)\s*=\s*\w+")


class Original(NamedTuple):
    """The pieces of one of the course's files, and those of them that may be left out."""

    marks: tuple[Mark, ...]
    optional: frozenset[Mark]


def list_editions() -> Sequence[Mapping[str, Original]]:
    """Return the files of each known edition, by name."""
    return _read_table(_TABLE)


def format_editions(editions: Mapping[str, Mapping[str, str]]) -> str:
    """Return lines for `editions.txt`, given the texts of the framework's files by edition."""
    versions: dict[tuple[str, str], list[str]] = defaultdict(list)
    for edition, texts in editions.items():
        for file, text in sorted(texts.items()):
            pieces = split_pieces(text)
            uses = Counter(word for piece in pieces for word in re.findall(r"\w+", piece.text))
            unused = {word for word in uses if uses[word] == 1 and file.endswith(".cpp")}
            versions[file, " ".join(_format(piece, unused) for piece in pieces)].append(edition)
    return "".join(
        f"{file} {','.join(names)} {marks}\n" for (file, marks), names in versions.items()
    )


def _format(piece: Piece, unused_names: set[str]) -> str:
    variable = _VARIABLE.fullmatch(piece.text)
    is_optional = piece.is_output or bool(variable and variable[1] in unused_names)
    return "?" * is_optional + "/".join([piece.mark.checksum, *piece.mark.numbers])


@cache
def _read_table(path: Path) -> list[dict[str, Original]]:
    editions: dict[str, dict[str, Original]] = defaultdict(dict)
    for file, names, *words in map(str.split, path.read_text("utf-8").splitlines()):
        optional = frozenset(_parse(word) for word in words if word.startswith("?"))
        original = Original(tuple(map(_parse, words)), optional)
        for name in names.split(","):
            editions[name][file] = original
    return [*editions.values()]


@cache
def _parse(word: str) -> Mark:
    checksum, *numbers = word.removeprefix("?").split("/")
    return Mark(checksum, tuple(numbers))
