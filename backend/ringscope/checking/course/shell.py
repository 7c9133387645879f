"""Python versions of the Unix tools that the course's grading scripts use, such as grep and cut.

Quirks of the scripts affect the points, for example an unquoted variable or a key that is used as a
regular expression. The official rules are written with these functions to get the same results.
"""

import re
from bisect import bisect_right
from collections.abc import Callable, Iterable, Sequence
from functools import lru_cache
from itertools import accumulate

from ringscope.checking.course.debug_log import LogLine
from ringscope.support.lazy import lazy_pattern

type Matcher = Callable[[str], bool]

#: If the number of words times the number of lines exceeds this, `count_matches` uses set lookups.
MANY_COMPARISONS = 1_000_000
#: Size of the buffer with which grep reads a file, in bytes.
GREP_BUFFER = 96 * 1024
#: The longest argument of a command on Linux, in bytes.
MAX_ARGUMENT = 128 * 1024 - 1

_PLAIN = lazy_pattern(r"[\w:,=/ ]*")
#: Bytes that are not UTF-8, as Python's `surrogateescape` decodes them.
_INVALID = lazy_pattern("[\ud800-\udfff]")
#: Non-ASCII letters that `grep -i` treats as ASCII letters: the long s and the dotless i.
_FOLDED_TO_ASCII = {0x17F: "s", 0x131: "i"}
_INTEGER = lazy_pattern(r"\s*[+-]?0*[0-9]{1,19}[ \t]*")
_ESCAPE = lazy_pattern(r"\\(.)")


def grep(pattern: str) -> Matcher:
    """Return a predicate for the lines that `grep "pattern"` would match.

    Each line of `pattern` is an alternative. A pattern matches nothing if it is invalid, looks like
    an option, or is too long for a command line.
    """
    if (pattern.startswith("-") and pattern != "-") or _size(pattern) > MAX_ARGUMENT:
        return _matches_nothing
    if "\n" not in pattern and _PLAIN.fullmatch(pattern):
        return lambda line: pattern in line
    try:
        return _matches_any(tuple(basic_expression(part) for part in pattern.split("\n")))
    except re.error:
        return _matches_nothing


def count_matches(patterns: Iterable[str], lines: Sequence[str]) -> dict[str, int]:
    """Return, for each pattern, the number of `lines` that `grep` would match.

    Patterns without special characters are counted quickly even if there are thousands of them.
    """
    words = set(patterns)
    plain = {word for word in words if word and word[0] != "-" and _PLAIN.fullmatch(word)}
    counts = {word: sum(map(grep(word), lines)) for word in words - plain}
    if len(words) * len(lines) <= MANY_COMPARISONS:
        return counts | {word: len([1 for line in lines if word in line]) for word in plain}
    counts |= dict.fromkeys(plain, 0)
    for length in {len(word) for word in plain}:
        for line in lines:
            substrings = {line[start : start + length] for start in range(len(line) - length + 1)}
            for word in substrings & plain:
                counts[word] += 1
    return counts


def grep_unquoted(words: str) -> Matcher:
    """Return a predicate for the lines that the shell command `... | grep $words` would print.

    Without quotes, the shell splits `words`, and grep treats all but the first word as names of
    missing files. So lines can match only if there is exactly one word.
    """
    split = split_words(words)
    return grep(split[0]) if len(split) == 1 else _matches_nothing


def grep_unquoted_inverted(words: str) -> Matcher:
    """Return a predicate for the lines that the shell command `... | grep -v $words` would print.

    Unless `words` is a single valid pattern, grep reports an error and prints no line.
    """
    found = grep_unquoted(words)
    return _matches_nothing if found is _matches_nothing else lambda line: not found(line)


def grep_file(found: Matcher, lines: Iterable[LogLine]) -> list[LogLine]:
    """Return the `lines` that match `found` and that `grep` would print in a UTF-8 locale.

    grep treats lines with invalid UTF-8 as binary data and does not print them. `lines` must have
    been decoded with `errors="surrogateescape"`.
    """
    return [line for line in lines if found(line.text) and not _INVALID.search(line.text)]


