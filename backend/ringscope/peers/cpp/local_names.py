"""Undo the renaming of parameters and local variables in the course's framework.

A renamed variable changes the checksum of every piece that uses it. So for each such piece,
`editions.txt` has the original names and their positions among the piece's words. For
`this->size = count`, that is `2=count`. We put these names into a piece of the student's file.
The result is used only if it has the course's checksum, so a wrong guess restores nothing.
"""

import re
from collections.abc import Iterator, Mapping, Sequence
from itertools import chain

from ringscope.peers.cpp.pieces import LITERAL, Piece

#: Matches a literal or a word. The words that checksums may ignore, as in casts, have no position.
_WORD = re.compile(
    rf"{LITERAL}|\b(?!(?:std|unsigned|int|long|size_t|void|char|\w+_cast)\b)(?P<word>[A-Za-z_]\w*)"
)
#: Matches a type and the name that it declares, as in `char *data` or `vector<Node> ring`.
_DECLARATION = re.compile(
    r"(?:^|[(,])\s*(?!(?:return|delete|case|new)\b)"
    r"(?:[\w:]+(?:<[^()]*>|>)?(?:::\w+)?[\s*&]+)+"  # Pieces are also cut inside `map<A, B>`.
    r"(?:\(\s*\*\s*)?(?!sizeof\b)(?P<name>[A-Za-z_]\w*)\s*(?=$|[,;=()[:])"
)
_FURTHER_DECLARATION = re.compile(r"[*&\s]*(?P<name>[A-Za-z_]\w*)\s*(?=$|[=[])")
_HEAD_OF_TYPE = re.compile(r"\b(?:class|struct|enum|union|namespace)\b[^()]*$")
_BEFORE_MEMBER = re.compile(r"(?:\.|->|::)\s*$")


def locate_local_names(pieces: Sequence[Piece]) -> Iterator[tuple[Piece, dict[int, str]]]:
    """Yield each piece of a file that has parameters or local variables, with these by position.

    Scopes are ignored, because a name too many does no harm.
    """
    declared = set(chain.from_iterable(list_declarations(pieces)))
    for piece in pieces:
        names = {
            position: word[0]
            for position, word in enumerate(_list_words(piece))
            if word[0] in declared and not _BEFORE_MEMBER.search(piece.text, 0, word.start())
        }
        if names and not piece.text.startswith("#"):
            yield piece, names


def with_names(piece: Piece, names: Mapping[int, str]) -> Piece:
    """Return `piece` with the words at the given positions replaced by `names`."""
    text = piece.text
    for position, word in reversed(list(enumerate(_list_words(piece)))):
        if position in names:
            text = text[: word.start()] + names[position] + text[word.end() :]
    return Piece(text, piece.line)


def _list_words(piece: Piece) -> list[re.Match[str]]:
    return [found for found in _WORD.finditer(piece.text) if found["word"]]


def list_declarations(pieces: Sequence[Piece]) -> Iterator[list[str]]:
    """Yield the parameters and local variables that each of the `pieces` of a file declares."""
    is_code: list[bool] = []  # For each open brace, whether it holds statements and not members.
    previous = ""
    for piece in pieces:
        text = re.sub(LITERAL, '""', piece.text)
        names = []
        if text == "{":
            is_code.append(not _HEAD_OF_TYPE.search(previous))
        elif text == "}":
            del is_code[-1:]
        elif is_code and is_code[-1]:
            names = _DECLARATION.findall(text)
            if previous == "," and (further := _FURTHER_DECLARATION.match(text)):
                names.append(further["name"])
        elif "(" in text:  # Outside a function, only parameters are local.
            names = _DECLARATION.findall(text, text.index("("))
        yield names
        previous = text
