"""Rewrite a freely written `.conf` in the strict ("plain") syntax: `seed = 7;` becomes `SEED: 7`.

Lines keep their numbers, and text that is already plain is unchanged. A run stores the rewritten
text, so users can see how their input was understood. Most text that cannot be understood is left
unchanged, and `conf_syntax` reports the error.

`_Speller` takes the lines in order. A line that is not a comment is tried in three ways, and each
way has a section below:

1. As settings, such as `seed = 7; ticks = 300`.
2. As a timeline line, such as `t=120: fail peer 3`.
3. As prose, such as a title. Prose that looks like a mistyped setting or action is an error.
"""

import re
import unicodedata
from collections.abc import Iterable, Mapping
from contextlib import suppress
from functools import cached_property, lru_cache
from typing import NamedTuple

from ringscope.actions.line_parser import ScenarioError
from ringscope.actions.operations import ClientOperation
from ringscope.peers.python.assumptions import ASSUMPTION_NAMES
from ringscope.simulation.faults.registry import VERBS, suggest_verb
from ringscope.simulation.faults.spelling import FileStyle, respell_action, split_expectation
from ringscope.simulation.scenario.conf_syntax import (
    LATER_KEYS,
    ErrorCollector,
    normalize_text,
    suggest_key,
    unknown_key,
)
from ringscope.simulation.scenario.settings import OTHER_NAMES, RESERVED_SETTINGS, SETTINGS, Setting
from ringscope.support.intake.unwrapping import unwrap
from ringscope.support.intake.values import QUOTES, ZERO_WIDTH, folded, normalize, read_word, shown
from ringscope.support.lazy import lazy_pattern
from ringscope.support.yielding import in_slices

#: The maximum number of prose lines above the first setting that are accepted as a title. A file
#: with more is probably not a scenario.
MAX_TITLE = 12
#: A guess reads at most this much of a text, so that a very long line does not make it slow.
_MAX_GUESS_CHARACTERS = 200


def respell(
    text: str, complaints: ErrorCollector, settings: Mapping[str, Setting] = SETTINGS
) -> str:
    """Rewrite the `.conf` `text` in the strict syntax, so that `seed = 7;` becomes `SEED: 7`.

    `settings` are the allowed settings. A line that looks like a setting or an action but is
    ambiguous is reported to `complaints`, and becomes a comment.
    """
    text, wrappers = unwrap(text)
    for note in wrappers:
        complaints.note(note)
    lines = normalize_text(text).split("\n")
    context = _Context(settings, FileStyle.of(lines))
    speller = _Speller(context, complaints)
    block_comments = _find_block_comments(lines)
    plain = []
    for number, line in enumerate(lines, 1):
        plain.append(f"# {line}")
        with complaints.at_line(number):
            if number in block_comments:
                _refuse_text_after_comment(line)
            else:
                plain[-1] = speller.respell(line, number)
    if context.has_begun and len(speller.title) <= MAX_TITLE:
        for number in speller.title:
            plain[number - 1] = f"# {lines[number - 1]}"
            complaints.note(f"{shown(lines[number - 1].strip())} is treated as a title", number)
    return text if plain == lines else "\n".join(plain)


class _Context:
    """The facts about a file that decide how one of its lines is understood.

    Attributes:
        settings: The allowed settings, which may include the constants of a node.
        style: How the file's author uses punctuation.
        given: The names of the settings that have been seen so far.
        has_begun: Whether a setting or an action has been seen. Prose before that is a title.
    """

    def __init__(self, settings: Mapping[str, Setting], style: FileStyle) -> None:
        self.settings = settings
        self.style = style
        self.given: set[str] = set()
        self.has_begun = False

    @cached_property
    def keys(self) -> "_Keys":
        """The patterns for the keys of `settings`."""
        return _keys(tuple(self.settings))

    def is_later_setting(self, name: str) -> bool:
        """Return whether `name` is a setting so new that old files may use its name in prose."""
        # A node's constant may have replaced such a setting.
        return name in LATER_KEYS and self.settings.get(name) is SETTINGS[name]


