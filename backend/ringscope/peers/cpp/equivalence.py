"""Decide whether an edited file of the framework behaves like the restored file.

Without official runs, the grade rests on runs with the student's own framework. They count only if
the edits cannot change a run. So we bring both files into a normal form, and compare them. Unlike
the guesses in `respelling.py`, every step here must preserve the behaviour. An edit that no step
covers makes the files differ, which is the safe answer.

An edit may still decide whether the solution compiles. `review.py` checks that separately.
"""

import re
from collections import ChainMap, Counter
from collections.abc import Iterator, Sequence
from itertools import count

from ringscope.peers.cpp.local_names import list_declarations
from ringscope.peers.cpp.pieces import LITERAL, Piece
from ringscope.peers.cpp.respelling import ENCLOSED, PARENTHESES

_TOKEN = re.compile(rf"{LITERAL}|\w+|->|::|\+\+|--|&&|\|\||<<|>>|[-+*/%&|^<>=!]=|[^\s\\\ufeff]")
_CONTROL = re.compile(r"\b(?:if|for|while)\s*\(|^else$")
#: Matches the head of a loop, or of a function with a parameter, but not `Address to(text)`.
_HEAD = re.compile(r"for\b|(?:[^=(]|operator\s*=+)*\(\s*[\w:]+(?:<|[\s*&]+[\w,)])")
_INERT = re.compile(r"#\s*(?:include\b|pragma\s+once\b)|using\s+namespace\s+std$")
_GUARD = re.compile(r"#\s*ifndef\s+(\w+)\s+#\s*define\s+\1\b")
_LOCAL = re.compile(r"\$\d+ ")

# The patterns below apply to the whole file, in which each token is followed by one space.
_NAME = r"[\w$]+ "
_OPERAND = rf"{_NAME}(?>(?:(?:\.|->) {_NAME}|\[ {_NAME}] |{PARENTHESES} )*)"
#: Matches an expression whose operators all bind more tightly than `&&`.
_COMPARISON = rf"(?>(?:[=!<>]=|[^()&|?,=]|{PARENTHESES})+)"
_BEFORE_CONDITION = r"(?:(?<=if \( )|(?<=&& )|(?<=\|\| ))"
_AFTER_CONDITION = r"(?=&& |\|\| |\))"
_BEFORE_STATEMENT = r"(?<=[;{}] )"
_ITERATOR = r"map < string , string > :: iterator "
_TYPE = rf"(?:(?:int|bool|char|short|long|size_t) (?:\* )?|{_ITERATOR})"
_STEPS = [
    (re.compile(rf"(?<!\S)(?:{pattern})"), replacement)
    for pattern, replacement in (
        # Words that only the compiler reads. Local variables cannot hide a field any more.
        (r"(?:std ::|this ->|const|override|final|inline|explicit|noexcept) ", ""),
        (r"\[ \[ \w+ ] ] |(?:public|protected|private) : ", ""),
        (r"nullptr ", "NULL "),
        (r"\( void \) (?=[;{])", "( ) "),
        # A constructor is left out, because with `= default`, `new T()` clears the fields.
        (r"(~ \w+ \( \) )= default ; ", r"\1{ } "),
        (r"(?:typedef|using \w+ =) (struct (\w+) {[^{}]*} )(?:\2 ; )?", r"\1"),
        (r"auto (?:\* )?(\S+ = new (\w+) )", r"\2 * \1"),
        (rf"{_ITERATOR}(\S+ = \w+ \. begin \( \) ;)", r"auto \1"),
        (r"(?:static|reinterpret)_cast < ([\w *]+)> ", r"( \1) "),
        (rf"{_BEFORE_STATEMENT}int (\$\d+ ), (\$\d+ );", r"int \1; int \2;"),
        # The value of these expressions is not used.
        (rf"{_BEFORE_STATEMENT}(\+\+|--) ({_OPERAND})(?=[;)])", r"\2\1 "),
        (rf"{_BEFORE_STATEMENT}({_OPERAND})([+-])= 1 (?=[;)])", r"\1\2\2 "),
        # Parentheses around an operand, a whole value, or a part of a condition.
        (rf"(return |delete |[&!=] |\* \) )\( ((?:& )?{_OPERAND})\) (?=[;,)=]|&& |\|\| )", r"\1\2"),
        (rf"(return |= )\( ({ENCLOSED})\) ;", r"\1\2;"),
        (rf"{_BEFORE_CONDITION}\( ({_COMPARISON})\) {_AFTER_CONDITION}", r"\1"),
        (rf"{_BEFORE_CONDITION}(0 |[A-Z_]+ )== ({_OPERAND}){_AFTER_CONDITION}", r"\2== \1"),
        # Variables that are never used. Their names have been removed already.
        (rf"{_BEFORE_STATEMENT}(?:{_TYPE}(?:= (?:\d+|true|false) )?; )+", ""),
    )
]


