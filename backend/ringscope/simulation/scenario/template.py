"""Fill the names in a `.conf`, such as `$loss` in `AT 100 DROP $loss`, with numbers.

Filling happens before parsing, and gives an ordinary text. So run ids, stored runs and recordings
never contain a name.

A key or a value may begin with `$`, too. So a `$word` means one of three things:

1. In a comment or in quotes, it is always text.
2. Where a key or a value stands, it is text unless the user gives it a number.
3. Anywhere else, it needs a number.

To tell these apart in every spelling of a line, we put a unique number, the *marker*, in place of
each `$word`. Then we let `spelling` rewrite the text, and see where the markers are.
"""

import re
from collections.abc import Collection, Iterator, Mapping, Sequence
from contextlib import suppress
from functools import lru_cache
from math import isfinite
from typing import NamedTuple

from ringscope.actions.line_parser import ScenarioError, Token, tokenize
from ringscope.actions.param_types import TextType
from ringscope.simulation.faults.registry import VERBS
from ringscope.simulation.scenario.conf_syntax import MAX_ERRORS, ErrorCollector, parse_entries
from ringscope.simulation.scenario.settings import MAX_SEED, SETTINGS, word_of
from ringscope.simulation.scenario.spelling import respell
from ringscope.support.intake.values import (
    QUOTES,
    UnreadableError,
    read_number,
    read_probability,
    read_whole,
    shown,
)
from ringscope.support.lazy import lazy_pattern
from ringscope.support.yielding import in_slices, yield_hook

type Number = int | float

#: The library's functions use these keywords themselves, so a name could not get its value.
_RESERVED_NAMES = frozenset({
    "executor", "height", "hub", "membership", "name", "node", "paused", "port", "public_url",
    "resume", "rules", "scenario", "seed", "seeds", "timeline",
})  # fmt: skip

#: Matches `$loss` and `${loss}`, but not `$5` or `US$x`.
_NAME = lazy_pattern(r"(?<![\w$])\$(\{)?(?P<name>[^\W\d]\w{0,39})(?(1)\}|(?!\w))")
_FIRST_MARKER = 908_070_600_000_000
_MARKER = lazy_pattern(r"90807060\d{7}")
#: In a workload's operation, a number follows one of these words. All other words may be text.
_KEYWORDS_OF_NUMBERS = ("VIA", "EVERY", "UNTIL")
#: Matches the words of an expectation that come before a key or a value.
_BEFORE_TEXT = lazy_pattern(
    r"(?i)(?:^| )(?:value|returns|key|(?:peer|node)s? ha(?:s|ve)(?: \S+)?)$"
)


class UnfilledError(ScenarioError):
    """A scenario has names without a value. Each interface adds how to give them one.

    Attributes:
        names: All names of the scenario that lack a value, without `$`.
    """

    names: Sequence[str] = ()

    def add_advice(self, advice: str) -> None:
        """Append a line to the message."""
        self.args = (f"{self}\n{advice}",)


class _Use(NamedTuple):
    """One occurrence of a name.

    Attributes:
        name: The name in lower case, without `$`.
        span: The offsets in the text.
        setting: The setting whose value it is, or None in a timeline line.
    """

    name: str
    span: tuple[int, int]
    line: int
    needs_number: bool
    setting: str | None


class Template:
    """The text of a `.conf` or of some of its lines, which may have names and need not be valid.

    Attributes:
        names: The names that need a number, in lower case and in the order of the text.
        fillable: The names that a number can fill, including those in place of a key or a value.
    """

    def __init__(self, text: str, uses: Sequence[_Use] = ()) -> None:
        self._text = text
        self._uses = uses
        self.names = dict.fromkeys(use.name for use in uses if use.needs_number).keys()
        self.fillable = {use.name for use in uses} - _RESERVED_NAMES

    def fill(self, numbers: Mapping[str, Number]) -> str:
        """Return the text with `numbers` in place of their names. Other names stay."""
        parts = []
        position = 0
        for use in self._uses:
            if use.name in numbers and use.setting != "SEED":  # See `_find_mistake`.
                before = self._text[position : use.span[0]]
                number = numbers[use.name]
                if number < 0 and before.endswith("-"):  # `1--3` is a way to write `1-3`.
                    raise ScenarioError(
                        f"${use.name} ends a range in line {use.line}, so it must not be "
                        f"negative, found {number}"
                    )
                parts += [before, str(number)]
                position = use.span[1]
        return "".join(parts) + self._text[position:]

    def check_not_replaced(self, fields: Collection[str]) -> None:
        """Raise `ScenarioError` if a change of the settings in `fields` would replace a name."""
        for use in self._uses:
            if use.setting is None:
                continue
            field = SETTINGS[use.setting].field if use.setting in SETTINGS else use.setting.lower()
            if field in fields:
                raise ScenarioError(
                    f"line {use.line} sets {use.setting} to ${use.name}, so {field} must not be "
                    f"given, too; give a value only for {use.name}"
                )

    def list_errors(self, source: str) -> list[ScenarioError]:
        """Return an error for each name that needs a number, at its first line in `source`."""
        names = list(self.names)
        mistakes: dict[str, ScenarioError] = {}
        unfilled: dict[str, ScenarioError] = {}
        for use in in_slices(self._uses):
            if not use.needs_number:
                continue
            location = f"{source}, line {use.line}"
            if mistake := _find_mistake(use):
                mistakes.setdefault(use.name, ScenarioError(mistake, location, use.line))
            elif use.name not in unfilled:
                error = UnfilledError(f"the name ${use.name} has no value", location, use.line)
                error.names = names
                unfilled[use.name] = error
        return list((mistakes or unfilled).values())[:MAX_ERRORS]


