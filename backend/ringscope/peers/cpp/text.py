"""Extract enums, methods and loops from C++ source text, without a compiler."""

import re
from collections.abc import Iterable, Iterator, Mapping
from posixpath import basename

from ringscope.support.lazy import lazy_pattern

#: Matches the names of the course's framework files, without the extension. A crash in them is
#: attributed to the student's line that called them.
FRAMEWORK = re.compile(
    "Application|EmulNet|Entry|HashTable|Log|Member|Message|Node|Params|Queue|Trace"
)
_NO_CODE = lazy_pattern(r"""//[^\n]*|/\*.*?\*/|"(?:\\.|[^"\\\n])*"|'(?:\\.|[^'\\\n])'""", re.DOTALL)
_ENUM = lazy_pattern(r"\benum\s+(?:class\s+|struct\s+)?(\w*)[^{;()]*\{([^}]*)\}\s*(\w*)")
_ENUMERATOR = lazy_pattern(r"([A-Za-z_]\w*)\s*(?:=([^,]*)|[^,]*)")
#: Matches `#define FIRST 0` and `const int FIRST = 0;`.
_NAMED_NUMBER = lazy_pattern(
    r"(?:#define|\bconst(?:expr)?[ \t]+\w+)[ \t]+(\w+)[ \t=]+([-\w()]+)(?=[ \t]*[;\r\n])"
)
_INTEGER = lazy_pattern(
    r"(?i)\(?(-?)(0x[0-9a-f]{1,16}|0b[01]{1,64}|0[0-7]{0,22}|[1-9][0-9]{0,19})[ul]*"
    r"(?:\s*<<\s*([0-9]{1,2}))?\)?"
)
_LOOP = lazy_pattern(r"\b(?:(?:for|while)\s*(?=\()|do\b)")
_BOUNDARY = lazy_pattern(r"[{};]|^[ \t]*#.*", re.MULTILINE)
_METHOD = lazy_pattern(r"\w+::(?:operator\s*[^\s(]+|~?\w+)(?=\s*\()")
_TOKEN = lazy_pattern(r"[(){};]")


def is_student_file(path: str) -> bool:
    """Return whether a source file is not named after one of the classes of the framework."""
    return not FRAMEWORK.fullmatch(basename(path).partition(".")[0])


def without_comments(text: str) -> str:
    """Return `text` without comments and quoted literals. Line numbers stay the same."""
    return _NO_CODE.sub(lambda found: " " + "\n" * found[0].count("\n"), text)


def enums(texts: Iterable[str]) -> dict[str, dict[int, str]]:
    """Return `{enum name: {value: constant name}}` for the enums in the C++ source `texts`.

    A constant is left out if its value is already taken, or unknown, as after `= SOME_MACRO + 1`.
    """
    sources = [without_comments(text) for text in texts]
    known: dict[str, int] = {}
    for source in sources:
        for constant, expression in _NAMED_NUMBER.findall(source):
            if (number := _evaluate(expression, known)) is not None:
                known[constant] = number
    found: dict[str, dict[int, str]] = {}
    for source in sources:
        for name, body, alias in _ENUM.findall(source):
            names = found.setdefault(name or alias, {})
            value: int | None = 0
            for constant, expression in _ENUMERATOR.findall(body):
                if expression:
                    value = _evaluate(expression.strip(), known)
                if value is not None:
                    names.setdefault(value, constant)
                    known[constant] = value
                    value += 1
    return found


def _evaluate(expression: str, constants: Mapping[str, int]) -> int | None:
    """Evaluate a C++ expression like `0x10`, `1 << 3` or a name in `constants`. None if unknown."""
    if not (literal := _INTEGER.fullmatch(expression)):
        return constants.get(expression)
    sign, digits, shift = literal.groups()
    is_octal = digits[0] == "0" and digits.isdecimal()
    return int(sign + digits, 8 if is_octal else 0) << int(shift or 0)


def methods(text: str) -> Iterator[tuple[str, int, str]]:
    """Yield `(Class::name, first line, code)` for each method defined at the top level of a file.

    Comments, quoted literals and all whitespace are removed from the code.
    """
    code = without_comments(text)
    depth = 0
    start = 0
    for token in _BOUNDARY.finditer(code):
        if token[0] == "{":
            depth += 1
        elif token[0] == "}":
            depth -= 1
        if depth:
            continue
        if token[0] == "}" and (name := _METHOD.search(code, start, token.end())):
            line = code.count("\n", 0, name.start()) + 1
            yield name[0], line, "".join(code[start : token.end()].split())
        start = token.end()


def loop_around(text: str, first: int, last: int) -> int | None:
    """Return the first line of the innermost loop around lines `first` to `last`, or None."""
    around = [
        begin for begin, end in _loops(without_comments(text)) if begin <= first <= last <= end
    ]
    return max(around, default=None)


def _loops(code: str) -> Iterator[tuple[int, int]]:
    """Yield the first and the last line of each loop."""
    for loop in _LOOP.finditer(code):
        depth = 0
        for token in _TOKEN.finditer(code, loop.end()):
            if token[0] in "({":
                depth += 1
            elif token[0] in ")}":
                depth -= 1
            ends_body = token[0] == ";" or (token[0] == "}" and loop[0] != "do")
            if depth < 0 or (depth == 0 and ends_body):
                yield code.count("\n", 0, loop.start()) + 1, code.count("\n", 0, token.end()) + 1
                break
