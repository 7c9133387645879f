"""Split a timeline line into words, and parse them from left to right. Defines `ScenarioError`."""

import re
import unicodedata
from collections.abc import Callable, Sequence
from functools import lru_cache
from itertools import takewhile
from typing import NamedTuple, Self

from ringscope.support.intake.values import (
    QUOTES,
    RANGE_SIGN,
    UnreadableError,
    normalize,
    read_whole,
    shown,
)
from ringscope.support.lazy import lazy_pattern
from ringscope.support.yielding import yield_hook

#: The longest key or value, in characters.
MAX_TEXT = 4000
#: An error message repeats the user's text as an example only up to this length.
_MAX_EXAMPLE_CHARACTERS = 60
#: Matches a word that the parser accepts without quotes.
BARE_WORD = lazy_pattern(r'(?!(?i:via)\Z)[^\s"\\#]+')

_ARROWS = ("->", "=>", "→")
_WORD = lazy_pattern(r'\s*(?:(#.*)|"((?:[^"\\]|\\.)*)"(?=\s|$)|([^\s"]+)(?=\s|$))', re.DOTALL)
_MISTAKABLE = lazy_pattern(r"//|(?i:via)[:=]\d*")
_ESCAPE = lazy_pattern(r"\\(.)", re.DOTALL)


class ScenarioError(ValueError):
    """The user's input is invalid. The message gives the location, the problem and a fix.

    If a file has several errors, the message has one line for each.

    Attributes:
        reason: The message without its location.
        line: The line number in the input, counted from 1, or None.
        keys: The settings that the author may have meant to write on that line.
        raised_at: The (file, line) in the user's code that caused the error, or None.
    """

    def __init__(
        self,
        reason: str,
        location: str = "",
        line: int | None = None,
        *,
        keys: Sequence[str] = (),
        raised_at: tuple[str, int] | None = None,
    ) -> None:
        super().__init__(f"{location}: {reason}" if location else reason)
        self.reason = reason
        self.line = line
        self.keys = keys
        self.raised_at = raised_at

    @classmethod
    def in_code(cls, where: tuple[str, int] | None, reason: str) -> Self:
        """Create an error about the user's code. `where` is a (file, line), or None if unknown.

        The message is `file:line: reason`, or only `reason`.
        """
        return cls(f"{where[0]}:{where[1]}: {reason}" if where else reason, raised_at=where)

    def with_location(self, source: str, line: int | None = None) -> "ScenarioError":
        """Return a copy of this error whose message starts with the file `source` and `line`."""
        location = source if line is None else f"{source}, line {line}"
        return ScenarioError(self.reason, location, line, keys=self.keys, raised_at=self.raised_at)

    def _render_traceback_(self) -> list[str]:
        """Return the lines that IPython shows instead of a traceback."""
        from ringscope.support.tracebacks import render_briefly

        return render_briefly(self)


class Token(NamedTuple):
    """One word of a timeline line. A quoted word is never treated as a keyword."""

    text: str
    quoted: bool = False

    def is_keyword(self, word: str) -> bool:
        """Return whether this is the keyword `word`."""
        return not self.quoted and self.text.upper() == word