class _Respelled(NamedTuple):
    """Settings or an action in the strict syntax.

    Attributes:
        note: A note for the user, who may have meant the line differently, or "".
        needs_value: Whether `text` ends with a key whose value is on a later line.
    """

    text: str
    note: str = ""
    needs_value: bool = False


# --- lines, comments and markup -------------------------------------------------------------------

#: These two patterns match most settings and most timeline lines, which need no rewriting.
_PLAIN_SETTING = lazy_pattern(
    r"(?!ALLOW)([A-Z_]+): (?:[0-9]{1,20}(?:\.[0-9]{1,20})?|[A-Z]{1,20}) *"
)
_PLAIN_OPERATION = lazy_pattern(
    r"AT \d+ (?:(?:CREATE|UPDATE) (?!(?i:via))\w+|READ|DELETE) (?!(?i:via))\w+(?: VIA \d+)?",
    re.ASCII,
)
_NO_CONTENT = lazy_pattern(
    r"//|/\*|;|%|--\s|<!--|```|(?i:rem)\s"  # a comment of another language, or a code fence
    r"|\(\D[^:=]*\)\s*$"  # (a remark)
    r"|\[[A-Za-z ]+\]\s*$"  # [a section]
    r"|[-=_*,.{}|~\s\x1a]+$"  # a horizontal rule, or empty cells of a table
)
#: The mark of a list item, as in `- ` or `1. `, or the opening brace of JSON.
_BULLET = lazy_pattern(r"(?:[-*•◦▪–>\uf0b7]|\d{1,4}[.)])\s+|\{\s*")
#: A row of a Markdown table, as in `| SEED | 7 |`. The groups are the first cell and the rest.
_TABLE_ROW = lazy_pattern(r"\|([^|]++)\|(.+)\|")


class _Speller:
    """Rewrites the lines of one file in the strict syntax. The lines must be passed in order.

    Attributes:
        title: The numbers of the prose lines before the first setting or action.
    """

    def __init__(self, context: _Context, complaints: ErrorCollector) -> None:
        self._context = context
        self._complaints = complaints
        self.title: list[int] = []
        # Whether an earlier line has ended with a key whose value is still to come.
        self._needs_value = False

    def respell(self, line: str, number: int) -> str:
        """Return the text to store for `line`. Raise `ScenarioError` if it is ambiguous."""
        if not self._needs_value and self._takes_as_plain(line):
            self._context.has_begun = True
            return line
        indent, text = _split_indent(line)
        if not text or text.startswith("#"):
            return indent + text
        if self._takes_as_part_of_setting(text):
            return line
        if _NO_CONTENT.match(text):
            return f"# {line}"
        respelled = _respell_settings_or_action(text, self._context)
        if respelled is None:
            return self._take_as_prose(line, text, number)
        self._context.has_begun = True
        self._needs_value = respelled.needs_value
        if respelled.note:
            self._complaints.note(respelled.note, number)
        return indent + respelled.text

    def _takes_as_plain(self, line: str) -> bool:
        """Return whether a quick check shows that `line` needs no rewriting.

        A setting is also recorded as given. The patterns of the full check are slow to compile.
        """
        if (setting := _PLAIN_SETTING.fullmatch(line)) and setting[1] in SETTINGS:
            self._context.given.add(setting[1])
            return True
        return bool(_PLAIN_OPERATION.fullmatch(line))

    def _takes_as_part_of_setting(self, text: str) -> bool:
        """Return whether `text` is only the key, the colon or the value of a setting.

        This also records whether the value is still to come.
        """
        if self._needs_value and not self._context.keys.typed.match(text):
            self._needs_value = text.strip() == ":"
            return True
        self._needs_value = text.strip() in self._context.settings
        if self._needs_value:
            self._context.has_begun = True
        return self._needs_value

    def _take_as_prose(self, line: str, text: str, number: int) -> str:
        """Return the text to store for a `line` that has neither a setting nor an action."""
        inner = _without_markup(text)
        is_quoted_comment = text[0] in QUOTES and inner.startswith("#")
        if is_quoted_comment:
            return inner
        _check_prose(inner, self._context)
        if not self._context.has_begun and not self._context.keys.plain.search(text):
            self.title.append(number)
        return line


