"""Rewrite a freely written `.conf` in the strict ("plain") syntax: `seed = 7;` becomes `SEED: 7`.

Lines keep their numbers, and text that is already plain is unchanged. A run stores the rewritten
text, so users can see how their input was understood. Most text that cannot be understood is left
unchanged, and `conf_syntax` reports the error.
"""

import re
import unicodedata
from collections.abc import Mapping
from contextlib import suppress
from functools import lru_cache
from typing import NamedTuple

from ringscope.actions.line_parser import ScenarioError
from ringscope.actions.operations import ClientOperation
from ringscope.faults.registry import VERBS, suggest_verb
from ringscope.faults.spelling import FileStyle, respell_action
from ringscope.intake import unwrap
from ringscope.intake.values import QUOTES, ZERO_WIDTH, folded, normalize, read_word, shown
from ringscope.lazy import lazy_pattern
from ringscope.nodes.assumptions import ASSUMPTION_NAMES
from ringscope.scenario.conf_syntax import (
    LATER_KEYS,
    ErrorCollector,
    normalize_text,
    suggest_key,
    unknown_key,
)
from ringscope.scenario.settings import OTHER_NAMES, RESERVED_SETTINGS, SETTINGS, Setting

#: The maximum number of prose lines above the first setting that are accepted as a title. A file
#: with more is probably not a scenario.
MAX_TITLE = 12

_NAMES = "|".join(sorted((*RESERVED_SETTINGS, *OTHER_NAMES), key=len, reverse=True))
_GAP = r"(?:[-_ ]|\\_)?"  # A separator within a name. Markdown escapes underscores.
_NAME = f"(?ai:{_NAMES})".replace("_", _GAP)
_MARKS = "".join(QUOTES) + "」"
_KEY = (
    rf"(?:(?i:export|set) |--)?[{_MARKS}*]{{0,2}}(?P<name>%s)[{_MARKS}*{ZERO_WIDTH}]{{0,2}}"
    r"(?P<sign>\s*+(?::=|=>|->|(?<!PROB):,|:,(?=0\.)|:;|:\*\*|:\"[,;]|[:=：＝,;→]|[-–—](?=\s))\s*+|\s++)"
)
_ASSUMPTION = f"(?i:{'|'.join(ASSUMPTION_NAMES)})"
_VALUE = lazy_pattern(
    rf"(?P<value>[{_MARKS}][^{_MARKS}]{{1,80}}[{_MARKS}]|\d{{1,3}}(?:[^\S\t]\d{{3}}){{1,6}}\b"
    rf"|[\d.,]{{1,20}}\s+%|(?i:all to all|case \d+)"
    rf"|{_ASSUMPTION}(?:(?: ?, ?| and | ){_ASSUMPTION}\b(?!\s*[:=]))+"
    rf"|[^\s#]{{1,400}}?(?=(?:{_NAMES})\s*:|[,;]{_NAME}[:=]|[,;}}]{{0,40}}(?:\s|$|#|//)))"
    r"(?:(?<=\d) (?:peers|nodes|ticks|keys)\b(?!\s*[:=\d]))?(?:\s?[,;}]++(?=\s*$)|[,;}]*)"
)
_PLAIN_TICK = lazy_pattern(r"[Aa][Tt][ \t]+\d+\s+(?=[A-Za-z])")
#: These two patterns match most settings and most timeline lines, which need no rewriting.
_PLAIN_SETTING = lazy_pattern(
    r"(?!ALLOW)([A-Z_]+): (?:[0-9]{1,20}(?:\.[0-9]{1,20})?|[A-Z]{1,20}) *"
)
_PLAIN_OPERATION = lazy_pattern(
    r"AT \d+ (?:(?:CREATE|UPDATE) (?!(?i:via))\w+|READ|DELETE) (?!(?i:via))\w+(?: VIA \d+)?",
    re.ASCII,
)
_TICK = lazy_pattern(
    r"(?P<at>(?:at|@)?[\s:,;]*+(?:(?:tick|time|t)[\s:=]*+)?)\[?"
    r"(?P<tick>\+?\d++(?:[,._'’\s]\d{3}(?!\d))*(?:\.0)?)\]?(?:\sticks?\b)?[\s:：,;>→–—-]*+",
    re.IGNORECASE,
)
_TICK_LAST = lazy_pattern(r"\s(?:at\s|@\s?)(?:tick\s)?(\d+)\b", re.IGNORECASE)
_LIKE_A_PEER = lazy_pattern(r"(?i)\w+\s+\S+\s+((?:@|@?(?:peer|node)[:=_-]?)(\d+))(?!\S)")
_BULLET = lazy_pattern(r"(?:[-*•◦▪–>\uf0b7]|\d{1,4}[.)])\s+|\{\s*")
#: Matches lines without content: comments in other languages, code fences, section headers,
#: horizontal rules and empty table cells.
_NO_CONTENT = lazy_pattern(
    r"//|/\*|;|%|--\s|<!--|```|(?i:rem)\s|\(\D[^:=]*\)\s*$|\[[A-Za-z ]+\]\s*$|[-=_*,.{}|~\s\x1a]+$"
)
_ASSIGNMENT = lazy_pattern(r"([A-Za-z][\w -]{0,40}?)\s*(?:([:=：])\s*\S+|[\s,]\d[\d.]*)\s*(?:#.*)?")