def _find_mistake(use: _Use) -> str | None:
    if use.setting == "SEED":
        return (
            f"SEED cannot be the name ${use.name}, because each run of a sweep gets its own seed; "
            "remove this line"
        )
    if use.name in _RESERVED_NAMES:
        return (
            f"${use.name} cannot be a name, because {use.name} is an option of Ringscope; rename "
            f"it, for example to $my_{use.name}"
        )
    return None


def read_value(name: str, value: object) -> Number:
    """Convert the `value` for `name` to a number, so that it cannot add words to a scenario.

    A whole number becomes an `int`, because a row of pandas has only floats. A text may have any
    usual spelling, such as "10%". Raises `ScenarioError` for anything else.
    """
    try:
        word = word_of(value)
    except ValueError:  # Python does not format an integer with thousands of digits.
        word = "a huge number"
    for reader in read_whole, read_number, read_probability:
        with suppress(UnreadableError, OverflowError):
            number = reader(word)
            if number.is_integer() and abs(number) <= MAX_SEED:
                return int(number)
            if isfinite(number):
                return float(number)
    raise ScenarioError(f"${name} must be one number, such as 3, 0.1 or 10%, found {shown(word)}")


def mention_numbers(error: ScenarioError, numbers: Mapping[str, Number]) -> None:
    """Add the `numbers` to the message of an `error` in the text that they have filled."""
    if numbers and not isinstance(error, UnfilledError):
        values = ", ".join(f"${name} = {number}" for name, number in numbers.items())
        error.args = (f"{error} (with {values})",)


# --- finding the names ----------------------------------------------------------------------------


@lru_cache(maxsize=4)  # A sweep fills the same text once for each combination.
def read_template(text: str) -> Template:
    """Find the names in `text`."""
    found: dict[int, re.Match[str]] = {}

    def mark(name: re.Match[str]) -> str:
        yield_hook.get()()
        marker = _FIRST_MARKER + len(found)
        found[marker] = name
        return str(marker)

    marked = _NAME.sub(mark, text)
    if not found:
        return Template(text)
    uses = {}
    for word, line, needs_number, setting in _list_words(marked):
        for marker in map(int, _MARKER.findall(word)):
            name = found.get(marker)
            # `spelling` has removed quotes such as those of '$x'.
            if name and (needs_number or text[name.start() - 1] not in QUOTES):
                uses[marker] = _Use(name["name"].lower(), name.span(), line, needs_number, setting)
    return Template(text, [uses[marker] for marker in sorted(uses)])


class _Word(NamedTuple):
    text: str
    line: int
    needs_number: bool = True
    setting: str | None = None


def _list_words(marked: str) -> Iterator[_Word]:
    """Yield the words of `marked` that may have a marker, except for comments and quoted text."""
    complaints = ErrorCollector("", keep=True)
    with suppress(ScenarioError):  # The text has too many errors to be a scenario.
        plain = respell(marked, complaints)
        # A line with an error has become a comment. It may set a constant of a node.
        lines = plain.split("\n")
        for error in complaints.errors:
            line = error.line or 0
            code = re.split("#|//", lines[line - 1].removeprefix("# "))[0]
            key = re.match(r"\s*(\w+)\s*[:=]", code)
            yield _Word(code, line, setting=key[1].upper() if key else None)
        for entry in in_slices(parse_entries(plain, ErrorCollector("", keep=True))):
            if entry.key:
                yield _Word(entry.value, entry.line, setting=entry.key)
            elif _MARKER.search(entry.value):
                yield from _list_timeline_words(entry.value, entry.line)


def _list_timeline_words(text: str, line: int) -> Iterator[_Word]:
    try:
        words = tokenize(text)
    except ScenarioError:  # The parser reports the quote that is not closed.
        yield _Word(text, line)
        return
    texts = _find_texts(words)
    for index, word in enumerate(in_slices(words)):
        if not word.quoted:
            yield _Word(word.text, line, needs_number=index not in texts)


def _find_texts(words: Sequence[Token]) -> set[int]:
    """Return the indices of the keys and values among the `words` of a timeline line."""
    keywords = [index for index, word in enumerate(words) if word.is_keyword("EXPECT")]
    end = keywords[0] if keywords else len(words)
    start = len(["AT", "tick"])
    texts = {start + index for index in _find_texts_of_action(words[start:end])}
    for index in in_slices(range(end + 1, len(words))):
        before = " ".join(word.text for word in words[max(end, index - 3) : index])
        if _BEFORE_TEXT.search(before):
            texts.add(index)
    return texts


def _find_texts_of_action(words: Sequence[Token]) -> Iterator[int]:
    for length in 3, 2, 1:
        verb = " ".join(word.text.upper() for word in words[:length])
        if len(words) >= length and verb in VERBS:
            for index, parameter in enumerate(VERBS[verb].parameters(), length):
                if isinstance(parameter.kind, TextType) and index < len(words):
                    yield index
            return
    if words and words[0].is_keyword("LOAD"):
        return
    for index in range(1, len(words)):  # The verb is an operation of a workload.
        if not any(map(words[index - 1].is_keyword, _KEYWORDS_OF_NUMBERS)):
            yield index