def _respell_settings_or_action(text: str, context: _Context) -> _Respelled | None:
    """Return `text` in the strict syntax, or None if it has neither a setting nor an action."""
    for inner in dict.fromkeys((_without_markup(text), text)):
        if _is_final_expectation(inner):
            return _Respelled(_respell_expectation(inner))
        respelled = _respell_settings(inner, context) or _respell_timeline(inner, context.style)
        # For example, the line may have full-width letters.
        if respelled is None and not inner.isascii():
            respelled = _respell_settings(unicodedata.normalize("NFKC", normalize(inner)), context)
        if respelled:
            return respelled
    return None


def _split_indent(line: str) -> tuple[str, str]:
    """Return the indent of `line`, and its text without any invisible characters before it."""
    unindented = line.lstrip()
    return line.removesuffix(unindented), unindented.lstrip(ZERO_WIDTH + " \t")


def _find_block_comments(lines: list[str]) -> set[int]:
    """Return the numbers of the lines in `/* ... */` comments, except for blank lines.

    A comment must begin its line. If it is never closed, it is only that line.
    """
    numbers = set()
    unclosed: list[int] = []
    for number, line in enumerate(in_slices(lines), 1):
        if not unclosed and "/*" not in line:
            continue
        _, text = _split_indent(line)
        if text.startswith("/*"):
            numbers.add(number)
            unclosed.append(number)
        elif text and unclosed:
            unclosed.append(number)
        if "*/" in text:
            numbers.update(unclosed)
            unclosed.clear()
    return numbers


def _refuse_text_after_comment(line: str) -> None:
    if rest := line.partition("*/")[2].strip():
        raise ScenarioError(f"{shown(rest)} follows a comment; move it to a separate line")


def _without_markup(text: str) -> str:
    """Return `text` without a list bullet, the bars of a table row, or the quotes of a CSV cell."""
    if bullet := _BULLET.match(text):
        text = text[bullet.end() :]
    if row := _TABLE_ROW.fullmatch(text.rstrip()):
        text = f"{row[1].strip()} {row[2].strip()}"
    cell = text.rstrip().rstrip(",;")
    content = cell[1:-1]
    is_quoted = bool(content) and cell[-1] in QUOTES.get(cell[0], "")
    # CSV doubles a quote inside a cell. A single one means that there are several cells.
    if is_quoted and cell[0] not in content.replace('""', ""):
        return content.replace('""', '"').strip()
    return text


# --- settings -------------------------------------------------------------------------------------


def _any_name(settings: Iterable[str]) -> str:
    """Return a pattern for the exact names of `settings` and their aliases, the longest first."""
    return "|".join(sorted((*settings, *OTHER_NAMES), key=len, reverse=True))


def _any_spelling(settings: Iterable[str]) -> str:
    """Return a pattern like `_any_name` that also matches `max-nnb`, `Max Nnb` and `maxNnb`."""
    separator = r"(?:[-_ ]|\\_)?"  # Markdown escapes underscores.
    return f"(?ai:{_any_name(settings)})".replace("_", separator)