def is_equivalent(edited: Sequence[Piece], restored: Sequence[Piece]) -> bool:
    """Return whether the pieces of two files certainly behave alike, apart from ungraded output."""
    return _normalise(edited) == _normalise(restored)


def _normalise(pieces: Sequence[Piece]) -> str:
    pieces = _with_all_braces(_without_inert_pieces(pieces))
    code = "".join(f"{token} " for token in _list_tokens(pieces))
    uses = Counter(_LOCAL.findall(code))
    numbers = dict[str, int]()

    def renumber(local: re.Match[str]) -> str:
        if uses[local[0]] == 1:  # An unused name is as good as none.
            return ""
        return f"${numbers.setdefault(local[0], len(numbers))} "

    code = _LOCAL.sub(renumber, code)
    for pattern, replacement in _STEPS:
        code = pattern.sub(replacement, code)
    return code


def _without_inert_pieces(pieces: Sequence[Piece]) -> list[Piece]:
    """Return `pieces` without includes, the include guard, and statements that only print."""
    pieces = [piece for piece in pieces if piece.text != "\ufeff" and not _INERT.match(piece.text)]
    beginning = "\n".join(piece.text for piece in pieces[:2])
    if _GUARD.fullmatch(beginning) and re.match(r"#\s*endif", pieces[-1].text):
        pieces = pieces[2:-1]
    kept = [Piece(";")]
    for piece in pieces:
        previous = kept[-1].text
        is_between_statements = previous in (";", "{", "}") or previous.startswith("#")
        is_empty_statement = piece.text == ";" and is_between_statements
        if not (piece.is_output or is_empty_statement):
            kept.append(piece)
    return kept


def _with_all_braces(pieces: Sequence[Piece]) -> list[Piece]:
    """Return `pieces` with braces around each simple statement that follows an `if` or a loop."""
    braced = list[Piece]()
    for piece in pieces:
        braced.append(piece)
        match [earlier.text for earlier in braced[-3:]]:
            case [head, body, ";"] if _is_unbraced_body(head, body):
                braced[-2:] = [Piece("{"), Piece(body), piece, Piece("}")]
    return braced


def _is_unbraced_body(head: str, body: str) -> bool:
    is_simple = body not in ("{", "}", ";") and not _CONTROL.search(body)
    return is_simple and bool(_CONTROL.search(head))


def _list_tokens(pieces: Sequence[Piece]) -> Iterator[str]:
    """Yield the tokens of `pieces`. A local variable appears as `$` and a number of its own."""
    numbers = count()
    scopes = ChainMap[str, str]()
    # The names in the head of a function or a loop belong to the block or statement that follows.
    in_head = dict[str, str]()
    has_initialisers = False
    for piece, declared in zip(pieces, list_declarations(pieces), strict=True):
        scope = in_head if _HEAD.match(piece.text) else scopes.maps[0]
        scope.update((name, f"${next(numbers)}") for name in declared)
        tokens = ["", *_TOKEN.findall(piece.text), ""]
        for before, token, after in zip(tokens, tokens[1:], tokens[2:], strict=False):
            if (before, token) == (")", ":"):
                has_initialisers = True
            is_initialised = has_initialisers and after == "("  # It is the first `id` of `id(id)`.
            if token[-1] in "\"'":
                yield f"literal{token.encode().hex()}"  # No step may change the text in a literal.
            elif is_initialised or before in (".", "->", "::"):
                yield token
            else:
                yield in_head.get(token) or scopes.get(token, token)
        if piece.text == "{":
            scopes = scopes.new_child(in_head)
        elif piece.text == "}":
            scopes = scopes.parents
        if piece.text in ("{", ";"):
            in_head = {}
            has_initialisers = False