class _Keys(NamedTuple):
    """Lookup structures for recognising the keys of a set of settings.

    Attributes:
        names: Maps the `folded` form of each name or alias to the setting's real name.
        typed: Matches a key and its separator in any accepted spelling.
        plain: Matches a key and its colon in the strict syntax.
    """

    names: Mapping[str, str]
    typed: re.Pattern[str]
    plain: re.Pattern[str]


@lru_cache(maxsize=32)
def _keys(settings: tuple[str, ...]) -> _Keys:
    names = sorted((*settings, *OTHER_NAMES), key=len, reverse=True)
    return _Keys(
        {folded(name): OTHER_NAMES.get(name, name) for name in (*reversed(settings), *OTHER_NAMES)},
        lazy_pattern(_KEY % f"(?ai:{'|'.join(names)})".replace("_", _GAP)),
        lazy_pattern(rf"(?:{'|'.join(settings)})\s*:"),
    )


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
    speller = _Speller(lines, complaints, settings)
    plain = []
    for number, line in enumerate(lines, 1):
        plain.append(f"# {line}")
        with complaints.at_line(number):
            plain[-1] = speller.respell(line, number)
    if speller.has_begun and len(speller.title) <= MAX_TITLE:
        for number in speller.title:
            plain[number - 1] = f"# {lines[number - 1]}"
            complaints.note(f"{shown(lines[number - 1].strip())} is treated as a title", number)
    return text if plain == lines else "\n".join(plain)