_EXACT_NAME = _any_name(RESERVED_SETTINGS)
_LOOSE_NAME = _any_spelling(RESERVED_SETTINGS)
_ASSUMPTION = f"(?i:{'|'.join(ASSUMPTION_NAMES)})"
_QUOTE_MARKS = "".join(QUOTES) + "」"
#: The text between a key and its value.
_SIGN = (
    r"\s*+(?::=|=>|->"
    r"|(?<!PROB):,|:,(?=0\.)"  # CSV, as in SEED:,7. But in PROB:,01 the comma is a decimal mark.
    r"|:;|:\*\*|:\"[,;]"  # SEED:;7 or **SEED:** 7 or "SEED:",7
    r"|[:=：＝,;→]|[-–—](?=\s))\s*+"  # one sign; a dash needs a blank, or it could be a minus
    r"|\s++"  # only blanks
)
#: Where a value of one word ends.
_END_OF_WORD = (
    rf"(?:{_EXACT_NAME})\s*:"  # at the next key, as in 10CRUD_TEST: READ
    rf"|[,;]{_LOOSE_NAME}[:=]"  # at the next key, as in 10;seed=7
    r"|[,;}]{0,40}(?:\s|$|#|//)"  # at a blank or a comment, or at punctuation before one
)
_VALUE = lazy_pattern(
    rf"(?P<value>[{_QUOTE_MARKS}][^{_QUOTE_MARKS}]{{1,80}}[{_QUOTE_MARKS}]"  # "in quotes"
    r"|\d{1,3}(?:[^\S\t]\d{3}){1,6}\b"  # 10 000
    r"|[\d.,]{1,20}\s+%"  # 10 %
    r"|(?i:all to all|case \d+)"  # the choices that have several words
    rf"|{_ASSUMPTION}(?:(?: ?, ?| and | ){_ASSUMPTION}\b(?!\s*[:=]))+"  # the list of ALLOW
    rf"|[^\s#]{{1,400}}?(?={_END_OF_WORD}))"  # any other word
    r"(?:(?<=\d) (?:peers|nodes|ticks|keys)\b(?!\s*[:=\d]))?"  # a unit, unless it is the next key
    r"(?:\s?[,;}]++(?=\s*$)|[,;}]*)"  # punctuation
)
#: A semicolon before a setting or an action. It may be a separator, or begin a comment.
_UNCLEAR_SEMICOLON = lazy_pattern(rf";\s*({_LOOSE_NAME}\s*[:=]|AT\s+\d)")


class _Keys(NamedTuple):
    """Lookup structures for recognising the keys of a set of settings.

    Attributes:
        names: Maps the `folded` form of each name or alias to the setting's real name.
        typed: Matches a key in any accepted spelling. It has the groups `name` and `sign`.
        plain: Matches a key and its colon in the strict syntax.
    """

    names: Mapping[str, str]
    typed: re.Pattern[str]
    plain: re.Pattern[str]


@lru_cache(maxsize=32)
def _keys(settings: tuple[str, ...]) -> _Keys:
    names = (*reversed(settings), *OTHER_NAMES)
    typed = (
        r"(?:(?i:export|set) |--)?"  # as in a shell
        rf"[{_QUOTE_MARKS}*]{{0,2}}"  # a quote, or the stars of bold text
        rf"(?P<name>{_any_spelling(settings)})"
        rf"[{_QUOTE_MARKS}*{ZERO_WIDTH}]{{0,2}}"
        rf"(?P<sign>{_SIGN})"
    )
    return _Keys(
        names={folded(name): OTHER_NAMES.get(name, name) for name in names},
        typed=lazy_pattern(typed),
        plain=lazy_pattern(rf"(?:{'|'.join(settings)})\s*:"),
    )


def _respell_settings(text: str, context: _Context) -> _Respelled | None:
    """Turn settings such as `seed = 7;` into `SEED: 7`, and add their names to `context.given`.

    Returns None if `text` does not begin with a setting.
    """
    keys = context.keys
    plain = ""
    position = 0
    while key := keys.typed.match(text, position):
        name = keys.names[folded(key["name"])]
        is_plain = keys.plain.fullmatch(key[0].rstrip())
        is_next_key = keys.plain.match(text, key.end())
        value = None if is_next_key else _VALUE.match(text, key.end())
        if not is_plain and not _is_setting(name, key, value, context):
            break
        if key["name"] == "NODES" and name in context.given:
            _refuse_name_of_node(value)
        context.given.add(name)
        plain += key[0] if is_plain else f"{name}: "
        if value is None:
            rest = text[key.end() :]
            return _Respelled(plain + rest, needs_value=not rest or rest.startswith("#"))
        word = _plain_value(name, value["value"], context)
        position, gap = _gap_after(value, word)
        plain += word + gap
    if not plain:
        return None
    return _with_rest(plain, text[position:], context)


