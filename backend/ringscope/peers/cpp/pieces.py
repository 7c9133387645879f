"""Cut a file of the course's framework into pieces that can be recognised by a checksum.

A *piece* is a directive, a simple statement, the head of a block, an item of a list, or the
punctuation between them. Its checksum ignores the layout, and the usual fixes for new compilers.
"""

import re
import zlib
from collections.abc import Iterator, Sequence
from typing import NamedTuple

LITERAL = r""""(?:\\.|[^"\\\n])*"|'(?:\\.|[^'\\\n])'"""
_COMMENT = re.compile(rf"{LITERAL}|//(?P<line>[^\n]*)|/\*(?P<block>.*?)\*/", re.DOTALL)
_TOKEN = re.compile(
    rf"{LITERAL}|(?P<control>\b(?:if|for|while)\s*\()|[()]|(?P<alone>[;{{}},]|#(?:\\\n|.)*"
    r"|\belse\b|\b(?:public|protected|private)\s*:|\bconst(?=\s*[;{])"
    r"|\bvoid\s+handler\s*\([^)]*\)\s*\{[^{}]*\})"
)
_NUMBER = re.compile(rf"{LITERAL}|(?<![\w.])(?P<number>\.?\d[\w.]*)")
_SPACE = re.compile(rf"({LITERAL})|\s+")
_FORMATS_TEXT = re.compile(r"printf|^static\s+char\b")
_CAST_TYPE = r"(?:unsigned|int|long|size_t|void\*?|char\*)+"
#: Replacements that give equivalent spellings the same checksum. They apply to code without spaces.
_SPELLINGS = [
    (re.compile(pattern), replacement)
    for pattern, replacement in (
        (rf"std::|(?<!sizeof)(?<!\*)\({_CAST_TYPE}\)(?=[\w(&])", ""),
        (rf"(?:static|reinterpret)_cast<{_CAST_TYPE}>\(((?:[\w.>-]|\(\))+)\)", r"\1"),
        (rf"(?:static|reinterpret)_cast<{_CAST_TYPE}>", ""),
        (r'(?<![(,=<])""', ""),  # A formatter may split a long string.
        (r"nullptr", "NULL"),
        (r"^for\((?:unsigned|int|long|size_t)+", "for(int"),
        (r";\+\+([\w>-]+)\)$", r";\1++)"),
        (r"^(staticchar\w+)\[\w+]", r"\1[]"),
        (r"snprintf\((\w+),[^,]+", r"sprintf(\1"),
        (r'^fprintf\((\w+),"%s",(\w+)\)', r"fprintf(\1,\2)"),
        (r"^fputs\((\w+),(\w+)\)", r"fprintf(\2,\1)"),
        # The addresses of ten peers differ in their first byte, so both functions agree.
        (r"memcmp(\(emsg->to.addr,myaddr->addr),(?:6|sizeof\([^()]+\))", r"strcmp\1"),
        (r'^(log->LOG\([^"]*")TEST[ \d.]*: *', r"\1"),
    )
]
#: Matches the pieces that only produce output which is not graded.
_OUTPUT = re.compile(
    r"(?:std::)?(?:cout|cerr|printf|puts|fflush|setv?buf)\b|fprintf\s*\(\s*(?:stderr|stdout|file)\b"
    r"|sn?printf\s*\(\s*temp\b|static\s+char\s+temp\b|void\s+handler\b|.*(?:<execinfo.h>|@@time)"
)


class Mark(NamedTuple):
    """What identifies a piece: a checksum of the code without its numbers, and those numbers."""

    checksum: str
    numbers: tuple[str, ...]


class Piece(NamedTuple):
    """A piece of C++ without comments, and the line on which it starts."""

    text: str
    line: int = 0

    @property
    def mark(self) -> Mark:
        """The value by which this piece is compared with the course's code."""
        code = self.text
        numbers = tuple[str, ...]()
        if len(code) == 1:  # Half of all pieces are punctuation.
            return Mark(code, ())
        if not _FORMATS_TEXT.search(code) and "cmp" not in code:  # Their sizes may be respelled.
            numbers = tuple(filter(None, _NUMBER.findall(code)))
            code = self.with_numbers(["0"] * len(numbers))
        code = _SPACE.sub(lambda found: found[1] or "", code)
        for pattern, replacement in _SPELLINGS:
            code = pattern.sub(replacement, code)
        return Mark(f"{zlib.crc32(code.encode()):08x}", numbers)

    @property
    def is_output(self) -> bool:
        """Whether the piece only serves to print something that is not graded."""
        return bool(_OUTPUT.match(self.text))

    def with_numbers(self, numbers: Sequence[str]) -> str:
        """Return the text, with its first numbers replaced by `numbers`."""
        unused = iter(numbers)
        return _NUMBER.sub(
            lambda found: next(unused, found[0]) if found["number"] else found[0], self.text
        )


def split_pieces(text: str) -> list[Piece]:
    """Return the pieces of the C++ source `text`, in order."""
    code = _COMMENT.sub(lambda m: " " + "\n" * m[0].count("\n") if m.lastgroup else m[0], text)
    pieces = []
    start = 0
    line = 1
    for end in (*_find_cuts(code), len(code)):
        part = code[start:end]
        if stripped := part.strip():
            pieces.append(Piece(stripped, line + part.count("\n", 0, part.index(stripped))))
        start = end
        line = line + part.count("\n")
    return pieces


def split_comments(text: str) -> Iterator[Piece]:
    """Yield the pieces of any code that is commented out in `text`."""
    for found in _COMMENT.finditer(text):
        yield from split_pieces(found["line"] or found["block"] or "")


def _find_cuts(code: str) -> Iterator[int]:
    is_control: list[bool] = []  # It has one item for each open parenthesis.
    for token in _TOKEN.finditer(code):
        if token["control"] or token[0] == "(":
            is_control.append(bool(token["control"]))
        elif token[0] == ")":
            if is_control and is_control.pop() and not is_control:
                yield token.end()
        elif token["alone"] and not is_control:
            yield from token.span()
