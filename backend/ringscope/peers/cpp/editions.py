"""Recognise the published editions of the course's framework, which Ringscope does not ship.

`editions.txt` has one line for each version of a file: its name, the editions that have this
version, and the `Mark` of each piece. A "?" precedes a piece that the program does not need.

A line that starts with "names" has the checksum of a piece, and the parameters and local variables
in that piece. `local_names.py` explains them.
"""

import re
from collections import Counter, defaultdict
from collections.abc import Mapping, Sequence
from functools import cache
from pathlib import Path
from typing import NamedTuple

from ringscope.peers.cpp.local_names import locate_local_names
from ringscope.peers.cpp.pieces import Mark, Piece, split_pieces

_TABLE = Path(__file__).with_suffix(".txt")
_NAMES = "names "
_VARIABLE = re.compile(r"(?:int|bool)\s+(\w+)\s*=\s*\w+")


class Original(NamedTuple):
    """The pieces of one of the course's files, and those of them that may be left out."""

    marks: tuple[Mark, ...]
    optional: frozenset[Mark]


def list_editions() -> Sequence[Mapping[str, Original]]:
    """Return the files of each known edition, by name."""
    return _read_table(_TABLE)


def get_local_names(mark: Mark) -> Mapping[int, str]:
    """Return the parameters and local variables in one of the course's pieces, by position."""
    return _read_local_names(_TABLE).get(mark.checksum, {})


def format_editions(editions: Mapping[str, Mapping[str, str]]) -> str:
    """Return lines for `editions.txt`, given the texts of the framework's files by edition."""
    versions: dict[tuple[str, str], list[str]] = defaultdict(list)
    local_names: dict[str, dict[int, str]] = defaultdict(dict)
    for edition, texts in editions.items():
        for file, text in sorted(texts.items()):
            pieces = split_pieces(text)
            uses = Counter(word for piece in pieces for word in re.findall(r"\w+", piece.text))
            unused = {word for word in uses if uses[word] == 1 and file.endswith(".cpp")}
            versions[file, " ".join(_format(piece, unused) for piece in pieces)].append(edition)
            for piece, by_position in locate_local_names(pieces):
                local_names[piece.mark.checksum] |= by_position
    lines = [f"{file} {','.join(names)} {marks}\n" for (file, marks), names in versions.items()]
    for checksum, by_position in sorted(local_names.items()):
        pairs = " ".join(f"{position}={name}" for position, name in sorted(by_position.items()))
        lines.append(f"{_NAMES}{checksum} {pairs}\n")
    return "".join(lines)


def _format(piece: Piece, unused_names: set[str]) -> str:
    variable = _VARIABLE.fullmatch(piece.text)
    is_optional = piece.is_output or bool(variable and variable[1] in unused_names)
    return "?" * is_optional + "/".join([piece.mark.checksum, *piece.mark.numbers])


@cache
def _read_table(path: Path) -> list[dict[str, Original]]:
    editions: dict[str, dict[str, Original]] = defaultdict(dict)
    lines = path.read_text("utf-8").splitlines()
    for file, names, *words in (line.split() for line in lines if not line.startswith(_NAMES)):
        optional = frozenset(_parse(word) for word in words if word.startswith("?"))
        original = Original(tuple(map(_parse, words)), optional)
        for name in names.split(","):
            editions[name][file] = original
    return list(editions.values())


@cache
def _read_local_names(path: Path) -> dict[str, dict[int, str]]:
    local_names = {}
    for line in path.read_text("utf-8").splitlines():
        if line.startswith(_NAMES):
            _, checksum, *words = line.split()
            pairs = (word.split("=") for word in words)
            local_names[checksum] = {int(position): name for position, name in pairs}
    return local_names


@cache
def _parse(word: str) -> Mark:
    checksum, *numbers = word.removeprefix("?").split("/")
    return Mark(checksum, tuple(numbers))