def _is_setting(
    name: str, key: re.Match[str], value: re.Match[str] | None, context: _Context
) -> bool:
    """Return whether a line really sets `name`, and is not prose such as `node 3 fails`.

    In `seed = 7`, `key` is the match of `seed = ` and `value` is the match of `7`.
    """
    has_sign = key["sign"].strip() not in ("", "-", "–", "—")
    if key["name"].isupper() and has_sign:
        return True
    # If a node has a constant DELAY, then `DELAY 3` could also be a fault without its tick.
    if name in VERBS and not has_sign:
        return False
    if value is None:
        return False
    is_repeated_by_alias = name in context.given and folded(key["name"]) != folded(name)
    if is_repeated_by_alias or _is_followed_by_prose(value, context.keys):
        return False
    word = _one_word(value["value"])
    # Any word can be the name of a node, so the value says little about `node failure`.
    if name == "NODE":
        return (has_sign or key["name"].isupper()) and not word.isdecimal()
    return _is_meant_as_value(name, word, context, has_sign=has_sign)


def _is_followed_by_prose(value: re.Match[str], keys: _Keys) -> bool:
    rest = value.string[value.end() : value.end() + _MAX_GUESS_CHARACTERS].strip()
    if not rest or rest.startswith("#"):
        return False
    return not (_NO_CONTENT.match(rest) or keys.typed.match(rest))


def _is_meant_as_value(name: str, word: str, context: _Context, *, has_sign: bool) -> bool:
    """Return whether `word` is a value of the setting `name`, or a mistake to report as one."""
    with suppress(ScenarioError):
        context.settings[name].read(word)
        return True
    if word[0].isdecimal():
        return True
    if name not in RESERVED_SETTINGS and not context.has_begun:
        return False  # A title such as "Period: long" may begin with a node's constant.
    return has_sign and not context.is_later_setting(name)


def _refuse_name_of_node(value: re.Match[str] | None) -> None:
    """Raise `ScenarioError` if the `value` of a second `NODES` line is a name."""
    if value and value[0][0].isalpha():
        raise ScenarioError(f"NODES is the number of peers; did you mean NODE: {value[0]}?")


def _plain_value(name: str, typed: str, context: _Context) -> str:
    """Return the value `typed` of the setting `name` as one word."""
    word = _one_word(typed)
    # Validate the original text, so that a blank in a node's value is not silently turned into a
    # hyphen.
    if context.settings[name] is not SETTINGS.get(name):
        context.settings[name].read(typed)
    if name == "ALLOW":
        words_except_and = re.findall(r"\b(?!and\b)\w+", typed)
        return ",".join(words_except_and) or word
    return word


def _one_word(value: str) -> str:
    """Turn a value into one unquoted word, or return it unchanged if that is not possible."""
    word = read_word(value).strip()
    word = re.sub(r"(?<=\d)\s+(?=\d{3}\b|%)", "", word)  # `10 000` becomes `10000`.
    word = re.sub(r"(?<=[A-Za-z])\s", "-", word)  # `case 1` becomes `case-1`.
    is_one_word = re.fullmatch(rf"[^\s#{_QUOTE_MARKS}][^\s#]*", word)
    return word if is_one_word else value


def _gap_after(value: re.Match[str], word: str) -> tuple[int, str]:
    """Return where the line continues after `value`, and the white space to put after `word`.

    `word` replaces `value`. It may lack a comma that has separated the value from the next key.
    """
    line = value.string
    position = value.end()
    while line[position : position + 1].isspace():
        position += 1
    gap = line[value.end() : position]
    needs_gap = word != value[0] and position < len(line)
    if needs_gap and not gap:
        return position, " "
    return position, gap