class _Speller:
    """Rewrites the lines of one file in the strict syntax. The lines must be passed in order.

    Attributes:
        has_begun: Whether a setting or an action has been seen.
        title: The numbers of the prose lines before the first setting or action.
    """

    def __init__(
        self, lines: list[str], complaints: ErrorCollector, settings: Mapping[str, Setting]
    ) -> None:
        self._known = settings
        self._keys = _keys(tuple(settings))
        # A node's constant may have replaced such a setting.
        self._later = {name for name in LATER_KEYS if settings.get(name) is SETTINGS[name]}
        self.has_begun = False
        self.title: list[int] = []
        self._complaints = complaints
        self._style = FileStyle.of(lines)
        self._last_closing = max((n for n, line in enumerate(lines, 1) if "*/" in line), default=0)
        self._given: set[str] = set()
        self._in_comment = self._needs_value = False
        self._number = 0

    def respell(self, line: str, number: int) -> str:
        self._number = number
        is_continuation = self._in_comment or self._needs_value
        if not is_continuation and self._takes_as_plain(line):
            self.has_begun = True
            return line
        unindented = line.lstrip()
        indent = line[: len(line) - len(unindented)]
        text = unindented.lstrip(ZERO_WIDTH + " \t")
        if not text or (text.startswith("#") and not self._in_comment):
            return indent + text
        if self._in_comment or text.startswith("/*"):
            self._read_block_comment(text)
            return f"# {line}"
        if self._is_part_of_split_setting(text):
            return line
        if _NO_CONTENT.match(text):
            return f"# {line}"
        if plain := self._settings_or_action(text):
            self.has_begun = True
            return indent + plain
        return self._prose(line, text)

    def _read_block_comment(self, text: str) -> None:
        """Record whether the `/* ... */` comment in this line continues in the next one."""
        _, closing, rest = text.partition("*/")
        self._in_comment = not closing and self._number < self._last_closing
        if rest.strip():
            raise ScenarioError(
                f"{shown(rest.strip())} follows a comment; move it to a separate line"
            )

    def _is_part_of_split_setting(self, text: str) -> bool:
        """Return whether `text` is only the key, the colon or the value of a setting.

        This also records whether the value is still to come.
        """
        if self._needs_value and not self._keys.typed.match(text):
            self._needs_value = text.strip() == ":"
            return True
        self._needs_value = text.strip() in self._known
        if self._needs_value:
            self.has_begun = True
        return self._needs_value

    def _settings_or_action(self, text: str) -> str:
        """Return `text` in the strict syntax, or "" if it has neither a setting nor an action."""
        for inner in dict.fromkeys((_unwrapped(text), text)):
            plain = self._settings(inner) or self._action(inner)
            # For example, the line may have full-width letters.
            if not plain and not inner.isascii():
                plain = self._settings(unicodedata.normalize("NFKC", normalize(inner)))
            if plain:
                return plain
        return ""

    def _prose(self, line: str, text: str) -> str:
        """Return the text to store for a `line` that has neither a setting nor an action."""
        inner = _unwrapped(text)
        if text[0] in QUOTES and inner.startswith("#"):
            return inner
        self._check_prose(inner)
        if not self.has_begun and not self._keys.plain.search(text):
            self.title.append(self._number)
        return line

    def _takes_as_plain(self, line: str) -> bool:
        """Return whether a quick check shows that `line` needs no rewriting.

        If the line is a setting, its name is added to `_given`. The full check is slow to compile.
        """
        if (setting := _PLAIN_SETTING.fullmatch(line)) and setting[1] in SETTINGS:
            self._given.add(setting[1])
            return True
        return bool(_PLAIN_OPERATION.fullmatch(line))

    def _settings(self, text: str) -> str:
        """Turn a setting such as `seed = 7;` into `SEED: 7`. Return "" for any other line."""
        plain = ""
        position = 0
        while key := self._keys.typed.match(text, position):
            name = self._keys.names[folded(key["name"])]
            is_plain = self._keys.plain.fullmatch(key[0].rstrip())
            is_next_key = self._keys.plain.match(text, key.end())
            value = None if is_next_key else _VALUE.match(text, key.end())
            if not is_plain and not self._is_setting(name, key, value):
                break
            if key["name"] == "NODES" and name in self._given:
                _refuse_name_of_node(value)
            self._given.add(name)
            plain += key[0] if is_plain else f"{name}: "
            if value is None:
                rest = text[key.end() :]
                self._needs_value = not rest or rest.startswith("#")
                return plain + rest
            word = self._plain_value(name, value["value"])
            position, gap = _gap_after(value, word)
            plain += word + gap
        if not plain:
            return ""
        return self._with_rest(plain, text[position:])

    def _plain_value(self, name: str, typed: str) -> str:
        """Return the value `typed` of the setting `name` as one word."""
        word = _one_word(typed)
        # Validate the original text, so that a blank in a node's value is not silently turned into
        # a hyphen.
        if self._known[name] is not SETTINGS.get(name):
            self._known[name].read(typed)
        if name == "ALLOW":
            return ",".join(re.findall(r"\b(?!and\b)\w+", typed)) or word
        return word

    def _with_rest(self, settings: str, rest: str) -> str:
        """Return the rewritten `settings` of a line, with the comment or action that follows."""
        if not rest:
            return settings
        if re.match(rf";\s*({_NAME}\s*[:=]|AT\s+\d)", rest):
            raise ScenarioError(
                f"it is unclear whether {shown(rest)} is a comment; if it is, begin it with #, "
                "and if it is not, move it to a new line"
            )
        if rest.startswith("#") or _NO_CONTENT.match(rest):
            blank = "" if settings[-1].isspace() else " "
            comment = rest if rest.startswith("#") else f"# {rest}"
            return settings + blank + comment
        if action := self._action(rest):
            return settings + action
        self._check_prose(rest)
        return settings + rest

    def _is_setting(self, name: str, key: re.Match[str], value: re.Match[str] | None) -> bool:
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
        is_repeated_by_alias = name in self._given and folded(key["name"]) != folded(name)
        if is_repeated_by_alias or self._is_followed_by_prose(value):
            return False
        word = _one_word(value["value"])
        if name == "NODE":
            return (has_sign or key["name"].isupper()) and not word.isdecimal()
        return self._is_meant_as_value(name, word, has_sign=has_sign)

    def _is_followed_by_prose(self, value: re.Match[str]) -> bool:
        rest = value.string[value.end() : value.end() + 200].strip()
        if not rest or rest.startswith("#"):
            return False
        return not (_NO_CONTENT.match(rest) or self._keys.typed.match(rest))

    def _is_meant_as_value(self, name: str, word: str, *, has_sign: bool) -> bool:
        """Return whether `word` is a value of the setting `name`, or a mistake to report as one."""
        with suppress(ScenarioError):
            self._known[name].read(word)
            return True
        if word[0].isdecimal():
            return True
        if name not in RESERVED_SETTINGS and not self.has_begun:
            return False  # A title such as "Period: long" may begin with a node's constant.
        return has_sign and name not in self._later

    def _action(self, text: str) -> str:
        """Rewrite a timeline line as `AT <tick> ...`. Return an empty string for any other line."""
        timed = _split_leading_tick(text)
        if timed is None:
            timed = _split_later_tick(text)
            if timed is None:
                return text if re.match(r"AT(\s|$)|(?i:at)[ \t]+\d", text) else ""
            if _is_operation_or_prose(timed.action):
                return ""
        respelled = respell_action(timed.action, VERBS, self._style)
        self._note_doubts(timed.action, respelled)
        return timed.head + respelled

    def _note_doubts(self, action: str, respelled: str) -> None:
        """Add a note if the user may have meant a key or a value of `action` differently."""
        is_operation = _is_operation(action)
        has_texts = is_operation or respelled.partition(" ")[0].upper() not in VERBS
        if has_texts and respelled.replace('"', "") != action.replace('"', ""):
            self._complaints.note(f"read as {shown(respelled)}", self._number)
        if is_operation and (peer := _LIKE_A_PEER.match(respelled)):
            note = (
                f"{shown(peer[1])} is treated as a value; to send the request to that peer, write "
                f"VIA {peer[2]}"
            )
            self._complaints.note(note, self._number)

    def _check_prose(self, text: str) -> None:
        """Raise `ScenarioError` if `text` looks like a malformed action or setting, not prose."""
        if self._is_action_without_tick(text):
            raise ScenarioError(
                f"{shown(text.strip())} has no tick; write AT and a tick before it, as in AT 120 "
                "FAIL 3, or begin the line with # if it is a comment"
            )
        if self._keys.plain.search(text):
            return
        self._check_misspelled_key(text)
        if inner := re.search(rf"\b({_NAMES}|^{_NAME}) ?=", text):
            raise ScenarioError(
                f"{inner[1]} appears in the middle of other text; move the setting to a separate "
                "line, or begin the line with # if it is a comment",
                keys=[inner[1]],
            )

    def _is_action_without_tick(self, text: str) -> bool:
        if _is_operation_or_prose(text):
            return False
        if _is_operation(text) and re.search(r"(?i)\b(test|scenario)", text):
            return False  # This is a title such as "READ test".
        is_short = re.fullmatch(r"[A-Za-z]+ (peer |node )?\d+\s*", text) and self.has_begun
        is_verb = re.split(r"[\s(]", text, maxsplit=1)[0].upper() in VERBS
        return bool(is_verb or is_short) and _is_action(text)

    def _check_misspelled_key(self, text: str) -> None:
        pair = _ASSIGNMENT.fullmatch(normalize(text[:200]))
        if pair is None:
            return
        key, sign = pair.groups()
        # A title may resemble a node's constant by chance.
        known = self._known if self.has_begun or "=" in text else RESERVED_SETTINGS
        is_near = suggest_key(key, known) not in ("", *self._later, *self._given)
        is_typo = is_near and re.search(r"=|\d", text)
        is_written_as_key = sign and key.isupper()
        if is_typo or is_written_as_key:
            raise unknown_key(key, self._known)


