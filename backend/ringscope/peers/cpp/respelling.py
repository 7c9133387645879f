"""Guess how the course wrote a piece that a student, an editor or `clang-tidy` has rewritten.

Each rule below undoes one usual edit, such as a name for an unnamed parameter. We apply the rules
in every combination, and the caller compares each result with the course's checksum. So a rule
does not have to preserve the meaning of the code: a wrong guess restores nothing.

For example, `void add(const Node *first)` gives `void add(Node *first)`, `void add(const Node *)`
and `void add(Node *)`, among others.
"""

import re
from collections.abc import Iterator

from ringscope.peers.cpp.pieces import LITERAL

#: The course's pieces are shorter. This also bounds the time that a pattern can take.
_MAX_PIECE_LENGTH = 400
_MAX_GUESSES_PER_PIECE = 300
#: Matches the text between two parentheses, which may have three more levels of them.
ENCLOSED = r"(?>(?:[^()]|\((?:[^()]|\((?:[^()]|\([^()]*\))*\))*\))*)"
PARENTHESES = rf"\({ENCLOSED}\)"
#: Matches a variable, a field, an element or a call, such as `nodes[i]->size()`.
_OPERAND = rf"(?<![\w.])(?<!->)\w(?>(?:[\w.]|->|\[[^]]*]|{PARENTHESES})*)"
_TYPE = r"\b(?!return|delete|new|case)(?:unsigned )?[\w:<>]++[ *&]++"
_BASIC_TYPE = r"\b(?:auto|u?int\d*(?:_t)?|unsigned(?: int| long)?|long|short|size_t)\b"
_SPACES = re.compile(rf"({LITERAL})|(?:\s|\\\r?\n)+")
_ITERATOR = "string>::iterator "  # Pieces are cut at the comma of a template, except in a `for`.