def _with_rest(settings: str, rest: str, context: _Context) -> _Respelled:
    """Return the rewritten `settings` of a line, with the comment or action that follows."""
    if not rest:
        return _Respelled(settings)
    if _UNCLEAR_SEMICOLON.match(rest):
        raise ScenarioError(
            f"it is unclear whether {shown(rest)} is a comment; if it is, begin it with #, "
            "and if it is not, move it to a new line"
        )
    if rest.startswith("#") or _NO_CONTENT.match(rest):
        blank = "" if settings[-1].isspace() else " "
        comment = rest if rest.startswith("#") else f"# {rest}"
        return _Respelled(settings + blank + comment)
    if action := _respell_timeline(rest, context.style):
        return _Respelled(settings + action.text, action.note)
    _check_prose(rest, context)
    return _Respelled(settings + rest)


# --- timeline lines -------------------------------------------------------------------------------

#: A text as short as `crash peer 3` is rarely prose. Each number counts as a word.
_MAX_WORDS_OF_SHORT_ACTION = 3
#: A longer text is taken for a sentence, unless its verb is in capitals.
_MAX_WORDS_OF_FAULT = 9

#: The start of a line that `conf_syntax` takes for a timeline line, even if it is malformed.
_TIMELINE_START = lazy_pattern(r"AT(\s|$)|(?i:at)[ \t]+\d")
_PLAIN_TICK = lazy_pattern(r"[Aa][Tt][ \t]+\d+\s+(?=[A-Za-z])")
_LEADING_TICK = lazy_pattern(
    r"(?P<at>(?:at|@)?[\s:,;]*+(?:(?:tick|time|t)[\s:=]*+)?)"  # `at tick`, `@`, `t=` or nothing
    r"\[?(?P<tick>\+?\d++(?:[,._'’\s]\d{3}(?!\d))*(?:\.0)?)\]?"  # 120 or [120] or 1,200 or 120.0
    r"(?:\sticks?\b)?[\s:：,;>→–—-]*+",  # a unit, and punctuation before the action
    re.IGNORECASE,
)
#: A tick after the verb, as in `fail 3 at tick 120` or `fail 3 @120`.
_LATER_TICK = lazy_pattern(r"\s(?:at\s|@\s?)(?:tick\s)?(\d+)\b", re.IGNORECASE)
#: An operation whose value looks like a peer, as in `CREATE tea @3` or `CREATE tea peer3`.
_VALUE_LIKE_A_PEER = lazy_pattern(
    r"(?i)\w+\s+\S+\s+(?P<value>(?:@|@?(?:peer|node)[:=_-]?)(?P<peer>\d+))(?!\S)"
)
#: The start of an expectation. With a colon and only one more word, it may be a node's constant.
_EXPECTATION = lazy_pattern(r"(?i)expect(?:\s(?!\s*[:=])|:\s+[^\s#]+\s+[^\s#])")
_WORD_OR_NUMBER = lazy_pattern(r"[^\W\d_]+|\d+")


class _TimedAction(NamedTuple):
    """A timeline line, as a `head` such as "AT 120 " and the `action` as the user wrote it."""

    head: str
    action: str


def _respell_timeline(text: str, style: FileStyle) -> _Respelled | None:
    """Rewrite a timeline line as `AT <tick> ...`. Return None for any other line."""
    timed = _split_leading_tick(text)
    if timed is None:
        timed = _split_later_tick(text)
        if timed is None:
            # The parser explains what is wrong with a line such as `AT noon`.
            return _Respelled(text) if _TIMELINE_START.match(text) else None
        if _is_operation_or_prose(timed.action):
            return None
    action, expectation = split_expectation(timed.action)
    if expectation and not action:
        return _Respelled(timed.head + _respell_expectation(expectation))
    typed = action.rstrip() if expectation else action
    respelled = respell_action(typed, VERBS, style)
    doubt = _describe_doubt(typed, respelled)
    if expectation:
        # The word may also be a key or a value, whose case matters.
        respelled += action.removeprefix(typed) + _respell_expectation(expectation, keeps_case=True)
    return _Respelled(timed.head + respelled, doubt)