def _refuse_name_of_node(value: re.Match[str] | None) -> None:
    """Raise `ScenarioError` if the `value` of a second `NODES` line is a name."""
    if value and value[0][0].isalpha():
        raise ScenarioError(f"NODES is the number of peers; did you mean NODE: {value[0]}?")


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


class _TimedAction(NamedTuple):
    """A timeline line, as a `head` such as "AT 120 " and the `action` as the user wrote it."""

    head: str
    action: str


def _split_leading_tick(text: str) -> _TimedAction | None:
    """Split a line such as `t=120: fail 3`. Return None if no tick comes before an action."""
    tick = _TICK.match(text)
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
    tick = _TICK_LAST.search(text)
    if tick is None:
        return None
    action = text[: tick.start()] + text[tick.end() :]
    return _TimedAction(f"AT {tick[1]} ", action) if _is_action(action) else None


def _unwrapped(text: str) -> str:
    """Return `text` without a list bullet, the bars of a table row, or the quotes of a CSV cell."""
    if bullet := _BULLET.match(text):
        text = text[bullet.end() :]
    if row := re.fullmatch(r"\|([^|]++)\|(.+)\|", text.rstrip()):
        text = f"{row[1].strip()} {row[2].strip()}"
    cell = text.rstrip().rstrip(",;")
    is_quoted = len(cell) > 2 and cell[-1] in QUOTES.get(cell[0], "")
    if is_quoted and cell[0] not in cell[1:-1].replace('""', ""):
        return cell[1:-1].replace('""', '"').strip()
    return text