#: Each rule is a pattern and its replacements. Rules that match many pieces come last, so that the
#: limit on guesses does not cut off the combinations of the other rules.
_RULES = [
    (re.compile(pattern), replacements)
    for pattern, *replacements in (
        # Keywords that only the compiler reads.
        (r"\b(?:override|final|noexcept|inline|explicit)\b|\bstd::|\[\[\w+]]|= ?default$", ""),
        (r"\bauto (.*\))(?: const)? ?-> ?(.+)", r"\2 \1"),
        (r"^(?:static )?const(?:expr)? .*?(\w+)(?:\[])? ?=(.+)", r"#define \1 \2"),
        (r"^(?:using \w+ ?= ?)?struct (\w+)$", r"typedef struct \1", r"\1", r"class \1"),
        (r"^using (\w+) ?=(.+)", r"typedef \2 \1"),
        (r"^(?:virtual|static) ", ""),
        (r"^~", "virtual ~"),
        # Constructors with a list of initialisers.
        (r"^(.*?\)) ?: ?(\w+)\((.*)\)$", r"\1", r"\2 = \3", r"this->\2 = \3"),
        # Casts and other conversions.
        (rf"\b\w+_cast<([^<>]+)> ?({PARENTHESES})", r"(\1)\2"),
        (r"\bmove\((\w+)\)", r"\1"),
        (r"\b(int|short) ?\((?! ?\*)", r"(\1)("),
        (rf"({_OPERAND}) ?== ?(0|NULL|nullptr|false|[A-Z_]+)\b", r"\2 == \1", r"!\1"),
        (r" ?!= ?(?:0|NULL|nullptr)\b| ?== ?true\b", ""),
        (r"\bnullptr\b|\bNULL\b|'\\0'", "0"),
        (r"'(.)'", r'"\1"'),
        (r"%[lz][du]", "%d"),
        # Functions with two names.
        (r"\bemplace_back\b", "push_back"),
        (r"\.length\(", ".size("),
        (r"\.size\(", ".length("),
        (rf"(\+\+|--) ?({_OPERAND})", r"\2\1"),
        (r" ?([+-])= ?1\b", r"\1\1"),
        # Types.
        (r"\bconst ([\w:]+) ?&", r"\1 "),
        (r"\b(\w+) const\b", r"const \1 "),
        (r"\bconst(?:expr)?\b", ""),
        (r"\bauto\b[ *]*(\w+ ?= ?new (\w+))", r"\2 *\1"),
        (r"\bauto\b[ *]*(\w+ ?= ?\(([\w *]+)\))", r"\2 \1"),
        (r"\bauto\b[ *&]*", "string ", _ITERATOR, f"map<string, {_ITERATOR}", "FILE *"),
        (r"\btimeval\b", "struct timeval"),
        # Parameters. The caller replaces the name `x` by the course's name.
        (r"\( ?void ?\)", "()"),
        (rf"(?:,|(?<=\()) ?{_TYPE}\w+(?: ?=[^,()]+)?\)$", ")"),  # The last parameter is new.
        (r"(?<=[(,]) ?((?:const |struct )?\w+[ *&]*)(?=[,)])", r"\1 x"),
        (r"(?<=[*& ])\w+ ?(?=(?:,[^()]*)?\) ?,)", ""),  # These belong to a function pointer.
        (rf"([(,] ?(?:const |struct )?{_TYPE})\w+ ?(?=[,)])", r"\1"),
        (r"\bthis ?-> ?", ""),
        # Declarations that were split, merged with an assignment, or given a value.
        (rf"^(?:for ?\( ?)?((?:static )?{_TYPE}\w+(?:\[\w+])?) ?=.*", r"\1", r"\1 = 0"),
        (rf"^(for ?\( ?)?{_TYPE}(?=\w+ ?(?:=|$))", r"\1"),
        (rf"^(?:if ?\(|[\w ]+=)[ !]*(\w+{PARENTHESES}).*", r"\1"),
        # Parentheses. A checksum does not show casts such as `(int)` or `(char *)`. So no rule may
        # change what a cast applies to, or enclose a product, which the course always casts.
        (rf"\) ?\((&?{_OPERAND})\)", r")\1"),
        (rf"\((?:char|void) ?\*\) ?\(({ENCLOSED})\) ?,", r"\1,"),
        (rf"(^|\breturn|\bdelete|^#define \w+|[^\w )>]) ?\(({ENCLOSED})\)", r"\1 \2 "),
        (rf"(^delete |[&!)] ?)(&?{_OPERAND})", r"\1(\2)"),
        (r"([=<,] ?)(\w+(?: ?[+-] ?\w+)+|rand\(\) ?%[\w >-]+$)", r"\1(\2)"),
        (rf"(^if ?\(|&&|\|\|)((?>(?:[^()&|]|{PARENTHESES})+))", r"\1(\2)"),
        # These rules match almost every piece.
        (rf"(^|= ?|^return |\( ?)(?!this\b)(?={_OPERAND} ?(?:[=<,)]|$))", r"\1this->"),
        (r"! ?(?=\w)", "0 == ", "NULL == "),
        (r"^(\w+)\((.+)\)$", r"\1 = \2", r"this->\1 = \2"),
        (r"\( ?\)$", "(void)"),
        (_BASIC_TYPE, "int", "size_t", "long", "short", "uint", "unsigned long"),
    )
]


def guess_spellings(text: str) -> Iterator[str]:
    """Yield the ways in which the course may have written the piece `text`.

    A guess comes before the guesses that are derived from it.
    """
    guesses = [_with_single_spaces(text)]
    if len(guesses[0]) > _MAX_PIECE_LENGTH:
        return
    yield guesses[0]
    for pattern, replacements in _RULES:
        for earlier in tuple(guesses):
            for guess in _apply_rule(pattern, replacements, earlier):
                if guess in guesses:
                    continue
                yield guess
                guesses.append(guess)
                if len(guesses) == _MAX_GUESSES_PER_PIECE:
                    return


def _apply_rule(pattern: re.Pattern[str], replacements: list[str], text: str) -> Iterator[str]:
    """Yield `text` with all matches replaced, and then with each single match replaced."""
    matches = []
    found = pattern.search(text)
    while found and found.start() < len(text):  # Matches may overlap, as nested parentheses do.
        matches.append(found)
        found = pattern.search(text, found.start() + 1)
    if not matches:
        return
    for replacement in replacements:
        yield _with_single_spaces(pattern.sub(replacement, text))
        for match in matches:
            before = text[: match.start()]
            yield _with_single_spaces(before + match.expand(replacement) + text[match.end() :])


def _with_single_spaces(text: str) -> str:
    return _SPACES.sub(lambda found: found[1] or " ", text).strip()