def _is_final_expectation(text: str) -> bool:
    """Return whether `text` is an `EXPECT` line, and not prose such as `expect a crash here`."""
    if not _EXPECTATION.match(text):
        return False
    if text.startswith("EXPECT"):
        return True
    from ringscope.simulation.scenario.conditions import parse_condition

    try:
        parse_condition(_respell_expectation(text).removeprefix("EXPECT").partition(" #")[0])
    except ScenarioError:
        return False
    return True


def _respell_expectation(text: str, *, keeps_case: bool = False) -> str:
    """Rewrite the keyword, the colon after it and the comment. All other words stay."""
    keyword = text[: len("EXPECT")]
    rest = text[len(keyword) :]
    if rest.startswith(":") and (keyword.isupper() or not keeps_case):
        rest = rest[1:]
    if not re.search('["#]', rest):
        rest = re.sub(r"(?<=\s)//(?=\s)", "#", rest, count=1)
    return (keyword if keeps_case else keyword.upper()) + rest


def _split_leading_tick(text: str) -> _TimedAction | None:
    """Split a line such as `t=120: fail 3`. Return None if no tick comes before an action."""
    tick = _LEADING_TICK.match(text)
    if tick is None:
        return None
    action = text[tick.end() :]
    plain = _PLAIN_TICK.match(text)
    if plain and plain.end() == tick.end():
        return _TimedAction(plain[0], action)
    if not _is_action(action, has_tick=bool(tick["at"])):
        return None
    head = f"AT {_one_word(tick['tick'])} "
    if not tick["at"] and _is_operation_or_prose(action):
        raise ScenarioError(
            f"{shown(text)} could be an operation or a comment; begin an operation with AT, and a "
            "comment with #"
        )
    return _TimedAction(head, action)


def _split_later_tick(text: str) -> _TimedAction | None:
    """Split a line such as `fail 3 at 120`. Return None if it is no action with such a tick."""
    tick = _LATER_TICK.search(text)
    if tick is None:
        return None
    action = text[: tick.start()] + text[tick.end() :]
    return _TimedAction(f"AT {tick[1]} ", action) if _is_action(action) else None


def _describe_doubt(action: str, respelled: str) -> str:
    """Return a note if the user may have meant a key or a value of `action` differently, or ""."""
    is_operation = _is_operation(action)
    # An unknown verb may be an operation of the node's workload.
    has_texts = is_operation or respelled.partition(" ")[0].upper() not in VERBS
    if has_texts and respelled.replace('"', "") != action.replace('"', ""):
        return f"read as {shown(respelled)}"
    if is_operation and (found := _VALUE_LIKE_A_PEER.match(respelled)):
        return (
            f"{shown(found['value'])} is treated as a value; to send the request to that peer, "
            f"write VIA {found['peer']}"
        )
    return ""


def _is_operation(text: str) -> bool:
    verb = re.match(r"[A-Za-z]*", text)
    return bool(verb and issubclass(VERBS.get(verb[0].upper(), object), ClientOperation))


def _is_operation_or_prose(text: str) -> bool:
    """Return whether `text` could be both, like `read the manual`. Capitals rule out prose."""
    start_of_verb = text[: len("READ")]  # No operation has a shorter verb.
    return _is_operation(text) and not start_of_verb.isupper()


def _is_action(text: str, *, has_tick: bool = False) -> bool:
    """Guess whether `text` is meant as an action, and is not prose like `partition of racks`.

    `has_tick` says whether a clear tick, such as `at 120`, comes before `text`.
    """
    if has_tick and _EXPECTATION.match(text):
        return True
    before_comment = re.split("#|//", text[:_MAX_GUESS_CHARACTERS])[0]
    words = _WORD_OR_NUMBER.findall(before_comment)
    if not words or not text.startswith(words[0]):
        return False
    first_word, *arguments = words
    verb = first_word.upper()
    is_in_capitals = first_word.isupper()
    is_short = len(words) <= _MAX_WORDS_OF_SHORT_ACTION
    if verb not in VERBS:
        # A wrong verb, as in `crash 3`, counts too, so that the error can name the right one.
        has_form_of_action = is_short and (has_tick or words[-1].isdecimal())
        return (is_in_capitals or has_form_of_action) and bool(suggest_verb(verb))
    if has_tick:
        return True
    if not arguments:
        return not _is_operation(text) and not VERBS[verb].parameters()  # as in `heal`
    if f"{verb} {arguments[0].upper()}" in VERBS:  # as in `fail replicas`
        return True
    # Any word can be a key, so only its form tells an operation from a sentence.
    if _is_operation(text):
        return is_in_capitals or is_short
    # A fault has a number right after its verb, or after one more word, as in `fail peer 3`.
    has_early_number = any(word.isdecimal() for word in arguments[:2])
    return has_early_number and (is_in_capitals or len(words) <= _MAX_WORDS_OF_FAULT)