def _one_word(value: str) -> str:
    """Turn a value into one unquoted word, or return it unchanged if that is not possible.

    For example, `10 000` becomes `10000`, and `case 1` becomes `case-1`.
    """
    word = re.sub(r"(?<=\d)\s+(?=\d{3}\b|%)", "", read_word(value).strip())
    word = re.sub(r"(?<=[A-Za-z])\s", "-", word)
    return word if re.fullmatch(rf"[^\s#{_MARKS}][^\s#]*", word) else value


def _is_operation(text: str) -> bool:
    verb = re.match(r"[A-Za-z]*", text)
    return bool(verb and issubclass(VERBS.get(verb[0].upper(), object), ClientOperation))


def _is_operation_or_prose(text: str) -> bool:
    """Return whether `text` could be both, like `read the manual`. Capitals rule out prose."""
    return _is_operation(text) and not text[:4].isupper()


def _is_action(text: str, has_tick: bool = False) -> bool:
    """Guess whether `text` is meant as an action, and is not prose like `partition of racks`."""
    words = re.findall(r"[^\W\d_]+|\d+", re.split("#|//", text[:200])[0])
    if not words or not text.startswith(words[0]):
        return False
    verb = words[0].upper()
    is_in_capitals = words[0].isupper()
    if verb not in VERBS:
        is_short = len(words) < 4 and (has_tick or words[-1].isdecimal())
        return (is_in_capitals or is_short) and bool(suggest_verb(verb))
    has_two_word_verb = len(words) > 1 and f"{verb} {words[1].upper()}" in VERBS
    if has_tick or has_two_word_verb:
        return True
    if _is_operation(text):
        return len(words) > 1 and (is_in_capitals or len(words) < 4)
    if len(words) == 1:
        return not VERBS[verb].parameters()
    has_early_number = any(word.isdecimal() for word in words[1:3])
    return has_early_number and (is_in_capitals or len(words) < 10)