class LineParser:
    """Parses the arguments of a scenario line such as `AT 120 FAIL 3`, from left to right.

    Args:
        verb: The name of the action, such as `FAIL`.
        usage_of: Takes a verb and returns example lines, for error messages.
        words: The words after the verb.
        tick: The tick of the line.
        peers: The highest valid peer number.
        ticks: The length of the run, or None if it is not limited.
    """

    def __init__(
        self,
        verb: str,
        usage_of: Callable[[str], str],
        words: list[Token],
        tick: int,
        peers: int,
        ticks: int | None,
    ) -> None:
        self.verb = verb
        self.words = words
        self.tick = tick
        self.peers = peers
        self.ticks = ticks
        self._after = ""  # Names the preceding keyword in error messages.
        self._usage_of = usage_of
        # The word that `take_text` has consumed last, and the number of words that were left then.
        self._last_text: tuple[Token, int] | None = None

    def error(self, expected: str, found: str | None = None, advice: str = "") -> ScenarioError:
        """Return a syntax error such as "FAIL needs `expected`, found `found`; `advice`".

        If `found` is None, the message says "found nothing". `advice` defaults to a valid example.
        """
        seen = "nothing" if found is None else shown(found)
        advice = advice or f"write {self._usage_of(self.verb)}"
        return ScenarioError(f"{self.verb} needs {expected}, found {seen}; {advice}")

    def read[T](self, text: str, expected: str, reader: Callable[..., T], *bounds: int) -> T:
        """Parse `text` by calling `reader(text, *bounds)`, and return the value.

        Raises `ScenarioError` if the reader rejects the text. `expected` describes a valid value
        for the error message.
        """
        try:
            return reader(text, *bounds)
        except UnreadableError as error:
            raise self.error(expected, error.text, error.advice) from None

    def next_is(self, *keywords: str) -> bool:
        """Return whether one of these keywords comes next."""
        return bool(self.words) and any(map(self.words[0].is_keyword, keywords))

    def take_token(self, expected: str) -> Token:
        """Consume and return the next word, or raise an error that `expected` is missing."""
        if not self.words:
            raise self.error(expected)
        return self.words.pop(0)

    def expect_keyword(self, keyword: str, before: str) -> None:
        """Consume `keyword`, or raise `ScenarioError` if it is not the next word.

        `before` describes the value that follows the keyword, for the error message.
        """
        if not self.next_is(keyword):
            raise self.error(f"{keyword} and {before}", self.words[0].text if self.words else None)
        self._after = f" after {self.words.pop(0).text.upper()}"

    def take_until(self, *keywords: str) -> str:
        """Consume words up to the first of `keywords`, and return them joined by spaces.

        The keyword is not consumed. If there is none, the rest of the line is taken.
        """
        ends = (n for n, word in enumerate(self.words) if any(map(word.is_keyword, keywords)))
        end = next(ends, len(self.words))
        taken = self.words[:end]
        self.words = self.words[end:]
        return " ".join(word.text for word in taken)

    def take_range(self, expected: str) -> str:
        """Consume and return the text of a number or a range, such as `3`, `1-4` or `1 - 4`."""
        text = self.take_token(expected).text
        if self.words and re.fullmatch(rf"{RANGE_SIGN}\d*", self.words[0].text):
            text += f" {self.words.pop(0).text}"
        if self.words and re.search(f"{RANGE_SIGN}$", text):
            text += f" {self.words.pop(0).text}"
        return text

    def take_int(self, low: int, high: int, what: str) -> int:
        """Consume an integer from `low` to `high` inclusive. `what` describes it in errors."""
        expected = f"{what} from {low} to {high}{self._after}"
        self._after = ""
        return self.read(self.take_token(expected).text, expected, read_whole, low, high)

    def take_text(self, what: str) -> str:
        """Consume and return the next word as a key or value. `what` describes it in errors.

        Raises `ScenarioError` if the word is missing, too long or `VIA`, or has control characters.
        """
        word = self.take_token(what)
        if word.is_keyword("VIA"):
            raise self.error(f"{what} before VIA", word.text)
        if not word.text.isprintable():
            for character in word.text:
                if unicodedata.category(character) in ("Cc", "Cs", "Zl", "Zp"):
                    raise ScenarioError(
                        f"{what} of {self.verb} contains the control character {character!a}; "
                        "use printable characters only"
                    )
        if len(word.text) > MAX_TEXT:
            raise ScenarioError(
                f"{what} of {self.verb} has {len(word.text)} characters, but at most {MAX_TEXT} "
                "are allowed"
            )
        self._last_text = word, len(self.words)
        return word.text

    def expect_end(self) -> None:
        """Raise `ScenarioError` if any words are left on the line."""
        if self.next_is(*_ARROWS):
            raise ScenarioError(
                f"{self.verb} has unexpected extra text, starting at {shown(self.words[0].text)}; "
                "to check the result, write EXPECT instead, as in EXPECT success"
            )
        if self.words:
            raise ScenarioError(
                f"{self.verb} has unexpected extra text, starting at {shown(self.words[0].text)}; "
                f"{self._suggest_quotes()}write {self._usage_of(self.verb)}"
            )

    def _suggest_quotes(self) -> str:
        """Return advice on quotes if the extra words directly follow a key or value, or else ""."""
        if self._last_text is None:
            return ""
        first, words_left = self._last_text
        rest = list(takewhile(lambda word: not word.is_keyword("VIA"), self.words))
        if first.quoted or words_left != len(self.words) or not rest:
            return ""
        text = " ".join(word.text for word in [first, *rest])
        if len(text) > _MAX_EXAMPLE_CHARACTERS or not text.isprintable():
            text = "two words"
        return f"put quotes around text that contains spaces, as in {in_quotes(text)}, or else "


def tokenize(line: str) -> list[Token]:
    """Split a line into words, keeping quoted text together and dropping any `#` comment."""
    text = line.strip()
    is_plain = '"' not in text and "#" not in text and len(text) <= MAX_TEXT
    if is_plain:  # Most lines are, and splitting them is several times faster.
        return list(map(Token, text.split()))
    words: list[Token] = []
    position = 0
    while position < len(text):
        if position > MAX_TEXT:  # Ordinary lines are too short to need this.
            yield_hook.get()()
        found = _WORD.match(text, position)
        if found is None:
            raise ScenarioError(
                f"a double quote in {text[:80]!r} is not closed or is inside a word; if a key or "
                'value contains spaces, put all of it in quotes, as in "my key"'
            )
        comment, quoted, bare = found.groups()
        if comment is not None:
            break
        words.append(Token(bare) if quoted is None else Token(_ESCAPE.sub(r"\1", quoted), True))
        position = found.end()
    return words


@lru_cache(maxsize=1024)
def quote_word(text: str, is_key: bool = False) -> str:
    """Format a key or value as one word of a scenario line, in quotes if it could be misread.

    With `is_key`, a final `:` or `.` also needs quotes. If Unicode normalisation would change the
    text, its non-ASCII characters are escaped, so that parsing returns exactly the same text.
    """
    if normalize(text) != text:
        return '"' + re.sub(r'["\\]|[^ -~]', r"\\\g<0>", text) + '"'
    is_bare = (
        BARE_WORD.fullmatch(text) and text[0] not in QUOTES and not _MISTAKABLE.fullmatch(text)
    )
    if is_bare and text[-1] not in (",;:." if is_key else ",;"):
        return text
    return in_quotes(text)


def in_quotes(text: str) -> str:
    """Return `text` in double quotes, with its quotes and backslashes escaped."""
    return '"' + text.replace("\\", "\\\\").replace('"', '\\"') + '"'