# --- prose ----------------------------------------------------------------------------------------

#: A line that has the form of a setting, whatever its key is.
_ASSIGNMENT = lazy_pattern(
    r"(?P<key>[A-Za-z][\w -]{0,40}?)\s*"
    r"(?:(?P<sign>[:=：])\s*\S+|[\s,]\d[\d.]*)"  # a sign and a word, or only a number
    r"\s*(?:#.*)?"
)
#: The key of a setting inside other text, as in `then try SEED=7`.
_EMBEDDED_KEY = lazy_pattern(rf"\b({_EXACT_NAME}|^{_LOOSE_NAME}) ?=")
#: One word and a peer, as in `crash 3` or `crash peer 3`.
_WORD_AND_PEER = lazy_pattern(r"[A-Za-z]+ (peer |node )?\d+\s*")


def _check_prose(text: str, context: _Context) -> None:
    """Raise `ScenarioError` if `text` looks like a malformed action or setting, not prose."""
    # After the course's settings, any text is a comment.
    if context.has_begun and "CRUD_TEST" not in context.given and re.search(r"\bEXPECT\b", text):
        raise ScenarioError(
            f"{shown(text.strip())} is not an expectation; write it as in AT 120 READ tea EXPECT "
            "success, AT 120 EXPECT key tea has 3 copies WITHIN 40, or EXPECT property accuracy "
            "holds"
        )
    if _is_action_without_tick(text, context):
        raise ScenarioError(
            f"{shown(text.strip())} has no tick; write AT and a tick before it, as in AT 120 "
            "FAIL 3, or begin the line with # if it is a comment"
        )
    if context.keys.plain.search(text):
        return  # `conf_syntax` reads or refuses a line that has a key in the strict syntax.
    _check_misspelled_key(text, context)
    if key := _EMBEDDED_KEY.search(text):
        raise ScenarioError(
            f"{key[1]} appears in the middle of other text; move the setting to a separate "
            "line, or begin the line with # if it is a comment",
            keys=[key[1]],
        )


def _is_action_without_tick(text: str, context: _Context) -> bool:
    if _is_operation_or_prose(text):
        return False
    if _is_operation(text) and re.search(r"(?i)\b(test|scenario)", text):
        return False  # This is a title such as "READ test".
    first_word = re.split(r"[\s(]", text, maxsplit=1)[0]
    # Above the first setting, a word and a number are more likely a title.
    may_have_wrong_verb = context.has_begun and bool(_WORD_AND_PEER.fullmatch(text))
    return (first_word.upper() in VERBS or may_have_wrong_verb) and _is_action(text)


def _check_misspelled_key(text: str, context: _Context) -> None:
    assignment = _ASSIGNMENT.fullmatch(normalize(text[:_MAX_GUESS_CHARACTERS]))
    if assignment is None:
        return
    key = assignment["key"]
    # A title may resemble a node's constant by chance.
    may_be_title = not context.has_begun and "=" not in text
    meant = suggest_key(key, RESERVED_SETTINGS if may_be_title else context.settings)
    is_missing = meant and meant not in context.given and not context.is_later_setting(meant)
    is_typo = is_missing and re.search(r"=|\d", text)
    is_written_as_key = assignment["sign"] and key.isupper()
    if is_typo or is_written_as_key:
        raise unknown_key(key, context.settings)
