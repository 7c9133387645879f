"""Parse the words of a timeline line from left to right."""

import re
import unicodedata
from collections.abc import Callable, Sequence
from functools import lru_cache
from typing import NamedTuple, Self, TypeVar

from ringscope.intake.values import (
    QUOTES,
    RANGE_SIGN,
    UnreadableError,
    normalize,
    read_whole,
    shown,
)
from ringscope.lazy import lazy_pattern

T = TypeVar("T")

#: The longest key or value, in characters.
MAX_TEXT = 4000
#: A word that the parser takes without quotes.
BARE_WORD = lazy_pattern(r'(?!(?i:via)\Z)[^\s"\\#]+')

_WORD = lazy_pattern(r'\s*(?:(#.*)|"((?:[^"\\]|\\.)*)"(?=\s|$)|([^\s"]+)(?=\s|$))', re.DOTALL)
_MISTAKABLE = lazy_pattern(r"//|(?i:via)[:=]\d*")
_ESCAPE = lazy_pattern(r"\\(.)", re.DOTALL)


class ScenarioError(ValueError):
    """Bad input: one sentence with file, line, what was expected and what to do.

    reason: the sentence without its location; line: line number from 1, or None.
    keys: the settings that its author may have meant to give there.
    raised_at: the file and the line of a user's code that are to blame, if any are.
    Further mistakes of the same file follow in the message, a line each.
    """

    def __init__(
        self,
        reason: str,
        place: str = "",
        line: int | None = None,
        *,
        keys: Sequence[str] = (),
        raised_at: tuple[str, int] | None = None,
    ) -> None:
        super().__init__(f"{place}: {reason}" if place else reason)
        self.reason = reason
        self.line = line
        self.keys, self.raised_at = keys, raised_at

    @classmethod
    def in_code(cls, where: tuple[str, int] | None, reason: str) -> Self:
        """Return the error for a file and line of a user's code, which begin its sentence."""
        return cls(f"{where[0]}:{where[1]}: {reason}" if where else reason, raised_at=where)

    def with_location(self, source: str, line: int | None = None) -> "ScenarioError":
        """Return the same error with the location of the input."""
        place = source if line is None else f"{source}, line {line}"
        return ScenarioError(self.reason, place, line, keys=self.keys, raised_at=self.raised_at)

    at = with_location  # its name in release 0.6


class Token(NamedTuple):
    """One word of a line; a quoted word is never a keyword."""

    text: str
    quoted: bool = False

    def is_keyword(self, word: str) -> bool:
        """Return whether this is the keyword `word`."""
        return not self.quoted and self.text.upper() == word


class LineParser:
    """Parser for the `words` after a `verb`.

    usage_of: returns examples of the verb's line for error messages.
    tick: of the line; ticks: length of the run (None: any); peers: highest number of a peer.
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
        self.verb, self.words = verb, words
        self.tick, self.peers, self.ticks = tick, peers, ticks
        self._after = ""  # the keyword before the next value
        self._usage_of = usage_of

    def error(self, expected: str, found: str | None = None, advice: str = "") -> ScenarioError:
        """Return the error that `found` is where `expected` should be."""
        seen = "nothing" if found is None else shown(found)
        advice = advice or f"write {self._usage_of(self.verb)}"
        return ScenarioError(f"{self.verb} needs {expected}, found {seen}; {advice}")

    def read(self, text: str, expected: str, reader: Callable[..., T], *bounds: int) -> T:
        """Return what a reader of `ringscope.intake.values` makes of `text`."""
        try:
            return reader(text, *bounds)
        except UnreadableError as error:
            raise self.error(expected, error.text, error.advice) from None

    def next_is(self, *keywords: str) -> bool:
        """Return whether one of these keywords comes next."""
        return bool(self.words) and any(map(self.words[0].is_keyword, keywords))

    def take_token(self, expected: str) -> Token:
        """Take the next word; `expected` names it in the error if there is none."""
        if not self.words:
            raise self.error(expected)
        return self.words.pop(0)

    def expect_keyword(self, keyword: str, before: str) -> None:
        """Take `keyword`, which must come next; `before` names what follows it."""
        if not self.next_is(keyword):
            raise self.error(f"{keyword} and {before}", self.words[0].text if self.words else None)
        self._after = f" after {self.words.pop(0).text.upper()}"

    def take_until(self, *keywords: str) -> str:
        """Take all words before one of `keywords` or the end of the line."""
        ends = (n for n, word in enumerate(self.words) if any(map(word.is_keyword, keywords)))
        end = next(ends, len(self.words))
        taken, self.words = self.words[:end], self.words[end:]
        return " ".join(word.text for word in taken)

    def take_range(self, expected: str) -> str:
        """Take a number or a range, which may have blanks around its sign."""
        text = self.take_token(expected).text
        if self.words and re.fullmatch(rf"{RANGE_SIGN}\d*", self.words[0].text):
            text += f" {self.words.pop(0).text}"
        if self.words and re.search(f"{RANGE_SIGN}$", text):
            text += f" {self.words.pop(0).text}"
        return text

    def take_int(self, low: int, high: int, what: str) -> int:
        """Take a whole number from `low` to `high`."""
        expected = f"{what} from {low} to {high}{self._after}"
        self._after = ""
        return self.read(self.take_token(expected).text, expected, read_whole, low, high)

    def take_text(self, what: str) -> str:
        """Take a key or value; characters that a log line cannot show are rejected."""
        word = self.take_token(what)
        if word.is_keyword("VIA"):
            raise self.error(f"{what} before VIA", word.text)
        for character in () if word.text.isprintable() else word.text:
            if unicodedata.category(character) in ("Cc", "Cs", "Zl", "Zp"):
                raise ScenarioError(
                    f"{what} of {self.verb} contains the control character {character!a}; "
                    "use printable characters only"
                )
        if len(word.text) > MAX_TEXT:
            raise ScenarioError(
                f"{what} of {self.verb} has {len(word.text)} characters; {MAX_TEXT} is the most"
            )
        return word.text

    def expect_end(self) -> None:
        """Refuse what is left over."""
        if self.words:
            raise ScenarioError(
                f"{self.verb} is complete before {shown(self.words[0].text)}; "
                f"write {self._usage_of(self.verb)}"
            )


def tokenize(line: str) -> list[Token]:
    """Split a line at blanks, keeping what is quoted together and leaving out its comment."""
    words: list[Token] = []
    text, position = line.strip(), 0
    while position < len(text):
        found = _WORD.match(text, position)
        if found is None:
            raise ScenarioError(
                f"a double quote is not closed or stands inside a word in {text[:80]!r}; "
                'write keys and values with blanks as "my key"'
            )
        comment, quoted, bare = found.groups()
        if comment is not None:
            break
        words.append(Token(bare) if quoted is None else Token(_ESCAPE.sub(r"\1", quoted), True))
        position = found.end()
    return words


@lru_cache(maxsize=1024)
def quote_word(text: str, is_key: bool = False) -> str:
    """Return a key or value as a word that stands for exactly this text, also when it is typed.

    A backslash keeps a character that would be composed with another, or dropped as invisible.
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
    """Return `text` as a quoted word."""
    return '"' + text.replace("\\", "\\\\").replace('"', '\\"') + '"'