def containing(phrase: str) -> Matcher:
    """Return a predicate for lines that contain `phrase`, ignoring case as `grep -i` does.

    `phrase` must be in lower case and have no special characters.
    """
    return lambda line: (
        phrase in (line.lower() if line.isascii() else line.lower().translate(_FOLDED_TO_ASCII))
    )


def before_binary_data(lines: Sequence[LogLine]) -> Sequence[LogLine]:
    """Return the part of a log that `grep` would search before it gives up because of a NUL byte.

    grep reads in blocks, and stops printing at the first block with a NUL byte. Without such a
    byte, all `lines` are returned. The result is not exact if a line of several thousand bytes
    crosses the end of a block.
    """
    first = next((index for index, line in enumerate(lines) if "\0" in line.text), None)
    if first is None:
        return lines
    ends = list(accumulate(_size(line.text) + 1 for line in lines[: first + 1]))
    nul = ends[first] - 1 - _size(lines[first].text[lines[first].text.index("\0") :])
    buffer = nul // GREP_BUFFER * GREP_BUFFER
    return lines[: bisect_right(ends, buffer)]


def split_words(text: str) -> list[str]:
    """Split `text` at spaces, tabs and newlines only, as the shell and awk do."""
    return [word for word in re.split(r"[ \t\n]+", text) if word]


def cut(line: str, field: int) -> str:
    """Return the output of `cut -d" " -f<field>`; a line without spaces comes back whole."""
    if " " not in line:
        return line
    fields = line.split(" ", field)
    return fields[field - 1] if len(fields) >= field else ""


def cut_fields(line: str, fields: Sequence[int]) -> str:
    """Return the given space-separated fields of `line`, counted from 1, as `cut -d" "` does."""
    if " " not in line:
        return line
    parts = line.split(" ")
    return " ".join(parts[field - 1] for field in fields if field <= len(parts))


def without_brackets(text: str) -> str:
    """Replace each sequence of square brackets and spaces in `text` by one space, like `tr -s`."""
    return re.sub(r"[\[ ]+", " ", re.sub(r"[\] ]+", " ", text))


def read_lines(lines: Sequence[LogLine]) -> list[tuple[LogLine, str]]:
    """Pair each line with the text that a shell `while read` loop would get for it.

    The text is trimmed, and backslash escapes are removed. A backslash at the end of a line joins
    it to the next line. If the last line ends in a backslash, it is skipped.
    """
    read: list[tuple[LogLine, str]] = []
    joined: list[str] = []
    for line in lines:
        joined.append(line.text)
        if _ends_in_backslash(line.text):
            joined[-1] = line.text[:-1]
            continue
        read.append((line, _trim_and_unescape("".join(joined))))
        joined = []
    return read


def number(text: str | None) -> int | None:
    """Parse `text` as an integer as the shell's `[ a -ge b ]` does, or return None if invalid."""
    if text is None or not _INTEGER.fullmatch(text):
        return None
    value = int(text)
    return value if -(2**63) <= value < 2**63 else None


def between(low: int | None, tick: int | None, high: int | None) -> bool:
    """Return whether low <= tick < high; False if one of them is None."""
    return None not in (low, tick, high) and low <= tick < high  # type: ignore[operator]


def _matches_nothing(line: str) -> bool:
    return False


def _matches_any(expressions: tuple[re.Pattern[str], ...]) -> Matcher:
    return lambda line: any(expression.search(line) for expression in expressions)


def _trim_and_unescape(text: str) -> str:
    trimmed = text.strip(" \t")
    if _ends_in_backslash(trimmed):
        # An escaped space at the end stays.
        trimmed += text.lstrip(" \t")[len(trimmed) : len(trimmed) + 1]
    return _ESCAPE.sub(r"\1", trimmed)


def _ends_in_backslash(text: str) -> bool:
    """Return whether `text` ends in a backslash that is not itself escaped."""
    return (len(text) - len(text.rstrip("\\"))) % 2 == 1


def _size(text: str) -> int:
    return len(text.encode(errors="surrogateescape"))


# --- GNU grep's basic regular expressions, translated to Python's ---------------------------------


_GNU_ESCAPES = {"w": r"\w", "W": r"\W", "b": r"\b", "B": r"\B", "s": r"\s", "S": r"\S"}
_GNU_ESCAPES |= {"<": r"\b(?=\w)", ">": r"\b(?<=\w)"}
_REPEATS = ("*", "+", "?")
#: Matches what must be translated inside `[...]`: named classes, and characters that are ordinary
#: for grep but are special for Python's `re` or may become so.
_SPECIAL_IN_SETS = lazy_pattern(r"\[:(\w+):\]|[\\\[&~|]|-(?=-)")
#: The ASCII characters of classes such as `[:digit:]`. Other characters depend on the locale.
_CLASSES = {
    "alnum": "0-9A-Za-z", "alpha": "A-Za-z", "blank": r" \t", "cntrl": r"\0-\x1f\x7f",
    "digit": "0-9", "graph": "!-~", "lower": "a-z", "print": " -~", "punct": r"!-/:-@\[-`{-~",
    "space": r" \t-\r", "upper": "A-Z", "xdigit": "0-9A-Fa-f",
}  # fmt: skip


@lru_cache(maxsize=4096)
def basic_expression(pattern: str) -> re.Pattern[str]:
    """Compile a grep basic regular expression into a Python pattern, or raise `re.error`.

    Named classes such as `[:alpha:]` match only ASCII characters.
    """
    out: list[str] = []
    position = 0
    while position < len(pattern):
        taken, piece = _translate_element(pattern, position, out)
        if piece not in _REPEATS or not out or out[-1] not in _REPEATS:
            out.append(piece)
        elif piece != out[-1]:
            out[-1] = "*"  # `a+?` matches what `a*` does
        position += taken
    return re.compile("".join(out))


def _translate_element(pattern: str, position: int, before: Sequence[str]) -> tuple[int, str]:
    """Translate the part of a grep `pattern` that starts at `position` into Python's regex syntax.

    A part is one character, escape or `[...]` set. Returns its length in `pattern`, and its
    translation. `before` has the translations of the earlier parts.
    """
    character = pattern[position]
    rest = pattern[position + 1 :]
    opening = not before or before[-1] in ("(", "|")
    repeatable = not opening and before[-1] != "^"
    if character == "\\":
        if not rest:
            raise re.error("trailing backslash")
        return _translate_escape(rest, repeatable)
    if character == "[":
        inside = re.match(r"\^?\]?(?:\[:\w+:\]|[^\]])*\]", rest)
        if inside is None:
            raise re.error("unmatched [")
        if re.fullmatch(r"\^?:\w+:\]", inside[0]):
            raise re.error("a character class needs two pairs of brackets, as in [[:digit:]]")
        return 1 + inside.end(), "[" + _SPECIAL_IN_SETS.sub(_translate_in_set, inside[0])
    if character == "." or (character == "*" and repeatable):
        return 1, character
    if character == "^" and opening:
        return 1, character
    if character == "$" and (not rest or rest.startswith((r"\)", r"\|"))):
        return 1, r"\Z"
    return 1, re.escape(character)


def _translate_in_set(special: re.Match[str]) -> str:
    if special[1] is None:
        return "\\" + special[0]
    if special[1] not in _CLASSES:
        raise re.error("invalid character class")
    return _CLASSES[special[1]]


def _translate_escape(rest: str, repeatable: bool) -> tuple[int, str]:
    """Translate a backslash escape of a grep pattern, and return (its length, Python's syntax).

    `rest` is the pattern after the backslash. `repeatable` is whether a quantifier may come here.
    """
    if rest[0] in "+?{" and not repeatable:
        return 2, re.escape(rest[0])
    if rest[0] in "+?":
        return 2, rest[0]
    if rest[0] == "{":
        interval = re.match(r"(\d*)(,?)(\d*)\\\}", rest[1:])
        if interval is None or not (interval[1] or interval[2]):
            raise re.error("invalid interval")
        low, comma, high = interval.groups()
        return 2 + interval.end(), "{" + (low or "0") + comma + high + "}"
    if rest[0] in "()|" or rest[0] in "123456789":
        return 2, rest[0] if rest[0] in "()|" else f"(?:\\{rest[0]})"
    return 2, _GNU_ESCAPES.get(rest[0], re.escape(rest[0]))
